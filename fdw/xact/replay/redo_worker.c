/*
 * redo_worker.c
 *		The background worker that replays a database's abandoned entries, so that they need no statement.
 *
 * A database has at most one such worker, and only while it has such entries.  The session that abandons an entry
 * starts it.  After a restart, or if no process was free, any later transaction with this library loaded does.
 */
#include "replay.h"

#include "access/xact.h"
#include "miscadmin.h"
#include "postmaster/interrupt.h"
#include "storage/ipc.h"
#include "utils/snapmgr.h"
#include "utils/syscache.h"
#include "utils/timeout.h"

/* First and longest pause between two passes over the entries. */
#define MIN_PAUSE_MS	1000
#define MAX_PAUSE_MS	30000

/* Interval at which a session looks for entries without a worker. */
#define SESSION_POLL_MS	1000

PGDLLEXPORT void htable_redo_retry_main(Datum database);

/* Returns the ID of a slot's entry if it needs a worker, or else 0. */
static int64
abandoned_id(const HtableRedoSlot *slot)
{
	int64		id = htable_redo_slot_id(slot);

	if (!slot->is_abandoned || slot->is_inherited)
		return 0;
	return id;
}

/* Returns the sum of the IDs that need this database's worker.  It changes when an entry comes or goes. */
static int64
sum_of_abandoned_ids(void)
{
	HtableRedoShared *shared = htable_redo_shared();
	int64		sum = 0;

	for (uint32 i = 0; i < pg_atomic_read_u32(&shared->nslots); i++)
	{
		if (shared->slots[i].database == MyDatabaseId)
			sum += abandoned_id(&shared->slots[i]);
	}
	return sum;
}

/* Starts the missing workers of all databases but one.  Frees the slots of dropped ones. */
static void
start_missing_workers(Oid except)
{
	HtableRedoShared *shared = htable_redo_shared();
	List	   *seen = list_make1_oid(except);

	for (uint32 i = 0; i < pg_atomic_read_u32(&shared->nslots); i++)
	{
		int64		id = abandoned_id(&shared->slots[i]);
		Oid			database = shared->slots[i].database;

		if (id == 0 || list_member_oid(seen, database))
			continue;
		seen = lappend_oid(seen, database);
		if (!SearchSysCacheExists1(DATABASEOID, ObjectIdGetDatum(database)))
			htable_redo_free_slot(id);
		else if (!htable_redo_has_worker(database))
			(void) htable_redo_start_worker(database);
	}
}

/* ---- the worker ---- */

/* Returns false, so that htable_attempt rolls back, and releases the locks. */
static bool
replay_entry(void *replay)
{
	htable_redo_replay(replay);
	return false;
}

/*
 * Tries each abandoned entry of this database.  An unavailable table is tried only once, so each pass begins at
 * another slot, whose rows may be in an available region.
 */
static void
make_pass(uint32 number)
{
	HtableRedoShared *shared = htable_redo_shared();
	uint32		nslots = pg_atomic_read_u32(&shared->nslots);
	HtableRedoReplay replay = {0};

	for (uint32 i = 0; i < nslots; i++)
	{
		const HtableRedoSlot *slot = &shared->slots[(number + i) % nslots];
		ErrorData  *error;

		if ((replay.id = abandoned_id(slot)) == 0 || slot->database != MyDatabaseId ||
			htable_instant_now() < htable_redo_failures(replay.id).retries_at)
			continue;
		error = htable_attempt(replay_entry, &replay, true);
		if (error != NULL && error->sqlerrcode == ERRCODE_QUERY_CANCELED)
			return;
		if (error != NULL)
			htable_redo_record_failure(replay.id, error->sqlerrcode, htable_redo_error_text(error), 0, NULL);
		else
			error = replay.error;
		/* A lasting failure is logged ever more rarely. */
		if ((number & (number - 1)) == 0 && error != NULL)
			ereport(LOG_SERVER_ONLY,
					(errmsg("could not finish incomplete commit %lld: %s", (long long) replay.id,
							htable_redo_error_text(error)), errhidestmt(true)));
	}
}

/* The successor connects when the command that needs the database has ended. */
static void
leave_to_successor(void)
{
	ereport(WARNING, (errmsg("leaving database %u to a command that drops, copies or alters it", MyDatabaseId),
					  errdetail("If it is dropped, HBase will not get the rows of its incomplete commits.")));
	htable_redo_unlock_worker(MyDatabaseId);
	(void) htable_redo_start_worker(MyDatabaseId);
}

