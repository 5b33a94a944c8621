/*
 * mirror_apply.c
 *		The workers that write the local tables.
 *
 * A worker serves one mirror at a time.  In such a "turn" it applies one batch of the queue, then runs
 * one step of each other job that has work.  Each job is one transaction that also stores the mirror's
 * position, so repeating it after a crash is harmless.  From opening the tables through COMMIT, the
 * worker runs as the mirror's owner.
 */
#include "mirror_peer.h"

#include "storage/ipc.h"
#include "storage/lmgr.h"

/* Delay before a worker serves a mirror again that had nothing to do. */
#define IDLE_MIRROR_RECHECK_MS	1000

/* Delay before a worker serves a mirror again that was locked. */
#define LOCKED_MIRROR_RECHECK_MS	100

/* Bounds of the delay before postponed changes are retried; between them, the delay equals the changes' age. */
#define POSTPONED_RETRY_MIN_DELAY_MS	5
#define POSTPONED_RETRY_MAX_DELAY_MS	1000

/* Time that a region has to answer in a mirror job's first attempt. */
#define REGION_RESPONSE_TIMEOUT_MS	1000

/* Increase of the region timeout after each consecutive attempt that timed out. */
#define REGION_TIMEOUT_INCREMENT_MS	250

/* Maximum total increase of the region timeout. */
#define REGION_TIMEOUT_MAX_EXTRA_MS	20000

/*
 * Age at which a change counts as visible although its region says otherwise.  Its sequence number is then
 * forged, or dates from before a restore.
 */
#define ASSUME_CHANGE_VISIBLE_AFTER_MS	60000

/* Bounds of the delay between retries of conflicting rows, which doubles after each round. */
#define ROW_RETRY_MIN_DELAY_MS	50
#define ROW_RETRY_MAX_DELAY_MS	5000

/* Minimum delay between retry rounds, per row that failed again: each such row consumes a transaction ID. */
#define RETRY_DELAY_PER_FAILED_ROW_MS	10

/* Maximum number of failed rows that are retried whenever other rows have changed; retries cost transaction IDs. */
#define IMMEDIATE_RETRY_MAX_FAILED_ROWS	100

/* A mirror's job that may fail again pauses for this multiple of its run time. */
#define BACKOFF_RUN_TIME_MULTIPLE	3

/* Maximum delay after a job's error; the delay grows by one second with each consecutive error. */
#define JOB_ERROR_MAX_DELAY_SECS	10

#define US_PER_MS		INT64CONST(1000)

/* State of one turn, in which a worker runs the due jobs of one mirror. */
typedef struct ApplyWorkerTurn
{
	Oid			local;
	HtableMirrorJobState progress;
	bool		has_work[HTABLE_JOB_COUNT];
	bool		has_more;		/* the queue may have another batch */
	bool		is_blocked;		/* the mirror is locked or dropped, which ends the turn */

	/* State of the running job. */
	HtableMirrorJob job;
	TimestampTz began;
	const ErrorData *commit_error;	/* if not NULL, the job is being rerun because its COMMIT failed */
	bool		is_committing;	/* the job has written rows, and only COMMIT remains */
	bool		region_timed_out;	/* a region did not answer */
	TimestampTz next_run_at;	/* earliest time of the job's next run */
	uint64		retry_cursor;	/* hash of the last retried row; copied to progress.retry_cursor if the job commits */
	const char *error;
} ApplyWorkerTurn;

PGDLLEXPORT void htable_apply_main(Datum arg);

/* Returns the end of a pause of BACKOFF_RUN_TIME_MULTIPLE times the job's run time, but of at least `least_ms`. */
static TimestampTz
backoff_end_time(const ApplyWorkerTurn *turn, int64 least_ms)
{
	return Max(ms_from_now(least_ms),
			   GetCurrentTimestamp() + BACKOFF_RUN_TIME_MULTIPLE * (GetCurrentTimestamp() - turn->began));
}

/* ---- entries of the queue ---- */

static void
close_readpoints_callback(void *points)
{
	rc_readpoints_close(points);
}

