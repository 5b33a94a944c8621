/*
 * first_rows.c
 *		Decides whether a query needs only the first or last rows of each group of row keys.
 *
 * A group consists of the rows that agree in the leading key parts.  The scan then returns fewer rows than its
 * relation has.  That is right only if the relation is all that the query reads, and if any further rows that the scan
 * returns do not change the result either.
 */
#include "plan.h"

#include "catalog/pg_type.h"
#include "optimizer/optimizer.h"
#include "parser/parse_coerce.h"
#include "utils/fmgroids.h"

/*
 * Returns the number of the key part that the query's column `node` maps to in `rel`, which may be a partition, or -1.
 */
static int
key_part_number_of_column(PlannerInfo *root, const RelOptInfo *rel, const Node *node)
{
	const RelOptInfo *top = IS_OTHER_REL(rel) ? find_base_rel(root, bms_singleton_member(rel->top_parent_relids)) : rel;
	const HtableMapping *mapping = ((HtableRelInfo *) rel->fdw_private)->mapping;
	ListCell   *above;
	ListCell   *here;

	forboth(above, top->reltarget->exprs, here, rel->reltarget->exprs)
	{
		const Var  *var = lfirst(here);

		if (!equal(lfirst(above), node) || !IsA(var, Var) || var->varno != (int) rel->relid)
			continue;
		if (var->varattno > 0 && htable_mapping_column(mapping, var->varattno)->kind == HTABLE_COLUMN_KEY)
			return htable_mapping_column(mapping, var->varattno)->part;
	}
	return -1;
}

/* Returns the number of leading key parts that determine the expressions; all parts if they use another column. */
static int
parts_that_determine(PlannerInfo *root, const RelOptInfo *rel, List *exprs)
{
	int			nkeys = ((HtableRelInfo *) rel->fdw_private)->mapping->nkeys;
	int			nparts = 0;

	if (contain_volatile_functions((Node *) exprs) || contain_subplans((Node *) exprs))
		return nkeys;
	foreach_ptr(Node, column, pull_var_clause((Node *) exprs, PVC_RECURSE_AGGREGATES | PVC_INCLUDE_PLACEHOLDERS))
	{
		int			part = key_part_number_of_column(root, rel, column);

		nparts = part < 0 ? nkeys : Max(nparts, part + 1);
	}
	return nparts;
}

/* Returns as much of the order `wanted` as the rows of one group have. */
static HtableScanOrder
order_within_group(PlannerInfo *root, RelOptInfo *rel, int nparts, List *wanted)
{
	const HtableRelInfo *info = rel->fdw_private;
	bool	   *single = palloc_array(bool, info->mapping->nkeys);

	for (int i = 0; i < info->mapping->nkeys; i++)
		single[i] = i < nparts || info->restrictions.single[i];
	return htable_order_find(root, rel, wanted, single, true);
}

/* Do the clauses leave only one group?  Then an ordered scan with a LIMIT reads its first rows. */
static bool
has_one_group(const RelOptInfo *rel, int nparts)
{
	return memchr(((HtableRelInfo *) rel->fdw_private)->restrictions.single, false, nparts) == NULL;
}

/* ---- one row of each group ---- */

static bool
rows_for_distinct(PlannerInfo *root, RelOptInfo *rel, HtableFirstRows *rows)
{
	const Query *query = root->parse;
	List	   *wanted = query->hasDistinctOn ? list_difference_ptr(root->sort_pathkeys, root->distinct_pathkeys) : NIL;

	rows->nparts = parts_that_determine(root, rel,
										get_sortgrouplist_exprs(query->distinctClause, root->processed_tlist));
	rows->within = order_within_group(root, rel, rows->nparts, wanted);
	rows->any_direction = wanted == NIL;
	return list_length(rows->within.pathkeys) == list_length(wanted);
}

/* Accepts aggregates that ignore duplicates.  The first and last row of a group have the extremes of the next part. */
static bool
rows_for_aggregates(PlannerInfo *root, RelOptInfo *rel, List *outputs, HtableFirstRows *rows)
{
	const HtableMapping *mapping = ((HtableRelInfo *) rel->fdw_private)->mapping;
	List	   *grouped = NIL;
	int			last_part = -1;

	foreach_ptr(Node, output, pull_var_clause((Node *) outputs, PVC_INCLUDE_AGGREGATES | PVC_INCLUDE_PLACEHOLDERS))
	{
		const Aggref *aggregate = (Aggref *) output;
		HtableScanOrder order;
		int			part;

		if (!IsA(aggregate, Aggref) || aggregate->aggdistinct != NIL)
		{
			grouped = lappend(grouped, output);
			continue;
		}
		if (list_length(aggregate->args) != 1 || aggregate->aggfilter != NULL)
			return false;
		part = key_part_number_of_column(root, rel, htable_strip_relabels((Node *)
												   linitial_node(TargetEntry, aggregate->args)->expr));
		if (part < 0 || (last_part >= 0 && part != last_part) ||
			!htable_order_for_aggregate(aggregate, mapping, part, &order))
			return false;
		rows->both_ends |= last_part >= 0 && order.reversed != rows->within.reversed;
		rows->within = order;
		last_part = part;
	}
	rows->within.reversed |= rows->both_ends;
	rows->any_direction = last_part < 0;
	rows->nparts = parts_that_determine(root, rel, grouped);
	if (last_part < 0)
		return true;
	if (last_part < rows->nparts || (root->parse->groupClause == NIL && has_one_group(rel, last_part)))
		return false;
	rows->nparts = last_part;
	return true;
}

