/*
 * readpoints.c
 *		Checks whether changes received from regions' WALs are visible to reads yet.
 *
 * When a scanner is opened, even for zero rows, the region reports its MVCC read point: the last WAL sequence number
 * that reads see.  The region that now contains a changed row is asked.  If that is not the region named in the WAL,
 * it was opened after a split or merge, and all earlier changes are visible.  An unresponsive region is not an error,
 * so that the changes of the other regions can be read.
 * Upstream: MultiVersionConcurrencyControl, RSRpcServices.newRegionScanner.
 */
#include <stdlib.h>

#include "regionclient/cluster/client.h"
#include "regionclient/cluster/region_call.h"
#include "regionclient/wire/field.h"
#include "regionclient/wire/server_name.h"
#include "regionclient/wire/tablename.h"
#include "regionclient/changes.h"

/* Maximum number of regions queried concurrently. */
#define MAX_REGIONS_IN_FLIGHT	16

/* Failed attempts after which a region counts as unresponsive; enough to get past a stale location. */
#define MAX_READ_POINT_TRIES_PER_REGION	3

/* Field number of mvcc_read_point in ScanResponse. */
#define MVCC_READ_POINT_FIELD	11

typedef struct read_point_request_slot
{
	rc_region_call rpc;
	size_t		from;			/* [from, to) in `sorted`: one region's changes; empty if the lane is free */
	size_t		to;
	rc_bytes	key;			/* row key by which the region is located, from its first change */
} read_point_request_slot;

typedef struct changes_with_array_index
{
	const rc_changes *changes;
	size_t		index;			/* index in the caller's array of changes */
} changes_with_array_index;

struct rc_readpoints
{
	rc_child	child;			/* must be first; the client may be closed before this object */
	rc_client  *client;
	read_point_request_slot lanes[MAX_REGIONS_IN_FLIGHT];
	int			patience;
	rc_change_visibility *verdicts;
	rc_server_name timed_out_server;		/* server that has timed out; port 0 if none has */
	size_t		next;			/* index in `sorted` of the next changes to assign to a lane */
	size_t		n;
	changes_with_array_index sorted[];	/* the changes, sorted by region */
};

static void
release_readpoints(rc_child *child)
{
	rc_readpoints *points = (rc_readpoints *) child;

	for (int i = 0; i < MAX_REGIONS_IN_FLIGHT; i++)
		rc_region_call_reset(&points->lanes[i].rpc);
}

static int
compare_changes_by_region(const void *a, const void *b)
{
	return rc_bytes_compare(((const changes_with_array_index *) a)->changes->region,
							((const changes_with_array_index *) b)->changes->region);
}

rc_status
rc_readpoints_open(rc_client *client, const rc_changes *changes, size_t n, int patience, rc_change_visibility *verdicts,
				   rc_readpoints **points, rc_error *err)
{
	rc_readpoints *new = rc_child_alloc(client, sizeof(*new) + n * sizeof(changes_with_array_index),
										release_readpoints);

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
			new->sorted[new->n++] = (changes_with_array_index) {&changes[i], i};
	}
	qsort(new->sorted, new->n, sizeof(changes_with_array_index), compare_changes_by_region);
	for (int i = 0; i < MAX_REGIONS_IN_FLIGHT; i++)
		rc_region_call_init(&new->lanes[i].rpc, client, new);
	return RC_OK;
}

void
rc_readpoints_close(rc_readpoints *points)
{
	if (points != NULL)
		rc_child_free(points->client, &points->child);
}

static rc_status
send_empty_scan(rc_region_call *rpc, rc_error *err)
{
	const rc_readpoints *points = rpc->owner;
	Htable__Wire__ScanRequest param = HTABLE__WIRE__SCAN_REQUEST__INIT;
	Htable__Wire__RegionSpecifier region = rc_region_specifier(rpc->region->name);
	Htable__Wire__Scan scan = HTABLE__WIRE__SCAN__INIT;
	rc_request	request = {.method = "Scan",.param = &param.base,.kind = RC_WAIT_SCAN_OPEN};
	rc_status	status;

	if (rc_server_name_equal(&rpc->region->server->name, &points->timed_out_server))
		return rc_error_set(err, RC_OPERATION_TIMEOUT, "no answer in time");
	scan.has_start_row = scan.has_stop_row = scan.has_include_stop_row = scan.include_stop_row = true;
	scan.start_row = scan.stop_row = rc_binary_data(((read_point_request_slot *) rpc)->key);
	param.region = &region;
	param.scan = &scan;
	param.has_number_of_rows = param.has_close_scanner = param.close_scanner = true;
	if ((status = rc_retry_ready(&rpc->retry, err)) == RC_OK)
		rc_region_call_send(rpc, RC_CLIENT_SERVICE, &request);
	return status;
}

