/*
 * test_peer_master.c
 *		The sink answers three questions as the master of its peer cluster, and no others.
 */
#include <string.h>

#include "fake_wire.h"
#include "golden.h"
#include "tap.h"

#include "regionclient/cluster/quorum_run.h"
#include "regionclient/wire/field.h"
#include "regionclient/wire/peer_master.h"
#include "regionclient/wire/replication.h"

/* The serialized ServerName "pg1,17020,1". */
#define SINK_SERVER_NAME_HEX	"0a03706731 10fc8401 1801"

/* The text of RC_PEER_CLUSTER_ID, which the znodes of release 1.2 contain, too. */
#define CLUSTER_ID_HEX	"3638373436313632 2d 36633635 2d 34363634 2d 62373030 2d 303030303030303030303031"

static const rc_server_name sink = {"pg1", 17020};
static rc_buf frame;
static rc_buf out;
static rc_error err;

/* Returns a call with ID 7, a request with one option, and a cell block of ncells bytes. */
static rc_bytes
build_master_call(const char *method, size_t ncells)
{
	size_t		meta;

	rc_buf_reset(&frame);
	rc_field_put_varint(&frame, 1, 7);
	rc_field_put_bytes(&frame, 3, rc_bytes_cstr(method));
	meta = rc_field_begin(&frame, 5);
	rc_field_put_varint(&frame, 1, ncells);
	rc_field_end(&frame, meta);
	rc_field_end(&frame, 0);
	rc_buf_put(&frame, "\x02\x08\x01", 3);
	for (size_t i = 0; i < ncells; i++)
		rc_buf_put_u8(&frame, 0);
	return rc_bytes_of(frame.data, frame.len);
}

static rc_status
answer_as_peer_master(rc_bytes call)
{
	rc_bytes	exact = golden_exact(call);
	rc_status	status;

	rc_buf_free(&out);
	rc_buf_init(&out, &test_host);
	status = rc_peer_master_answer(exact, &sink, &out, &err);
	golden_free(exact);
	return status;
}

static bool
response_equals_hex(const char *hex)
{
	return rc_bytes_equal(rc_bytes_of(out.data, out.len), golden_hex(hex));
}

static bool
is_call_refused(rc_bytes call)
{
	return answer_as_peer_master(call) == RC_PROTOCOL && out.len == 0;
}

static void
test_served_methods(void)
{
	const char *status = "00000048 020807 44 0a42 2a26 0a24" CLUSTER_ID_HEX "3a0b" SINK_SERVER_NAME_HEX
		"5a0b" SINK_SERVER_NAME_HEX;
	long		n = 0;

	ok(answer_as_peer_master(build_master_call("GetClusterStatus", 0)) == RC_OK && response_equals_hex(status),
	   "the status has the cluster's id, and the sink as master and only region server");
	ok(answer_as_peer_master(build_master_call("ListDecommissionedRegionServers", 0)) == RC_OK &&
	   response_equals_hex("00000004 020807 00"),
	   "no server is decommissioned");
	ok(answer_as_peer_master(build_master_call("IsMasterRunning", 0)) == RC_OK &&
	   response_equals_hex("00000006 020807 020801"),
	   "the master says that it runs");
	do
		test_host_fail(n++);
	while (answer_as_peer_master(build_master_call("GetClusterStatus", 0)) == RC_NO_MEMORY);
	test_host_fail(-1);
	ok(n > 1 && response_equals_hex(status), "without memory a call is refused, not answered in part");
}

static void
test_refused_calls(void)
{
	static const char *const others[] = {"Shutdown", "GetTableNames", "ReplicateWALEntry", "GetClusterStatusX", ""};
	rc_bytes	call;
	uint32_t	id;
	bool		refused = true;

	for (size_t i = 0; i < sizeof(others) / sizeof(others[0]); i++)
		ok(is_call_refused(build_master_call(others[i], 0)), "the master does not serve the method \"%s\"", others[i]);
	ok(is_call_refused(build_master_call("GetClusterStatus", 1)), "a call with cells is refused");
	call = build_master_call("GetClusterStatus", 0);
	for (size_t len = 0; len < call.len; len++)
		refused &= is_call_refused(rc_bytes_of(call.data, len));
	ok(refused, "a call that is cut anywhere is refused");
	ok(rc_replication_parse_call(call, &id, &out, &err) == RC_PROTOCOL,
	   "the region server does not serve the master's methods");
}

static void
test_finding_the_master(void)
{
	rc_server_name found;

	ok(rc_header_names_master_service(rc_bytes_cstr("\x12\x0d" "MasterService")),
	   "a connection to MasterService is for the master");
	ok(!rc_header_names_master_service(golden_line("replication", '=', 0)) &&
	   !rc_header_names_master_service(rc_bytes_cstr("\x12\x0b" "HbckService")),
	   "one to another service is not");
	ok(!rc_header_names_master_service(rc_bytes_cstr("\x12\x0d" "MasterService\x1a")),
	   "nor is one with a malformed header");
	rc_buf_reset(&out);
	rc_peer_master_znode(&out, &sink);
	ok(response_equals_hex("50425546 0a0b" SINK_SERVER_NAME_HEX) &&
	   rc_quorum_parse_master(rc_bytes_of(out.data, out.len), &found, &err) == RC_OK &&
	   rc_server_name_equal(&found, &sink), "the znode names the sink as that of a real master does");
}

int
main(int argc, char **argv)
{
	golden_init(argc, argv);
	fake_buf(&frame);
	rc_buf_init(&out, &test_host);
	test_served_methods();
	test_refused_calls();
	test_finding_the_master();
	rc_buf_free(&frame);
	rc_buf_free(&out);
	return tap_done();
}
