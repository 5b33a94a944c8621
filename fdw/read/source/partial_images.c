/*
 * partial_images.c
 *		Completes the partial images of UPDATEs to the rows of a snapshot (mvcc/mvcc.h).
 *
 * Each cell comes from the oldest image that has it, or else from the current row.  A whole image ends that search.
 * While a row is being completed, it has a delete marker for each column that is known to have had no value.
 */
#include "source.h"

#include "utils/memutils.h"

/* ---- columns ---- */

bool
htable_column_list_has(HtableColumnList list, rc_bytes family, rc_bytes qualifier)
{
	bool		found = false;

	for (const rc_column *column = list.columns; !found && column < list.columns + list.n; column++)
		found = rc_bytes_equal(column->family, family) &&
			(column->any_qualifier || rc_bytes_equal(column->qualifier, qualifier));
	return found;
}

static HtableColumnList
with_column(HtableColumnList list, rc_bytes family, rc_bytes qualifier)
{
	rc_column  *columns = palloc_array(rc_column, list.n + 1);

	for (size_t i = 0; i < list.n; i++)
		columns[i] = list.columns[i];
	columns[list.n] = (rc_column) {family, qualifier};
	return (HtableColumnList) {columns, list.n + !htable_column_list_has(list, family, qualifier)};
}

/* Returns columns of which every row has one; an empty list stands for all.  Only a move guarantees the marker. */
static HtableColumnList
with_marker(HtableColumnList list, const HtableMapping *mapping)
{
	if (list.n > 0 && mapping->has_marker && mapping->options->local_definition != NULL)
		return with_column(list, mapping->marker_family, mapping->marker_qualifier);
	return (HtableColumnList) {0};
}

/* Does the row settle all these columns?  One must have a value, which shows that the row has existed. */
static bool
has_columns(const rc_row *row, HtableColumnList list)
{
	bool		has_value = false;

	for (const rc_column *column = list.columns; column < list.columns + list.n; column++)
	{
		const rc_cell *cell;

		if (column->any_qualifier)
			return false;
		cell = rc_net_find_stored(row, column->family, column->qualifier);
		if (cell == NULL)
			return false;
		has_value |= cell->type == RC_CELL_PUT;
	}
	return has_value;
}

rc_row
htable_row_without_markers(const rc_row *row)
{
	rc_cell    *cells = palloc_array(rc_cell, row->ncells);
	size_t		n = 0;

	for (size_t i = 0; i < row->ncells; i++)
	{
		if (row->cells[i].type == RC_CELL_PUT)
			cells[n++] = row->cells[i];
	}
	return (rc_row) {row->key, cells, n};
}

HtableImageNeeds *
htable_needs_of_request(const HtableScanDesc *desc, const HtableRequest *request)
{
	HtableImageNeeds *needs = palloc_object(HtableImageNeeds);
	HtableColumnList selected = {request->read.columns, request->read.ncolumns};

	*needs = (HtableImageNeeds) {
		request->test,.selected = selected,
		.selects_all_rows = request->read.time_from == 0 && with_marker(selected, desc->mapping).n == selected.n
	};
	if (request->test == NULL)
		return needs;
	foreach_ptr(HtableColumn, column, htable_filterplan_columns(request->test, NIL))
		needs->tested = with_column(needs->tested, column->family, column->qualifier);
	return needs;
}

static bool
passes_test(const HtableImageNeeds *needs, const rc_row *row)
{
	rc_row		values = htable_row_without_markers(row);

	return needs->test == NULL || htable_filterplan_accepts(needs->test, &values, 0);
}

bool
htable_image_has_tested_cells(const HtableImageNeeds *needs, const rc_row *row)
{
	return needs->tested.n == 0 || has_columns(row, needs->tested);
}

bool
htable_image_suffices(const HtableImageNeeds *needs, const rc_row *row)
{
	return htable_image_has_tested_cells(needs, row) && (has_columns(row, needs->selected) || !passes_test(needs, row));
}

/* ---- one row ---- */

typedef struct Completion
{
	MemoryContext context;
	rc_row	   *row;
	HtableColumnList wanted;
} Completion;

/*
 * Copies the cells of the columns that the row lacks.  A newer row without cells was deleted by a writer that leaves no
 * image.  Snapshots see such writes, so the row is gone.
 */
static void
add_missing_cells(const Completion *completion, const rc_row *newer)
{
	MemoryContext caller = MemoryContextSwitchTo(completion->context);
	rc_row	   *row = completion->row;
	rc_cell    *cells = palloc_array(rc_cell, row->ncells + newer->ncells);
	rc_row		added = {row->key, cells + row->ncells};

	for (const rc_cell *cell = newer->cells; cell < newer->cells + newer->ncells; cell++)
	{
		if (rc_net_find_stored(row, cell->family, cell->qualifier) != NULL)
			continue;
		cells[row->ncells + added.ncells] = *cell;
		cells[row->ncells + added.ncells++].row = row->key;
	}
	if (newer->ncells == 0)
		row->ncells = 0;
	if (added.ncells == 0)
		pfree(cells);
	else
	{
		htable_row_copy_cells(&added, &added);
		memcpy(cells, row->cells, sizeof(rc_cell) * row->ncells);
		memcpy(cells + row->ncells, added.cells, sizeof(rc_cell) * added.ncells);
		*row = (rc_row) {row->key, cells, row->ncells + added.ncells};
		qsort(cells, row->ncells, sizeof(rc_cell), htable_cell_order);
	}
	MemoryContextSwitchTo(caller);
}

