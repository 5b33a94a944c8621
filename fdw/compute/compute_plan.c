/*
 * compute_plan.c
 *		Offers plans in which HBase computes aggregates.
 *
 * Whether a table has the endpoint is asked where there is something to be won by it.  But
 * it may be gone when the plan runs, and not all can be known before: so the plan that
 * reads the rows is below.  Both give the aggregates one by one; what the query
 * makes of them is computed above.
 *
 * PostgreSQL replaces the target of a path in place, so the order of the aggregates is fixed
 * once, in the target of the path below.  The private list and fdw_scan_tlist follow it.
 */
#include "compute.h"

#include "catalog/pg_statistic.h"
#include "catalog/pg_type.h"
#include "optimizer/optimizer.h"
#include "optimizer/planmain.h"
#include "optimizer/tlist.h"
#include "port/pg_bitutils.h"
#include "utils/fmgroids.h"
#include "utils/lsyscache.h"
#include "utils/syscache.h"

/* ---- aggregates ---- */

/* The column that is all an aggregate is given, or NULL. */
static const HtableColumn *
argument_of(const Aggref *aggref, Index relid, const HtableMapping *mapping)
{
	Expr	   *arg = list_length(aggref->args) == 1 ? linitial_node(TargetEntry, aggref->args)->expr : NULL;
	const Var  *var = (const Var *) arg;

	if (arg == NULL || !IsA(arg, Var) || var->varno != (int) relid || var->varlevelsup > 0 || var->varattno <= 0)
		return NULL;
	return mapping->columns[var->varattno - 1];
}

/* Has ANALYZE seen a number in the column that is too great for the endpoint's sums? */
static bool
has_large_numbers(const HtableMapping *mapping, const HtableColumn *column)
{
	static const int kinds[] = {STATISTIC_KIND_HISTOGRAM, STATISTIC_KIND_MCV};
	HeapTuple	statistics = SearchSysCache3(STATRELATTINH, ObjectIdGetDatum(mapping->relid),
											 Int16GetDatum(column->attnum), BoolGetDatum(false));
	bool		found = false;

	if (!HeapTupleIsValid(statistics))
		return false;
	for (int i = 0; i < lengthof(kinds); i++)
	{
		AttStatsSlot slot;

		if (!get_attstatsslot(&slot, statistics, kinds[i], InvalidOid, ATTSTATSSLOT_VALUES))
			continue;
		for (int j = 0; j < slot.nvalues && slot.valuetype == INT8OID; j++)
		{
			int64		value = DatumGetInt64(slot.values[j]);

			found = found || value >= HTABLE_SUMMAND_LIMIT || value < -HTABLE_SUMMAND_LIMIT;
		}
		free_attstatsslot(&slot);
	}
	ReleaseSysCache(statistics);
	return found;
}

/* Is the argument of count a constant or a key column that is never NULL?  HBase must be able to validate such a column. */
static bool
counts_every_row(const Aggref *aggref, const HtableMapping *mapping, const HtableColumn *column)
{
	const Expr *arg = linitial_node(TargetEntry, aggref->args)->expr;

	if (IsA(arg, Const))
		return !((const Const *) arg)->constisnull;
	return column != NULL && column->kind == HTABLE_COLUMN_KEY && !mapping->keys[column->part].nullable &&
		htable_validation_key_pattern(mapping, bms_make_singleton(column->part)) != NULL;
}

/* Is it one that HBase computes, and which? */
static bool
match_aggregate(const Aggref *aggref, Index relid, const HtableMapping *mapping, HtableComputeKind *kind, int *attnum)
{
	const HtableColumn *column = argument_of(aggref, relid, mapping);

	*attnum = 0;
	if (aggref->aggdistinct != NIL || aggref->aggorder != NIL || aggref->aggfilter != NULL || aggref->agglevelsup > 0)
		return false;
	*kind = HTABLE_COMPUTE_ROWS;
	if (aggref->aggfnoid == F_COUNT_ || (aggref->aggfnoid == F_COUNT_ANY && counts_every_row(aggref, mapping, column)))
		return true;
	if (column == NULL || !htable_validation_is_possible(column))
		return false;
	*attnum = column->attnum;
	*kind = HTABLE_COMPUTE_CELLS;
	if (aggref->aggfnoid == F_COUNT_ANY)
		return true;
	if (column->typid != INT8OID || !htable_codec_is_java_long(column->codec))
		return false;
	switch (aggref->aggfnoid)
	{
		case F_MIN_INT8:
			*kind = HTABLE_COMPUTE_MIN;
			return true;
		case F_MAX_INT8:
			*kind = HTABLE_COMPUTE_MAX;
			return true;
		case F_SUM_INT8:
			*kind = HTABLE_COMPUTE_SUM;
			return !has_large_numbers(mapping, column);
		case F_AVG_INT8:
			*kind = HTABLE_COMPUTE_AVG;
			return !has_large_numbers(mapping, column);
		default:
			return false;
	}
}

