/*
 * sizing.c
 *		The sizes of a table's regions, asked of the servers that hold them.
 *
 * The regions are walked first, from the cache where it knows them.  Sizes are
 * for estimates, so late ones are of no use, and of many servers some are enough.
 */
#include <string.h>

#include "regionclient/cluster/client.h"
#include "loads.h"
#include "regionclient/cluster/regionwalk.h"
#include "regionclient/cluster/registry.h"

struct rc_sizing
{
	rc_child	child;			/* first member: the client may be closed first */
	rc_client  *client;
	rc_regionwalk *walk;
	bool		interrupted;	/* the last call was */
	rc_loads	loads;
	rc_region_size *sizes;		/* in key order */
};

static rc_status
no_memory(rc_error *err)
{
	return rc_error_set(err, RC_NO_MEMORY, "out of memory");
}

static void
sizing_free(rc_child *child)
{
	rc_sizing  *sizing = (rc_sizing *) child;

	rc_loads_free(&sizing->loads);
	rc_client_free(sizing->client, sizing->sizes);
	rc_client_disown(&sizing->child);
	rc_client_free(sizing->client, sizing);
}

static void
take_load(void *ctx, size_t place, const rc_region_load *load)
{
	rc_sizing  *sizing = ctx;
	rc_region_size *size = &sizing->sizes[place];

	size->known = true;
	size->stored_mb = load->stored_mb;
	size->memory_mb = load->memory_mb;
	/* HBase before 2.4.10 rounds down to 0, where later releases say 1. */
	if (load->stored_mb == 0 && load->memory_mb == 0)
	{
		size->stored_mb = load->files > 0;
		size->memory_mb = load->files == 0 && load->writes > 0;
	}
}

rc_status
rc_sizing_open(rc_client *client, rc_bytes table, rc_sizing **sizing, rc_error *err)
{
	rc_sizing  *new = rc_client_alloc(client, sizeof(rc_sizing));
	rc_status	status;

	*sizing = NULL;
	if (new == NULL)
		return no_memory(err);
	new->client = client;
	new->child.close = sizing_free;
	rc_client_adopt(client, &new->child);
	status = rc_loads_init(&new->loads, client, table)
		? rc_regionwalk_open(client, table, &new->walk, err) : no_memory(err);
	new->loads.sample = true;
	new->loads.take = take_load;
	new->loads.ctx = new;
	if (status != RC_OK)
		sizing_free(&new->child);
	else
		*sizing = new;
	return status;
}

static rc_status
walk_regions(rc_sizing *sizing, rc_error *err)
{
	rc_loads   *loads = &sizing->loads;

	for (;;)
	{
		const rc_bytes *start;
		rc_status	status = rc_regionwalk_next(sizing->walk, &start, err);

		if (status != RC_OK)
			return status;
		if (start == NULL)
			break;
		if (!rc_loads_add(loads, rc_regionwalk_region(sizing->walk)))
			return no_memory(err);
	}
	sizing->sizes = rc_client_alloc(sizing->client, loads->n * sizeof(rc_region_size));
	if (sizing->sizes == NULL)
		return no_memory(err);
	for (size_t i = 0; i < loads->n; i++)
		sizing->sizes[i].start = loads->regions[i].region->start;
	rc_regionwalk_close(sizing->walk);
	sizing->walk = NULL;
	return RC_OK;
}

rc_status
rc_sizing_read(rc_sizing *sizing, const rc_region_size **regions, size_t *n, rc_error *err)
{
	rc_loads   *loads = &sizing->loads;
	rc_status	status = RC_OK;

	if (!sizing->interrupted)
		rc_retry_restart(&loads->retry);
	sizing->interrupted = false;
	if (sizing->walk != NULL)
		status = walk_regions(sizing, err);
	if (status == RC_OK)
		status = rc_loads_read(loads, err);
	sizing->interrupted = status == RC_INTERRUPTED;
	*regions = sizing->sizes;
	*n = loads->n;
	if (status != RC_OK || loads->answered)
		return status;
	*err = loads->error;
	return err->status;
}

void
rc_sizing_close(rc_sizing *sizing)
{
	if (sizing == NULL)
		return;
	rc_regionwalk_close(sizing->walk);
	sizing_free(&sizing->child);
}
