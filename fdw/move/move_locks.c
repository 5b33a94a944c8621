/*
 * move_locks.c
 *		The transactions of a concurrent move, and the locks that it takes without holding up the application.
 *
 * A session that queues for a lock makes all later statements wait.  So a step queues only briefly, for all its locks
 * or none, and has a deadline for its work.  After a failure it waits for the transactions that were in its way, and
 * tries again.  It never waits for long while it holds a lock.
 */
#include "concurrent_move.h"

#include "access/xact.h"
#include "catalog/pg_class.h"
#include "common/pg_prng.h"
#include "storage/lmgr.h"
#include "storage/proc.h"
#include "utils/fmgrprotos.h"
#include "utils/guc.h"
#include "utils/snapmgr.h"
#include "utils/timeout.h"

/* How long the first attempts queue.  That grows by as much with each second of failed attempts. */
#define FIRST_LOCK_TIMEOUT_MS	100

/* How long the work under the locks may take at first.  That doubles with every other overrun, up to the maximum. */
#define FIRST_WORK_TIMEOUT_MS	300
#define MAX_WORK_TIMEOUT_MS		2400

/* A step gives up once its failed attempts have held up the application for this long in all. */
#define MAX_STALLS_MS			30000

/* The pause after a failed attempt lasts for up to this multiple of the attempt and the wait, and up to the maximum. */
#define PAUSE_FACTOR			4
#define MAX_PAUSE_MS			20000

/* ---- procedures ---- */

/* PostgreSQL locks no relation by such a tag.  Unlike an advisory lock of a session, it is released by an error. */
static LOCKTAG
procedure_lock(Oid relid)
{
	LOCKTAG		tag;

	SET_LOCKTAG_OBJECT(tag, MyDatabaseId, RelationRelationId, relid, 0);
	return tag;
}

void
htable_move_waive_lock_timeout(void)
{
	htable_override_setting("lock_timeout", "0");
}

