/*
 * mob_check.c
 *		Checks for long scans whether filters see all values of the columns that they compare.
 *
 * Filters that also pass the reference cells of MOB families (filterplan.c) cost region servers up to a third more.  A
 * long enough scan therefore asks the master for the current families.  The answer may become stale: if a family is
 * later made a MOB family and flushed, its values are hidden from the rest of the scan.  So the scan asks again when it
 * ends, and fails if that has happened.  If the master has failed meanwhile, it only warns.
 *
 * Scans that write skip this optimization, because their statements cannot safely be repeated.
 */
#include "source.h"
#include "fdw/read/decode/target.h"

/*
 * Minimum planner cost of a scan for which the master is asked, before and after it, whether its families are MOB
 * families. Each request takes about 0.3 ms; such a scan tests roughly 5 000 rows.
 */
#define MIN_SCAN_COST_FOR_MOB_CHECK	100.0

/*
 * Timeout for asking the master about MOB families before a scan. It is short, since the scan also works without an
 * answer.
 */
#define MOB_CHECK_TIMEOUT_MS	200

static const HtableFamily *
find_family_of_column(const HtableFamilies *families, const HtableColumn *column)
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

	if (cost < MIN_SCAN_COST_FOR_MOB_CHECK || !desc->plan.takes_all_rows)
		return false;
	/* A statement that writes cannot safely be repeated. */
	if (target != NULL && target->operation != CMD_SELECT)
		return false;
	/* No filter tests the value of a declared column. */
	if (mapping->options->shape == HTABLE_SHAPE_CELLS || desc->plan.cell_conds == NIL)
		return false;
	families = htable_families_now(desc->connection, mapping->table_name, MOB_CHECK_TIMEOUT_MS, &err);
	if (families == NULL)
		return false;
	for (int i = 0; i < mapping->natts + mapping->nmembers; i++)
	{
		const HtableFamily *family = find_family_of_column(families, mapping->columns[i]);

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
	const HtableFamilies *families;

	htable_families_forget_failure(desc->connection, mapping->table_name);
	families = htable_families_now(desc->connection, mapping->table_name,
								   htable_session_connect_timeout(desc->connection), &err);
	if (families == NULL && err.status != RC_OPERATION_TIMEOUT)
		htable_raise(desc->connection, mapping->table_name, &err);
	if (families == NULL)
		ereport(WARNING,
				(errmsg("it is not known whether HBase table \"%s\" was altered while it was read",
						mapping->table_name),
				 errdetail("The master has stopped responding. "
						   "If it has enabled MOB for a column family during this query, rows may be missing.")));
	for (int i = 0; i < mapping->natts + mapping->nmembers; i++)
	{
		const HtableFamily *family = families != NULL ? find_family_of_column(families, mapping->columns[i]) : NULL;

		if (mapping->columns[i] == NULL || !mapping->columns[i]->never_mob)
			continue;
		mapping->columns[i]->never_mob = false;
		if (family != NULL && family->is_mob)
			ereport(ERROR,
					(errcode(ERRCODE_T_R_SERIALIZATION_FAILURE),
					 errmsg("HBase table \"%s\" was altered while it was read", htable_host_text(mapping->table_name)),
					 errdetail("Column family \"%s\" has become a MOB family, whose long values filters do not see.",
							   htable_show_bytes((const char *) family->name.data, family->name.len)),
					 errhint("Run the statement again.")));
	}
}
