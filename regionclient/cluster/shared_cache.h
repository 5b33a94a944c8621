/*
 * shared_cache.h
 *		The locations of regions that the clients of all processes share.
 *
 * The host lends the memory and its lock (rc_host.cache_lock).  Without them these functions find
 * nothing and keep nothing.
 */
#ifndef RC_SHARED_CACHE_H
#define RC_SHARED_CACHE_H

#include "location.h"
#include "regionclient/link/servers.h"

/* The name and end key of a shared region, with its table and host, have at most so many bytes. */
#define RC_SHARED_LOCATION_BYTES	1900

typedef struct rc_shared_location
{
	rc_location location;		/* Its views are of the bytes below. */
	uint8_t		bytes[RC_SHARED_LOCATION_BYTES];
} rc_shared_location;

/* Finds a region as rc_regions_at does, or as rc_regions_before.  One whose server is doubted is not found. */
extern bool rc_shared_cache_find(rc_client *client, rc_bytes table, rc_bytes key, bool before,
								 rc_shared_location *found);

/* Finds the gap around a key.  It returns false if nothing is shared. */
extern bool rc_shared_cache_gap(rc_client *client, rc_bytes table, rc_bytes key, rc_gap *gap);

/* Does as rc_regions_learn.  It returns false if the location cannot be shared. */
extern bool rc_shared_cache_insert(rc_client *client, const rc_location *location);

/* These do as rc_regions_evict, rc_regions_forget and rc_server_doubt. */
extern void rc_shared_cache_evict(rc_client *client, const rc_location *location);
extern void rc_shared_cache_forget(rc_client *client, rc_bytes table);
extern void rc_shared_cache_doubt(const rc_server *server);

/*
 * Claims the right to read many of the table's regions from hbase:meta.  It returns false if another
 * client is doing so.  A claim that is not released ends by itself after a second.
 */
extern bool rc_shared_cache_claim(rc_client *client, rc_bytes table);
extern void rc_shared_cache_release(rc_client *client, rc_bytes table);

#endif							/* RC_SHARED_CACHE_H */
