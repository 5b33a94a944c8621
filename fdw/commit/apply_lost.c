/*
 * apply_lost.c
 *		Finds out by a lookup whether changes were written whose response was lost.
 */
#include "commit_parts.h"

/* A change whose delete markers are looked up. */
typedef struct Suspect
{
	HtableRowChange *row;
	const rc_cell *own_marker;	/* First marker of a column or family that it has sent, or NULL. */
} Suspect;

static const rc_cell *
first_marker_sent(const HtableApply *apply, const HtableRowChange *row)
{
	rc_action	action = htable_apply_action(apply, row);

	/* With an index of Phoenix, the region server has replaced the timestamp that would identify it. */
	if (apply->phoenix->index != NULL)
		return NULL;
	if (action.nmutations == 0 || action.mutations[0].kind != RC_DELETE || action.mutations[0].cells[0].type == RC_CELL_DELETE)
		return NULL;
	return &action.mutations[0].cells[0];
}

/*
 * A new delete marker that is not the change's own means that another client has been at work: a row
 * that is gone may have been deleted by that one, and a row that is still absent may have been written.
 */
static void
take_markers(void *suspects, int place, const rc_row *raw)
{
	HtableRowChange *row = ((Suspect *) suspects)[place].row;
	const rc_cell *own = ((Suspect *) suspects)[place].own_marker;
	bool		has_other = false;

	for (size_t i = 0; i < raw->ncells; i++)
	{
		const rc_cell *cell = &raw->cells[i];

		if (own != NULL && cell->type == own->type && cell->timestamp == own->timestamp &&
			rc_bytes_equal(cell->family, own->family) && rc_bytes_equal(cell->qualifier, own->qualifier))
			return;
		has_other |= cell->type != RC_CELL_PUT && (own != NULL || (int64) cell->timestamp > row->state.newest_marker);
	}
	row->overtaken |= has_other;
}

static void
find_overtaken(HtableApply *apply, List *lost, const bool *done)
{
	Suspect    *suspects = palloc(sizeof(Suspect) * list_length(lost));
	List	   *rows = NIL;
	HtableGet	get;
	ListCell   *lc;

	foreach(lc, lost)
	{
		HtableRowChange *row = lfirst(lc);
		const rc_cell *own = first_marker_sent(apply, row);

		suspects[list_length(rows)] = (Suspect) {row, own};
		if (done[foreach_current_index(lc)] ? htable_change_is_exact(&row->net) && own != NULL : htable_change_makes_row(row))
			rows = lappend(rows, row);
	}
	get = htable_apply_read_of(apply, rows);
	get.raw = get.no_values = true;
	get.max_versions = RC_ALL_VERSIONS;
	get.take = take_markers;
	get.ctx = suspects;
	htable_row_states(&get, 0, &apply->lookups);
}

static bool
puts_cells(const rc_netrow *net)
{
	for (size_t i = 0; i < net->ncells; i++)
	{
		if (net->cells[i].value.data != NULL)
			return true;
	}
	return false;
}

/*
 * A row that has got another key is gone, too, if another client has deleted it with the same
 * markers; its copy would then undo that DELETE.  Only cells that were put with it prove otherwise.
 */
static void
doubt_moved_rows(List *lost, const bool *done)
{
	ListCell   *lc;

	foreach(lc, lost)
	{
		if (done[foreach_current_index(lc)] && puts_cells(&((HtableRowChange *) lfirst(lc))->net))
			return;
	}
	foreach(lc, lost)
	{
		HtableRowChange *row = lfirst(lc);

		if (done[foreach_current_index(lc)] && row->net.emptied.all && row->state.visible.ncells > 0 && !puts_cells(&row->net))
			row->overtaken = true;
	}
}

/* In an exclusive table the timestamps of the puts are known, and tell them from another writer's equal values. */
static bool
has_own_timestamps(const HtableApply *apply, HtableRowChange *change, const rc_row *row)
{
	rc_action	action = htable_apply_action(apply, change);
	bool		has_all = true;

	for (const rc_mutation *put = action.mutations; put < action.mutations + action.nmutations; put++)
	{
		for (size_t i = 0; i < put->ncells && put->kind == RC_PUT; i++)
		{
			const rc_cell *cell = rc_net_find_stored(row, put->cells[i].family, put->cells[i].qualifier);

			has_all &= cell != NULL && cell->timestamp == put->cells[i].timestamp;
			change->overwritten |= cell != NULL && cell->timestamp > put->cells[i].timestamp;
		}
	}
	return has_all;
}

typedef struct Comparison
{
	const HtableApply *apply;
	List	   *lost;
	bool	   *done;			/* For each row: is it as its change leaves it? */
} Comparison;

static void
compare_row(void *ctx, int place, const rc_row *row)
{
	Comparison *comparison = ctx;
	HtableRowChange *change = list_nth(comparison->lost, place);

	comparison->done[place] = (comparison->apply->exclusive_at == 0 || has_own_timestamps(comparison->apply, change, row)) &&
		rc_netrow_is_done(&change->net, row);

	/*
	 * Without a guard, as on an old server, the change would be applied again, over what was written after its first attempt.
	 * Any server would insert a row again that is deleted after this lookup.
	 */
	if ((change->one_cell || change->contended || htable_change_makes_row(change)) && !comparison->done[place] && row != NULL &&
		htable_has_other_cell(change, &change->net, row))
		change->overtaken = true;
}

/* Decides on rows that were sent to be written all or none. */
static void
conclude(const HtableApply *apply, List *rows, const bool *done)
{
	bool		all = true;
	ListCell   *lc;

	if (apply->exclusive_at == 0)
		doubt_moved_rows(rows, done);
	foreach(lc, rows)
		all = all && done[foreach_current_index(lc)] && !((HtableRowChange *) lfirst(lc))->overtaken;
	foreach(lc, rows)
	{
		HtableRowChange *row = lfirst(lc);

		row->may_be_stale = true;
		if (all)
			row->outcome = HTABLE_ROW_WRITTEN;
	}
}

static uint64
call_of(const ListCell *row)
{
	return ((const HtableRowChange *) lfirst(row))->joint_call;
}

static int
compare_calls(const ListCell *a, const ListCell *b)
{
	return (call_of(a) > call_of(b)) - (call_of(a) < call_of(b));
}

void
htable_apply_find_written(HtableApply *apply, List *lost)
{
	int			n = list_length(lost);
	Comparison	comparison = {apply, lost, palloc(sizeof(bool) * n)};
	List	   *together = NIL;
	HtableGet	get;
	ListCell   *lc;

	list_sort(lost, compare_calls);
	get = htable_apply_read_of(apply, lost);
	/* A row that the read does not return is absent. */
	for (int i = 0; i < n; i++)
		compare_row(&comparison, i, NULL);
	get.take = compare_row;
	get.ctx = &comparison;
	htable_row_states(&get, 0, &apply->lookups);
	find_overtaken(apply, lost, comparison.done);
	foreach(lc, lost)
	{
		together = lappend(together, lfirst(lc));
		if (call_of(lc) != 0 && lnext(lost, lc) != NULL && call_of(lnext(lost, lc)) == call_of(lc))
			continue;
		conclude(apply, together, comparison.done + foreach_current_index(lc) + 1 - list_length(together));
		together = NIL;
	}
}
