/*
 * overlay.c
 *		The stage that merges the transaction's uncommitted changes into the rows of a scan.
 *
 * The read from HBase runs as planned, with its filter, and the rows that the transaction has changed are dropped from
 * it; a list of keys omits them in advance.  The changed rows are read by their keys, in batches, and merged in key
 * order with their changes applied.  HBase has not tested their new values, so the pushed-down quals are rechecked on
 * them.
 *
 * A row that the transaction has inserted, or replaced, is not read at all.  Nor is one that a secondary index rules
 * out.
 */
#include "index.h"

#include "access/xact.h"
#include "utils/memutils.h"

/*
 * Number of rows with uncommitted changes in the first batch read from HBase. Later batches grow; the first is small,
 * since a LIMIT may need no more.
 */
#define FIRST_BATCH_CHANGED_ROWS	16
#define MAX_CHANGED_ROWS_PER_BATCH		512

typedef struct UncommittedOverlay
{
	HtableSource source;
	HtablePending *pending;
	CommandId	before;			/* The scan sees the changes of commands before this command ID. */

	/* State of the current execution of the scan, which ends with a rescan. */
	MemoryContext context;
	const rc_range *ranges;		/* Key ranges of the read. */
	int			nranges;
	int			range;			/* Index of the current range. */
	rc_bytes	from;			/* Forward scans: the search for changed rows continues at this key. */
	bool		inclusive;
	/* Reversed scans: the search for changed rows continues below this key; empty at the start of a range. */
	rc_bytes	to;
	HtableListedRows listed;
	rc_bytes   *keys;			/* The keys to look for, in ascending order of the scan; NULL to search `ranges`. */
	int			nkeys;
	int			next_key;
	int			salt_len;		/* Number of leading key bytes that the sort order ignores. */
	bool		any_order;
	bool		reversed;
	bool		is_bypassed;	/* Reads with as_of and raw reads show no uncommitted changes. */
	bool		shows_snapshot; /* Others may have changed a row that is only locked, as by FOR KEY SHARE. */
	rc_read		read;			/* The scan's read, whose times and filter also select the cells of changed rows. */
	const rc_net_families *used;	/* The families from which changed rows are read first, or NULL. */

	/* The current batch of rows that this transaction has changed. */
	MemoryContext batch_context;
	rc_row	   *batch;
	int			nbatch;
	int			next;
	int			batch_limit;

	const rc_row *stored;		/* Next unchanged row from HBase; NULL if not yet fetched, or at the end. */
	bool		ended;
} UncommittedOverlay;

static void
overlay_stage_begin(HtableSource *source)
{
	UncommittedOverlay *overlay = (UncommittedOverlay *) source;

	overlay->pending = source->desc->pending;
	overlay->before = source->desc->command;
	overlay->context = AllocSetContextCreate(CurrentMemoryContext, "htable_fdw changed rows", ALLOCSET_DEFAULT_SIZES);
	overlay->batch_context = AllocSetContextCreate(CurrentMemoryContext, "htable_fdw changed rows that are read",
												   ALLOCSET_DEFAULT_SIZES);
}

/* ---- the changed rows of a (re)scan ---- */

static bool
range_is_single_key(const rc_range *range)
{
	return range->start_inclusive && range->stop_inclusive && rc_bytes_equal(range->start, range->stop);
}

static rc_bytes
key_without_salt(const UncommittedOverlay *overlay, rc_bytes key)
{
	size_t		salt_len = Min((size_t) overlay->salt_len, key.len);

	return (rc_bytes) {key.data + salt_len, key.len - salt_len};
}

static int
compare_keys_ignoring_salt(const void *a, const void *b, void *arg)
{
	return htable_bytes_compare(key_without_salt(arg, *(const rc_bytes *) a),
								key_without_salt(arg, *(const rc_bytes *) b));
}

/* Makes a range of the read the current one.  An index out of bounds means that no range is left. */
static void
set_current_key_range(UncommittedOverlay *overlay, int range)
{
	overlay->range = range;
	overlay->to = (rc_bytes) {(const uint8_t *) "", 0};
	if (range < 0 || range >= overlay->nranges)
		return;
	overlay->from = overlay->ranges[range].start;
	overlay->inclusive = overlay->ranges[range].start_inclusive;
}

