/*
 * overlap.h
 *		Reads ranges of keys with several regions in flight.
 */
#ifndef RC_OVERLAP_H
#define RC_OVERLAP_H

#include "readspec.h"

typedef struct rc_overlap rc_overlap;

/*
 * Creates a reader that scans several regions concurrently.  `feed` supplies the ranges in read order, and returns
 * false after the last.  Their keys must outlive the reader.  `limit` is the maximum number of rows, or 0 for all.
 * Statistics are added to *stats.  Returns NULL if out of memory.
 */
extern rc_overlap *rc_overlap_create(const rc_readspec *spec,
									 bool (*feed) (void *ctx, rc_range *range), void *feed_ctx,
									 uint64_t limit, rc_scanner_stats *stats);

/*
 * Returns RC_OK with the next row (NULL at the end), RC_AGAIN, or an error.  The row is valid until the next step.
 * `fresh` marks a new public call, whose timeout starts at the first send or wait.
 */
extern rc_status rc_overlap_step(rc_overlap *overlap, bool fresh, const rc_row **row, rc_error *err);

/* Returns 0 while rows come in order, and from then on the number of the last row's lane.  NULL is allowed. */
extern uint32_t rc_overlap_stretch(const rc_overlap *overlap);

/* Frees the reader without waiting; `cancelled` is as in rc_scanner_close. NULL is allowed. */
extern void rc_overlap_close(rc_overlap *overlap, bool cancelled);

#endif							/* RC_OVERLAP_H */
