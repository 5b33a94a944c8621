/*
 * plan_tree.c
 *		Finds the nodes above a foreign scan, and shows the scan's expressions in EXPLAIN.
 *
 * PostgreSQL gives a foreign-data wrapper only its own node.  The search uses the executor's
 * tree, not the plan, because PostgreSQL has a walker for it, which also finds the sub-selects
 * in every kind of expression.
 */
#include "base.h"

#include "nodes/nodeFuncs.h"
#include "utils/ruleutils.h"

/* Registry of each EState's top node. */
static dlist_head roots = DLIST_STATIC_INIT(roots);

void
htable_register_plan_root(PlanState *node)
{
	htable_registry_add(node->state->es_query_cxt, &roots, node->state, node);
}

/* Tree walker.  *lineage starts with the wanted node; if that node is in this tree, appends its ancestors. */
static bool
collect_ancestors_walker(PlanState *node, List **lineage)
{
	if (node == linitial(*lineage))
		return true;
	if (!planstate_tree_walker(node, collect_ancestors_walker, lineage))
		return false;
	*lineage = lappend(*lineage, node);
	return true;
}

List *
htable_plan_node_and_ancestors(const PlanState *node)
{
	List	   *lineage = list_make1(unconstify(PlanState *, node));
	PlanState  *root = htable_registry_find(&roots, node->state);

	if (root != NULL)
		(void) collect_ancestors_walker(root, &lineage);
	return lineage;
}

SubPlan *
htable_subplan_of_child(const PlanState *parent, const PlanState *child)
{
	foreach_node(SubPlanState, state, list_concat_copy(parent->initPlan, parent->subPlan))
	{
		if (state->planstate == child)
			return state->subplan;
	}
	return NULL;
}

/* ---- EXPLAIN ---- */

/*
 * Returns a scan's ancestors for ruleutils.c.  A SubPlan is an ancestor of its nodes, as in PostgreSQL's
 * ExplainSubPlans.
 */
List *
htable_explain_ancestors(ForeignScanState *node)
{
	List	   *ancestors = NIL;
	List	   *lineage;

	/* The search is slow when it is repeated for many partitions, and is needless without parameters. */
	if (bms_is_empty(node->ss.ps.plan->allParam))
		return NIL;
	lineage = htable_plan_node_and_ancestors(&node->ss.ps);
	for (int i = 1; i < list_length(lineage); i++)
	{
		const PlanState *parent = list_nth(lineage, i);
		SubPlan    *subselect = htable_subplan_of_child(parent, list_nth(lineage, i - 1));

		if (subselect != NULL)
			ancestors = lappend(ancestors, subselect);
		ancestors = lappend(ancestors, parent->plan);
	}
	return ancestors;
}

char *
htable_explain_expression(ForeignScanState *node, ExplainState *es, List *ancestors, Node *clause)
{
	List	   *context = set_deparse_context_plan(es->deparse_cxt, node->ss.ps.plan, ancestors);

	return deparse_expression(clause, context, list_length(es->rtable) > 1 || es->verbose, false);
}
