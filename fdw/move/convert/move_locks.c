/*
 * move_locks.c
 *		The transactions of a concurrent move, and the locks that it takes without holding up the application.
 *
 * A session that queues for a lock makes all later statements wait.  So a step queues only briefly, for all its locks
 * or none, and has a deadline for its work.  After a failure it waits for the transactions that were in its way, and
 * tries again.  It never waits for long while it holds a lock.
 *
 * No order of locks beats writers that never rest and begin at different tables.  The switch then stops queuing, and
 * waits for a gap, since a repeated call would verify all rows again.
 */
#include "concurrent_move.h"

#include "access/xact.h"
#include "catalog/pg_class.h"
#include "catalog/pg_type.h"
#include "common/pg_prng.h"
#include "storage/lmgr.h"
#include "storage/proc.h"
#include "utils/array.h"
#include "utils/builtins.h"
#include "utils/guc.h"
#include "utils/memutils.h"
#include "utils/snapmgr.h"
#include "utils/timeout.h"

PG_FUNCTION_INFO_V1(htable_move_blocking_pids);

/* How long the first attempts queue.  That grows by as much with each second of failed attempts. */
#define FIRST_LOCK_TIMEOUT_MS	100

/* While it holds a lock, an attempt looks for stuck holders after so long, and then after twice as long each time. */
#define FIRST_LOOK_MS			10

/* How long the work under the locks may take at first.  That doubles with every other overrun, up to the maximum. */
#define FIRST_WORK_TIMEOUT_MS	300
#define MAX_WORK_TIMEOUT_MS		2400

/* No gap helps if the work itself is too slow. */
#define MAX_OVERRUNS			30

/* A step stops queuing once its failed attempts have held up the application for this long in all. */
#define MAX_STALLS_MS			30000

/* The pause after a failed attempt lasts for up to this multiple of the attempt and the wait. */
#define PAUSE_FACTOR			4

/* A wait for other transactions ends after this time, so that the log is applied. */
#define MAX_WAIT_MS				5000

/* A switch that has waited for this long names the sessions in its way, even if it still queues. */
#define NOTICE_AFTER_MS			60000

#define GAP_POLL_MS				200

/* A warning names at most so many sessions. */
#define MAX_NAMED_SESSIONS		20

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

	htable_require_argument(fcinfo, 0, "local_table");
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

/* ---- waits with a time limit ---- */

typedef struct TimedCall
{
	bool		(*run) (void *);
	void	   *arg;
	bool		result;
} TimedCall;

/* A timer that has just fired must raise its error in the subtransaction. */
static bool
run_and_stop_timer(void *arg)
{
	TimedCall  *call = arg;

	call->result = call->run(call->arg);
	disable_timeout(LOCK_TIMEOUT, true);
	CHECK_FOR_INTERRUPTS();
	return call->result;
}

/*
 * Calls a function that starts the timer of lock_timeout, which is free while that setting is zero, and also ends the
 * waits for HBase.  Rolls its work back and returns false if the timer fires, or if the function returns false.
 */
static bool
run_timed(bool (*run) (void *), void *arg)
{
	TimedCall	call = {run, arg};
	ErrorData  *error;

	Assert(LockTimeout == 0);
	error = htable_attempt(run_and_stop_timer, &call, true);
	disable_timeout(LOCK_TIMEOUT, false);
	if (error != NULL && error->sqlerrcode != ERRCODE_LOCK_NOT_AVAILABLE)
		ReThrowError(error);
	return error == NULL && call.result;
}

typedef struct LockRequest
{
	Oid			relid;
	LOCKMODE	mode;
	int			timeout;
} LockRequest;

static bool
queue_for_table(void *arg)
{
	const LockRequest *request = arg;

	enable_timeout_after(LOCK_TIMEOUT, request->timeout);
	LockRelationOid(request->relid, request->mode);
	return true;
}

/* ---- tables ---- */

/*
 * The switch locks the table's ancestors, and the tables at the other ends of its foreign keys.  Locking an ancestor
 * makes statements wait before they are planned, so that none routes a row into a partition that has changed its kind.
 */
