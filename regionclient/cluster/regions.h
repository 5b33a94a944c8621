/*
 * regions.h
 *		Where the regions of tables are: a region, and the cache of them.
 *
 * A region's name and bounds never change; when it moves, another rc_region
 * takes its place.  Regions are counted by reference: operations hold on to
 * the one they use while the cache may have dropped it.
 *
 * Behind a client's own cache stands the one that all clients share (shared_cache.h).
 * The functions here look into both, and change both.
 */
#ifndef RC_REGIONS_H
#define RC_REGIONS_H

#include "location.h"
#include "regionclient/link/servers.h"

#define RC_CLIENT_SERVICE	"ClientService"

typedef struct rc_region
{
	int			refs;
	bool		meta;			/* hbase:meta itself */
	bool		is_long;		/* a scan of it had much to read */
	uint32_t	doubts;			/* These were its server's when it was learned. */
	uint32_t	used_at;		/* This is by the clock of the cache. */
	rc_bytes	table;
	rc_bytes	name;			/* as the server wants it */
	rc_bytes	start;			/* inclusive; empty: the first region */
	rc_bytes	end;			/* exclusive; empty: the last region */
	rc_server  *server;
	uint64_t	seqnum;			/* seqnumDuringOpen: the newer location has the greater */
} rc_region;

/* A region with copies of all; one reference, the caller's.  NULL: out of memory. */
extern rc_region *rc_region_create(rc_client *client, const rc_location *from);
extern rc_location rc_region_location(const rc_region *region);
extern rc_region *rc_region_ref(rc_region *region);
extern void rc_region_unref(rc_region *region); /* NULL is fine */

/* Does the key lie between the region's bounds? */
static inline bool
rc_region_holds(const rc_region *region, rc_bytes key)
{
	return rc_bytes_compare(region->start, key) <= 0 &&
		(region->end.len == 0 || rc_bytes_compare(key, region->end) < 0);
}

/* Does the range end before the next region starts? */
static inline bool
rc_region_ends_range(const rc_region *region, const rc_range *range)
{
	return region->end.len == 0 ||
		(range->stop.len > 0 && rc_bytes_precede(range->stop, region->end, !range->stop_inclusive));
}

/* Has its server failed to answer since?  Then the cache no longer gives it out. */
static inline bool
rc_region_is_doubted(const rc_region *region)
{
	return region->doubts != region->server->doubts;
}

typedef struct rc_regions rc_regions;

/* Calls visit with the host of each server of a known region, unless it has named that server before. */
extern void rc_regions_each_host(rc_client *client, void (*visit) (rc_client *client, const char *host, const char *service));

/*
 * A client keeps at most so many regions of about 300 bytes, and then drops those that it used longest
 * ago.  It keeps fewer if it can get them back from the shared cache.
 */
#define RC_REGIONS_MAX			131072
#define RC_REGIONS_MAX_SHARED	20480

extern rc_regions *rc_regions_create(rc_client *client);
extern void rc_regions_destroy(rc_regions *regions);	/* NULL is fine */

/*
 * Look-ups; NULL when the cache does not know, else a view (no reference) until the next look-up.
 *	- at: the region that holds the key.
 *	- before: the region with the greatest start below the key, that is the one
 *	  that holds the keys just before it; an empty key means past the end.
 */
extern rc_region *rc_regions_at(rc_regions *regions, rc_bytes table, rc_bytes key);
extern rc_region *rc_regions_before(rc_regions *regions, rc_bytes table, rc_bytes key);

/* Returns the client's own location that the two pass over because it is doubted, or NULL. */
extern rc_region *rc_regions_doubted(rc_regions *regions, rc_bytes table, rc_bytes key, bool before);

/* Finds the gap around a key that is not known.  The gap's buffers must be empty. */
extern void rc_regions_gap(rc_regions *regions, rc_bytes table, rc_bytes key, rc_gap *gap);

/* This is what a table's lookups remember about reading ahead. */
typedef struct rc_read_ahead
{
	uint32_t	rows;			/* The next prefetch reads at least so many. */
	uint32_t	singles;		/* So many more keys are looked up alone before that. */
} rc_read_ahead;

/* Returns NULL if there is no memory. */
extern rc_read_ahead *rc_regions_read_ahead(rc_regions *regions, rc_bytes table);

/*
 * Takes in a location, dropping what it overlaps, and shares it if so wished.  It returns a reference, or NULL
 * if there is no memory.
 */
extern rc_region *rc_regions_learn(rc_regions *regions, const rc_location *location, bool share);

/*
 * This region did not serve: drops it, unless the cache has another one in its
 * place already.
 */
extern void rc_regions_evict(rc_regions *regions, const rc_region *region);
extern void rc_regions_evict_location(rc_regions *regions, const rc_location *location);

/* The table's regions were changed: drops all that is known of them. */
extern void rc_regions_forget(rc_regions *regions, rc_bytes table);

/* The region moved to "host:port"; evicted when that does not parse. */
extern void rc_regions_move(rc_regions *regions, const rc_region *region, const char *target);

#endif							/* RC_REGIONS_H */
