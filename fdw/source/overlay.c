/*
 * overlay.c
 *		The stage that merges the transaction's uncommitted changes into the rows of a scan.
 *
 * The read from HBase runs as planned, with its filter, and the rows that the transaction has changed are dropped from
 * it.  The changed rows are read whole by their keys, in batches, and merged in key order with their changes applied.
 * HBase has not tested their new values, so the pushed-down quals are rechecked on them.
 *
 * A row that the transaction has inserted, or replaced, is not read at all.
 */
#include "source.h"

#include "utils/memutils.h"

/* Changed rows are read in growing batches.  The first is small, since a LIMIT may need no more. */
#define FIRST_BATCH_ROWS	16
#define MAX_BATCH_ROWS		512

typedef struct Overlay
{
	HtableSource source;
	HtablePending *pending;
	CommandId	before;			/* The scan sees the changes of commands before this command ID. */

	/* State of the current run. */
	MemoryContext context;
	const rc_range *ranges;		/* Key ranges of the read. */
	int			nranges;
	int			range;			/* Index of the current range. */
	rc_bytes	from;			/* Forward scans: the search for changed rows continues at this key. */
	bool		inclusive;
	/* Reversed scans: the search continues below this key; empty at the start of a range. */
	rc_bytes	to;
	rc_bytes   *keys;			/* If salt buckets are merged: all changed keys in scan order; else NULL. */
	int			nkeys;
	int			next_key;
	int			salt_len;		/* Number of leading key bytes that the sort order ignores. */
	bool		any_order;
	bool		reversed;
	bool		is_bypassed;	/* Reads with as_of and raw reads show no uncommitted changes. */
	int64		time_from;		/* Lower bound on cell timestamps, for the shapes versions and cells. */

	/* The current batch of changed rows. */
	MemoryContext batch_context;
	rc_row	   *batch;
	int			nbatch;
	int			next;
	int			batch_limit;

	const rc_row *stored;		/* Next unchanged row from HBase; NULL if not yet fetched, or at the end. */
	bool		ended;
} Overlay;

static void
overlay_begin(HtableSource *source)
{
	Overlay    *overlay = (Overlay *) source;

	overlay->pending = source->desc->pending;
	overlay->before = source->desc->command;
	overlay->context = AllocSetContextCreate(CurrentMemoryContext, "htable_fdw changed rows", ALLOCSET_DEFAULT_SIZES);
	overlay->batch_context = AllocSetContextCreate(CurrentMemoryContext, "htable_fdw changed rows that are read",
												   ALLOCSET_DEFAULT_SIZES);
}

/* ---- the changed rows of a (re)scan ---- */

static bool
is_point(const rc_range *range)
{
	return range->start_inclusive && range->stop_inclusive && rc_bytes_equal(range->start, range->stop);
}

static bool
is_below_stop(const rc_range *range, rc_bytes key)
{
	int			cmp = range->stop.len == 0 ? -1 : htable_bytes_compare(key, range->stop);

	return cmp < 0 || (cmp == 0 && range->stop_inclusive);
}

static bool
is_above_start(const rc_range *range, rc_bytes key)
{
	int			cmp = htable_bytes_compare(key, range->start);

	return cmp > 0 || (cmp == 0 && range->start_inclusive);
}

static rc_bytes
sort_key_of(const Overlay *overlay, rc_bytes key)
{
	size_t		salt_len = Min((size_t) overlay->salt_len, key.len);

	return (rc_bytes) {key.data + salt_len, key.len - salt_len};
}

static int
compare_keys(const void *a, const void *b, void *arg)
{
	return htable_bytes_compare(sort_key_of(arg, *(const rc_bytes *) a), sort_key_of(arg, *(const rc_bytes *) b));
}

/* Makes a range of the read the current one.  An index out of bounds means that no range is left. */
static void
begin_range(Overlay *overlay, int range)
{
	overlay->range = range;
	overlay->to = (rc_bytes) {(const uint8_t *) "", 0};
	if (range < 0 || range >= overlay->nranges)
		return;
	overlay->from = overlay->ranges[range].start;
	overlay->inclusive = overlay->ranges[range].start_inclusive;
}

