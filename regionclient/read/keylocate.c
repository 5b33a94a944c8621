/*
 * keylocate.c
 *		Locates the regions of many row keys, and counts their servers.
 *
 * Uncached keys are looked up in ascending order, whatever their order in the read.  So each prefetch continues where
 * the previous one ended.
 */
#include "keylocate.h"

#include <stdlib.h>

/*
 * Returns the number of servers of the cached keys.  Counts uncached keys in *nmissing, and lists them if `missing`
 * is set.
 */
static size_t
count_servers_of_cached_keys(const rc_readspec *spec, const rc_range *points, size_t n, rc_bytes *missing,
							 size_t *nmissing)
{
	uint64_t	mark = ++spec->client->marks;
	const rc_region *region = NULL;
	size_t		servers = 0;

	*nmissing = 0;
	for (size_t i = 0; i < n; i++)
	{
		if (region != NULL && rc_region_holds(region, points[i].start))
			continue;
		region = rc_regions_at(spec->client->regions, spec->table, points[i].start);
		if (region != NULL)
		{
			servers += region->server->mark != mark;
			region->server->mark = mark;
			continue;
		}
		if (missing != NULL)
			missing[*nmissing] = points[i].start;
		++*nmissing;
	}
	return servers;
}

rc_status
rc_keylocate_step(rc_keylocate *keys, const rc_range *points, size_t n, rc_retry *retry, size_t *servers, rc_error *err)
{
	const rc_readspec *spec = keys->spec;

	if (keys->missing == NULL)
	{
		*servers = count_servers_of_cached_keys(spec, points, n, NULL, &keys->nmissing);
		if (keys->nmissing == 0)
			return RC_OK;
		keys->missing = rc_client_alloc(spec->client, n * sizeof(rc_bytes));
		if (keys->missing == NULL)
			return rc_no_memory(err);
		count_servers_of_cached_keys(spec, points, n, keys->missing, &keys->nmissing);
		qsort(keys->missing, keys->nmissing, sizeof(rc_bytes), rc_bytes_order);
	}
	for (; keys->at < keys->nmissing; keys->at++)
	{
		rc_region  *region;
		rc_status	status = rc_locate_step(&keys->locate, spec->table, keys->missing[keys->at], RC_LOCATE_AT, retry,
											&region, err);

		if (status != RC_OK)
			return status;
		rc_region_unref(region);
		rc_retry_progress(retry);
	}
	*servers = count_servers_of_cached_keys(spec, points, n, NULL, &keys->nmissing);
	rc_keylocate_reset(keys);
	return RC_OK;
}

void
rc_keylocate_init(rc_keylocate *keys, const rc_readspec *spec)
{
	*keys = (rc_keylocate) {.spec = spec};
	rc_locate_init(&keys->locate, spec->client);
	keys->locate.ahead = spec->ahead;
}

void
rc_keylocate_reset(rc_keylocate *keys)
{
	rc_locate_reset(&keys->locate);
	rc_client_free(keys->spec->client, keys->missing);
	keys->missing = NULL;
	keys->nmissing = keys->at = 0;
}
