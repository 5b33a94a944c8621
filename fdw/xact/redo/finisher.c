/*
 * finisher.c
 *		Background workers that finish an incomplete commit in its own database.
 */
#include "redo.h"

#include "access/xact.h"
#include "tcop/tcopprot.h"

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
	/* ALTER DATABASE ... SET role is meant for the application. */
	SetConfigOption("role", "none", PGC_USERSET, PGC_S_OVERRIDE);
	SetCurrentStatementStartTimestamp();
	StartTransactionCommand();
	return id;
}

bool
htable_start_finisher(const char *function, Oid database, int64 id, BackgroundWorkerHandle **handle)
{
	BackgroundWorker worker = {
		.bgw_name = HTABLE_FINISHER_NAME,.bgw_flags = BGWORKER_SHMEM_ACCESS | BGWORKER_BACKEND_DATABASE_CONNECTION,
		.bgw_start_time = BgWorkerStart_RecoveryFinished,.bgw_restart_time = BGW_NEVER_RESTART,
		.bgw_library_name = "htable_fdw",.bgw_main_arg = ObjectIdGetDatum(database),
		.bgw_notify_pid = handle != NULL ? MyProcPid : 0
	};

	strlcpy(worker.bgw_function_name, function, sizeof(worker.bgw_function_name));
	memcpy(worker.bgw_extra, &id, sizeof(id));
	return RegisterDynamicBackgroundWorker(&worker, handle);
}

bool
htable_run_finisher(const char *function, Oid database, int64 id)
{
	BackgroundWorkerHandle *handle = NULL;
	/* A worker may start one for another task, so each task has its own lock. */
	LOCKTAG		tag = htable_lock_tag(HTABLE_LOCK_CLASS_FINISHER, InvalidOid, id);

	(void) LockAcquire(&tag, ExclusiveLock, false, false);
	if (htable_start_finisher(function, database, id, &handle))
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
