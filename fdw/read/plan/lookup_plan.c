/*
 * lookup_plan.c
 * Builds paths and plans for the inner scan of a batched lookup join (fdw/read/join), which reads for many outer rows
 * at a time.
 *
 * The path is that of a nested loop's inner side, with key conditions on values of the outer side.  A node on the outer
 * side provides these values for all rows that it has read ahead.
 */
#include "plan.h"

#include "nodes/nodeFuncs.h"
#include "optimizer/optimizer.h"

/*
 * The inner scan of a join is not expected to end early if a smaller share of the rows that it gets passes its quals.
 */
#define MIN_PASSING_SHARE	0.05

ForeignPath *
htable_make_lookup_inner_path(const ForeignPath *path, HtableLookupPlan *lookup)
{
	ForeignPath *copy = makeNode(ForeignPath);

	memcpy(copy, path, sizeof(ForeignPath));
	copy->fdw_private = lappend(list_copy(path->fdw_private), lookup);
	return copy;
}

HtableLookupPlan *
htable_lookup_of_path(const ForeignPath *path)
{
	return list_length(path->fdw_private) > 3 ? lfourth(path->fdw_private) : NULL;
}

bool
htable_lookup_differs(const HtableLookupPlan *lookup, const RelOptInfo *rel, const RestrictInfo *rinfo)
{
	return lookup != NULL && !bms_is_subset(rinfo->clause_relids, rel->relids);
}

/*
 * Expression walker: adjusts references to the outer side to the form that its target list `tlist` has.  A clause may
 * reference them from below an outer join that the planner has placed before this join.
 */
static bool
adjust_vars_to_outer_tlist(Node *node, void *tlist)
{
	if (node == NULL)
		return false;
	foreach_node(TargetEntry, tle, (List *) tlist)
	{
		if (compat_copy_nulling_rels(node, (Node *) tle->expr))
			return false;
	}
	return expression_tree_walker(node, adjust_vars_to_outer_tlist, tlist);
}

List *
htable_lookup_plan(PlannerInfo *root, HtableLookupPlan *lookup, List *exprs, bool stops_early)
{
	List	   *expr_indexes = NIL;
	int			first;

	if (lookup == NULL)
		return NIL;
	first = list_length(lookup->ahead->custom_exprs);
	for (int i = 0; i < list_length(exprs); i++)
	{
		Node	   *expr = list_nth(exprs, i);

		if (bms_is_empty(pull_varnos(root, expr)))
			continue;
		expr = copyObject(expr);
		adjust_vars_to_outer_tlist(expr, lookup->ahead->custom_scan_tlist);
		lookup->ahead->custom_exprs = lappend(lookup->ahead->custom_exprs, expr);
		expr_indexes = lappend_int(expr_indexes, i);
	}
	/* The list's members are in the order of the enum HtableLookupJoinPlanItem. */
	return list_make4(makeInteger(lookup->param), makeInteger(first), expr_indexes,
					  makeInteger(stops_early ? lookup->early_stop : HTABLE_STOP_NEVER));
}

/* Is the relation the inner side of a semi-join or an anti-join, which needs only one match of each outer row? */
static bool
is_tested_for_existence(PlannerInfo *root, RelOptInfo *rel)
{
	foreach_ptr(const SpecialJoinInfo, join, root->join_info_list)
	{
		if ((join->jointype == JOIN_SEMI || join->jointype == JOIN_ANTI) &&
			bms_equal(join->syn_righthand, IS_OTHER_REL(rel) ? rel->top_parent_relids : rel->relids))
			return true;
	}
	return false;
}

bool
htable_scan_stops_early(PlannerInfo *root, const Path *path, const HtableIndexUse *index,
						const HtableLookupPlan *lookup)
{
	RelOptInfo *rel = path->parent;
	const HtableRelInfo *info = rel->fdw_private;
	bool		by_limit = lookup == NULL && htable_may_stop_early(root, path->pathkeys);
	bool		by_join;

	if (lookup != NULL)
		by_join = lookup->early_stop != HTABLE_STOP_NEVER;
	else
		by_join = path->param_info != NULL && is_tested_for_existence(root, rel);
	if (by_limit || !by_join)
		return by_limit;
	if (index != NULL)
		return htable_index_passing_share(root, rel, index) >= MIN_PASSING_SHARE;
	return rel->rows >= MIN_PASSING_SHARE * htable_cost_rows_sent(root, rel, &info->restrictions, info->unsent);
}
