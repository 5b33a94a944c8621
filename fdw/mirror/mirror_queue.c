/*
 * mirror_queue.c
 *		The table htable_mirror_queue: keys of rows that have changed in HBase.
 *
 * Each HBase table has one queue, and each of its mirrors a position in that.  Only the
 * receiver adds entries, so they are committed in the order of their ids.  An id is where
 * PostgreSQL's own log stood, which only ever grows.
 *
 * The table also holds the work that waits for one mirror alone, under names that no HBase table
 * can have.  So that work goes on with the SQL objects of version 1.2, too.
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

/* The names of a mirror's own lists begin with this. */
#define OWN_MARK		'#'

/* This bit of the column "sequence" stands for was_read.  HBase's sequence numbers are not negative. */
#define WAS_READ		(UINT64CONST(1) << 63)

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

StaticAssertDecl(QUEUE_COLUMNS <= HTABLE_KEYED_COLUMNS, "the table has too many columns");

static Relation
open_queue(LOCKMODE mode)
{
	Relation	table = htable_mirror_open_table(QUEUE_TABLE, QUEUE_COLUMNS, mode);

	if (table == NULL)
		ereport(ERROR, (errcode(ERRCODE_UNDEFINED_TABLE), errmsg("table \"%s\" of extension \"htable_fdw\" is missing", QUEUE_TABLE)));
	return table;
}

/* ---- adding ---- */

/* The length is a varint of Protocol Buffers. */
void
htable_changes_add_key(StringInfo keys, rc_bytes key)
{
	size_t		len = key.len;

	for (; len >= 0x80; len >>= 7)
		appendStringInfoCharMacro(keys, (char) (len | 0x80));
	appendStringInfoCharMacro(keys, (char) len);
	appendBinaryStringInfo(keys, (const char *) key.data, (int) key.len);
}

static HeapTuple
row_of(Relation table, rc_bytes name, const HtableEntry *entry)
{
	const rc_changes *changes = &entry->changes;
	bool		nulls[QUEUE_COLUMNS] = {false};
	Datum		values[QUEUE_COLUMNS] = {
		[QUEUE_TABLE_NAME] = htable_bytes_datum(name),
		[QUEUE_ID] = LSNGetDatum(entry->id),
		[QUEUE_REGION] = htable_bytes_datum(changes->region),
		[QUEUE_SEQUENCE] = UInt64GetDatum(Min(changes->sequence, ~WAS_READ) | (entry->was_read ? WAS_READ : 0)),
		[QUEUE_WRITTEN] = TimestampTzGetDatum(htable_instant_timestamp((int64) Min(changes->written, (uint64) htable_instant_now()))),
		[QUEUE_RECEIVED] = TimestampTzGetDatum(entry->received),
		[QUEUE_ROWS] = UInt32GetDatum(changes->nkeys),
		[QUEUE_KEYS] = htable_bytes_datum(changes->keys)
	};

	return heap_form_tuple(RelationGetDescr(table), values, nulls);
}

static void
insert_entry(Relation table, rc_bytes name, HtableEntry entry)
{
	entry.id = GetXLogInsertRecPtr();
	CatalogTupleInsert(table, row_of(table, name, &entry));
}

void
htable_queue_add(const rc_changes *changes, int n)
{
	Relation	table = open_queue(RowExclusiveLock);
	TimestampTz now = GetCurrentTimestamp();

	for (int i = 0; i < n; i++)
		if (changes[i].table.len > 0 && changes[i].table.data[0] != OWN_MARK)
			insert_entry(table, changes[i].table, (HtableEntry) {.received = now,.changes = changes[i]});
	table_close(table, NoLock);
}

/* ---- walks ---- */

/* Over the entries of a table that come after an id; or over those of all later tables. */
static HtableKeyedScan
walk_begin(const char *table_name, XLogRecPtr after, bool later_tables)
{
	ScanKeyData keys[2];

	ScanKeyInit(&keys[0], QUEUE_TABLE_NAME + 1, later_tables ? BTGreaterStrategyNumber : BTEqualStrategyNumber,
				later_tables ? F_BYTEAGT : F_BYTEAEQ, CStringGetTextDatum(table_name));
	ScanKeyInit(&keys[1], QUEUE_ID + 1, BTGreaterStrategyNumber, F_PG_LSN_GT, LSNGetDatum(after));
	return htable_keyed_begin_at(open_queue(AccessShareLock), keys);
}

