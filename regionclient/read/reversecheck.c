/*
 * reversecheck.c
 *		Verifies a response of a reverse scan, from which a flush on the region server can remove a row.  No I/O.
 *
 * After a flush, an open scanner seeks the new store file to its own position.  If the file has exactly one row before
 * that position, and this row is newer than the scanner's read point, the backward seek fails but leaves the file's
 * scanner on a later row.  The region's scanner then takes its current row for empty, and skips it.  If that happens
 * within a row, it forgets the row's delete markers instead, and returns deleted cells.
 *
 * That takes a write and a whole flush while the scanner is open, so verification has three steps:
 *	- A response is accepted if it was built too quickly for a flush.
 *	- Otherwise a scanner without rows fetches the region's read point.  If that is unchanged, nothing was written.
 *	- Otherwise a forward scanner reads the same key range again, and its rows replace those of the response.  It reads
 *	  the current rows, because a flush may have dropped cells that were visible at the reverse scanner's read point.
 *
 * Upstream (2.6.4): StoreFileScanner.seekToPreviousRowWithoutHint, StoreScanner.reopenAfterFlush,
 * RegionScannerImpl.nextInternal.
 */
#include "reversecheck.h"

#include <string.h>

#include "regionclient/wire/cells.h"

/* A flush writes, closes, renames and opens a file.  This is half of the shortest time seen, on a local disk. */
#define SHORTEST_FLUSH_MS	3

/* Bytes by which a key range may have grown when it is read again.  Beyond that, a new response takes less memory. */
#define MAX_GROWTH	((size_t) 8 * 1024 * 1024)

/* Follows each row in check->reread, so that the rows can be read from the end. */
typedef struct row_trailer
{
	uint32_t	len;			/* size of the row's cells in bytes */
	uint32_t	ncells;
} row_trailer;

/* Returns whether a flush may have damaged the response that opened a scanner. */
static bool
may_be_damaged(const rc_reversecheck *check, const rc_readspec *spec, const rc_scan_answer *response)
{
	uint64_t	value;

	if (rc_scan_answer_metric(response, "RPC_SCAN_PROCESSING_TIME", &value))
		return value >= SHORTEST_FLUSH_MS;

	/* Older servers do not report their time, and none of their metrics shows that deleted cells have passed. */
	return rc_client_now(spec->client) - check->opened >= SHORTEST_FLUSH_MS;
}

/* Advances *block past a row of `ncells` cells, and gets its key.  Returns false if the cells are malformed. */
static bool
skip_row(rc_bytes *block, uint32_t ncells, rc_bytes *key)
{
	rc_cell		cell = {0};

	for (uint32_t i = 0; i < ncells; i++)
		if (!rc_cell_read(block, &cell))
			return false;
	*key = cell.row;
	return true;
}

rc_status
rc_reversecheck_hold(rc_reversecheck *check, const rc_readspec *spec, rc_call *call, const rc_scan_answer *response,
					 rc_error *err)
{
	rc_bytes	block = call->response.cells;
	rc_bytes	key = {0};

	/* only the response that opens a scanner has its read point */
	if (response->has_read_point)
		check->read_point = response->read_point;
	/* a scanner without a row yet stays open, and its first response with rows is verified from the start */
	if (response->nresults == 0 && response->more_in_region)
		return RC_OK;
	if (check->read_point == 0 || (response->has_read_point && !may_be_damaged(check, spec, response)))
	{
		check->has_discarded = false;
		return RC_OK;
	}
	for (size_t i = 0; i < response->nresults; i++)
		if (!skip_row(&block, response->cells[i], &key))
			return rc_error_set(err, RC_PROTOCOL, "malformed response to Scan");
	check->held = call;
	check->last_key = response->more_in_region || !response->more_results ? key : rc_bytes_of(NULL, 0);
	check->is_rereading = false;
	rc_buf_init(&check->reread, &spec->client->host);
	check->nrows = 0;
	return RC_OK;
}

