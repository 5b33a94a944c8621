/*
 * mirror_wait.c
 *		htable_mirror_wait: waits until a mirror has what this database has written.
 *
 * The receiver is asked to move the outbox to the queue.  Then all that was committed before is in
 * the queue or already applied, and the mirror must only pass the queue's end.  A change goes from
 * the queue to the postponed ones, to a comparison, or to the rows that are set aside, and never
 * back, so they are looked at in this order.
 */
#include "mirror_peer.h"

#include "access/xact.h"
#include "access/xlog.h"
#include "miscadmin.h"
#include "utils/fmgrprotos.h"

/* The pause between two looks is this share of the time that has passed, within these ms. */
#define PAUSE_SHARE		10
#define FIRST_PAUSE		1
#define LAST_PAUSE		100

/* A row that conflicts with another is waited for so many ms, since that may be on its way to another mirror. */
#define CONFLICT_PATIENCE	2000
#define FAILURES_SEEN		1000

typedef struct Wait
{
	Oid			local;
	TimestampTz began;
	TimestampTz deadline;
	uint64		request;
	TimestampTz flushed_at;		/* 0 means that the receiver has not answered yet. */
	XLogRecPtr	end;			/* The queue ended here then. */
	TimestampTz passed_at;		/* 0 means that the mirror has not passed that end yet. */
	bool		has_failures;
} Wait;

PG_FUNCTION_INFO_V1(htable_mirror_wait);

static HtableMirror *
get_mirror(Oid local)
{
	HtableMirror *mirror = htable_mirror_find(local);

	if (get_rel_name(local) == NULL)
		ereport(ERROR, (errcode(ERRCODE_UNDEFINED_TABLE), errmsg("relation with OID %u does not exist", local)));
	if (mirror == NULL || !htable_mirror_is_whole(mirror))
		ereport(ERROR, (errcode(ERRCODE_WRONG_OBJECT_TYPE), errmsg("\"%s\" is not a mirror", get_rel_name(local))));
	return mirror;
}

static void
check_can_wait(Oid local)
{
	if (pg_class_aclcheck(local, GetUserId(), ACL_SELECT) != ACLCHECK_OK &&
		pg_attribute_aclcheck_all(local, GetUserId(), ACL_SELECT, ACLMASK_ANY) != ACLCHECK_OK)
		aclcheck_error(ACLCHECK_NO_PRIV, OBJECT_TABLE, get_rel_name(local));
	get_mirror(local);
	if (RecoveryInProgress() || !htable_mirror_is_served())
		ereport(ERROR,
				(errcode(ERRCODE_OBJECT_NOT_IN_PREREQUISITE_STATE),
				 errmsg("cannot wait for mirror \"%s\"", get_rel_name(local)),
				 errdetail("No workers of mirrors run in this database.")));
	if (IsolationUsesXactSnapshot())
		ereport(ERROR,
				(errcode(ERRCODE_FEATURE_NOT_SUPPORTED),
				 errmsg("cannot wait for mirror \"%s\" in this isolation level", get_rel_name(local)),
				 errdetail("The transaction's snapshot would not show the rows that arrive."),
				 errhint("Wait before the transaction begins, or use READ COMMITTED.")));
}

static bool
has_fresh_conflict(const Wait *wait, const List *failures)
{
	ListCell   *lc;

	foreach(lc, failures)
	{
		const HtableFailure *failure = lfirst(lc);

		if (failure->retry == HTABLE_RETRY_ALONE ||
			(failure->retry == HTABLE_RETRY_SOON &&
			 !TimestampDifferenceExceeds(Min(failure->failed_at, wait->passed_at), GetCurrentTimestamp(), CONFLICT_PATIENCE)))
			return true;
	}
	return false;
}

/* Only a turn finds out whether a changed declaration or a TRUNCATE of the local table calls for a comparison. */
static bool
has_had_turn(const Wait *wait, TimestampTz checked_at)
{
	HtableScheduled scheduled = htable_schedule_read(wait->local);

	return scheduled.progress.checked_at >= Max(wait->began, checked_at) || (scheduled.is_blocked && htable_mirror_is_locked(get_mirror(wait->local)));
}

static bool
has_arrived(Wait *wait)
{
	bool		is_flushed = htable_worker_has_flushed(wait->request);
	TimestampTz checked_at = htable_worker_checked_at();
	bool		had_turn = has_had_turn(wait, checked_at);
	const HtableMirror *mirror = get_mirror(wait->local);
	List	   *failures;

	if (!is_flushed || checked_at == DT_NOEND)
		return false;
	if (wait->flushed_at <= checked_at)
	{
		wait->end = htable_queue_end(mirror);
		wait->flushed_at = GetCurrentTimestamp();
		if (!had_turn)
			htable_schedule_poke(htable_text_bytes(mirror->table_name));
	}
	if (!had_turn || mirror->applied < wait->end || htable_own_count(wait->local, HTABLE_LIST_POSTPONED, PG_INT64_MAX).unread <= wait->flushed_at ||
		htable_comparison_closes_gap(wait->local))
		return false;
	if (wait->passed_at == 0)
		wait->passed_at = GetCurrentTimestamp();
	failures = htable_failures_read(wait->local, 0, FAILURES_SEEN, false);
	wait->has_failures = failures != NIL;
	return !has_fresh_conflict(wait, failures) || GetCurrentTimestamp() >= wait->deadline;
}

static void
pause_or_give_up(const Wait *wait)
{
	TimestampTz now = GetCurrentTimestamp();

	if (now >= wait->deadline)
		ereport(ERROR,
				(errcode(ERRCODE_QUERY_CANCELED),
				 errmsg("timed out while waiting for mirror \"%s\"", get_rel_name(wait->local)),
				 errdetail("Its state is \"%s\".", htable_mirror_state(get_mirror(wait->local))),
				 errhint("The view htable_mirrors shows the mirror's state and replication lag to its owner.")));
	htable_worker_wait(Max(Min(TimestampDifferenceMilliseconds(wait->began, now) / PAUSE_SHARE, LAST_PAUSE), FIRST_PAUSE), -1);
}

/* htable_mirror_wait(local_table, timeout): false if rows are set aside. */
Datum
htable_mirror_wait(PG_FUNCTION_ARGS)
{
	Wait		wait = {.local = PG_GETARG_OID(0),.began = GetCurrentTimestamp()};
	MemoryContext caller;

	check_can_wait(wait.local);
	wait.deadline = DatumGetTimestampTz(DirectFunctionCall2(timestamptz_pl_interval, TimestampTzGetDatum(wait.began), PG_GETARG_DATUM(1)));
	if (wait.deadline <= wait.began)
		ereport(ERROR, (errcode(ERRCODE_INVALID_PARAMETER_VALUE), errmsg("timeout must be greater than zero")));
	wait.request = htable_worker_request_flush();
	caller = MemoryContextSwitchTo(AllocSetContextCreate(CurrentMemoryContext, "htable_fdw wait", ALLOCSET_DEFAULT_SIZES));
	for (; !has_arrived(&wait); MemoryContextReset(CurrentMemoryContext))
		pause_or_give_up(&wait);
	MemoryContextDelete(MemoryContextSwitchTo(caller));
	if (wait.has_failures)
		htable_failures_warn(wait.local);
	PG_RETURN_BOOL(!wait.has_failures);
}
