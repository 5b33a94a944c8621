/*
 * mirror_queue.c
 *		The table htable_mirror_queue: keys of rows that have changed in HBase.
 *
 * Each HBase table has one queue, and each of its mirrors a position in that queue.  Only the
 * receiver adds entries, so they are committed in the order of their ids.  An id is PostgreSQL's
 * WAL insert position, which only ever grows.
 *
 * The table also stores each mirror's private lists, under names that no HBase table can have.
 */
#include "mirror.h"

#include "access/genam.h"
#include "access/heapam.h"
#include "access/table.h"
#include "access/xact.h"
#include "access/xlog.h"
#include "catalog/indexing.h"
#include "common/hashfn.h"
#include "miscadmin.h"
#include "utils/builtins.h"
#include "utils/fmgroids.h"
#include "utils/pg_lsn.h"

#define QUEUE_TABLE		"htable_mirror_queue"

/* First character in the names under which the queue table stores a mirror's postponed changes and comparisons. */
#define PRIVATE_LIST_PREFIX	'#'

/* Bit of the column "sequence" that stores HtableQueueEntry.was_read.  HBase's sequence numbers are never negative. */
#define QUEUE_ENTRY_WAS_READ_BIT	(UINT64CONST(1) << 63)

/* Limits of one batch read from the queue.  The entry that reaches a limit is the batch's last. */
#define QUEUE_BATCH_MAX_ROWS	10000
#define QUEUE_BATCH_MAX_BYTES	((size_t) 16 * 1024 * 1024)
#define QUEUE_BATCH_MAX_ENTRIES	2000

/* Number of locks that all queues share, so that forged table names cannot fill PostgreSQL's lock table. */
#define NUM_QUEUE_LOCK_STRIPES	64

enum
{
	QUEUE_TABLE_NAME, QUEUE_ID, QUEUE_REGION, QUEUE_SEQUENCE, QUEUE_WRITTEN, QUEUE_RECEIVED, QUEUE_ROWS, QUEUE_KEYS,
	QUEUE_COLUMNS
};

StaticAssertDecl(QUEUE_COLUMNS <= HTABLE_KEYED_SCAN_MAX_COLUMNS, "the table has too many columns");

static Relation
open_queue_table(LOCKMODE mode)
{
	return htable_require_extension_table(QUEUE_TABLE, QUEUE_COLUMNS, mode);
}

/* ---- adding ---- */

/* Appends a row key, preceded by its length as a Protocol Buffers varint. */
void
htable_changes_add_key(StringInfo keys, rc_bytes key)
{
	size_t		len = key.len;

	for (; len >= 0x80; len >>= 7)
		appendStringInfoCharMacro(keys, (char) (len | 0x80));
	appendStringInfoCharMacro(keys, (char) len);
	appendBinaryStringInfo(keys, (const char *) key.data, (int) key.len);
}

static void
insert_queue_entry(Relation table, rc_bytes name, XLogRecPtr id, const HtableQueueEntry *entry)
{
	const rc_changes *changes = &entry->changes;
	Datum		values[QUEUE_COLUMNS] = {
		[QUEUE_TABLE_NAME] = htable_bytes_datum(name),
		[QUEUE_ID] = LSNGetDatum(id),
		[QUEUE_REGION] = htable_bytes_datum(changes->region),
		[QUEUE_SEQUENCE] = UInt64GetDatum(Min(changes->sequence, ~QUEUE_ENTRY_WAS_READ_BIT) |
										  (entry->was_read ? QUEUE_ENTRY_WAS_READ_BIT : 0)),
		[QUEUE_WRITTEN] = TimestampTzGetDatum(htable_instant_timestamp((int64) Min(changes->written,
																				   (uint64) htable_instant_now()))),
		[QUEUE_RECEIVED] = TimestampTzGetDatum(entry->received),
		[QUEUE_ROWS] = UInt32GetDatum(changes->nkeys),
		[QUEUE_KEYS] = htable_bytes_datum(changes->keys)
	};

	htable_extension_table_insert(table, values);
}

