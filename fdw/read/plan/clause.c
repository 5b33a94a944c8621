/*
 * clause.c
 *		What becomes of a condition in WHERE (push-down): one clause -> exact, superset
 *		or local, with the reason.
 *
 * A clause goes to HBase as a range of row keys, as a range of timestamps or
 * as a filter on cells.  It is exact when the rows that HBase then returns are
 * just those for which the clause is true (it is dropped here), superset when
 * they are those and perhaps more (it stays as a filter here), else local.
 *
 * Rules kept here:
 *	- A clause is not moved before a security barrier that it might leak from.
 *	- In an OR every arm must be pushed, and all as the same kind, else none is.
 *	  So a clause is tried twice: as a range, and as a filter on cells.
 */
#include "clause_common.h"

#include "catalog/pg_operator.h"
#include "catalog/pg_type.h"
#include "nodes/makefuncs.h"
#include "optimizer/restrictinfo.h"
#include "utils/builtins.h"
#include "utils/fmgroids.h"
#include "utils/lsyscache.h"

static HtableClause classify(HtableClauseContext *cx, Node *clause);

static const char mixed_arms[] = "the arms of OR are not all key ranges, nor all value filters";

/* Of shape cells, where tests are on family and qualifier. */
static const char columns_name[] = "columns";

/* Column op expression, for OpExpr and the arrays of ScalarArrayOpExpr. */
static HtableClause
classify_compare(HtableClauseContext *cx, const HtableComparison *c)
{
	if (htable_clause_is_tested(c->column))
		return htable_clause_cell_compare(cx, c);
	if (c->all)
		return htable_clause_local("an ALL comparison");
	if (c->column->kind == HTABLE_COLUMN_TIMESTAMP)
		return htable_clause_time_compare(cx, c);
	return htable_clause_key_compare(cx, c);
}

static bool
is_plain_bytea_key(HtableOperand operand)
{
	const HtableColumn *column = operand.column;

	return operand.type == BYTEAOID && column->kind == HTABLE_COLUMN_KEY && getBaseType(column->typid) == BYTEAOID &&
		column->codec->key_order == HTABLE_KEY_BYTES;
}

/* text LIKE pattern, ^@ prefix, starts_with(text, prefix): safe under any deterministic collation. */
static HtableClause
classify_prefix(HtableClauseContext *cx, Node *left, Node *right, Oid collation, bool is_like)
{
	HtableOperand operand = htable_operand_match(cx, left);
	const char *refusal;
	HtableClauseState state = HTABLE_CLAUSE_EXACT;

	if (operand.column == NULL)
		return htable_clause_local(htable_clause_not_ours);
	if ((refusal = htable_clause_column_refusal(cx, operand.column)) != NULL ||
		(refusal = htable_operand_right_refusal(cx, right)) != NULL)
		return htable_clause_local(refusal);
	if (htable_clause_is_tested(operand.column) &&
		(refusal = htable_filterplan_refusal(operand.column)) != NULL)
		return htable_clause_local(refusal);
	if ((operand.type != TEXTOID && !is_plain_bytea_key(operand)) || operand.trimmed || operand.column->kind == HTABLE_COLUMN_TIMESTAMP)
		return htable_clause_local("the operator gives no key range");
	if ((refusal = htable_operand_collation_refusal(operand.type, collation, HTABLE_LT, true)) != NULL)
		return htable_clause_local(refusal);

	if (!htable_clause_is_tested(operand.column))
		return htable_clause_key_prefix(cx, operand.column, right, is_like);
	if (is_like && !htable_operand_pattern_is_exact(right))
		state = HTABLE_CLAUSE_SUPERSET;
	return htable_clause_cell_prefix(cx, operand.column, state, right, is_like);
}

/* text ~ '^prefix...'.  As for a B-tree, the pattern must be a constant. */
static HtableClause
classify_regex(HtableClauseContext *cx, Node *left, Node *right, Oid collation)
{
	const Const *pattern = (Const *) right;
	HtableComparison c;
	HtableClause clause;
	const char *refusal = htable_operand_collation_refusal(TEXTOID, collation, HTABLE_EQ, true);
	char	   *prefix = NULL;
	bool		is_whole;

	if (htable_operand_match(cx, left).column == NULL)
		return htable_clause_local(htable_clause_not_ours);
	if (refusal != NULL)
		return htable_clause_local(refusal);
	if (IsA(pattern, Const) && !pattern->constisnull)
		prefix = regexp_fixed_prefix(DatumGetTextPP(pattern->constvalue), false, collation, &is_whole);
	if (prefix == NULL)
		return htable_clause_local("the regular expression is not a constant that begins with ^ and a literal");
	right = (Node *) makeConst(TEXTOID, -1, collation, -1, CStringGetTextDatum(prefix), false, false);
	if (is_whole && htable_comparison_make(cx, left, right, TextEqualOperator, collation, &c) == NULL)
		clause = classify_compare(cx, &c);
	else
		clause = classify_prefix(cx, left, right, collation, false);
	if (clause.state == HTABLE_CLAUSE_EXACT && strcmp(TextDatumGetCString(pattern->constvalue), psprintf("^%s", prefix)) != 0)
		clause.state = HTABLE_CLAUSE_SUPERSET;
	return clause;
}

