/*
 * mvcc_table.c
 *		Reads and writes the table htable_undo.
 *
 * Its index lists the images of a key from the newest to the oldest, with their transaction IDs.  So a reader visits
 * the heap only for the transactions that it does not see, and is done with a key at the first one that it sees.  For a
 * key with many images it finds that boundary by bisection.  Only the completion of a partial image visits the later
 * ones.
 *
 * The image of an aborted transaction is right, too, but may vanish at any time.  A reader keeps no lock and no pin
 * between its calls, so an idle cursor does not stop VACUUM.
 */
#include "mvcc.h"
#include "fdw/xact/redo/redo.h"

#include "access/detoast.h"
#include "access/genam.h"
#include "access/heapam.h"
#include "access/relscan.h"
#include "access/xact.h"
#include "catalog/indexing.h"
#include "common/hashfn.h"
#include "miscadmin.h"
#include "storage/bufmgr.h"
#include "storage/procarray.h"
#include "utils/fmgroids.h"
#include "utils/memutils.h"
#include "utils/snapmgr.h"

/* Attribute numbers, which are the same in the index. */
#define COLUMN_SET			1
#define COLUMN_KEY			2
#define COLUMN_SEQ			3
#define COLUMN_XID			4
#define COLUMN_CLOCK		5	/* Its complement marks a partial image. */
#define COLUMN_CHANGES_KEYS	6
#define COLUMN_DATA			7

#define NUM_SCAN_KEYS		3

/* Tables that share a slot search needlessly after each other's COMMITs. */
#define NUM_SLOTS			4096

/* A batch ends at this size, or at work_mem. */
#define MAX_BATCH_BYTES		(1024 * 1024)

/* Images of one key beyond which a bisection takes less time than a walk. */
#define MAX_STEPS_PER_KEY	32

/* Index entries that a search for the first image passes in one call. */
#define STEPS_TO_FIRST_IMAGE	64

typedef struct UndoShared
{
	pg_atomic_uint64 next_seq;	/* Orders the images of a key. */
	HtableUndoSlot slots[NUM_SLOTS];
} UndoShared;

static UndoShared *shared = NULL;

/* Images survive a clean restart, so the order continues above them.  No transaction takes 2^20 numbers. */
static void
init_shared(void *memory)
{
	UndoShared *new = memory;

	pg_atomic_init_u64(&new->next_seq, U64FromFullTransactionId(ReadNextFullTransactionId()) << 20);
	for (int i = 0; i < NUM_SLOTS; i++)
	{
		pg_atomic_init_u64(&new->slots[i].version, 0);
		pg_atomic_init_u64(&new->slots[i].newest_xid, InvalidTransactionId);
	}
}

static UndoShared *
undo_shared(void)
{
	if (unlikely(shared == NULL))
		shared = htable_required_segment("htable_fdw_undo", sizeof(UndoShared), init_shared, "the option \"mvcc\"");
	return shared;
}

/*
 * The name is part of the ID, so that images do not follow a foreign table to another HBase table.  The marks of DDL
 * have another slot than the rows, so that scans rarely search for them.
 */
HtableImageSet
htable_image_set(Oid relid, const char *table_name, HtableImageKeys keys, Snapshot snapshot)
{
	uint32		name = hash_bytes((const unsigned char *) table_name, (int) strlen(table_name)) + keys;
	uint32		slot = murmurhash32(MyDatabaseId) + relid;

	if (keys == HTABLE_IMAGES_OF_DDL)
		slot += NUM_SLOTS / 2;
	return (HtableImageSet) {(int64) ((uint64) relid << 32 | name), &undo_shared()->slots[slot % NUM_SLOTS], snapshot};
}

/* An ID so old that it has wrapped around causes at most a needless search. */
static bool
has_unseen_writers(const HtableImageSet *set)
{
	pg_read_barrier();
	return TransactionIdFollowsOrEquals((TransactionId) pg_atomic_read_u64(&set->slot->newest_xid),
										set->snapshot->xmin);
}

