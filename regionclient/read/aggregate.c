/*
 * aggregate.c
 *		rc_aggregate: aggregates computed by region servers, for several key ranges at a time.
 *
 * Each range is requested region by region, with an explicit stop key, so every row counts once even if the region
 * splits or merges.  After a failure the region is looked up again, and the rest of the range is requested.
 *
 * A call occupies one of a server's RPC handlers until it ends, so each server gets few at a time.  A single timeout
 * fails the whole aggregate: the caller does better to scan the rows, which arrive incrementally.
 *
 * Newer servers can return partial results under quotas.  That is not requested, because servers without HBASE-29301
 * report an empty result if they hit a quota immediately.
 * Upstream: AggregationClient, AggregateImplementation.
 */
#include "regionclient/cluster/client.h"
#include "regionclient/cluster/region_call.h"
#include "regionclient/cluster/registry.h"
#include "regionclient/wire/aggregation.h"
#include "readspec.h"

#include <string.h>

/* Bounds on the number of ranges in flight, which otherwise equals the number of servers. */
#define MIN_RANGES_IN_FLIGHT	32
#define MAX_RANGES_IN_FLIGHT	256

/* A key range being aggregated, and the progress within it. */
typedef struct range_in_progress
{
	rc_region_call rpc;
	bool		busy;
	rc_range	range;
	rc_buf		resume_key;		/* next row key to request; valid if past_first_region */
	bool		past_first_region;
} range_in_progress;

struct rc_aggregate
{
	rc_child	child;			/* must be first; the client frees the aggregate through it */
	rc_client  *client;
	rc_readspec spec;
	rc_aggregate_kind kind;
	void		(*take) (void *ctx, int64_t value);
	void	   *ctx;
	size_t		nstarted;		/* number of ranges started */
	rc_buf		message;
	rc_scanner_stats stats;
	size_t		nslots;
	range_in_progress slots[];
};

static void
aggregate_release(rc_child *child)
{
	rc_aggregate *a = (rc_aggregate *) child;

	for (size_t i = 0; i < a->nslots; i++)
	{
		rc_region_call_reset(&a->slots[i].rpc);
		rc_buf_free(&a->slots[i].resume_key);
	}
	rc_buf_free(&a->message);
	rc_readspec_free(&a->spec);
}

/*
 * Builds the read spec.  Before counting rows, the endpoint removes the first column of the first family from the
 * scan, and reads all of a family that is left without columns.  So a dummy column that no row has is put first.
 */
static rc_status
init_aggregate_readspec(rc_readspec *spec, rc_client *client, const rc_read *read,
						rc_aggregate_kind kind, rc_error *err)
{
	rc_read		changed = *read;
	rc_column  *columns;
	rc_bytes	first;
	bool		whole = false;
	rc_status	status;

	if (kind != RC_AGGREGATE_ROWS || read->ncolumns == 0)
		return rc_readspec_init(spec, client, read, err);
	first = read->columns[0].family;
	for (size_t i = 1; i < read->ncolumns; i++)
	{
		if (rc_bytes_compare(read->columns[i].family, first) < 0)
			first = read->columns[i].family;
	}
	for (size_t i = 0; i < read->ncolumns; i++)
		whole = whole || (read->columns[i].any_qualifier && rc_bytes_equal(read->columns[i].family, first));
	if (whole)
		return rc_readspec_init(spec, client, read, err);
	columns = rc_client_alloc(client, sizeof(rc_column) * (read->ncolumns + 1));
	if (columns == NULL)
		return rc_no_memory(err);
	columns[0] = (rc_column) {first, rc_bytes_of(NULL, 0), false};
	memcpy(columns + 1, read->columns, sizeof(rc_column) * read->ncolumns);
	changed.columns = columns;
	changed.ncolumns++;
	status = rc_readspec_init(spec, client, &changed, err);
	rc_client_free(client, columns);
	return status;
}

static size_t
count_range_slots(const rc_client *client, const rc_read *read)
{
	if (client->region_servers <= MIN_RANGES_IN_FLIGHT || read->nranges <= MIN_RANGES_IN_FLIGHT)
		return MIN_RANGES_IN_FLIGHT;
	return rc_min(client->region_servers, MAX_RANGES_IN_FLIGHT);
}

