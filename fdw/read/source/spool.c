/*
 * spool.c
 *		The stage that caches rows for a scan that runs repeatedly over the same keys.
 *
 * A sub-select with `cell = outer.x` would make the region servers read the table for each outer row.  PostgreSQL tells
 * a rescan which parameters have changed.  If the key ranges and lower time bounds depend on none of them, the rows are
 * read once without the conditions that do, and hashed by the columns that are compared for equality with changing
 * values.
 *
 * Rows are cached as HBase sent them, and pass the filter's tests before they are decoded.  So the plan's assumptions
 * remain valid: exactly evaluated quals, the order of rows, and that a bad value is no error in a row that does not
 * pass.
 *
 * The cache is filled when the remaining runs are expected to cost more than filling it.  The plan may tell how many
 * runs remain (reruns.c); otherwise as many are expected as have run.  Runs that end early, as below a LIMIT, may cost
 * next to nothing.  For such runs the cache is filled only after their counted RPCs and rows have cost as much as a
 * full read would.  A run in the order of an index costs little if its first batch fills its page, and more than a scan
 * if its matches come last.  So what the runs have read beyond that is counted.
 */
#include "spool.h"
#include "index.h"
#include "row_hash.h"
#include "fdw/read/decode/shape_row.h"

#include <math.h>

#include "catalog/pg_type.h"
#include "common/hashfn.h"
#include "executor/executor.h"
#include "miscadmin.h"
#include "nodes/nodeFuncs.h"
#include "optimizer/clauses.h"
#include "optimizer/optimizer.h"
#include "utils/guc.h"
#include "utils/lsyscache.h"
#include "utils/memutils.h"

/* After runs that end early, an attempt to fill the cache may cost this multiple of them, as its price is a guess. */
#define MAX_COST_OF_ATTEMPT		3

/* Costs within this factor count as equal, as in the planner's add_path. */
#define EQUAL_COST_FUZZ_FACTOR		1.01

/* Fraction of temp_file_limit for cached rows, which are on disk twice while they are sorted. */
#define MAX_SHARE_OF_TEMP_FILE_LIMIT	0.25

/*
 * A hash key of the row cache: a column that is compared for equality with an expression that changes between rescans.
 */
typedef struct CacheHashKey
{
	int			index;			/* The column's attnum - 1. */
	ExprState  *compared_expr;
	FmgrInfo	hash_column;
	FmgrInfo	hash_other;
	Oid			collation;
} CacheHashKey;

/* The cost of what runs in the order of an index have read after their first batch. */
typedef struct WalkLosses
{
	bool		has_had_batch;	/* The current run has had a batch with rows. */
	Cost		of_run;			/* The current run. */
	Cost		worst;			/* The costliest run. */
	Cost		total;
} WalkLosses;

typedef struct RescanCacheStage
{
	HtableSource source;
	bool		has_rerun;		/* The scan has been executed and rescanned; until then, no rows are cached. */
	Bitmapset  *key_range_params;			/* Parameters on which the key ranges and lower time bounds depend. */
	Bitmapset  *changing_params;		/* Other parameters that have changed in rescans. */
	bool		is_uncacheable;	/* The key ranges or lower time bounds depend on a sub-select. */
	bool		too_large;		/* The cached rows would exceed a size limit. */
	double		planned_runs;	/* Executions that the plan expects with the same key ranges; 0 until first needed. */
	double		runs;			/* Executions of the scan so far with the current key ranges. */
	double		complete_runs;	/* Executions with the current key ranges that fetched all their rows. */
	WalkLosses	losses;			/* Of the executions with the current key ranges. */
	Cost		spent;			/* Counted cost of the executions with the current key ranges. */
	Cost		counted;		/* cost_of_reads() when the current execution began. */
	Cost		price;			/* Cost of filling the cache: an estimate, or that of a failed attempt. */
	bool		by_spent;		/* Filling the cache was triggered by `spent`, which also limits it. */

	MemoryContext context;		/* Memory of the cache's fields below; NULL if no rows are cached. */
	HtableRowHash *index;
	uint64		bytes;			/* Size of the cached rows. */
	List	   *keys;			/* Hash keys of the cache, as CacheHashKey pointers. */
	bool		recheck;		/* The pushed-down quals must be rechecked on some cached rows, and so are on all. */

	/* State of the current execution of the scan, which ends with a rescan. */
	bool		opened;
	bool		ended;
	rc_read		read;			/* Only its `accept` callback is used, to filter cached rows. */
} RescanCacheStage;