/* For a scan that merges salt buckets: collects in order the changed keys whose unsalted part lies in a range. */
static void
collect_changed_salted_keys(UncommittedOverlay *overlay)
{
	HtableVisibleChange *seen = palloc(sizeof(HtableVisibleChange) * MAX_CHANGED_ROWS_PER_BATCH);
	rc_bytes	from = {(const uint8_t *) "", 0};
	int			n;

	overlay->keys = palloc_extended(sizeof(rc_bytes) * Max(htable_count_changed_rows(overlay->pending), 1),
									MCXT_ALLOC_HUGE);
	while ((n = htable_pending_read_in_key_order(overlay->pending, from, from.len == 0, overlay->before,
												 MAX_CHANGED_ROWS_PER_BATCH, seen)) > 0)
	{
		for (int i = 0; i < n; i++)
		{
			rc_bytes	key = key_without_salt(overlay, seen[i].key);
			int			low = HTABLE_COUNT_BELOW(overlay->ranges, overlay->nranges, rc_range, start, key, true);

			/* ranges[low - 1] is the last range that begins at or before the key. */
			if (low > 0 && htable_key_is_above_start(&overlay->ranges[low - 1], key) &&
				htable_key_is_below_stop(&overlay->ranges[low - 1], key))
				overlay->keys[overlay->nkeys++] = seen[i].key;
		}
		from = seen[n - 1].key;
	}
	qsort_arg(overlay->keys, overlay->nkeys, sizeof(rc_bytes), compare_keys_ignoring_salt, overlay);
}

/* An own index also lists the rows that match only by their uncommitted changes. */
static void
collect_listed_keys(UncommittedOverlay *overlay)
{
	overlay->keys = palloc_array(rc_bytes, overlay->listed.nkeys);
	for (; overlay->nkeys < overlay->listed.nkeys; overlay->nkeys++)
		overlay->keys[overlay->nkeys] = overlay->listed.keys[overlay->nkeys].start;
}

void
htable_omit_keys_of_own_rows(const HtableScanDesc *desc, HtableRequest *request)
{
	rc_read    *read = &request->read;
	rc_range   *kept;
	size_t		n = 0;

	/* The ranges of a read that merges salt buckets lack the salt.  A list of salted keys has it. */
	if (!request->omits_own_rows || read->salt_buckets > 0)
		return;
	kept = palloc_extended(sizeof(rc_range) * read->nranges, MCXT_ALLOC_HUGE);
	for (const rc_range *range = read->ranges; range < read->ranges + read->nranges; range++)
	{
		if (!range_is_single_key(range) || !htable_pending_has(desc->pending, range->start, desc->command))
			kept[n++] = *range;
		else if (IsSubTransaction())	/* The write may yet be rolled back. */
			htable_lock_key(desc->mapping, range->start);
		else
			htable_lock_key_unless_written(desc->mapping, range->start);
	}
	read->ranges = kept;
	read->nranges = n;
}

static bool
overlay_stage_open(HtableSource *source, HtableRequest *request)
{
	UncommittedOverlay *overlay = (UncommittedOverlay *) source;
	rc_read    *read = &request->read;
	bool		merges_buckets = read->salt_buckets > 0;
	MemoryContext caller;

	overlay->is_bypassed = read->time_to != PG_INT64_MAX || read->raw;
	overlay->read = *read;
	overlay->shows_snapshot = source->desc->images != NULL && !request->wants_current_rows;
	if (overlay->is_bypassed)
		return htable_source_open(source->input, request);
	MemoryContextReset(overlay->context);
	/*
	 * Accept unordered rows only if there are few uncommitted changes: each row from HBase is looked up among them,
	 * which is fast only in key order.
	 */
	read->any_order = read->any_order && htable_count_changed_rows(overlay->pending) < MAX_CHANGED_ROWS_PER_BATCH;
	overlay->ranges = read->ranges;
	overlay->nranges = (int) read->nranges;
	if (read->nranges < HTABLE_MIN_KEYS_TO_OMIT_FAMILIES && htable_read_is_key_list(read))
		overlay->used = NULL;
	else
		overlay->used = &source->desc->used;
	overlay->keys = NULL;
	overlay->nkeys = overlay->next_key = 0;
	overlay->salt_len = 0;
	if (merges_buckets || (read->as_listed && source->desc->mapping->options->salt_buckets > 0))
		overlay->salt_len = 1;
	overlay->any_order = read->any_order;
	overlay->reversed = read->reversed;
	overlay->batch = NULL;
	overlay->nbatch = overlay->next = 0;
	overlay->batch_limit = FIRST_BATCH_CHANGED_ROWS;
	overlay->stored = NULL;
	set_current_key_range(overlay, read->reversed ? overlay->nranges - 1 : 0);
	/* Raise the limit, since the rows that the transaction has changed are dropped from HBase's result here. */
	if (read->limit > 0)
		read->limit += (uint64) htable_count_changed_rows(overlay->pending);
	request->listed.index = NULL;
	request->omits_own_rows = htable_enable_own_rows;
	htable_omit_keys_of_own_rows(source->desc, request);
	overlay->ended = read->nranges == 0 && overlay->nranges > 0;
	if (!overlay->ended && !htable_source_open(source->input, request))
		return false;
	overlay->listed = request->listed;
	caller = MemoryContextSwitchTo(overlay->context);
	if (overlay->listed.index != NULL && overlay->listed.index->definition != NULL)
		collect_listed_keys(overlay);
	else if (merges_buckets)
		collect_changed_salted_keys(overlay);
	MemoryContextSwitchTo(caller);
	return true;
}

