/*
 * mirror_outbox.c
 *		The table htable_mirror_outbox: keys of the rows that this database has written to
 *		mirrored HBase tables.
 *
 * A writer inserts the keys in its own transaction, so they are visible exactly when it has
 * committed.  The receiver moves them to the queue when a session waits for them, or when they
 * are overdue.  Usually HBase ships the same keys first.  If a key was queued after HBase had
 * acknowledged the write, its row will be read after that write, so the outbox drops the key
 * and the row is not read twice.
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
#include "fdw/write/apply/sender.h"
#include "utils/builtins.h"
#include "utils/fmgroids.h"
#include "utils/snapmgr.h"

#define OUTBOX_TABLE	"htable_mirror_outbox"

/* Keys or bytes at which an outbox entry is written.  Smaller entries have more exact acknowledgement times. */
#define OUTBOX_ENTRY_MAX_KEYS	1000
#define OUTBOX_ENTRY_MAX_BYTES	(256 * 1024)

/*
 * Time that HBase gets to replicate this server's own writes, before their keys are moved from the outbox to the
 * queue.  Queued sooner, they would overtake earlier changes of other clients.
 */
#define REPLICATION_GRACE_PERIOD_MS	30000

/* Rows after which one scan of the outbox stops, so that the same worker can answer region servers in time. */
#define OUTBOX_SCAN_MAX_ROWS	200000

/*
 * Size of the set-associative cache of keys that HBase has replicated (16 MB).  The row of an evicted key is read
 * twice.
 */
#define SHIPPED_KEY_CACHE_BUCKETS	(1 << 18)
#define SHIPPED_KEYS_PER_CACHE_BUCKET	4

/* Special acknowledgement time for bulk-loaded rows, which HBase never ships and which are queued at once. */
#define BULK_LOAD_PSEUDO_ACK_TIME	(PG_INT64_MAX - 1)

enum
{
	OUTBOX_TABLE_NAME, OUTBOX_WRITTEN, OUTBOX_ACKNOWLEDGED, OUTBOX_ROWS, OUTBOX_KEYS, OUTBOX_COLUMNS
};

/* Row keys that one writer has collected for its next outbox entry. */
typedef struct WrittenKeyCollector
{
	const char *table_name;
	StringInfoData keys;
	int			nkeys;
	bool		in_bulk;
	/* a write's outcome is unknown: it may take effect after HBase has shipped the same key */
	bool		has_unknown;
} WrittenKeyCollector;

/* Cache entry for a key that HBase has shipped. */
typedef struct ReplicatedKeyCacheEntry
{
	uint64		hash;			/* hash of the table name and row key */
	int64		queued_at;		/* htable_monotonic_clock_us just before the key was queued */
} ReplicatedKeyCacheEntry;

static ReplicatedKeyCacheEntry *shipped = NULL;	/* cache of shipped keys; allocated only in the receiver */

/*
 * Returns the time in microseconds by CLOCK_MONOTONIC, which all processes of a machine share, and which never goes
 * back.
 */
int64
htable_monotonic_clock_us(void)
{
	struct timespec now;

	clock_gettime(CLOCK_MONOTONIC, &now);
	return now.tv_sec * USECS_PER_SEC + now.tv_nsec / 1000;
}

/* ---- writers ---- */

/* Opens the outbox.  Returns NULL if the HBase table has no mirror, or the extension is older than version 1.3. */
static Relation
open_outbox_if_table_mirrored(const char *table_name)
{
	if (!htable_schedule_has_table(table_name))
		return NULL;
	return htable_open_extension_table(OUTBOX_TABLE, OUTBOX_COLUMNS, RowExclusiveLock);
}

/*
 * Inserts written row keys into the outbox.  A mirror that is still being created needs none: its initial copy sees
 * the writes.
 */
static void
insert_outbox_entry(const char *table_name, rc_bytes keys, int nkeys, int64 acknowledged)
{
	Relation	table = open_outbox_if_table_mirrored(table_name);
	Datum		values[OUTBOX_COLUMNS];

	if (table == NULL)
		return;
	values[OUTBOX_TABLE_NAME] = htable_bytes_datum(htable_text_bytes(table_name));
	values[OUTBOX_WRITTEN] = Int64GetDatum(htable_instant_now());
	values[OUTBOX_ACKNOWLEDGED] = Int64GetDatum(acknowledged);
	values[OUTBOX_ROWS] = Int32GetDatum(nkeys);
	values[OUTBOX_KEYS] = htable_bytes_datum(keys);
	/* There is no active snapshot during COMMIT, but TOAST needs one. */
	PushActiveSnapshot(GetTransactionSnapshot());
	htable_extension_table_insert(table, values);
	PopActiveSnapshot();
	pfree(DatumGetPointer(values[OUTBOX_KEYS]));
	table_close(table, NoLock);
}

