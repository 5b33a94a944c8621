/*
 * server_name.c
 *		What is to be known of a cluster before anything can be asked of it.
 *
 * Upstream: HBase.proto (ServerName), ClusterId.proto.
 */
#include "server_name.h"

#include <string.h>

#include "field.h"

bool
rc_server_name_parse(rc_bytes message, rc_server_name *server)
{
	uint64_t	port;
	rc_bytes	host;

	if (!rc_field_find_bytes(message, 1, &host) || !rc_field_find_varint(message, 2, &port) ||
		host.len == 0 || host.len >= sizeof(server->host) ||
		memchr(host.data, '\0', host.len) != NULL || port < 1 || port > UINT16_MAX)
		return false;
	memcpy(server->host, host.data, host.len);
	server->host[host.len] = '\0';
	server->port = (uint16_t) port;
	return true;
}

bool
rc_server_name_split(rc_bytes value, rc_server_name *server)
{
	size_t		colon = value.len;
	unsigned	port = 0;

	while (colon > 0 && value.data[colon - 1] != ':')
		colon--;
	if (colon < 2 || colon > sizeof(server->host) || memchr(value.data, '\0', value.len) != NULL)
		return false;
	for (size_t i = colon; i < value.len && port <= UINT16_MAX; i++)
	{
		if (value.data[i] < '0' || value.data[i] > '9')
			return false;
		port = port * 10 + (unsigned) (value.data[i] - '0');
	}
	if (port < 1 || port > UINT16_MAX)
		return false;
	memcpy(server->host, value.data, colon - 1);
	server->host[colon - 1] = '\0';
	server->port = (uint16_t) port;
	return true;
}

bool
rc_server_name_equal(const rc_server_name *a, const rc_server_name *b)
{
	return a->port == b->port && strcmp(a->host, b->host) == 0;
}

bool
rc_cluster_set_id(rc_cluster *cluster, rc_bytes id)
{
	if (id.len >= sizeof(cluster->id) || (id.len > 0 && memchr(id.data, '\0', id.len) != NULL))
		return false;
	/* shown to users: whatever is not text becomes that */
	rc_text_copy(cluster->id, sizeof(cluster->id), id);
	return true;
}

void
rc_cluster_add_meta_replica(rc_cluster *cluster, uint16_t id, const rc_server_name *server)
{
	int			i = 0;

	while (i < RC_META_REPLICAS && cluster->meta_replicas[i].server.port != 0)
		i++;
	if (i < RC_META_REPLICAS)
		cluster->meta_replicas[i] = (rc_meta_replica) {*server, id};
}
