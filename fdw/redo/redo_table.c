/*
 * redo_table.c
 *		Reads and writes the table htable_redo.
 *
 * No privileges are needed, and no trigger fires.  Scans use SnapshotSelf, which sees all committed rows and takes no
 * predicate locks.  Logical decoding skips the insertions, and the deletions have no replica identity to publish.
 *
 * Progress is written in place by a generic WAL record, since the writer may have committed or be read-only.
 * That record is not flushed: each later write to HBase flushes the WAL, and until then a replay changes nothing.
 */
#include "redo.h"

#include "access/genam.h"
#include "access/heapam.h"
#include "access/xact.h"
#include "catalog/index.h"
#include "miscadmin.h"
#include "storage/bufmgr.h"
#include "utils/fmgroids.h"
#include "utils/snapmgr.h"

/* Attribute numbers.  The columns before COLUMN_KEYS are the fields of HtableRedoHead. */
#define COLUMN_ID		1
#define COLUMN_PIECE	6
#define COLUMN_KEYS		12
#define COLUMN_ITEMS	13

/* Amount of entries after which a COMMIT deletes the sent ones.  Each piece counts as at least 1 kB. */
#define CLEANUP_KB		16

#define HEAD_OF(tuple)	((const HtableRedoHead *) GETSTRUCT(tuple))

PG_FUNCTION_INFO_V1(htable_refuse_change);

/* Superusers pass unless rows would be lost, since scripts that empty all tables must keep working. */
Datum
htable_refuse_change(PG_FUNCTION_ARGS)
{
	if (!superuser())
		ereport(ERROR, (errcode(ERRCODE_INSUFFICIENT_PRIVILEGE), errmsg("permission denied for table htable_redo")));
	if (htable_redo_unsent(&(int64) {0}) != NIL)
		ereport(ERROR,
				(errcode(ERRCODE_OBJECT_IN_USE),
				 errmsg("table htable_redo has committed rows that are not yet written to HBase"),
				 errhint("See the view htable_incomplete_commits.")));
	return PointerGetDatum(NULL);
}

Relation
htable_redo_open(LOCKMODE mode)
{
	return htable_open_extension_table("htable_redo", COLUMN_ITEMS, mode);
}

/* During REINDEX CONCURRENTLY the table has a second index, which is not valid. */
static Relation
open_valid_index(Relation table)
{
	ListCell   *lc;

	foreach(lc, RelationGetIndexList(table))
	{
		Relation	index = index_open(lfirst_oid(lc), AccessShareLock);

		if (index->rd_index->indisvalid && index->rd_index->indnatts == 2 &&
			index->rd_index->indkey.values[0] == COLUMN_ID && index->rd_index->indkey.values[1] == COLUMN_PIECE)
			return index;
		index_close(index, AccessShareLock);
	}
	ereport(ERROR, (errcode(ERRCODE_OBJECT_NOT_IN_PREREQUISITE_STATE), errmsg("table htable_redo has no valid index")));
}

static void
insert_index_entries(Relation table, const Datum *row, ItemPointer tid)
{
	ListCell   *lc;

	foreach(lc, RelationGetIndexList(table))
	{
		Relation	index = index_open(lfirst_oid(lc), RowExclusiveLock);
		IndexInfo  *info = BuildIndexInfo(index);
		Datum		values[INDEX_MAX_KEYS];
		bool		nulls[INDEX_MAX_KEYS];

		/* Nobody has a reason to index an expression here, so those are not computed. */
		for (int i = 0; i < info->ii_NumIndexAttrs; i++)
			values[i] = (nulls[i] = info->ii_IndexAttrNumbers[i] == 0) ? 0 : row[info->ii_IndexAttrNumbers[i] - 1];
		if (info->ii_ReadyForInserts)
			index_insert(index, values, nulls, tid, table, UNIQUE_CHECK_NO, false, info);
		index_close(index, NoLock);
	}
}

/* TOAST needs an active snapshot, and COMMIT has none. */
static void
push_snapshot(void)
{
	PushActiveSnapshot(ActiveSnapshotSet() ? GetActiveSnapshot() : GetTransactionSnapshot());
}

static pg_atomic_uint32 *
stored_kb(void)
{
	return &htable_redo_shared()->stored_kb[MyDatabaseId % HTABLE_REDO_DATABASES];
}

