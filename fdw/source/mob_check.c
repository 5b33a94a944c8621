/*
 * mob_check.c
 *		Long scans ask whether filters see all values of the columns they compare.
 *
 * Filters that let the stand-ins of MOB families pass (filterplan.c) cost region
 * servers up to a third more.  A scan that goes on for long enough therefore asks
 * the master for the families as they are.  The answer holds when it is given: who
 * makes a family a MOB family later, and has it flushed, hides values from the rest
 * of the scan.  So the scan asks once more when it ends, and fails if that happened.
 *
 * Scans that write go without: they cannot be run again as if nothing had been.
 */
#include "source.h"
#include "fdw/decode/target.h"

/*
 * Of a scan that is worth two questions, of some 0.3 ms each: it tests 5 000 rows
 * or so, as far as the planner knows.
 */
#define LEAST_COST		100.0

/* ms for the first answer: there is another way. */
#define PATIENCE		200

static const HtableFamily *
family_of(const HtableFamilies *families, const HtableColumn *column)
{
	if (column == NULL || column->kind != HTABLE_COLUMN_CELL)
		return NULL;
	return htable_families_find(families, column->family);
}

bool
htable_mob_check_begin(const HtableScanDesc *desc, Cost cost)
{
	HtableMapping *mapping = desc->mapping;
	const HtableTargetRel *target = desc->decoder->target;
	const HtableFamilies *families;
	bool		marked = false;
	rc_error	err;

	if (cost < LEAST_COST || !htable_plan_flag(desc, HTABLE_PRIVATE_WHOLE) || (target != NULL && target->operation != CMD_SELECT) ||
		mapping->options->shape == HTABLE_SHAPE_CELLS || htable_plan_item(desc, HTABLE_PRIVATE_CELL_CONDS) == NULL)
		return false;
	families = htable_families_now(desc->connection, mapping->table_name, PATIENCE, &err);
	for (int i = 0; families != NULL && i < mapping->natts + mapping->nmembers; i++)
	{
		const HtableFamily *family = family_of(families, mapping->columns[i]);

		if (family != NULL && !family->is_mob)
			marked = mapping->columns[i]->never_mob = true;
	}
	return marked;
}

void
htable_mob_check_end(const HtableScanDesc *desc)
{
	HtableMapping *mapping = desc->mapping;
	rc_error	err;
	const HtableFamilies *families = htable_families_now(desc->connection, mapping->table_name, 0, &err);

	if (families == NULL)
		htable_raise(desc->connection, mapping->table_name, &err);
	for (int i = 0; i < mapping->natts + mapping->nmembers; i++)
	{
		const HtableFamily *family = family_of(families, mapping->columns[i]);

		if (family == NULL || !mapping->columns[i]->never_mob)
			continue;
		mapping->columns[i]->never_mob = false;
		if (family->is_mob)
			ereport(ERROR,
					(errcode(ERRCODE_T_R_SERIALIZATION_FAILURE),
					 errmsg("HBase table \"%s\" was altered while it was read", mapping->table_name),
					 errdetail("Column family \"%s\" has become a MOB family, whose long values filters do not see.",
							   htable_show_bytes((const char *) family->name.data, family->name.len)),
					 errhint("Run the statement again.")));
	}
}
