/*
 * backlog.c
 *		Estimates a table's replication backlog from the master's responses.
 *
 * A region server reports lag only for WAL entries that it has read, and a dead server reports nothing.  So two more
 * signs are watched.  Writes to the table's regions that are not followed by a shipment count as unread.  A server
 * that disappears from the list leaves a WAL for another to take over; that backlog lasts until the master's crash
 * procedure and the recovered replication source have ended.
 * Upstream: ReplicationLoad, ReplicationSourceWALReader, ServerCrashProcedure,
 * ReplicationSourceManager.claimQueue; ClusterStatus and Procedure.proto.
 */
#include "backlog.h"

#include "field.h"

/* Field numbers of GetClusterStatusResponse, ClusterStatus, LiveServerInfo and ServerName */
#define RESPONSE_CLUSTER_STATUS_FIELD	1
#define STATUS_LIVE_SERVERS_FIELD		2
#define LIVE_SERVER_NAME_FIELD			1
#define LIVE_SERVER_LOAD_FIELD			2
#define SERVER_NAME_START_CODE_FIELD	3

/* Field numbers of ServerLoad, RegionLoad, RegionSpecifier and ReplicationLoadSource */
#define SERVER_LOAD_REGION_FIELD		5
#define SERVER_LOAD_REPORT_TIME_FIELD	8
#define SERVER_LOAD_SOURCE_FIELD		10
#define REGION_LOAD_SPECIFIER_FIELD		1
#define REGION_LOAD_WRITES_FIELD		9
#define REGION_SPECIFIER_VALUE_FIELD	2
#define SOURCE_PEER_ID_FIELD			1
#define SOURCE_SHIPPED_AGE_FIELD		2
#define SOURCE_LOG_QUEUE_SIZE_FIELD		3
#define SOURCE_SHIPPED_TIME_FIELD		4
#define SOURCE_LAG_FIELD				5
#define SOURCE_QUEUE_ID_FIELD			7
#define SOURCE_RECOVERED_FIELD			8

/* Field numbers of GetProceduresResponse and Procedure; the first final value of ProcedureState */
#define RESPONSE_PROCEDURE_FIELD	1
#define PROCEDURE_CLASS_FIELD		1
#define PROCEDURE_STATE_FIELD		6
#define FIRST_FINAL_PROCEDURE_STATE	5
#define CRASH_PROCEDURE_CLASS		"ServerCrashProcedure"

/* HBase's defaults for the increment and the maximum of an idle WAL reader's sleep. */
#define WAL_READER_SLEEP_INCREMENT_MS	1000
#define WAL_READER_MAX_SLEEP_MS	300000

/* Maximum delay until an event shows in a server's report, given HBase's default of one report every 3 s. */
#define ASSUMED_LOAD_REPORT_DELAY_MS	10000

/* Before HBase 2.5, maximum delay between the crash procedure's end and the takeover of the dead server's WAL. */
#define ASSUMED_WAL_TAKEOVER_DELAY_MS	60000

/* Replication lag up to this value is normal, and is not reported as a backlog. */
#define BACKLOG_LAG_THRESHOLD_MS	2500

/* One load report of a region server.  Its times are by that server's clock. */
typedef struct load_report
{
	uint64_t	id;				/* hash of the server name, which includes the start time */
	uint64_t	started;
	uint64_t	made_at;
	uint64_t	regions;		/* hash of the names of the table's regions; 0 if the server has none */
	uint64_t	table_writes;
	uint64_t	all_writes;
	bool		has_source;
	bool		recovers;		/* the server is shipping the WAL of a dead server */
	uint64_t	shipped_at;
	uint64_t	lag;
	uint64_t	logs;
} load_report;