/* Bytes of the rows that all scans of this process have cached. */
static uint64 total_cached_bytes = 0;

/* ---- changing parameters ---- */

static const ForeignScan *
foreign_scan_plan(const RescanCacheStage *spool)
{
	return (const ForeignScan *) spool->source.desc->node->ss.ps.plan;
}

/*
 * Returns the planner's estimates for caching rows.  If the plan has none, the rows are few, and caching them costs as
 * much as one execution of the scan.
 */
static HtablePlannedSpool
cache_estimates(const RescanCacheStage *spool)
{
	const HtablePlannedSpool *planned = spool->source.desc->plan.spool;
	Cost		one_run = foreign_scan_plan(spool)->scan.plan.total_cost;

	if (planned != NULL)
		return *planned;
	return (HtablePlannedSpool) {.run_cost = one_run,.copy_cost = one_run,.bytes = 0,.rows_read = one_run};
}

static bool
reads_by_index(const RescanCacheStage *spool)
{
	const HtableIndex *index = spool->source.desc->index;

	return index != NULL && !index->is_lost;
}

/* The planner's estimate for the cache is that of a run without the index. */
static Cost
planned_cost_of_run(const RescanCacheStage *spool)
{
	if (reads_by_index(spool))
		return foreign_scan_plan(spool)->scan.plan.total_cost;
	return cache_estimates(spool).run_cost;
}

/* Returns the cost of the RPCs and rows of all executions. */
static Cost
cost_of_reads(const RescanCacheStage *spool)
{
	const HtableCapabilities *can = spool->source.desc->mapping->options->can;
	rc_scanner_stats stats = spool->source.desc->counters.stats;
	HtablePlannedSpool estimates = cache_estimates(spool);

	htable_source_each(spool->source.input, count, &stats);
	return (stats.rpcs + stats.storage_requests) * can->call_cost +
		Max(stats.examined, stats.rows) * estimates.copy_cost / estimates.rows_read;
}

static bool
reads_in_index_order(const RescanCacheStage *spool)
{
	const HtablePlannedBatches *batches = spool->source.desc->plan.index_batches;

	return reads_by_index(spool) && batches != NULL && batches->sort_keys.n > 0;
}

/*
 * Adds the expression's PARAM_EXEC parameters to *params.  Returns true if it contains a sub-select, whose result is
 * unpredictable.
 */
static bool
collect_exec_params(Node *node, Bitmapset **params)
{
	if (node == NULL)
		return false;
	if (IsA(node, Param) && ((Param *) node)->paramkind == PARAM_EXEC)
		*params = bms_add_member(*params, ((Param *) node)->paramid);
	return IsA(node, SubPlan) || expression_tree_walker(node, collect_exec_params, params);
}

static bool
expr_may_change_on_rescan(const RescanCacheStage *spool, Node *expr)
{
	Bitmapset  *params = NULL;

	return collect_exec_params(expr, &params) || bms_overlap(params, spool->changing_params);
}

/* Returns the conditions whose operands are the same in every rescan. */
static List *
conds_unchanged_by_rescans(const RescanCacheStage *spool, List *conds)
{
	List	   *steady = NIL;

	foreach_ptr(List, cond, conds)
	{
		Bitmapset  *positions = htable_filterplan_places(list_make1(cond));
		int			position = bms_next_member(positions, -1);

		while (position >= 0 &&
			   !expr_may_change_on_rescan(spool, list_nth(foreign_scan_plan(spool)->fdw_exprs, position)))
			position = bms_next_member(positions, position);
		if (position < 0)
			steady = lappend(steady, cond);
	}
	return steady;
}

