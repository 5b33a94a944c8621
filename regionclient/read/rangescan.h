/*
 * rangescan.h
 *		Reads many key ranges with one scan, whose filter selects their rows.
 */
#ifndef RC_RANGESCAN_H
#define RC_RANGESCAN_H

#include "readspec.h"
#include "regionclient/base/retry.h"

typedef struct rc_rangescan rc_rangescan;

/*
 * Creates a scan of n ascending, disjoint and bounded ranges, which must outlive it.  They are read last to first if
 * spec->reversed.  They should lie in one region; otherwise the scan continues in the next.  `limit` is the maximum
 * number of rows, or 0 for all.  Statistics are added to *stats.  Returns NULL if out of memory.
 */
extern rc_rangescan *rc_rangescan_create(const rc_readspec *spec, const rc_range *ranges, size_t n,
										 uint64_t limit, rc_scanner_stats *stats);

/* Returns RC_OK with the next row (NULL at the end), RC_AGAIN, or an error.  The row is valid until the next step. */
extern rc_status rc_rangescan_step(rc_rangescan *scan, rc_retry *retry,
								   const rc_row **row, rc_error *err);

/* Closes the scan; see rc_scanner_close. */
extern void rc_rangescan_close(rc_rangescan *scan, bool cancelled);

#endif							/* RC_RANGESCAN_H */