Oid
htable_move_begin_procedure(FunctionCallInfo fcinfo, const char *name)
{
	Oid			relid = PG_GETARG_OID(0);
	LOCKTAG		tag = procedure_lock(relid);

	if (PG_ARGISNULL(0))
		ereport(ERROR, (errcode(ERRCODE_NULL_VALUE_NOT_ALLOWED), errmsg("\"%s\" must not be NULL", "local_table")));
	htable_procedure_begin(fcinfo, name);
	htable_ddl_check_writable(name);
	(void) htable_check_caller_owns_table(relid);
	htable_move_waive_lock_timeout();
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

/* Returns InvalidOid if it has locked all tables.  Otherwise it locks none, and returns one that is busy. */
static Oid
try_to_exclude_maintenance(const List *tables)
{
	for (int i = 0; i < list_length(tables); i++)
	{
		if (ConditionalLockRelationOid(list_nth_oid(tables, i), ShareUpdateExclusiveLock))
			continue;
		for (int locked = 0; locked < i; locked++)
			UnlockRelationOid(list_nth_oid(tables, locked), ShareUpdateExclusiveLock);
		return list_nth_oid(tables, i);
	}
	return InvalidOid;
}

/*
 * Autovacuum yields only to a session that has waited for deadlock_timeout, which htable_move_try_locked never does.
 * A snapshot would make CREATE INDEX CONCURRENTLY wait for this session, which waits for it.
 */
List *
htable_move_exclude_maintenance(Oid relid, bool with_related)
{
	htable_move_waive_lock_timeout();
	for (;;)
	{
		List	   *tables = with_related ? related_tables(relid) : list_make1_oid(relid);
		List	   *dropped = !with_related ? NIL :
			htable_query_oids(relid, psprintf("SELECT unnest(ARRAY[oid, nullif(reltoastrelid, 0)]) FROM pg_class "
											  "WHERE oid IN ($1, %u)", htable_move_log_of(relid)));
		Oid			busy = try_to_exclude_maintenance(list_concat(dropped, tables));

		if (!OidIsValid(busy))
			return tables;
		InvalidateCatalogSnapshot();
		LockRelationOid(busy, ShareUpdateExclusiveLock);
		UnlockRelationOid(busy, ShareUpdateExclusiveLock);
	}
}

/*
 * Is one of the tables locked by a transaction that waits for another of them, and thus for this session?  Or by one
 * that has waited so long for any lock that its deadlock check might see this session's request, and end it?
 */
static bool
holder_is_stuck(const List *tables)
{
	const char *is_ours = "false";

	for (int i = 0; i < list_length(tables); i++)
		is_ours = psprintf("%s OR relation = %u", is_ours, list_nth_oid(tables, i));
	return htable_query(MyDatabaseId, psprintf("SELECT 1 FROM pg_locks, "
											   "LATERAL (SELECT database = $1 AND (%s)) o (ours) "
											   "GROUP BY pid HAVING bool_or(granted AND ours) AND bool_or(NOT granted "
											   "AND (ours OR waitstart < clock_timestamp() - interval '%d ms'))",
											   is_ours, DeadlockTimeout / 2)) != NIL;
}

typedef struct LockedWork
{
	const HtableMoveLocks *locks;
	bool		(*work) (void *);
	void	   *arg;
	bool		has_locks;
	bool		is_done;
} LockedWork;

/*
 * Applications lock tables in any order, so each attempt begins with another one.  The timer of lock_timeout, which is
 * free while that setting is zero, also ends the waits for HBase.
 */
static bool
lock_and_work(void *arg)
{
	LockedWork *call = arg;
	const HtableMoveLocks *locks = call->locks;
	int			n = list_length(locks->tables);
	int			timeout = FIRST_LOCK_TIMEOUT_MS * (1 + (int) (locks->stalled_ms / 1000));

	Assert(LockTimeout == 0);
	enable_timeout_after(LOCK_TIMEOUT, Min(timeout, Max(DeadlockTimeout / 2, FIRST_LOCK_TIMEOUT_MS)));
	for (int i = 0; i < n; i++)
	{
		Oid			relid = list_nth_oid(locks->tables, (locks->failures + i) % n);

		if (ConditionalLockRelationOid(relid, locks->mode))
			continue;
		if (i > 0 && holder_is_stuck(locks->tables))
			return false;
		LockRelationOid(relid, locks->mode);
	}
	CHECK_FOR_INTERRUPTS();
	call->has_locks = true;
	enable_timeout_after(LOCK_TIMEOUT, Min(FIRST_WORK_TIMEOUT_MS << Min(locks->overruns / 2, 8), MAX_WORK_TIMEOUT_MS));
	return call->work(call->arg);
}

/* A timer that has just fired must raise its error in the subtransaction. */
static bool
lock_and_work_in_time(void *arg)
{
	LockedWork *call = arg;

	call->is_done = lock_and_work(call);
	disable_timeout(LOCK_TIMEOUT, true);
	CHECK_FOR_INTERRUPTS();
	return call->is_done;
}

bool
htable_move_try_locked(HtableMoveLocks *locks, bool (*work) (void *), void *arg)
{
	LockedWork	call = {locks, work, arg};
	int64		began_at = htable_instant_now();
	ErrorData  *error;

	Assert(locks->tables != NIL && locks->overruns <= locks->failures);
	if ((error = htable_attempt(lock_and_work_in_time, &call, true)) == NULL && call.is_done)
		return true;
	disable_timeout(LOCK_TIMEOUT, false);
	if (error != NULL && error->sqlerrcode != ERRCODE_LOCK_NOT_AVAILABLE)
		ReThrowError(error);
	locks->overruns += call.has_locks;
	locks->last_stall_ms = Max(htable_instant_now() - began_at, 1);
	if ((locks->stalled_ms += locks->last_stall_ms) > MAX_STALLS_MS)
		ereport(ERROR,
				(errcode(ERRCODE_OBJECT_IN_USE),
				 errmsg("%d attempts to lock the table for a moment have failed", locks->failures + 1),
				 errdetail("The transactions on it or on related tables are long or large, and leave no gap."),
				 errhint("Pause them, and repeat the call.")));
	if (locks->failures++ == 0)
		ereport(NOTICE, (errmsg("waiting for a moment when the application's transactions allow a lock")));
	return false;
}

/* The pause lets the queued statements pass.  It is random, or each attempt would meet the next transaction's start. */
void
htable_move_await_lock_holders(const HtableMoveLocks *locks)
{
	int64		began_at = htable_instant_now();
	List	   *tags = NIL;
	int64		longest;

	for (int i = 0; i < list_length(locks->tables); i++)
	{
		LOCKTAG    *tag = palloc_object(LOCKTAG);

		SET_LOCKTAG_RELATION(*tag, MyDatabaseId, list_nth_oid(locks->tables, i));
		tags = lappend(tags, tag);
	}
	htable_move_waive_lock_timeout();
	InvalidateCatalogSnapshot();
	WaitForLockersMultiple(tags, locks->mode, false);
	list_free_deep(tags);
	longest = Min(PAUSE_FACTOR * (locks->last_stall_ms + htable_instant_now() - began_at), MAX_PAUSE_MS);
	if (locks->failures > 0)
		(void) DirectFunctionCall1(pg_sleep, Float8GetDatum(pg_prng_double(&pg_global_prng_state) * longest / 1000));
}
