/*
 * endpoint_checks.c
 *		Decides whether a table can safely get one of HBase's own coprocessor endpoints.
 *
 * A region server aborts when it opens a region whose coprocessor it cannot load, and the region then moves on to
 * the next server.  The master tests only its own class path, and may be configured not to.
 * Upstream: RegionCoprocessorHost.loadTableCoprocessors, TableDescriptorChecker, ProtobufUtil.toFilter.
 */
#include "ddl.h"

#include "fdw/read/source/source.h"

#include "utils/builtins.h"

/* Entry of the argument "families" that requests the multi-row endpoint.  No column family can have this name. */
#define MULTIROW_ENDPOINT_JSON_KEY	":multirow"

/* Time limit for a region to answer a probe. */
#define CLASS_PROBE_TIMEOUT_MS	5000

/* ---- arguments ---- */

const char *
htable_endpoint_class(const char *name)
{
	if (pg_strcasecmp(name, "multirow") == 0)
		return HTABLE_ROWS_CLASS;
	if (pg_strcasecmp(name, "aggregate") != 0)
		ereport(ERROR,
				(errcode(ERRCODE_INVALID_PARAMETER_VALUE),
				 errmsg("\"%s\" must be one of: %s", "endpoint", "multirow, aggregate")));
	return HTABLE_AGGREGATE_ENDPOINT_CLASS;
}

Jsonb *
htable_endpoint_take(Jsonb *families_json, const char **coprocessor_class)
{
	Datum		key = CStringGetTextDatum(MULTIROW_ENDPOINT_JSON_KEY);
	JsonbValue	value = {.type = jbvBool,.val.boolean = true};

	if (JB_ROOT_IS_SCALAR(families_json) ||
		!DatumGetBool(DirectFunctionCall2(jsonb_exists, JsonbPGetDatum(families_json), key)))
		return families_json;
	if (JB_ROOT_IS_OBJECT(families_json))
		getKeyJsonValueFromContainer(&families_json->root, MULTIROW_ENDPOINT_JSON_KEY,
									 strlen(MULTIROW_ENDPOINT_JSON_KEY), &value);
	if (value.type != jbvBool)
		ereport(ERROR,
				(errcode(ERRCODE_INVALID_PARAMETER_VALUE),
				 errmsg("\"%s\" must be one of: %s", MULTIROW_ENDPOINT_JSON_KEY, "true, false")));
	*coprocessor_class = value.val.boolean ? HTABLE_ROWS_CLASS : NULL;
	return DatumGetJsonbP(DirectFunctionCall2(jsonb_delete, JsonbPGetDatum(families_json), key));
}

/* ---- the class paths of region servers ---- */

static void
raise_cannot_add_coprocessor(const char *class, const char *detail)
{
	ereport(ERROR,
			(errcode(ERRCODE_OBJECT_NOT_IN_PREREQUISITE_STATE),
			 errmsg("cannot enable coprocessor \"%s\"", class),
			 errdetail_internal("%s", detail),
			 errhint("A region server without HBase's jar hbase-endpoint would abort.")));
}

static HtableFetch *
open_single_range_fetch(HtableConnection *connection, const char *table_name, rc_read read)
{
	read.table = htable_text_bytes(table_name);
	read.time_to = PG_INT64_MAX;
	read.max_versions = read.nranges = 1;
	return htable_fetch_make(connection, table_name, &read);
}

/*
 * Probes whether a region server can load a class, by naming it as the filter of a Get, which fails before it reads
 * anything.  Returns the server as "host:port" if the exception shows that it has loaded the class, and otherwise
 * "".
 */
static String *
probe_server_can_load_class(HtableConnection *connection, const char *table_name, rc_bytes key, const char *class)
{
	rc_range	range = {key, key, true, true};
	HtableFetch *fetch;
	rc_bytes	filter;
	const rc_row *row;
	rc_error	err = {0};

	htable_arena_raise_if_failed(rc_filter_encode_class(&htable_arena, class, &filter) == RC_OK);
	fetch = open_single_range_fetch(connection, table_name,
									(rc_read) {.filter = filter,.ranges = &range,.patience = CLASS_PROBE_TIMEOUT_MS});
	(void) htable_host_next_row(fetch->scanner, &row, &err);
	htable_fetch_close(fetch, false);
	if (strstr(err.message, "ClassNotFoundException") != NULL || strstr(err.message, "NoClassDefFoundError") != NULL)
		raise_cannot_add_coprocessor(class, psprintf("Region server %s does not have the class.",
													 htable_host_text(err.server)));
	if (strstr(err.message, "NoSuchMethodException") == NULL)
		return makeString("");
	return makeString(pstrdup(err.server));
}

