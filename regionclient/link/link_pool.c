/*
 * link_pool.c
 *		Keeps a client's connections in a busy and an idle list, and assigns file descriptors to them.
 *
 * Each connection is in one of two lists.  Waits and time-outs look only at the busy list, so
 * they cost the same however many connections are idle.  A connection joins the busy list at
 * once when it gets a call or ends.  It leaves that list only in rc_link_reap, so the list can
 * be walked while calls end.  The idle list is in the order in which connections became idle.
 *
 * A connection that gets no descriptor is queued, provided that another connection of the client has a call whose end
 * will free one.  Queued connections are started in rc_link_resume, just before a wait.  By then every operation has
 * run, so no connection is closed between the probe of its server and the write that needed the probe.
 */
#include "link_parts.h"

#include <string.h>

#include "trouble.h"

/* ----- the lists ----- */

static void
list_append(rc_link_list *list, rc_link *link)
{
	link->list = list;
	link->next = NULL;
	link->before = list->last;
	if (list->last != NULL)
		list->last->next = link;
	else
		list->first = link;
	list->last = link;
}

static void
list_remove(rc_link *link)
{
	if (link->before != NULL)
		link->before->next = link->next;
	else
		link->list->first = link->next;
	if (link->next != NULL)
		link->next->before = link->before;
	else
		link->list->last = link->before;
}

void
rc_link_add(rc_link *link)
{
	link->sibling = link->server->links;
	link->server->links = link;
	list_append(&link->client->busy, link);
	link->client->stats.links++;
}

void
rc_link_set_busy(rc_link *link)
{
	link->trimmed = false;
	if (link->list == &link->client->busy)
		return;
	list_remove(link);
	list_append(&link->client->busy, link);
}

void
rc_link_unregister(rc_link *link)
{
	rc_link   **at = &link->server->links;

	while (*at != link)
		at = &(*at)->sibling;
	*at = link->sibling;
	link->client->queued -= link->queued;
	link->queued = false;
	link->client->stats.links--;
	rc_link_set_busy(link);
}

rc_link *
rc_link_find(rc_client *client, const char *host, uint16_t port, const char *service)
{
	rc_server  *server = rc_server_find(client, host, port);
	rc_link    *link = server != NULL ? server->links : NULL;

	while (link != NULL && strcmp(link->service, service) != 0)
		link = link->sibling;
	return link;
}

rc_link *
rc_link_after(const rc_link *link)
{
	return link->next;
}

static void
link_free(rc_link *link)
{
	RC_ASSERT(link->state == LINK_DEAD && link->source.fd < 0);
	list_remove(link);
	rc_inbox_free(&link->in);
	rc_outbox_free(&link->out);
	rc_server_unref(link->server);
	rc_client_free(link->client, link);
}

/* Returns whether a connection has no calls, and is either established or not yet started. */
static bool
is_link_idle(const rc_link *link)
{
	return link->calls == NULL && (link->state == LINK_UP || (link->source.fd < 0 && !link->queued));
}

void
rc_link_reap(rc_client *client)
{
	rc_link    *next;

	for (rc_link *link = client->busy.first; link != NULL; link = next)
	{
		next = link->next;
		if (link->state == LINK_DEAD)
			link_free(link);
		else if (is_link_idle(link))
		{
			link->idle_since = client->active_at;
			list_remove(link);
			list_append(&client->idle, link);
		}
	}
}

/* ----- descriptors ----- */

/* Returns whether a busy connection has a socket, so that waiting will eventually free a descriptor. */
static bool
has_busy_socket(const rc_client *client)
{
	const rc_link *link = client->busy.first;

	while (link != NULL && link->source.fd < 0)
		link = link->next;
	return link != NULL;
}

rc_status
rc_link_take_descriptor(rc_link *link)
{
	rc_client  *client = link->client;
	bool		can_wait = has_busy_socket(client);
	bool		is_next = link->queued || client->queued == 0 || !can_wait;
	bool		taken = is_next && rc_client_fd_acquire(client, can_wait);

	client->queued -= link->queued;
	link->queued = !taken && can_wait;
	client->queued += link->queued;
	if (taken)
		return RC_OK;
	return can_wait ? RC_AGAIN : RC_NO_DESCRIPTORS;
}

static bool
has_unabandoned_call(const rc_link *link)
{
	const rc_call *call = link->calls;

	while (call != NULL && call->abandoned)
		call = call->next;
	return call != NULL;
}

void
rc_link_resume(rc_client *client)
{
	for (rc_link *link = client->busy.first; link != NULL && client->queued > 0; link = link->next)
	{
		if (!link->queued)
			continue;
		if (has_unabandoned_call(link))
			rc_link_begin(link);
		else
			rc_link_fail_with(link, RC_DISCONNECTED, "no longer needed");
		if (link->queued)
			return;
	}
}

int64_t
rc_link_idle_since(const rc_client *client)
{
	return client->idle.first != NULL ? client->idle.first->idle_since : INT64_MAX;
}

bool
rc_link_close_idle(rc_client *client)
{
	rc_link    *oldest = client->idle.first;

	if (oldest == NULL)
		return false;
	rc_link_fail_with(oldest, RC_DISCONNECTED, "closed because it is idle");
	/* Events that are being handled may point to the connection; rc_link_reap frees it later. */
	if (!client->pumping)
		link_free(oldest);
	return true;
}

void
rc_link_close_if_idle(rc_client *client, const rc_server_name *server, const char *service)
{
	rc_link    *link = rc_link_find(client, server->host, server->port, service);

	if (link != NULL && link->calls == NULL)
		rc_link_fail_with(link, RC_DISCONNECTED, "no longer needed");
}

/* ----- freeing memory ----- */

static void
trim_buffers(rc_link *link)
{
	rc_outbox_trim(&link->out);
	link->transport->ops->trim(link->transport);
}

void
rc_link_trim(rc_client *client)
{
	for (rc_link *link = client->busy.first; link != NULL; link = link->next)
		trim_buffers(link);
	for (rc_link *link = client->idle.last; link != NULL && !link->trimmed; link = link->before)
	{
		trim_buffers(link);
		link->trimmed = true;
	}
}

void
rc_link_free_all(rc_client *client)
{
	rc_error	err;

	rc_error_set(&err, RC_DISCONNECTED, "client closed");
	while (client->idle.first != NULL)
		rc_link_fail(client->idle.first, &err);
	for (rc_link *link = client->busy.first; link != NULL; link = link->next)
		rc_link_fail(link, &err);
	rc_link_reap(client);
	while (client->troubles != NULL)
		rc_trouble_forget(client, client->troubles->name);
}
