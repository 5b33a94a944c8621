/*
 * readpoints.c
 *		Whether reads see what the logs of regions have told.
 *
 * A region tells up to which entry of its log reads see when a scanner is opened; one for
 * no rows will do.  The region that holds a changed row is asked.  If that is another than
 * the log names, it was opened after a split or merge, with all that came before.
 * A region that does not answer is no error, so that the changes of all others can be read.
 * Upstream: MultiVersionConcurrencyControl, RSRpcServices.newRegionScanner.
 */
#include <stdlib.h>

#include "regionclient/cluster/client.h"
#include "regionclient/cluster/locate.h"
#include "regionclient/wire/field.h"
#include "regionclient/wire/tablename.h"

/* Regions that are asked at a time. */
#define LANES			16

/* A region counts as silent after so many failed tries, which outlast a stale location. */
#define MOST_TRIES		3

/* ScanResponse.mvcc_read_point */
#define READ_POINT		11

typedef struct point_lane
{
	size_t		from;			/* the changes of a region in `sorted`; none: the lane is free */
	size_t		to;
	rc_retry	retry;
	rc_locate	locate;
	rc_region  *region;			/* NULL: to be looked up */
	rc_call    *call;
} point_lane;

typedef struct placed_changes
{
	const rc_changes *changes;
	size_t		place;
} placed_changes;

struct rc_readpoints
{
	rc_child	child;			/* first member: the client may be closed first */
	rc_client  *client;
	point_lane	lanes[LANES];
	int			patience;
	rc_visibility *verdicts;
	rc_server_name silent;		/* This server has let its time pass; port 0 means that none has. */
	size_t		next;			/* to get a lane */
	size_t		n;
	placed_changes sorted[];	/* by region */
};

static void
leave_region(point_lane *lane)
{
	rc_call_abandon(lane->call, NULL);
	rc_region_unref(lane->region);
	lane->call = NULL;
	lane->region = NULL;
}

static void
points_free(rc_child *child)
{
	rc_readpoints *points = (rc_readpoints *) child;

	for (int i = 0; i < LANES; i++)
	{
		leave_region(&points->lanes[i]);
		rc_locate_reset(&points->lanes[i].locate);
	}
	rc_client_disown(child);
	rc_client_free(points->client, points);
}

static int
compare_regions(const void *a, const void *b)
{
	return rc_bytes_compare(((const placed_changes *) a)->changes->region, ((const placed_changes *) b)->changes->region);
}

rc_status
rc_readpoints_open(rc_client *client, const rc_changes *changes, size_t n, int patience, rc_visibility *verdicts,
				   rc_readpoints **points, rc_error *err)
{
	rc_readpoints *new = rc_client_alloc(client, sizeof(rc_readpoints) + n * sizeof(placed_changes));

	*points = new;
	if (new == NULL)
		return rc_no_memory(err);
	new->client = client;
	new->patience = patience;
	new->verdicts = verdicts;
	for (size_t i = 0; i < n; i++)
	{
		verdicts[i] = RC_VISIBLE;
		if (changes[i].region.len > 0)
			new->sorted[new->n++] = (placed_changes) {&changes[i], i};
	}
	qsort(new->sorted, new->n, sizeof(placed_changes), compare_regions);
	for (int i = 0; i < LANES; i++)
		rc_locate_init(&new->lanes[i].locate, client);
	new->child.close = points_free;
	rc_client_adopt(client, &new->child);
	return RC_OK;
}

void
rc_readpoints_close(rc_readpoints *points)
{
	if (points != NULL)
		points_free(&points->child);
}

static rc_status
ask(rc_client *client, point_lane *lane, rc_bytes key, rc_error *err)
{
	Htable__Wire__ScanRequest param = HTABLE__WIRE__SCAN_REQUEST__INIT;
	Htable__Wire__RegionSpecifier region = HTABLE__WIRE__REGION_SPECIFIER__INIT;
	Htable__Wire__Scan scan = HTABLE__WIRE__SCAN__INIT;
	rc_request	request = {.method = "Scan",.param = &param.base,.kind = RC_WAIT_SCAN_OPEN,.region = lane->region->name};
	rc_link    *link;
	rc_status	status = rc_link_get(client, lane->region->server->name.host, lane->region->server->name.port, "ClientService", &link, err);

	region.type = HTABLE__WIRE__REGION_SPECIFIER__TYPE__REGION_NAME;
	region.value = rc_binary_data(lane->region->name);
	scan.has_start_row = scan.has_stop_row = scan.has_include_stop_row = scan.include_stop_row = true;
	scan.start_row = scan.stop_row = rc_binary_data(key);
	param.region = &region;
	param.scan = &scan;
	param.has_number_of_rows = param.has_close_scanner = param.close_scanner = true;
	return status == RC_OK ? rc_link_send_retried(link, &request, &lane->retry, &lane->call, err) : status;
}