static void
find_params_of_key_ranges(RescanCacheStage *spool)
{
	const HtableScanDesc *desc = spool->source.desc;
	const HtablePlannedLimit *limit = desc->plan.limit;
	int			nexprs = list_length(foreign_scan_plan(spool)->fdw_exprs);
	Bitmapset  *tested = NULL;

	/* The operands for a secondary index come last in fdw_exprs, and the cache is filled without the index. */
	if (desc->plan.index != NULL)
		nexprs = desc->plan.index->search.first_expr;
	spool->price = cache_estimates(spool).copy_cost;
	/* In a table with one SQL row per cell, conditions on cells select cells rather than rows. */
	if (desc->mapping->options->shape == HTABLE_SHAPE_ROW)
		tested = htable_filterplan_places(desc->plan.cell_conds);
	/* The scan node checks the key filter and upper bounds on the timestamp, so the cache can do without them. */
	tested = bms_join(tested, htable_filterplan_places(desc->plan.key_filter));
	tested = bms_join(tested, htable_filterplan_places(desc->plan.time_end_conds));
	for (int i = 0; i < nexprs; i++)
	{
		bool		is_limit = limit != NULL && (i == limit->count_expr || i == limit->offset_expr);

		if (!bms_is_member(i, tested) && !is_limit &&
			collect_exec_params(list_nth(foreign_scan_plan(spool)->fdw_exprs, i), &spool->key_range_params))
			spool->is_uncacheable = true;
	}
}

static void
drop_cached_rows(RescanCacheStage *spool)
{
	if (spool->context == NULL)
		return;
	htable_row_hash_end(spool->index);
	MemoryContextDelete(spool->context);
	spool->context = NULL;
}

static void
note_changed_params(RescanCacheStage *spool, const Bitmapset *changed)
{
	Cost		run = cost_of_reads(spool) - spool->counted;

	spool->counted += run;
	spool->spent += run;
	if (bms_overlap(changed, spool->key_range_params))
	{
		drop_cached_rows(spool);
		spool->runs = spool->complete_runs = spool->spent = 0;
		spool->losses = (WalkLosses) {0};
		return;
	}
	spool->runs += spool->opened;
	spool->complete_runs += spool->ended;
	if (bms_is_subset(changed, spool->changing_params))
		return;
	drop_cached_rows(spool);
	spool->changing_params = bms_add_members(spool->changing_params, changed);
}

static void
rescan_cache_on_rescan(HtableSource *source, const Bitmapset *changed)
{
	RescanCacheStage *spool = (RescanCacheStage *) source;
	MemoryContext caller = MemoryContextSwitchTo(GetMemoryChunkContext(spool));

	if (spool->opened && !spool->has_rerun)
		find_params_of_key_ranges(spool);
	spool->has_rerun = spool->has_rerun || spool->opened;
	if (spool->has_rerun)
		note_changed_params(spool, changed);
	spool->opened = spool->ended = spool->losses.has_had_batch = false;
	spool->losses.of_run = 0;
	MemoryContextSwitchTo(caller);
}

/* ---- when to fill the cache ---- */

/* Would the cached rows of this process exceed a size limit if they grew by `bytes`? */
static bool
cache_would_exceed_size_limit(double bytes)
{
	double		kb = (total_cached_bytes + bytes) / 1024;

	return (htable_keep_rows_limit >= 0 && kb > htable_keep_rows_limit) ||
		(temp_file_limit >= 0 && kb > MAX_SHARE_OF_TEMP_FILE_LIMIT * Max(temp_file_limit, work_mem));
}

/* Are the remaining rescans, including this one, expected to cost at least as much as filling the row cache? */
static bool
caching_beats_rescanning(RescanCacheStage *spool)
{
	const WalkLosses *losses = &spool->losses;
	double		remaining;
	Cost		expected;

	if (spool->complete_runs == 0)
		return false;
	if (spool->planned_runs == 0)
		spool->planned_runs = htable_estimate_scan_executions(spool->source.desc->node, spool->key_range_params);
	remaining = spool->runs < spool->planned_runs ? spool->planned_runs - spool->runs : spool->runs;
	Assert(losses->of_run <= losses->worst && losses->worst <= losses->total);
	if (reads_in_index_order(spool))
	{
		/* The worst run may be an exception.  It is expected to recur once, unless this run is known to be the last. */
		bool		is_last_run = spool->runs + 1 == rint(spool->planned_runs);
		Cost		recurring = is_last_run ? 0 : losses->worst;

		expected = Max(remaining * foreign_scan_plan(spool)->scan.plan.startup_cost,
					   recurring + remaining * (losses->total - losses->worst) / spool->runs);
	}
	else
		expected = remaining * spool->complete_runs / spool->runs * planned_cost_of_run(spool);
	return expected * EQUAL_COST_FUZZ_FACTOR > cache_estimates(spool).copy_cost;
}