void
htable_redo_insert(Relation table, HtableRedoEntry *entry, rc_bytes items)
{
	const HtableRedoHead *head = &entry->head;
	Size		keys_size = (char *) &entry->keys.ranges[entry->keys.nranges] - (char *) &entry->keys;
	Datum		values[COLUMN_ITEMS] = {
		Int64GetDatum(head->id), Int64GetDatum(head->time), UInt64GetDatum(head->system),
		ObjectIdGetDatum(head->database), ObjectIdGetDatum(head->role), Int32GetDatum(head->piece),
		Int32GetDatum(head->unsent), Int32GetDatum(head->max_cells), Int16GetDatum(head->format),
		BoolGetDatum(head->has_local_changes), BoolGetDatum(head->awaits_standby),
		htable_bytes_datum(htable_bytes_view((char *) &entry->keys, keys_size)), htable_bytes_datum(items)
	};
	bool		nulls[COLUMN_ITEMS] = {false};
	HeapTuple	tuple = heap_form_tuple(RelationGetDescr(table), values, nulls);

	push_snapshot();
	heap_insert(table, tuple, GetCurrentCommandId(true), HEAP_INSERT_NO_LOGICAL, NULL);
	PopActiveSnapshot();
	entry->tid = tuple->t_self;
	insert_index_entries(table, values, &entry->tid);
	pfree(DatumGetPointer(values[COLUMN_ITEMS - 1]));
	heap_freetuple(tuple);
	(void) pg_atomic_add_fetch_u32(stored_kb(), 1 + items.len / 1024);
}

/* ---- reading ---- */

/* Returns copies of the pieces with IDs from `first` to `last`, the last piece first.  Large values stay in TOAST. */
static List *
read_pieces(Relation table, int64 first, int64 last, bool only_unsent)
{
	Relation	index = open_valid_index(table);
	List	   *pieces = NIL;
	ScanKeyData keys[2];
	SysScanDesc scan;
	HeapTuple	tuple;

	ScanKeyInit(&keys[0], COLUMN_ID, BTGreaterEqualStrategyNumber, F_INT8GE, Int64GetDatum(first));
	ScanKeyInit(&keys[1], COLUMN_ID, BTLessEqualStrategyNumber, F_INT8LE, Int64GetDatum(last));
	scan = systable_beginscan_ordered(table, index, SnapshotSelf, lengthof(keys), keys);
	while ((tuple = systable_getnext_ordered(scan, BackwardScanDirection)) != NULL)
	{
		if (!only_unsent || HEAD_OF(tuple)->unsent > 0)
			pieces = lappend(pieces, heap_copytuple(tuple));
	}
	systable_endscan_ordered(scan);
	index_close(index, AccessShareLock);
	return pieces;
}

static rc_bytes
bytes_of_column(Relation table, HeapTuple tuple, AttrNumber column)
{
	bool		isnull;
	bytea	   *value;

	push_snapshot();
	value = DatumGetByteaPP(heap_getattr(tuple, column, RelationGetDescr(table), &isnull));
	PopActiveSnapshot();
	return htable_bytes_view(VARDATA_ANY(value), VARSIZE_ANY_EXHDR(value));
}

static HtableRedoEntry *
entry_of_last_piece(Relation table, HeapTuple tuple)
{
	HtableRedoEntry *entry = palloc0_object(HtableRedoEntry);
	rc_bytes	keys = bytes_of_column(table, tuple, COLUMN_KEYS);

	entry->head = *HEAD_OF(tuple);
	entry->tid = tuple->t_self;
	memcpy(&entry->keys, keys.data, Min(keys.len, sizeof(entry->keys)));
	return entry;
}

/* A logical subscriber may have copied entries, whose IDs its own can repeat. */
static bool
is_same_entry(const HtableRedoHead *a, const HtableRedoHead *b)
{
	return a->id == b->id && a->system == b->system;
}

/* Returns an ID below which all transactions have ended. */
static int64
oldest_running_id(void)
{
	FullTransactionId next = ReadNextFullTransactionId();

	return U64FromFullTransactionId(next) - (uint32) (XidFromFullTransactionId(next) - RecentXmin);
}

const char *
htable_redo_obstacle(const HtableRedoHead *head)
{
	if (head->format != HTABLE_REDO_FORMAT)
		return "The entry has the format of another release.";
	return head->system != GetSystemIdentifier() || head->database != MyDatabaseId ?
		"The entry has been copied from another database." : NULL;
}

