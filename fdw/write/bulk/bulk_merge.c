/*
 * bulk_merge.c
 *		Merges the changes of one row into the cells that upserts in the same order would leave.
 *
 * An HFile does not record the order of writes.  So of two Puts with one timestamp only the last may be in the file,
 * and a delete marker must be older than the Puts that came after it.
 */
#include "bulk_parts.h"

/* The changes of one column of a row, in the order in which they were made. */
typedef struct ColumnChanges
{
	const HtableBulkChange *changes;
	int			n;
	int64		now;			/* the load's timestamp, in ms */
} ColumnChanges;

static inline int
compare_family_and_qualifier(const HtableBulkChange *a, const HtableBulkChange *b)
{
	if (a->family != b->family)
		return a->family - b->family;
	return htable_bytes_compare(a->cell.qualifier, b->cell.qualifier);
}

static inline int
compare_by_column_then_order(const HtableBulkChange *a, const HtableBulkChange *b)
{
	int			cmp = compare_family_and_qualifier(a, b);

	return cmp != 0 ? cmp : a->order - b->order;
}

#define ST_SORT sort_changes
#define ST_ELEMENT_TYPE HtableBulkChange
#define ST_COMPARE(a, b) compare_by_column_then_order(a, b)
#define ST_SCOPE static
#define ST_DEFINE
#include "lib/sort_template.h"

/*
 * Orders the cells of a column as HBase does: newest first, then greatest type first.
 * Of equal cells, the one written last comes first.
 */
static int
compare_cells_newest_first(const void *x, const void *y)
{
	const HtableBulkChange *a = x;
	const HtableBulkChange *b = y;

	if (a->cell.timestamp != b->cell.timestamp)
		return a->cell.timestamp > b->cell.timestamp ? -1 : 1;
	if (a->cell.type != b->cell.type)
		return b->cell.type - a->cell.type;
	return b->order - a->order;
}

static bool
uses_load_timestamp(const HtableBulkChange *change)
{
	return change->cell.timestamp == RC_TIMESTAMP_LATEST;
}

static void
append_cell(HtableBulkChanges *cells, const HtableBulkChange *change, uint8 type, int64 timestamp)
{
	HtableBulkChange *cell = htable_bulk_changes_append(cells);

	*cell = *change;
	cell->cell.type = type;
	cell->cell.timestamp = timestamp;
}

void
htable_bulk_check_value_is_null(const HtablePendingBulkLoad *load, rc_bytes family, const rc_cell *kept, rc_bytes value)
{
	if (kept->value.len > 0 && rc_bytes_equal((rc_bytes) {kept->value.data + 1, kept->value.len - 1}, value))
		return;
	htable_bulk_refuse_load(load->table_name,
							psprintf("A row would keep its value in \"%s:%s\", which is a packed cell, or which a "
									 "constraint, policy or generated column needs.",
									 htable_show_bytes((const char *) family.data, family.len),
									 htable_show_bytes((const char *) kept->qualifier.data, kept->qualifier.len)),
							"Name the column, or use UPDATE.");
}

/*
 * Appends the cells that result from the changes of one column.
 *
 * A NULL without a timestamp becomes a delete marker 1 ms before the load's timestamp, and another for the newest
 * earlier Put that has an explicit timestamp.  Earlier Puts at the load's timestamp are simply left out.  A NULL with a
 * timestamp becomes a marker 1 ms before that timestamp, so that a later value of the same timestamp is visible.
 */
