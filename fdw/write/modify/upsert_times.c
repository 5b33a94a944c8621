/*
 * upsert_times.c
 *		Keeps upserts from being hidden by timestamps that this extension has chosen.
 *
 * An upsert normally ignores the row's timestamps.  In two cases a lookup of its recent cells and markers comes first:
 *
 *	- It has no timestamp, is sent at once, and closely follows a write of its row with PostgreSQL's time, which may be
 *	  ahead of the region server's.  The upsert gets a timestamp above those of its row.
 *	- It has a timestamp, and its family's markers have the time of their deletion (apply/delete_time.c).  It is
 *	  refused if it lies between a deleted cell and its marker.
 */
#include "insert_common.h"

/* Versions of each column that the lookup reads, so that its cost does not grow with a row's history. */
#define MAX_VERSIONS_READ	16

typedef struct UpsertTimesLookup
{
	HtableModify *modify;
	int		   *row_indexes;	/* Indexes in the batch of the rows that are looked up, sorted by key. */
	int		   *first;			/* For each distinct key, and for their end, the position in row_indexes. */
	int64		now;
} UpsertTimesLookup;

/* An explicit timestamp cannot be raised above that of a delete marker, so the row is refused. */
void
htable_refuse_row_hidden_by_marker(const HtableModify *modify, int row_index, int64 marker)
{
	const HtableRow *row = &modify->insert->rows.rows[row_index];
	rc_bytes	family = row->ncells > 0 ? row->cells->family : htable_text_bytes("");
	const char *hint;

	htable_sender_halt(modify->apply->sender);
	hint = htable_hint_for_backdated_write(modify->apply, modify->mapping->options->delete_timestamp, family, NULL,
										   marker);
	ereport(ERROR,
			(errcode(ERRCODE_OBJECT_NOT_IN_PREREQUISITE_STATE),
			 errmsg("cannot backdate a row of foreign table \"%s\" that was deleted at a later time",
					modify->mapping->relname),
			 errdetail("Key %s has a delete marker at " INT64_FORMAT " ms, which hides cells of that time and before.",
					   htable_key_show(modify->mapping, row->key), marker),
			 errhint("%s", hint)));
}

bool
htable_upsert_needs_recent_cells(HtableModify *modify, const HtableRow *row)
{
	HtableDeleteTimestamp option = modify->mapping->options->delete_timestamp;
	const rc_cell *cells = &modify->insert->rows.cells[row->first_cell];

	if (!row->has_own_time)
		return modify->mode == HTABLE_WRITE_THROUGH && !modify->insert->returns_timestamp &&
			modify->apply->phoenix->index == NULL &&
			htable_table_event_is_recent(modify->mapping->table_name, HTABLE_EVENT_CLOCK_TIMESTAMP);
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
	if (marker->type == RC_CELL_DELETE_FAMILY)
		return rc_bytes_equal(marker->family, cell->family);
	return marker->type == RC_CELL_DELETE_COLUMN && is_same_column(marker, cell);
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
		if (cell->timestamp <= marker->timestamp && marker_covers_column(marker, cell))
			return true;
		if (modify->mapping->options->shape == HTABLE_SHAPE_ROW && is_same_column(cell, put))
			return true;
		if (marker->type == RC_CELL_DELETE_COLUMN && cell->timestamp == marker->timestamp + 1)
			return true;
	}
	return false;
}

/* Has a column so many versions above the marker that one at 1 ms above it may be discarded, or was not read? */
static bool
may_lack_version_above_marker(HtableModify *modify, const rc_row *raw, const rc_cell *marker)
{
	int			above = 0;

	for (const rc_cell *cell = raw->cells; cell < raw->cells + raw->ncells; cell++)
	{
		const HtableFamily *family = htable_modify_find_family(modify, cell->family);
		int			max_versions = family != NULL ? Min(family->max_versions, MAX_VERSIONS_READ) : 1;

		if (cell > raw->cells && !is_same_column(cell - 1, cell))
			above = 0;
		above += cell->type == RC_CELL_PUT && cell->timestamp > marker->timestamp;
		if (above >= max_versions)
			return true;
	}
	return false;
}