/* For a scan that merges salt buckets: collects in scan order the changed keys whose unsalted part lies in a range. */
static void
collect_salted_keys(Overlay *overlay)
{
	HtableVisibleChange *seen = palloc(sizeof(HtableVisibleChange) * MAX_BATCH_ROWS);
	rc_bytes	from = {(const uint8_t *) "", 0};
	int			n;

	overlay->keys = palloc_extended(sizeof(rc_bytes) * Max(htable_pending_count(overlay->pending), 1), MCXT_ALLOC_HUGE);
	while ((n = htable_pending_walk(overlay->pending, from, from.len == 0, overlay->before, MAX_BATCH_ROWS, seen)) > 0)
	{
		for (int i = 0; i < n; i++)
		{
			rc_bytes	key = sort_key_of(overlay, seen[i].key);
			int			low = HTABLE_COUNT_BELOW(overlay->ranges, overlay->nranges, rc_range, start, key, true);

			/* ranges[low - 1] is the last range that begins at or before the key. */
			if (low > 0 && is_above_start(&overlay->ranges[low - 1], key) &&
				is_below_stop(&overlay->ranges[low - 1], key))
				overlay->keys[overlay->nkeys++] = seen[i].key;
		}
		from = seen[n - 1].key;
	}
	qsort_arg(overlay->keys, overlay->nkeys, sizeof(rc_bytes), compare_keys, overlay);
	for (int i = 0, j = overlay->nkeys - 1; i < j && overlay->reversed; i++, j--)
	{
		rc_bytes	key = overlay->keys[i];

		overlay->keys[i] = overlay->keys[j];
		overlay->keys[j] = key;
	}
}

static bool
overlay_open(HtableSource *source, HtableRequest *request)
{
	Overlay    *overlay = (Overlay *) source;
	rc_read    *read = &request->read;
	MemoryContext caller;

	overlay->is_bypassed = read->time_to != PG_INT64_MAX || read->raw;
	overlay->time_from = read->time_from;
	if (overlay->is_bypassed)
		return htable_source_open(source->input, request);
	MemoryContextReset(overlay->context);
	/* Each row from HBase is looked up among the changes, which is fast in key order. */
	read->any_order = read->any_order && htable_pending_count(overlay->pending) < MAX_BATCH_ROWS;
	overlay->ranges = read->ranges;
	overlay->nranges = (int) read->nranges;
	overlay->keys = NULL;
	overlay->nkeys = overlay->next_key = 0;
	overlay->salt_len =
		read->salt_buckets > 0 || (read->as_listed && source->desc->mapping->options->salt_buckets > 0) ? 1 : 0;
	overlay->any_order = read->any_order;
	overlay->reversed = read->reversed;
	overlay->batch = NULL;
	overlay->nbatch = overlay->next = 0;
	overlay->batch_limit = FIRST_BATCH_ROWS;
	overlay->stored = NULL;
	overlay->ended = false;
	begin_range(overlay, read->reversed ? overlay->nranges - 1 : 0);
	if (read->salt_buckets > 0)
	{
		caller = MemoryContextSwitchTo(overlay->context);
		collect_salted_keys(overlay);
		MemoryContextSwitchTo(caller);
	}
	/* HBase may send every changed row, only for it to be dropped here. */
	if (read->limit > 0)
		read->limit += (uint64) htable_pending_count(overlay->pending);
	return htable_source_open(source->input, request);
}

/* ---- batches of changed rows ---- */

/* A growing array of changed rows in scan order, in the current memory context. */
typedef struct ChangeList
{
	HtableVisibleChange *seen;
	int			n;
	int			max;
} ChangeList;

static HtableVisibleChange *
reserve_changes(ChangeList *gathered, int more)
{
	if (gathered->n + more > gathered->max)
	{
		gathered->max = Max(gathered->n + more, 2 * gathered->max);
		gathered->seen = gathered->seen == NULL ? palloc(sizeof(HtableVisibleChange) * gathered->max) :
			repalloc_huge(gathered->seen, sizeof(HtableVisibleChange) * gathered->max);
	}
	return &gathered->seen[gathered->n];
}

static void
gather_key(const Overlay *overlay, rc_bytes key, ChangeList *gathered)
{
	HtableVisibleChange *seen = reserve_changes(gathered, 1);

	seen->key = key;
	if (htable_pending_get(overlay->pending, key, overlay->before, &seen->net))
		gathered->n++;
}

