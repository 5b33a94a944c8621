/*
 * index_batches.c
 *		The stage that reads a secondary index in growing batches, for a query that needs only its first rows.
 *
 * For ORDER BY with LIMIT, the batches follow the order of the index.  The stage sorts each batch by the current values
 * of its rows, and returns those that no unread entry could precede.  The others, such as the rows of stale entries and
 * uncommitted changes, join the next batch.  So the stages below may turn to another index or to the table in any
 * batch, and return all rows.  plan/index_order.c deals with a row that a concurrent update has moved ahead.
 *
 * If IN fixes the columns before the order, each value is a stream of entries, and the streams take turns.
 *
 * A row may come in several batches, and is returned only the first time.
 */
#include "index.h"

#include "catalog/pg_type.h"
#include "executor/executor.h"
#include "miscadmin.h"
#include "utils/memutils.h"
#include "utils/tuplesort.h"

/* Minimum entries of the first batch if the query has no order, as many as in a scan's first response. */
#define FIRST_BATCH_ENTRIES		100

/* Entries that the first batch has beyond the wanted rows, to show where the last row's ties end. */
#define SPARE_ENTRIES			2

/* Beyond a short read, reverse batches get this fraction of the entries, since each step backward costs many rows. */
#define REVERSE_BUDGET_DIVISOR	8

/* The entries that share the key parts before the order. */
typedef struct EntryStream
{
	const HtableRangeSet *head; /* All keys with these parts; NULL if nothing needs them. */
	/* The keys to read in two sections, one after the other; see HtablePlannedBatches.wrap_byte. */
	HtableRangeSet *sections[2];
	int			section;
	HtableRangeSet *unread;		/* The keys of the current section that follow the stream's last batch. */
} EntryStream;

typedef struct IndexBatchStage
{
	HtableSource source;
	TupleTableSlot *sorted_slot;	/* The scan's columns, and then the row's ctid, which a locking clause needs. */
	TupleTableSlot *unsorted_slot;
	MemoryContext batch_context;

	/* State of the current execution of the scan, which ends with a rescan. */
	MemoryContext run_context;
	HtableValues values;
	HtableIndexBatch batch;
	bool		is_open;		/* The input is reading a batch. */
	EntryStream streams[HTABLE_MAX_MERGED_LISTS];
	int			nstreams;
	int			stream;			/* The stream of the last batch. */
	bool		is_cut;			/* The limit has ended a batch since the first stream's turn. */
	Bitmapset  *sorted_parts;	/* The key parts of the index up to the last sort key; NULL if there is no order. */
	int64		bound;			/* The most rows that the query takes; 0 if that is not known. */
	Tuplesortstate *collected;	/* Rows for the next sort; NULL if there is no order. */
	Tuplesortstate *sorted;		/* The rows of the last sort; NULL while a batch is being read. */
	int64		sorted_left;	/* Rows that may still be taken from it; a bounded sort forbids more. */

	/* Row keys of the rows that have been returned or collected.  Those of earlier batches are sorted. */
	rc_bytes   *returned;
	size_t		nreturned;
	size_t		nsorted;
	size_t		capacity;
} IndexBatchStage;

static const HtablePlannedBatches *
planned_batches(const IndexBatchStage *stage)
{
	return stage->source.desc->plan.index_batches;
}

/* Returns all keys that share the parts before the order with this one, or NULL. */
static const HtableRangeSet *
head_of_key(const IndexBatchStage *stage, rc_bytes key)
{
	const HtableMapping *entries = stage->source.desc->index->entries;
	int			fixed_parts = planned_batches(stage)->fixed_parts;

	if (fixed_parts == 0)
		return htable_ranges_prefix(entries->key_prefix);
	return htable_pushdown_head(entries, key, fixed_parts);
}

static void
add_stream(IndexBatchStage *stage, const HtableRangeSet *head, HtableRangeSet *ranges)
{
	EntryStream *stream = &stage->streams[stage->nstreams++];
	uint8_t		wrap_byte = planned_batches(stage)->wrap_byte;
	bool		reversed = stage->batch.reversed;

	*stream = (EntryStream) {head, {ranges, htable_ranges_none()}};
	if (wrap_byte != 0 && head != NULL)
	{
		rc_bytes	first = htable_bytes_join(head->ranges->lower, (rc_bytes) {&wrap_byte, 1});

		stream->sections[reversed] = htable_ranges_intersect(ranges, htable_ranges_compare(HTABLE_GE, first));
		stream->sections[!reversed] = htable_ranges_intersect(ranges, htable_ranges_compare(HTABLE_LT, first));
	}
	stream->unread = stream->sections[0];
}

