/*
 * test_reports.c
 *		The client reports its calls and connections to the host, for statistics.
 */
#include "scan_check.h"

static fake_server server;
static rc_range all;

/* All reports so far, added up. */
static struct
{
	int			calls;
	int			again;
	int			final;
	uint64_t	rows;
	uint64_t	received;
	int			up;
	int			down;
	bool		odd;			/* a report had a wrong server, no method, no bytes sent, or a negative wait */
}			told;

static void
record_call_report(void *ctx, const rc_call_report *report)
{
	(void) ctx;
	told.calls++;
	told.again += report->error != NULL && report->again;
	told.final += report->error != NULL && !report->again;
	told.rows += report->rows;
	told.received += report->received;
	told.odd |= report->server->port != server.port || report->method == NULL || report->sent == 0 ||
		report->waited < 0;
}

static void
record_connection_change(void *ctx, const rc_server_name *name, bool up, int64_t waited)
{
	(void) ctx;
	told.up += up;
	told.down += !up;
	told.odd |= name->port != server.port || waited < 0;
}

static rc_client *
open_reporting_client(void)
{
	memset(&told, 0, sizeof(told));
	server.host.call_over = record_call_report;
	server.host.link_changed = record_connection_change;
	return check_open(&server);
}

static void
test_reports_of_reads(void)
{
	rc_read		read = check_read(&all, 1);
	rc_client  *client;
	check		c;

	fake_start(&server, 100, 4);
	client = open_reporting_client();
	check_scan(&c, client, &read, 0, -1);
	ok(c.status == RC_OK && told.rows == 100, "the host is told of all rows of a scan (%llu)",
	   (unsigned long long) told.rows);
	ok(told.calls == (int) c.client_stats.rpcs, "... and of each call once (%d)", told.calls);
	ok(told.received > 0 && told.received <= c.client_stats.bytes_received, "... with its bytes");
	ok(told.up == 1 && told.down == 0, "... and of the connection");
	rc_client_close(client);
	ok(told.down == 1 && told.again + told.final == 0, "the end of the client ends it, and is no failure");
	ok(!told.odd, "each report names server and method");
	fake_stop(&server);
}

static bool
refuse_request_hook(fake_server *s, fake_request *r)
{
	if (r->kind != FAKE_OPEN || s->step == 0)
		return false;
	s->step--;
	fake_fail(r, "org.apache.hadoop.hbase.RegionTooBusyException", "busy");
	return true;
}

/* Reads `most` rows (-1 = all) from a new server with this hook, and then closes client and server. */
static void
scan_new_server_and_close(check *c, int nrows, bool (*hook) (fake_server *, fake_request *), int most)
{
	rc_read		read = check_read(&all, 1);
	rc_client  *client;

	fake_start(&server, nrows, 1);
	server.hook = hook;
	server.step = 2;
	client = open_reporting_client();
	check_scan(c, client, &read, 0, most);
	rc_client_close(client);
	fake_stop(&server);
}

int
main(void)
{
	check		c;

	test_reports_of_reads();
	scan_new_server_and_close(&c, 100, refuse_request_hook, -1);
	ok(c.status == RC_OK && told.rows == 100 && told.again == 2 && told.final == 0,
	   "calls that fail and are tried again are told as such");
	/* A call is still pending when the client is closed. */
	scan_new_server_and_close(&c, 1000, NULL, 1);
	ok(told.again + told.final == 0, "calls that end with the client have not failed");
	return tap_done();
}
