/*
 * spool.c
 *		The stage that caches rows for a scan that runs repeatedly over the same keys.
 *
 * A sub-select with `cell = outer.x` would make the region servers read the table for each outer row.  PostgreSQL tells
 * a rescan which parameters have changed.  If the key ranges and time bounds depend on none of them, the rows are read
 * once without the conditions that do, and hashed by the columns that are compared for equality with changing values.
 *
 * Rows are cached as HBase sent them, and pass the filter's tests before they are decoded.  So the plan's assumptions
 * remain valid: exactly evaluated quals, the order of rows, and that a bad value is no error in a row that does not
 * pass.
 *
 * The cache is filled when the remaining runs are expected to cost more than filling it.  The plan may tell how many
 * runs remain (reruns.c); otherwise as many are expected as have run.  Runs that end early, as below a LIMIT, may cost
 * next to nothing.  For such runs the cache is filled only after they have taken longer than a full read would, and the
 * attempt is limited to the time that they have taken.
 */
#include "spool.h"
#include "index.h"
#include "rowindex.h"
#include "fdw/decode/shape_row.h"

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

/* Runs that end early fill the cache only after they have taken this multiple of the estimated time for filling it. */
#define CACHE_TIME_FACTOR	3

/* Costs within this factor count as equal, as in the planner's add_path. */
#define COST_FUZZ		1.01

/* Fraction of temp_file_limit for cached rows, which are on disk twice while they are sorted. */
#define TEMP_FILE_FRACTION	0.25

/* A hash key of the cache: a column that is compared for equality with an expression that changes between runs. */
typedef struct SpoolKey
{
	int			index;			/* The column's attnum - 1. */
	ExprState  *other;
	FmgrInfo	hash_column;
	FmgrInfo	hash_other;
	Oid			collation;
} SpoolKey;

typedef struct Spool
{
	HtableSource source;
	bool		has_rerun;		/* Until a rescan follows a run, the stage only passes rows on. */
	Bitmapset  *fixed;			/* Parameters on which the key ranges and time bounds depend. */
	Bitmapset  *changing;		/* Other parameters that have changed in rescans. */
	bool		is_uncacheable;	/* The key ranges or time bounds depend on a sub-select. */
	bool		too_large;		/* The cached rows would exceed a size limit. */
	double		planned_runs;	/* Runs that the plan expects over the same keys; 0 until first needed. */
	double		runs;			/* Runs so far over the current keys. */
	double		complete_runs;	/* Number of those runs that fetched all their rows. */
	double		spent_us;		/* Total time that those runs have waited for rows. */
	double		expected_us;	/* Estimated time for filling the cache. */
	bool		by_time;		/* The cache is filled because of spent_us, and for at most that time. */

	MemoryContext context;		/* Memory of the cache's fields below; NULL if no rows are cached. */
	HtableRowIndex *index;
	uint64		bytes;			/* Size of the cached rows. */
	List	   *keys;			/* Hash keys of the cache, as SpoolKey pointers. */
	bool		recheck;		/* Some cached rows need HtableSourceRow.recheck, so all get it. */

	/* State of the current run. */
	bool		opened;
	bool		ended;
	TimestampTz waits_since;	/* When the input was asked for the row that is awaited, or 0. */
	rc_read		read;			/* Only its `accept` callback is used, to filter cached rows. */
} Spool;

/* Bytes of the rows that all scans of this process have cached. */
static uint64 total_cached_bytes = 0;

/* ---- changing parameters ---- */

static const ForeignScan *
plan_of(const Spool *spool)
{
	return (const ForeignScan *) spool->source.desc->node->ss.ps.plan;
}

/*
 * Returns one of the planner's estimates.  If the plan has none, the rows are few, and caching them costs as much as
 * one run.
 */
static double
plan_estimate(const Spool *spool, HtableSpoolEstimate what)
{
	List	   *estimates = htable_plan_item(spool->source.desc, HTABLE_PRIVATE_SPOOL);
	const HtableIndex *index = spool->source.desc->index;

	if (estimates == NIL || (what == HTABLE_SPOOL_RUN_COST && index != NULL && !index->is_lost))
		return what == HTABLE_SPOOL_BYTES ? 0 : plan_of(spool)->scan.plan.total_cost;
	return DatumGetFloat8(list_nth_node(Const, estimates, what)->constvalue);
}

