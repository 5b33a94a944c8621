/*
 * merge.c
 *		What the files of a family have of a row -> the cells that a read sees.
 *
 * In HBase's order a marker comes before all that it hides; those of a whole family have an
 * empty qualifier.  Versions are counted after deletes, and inside the time range.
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

/* How far a row has been gone through. */
typedef struct sight
{
	const rc_selection *selection;
	const rc_selected *selected;
	const rc_cell *family_deleted;	/* the newest such marker; NULL: none */
	stored_cell *versions_deleted;	/* of the family, newest first, in place of cells that are passed */
	size_t		nversions_deleted;
	size_t		wanted;			/* columns of the selection that are passed */

	/* of the column */
	bool		done;
	const rc_cell *version_deleted;
	const rc_cell *shown;		/* last */
	int32_t		count;
} sight;

static int
compare_times(const void *a, const void *b)
{
	return DESCENDING((int64_t) ((const stored_cell *) a)->cell->timestamp, (int64_t) ((const stored_cell *) b)->cell->timestamp);
}

/* Of cells with the same key the one comes first that was written last. */
static int
compare_stored(const void *a, const void *b)
{
	const stored_cell *x = a;
	const stored_cell *y = b;
	int			cmp;

	if ((cmp = rc_bytes_compare(x->cell->qualifier, y->cell->qualifier)) != 0 || (cmp = compare_times(a, b)) != 0 ||
		(cmp = DESCENDING(x->cell->type, y->cell->type)) != 0 ||
		(cmp = DESCENDING(rc_cursor_sequence(x->file, x->cell), rc_cursor_sequence(y->file, y->cell))) != 0 ||
		(cmp = DESCENDING(x->file->facts.sequence, y->file->facts.sequence)) != 0 || (cmp = DESCENDING(y->file->facts.size, x->file->facts.size)) != 0 ||
		(cmp = DESCENDING(x->file->facts.written_for_bulk, y->file->facts.written_for_bulk)) != 0)
		return cmp;
	return rc_bytes_compare(y->file->listed->name, x->file->listed->name);
}

/* Both are in order, and are merged from their ends. */
void
rc_merge_add(rc_buf *stored, const rc_hfile *file)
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

		for (; have > 0 && compare_stored(&all[have - 1], &last) > 0; have--)
			all[have + more - 1] = all[have - 1];
		all[have + more - 1] = last;
	}
}

static void
begin_column(sight *s, rc_bytes qualifier)
{
	int			cmp = 0;

	while (s->wanted < s->selected->ncolumns && (cmp = rc_bytes_compare(s->selected->columns[s->wanted].qualifier, qualifier)) < 0)
		s->wanted++;
	s->done = s->selected->ncolumns > 0 && (s->wanted == s->selected->ncolumns || cmp != 0);
	s->version_deleted = s->shown = NULL;
	s->count = 0;
}

static bool
is_too_new(const sight *s, const rc_cell *cell)
{
	return (int64_t) cell->timestamp >= s->selection->time_to && s->selection->time_to != INT64_MAX;
}

static void
heed_marker(sight *s, stored_cell marker)
{
	if (s->selected->keeps_deleted && is_too_new(s, marker.cell))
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
is_deleted(const sight *s, const stored_cell *put)
{
	return (s->family_deleted != NULL && put->cell->timestamp <= s->family_deleted->timestamp) ||
		(s->version_deleted != NULL && put->cell->timestamp == s->version_deleted->timestamp) ||
		bsearch(put, s->versions_deleted, s->nversions_deleted, sizeof(stored_cell), compare_times) != NULL;
}

/* Is it among the versions that are wanted and alive? */
static bool
count_version(sight *s, const rc_cell *cell)
{
	int32_t		least = s->selected->family->min_versions;
	bool		expired = (int64_t) cell->timestamp < s->selected->alive_from;

	if (s->shown != NULL && s->shown->timestamp == cell->timestamp && s->shown->type == cell->type)
		return false;
	s->count += cell->type == RC_CELL_PUT;
	s->shown = cell;
	s->done = s->count > s->selected->max_versions || (expired && s->count >= least);
	/* of a column that is asked for by name HBase shows the first version that has expired, too */
	return s->count <= s->selected->max_versions && (!expired || s->count <= least || (least > 0 && s->selected->ncolumns > 0));
}

void
rc_merge_show(rc_buf *stored, const rc_selection *selection, const rc_selected *selected, rc_buf *cells, rc_buf *references)
{
	stored_cell *all = RC_ITEMS(*stored, stored_cell);
	size_t		n = RC_COUNT(*stored, stored_cell);
	rc_cell    *out = (rc_cell *) rc_buf_reserve(cells, n * sizeof(rc_cell));
	sight		s = {.selection = selection,.selected = selected,.versions_deleted = all};

	cells->failed |= stored->failed;
	for (size_t i = 0; i < n && out != NULL; i++)
	{
		const rc_cell *cell = all[i].cell;

		if (i == 0 || !rc_bytes_equal(cell->qualifier, all[i - 1].cell->qualifier))
			begin_column(&s, cell->qualifier);
		if (cell->type != RC_CELL_PUT && !selection->raw)
			heed_marker(&s, all[i]);
		else if (!s.done && (int64_t) cell->timestamp >= selection->time_from && !is_too_new(&s, cell) &&
				 !is_deleted(&s, &all[i]) && count_version(&s, cell))
		{
			rc_mob_reference reference = {.cell = RC_COUNT(*cells, rc_cell),.file = all[i].file};

			/* A major compaction of older releases gives delete markers the tag of a reference, but no value. */
			if (all[i].file->has_references && !selection->references && cell->type == RC_CELL_PUT &&
				rc_cursor_is_reference(cell, &reference.table) &&
				(selection->uses_value == NULL || selection->uses_value(selection->uses_value_ctx, cell)))
				rc_buf_put(references, &reference, sizeof(reference));
			*out++ = *cell;
			cells->len += sizeof(rc_cell);
		}
	}
	rc_buf_reset(stored);
}
