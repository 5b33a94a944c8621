/*
 * redo_wait.c
 *		Lets a statement wait for the committed transactions whose rows it needs, or send these rows itself.
 *
 * Local rows become visible before HBase's.  So a statement waits for a session that is still sending, if that has also
 * changed local tables.  Otherwise a worker could find a local job, and miss its order.  Writers need no such wait,
 * since the sending session keeps its row and table locks.
 *
 * Likewise, whoever sees an order's line must find the order.  A COMMIT that writes its tables together does not ensure
 * that by itself.  So a statement waits until the table that it reads is written, unless that is the COMMIT's last.
 *
 * A COMMIT's key ranges include other rows.  While its session sends, its row locks tell them from its own.
 */
#include "replay.h"
#include "fdw/xact/pending/pending.h"

#include "access/parallel.h"
#include "access/xact.h"
#include "access/xlogrecovery.h"
#include "miscadmin.h"
#include "storage/procarray.h"
#include "utils/snapmgr.h"
#include "utils/syscache.h"

/* How long a standby waits for the primary to send an entry, and how often it looks.  The primary may be gone. */
#define STANDBY_PATIENCE_MS	10000
#define STANDBY_POLL_MS		5

/* Age from which a standby also waits for an entry without local changes, since its session may have given up. */
#define STANDBY_OVERDUE_MS	1000

/* How often a statement looks whether the worker of another database has made an attempt. */
#define WORKER_POLL_MS		50

/* Warns once in each statement.  The queries of foreign keys, which alone suspend FORCE ROW LEVEL SECURITY, fail. */
static void
warn_of_missing_rows(const rc_read *read, int64 id, bool is_inherited)
{
	static TimestampTz warned_in = 0;
	bool		fails = InNoForceRLSOperation();

	if (!fails && warned_in == GetCurrentStatementStartTimestamp())
		return;
	ereport(fails ? ERROR : WARNING,
			(errcode(fails ? ERRCODE_OBJECT_IN_USE : ERRCODE_WARNING),
			 errmsg("HBase table \"%s\" may lack rows of incomplete commit %lld",
					htable_host_text(pnstrdup((const char *) read->table.data, read->table.len)), (long long) id),
			 !is_inherited ? errdetail("A session that may not change HBase does not finish it.") :
			 errdetail("It is older than this copy of the data directory, and waits for "
					   "htable_commit_finish() or htable_commit_forget().")));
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
	int64		until = htable_instant_now() + STANDBY_PATIENCE_MS;
	MemoryContext caller;
	List	   *entries;

	if (GetCurrentReplayRecPtr(NULL) == all_sent_at)
		return;
	caller = MemoryContextSwitchTo(AllocSetContextCreate(CurrentMemoryContext, "htable_fdw unsent commits",
														 ALLOCSET_DEFAULT_SIZES));
	if ((entries = htable_redo_unsent(&from)) == NIL)
		all_sent_at = replayed;
	foreach_ptr(const HtableRedoEntry, entry, entries)
	{
		const HtableRedoHead *head = &entry->head;

		if (htable_redo_obstacle(head) != NULL || !htable_redo_keys_overlap(&entry->keys, read) ||
			(!head->standby_readers_wait && htable_instant_now() < head->time + STANDBY_OVERDUE_MS))
			continue;
		while (head->id > given_up && htable_instant_now() < until &&
			   RecoveryInProgress() && htable_redo_is_unsent(head->id))
			htable_host_sleep(STANDBY_POLL_MS);
		if (RecoveryInProgress() && htable_redo_is_unsent(head->id))
		{
			/* The entries of other tables have had as much time, so the statement's next scan does not wait again. */
			if (head->id > given_up)
				given_up = ((HtableRedoEntry *) llast(entries))->head.id;
			warn_of_missing_rows(read, head->id, false);
		}
	}
	MemoryContextDelete(MemoryContextSwitchTo(caller));
}

static void
wait_for_sender(int64 id)
{
	(void) htable_redo_lock(id, true);
	htable_redo_unlock(id);
}

