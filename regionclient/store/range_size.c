/*
 * range_size.c
 *		Estimates the size of a key range and the distribution of its keys, from the cell counts and indexes of files.
 *
 * The cells of a file are assumed to be spread evenly over its bytes.
 */
#include "store.h"

#include <math.h>

/* Assumed bytes per cell in a file that cannot be read. */
#define ASSUMED_CELL_BYTES	64

/* The blocks of one file that overlap a key range. */
typedef struct blocks_in_range
{
	uint64_t	from;
	double		bytes;
	double		cells;
} blocks_in_range;

static rc_status
find_blocks_in_range(rc_hfile *file, const rc_range *range, blocks_in_range *found, rc_error *err)
{
	rc_index_entry first;
	rc_index_entry last;
	rc_status	status;

	*found = (blocks_in_range) {.cells = 0};
	if (file->facts.last_row.len == 0 || rc_bytes_compare(file->facts.last_row, range->start) < 0)
		return RC_OK;
	if (rc_index_find_block_of_row(file, range->start, &first, err) != RC_OK)
		return err->status;
	if (range->stop.len > 0)
		status = rc_index_find_block_of_row(file, range->stop, &last, err);
	else
		status = rc_index_find_block_at_offset(file, file->facts.data_end, &last, err);
	if (status != RC_OK)
		return err->status;
	found->from = first.offset;
	found->bytes = (double) last.offset + last.size - (double) first.offset;
	if (found->bytes > 0)
		found->cells = (double) file->facts.ncells * found->bytes / (double) file->facts.data_end;
	return RC_OK;
}

/* Stores `key` in the buffer, unless the buffer contains a greater key. */
static void
keep_greater_key(rc_buf *sample_key, rc_bytes key)
{
	if (rc_bytes_compare(key, rc_buf_bytes(sample_key)) <= 0)
		return;
	sample_key->len = 0;
	rc_buf_put(sample_key, key.data, key.len);
}

/*
 * Sums the files' cells and bytes in the range.  Stops at cell number `cell`, and stores its block's key in
 * snapshot->sample_key.
 */
static rc_status
sum_file_sizes_in_range(rc_hfile *files, const rc_range *range, double cell, rc_size_estimate *sum, rc_error *err)
{
	for (rc_hfile *file = files; file != NULL; file = file->next)
	{
		rc_index_entry entry;
		blocks_in_range e;
		double		part;

		if (find_blocks_in_range(file, range, &e, err) != RC_OK)
			return err->status;
		if (cell < sum->cells + e.cells)
		{
			part = (cell - sum->cells) / e.cells;
			if (rc_index_find_block_at_offset(file, e.from + (uint64_t) (part * e.bytes), &entry, err) != RC_OK)
				return err->status;
			file->snapshot->sample_key.len = 0;
			keep_greater_key(&file->snapshot->sample_key, entry.row);
			break;
		}
		keep_greater_key(&file->snapshot->sample_key, file->facts.last_row);
		sum->cells += e.cells;
		sum->bytes += e.cells * file->facts.cell_bytes;
	}
	return RC_OK;
}

static rc_status
estimate_range_size(rc_snapshot *snapshot, const rc_read *read, double cell, rc_size_estimate *sum, rc_error *err)
{
	rc_scanner_stats ignored = {0};
	rc_total_and_opened_bytes coverage = {0, 0};
	rc_selection *selection;
	rc_hfile   *files = NULL;
	rc_status	status = rc_selection_make(snapshot, read, &selection, err);
	double		scale;

	*sum = (rc_size_estimate) {0, 0, false};
	rc_buf_reset(&snapshot->sample_key);
	if (status == RC_OK)
		status = rc_selection_open_files(selection, rc_snapshot_find(snapshot, read->ranges->start), &ignored,
										 &files, &coverage, err);
	scale = coverage.seen > 0 ? coverage.all / coverage.seen : 1;
	if (status == RC_OK)
		status = sum_file_sizes_in_range(files, read->ranges, cell / scale, sum, err);
	if (rc_snapshot_ignore_if_estimating(snapshot, status))
	{
		status = RC_OK;
		coverage.seen = 0;
	}
	if (coverage.seen > 0)
		*sum = (rc_size_estimate) {sum->cells * scale, sum->bytes * scale, coverage.seen < coverage.all};
	else
		*sum = (rc_size_estimate) {coverage.all / ASSUMED_CELL_BYTES, coverage.all, coverage.all > 0};
	for (rc_hfile *file; status == RC_INTERRUPTED && (file = files) != NULL; rc_hfile_release_for_resume(file))
		files = file->next;
	rc_selection_release_files(&files);
	snapshot->host->free(snapshot->host->ctx, selection);
	if (status == RC_OK && snapshot->sample_key.failed)
		return rc_no_memory(err);
	return status;
}

void
rc_snapshot_prefetch(rc_snapshot *snapshot, const rc_read *read)
{
	rc_selection *selection;
	rc_error	ignored;

	if (!snapshot->remote || rc_selection_make(snapshot, read, &selection, &ignored) != RC_OK)
		return;
	rc_selection_prefetch_files(selection, rc_snapshot_find(snapshot, read->ranges->start), false);
	snapshot->host->free(snapshot->host->ctx, selection);
}

rc_status
rc_snapshot_estimate_size(rc_snapshot *snapshot, const rc_read *read, rc_size_estimate *weight, rc_error *err)
{
	return estimate_range_size(snapshot, read, INFINITY, weight, err);
}

rc_status
rc_snapshot_row_key_near_nth_cell(rc_snapshot *snapshot, const rc_read *read, double cell_number,
								  rc_bytes *key, rc_error *err)
{
	rc_size_estimate	ignored;
	rc_status	status = estimate_range_size(snapshot, read, cell_number, &ignored, err);

	*key = rc_buf_bytes(&snapshot->sample_key);
	return status;
}
