/*
 * aggregate_plan.c
 *		Plans aggregate pushdown.
 *
 * The planner probes for the table's coprocessor endpoint only if pushdown would be cheaper.  But the endpoint may
 * be gone when the plan runs, and not all conditions can be checked in advance.  So the pushdown node has a
 * fallback child plan that reads the rows.  Both return the bare aggregates, and the query's expressions on them
 * are computed above.
 *
 * PostgreSQL replaces the target of a path in place, so the order of the aggregates is fixed once, in the target of
 * the fallback path.  fdw_private and fdw_scan_tlist follow that order.
 */
#include "aggregate.h"

#include "catalog/pg_statistic.h"
#include "catalog/pg_type.h"
#include "optimizer/appendinfo.h"
#include "optimizer/optimizer.h"
#include "optimizer/planmain.h"
#include "optimizer/tlist.h"
#include "parser/parsetree.h"
#include "port/pg_bitutils.h"
#include "utils/fmgroids.h"
#include "utils/lsyscache.h"
#include "utils/syscache.h"

/* ---- aggregates ---- */

/* Returns the column that is an aggregate's only argument, or NULL if the argument is anything else. */
static const HtableColumn *
aggregate_argument_column(const Aggref *aggref, Index relid, const HtableMapping *mapping)
{
	const Var  *var;

	if (list_length(aggref->args) != 1)
		return NULL;
	var = (const Var *) linitial_node(TargetEntry, aggref->args)->expr;
	if (!IsA(var, Var) || var->varno != (int) relid || var->varlevelsup > 0 || var->varattno <= 0)
		return NULL;
	return htable_mapping_column(mapping, var->varattno);
}

/* Has ANALYZE seen a value in the column that is too large for the endpoint's sums? */
static bool
stats_show_values_too_large_to_sum(const HtableMapping *mapping, const HtableColumn *column)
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
		if (slot.valuetype == INT8OID)
		{
			for (int j = 0; j < slot.nvalues; j++)
			{
				int64		value = DatumGetInt64(slot.values[j]);

				found = found || value >= HTABLE_SUM_OPERAND_ABS_LIMIT || value < -HTABLE_SUM_OPERAND_ABS_LIMIT;
			}
		}
		free_attstatsslot(&slot);
	}
	ReleaseSysCache(statistics);
	return found;
}

/* Is count's argument never NULL: a constant, or a key column that HBase can validate? */
static bool
count_argument_is_never_null(const Aggref *aggref, const HtableMapping *mapping, const HtableColumn *column)
{
	const Expr *arg = linitial_node(TargetEntry, aggref->args)->expr;

	if (IsA(arg, Const))
		return !((const Const *) arg)->constisnull;
	return column != NULL && column->kind == HTABLE_COLUMN_KEY && !mapping->keys[column->part].nullable &&
		htable_regex_of_decodable_keys(mapping, bms_make_singleton(column->part)) != NULL;
}

/* Can HBase compute this aggregate?  If so, sets its kind, and its column's attnum or 0. */
static bool
match_pushable_aggregate(const Aggref *aggref, Index relid, const HtableMapping *mapping,
						 HtableAggregateKind *kind, int *attnum)
{
	const HtableColumn *column = aggregate_argument_column(aggref, relid, mapping);

	*attnum = 0;
	if (aggref->aggdistinct != NIL || aggref->aggorder != NIL || aggref->aggfilter != NULL || aggref->agglevelsup > 0)
		return false;
	*kind = HTABLE_COMPUTE_ROWS;
	if (aggref->aggfnoid == F_COUNT_ ||
		(aggref->aggfnoid == F_COUNT_ANY && count_argument_is_never_null(aggref, mapping, column)))
		return true;
	if (column == NULL || !htable_filter_can_validate_column(column))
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
			return !stats_show_values_too_large_to_sum(mapping, column);
		case F_AVG_INT8:
			*kind = HTABLE_COMPUTE_AVG;
			return !stats_show_values_too_large_to_sum(mapping, column);
		default:
			return false;
	}
}

/* Returns a PathTarget that has each aggregate of the query once. */
static PathTarget *
distinct_aggregates_of_query(PlannerInfo *root)
{
	PathTarget *target = create_empty_pathtarget();

	add_new_columns_to_pathtarget(target, pull_var_clause((Node *) root->upper_targets[UPPERREL_GROUP_AGG]->exprs,
														  PVC_INCLUDE_AGGREGATES | PVC_RECURSE_PLACEHOLDERS));
	return set_pathtarget_cost_width(root, target);
}

