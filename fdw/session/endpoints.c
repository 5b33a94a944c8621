/*
 * endpoints.c
 *		Which of HBase's own coprocessor endpoints a table has, as far as a connection
 *		has found out.
 *
 * Nothing tells of one that comes or goes, so it is asked for again after a while.
 */
#include "session.h"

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
