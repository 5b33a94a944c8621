/*
 * budget.c
 *		Keeps a read near its budget of examined rows.  budget.h describes the means.
 */
#include "budget.h"

/* A read requests at most this fraction of its budget at a time, so that unused read-ahead does not exhaust it. */
#define BUDGET_PARTS	8

/* Size of the smallest usual row in a response. */
#define MIN_ROW_BYTES	32

/* Rows that a response may examine under any budget; with fewer, the RPC would cost more than its rows. */
#define MIN_RESPONSE_ROWS	2048

/* Rows that a new scanner passes at most before its first heartbeat. */
#define ROWS_BEFORE_HEARTBEAT	(4 * RC_BLOCK_BYTES / MIN_ROW_BYTES)

/* Returns the rows that the read may have requested at a time. */
static size_t
rows_in_flight(const rc_readspec *spec)
{
	int64_t		rows = spec->charge(0) / BUDGET_PARTS;

	return rows < MIN_RESPONSE_ROWS ? MIN_RESPONSE_ROWS : rc_min((size_t) rows, INT32_MAX / MIN_ROW_BYTES);
}

void
rc_budget_fit(rc_readspec *spec, const rc_read *read)
{
	size_t		bytes;

	if (read->charge == NULL || spec->selection != NULL)
		return;
	spec->charge = read->charge;
	bytes = rows_in_flight(spec) * MIN_ROW_BYTES;
	spec->scan_window = bytes > spec->fetch_bytes ? rc_min(spec->scan_window, bytes) : 0;
	spec->fetch_bytes = rc_min(spec->fetch_bytes, bytes);
	spec->reopens = read->may_reopen && spec->ncolumns == 1 && !spec->reversed && !spec->meta;
	if (read->has_samples)
		spec->sampled_rows = (uint32_t) (spec->fetch_bytes / MIN_ROW_BYTES / RC_SAMPLE_RATIO + 1);
}

int
rc_budget_scanners(const rc_readspec *spec, int wanted)
{
	if (spec->charge == NULL)
		return wanted;
	return (int) rc_min((size_t) wanted, rows_in_flight(spec) / ROWS_BEFORE_HEARTBEAT + 1);
}
