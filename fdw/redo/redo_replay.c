/*
 * redo_replay.c
 *		Lets a statement wait for the committed transactions whose rows it needs, or send these rows itself.
 *
 * Local rows become visible before HBase's.  So a statement waits for a session that is still sending, if that has also
 * changed local tables.  Otherwise a worker could find a local job, and miss its order.  Writers need no such wait,
 * since the sending session keeps its row and table locks.
 */
#include "redo.h"

#include "access/genam.h"
#include "access/htup_details.h"
#include "access/parallel.h"
#include "access/table.h"
#include "access/xact.h"
#include "access/xlogrecovery.h"
#include "catalog/pg_database.h"
#include "miscadmin.h"
#include "storage/procarray.h"
#include "utils/inval.h"
#include "utils/syscache.h"

/* How long a standby waits for the primary to send an entry, and how often it looks.  The primary may be gone. */
#define STANDBY_PATIENCE_MS	10000
#define STANDBY_POLL_MS		5

/* Age from which a standby also waits for an entry without local changes, since its session may have given up. */
#define STANDBY_OVERDUE_MS	1000

/* Pause after a search that has missed a database. */
#define SEARCH_RETRY_MS		1000

PGDLLEXPORT void htable_redo_worker_main(Datum database);

/* The last table that HBase has refused in a replay that goes on. */
typedef struct ReplayFailure
{
	StringInfo	table_name;		/* Empty if there is none. */
	Oid			server;
	rc_error	error;
} ReplayFailure;

/* This session has made sure that all unsent entries have slots. */
static bool has_searched = false;

/* ---- replay ---- */

/* Returns the role's connection if its options name the item's cluster and HBase user, or if they need not. */
static HtableConnection *
connect_for_item(const rc_journal_item *item, Oid role, bool any_options)
{
	HtableConnection *connection;

	if (!SearchSysCacheExists1(FOREIGNSERVEROID, ObjectIdGetDatum(item->server)) ||
		!SearchSysCacheExists1(AUTHOID, ObjectIdGetDatum(role)) || !htable_session_can_connect(item->server, role))
		return NULL;
	connection = htable_session_hold(htable_session_acquire(item->server, role));
	return any_options || (htable_journal_cluster_checksum(connection) == item->cluster &&
						   rc_bytes_equal(htable_text_bytes(htable_session_user(connection)), item->replaced)) ?
		connection : NULL;
}

/* With as_caller, a table that fails is recorded in *failed, so that the others still get their rows. */
static void
replay_piece(const HtableRedoEntry *entry, rc_bytes items, bool as_caller, ReplayFailure *failed)
{
	rc_journal_item item;

	do
	{
		char	   *table_name;
		HtableConnection *connection;
		HtableRedoSender *sender;

		if (!rc_journal_next_item(&items, &item))
			ereport(ERROR, (errcode(ERRCODE_DATA_CORRUPTED), errmsg("a row of htable_redo is missing or damaged")));
		table_name = pnstrdup((const char *) item.table.data, item.table.len);
		if ((connection = connect_for_item(&item, item.user, false)) == NULL &&
			(connection = connect_for_item(&item, GetUserId(), as_caller)) == NULL)
			ereport(ERROR,
					(errcode(ERRCODE_OBJECT_NOT_IN_PREREQUISITE_STATE),
					 errmsg("cannot reach HBase table \"%s\" as the commit did", htable_host_text(table_name)),
					 errdetail("Its role, user mapping or foreign server is gone, "
							   "or their options name another cluster or HBase user.")));
		sender = htable_redo_sender(&entry->head);
		if (strcmp(table_name, failed->table_name->data) == 0 ||
			htable_redo_send(sender, connection, table_name, &item))
			continue;
		CHECK_FOR_INTERRUPTS();
		if (!as_caller)
			htable_raise(connection, table_name, &sender->error);
		*failed = (ReplayFailure) {failed->table_name, item.server, sender->error};
		resetStringInfo(failed->table_name);
		appendStringInfoString(failed->table_name, table_name);
	} while (items.len > 0);
}