/* A region's name ends with ".<encoded name>.". */
static bool
is_called(const rc_region *region, rc_bytes encoded)
{
	rc_bytes	name = region->name;

	return name.len > encoded.len && rc_bytes_equal(rc_bytes_of(name.data + name.len - 1 - encoded.len, encoded.len), encoded);
}

static rc_status
take_answer(rc_readpoints *points, point_lane *lane, rc_error *err)
{
	uint64_t	point;

	if (!rc_field_find_varint(lane->call->response.message, READ_POINT, &point))
	{
		rc_error_set(err, RC_PROTOCOL, "malformed answer to a scan");
		rc_link_blame(points->client, lane->region->server->name.host, lane->region->server->name.port, err);
		return RC_PROTOCOL;
	}
	for (; lane->from < lane->to; lane->from++)
	{
		const placed_changes *one = &points->sorted[lane->from];

		if (one->changes->sequence > point && is_called(lane->region, one->changes->region))
			points->verdicts[one->place] = RC_NOT_YET_VISIBLE;
	}
	leave_region(lane);
	return RC_OK;
}

static rc_status
give_up(rc_readpoints *points, point_lane *lane)
{
	for (; lane->from < lane->to; lane->from++)
		points->verdicts[points->sorted[lane->from].place] = RC_REGION_SILENT;
	leave_region(lane);
	rc_locate_reset(&lane->locate);
	return RC_OK;
}

static bool
is_on_silent_server(const rc_readpoints *points, const rc_region *region)
{
	return region->server->name.port == points->silent.port && strcmp(region->server->name.host, points->silent.host) == 0;
}

/* RC_OK: the lane has got further; RC_AGAIN: it waits. */
static rc_status
step(rc_readpoints *points, point_lane *lane, rc_error *err)
{
	const rc_changes *changes = points->sorted[lane->from].changes;
	rc_bytes	keys = changes->keys;
	rc_bytes	key;
	rc_error	why;
	rc_status	status;

	if (!rc_changes_key(&keys, &key))
		return rc_error_set(err, RC_INVALID, "changes without a row");
	if (lane->retry.tries >= MOST_TRIES || (lane->region != NULL && lane->call == NULL && is_on_silent_server(points, lane->region)))
		return give_up(points, lane);
	if (lane->region == NULL)
		return rc_locate_step(&lane->locate, changes->table, key, RC_LOCATE_AT, &lane->retry, &lane->region, err);
	if (lane->call == NULL)
	{
		status = rc_retry_ready(&lane->retry, err);
		if (status != RC_OK || ask(points->client, lane, key, &why) == RC_OK)
			return status;
	}
	else if (!lane->call->done)
	{
		rc_client_want(points->client, rc_retry_deadline(&lane->retry), rc_call_wait_kind(lane->call));
		return RC_AGAIN;
	}
	else if (lane->call->status == RC_OK)
		return take_answer(points, lane, err);
	else
		why = lane->call->error;
	/* The region may be elsewhere by the next question. */
	if (why.status == RC_RPC_TIMEOUT)
	{
		points->silent = lane->region->server->name;
		rc_regions_evict(points->client->regions, lane->region);
	}
	rc_locate_learn(lane->region, &why, &lane->retry);
	leave_region(lane);
	status = rc_retry_failed(&lane->retry, &why, err);
	return status == RC_AGAIN ? RC_OK : status;
}

/* A free lane takes the next region.  False: it has nothing to do. */
static bool
occupy(rc_readpoints *points, point_lane *lane)
{
	if (lane->from < lane->to)
		return true;
	lane->from = points->next;
	while (points->next < points->n && compare_regions(&points->sorted[lane->from], &points->sorted[points->next]) == 0)
		points->next++;
	lane->to = points->next;
	rc_retry_init(&lane->retry, points->client);
	lane->retry.patience = points->patience;
	return lane->from < lane->to;
}

rc_status
rc_readpoints_run(rc_readpoints *points, rc_error *err)
{
	for (;;)
	{
		bool		waits = false;
		rc_status	status;

		for (int i = 0; i < LANES; i++)
		{
			for (status = RC_OK; status == RC_OK && occupy(points, &points->lanes[i]);)
				if ((status = step(points, &points->lanes[i], err)) == RC_OPERATION_TIMEOUT)
					status = give_up(points, &points->lanes[i]);
			if (status != RC_OK && status != RC_AGAIN)
				return status;
			waits |= status == RC_AGAIN;
		}
		status = waits ? rc_client_wait(points->client, err) : RC_OK;
		if (!waits || status != RC_OK)
			return status;
	}
}
