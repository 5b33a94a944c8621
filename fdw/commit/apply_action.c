/*
 * apply_action.c
 *		The mutations for a change of a row, and the condition under which HBase applies them.
 *
 * One rule gives timestamps to all changes, whichever statement made them: a put lies above
 * every cell and delete marker that could hide it.  If those are older than clocks may differ,
 * the region server's time is enough; otherwise rc_netrow_mutations chooses one.  That rests on
 * what was read of the row, so a guard makes sure that it is still so (guard.c).  A put at the
 * region server's time needs none after a lookup: what hides it might as well have come later.
 */
#include "commit_parts.h"

/* So many columns that had no cell are tested one by one; a guard tests more of them at less cost. */
#define FEW_ABSENT_COLUMNS	16

/* Beside the RPC of so many rows, their conditions cost little. */
#define CHEAP_CONDITIONS	8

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

/* checkAndMutate would give the timestamp of such a cell to the puts, if it passed their condition. */
static bool
has_future_cell(const rc_row *seen, int64 now)
{
	for (size_t i = 0; i < seen->ncells; i++)
	{
		if ((int64) seen->cells[i].timestamp > now)
			return true;
	}
	return false;
}

/*
 * An upsert of an absent row could be hidden by a conditional insert with a future timestamp, which no order of the
 * two explains.  But a guard would make a load of new rows several times slower.
 */
