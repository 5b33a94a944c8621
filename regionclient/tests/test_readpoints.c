/*
 * test_readpoints.c
 *		No row is read before its region shows the change, and a silent region holds up no other.
 */
#include "scan_check.h"
#include "regionclient/changes.h"

static fake_server server;
static rc_changes changes[3];
static int	closed_calls;		/* number of calls that the region starting at "r0050" will refuse */

/* A hook that reports server->step as each region's MVCC read point. */
static bool
report_read_point_hook(fake_server *asked_server, fake_request *asked)
{
	uint8_t		message[] = {11 << 3, (uint8_t) asked_server->step};

	if (asked->scan == NULL || asked->kind == FAKE_META_SCAN)
		return false;
	if (asked->scan->scan->start_row.data[3] >= '5' && closed_calls-- > 0)
		fake_fail(asked, "org.apache.hadoop.hbase.NotServingRegionException", "gone");
	else
		fake_reply_bytes(asked, rc_bytes_of(message, sizeof(message)));
	return true;
}

static rc_changes
make_change_in_region(const fake_region *region, const char *key, uint64_t sequence)
{
	return (rc_changes) {
		rc_bytes_cstr("t"), rc_bytes_of(region->name, strlen(region->name) - 1), sequence, 0, 1, rc_bytes_cstr(key)
	};
}

/* Returns whether the verdicts match `wanted`, which has a letter for each change: visible, not yet, or silent. */
static bool
visibility_verdicts_match(int point, int refusals, const char *wanted)
{
	rc_client  *client = check_open(&server);
	rc_change_visibility verdicts[3];
	rc_readpoints *points;
	rc_error	err;
	rc_status	status = rc_readpoints_open(client, changes, 3, 1000, verdicts, &points, &err);
	bool		same = true;

	server.step = point;
	closed_calls = refusals;
	while (points != NULL && (status = rc_readpoints_run(points, &err)) == RC_INTERRUPTED)
		;
	rc_client_close(client);
	for (int i = 0; i < 3 && status == RC_OK; i++)
		same &= "vns"[verdicts[i]] == wanted[i];
	return status == RC_OK && same;
}

int
main(void)
{
	fake_start(&server, 100, 2);
	server.hook = report_read_point_hook;
	server.interrupt_every = 2;
	changes[0] = make_change_in_region(&server.regions[1], "\5r0070", 5);
	changes[1] = make_change_in_region(&server.regions[0], "\5r0010", 8);
	changes[2] = make_change_in_region(&server.regions[1], "\5r0080", 6);
	ok(visibility_verdicts_match(4, 0, "nnn"), "nothing is read while regions lag behind their WAL");
	ok(visibility_verdicts_match(7, 0, "vnv"), "each change is read as soon as its region shows it");
	ok(visibility_verdicts_match(8, 1, "vvv"), "a region that has moved is asked again");
	ok(visibility_verdicts_match(8, 1000, "svs"), "a closed region holds up only its own changes");
	changes[1].region = rc_bytes_cstr("parent");
	ok(visibility_verdicts_match(7, 0, "vvv"), "the successor of a region shows all its changes");
	changes[0].region.len = 0;
	ok(visibility_verdicts_match(7, 1000, "vvs"), "no region is asked for a change that names none");
	fake_stop(&server);
	return tap_done();
}
