/*
 * extension_tables.c
 *		Opens the extension's tables, in whichever schema it is, and reads and writes their rows without the executor.
 *
 * A removed tuple loses its xmin, as in heap_abort_speculative, and is dead at once: no open transaction keeps VACUUM
 * from removing it, and that conflicts with no query on a standby.  Only the reuse of emptied index pages still does.
 */
#include "base.h"

#include "access/detoast.h"
#include "access/genam.h"
#include "access/generic_xlog.h"
#include "access/heapam.h"
#include "access/toast_internals.h"
#include "access/xact.h"
#include "catalog/dependency.h"
#include "catalog/index.h"
#include "catalog/objectaddress.h"
#include "catalog/pg_extension.h"
#include "commands/extension.h"
#include "storage/bufmgr.h"
#include "utils/builtins.h"
#include "utils/fmgroids.h"
#include "utils/lsyscache.h"
#include "utils/snapmgr.h"

/* Attribute numbers of a TOAST table. */
#define COLUMN_CHUNK_ID		1
#define COLUMN_CHUNK_DATA	3

HeapTuple
htable_extension_row(const char **version)
{
	Relation	extensions = table_open(ExtensionRelationId, AccessShareLock);
	HeapTuple	row = get_catalog_object_by_oid(extensions, Anum_pg_extension_oid,
												get_extension_oid("htable_fdw", true));

	if (row != NULL && version != NULL)
		*version = TextDatumGetCString(heap_getattr(row, Anum_pg_extension_extversion, RelationGetDescr(extensions),
													&(bool) {0}));
	table_close(extensions, AccessShareLock);
	return row;
}

Oid
htable_extension_schema(void)
{
	HeapTuple	row = htable_extension_row(NULL);

	return row != NULL ? ((Form_pg_extension) GETSTRUCT(row))->extnamespace : InvalidOid;
}

Relation
htable_open_any_extension_table(const char *name, LOCKMODE mode)
{
	HeapTuple	row = htable_extension_row(NULL);
	Form_pg_extension extension;
	Oid			relid;

	if (row == NULL)
		return NULL;
	extension = (Form_pg_extension) GETSTRUCT(row);
	relid = get_relname_relid(name, extension->extnamespace);
	/* If the installed version lacks this table, any user may have created one of the same name. */
	if (!OidIsValid(relid) || getExtensionOfObject(RelationRelationId, relid) != extension->oid)
		return NULL;
	return try_table_open(relid, mode);
}

Relation
htable_check_column_count(Relation table, int ncolumns)
{
	if (table != NULL && RelationGetNumberOfAttributes(table) != ncolumns)
		ereport(ERROR,
				(errcode(ERRCODE_OBJECT_NOT_IN_PREREQUISITE_STATE),
				 errmsg("table \"%s\" of extension \"htable_fdw\" has been altered", RelationGetRelationName(table))));
	return table;
}

Relation
htable_open_extension_table(const char *name, int ncolumns, LOCKMODE mode)
{
	return htable_check_column_count(htable_open_any_extension_table(name, mode), ncolumns);
}

Relation
htable_require_extension_table(const char *name, int ncolumns, LOCKMODE mode)
{
	Relation	table = htable_open_extension_table(name, ncolumns, mode);

	if (table == NULL)
		ereport(ERROR,
				(errcode(ERRCODE_OBJECT_NOT_IN_PREREQUISITE_STATE),
				 errmsg("table \"%s\" of extension \"htable_fdw\" is missing", name),
				 errhint("Run ALTER EXTENSION htable_fdw UPDATE.")));
	return table;
}

