/*
 * commit_action.c
 *		The mutations that COMMIT sends for a row, and the condition under which HBase applies
 *		them.
 *
 * One rule gives timestamps to all changes, whichever statement made them: a put lies above
 * every cell and delete marker that could hide it.  If those are older than clocks may differ,
 * the region server's time is enough; otherwise rc_netrow_mutations chooses one.  That rests on
 * what was read of the row, so a guard makes sure that it is still so (guard.c).
 */
#include "commit_parts.h"

/* So many columns that had no cell are tested one by one; a guard tests more of them at less cost. */
#define FEW_ABSENT_COLUMNS	16

/* Does the change remove cells, or put them at a time that is not the region server's? */
static bool
depends_on_timestamps(const rc_netrow *net, const rc_action *action)
{
	for (size_t i = 0; i < net->ncells; i++)
	{
		if (net->cells[i].value.data == NULL)
			return true;
	}
	for (size_t i = 0; i < action->nmutations; i++)
	{
		if (action->mutations[i].cells[0].timestamp != (uint64) RC_TIMESTAMP_LATEST)
			return true;
	}
	return rc_netrow_has_any_family(&net->emptied);
}

static bool
has_many_absent_columns(const rc_netrow *net)
{
	int			n = 0;

	for (size_t i = 0; i < net->ncompared; i++)
		n += net->compared[i].value.data == NULL;
	return n > FEW_ABSENT_COLUMNS;
}

/* The other changes are left to the region server's clock, and their own conditions are enough. */
static bool
needs_guard(const HtableCommitRow *row, const rc_action *action)
{
	const rc_netrow *net = &row->net;

	if (action->nmutations == 0 || row->unreadable || !htable_commit_is_exact(net))
		return false;
	return row->may_be_stale || net->nscopes > 0 || depends_on_timestamps(net, action) || has_many_absent_columns(net);
}

/* A region server that tests one cell gets no guard, but for that of a row without cells. */
static HtableCellCheck
check_by_one_cell(const HtableCommitRow *row, bool guarded)
{
	HtableCellCheck check = {.gap = NULL};

	if (htable_condition_needs_row(&row->net))
		return htable_cell_check_choose(&row->net, &row->stored);
	check.condition = htable_condition_of_change(&row->net, &row->stored, guarded && row->stored.ncells == 0);
	return check.condition.kind != RC_CONDITION_NONE ? check : row->of_versions;
}

const char *
htable_commit_gap(const HtableCommitRow *row)
{
	return row->one_cell && htable_commit_action(row).nmutations > 0 ? check_by_one_cell(row, false).gap : NULL;
}

rc_action
htable_commit_action(const HtableCommitRow *row)
{
	rc_netrow	net = row->net;
	rc_mutation *mutations;
	rc_action	action = {.row = row->key,.want_result = true};
	bool		guarded;

	htable_arena_check(rc_netrow_mutations(&htable_arena, &net, row->stored.ncells > 0 ? &row->stored : NULL,
										   row->newest_marker, htable_instant_now(), false, &mutations,
										   &action.nmutations, &action.resend));
	action.mutations = mutations;
	action.resend = action.resend && !htable_commit_makes_row(row);
	guarded = needs_guard(row, &action);
	if (row->one_cell)
	{
		action.condition = check_by_one_cell(row, guarded).condition;
		if (guarded && row->stored.ncells > 0 && net.nversions == 0)
			htable_action_repeat_at_server_time(&action, &net, &row->stored);
		return action;
	}
	action.condition = htable_condition_of_change(&net, &row->stored, guarded);
	/* HBase compares a single column by its value, and only filters see references. */
	if (row->references != NULL && action.condition.kind == RC_CONDITION_FILTER)
	{
		net.compared = row->references;
		action.condition = htable_condition_of_change(&net, &row->stored, guarded);
	}
	if (action.condition.kind == RC_CONDITION_NONE)
		action.condition = row->of_versions.condition;
	return action;
}