/* Returns false if the ranges have too many values in the parts that precede the order. */
static bool
divide_into_streams(IndexBatchStage *stage, HtableRangeSet *ranges)
{
	bool		merges = planned_batches(stage)->merges;
	int			max_streams = merges ? HTABLE_MAX_MERGED_LISTS : 1;

	if (ranges->nranges == 0 || (!merges && planned_batches(stage)->wrap_byte == 0))
	{
		add_stream(stage, NULL, ranges);
		return true;
	}
	while (ranges->nranges > 0)
	{
		const HtableRangeSet *head = head_of_key(stage, ranges->ranges->lower);

		if (head == NULL || stage->nstreams == max_streams)
			return false;
		add_stream(stage, head, htable_ranges_intersect(ranges, head));
		if (htable_ranges_end(head).len == 0)
			break;
		ranges = htable_ranges_intersect(ranges, htable_ranges_compare(HTABLE_GE, htable_ranges_end(head)));
	}
	return true;
}

static bool
stream_has_ended(const EntryStream *stream)
{
	return stream->unread->nranges == 0 && (stream->section == 1 || stream->sections[1]->nranges == 0);
}

/* Returns the stream whose turn it is.  The batches grow when all have had theirs, unless only sections have ended. */
static EntryStream *
next_stream(IndexBatchStage *stage)
{
	Assert(stage->nstreams > 0);
	for (int i = 0; i == 0 || (i < stage->nstreams && stream_has_ended(&stage->streams[stage->stream])); i++)
	{
		if ((stage->stream = (stage->stream + 1) % stage->nstreams) > 0)
			continue;
		if (stage->is_cut)
			stage->batch.limit *= HTABLE_INDEX_LIMIT_GROWTH;
		stage->is_cut = false;
	}
	return &stage->streams[stage->stream];
}

/* Opens the input for the next batch, or for all rows if the batches would grow too large.  Returns the key ranges. */
static int
open_next_batch(IndexBatchStage *stage)
{
	HtableIndexBatch *batch = &stage->batch;
	HtableTrial *trial = stage->source.desc->trial;
	EntryStream *stream = next_stream(stage);
	HtableRequest request = {.values = stage->values};
	MemoryContext caller = MemoryContextSwitchTo(stage->batch_context);
	int64		max_entries = htable_index_max_entries(stage->source.desc);

	if (batch->reversed && batch->is_partial && batch->limit > HTABLE_SHORT_READ &&
		stage->source.desc->plan.index->max_entries > 0)
		max_entries /= REVERSE_BUDGET_DIVISOR;
	MemoryContextReset(stage->batch_context);
	qsort(stage->returned, stage->nreturned, sizeof(rc_bytes), htable_bytes_order);
	stage->nsorted = stage->nreturned;
	if (stream->unread->nranges == 0 && stream->section == 0)
		stream->unread = stream->sections[++stream->section];
	batch->ranges = stream->unread;
	batch->is_partial = false;
	if (batch->limit <= max_entries && MemoryContextMemAllocated(stage->run_context, false) / 1024 <= (Size) work_mem)
		request.batch = batch;
	/* A trial must not fall back to the table.  With long keys, half of max_entries may fill work_mem. */
	if (trial != NULL && (request.batch == NULL || batch->limit > Min(trial->rows_left, max_entries / 2)))
		trial->rows_left = -1;
	stage->is_open = (trial == NULL || !htable_trial_has_failed(trial)) &&
		htable_source_open(stage->source.input, &request);
	MemoryContextSwitchTo(stage->run_context);
	if (batch->is_partial && batch->last_entry.len == 0)
		stream->unread = htable_ranges_none();
	else if (batch->is_partial)
	{
		HtableRangeSet *beyond = htable_ranges_compare(batch->reversed ? HTABLE_LT : HTABLE_GT,
													   htable_bytes_copy(batch->last_entry));

		stream->unread = htable_ranges_intersect(stream->unread, beyond);
		stage->is_cut = true;
	}
	MemoryContextSwitchTo(caller);
	return request.nranges;
}

