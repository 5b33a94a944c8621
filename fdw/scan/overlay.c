/*
 * overlay.c
 *		Changes that wait for COMMIT, in the rows of a scan.
 *
 * HBase's stream runs as planned, with its filter, and loses the rows that the
 * transaction has changed.  Those are read whole by their keys, some at a time, and
 * come with their changes where they belong in the order of keys.  HBase has not
 * tested what they have by now, so the plan's conditions are tested here.
 *
 * A row that the transaction has inserted, or replaced, is not read at all.
 */
#include "scan.h"

#include "access/sysattr.h"
#include "catalog/pg_class.h"
#include "executor/executor.h"
#include "optimizer/optimizer.h"
#include "utils/memutils.h"

/* Changed rows that are read at a time: few at first, since a LIMIT may need no more. */
#define FIRST_BATCH		16
#define LAST_BATCH		512

struct HtableOverlay
{
	HtablePending *pending;
	CommandId	before;			/* the scan sees changes of commands before this one */
	ForeignScanState *node;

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
	bool		kept;			/* the fetch gives rows that have been through the overlay before */
	int64		time_from;		/* shapes versions and cells: of the cells that are read */

	/* changed rows that have been read */
	MemoryContext batch_context;
	rc_row	   *batch;
	int			nbatch;
	int			next;
	int			wanted;

	const rc_row *stored;		/* HBase's next row; NULL: not asked for, or there is none */
	bool		ended;
	bool		is_changed;		/* the current row */
};

/* ---- rows with their changes ---- */

/* A row that is read. */
typedef struct AskedRow
{
	rc_bytes	key;
	rc_row	   *row;
} AskedRow;

/* A copy whose cells' names lie side by side, as those of rows that are read. */
static void
copy_row(void *ctx, int place, const rc_row *row)
{
	rc_cell    *cells = palloc_extended(sizeof(rc_cell) * row->ncells, MCXT_ALLOC_HUGE);
	rc_row	   *copy = ((AskedRow *) ctx)[place].row;

	for (size_t i = 0; i < row->ncells; i++)
	{
		const rc_cell *cell = &row->cells[i];
		size_t		names = cell->family.len + cell->qualifier.len;
		uint8_t    *bytes = palloc_extended(names + cell->value.len + 1, MCXT_ALLOC_HUGE);

		memcpy(bytes, cell->family.data, cell->family.len);
		if (cell->qualifier.len > 0)
			memcpy(bytes + cell->family.len, cell->qualifier.data, cell->qualifier.len);
		if (cell->value.len > 0)
			memcpy(bytes + names, cell->value.data, cell->value.len);
		cells[i] = *cell;
		cells[i].family.data = bytes;
		cells[i].qualifier.data = bytes + cell->family.len;
		cells[i].value.data = bytes + names;
	}
	copy->cells = cells;
	copy->ncells = row->ncells;
}

static int
compare_asked(const void *a, const void *b)
{
	return htable_bytes_compare(((const AskedRow *) a)->key, ((const AskedRow *) b)->key);
}

/* Without single versions a net change needs no more than the shape shows.  The option row_ttl needs those of the marker. */
static int
versions_needed(const HtableMapping *mapping, rc_netrow *const *nets, int n)
{
	for (int i = 0; i < n; i++)
	{
		if (nets[i] != NULL && nets[i]->nversions > 0)
			return RC_ALL_VERSIONS;
	}
	return mapping->row_ttl > 0 ? RC_ALL_VERSIONS : mapping->max_versions;
}

static void
show(const HtableMapping *mapping, const rc_netrow *net, const rc_row *stored, const rc_net_families *families,
	 int64 time_from, rc_row *shown)
{
	if (mapping->row_ttl > 0)
		htable_arena_check(rc_netrow_show_versions(&htable_arena, net, stored, families, SIZE_MAX, 0, PG_INT64_MAX, shown));
	else if (mapping->options->shape == HTABLE_SHAPE_ROW)
		htable_arena_check(rc_netrow_show(&htable_arena, net, stored, families, shown));
	else
		htable_arena_check(rc_netrow_show_versions(&htable_arena, net, stored, families, (size_t) mapping->max_versions,
												   time_from, PG_INT64_MAX, shown));
}

