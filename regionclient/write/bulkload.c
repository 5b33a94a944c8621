/*
 * bulkload.c
 *		Begins and ends a bulk load, for which HBase creates and removes a staging directory.
 *
 * The URL of that directory is the bulk token.  One token serves all regions and servers.  CleanupBulkLoad deletes
 * whatever path it is given, so it is only ever given the token that PrepareBulkLoad returned.
 * Upstream: SecureBulkLoadManager, RSRpcServices.prepareBulkLoad and cleanupBulkLoad.
 */
#include "bulkload_parts.h"

#include "regionclient/storage/storage_parts.h"
#include "regionclient/wire/tablename.h"

/* ----- lanes ----- */

static void
reset_region_call(rc_region_call *rpc)
{
	rc_region_call_reset(rpc);
	rc_retry_init(&rpc->retry, rpc->locate.client);
}

void
rc_bulk_request_slot_reset(rc_bulk_request_slot *lane)
{
	reset_region_call(&lane->rpc);
	rc_region_unref(lane->refusing_region);
	lane->refusing_region = NULL;
	lane->piece = NULL;
	lane->rechecked = false;
	lane->refusals = 0;
}

void
rc_bulk_send_to_region(rc_bulkload *load, rc_region_call *rpc, const char *method, int64_t expires)
{
	const rc_server_name *server = &rpc->region->server->name;
	rc_request	request = {
		.method = method,.packed = rc_buf_bytes(&load->message),.once = true,.deadline = rc_retry_deadline(&rpc->retry),
		.kind = RC_WAIT_WRITE,.region = rpc->region->name
	};
	rc_link    *link;

	if (load->message.failed)
		rc_no_memory(&rpc->failure);
	else if (rc_link_get(load->cluster, server->host, server->port, RC_CLIENT_SERVICE, &link, &rpc->failure) == RC_OK)
		rc_link_send(link, &request, expires, &rpc->call, &rpc->failure);
}

/* ----- opening and closing ----- */

rc_status
rc_bulkload_open(rc_client *cluster, rc_client *storage, rc_bytes table, const char *url,
				 rc_bulkload **load, rc_error *err)
{
	rc_buf		empty = {.host = &cluster->host};
	rc_hadoop_url parsed;
	rc_bulkload *new;

	*load = NULL;
	if (url != NULL && !rc_hadoop_url_parse(rc_bytes_cstr(url), &parsed))
		return rc_error_set(err, RC_INVALID, "the URL by which region servers reach the storage is malformed");
	if ((new = rc_client_alloc(cluster, sizeof(rc_bulkload))) == NULL)
		return rc_no_memory(err);
	new->cluster = cluster;
	new->storage = storage;
	new->table = new->message = new->control_key = new->bulk_token = new->url = new->directory = new->path =
		new->sizes = empty;
	rc_region_call_init(&new->control, cluster, new);
	for (int i = 0; i < RC_BULK_MAX_CONCURRENT_LOADS; i++)
		rc_region_call_init(&new->lanes[i].rpc, cluster, new);
	rc_text_append_bytes(&new->table, rc_table_name_bare(table));
	if (url != NULL)
		rc_text_append(&new->url, "%.*s://%.*s%.*s", RC_TEXT(parsed.scheme), RC_TEXT(parsed.authority),
					   RC_TEXT(parsed.path));
	if (new->table.failed || new->url.failed)
	{
		rc_bulkload_close(new);
		return rc_no_memory(err);
	}
	*load = new;
	return RC_OK;
}

void
rc_bulkload_close(rc_bulkload *load)
{
	if (load == NULL)
		return;
	rc_bulk_close_file(load);
	reset_region_call(&load->control);
	for (int i = 0; i < RC_BULK_MAX_CONCURRENT_LOADS; i++)
		rc_bulk_request_slot_reset(&load->lanes[i]);
	rc_buf_free(&load->table);
	rc_buf_free(&load->message);
	rc_buf_free(&load->control_key);
	rc_buf_free(&load->bulk_token);
	rc_buf_free(&load->url);
	rc_buf_free(&load->directory);
	rc_buf_free(&load->path);
	rc_buf_free(&load->sizes);
	rc_client_free(load->cluster, load);
}

/* ----- the staging directory ----- */

/* Sends PrepareBulkLoad if there is no bulk token yet, and otherwise CleanupBulkLoad. */
static rc_status
send_prepare_or_cleanup(rc_region_call *rpc, rc_error *err)
{
	rc_bulkload *load = rpc->owner;
	bool		prepares = load->bulk_token.len == 0;

	(void) err;
	rc_buf_reset(&load->message);
	if (prepares)
		rc_bulk_put_prepare_request(&load->message, rc_buf_bytes(&load->table), rpc->region->name);
	else
		rc_bulk_put_cleanup_request(&load->message, rc_buf_bytes(&load->bulk_token), rpc->region->name);
	rc_bulk_send_to_region(load, rpc, prepares ? "PrepareBulkLoad" : "CleanupBulkLoad",
						   rc_retry_call_expires(&rpc->retry));
	return RC_OK;
}

static bool
note_prepare_or_cleanup_failure(rc_region_call *rpc)
{
	if (rpc->failure.status == RC_UNREADABLE_CALL)
		rc_capability_error(RC_CAN_HBASE_2, &rpc->region->server->name, &rpc->failure);
	return false;
}

