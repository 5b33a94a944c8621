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
#include "utils/selfuncs.h"

/* RPCs per distinct value of the skipped parts: one finds the value, and one reads its ranges. */
#define CALLS_PER_VALUE		2.0

/* Fraction of a skip scan's possible savings that may be spent on values that the statistics do not predict. */
#define SKIP_TRIAL_FRACTION			0.02

/* Without statistics, a skip scan is tried only if that fraction pays for at least this number of values. */
#define SKIP_MIN_TRIAL_VALUES			8

/* A skip scan's budget allows this multiple of the number of values that the statistics predict. */
#define SKIP_BUDGET_FACTOR			4

double
htable_skip_distinct(PlannerInfo *root, RelOptInfo *rel, int part)
{
	const HtableColumn *column = ((HtableRelInfo *) rel->fdw_private)->mapping->keys[part].column;
	VariableStatData data;
	bool		is_default;
	double		distinct;

	examine_variable(root, (Node *) makeVar(rel->relid, column->attnum, column->typid, column->typmod,
											column->collation, 0), 0, &data);
	distinct = get_variable_numdistinct(&data, &is_default);
	ReleaseVariableStats(data);
	return distinct;
}

Cost
htable_skip_price(PlannerInfo *root, RelOptInfo *rel, HtableSkip *skip, List *deciding, List *skipping, double values)
{
	const HtableRelInfo *info = rel->fdw_private;
	const HtableTableOptions *options = info->mapping->options;
	double		rows = rel->tuples * htable_selectivity_of_core(root, rel, deciding);
	Cost		saved = rows * (1 - skip->part) * (info->row.read + info->row.send + cpu_tuple_cost);
	Cost		cost_per_value = CALLS_PER_VALUE * options->can->call_cost * Max(options->salt_buckets, 1);
	double		trial = floor(SKIP_TRIAL_FRACTION * saved / cost_per_value);

	if (skip->levels == NIL)
		return skip->part < 1 ? saved + cpu_tuple_cost : 0;
	if (!htable_enable_skip_scan)
		return 0;
	/* Without statistics, do not skip on parameters: a failed attempt would be repeated for each row of a join. */
	if (!info->analyzed &&
		(info->size == NULL || trial < SKIP_MIN_TRIAL_VALUES ||
		 htable_varies_by_run((Node *) extract_actual_clauses(skipping, false), &rel->relid)))
		return 0;
	values = Min(clamp_row_est(values), info->analyzed ? clamp_row_est(rows) : trial);
	/* One more call finds that no value is left. */
	skip->cost = (values + 0.5) * cost_per_value;
	skip->budget = (int) Min(info->analyzed ? Max(SKIP_BUDGET_FACTOR * values + SKIP_MIN_TRIAL_VALUES, trial) : trial,
							 HTABLE_KEY_RANGES_MAX);
	return values <= skip->budget ? saved - skip->cost : 0;
}
