/*
 * two_step.c
 *		The stage that finds the keys of rows by a cheap read, and then reads these rows whole.
 *
 * In shape row, a condition "timestamp >= t" is about the newest cell of a row, but a time range would
 * leave out the row's older cells.  So the first read brings the keys of rows that have a cell from t
 * on, for which region servers skip the files that are older.  Such a cell is the newest of its column, so a query
 * takes a row from the first read if that has all the columns that it needs.
 *
 * An UPDATE or DELETE must read its rows whole, since the times of all their cells count.  Where
 * PostgreSQL has to check quals, the first read brings only the cells for these.
 *
 * Any statement whose conditions reject most rows reads a family of large values only in the second step.  But a
 * query does so only if COMMIT is not atomic within a region, since two reads could show a part of a COMMIT.
 *
 * If a row changes between the two reads, its newer version is returned, and the scan node checks the quals again.
 */
#include "source.h"

#include "executor/executor.h"
#include "miscadmin.h"
#include "utils/memutils.h"

/* Maximum size of rows whose Gets share enough blocks to be worth the block cache, however many they are. */
#define MAX_ROW_BYTES_TO_SHARE_BLOCKS	(RC_BLOCK_BYTES / 8)

/*
 * Number of whole rows that are fetched by key in the first batch. Later batches grow; the first is small if a
 * LIMIT may need no more.
 */
#define FIRST_BATCH_ROW_KEYS	32
#define MAX_ROW_KEYS_PER_BATCH		1024

/* Estimated row size up to which the first read has values, which an incomplete row then receives twice. */
#define MAX_BYTES_OF_ROW_READ_TWICE	2048

typedef struct KeysThenRowsStage
{
	HtableSource source;		/* source.input runs the first read, which finds the row keys. */
	HtableSource *row_source;		/* Another source of the same kind, which fetches the whole rows by key. */

	/* State for testing the scan node's quals while row keys are collected; NULL if they are not tested then. */
	HtableDecoder *decoder;
	ExprContext *econtext;

	/* State of the current execution of the scan, which ends with a rescan. */
	/* Keys are found first, then rows fetched; if false, the input's rows are passed through. */
	bool		finds_keys_first;
	bool		takes_recent_cells; /* The first read has values, and its complete rows are not read again. */
	bool		row_source_is_open;
	HtableRequest whole;		/* Request for the second read, which fetches whole rows. */
	rc_range   *keys;
	MemoryContext keys_context;
	int			batch;			/* Number of row keys to collect before their whole rows are fetched. */
	int			nfound;
} KeysThenRowsStage;

static void
two_step_stage_begin(HtableSource *source)
{
	KeysThenRowsStage *step = (KeysThenRowsStage *) source;
	HtableScanDesc *desc = source->desc;
	EState	   *estate = desc->node->ss.ps.state;
	List	   *prefilter = htable_plan_item(desc, HTABLE_PRIVATE_PREFILTER);

	step->row_source = htable_stages_create_like(source->input);
	if (prefilter == NIL)
		return;
	step->decoder = htable_decoder_make(desc->mapping, lsecond(prefilter),
										htable_plan_item(desc, HTABLE_PRIVATE_KEY_CONDS));
	step->econtext = CreateExprContext(estate);
	step->econtext->ecxt_scantuple =
		ExecInitExtraTupleSlot(estate, desc->node->ss.ss_ScanTupleSlot->tts_tupleDescriptor, &TTSOpsVirtual);
	step->econtext->ecxt_scantuple->tts_tableOid = desc->mapping->relid;
}

