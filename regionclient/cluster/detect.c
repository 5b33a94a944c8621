/*
 * detect.c
 *		Sends the probes by which a connection learns what its region server can do, and answers
 *		queries about the servers of given rows.
 *
 * A connection has at most one probe in flight.  Operations that did not send it wait for its
 * end, and send their own if it has failed.  A query also takes the answers of connections that have been
 * closed since it began, because there may be fewer descriptors than servers.
 */
#include "detect.h"

#include <stdio.h>

#include "client.h"
#include "locate.h"
#include "regionclient/wire/detection.h"
#include "regionclient/wire/tablename.h"

/* A query has at most this many probes in flight, each on a connection of its own. */
#define MOST_PROBES		64

/* ----- one probe ----- */

/* Gives the call the status of the probe in place of that of the RPC. */
static void
record_answer(rc_link *link, rc_call *call)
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
rc_detect_send(rc_link *link, rc_capability wanted, const rc_region *region, const rc_cell *cell,
			   int64_t expires, int64_t deadline, rc_call **call, rc_error *err)
{
	rc_client  *client = region->server->client;
	rc_capabilities *can = rc_link_capabilities(link);
	rc_request	request = {.method = "Multi",.kind = RC_WAIT_WRITE,.region = region->name,.deadline = deadline};
	rc_capability probe = rc_detection_next(can, wanted);
	uint64_t	nonce_group;
	rc_buf		message;
	rc_status	status;

	*call = NULL;
	if (can->probing)
		return RC_OK;
	nonce_group = (uint64_t) rc_client_random(client) << 32;
	nonce_group |= rc_client_random(client);
	rc_buf_init(&message, &client->host);
	rc_detection_put(&message, probe, region->name, cell, nonce_group);
	request.packed = rc_bytes_of(message.data, message.len);
	status = message.failed ? rc_no_memory(err) :
		rc_link_send(link, &request, expires, call, err);
	rc_buf_free(&message);
	if (status == RC_OK && !(*call)->done)
	{
		can->probing = true;
		(*call)->probe = probe;
		(*call)->on_done = record_answer;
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
	rc_child	child;			/* This is the first member, since the client may be closed first. */
	rc_client  *client;
	rc_bytes	table;
	rc_capability capability;
	const rc_bytes *keys;
	bool	   *present;
	size_t		n;
	uint64_t	began;			/* This is comparable with rc_server.probed_at. */
	size_t		settled;		/* The keys before this one have their answers. */
	size_t		at;				/* The current pass over the keys has come this far. */
	bool		incomplete;		/* That pass has met a server whose capability is not known. */
	bool		changed;		/* A probe has ended or failed since that pass began. */
	rc_retry	retry;
	rc_locate	locate;
	pending_probe probes[MOST_PROBES];
	size_t		nprobes;
};

static void
query_release(rc_child *child)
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
	rc_capability_query *new = rc_child_alloc(client, sizeof(rc_capability_query), query_release);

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

/* Returns RC_OK if the failure is to be tried again, after a pause that the next lookup keeps. */
static rc_status
count_failure(rc_capability_query *query, const rc_region *region, const rc_error *why, rc_error *err)
{
	rc_error	copy = *why;
	rc_status	status;

	query->changed = true;
	rc_locate_learn(region, &copy, &query->retry);
	rc_link_blame(query->client, region->server->name.host, region->server->name.port, &copy);
	status = rc_retry_failed(&query->retry, &copy, err);
	return status == RC_AGAIN ? RC_OK : status;
}

/* Returns what is known of a server, by its connection or by a probe since the query began. */
static rc_capabilities
known_of(const rc_capability_query *query, const rc_server *server)
{
	rc_link    *link = rc_link_find(query->client, server->name.host, server->name.port, RC_CLIENT_SERVICE);

	if (link != NULL && (rc_capabilities_know(rc_link_capabilities(link), query->capability) || server->probed_at <= query->began))
		return *rc_link_capabilities(link);
	return server->probed_at > query->began ? server->probed : (rc_capabilities) {0};
}

/* Answers for the key at hand and those behind it in its region, or has their server probed. */
static rc_status
visit_region(rc_capability_query *query, rc_region *region, rc_error *err)
{
	rc_cell		cell = {.row = query->keys[query->at]};
	pending_probe *probe = &query->probes[query->nprobes];
	rc_capabilities can = known_of(query, region->server);
	rc_link    *link;
	rc_status	status;

	if (rc_capabilities_lack(&can, RC_CAN_HBASE_2))
		return rc_capability_error(RC_CAN_HBASE_2, &region->server->name, err);
	do
		query->present[query->at++] = rc_capabilities_have(&can, query->capability);
	while (query->at < query->n && rc_region_holds(region, query->keys[query->at]));
	if (rc_capabilities_know(&can, query->capability))
	{
		if (!query->incomplete)
			query->settled = query->at;
		return RC_OK;
	}
	query->incomplete = true;
	if (query->nprobes == MOST_PROBES)
	{
		query->at = query->n;
		return RC_OK;
	}
	status = rc_link_get(query->client, region->server->name.host, region->server->name.port, RC_CLIENT_SERVICE,
						 &link, err);
	if (status == RC_OK)
		status = rc_detect_send(link, query->capability, region, &cell, rc_retry_call_expires(&query->retry),
								rc_retry_deadline(&query->retry), &probe->call, err);
	if (status != RC_OK)
		return count_failure(query, region, err, err);
	if (probe->call != NULL)
	{
		probe->region = rc_region_ref(region);
		query->nprobes++;
	}
	return RC_OK;
}

/* Takes the probes that have ended off the list. */
static rc_status
collect_probes(rc_capability_query *query, rc_error *err)
{
	rc_status	status = RC_OK;

	for (size_t i = query->nprobes; i-- > 0 && status == RC_OK;)
	{
		pending_probe probe = query->probes[i];

		if (!probe.call->done)
			continue;
		query->changed = true;
		if (probe.call->status != RC_OK)
			status = count_failure(query, probe.region, &probe.call->error, err);
		rc_call_free(probe.call);
		rc_region_unref(probe.region);
		query->probes[i] = query->probes[--query->nprobes];
	}
	return status;
}

/* Goes on with the current pass over the keys. */
static rc_status
visit_keys(rc_capability_query *query, rc_error *err)
{
	rc_status	status = query->at == query->settled ? collect_probes(query, err) : RC_OK;

	while (query->at < query->n && status == RC_OK)
	{
		rc_region  *region;

		status = rc_locate_step(&query->locate, query->table, query->keys[query->at], RC_LOCATE_AT, &query->retry,
								&region, err);
		if (status == RC_OK)
			status = visit_region(query, region, err);
		rc_region_unref(region);
	}
	return status;
}

/* Repeats the pass, from the first key without an answer, until all have one.  RC_AGAIN means that it must wait. */
static rc_status
step(rc_capability_query *query, rc_error *err)
{
	rc_status	status;

	while ((status = visit_keys(query, err)) == RC_OK && query->incomplete)
	{
		bool		changed;

		status = collect_probes(query, err);
		changed = query->changed;
		query->at = query->settled;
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

	while ((status = step(query, err)) == RC_AGAIN)
	{
		status = rc_client_wait(query->client, err);
		if (status != RC_OK)
			break;
	}
	return status;
}