/* A target that has each aggregate of the query once. */
static PathTarget *
aggregates_of(PlannerInfo *root)
{
	PathTarget *target = create_empty_pathtarget();

	add_new_columns_to_pathtarget(target, pull_var_clause((Node *) root->upper_targets[UPPERREL_GROUP_AGG]->exprs,
														  PVC_INCLUDE_AGGREGATES | PVC_RECURSE_PLACEHOLDERS));
	return set_pathtarget_cost_width(root, target);
}

/* What HBase is asked for, for an aggregate; a set of 1 << rc_aggregate_kind. */
static int
passes_of(HtableComputeKind kind)
{
	switch (kind)
	{
		case HTABLE_COMPUTE_ROWS:
		case HTABLE_COMPUTE_CELLS:
			return 1 << RC_AGGREGATE_ROWS;
		case HTABLE_COMPUTE_MIN:
			return 1 << RC_AGGREGATE_MIN;
		case HTABLE_COMPUTE_MAX:
			return 1 << RC_AGGREGATE_MAX;
		case HTABLE_COMPUTE_SUM:
			return 1 << RC_AGGREGATE_SUM;
		case HTABLE_COMPUTE_AVG:
			return 1 << RC_AGGREGATE_SUM | 1 << RC_AGGREGATE_ROWS;
	}
	return 0;
}

/* For the plan: of each aggregate kind and column; *passes: how often HBase goes over the rows.  NIL: it cannot. */
static List *
match_all(List *aggregates, Index relid, const HtableMapping *mapping, int *passes)
{
	int		   *asked = palloc0(sizeof(int) * (mapping->natts + 1));
	List	   *matched = NIL;
	ListCell   *lc;

	*passes = 0;
	foreach(lc, aggregates)
	{
		Node	   *node = lfirst(lc);
		HtableComputeKind kind;
		int			attnum;

		if (!IsA(node, Aggref) || !match_aggregate((Aggref *) node, relid, mapping, &kind, &attnum))
			return NIL;
		asked[attnum] |= passes_of(kind);
		matched = lappend(matched, list_make2_int(kind, attnum));
	}
	for (int i = 0; i <= mapping->natts; i++)
	{
		/* The cells that conditions test must be validated, too. */
		if (asked[i] != 0)
			*passes += pg_popcount32((uint32) asked[i]) + (i > 0);
	}
	return matched;
}

/* ---- conditions ---- */

/* Does HBase keep all of them exactly, and are those on cells such that only count(*) depends on them? */
static bool
are_exact(const RelOptInfo *rel, List *matched)
{
	const HtableClauses *result = &((const HtableRelInfo *) rel->fdw_private)->restrictions;
	ListCell   *lc;

	for (int i = 0; i < list_length(rel->baserestrictinfo); i++)
	{
		if (list_nth_node(RestrictInfo, rel->baserestrictinfo, i)->pseudoconstant)
			return false;
		if (result->clauses[i].state != HTABLE_CLAUSE_EXACT || result->clauses[i].target == HTABLE_TARGET_TIME)
			return false;
		if (result->clauses[i].target != HTABLE_TARGET_CELLS)
			continue;
		foreach(lc, matched)
		{
			if (linitial_int(lfirst(lc)) != HTABLE_COMPUTE_ROWS)
				return false;
		}
	}
	/* single keys are read faster than they are computed of */
	return result->keys == 0;
}

/* The columns that conditions on cells look at, as pull_varattnos gives them.  HBase must validate each of them. */
static Bitmapset *
tested_columns(const RelOptInfo *rel)
{
	const HtableClauses *result = &((const HtableRelInfo *) rel->fdw_private)->restrictions;
	Bitmapset  *tested = NULL;

	for (int i = 0; i < list_length(rel->baserestrictinfo); i++)
	{
		if (result->clauses[i].target == HTABLE_TARGET_CELLS)
			pull_varattnos((Node *) list_nth_node(RestrictInfo, rel->baserestrictinfo, i)->clause, rel->relid, &tested);
	}
	return tested;
}

