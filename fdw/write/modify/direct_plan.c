/*
 * direct_plan.c
 *		Decides whether UPDATE t SET c = ... WHERE key = ... can run without a scan.
 *
 * Other UPDATEs, and DELETE, must know the cells that they overwrite, or their timestamps.
 * A direct UPDATE reads at most the column that it sets, so HBase can run it as a
 * conditional mutation.
 */
#include "direct.h"

#include "access/sysattr.h"
#include "access/table.h"
#include "catalog/pg_proc.h"
#include "nodes/makefuncs.h"
#include "nodes/nodeFuncs.h"
#include "optimizer/optimizer.h"
#include "parser/parsetree.h"
#include "utils/fmgroids.h"
#include "utils/lsyscache.h"

/*
 * Returns NULL, with *planned filled in, if the subplan is a plain foreign scan of row keys that the statement lists;
 * otherwise the reason.
 */
static const char *
why_scan_bars_direct_update(PlannerInfo *root, const ForeignScan *scan, Index rti, HtableScanPlan *planned)
{
	if (root->parse->resultRelation != (int) rti)
		return "The statement names a parent of the table.";
	/* A subquery or WITH might read the same HBase table. */
	if (root->parse->hasSubLinks || root->parse->cteList != NIL || root->query_level != 1 ||
		root->glob->subplans != NIL)
		return "The statement has a subquery or WITH.";
	if (!IsA(scan, ForeignScan) || scan->scan.scanrelid != rti || scan->scan.plan.qual != NIL ||
		scan->operation != CMD_SELECT)
		return "PostgreSQL must evaluate a condition or a join.";
	htable_scan_plan_unpack(planned, scan);
	if (planned->time_conds != NIL || planned->as_of_conds != NIL)
		return "A condition is on a timestamp.";
	if (!planned->lists_keys)
		return "The conditions do not list the row keys.";
	return NULL;
}

/* Returns NULL if a new value of one column is valid regardless of the rest of the row; otherwise the reason. */
static const char *
why_table_bars_direct_update(const HtableMapping *mapping)
{
	Relation	rel = table_open(mapping->relid, NoLock);
	bool		independent = htable_has_no_checks_or_generated(rel);

	Assert(mapping->options->shape == HTABLE_SHAPE_ROW || !mapping->options->updatable);
	table_close(rel, NoLock);
	if (get_rel_relispartition(mapping->relid))
		return "The table is a partition.";
	if (mapping->has_mvcc)
		return "The table has the option \"mvcc\".";
	if (!independent)
		return "The table has a check constraint or a generated column.";
	if (mapping->row_ttl > 0)
		return "The table has the option \"row_ttl\".";
	return NULL;
}

/* Does RETURNING show nothing but the key and the column? */
static bool
returns_only_key_and_column(const ModifyTable *plan, Index rti, const HtableMapping *mapping, AttrNumber attno)
{
	Bitmapset  *offsets = NULL;
	int			member = -1;

	pull_varattnos((Node *) plan->returningLists, rti, &offsets);
	while ((member = bms_next_member(offsets, member)) >= 0)
	{
		int			shown = member + FirstLowInvalidHeapAttributeNumber;

		if (shown <= 0 || htable_mapping_column(mapping, shown) == NULL ||
			(shown != attno && htable_mapping_column(mapping, shown)->kind != HTABLE_COLUMN_KEY))
			return false;
	}
	return true;
}

/* ---- SET c = value ---- */

/*
 * Might the function read data or have side effects?  Immutable functions do not, nor do the clock
 * functions listed here.
 */
static bool
function_may_read_or_write(Oid function, void *context)
{
	switch (function)
	{
		case F_NOW:
		case F_TRANSACTION_TIMESTAMP:
		case F_STATEMENT_TIMESTAMP:
		case F_TIMESTAMP_TIMESTAMPTZ:
		case F_DATE_TIMESTAMPTZ:
			return false;
		default:
			return func_volatile(function) != PROVOLATILE_IMMUTABLE;
	}
}

/* Does the expression node compute its value only from its arguments, by functions whose OIDs it contains? */
static bool
node_depends_only_on_arguments(const Node *node)
{
	switch (nodeTag(node))
	{
		case T_Param:
			return ((const Param *) node)->paramkind == PARAM_EXTERN;
		case T_Const:
		case T_List:
		case T_FuncExpr:
		case T_OpExpr:
		case T_DistinctExpr:
		case T_NullIfExpr:
		case T_ScalarArrayOpExpr:
		case T_BoolExpr:
		case T_RelabelType:
		case T_CoerceViaIO:
		case T_ArrayCoerceExpr:
		case T_CaseExpr:
		case T_CaseTestExpr:
		case T_ArrayExpr:
		case T_RowExpr:
		case T_CoalesceExpr:
		case T_MinMaxExpr:
		case T_SQLValueFunction:
		case T_NullTest:
		case T_BooleanTest:
		case T_FieldSelect:
		case T_SubscriptingRef:
			return true;
		default:
			return false;
	}
}

/*
 * May the expression read a row, or may it matter whether it is evaluated at all?
 * Immutable expressions do not count: the planner evaluates them whether or not a row exists.
 */
static bool
expr_must_run_per_row(Node *node, void *context)
{
	if (node == NULL)
		return false;
	return !node_depends_only_on_arguments(node) ||
		check_functions_in_node(node, function_may_read_or_write, context) ||
		expression_tree_walker(node, expr_must_run_per_row, context);
}

