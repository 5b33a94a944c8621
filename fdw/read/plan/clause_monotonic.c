/*
 * clause_monotonic.c
 *		Recognizes predicates on monotonic expressions of a column, such as at::date = $1, and range operators.
 *
 * An expression is a chain of steps from an allow-list.  One argument of each step leads to the column, and the others
 * are evaluated like the right side of a comparison.  pushdown/monotonic.c computes the bounds.
 */
#include "clause_common.h"
#include "fdw/core/pushdown/monotonic.h"

#include "access/htup_details.h"
#include "access/transam.h"
#include "catalog/pg_language.h"
#include "catalog/pg_type.h"
#include "optimizer/optimizer.h"
#include "parser/parse_oper.h"
#include "utils/fmgroids.h"
#include "utils/lsyscache.h"
#include "utils/syscache.h"

/* The built-in functions and operators that are steps, in all their forms for the types of is_step_type. */
static const struct
{
	const char *name;
	int			nargs;
	int			input;			/* Position of the argument that leads to the column. */
	HtableStepKind kind;
}			allowed_steps[] = {
	{"+", 2, 0}, {"+", 2, 1}, {"-", 2, 0}, {"-", 2, 1, HTABLE_STEP_FALLING}, {"-", 1, 0, HTABLE_STEP_FALLING},
	{"*", 2, 0, HTABLE_STEP_SCALE}, {"*", 2, 1, HTABLE_STEP_SCALE}, {"/", 2, 0, HTABLE_STEP_SCALE},
	{"int2", 1}, {"int4", 1}, {"int8", 1}, {"numeric", 1}, {"float8", 1},
	{"floor", 1}, {"ceil", 1}, {"ceiling", 1}, {"round", 1}, {"round", 2}, {"trunc", 1}, {"trunc", 2},
	{"date", 1}, {"timestamp", 1}, {"timestamptz", 1}, {"to_timestamp", 1},
	{"date_bin", 3, 1}, {"date_trunc", 2, 1},
	{"date_trunc", 3, 1, HTABLE_STEP_ZONE}, {"timezone", 2, 1, HTABLE_STEP_ZONE},
	{"extract", 2, 1, HTABLE_STEP_FIELD}, {"date_part", 2, 1, HTABLE_STEP_FIELD}
};

/* An expression of one column. */
typedef struct Chain
{
	HtableColumn *column;		/* NULL if the expression does not lead to a column. */
	List	   *steps;			/* From the outermost on; see HtableStepItem. */
	List	   *exprs;			/* The context's operands, followed by the steps' other arguments. */
	bool		falls;			/* Whether the expression falls as the column grows. */
	const char *obstacle;		/* Why the expression gives no range, or NULL. */
} Chain;

/* ---- expressions ---- */

static bool
is_step_type(Oid type)
{
	return htable_type_is_discrete(type) || type == NUMERICOID || type == FLOAT8OID || type == INTERVALOID;
}

/* Probes run without a subtransaction, so they can call only PostgreSQL's own functions in C. */
static bool
is_internal_function(Oid function)
{
	return function < FirstGenbkiObjectId &&
		GetSysCacheOid1(PROCOID, Anum_pg_proc_prolang, ObjectIdGetDatum(function)) == INTERNALlanguageId;
}

static char *
name_of_call(const Node *call)
{
	if (IsA(call, OpExpr))
		return get_opname(((const OpExpr *) call)->opno);
	return get_func_name(((const FuncExpr *) call)->funcid);
}

/* Returns the call's HtableStepKind, or -1 if it is no step. */
static int
kind_of_step(const Node *call, Oid function, const List *args, int input)
{
	const Node *argument = list_nth(args, input);
	const char *name = name_of_call(call);

	if (!is_internal_function(function) || (IsA(call, OpExpr) && ((const OpExpr *) call)->opno >= FirstGenbkiObjectId))
		return -1;
	if (!is_step_type(exprType(call)) || !is_step_type(exprType(argument)))
		return -1;
	for (int i = 0; i < list_length(args); i++)
	{
		if (!is_step_type(exprType(list_nth(args, i))) && exprType(list_nth(args, i)) != TEXTOID)
			return -1;
	}
	for (int i = 0; i < lengthof(allowed_steps); i++)
	{
		if (strcmp(allowed_steps[i].name, name) != 0 || allowed_steps[i].nargs != list_length(args) ||
			allowed_steps[i].input != input)
			continue;
		/* An interval that is no product may have days, whose length depends on the time zone. */
		if (exprType(argument) != INTERVALOID || allowed_steps[i].kind == HTABLE_STEP_FIELD ||
			(IsA(argument, OpExpr) && strcmp(name_of_call(argument), "*") == 0))
			return allowed_steps[i].kind;
	}
	return -1;
}

