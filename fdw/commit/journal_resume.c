/*
 * journal_resume.c
 *		Finishes a COMMIT to exclusive tables that a crash has interrupted, for the first statement that needs it.
 *
 * All sessions are new after a crash, and each calls this file before it uses one of the entry's tables.  So the
 * lock on the entry keeps all readers and writers out.  The entry names foreign servers and user mappings of its
 * own database, so a session of another database starts a background worker there.
 */
#include "journal.h"

#include "access/xact.h"
#include "miscadmin.h"
#include "postmaster/bgworker.h"
#include "storage/lmgr.h"
#include "tcop/tcopprot.h"
#include "utils/memutils.h"
#include "utils/syscache.h"

/* Class of the advisory lock that lets only one session at a time start a worker for a commit. */
#define WORKER_START_ADVISORY_LOCK_CLASS	17

PGDLLEXPORT void htable_finisher_main(Datum database);

bool
htable_journal_is_resumable(const HtableIncompleteCommit *kept)
{
	return kept != NULL && kept->entry.finishes_itself && !kept->is_finished && !kept->is_copy &&
		SearchSysCacheExists1(DATABASEOID, ObjectIdGetDatum(kept->entry.database));
}

/*
 * Finishes an entry in this process.  Always returns false, so that htable_attempt rolls back and releases the
 * locks.  Locks the foreign tables before the entry, in the same order as ALTER TABLE.
 */
static bool
finish_commit_in_this_process(void *id)
{
	HtableIncompleteCommit *kept = htable_journal_read_entry(*(int64 *) id, false);
	rc_bytes	body = kept != NULL ? rc_journal_body(&kept->entry) : htable_text_bytes("");
	rc_journal_item item;

	while (rc_journal_next_item(&body, &item))
		LockRelationOid(item.relation, AccessShareLock);
	kept = htable_journal_read_entry(*(int64 *) id, true);
	if (!htable_journal_is_resumable(kept))
		return false;
	htable_journal_write_missing_rows(kept, htable_journal_parse_rows(kept));
	if (kept->is_finished)
	{
		ereport(LOG_SERVER_ONLY,
				(errmsg("incomplete commit %lld was finished automatically", (long long) kept->id), errhidestmt(true)));
		return false;
	}
	kept->entry.finishes_itself = false;
	htable_journal_update_entry_file(kept);
	ereport(WARNING,
			(errmsg("could not finish incomplete commit %lld automatically", (long long) kept->id),
			 errdetail("Some of its rows have been changed since."),
			 errhint("See the view htable_incomplete_commits.")));
	return false;
}

int64
htable_finisher_begin(Datum database)
{
	int64		id;

	memcpy(&id, MyBgworkerEntry->bgw_extra, sizeof(id));
	pqsignal(SIGTERM, die);
	BackgroundWorkerUnblockSignals();
	/* The deadlock detector does not know that a session waits for the search of a database. */
	if (id == 0)
		SetConfigOption("lock_timeout", "1s", PGC_USERSET, PGC_S_OVERRIDE);
	BackgroundWorkerInitializeConnectionByOid(DatumGetObjectId(database), InvalidOid, BGWORKER_BYPASS_ALLOWCONN);
	SetCurrentStatementStartTimestamp();
	StartTransactionCommand();
	return id;
}

void
htable_finisher_main(Datum database)
{
	int64		id = htable_finisher_begin(database);

	(void) finish_commit_in_this_process(&id);
	CommitTransactionCommand();
}

bool
htable_run_finisher(const char *function, Oid database, int64 id)
{
	BackgroundWorker worker = {
		.bgw_name = "htable_fdw finisher",.bgw_flags = BGWORKER_SHMEM_ACCESS | BGWORKER_BACKEND_DATABASE_CONNECTION,
		.bgw_start_time = BgWorkerStart_RecoveryFinished,.bgw_restart_time = BGW_NEVER_RESTART,
		.bgw_library_name = "htable_fdw",.bgw_main_arg = ObjectIdGetDatum(database),.bgw_notify_pid = MyProcPid
	};
	BackgroundWorkerHandle *handle = NULL;
	LOCKTAG		tag;

	strlcpy(worker.bgw_function_name, function, sizeof(worker.bgw_function_name));
	memcpy(worker.bgw_extra, &id, sizeof(id));
	/* A worker may start one for another task, so each task has its own lock. */
	SET_LOCKTAG_ADVISORY(tag, InvalidOid, (uint32) (id >> 32), (uint32) id, WORKER_START_ADVISORY_LOCK_CLASS);
	(void) LockAcquire(&tag, ExclusiveLock, false, false);
	if (RegisterDynamicBackgroundWorker(&worker, &handle))
		(void) WaitForBackgroundWorkerShutdown(handle);
	LockRelease(&tag, ExclusiveLock, false);
	return handle != NULL;
}

void
htable_raise_finisher_failure(Oid database, int64 id, bool has_run)
{
	ereport(ERROR,
			(errcode(ERRCODE_OBJECT_NOT_IN_PREREQUISITE_STATE),
			 errmsg("could not finish incomplete commit %lld of database %u", (long long) id, database),
			 has_run ? errdetail("The server log has the error of its background worker.") :
			 errdetail("That needs one of \"max_worker_processes\", and none is free."),
			 errhint("Run htable_commit_finish() or htable_commit_forget() in that database.")));
}

static void
finish_commit_in_bgworker(const HtableIncompleteCommit *kept)
{
	bool		has_run = htable_run_finisher("htable_finisher_main", kept->entry.database, kept->id);

	if (htable_journal_is_resumable(htable_journal_read_entry(kept->id, false)))
		htable_raise_finisher_failure(kept->entry.database, kept->id, has_run);
}

static void
finish_commit_errcontext_callback(void *id)
{
	errcontext("finishing commit %lld, which a crash has interrupted", (long long) *(int64 *) id);
}

/*
 * Finishes an interrupted COMMIT.  Uses a background worker for another database, and in parallel mode, which allows
 * no subtransaction.
 */
void
htable_resume_interrupted_commit(int64 id)
{
	MemoryContext caller = MemoryContextSwitchTo(AllocSetContextCreate(CurrentMemoryContext, "htable_fdw journal entry",
																	   ALLOCSET_DEFAULT_SIZES));
	const HtableIncompleteCommit *kept = htable_journal_read_entry(id, false);
	ErrorContextCallback context = {error_context_stack, finish_commit_errcontext_callback, &id};
	ErrorData  *error = NULL;

	error_context_stack = &context;
	if (htable_journal_is_resumable(kept) && (kept->entry.database != MyDatabaseId || IsInParallelMode()))
		finish_commit_in_bgworker(kept);
	else if (htable_journal_is_resumable(kept))
		error = htable_attempt(finish_commit_in_this_process, &id, true);
	error_context_stack = context.previous;
	if (error != NULL && error->sqlerrcode != ERRCODE_QUERY_CANCELED && error->sqlerrcode != ERRCODE_LOCK_NOT_AVAILABLE)
		error->hint = psprintf("%s%sEach statement tries again. If the commit can never be finished, "
							   "htable_commit_forget(%lld) gives up its missing rows.",
							   error->hint != NULL ? error->hint : "", error->hint != NULL ? " " : "", (long long) id);
	if (error != NULL)
		ReThrowError(error);
	MemoryContextDelete(MemoryContextSwitchTo(caller));
}
