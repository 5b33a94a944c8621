/*
 * location.h
 *		What hbase:meta says of a region, as views into somebody else's memory.
 */
#ifndef RC_LOCATION_H
#define RC_LOCATION_H

#include "regionclient/base/bytes.h"

typedef struct rc_location
{
	rc_bytes	table;
	rc_bytes	name;			/* It is "<table>,<start key>,<id>.<md5>.". */
	rc_bytes	start;			/* It is inclusive, and empty in the first region. */
	rc_bytes	end;			/* It is exclusive, and empty in the last region. */
	rc_server_name server;
	uint64_t	seqnum;			/* This is seqnumDuringOpen: the newer location has the greater one. */
} rc_location;

/* Returns the start key in the name of one of the table's regions.  The key may hold commas too. */
static inline rc_bytes
rc_region_name_start(rc_bytes name, size_t table_len)
{
	size_t		from = table_len + 1;
	size_t		to = name.len;

	while (to > from && name.data[to - 1] != ',')
		to--;
	return to > from ? rc_bytes_of(name.data + from, to - 1 - from) : rc_bytes_of(NULL, 0);
}

/* Does the name begin with the table's? */
static inline bool
rc_region_name_is_of(rc_bytes name, rc_bytes table)
{
	return name.len > table.len && name.data[table.len] == ',' && memcmp(name.data, table.data, table.len) == 0;
}

/* Does a region that starts by the key reach it? */
static inline bool
rc_region_end_reaches(rc_bytes end, rc_bytes key, bool before)
{
	if (end.len == 0)
		return true;
	return before ? key.len > 0 && rc_bytes_compare(key, end) <= 0 : rc_bytes_compare(key, end) < 0;
}

/*
 * A gap in a cache is what has to be read of hbase:meta to find the region of a key.  It ends only
 * where so many neighbouring regions are known, because a call costs more than the rows of a few.
 */
#define RC_GAP_STRETCH	64

/* The end of a gap is looked for among so many known regions, which is what one call reads at most. */
#define RC_GAP_REACH	1000

typedef struct rc_gap
{
	rc_buf		start;			/* A region begins here, at or before the key. */
	rc_buf		end;			/* This is empty if no end was found. */

	/* These belong to rc_gap_extend. */
	rc_bytes	first;
	rc_bytes	last;
	size_t		neighbours;
	size_t		seen;
} rc_gap;

/*
 * Takes the next known region behind the key, whose keys must stay valid until the end is found.
 * It returns false if no more are needed.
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
	if (gap->neighbours < RC_GAP_STRETCH && (doubted || end.len > 0))
		return ++gap->seen < RC_GAP_REACH;
	rc_buf_put(&gap->end, gap->first.data, gap->first.len);
	return false;
}

#endif							/* RC_LOCATION_H */