/* Should this execution of the scan read all rows into the cache, for later rescans? */
static bool
should_fill_cache(RescanCacheStage *spool, const HtableRequest *request)
{
	HtableCharge charge = htable_budget();
	bool		exceeds_budget;

	if (!spool->has_rerun || spool->context != NULL || spool->is_uncacheable || spool->too_large)
		return false;
	spool->by_spent = !caching_beats_rescanning(spool);
	/* A single costly run may be an exception. */
	if (spool->by_spent && (spool->runs < 2 || spool->complete_runs == spool->runs || spool->spent < spool->price))
		return false;
	/* Runs that end early, batches of an index and trials of a join may stay within a budget that the table exceeds. */
	exceeds_budget = charge != NULL && cache_estimates(spool).rows_read > charge(0);
	if (exceeds_budget && (spool->by_spent || spool->source.desc->trial != NULL))
		return false;
	if (exceeds_budget && request->batch != NULL && reads_in_index_order(spool))
		return false;
	spool->too_large = cache_would_exceed_size_limit(cache_estimates(spool).bytes);
	return !spool->too_large;
}

/* ---- hash keys of the cache ---- */

/*
 * Returns the cell or key column that an operand refers to, if undecodable values of that column can be detected
 * without an error; otherwise NULL.
 */
static HtableColumn *
hashable_column_of_operand(const HtableMapping *mapping, Node *side)
{
	HtableColumn *column;

	while (IsA(side, RelabelType))
		side = (Node *) ((RelabelType *) side)->arg;
	if (!IsA(side, Var) || ((Var *) side)->varattno <= 0)
		return NULL;
	column = htable_mapping_column(mapping, ((Var *) side)->varattno);
	if (column->kind != HTABLE_COLUMN_CELL && column->kind != HTABLE_COLUMN_KEY)
		return NULL;
	if (!COMPAT_SOFT_ERRORS_IN_PARALLEL && IsInParallelMode() &&
		(getBaseType(column->typid) != column->typid || column->codec->encoding == HTABLE_ENCODING_HIVE))
		return NULL;
	return column;
}

/*
 * Do values of the type that are equal under the collation get the same hash?  Under a
 * nondeterministic one only text and char(n) do.  Fields of records have collations of their own.
 */
static bool
equal_values_hash_equally(Oid type, Oid collation)
{
	type = getBaseType(type);
	if (OidIsValid(get_element_type(type)))
		return equal_values_hash_equally(get_element_type(type), collation);
	if (type_is_multirange(type))
		return equal_values_hash_equally(get_multirange_range(type), collation);
	if (type_is_range(type))
		return equal_values_hash_equally(get_range_subtype(type), get_range_collation(type));
	if (OidIsValid(collation) && !get_collation_isdeterministic(collation))
		return type == TEXTOID || type == VARCHAROID || type == BPCHAROID;
	return !type_is_rowtype(type);
}

/*
 * Returns the hash key for an equality clause whose argument number `side` is a column, or NULL if the clause is
 * unsuitable.
 */
static CacheHashKey *
make_hash_key_from_clause(const RescanCacheStage *spool, const OpExpr *op, int side)
{
	const HtableColumn *column;
	Node	   *compared_expr;
	RegProcedure hashes[2];
	CacheHashKey *key;

	if (!IsA(op, OpExpr) || list_length(op->args) != 2)
		return NULL;
	column = hashable_column_of_operand(spool->source.desc->mapping, list_nth(op->args, side));
	compared_expr = list_nth(op->args, 1 - side);
	if (column == NULL)
		return NULL;
	/* The other side must have one value in each run, and a new one in the next. */
	if (contain_var_clause(compared_expr) || contain_subplans(compared_expr) ||
		contain_volatile_functions(compared_expr) || !expr_may_change_on_rescan(spool, compared_expr))
		return NULL;
	/* The operator must be an equality that has hash functions. */
	if (!op_strict(op->opno) || !op_hashjoinable(op->opno, exprType(linitial(op->args))) ||
		!get_op_hash_functions(op->opno, &hashes[0], &hashes[1]))
		return NULL;
	if (!equal_values_hash_equally(exprType(linitial(op->args)), op->inputcollid) ||
		!equal_values_hash_equally(exprType(lsecond(op->args)), op->inputcollid))
		return NULL;
	key = palloc(sizeof(CacheHashKey));
	key->index = column->attnum - 1;
	/* Use no parent node, or JIT would compile the expression again whenever the cache is filled. */
	key->compared_expr = ExecInitExprWithParams((Expr *) compared_expr,
												spool->source.desc->node->ss.ps.state->es_param_list_info);
	key->collation = op->inputcollid;
	fmgr_info(hashes[side], &key->hash_column);
	fmgr_info(hashes[1 - side], &key->hash_other);
	return key;
}

