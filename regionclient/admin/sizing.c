/*
 * sizing.c
 *		The sizes of a table's regions, asked of some of the servers that hold them.
 *
 * The first regions are listed by one call of hbase:meta, and a few of their servers are asked.
 * A server tells the sizes of all its regions by name, and a name holds the start key.  So where
 * the list does not reach the end, those servers supply a sample of the other regions, and the
 * work is the same for a table of any size.
 *
 * Each sampled region stands for as many as the table has servers for each one that has answered.
 * The number of servers is estimated by mark and recapture: the servers of the first quarter of the
 * list hold about the same share of the rest of the list as they are of all servers.
 */
#include <stdlib.h>
#include <string.h>

#include "regionclient/cluster/client.h"
#include "loads.h"
#include "regionclient/cluster/prefetch.h"
#include "regionclient/cluster/regionwalk.h"

/* Split parents take up rows too.  A list with so many regions is not worth another call. */
#define ENOUGH_REGIONS	(RC_PREFETCH_ROWS / 2)

/* If no marked server comes again, there are taken to be so many times the servers that were seen. */
#define UNSEEN_SERVERS	4

struct rc_sizing
{
	rc_child	child;			/* first member: the client may be closed first */
	rc_client  *client;
	rc_buf		stop;
	int			most_servers;
	rc_regionwalk *walk;		/* This is NULL once the regions are listed. */
	rc_region  *listed[RC_PREFETCH_ROWS];
	size_t		nlisted;
	rc_loads	loads;
	size_t		asked[RC_PREFETCH_ROWS];	/* These are the places in the list of the regions of `loads`. */
	rc_region_size *sizes;		/* The listed regions come first.  The others own their start keys. */
	size_t		n;
	size_t		allocated;
	bool		lacks_memory;
	rc_table_sizes result;
};

static void
sizing_release(rc_child *child)
{
	rc_sizing  *sizing = (rc_sizing *) child;

	rc_loads_free(&sizing->loads);
	for (size_t i = 0; i < sizing->nlisted; i++)
		rc_region_unref(sizing->listed[i]);
	for (size_t i = sizing->nlisted; i < sizing->n; i++)
		rc_client_free(sizing->client, (void *) sizing->sizes[i].start.data);
	rc_client_free(sizing->client, sizing->sizes);
	rc_buf_free(&sizing->stop);
}

/* ----- sizes ----- */

static bool
is_before_stop(const rc_sizing *sizing, rc_bytes key)
{
	return sizing->stop.len == 0 || rc_bytes_compare(key, rc_bytes_of(sizing->stop.data, sizing->stop.len)) < 0;
}

static rc_bytes
end_of_list(const rc_sizing *sizing)
{
	return sizing->listed[sizing->nlisted - 1]->end;
}

static bool
is_list_whole(const rc_sizing *sizing)
{
	return sizing->nlisted > 0 && (end_of_list(sizing).len == 0 || !is_before_stop(sizing, end_of_list(sizing)));
}

static void
set_size(rc_region_size *size, const rc_region_load *load)
{
	size->known = true;
	size->stored_mb = load->stored_mb;
	size->memory_mb = load->memory_mb;
	size->files = load->files;
	/* HBase before 2.4.10 rounds down to 0, where later releases say 1. */
	if (load->stored_mb == 0 && load->memory_mb == 0)
	{
		size->stored_mb = load->files > 0;
		size->memory_mb = load->files == 0 && load->writes > 0;
	}
}

static void
take_load(void *ctx, size_t place, const rc_region_load *load)
{
	rc_sizing  *sizing = ctx;

	set_size(&sizing->sizes[sizing->asked[place]], load);
}

/* Adds a size behind those of the list.  It returns NULL if there is no memory. */
static rc_region_size *
add_sampled(rc_sizing *sizing, rc_bytes start)
{
	const rc_host *host = &sizing->client->host;
	rc_region_size size = {.known = false};

	if (!RC_ARRAY_RESERVE(host, sizing->sizes, sizing->allocated, sizing->n + 1))
		return NULL;
	if (!rc_bytes_copy(host, start, &size.start))
		return NULL;
	sizing->sizes[sizing->n] = size;
	return &sizing->sizes[sizing->n++];
}

