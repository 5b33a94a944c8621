/*
 * lookup.c
 *		The stage that reads the rows for many outer rows of a join at once.
 *
 * For each outer row the conditions yield key ranges, as in a scan for that row alone.  The rows in the union of these
 * ranges are decoded and cached in key order, and each outer row gets the rows in its own ranges.
 *
 * With a secondary index the ranges are those of the index, and a row's position among them is computed from its
 * values.  This also works for uncommitted rows, and after a fallback to a table scan.
 *
 * If the rows exceed the memory limit of a hash table, the batch is retried with fewer outer rows.  The matches of a
 * single outer row are not cached, but read on demand.  So are those of large groups if the join may stop early, as for
 * EXISTS or LIMIT.  For EXISTS, the batch then goes on without the large group.
 */
#include "lookup.h"
#include "index.h"

#include "executor/executor.h"
#include "executor/nodeHash.h"
#include "miscadmin.h"
#include "utils/datum.h"
#include "utils/memutils.h"

/* Number of rows between checks of the memory limit. */
#define ROWS_BETWEEN_MEMORY_CHECKS	64

/* Matches per outer row from which EXISTS looks up each outer row alone: the first response of such a lookup. */
#define MAX_BATCHED_MATCHES_FOR_EXISTS	100

/* The same limit for the first batch of a join below a LIMIT, which may need only the first outer row. */
#define MAX_BATCHED_MATCHES_FOR_LIMIT	30

/* Number of successive reads that yield only a large group, after which the other outer rows are looked up alone. */
#define MAX_FRUITLESS_READS		5

/* A read after a large group may return this multiple of the rows that preceded the group. */
#define RESUMED_READ_GROWTH		4

/* A cached inner row, with the values of the decoded columns. */
typedef struct CachedInnerRow
{
	rc_bytes	key;			/* Unsalted row key; with a secondary index, the row's key in that index. */
	int			sequence;		/* Order of arrival, since one HBase row may yield several SQL rows. */
	ItemPointerData tid;		/* The row's ctid; set only if the statement changes the row. */
	Datum	   *values;
	bool	   *nulls;
} CachedInnerRow;

typedef struct LookupJoinStage
{
	HtableSource source;
	HtableOuterBatch *outer_batch;
	const HtablePlannedLookup *planned;

	/* Sequence number of the last batch that has had too many matches for a join that may stop early. */
	uint64		given_up_batch;

	int		   *columns;		/* The decoded columns, as attnum - 1. */
	int			ncolumns;

	/* Sequence number of the batch of outer rows whose matches are cached, for the outer rows [from, to). */
	uint64		batch;
	int			from;
	int			to;
	int			max_outer_rows;	/* Maximum number of outer rows for one read. */
	HtableRangeSet **ranges;	/* Key ranges of each outer row, starting at `from`; NULL if it is left out. */
	HtableRangeSet *skipped;	/* Keys in these ranges whose rows are not cached, or NULL. */

	MemoryContext context;		/* Memory of the cached rows and ranges. */
	MemoryContext row_context;	/* Memory for the row that is being read. */
	CachedInnerRow *rows;
	int			nrows;
	int			max_rows;

	/* Position among the matches of the current outer row. */
	const HtableRangeSet *current;	/* Key ranges of the outer row; NULL if its matches are not cached. */
	int			range;
	int			next;			/* Index of the next match in `rows`; -1 if it has yet to be searched. */
	MemoryContext run_context;	/* Memory for reading its skipped keys; that of the current execution. */
} LookupJoinStage;

