/*
 * locate.c
 *		Finding regions: the cache, then hbase:meta.
 *
 * hbase:meta is one region whose rows are region names,
 * "<table>,<start key>,<id>.<md5>.".  A key's region is found by a reversed
 * scan of one round trip from "<table>,<key>,99999999999999"; the region
 * before a key by the same from id 0.
 *
 * An owner that will want many regions has them prefetched first.  A forward scan cannot find
 * the region of a key, since that starts before it.  So the prefetch begins where the known
 * regions before the key end.  If that does not reach the key, the key is looked up alone.
 *
 * Invariants: a region is handed out, or cached, only when it is open, has a
 * server, and (AT, BEFORE) lies where the key says: regions scanned one after
 * the other are contiguous because of that.  A region that is not open makes
 * us look at the table's state before any pause.  So do rows without a state, as
 * HBase 1.x writes them: its hbase:meta has no family for the states of tables.
 * Upstream: AsyncNonMetaRegionLocator, ClientMetaTableAccessor, CatalogFamilyFormat.
 */
#include "locate.h"

#include <stdlib.h>
#include <string.h>

#include "regionclient/wire/cells.h"
#include "registry.h"
#include "shared_cache.h"
#include "regionclient/base/status.h"
#include "regionclient/wire/tablename.h"

/*
 * Rows asked for: a split parent or two may stand before the region in
 * question; scans want the regions that follow in their direction too.
 */
#define POINT_ROWS		3
#define BEFORE_ROWS		16

/* A first prefetch reads so many rows for keys, and for a scan. */
#define KEYS_ROWS		16
#define RUN_ROWS		64

/* So many prefetches are begun for one key, which lets them grow to their full size. */
#define MOST_PREFETCHES	4

/* After the largest prefetch has not reached a key, keys are far apart: so many are then looked up alone. */
#define SPARSE_SINGLES	8

/* The prefetches of other clients are waited for so many ms at most, and looked at so often. */
#define DEFER_TIME		500
#define DEFER_POLL		4

/* Times a hole in hbase:meta is looked at again until it counts as one: some 8 s. */
#define HOLE_TRIES		11

/* The arguments of rc_locate_step, for the functions below it. */
typedef struct look
{
	rc_locate  *l;
	rc_bytes	table;
	rc_bytes	key;
	rc_locate_mode mode;
	rc_retry   *retry;
	rc_region **region;
	bool	   *wait;			/* set: RC_AGAIN means wait, else look again at once */
} look;

/* ----- what rows of hbase:meta mean here ----- */

/* Does the region lie where the look-up wants it? */
static bool
fits(const look *k, const rc_location *region)
{
	bool		before = k->mode == RC_LOCATE_BEFORE;

	if (before && k->key.len == 0)
		return region->end.len == 0;
	return rc_bytes_precede(region->start, k->key, !before) && rc_region_end_reaches(region->end, k->key, before);
}

/* ----- requests ----- */

/* Returns the reversed scan that begins with the region of the key. */
static rc_meta_query
query_back(const look *k)
{
	rc_meta_query query = {k->table, {RC_META_BEHIND_KEY, k->key}, {RC_META_BEFORE_KEY, {NULL, 0}}, true, POINT_ROWS};

	if (k->mode == RC_LOCATE_BEFORE)
	{
		query.start.place = k->key.len > 0 ? RC_META_BEFORE_KEY : RC_META_BEHIND_TABLE;
		query.rows = BEFORE_ROWS;
	}
	if (k->l->from.len > 0)
		query.start = (rc_meta_bound) {RC_META_AT_ROW, rc_bytes_of(k->l->from.data, k->l->from.len)};
	return query;
}