static bool
needs_guard(const HtableApply *apply, const HtableRowChange *row, const rc_action *action, int64 now)
{
	const rc_netrow *net = &row->net;

	if (action->nmutations == 0 || row->unguarded || !htable_change_is_exact(net))
		return false;
	if (htable_change_makes_row(row) && !rc_netrow_has_any_family(&net->absent) && list_length(apply->rows) <= CHEAP_CONDITIONS)
		return true;
	return row->may_be_stale || net->nscopes > 0 || depends_on_timestamps(net, action) || has_many_absent_columns(net) ||
		has_future_cell(&row->state.visible, now);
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

const rc_netrow *
htable_change_without_marker(const HtableRowChange *row)
{
	const rc_net_cell *marker = row->row_marker > 0 ? &row->net.cells[row->row_marker - 1] : NULL;
	rc_netrow  *rest;
	rc_net_cell *cells;

	if (marker == NULL || rc_net_find_stored(&row->state.visible, marker->family, marker->qualifier) == NULL)
		return &row->net;
	rest = palloc(sizeof(rc_netrow));
	*rest = row->net;
	rest->cells = cells = palloc_extended(sizeof(rc_net_cell) * rest->ncells--, MCXT_ALLOC_HUGE);
	for (size_t i = 0; i < rest->ncells; i++)
		cells[i] = row->net.cells[i + (i + 1 >= row->row_marker)];
	return rest;
}

/* An absent column may be written and deleted unseen, and then only the row marker tells that a put could be hidden. */
static const rc_netrow *
guarded_part(const HtableRowChange *row)
{
	for (size_t i = 0; i < row->net.ncells; i++)
	{
		const rc_net_cell *cell = &row->net.cells[i];

		if (cell->value.data != NULL && rc_net_find_stored(&row->state.visible, cell->family, cell->qualifier) == NULL)
			return &row->net;
	}
	return htable_change_without_marker(row);
}

/*
 * A region server that tests one cell gets no guard, but for that of a row without cells.  `values` has the values
 * that are compared.
 */
static HtableCellCheck
test_change(const HtableApply *apply, const HtableRowChange *row, const rc_netrow *values, HtableConditionForm form)
{
	rc_netrow	net = form.guarded ? *guarded_part(row) : row->net;
	HtableCellCheck check = {.gap = NULL};

	net.compared = values->compared;
	net.versions = values->versions;
	form.guarded &= !row->one_cell || form.stored->ncells == 0;
	if (row->one_cell && htable_condition_needs_row(&net))
		check = htable_cell_check_choose(&net, &row->current);
	else
		check.condition = htable_condition_of_change(&net, &form);
	htable_condition_limit(&check.condition, row->since);
	return check.condition.kind == RC_CONDITION_NONE && net.nversions > 0 ? test_versions(apply, &net, row->one_cell) : check;
}

const char *
htable_apply_gap(const HtableApply *apply, const HtableRowChange *row)
{
	return row->one_cell && !htable_change_is_plain(apply, row) && htable_apply_action(apply, row).nmutations > 0 ?
		test_change(apply, row, &row->net, (HtableConditionForm) {&row->state.visible}).gap : NULL;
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

/*
 * Statements hold no row locks, so on a hot row an exact guard would lose most races.  If an action only puts cells
 * at one chosen timestamp, this returns it, and otherwise 0.
 */
static int64
time_on_hot_row(const HtableApply *apply, const HtableRowChange *row, const rc_action *action)
{
	const rc_mutation *put = action->mutations;
	bool		is_hot = false;

	if (apply->policy->follows_row || action->nmutations != 1 || put->kind != RC_PUT || put->cells[0].timestamp == (uint64) RC_TIMESTAMP_LATEST)
		return 0;
	for (size_t i = 0; i < put->ncells; i++)
	{
		const rc_cell *old = rc_net_find_stored(&row->state.visible, put->cells[i].family, put->cells[i].qualifier);

		if (put->cells[i].timestamp != put->cells[0].timestamp)
			return 0;
		is_hot |= old != NULL && put->cells[i].timestamp - old->timestamp <= HTABLE_HOT_MS;
	}
	return is_hot ? (int64) put->cells[0].timestamp : 0;
}

/* The endpoint copies no timestamps.  It gets nearly all rows of a large write, but none that is alone in its region. */
static bool
may_copy_time(const HtableApply *apply, const HtableRowChange *row, const rc_action *action, int64 now)
{
	const rc_mutation *last = action->nmutations > 0 ? &action->mutations[action->nmutations - 1] : NULL;
	bool		is_large = apply->by_region ? list_length(apply->rows) >= HTABLE_FEW_ROWS : apply->rows == NIL && htable_apply_joins(apply);

	return last != NULL && last->kind == RC_PUT && last->cells[0].timestamp == (uint64) RC_TIMESTAMP_LATEST &&
		(!is_large || !htable_sender_may_join(apply->sender) || has_future_cell(&row->state.visible, now));
}

rc_action
htable_apply_action(const HtableApply *apply, const HtableRowChange *row)
{
	rc_action	action = {.row = row->key,.group = row->group,.rows = row->sql_rows,.want_result = true};
	rc_mutation *mutations;
	int64		stamped_at = row->stamped_at != 0 ? row->stamped_at : apply->exclusive_at;
	int64		now = stamped_at != 0 ? stamped_at : htable_instant_now();
	HtableConditionForm form = {&row->state.visible,.sentinel = row->sentinel};

	htable_arena_check(rc_netrow_mutations(&htable_arena, &row->net, row->state.denied ? NULL : form.stored, row->state.newest_marker,
										   now, stamped_at != 0, &mutations, &action.nmutations, &action.resend));
	action.mutations = mutations;
	htable_apply_phoenix_form(apply, row, &action, mutations);
	if (htable_change_is_plain(apply, row))
	{
		/* The engine sends it again, which the writer cannot do for a call of the endpoint. */
		action.resend = false;
		return action;
	}
	form.guarded = needs_guard(apply, row, &action, now);
	form.tests_scopes = row->contended && row->net.nscopes > 0;
	form.put_at = form.guarded ? time_on_hot_row(apply, row, &action) : 0;
	form.copies_time = may_copy_time(apply, row, &action, now);
	/* A guard that accepts the action's own timestamp would let a second attempt undo a later write of that timestamp. */
	action.resend = action.resend && form.put_at == 0 && !row->sent_once && !(apply->policy->settles_lost && htable_change_makes_row(row));
	action.condition = test_change(apply, row, &row->net, form).condition;
	/* HBase compares a single column by its value, and only filters see references. */
	if (row->as_filtered != NULL && action.condition.kind == RC_CONDITION_FILTER)
		action.condition = test_change(apply, row, row->as_filtered, form).condition;
	if ((row->contended || (row->one_cell && form.guarded)) && row->current.ncells > 0 && row->net.nversions == 0 && row->stamped_at == 0)
		htable_action_repeat_at_server_time(&action, &row->net, &row->current, row->one_cell || row->overwritten);
	action.joining = joins_exactly(row, &action, form.guarded) ? RC_JOIN_FOR_SPEED : RC_JOIN_NEVER;
	Assert(!row->one_cell || action.condition.kind != RC_CONDITION_FILTER);
	return action;
}
