/*
 * load_answer.h
 *		Parses the region load metrics that region servers report.  No I/O.
 */
#ifndef RC_REGIONLOAD_H
#define RC_REGIONLOAD_H

#include "regionclient/base/bytes.h"

/* The fields of a RegionLoad that are used.  Sizes are in whole MB. */
typedef struct rc_region_load
{
	rc_bytes	name;			/* region name; points into the response */
	uint64_t	stored_mb;		/* uncompressed size of the store files */
	uint64_t	memory_mb;		/* size of the memstores */
	uint64_t	files;
	uint64_t	files_mb;		/* size of the store files on disk */
	uint64_t	reads;			/* read requests since the region was opened */
	uint64_t	writes;
} rc_region_load;

/*
 * Reads the next region from a reader over a GetRegionLoadResponse.  Returns false at the end, or with r->failed set
 * if the response is malformed.
 */
extern bool rc_region_load_next(rc_reader *r, rc_region_load *load);

#endif							/* RC_REGIONLOAD_H */
