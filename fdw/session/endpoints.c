/*
 * endpoints.c
 *		Which of HBase's own coprocessor endpoints a table has, as far as a connection
 *		has found out.
 *
 * Nothing tells of one that comes or goes, so it is asked for again after a while.
 */
#include "session.h"

#include "miscadmin.h"

/* ms for which an answer holds. */
#define LASTING			60000

struct HtableEndpoint
{
	bool		there;
	int64		until;			/* ms of the connection's clock */
};

typedef struct EndpointsEntry
{
	char	   *table_name;		/* first, for htable_cache_enter */
	struct HtableEndpoint endpoints[HTABLE_ENDPOINT_KINDS];
} EndpointsEntry;

static struct HtableEndpoint *
find_endpoint(HtableConnection *connection, const char *table_name, HtableEndpointKind kind)
{
	EndpointsEntry *entry = htable_cache_enter(connection, HTABLE_CACHE_ENDPOINTS, table_name, sizeof(EndpointsEntry));

	return &entry->endpoints[kind];
}

bool
htable_endpoint_is_known(HtableConnection *connection, const char *table_name, HtableEndpointKind kind, bool *there)
{
	const struct HtableEndpoint *endpoint = find_endpoint(connection, table_name, kind);

	*there = endpoint->there;
	return htable_session_now(connection) < endpoint->until;
}

void
htable_endpoint_learn(HtableConnection *connection, const char *table_name, HtableEndpointKind kind, bool there)
{
	struct HtableEndpoint *endpoint = find_endpoint(connection, table_name, kind);

	endpoint->there = there;
	endpoint->until = htable_session_now(connection) + LASTING;
}

void
htable_endpoint_forget(HtableConnection *connection, const char *table_name, HtableEndpointKind kind)
{
	find_endpoint(connection, table_name, kind)->until = 0;
}

/* For two neighboring actions without mutations, a writer sends only its probe. */
bool
htable_endpoint_is_missing(HtableConnection *connection, const char *table_name)
{
	volatile bool is_missing = false;
	rc_writer  *writer;
	rc_error	err;

	htable_session_set_deadline(connection);
	if (rc_writer_open(htable_session_client(connection), htable_text_bytes(table_name), &(rc_writer_config) {0}, &writer, &err) != RC_OK)
		htable_raise(connection, table_name, &err);
	PG_TRY();
	{
		for (size_t len = 1; len <= 2; len++)
			(void) rc_writer_add(writer, &(rc_action) {{(const uint8_t *) "\0", len},.joining = RC_JOIN_ATOMICALLY}, &err);
		while (rc_writer_flush(writer, &err) == RC_INTERRUPTED)
			CHECK_FOR_INTERRUPTS();
		is_missing = rc_writer_endpoint(writer) == RC_ENDPOINT_ABSENT;
	}
	PG_FINALLY();
	{
		rc_writer_close(writer, false);
	}
	PG_END_TRY();
	return is_missing;
}