/* Refuses a row that the marker of a deletion hides.  Only warns if the marker may also be that of an upsert's NULL. */
static void
check_row_against_marker(HtableModify *modify, int row_index, const rc_row *raw, const rc_cell *marker)
{
	const HtableRow *row = &modify->insert->rows.rows[row_index];

	for (const rc_cell *put = row->cells; put < row->cells + row->ncells; put++)
	{
		if (!marker_covers_column(marker, put) || put_is_superseded(modify, raw, marker, put, row->timestamp))
			continue;
		if (marker->type == RC_CELL_DELETE_FAMILY || !may_lack_version_above_marker(modify, raw, marker))
			htable_refuse_row_hidden_by_marker(modify, row_index, (int64) marker->timestamp);
		if (!modify->insert->warned_of_null)
			ereport(WARNING,
					(errmsg("a value for foreign table \"%s\" is hidden by a later NULL", modify->mapping->relname),
					 errdetail("Key %s has a delete marker at " UINT64_FORMAT " ms.",
							   htable_key_show(modify->mapping, row->key), marker->timestamp)));
		modify->insert->warned_of_null = true;
	}
}

/* Lookup callback.  A timestamp far in the future is the user's own, and prevails over an upsert as usual. */
static void
compare_with_recent_cells(void *ctx, int key, const rc_row *raw)
{
	const UpsertTimesLookup *lookup = ctx;
	HtableModify *modify = lookup->modify;
	List	   *markers = NIL;	/* The newest marker of each family and column. */
	int64		next = -1;

	for (const rc_cell *cell = raw->cells; cell < raw->cells + raw->ncells; cell++)
	{
		int64		time = (int64) cell->timestamp;

		if (time >= lookup->now - RC_MAX_CLOCK_SKEW_MS && time <= lookup->now + 2 * RC_MAX_CLOCK_SKEW_MS)
			next = Max(next, Max(lookup->now, time + 1));
		if (marker_covers_column(cell, cell) && (markers == NIL || !is_same_column(llast(markers), cell)))
			markers = lappend(markers, (void *) cell);
	}
	for (int i = lookup->first[key]; i < lookup->first[key + 1]; i++)
	{
		HtableRow  *row = &modify->insert->rows.rows[lookup->row_indexes[i]];

		if (!row->has_own_time)
		{
			row->timestamp = next;
			continue;
		}
		foreach_ptr(const rc_cell, marker, markers)
		{
			if ((int64) marker->timestamp >= row->timestamp &&
				htable_markers_have_delete_time(modify->apply, modify->mapping->options->delete_timestamp,
												marker->family))
				check_row_against_marker(modify, lookup->row_indexes[i], raw, marker);
		}
	}
}

void
htable_upsert_check_recent_cells(HtableModify *modify, const int *order, int n)
{
	rc_bytes   *keys = palloc_array(rc_bytes, n);
	UpsertTimesLookup lookup = {modify, palloc_array(int, n), palloc0_array(int, n + 1), htable_instant_now()};
	HtableMultiGet get = htable_modify_make_raw_get(modify, keys, 0);
	bool		ignored = false;
	int			nrows = 0;

	get.time_from = PG_INT64_MAX;
	for (int i = 0; i < n; i++)
	{
		const HtableRow *row = &modify->insert->rows.rows[order[i]];

		if (!htable_upsert_needs_recent_cells(modify, row) ||
			(!row->has_own_time && !htable_row_has_clock_timestamp(get.table_name, row->key)))
			continue;
		if (row->has_own_time)
			get.time_from = Min(get.time_from, row->timestamp);
		else
			get.time_from = Min(get.time_from, lookup.now - RC_MAX_CLOCK_SKEW_MS);
		if (get.nkeys == 0 || !rc_bytes_equal(keys[get.nkeys - 1], row->key))
			keys[get.nkeys++] = row->key;
		lookup.row_indexes[nrows++] = order[i];
		lookup.first[get.nkeys] = nrows;
	}
	if (get.nkeys == 0)
		return;
	htable_apply_flush(modify->apply);
	get.max_versions = MAX_VERSIONS_READ;
	get.denied = &ignored;
	get.take = compare_with_recent_cells;
	get.ctx = &lookup;
	htable_get_rows_by_key(&get, &modify->apply->lookups);
}
