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
 *	- A response is accepted if the server's metrics or its speed rule a flush or a skipped row out.
 *	- Otherwise a scanner without rows fetches the region's read point.  If that is unchanged, nothing was written.
 *	- Otherwise a forward scanner reads the same rows at the reverse scanner's read point.  It must find the
 *	  same rows, with the same numbers of cells.
 *
 * Upstream (2.6.4): StoreFileScanner.seekToPreviousRowWithoutHint, StoreScanner.reopenAfterFlush,
 * RegionScannerImpl.nextInternal.
 */
#include "reversecheck.h"

#include "regionclient/wire/cells.h"
#include "regionclient/wire/field.h"

/* A flush writes, closes, renames and opens a file.  This is half of the shortest time seen, on a local disk. */
#define SHORTEST_FLUSH_MS	3

/* Field numbers of ScanResponse, ScanMetrics and NameInt64Pair */
#define RESPONSE_METRICS_FIELD	10
#define METRICS_PAIR_FIELD		1
#define PAIR_NAME_FIELD			1
#define PAIR_VALUE_FIELD		2

/* Gets a counter of ServerSideScanMetrics from a ScanResponse.  Returns false if it has none of this name. */
static bool
find_metric(rc_bytes message, const char *wanted, uint64_t *value)
{
	rc_bytes	metrics;
	rc_bytes	pair;
	rc_bytes	name;
	rc_reader	r;

	if (!rc_field_find_bytes(message, RESPONSE_METRICS_FIELD, &metrics))
		return false;
	rc_reader_init(&r, metrics);
	while (rc_field_next_bytes(&r, METRICS_PAIR_FIELD, &pair))
		if (rc_field_find_bytes(pair, PAIR_NAME_FIELD, &name) && rc_bytes_equal(name, rc_bytes_cstr(wanted)))
			return rc_field_find_varint(pair, PAIR_VALUE_FIELD, value);
	return false;
}

/* Returns whether a flush may have damaged the response that opened a scanner. */
static bool
may_be_damaged(const rc_readspec *spec, const rc_call *call)
{
	uint64_t	value;

	if (find_metric(call->response.message, "RPC_SCAN_PROCESSING_TIME", &value))
		return value >= SHORTEST_FLUSH_MS;

	/*
	 * Older servers do not report their time, and on a distant cluster every round trip is longer than a flush.  They
	 * count a skipped row as filtered, but not one that loses only some of its families.
	 */
	return rc_client_now(spec->client) - call->sent >= SHORTEST_FLUSH_MS &&
		(spec->ncolumns != 1 || (find_metric(call->response.message, "ROWS_FILTERED", &value) && value > 0));
}

/* Reads a row of `ncells` cells from *block.  Returns false if they are malformed. */
static bool
read_row(rc_bytes *block, uint32_t ncells, rc_held_row *row)
{
	rc_cell		cell = {0};

	for (uint32_t i = 0; i < ncells; i++)
		if (!rc_cell_read(block, &cell))
			return false;
	*row = (rc_held_row) {cell.row, ncells};
	return true;
}

rc_status
rc_reversecheck_hold(rc_reversecheck *check, const rc_readspec *spec, rc_call *call, const rc_scan_answer *response,
					 rc_error *err)
{
	rc_bytes	block = call->response.cells;

	/* only the response that opens a scanner has its read point */
	if (response->has_read_point)
		check->read_point = response->read_point;
	/* a scanner without a row yet stays open, and its first response with rows is verified from the start */
	if (response->nresults == 0 && response->more_in_region)
		return RC_OK;
	if (check->read_point == 0 || (response->has_read_point && !may_be_damaged(spec, call)))
	{
		check->repeated = false;
		return RC_OK;
	}
	if (!RC_ARRAY_RESERVE(&spec->client->host, check->rows, check->capacity, response->nresults))
		return rc_no_memory(err);
	for (check->nrows = 0; check->nrows < response->nresults; check->nrows++)
		if (!read_row(&block, response->cells[check->nrows], &check->rows[check->nrows]))
			return rc_error_set(err, RC_PROTOCOL, "malformed response to Scan");
	check->held = call;
	check->last_key = rc_bytes_of(NULL, 0);
	if (check->nrows > 0 && (response->more_in_region || !response->more_results))
		check->last_key = check->rows[check->nrows - 1].key;
	check->comparing = check->has_surplus = false;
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
	scan->has_mvcc_read_point = check->comparing;
	scan->mvcc_read_point = check->read_point;
	if (check->comparing)
		return;
	scan->read_type = HTABLE__WIRE__SCAN__READ_TYPE__PREAD;
	request->number_of_rows = 0;
	request->has_close_scanner = request->close_scanner = true;
}

/* Returns whether the held response has this row of the forward scanner, with at least as many cells. */
static bool
is_held(rc_reversecheck *check, const rc_held_row *row)
{
	while (check->nrows > 0)
	{
		const rc_held_row *held = &check->rows[--check->nrows];
		int			order = rc_bytes_compare(held->key, row->key);

		check->has_surplus |= order < 0 || held->ncells > row->ncells;
		if (order >= 0)
			return order == 0 && held->ncells >= row->ncells;
	}
	return false;
}

rc_reverse_verdict
rc_reversecheck_judge(rc_reversecheck *check, const rc_scan_answer *response, rc_bytes block)
{
	rc_held_row row;
	bool		had_surplus;

	if (!check->comparing && response->read_point != check->read_point)
	{
		check->comparing = true;
		return RC_REVERSE_OPEN;
	}
	for (size_t i = 0; i < response->nresults; i++)
		if (!read_row(&block, response->cells[i], &row) || !is_held(check, &row))
		{
			check->repeated = true;
			return RC_REVERSE_REPEAT;
		}
	if (check->comparing && response->more_results && response->more_in_region)
		return RC_REVERSE_NEXT;
	check->repeated = false;
	if (!check->comparing)
		return RC_REVERSE_ACCEPT;

	/* Cells that expire between the two scans are a surplus too, but in response after response. */
	had_surplus = check->expects_surplus;
	check->expects_surplus = check->has_surplus || check->nrows > 0;
	return check->expects_surplus && !had_surplus ? RC_REVERSE_REPEAT : RC_REVERSE_ACCEPT;
}

size_t
rc_reversecheck_overhead(const rc_reversecheck *check, const rc_call *call)
{
	rc_bytes	metrics;

	if (check->held != NULL && !check->comparing)
		return call->size;
	if (!rc_field_find_bytes(call->response.message, RESPONSE_METRICS_FIELD, &metrics) || metrics.len == 0)
		return 0;
	/* the field's tag and length take up to three bytes */
	return metrics.len + 3;
}

rc_call *
rc_reversecheck_release(rc_reversecheck *check)
{
	rc_call    *held = check->held;

	check->held = NULL;
	return held;
}

void
rc_reversecheck_free(rc_reversecheck *check, rc_client *client)
{
	rc_call_free(check->held);
	rc_client_free(client, check->rows);
}
