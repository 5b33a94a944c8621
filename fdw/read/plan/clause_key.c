/*
 * clause_key.c
 *		Conditions on a part of the row key, which become ranges of keys.
 *
 * What a condition is here holds where the parts of the key before its own are
 * fixed; whether they are is decided for all clauses together
 * (clause_parts.c).
 *
 * A row comparison, (a, b) > (x, y), becomes the OR of ANDs that it stands for.
 * So NULLs, parts in either order, and comparisons inside other conditions need
 * no rules of their own.
 */
#include "clause_common.h"

#include "nodes/makefuncs.h"
#include "nodes/nodeFuncs.h"
#include "utils/lsyscache.h"

/* A condition on one part alone. */
static List *
part_cond(const HtableColumn *column, List *cond)
{
	return htable_clause_cond(HTABLE_COND_PART, list_make2(makeInteger(column->part), cond));
}

static List *
compare_cond(const HtableColumn *column, HtableCompare compare, Node *place)
{
	return part_cond(column, htable_clause_cond(HTABLE_COND_COMPARE,
												list_make2(makeInteger(compare), place)));
}

/* Ranges of values that bytes keep together, else more than them. */
static HtableClauseState
range_state(HtableClauseContext *cx, const HtableColumn *column)
{
	return cx->mapping->keys[column->part].keeps_order ? HTABLE_CLAUSE_EXACT
		: HTABLE_CLAUSE_SUPERSET;
}

/* NULL when the comparison bounds the part, else why not. */
static const char *
compare_refusal(const HtableComparison *c)
{
	if (!c->ordered)
		return "the operator gives no key range";
	if (c->compare != HTABLE_EQ && c->column->codec->key_order == HTABLE_KEY_ORDERED_BLOB)
		return "the key's encoding does not keep the order of blobs";
	return c->refusal;
}

/* Part op expression. */
HtableClause
htable_clause_key_compare(HtableClauseContext *cx, const HtableComparison *c)
{
	const char *refusal = compare_refusal(c);
	Node	   *place;
	List	   *cond;

	if (refusal != NULL)
		return htable_clause_local(refusal);
	place = htable_operand_place(cx, (Expr *) c->right);
	if (c->is_array)
		cond = part_cond(c->column, htable_clause_cond(HTABLE_COND_ANY, list_make2(makeInteger(c->compare), place)));
	else if (htable_comparison_is_between(c))
		cond = htable_clause_key_join(HTABLE_COND_AND, list_make2(compare_cond(c->column, HTABLE_GE, place),
																  compare_cond(c->column, HTABLE_LE, place)));
	else
		cond = compare_cond(c->column, c->compare, place);
	if (c->about || c->wider)
		return htable_clause_pushed(HTABLE_CLAUSE_SUPERSET, HTABLE_TARGET_KEY, cond);
	return htable_clause_pushed(c->compare == HTABLE_EQ ? HTABLE_CLAUSE_EXACT : range_state(cx, c->column),
								HTABLE_TARGET_KEY, cond);
}

static bool
begins_with_wildcard(const Node *pattern)
{
	const Const *constant = (const Const *) pattern;
	const bytea *literal = IsA(pattern, Const) && !constant->constisnull ? DatumGetByteaPP(constant->constvalue) : NULL;

	return literal != NULL && VARSIZE_ANY_EXHDR(literal) > 0 &&
		(VARDATA_ANY(literal)[0] == '%' || VARDATA_ANY(literal)[0] == '_');
}

/* Returns the patterns of a LIKE, or of a LIKE ANY, that are not known to be NULL.  A parameter stands for itself. */
static List *
patterns_of(Node *right)
{
	const Const *array = (const Const *) right;
	List	   *patterns = NIL;
	Datum	   *elements;
	bool	   *nulls;
	Oid			type;

	if (IsA(right, ArrayExpr) && !((ArrayExpr *) right)->multidims)
		return ((ArrayExpr *) right)->elements;
	if (!IsA(right, Const) || array->constisnull || !type_is_array_domain(array->consttype))
		return list_make1(right);
	for (int i = htable_pushdown_elements(array->constvalue, &type, &elements, &nulls) - 1; i >= 0; i--)
	{
		if (!nulls[i])
			patterns = lappend(patterns, makeConst(type, -1, InvalidOid, -1, elements[i], false, false));
	}
	return patterns;
}

/*
 * Part LIKE pattern, or with a prefix, or either for any element of an array.
 * The beginning of a longer terminator may look like the prefix's end.
 */
HtableClause
htable_clause_key_prefix(HtableClauseContext *cx, const HtableColumn *column, Node *right, bool is_like)
{
	const HtableKeyPart *part = &cx->mapping->keys[column->part];
	HtableCondTag tag = is_like ? HTABLE_COND_LIKE : HTABLE_COND_PREFIX;
	HtableClauseState state = HTABLE_CLAUSE_EXACT;
	Node	   *place;
	ListCell   *lc;

	if (part->end == HTABLE_PART_PREFIXED)
		return htable_clause_local("the key part begins with its length");
	foreach(lc, is_like ? patterns_of(right) : NIL)
	{
		if (htable_operand_pattern_is_exact(lfirst(lc)))
			continue;
		if (begins_with_wildcard(lfirst(lc)))
			return htable_clause_local("the pattern begins with a wildcard");
		state = HTABLE_CLAUSE_SUPERSET;
	}
	if (part->end == HTABLE_PART_TERMINATED && !part->keeps_order && part->terminator.len > 1)
		state = HTABLE_CLAUSE_SUPERSET;
	place = htable_operand_place(cx, (Expr *) right);
	return htable_clause_pushed(state, HTABLE_TARGET_KEY,
								part_cond(column, !type_is_array_domain(exprType(right)) ?
										  htable_clause_cond(tag, list_make1(place)) :
										  htable_clause_cond(HTABLE_COND_ANY_PATTERN,
															 list_make2(makeInteger(tag), place))));
}

