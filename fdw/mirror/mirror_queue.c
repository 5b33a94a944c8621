/*
 * mirror_queue.c
 *		The table htable_mirror_queue: keys of rows that have changed in HBase.
 *
 * Each HBase table has one queue, and each of its mirrors a position in that.  Only the
 * receiver adds entries, so they are committed in the order of their ids.  An id is where
 * PostgreSQL's own log stood, which only ever grows.
 */
#include "mirror.h"

#include "access/genam.h"
#include "access/heapam.h"
#include "access/table.h"
#include "access/xlog.h"
#include "catalog/indexing.h"
#include "common/hashfn.h"
#include "miscadmin.h"
#include "utils/builtins.h"
#include "utils/fmgroids.h"
#include "utils/pg_lsn.h"
#include "utils/snapmgr.h"

#define QUEUE_TABLE		"htable_mirror_queue"

/* A batch ends with the entry that brings it to so many rows, bytes of keys, or entries. */
#define BATCH_ROWS		10000
#define BATCH_BYTES		((size_t) 16 * 1024 * 1024)
#define BATCH_ENTRIES	2000

/* Tables share these: who sends names of his own must not fill PostgreSQL's table of locks. */
#define QUEUE_LOCKS		64

enum
{
	QUEUE_TABLE_NAME, QUEUE_ID, QUEUE_REGION, QUEUE_SEQUENCE, QUEUE_WRITTEN, QUEUE_RECEIVED, QUEUE_ROWS, QUEUE_KEYS,
	QUEUE_COLUMNS
};

typedef struct Walk
{
	Relation	table;
	Relation	index;
	Snapshot	snapshot;
	SysScanDesc scan;
	HeapTuple	row;
	Datum		values[QUEUE_COLUMNS];
} Walk;

static Relation
open_queue(LOCKMODE mode)
{
	Relation	table = htable_mirror_open_table(QUEUE_TABLE, mode);

	if (table == NULL || RelationGetNumberOfAttributes(table) != QUEUE_COLUMNS)
		ereport(ERROR, (errcode(ERRCODE_UNDEFINED_TABLE), errmsg("table \"%s\" of extension \"htable_fdw\" is missing", QUEUE_TABLE)));
	return table;
}

static Datum
datum_of(rc_bytes bytes)
{
	return PointerGetDatum(cstring_to_text_with_len((const char *) bytes.data, (int) bytes.len));
}

static rc_bytes
bytes_of(Datum value)
{
	const bytea *copy = DatumGetByteaPCopy(value);

	return (rc_bytes) {(const uint8_t *) VARDATA(copy), VARSIZE(copy) - VARHDRSZ};
}

void
htable_queue_add(rc_bytes changes)
{
	Relation	table = open_queue(RowExclusiveLock);
	int64		now = htable_instant_now();
	rc_changes	some;

	while (rc_changes_next(&changes, &some))
	{
		bool		nulls[QUEUE_COLUMNS] = {false};
		Datum		values[QUEUE_COLUMNS] = {
			[QUEUE_TABLE_NAME] = datum_of(some.table),
			[QUEUE_ID] = LSNGetDatum(GetXLogInsertRecPtr()),
			[QUEUE_REGION] = datum_of(some.region),
			[QUEUE_SEQUENCE] = UInt64GetDatum(some.sequence),
			[QUEUE_WRITTEN] = TimestampTzGetDatum(htable_instant_timestamp((int64) Min(some.written, (uint64) now))),
			[QUEUE_RECEIVED] = TimestampTzGetDatum(htable_instant_timestamp(now)),
			[QUEUE_ROWS] = UInt32GetDatum(some.nkeys),
			[QUEUE_KEYS] = datum_of(some.keys)
		};

		CatalogTupleInsert(table, heap_form_tuple(RelationGetDescr(table), values, nulls));
	}
	if (changes.len > 0)
		elog(ERROR, "malformed message of htable_sink");
	table_close(table, NoLock);
}

/* ---- walks ---- */

/* Over the entries of a table that come after an id; or over those of all later tables. */
static Walk
walk_begin(const char *table_name, XLogRecPtr after, bool later_tables)
{
	Walk		walk = {.table = open_queue(AccessShareLock)};
	ScanKeyData keys[2];

	ScanKeyInit(&keys[0], QUEUE_TABLE_NAME + 1, later_tables ? BTGreaterStrategyNumber : BTEqualStrategyNumber,
				later_tables ? F_BYTEAGT : F_BYTEAEQ, CStringGetTextDatum(table_name));
	ScanKeyInit(&keys[1], QUEUE_ID + 1, BTGreaterStrategyNumber, F_PG_LSN_GT, LSNGetDatum(after));
	walk.index = index_open(htable_mirror_primary_key(walk.table), AccessShareLock);
	walk.snapshot = RegisterSnapshot(GetLatestSnapshot());
	walk.scan = systable_beginscan_ordered(walk.table, walk.index, walk.snapshot, 2, keys);
	return walk;
}

