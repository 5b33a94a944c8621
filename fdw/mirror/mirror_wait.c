/*
 * mirror_wait.c
 *		htable_mirror_wait: waits until a mirror has what this database has written.
 *
 * The receiver is asked to move the outbox to the queue.  Every earlier commit is then queued or
 * already applied, and the mirror need only reach the queue's current end.  A change moves from the
 * queue to the postponed list, to a comparison, or to the rows that are set aside, and never back,
 * so these are checked in that order.
 */
#include "mirror_peer.h"

#include "access/xact.h"
#include "access/xlog.h"
#include "miscadmin.h"
#include "utils/fmgrprotos.h"

/* The polling interval is the time waited so far, divided by this number. */
#define ELAPSED_TO_POLL_INTERVAL_RATIO	10

/* Bounds of the polling interval. */
#define MIN_POLL_INTERVAL_MS	1
#define MAX_POLL_INTERVAL_MS	100

/* Time to wait for a conflicting row, since the row that it depends on may be about to reach another mirror. */
#define CONFLICTING_ROW_GRACE_MS	2000

/* Maximum number of failed rows that are searched for a recent conflict. */
#define MAX_FAILED_ROWS_TO_SEARCH	1000

typedef struct MirrorWaitState
{
	Oid			local;
	TimestampTz began;
	TimestampTz deadline;
	uint64		request;		/* number from htable_outbox_request_flush */
	TimestampTz flushed_at;		/* when the keys of this database's writes were seen to be queued; 0 if not yet */
	XLogRecPtr	end;			/* id of the queue's last entry at flushed_at */
	TimestampTz passed_at;		/* when the mirror was seen to have applied `end`; 0 if not yet */
	bool		has_failures;
} MirrorWaitState;

PG_FUNCTION_INFO_V1(htable_mirror_wait);

static HtableMirror *
get_mirror_or_raise(Oid local)
{
	HtableMirror *mirror = htable_mirror_find(local);

	if (get_rel_name(local) == NULL)
		ereport(ERROR, (errcode(ERRCODE_UNDEFINED_TABLE), errmsg("relation with OID %u does not exist", local)));
	if (mirror == NULL || !htable_mirror_tables_exist(mirror))
		ereport(ERROR, (errcode(ERRCODE_WRONG_OBJECT_TYPE), errmsg("\"%s\" is not a mirror", get_rel_name(local))));
	return mirror;
}

static void
check_can_wait_for_mirror(Oid local)
{
	if (pg_class_aclcheck(local, GetUserId(), ACL_SELECT) != ACLCHECK_OK &&
		pg_attribute_aclcheck_all(local, GetUserId(), ACL_SELECT, ACLMASK_ANY) != ACLCHECK_OK)
		aclcheck_error(ACLCHECK_NO_PRIV, OBJECT_TABLE, get_rel_name(local));
	get_mirror_or_raise(local);
	if (RecoveryInProgress() || !htable_is_mirror_database())
		ereport(ERROR,
				(errcode(ERRCODE_OBJECT_NOT_IN_PREREQUISITE_STATE),
				 errmsg("cannot wait for mirror \"%s\"", get_rel_name(local)),
				 errdetail("No workers of mirrors run in this database.")));
	if (IsolationUsesXactSnapshot())
		ereport(ERROR,
				(errcode(ERRCODE_FEATURE_NOT_SUPPORTED),
				 errmsg("cannot wait for mirror \"%s\" in this isolation level", get_rel_name(local)),
				 errdetail("The transaction's snapshot would not show the rows that arrive."),
				 errhint("Wait in a transaction that starts with BEGIN ISOLATION LEVEL READ COMMITTED.")));
}

static bool
has_recently_conflicting_row(const MirrorWaitState *wait, const List *failures)
{
	foreach_ptr(const HtableFailedRow, failure, failures)
	{
		if (failure->retry == HTABLE_RETRY_ALONE ||
			(failure->retry == HTABLE_RETRY_SOON &&
			 !TimestampDifferenceExceeds(Min(failure->failed_at, wait->passed_at), GetCurrentTimestamp(),
										 CONFLICTING_ROW_GRACE_MS)))
			return true;
	}
	return false;
}

