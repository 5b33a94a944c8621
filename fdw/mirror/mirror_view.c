/*
 * mirror_view.c
 *		The view htable_mirrors, and the warning at a mirror's end.  The view contacts neither HBase
 *		nor the workers, so it answers even if they are stuck.
 */
#include "mirror_peer.h"

#include "access/xlog.h"
#include "funcapi.h"
#include "utils/builtins.h"
#include "utils/tuplestore.h"

/* Age of an unapplied change at which the state is "lagging", unless htable_fdw.mirror_warn_after is lower. */
#define LAGGING_STATE_MIN_AGE_MS	5000

/* Age at which the view reports changes that were postponed because their region could not be read. */
#define POSTPONED_WARNING_MIN_AGE_MS	1000

/* Maximum number of failed rows that the view searches for the latest error. */
#define MAX_FAILED_ROWS_TO_SEARCH	1000

/* Time that an ending mirror waits for a scan of the outbox, which takes milliseconds unless the receiver is stuck. */
#define OUTBOX_FLUSH_TIMEOUT_MS	5000
#define OUTBOX_FLUSH_POLL_MS	5

enum
{
	VIEW_LOCAL, VIEW_FOREIGN, VIEW_STATE, VIEW_WAITING, VIEW_DELAY, VIEW_CHANGED, VIEW_COMPARED, VIEW_HEALED, VIEW_PEER,
	VIEW_WARNING, VIEW_ERROR, VIEW_COLUMNS
};

/* Everything from which a mirror's row in the view htable_mirrors is computed. */
typedef struct MirrorStatus
{
	const HtableMirror *mirror;
	bool		has_workers;	/* the workers should be running, since this server is not a standby */
	HtableScheduleStatus scheduled;
	HtableQueueTotals queued;
	HtableQueueTotals postponed;
	List	   *failures;
	TimestampTz oldest;			/* when HBase wrote the oldest unapplied change; DT_NOEND if there is none */
} MirrorStatus;

PG_FUNCTION_INFO_V1(htable_mirrors);

static bool
worker_runs_in_this_database(HtableWorker worker)
{
	return htable_is_mirror_database() && htable_worker_is_running(worker);
}

static bool
is_older_than_ms(TimestampTz moment, int ms)
{
	return moment != DT_NOEND && TimestampDifferenceExceeds(moment, GetCurrentTimestamp(), ms);
}

static MirrorStatus
gather_mirror_status(const HtableMirror *mirror)
{
	MirrorStatus status = {
		.mirror = mirror,
		.has_workers = !RecoveryInProgress(),
		.scheduled = htable_schedule_mirror_status(mirror->local),
		.queued = htable_queue_unapplied_totals(mirror, PG_INT64_MAX),
		.postponed = htable_private_list_count(mirror->local, HTABLE_LIST_POSTPONED, PG_INT64_MAX),
		.failures = htable_failed_rows_read(mirror->local, 0, MAX_FAILED_ROWS_TO_SEARCH, false)
	};

	status.oldest = Min(status.queued.oldest, status.postponed.oldest);
	if (status.scheduled.unshipped.cause != RC_BACKLOG_NONE)
		status.oldest = Min(status.oldest, status.scheduled.unshipped.since);
	return status;
}

/* ---- the state ---- */

/* Returns true if a lock blocks the mirror.  Tests the lock again, since the worker may not have seen its release. */
static bool
mirror_is_blocked_by_lock(const MirrorStatus *status)
{
	for (int job = 0; job < HTABLE_JOB_COUNT; job++)
		if (status->scheduled.progress.lock_timed_out[job])
			return true;
	return status->scheduled.is_blocked && htable_mirror_is_locked(status->mirror);
}

static bool
changes_can_reach_mirror(const MirrorStatus *status)
{
	if (!status->has_workers)
		return true;
	/* Without a mirror database, the workers' shared memory does not exist. */
	if (!worker_runs_in_this_database(HTABLE_RECEIVER))
		return false;
	for (int trouble = 0; trouble <= HTABLE_TROUBLE_DISABLED; trouble++)
		if (htable_mirror_problem_get(trouble) != NULL)
			return false;
	return status->mirror->warning == NULL;
}

/*
 * Returns true if a worker has served the mirror, or it was compared with HBase, since the workers last checked for
 * missed changes.  Rereads the mirror's list row, since status->mirror may be older than that.
 */
