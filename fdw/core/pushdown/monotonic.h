/*
 * monotonic.h
 *		Bounds a column by a predicate on a monotonic expression of it.
 */
#ifndef HTABLE_MONOTONIC_H
#define HTABLE_MONOTONIC_H

#include "pushdown.h"

/* How the result of a step changes as its input grows. */
typedef enum HtableStepKind
{
	HTABLE_STEP_RISING,			/* It never falls, except where the session's time zone changes its offset. */
	HTABLE_STEP_FALLING,		/* It never rises: the input is subtracted from a value. */
	HTABLE_STEP_SCALE,			/* It never falls if the other argument is positive. */
	HTABLE_STEP_FIELD,			/* It never falls if the first argument names a field that does not repeat. */
	HTABLE_STEP_ZONE			/* Like HTABLE_STEP_RISING, in the time zone that the last other argument names. */
} HtableStepKind;

/* Positions in the IntList that describes a step, which is one call of a built-in function. */
typedef enum HtableStepItem
{
	HTABLE_STEP_KIND,
	HTABLE_STEP_FUNCTION,
	HTABLE_STEP_INPUT_TYPE,
	HTABLE_STEP_RESULT_TYPE,
	HTABLE_STEP_ARGUMENTS		/* From here on, each argument's index in fdw_exprs, or -1 for the input. */
} HtableStepItem;

/* The predicate "x op value".  Its operator is never HTABLE_EQ. */
typedef struct HtableBound
{
	HtableCompare op;
	Datum		value;
	Oid			type;
} HtableBound;

static inline bool
htable_bound_is_upper(const HtableBound *bound)
{
	return bound->op == HTABLE_LT || bound->op == HTABLE_LE;
}

/* Are the type's values integers internally, so that they can be bisected? */
extern bool htable_type_is_discrete(Oid type);

/* Returns why a step is not monotonic with this value as its last other argument, or NULL. */
extern const char *htable_step_obstacle(HtableStepKind kind, Datum value, Oid type);

/*
 * Returns intervals that contain all column values that satisfy an HTABLE_COND_MONOTONIC.  Each is a List of up to two
 * HtableBounds.  No value makes this function raise an error.
 */
extern List *htable_monotonic_intervals(const List *cond, const HtableValues *values);

/* Returns the indexes in fdw_exprs of the steps' other arguments. */
extern Bitmapset *htable_monotonic_places(const List *planned);

/* Returns the interval of the column values for which the steps give the same result as for `value`, or NIL. */
extern List *htable_monotonic_bucket(const List *planned, const HtableValues *values, Datum value);

#endif							/* HTABLE_MONOTONIC_H */
