/*
 * growth.c
 *		Adapts the statistics of ANALYZE to what has happened to a table since.
 *
 * Autovacuum never analyzes a foreign table.  So the planner compares relpages, which ANALYZE takes from the size
 * estimate of size_cache.c, with the current estimate.  A bias of that estimate, as by outdated cells, thus cancels
 * out.
 */
#include "plan.h"

#include "access/parallel.h"
#include "utils/plancache.h"

/* A flush into encoded blocks may shrink regions by up to this factor, although they keep their rows. */
#define MAX_SHRINKAGE_BY_FLUSH	10

/* Share of a table's rows that may lie outside the histogram although its size counts as unchanged. */
#define MAX_UNEXPLAINED_NEW_SHARE	(1 - 1.0 / HTABLE_MIN_GROWTH_FACTOR)

/* A cached plan is discarded once its table has grown by this factor. */
#define REPLAN_GROWTH_FACTOR	4

/* Plans for tables with fewer rows than this are alike, so growth up to this size discards none. */
#define REPLAN_MIN_ROWS		250

/* Plans for tables with more rows than this already avoid scans where they can, so their growth is not watched. */
#define REPLAN_MAX_ROWS		100000

/* Returns the number of SQL rows by the size estimate, with those that the transaction has yet to write. */
static double
current_rows(const HtableMapping *mapping, const HtableTableSize *size)
{
	return Max(size->keys * size->sql_rows + htable_changed_rows(mapping, -1), 0);
}

double
htable_growth_scale_rows(const HtableRelInfo *info, double analyzed_rows, BlockNumber analyzed_pages)
{
	double		rows = current_rows(info->mapping, info->size);
	double		by_bytes = rows;
	double		shrinkage = info->size->keys < HTABLE_COUNTED_ROWS ? HTABLE_MIN_GROWTH_FACTOR : MAX_SHRINKAGE_BY_FLUSH;

	/* One page stands for any size up to it. */
	if (analyzed_pages > 1)
		by_bytes = analyzed_rows * info->size->keys * info->size->bytes / ((double) analyzed_pages * BLCKSZ);
	/* Rows and bytes must agree that the size has changed, and the smaller change counts. */
	if (Min(rows, by_bytes) > analyzed_rows * HTABLE_MIN_GROWTH_FACTOR)
		return Min(rows, by_bytes);
	if (Max(rows, by_bytes) < analyzed_rows / shrinkage)
		return Max(rows, by_bytes);
	return analyzed_rows;
}

static HtableRangeSet *
span_of_landmarks(const HtableTableSize *size)
{
	return htable_ranges_between(&size->landmarks[0].key, true, &size->landmarks[size->nlandmarks - 1].key, true);
}

/*
 * The current size estimate only interpolates between a few keys, so a single far key could put most rows outside the
 * histogram.  It is therefore believed only as far as growth and expiry explain it.
 */
double
htable_growth_share_of_new_keys(const HtableRelInfo *info, double tuples, const HtableTableSize *histogram,
								HtableRangeSet **new_keys)
{
	const HtableRangeSet *now = span_of_landmarks(info->size);
	const HtableRangeSet *then = span_of_landmarks(histogram);
	double		remaining = 0;
	double		share;

	if (htable_ranges_intersect(now, then)->nranges > 0)
		remaining = htable_tablesize_part(histogram, now, tuples) * Min(info->analyzed_rows / tuples, 1);
	*new_keys = htable_ranges_union(list_make2(htable_ranges_compare(HTABLE_LT, then->ranges->lower),
											   htable_ranges_compare(HTABLE_GT, then->ranges->upper)));
	if (htable_ranges_intersect(now, *new_keys)->nranges == 0)
		return 0;
	share = htable_tablesize_part(info->size, *new_keys, tuples);
	return Min(share, Max(1 - remaining, MAX_UNEXPLAINED_NEW_SHARE));
}

Integer *
htable_growth_plan_item(const HtableRelInfo *info)
{
	double		rows;

	if (info->size == NULL)
		return NULL;
	rows = current_rows(info->mapping, info->size);
	if (rows < REPLAN_MAX_ROWS && info->mapping->options->can->has_servers)
		return makeInteger((int) Max(rows, REPLAN_MIN_ROWS) * REPLAN_GROWTH_FACTOR);
	return NULL;
}

void
htable_growth_check_plan(const HtableScanDesc *desc)
{
	int			most_rows = desc->plan.replan_rows;
	const HtableTableSize *size;

	if (most_rows == 0 || IsParallelWorker())
		return;
	size = htable_sizes_get(desc->mapping, compat_scan_user(desc->node));
	if (size != NULL && current_rows(desc->mapping, size) > most_rows)
		ResetPlanCache();
}
