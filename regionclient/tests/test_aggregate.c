/*
 * test_aggregate.c
 *		Aggregates computed by region servers count each row once, even if regions change or fail.
 *
 * The value of a row on the fake server is its number: "r0007" has 7.
 */
#include "fake_write.h"
#include "golden.h"
#include "regionclient/wire/aggregation.h"
#include "scan_check.h"

#define TABLE_ROWS	100

/* Value of `failure` for a call that gets no response. */
#define FAILURE_NO_RESPONSE	""

static fake_server server;
static rc_client *client;
static int	interrupts;
static int	fail_at;			/* number of the endpoint call that fails */
static const char *failure;
static int	split_at;			/* number of the endpoint call before which the regions change */

static int64_t sum;
static rc_error error;
static rc_scanner_stats stats;

/* ----- the endpoint ----- */

static int
row_number(rc_bytes key, int otherwise)
{
	char		text[16];

	snprintf(text, sizeof(text), "%.*s", (int) key.len, (const char *) key.data);
	return key.len > 1 ? atoi(text + 1) : otherwise;
}

/* Computes the scan's rows in a region: the number of the first row, and one past the last. */
static void
scanned_rows_in_region(const fake_region *region, rc_bytes scan, int *first, int *last)
{
	uint64_t	with_start = 1;
	uint64_t	with_stop = 0;
	int			to;

	fake_field(scan, 21, &with_start);
	fake_field(scan, 22, &with_stop);
	*first = row_number(fake_field(scan, 3, NULL), 0) + (with_start == 0);
	*last = row_number(fake_field(scan, 4, NULL), TABLE_ROWS - 1 + (with_stop == 0)) + (with_stop != 0);
	to = region->end[0] != '\0' ? atoi(region->end + 1) : TABLE_ROWS;
	if (region->start[0] != '\0' && *first < atoi(region->start + 1))
		*first = atoi(region->start + 1);
	*last = *last < to ? *last : to;
}

static void
put_aggregate_value(rc_buf *answer, rc_bytes method, int64_t number)
{
	rc_buf		value;

	fake_buf(&value);
	if (rc_bytes_equal(method, rc_bytes_cstr("GetRowNum")))
		rc_buf_put_u64(&value, (uint64_t) number);
	else
		fake_put_number(&value, 1, (uint64_t) number);
	fake_put_message(answer, 1, &value);
	rc_buf_free(&value);
}

static void
answer_aggregate_call(const fake_region *region, fake_request *request)
{
	rc_bytes	call = fake_field(request->param, 2, NULL);
	rc_bytes	method = fake_field(call, 3, NULL);
	bool		counts = rc_bytes_equal(method, rc_bytes_cstr("GetRowNum"));
	int64_t		number = 0;
	int			first;
	int			last;
	rc_buf		answer;
	rc_buf		pair;
	rc_buf		message;

	scanned_rows_in_region(region, fake_field(fake_field(call, 4, NULL), 2, NULL), &first, &last);
	for (int i = first; i < last; i++)
		number += counts ? 1 : i;
	fake_buf(&answer);
	fake_buf(&pair);
	fake_buf(&message);
	if (counts || first < last)
		put_aggregate_value(&answer, method, number);
	fake_put_message(&pair, 2, &answer);
	fake_put_message(&message, 2, &pair);
	fake_reply_bytes(request, rc_bytes_of(message.data, message.len));
	rc_buf_free(&answer);
	rc_buf_free(&pair);
	rc_buf_free(&message);
}

static bool
aggregate_endpoint_hook(fake_server *s, fake_request *request)
{
	rc_bytes	name;
	ProtobufCBinaryData region;
	int			place;

	if (request->kind != FAKE_ENDPOINT)
		return false;
	if (s->count[FAKE_ENDPOINT] == split_at)
		fake_set_regions(s, s->nregions * 2, s->generation + 1);
	name = fake_field(fake_field(request->param, 1, NULL), 2, NULL);
	region = (ProtobufCBinaryData) {name.len, (uint8_t *) name.data};
	place = fake_region_find(s, &region);
	if (place < 0)
		fake_fail(request, "org.apache.hadoop.hbase.NotServingRegionException", "not here");
	else if (s->count[FAKE_ENDPOINT] == fail_at && failure == NULL)
		fake_hang_up(s, request);
	else if (s->count[FAKE_ENDPOINT] == fail_at && failure[0] != '\0')
		fake_fail(request, failure, "no");
	else if (s->count[FAKE_ENDPOINT] == fail_at)
		return true;
	else
		answer_aggregate_call(&s->regions[place], request);
	return true;
}

/* ----- the client ----- */

static void
add_to_sum(void *ctx, int64_t value)
{
	(void) ctx;
	sum += value;
}

