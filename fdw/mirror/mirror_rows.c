/*
 * mirror_rows.c
 *		Brings the rows of changed keys up to date.
 *
 * Keys whose region does not answer are returned, and all others are applied.  A row that HBase
 * lacks is deleted only if HBase has no other row key that decodes to the same value.
 */
#include "mirror_rows.h"

static rc_bytes *
palloc_key(rc_bytes key)
{
	return memcpy(palloc(sizeof(rc_bytes)), &key, sizeof(rc_bytes));
}

/* ---- deletes ---- */

/* A local row that is to be deleted, unless HBase has it under another row key that decodes to the same value. */
typedef struct TentativeDelete
{
	HtableMirrorRow *gone;		/* the row that HBase lacks */
	HeapTuple	stored;			/* its key columns as the local table stores them */
	List	   *keys;			/* the other possible row keys (rc_bytes) */
} TentativeDelete;

/*
 * Returns a TentativeDelete for each deleted row that HBase may still have under another row key of equal value.  Such
 * keys are derived from the local row, whose key may equal HBase's without being binary equal, as with 1.00 and 1.0.
 */
static List *
find_deletes_with_equivalent_keys(const HtableMirrorRel *mrel, const List *gone)
{
	HtableQueryResult stored =
		htable_query_over_rows(htable_mirror_column_list(mrel, "l.", bms_add_range(NULL, 0, mrel->keys->natts - 1)),
							   psprintf("h JOIN %s ON %s", htable_mirror_local_table_sql(mrel),
										htable_mirror_key_join_sql(mrel)),
							   gone, mrel->keys);
	rc_bytes   *encoded = htable_mirror_encode_keys(mrel, stored.tuples, stored.n);
	List	  **spellings = htable_noncanonical_keys_find(mrel, stored.tuples, stored.n);
	List	   *deletes = NIL;

	for (int i = 0; i < stored.n; i++)
	{
		TentativeDelete *pending = palloc(sizeof(TentativeDelete));
		ListCell   *lc;

		*pending = (TentativeDelete) {
			htable_source_row_of_result(&stored, i, gone), stored.tuples[i], lappend(spellings[i], &encoded[i])
		};
		foreach(lc, pending->keys)
			if (((rc_bytes *) lfirst(lc))->len == 0 || rc_bytes_equal(*(rc_bytes *) lfirst(lc), pending->gone->key))
				pending->keys = foreach_delete_current(pending->keys, lc);
		if (pending->keys != NIL)
			deletes = lappend(deletes, pending);
	}
	return deletes;
}

static HtableRowBatch
read_rows_of_equivalent_keys(const HtableMirrorRel *mrel, const List *deletes)
{
	rc_bytes   *keys;
	int			n = 0;

	foreach_ptr(TentativeDelete, delete, deletes)
		n += list_length(delete->keys);
	keys = palloc(sizeof(rc_bytes) * n);
	n = 0;
	foreach_ptr(TentativeDelete, delete, deletes)
		foreach_ptr(rc_bytes, key, delete->keys)
			keys[n++] = *key;
	return htable_mirror_read_rows_by_key(mrel, keys, htable_mirror_sort_keys(keys, n), HTABLE_READ_ROWS);
}

/* Cancels the delete if the row exists under another key, or if that is unknown.  Returns false if it is unknown. */
static bool
cancel_delete_if_row_may_exist(const HtableMirrorRel *mrel, const TentativeDelete *pending, const HtableRowBatch *batch)
{
	bool		exists = false;
	bool		is_known = true;

	foreach_ptr(rc_bytes, key, pending->keys)
	{
		if (htable_batch_find_row(batch, *key) != NULL)
			exists = true;
		else if (htable_batch_read_reached_key(batch, *key))
			htable_noncanonical_keys_remove(mrel, pending->stored, *key);
		else
			is_known = false;
	}
	if (exists || !is_known)
		pending->gone->tuple = NULL;
	return exists || is_known;
}

