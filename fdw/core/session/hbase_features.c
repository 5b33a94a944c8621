/*
 * hbase_features.c
 *		Finds out how the servers of HBase releases differ, and tells the user what older ones lack.
 *
 * regionclient's connections cache the capabilities.  The answers that ordinary queries need are also shared between
 * sessions, each of which would otherwise ask for them.
 */
#include "shared.h"

#include "miscadmin.h"

/* How long raw reads are trusted to omit expired cells: less than the restarts of a master and a region server take. */
#define OMITS_EXPIRED_CELLS_TTL_MS	10000

/* How long servers are trusted to have the comparator for positions.  A server that lacks it raises an error. */
#define COMPARES_POSITIONS_TTL_MS	600000

/* How long a negative answer, or the lack of one, is used.  It is never wrong, and only costs reads. */
#define NEGATIVE_ANSWER_TTL_MS		60000

/* Time limit for the master to tell its release. */
#define RELEASE_TIMEOUT_MS			1000

/* Number of answers that are shared: four for each cluster that shared_cluster.c remembers. */
#define SHARED_ANSWERS				256

bool *
htable_servers_can(HtableConnection *connection, const char *table_name, rc_capability capability, const rc_bytes *keys,
				   int n)
{
	rc_bytes	table = {(const uint8_t *) table_name, strlen(table_name)};
	bool	   *present = palloc_extended(sizeof(bool) * Max(n, 1), MCXT_ALLOC_HUGE);
	rc_capability_query *query;
	rc_error	err;

	if (n == 0)
		return present;
	htable_session_set_deadline(connection);
	if (rc_capability_query_open(htable_session_client(connection), table, capability, keys, present,
								 n, &query, &err) != RC_OK)
		htable_raise(connection, table_name, &err);
	PG_TRY();
	{
		int64		patience = 0;
		rc_status	status;

		while ((status = rc_capability_query_run(query, &err)) == RC_INTERRUPTED)
			htable_host_check_interrupts(&patience);
		if (status != RC_OK)
			htable_raise(connection, table_name, &err);
	}
	PG_FINALLY();
	{
		rc_capability_query_close(query);
	}
	PG_END_TRY();
	return present;
}

/* Returns the start key of each range.  A range without a lower bound begins with the smallest possible row key. */
static rc_bytes *
start_keys_of_ranges(const rc_range *ranges, size_t n)
{
	rc_bytes   *keys = palloc_extended(sizeof(rc_bytes) * Max(n, 1), MCXT_ALLOC_HUGE);

	for (size_t i = 0; i < Max(n, 1); i++)
	{
		if (i < n && ranges[i].start.len > 0)
			keys[i] = ranges[i].start;
		else
			keys[i] = (rc_bytes) {(const uint8_t *) "", 1};
	}
	return keys;
}

bool
htable_servers_filter_correctly(HtableConnection *connection, const char *table_name, const rc_read *read)
{
	int			n = Max((int) read->nranges, 1);

	return memchr(htable_servers_can(connection, table_name, RC_CAN_FILTER_CONDITIONS,
									 start_keys_of_ranges(read->ranges, read->nranges), n), false, n) == NULL;
}

/*
 * With a filter, HBase 2.0, 2.1 and early 2.2 end each column of a raw read after as many versions
 * as the family keeps (ScanQueryMatcher.getTrackers).  No probe tells those releases from the later 2.2.
 */
void
htable_releases_fit_read(HtableConnection *connection, const char *table_name, rc_read *read)
{
	bool		reads_raw_versions = read->raw && read->max_versions != 1;
	bool		has_filter = read->filter.len != 0 || (read->filter_ranges && read->nranges != 1);

	if (!reads_raw_versions || !has_filter || htable_servers_filter_correctly(connection, table_name, read))
		return;
	read->filter = (rc_bytes) {NULL, 0};
	read->filter_ranges = false;
}

/* ---- answers for a whole cluster ---- */

typedef struct ClusterAnswerEntry
{
	char	   *question;		/* Must be the first field, for htable_cache_enter. */
	HtableClusterAnswer answer;
} ClusterAnswerEntry;