static void
replay_error_context(void *arg)
{
	long long	id = *(int64 *) arg;

	errcontext("finishing commit %lld, which a crash has interrupted or HBase has delayed", id);
	if (geterrcode() != ERRCODE_QUERY_CANCELED && geterrcode() != ERRCODE_LOCK_NOT_AVAILABLE)
		errhint("Each statement tries again. A superuser can run htable_commit_finish(%lld), "
				"or give up the missing rows with htable_commit_forget(%lld).", id, id);
}

/* The session that committed may have given up waiting for a synchronous standby.  Its setting counts. */
static void
wait_for_standby(void)
{
	int			level = NewGUCNestLevel();

	set_config_option("synchronous_commit", "on", PGC_USERSET, PGC_S_SESSION, GUC_ACTION_SAVE, true, 0, false);
	htable_wal_flush();
	AtEOXact_GUC(true, level);
}

/* Sends or gives up the rest of an entry.  Returns false if nothing was left. */
static bool
end_entry(int64 id, bool sends, bool as_caller)
{
	ErrorContextCallback context = {error_context_stack, replay_error_context, &id};
	Relation	table = htable_redo_open(AccessShareLock);
	const HtableRedoEntry *entry;
	ReplayFailure failed = {makeStringInfo()};
	MemoryContext caller;
	int			unsent;

	error_context_stack = &context;
	(void) htable_redo_lock(id, true);
	entry = htable_redo_find(table, id);
	unsent = entry != NULL ? entry->head.unsent : 0;
	if (sends && unsent > 0 && entry->head.awaits_standby)
		wait_for_standby();
	caller = MemoryContextSwitchTo(AllocSetContextCreate(CurrentMemoryContext, "htable_fdw replay",
														 ALLOCSET_DEFAULT_SIZES));
	for (int left = unsent; left > 0; left--)
	{
		rc_bytes	items = htable_redo_read_piece(table, entry, entry->head.piece + 1 - left);

		/* Another process of a parallel query may have finished the entry, which can then be deleted. */
		if (IsInParallelMode() && !htable_redo_is_unsent(id))
			break;
		if (sends)
			replay_piece(entry, items, as_caller, &failed);
		if (failed.table_name->len == 0)
			htable_redo_mark(htable_redo_prepare_mark(table, entry), left - 1);
		MemoryContextReset(CurrentMemoryContext);
	}
	MemoryContextDelete(MemoryContextSwitchTo(caller));
	if (failed.table_name->len > 0)
		htable_host_raise(&failed.error, GetForeignServer(failed.server)->servername, failed.table_name->data);
	error_context_stack = context.previous;
	if (htable_redo_shared() != NULL && (entry == NULL || htable_redo_obstacle(&entry->head) == NULL))
		htable_redo_free_slot(id);
	htable_redo_unlock(id);
	if (table != NULL)
		table_close(table, AccessShareLock);
	return unsent > 0;
}

void
htable_redo_replay(int64 id, bool as_caller)
{
	if (end_entry(id, true, as_caller))
		ereport(LOG_SERVER_ONLY,
				(errmsg("incomplete commit %lld was finished %s", (long long) id,
						as_caller ? "by a superuser" : "automatically"), errhidestmt(true)));
}

bool
htable_redo_forget(int64 id)
{
	bool		was_unsent = end_entry(id, false, false);

	htable_wal_flush_locally();
	return was_unsent;
}

/* ---- after a start or promotion ---- */

static bool
is_searched(Oid database)
{
	return htable_redo_shared()->searched[database % HTABLE_REDO_DATABASES] == database;
}