void
htable_queue_add(const rc_changes *changes, int n)
{
	Relation	table = open_queue_table(RowExclusiveLock);
	TimestampTz now = GetCurrentTimestamp();

	for (int i = 0; i < n; i++)
		if (changes[i].table.len > 0 && changes[i].table.data[0] != PRIVATE_LIST_PREFIX)
			insert_queue_entry(table, changes[i].table, GetXLogInsertRecPtr(),
							   &(HtableQueueEntry) {.received = now,.changes = changes[i]});
	table_close(table, NoLock);
}

/* ---- scans ---- */

/* Begins a scan of a table's entries with ids above `after`; with `later_tables`, of all tables that sort after it. */
static HtableKeyedScan
begin_queue_scan(const char *table_name, XLogRecPtr after, bool later_tables)
{
	Datum		name = CStringGetTextDatum(table_name);
	ScanKeyData keys[2];

	if (later_tables)
		ScanKeyInit(&keys[0], QUEUE_TABLE_NAME + 1, BTGreaterStrategyNumber, F_BYTEAGT, name);
	else
		ScanKeyInit(&keys[0], QUEUE_TABLE_NAME + 1, BTEqualStrategyNumber, F_BYTEAEQ, name);
	ScanKeyInit(&keys[1], QUEUE_ID + 1, BTGreaterStrategyNumber, F_PG_LSN_GT, LSNGetDatum(after));
	return htable_keyed_scan_begin_with_keys(open_queue_table(AccessShareLock), keys);
}

static void
end_queue_scan(const HtableKeyedScan *scan)
{
	htable_keyed_scan_end(scan);
	table_close(scan->table, NoLock);
}

/* ---- unapplied entries ---- */

static HtableQueueTotals
queue_totals_after_entry_id(const char *name, XLogRecPtr after, int64 limit)
{
	HtableKeyedScan scan = begin_queue_scan(name, after, false);
	HtableQueueTotals waiting = {.oldest = DT_NOEND,.received = DT_NOEND,.unread = DT_NOEND};

	for (; waiting.entries < limit && htable_keyed_scan_next(&scan); waiting.entries++)
	{
		waiting.received = Min(waiting.received, DatumGetTimestampTz(scan.values[QUEUE_RECEIVED]));
		if ((DatumGetUInt64(scan.values[QUEUE_SEQUENCE]) & QUEUE_ENTRY_WAS_READ_BIT) == 0)
			waiting.unread = Min(waiting.unread, DatumGetTimestampTz(scan.values[QUEUE_RECEIVED]));
		waiting.oldest = Min(waiting.oldest, DatumGetTimestampTz(scan.values[QUEUE_WRITTEN]));
		waiting.rows += DatumGetInt32(scan.values[QUEUE_ROWS]);
	}
	end_queue_scan(&scan);
	return waiting;
}

