/*
 * clause_common.h
 * Declarations shared by the files that classify clauses: clause.c (a clause's expression tree), clause_operand.c
 * (operands and operators), clause_key.c, clause_time.c and clause_cell.c (conditions on the key, the timestamp and
 * cells), and clause_parts.c (combinations of conditions on key parts).
 */
#ifndef HTABLE_CLAUSE_H
#define HTABLE_CLAUSE_H

#include "plan.h"

#include "nodes/makefuncs.h"

/* The operand of a comparison that is a column of the foreign table. */
typedef struct HtableOperand
{
	HtableColumn *column;		/* NULL if the operand is not such a column */
	Oid			type;			/* type of the operand, after any order-preserving cast */
	bool		rounded;		/* whether that cast may round values */
	bool		trimmed;		/* whether that cast drops the trailing blanks of char(n) */
} HtableOperand;

/* A comparison of a foreign table's column with an expression, before it becomes a key range or a filter. */
typedef struct HtableComparison
{
	HtableColumn *column;		/* NULL if no operand is a column of the table */
	Node	   *right;			/* the expression that the column is compared with */
	bool		is_array;		/* whether `right` is an array, as in op ANY or op ALL */
	bool		all;			/* for an array: true for ALL, false for ANY */
	bool		ordered;		/* whether the operator is the type's <, <=, =, >= or > */
	HtableCompare compare;		/* that operator, with the column on the left */
	bool		differs;		/* the operator is the "<>" of the type */
	/* whether comparing values of the column's own type only approximates the clause, as after a rounding cast */
	bool		about;
	bool		wider;			/* whether more values are equal in the clause than in the column's own type */
	const char *refusal;		/* why comparing bytes cannot decide the clause; NULL if it can */
} HtableComparison;

/* ---- clause.c ---- */

/* Classifies one clause in isolation.  A condition on a key part is treated as if all earlier parts were fixed. */
extern HtableClause htable_clause_classify(HtableClauseContext *cx, RestrictInfo *rinfo);

/* Classifies a clause as a condition on the row key in which sources occur.  The result is a superset, or local. */
extern HtableClause htable_clause_classify_for_sources(HtableClauseContext *cx, RestrictInfo *rinfo);

/* Builds a condition: the list `rest` with `tag` prepended. */
static inline List *
htable_clause_cond(HtableCondTag tag, List *rest)
{
	return lcons(makeInteger(tag), rest);
}

/* ---- clause_operand.c ---- */

/* Returns whether conditions on the column are pushed down as HBase filters on cells. */
extern bool htable_clause_is_tested(const HtableColumn *column);

extern HtableClause htable_clause_local(const char *reason);
extern HtableClause htable_clause_pushed(HtableClauseState state, HtableTarget target,
										 List *cond);

/* Returns NULL if conditions on the column may be pushed down, and otherwise the reason. */
extern const char *htable_clause_column_refusal(HtableClauseContext *cx,
												const HtableColumn *column);

/* EXPLAIN's reason for not pushing down a clause that has no suitable column of the foreign table. */
extern const char htable_clause_not_ours[];

extern HtableOperand htable_operand_match(HtableClauseContext *cx, Node *node);
extern Node *htable_operand_place(HtableClauseContext *cx, Expr *expr);
extern bool htable_operand_compare(Oid opno, Oid operand_type, bool *by_bytes,
								   HtableCompare *compare);
extern int	htable_operand_array_length(Node *array);
extern bool htable_operand_pattern_is_exact(Node *pattern);

/* If the expression is always a prefix of a string, as left(string, n) is, returns that string; otherwise NULL. */
extern Node *htable_operand_prefix_source(Node *node);

/* Fills in the current values of n operands from `first` on.  Returns false if one is not known while planning. */
extern bool htable_estimate_operands(PlannerInfo *root, const List *exprs, int first, int n, HtableValues *values);

/* Returns the reason for not pushing down a comparison of the column with a value of the type `other`. */
extern const char *htable_operand_types_refusal(const HtableColumn *column, Oid other);

