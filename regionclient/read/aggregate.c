/*
 * aggregate.c
 *		rc_aggregate: numbers that region servers compute, several ranges at a time.
 *
 * Each range is asked for region by region, and the region is told where to end: so what
 * it answers counts once, whatever becomes of it.  After a failure the region is looked up
 * anew, and asked for what its range still lacks.
 *
 * A call keeps one of a server's handlers busy to its end, so a server has few at a time.
 * One without an answer in time is the end of all: the caller does better to read the rows,
 * which come piece by piece.
 *
 * Newer servers would answer in parts where they have quotas.  They are not asked to: those
 * from before HBASE-29301 say that there is nothing, when they come to a quota at once.
 * Upstream: AggregationClient, AggregateImplementation.
 */
#include "regionclient/cluster/client.h"
#include "regionclient/cluster/region_call.h"
#include "regionclient/cluster/registry.h"
#include "regionclient/wire/aggregation.h"
#include "readspec.h"

#include <string.h>

/* Ranges that are asked for at a time: as many as there are servers, within these limits. */
#define LEAST_IN_FLIGHT	32
#define MOST_IN_FLIGHT	256

/* A range, and how far it has been asked for. */
typedef struct asking
{
	rc_region_call rpc;
	bool		busy;
	rc_range	range;
	rc_buf		at;				/* the next row to ask for, unless it is where the range starts */
	bool		goes_on;
} asking;

struct rc_aggregate
{
	rc_child	child;			/* first member: the client closes it by this */
	rc_client  *client;
	rc_readspec spec;
	rc_aggregate_kind kind;
	void		(*take) (void *ctx, int64_t value);
	void	   *ctx;
	size_t		begun;			/* ranges */
	rc_buf		message;
	bool		interrupted;	/* the last call was */
	rc_scanner_stats stats;
	size_t		nslots;
	asking		slots[];
};

static void
aggregate_release(rc_child *child)
{
	rc_aggregate *a = (rc_aggregate *) child;

	for (size_t i = 0; i < a->nslots; i++)
	{
		rc_region_call_reset(&a->slots[i].rpc);
		rc_buf_free(&a->slots[i].at);
	}
	rc_buf_free(&a->message);
	rc_readspec_free(&a->spec);
}

/*
 * The endpoint takes the first column of the first family out of the scan before it
 * counts rows, and of a family without columns it takes all.  So one that no row has
 * comes before the others.
 */
static rc_status
init_spec(rc_readspec *spec, rc_client *client, const rc_read *read, rc_aggregate_kind kind, rc_error *err)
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

rc_status
rc_aggregate_open(rc_client *client, const rc_read *read, rc_aggregate_kind kind, void (*take) (void *ctx, int64_t value),
				  void *ctx, rc_aggregate **aggregate, rc_error *err)
{
	size_t		servers = client->region_servers < MOST_IN_FLIGHT ? client->region_servers : MOST_IN_FLIGHT;
	size_t		nslots = servers > LEAST_IN_FLIGHT && read->nranges > LEAST_IN_FLIGHT ? servers : LEAST_IN_FLIGHT;
	rc_aggregate *a = rc_child_alloc(client, sizeof(rc_aggregate) + nslots * sizeof(asking), aggregate_release);
	rc_status	status;

	*aggregate = NULL;
	if (a == NULL)
		return rc_no_memory(err);
	a->spec.client = client;
	rc_buf_init(&a->message, &client->host);
	status = init_spec(&a->spec, client, read, kind, err);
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
		rc_buf_init(&a->slots[i].at, &client->host);
		rc_region_call_init(&a->slots[i].rpc, client, a);
		a->slots[i].rpc.locate.ahead = a->spec.ahead;
	}
	*aggregate = a;
	return RC_OK;
}

/* ----- requests ----- */

static rc_bytes
place(const asking *s)
{
	return s->goes_on ? rc_bytes_of(s->at.data, s->at.len) : s->range.start;
}

static void
fill_scan(const rc_readspec *spec, const asking *s, Htable__Wire__Scan *scan)
{
	bool		last = rc_region_ends_range(s->rpc.region, &s->range);

	scan->n_column = spec->ncolumns;
	scan->column = spec->columns;
	scan->filter = spec->filter;
	scan->time_range = spec->has_time_range ? (Htable__Wire__TimeRange *) &spec->time_range : NULL;
	scan->has_max_versions = true;
	scan->max_versions = spec->max_versions;
	scan->has_cache_blocks = true;
	scan->cache_blocks = spec->cache_blocks;
	scan->has_start_row = scan->has_stop_row = true;
	scan->start_row = rc_binary_data(place(s));
	scan->stop_row = rc_binary_data(last ? s->range.stop : s->rpc.region->end);
	scan->has_include_start_row = scan->has_include_stop_row = true;
	scan->include_start_row = s->goes_on || s->range.start_inclusive || s->range.start.len == 0;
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
		const asking *s = &a->slots[i];

		calls += s->rpc.call != NULL && s->rpc.region->server == server;
	}
	return calls >= a->spec.scan_concurrency;
}

