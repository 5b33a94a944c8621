/*
 * clause_skip.c
 *		Prices a skip scan, which finds the values of leading key parts so that clauses on later parts make ranges.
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

/* Each value takes so many calls: one finds it, and one reads its ranges. */
#define CALLS_PER_VALUE		2.0

/* This part of what skipping may save is spent on values that the statistics do not foresee. */
#define TRIAL_SHARE			0.02

/* Without statistics it is tried only if that share pays for so many values. */
#define LEAST_TRIAL			8

/* The budget allows for so many times the values that the statistics tell. */
#define TOLERANCE			4

double
htable_skip_distinct(PlannerInfo *root, RelOptInfo *rel, int part)
{
	const HtableColumn *column = ((HtableRelInfo *) rel->fdw_private)->mapping->keys[part].column;
	VariableStatData data;
	bool		is_default;
	double		distinct;

	examine_variable(root, (Node *) makeVar(rel->relid, column->attnum, column->typid, column->typmod, column->collation, 0), 0, &data);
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
	Cost		each = CALLS_PER_VALUE * options->can->call_cost * Max(options->salt_buckets, 1);
	double		trial = floor(TRIAL_SHARE * saved / each);

	if (skip->levels == NIL)
		return skip->part < 1 ? saved + cpu_tuple_cost : 0;
	if (!htable_enable_skip_scan)
		return 0;
	/* A trial that fails must not be repeated for each row of a join. */
	if (!info->analyzed &&
		(info->size == NULL || trial < LEAST_TRIAL || htable_varies_by_run((Node *) extract_actual_clauses(skipping, false), &rel->relid)))
		return 0;
	values = Min(clamp_row_est(values), info->analyzed ? clamp_row_est(rows) : trial);
	/* One more call finds that no value is left. */
	skip->cost = (values + 0.5) * each;
	skip->budget = (int) Min(info->analyzed ? Max(TOLERANCE * values + LEAST_TRIAL, trial) : trial, HTABLE_KEY_RANGES_MAX);
	return values <= skip->budget ? saved - skip->cost : 0;
}
