/*
 * row_ttl.c
 *		Rows that expire as a whole, by the option row_ttl.
 *
 * Apache Phoenix (from 5.2 on) turns off HBase's TTL, under which cells expire one by one.  A row has expired when
 * its marker, which every write renews, is older than the TTL.  If it is written again before a compaction has
 * removed it, its old cells are still there.  They are recognized by a gap longer than the TTL between the
 * timestamps of the row's cells.  Overwritten versions of the marker count for this, too, since writes of other
 * columns can keep a row alive.
 *
 * Upstream: org.apache.phoenix.coprocessor.TTLRegionScanner.
 */
#include "table.h"

#include "access/xact.h"

int64
htable_row_now(int64 time_to)
{
	return time_to < PG_INT64_MAX ? time_to : htable_instant_floor(GetCurrentStatementStartTimestamp());
}

/* Has the row expired by row_ttl?  A row without the row_marker cell never expires, as in Phoenix. */
bool
htable_row_has_ended(const HtableMapping *mapping, const rc_row *row, int64 now)
{
	for (size_t i = 0; i < row->ncells; i++)
	{
		const rc_cell *cell = &row->cells[i];

		if (cell->type == RC_CELL_PUT &&
			rc_bytes_equal(cell->qualifier, mapping->marker_qualifier) &&
			rc_bytes_equal(cell->family, mapping->marker_family))
			return (int64) cell->timestamp < now - mapping->row_ttl;
	}
	return false;
}

/*
 * Returns the timestamp before which cells belong to an expired earlier row with this key, or 0. Walks back from the
 * newest timestamp for as long as consecutive cells are at most the TTL apart.
 */
int64
htable_row_since(const HtableMapping *mapping, const rc_row *row)
{
	int64		newest = 0;
	int64		oldest = PG_INT64_MAX;
	int64		since;

	for (size_t i = 0; i < row->ncells; i++)
	{
		newest = Max(newest, (int64) row->cells[i].timestamp);
		oldest = Min(oldest, (int64) row->cells[i].timestamp);
	}
	if (newest - oldest <= mapping->row_ttl)
		return 0;
	for (since = newest;;)
	{
		int64		reached = since;

		for (size_t i = 0; i < row->ncells; i++)
		{
			if ((int64) row->cells[i].timestamp >= since - mapping->row_ttl)
				reached = Min(reached, (int64) row->cells[i].timestamp);
		}
		if (reached == since)
			return since;
		since = reached;
	}
}

void
htable_row_keep_marker_versions(const HtableMapping *mapping, rc_row *row)
{
	rc_cell    *cells = palloc_extended(sizeof(rc_cell) * Max(row->ncells, 1), MCXT_ALLOC_HUGE);
	size_t		n = 0;

	for (size_t i = 0; i < row->ncells; i++)
	{
		const rc_cell *cell = &row->cells[i];

		if (i == 0 || htable_name_compare(cell->family, cell->qualifier, cell[-1].family, cell[-1].qualifier) != 0 ||
			htable_name_compare(cell->family, cell->qualifier, mapping->marker_family, mapping->marker_qualifier) == 0)
			cells[n++] = *cell;
	}
	row->cells = cells;
	row->ncells = n;
}
