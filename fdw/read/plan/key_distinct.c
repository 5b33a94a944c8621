/*
 * key_distinct.c
 *		Estimates the number of distinct values of a key part, for skip scans, seeks and derived parts.
 */
#include "plan.h"

#include "nodes/makefuncs.h"
#include "utils/selfuncs.h"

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