/*
 * Creates a WrittenKeyCollector.  Locks the outbox now, so that no lock wait can fail the statement after
 * HBase is written.
 */
static void *
begin_collecting_written_keys(const char *table_name, bool in_bulk)
{
	WrittenKeyCollector *collector = palloc0(sizeof(WrittenKeyCollector));
	Relation	table = open_outbox_if_table_mirrored(table_name);

	if (table != NULL)
		table_close(table, NoLock);
	collector->table_name = table_name;
	collector->in_bulk = in_bulk;
	initStringInfo(&collector->keys);
	return collector;
}

static void
collect_written_key(void *state, rc_bytes key, bool is_known)
{
	WrittenKeyCollector *collector = state;

	htable_changes_add_key(&collector->keys, key);
	collector->nkeys++;
	collector->has_unknown |= !is_known;
}

/* Returns the time by which HBase has acknowledged the writes of all collected keys. */
static int64
acknowledgement_time(const WrittenKeyCollector *collector)
{
	if (collector->in_bulk)
		return BULK_LOAD_PSEUDO_ACK_TIME;
	if (collector->has_unknown)
		return PG_INT64_MAX;
	return htable_monotonic_clock_us();
}

static void
flush_collected_keys_to_outbox(void *state, bool all)
{
	WrittenKeyCollector *collector = state;

	if (collector->nkeys == 0 ||
		(!all && collector->nkeys < OUTBOX_ENTRY_MAX_KEYS && collector->keys.len < OUTBOX_ENTRY_MAX_BYTES))
		return;
	insert_outbox_entry(collector->table_name, (rc_bytes) {(const uint8_t *) collector->keys.data, collector->keys.len},
						collector->nkeys, acknowledgement_time(collector));
	resetStringInfo(&collector->keys);
	collector->nkeys = 0;
	collector->has_unknown = false;
}

/* Records a TRUNCATE as an outbox entry without keys, which requests a full comparison. */
static void
record_truncate_in_outbox(const char *table_name)
{
	insert_outbox_entry(table_name, (rc_bytes) {NULL, 0}, 0, PG_INT64_MAX);
}

/* Returns the peer's id, or NULL in a database other than the mirrors', whose writes do not reach the outbox. */
static const char *
own_replication_peer_id(void)
{
	const HtablePeerRecord *record;

	if (htable_mirror_database == NULL || get_database_oid(htable_mirror_database, true) != MyDatabaseId)
		return NULL;
	record = htable_peer_file_read();
	return record != NULL ? record->id : NULL;
}

void
htable_outbox_init(void)
{
	static const HtableWriteObserver observer = {
		begin_collecting_written_keys, collect_written_key, flush_collected_keys_to_outbox, record_truncate_in_outbox,
		own_replication_peer_id
	};

	htable_write_observer = &observer;
}

/* ---- the receiver ---- */

static uint64
hash_table_and_row_key(rc_bytes key, uint64 table_hash)
{
	return hash_bytes_extended(key.data, (int) key.len, table_hash);
}

/* Returns the cache entry that has this hash, or else the oldest entry of its bucket. */
static ReplicatedKeyCacheEntry *
find_shipped_key_or_oldest_slot(uint64 hash)
{
	ReplicatedKeyCacheEntry *bucket = &shipped[hash % SHIPPED_KEY_CACHE_BUCKETS * SHIPPED_KEYS_PER_CACHE_BUCKET];
	ReplicatedKeyCacheEntry *oldest = bucket;

	for (int i = 0; i < SHIPPED_KEYS_PER_CACHE_BUCKET; i++)
	{
		if (bucket[i].hash == hash)
			return &bucket[i];
		if (bucket[i].queued_at < oldest->queued_at)
			oldest = &bucket[i];
	}
	return oldest;
}

void
htable_outbox_cache_replicated_keys(const rc_changes *changes, int64 queued_at)
{
	uint64		table_hash = hash_table_and_row_key(changes->table, 0);
	rc_bytes	rest = changes->keys;
	rc_bytes	key;

	/* Unlike palloc0, this touches no page before it is used. */
	if (shipped == NULL)
		shipped = calloc((size_t) SHIPPED_KEY_CACHE_BUCKETS * SHIPPED_KEYS_PER_CACHE_BUCKET,
						 sizeof(ReplicatedKeyCacheEntry));
	while (shipped != NULL && changes->nkeys > 0 && rc_changes_next_row_key(&rest, &key))
	{
		uint64		hash = hash_table_and_row_key(key, table_hash);

		*find_shipped_key_or_oldest_slot(hash) = (ReplicatedKeyCacheEntry) {hash, queued_at};
	}
}