List *
htable_redo_unsent(int64 *from)
{
	Relation	table = htable_redo_open(AccessShareLock);
	int64		next = oldest_running_id();
	List	   *entries = NIL;
	ListCell   *lc;

	if (table == NULL)
		return NIL;
	foreach(lc, read_pieces(table, *from, PG_INT64_MAX, true))
	{
		entries = lcons(entry_of_last_piece(table, lfirst(lc)), entries);
		next = Min(next, HEAD_OF((HeapTuple) lfirst(lc))->id);
	}
	table_close(table, AccessShareLock);
	*from = next;
	return entries;
}

bool
htable_redo_is_unsent(int64 id)
{
	const List *entries = htable_redo_unsent(&(int64) {id});

	return entries != NIL && ((HtableRedoEntry *) linitial(entries))->head.id == id;
}

HtableRedoEntry *
htable_redo_find(Relation table, int64 id)
{
	HeapTuple	found = NULL;
	ListCell   *lc;

	foreach(lc, table != NULL ? read_pieces(table, id, id, false) : NIL)
	{
		const HtableRedoHead *head = HEAD_OF((HeapTuple) lfirst(lc));

		if (head->unsent >= 0 && (found == NULL || htable_redo_obstacle(head) == NULL))
			found = lfirst(lc);
	}
	return found != NULL ? entry_of_last_piece(table, found) : NULL;
}

rc_bytes
htable_redo_read_piece(Relation table, const HtableRedoEntry *entry, int piece)
{
	ListCell   *lc;

	foreach(lc, read_pieces(table, entry->head.id, entry->head.id, false))
	{
		HeapTuple	tuple = lfirst(lc);

		if (HEAD_OF(tuple)->piece == piece && is_same_entry(HEAD_OF(tuple), &entry->head))
			return bytes_of_column(table, tuple, COLUMN_ITEMS);
	}
	return htable_text_bytes("");
}

/* ---- progress ---- */

HtableRedoMark
htable_redo_prepare_mark(Relation table, const HtableRedoEntry *entry)
{
	return (HtableRedoMark) {
		ReadBuffer(table, ItemPointerGetBlockNumber(&entry->tid)), ItemPointerGetOffsetNumber(&entry->tid),
		GenericXLogStart(table)
	};
}

void
htable_redo_mark(HtableRedoMark mark, int unsent)
{
	HeapTupleData tuple;
	Page		page;

	LockBuffer(mark.buffer, BUFFER_LOCK_EXCLUSIVE);
	page = GenericXLogRegisterBuffer(mark.record, mark.buffer, 0);
	tuple.t_data = (HeapTupleHeader) PageGetItem(page, PageGetItemId(page, mark.offset));
	/* The processes of a parallel query share their locks, so two of them may replay one entry. */
	((HtableRedoHead *) GETSTRUCT(&tuple))->unsent = Min(HEAD_OF(&tuple)->unsent, unsent);
	/* The WAL writer flushes the record soon, so that standbys get it. */
	XLogSetAsyncXactLSN(GenericXLogFinish(mark.record));
	UnlockReleaseBuffer(mark.buffer);
}

void
htable_redo_clean_up(Relation table)
{
	/* Starting here avoids the deleted rows that VACUUM has not removed yet. */
	static int64 from = 0;
	const HtableRedoHead *sent = NULL;
	int64		next;
	ListCell   *lc;

	if (pg_atomic_read_u32(stored_kb()) < CLEANUP_KB || !htable_redo_lock(HTABLE_REDO_CLEANUP_LOCK, false))
		return;
	pg_atomic_write_u32(stored_kb(), 0);
	push_snapshot();
	next = oldest_running_id();
	foreach(lc, read_pieces(table, from, PG_INT64_MAX, false))
	{
		HeapTuple	tuple = lfirst(lc);

		if (HEAD_OF(tuple)->unsent == 0)
			sent = HEAD_OF(tuple);
		if (sent != NULL && is_same_entry(sent, HEAD_OF(tuple)))
			simple_heap_delete(table, &tuple->t_self);
		/* This transaction may still abort, so the next pass looks at its deletions again. */
		next = Min(next, HEAD_OF(tuple)->id);
	}
	PopActiveSnapshot();
	from = next;
}
