/*
 * mirror_rows.c
 *		Brings the rows of changed keys up to date.
 *
 * A key whose region does not answer is handed back, and all others are applied.  A row that HBase
 * lacks is deleted only if HBase has no other row key that decodes to the same value.
 */
#include "mirror_rows.h"

#include "miscadmin.h"

/* ms after which a change is read that a region says it does not show: its number is forged, or of a time before a restore. */
#define VISIBILITY_PATIENCE	60000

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

static HtableRegions
list_regions(const HtableMirrorRel *mrel, int patience)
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
	HtableRegions regions = list_regions(mrel, mrel->patience);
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

/* ---- entries of the queue ---- */

static void
close_points(void *points)
{
	rc_readpoints_close(points);
}

static rc_visibility *
ask_regions(const HtableMirrorRel *mrel, const List *entries)
{
	HtableConnection *connection = htable_session_hold(htable_session_acquire(mrel->mapping->serverid, GetUserId()));
	rc_changes *changes = palloc(sizeof(rc_changes) * list_length(entries));
	rc_visibility *verdicts = palloc(sizeof(rc_visibility) * list_length(entries));
	rc_readpoints *points;
	rc_error	err;
	rc_status	status;
	ListCell   *lc;

	foreach(lc, entries)
	{
		changes[foreach_current_index(lc)] = ((HtableEntry *) lfirst(lc))->changes;
		changes[foreach_current_index(lc)].table = htable_text_bytes(mrel->mapping->table_name);
	}
	htable_session_set_deadline(connection);
	status = rc_readpoints_open(htable_session_client(connection), changes, list_length(entries), mrel->patience, verdicts, &points, &err);
	htable_at_reset(CurrentMemoryContext, close_points, points);
	while (points != NULL && (status = rc_readpoints_run(points, &err)) == RC_INTERRUPTED)
		CHECK_FOR_INTERRUPTS();
	if (status != RC_OK)
		htable_mirror_raise(mrel, &err);
	return verdicts;
}

/* Returns the keys that the foreign table shows, sorted and each once. */
static rc_bytes *
changed_keys(rc_bytes prefix, const List *entries, int *n)
{
	rc_bytes   *keys;
	int			most = 0;
	ListCell   *lc;

	foreach(lc, entries)
		most += (int) ((HtableEntry *) lfirst(lc))->changes.nkeys;
	keys = palloc(sizeof(rc_bytes) * most);
	*n = 0;
	foreach(lc, entries)
	{
		rc_changes	changes = ((HtableEntry *) lfirst(lc))->changes;
		rc_bytes	key;

		for (uint32 i = 0; i < changes.nkeys && rc_changes_key(&changes.keys, &key); i++)
			if (rc_bytes_equal((rc_bytes) {key.data, Min(key.len, prefix.len)}, prefix))
				keys[(*n)++] = key;
	}
	*n = htable_mirror_sort_keys(keys, *n);
	return keys;
}

static void
request_comparisons(const HtableMirrorRel *mrel, const List *entries)
{
	HtableRegions regions = {.n = -1};
	List	   *ranges = NIL;
	ListCell   *lc;

	foreach(lc, entries)
	{
		rc_changes	changes = ((HtableEntry *) lfirst(lc))->changes;
		rc_bytes	key;

		if (changes.nkeys > 0)
			continue;
		if (!rc_changes_key(&changes.keys, &key))
		{
			htable_comparison_request(mrel->mirror, NULL);
			return;
		}
		if (regions.n < 0)
			regions = list_regions(mrel, 1);
		ranges = lappend(ranges, htable_regions_range(&regions, changes.region, key));
	}
	if (ranges != NIL)
		htable_comparison_request(mrel->mirror, htable_ranges_union(ranges));
}

static int
compare_boxed(const ListCell *a, const ListCell *b)
{
	return htable_bytes_order(lfirst(a), lfirst(b));
}

/* Each region gets an entry of its own, so that the next try need only ask whether it answers.  `model` has the times. */
static void
postpone_keys(const HtableMirrorRel *mrel, List *keys, HtableEntry model)
{
	HtableRegions regions = list_regions(mrel, 1);

	list_sort(keys, compare_boxed);
	for (int i = 0; i < list_length(keys);)
	{
		const rc_region_view *region = htable_regions_find(&regions, *(rc_bytes *) list_nth(keys, i));
		StringInfoData bytes;

		initStringInfo(&bytes);
		model.changes.nkeys = 0;
		for (; i < list_length(keys) && htable_regions_find(&regions, *(rc_bytes *) list_nth(keys, i)) == region; i++, model.changes.nkeys++)
			htable_changes_add_key(&bytes, *(rc_bytes *) list_nth(keys, i));
		model.changes.region = region != NULL ? htable_region_encoded_name(region->name) : (rc_bytes) {NULL, 0};
		model.changes.keys = (rc_bytes) {(const uint8_t *) bytes.data, bytes.len};
		htable_own_add(mrel->mirror->local, HTABLE_LIST_POSTPONED, &model);
	}
}

List *
htable_mirror_take_entries(HtableMirrorRel *mrel, const List *entries, bool *was_silent)
{
	const rc_visibility *verdicts = ask_regions(mrel, entries);
	HtableEntry oldest = {.received = DT_NOEND,.changes.written = PG_UINT64_MAX};
	List	   *taken = NIL;
	List	   *left = NIL;
	List	   *unread;
	rc_bytes   *keys;
	int			n;
	ListCell   *lc;

	foreach(lc, entries)
	{
		HtableEntry *entry = lfirst(lc);
		rc_visibility verdict = verdicts[foreach_current_index(lc)];

		if (verdict == RC_NOT_YET_VISIBLE && TimestampDifferenceExceeds(entry->received, GetCurrentTimestamp(), VISIBILITY_PATIENCE))
			verdict = RC_VISIBLE;
		*was_silent |= verdict == RC_REGION_SILENT;
		if (verdict != RC_VISIBLE)
			left = lappend(left, entry);
		if (verdict == RC_REGION_SILENT || (verdict == RC_NOT_YET_VISIBLE && entry->was_read))
			continue;
		/* A write that HBase has acknowledged is visible, so after one read no session waits for the entry. */
		entry->was_read = true;
		taken = lappend(taken, entry);
		oldest.received = Min(oldest.received, entry->received);
		oldest.changes.written = Min(oldest.changes.written, entry->changes.written);
	}
	request_comparisons(mrel, taken);
	keys = changed_keys(mrel->mapping->key_prefix, taken, &n);
	unread = htable_mirror_refresh(mrel, keys, n);
	if (unread != NIL)
		postpone_keys(mrel, unread, oldest);
	*was_silent |= unread != NIL;
	return left;
}
