/*
 * fake_master.c
 *		The master of a fake server, its ClientMetaService, and what it tells of
 *		the sizes of its regions (see fake_server.h).
 *
 * It knows one table, "t", in the namespace "default", with the state that the
 * server says and two families: "f" with every attribute that matters, "g"
 * with none.  Requests for changes are answered, and kept for the test to look
 * at, but only the table's state changes.
 */
#include <stdio.h>
#include <string.h>

#include "fake_server.h"

static void
put_text(rc_buf *out, uint32_t number, const char *text)
{
	fake_put_string(out, number, text, strlen(text));
}

static void
put_pair(rc_buf *out, uint32_t number, const char *name, const char *value)
{
	rc_buf		pair;

	fake_buf(&pair);
	put_text(&pair, 1, name);
	put_text(&pair, 2, value);
	fake_put_message(out, number, &pair);
	rc_buf_free(&pair);
}

static void
put_table_name(rc_buf *out, uint32_t number)
{
	rc_buf		name;

	fake_buf(&name);
	put_text(&name, 1, "default");
	put_text(&name, 2, "t");
	fake_put_message(out, number, &name);
	rc_buf_free(&name);
}

static void
put_families(rc_buf *schema)
{
	rc_buf		family;

	fake_buf(&family);
	put_text(&family, 1, "f");
	put_pair(&family, 2, "VERSIONS", "3");
	put_pair(&family, 2, "MIN_VERSIONS", "1");
	put_pair(&family, 2, "TTL", "86400");
	put_pair(&family, 2, "KEEP_DELETED_CELLS", "ttl");
	put_pair(&family, 2, "IS_MOB", "true");
	put_pair(&family, 2, "MOB_THRESHOLD", "10");
	fake_put_message(schema, 3, &family);
	rc_buf_reset(&family);
	put_text(&family, 1, "g");
	fake_put_message(schema, 3, &family);
	rc_buf_free(&family);
}

static void
put_schema(rc_buf *out, uint32_t number)
{
	rc_buf		schema;

	fake_buf(&schema);
	put_table_name(&schema, 1);
	put_families(&schema);
	/* behind the families: the order is the server's */
	put_pair(&schema, 2, "IS_META", "false");
	fake_put_message(out, number, &schema);
	rc_buf_free(&schema);
}

/*
 * Procedures: each changes the table's state at once, and runs for as many
 * questions as `procedure_runs` says.
 */
static void
serve_procedure(fake_server *server, fake_request *request, rc_buf *message)
{
	if (strcmp(request->method, "getProcedureResult") == 0)
	{
		fake_put_number(message, 1, server->procedure_asked++ < server->procedure_runs ? 1 : 2);
		return;
	}
	if (strcmp(request->method, "DisableTable") == 0)
		server->table_state = 1;
	else if (strcmp(request->method, "EnableTable") == 0)
		server->table_state = 0;
	else if (strcmp(request->method, "truncateTable") == 0)
	{
		server->table_state = 0;
		server->truncated++;
	}
	else if (strcmp(request->method, "CreateTable") == 0)
		server->table_state = 0;
	else if (strcmp(request->method, "DeleteTable") == 0)
		server->table_state = -1;
	else if (strcmp(request->method, "AddColumn") != 0 && strcmp(request->method, "ModifyColumn") != 0 &&
			 strcmp(request->method, "DeleteColumn") != 0 && strcmp(request->method, "SplitRegion") != 0 &&
			 strcmp(request->method, "Snapshot") != 0 && strcmp(request->method, "AddReplicationPeer") != 0)
		fake_die(request->method);
	server->change_len = request->param.len < sizeof(server->change) ? request->param.len : 0;
	memcpy(server->change, request->param.data, server->change_len);
	server->procedure_asked = 0;
	if (strcmp(request->method, "AddReplicationPeer") != 0 || !fake_is_before(server, 2, 1, 0))
		fake_put_number(message, 1, 77);
	/* The answer to Snapshot has a time-out first, and since 2.6 a procedure. */
	if (strcmp(request->method, "Snapshot") == 0 && !fake_is_before(server, 2, 6, 0))
		fake_put_number(message, 2, 77);
}

static void put_server(fake_server *server, rc_buf *out, uint32_t number);

/* ClusterStatus: a master, a backup, this region server with two regions, a dead one. */
static void
put_status(fake_server *server, rc_buf *out)
{
	rc_buf		status;
	rc_buf		live;
	rc_buf		load;
	char		version[40];

	snprintf(version, sizeof(version), "%d.%d.%d", server->release / 10000, server->release / 100 % 100, server->release % 100);
	fake_buf(&status);
	fake_buf(&live);
	fake_buf(&load);
	put_text(&load, 1, version);
	fake_put_message(&status, 1, &load);
	rc_buf_reset(&load);
	for (uint32_t i = 1; i <= 4; i++)
		fake_put_number(&load, i, i * 100);
	put_text(&load, 5, "");
	put_text(&load, 5, "");
	fake_put_number(&load, 13, 7);
	put_server(server, &live, 1);
	fake_put_message(&live, 2, &load);
	fake_put_message(&status, 2, &live);
	put_server(server, &status, 3);
	put_server(server, &status, 7);
	put_server(server, &status, 8);
	fake_put_message(out, 1, &status);
	rc_buf_free(&status);
	rc_buf_free(&live);
	rc_buf_free(&load);
}

