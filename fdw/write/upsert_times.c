/*
 * upsert_times.c
 *		Keeps upserts from being hidden by timestamps that this extension has chosen.
 *
 * An upsert normally ignores the row's timestamps.  In two cases a lookup of its recent cells and markers comes first:
 *
 *	- It has no timestamp, is sent at once, and closely follows an exclusive COMMIT.  That has used PostgreSQL's clock,
 *	  which may be ahead of the region server's.  The upsert gets a timestamp above those of its row.
 *	- It has a timestamp, and its family's markers have the time of their deletion (commit/delete_time.c).  It is
 *	  refused if it lies between a deleted cell and its marker.
 */
#include "insert_common.h"

typedef struct UpsertTimesLookup
{
	HtableModify *modify;
	const int  *row_indexes;	/* Indexes in the batch of the rows that are looked up, sorted by key. */
	int64		now;
} UpsertTimesLookup;

bool
htable_upsert_needs_recent_cells(HtableModify *modify, const HtableRow *row)
{
	HtableDeleteTimestamp option = modify->mapping->options->delete_timestamp;
	const rc_cell *cells = &modify->insert->rows.cells[row->first_cell];

	if (!row->has_own_time)
		return modify->follows_clock_timestamps && !modify->insert->stamps;
	for (int i = 0; i < row->ncells; i++)
	{
		if (htable_markers_have_delete_time(modify->apply, option, cells[i].family))
			return true;
	}
	return false;
}

static bool
is_same_column(const rc_cell *a, const rc_cell *b)
{
	return rc_bytes_equal(a->qualifier, b->qualifier) && rc_bytes_equal(a->family, b->family);
}

static bool
marker_covers_column(const rc_cell *marker, const rc_cell *cell)
{
	return marker->type == RC_CELL_DELETE_FAMILY ? rc_bytes_equal(marker->family, cell->family) :
		marker->type == RC_CELL_DELETE_COLUMN && is_same_column(marker, cell);
}

/*
 * Is a put that the marker hides merely a late arrival, which a newer write supersedes in any column family?  That is
 * so if the marker has deleted a newer cell, if the column has a newer value, or if the marker is the NULL of an upsert
 * with a timestamp, whose values lie 1 ms above it.
 */
static bool
put_is_superseded(const HtableModify *modify, const rc_row *raw, const rc_cell *marker, const rc_cell *put, int64 time)
{
	for (const rc_cell *cell = raw->cells; cell < raw->cells + raw->ncells; cell++)
	{
		if (cell->type != RC_CELL_PUT || (int64) cell->timestamp < time)
			continue;
		if ((cell->timestamp <= marker->timestamp && marker_covers_column(marker, cell)) ||
			(modify->mapping->options->shape == HTABLE_SHAPE_ROW && is_same_column(cell, put)) ||
			(marker->type == RC_CELL_DELETE_COLUMN && cell->timestamp == marker->timestamp + 1))
			return true;
	}
	return false;
}

static void
refuse_row_before_deletion(HtableModify *modify, int row_index, const rc_row *raw)
{
	const HtableRow *row = &modify->insert->rows.rows[row_index];

	for (const rc_cell *marker = raw->cells; marker < raw->cells + raw->ncells; marker++)
	{
		if (marker->type == RC_CELL_PUT || (int64) marker->timestamp < row->timestamp ||
			!htable_markers_have_delete_time(modify->apply, modify->mapping->options->delete_timestamp, marker->family))
			continue;
		for (const rc_cell *put = row->cells; put < row->cells + row->ncells; put++)
		{
			if (marker_covers_column(marker, put) && !put_is_superseded(modify, raw, marker, put, row->timestamp))
				htable_refuse_row_hidden_by_marker(modify, row_index, (int64) marker->timestamp);
		}
	}
}

/* Lookup callback.  A timestamp far in the future is the user's own, and prevails over an upsert as usual. */
static void
compare_with_recent_cells(void *ctx, int i, const rc_row *raw)
{
	const UpsertTimesLookup *lookup = ctx;
	HtableRow  *row = &lookup->modify->insert->rows.rows[lookup->row_indexes[i]];

	if (row->has_own_time)
		refuse_row_before_deletion(lookup->modify, lookup->row_indexes[i], raw);
	for (size_t k = 0; k < raw->ncells && !row->has_own_time; k++)
	{
		int64		time = (int64) raw->cells[k].timestamp;

		if (time >= lookup->now - RC_MAX_CLOCK_SKEW_MS && time <= lookup->now + 2 * RC_MAX_CLOCK_SKEW_MS)
			row->timestamp = Max(row->timestamp, Max(lookup->now, time + 1));
	}
}

void
htable_upsert_check_recent_cells(HtableModify *modify, const int *order, int n)
{
	rc_bytes   *keys = palloc(sizeof(rc_bytes) * n);
	int		   *row_indexes = palloc(sizeof(int) * n);
	UpsertTimesLookup lookup = {modify, row_indexes, htable_instant_now()};
	HtableMultiGet get = htable_modify_make_raw_get(modify, keys, 0);
	bool		ignored = false;

	get.time_from = lookup.now - RC_MAX_CLOCK_SKEW_MS;
	for (int i = 0; i < n; i++)
	{
		const HtableRow *row = &modify->insert->rows.rows[order[i]];

		if (!htable_upsert_needs_recent_cells(modify, row))
			continue;
		if (row->has_own_time)
			get.time_from = Min(get.time_from, row->timestamp);
		row_indexes[get.nkeys] = order[i];
		keys[get.nkeys++] = row->key;
	}
	if (get.nkeys == 0)
		return;
	htable_apply_flush(modify->apply);
	get.max_versions = RC_ALL_VERSIONS;
	get.denied = &ignored;
	get.take = compare_with_recent_cells;
	get.ctx = &lookup;
	htable_look_up_row_states(&get, 0, &modify->apply->lookups);
}