/*
 * Returns true if a worker has served the mirror since htable_mirror_wait began, or the mirror is locked.  Only a
 * worker detects that a changed declaration or a TRUNCATE of the local table requires a comparison with HBase.
 */
static bool
mirror_processed_since_wait_began(const MirrorWaitState *wait, TimestampTz checked_at)
{
	HtableScheduleStatus scheduled = htable_schedule_mirror_status(wait->local);

	return scheduled.progress.checked_at >= Max(wait->began, checked_at) ||
		(scheduled.is_blocked && htable_mirror_is_locked(get_mirror_or_raise(wait->local)));
}

static bool
mirror_has_caught_up(MirrorWaitState *wait)
{
	bool		is_flushed = htable_outbox_flush_is_done(wait->request);
	TimestampTz checked_at = htable_worker_last_gap_check_time();
	bool		had_turn = mirror_processed_since_wait_began(wait, checked_at);
	const HtableMirror *mirror = get_mirror_or_raise(wait->local);
	List	   *failures;

	if (!is_flushed || checked_at == DT_NOEND)
		return false;
	if (wait->flushed_at <= checked_at)
	{
		wait->end = htable_queue_last_entry_id(mirror);
		wait->flushed_at = GetCurrentTimestamp();
		if (!had_turn)
			htable_schedule_table_mirrors_now(htable_text_bytes(mirror->table_name));
	}
	if (!had_turn || mirror->applied < wait->end ||
		htable_private_list_count(wait->local, HTABLE_LIST_POSTPONED, PG_INT64_MAX).unread <= wait->flushed_at ||
		htable_is_resyncing_missed_changes(wait->local))
		return false;
	if (wait->passed_at == 0)
		wait->passed_at = GetCurrentTimestamp();
	failures = htable_failed_rows_read(wait->local, 0, MAX_FAILED_ROWS_TO_SEARCH, false);
	wait->has_failures = failures != NIL;
	return !has_recently_conflicting_row(wait, failures) || GetCurrentTimestamp() >= wait->deadline;
}

static void
sleep_or_raise_timeout(const MirrorWaitState *wait)
{
	TimestampTz now = GetCurrentTimestamp();

	if (now >= wait->deadline)
		ereport(ERROR,
				(errcode(ERRCODE_QUERY_CANCELED),
				 errmsg("timed out while waiting for mirror \"%s\"", get_rel_name(wait->local)),
				 errdetail("Its state is \"%s\".", htable_mirror_state(get_mirror_or_raise(wait->local))),
				 errhint("The view htable_mirrors shows the mirror's state and replication lag to its owner.")));
	htable_worker_wait_latch_or_socket(Max(Min(TimestampDifferenceMilliseconds(wait->began,
																			   now) / ELAPSED_TO_POLL_INTERVAL_RATIO,
											   MAX_POLL_INTERVAL_MS),
										   MIN_POLL_INTERVAL_MS), -1);
}

/*
 * SQL function htable_mirror_wait(local_table, timeout): waits until the mirror has this database's writes.  Returns
 * false if some rows could not be applied.
 */
Datum
htable_mirror_wait(PG_FUNCTION_ARGS)
{
	MirrorWaitState	wait = {.local = PG_GETARG_OID(0),.began = GetCurrentTimestamp()};
	MemoryContext caller;

	check_can_wait_for_mirror(wait.local);
	wait.deadline = DatumGetTimestampTz(DirectFunctionCall2(timestamptz_pl_interval, TimestampTzGetDatum(wait.began),
															PG_GETARG_DATUM(1)));
	if (wait.deadline <= wait.began)
		ereport(ERROR, (errcode(ERRCODE_INVALID_PARAMETER_VALUE), errmsg("timeout must be greater than zero")));
	wait.request = htable_outbox_request_flush();
	caller = MemoryContextSwitchTo(AllocSetContextCreate(CurrentMemoryContext, "htable_fdw wait",
														 ALLOCSET_DEFAULT_SIZES));
	for (; !mirror_has_caught_up(&wait); MemoryContextReset(CurrentMemoryContext))
		sleep_or_raise_timeout(&wait);
	MemoryContextDelete(MemoryContextSwitchTo(caller));
	if (wait.has_failures)
		htable_failed_rows_warn(wait.local);
	PG_RETURN_BOOL(!wait.has_failures);
}