/*
 * Adds the expression's PARAM_EXEC parameters to *params.  Returns true if it contains a sub-select, whose result is
 * unpredictable.
 */
static bool
find_params(Node *node, Bitmapset **params)
{
	if (node == NULL)
		return false;
	if (IsA(node, Param) && ((Param *) node)->paramkind == PARAM_EXEC)
		*params = bms_add_member(*params, ((Param *) node)->paramid);
	return IsA(node, SubPlan) || expression_tree_walker(node, find_params, params);
}

static bool
expr_may_change(const Spool *spool, Node *expr)
{
	Bitmapset  *params = NULL;

	return find_params(expr, &params) || bms_overlap(params, spool->changing);
}

/* Returns the conditions on cells whose operands are the same in every run. */
static List *
invariant_conds(const Spool *spool, List *conds)
{
	List	   *steady = NIL;
	ListCell   *lc;

	foreach(lc, conds)
	{
		Bitmapset  *positions = htable_filterplan_places(list_make1(lfirst(lc)));
		int			position = bms_next_member(positions, -1);

		while (position >= 0 && !expr_may_change(spool, list_nth(plan_of(spool)->fdw_exprs, position)))
			position = bms_next_member(positions, position);
		if (position < 0)
			steady = lappend(steady, lfirst(lc));
	}
	return steady;
}

static void
find_fixed_params(Spool *spool)
{
	const HtableScanDesc *desc = spool->source.desc;
	List	   *limit = htable_plan_item(desc, HTABLE_PRIVATE_LIMIT);
	Bitmapset  *tested = NULL;
	List	   *index = htable_plan_item(desc, HTABLE_PRIVATE_INDEX);
	/* The operands for a secondary index come last in fdw_exprs, and the cache is filled without the index. */
	int			nexprs = index != NIL ? intVal(list_nth(index, HTABLE_INDEX_FIRST_EXPR)) :
		list_length(plan_of(spool)->fdw_exprs);

	spool->expected_us = plan_estimate(spool, HTABLE_SPOOL_COPY_COST) * HTABLE_COST_US;
	/* In shape cells, conditions on cells select cells rather than rows. */
	if (desc->mapping->options->shape == HTABLE_SHAPE_ROW)
		tested = htable_filterplan_places(htable_plan_item(desc, HTABLE_PRIVATE_CELL_CONDS));
	for (int i = 0; i < nexprs; i++)
	{
		if (!bms_is_member(i, tested) && !list_member_int(limit, i) &&
			find_params(list_nth(plan_of(spool)->fdw_exprs, i), &spool->fixed))
			spool->is_uncacheable = true;
	}
}

static void
drop_rows(Spool *spool)
{
	if (spool->context == NULL)
		return;
	htable_rowindex_end(spool->index);
	MemoryContextDelete(spool->context);
	spool->context = NULL;
}

static void
note_changed_params(Spool *spool, const Bitmapset *changed)
{
	if (bms_overlap(changed, spool->fixed))
	{
		drop_rows(spool);
		spool->runs = spool->complete_runs = spool->spent_us = 0;
		return;
	}
	spool->runs += spool->opened;
	spool->complete_runs += spool->ended;
	if (bms_is_subset(changed, spool->changing))
		return;
	drop_rows(spool);
	spool->changing = bms_add_members(spool->changing, changed);
}

static void
spool_rescan(HtableSource *source, const Bitmapset *changed)
{
	Spool	   *spool = (Spool *) source;
	MemoryContext caller = MemoryContextSwitchTo(GetMemoryChunkContext(spool));

	if (spool->opened && !spool->has_rerun)
		find_fixed_params(spool);
	spool->has_rerun = spool->has_rerun || spool->opened;
	if (spool->has_rerun)
		note_changed_params(spool, changed);
	spool->opened = spool->ended = false;
	spool->waits_since = 0;
	MemoryContextSwitchTo(caller);
}

/* ---- when to fill the cache ---- */

/* Would the cached rows of this process exceed a size limit if they grew by `bytes`? */
static bool
exceeds_limit(double bytes)
{
	double		kb = (total_cached_bytes + bytes) / 1024;

	return (htable_keep_rows_limit >= 0 && kb > htable_keep_rows_limit) ||
		(temp_file_limit >= 0 && kb > TEMP_FILE_FRACTION * Max(temp_file_limit, work_mem));
}

