/*
 * bulkload_lanes.c
 *		Hands the staged files of a bulk load over to the regions.
 *
 * Pieces are assigned to lanes (slots for concurrent calls) in order.  A piece's files are resent only after a
 * failure that certainly left them in place.  If a response is lost, the server may have moved them, so the piece
 * must be staged again.
 *
 * A server reports every exception of the load itself as "not loaded", whether a file system privilege is missing or
 * the region is closing for a move or split.  Only hbase:meta tells these cases apart.
 * Upstream: RSRpcServices.bulkLoadHFile, SecureBulkLoadManager.secureBulkLoadHFiles, HRegion.bulkLoadHFiles.
 */
#include "bulkload_parts.h"

#include <stdio.h>

#include "regionclient/base/status.h"

/* Maximum concurrent loads per server.  Each occupies an RPC handler while the region flushes and files are copied. */
#define MAX_CONCURRENT_LOADS_PER_SERVER	2

/* Slowest rate at which a server is expected to copy files (4 MB/s). */
#define ASSUMED_SERVER_COPY_BYTES_PER_MS	4096

/*
 * Maximum "not loaded" responses from a region that has not moved.  It may have been busy, or hbase:meta's replica
 * stale.
 */
#define MAX_NOT_LOADED_RESPONSES	3

/*
 * Maximum consecutive rounds of load requests (calls of rc_bulkload_load_staged_files) that lose a response
 * and load nothing.
 */
#define MAX_LOST_RESPONSE_ROUNDS	8

/*
 * Initial backoff after a round of load requests that lost a response, doubled each time: a proxy for a dead server
 * loses every response at once.
 */
#define LOST_RESPONSE_FIRST_BACKOFF_MS	125

/* ----- outcomes of a piece ----- */

static rc_status
set_piece_state(rc_bulk_request_slot *lane, rc_bulk_state state)
{
	lane->piece->state = state;
	return RC_OK;
}

/*
 * Restarts the timeouts of all concurrent region loads, so that none expires because it waited for its turn or for a
 * long call.
 */
static void
restart_load_request_timeouts(rc_bulkload *load)
{
	for (int i = 0; i < RC_BULK_MAX_CONCURRENT_LOADS; i++)
		rc_retry_restart(&load->lanes[i].rpc.retry);
}

static rc_status
mark_piece_loaded(rc_bulkload *load, rc_bulk_request_slot *lane)
{
	rc_buf_set(&load->control_key, lane->piece->first_row);
	load->lost_in_round = 0;
	return set_piece_state(lane, RC_BULK_LOADED);
}

/*
 * Marks a region's files as possibly loaded and to be staged again, after their response was lost. Fails if that has
 * happened too often without progress.
 */
static rc_status
restage_after_lost_response(rc_bulkload *load, rc_bulk_request_slot *lane, const rc_error *why, rc_error *err)
{
	int64_t		now = rc_client_now(load->cluster);
	uint64_t	rounds;

	lane->piece->may_be_loaded = true;
	set_piece_state(lane, RC_BULK_RESTAGE);
	if (load->lost_in_round == 0)
	{
		load->lost_in_round = load->round;
		load->lost_at = now;
	}
	rounds = load->round - load->lost_in_round + 1;
	rc_client_log(load->cluster, RC_LOG_DEBUG, "files of a bulk load must be staged again after %s (%s)",
				  rc_status_name(why->status), why->message);
	if (rounds < MAX_LOST_RESPONSE_ROUNDS && now - load->lost_at < load->cluster->config.operation_timeout)
		return RC_OK;
	*err = *why;
	return err->status;
}

static void
set_load_refused_error(const rc_region *region, rc_error *err)
{
	char		name[300];

	rc_text_copy(name, sizeof(name), region->name);
	rc_error_set(err, RC_LOAD_REFUSED, "region \"%s\" did not load its files, and the log of its server says why",
				 name);
	snprintf(err->server, sizeof(err->server), "%s:%u", region->server->name.host, region->server->name.port);
}

/* ----- answers ----- */

/* Handles a "not loaded" response.  Returns RC_AGAIN if the region is to be looked up again after a backoff. */
static rc_status
retry_after_not_loaded(rc_bulkload *load, rc_bulk_request_slot *lane, rc_error *err)
{
	rc_error	why;

	/* Families are committed one by one, so "not loaded" can be trusted only for a piece with a single family. */
	if (lane->refusals++ == 0)
		lane->trusts_refusal = !lane->piece->may_be_loaded && lane->piece->nfiles == 1;
	lane->piece->may_be_loaded = true;
	rc_region_unref(lane->refusing_region);
	lane->refusing_region = rc_region_ref(lane->rpc.region);
	rc_regions_evict(load->cluster->regions, lane->rpc.region);
	rc_region_call_leave(&lane->rpc, NULL);
	set_load_refused_error(lane->refusing_region, &why);
	why.status = RC_REGION_BUSY;
	return rc_retry_failed(&lane->rpc.retry, &why, err);
}

/*
 * Makes the region loads that are queued for a server look up their regions again, after that server has lost a
 * response.
 */