/* map ? 'key': whether there is such a cell, whatever is in it. */
static HtableClause
classify_exists(HtableClauseContext *cx, Node *node)
{
	HtableColumn *map;
	HtableColumn *member;
	char	   *key;
	const char *refusal;

	if (htable_mapuse_match(node, cx->rel->relid, cx->mapping, &map, &key) != HTABLE_MAPUSE_EXISTS ||
		(member = htable_map_member(cx->mapping, map, key)) == NULL)
		return htable_clause_local(htable_clause_not_ours);
	if ((refusal = htable_clause_column_refusal(cx, member)) != NULL)
		return htable_clause_local(refusal);
	return htable_clause_pushed(HTABLE_CLAUSE_EXACT, HTABLE_TARGET_CELLS,
								htable_clause_cond(HTABLE_COND_CELL_NOT_NULL,
												   list_make1(makeInteger(member->attnum))));
}

static HtableClause
classify_op(HtableClauseContext *cx, OpExpr *op)
{
	HtableComparison c;
	Node	   *left;
	Node	   *right;
	RegProcedure code;
	const char *refusal;

	if (list_length(op->args) != 2)
		return htable_clause_local("not a comparison");
	left = linitial(op->args);
	right = lsecond(op->args);
	code = get_opcode(op->opno);
	if (code == F_JSONB_EXISTS)
		return classify_exists(cx, (Node *) op);
	if (code == F_TEXTLIKE || code == F_BYTEALIKE || code == F_STARTS_WITH)
		return classify_prefix(cx, left, right, op->inputcollid, code != F_STARTS_WITH);
	if (code == F_TEXTREGEXEQ)
		return classify_regex(cx, left, right, op->inputcollid);

	refusal = htable_comparison_make(cx, left, right, op->opno, op->inputcollid, &c);
	return refusal != NULL ? htable_clause_local(refusal) : classify_compare(cx, &c);
}

static HtableClause
classify_array(HtableClauseContext *cx, ScalarArrayOpExpr *op)
{
	HtableOperand operand = htable_operand_match(cx, linitial(op->args));
	HtableComparison c = {.right = lsecond(op->args),.is_array = true,.all = !op->useOr};
	RegProcedure code = get_opcode(op->opno);
	const char *refusal;

	if (op->useOr && operand.column != NULL && operand.column->kind == HTABLE_COLUMN_KEY &&
		(code == F_TEXTLIKE || code == F_BYTEALIKE || code == F_STARTS_WITH))
		return classify_prefix(cx, linitial(op->args), c.right, op->inputcollid, code != F_STARTS_WITH);
	refusal = htable_comparison_complete(cx, operand, op->opno, op->inputcollid, &c);
	return refusal != NULL ? htable_clause_local(refusal) : classify_compare(cx, &c);
}

/* Tries an operator that is no comparison of a bare column: left(key, n) = prefix, or a monotonic expression. */
static HtableClause
classify_expression(HtableClauseContext *cx, Node *clause, HtableClause plain)
{
	const OpExpr *op = (OpExpr *) clause;

	if (plain.state != HTABLE_CLAUSE_LOCAL || cx->as_cells)
		return plain;
	for (int side = 0; IsA(clause, OpExpr) && op->opno == TextEqualOperator && side < 2; side++)
	{
		Node	   *string = htable_operand_prefix_source(list_nth(op->args, side));
		HtableClause prefix;

		if (string == NULL || htable_operand_match(cx, string).column == NULL)
			continue;
		prefix = classify_prefix(cx, string, list_nth(op->args, 1 - side), op->inputcollid, false);
		if (prefix.state == HTABLE_CLAUSE_EXACT)
			prefix.state = HTABLE_CLAUSE_SUPERSET;
		return prefix;
	}
	return htable_clause_monotonic(cx, clause, plain);
}

