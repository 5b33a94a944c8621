/*
 * test_writer_joint.c
 *		Rows of one region are written together: all of them, or none.
 */
#include "golden.h"
#include "regionclient/wire/endpoint.h"
#include "regionclient/wire/mutation.h"
#include "write_check.h"

#define ROWS	8

static fake_server server;
static rc_client *client;
static rc_writer *writer;
static one	ones[ROWS];
static rc_action actions[ROWS];
static char keys[ROWS][16];
static written w;

/*
 * Prepares eight rows, two per region if there are four regions.  A batch and the window have space for only one
 * row.
 */
static void
begin(int nregions)
{
	fake_start(&server, 80, nregions);
	fake_write_reset();
	server.endpoint = true;
	client = write_open(&server, &(rc_writer_config) {.batch_actions = 1,.window_bytes = 1,.all_results = true},
						&writer);
	for (int i = 0; i < ROWS; i++)
	{
		snprintf(keys[i], sizeof(keys[i]), "r%04d", i * 10);
		actions[i] = *one_absent(&ones[i], keys[i], "new");
		actions[i].joining = RC_JOIN_ATOMICALLY;
	}
}

/* Like begin(), but with the default sizes of batches and window. */
static void
begin_wide(int nregions, rc_joining joining)
{
	begin(nregions);
	write_close(client, writer);
	client = write_open(&server, &(rc_writer_config) {.all_results = true}, &writer);
	for (int i = 0; i < ROWS; i++)
		actions[i].joining = joining;
}

static void
end(void)
{
	write_close(client, writer);
	fake_stop(&server);
}

static int
there(void)
{
	int			n = 0;

	for (int i = 0; i < ROWS; i++)
		n += fake_write_is(keys[i], "f:q", "new");
	return n;
}

static void
add_all(void)
{
	memset(&w, 0, sizeof(w));
	for (int i = 0; i < ROWS; i++)
		write_add(&w, writer, &actions[i]);
}

/* Writes all rows, and returns whether n of them have this outcome. */
static bool
writes(int n, rc_outcome wanted)
{
	add_all();
	write_flush(&w, writer);
	return w.outcomes[wanted] == n && w.results == ROWS && w.invalid == 0;
}

static void
throw_once(const char *java_class)
{
	fake_written.fault = FAULT_EXCEPTION;
	fake_written.times = 1;
	fake_written.java_class = java_class;
	fake_written.text = "no";
}

static void
finds_endpoint(void)
{
	begin(4);
	server.endpoint = false;
	actions[2].nmutations = 0;
	ok(writes(ROWS, RC_APPLIED) && there() == ROWS - 1, "without the endpoint each row is written alone");
	ok(rc_writer_endpoint(writer) == RC_ENDPOINT_ABSENT && server.count[FAKE_ENDPOINT] == 1, "... after one question");
	end();
	begin(1);
	fake_store_put("r0050", "f:q", "old", 3);
	ok(writes(ROWS, RC_REFUSED) && rc_writer_endpoint(writer) == RC_ENDPOINT_PRESENT, "the endpoint is found");
	server.endpoint = false;
	ok(writes(ROWS - 1, RC_APPLIED) && rc_writer_endpoint(writer) == RC_ENDPOINT_ABSENT,
	   "... and rows are written alone once it is gone");
	end();
	begin_wide(ROWS, RC_JOIN_ATOMICALLY);
	ok(writes(ROWS, RC_APPLIED) && server.count[FAKE_ENDPOINT] == 0 && w.stats.rpcs == 1,
	   "rows that are alone in their regions share a Multi");
	end();
}

static void
writes_all_or_none(void)
{
	begin(1);
	ok(writes(ROWS, RC_APPLIED) && there() == ROWS, "all rows of a region are written");
	ok(server.count[FAKE_ENDPOINT] == 2,
	   "... by one call, after the connection has asked whether conditions are tested");
	end();
	begin(1);
	fake_store_put("r0050", "f:q", "old", 3);
	ok(writes(ROWS, RC_REFUSED) && there() == 0, "none is, if the condition of one does not hold");
	actions[5].nmutations = 0;
	ok(writes(ROWS, RC_REFUSED) && there() == 0,
	   "... also of one that is not to be changed, and although the window is full");
	fake_set_regions(&server, 2, 2);
	ok(writes(4, RC_REFUSED) && there() == 4, "after a split that holds for each new region");
	end();
}

static void
goes_by_regions(void)
{
	rc_error	err;

	begin_wide(4, RC_JOIN_ATOMICALLY);
	actions[2].nmutations = actions[3].nmutations = 0;
	add_all();
	server.interrupt_every = 2;
	while (w.stats.in_flight == 0 && rc_writer_flush(writer, &err) == RC_INTERRUPTED)
		write_take(&w, writer);
	server.interrupt_every = 0;
	ok(w.stats.in_flight == 6 && w.stats.rpcs == 3,
	   "calls go to all regions at a time, but for one where nothing is to be changed");
	write_flush(&w, writer);
	ok(w.outcomes[RC_APPLIED] == ROWS && there() == 6, "... and a flush takes the answers");
	end();
}