/* Adds a call to the chain, and returns its first argument with a column of the table, or NULL. */
static Node *
add_step(HtableClauseContext *cx, Chain *chain, Node *call)
{
	List	   *args;
	Oid			function;
	const Const *last = NULL;
	List	   *step;
	int			input = 0;
	int			kind;

	if (IsA(call, OpExpr))
	{
		args = ((OpExpr *) call)->args;
		function = get_opcode(((OpExpr *) call)->opno);
	}
	else
	{
		args = ((FuncExpr *) call)->args;
		function = ((FuncExpr *) call)->funcid;
	}
	while (input < list_length(args) && !bms_is_member(cx->rel->relid, pull_varnos(cx->root, list_nth(args, input))))
		input++;
	if (input == list_length(args))
		return NULL;
	kind = kind_of_step(call, function, args, input);
	if (kind < 0)
		chain->obstacle = psprintf("\"%s\" is not known to keep the order of its argument", name_of_call(call));
	step = list_make4_int(kind, function, exprType(list_nth(args, input)), exprType(call));
	for (int i = 0; i < list_length(args); i++)
	{
		step = lappend_int(step, i == input ? -1 : list_length(chain->exprs));
		if (i == input)
			continue;
		last = list_nth(args, i);
		chain->exprs = lappend(chain->exprs, list_nth(args, i));
		if (htable_operand_right_refusal(cx, list_nth(args, i)) != NULL)
			chain->obstacle = "another operand of the expression can differ from row to row";
	}
	if (chain->obstacle == NULL && last != NULL && IsA(last, Const) && !last->constisnull)
		chain->obstacle = htable_step_obstacle(kind, last->constvalue, last->consttype);
	chain->steps = lappend(chain->steps, step);
	chain->falls ^= kind == HTABLE_STEP_FALLING;
	return list_nth(args, input);
}

static Chain
match_chain(HtableClauseContext *cx, Node *node)
{
	Chain		chain = {.exprs = list_copy(cx->exprs)};

	while (node != NULL && (IsA(node, OpExpr) || IsA(node, FuncExpr)))
		node = add_step(cx, &chain, node);
	chain.column = node != NULL ? htable_operand_match(cx, node).column : NULL;
	if (chain.column == NULL || getBaseType(chain.column->typid) != getBaseType(exprType(node)) ||
		!is_step_type(getBaseType(exprType(node))))
		chain.column = NULL;
	else if (chain.steps != NIL && !htable_type_is_discrete(getBaseType(exprType(node))))
		chain.obstacle = "only expressions of an integer, date or timestamp column give a range";
	return chain;
}

HtableColumn *
htable_monotonic_column(HtableClauseContext *cx, Node *node)
{
	Chain		chain = match_chain(cx, node);

	return chain.obstacle == NULL ? chain.column : NULL;
}

/* ---- predicates ---- */

/* Matches "left op right", where `left` leads to a column.  Sets *cond unless the result has an obstacle. */
static Chain
match_predicate(HtableClauseContext *cx, Node *left, Oid opno, Node *right, List **cond)
{
	Oid			function = get_opcode(opno);
	bool		is_range = function == F_ELEM_CONTAINED_BY_RANGE || function == F_ELEM_CONTAINED_BY_MULTIRANGE;
	HtableCompare compare = HTABLE_EQ;
	Oid			right_type = getBaseType(exprType(right));
	bool		by_bytes;
	bool		gives_range;
	Chain		chain;

	if (!is_range && htable_operand_match(cx, left).column != NULL)
		return (Chain) {0};
	/* This comparison converts its left side, which is one more step. */
	if (exprType(left) == TIMESTAMPOID &&
		(right_type == TIMESTAMPTZOID || get_base_element_type(right_type) == TIMESTAMPTZOID))
		left = (Node *) makeFuncExpr(F_TIMESTAMPTZ_TIMESTAMP, TIMESTAMPTZOID, list_make1(left), InvalidOid, InvalidOid,
									 COERCE_IMPLICIT_CAST);
	chain = match_chain(cx, left);
	if (chain.column == NULL || chain.obstacle != NULL)
		return chain;
	/* Other range types may sort their elements in another way. */
	if (is_range)
		gives_range = right_type < FirstGenbkiObjectId && !type_is_array(right_type);
	else
		gives_range = opno < FirstGenbkiObjectId && htable_operand_compare(opno, exprType(left), &by_bytes, &compare);
	if (!gives_range)
		chain.obstacle = "the operator gives no key range";
	else
		chain.obstacle = htable_operand_right_refusal(cx, right);
	*cond = list_make4(makeInteger(HTABLE_COND_MONOTONIC), makeInteger(compare), chain.steps,
					   makeInteger(list_length(chain.exprs)));
	chain.exprs = lappend(chain.exprs, right);
	return chain;
}

