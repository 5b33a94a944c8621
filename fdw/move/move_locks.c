/*
 * move_locks.c
 *		The transactions of a concurrent move, and the locks that it takes without holding up the application.
 *
 * A session that queues for a lock makes all later statements wait.  So a step queues only briefly, for all its locks
 * or none.  After a failure it waits for the transactions that were in its way, and tries again.
 */
#include "concurrent_move.h"

#include "access/xact.h"
#include "catalog/pg_class.h"
#include "storage/lmgr.h"
#include "storage/proc.h"
#include "utils/fmgrprotos.h"
#include "utils/guc.h"
#include "utils/snapmgr.h"
#include "utils/syscache.h"
#include "utils/timestamp.h"

/* How long the first attempts queue.  Later ones queue longer, in case the application's transactions always overlap. */
#define FIRST_LOCK_TIMEOUT_MS	100
#define ATTEMPTS_PER_TIMEOUT	5

/* The pause after a failed attempt lets the application work off the statements that have queued behind it. */
#define PAUSE_AFTER_FAILURE_S	0.5

/* ---- procedures ---- */

/* PostgreSQL locks no relation by such a tag.  Unlike an advisory lock of a session, it is released by an error. */
static LOCKTAG
procedure_lock(Oid relid)
{
	LOCKTAG		tag;

	SET_LOCKTAG_OBJECT(tag, MyDatabaseId, RelationRelationId, relid, 0);
	return tag;
}

/* Under SERIALIZABLE, the move's reads would make the application's transactions fail. */
void
htable_move_commit(void)
{
	SPI_commit();
	SetConfigOption("transaction_isolation", "read committed", PGC_USERSET, PGC_S_OVERRIDE);
}

Oid
htable_move_begin_procedure(FunctionCallInfo fcinfo, const char *name)
{
	Oid			relid = PG_GETARG_OID(0);
	LOCKTAG		tag = procedure_lock(relid);

	if (PG_ARGISNULL(0))
		ereport(ERROR, (errcode(ERRCODE_NULL_VALUE_NOT_ALLOWED), errmsg("\"%s\" must not be NULL", "local_table")));
	if (fcinfo->context == NULL || !IsA(fcinfo->context, CallContext) || ((CallContext *) fcinfo->context)->atomic ||
		IsSubTransaction())
		ereport(ERROR,
				(errcode(ERRCODE_ACTIVE_SQL_TRANSACTION),
				 errmsg("%s cannot run inside a transaction block or a function", name)));
	htable_ddl_check_writable(name);
	(void) htable_check_caller_owns_table(relid);
	SPI_connect_ext(SPI_OPT_NONATOMIC);
	htable_move_commit();
	if (LockAcquire(&tag, ExclusiveLock, true, true) != LOCKACQUIRE_OK)
		ereport(ERROR,
				(errcode(ERRCODE_OBJECT_IN_USE),
				 errmsg("another call is moving table \"%s\"", get_rel_name(relid)),
				 errhint("The view htable_moves shows its process, which you can cancel.")));
	return relid;
}

void
htable_move_end_procedure(Oid relid)
{
	LOCKTAG		tag = procedure_lock(relid);

	(void) LockRelease(&tag, ExclusiveLock, true);
	SPI_finish();
}

void
htable_move_attempt_or_warn(bool (*work) (void *), void *arg, const char *hint)
{
	ErrorData  *error = htable_attempt(work, arg, true);

	if (error == NULL)
		return;
	if (error->sqlerrcode == ERRCODE_QUERY_CANCELED)
		ReThrowError(error);
	error->elevel = WARNING;
	error->hint = pstrdup(hint);
	ThrowErrorData(error);
}

/* ---- tables ---- */

/*
 * Returns the table, its ancestors, and the tables at the other ends of its foreign keys.  Locking an ancestor makes
 * statements wait before they are planned, so that none routes a row into a partition that has changed its kind.
 */
