/*
 * apply_action.c
 *		The mutations for a change of a row, and the condition under which HBase applies them.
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

/*
 * Even a put at the region server's time is hidden by a concurrent cell with a later timestamp.  But if lookups
 * never find what rejects its guard, that is a cell which the user cannot see.
 */
static bool
needs_guard(const HtableRowChange *row, const rc_action *action)
{
	const rc_netrow *net = &row->net;

	if (action->nmutations == 0 || row->unguarded || !htable_change_is_exact(net))
		return false;
	if (net->ncells > 0 && !rc_netrow_has_any_family(&net->absent) && row->vain_refusals < HTABLE_GUARDED_TRIES)
		return true;
	return row->may_be_stale || net->nscopes > 0 || depends_on_timestamps(net, action) || has_many_absent_columns(net);
}

/* HBase tests one time range, so this is the condition on the newest timestamp at which versions are compared. */
static HtableCellCheck
test_versions(const HtableApply *apply, const rc_netrow *net, bool one_cell)
{
	HtableCompared *columns = palloc_extended(sizeof(HtableCompared) * net->nversions, MCXT_ALLOC_HUGE);
	HtableCellCheck check = {.condition.kind = RC_CONDITION_NONE};
	int64		time = -1;
	bool		needs_cell = false;
	int			n = 0;

	for (size_t i = 0; i < net->nversions; i++)
	{
		if (net->versions[i].compared)
			time = Max(time, net->versions[i].timestamp);
	}
	for (size_t i = 0; i < net->nversions; i++)
	{
		const rc_net_version *version = &net->versions[i];

		if (!version->compared || version->timestamp != time)
			continue;
		needs_cell |= version->seen.data != NULL || (version->value.data == NULL && !apply->policy->follows_row);
		columns[n++] = (HtableCompared) {version->family, version->qualifier, version->seen, 0};
	}
	if (n == 0)
		return check;
	if (!needs_cell)
		check.condition = (rc_condition) {.kind = RC_CONDITION_ABSENT,.family = columns[0].family,.qualifier = columns[0].qualifier};
	else if (one_cell)
		check = htable_cell_check_choose(&(rc_netrow) {.compared = columns,.ncompared = n}, NULL);
	else
		check.condition = htable_condition_columns_are(columns, n);
	check.condition.time_from = time;
	check.condition.time_to = time + 1;
	return check;
}

/* An absent column may be written and deleted unseen, and then only the marker tells that the row has changed. */
static const rc_netrow *
without_row_marker(const HtableRowChange *row, const rc_netrow *net)
{
	rc_netrow  *rest = palloc(sizeof(rc_netrow));
	rc_net_cell *cells = palloc_array(rc_net_cell, net->ncells);

	*rest = *net;
	rest->cells = cells;
	rest->ncells = 0;
	for (size_t i = 0; i < net->ncells; i++)
	{
		if (rc_net_find_stored(&row->state.visible, net->cells[i].family, net->cells[i].qualifier) == NULL)
			return net;
		if (i + 1 != row->row_marker)
			cells[rest->ncells++] = net->cells[i];
	}
	return rest;
}

/* A region server that tests one cell gets no guard, but for that of a row without cells. */
static HtableCellCheck
test_change(const HtableApply *apply, const HtableRowChange *row, const rc_netrow *net, bool guarded)
{
	const rc_row *seen = &row->state.visible;
	HtableCellCheck check = {.gap = NULL};

	if (guarded && row->row_marker > 0)
		net = without_row_marker(row, net);
	if (row->one_cell && htable_condition_needs_row(net))
		check = htable_cell_check_choose(net, &row->current);
	else
		check.condition = htable_condition_of_change(net, seen, guarded && (!row->one_cell || seen->ncells == 0));
	/* The guard of an absent row tests one column, and only the sentinel is in every concurrent insert. */
	if (check.condition.kind == RC_CONDITION_ABSENT && net->ncompared == 0 && row->sentinel != NULL && row->sentinel->family.len > 0 &&
		rc_net_find_cell(net, row->sentinel->family, row->sentinel->qualifier) != NULL)
	{
		check.condition.family = row->sentinel->family;
		check.condition.qualifier = row->sentinel->qualifier;
	}
	htable_condition_limit(&check.condition, row->since);
	return check.condition.kind == RC_CONDITION_NONE && net->nversions > 0 ? test_versions(apply, net, row->one_cell) : check;
}

const char *
htable_apply_gap(const HtableApply *apply, const HtableRowChange *row)
{
	return row->one_cell && htable_apply_action(apply, row).nmutations > 0 ? test_change(apply, row, &row->net, false).gap : NULL;
}

/*
 * Has the endpoint the same result as checkAndMutate, which raises the server's time to that of the tested cell?  That is
 * so if there is no such cell, or a guard proves that its timestamp is the one that was read.
 */
static bool
joins_exactly(const HtableRowChange *row, const rc_action *action, bool guarded)
{
	return row->group == 0 && row->net.nversions == 0 &&
		(action->condition.kind == RC_CONDITION_ABSENT || (guarded && action->condition.kind == RC_CONDITION_FILTER));
}

rc_action
htable_apply_action(const HtableApply *apply, const HtableRowChange *row)
{
	rc_action	action = {.row = row->key,.group = row->group,.rows = row->sql_rows,.want_result = true};
	rc_mutation *mutations;
	bool		guarded;

	htable_arena_check(rc_netrow_mutations(&htable_arena, &row->net, &row->state.visible, row->state.newest_marker,
										   row->stamped_at != 0 ? row->stamped_at : htable_instant_now(), row->stamped_at != 0,
										   &mutations, &action.nmutations, &action.resend));
	action.mutations = mutations;
	htable_apply_phoenix_form(apply, row, &action, mutations);
	action.resend = action.resend && !row->sent_once && !(apply->policy->settles_lost && htable_change_makes_row(row));
	guarded = needs_guard(row, &action);
	action.condition = test_change(apply, row, &row->net, guarded).condition;
	/* HBase compares a single column by its value, and only filters see references. */
	if (row->as_filtered != NULL && action.condition.kind == RC_CONDITION_FILTER)
		action.condition = test_change(apply, row, row->as_filtered, guarded).condition;
	if ((row->contended || (row->one_cell && guarded)) && row->current.ncells > 0 && row->net.nversions == 0 && row->stamped_at == 0)
		htable_action_repeat_at_server_time(&action, &row->net, &row->current);
	action.joining = joins_exactly(row, &action, guarded) ? RC_JOIN_FOR_SPEED : RC_JOIN_NEVER;
	Assert(!row->one_cell || action.condition.kind != RC_CONDITION_FILTER);
	return action;
}
