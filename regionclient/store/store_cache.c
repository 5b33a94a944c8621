/*
 * store_cache.c
 *		Caches manifests, and the metadata, index and Bloom blocks of store files, across the statements of a session.
 *
 * A store file never changes under its name, so its cached parts are valid as long as the manifest that lists it.
 * When the cache is full, unreferenced entries are evicted, least recently used first.
 */
#include "store.h"

#include "regionclient/base/core.h"

#define MAX_CACHE_BYTES	((size_t) 64 * 1024 * 1024)

struct rc_store_cache
{
	const rc_host *host;
	rc_manifest *manifests;		/* most recently used first */
	rc_cached_hfile_part    *oldest;			/* ends of the LRU list of unreferenced parts */
	rc_cached_hfile_part    *newest;
	size_t		bytes;
	rc_read_ahead_usage load;
};

rc_store_cache *
rc_store_cache_of(rc_client *client)
{
	if (client->store_cache == NULL && (client->store_cache = rc_client_alloc(client, sizeof(rc_store_cache))) != NULL)
		client->store_cache->host = &client->host;
	return client->store_cache;
}

void
rc_store_cache_free(rc_client *client)
{
	rc_store_cache *cache = client->store_cache;

	while (cache != NULL && cache->manifests != NULL)
		rc_manifest_evict(cache->manifests);
	rc_client_free(client, cache);
	client->store_cache = NULL;
}

rc_read_ahead_usage *
rc_store_cache_read_ahead_usage(rc_store_cache *cache)
{
	return &cache->load;
}

/* ----- parts ----- */

static size_t
size_of_part(const rc_cached_hfile_part *part)
{
	return sizeof(rc_cached_hfile_part) + part->memory.cap + part->entries.cap;
}

static void
unlink_from_lru(rc_cached_hfile_part *part)
{
	if (part->older != NULL)
		part->older->newer = part->newer;
	else
		part->cache->oldest = part->newer;
	if (part->newer != NULL)
		part->newer->older = part->older;
	else
		part->cache->newest = part->older;
	part->older = part->newer = NULL;
}

static void
free_part(rc_cached_hfile_part *part)
{
	const rc_host *host = part->cache->host;

	rc_buf_free(&part->memory);
	rc_buf_free(&part->entries);
	host->free(host->ctx, part);
}

/* Removes a part from the cache.  A referenced part is freed only when it is released. */
static void
evict_part(rc_cached_hfile_part *part)
{
	rc_cached_hfile_part   **link = &part->owner->parts;

	RC_ASSERT(part->cache->bytes >= size_of_part(part));
	while (*link != part)
		link = &(*link)->next;
	*link = part->next;
	part->owner = NULL;
	part->cache->bytes -= size_of_part(part);
	if (part->references > 0)
		return;
	unlink_from_lru(part);
	free_part(part);
}

/* Evicts entries until the cache fits its limit.  The most recently used manifest stays, however large it is. */
static void
evict_to_limit(rc_store_cache *cache)
{
	while (cache->bytes > MAX_CACHE_BYTES)
	{
		rc_manifest *last = cache->manifests;

		while (last != NULL && last->next != NULL)
			last = last->next;
		if (last != cache->manifests && (cache->oldest == NULL || last->references == 1))
			rc_manifest_evict(last);
		else if (cache->oldest != NULL)
			evict_part(cache->oldest);
		else
			break;
	}
}

rc_cached_hfile_part *
rc_part_create(rc_store_cache *cache, uint64_t offset, size_t size)
{
	rc_cached_hfile_part    *part = cache->host->alloc(cache->host->ctx, sizeof(rc_cached_hfile_part));

	if (part == NULL)
		return NULL;
	*part = (rc_cached_hfile_part) {
		.cache = cache,.references = 1,.offset = offset,.memory.host = cache->host,.entries.host = cache->host
	};
	if ((part->memory.data = cache->host->alloc(cache->host->ctx, size + 1)) != NULL)
	{
		part->memory.len = part->memory.cap = size;
		return part;
	}
	free_part(part);
	return NULL;
}