rc_status
rc_aggregate_open(rc_client *client, const rc_read *read, rc_aggregate_kind kind,
				  void (*take) (void *ctx, int64_t value), void *ctx, rc_aggregate **aggregate, rc_error *err)
{
	size_t		nslots = count_range_slots(client, read);
	rc_aggregate *a = rc_child_alloc(client, sizeof(rc_aggregate) + nslots * sizeof(range_in_progress),
									 aggregate_release);
	rc_status	status;

	*aggregate = NULL;
	if (a == NULL)
		return rc_no_memory(err);
	a->spec.client = client;
	rc_buf_init(&a->message, &client->host);
	status = init_aggregate_readspec(&a->spec, client, read, kind, err);
	if (status != RC_OK)
	{
		rc_child_free(client, &a->child);
		return status;
	}
	RC_ASSERT(rc_ranges_ascend(a->spec.ranges, a->spec.nranges));
	a->client = client;
	a->nslots = nslots;
	a->kind = kind;
	a->take = take;
	a->ctx = ctx;
	for (size_t i = 0; i < a->nslots; i++)
	{
		rc_buf_init(&a->slots[i].resume_key, &client->host);
		rc_region_call_init(&a->slots[i].rpc, client, a);
		a->slots[i].rpc.locate.ahead = a->spec.ahead;
	}
	*aggregate = a;
	return RC_OK;
}

/* ----- requests ----- */

static rc_bytes
next_key_to_aggregate(const range_in_progress *s)
{
	if (s->past_first_region)
		return rc_bytes_of(s->resume_key.data, s->resume_key.len);
	return s->range.start;
}

static void
fill_scan_for_range(const rc_readspec *spec, const range_in_progress *s, Htable__Wire__Scan *scan)
{
	bool		last = rc_region_ends_range(s->rpc.region, &s->range);

	scan->n_column = spec->ncolumns;
	scan->column = spec->columns;
	scan->filter = spec->filter;
	scan->time_range = spec->has_time_range ? (Htable__Wire__TimeRange *) &spec->time_range : NULL;
	scan->has_max_versions = true;
	scan->max_versions = spec->max_versions;
	scan->n_attribute = spec->nattributes;
	scan->attribute = (Htable__Wire__NameBytesPair **) spec->attributes;
	scan->has_cache_blocks = true;
	scan->cache_blocks = spec->cache_blocks;
	scan->has_start_row = scan->has_stop_row = true;
	scan->start_row = rc_binary_data(next_key_to_aggregate(s));
	scan->stop_row = rc_binary_data(last ? s->range.stop : s->rpc.region->end);
	scan->has_include_start_row = scan->has_include_stop_row = true;
	scan->include_start_row = s->past_first_region || s->range.start_inclusive || s->range.start.len == 0;
	scan->include_stop_row = last && s->range.stop_inclusive;
	scan->has_read_type = true;
	scan->read_type = HTABLE__WIRE__SCAN__READ_TYPE__STREAM;
	scan->has_load_column_families_on_demand = spec->filtered;
}

static bool
is_server_busy(const rc_aggregate *a, const rc_server *server)
{
	int			calls = 0;

	for (size_t i = 0; i < a->nslots; i++)
	{
		const range_in_progress *s = &a->slots[i];

		calls += s->rpc.call != NULL && s->rpc.region->server == server;
	}
	return calls >= a->spec.scan_concurrency;
}

static rc_status
send_aggregate_request(rc_region_call *rpc, rc_error *err)
{
	rc_aggregate *a = rpc->owner;
	Htable__Wire__Scan scan = HTABLE__WIRE__SCAN__INIT;
	rc_request	request = {.method = "ExecService",.kind = RC_WAIT_SCAN_OPEN};
	rc_status	status = rc_retry_ready(&rpc->retry, err);

	if (status != RC_OK)
		return status;
	/* another range's call is in flight to this server, and its response ends the wait */
	if (is_server_busy(a, rpc->region->server))
		return RC_AGAIN;
	fill_scan_for_range(&a->spec, (range_in_progress *) rpc, &scan);
	rc_buf_reset(&a->message);
	rc_aggregation_put_request(&a->message, rpc->region->name, a->kind, &scan);
	request.packed = rc_buf_bytes(&a->message);
	if (a->message.failed)
		rc_no_memory(&rpc->failure);
	else if (rc_region_call_send(rpc, RC_CLIENT_SERVICE, &request))
	{
		a->stats.rpcs++;
		a->stats.regions++;
	}
	return RC_OK;
}