/* Narrows the read that finds the row keys to the cells that it needs for that. */
static void
narrow_read_to_key_search(KeysThenRowsStage *step, HtableRequest *request)
{
	const HtableScanDesc *desc = step->source.desc;
	rc_read    *read = &request->read;

	step->takes_recent_cells = htable_enable_recent_rows && request->by_time && request->test == NULL &&
		desc->decoder->target == NULL && desc->decoder->nmaps == 0 && desc->mapping->row_ttl == 0 &&
		desc->pending == NULL && read->limit == 0 && !read->raw &&
		intVal(htable_plan_item(desc, HTABLE_PRIVATE_ROW_BYTES)) <= MAX_BYTES_OF_ROW_READ_TWICE;
	if (step->takes_recent_cells)
		return;
	read->filter = (rc_bytes) {NULL, 0};
	read->limit = 0;
	if (step->decoder != NULL)
	{
		step->decoder->as_of = request->as_of;
		htable_columnset_fill(read, desc->mapping,
							  intVal(linitial((List *) htable_plan_item(desc, HTABLE_PRIVATE_PREFILTER))),
							  step->decoder->attnos, 0, request->sent, htable_session_host(desc->connection));
		read->accept_ctx = step->whole.read.accept_ctx;
		return;
	}
	if (desc->mapping->options->can->filters)
		read->filter = htable_fetch_key_filter(desc->connection);
	read->accept = NULL;
	read->max_versions = 1;
	read->references = desc->mapping->options->can->has_servers;
}

static bool
two_step_stage_open(HtableSource *source, HtableRequest *request)
{
	KeysThenRowsStage *step = (KeysThenRowsStage *) source;
	const HtableScanDesc *desc = source->desc;
	rc_read    *whole = &step->whole.read;

	if (step->decoder != NULL && desc->decoder->target == NULL && htable_commit_may_be_atomic(source->desc, request))
		step->decoder = NULL;
	step->finds_keys_first = step->decoder != NULL || request->by_time;
	if (!step->finds_keys_first)
		return htable_source_open(source->input, request);
	*whole = request->read;
	step->whole.test = request->test;
	step->whole.wants_current_rows = request->wants_current_rows;
	whole->time_from = 0;
	whole->more_ranges = NULL;
	/* With salt buckets and in hbase:meta, keys are not found in the order of their bytes, so they are only a list. */
	whole->as_listed = whole->salt_buckets > 0 || htable_mapping_is_meta(source->desc->mapping);
	whole->salt_buckets = 0;
	whole->cache_blocks |= desc->decoder->target != NULL;
	whole->expected = request->by_time &&
		intVal(htable_plan_item(desc, HTABLE_PRIVATE_ROW_BYTES)) <= MAX_ROW_BYTES_TO_SHARE_BLOCKS ?
		RC_EXPECT_RECENT : RC_EXPECT_PRESENT;
	step->row_source_is_open = false;
	step->batch = whole->whole && whole->limit == 0 ? MAX_ROW_KEYS_PER_BATCH : FIRST_BATCH_ROW_KEYS;
	step->nfound = 0;
	step->keys = palloc(sizeof(rc_range) * MAX_ROW_KEYS_PER_BATCH);
	step->keys_context = AllocSetContextCreate(CurrentMemoryContext, "htable_fdw found keys", ALLOCSET_DEFAULT_SIZES);
	narrow_read_to_key_search(step, request);
	return htable_source_open(source->input, request);
}

static bool
row_passes_local_quals(KeysThenRowsStage *step, const rc_row *row)
{
	const HtableScanDesc *desc = step->source.desc;
	MemoryContext caller;

	CHECK_FOR_INTERRUPTS();
	/* The quals must not see the old values of a row that the transaction has changed. */
	if (desc->pending != NULL && htable_pending_has(desc->pending, row->key, desc->command))
		return false;
	caller = MemoryContextSwitchTo(step->econtext->ecxt_per_tuple_memory);
	htable_decode_row(step->decoder, row, step->econtext->ecxt_scantuple);
	MemoryContextSwitchTo(caller);
	if (ExecQualAndReset(desc->node->ss.ps.qual, step->econtext))
		return true;
	InstrCountFiltered1(desc->node, 1);
	return false;
}

static bool
has_all_wanted_cells(const HtableDecoder *decoder, const rc_row *row)
{
	for (int i = 0; i < decoder->nwanted; i++)
	{
		const HtableColumn *column = decoder->wanted[i].column;

		if (rc_net_find_stored(row, column->family, column->qualifier) == NULL)
			return false;
	}
	return true;
}