static Chain
match_clause(HtableClauseContext *cx, Node *clause, List **cond)
{
	const ScalarArrayOpExpr *any = (ScalarArrayOpExpr *) clause;
	const OpExpr *op = (OpExpr *) clause;
	Chain		chain = {0};

	if (IsA(clause, ScalarArrayOpExpr) && any->useOr)
		return match_predicate(cx, linitial(any->args), any->opno, lsecond(any->args), cond);
	if (!IsA(clause, OpExpr) || list_length(op->args) != 2)
		return chain;
	chain = match_predicate(cx, linitial(op->args), op->opno, lsecond(op->args), cond);
	if (chain.column != NULL)
		return chain;
	return match_predicate(cx, lsecond(op->args), get_commutator(op->opno), linitial(op->args), cond);
}

HtableClause
htable_clause_monotonic(HtableClauseContext *cx, Node *clause, HtableClause otherwise)
{
	List	   *cond = NIL;
	Chain		chain = match_clause(cx, clause, &cond);
	const char *refusal;
	HtableCompare compare;

	if (chain.column == NULL || htable_clause_is_tested(chain.column))
		return otherwise;
	if ((refusal = chain.obstacle) != NULL || (refusal = htable_clause_column_refusal(cx, chain.column)) != NULL)
		return htable_clause_local(refusal);
	compare = intVal(lsecond(cond));
	if (chain.falls)
		compare = htable_compare_flip(compare);
	if (chain.column->kind == HTABLE_COLUMN_TIMESTAMP)
		refusal = htable_clause_time_refusal(cx, compare);
	else if (chain.column->codec->equality_only)
		refusal = "the column's bytes do not sort as its values do";
	if (refusal != NULL)
		return htable_clause_local(refusal);
	cx->exprs = chain.exprs;
	if (chain.column->kind == HTABLE_COLUMN_TIMESTAMP)
		return htable_clause_pushed(HTABLE_CLAUSE_SUPERSET, htable_clause_time_target(compare), cond);
	return htable_clause_pushed(HTABLE_CLAUSE_SUPERSET, HTABLE_TARGET_KEY,
								list_make3(makeInteger(HTABLE_COND_PART), makeInteger(chain.column->part), cond));
}

/* ---- estimates ---- */

static Expr *
clause_of_bound(const RelOptInfo *rel, const HtableColumn *column, const HtableBound *bound)
{
	static char *const names[] = {[HTABLE_LT] = "<",[HTABLE_LE] = "<=",[HTABLE_GE] = ">=",[HTABLE_GT] = ">"};

	return make_op(make_parsestate(NULL), list_make2(makeString("pg_catalog"), makeString(names[bound->op])),
				   (Node *) makeVar(rel->relid, column->attnum, column->typid, column->typmod, InvalidOid, 0),
				   (Node *) makeConst(bound->type, -1, InvalidOid, get_typlen(bound->type), bound->value, false,
									  get_typbyval(bound->type)), NULL, -1);
}

/* Sets *values to the current values of a chain's operands.  Returns false if they give no range while planning. */
static bool
estimate_operands(PlannerInfo *root, const Chain *chain, HtableValues *values)
{
	int			n = list_length(chain->exprs);

	*values = (HtableValues) {n, palloc_array(Datum, n), palloc_array(bool, n), palloc_array(Oid, n)};
	return chain->column != NULL && chain->obstacle == NULL &&
		htable_estimate_operands(root, chain->exprs, 0, n, values);
}

static List *
clauses_of_interval(const RelOptInfo *rel, const HtableColumn *column, const List *bounds)
{
	List	   *clauses = NIL;

	foreach_ptr(const HtableBound, bound, bounds)
		clauses = lappend(clauses, clause_of_bound(rel, column, bound));
	return clauses;
}

List *
htable_monotonic_as_comparisons(PlannerInfo *root, RelOptInfo *rel, Expr *clause)
{
	HtableClauseContext cx = {root, rel, ((HtableRelInfo *) rel->fdw_private)->mapping};
	List	   *cond = NIL;
	Chain		chain = match_clause(&cx, (Node *) clause, &cond);
	HtableValues values;
	List	   *arms = NIL;

	if (!IsA(clause, OpExpr) || !estimate_operands(root, &chain, &values))
		return NIL;
	foreach_ptr(const List, bounds, htable_monotonic_intervals(cond, &values))
		arms = lappend(arms, make_ands_explicit(clauses_of_interval(rel, chain.column, bounds)));
	if (arms == NIL)
		return NIL;
	if (list_length(arms) == 1)
		return make_ands_implicit(linitial(arms));
	return make_ands_implicit(make_orclause(arms));
}

List *
htable_monotonic_bucket_of(PlannerInfo *root, RelOptInfo *rel, Node *expr, Datum value)
{
	HtableClauseContext cx = {root, rel, ((HtableRelInfo *) rel->fdw_private)->mapping};
	Chain		chain = match_chain(&cx, expr);
	HtableValues values;

	if (!estimate_operands(root, &chain, &values))
		return NIL;
	return clauses_of_interval(rel, chain.column, htable_monotonic_bucket(chain.steps, &values, value));
}
