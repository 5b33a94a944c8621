/*
 * keylist.h
 *		Reads lists of keys, and of small ranges.
 */
#ifndef RC_GET_H
#define RC_GET_H

#include "readspec.h"

typedef struct rc_getrun rc_getrun;

/*
 * Returns how many consecutive ranges, starting at index `at` in read order, one rc_getrun can read together. Returns 0
 * if the range at `at` must be read by itself.
 */
extern size_t rc_getrun_reach(const rc_readspec *spec, size_t at);

/*
 * Creates a reader for n ascending, disjoint and bounded ranges, which must outlive it.  They are read last to first
 * if spec->reversed.  `limit` is the maximum number of rows, or 0 for all.  Statistics are added to *stats.  Returns
 * NULL if out of memory.
 */
extern rc_getrun *rc_getrun_create(const rc_readspec *spec, const rc_range *ranges, size_t n,
								   uint64_t limit, rc_scanner_stats *stats);

/* Gets the next row, like rc_series_step. */
extern rc_status rc_getrun_step(rc_getrun *run, bool fresh, const rc_row **row, rc_error *err);

/* Closes the run.  Outstanding Get responses are discarded; scans end as in rc_scanner_close. */
extern void rc_getrun_close(rc_getrun *run, bool cancelled);

#endif							/* RC_GET_H */
