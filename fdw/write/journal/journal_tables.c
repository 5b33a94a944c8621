/*
 * journal_tables.c
 *		Updates the incomplete commits before this server uses one of their tables.
 *
 * Once a row has been written again, HBase no longer shows whether an interrupted COMMIT had written it.  And once
 * a table has been emptied, its rows look as if that COMMIT's missing rows could still be written.
 */
#include "journal.h"
#include "fdw/xact/replay/replay.h"

#include <sys/stat.h>

#include "access/xact.h"
#include "access/xlog.h"
#include "miscadmin.h"
#include "utils/memutils.h"
#include "utils/syscache.h"

/* ---- tables that are used after a crash ---- */

/* An HBase table with rows in an incomplete commit whose outcomes are yet to be looked up. */
typedef struct TableAwaitingLookup
{
	int64		id;
	char		name[FLEXIBLE_ARRAY_MEMBER];
} TableAwaitingLookup;

/*
 * List of TableAwaitingLookup, in TopMemoryContext.  It is rebuilt when the journal directory's
 * modification time changes.
 */
static List *due_tables = NIL;
static struct timespec listed_at;

/* The server and role of a write that must first look up the outcomes of entry `id`. */
typedef struct OutcomeLookupRequest
{
	Oid			serverid;
	Oid			userid;
	int64		id;
} OutcomeLookupRequest;

/* Adds the tables of an incomplete commit to due_tables if its rows are yet to be looked up in HBase. */
static bool
add_tables_awaiting_lookup(void *write)
{
	const HtableIncompleteCommit *kept = htable_journal_read_entry(((OutcomeLookupRequest *) write)->id, false);
	rc_bytes	body;
	rc_journal_item item;

	MemoryContextSwitchTo(TopMemoryContext);
	if (kept == NULL || kept->entry.lookup != RC_JOURNAL_LOOKUP_DUE)
		return true;
	body = rc_journal_body(&kept->entry);
	for (rc_bytes last = {0}; rc_journal_next_item(&body, &item); last = item.table)
	{
		TableAwaitingLookup *due;

		if (rc_bytes_equal(item.table, last))
			continue;
		due = palloc0(sizeof(TableAwaitingLookup) + item.table.len + 1);
		due->id = kept->id;
		memcpy(due->name, item.table.data, item.table.len);
		due_tables = lappend(due_tables, due);
	}
	return true;
}

/*
 * Looks up the rows of an incomplete commit that may or may not have been written, and stores their outcomes.  The
 * commit's foreign server may be gone, or belong to another database, so the server of the statement that is about to
 * write is used instead.  A row that has been changed since keeps the outcome "unknown".
 */
static bool
look_up_and_store_outcomes(void *arg)
{
	const OutcomeLookupRequest *write = arg;
	HtableConnection *connection = htable_session_hold(htable_session_acquire(write->serverid, write->userid));
	uint32		cluster = htable_journal_cluster_checksum(connection);
	HtableIncompleteCommit *kept = htable_journal_read_entry(write->id, true);
	List	   *unknown = NIL;
	bool		has_all = true;

	if (kept == NULL || kept->is_finished || kept->entry.lookup != RC_JOURNAL_LOOKUP_DUE)
		return false;
	foreach_ptr(HtableJournalRow, row, htable_journal_parse_rows(kept))
	{
		rc_journal_item *item = &row->item;

		if (*row->progress != RC_JOURNAL_UNKNOWN || htable_journal_item_is_key_range(item))
			continue;
		if (item->cluster == cluster)
		{
			item->server = write->serverid;
			if (!SearchSysCacheExists1(AUTHOID, ObjectIdGetDatum(item->user)) ||
				!htable_session_can_connect(item->server, item->user))
				item->user = write->userid;
		}
		unknown = lappend(unknown, row);
	}
	htable_journal_look_up_outcomes(unknown, LOG_SERVER_ONLY);
	foreach_ptr(HtableJournalRow, row, unknown)
	{
		has_all &= row->outcome != RC_JOURNAL_UNKNOWN;
		if (row->outcome != RC_JOURNAL_SUPERSEDED)
			*row->progress = row->outcome;
	}
	kept->entry.lookup = has_all ? RC_JOURNAL_LOOKUP_DONE : RC_JOURNAL_LOOKUP_DUE;
	htable_journal_update_entry_file(kept);
	/* The rollback of the subtransaction releases the entry's lock. */
	return false;
}

/*
 * Runs a step, and lowers its errors to `elevel`, except for cancels and lock timeouts.  An unreadable journal must not
 * stop all writers.
 */
static void
run_logging_errors(bool (*step) (void *), OutcomeLookupRequest *write, int elevel)
{
	MemoryContext caller = MemoryContextSwitchTo(AllocSetContextCreate(CurrentMemoryContext, "htable_fdw journal entry",
																	   ALLOCSET_DEFAULT_SIZES));
	ErrorData  *error = htable_attempt(step, write, !IsInParallelMode());

	if (error != NULL && error->sqlerrcode != ERRCODE_QUERY_CANCELED && error->sqlerrcode != ERRCODE_LOCK_NOT_AVAILABLE)
		error->elevel = elevel;
	if (error != NULL)
		ThrowErrorData(error);
	MemoryContextDelete(MemoryContextSwitchTo(caller));
}