/* Returns the forward scan of a gap, as far as the owner wants regions. */
static rc_meta_query
query_gap(const look *k, const rc_gap *gap)
{
	const rc_locate_ahead *ahead = &k->l->ahead;
	rc_bytes	end = rc_bytes_of(gap->end.data, gap->end.len);
	rc_bytes	until = rc_bytes_compare(ahead->until, k->key) >= 0 ? ahead->until : rc_bytes_of(NULL, 0);
	rc_meta_query query = {k->table, {RC_META_BEFORE_KEY, k->key}, {RC_META_BEHIND_TABLE, {NULL, 0}}, false, RUN_ROWS};

	if (k->mode == RC_LOCATE_AT)
	{
		query.start.key = rc_bytes_of(gap->start.data, gap->start.len);
		query.rows = KEYS_ROWS;
	}
	if (end.len > 0 && (until.len == 0 || rc_bytes_compare(end, until) <= 0))
		query.stop = (rc_meta_bound) {RC_META_BEFORE_KEY, end};
	else if (until.len > 0)
		query.stop = (rc_meta_bound) {RC_META_BEHIND_KEY, until};
	if (k->l->refresh || (ahead->all && query.stop.place == RC_META_BEHIND_TABLE))
		query.rows = RC_PREFETCH_ROWS;
	return query;
}

/* Returns NULL if there is no memory. */
static rc_prefetch *
begin_prefetch(const look *k)
{
	rc_client  *client = k->l->client;
	rc_prefetch *prefetch = NULL;
	rc_meta_query query;
	rc_gap		gap = {.seen = 0};

	rc_buf_init(&gap.start, &client->host);
	rc_buf_init(&gap.end, &client->host);
	if (k->mode != RC_LOCATE_BEFORE && !k->l->refresh)
		rc_regions_gap(client->regions, k->table, k->key, &gap);
	query = k->mode == RC_LOCATE_BEFORE ? query_back(k) : query_gap(k, &gap);
	if (!gap.start.failed && !gap.end.failed)
		prefetch = rc_prefetch_begin(&k->l->server, &query, k->retry);
	rc_buf_free(&gap.start);
	rc_buf_free(&gap.end);
	return prefetch;
}

/* Get of the table's state: row = table name, column table:state. */
static rc_status
send_state(const look *k, rc_error *err)
{
	Htable__Wire__GetRequest request = HTABLE__WIRE__GET_REQUEST__INIT;
	Htable__Wire__RegionSpecifier region = rc_region_specifier(rc_bytes_cstr(RC_META_REGION));
	Htable__Wire__Get get = HTABLE__WIRE__GET__INIT;
	Htable__Wire__Column column = HTABLE__WIRE__COLUMN__INIT;
	Htable__Wire__Column *columns[] = {&column};
	ProtobufCBinaryData qualifier = rc_binary_data(rc_bytes_cstr("state"));

	column.family = rc_binary_data(rc_bytes_cstr("table"));
	column.n_qualifier = 1;
	column.qualifier = &qualifier;
	get.row = rc_binary_data(k->table);
	get.n_column = 1;
	get.column = columns;
	request.region = &region;
	request.get = &get;
	return rc_meta_send(k->l->client, &k->l->server, RC_META_REGION, "Get", &request.base,
						rc_retry_call_expires(k->retry), rc_retry_deadline(k->retry), &k->l->call, err);
}

/* ----- failures ----- */

/* Gives up what is in flight, and goes on with another phase. */
static rc_status
go_to(rc_locate *l, rc_locate_phase phase)
{
	rc_call_abandon(l->call, NULL);
	rc_metascan_end(l->scan);
	rc_prefetch_leave(l->prefetch);
	l->call = NULL;
	l->scan = NULL;
	l->prefetch = NULL;
	l->phase = phase;
	return RC_AGAIN;
}

static void
end_attempt(rc_locate *l)
{
	go_to(l, RC_LOCATE_BEGIN);
	rc_buf_reset(&l->from);
	l->state_known = false;
	l->check_state = false;
	l->prefetches = 0;
	l->deferred_at = 0;
}