void
fake_serve_master(fake_server *server, fake_request *request)
{
	rc_buf		message;
	rc_buf		state;
	rc_buf		cells;

	fake_buf(&message);
	fake_buf(&state);
	fake_buf(&cells);
	if (strcmp(request->method, "GetTableState") == 0)
	{
		if (server->table_state < 0)
		{
			fake_fail(request, fake_is_before(server, 2, 3, 0) ?
					  "org.apache.hadoop.hbase.master.TableStateManager$TableStateNotFoundException" :
					  "org.apache.hadoop.hbase.TableNotFoundException", "t");
			return;
		}
		fake_put_number(&state, 1, (uint64_t) server->table_state);
		fake_put_message(&message, 1, &state);
	}
	else if (strcmp(request->method, "GetTableDescriptors") == 0)
	{
		if (server->table_state >= 0)
			put_schema(&message, 1);
	}
	else if (strcmp(request->method, "GetTableNames") == 0)
		put_table_name(&message, 1);
	else if (strcmp(request->method, "GetClusterStatus") == 0)
		put_status(server, &message);
	else if (strcmp(request->method, "IsSnapshotDone") == 0)
		fake_put_number(&message, 1, true);
	else
		serve_procedure(server, request, &message);
	fake_reply(request, &message, &cells);
	rc_buf_free(&message);
	rc_buf_free(&state);
}

static void
put_server(fake_server *server, rc_buf *out, uint32_t number)
{
	rc_buf		name;

	fake_buf(&name);
	put_text(&name, 1, "127.0.0.1");
	fake_put_number(&name, 2, (uint64_t) server->port);
	fake_put_number(&name, 3, 1234567890123);
	fake_put_message(out, number, &name);
	rc_buf_free(&name);
}

/* Where a replica of hbase:meta is; all but the first are nowhere. */
static void
put_location(fake_server *server, rc_buf *out, int replica)
{
	rc_buf		location;
	rc_buf		info;

	fake_buf(&location);
	fake_buf(&info);
	fake_put_number(&info, 7, (uint64_t) replica);
	fake_put_message(&location, 1, &info);
	if (replica == 0)
		put_server(server, &location, 2);
	fake_put_message(out, 1, &location);
	rc_buf_free(&location);
	rc_buf_free(&info);
}

void
fake_serve_registry(fake_server *server, fake_request *request)
{
	rc_buf		message;
	rc_buf		cells;

	fake_buf(&message);
	fake_buf(&cells);
	if (strcmp(request->method, "GetClusterId") == 0)
		put_text(&message, 1, "fake-cluster");
	else if (strcmp(request->method, "GetActiveMaster") == 0)
	{
		if (!server->no_master)
			put_server(server, &message, 1);
	}
	else
	{
		put_location(server, &message, 1);
		put_location(server, &message, 0);
		put_location(server, &message, 2);
	}
	fake_reply(request, &message, &cells);
	rc_buf_free(&message);
}

/*
 * FlushRegion, CompactRegion, GetRegionInfo: each region that is served is
 * counted when it is asked to do something, and compacts for as many questions
 * as `compactions` says.
 */
void
fake_serve_chore(fake_server *server, fake_request *request)
{
	Htable__Wire__RegionRequest *asked;
	int			region;
	rc_buf		message;
	rc_buf		cells;

	asked = htable__wire__region_request__unpack(NULL, request->param.len, request->param.data);
	region = fake_region_find(server, &asked->region->value);
	fake_buf(&message);
	fake_buf(&cells);
	if (region < 0)
		fake_fail(request, "org.apache.hadoop.hbase.NotServingRegionException", "fake");
	else
	{
		if (strcmp(request->method, "GetRegionInfo") != 0)
			server->regions[region].chores++;
		else
			fake_put_number(&message, 2, server->compactions-- > 0);
		fake_reply(request, &message, &cells);
	}
	htable__wire__region_request__free_unpacked(asked, NULL);
	rc_buf_free(&message);
}

void
fake_serve_sizes(fake_server *server, fake_request *request)
{
	bool		rounds_down = fake_is_before(server, 2, 4, 10);
	rc_buf		message;
	rc_buf		load;
	rc_buf		name;
	rc_buf		cells;

	fake_buf(&message);
	fake_buf(&load);
	fake_buf(&name);
	fake_buf(&cells);
	/* in no order */
	for (int i = server->nregions - 1; i >= 0; i--)
	{
		rc_buf_reset(&name);
		rc_buf_reset(&load);
		fake_put_number(&name, 1, 1);
		put_text(&name, 2, server->regions[i].name);
		fake_put_message(&load, 1, &name);
		fake_put_number(&load, 3, 2);
		/* Older releases get regions of less than 1 MB, which they round down. */
		fake_put_number(&load, 4, rounds_down ? 0 : (uint64_t) (10 * (i + 1)));
		fake_put_number(&load, 5, rounds_down ? 0 : (uint64_t) (5 * (i + 1)));
		fake_put_number(&load, 6, !rounds_down);
		fake_put_number(&load, 8, 3000000000);
		fake_put_number(&load, 9, 4);
		fake_put_message(&message, 1, &load);
	}
	fake_reply(request, &message, &cells);
	rc_buf_free(&message);
	rc_buf_free(&load);
	rc_buf_free(&name);
}
