/*
 * test_reversecheck.c
 *		A reverse scan returns the right rows although a flush damages responses, and reads no row twice without need.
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
	bool		is_written;		/* the read point advances with each request */
	int			omit_every;		/* each n-th reverse scanner omits its first row; 0 for none */
	int			fail_every;		/* each n-th request of a forward scanner fails; 0 for none */
	const char *exception;		/* Java class of that failure */
	bool		is_throttled;	/* the server refuses every other request that opens a scanner */
	int			revivals;		/* so many reverse scanners begin with a deleted row after the table's last row */
	int			appended;		/* so many of the table's rows arrive only after the first reverse scanner's response */
	int			forward_ms;		/* time that a forward scanner takes for each row */
	size_t		max_response_size;	/* the client's limit; 0 for the default */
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
	s->nrows = ROWS;
	if (r->kind == FAKE_OPEN && r->scan->scan->reversed)
	{
		bool		omits = given.omit_every > 0 && ++reverse_opens % given.omit_every == 0 &&
			r->scan->scan->has_start_row;

		s->clock += given.response_ms + given.network_ms;
		s->processing_ms = given.is_old ? 0 : given.response_ms;
		if (!r->scan->scan->has_start_row)
		{
			/* all but the last of these responses have only the deleted row */
			if (given.revivals > 1)
				r->scan->number_of_rows = 1;
			s->nrows += (given.revivals-- > 0) - given.appended;
			given.appended = 0;
		}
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
	r->scan->number_of_rows = given.forward_ms > 0 ? 1 : 40;
	s->clock += given.forward_ms;
	forward_requests++;
	if (given.fail_every == 0 || forward_requests % given.fail_every != 0)
		return false;
	if (r->kind == FAKE_NEXT && strstr(given.exception, "NotServing") != NULL)
		fake_lose_scanner(s, r->scan->scanner_id);
	fake_fail(r, given.exception, "fake");
	return true;
}

/* Starts the server, and returns a reverse read of its table. */
static rc_read
start(behavior what)
{
	static rc_range all;
	static rc_column family;
	rc_read		read = check_read(&all, 1);

	all = check_range("", true, "", false);
	family = (rc_column) {.family = rc_bytes_cstr("f"),.any_qualifier = true};
	given = what;
	reverse_opens = read_point_requests = forward_requests = 0;
	fake_start(&server, ROWS, 3);
	server.hook = behave;
	server.read_point = 1;
	server.max_rows = 100;
	if (what.max_response_size > 0)
		server.config.max_response_size = what.max_response_size;
	read.reversed = true;
	read.columns = &family;
	read.ncolumns = 1;
	return read;
}

/* Scans the table in reverse, and returns whether exactly its last `rows` rows came. */
static bool
scan_is_whole(behavior what, int rows, check *c)
{
	rc_read		read = start(what);
	bool		whole;

	read.limit = rows < ROWS ? rows : 0;
	check_fresh(c, &server, &read, ROWS - 1);
	whole = c->status == RC_OK && c->rows == rows && c->in_order && server.open_scanners == 0;
	fake_stop(&server);
	return whole;
}

static void
test_costs(void)
{
	behavior	slow = {.response_ms = 50};
	check		c;

	ok(scan_is_whole((behavior) {.response_ms = 1,.network_ms = 50}, ROWS, &c) &&
	   read_point_requests == 0, "responses that the server builds quickly cost no further RPC");
	ok(scan_is_whole((behavior) {.response_ms = 1,.is_old = true}, ROWS, &c) && read_point_requests == 0,
	   "neither do the quick ones of an older server");
	ok(scan_is_whole(slow, ROWS, &c) && read_point_requests > 0 && forward_requests == 0,
	   "slow responses of an unchanged region are not read again");
	slow.is_written = true;
	ok(scan_is_whole(slow, ROWS, &c) && forward_requests > 0 && c.stats.retries == 0,
	   "those of a changed region are read again by a forward scan, and not repeated");
	slow.is_throttled = true;
	ok(scan_is_whole(slow, ROWS, &c), "a quota that admits one request at a time does not stop the scan");
}

