/*
 * direct_plan.c
 *		UPDATE t SET c = ... WHERE key = ...: does it need no scan before it?
 *
 * Others must know what they overwrite, or its timestamps, and so must DELETE.  Here the
 * statement reads nothing of the row but the column that it sets, if that; so HBase does
 * it under a condition.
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

/* The scan, if it and nothing else finds the rows, by keys that the statement fixes. */
static ForeignScan *
find_scan(PlannerInfo *root, ModifyTable *plan, Index rti)
{
	ForeignScan *scan = (ForeignScan *) outerPlan(plan);

	if (plan->operation != CMD_UPDATE || !IsA(scan, ForeignScan) || scan->scan.scanrelid != rti ||
		scan->scan.plan.qual != NIL || scan->operation != CMD_SELECT)
		return NULL;
	if (list_nth(scan->fdw_private, HTABLE_PRIVATE_TIME_CONDS) != NULL ||
		list_nth(scan->fdw_private, HTABLE_PRIVATE_AS_OF_CONDS) != NULL ||
		!boolVal(list_nth(scan->fdw_private, HTABLE_PRIVATE_POINTS)))
		return NULL;
	/* what else the statement reads may be the same HBase table */
	if (root->parse->hasSubLinks || root->parse->cteList != NIL || root->query_level != 1 ||
		root->glob->subplans != NIL || root->parse->resultRelation != (int) rti)
		return NULL;
	return scan;
}

/* Can a new value of one column be checked without the rest of the row? */
static bool
has_plain_rows(const HtableMapping *mapping)
{
	Relation	rel = table_open(mapping->relid, NoLock);
	bool		plain = !rel->rd_rel->relispartition && htable_columns_are_independent(rel);

	table_close(rel, NoLock);
	return plain && mapping->options->shape == HTABLE_SHAPE_ROW && mapping->row_ttl == 0;
}

/* The only column that is set, with what it is set to. */
static TargetEntry *
only_assignment(PlannerInfo *root)
{
	TargetEntry *only = NULL;
	ListCell   *lc;

	foreach(lc, root->processed_tlist)
	{
		TargetEntry *tle = lfirst_node(TargetEntry, lc);

		if (tle->resjunk)
			continue;
		if (only != NULL)
			return NULL;
		only = tle;
	}
	return only != NULL && list_length(root->update_colnos) == 1 ? only : NULL;
}

/* Does RETURNING show nothing but the key and the column? */
static bool
returns_known(const ModifyTable *plan, Index rti, const HtableMapping *mapping, AttrNumber attno)
{
	Bitmapset  *offsets = NULL;
	int			member = -1;

	pull_varattnos((Node *) plan->returningLists, rti, &offsets);
	while ((member = bms_next_member(offsets, member)) >= 0)
	{
		int			shown = member + FirstLowInvalidHeapAttributeNumber;

		if (shown <= 0 || mapping->columns[shown - 1] == NULL ||
			(shown != attno && mapping->columns[shown - 1]->kind != HTABLE_COLUMN_KEY))
			return false;
	}
	return true;
}

/* ---- a value that is given ---- */

/* Functions of the clock do not fail, and read nothing. */
static bool
may_matter(Oid function, void *context)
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

/* These nodes compute a value from their arguments alone, by the functions that they name. */
static bool
is_plain_node(const Node *node)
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
 * What is immutable PostgreSQL evaluates while it plans, whether or not there is a row.
 */
static bool
needs_row(Node *node, void *context)
{
	if (node == NULL)
		return false;
	return !is_plain_node(node) || check_functions_in_node(node, may_matter, context) ||
		expression_tree_walker(node, needs_row, context);
}

/* Do other conditions than those on keys compare cells for equality only?  HBase tests that again when it writes. */
static bool
tests_equality(const ForeignScan *scan, const HtableMapping *mapping)
{
	ListCell   *lc;

	foreach(lc, (List *) list_nth(scan->fdw_private, HTABLE_PRIVATE_CELL_CONDS))
	{
		List	   *cond = lfirst(lc);
		const HtableColumn *column;

		if (intVal(linitial(cond)) != HTABLE_COND_CELL_COMPARE || intVal(lthird(cond)) != HTABLE_EQ)
			return false;
		column = mapping->columns[intVal(lsecond(cond)) - 1];
		if (column->kind != HTABLE_COLUMN_CELL || column->missing.data != NULL)
			return false;
	}
	return true;
}

/* Can the column get a value by a cell of its own? */
static bool
takes_value(const HtableColumn *column)
{
	return column->kind == HTABLE_COLUMN_CELL && column->element == 0;
}

/* A value that is known only when the statement runs may be one of many keys. */
static bool
has_single_keys(const HtableMapping *mapping)
{
	for (int i = 0; i < mapping->nkeys; i++)
	{
		if (!htable_keypart_equality_fixes(&mapping->keys[i]))
			return false;
	}
	return true;
}

/* The scan's own target list is of the row before; nobody looks at what would be assigned. */
static void
forget_assignment(ForeignScan *scan)
{
	ListCell   *lc;

	foreach(lc, scan->scan.plan.targetlist)
	{
		TargetEntry *tle = lfirst_node(TargetEntry, lc);

		if (!tle->resjunk)
			tle->expr = (Expr *) makeNullConst(exprType((Node *) tle->expr), exprTypmod((Node *) tle->expr),
												exprCollation((Node *) tle->expr));
	}
}

bool
htablePlanDirectModify(PlannerInfo *root, ModifyTable *plan, Index rti, int subplan_index)
{
	ForeignScan *scan = find_scan(root, plan, rti);
	TargetEntry *assigned;
	HtableMapping *mapping;
	const HtableColumn *column;
	Expr	   *expr = NULL;
	int			sign = 0;

	if (scan == NULL || (assigned = only_assignment(root)) == NULL)
		return false;
	mapping = htable_mapping_make(planner_rt_fetch(rti, root)->relid);
	htable_modify_check(mapping, CMD_UPDATE);
	column = mapping->columns[linitial_int(root->update_colnos) - 1];
	if (column == NULL || !has_plain_rows(mapping) || !returns_known(plan, rti, mapping, column->attnum))
		return false;
	if (htable_enable_increment && list_nth(scan->fdw_private, HTABLE_PRIVATE_CELL_CONDS) == NULL)
		expr = htable_increment_amount(root, column, (Node *) assigned->expr, rti, &sign);
	if (expr == NULL && htable_enable_overwrite && takes_value(column) && tests_equality(scan, mapping) &&
		has_single_keys(mapping) && !needs_row((Node *) assigned->expr, NULL))
		expr = assigned->expr;
	if (expr == NULL)
		return false;
	scan->operation = CMD_UPDATE;
	scan->resultRelation = rti;
	scan->fdw_exprs = lappend(scan->fdw_exprs, copyObject(expr));
	lfirst(list_nth_cell(scan->fdw_private, HTABLE_PRIVATE_TARGET)) = NULL;
	lfirst(list_nth_cell(scan->fdw_private, HTABLE_PRIVATE_DIRECT)) =
		list_make4(makeInteger(column->attnum), makeInteger(expr == assigned->expr ? 0 : sign),
				   makeInteger(list_length(scan->fdw_exprs) - 1), makeBoolean(plan->canSetTag));
	forget_assignment(scan);
	return true;
}