bool
htable_images_may_exist(const HtableImageSet *set)
{
	Assert(set->is_locked);
	return has_unseen_writers(set);
}

/* Finding a table of the extension takes longer than a search, so its OID is kept. */
static Relation
try_open_undo_table(LOCKMODE mode)
{
	static Oid	relid = InvalidOid;
	Relation	table = OidIsValid(relid) ? try_table_open(relid, mode) : NULL;

	if (table == NULL && (table = htable_open_extension_table(HTABLE_UNDO_TABLE, COLUMN_DATA, mode)) != NULL)
		relid = RelationGetRelid(table);
	return table;
}

static Relation
open_undo_table(LOCKMODE mode)
{
	Relation	table = try_open_undo_table(mode);

	if (table == NULL)
		table = htable_require_extension_table(HTABLE_UNDO_TABLE, COLUMN_DATA, mode);
	return table;
}

/* A standby also asks with objects that lack the table. */
bool
htable_database_has_stored_images(void)
{
	Relation	table = try_open_undo_table(AccessShareLock);
	bool		has_blocks = table != NULL && RelationGetNumberOfBlocks(table) > 0;

	if (table != NULL)
		table_close(table, AccessShareLock);
	return has_blocks;
}

/* ---- reading ---- */

typedef struct UndoScan
{
	const HtableImageSet *set;
	Relation	table;
	IndexScanDesc index_scan;
	SnapshotData not_vacuumable;
	TupleTableSlot *slot;
	TransactionId xid;			/* Transaction of the current index entry. */
} UndoScan;

static ScanKeyData
key_of_bound(rc_bytes key, bool is_start, bool inclusive)
{
	Datum		bound = htable_bytes_datum(key);
	ScanKeyData result;

	if (is_start && inclusive)
		ScanKeyInit(&result, COLUMN_KEY, BTGreaterEqualStrategyNumber, F_BYTEAGE, bound);
	else if (is_start)
		ScanKeyInit(&result, COLUMN_KEY, BTGreaterStrategyNumber, F_BYTEAGT, bound);
	else if (inclusive)
		ScanKeyInit(&result, COLUMN_KEY, BTLessEqualStrategyNumber, F_BYTEALE, bound);
	else
		ScanKeyInit(&result, COLUMN_KEY, BTLessStrategyNumber, F_BYTEALT, bound);
	return result;
}

static void
restart_scan(UndoScan *scan, ScanKeyData second, ScanKeyData third)
{
	ScanKeyData keys[NUM_SCAN_KEYS] = {{0}, second, third};

	ScanKeyInit(&keys[0], COLUMN_SET, BTEqualStrategyNumber, F_INT8EQ, Int64GetDatum(scan->set->id));
	index_rescan(scan->index_scan, keys, NUM_SCAN_KEYS, NULL, 0);
}

static void
begin_scan(UndoScan *scan, const HtableImageSet *set, rc_range range, LOCKMODE mode)
{
	static const AttrNumber indexed[] = {COLUMN_SET, COLUMN_KEY, COLUMN_SEQ, COLUMN_XID};
	ScanKeyData start = key_of_bound(range.start, true, range.start_inclusive);

	*scan = (UndoScan) {set, open_undo_table(mode)};
	InitNonVacuumableSnapshot(scan->not_vacuumable, GlobalVisTestFor(scan->table));
	scan->index_scan = compat_index_beginscan(scan->table,
											  htable_open_table_index(scan->table, lengthof(indexed), indexed),
											  &scan->not_vacuumable, NUM_SCAN_KEYS);
	scan->index_scan->xs_want_itup = true;
	if (range.stop.len > 0)
		restart_scan(scan, start, key_of_bound(range.stop, false, range.stop_inclusive));
	else
		restart_scan(scan, start, start);
	scan->slot = table_slot_create(scan->table, NULL);
}

