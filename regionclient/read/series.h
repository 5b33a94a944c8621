/*
 * series.h
 *		Reads ranges of keys one after the other.
 */
#ifndef RC_SERIES_H
#define RC_SERIES_H

#include "readspec.h"

typedef struct rc_series rc_series;

/*
 * Reads the ranges of the spec, which must live as long as the series, up to
 * its limit.  Counters are added to *stats.  NULL: out of memory.
 */
extern rc_series *rc_series_create(const rc_readspec *spec, rc_scanner_stats *stats);

/*
 * RC_OK with the next row, or NULL at the end; RC_AGAIN, of files RC_INTERRUPTED; or the
 * error.  The row stays valid until the next step.  fresh: a new public call, whose clock
 * begins when something has to be sent or waited for.
 */
extern rc_status rc_series_step(rc_series *series, bool fresh, const rc_row **row, rc_error *err);

/* See rc_scanner_close.  NULL is allowed. */
extern void rc_series_close(rc_series *series, bool cancelled);

#endif							/* RC_SERIES_H */
