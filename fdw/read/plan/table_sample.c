/*
 * table_sample.c
 *		Refuses TABLESAMPLE where it would return all rows.
 */
#include "plan.h"

#include "utils/fmgroids.h"

static bool
sample_takes_all_rows(const TableSampleClause *sample)
{
	const Const *percent;

	if (sample->tsmhandler != F_BERNOULLI && sample->tsmhandler != F_SYSTEM)
		return false;
	percent = linitial(sample->args);
	return IsA(percent, Const) && !percent->constisnull && DatumGetFloat4(percent->constvalue) == 100;
}

/* PostgreSQL refuses TABLESAMPLE on a foreign table, but returns all rows of a foreign partition or child. */
void
htable_refuse_sample_of_foreign_table(RelOptInfo *rel, const RangeTblEntry *table)
{
	if (table->relkind != RELKIND_FOREIGN_TABLE || IS_DUMMY_REL(rel) ||
		!htable_is_ours(GetFdwRoutineByRelId(table->relid)) || sample_takes_all_rows(table->tablesample))
		return;
	ereport(ERROR,
			(errcode(ERRCODE_FEATURE_NOT_SUPPORTED),
			 errmsg("TABLESAMPLE cannot be applied to foreign table \"%s\"", get_rel_name(table->relid)),
			 errhint("Exclude it by a predicate with constants, or filter all rows by random().")));
}