static void
relocate_waiting_load_requests(rc_bulkload *load, const rc_server *server, const rc_error *why)
{
	for (int i = 0; i < RC_BULK_MAX_CONCURRENT_LOADS; i++)
	{
		rc_bulk_request_slot *lane = &load->lanes[i];

		if (lane->rpc.call == NULL && lane->rpc.region != NULL && lane->rpc.region->server == server)
			rc_region_call_leave(&lane->rpc, why);
	}
}

static rc_status
retry_or_restage_failed_load(rc_bulkload *load, rc_bulk_request_slot *lane, rc_error *err)
{
	rc_error	why = lane->rpc.call->error;
	const rc_status_info *info = rc_status_lookup(why.status);
	rc_status	status;

	if (lane->rpc.call->undelivered || info->untouched)
	{
		rc_region_call_leave(&lane->rpc, &why);
		return rc_retry_failed(&lane->rpc.retry, &why, err);
	}
	restart_load_request_timeouts(load);
	relocate_waiting_load_requests(load, lane->rpc.region->server, &why);
	rc_region_call_leave(&lane->rpc, &why);
	status = restage_after_lost_response(load, lane, &why, err);
	if (info->action != RC_SURFACE)
		return status;
	*err = why;
	return why.status;
}

/*
 * Processes a finished BulkLoadHFile call. Returns RC_OK if no further call is to be made for these files, or RC_AGAIN
 * to retry.
 */
static rc_status
process_load_response(rc_bulkload *load, rc_bulk_request_slot *lane, rc_error *err)
{
	bool		loaded;

	lane->piece->state = RC_BULK_STAGED;
	if (lane->rpc.call->status != RC_OK)
		return retry_or_restage_failed_load(load, lane, err);
	restart_load_request_timeouts(load);
	if (rc_bulk_parse_load_response(lane->rpc.call->response.message, &loaded))
	{
		if (loaded)
			return mark_piece_loaded(load, lane);
		return retry_after_not_loaded(load, lane, err);
	}
	lane->piece->may_be_loaded = true;
	set_piece_state(lane, RC_BULK_RESTAGE);
	return rc_region_blame(lane->rpc.region, "response to BulkLoadHFile", err);
}

/* ----- requests ----- */

static bool
is_same_region_incarnation(const rc_region *a, const rc_region *b)
{
	return a->server == b->server && a->seqnum == b->seqnum && rc_bytes_equal(a->name, b->name);
}

/*
 * Checks that the staged files can be sent to the region just located. Returns RC_AGAIN to go on, or RC_OK if no call
 * is to be made for them.
 */
static rc_status
check_piece_fits_region(rc_bulkload *load, rc_bulk_request_slot *lane, rc_error *err)
{
	bool		fits = rc_region_holds(lane->rpc.region, lane->piece->last_row);
	rc_error	why;

	if (!fits && !lane->rechecked)
	{
		/* The files may have been written for a merged region that the location cache does not know yet. */
		lane->rechecked = true;
		rc_regions_evict(load->cluster->regions, lane->rpc.region);
		rc_region_call_leave(&lane->rpc, NULL);
		return RC_AGAIN;
	}
	if (!fits)
		return set_piece_state(lane, RC_BULK_RESTAGE);
	if (lane->refusing_region == NULL)
		return RC_AGAIN;
	set_load_refused_error(lane->refusing_region, &why);
	/* A server that aborts in the middle of a load also answers "not loaded". */
	if (!is_same_region_incarnation(lane->rpc.region, lane->refusing_region))
		return restage_after_lost_response(load, lane, &why, err);
	if (lane->refusals < MAX_NOT_LOADED_RESPONSES)
		return RC_AGAIN;
	lane->piece->may_be_loaded = !lane->trusts_refusal;
	/* Close the connection: the server caches delegation tokens in it, and a wrong one would break later loads. */
	rc_link_close_if_idle(load->cluster, &lane->rpc.region->server->name, RC_CLIENT_SERVICE);
	*err = why;
	return err->status;
}

static bool
server_has_capacity(const rc_bulkload *load, const rc_server *server)
{
	int			calls = 0;

	for (int i = 0; i < RC_BULK_MAX_CONCURRENT_LOADS; i++)
		calls += load->lanes[i].rpc.call != NULL && load->lanes[i].rpc.region->server == server;
	return calls < MAX_CONCURRENT_LOADS_PER_SERVER;
}

/*
 * Returns the time at which a BulkLoadHFile call times out.  Abandoning it costs another upload and an equally slow
 * copy.  So it gets the whole operation_timeout for the region's lock and flush, plus the time to copy its files.
 */
static int64_t
load_call_deadline(const rc_client *client, uint64_t bytes)
{
	int64_t		expires = rc_client_now(client) + client->config.operation_timeout +
		(int64_t) (bytes / ASSUMED_SERVER_COPY_BYTES_PER_MS);

	if (client->deadline != 0 && client->deadline < expires)
		return client->deadline;
	return expires;
}

