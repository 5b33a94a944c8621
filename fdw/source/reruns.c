/*
 * reruns.c
 *		How often the plan of a statement expects to run one of its scans.
 *
 * A scan runs once for each row of the node that evaluates its sub-select, or of the outer side
 * of its nested loop.  The number here errs on the low side: the rows of a node are those that
 * pass its conditions, and estimates count only if they rest on statistics.  PostgreSQL takes a
 * table that was never analyzed to have thousands of rows, even if it has two.
 */
#include "spool.h"

#include "catalog/pg_class.h"
#include "nodes/nodeFuncs.h"
#include "parser/parsetree.h"
#include "utils/syscache.h"

typedef struct Search
{
	const PlannedStmt *statement;
	const Plan *scan;
	const Bitmapset *fixed;		/* parameters whose change makes the scan read other rows */
	bool		complete;		/* a loop that sets one of them was met, so loops around it do not count */
} Search;

static List *
children_of(const Plan *plan)
{
	List	   *children = NIL;

	switch (nodeTag(plan))
	{
		case T_Append:
			return ((const Append *) plan)->appendplans;
		case T_MergeAppend:
			return ((const MergeAppend *) plan)->mergeplans;
		case T_SubqueryScan:
			return list_make1(((const SubqueryScan *) plan)->subplan);
		case T_CustomScan:
			return ((const CustomScan *) plan)->custom_plans;
		default:
			if (outerPlan(plan) != NULL)
				children = lappend(children, outerPlan(plan));
			return innerPlan(plan) != NULL ? lappend(children, innerPlan(plan)) : children;
	}
}

/* ---- rows ---- */

static bool
is_analyzed(Oid relid)
{
	HeapTuple	tuple = SearchSysCache1(RELOID, ObjectIdGetDatum(relid));
	bool		analyzed;

	if (!HeapTupleIsValid(tuple))
		return false;
	analyzed = ((Form_pg_class) GETSTRUCT(tuple))->reltuples >= 0;
	ReleaseSysCache(tuple);
	return analyzed;
}

/* Do all rows of the plan come from analyzed tables or from constants? */
static bool
has_statistics(const Search *search, const Plan *plan)
{
	List	   *children = children_of(plan);
	ListCell   *lc;

	check_stack_depth();
	switch (nodeTag(plan))
	{
		case T_SeqScan:
		case T_IndexScan:
		case T_IndexOnlyScan:
		case T_BitmapHeapScan:
		case T_ForeignScan:
			if (((const Scan *) plan)->scanrelid == 0)
				return false;
			return is_analyzed(rt_fetch(((const Scan *) plan)->scanrelid, search->statement->rtable)->relid);
		case T_ProjectSet:
			return false;
		case T_ValuesScan:
		case T_Result:
			break;
		default:
			if (children == NIL)
				return false;
	}
	foreach(lc, children)
	{
		if (!has_statistics(search, lfirst(lc)))
			return false;
	}
	return true;
}

/* The part of its children's rows that a node takes if this part of its own rows is wanted. */
static double
fraction_below(const Plan *plan, double fraction)
{
	if (IsA(plan, Limit))
		return fraction * Min(plan->plan_rows / Max(outerPlan(plan)->plan_rows, 1), 1);
	if (IsA(plan, Sort) || IsA(plan, Hash) || (IsA(plan, Agg) && ((const Agg *) plan)->aggstrategy != AGG_SORTED))
		return 1;
	return fraction;
}

/* ---- loops ---- */

/* Multiplies the runs by the rows of a loop that sets these parameters. */
static double
repeat(Search *search, double runs, const Plan *loop, double fraction, const List *params)
{
	ListCell   *lc;

	foreach(lc, params)
	{
		int			param = IsA(params, IntList) ? lfirst_int(lc) : lfirst_node(NestLoopParam, lc)->paramno;

		search->complete = search->complete || bms_is_member(param, search->fixed);
	}
	if (search->complete || !has_statistics(search, loop))
		return runs;
	return runs * Max(loop->plan_rows * fraction, 1);
}

static bool
collect_subplans(Node *node, List **subplans)
{
	if (node == NULL)
		return false;
	if (IsA(node, SubPlan))
		*subplans = lappend(*subplans, node);
	return expression_tree_walker(node, collect_subplans, subplans);
}

/* The sub-selects that a node evaluates: its initPlans, and those in its target list and conditions. */
static List *
subplans_of(const Plan *plan)
{
	List	   *subplans = list_copy(plan->initPlan);

	collect_subplans((Node *) plan->targetlist, &subplans);
	collect_subplans((Node *) plan->qual, &subplans);
	if (IsA(plan, NestLoop) || IsA(plan, MergeJoin) || IsA(plan, HashJoin))
		collect_subplans((Node *) ((const Join *) plan)->joinqual, &subplans);
	return subplans;
}

/* Runs of the scan for each run of a plan, of whose rows a part is wanted; 0 if the scan is not in it. */
static double
runs_in(Search *search, const Plan *plan, double fraction)
{
	ListCell   *lc;

	/* A parallel worker lacks the sub-selects that it must not run. */
	if (plan == NULL || plan == search->scan)
		return plan != NULL;
	check_stack_depth();
	foreach(lc, children_of(plan))
	{
		double		runs = runs_in(search, lfirst(lc), fraction_below(plan, fraction));

		if (runs > 0 && IsA(plan, NestLoop) && lfirst(lc) == innerPlan(plan))
			return repeat(search, runs, outerPlan(plan), fraction, ((const NestLoop *) plan)->nestParams);
		if (runs > 0)
			return runs;
	}
	foreach(lc, subplans_of(plan))
	{
		const SubPlan *sub = lfirst(lc);
		bool		may_stop = sub->subLinkType == EXISTS_SUBLINK || sub->subLinkType == CTE_SUBLINK;
		double		runs = runs_in(search, list_nth(search->statement->subplans, sub->plan_id - 1), may_stop ? 0 : 1);

		if (runs > 0)
			return sub->parParam != NIL ? repeat(search, runs, plan, fraction, sub->parParam) : runs;
	}
	return 0;
}

double
htable_reruns_planned(const ForeignScanState *node, const Bitmapset *fixed)
{
	Search		search = {node->ss.ps.state->es_plannedstmt, node->ss.ps.plan, fixed, false};

	return Max(runs_in(&search, search.statement->planTree, 1), 1);
}
