/*
 * series.h
 *		Reads ranges of keys one after the other.
 */
#ifndef RC_SERIES_H
#define RC_SERIES_H

#include "readspec.h"

typedef struct rc_series rc_series;

/*
 * Creates a reader for the spec's ranges, up to its limit.  The spec must outlive the reader.  Statistics are added
 * to *stats.  Returns NULL if out of memory.
 */
extern rc_series *rc_series_create(const rc_readspec *spec, rc_scanner_stats *stats);

/*
 * Returns RC_OK with the next row (NULL at the end), RC_AGAIN, RC_INTERRUPTED when reading files, or an error.  The
 * row is valid until the next step.  `fresh` marks a new public call, whose timeout starts at the first send or wait.
 */
extern rc_status rc_series_step(rc_series *series, bool fresh, const rc_row **row, rc_error *err);

/* Works as rc_scanner_stretch. */
extern uint64_t rc_series_stretch(const rc_series *series);

/* Frees the reader without waiting; `cancelled` is as in rc_scanner_close. NULL is allowed. */
extern void rc_series_close(rc_series *series, bool cancelled);

#endif							/* RC_SERIES_H */