static rc_status
run_aggregate(rc_aggregate_kind kind, const rc_range *ranges, size_t nranges)
{
	rc_read		read = {
		.table = rc_bytes_cstr("t"),.ranges = ranges,.nranges = nranges,.time_to = INT64_MAX,.scan_concurrency = 2
	};
	rc_aggregate *aggregate;
	rc_status	status = rc_aggregate_open(client, &read, kind, add_to_sum, NULL, &aggregate, &error);

	sum = 0;
	if (status != RC_OK)
		return status;
	while ((status = rc_aggregate_run(aggregate, &error)) == RC_INTERRUPTED)
		interrupts++;
	rc_aggregate_get_stats(aggregate, &stats);
	rc_aggregate_close(aggregate, false);
	return status;
}

static void
start_server_and_client(int nregions)
{
	fake_start(&server, TABLE_ROWS, nregions);
	server.hook = aggregate_endpoint_hook;
	fail_at = split_at = 0;
	failure = NULL;
	client = check_open(&server);
}

static void
stop_server_and_client(void)
{
	rc_client_close(client);
	fake_stop(&server);
}

static rc_range
range_of(const char *start, const char *stop, bool inclusive)
{
	return (rc_range) {rc_bytes_cstr(start), rc_bytes_cstr(stop), inclusive, inclusive};
}

static void
test_row_counts(void)
{
	rc_range	all = range_of("", "", true);
	rc_range	some[2] = {range_of("r0010", "r0020", true), range_of("r0030", "r0070", false)};

	start_server_and_client(4);
	ok(run_aggregate(RC_AGGREGATE_ROWS, &all, 1) == RC_OK && sum == TABLE_ROWS, "all rows are counted");
	ok(stats.rpcs == 4, "... by one call a region");
	ok(run_aggregate(RC_AGGREGATE_ROWS, some, 2) == RC_OK && sum == 11 + 39,
	   "rows of ranges are counted, with their ends or without");
	ok(run_aggregate(RC_AGGREGATE_SUM, &all, 1) == RC_OK && sum == TABLE_ROWS * (TABLE_ROWS - 1) / 2,
	   "numbers are summed");
	server.interrupt_every = 2;
	ok(run_aggregate(RC_AGGREGATE_ROWS, &all, 1) == RC_OK && sum == TABLE_ROWS && interrupts > 0,
	   "... also with interruptions");
	stop_server_and_client();
}

static void
test_rpc_timeout_ends_aggregate(void)
{
	rc_range	all = range_of("", "", true);

	start_server_and_client(3);
	fail_at = 2;
	failure = FAILURE_NO_RESPONSE;
	ok(run_aggregate(RC_AGGREGATE_ROWS, &all, 1) == RC_RPC_TIMEOUT && stats.retries == 1,
	   "a call without an answer in time is the end");
	stop_server_and_client();
}

static void
test_survives_failures(void)
{
	static const char *const passing[] = {
		NULL, "org.apache.hadoop.hbase.NotServingRegionException", "org.apache.hadoop.hbase.CallQueueTooBigException"
	};
	rc_range	all = range_of("", "", true);

	for (int f = 0; f < 3; f++)
	{
		start_server_and_client(4);
		fail_at = 3;
		failure = passing[f];
		ok(run_aggregate(RC_AGGREGATE_ROWS, &all, 1) == RC_OK && sum == TABLE_ROWS && stats.retries == 1,
		   "each row counts once when a call fails (%s)", failure != NULL ? failure : "cut");
		stop_server_and_client();
	}
	start_server_and_client(4);
	split_at = 3;
	ok(run_aggregate(RC_AGGREGATE_ROWS, &all, 1) == RC_OK && sum == TABLE_ROWS, "... and when regions split");
	stop_server_and_client();
	start_server_and_client(2);
	fail_at = 1;
	failure = "org.apache.hadoop.hbase.exceptions.UnknownProtocolException";
	ok(run_aggregate(RC_AGGREGATE_ROWS, &all, 1) == RC_NO_SUCH_SERVICE, "a table without the endpoint says so");
	stop_server_and_client();
}

static void
test_malformed_responses(void)
{
	static const uint8_t wrong[] = {0x12, 5, 0x12, 3, 0x0A, 1, 7};
	rc_aggregation_answer answer;
	rc_bytes	message = golden_exact(rc_bytes_of(wrong, sizeof(wrong)));

	ok(!rc_aggregation_parse_response(message, RC_AGGREGATE_ROWS, &answer), "a number of rows has eight bytes");
	golden_free(message);
}

int
main(int argc, char **argv)
{
	golden_init(argc, argv);
	test_host_fail(-1);
	test_row_counts();
	test_rpc_timeout_ends_aggregate();
	test_survives_failures();
	test_malformed_responses();
	return tap_done();
}
