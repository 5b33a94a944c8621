/*
 * salted.h
 *		Reads a salted table in the order of the keys without their salt byte.
 */
#ifndef RC_SALTED_H
#define RC_SALTED_H

#include "readspec.h"

typedef struct rc_salted rc_salted;

/*
 * Creates a reader for the spec's ranges in all of its salt_buckets, up to its limit.  The spec must outlive the
 * reader.  Statistics are added to *stats.  Returns NULL if out of memory.
 */
extern rc_salted *rc_salted_create(const rc_readspec *spec, rc_scanner_stats *stats);

/*
 * Returns RC_OK with the next row (NULL at the end), RC_AGAIN, or an error.  The row is valid until the next step.
 * `fresh` marks the first step of a new public call.
 */
extern rc_status rc_salted_step(rc_salted *salted, bool fresh, const rc_row **row, rc_error *err);

/* Frees the reader without waiting; `cancelled` is as in rc_scanner_close. NULL is allowed. */
extern void rc_salted_close(rc_salted *salted, bool cancelled);

#endif							/* RC_SALTED_H */