static void
lookup_stage_begin(HtableSource *source)
{
	LookupJoinStage *lookup = (LookupJoinStage *) source;
	const HtableScanDesc *desc = source->desc;
	EState	   *estate = desc->node->ss.ps.state;
	int			param = desc->plan.lookup->param;
	int			member = -1;

	lookup->outer_batch = (HtableOuterBatch *) DatumGetPointer(estate->es_param_exec_vals[param].value);
	lookup->outer_batch->scans = lappend(lookup->outer_batch->scans, desc->node);
	lookup->planned = desc->plan.lookup;
	lookup->columns = palloc(sizeof(int) * Max(desc->mapping->natts, 1));
	while ((member = bms_next_member(desc->decoder->attnos, member)) >= 0)
		lookup->columns[lookup->ncolumns++] = member - 1;
	lookup->max_outer_rows = INT_MAX;
	lookup->context = AllocSetContextCreate(estate->es_query_cxt, "htable_fdw looked up rows", ALLOCSET_DEFAULT_SIZES);
	lookup->row_context = AllocSetContextCreate(estate->es_query_cxt, "htable_fdw looked up row",
												ALLOCSET_DEFAULT_SIZES);
}

/* ---- reading for a batch of outer rows ---- */

/* Copies a range set into a single allocation, since a batch has many sets. */
static HtableRangeSet *
copy_range_set(const HtableRangeSet *set)
{
	Size		size = sizeof(HtableRangeSet) + sizeof(HtableRange) * set->nranges;
	HtableRangeSet *copy;
	uint8_t    *bytes;

	for (int i = 0; i < set->nranges; i++)
	{
		size += set->ranges[i].lower.len;
		if (set->ranges[i].has_upper)
			size += set->ranges[i].upper.len;
	}
	copy = palloc_extended(size, MCXT_ALLOC_HUGE);
	copy->nranges = set->nranges;
	copy->ranges = (HtableRange *) (copy + 1);
	bytes = (uint8_t *) (copy->ranges + set->nranges);
	for (int i = 0; i < set->nranges; i++)
	{
		HtableRange *range = &copy->ranges[i];

		*range = set->ranges[i];
		range->lower.data = bytes;
		if (range->lower.len > 0)
			memcpy(bytes, set->ranges[i].lower.data, range->lower.len);
		bytes += range->lower.len;
		if (!range->has_upper)
			continue;
		range->upper.data = bytes;
		if (range->upper.len > 0)
			memcpy(bytes, set->ranges[i].upper.data, range->upper.len);
		bytes += range->upper.len;
	}
	return copy;
}

/* Returns the union of the table's or the index's key ranges for the outer rows [from, to).  Overwrites *values. */
static HtableRangeSet *
key_ranges_of_outer_batch(LookupJoinStage *lookup, const HtableValues *values, bool of_index, bool *gave_up)
{
	HtableScanDesc *desc = lookup->source.desc;
	const HtableOuterBatch *outer_batch = lookup->outer_batch;
	List	   *conds = desc->plan.key_conds;
	MemoryContext caller = MemoryContextSwitchTo(lookup->context);
	List	   *sets = NIL;

	lookup->ranges = palloc(sizeof(HtableRangeSet *) * (lookup->to - lookup->from));
	for (int row = lookup->from; row < lookup->to; row++)
	{
		Size		first = (Size) row * outer_batch->nvalues + lookup->planned->first_value;
		const HtableRangeSet *set;

		foreach_int(expr_index, lookup->planned->expr_indexes)
		{
			values->values[expr_index] = outer_batch->values[first];
			values->nulls[expr_index] = outer_batch->nulls[first++];
		}
		MemoryContextSwitchTo(lookup->row_context);
		if (of_index)
			set = htable_index_key_ranges_to_scan(desc, values);
		else
			set = htable_skip_scan_key_ranges(desc, values, htable_pushdown_ranges(conds, desc->mapping, values),
											  gave_up);
		MemoryContextSwitchTo(lookup->context);
		lookup->ranges[row - lookup->from] = copy_range_set(set);
		MemoryContextReset(lookup->row_context);
	}
	MemoryContextSwitchTo(caller);
	for (int i = 0; i < lookup->to - lookup->from; i++)
		sets = lappend(sets, lookup->ranges[i]);
	return htable_ranges_union(sets);
}

