/*
 * scanmessage.h
 *		Builds the Scan message that opens a scanner in a region.  No I/O.
 */
#ifndef RC_SCANMESSAGE_H
#define RC_SCANMESSAGE_H

#include "scanplace.h"

/* A Scan message with the storage of its attributes. */
typedef struct rc_scanmessage
{
	Htable__Wire__Scan scan;
	Htable__Wire__NameBytesPair id;
	Htable__Wire__NameBytesPair *attributes[RC_MAX_READ_ATTRIBUTES + 1];
} rc_scanmessage;

/*
 * Fills in all but the size limit, for a scanner that begins at `at` and reads the rest of place's range in the region.
 * `is_short` means that only a few rows are wanted.  The message points into the arguments.
 */
extern void rc_scanmessage_fill(rc_scanmessage *storage, const rc_scanplace *place, const rc_region *region,
								const rc_place *at, bool is_short);

#endif							/* RC_SCANMESSAGE_H */