static void
end_scan(UndoScan *scan, LOCKMODE mode)
{
	Relation	index = scan->index_scan->indexRelation;

	ExecDropSingleTupleTableSlot(scan->slot);
	index_endscan(scan->index_scan);
	index_close(index, AccessShareLock);
	table_close(scan->table, mode);
}

static Datum
column_of_entry(const UndoScan *scan, AttrNumber column)
{
	return index_getattr(scan->index_scan->xs_itup, column, scan->index_scan->xs_itupdesc, &(bool) {0});
}

static Datum
column_of_image(const UndoScan *scan, HeapTuple image, AttrNumber column)
{
	return heap_getattr(image, column, RelationGetDescr(scan->table), &(bool) {0});
}

static bool
next_entry(UndoScan *scan, ScanDirection direction)
{
	CHECK_FOR_INTERRUPTS();
	if (index_getnext_tid(scan->index_scan, direction) == NULL)
		return false;
	scan->xid = DatumGetTransactionId(column_of_entry(scan, COLUMN_XID));
	return true;
}

static bool
entry_is_seen(const UndoScan *scan)
{
	if (TransactionIdIsCurrentTransactionId(scan->xid))
		return !scan->set->counts_own;
	return !XidInMVCCSnapshot(scan->xid, scan->set->snapshot);
}

/* Returns the entry's row, which is valid until the next fetch, or NULL if it is dead. */
static HeapTuple
fetch_image(UndoScan *scan)
{
	if (!index_fetch_heap(scan->index_scan, scan->slot))
		return NULL;
	return ExecFetchSlotHeapTuple(scan->slot, false, NULL);
}

/* Restarts the scan, and moves it to the oldest entry of a key from this place in the order on. */
static bool
seek_entry(UndoScan *scan, Datum key, uint64 seq)
{
	ScanKeyData keys[2];

	ScanKeyInit(&keys[0], COLUMN_KEY, BTEqualStrategyNumber, F_BYTEAEQ, key);
	ScanKeyInit(&keys[1], COLUMN_SEQ, BTGreaterEqualStrategyNumber, F_INT8GE, UInt64GetDatum(seq));
	restart_scan(scan, keys[0], keys[1]);
	return next_entry(scan, BackwardScanDirection);
}

/* Returns a copy of a key's oldest image that the snapshot needs, or NULL.  The scan loses its position. */
static HeapTuple
bisect_images(UndoScan *scan, rc_bytes key)
{
	Datum		datum = htable_bytes_datum(key);
	uint64		low = 0;		/* All entries before it are seen. */
	uint64		high = pg_atomic_read_u64(&undo_shared()->next_seq);
	HeapTuple	tuple;

	for (uint64 middle = 0; low < high; middle = low + (high - low) / 2)
	{
		if (seek_entry(scan, datum, middle) && entry_is_seen(scan))
			low = DatumGetUInt64(column_of_entry(scan, COLUMN_SEQ)) + 1;
		else
			high = middle;
	}
	for (bool found = seek_entry(scan, datum, low); found; found = next_entry(scan, BackwardScanDirection))
	{
		if (!entry_is_seen(scan) && (tuple = fetch_image(scan)) != NULL)
			return heap_copytuple(tuple);
	}
	return NULL;
}

/* Returns NULL if the image's transaction has aborted meanwhile, and its value is gone. */
static HtableImage *
image_of_tuple(const UndoScan *scan, HeapTuple tuple, rc_bytes key)
{
	HtableImage *image = palloc_object(HtableImage);
	rc_bytes	data = htable_bytes_of_column(scan->table, tuple, COLUMN_DATA, SnapshotAny);
	int64		clock = DatumGetInt64(column_of_image(scan, tuple, COLUMN_CLOCK));

	*image = (HtableImage) {
		htable_bytes_copy(key), data, clock < 0, clock < 0 ? ~clock : clock,
		DatumGetUInt64(column_of_image(scan, tuple, COLUMN_SEQ))
	};
	if (toast_raw_datum_size(column_of_image(scan, tuple, COLUMN_DATA)) == VARHDRSZ + data.len)
		return image;
	if (!TransactionIdDidAbort(HeapTupleHeaderGetXmin(tuple->t_data)))
		ereport(ERROR, (errcode(ERRCODE_DATA_CORRUPTED), errmsg("table htable_undo has an incomplete value")));
	return NULL;
}

