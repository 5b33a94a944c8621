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
#include "regionclient/cluster/locate.h"
#include "regionclient/cluster/registry.h"
#include "regionclient/wire/aggregation.h"
#include "readspec.h"

#include <string.h>

#define SERVICE			"ClientService"

/* Ranges that are asked for at a time: as many as there are servers, within these limits. */
#define LEAST_IN_FLIGHT	32
#define MOST_IN_FLIGHT	256

/* A range, and how far it has been asked for. */
typedef struct asking
{
	bool		busy;
	rc_range	range;
	rc_buf		at;				/* the next row to ask for, unless it is where the range starts */
	bool		goes_on;
	rc_retry	retry;
	rc_locate	locate;
	rc_region  *region;
	rc_call    *call;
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
aggregate_free(rc_child *child)
{
	rc_aggregate *a = (rc_aggregate *) child;

	for (size_t i = 0; i < a->nslots; i++)
	{
		rc_call_abandon(a->slots[i].call, NULL);
		rc_locate_reset(&a->slots[i].locate);
		rc_region_unref(a->slots[i].region);
		rc_buf_free(&a->slots[i].at);
	}
	rc_buf_free(&a->message);
	rc_client_disown(&a->child);
	rc_readspec_free(&a->spec);
	rc_client_free(a->client, a);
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
	rc_aggregate *a = rc_client_alloc(client, sizeof(rc_aggregate) + nslots * sizeof(asking));
	rc_status	status;

	*aggregate = NULL;
	if (a == NULL)
		return rc_no_memory(err);
	status = init_spec(&a->spec, client, read, kind, err);
	if (status != RC_OK)
	{
		rc_client_free(client, a);
		return status;
	}
	a->client = client;
	a->nslots = nslots;
	a->kind = kind;
	a->take = take;
	a->ctx = ctx;
	rc_buf_init(&a->message, &client->host);
	for (size_t i = 0; i < a->nslots; i++)
	{
		rc_buf_init(&a->slots[i].at, &client->host);
		rc_locate_init(&a->slots[i].locate, client);
		a->slots[i].locate.ahead = a->spec.ahead;
	}
	a->child.close = aggregate_free;
	rc_client_adopt(client, &a->child);
	*aggregate = a;
	return RC_OK;
}

/* ----- requests ----- */

static rc_bytes
place(const asking *s)
{
	return s->goes_on ? rc_bytes_of(s->at.data, s->at.len) : s->range.start;
}

/* False: out of memory. */
static bool
go_on_at(asking *s, rc_bytes row)
{
	rc_buf_reset(&s->at);
	rc_buf_put(&s->at, row.data, row.len);
	s->goes_on = true;
	return !s->at.failed;
}

/* Does the range end in this region? */
static bool
ends_here(const asking *s)
{
	int			cmp;

	if (s->region->end.len == 0)
		return true;
	if (s->range.stop.len == 0)
		return false;
	cmp = rc_bytes_compare(s->range.stop, s->region->end);
	return cmp < 0 || (cmp == 0 && !s->range.stop_inclusive);
}

static void
fill_scan(const rc_readspec *spec, const asking *s, Htable__Wire__Scan *scan)
{
	bool		last = ends_here(s);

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
	scan->stop_row = rc_binary_data(last ? s->range.stop : s->region->end);
	scan->has_include_start_row = scan->has_include_stop_row = true;
	scan->include_start_row = s->goes_on || s->range.start_inclusive || s->range.start.len == 0;
	scan->include_stop_row = last && s->range.stop_inclusive;
	scan->has_read_type = true;
	scan->read_type = HTABLE__WIRE__SCAN__READ_TYPE__STREAM;
	scan->has_load_column_families_on_demand = spec->filtered;
}

static rc_status
send(rc_aggregate *a, asking *s, rc_error *err)
{
	Htable__Wire__Scan scan = HTABLE__WIRE__SCAN__INIT;
	rc_request	request = {.method = "ExecService",.kind = RC_WAIT_SCAN_OPEN,.region = s->region->name};
	rc_link    *link;
	rc_status	status;

	fill_scan(&a->spec, s, &scan);
	rc_buf_reset(&a->message);
	rc_aggregation_put(&a->message, s->region->name, a->kind, &scan);
	if (a->message.failed)
		return rc_no_memory(err);
	request.packed = rc_bytes_of(a->message.data, a->message.len);
	status = rc_link_get(a->client, s->region->server->name.host, s->region->server->name.port, SERVICE, &link, err);
	if (status == RC_OK)
		status = rc_link_send_retried(link, &request, &s->retry, &s->call, err);
	if (status != RC_OK)
		return status;
	a->stats.rpcs++;
	a->stats.regions++;
	return RC_OK;
}

static bool
is_server_busy(const rc_aggregate *a, const rc_server *server)
{
	int			calls = 0;

	for (size_t i = 0; i < a->nslots; i++)
	{
		const asking *s = &a->slots[i];

		calls += s->call != NULL && s->region->server == server;
	}
	return calls >= a->spec.scan_concurrency;
}

/* ----- answers ----- */

static rc_status
failed(rc_aggregate *a, asking *s, const rc_error *why, rc_error *err)
{
	rc_error	kept = *why;	/* it may be the call's */

	rc_call_free(s->call);
	s->call = NULL;
	a->stats.retries++;
	a->stats.timeouts += kept.status == RC_RPC_TIMEOUT;
	rc_locate_learn(s->region, &kept, &s->retry);
	rc_region_unref(s->region);
	s->region = NULL;
	if (kept.status == RC_RPC_TIMEOUT)
	{
		*err = kept;
		return kept.status;
	}
	return rc_retry_failed(&s->retry, &kept, err);
}

/* Goes on behind the region. */
static rc_status
advance(asking *s, rc_error *err)
{
	bool		good = true;

	rc_retry_progress(&s->retry);
	s->busy = !ends_here(s);
	if (s->busy)
		good = go_on_at(s, s->region->end);
	rc_region_unref(s->region);
	s->region = NULL;
	return good ? RC_OK : rc_no_memory(err);
}

static rc_status
take_answer(rc_aggregate *a, asking *s, rc_error *err)
{
	rc_aggregation_answer answer;
	rc_status	status;

	a->stats.bytes += s->call->size;
	if (!rc_aggregation_parse(s->call->response.message, a->kind, &answer))
	{
		rc_error_set(err, RC_PROTOCOL, "malformed answer of AggregateService");
		rc_link_blame(a->client, s->region->server->name.host, s->region->server->name.port, err);
		return err->status;
	}
	if (answer.any)
		a->take(a->ctx, answer.value);
	status = advance(s, err);
	rc_call_free(s->call);
	s->call = NULL;
	return status;
}

/* ----- steps ----- */

/* RC_OK: a call is on its way; RC_AGAIN: something is waited for. */
static rc_status
begin_call(rc_aggregate *a, asking *s, rc_error *err)
{
	rc_status	status = RC_OK;
	rc_error	why;

	do
	{
		if (s->region == NULL)
			status = rc_locate_step(&s->locate, a->spec.table, place(s), RC_LOCATE_AT, &s->retry, &s->region, err);
		if (status == RC_OK)
			status = rc_retry_ready(&s->retry, err);
		if (status != RC_OK)
			return status;
		/* somebody's answer is waited for, then */
		if (is_server_busy(a, s->region->server))
			return RC_AGAIN;
		if (send(a, s, &why) == RC_OK)
			return RC_OK;
		status = failed(a, s, &why, err);
	} while (status == RC_AGAIN);
	return status;
}

/* RC_OK: the range is done. */
static rc_status
step(rc_aggregate *a, asking *s, rc_error *err)
{
	rc_status	status = RC_OK;

	while (s->busy && (status == RC_OK || status == RC_AGAIN))
	{
		if (s->call == NULL)
		{
			status = begin_call(a, s, err);
			if (status != RC_OK)
				return status;
		}
		if (!s->call->done)
		{
			rc_client_want(a->client, rc_retry_deadline(&s->retry), rc_call_wait_kind(s->call));
			return RC_AGAIN;
		}
		status = s->call->status == RC_OK ? take_answer(a, s, err) : failed(a, s, &s->call->error, err);
	}
	return status;
}

static void
begin_range(rc_aggregate *a, asking *s)
{
	s->busy = true;
	s->range = a->spec.ranges[a->begun++];
	s->goes_on = false;
	rc_retry_init(&s->retry, a->client);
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
			rc_retry_restart(&a->slots[i].retry);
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
	aggregate_free(&a->child);
}