static rc_status
read_state(const look *k)
{
	k->l->check_state = true;
	return go_to(k->l, RC_LOCATE_META);
}

/* Ends the attempt; RC_AGAIN when there is to be another. */
static rc_status
attempt_failed(const look *k, const rc_error *why, bool cluster, rc_error *err)
{
	rc_error	copy = *why;

	end_attempt(k->l);
	return cluster ? rc_retry_cluster_failed(k->retry, &copy, err) :
		rc_retry_failed(k->retry, &copy, err);
}

/* Is it a final failure of the connection?  Another program may have the address by now, or the server may have been drained. */
static bool
refuses_connection(rc_status status)
{
	switch (status)
	{
		case RC_CONNECTION_REFUSED_BY_SERVER:
		case RC_NO_SERVICE_PRINCIPAL:
		case RC_LOGIN_REFUSED:
		case RC_NO_KERBEROS:
		case RC_KERBEROS_WANTED:
		case RC_NO_PROTECTION:
		case RC_NO_TLS:
		case RC_BAD_CERTIFICATE:
			return true;
		default:
			return false;
	}
}

/* Does this failure say that the region may be elsewhere? */
static bool
casts_doubt(const rc_client *client, const rc_error *why, rc_retry *retry)
{
	if (why->status == RC_RPC_TIMEOUT && rc_client_now(client) >= rc_retry_deadline(retry))
		return false;
	return why->status == RC_REGION_MOVED || rc_status_lookup(why->status)->action == RC_RELOCATE || refuses_connection(why->status);
}

void
rc_locate_learn(const rc_region *region, const rc_error *why, rc_retry *retry)
{
	rc_client  *client = region->server->client;

	if (!casts_doubt(client, why, retry))
		return;
	if ((why->status == RC_SERVER_STOPPING || refuses_connection(why->status)) && !rc_region_is_doubted(region))
		rc_server_doubt(region->server);
	if (region->meta)
		rc_registry_forget_meta(client->registry, &region->server->name);
	else if (why->status == RC_REGION_MOVED)
		rc_regions_move(client->regions, region, why->server);
	else
		rc_regions_evict(client->regions, region);
}

void
rc_locate_learn_of_meta(const rc_server_name *server, const rc_error *why, rc_retry *retry)
{
	if (casts_doubt(retry->client, why, retry))
		rc_registry_forget_meta(retry->client->registry, server);
}

/* A call to hbase:meta failed. */
static rc_status
meta_failed(const look *k, const rc_error *why, rc_error *err)
{
	rc_error	too_old;

	if (why->status == RC_FAMILY_MISSING && k->l->phase == RC_LOCATE_STATE)
	{
		rc_capability_error(RC_CAN_HBASE_2, &k->l->server, &too_old);
		why = &too_old;
	}
	rc_locate_learn_of_meta(&k->l->server, why, k->retry);
	return attempt_failed(k, why, true, err);
}

/* hbase:meta holds no region for the key, or one that does not reach it. */
static rc_status
hole(const look *k, const char *what, rc_error *err)
{
	rc_error	why;

	rc_error_set(&why, RC_NOT_SERVING, "%s", what);
	if (k->retry->holes++ < HOLE_TRIES)
		return attempt_failed(k, &why, false, err);
	why.status = RC_BAD_REGION_INFO;
	return rc_retry_failed(k->retry, &why, err);
}

static rc_status
overlap(const look *k, rc_error *err)
{
	return hole(k, "regions in hbase:meta overlap", err);
}

/* Ends the look-up with a region, whose reference is the caller's.  NULL means that there was no memory. */
static rc_status
found(const look *k, rc_region *region, rc_error *err)
{
	RC_ASSERT(region == NULL || k->mode == RC_LOCATE_BEFORE || rc_region_holds(region, k->key));
	end_attempt(k->l);
	k->l->refresh = false;
	*k->region = region;
	return region != NULL ? RC_OK : rc_no_memory(err);
}