static bool
mirror_processed_since_gap_check(const MirrorStatus *status)
{
	const HtableMirror *latest = htable_mirror_find(status->mirror->local);

	if (!status->has_workers || latest == NULL)
		return true;
	return Max(status->scheduled.progress.checked_at, latest->compared_at) >= htable_worker_last_gap_check_time() &&
		(status->mirror->comparing || !latest->comparing);
}

static const char *
mirror_state_name(const MirrorStatus *status)
{
	if (status->has_workers && !worker_runs_in_this_database(HTABLE_FOLLOWER))
		return "stopped";
	if (status->mirror->error != NULL)
		return "failed";
	if (mirror_is_blocked_by_lock(status))
		return "blocked";
	if (!changes_can_reach_mirror(status) || status->scheduled.unshipped.cause != RC_BACKLOG_NONE ||
		is_older_than_ms(status->postponed.received, POSTPONED_WARNING_MIN_AGE_MS) ||
		is_older_than_ms(status->oldest, Min(LAGGING_STATE_MIN_AGE_MS, htable_mirror_warn_after * 1000)))
		return "lagging";
	if (!mirror_processed_since_gap_check(status))
		return "lagging";
	if (status->failures != NIL)
		return "incomplete";
	return status->mirror->comparing ? "comparing" : "following";
}

const char *
htable_mirror_state(const HtableMirror *mirror)
{
	MirrorStatus status = gather_mirror_status(mirror);

	return mirror_state_name(&status);
}

/* ---- warnings and errors ---- */

/*
 * Returns true if writes of this database may have reached neither the mirror nor the queue.  The outbox also lists
 * writes that HBase has shipped since the receiver's last scan, and only the receiver can tell those apart.  So it is
 * asked to drop them, and to queue the others.
 */
static bool
outbox_has_unshipped_keys(const HtableMirror *mirror)
{
	if (htable_outbox_has_keys_of(mirror->table_name) && worker_runs_in_this_database(HTABLE_RECEIVER))
	{
		uint64		request = htable_outbox_request_flush();
		TimestampTz deadline = ms_from_now(OUTBOX_FLUSH_TIMEOUT_MS);

		while (!htable_outbox_flush_is_done(request) && GetCurrentTimestamp() < deadline)
			htable_worker_wait_latch_or_socket(OUTBOX_FLUSH_POLL_MS, -1);
	}
	return htable_outbox_has_keys_of(mirror->table_name);
}

void
htable_mirror_warn_if_incomplete(const HtableMirror *mirror)
{
	/* Changes pass from the outbox to the queue, so that is read second. */
	bool		has_own_writes = outbox_has_unshipped_keys(mirror) ||
		(get_rel_relkind(mirror->foreign) == RELKIND_FOREIGN_TABLE &&
		 htable_pending_find(GetForeignServerIdByRelId(mirror->foreign), mirror->table_name) != NULL);
	MirrorStatus status = gather_mirror_status(mirror);
	bool		has_unfinished_work = status.failures != NIL || status.oldest != DT_NOEND || mirror->error != NULL ||
		mirror->comparing;

	if (has_unfinished_work || !changes_can_reach_mirror(&status) || !mirror_processed_since_gap_check(&status) ||
		has_own_writes)
		ereport(WARNING,
				(errmsg("mirror \"%s\" %s", get_rel_name(mirror->local),
						status.failures != NIL ? "ends with failed rows" : "may end with waiting changes"),
				 errhint("If you need a complete copy, call htable_mirror() again.")));
}

static void
append_line(StringInfo out, const char *line)
{
	if (line != NULL)
		appendStringInfo(out, "%s%s", out->len > 0 ? "\n" : "", line);
}

