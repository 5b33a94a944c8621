/*
 * clause_truncated.c
 *		Recognizes predicates on a truncated key part, such as at::date = '2024-01-20' and those with date_trunc.
 *
 * keyrange_truncated.c computes their key ranges.  It needs an expression that never decreases as the column grows,
 * except where one known time zone changes its offset.  So a timestamptz may be converted to local time only once, not
 * counting conversions of a value that is already truncated to midnight.
 */
#include "clause_common.h"

#include "catalog/pg_type.h"
#include "nodes/nodeFuncs.h"
#include "utils/builtins.h"
#include "utils/fmgroids.h"
#include "utils/lsyscache.h"

static bool
is_non_null_const(const Node *node)
{
	return IsA(node, Const) && !((const Const *) node)->constisnull;
}

/*
 * Returns whether `name` is a full time zone name or UTC.  Abbreviations are rejected: they take precedence over zones
 * of the same name, and may have transitions of their own.
 */
static bool
is_full_time_zone_name(const char *name)
{
	return (strchr(name, '/') != NULL || pg_strcasecmp(name, "UTC") == 0) && pg_tzset(name) != NULL;
}

/*
 * If the call is a supported truncation or conversion of a date or timestamp, returns its date or timestamp argument;
 * otherwise NULL.  Sets *zone if the call names a time zone.
 */
static Node *
argument_of_truncating_call(const FuncExpr *call, char **zone)
{
	int			value_arg = 1;
	int			zone_arg = -1;

	switch (call->funcid)
	{
		case F_DATE_TIMESTAMP:
		case F_DATE_TIMESTAMPTZ:
		case F_TIMESTAMP_DATE:
		case F_TIMESTAMPTZ_DATE:
			value_arg = 0;
			break;
		case F_DATE_TRUNC_TEXT_TIMESTAMP:
		case F_DATE_TRUNC_TEXT_TIMESTAMPTZ:
			break;
		case F_DATE_TRUNC_TEXT_TIMESTAMPTZ_TEXT:
			zone_arg = 2;
			break;
		case F_TIMEZONE_TEXT_TIMESTAMPTZ:
			zone_arg = 0;
			break;
		default:
			return NULL;
	}
	for (int i = 0; i < list_length(call->args); i++)
	{
		if (i != value_arg && !is_non_null_const(list_nth(call->args, i)))
			return NULL;
	}
	if (zone_arg >= 0)
		*zone = TextDatumGetCString(list_nth_node(Const, call->args, zone_arg)->constvalue);
	return zone_arg < 0 || is_full_time_zone_name(*zone) ? list_nth(call->args, value_arg) : NULL;
}

/*
 * Returns whether the node is date_trunc to a day or a larger unit in the session's time zone.  A further conversion
 * preserves the order of such values.
 */
static bool
is_truncated_to_midnight(const Node *node)
{
	static const char *const units[] = {"day", "week", "month", "quarter", "year"};
	const FuncExpr *call = (const FuncExpr *) node;

	if (!IsA(node, FuncExpr) || call->funcid != F_DATE_TRUNC_TEXT_TIMESTAMPTZ ||
		!is_non_null_const(linitial(call->args)))
		return false;
	for (int i = 0; i < lengthof(units); i++)
	{
		if (pg_strcasecmp(TextDatumGetCString(linitial_node(Const, call->args)->constvalue), units[i]) == 0)
			return true;
	}
	return false;
}

static HtableColumn *
match_truncated_column(HtableClauseContext *cx, Node *node, char **zone)
{
	HtableColumn *column;
	int			conversions = 0;

	*zone = "";
	if (!IsA(node, FuncExpr))
		return NULL;
	while (IsA(node, FuncExpr))
	{
		node = argument_of_truncating_call((FuncExpr *) node, zone);
		if (node == NULL)
			return NULL;
		conversions += exprType(node) == TIMESTAMPTZOID && !(**zone == '\0' && is_truncated_to_midnight(node));
	}
	column = htable_operand_match(cx, node).column;
	return conversions <= 1 && column != NULL && column->kind == HTABLE_COLUMN_KEY &&
		getBaseType(column->typid) == getBaseType(exprType(node)) ? column : NULL;
}

HtableColumn *
htable_truncated_column(HtableClauseContext *cx, Node *node)
{
	char	   *zone;

	return match_truncated_column(cx, node, &zone);
}

HtableClause
htable_clause_truncated(HtableClauseContext *cx, Node *left, Oid opno, Node *right)
{
	char	   *zone;
	const HtableColumn *column = match_truncated_column(cx, left, &zone);
	const char *refusal = htable_clause_column_refusal(cx, column);
	HtableCompare compare;
	bool		by_bytes;
	Oid			ltype;
	Oid			rtype;
	List	   *cond;

	if (refusal != NULL || (refusal = htable_operand_right_refusal(cx, right)) != NULL)
		return htable_clause_local(refusal);
	if (column->codec->equality_only || !htable_operand_compare(opno, exprType(left), &by_bytes, &compare))
		return htable_clause_local("the operator is no range of keys");
	/*
	 * A cross-type operator would convert the truncated value's time zone again, putting times in a daylight saving gap
	 * out of order.
	 */
	op_input_types(opno, &ltype, &rtype);
	if (ltype == TIMESTAMPOID && rtype == TIMESTAMPTZOID)
		return htable_clause_local("a timestamp without time zone is compared with a timestamp with time zone");
	cond = htable_clause_cond(HTABLE_COND_TRUNCATED,
							  list_make4(makeInteger(compare), copyObject(left), makeString(zone),
										 htable_operand_place(cx, (Expr *) right)));
	return htable_clause_pushed(HTABLE_CLAUSE_SUPERSET, HTABLE_TARGET_KEY,
								htable_clause_cond(HTABLE_COND_PART, list_make2(makeInteger(column->part), cond)));
}
