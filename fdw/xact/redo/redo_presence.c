/*
 * redo_presence.c
 *		Keeps the worker of redo_worker.c single, and makes workers leave for a command that needs their database.
 */
#include "redo.h"

#include "catalog/pg_database.h"
#include "miscadmin.h"
#include "postmaster/interrupt.h"
#include "storage/ipc.h"
#include "storage/latch.h"
#include "utils/snapmgr.h"
#include "utils/timeout.h"

/* How long the worker keeps trying once a command waits for its database.  Such a command waits for five seconds. */
#define LAST_ATTEMPTS_MS	2000

static void (*worker_leaves) (void) = NULL;	/* NULL in other processes. */
static int64 leaves_at = 0;		/* When the worker must exit for such a command, or 0. */

static LOCKTAG
worker_lock_tag(Oid database)
{
	return htable_lock_tag(HTABLE_LOCK_CLASS_REDO, database, HTABLE_REDO_WORKER_LOCK);
}

bool
htable_redo_lock_worker(Oid database)
{
	LOCKTAG		tag = worker_lock_tag(database);

	return LockAcquire(&tag, ExclusiveLock, true, true) != LOCKACQUIRE_NOT_AVAIL;
}

void
htable_redo_unlock_worker(Oid database)
{
	LOCKTAG		tag = worker_lock_tag(database);

	LockRelease(&tag, ExclusiveLock, true);
}

bool
htable_redo_has_worker(Oid database)
{
	if (!htable_redo_lock_worker(database))
		return true;
	htable_redo_unlock_worker(database);
	return false;
}

bool
htable_redo_start_worker(Oid database)
{
	return htable_start_finisher("htable_redo_retry_main", database, 1, NULL);
}

static void
wake_worker(void)
{
	SetLatch(MyLatch);
}

void
htable_redo_become_worker(void (*leaves) (void))
{
	worker_leaves = leaves;
	enable_timeout_every(RegisterTimeout(USER_TIMEOUT, wake_worker), GetCurrentTimestamp(), HTABLE_WORKER_POLL_MS);
}

bool
htable_redo_worker_is_leaving(void)
{
	return leaves_at != 0;
}

void
htable_redo_worker_poll(void)
{
	LOCKTAG		tag;

	if (worker_leaves == NULL)
		return;
	/* A wait for HBase must hold back neither VACUUM nor CREATE INDEX CONCURRENTLY. */
	InvalidateCatalogSnapshot();
	if (ConfigReloadPending)
	{
		ConfigReloadPending = false;
		ProcessConfigFile(PGC_SIGHUP);
	}
	/* Commands that drop, copy or rename a database hold a lock that keeps new connections out. */
	SET_LOCKTAG_OBJECT(tag, InvalidOid, DatabaseRelationId, MyDatabaseId, 0);
	if (LockAcquire(&tag, RowExclusiveLock, true, true) != LOCKACQUIRE_NOT_AVAIL)
	{
		LockRelease(&tag, RowExclusiveLock, true);
		leaves_at = 0;
		return;
	}
	if (leaves_at == 0)
		leaves_at = htable_instant_now() + LAST_ATTEMPTS_MS;
	if (htable_instant_now() < leaves_at)
		return;
	error_context_stack = NULL;
	worker_leaves();
	proc_exit(0);
}
