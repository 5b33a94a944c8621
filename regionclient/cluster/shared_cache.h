/*
 * shared_cache.h
 *		Cache of region locations in memory shared by the clients of all processes.
 *
 * The host provides the memory and its lock (rc_host.cache_lock).  Without them, lookups miss and nothing is stored.
 */
#ifndef RC_SHARED_CACHE_H
#define RC_SHARED_CACHE_H

#include "location.h"
#include "regionclient/link/servers.h"

/* Maximum total length of a shared region's name (including the table), end key and host name. */
#define RC_SHARED_LOCATION_BYTES	1900

typedef struct rc_shared_location
{
	rc_location location;		/* its byte strings point into `bytes` */
	uint8_t		bytes[RC_SHARED_LOCATION_BYTES];
} rc_shared_location;

/* Finds a region like rc_regions_at or rc_regions_before.  Regions of suspect servers are not found. */
extern bool rc_shared_cache_find(rc_client *client, rc_bytes table, rc_bytes key, bool before,
								 rc_shared_location *found);

/* Finds the uncached key range around a key.  Returns false if there is no shared cache. */
extern bool rc_shared_cache_gap(rc_client *client, rc_bytes table, rc_bytes key, rc_gap *gap);

/* Caches a location, like rc_regions_learn.  Returns false if the location cannot be shared. */
extern bool rc_shared_cache_insert(rc_client *client, const rc_location *location);

/* Shared-cache counterparts of rc_regions_evict, rc_regions_forget and rc_server_doubt. */
extern void rc_shared_cache_evict(rc_client *client, const rc_location *location);
extern void rc_shared_cache_forget(rc_client *client, rc_bytes table);
extern void rc_shared_cache_doubt(const rc_server *server);

/*
 * Claims the right to prefetch the table's regions from hbase:meta.  Returns false if another client is already doing
 * so.  A claim that is not released expires after a second.
 */
extern bool rc_shared_cache_claim(rc_client *client, rc_bytes table);
extern void rc_shared_cache_release_claim(rc_client *client, rc_bytes table);

#endif							/* RC_SHARED_CACHE_H */
