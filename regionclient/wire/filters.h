/*
 * filters.h
 *		Filters that the library adds to a read by itself.
 */
#ifndef RC_FILTERS_H
#define RC_FILTERS_H

#include "regionclient/base/bytes.h"
#include "regionclient/wire/wire.pb-c.h"

/*
 * Builds a filter that passes the rows of n bounded, ascending and disjoint ranges, ANDed with `also` unless that is
 * NULL.  *filter points into *body, which must be empty on entry.  Returns false if out of memory.
 */
extern bool rc_filter_of_ranges(const rc_range *ranges, size_t n, const Htable__Wire__Filter *also,
								rc_buf *body, Htable__Wire__Filter *filter);

/* Builds a filter that passes all versions of a column with this value.  It may skip the family's later columns. */
extern rc_filter *rc_filter_cell(const rc_host *host, rc_bytes family, rc_bytes qualifier,
								 rc_bytes value);

#endif							/* RC_FILTERS_H */
