/*
 * fuzz_replication.c
 *		Parses the requests that any client may send to the replication sink.
 */
#include "fuzz.h"

#include "regionclient/wire/peer_master.h"
#include "regionclient/wire/replication.h"
#include "regionclient/changes.h"

static void
check_change_records(rc_bytes rest)
{
	rc_changes	changes;
	rc_bytes	key;

	while (rc_changes_next(&rest, &changes))
	{
		must(changes.nkeys <= RC_CHANGES_MAX_ROWS && changes.table.len > 0);
		for (uint32_t i = 0; i == 0 || i < changes.nkeys; i++)
			must(rc_changes_next_row_key(&changes.keys, &key) && key.len > 0);
		must(changes.keys.len == 0);
	}
	must(rest.len == 0);
}

/* Checks that the sink, acting as the peer's master, appends one whole frame or nothing. */
static void
check_peer_master_answer(rc_bytes in)
{
	static const rc_server_name sink = {"pg1", 17020};
	rc_buf		out;
	rc_error	err;

	rc_buf_init(&out, &rc_host_standalone);
	if (rc_peer_master_answer(in, &sink, &out, &err) == RC_OK)
		must(out.len > 4 && rc_load_u32(out.data) == out.len - 4);
	else
	{
		fuzz_check_error(&err, RC_PROTOCOL);
		must(out.len == 0);
	}
	rc_buf_free(&out);
	must(!rc_header_names_master_service(in) || rc_replication_check_header(in, &err) != RC_OK);
}

int
LLVMFuzzerTestOneInput(const uint8_t *data, size_t size)
{
	rc_bytes	in = rc_bytes_of(data, size);
	rc_buf		out;
	rc_error	err;
	uint32_t	id;

	rc_buf_init(&out, &rc_host_standalone);
	if (rc_replication_parse_call(in, &id, &out, &err) == RC_OK)
		check_change_records(rc_bytes_of(out.data, out.len));
	else
		fuzz_check_error(&err, RC_PROTOCOL);
	rc_buf_free(&out);
	if (rc_replication_check_header(in, &err) != RC_OK)
		fuzz_check_error(&err, RC_PROTOCOL);
	check_peer_master_answer(in);
	return 0;
}