static List *
read_entry_batch_after_id(const char *name, XLogRecPtr after)
{
	HtableKeyedScan scan = begin_queue_scan(name, after, false);
	List	   *entries = NIL;
	size_t		bytes = 0;
	int64		rows = 0;

	while (rows < QUEUE_BATCH_MAX_ROWS && bytes < QUEUE_BATCH_MAX_BYTES &&
		   list_length(entries) < QUEUE_BATCH_MAX_ENTRIES && htable_keyed_scan_next(&scan))
	{
		HtableQueueEntry *entry = palloc(sizeof(HtableQueueEntry));

		entry->tid = scan.row->t_self;
		entry->id = DatumGetLSN(scan.values[QUEUE_ID]);
		entry->received = DatumGetTimestampTz(scan.values[QUEUE_RECEIVED]);
		entry->was_read = name[0] == PRIVATE_LIST_PREFIX &&
			(DatumGetUInt64(scan.values[QUEUE_SEQUENCE]) & QUEUE_ENTRY_WAS_READ_BIT) != 0;
		entry->changes = (rc_changes) {
			.table = htable_text_bytes(name),
			.region = htable_mirror_copy_bytea(scan.values[QUEUE_REGION]),
			.sequence = DatumGetUInt64(scan.values[QUEUE_SEQUENCE]) & ~QUEUE_ENTRY_WAS_READ_BIT,
			.written = (uint64) ((DatumGetTimestampTz(scan.values[QUEUE_WRITTEN]) -
								  htable_instant_timestamp(0)) / 1000),
			.nkeys = DatumGetUInt32(scan.values[QUEUE_ROWS]),
			.keys = htable_mirror_copy_bytea(scan.values[QUEUE_KEYS])
		};
		rows += entry->changes.nkeys;
		bytes += entry->changes.keys.len;
		entries = lappend(entries, entry);
	}
	end_queue_scan(&scan);
	return entries;
}

HtableQueueTotals
htable_queue_unapplied_totals(const HtableMirror *mirror, int64 limit)
{
	return queue_totals_after_entry_id(mirror->table_name, mirror->applied, limit);
}

List *
htable_queue_read_unapplied(const HtableMirror *mirror)
{
	return read_entry_batch_after_id(mirror->table_name, mirror->applied);
}

XLogRecPtr
htable_queue_last_entry_id(const HtableMirror *mirror)
{
	HtableKeyedScan scan = begin_queue_scan(mirror->table_name, mirror->applied, false);
	XLogRecPtr	end = mirror->applied;

	scan.direction = BackwardScanDirection;
	if (htable_keyed_scan_next(&scan))
		end = DatumGetLSN(scan.values[QUEUE_ID]);
	end_queue_scan(&scan);
	return end;
}

char *
htable_queue_lag_warning(const HtableMirror *mirror)
{
	HtableQueueTotals first = htable_queue_unapplied_totals(mirror, 1);

	if (first.entries == 0 ||
		!TimestampDifferenceExceeds(first.received, GetCurrentTimestamp(), htable_mirror_warn_after * 1000))
		return NULL;
	return psprintf("changes wait in the queue for more than %d s", htable_mirror_warn_after);
}

/* ---- a mirror's private lists ---- */

static char *
private_list_name(Oid local, HtablePerMirrorList list)
{
	return psprintf("%c%s %u", PRIVATE_LIST_PREFIX, list == HTABLE_LIST_POSTPONED ? "postponed" : "comparison", local);
}

HtableQueueTotals
htable_private_list_count(Oid local, HtablePerMirrorList list, int64 limit)
{
	return queue_totals_after_entry_id(private_list_name(local, list), InvalidXLogRecPtr, limit);
}

List *
htable_private_list_read(Oid local, HtablePerMirrorList list)
{
	return read_entry_batch_after_id(private_list_name(local, list), InvalidXLogRecPtr);
}

void
htable_private_list_add(Oid local, HtablePerMirrorList list, const HtableQueueEntry *entry)
{
	Relation	table = open_queue_table(RowExclusiveLock);

	insert_queue_entry(table, htable_text_bytes(private_list_name(local, list)), GetXLogInsertRecPtr(), entry);
	table_close(table, NoLock);
	CommandCounterIncrement();
}

void
htable_private_list_delete(const List *entries)
{
	Relation	table = open_queue_table(RowExclusiveLock);

	foreach_ptr(HtableQueueEntry, entry, entries)
		CatalogTupleDelete(table, &entry->tid);
	table_close(table, NoLock);
	CommandCounterIncrement();
}