static void
find_tables(HtableMoveLocks *locks)
{
	Oid			relid = locks->relid;
	List	   *tables = NIL;
	List	   *related;

	locks->tables = locks->given != NIL ? locks->given : list_make1_oid(relid);
	locks->first_readable = list_length(locks->tables);
	if (!locks->is_switch)
		return;
	if (locks->adds_parent)
		tables = htable_query_oids(relid, "SELECT DISTINCT c.oid FROM pg_depend "
								   "LEFT JOIN pg_rewrite r ON (r.tableoid, r.oid) = (classid, objid) "
								   "JOIN pg_class c ON c.oid = coalesce(ev_class, objid) "
								   "WHERE refclassid = 'pg_class'::regclass AND refobjid = $1 "
								   "AND (relkind = 'v' AND r.oid = objid OR relkind = 'S' AND classid = refclassid)");
	tables = list_concat(tables, htable_query_oids(relid, "SELECT relid::oid FROM pg_partition_ancestors($1) "
												   "WITH ORDINALITY ORDER BY ordinality DESC"));
	tables = list_append_unique_oid(tables, relid);
	related = htable_query_oids(relid, "SELECT unnest(ARRAY[conrelid, confrelid]) FROM pg_constraint "
								"WHERE contype = 'f' AND $1 IN (conrelid, confrelid)");
	foreach_ptr(const HtableForeignKey, key, htable_fkeys_of_table(relid))
		related = list_concat(related, list_make4_oid(key->from.relid, htable_fkey_storage(key->from.relid),
													  key->to.relid, htable_fkey_storage(key->to.relid)));
	foreach_oid(other, related)
	{
		if (!list_member_oid(tables, other) && htable_table_may_be_dumped(other))
			tables = lappend_oid(tables, other);
	}
	locks->first_readable = list_length(tables);
	locks->tables = list_concat_unique_oid(tables, related);
}

