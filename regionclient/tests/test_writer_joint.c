/*
 * test_writer_joint.c
 *		Rows of one region are written together: all of them, or none.
 */
#include "golden.h"
#include "regionclient/wire/endpoint.h"
#include "regionclient/wire/mutation.h"
#include "write_check.h"

#define TEST_ROWS	8

static fake_server server;
static rc_client *client;
static rc_writer *writer;
static one	ones[TEST_ROWS];
static rc_action actions[TEST_ROWS];
static char keys[TEST_ROWS][16];
static written w;

/*
 * Prepares eight rows, two per region if there are four regions.  A batch and the window have space for only one
 * row.
 */
static void
set_up_with_tiny_batches(int nregions)
{
	fake_start(&server, 80, nregions);
	fake_write_reset();
	server.endpoint = true;
	client = write_open(&server, &(rc_writer_config) {.batch_actions = 1,.window_bytes = 1,.all_results = true},
						&writer);
	for (int i = 0; i < TEST_ROWS; i++)
	{
		snprintf(keys[i], sizeof(keys[i]), "r%04d", i * 10);
		actions[i] = *one_absent(&ones[i], keys[i], "new");
		actions[i].joining = RC_JOIN_ATOMICALLY;
	}
}

/* Prepares eight rows and a writer with the default sizes of batches and window. */
static void
set_up_with_default_batches(int nregions, rc_multi_row_call_mode joining)
{
	set_up_with_tiny_batches(nregions);
	write_close(client, writer);
	client = write_open(&server, &(rc_writer_config) {.all_results = true}, &writer);
	for (int i = 0; i < TEST_ROWS; i++)
		actions[i].joining = joining;
}

static void
close_writer_and_server(void)
{
	write_close(client, writer);
	fake_stop(&server);
}

static int
count_stored_rows(void)
{
	int			n = 0;

	for (int i = 0; i < TEST_ROWS; i++)
		n += fake_write_is(keys[i], "f:q", "new");
	return n;
}

static void
add_all_test_rows(void)
{
	memset(&w, 0, sizeof(w));
	for (int i = 0; i < TEST_ROWS; i++)
		write_add(&w, writer, &actions[i]);
}

/* Writes all rows, and returns whether n of them have this outcome. */
static bool
write_gives_outcomes(int n, rc_outcome wanted)
{
	add_all_test_rows();
	write_flush(&w, writer);
	return w.outcomes[wanted] == n && w.results == TEST_ROWS && w.invalid == 0;
}

static void
fail_next_call_with(const char *java_class)
{
	fake_written.fault = FAULT_EXCEPTION;
	fake_written.times = 1;
	fake_written.java_class = java_class;
	fake_written.text = "no";
}

static void
test_endpoint_detection(void)
{
	set_up_with_tiny_batches(4);
	server.endpoint = false;
	actions[2].nmutations = 0;
	ok(write_gives_outcomes(TEST_ROWS, RC_APPLIED) && count_stored_rows() == TEST_ROWS - 1,
	   "without the endpoint each row is written alone");
	ok(rc_writer_endpoint(writer) == RC_ENDPOINT_ABSENT && server.count[FAKE_ENDPOINT] == 1, "... after one question");
	close_writer_and_server();
	set_up_with_tiny_batches(1);
	fake_store_put("r0050", "f:q", "old", 3);
	ok(write_gives_outcomes(TEST_ROWS, RC_REFUSED) && rc_writer_endpoint(writer) == RC_ENDPOINT_PRESENT,
	   "the endpoint is found");
	server.endpoint = false;
	ok(write_gives_outcomes(TEST_ROWS - 1, RC_APPLIED) && rc_writer_endpoint(writer) == RC_ENDPOINT_ABSENT,
	   "... and rows are written alone once it is gone");
	close_writer_and_server();
	set_up_with_default_batches(TEST_ROWS, RC_JOIN_ATOMICALLY);
	ok(write_gives_outcomes(TEST_ROWS, RC_APPLIED) && server.count[FAKE_ENDPOINT] == 0 && w.stats.rpcs == 1,
	   "rows that are alone in their regions share a Multi");
	close_writer_and_server();
}

static void
test_writes_all_or_none(void)
{
	set_up_with_tiny_batches(1);
	ok(write_gives_outcomes(TEST_ROWS, RC_APPLIED) && count_stored_rows() == TEST_ROWS,
	   "all rows of a region are written");
	ok(server.count[FAKE_ENDPOINT] == 2,
	   "... by one call, after the connection has asked whether conditions are tested");
	close_writer_and_server();
	set_up_with_tiny_batches(1);
	fake_store_put("r0050", "f:q", "old", 3);
	ok(write_gives_outcomes(TEST_ROWS, RC_REFUSED) && count_stored_rows() == 0,
	   "none is, if the condition of one does not hold");
	actions[5].nmutations = 0;
	ok(write_gives_outcomes(TEST_ROWS, RC_REFUSED) && count_stored_rows() == 0,
	   "... also of one that is not to be changed, and although the window is full");
	fake_set_regions(&server, 2, 2);
	ok(write_gives_outcomes(4, RC_REFUSED) && count_stored_rows() == 4, "after a split that holds for each new region");
	close_writer_and_server();
}

