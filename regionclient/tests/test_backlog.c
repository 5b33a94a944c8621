/*
 * test_backlog.c
 *		Changes that HBase has not shipped are counted for as long as they wait, and no longer.
 */
#include "golden.h"
#include "scan_check.h"

#include "regionclient/wire/backlog.h"
#include "regionclient/wire/field.h"

#define SERVER_START_TIME_MS	INT64_C(1700000000000)
#define REPORT_PERIOD_MS		3000

/* The state that the single region server reports next. */
static struct
{
	int64_t		started;
	int64_t		made_at;
	const char *region;
	uint64_t	writes;
	uint64_t	other_writes;
	uint64_t	shipped_at;
	uint64_t	lag;
	uint64_t	shipped_age;
	uint64_t	logs;
	bool		names_queue;
	bool		recovers;
	bool		is_mute;
	bool		crash_runs;
	bool		is_old;
}			cluster;

static rc_backlog_watch *watch;
static int64_t now;

static void
put_region_load(rc_buf *out, const char *name, uint64_t writes)
{
	size_t		region = rc_field_begin(out, 5);
	size_t		specifier = rc_field_begin(out, 1);

	rc_field_put_bytes(out, 2, rc_bytes_cstr(name));
	rc_field_end(out, specifier);
	rc_field_put_varint(out, 9, writes);
	rc_field_end(out, region);
}

static void
put_replication_source_load(rc_buf *out, const char *peer, uint64_t lag, bool recovered)
{
	size_t		source = rc_field_begin(out, 10);

	rc_field_put_bytes(out, 1, rc_bytes_cstr(peer));
	rc_field_put_varint(out, 2, cluster.shipped_age);
	rc_field_put_varint(out, 3, cluster.logs);
	rc_field_put_varint(out, 4, cluster.shipped_age > 0 ? (uint64_t) cluster.made_at : cluster.shipped_at);
	rc_field_put_varint(out, 5, lag);
	if (cluster.names_queue)
		rc_field_put_bytes(out, 7, rc_bytes_cstr(peer));
	rc_field_put_varint(out, 8, recovered);
	rc_field_end(out, source);
}

static void
put_cluster_status(rc_buf *out)
{
	size_t		status = rc_field_begin(out, 1);
	size_t		live = rc_field_begin(out, 2);
	size_t		part = rc_field_begin(out, 1);

	rc_field_put_varint(out, 3, cluster.started);
	rc_field_end(out, part);
	part = rc_field_begin(out, 2);
	put_region_load(out, cluster.region, cluster.writes);
	put_region_load(out, "t2,,1.b.", cluster.other_writes);
	rc_field_put_varint(out, 8, cluster.made_at);
	put_replication_source_load(out, "p", cluster.lag, false);
	put_replication_source_load(out, "another", 50000, true);
	if (cluster.recovers)
		put_replication_source_load(out, "p", 0, true);
	rc_field_end(out, part);
	rc_field_end(out, live);
	rc_field_end(out, status);
}

/* Advances the clock by `seconds`, passing on a status report every REPORT_PERIOD_MS, and returns the backlog. */
static rc_backlog
backlog_after_seconds(int seconds)
{
	for (int64_t end = now + seconds * 1000; now < end;)
	{
		rc_buf		out;
		rc_error	err;
		size_t		procedure;

		now += REPORT_PERIOD_MS;
		if (!cluster.is_mute)
			cluster.made_at = SERVER_START_TIME_MS + now;
		rc_buf_init(&out, &test_host);
		put_cluster_status(&out);
		if (rc_backlog_apply_cluster_status(watch, rc_bytes_of(out.data, out.len), !cluster.is_old, now, &err) != RC_OK)
			ok(false, "a status is taken");
		rc_buf_reset(&out);
		procedure = rc_field_begin(&out, 1);
		rc_field_put_bytes(&out, 1, rc_bytes_cstr("org.apache.hadoop.hbase.master.procedure.ServerCrashProcedure"));
		rc_field_put_varint(&out, 6, cluster.crash_runs ? 3 : 6);
		rc_field_end(&out, procedure);
		if (rc_backlog_needs_procedure_list(watch) &&
			rc_backlog_apply_procedure_list(watch, rc_bytes_of(out.data, out.len), &err) != RC_OK)
			ok(false, "procedures are taken");
		rc_buf_free(&out);
	}
	return rc_backlog_watch_result(watch);
}

static void
start_backlog_watch(bool all_families)
{
	if (watch != NULL)
		rc_backlog_watch_free(watch);
	watch = rc_backlog_watch_create(&test_host, "p", "t");
	rc_backlog_watch_set_all_families(watch, all_families);
	memset(&cluster, 0, sizeof(cluster));
	cluster.started = SERVER_START_TIME_MS;
	cluster.region = "t,,1.a.";
	now = 300000;
}

