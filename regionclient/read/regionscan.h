/*
 * regionscan.h
 *		Reads one range of keys by region scanners, region after region.
 */
#ifndef RC_REGIONSCAN_H
#define RC_REGIONSCAN_H

#include "readspec.h"
#include "regionclient/base/retry.h"

typedef struct rc_regionscan rc_regionscan;

/*
 * Creates a scan of one range, whose keys must outlive it.  `limit` is the maximum number of rows, or 0 for all.
 * With `wide` the scan starts with full-size responses, otherwise with small ones.  Statistics are added to *stats.
 * Returns NULL if out of memory.
 */
extern rc_regionscan *rc_regionscan_create(const rc_readspec *spec, const rc_range *range,
										   uint64_t limit, bool wide, rc_scanner_stats *stats);

/* Limits each response to `bytes` instead of fetch_bytes.  Must be called before the scan starts. */
extern void rc_regionscan_limit_answers(rc_regionscan *scan, size_t bytes);

/* Returns the total size of the responses received so far. */
extern size_t rc_regionscan_received(const rc_regionscan *scan);

/*
 * Processes received responses and sends due requests, without blocking.  `ask` permits requesting one more response
 * (see rc_regionscan_can_ask).  Returns RC_AGAIN if a call is in flight or backing off, and RC_OK if not.  An error
 * is to be reported only after the rows already received.
 */
extern rc_status rc_regionscan_advance(rc_regionscan *scan, rc_retry *retry, bool ask, rc_error *err);

/* Returns whether the scan would request another response if permitted. */
extern bool rc_regionscan_can_ask(const rc_regionscan *scan);

/* Gets the next row of the current response, or NULL after its last.  The row is valid until the scan's next call. */
extern rc_status rc_regionscan_row(rc_regionscan *scan, const rc_row **row, rc_error *err);
/* Moves on to the next response.  Returns RC_AGAIN if none has arrived. */
extern rc_status rc_regionscan_turn(rc_regionscan *scan, rc_error *err);

/* Returns whether the scan has anything left to request. */
extern bool rc_regionscan_working(const rc_regionscan *scan);

/* Returns whether a response is being read or is queued. */
extern bool rc_regionscan_has_rows(const rc_regionscan *scan);
/* Returns whether all rows have been returned and no more will arrive. */
extern bool rc_regionscan_ended(const rc_regionscan *scan);

/* Return the bytes of the queued responses, and that number plus the bytes requested, respectively. */
extern size_t rc_regionscan_waiting(const rc_regionscan *scan);
extern size_t rc_regionscan_load(const rc_regionscan *scan);

/* Attributes an error that the caller found in the last row to its source, like errors that the scan finds itself. */
extern void rc_regionscan_blame(rc_regionscan *scan, rc_error *err);

/* Frees the scan without waiting; `cancelled` is as in rc_scanner_close. */
extern void rc_regionscan_close(rc_regionscan *scan, bool cancelled);

#endif							/* RC_REGIONSCAN_H */