/* IS [NOT] NULL: only OrderedBytes has a null, and only beside other parts. */
HtableClause
htable_clause_key_null(HtableClauseContext *cx, const HtableColumn *column, bool is_null)
{
	List	   *cond;

	if (cx->mapping->keys[column->part].nullable)
		cond = part_cond(column, htable_clause_cond(is_null ? HTABLE_COND_NULL
													: HTABLE_COND_NOT_NULL, NIL));
	else
		cond = htable_clause_cond(is_null ? HTABLE_COND_NOTHING : HTABLE_COND_AND, NIL);
	return htable_clause_pushed(HTABLE_CLAUSE_EXACT, HTABLE_TARGET_KEY, cond);
}

/* The part that a condition is about alone; -1: several, or none. */
static int
only_part(List *cond)
{
	return intVal(linitial(cond)) == HTABLE_COND_PART ? intVal(lsecond(cond)) : -1;
}

List *
htable_clause_key_join(HtableCondTag tag, List *conds)
{
	int			part = only_part(linitial(conds));
	List	   *inner = NIL;
	ListCell   *lc;

	foreach(lc, conds)
	{
		if (part < 0 || only_part(lfirst(lc)) != part)
			return htable_clause_cond(tag, conds);
		inner = lappend(inner, lthird((List *) lfirst(lc)));
	}
	return htable_clause_cond(HTABLE_COND_PART,
							  list_make2(makeInteger(part), htable_clause_cond(tag, inner)));
}

/* ---- (a, b) op (x, y) ---- */

/* A pair that is compared: our side, and the place of the other one. */
typedef struct Pair
{
	HtableColumn *column;
	HtableCompare compare;		/* with our side on the left */
	Node	   *place;
} Pair;

/* NULL when the pair is a part of the key and a value that bounds it, else why not. */
static const char *
take_pair(HtableClauseContext *cx, Node *left, Node *right, Oid opno, Oid collation, Pair *pair)
{
	HtableComparison c;
	const char *refusal = htable_comparison_make(cx, left, right, opno, collation, &c);

	if (c.column == NULL || c.column->kind != HTABLE_COLUMN_KEY)
		return htable_clause_not_ours;
	if (refusal == NULL)
		refusal = compare_refusal(&c);
	if (refusal == NULL && c.about)
		refusal = htable_operand_types_refusal(c.column, exprType(c.right));
	if (refusal != NULL)
		return refusal;
	pair->column = c.column;
	pair->compare = c.compare;
	pair->place = htable_operand_place(cx, (Expr *) c.right);
	return NULL;
}

static HtableCompare
without_equality(HtableCompare compare)
{
	return compare == HTABLE_LE ? HTABLE_LT : compare == HTABLE_GE ? HTABLE_GT : compare;
}

static HtableCompare
with_equality(HtableCompare compare)
{
	return compare == HTABLE_LT ? HTABLE_LE : compare == HTABLE_GT ? HTABLE_GE : compare;
}

/*
 * (a, b, c) < (x, y, z) is a < x OR (a = x AND (b < y OR (b = y AND c < z))).
 * That is what SQL says of NULLs too: a pair that decides is not undone by a
 * NULL behind it, and at a NULL before that nothing is true.
 *
 * Where a pair is none of ours the ones before it remain, with equality: a
 * superset.
 */
HtableClause
htable_clause_key_row(HtableClauseContext *cx, RowCompareExpr *expr)
{
	int			n = list_length(expr->opnos);
	Pair	   *pairs = palloc(sizeof(Pair) * n);
	int			taken = 0;
	const char *refusal = NULL;
	HtableClauseState state = HTABLE_CLAUSE_EXACT;
	List	   *cond;

	if (cx->as_cells)
		return htable_clause_local(htable_clause_not_ours);
	for (; taken < n; taken++)
	{
		refusal = take_pair(cx, list_nth(expr->largs, taken), list_nth(expr->rargs, taken),
							list_nth_oid(expr->opnos, taken),
							list_nth_oid(expr->inputcollids, taken), &pairs[taken]);
		if (refusal != NULL)
			break;
		if (range_state(cx, pairs[taken].column) != HTABLE_CLAUSE_EXACT)
			state = HTABLE_CLAUSE_SUPERSET;
	}
	if (taken == 0)
		return htable_clause_local(refusal);
	if (taken < n)
	{
		state = HTABLE_CLAUSE_SUPERSET;
		pairs[taken - 1].compare = with_equality(pairs[taken - 1].compare);
	}

	cond = compare_cond(pairs[taken - 1].column, pairs[taken - 1].compare, pairs[taken - 1].place);
	for (int i = taken - 2; i >= 0; i--)
	{
		const Pair *pair = &pairs[i];
		List	   *equal = list_make2(compare_cond(pair->column, HTABLE_EQ, pair->place), cond);
		List	   *before = compare_cond(pair->column, without_equality(pair->compare), pair->place);

		cond = htable_clause_key_join(HTABLE_COND_OR,
									  list_make2(before,
												 htable_clause_key_join(HTABLE_COND_AND, equal)));
	}
	return htable_clause_pushed(state, HTABLE_TARGET_KEY, cond);
}