static void
test_one_call_per_region(void)
{
	rc_error	err;

	set_up_with_default_batches(4, RC_JOIN_ATOMICALLY);
	actions[2].nmutations = actions[3].nmutations = 0;
	add_all_test_rows();
	server.interrupt_every = 2;
	while (w.stats.in_flight == 0 && rc_writer_flush(writer, &err) == RC_INTERRUPTED)
		write_take(&w, writer);
	server.interrupt_every = 0;
	ok(w.stats.in_flight == 6 && w.stats.rpcs == 3,
	   "calls go to all regions at a time, but for one where nothing is to be changed");
	write_flush(&w, writer);
	ok(w.outcomes[RC_APPLIED] == TEST_ROWS && count_stored_rows() == 6, "... and a flush takes the answers");
	close_writer_and_server();
}

static void
test_nonatomic_multi_row_calls(void)
{
	set_up_with_default_batches(2, RC_JOIN_FOR_SPEED);
	fake_store_put("r0050", "f:q", "old", 3);
	ok(write_gives_outcomes(1, RC_REFUSED) && count_stored_rows() == TEST_ROWS - 1 &&
	   server.count[FAKE_ENDPOINT] == 1 + 2,
	   "rows that are joined for speed keep their own outcomes");
	close_writer_and_server();
	set_up_with_default_batches(1, RC_JOIN_FOR_SPEED);
	fail_next_call_with("org.apache.hadoop.hbase.security.AccessDeniedException");
	ok(write_gives_outcomes(TEST_ROWS, RC_APPLIED) && count_stored_rows() == TEST_ROWS,
	   "... also if the endpoint refuses the call");
	close_writer_and_server();
}

/* Writes all rows of one region as actions that may part, and returns the calls of the endpoint after its probe. */
static int
endpoint_calls_of_parting_rows(int with_conditions)
{
	int			calls;

	set_up_with_default_batches(1, RC_JOIN_ATOMICALLY);
	for (int i = 0; i < TEST_ROWS; i++)
	{
		actions[i].may_part = true;
		if (i < TEST_ROWS - with_conditions)
			actions[i].condition.kind = RC_CONDITION_NONE;
	}
	ok(write_gives_outcomes(TEST_ROWS, RC_APPLIED) && count_stored_rows() == TEST_ROWS && w.stats.rpcs == 1,
	   "rows that may part are written by one call");
	calls = server.count[FAKE_ENDPOINT] - 1;
	close_writer_and_server();
	return calls;
}

static void
test_rows_that_may_part(void)
{
	ok(endpoint_calls_of_parting_rows(0) == 0, "... which is a Multi");
	ok(endpoint_calls_of_parting_rows(1) == 1, "... or goes to the endpoint, if one has a condition");
}

static void
test_lost_responses(void)
{
	set_up_with_tiny_batches(1);
	fake_written.fault = FAULT_CUT_APPLIED;
	fake_written.times = 1;
	actions[0].resend = true;
	ok(write_gives_outcomes(TEST_ROWS, RC_UNKNOWN) && count_stored_rows() == TEST_ROWS && w.stats.rpcs == 1,
	   "without an answer all rows are unknown, and none is sent again");
	close_writer_and_server();
	set_up_with_tiny_batches(1);
	fail_next_call_with("org.apache.hadoop.hbase.RegionTooBusyException");
	ok(write_gives_outcomes(TEST_ROWS, RC_APPLIED) && count_stored_rows() == TEST_ROWS && w.stats.rpcs == 2,
	   "a busy region is asked again, for all rows");
	close_writer_and_server();
	set_up_with_tiny_batches(1);
	fail_next_call_with("org.apache.hadoop.hbase.security.AccessDeniedException");
	ok(write_gives_outcomes(TEST_ROWS, RC_FAILED) && count_stored_rows() == 0, "a final error fails all");
	close_writer_and_server();
	set_up_with_tiny_batches(1);
	server.interrupt_every = 2;
	ok(write_gives_outcomes(TEST_ROWS, RC_APPLIED) && w.interrupts > 0 && server.count[FAKE_ENDPOINT] == 1 + 1,
	   "waits can be interrupted");
	close_writer_and_server();
}

/* Tests the message fields of a Put, a Delete and a condition. */
static void
test_request_fields(void)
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
	test_request_fields();
	test_endpoint_detection();
	test_nonatomic_multi_row_calls();
	test_writes_all_or_none();
	test_one_call_per_region();
	test_rows_that_may_part();
	test_lost_responses();
	return tap_done();
}
