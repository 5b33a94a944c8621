/*
 * sampled.c
 *		The rows of a sample of ANALYZE, with their row keys.
 */
#include "sampled.h"

#include <math.h>

#include "access/htup_details.h"
#include "common/pg_prng.h"

void
htable_sampled_free(HtableSampledRow *row)
{
	heap_freetuple(row->tuple);
	pfree((void *) row->key.data);
}

/* Moves `wanted` rows, chosen uniformly at random, to `kept`, which may be `rows`.  Frees the others. */
static void
keep_random_rows(HtableSampledRow *rows, int n, int wanted, HtableSampledRow *kept)
{
	for (int i = 0; i < n; i++)
	{
		if (pg_prng_double(&pg_global_prng_state) * (n - i) < wanted)
		{
			*kept++ = rows[i];
			wanted--;
		}
		else
			htable_sampled_free(&rows[i]);
	}
}

int
htable_sampled_merge(HtableSampledRow *rows, int n, double total, HtableSampledRow *others, int nothers,
					 double other_total, int target)
{
	/* Both samples are thinned to the lower of their sampling rates. */
	double		rate = Min(target / Max(total + other_total, 1), 1);
	int			wanted;
	int			others_wanted;

	if (n > 0)
		rate = Min(rate, n / Max(total, 1));
	if (nothers > 0)
		rate = Min(rate, nothers / Max(other_total, 1));
	wanted = (int) Min(rint(rate * total), n);
	others_wanted = (int) Min(rint(rate * other_total), Min(nothers, target - wanted));
	keep_random_rows(rows, n, wanted, rows);
	keep_random_rows(others, nothers, others_wanted, rows + wanted);
	return wanted + others_wanted;
}

void
htable_sampled_finish(HtableSampledRow *rows, int n, HeapTuple *tuples)
{
	qsort(rows, n, sizeof(HtableSampledRow), htable_bytes_order);
	for (int i = 0; i < n; i++)
	{
		tuples[i] = rows[i].tuple;
		pfree((void *) rows[i].key.data);
	}
	pfree(rows);
}
