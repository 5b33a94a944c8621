/*
 * aggregate_endpoint.c
 *		Finds out whether an HBase table has the coprocessor endpoint for aggregates.
 *
 * The probe asks the endpoint to count the rows in a range of a single key.
 */
#include "aggregate.h"

#include "miscadmin.h"

/* Maximum time for which the planner waits for the answer to a probe. */
#define ENDPOINT_PROBE_TIMEOUT_MS	1000

static void
ignore_aggregate_result(void *ctx, int64_t value)
{
}

static rc_status
probe_aggregate_endpoint(HtableConnection *connection, const char *table_name, rc_error *err)
{
	static const uint8_t first[] = {0};
	rc_range	range = {{first, 1}, {first, 1}, true, true};
	rc_read		read = {
		.table = {(const uint8_t *) table_name, strlen(table_name)},
		.ranges = &range,
		.nranges = 1,
		.time_to = PG_INT64_MAX
	};
	rc_aggregate *volatile aggregate = NULL;
	volatile rc_status status;

	htable_session_hurry(connection, ENDPOINT_PROBE_TIMEOUT_MS);
	PG_TRY();
	{
		status = rc_aggregate_open(htable_session_client(connection), &read, RC_AGGREGATE_ROWS, ignore_aggregate_result,
								   NULL, (rc_aggregate **) &aggregate, err);
		if (status == RC_OK)
			status = htable_host_run_aggregate(aggregate, err);
	}
	PG_FINALLY();
	{
		rc_aggregate_close(aggregate, false);
	}
	PG_END_TRY();
	return status;
}

bool
htable_has_aggregate_endpoint(const HtableMapping *mapping, Oid user)
{
	const char *table_name = mapping->table_name;
	HtableConnection *connection;
	bool		has_endpoint = false;
	rc_error	err;

	if (!OidIsValid(user))
		user = GetUserId();
	if (!mapping->options->can->aggregates || !mapping->options->use_remote_estimate ||
		!htable_session_can_connect(mapping->serverid, user))
		return false;
	connection = htable_session_acquire(mapping->serverid, user);
	htable_session_own(connection);
	/* The endpoint ignores HBase's permissions and labels, so it is not used where they exist. */
	if (!htable_cluster_may_hide_cells(connection, ENDPOINT_PROBE_TIMEOUT_MS) &&
		!htable_endpoint_is_known(connection, table_name, HTABLE_ENDPOINT_AGGREGATE, &has_endpoint))
	{
		/* Errors are ignored here; the scan will report them. */
		has_endpoint = probe_aggregate_endpoint(connection, table_name, &err) == RC_OK;
		htable_endpoint_learn(connection, table_name, HTABLE_ENDPOINT_AGGREGATE, has_endpoint);
	}
	htable_session_release_owned(connection);
	return has_endpoint;
}
