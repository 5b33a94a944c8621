/*
 * regions.h
 *		Regions and the client's cache of region locations.
 *
 * A region's name and bounds never change; when it moves, a new rc_region replaces it.  Regions are
 * reference-counted, so an operation can keep using one that the cache has dropped.
 *
 * The client's own cache is backed by a cache that all clients share (shared_cache.h).  The functions here read and
 * update both.
 */
#ifndef RC_REGIONS_H
#define RC_REGIONS_H

#include "location.h"
#include "regionclient/link/servers.h"

#define RC_CLIENT_SERVICE	"ClientService"

typedef struct rc_region
{
	int			refs;
	bool		meta;			/* this is the region of hbase:meta itself */
	bool		is_long;		/* a scan of the region took long enough to get a heartbeat */
	uint32_t	doubts;			/* server->doubts at the time the location was cached */
	uint32_t	used_at;		/* cache clock at the last use, for LRU eviction */
	rc_bytes	table;
	rc_bytes	name;			/* full region name, as sent in requests */
	rc_bytes	start;			/* inclusive; empty: the first region */
	rc_bytes	end;			/* exclusive; empty: the last region */
	rc_server  *server;
	uint64_t	seqnum;			/* seqnumDuringOpen; greater for a newer location */
} rc_region;

/* Creates a region from a copy of the location, with one reference for the caller.  Returns NULL if out of memory. */
extern rc_region *rc_region_create(rc_client *client, const rc_location *from);
extern rc_location rc_region_location(const rc_region *region);
extern rc_region *rc_region_ref(rc_region *region);
extern void rc_region_unref(rc_region *region); /* releases a reference; NULL is allowed */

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

/* Returns true if the region's server has failed to respond since the region was cached.  Lookups skip such regions. */
static inline bool
rc_region_is_doubted(const rc_region *region)
{
	return region->doubts != region->server->doubts;
}

typedef struct rc_regions rc_regions;

/* Calls `visit` once with the host of each server that has a cached region. */
extern void rc_regions_each_host(rc_client *client,
								 void (*visit) (rc_client *client, const char *host, const char *service));

/* Maximum number of regions, of about 300 bytes each, in a client's cache.  The least recently used are evicted. */
#define RC_REGIONS_MAX			131072
/* Maximum number of regions in the cache of a client that can get evicted regions back from the shared cache. */
#define RC_REGIONS_MAX_SHARED	20480

extern rc_regions *rc_regions_create(rc_client *client);
extern void rc_regions_destroy(rc_regions *regions);	/* frees the cache; NULL is allowed */

/*
 * Cache lookups.  They return NULL on a miss, or a region without a reference, valid until the next lookup.
 * - rc_regions_at: the region that contains the key.
 * - rc_regions_before: the region with the greatest start key below the key, which contains the keys just before it.
 *   An empty key means past the end of the table.
 */
extern rc_region *rc_regions_at(rc_regions *regions, rc_bytes table, rc_bytes key);
extern rc_region *rc_regions_before(rc_regions *regions, rc_bytes table, rc_bytes key);

/* Returns the client's cached region that a lookup skips because its server is suspect, or NULL. */
extern rc_region *rc_regions_doubted(rc_regions *regions, rc_bytes table, rc_bytes key, bool before);

/* Finds the uncached key range around a key that missed the cache.  The gap's buffers must be empty. */
extern void rc_regions_gap(rc_regions *regions, rc_bytes table, rc_bytes key, rc_gap *gap);

/* Per-table state of the read-ahead in hbase:meta. */
typedef struct rc_read_ahead
{
	uint32_t	rows;			/* minimum row limit of the next prefetch */
	uint32_t	singles;		/* keys still to be looked up individually before the next prefetch */
} rc_read_ahead;

/* Returns the table's read-ahead state, or NULL if out of memory. */
extern rc_read_ahead *rc_regions_read_ahead(rc_regions *regions, rc_bytes table);

/*
 * Caches a location, evicting the regions that it overlaps; with `share`, in the shared cache too.  Returns the
 * region with a reference, or NULL if out of memory.
 */
extern rc_region *rc_regions_learn(rc_regions *regions, const rc_location *location, bool share);

/* Evicts a region that failed to serve a call, unless the cache has already replaced it. */
extern void rc_regions_evict(rc_regions *regions, const rc_region *region);
extern void rc_regions_evict_location(rc_regions *regions, const rc_location *location);

/* Evicts all cached regions of a table, after its regions have changed. */
extern void rc_regions_forget(rc_regions *regions, rc_bytes table);

/* Records that the region moved to the server "host:port".  Evicts the region if `target` is malformed. */
extern void rc_regions_move(rc_regions *regions, const rc_region *region, const char *target);

#endif							/* RC_REGIONS_H */
