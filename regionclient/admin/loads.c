/*
 * loads.c
 *		Asking region servers for the load of a table's regions.
 *
 * One question for each server.  Each answer is matched by the names of regions,
 * so a server need not be believed about what it holds.  A server that does not
 * answer leaves its regions unknown: nothing is tried again, since loads are of
 * the moment.  For the same reason a connection is closed after its answer.
 * Upstream: AdminProtos.AdminService.GetRegionLoad.
 */
#include "loads.h"

#include <stdlib.h>
#include <string.h>

#include "regionclient/cluster/client.h"
#include "regionclient/wire/tablename.h"

#define SERVICE			"AdminService"

/* A server that is asked, and which regions are said to be there. */
struct rc_loads_server
{
	size_t		first;
	size_t		n;
	bool		asked;
	rc_call    *call;			/* in flight, or NULL */
};

bool
rc_loads_init(rc_loads *loads, rc_client *client, rc_bytes table)
{
	memset(loads, 0, sizeof(*loads));
	loads->client = client;
	rc_retry_init(&loads->retry, client);
	rc_error_set(&loads->error, RC_NOT_SERVING, "no region server could be asked");
	rc_buf_init(&loads->table, &client->host);
	rc_buf_put(&loads->table, table.data, table.len);
	return !loads->table.failed;
}

bool
rc_loads_add(rc_loads *loads, rc_region *region)
{
	if (!RC_ARRAY_RESERVE(&loads->client->host, loads->regions, loads->allocated, loads->n + 1))
		return false;
	loads->regions[loads->n].region = rc_region_ref(region);
	loads->regions[loads->n].place = loads->n;
	loads->n++;
	return true;
}

void
rc_loads_free(rc_loads *loads)
{
	for (size_t i = 0; i < loads->nservers; i++)
		rc_call_abandon(loads->servers[i].call, NULL);
	for (size_t i = 0; i < loads->n; i++)
		rc_region_unref(loads->regions[i].region);
	rc_client_free(loads->client, loads->servers);
	rc_client_free(loads->client, loads->regions);
	rc_buf_free(&loads->table);
}

/* ----- the servers ----- */

static int
compare_regions(const void *a, const void *b)
{
	const rc_region *x = ((const rc_loads_region *) a)->region;
	const rc_region *y = ((const rc_loads_region *) b)->region;
	int			cmp = rc_server_compare(x->server, y->server);

	return cmp != 0 ? cmp : rc_bytes_compare(x->name, y->name);
}

/* One past the regions of the server that holds the region at `first`. */
static size_t
end_of_server(const rc_loads *loads, size_t first)
{
	size_t		i = first + 1;

	while (i < loads->n && loads->regions[i].region->server == loads->regions[first].region->server)
		i++;
	return i;
}

/* Groups the regions by server.  False: out of memory. */
static bool
group_by_server(rc_loads *loads)
{
	size_t		all = 0;

	if (loads->n > 0)
		qsort(loads->regions, loads->n, sizeof(rc_loads_region), compare_regions);
	for (size_t first = 0; first < loads->n; first = end_of_server(loads, first))
		all++;
	loads->servers = rc_client_alloc(loads->client, (all + 1) * sizeof(rc_loads_server));
	if (loads->servers == NULL)
		return false;
	for (size_t first = 0; first < loads->n; first = end_of_server(loads, first))
	{
		loads->servers[loads->nservers].first = first;
		loads->servers[loads->nservers].n = end_of_server(loads, first) - first;
		loads->nservers++;
	}
	return true;
}

static rc_server *
server_of(const rc_loads *loads, const rc_loads_server *asked)
{
	return loads->regions[asked->first].region->server;
}

static void
ask(rc_loads *loads, rc_loads_server *asked)
{
	const rc_server_name *server = &server_of(loads, asked)->name;
	Htable__Wire__GetRegionLoadRequest param = HTABLE__WIRE__GET_REGION_LOAD_REQUEST__INIT;
	Htable__Wire__TableName name;
	rc_request	request = {0};
	rc_link    *link;

	asked->asked = true;
	if (server->port == 0 || (loads->nservers > 1 && rc_server_is_skipped(server_of(loads, asked), loads->patience)))
		return;
	rc_table_name_set(&name, rc_bytes_of(loads->table.data, loads->table.len));
	param.table_name = &name;
	request.method = "GetRegionLoad";
	request.kind = RC_WAIT_SIZES;
	request.param = &param.base;
	if (rc_link_get(loads->client, server->host, server->port, SERVICE, &link, &loads->error) == RC_OK)
		rc_link_send_retried(link, &request, &loads->retry, &asked->call, &loads->error);
}

