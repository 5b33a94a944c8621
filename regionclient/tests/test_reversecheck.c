/*
 * test_reversecheck.c
 *		A reverse scan returns the rows that a server omits during a flush, and reads no row twice without need.
 */
#include "scan_check.h"

#define ROWS	1000

static fake_server server;

/* What the server does in a test. */
typedef struct behavior
{
	int			response_ms;	/* time that a reverse scanner takes */
	int			network_ms;		/* further time until its response arrives */
	bool		is_old;			/* the server does not report its time */
	bool		has_deleted;	/* each reverse scanner passes over a deleted row */
	bool		is_written;		/* the read point advances with each request */
	int			omit_every;		/* each n-th reverse scanner omits its first row; 0 for none */
	int			fail_every;		/* each n-th request of a forward scanner fails; 0 for none */
	const char *exception;		/* Java class of that failure */
	bool		is_throttled;	/* the server refuses every other request that opens a scanner */
	bool		expires;		/* each forward scanner misses its first row */
} behavior;

static behavior given;
static int	reverse_opens;
static int	read_point_requests;
static int	forward_requests;

/* Moves a start row such as "r0123" to the key before it. */
static void
decrement_key(ProtobufCBinaryData *key)
{
	size_t		i = key->len - 1;

	for (; key->data[i] == '0'; i--)
		key->data[i] = '9';
	key->data[i]--;
}

static bool
behave(fake_server *s, fake_request *r)
{
	if (r->kind != FAKE_OPEN && r->kind != FAKE_NEXT)
		return false;
	if (given.is_throttled && r->kind == FAKE_OPEN && s->count[FAKE_OPEN] % 2 == 0)
	{
		fake_fail(r, "org.apache.hadoop.hbase.quotas.RpcThrottlingException", "fake");
		return true;
	}
	s->read_point += given.is_written;
	if (r->kind == FAKE_OPEN && r->scan->scan->reversed)
	{
		bool		omits = given.omit_every > 0 && ++reverse_opens % given.omit_every == 0 &&
			r->scan->scan->has_start_row;

		s->clock += given.response_ms + given.network_ms;
		s->rows_filtered = given.has_deleted + omits;
		s->processing_ms = given.is_old ? 0 : given.response_ms;
		if (omits)
			decrement_key(&r->scan->scan->start_row);
		return false;
	}
	if (r->scan->close_scanner)
	{
		read_point_requests++;
		return false;
	}
	/* a forward scanner needs several responses */
	r->scan->number_of_rows = 40;
	if (r->kind == FAKE_OPEN && given.expires)
		r->scan->scan->include_start_row = false;
	forward_requests++;
	if (given.fail_every == 0 || forward_requests % given.fail_every != 0)
		return false;
	if (r->kind == FAKE_NEXT && strstr(given.exception, "NotServing") != NULL)
		fake_lose_scanner(s, r->scan->scanner_id);
	fake_fail(r, given.exception, "fake");
	return true;
}

/* Scans the table in reverse, and returns whether exactly its last `rows` rows came. */
static bool
scan_is_whole(behavior what, int rows, check *c)
{
	rc_range	all = check_range("", true, "", false);
	rc_read		read = check_read(&all, 1);
	rc_column	family = {.family = rc_bytes_cstr("f"),.any_qualifier = true};
	bool		whole;

	given = what;
	reverse_opens = read_point_requests = forward_requests = 0;
	fake_start(&server, ROWS, 3);
	server.hook = behave;
	server.read_point = 1;
	server.max_rows = 100;
	read.reversed = true;
	read.columns = &family;
	read.ncolumns = 1;
	read.limit = rows < ROWS ? rows : 0;
	check_fresh(c, &server, &read, ROWS - 1);
	whole = c->status == RC_OK && c->rows == rows && c->in_order && server.open_scanners == 0;
	fake_stop(&server);
	return whole;
}

static void
test_costs(void)
{
	behavior	slow = {.response_ms = 50,.has_deleted = true};
	check		c;

	ok(scan_is_whole((behavior) {.response_ms = 1,.network_ms = 50,.has_deleted = true}, ROWS, &c) &&
	   read_point_requests == 0, "responses that the server builds quickly cost no further RPC");
	ok(scan_is_whole((behavior) {.response_ms = 50,.is_old = true}, ROWS, &c) && read_point_requests == 0,
	   "neither do those of an older server that has passed over no row");
	ok(scan_is_whole(slow, ROWS, &c) && read_point_requests > 0 && forward_requests == 0,
	   "slow responses of an unchanged region are not read again");
	slow.is_written = true;
	ok(scan_is_whole(slow, ROWS, &c) && forward_requests > 0 && c.stats.retries == 0,
	   "those of a changed region are compared with a forward scan, and not repeated");
	slow.expires = true;
	ok(scan_is_whole(slow, ROWS, &c) && c.stats.retries >= 1 && c.stats.retries <= 3,
	   "rows that keep expiring between the two scans cause at most one repetition in each region");
	slow.is_throttled = true;
	ok(scan_is_whole(slow, ROWS, &c), "a quota that admits one request at a time does not stop the scan");
}

static void
test_faults(void)
{
	behavior	flushes = {.response_ms = 50,.is_written = true,.omit_every = 3};
	check		c;

	ok(scan_is_whole(flushes, ROWS, &c) && c.stats.retries > 0, "a response that lacks a row is repeated");
	ok(scan_is_whole(flushes, 450, &c) && c.stats.retries > 0, "... also with a limit");
	flushes.is_old = true;
	ok(scan_is_whole(flushes, ROWS, &c) && c.stats.retries > 0, "... and from an older server");
	flushes.fail_every = 11;
	flushes.exception = "org.apache.hadoop.hbase.NotServingRegionException";
	ok(scan_is_whole(flushes, ROWS, &c), "... and if the region closes during the comparison");
	flushes.exception = "org.apache.hadoop.hbase.CallQueueTooBigException";
	ok(scan_is_whole(flushes, ROWS, &c), "... or the server is overloaded");
	flushes.expires = true;
	ok(scan_is_whole(flushes, ROWS, &c), "... and if as many other rows expire");
	ok(!scan_is_whole((behavior) {.response_ms = 50,.is_written = true,.omit_every = 1}, ROWS, &c) &&
	   c.status != RC_OK && c.in_order, "a server that always omits a row causes an error");
}

int
main(void)
{
	test_costs();
	test_faults();
	check_overlap.window = 1024 * 1024;
	check_overlap.concurrency = 3;
	test_costs();
	test_faults();
	return tap_done();
}
