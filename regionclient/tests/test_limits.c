/*
 * test_limits.c
 *		A scan with a limit returns that number of whole rows, however the server splits them into partial results.
 */
#include "scan_check.h"

#define PARTIAL_RESULTS_PER_ROW	3

static fake_server server;
static rc_range all;

/* An event that happens once, before a next() call that continues, or may continue, a partial row. */
typedef enum mid_row_event
{
	NOTHING,
	SPLIT,						/* the regions change */
	PAUSE						/* an empty response follows a complete row that was flagged as partial */
} mid_row_event;

static mid_row_event next_event;

static bool
inject_event_hook(fake_server *s, fake_request *r)
{
	for (int i = 0; i < FAKE_MAX_SCANNERS && r->kind == FAKE_NEXT; i++)
	{
		fake_scanner *scanner = &s->scanners[i];

		if (scanner->id != r->scan->scanner_id || !(scanner->marked || (scanner->piece > 0 && next_event == SPLIT)))
			continue;
		if (next_event == SPLIT)
		{
			fake_lose_scanner(s, r->scan->scanner_id);
			fake_set_regions(s, s->nregions + 1, s->generation + 1);
			fake_fail(r, "org.apache.hadoop.hbase.NotServingRegionException", "t has changed");
		}
		else if (next_event == PAUSE)
		{
			scanner->next_seq++;
			fake_reply_bytes(r, rc_bytes_of(NULL, 0));
		}
		else
			return false;
		next_event = NOTHING;
		return true;
	}
	return false;
}

/* Tests a limit with both ways to flag partial results, and with few and many rows per response. */
static void
test_scan_with_limit(const char *name, uint64_t limit, bool reversed, mid_row_event what, bool heartbeats)
{
	static const int sizes[] = {1, 2, 50};
	static const char filter[] = "\x0a\x01" "F";

	for (int flags = 0; flags < 2; flags++)
		for (int i = 0; i < 3; i++)
		{
			rc_read		read = check_read(&all, 1);
			check		c;

			fake_start(&server, 40, 2);
			server.hook = inject_event_hook;
			server.ahead = heartbeats;
			server.pieces = PARTIAL_RESULTS_PER_ROW;
			server.duplicate_flags = flags == 1;
			server.max_rows = sizes[i];
			next_event = what;
			read.limit = limit;
			read.reversed = reversed;
			if (heartbeats)
				read.filter = rc_bytes_of((const uint8_t *) filter, 3);
			check_fresh(&c, &server, &read, reversed ? 39 : 0);
			/* The scanner is closed only once the server has read the close request. */
			fake_serve_all(&server);
			ok(c.status == RC_OK && c.rows == (int) limit && c.cells == (int) limit * PARTIAL_RESULTS_PER_ROW &&
			   c.in_order && server.open_scanners == 0 && (next_event == NOTHING || what == PAUSE),
			   "%s, limit %d, %d rows an answer%s: %d rows of %d cells (%s)", name, (int) limit, sizes[i],
			   flags ? ", the last piece says there are more" : "", c.rows, c.cells,
			   c.status == RC_OK ? "no error" : c.err.message);
			fake_stop(&server);
		}
}

/* A hook that ends a scan in the middle of a row, before its limit is reached. */
static bool
end_scan_mid_row_hook(fake_server *s, fake_request *r)
{
	/* more_results = false */
	static const uint8_t over[] = {3 << 3, 0};

	if (r->kind != FAKE_NEXT)
		return false;
	fake_lose_scanner(s, r->scan->scanner_id);
	fake_reply_bytes(r, rc_bytes_of(over, sizeof(over)));
	return true;
}

static void
test_misbehaving_server(void)
{
	for (int limit = 0; limit < 4; limit += 3)
	{
		rc_read		read = check_read(&all, 1);
		check		c;

		fake_start(&server, 40, 2);
		server.hook = end_scan_mid_row_hook;
		server.pieces = PARTIAL_RESULTS_PER_ROW;
		read.limit = (uint64_t) limit;
		check_fresh(&c, &server, &read, 0);
		ok(c.status == RC_PROTOCOL && c.rows == 0, "a scan that ends within a row, limit %d, is an error (%s)",
		   limit, c.status == RC_OK ? "none" : c.err.message);
		fake_stop(&server);
	}
}

int
main(void)
{
	static const uint64_t limits[] = {1, 2, 3, 20, 21, 39};

	all = check_range("", true, "", false);
	for (int i = 0; i < 6; i++)
	{
		test_scan_with_limit("rows in pieces", limits[i], false, NOTHING, false);
		test_scan_with_limit("reversed", limits[i], true, NOTHING, false);
		test_scan_with_limit("a region that is split within a row", limits[i], false, SPLIT, false);
		test_scan_with_limit("an answer that says nothing", limits[i], false, PAUSE, false);
		test_scan_with_limit("heartbeats within rows", limits[i], false, NOTHING, true);
		test_scan_with_limit("heartbeats and a split", limits[i], false, SPLIT, true);
	}
	test_misbehaving_server();
	return tap_done();
}