/* Returns the requests to HBase that an aggregate needs, as a bit mask of 1 << rc_aggregate_kind. */
static int
hbase_requests_for_aggregate(HtableAggregateKind kind)
{
	int			requests = 1 << htable_first_request[kind];

	if (kind == HTABLE_COMPUTE_AVG)
		requests |= 1 << RC_AGGREGATE_ROWS;
	return requests;
}

/*
 * Returns the kind and attnum of each aggregate for the plan, or NIL if HBase cannot compute them all.  Sets
 * *passes to the number of times that HBase scans the rows.
 */
static List *
match_all_pushable_aggregates(List *aggregates, Index relid, const HtableMapping *mapping, int *passes)
{
	int		   *asked = palloc0(sizeof(int) * (mapping->natts + 1));
	List	   *matched = NIL;

	*passes = 0;
	foreach_ptr(Node, expr, aggregates)
	{
		HtableAggregateKind kind;
		int			attnum;

		if (!IsA(expr, Aggref) || !match_pushable_aggregate((Aggref *) expr, relid, mapping, &kind, &attnum))
			return NIL;
		asked[attnum] |= hbase_requests_for_aggregate(kind);
		matched = lappend(matched, list_make2_int(kind, attnum));
	}
	for (int i = 0; i <= mapping->natts; i++)
	{
		/* Each column needs one more pass to validate its cells. */
		if (asked[i] != 0)
			*passes += pg_popcount32((uint32) asked[i]) + (i > 0);
	}
	return matched;
}

/* ---- conditions ---- */

/*
 * Does HBase evaluate all restriction clauses exactly?  Clauses on cells are allowed only if all aggregates are
 * count(*).
 */
static bool
hbase_evaluates_all_quals_exactly(const RelOptInfo *rel, List *matched)
{
	const HtableClauses *result = &((const HtableRelInfo *) rel->fdw_private)->restrictions;

	for (int i = 0; i < list_length(rel->baserestrictinfo); i++)
	{
		if (list_nth_node(RestrictInfo, rel->baserestrictinfo, i)->pseudoconstant)
			return false;
		if (result->clauses[i].state != HTABLE_CLAUSE_EXACT || result->clauses[i].target == HTABLE_TARGET_TIME)
			return false;
		if (result->clauses[i].target != HTABLE_TARGET_CELLS)
			continue;
		foreach_ptr(const List, kind_and_attnum, matched)
		{
			if (linitial_int(kind_and_attnum) != HTABLE_COMPUTE_ROWS)
				return false;
		}
	}
	/* For single row keys, reading the rows is faster than calling the endpoint. */
	return result->keys == 0;
}

/* Returns the columns that clauses on cells test, as pull_varattnos does.  HBase must validate each of them. */
static Bitmapset *
columns_tested_by_cell_quals(const RelOptInfo *rel)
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

/* Can HBase validate all cells and key parts that the clauses test?  Otherwise the rows would be read in any case. */
static bool
hbase_can_validate_tested_columns(const RelOptInfo *rel, const Bitmapset *tested)
{
	const HtableRelInfo *info = rel->fdw_private;
	List	   *key_conds = NIL;
	Bitmapset  *parts;

	for (int member = bms_next_member(tested, -1); member >= 0; member = bms_next_member(tested, member))
	{
		int			attnum = member + FirstLowInvalidHeapAttributeNumber;

		if (attnum <= 0 || !htable_filter_can_validate_column(htable_mapping_column(info->mapping, attnum)))
			return false;
	}
	for (int i = 0; i < list_length(rel->baserestrictinfo); i++)
	{
		if (info->restrictions.clauses[i].target == HTABLE_TARGET_KEY)
			key_conds = lappend(key_conds, info->restrictions.clauses[i].cond);
	}
	parts = htable_key_parts_to_validate(info->mapping, key_conds);
	return bms_is_empty(parts) || htable_regex_of_decodable_keys(info->mapping, parts) != NULL;
}

/* ---- the path ---- */

/* Returns a copy of the cheapest ordinary AggPath, or NULL.  A copy is needed, since add_path frees dominated paths. */
static Path *
copy_cheapest_local_agg_path(const RelOptInfo *output)
{
	const Path *cheapest = NULL;
	AggPath    *copy;

	foreach_ptr(const Path, path, output->pathlist)
	{
		if (IsA(path, AggPath) && (cheapest == NULL || path->total_cost < cheapest->total_cost))
			cheapest = path;
	}
	if (cheapest == NULL)
		return NULL;
	copy = makeNode(AggPath);
	memcpy(copy, cheapest, sizeof(AggPath));
	return (Path *) copy;
}

