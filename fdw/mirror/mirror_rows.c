/*
 * mirror_rows.c
 *		Brings the rows of changed keys up to date.
 *
 * A key whose region does not answer is handed back, and all others are applied.  A row that HBase
 * lacks is deleted only if HBase has no other row key that decodes to the same value.
 */
#include "mirror_rows.h"

static rc_bytes *
boxed(rc_bytes key)
{
	return memcpy(palloc(sizeof(rc_bytes)), &key, sizeof(rc_bytes));
}

/* ---- deletes ---- */

/* This is a local row that is to be deleted, with the other row keys that may stand for it. */
typedef struct Doubt
{
	HtableMirrorRow *gone;
	HeapTuple	stored;
	List	   *keys;			/* These are rc_bytes. */
} Doubt;

/* The keys are made of the local row, since that of HBase may be equal to it in other bytes, as 1.00 to 1.0. */
static List *
find_doubts(const HtableMirrorRel *mrel, const List *gone)
{
	HtableQueryResult stored = htable_mirror_query(htable_mirror_column_list(mrel, "l.", bms_add_range(NULL, 0, mrel->keys->natts - 1)),
												   psprintf("h JOIN %s ON %s", htable_mirror_rel_target(mrel), htable_mirror_rel_same_key(mrel)),
												   gone, mrel->keys);
	rc_bytes   *encoded = htable_mirror_encode_keys(mrel, stored.tuples, stored.n);
	List	  **spellings = htable_spellings_find(mrel, stored.tuples, stored.n);
	List	   *doubts = NIL;

	for (int i = 0; i < stored.n; i++)
	{
		Doubt	   *doubt = palloc(sizeof(Doubt));
		ListCell   *lc;

		*doubt = (Doubt) {htable_result_row(&stored, i, gone), stored.tuples[i], lappend(spellings[i], &encoded[i])};
		foreach(lc, doubt->keys)
			if (((rc_bytes *) lfirst(lc))->len == 0 || rc_bytes_equal(*(rc_bytes *) lfirst(lc), doubt->gone->key))
				doubt->keys = foreach_delete_current(doubt->keys, lc);
		if (doubt->keys != NIL)
			doubts = lappend(doubts, doubt);
	}
	return doubts;
}

static HtableRowBatch
read_doubts(const HtableMirrorRel *mrel, const List *doubts)
{
	rc_bytes   *keys;
	int			n = 0;
	ListCell   *lc;
	ListCell   *key;

	foreach(lc, doubts)
		n += list_length(((Doubt *) lfirst(lc))->keys);
	keys = palloc(sizeof(rc_bytes) * n);
	n = 0;
	foreach(lc, doubts)
		foreach(key, ((Doubt *) lfirst(lc))->keys)
			keys[n++] = *(rc_bytes *) lfirst(key);
	return htable_mirror_get(mrel, keys, htable_mirror_sort_keys(keys, n), HTABLE_READ_ROWS);
}

/* Calls the delete off if another key has the row, or may have it.  Returns false in the latter case. */
static bool
settle_doubt(const HtableMirrorRel *mrel, const Doubt *doubt, const HtableRowBatch *batch)
{
	bool		exists = false;
	bool		is_known = true;
	ListCell   *lc;

	foreach(lc, doubt->keys)
	{
		rc_bytes	key = *(rc_bytes *) lfirst(lc);

		if (htable_batch_find(batch, key) != NULL)
			exists = true;
		else if (htable_batch_covers(batch, key))
			htable_spellings_forget(mrel, doubt->stored, key);
		else
			is_known = false;
	}
	if (exists || !is_known)
		doubt->gone->tuple = NULL;
	return exists || is_known;
}

/* Returns the rows with those that other keys have in their place, and adds to *unsettled the rows for which that is not known. */
static List *
check_other_keys(const HtableMirrorRel *mrel, List *rows, List **unsettled)
{
	List	   *gone = NIL;
	List	   *doubts;
	HtableRowBatch others;
	ListCell   *lc;

	foreach(lc, rows)
		if (!((HtableMirrorRow *) lfirst(lc))->exists && ((HtableMirrorRow *) lfirst(lc))->tuple != NULL)
			gone = lappend(gone, lfirst(lc));
	doubts = gone != NIL ? find_doubts(mrel, gone) : NIL;
	htable_spellings_update(mrel, rows);
	if (doubts == NIL)
		return rows;
	others = read_doubts(mrel, doubts);
	foreach(lc, doubts)
		if (!settle_doubt(mrel, lfirst(lc), &others))
			*unsettled = lappend(*unsettled, ((Doubt *) lfirst(lc))->gone);
	htable_spellings_update(mrel, others.rows);
	/* The later read of a key replaces the earlier one. */
	foreach(lc, rows)
		if (htable_batch_find(&others, ((HtableMirrorRow *) lfirst(lc))->key) != NULL)
			rows = foreach_delete_current(rows, lc);
	return list_concat(rows, others.rows);
}