/* Asks each entry's region whether its changes are visible to reads yet.  Returns one verdict per entry. */
static rc_change_visibility *
ask_if_changes_are_visible(const HtableMirrorRel *mrel, const List *entries)
{
	HtableConnection *connection = htable_session_hold(htable_session_acquire(mrel->mapping->serverid, GetUserId()));
	rc_changes *changes = palloc(sizeof(rc_changes) * list_length(entries));
	rc_change_visibility *verdicts = palloc(sizeof(rc_change_visibility) * list_length(entries));
	rc_readpoints *points;
	rc_error	err;
	rc_status	status;

	foreach_ptr(HtableQueueEntry, entry, entries)
	{
		changes[foreach_current_index(entry)] = entry->changes;
		changes[foreach_current_index(entry)].table = htable_text_bytes(mrel->mapping->table_name);
	}
	htable_session_set_deadline(connection);
	status = rc_readpoints_open(htable_session_client(connection), changes, list_length(entries), mrel->timeout_ms,
								verdicts, &points, &err);
	htable_at_reset(CurrentMemoryContext, close_readpoints_callback, points);
	while (points != NULL && (status = rc_readpoints_run(points, &err)) == RC_INTERRUPTED)
		CHECK_FOR_INTERRUPTS();
	if (status != RC_OK)
		htable_mirror_raise_read_error(mrel, &err);
	return verdicts;
}

/* Returns the entries' row keys that start with `prefix`, sorted and without duplicates. */
static rc_bytes *
sorted_changed_keys_with_prefix(rc_bytes prefix, const List *entries, int *n)
{
	rc_bytes   *keys;
	int			capacity = 0;

	foreach_ptr(HtableQueueEntry, entry, entries)
		capacity += (int) entry->changes.nkeys;
	keys = palloc(sizeof(rc_bytes) * capacity);
	*n = 0;
	foreach_ptr(HtableQueueEntry, entry, entries)
	{
		rc_changes	changes = entry->changes;
		rc_bytes	key;

		for (uint32 i = 0; i < changes.nkeys && rc_changes_next_row_key(&changes.keys, &key); i++)
			if (rc_bytes_equal((rc_bytes) {key.data, Min(key.len, prefix.len)}, prefix))
				keys[(*n)++] = key;
	}
	*n = htable_mirror_sort_keys(keys, *n);
	return keys;
}

/* Schedules a comparison with HBase for each queue entry that has no row keys, which is how one is requested. */
static void
schedule_requested_comparisons(const HtableMirrorRel *mrel, const List *entries)
{
	HtableRegions regions = {.n = -1};
	List	   *ranges = NIL;

	foreach_ptr(HtableQueueEntry, entry, entries)
	{
		rc_changes	changes = entry->changes;
		rc_bytes	key;

		if (changes.nkeys > 0)
			continue;
		if (!rc_changes_next_row_key(&changes.keys, &key))
		{
			htable_comparison_request(mrel->mirror, NULL);
			return;
		}
		if (regions.n < 0)
			regions = htable_mirror_list_hbase_regions(mrel, 1);
		ranges = lappend(ranges, htable_region_key_range(&regions, changes.region, key));
	}
	if (ranges != NIL)
		htable_comparison_request(mrel->mirror, htable_ranges_union(ranges));
}

static int
compare_list_cells_by_row_key(const ListCell *a, const ListCell *b)
{
	return htable_bytes_order(lfirst(a), lfirst(b));
}

/*
 * Adds keys whose rows cannot be read yet to the mirror's list of postponed changes, one entry per region, so that
 * the next attempt need only ask whether that region answers.  The entries take their times from `model`.
 */
static void
postpone_keys_by_region(const HtableMirrorRel *mrel, List *keys, HtableQueueEntry model)
{
	HtableRegions regions = htable_mirror_list_hbase_regions(mrel, 1);

	list_sort(keys, compare_list_cells_by_row_key);
	for (int i = 0; i < list_length(keys);)
	{
		const rc_region_view *region = htable_regions_find_by_key(&regions, *(rc_bytes *) list_nth(keys, i));
		StringInfoData bytes;

		initStringInfo(&bytes);
		model.changes.nkeys = 0;
		for (; i < list_length(keys) && htable_regions_find_by_key(&regions, *(rc_bytes *) list_nth(keys, i)) == region;
			 i++, model.changes.nkeys++)
			htable_changes_add_key(&bytes, *(rc_bytes *) list_nth(keys, i));
		if (region != NULL)
			model.changes.region = htable_region_encoded_name(region->name);
		else
			model.changes.region = (rc_bytes) {NULL, 0};
		model.changes.keys = (rc_bytes) {(const uint8_t *) bytes.data, bytes.len};
		htable_private_list_add(mrel->mirror->local, HTABLE_LIST_POSTPONED, &model);
	}
}