/*
 * Removes from `changes` the keys that HBase shipped and that were queued after `acknowledged`.  With `stop_at_first`,
 * stops at the first key that remains.
 */
static void
drop_already_replicated_keys(rc_changes *changes, int64 acknowledged, bool stop_at_first)
{
	uint64		table_hash = hash_table_and_row_key(changes->table, 0);
	StringInfoData left;
	rc_bytes	key;

	initStringInfo(&left);
	changes->nkeys = 0;
	while (!(stop_at_first && changes->nkeys > 0) && rc_changes_next_row_key(&changes->keys, &key))
	{
		uint64		hash = hash_table_and_row_key(key, table_hash);
		const ReplicatedKeyCacheEntry *found = shipped != NULL ? find_shipped_key_or_oldest_slot(hash) : NULL;

		if (found != NULL && found->hash == hash && found->queued_at > acknowledged)
			continue;
		htable_changes_add_key(&left, key);
		changes->nkeys++;
	}
	changes->keys = (rc_bytes) {(const uint8_t *) left.data, left.len};
}

/* Queues, deletes or keeps one outbox entry.  Returns the number of rows queued. */
static int
queue_or_discard_outbox_entry(HtableOutboxScan *pass, Relation table, HeapTuple row)
{
	Datum		values[OUTBOX_COLUMNS];
	bool		nulls[OUTBOX_COLUMNS];
	rc_changes	changes;
	bool		is_request;
	bool		is_due;

	heap_deform_tuple(row, RelationGetDescr(table), values, nulls);
	changes = (rc_changes) {
		.table = htable_mirror_copy_bytea(values[OUTBOX_TABLE_NAME]),
		.written = DatumGetUInt64(values[OUTBOX_WRITTEN]),
		.keys = htable_mirror_copy_bytea(values[OUTBOX_KEYS])
	};
	is_request = DatumGetInt32(values[OUTBOX_ROWS]) == 0;
	is_due = is_request || pass->flush_all || DatumGetInt64(values[OUTBOX_ACKNOWLEDGED]) == BULK_LOAD_PSEUDO_ACK_TIME ||
		htable_instant_now() - (int64) changes.written > REPLICATION_GRACE_PERIOD_MS;
	drop_already_replicated_keys(&changes, DatumGetInt64(values[OUTBOX_ACKNOWLEDGED]), !is_due);
	if (changes.nkeys > 0 && !is_due)
		return 0;
	CatalogTupleDelete(table, &row->t_self);
	if (changes.nkeys == 0 && !is_request)
		return 0;
	htable_queue_add(&changes, 1);
	MemoryContextSwitchTo(pass->context);
	pass->queued = list_append_unique(pass->queued,
									  makeString(pnstrdup((const char *) changes.table.data, changes.table.len)));
	return (int) changes.nkeys;
}

void
htable_outbox_scan_and_queue(HtableOutboxScan *pass)
{
	Relation	table = htable_open_extension_table(OUTBOX_TABLE, OUTBOX_COLUMNS, RowExclusiveLock);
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
	while ((pass->is_complete = rows < OUTBOX_SCAN_MAX_ROWS) && (row = systable_getnext(scan)) != NULL)
	{
		MemoryContextSwitchTo(each);
		rows += queue_or_discard_outbox_entry(pass, table, row);
		MemoryContextSwitchTo(caller);
		MemoryContextReset(each);
	}
	systable_endscan(scan);
	UnregisterSnapshot(snapshot);
	table_close(table, NoLock);
}

bool
htable_outbox_has_keys_of(const char *table_name)
{
	Relation	table = htable_open_extension_table(OUTBOX_TABLE, OUTBOX_COLUMNS, AccessShareLock);
	ScanKeyData name;
	SysScanDesc scan;
	bool		is_found;

	if (table == NULL)
		return false;
	ScanKeyInit(&name, OUTBOX_TABLE_NAME + 1, BTEqualStrategyNumber, F_BYTEAEQ, CStringGetTextDatum(table_name));
	scan = systable_beginscan(table, InvalidOid, false, SnapshotSelf, 1, &name);
	is_found = systable_getnext(scan) != NULL;
	systable_endscan(scan);
	table_close(table, NoLock);
	return is_found;
}