static List *
find_cache_hash_keys(const RescanCacheStage *spool)
{
	const ForeignScan *plan = foreign_scan_plan(spool);
	List	   *keys = NIL;

	if (spool->source.desc->mapping->options->shape != HTABLE_SHAPE_ROW)
		return NIL;
	foreach_ptr(const Expr, qual, list_concat_copy(plan->fdw_recheck_quals, plan->scan.plan.qual))
	{
		for (int side = 0; side < 2; side++)
		{
			CacheHashKey *key = make_hash_key_from_clause(spool, (const OpExpr *) qual, side);

			if (key != NULL)
				keys = lappend(keys, key);
		}
	}
	return keys;
}

/* Returns a decoder of only the hash key columns, which counts bad values instead of raising errors. */
static HtableDecoder *
make_hash_key_decoder(const RescanCacheStage *spool)
{
	HtableMapping *mapping = htable_mapping_make(spool->source.desc->mapping->relid);
	HtableDecoder *decoder;
	List	   *attnos = NIL;

	foreach_ptr(CacheHashKey, key, spool->keys)
	{
		HtableColumn *column = mapping->columns[key->index];

		column->on_bad = HTABLE_ON_BAD_NULL;
		attnos = lappend_int(attnos, column->attnum);
	}
	decoder = htable_decoder_make(mapping, attnos, NIL);
	mapping->options->on_bad_key = HTABLE_ON_BAD_SKIP;
	return decoder;
}

/* Combines `hash` with the hash of another value.  The result is never HTABLE_HASH_MATCHING_ANY_LOOKUP. */
static uint32
combine_hash_with_value(uint32 hash, FmgrInfo *function, Oid collation, Datum value)
{
	return murmurhash32(hash_combine(hash, DatumGetUInt32(FunctionCall1Coll(function, collation, value)))) | 1;
}

/*
 * Computes the row's hash value. Returns false if a hash key column is NULL, so that the row matches nothing. A row
 * with an undecodable value gets the wildcard HTABLE_HASH_MATCHING_ANY_LOOKUP, so that each rescan decides
 * how to treat it.
 */
static bool
hash_row(const RescanCacheStage *spool, HtableDecoder *decoder, TupleTableSlot *slot, const rc_row *row, uint32 *hash)
{
	*hash = HTABLE_HASH_MATCHING_ANY_LOOKUP;
	decoder->bad_values = 0;
	if (spool->keys == NIL || !htable_decode_row(decoder, row, slot) || decoder->bad_values > 0)
		return true;
	foreach_ptr(CacheHashKey, key, spool->keys)
	{
		if (slot->tts_isnull[key->index])
			return false;
		*hash = combine_hash_with_value(*hash, &key->hash_column, key->collation, slot->tts_values[key->index]);
	}
	return true;
}

/* ---- filling the cache ---- */

/* Returns the row without the cells that the decoder does not need, in the current memory context. */
static rc_row
row_with_only_decoded_cells(const HtableDecoder *decoder, const rc_row *row)
{
	rc_cell    *cells;
	size_t		n = 0;

	if (decoder->mapping->options->shape != HTABLE_SHAPE_ROW || decoder->nmaps > 0 || decoder->want_timestamp ||
		decoder->mapping->row_ttl > 0)
		return *row;
	cells = palloc_array(rc_cell, decoder->nwanted);
	for (size_t i = 0; i < row->ncells && n < (size_t) decoder->nwanted; i++)
	{
		if (htable_shape_find(decoder, &row->cells[i], (int) n) >= 0)
			cells[n++] = row->cells[i];
	}
	return (rc_row) {row->key, cells, n};
}

