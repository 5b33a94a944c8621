/*
 * delete_time.c
 *		Gives delete markers the time of the deletion, in column families that keep deleted cells.
 *
 * Elsewhere a marker has the timestamp of the cell that it deletes, so that it hides no later write.  But a read with a
 * time range ignores only the markers beyond that range, so such a marker would delete the cell from the past, too.
 *
 * The time is the latest that every region server's clock has passed, since a later marker could hide another client's
 * next Put.  An exclusive table has no other clients, so its markers get the time of their COMMIT, as its puts do.
 * Upstream: NormalUserScanQueryMatcher.match (seePastDeleteMarkers).
 */
#include "apply.h"

bool
htable_markers_have_delete_time(HtableApply *apply, HtableDeleteTimestamp option, rc_bytes family)
{
	if (option != HTABLE_DELETE_TIMESTAMP_AUTO)
		return option == HTABLE_DELETE_TIMESTAMP_NOW;
	if (!apply->knows_kept_families)
		apply->kept_families = htable_kept_families(apply->connection, apply->table_name);
	apply->knows_kept_families = true;
	return htable_kept_families_contain(&apply->kept_families, family);
}

const char *
htable_hint_for_backdated_write(HtableApply *apply, HtableDeleteTimestamp option, rc_bytes family,
								const rc_row *visible, int64 by)
{
	size_t		nvisible = visible != NULL ? visible->ncells : 0;

	for (size_t i = 0; i < nvisible; i++)
	{
		if ((int64) visible->cells[i].timestamp == by)
			return "Give a later timestamp, or none.";
	}
	if (htable_markers_have_delete_time(apply, option, family))
		return "Give a later timestamp, such as clock_timestamp() in place of now(). For future deletions, the option "
			"delete_timestamp 'cell' allows backdated writes, but hides the deleted cells from time travel.";
	return "Give a later timestamp, or none. To keep this one, first remove the marker by htable_flush and a major "
		"compaction, which is possible only without KEEP_DELETED_CELLS.";
}

/* Does the change delete this stored cell, or a marker's cells, without a timestamp that the user has given? */
static bool
is_deleted_without_timestamp(const rc_netrow *net, const rc_cell *cell)
{
	const rc_net_cell *new = NULL;

	if (cell->type != RC_CELL_DELETE_FAMILY)
		new = rc_net_find_cell(net, cell->family, cell->qualifier);
	return (new != NULL && new->value.data == NULL && new->timestamp < 0) ||
		rc_netrow_has_family(&net->emptied, cell->family);
}

void
htable_choose_delete_time(HtableApply *apply, HtableRowChange *row)
{
	const rc_row *stored = &row->state.visible;

	if (row->delete_timestamp == HTABLE_DELETE_TIMESTAMP_AUTO && apply->knows_kept_families &&
		apply->kept_families.n == 0)
		return;
	for (size_t i = 0; i < stored->ncells; i++)
	{
		if (!is_deleted_without_timestamp(&row->net, &stored->cells[i]) ||
			!htable_markers_have_delete_time(apply, row->delete_timestamp, stored->cells[i].family))
			continue;
		if (apply->exclusive_at != 0)
			row->keeps_past_until = apply->exclusive_at;
		else if (row->stamped_at != 0)
			row->keeps_past_until = row->stamped_at - RC_MAX_CLOCK_SKEW_MS - 1;
		else
			row->keeps_past_until = htable_instant_now() - RC_MAX_CLOCK_SKEW_MS - 1;
		return;
	}
}

/*
 * Lowers `time` so that a marker with that timestamp hides none of the action's own puts.
 * A replaced row ends at that time in all its families.
 */
static int64
time_before_covered_puts(const rc_netrow *net, const rc_action *action, const rc_cell *marker, int64 time)
{
	for (const rc_mutation *put = action->mutations; put < action->mutations + action->nmutations; put++)
	{
		if (put->kind != RC_PUT)
			continue;
		for (const rc_cell *cell = put->cells; cell < put->cells + put->ncells; cell++)
		{
			bool		is_covered;

			if (marker->type == RC_CELL_DELETE_FAMILY)
				is_covered = rc_netrow_has_family(&net->emptied, cell->family);
			else
				is_covered = htable_name_compare(cell->family, cell->qualifier, marker->family, marker->qualifier) == 0;
			if (is_covered)
				time = Min(time, (int64) cell->timestamp - 1);
		}
	}
	return time;
}

void
htable_raise_markers_to_delete_time(const HtableApply *apply, const HtableRowChange *row, const rc_action *action)
{
	if (row->keeps_past_until == 0 || action->nmutations == 0 || action->mutations[0].kind != RC_DELETE)
		return;
	for (size_t i = 0; i < action->mutations[0].ncells; i++)
	{
		rc_cell    *marker = unconstify(rc_cell *, &action->mutations[0].cells[i]);
		int64		time = row->keeps_past_until;

		if (marker->type == RC_CELL_DELETE || !is_deleted_without_timestamp(&row->net, marker) ||
			(row->delete_timestamp == HTABLE_DELETE_TIMESTAMP_AUTO &&
			 !htable_kept_families_contain(&apply->kept_families, marker->family)))
			continue;
		/* A deleted column can have no other puts than those of single versions. */
		if (marker->type == RC_CELL_DELETE_FAMILY || row->net.nversions > 0)
			time = time_before_covered_puts(&row->net, action, marker, time);
		marker->timestamp = (uint64) Max((int64) marker->timestamp, time);
	}
}