/* Probes the server of a region, whose name has the form "table,start key,id". */
static String *
probe_class_on_region_server(HtableConnection *connection, rc_bytes name, const char *class)
{
	const uint8 *first = memchr(name.data, ',', name.len);
	const uint8 *last = memrchr(name.data, ',', name.len);
	rc_bytes	key;

	if (first == last)
		return makeString("");
	if (last > first + 1)
		key = htable_bytes_copy((rc_bytes) {first + 1, last - first - 1});
	else
		key = htable_bytes_view("", 1);
	return probe_server_can_load_class(connection, pnstrdup((const char *) name.data, first - name.data), key, class);
}

static List *
list_live_region_servers(HtableConnection *connection)
{
	rc_server_list *list = htable_master_servers(connection);
	List	   *names = NIL;

	for (const rc_server_view *server = list->servers; server < list->servers + list->n; server++)
	{
		if (server->role == RC_SERVER_REGION)
			names = lappend(names, makeString(psprintf("%s:%u", server->name.host, server->name.port)));
	}
	return names;
}

void
htable_endpoint_require_class(HtableConnection *connection, const char *class)
{
	rc_column	columns[] = {
		{htable_text_bytes("info"), htable_text_bytes("server")},
		{htable_text_bytes("info"), htable_text_bytes("state")}
	};
	rc_range	all = {.start_inclusive = true};
	HtableFetch *regions;
	List	   *unproven;

	/* The multi-row endpoint needs no probe: it is in the region server's own jar, and hbase:meta uses it. */
	if (strcmp(class, HTABLE_ROWS_CLASS) == 0)
		return;
	unproven = list_live_region_servers(connection);
	regions = open_single_range_fetch(connection, RC_META_TABLE,
									  (rc_read) {.columns = columns,.ncolumns = lengthof(columns),.ranges = &all});
	for (const rc_row *row; unproven != NIL && (row = htable_fetch_next(regions)) != NULL;)
	{
		if (row->ncells == lengthof(columns) && rc_bytes_equal(row->cells[1].value, htable_text_bytes("OPEN")) &&
			list_member(unproven,
						makeString(pnstrdup((const char *) row->cells[0].value.data, row->cells[0].value.len))))
			unproven = list_delete(unproven, probe_class_on_region_server(connection, row->key, class));
	}
	htable_fetch_close(regions, false);
	if (unproven != NIL)
		unproven = list_delete(unproven, probe_server_can_load_class(connection, RC_META_TABLE,
																	 htable_text_bytes(RC_META_TABLE), class));
	if (unproven != NIL)
		raise_cannot_add_coprocessor(class, psprintf("Region server %s cannot be asked for the class, "
													 "since no region of it answers.",
													 htable_host_text(strVal(linitial(unproven)))));
}

/* ---- effects ---- */

bool
htable_endpoints_reveal_cells(HtableConnection *connection)
{
	bool		hides;
	rc_error	err;

	return !htable_master_hides_cells(connection, 0, &hides, &err) || hides;
}

void
htable_endpoint_review(HtableConnection *connection, const char *table_name, const char *class)
{
	if (htable_endpoints_reveal_cells(connection))
		ereport(WARNING,
				(errmsg("through the endpoint, HBase users can learn values of table \"%s\" that they may not read",
						htable_host_text(table_name)),
				 errhint("Turn on HBase's setting hbase.security.exec.permission.checks, "
						 "and grant the permission X only to readers.")));
	if (strcmp(class, HTABLE_ROWS_CLASS) == 0 && htable_endpoint_is_missing(connection, table_name, (rc_bytes) {0}))
		ereport(WARNING,
				(errmsg("the endpoint of HBase table \"%s\" cannot be called", htable_host_text(table_name)),
				 errdetail("The region servers load no coprocessors of tables, "
						   "or the HBase user lacks the permission X.")));
}