/*
 * Returns `rows` plus the rows that HBase has under other row keys that decode to the same values as the deleted
 * keys.  Adds to *unresolved the deleted rows whose other keys could not be read.
 */
static List *
add_rows_of_equivalent_keys(const HtableMirrorRel *mrel, List *rows, List **unresolved)
{
	List	   *gone = NIL;
	List	   *deletes = NIL;
	HtableRowBatch others;
	ListCell   *lc;

	foreach_ptr(HtableMirrorRow, row, rows)
		if (!row->exists && row->tuple != NULL)
			gone = lappend(gone, row);
	if (gone != NIL)
		deletes = find_deletes_with_equivalent_keys(mrel, gone);
	htable_noncanonical_keys_update(mrel, rows);
	if (deletes == NIL)
		return rows;
	others = read_rows_of_equivalent_keys(mrel, deletes);
	foreach_ptr(TentativeDelete, delete, deletes)
		if (!cancel_delete_if_row_may_exist(mrel, delete, &others))
			*unresolved = lappend(*unresolved, delete->gone);
	htable_noncanonical_keys_update(mrel, others.rows);
	/* The later read of a key replaces the earlier one. */
	foreach(lc, rows)
		if (htable_batch_find_row(&others, ((HtableMirrorRow *) lfirst(lc))->key) != NULL)
			rows = foreach_delete_current(rows, lc);
	return list_concat(rows, others.rows);
}

List *
htable_mirror_apply_rows(HtableMirrorRel *mrel, List *rows)
{
	List	   *unresolved = NIL;

	if (rows == NIL)
		return NIL;
	if (!htable_row_keys_decode_uniquely(mrel))
		rows = add_rows_of_equivalent_keys(mrel, list_copy(rows), &unresolved);
	mrel->written += list_length(rows);
	mrel->changed += htable_mirror_write_local_rows(mrel, rows);
	htable_failed_rows_update(mrel, list_difference_ptr(rows, unresolved));
	return unresolved;
}

/* ---- keys ---- */

HtableRegions
htable_mirror_list_hbase_regions(const HtableMirrorRel *mrel, int timeout_ms)
{
	return htable_regions_list(htable_session_hold(htable_session_acquire(mrel->mapping->serverid, GetUserId())),
							   mrel->mapping->table_name, timeout_ms);
}

/* Applies the leading `keys`, as far as the read that produced `batch` got, and returns their number. */
static int
apply_keys_covered_by_batch(HtableMirrorRel *mrel, const rc_bytes *keys, int n, const HtableRowBatch *batch,
							List **unresolved)
{
	List	   *rows = NIL;
	List	   *gone = NIL;
	int			found = 0;
	int			i;

	for (i = 0; i < n && (batch->is_complete || found < list_length(batch->rows)); i++)
	{
		HtableMirrorRow *row = found < list_length(batch->rows) ? list_nth(batch->rows, found) : NULL;

		if (row != NULL && rc_bytes_equal(row->key, keys[i]))
			found++;
		else
		{
			row = palloc(sizeof(HtableMirrorRow));
			*row = (HtableMirrorRow) {.key = keys[i]};
			gone = lappend(gone, row);
		}
		rows = lappend(rows, row);
	}
	if (gone != NIL)
		htable_mirror_decode_keys(mrel, gone);
	*unresolved = htable_mirror_apply_rows(mrel, rows);
	return i;
}

/* Records as failed a row that HBase refuses to read, for example because it is too large. */
static void
record_unreadable_row_as_failed(HtableMirrorRel *mrel, rc_bytes key, const rc_error *failure)
{
	MemoryContext caller = CurrentMemoryContext;
	HtableMirrorRow *row = palloc0(sizeof(HtableMirrorRow));

	PG_TRY();
	{
		htable_mirror_raise_read_error(mrel, failure);
	}
	PG_CATCH();
	{
		MemoryContextSwitchTo(caller);
		*row = (HtableMirrorRow) {.key = key,.exists = true,.error = CopyErrorData()};
		FlushErrorState();
	}
	PG_END_TRY();
	htable_mirror_apply_rows(mrel, list_make1(row));
}

