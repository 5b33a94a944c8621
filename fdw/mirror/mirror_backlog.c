/*
 * mirror_backlog.c
 *		Lets the follower track, per HBase table, the changes that HBase has not shipped yet.
 */
#include "mirror_peer.h"

/* Timeout for the master's answer, which reports on every region of the cluster. */
#define BACKLOG_REQUEST_TIMEOUT_MS	5000

/* Number of WAL files retained by one region server that causes a warning: 2.5 GB with HBase's defaults. */
#define WAL_FILES_WARN_THRESHOLD	20

typedef struct WatchedTable
{
	char	   *table_name;
	rc_backlog_watch *watch;
	HtableUnshippedBacklog unshipped;	/* the backlog as last published in shared memory */
} WatchedTable;

static List *watched = NIL;		/* List of WatchedTable, all in TopMemoryContext */

static WatchedTable *
find_or_add_watched_table(const HtableMirror *mirror)
{
	MemoryContext caller;
	WatchedTable *table;

	foreach_ptr(WatchedTable, known, watched)
		if (strcmp(known->table_name, mirror->table_name) == 0)
			return known;
	caller = MemoryContextSwitchTo(TopMemoryContext);
	table = palloc0(sizeof(WatchedTable));
	table->table_name = pstrdup(mirror->table_name);
	table->watch = rc_backlog_watch_create(&rc_host_standalone, mirror->peer, mirror->table_name);
	htable_codec_check_memory(table->watch != NULL ? RC_OK : RC_NO_MEMORY);
	watched = lappend(watched, table);
	MemoryContextSwitchTo(caller);
	return table;
}

static bool
any_mirror_has_table(const List *mirrors, const char *table_name)
{
	foreach_ptr(HtableMirror, mirror, mirrors)
		if (strcmp(mirror->table_name, table_name) == 0)
			return true;
	return false;
}

void
htable_backlog_set_watched_tables(List *mirrors, List *findings)
{
	ListCell   *lc;

	foreach(lc, watched)
	{
		WatchedTable *table = lfirst(lc);

		if (any_mirror_has_table(mirrors, table->table_name))
			continue;
		rc_backlog_watch_free(table->watch);
		pfree(table->table_name);
		pfree(table);
		watched = foreach_delete_current(watched, lc);
	}
	foreach_ptr(HtablePeerCheckResult, result, findings)
		rc_backlog_watch_set_all_families(
			find_or_add_watched_table(result->mirror)->watch,
			result->all_families);
}

static rc_status
request_backlog_from_master(rc_admin *admin, rc_bytes name, void *watches, rc_error *err)
{
	return rc_admin_watch_backlog(admin, watches, list_length(watched), err);
}

/*
 * Publishes a table's unshipped changes in shared memory.  A disabled replication peer reads no WAL, so its backlog is
 * never lowered.
 */
static void
publish_backlog(WatchedTable *table, const rc_backlog *backlog)
{
	HtableUnshippedBacklog now = {
		backlog->cause, TimestampTzPlusMilliseconds(GetCurrentTimestamp(), -backlog->age),
		(int64) Min(backlog->rows, PG_INT32_MAX)
	};

	if (table->unshipped.cause != RC_BACKLOG_NONE && htable_mirror_problem_get(HTABLE_TROUBLE_DISABLED) != NULL)
		table->unshipped.rows = Max(table->unshipped.rows, now.rows);
	else
		table->unshipped = now;
	htable_schedule_set_table_backlog(table->table_name, table->unshipped);
}

/* Returns a warning if the oldest unsent change (`age`, in ms) is too old or too many WAL files are kept. */
static char *
wal_retention_warning(const HtableMirror *mirror, int64 age, uint64 logs)
{
	rc_server_name address = htable_mirror_address();

	if (age / 1000 < htable_mirror_warn_after && logs < WAL_FILES_WARN_THRESHOLD)
		return NULL;
	return psprintf("HBase keeps its logs: a region server has changes of " INT64_FORMAT
					" s ago still to send (log files: " UINT64_FORMAT
					"). Check that it reaches %s:%u, and that PostgreSQL reaches ZooKeeper. "
					"In HBase's shell remove_peer '%s' frees them.",
					age / 1000, logs, address.host, address.port, mirror->peer);
}

void
htable_backlog_poll(List *mirrors, Oid role)
{
	const HtableMirror *first = linitial(mirrors);
	HtableConnection *connection = htable_session_hold(htable_session_acquire(first->serverid, role));
	rc_backlog_watch **watches;
	int64		unsent_age = 0;
	uint64		logs = 0;
	rc_error	err;

	foreach_ptr(const HtableMirror, mirror, mirrors)
		find_or_add_watched_table(mirror);
	watches = palloc(sizeof(rc_backlog_watch *) * list_length(watched));
	foreach_ptr(WatchedTable, table, watched)
		watches[foreach_current_index(table)] = table->watch;
	if (htable_master_ask(connection, request_backlog_from_master, NULL, BACKLOG_REQUEST_TIMEOUT_MS,
						  watches, &err) != RC_OK)
		htable_raise(connection, "", &err);
	foreach_ptr(WatchedTable, table, watched)
	{
		rc_backlog	backlog = rc_backlog_watch_result(table->watch);

		publish_backlog(table, &backlog);
		logs = Max(logs, backlog.logs);
		unsent_age = Max(unsent_age, backlog.unsent_age);
	}
	htable_mirror_problem_set(HTABLE_TROUBLE_BACKLOG, wal_retention_warning(first, unsent_age, logs));
}