/*
 * Applies a List of HtableQueueEntry, and returns the entries whose changes are not visible yet.  Keys whose rows
 * then turn out to be unreadable are postponed.  Sets *region_timed_out if a region did not answer.
 */
static List *
apply_visible_queue_entries(HtableMirrorRel *mrel, const List *entries, bool *region_timed_out)
{
	const rc_change_visibility *verdicts = ask_if_changes_are_visible(mrel, entries);
	HtableQueueEntry oldest = {.received = DT_NOEND,.changes.written = PG_UINT64_MAX};
	List	   *taken = NIL;
	List	   *left = NIL;
	List	   *unread;
	rc_bytes   *keys;
	int			n;

	foreach_ptr(HtableQueueEntry, entry, entries)
	{
		rc_change_visibility verdict = verdicts[foreach_current_index(entry)];

		if (verdict == RC_NOT_YET_VISIBLE &&
			TimestampDifferenceExceeds(entry->received, GetCurrentTimestamp(), ASSUME_CHANGE_VISIBLE_AFTER_MS))
			verdict = RC_VISIBLE;
		*region_timed_out |= verdict == RC_REGION_SILENT;
		if (verdict != RC_VISIBLE)
			left = lappend(left, entry);
		if (verdict == RC_REGION_SILENT || (verdict == RC_NOT_YET_VISIBLE && entry->was_read))
			continue;
		/* A write that HBase has acknowledged is visible, so after one read no session need wait for the entry. */
		entry->was_read = true;
		taken = lappend(taken, entry);
		oldest.received = Min(oldest.received, entry->received);
		oldest.changes.written = Min(oldest.changes.written, entry->changes.written);
	}
	schedule_requested_comparisons(mrel, taken);
	keys = sorted_changed_keys_with_prefix(mrel->mapping->key_prefix, taken, &n);
	unread = htable_mirror_reread_and_apply(mrel, keys, n);
	if (unread != NIL)
		postpone_keys_by_region(mrel, unread, oldest);
	*region_timed_out |= unread != NIL;
	return left;
}

/* ---- the jobs ---- */

static void
add_entries_to_postponed_list(const HtableMirrorRel *mrel, const List *entries)
{
	foreach_ptr(HtableQueueEntry, entry, entries)
		htable_private_list_add(mrel->mirror->local, HTABLE_LIST_POSTPONED, entry);
}

/* Applies one batch of the queue, and determines which of the other jobs have work. */
static void
apply_next_queue_batch(ApplyWorkerTurn *turn, HtableMirrorRel *mrel)
{
	HtableMirror *mirror = mrel->mirror;
	List	   *entries = htable_queue_read_unapplied(mirror);
	bool		region_timed_out = false;

	if (entries != NIL)
	{
		add_entries_to_postponed_list(mrel, apply_visible_queue_entries(mrel, entries, &region_timed_out));
		mirror->applied = ((HtableQueueEntry *) llast(entries))->id;
	}
	turn->has_more = entries != NIL;
	turn->has_work[HTABLE_JOB_POSTPONED] =
		htable_private_list_count(mirror->local, HTABLE_LIST_POSTPONED, 1).entries > 0;
	turn->has_work[HTABLE_JOB_RETRY] = htable_failed_rows_read(mirror->local, 0, 1, false) != NIL;
	turn->has_work[HTABLE_JOB_COMPARE] = mirror->comparing;
	for (int job = HTABLE_JOB_QUEUE + 1; job < HTABLE_JOB_COUNT; job++)
		if (!turn->has_work[job])
		{
			turn->progress.failures[job] = turn->progress.timeouts[job] = 0;
			turn->progress.lock_timed_out[job] = false;
		}
	if (region_timed_out)
		turn->progress.not_before[HTABLE_JOB_POSTPONED] = Max(turn->progress.not_before[HTABLE_JOB_POSTPONED],
															  turn->began + IDLE_MIRROR_RECHECK_MS * US_PER_MS);
}