/* An entry that is sent meanwhile gets a needless slot, which the first replay frees. */
static void
search_own_database(void)
{
	HtableRedoShared *shared = htable_redo_shared();
	ListCell   *lc;

	foreach(lc, htable_redo_unsent(&(int64) {0}))
	{
		const HtableRedoEntry *entry = lfirst(lc);

		if (htable_redo_obstacle(&entry->head) != NULL || htable_redo_find_slot(entry->head.id) != NULL)
			continue;
		(void) htable_redo_claim_slot(entry->head.id, &entry->keys, true, true);
		ereport(LOG_SERVER_ONLY,
				(errmsg("commit %lld in database %u is incomplete", (long long) entry->head.id, MyDatabaseId),
				 errdetail("The next statement that uses its rows will finish it."), errhidestmt(true)));
	}
	shared->searched[MyDatabaseId % HTABLE_REDO_DATABASES] = MyDatabaseId;
}

void
htable_redo_worker_main(Datum database)
{
	int64		id = htable_finisher_begin(database);

	if (id != 0)
		htable_redo_replay(id, false);
	else
		search_own_database();
	CommitTransactionCommand();
}

/* Tries twice, since DROP DATABASE may end the first worker.  Returns false if the search has to be repeated. */
static bool
search_database(const FormData_pg_database *database)
{
	for (int tries = 0; tries < 2; tries++)
	{
		if (!htable_run_finisher("htable_redo_worker_main", database->oid, 0))
			return false;
		AcceptInvalidationMessages();
		if (is_searched(database->oid) || !SearchSysCacheExists1(DATABASEOID, ObjectIdGetDatum(database->oid)))
			return true;
	}
	ereport(WARNING,
			(errmsg("could not search database \"%s\" for incomplete commits", NameStr(database->datname)),
			 errdetail("HBase tables that it writes may lack rows. The server log has the error.")));
	return false;
}

/* Other databases may write the same HBase tables.  Returns whether all have been searched. */
static bool
search_other_databases(void)
{
	Relation	databases = table_open(DatabaseRelationId, AccessShareLock);
	SysScanDesc scan = systable_beginscan(databases, InvalidOid, false, NULL, 0, NULL);
	bool		has_all = true;
	HeapTuple	tuple;

	while ((tuple = systable_getnext(scan)) != NULL)
	{
		Form_pg_database database = (Form_pg_database) GETSTRUCT(tuple);

		if (database->datallowconn && !database->datistemplate && database->datconnlimit >= -1 &&
			!is_searched(database->oid))
			has_all &= search_database(database);
	}
	systable_endscan(scan);
	table_close(databases, AccessShareLock);
	return has_all;
}

static void
search_databases(HtableRedoShared *shared)
{
	static int64 retries_at = 0;

	if (htable_instant_now() < retries_at)
		return;
	if (!is_searched(MyDatabaseId) || !shared->all_searched)
	{
		(void) htable_redo_lock(HTABLE_REDO_SEARCH_LOCK, true);
		if (!is_searched(MyDatabaseId))
			search_own_database();
		shared->all_searched = shared->all_searched || search_other_databases();
		htable_redo_unlock(HTABLE_REDO_SEARCH_LOCK);
	}
	pg_read_barrier();
	has_searched = shared->all_searched || !IsUnderPostmaster;
	retries_at = htable_instant_now() + SEARCH_RETRY_MS;
}

/* ---- before a statement uses rows ---- */

/* Warns once in each statement. */
static void
warn_of_missing_rows(const rc_read *read, int64 id)
{
	static TimestampTz warned_in = 0;

	if (warned_in != GetCurrentStatementStartTimestamp())
		ereport(WARNING,
				(errmsg("HBase table \"%s\" may lack rows of incomplete commit %lld",
						htable_host_text(pnstrdup((const char *) read->table.data, read->table.len)), (long long) id),
				 errdetail("A session that may not change HBase does not finish it.")));
	warned_in = GetCurrentStatementStartTimestamp();
}

