/*
 * storescan.c
 *		The rows of ranges of a snapshot: region by region, with a cursor in each file.
 *
 * Most rows lie in one file, with one Put for each column.  These are handed out as the cursor
 * has them.  A range that lies behind the one before goes on from where the cursors are.
 */
#include "store.h"

/* Blocks after which the host gets control, also if they gave no row. */
#define BLOCKS_AT_A_TIME	16

struct rc_storescan
{
	const rc_selection *selection;
	rc_scanner_stats *stats;
	uint64_t	blocks;			/* ... when the host had control last */
	rc_range	range;			/* what is left of it */
	rc_range	part;			/* ... in the region */
	bool		sought;			/* the cursors are in the part */
	bool		is_last;		/* the range ends with it */
	bool		onward;			/* no cursor has passed the start of the range */
	size_t		region;			/* of the files; SIZE_MAX: none */
	rc_hfile   *files;
	rc_buf		stored;
	rc_buf		cells;
	rc_row		row;
};

rc_storescan *
rc_storescan_create(const rc_selection *selection, rc_scanner_stats *stats)
{
	const rc_host *host = selection->snapshot->host;
	rc_storescan *scan = host->alloc(host->ctx, sizeof(rc_storescan));

	if (scan != NULL)
		*scan = (rc_storescan) {
			.selection = selection,.stats = stats,.sought = true,.is_last = true,.region = SIZE_MAX,.stored.host = host,.cells.host = host
		};
	return scan;
}

void
rc_storescan_close(rc_storescan *scan)
{
	if (scan == NULL)
		return;
	rc_selection_give_back(&scan->files);
	rc_buf_free(&scan->stored);
	rc_buf_free(&scan->cells);
	scan->cells.host->free(scan->cells.host->ctx, scan);
}

static inline bool
ends_before(const rc_range *range, rc_bytes key)
{
	return range->stop.len > 0 && rc_bytes_compare(range->stop, key) < (range->stop_inclusive ? 0 : 1);
}

void
rc_storescan_begin(rc_storescan *scan, const rc_range *range)
{
	scan->onward = ends_before(&scan->range, range->start);
	scan->range = *range;
	scan->sought = false;
}

/* Goes to the start of the range, in the region that has it. */
static rc_status
seek(rc_storescan *scan, rc_error *err)
{
	const rc_snapshot *snapshot = scan->selection->snapshot;
	size_t		region = rc_snapshot_find(snapshot, scan->range.start);
	const rc_range *bounds = rc_snapshot_region(snapshot, region);
	bool		onward = scan->onward && region == scan->region;
	rc_status	status = RC_OK;

	scan->is_last = bounds->stop.len == 0 || ends_before(&scan->range, bounds->stop);
	scan->part = scan->is_last ? scan->range : *bounds;
	scan->sought = true;
	if (region != scan->region)
	{
		rc_selection_give_back(&scan->files);
		scan->region = region;
		scan->stats->regions++;
		status = rc_selection_files(scan->selection, region, scan->stats, &scan->files, err);
	}
	for (rc_hfile *file = scan->files; file != NULL && status == RC_OK; file = file->next)
		status = rc_cursor_seek(file, scan->range.start, scan->range.start_inclusive, onward, err);
	return status;
}

/* The first of the files that have the least key; NULL: none has rows left. */
static inline rc_hfile *
find_least(rc_hfile *files, bool *alone)
{
	rc_hfile   *least = NULL;

	for (rc_hfile *file = files; file != NULL; file = file->next)
	{
		int			cmp = file->key.len == 0 ? 1 : least == NULL ? -1 : rc_bytes_compare(file->key, least->key);

		if (cmp < 0)
			least = file;
		if (cmp <= 0)
			*alone = cmp < 0;
	}
	return least;
}

static rc_status
take(rc_storescan *scan, rc_hfile *file, rc_error *err)
{
	rc_status	status = rc_cursor_take(file, err);

	scan->stats->cells += file->passed;
	return status;
}

/* The row that the first file has taken, with what the others have of it. */
static rc_status
merge_row(rc_storescan *scan, rc_hfile *first, rc_error *err)
{
	rc_buf_reset(&scan->cells);
	rc_merge_add(&scan->stored, first);
	for (rc_hfile *file = first; file != NULL; file = file->next)
	{
		if (rc_bytes_equal(file->key, scan->row.key))
		{
			if (take(scan, file, err) != RC_OK)
				return err->status;
			rc_merge_add(&scan->stored, file);
		}
		if (file->next == NULL || file->next->selected != file->selected)
			rc_merge_show(&scan->stored, scan->selection, file->selected, &scan->cells);
	}
	return scan->cells.failed ? rc_store_no_memory(err) : RC_OK;
}

/* It has no cells where none is seen. */
static rc_status
read_row(rc_storescan *scan, rc_hfile *first, bool alone, rc_error *err)
{
	const rc_buf *cells = &first->cells;
	rc_status	status;

	scan->row.key = first->key;
	status = take(scan, first, err);
	if (status == RC_OK && !(alone && first->simple && first->all_wanted))
	{
		status = merge_row(scan, first, err);
		cells = &scan->cells;
	}
	scan->row.cells = RC_ITEMS(*cells, rc_cell);
	scan->row.ncells = RC_COUNT(*cells, rc_cell);
	return status;
}

rc_status
rc_storescan_next(rc_storescan *scan, const rc_row **row, rc_error *err)
{
	*row = NULL;
	for (scan->row.ncells = 0; scan->row.ncells == 0;)
	{
		bool		alone = true;
		rc_hfile   *first;

		if (scan->stats->blocks - scan->blocks >= BLOCKS_AT_A_TIME)
		{
			scan->blocks = scan->stats->blocks;
			return rc_error_set(err, RC_INTERRUPTED, "interrupted");
		}
		if (scan->stats->cells >= scan->selection->most_cells)
			return RC_OK;
		if (!scan->sought && seek(scan, err) != RC_OK)
			return err->status;
		first = find_least(scan->files, &alone);
		if (first == NULL || ends_before(&scan->part, first->key))
		{
			if (scan->is_last)
				return RC_OK;
			scan->range.start = scan->part.stop;
			scan->range.start_inclusive = true;
			scan->sought = false;
		}
		else if (read_row(scan, first, alone, err) != RC_OK)
			return err->status;
	}
	scan->stats->rows++;
	*row = &scan->row;
	return RC_OK;
}