/* Gathers further changed rows of a range, in ascending order.  Returns false if the range is exhausted. */
static bool
gather_forward(Overlay *overlay, const rc_range *range, ChangeList *gathered)
{
	int			most = overlay->batch_limit - gathered->n;
	HtableVisibleChange *seen = reserve_changes(gathered, most);
	int			n = htable_pending_walk(overlay->pending, overlay->from, overlay->inclusive,
										overlay->before, most, seen);
	int			kept = 0;
	MemoryContext caller;

	while (kept < n && is_below_stop(range, seen[kept].key))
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
gather_backward(Overlay *overlay, const rc_range *range, ChangeList *gathered)
{
	rc_bytes	end = overlay->to.len > 0 ? overlay->to : range->stop;
	MemoryContext caller = MemoryContextSwitchTo(overlay->context);
	rc_bytes	bound = htable_pending_step_back(overlay->pending, end);
	bool		more = htable_bytes_compare(bound, range->start) > 0;
	rc_bytes	from = more ? bound : range->start;
	bool		inclusive = more || range->start_inclusive;
	int			first = gathered->n;
	bool		reached = false;

	MemoryContextSwitchTo(caller);
	while (!reached)
	{
		HtableVisibleChange *seen = reserve_changes(gathered, MAX_BATCH_ROWS);
		int			n = htable_pending_walk(overlay->pending, from, inclusive, overlay->before, MAX_BATCH_ROWS, seen);

		int			kept = 0;

		while (kept < n && is_below_stop(range, seen[kept].key) &&
			   (overlay->to.len == 0 || htable_bytes_compare(seen[kept].key, overlay->to) < 0))
			kept++;
		gathered->n += kept;
		reached = kept < MAX_BATCH_ROWS;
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
gather_changes(Overlay *overlay, ChangeList *gathered)
{
	while (overlay->next_key < overlay->nkeys && gathered->n < overlay->batch_limit)
		gather_key(overlay, overlay->keys[overlay->next_key++], gathered);
	while (overlay->keys == NULL && gathered->n < overlay->batch_limit && overlay->range >= 0 &&
		   overlay->range < overlay->nranges)
	{
		const rc_range *range = &overlay->ranges[overlay->range];
		bool		more = false;

		if (is_point(range))
			gather_key(overlay, range->start, gathered);
		else
			more = overlay->reversed ? gather_backward(overlay, range, gathered) :
				gather_forward(overlay, range, gathered);
		if (!more)
			begin_range(overlay, overlay->range + (overlay->reversed ? -1 : 1));
	}
}

/* Reads the next batch of changed rows.  Returns false if there are no more. */
static bool
read_batch(Overlay *overlay)
{
	HtableScanDesc *desc = overlay->source.desc;
	ChangeList	gathered = {NULL};
	MemoryContext caller;
	rc_bytes   *keys;
	rc_netrow **nets;

	MemoryContextReset(overlay->batch_context);
	caller = MemoryContextSwitchTo(overlay->batch_context);
	gather_changes(overlay, &gathered);
	keys = palloc(sizeof(rc_bytes) * Max(gathered.n, 1));
	nets = palloc(sizeof(rc_netrow *) * Max(gathered.n, 1));
	for (int i = 0; i < gathered.n; i++)
	{
		keys[i] = gathered.seen[i].key;
		nets[i] = &gathered.seen[i].net;
	}
	overlay->batch = htable_rows_changed(desc->connection, desc->mapping, keys, nets, gathered.n, overlay->time_from,
										 &desc->counters.stats);
	overlay->nbatch = gathered.n;
	overlay->next = 0;
	overlay->batch_limit = Min(overlay->batch_limit * 4, MAX_BATCH_ROWS);
	MemoryContextSwitchTo(caller);
	return gathered.n > 0;
}

/* Returns the next changed row that is not deleted, without consuming it; NULL at the end. */
static const rc_row *
next_changed(Overlay *overlay)
{
	for (;;)
	{
		while (overlay->next < overlay->nbatch && overlay->batch[overlay->next].ncells == 0)
			overlay->next++;
		if (overlay->next < overlay->nbatch)
			return &overlay->batch[overlay->next];
		if (!read_batch(overlay))
			return NULL;
	}
}

static bool
overlay_next(HtableSource *source, HtableSourceRow *row)
{
	Overlay    *overlay = (Overlay *) source;
	const rc_row *changed;
	int			cmp;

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
	changed = overlay->stored != NULL && overlay->any_order ? NULL : next_changed(overlay);
	cmp = changed == NULL ? -1 :
		overlay->stored == NULL ? 1 : compare_keys(&overlay->stored->key, &changed->key, overlay);
	if (overlay->reversed && overlay->stored != NULL && changed != NULL)
		cmp = -cmp;
	row->recheck = cmp > 0;
	row->cells = row->recheck ? changed : overlay->stored;
	if (row->recheck)
		overlay->next++;
	else
		overlay->stored = NULL;
	return row->cells != NULL;
}

const HtableSourceOps htable_overlay_stage = {
	sizeof(Overlay),.begin = overlay_begin,.open = overlay_open,.next = overlay_next
};