/* Deletes the entries of a queue or private list up to and including id `last`. */
static void
delete_entries_through_id(const char *name, XLogRecPtr last)
{
	Relation	table = open_queue_table(RowExclusiveLock);
	HtableKeyedScan scan = begin_queue_scan(name, InvalidXLogRecPtr, false);

	while (htable_keyed_scan_next(&scan) && DatumGetLSN(scan.values[QUEUE_ID]) <= last)
		CatalogTupleDelete(table, &scan.row->t_self);
	end_queue_scan(&scan);
	table_close(table, NoLock);
	CommandCounterIncrement();
}

void
htable_private_list_clear(Oid local, HtablePerMirrorList list)
{
	delete_entries_through_id(private_list_name(local, list), PG_UINT64_MAX);
}

/* ---- deleting applied entries ---- */

static bool
lock_queue(const char *table_name, bool wait)
{
	return htable_mirror_lock(HTABLE_LOCK_QUEUE, hash_bytes((const unsigned char *) table_name,
															(int) strlen(table_name)) % NUM_QUEUE_LOCK_STRIPES, wait);
}

void
htable_queue_block_deletion(const char *table_name)
{
	lock_queue(table_name, true);
}

/* Returns the id of the last queue entry that all mirrors of the HBase table have applied. */
static XLogRecPtr
last_id_applied_by_all_mirrors(const char *table_name)
{
	List	   *mirrors = htable_read_all_mirrors();
	XLogRecPtr	done = PG_UINT64_MAX;

	foreach_ptr(const HtableMirror, mirror, mirrors)
	{
		if (strcmp(mirror->table_name, table_name) == 0)
			done = Min(done, mirror->applied);
	}
	return done;
}

/*
 * If the queue exceeds its limit, replaces the oldest entries by one request to compare all rows with HBase, which
 * gets the id of the last of them.  The request thus reaches only the mirrors that are further behind, and needs no
 * mirror's lock.  Entries for half of the limit are kept, for the mirrors that are not behind.
 */
static void
enforce_queue_size_limit(Relation table, const char *table_name)
{
	HtableQueueTotals waiting = queue_totals_after_entry_id(table_name, InvalidXLogRecPtr, PG_INT64_MAX);
	HtableQueueEntry request = {.received = waiting.received};
	HtableKeyedScan scan;

	if (waiting.rows <= htable_mirror_queue_limit)
		return;
	scan = begin_queue_scan(table_name, InvalidXLogRecPtr, false);
	while (waiting.rows > htable_mirror_queue_limit / 2 && htable_keyed_scan_next(&scan))
	{
		waiting.rows -= DatumGetInt32(scan.values[QUEUE_ROWS]);
		request.id = DatumGetLSN(scan.values[QUEUE_ID]);
	}
	end_queue_scan(&scan);
	delete_entries_through_id(table_name, request.id);
	request.changes.written = (uint64) ((waiting.oldest - htable_instant_timestamp(0)) / 1000);
	insert_queue_entry(table, htable_text_bytes(table_name), request.id, &request);
	ereport(LOG, (errmsg("the queue of HBase table \"%s\" has exceeded \"htable_fdw.mirror_queue_limit\"",
						 htable_host_text(table_name)),
				  errdetail("Mirrors that are this far behind will be compared with HBase.")));
}

void
htable_queue_delete_unneeded(void)
{
	Relation	table = htable_open_extension_table(QUEUE_TABLE, QUEUE_COLUMNS, RowExclusiveLock);

	if (table == NULL)
		return;
	for (const char *name = ""; name != NULL;)
	{
		HtableKeyedScan scan = begin_queue_scan(name, InvalidXLogRecPtr, true);

		name = htable_keyed_scan_next(&scan) ? TextDatumGetCString(scan.values[QUEUE_TABLE_NAME]) : NULL;
		end_queue_scan(&scan);
		if (name == NULL || name[0] == PRIVATE_LIST_PREFIX)
			continue;
		if (lock_queue(name, false))
			delete_entries_through_id(name, last_id_applied_by_all_mirrors(name));
		enforce_queue_size_limit(table, name);
	}
	table_close(table, NoLock);
}
