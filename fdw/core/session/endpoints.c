/*
 * endpoints.c
 *		Caches for each connection which of HBase's own coprocessor endpoints a table has, and whether it accepts
 *		writes.
 *
 * HBase does not announce that an endpoint is added or removed, so cached answers expire.  A call of a missing endpoint
 * corrects its answer at once.  The table's own region servers renew them, so no other server's outage matters.
 */
#include "session.h"

#include "miscadmin.h"

/* How long the presence or absence of an endpoint is cached. */
#define ENDPOINT_CACHE_TTL_MS	60000

/* Leading bytes of a row key that choose the region for a probe. */
#define MAX_PROBE_KEY_BYTES		256

struct HtableEndpoint
{
	bool		there;
	int64		until;			/* Expiry time, in ms of the connection's clock. */
};

typedef struct TableEndpointCacheEntry
{
	char	   *table_name;		/* Must be the first field, for htable_cache_enter. */
	struct HtableEndpoint endpoints[HTABLE_ENDPOINT_KINDS];
} TableEndpointCacheEntry;

static struct HtableEndpoint *
find_cached_endpoint_state(HtableConnection *connection, const char *table_name, HtableEndpointKind kind)
{
	TableEndpointCacheEntry *entry = htable_cache_enter(connection, HTABLE_CACHE_ENDPOINTS, table_name,
														sizeof(TableEndpointCacheEntry));

	return &entry->endpoints[kind];
}

bool
htable_endpoint_is_known(HtableConnection *connection, const char *table_name, HtableEndpointKind kind, bool *there)
{
	const struct HtableEndpoint *endpoint = find_cached_endpoint_state(connection, table_name, kind);

	*there = endpoint->there;
	return htable_session_now(connection) < endpoint->until;
}

rc_endpoint_state
htable_cached_rows_endpoint(HtableConnection *connection, const char *table_name)
{
	bool		has_endpoint;

	if (!htable_endpoint_is_known(connection, table_name, HTABLE_ENDPOINT_ROWS, &has_endpoint))
		return RC_ENDPOINT_UNKNOWN;
	return has_endpoint ? RC_ENDPOINT_PRESENT : RC_ENDPOINT_ABSENT;
}

void
htable_endpoint_learn(HtableConnection *connection, const char *table_name, HtableEndpointKind kind, bool there)
{
	struct HtableEndpoint *endpoint = find_cached_endpoint_state(connection, table_name, kind);

	endpoint->there = there;
	endpoint->until = htable_session_now(connection) + ENDPOINT_CACHE_TTL_MS;
}

void
htable_endpoint_forget(HtableConnection *connection, const char *table_name, HtableEndpointKind kind)
{
	find_cached_endpoint_state(connection, table_name, kind)->until = 0;
}

struct HtableProbe
{
	rc_writer  *writer;			/* NULL once the probe has ended. */
};

static void
close_probe(void *arg)
{
	HtableProbe *probe = arg;

	if (probe->writer != NULL)
		rc_writer_close(probe->writer, false);
	probe->writer = NULL;
}

/* Sends actions that change nothing.  The connection must outlive the current memory context, unless it is awaited. */
static HtableProbe *
start_probe(HtableConnection *connection, const char *table_name, const rc_action *actions, int n)
{
	HtableProbe *probe = palloc0_object(HtableProbe);
	rc_error	err;

	htable_at_reset(CurrentMemoryContext, close_probe, probe);
	htable_session_set_deadline(connection);
	if (rc_writer_open(htable_session_client(connection), htable_text_bytes(table_name), &(rc_writer_config) {0},
					   &probe->writer, &err) != RC_OK)
		htable_raise(connection, table_name, &err);
	for (int i = 0; i < n; i++)
		(void) rc_writer_add(probe->writer, &actions[i], &err);
	rc_writer_start_flush(probe->writer);
	return probe;
}

void
htable_advance_probe(HtableProbe *probe)
{
	rc_writer_start_flush(probe->writer);
}