static rc_status
not_open(const look *k, rc_meta_row *row, rc_error *err)
{
	rc_error	why;

	/* the state of the table first: it may be disabled */
	if (!k->l->state_known)
		return read_state(k);
	if (k->l->lenient)
	{
		row->region.server = (rc_server_name) {"", 0};
		return found(k, rc_region_create(k->l->client, &row->region), err);
	}
	rc_error_set(&why, RC_NOT_SERVING, "region \"%.*s\" is not open (%.*s)",
				 RC_TEXT(row->region.name), RC_TEXT(row->state));
	return attempt_failed(k, &why, false, err);
}

/* ----- answers ----- */

/* Reads up to the first row that is a region in use, if there is one.  *i counts the rows that were read. */
static rc_status
first_in_use(const look *k, rc_bytes *block, size_t *i, rc_meta_row *row, bool *there, rc_error *err)
{
	const rc_scan_answer *answer = &k->l->scan->parsed;
	rc_status	status = RC_OK;

	*there = false;
	while (status == RC_OK && !*there && *i < answer->nresults)
	{
		status = rc_meta_row_parse(k->table, block, answer->cells[(*i)++], row, err);
		*there = status == RC_OK && row->has_info && !row->gone;
	}
	return status;
}

/* The answer has only regions that are no longer in use, of which `last` is the last. */
static rc_status
none_in_use(const look *k, const rc_meta_row *last, rc_error *err)
{
	const rc_scan_answer *answer = &k->l->scan->parsed;

	if (!answer->more_in_region || !answer->more_results)
		return k->l->state_known ? hole(k, "hbase:meta has no region for the key", err) : read_state(k);
	if (answer->nresults == 0)
		return hole(k, "hbase:meta does not answer with any row", err);
	rc_buf_set(&k->l->from, last->region.name);
	go_to(k->l, RC_LOCATE_META);
	return k->l->from.failed ? rc_no_memory(err) : RC_AGAIN;
}

/* The rows of a point look-up: the first that is a region in use counts. */
static rc_status
take_point(const look *k, rc_error *err)
{
	const rc_metascan *scan = k->l->scan;
	rc_bytes	block = scan->cells;
	size_t		i = 0;
	rc_meta_row row;
	rc_meta_row last;
	bool		there;
	bool		overlaps;
	rc_status	status = first_in_use(k, &block, &i, &row, &there, err);

	if (scan->of_replica)
	{
		if (!there || !fits(k, &row.region) || !rc_meta_row_is_open(&row) || rc_metascan_may_be_hbase_1(scan, k->table))
			return RC_AGAIN;
		return found(k, rc_regions_learn(k->l->client->regions, &row.region, false), err);
	}
	if (rc_metascan_may_be_hbase_1(scan, k->table))
		return read_state(k);
	if (status != RC_OK)
		return status;
	if (!there)
		return none_in_use(k, &row, err);
	if (!fits(k, &row.region))
		return hole(k, "regions in hbase:meta are not contiguous", err);
	if (!rc_meta_row_is_open(&row))
		return not_open(k, &row, err);
	/* the regions before it, which a reversed scan wants next */
	last = row;
	status = rc_metascan_learn(scan, k->table, block, i, &last, &overlaps, err);
	if (status != RC_OK)
		return status;
	return overlaps ? overlap(k, err) : found(k, rc_regions_learn(k->l->client->regions, &row.region, true), err);
}