/* During REINDEX CONCURRENTLY the table has a second index, which is not valid. */
Relation
htable_open_table_index(Relation table, int ncolumns, const AttrNumber *columns)
{
	foreach_oid(index_oid, RelationGetIndexList(table))
	{
		Relation	index = index_open(index_oid, AccessShareLock);

		if (index->rd_index->indisvalid && index->rd_index->indnatts == ncolumns &&
			heap_attisnull(index->rd_indextuple, Anum_pg_index_indpred, NULL) &&
			memcmp(index->rd_index->indkey.values, columns, sizeof(AttrNumber) * ncolumns) == 0)
			return index;
		index_close(index, AccessShareLock);
	}
	ereport(ERROR,
			(errcode(ERRCODE_OBJECT_NOT_IN_PREREQUISITE_STATE),
			 errmsg("table %s has no valid index", RelationGetRelationName(table)),
			 strcmp(RelationGetRelationName(table), HTABLE_UNDO_TABLE) == 0 ?
			 errhint("Run CREATE INDEX htable_undo_index ON htable_undo (image_set, key, seq DESC) INCLUDE (xid).") :
			 errhint("Run CREATE INDEX htable_redo_index ON htable_redo (id, piece).")));
}

static void
insert_index_entry(Relation table, Relation index, const Datum *row, const bool *row_nulls, ItemPointer tid)
{
	IndexInfo  *info = BuildIndexInfo(index);
	Datum		values[INDEX_MAX_KEYS];
	bool		nulls[INDEX_MAX_KEYS];

	/* Nobody has a reason to index an expression here, so those are not computed. */
	for (int i = 0; i < info->ii_NumIndexAttrs; i++)
	{
		int			column = info->ii_IndexAttrNumbers[i] - 1;

		nulls[i] = column < 0 || row_nulls[column];
		values[i] = nulls[i] ? 0 : row[column];
	}
	index_insert(index, values, nulls, tid, table, UNIQUE_CHECK_NO, false, info);
}

static void
insert_index_entries(Relation table, const Datum *row, const bool *nulls, ItemPointer tid)
{
	foreach_oid(index_oid, RelationGetIndexList(table))
	{
		Relation	index = index_open(index_oid, RowExclusiveLock);

		/* The index htable_load_before_select stays empty.  The role may be unable to evaluate its predicate. */
		if (index->rd_index->indisready && heap_attisnull(index->rd_indextuple, Anum_pg_index_indpred, NULL))
			insert_index_entry(table, index, row, nulls, tid);
		index_close(index, NoLock);
	}
}

void
htable_push_snapshot_for_toast(void)
{
	PushActiveSnapshot(ActiveSnapshotSet() ? GetActiveSnapshot() : GetTransactionSnapshot());
}

ItemPointerData
htable_insert_unpublished(Relation table, Datum *values, bool *nulls, int options)
{
	HeapTuple	tuple = heap_form_tuple(RelationGetDescr(table), values, nulls);
	ItemPointerData tid;

	htable_push_snapshot_for_toast();
	heap_insert(table, tuple, GetCurrentCommandId(true), options | HEAP_INSERT_NO_LOGICAL, NULL);
	PopActiveSnapshot();
	tid = tuple->t_self;
	insert_index_entries(table, values, nulls, &tid);
	heap_freetuple(tuple);
	return tid;
}

static bytea *
stored_column(Relation table, HeapTuple tuple, AttrNumber column)
{
	bool		isnull;

	return (bytea *) DatumGetPointer(heap_getattr(tuple, column, RelationGetDescr(table), &isnull));
}

/*
 * Appends the TOAST chunks of a value to `bytes`, unless that is NULL, and returns their TIDs.  PostgreSQL's own
 * function would raise an error if the row is being removed.
 */
static List *
read_chunks(const bytea *value, Snapshot snapshot, StringInfo bytes)
{
	struct varatt_external pointer;
	Relation	toast;
	Relation	index;
	List	   *tids = NIL;
	ScanKeyData key;
	SysScanDesc scan;
	HeapTuple	chunk;

	VARATT_EXTERNAL_GET_POINTER(pointer, value);
	toast = table_open(pointer.va_toastrelid, AccessShareLock);
	index = index_open(toast_get_valid_index(pointer.va_toastrelid, AccessShareLock), AccessShareLock);
	ScanKeyInit(&key, COLUMN_CHUNK_ID, BTEqualStrategyNumber, F_OIDEQ, ObjectIdGetDatum(pointer.va_valueid));
	scan = systable_beginscan_ordered(toast, index, snapshot, 1, &key);
	while ((chunk = systable_getnext_ordered(scan, ForwardScanDirection)) != NULL)
	{
		const bytea *data = stored_column(toast, chunk, COLUMN_CHUNK_DATA);

		tids = lappend(tids, memcpy(palloc_object(ItemPointerData), &chunk->t_self, sizeof(ItemPointerData)));
		if (bytes != NULL)
			appendBinaryStringInfo(bytes, VARDATA_ANY(data), (int) VARSIZE_ANY_EXHDR(data));
	}
	systable_endscan_ordered(scan);
	index_close(index, AccessShareLock);
	table_close(toast, AccessShareLock);
	return tids;
}

