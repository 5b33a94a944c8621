/*
 * index_folding.c
 *		Derives from the predicate and the expressions of an index what its entries contain.
 *
 * A non-unique index has entries for all rows.  The columns that its predicate fixes lead them, so a search that
 * implies the predicate reads only its own rows, and needs no proof.  A unique index stores its predicate and
 * expressions with constants folded and SQL functions inlined, for source/index_expressions.c.
 */
#include "indexes.h"

#include "access/transam.h"
#include "nodes/makefuncs.h"
#include "nodes/nodeFuncs.h"
#include "optimizer/optimizer.h"
#include "utils/builtins.h"
#include "utils/fmgroids.h"

/* ---- leading columns ---- */

static Node *
without_relabeling(void *node)
{
	return IsA(node, RelabelType) ? without_relabeling(((RelabelType *) node)->arg) : node;
}

static bool
is_empty_string(Node *node)
{
	const Const *value = (const Const *) strip_implicit_coercions(node);

	return IsA(value, Const) && value->constlen == -1 && !value->constisnull &&
		VARSIZE_ANY_EXHDR(DatumGetPointer(value->constvalue)) == 0;
}

/*
 * Returns what a clause fixes by =, IN, IS NULL or its truth, or else the clause.  IS NULL and = '' do not count for
 * values of variable width, since those of the other rows may be too long for an entry.
 */
static Node *
fixed_operand(Node *clause)
{
	const List *args = NIL;

	if (is_opclause(clause) && get_oprrest(((OpExpr *) clause)->opno) == F_EQSEL)
		args = ((OpExpr *) clause)->args;
	if (IsA(clause, ScalarArrayOpExpr) && ((ScalarArrayOpExpr *) clause)->useOr &&
		get_oprrest(((ScalarArrayOpExpr *) clause)->opno) == F_EQSEL)
		args = ((ScalarArrayOpExpr *) clause)->args;
	for (int i = 0; i < list_length(args); i++)
	{
		if (!contain_var_clause(list_nth(args, i)) && !is_empty_string(list_nth(args, i)))
			return list_nth(args, 1 - i);
	}
	if (IsA(clause, NullTest) && ((NullTest *) clause)->nulltesttype == IS_NULL &&
		get_typlen(exprType((Node *) ((NullTest *) clause)->arg)) > 0)
		return (Node *) ((NullTest *) clause)->arg;
	if (IsA(clause, BooleanTest) &&
		(((BooleanTest *) clause)->booltesttype == IS_TRUE || ((BooleanTest *) clause)->booltesttype == IS_FALSE))
		return (Node *) ((BooleanTest *) clause)->arg;
	return is_notclause(clause) ? (Node *) get_notclausearg(clause) : clause;
}

static bool
can_lead(Oid relid, const Var *column, char *name)
{
	if (htable_is_hbase_foreign_table(relid))
		return htable_why_table_cannot_have_index(htable_mapping_make(relid),
												  &(HtableIndexDefinition) {.columns = list_make1(name)}) == NULL;
	return htable_why_type_cannot_be_indexed(name, column->vartype, column->vartypmod, column->varcollid) == NULL;
}

static List *
add_fixed_columns(List *names, Oid relid, Node *clause)
{
	const Var  *column = (const Var *) without_relabeling(fixed_operand(clause));
	char	   *name = IsA(column, Var) ? get_attname(relid, column->varattno, false) : NULL;

	if (is_andclause(clause))
	{
		foreach_ptr(Node, conjunct, ((BoolExpr *) clause)->args)
			names = add_fixed_columns(names, relid, conjunct);
	}
	if (name != NULL && !htable_list_has_name(names, name) && can_lead(relid, column, name))
		names = lappend(names, name);
	return names;
}

/* An index whose own columns begin with the fixed ones needs no further ones. */
List *
htable_leading_columns(Oid relid, Node *predicate, const List *columns)
{
	List	   *leading;
	const List *first;

	if (!htable_enable_leading_columns)
		return NIL;
	leading = add_fixed_columns(NIL, relid, predicate);
	first = list_truncate(list_copy(columns), list_length(leading));
	foreach_ptr(const char, name, leading)
	{
		if (!htable_list_has_name(first, name))
			return list_truncate(leading, INDEX_MAX_KEYS - list_length(columns));
	}
	return NIL;
}

/* ---- folded expressions ---- */

/* Leaves the type of a user's constant to the parser, and restores the COLLATE clauses that folding has absorbed. */
static Node *
prepare_for_deparsing(Node *node, void *unused)
{
	const Const *value = (const Const *) node;

	if (node != NULL && IsA(node, Const) && value->consttype >= FirstGenbkiObjectId)
	{
		Oid			output;
		Datum		literal = (Datum) 0;

		getTypeOutputInfo(value->consttype, &output, &(bool) {false});
		if (!value->constisnull)
			literal = CStringGetDatum(OidOutputFunctionCall(output, value->constvalue));
		return (Node *) makeConst(UNKNOWNOID, -1, InvalidOid, -2, literal, value->constisnull, false);
	}
	node = expression_tree_mutator(node, prepare_for_deparsing, NULL);
	if (node != NULL && IsA(node, RelabelType) && OidIsValid(exprCollation(node)) &&
		exprCollation(node) != exprCollation((Node *) ((RelabelType *) node)->arg))
	{
		CollateExpr *collate = makeNode(CollateExpr);

		collate->arg = (Expr *) node;
		collate->collOid = exprCollation(node);
		return (Node *) collate;
	}
	return node;
}