static const char *
format_mirror_warnings(const MirrorStatus *status)
{
	static const char *const causes[] = {
		[RC_BACKLOG_NONE] = NULL,
		[RC_BACKLOG_UNREAD] = "a region server has not shipped its latest writes",
		[RC_BACKLOG_UNSENT] = "a region server reports replication lag",
		[RC_BACKLOG_SILENT] = "a region server has stopped reporting to the master",
		[RC_BACKLOG_DEAD] = "the WAL of a dead region server is not shipped yet"
	};
	const HtableMirror *mirror = status->mirror;
	const HtableUnshippedBacklog *unshipped = &status->scheduled.unshipped;
	StringInfoData out;

	initStringInfo(&out);
	if (status->has_workers && !worker_runs_in_this_database(HTABLE_RECEIVER))
		append_line(&out, psprintf("HBase keeps its logs, since no receiver runs, "
								   "unless this server is a copy and its original serves peer \"%s\".",
								   mirror->peer));
	if (htable_is_mirror_database())
	{
		for (int trouble = 0; trouble < HTABLE_TROUBLE_COUNT; trouble++)
			append_line(&out, htable_mirror_problem_get(trouble));
	}
	append_line(&out, mirror->warning);
	append_line(&out, htable_queue_lag_warning(mirror));
	/* An idle region server normally sleeps before it reads its WAL, so warn of unread WAL only after a while. */
	if (unshipped->cause != RC_BACKLOG_UNREAD || is_older_than_ms(unshipped->since, htable_mirror_warn_after * 1000))
		append_line(&out, causes[unshipped->cause]);
	if (is_older_than_ms(status->postponed.received, POSTPONED_WARNING_MIN_AGE_MS))
		append_line(&out, "changes wait for a region that does not answer, or does not show them yet");
	if (mirror->comparing && status->scheduled.progress.timeouts[HTABLE_JOB_COMPARE] > 0)
		append_line(&out, "the comparison waits for a region that does not answer");
	if (status->failures != NIL)
		append_line(&out, "rows are set aside; htable_mirror_errors lists them");
	return out.len > 0 ? out.data : NULL;
}

static const char *
latest_error_of_mirror(const MirrorStatus *status)
{
	const HtableFailedRow *last = NULL;

	foreach_ptr(HtableFailedRow, row, status->failures)
		if (last == NULL || row->failed_at > last->failed_at)
			last = row;
	if (status->mirror->error != NULL || last == NULL)
		return status->mirror->error;
	return last->error;
}

static void
emit_mirror_view_row(const ReturnSetInfo *result, const HtableMirror *mirror)
{
	MirrorStatus status = gather_mirror_status(mirror);
	Interval	delay = {.time = status.oldest != DT_NOEND ? Max(GetCurrentTimestamp() - status.oldest, 0) : 0};
	const char *warnings = format_mirror_warnings(&status);
	const char *error = latest_error_of_mirror(&status);
	bool		nulls[VIEW_COLUMNS] = {
		[VIEW_CHANGED] = mirror->changed_at == 0,[VIEW_WARNING] = warnings == NULL,[VIEW_ERROR] = error == NULL
	};
	Datum		values[VIEW_COLUMNS] = {
		[VIEW_LOCAL] = ObjectIdGetDatum(mirror->local),
		[VIEW_FOREIGN] = ObjectIdGetDatum(mirror->foreign),
		[VIEW_STATE] = CStringGetTextDatum(mirror_state_name(&status)),
		[VIEW_WAITING] = Int64GetDatum(status.queued.rows + status.postponed.rows + status.scheduled.unshipped.rows),
		[VIEW_DELAY] = PointerGetDatum(&delay),
		[VIEW_CHANGED] = TimestampTzGetDatum(mirror->changed_at),
		[VIEW_COMPARED] = TimestampTzGetDatum(mirror->compared_at),
		[VIEW_HEALED] = Int64GetDatum(mirror->repaired_rows),
		[VIEW_PEER] = CStringGetTextDatum(mirror->peer),
		[VIEW_WARNING] = CStringGetTextDatum(warnings != NULL ? warnings : ""),
		[VIEW_ERROR] = CStringGetTextDatum(error != NULL ? error : "")
	};

	tuplestore_putvalues(result->setResult, result->setDesc, values, nulls);
}

/* Implements the view htable_mirrors.  Errors may quote rows, so only roles that may see the owner's queries see it. */
Datum
htable_mirrors(PG_FUNCTION_ARGS)
{
	List	   *mirrors = htable_mirrors_with_both_tables();

	InitMaterializedSRF(fcinfo, 0);
	foreach_ptr(HtableMirror, mirror, mirrors)
		if (htable_session_may_see(htable_owner_of_relation(mirror->local)))
			emit_mirror_view_row((ReturnSetInfo *) fcinfo->resultinfo, mirror);
	return (Datum) 0;
}
