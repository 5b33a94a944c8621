/*
 * mirror_backlog.c
 *		The follower's watch of the changes that HBase has yet to ship, table by table.
 */
#include "mirror_peer.h"

/* ms that the master has to answer, with a report of every region of the cluster. */
#define MASTER_PATIENCE		5000

/* Log files that a region server may have in store without a warning: 2.5 GB by HBase's defaults. */
#define MANY_LOGS			20

typedef struct Watched
{
	char	   *table_name;
	rc_backlog_watch *watch;
	HtableUnshipped unshipped;	/* This was last told to the schedule. */
} Watched;

static List *watched = NIL;		/* It and its Watched are in TopMemoryContext. */

static Watched *
watch_table(const HtableMirror *mirror)
{
	MemoryContext caller;
	Watched    *table;
	ListCell   *lc;

	foreach(lc, watched)
		if (strcmp(((Watched *) lfirst(lc))->table_name, mirror->table_name) == 0)
			return lfirst(lc);
	caller = MemoryContextSwitchTo(TopMemoryContext);
	table = palloc0(sizeof(Watched));
	table->table_name = pstrdup(mirror->table_name);
	table->watch = rc_backlog_watch_create(&rc_host_standalone, mirror->peer, mirror->table_name);
	htable_codec_check_memory(table->watch != NULL ? RC_OK : RC_NO_MEMORY);
	watched = lappend(watched, table);
	MemoryContextSwitchTo(caller);
	return table;
}

static bool
has_table(const List *mirrors, const char *table_name)
{
	ListCell   *lc;

	foreach(lc, mirrors)
		if (strcmp(((HtableMirror *) lfirst(lc))->table_name, table_name) == 0)
			return true;
	return false;
}

void
htable_backlog_watch(List *mirrors, List *findings)
{
	ListCell   *lc;

	foreach(lc, watched)
	{
		Watched    *table = lfirst(lc);

		if (has_table(mirrors, table->table_name))
			continue;
		rc_backlog_watch_free(table->watch);
		pfree(table->table_name);
		pfree(table);
		watched = foreach_delete_current(watched, lc);
	}
	foreach(lc, findings)
		rc_backlog_watch_expect_all(watch_table(((HtableFinding *) lfirst(lc))->mirror)->watch, ((HtableFinding *) lfirst(lc))->all_families);
}

static rc_status
ask_master(rc_admin *admin, rc_bytes name, void *watches, rc_error *err)
{
	return rc_admin_watch_backlog(admin, watches, list_length(watched), err);
}

/* A disabled peer reads nothing, so what was unread stays so. */
static void
publish(Watched *table, const rc_backlog *backlog)
{
	HtableUnshipped now = {backlog->cause, TimestampTzPlusMilliseconds(GetCurrentTimestamp(), -backlog->age), (int64) Min(backlog->rows, PG_INT32_MAX)};

	if (table->unshipped.cause != RC_BACKLOG_NONE && htable_trouble_get(HTABLE_TROUBLE_DISABLED) != NULL)
		table->unshipped.rows = Max(table->unshipped.rows, now.rows);
	else
		table->unshipped = now;
	htable_schedule_set_unshipped(table->table_name, table->unshipped);
}

static char *
warn_of_logs(const HtableMirror *mirror, int64 age, uint64 logs)
{
	rc_server_name address = htable_mirror_address();

	if (age / 1000 < htable_mirror_warn_after && logs < MANY_LOGS)
		return NULL;
	return psprintf("HBase keeps its logs: a region server has changes of " INT64_FORMAT " s ago still to send (log files: " UINT64_FORMAT
					"). Check that it reaches %s:%u. In HBase's shell remove_peer '%s' frees them.",
					age / 1000, logs, address.host, address.port, mirror->peer);
}

void
htable_backlog_look(List *mirrors, Oid role)
{
	const HtableMirror *first = linitial(mirrors);
	HtableConnection *connection = htable_session_hold(htable_session_acquire(first->serverid, role));
	rc_backlog_watch **watches;
	int64		unsent_age = 0;
	uint64		logs = 0;
	rc_error	err;
	ListCell   *lc;

	foreach(lc, mirrors)
		watch_table(lfirst(lc));
	watches = palloc(sizeof(rc_backlog_watch *) * list_length(watched));
	foreach(lc, watched)
		watches[foreach_current_index(lc)] = ((Watched *) lfirst(lc))->watch;
	if (htable_master_ask(connection, ask_master, NULL, MASTER_PATIENCE, watches, &err) != RC_OK)
		htable_raise(connection, "", &err);
	foreach(lc, watched)
	{
		rc_backlog	backlog = rc_backlog_watch_result(((Watched *) lfirst(lc))->watch);

		publish(lfirst(lc), &backlog);
		logs = Max(logs, backlog.logs);
		unsent_age = Max(unsent_age, backlog.unsent_age);
	}
	htable_trouble_set(HTABLE_TROUBLE_BACKLOG, warn_of_logs(first, unsent_age, logs));
}
