/*
 * regions.c
 *		Where the regions of tables are: a region, and the cache of them.
 *
 * Per table one array of regions in the order of their start keys, not of
 * their names: names hold commas and ids.  The regions of an array never
 * overlap; between two there may be a gap of regions not known.
 *
 * A location never expires, so it outlasts an outage of hbase:meta.  A failed call evicts it (rc_locate_learn), and
 * after its server has been silent it must be confirmed (rc_server_doubt).
 * Upstream: AsyncNonMetaRegionLocator's TableCache.
 */
#include "regions.h"

#include <stdio.h>
#include <string.h>

#include "shared_cache.h"
#include "regionclient/wire/server_name.h"

typedef struct table_cache
{
	struct table_cache *next;
	rc_bytes	name;
	rc_region **regions;
	size_t		n;
	size_t		cap;
	rc_read_ahead ahead;
} table_cache;

struct rc_regions
{
	rc_client  *client;
	table_cache *tables;
	size_t		n;				/* of all tables */
	uint32_t	clock;			/* It advances with every use of a region. */
};

/* ----- regions ----- */

/* The table and the start key are not copied where they are parts of the name. */
rc_region *
rc_region_create(rc_client *client, const rc_location *from)
{
	bool		in_name = rc_region_name_is_of(from->name, from->table) &&
		rc_bytes_equal(rc_region_name_start(from->name, from->table.len), from->start);
	size_t		len = from->name.len + from->end.len + (in_name ? 0 : from->table.len + from->start.len);
	rc_region  *region = rc_client_alloc(client, sizeof(rc_region) + len);
	uint8_t    *at;

	if (region != NULL)
		region->server = rc_server_get(client, from->server.host, from->server.port);
	if (region == NULL || region->server == NULL)
	{
		rc_client_free(client, region);
		return NULL;
	}
	client->region_servers += region->server->regions++ == 0;
	region->refs = 1;
	region->doubts = region->server->doubts;
	region->seqnum = from->seqnum;
	at = (uint8_t *) (region + 1);
	region->name = rc_bytes_place(&at, from->name);
	region->end = rc_bytes_place(&at, from->end);
	region->table = in_name ? rc_bytes_of(region->name.data, from->table.len) : rc_bytes_place(&at, from->table);
	region->start = in_name ? rc_bytes_of(region->name.data + from->table.len + 1, from->start.len) :
		rc_bytes_place(&at, from->start);
	return region;
}

rc_location
rc_region_location(const rc_region *region)
{
	return (rc_location) {region->table, region->name, region->start, region->end, region->server->name, region->seqnum};
}

rc_region *
rc_region_ref(rc_region *region)
{
	RC_ASSERT(region->refs > 0);
	region->refs++;
	return region;
}

void
rc_region_unref(rc_region *region)
{
	rc_client  *client;

	if (region == NULL || --region->refs > 0)
		return;
	client = region->server->client;
	client->region_servers -= --region->server->regions == 0;
	rc_server_unref(region->server);
	rc_client_free(client, region);
}

/* ----- the cache ----- */

rc_regions *
rc_regions_create(rc_client *client)
{
	rc_regions *regions = rc_client_alloc(client, sizeof(rc_regions));

	if (regions != NULL)
		regions->client = client;
	return regions;
}

static table_cache *
table_find(rc_regions *regions, rc_bytes table)
{
	table_cache *t = regions->tables;

	while (t != NULL && !rc_bytes_equal(t->name, table))
		t = t->next;
	return t;
}

static table_cache *
table_get(rc_regions *regions, rc_bytes table)
{
	table_cache *t = table_find(regions, table);
	uint8_t    *at;

	if (t != NULL)
		return t;
	t = rc_client_alloc(regions->client, sizeof(table_cache) + table.len);
	if (t == NULL)
		return NULL;
	at = (uint8_t *) (t + 1);
	t->name = rc_bytes_place(&at, table);
	t->ahead.singles = 1;
	t->next = regions->tables;
	regions->tables = t;
	return t;
}

/* How many regions start at or before the key (before it, when `below`). */
static size_t
rank(const table_cache *t, rc_bytes key, bool below)
{
	size_t		low = 0;
	size_t		high = t->n;

	while (low < high)
	{
		size_t		middle = low + (high - low) / 2;

		if (rc_bytes_precede(t->regions[middle]->start, key, !below))
			low = middle + 1;
		else
			high = middle;
	}
	return low;
}

