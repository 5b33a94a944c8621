/*
 * meta_row.h
 *		Parses rows of hbase:meta: region descriptions, region locations and table states.
 */
#ifndef RC_META_ROW_H
#define RC_META_ROW_H

#include "location.h"

/* One parsed region row of hbase:meta. */
typedef struct rc_meta_row
{
	rc_location region;			/* points into the response */
	bool		has_info;
	bool		gone;			/* the region is a split parent, or offline */
	rc_bytes	state;			/* region state; empty if absent, which means open */
} rc_meta_row;

/* Returns whether the region is open on a server. */
extern bool rc_meta_row_is_open(const rc_meta_row *row);

/*
 * Parses the next ncells cells (at least 1) of a cell block as a region row of the table, and advances *block past
 * them.  Returns RC_PROTOCOL for a malformed block, and RC_BAD_REGION_INFO for malformed cell values.
 */
extern rc_status rc_meta_row_parse(rc_bytes table, rc_bytes *block, uint32_t ncells,
								   rc_meta_row *row, rc_error *err);

/* Like rc_meta_row_parse, for a row returned by a scanner. */
extern rc_status rc_meta_row_read(rc_bytes table, const rc_row *cells, rc_meta_row *row,
								  rc_error *err);

/* Parses the value of a table's state cell, which has no magic prefix.  Returns false if it is malformed. */
extern bool rc_meta_state_parse(rc_bytes value, uint64_t *state);

#endif							/* RC_META_ROW_H */