static rc_status
take_state(const look *k, rc_call *call, rc_error *err)
{
	rc_bytes	block = call->response.cells;
	rc_cell		cell;
	uint64_t	state;

	k->l->client->meta_has_states = true;
	if (block.len == 0)
		return rc_error_set(err, RC_TABLE_MISSING, "table \"%.*s\" does not exist", RC_TEXT(k->table));
	if (!rc_cell_read(&block, &cell))
		return rc_error_set(err, RC_PROTOCOL, "malformed cell block of hbase:meta");
	if (!rc_meta_state_parse(cell.value, &state))
		return rc_error_set(err, RC_BAD_REGION_INFO, "malformed table state in hbase:meta");
	if (state == HTABLE__WIRE__TABLE_STATE__STATE__DISABLED ||
		state == HTABLE__WIRE__TABLE_STATE__STATE__DISABLING)
		return rc_error_set(err, RC_TABLE_DISABLED, "table \"%.*s\" is disabled", RC_TEXT(k->table));
	k->l->state_known = true;
	k->l->check_state = false;
	return go_to(k->l, RC_LOCATE_META);
}

/* Passes on the status with which an answer was taken. */
static rc_status
blame(const look *k, rc_status status, rc_error *err)
{
	if (status == RC_PROTOCOL || status == RC_BAD_REGION_INFO)
		rc_link_blame(k->l->client, k->l->server.host, k->l->server.port, err);
	return status;
}

/* ----- the steps ----- */

/* hbase:meta itself: one region over all keys. */
static rc_status
meta_itself(const look *k, rc_error *err)
{
	rc_location location = {.table = rc_bytes_cstr(RC_META_TABLE),.name = rc_bytes_cstr(RC_META_REGION),.server = k->l->server};
	rc_region  *region = rc_region_create(k->l->client, &location);

	if (region != NULL)
		region->meta = true;
	return found(k, region, err);
}

static rc_region *
cached(const look *k)
{
	rc_regions *regions = k->l->client->regions;

	return k->mode == RC_LOCATE_BEFORE ? rc_regions_before(regions, k->table, k->key) :
		rc_regions_at(regions, k->table, k->key);
}

/* The cache, unless the table's state has to be looked at first. */
static rc_status
step_begin(const look *k, rc_error *err)
{
	rc_region  *region;
	rc_status	status = rc_retry_ready(k->retry, err);

	*k->wait = status == RC_AGAIN;
	if (status != RC_OK)
		return status;
	k->l->check_state = k->retry->not_serving >= 2 && !k->l->state_known;
	if (!k->l->check_state && !k->l->refresh && (region = cached(k)) != NULL)
		return found(k, rc_region_ref(region), err);
	k->l->phase = RC_LOCATE_META;
	return RC_AGAIN;
}

/* A region that has failed is looked up alone, since it may take many tries. */
static bool
may_prefetch(const look *k)
{
	const rc_locate *l = k->l;

	if (l->prefetches >= MOST_PREFETCHES)
		return false;
	return k->mode == RC_LOCATE_RUN ||
		(l->ahead.wanted && k->retry->tries == 0 &&
		 !(k->mode == RC_LOCATE_AT && k->key.len > 0 && rc_bytes_equal(k->key, l->ahead.until)));
}

/* Is it this key's turn to be looked up alone?  The first of a table shows where its prefetches are to begin. */
static bool
takes_single(const look *k)
{
	rc_read_ahead *ahead = rc_regions_read_ahead(k->l->client->regions, k->table);

	if (k->mode == RC_LOCATE_RUN || ahead == NULL || ahead->singles == 0)
		return false;
	ahead->singles--;
	return true;
}

/* Is another client reading what may be the same regions?  Then the cache is looked at again soon. */
static bool
defers(const look *k)
{
	rc_client  *client = k->l->client;
	int64_t		now = rc_client_now(client);

	if (k->l->refresh || rc_shared_cache_claim(client, k->table))
		return false;
	if (k->l->deferred_at == 0)
		k->l->deferred_at = now;
	if (now - k->l->deferred_at >= DEFER_TIME)
		return false;
	rc_client_want(client, now + DEFER_POLL, RC_WAIT_SHARED);
	*k->wait = true;
	return true;
}

