/*
 * redo_replay.c
 *		Sends the rest of an entry whose own session has not, or gives it up.
 *
 * A table that fails does not keep the other tables from getting their rows.
 */
#include "replay.h"

#include "access/table.h"
#include "access/xact.h"
#include "miscadmin.h"
#include "utils/syscache.h"

PGDLLEXPORT void htable_redo_worker_main(Datum database);

/* Longest pause of the worker for each refused row, since region servers log every refusal. */
#define PAUSE_PER_REFUSED_ROW_MS	1000

/* Why rows of a table are not written. */
typedef struct TableFailure
{
	const char *table_name;
	const char *server_name;	/* NULL if the table cannot be reached with the commit's options. */
	rc_error	error;
} TableFailure;

/*
 * Returns the role's connection if it has the item's cluster and HBase user, or if it need not.  If the cluster cannot
 * be located, it returns the connection and sets *err.
 */
static HtableConnection *
connect_for_item(const rc_journal_item *item, Oid role, bool any_options, rc_error *err)
{
	HtableConnection *connection;
	const HtableCluster *cluster;

	if (!SearchSysCacheExists1(FOREIGNSERVEROID, ObjectIdGetDatum(item->server)) ||
		!SearchSysCacheExists1(AUTHOID, ObjectIdGetDatum(role)) || !htable_session_can_connect(item->server, role))
		return NULL;
	connection = htable_session_hold(htable_session_acquire_before_update(item->server, role));
	if (any_options)
		return connection;
	if (!rc_bytes_equal(htable_text_bytes(htable_session_user(connection)), item->replaced))
		return NULL;
	/* An entry of release 1.6 has no cluster ID. */
	if (item->newest_marker == 0)
		return htable_journal_cluster_checksum(connection) == item->cluster ? connection : NULL;
	if ((cluster = htable_try_identify_cluster(connection, htable_redo_worker_poll, err)) == NULL)
		return connection;
	err->status = RC_OK;
	return cluster->id == (uint64) item->newest_marker ? connection : NULL;
}

static bool
raise_table_failure(void *arg)
{
	const TableFailure *failure = arg;

	if (failure->server_name != NULL)
		htable_host_raise(&failure->error, failure->server_name, failure->table_name);
	ereport(ERROR,
			(errcode(ERRCODE_OBJECT_NOT_IN_PREREQUISITE_STATE),
			 errmsg("cannot reach HBase table \"%s\" as the commit did", htable_host_text(failure->table_name)),
			 errdetail("Its role, user mapping or foreign server is gone, "
					   "or they lead to another cluster or HBase user.")));
}

/* Returns the failure because of which an item is not tried.  After one, a statement tries only the table it needs. */
static TableFailure *
earlier_failure(const HtableRedoReplay *replay, rc_bytes table)
{
	foreach_ptr(TableFailure, failure, replay->unavailable)
	{
		if (rc_bytes_equal(table, htable_text_bytes(failure->table_name)) ||
			(replay->needed.len > 0 && !rc_bytes_equal(table, replay->needed)))
			return failure;
	}
	return NULL;
}

/* The callback's messages must not get the hint of replay_error_context, which is the innermost context. */
static void
call_after_item(const HtableRedoReplay *replay, HtableConnection *connection, const rc_journal_item *item,
				const HtableRedoSender *sender)
{
	ErrorContextCallback *context = error_context_stack;

	error_context_stack = context->previous;
	if (replay->after_item != NULL)
		replay->after_item(replay, connection, item, sender);
	error_context_stack = context;
}