static void
test_faults(void)
{
	behavior	flushes = {.response_ms = 50,.is_written = true,.omit_every = 3};
	check		c;

	ok(scan_is_whole(flushes, ROWS, &c) && c.stats.retries == 0, "a row that a response lacks is returned");
	ok(scan_is_whole(flushes, 450, &c) && c.stats.retries == 0, "... also with a limit");
	flushes.is_old = true;
	ok(scan_is_whole(flushes, ROWS, &c) && c.stats.retries == 0, "... and from an older server");
	flushes.fail_every = 11;
	flushes.exception = "org.apache.hadoop.hbase.NotServingRegionException";
	ok(scan_is_whole(flushes, ROWS, &c), "... and if the region closes during the forward scan");
	flushes.exception = "org.apache.hadoop.hbase.CallQueueTooBigException";
	ok(scan_is_whole(flushes, ROWS, &c), "... or the server is overloaded");
	flushes.forward_ms = 2000;
	flushes.fail_every = 35;
	ok(scan_is_whole(flushes, ROWS, &c), "... also if the forward scan takes longer than operation_timeout");
	ok(scan_is_whole((behavior) {.response_ms = 50,.is_written = true,.omit_every = 1}, ROWS, &c),
	   "... and if every response lacks one");
	flushes = (behavior) {.response_ms = 50,.is_written = true,.fail_every = 2};
	flushes.exception = "org.apache.hadoop.hbase.NotServingRegionException";
	ok(!scan_is_whole(flushes, ROWS, &c) && c.status != RC_OK && c.in_order,
	   "a forward scan that always fails causes an error");
}

static void
test_changes(void)
{
	behavior	deleted = {.response_ms = 50,.is_written = true,.revivals = 3};
	behavior	grows = {.response_ms = 50,.is_written = true,.appended = 300};
	check		c;

	ok(scan_is_whole(deleted, ROWS, &c) && c.stats.retries == 0, "a deleted row in a response is not returned");
	ok(scan_is_whole(deleted, 1, &c) && c.stats.retries == 0, "... also with a limit");
	deleted.is_old = true;
	ok(scan_is_whole(deleted, ROWS, &c) && c.stats.retries == 0, "... and from an older server");
	ok(scan_is_whole(grows, 5, &c) && c.stats.retries == 0, "new rows that the forward scan finds count for a limit");
	grows.max_response_size = 8192;
	ok(scan_is_whole(grows, 5, &c) && c.stats.retries == 1, "... and the request is repeated if they are too large");
}

/* The server answers at once here, so all time of a response passes while the caller is idle. */
static void
test_idle_caller(void)
{
	rc_read		read = start((behavior) {.is_old = true,.is_written = true,.omit_every = 1});
	rc_client  *client = check_open(&server);
	rc_scanner *scanner;
	const rc_row *row = NULL;
	rc_error	err;
	rc_status	status = rc_scanner_open(client, &read, &scanner, &err);
	int			rows = 0;

	server.interrupt_every = 2;
	while (status == RC_OK || status == RC_INTERRUPTED)
	{
		status = rc_scanner_next(scanner, &row, &err);
		if (status == RC_INTERRUPTED)
			server.clock += 100;
		else if (status != RC_OK || row == NULL || !check_row(row, ROWS - 1, rows++, true))
			break;
	}
	ok(status == RC_OK && row == NULL && rows == ROWS, "an older server's time includes the caller's pauses");
	rc_scanner_close(scanner, false);
	rc_client_close(client);
	fake_stop(&server);
}

int
main(void)
{
	test_costs();
	test_faults();
	test_changes();
	test_idle_caller();
	check_overlap.window = 1024 * 1024;
	check_overlap.concurrency = 3;
	test_costs();
	test_faults();
	test_changes();
	return tap_done();
}