/* Are all predicates on non-key columns equality tests of cells?  HBase tests those again when it writes. */
static bool
cell_quals_are_all_equalities(const List *cell_conds, const HtableMapping *mapping)
{
	foreach_ptr(List, cond, cell_conds)
	{
		const HtableColumn *column;

		/* The member of a map has a column only in the scan's own mapping. */
		if (intVal(linitial(cond)) != HTABLE_COND_CELL_COMPARE || intVal(lthird(cond)) != HTABLE_EQ ||
			intVal(lsecond(cond)) > mapping->natts)
			return false;
		column = htable_mapping_column(mapping, intVal(lsecond(cond)));
		if (column->kind != HTABLE_COLUMN_CELL || column->missing.data != NULL || column->element > 0)
			return false;
	}
	return true;
}

/*
 * Does equality on each key part determine a single row key?  Otherwise a value known only at run time may match many.
 */
static bool
equality_fixes_row_key(const HtableMapping *mapping)
{
	for (int i = 0; i < mapping->nkeys; i++)
	{
		if (!htable_keypart_equality_fixes(&mapping->keys[i]))
			return false;
	}
	return true;
}

/* Replaces the assigned expressions in the scan's target list with NULLs, since a direct UPDATE does not use them. */
static void
replace_assignments_with_nulls(ForeignScan *scan)
{
	foreach_node(TargetEntry, tle, scan->scan.plan.targetlist)
	{
		if (!tle->resjunk)
			tle->expr = (Expr *) makeNullConst(exprType((Node *) tle->expr), exprTypmod((Node *) tle->expr),
												exprCollation((Node *) tle->expr));
	}
}

/*
 * Returns why the UPDATE needs a scan.  Otherwise returns NULL, and sets *sign as in HtablePlannedDirect, and *expr to
 * the increment or value.
 */
static const char *
why_update_needs_scan(PlannerInfo *root, ModifyTable *plan, Index rti, const HtableMapping *mapping,
					  int *sign, Expr **expr)
{
	ForeignScan *scan = (ForeignScan *) outerPlan(plan);
	HtableScanPlan planned;
	const char *obstacle;
	const HtableColumn *column;
	Expr	   *assigned;

	if ((obstacle = why_scan_bars_direct_update(root, scan, rti, &planned)) != NULL ||
		(obstacle = why_table_bars_direct_update(mapping)) != NULL)
		return obstacle;
	if (list_length(root->update_colnos) != 1)
		return "The statement sets several columns.";
	column = htable_mapping_column(mapping, linitial_int(root->update_colnos));
	assigned = linitial_node(TargetEntry, root->processed_tlist)->expr;
	if (column == NULL || column->kind != HTABLE_COLUMN_CELL || column->element > 0)
		return "The column is not a cell of its own.";
	if (htable_columns_read_for_indexes(mapping, CMD_UPDATE, bms_make_singleton(column->attnum)) != NULL)
		return "The column has an index.";
	if (!returns_only_key_and_column(plan, rti, mapping, column->attnum))
		return "RETURNING shows other columns.";
	*expr = NULL;
	if (htable_column_is_counter(column))
		*expr = htable_increment_amount((Node *) assigned, rti, column->attnum, sign, NULL);
	if (*expr != NULL && planned.cell_conds != NIL)
		return "An Increment cannot have conditions on cells.";
	if (*expr != NULL)
		return htable_enable_increment ? NULL : "\"htable_fdw.enable_increment\" is off.";
	*expr = assigned;
	*sign = 0;
	if (expr_must_run_per_row((Node *) assigned, NULL))
		return "The new value must be computed for each row, and is not an addition to a counter.";
	if (!cell_quals_are_all_equalities(planned.cell_conds, mapping))
		return "A condition on a cell is not a plain equality.";
	if (!equality_fixes_row_key(mapping))
		return "One value of the key may be several row keys.";
	/* The direct UPDATE would look the whole row up, to count it before COMMIT. */
	if (mapping->options->write_mode == HTABLE_WRITE_TRANSACTION && mapping->has_marker && htable_enable_projection &&
		htable_has_row_hint(mapping->relid, HTABLE_HINT_WIDE_ROWS))
		return "The rows are wide, and a scan seeks to the column.";
	return htable_enable_overwrite ? NULL : "\"htable_fdw.enable_overwrite\" is off.";
}

const char *
htable_direct_obstacle(PlannerInfo *root, ModifyTable *plan, Index rti, const HtableMapping *mapping)
{
	Expr	   *expr;
	int			sign;
	const char *obstacle = why_update_needs_scan(root, plan, rti, mapping, &sign, &expr);

	/* If there is no obstacle here, PostgreSQL has not called PlanDirectModify, for one of these reasons. */
	return obstacle != NULL ? obstacle : "A trigger, a check option, or OLD or NEW in RETURNING needs the row.";
}

bool
htablePlanDirectModify(PlannerInfo *root, ModifyTable *plan, Index rti, int subplan_index)
{
	ForeignScan *scan = (ForeignScan *) outerPlan(plan);
	HtableMapping *mapping;
	Expr	   *expr;
	HtablePlannedDirect direct = {.sets_tag = plan->canSetTag};

	if (plan->operation != CMD_UPDATE)
		return false;
	mapping = htable_mapping_make(planner_rt_fetch(rti, root)->relid);
	htable_modify_check(mapping, CMD_UPDATE);
	if (why_update_needs_scan(root, plan, rti, mapping, &direct.sign, &expr) != NULL)
		return false;
	scan->operation = CMD_UPDATE;
	scan->resultRelation = rti;
	direct.attno = (AttrNumber) linitial_int(root->update_colnos);
	direct.value_expr = list_length(scan->fdw_exprs);
	scan->fdw_exprs = lappend(scan->fdw_exprs, copyObject(expr));
	htable_scan_plan_set_direct(scan, &direct);
	replace_assignments_with_nulls(scan);
	return true;
}
