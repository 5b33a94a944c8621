/*
 * prefetch.c
 *		Caches the locations of many regions with one scan of hbase:meta.
 *
 * Like file read-ahead, a table's prefetches start small and grow for as long as they stop short of their bound.  So
 * an operation that needs few regions reads few rows.
 */
#include "prefetch.h"

#include "regions.h"
#include "shared_cache.h"

/*
 * Factor by which the number of hbase:meta rows to prefetch grows after a prefetch that stopped short of its key
 * range's end.
 */
#define PREFETCH_ROW_LIMIT_MULTIPLIER	4

rc_prefetch *
rc_prefetch_join(rc_client *client, rc_bytes table)
{
	rc_prefetch *prefetch = client->prefetches;

	while (prefetch != NULL && !rc_bytes_equal(rc_buf_bytes(&prefetch->table), table))
		prefetch = prefetch->next;
	if (prefetch != NULL)
		prefetch->refs++;
	return prefetch;
}

/* Ends the prefetch's scan and unlinks it from the client, so that no other lookup joins it. */
static void
end_prefetch(rc_prefetch *prefetch)
{
	rc_prefetch **at = &prefetch->client->prefetches;

	while (*at != prefetch)
		at = &(*at)->next;
	*at = prefetch->next;
	rc_metascan_end(prefetch->scan);
	prefetch->scan = NULL;
	rc_shared_cache_release_claim(prefetch->client, rc_buf_bytes(&prefetch->table));
}

void
rc_prefetch_leave(rc_prefetch *prefetch)
{
	if (prefetch == NULL || --prefetch->refs > 0)
		return;
	if (prefetch->outcome == RC_PREFETCH_PENDING)
		end_prefetch(prefetch);
	rc_buf_free(&prefetch->table);
	rc_buf_free(&prefetch->bound);
	rc_client_free(prefetch->client, prefetch);
}

rc_prefetch *
rc_prefetch_begin(const rc_server_name *server, const rc_meta_query *query, rc_retry *retry)
{
	rc_client  *client = retry->client;
	const rc_read_ahead *ahead = rc_regions_read_ahead(client->regions, query->table);
	rc_prefetch *prefetch = ahead != NULL ? rc_client_alloc(client, sizeof(rc_prefetch)) : NULL;
	rc_meta_query grown = *query;

	if (prefetch == NULL)
		return NULL;
	if (grown.rows < ahead->rows)
		grown.rows = ahead->rows;
	prefetch->client = client;
	prefetch->refs = 1;
	prefetch->rows = grown.rows;
	prefetch->next = client->prefetches;
	client->prefetches = prefetch;
	rc_buf_init(&prefetch->table, &client->host);
	rc_buf_init(&prefetch->bound, &client->host);
	rc_buf_put(&prefetch->table, query->table.data, query->table.len);
	rc_buf_put(&prefetch->bound, query->stop.key.data, query->stop.key.len);
	if (!prefetch->table.failed && !prefetch->bound.failed)
		prefetch->scan = rc_metascan_begin(server, &grown, retry);
	if (prefetch->scan != NULL)
		return prefetch;
	rc_prefetch_leave(prefetch);
	return NULL;
}

static bool
has_prefetch_reached_range_end(const rc_prefetch *prefetch, const rc_meta_row *last)
{
	const rc_metascan *scan = prefetch->scan;
	rc_bytes	bound = rc_bytes_of(prefetch->bound.data, prefetch->bound.len);

	if (!scan->parsed.more_in_region || !scan->parsed.more_results || !last->has_info)
		return true;
	if (scan->reversed)
		return rc_bytes_compare(last->region.start, bound) <= 0;
	return last->region.end.len == 0 || (bound.len > 0 && rc_bytes_compare(last->region.end, bound) >= 0);
}

static rc_prefetch_outcome
cache_prefetched_regions(rc_prefetch *prefetch)
{
	const rc_metascan *scan = prefetch->scan;
	rc_meta_row last = {.has_info = false};
	bool		overlap;

	if (rc_metascan_may_be_hbase_1(scan, rc_buf_bytes(&prefetch->table)))
		return RC_PREFETCH_UNCHECKED;
	if (rc_metascan_learn(scan, rc_buf_bytes(&prefetch->table), scan->cells, 0, &last, &overlap,
						  &prefetch->error) != RC_OK)
		return RC_PREFETCH_FAILED;
	if (overlap)
		return RC_PREFETCH_OVERLAP;
	return has_prefetch_reached_range_end(prefetch, &last) ? RC_PREFETCH_COMPLETE : RC_PREFETCH_PARTIAL;
}

static void
set_next_prefetch_row_limit(const rc_prefetch *prefetch)
{
	rc_read_ahead *ahead = rc_regions_read_ahead(prefetch->client->regions, rc_buf_bytes(&prefetch->table));
	uint32_t	more = prefetch->rows * PREFETCH_ROW_LIMIT_MULTIPLIER;

	if (ahead == NULL)
		return;
	if (prefetch->outcome == RC_PREFETCH_PARTIAL)
		ahead->rows = (uint32_t) rc_min(more, RC_PREFETCH_ROWS);
	else
		ahead->rows = 0;
}

rc_prefetch_outcome
rc_prefetch_step(rc_prefetch *prefetch)
{
	rc_metascan *scan = prefetch->scan;
	rc_error   *err = &prefetch->error;

	while (prefetch->outcome == RC_PREFETCH_PENDING)
	{
		rc_status	status = rc_metascan_step(scan, err);
		rc_prefetch_outcome outcome = RC_PREFETCH_FAILED;

		if (status == RC_AGAIN)
			break;
		if (status == RC_OK)
			outcome = cache_prefetched_regions(prefetch);
		else if (scan->call_failed)
			outcome = RC_PREFETCH_CALL_FAILED;
		/* Only the primary replica is trusted to report a problem. */
		if (status == RC_OK && scan->of_replica && outcome != RC_PREFETCH_COMPLETE && outcome != RC_PREFETCH_PARTIAL)
			continue;
		if (outcome == RC_PREFETCH_FAILED && err->status != RC_NO_MEMORY)
			rc_link_blame(prefetch->client, scan->server.host, scan->server.port, err);
		prefetch->outcome = outcome;
		set_next_prefetch_row_limit(prefetch);
		end_prefetch(prefetch);
	}
	return prefetch->outcome;
}