static void
joins_for_speed(void)
{
	begin_wide(2, RC_JOIN_FOR_SPEED);
	fake_store_put("r0050", "f:q", "old", 3);
	ok(writes(1, RC_REFUSED) && there() == ROWS - 1 && server.count[FAKE_ENDPOINT] == 1 + 2,
	   "rows that are joined for speed keep their own outcomes");
	end();
	begin_wide(1, RC_JOIN_FOR_SPEED);
	throw_once("org.apache.hadoop.hbase.security.AccessDeniedException");
	ok(writes(ROWS, RC_APPLIED) && there() == ROWS, "... also if the endpoint refuses the call");
	end();
}

static void
loses_answers(void)
{
	begin(1);
	fake_written.fault = FAULT_CUT_APPLIED;
	fake_written.times = 1;
	actions[0].resend = true;
	ok(writes(ROWS, RC_UNKNOWN) && there() == ROWS && w.stats.rpcs == 1,
	   "without an answer all rows are unknown, and none is sent again");
	end();
	begin(1);
	throw_once("org.apache.hadoop.hbase.RegionTooBusyException");
	ok(writes(ROWS, RC_APPLIED) && there() == ROWS && w.stats.rpcs == 2, "a busy region is asked again, for all rows");
	end();
	begin(1);
	throw_once("org.apache.hadoop.hbase.security.AccessDeniedException");
	ok(writes(ROWS, RC_FAILED) && there() == 0, "a final error fails all");
	end();
	begin(1);
	server.interrupt_every = 2;
	ok(writes(ROWS, RC_APPLIED) && w.interrupts > 0 && server.count[FAKE_ENDPOINT] == 1 + 1,
	   "waits can be interrupted");
	end();
}

/* Tests the message fields of a Put, a Delete and a condition. */
static void
message(void)
{
	rc_cell		put = {.family = rc_bytes_cstr("f"),.qualifier = rc_bytes_cstr("q"),.value = rc_bytes_cstr("v"),
		.timestamp = RC_TIMESTAMP_LATEST};
	rc_cell		marker = {.family = rc_bytes_cstr("f"),.timestamp = 5,.type = RC_CELL_DELETE_FAMILY};
	rc_mutation mutations[] = {{RC_DELETE, &marker, 1, 0}, {RC_PUT, &put, 1, 0}};
	rc_action	action = {.row = rc_bytes_cstr("r"),.mutations = mutations,.nmutations = 2,
		.condition = {.kind = RC_CONDITION_FILTER,.filter = rc_bytes_cstr("F")}};
	uint8_t		cells[128];
	size_t		size;
	rc_endpoint_call call;
	rc_buf		encoded;
	rc_buf		condition;
	rc_buf		out;
	bool		tested;
	bool		held;

	rc_buf_init(&out, &test_host);
	rc_buf_init(&encoded, &test_host);
	rc_buf_init(&condition, &test_host);
	rc_action_cells(&action, &size);
	rc_action_write_cells(&action, cells);
	rc_action_put_mutations(&encoded, &action, RC_DURABILITY_SKIP_WAL, 0);
	rc_action_put_condition(&condition, &action);
	call = rc_mutate_rows_begin(&out, rc_bytes_cstr("R"), action.row);
	rc_mutate_rows_put_action(&out, rc_buf_bytes(&encoded), rc_bytes_of(cells, size), rc_buf_bytes(&condition), NULL);
	rc_endpoint_end(&out, &call);
	rc_buf_free(&encoded);
	rc_buf_free(&condition);
	ok(rc_bytes_equal(rc_bytes_of(out.data, out.len), golden_hex(
		"0a05 0801 120152"
		"125e 0a0172"
		"1217 4d756c7469526f774d75746174696f6e53657276696365"
		"1a0a 4d7574617465526f7773"
		"2234"
		"0a14 0a0172 1003 3001 1a0b 0a0166 1206 0a00 1805 2002"
		"0a14 0a0172 1002 3001 1a0b 0a0166 1206 0a0171 120176"
		"2a06 0a0172 3a0146")), "rows are sent with their cells in the message");
	rc_buf_free(&out);
	ok(rc_mutate_rows_answer(golden_hex("1204 1202 0800"), &tested, &held) && tested && !held,
	   "an answer says that a condition did not hold");
	ok(rc_mutate_rows_answer(golden_hex("1202 0a00"), &tested, &held) && !tested,
	   "... or nothing, where conditions are not known");
	ok(!rc_mutate_rows_answer(golden_hex("1204 1202 08"), &tested, &held), "... or is malformed");
}

int
main(int argc, char **argv)
{
	golden_init(argc, argv);
	test_host_fail(-1);
	message();
	finds_endpoint();
	joins_for_speed();
	writes_all_or_none();
	goes_by_regions();
	loses_answers();
	return tap_done();
}
