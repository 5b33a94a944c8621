/*
 * overview.c
 *		Functions that show the cluster: its servers, tables, snapshots and regions.
 *
 * They read nothing of the tables themselves.  Numbers are what servers told
 * last, and are missing where a server does not answer.
 */
#include "ddl.h"

#include "funcapi.h"
#include "miscadmin.h"
#include "utils/builtins.h"
#include "utils/tuplestore.h"

#define LIST_TABLES_COLUMNS		2
#define SERVERS_COLUMNS			10
#define REGIONS_COLUMNS			11

/* ms that region servers have to tell what their regions have to do */
#define LOAD_PATIENCE			5000

PG_FUNCTION_INFO_V1(htable_list_tables);
PG_FUNCTION_INFO_V1(htable_list_snapshots);
PG_FUNCTION_INFO_V1(htable_servers);
PG_FUNCTION_INFO_V1(htable_regions);

/* A function's result, and what it is read by. */
typedef struct View
{
	ReturnSetInfo *result;
	HtableConnection *connection;
	const char *name;			/* of a table or namespace; NULL: none is given */
} View;

static void
put(View *view, Datum *values, bool *nulls)
{
	tuplestore_putvalues(view->result->setResult, view->result->setDesc, values, nulls);
}

/* Shows what `show` puts, and gives back the connection whatever happens. */
static Datum
run(FunctionCallInfo fcinfo, const char *name, void (*show) (View *view))
{
	View	   *view = palloc0(sizeof(View));

	InitMaterializedSRF(fcinfo, 0);
	view->result = (ReturnSetInfo *) fcinfo->resultinfo;
	view->name = name;
	view->connection = htable_session_acquire(htable_server_for_use(text_to_cstring(PG_GETARG_TEXT_PP(0))), GetUserId());
	htable_session_set_deadline(view->connection);
	htable_session_own(view->connection);
	show(view);
	htable_session_release_owned(view->connection);
	return (Datum) 0;
}

/* ---- tables ---- */

typedef struct ListedTable
{
	rc_bytes	name;			/* first, for htable_bytes_order */
	bool		has_state;		/* else it has just been deleted */
	bool		enabled;
} ListedTable;

static void
take_state(const rc_table_state *state, ListedTable *tables, size_t n)
{
	ListedTable key = {.name = state->name};
	ListedTable *table = bsearch(&key, tables, n, sizeof(ListedTable), htable_bytes_order);

	if (table == NULL)
		return;
	table->has_state = true;
	table->enabled = state->enabled;
}

static void
read_states(View *view, ListedTable *tables, size_t n)
{
	const rc_table_state *state;
	rc_tablestates *states;
	rc_error	err;
	rc_status	status = rc_tablestates_open(htable_session_client(view->connection), &states, &err);

	if (status != RC_OK)
		htable_raise(view->connection, RC_META_TABLE, &err);
	PG_TRY();
	{
		do
		{
			status = rc_tablestates_next(states, &state, &err);
			if (status == RC_INTERRUPTED)
				CHECK_FOR_INTERRUPTS();
			else if (status != RC_OK)
				htable_raise(view->connection, RC_META_TABLE, &err);
			else if (state != NULL)
				take_state(state, tables, n);
		} while (status == RC_INTERRUPTED || state != NULL);
	}
	PG_FINALLY();
	{
		rc_tablestates_close(states);
	}
	PG_END_TRY();
}

static void
show_tables(View *view)
{
	const rc_table_list *list = htable_master_tables(view->connection, view->name, false);
	ListedTable *tables = palloc0(sizeof(ListedTable) * Max(list->n, 1));

	for (size_t i = 0; i < list->n; i++)
		tables[i].name = list->names[i];
	qsort(tables, list->n, sizeof(ListedTable), htable_bytes_order);
	read_states(view, tables, list->n);
	for (size_t i = 0; i < list->n; i++)
	{
		char	   *name = pnstrdup((const char *) tables[i].name.data, tables[i].name.len);
		Datum		values[LIST_TABLES_COLUMNS];
		bool		nulls[LIST_TABLES_COLUMNS] = {false};
		bool		is_meta = strcmp(name, RC_META_TABLE) == 0;

		values[0] = CStringGetTextDatum(htable_host_text(name));
		values[1] = BoolGetDatum(tables[i].enabled || is_meta);
		if (tables[i].has_state || is_meta)
			put(view, values, nulls);
	}
}