static void
merge_changes_of_column(const HtablePendingBulkLoad *load, const ColumnChanges *column, HtableBulkChanges *cells)
{
	const HtableBulkChange *last_put = NULL;	/* last Put at the load's timestamp, unless deleted since */
	const HtableBulkChange *untimed_null = NULL;	/* last NULL without a timestamp */
	const HtableBulkChange *newest_put = NULL;	/* Put with the greatest explicit timestamp, `newest` */
	int64		newest = -1;
	int			first = cells->n;

	for (const HtableBulkChange *change = column->changes; change < column->changes + column->n; change++)
	{
		uint8		type = change->cell.type;
		int64		timestamp = (int64) change->cell.timestamp;

		if (type == RC_CELL_PUT && uses_load_timestamp(change))
			last_put = change;
		else if (type == HTABLE_BULK_CELL_MUST_BE_NULL && uses_load_timestamp(change))
		{
			if (last_put != NULL || newest >= 0)
				htable_bulk_check_value_is_null(load, *(rc_bytes *) list_nth(load->families, change->family),
												&change->cell, (last_put != NULL ? last_put : newest_put)->cell.value);
			if (untimed_null == NULL && last_put == NULL)
				append_cell(cells, change, type, timestamp);
		}
		else if (uses_load_timestamp(change))
		{
			if (newest >= 0)
				append_cell(cells, change, RC_CELL_DELETE_COLUMN, newest);
			untimed_null = change;
			last_put = NULL;
			newest = -1;
		}
		else
		{
			if (type == RC_CELL_PUT && untimed_null != NULL && timestamp <= column->now)
				htable_bulk_refuse_load(load->table_name, "A row without a timestamp sets a column to NULL, "
										"and a later row of that key writes it at an earlier time.",
										"Give all rows a timestamp, or none.");
			if (type == RC_CELL_PUT && timestamp >= newest)
			{
				newest_put = change;
				newest = timestamp;
			}
			append_cell(cells, change, type, timestamp);
			if (type == HTABLE_BULK_NULL_WITH_TIMESTAMP && timestamp > 0)
				append_cell(cells, change, RC_CELL_DELETE_COLUMN, timestamp - 1);
		}
	}
	if (untimed_null != NULL)
	{
		append_cell(cells, untimed_null, RC_CELL_DELETE_COLUMN, column->now - 1);
		cells->items[first].is_optional = cells->n == first + 1;
	}
	if (last_put != NULL)
		append_cell(cells, last_put, RC_CELL_PUT, column->now);
}

/*
 * Turns each NULL that follows a Put into a delete marker, and checks that a column that an upsert took as NULL was not
 * set by the preceding Put. The cells have one column and one timestamp, and the last Put written comes first among the
 * Puts.
 */
static void
turn_nulls_into_delete_markers(const HtablePendingBulkLoad *load, HtableBulkChange *cells, int n)
{
	int			first_put = INT_MAX;
	const HtableBulkChange *put = cells;	/* last Put written before an upsert took the column as NULL */

	for (int i = 0; i < n; i++)
	{
		if (cells[i].cell.type == RC_CELL_PUT)
			first_put = Min(first_put, cells[i].order);
	}
	for (int i = 0; i < n; i++)
	{
		if (cells[i].cell.type == HTABLE_BULK_CELL_MUST_BE_NULL && cells[i].order > first_put)
		{
			while (put->cell.type != RC_CELL_PUT || put->order > cells[i].order)
				put++;
			htable_bulk_check_value_is_null(load, *(rc_bytes *) list_nth(load->families, cells[i].family),
											&cells[i].cell, put->cell.value);
		}
		if (cells[i].cell.type < RC_CELL_PUT && cells[i].order > first_put)
		{
			if (cells[i].cell.type == HTABLE_BULK_NULL_WITH_TIMESTAMP)
				cells[i].cell.type = RC_CELL_DELETE_COLUMN;
			else
				cells[i].cell.type = RC_CELL_DELETE;
		}
	}
	qsort(cells, n, sizeof(HtableBulkChange), compare_cells_newest_first);
}

/* Sorts the cells of one column and keeps one for each timestamp and type.  Returns the number of cells left. */
static int
deduplicate_cells_of_column(const HtablePendingBulkLoad *load, HtableBulkChange *cells, int n)
{
	int			kept = 0;

	qsort(cells, n, sizeof(HtableBulkChange), compare_cells_newest_first);
	for (int from = 0, to; from < n; from = to)
	{
		for (to = from + 1; to < n && cells[to].cell.timestamp == cells[from].cell.timestamp;)
			to++;
		turn_nulls_into_delete_markers(load, cells + from, to - from);
	}
	for (int i = 0; i < n; i++)
	{
		bool		repeats = kept > 0 && cells[kept - 1].cell.timestamp == cells[i].cell.timestamp &&
			cells[kept - 1].cell.type == cells[i].cell.type;

		if (!repeats && cells[i].cell.type != HTABLE_BULK_CELL_REMOVES_VERSION)
			cells[kept++] = cells[i];
	}
	return kept;
}

void
htable_bulk_merge_row_changes(const HtablePendingBulkLoad *load, int64 now, HtableBulkChanges *changes,
							  HtableBulkChanges *cells)
{
	sort_changes(changes->items, changes->n);
	cells->n = 0;
	for (int from = 0; from < changes->n;)
	{
		ColumnChanges		column = {&changes->items[from], 1, now};
		int			first = cells->n;

		while (from + column.n < changes->n &&
			   compare_family_and_qualifier(column.changes, column.changes + column.n) == 0)
			column.n++;
		merge_changes_of_column(load, &column, cells);
		if (cells->n > first + 1 ||
			(cells->n > first && cells->items[first].cell.type == HTABLE_BULK_CELL_REMOVES_VERSION))
			cells->n = first + deduplicate_cells_of_column(load, cells->items + first, cells->n - first);
		from += column.n;
	}
}