static void
test_unread_writes(void)
{
	rc_backlog	backlog;

	start_backlog_watch(true);
	backlog_after_seconds(3);
	cluster.writes = 100;
	ok(backlog_after_seconds(9).cause == RC_BACKLOG_NONE, "writes from before the watch began are not waited for");
	backlog_after_seconds(300);
	cluster.writes += 2;
	ok(backlog_after_seconds(3).cause == RC_BACKLOG_NONE, "a write has one report's time to be shipped");
	backlog = backlog_after_seconds(21);
	ok(backlog.cause == RC_BACKLOG_UNREAD && backlog.rows == 2 && backlog.age == 21000,
	   "writes count while a quiet server sleeps");
	cluster.shipped_at = SERVER_START_TIME_MS + now - REPORT_PERIOD_MS;
	ok(backlog_after_seconds(3).cause == RC_BACKLOG_NONE, "... until it ships");
	cluster.other_writes += 5;
	ok(backlog_after_seconds(9).cause == RC_BACKLOG_NONE, "writes to another table do not count");
	cluster.region = "t,,2.c.";
	cluster.writes += 50;
	ok(backlog_after_seconds(9).cause == RC_BACKLOG_NONE, "nor does the count that a region brings along");
	cluster.writes++;
	ok(backlog_after_seconds(6).cause == RC_BACKLOG_UNREAD && backlog_after_seconds(60).cause == RC_BACKLOG_NONE,
	   "a write that is not in the WAL stops counting");

	start_backlog_watch(false);
	for (int i = 0; i < 30; i++, cluster.writes++)
		backlog = backlog_after_seconds(3);
	ok(backlog.cause == RC_BACKLOG_NONE, "steady writes to a family that is not replicated are no backlog");
}

static void
test_replication_lag(void)
{
	start_backlog_watch(true);
	cluster.lag = 40000;
	ok(backlog_after_seconds(3).cause == RC_BACKLOG_UNSENT && backlog_after_seconds(0).age == 40000,
	   "the lag that a server reports counts");
	cluster.lag = SERVER_START_TIME_MS;
	ok(backlog_after_seconds(3).cause == RC_BACKLOG_NONE, "a lag that began before the server does not");
	cluster.shipped_age = 30000;
	ok(backlog_after_seconds(9).cause == RC_BACKLOG_NONE,
	   "nor does the age of what it has shipped, which may be that of an earlier stall");

	cluster.logs = 1;
	cluster.lag = 90000;
	ok(backlog_after_seconds(3).cause == RC_BACKLOG_NONE && backlog_after_seconds(0).unsent_age == 0,
	   "nor does the idle time that HBase 2.0 reports as lag");
	cluster.shipped_age = 89000;
	ok(backlog_after_seconds(3).age == 89000, "... unless it keeps trying to ship");
	cluster.shipped_age = 10;
	cluster.logs = 2;
	ok(backlog_after_seconds(3).age == 90000, "... or has an older WAL to ship");
	cluster.logs = 1;
	cluster.names_queue = true;
	ok(backlog_after_seconds(3).age == 90000, "later releases report true lag also with one WAL");
}

static void
test_dead_server(void)
{
	start_backlog_watch(true);
	backlog_after_seconds(9);
	cluster.is_mute = true;
	ok(backlog_after_seconds(30).cause == RC_BACKLOG_SILENT && backlog_after_seconds(0).age == 30000,
	   "a server that stops reporting counts");
	cluster.is_mute = false;
	cluster.started++;
	cluster.crash_runs = true;
	ok(backlog_after_seconds(90).cause == RC_BACKLOG_DEAD && backlog_after_seconds(0).age == 120000,
	   "a dead server's WAL counts while the master's procedure runs");
	cluster.crash_runs = false;
	backlog_after_seconds(3);
	cluster.recovers = true;
	ok(backlog_after_seconds(60).age == 183000, "... and while another server ships it");
	cluster.recovers = false;
	ok(backlog_after_seconds(3).cause == RC_BACKLOG_NONE, "... and no longer");

	cluster.is_old = true;
	cluster.started++;
	ok(backlog_after_seconds(60).cause == RC_BACKLOG_DEAD && backlog_after_seconds(30).cause == RC_BACKLOG_NONE,
	   "before HBase 2.5 it counts until the longest failover has passed");

	start_backlog_watch(true);
	cluster.crash_runs = true;
	ok(backlog_after_seconds(3).cause == RC_BACKLOG_DEAD, "a death from before the watch began counts too");
}

int
main(void)
{
	test_unread_writes();
	test_replication_lag();
	test_dead_server();
	rc_backlog_watch_free(watch);
	ok(test_host_live == 0, "no memory is left");
	return tap_done();
}