/* ---- batches of changed rows ---- */

/* A growing array of changed rows in scan order, in the current memory context. */
typedef struct ChangedRowList
{
	HtableVisibleChange *seen;
	int			n;
	int			max;
} ChangedRowList;

static HtableVisibleChange *
reserve_change_list_space(ChangedRowList *gathered, int more)
{
	if (gathered->n + more > gathered->max)
	{
		gathered->max = Max(gathered->n + more, 2 * gathered->max);
		if (gathered->seen == NULL)
			gathered->seen = palloc(sizeof(HtableVisibleChange) * gathered->max);
		else
			gathered->seen = repalloc_huge(gathered->seen, sizeof(HtableVisibleChange) * gathered->max);
	}
	return &gathered->seen[gathered->n];
}

static void
gather_change_of_key(const UncommittedOverlay *overlay, rc_bytes key, ChangedRowList *gathered)
{
	HtableVisibleChange *seen = reserve_change_list_space(gathered, 1);

	seen->key = key;
	if (htable_get_net_change_of_row(overlay->pending, key, overlay->before, &seen->net))
		gathered->n++;
}

/* Gathers further changed rows of a range, in ascending order.  Returns false if the range is exhausted. */
static bool
gather_changes_ascending(UncommittedOverlay *overlay, const rc_range *range, ChangedRowList *gathered)
{
	int			most = overlay->batch_limit - gathered->n;
	HtableVisibleChange *seen = reserve_change_list_space(gathered, most);
	int			n = htable_pending_read_in_key_order(overlay->pending, overlay->from, overlay->inclusive,
													 overlay->before, most, seen);
	int			kept = 0;
	MemoryContext caller;

	while (kept < n && htable_key_is_below_stop(range, seen[kept].key))
		kept++;
	gathered->n += kept;
	if (kept < most)
		return false;
	caller = MemoryContextSwitchTo(overlay->context);
	overlay->from = htable_bytes_copy(seen[kept - 1].key);
	overlay->inclusive = false;
	MemoryContextSwitchTo(caller);
	return true;
}

/*
 * Gathers further changed rows of a range in descending order, down to a bound at which the next call continues.
 * Returns false if the range is exhausted.
 */
static bool
gather_changes_descending(UncommittedOverlay *overlay, const rc_range *range, ChangedRowList *gathered)
{
	rc_bytes	end = overlay->to.len > 0 ? overlay->to : range->stop;
	MemoryContext caller = MemoryContextSwitchTo(overlay->context);
	rc_bytes	bound = htable_step_back_in_changed_keys(overlay->pending, end);
	bool		more = htable_bytes_compare(bound, range->start) > 0;
	rc_bytes	from = more ? bound : range->start;
	bool		inclusive = more || range->start_inclusive;
	int			first = gathered->n;
	bool		reached = false;

	MemoryContextSwitchTo(caller);
	while (!reached)
	{
		HtableVisibleChange *seen = reserve_change_list_space(gathered, MAX_CHANGED_ROWS_PER_BATCH);
		int			n = htable_pending_read_in_key_order(overlay->pending, from, inclusive, overlay->before,
														 MAX_CHANGED_ROWS_PER_BATCH, seen);

		int			kept = 0;

		while (kept < n && htable_key_is_below_stop(range, seen[kept].key) &&
			   (overlay->to.len == 0 || htable_bytes_compare(seen[kept].key, overlay->to) < 0))
			kept++;
		gathered->n += kept;
		reached = kept < MAX_CHANGED_ROWS_PER_BATCH;
		if (!reached)
			from = gathered->seen[gathered->n - 1].key;
		inclusive = false;
	}
	for (int i = first, j = gathered->n - 1; i < j; i++, j--)
	{
		HtableVisibleChange swapped = gathered->seen[i];

		gathered->seen[i] = gathered->seen[j];
		gathered->seen[j] = swapped;
	}
	overlay->to = bound;
	return more;
}

static void
gather_next_changed_rows(UncommittedOverlay *overlay, ChangedRowList *gathered)
{
	for (; overlay->next_key < overlay->nkeys && gathered->n < overlay->batch_limit; overlay->next_key++)
	{
		int			at = overlay->reversed ? overlay->nkeys - 1 - overlay->next_key : overlay->next_key;

		gather_change_of_key(overlay, overlay->keys[at], gathered);
	}
	if (overlay->keys != NULL)
		return;
	while (gathered->n < overlay->batch_limit && overlay->range >= 0 && overlay->range < overlay->nranges)
	{
		const rc_range *range = &overlay->ranges[overlay->range];
		bool		more = false;

		if (range_is_single_key(range))
			gather_change_of_key(overlay, range->start, gathered);
		else if (overlay->reversed)
			more = gather_changes_descending(overlay, range, gathered);
		else
			more = gather_changes_ascending(overlay, range, gathered);
		if (!more)
			set_current_key_range(overlay, overlay->range + (overlay->reversed ? -1 : 1));
	}
}