bool
htable_answer_for_cluster(HtableConnection *connection, const char *question, int yes_ttl_ms, HtableClusterQuestion ask,
						  const void *arg)
{
	static HtableShared shared = {"htable_fdw_features_2", SHARED_ANSWERS, sizeof(HtableClusterAnswer)};
	ClusterAnswerEntry *entry = htable_cache_enter(connection, HTABLE_CACHE_FEATURES, question, sizeof(*entry));
	HtableClusterAnswer *answer = &entry->answer;
	uint64		cluster;
	char	   *key = NULL;

	if (htable_session_now(connection) < answer->until)
		return answer->is_yes;
	cluster = htable_host_cluster_number(htable_session_host(connection));
	if (cluster != 0 && htable_shared_attach(&shared))
	{
		key = psprintf(UINT64_FORMAT " %s", cluster, question);
		(void) htable_shared_look(&shared, key, 0, answer, &(uint64) {0});
	}
	if (htable_session_now(connection) < answer->until)
		return answer->is_yes;
	answer->is_yes = ask(connection, arg, answer);
	answer->until = htable_session_now(connection) + (answer->is_yes ? yes_ttl_ms : NEGATIVE_ANSWER_TTL_MS);
	if (key != NULL)
		htable_shared_publish(&shared, key, answer, sizeof(*answer), &(uint64) {0});
	return answer->is_yes;
}

static rc_status
ask_if_expired_cells_are_omitted(rc_admin *admin, rc_bytes name, void *omits, rc_error *err)
{
	return rc_admin_can(admin, RC_CAN_OMIT_EXPIRED_CELLS, omits, err);
}

static bool
master_omits_expired_cells(HtableConnection *connection, const void *unused, const HtableClusterAnswer *last)
{
	bool		omits = false;

	return htable_master_ask(connection, ask_if_expired_cells_are_omitted, NULL, RELEASE_TIMEOUT_MS, &omits,
							 &(rc_error) {0}) == RC_OK && omits;
}

/* Region servers do not tell their release, and no read shows the difference.  An upgrade begins with the master. */
bool
htable_raw_reads_omit_expired_cells(HtableConnection *connection)
{
	return htable_answer_for_cluster(connection, "raw reads", OMITS_EXPIRED_CELLS_TTL_MS, master_omits_expired_cells,
									 NULL);
}

static bool
server_of_read_is_new_enough(HtableConnection *connection, const void *arg, const HtableClusterAnswer *last)
{
	const rc_read *read = arg;

	return htable_servers_filter_correctly(connection, (const char *) read->table.data, read);
}

bool
htable_cluster_compares_positions(HtableConnection *connection, const char *table_name, rc_bytes key)
{
	rc_read		read = {.table = htable_text_bytes(table_name),.ranges = &(rc_range) {.start = key},.nranges = 1};

	return htable_answer_for_cluster(connection, "positions", COMPARES_POSITIONS_TTL_MS, server_of_read_is_new_enough,
									 &read);
}

/* ---- the report ---- */

static void
notice_regions_on_old_servers(HtableConnection *connection, const char *table_name, rc_capability capability,
							  const rc_bytes *keys, int n, const char *effect)
{
	const bool *present = htable_servers_can(connection, table_name, capability, keys, n);
	int			lacking = 0;

	for (int i = 0; i < n; i++)
		lacking += !present[i];
	if (lacking > 0)
		ereport(NOTICE,
				(errmsg("HBase table \"%s\" has regions on servers before HBase %s (%d of %d checked)",
						htable_host_text(table_name),
						rc_capability_min_hbase_version(capability), lacking, n),
				 errdetail_internal("%s", effect)));
}

static rc_status
ask_if_snapshot_ttl_supported(rc_admin *admin, rc_bytes name, void *present, rc_error *err)
{
	return rc_admin_can(admin, RC_CAN_SNAPSHOT_TTL, present, err);
}

void
htable_releases_report(HtableConnection *connection, const char *table_name, const rc_range *ranges, int n)
{
	const rc_bytes *keys = start_keys_of_ranges(ranges, n);
	const char *effect_on_writes;
	bool		present;
	rc_error	ignored;

	if (htable_session_options(connection)->weak_write_check)
		effect_on_writes = "They test one cell for each write. By the option \"weak_write_check\", "
			"an UPDATE or DELETE that compares several cells or a NULL can overwrite concurrent changes.";
	else
		effect_on_writes = "They test one cell for each write. An UPDATE or DELETE that compares several cells "
			"or a NULL is refused, unless the server option \"weak_write_check\" is on.";
	notice_regions_on_old_servers(connection, table_name, RC_CAN_FILTER_CONDITIONS, keys, n, effect_on_writes);
	notice_regions_on_old_servers(connection, table_name, RC_CAN_BATCH_CONDITIONS, keys, n,
								  "Each row with a condition takes a call of its own, counters are read "
								  "before they are written, and COMMIT cannot write the rows of a region atomically.");
	/* Tables are read and written without the master, so the check does not wait long for it. */
	if (htable_master_ask(connection, ask_if_snapshot_ttl_supported, NULL,
						  htable_session_connect_timeout(connection), &present,
						  &ignored) == RC_OK && !present)
		ereport(NOTICE,
				(errmsg("the master is of a release before HBase %s",
						rc_capability_min_hbase_version(RC_CAN_SNAPSHOT_TTL)),
				 errdetail("A snapshot with a ttl is refused.")));
}
