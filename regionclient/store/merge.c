/*
 * merge.c
 *		Merges a row's cells from the files of one family, and selects those that are visible to a read.
 *
 * In HBase's sort order a delete marker precedes all cells that it hides; family markers have an empty qualifier.
 * Versions are counted after applying deletes, and only inside the time range.
 * Upstream: NormalUserScanQueryMatcher, RawScanQueryMatcher, ScanDeleteTracker,
 * ScanWildcardColumnTracker, ExplicitColumnTracker, StoreFileComparators.
 */
#include "store.h"

#include <stdlib.h>

#define DESCENDING(a, b)	(((a) < (b)) - ((a) > (b)))

typedef struct stored_cell
{
	const rc_cell *cell;
	const rc_hfile *file;
} stored_cell;

/* State of the pass over the cells of one row and family. */
typedef struct row_matcher
{
	const rc_selection *selection;
	const rc_family_selection *selected;
	const rc_cell *family_deleted;	/* newest DeleteFamily marker, or NULL */

	/* DeleteFamilyVersion markers, newest first; stored over input cells that have already been processed. */
	stored_cell *versions_deleted;
	size_t		nversions_deleted;
	size_t		next_column;	/* index of the first selected column not yet passed */

	/* State of the current column */
	bool		done;
	const rc_cell *version_deleted;
	const rc_cell *last_version;	/* version counted last */
	int32_t		count;
} row_matcher;

static int
compare_cells_newest_first(const void *a, const void *b)
{
	return DESCENDING((int64_t) ((const stored_cell *) a)->cell->timestamp,
					  (int64_t) ((const stored_cell *) b)->cell->timestamp);
}

/* Orders store files so that the one whose cell wins among cells with equal keys and sequence IDs comes first. */
static int
compare_files_newest_first(const rc_hfile *x, const rc_hfile *y)
{
	if (x->facts.sequence != y->facts.sequence)
		return DESCENDING(x->facts.sequence, y->facts.sequence);
	if (x->facts.size != y->facts.size)
		return DESCENDING(y->facts.size, x->facts.size);
	if (x->facts.written_for_bulk != y->facts.written_for_bulk)
		return DESCENDING(x->facts.written_for_bulk, y->facts.written_for_bulk);
	return rc_bytes_compare(y->listed->name, x->listed->name);
}

/* Compares cells in HBase's order.  Of cells with equal keys, the one written last comes first. */
static int
compare_cells_in_hbase_order(const void *a, const void *b)
{
	const stored_cell *x = a;
	const stored_cell *y = b;
	int			cmp = rc_bytes_compare(x->cell->qualifier, y->cell->qualifier);

	if (cmp == 0)
		cmp = compare_cells_newest_first(a, b);
	if (cmp == 0)
		cmp = DESCENDING(x->cell->type, y->cell->type);
	if (cmp == 0)
		cmp = DESCENDING(rc_cursor_cell_sequence_id(x->file, x->cell), rc_cursor_cell_sequence_id(y->file, y->cell));
	if (cmp == 0)
		cmp = compare_files_newest_first(x->file, y->file);
	return cmp;
}

/* Merges the file's current row into `stored`. Both cell arrays are sorted, and are merged in place from their ends. */
void
rc_merge_add_file_row(rc_buf *stored, const rc_hfile *file)
{
	size_t		have = RC_COUNT(*stored, stored_cell);
	size_t		more = RC_COUNT(file->cells, rc_cell);
	stored_cell *all;

	if (rc_buf_reserve(stored, more * sizeof(stored_cell)) == NULL)
		return;
	stored->len += more * sizeof(stored_cell);
	all = RC_ITEMS(*stored, stored_cell);
	for (; more > 0; more--)
	{
		stored_cell last = {&RC_ITEMS(file->cells, rc_cell)[more - 1], file};

		for (; have > 0 && compare_cells_in_hbase_order(&all[have - 1], &last) > 0; have--)
			all[have + more - 1] = all[have - 1];
		all[have + more - 1] = last;
	}
}

static void
begin_column(row_matcher *s, rc_bytes qualifier)
{
	int			cmp = 0;

	while (s->next_column < s->selected->ncolumns &&
		   (cmp = rc_bytes_compare(s->selected->columns[s->next_column].qualifier, qualifier)) < 0)
		s->next_column++;
	s->done = s->selected->ncolumns > 0 && (s->next_column == s->selected->ncolumns || cmp != 0);
	s->version_deleted = s->last_version = NULL;
	s->count = 0;
}

