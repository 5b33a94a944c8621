/*
 * constraints.h
 *		Tests rows against a relation's NOT NULL constraints, CHECK constraints and partition bound.
 *
 * PostgreSQL verifies none of them for a foreign table.  Audits, migrations and htable_move_back do, each with its own
 * messages.
 */
#ifndef HTABLE_CONSTRAINTS_H
#define HTABLE_CONSTRAINTS_H

#include "fdw/core/base/base.h"

#include "executor/executor.h"

/* A constraint, as a condition that must not be false for any row. */
typedef struct HtableConstraint
{
	Expr	   *condition;		/* The expression, with virtual generated columns expanded. */
	Bitmapset  *attnos;			/* The columns that the condition reads. */
	const char *subject;		/* Names the constraint in messages, as a noun phrase. */
	const char *name;			/* The name of a CHECK constraint, or NULL. */
	AttrNumber	attnum;			/* The column of a NOT NULL constraint, or 0. */
	ExprState  *state;
	bool		uses_virtual_columns;	/* The constraint names virtual columns, which `condition` has expanded. */
} HtableConstraint;

extern HtableConstraint *htable_constraint_make(Relation rel, Expr *condition, const char *subject);
extern Expr *htable_make_null_test(void *arg, NullTestType type);

/* Returns the valid NOT NULL constraint of a column, or NULL if it has none. */
extern HtableConstraint *htable_not_null_constraint(Relation rel, AttrNumber attnum);

/* Returns the partition constraint, or NULL if there is none. */
extern HtableConstraint *htable_partition_constraint(Relation rel);

/* Lists the valid NOT NULL constraints, and then the valid CHECK constraints. */
extern List *htable_constraints_list(Relation rel);

/* Prepares the constraints for evaluation, and returns the numbers of the columns that they read. */
extern List *htable_constraints_prepare(List *constraints, EState *estate);

/* Returns the first of the prepared constraints that the row violates, or NULL. */
extern const HtableConstraint *htable_first_violated_constraint(List *constraints, EState *estate,
																TupleTableSlot *slot);

#endif							/* HTABLE_CONSTRAINTS_H */