rc_read_ahead *
rc_regions_read_ahead(rc_regions *regions, rc_bytes table)
{
	table_cache *t = table_get(regions, table);

	return t != NULL ? &t->ahead : NULL;
}

static void
remove_at(rc_regions *regions, table_cache *t, size_t i)
{
	regions->n--;
	rc_region_unref(t->regions[i]);
	t->n--;
	memmove(t->regions + i, t->regions + i + 1, (t->n - i) * sizeof(rc_region *));
}

void
rc_regions_forget(rc_regions *regions, rc_bytes table)
{
	table_cache *t = table_find(regions, table);

	while (t != NULL && t->n > 0)
		remove_at(regions, t, t->n - 1);
	rc_shared_cache_forget(regions->client, table);
}

static void
remove_overlapped(rc_regions *regions, table_cache *t, const rc_region *region)
{
	size_t		i = rank(t, region->start, true);

	if (i > 0 && rc_region_end_reaches(t->regions[i - 1]->end, region->start, false))
		remove_at(regions, t, --i);
	while (i < t->n && rc_region_end_reaches(region->end, t->regions[i]->start, false))
		remove_at(regions, t, i);
}

/* Drops the regions that have not been used for so long, and the tables that have none left. */
static void
drop_older(rc_regions *regions, uint32_t age)
{
	for (table_cache **at = &regions->tables; *at != NULL;)
	{
		table_cache *t = *at;
		size_t		kept = 0;

		for (size_t i = 0; i < t->n; i++)
		{
			if (regions->clock - t->regions[i]->used_at < age)
				t->regions[kept++] = t->regions[i];
			else
				rc_region_unref(t->regions[i]);
		}
		regions->n -= t->n - kept;
		t->n = kept;
		if (kept > 0)
		{
			at = &t->next;
			continue;
		}
		*at = t->next;
		rc_client_free(regions->client, t->regions);
		rc_client_free(regions->client, t);
	}
}

void
rc_regions_destroy(rc_regions *regions)
{
	if (regions == NULL)
		return;
	drop_older(regions, 0);
	rc_client_free(regions->client, regions);
}

/* Drops at least a quarter of a full cache, so that this is seldom needed. */
static void
make_room(rc_regions *regions, size_t most)
{
	uint32_t	age = 0;

	if (regions->n < most)
		return;
	for (const table_cache *t = regions->tables; t != NULL; t = t->next)
		for (size_t i = 0; i < t->n; i++)
			if (regions->clock - t->regions[i]->used_at > age)
				age = regions->clock - t->regions[i]->used_at;
	while (regions->n > most / 4 * 3)
	{
		age = age / 4 * 3;
		drop_older(regions, age);
	}
}

/* Takes a region into the client's own cache.  It returns false if there is no memory. */
static bool
insert(rc_regions *regions, rc_region *region, bool is_shared)
{
	table_cache *t;
	size_t		i;

	/* A server may tell of regions without end. */
	make_room(regions, is_shared ? RC_REGIONS_MAX_SHARED : RC_REGIONS_MAX);
	t = table_get(regions, region->table);
	if (t == NULL)
		return false;
	i = rank(t, region->start, true);
	/* of two locations of a region the newer one stays */
	if (i < t->n && rc_bytes_equal(t->regions[i]->name, region->name))
	{
		if (t->regions[i]->seqnum > region->seqnum && !rc_region_is_doubted(t->regions[i]))
			return true;
		region->is_long = t->regions[i]->is_long;
	}
	region->used_at = ++regions->clock;
	remove_overlapped(regions, t, region);
	if (!RC_ARRAY_RESERVE(&regions->client->host, t->regions, t->cap, t->n + 1))
		return false;
	i = rank(t, region->start, true);
	RC_ASSERT(i == 0 || !rc_region_end_reaches(t->regions[i - 1]->end, region->start, false));
	memmove(t->regions + i + 1, t->regions + i, (t->n - i) * sizeof(rc_region *));
	t->regions[i] = rc_region_ref(region);
	t->n++;
	regions->n++;
	return true;
}

static rc_region *
create_and_insert(rc_regions *regions, const rc_location *location, bool is_shared)
{
	rc_region  *region = rc_region_create(regions->client, location);

	if (region == NULL || insert(regions, region, is_shared))
		return region;
	rc_region_unref(region);
	return NULL;
}

rc_region *
rc_regions_learn(rc_regions *regions, const rc_location *location, bool share)
{
	return create_and_insert(regions, location, share && rc_shared_cache_insert(regions->client, location));
}

/* ----- look-ups ----- */

