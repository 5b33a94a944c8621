/*
 * detect.c
 *		Sends the probes that detect a region server's capabilities, and answers capability queries about the servers
 *		of given rows.
 *
 * A connection has at most one probe in flight.  Other operations wait for that probe, and send their own if it
 * fails.  A query also uses the results of connections that have been closed since it began, because there may be
 * fewer descriptors than servers.
 */
#include "detect.h"

#include <stdio.h>

#include "client.h"
#include "locate.h"
#include "regionclient/wire/detection.h"
#include "regionclient/wire/tablename.h"

/* Maximum number of probes that a query has in flight, each on its own connection. */
#define MAX_PROBES_IN_FLIGHT	64

/* ----- one probe ----- */

/* Records a probe's result in the connection, and replaces the call's RPC status by the probe's status. */
static void
record_probe_result(rc_link *link, rc_call *call)
{
	rc_capabilities *can = rc_link_capabilities(link);
	rc_error	err;

	can->probing = false;
	if (call->size == 0)
		return;
	call->status = rc_detection_read(can, call->probe, &call->response, &err);
	if (call->status == RC_OK)
	{
		rc_server  *server = rc_server_find(call->client, call->server.host, call->server.port);

		server->probed = *can;
		server->unpaced = 0;
		server->probed_at = ++server->client->marks;
		return;
	}
	if (err.server[0] == '\0')
		snprintf(err.server, sizeof(err.server), "%s:%u", call->server.host, call->server.port);
	call->error = err;
}

rc_status
rc_detect_send_probe(rc_link *link, rc_capability wanted, const rc_region *region, const rc_cell *cell,
					 int64_t expires, int64_t deadline, rc_call **call, rc_error *err)
{
	rc_client  *client = region->server->client;
	rc_capabilities *can = rc_link_capabilities(link);
	rc_request	request = {.method = "Multi",.kind = RC_WAIT_WRITE,.region = region->name,.deadline = deadline};
	rc_capability probe = rc_detection_next_probe(can, wanted);
	uint64_t	nonce_group;
	rc_buf		message;
	rc_status	status;

	*call = NULL;
	if (can->probing)
		return RC_OK;
	nonce_group = (uint64_t) rc_client_random(client) << 32;
	nonce_group |= rc_client_random(client);
	rc_buf_init(&message, &client->host);
	rc_detection_put_probe(&message, probe, region->name, cell, nonce_group);
	request.packed = rc_bytes_of(message.data, message.len);
	if (message.failed)
		status = rc_no_memory(err);
	else
		status = rc_link_send(link, &request, expires, call, err);
	rc_buf_free(&message);
	if (status == RC_OK && !(*call)->done)
	{
		can->probing = true;
		(*call)->probe = probe;
		(*call)->on_done = record_probe_result;
	}
	return status;
}

/* ----- queries ----- */

typedef struct pending_probe
{
	rc_call    *call;
	rc_region  *region;
} pending_probe;

struct rc_capability_query
{
	rc_child	child;			/* must be first; the client may be closed before the query */
	rc_client  *client;
	rc_bytes	table;
	rc_capability capability;
	const rc_bytes *keys;
	bool	   *present;
	size_t		n;
	uint64_t	began;			/* rc_client.marks at the start, to compare with rc_server.probed_at */
	size_t		nanswered;		/* number of leading keys that have a final answer */
	size_t		next_key;		/* index of the next key in the current pass */
	bool		incomplete;		/* the current pass met a server whose capability is unknown */
	bool		changed;		/* a probe has ended or failed during the current pass */
	rc_retry	retry;
	rc_locate	locate;
	pending_probe probes[MAX_PROBES_IN_FLIGHT];
	size_t		nprobes;
};

static void
release_capability_query(rc_child *child)
{
	rc_capability_query *query = (rc_capability_query *) child;

	for (size_t i = 0; i < query->nprobes; i++)
	{
		rc_call_abandon(query->probes[i].call, NULL);
		rc_region_unref(query->probes[i].region);
	}
	rc_locate_reset(&query->locate);
}

rc_status
rc_capability_query_open(rc_client *client, rc_bytes table, rc_capability capability,
						 const rc_bytes *keys, bool *present, size_t n,
						 rc_capability_query **query, rc_error *err)
{
	rc_capability_query *new = rc_child_alloc(client, sizeof(rc_capability_query), release_capability_query);

	*query = new;
	if (new == NULL)
		return rc_no_memory(err);
	new->client = client;
	new->table = rc_table_name_bare(table);
	new->capability = capability;
	new->keys = keys;
	new->present = present;
	new->n = n;
	new->began = client->marks;
	rc_retry_init(&new->retry, client);
	rc_locate_init(&new->locate, client);
	return RC_OK;
}

void
rc_capability_query_close(rc_capability_query *query)
{
	if (query != NULL)
		rc_child_free(query->client, &query->child);
}

