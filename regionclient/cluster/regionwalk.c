/*
 * regionwalk.c
 *		The regions of a table, one after the other.
 *
 * Regions are found as scans find them, through the cache, which learns many at
 * a time from hbase:meta.  Each begins where the one before ended, so a table
 * that is split or merged meanwhile is still walked without a gap.
 */
#include "regionwalk.h"

#include <string.h>

#include "client.h"
#include "locate.h"
#include "registry.h"
#include "regionclient/wire/tablename.h"

struct rc_regionwalk
{
	rc_child	child;			/* first member: the client may be closed first */
	rc_client  *client;
	rc_buf		table;
	rc_buf		cursor;			/* where the next region begins */
	rc_buf		until;
	int			refreshes;		/* So many more regions are looked up without the cache. */
	size_t		seeks;
	bool		ended;
	bool		sought;			/* the cursor may be inside a region */
	bool		interrupted;	/* the last call was */
	rc_retry	retry;
	rc_locate	locate;
	rc_region  *region;			/* given out last */
};

static void
walk_release(rc_child *child)
{
	rc_regionwalk *walk = (rc_regionwalk *) child;

	rc_locate_reset(&walk->locate);
	rc_region_unref(walk->region);
	rc_buf_free(&walk->table);
	rc_buf_free(&walk->cursor);
	rc_buf_free(&walk->until);
}

rc_status
rc_regionwalk_open(rc_client *client, rc_bytes table, rc_regionwalk **walk, rc_error *err)
{
	rc_regionwalk *new = rc_child_alloc(client, sizeof(rc_regionwalk), walk_release);

	table = rc_table_name_bare(table);
	*walk = NULL;
	if (new == NULL)
		return rc_no_memory(err);
	new->client = client;
	rc_buf_init(&new->table, &client->host);
	rc_buf_init(&new->cursor, &client->host);
	rc_buf_init(&new->until, &client->host);
	rc_retry_init(&new->retry, client);
	rc_locate_init(&new->locate, client);
	rc_buf_put(&new->table, table.data, table.len);
	if (new->table.failed)
	{
		rc_child_free(client, &new->child);
		return rc_no_memory(err);
	}
	*walk = new;
	return RC_OK;
}

/* Finds the region at the cursor. */
static rc_status
find(rc_regionwalk *walk, rc_region **region, rc_error *err)
{
	rc_bytes	table = rc_bytes_of(walk->table.data, walk->table.len);
	rc_bytes	cursor = rc_bytes_of(walk->cursor.data, walk->cursor.len);
	rc_status	status;

	if (!walk->interrupted)
	{
		rc_retry_restart(&walk->retry);
		walk->locate.refresh = walk->refreshes > 0;
		walk->refreshes -= walk->locate.refresh;
	}
	while ((status = rc_locate_step(&walk->locate, table, cursor,
									walk->sought ? RC_LOCATE_AT : RC_LOCATE_RUN, &walk->retry,
									region, err)) == RC_AGAIN)
	{
		status = rc_client_wait(walk->client, err);
		if (status != RC_OK)
			break;
	}
	walk->interrupted = status == RC_INTERRUPTED;
	return status;
}

rc_status
rc_regionwalk_next(rc_regionwalk *walk, const rc_bytes **start, rc_error *err)
{
	const rc_snapshot *snapshot = walk->client->snapshot;
	rc_bytes	end;

	*start = NULL;
	if (walk->ended)
		return RC_OK;
	if (snapshot != NULL)
	{
		const rc_range *range = rc_snapshot_region(snapshot, rc_snapshot_find(snapshot, rc_bytes_of(walk->cursor.data, walk->cursor.len)));

		*start = &range->start;
		end = range->stop;
	}
	else
	{
		rc_region  *region;
		rc_status	status = find(walk, &region, err);

		if (status != RC_OK)
			return status;
		rc_retry_progress(&walk->retry);
		rc_region_unref(walk->region);
		walk->region = region;
		*start = &region->start;
		end = region->end;
	}
	walk->ended = end.len == 0;
	walk->sought = false;
	return rc_buf_set(&walk->cursor, end) ? RC_OK : rc_no_memory(err);
}

rc_bytes
rc_regionwalk_end(const rc_regionwalk *walk)
{
	return rc_bytes_of(walk->cursor.data, walk->cursor.len);
}

uint32_t
rc_regionwalk_server(const rc_regionwalk *walk)
{
	return walk->region != NULL && walk->region->server != NULL ? walk->region->server->hash : 0;
}

void
rc_regionwalk_expect_seeks(rc_regionwalk *walk)
{
	walk->locate.ahead.wanted = walk->locate.ahead.all = true;
}

/* The region of a key inside one is looked up alone, and those behind it by the next call. */
void
rc_regionwalk_survey(rc_regionwalk *walk)
{
	walk->refreshes = walk->sought ? 2 : 1;
	walk->locate.lenient = true;
}

rc_status
rc_regionwalk_seek(rc_regionwalk *walk, rc_bytes key, rc_bytes until, rc_error *err)
{
	rc_locate_reset(&walk->locate);
	walk->ended = false;
	walk->sought = key.len > 0;
	walk->interrupted = false;
	rc_buf_set(&walk->cursor, key);
	rc_buf_set(&walk->until, until);
	walk->locate.ahead.until = rc_bytes_of(walk->until.data, walk->until.len);
	walk->locate.ahead.wanted = ++walk->seeks >= RC_LOCATE_MANY;
	if (walk->cursor.failed || walk->until.failed)
		return rc_no_memory(err);
	return RC_OK;
}

rc_region *
rc_regionwalk_region(const rc_regionwalk *walk)
{
	return walk->region;
}

void
rc_regionwalk_close(rc_regionwalk *walk)
{
	if (walk == NULL)
		return;
	if (walk->interrupted)
		rc_registry_stop(walk->client->registry);
	rc_child_free(walk->client, &walk->child);
}