/* What HBase has of rows, but for those whose changes say all, with their changes (NULL: none). */
static rc_row *
read_changed(HtableConnection *connection, const HtableMapping *mapping, const rc_bytes *keys,
			 rc_netrow *const *nets, int n, int64 time_from, rc_scanner_stats *total)
{
	rc_net_families families = htable_declared_families(mapping);
	rc_row	   *rows = palloc0(sizeof(rc_row) * Max(n, 1));
	AskedRow   *asked = palloc(sizeof(AskedRow) * Max(n, 1));
	rc_bytes   *asked_keys = palloc(sizeof(rc_bytes) * Max(n, 1));
	HtableGet	get = {
		.connection = connection,
		.table_name = mapping->table_name,
		.families = mapping->families,
		.nfamilies = mapping->nfamilies,
		.keys = asked_keys,
		.max_versions = versions_needed(mapping, nets, n),
		.cache_blocks = mapping->options->cache_blocks,
		.options = mapping->options,
		.take = copy_row,
		.ctx = asked
	};

	for (int i = 0; i < n; i++)
	{
		rows[i].key = keys[i];
		if (nets[i] == NULL || !rc_netrow_covers(nets[i], &families))
			asked[get.nkeys++] = (AskedRow) {keys[i], &rows[i]};
	}
	qsort(asked, get.nkeys, sizeof(AskedRow), compare_asked);
	for (int i = 0; i < get.nkeys; i++)
		asked_keys[i] = asked[i].key;
	htable_rows_get(&get, total);
	for (int i = 0; i < n; i++)
	{
		rc_row		stored = rows[i];

		if (nets[i] != NULL)
			show(mapping, nets[i], stored.ncells > 0 ? &stored : NULL, &families, time_from, &rows[i]);
		if (mapping->row_ttl == 0)
			continue;
		htable_row_keep_marker_versions(mapping, &rows[i]);
		if (htable_row_has_ended(mapping, &rows[i], htable_row_now(PG_INT64_MAX)))
			rows[i].ncells = 0;
	}
	return rows;
}

rc_row *
htable_rows_seen(HtableConnection *connection, const HtableMapping *mapping, const HtablePending *pending,
				 CommandId before, const rc_bytes *keys, int n, rc_scanner_stats *total)
{
	rc_netrow **nets = palloc0(sizeof(rc_netrow *) * Max(n, 1));

	for (int i = 0; i < n && pending != NULL; i++)
	{
		rc_netrow  *net = palloc(sizeof(rc_netrow));

		if (htable_pending_get(pending, keys[i], before, net))
			nets[i] = net;
	}
	return read_changed(connection, mapping, keys, nets, n, 0, total);
}

/* ---- begin ---- */

HtableOverlay *
htable_overlay_make(ForeignScanState *node, const HtableMapping *mapping)
{
	EState	   *estate = node->ss.ps.state;
	HtablePending *pending = htable_pending_find(mapping->serverid, mapping->table_name);
	HtableOverlay *overlay;

	if (likely(pending == NULL) || estate->es_snapshot == NULL)
		return NULL;
	overlay = palloc0(sizeof(HtableOverlay));
	overlay->pending = pending;
	overlay->before = estate->es_snapshot->curcid;
	overlay->node = node;
	overlay->context = AllocSetContextCreate(estate->es_query_cxt, "htable_fdw changed rows", ALLOCSET_DEFAULT_SIZES);
	overlay->batch_context = AllocSetContextCreate(estate->es_query_cxt, "htable_fdw changed rows that are read",
												   ALLOCSET_DEFAULT_SIZES);
	return overlay;
}

