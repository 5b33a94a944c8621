/*
 * servers.c
 *		The servers that a client knows, in a hash table by host and port.
 */
#include "servers.h"

#include <stdio.h>
#include <string.h>

/* How long reads with a short timeout skip a server that did not respond; longer than an ANALYZE takes. */
#define SKIP_UNRESPONSIVE_SERVER_FOR_MS	30000

/* Hashes host and port with FNV-1a. */
uint32_t
rc_server_hash(const char *host, uint16_t port)
{
	uint32_t	hash = UINT32_C(2166136261);

	for (const char *at = host; *at != '\0'; at++)
		hash = (hash ^ (uint8_t) *at) * UINT32_C(16777619);
	hash = (hash ^ port) * UINT32_C(16777619);
	return hash ^ hash >> 15;
}

rc_server *
rc_server_find(const rc_client *client, const char *host, uint16_t port)
{
	rc_server  *server = client->servers[rc_server_hash(host, port) % RC_SERVER_BUCKETS];

	while (server != NULL && (server->name.port != port || strcmp(server->name.host, host) != 0))
		server = server->next;
	return server;
}

rc_server *
rc_server_get(rc_client *client, const char *host, uint16_t port)
{
	rc_server  *server = rc_server_find(client, host, port);

	if (server == NULL)
	{
		server = rc_client_alloc(client, sizeof(rc_server));
		if (server == NULL)
			return NULL;
		snprintf(server->name.host, sizeof(server->name.host), "%s", host);
		server->name.port = port;
		server->client = client;
		server->hash = rc_server_hash(host, port);
		server->next = client->servers[server->hash % RC_SERVER_BUCKETS];
		client->servers[server->hash % RC_SERVER_BUCKETS] = server;
	}
	server->refs++;
	return server;
}

void
rc_server_unref(rc_server *server)
{
	rc_server **at;

	if (--server->refs > 0)
		return;
	at = &server->client->servers[server->hash % RC_SERVER_BUCKETS];
	while (*at != server)
		at = &(*at)->next;
	*at = server->next;
	rc_client_free(server->client, server);
}

void
rc_server_doubt(rc_server *suspect_server)
{
	suspect_server->doubts++;
	suspect_server->client->share_doubt(suspect_server);
}

void
rc_server_skip(rc_server *server, int64_t unanswered_for_ms)
{
	server->skipped_after = unanswered_for_ms;
	server->skipped_until = rc_client_now(server->client) + SKIP_UNRESPONSIVE_SERVER_FOR_MS;
}

bool
rc_server_is_skipped(const rc_server *server, int timeout_ms)
{
	return timeout_ms > 0 && timeout_ms <= server->skipped_after &&
		rc_client_now(server->client) < server->skipped_until;
}