/* Appends the image to the batch, or returns false if it is gone. */
static bool
add_to_batch(const UndoScan *scan, HeapTuple tuple, rc_bytes key, HtableImageBatch *batch, Size *bytes)
{
	HtableImage *image = image_of_tuple(scan, tuple, key);

	if (image == NULL)
		return false;
	batch->images = lappend(batch->images, image);
	*bytes += key.len + image->data.len;
	return true;
}

/* Returns false if it has to be repeated. */
static bool
read_batch(UndoScan *scan, bool reversed, int steps, HtableImageBatch *batch)
{
	Size		most_bytes = Min(MAX_BATCH_BYTES, (Size) work_mem * 1024);
	Size		bytes = 0;
	HeapTuple	oldest = NULL;
	bool		is_decided = false; /* The current key's remaining entries do not matter. */
	int			steps_in_key = 0;
	StringInfoData key;

	initStringInfo(&key);
	for (;; steps--)
	{
		bool		has_entry = next_entry(scan, reversed ? BackwardScanDirection : ForwardScanDirection);
		rc_bytes	current = htable_bytes_view(key.data, key.len);
		rc_bytes	next = current;
		bool		ends_key = true;
		HeapTuple	tuple;

		if (has_entry)
		{
			const bytea *stored = DatumGetByteaPP(column_of_entry(scan, COLUMN_KEY));

			next = htable_bytes_view(VARDATA_ANY(stored), VARSIZE_ANY_EXHDR(stored));
			ends_key = !rc_bytes_equal(next, current);
		}
		if (oldest != NULL && (ends_key || is_decided))
		{
			if (!add_to_batch(scan, oldest, current, batch, &bytes))
				return false;
			oldest = NULL;
		}
		if (!has_entry)
		{
			batch->last_key = (rc_bytes) {0};
			return true;
		}
		if ((ends_key || is_decided) && (steps <= 0 || bytes >= most_bytes))
		{
			batch->last_key = current;
			return true;
		}
		if (ends_key)
		{
			key.len = 0;
			htable_append_bytes(&key, next);
			steps_in_key = 0;
		}
		else if (++steps_in_key >= MAX_STEPS_PER_KEY)
		{
			batch->last_key = current;
			return is_decided || (oldest = bisect_images(scan, current)) == NULL ||
				add_to_batch(scan, oldest, current, batch, &bytes);
		}
		else if (is_decided)
			continue;
		is_decided = !reversed && entry_is_seen(scan);
		if (entry_is_seen(scan) || (tuple = fetch_image(scan)) == NULL)
			continue;
		if (oldest != NULL)
			heap_freetuple(oldest);
		oldest = heap_copytuple(tuple);
		is_decided = reversed;
	}
}

HtableImageBatch
htable_images_read(const HtableImageSet *set, rc_range range, bool reversed, int steps)
{
	HtableImageBatch batch = {NIL};
	UndoScan	scan;
	bool		is_complete;

	Assert(steps > 0);
	if (!htable_images_may_exist(set))
		return batch;
	begin_scan(&scan, set, range, AccessShareLock);
	is_complete = read_batch(&scan, reversed, steps, &batch);
	end_scan(&scan, AccessShareLock);
	if (rc_bytes_equal(batch.last_key, reversed ? range.start : range.stop))
		batch.last_key.len = 0;
	if (!is_complete)
		return htable_images_read(set, range, reversed, steps);
	return batch;
}