/* Can HBase validate that all that the conditions look at decodes?  Otherwise the rows would be read in any case. */
static bool
can_validate(const RelOptInfo *rel, const Bitmapset *tested)
{
	const HtableRelInfo *info = rel->fdw_private;
	List	   *key_conds = NIL;
	Bitmapset  *parts;

	for (int member = bms_next_member(tested, -1); member >= 0; member = bms_next_member(tested, member))
	{
		int			attnum = member + FirstLowInvalidHeapAttributeNumber;

		if (attnum <= 0 || !htable_validation_is_possible(info->mapping->columns[attnum - 1]))
			return false;
	}
	for (int i = 0; i < list_length(rel->baserestrictinfo); i++)
	{
		if (info->restrictions.clauses[i].target == HTABLE_TARGET_KEY)
			key_conds = lappend(key_conds, info->restrictions.clauses[i].cond);
	}
	parts = htable_decoder_checked_parts(info->mapping, key_conds);
	return bms_is_empty(parts) || htable_validation_key_pattern(info->mapping, parts) != NULL;
}

/* ---- the path ---- */

/* A copy, since better paths free others. */
static Path *
cheapest_by_rows(const RelOptInfo *output)
{
	const Path *cheapest = NULL;
	AggPath    *copy;
	ListCell   *lc;

	foreach(lc, output->pathlist)
	{
		const Path *path = lfirst(lc);

		if (IsA(path, AggPath) && (cheapest == NULL || path->total_cost < cheapest->total_cost))
			cheapest = path;
	}
	if (cheapest == NULL)
		return NULL;
	copy = makeNode(AggPath);
	memcpy(copy, cheapest, sizeof(AggPath));
	return (Path *) copy;
}

static bool
is_plain(const PlannerInfo *root, const RelOptInfo *input)
{
	const Query *query = root->parse;

	return input->reloptkind == RELOPT_BASEREL && !IS_DUMMY_REL((RelOptInfo *) input) && query->hasAggs && query->groupClause == NIL &&
		query->groupingSets == NIL && query->havingQual == NULL && !root->hasHavingQual;
}

void
htable_compute_paths(PlannerInfo *root, RelOptInfo *input, RelOptInfo *output)
{
	const HtableRelInfo *info = input->fdw_private;
	Path	   *by_rows;
	ForeignPath *path;
	List	   *matched;
	Bitmapset  *tested;
	int			passes;
	Cost		startup;
	Cost		total;

	/* a table from which others inherit has none: its rows are those of all */
	if (!htable_enable_aggregate || info == NULL || !is_plain(root, input) ||
		info->mapping->options->shape != HTABLE_SHAPE_ROW || info->mapping->row_ttl > 0 ||
		info->mapping->options->full_scan == HTABLE_FULL_SCAN_ERROR)
		return;
	by_rows = cheapest_by_rows(output);
	if (by_rows == NULL)
		return;
	by_rows->pathtarget = aggregates_of(root);
	matched = match_all(by_rows->pathtarget->exprs, input->relid, info->mapping, &passes);
	tested = tested_columns(input);
	if (matched == NIL || !are_exact(input, matched) || !can_validate(input, tested))
		return;
	htable_cost_compute(root, input, passes + bms_num_members(tested), &startup, &total);
	if (total >= by_rows->total_cost || !htable_endpoint_is_there(info->mapping, input->userid))
		return;
	path = compat_create_foreign_upper_path(root, output, root->upper_targets[UPPERREL_GROUP_AGG], 1, startup, total, by_rows, matched);
	/* The path below may have a Gather of its own, or must warn only once. */
	path->path.parallel_safe = path->path.parallel_safe && by_rows->parallel_safe;
	add_path(output, (Path *) path);
}

/* ---- the plan ---- */

ForeignScan *
htable_compute_plan(const ForeignPath *path, List *tlist, Plan *by_rows)
{
	return make_foreignscan(tlist, NIL, 0, NIL, path->fdw_private, copyObject(by_rows->targetlist), NIL, by_rows);
}
