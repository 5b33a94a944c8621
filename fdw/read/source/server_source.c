/*
 * server_source.c
 *		The source that reads a table from its region servers.
 */
#include "source.h"

/* How long EXPLAIN waits for the master to describe a table's column families. */
#define DESCRIBE_TABLE_TIMEOUT_MS	1000

static HtableConnection *
connect_to_region_servers(const HtableMapping *mapping, Oid userid)
{
	return htable_session_acquire(mapping->serverid, userid);
}

static bool
server_source_open(HtableSource *source, HtableRequest *request)
{
	const HtableScanDesc *desc = source->desc;
	HtableRequest measured;
	rc_read    *read = &measured.read;
	double		row_bytes;

	if (request->read.nranges < RC_MIN_KEYS_TO_SCAN)
		return htable_fetch_source_open(source, request);
	measured = *request;
	row_bytes = htable_measure_key_list(desc->connection, desc->mapping, read);
	if (row_bytes * (double) read->nranges > HTABLE_SHORT_READ_BYTES && desc->decoder->target == NULL)
		read->cache_blocks = desc->mapping->options->cache_blocks;
	htable_fetch_source_open(source, &measured);
	/* A stage may open this source for any number of batches in one memory context. */
	if (read->key_distances != NULL && !request->names_families)
		pfree(unconstify(float *, read->key_distances));
	return true;
}

static int
scanner_fd_to_wait_for(HtableSource *source)
{
	const HtableFetch *fetch = &((HtableFetchSource *) source)->fetch;
	int			fd;
	rc_error	err;

	if (rc_scanner_watch(fetch->scanner, &fd, &err) != RC_OK)
		htable_raise(fetch->connection, fetch->table_name, &err);
	return fd;
}

/* Returns the column families of the table, or NULL if the master does not describe them in time. */
static const HtableFamilies *
fetch_column_families(const HtableScanDesc *desc)
{
	Oid			user = compat_scan_user(desc->node);
	const HtableFamilies *families = NULL;
	HtableConnection *connection;
	rc_error	err;

	if (!htable_session_can_connect(desc->mapping->serverid, user))
		return NULL;
	connection = htable_session_acquire(desc->mapping->serverid, user);
	htable_session_own(connection);
	families = htable_families_learn(connection, desc->mapping->table_name, DESCRIBE_TABLE_TIMEOUT_MS, &err);
	htable_session_release_owned(connection);
	return families;
}

/* Adds to EXPLAIN the filtered columns that are in MOB families, where filters can test only short values. */
static void
explain_filtered_mob_columns(const HtableScanDesc *desc, ExplainState *es)
{
	List	   *conds = desc->plan.cell_conds;
	const HtableFamilies *families;
	StringInfoData out;

	if (conds == NIL || desc->mapping->options->shape != HTABLE_SHAPE_ROW)
		return;
	families = fetch_column_families(desc);
	if (families == NULL)
		return;
	initStringInfo(&out);
	foreach_ptr(const HtableColumn, column, htable_filterplan_mob_columns(conds, desc->mapping, families, NIL))
		htable_append_column(&out, column->family, column->qualifier);
	if (out.len > 0)
		ExplainPropertyText("MOB Recheck", out.data, es);
}

static void
explain_region_server_scan(HtableSource *source, HtableExplainSection part, const HtableCounters *counters,
						   ExplainState *es)
{
	HtableConnection *connection = source->desc->connection;
	char	   *security;

	if (part == HTABLE_EXPLAIN_QUALS)
		explain_filtered_mob_columns(source->desc, es);
	/* The connection's security can be shown only if the scan has run. */
	if (part == HTABLE_EXPLAIN_CONNECTION && connection != NULL &&
		(security = htable_describe_connection_security(htable_session_options(connection),
														htable_session_client(connection))) != NULL)
		ExplainPropertyText("HBase Security", security, es);
	if (part == HTABLE_EXPLAIN_QUALS && es->analyze)
		ExplainPropertyUInteger("HBase Rows Examined", NULL, counters->stats.examined, es);
	if (part != HTABLE_EXPLAIN_COUNTERS)
		return;
	if (counters->stats.filtered_ranges > 0)
		ExplainPropertyUInteger("HBase Filtered Ranges", NULL, counters->stats.filtered_ranges, es);
	ExplainPropertyUInteger("HBase Regions", NULL, counters->stats.regions, es);
	ExplainPropertyUInteger("HBase RPCs", NULL, counters->stats.rpcs, es);
	ExplainPropertyUInteger("HBase Rows", NULL, counters->stats.rows, es);
	ExplainPropertyUInteger("HBase Bytes", NULL, counters->stats.bytes, es);
	ExplainPropertyUInteger("HBase Retries", NULL, counters->stats.retries, es);
}

const HtableSourceMethods htable_server_source = {
	.scan = {
		sizeof(HtableFetchSource),.open = server_source_open,.next = htable_fetch_source_next,
		.close = htable_fetch_source_close,.count = htable_fetch_source_count,.explain = explain_region_server_scan,
		.prefetch = htable_fetch_source_prefetch,.watch = scanner_fd_to_wait_for
	},
	.connect = connect_to_region_servers
};