static rc_status
send_load_request_for_piece(rc_bulkload *load, rc_bulk_request_slot *lane, rc_error *err)
{
	uint64_t	bytes;

	RC_ASSERT(lane->piece->state == RC_BULK_STAGED && rc_region_holds(lane->rpc.region, lane->piece->last_row));
	if (rc_bulk_build_request(load, lane->piece, lane->rpc.region->name, &bytes, err) != RC_OK)
		return err->status;
	rc_bulk_send_to_region(load, &lane->rpc, "BulkLoadHFile", load_call_deadline(load->cluster, bytes));
	if (lane->rpc.call != NULL)
	{
		lane->piece->state = RC_BULK_SENT;
		return RC_AGAIN;
	}
	rc_region_call_leave(&lane->rpc, &lane->rpc.failure);
	return rc_retry_failed(&lane->rpc.retry, &lane->rpc.failure, err);
}

/* ----- lanes ----- */

/*
 * Advances the load of one region's files. Returns RC_OK if that has ended. With RC_AGAIN, *waits says whether it is
 * blocked.
 */
static rc_status
step_load_request(rc_bulkload *load, rc_bulk_request_slot *lane, bool *waits, rc_error *err)
{
	rc_status	status;

	*waits = lane->rpc.call != NULL && !lane->rpc.call->done;
	if (*waits)
	{
		rc_client_want(load->cluster, lane->rpc.call->expires, rc_call_wait_kind(lane->rpc.call));
		return RC_AGAIN;
	}
	if (lane->rpc.call != NULL)
		return process_load_response(load, lane, err);
	if (load->failure.status != RC_OK)
		return RC_OK;
	if (lane->rpc.region == NULL)
	{
		status = rc_locate_step(&lane->rpc.locate, rc_buf_bytes(&load->table), lane->piece->first_row, RC_LOCATE_AT,
								&lane->rpc.retry, &lane->rpc.region, err);
		*waits = status == RC_AGAIN;
		if (status != RC_OK)
			return status;
		return check_piece_fits_region(load, lane, err);
	}
	*waits = !server_has_capacity(load, lane->rpc.region->server);
	if (*waits)
		return RC_AGAIN;
	return send_load_request_for_piece(load, lane, err);
}

/*
 * Steps the load of one region's files until it blocks or ends. Returns whether it made progress, which may unblock
 * other loads.
 */
static bool
run_load_request_until_blocked(rc_bulkload *load, rc_bulk_request_slot *lane)
{
	rc_status	status = RC_AGAIN;
	bool		waits = false;
	int			steps = 0;
	rc_error	err;

	for (; status == RC_AGAIN && !waits; steps++)
		status = step_load_request(load, lane, &waits, &err);
	if (status == RC_AGAIN)
		return steps > 1;
	if (status != RC_OK && load->failure.status == RC_OK)
		load->failure = err;
	rc_bulk_request_slot_reset(lane);
	return true;
}

static rc_bulk_region_files *
next_staged_piece(rc_bulkload *load, rc_bulk_region_files *pieces, size_t n)
{
	while (load->next < n && pieces[load->next].state != RC_BULK_STAGED)
		load->next++;
	if (load->next >= n || load->failure.status != RC_OK)
		return NULL;
	return &pieces[load->next++];
}

/* Runs all concurrent region loads until they block. Returns whether any is still unfinished. */
static bool
run_load_requests_until_blocked(rc_bulkload *load, rc_bulk_region_files *pieces, size_t n)
{
	bool		moved = true;
	bool		busy = false;

	while (moved)
	{
		moved = busy = false;
		for (int i = 0; i < RC_BULK_MAX_CONCURRENT_LOADS; i++)
		{
			rc_bulk_request_slot *lane = &load->lanes[i];

			if (lane->piece == NULL && (lane->piece = next_staged_piece(load, pieces, n)) != NULL)
				lane->rpc.retry.wake = load->resumes_at;
			if (lane->piece != NULL)
				moved |= run_load_request_until_blocked(load, lane);
			busy |= lane->piece != NULL;
		}
	}
	return busy;
}

static void
begin_round_of_load_requests(rc_bulkload *load)
{
	uint64_t	losing = load->lost_in_round != 0 ? load->round - load->lost_in_round : 0;
	int64_t		pause = 0;
	int64_t		most = load->cluster->config.operation_timeout / 4;

	if (losing > 0 && losing < MAX_LOST_RESPONSE_ROUNDS)
		pause = LOST_RESPONSE_FIRST_BACKOFF_MS << losing;
	load->round++;
	load->next = 0;
	load->failure.status = RC_OK;
	load->resumes_at = rc_client_now(load->cluster) + (pause < most ? pause : most);
}

rc_status
rc_bulkload_load_staged_files(rc_bulkload *load, rc_bulk_region_files *pieces, size_t n, rc_error *err)
{
	if (!load->interrupted)
		begin_round_of_load_requests(load);
	load->interrupted = true;
	while (run_load_requests_until_blocked(load, pieces, n))
		if (rc_client_wait(load->cluster, err) != RC_OK)
			return err->status;
	load->interrupted = false;
	if (load->failure.status != RC_OK)
		*err = load->failure;
	return load->failure.status;
}
