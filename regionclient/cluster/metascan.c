/*
 * metascan.c
 *		One short scan of hbase:meta, with fallback to its secondary replicas.
 *
 * The primary replica is asked first, and the secondary replicas too if it fails or is slow.  Their rows may be
 * stale, so they only supply locations, which are verified by use.  They never prove that a region or table is
 * missing, and are not shared with other clients.
 * Upstream: ClientMetaTableAccessor, ScannerCallableWithReplicas, RegionReplicaUtil.
 */
#include "metascan.h"

#include <stdio.h>
#include <string.h>

#include "regions.h"
#include "registry.h"
#include "regionclient/wire/cells.h"
#include "regionclient/wire/tablename.h"

/* Bounds below and above every region id.  Ids are times in ms, and currently have 13 digits. */
#define LOWEST_REGION_ID	"00000000000000"
#define HIGHEST_REGION_ID	"99999999999999"

/* Maximum size of a response as the server counts it, however long the keys are. */
#define MAX_RESPONSE_BYTES	((size_t) 8 * 1024 * 1024)

/* Wait for the primary replica before asking the others.  The planner allows one second for several lookups. */
#define PRIMARY_REPLICA_WAIT_MS	250

/*
 * Returns how long to wait for the primary replica, in ms.  A failure may be due to a secondary replica's stale row,
 * so the wait quadruples with each of the first failures.  Otherwise a stale replica would always beat a slow
 * primary.
 */
static int64_t
primary_replica_wait_ms(const rc_retry *retry)
{
	if (retry->tries == 0)
		return rc_registry_meta_is_late(retry->client->registry) ? 0 : PRIMARY_REPLICA_WAIT_MS;
	return (int64_t) PRIMARY_REPLICA_WAIT_MS << 2 * (retry->tries < 4 ? retry->tries : 4);
}

/* ----- requests ----- */

/* Appends the hbase:meta row key "<table>,<key>,<id>", truncating `key` to fit the maximum row length. */
static void
put_meta_row_key(rc_buf *out, rc_bytes table, rc_bytes key, const char *id)
{
	size_t		max_key_len = MAX_ROW - table.len - 2 - (sizeof(HIGHEST_REGION_ID) - 1);

	rc_buf_put(out, table.data, table.len);
	rc_buf_put_u8(out, ',');
	rc_buf_put(out, key.data, rc_min(key.len, max_key_len));
	rc_buf_put_u8(out, ',');
	rc_buf_put(out, id, strlen(id));
}

static void
put_meta_scan_bound(rc_buf *out, rc_bytes table, rc_meta_bound bound, bool is_start, bool reversed)
{
	if (bound.place == RC_META_AT_ROW)
		rc_buf_put(out, bound.key.data, bound.key.len);
	else if (bound.place == RC_META_BEHIND_KEY)
		put_meta_row_key(out, table, bound.key, HIGHEST_REGION_ID);
	else if (bound.place == RC_META_BEFORE_KEY)
		put_meta_row_key(out, table, bound.key, is_start && reversed ? LOWEST_REGION_ID : "");
	else
	{
		/* Both suffixes sort before any character with which another table's name could continue. */
		rc_buf_put(out, table.data, table.len);
		if (is_start)
			rc_buf_put_u8(out, '\0');
		else
			rc_buf_put(out, " ,,", 3);
	}
}

rc_status
rc_meta_send(rc_client *client, const rc_server_name *server, const char *region, const char *method,
			 const ProtobufCMessage *param, int64_t expires, int64_t deadline, rc_call **call, rc_error *err)
{
	rc_request	request = {0};
	rc_link    *link;
	rc_status	status = rc_link_get(client, server->host, server->port, RC_CLIENT_SERVICE, &link, err);

	if (status != RC_OK)
		return status;
	request.method = method;
	request.kind = RC_WAIT_META;
	request.region = rc_bytes_cstr(region);
	request.param = param;
	request.priority = RC_PRIORITY_SYSTEM;
	request.deadline = deadline;
	return rc_link_send(link, &request, expires, call, err);
}