/*
 * Adds all rows of the input to the cache.  Returns false if they exceed the size or cost limit.  Leaves a child of the
 * caller's memory context current.
 */
static bool
cache_input_rows(RescanCacheStage *spool)
{
	HtableScanDesc *desc = spool->source.desc;
	HtableDecoder *decoder = make_hash_key_decoder(spool);
	TupleTableSlot *slot = spool->source.desc->node->ss.ss_ScanTupleSlot;
	MemoryContext of_row = AllocSetContextCreate(CurrentMemoryContext, "htable_fdw row to keep",
												 ALLOCSET_DEFAULT_SIZES);
	Cost		limit = spool->counted + MAX_COST_OF_ATTEMPT * spool->spent;
	uint64		nrows = 0;
	HtableSourceRow row = {0};

	MemoryContextSwitchTo(of_row);
	while (htable_source_next(spool->source.input, &row))
	{
		uint32		hash;

		CHECK_FOR_INTERRUPTS();
		if (hash_row(spool, decoder, slot, row.cells, &hash))
		{
			rc_row		used = row_with_only_decoded_cells(desc->decoder, row.cells);
			uint64		bytes = htable_row_hash_add_row(spool->index, hash, &used);

			nrows++;
			spool->recheck = spool->recheck || row.recheck;
			total_cached_bytes += bytes - spool->bytes;
			spool->bytes = bytes;
			spool->too_large = cache_would_exceed_size_limit(0);
		}
		if (spool->too_large || (spool->by_spent && cost_of_reads(spool) > limit))
			return false;
		MemoryContextReset(of_row);
	}
	htable_row_hash_finish_adding(spool->index);
	desc->counters.spooled_rows += nrows;
	return true;
}

/* Subtracts the cache's size from the process total.  As a memory context callback, it also runs after an error. */
static void
subtract_cache_size_from_total(void *arg)
{
	RescanCacheStage *spool = arg;

	Assert(total_cached_bytes >= spool->bytes);
	total_cached_bytes -= spool->bytes;
	spool->bytes = 0;
}

/*
 * Caches the rows for this and all later rescans, by reading them without the conditions whose operands change. Leaves
 * no cache if a size or cost limit is exceeded.
 */
static void
fill_row_cache(RescanCacheStage *spool, HtableRequest request)
{
	const HtableScanDesc *desc = spool->source.desc;
	List	   *ends = conds_unchanged_by_rescans(spool, desc->plan.time_end_conds);
	MemoryContext caller;
	bool		all;

	(void) htable_request_resolve_times(desc, &request, ends);
	request.limit = 0;
	request.takes_all = true;
	request.conds = conds_unchanged_by_rescans(spool, request.conds);
	request.sent_conds = conds_unchanged_by_rescans(spool, request.sent_conds);
	request.test = htable_filterplan_make(request.conds, spool->source.desc->mapping, &request.values,
										  &request.is_empty);
	if (!htable_source_open(spool->source.input, &request))
		return;
	spool->context = AllocSetContextCreate(spool->source.desc->node->ss.ps.state->es_query_cxt, "htable_fdw kept rows",
										   ALLOCSET_DEFAULT_SIZES);
	htable_at_reset(spool->context, subtract_cache_size_from_total, spool);
	caller = MemoryContextSwitchTo(spool->context);
	spool->index = htable_row_hash_make();
	spool->keys = find_cache_hash_keys(spool);
	spool->recheck = false;
	all = cache_input_rows(spool);
	MemoryContextSwitchTo(caller);
	htable_source_each(spool->source.input, close, HTABLE_CLOSE_RUN);
	if (!all)
	{
		spool->price = cost_of_reads(spool) - spool->counted;
		drop_cached_rows(spool);
	}
	spool->counted = cost_of_reads(spool);	/* The attempt is no part of the run. */
}

/* ---- the rows of one (re)scan ---- */

/* A small batch may end only the first section of the index, with a few negative values or NULLs. */
static bool
has_walked_whole_index(const RescanCacheStage *spool, const HtableIndexBatch *batch)
{
	return batch != NULL && batch->last_entry.len == 0 && batch->limit > HTABLE_READ_COST_IN_ROWS &&
		spool->source.desc->plan.index->search.conds == NIL;
}

