/*
 * local_changes.c
 *		Tells whether a transaction has changed anything besides this extension's tables and sequences.
 *
 * A transaction ID does not prove a change, since nextval() assigns one whenever it logs its sequence.  Only the
 * transaction's WAL records do.  The target tables of statements are recorded as well: that spares most
 * transactions the reading of WAL, and other foreign-data wrappers write no WAL.
 */
#include "commit.h"

#include "access/heapam_xlog.h"
#include "access/xact.h"
#include "access/xlog.h"
#include "access/xlogutils.h"
#include "utils/rel.h"

/* Minimum interval between reads of the WAL insert position, since all writers contend for its lock. */
#define WAL_POSITION_READ_INTERVAL_MS	10

/* Maximum WAL to scan.  If more was written during the transaction, a local change is assumed. */
#define MAX_SCANNED_WAL_BYTES	(64 * 1024 * 1024)

static struct
{
	XLogRecPtr	before_xid;		/* WAL position that precedes all records with the transaction's ID. */
	TimestampTz taken_at;
	bool		wrote_other_table;
}			local;

void
htable_local_changes_init(void)
{
	if (!IsTransactionState())
		return;
	local.wrote_other_table = GetCurrentCommandId(false) != FirstCommandId;
	htable_save_wal_position_before_query();
}

void
htable_save_wal_position_before_query(void)
{
	TimestampTz now = Max(GetCurrentStatementStartTimestamp(), GetCurrentTransactionStartTimestamp());

	if (TransactionIdIsValid(GetTopTransactionIdIfAny()) ||
		!TimestampDifferenceExceeds(local.taken_at, now, WAL_POSITION_READ_INTERVAL_MS) || RecoveryInProgress())
		return;
	local.before_xid = GetXLogInsertRecPtr();
	local.taken_at = now;
}

/* Is a target a local table, or a foreign table of another wrapper?  Partitioned tables and views only pass rows on. */
static bool
targets_include_non_hbase_table(const List *targets)
{
	const ListCell *lc;

	foreach(lc, targets)
	{
		const ResultRelInfo *target = lfirst(lc);

		if (target->ri_FdwRoutine != NULL ? !htable_is_ours(target->ri_FdwRoutine) :
			target->ri_RelationDesc->rd_rel->relkind == RELKIND_RELATION)
			return true;
	}
	return false;
}

void
htable_record_non_hbase_writes(const EState *estate)
{
	local.wrote_other_table |= targets_include_non_hbase_table(estate->es_opened_result_relations) ||
		targets_include_non_hbase_table(estate->es_tuple_routing_result_relations);
}

/* Is the record a data change of this transaction?  Ignores sequences, and the pruning and hint bits of mere reads. */
static bool
is_data_change_of_this_xact(const XLogRecord *record)
{
	return TransactionIdIsCurrentTransactionId(record->xl_xid) && record->xl_rmid != RM_SEQ_ID &&
		record->xl_rmid != RM_XLOG_ID &&
		(record->xl_rmid != RM_HEAP2_ID || (record->xl_info & XLOG_HEAP_OPMASK) == XLOG_HEAP2_MULTI_INSERT);
}

/*
 * Searches the WAL for a local change.  Assumes one if the search would start before the last checkpoint, since
 * that WAL may have been removed.
 */
static bool
wal_shows_local_change(void)
{
	XLogReaderRoutine routine = {read_local_xlog_page, wal_segment_open, wal_segment_close};
	XLogReaderState *reader;
	bool		found;
	char	   *ignored;

	if (local.before_xid < GetRedoRecPtr() || XactLastRecEnd - local.before_xid > MAX_SCANNED_WAL_BYTES ||
		(reader = XLogReaderAllocate(wal_segment_size, NULL, &routine, NULL)) == NULL)
		return true;
	XLogFlush(XactLastRecEnd);
	XLogBeginRead(reader, local.before_xid);
	do
	{
		const XLogRecord *record = XLogReadRecord(reader, &ignored);

		found = record == NULL || is_data_change_of_this_xact(record);
	} while (!found && reader->EndRecPtr < XactLastRecEnd);
	XLogReaderFree(reader);
	return found;
}

bool
htable_xact_changed_local_tables(void)
{
	return local.wrote_other_table ||
		(TransactionIdIsValid(GetTopTransactionIdIfAny()) && XactLastRecEnd > local.before_xid &&
		 wal_shows_local_change());
}

void
htable_commit_as_with_local_changes(void)
{
	local.wrote_other_table = true;
}

void
htable_local_changes_reset(void)
{
	local.wrote_other_table = false;
}
