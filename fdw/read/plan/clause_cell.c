/*
 * clause_cell.c
 *		Conditions on cells, which become filters.
 */
#include "clause_common.h"

/* A condition on a cell: the tag, its column and the rest. */
static List *
cell_cond(const HtableComparison *c, HtableCondTag tag, List *rest)
{
	return htable_clause_cond(tag, lcons(makeInteger(c->column->attnum), rest));
}

/*
 * Cell op expression; of arrays ANY, or "<>" with ALL.  An array of unknown length may
 * prove too long for a filter, and is then checked here.
 */
HtableClause
htable_clause_cell_compare(HtableClauseContext *cx, const HtableComparison *c)
{
	const char *refusal = htable_filterplan_refusal(c->column);
	int			length = 0;
	HtableClauseState state;
	HtableCondTag tag;
	Node	   *place;

	if (refusal != NULL)
		return htable_clause_local(refusal);
	if (!c->ordered && !c->differs)
		return htable_clause_local("the operator does not compare bytes");
	if (c->refusal != NULL)
		return htable_clause_local(c->refusal);
	if (c->is_array && c->all != c->differs)
		return htable_clause_local(c->all ? "an ALL comparison" : "an inequality with ANY");
	if (c->is_array)
		length = htable_operand_array_length(c->right);
	if (length > htable_filter_values_max(c->column, c->ordered && c->compare == HTABLE_EQ))
		return htable_clause_local("too many values for a filter");

	state = htable_filterplan_compare_state(c->column, c->ordered && c->compare == HTABLE_EQ);
	if (length < 0 || c->about || c->wider)
		state = HTABLE_CLAUSE_SUPERSET;
	if (c->is_array)
		tag = c->all ? HTABLE_COND_CELL_NONE : HTABLE_COND_CELL_ANY;
	else
		tag = c->differs ? HTABLE_COND_CELL_DIFFERS : HTABLE_COND_CELL_COMPARE;
	place = htable_operand_place(cx, (Expr *) c->right);
	if (htable_comparison_is_between(c))
		return htable_clause_pushed(state, HTABLE_TARGET_CELLS,
									htable_clause_cond(HTABLE_COND_AND,
													   list_make2(cell_cond(c, tag, list_make2(makeInteger(HTABLE_GE), place)),
																  cell_cond(c, tag, list_make2(makeInteger(HTABLE_LE), place)))));
	return htable_clause_pushed(state, HTABLE_TARGET_CELLS,
								cell_cond(c, tag, c->ordered ? list_make2(makeInteger(c->compare), place) : list_make1(place)));
}

/* A test for a prefix, as the plan holds it; what passes need not decode. */
HtableClause
htable_clause_cell_prefix(HtableClauseContext *cx, const HtableColumn *column,
						  HtableClauseState state, Node *right, bool is_like)
{
	if (htable_filterplan_compare_state(column, false) == HTABLE_CLAUSE_SUPERSET)
		state = HTABLE_CLAUSE_SUPERSET;
	return htable_clause_pushed(state, HTABLE_TARGET_CELLS,
								htable_clause_cond(is_like ? HTABLE_COND_CELL_LIKE
												   : HTABLE_COND_CELL_PREFIX,
												   list_make2(makeInteger(column->attnum),
															  htable_operand_place(cx, (Expr *) right))));
}

/* IS [NOT] NULL of a cell. */
HtableClause
htable_clause_cell_null(const HtableColumn *column, bool is_null)
{
	HtableClauseState state = htable_filterplan_null_state(column, is_null);

	if (state == HTABLE_CLAUSE_LOCAL)
		return htable_clause_local("a stored cell may be read as NULL");
	return htable_clause_pushed(state, HTABLE_TARGET_CELLS,
								htable_clause_cond(is_null ? HTABLE_COND_CELL_NULL
												   : HTABLE_COND_CELL_NOT_NULL,
												   list_make1(makeInteger(column->attnum))));
}