/* The name of a secondary replica has "_<number>" behind the id. */
static bool
is_secondary(rc_bytes name)
{
	size_t		at = name.len;

	while (at > 0 && name.data[at - 1] != ',' && name.data[at - 1] != '_')
		at--;
	return at > 0 && name.data[at - 1] == '_';
}

static void
take_unlisted(void *ctx, const rc_region_load *load)
{
	rc_sizing  *sizing = ctx;
	rc_bytes	table = sizing->listed[0]->table;
	rc_bytes	start = rc_region_name_start(load->name, table.len);
	rc_region_size *size;

	if (!rc_region_name_is_of(load->name, table) || is_secondary(load->name) ||
		rc_bytes_compare(start, end_of_list(sizing)) < 0 || !is_before_stop(sizing, start))
		return;
	size = add_sampled(sizing, start);
	if (size != NULL)
		set_size(size, load);
	sizing->lacks_memory |= size == NULL;
}

/* ----- servers ----- */

/* Marks the servers of the first n listed regions, and counts them. */
static size_t
mark_servers(rc_sizing *sizing, size_t n)
{
	uint64_t	mark = ++sizing->client->marks;
	size_t		servers = 0;

	for (size_t i = 0; i < n; i++)
	{
		rc_server  *server = sizing->listed[i]->server;

		servers += server->mark != mark && server->name.port != 0;
		server->mark = mark;
	}
	return servers;
}

static double
count_servers(rc_sizing *sizing)
{
	double		seen = (double) mark_servers(sizing, sizing->nlisted);
	size_t		first = sizing->nlisted / 4;
	double		marked = (double) mark_servers(sizing, first);
	size_t		again = 0;
	double		estimate;

	if (is_list_whole(sizing))
		return seen;
	for (size_t i = first; i < sizing->nlisted; i++)
		again += sizing->listed[i]->server->mark == sizing->client->marks;
	estimate = again > 0 ? marked * (double) (sizing->nlisted - first) / (double) again : seen * UNSEEN_SERVERS;
	return estimate > seen ? estimate : seen;
}

/*
 * Has the loads ask the servers of regions at equal distances, and then any others.  The first and the
 * last region are among them, since tables with growing keys have their data there.
 */
static bool
choose_servers(rc_sizing *sizing)
{
	uint64_t	mark = ++sizing->client->marks;
	size_t		most = (size_t) sizing->most_servers;
	size_t		chosen = 0;

	for (size_t i = 0; i < most + sizing->nlisted && chosen < most; i++)
	{
		rc_server  *server = sizing->listed[i < most ? i * (sizing->nlisted - 1) / (most - 1) : i - most]->server;

		chosen += server->mark != mark && server->name.port != 0;
		server->mark = mark;
	}
	for (size_t i = 0; i < sizing->nlisted; i++)
	{
		sizing->asked[sizing->loads.n] = i;
		if (sizing->listed[i]->server->mark == mark && !rc_loads_add(&sizing->loads, sizing->listed[i]))
			return false;
	}
	return true;
}

/* ----- the question ----- */

rc_status
rc_sizing_open(rc_client *client, const rc_sizing_request *request, rc_sizing **sizing, rc_error *err)
{
	rc_sizing  *new = rc_child_alloc(client, sizeof(rc_sizing), sizing_release);
	rc_status	status;

	*sizing = NULL;
	if (new == NULL)
		return rc_no_memory(err);
	new->client = client;
	new->most_servers = request->servers > 2 ? request->servers : 2;
	rc_buf_init(&new->stop, &client->host);
	rc_buf_put(&new->stop, request->stop.data, request->stop.len);
	status = rc_loads_init(&new->loads, client, request->table) && !new->stop.failed
		? rc_regionwalk_open(client, request->table, &new->walk, err) : rc_no_memory(err);
	if (status == RC_OK)
		status = rc_regionwalk_seek(new->walk, request->start, request->stop, err);
	if (status != RC_OK)
	{
		rc_sizing_close(new);
		return status;
	}
	rc_regionwalk_survey(new->walk);
	new->loads.patience = request->patience;
	new->loads.take = take_load;
	new->loads.ctx = new;
	*sizing = new;
	return RC_OK;
}