const HtableImage *
htable_first_image(const HtableImageSet *set, rc_range range)
{
	for (int steps = 1;; steps = Min(steps, INT_MAX / STEPS_TO_FIRST_IMAGE) * STEPS_TO_FIRST_IMAGE)
	{
		HtableImageBatch batch = htable_images_read(set, range, false, steps);

		if (batch.images != NIL)
		{
			htable_conflict_with_writers(set, linitial(batch.images));
			return linitial(batch.images);
		}
		if (batch.last_key.len == 0)
			return NULL;
		range.start = batch.last_key;
		range.start_inclusive = false;
	}
}

bool
htable_visit_later_images(const HtableImageSet *set, const HtableImage *image,
						  bool (*visit) (void *ctx, const HtableImage *later), void *ctx)
{
	MemoryContext scan_context = AllocSetContextCreate(CurrentMemoryContext, "htable_fdw later images",
													   ALLOCSET_DEFAULT_SIZES);
	MemoryContext image_context = AllocSetContextCreate(scan_context, "htable_fdw image", ALLOCSET_DEFAULT_SIZES);
	MemoryContext caller = MemoryContextSwitchTo(scan_context);
	bool		goes_on = true;
	UndoScan	scan;

	begin_scan(&scan, set, (rc_range) {image->key, image->key, true, true}, AccessShareLock);
	for (bool found = seek_entry(&scan, htable_bytes_datum(image->key), image->seq + 1); found;
		 found = goes_on && next_entry(&scan, BackwardScanDirection))
	{
		HeapTuple	tuple = entry_is_seen(&scan) ? NULL : fetch_image(&scan);
		const HtableImage *later;

		MemoryContextSwitchTo(image_context);
		if (tuple != NULL && (later = image_of_tuple(&scan, tuple, image->key)) != NULL)
			goes_on = visit(ctx, later);
		MemoryContextReset(MemoryContextSwitchTo(scan_context));
	}
	end_scan(&scan, AccessShareLock);
	MemoryContextDelete(MemoryContextSwitchTo(caller));
	return goes_on;
}

bool
htable_images_show_change(const HtableImageSet *set, rc_bytes key, bool only_keys)
{
	bool		found = false;
	UndoScan	scan;
	HeapTuple	tuple;

	if (!has_unseen_writers(set))
		return false;
	begin_scan(&scan, set, (rc_range) {key, key, true, true}, AccessShareLock);
	while (!found && next_entry(&scan, ForwardScanDirection) && !entry_is_seen(&scan))
	{
		if ((tuple = fetch_image(&scan)) == NULL)
			continue;
		if (TransactionIdIsCurrentTransactionId(scan.xid) || TransactionIdDidCommit(scan.xid))
			found = !only_keys || DatumGetBool(column_of_image(&scan, tuple, COLUMN_CHANGES_KEYS));
	}
	end_scan(&scan, AccessShareLock);
	return found;
}

/* The image's own writer is not enough, since one that inserts a deleted key again need not have seen it. */
void
htable_conflict_with_writers(const HtableImageSet *set, const HtableImage *image)
{
	MemoryContext caller;
	UndoScan	scan;

	if (!htable_needs_conflicts_with_writers(set))
		return;
	caller = MemoryContextSwitchTo(AllocSetContextCreate(CurrentMemoryContext, "htable_fdw unseen writers",
														 ALLOCSET_DEFAULT_SIZES));
	begin_scan(&scan, set, (rc_range) {image->key, image->key, true, true}, AccessShareLock);
	while (next_entry(&scan, ForwardScanDirection) && !entry_is_seen(&scan))
		htable_conflict_with_writer(set, scan.xid);
	end_scan(&scan, AccessShareLock);
	MemoryContextDelete(MemoryContextSwitchTo(caller));
}