static void
wait_for_table(int64 id, rc_bytes table)
{
	LOCKTAG		tag = htable_redo_table_lock(id, table);

	(void) LockAcquire(&tag, ShareLock, false, false);
	LockRelease(&tag, ShareLock, false);
}

static bool
is_needed(const HtableRedoSlot *slot, int64 id, const rc_read *read)
{
	return htable_redo_slot_id(slot) == id && (read == NULL || htable_redo_slot_overlaps(slot, read));
}

/* `failures` is the number of attempts that had failed before the statement began to wait. */
static void
replay_in_own_database(const HtableRedoSlot *slot, int64 id, const rc_read *read, int failures)
{
	HtableRedoReplay replay = {id,.needed = read != NULL ? read->table : (rc_bytes) {0}};
	HtableRedoFailures last = htable_redo_failures(id);

	/* A worker may be read-only by the database's settings, while this session is not. */
	if (last.count != failures && last.sqlstate != ERRCODE_READ_ONLY_SQL_TRANSACTION)
		ereport(ERROR,
				(errcode(last.sqlstate), errmsg("could not finish incomplete commit %lld", (long long) id),
				 errdetail("Another attempt has just failed: %s", htable_host_text(last.last_error)),
				 errhint("See the view htable_incomplete_commits.")));
	htable_redo_replay(&replay);
	if (replay.error != NULL && is_needed(slot, id, read))
		ReThrowError(replay.error);
}

static void
replay_in_other_database(const HtableRedoSlot *slot, int64 id, const rc_read *read, int failures)
{
	Oid			database = slot->database;
	bool		has_run = htable_redo_failures(id).count != failures ||
		htable_run_finisher("htable_redo_worker_main", database, id);

	/* The database's own worker may have taken the last free process. */
	while (!has_run && is_needed(slot, id, read) && htable_redo_has_worker(database))
	{
		htable_host_sleep(WORKER_POLL_MS);
		has_run = htable_redo_failures(id).count != failures;
	}
	if (is_needed(slot, id, read))
		htable_raise_finisher_failure(database, id, has_run);
}

/*
 * Statements take turns.  One that has waited through a failed attempt shares its failure, instead of repeating it.
 * A DROP takes no turn, since the turn's holder may be waiting for a worker that needs the DROP's locks.
 */
void
htable_redo_await(const HtableRedoSlot *slot, int64 id, const rc_read *read)
{
	LOCKTAG		turn = htable_lock_tag(HTABLE_LOCK_CLASS_FINISHER, InvalidOid, id);
	Oid			database = slot->database;
	int			failures;

	if (!slot->is_abandoned)
		wait_for_sender(id);
	/* The sender of an entry reads its rows to repair their indexes. */
	if (!is_needed(slot, id, read) || htable_redo_holds_lock(id))
		return;
	if (!SearchSysCacheExists1(DATABASEOID, ObjectIdGetDatum(database)))
		htable_redo_free_slot(id);
	else if (read != NULL && (htable_is_read_only() || slot->is_inherited))
		warn_of_missing_rows(read, id, slot->is_inherited);
	else
	{
		htable_refuse_if_read_only("the rest of an incomplete commit");
		failures = htable_redo_failures(id).count;
		if (read != NULL)
			(void) LockAcquire(&turn, ExclusiveLock, false, false);
		wait_for_sender(id);
		if (is_needed(slot, id, read))
		{
			if (database == MyDatabaseId)
				replay_in_own_database(slot, id, read, failures);
			else
				replay_in_other_database(slot, id, read, failures);
		}
		if (read != NULL)
			LockRelease(&turn, ExclusiveLock, false);
	}
}

/* Without shared memory, only this database's entries can be found, and none can be sent. */
static HtableRedoShared *
shared_state_for_read(const rc_read *read)
{
	static bool has_warned = false;
	static int64 from = 0;
	HtableRedoShared *shared = htable_redo_shared();

	if (likely(shared != NULL))
		return shared;
	foreach_ptr(const HtableRedoEntry, entry, htable_redo_unsent(&from))
	{
		if (htable_redo_obstacle(&entry->head) == NULL && htable_redo_keys_overlap(&entry->keys, read))
			return htable_redo_require_shared();
	}
	if (!has_warned)
		htable_report_no_shared_memory(WARNING, "finding the incomplete commits of other databases");
	has_warned = true;
	return NULL;
}