static rc_status
ask_for_regions(const look *k, rc_error *err)
{
	rc_locate  *l = k->l;
	rc_meta_query query;

	if (may_prefetch(k))
	{
		l->prefetch = l->refresh ? NULL : rc_prefetch_join(l->client, k->table);
		l->owns_prefetch = l->prefetch == NULL;
	}
	if (l->prefetch == NULL && may_prefetch(k) && !takes_single(k))
	{
		if (defers(k))
			return go_to(l, RC_LOCATE_BEGIN);
		if ((l->prefetch = begin_prefetch(k)) == NULL)
			return rc_no_memory(err);
	}
	if (l->prefetch != NULL)
	{
		l->phase = RC_LOCATE_PREFETCH;
		return RC_AGAIN;
	}
	query = query_back(k);
	if ((l->scan = rc_metascan_begin(&l->server, &query, k->retry)) == NULL)
		return rc_no_memory(err);
	l->prefetches = MOST_PREFETCHES;
	l->phase = RC_LOCATE_REGION;
	return RC_AGAIN;
}

static rc_status
keep_waiting(const look *k)
{
	rc_client_want_also(k->l->client, rc_retry_deadline(k->retry));
	*k->wait = true;
	return RC_AGAIN;
}

static rc_status
step_meta(const look *k, rc_error *err)
{
	rc_error	why;
	rc_status	status = rc_retry_ready(k->retry, err);

	*k->wait = status == RC_AGAIN;
	if (status != RC_OK)
		return status;
	status = rc_registry_step(k->l->client->registry, false, &k->l->registry_run, &k->l->server, &why);
	if (status == RC_AGAIN)
		return keep_waiting(k);
	if (status != RC_OK)
		return attempt_failed(k, &why, true, err);
	if (rc_bytes_is(k->table, RC_META_TABLE))
		return meta_itself(k, err);
	if (!k->l->check_state)
		return ask_for_regions(k, err);
	if (send_state(k, &why) != RC_OK)
		return meta_failed(k, &why, err);
	k->l->phase = RC_LOCATE_STATE;
	return RC_AGAIN;
}

/* A prefetch has taken in what it could.  If the key is still unknown, another is begun only while they grow. */
static rc_status
prefetched(const look *k, rc_error *err)
{
	rc_locate  *l = k->l;
	rc_region  *region = cached(k);
	bool		falls_short = l->prefetch->outcome == RC_PREFETCH_PARTIAL && k->mode == RC_LOCATE_AT;
	rc_read_ahead *ahead;

	if (region != NULL)
		return found(k, rc_region_ref(region), err);
	if (l->owns_prefetch)
		l->prefetches = falls_short && l->prefetch->rows < RC_PREFETCH_ROWS ? l->prefetches + 1 : MOST_PREFETCHES;
	if (falls_short && l->prefetches == MOST_PREFETCHES && (ahead = rc_regions_read_ahead(l->client->regions, k->table)) != NULL)
		ahead->singles = SPARSE_SINGLES;
	return go_to(l, RC_LOCATE_META);
}

static rc_status
step_prefetch(const look *k, rc_error *err)
{
	rc_prefetch *prefetch = k->l->prefetch;

	switch (rc_prefetch_step(prefetch))
	{
		case RC_PREFETCH_PENDING:
			/* The call may have been sent under a later deadline than this one. */
			if (!k->l->owns_prefetch && rc_client_now(k->l->client) >= rc_retry_deadline(k->retry))
				return go_to(k->l, RC_LOCATE_BEGIN);
			return keep_waiting(k);
		case RC_PREFETCH_COMPLETE:
		case RC_PREFETCH_PARTIAL:
			return prefetched(k, err);
		case RC_PREFETCH_OVERLAP:
			return k->l->owns_prefetch && k->mode == RC_LOCATE_RUN ? overlap(k, err) : prefetched(k, err);
		case RC_PREFETCH_UNCHECKED:
			return read_state(k);
		case RC_PREFETCH_CALL_FAILED:
			return meta_failed(k, &prefetch->error, err);
		case RC_PREFETCH_FAILED:
			break;
	}
	if (!k->l->owns_prefetch)
		return prefetched(k, err);
	*err = prefetch->error;
	return err->status;
}