static bool
is_newer_than_time_range(const row_matcher *s, const rc_cell *cell)
{
	return (int64_t) cell->timestamp >= s->selection->time_to && s->selection->time_to != INT64_MAX;
}

static inline bool
is_in_time_range(const row_matcher *s, const rc_cell *cell)
{
	return (int64_t) cell->timestamp >= s->selection->time_from && !is_newer_than_time_range(s, cell);
}

static void
apply_delete_marker(row_matcher *s, stored_cell marker)
{
	if (s->selected->keeps_deleted && is_newer_than_time_range(s, marker.cell))
		return;
	if (marker.cell->type == RC_CELL_DELETE)
		s->version_deleted = marker.cell;
	else if (marker.cell->type == RC_CELL_DELETE_COLUMN)
		s->done = true;
	else if (marker.cell->type == RC_CELL_DELETE_FAMILY_VERSION)
		s->versions_deleted[s->nversions_deleted++] = marker;
	else if (s->family_deleted == NULL)
		s->family_deleted = marker.cell;
}

static bool
is_hidden_by_delete_marker(const row_matcher *s, const stored_cell *put)
{
	if (s->family_deleted != NULL && put->cell->timestamp <= s->family_deleted->timestamp)
		return true;
	if (s->version_deleted != NULL && put->cell->timestamp == s->version_deleted->timestamp)
		return true;
	return bsearch(put, s->versions_deleted, s->nversions_deleted, sizeof(stored_cell),
				   compare_cells_newest_first) != NULL;
}

/* Counts a version, and returns whether the limits on versions and the TTL let the read see it. */
static bool
count_version_if_visible(row_matcher *s, const rc_cell *cell)
{
	int32_t		min_versions = s->selected->family->min_versions;
	bool		expired = (int64_t) cell->timestamp < s->selected->alive_from;

	if (s->last_version != NULL && s->last_version->timestamp == cell->timestamp && s->last_version->type == cell->type)
		return false;
	s->count += cell->type == RC_CELL_PUT;
	s->last_version = cell;
	s->done = s->count > s->selected->max_versions || (expired && s->count >= min_versions);
	if (s->count > s->selected->max_versions)
		return false;
	if (!expired || s->count <= min_versions)
		return true;
	/* With MIN_VERSIONS, HBase also returns the first expired version of a column that is requested by name. */
	return min_versions > 0 && s->selected->ncolumns > 0;
}

/* Tests whether the read needs the value of this cell from a MOB file, and then sets *table to that file's table. */
static inline bool
needs_mob_value(const rc_selection *selection, const rc_hfile *file, const rc_cell *cell, rc_bytes *table)
{
	if (!file->has_references || selection->references)
		return false;
	/* A major compaction of older releases gives delete markers the tag of a reference, but no value. */
	if (cell->type != RC_CELL_PUT || !rc_cursor_is_mob_reference(cell, table))
		return false;
	return selection->uses_value == NULL || selection->uses_value(selection->uses_value_ctx, cell);
}

void
rc_merge_visible_cells(rc_buf *stored, const rc_selection *selection, const rc_family_selection *selected,
					   rc_buf *cells, rc_buf *references)
{
	stored_cell *all = RC_ITEMS(*stored, stored_cell);
	size_t		n = RC_COUNT(*stored, stored_cell);
	rc_cell    *out = (rc_cell *) rc_buf_reserve(cells, n * sizeof(rc_cell));
	row_matcher		s = {.selection = selection,.selected = selected,.versions_deleted = all};

	cells->failed |= stored->failed;
	for (size_t i = 0; i < n && out != NULL; i++)
	{
		const rc_cell *cell = all[i].cell;

		RC_ASSERT(s.nversions_deleted <= i);
		RC_ASSERT(i == 0 || rc_bytes_compare(all[i - 1].cell->qualifier, cell->qualifier) <= 0);
		if (i == 0 || !rc_bytes_equal(cell->qualifier, all[i - 1].cell->qualifier))
			begin_column(&s, cell->qualifier);
		if (cell->type != RC_CELL_PUT && !selection->raw)
			apply_delete_marker(&s, all[i]);
		else if (!s.done && is_in_time_range(&s, cell) && !is_hidden_by_delete_marker(&s, &all[i]) &&
				 count_version_if_visible(&s, cell))
		{
			rc_mob_reference reference = {.cell = RC_COUNT(*cells, rc_cell),.file = all[i].file};

			if (needs_mob_value(selection, all[i].file, cell, &reference.table))
				rc_buf_put(references, &reference, sizeof(reference));
			*out++ = *cell;
			cells->len += sizeof(rc_cell);
		}
	}
	rc_buf_reset(stored);
}