static LOCKMODE
mode_of_table(const HtableMoveLocks *locks, int position)
{
	Assert(position < list_length(locks->tables) && locks->first_readable <= list_length(locks->tables));
	return position < locks->first_readable ? locks->mode : ShareRowExclusiveLock;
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
bool
htable_move_exclude_maintenance(HtableMoveLocks *locks)
{
	htable_move_waive_lock_timeout();
	for (;;)
	{
		List	   *dropped = NIL;
		Oid			busy;

		if (locks->is_switch)
			dropped = htable_query_oids(locks->relid, psprintf("SELECT unnest(ARRAY[oid, nullif(reltoastrelid, 0)]) "
															   "FROM pg_class WHERE oid IN ($1, %u)",
															   htable_move_log_of(locks->relid)));
		find_tables(locks);
		if (!OidIsValid(busy = try_to_exclude_maintenance(list_concat(dropped, locks->tables))))
			return true;
		InvalidateCatalogSnapshot();
		if (!locks->is_switch)
			LockRelationOid(busy, ShareUpdateExclusiveLock);
		else if (!run_timed(queue_for_table, &(LockRequest) {
			busy, ShareUpdateExclusiveLock, Min(DeadlockTimeout, INT_MAX - MAX_WAIT_MS) + MAX_WAIT_MS
		}))
			return false;
		UnlockRelationOid(busy, ShareUpdateExclusiveLock);
	}
}

/* ---- the sessions in the way ---- */

/* Returns a condition on pg_locks: the lock conflicts with one of ours.  $1 is the database. */
static char *
conflict_sql(const HtableMoveLocks *locks)
{
	StringInfo	exclusive = makeStringInfo();
	StringInfo	readable = makeStringInfo();

	for (int i = 0; i < list_length(locks->tables); i++)
		appendStringInfo(mode_of_table(locks, i) == AccessExclusiveLock ? exclusive : readable, ",%u",
						 list_nth_oid(locks->tables, i));
	return psprintf("database = $1 AND mode <> 'SIReadLock' AND (relation = ANY ('{0%s}') OR relation = ANY ('{0%s}') "
					"AND mode NOT IN ('AccessShareLock', 'RowShareLock'))", exclusive->data, readable->data);
}

/*
 * Is one of the tables locked by a transaction that waits for another of them, and thus for this session?  Or by one
 * that has waited so long for any lock that its deadlock check might see this session's request, and end it?
 */
static bool
holder_is_stuck(const HtableMoveLocks *locks)
{
	return htable_query(MyDatabaseId, psprintf("SELECT 1 FROM pg_locks, LATERAL (SELECT %s) o (ours) "
											   "GROUP BY pid HAVING bool_or(granted AND ours) AND bool_or(NOT granted "
											   "AND (ours OR waitstart < clock_timestamp() - interval '%d ms'))",
											   conflict_sql(locks), DeadlockTimeout / 2)) != NIL;
}

/* Returns the holders' process IDs as strings; "0" is a prepared transaction. */
static List *
holders_of_tables(const HtableMoveLocks *locks, int except)
{
	return htable_query(MyDatabaseId, psprintf("SELECT DISTINCT coalesce(pid, 0) FROM pg_locks WHERE %s AND granted "
											   "AND pid IS DISTINCT FROM %d ORDER BY 1", conflict_sql(locks), except));
}

/* Returns the holding transactions as String nodes, without those that htable_move_exclude_maintenance deals with. */
static List *
holding_transactions(const HtableMoveLocks *locks)
{
	List	   *ids = htable_query(MyDatabaseId, psprintf("SELECT DISTINCT virtualtransaction FROM pg_locks WHERE %s "
														  "AND granted AND mode <> 'ShareUpdateExclusiveLock' "
														  "AND pid IS DISTINCT FROM pg_backend_pid()",
														  conflict_sql(locks)));
	ListCell   *lc;

	foreach(lc, ids)
		lfirst(lc) = makeString(lfirst(lc));
	return ids;
}

static char *
describe_holders(const HtableMoveLocks *locks)
{
	List	   *pids = holders_of_tables(locks, MyProcPid);
	const char *list;

	if (pids == NIL)
		return psprintf("No session is in its way now. %d attempts have got their locks, but have not ended in time.",
						locks->overruns);
	list = linitial(pids);
	for (int i = 1; i < Min(list_length(pids), MAX_NAMED_SESSIONS); i++)
		list = psprintf("%s, %s", list, (char *) list_nth(pids, i));
	return psprintf("The transactions on it or on related tables are long or large, and leave no gap. "
					"Processes in its way: %s%s.", list, list_length(pids) > MAX_NAMED_SESSIONS ? " and others" : "");
}

/* SQL function htable_move_blocking_pids(local_table, mover). */
Datum
htable_move_blocking_pids(PG_FUNCTION_ARGS)
{
	HtableMoveLocks locks = {PG_GETARG_OID(0), AccessExclusiveLock,.is_switch = true};
	ArrayBuildState *pids = initArrayResult(INT4OID, CurrentMemoryContext, false);

	find_tables(&locks);
	foreach_ptr(const char, pid, holders_of_tables(&locks, PG_GETARG_INT32(1)))
		(void) accumArrayResult(pids, Int32GetDatum(pg_strtoint32(pid)), false, INT4OID, CurrentMemoryContext);
	PG_RETURN_DATUM(makeArrayResult(pids, CurrentMemoryContext));
}

/* ---- attempts ---- */

static bool
may_queue(const HtableMoveLocks *locks)
{
	return locks->stalled_ms <= MAX_STALLS_MS;
}

/* Once this session has a lock, a holder can get stuck at any moment. */
static bool
lock_table(const HtableMoveLocks *locks, int position, bool is_first, int64 until)
{
	LockRequest request = {list_nth_oid(locks->tables, position), mode_of_table(locks, position)};

	if (ConditionalLockRelationOid(request.relid, request.mode))
		return true;
	for (int64 slice = FIRST_LOOK_MS; may_queue(locks) && (is_first || !holder_is_stuck(locks)); slice *= 2)
	{
		int64		left = until - htable_instant_now();

		if (left <= 0)
			break;
		request.timeout = (int) (is_first ? left : Min(slice, left));
		if (run_timed(queue_for_table, &request))
			return true;
	}
	return false;
}

typedef struct LockedWork
{
	const HtableMoveLocks *locks;
	bool		(*work) (void *);
	void	   *arg;
	bool		has_locks;
} LockedWork;

/* Applications lock tables in any order, so each attempt begins with another one. */
static bool
lock_and_work(void *arg)
{
	LockedWork *call = arg;
	const HtableMoveLocks *locks = call->locks;
	int			n = list_length(locks->tables);
	int64		until = htable_instant_now() + Min(FIRST_LOCK_TIMEOUT_MS * (1 + locks->stalled_ms / 1000),
												   Max(DeadlockTimeout / 2, FIRST_LOCK_TIMEOUT_MS));

	for (int i = 0; i < n; i++)
	{
		if (!lock_table(locks, (locks->failures + i) % n, i == 0, until))
			return false;
	}
	call->has_locks = true;
	if (call->work == NULL)
		return true;
	enable_timeout_after(LOCK_TIMEOUT, Min(FIRST_WORK_TIMEOUT_MS << Min(locks->overruns / 2, 8), MAX_WORK_TIMEOUT_MS));
	return call->work(call->arg);
}

static void
report_holders(const HtableMoveLocks *locks, int level)
{
	ereport(level,
			(errcode(ERRCODE_OBJECT_IN_USE),
			 level == WARNING ?
			 errmsg("the move of table \"%s\" finds no moment to lock it", get_rel_name(locks->relid)) :
			 errmsg("the move of table \"%s\" is still waiting to lock it", get_rel_name(locks->relid)),
			 errdetail_internal("%s", describe_holders(locks)),
			 errhint("If sessions are in its way, pause or end them for a few seconds. "
					 "The call keeps the copy current meanwhile.")));
}

bool
htable_move_try_locked(HtableMoveLocks *locks, bool (*work) (void *), void *arg)
{
	LockedWork	call = {locks, work, arg};
	int64		began_at = htable_instant_now();
	bool		has_queued = may_queue(locks);

	Assert(locks->tables != NIL && locks->overruns <= locks->failures);
	if (run_timed(lock_and_work, &call))
		return true;
	locks->overruns += call.has_locks;
	locks->last_stall_ms = Max(htable_instant_now() - began_at, 1);
	locks->stalled_ms += locks->last_stall_ms;
	if (locks->overruns >= MAX_OVERRUNS && !may_queue(locks))
		ereport(ERROR,
				(errcode(ERRCODE_OBJECT_IN_USE),
				 errmsg("%d attempts have got their locks, but have not ended in time", locks->overruns),
				 errdetail("The work under the locks may take at most %d ms.", MAX_WORK_TIMEOUT_MS),
				 errhint("Check that HBase and the event triggers are fast. "
						 "If the table has many views, repeat the call without the argument \"parent\".")));
	if (!may_queue(locks) && !locks->is_switch)
		ereport(ERROR,
				(errcode(ERRCODE_OBJECT_IN_USE),
				 errmsg("%d attempts to get a lock for a moment have failed", locks->failures + 1),
				 errdetail_internal("%s", describe_holders(locks)),
				 errhint("Pause them, and repeat the call.")));
	if (has_queued && !may_queue(locks))
		report_holders(locks, WARNING);
	if (locks->failures++ == 0)
		ereport(NOTICE, (errmsg("waiting for a moment when the application's transactions allow a lock")));
	return false;
}

/* ---- between attempts ---- */

static void
sleep_for(double ms)
{
	InvalidateCatalogSnapshot();
	(void) DirectFunctionCall1(pg_sleep, Float8GetDatum(ms / 1000));
}

static bool
wait_for_current_holders(void *arg)
{
	const HtableMoveLocks *locks = arg;
	List	   *tags = NIL;
	int			timeout_ms = MAX_WAIT_MS;

	foreach_oid(table_oid, locks->tables)
	{
		LOCKTAG    *tag = palloc_object(LOCKTAG);

		SET_LOCKTAG_RELATION(*tag, MyDatabaseId, table_oid);
		tags = lappend(tags, tag);
	}
	InvalidateCatalogSnapshot();
	if (locks->gives_up_at != 0)
		timeout_ms = (int) Max(Min(locks->gives_up_at - htable_instant_now(), MAX_WAIT_MS), 1);
	enable_timeout_after(LOCK_TIMEOUT, timeout_ms);
	WaitForLockersMultiple(list_copy_head(tags, locks->first_readable), locks->mode, false);
	WaitForLockersMultiple(list_copy_tail(tags, locks->first_readable), ShareRowExclusiveLock, false);
	return true;
}

static bool
wait_for_gap(const HtableMoveLocks *locks, double most_ms)
{
	for (int waited = 0; holding_transactions(locks) != NIL; waited += GAP_POLL_MS)
	{
		if (waited >= most_ms)
			return false;
		sleep_for(GAP_POLL_MS);
	}
	return true;
}

/* The pause lets the queued statements pass.  It is random, or each attempt would meet the next transaction's start. */
static bool
await_chance(HtableMoveLocks *locks)
{
	int64		began_at = htable_instant_now();
	double		factor = locks->failures > 0 ? PAUSE_FACTOR * pg_prng_double(&pg_global_prng_state) : 0;
	double		pause;
	List	   *before;

	find_tables(locks);
	if (locks->waiting_since == 0)
		locks->waiting_since = began_at;
	if (locks->is_switch && !locks->has_told && began_at - locks->waiting_since > NOTICE_AFTER_MS)
	{
		report_holders(locks, NOTICE);
		locks->has_told = true;
	}
	/* If only VACUUM has outlasted the wait, the next attempt deals with it. */
	before = holding_transactions(locks);
	if (may_queue(locks) && !run_timed(wait_for_current_holders, locks))
		return list_intersection(before, holding_transactions(locks)) == NIL;
	pause = factor * (htable_instant_now() - began_at);
	sleep_for(factor * locks->last_stall_ms);
	locks->last_stall_ms = 0;
	if (!may_queue(locks))
		return wait_for_gap(locks, MAX_WAIT_MS);
	/* The operator may pause the application at any time now. */
	if (locks->has_told)
		(void) wait_for_gap(locks, pause);
	else
		sleep_for(pause);
	return true;
}

/* The calls can go on for days, so they leave nothing in memory. */
bool
htable_move_await_chance(HtableMoveLocks *locks)
{
	MemoryContext context = AllocSetContextCreate(CurrentMemoryContext, "htable_fdw wait", ALLOCSET_DEFAULT_SIZES);
	MemoryContext caller = MemoryContextSwitchTo(context);
	bool		is_due;

	htable_move_waive_lock_timeout();
	is_due = await_chance(locks);
	locks->tables = NIL;
	MemoryContextSwitchTo(caller);
	MemoryContextDelete(context);
	return is_due;
}

void
htable_lock_all_tables(List *relids, LOCKMODE mode)
{
	HtableMoveLocks locks = {
		.mode = mode,.given = relids,.gives_up_at = LockTimeout > 0 ? htable_instant_now() + LockTimeout : 0
	};
	int			level = NewGUCNestLevel();

	htable_move_waive_lock_timeout();
	for (find_tables(&locks); !htable_move_try_locked(&locks, NULL, NULL); find_tables(&locks))
	{
		do
		{
			if (locks.gives_up_at != 0 && htable_instant_now() >= locks.gives_up_at)
				ereport(ERROR,
						(errcode(ERRCODE_LOCK_NOT_AVAILABLE), errmsg("canceling statement due to lock timeout")));
		} while (!htable_move_await_chance(&locks));
	}
	AtEOXact_GUC(true, level);
}