/*
 * htable_list_tables(server_name, namespace): a row for each table, of all
 * namespaces but HBase's own unless one is given.
 */
Datum
htable_list_tables(PG_FUNCTION_ARGS)
{
	const char *name_space = NULL;

	if (PG_ARGISNULL(0))
		ereport(ERROR,
				(errcode(ERRCODE_NULL_VALUE_NOT_ALLOWED),
				 errmsg("\"%s\" must not be null", "server_name")));
	if (!PG_ARGISNULL(1))
		name_space = (const char *) htable_mapping_name(text_to_cstring(PG_GETARG_TEXT_PP(1))).data;
	return run(fcinfo, name_space, show_tables);
}

/* ---- snapshots ---- */

static void
show_snapshots(View *view)
{
	ListCell   *lc;

	foreach(lc, htable_master_snapshots(view->connection))
	{
		const HtableSnapshot *snapshot = lfirst(lc);
		Datum		values[] = {
			CStringGetTextDatum(htable_host_text(snapshot->name)),
			CStringGetTextDatum(htable_host_text(snapshot->table)),
			TimestampTzGetDatum(htable_instant_timestamp(snapshot->created))
		};

		put(view, values, (bool[]) {false, false, snapshot->created == 0});
	}
}

/* htable_list_snapshots(server_name): a row for each complete snapshot that HBase shows to the user. */
Datum
htable_list_snapshots(PG_FUNCTION_ARGS)
{
	return run(fcinfo, NULL, show_snapshots);
}

/* ---- servers ---- */

static void
put_server(View *view, const rc_server_view *server, const char *version)
{
	static const char *const roles[] = {
		[RC_SERVER_MASTER] = "master",
		[RC_SERVER_BACKUP_MASTER] = "backup master",
		[RC_SERVER_REGION] = "region server",
		[RC_SERVER_DEAD] = "dead region server",
	};
	Datum		values[SERVERS_COLUMNS];
	bool		nulls[SERVERS_COLUMNS] = {false};

	values[0] = CStringGetTextDatum(roles[server->role]);
	values[1] = CStringGetTextDatum(htable_host_text(server->name.host));
	values[2] = Int32GetDatum(server->name.port);
	values[3] = TimestampTzGetDatum(htable_instant_timestamp((int64) server->started));
	values[4] = Int64GetDatum((int64) server->regions);
	values[5] = Int64GetDatum((int64) server->requests);
	values[6] = Int64GetDatum((int64) server->requests_per_second);
	values[7] = Int64GetDatum((int64) server->used_heap_mb);
	values[8] = Int64GetDatum((int64) server->max_heap_mb);
	for (int i = 4; i <= 8; i++)
		nulls[i] = !server->has_load;
	nulls[9] = server->role != RC_SERVER_MASTER || version[0] == '\0';
	values[9] = nulls[9] ? (Datum) 0 : CStringGetTextDatum(htable_host_text(version));
	put(view, values, nulls);
}

static void
show_servers(View *view)
{
	rc_server_list *list = htable_master_servers(view->connection);

	for (size_t i = 0; i < list->n; i++)
		put_server(view, &list->servers[i], list->version);
}

/* htable_servers(server_name): a row for each master and region server. */
Datum
htable_servers(PG_FUNCTION_ARGS)
{
	return run(fcinfo, NULL, show_servers);
}

/* ---- regions ---- */

/* The last part of "<table>,<start key>,<id>.<name>.", which stands for the region in HBase's logs. */
static char *
encoded_name(rc_bytes name)
{
	size_t		end = name.len > 0 && name.data[name.len - 1] == '.' ? name.len - 1 : name.len;
	size_t		begin = end;

	while (begin > 0 && name.data[begin - 1] != '.')
		begin--;
	return htable_host_text(pnstrdup((const char *) name.data + begin, end - begin));
}