/* Applies a batch of postponed entries.  Unfinished entries move to the end of the list if others follow the batch. */
static void
apply_postponed_changes(ApplyWorkerTurn *turn, HtableMirrorRel *mrel)
{
	HtableQueueTotals all = htable_private_list_count(turn->local, HTABLE_LIST_POSTPONED, PG_INT64_MAX);
	List	   *entries = htable_private_list_read(turn->local, HTABLE_LIST_POSTPONED);
	bool		has_others = all.entries > list_length(entries);
	List	   *left;

	turn->has_work[HTABLE_JOB_POSTPONED] = entries != NIL;
	if (all.rows > htable_mirror_queue_limit)
	{
		htable_private_list_clear(turn->local, HTABLE_LIST_POSTPONED);
		htable_comparison_request(mrel->mirror, NULL);
		return;
	}
	if (entries == NIL)
		return;
	left = apply_visible_queue_entries(mrel, entries, &turn->region_timed_out);
	if (has_others)
	{
		htable_private_list_delete(entries);
		add_entries_to_postponed_list(mrel, left);
	}
	else
		htable_private_list_delete(list_difference_ptr(entries, left));
	if (left != NIL)
		turn->next_run_at = ms_from_now(Max(Min((GetCurrentTimestamp() - all.received) / US_PER_MS,
												POSTPONED_RETRY_MAX_DELAY_MS),
											POSTPONED_RETRY_MIN_DELAY_MS));
}

/*
 * Retries the next batch of failed rows that are retried automatically.  After the last batch, schedules the next
 * round.
 */
static void
retry_next_failed_rows(ApplyWorkerTurn *turn, HtableMirrorRel *mrel)
{
	HtableMirrorJobState *progress = &turn->progress;
	List	   *failures = htable_failed_rows_read(turn->local, progress->retry_cursor,
												   HTABLE_RETRY_BATCH_MAX_ROWS, true);

	if (progress->retry_cursor == 0)
		progress->retry_failed = 0;
	if (failures == NIL)
	{
		progress->retry_pause = Min(Max(progress->retry_pause * 2, ROW_RETRY_MIN_DELAY_MS), ROW_RETRY_MAX_DELAY_MS);
		turn->retry_cursor = 0;
		turn->next_run_at = backoff_end_time(turn,
											 Max(progress->retry_pause,
												 progress->retry_failed * RETRY_DELAY_PER_FAILED_ROW_MS));
		progress->earliest_retry = Max(progress->earliest_retry, backoff_end_time(turn, ROW_RETRY_MIN_DELAY_MS));
		return;
	}
	mrel->is_isolated = ((HtableFailedRow *) linitial(failures))->retry == HTABLE_RETRY_ALONE;
	turn->region_timed_out = !htable_failed_rows_retry(mrel, failures);
	progress->retry_failed += mrel->failed;
	turn->retry_cursor = ((HtableFailedRow *) llast(failures))->hash;
	if (!mrel->is_isolated && mrel->changed == 0)
		turn->next_run_at = progress->earliest_retry = backoff_end_time(turn, 0);
}

static void
run_comparison_step(ApplyWorkerTurn *turn, HtableMirrorRel *mrel)
{
	int			rows = htable_comparison_run_next_step(mrel);

	turn->region_timed_out = rows < 0;
	turn->has_work[HTABLE_JOB_COMPARE] = mrel->mirror->comparing;
	if (rows > 0 && htable_mirror_compare_rate > 0)
		turn->next_run_at = turn->began + rows * USECS_PER_SEC / htable_mirror_compare_rate;
}

/* ---- one job's transaction ---- */

/* Returns false if one of the mirror's tables is gone, or its lock is not available. */
static bool
try_lock_both_tables(const HtableMirror *mirror)
{
	return ConditionalLockRelationOid(mirror->local, RowExclusiveLock) &&
		ConditionalLockRelationOid(mirror->foreign, AccessShareLock) && htable_mirror_tables_exist(mirror);
}

/* Locks the mirror and both of its tables, and returns it.  Returns NULL if it is gone or a lock is not available. */
static HtableMirror *
try_lock_mirror(ApplyWorkerTurn *turn)
{
	bool		has_lock = htable_mirror_lock(HTABLE_LOCK_MIRROR, turn->local, false);
	HtableMirror *mirror = htable_mirror_find(turn->local);

	turn->is_blocked = !has_lock || mirror == NULL || !try_lock_both_tables(mirror);
	if (has_lock && mirror == NULL)
		htable_schedule_remove_mirror(turn->local);
	htable_schedule_set_mirror_blocked(turn->is_blocked && mirror != NULL);
	return turn->is_blocked ? NULL : mirror;
}