/* Caches a copy of the slot's row, in a single allocation. */
static void
cache_inner_row(LookupJoinStage *lookup, rc_bytes key, const TupleTableSlot *slot)
{
	TupleDesc	desc = slot->tts_tupleDescriptor;
	Size		size = (sizeof(Datum) + sizeof(bool)) * lookup->ncolumns + key.len;
	CachedInnerRow *row;
	char	   *to;

	if (lookup->nrows == lookup->max_rows)
	{
		lookup->max_rows = lookup->max_rows * 2 + 64;
		if (lookup->rows == NULL)
			lookup->rows = palloc(sizeof(CachedInnerRow) * lookup->max_rows);
		else
			lookup->rows = repalloc_huge(lookup->rows, sizeof(CachedInnerRow) * lookup->max_rows);
	}
	for (int i = 0; i < lookup->ncolumns; i++)
	{
		int			column = lookup->columns[i];
		Form_pg_attribute att = TupleDescAttr(desc, column);

		if (!slot->tts_isnull[column] && !att->attbyval)
			size += MAXALIGN(datumGetSize(slot->tts_values[column], false, att->attlen));
	}
	row = &lookup->rows[lookup->nrows];
	row->sequence = lookup->nrows++;
	row->tid = slot->tts_tid;
	row->values = palloc_extended(Max(size, 1), MCXT_ALLOC_HUGE);
	to = (char *) (row->values + lookup->ncolumns);
	for (int i = 0; i < lookup->ncolumns; i++)
	{
		int			column = lookup->columns[i];
		Form_pg_attribute att = TupleDescAttr(desc, column);
		Datum		value = slot->tts_values[column];

		row->values[i] = value;
		if (slot->tts_isnull[column] || att->attbyval)
			continue;
		size = datumGetSize(value, false, att->attlen);
		memcpy(to, DatumGetPointer(value), size);
		row->values[i] = PointerGetDatum(to);
		to += MAXALIGN(size);
	}
	row->nulls = (bool *) to;
	for (int i = 0; i < lookup->ncolumns; i++)
		row->nulls[i] = slot->tts_isnull[lookup->columns[i]];
	to += lookup->ncolumns;
	memcpy(to, key.data, key.len);
	row->key = (rc_bytes) {(const uint8_t *) to, key.len};
}

static int
compare_rows_by_key_and_arrival(const void *a, const void *b)
{
	const CachedInnerRow *x = a;
	const CachedInnerRow *y = b;
	int			cmp = htable_bytes_compare(x->key, y->key);

	return cmp != 0 ? cmp : x->sequence - y->sequence;
}

static bool
exceeds_hash_memory(const LookupJoinStage *lookup)
{
	return lookup->nrows % ROWS_BETWEEN_MEMORY_CHECKS == 0 && lookup->to - lookup->from > 1 &&
		MemoryContextMemAllocated(lookup->context, true) > get_hash_memory_limit();
}

/*
 * Sets *key to the key by which the slot's row is matched with the outer rows' key ranges: its row key, or its key in
 * the secondary index. Returns false if the row can match no outer row.
 */
static bool
compute_row_match_key(const HtableScanDesc *desc, const HtableRequest *request, const rc_row *row, rc_bytes *key)
{
	*key = htable_salt_skip(desc->mapping, row->key);
	return desc->index == NULL ||
		(htable_index_key_for_row(desc, desc->node->ss.ss_ScanTupleSlot, key) &&
		 htable_ranges_contain(request->entries, *key));
}

static bool
key_is_above_range(rc_bytes key, const HtableRange *range)
{
	int			cmp = range->has_upper ? htable_bytes_compare(key, range->upper) : -1;

	return cmp > 0 || (cmp == 0 && !range->upper_inclusive);
}

/* How a read for many outer rows has ended. */
typedef struct BatchRead
{
	bool		fits;			/* The memory was enough. */
	bool		is_cut_short;	/* The read may have been ended by max_rows. */
	rc_bytes	last;			/* If so, the last key or index entry from HBase; empty if it is unknown. */
} BatchRead;

