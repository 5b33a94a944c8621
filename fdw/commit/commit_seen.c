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

/* Of this transaction; NULL: nothing. */
static rc_cell *seen = NULL;
static int	nseen;
static int64 seen_marker;
static TimestampTz seen_at;

void
htable_commit_saw(const rc_cell *cells, int n, int64 newest_marker)
{
	MemoryContext caller;

	if (htable_pending_changes() != 1)
		return;
	caller = MemoryContextSwitchTo(TopTransactionContext);
	seen = htable_cells_copy(cells, n);
	nseen = n;
	seen_marker = newest_marker;
	seen_at = GetCurrentTimestamp();
	MemoryContextSwitchTo(caller);
}

/* Only the removal of columns that have no cell sends nothing. */
static bool
sends_something(const HtableCommitRow *row)
{
	for (size_t i = 0; i < row->net.ncells; i++)
	{
		const rc_net_cell *cell = &row->net.cells[i];

		if (cell->value.data != NULL)
			return true;
		for (size_t j = 0; j < row->stored.ncells; j++)
		{
			if (htable_name_compare(cell->family, cell->qualifier, row->stored.cells[j].family, row->stored.cells[j].qualifier) == 0)
				return true;
		}
	}
	return row->net.ncells == 0;
}

/*
 * No condition sees delete markers.  A new row that is stamped here could be hidden by a newer one.
 * A put above a cell of the future could meet the marker of a single version, of which a scan knows nothing.
 */
static bool
may_be_hidden(const HtableCommitRow *row)
{
	int64		now = htable_instant_now();

	for (size_t i = 0; i < row->stored.ncells && row->net.ncells > 0; i++)
	{
		if ((int64) row->stored.cells[i].timestamp > now)
			return true;
	}
	return htable_commit_makes_row(row) && row->newest_marker >= 0 &&
		htable_commit_action(row).mutations[0].cells[0].timestamp != (uint64) RC_TIMESTAMP_LATEST;
}

/*
 * Is it a change for which the guard proves what a lookup would?  It must be the only one, send
 * something to carry the guard, and need no other cells than those that statements keep.
 */
static bool
needs_no_lookup(const HtableCommitRow *row)
{
	const rc_netrow *net = &row->net;

	return htable_enable_single_row_commit && htable_pending_changes() == 1 && !row->one_cell &&
		!TimestampDifferenceExceeds(seen_at, GetCurrentTimestamp(), FRESH_MS) &&
		rc_netrow_has_conditions(net) && !net->unchecked && net->nscopes == 0 && net->nversions == 0 &&
		net->ncells <= HTABLE_GUARDED_COLUMNS && sends_something(row) && !may_be_hidden(row);
}

bool
htable_commit_take_seen(HtableCommitRow *row)
{
	HtableCommitRow as_seen = *row;

	if (seen == NULL)
		return false;
	as_seen.stored = (rc_row) {row->key, seen, nseen};
	as_seen.newest_marker = seen_marker;
	as_seen.may_be_stale = true;
	if (!needs_no_lookup(&as_seen))
		return false;
	*row = as_seen;
	return true;
}

void
htable_commit_unsee(void)
{
	seen = NULL;
}
