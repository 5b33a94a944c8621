/*
 * scanplace.h
 *		Tracks a region scan's position, and decides where to open its next scanner.  No I/O.
 */
#ifndef RC_SCANPLACE_H
#define RC_SCANPLACE_H

#include "readspec.h"
#include "regionclient/cluster/regions.h"

/* A position in key order.  The table's edge is expressed by `unbounded`, never by an empty key. */
typedef struct rc_place
{
	bool		unbounded;		/* at the table's first row, or its last in a reversed scan */
	rc_bytes	key;
	bool		inclusive;
} rc_place;

typedef struct rc_scanplace
{
	const rc_readspec *spec;
	const rc_range *range;		/* range requested from the servers */
	bool		unbounded;		/* with key and inclusive: start of the range, or of the current region */
	rc_buf		key;
	bool		inclusive;
	bool		starts_region;	/* `key` is believed to be a region's start key */
	rc_buf		seen;			/* furthest row key reported by a heartbeat, or empty */
} rc_scanplace;

/* Initializes the position. spec and range must outlive it.  Returns false if out of memory. */
extern bool rc_scanplace_init(rc_scanplace *place, const rc_readspec *spec, const rc_range *range);
extern void rc_scanplace_free(rc_scanplace *place);

/* Returns the position at which to resume.  `last` is the key of the last row returned, or NULL if there was none. */
extern rc_place rc_scanplace_resume(const rc_scanplace *place, const rc_bytes *last);

/* Returns whether the position `at` is past the end of the range. */
extern bool rc_scanplace_is_end(const rc_scanplace *place, const rc_place *at);

/* Moves past an exhausted region, and sets *scan_is_over if the range ends with it.  Returns false if out of memory. */
extern bool rc_scanplace_leave(rc_scanplace *place, const rc_region *region, bool *scan_is_over);

/* Records the cursor of a heartbeat from the region.  Returns false if it shows no progress. */
extern bool rc_scanplace_follow(rc_scanplace *place, const rc_region *region, rc_bytes server_cursor);

/* Moves past the row of the last cursor, which has been read.  Returns false if out of memory. */
extern bool rc_scanplace_pass_cursor(rc_scanplace *place);

#endif							/* RC_SCANPLACE_H */