void
htable_images_remove(const HtableImageSet *set)
{
	UndoScan	scan;

	begin_scan(&scan, set, (rc_range) {.start_inclusive = true}, RowExclusiveLock);
	while (next_entry(&scan, ForwardScanDirection))
	{
		if (fetch_image(&scan) != NULL)
			htable_remove_tuple(scan.table, &scan.slot->tts_tid);
	}
	end_scan(&scan, NoLock);
}

/* ---- writing ---- */

struct HtableImageWriter
{
	MemoryContext row_context;
	Relation	table;
	CatalogIndexState indexes;
	uint64		seq;
	uint64		clock;
	StringInfoData tids;		/* The ItemPointers of the inserted images. */
	List	   *slots;
};

HtableImageWriter *
htable_image_writer_begin(void)
{
	HtableImageWriter *writer = palloc0_object(HtableImageWriter);

	writer->table = open_undo_table(RowExclusiveLock);
	writer->row_context = AllocSetContextCreate(CurrentMemoryContext, "htable_fdw image", ALLOCSET_DEFAULT_SIZES);
	writer->indexes = CatalogOpenIndexes(writer->table);
	writer->seq = pg_atomic_fetch_add_u64(&undo_shared()->next_seq, 1);
	writer->clock = htable_write_clock();
	initStringInfo(&writer->tids);
	htable_push_snapshot_for_toast();
	return writer;
}

static void
store_image_error_context(void *arg)
{
	errcontext("storing the old version of a row for the option \"mvcc\"");
}

void
htable_store_image(HtableImageWriter *writer, const HtableImageSet *set, HtableImage image, bool changes_keys)
{
	MemoryContext caller = MemoryContextSwitchTo(writer->row_context);
	ErrorContextCallback context = {error_context_stack, store_image_error_context};
	Datum		values[COLUMN_DATA] = {
		Int64GetDatum(set->id), htable_bytes_datum(image.key), UInt64GetDatum(writer->seq),
		TransactionIdGetDatum(GetTopTransactionId()), Int64GetDatum(image.is_partial ? ~writer->clock : writer->clock),
		BoolGetDatum(changes_keys), htable_bytes_datum(image.data)
	};
	HeapTuple	tuple = heap_form_tuple(RelationGetDescr(writer->table), values, (bool[COLUMN_DATA]) {false});
	uint64		xid = U64FromFullTransactionId(GetTopFullTransactionId());
	uint64		newest = pg_atomic_read_u64(&set->slot->newest_xid);

	Assert(image.key.len > 0);
	error_context_stack = &context;
	CatalogTupleInsertWithInfo(writer->table, tuple, writer->indexes);
	error_context_stack = context.previous;

	/* From here on a new reader finds the image, and an earlier one has its predicate lock. */
	while (newest < xid && !pg_atomic_compare_exchange_u64(&set->slot->newest_xid, &newest, xid))
		;
	htable_conflict_with_readers(set, image.key);
	appendBinaryStringInfoNT(&writer->tids, (const char *) &tuple->t_self, sizeof(ItemPointerData));
	MemoryContextSwitchTo(GetMemoryChunkContext(writer));
	writer->slots = list_append_unique_ptr(writer->slots, set->slot);
	MemoryContextSwitchTo(caller);
	MemoryContextReset(writer->row_context);
}

void
htable_image_writer_end(HtableImageWriter *writer)
{
	CommandCounterIncrement();
	for (int at = 0; at < writer->tids.len; at += sizeof(ItemPointerData))
		simple_heap_delete(writer->table, (ItemPointer) (writer->tids.data + at));
	foreach_ptr(HtableUndoSlot, slot, writer->slots)
		(void) pg_atomic_add_fetch_u64(&slot->version, 1);
	PopActiveSnapshot();
	CatalogCloseIndexes(writer->indexes);
	table_close(writer->table, NoLock);
	MemoryContextDelete(writer->row_context);
}
