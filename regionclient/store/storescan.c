/*
 * storescan.c
 *		Scans key ranges of a snapshot, region by region, with a cursor in each file.
 *
 * Most rows are in a single file and have one Put for each column; they are returned without merging.  A range that
 * follows the previous one continues from the cursors' current positions.
 *
 * A wait for remote bytes may be interrupted in the middle of a row.  The scan then seeks that row again.
 */
#include "store.h"

/* Blocks read before control returns to the host, even if they yielded no row. */
#define MAX_BLOCKS_BETWEEN_YIELDS	16

/*
 * A merge of salted keys has a scan for each bucket, and each cursor pins a block.  While the other scans have
 * FILES_IN_USE_TO_BUFFER_ROWS files in use, a scan copies rows up to its share of MAX_QUEUED_BYTES, and
 * releases its files.
 */
#define FILES_IN_USE_TO_BUFFER_ROWS	256
#define MAX_QUEUED_BYTES			((size_t) 32 * 1024 * 1024)

/* Bytes of rows in a scan's first queue, if the caller may need only the first rows. */
#define INITIAL_ROW_QUEUE_MAX_BYTES	((size_t) 8 * 1024)

struct rc_storescan
{
	const rc_selection *selection;
	rc_scanner_stats *stats;
	uint64_t	blocks;			/* stats->blocks when control last returned to the host */
	rc_range	range;			/* remainder of the range */
	rc_range	part;			/* part of `range` in the current region */
	bool		positioned;		/* the cursors are positioned in `part` */
	bool		is_last;		/* the range ends in the current region */
	bool		onward;			/* no cursor has passed the start of the range */
	size_t		region;			/* index of the region of `files`, or SIZE_MAX */
	bool		eager;			/* The rest of the range will probably be read. */
	rc_hfile   *files;
	size_t		nfiles;
	rc_buf		stored;
	rc_buf		cells;
	rc_buf		references;
	rc_mob_reader mob;
	rc_row		row;
	rc_buf		resume;			/* storage for range.start when the scan must seek again */
	rc_row_queue queue;
	bool		filling;		/* Rows are being added to the queue. */
	bool		has_queued;
};

rc_storescan *
rc_storescan_create(const rc_selection *selection, rc_scanner_stats *stats)
{
	const rc_host *host = selection->snapshot->host;
	rc_storescan *scan = host->alloc(host->ctx, sizeof(rc_storescan));
	rc_buf		empty = {.host = host};

	if (scan == NULL)
		return NULL;
	*scan = (rc_storescan) {
		.selection = selection,.stats = stats,.positioned = true,.is_last = true,.region = SIZE_MAX,
		.stored = empty,.cells = empty,
		.references = empty,.resume = empty,.mob = {selection->snapshot, stats, NULL, empty},.queue.host = host
	};
	selection->snapshot->scans++;
	return scan;
}

static void
leave_region(rc_storescan *scan)
{
	rc_selection_release_files(&scan->files);
	scan->region = SIZE_MAX;
	scan->nfiles = 0;
}

void
rc_storescan_rest(rc_storescan *scan)
{
	rc_snapshot *snapshot = scan->selection->snapshot;

	leave_region(scan);
	rc_mob_close(&scan->mob);
	if (snapshot->scans > 1)
		return;
	rc_hfile_drop_prefetched(snapshot);
	rc_ahead_free_spare_buffer(snapshot);
}

void
rc_storescan_close(rc_storescan *scan)
{
	rc_snapshot *snapshot;

	if (scan == NULL)
		return;
	snapshot = scan->selection->snapshot;
	rc_storescan_rest(scan);
	while (rc_row_queue_next(&scan->queue) != NULL)
		;
	snapshot->scans--;
	rc_buf_free(&scan->stored);
	rc_buf_free(&scan->cells);
	rc_buf_free(&scan->references);
	rc_buf_free(&scan->resume);
	snapshot->host->free(snapshot->host->ctx, scan);
}

static inline bool
range_ends_before_key(const rc_range *range, rc_bytes key)
{
	return range->stop.len > 0 && rc_bytes_compare(range->stop, key) < (range->stop_inclusive ? 0 : 1);
}

void
rc_storescan_begin(rc_storescan *scan, const rc_range *range)
{
	scan->onward = range_ends_before_key(&scan->range, range->start);
	scan->range = *range;
	scan->positioned = false;
	scan->eager = scan->selection->whole;
}