static bool
walk_next(Walk *walk)
{
	bool		nulls[QUEUE_COLUMNS];

	CHECK_FOR_INTERRUPTS();
	walk->row = systable_getnext_ordered(walk->scan, ForwardScanDirection);
	if (walk->row != NULL)
		heap_deform_tuple(walk->row, RelationGetDescr(walk->table), walk->values, nulls);
	return walk->row != NULL;
}

static void
walk_end(const Walk *walk)
{
	systable_endscan_ordered(walk->scan);
	UnregisterSnapshot(walk->snapshot);
	index_close(walk->index, NoLock);
	table_close(walk->table, NoLock);
}

/* ---- what waits ---- */

static void
count_entry(HtableWaiting *waiting, const Datum *values)
{
	TimestampTz written = DatumGetTimestampTz(values[QUEUE_WRITTEN]);

	if (waiting->rows == 0)
		waiting->received = DatumGetTimestampTz(values[QUEUE_RECEIVED]);
	if (waiting->rows == 0 || written < waiting->oldest)
		waiting->oldest = written;
	waiting->rows += DatumGetInt32(values[QUEUE_ROWS]);
}

HtableWaiting
htable_queue_count(const HtableMirror *mirror, int64 enough)
{
	Walk		walk = walk_begin(mirror->table_name, mirror->applied, false);
	HtableWaiting waiting = {.rows = 0};

	while (waiting.rows < enough && walk_next(&walk))
		count_entry(&waiting, walk.values);
	walk_end(&walk);
	return waiting;
}

char *
htable_queue_warning(const HtableMirror *mirror)
{
	HtableWaiting first = htable_queue_count(mirror, 1);

	if (first.rows == 0 || !TimestampDifferenceExceeds(first.received, GetCurrentTimestamp(), htable_mirror_warn_after * 1000))
		return NULL;
	return psprintf("changes wait in the queue for more than %d s", htable_mirror_warn_after);
}

HtableWaiting
htable_queue_read(const HtableMirror *mirror)
{
	Walk		walk = walk_begin(mirror->table_name, mirror->applied, false);
	HtableWaiting waiting = {.changes = palloc(sizeof(rc_changes) * BATCH_ENTRIES),.ids = palloc(sizeof(XLogRecPtr) * BATCH_ENTRIES)};
	size_t		bytes = 0;

	for (; waiting.rows < BATCH_ROWS && bytes < BATCH_BYTES && waiting.n < BATCH_ENTRIES && walk_next(&walk); waiting.n++)
	{
		count_entry(&waiting, walk.values);
		waiting.ids[waiting.n] = DatumGetLSN(walk.values[QUEUE_ID]);
		waiting.changes[waiting.n] = (rc_changes) {
			.table = bytes_of(walk.values[QUEUE_TABLE_NAME]),
			.region = bytes_of(walk.values[QUEUE_REGION]),
			.sequence = DatumGetUInt64(walk.values[QUEUE_SEQUENCE]),
			.nkeys = DatumGetUInt32(walk.values[QUEUE_ROWS]),
			.keys = bytes_of(walk.values[QUEUE_KEYS])
		};
		bytes += waiting.changes[waiting.n].keys.len;
	}
	walk_end(&walk);
	return waiting;
}

/* ---- what is done with ---- */

static bool
lock_queue(const char *table_name, bool wait)
{
	return htable_mirror_lock(HTABLE_LOCK_QUEUE, hash_bytes((const unsigned char *) table_name, (int) strlen(table_name)) % QUEUE_LOCKS, wait);
}

void
htable_queue_hold(const char *table_name)
{
	lock_queue(table_name, true);
}

static void
sweep_table(const char *table_name)
{
	List	   *mirrors = htable_mirror_all();
	XLogRecPtr	done = PG_UINT64_MAX;
	Walk		walk = walk_begin(table_name, InvalidXLogRecPtr, false);
	ListCell   *lc;

	foreach(lc, mirrors)
	{
		const HtableMirror *mirror = lfirst(lc);

		if (strcmp(mirror->table_name, table_name) == 0)
			done = Min(done, mirror->applied);
	}
	while (walk_next(&walk) && DatumGetLSN(walk.values[QUEUE_ID]) <= done)
		CatalogTupleDelete(walk.table, &walk.row->t_self);
	walk_end(&walk);
}

void
htable_queue_sweep(void)
{
	Relation	table = htable_mirror_open_table(QUEUE_TABLE, RowExclusiveLock);

	if (table == NULL)
		return;
	for (const char *name = ""; name != NULL;)
	{
		Walk		walk = walk_begin(name, InvalidXLogRecPtr, true);

		name = walk_next(&walk) ? TextDatumGetCString(walk.values[QUEUE_TABLE_NAME]) : NULL;
		walk_end(&walk);
		if (name != NULL && lock_queue(name, false))
			sweep_table(name);
	}
	table_close(table, NoLock);
}