rc_bytes
htable_bytes_of_column(Relation table, HeapTuple tuple, AttrNumber column, Snapshot snapshot)
{
	bytea	   *value = stored_column(table, tuple, column);
	StringInfo	bytes;

	if (!VARATT_IS_EXTERNAL(value))
		return htable_bytes_view(VARDATA_ANY(value), VARSIZE_ANY_EXHDR(value));
	(void) read_chunks(value, snapshot, bytes = makeStringInfo());
	return htable_bytes_view(bytes->data, bytes->len == toast_datum_size(PointerGetDatum(value)) ? bytes->len : 0);
}

HtableTupleChange
htable_prepare_tuple_change(Relation table, const ItemPointerData *tid)
{
	return (HtableTupleChange) {
		ReadBuffer(table, ItemPointerGetBlockNumber(tid)), ItemPointerGetOffsetNumber(tid), GenericXLogStart(table)
	};
}

/* wal_consistency_checking would compare the page's hint bits, except in an image. */
Page
htable_begin_tuple_change(HtableTupleChange change, HeapTuple tuple)
{
	Page		page;

	LockBuffer(change.buffer, BUFFER_LOCK_EXCLUSIVE);
	page = GenericXLogRegisterBuffer(change.record, change.buffer,
									 wal_consistency_checking[RM_GENERIC_ID] ? GENERIC_XLOG_FULL_IMAGE : 0);
	tuple->t_data = (HeapTupleHeader) PageGetItem(page, PageGetItemId(page, change.offset));
	return page;
}

void
htable_end_tuple_change(HtableTupleChange change)
{
	/* The WAL writer flushes the record soon, so that standbys get it. */
	XLogSetAsyncXactLSN(GenericXLogFinish(change.record));
	UnlockReleaseBuffer(change.buffer);
}

bool
htable_invalidate_xmin(Page page, HeapTupleHeader tuple)
{
	if (PageIsAllVisible(page))
		return false;
	HeapTupleHeaderSetXmin(tuple, InvalidTransactionId);
	tuple->t_infomask = (tuple->t_infomask & ~HEAP_XMIN_COMMITTED) | HEAP_XMIN_INVALID;
	return true;
}

void
htable_remove_tuple(Relation table, ItemPointer tid)
{
	HtableTupleChange change = htable_prepare_tuple_change(table, tid);
	HeapTupleData tuple;
	Page		page = htable_begin_tuple_change(change, &tuple);
	bool		is_dead = htable_invalidate_xmin(page, tuple.t_data);

	htable_end_tuple_change(change);
	if (is_dead)
		return;
	/* A deletion clears the page's flag for good, even if the transaction aborts. */
	simple_heap_delete(table, tid);
	htable_remove_tuple(table, tid);
}

/* The chunks go last, since VACUUM FULL would fail on a tuple that a crash has left without them. */
void
htable_remove_toasted_tuple(Relation table, HeapTuple tuple, AttrNumber column)
{
	const bytea *value = stored_column(table, tuple, column);
	Relation	toast;
	List	   *chunks;

	if (!VARATT_IS_EXTERNAL(value))
	{
		htable_remove_tuple(table, &tuple->t_self);
		return;
	}
	toast = table_open(table->rd_rel->reltoastrelid, RowExclusiveLock);
	chunks = read_chunks(value, SnapshotSelf, NULL);
	htable_remove_tuple(table, &tuple->t_self);
	foreach_ptr(ItemPointerData, chunk_tid, chunks)
		htable_remove_tuple(toast, chunk_tid);
	list_free_deep(chunks);
	table_close(toast, NoLock);
}