static List *
related_tables(Oid relid)
{
	List	   *tables = htable_query_oids(relid, "SELECT relid::oid FROM pg_partition_ancestors($1) WITH ORDINALITY "
										   "ORDER BY ordinality DESC");
	ListCell   *lc;

	tables = list_append_unique_oid(tables, relid);
	tables = list_concat_unique_oid(tables, htable_query_oids(relid, "SELECT unnest(ARRAY[conrelid, confrelid]) "
															  "FROM pg_constraint WHERE contype = 'f' "
															  "AND $1 IN (conrelid, confrelid)"));
	foreach(lc, htable_keys_of_table(relid))
	{
		const HtableForeignKey *key = lfirst(lc);

		tables = list_concat_unique_oid(tables, list_make4_oid(key->from.relid, htable_key_storage(key->from.relid),
															   key->to.relid, htable_key_storage(key->to.relid)));
	}
	return tables;
}

/* A snapshot would make CREATE INDEX CONCURRENTLY wait for this session, which waits for it. */
static void
lock_against_maintenance(const List *tables)
{
	InvalidateCatalogSnapshot();
	for (int i = 0; i < list_length(tables); i++)
		LockRelationOid(list_nth_oid(tables, i), ShareUpdateExclusiveLock);
}

/* Autovacuum yields only to a session that has waited for deadlock_timeout, which htable_move_try_locked never does. */
List *
htable_move_exclude_maintenance(Oid relid, bool with_related)
{
	List	   *tables = with_related ? related_tables(relid) : list_make1_oid(relid);

	lock_against_maintenance(tables);
	if (!with_related)
		return tables;
	/* The list may have changed during the wait. */
	lock_against_maintenance(tables = related_tables(relid));
	lock_against_maintenance(htable_query_oids(relid, psprintf("SELECT unnest(ARRAY[oid, nullif(reltoastrelid, 0)]) "
															   "FROM pg_class WHERE oid IN ($1, %u)",
															   htable_move_log_of(relid))));
	return tables;
}

typedef struct LockedWork
{
	const HtableMoveLocks *locks;
	bool		(*work) (void *);
	void	   *arg;
	bool		is_done;
} LockedWork;

static void
set_lock_timeout(long ms)
{
	htable_override_setting("lock_timeout", psprintf("%ld", Max(ms, 1)));
}

/*
 * Applications lock tables in any order, so each attempt begins with another one.  It ends well before
 * deadlock_timeout, at which a transaction that waits for it could be chosen as the victim of a deadlock.
 */
static bool
lock_and_work(void *arg)
{
	LockedWork *call = arg;
	const HtableMoveLocks *locks = call->locks;
	int			n = list_length(locks->tables);
	long		timeout = Min(FIRST_LOCK_TIMEOUT_MS * (1L + locks->failures / ATTEMPTS_PER_TIMEOUT), DeadlockTimeout / 2);
	TimestampTz deadline = TimestampTzPlusMilliseconds(GetCurrentTimestamp(), timeout);

	for (int i = 0; i < n; i++)
	{
		set_lock_timeout(TimestampDifferenceMilliseconds(GetCurrentTimestamp(), deadline));
		LockRelationOid(list_nth_oid(locks->tables, (locks->failures + i) % n), locks->mode);
	}
	set_lock_timeout(timeout);
	return call->is_done = call->work(call->arg);
}

bool
htable_move_try_locked(HtableMoveLocks *locks, bool (*work) (void *), void *arg)
{
	LockedWork	call = {locks, work, arg};
	ErrorData  *error;

	Assert(locks->tables != NIL && locks->failures >= 0);
	if ((error = htable_attempt(lock_and_work, &call, true)) != NULL && error->sqlerrcode != ERRCODE_LOCK_NOT_AVAILABLE)
		ReThrowError(error);
	if (error != NULL && locks->failures++ == 0)
		ereport(NOTICE, (errmsg("waiting for a moment when the application's transactions allow a lock")));
	return call.is_done;
}

void
htable_move_await_lock_holders(const HtableMoveLocks *locks)
{
	List	   *tags = NIL;

	for (int i = 0; i < list_length(locks->tables); i++)
	{
		LOCKTAG    *tag = palloc_object(LOCKTAG);

		SET_LOCKTAG_RELATION(*tag, MyDatabaseId, list_nth_oid(locks->tables, i));
		tags = lappend(tags, tag);
	}
	InvalidateCatalogSnapshot();
	WaitForLockersMultiple(tags, locks->mode, false);
	list_free_deep(tags);
	if (locks->failures > 0)
		(void) DirectFunctionCall1(pg_sleep, Float8GetDatum(PAUSE_AFTER_FAILURE_S));
}