void
rc_reversecheck_request(const rc_reversecheck *check, const rc_range *range, Htable__Wire__ScanRequest *request)
{
	Htable__Wire__Scan *scan = request->scan;

	scan->reversed = false;
	scan->stop_row = scan->start_row;
	scan->include_stop_row = scan->has_start_row && scan->include_start_row;
	scan->has_start_row = true;
	scan->start_row = rc_binary_data(check->last_key.len > 0 ? check->last_key : range->start);
	scan->include_start_row = check->last_key.len > 0 || range->start.len == 0 || range->start_inclusive;
	if (check->is_rereading)
		return;
	scan->read_type = HTABLE__WIRE__SCAN__READ_TYPE__PREAD;
	request->number_of_rows = 0;
	request->has_close_scanner = request->close_scanner = true;
}

/* Appends the rows of a forward scanner's response to check->reread.  Returns false if they are malformed. */
static bool
copy_rows(rc_reversecheck *check, const rc_scan_answer *response, rc_bytes block)
{
	for (size_t i = 0; i < response->nresults; i++)
	{
		rc_bytes	from = block;
		rc_bytes	key;
		row_trailer trailer;

		if (!skip_row(&block, response->cells[i], &key))
			return false;
		trailer = (row_trailer) {(uint32_t) (from.len - block.len), response->cells[i]};
		rc_buf_put(&check->reread, from.data, trailer.len);
		rc_buf_put(&check->reread, &trailer, sizeof(trailer));
		check->nrows++;
	}
	return true;
}

/* The range can have grown without limit, for example while a cursor was idle. */
static bool
has_grown_too_much(const rc_reversecheck *check)
{
	size_t		allowed = rc_min(MAX_GROWTH, check->held->client->config.max_response_size);

	return check->reread.len > check->held->size + allowed + check->nrows * sizeof(row_trailer);
}

rc_reverse_verdict
rc_reversecheck_judge(rc_reversecheck *check, const rc_scan_answer *response, rc_bytes block)
{
	if (!check->is_rereading)
	{
		check->is_rereading = response->read_point != check->read_point;
		return check->is_rereading ? RC_REVERSE_OPEN : RC_REVERSE_ACCEPT;
	}
	if (!copy_rows(check, response, block) || has_grown_too_much(check))
		return RC_REVERSE_REPEAT;
	if (!response->more_in_region)
		return RC_REVERSE_ACCEPT;
	return response->more_results ? RC_REVERSE_NEXT : RC_REVERSE_REPEAT;
}

/* Gives the held call the forward scanner's rows, in descending order.  Returns false if out of memory. */
static bool
replace_rows(rc_reversecheck *check, rc_scan_answer *response)
{
	rc_call    *call = check->held;
	size_t		end = check->reread.len;
	size_t		len = 0;
	rc_chunk	chunk;

	if (check->reread.failed || !RC_ARRAY_RESERVE(response->host, response->cells, response->cap, check->nrows) ||
		!rc_client_chunk_take(call->client, end, end, &chunk))
		return false;
	for (response->nresults = 0; end > 0; response->nresults++)
	{
		row_trailer trailer;

		memcpy(&trailer, check->reread.data + end - sizeof(trailer), sizeof(trailer));
		end -= sizeof(trailer) + trailer.len;
		memcpy(chunk.data + len, check->reread.data + end, trailer.len);
		len += trailer.len;
		response->cells[response->nresults] = trailer.ncells;
	}
	rc_client_chunk_give(call->client, &call->chunk);
	call->chunk = chunk;
	call->response = (rc_response) {.cells = rc_bytes_of(chunk.data, len)};
	response->cursor = rc_bytes_of(NULL, 0);
	response->partial = false;
	return true;
}

rc_status
rc_reversecheck_accept(rc_reversecheck *check, rc_scan_answer *response, rc_error *err)
{
	const rc_response *held = &check->held->response;
	rc_status	status = rc_scan_answer_parse(response, held->message, held->cells.len, err);

	if (status != RC_OK)
		return status;
	if (check->is_rereading && !replace_rows(check, response))
		return rc_no_memory(err);
	rc_buf_free(&check->reread);
	check->held = NULL;
	check->has_discarded = false;
	return RC_OK;
}

void
rc_reversecheck_discard(rc_reversecheck *check)
{
	if (check->held == NULL)
		return;
	rc_call_free(check->held);
	rc_buf_free(&check->reread);
	check->held = NULL;
	check->has_discarded = true;
}