/* A standby has no slots, and learns from the WAL that an entry has been sent. */
static void
wait_for_primary(const rc_read *read)
{
	static XLogRecPtr all_sent_at = InvalidXLogRecPtr;
	static int64 from = 0;
	static int64 given_up = 0;
	XLogRecPtr	replayed = GetXLogReplayRecPtr(NULL);
	MemoryContext caller;
	List	   *entries;
	ListCell   *lc;

	if (GetCurrentReplayRecPtr(NULL) == all_sent_at)
		return;
	caller = MemoryContextSwitchTo(AllocSetContextCreate(CurrentMemoryContext, "htable_fdw unsent commits",
														 ALLOCSET_DEFAULT_SIZES));
	if ((entries = htable_redo_unsent(&from)) == NIL)
		all_sent_at = replayed;
	foreach(lc, entries)
	{
		const HtableRedoEntry *entry = lfirst(lc);
		const HtableRedoHead *head = &entry->head;
		int64		until = htable_instant_now() + STANDBY_PATIENCE_MS;

		if (htable_redo_obstacle(head) != NULL || !htable_redo_keys_overlap(&entry->keys, read) ||
			(!head->has_local_changes && htable_instant_now() < head->time + STANDBY_OVERDUE_MS))
			continue;
		while (head->id > given_up && htable_instant_now() < until &&
			   RecoveryInProgress() && htable_redo_is_unsent(head->id))
			htable_host_sleep(STANDBY_POLL_MS);
		if (RecoveryInProgress() && htable_redo_is_unsent(head->id))
		{
			given_up = Max(given_up, head->id);
			warn_of_missing_rows(read, head->id);
		}
	}
	MemoryContextDelete(MemoryContextSwitchTo(caller));
}

static void
wait_or_replay(int64 id, Oid database, const rc_read *read)
{
	(void) htable_redo_lock(id, true);
	htable_redo_unlock(id);
	if (htable_redo_find_slot(id) == NULL)
		return;
	if (!SearchSysCacheExists1(DATABASEOID, ObjectIdGetDatum(database)))
		htable_redo_free_slot(id);
	else if (htable_is_read_only())
		warn_of_missing_rows(read, id);
	else if (database == MyDatabaseId)
		htable_redo_replay(id, false);
	else
	{
		bool		has_run = htable_run_finisher("htable_redo_worker_main", database, id);

		if (htable_redo_find_slot(id) != NULL)
			htable_raise_finisher_failure(database, id, has_run);
	}
}

static void
await_commits(const rc_read *read, bool awaits_all)
{
	HtableRedoShared *shared;

	if (unlikely(!has_searched) && RecoveryInProgress())
		wait_for_primary(read);
	if (RecoveryInProgress() || (shared = htable_redo_shared()) == NULL)
		return;
	if (unlikely(!has_searched))
		search_databases(shared);
	for (uint32 i = 0; i < pg_atomic_read_u32(&shared->nslots); i++)
	{
		HtableRedoSlot *slot = &shared->slots[i];
		int64		id = pg_atomic_read_u64(&slot->id);

		pg_read_barrier();
		if (id >= FirstNormalTransactionId && (slot->is_abandoned || slot->has_local_changes || awaits_all) &&
			htable_redo_keys_overlap(&slot->keys, read) &&
			(slot->is_abandoned || !TransactionIdIsInProgress((TransactionId) id)))
			wait_or_replay(id, slot->database, read);
	}
}

void
htable_redo_before_read(const rc_read *read)
{
	/* The workers of mirrors find a COMMIT's keys in their outbox, which is a local table. */
	await_commits(read, MyBackendType == B_BG_WORKER && !IsParallelWorker());
}

void
htable_redo_before_write(const char *table_name, rc_bytes key)
{
	await_commits(&(rc_read) {
		.table = htable_text_bytes(table_name),.ranges = &(rc_range) {key, key, true, true},.nranges = 1
	}, key.len == 0);
}