/* Returns NULL if the plan promises no order. */
static Tuplesortstate *
begin_sort(const IndexBatchStage *stage)
{
	const HtablePlannedSortKeys *keys = &planned_batches(stage)->sort_keys;
	MemoryContext caller;
	Tuplesortstate *sort;

	if (keys->n == 0)
		return NULL;
	caller = MemoryContextSwitchTo(stage->run_context);
	sort = tuplesort_begin_heap(stage->sorted_slot->tts_tupleDescriptor, keys->n, keys->columns, keys->operators,
								keys->collations, keys->nulls_first, work_mem, NULL, TUPLESORT_ALLOWBOUNDED);
	if (stage->bound > 0)
		tuplesort_set_bound(sort, stage->bound);
	MemoryContextSwitchTo(caller);
	return sort;
}

static void
index_batches_begin(HtableSource *source)
{
	ScanState  *scan = &source->desc->node->ss;
	TupleDesc	columns = scan->ss_ScanTupleSlot->tts_tupleDescriptor;
	TupleDesc	sorted = CreateTemplateTupleDesc(columns->natts + 1);

	for (int i = 1; i <= columns->natts; i++)
		TupleDescCopyEntry(sorted, i, columns, i);
	TupleDescInitEntry(sorted, sorted->natts, "ctid", TIDOID, -1, 0);
	compat_finish_tuple_desc(sorted);
	((IndexBatchStage *) source)->sorted_slot = ExecInitExtraTupleSlot(scan->ps.state, sorted, &TTSOpsMinimalTuple);
	((IndexBatchStage *) source)->unsorted_slot = ExecInitExtraTupleSlot(scan->ps.state, sorted, &TTSOpsVirtual);
}

static void
collect_row(IndexBatchStage *stage, TupleTableSlot *row)
{
	TupleTableSlot *slot = ExecClearTuple(stage->unsorted_slot);
	int			natts = row->tts_tupleDescriptor->natts;

	slot_getallattrs(row);
	memcpy(slot->tts_values, row->tts_values, sizeof(Datum) * natts);
	memcpy(slot->tts_isnull, row->tts_isnull, sizeof(bool) * natts);
	slot->tts_values[natts] = PointerGetDatum(&row->tts_tid);
	slot->tts_isnull[natts] = false;
	tuplesort_puttupleslot(stage->collected, ExecStoreVirtualTuple(slot));
}

static bool
index_batches_open(HtableSource *source, HtableRequest *request)
{
	IndexBatchStage *stage = (IndexBatchStage *) source;
	const HtableScanDesc *desc = source->desc;
	const HtablePlannedBatches *planned = planned_batches(stage);
	int			nparts = planned->sorted_parts;
	int64		wanted = FIRST_BATCH_ENTRIES;

	Assert(stage->collected == NULL && stage->sorted == NULL && (nparts == 0 || request->entries == NULL));
	*stage = (IndexBatchStage) {
		*source, stage->sorted_slot, stage->unsorted_slot,.run_context = CurrentMemoryContext,.is_open = true
	};
	/* A lookup join's read for many outer rows needs all their rows. */
	if (request->entries != NULL || (desc->index == NULL && nparts == 0))
		return htable_source_open(source->input, request);
	stage->values = request->values = htable_request_evaluate_operands(desc);
	if (planned->limit != NULL)
		wanted = htable_evaluate_limit_plus_offset(planned->limit, &stage->values);
	stage->bound = planned->is_bounded ? Max(wanted, 0) : 0;
	stage->collected = begin_sort(stage);
	stage->batch.reversed = planned->reversed;
	if (wanted <= 0 || desc->index == NULL ||
		!divide_into_streams(stage, htable_index_key_ranges_to_scan(desc, &stage->values)))
		return (stage->is_open = htable_source_open(source->input, request)) || stage->collected != NULL;
	stage->batch.limit = Min(wanted, PG_INT32_MAX);
	if (nparts == 0)
		stage->batch.limit = Max(stage->batch.limit, FIRST_BATCH_ENTRIES);
	else
		stage->batch.limit += SPARE_ENTRIES;
	stage->sorted_parts = bms_add_range(NULL, 0, nparts - 1);
	stage->stream = stage->nstreams - 1;
	stage->capacity = 16;
	stage->returned = palloc_array(rc_bytes, stage->capacity);
	stage->batch_context = AllocSetContextCreate(CurrentMemoryContext, "htable_fdw index batch",
												 ALLOCSET_DEFAULT_SIZES);
	request->nranges = open_next_batch(stage);
	return true;
}

