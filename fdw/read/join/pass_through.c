/*
 * pass_through.c
 *		The common parts of the custom scans that return the rows of their child plans.
 */
#include "join.h"

#include "executor/executor.h"
#include "nodes/nodeFuncs.h"

#ifdef USE_ASSERT_CHECKING
/*
 * EXPLAIN finds the fields of a sub-select's record column in the plan below, which it cannot reach through any custom
 * scan.  get_name_for_var_field then calls them f1, f2 and so on, but asserts that this happens only in a Result.
 */
static bool
has_record_column(Node *node, void *context)
{
	const Var  *var = (const Var *) node;

	if (node != NULL && IsA(node, Var))
		return var->vartype == RECORDOID && var->varattno > 0 && var->varno != ROWID_VAR;
	return expression_tree_walker(node, has_record_column, context);
}
#endif

CustomPath *
htable_pass_through_path(Path *child, const CustomPathMethods *methods)
{
	CustomPath *path = makeNode(CustomPath);

#ifdef USE_ASSERT_CHECKING
	if (has_record_column((Node *) child->pathtarget->exprs, NULL))
		return NULL;
#endif
	path->path = (Path) {
		.type = T_CustomPath,
		.pathtype = T_CustomScan,
		.parent = child->parent,
		.pathtarget = child->pathtarget,
		.parallel_safe = child->parallel_safe,
		.parallel_workers = child->parallel_workers,
		.rows = child->rows,
		.startup_cost = child->startup_cost,
		.total_cost = child->total_cost,
		.pathkeys = child->pathkeys
	};
	compat_copy_disabled_node_count(&path->path, child);
	path->flags = CUSTOMPATH_SUPPORT_PROJECTION;
	path->custom_paths = list_make1(child);
	path->methods = methods;
	return path;
}

CustomScan *
htable_pass_through_plan(const CustomPath *path, List *tlist, List *plans, const CustomScanMethods *methods)
{
	CustomScan *scan = makeNode(CustomScan);

	scan->scan.plan.targetlist = tlist;
	scan->custom_plans = plans;
	scan->custom_scan_tlist = copyObject(((Plan *) linitial(plans))->targetlist);
	scan->flags = path->flags;
	scan->methods = methods;
	return scan;
}

TupleTableSlot *
htable_project_scan_slot(CustomScanState *node)
{
	ExprContext *econtext = node->ss.ps.ps_ExprContext;

	if (node->ss.ps.ps_ProjInfo == NULL)
		return node->ss.ss_ScanTupleSlot;
	ResetExprContext(econtext);
	econtext->ecxt_scantuple = node->ss.ss_ScanTupleSlot;
	return ExecProject(node->ss.ps.ps_ProjInfo);
}

void
htable_rescan_children(CustomScanState *node)
{
	foreach_ptr(PlanState, child, node->custom_ps)
	{
		if (node->ss.ps.chgParam != NULL)
			UpdateChangedParamSet(child, node->ss.ps.chgParam);
		if (child->chgParam == NULL)
			ExecReScan(child);
	}
}

void
htable_end_children(CustomScanState *node)
{
	foreach_ptr(PlanState, child, node->custom_ps)
		ExecEndNode(child);
}
