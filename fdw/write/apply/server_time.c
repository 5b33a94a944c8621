/*
 * server_time.c
 *		Replaces the guard (guard.c) on region servers before HBase 2.3, which cannot test one, and on rows that are
 *		written so often that the guard keeps failing.
 *
 * Another program may write a cell between the lookup of a row and its change.  That cell would outlast a delete
 * marker, or hide a put, whose timestamp was chosen from the lookup.  So such markers and puts are sent twice in
 * one atomic action: at the chosen timestamp, which is above the cells that were read, and at the region server's
 * own time, which is above the cells that it has stamped since.
 *
 * A second put is a second version in a family that keeps several.  It is therefore left out if
 * the condition can compare the only cell whose value changes.
 */
#include "apply.h"

static bool
is_same_column(const rc_cell *cell, rc_bytes family, rc_bytes qualifier)
{
	return rc_bytes_equal(cell->qualifier, qualifier) && rc_bytes_equal(cell->family, family);
}

/* Does HBase refuse the action if this cell has got another value? */
static bool
condition_compares_cell(const rc_condition *condition, const rc_cell *cell)
{
	return condition->kind != RC_CONDITION_NONE && condition->kind != RC_CONDITION_PRESENT &&
		condition->kind != RC_CONDITION_FILTER && is_same_column(cell, condition->family, condition->qualifier);
}

/* Strengthens a test that a cell exists to a comparison of its value, if the change alters that cell. */
static void
tighten_to_value_comparison(rc_condition *condition, const rc_netrow *net, const rc_row *stored)
{
	const rc_cell *witness;

	if (condition->kind != RC_CONDITION_PRESENT)
		return;
	witness = rc_net_find_stored(stored, condition->family, condition->qualifier);
	if (!htable_change_alters_cell(net, witness) || htable_cell_value_was_omitted(witness))
		return;
	condition->kind = RC_CONDITION_COMPARE;
	condition->op = RC_EQUAL;
	condition->value = witness->value;
}

/* ---- puts ---- */

/* Did COMMIT choose the timestamp of this put or marker, and neither the user nor the region server? */
static bool
timestamp_was_chosen_by_commit(const rc_netrow *net, const rc_cell *put)
{
	const rc_net_cell *cell = rc_net_find_cell(net, put->family, put->qualifier);

	return cell != NULL && cell->timestamp < 0 && put->timestamp != (uint64) RC_TIMESTAMP_LATEST;
}

static bool
concurrent_write_may_hide_put(const rc_action *action, const rc_netrow *net, const rc_row *stored)
{
	for (size_t i = 0; i < action->nmutations; i++)
	{
		if (action->mutations[i].kind != RC_PUT)
			continue;
		for (size_t j = 0; j < action->mutations[i].ncells; j++)
		{
			const rc_cell *put = &action->mutations[i].cells[j];
			const rc_cell *old = rc_net_find_stored(stored, put->family, put->qualifier);

			if (timestamp_was_chosen_by_commit(net, put) && !condition_compares_cell(&action->condition, put) &&
				(old == NULL || htable_change_alters_cell(net, old)))
				return true;
		}
	}
	return false;
}

static rc_mutation
repeat_puts_at_server_time(const rc_mutation *puts, const rc_netrow *net)
{
	rc_cell    *cells = palloc_extended(sizeof(rc_cell) * puts->ncells, MCXT_ALLOC_HUGE);
	rc_mutation again = {RC_PUT, cells, 0, puts->ttl};

	for (size_t i = 0; i < puts->ncells; i++)
	{
		if (!timestamp_was_chosen_by_commit(net, &puts->cells[i]))
			continue;
		cells[again.ncells] = puts->cells[i];
		cells[again.ncells++].timestamp = RC_TIMESTAMP_LATEST;
	}
	return again;
}

/* ---- delete markers ---- */

static bool
change_puts_into_family(const rc_netrow *net, rc_bytes family)
{
	for (size_t i = 0; i < net->ncells; i++)
	{
		if (net->cells[i].value.data != NULL && rc_bytes_equal(net->cells[i].family, family))
			return true;
	}
	return false;
}

/*
 * Returns copies of the delete markers, to be stamped with the region server's time.  A family marker would hide the
 * action's own puts into that family, so then each other column gets a column marker instead.
 */
static rc_mutation
repeat_deletes_at_server_time(const rc_mutation *markers, const rc_condition *condition, const rc_netrow *net,
							  const rc_row *stored)
{
	rc_cell    *cells = palloc_extended(sizeof(rc_cell) * (markers->ncells + stored->ncells), MCXT_ALLOC_HUGE);
	rc_mutation again = {RC_DELETE, cells, 0, 0};

	for (size_t i = 0; i < markers->ncells; i++)
	{
		const rc_cell *marker = &markers->cells[i];

		/* A NULL with a user-given timestamp removes only the cells up to that timestamp. */
		if (marker->type == RC_CELL_DELETE_COLUMN && !timestamp_was_chosen_by_commit(net, marker))
			continue;
		if (marker->type != RC_CELL_DELETE_FAMILY)
		{
			if (!condition_compares_cell(condition, marker))
				cells[again.ncells++] = *marker;
		}
		else if (!change_puts_into_family(net, marker->family))
			cells[again.ncells++] = *marker;
		else
		{
			for (size_t j = 0; j < stored->ncells; j++)
			{
				const rc_cell *old = &stored->cells[j];
				const rc_net_cell *new = rc_net_find_cell(net, old->family, old->qualifier);

				if (rc_bytes_equal(old->family, marker->family) && (new == NULL || new->value.data == NULL))
					cells[again.ncells++] = (rc_cell) {
						.family = old->family,.qualifier = old->qualifier,.type = RC_CELL_DELETE_COLUMN
					};
			}
		}
	}
	for (size_t i = 0; i < again.ncells; i++)
		cells[i].timestamp = RC_TIMESTAMP_LATEST;
	return again;
}

void
htable_action_repeat_at_server_time(rc_action *action, const rc_netrow *net, const rc_row *stored, bool with_puts)
{
	rc_mutation *all = palloc(sizeof(rc_mutation) * 2 * action->nmutations);
	size_t		n = action->nmutations;
	bool		repeats_puts;

	Assert(net->nversions == 0);
	tighten_to_value_comparison(&action->condition, net, stored);
	repeats_puts = with_puts && concurrent_write_may_hide_put(action, net, stored);
	memcpy(all, action->mutations, sizeof(rc_mutation) * n);
	for (size_t i = 0; i < action->nmutations; i++)
	{
		if (all[i].kind != RC_PUT)
			all[n] = repeat_deletes_at_server_time(&all[i], &action->condition, net, stored);
		else if (repeats_puts)
			all[n] = repeat_puts_at_server_time(&all[i], net);
		else
			continue;
		n += all[n].ncells > 0;
	}
	action->resend = action->resend && n == action->nmutations;
	action->mutations = all;
	action->nmutations = n;
}