/* State kept for one region server between reports.  Its times are by the caller's clock. */
typedef struct watched_server
{
	load_report last;
	bool		is_listed;
	bool		has_baseline;	/* `last` was made after the watch began, so later writes are for the peer. */
	int64_t		heard_at;
	int64_t		period;			/* time between the server's last two reports */
	int64_t		written_at;		/* when the server's WAL last grew */
	int64_t		awake_by;		/* time by which the server's WAL reader will have woken and seen the last write */
	int64_t		unread_since;	/* time of the first unread write; 0 if there is none */
	int64_t		unread_until;
	uint64_t	unread_rows;
	bool		is_confirmed;	/* a second report has confirmed that the unread writes were not shipped */
} watched_server;

struct rc_backlog_watch
{
	rc_buf		servers;
	rc_buf		peer;
	rc_buf		prefix;			/* "<table>,", the prefix of the table's region names */
	bool		all_families;
	bool		knows_procedures;
	int64_t		now;			/* time of the last cluster status */
	int64_t		failover;		/* ms that a dead server's WAL may stay unclaimed after its procedure */
	int64_t		dead_since;		/* since when a dead server's WAL has been pending; 0 if none is */
	int64_t		dead_until;
};

rc_backlog_watch *
rc_backlog_watch_create(const rc_host *host, const char *peer_id, const char *table)
{
	rc_backlog_watch *watch = host->alloc(host->ctx, sizeof(rc_backlog_watch));

	if (watch == NULL)
		return NULL;
	*watch = (rc_backlog_watch) {.now = 0};
	rc_buf_init(&watch->servers, host);
	rc_buf_init(&watch->peer, host);
	rc_buf_init(&watch->prefix, host);
	rc_buf_put(&watch->peer, peer_id, strlen(peer_id));
	rc_buf_put(&watch->prefix, table, strlen(table));
	rc_buf_put_u8(&watch->prefix, ',');
	if (!watch->peer.failed && !watch->prefix.failed)
		return watch;
	rc_backlog_watch_free(watch);
	return NULL;
}

void
rc_backlog_watch_free(rc_backlog_watch *watch)
{
	const rc_host *host = watch->servers.host;

	rc_buf_free(&watch->servers);
	rc_buf_free(&watch->peer);
	rc_buf_free(&watch->prefix);
	host->free(host->ctx, watch);
}

void
rc_backlog_watch_set_all_families(rc_backlog_watch *watch, bool all_families)
{
	watch->all_families = all_families;
}

/* ----- reading a report ----- */

static bool
parse_region_load(const rc_backlog_watch *watch, rc_bytes load, load_report *r)
{
	rc_bytes	specifier;
	rc_bytes	name;
	uint64_t	writes;

	if (!rc_field_find_bytes(load, REGION_LOAD_SPECIFIER_FIELD, &specifier) ||
		!rc_field_find_bytes(specifier, REGION_SPECIFIER_VALUE_FIELD, &name) ||
		!rc_field_find_varint(load, REGION_LOAD_WRITES_FIELD, &writes))
		return false;
	/* hbase:meta has a WAL of its own. */
	if (!rc_bytes_start_with(name, rc_bytes_cstr("hbase:meta,")))
		r->all_writes += writes;
	if (rc_bytes_start_with(name, rc_bytes_of(watch->prefix.data, watch->prefix.len)))
	{
		r->regions += rc_bytes_hash(RC_FNV_BASIS, name);
		r->table_writes += writes;
	}
	return true;
}

