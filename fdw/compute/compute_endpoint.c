/*
 * compute_endpoint.c
 *		Has an HBase table the endpoint that computes aggregates?
 *
 * It is asked for the number of rows in a range without any.
 */
#include "compute.h"

#include "miscadmin.h"

/* ms for which planning waits for an answer at most. */
#define PATIENCE		1000

static void
take(void *ctx, int64_t value)
{
}

static rc_status
ask(HtableConnection *connection, const char *table_name, rc_error *err)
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

	htable_session_hurry(connection, PATIENCE);
	PG_TRY();
	{
		status = rc_aggregate_open(htable_session_client(connection), &read, RC_AGGREGATE_ROWS, take, NULL,
								   (rc_aggregate **) &aggregate, err);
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
htable_endpoint_is_there(const HtableMapping *mapping, Oid user)
{
	const char *table_name = mapping->table_name;
	HtableConnection *connection;
	bool		there = false;
	rc_error	err;

	user = OidIsValid(user) ? user : GetUserId();
	if (!mapping->options->can->aggregates || !mapping->options->use_remote_estimate || !htable_session_can_connect(mapping->serverid, user))
		return false;
	connection = htable_session_acquire(mapping->serverid, user);
	htable_session_own(connection);
	/* it heeds no permissions and no labels */
	if (!htable_rights_exist(connection, PATIENCE) &&
		!htable_endpoint_is_known(connection, table_name, HTABLE_ENDPOINT_AGGREGATE, &there))
	{
		/* what goes wrong is for the scan to report */
		there = ask(connection, table_name, &err) == RC_OK;
		htable_endpoint_learn(connection, table_name, HTABLE_ENDPOINT_AGGREGATE, there);
	}
	htable_session_release_owned(connection);
	return there;
}