/* Are the remaining runs, including this one, expected to cost at least as much as filling the cache? */
static bool
copy_is_cheaper(Spool *spool)
{
	double		remaining;

	if (spool->complete_runs == 0)
		return false;
	if (spool->planned_runs == 0)
		spool->planned_runs = htable_reruns_planned(spool->source.desc->node, spool->fixed);
	remaining = spool->runs < spool->planned_runs ? spool->planned_runs - spool->runs : spool->runs;
	return remaining * spool->complete_runs / spool->runs * plan_estimate(spool, HTABLE_SPOOL_RUN_COST) * COST_FUZZ >
		plan_estimate(spool, HTABLE_SPOOL_COPY_COST);
}

/* Decides whether the current run fills the cache. */
static bool
should_fill_cache(Spool *spool)
{
	if (!spool->has_rerun || spool->context != NULL || spool->is_uncacheable || spool->too_large)
		return false;
	spool->by_time = !copy_is_cheaper(spool);
	if (spool->by_time &&
		(spool->complete_runs == spool->runs || spool->spent_us <= CACHE_TIME_FACTOR * spool->expected_us))
		return false;
	spool->too_large = exceeds_limit(plan_estimate(spool, HTABLE_SPOOL_BYTES));
	return !spool->too_large;
}

/* ---- hash keys of the cache ---- */

/*
 * Returns the cell or key column that an operand refers to, if its bad values can be detected without an error;
 * otherwise NULL.
 */
