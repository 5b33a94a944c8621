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

/* With `is_coalesced`, also accepts coalesce(n, 0), and says so. */
static bool
is_column(Node *node, Index rti, AttrNumber attno, bool *is_coalesced)
{
	const List *args = IsA(node, CoalesceExpr) && is_coalesced != NULL ? ((CoalesceExpr *) node)->args : NIL;
	const Const *zero = list_length(args) == 2 && IsA(lsecond(args), Const) ? lsecond(args) : NULL;

	if (zero != NULL && zero->consttype == INT8OID && !zero->constisnull && DatumGetInt64(zero->constvalue) == 0)
		return *is_coalesced = is_column(linitial(args), rti, attno, NULL);
	return IsA(node, Var) && ((Var *) node)->varno == (int) rti &&
		((Var *) node)->varattno == attno && ((Var *) node)->varlevelsup == 0;
}

/* Does HBase's Increment add to what the column's bytes mean? */
bool
htable_column_is_counter(const HtableColumn *column)
{
	const HtableCodec *codec = column->codec;

	if ((column->kind != HTABLE_COLUMN_CELL && column->kind != HTABLE_COLUMN_VALUE) || column->typid != INT8OID ||
		column->element > 0 || column->missing.data != NULL)
		return false;
	return htable_codec_is_java_long(codec) ||
		(codec->encoding == HTABLE_ENCODING_PHOENIX && codec->width == 8 && !codec->descending);
}

Expr *
htable_increment_amount(Node *expr, Index rti, AttrNumber attno, int *sign, bool *is_coalesced)
{
	OpExpr	   *op = (OpExpr *) expr;
	Node	   *amount = NULL;
	Bitmapset  *read = NULL;

	if (!IsA(expr, OpExpr) || list_length(op->args) != 2)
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
	if (is_column(linitial(op->args), rti, attno, is_coalesced))
		amount = lsecond(op->args);
	else if (*sign > 0 && is_column(lsecond(op->args), rti, attno, is_coalesced))
		amount = linitial(op->args);
	pull_varattnos(amount, rti, &read);
	if (amount == NULL || !bms_is_empty(read) || contain_volatile_functions(amount) || contain_subplans(amount))
		return NULL;
	return (Expr *) amount;
}