/* The range of a read that merges salt buckets stands for its key in each of them. */
static bool
may_have_row_of_session(const rc_read *read, const char *table_name, const rc_range *range, uint64 session)
{
	bool		found = range->start.len == 0 || !rc_bytes_equal(range->start, range->stop);
	rc_bytes	key = htable_bytes_join(htable_bytes_view("", read->salt_buckets > 0), range->start);

	for (int salt = 0; !found && salt < Max(read->salt_buckets, 1); salt++)
	{
		if (read->salt_buckets > 0)
			*unconstify(uint8_t *, key.data) = (uint8) salt;
		found = htable_rowlock_session_of_row(table_name, key) == session;
	}
	pfree(unconstify(uint8_t *, key.data));
	return found;
}

/* Does the read list single keys, of which a COMMIT that is still sending has none? */
static bool
reads_only_other_rows(const HtableRedoSlot *slot, int64 id, const rc_read *read)
{
	uint64		session;
	char	   *table_name;
	size_t		n = 0;

	if (!htable_enable_exact_waits || read->more_ranges != NULL || slot->is_abandoned ||
		(session = htable_rowlock_session_of_commit(id)) == 0)
		return false;
	table_name = pnstrdup((const char *) read->table.data, read->table.len);
	while (n < read->nranges && !may_have_row_of_session(read, table_name, &read->ranges[n], session))
		n++;
	pfree(table_name);
	/* The session removes its locks only after it has sent or abandoned the entry. */
	pg_read_barrier();
	return n == read->nranges && !slot->is_abandoned;
}

static void
await_commits(const rc_read *read, bool awaits_all, bool skips_locked, Snapshot snapshot)
{
	HtableRedoShared *shared;

	if (RecoveryInProgress())
		wait_for_primary(read);
	if (RecoveryInProgress() || (shared = shared_state_for_read(read)) == NULL)
		return;
	htable_redo_search();
	for (uint32 i = 0; i < pg_atomic_read_u32(&shared->nslots); i++)
	{
		const HtableRedoSlot *slot = &shared->slots[i];
		int64		id = htable_redo_slot_id(slot);

		if (id == 0 || !htable_redo_slot_overlaps(slot, read))
			continue;
		/* The transaction has not committed yet, or the snapshot does not see it. */
		if (!slot->is_abandoned && TransactionIdIsInProgress((TransactionId) id))
			continue;
		if (snapshot != NULL && XidInMVCCSnapshot((TransactionId) id, snapshot))
			continue;
		if (reads_only_other_rows(slot, id, read))
			continue;
		if (!skips_locked)
			wait_for_table(id, read->table);
		if (slot->is_abandoned || slot->readers_wait || awaits_all)
			htable_redo_await(slot, id, read);
	}
}

bool
htable_redo_has_unsent_rows(const rc_read *read)
{
	HtableRedoShared *shared = shared_state_for_read(read);

	if (shared == NULL)
		return false;
	for (uint32 i = 0; i < pg_atomic_read_u32(&shared->nslots); i++)
	{
		const HtableRedoSlot *slot = &shared->slots[i];

		if (htable_redo_slot_id(slot) != 0 && slot->is_abandoned && htable_redo_slot_overlaps(slot, read))
			return true;
	}
	return false;
}

void
htable_redo_before_read(const rc_read *read, bool skips_locked, Snapshot snapshot)
{
	/* Such a COMMIT has awaited its rows before, and could not be canceled while it waits for a lock. */
	if (htable_host_commit_is_writing)
		return;
	/* The workers of mirrors find a COMMIT's keys in their outbox, which is a local table. */
	await_commits(read, MyBackendType == B_BG_WORKER && !IsParallelWorker(), skips_locked, snapshot);
}

void
htable_redo_before_write(const char *table_name, rc_bytes key)
{
	await_commits(&(rc_read) {
		.table = htable_text_bytes(table_name),.ranges = &(rc_range) {key, key, true, true},.nranges = 1
	}, key.len == 0, false, NULL);
}