rc_endpoint_state
htable_await_probe(HtableProbe *probe, rc_error *failure)
{
	volatile rc_endpoint_state endpoint = RC_ENDPOINT_UNKNOWN;
	const rc_result *result;
	rc_error	err;

	*failure = (rc_error) {RC_OK};
	PG_TRY();
	{
		int64		patience = 0;

		while (rc_writer_flush(probe->writer, &err) == RC_INTERRUPTED)
			htable_host_check_interrupts(&patience);
		if ((result = rc_writer_next(probe->writer)) != NULL && result->outcome == RC_FAILED)
			*failure = *result->error;
		endpoint = rc_writer_endpoint(probe->writer);
	}
	PG_CATCH();
	{
		close_probe(probe);
		PG_RE_THROW();
	}
	PG_END_TRY();
	close_probe(probe);
	return endpoint;
}

/*
 * Passes two empty actions that must be applied atomically, so that the writer only tests for HBase's MultiRowMutation
 * endpoint, and writes nothing.  It asks the region of the row key `near`.
 */
rc_endpoint_state
htable_probe_rows_endpoint(HtableConnection *connection, const char *table_name, rc_bytes near)
{
	uint8_t		key[MAX_PROBE_KEY_BYTES + 2] = {0};
	size_t		len = Min(near.len, MAX_PROBE_KEY_BYTES);
	const rc_action actions[] = {
		{{key, len + 1},.joining = RC_JOIN_ATOMICALLY}, {{key, len + 2},.joining = RC_JOIN_ATOMICALLY}
	};
	rc_error	ignored;

	if (len > 0)
		memcpy(key, near.data, len);
	return htable_await_probe(start_probe(connection, table_name, actions, lengthof(actions)), &ignored);
}

bool
htable_endpoint_is_missing(HtableConnection *connection, const char *table_name, rc_bytes near)
{
	return htable_probe_rows_endpoint(connection, table_name, near) == RC_ENDPOINT_ABSENT;
}

/*
 * Sends a mutation whose condition no cell fulfills.  HBase tests READONLY, the permissions, the space quota and the
 * size of the cell before the condition.
 */
HtableProbe *
htable_start_write_probe(HtableConnection *connection, const char *table_name, rc_bytes key, rc_column column,
						 bool is_put, Size value_len)
{
	rc_cell		cell = {
		.family = column.family,.qualifier = column.qualifier,.type = is_put ? RC_CELL_PUT : RC_CELL_DELETE,
		.value = {palloc0(value_len), value_len}
	};
	rc_action	action = {key, &(rc_mutation) {is_put ? RC_PUT : RC_DELETE, &cell, 1}, 1};

	action.condition = (rc_condition) {
		.kind = RC_CONDITION_COMPARE,.op = RC_EQUAL,.family = column.family,.qualifier = column.qualifier,
		.value = htable_text_bytes("may this be written?"),.time_from = PG_INT64_MAX - 1,.time_to = PG_INT64_MAX
	};
	return start_probe(connection, table_name, &action, 1);
}

/*
 * HBase tests timestamps after a condition.  So this probe follows its Put by one to an impossible family, which fails
 * the atomic action if the timestamp has not (HRegion.BatchOperation.checkAndPrepareMutation).
 */
static bool
timestamp_is_refused(HtableConnection *connection, const char *table_name, rc_bytes key, rc_column column,
					 int64 timestamp, rc_error *why)
{
	rc_cell		cells[] = {
		{.family = column.family,.qualifier = column.qualifier,.timestamp = timestamp,.type = RC_CELL_PUT},
		{.family = htable_text_bytes(".htable_fdw_probe"),.timestamp = timestamp,.type = RC_CELL_PUT}
	};
	rc_action	action = {key, (rc_mutation[]) {{RC_PUT, &cells[0], 1}, {RC_PUT, &cells[1], 1}}, 2};

	(void) htable_await_probe(start_probe(connection, table_name, &action, 1), why);
	return strstr(why->java_class, "FailedSanityCheckException") != NULL;
}

void
htable_probe_timestamp(HtableConnection *connection, const char *table_name, rc_bytes key, rc_column column,
					   int64 timestamp)
{
	bool		accepts_any;
	rc_error	why;

	if (!htable_endpoint_is_known(connection, table_name, HTABLE_ENDPOINT_ANY_TIMESTAMP, &accepts_any))
	{
		accepts_any = !timestamp_is_refused(connection, table_name, key, column, RC_TIMESTAMP_LATEST - 1, &why);
		htable_endpoint_learn(connection, table_name, HTABLE_ENDPOINT_ANY_TIMESTAMP, accepts_any);
	}
	if (!accepts_any && timestamp_is_refused(connection, table_name, key, column, timestamp, &why))
		htable_raise(connection, table_name, &why);
}
