/*
 * test_multirow.c
 *		Rows of one region are written together: all of them, or none.
 */
#include "golden.h"
#include "regionclient/wire/endpoint.h"
#include "write_check.h"

#define ROWS	8

static fake_server server;
static rc_client *client;
static rc_multirow *rows;
static one	ones[ROWS];
static rc_action actions[ROWS];
static char keys[ROWS][16];
static int	interrupts;
static size_t least = 1;

/* What became of the last call. */
static size_t taken;
static rc_outcome outcome;
static rc_error error;

/* Eight rows, two by two in a region where there are four of these. */
static void
begin(int nregions)
{
	fake_start(&server, 80, nregions);
	fake_write_reset();
	server.endpoint = true;
	client = check_open(&server);
	if (rc_multirow_open(client, rc_bytes_cstr("default:t"), RC_DURABILITY_USE_DEFAULT, &rows, &error) != RC_OK)
		bail_out("rc_multirow_open: %s", error.message);
	for (int i = 0; i < ROWS; i++)
	{
		snprintf(keys[i], sizeof(keys[i]), "r%04d", i * 10);
		actions[i] = *one_absent(&ones[i], keys[i], "new");
	}
}

static void
end(void)
{
	rc_multirow_close(rows);
	rc_client_close(client);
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

/* 1: the endpoint is there, 0: it is not, -1: nobody knows. */
static int
ask(void)
{
	bool		answer;
	rc_status	status;

	while ((status = rc_multirow_ask(rows, rc_bytes_cstr("r0000"), &answer, &error)) == RC_INTERRUPTED)
		interrupts++;
	return status == RC_OK ? answer : -1;
}

static bool
writes(int from, size_t n, rc_outcome wanted)
{
	rc_status	status;

	while ((status = rc_multirow_write(rows, &actions[from], ROWS - (size_t) from, least, &taken, &outcome, &error)) == RC_INTERRUPTED)
		interrupts++;
	return status == RC_OK && taken == n && outcome == wanted;
}

static void
asks(void)
{
	begin(1);
	ok(ask() == 1 && there() == 0, "the endpoint is there");
	server.endpoint = false;
	ok(ask() == 0, "... and not, where the server does not know it");
	ok(writes(0, ROWS, RC_FAILED) && error.status == RC_NO_SUCH_SERVICE, "... which a call says, too");
	end();
}

static void
writes_all_or_none(void)
{
	begin(1);
	ok(writes(0, ROWS, RC_APPLIED) && there() == ROWS, "all rows of a region are written");
	ok(server.count[FAKE_ENDPOINT] == 2, "... by one call, after the connection has asked whether conditions are tested");
	end();
	begin(1);
	fake_store_put("r0050", "f:q", "old", 3);
	ok(writes(0, ROWS, RC_REFUSED) && there() == 0, "none is, if the condition of one does not hold");
	actions[5].nmutations = 0;
	ok(writes(0, ROWS, RC_REFUSED) && there() == 0, "... also of one that is not to be changed");
	end();
}

static void
goes_by_regions(void)
{
	int			n = 0;

	begin(4);
	for (int i = 0; i < ROWS; i += 2)
		n += writes(i, 2, RC_APPLIED) && there() == i + 2;
	ok(n == 4, "a call has the rows of one region");
	least = 3;
	ok(writes(0, 2, RC_NOT_SENT) && server.count[FAKE_ENDPOINT] == 1 + 4, "... unless these are too few");
	least = 1;
	end();
	begin(1);
	ask();
	fake_set_regions(&server, 2, 2);
	ok(writes(0, 4, RC_APPLIED) && there() == 4, "... as the regions are after a split");
	for (int i = 4; i < ROWS; i++)
		actions[i].nmutations = 0;
	n = server.count[FAKE_ENDPOINT];
	ok(writes(4, 4, RC_APPLIED) && server.count[FAKE_ENDPOINT] == n, "no call is made where nothing is to be changed");
	end();
}

static void
loses_answers(void)
{
	begin(1);
	fake_written.fault = FAULT_CUT_APPLIED;
	fake_written.times = 1;
	ok(writes(0, ROWS, RC_UNKNOWN) && there() == ROWS, "without an answer it is not known whether the rows are written");
	end();
	begin(1);
	fake_written.fault = FAULT_EXCEPTION;
	fake_written.times = 1;
	fake_written.java_class = "org.apache.hadoop.hbase.RegionTooBusyException";
	fake_written.text = "busy";
	ok(writes(0, ROWS, RC_APPLIED) && there() == ROWS, "a busy region is asked again");
	end();
	begin(1);
	server.interrupt_every = 2;
	interrupts = 0;
	ok(writes(0, ROWS, RC_APPLIED) && interrupts > 0 && server.count[FAKE_ENDPOINT] == 1 + 1, "waits can be interrupted");
	end();
}

/* A Put, a Delete and a condition, as fields of the messages. */
static void
message(void)
{
	rc_cell		put = {.family = rc_bytes_cstr("f"),.qualifier = rc_bytes_cstr("q"),.value = rc_bytes_cstr("v"),
		.timestamp = RC_TIMESTAMP_LATEST};
	rc_cell		marker = {.family = rc_bytes_cstr("f"),.timestamp = 5,.type = RC_CELL_DELETE_FAMILY};
	rc_mutation mutations[] = {{RC_DELETE, &marker, 1, 0}, {RC_PUT, &put, 1, 0}};
	rc_action	action = {.row = rc_bytes_cstr("r"),.mutations = mutations,.nmutations = 2,
		.condition = {.kind = RC_CONDITION_FILTER,.filter = rc_bytes_cstr("F")}};
	rc_buf		out;
	bool		tested;
	bool		held;

	rc_buf_init(&out, &test_host);
	rc_mutate_rows_put(&out, rc_bytes_cstr("R"), &action, 1, RC_DURABILITY_SKIP_WAL, NULL);
	ok(rc_bytes_equal(rc_bytes_of(out.data, out.len), golden_hex(
		"0a05 0801 120152"
		"125e 0a0172"
		"1217 4d756c7469526f774d75746174696f6e53657276696365"
		"1a0a 4d7574617465526f7773"
		"2234"
		"0a14 0a0172 1003 1a0b 0a0166 1206 0a00 1805 2002 3001"
		"0a14 0a0172 1002 1a0b 0a0166 1206 0a0171 120176 3001"
		"2a06 0a0172 3a0146")), "rows are sent with their cells in the message");
	rc_buf_free(&out);
	ok(rc_mutate_rows_answer(golden_hex("1204 1202 0800"), &tested, &held) && tested && !held, "an answer says that a condition did not hold");
	ok(rc_mutate_rows_answer(golden_hex("1202 0a00"), &tested, &held) && !tested, "... or nothing, where conditions are not known");
	ok(!rc_mutate_rows_answer(golden_hex("1204 1202 08"), &tested, &held), "... or is malformed");
}

int
main(int argc, char **argv)
{
	golden_init(argc, argv);
	test_host_fail(-1);
	message();
	asks();
	writes_all_or_none();
	goes_by_regions();
	loses_answers();
	return tap_done();
}