/* Returns NULL if the item's rows are written.  A failure that concerns the whole table is kept in `context`. */
static TableFailure *
replay_item(HtableRedoReplay *replay, HtableRedoSender *sender, const rc_journal_item *item, MemoryContext context)
{
	TableFailure *failure = earlier_failure(replay, item->table);
	HtableConnection *connection;
	HtableRedoOutcome outcome = HTABLE_REDO_SENT;
	MemoryContext caller;
	char	   *table_name = pnstrdup((const char *) item->table.data, item->table.len);

	if (failure != NULL)
		return htable_redo_postpone(sender, item) ? failure : NULL;
	htable_fence_change(item->server, table_name);
	if ((connection = connect_for_item(item, item->user, false, &sender->error)) == NULL)
		connection = connect_for_item(item, GetUserId(), replay->as_caller, &sender->error);
	if (connection != NULL && sender->error.status == RC_OK)
	{
		outcome = htable_redo_send(sender, connection, table_name, item);
		call_after_item(replay, connection, item, sender);
	}
	else if (htable_redo_postpone(sender, item))
		outcome = connection != NULL ? HTABLE_REDO_STOPPED : HTABLE_REDO_REFUSED;
	if (outcome == HTABLE_REDO_SENT)
		return NULL;
	CHECK_FOR_INTERRUPTS();
	caller = MemoryContextSwitchTo(context);
	failure = palloc_object(TableFailure);
	*failure = (TableFailure) {
		pstrdup(table_name), connection != NULL ? pstrdup(htable_session_server_name(connection)) : NULL, sender->error
	};
	if (outcome == HTABLE_REDO_STOPPED)
		replay->unavailable = lappend(replay->unavailable, failure);
	MemoryContextSwitchTo(caller);
	return failure;
}

/* Returns the first failure, or rather one of the needed table; NULL if the entry is sent. */
static TableFailure *
replay_pieces(HtableRedoReplay *replay, Relation table, const HtableRedoEntry *entry, HtableRedoRest *rest)
{
	MemoryContext caller = MemoryContextSwitchTo(AllocSetContextCreate(CurrentMemoryContext, "htable_fdw replay",
																	   ALLOCSET_DEFAULT_SIZES));
	TableFailure *reported = NULL;

	for (int left = entry->head.unsent; left > 0; left--)
	{
		rc_bytes	items = htable_redo_read_piece(table, entry, entry->head.piece + 1 - left);

		/* Another process of a parallel query may have finished the entry. */
		if (IsInParallelMode() && !htable_redo_is_unsent(replay->id))
			break;
		do
		{
			HtableRedoSender *sender = htable_redo_sender(&entry->head, rest);
			TableFailure *failure;
			rc_journal_item item;

			if (!rc_journal_next_item(&items, &item))
				ereport(ERROR, (errcode(ERRCODE_DATA_CORRUPTED), errmsg("a row of htable_redo is missing or damaged")));
			sender->is_replay = true;
			failure = replay_item(replay, sender, &item, caller);
			if (reported == NULL || (failure != NULL && rc_bytes_equal(item.table, replay->needed)))
				reported = failure;
		} while (items.len > 0);
		if (reported == NULL && replay->is_last_pass)
			htable_redo_mark(htable_prepare_tuple_change(table, &entry->tid), left - 1, NULL);
		MemoryContextReset(CurrentMemoryContext);
	}
	MemoryContextDelete(MemoryContextSwitchTo(caller));
	return reported;
}

char *
htable_redo_error_text(const ErrorData *error)
{
	if (error->detail == NULL)
		return error->message;
	return psprintf("%s: %s", error->message, error->detail);
}