List *
htable_overlay_columns(const HtableOverlay *overlay, List *attnos)
{
	const ForeignScan *plan = (const ForeignScan *) overlay->node->ss.ps.plan;
	Relation	rel = overlay->node->ss.ss_currentRelation;
	Bitmapset  *offsets = NULL;
	int			member = -1;

	attnos = list_copy(attnos);
	pull_varattnos((Node *) plan->fdw_recheck_quals, plan->scan.scanrelid, &offsets);
	while ((member = bms_next_member(offsets, member)) >= 0)
	{
		int			attno = member + FirstLowInvalidHeapAttributeNumber;

		if (attno > 0)
			attnos = list_append_unique_int(attnos, attno);
		for (int i = 1; attno == 0 && i <= RelationGetNumberOfAttributes(rel); i++)
			attnos = list_append_unique_int(attnos, i);
	}
	return attnos;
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
ordered_part(const HtableOverlay *overlay, rc_bytes key)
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
begin_range(HtableOverlay *overlay, int range)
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
find_behind_salt(HtableOverlay *overlay)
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
			int			low = 0;
			int			high = overlay->nranges;

			/* the last range that begins at the key or before */
			while (low < high)
			{
				int			middle = low + (high - low) / 2;

				if (htable_bytes_compare(overlay->ranges[middle].start, key) <= 0)
					low = middle + 1;
				else
					high = middle;
			}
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

void
htable_overlay_open(HtableScan *scan, rc_read *read)
{
	HtableOverlay *overlay = scan->overlay;
	MemoryContext caller;

	overlay->past = scan->as_of.time_to != PG_INT64_MAX || read->raw;
	overlay->time_from = read->time_from;
	overlay->is_changed = overlay->kept = false;
	if (overlay->past)
		return;
	MemoryContextReset(overlay->context);
	/* rows of HBase are looked up among the changes, which is quick in their order */
	read->any_order = read->any_order && htable_pending_count(overlay->pending) < LAST_BATCH;
	overlay->ranges = read->ranges;
	overlay->nranges = (int) read->nranges;
	overlay->keys = NULL;
	overlay->nkeys = overlay->next_key = 0;
	overlay->salt = read->salt_buckets > 0 || (read->as_listed && scan->mapping->options->salt_buckets > 0) ? 1 : 0;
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
}

/* Any kept row may be a changed one, so the conditions are tested on all of them. */
void
htable_overlay_open_kept(HtableOverlay *overlay)
{
	overlay->kept = true;
	overlay->is_changed = !overlay->past;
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
gather_key(const HtableOverlay *overlay, rc_bytes key, Gathered *gathered)
{
	HtablePendingSeen *seen = room_for(gathered, 1);

	seen->key = key;
	if (htable_pending_get(overlay->pending, key, overlay->before, &seen->net))
		gathered->n++;
}

/* Goes on in a range; false: it has no more. */
static bool
gather_forward(HtableOverlay *overlay, const rc_range *range, Gathered *gathered)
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
gather_backward(HtableOverlay *overlay, const rc_range *range, Gathered *gathered)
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
gather(HtableOverlay *overlay, Gathered *gathered)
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
read_batch(HtableScan *scan)
{
	HtableOverlay *overlay = scan->overlay;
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
	overlay->batch = read_changed(scan->fetch.connection, scan->mapping, keys, nets, gathered.n, overlay->time_from,
								  &scan->fetch.total);
	overlay->nbatch = gathered.n;
	overlay->next = 0;
	overlay->wanted = Min(overlay->wanted * 4, LAST_BATCH);
	MemoryContextSwitchTo(caller);
	return gathered.n > 0;
}

/* The next changed row that is there, which stays the next until it is taken. */
static const rc_row *
next_changed(HtableScan *scan)
{
	HtableOverlay *overlay = scan->overlay;

	for (;;)
	{
		while (overlay->next < overlay->nbatch && overlay->batch[overlay->next].ncells == 0)
			overlay->next++;
		if (overlay->next < overlay->nbatch)
			return &overlay->batch[overlay->next];
		if (!read_batch(scan))
			return NULL;
	}
}

bool
htable_overlay_hides(const HtableOverlay *overlay, rc_bytes key)
{
	return htable_pending_has(overlay->pending, key, overlay->before);
}

/* HBase's next row that has not changed; NULL also as long as it is awaited. */
static const rc_row *
next_stored(HtableScan *scan)
{
	HtableOverlay *overlay = scan->overlay;

	while (overlay->stored == NULL && !overlay->ended)
	{
		const rc_row *row = htable_fetch_next(&scan->fetch);

		if (row == NULL && scan->fetch.awaited != NULL)
			return NULL;
		if (row == NULL)
			overlay->ended = true;
		else if (!htable_overlay_hides(overlay, row->key))
			overlay->stored = row;
	}
	return overlay->stored;
}

const rc_row *
htable_overlay_next(HtableScan *scan)
{
	HtableOverlay *overlay = scan->overlay;
	const rc_row *stored;
	const rc_row *changed;
	int			cmp;

	if (overlay->past || overlay->kept)
		return htable_fetch_next(&scan->fetch);
	stored = next_stored(scan);
	if (stored == NULL && !overlay->ended)
		return NULL;
	changed = stored != NULL && overlay->any_order ? NULL : next_changed(scan);
	cmp = changed == NULL ? -1 : stored == NULL ? 1 : compare_keys(&stored->key, &changed->key, overlay);
	if (overlay->reversed && stored != NULL && changed != NULL)
		cmp = -cmp;
	overlay->is_changed = cmp > 0;
	if (overlay->is_changed)
	{
		overlay->next++;
		return changed;
	}
	overlay->stored = NULL;
	return stored;
}

bool
htable_overlay_passes(HtableScan *scan, TupleTableSlot *slot)
{
	ForeignScanState *node = scan->overlay->node;
	ExprContext *econtext = node->ss.ps.ps_ExprContext;
	ItemPointerData tid = slot->tts_tid;
	bool		passes;

	if (!scan->overlay->is_changed || node->fdw_recheck_quals == NULL)
		return true;
	ExecStoreVirtualTuple(slot);
	econtext->ecxt_scantuple = slot;
	passes = ExecQual(node->fdw_recheck_quals, econtext);
	/* its values stay, for who stores it for good */
	ExecClearTuple(slot);
	slot->tts_tid = tid;
	return passes;
}