static bool
add_cells_of_image(void *ctx, const HtableImage *image)
{
	const Completion *completion = ctx;
	rc_row		newer = htable_row_of_image(image, completion->row->key);

	add_missing_cells(completion, &newer);
	return image->is_partial && !has_columns(completion->row, completion->wanted);
}

void
htable_complete_image(const HtableImageSet *set, HtablePartialRow *partial, const rc_row *current,
					  HtableColumnList wanted)
{
	Completion	completion = {CurrentMemoryContext, &partial->row, wanted};

	Assert(partial->image->is_partial && partial->row.ncells > 0);
	if (htable_visit_later_images(set, partial->image, add_cells_of_image, &completion))
		add_missing_cells(&completion, current);
}

static bool
image_lacks_columns(void *columns, const HtableImage *image)
{
	rc_row		row = htable_row_of_image(image, image->key);
	bool		lacks = image->is_partial;

	for (const rc_cell *cell = row.cells; lacks && cell < row.cells + row.ncells; cell++)
		lacks = !htable_column_list_has(*(HtableColumnList *) columns, cell->family, cell->qualifier);
	return lacks;
}

static bool
columns_are_unchanged(const HtableImageSet *set, const HtableImage *first, HtableColumnList columns)
{
	return image_lacks_columns(&columns, first) && htable_visit_later_images(set, first, image_lacks_columns, &columns);
}

bool
htable_filter_has_decided(const HtableImageSet *set, const HtableImageNeeds *needs, const HtableImage *first,
						  bool is_returned)
{
	if (needs->tested.n == 0 || !columns_are_unchanged(set, first, needs->tested))
		return false;
	if (is_returned || needs->selects_all_rows)
		return true;
	return needs->selected.n > 0 && columns_are_unchanged(set, first, needs->selected);
}

/* ---- batches ---- */

typedef struct FetchedRows
{
	const HtableImageSet *set;
	HtableColumnList columns;
	List	   *rows;			/* HtablePartialRows in the order of their keys. */
	int			ncompleted;
} FetchedRows;

static int
compare_rows(const ListCell *a, const ListCell *b)
{
	return htable_bytes_compare(((HtablePartialRow *) lfirst(a))->row.key, ((HtablePartialRow *) lfirst(b))->row.key);
}

/* Completes a row, and the earlier ones, for which HBase has returned nothing. */
static void
complete_rows_up_to(void *ctx, int index, const rc_row *current)
{
	FetchedRows *fetched = ctx;

	for (; fetched->ncompleted <= index; fetched->ncompleted++)
		htable_complete_image(fetched->set, list_nth(fetched->rows, fetched->ncompleted),
							  fetched->ncompleted == index ? current : &(rc_row) {0}, fetched->columns);
}

static void
fetch_columns(HtableScanDesc *desc, FetchedRows fetched)
{
	HtableColumnList read = with_marker(fetched.columns, desc->mapping);
	int			n = list_length(fetched.rows);
	rc_bytes   *keys = palloc_array(rc_bytes, n);

	list_sort(fetched.rows, compare_rows);
	for (int i = 0; i < n; i++)
		keys[i] = ((HtablePartialRow *) list_nth(fetched.rows, i))->row.key;
	htable_get_rows_by_key(&(HtableMultiGet) {
		.connection = desc->connection,.table_name = desc->mapping->table_name,.columns = read.columns,
		.ncolumns = (int) read.n,.keys = keys,.nkeys = n,
		.options = desc->mapping->options,.mapping = desc->mapping,.expected = RC_EXPECT_PRESENT,
		.snapshot = fetched.set->snapshot,.take = complete_rows_up_to,.ctx = &fetched
	}, &desc->counters.stats);
	complete_rows_up_to(&fetched, n - 1, &(rc_row) {0});
}

/* Only the rows that pass the test get their other cells, which may be large. */
void
htable_fetch_rest_of_images(HtableScanDesc *desc, const HtableImageSet *set, const HtableImageNeeds *needs,
							const List *rows)
{
	List	   *untested = NIL;
	List	   *passed = NIL;

	foreach_ptr(HtablePartialRow, partial, rows)
	{
		if (!htable_image_has_tested_cells(needs, &partial->row))
			untested = lappend(untested, partial);
	}
	fetch_columns(desc, (FetchedRows) {set, needs->tested, untested});
	foreach_ptr(HtablePartialRow, partial, rows)
	{
		const rc_row *row = &partial->row;

		if (row->ncells > 0 && !has_columns(row, needs->selected) && passes_test(needs, row))
			passed = lappend(passed, partial);
	}
	fetch_columns(desc, (FetchedRows) {set, needs->selected, passed});
}