static bool
wants_region(rc_sizing *sizing)
{
	if (is_list_whole(sizing) || sizing->nlisted == RC_PREFETCH_ROWS)
		return false;
	return sizing->nlisted < ENOUGH_REGIONS ||
		rc_regions_at(sizing->client->regions, sizing->listed[0]->table, end_of_list(sizing)) != NULL;
}

static rc_status
list_regions(rc_sizing *sizing, rc_error *err)
{
	while (wants_region(sizing))
	{
		const rc_bytes *start;
		rc_status	status = rc_regionwalk_next(sizing->walk, &start, err);

		if (status != RC_OK)
			return status;
		sizing->listed[sizing->nlisted++] = rc_region_ref(rc_regionwalk_region(sizing->walk));
	}
	rc_regionwalk_close(sizing->walk);
	sizing->walk = NULL;
	sizing->sizes = rc_client_alloc(sizing->client, sizing->nlisted * sizeof(rc_region_size));
	if (sizing->sizes == NULL || !choose_servers(sizing))
		return rc_no_memory(err);
	sizing->n = sizing->allocated = sizing->nlisted;
	for (size_t i = 0; i < sizing->nlisted; i++)
		sizing->sizes[i] = (rc_region_size) {.start = sizing->listed[i]->start,.regions = 1};
	if (is_list_whole(sizing))
		return RC_OK;
	sizing->loads.take_other = take_unlisted;
	return add_sampled(sizing, end_of_list(sizing)) != NULL ? RC_OK : rc_no_memory(err);
}

static int
compare_starts(const void *a, const void *b)
{
	const rc_region_size *x = a;
	const rc_region_size *y = b;
	int			cmp = rc_bytes_compare(x->start, y->start);

	return cmp != 0 ? cmp : y->known - x->known;
}

/* Puts the sampled regions in order.  One that has moved between two answers counts once. */
static void
weigh_sample(rc_sizing *sizing, double each)
{
	rc_region_size *sizes = sizing->sizes;
	size_t		n = sizing->nlisted;

	qsort(sizes + n, sizing->n - n, sizeof(rc_region_size), compare_starts);
	for (size_t i = n; i < sizing->n; i++)
	{
		sizes[i].regions = each;
		if (rc_bytes_equal(sizes[i].start, sizes[n - 1].start))
			rc_client_free(sizing->client, (void *) sizes[i].start.data);
		else
			sizes[n++] = sizes[i];
	}
	sizing->n = n;
}

rc_status
rc_sizing_read(rc_sizing *sizing, const rc_table_sizes **sizes, rc_error *err)
{
	rc_loads   *loads = &sizing->loads;
	rc_table_sizes *result = &sizing->result;
	rc_status	status = RC_OK;

	*sizes = result;
	if (sizing->walk != NULL)
		status = list_regions(sizing, err);
	if (status == RC_OK)
		status = rc_loads_read(loads, err);
	result->listed = sizing->nlisted;
	if (status != RC_OK)
		return status;
	if (sizing->lacks_memory)
		return rc_no_memory(err);
	if (loads->answered == 0)
	{
		*err = loads->error;
		return err->status;
	}
	result->servers = count_servers(sizing);
	weigh_sample(sizing, result->servers / (double) loads->answered);
	result->regions = sizing->sizes;
	result->n = sizing->n;
	return RC_OK;
}

void
rc_sizing_close(rc_sizing *sizing)
{
	if (sizing == NULL)
		return;
	rc_regionwalk_close(sizing->walk);
	rc_child_free(sizing->client, &sizing->child);
}