/* Adds the rows of a request to the cache. */
static BatchRead
read_into_cache(LookupJoinStage *lookup, HtableRequest request)
{
	HtableScanDesc *desc = lookup->source.desc;
	HtableSourceRow row = {0};
	bool		fits = true;
	bool		more;
	uint64		rows_before = desc->counters.stats.rows;
	int			first = lookup->nrows;
	int			stored_end = first;

	more = htable_source_open(lookup->source.input, &request);
	/* The entries of an index have been read by now, and count only if they have reached the limit themselves. */
	if (!request.has_too_many)
		rows_before = desc->counters.stats.rows;
	while (more && fits)
	{
		MemoryContext caller = MemoryContextSwitchTo(lookup->row_context);
		rc_bytes	key;

		more = htable_source_next(lookup->source.input, &row);
		if (more && compute_row_match_key(desc, &request, row.cells, &key))
		{
			MemoryContextSwitchTo(lookup->context);
			cache_inner_row(lookup, key, desc->node->ss.ss_ScanTupleSlot);
			if (!row.recheck)
				stored_end = lookup->nrows;
		}
		MemoryContextSwitchTo(caller);
		MemoryContextReset(lookup->row_context);
		fits = !more || !exceeds_hash_memory(lookup);
	}
	htable_source_each(lookup->source.input, close, HTABLE_CLOSE_RUN);
	/* HBase's rows are counted, since the limit applies to them rather than to the rows that the decoder returns. */
	if (request.max_rows == 0 || desc->counters.stats.rows - rows_before < (uint64) request.max_rows)
		return (BatchRead) {fits && !request.has_too_many};
	/* Uncommitted rows go on beyond the last row from HBase. */
	lookup->nrows = stored_end;
	return (BatchRead) {fits, true, stored_end > first ? lookup->rows[stored_end - 1].key : request.last_entry};
}

/*
 * Makes a read in key order continue behind the group in which it was cut short, whose other keys are skipped.  Its
 * rows begin at lookup->rows[first].  Returns the number of those that precede the group.
 */
static int
resume_behind_group(LookupJoinStage *lookup, HtableRequest *request, rc_bytes last, int first)
{
	const HtableRangeSet *unread = htable_ranges_intersect(request->ranges, htable_ranges_compare(HTABLE_GT, last));
	const HtableRangeSet *group = htable_ranges_all();
	const HtableRange *range;
	int			end = lookup->nrows;

	for (int i = 0; i < lookup->to - lookup->from; i++)
	{
		if (htable_ranges_contain(lookup->ranges[i], last))
			group = htable_ranges_intersect(group, lookup->ranges[i]);
	}
	while (end > first && htable_ranges_contain(group, lookup->rows[end - 1].key))
		end--;
	for (range = group->ranges; key_is_above_range(last, range);)
		range++;
	group = &(HtableRangeSet) {1, unconstify(HtableRange *, range)};
	lookup->skipped = htable_ranges_union(list_make2(lookup->skipped, htable_ranges_intersect(unread, group)));
	if (range->has_upper)
	{
		HtableRangeSet *behind = htable_ranges_compare(range->upper_inclusive ? HTABLE_GT : HTABLE_GE, range->upper);

		request->ranges = htable_ranges_keys(htable_ranges_intersect(unread, behind));
	}
	else
		request->ranges = htable_ranges_none();
	return end - first;
}

/* Completes a read in key order that was cut short.  Returns false if the rows exceed the memory limit. */
static bool
read_behind_large_groups(LookupJoinStage *lookup, HtableRequest request, BatchRead read)
{
	MemoryContext caller;

	lookup->skipped = htable_ranges_none();
	for (int first = 0, fruitless = 0; read.is_cut_short && read.last.len > 0;)
	{
		int			small_rows = resume_behind_group(lookup, &request, read.last, first);

		fruitless = small_rows > 0 ? 0 : fruitless + 1;
		if (!read.fits || request.ranges->nranges == 0 || fruitless == MAX_FRUITLESS_READS)
			break;
		request.max_rows = HTABLE_READ_COST_IN_ROWS;
		if (first > 0)
			request.max_rows += (int64) RESUMED_READ_GROWTH * small_rows;
		first = lookup->nrows;
		read = read_into_cache(lookup, request);
	}
	if (read.is_cut_short)
		lookup->skipped = htable_ranges_union(list_make2(lookup->skipped, request.ranges));
	caller = MemoryContextSwitchTo(lookup->context);
	lookup->skipped = copy_range_set(lookup->skipped);
	MemoryContextSwitchTo(caller);
	return read.fits;
}