/* ----- answers ----- */

static bool
record_aggregate_failure(rc_region_call *rpc)
{
	rc_aggregate *a = rpc->owner;

	a->stats.retries++;
	a->stats.timeouts += rpc->failure.status == RC_RPC_TIMEOUT;
	return rpc->failure.status == RC_RPC_TIMEOUT;
}

/* Moves the range past the region that has just answered. */
static rc_status
advance_past_region(range_in_progress *s, rc_error *err)
{
	bool		good = true;

	rc_retry_progress(&s->rpc.retry);
	s->busy = s->past_first_region = !rc_region_ends_range(s->rpc.region, &s->range);
	if (s->busy)
		good = rc_buf_set(&s->resume_key, s->rpc.region->end);
	rc_region_call_leave(&s->rpc, NULL);
	return good ? RC_OK : rc_no_memory(err);
}

static rc_status
deliver_partial_aggregate(rc_aggregate *a, range_in_progress *s, rc_error *err)
{
	rc_aggregation_answer answer;

	a->stats.bytes += s->rpc.call->size;
	if (!rc_aggregation_parse_response(s->rpc.call->response.message, a->kind, &answer))
		return rc_region_blame(s->rpc.region, "answer of AggregateService", err);
	if (answer.any)
		a->take(a->ctx, answer.value);
	return advance_past_region(s, err);
}

/* ----- steps ----- */

/* Advances one range.  Returns RC_OK when one more of its regions is done. */
static rc_status
step_range_aggregation(rc_aggregate *a, range_in_progress *s, rc_error *err)
{
	static const rc_region_call_ops ops = {.send = send_aggregate_request,.note_failure = record_aggregate_failure};
	rc_status	status = rc_region_call_step(&s->rpc, &ops, a->spec.table, next_key_to_aggregate(s), err);

	if (status != RC_OK)
		return status;
	return deliver_partial_aggregate(a, s, err);
}

static void
assign_next_range_to_slot(rc_aggregate *a, range_in_progress *s)
{
	s->busy = true;
	s->range = a->spec.ranges[a->nstarted++];
	s->past_first_region = false;
	rc_retry_init(&s->rpc.retry, a->client);
}

/* Advances all ranges.  Returns RC_AGAIN if any is unfinished. */
static rc_status
step_all_ranges(rc_aggregate *a, rc_error *err)
{
	bool		waits = false;

	for (size_t i = 0; i < a->nslots; i++)
	{
		range_in_progress *s = &a->slots[i];
		rc_status	status = RC_OK;

		while (status == RC_OK && (s->busy || a->nstarted < a->spec.nranges))
		{
			if (!s->busy)
				assign_next_range_to_slot(a, s);
			status = step_range_aggregation(a, s, err);
		}
		if (status != RC_OK && status != RC_AGAIN)
			return status;
		waits = waits || status == RC_AGAIN;
	}
	return waits ? RC_AGAIN : RC_OK;
}

/*
 * Repeats step_all_ranges until there is no progress, since a response may free a server for a range stepped earlier.
 */
static rc_status
step_ranges_until_blocked(rc_aggregate *a, rc_error *err)
{
	uint64_t	arrivals;
	uint64_t	calls;
	rc_status	status;

	do
	{
		arrivals = a->client->arrivals;
		calls = a->stats.rpcs;
		status = step_all_ranges(a, err);
	} while (status == RC_AGAIN && (arrivals != a->client->arrivals || calls != a->stats.rpcs));
	return status;
}

rc_status
rc_aggregate_run(rc_aggregate *a, rc_error *err)
{
	rc_status	status;

	while ((status = step_ranges_until_blocked(a, err)) == RC_AGAIN)
	{
		status = rc_client_wait(a->client, err);
		if (status != RC_OK)
			break;
	}
	return status;
}

void
rc_aggregate_get_stats(const rc_aggregate *a, rc_scanner_stats *stats)
{
	*stats = a->stats;
}

void
rc_aggregate_close(rc_aggregate *a, bool cancelled)
{
	if (a == NULL)
		return;
	if (cancelled)
		rc_registry_stop(a->client->registry);
	rc_child_free(a->client, &a->child);
}
