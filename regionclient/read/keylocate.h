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
	rc_bytes   *missing;		/* keys that missed the region cache, in ascending order */
	size_t		nmissing;
	size_t		at;				/* index of the next key in `missing` to look up */
} rc_keylocate;

extern void rc_keylocate_init(rc_keylocate *keys, const rc_readspec *spec);

/*
 * Caches the regions of n single-key ranges, and sets *servers to the number of their servers.  After RC_AGAIN, call
 * again with the same ranges.
 */
extern rc_status rc_keylocate_step(rc_keylocate *keys, const rc_range *points, size_t n, rc_retry *retry,
								   size_t *servers, rc_error *err);

/* Abandons the lookup in flight.  The struct may be reused. */
extern void rc_keylocate_reset(rc_keylocate *keys);

#endif							/* RC_KEYLOCATE_H */