/* Repeats an unordered read without the outer rows at which it was cut short.  The attempts share one more max_rows. */
static BatchRead
read_without_large_groups(LookupJoinStage *lookup, HtableRequest request, BatchRead read)
{
	request.max_rows /= MAX_FRUITLESS_READS;
	for (int n = 0; n < MAX_FRUITLESS_READS && read.fits && read.last.len > 0; n++)
	{
		List	   *sets = list_make1(htable_ranges_none());

		for (int i = 0; i < lookup->to - lookup->from; i++)
		{
			if (lookup->ranges[i] != NULL && !htable_ranges_contain(lookup->ranges[i], read.last))
				sets = lappend(sets, lookup->ranges[i]);
			else
				lookup->ranges[i] = NULL;
		}
		/* A few outer rows are looked up alone as quickly. */
		if (list_length(sets) <= 2 * MAX_FRUITLESS_READS)
			break;
		if (request.entries != NULL)
			request.entries = htable_ranges_union(sets);
		else
			request.ranges = htable_ranges_union(sets);
		lookup->nrows = 0;
		read = read_into_cache(lookup, request);
	}
	return read;
}

/*
 * Reads and caches the matches of n outer rows, from the current one on.  Returns false if they exceed the memory
 * limit, or are far more than the join may need.
 */
static bool
cache_matches_of_outer_rows(LookupJoinStage *lookup, int n)
{
	HtableScanDesc *desc = lookup->source.desc;
	HtableRequest request = {.values = htable_request_evaluate_operands(desc)};
	HtableEarlyStop early_stop = lookup->planned->early_stop;
	BatchRead	read;

	/* A LIMIT that a whole batch has not satisfied is large enough for further batches. */
	if (early_stop == HTABLE_STOP_AT_LIMIT && lookup->outer_batch->batch == 1)
		request.max_rows = (int64) MAX_BATCHED_MATCHES_FOR_LIMIT * n;
	else if (early_stop == HTABLE_STOP_AT_MATCH)
		request.max_rows = (int64) MAX_BATCHED_MATCHES_FOR_EXISTS * n;
	MemoryContextReset(lookup->context);
	lookup->rows = NULL;
	lookup->skipped = NULL;
	lookup->nrows = lookup->max_rows = 0;
	lookup->batch = lookup->outer_batch->batch;
	lookup->from = lookup->outer_batch->current;
	lookup->to = lookup->from + n;
	request.ranges = key_ranges_of_outer_batch(lookup, &request.values, false, &request.gave_up);
	if (desc->index != NULL)
		request.entries = key_ranges_of_outer_batch(lookup, &request.values, true, NULL);
	read = read_into_cache(lookup, request);
	if (read.is_cut_short && early_stop == HTABLE_STOP_AT_MATCH)
	{
		bool		is_in_key_order = desc->index == NULL && desc->mapping->options->salt_buckets <= 1;

		if (is_in_key_order)
			read = (BatchRead) {read_behind_large_groups(lookup, request, read)};
		else
			read = read_without_large_groups(lookup, request, read);
	}
	if (read.is_cut_short && (read.fits || early_stop == HTABLE_STOP_AT_LIMIT))
		lookup->given_up_batch = lookup->batch;
	if (!read.fits || read.is_cut_short)
	{
		lookup->to = lookup->from;
		return false;
	}
	lookup->outer_batch->keys += n;
	lookup->outer_batch->reads++;
	if (lookup->nrows > 1)
		qsort(lookup->rows, lookup->nrows, sizeof(CachedInnerRow), compare_rows_by_key_and_arrival);
	return true;
}

/*
 * Caches the matches of the current outer row, if necessary and possible.  Returns false if they must be read for that
 * row alone.
 */