/* Makes a pass, and then pauses until an entry comes or goes, or a command waits for the database. */
static void
make_pass_and_pause(uint32 number)
{
	int64		sum = sum_of_abandoned_ids();
	int64		until;

	SetCurrentStatementStartTimestamp();
	StartTransactionCommand();
	compat_disable_transaction_timeout();
	make_pass(number);
	start_missing_workers(MyDatabaseId);
	CommitTransactionCommand();
	until = htable_instant_now() + Min(MIN_PAUSE_MS << Min(number - 1, 10), MAX_PAUSE_MS);
	while (sum != 0 && sum == sum_of_abandoned_ids() && htable_instant_now() < until)
	{
		htable_host_sleep(HTABLE_WORKER_POLL_MS);
		htable_redo_worker_poll();
		if (htable_redo_worker_is_leaving())
			break;
	}
}

/* The finisher's ID is the number of its pass.  Each pass has a new process, which has the database's settings. */
void
htable_redo_retry_main(Datum database)
{
	uint32		number;

	/* The lock comes first, so that sessions start no further workers while this one waits to connect. */
	if (!htable_redo_lock_worker(DatumGetObjectId(database)))
		return;
	pqsignal(SIGHUP, SignalHandlerForConfigReload);
	number = (uint32) htable_finisher_begin(database);
	if (htable_redo_shared() == NULL)
		return;
	htable_redo_search();
	start_missing_workers(MyDatabaseId);
	CommitTransactionCommand();
	htable_redo_become_worker(leave_to_successor);
	/* The lock is released before the last look, since the worker for a new entry exits if it is taken. */
	do
	{
		make_pass_and_pause(number++);
		htable_redo_unlock_worker(MyDatabaseId);
	} while (sum_of_abandoned_ids() != 0 &&
			 (htable_redo_worker_is_leaving() ||
			  !htable_start_finisher("htable_redo_retry_main", MyDatabaseId, number, NULL)) &&
			 htable_redo_lock_worker(MyDatabaseId));
}

/* ---- sessions ---- */

/*
 * Starts a worker that searches the databases.  Without a second free process it searches only its own, so each call
 * takes another database.  A session takes each only once, since a search may keep failing.
 */
static void
order_search(void)
{
	static List *ordered = NIL;
	List	   *left = list_difference_oid(htable_redo_unsearched_databases(), ordered);
	Oid			database;
	MemoryContext caller;

	if (left == NIL)
		return;
	database = list_member_oid(left, MyDatabaseId) ? MyDatabaseId : llast_oid(left);
	caller = MemoryContextSwitchTo(TopMemoryContext);
	if (!htable_redo_has_worker(database) && htable_redo_start_worker(database))
		ordered = lappend_oid(ordered, database);
	MemoryContextSwitchTo(caller);
}

/* Starts the missing workers, and waits for none of them. */
static bool
start_workers(void *arg)
{
	if (htable_redo_shared() == NULL)
		return true;
	start_missing_workers(InvalidOid);
	/* Further workers would only take the processes that a running search needs. */
	if (!htable_redo_shared()->all_searched && htable_redo_lock(HTABLE_REDO_SEARCH_LOCK, false))
	{
		htable_redo_unlock(HTABLE_REDO_SEARCH_LOCK);
		order_search();
	}
	return true;
}

void
htable_redo_ensure_workers(void)
{
	static TimestampTz checked_at = 0;
	static bool is_first = true;
	TimestampTz now = GetCurrentTransactionStartTimestamp();
	ErrorData  *error = NULL;

	if (likely(!TimestampDifferenceExceeds(checked_at, now, SESSION_POLL_MS)))
		return;
	if (!IsUnderPostmaster || IsBinaryUpgrade || !OidIsValid(MyDatabaseId) || proc_exit_inprogress)
		return;
	if (MyBgworkerEntry != NULL && strcmp(MyBgworkerEntry->bgw_name, HTABLE_FINISHER_NAME) == 0)
		return;
	checked_at = now;
	/* A restart would make a standby forget that it has streamed. */
	if (RecoveryInProgress())
		(void) htable_redo_has_streamed();
	if (RecoveryInProgress() || htable_is_read_only())
		return;
	/* The first call attaches to shared memory, whose failure must not fail an unrelated transaction. */
	if (is_first)
		error = htable_attempt(start_workers, NULL, true);
	else
		(void) start_workers(NULL);
	is_first = false;
	if (error != NULL)
		ereport(LOG_SERVER_ONLY, (errmsg("could not look for incomplete commits: %s", error->message)));
}