/* Makes the rest of the range begin at a key. */
static rc_status
restart_range_at_key(rc_storescan *scan, rc_bytes key, bool inclusive, rc_error *err)
{
	scan->resume.len = 0;
	rc_buf_put(&scan->resume, key.data, key.len);
	scan->range.start = rc_buf_bytes(&scan->resume);
	scan->range.start_inclusive = inclusive;
	scan->positioned = scan->onward = false;
	return scan->resume.failed ? rc_no_memory(err) : RC_OK;
}

/* Prefetches the start of the next regions.  Concurrent scans of one snapshot skip this, to save memory. */
static void
prefetch_next_regions(rc_storescan *scan)
{
	rc_snapshot *snapshot = scan->selection->snapshot;
	uint64_t	bytes = 0;

	if (!snapshot->remote || !scan->eager || snapshot->scans > 1)
		return;
	for (size_t region = scan->region + 1;
		 region < snapshot->manifest->info.nregions && region <= scan->region + RC_MAX_PREFETCHED_FILES; region++)
	{
		const rc_range *bounds = rc_snapshot_region(snapshot, region);

		if (bytes >= RC_MAX_PREFETCHED_BYTES / 2 || !rc_ahead_within_budget(snapshot) ||
			range_ends_before_key(&scan->range, bounds->start))
			break;
		bytes += rc_selection_prefetch_files(scan->selection, region, scan->range.stop.len == 0 ||
											 (bounds->stop.len > 0 &&
											  rc_bytes_compare(bounds->stop, scan->range.stop) <= 0));
	}
}

static rc_status
enter_region(rc_storescan *scan, size_t region, rc_error *err)
{
	rc_total_and_opened_bytes ignored;

	leave_region(scan);
	if (rc_selection_open_files(scan->selection, region, scan->stats, &scan->files, &ignored, err) != RC_OK)
		return err->status;
	for (const rc_hfile *file = scan->files; file != NULL; file = file->next)
		scan->nfiles++;
	scan->region = region;
	scan->stats->regions++;
	return RC_OK;
}

/* Positions the cursors at the start of the range, in the region that contains it. */
static rc_status
seek_range_start(rc_storescan *scan, rc_error *err)
{
	const rc_snapshot *snapshot = scan->selection->snapshot;
	size_t		region = rc_snapshot_find(snapshot, scan->range.start);
	const rc_range *bounds = rc_snapshot_region(snapshot, region);
	bool		onward = scan->onward && region == scan->region;
	rc_status	status = RC_OK;

	scan->is_last = bounds->stop.len == 0 || range_ends_before_key(&scan->range, bounds->stop);
	scan->part = scan->range;
	if (!scan->is_last)
		scan->part = (rc_range) {scan->range.start, bounds->stop, scan->range.start_inclusive, false};
	scan->onward = false;
	if (region != scan->region)
		status = enter_region(scan, region, err);
	for (rc_hfile *file = scan->files; file != NULL && status == RC_OK; file = file->next)
		status = rc_cursor_prepare_seek(file, &scan->part, onward, scan->eager, err);
	if (status == RC_OK && !scan->is_last)
		prefetch_next_regions(scan);
	for (rc_hfile *file = scan->files; file != NULL && status == RC_OK; file = file->next)
		status = rc_cursor_seek(file, &scan->part, err);
	scan->positioned = status == RC_OK;
	return status;
}

/* Returns the first file with the lowest row key, or NULL if none has rows.  *alone: no other file has that key. */
static inline rc_hfile *
find_file_with_lowest_key(rc_hfile *files, bool *alone)
{
	rc_hfile   *least = NULL;

	for (rc_hfile *file = files; file != NULL; file = file->next)
	{
		int			cmp;

		if (file->key.len == 0)
			continue;
		cmp = least == NULL ? -1 : rc_bytes_compare(file->key, least->key);
		if (cmp < 0)
			least = file;
		if (cmp <= 0)
			*alone = cmp < 0;
	}
	return least;
}

static rc_status
read_file_row(rc_storescan *scan, rc_hfile *file, rc_error *err)
{
	rc_status	status = rc_cursor_read_row(file, err);

	scan->stats->cells += file->ncells_read;
	return status;
}

/* Merges the current row of `first` with the cells that the other files have of the same row. */
static rc_status
merge_row_from_all_files(rc_storescan *scan, rc_hfile *first, rc_error *err)
{
	rc_buf_reset(&scan->cells);
	rc_buf_reset(&scan->stored);
	rc_buf_reset(&scan->references);
	rc_merge_add_file_row(&scan->stored, first);
	for (rc_hfile *file = first; file != NULL; file = file->next)
	{
		if (rc_bytes_equal(file->key, scan->row.key))
		{
			if (read_file_row(scan, file, err) != RC_OK)
				return err->status;
			rc_merge_add_file_row(&scan->stored, file);
		}
		if (file->next == NULL || file->next->selected != file->selected)
			rc_merge_visible_cells(&scan->stored, scan->selection, file->selected, &scan->cells, &scan->references);
	}
	if (scan->cells.failed || scan->references.failed)
		return rc_no_memory(err);
	if (scan->references.len > 0)
		return rc_mob_resolve(&scan->mob, &scan->references, RC_ITEMS(scan->cells, rc_cell), err);
	return RC_OK;
}

