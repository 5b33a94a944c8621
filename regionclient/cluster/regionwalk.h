/*
 * regionwalk.h
 *		Library-internal functions of the iterator over a table's regions.
 */
#ifndef RC_REGIONWALK_H
#define RC_REGIONWALK_H

#include "regions.h"

/* Returns the walk's current region.  The walk owns it, and it is valid until the walk advances. */
extern rc_region *rc_regionwalk_region(const rc_regionwalk *walk);

/*
 * Makes the walk read its first regions from hbase:meta instead of the cache, and return regions that are not open
 * without waiting for them.
 */
extern void rc_regionwalk_survey(rc_regionwalk *walk);

#endif							/* RC_REGIONWALK_H */