/* Records a failed probe.  Returns RC_OK if it will be retried; the next region lookup applies the backoff. */
static rc_status
record_probe_failure(rc_capability_query *query, const rc_region *region, const rc_error *why, rc_error *err)
{
	rc_error	copy = *why;
	rc_status	status;

	query->changed = true;
	rc_locate_learn(region, &copy, &query->retry);
	rc_link_blame(query->client, region->server->name.host, region->server->name.port, &copy);
	status = rc_retry_failed(&query->retry, &copy, err);
	return status == RC_AGAIN ? RC_OK : status;
}

/* Returns a server's known capabilities, from its connection or from a probe made since the query began. */
static rc_capabilities
known_server_capabilities(const rc_capability_query *query, const rc_server *server)
{
	rc_link    *link = rc_link_find(query->client, server->name.host, server->name.port, RC_CLIENT_SERVICE);

	if (link != NULL &&
		(rc_capabilities_know(rc_link_capabilities(link), query->capability) || server->probed_at <= query->began))
		return *rc_link_capabilities(link);
	if (server->probed_at > query->began)
		return server->probed;
	return (rc_capabilities) {0};
}

/* Answers the query for the current key and the following keys in its region, or probes the region's server. */
static rc_status
look_up_or_probe_capability(rc_capability_query *query, rc_region *region, rc_error *err)
{
	rc_cell		cell = {.row = query->keys[query->next_key]};
	pending_probe *probe = &query->probes[query->nprobes];
	rc_capabilities can = known_server_capabilities(query, region->server);
	rc_link    *link;
	rc_status	status;

	if (rc_capabilities_lack(&can, RC_CAN_HBASE_2))
		return rc_capability_error(RC_CAN_HBASE_2, &region->server->name, err);
	do
		query->present[query->next_key++] = rc_capabilities_have(&can, query->capability);
	while (query->next_key < query->n && rc_region_holds(region, query->keys[query->next_key]));
	if (rc_capabilities_know(&can, query->capability))
	{
		if (!query->incomplete)
			query->nanswered = query->next_key;
		return RC_OK;
	}
	query->incomplete = true;
	if (query->nprobes == MAX_PROBES_IN_FLIGHT)
	{
		query->next_key = query->n;
		return RC_OK;
	}
	status = rc_link_get(query->client, region->server->name.host, region->server->name.port, RC_CLIENT_SERVICE,
						 &link, err);
	if (status == RC_OK)
		status = rc_detect_send_probe(link, query->capability, region, &cell, rc_retry_call_expires(&query->retry),
									  rc_retry_deadline(&query->retry), &probe->call, err);
	if (status != RC_OK)
		return record_probe_failure(query, region, err, err);
	if (probe->call != NULL)
	{
		probe->region = rc_region_ref(region);
		query->nprobes++;
	}
	return RC_OK;
}

/* Removes the finished probes from the query, and records their failures. */
static rc_status
collect_finished_probes(rc_capability_query *query, rc_error *err)
{
	rc_status	status = RC_OK;

	for (size_t i = query->nprobes; i-- > 0 && status == RC_OK;)
	{
		pending_probe probe = query->probes[i];

		if (!probe.call->done)
			continue;
		query->changed = true;
		if (probe.call->status != RC_OK)
			status = record_probe_failure(query, probe.region, &probe.call->error, err);
		rc_call_free(probe.call);
		rc_region_unref(probe.region);
		query->probes[i] = query->probes[--query->nprobes];
	}
	return status;
}

/*
 * Continues the pass over the query's row keys, answering each from its server's capabilities or probing that server.
 */
static rc_status
check_capability_for_remaining_keys(rc_capability_query *query, rc_error *err)
{
	rc_status	status = RC_OK;

	if (query->next_key == query->nanswered)
		status = collect_finished_probes(query, err);
	while (query->next_key < query->n && status == RC_OK)
	{
		rc_region  *region;

		status = rc_locate_step(&query->locate, query->table, query->keys[query->next_key], RC_LOCATE_AT, &query->retry,
								&region, err);
		if (status == RC_OK)
			status = look_up_or_probe_capability(query, region, err);
		rc_region_unref(region);
	}
	return status;
}

/* Repeats the pass from the first unanswered key until all keys are answered.  Returns RC_AGAIN to wait. */
static rc_status
step_capability_query(rc_capability_query *query, rc_error *err)
{
	rc_status	status;

	while ((status = check_capability_for_remaining_keys(query, err)) == RC_OK && query->incomplete)
	{
		bool		changed;

		status = collect_finished_probes(query, err);
		changed = query->changed;
		query->next_key = query->nanswered;
		query->incomplete = query->changed = false;
		if (status != RC_OK)
			break;
		if (changed)
			continue;
		rc_client_want(query->client, rc_retry_deadline(&query->retry),
					   query->nprobes > 0 ? rc_call_wait_kind(query->probes[0].call) : RC_WAIT_WRITE);
		return RC_AGAIN;
	}
	return status;
}

rc_status
rc_capability_query_run(rc_capability_query *query, rc_error *err)
{
	rc_status	status;

	while ((status = step_capability_query(query, err)) == RC_AGAIN)
	{
		status = rc_client_wait(query->client, err);
		if (status != RC_OK)
			break;
	}
	return status;
}
