/*
 * mirror_outbox.c
 *		The table htable_mirror_outbox: keys of the rows that this database has written to
 *		mirrored HBase tables.
 *
 * A writer adds them in its own transaction, so they are there exactly when it has committed.
 * The receiver moves them to the queue when somebody waits for them, or when they are
 * overdue.  Usually HBase ships the same keys first.  A key that was queued after HBase had
 * acknowledged the write will be read after it, so it is dropped here and not read twice.
 */
#include "mirror_workers.h"

#include <time.h>

#include "access/genam.h"
#include "access/heapam.h"
#include "access/table.h"
#include "catalog/indexing.h"
#include "catalog/pg_database.h"
#include "commands/dbcommands.h"
#include "common/hashfn.h"
#include "fdw/commit/commit.h"
#include "utils/snapmgr.h"

#define OUTBOX_TABLE	"htable_mirror_outbox"

/* An entry is written when it has so many keys or bytes.  The fewer, the more exact is its time. */
#define ENTRY_ROWS		1000
#define ENTRY_BYTES		(256 * 1024)

/* HBase has so many ms to ship an entry's keys.  Queued sooner, they would overtake earlier changes of other clients. */
#define PATIENCE		30000

/* One pass queues no more rows than this, so that region servers get their answers in time. */
#define PASS_ROWS		200000

/* The receiver remembers BUCKETS * WAYS shipped keys, in 16 MB.  A key that it forgets is read twice. */
#define BUCKETS			(1 << 18)
#define WAYS			4

/* This stands for the time of acknowledgement of rows that HBase never ships, which are queued at once. */
#define LOADED_IN_BULK	(PG_INT64_MAX - 1)

enum
{
	OUTBOX_TABLE_NAME, OUTBOX_WRITTEN, OUTBOX_ACKNOWLEDGED, OUTBOX_ROWS, OUTBOX_KEYS, OUTBOX_COLUMNS
};

/* These are the keys that one sender has collected. */
typedef struct Collector
{
	const char *table_name;
	StringInfoData keys;
	int			nkeys;
	bool		in_bulk;
	bool		has_unknown;	/* A write may take effect later, so no shipment proves that it was read. */
} Collector;

typedef struct Shipped
{
	uint64		hash;
	int64		queued_at;
} Shipped;

static Shipped *shipped = NULL; /* Only the receiver has this. */

/* All processes of a machine share this clock, and it never goes back.  The unit is microseconds. */
int64
htable_outbox_clock(void)
{
	struct timespec now;

	clock_gettime(CLOCK_MONOTONIC, &now);
	return now.tv_sec * USECS_PER_SEC + now.tv_nsec / 1000;
}

/* ---- writers ---- */

/* Returns NULL unless the table has a mirror, and the extension is of version 1.3 or later. */
static Relation
open_for(const char *table_name)
{
	return htable_schedule_has_table(table_name) ? htable_mirror_open_table(OUTBOX_TABLE, OUTBOX_COLUMNS, RowExclusiveLock) : NULL;
}

/* A mirror that is not in the schedule yet will see these writes in its first copy. */
static void
add_entry(const char *table_name, rc_bytes keys, int nkeys, int64 acknowledged)
{
	Relation	table = open_for(table_name);
	bool		nulls[OUTBOX_COLUMNS] = {false};
	Datum		values[OUTBOX_COLUMNS];
	HeapTuple	row;

	if (table == NULL)
		return;
	values[OUTBOX_TABLE_NAME] = htable_bytes_datum(htable_text_bytes(table_name));
	values[OUTBOX_WRITTEN] = Int64GetDatum(htable_instant_now());
	values[OUTBOX_ACKNOWLEDGED] = Int64GetDatum(acknowledged);
	values[OUTBOX_ROWS] = Int32GetDatum(nkeys);
	values[OUTBOX_KEYS] = htable_bytes_datum(keys);
	row = heap_form_tuple(RelationGetDescr(table), values, nulls);
	/* COMMIT has no snapshot, which TOAST needs. */
	PushActiveSnapshot(GetTransactionSnapshot());
	CatalogTupleInsert(table, row);
	PopActiveSnapshot();
	heap_freetuple(row);
	pfree(DatumGetPointer(values[OUTBOX_KEYS]));
	table_close(table, NoLock);
}

/* The lock is taken now, so that no wait for it can fail the statement after HBase has its rows. */
static void *
begin_collecting(const char *table_name, bool in_bulk)
{
	Collector  *collector = palloc0(sizeof(Collector));
	Relation	table = open_for(table_name);

	if (table != NULL)
		table_close(table, NoLock);
	collector->table_name = table_name;
	collector->in_bulk = in_bulk;
	initStringInfo(&collector->keys);
	return collector;
}

static void
collect_key(void *state, rc_bytes key, bool is_known)
{
	Collector  *collector = state;

	htable_changes_add_key(&collector->keys, key);
	collector->nkeys++;
	collector->has_unknown |= !is_known;
}

static void
store_keys(void *state, bool all)
{
	Collector  *collector = state;

	if (collector->nkeys == 0 || (!all && collector->nkeys < ENTRY_ROWS && collector->keys.len < ENTRY_BYTES))
		return;
	add_entry(collector->table_name, (rc_bytes) {(const uint8_t *) collector->keys.data, collector->keys.len}, collector->nkeys,
			  collector->in_bulk ? LOADED_IN_BULK : collector->has_unknown ? PG_INT64_MAX : htable_outbox_clock());
	resetStringInfo(&collector->keys);
	collector->nkeys = 0;
	collector->has_unknown = false;
}