/* IS NULL of what is never NULL, or of a cell. */
static HtableClause
classify_null_test(HtableClauseContext *cx, NullTest *test)
{
	HtableOperand operand = htable_operand_match(cx, (Node *) test->arg);
	const char *refusal;

	if (operand.column == NULL || test->argisrow)
		return htable_clause_local(htable_clause_not_ours);
	if ((refusal = htable_clause_column_refusal(cx, operand.column)) != NULL)
		return htable_clause_local(refusal);
	if (htable_clause_is_tested(operand.column))
		return htable_clause_cell_null(operand.column, test->nulltesttype == IS_NULL);
	if (operand.column->kind == HTABLE_COLUMN_KEY)
		return htable_clause_key_null(cx, operand.column, test->nulltesttype == IS_NULL);
	return htable_clause_pushed(HTABLE_CLAUSE_EXACT, HTABLE_TARGET_TIME,
								htable_clause_cond(test->nulltesttype == IS_NULL
												   ? HTABLE_COND_NOTHING : HTABLE_COND_AND, NIL));
}

/* A boolean column as a condition of its own: column, NOT column, column IS TRUE or FALSE. */
static HtableClause
classify_bool(HtableClauseContext *cx, Node *node, bool value)
{
	HtableOperand operand = htable_operand_match(cx, node);
	HtableComparison c = {NULL};
	const char *refusal;

	if (operand.column == NULL || getBaseType(operand.column->typid) != BOOLOID)
		return htable_clause_local(htable_clause_not_ours);
	c.right = makeBoolConst(value, false);
	refusal = htable_comparison_complete(cx, operand, BooleanEqualOperator, InvalidOid, &c);
	return refusal != NULL ? htable_clause_local(refusal) : classify_compare(cx, &c);
}

/* All arms are conditions on the same thing, or the whole stays here. */
static HtableClause
classify_or(HtableClauseContext *cx, BoolExpr *expr)
{
	int			nexprs = list_length(cx->exprs);
	List	   *conds = NIL;
	HtableClause whole = {HTABLE_CLAUSE_EXACT, HTABLE_TARGET_KEY, NIL, NULL};
	ListCell   *lc;

	if (cx->as_cells && list_length(expr->args) > HTABLE_FILTER_VALUES_MAX)
		return htable_clause_local("too many values for a filter");
	foreach(lc, expr->args)
	{
		HtableClause arm = classify(cx, lfirst(lc));

		if (arm.state == HTABLE_CLAUSE_LOCAL ||
			(conds != NIL && arm.target != whole.target))
		{
			cx->exprs = list_truncate(cx->exprs, nexprs);
			return htable_clause_local(mixed_arms);
		}
		if (arm.state == HTABLE_CLAUSE_SUPERSET)
			whole.state = HTABLE_CLAUSE_SUPERSET;
		whole.target = arm.target;
		whole.reason = arm.reason;
		conds = lappend(conds, arm.cond);
	}
	if (whole.target == HTABLE_TARGET_TIME || whole.target == HTABLE_TARGET_TIME_END)
	{
		/* a scan has one time range: the hull of the arms would not be exact */
		cx->exprs = list_truncate(cx->exprs, nexprs);
		return htable_clause_local("a scan takes one time range");
	}
	whole.cond = whole.target == HTABLE_TARGET_KEY ? htable_clause_key_join(HTABLE_COND_OR, conds)
		: htable_clause_cond(HTABLE_COND_OR, conds);
	return whole;
}

/* An AND inside an OR: what can be pushed narrows it, the rest makes it a superset. */
static HtableClause
classify_and(HtableClauseContext *cx, BoolExpr *expr)
{
	List	   *conds = NIL;
	HtableTarget target = cx->as_cells ? HTABLE_TARGET_CELLS : HTABLE_TARGET_KEY;
	HtableClause whole = htable_clause_pushed(HTABLE_CLAUSE_EXACT, target, NIL);
	ListCell   *lc;

	foreach(lc, expr->args)
	{
		int			nexprs = list_length(cx->exprs);
		HtableClause part = classify(cx, lfirst(lc));

		if (part.state != HTABLE_CLAUSE_EXACT || part.target != target)
			whole.state = HTABLE_CLAUSE_SUPERSET;
		if (part.state == HTABLE_CLAUSE_LOCAL || part.target != target)
		{
			cx->exprs = list_truncate(cx->exprs, nexprs);
			continue;
		}
		conds = lappend(conds, part.cond);
	}
	if (conds == NIL)
		return htable_clause_local(htable_clause_not_ours);
	whole.cond = target == HTABLE_TARGET_KEY ? htable_clause_key_join(HTABLE_COND_AND, conds)
		: htable_clause_cond(HTABLE_COND_AND, conds);
	return whole;
}