/* A row that an index does not list can match only if its change affects its entry. */
static bool
changed_row_may_match(UncommittedOverlay *overlay, const HtableVisibleChange *seen)
{
	const HtableListedRows *listed = &overlay->listed;

	return listed->index == NULL || listed->index->definition != NULL ||
		htable_change_may_write_columns(listed->index->columns, &seen->net, htable_enable_unchanged_entries) ||
		bsearch_arg(&seen->key, listed->keys, listed->nkeys, sizeof(rc_range), compare_keys_ignoring_salt, overlay);
}

/* Reads the next batch of changed rows.  Returns false if there are no more. */
static bool
read_changed_rows_batch(UncommittedOverlay *overlay)
{
	HtableScanDesc *desc = overlay->source.desc;
	ChangedRowList gathered = {NULL};
	MemoryContext caller;
	rc_bytes   *keys;
	rc_netrow **nets;

	MemoryContextReset(overlay->batch_context);
	caller = MemoryContextSwitchTo(overlay->batch_context);
	gather_next_changed_rows(overlay, &gathered);
	keys = palloc(sizeof(rc_bytes) * Max(gathered.n, 1));
	nets = palloc(sizeof(rc_netrow *) * Max(gathered.n, 1));
	overlay->nbatch = 0;
	for (int i = 0; i < gathered.n; i++)
	{
		keys[overlay->nbatch] = gathered.seen[i].key;
		nets[overlay->nbatch] = &gathered.seen[i].net;
		overlay->nbatch += changed_row_may_match(overlay, &gathered.seen[i]);
	}
	overlay->batch = htable_read_rows_with_changes(desc->connection, desc->mapping, overlay->used, NIL, keys, nets,
												   overlay->nbatch, &overlay->read, &desc->counters.stats);
	if (overlay->shows_snapshot)
	{
		for (int i = 0; i < overlay->nbatch; i++)
		{
			if (!rc_netrow_has_writes(nets[i]))
				htable_replace_row_by_image(desc, &overlay->batch[i]);
		}
	}
	overlay->next = 0;
	overlay->batch_limit = Min(overlay->batch_limit * 4, MAX_CHANGED_ROWS_PER_BATCH);
	MemoryContextSwitchTo(caller);
	return gathered.n > 0;
}

/* Returns the next changed row that is not deleted, without consuming it; NULL at the end. */
static const rc_row *
peek_next_changed_row(UncommittedOverlay *overlay)
{
	for (;;)
	{
		while (overlay->next < overlay->nbatch && overlay->batch[overlay->next].ncells == 0)
			overlay->next++;
		if (overlay->next < overlay->nbatch)
			return &overlay->batch[overlay->next];
		if (!read_changed_rows_batch(overlay))
			return NULL;
	}
}

/* Does the changed row precede the next stored row, if there is one, in the order of the scan? */
static inline bool
changed_row_comes_first(UncommittedOverlay *overlay, const rc_row *changed)
{
	int			cmp;

	if (overlay->stored == NULL)
		return true;
	cmp = compare_keys_ignoring_salt(&overlay->stored->key, &changed->key, overlay);
	return overlay->reversed ? cmp < 0 : cmp > 0;
}

static bool
overlay_stage_next_row(HtableSource *source, HtableSourceRow *row)
{
	UncommittedOverlay *overlay = (UncommittedOverlay *) source;
	const rc_row *changed = NULL;

	if (overlay->is_bypassed)
		return htable_source_next(source->input, row);
	while (overlay->stored == NULL && !overlay->ended)
	{
		if (!htable_source_next(source->input, row))
			overlay->ended = row->awaited == NULL;
		else if (!htable_pending_has(overlay->pending, row->cells->key, overlay->before))
			overlay->stored = row->cells;
		if (row->awaited != NULL)
			return false;
	}
	if (overlay->stored == NULL || !overlay->any_order)
		changed = peek_next_changed_row(overlay);
	row->recheck = changed != NULL && changed_row_comes_first(overlay, changed);
	if (row->recheck)
	{
		row->cells = changed;
		overlay->next++;
	}
	else
	{
		row->cells = overlay->stored;
		overlay->stored = NULL;
	}
	return row->cells != NULL;
}

const HtableSourceOps htable_overlay_stage = {
	sizeof(UncommittedOverlay),.begin = overlay_stage_begin,.open = overlay_stage_open,.next = overlay_stage_next_row
};
