/*
 * fuzz_backlog.c
 *		Parses the master's reports of a peer's replication backlog.  The input's halves are consecutive responses.
 */
#include "fuzz.h"

#include "regionclient/wire/backlog.h"

int
LLVMFuzzerTestOneInput(const uint8_t *data, size_t size)
{
	rc_backlog_watch *watch = rc_backlog_watch_create(&rc_host_standalone, "p", "t");
	rc_bytes	answers[] = {rc_bytes_of(data, size / 2), rc_bytes_of(data + size / 2, size - size / 2)};
	rc_error	err;

	for (int i = 0; i < 4; i++)
	{
		if (rc_backlog_apply_cluster_status(watch, answers[i % 2], size % 2 == 0, 1 + i * 3000, &err) != RC_OK)
			fuzz_check_error(&err, RC_PROTOCOL);
		if (rc_backlog_apply_procedure_list(watch, answers[i % 2], &err) != RC_OK)
			fuzz_check_error(&err, RC_PROTOCOL);
		must(rc_backlog_watch_result(watch).age >= 0);
	}
	rc_backlog_watch_free(watch);
	return 0;
}
