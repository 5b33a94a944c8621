/*
 * local_wal.c
 *		Keeps HBase from getting ahead of PostgreSQL's WAL.
 *
 * A row may contain data that any session has logged but not flushed, such as a value of a sequence.  For a local
 * row the commit record flushes all of that.  A write to HBase comes earlier, and may have no such record.
 */
#include "redo.h"

#include "access/xact.h"
#include "access/xlog.h"
#include "access/xlog_internal.h"
#include "access/xloginsert.h"
#include "catalog/pg_control.h"
#include "miscadmin.h"
#include "replication/syncrep.h"
#include "replication/walsender.h"
#include "replication/walsender_private.h"

/*
 * Returns the LSN up to which to flush.  On an empty page the insert position is past the header, where no flush
 * ends.
 */
static XLogRecPtr
end_of_last_wal_record(void)
{
	XLogRecPtr	lsn = GetXLogInsertRecPtr();

	if (lsn % XLOG_BLCKSZ == SizeOfXLogShortPHD || XLogSegmentOffset(lsn, wal_segment_size) == SizeOfXLogLongPHD)
		lsn -= lsn % XLOG_BLCKSZ;
	return lsn;
}

/*
 * Error context callback that restores a cancel.  SyncRepWaitForLSN turns a cancel into a WARNING that the
 * transaction has committed, but this transaction can still fail.
 */
static void
restore_query_cancel(void *arg)
{
	errdetail("Rows that wait for it are not sent to HBase.");
	QueryCancelPending = true;
}

/* The session's own synchronous_standby_names may be outdated, since a running procedure does not reload it. */
static bool
waits_for_standby(void)
{
#ifdef SYNC_STANDBY_DEFINED
	if ((WalSndCtl->sync_standbys_status & SYNC_STANDBY_INIT) == 0)
		return SyncRepRequested() && SyncRepStandbyNames != NULL && SyncRepStandbyNames[0] != '\0';
	return SyncRepRequested() && (WalSndCtl->sync_standbys_status & SYNC_STANDBY_DEFINED) != 0;
#else
	return SyncRepRequested() && WalSndCtl->sync_standbys_defined;
#endif
}

void
htable_wal_flush_locally(void)
{
	if (!RecoveryInProgress())
		XLogFlush(end_of_last_wal_record());
}

bool
htable_commit_record_is_durable(void)
{
	XLogRecPtr	confirmed;

	XLogFlush(XactLastCommitEnd);
	if (!waits_for_standby())
		return true;
	LWLockAcquire(SyncRepLock, LW_SHARED);
	if (synchronous_commit == SYNCHRONOUS_COMMIT_REMOTE_WRITE)
		confirmed = WalSndCtl->lsn[SYNC_REP_WAIT_WRITE];
	else
		confirmed = WalSndCtl->lsn[SYNC_REP_WAIT_FLUSH];
	LWLockRelease(SyncRepLock);
	return confirmed >= XactLastCommitEnd;
}

void
htable_wal_flush(void)
{
	ErrorContextCallback callback = {error_context_stack, restore_query_cancel};
	XLogRecPtr	lsn;
	int			level;

	if (synchronous_commit == SYNCHRONOUS_COMMIT_OFF || RecoveryInProgress())
		return;
	lsn = end_of_last_wal_record();
	XLogFlush(lsn);
	if (!waits_for_standby())
		return;
#ifdef USE_ASSERT_CHECKING
	/* SyncRepWaitForLSN can queue two waiters with one LSN, but asserts that each has a record of its own. */
	XLogBeginInsert();
	XLogRegisterData((char *) &lsn, sizeof(lsn));
	XLogFlush(lsn = XLogInsert(RM_XLOG_ID, XLOG_NOOP));
#endif
	level = NewGUCNestLevel();
	if (!message_level_is_interesting(WARNING))
		set_config_option("log_min_messages", "warning", PGC_SUSET, PGC_S_SESSION, GUC_ACTION_SAVE, true, 0, false);
	HOLD_INTERRUPTS();
	error_context_stack = &callback;
	SyncRepWaitForLSN(lsn, false);
	error_context_stack = callback.previous;
	RESUME_INTERRUPTS();
	AtEOXact_GUC(true, level);
	/* The postmaster's death sets only ProcDiePending. */
	InterruptPending = true;
	CHECK_FOR_INTERRUPTS();
}
