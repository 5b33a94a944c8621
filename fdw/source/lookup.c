/*
 * lookup.c
 *		The stage that reads the rows for many outer rows of a join at once.
 *
 * Of each outer row the conditions make ranges of keys, as they do when the scan reads
 * for it alone.  What the union of these ranges has is decoded and kept, sorted by
 * key, and each outer row gets the rows in its ranges.
 *
 * With a secondary index the ranges are the index's, and a row's values say where it belongs among them.
 * So that also works for uncommitted rows, and if the table is scanned after all.
 *
 * When that would not fit into the memory of a hash table, fewer outer rows are taken; the rows of one
 * are not kept at all, but read as they are wanted.
 */
#include "lookup.h"
#include "index.h"

#include "executor/executor.h"
#include "executor/nodeHash.h"
#include "miscadmin.h"
#include "utils/datum.h"
#include "utils/memutils.h"

/* So often (rows) memory is looked at. */
#define ROWS_BETWEEN_LOOKS	64

/* A row that was read; its values are those of the wanted columns. */
typedef struct BatchRow
{
	rc_bytes	key;			/* without the salt */
	int			place;			/* among those that came: one row of HBase may make several */
	ItemPointerData tid;		/* of rows that the statement changes */
	Datum	   *values;
	bool	   *nulls;
} BatchRow;

typedef struct Lookup
{
	HtableSource source;
	HtableAhead *ahead;
	int			first;
	List	   *places;

	int		   *columns;		/* wanted ones, from 0 */
	int			ncolumns;

	/* the outer rows whose rows are here */
	uint64		batch;
	int			from;
	int			to;
	int			most;			/* of them to take at a time */
	HtableRangeSet **ranges;	/* by outer row */

	MemoryContext context;		/* all that is kept */
	MemoryContext row_context;	/* a row that is being read */
	BatchRow   *rows;
	int			nrows;
	int			max_rows;

	/* where the current outer row is */
	const HtableRangeSet *current;	/* These are its ranges, or NULL if the input reads for it alone. */
	int			range;
	int			next;			/* -1: to be found */
} Lookup;

static void
lookup_begin(HtableSource *source)
{
	Lookup	   *lookup = (Lookup *) source;
	const HtableScanDesc *desc = source->desc;
	EState	   *estate = desc->node->ss.ps.state;
	List	   *planned = htable_plan_item(desc, HTABLE_PRIVATE_LOOKUP);
	int			param = intVal(list_nth(planned, HTABLE_LOOKUP_PARAM));
	int			member = -1;

	lookup->ahead = (HtableAhead *) DatumGetPointer(estate->es_param_exec_vals[param].value);
	lookup->ahead->scans = lappend(lookup->ahead->scans, desc->node);
	lookup->first = intVal(list_nth(planned, HTABLE_LOOKUP_FIRST));
	lookup->places = (List *) list_nth(planned, HTABLE_LOOKUP_PLACES);
	lookup->columns = palloc(sizeof(int) * Max(desc->mapping->natts, 1));
	while ((member = bms_next_member(desc->decoder->attnos, member)) >= 0)
		lookup->columns[lookup->ncolumns++] = member - 1;
	lookup->most = INT_MAX;
	lookup->context = AllocSetContextCreate(estate->es_query_cxt, "htable_fdw looked up rows", ALLOCSET_DEFAULT_SIZES);
	lookup->row_context = AllocSetContextCreate(estate->es_query_cxt, "htable_fdw looked up row",
												ALLOCSET_DEFAULT_SIZES);
}

/* ---- reading for many ---- */

