/*
 * explain_expression.c
 *		Shows the expressions of a foreign scan in EXPLAIN.
 */
#include "base.h"

#include "utils/ruleutils.h"

/* Returns whether the plan tree holds `wanted`, and collects the nodes above that, innermost first. */
static bool
find_ancestors(Plan *plan, const Plan *wanted, List **ancestors)
{
	List	   *below = NIL;
	ListCell   *lc;

	if (plan == NULL)
		return false;
	if (plan == wanted)
		return true;
	if (plan->lefttree != NULL)
		below = lappend(below, plan->lefttree);
	if (plan->righttree != NULL)
		below = lappend(below, plan->righttree);
	if (IsA(plan, Append))
		below = list_concat(below, ((Append *) plan)->appendplans);
	else if (IsA(plan, MergeAppend))
		below = list_concat(below, ((MergeAppend *) plan)->mergeplans);
	else if (IsA(plan, SubqueryScan))
		below = lappend(below, ((SubqueryScan *) plan)->subplan);
	foreach(lc, below)
	{
		if (find_ancestors(lfirst(lc), wanted, ancestors))
		{
			*ancestors = lappend(*ancestors, plan);
			return true;
		}
	}
	return false;
}

List *
htable_explain_ancestors(ForeignScanState *node, ExplainState *es)
{
	List	   *ancestors = NIL;

	/* The search is long for each of many partitions, and is needless without parameters. */
	if (bms_is_empty(node->ss.ps.plan->allParam))
		return NIL;
	find_ancestors(es->pstmt->planTree, node->ss.ps.plan, &ancestors);
	return ancestors;
}

char *
htable_explain_expression(ForeignScanState *node, ExplainState *es, List *ancestors, Node *clause)
{
	List	   *context = set_deparse_context_plan(es->deparse_cxt, node->ss.ps.plan, ancestors);

	return deparse_expression(clause, context, list_length(es->rtable) > 1 || es->verbose, false);
}
