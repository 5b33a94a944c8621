/*
 * commit_seen.c
 *		What the statement has read of the only row that a transaction changes.
 *
 * Most transactions are one UPDATE or DELETE of one row.  COMMIT need not look at it
 * again: what was read says which markers and times to write, and the condition of the
 * write and its guard, whether somebody has changed the row meanwhile.  If they refuse it,
 * COMMIT looks after all.  Of several rows it must look, or one would be written before the
 * next is found to be changed.
 */
#include "commit_parts.h"

#include "utils/memutils.h"

/* No guard sees a new delete marker on a column without a cell, so what was read is used only this long (ms). */
#define FRESH_MS	1000

/* The state that the transaction's first change rests on, and when it was read; 0 if there is none. */
static HtableRowState seen;
static TimestampTz seen_at = 0;
static uint64 seen_in_epoch;	/* Of an exclusive table, or 0. */

void
htable_commit_saw(const HtableRowState *state, uint64 epoch)
{
	MemoryContext caller;

	if (htable_pending_changes() != 1)
		return;
	caller = MemoryContextSwitchTo(TopTransactionContext);
	seen = *state;
	seen.visible = (rc_row) {.cells = htable_cells_copy(&state->visible, NULL),.ncells = state->visible.ncells};
	seen_at = GetCurrentTimestamp();
	seen_in_epoch = epoch;
	MemoryContextSwitchTo(caller);
}

/* Only the removal of columns that have no cell sends nothing. */
static bool
sends_something(const HtableRowChange *row)
{
	for (size_t i = 0; i < row->net.ncells; i++)
	{
		const rc_net_cell *cell = &row->net.cells[i];

		if (cell->value.data != NULL || rc_net_find_stored(&row->state.visible, cell->family, cell->qualifier) != NULL)
			return true;
	}
	return row->net.ncells == 0;
}

/*
 * No condition sees delete markers.  A new row that is stamped here could be hidden by a newer one.
 * A put above a cell of the future could meet the marker of a single version, of which a scan knows nothing.
 */
static bool
may_be_hidden(const HtableApply *apply, const HtableRowChange *row)
{
	int64		now = htable_instant_now();

	for (size_t i = 0; i < row->state.visible.ncells && row->net.ncells > 0; i++)
	{
		if ((int64) row->state.visible.cells[i].timestamp > now)
			return true;
	}
	if (!htable_change_makes_row(row) || row->state.newest_marker < 0)
		return false;
	return apply->exclusive_at != 0 ? row->state.newest_marker >= now - RC_CLOCKS_DIFFER :
		htable_apply_action(apply, row).mutations[0].cells[0].timestamp != (uint64) RC_TIMESTAMP_LATEST;
}

/* Returns why the guard of the transaction's only change would not prove what a lookup does, or NULL. */
static const char *
single_row_obstacle(const HtableApply *apply, const HtableRowChange *row)
{
	const rc_netrow *net = &row->net;

	if (!htable_enable_single_row_commit)
		return "\"htable_fdw.enable_single_row_commit\" is off.";
	if (seen_at == 0 || !rc_netrow_has_conditions(net) || net->unchecked)
		return "The statement has not read all cells and delete markers that could hide its change.";
	if (row->one_cell)
		return "The region server tests only one cell.";
	if (apply->exclusive_at != 0 && (seen_in_epoch == 0 || seen_in_epoch != htable_table_epoch(apply->table_name)))
		return "A writer without the option \"exclusive\" has run since the row was read.";
	if (TimestampDifferenceExceeds(seen_at, GetCurrentTimestamp(), FRESH_MS))
		return "The row was read more than a second ago.";
	if (net->nscopes > 0 || net->nversions > 0 || net->ncells > HTABLE_GUARDED_COLUMNS)
		return "The change concerns a whole map, single versions, or too many columns.";
	if (!sends_something(row))
		return "The change has no mutation that could carry its condition.";
	return may_be_hidden(apply, row) ? "A new delete marker could hide the change." : NULL;
}

bool
htable_commit_take_seen(const HtableApply *apply, HtableRowChange *row)
{
	HtableRowChange as_seen;
	const char *obstacle;

	if (htable_pending_changes() != 1)
		return false;
	as_seen = *row;
	as_seen.state = seen;
	as_seen.may_be_stale = true;
	obstacle = single_row_obstacle(apply, &as_seen);
	if (obstacle == NULL)
		*row = as_seen;
	else
		ereport(DEBUG1, (errmsg_internal("htable_fdw: COMMIT looks its only row up"), errdetail_internal("%s", obstacle)));
	return obstacle == NULL;
}

void
htable_commit_unsee(void)
{
	seen_at = 0;
}