/* Reads the next row into scan->row, which has no cells if none is visible. */
static rc_status
read_row(rc_storescan *scan, rc_hfile *first, bool alone, rc_error *err)
{
	const rc_buf *cells = &first->cells;
	rc_status	status;

	scan->row.key = first->key;
	status = read_file_row(scan, first, err);
	if (status == RC_OK && !(alone && first->is_simple_row && first->all_wanted))
	{
		status = merge_row_from_all_files(scan, first, err);
		cells = &scan->cells;
	}
	scan->row.cells = RC_ITEMS(*cells, rc_cell);
	scan->row.ncells = RC_COUNT(*cells, rc_cell);
	if (status == RC_INTERRUPTED && restart_range_at_key(scan, scan->row.key, true, err) != RC_OK)
		return err->status;
	return status;
}

static inline rc_status
next_row(rc_storescan *scan, const rc_row **row, rc_error *err)
{
	*row = NULL;
	for (scan->row.ncells = 0; scan->row.ncells == 0;)
	{
		bool		alone = true;
		rc_hfile   *first;

		if (scan->stats->blocks - scan->blocks >= MAX_BLOCKS_BETWEEN_YIELDS)
		{
			scan->blocks = scan->stats->blocks;
			rc_storage_poll(scan->selection->snapshot->config.storage);
			return rc_error_set(err, RC_INTERRUPTED, "interrupted");
		}
		if (scan->stats->cells >= scan->selection->most_cells)
			return RC_OK;
		if (!scan->positioned && seek_range_start(scan, err) != RC_OK)
			return err->status;
		first = find_file_with_lowest_key(scan->files, &alone);
		if (first == NULL || range_ends_before_key(&scan->part, first->key))
		{
			if (scan->is_last)
				return RC_OK;
			scan->range.start = scan->part.stop;
			scan->range.start_inclusive = true;
			scan->positioned = false;
			scan->eager = scan->selection->most_cells == UINT64_MAX &&
				(scan->eager || scan->stats->blocks > MAX_BLOCKS_BETWEEN_YIELDS);
		}
		else if (read_row(scan, first, alone, err) != RC_OK)
			return err->status;
	}
	scan->stats->rows++;
	*row = &scan->row;
	return RC_OK;
}

static rc_status
fill_row_queue(rc_storescan *scan, rc_error *err)
{
	const rc_row *row = NULL;
	size_t		max_bytes = MAX_QUEUED_BYTES / scan->selection->snapshot->scans;

	if (!scan->selection->whole && !scan->has_queued && max_bytes > INITIAL_ROW_QUEUE_MAX_BYTES)
		max_bytes = INITIAL_ROW_QUEUE_MAX_BYTES;
	scan->filling = true;
	do
	{
		if (next_row(scan, &row, err) != RC_OK)
			return err->status;
		if (row != NULL && !rc_row_queue_add(&scan->queue, row))
			return rc_no_memory(err);
	} while (row != NULL && scan->queue.bytes < max_bytes);
	scan->filling = false;
	scan->has_queued = true;
	if (row != NULL && restart_range_at_key(scan, row->key, false, err) != RC_OK)
		return err->status;
	rc_storescan_rest(scan);
	return RC_OK;
}

rc_status
rc_storescan_next(rc_storescan *scan, const rc_row **row, rc_error *err)
{
	rc_snapshot *snapshot = scan->selection->snapshot;
	rc_status	status;

	*row = NULL;
	if (scan->queue.given != NULL && (*row = rc_row_queue_next(&scan->queue)) != NULL)
		return RC_OK;
	if (!scan->filling && (snapshot->scans == 1 || snapshot->files_in_use - scan->nfiles < FILES_IN_USE_TO_BUFFER_ROWS))
		status = next_row(scan, row, err);
	else if ((status = fill_row_queue(scan, err)) == RC_OK)
		*row = rc_row_queue_next(&scan->queue);
	if (status == RC_OK || !rc_snapshot_ignore_if_estimating(snapshot, status))
		return status;
	leave_region(scan);
	scan->positioned = scan->is_last = true;
	return RC_OK;
}
