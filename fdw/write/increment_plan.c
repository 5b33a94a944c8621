/*
 * increment_plan.c
 *		Is what an UPDATE sets n + k of a column n to which HBase can add?
 *
 * An Increment of HBase needs no look at the row before it, and meets no conflict.
 */
#include "direct.h"

#include "catalog/pg_type.h"
#include "optimizer/optimizer.h"
#include "utils/fmgroids.h"
#include "utils/lsyscache.h"

static bool
is_column(Node *node, Index rti, AttrNumber attno)
{
	return IsA(node, Var) && ((Var *) node)->varno == (int) rti &&
		((Var *) node)->varattno == attno && ((Var *) node)->varlevelsup == 0;
}

/* Does HBase's Increment add to what the column's bytes mean? */
static bool
is_counter(const HtableColumn *column)
{
	const HtableCodec *codec = column->codec;

	if (column->kind != HTABLE_COLUMN_CELL || column->typid != INT8OID || column->element > 0 || column->missing.data != NULL)
		return false;
	return htable_codec_is_java_long(codec) ||
		(codec->encoding == HTABLE_ENCODING_PHOENIX && codec->width == 8 && !codec->descending);
}

Expr *
htable_increment_amount(PlannerInfo *root, const HtableColumn *column, Node *expr, Index rti, int *sign)
{
	OpExpr	   *op = (OpExpr *) expr;
	Node	   *amount = NULL;

	if (!is_counter(column) || !IsA(expr, OpExpr) || list_length(op->args) != 2)
		return NULL;
	switch (get_opcode(op->opno))
	{
		case F_INT8MI:
		case F_INT84MI:
		case F_INT82MI:
			*sign = -1;
			break;
		case F_INT8PL:
		case F_INT84PL:
		case F_INT82PL:
		case F_INT48PL:
		case F_INT28PL:
			*sign = 1;
			break;
		default:
			return NULL;
	}
	if (is_column(linitial(op->args), rti, column->attnum))
		amount = lsecond(op->args);
	else if (*sign > 0 && is_column(lsecond(op->args), rti, column->attnum))
		amount = linitial(op->args);
	if (amount == NULL || bms_is_member(rti, pull_varnos(root, amount)) ||
		contain_volatile_functions(amount) || contain_subplans(amount))
		return NULL;
	return (Expr *) amount;
}