static bool
parse_replication_source_load(const rc_backlog_watch *watch, rc_bytes source, load_report *r)
{
	uint64_t	uptime = r->made_at - r->started;
	rc_bytes	peer;
	rc_bytes	queue;
	uint64_t	logs;
	uint64_t	shipped_age;
	uint64_t	shipped_at;
	uint64_t	lag;
	uint64_t	recovered;

	if (!rc_field_find_bytes(source, SOURCE_PEER_ID_FIELD, &peer) ||
		!rc_field_find_bytes(source, SOURCE_QUEUE_ID_FIELD, &queue) ||
		!rc_field_find_varint(source, SOURCE_SHIPPED_AGE_FIELD, &shipped_age) ||
		!rc_field_find_varint(source, SOURCE_LOG_QUEUE_SIZE_FIELD, &logs) ||
		!rc_field_find_varint(source, SOURCE_SHIPPED_TIME_FIELD, &shipped_at) ||
		!rc_field_find_varint(source, SOURCE_LAG_FIELD, &lag) ||
		!rc_field_find_varint(source, SOURCE_RECOVERED_FIELD, &recovered))
		return false;
	if (!rc_bytes_equal(peer, rc_bytes_of(watch->peer.data, watch->peer.len)))
		return true;
	/* These numbers are signed in Java, and sometimes negative. */
	if (logs <= INT32_MAX)
		r->logs = rc_max(r->logs, logs);
	r->recovers |= recovered != 0;
	if (recovered != 0)
		return true;
	r->has_source = true;
	r->shipped_at = rc_max(r->shipped_at, shipped_at);

	/*
	 * HBase 2.0, which names no queue, counts the WAL being written as backlog, and so reports idle time as lag.
	 * Compute what it would report without that file: the age of the last shipment, until as much time has passed
	 * again.
	 */
	if (queue.len == 0 && logs == 1 && lag > shipped_age)
		lag = lag - shipped_age < shipped_age ? shipped_age : 0;
	/* An old server that has never shipped counts its lag from 1970. */
	if (lag <= uptime)
		r->lag = rc_max(r->lag, lag);
	return true;
}

static bool
parse_live_server_report(const rc_backlog_watch *watch, rc_bytes live, load_report *r)
{
	rc_bytes	name;
	rc_bytes	load;
	rc_reader	reader;
	rc_field	f;
	bool		good;

	*r = (load_report) {.id = 0};
	good = rc_field_find_bytes(live, LIVE_SERVER_NAME_FIELD, &name) &&
		rc_field_find_varint(name, SERVER_NAME_START_CODE_FIELD, &r->started) &&
		rc_field_find_bytes(live, LIVE_SERVER_LOAD_FIELD, &load) &&
		rc_field_find_varint(load, SERVER_LOAD_REPORT_TIME_FIELD, &r->made_at);
	if (!good || r->made_at > INT64_MAX / 4)
		return false;
	r->id = rc_bytes_hash(RC_FNV_BASIS, name);
	if (r->started > r->made_at)
		r->started = r->made_at;
	rc_reader_init(&reader, load);
	while (good && rc_field_next(&reader, &f))
	{
		if (f.number == SERVER_LOAD_REGION_FIELD)
			good = parse_region_load(watch, f.bytes, r);
		else if (f.number == SERVER_LOAD_SOURCE_FIELD)
			good = parse_replication_source_load(watch, f.bytes, r);
	}
	return good && !reader.failed;
}

/* ----- comparing consecutive reports ----- */

/*
 * Returns a WAL reader's sleep in ms after `quiet` ms without writes.  Each idle sleep is one step longer than the
 * last.
 */
static int64_t
wal_reader_sleep_ms(int64_t quiet)
{
	int64_t		sleep = WAL_READER_SLEEP_INCREMENT_MS;

	for (; quiet > 0 && sleep < WAL_READER_MAX_SLEEP_MS; quiet -= sleep)
		sleep += WAL_READER_SLEEP_INCREMENT_MS;
	return sleep;
}