static void
list_tables_awaiting_lookup(void)
{
	struct stat directory = {0};
	int64	   *ids;

	if (stat(HTABLE_JOURNAL_DIRECTORY, &directory) == 0 &&
		(directory.st_mtim.tv_sec != listed_at.tv_sec || directory.st_mtim.tv_nsec != listed_at.tv_nsec))
	{
		list_free_deep(due_tables);
		due_tables = NIL;
		for (int n = htable_journal_list_incomplete(WARNING, &ids); n-- > 0;)
			run_logging_errors(add_tables_awaiting_lookup, &(OutcomeLookupRequest) {.id = ids[n]}, WARNING);
		listed_at = directory.st_mtim;
	}
}

void
htable_journal_before_write(Oid serverid, Oid userid, const char *table_name)
{
	OutcomeLookupRequest write = {serverid, userid};
	ListCell   *lc;

	list_tables_awaiting_lookup();
	foreach(lc, due_tables)
	{
		TableAwaitingLookup   *due = lfirst(lc);

		if (strcmp(due->name, table_name) != 0)
			continue;
		write.id = due->id;
		run_logging_errors(look_up_and_store_outcomes, &write, LOG_SERVER_ONLY);
		due_tables = foreach_delete_current(due_tables, lc);
		pfree(due);
	}
}

/* ---- emptied tables ---- */

static bool
item_uses_family(const rc_journal_item *item, rc_bytes family)
{
	rc_netrow	net;

	return family.len == 0 || htable_journal_item_is_key_range(item) ||
		!rc_netrow_unpack(&htable_arena, item->change, &net) || htable_change_uses_family(&net, family);
}

/*
 * Marks the entry's unwritten items in an emptied table as superseded; returns whether there were any.  `emptied`
 * names the cluster and the table.  An empty `family` stands for all families.
 */
static bool
supersede_items_of_emptied_table(const HtableIncompleteCommit *kept, const rc_journal_item *emptied, rc_bytes family)
{
	rc_bytes	body;
	rc_journal_item item;
	bool		found = false;

	if (kept == NULL)
		return false;
	body = rc_journal_body(&kept->entry);
	for (int i = 0; rc_journal_next_item(&body, &item); i++)
	{
		uint8	   *progress = &rc_journal_trailer(&kept->entry)[i];

		if (item.cluster == emptied->cluster && rc_bytes_equal(item.table, emptied->table) &&
			*progress < RC_JOURNAL_WRITTEN && item_uses_family(&item, family))
		{
			*progress = RC_JOURNAL_SUPERSEDED;
			found = true;
		}
	}
	return found;
}

/* Supersedes the items of an emptied table in all entries.  Returns the changed entries as they were before. */
static List *
supersede_in_all_entries(const rc_journal_item *emptied, rc_bytes family)
{
	int64	   *ids;
	int			n = htable_journal_list_incomplete(ERROR, &ids);
	List	   *originals = NIL;
	List	   *changed = NIL;

	for (int i = 0; i < n; i++)
	{
		HtableIncompleteCommit *kept = htable_journal_read_entry(ids[i], false);
		bool		concerned = supersede_items_of_emptied_table(kept, emptied, family);

		if (kept != NULL)
			pfree(kept->entry.data);
		if (!concerned || (kept = htable_journal_read_entry(ids[i], true)) == NULL)
			continue;
		originals = lappend(originals, kept);
		changed = lappend(changed, htable_journal_read_entry(ids[i], true));
	}
	foreach_ptr(HtableIncompleteCommit, kept, changed)
	{
		if (supersede_items_of_emptied_table(kept, emptied, family))
			htable_journal_update_entry_file(kept);
	}
	return originals;
}

/*
 * Runs a DDL change of an HBase table.  The rows of incomplete commits that it makes obsolete are marked first, since
 * HBase completes the change even if this session fails meanwhile.
 */
void
htable_table_change(HtableConnection *connection, const char *table_name, const HtableTableChange *change, void *what)
{
	rc_journal_item emptied = {
		.cluster = htable_journal_cluster_checksum(connection),.table = htable_text_bytes(table_name)
	};
	List	   *volatile originals = NIL;

	htable_raise_if_fenced(table_name, htable_why_table_is_fenced(htable_session_server(connection), table_name));
	if (change->removes_rows)
	{
		htable_journal_before_write(htable_session_server(connection), GetUserId(), table_name);
		htable_redo_before_write(table_name, (rc_bytes) {0});
		/* No crash may lose the record that an entry of htable_redo has been sent. */
		htable_wal_flush_locally();
	}
	htable_wal_flush();
	if (change->removes_rows)
		originals = supersede_in_all_entries(&emptied, change->family);
	PG_TRY();
	{
		htable_backup_log_change(connection, table_name, change, what);
	}
	PG_CATCH();
	{
		if (originals != NIL && !htable_session_transaction_has_written())
		{
			for (int i = 0; i < list_length(originals); i++)
				htable_journal_update_entry_file(list_nth(originals, i));
		}
		PG_RE_THROW();
	}
	PG_END_TRY();
}