static void
send_meta_scan_to_replica(rc_metascan *scan, const rc_server_name *server, int replica_id,
						  rc_call **call, rc_error *err)
{
	Htable__Wire__ScanRequest request = HTABLE__WIRE__SCAN_REQUEST__INIT;
	Htable__Wire__RegionSpecifier region;
	Htable__Wire__Scan message = HTABLE__WIRE__SCAN__INIT;
	Htable__Wire__Column column = HTABLE__WIRE__COLUMN__INIT;
	Htable__Wire__Column *columns[] = {&column};
	size_t		max_bytes = scan->client->config.max_response_size / 2;
	char		name[32] = RC_META_REGION;

	if (replica_id > 0)
		snprintf(name, sizeof(name), RC_META_REGION "_%04X", (unsigned) replica_id);
	region = rc_region_specifier(rc_bytes_cstr(name));
	column.family = rc_binary_data(rc_bytes_cstr("info"));
	message.n_column = 1;
	message.column = columns;
	message.has_start_row = message.has_stop_row = true;
	message.start_row = rc_binary_data(rc_buf_bytes(&scan->start));
	message.stop_row = rc_binary_data(rc_buf_bytes(&scan->stop));
	message.has_include_start_row = message.has_include_stop_row = true;
	message.include_start_row = scan->includes_start;
	message.include_stop_row = scan->reversed;
	message.has_reversed = message.reversed = scan->reversed;
	message.has_max_result_size = true;
	message.max_result_size = rc_min(max_bytes, MAX_RESPONSE_BYTES);
	message.has_consistency = replica_id > 0;
	message.consistency = HTABLE__WIRE__SCAN__CONSISTENCY__TIMELINE;
	message.has_read_type = true;
	message.read_type = HTABLE__WIRE__SCAN__READ_TYPE__PREAD;
	request.region = &region;
	request.scan = &message;
	request.has_number_of_rows = true;
	request.number_of_rows = scan->rows;
	request.has_close_scanner = request.close_scanner = true;
	/* Accept only whole rows: the scanner is closed at once, so the rest of a partial row could not be fetched. */
	request.has_client_handles_partials = request.has_client_handles_heartbeats = true;
	rc_meta_send(scan->client, server, name, "Scan", &request.base, scan->expires, scan->deadline, call, err);
}

rc_metascan *
rc_metascan_begin(const rc_server_name *server, const rc_meta_query *query, rc_retry *retry)
{
	rc_client  *client = retry->client;
	rc_metascan *scan = rc_client_alloc(client, sizeof(rc_metascan));

	if (scan == NULL)
		return NULL;
	scan->client = client;
	scan->server = *server;
	rc_scan_answer_init(&scan->parsed, &client->host);
	rc_buf_init(&scan->start, &client->host);
	rc_buf_init(&scan->stop, &client->host);
	put_meta_scan_bound(&scan->start, query->table, query->start, true, query->reversed);
	put_meta_scan_bound(&scan->stop, query->table, query->stop, false, query->reversed);
	if (scan->start.failed || scan->stop.failed)
	{
		rc_metascan_end(scan);
		return NULL;
	}
	scan->includes_start = query->start.place != RC_META_AT_ROW;
	scan->reversed = query->reversed;
	scan->rows = query->rows;
	scan->expires = rc_retry_call_expires(retry);
	scan->deadline = rc_retry_deadline(retry);
	scan->replicas_at = INT64_MAX;
	if (rc_registry_meta_replicas(client->registry)->server.port != 0)
		scan->replicas_at = rc_client_now(client) + primary_replica_wait_ms(retry);
	client->stats.meta_lookups++;
	send_meta_scan_to_replica(scan, server, 0, &scan->call, &scan->send_error);
	return scan;
}

void
rc_metascan_end(rc_metascan *scan)
{
	if (scan == NULL)
		return;
	rc_call_abandon(scan->call, NULL);
	for (int i = 0; i < RC_META_REPLICAS; i++)
		rc_call_abandon(scan->replica_calls[i], NULL);
	rc_call_free(scan->replica_answer);
	rc_scan_answer_free(&scan->parsed);
	rc_buf_free(&scan->start);
	rc_buf_free(&scan->stop);
	rc_client_free(scan->client, scan);
}

/* ----- waiting ----- */