/* Moves the keys of regions that do not answer to *unread, and returns how many are left. */
static int
set_aside_keys_of_unresponsive_regions(const HtableMirrorRel *mrel, rc_bytes *keys, int n, List **unread)
{
	HtableRegions regions = htable_mirror_list_hbase_regions(mrel, mrel->timeout_ms);
	int			left = 0;

	for (int i = 0; i < n; i++)
	{
		const rc_region_view *region = htable_regions_find_by_key(&regions, keys[i]);

		if (region != NULL && region->has_load)
			keys[left++] = keys[i];
		else
			*unread = lappend(*unread, palloc_key(keys[i]));
	}
	return left;
}

List *
htable_mirror_reread_and_apply(HtableMirrorRel *mrel, rc_bytes *keys, int n)
{
	MemoryContext scratch = AllocSetContextCreate(CurrentMemoryContext, "htable_fdw mirror batch",
												  ALLOCSET_DEFAULT_SIZES);
	List	   *unread = NIL;
	int			timeouts = 0;

	/* `batch_size` keys are read at a time; it is halved after a failure, to isolate a row that HBase refuses. */
	for (int batch_size = n; n > 0 && timeouts < 2; MemoryContextReset(scratch))
	{
		MemoryContext caller = MemoryContextSwitchTo(scratch);
		int			asked = Min(batch_size, n);
		HtableRowBatch batch = htable_mirror_read_rows_by_key(mrel, keys, asked, HTABLE_READ_ROWS);
		bool		timed_out = batch.failure != NULL && batch.failure->status == RC_OPERATION_TIMEOUT;
		bool		was_refused = batch.failure != NULL && !timed_out;
		List	   *unresolved;
		int			done = apply_keys_covered_by_batch(mrel, keys, asked, &batch, &unresolved);

		if (was_refused && asked - done == 1)
			record_unreadable_row_as_failed(mrel, keys[done++], batch.failure);
		if (was_refused)
			batch_size = Max((asked - done) / 2, 1);
		else
			batch_size = Min(batch_size * 2, n);
		keys += done;
		n -= done;
		MemoryContextSwitchTo(caller);
		foreach_ptr(HtableMirrorRow, row, unresolved)
			unread = lappend(unread, palloc_key(row->key));
		if (timed_out && timeouts++ == 0)
			n = set_aside_keys_of_unresponsive_regions(mrel, keys, n, &unread);
	}
	for (int i = 0; i < n; i++)
		unread = lappend(unread, &keys[i]);
	MemoryContextDelete(scratch);
	return unread;
}

/*
 * Rereads and applies failed rows.  The entry of a key outside the foreign table's current key_prefix is deleted
 * without a retry.
 */
bool
htable_failed_rows_retry(HtableMirrorRel *mrel, const List *failures)
{
	rc_bytes	prefix = mrel->mapping->key_prefix;
	rc_bytes   *keys = palloc(sizeof(rc_bytes) * list_length(failures));
	List	   *unread;
	int			n = 0;

	foreach_ptr(HtableFailedRow, failure, failures)
	{
		HtableMirrorRow row = {.key = failure->key};

		if (rc_bytes_equal((rc_bytes) {row.key.data, Min(row.key.len, prefix.len)}, prefix))
			keys[n++] = row.key;
		else
			htable_failed_rows_update(mrel, list_make1(&row));
	}
	mrel->is_retrying = true;
	unread = htable_mirror_reread_and_apply(mrel, keys, htable_mirror_sort_keys(keys, n));
	mrel->is_retrying = false;
	return unread == NIL;
}
