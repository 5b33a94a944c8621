/*
 * reversecheck.c
 *		Verifies a response of a reverse scan, from which a flush on the region server can remove a row.  No I/O.
 *
 * After a flush, an open scanner seeks the new store file to its own position.  If the file has exactly one row before
 * that position, and this row is newer than the scanner's read point, the backward seek fails but leaves the file's
 * scanner on a later row.  The region's scanner then takes its current row for empty, and skips it.
 *
 * That takes a write and a whole flush while the scanner is open, so verification has three steps:
 *	- A response is accepted if the server's metrics or its speed rule a flush or a skipped row out.
 *	- Otherwise a scanner without rows fetches the region's read point.  If that is unchanged, nothing was written.
 *	- Otherwise a forward scanner reads the same rows at the reverse scanner's read point, and must find as many cells.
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

/* Returns whether a flush may have damaged the response that opened a scanner `elapsed` ms after it was requested. */
static bool
may_be_damaged(const rc_readspec *spec, rc_bytes message, int64_t elapsed)
{
	uint64_t	value;

	if (find_metric(message, "RPC_SCAN_PROCESSING_TIME", &value))
		return value >= SHORTEST_FLUSH_MS;

	/*
	 * Older servers do not report their time, and `elapsed` includes the network's.  They count a skipped row as
	 * filtered, but not one that loses only some of its families.
	 */
	return elapsed >= SHORTEST_FLUSH_MS &&
		(spec->ncolumns != 1 || (find_metric(message, "ROWS_FILTERED", &value) && value > 0));
}

static int64_t
count_cells(const rc_scan_answer *response)
{
	int64_t		cells = 0;

	for (size_t i = 0; i < response->nresults; i++)
		cells += response->cells[i];
	return cells;
}

/* Returns the row key of the last well-formed cell.  Malformed cells are reported when the rows are read. */
static rc_bytes
last_row_key(rc_bytes block)
{
	rc_bytes	key = rc_bytes_of(NULL, 0);
	rc_cell		cell;

	while (rc_cell_read(&block, &cell))
		key = cell.row;
	return key;
}

bool
rc_reversecheck_hold(rc_reversecheck *check, const rc_readspec *spec, rc_call *call, const rc_scan_answer *response)
{
	int64_t		elapsed = rc_client_now(spec->client) - call->sent;

	/* only the response that opens a scanner has its read point */
	if (response->has_read_point)
		check->read_point = response->read_point;
	/* a scanner without a row yet stays open, and its first response with rows is verified from the start */
	if (response->nresults == 0 && response->more_in_region)
		return false;
	if (check->read_point == 0 || (response->has_read_point && !may_be_damaged(spec, call->response.message, elapsed)))
	{
		check->repeated = false;
		return false;
	}
	check->held = call;
	check->last_key = rc_bytes_of(NULL, 0);
	if (response->more_in_region || !response->more_results)
		check->last_key = last_row_key(call->response.cells);
	check->counting = false;
	check->missing = -count_cells(response);
	return true;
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
	scan->has_mvcc_read_point = check->counting;
	scan->mvcc_read_point = check->read_point;
	if (check->counting)
		return;
	scan->read_type = HTABLE__WIRE__SCAN__READ_TYPE__PREAD;
	request->number_of_rows = 0;
	request->has_close_scanner = request->close_scanner = true;
}

rc_reverse_verdict
rc_reversecheck_judge(rc_reversecheck *check, const rc_scan_answer *response)
{
	if (check->counting)
	{
		check->missing += count_cells(response);
		if (response->more_results && response->more_in_region)
			return RC_REVERSE_NEXT;

		/* Cells that expire between the two scans are a surplus every time, so a surplus causes only one repetition. */
		if (check->missing > 0 || (check->missing < 0 && !check->repeated))
		{
			check->repeated = true;
			return RC_REVERSE_REPEAT;
		}
	}
	else if (response->read_point != check->read_point)
	{
		check->counting = true;
		return RC_REVERSE_OPEN;
	}
	check->repeated = false;
	return RC_REVERSE_ACCEPT;
}

rc_call *
rc_reversecheck_release(rc_reversecheck *check)
{
	rc_call    *held = check->held;

	check->held = NULL;
	return held;
}
