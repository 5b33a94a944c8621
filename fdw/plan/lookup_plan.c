/*
 * lookup_plan.c
 *		Scans that read for many rows of a join at a time (fdw/join): their paths, and
 *		what their plans say of it.
 *
 * The path is that of a nested loop, whose conditions on the key take values of the
 * outer side.  These values are shown by a node there, for all rows that it has read.
 */
#include "plan.h"
#include "fdw/source/lookup.h"

#include "nodes/nodeFuncs.h"
#include "optimizer/optimizer.h"

ForeignPath *
htable_lookup_path(const ForeignPath *path, HtableLookupPlan *lookup)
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
 * In an expression about the outer side: its columns as that side gives them.  A clause may
 * have them from below an outer join that the planner has put before this one.
 */
static bool
as_given(Node *node, void *tlist)
{
	ListCell   *lc;

	if (node == NULL)
		return false;
	foreach(lc, (List *) tlist)
	{
		if (compat_take_nulling(node, (Node *) lfirst_node(TargetEntry, lc)->expr))
			return false;
	}
	return expression_tree_walker(node, as_given, tlist);
}

List *
htable_lookup_plan(PlannerInfo *root, HtableLookupPlan *lookup, List *exprs)
{
	List	   *places = NIL;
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
		as_given(expr, lookup->ahead->custom_scan_tlist);
		lookup->ahead->custom_exprs = lappend(lookup->ahead->custom_exprs, expr);
		places = lappend_int(places, i);
	}
	/* in the order of HtableLookupPrivate */
	return list_make3(makeInteger(lookup->param), makeInteger(first), places);
}
