/*
 * clause_skip.c
 * Estimates the cost of a skip scan, which enumerates the values of leading key parts so that clauses on later parts
 * yield key ranges.
 *
 * The planner's estimate only decides whether to try, and for how long.  A scan that finds more values
 * than its budget allows reads the remaining keys as it would have without skipping.
 */
#include "clause_common.h"

#include <math.h>

#include "optimizer/cost.h"
#include "optimizer/optimizer.h"
#include "optimizer/restrictinfo.h"

/* RPCs that a skip scan makes per distinct key prefix: one finds the prefix, and one reads its key ranges. */
#define SKIP_SCAN_RPCS_PER_PREFIX		2.0

/* Fraction of a skip scan's possible savings that it may spend on more key prefixes than the statistics predict. */
#define SKIP_SCAN_TRIAL_BUDGET_FRACTION			0.02

/*
 * Without statistics, a skip scan is tried only if SKIP_SCAN_TRIAL_BUDGET_FRACTION of its possible savings pays for
 * finding at least this number of key prefixes.
 */
#define SKIP_SCAN_MIN_TRIAL_PREFIXES			8

/* A skip scan may enumerate this multiple of the number of key prefixes that the statistics predict. */
#define MAX_ACTUAL_TO_ESTIMATED_PREFIXES			4

Cost
htable_skip_price(PlannerInfo *root, RelOptInfo *rel, HtableSkip *skip, List *deciding, List *skipping, double values)
{
	const HtableRelInfo *info = rel->fdw_private;
	const HtableTableOptions *options = info->mapping->options;
	double		rows = rel->tuples * htable_selectivity_of_core(root, rel, deciding);
	Cost		saved = rows * (1 - skip->part) * (info->row.read + info->row.send + cpu_tuple_cost);
	Cost		cost_per_value = SKIP_SCAN_RPCS_PER_PREFIX * options->can->call_cost * Max(options->salt_buckets, 1);
	double		trial = floor(SKIP_SCAN_TRIAL_BUDGET_FRACTION * saved / cost_per_value);
	double		budget = trial;

	if (skip->levels == NIL)
		return skip->part < 1 ? saved + cpu_tuple_cost : 0;
	if (!htable_enable_skip_scan)
		return 0;
	/* Without statistics, do not skip on parameters: a failed attempt would be repeated for each row of a join. */
	if (!info->analyzed &&
		(info->size == NULL || trial < SKIP_SCAN_MIN_TRIAL_PREFIXES ||
		 htable_varies_by_run((Node *) extract_actual_clauses(skipping, false), &rel->relid)))
		return 0;
	if (info->analyzed)
	{
		values = Min(clamp_row_est(values), clamp_row_est(rows));
		budget = Max(MAX_ACTUAL_TO_ESTIMATED_PREFIXES * values + SKIP_SCAN_MIN_TRIAL_PREFIXES, trial);
	}
	else
		values = Min(clamp_row_est(values), trial);
	/* The extra half value stands for the last RPC, which finds that no key prefix is left. */
	skip->cost = (values + 0.5) * cost_per_value;
	skip->budget = (int) Min(budget, HTABLE_KEY_RANGES_MAX);
	return values <= skip->budget ? saved - skip->cost : 0;
}
