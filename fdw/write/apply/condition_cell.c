/*
 * condition_cell.c
 *		Conditions of writes for region servers before HBase 2.3, which test one cell and no filter.
 *
 * One compared cell can be tested exactly, and so can the row's existence: any cell that was read (the "witness")
 * proves it.  If another client deletes just that cell, the write is refused, and the caller chooses another
 * witness.  No other condition has an exact form.  With the option weak_write_check the caller's lookup stands in
 * for it, and the tested cell is one whose update would be lost.
 */
#include "apply.h"

/* Returns how many of the change's existence conditions (net->exists) a cell in this family proves. */
static size_t
count_existence_tests_proven(const rc_netrow *net, rc_bytes family)
{
	size_t		n = 0;

	for (size_t i = 0; i < net->nexists; i++)
		n += rc_netrow_has_family(&net->exists[i], family);
	return n;
}

/*
 * Ranks a column as the one that an old server tests: best if the change also writes it, next best if its cell also
 * proves that the row exists.
 */
static int
rank_column_for_condition(const rc_netrow *net, const HtableCompared *column)
{
	return 2 * (rc_net_find_cell(net, column->family, column->qualifier) != NULL) + (column->value.data != NULL);
}

static rc_condition
condition_on_best_column(const rc_netrow *net)
{
	HtableCompared best = net->compared[0];
	rc_condition condition;

	for (size_t i = 1; i < net->ncompared; i++)
	{
		if (rank_column_for_condition(net, &net->compared[i]) > rank_column_for_condition(net, &best))
			best = net->compared[i];
	}
	if (best.value.data != NULL)
		condition = htable_condition_on_column_values(&best, 1);
	else
		condition = (rc_condition) {.kind = RC_CONDITION_ABSENT,.family = best.family,.qualifier = best.qualifier};
	htable_condition_ignore_before(&condition, best.since);
	return condition;
}

/*
 * Ranks a cell as proof that the row exists.  HBase gives a Put no earlier timestamp than the tested cell.  That is
 * right for a cell which is overwritten, but another cell's timestamp might lie in the future.  A cell whose value
 * changes is best, since server_time.c can compare it.  A cell that the change does not concern might be removed by
 * another change of the statement.
 */
static int
rank_as_existence_proof(const rc_netrow *net, const rc_cell *cell)
{
	return (rc_net_find_cell(net, cell->family, cell->qualifier) != NULL) + htable_change_alters_cell(net, cell) +
		rc_net_has_versions_of_column(net, cell->family, cell->qualifier);
}

static bool
is_better_existence_proof(const rc_netrow *net, const rc_cell *cell, const rc_cell *than)
{
	if (count_existence_tests_proven(net, cell->family) != count_existence_tests_proven(net, than->family))
		return count_existence_tests_proven(net, cell->family) > count_existence_tests_proven(net, than->family);
	if (rank_as_existence_proof(net, cell) != rank_as_existence_proof(net, than))
		return rank_as_existence_proof(net, cell) > rank_as_existence_proof(net, than);
	return cell->timestamp < than->timestamp;
}

static rc_condition
condition_on_best_existing_cell(const rc_netrow *net, const rc_row *stored)
{
	const rc_cell *best = NULL;

	for (size_t i = 0; i < stored->ncells; i++)
	{
		if (best == NULL || is_better_existence_proof(net, &stored->cells[i], best))
			best = &stored->cells[i];
	}
	if (best == NULL)
		elog(ERROR, "a row that is to be changed has no cell");
	return (rc_condition) {
		.kind = best->value.len > 0 ? RC_CONDITION_PRESENT : RC_CONDITION_EMPTY,
		.family = best->family,
		.qualifier = best->qualifier
	};
}

/* Returns a sentence on what the one-cell condition does not prove, or NULL if it proves all conditions. */
static const char *
describe_untested_conditions(const rc_netrow *net, const rc_condition *condition)
{
	if (net->nscopes > 0)
		return "The change relies on all members of a map, or on all cells of a row whose key changes.";
	if (net->ncompared > 1)
		return psprintf("The change relies on %zu cells of a row.", net->ncompared);
	if (condition->kind == RC_CONDITION_ABSENT)
		return "The change relies on a NULL column of an existing row.";
	if (count_existence_tests_proven(net, condition->family) < net->nexists)
		return "The change relies on a row in several column families.";
	return NULL;
}

HtableOneCellCondition
htable_choose_one_cell_condition(const rc_netrow *net, const rc_row *stored)
{
	HtableOneCellCondition check;

	Assert(net->ncompared > 0 || stored != NULL);
	if (net->ncompared > 0)
		check.condition = condition_on_best_column(net);
	else
		check.condition = condition_on_best_existing_cell(net, stored);
	check.gap = describe_untested_conditions(net, &check.condition);
	return check;
}

void
htable_refuse_weak_write_check(HtableConnection *connection, const char *table_name, const char *gap)
{
	if (gap == NULL || htable_session_options(connection)->weak_write_check)
		return;
	ereport(ERROR,
			(errcode(ERRCODE_FEATURE_NOT_SUPPORTED),
			 errmsg("this change of HBase table \"%s\" requires HBase %s or later", htable_host_text(table_name),
					rc_capability_min_hbase_version(RC_CAN_FILTER_CONDITIONS)),
			 errdetail("%s Its region server tests only one cell when it writes.", gap),
			 errhint("The server option \"weak_write_check\" allows it, "
					 "at the risk of overwriting concurrent changes by other programs.")));
}
