/*
 * sampled.h
 *		The rows of a sample of ANALYZE, with their row keys.
 */
#ifndef HTABLE_SAMPLED_H
#define HTABLE_SAMPLED_H

#include "fdw/base/base.h"

typedef struct HtableSampledRow
{
	rc_bytes	key;			/* first, for htable_bytes_order */
	HeapTuple	tuple;
} HtableSampledRow;

extern void htable_sampled_free(HtableSampledRow *row);

/*
 * Makes one sample of those of two parts of a table, which have `total` and `other_total` rows.
 * It has at most `target` rows, which are put into `rows`.  Returns their number.
 */
extern int	htable_sampled_merge(HtableSampledRow *rows, int n, double total, HtableSampledRow *others, int nothers,
								 double other_total, int target);

/* Puts the tuples into `tuples` in the order of their keys, from which PostgreSQL computes correlations. */
extern void htable_sampled_finish(HtableSampledRow *rows, int n, HeapTuple *tuples);

#endif							/* HTABLE_SAMPLED_H */