static void
walk_end(const HtableKeyedScan *walk)
{
	htable_keyed_end(walk);
	table_close(walk->table, NoLock);
}

/* ---- what waits ---- */

static HtableWaiting
count_entries(const char *name, XLogRecPtr after, int64 enough)
{
	HtableKeyedScan walk = walk_begin(name, after, false);
	HtableWaiting waiting = {.oldest = DT_NOEND,.received = DT_NOEND,.unread = DT_NOEND};

	for (; waiting.entries < enough && htable_keyed_next(&walk); waiting.entries++)
	{
		waiting.received = Min(waiting.received, DatumGetTimestampTz(walk.values[QUEUE_RECEIVED]));
		if ((DatumGetUInt64(walk.values[QUEUE_SEQUENCE]) & WAS_READ) == 0)
			waiting.unread = Min(waiting.unread, DatumGetTimestampTz(walk.values[QUEUE_RECEIVED]));
		waiting.oldest = Min(waiting.oldest, DatumGetTimestampTz(walk.values[QUEUE_WRITTEN]));
		waiting.rows += DatumGetInt32(walk.values[QUEUE_ROWS]);
	}
	walk_end(&walk);
	return waiting;
}

static List *
read_batch(const char *name, XLogRecPtr after)
{
	HtableKeyedScan walk = walk_begin(name, after, false);
	List	   *entries = NIL;
	size_t		bytes = 0;
	int64		rows = 0;

	while (rows < BATCH_ROWS && bytes < BATCH_BYTES && list_length(entries) < BATCH_ENTRIES && htable_keyed_next(&walk))
	{
		HtableEntry *entry = palloc(sizeof(HtableEntry));

		entry->place = walk.row->t_self;
		entry->id = DatumGetLSN(walk.values[QUEUE_ID]);
		entry->received = DatumGetTimestampTz(walk.values[QUEUE_RECEIVED]);
		entry->was_read = name[0] == OWN_MARK && (DatumGetUInt64(walk.values[QUEUE_SEQUENCE]) & WAS_READ) != 0;
		entry->changes = (rc_changes) {
			.table = htable_text_bytes(name),
			.region = htable_mirror_bytes_of(walk.values[QUEUE_REGION]),
			.sequence = DatumGetUInt64(walk.values[QUEUE_SEQUENCE]) & ~WAS_READ,
			.written = (uint64) ((DatumGetTimestampTz(walk.values[QUEUE_WRITTEN]) - htable_instant_timestamp(0)) / 1000),
			.nkeys = DatumGetUInt32(walk.values[QUEUE_ROWS]),
			.keys = htable_mirror_bytes_of(walk.values[QUEUE_KEYS])
		};
		rows += entry->changes.nkeys;
		bytes += entry->changes.keys.len;
		entries = lappend(entries, entry);
	}
	walk_end(&walk);
	return entries;
}

HtableWaiting
htable_queue_count(const HtableMirror *mirror, int64 enough)
{
	return count_entries(mirror->table_name, mirror->applied, enough);
}

List *
htable_queue_read(const HtableMirror *mirror)
{
	return read_batch(mirror->table_name, mirror->applied);
}

XLogRecPtr
htable_queue_end(const HtableMirror *mirror)
{
	HtableKeyedScan walk = walk_begin(mirror->table_name, mirror->applied, false);
	XLogRecPtr	end;

	walk.direction = BackwardScanDirection;
	end = htable_keyed_next(&walk) ? DatumGetLSN(walk.values[QUEUE_ID]) : mirror->applied;
	walk_end(&walk);
	return end;
}

char *
htable_queue_warning(const HtableMirror *mirror)
{
	HtableWaiting first = htable_queue_count(mirror, 1);

	if (first.entries == 0 || !TimestampDifferenceExceeds(first.received, GetCurrentTimestamp(), htable_mirror_warn_after * 1000))
		return NULL;
	return psprintf("changes wait in the queue for more than %d s", htable_mirror_warn_after);
}

/* ---- a mirror's own lists ---- */

static char *
name_of(Oid local, HtableOwnList list)
{
	return psprintf("%c%s %u", OWN_MARK, list == HTABLE_LIST_POSTPONED ? "postponed" : "comparison", local);
}