/* Updates a server's count of writes to the table that its WAL reader has not yet read. */
static void
track_unread_writes(const rc_backlog_watch *watch, watched_server *s, const load_report *r)
{
	/* Write counts are comparable only if the set of regions is unchanged. */
	bool		has_writes = s->has_baseline && r->regions == s->last.regions && r->table_writes > s->last.table_writes;

	if (r->shipped_at != s->last.shipped_at || (watch->now > s->unread_until && r->has_source))
		s->unread_since = 0;
	s->is_confirmed = s->unread_since != 0;
	if (!has_writes || r->shipped_at != s->last.shipped_at)
		return;
	/* A write to another family is never shipped, so it counts only while the reader may sleep. */
	if (!watch->all_families && s->awake_by < watch->now + ASSUMED_LOAD_REPORT_DELAY_MS / 2)
		return;
	if (s->unread_since == 0)
	{
		s->unread_since = watch->now;
		s->unread_rows = 0;
	}
	s->unread_rows += r->table_writes - s->last.table_writes;
	s->unread_until = s->awake_by + ASSUMED_LOAD_REPORT_DELAY_MS;
}

static void
apply_load_report(const rc_backlog_watch *watch, watched_server *s, const load_report *r)
{
	s->is_listed = true;
	if (r->made_at == s->last.made_at)
		return;
	if (r->all_writes != s->last.all_writes)
	{
		int64_t		awake_by = watch->now + wal_reader_sleep_ms(watch->now - s->written_at);

		if (awake_by > s->awake_by)
			s->awake_by = awake_by;
		s->written_at = watch->now;
	}
	track_unread_writes(watch, s, r);
	s->period = watch->now - s->heard_at;
	s->heard_at = watch->now;
	s->has_baseline = true;
	s->last = *r;
}

/* Finds or adds the report's server, and applies the report.  The order of servers is stable, so search from *hint. */
static void
update_server_from_report(rc_backlog_watch *watch, const load_report *r, size_t *hint)
{
	watched_server *servers = (watched_server *) watch->servers.data;
	size_t		n = RC_COUNT(watch->servers, watched_server);
	watched_server new = {.last = *r,.is_listed = true,.heard_at = watch->now};

	for (size_t i = 0; i < n; i++, (*hint)++)
		if (servers[*hint % n].last.id == r->id)
		{
			apply_load_report(watch, &servers[*hint % n], r);
			return;
		}
	new.written_at = watch->now - (int64_t) (r->made_at - r->started);
	rc_buf_put(&watch->servers, &new, sizeof(new));
}

static void
record_dead_server(rc_backlog_watch *watch, int64_t since, int64_t until)
{
	if (watch->dead_since == 0 || since < watch->dead_since)
		watch->dead_since = since;
	if (until > watch->dead_until)
		watch->dead_until = until;
}

static void
drop_dead_servers(rc_backlog_watch *watch)
{
	watched_server *servers = (watched_server *) watch->servers.data;
	size_t		kept = 0;

	for (size_t i = 0; i < RC_COUNT(watch->servers, watched_server); i++)
	{
		const watched_server *s = &servers[i];

		if (s->is_listed && s->last.recovers)
			record_dead_server(watch, watch->now, watch->now);
		if (s->is_listed)
			servers[kept++] = *s;
		else
			record_dead_server(watch, s->unread_since != 0 ? s->unread_since : s->heard_at,
							   watch->now + watch->failover);
	}
	watch->servers.len = kept * sizeof(watched_server);
}

rc_status
rc_backlog_apply_cluster_status(rc_backlog_watch *watch, rc_bytes message, bool claims_in_procedure,
								int64_t now, rc_error *err)
{
	rc_bytes	status;
	bool		good = rc_field_find_bytes(message, RESPONSE_CLUSTER_STATUS_FIELD, &status);
	size_t		hint = 0;
	rc_reader	reader;
	rc_field	f;
	load_report r;

	/* A server's death does not expire until the master's procedures have been checked. */
	if (watch->knows_procedures && watch->now > watch->dead_until)
		watch->dead_since = 0;
	watch->now = now;
	watch->failover = ASSUMED_LOAD_REPORT_DELAY_MS + (claims_in_procedure ? 0 : ASSUMED_WAL_TAKEOVER_DELAY_MS);
	for (size_t i = 0; i < RC_COUNT(watch->servers, watched_server); i++)
		((watched_server *) watch->servers.data)[i].is_listed = false;
	rc_reader_init(&reader, status);
	while (good && rc_field_next(&reader, &f))
		if (f.number == STATUS_LIVE_SERVERS_FIELD && (good = parse_live_server_report(watch, f.bytes, &r)))
			update_server_from_report(watch, &r, &hint);
	if (!good || reader.failed)
		return rc_error_set(err, RC_PROTOCOL, "malformed answer of the master");
	if (watch->servers.failed)
	{
		rc_buf_free(&watch->servers);
		return rc_no_memory(err);
	}
	drop_dead_servers(watch);
	watch->knows_procedures &= watch->dead_since == 0;
	return RC_OK;
}