static rc_status
send(rc_region_call *rpc, rc_error *err)
{
	rc_aggregate *a = rpc->owner;
	Htable__Wire__Scan scan = HTABLE__WIRE__SCAN__INIT;
	rc_request	request = {.method = "ExecService",.kind = RC_WAIT_SCAN_OPEN};
	rc_status	status = rc_retry_ready(&rpc->retry, err);

	if (status != RC_OK)
		return status;
	/* somebody's answer is waited for, then */
	if (is_server_busy(a, rpc->region->server))
		return RC_AGAIN;
	fill_scan(&a->spec, (asking *) rpc, &scan);
	rc_buf_reset(&a->message);
	rc_aggregation_put(&a->message, rpc->region->name, a->kind, &scan);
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
note_failure(rc_region_call *rpc)
{
	rc_aggregate *a = rpc->owner;

	a->stats.retries++;
	a->stats.timeouts += rpc->failure.status == RC_RPC_TIMEOUT;
	return rpc->failure.status == RC_RPC_TIMEOUT;
}

/* Goes on behind the region. */
static rc_status
advance(asking *s, rc_error *err)
{
	bool		good = true;

	rc_retry_progress(&s->rpc.retry);
	s->busy = s->goes_on = !rc_region_ends_range(s->rpc.region, &s->range);
	if (s->busy)
		good = rc_buf_set(&s->at, s->rpc.region->end);
	rc_region_call_leave(&s->rpc, NULL);
	return good ? RC_OK : rc_no_memory(err);
}

static rc_status
take_answer(rc_aggregate *a, asking *s, rc_error *err)
{
	rc_aggregation_answer answer;

	a->stats.bytes += s->rpc.call->size;
	if (!rc_aggregation_parse(s->rpc.call->response.message, a->kind, &answer))
		return rc_region_blame(s->rpc.region, "answer of AggregateService", err);
	if (answer.any)
		a->take(a->ctx, answer.value);
	return advance(s, err);
}

/* ----- steps ----- */

/* RC_OK: the range is done in one more region. */
static rc_status
step(rc_aggregate *a, asking *s, rc_error *err)
{
	static const rc_region_call_ops ops = {.send = send,.note_failure = note_failure};
	rc_status	status = rc_region_call_step(&s->rpc, &ops, a->spec.table, place(s), err);

	return status == RC_OK ? take_answer(a, s, err) : status;
}

static void
begin_range(rc_aggregate *a, asking *s)
{
	s->busy = true;
	s->range = a->spec.ranges[a->begun++];
	s->goes_on = false;
	rc_retry_init(&s->rpc.retry, a->client);
}

/* RC_AGAIN: some range is not done. */
static rc_status
step_all(rc_aggregate *a, rc_error *err)
{
	bool		waits = false;

	for (size_t i = 0; i < a->nslots; i++)
	{
		asking	   *s = &a->slots[i];
		rc_status	status = RC_OK;

		while (status == RC_OK && (s->busy || a->begun < a->spec.nranges))
		{
			if (!s->busy)
				begin_range(a, s);
			status = step(a, s, err);
		}
		if (status != RC_OK && status != RC_AGAIN)
			return status;
		waits = waits || status == RC_AGAIN;
	}
	return waits ? RC_AGAIN : RC_OK;
}

/* Until nothing moves: an answer may free a server for a range that was stepped before. */
static rc_status
settle(rc_aggregate *a, rc_error *err)
{
	uint64_t	arrivals;
	uint64_t	calls;
	rc_status	status;

	do
	{
		arrivals = a->client->arrivals;
		calls = a->stats.rpcs;
		status = step_all(a, err);
	} while (status == RC_AGAIN && (arrivals != a->client->arrivals || calls != a->stats.rpcs));
	return status;
}

rc_status
rc_aggregate_run(rc_aggregate *a, rc_error *err)
{
	rc_status	status;

	for (size_t i = 0; i < a->nslots && !a->interrupted; i++)
	{
		if (a->slots[i].busy)
			rc_retry_restart(&a->slots[i].rpc.retry);
	}
	while ((status = settle(a, err)) == RC_AGAIN)
	{
		status = rc_client_wait(a->client, err);
		if (status != RC_OK)
			break;
	}
	a->interrupted = status == RC_INTERRUPTED;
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