/* Have all entries of the stream been read whose rows may sort before those of `ties`? */
static bool
precedes_unread_of_stream(const IndexBatchStage *stage, const EntryStream *stream, HtableRangeSet *ties)
{
	HtableRangeSet *earlier;

	if (htable_ranges_intersect(ties, stream->sections[stream->section])->nranges == 0)
		return stream->section == 1 && htable_ranges_intersect(ties, stream->sections[0])->nranges > 0;
	if (!stage->batch.reversed)
		earlier = htable_ranges_compare(HTABLE_LT, ties->ranges->lower);
	else if (htable_ranges_end(ties).len == 0)
		earlier = htable_ranges_none();
	else
		earlier = htable_ranges_compare(HTABLE_GT, htable_ranges_end(ties));
	/* A sort key that the index lacks may put any of the row's ties before it. */
	if (!planned_batches(stage)->has_all_sort_keys)
		earlier = htable_ranges_union(list_make2(earlier, ties));
	return htable_ranges_intersect(earlier, stream->unread)->nranges == 0;
}

static rc_bytes
replace_beginning(rc_bytes key, rc_bytes old, rc_bytes new)
{
	return htable_bytes_join(new, (rc_bytes) {key.data + old.len, key.len - old.len});
}

/* Returns the keys that `ties`, which begin with the bytes `own`, would have in a stream. */
static HtableRangeSet *
ties_in_stream(const HtableRangeSet *ties, rc_bytes own, const EntryStream *stream)
{
	HtableRangeSet *moved = htable_ranges_intersect(ties, ties);
	rc_bytes	other = stream->head->ranges->lower;

	for (HtableRange *range = moved->ranges; range < moved->ranges + moved->nranges; range++)
	{
		range->lower = replace_beginning(range->lower, own, other);
		if (range->has_upper && range->upper.len >= own.len && memcmp(range->upper.data, own.data, own.len) == 0)
			range->upper = replace_beginning(range->upper, own, other);
		else
		{
			range->upper = htable_ranges_end(stream->head);
			range->has_upper = range->upper.len > 0;
			range->upper_inclusive = false;
		}
	}
	return moved;
}

/* Have all entries been read whose rows may sort before the row in the scan's slot? */
static bool
precedes_unread_entries(const IndexBatchStage *stage)
{
	const HtableScanDesc *desc = stage->source.desc;
	HtableRangeSet *ties = htable_index_ranges_of_row(desc->index, desc->mapping, stage->sorted_parts,
													  desc->node->ss.ss_ScanTupleSlot);
	const HtableRangeSet *own;

	if (stage->nstreams == 1)
		return precedes_unread_of_stream(stage, stage->streams, ties);
	if (ties->nranges == 0 || (own = head_of_key(stage, ties->ranges->lower)) == NULL ||
		!htable_ranges_same(htable_ranges_intersect(ties, own), ties))
		return false;
	for (const EntryStream *stream = stage->streams; stream < stage->streams + stage->nstreams; stream++)
	{
		if (!stream_has_ended(stream) &&
			!precedes_unread_of_stream(stage, stream, ties_in_stream(ties, own->ranges->lower, stream)))
			return false;
	}
	return true;
}

static void
note_returned_row(IndexBatchStage *stage, const HtableSourceRow *row)
{
	MemoryContext caller = MemoryContextSwitchTo(stage->run_context);

	if (stage->nreturned == stage->capacity)
		stage->returned = repalloc_huge(stage->returned, sizeof(rc_bytes) * (stage->capacity *= 2));
	stage->returned[stage->nreturned++] = htable_bytes_copy(row->cells->key);
	MemoryContextSwitchTo(caller);
}

static bool
is_last_batch(const IndexBatchStage *stage)
{
	if (!stage->batch.is_partial)
		return true;
	for (int i = 0; i < stage->nstreams; i++)
	{
		if (!stream_has_ended(&stage->streams[i]))
			return false;
	}
	return true;
}