/* A copy in one piece, since there are many. */
static HtableRangeSet *
keep_ranges(const HtableRangeSet *set)
{
	Size		size = sizeof(HtableRangeSet) + sizeof(HtableRange) * set->nranges;
	HtableRangeSet *copy;
	uint8_t    *bytes;

	for (int i = 0; i < set->nranges; i++)
		size += set->ranges[i].lower.len + (set->ranges[i].has_upper ? set->ranges[i].upper.len : 0);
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

/* Returns the union of the table's or the index's ranges of the outer rows that are read for.  It overwrites their values. */
static HtableRangeSet *
batch_ranges(Lookup *lookup, const HtableValues *values, bool of_index, bool *gave_up)
{
	HtableScanDesc *desc = lookup->source.desc;
	const HtableAhead *ahead = lookup->ahead;
	List	   *conds = htable_plan_item(desc, HTABLE_PRIVATE_KEY_CONDS);
	MemoryContext caller = MemoryContextSwitchTo(lookup->context);
	List	   *sets = NIL;

	lookup->ranges = palloc(sizeof(HtableRangeSet *) * (lookup->to - lookup->from));
	for (int row = lookup->from; row < lookup->to; row++)
	{
		Size		first = (Size) row * ahead->nvalues + lookup->first;
		const HtableRangeSet *set;
		ListCell   *lc;

		foreach(lc, lookup->places)
		{
			values->values[lfirst_int(lc)] = ahead->values[first];
			values->nulls[lfirst_int(lc)] = ahead->nulls[first++];
		}
		MemoryContextSwitchTo(lookup->row_context);
		set = of_index ? htable_index_ranges(desc, values) :
			htable_skip_ranges(desc, values, htable_pushdown_ranges(conds, desc->mapping, values), gave_up);
		MemoryContextSwitchTo(lookup->context);
		lookup->ranges[row - lookup->from] = keep_ranges(set);
		MemoryContextReset(lookup->row_context);
	}
	MemoryContextSwitchTo(caller);
	for (int i = 0; i < lookup->to - lookup->from; i++)
		sets = lappend(sets, lookup->ranges[i]);
	return htable_ranges_union(sets);
}

/* Copies the row that is in the slot, in one piece too. */
static void
keep_row(Lookup *lookup, rc_bytes key, const TupleTableSlot *slot)
{
	TupleDesc	desc = slot->tts_tupleDescriptor;
	Size		size = (sizeof(Datum) + sizeof(bool)) * lookup->ncolumns + key.len;
	BatchRow   *row;
	char	   *to;

	if (lookup->nrows == lookup->max_rows)
	{
		lookup->max_rows = lookup->max_rows * 2 + 64;
		lookup->rows = lookup->rows == NULL ? palloc(sizeof(BatchRow) * lookup->max_rows) :
			repalloc_huge(lookup->rows, sizeof(BatchRow) * lookup->max_rows);
	}
	for (int i = 0; i < lookup->ncolumns; i++)
	{
		int			column = lookup->columns[i];
		Form_pg_attribute att = TupleDescAttr(desc, column);

		if (!slot->tts_isnull[column] && !att->attbyval)
			size += MAXALIGN(datumGetSize(slot->tts_values[column], false, att->attlen));
	}
	row = &lookup->rows[lookup->nrows];
	row->place = lookup->nrows++;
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
compare_rows(const void *a, const void *b)
{
	const BatchRow *x = a;
	const BatchRow *y = b;
	int			cmp = htable_bytes_compare(x->key, y->key);

	return cmp != 0 ? cmp : x->place - y->place;
}

static bool
is_too_much(const Lookup *lookup)
{
	return lookup->nrows % ROWS_BETWEEN_LOOKS == 0 && lookup->to - lookup->from > 1 &&
		MemoryContextMemAllocated(lookup->context, true) > get_hash_memory_limit();
}

/* Finds where the row in the slot lies among the ranges of the outer rows; false: in none of them. */
static bool
find_position(const HtableScanDesc *desc, const HtableRequest *request, const rc_row *row, rc_bytes *key)
{
	*key = htable_salt_skip(desc->mapping, row->key);
	return desc->index == NULL ||
		(htable_index_position(desc, desc->node->ss.ss_ScanTupleSlot, key) && htable_ranges_contain(request->entries, *key));
}

/* Reads for so many outer rows from the current one on; false: there is too much of it. */
static bool
read_for(Lookup *lookup, int n)
{
	HtableScanDesc *desc = lookup->source.desc;
	HtableRequest request = {.values = htable_request_values(desc)};
	HtableSourceRow row = {0};
	bool		fits = true;

	MemoryContextReset(lookup->context);
	lookup->rows = NULL;
	lookup->nrows = lookup->max_rows = 0;
	lookup->batch = lookup->ahead->batch;
	lookup->from = lookup->ahead->current;
	lookup->to = lookup->from + n;
	request.ranges = batch_ranges(lookup, &request.values, false, &request.gave_up);
	if (desc->index != NULL)
		request.entries = batch_ranges(lookup, &request.values, true, NULL);
	for (bool more = htable_source_open(lookup->source.input, &request); more && fits;)
	{
		MemoryContext caller = MemoryContextSwitchTo(lookup->row_context);
		rc_bytes	key;

		more = htable_source_next(lookup->source.input, &row);
		if (more && find_position(desc, &request, row.cells, &key))
		{
			MemoryContextSwitchTo(lookup->context);
			keep_row(lookup, key, desc->node->ss.ss_ScanTupleSlot);
		}
		MemoryContextSwitchTo(caller);
		MemoryContextReset(lookup->row_context);
		fits = !more || !is_too_much(lookup);
	}
	htable_source_each(lookup->source.input, close, HTABLE_CLOSE_RUN);
	if (!fits || request.has_too_many)
	{
		lookup->to = lookup->from;
		return false;
	}
	lookup->ahead->keys += n;
	lookup->ahead->reads++;
	if (lookup->nrows > 1)
		qsort(lookup->rows, lookup->nrows, sizeof(BatchRow), compare_rows);
	return true;
}

/* Are the rows of the current outer row here, perhaps because they are read now? */
static bool
has_rows(Lookup *lookup)
{
	HtableAhead *ahead = lookup->ahead;

	if (lookup->batch == ahead->batch && ahead->current >= lookup->from && ahead->current < lookup->to)
		return true;
	for (int n = Min(ahead->nrows - ahead->current, lookup->most); n > 1; n /= 4)
	{
		if (read_for(lookup, n))
		{
			lookup->most = n > INT_MAX / 2 ? INT_MAX : Max(lookup->most, n * 2);
			return true;
		}
		lookup->most = Max(n / 4, 1);
	}
	ahead->keys++;
	ahead->reads++;
	/* those of the next ones may be fewer */
	lookup->most = Max(lookup->most, 2);
	return false;
}

/* ---- rows of one outer row ---- */

static bool
lookup_open(HtableSource *source, HtableRequest *request)
{
	Lookup	   *lookup = (Lookup *) source;

	lookup->current = has_rows(lookup) ? lookup->ranges[lookup->ahead->current - lookup->from] : NULL;
	lookup->range = 0;
	lookup->next = -1;
	return lookup->current != NULL || htable_source_open(source->input, request);
}

static bool
is_behind(rc_bytes key, const HtableRange *range)
{
	int			cmp = range->has_upper ? htable_bytes_compare(key, range->upper) : -1;

	return cmp > 0 || (cmp == 0 && !range->upper_inclusive);
}

static int
first_of(const Lookup *lookup, const HtableRange *range)
{
	return HTABLE_COUNT_BELOW(lookup->rows, lookup->nrows, BatchRow, key, range->lower, !range->lower_inclusive);
}

static void
show_row(const Lookup *lookup, const BatchRow *row, TupleTableSlot *slot)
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

static bool
lookup_next(HtableSource *source, HtableSourceRow *row)
{
	Lookup	   *lookup = (Lookup *) source;
	const HtableRangeSet *ranges = lookup->current;

	if (ranges == NULL)
		return htable_source_next(source->input, row);
	for (; lookup->range < ranges->nranges; lookup->range++, lookup->next = -1)
	{
		const HtableRange *range = &ranges->ranges[lookup->range];

		if (lookup->next < 0)
			lookup->next = first_of(lookup, range);
		if (lookup->next < lookup->nrows && !is_behind(lookup->rows[lookup->next].key, range))
		{
			show_row(lookup, &lookup->rows[lookup->next++], source->desc->node->ss.ss_ScanTupleSlot);
			return true;
		}
	}
	return false;
}

const HtableSourceOps htable_lookup_stage = {sizeof(Lookup),.begin = lookup_begin,.open = lookup_open,.next = lookup_next};