static rc_status
parse_meta_scan_response(rc_metascan *scan, const rc_call *call, rc_error *err)
{
	scan->client->meta_answers++;
	scan->of_replica = call != scan->call;
	scan->cells = call->response.cells;
	return rc_scan_answer_parse(&scan->parsed, call->response.message, scan->cells.len, err);
}

static void
ask_secondary_replicas(rc_metascan *scan)
{
	const rc_meta_replica *replicas = rc_registry_meta_replicas(scan->client->registry);
	rc_error	ignored;

	scan->replicas_at = INT64_MAX;
	for (int i = 0; i < RC_META_REPLICAS && replicas[i].server.port != 0; i++)
		send_meta_scan_to_replica(scan, &replicas[i].server, replicas[i].id, &scan->replica_calls[i], &ignored);
}

/* Returns true if a secondary replica has answered.  Sets *awaited to a replica's call that is still in flight. */
static bool
poll_secondary_replicas(rc_metascan *scan, const rc_call **awaited)
{
	rc_error	ignored;

	for (int i = 0; i < RC_META_REPLICAS; i++)
	{
		rc_call    *call = scan->replica_calls[i];

		if (call == NULL)
			continue;
		if (!call->done)
		{
			*awaited = call;
			continue;
		}
		rc_call_free(scan->replica_answer);
		scan->replica_answer = call;
		scan->replica_calls[i] = NULL;
		if (call->status == RC_OK && parse_meta_scan_response(scan, call, &ignored) == RC_OK)
		{
			rc_registry_note_meta_late(scan->client->registry, &scan->server);
			return true;
		}
	}
	return false;
}

rc_status
rc_metascan_step(rc_metascan *scan, rc_error *err)
{
	const rc_call *call = scan->call;
	const rc_call *awaited = NULL;
	bool		has_ended = call == NULL || call->done;

	if (call != NULL && call->done && call->status == RC_OK)
		return parse_meta_scan_response(scan, call, err);
	if (scan->replicas_at != INT64_MAX && (has_ended || rc_client_now(scan->client) >= scan->replicas_at))
		ask_secondary_replicas(scan);
	if (poll_secondary_replicas(scan, &awaited))
		return RC_OK;
	if (!has_ended || awaited != NULL)
	{
		rc_client_want(scan->client, scan->replicas_at, rc_call_wait_kind(has_ended ? awaited : call));
		return RC_AGAIN;
	}
	scan->call_failed = true;
	*err = call != NULL ? call->error : scan->send_error;
	return err->status;
}

/* ----- rows ----- */

/* HBase 2 reports a read point for each scanner and a state for each region, so their absence suggests 1.x. */
bool
rc_metascan_may_be_hbase_1(const rc_metascan *scan, rc_bytes table)
{
	rc_bytes	block = scan->cells;
	rc_meta_row row;
	rc_error	ignored;

	if (scan->client->meta_has_states || scan->parsed.nresults == 0)
		return false;
	return !scan->parsed.has_read_point ||
		(rc_meta_row_parse(table, &block, scan->parsed.cells[0], &row, &ignored) == RC_OK && row.state.len == 0);
}

rc_status
rc_metascan_learn(const rc_metascan *scan, rc_bytes table, rc_bytes block, size_t row_index, rc_meta_row *last,
				  bool *overlap, rc_error *err)
{
	rc_regions *regions = scan->client->regions;
	rc_meta_row row;
	const rc_location *low = scan->reversed ? &row.region : &last->region;
	const rc_location *high = scan->reversed ? &last->region : &row.region;

	*overlap = false;
	for (; row_index < scan->parsed.nresults; row_index++)
	{
		rc_status	status = rc_meta_row_parse(table, &block, scan->parsed.cells[row_index], &row, err);
		rc_region  *region;

		if (status != RC_OK)
			return status;
		if (!row.has_info || row.gone || !rc_meta_row_is_open(&row))
			continue;
		*overlap = last->has_info && (low->end.len == 0 || rc_bytes_compare(low->end, high->start) > 0);
		if (*overlap)
		{
			rc_regions_evict_location(regions, &last->region);
			break;
		}
		*last = row;
		region = rc_regions_learn(regions, &row.region, !scan->of_replica);
		if (region == NULL)
			return rc_no_memory(err);
		rc_region_unref(region);
	}
	return RC_OK;
}
