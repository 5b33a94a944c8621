/*
 * overlay.c
 *		The stage that puts the changes that wait for COMMIT into the rows of a scan.
 *
 * HBase's stream runs as planned, with its filter, and loses the rows that the
 * transaction has changed.  Those are read whole by their keys, some at a time, and
 * come with their changes where they belong in the order of keys.  HBase has not
 * tested what they have by now, so the pushed-down quals are checked on them.
 *
 * A row that the transaction has inserted, or replaced, is not read at all.
 */
#include "source.h"

#include "utils/memutils.h"

/* Changed rows that are read at a time: few at first, since a LIMIT may need no more. */
#define FIRST_BATCH		16
#define LAST_BATCH		512

typedef struct Overlay
{
	HtableSource source;
	HtablePending *pending;
	CommandId	before;			/* the scan sees changes of commands before this one */

	/* of a (re)scan */
	MemoryContext context;
	const rc_range *ranges;		/* of the read */
	int			nranges;
	int			range;			/* the one under way */
	rc_bytes	from;			/* changed rows of it are wanted from here on */
	bool		inclusive;
	rc_bytes	to;				/* likewise reversed: before this key; empty: to its end */
	rc_bytes   *keys;			/* where buckets are merged: all keys, in the order of the scan */
	int			nkeys;
	int			next_key;
	int			salt;			/* bytes of keys that the order does not look at */
	bool		any_order;
	bool		reversed;
	bool		past;			/* HBase's rows as they are: the past, and raw cells, have no changes that wait */
	int64		time_from;		/* shapes versions and cells: of the cells that are read */

	/* changed rows that have been read */
	MemoryContext batch_context;
	rc_row	   *batch;
	int			nbatch;
	int			next;
	int			wanted;

	const rc_row *stored;		/* HBase's next row; NULL: not asked for, or there is none */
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
ordered_part(const Overlay *overlay, rc_bytes key)
{
	size_t		salt = Min((size_t) overlay->salt, key.len);

	return (rc_bytes) {key.data + salt, key.len - salt};
}

static int
compare_keys(const void *a, const void *b, void *arg)
{
	return htable_bytes_compare(ordered_part(arg, *(const rc_bytes *) a), ordered_part(arg, *(const rc_bytes *) b));
}

/* Begins with a range of the read, of which there may be none. */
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

/* Buckets are merged: finds the keys whose part behind the salt is in a range. */
static void
find_behind_salt(Overlay *overlay)
{
	HtablePendingSeen *seen = palloc(sizeof(HtablePendingSeen) * LAST_BATCH);
	rc_bytes	from = {(const uint8_t *) "", 0};
	int			n;

	overlay->keys = palloc_extended(sizeof(rc_bytes) * Max(htable_pending_count(overlay->pending), 1), MCXT_ALLOC_HUGE);
	while ((n = htable_pending_walk(overlay->pending, from, from.len == 0, overlay->before, LAST_BATCH, seen)) > 0)
	{
		for (int i = 0; i < n; i++)
		{
			rc_bytes	key = ordered_part(overlay, seen[i].key);
			int			low = HTABLE_COUNT_BELOW(overlay->ranges, overlay->nranges, rc_range, start, key, true);

			/* the last range that begins at the key or before */
			if (low > 0 && is_above_start(&overlay->ranges[low - 1], key) && is_below_stop(&overlay->ranges[low - 1], key))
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

	overlay->past = read->time_to != PG_INT64_MAX || read->raw;
	overlay->time_from = read->time_from;
	if (overlay->past)
		return htable_source_open(source->input, request);
	MemoryContextReset(overlay->context);
	/* rows of HBase are looked up among the changes, which is quick in their order */
	read->any_order = read->any_order && htable_pending_count(overlay->pending) < LAST_BATCH;
	overlay->ranges = read->ranges;
	overlay->nranges = (int) read->nranges;
	overlay->keys = NULL;
	overlay->nkeys = overlay->next_key = 0;
	overlay->salt = read->salt_buckets > 0 || (read->as_listed && source->desc->mapping->options->salt_buckets > 0) ? 1 : 0;
	overlay->any_order = read->any_order;
	overlay->reversed = read->reversed;
	overlay->batch = NULL;
	overlay->nbatch = overlay->next = 0;
	overlay->wanted = FIRST_BATCH;
	overlay->stored = NULL;
	overlay->ended = false;
	begin_range(overlay, read->reversed ? overlay->nranges - 1 : 0);
	if (read->salt_buckets > 0)
	{
		caller = MemoryContextSwitchTo(overlay->context);
		find_behind_salt(overlay);
		MemoryContextSwitchTo(caller);
	}
	/* those that HBase sends in vain */
	if (read->limit > 0)
		read->limit += (uint64) htable_pending_count(overlay->pending);
	return htable_source_open(source->input, request);
}

/* ---- some of them at a time ---- */

/* The changed rows in the current memory context, in the order of the scan. */
typedef struct Gathered
{
	HtablePendingSeen *seen;
	int			n;
	int			max;
} Gathered;

static HtablePendingSeen *
room_for(Gathered *gathered, int more)
{
	if (gathered->n + more > gathered->max)
	{
		gathered->max = Max(gathered->n + more, 2 * gathered->max);
		gathered->seen = gathered->seen == NULL ? palloc(sizeof(HtablePendingSeen) * gathered->max) :
			repalloc_huge(gathered->seen, sizeof(HtablePendingSeen) * gathered->max);
	}
	return &gathered->seen[gathered->n];
}

static void
gather_key(const Overlay *overlay, rc_bytes key, Gathered *gathered)
{
	HtablePendingSeen *seen = room_for(gathered, 1);

	seen->key = key;
	if (htable_pending_get(overlay->pending, key, overlay->before, &seen->net))
		gathered->n++;
}

/* Goes on in a range; false: it has no more. */
static bool
gather_forward(Overlay *overlay, const rc_range *range, Gathered *gathered)
{
	int			most = overlay->wanted - gathered->n;
	HtablePendingSeen *seen = room_for(gathered, most);
	int			n = htable_pending_walk(overlay->pending, overlay->from, overlay->inclusive, overlay->before, most, seen);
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

/* Likewise from its end: all rows from a bound on, which is the next end. */
static bool
gather_backward(Overlay *overlay, const rc_range *range, Gathered *gathered)
{
	rc_bytes	end = overlay->to.len > 0 ? overlay->to : range->stop;
	MemoryContext caller = MemoryContextSwitchTo(overlay->context);
	rc_bytes	bound = htable_pending_bound(overlay->pending, end);
	bool		more = htable_bytes_compare(bound, range->start) > 0;
	rc_bytes	from = more ? bound : range->start;
	bool		inclusive = more || range->start_inclusive;
	int			first = gathered->n;
	bool		reached = false;

	MemoryContextSwitchTo(caller);
	while (!reached)
	{
		HtablePendingSeen *seen = room_for(gathered, LAST_BATCH);
		int			n = htable_pending_walk(overlay->pending, from, inclusive, overlay->before, LAST_BATCH, seen);

		int			kept = 0;

		while (kept < n && is_below_stop(range, seen[kept].key) &&
			   (overlay->to.len == 0 || htable_bytes_compare(seen[kept].key, overlay->to) < 0))
			kept++;
		gathered->n += kept;
		reached = kept < LAST_BATCH;
		if (!reached)
			from = gathered->seen[gathered->n - 1].key;
		inclusive = false;
	}
	for (int i = first, j = gathered->n - 1; i < j; i++, j--)
	{
		HtablePendingSeen swapped = gathered->seen[i];

		gathered->seen[i] = gathered->seen[j];
		gathered->seen[j] = swapped;
	}
	overlay->to = bound;
	return more;
}

static void
gather(Overlay *overlay, Gathered *gathered)
{
	while (overlay->next_key < overlay->nkeys && gathered->n < overlay->wanted)
		gather_key(overlay, overlay->keys[overlay->next_key++], gathered);
	while (overlay->keys == NULL && gathered->n < overlay->wanted && overlay->range >= 0 && overlay->range < overlay->nranges)
	{
		const rc_range *range = &overlay->ranges[overlay->range];
		bool		more = false;

		if (is_point(range))
			gather_key(overlay, range->start, gathered);
		else
			more = overlay->reversed ? gather_backward(overlay, range, gathered) : gather_forward(overlay, range, gathered);
		if (!more)
			begin_range(overlay, overlay->range + (overlay->reversed ? -1 : 1));
	}
}

/* Reads the next changed rows; false: there are no more. */
static bool
read_batch(Overlay *overlay)
{
	HtableScanDesc *desc = overlay->source.desc;
	Gathered	gathered = {NULL};
	MemoryContext caller;
	rc_bytes   *keys;
	rc_netrow **nets;

	MemoryContextReset(overlay->batch_context);
	caller = MemoryContextSwitchTo(overlay->batch_context);
	gather(overlay, &gathered);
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
	overlay->wanted = Min(overlay->wanted * 4, LAST_BATCH);
	MemoryContextSwitchTo(caller);
	return gathered.n > 0;
}

/* The next changed row that is there, which stays the next until it is taken. */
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

	if (overlay->past)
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
	cmp = changed == NULL ? -1 : overlay->stored == NULL ? 1 : compare_keys(&overlay->stored->key, &changed->key, overlay);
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

const HtableSourceOps htable_overlay_stage = {sizeof(Overlay),.begin = overlay_begin,.open = overlay_open,.next = overlay_next};