/* Does the query aggregate one base relation, without GROUP BY or HAVING? */
static bool
is_ungrouped_aggregate(const PlannerInfo *root, const RelOptInfo *input)
{
	const Query *query = root->parse;
	bool		has_groups = query->groupClause != NIL || query->groupingSets != NIL;
	bool		has_having = query->havingQual != NULL || root->hasHavingQual;

	if (input->reloptkind != RELOPT_BASEREL || IS_DUMMY_REL((RelOptInfo *) input))
		return false;
	return query->hasAggs && !has_groups && !has_having;
}

void
htable_add_aggregate_pushdown_path(PlannerInfo *root, RelOptInfo *input, RelOptInfo *output)
{
	RelOptInfo *table = input->nparts == 1 ? input->part_rels[0] : input;
	const HtableRelInfo *info = table->fdw_private;
	List	   *aggregates;
	Path	   *fallback;
	ForeignPath *path;
	List	   *matched;
	Bitmapset  *tested;
	int			passes;
	Cost		startup;
	Cost		total;

	/* An inheritance parent has no fdw_private, since its rows are those of all its children. */
	if (!htable_enable_aggregate || info == NULL || !is_ungrouped_aggregate(root, input))
		return;
	/* The endpoint counts HBase's rows, and does not know which have expired. */
	if (info->mapping->options->shape != HTABLE_SHAPE_ROW || info->mapping->row_ttl > 0)
		return;
	/* Only a scan enforces these limits on the rows that are read. */
	if (info->mapping->options->full_scan == HTABLE_FULL_SCAN_ERROR || htable_examined_rows_limit >= 0)
		return;
	/* The endpoint would apply a key range or key_prefix in the order of hbase:meta, which is not that of bytes. */
	if (htable_mapping_is_meta(info->mapping))
		return;
	fallback = copy_cheapest_local_agg_path(output);
	if (fallback == NULL)
		return;
	fallback->pathtarget = distinct_aggregates_of_query(root);
	aggregates = fallback->pathtarget->exprs;
	if (table != input)
		aggregates = (List *) adjust_appendrel_attrs(root, (Node *) aggregates, 1,
													 &root->append_rel_array[table->relid]);
	matched = match_all_pushable_aggregates(aggregates, table->relid, info->mapping, &passes);
	tested = columns_tested_by_cell_quals(table);
	if (matched == NIL || !hbase_evaluates_all_quals_exactly(table, matched) ||
		!hbase_can_validate_tested_columns(table, tested))
		return;
	htable_cost_compute(root, table, passes + bms_num_members(tested), &startup, &total);
	if (total >= fallback->total_cost || !htable_has_aggregate_endpoint(info->mapping, table->userid))
		return;
	output->fdwroutine = table->fdwroutine;
	output->serverid = table->serverid;
	output->userid = table->userid;
	path = compat_create_foreign_upper_path(root, output, root->upper_targets[UPPERREL_GROUP_AGG], 1,
											startup, total, fallback, matched);
	/*
	 * The fallback path, which reads the rows, may be parallel-unsafe: it may have its own Gather, or must warn only
	 * once.
	 */
	path->path.parallel_safe = path->path.parallel_safe && fallback->parallel_safe;
	add_path(output, (Path *) path);
}

/* PostgreSQL does not offer the aggregates of a partitioned table to the wrapper of its partition. */
void
htable_add_aggregate_path_for_only_partition(PlannerInfo *root, RelOptInfo *input, RelOptInfo *output)
{
	const RelOptInfo *partition;

	if (input->reloptkind != RELOPT_BASEREL || input->nparts != 1)
		return;
	partition = input->part_rels[0];
	if (partition != NULL && partition->fdwroutine != NULL &&
		htable_has_relation(planner_rt_fetch(partition->relid, root)->relid))
		htable_add_aggregate_pushdown_path(root, input, output);
}

/* ---- the plan ---- */

ForeignScan *
htable_aggregate_pushdown_plan(const ForeignPath *path, List *tlist, Plan *fallback)
{
	return make_foreignscan(tlist, NIL, 0, NIL, path->fdw_private, copyObject(fallback->targetlist), NIL, fallback);
}