/* Tests whether the region has this encoded name.  A region's name ends with ".<encoded name>.". */
static bool
has_encoded_name(const rc_region *region, rc_bytes encoded)
{
	rc_bytes	name = region->name;

	return name.len > encoded.len &&
		rc_bytes_equal(rc_bytes_of(name.data + name.len - 1 - encoded.len, encoded.len), encoded);
}

static rc_status
set_verdicts_from_read_point(rc_readpoints *points, read_point_request_slot *lane, rc_error *err)
{
	uint64_t	point;

	if (!rc_field_find_varint(lane->rpc.call->response.message, MVCC_READ_POINT_FIELD, &point))
		return rc_region_blame(lane->rpc.region, "answer to a scan", err);
	for (; lane->from < lane->to; lane->from++)
	{
		const changes_with_array_index *one = &points->sorted[lane->from];

		if (one->changes->sequence > point && has_encoded_name(lane->rpc.region, one->changes->region))
			points->verdicts[one->index] = RC_NOT_YET_VISIBLE;
	}
	rc_region_call_leave(&lane->rpc, NULL);
	return RC_OK;
}

static rc_status
mark_region_unresponsive(rc_readpoints *points, read_point_request_slot *lane)
{
	for (; lane->from < lane->to; lane->from++)
		points->verdicts[points->sorted[lane->from].index] = RC_REGION_SILENT;
	rc_region_call_reset(&lane->rpc);
	return RC_OK;
}

static bool
record_read_point_failure(rc_region_call *rpc)
{
	rc_readpoints *points = rpc->owner;

	/* Evict the location, since the region may have moved by the next check. */
	if (rpc->failure.status == RC_RPC_TIMEOUT)
	{
		points->timed_out_server = rpc->region->server->name;
		rc_regions_evict(points->client->regions, rpc->region);
	}
	return false;
}

/*
 * Advances the request for one region's read point. Returns RC_OK once the visibility of that region's changes is
 * known, or RC_AGAIN to wait.
 */
static rc_status
step_read_point_request(rc_readpoints *points, read_point_request_slot *lane, rc_error *err)
{
	static const rc_region_call_ops ops = {
		.send = send_empty_scan,.note_failure = record_read_point_failure,.most_tries = MAX_READ_POINT_TRIES_PER_REGION
	};
	const rc_changes *changes = points->sorted[lane->from].changes;
	rc_bytes	keys = changes->keys;
	rc_status	status;

	if (!rc_changes_next_row_key(&keys, &lane->key))
		return rc_error_set(err, RC_INVALID, "changes without a row");
	status = rc_region_call_step(&lane->rpc, &ops, changes->table, lane->key, err);
	if (status == RC_OPERATION_TIMEOUT)
		return mark_region_unresponsive(points, lane);
	if (status != RC_OK)
		return status;
	return set_verdicts_from_read_point(points, lane, err);
}

/* Assigns the next region's changes to the request slot `lane` if it is free. Returns false if the slot has no work. */
static bool
assign_next_region_to_slot(rc_readpoints *points, read_point_request_slot *lane)
{
	if (lane->from < lane->to)
		return true;
	lane->from = points->next;
	while (points->next < points->n &&
		   compare_changes_by_region(&points->sorted[lane->from], &points->sorted[points->next]) == 0)
		points->next++;
	lane->to = points->next;
	rc_retry_init(&lane->rpc.retry, points->client);
	lane->rpc.retry.patience = points->patience;
	return lane->from < lane->to;
}

rc_status
rc_readpoints_run(rc_readpoints *points, rc_error *err)
{
	for (;;)
	{
		bool		waits = false;
		rc_status	status;

		for (int i = 0; i < MAX_REGIONS_IN_FLIGHT; i++)
		{
			for (status = RC_OK; status == RC_OK && assign_next_region_to_slot(points, &points->lanes[i]);)
				status = step_read_point_request(points, &points->lanes[i], err);
			if (status != RC_OK && status != RC_AGAIN)
				return status;
			waits |= status == RC_AGAIN;
		}
		status = waits ? rc_client_wait(points->client, err) : RC_OK;
		if (!waits || status != RC_OK)
			return status;
	}
}