/* Gets the current batch's next row that no earlier batch has had. */
static bool
next_new_row(IndexBatchStage *stage, HtableSourceRow *row)
{
	while (stage->is_open && htable_source_next(stage->source.input, row))
	{
		if (stage->nsorted > 0 &&
			bsearch(&row->cells->key, stage->returned, stage->nsorted, sizeof(rc_bytes), htable_bytes_order))
			continue;
		if (stage->batch.is_partial)
			note_returned_row(stage, row);
		return true;
	}
	return false;
}

/* Reads the current batch, and sorts it with the rows that were held back.  Returns false for "no row yet". */
static bool
sort_batch(IndexBatchStage *stage, HtableSourceRow *row)
{
	ForeignScanState *node = stage->source.desc->node;
	bool		tests_quals = planned_batches(stage)->tests_quals;

	while (next_new_row(stage, row))
	{
		if (!tests_quals || htable_slot_passes_quals(node, node->ss.ps.qual))
			collect_row(stage, node->ss.ss_ScanTupleSlot);
		else
			InstrCountFiltered1(node, 1);
		ResetExprContext(node->ss.ps.ps_ExprContext);
	}
	if (row->awaited != NULL)
		return false;
	/* The query may never ask again, and must then not count as one that still reads. */
	htable_source_each(stage->source.input, close, HTABLE_CLOSE_RUN);
	tuplesort_performsort(stage->collected);
	stage->sorted = stage->collected;
	stage->sorted_left = stage->bound > 0 ? stage->bound : PG_INT64_MAX;
	stage->collected = begin_sort(stage);
	return true;
}

/* Puts the next row of the sorted batch into the scan's slot, and holds back those that are not yet due. */
static bool
next_sorted_row(IndexBatchStage *stage, HtableSourceRow *row)
{
	ScanState  *scan = &stage->source.desc->node->ss;
	TupleTableSlot *slot = scan->ss_ScanTupleSlot;
	int			natts = slot->tts_tupleDescriptor->natts;

	if (stage->sorted == NULL && !sort_batch(stage, row))
		return false;
	while (stage->sorted_left-- > 0 && tuplesort_gettupleslot(stage->sorted, true, false, stage->sorted_slot, NULL))
	{
		slot_getallattrs(stage->sorted_slot);
		ExecClearTuple(slot);
		memcpy(slot->tts_values, stage->sorted_slot->tts_values, sizeof(Datum) * natts);
		memcpy(slot->tts_isnull, stage->sorted_slot->tts_isnull, sizeof(bool) * natts);
		ExecStoreVirtualTuple(slot);
		slot->tts_tid = *(ItemPointer) DatumGetPointer(stage->sorted_slot->tts_values[natts]);
		if (is_last_batch(stage) || precedes_unread_entries(stage))
			return true;
		tuplesort_puttupleslot(stage->collected, stage->sorted_slot);
		ResetExprContext(scan->ps.ps_ExprContext);
	}
	tuplesort_end(stage->sorted);
	stage->sorted = NULL;
	return false;
}

static inline bool
next_row_of_batch(IndexBatchStage *stage, HtableSourceRow *row)
{
	if (stage->collected != NULL)
		return next_sorted_row(stage, row);
	return next_new_row(stage, row);
}

static bool
index_batches_next(HtableSource *source, HtableSourceRow *row)
{
	IndexBatchStage *stage = (IndexBatchStage *) source;

	while (!next_row_of_batch(stage, row))
	{
		if (row->awaited != NULL || is_last_batch(stage))
			return false;
		htable_source_each(source->input, close, HTABLE_CLOSE_RUN);
		row->recheck = false;
		open_next_batch(stage);
	}
	return true;
}

/* After an error, the resource owner closes the files of the sorts. */
static void
index_batches_close(HtableSource *source, HtableClose how)
{
	IndexBatchStage *stage = (IndexBatchStage *) source;

	if (stage->collected != NULL && how != HTABLE_CLOSE_ABORT)
		tuplesort_end(stage->collected);
	if (stage->sorted != NULL && how != HTABLE_CLOSE_ABORT)
		tuplesort_end(stage->sorted);
	stage->collected = stage->sorted = NULL;
}

const HtableSourceOps htable_index_batch_stage = {
	sizeof(IndexBatchStage),.begin = index_batches_begin,.open = index_batches_open,.next = index_batches_next,
	.close = index_batches_close
};
