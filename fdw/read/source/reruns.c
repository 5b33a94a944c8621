/*
 * reruns.c
 *		Estimates from a statement's plan how often one of its scans will run.
 *
 * A scan runs once for each row of the node that evaluates its sub-select, or of the outer side
 * of its nested loop.  The number here errs on the low side: the rows of a node are those that
 * pass its conditions, and estimates count only if they rest on statistics.  PostgreSQL takes a
 * table that was never analyzed to have thousands of rows, even if it has two.
 */
#include "spool.h"

#include "nodes/nodeFuncs.h"
#include "utils/rel.h"

/* ---- rows ---- */

/* Plan tree walker: does the node's row estimate depend on anything but analyzed tables and constants? */
static bool
estimate_lacks_statistics(PlanState *node, PlanState *parent)
{
	if (parent != NULL && htable_subplan_of_child(parent, node) != NULL)
		return false;
	switch (nodeTag(node->plan))
	{
		case T_SeqScan:
		case T_IndexScan:
		case T_IndexOnlyScan:
		case T_BitmapHeapScan:
		case T_ForeignScan:
			{
				Relation	table = ((ScanState *) node)->ss_currentRelation;

				return table == NULL || table->rd_rel->reltuples < 0;
			}
		case T_ProjectSet:
			return true;
		case T_ValuesScan:
		case T_Result:
		case T_Append:
		case T_MergeAppend:
		case T_SubqueryScan:
			break;
		default:
			if (outerPlanState(node) == NULL &&
				!(IsA(node, CustomScanState) && ((CustomScanState *) node)->custom_ps != NIL))
				return true;
	}
	return planstate_tree_walker(node, estimate_lacks_statistics, node);
}

/* Returns the fraction of its children's rows that a node fetches to produce `fraction` of its own rows. */
static double
fraction_of_child_rows_fetched(const Plan *plan, double fraction)
{
	if (IsA(plan, Limit))
		return fraction * Min(plan->plan_rows / Max(outerPlan(plan)->plan_rows, 1), 1);
	if (IsA(plan, Sort) || IsA(plan, Hash) || (IsA(plan, Agg) && ((const Agg *) plan)->aggstrategy != AGG_SORTED))
		return 1;
	return fraction;
}

/* ---- loops ---- */

/*
 * Returns `runs` times the iterations of a loop around the scan that sets `params`. If the scan's key ranges depend on
 * one of these (`fixed`), each iteration reads different rows, so neither this loop nor the enclosing ones count.
 */
static double
scale_executions_by_outer_loop(double runs, PlanState *loop, double fraction, const List *params,
							   const Bitmapset *fixed)
{
	/* A subplan lists its parameters by number, and a nested loop as nodes. */
	for (int i = 0; i < list_length(params); i++)
	{
		int			paramno;

		if (IsA(params, IntList))
			paramno = list_nth_int(params, i);
		else
			paramno = list_nth_node(NestLoopParam, params, i)->paramno;
		if (bms_is_member(paramno, fixed))
			return 1;
	}
	if (estimate_lacks_statistics(loop, NULL))
		return runs;
	return runs * Max(loop->plan->plan_rows * fraction, 1);
}

double
htable_estimate_scan_executions(const ForeignScanState *node, const Bitmapset *fixed)
{
	List	   *lineage = htable_plan_node_and_ancestors(&node->ss.ps);
	double		runs = 1;
	double		fraction = 1;	/* Fraction of the parent's rows that will be fetched. */

	for (int i = list_length(lineage) - 1; i > 0; i--)
	{
		PlanState  *parent = list_nth(lineage, i);
		PlanState  *child = list_nth(lineage, i - 1);
		const SubPlan *sub = htable_subplan_of_child(parent, child);

		if (sub != NULL && sub->parParam != NIL)
			runs = scale_executions_by_outer_loop(runs, parent, fraction, sub->parParam, fixed);
		else if (IsA(parent, NestLoopState) && child == innerPlanState(parent))
			runs = scale_executions_by_outer_loop(runs, outerPlanState(parent), fraction,
												  ((const NestLoop *) parent->plan)->nestParams, fixed);
		if (sub == NULL)
			fraction = fraction_of_child_rows_fetched(parent->plan, fraction);
		else if (sub->subLinkType == EXISTS_SUBLINK || sub->subLinkType == CTE_SUBLINK)
			fraction = 0;
		else
			fraction = 1;
	}
	return runs;
}