/*
 * Collects the next batch of row keys, and opens the read of their whole rows. Returns false if no keys are left, or
 * none have arrived yet, or if it sets *is_complete because `row` needs no second read.
 */
static bool
open_next_whole_row_batch(KeysThenRowsStage *step, HtableSourceRow *row, bool *is_complete)
{
	rc_read    *whole = &step->whole.read;
	int			n = step->nfound;

	if (n == 0)
		MemoryContextReset(step->keys_context);
	while (n < step->batch && htable_source_next(step->source.input, row))
	{
		MemoryContext caller;
		rc_bytes	key;

		if (step->decoder != NULL && !row_passes_local_quals(step, row->cells))
			continue;
		if (step->takes_recent_cells && (n == 0 || whole->any_order) &&
			has_all_wanted_cells(step->source.desc->decoder, row->cells))
		{
			step->nfound = n;
			*is_complete = true;
			return false;
		}
		caller = MemoryContextSwitchTo(step->keys_context);
		key = htable_bytes_copy(row->cells->key);
		MemoryContextSwitchTo(caller);
		/* rc_read needs its keys in ascending order, even for a reversed read. */
		step->keys[whole->reversed ? MAX_ROW_KEYS_PER_BATCH - ++n : n++] = (rc_range) {key, key, true, true};
	}
	step->nfound = row->awaited != NULL ? n : 0;
	if (n == 0 || row->awaited != NULL)
		return false;
	/* An unordered scan may interleave the keys of several regions, so they need sorting. */
	if (whole->any_order)
		qsort(step->keys, n, sizeof(rc_range), htable_bytes_order);
	whole->ranges = whole->reversed ? &step->keys[MAX_ROW_KEYS_PER_BATCH - n] : step->keys;
	whole->nranges = n;
	step->batch = Min(step->batch * 4, MAX_ROW_KEYS_PER_BATCH);
	return htable_source_open(step->row_source, &step->whole);
}

static bool
two_step_stage_next_row(HtableSource *source, HtableSourceRow *row)
{
	KeysThenRowsStage *step = (KeysThenRowsStage *) source;
	bool		is_complete = false;

	if (!step->finds_keys_first)
		return htable_source_next(source->input, row);
	while (step->row_source_is_open || (step->row_source_is_open = open_next_whole_row_batch(step, row, &is_complete)))
	{
		if (htable_source_next(step->row_source, row) || row->awaited != NULL)
			return row->awaited == NULL;
		htable_source_each(step->row_source, close, HTABLE_CLOSE_RUN);
		step->row_source_is_open = false;
	}
	return is_complete;
}

static void
two_step_stage_close(HtableSource *source, HtableClose how)
{
	htable_source_each(((KeysThenRowsStage *) source)->row_source, close, how);
}

static void
two_step_stage_add_stats(HtableSource *source, rc_scanner_stats *stats)
{
	htable_source_each(((KeysThenRowsStage *) source)->row_source, count, stats);
}

static void
two_step_stage_explain(HtableSource *source, HtableExplainSection part, const HtableCounters *counters,
					   ExplainState *es)
{
	if (part == HTABLE_EXPLAIN_SEARCH && ((KeysThenRowsStage *) source)->decoder != NULL)
		ExplainPropertyText("Row Search", "found by the columns of the conditions, then read by key", es);
	else if (part == HTABLE_EXPLAIN_SEARCH && htable_plan_item(source->desc, HTABLE_PRIVATE_PREFILTER) == NULL)
		ExplainPropertyText("Row Search", "found by time range, then read by key", es);
}

const HtableSourceOps htable_two_step_stage = {
	sizeof(KeysThenRowsStage),.begin = two_step_stage_begin,.open = two_step_stage_open,.next = two_step_stage_next_row,
	.close = two_step_stage_close,.count = two_step_stage_add_stats,.explain = two_step_stage_explain
};