/* ---- several rows of each group ---- */

/*
 * The first rows in an order that begins with a key part are among the first rows of the groups before that part.  If
 * the key does not give the whole order, or with `needs_ties`, rows with the last one's value in that part are added.
 */
static bool
rows_for_order(PlannerInfo *root, RelOptInfo *rel, List *wanted, bool needs_ties, HtableFirstRows *rows)
{
	const HtableMapping *mapping = ((HtableRelInfo *) rel->fdw_private)->mapping;

	if (wanted == NIL)
		return false;
	for (int part = 1; part < mapping->nkeys; part++)
	{
		if (!htable_order_pathkey_is_column(linitial(wanted), rel, mapping->keys[part].column))
			continue;
		rows->nparts = part;
		rows->within = order_within_group(root, rel, part, wanted);
		needs_ties |= list_length(rows->within.pathkeys) < list_length(wanted);
		rows->with_ties = needs_ties && part + 1 < mapping->nkeys;
		return rows->within.pathkeys != NIL && (!needs_ties || mapping->keys[part].column->codec->canonical);
	}
	return false;
}

/*
 * PostgreSQL makes an outer query's "row_number() <= n" a run condition, by which the window drops all later rows.  The
 * window's other functions must not look at these rows either.
 */
static bool
rows_for_window(PlannerInfo *root, RelOptInfo *rel, HtableFirstRows *rows)
{
	const WindowClause *window = linitial(root->parse->windowClause);
	List	   *tlist = root->processed_tlist;
	Node	   *count = NULL;
	bool		needs_ties = false;

	foreach_ptr(const WindowFunc, function, find_window_functions((Node *) tlist, 1)->windowFuncs[1])
	{
		if (function->winfnoid != F_ROW_NUMBER && function->winfnoid != F_RANK_ && function->winfnoid != F_DENSE_RANK_)
			return false;
		if (count != NULL || function->winfnoid == F_DENSE_RANK_)
			continue;
		count = compat_window_run_bound(window, function);
		needs_ties = function->winfnoid == F_RANK_;
	}
	if (count == NULL || contain_subplans(count))
		return false;
	rows->count = coerce_to_target_type(NULL, count, exprType(count), INT8OID, -1, COERCION_IMPLICIT,
										COERCE_IMPLICIT_CAST, -1);
	return rows->count != NULL &&
		rows_for_order(root, rel, make_pathkeys_for_sortclauses(root, window->orderClause, tlist), needs_ties, rows) &&
		parts_that_determine(root, rel, get_sortgrouplist_exprs(window->partitionClause, tlist)) <= rows->nparts;
}

static bool
rows_for_query(PlannerInfo *root, RelOptInfo *rel, HtableFirstRows *rows)
{
	const Query *query = root->parse;
	List	   *outputs = list_make2(root->processed_tlist, query->havingQual);
	bool		is_grouped = query->hasAggs || query->groupClause != NIL || root->hasHavingQual;

	/* A statement that changes or locks rows needs them all. */
	if (query->commandType != CMD_SELECT || root->rowMarks != NIL)
		return false;
	if (query->hasTargetSRFs || query->groupingSets != NIL || contain_volatile_functions((Node *) outputs))
		return false;
	if (query->hasWindowFuncs)
		return !is_grouped && list_length(query->windowClause) == 1 && rows_for_window(root, rel, rows);
	if (is_grouped)
		return !contain_subplans((Node *) outputs) && rows_for_aggregates(root, rel, outputs, rows);
	if (query->distinctClause != NIL)
		return !contain_subplans((Node *) outputs) && rows_for_distinct(root, rel, rows);
	rows->count = query->limitCount;
	rows->offset = query->limitOffset;
	return htable_limit_counts_rows_of(root, rel) && rows_for_order(root, rel, root->sort_pathkeys, false, rows) &&
		!has_one_group(rel, rows->nparts);
}

bool
htable_needs_first_rows(PlannerInfo *root, RelOptInfo *rel, HtableFirstRows *rows)
{
	const HtableRelInfo *info = rel->fdw_private;

	*rows = (HtableFirstRows) {0};
	/* Only a scan of key ranges over a composite row key has groups to skip. */
	if (!htable_enable_skip_scan || info->mapping->nkeys <= 1 || info->by_keys || rel->lateral_relids != NULL)
		return false;
	if (!htable_is_all_of_query(root, rel) || !htable_order_is_usable(info->mapping))
		return false;
	return rows_for_query(root, rel, rows) && rows->nparts > 0 && rows->nparts < info->mapping->nkeys &&
		htable_may_test_quals_twice(rel);
}
