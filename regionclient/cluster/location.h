/*
 * location.h
 *		A region's location as stored in hbase:meta.  The byte strings point into memory owned by others.
 */
#ifndef RC_LOCATION_H
#define RC_LOCATION_H

#include "regionclient/base/bytes.h"

typedef struct rc_location
{
	rc_bytes	table;
	rc_bytes	name;			/* "<table>,<start key>,<id>.<md5>." */
	rc_bytes	start;			/* inclusive start key; empty for the first region */
	rc_bytes	end;			/* exclusive end key; empty for the last region */
	rc_server_name server;
	uint64_t	seqnum;			/* seqnumDuringOpen; greater for a newer location */
} rc_location;

/* Extracts the start key, which may itself contain commas, from a region name. */
static inline rc_bytes
rc_region_name_start(rc_bytes name, size_t table_len)
{
	size_t		from = table_len + 1;
	size_t		to = name.len;

	while (to > from && name.data[to - 1] != ',')
		to--;
	if (to <= from)
		return rc_bytes_of(NULL, 0);
	return rc_bytes_of(name.data + from, to - 1 - from);
}

/* Returns whether a region name belongs to the table. */
static inline bool
rc_region_name_is_of(rc_bytes name, rc_bytes table)
{
	return name.len > table.len && name.data[table.len] == ',' && memcmp(name.data, table.data, table.len) == 0;
}

/*
 * Tests whether a region with this end key extends far enough to contain `key`, or with `before` the keys just before
 * it. The caller checks the region's start key.
 */
static inline bool
rc_region_end_reaches(rc_bytes end, rc_bytes key, bool before)
{
	if (end.len == 0)
		return true;
	if (before)
		return key.len > 0 && rc_bytes_compare(key, end) <= 0;
	return rc_bytes_compare(key, end) < 0;
}

/*
 * Number of adjacent cached regions that end a cache gap.  A gap is the range of hbase:meta that is read to find a
 * key's region.  It spans shorter runs of cached regions, because another RPC costs more than a few extra rows.
 */
#define RC_CACHED_REGIONS_TO_END_GAP	64

/*
 * Maximum number of cached regions examined to find where a range of uncached regions (a gap) ends. One RPC to
 * hbase:meta reads no more rows than this.
 */
#define RC_MAX_REGIONS_EXAMINED_FOR_GAP	1000

typedef struct rc_gap
{
	rc_buf		start;			/* a region boundary at or before the key */
	rc_buf		end;			/* end key of the gap; empty if no end was found */

	/* Private state of rc_gap_extend. */
	rc_bytes	first;
	rc_bytes	last;
	size_t		neighbours;
	size_t		seen;
} rc_gap;

/*
 * Feeds the next cached region to the search for the end of a range of uncached regions (a gap). The region's keys must
 * stay valid until the end is found. Returns false if no more regions are needed.
 */
static inline bool
rc_gap_extend(rc_gap *gap, rc_bytes start, rc_bytes end, bool doubted)
{
	if (gap->neighbours == 0 || !rc_bytes_equal(start, gap->last))
	{
		gap->first = start;
		gap->neighbours = 0;
	}
	gap->neighbours = doubted ? 0 : gap->neighbours + 1;
	gap->last = end;
	if (gap->neighbours < RC_CACHED_REGIONS_TO_END_GAP && (doubted || end.len > 0))
		return ++gap->seen < RC_MAX_REGIONS_EXAMINED_FOR_GAP;
	rc_buf_put(&gap->end, gap->first.data, gap->first.len);
	return false;
}

#endif							/* RC_LOCATION_H */
