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
#define RESERVED_FDS	32

/* Time without a call after which a connection is closed, as hbase.ipc.client.connection.minIdleTimeBeforeClose. */
#define IDLE_TIMEOUT_MS	120000

static dlist_head holders = DLIST_STATIC_INIT(holders);

void
htable_descriptors_join(HtableDescriptorHolder *holder, rc_client *client)
{
	Assert(holder->client == NULL);
	holder->client = client;
	dlist_push_head(&holders, &holder->node);
}

void
htable_descriptors_leave(HtableDescriptorHolder *holder)
{
	if (holder->client != NULL)
		dlist_delete(&holder->node);
	holder->client = NULL;
}

/*
 * Is a descriptor free beyond the reserve?  PostgreSQL does not tell how many are left, so they are acquired and
 * released.
 */
static bool
has_reserve(void)
{
	int			wanted = Min(RESERVED_FDS, max_safe_fds / 3 / 2) + 1;
	int			taken = 0;

	while (taken < wanted && AcquireExternalFD())
		taken++;
	for (int i = 0; i < taken; i++)
		ReleaseExternalFD();
	return taken == wanted;
}

/* Returns the client with the longest-idle connection, or NULL if no connection became idle before this time. */
static rc_client *
longest_idle(int64 before)
{
	rc_client  *found = NULL;
	dlist_iter	iter;

	dlist_foreach(iter, &holders)
	{
		rc_client  *client = dlist_container(HtableDescriptorHolder, node, iter.cur)->client;

		if (rc_client_idle_since(client) < before)
		{
			before = rc_client_idle_since(client);
			found = client;
		}
	}
	return found;
}

static bool
close_longest_idle(int64 before)
{
	rc_client  *client = longest_idle(before);

	return client != NULL && rc_client_close_idle(client);
}

/*
 * Reads the outstanding responses of the other clients.  The connections of a paused cursor stay busy until that is
 * done.
 */
static void
drain_others(const HtableDescriptorHolder *asker)
{
	static bool draining = false;
	dlist_iter	iter;

	if (draining)
		return;
	draining = true;
	dlist_foreach(iter, &holders)
	{
		if (asker == NULL || iter.cur != &asker->node)
			rc_client_drain(dlist_container(HtableDescriptorHolder, node, iter.cur)->client);
	}
	draining = false;
}

bool
htable_descriptors_acquire(const HtableDescriptorHolder *asker, bool can_wait)
{
	while (!has_reserve())
	{
		if (longest_idle(PG_INT64_MAX) == NULL)
			drain_others(asker);
		if (!close_longest_idle(PG_INT64_MAX))
			return !can_wait && AcquireExternalFD();
	}
	return AcquireExternalFD();
}

void
htable_descriptors_close_unused(int64 now)
{
	while (close_longest_idle(now - IDLE_TIMEOUT_MS))
		;
}