/* Advances the PrepareBulkLoad or CleanupBulkLoad call.  Returns RC_OK once it has a response, or RC_AGAIN to wait. */
static rc_status
step_prepare_or_cleanup(rc_bulkload *load, rc_error *err)
{
	static const rc_region_call_ops ops = {
		.send = send_prepare_or_cleanup,.note_failure = note_prepare_or_cleanup_failure
	};

	return rc_region_call_step(&load->control, &ops, rc_buf_bytes(&load->table), rc_buf_bytes(&load->control_key), err);
}

static rc_status
save_bulk_token(rc_bulkload *load, rc_error *err)
{
	rc_bytes	token;

	if (!rc_bulk_parse_prepare_response(load->control.call->response.message, &token))
		return rc_region_blame(load->control.region, "response to PrepareBulkLoad", err);
	rc_buf_put(&load->bulk_token, token.data, token.len);
	return load->bulk_token.failed ? rc_no_memory(err) : RC_OK;
}

rc_status
rc_bulkload_prepare(rc_bulkload *load, rc_error *err)
{
	rc_status	status;

	if (load->bulk_token.len == 0)
	{
		while ((status = step_prepare_or_cleanup(load, err)) == RC_AGAIN)
			if (rc_client_wait(load->cluster, err) != RC_OK)
				return err->status;
		if (status == RC_OK)
			status = save_bulk_token(load, err);
		reset_region_call(&load->control);
		if (status != RC_OK)
			return status;
	}
	return rc_bulk_choose_directory(load, err);
}

const char *
rc_bulkload_directory(const rc_bulkload *load)
{
	return load->directory.len > 0 ? (const char *) load->directory.data : NULL;
}

/* ----- cleaning up ----- */

static bool
is_in_flight(const rc_region_call *rpc)
{
	return rpc->call != NULL && !rpc->call->done;
}

static void
await_call_in_flight(rc_bulkload *load, const rc_region_call *rpc, int64_t until)
{
	rc_error	ignored;

	while (is_in_flight(rpc) && rc_client_now(load->cluster) < until && rc_bulk_cleanup_may_wait(load, &ignored))
	{
		rc_client_want(load->cluster, until, RC_WAIT_WRITE);
		rc_client_wait(load->cluster, &ignored);
	}
}

/*
 * Waits for the calls in flight.  A BulkLoadHFile that runs while the staging directory is removed would recreate it,
 * or load only some families.  An interrupted PrepareBulkLoad has yet to report which directory it created.
 */
static void
await_calls_in_flight(rc_bulkload *load, int64_t until)
{
	const rc_call *prepare = load->control.call;
	rc_error	ignored;

	for (int i = 0; i < RC_BULK_MAX_CONCURRENT_LOADS; i++)
		await_call_in_flight(load, &load->lanes[i].rpc, until);
	await_call_in_flight(load, &load->control, until);
	if (prepare != NULL && prepare->done && prepare->status == RC_OK)
		save_bulk_token(load, &ignored);
	reset_region_call(&load->control);
	for (int i = 0; i < RC_BULK_MAX_CONCURRENT_LOADS; i++)
		rc_bulk_request_slot_reset(&load->lanes[i]);
}

static rc_status
remove_staging_directory(rc_bulkload *load, int64_t until, rc_error *err)
{
	int64_t		deadline = load->cluster->deadline;
	rc_status	status;

	if (load->bulk_token.len == 0)
		return RC_OK;
	rc_client_set_deadline(load->cluster, until);
	while ((status = step_prepare_or_cleanup(load, err)) == RC_AGAIN && rc_bulk_cleanup_may_wait(load, err))
		rc_client_wait(load->cluster, err);
	rc_client_set_deadline(load->cluster, deadline);
	reset_region_call(&load->control);
	return status == RC_AGAIN ? RC_INTERRUPTED : status;
}

/*
 * Returns the time halfway to `until`.  That limit on each cleanup step keeps an unresponsive server from blocking the
 * rest.
 */
static int64_t
time_halfway_to_deadline(const rc_bulkload *load, int64_t until)
{
	int64_t		now = rc_client_now(load->cluster);

	return now + (until - now) / 2;
}

rc_status
rc_bulkload_clean(rc_bulkload *load, int timeout_ms, bool (*gives_up) (void), rc_error *err)
{
	int64_t		until = rc_client_now(load->cluster) + timeout_ms;
	int64_t		deadline = load->storage->deadline;
	rc_error	other;
	rc_status	upload;
	rc_status	status;

	load->gives_up = gives_up;
	rc_client_set_deadline(load->storage, 0);
	upload = rc_bulk_abandon_upload(load, time_halfway_to_deadline(load, until), &other);
	await_calls_in_flight(load, time_halfway_to_deadline(load, until));
	status = remove_staging_directory(load, time_halfway_to_deadline(load, until), err);
	/* If the table was disabled or dropped, no region can remove the directory, but the files can be deleted. */
	if (status != RC_OK)
		rc_bulk_remove_files(load, until, &other);
	else if (load->url.len > 0)
		status = rc_bulk_remove_files(load, until, err);
	rc_client_set_deadline(load->storage, deadline);
	/* A failure to abandon the upload matters only on S3, which keeps its parts outside the directory. */
	if (status != RC_OK || upload == RC_OK || load->storage->storage->url.kind != RC_STORAGE_S3)
		return status;
	*err = other;
	return upload;
}