static bool
another_job_is_failing(const ApplyWorkerTurn *turn)
{
	for (int job = 0; job < HTABLE_JOB_COUNT; job++)
		if (job != (int) turn->job && turn->progress.failures[job] > 0)
			return true;
	return false;
}

/* Reschedules the retry of failed rows after a job, whose changes may have freed a unique value that they need. */
static void
reschedule_retry_of_failed_rows(ApplyWorkerTurn *turn, const HtableMirrorRel *mrel)
{
	HtableMirrorJobState *progress = &turn->progress;
	bool		is_backing_off = progress->failures[HTABLE_JOB_RETRY] != 0 || progress->timeouts[HTABLE_JOB_RETRY] != 0;
	bool		may_unblock_few = mrel->changed > 0 && progress->retry_failed <= IMMEDIATE_RETRY_MAX_FAILED_ROWS;

	if (mrel->has_conflicts)
		progress->retry_pause = 0;
	turn->has_work[HTABLE_JOB_RETRY] |= mrel->has_conflicts;
	if (turn->job == HTABLE_JOB_RETRY)
		return;
	/* Many rows fail together during a large change in HBase, so wait for the rest of that change. */
	if (mrel->has_conflicts && mrel->failed > IMMEDIATE_RETRY_MAX_FAILED_ROWS)
		progress->not_before[HTABLE_JOB_RETRY] = ms_from_now(IDLE_MIRROR_RECHECK_MS);
	else if (!is_backing_off && (mrel->has_conflicts || may_unblock_few))
		progress->not_before[HTABLE_JOB_RETRY] = Min(progress->not_before[HTABLE_JOB_RETRY], progress->earliest_retry);
}

static void
run_job_in_transaction(void *arg)
{
	static void (*const jobs[HTABLE_JOB_COUNT]) (ApplyWorkerTurn *, HtableMirrorRel *) = {
		apply_next_queue_batch, apply_postponed_changes, retry_next_failed_rows, run_comparison_step
	};
	ApplyWorkerTurn *turn = arg;
	HtableMirror *mirror = try_lock_mirror(turn);
	const char *stored_table;
	HtableMirrorRel *mrel;

	if (mirror == NULL)
		return;
	stored_table = mirror->table_name;
	mrel = htable_mirror_rel_open(mirror);
	htable_schedule_set_table_names(stored_table, mirror->table_name);
	mrel->timeout_ms = REGION_RESPONSE_TIMEOUT_MS +
		Min(turn->progress.timeouts[turn->job],
			REGION_TIMEOUT_MAX_EXTRA_MS / REGION_TIMEOUT_INCREMENT_MS) * REGION_TIMEOUT_INCREMENT_MS;
	mrel->commit_error = turn->commit_error;
	htable_comparison_request_if_due(mrel);
	jobs[turn->job] (turn, mrel);
	reschedule_retry_of_failed_rows(turn, mrel);
	if (mrel->changed > 0 && turn->job != HTABLE_JOB_COMPARE)
		mirror->changed_at = GetCurrentTimestamp();
	if (!another_job_is_failing(turn))
		mirror->error = NULL;
	htable_mirror_store_list_row(mirror);
	htable_mirror_rel_close_as_owner(mrel);
	turn->is_committing = mrel->written > 0;
}

/* Stores the job's error in the mirror's list row, and logs it if it is new. */
static void
store_job_error(void *arg)
{
	const ApplyWorkerTurn *turn = arg;
	HtableMirror *mirror;

	if (!htable_mirror_lock(HTABLE_LOCK_MIRROR, turn->local, false))
		return;
	mirror = htable_mirror_find(turn->local);
	if (mirror == NULL || !htable_mirror_tables_exist(mirror))
		return;
	if (mirror->error == NULL || strcmp(mirror->error, turn->error) != 0)
		ereport(WARNING, (errmsg("replication into mirror \"%s\" has stopped: "
								 "%s", get_rel_name(mirror->local), turn->error)));
	mirror->error = turn->error;
	htable_mirror_store_list_row(mirror);
}

static ErrorData *
run_job_catching_error(ApplyWorkerTurn *turn, const ErrorData *commit_error)
{
	turn->commit_error = commit_error;
	turn->is_committing = turn->region_timed_out = false;
	turn->next_run_at = 0;
	turn->retry_cursor = turn->progress.retry_cursor;
	return htable_worker_run_in_transaction(run_job_in_transaction, turn);
}