static HtableClause
classify_bool_expr(HtableClauseContext *cx, BoolExpr *expr)
{
	HtableClause clause;

	if (expr->boolop == NOT_EXPR)
		return classify_bool(cx, linitial(expr->args), false);
	if (cx->as_cells && cx->depth == HTABLE_FILTER_DEPTH_MAX)
		return htable_clause_local("nested too deeply for a filter");
	cx->depth++;
	clause = expr->boolop == OR_EXPR ? classify_or(cx, expr) : classify_and(cx, expr);
	cx->depth--;
	return clause;
}

static HtableClause
classify(HtableClauseContext *cx, Node *clause)
{
	switch (nodeTag(clause))
	{
		case T_OpExpr:
			return classify_expression(cx, clause, classify_op(cx, (OpExpr *) clause));
		case T_ScalarArrayOpExpr:
			return classify_expression(cx, clause, classify_array(cx, (ScalarArrayOpExpr *) clause));
		case T_RowCompareExpr:
			return htable_clause_key_row(cx, (RowCompareExpr *) clause);
		case T_NullTest:
			return classify_null_test(cx, (NullTest *) clause);
		case T_FuncExpr:
			{
				FuncExpr   *func = (FuncExpr *) clause;

				if (func->funcid == F_STARTS_WITH)
					return classify_prefix(cx, linitial(func->args), lsecond(func->args),
										   func->inputcollid, false);
				if (func->funcid == F_REGEXP_LIKE_TEXT_TEXT)
					return classify_regex(cx, linitial(func->args), lsecond(func->args), func->inputcollid);
				break;
			}
		case T_BoolExpr:
			return classify_bool_expr(cx, (BoolExpr *) clause);
		case T_BooleanTest:
			{
				BooleanTest *test = (BooleanTest *) clause;

				if (test->booltesttype == IS_TRUE || test->booltesttype == IS_FALSE)
					return classify_bool(cx, (Node *) test->arg, test->booltesttype == IS_TRUE);
				break;
			}
		case T_Var:
		case T_RelabelType:
			return classify_bool(cx, clause, true);
		default:
			break;
	}
	return htable_clause_local(htable_clause_not_ours);
}

/* As a range of keys or times, else as a filter on cells. */
static HtableClause
classify_either(HtableClauseContext *cx, Node *clause)
{
	HtableClause range;
	HtableClause cells;

	cx->as_cells = false;
	range = classify(cx, clause);
	if (range.state != HTABLE_CLAUSE_LOCAL)
		return range;
	cx->as_cells = true;
	cells = classify(cx, clause);
	if (cells.state != HTABLE_CLAUSE_LOCAL)
		return cells;
	/* the reason that tells more */
	return cells.reason == htable_clause_not_ours || (cells.reason == mixed_arms && range.reason != htable_clause_not_ours)
		? range : cells;
}

HtableClause
htable_clause_classify(HtableClauseContext *cx, RestrictInfo *rinfo)
{
	HtableClause clause;

	if (rinfo->pseudoconstant)
		return htable_clause_local("decided before the scan");
	if (!restriction_is_securely_promotable(rinfo, cx->rel))
		return htable_clause_local("may not run before a security barrier");
	if (htable_asof_clause(cx, (Node *) rinfo->clause, &clause))
		return clause;
	clause = classify_either(cx, (Node *) rinfo->clause);
	if (clause.state != HTABLE_CLAUSE_LOCAL && clause.target == HTABLE_TARGET_CELLS &&
		cx->mapping->options->shape == HTABLE_SHAPE_CELLS)
		clause.reason = columns_name;
	return clause;
}

HtableClause
htable_clause_classify_for_sources(HtableClauseContext *cx, RestrictInfo *rinfo)
{
	int			nexprs = list_length(cx->exprs);
	HtableClause clause;
	bool		is_on_key;

	cx->derives = true;
	clause = htable_clause_classify(cx, rinfo);
	cx->derives = false;
	is_on_key = clause.state != HTABLE_CLAUSE_LOCAL && clause.target == HTABLE_TARGET_KEY;
	if (!is_on_key || bms_next_member(htable_pushdown_parts(list_make1(clause.cond)), cx->mapping->nkeys - 1) < 0)
	{
		cx->exprs = list_truncate(cx->exprs, nexprs);
		return htable_clause_local(htable_clause_not_ours);
	}
	clause.state = HTABLE_CLAUSE_SUPERSET;
	clause.derives = true;
	return clause;
}
