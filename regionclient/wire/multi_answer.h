/*
 * multi_answer.h
 *		Parses the responses to Get and Multi without allocating.  No I/O.
 */
#ifndef RC_MULTI_ANSWER_H
#define RC_MULTI_ANSWER_H

#include "regionclient/base/bytes.h"

/* The result of one action, or the failure of a whole region. */
typedef struct rc_multi_item
{
	size_t		region;			/* index of the RegionAction that this item answers */
	bool		whole_region;	/* the whole region failed; `index` is meaningless */
	uint64_t	index;			/* index of the action, as given in the request */
	bool		failed;			/* the action or region failed; see `error` */
	bool		has_result;		/* the action succeeded and has a Result */
	uint64_t	ncells;			/* number of the Result's cells in the cell block */
	bool		in_message;		/* the cells are in `result` instead; see rc_result_cell_next */
	rc_bytes	result;			/* the serialized Result */
	rc_error	error;
} rc_multi_item;

typedef struct rc_multi_answer
{
	rc_reader	regions;		/* remaining RegionActionResults */
	rc_reader	results;		/* remaining ResultOrExceptions of the current region */
	size_t		nregions;		/* number of RegionActionResults begun so far */
	bool		has_processed;	/* the current RegionActionResult has a `processed` field */
	bool		processed;		/* value of that field: the condition was true */
	rc_multi_item item;
} rc_multi_answer;

extern void rc_multi_answer_begin(rc_multi_answer *answer, rc_bytes message);

/* Reads the next item, in cell block order.  Returns false at the end, or if the response is malformed. */
extern bool rc_multi_answer_next(rc_multi_answer *answer);

/*
 * Two-level iteration: next_region reads the next RegionActionResult except for its items, and next_in_region reads
 * that region's next item.
 */
extern bool rc_multi_answer_next_region(rc_multi_answer *answer);
extern bool rc_multi_answer_next_in_region(rc_multi_answer *answer);

/* Reads the next cell of a Result that has its cells in the message instead of the cell block. */
extern bool rc_result_cell_next(rc_reader *r, rc_cell *cell);	/* false at the end, or with r->failed */

/* Load indicators of a region, each from 0 to 100. */
typedef struct rc_region_pressure
{
	uint32_t	memstore;
	uint32_t	heap;
	uint32_t	compaction;
} rc_region_pressure;

/* Iterator over the region loads in a MultiResponse, sent if hbase.client.backpressure.enabled is on. */
typedef struct rc_multi_loads
{
	rc_reader	regions;
	rc_reader	loads;
} rc_multi_loads;

extern void rc_multi_loads_begin(rc_multi_loads *loads, rc_bytes message);
extern bool rc_multi_loads_next(rc_multi_loads *loads, rc_bytes *region, rc_region_pressure *pressure);

/* Reads MultiResponse.processed, the condition's result before HBase 2.4.  Returns whether the field is present. */
extern bool rc_multi_answer_processed(rc_bytes message, bool *processed);

/* Returns whether the response was well-formed.  Call after the iteration has ended. */
extern bool rc_multi_answer_good(const rc_multi_answer *answer);

/* Gets the number of cells in a GetResponse.  Returns false if it is malformed or has no Result. */
extern bool rc_get_answer_parse(rc_bytes message, uint64_t *ncells);

#endif							/* RC_MULTI_ANSWER_H */