/*
 * Runs one job of a mirror, and schedules its next run.  A trigger's writes to a foreign table may fail only at
 * COMMIT, whose error does not identify the row.  The job then runs again, and records all rows that it would change
 * as failed, to be retried one by one.
 */
static void
run_and_reschedule_job(ApplyWorkerTurn *turn, HtableMirrorJob job)
{
	HtableMirrorJobState *progress = &turn->progress;
	const ErrorData *error;

	turn->job = job;
	turn->began = GetCurrentTimestamp();
	error = run_job_catching_error(turn, NULL);
	if (error != NULL && turn->is_committing && !htable_error_is_transient(error))
		error = run_job_catching_error(turn, error);
	progress->lock_timed_out[job] = error != NULL && error->sqlerrcode == ERRCODE_LOCK_NOT_AVAILABLE;
	if (progress->lock_timed_out[job])
		progress->not_before[job] = backoff_end_time(turn, LOCKED_MIRROR_RECHECK_MS);
	else if (error != NULL)
	{
		progress->failures[job] = Min(progress->failures[job] + 1, JOB_ERROR_MAX_DELAY_SECS);
		progress->not_before[job] = ms_from_now(progress->failures[job] * INT64CONST(1000));
		turn->error = htable_mirror_format_error(error);
		htable_worker_run_get_error_text(store_job_error, turn);
	}
	if (error != NULL || turn->is_blocked)
		return;
	if (job == HTABLE_JOB_QUEUE)
		progress->checked_at = turn->began;
	progress->failures[job] = 0;
	if (turn->region_timed_out)
	{
		progress->timeouts[job]++;
		progress->not_before[job] = Max(ms_from_now(IDLE_MIRROR_RECHECK_MS), 2 * GetCurrentTimestamp() - turn->began);
	}
	else
	{
		progress->timeouts[job] = 0;
		progress->not_before[job] = turn->next_run_at;
	}
	progress->retry_cursor = turn->retry_cursor;
}

/* ---- turns ---- */

/*
 * Runs the mirror's due jobs, and returns when a worker should serve it next.  The queue job sets has_work for the
 * other jobs.
 */
static TimestampTz
run_due_jobs_of_mirror(ApplyWorkerTurn *turn)
{
	const HtableMirrorJobState *progress = &turn->progress;
	TimestampTz due;

	turn->has_work[HTABLE_JOB_QUEUE] = true;
	for (int job = 0; job < HTABLE_JOB_COUNT && !turn->is_blocked; job++)
	{
		if (turn->has_work[job] && progress->not_before[job] <= GetCurrentTimestamp())
			run_and_reschedule_job(turn, (HtableMirrorJob) job);
		if ((progress->failures[HTABLE_JOB_QUEUE] > 0 || progress->lock_timed_out[HTABLE_JOB_QUEUE]) &&
			!turn->is_blocked)
			return progress->not_before[HTABLE_JOB_QUEUE];
	}
	if (turn->is_blocked)
		return ms_from_now(LOCKED_MIRROR_RECHECK_MS);
	due = ms_from_now(turn->has_more ? 0 : IDLE_MIRROR_RECHECK_MS);
	for (int job = HTABLE_JOB_QUEUE + 1; job < HTABLE_JOB_COUNT; job++)
		if (turn->has_work[job])
			due = Min(due, Max(progress->not_before[job], GetCurrentTimestamp()));
	return due;
}

long
htable_apply_next_due_mirror(void)
{
	ApplyWorkerTurn turn = {.is_blocked = false};
	TimestampTz due;
	long		pause;

	turn.local = htable_schedule_claim_due_mirror(&turn.progress, &pause);
	if (!OidIsValid(turn.local))
		return pause;
	due = run_due_jobs_of_mirror(&turn);
	htable_schedule_release_mirror(&turn.progress, due);
	return 0;
}

void
htable_apply_main(Datum arg)
{
	TimestampTz idle_since = GetCurrentTimestamp();

	htable_worker_connect_to_database();
	if (!htable_join_apply_worker_pool())
		proc_exit(0);
	while (!htable_idle_worker_should_exit(idle_since))
	{
		long		pause;

		MemoryContextReset(CurrentMemoryContext);
		pause = htable_apply_next_due_mirror();
		if (pause == 0)
			idle_since = GetCurrentTimestamp();
		htable_worker_wait_latch_or_socket(pause, -1);
	}
}