/* An entry without keys asks for a comparison. */
static void
note_truncation(const char *table_name)
{
	add_entry(table_name, (rc_bytes) {NULL, 0}, 0, PG_INT64_MAX);
}

/* Writes of other databases do not reach the outbox of the one that has the mirrors. */
static const char *
own_peer(void)
{
	const HtablePeerRecord *record;

	if (htable_mirror_database == NULL || get_database_oid(htable_mirror_database, true) != MyDatabaseId)
		return NULL;
	record = htable_record_read();
	return record != NULL ? record->id : NULL;
}

void
htable_outbox_init(void)
{
	static const HtableWriteObserver observer = {begin_collecting, collect_key, store_keys, note_truncation, own_peer};

	htable_write_observer = &observer;
}

/* ---- the receiver ---- */

static uint64
hash_key(rc_bytes key, uint64 table_hash)
{
	return hash_bytes_extended(key.data, (int) key.len, table_hash);
}

/* Returns the place of the hash in its bucket, or the oldest place there. */
static Shipped *
place_of(uint64 hash)
{
	Shipped    *bucket = &shipped[hash % BUCKETS * WAYS];
	Shipped    *oldest = bucket;

	for (int i = 0; i < WAYS; i++)
	{
		if (bucket[i].hash == hash)
			return &bucket[i];
		if (bucket[i].queued_at < oldest->queued_at)
			oldest = &bucket[i];
	}
	return oldest;
}

void
htable_outbox_note_shipped(const rc_changes *changes, int64 queued_at)
{
	uint64		table_hash = hash_key(changes->table, 0);
	rc_bytes	rest = changes->keys;
	rc_bytes	key;

	/* Unlike palloc0, this touches no page before it is used. */
	if (shipped == NULL)
		shipped = calloc((size_t) BUCKETS * WAYS, sizeof(Shipped));
	while (shipped != NULL && changes->nkeys > 0 && rc_changes_key(&rest, &key))
	{
		uint64		hash = hash_key(key, table_hash);

		*place_of(hash) = (Shipped) {hash, queued_at};
	}
}

/* Leaves in the changes only the keys that were not queued after this moment; with `one` it stops at the first. */
static void
drop_shipped_keys(rc_changes *changes, int64 acknowledged, bool one)
{
	uint64		table_hash = hash_key(changes->table, 0);
	StringInfoData left;
	rc_bytes	key;

	initStringInfo(&left);
	changes->nkeys = 0;
	while (!(one && changes->nkeys > 0) && rc_changes_key(&changes->keys, &key))
	{
		uint64		hash = hash_key(key, table_hash);
		const Shipped *found = shipped != NULL ? place_of(hash) : NULL;

		if (found != NULL && found->hash == hash && found->queued_at > acknowledged)
			continue;
		htable_changes_add_key(&left, key);
		changes->nkeys++;
	}
	changes->keys = (rc_bytes) {(const uint8_t *) left.data, left.len};
}

/* Returns the rows that it has queued. */
static int
pass_entry(HtableOutboxPass *pass, Relation table, HeapTuple row)
{
	Datum		values[OUTBOX_COLUMNS];
	bool		nulls[OUTBOX_COLUMNS];
	rc_changes	changes;
	bool		is_request;
	bool		is_due;

	heap_deform_tuple(row, RelationGetDescr(table), values, nulls);
	changes = (rc_changes) {
		.table = htable_mirror_bytes_of(values[OUTBOX_TABLE_NAME]),
		.written = DatumGetUInt64(values[OUTBOX_WRITTEN]),
		.keys = htable_mirror_bytes_of(values[OUTBOX_KEYS])
	};
	is_request = DatumGetInt32(values[OUTBOX_ROWS]) == 0;
	is_due = is_request || pass->takes_all || DatumGetInt64(values[OUTBOX_ACKNOWLEDGED]) == LOADED_IN_BULK ||
		htable_instant_now() - (int64) changes.written > PATIENCE;
	drop_shipped_keys(&changes, DatumGetInt64(values[OUTBOX_ACKNOWLEDGED]), !is_due);
	if (changes.nkeys > 0 && !is_due)
		return 0;
	CatalogTupleDelete(table, &row->t_self);
	if (changes.nkeys == 0 && !is_request)
		return 0;
	htable_queue_add(&changes, 1);
	MemoryContextSwitchTo(pass->context);
	pass->queued = list_append_unique(pass->queued, makeString(pnstrdup((const char *) changes.table.data, changes.table.len)));
	return (int) changes.nkeys;
}

void
htable_outbox_pass(HtableOutboxPass *pass)
{
	Relation	table = htable_mirror_open_table(OUTBOX_TABLE, OUTBOX_COLUMNS, RowExclusiveLock);
	MemoryContext each = AllocSetContextCreate(CurrentMemoryContext, "htable_fdw outbox entry", ALLOCSET_DEFAULT_SIZES);
	MemoryContext caller = CurrentMemoryContext;
	int64		rows = 0;
	Snapshot	snapshot;
	SysScanDesc scan;
	HeapTuple	row;

	pass->is_complete = true;
	if (table == NULL)
		return;
	snapshot = RegisterSnapshot(GetLatestSnapshot());
	scan = systable_beginscan(table, InvalidOid, false, snapshot, 0, NULL);
	while ((pass->is_complete = rows < PASS_ROWS) && (row = systable_getnext(scan)) != NULL)
	{
		MemoryContextSwitchTo(each);
		rows += pass_entry(pass, table, row);
		MemoryContextSwitchTo(caller);
		MemoryContextReset(each);
	}
	systable_endscan(scan);
	UnregisterSnapshot(snapshot);
	table_close(table, NoLock);
}