static rc_status
step_region(const look *k, rc_error *err)
{
	rc_error	why;
	rc_status	status = rc_metascan_step(k->l->scan, &why);

	if (status == RC_AGAIN)
		return keep_waiting(k);
	if (status == RC_OK)
		return blame(k, take_point(k, err), err);
	if (k->l->scan->call_failed)
		return meta_failed(k, &why, err);
	*err = why;
	return blame(k, status, err);
}

static rc_status
step_state(const look *k, rc_error *err)
{
	rc_call    *call = k->l->call;

	if (!call->done)
	{
		rc_client_want(k->l->client, INT64_MAX, rc_call_wait_kind(call));
		return keep_waiting(k);
	}
	if (call->status != RC_OK)
		return meta_failed(k, &call->error, err);
	return blame(k, take_state(k, call, err), err);
}

/*
 * A doubted location is better than none.  It is used again if hbase:meta, on another server, has not
 * answered for connect_timeout, or for a third of operation_timeout if that is less.
 */
static rc_status
fall_back(const look *k, rc_error *err)
{
	rc_locate  *l = k->l;
	rc_client  *client = l->client;
	rc_region  *region = l->refresh ? NULL : rc_regions_doubted(client->regions, k->table, k->key, k->mode == RC_LOCATE_BEFORE);
	int			patience = client->config.operation_timeout / 3;

	if (region == NULL || rc_server_name_equal(&region->server->name, &l->server))
		return RC_AGAIN;
	if (l->falls_back_at == 0)
	{
		l->falls_back_at = rc_client_now(client) + (patience < client->config.connect_timeout ? patience : client->config.connect_timeout);
		l->meta_answers = client->meta_answers;
	}
	if (l->meta_answers != client->meta_answers)
		return RC_AGAIN;
	if (rc_client_now(client) < l->falls_back_at)
	{
		rc_client_want_also(client, l->falls_back_at);
		return RC_AGAIN;
	}
	region->doubts = region->server->doubts;
	return found(k, rc_region_ref(region), err);
}

rc_status
rc_locate_step(rc_locate *locate, rc_bytes table, rc_bytes key,
			   rc_locate_mode mode, rc_retry *retry,
			   rc_region **region, rc_error *err)
{
	bool		wait = false;
	look		k = {locate, table, key, mode, retry, region, &wait};
	rc_status	status;

	*region = NULL;
	do
	{
		if (locate->phase == RC_LOCATE_BEGIN)
			status = step_begin(&k, err);
		else if (locate->phase == RC_LOCATE_META)
			status = step_meta(&k, err);
		else if (locate->phase == RC_LOCATE_PREFETCH)
			status = step_prefetch(&k, err);
		else if (locate->phase == RC_LOCATE_REGION)
			status = step_region(&k, err);
		else
			status = step_state(&k, err);
	} while (status == RC_AGAIN && !wait);
	if (status == RC_AGAIN && (locate->phase != RC_LOCATE_BEGIN || locate->falls_back_at != 0))
		status = fall_back(&k, err);
	if (status != RC_AGAIN)
		locate->falls_back_at = 0;
	if (status != RC_OK && status != RC_AGAIN)
		end_attempt(locate);
	return status;
}

void
rc_locate_init(rc_locate *locate, rc_client *client)
{
	memset(locate, 0, sizeof(*locate));
	locate->client = client;
	rc_buf_init(&locate->from, &client->host);
}

void
rc_locate_reset(rc_locate *locate)
{
	end_attempt(locate);
	rc_buf_free(&locate->from);
	locate->registry_run = 0;
	locate->falls_back_at = 0;
}