static rc_region *
find_any(rc_regions *regions, rc_bytes table, rc_bytes key, bool before)
{
	table_cache *t = table_find(regions, table);
	size_t		n = t == NULL ? 0 : before && key.len == 0 ? t->n : rank(t, key, before);

	return n > 0 && rc_region_end_reaches(t->regions[n - 1]->end, key, before) ? t->regions[n - 1] : NULL;
}

rc_region *
rc_regions_doubted(rc_regions *regions, rc_bytes table, rc_bytes key, bool before)
{
	rc_region  *region = find_any(regions, table, key, before);

	return region != NULL && rc_region_is_doubted(region) ? region : NULL;
}

static rc_region *
find_own(rc_regions *regions, rc_bytes table, rc_bytes key, bool before)
{
	rc_region  *region = find_any(regions, table, key, before);

	if (region == NULL || rc_region_is_doubted(region))
		return NULL;
	region->used_at = ++regions->clock;
	return region;
}

/* Without memory a shared region counts as unknown. */
static rc_region *
find_shared(rc_regions *regions, rc_bytes table, rc_bytes key, bool before)
{
	rc_shared_location shared;

	if (!rc_shared_cache_find(regions->client, table, key, before, &shared))
		return NULL;
	rc_region_unref(create_and_insert(regions, &shared.location, true));
	return find_own(regions, table, key, before);
}

rc_region *
rc_regions_at(rc_regions *regions, rc_bytes table, rc_bytes key)
{
	rc_region  *region = find_own(regions, table, key, false);

	return region != NULL ? region : find_shared(regions, table, key, false);
}

rc_region *
rc_regions_before(rc_regions *regions, rc_bytes table, rc_bytes key)
{
	rc_region  *region = find_own(regions, table, key, true);

	return region != NULL ? region : find_shared(regions, table, key, true);
}

void
rc_regions_gap(rc_regions *regions, rc_bytes table, rc_bytes key, rc_gap *gap)
{
	table_cache *t = table_find(regions, table);
	size_t		i = t != NULL ? rank(t, key, false) : 0;
	bool		is_shared = rc_shared_cache_gap(regions->client, table, key, gap);

	/* The client may know regions that are not shared. */
	if (i > 0)
	{
		rc_bytes	start = rc_region_end_reaches(t->regions[i - 1]->end, key, false) ?
			t->regions[i - 1]->start : t->regions[i - 1]->end;

		if (!gap->start.failed && rc_bytes_compare(start, rc_bytes_of(gap->start.data, gap->start.len)) > 0)
			rc_buf_set(&gap->start, start);
	}
	while (!is_shared && t != NULL && i < t->n &&
		   rc_gap_extend(gap, t->regions[i]->start, t->regions[i]->end, rc_region_is_doubted(t->regions[i])))
		i++;
}

/* ----- what failures say ----- */

void
rc_regions_evict_location(rc_regions *regions, const rc_location *location)
{
	table_cache *t = table_find(regions, location->table);
	size_t		i = t != NULL ? rank(t, location->start, true) : 0;

	rc_shared_cache_evict(regions->client, location);
	if (t == NULL || i >= t->n || !rc_bytes_equal(t->regions[i]->name, location->name))
		return;
	/* another operation may have learned better already */
	if (t->regions[i]->seqnum <= location->seqnum && rc_server_name_equal(&t->regions[i]->server->name, &location->server))
		remove_at(regions, t, i);
}

void
rc_regions_evict(rc_regions *regions, const rc_region *region)
{
	rc_location location = rc_region_location(region);

	rc_regions_evict_location(regions, &location);
}

void
rc_regions_move(rc_regions *regions, const rc_region *region, const char *target)
{
	rc_location moved = rc_region_location(region);
	rc_region  *copy = rc_server_name_split(rc_bytes_cstr(target), &moved.server) ?
		rc_regions_learn(regions, &moved, true) : NULL;

	/* without memory the next look-up finds it */
	if (copy == NULL)
		rc_regions_evict(regions, region);
	rc_region_unref(copy);
}

void
rc_regions_each_host(rc_client *client, void (*visit) (rc_client *client, const char *host, const char *service))
{
	for (size_t i = 0; i < RC_SERVER_BUCKETS; i++)
		for (rc_server *server = client->servers[i]; server != NULL; server = server->next)
		{
			if (server->announced || server->regions == 0 || server->name.port == 0)
				continue;
			server->announced = true;
			visit(client, server->name.host, "ClientService");
		}
}
