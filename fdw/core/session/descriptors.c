/*
 * descriptors.c
 *		Divides the backend's file descriptors among its clients.
 *
 * PostgreSQL lets all extensions together open about a third of max_files_per_process.  Sockets
 * use that up to a reserve, which is left to PostgreSQL's own waits and to other extensions.  To keep
 * the reserve, the connection that has been idle longest is closed, whichever role it belongs to.
 * Only a client that could not go on otherwise takes from the reserve.
 */
#include "session.h"

#include "storage/fd.h"

/* Number of file descriptors left to PostgreSQL and other extensions; at most half of the external descriptors. */
#define FDS_RESERVED_FOR_POSTGRES	32

/* Time without a call after which a connection is closed, as hbase.ipc.client.connection.minIdleTimeBeforeClose. */
#define IDLE_CONNECTION_TIMEOUT_MS	120000

static dlist_head holders = DLIST_STATIC_INIT(holders);

void
htable_descriptors_set_client(HtableClientListNode *holder, rc_client *client)
{
	if (holder->client != NULL)
		dlist_delete(&holder->node);
	holder->client = client;
	if (client != NULL)
		dlist_push_head(&holders, &holder->node);
}

/*
 * Is a file descriptor free beyond those reserved for PostgreSQL? It does not tell how many are left, so they are
 * acquired and released to find out.
 */
static bool
has_free_fd_beyond_reserve(void)
{
	int			wanted = Min(FDS_RESERVED_FOR_POSTGRES, max_safe_fds / 3 / 2) + 1;
	int			taken = 0;

	while (taken < wanted && AcquireExternalFD())
		taken++;
	for (int i = 0; i < taken; i++)
		ReleaseExternalFD();
	return taken == wanted;
}

/* Returns the client with the longest-idle connection, or NULL if no connection became idle before this time. */
static rc_client *
client_with_longest_idle_socket(int64 before)
{
	rc_client  *found = NULL;
	dlist_iter	iter;

	dlist_foreach(iter, &holders)
	{
		rc_client  *client = dlist_container(HtableClientListNode, node, iter.cur)->client;

		if (rc_client_idle_since(client) < before)
		{
			before = rc_client_idle_since(client);
			found = client;
		}
	}
	return found;
}

static bool
close_longest_idle_connection(int64 before)
{
	rc_client  *client = client_with_longest_idle_socket(before);

	return client != NULL && rc_client_close_idle(client);
}

/*
 * Reads the outstanding responses of all clients but `asker`, so that their connections become idle and can be closed.
 * Those of a paused cursor would otherwise stay busy.
 */
static void
drain_responses_of_other_clients(const HtableClientListNode *asker)
{
	static bool draining = false;
	dlist_iter	iter;

	if (draining)
		return;
	draining = true;
	dlist_foreach(iter, &holders)
	{
		if (asker == NULL || iter.cur != &asker->node)
			rc_client_drain(dlist_container(HtableClientListNode, node, iter.cur)->client);
	}
	draining = false;
}

bool
htable_descriptors_acquire(const HtableClientListNode *asker, bool can_wait)
{
	while (!has_free_fd_beyond_reserve())
	{
		if (client_with_longest_idle_socket(PG_INT64_MAX) == NULL)
			drain_responses_of_other_clients(asker);
		if (!close_longest_idle_connection(PG_INT64_MAX))
			return !can_wait && AcquireExternalFD();
	}
	return AcquireExternalFD();
}

void
htable_descriptors_close_unused(int64 now)
{
	while (close_longest_idle_connection(now - IDLE_CONNECTION_TIMEOUT_MS))
		;
}
