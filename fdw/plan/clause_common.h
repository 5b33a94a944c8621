/*
 * clause_common.h
 *		What the files that classify clauses share: clause.c (the tree of a
 *		clause), clause_operand.c (sides and operators), clause_key.c,
 *		clause_time.c and clause_cell.c (conditions on one of these), and
 *		clause_parts.c (conditions on the parts of the key together).
 */
#ifndef HTABLE_CLAUSE_H
#define HTABLE_CLAUSE_H

#include "plan.h"

#include "nodes/makefuncs.h"

/* The side of a comparison that is a column of ours. */
typedef struct HtableOperand
{
	HtableColumn *column;		/* NULL: it is none */
	Oid			type;			/* after a cast that keeps the order, */
	bool		rounded;		/* ... but not every value */
	bool		trimmed;		/* ... or not the blanks of char(n) */
} HtableOperand;

/* A column of ours that is compared with something, whichever condition comes of it. */
typedef struct HtableComparison
{
	HtableColumn *column;		/* NULL: there is none */
	Node	   *right;			/* what it is compared with */
	bool		is_array;		/* right is an array, and one element must do, */
	bool		all;			/* ... or all */
	bool		ordered;		/* the operator is of the order of the type: */
	HtableCompare compare;		/* ... this one, with the column on the left */
	bool		differs;		/* the operator is the "<>" of the type */
	bool		about;			/* the column's own values are compared about so, not exactly */
	bool		wider;			/* ... or just so, but more of them are equal */
	const char *refusal;		/* why bytes cannot decide it; NULL: they can */
} HtableComparison;

/* ---- clause.c ---- */

/* One clause by itself; conditions on the key as if its parts before had one value. */
extern HtableClause htable_clause_classify(HtableClauseContext *cx, RestrictInfo *rinfo);

/* A condition: its tag before the rest. */
static inline List *
htable_clause_cond(HtableCondTag tag, List *rest)
{
	return lcons(makeInteger(tag), rest);
}

/* ---- clause_operand.c ---- */

/* Do conditions on the column become tests of cells? */
extern bool htable_clause_is_tested(const HtableColumn *column);

extern HtableClause htable_clause_local(const char *reason);
extern HtableClause htable_clause_pushed(HtableClauseState state, HtableTarget target,
										 List *cond);

/* NULL when conditions on the column may be pushed, else why not. */
extern const char *htable_clause_column_refusal(HtableClauseContext *cx,
												const HtableColumn *column);

/* The reason of what is no condition of the kind that is looked for. */
extern const char htable_clause_not_ours[];

extern HtableOperand htable_operand_match(HtableClauseContext *cx, Node *node);
extern Node *htable_operand_place(HtableClauseContext *cx, Expr *expr);
extern bool htable_operand_compare(Oid opno, Oid operand_type, bool *by_bytes,
								   HtableCompare *compare);
extern int	htable_operand_array_length(Node *array);
extern bool htable_operand_pattern_is_exact(Node *pattern);

/* The reason where the type of the other side keeps a comparison here. */
extern const char *htable_operand_types_refusal(const HtableColumn *column, Oid other);

/* NULL when bytes can decide, else why not. */
extern const char *htable_operand_right_refusal(HtableClauseContext *cx, Node *expr);
extern const char *htable_operand_collation_refusal(Oid operand_type, Oid collation,
													HtableCompare compare, bool by_bytes);

/*
 * Completes the comparison of the operand with c->right.  NULL, or why neither a range nor
 * a filter comes of it; c->column is set in any case.
 */
extern const char *htable_comparison_complete(HtableClauseContext *cx, HtableOperand operand, Oid opno, Oid collation,
											  HtableComparison *c);

/* The same of two sides, either of which may be the column. */
extern const char *htable_comparison_make(HtableClauseContext *cx, Node *left, Node *right, Oid opno, Oid collation,
										  HtableComparison *c);

/* Of a comparison that holds only about: "=" is between two bounds. */
static inline bool
htable_comparison_is_between(const HtableComparison *c)
{
	return c->about && c->compare == HTABLE_EQ;
}

/* ---- clause_key.c ---- */

extern HtableClause htable_clause_key_compare(HtableClauseContext *cx, const HtableComparison *c);
extern HtableClause htable_clause_key_prefix(HtableClauseContext *cx,
											 const HtableColumn *column,
											 HtableClauseState state, Node *right,
											 bool is_like);
extern HtableClause htable_clause_key_null(HtableClauseContext *cx, const HtableColumn *column,
										   bool is_null);
extern HtableClause htable_clause_key_row(HtableClauseContext *cx, RowCompareExpr *expr);

/* AND or OR of conditions on the key; those on one part make one condition on it. */
extern List *htable_clause_key_join(HtableCondTag tag, List *conds);

/* ---- clause_truncated.c ---- */

/* Returns the key column that the expression casts to date or passes to date_trunc, or NULL. */
extern HtableColumn *htable_truncated_column(HtableClauseContext *cx, Node *node);

/* Classifies the comparison of such an expression with a value, or with any element of an array. */
extern HtableClause htable_clause_truncated(HtableClauseContext *cx, Node *left, Oid opno, Node *right);

/* ---- clause_skip.c ---- */

/* Returns the number of distinct values of a key part. */
extern double htable_skip_distinct(PlannerInfo *root, RelOptInfo *rel, int part);

/*
 * Completes a skip whose levels have about so many values, within the ranges of the deciding clauses.
 * Returns what it saves, which is not positive if it is not worth it.
 */
extern Cost htable_skip_price(PlannerInfo *root, RelOptInfo *rel, HtableSkip *skip, List *deciding, List *skipping, double values);

/* ---- clause_time.c ---- */

extern HtableClause htable_clause_time_compare(HtableClauseContext *cx, const HtableComparison *c);

/* ---- clause_cell.c ---- */

extern HtableClause htable_clause_cell_compare(HtableClauseContext *cx, const HtableComparison *c);
extern HtableClause htable_clause_cell_prefix(HtableClauseContext *cx,
											  const HtableColumn *column,
											  HtableClauseState state, Node *right,
											  bool is_like);
extern HtableClause htable_clause_cell_null(const HtableColumn *column, bool is_null);

#endif							/* HTABLE_CLAUSE_H */
