/*
 * serverlist.c
 *		What the master says of the servers of its cluster.
 *
 * Fields whose numbers differ between HBase 2 and 3 (ClusterStatus and
 * ServerLoad from 13 on) are not looked at.
 * Upstream: ClusterStatus.proto (ClusterStatus, LiveServerInfo, ServerLoad),
 * HBase.proto (ServerName), FS.proto (HBaseVersionFileContent).
 */
#include "serverlist.h"

#include <string.h>

#include "descriptor.h"
#include "server_name.h"
#include "field.h"

/* ClusterStatus */
#define STATUS_VERSION			1
#define STATUS_LIVE_SERVERS		2
#define STATUS_DEAD_SERVERS		3
#define STATUS_MASTER			7
#define STATUS_BACKUP_MASTERS	8

/* ServerLoad */
#define LOAD_REQUESTS_PER_SECOND	1
#define LOAD_REQUESTS				2
#define LOAD_USED_HEAP_MB			3
#define LOAD_MAX_HEAP_MB			4
#define LOAD_REGION					5

static rc_status
malformed(rc_error *err)
{
	return rc_error_set(err, RC_PROTOCOL, "malformed answer of the master about its servers");
}

static bool
parse_name(rc_bytes message, rc_server_view *server)
{
	return rc_server_name_parse(message, &server->name) && rc_field_find_varint(message, 3, &server->started);
}

static bool
parse_load(rc_bytes message, rc_server_view *server)
{
	uint64_t   *const numbers[] = {
		[LOAD_REQUESTS_PER_SECOND] = &server->requests_per_second,
		[LOAD_REQUESTS] = &server->requests,
		[LOAD_USED_HEAP_MB] = &server->used_heap_mb,
		[LOAD_MAX_HEAP_MB] = &server->max_heap_mb,
	};
	rc_reader	r;
	rc_field	f;

	rc_reader_init(&r, message);
	while (rc_field_next(&r, &f))
	{
		if (f.number == LOAD_REGION)
			server->regions++;
		else if (f.number < LOAD_REGION && rc_field_is(&r, &f, RC_FIELD_VARINT))
			*numbers[f.number] = f.value;
	}
	server->has_load = true;
	return !r.failed;
}

/* LiveServerInfo */
static bool
parse_live(rc_bytes message, rc_server_view *server)
{
	rc_reader	r;
	rc_field	f;
	bool		named = false;

	rc_reader_init(&r, message);
	while (rc_field_next(&r, &f))
	{
		if (f.number == 1 && rc_field_is(&r, &f, RC_FIELD_BYTES))
			named = parse_name(f.bytes, server);
		else if (f.number == 2 && rc_field_is(&r, &f, RC_FIELD_BYTES) && !parse_load(f.bytes, server))
			return false;
	}
	return !r.failed && named;
}

/* HBaseVersionFileContent */
static bool
parse_version(rc_bytes message, char version[RC_VERSION_SIZE])
{
	rc_reader	r;
	rc_bytes	text;

	rc_reader_init(&r, message);
	while (rc_field_next_bytes(&r, 1, &text))
		rc_text_copy(version, RC_VERSION_SIZE, text);
	return !r.failed;
}

/* The role of a server that stands in this field of a ClusterStatus; false: it holds none. */
static bool
role_of(uint32_t field, rc_server_role *role)
{
	switch (field)
	{
		case STATUS_MASTER:
			*role = RC_SERVER_MASTER;
			return true;
		case STATUS_BACKUP_MASTERS:
			*role = RC_SERVER_BACKUP_MASTER;
			return true;
		case STATUS_LIVE_SERVERS:
			*role = RC_SERVER_REGION;
			return true;
		case STATUS_DEAD_SERVERS:
			*role = RC_SERVER_DEAD;
			return true;
		default:
			return false;
	}
}

static bool
count_servers(rc_bytes status, size_t *n)
{
	rc_server_role role;
	rc_reader	r;
	rc_field	f;

	*n = 0;
	rc_reader_init(&r, status);
	while (rc_field_next(&r, &f))
		if (role_of(f.number, &role) && rc_field_is(&r, &f, RC_FIELD_BYTES))
			(*n)++;
	return !r.failed;
}

static bool
fill_servers(rc_bytes status, rc_server_list *list, rc_server_view *server)
{
	rc_server_role role;
	rc_reader	r;
	rc_field	f;

	rc_reader_init(&r, status);
	while (rc_field_next(&r, &f))
	{
		if (f.number == STATUS_VERSION)
		{
			if (!rc_field_is(&r, &f, RC_FIELD_BYTES) || !parse_version(f.bytes, list->version))
				return false;
		}
		else if (role_of(f.number, &role))
		{
			server->role = role;
			if (!(role == RC_SERVER_REGION ? parse_live : parse_name) (f.bytes, server))
				return false;
			server++;
		}
	}
	return !r.failed;
}

/* The one field of the answer; false when it is malformed or not there. */
static bool
find_status(rc_bytes message, rc_bytes *status)
{
	rc_field	f;
	bool		good = rc_field_find(message, 1, RC_FIELD_BYTES, &f);

	*status = f.bytes;
	return good && f.number != 0;
}

void
rc_server_version_parse(rc_bytes message, char version[RC_VERSION_SIZE])
{
	rc_bytes	status;
	rc_bytes	content;

	if (!find_status(message, &status) || !rc_field_find_bytes(status, STATUS_VERSION, &content) ||
		!parse_version(content, version))
		version[0] = '\0';
}

rc_status
rc_server_list_parse(const rc_host *host, size_t limit, rc_bytes message, rc_server_list **list,
					 rc_error *err)
{
	rc_bytes	status;
	size_t		n;
	rc_server_list *block;

	*list = NULL;
	if (!find_status(message, &status) || !count_servers(status, &n))
		return malformed(err);
	block = rc_result_block_alloc(host, limit, sizeof(rc_server_list) + n * sizeof(rc_server_view), err);
	if (block == NULL)
		return err->status;
	block->servers = (rc_server_view *) (block + 1);
	block->n = n;
	if (!fill_servers(status, block, (rc_server_view *) (block + 1)))
	{
		rc_server_list_free(block);
		return malformed(err);
	}
	*list = block;
	return RC_OK;
}

void
rc_server_list_free(rc_server_list *list)
{
	rc_result_block_free(list);
}