/* Sends the unsent pieces.  If rows remain, sets replay->error, and narrows the entry to them. */
static void
send_rest(HtableRedoReplay *replay, Relation table, const HtableRedoEntry *entry)
{
	HtableRedoRest rest = {&entry->keys};
	TableFailure *failure = replay_pieces(replay, table, entry, &rest);
	const HtableRedoKeys *keys = NULL;
	int64		now = htable_instant_now();
	int64		pause = Min(now - entry->head.time, rest.nrefused * PAUSE_PER_REFUSED_ROW_MS);

	/* Another process of a parallel query may still be sending by the old ranges. */
	if (!IsInParallelMode() && rest.nrows != 0)
		keys = htable_redo_rest_keys(&rest);
	if (failure == NULL)
		return;
	replay->error = htable_attempt(raise_table_failure, failure, false);
	if (keys != NULL)
		htable_redo_mark(htable_prepare_tuple_change(table, &entry->tid), entry->head.unsent, keys);
	htable_redo_record_failure(replay->id, replay->error->sqlerrcode, htable_redo_error_text(replay->error),
							   rest.nrefused == rest.nrows ? now + pause : 0, keys);
}

static void
replay_error_context(void *arg)
{
	long long	id = *(int64 *) arg;

	errcontext("finishing commit %lld, which a crash has interrupted or HBase has delayed", id);
	if (geterrcode() != ERRCODE_QUERY_CANCELED && geterrcode() != ERRCODE_LOCK_NOT_AVAILABLE)
		errhint("It is tried again automatically. A superuser can run htable_commit_finish(%lld), "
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
end_entry(HtableRedoReplay *replay, bool sends)
{
	ErrorContextCallback context = {error_context_stack, replay_error_context, &replay->id};
	Relation	table = htable_redo_open(AccessShareLock);
	const HtableRedoEntry *entry;
	bool		is_unsent;

	error_context_stack = &context;
	/* This wait has no limit, so it precedes the lock that htable_commit_forget needs. */
	if (sends && (entry = htable_redo_find(table, replay->id)) != NULL && entry->head.awaits_standby &&
		entry->head.unsent > 0)
		wait_for_standby();
	(void) htable_redo_lock(replay->id, true);
	htable_redo_worker_poll();
	if (sends)
		htable_refuse_if_read_only("the rest of an incomplete commit");
	entry = htable_redo_find(table, replay->id);
	is_unsent = entry != NULL && entry->head.unsent > 0;
	replay->error = NULL;
	replay->is_last_pass = false;
	if (is_unsent && replay->after_item != NULL)
	{
		(void) replay_pieces(replay, table, entry, &(HtableRedoRest) {&entry->keys});
		/* The last pass must reach the items that a table accepted before it failed. */
		replay->unavailable = NIL;
	}
	replay->is_last_pass = true;
	if (is_unsent && sends)
		send_rest(replay, table, entry);
	else if (is_unsent)
		htable_redo_mark(htable_prepare_tuple_change(table, &entry->tid), 0, NULL);
	error_context_stack = context.previous;
	if (replay->error == NULL && htable_redo_shared() != NULL &&
		(entry == NULL || htable_redo_obstacle(&entry->head) == NULL))
		htable_redo_free_slot(replay->id);
	htable_redo_unlock(replay->id);
	if (table != NULL)
		table_close(table, AccessShareLock);
	return is_unsent;
}

void
htable_redo_replay(HtableRedoReplay *replay)
{
	if (end_entry(replay, true) && replay->error == NULL)
		ereport(LOG_SERVER_ONLY,
				(errmsg("incomplete commit %lld was finished %s", (long long) replay->id,
						replay->as_caller ? "by a superuser" : "automatically"), errhidestmt(true)));
}

bool
htable_redo_forget(int64 id)
{
	bool		was_unsent = end_entry(&(HtableRedoReplay) {id}, false);

	htable_wal_flush_locally();
	return was_unsent;
}

/* Searches a database, or replays one entry, for a session of another database. */
void
htable_redo_worker_main(Datum database)
{
	HtableRedoReplay replay = {htable_finisher_begin(database)};

	/* A failure is recorded only by a process that has attached to the slots. */
	(void) htable_redo_require_shared();
	if (replay.id != 0)
		htable_redo_replay(&replay);
	else
		htable_redo_search_own_database();
	if (replay.error != NULL)
		ReThrowError(replay.error);
	CommitTransactionCommand();
}