/* ----- the answers ----- */

static void
take_load(rc_loads *loads, const rc_loads_server *asked, const rc_region_load *load)
{
	size_t		low = asked->first;
	size_t		high = asked->first + asked->n;

	while (low < high)
	{
		size_t		middle = low + (high - low) / 2;
		const rc_loads_region *found = &loads->regions[middle];
		int			cmp = rc_bytes_compare(load->name, found->region->name);

		if (cmp == 0)
		{
			loads->take(loads->ctx, found->place, load);
			return;
		}
		if (cmp < 0)
			high = middle;
		else
			low = middle + 1;
	}
	if (loads->take_other != NULL)
		loads->take_other(loads->ctx, load);
}

static void
take_answer(rc_loads *loads, rc_loads_server *asked)
{
	const rc_server_name *server = &server_of(loads, asked)->name;
	rc_call    *call = asked->call;
	rc_region_load load;
	rc_reader	r;

	asked->call = NULL;
	if (call->status != RC_OK)
		loads->error = call->error;
	else
	{
		rc_reader_init(&r, call->response.message);
		while (rc_region_load_next(&r, &load))
			take_load(loads, asked, &load);
		if (r.failed)
		{
			rc_error_set(&loads->error, RC_PROTOCOL, "malformed sizes of regions");
			rc_link_blame(loads->client, server->host, server->port, &loads->error);
		}
		else
			loads->answered++;
	}
	rc_call_free(call);
	rc_link_close_if_idle(loads->client, server, SERVICE);
}

/* Returns when missing answers are given up. */
static int64_t
deadline_of(rc_loads *loads)
{
	int64_t		deadline = rc_retry_deadline(&loads->retry);
	int64_t		enough = loads->retry.started + loads->patience;

	return loads->patience > 0 && loads->answered > 0 && enough < deadline ? enough : deadline;
}

/* Looks at one server's question; true: its answer is waited for. */
static bool
step_server(rc_loads *loads, rc_loads_server *asked, bool late, size_t in_flight)
{
	if (!asked->asked && in_flight < RC_LOADS_SERVERS && !late)
		ask(loads, asked);
	if (asked->call != NULL && asked->call->done)
		take_answer(loads, asked);
	if (asked->call == NULL)
		return false;
	if (late)
	{
		rc_error_set(&loads->error, RC_OPERATION_TIMEOUT, "no answer in time");
		rc_call_abandon(asked->call, NULL);
		asked->call = NULL;
		if (loads->answered > 0)
			rc_server_skip(server_of(loads, asked), rc_client_now(loads->client) - loads->retry.started);
		return false;
	}
	rc_client_want(loads->client, INT64_MAX, rc_call_wait_kind(asked->call));
	return true;
}

/* RC_AGAIN: answers are missing, and there is time to wait for them. */
static rc_status
step(rc_loads *loads, rc_error *err)
{
	bool		late = rc_client_now(loads->client) >= deadline_of(loads);
	size_t		in_flight = 0;
	bool		all_asked;

	if (loads->servers == NULL && !group_by_server(loads))
		return rc_no_memory(err);
	for (size_t i = 0; i < loads->nservers; i++)
		in_flight += loads->servers[i].call != NULL;
	do
	{
		all_asked = true;
		for (size_t i = 0; i < loads->nservers; i++)
		{
			bool		before = loads->servers[i].call != NULL;
			bool		waits = step_server(loads, &loads->servers[i], late, in_flight);

			in_flight += (size_t) waits - (size_t) before;
			all_asked &= loads->servers[i].asked;
		}
	} while (in_flight == 0 && !all_asked && !late);
	if (in_flight == 0)
		return RC_OK;
	rc_client_want_also(loads->client, deadline_of(loads));
	return RC_AGAIN;
}

rc_status
rc_loads_read(rc_loads *loads, rc_error *err)
{
	rc_status	status = RC_OK;

	while (status == RC_OK && (status = step(loads, err)) == RC_AGAIN)
		status = rc_client_wait(loads->client, err);
	return status;
}