static HtableColumn *
hashable_column(const HtableMapping *mapping, Node *side)
{
	HtableColumn *column;

	while (IsA(side, RelabelType))
		side = (Node *) ((RelabelType *) side)->arg;
	if (!IsA(side, Var) || ((Var *) side)->varattno <= 0)
		return NULL;
	column = mapping->columns[((Var *) side)->varattno - 1];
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
hashes_as_compared(Oid type, Oid collation)
{
	type = getBaseType(type);
	if (OidIsValid(get_element_type(type)))
		return hashes_as_compared(get_element_type(type), collation);
	if (type_is_multirange(type))
		return hashes_as_compared(get_multirange_range(type), collation);
	if (type_is_range(type))
		return hashes_as_compared(get_range_subtype(type), get_range_collation(type));
	if (OidIsValid(collation) && !get_collation_isdeterministic(collation))
		return type == TEXTOID || type == VARCHAROID || type == BPCHAROID;
	return !type_is_rowtype(type);
}

/*
 * Returns the hash key for an equality clause whose argument number `side` is a column, or NULL if the clause is
 * unsuitable.
 */
static SpoolKey *
make_spool_key(const Spool *spool, const OpExpr *op, int side)
{
	const HtableColumn *column;
	Node	   *other;
	RegProcedure hashes[2];
	SpoolKey   *key;

	if (!IsA(op, OpExpr) || list_length(op->args) != 2)
		return NULL;
	column = hashable_column(spool->source.desc->mapping, list_nth(op->args, side));
	other = list_nth(op->args, 1 - side);
	if (column == NULL || contain_var_clause(other) || contain_subplans(other) || contain_volatile_functions(other) ||
		!expr_may_change(spool, other) || !op_strict(op->opno) ||
		!op_hashjoinable(op->opno, exprType(linitial(op->args))) ||
		!get_op_hash_functions(op->opno, &hashes[0], &hashes[1]) ||
		!hashes_as_compared(exprType(linitial(op->args)), op->inputcollid) ||
		!hashes_as_compared(exprType(lsecond(op->args)), op->inputcollid))
		return NULL;
	key = palloc(sizeof(SpoolKey));
	key->index = column->attnum - 1;
	/* Use no parent node, or JIT would compile the expression again whenever the cache is filled. */
	key->other = ExecInitExprWithParams((Expr *) other, spool->source.desc->node->ss.ps.state->es_param_list_info);
	key->collation = op->inputcollid;
	fmgr_info(hashes[side], &key->hash_column);
	fmgr_info(hashes[1 - side], &key->hash_other);
	return key;
}

static List *
find_keys(const Spool *spool)
{
	List	   *keys = NIL;
	ListCell   *lc;

	if (spool->source.desc->mapping->options->shape != HTABLE_SHAPE_ROW)
		return NIL;
	foreach(lc, list_concat_copy(plan_of(spool)->fdw_recheck_quals, plan_of(spool)->scan.plan.qual))
	{
		for (int side = 0; side < 2; side++)
		{
			SpoolKey   *key = make_spool_key(spool, lfirst(lc), side);

			if (key != NULL)
				keys = lappend(keys, key);
		}
	}
	return keys;
}

/* Returns a decoder of only the hash key columns, which counts bad values instead of raising errors. */
static HtableDecoder *
make_decoder(const Spool *spool)
{
	HtableMapping *mapping = htable_mapping_make(spool->source.desc->mapping->relid);
	HtableDecoder *decoder;
	List	   *attnos = NIL;
	ListCell   *lc;

	foreach(lc, spool->keys)
	{
		HtableColumn *column = mapping->columns[((SpoolKey *) lfirst(lc))->index];

		column->on_bad = HTABLE_ON_BAD_NULL;
		attnos = lappend_int(attnos, column->attnum);
	}
	decoder = htable_decoder_make(mapping, attnos, NIL);
	mapping->options->on_bad_key = HTABLE_ON_BAD_SKIP;
	return decoder;
}

/* Combines `hash` with the hash of another value.  The result is never HTABLE_HASH_ANY. */
static uint32
add_hash(uint32 hash, FmgrInfo *function, Oid collation, Datum value)
{
	return murmurhash32(hash_combine(hash, DatumGetUInt32(FunctionCall1Coll(function, collation, value)))) | 1;
}

/*
 * Computes the row's hash value.  Returns false if a key column is NULL, so that the row matches nothing.  A row with a
 * bad value gets HTABLE_HASH_ANY, so that each run decides how to treat it.
 */
static bool
hash_row(const Spool *spool, HtableDecoder *decoder, TupleTableSlot *slot, const rc_row *row, uint32 *hash)
{
	ListCell   *lc;

	*hash = HTABLE_HASH_ANY;
	decoder->bad_values = 0;
	if (spool->keys == NIL || !htable_decode_row(decoder, row, slot) || decoder->bad_values > 0)
		return true;
	foreach(lc, spool->keys)
	{
		SpoolKey   *key = lfirst(lc);

		if (slot->tts_isnull[key->index])
			return false;
		*hash = add_hash(*hash, &key->hash_column, key->collation, slot->tts_values[key->index]);
	}
	return true;
}

/* ---- filling the cache ---- */

/* Returns the row without the cells that the decoder does not need, in the current memory context. */
static rc_row
used_cells(const HtableDecoder *decoder, const rc_row *row)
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
 * Adds all rows of the input to the cache.  Returns false if they exceed the size or time limit.  Leaves a child of the
 * caller's memory context current.
 */
static bool
cache_input_rows(Spool *spool)
{
	HtableScanDesc *desc = spool->source.desc;
	HtableDecoder *decoder = make_decoder(spool);
	TupleTableSlot *slot = spool->source.desc->node->ss.ss_ScanTupleSlot;
	MemoryContext of_row = AllocSetContextCreate(CurrentMemoryContext, "htable_fdw row to keep",
												 ALLOCSET_DEFAULT_SIZES);
	TimestampTz until = GetCurrentTimestamp() + (int64) spool->spent_us;
	uint64		nrows = 0;
	HtableSourceRow row = {0};

	MemoryContextSwitchTo(of_row);
	while (htable_source_next(spool->source.input, &row))
	{
		uint32		hash;

		CHECK_FOR_INTERRUPTS();
		if (hash_row(spool, decoder, slot, row.cells, &hash))
		{
			rc_row		used = used_cells(desc->decoder, row.cells);
			uint64		bytes = htable_rowindex_add(spool->index, hash, &used);

			nrows++;
			spool->recheck = spool->recheck || row.recheck;
			total_cached_bytes += bytes - spool->bytes;
			spool->bytes = bytes;
			spool->too_large = exceeds_limit(0);
		}
		if (spool->too_large || (spool->by_time && GetCurrentTimestamp() > until))
			return false;
		MemoryContextReset(of_row);
	}
	htable_rowindex_finish(spool->index);
	desc->counters.spooled_rows += nrows;
	return true;
}

/* Subtracts the cache's size from the process total.  As a memory context callback, it also runs after an error. */
static void
release_bytes(void *arg)
{
	Spool	   *spool = arg;

	Assert(total_cached_bytes >= spool->bytes);
	total_cached_bytes -= spool->bytes;
	spool->bytes = 0;
}

/*
 * Reads the rows for this and all later runs, without the conditions that change.  Leaves no cache if a limit is
 * exceeded.
 */
static void
fill_cache(Spool *spool, HtableRequest request)
{
	MemoryContext caller;
	bool		all;

	request.limit = 0;
	request.takes_all = true;
	request.conds = invariant_conds(spool, request.conds);
	request.sent_conds = invariant_conds(spool, request.sent_conds);
	request.test = htable_filterplan_make(request.conds, spool->source.desc->mapping, &request.values,
										  &request.is_empty);
	if (!htable_source_open(spool->source.input, &request))
		return;
	spool->context = AllocSetContextCreate(spool->source.desc->node->ss.ps.state->es_query_cxt, "htable_fdw kept rows",
										   ALLOCSET_DEFAULT_SIZES);
	htable_at_reset(spool->context, release_bytes, spool);
	caller = MemoryContextSwitchTo(spool->context);
	spool->index = htable_rowindex_make();
	spool->keys = find_keys(spool);
	spool->recheck = false;
	all = cache_input_rows(spool);
	MemoryContextSwitchTo(caller);
	htable_source_each(spool->source.input, close, HTABLE_CLOSE_RUN);
	if (all)
		return;
	spool->expected_us = spool->spent_us;
	drop_rows(spool);
}

/* ---- the rows of one (re)scan ---- */

static bool
spool_open(HtableSource *source, HtableRequest *request)
{
	Spool	   *spool = (Spool *) source;
	uint32		hash = HTABLE_HASH_ANY;
	ListCell   *lc;

	spool->opened = true;
	/* A read of just the first rows is no full scan, and must not become one. */
	if (!request->is_empty && should_fill_cache(spool) && (request->limit == 0 || request->test != NULL))
		fill_cache(spool, *request);
	if (request->is_empty || spool->context == NULL)
		return htable_source_open(source->input, request);
	foreach(lc, spool->keys)
	{
		SpoolKey   *key = lfirst(lc);
		bool		isnull;
		Datum		value = ExecEvalExpr(key->other, spool->source.desc->node->ss.ps.ps_ExprContext, &isnull);

		if (isnull)
		{
			hash = HTABLE_HASH_ANY;
			break;
		}
		hash = add_hash(hash, &key->hash_other, key->collation, value);
	}
	spool->read = (rc_read) {.time_to = request->as_of.time_to};
	htable_columnset_accept(&spool->read, source->desc->mapping, request->test);
	htable_rowindex_find(spool->index, hash);
	return true;
}

/*
 * Returns the next row of a rescan, from the cache if there is one.  Otherwise measures the time spent waiting for the
 * input.
 */
static pg_noinline bool
next_of_rerun(Spool *spool, HtableSourceRow *row)
{
	bool		found;

	if (spool->context != NULL)
	{
		do
			row->cells = htable_rowindex_next(spool->index);
		while (row->cells != NULL && spool->read.accept != NULL &&
			   !spool->read.accept(spool->read.accept_ctx, row->cells));
		row->recheck = spool->recheck;
		return row->cells != NULL;
	}
	if (spool->waits_since == 0)
		spool->waits_since = GetCurrentTimestamp();
	found = htable_source_next(spool->source.input, row);
	if (row->awaited == NULL)
	{
		spool->spent_us += GetCurrentTimestamp() - spool->waits_since;
		spool->waits_since = 0;
	}
	return found;
}

static bool
spool_next(HtableSource *source, HtableSourceRow *row)
{
	Spool	   *spool = (Spool *) source;

	if (likely(!spool->has_rerun) ? htable_source_next(source->input, row) : next_of_rerun(spool, row))
		return true;
	spool->ended = row->awaited == NULL;
	return false;
}

static void
spool_close(HtableSource *source, HtableClose how)
{
	if (how == HTABLE_CLOSE_SCAN)
		drop_rows((Spool *) source);
}

static void
spool_explain(HtableSource *source, HtableExplainPart part, const HtableCounters *counters, ExplainState *es)
{
	if (part == HTABLE_EXPLAIN_REUSE && counters->spooled_rows > 0)
		ExplainPropertyUInteger("Kept Rows", NULL, counters->spooled_rows, es);
	if (part == HTABLE_EXPLAIN_REUSE && ((Spool *) source)->too_large)
		ExplainPropertyBool("Too Large to Keep", true, es);
}

const HtableSourceOps htable_spool_stage = {
	sizeof(Spool),.open = spool_open,.next = spool_next,.close = spool_close,.rescan = spool_rescan,
	.explain = spool_explain
};