HtableWaiting
htable_own_count(Oid local, HtableOwnList list, int64 enough)
{
	return count_entries(name_of(local, list), InvalidXLogRecPtr, enough);
}

List *
htable_own_read(Oid local, HtableOwnList list)
{
	return read_batch(name_of(local, list), InvalidXLogRecPtr);
}

void
htable_own_add(Oid local, HtableOwnList list, const HtableEntry *entry)
{
	Relation	table = open_queue(RowExclusiveLock);

	insert_entry(table, htable_text_bytes(name_of(local, list)), *entry);
	table_close(table, NoLock);
	CommandCounterIncrement();
}

void
htable_own_delete(const List *entries)
{
	Relation	table = open_queue(RowExclusiveLock);
	ListCell   *lc;

	foreach(lc, entries)
		CatalogTupleDelete(table, &((HtableEntry *) lfirst(lc))->place);
	table_close(table, NoLock);
	CommandCounterIncrement();
}

/* Deletes the entries up to an id. */
static void
delete_until(const char *name, XLogRecPtr last)
{
	Relation	table = open_queue(RowExclusiveLock);
	HtableKeyedScan walk = walk_begin(name, InvalidXLogRecPtr, false);

	while (htable_keyed_next(&walk) && DatumGetLSN(walk.values[QUEUE_ID]) <= last)
		CatalogTupleDelete(table, &walk.row->t_self);
	walk_end(&walk);
	table_close(table, NoLock);
	CommandCounterIncrement();
}

void
htable_own_clear(Oid local, HtableOwnList list)
{
	delete_until(name_of(local, list), PG_UINT64_MAX);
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

/* Returns the position of the table's mirror that is furthest behind. */
static XLogRecPtr
applied_by_all(const char *table_name)
{
	List	   *mirrors = htable_mirror_all();
	XLogRecPtr	done = PG_UINT64_MAX;
	ListCell   *lc;

	foreach(lc, mirrors)
	{
		const HtableMirror *mirror = lfirst(lc);

		if (strcmp(mirror->table_name, table_name) == 0)
			done = Min(done, mirror->applied);
	}
	return done;
}

/*
 * The oldest entries give way to one that asks for a comparison, and has the id of the last of them.
 * So it reaches just the mirrors that are further behind, and needs the lock of none.  Half of the
 * limit is kept, for the mirrors that are not behind.
 */
static void
enforce_limit(Relation table, const char *table_name)
{
	HtableWaiting waiting = count_entries(table_name, InvalidXLogRecPtr, PG_INT64_MAX);
	HtableEntry request = {.received = waiting.received};
	HtableKeyedScan walk;

	if (waiting.rows <= htable_mirror_queue_limit)
		return;
	walk = walk_begin(table_name, InvalidXLogRecPtr, false);
	while (waiting.rows > htable_mirror_queue_limit / 2 && htable_keyed_next(&walk))
	{
		waiting.rows -= DatumGetInt32(walk.values[QUEUE_ROWS]);
		request.id = DatumGetLSN(walk.values[QUEUE_ID]);
	}
	walk_end(&walk);
	delete_until(table_name, request.id);
	request.changes.written = (uint64) ((waiting.oldest - htable_instant_timestamp(0)) / 1000);
	CatalogTupleInsert(table, row_of(table, htable_text_bytes(table_name), &request));
	ereport(LOG, (errmsg("the queue of HBase table \"%s\" has exceeded \"htable_fdw.mirror_queue_limit\"", htable_host_text(table_name)),
				  errdetail("Mirrors that are this far behind will be compared with HBase.")));
}

void
htable_queue_sweep(void)
{
	Relation	table = htable_mirror_open_table(QUEUE_TABLE, QUEUE_COLUMNS, RowExclusiveLock);

	if (table == NULL)
		return;
	for (const char *name = ""; name != NULL;)
	{
		HtableKeyedScan walk = walk_begin(name, InvalidXLogRecPtr, true);

		name = htable_keyed_next(&walk) ? TextDatumGetCString(walk.values[QUEUE_TABLE_NAME]) : NULL;
		walk_end(&walk);
		if (name == NULL || name[0] == OWN_MARK)
			continue;
		if (lock_queue(name, false))
			delete_until(name, applied_by_all(name));
		enforce_limit(table, name);
	}
	table_close(table, NoLock);
}
