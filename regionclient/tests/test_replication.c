/*
 * test_replication.c
 *		A replication call either yields every changed key or is refused.
 */
#include "golden.h"
#include "scan_check.h"

#include "regionclient/wire/field.h"
#include "regionclient/wire/replication.h"
#include "regionclient/changes.h"

static rc_buf request;
static rc_buf cells;
static rc_error err;
static char shown[512];

/* Returns a call's changes as "table region sequence count: first keys; …", or the name of the failure. */
static const char *
describe_changes_in_call(rc_bytes frame)
{
	rc_bytes	exact = golden_exact(frame);
	FILE	   *text = fmemopen(shown, sizeof(shown), "w");
	rc_changes	c;
	rc_bytes	key;
	rc_buf		out;
	uint32_t	id;
	rc_status	status;

	shown[0] = '\0';
	rc_buf_init(&out, &test_host);
	status = rc_replication_parse_call(exact, &id, &out, &err);
	for (rc_bytes rest = rc_bytes_of(out.data, out.len); status == RC_OK && rc_changes_next(&rest, &c);
		 fputs(";", text))
	{
		fprintf(text, "%.*s %.*s %d %u:", (int) c.table.len, c.table.data, (int) c.region.len, c.region.data,
				(int) c.sequence, c.nkeys);
		for (int i = 0; i < 3 && rc_changes_next_row_key(&c.keys, &key); i++)
			fprintf(text, " %.*s", (int) key.len, key.data);
	}
	fclose(text);
	rc_buf_free(&out);
	golden_free(exact);
	return status == RC_OK ? shown : rc_status_name(status);
}

/*
 * Adds a WAL entry that claims ncells cells and has one.  The cell of row "loaded" has the qualifier of a bulk load
 * marker.
 */
static void
add_wal_entry(const char *region, uint64_t sequence, const char *row, const char *family, uint64_t ncells)
{
	size_t		entry = rc_field_begin(&request, 1);
	size_t		key = rc_field_begin(&request, 1);

	rc_field_put_bytes(&request, 1, rc_bytes_cstr(region));
	rc_field_put_bytes(&request, 2, rc_bytes_cstr("t"));
	rc_field_put_varint(&request, 3, sequence);
	rc_field_end(&request, key);
	rc_field_put_varint(&request, 3, ncells);
	rc_field_end(&request, entry);
	fake_put_cell(&cells, row, family, strcmp(row, "loaded") == 0 ? "HBASE::BULK_LOAD" : "q", "v", 1);
}

/* Builds a call of the entries added so far, and returns whether its changes are `wanted`. */
static bool
call_yields_changes(const char *method, const char *wanted)
{
	rc_buf		frame;
	size_t		meta;
	bool		same;

	fake_buf(&frame);
	rc_field_put_bytes(&frame, 3, rc_bytes_cstr(method));
	meta = rc_field_begin(&frame, 5);
	rc_field_put_varint(&frame, 1, cells.len);
	rc_field_end(&frame, meta);
	rc_field_end(&frame, 0);
	fake_put_delimited(&frame, &request);
	rc_buf_put(&frame, cells.data, cells.len);
	same = strcmp(describe_changes_in_call(rc_bytes_of(frame.data, frame.len)), wanted) == 0;
	rc_buf_free(&frame);
	rc_buf_free(&request);
	rc_buf_free(&cells);
	return same;
}

static void
test_captured_call(void)
{
	rc_bytes	call = golden_line("replication", '=', 1);
	bool		refused = true;
	long		n = 0;

	ok(rc_replication_check_header(golden_line("replication", '=', 0), &err) == RC_OK,
	   "a region server's greeting is taken");
	ok(rc_replication_check_header(rc_bytes_cstr("\x12\x0d" "ClientService"), &err) == RC_PROTOCOL,
	   "a client's is not");
	ok(strstr(describe_changes_in_call(call), " 2: r1 r2;") != NULL,
	   "a region server's call gives each of its rows once");
	for (size_t len = 0; len < call.len; len++)
		refused &= strcmp(describe_changes_in_call(rc_bytes_of(call.data, len)), "RC_PROTOCOL") == 0;
	ok(refused, "a call that is cut anywhere is refused");
	do
		test_host_fail(n++);
	while (strcmp(describe_changes_in_call(call), "RC_NO_MEMORY") == 0);
	ok(n > 1 && strstr(shown, " 2: r1 r2;") != NULL && test_host_live == 0,
	   "without memory a call is refused, not shortened");
	test_host_fail(-1);
}

static void
test_wal_entries(void)
{
	static const uint64_t lies[] = {0, 2, UINT64_MAX};
	const char *method = "ReplicateWALEntry";

	add_wal_entry("B", 9, "x", "f", 1);
	add_wal_entry("A", 3, "y", "f", 1);
	add_wal_entry("B", 7, "x", "g", 1);
	ok(call_yields_changes(method, "t A 3 1: y;t B 9 2: x x;"),
	   "entries are gathered by region, with their highest number");
	add_wal_entry("A", 3, "y", "METAFAMILY", 1);
	ok(call_yields_changes(method, ""), "markers change no row");
	add_wal_entry("A", 3, "loaded", "METAFAMILY", 1);
	add_wal_entry("B", 4, "loaded", "f", 1);
	ok(call_yields_changes(method, "t A 3 0: loaded;t B 4 1: loaded;"),
	   "the mark of a bulk load is handed on with a key of its region");
	for (int i = 0; i <= RC_CHANGES_MAX_ROWS; i++)
		add_wal_entry("A", 1, "k", "f", 1);
	ok(call_yields_changes(method, "t A 1 10000: k k k;t A 1 1: k;"), "many rows come in parts");
	for (int i = 0; i < 3; i++)
	{
		add_wal_entry("A", 1, "k", "f", lies[i]);
		ok(call_yields_changes(method, "RC_PROTOCOL"), "an entry that lies about its cells is refused (%d)", i);
	}
	add_wal_entry("A", 1, "k", "f", 1);
	ok(call_yields_changes("StopServer", "RC_PROTOCOL"), "no other method is confirmed");
}

int
main(int argc, char **argv)
{
	golden_init(argc, argv);
	fake_buf(&request);
	fake_buf(&cells);
	test_captured_call();
	test_wal_entries();
	return tap_done();
}
