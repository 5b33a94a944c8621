/*
 * keylocate.h
 *		Locates the regions of many row keys, and counts their servers.
 */
#ifndef RC_KEYLOCATE_H
#define RC_KEYLOCATE_H

#include "readspec.h"

typedef struct rc_keylocate
{
	const rc_readspec *spec;
	rc_locate	locate;
	rc_bytes   *missing;		/* The cache lacks these keys, which are in ascending order. */
	size_t		nmissing;
	size_t		at;
} rc_keylocate;

extern void rc_keylocate_init(rc_keylocate *keys, const rc_readspec *spec);

/*
 * Brings the regions of n points into the cache, and gives the number of their servers.  After RC_AGAIN
 * it must be called with the same points.
 */
extern rc_status rc_keylocate_step(rc_keylocate *keys, const rc_range *points, size_t n, rc_retry *retry,
								   size_t *servers, rc_error *err);

/* Gives up what is in flight.  It may be used again. */
extern void rc_keylocate_reset(rc_keylocate *keys);

#endif							/* RC_KEYLOCATE_H */