void
rc_part_insert(rc_cached_hfile_part *part, rc_storefile *owner)
{
	RC_ASSERT(part->owner == NULL && part->references > 0);
	part->owner = owner;
	part->next = owner->parts;
	owner->parts = part;
	part->cache->bytes += size_of_part(part);
	evict_to_limit(part->cache);
}

rc_cached_hfile_part *
rc_part_find(const rc_storefile *owner, uint64_t offset)
{
	rc_cached_hfile_part    *part = owner->parts;

	while (part != NULL && part->offset != offset)
		part = part->next;
	if (part != NULL && part->references++ == 0)
		unlink_from_lru(part);
	return part;
}

void
rc_part_release(rc_cached_hfile_part **holder)
{
	rc_cached_hfile_part    *part = *holder;

	*holder = NULL;
	if (part == NULL || --part->references > 0)
		return;
	if (part->owner == NULL)
	{
		free_part(part);
		return;
	}
	part->older = part->cache->newest;
	if (part->older != NULL)
		part->older->newer = part;
	else
		part->cache->oldest = part;
	part->cache->newest = part;
}

void
rc_parts_evict(rc_storefile *owner)
{
	while (owner->parts != NULL)
		evict_part(owner->parts);
}

/* ----- manifests ----- */

static size_t
size_of_manifest(const rc_manifest *manifest)
{
	return sizeof(rc_manifest) + manifest->description.cap + manifest->message.cap + manifest->regions.cap +
		manifest->files.cap;
}

rc_manifest *
rc_manifest_create(rc_store_cache *cache, const char *name)
{
	static uint64_t serial = 0;
	rc_manifest *manifest = cache->host->alloc(cache->host->ctx, sizeof(rc_manifest) + strlen(name) + 1);
	rc_buf		empty = {.host = cache->host};

	if (manifest == NULL)
		return NULL;
	serial++;
	*manifest = (rc_manifest) {
		.cache = cache,.references = 1,.serial = serial,.description = empty,.message = empty,
		.regions = empty,.files = empty
	};
	memcpy(manifest->name, name, strlen(name) + 1);
	return manifest;
}

static void
unlink_manifest(rc_manifest *manifest)
{
	rc_manifest **link = &manifest->cache->manifests;

	while (*link != manifest)
		link = &(*link)->next;
	*link = manifest->next;
}

static void
link_manifest_first_in_cache(rc_manifest *manifest)
{
	manifest->next = manifest->cache->manifests;
	manifest->cache->manifests = manifest;
}

rc_manifest *
rc_manifest_find(rc_store_cache *cache, const char *name)
{
	rc_manifest *manifest = cache->manifests;

	while (manifest != NULL && strcmp(manifest->name, name) != 0)
		manifest = manifest->next;
	if (manifest != NULL)
	{
		unlink_manifest(manifest);
		link_manifest_first_in_cache(manifest);
	}
	return manifest;
}

void
rc_manifest_insert(rc_manifest *manifest)
{
	rc_manifest *other = rc_manifest_find(manifest->cache, manifest->name);

	if (other != NULL)
		rc_manifest_evict(other);
	manifest->references++;
	manifest->cache->bytes += size_of_manifest(manifest);
	link_manifest_first_in_cache(manifest);
	evict_to_limit(manifest->cache);
}

void
rc_manifest_evict(rc_manifest *manifest)
{
	unlink_manifest(manifest);
	manifest->cache->bytes -= size_of_manifest(manifest);
	rc_manifest_release(manifest);
}

void
rc_manifest_release(rc_manifest *manifest)
{
	const rc_host *host;

	if (manifest == NULL || --manifest->references > 0)
		return;
	host = manifest->cache->host;
	for (size_t i = 0; i < RC_COUNT(manifest->files, rc_storefile); i++)
		rc_parts_evict(&RC_ITEMS(manifest->files, rc_storefile)[i]);
	rc_table_desc_free(manifest->desc);
	rc_buf_free(&manifest->description);
	rc_buf_free(&manifest->message);
	rc_buf_free(&manifest->regions);
	rc_buf_free(&manifest->files);
	host->free(host->ctx, manifest);
}