/* These return NULL if the right operand, or the collation, allows comparing bytes in HBase; otherwise the reason. */
extern const char *htable_operand_right_refusal(HtableClauseContext *cx, Node *expr);
extern const char *htable_operand_collation_refusal(Oid operand_type, Oid collation,
													HtableCompare compare, bool by_bytes);

/*
 * Fills in *c for the comparison of `operand` with c->right.  Returns NULL, or the reason why it can become neither a
 * key range nor a filter.  c->column is set in any case.
 */
extern const char *htable_comparison_complete(HtableClauseContext *cx, HtableOperand operand, Oid opno, Oid collation,
											  HtableComparison *c);

/* Like htable_comparison_complete, for two expressions, either of which may be the column. */
extern const char *htable_comparison_make(HtableClauseContext *cx, Node *left, Node *right, Oid opno, Oid collation,
										  HtableComparison *c);

/* Returns whether the comparison is an approximate equality, which is pushed down as a lower and an upper bound. */
static inline bool
htable_comparison_is_between(const HtableComparison *c)
{
	return c->about && c->compare == HTABLE_EQ;
}

/* ---- clause_key.c ---- */

extern HtableClause htable_clause_key_compare(HtableClauseContext *cx, const HtableComparison *c);
extern HtableClause htable_clause_key_prefix(HtableClauseContext *cx, const HtableColumn *column, Node *right,
											 bool is_like);
extern HtableClause htable_clause_key_null(HtableClauseContext *cx, const HtableColumn *column,
										   bool is_null);
extern HtableClause htable_clause_key_row(HtableClauseContext *cx, RowCompareExpr *expr);

/* Combines key conditions by AND or OR.  Conditions on the same key part become one condition on that part. */
extern List *htable_clause_key_join(HtableCondTag tag, List *conds);

/* ---- clause_monotonic.c ---- */

/* Returns the column of which the expression is a monotonic function, or NULL. */
extern HtableColumn *htable_monotonic_column(HtableClauseContext *cx, Node *node);

/* Classifies a range operator or an expression on a key part or timestamp.  Other clauses give `otherwise`. */
extern HtableClause htable_clause_monotonic(HtableClauseContext *cx, Node *clause, HtableClause otherwise);

/* Returns comparisons of the bare column that select about the same rows as such a clause does now, or NIL. */
extern List *htable_monotonic_as_comparisons(PlannerInfo *root, RelOptInfo *rel, Expr *clause);

/* Likewise for the rows in which a monotonic expression has the result that it has for this value of its column. */
extern List *htable_monotonic_bucket_of(PlannerInfo *root, RelOptInfo *rel, Node *expr, Datum value);

/* ---- clause_skip.c ---- */

/*
 * Sets the cost of a skip scan, and the number of key prefixes after which it gives up.  The scan must find about
 * `values` distinct prefixes within the key ranges of the `deciding` clauses.  Returns the cost saved, which is not
 * positive if skipping does not pay.
 */
extern Cost htable_skip_price(PlannerInfo *root, RelOptInfo *rel, HtableSkip *skip, List *deciding,
							  List *skipping, double values);

/* ---- clause_time.c ---- */

/* Returns why this comparison of the timestamp gives no time range, or NULL. */
extern const char *htable_clause_time_refusal(HtableClauseContext *cx, HtableCompare compare);
extern HtableClause htable_clause_time_compare(HtableClauseContext *cx, const HtableComparison *c);

static inline HtableTarget
htable_clause_time_target(HtableCompare compare)
{
	return compare == HTABLE_LT || compare == HTABLE_LE ? HTABLE_TARGET_TIME_END : HTABLE_TARGET_TIME;
}

/* ---- clause_cell.c ---- */

extern HtableClause htable_clause_cell_compare(HtableClauseContext *cx, const HtableComparison *c);
extern HtableClause htable_clause_cell_prefix(HtableClauseContext *cx,
											  const HtableColumn *column,
											  HtableClauseState state, Node *right,
											  bool is_like);
extern HtableClause htable_clause_cell_null(const HtableColumn *column, bool is_null);

#endif							/* HTABLE_CLAUSE_H */