List *
htable_mirror_apply(HtableMirrorRel *mrel, List *rows)
{
	List	   *unsettled = NIL;
	ListCell   *lc;

	if (rows == NIL)
		return NIL;
	if (!htable_spellings_are_impossible(mrel))
		rows = check_other_keys(mrel, list_copy(rows), &unsettled);
	mrel->written += list_length(rows);
	if (mrel->commit_error == NULL)
		mrel->changed += htable_mirror_write(mrel, rows);
	else
		foreach(lc, rows)
			if (((HtableMirrorRow *) lfirst(lc))->tuple != NULL)
				((HtableMirrorRow *) lfirst(lc))->error = mrel->commit_error;
	htable_failures_update(mrel, list_difference_ptr(rows, unsettled));
	return unsettled;
}

/* ---- keys ---- */

HtableRegions
htable_mirror_regions(const HtableMirrorRel *mrel, int patience)
{
	return htable_regions_list(htable_session_hold(htable_session_acquire(mrel->mapping->serverid, GetUserId())),
							   mrel->mapping->table_name, patience);
}

/* Applies the first keys, as far as the batch tells of them, and returns their number. */
static int
apply_batch(HtableMirrorRel *mrel, const rc_bytes *keys, int n, const HtableRowBatch *batch, List **unsettled)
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
	*unsettled = htable_mirror_apply(mrel, rows);
	return i;
}

/* HBase refuses to read this one row, as when it is too large. */
static void
set_aside_unreadable(HtableMirrorRel *mrel, rc_bytes key, const rc_error *failure)
{
	MemoryContext caller = CurrentMemoryContext;
	HtableMirrorRow *row = palloc0(sizeof(HtableMirrorRow));

	PG_TRY();
	{
		htable_mirror_raise(mrel, failure);
	}
	PG_CATCH();
	{
		MemoryContextSwitchTo(caller);
		*row = (HtableMirrorRow) {.key = key,.exists = true,.error = CopyErrorData()};
		FlushErrorState();
	}
	PG_END_TRY();
	htable_mirror_apply(mrel, list_make1(row));
}

/* Moves the keys of regions that do not answer to *unread, and returns how many are left. */
static int
drop_silent_keys(const HtableMirrorRel *mrel, rc_bytes *keys, int n, List **unread)
{
	HtableRegions regions = htable_mirror_regions(mrel, mrel->patience);
	int			left = 0;

	for (int i = 0; i < n; i++)
	{
		const rc_region_view *region = htable_regions_find(&regions, keys[i]);

		if (region != NULL && region->has_load)
			keys[left++] = keys[i];
		else
			*unread = lappend(*unread, boxed(keys[i]));
	}
	return left;
}

List *
htable_mirror_refresh(HtableMirrorRel *mrel, rc_bytes *keys, int n)
{
	MemoryContext scratch = AllocSetContextCreate(CurrentMemoryContext, "htable_fdw mirror batch", ALLOCSET_DEFAULT_SIZES);
	List	   *unread = NIL;
	int			timeouts = 0;

	/* `most` keys are read at a time; it shrinks to find a row that HBase refuses. */
	for (int most = n; n > 0 && timeouts < 2; MemoryContextReset(scratch))
	{
		MemoryContext caller = MemoryContextSwitchTo(scratch);
		int			asked = Min(most, n);
		HtableRowBatch batch = htable_mirror_get(mrel, keys, asked, HTABLE_READ_ROWS);
		bool		timed_out = batch.failure != NULL && batch.failure->status == RC_OPERATION_TIMEOUT;
		List	   *unsettled;
		int			done = apply_batch(mrel, keys, asked, &batch, &unsettled);
		ListCell   *lc;

		if (batch.failure != NULL && !timed_out && asked - done == 1)
			set_aside_unreadable(mrel, keys[done++], batch.failure);
		most = batch.failure != NULL && !timed_out ? Max((asked - done) / 2, 1) : Min(most * 2, n);
		keys += done;
		n -= done;
		MemoryContextSwitchTo(caller);
		foreach(lc, unsettled)
			unread = lappend(unread, boxed(((HtableMirrorRow *) lfirst(lc))->key));
		if (timed_out && timeouts++ == 0)
			n = drop_silent_keys(mrel, keys, n, &unread);
	}
	for (int i = 0; i < n; i++)
		unread = lappend(unread, &keys[i]);
	MemoryContextDelete(scratch);
	return unread;
}

/* A key that a changed key_prefix has put outside the foreign table concerns the mirror no longer. */
bool
htable_failures_retry(HtableMirrorRel *mrel, const List *failures)
{
	rc_bytes	prefix = mrel->mapping->key_prefix;
	rc_bytes   *keys = palloc(sizeof(rc_bytes) * list_length(failures));
	List	   *unread;
	int			n = 0;
	ListCell   *lc;

	foreach(lc, failures)
	{
		HtableMirrorRow row = {.key = ((HtableFailure *) lfirst(lc))->key};

		if (rc_bytes_equal((rc_bytes) {row.key.data, Min(row.key.len, prefix.len)}, prefix))
			keys[n++] = row.key;
		else
			htable_failures_update(mrel, list_make1(&row));
	}
	mrel->is_retrying = true;
	unread = htable_mirror_refresh(mrel, keys, htable_mirror_sort_keys(keys, n));
	mrel->is_retrying = false;
	return unread == NIL;
}