static bool
ensure_matches_are_cached(LookupJoinStage *lookup)
{
	HtableOuterBatch *outer_batch = lookup->outer_batch;

	if (lookup->batch == outer_batch->batch && outer_batch->current >= lookup->from &&
		outer_batch->current < lookup->to)
		return true;
	for (int n = Min(outer_batch->nrows - outer_batch->current, lookup->max_outer_rows);
		 n > 1 && lookup->given_up_batch != outer_batch->batch; n /= 4)
	{
		if (cache_matches_of_outer_rows(lookup, n))
		{
			lookup->max_outer_rows = n > INT_MAX / 2 ? INT_MAX : Max(lookup->max_outer_rows, n * 2);
			return true;
		}
		if (lookup->given_up_batch != outer_batch->batch)
			lookup->max_outer_rows = Max(n / 4, 1);
	}
	outer_batch->keys++;
	outer_batch->reads++;
	/* Later outer rows may have fewer matches, so try a batch again. */
	lookup->max_outer_rows = Max(lookup->max_outer_rows, 2);
	return false;
}

/* ---- rows of one outer row ---- */

static bool
lookup_stage_open(HtableSource *source, HtableRequest *request)
{
	LookupJoinStage *lookup = (LookupJoinStage *) source;

	if (ensure_matches_are_cached(lookup))
		lookup->current = lookup->ranges[lookup->outer_batch->current - lookup->from];
	else
		lookup->current = NULL;
	lookup->run_context = CurrentMemoryContext;
	lookup->range = 0;
	lookup->next = -1;
	return lookup->current != NULL || htable_source_open(source->input, request);
}

static int
first_cached_row_in_range(const LookupJoinStage *lookup, const HtableRange *range)
{
	return HTABLE_COUNT_BELOW(lookup->rows, lookup->nrows, CachedInnerRow, key, range->lower, !range->lower_inclusive);
}

static void
store_row_in_slot(const LookupJoinStage *lookup, const CachedInnerRow *row, TupleTableSlot *slot)
{
	ExecClearTuple(slot);
	memset(slot->tts_isnull, true, sizeof(bool) * slot->tts_tupleDescriptor->natts);
	for (int i = 0; i < lookup->ncolumns; i++)
	{
		slot->tts_values[lookup->columns[i]] = row->values[i];
		slot->tts_isnull[lookup->columns[i]] = row->nulls[i];
	}
	ExecStoreVirtualTuple(slot);
	slot->tts_tid = row->tid;
}

/* Opens the input for the current outer row's keys that the batch has skipped.  Returns false if there are none. */
static bool
open_skipped_keys(LookupJoinStage *lookup)
{
	MemoryContext caller = MemoryContextSwitchTo(lookup->run_context);
	HtableRequest request = {.ranges = htable_ranges_keys(htable_ranges_intersect(lookup->current, lookup->skipped))};

	if (request.ranges->nranges > 0 && htable_source_open(lookup->source.input, &request))
	{
		lookup->current = NULL;
		lookup->outer_batch->reads++;
	}
	MemoryContextSwitchTo(caller);
	return lookup->current == NULL;
}

static bool
lookup_stage_next_row(HtableSource *source, HtableSourceRow *row)
{
	LookupJoinStage *lookup = (LookupJoinStage *) source;
	const HtableRangeSet *ranges = lookup->current;

	if (ranges == NULL)
		return htable_source_next(source->input, row);
	for (; lookup->range < ranges->nranges; lookup->range++, lookup->next = -1)
	{
		const HtableRange *range = &ranges->ranges[lookup->range];

		if (lookup->next < 0)
			lookup->next = first_cached_row_in_range(lookup, range);
		if (lookup->next < lookup->nrows && !key_is_above_range(lookup->rows[lookup->next].key, range))
		{
			store_row_in_slot(lookup, &lookup->rows[lookup->next++], source->desc->node->ss.ss_ScanTupleSlot);
			return true;
		}
	}
	return lookup->skipped != NULL && open_skipped_keys(lookup) && htable_source_next(source->input, row);
}

const HtableSourceOps htable_lookup_stage = {
	sizeof(LookupJoinStage),.begin = lookup_stage_begin,.open = lookup_stage_open,.next = lookup_stage_next_row
};