/* ----- dead servers ----- */

bool
rc_backlog_needs_procedure_list(const rc_backlog_watch *watch)
{
	return !watch->knows_procedures;
}

static bool
ends_with(rc_bytes bytes, rc_bytes suffix)
{
	return bytes.len >= suffix.len &&
		rc_bytes_equal(rc_bytes_of(bytes.data + bytes.len - suffix.len, suffix.len), suffix);
}

rc_status
rc_backlog_apply_procedure_list(rc_backlog_watch *watch, rc_bytes message, rc_error *err)
{
	rc_reader	reader;
	rc_field	f;

	rc_reader_init(&reader, message);
	while (rc_field_next(&reader, &f))
	{
		rc_bytes	class;
		uint64_t	state;

		if (f.number != RESPONSE_PROCEDURE_FIELD)
			continue;
		if (!rc_field_find_bytes(f.bytes, PROCEDURE_CLASS_FIELD, &class) ||
			!rc_field_find_varint(f.bytes, PROCEDURE_STATE_FIELD, &state))
			reader.failed = true;
		else if (state < FIRST_FINAL_PROCEDURE_STATE && ends_with(class, rc_bytes_cstr(CRASH_PROCEDURE_CLASS)))
			record_dead_server(watch, watch->now, watch->now + watch->failover);
	}
	watch->knows_procedures = !reader.failed;
	if (reader.failed)
		return rc_error_set(err, RC_PROTOCOL, "malformed list of procedures");
	return RC_OK;
}

/* ----- the result ----- */

static void
keep_oldest_backlog_cause(rc_backlog *backlog, rc_backlog_cause cause, int64_t age)
{
	if (backlog->cause != RC_BACKLOG_NONE && age <= backlog->age)
		return;
	backlog->cause = cause;
	backlog->age = age;
}

rc_backlog
rc_backlog_watch_result(const rc_backlog_watch *watch)
{
	rc_backlog	backlog = {.cause = RC_BACKLOG_NONE};

	for (size_t i = 0; i < RC_COUNT(watch->servers, watched_server); i++)
	{
		const watched_server *s = (const watched_server *) watch->servers.data + i;

		backlog.logs = rc_max(backlog.logs, s->last.logs);
		backlog.unsent_age = (int64_t) rc_max((uint64_t) backlog.unsent_age, s->last.lag);
		if (s->last.lag > BACKLOG_LAG_THRESHOLD_MS)
			keep_oldest_backlog_cause(&backlog, RC_BACKLOG_UNSENT, (int64_t) s->last.lag + watch->now - s->heard_at);
		if (s->last.regions != 0 && watch->now - s->heard_at > ASSUMED_LOAD_REPORT_DELAY_MS + s->period)
			keep_oldest_backlog_cause(&backlog, RC_BACKLOG_SILENT, watch->now - s->heard_at);
		if (s->unread_since != 0 && s->is_confirmed)
		{
			keep_oldest_backlog_cause(&backlog, RC_BACKLOG_UNREAD, watch->now - s->unread_since);
			backlog.rows += s->unread_rows;
		}
	}
	if (watch->dead_since != 0 && watch->now <= watch->dead_until)
		keep_oldest_backlog_cause(&backlog, RC_BACKLOG_DEAD, watch->now - watch->dead_since);
	return backlog;
}
