/*
 * clause_time.c
 *		Conditions on the timestamp, which become the scan's time range.
 */
#include "clause_common.h"

/*
 * Timestamp op expression.
 *
 * In shape row the timestamp is that of the row's newest cell: from a time on,
 * rows are found by a time range and then read whole.  In the other shapes,
 * HBase counts a column's versions inside the time range.  From a time on,
 * they are the newest ones, as without a range; up to a time, older versions
 * that are no longer counted but not yet compacted away would come back.  So
 * an upper end is always checked again, and source/time_window.c decides
 * how it is sent.
 *
 * Not with a raw read: one whose time range begins after delete markers can keep
 * a region server's handler busy for ever (seen with HBase 2.6.4).
 */
const char *
htable_clause_time_refusal(HtableClauseContext *cx, HtableCompare compare)
{
	if (cx->mapping->options->raw)
		return "a raw read takes no time range";
	if (htable_clause_time_target(compare) == HTABLE_TARGET_TIME_END && !htable_enable_time_window)
		return "htable_fdw.enable_time_window is off";
	return NULL;
}

HtableClause
htable_clause_time_compare(HtableClauseContext *cx, const HtableComparison *c)
{
	HtableClauseState state = HTABLE_CLAUSE_EXACT;
	const char *refusal = htable_clause_time_refusal(cx, c->compare);
	HtableTarget target = htable_clause_time_target(c->compare);

	if (!c->ordered)
		return htable_clause_local("the operator gives no key range");
	if (c->is_array && !cx->mapping->options->raw)
		return htable_clause_local("a scan takes one time range");
	if (c->refusal != NULL || refusal != NULL)
		return htable_clause_local(c->refusal != NULL ? c->refusal : refusal);
	if (cx->mapping->options->shape == HTABLE_SHAPE_ROW || c->compare == HTABLE_EQ || c->about ||
		target == HTABLE_TARGET_TIME_END)
		state = HTABLE_CLAUSE_SUPERSET;
	return htable_clause_pushed(state, target,
								htable_clause_cond(HTABLE_COND_COMPARE,
												   list_make2(makeInteger(htable_comparison_is_between(c)
																		  ? HTABLE_GE : c->compare),
															  htable_operand_place(cx, (Expr *) c->right))));
}