static void
put_region(void *view, const rc_region_view *region)
{
	Datum		values[REGIONS_COLUMNS];
	bool		nulls[REGIONS_COLUMNS] = {false};

	values[0] = htable_bytes_datum(region->start);
	values[1] = htable_bytes_datum(region->end);
	nulls[1] = region->end.len == 0;
	values[2] = CStringGetTextDatum(encoded_name(region->name));
	values[3] = CStringGetTextDatum(htable_host_text(region->state));
	values[4] = CStringGetTextDatum(htable_host_text(region->server.host));
	values[5] = Int32GetDatum(region->server.port);
	nulls[4] = nulls[5] = region->server.port == 0;
	values[6] = Int64GetDatum((int64) region->files);
	values[7] = Int64GetDatum((int64) region->files_mb);
	values[8] = Int64GetDatum((int64) region->memory_mb);
	values[9] = Int64GetDatum((int64) region->reads);
	values[10] = Int64GetDatum((int64) region->writes);
	for (int i = 6; i <= 10; i++)
		nulls[i] = !region->has_load;
	put(view, values, nulls);
}

/* Calls `visit` for each region of a table.  Errors of HBase are returned. */
static rc_status
visit_regions(HtableConnection *connection, const char *table_name,
			  void (*visit) (void *arg, const rc_region_view *region), void *arg, rc_error *err)
{
	const rc_region_view *regions;
	rc_regionlist *list;
	rc_status	status;
	size_t		n;

	status = rc_regionlist_open(htable_session_client(connection), htable_text_bytes(table_name), &list, err);
	if (status != RC_OK)
		return status;
	PG_TRY();
	{
		while ((status = rc_regionlist_read(list, LOAD_PATIENCE, &regions, &n, err)) == RC_INTERRUPTED)
			CHECK_FOR_INTERRUPTS();
		for (size_t i = 0; status == RC_OK && i < n; i++)
			visit(arg, &regions[i]);
	}
	PG_FINALLY();
	{
		rc_regionlist_close(list);
	}
	PG_END_TRY();
	return status;
}

static void
show_regions(View *view)
{
	rc_error	err;

	if (visit_regions(view->connection, view->name, put_region, view, &err) != RC_OK)
		htable_raise(view->connection, view->name, &err);
}

static void
add_region_size(void *arg, const rc_region_view *region)
{
	int64	   *megabytes = arg;

	*megabytes = *megabytes < 0 || !region->has_load ? -1 : *megabytes + (int64) (region->files_mb + region->memory_mb);
}

int64
htable_table_megabytes(HtableConnection *connection, const char *table_name)
{
	int64		megabytes = 0;
	rc_error	err;

	if (htable_run_chore(connection, table_name, RC_CHORE_FLUSH, true, &err) != RC_OK)
		return -1;
	htable_session_set_deadline(connection);
	return visit_regions(connection, table_name, add_region_size, &megabytes, &err) == RC_OK ? megabytes : -1;
}

/* A region's name ends with a comma, its ID, and its encoded name.  The ID is the time of its creation. */
static void
find_oldest_region(void *arg, const rc_region_view *region)
{
	const char *name = (const char *) region->name.data;
	const char *comma = memrchr(name, ',', region->name.len);
	int64	   *oldest = arg;

	if (comma != NULL)
		*oldest = Min(*oldest, strtoi64(pnstrdup(comma + 1, name + region->name.len - comma - 1), NULL, 10));
}

int64
htable_oldest_region_time(HtableConnection *connection, const char *table_name)
{
	int64		oldest = PG_INT64_MAX;
	rc_error	err;

	htable_session_set_deadline(connection);
	if (visit_regions(connection, table_name, find_oldest_region, &oldest, &err) != RC_OK &&
		err.status != RC_TABLE_MISSING)
		htable_raise(connection, table_name, &err);
	return oldest;
}

/* htable_regions(server_name, table_name): a row for each region, in the order of keys. */
Datum
htable_regions(PG_FUNCTION_ARGS)
{
	return run(fcinfo, htable_mapping_table_name(text_to_cstring(PG_GETARG_TEXT_PP(1))), show_regions);
}