/* Values such as jsonb contain text too, which their functions compare in the database's collation. */
static bool
may_contain_text(Node *node, void *unused)
{
	Oid			type = InvalidOid;

	if (node != NULL && !IsA(node, List))
		type = exprType(node);
	if (!OidIsValid(type))
		return expression_tree_walker(node, may_contain_text, NULL);
	if (type_is_collatable(type))
		return true;
	if (type == NUMERICOID || type == BYTEAOID || type == BITOID || type == VARBITOID)
		return false;
	return get_typlen(type) < 0;
}

/* Is the node an operator that is estimated like = or <>, also with ANY or ALL? */
static bool
is_equality_test(const Node *node)
{
	RegProcedure estimator = InvalidOid;

	if (is_opclause(node))
		estimator = get_oprrest(((const OpExpr *) node)->opno);
	else if (IsA(node, ScalarArrayOpExpr))
		estimator = get_oprrest(((const ScalarArrayOpExpr *) node)->opno);
	return estimator == F_EQSEL || estimator == F_NEQSEL;
}

/* Equality is the same in all deterministic collations. */
static bool
depends_on_collation(Node *node, void *unused)
{
	bool		ignores_text;

	if (node == NULL)
		return false;
	ignores_text = is_equality_test(node) || IsA(node, List) || IsA(node, NullTest) || IsA(node, RelabelType);
	return (!ignores_text && expression_tree_walker(node, may_contain_text, NULL)) ||
		expression_tree_walker(node, depends_on_collation, NULL);
}

static char *
fold(Oid relid, HtableIndexDefinition *index, const char *sql)
{
	Node	   *folded = htable_analyze_written_expression(relid, sql, &index->inputs);
	int			level = htable_use_index_results();
	Node	   *prepared = prepare_for_deparsing(folded, NULL);
	char	   *text;

	/* An inlined function may end in a cast to its result type, which nothing else would restore. */
	if (IsA(prepared, FuncExpr) && ((FuncExpr *) prepared)->funcformat == COERCE_IMPLICIT_CAST)
		((FuncExpr *) prepared)->funcformat = COERCE_EXPLICIT_CAST;
	else if (IsA(prepared, RelabelType))
		((RelabelType *) prepared)->relabelformat = COERCE_EXPLICIT_CAST;
	else if (IsA(prepared, CoerceViaIO))
		((CoerceViaIO *) prepared)->coerceformat = COERCE_EXPLICIT_CAST;
	text = htable_deparse_index_expression(relid, prepared);
	AtEOXact_GUC(false, level);
	if (!equal(htable_analyze_folded_expression(relid, text, index->inputs), folded))
		ereport(ERROR, (errcode(ERRCODE_FEATURE_NOT_SUPPORTED),
						errmsg("%s needs a type that is not built in, and does not follow from a column", sql)));
	index->is_collated |= depends_on_collation(folded, NULL);
	return text;
}

void
htable_fold_index(Oid relid, HtableIndexDefinition *index)
{
	htable_refuse_stale_index(relid, index);
	/* The rename of an enum label must see this index, or precede it. */
	htable_migrate_lock_column_types(relid);
	index->inputs = index->expressions = NIL;
	index->is_collated = false;
	foreach_ptr(const char, element, index->elements)
	{
		if (htable_element_is_expression(element))
			index->expressions = lappend(index->expressions, fold(relid, index, element));
	}
	index->condition = fold(relid, index, index->predicate != NULL ? index->predicate : "true");
	foreach_ptr(char, input, index->inputs)
	{
		if (!htable_type_can_be_index_input(get_atttype(relid, get_attnum(relid, input))))
			ereport(ERROR, (errcode(ERRCODE_FEATURE_NOT_SUPPORTED),
							errmsg("the type of column \"%s\" depends on other objects", input)));
	}
	if ((index->columns == NIL && index->inputs == NIL) ||
		list_length(index->columns) + list_length(index->inputs) > INDEX_MAX_KEYS)
		ereport(ERROR, (errcode(ERRCODE_FEATURE_NOT_SUPPORTED),
						errmsg("it must depend on 1 to %d columns", INDEX_MAX_KEYS)));
}

typedef struct FoldingTrial
{
	Oid			relid;
	HtableIndexDefinition index;
} FoldingTrial;

static bool
fold_copy(void *trial)
{
	htable_fold_index(((FoldingTrial *) trial)->relid, &((FoldingTrial *) trial)->index);
	return true;
}

const char *
htable_try_to_fold_index(Oid relid, HtableIndexDefinition *index, ErrorData **cause)
{
	FoldingTrial trial = {relid, *index};
	ErrorData  *error = htable_attempt(fold_copy, &trial, true);

	if (error == NULL)
		*index = trial.index;
	else if (htable_sqlstate_must_end_query(error->sqlerrcode))
		ReThrowError(error);
	if (cause != NULL)
		*cause = error;
	if (error == NULL)
		return NULL;
	return psprintf("Its expressions cannot be stored: %s.", error->message);
}

bool
htable_indexes_fold_alike(Oid relid, const HtableIndexDefinition *a, const HtableIndexDefinition *b)
{
	List	   *texts_of_a = lcons(a->condition, list_copy(a->expressions));
	List	   *texts_of_b = lcons(b->condition, list_copy(b->expressions));
	bool		are_alike = list_length(a->inputs) == list_length(b->inputs);

	for (int i = 0; i < list_length(a->inputs) && are_alike; i++)
		are_alike = strcmp(list_nth(a->inputs, i), list_nth(b->inputs, i)) == 0;
	if (!htable_index_is_computed(a))
		return are_alike;
	for (int i = 0; i < list_length(texts_of_a) && are_alike; i++)
		are_alike = equal(htable_analyze_folded_expression(relid, list_nth(texts_of_a, i), a->inputs),
						  htable_analyze_folded_expression(relid, list_nth(texts_of_b, i), b->inputs));
	return are_alike;
}