/*
 * Opens the input for a read that the cache does not serve.  One that turns to the table, or reaches the end of the
 * index, gets the plan's price.  That rests on the same table size as the price of the cache, even if it is a guess.
 */
static bool
open_input(RescanCacheStage *spool, HtableRequest *request)
{
	WalkLosses *losses = &spool->losses;
	Cost		loss = 0;
	Cost		keys;

	if (!htable_source_open(spool->source.input, request))
		return false;
	keys = request->listed.nkeys * spool->source.desc->mapping->options->can->key_cost;
	spool->spent += keys;
	if (!reads_in_index_order(spool))
		return true;
	if (request->listed.index == NULL)
		loss = cache_estimates(spool).copy_cost;
	else if (losses->has_had_batch && has_walked_whole_index(spool, request->batch))
		loss = foreign_scan_plan(spool)->scan.plan.total_cost;
	else if (losses->has_had_batch)
		loss = foreign_scan_plan(spool)->scan.plan.startup_cost + keys;
	losses->has_had_batch |= request->listed.nkeys > 0;
	losses->of_run += loss;
	losses->total += loss;
	losses->worst = Max(losses->worst, losses->of_run);
	return true;
}

static bool
rescan_cache_open(HtableSource *source, HtableRequest *request)
{
	RescanCacheStage *spool = (RescanCacheStage *) source;
	uint32		hash = HTABLE_HASH_MATCHING_ANY_LOOKUP;

	spool->opened = true;
	/*
	 * Do not fill the cache for a LIMIT without a filter, since that would turn a read of a few rows into a full scan.
	 */
	if (!request->is_empty && should_fill_cache(spool, request) && (request->limit == 0 || request->test != NULL))
		fill_row_cache(spool, *request);
	if (request->is_empty || spool->context == NULL)
		return open_input(spool, request);
	/* Cached rows cost HBase nothing, so an adaptive join has no reason to give this scan up. */
	source->desc->trial = NULL;
	foreach_ptr(CacheHashKey, key, spool->keys)
	{
		bool		isnull;
		Datum		value = ExecEvalExpr(key->compared_expr, spool->source.desc->node->ss.ps.ps_ExprContext, &isnull);

		if (isnull)
		{
			hash = HTABLE_HASH_MATCHING_ANY_LOOKUP;
			break;
		}
		hash = combine_hash_with_value(hash, &key->hash_other, key->collation, value);
	}
	spool->read = (rc_read) {.time_to = request->as_of.time_to};
	htable_columnset_accept(&spool->read, source->desc->mapping, request->test);
	htable_row_hash_start_lookup(spool->index, hash);
	return true;
}

static pg_noinline bool
next_cached_row(RescanCacheStage *spool, HtableSourceRow *row)
{
	do
		row->cells = htable_row_hash_next_match(spool->index);
	while (row->cells != NULL && spool->read.accept != NULL && !spool->read.accept(spool->read.accept_ctx, row->cells));
	row->recheck = spool->recheck;
	return row->cells != NULL;
}

static bool
rescan_cache_next_row(HtableSource *source, HtableSourceRow *row)
{
	RescanCacheStage *spool = (RescanCacheStage *) source;

	if (likely(spool->context == NULL) ? htable_source_next(source->input, row) : next_cached_row(spool, row))
		return true;
	spool->ended = row->awaited == NULL;
	return false;
}

static void
rescan_cache_close(HtableSource *source, HtableClose how)
{
	if (how == HTABLE_CLOSE_SCAN)
		drop_cached_rows((RescanCacheStage *) source);
}

static void
rescan_cache_explain(HtableSource *source, HtableExplainSection part, const HtableCounters *counters, ExplainState *es)
{
	if (part == HTABLE_EXPLAIN_REUSE && counters->spooled_rows > 0)
		ExplainPropertyUInteger("Kept Rows", NULL, counters->spooled_rows, es);
	if (part == HTABLE_EXPLAIN_REUSE && ((RescanCacheStage *) source)->too_large)
		ExplainPropertyBool("Too Large to Keep", true, es);
}

const HtableSourceOps htable_spool_stage = {
	sizeof(RescanCacheStage),.open = rescan_cache_open,.next = rescan_cache_next_row,.close = rescan_cache_close,
	.rescan = rescan_cache_on_rescan,.explain = rescan_cache_explain
};
