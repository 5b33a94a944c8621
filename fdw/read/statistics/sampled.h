/*
 * sampled.h
 *		The rows of a sample of ANALYZE, with their row keys.
 */
#ifndef HTABLE_SAMPLED_H
#define HTABLE_SAMPLED_H

#include "fdw/core/base/base.h"

typedef struct HtableSampledRow
{
	rc_bytes	key;			/* Must be the first field, for sorting by htable_bytes_order. */
	HeapTuple	tuple;
} HtableSampledRow;

extern void htable_sampled_free(HtableSampledRow *row);

/*
 * Merges the samples of two parts of a table, which have `total` and `other_total` rows.  Stores at most `target` rows
 * in `rows`, and returns their number.
 */
extern int	htable_sampled_merge(HtableSampledRow *rows, int n, double total, HtableSampledRow *others, int nothers,
								 double other_total, int target);

/* Puts the tuples into `tuples` in the order of their keys, from which PostgreSQL computes correlations. */
extern void htable_sampled_finish(HtableSampledRow *rows, int n, HeapTuple *tuples);

#endif							/* HTABLE_SAMPLED_H */
