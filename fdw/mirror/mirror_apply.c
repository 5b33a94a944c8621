/*
 * mirror_apply.c
 *		The workers that write the local tables.
 *
 * A worker gives one mirror after the other a turn: a batch of the queue, then a step of each other
 * job that has work.  Each is a transaction with the mirror's position, so a crash repeats it without
 * harm.  From the opening of the tables through COMMIT it runs as the mirror's owner.
 */
#include "mirror_peer.h"

#include "storage/ipc.h"
#include "storage/lmgr.h"

/* These are the ms until the next turn of a mirror that has nothing to do, and of one that is locked. */
#define IDLE_PAUSE		1000
#define LOCKED_PAUSE	100

/* Postponed changes wait as long again as they have waited, within these ms. */
#define FIRST_READ_PAUSE	5
#define LAST_READ_PAUSE		1000

/* A region has so many ms to answer, and so many more after each try in a row in which one did not. */
#define FIRST_PATIENCE	1000
#define MORE_PATIENCE	250
#define MOST_PATIENCE	20000

/* ms after which a change is read that a region says it does not show: its number is forged, or of a time before a restore. */
#define VISIBILITY_PATIENCE	60000

/* The pause (ms) between retries of conflicting rows doubles from the first to the last. */
#define FIRST_RETRY_PAUSE	50
#define LAST_RETRY_PAUSE	5000

/*
 * Each row that fails again costs a transaction ID.  So the pause is at least so many ms for each, and only
 * so few rows are retried whenever other rows have changed.
 */
#define RETRY_ROW_PAUSE		10
#define FEW_FAILURES		100

/* A job that may be in vain pauses this many times as long as it has taken. */
#define REST			3

/* A job waits a second more after each error in a row, up to so many. */
#define MOST_FAILURES	10

#define US_PER_MS		INT64CONST(1000)

typedef struct Turn
{
	Oid			local;
	HtableProgress progress;
	bool		has_work[HTABLE_JOBS];
	bool		has_more;		/* The queue may have another batch. */
	bool		is_blocked;		/* The mirror is locked or gone, so the turn is over. */

	/* These belong to the job that runs. */
	HtableJob	job;
	TimestampTz began;
	const ErrorData *commit_error;	/* The job runs again, since its COMMIT has failed. */
	bool		is_committing;	/* It has written rows, and only COMMIT is left. */
	bool		was_silent;
	TimestampTz again_at;
	uint64		retry_cursor;
	const char *error;
} Turn;

PGDLLEXPORT void htable_apply_main(Datum arg);

static TimestampTz
in_ms(int64 ms)
{
	return GetCurrentTimestamp() + ms * US_PER_MS;
}

static TimestampTz
after_rest(const Turn *turn, int64 least_ms)
{
	return Max(in_ms(least_ms), GetCurrentTimestamp() + REST * (GetCurrentTimestamp() - turn->began));
}

/* ---- entries of the queue ---- */

static void
close_points(void *points)
{
	rc_readpoints_close(points);
}

static rc_visibility *
ask_regions(const HtableMirrorRel *mrel, const List *entries)
{
	HtableConnection *connection = htable_session_hold(htable_session_acquire(mrel->mapping->serverid, GetUserId()));
	rc_changes *changes = palloc(sizeof(rc_changes) * list_length(entries));
	rc_visibility *verdicts = palloc(sizeof(rc_visibility) * list_length(entries));
	rc_readpoints *points;
	rc_error	err;
	rc_status	status;
	ListCell   *lc;

	foreach(lc, entries)
	{
		changes[foreach_current_index(lc)] = ((HtableEntry *) lfirst(lc))->changes;
		changes[foreach_current_index(lc)].table = htable_text_bytes(mrel->mapping->table_name);
	}
	htable_session_set_deadline(connection);
	status = rc_readpoints_open(htable_session_client(connection), changes, list_length(entries), mrel->patience, verdicts, &points, &err);
	htable_at_reset(CurrentMemoryContext, close_points, points);
	while (points != NULL && (status = rc_readpoints_run(points, &err)) == RC_INTERRUPTED)
		CHECK_FOR_INTERRUPTS();
	if (status != RC_OK)
		htable_mirror_raise(mrel, &err);
	return verdicts;
}

/* Returns the keys that the foreign table shows, sorted and each once. */
static rc_bytes *
changed_keys(rc_bytes prefix, const List *entries, int *n)
{
	rc_bytes   *keys;
	int			most = 0;
	ListCell   *lc;

	foreach(lc, entries)
		most += (int) ((HtableEntry *) lfirst(lc))->changes.nkeys;
	keys = palloc(sizeof(rc_bytes) * most);
	*n = 0;
	foreach(lc, entries)
	{
		rc_changes	changes = ((HtableEntry *) lfirst(lc))->changes;
		rc_bytes	key;

		for (uint32 i = 0; i < changes.nkeys && rc_changes_key(&changes.keys, &key); i++)
			if (rc_bytes_equal((rc_bytes) {key.data, Min(key.len, prefix.len)}, prefix))
				keys[(*n)++] = key;
	}
	*n = htable_mirror_sort_keys(keys, *n);
	return keys;
}

static void
request_comparisons(const HtableMirrorRel *mrel, const List *entries)
{
	HtableRegions regions = {.n = -1};
	List	   *ranges = NIL;
	ListCell   *lc;

	foreach(lc, entries)
	{
		rc_changes	changes = ((HtableEntry *) lfirst(lc))->changes;
		rc_bytes	key;

		if (changes.nkeys > 0)
			continue;
		if (!rc_changes_key(&changes.keys, &key))
		{
			htable_comparison_request(mrel->mirror, NULL);
			return;
		}
		if (regions.n < 0)
			regions = htable_mirror_regions(mrel, 1);
		ranges = lappend(ranges, htable_regions_range(&regions, changes.region, key));
	}
	if (ranges != NIL)
		htable_comparison_request(mrel->mirror, htable_ranges_union(ranges));
}

static int
compare_boxed(const ListCell *a, const ListCell *b)
{
	return htable_bytes_order(lfirst(a), lfirst(b));
}

/* Each region gets an entry of its own, so that the next try need only ask whether it answers.  `model` has the times. */
static void
postpone_keys(const HtableMirrorRel *mrel, List *keys, HtableEntry model)
{
	HtableRegions regions = htable_mirror_regions(mrel, 1);

	list_sort(keys, compare_boxed);
	for (int i = 0; i < list_length(keys);)
	{
		const rc_region_view *region = htable_regions_find(&regions, *(rc_bytes *) list_nth(keys, i));
		StringInfoData bytes;

		initStringInfo(&bytes);
		model.changes.nkeys = 0;
		for (; i < list_length(keys) && htable_regions_find(&regions, *(rc_bytes *) list_nth(keys, i)) == region; i++, model.changes.nkeys++)
			htable_changes_add_key(&bytes, *(rc_bytes *) list_nth(keys, i));
		model.changes.region = region != NULL ? htable_region_encoded_name(region->name) : (rc_bytes) {NULL, 0};
		model.changes.keys = (rc_bytes) {(const uint8_t *) bytes.data, bytes.len};
		htable_own_add(mrel->mirror->local, HTABLE_LIST_POSTPONED, &model);
	}
}

/*
 * Applies these HtableEntry, and returns those that cannot be read yet.  Keys of the others that turn
 * out unreadable are postponed.  Sets *was_silent if a region has not answered.
 */
static List *
take_entries(HtableMirrorRel *mrel, const List *entries, bool *was_silent)
{
	const rc_visibility *verdicts = ask_regions(mrel, entries);
	HtableEntry oldest = {.received = DT_NOEND,.changes.written = PG_UINT64_MAX};
	List	   *taken = NIL;
	List	   *left = NIL;
	List	   *unread;
	rc_bytes   *keys;
	int			n;
	ListCell   *lc;

	foreach(lc, entries)
	{
		HtableEntry *entry = lfirst(lc);
		rc_visibility verdict = verdicts[foreach_current_index(lc)];

		if (verdict == RC_NOT_YET_VISIBLE && TimestampDifferenceExceeds(entry->received, GetCurrentTimestamp(), VISIBILITY_PATIENCE))
			verdict = RC_VISIBLE;
		*was_silent |= verdict == RC_REGION_SILENT;
		if (verdict != RC_VISIBLE)
			left = lappend(left, entry);
		if (verdict == RC_REGION_SILENT || (verdict == RC_NOT_YET_VISIBLE && entry->was_read))
			continue;
		/* A write that HBase has acknowledged is visible, so after one read no session waits for the entry. */
		entry->was_read = true;
		taken = lappend(taken, entry);
		oldest.received = Min(oldest.received, entry->received);
		oldest.changes.written = Min(oldest.changes.written, entry->changes.written);
	}
	request_comparisons(mrel, taken);
	keys = changed_keys(mrel->mapping->key_prefix, taken, &n);
	unread = htable_mirror_refresh(mrel, keys, n);
	if (unread != NIL)
		postpone_keys(mrel, unread, oldest);
	*was_silent |= unread != NIL;
	return left;
}

/* ---- the jobs ---- */

static void
postpone(const HtableMirrorRel *mrel, const List *entries)
{
	ListCell   *lc;

	foreach(lc, entries)
		htable_own_add(mrel->mirror->local, HTABLE_LIST_POSTPONED, lfirst(lc));
}

static void
apply_queue(Turn *turn, HtableMirrorRel *mrel)
{
	HtableMirror *mirror = mrel->mirror;
	List	   *entries = htable_queue_read(mirror);
	bool		was_silent = false;

	if (entries != NIL)
	{
		postpone(mrel, take_entries(mrel, entries, &was_silent));
		mirror->applied = ((HtableEntry *) llast(entries))->id;
	}
	turn->has_more = entries != NIL;
	turn->has_work[HTABLE_JOB_POSTPONED] = htable_own_count(mirror->local, HTABLE_LIST_POSTPONED, 1).entries > 0;
	turn->has_work[HTABLE_JOB_RETRY] = htable_failures_read(mirror->local, 0, 1, false) != NIL;
	turn->has_work[HTABLE_JOB_COMPARE] = mirror->comparing;
	for (int job = HTABLE_JOB_QUEUE + 1; job < HTABLE_JOBS; job++)
		if (!turn->has_work[job])
		{
			turn->progress.failures[job] = turn->progress.timeouts[job] = 0;
			turn->progress.meets_lock[job] = false;
		}
	if (was_silent)
		turn->progress.not_before[HTABLE_JOB_POSTPONED] = Max(turn->progress.not_before[HTABLE_JOB_POSTPONED], turn->began + IDLE_PAUSE * US_PER_MS);
}

/* Entries that are left stay where they are, unless others wait behind them. */
static void
apply_postponed(Turn *turn, HtableMirrorRel *mrel)
{
	HtableWaiting all = htable_own_count(turn->local, HTABLE_LIST_POSTPONED, PG_INT64_MAX);
	List	   *entries = htable_own_read(turn->local, HTABLE_LIST_POSTPONED);
	bool		has_others = all.entries > list_length(entries);
	List	   *left;

	turn->has_work[HTABLE_JOB_POSTPONED] = entries != NIL;
	if (all.rows > htable_mirror_queue_limit)
	{
		htable_own_clear(turn->local, HTABLE_LIST_POSTPONED);
		htable_comparison_request(mrel->mirror, NULL);
		return;
	}
	if (entries == NIL)
		return;
	left = take_entries(mrel, entries, &turn->was_silent);
	htable_own_delete(has_others ? entries : list_difference_ptr(entries, left));
	if (has_others)
		postpone(mrel, left);
	if (left != NIL)
		turn->again_at = in_ms(Max(Min((GetCurrentTimestamp() - all.received) / US_PER_MS, LAST_READ_PAUSE), FIRST_READ_PAUSE));
}

/* A round goes through all rows whose failure may pass by itself. */
static void
retry_failures(Turn *turn, HtableMirrorRel *mrel)
{
	HtableProgress *progress = &turn->progress;
	List	   *failures = htable_failures_read(turn->local, progress->retry_cursor, HTABLE_RETRY_ROWS, true);

	if (progress->retry_cursor == 0)
		progress->retry_failed = 0;
	if (failures == NIL)
	{
		progress->retry_pause = Min(Max(progress->retry_pause * 2, FIRST_RETRY_PAUSE), LAST_RETRY_PAUSE);
		turn->retry_cursor = 0;
		turn->again_at = after_rest(turn, Max(progress->retry_pause, progress->retry_failed * RETRY_ROW_PAUSE));
		progress->retry_rest = Max(progress->retry_rest, after_rest(turn, FIRST_RETRY_PAUSE));
		return;
	}
	mrel->is_isolated = ((HtableFailure *) linitial(failures))->retry == HTABLE_RETRY_ALONE;
	turn->was_silent = !htable_failures_retry(mrel, failures);
	progress->retry_failed += mrel->failed;
	turn->retry_cursor = ((HtableFailure *) llast(failures))->hash;
	if (!mrel->is_isolated && mrel->changed == 0)
		turn->again_at = progress->retry_rest = after_rest(turn, 0);
}

static void
compare_some(Turn *turn, HtableMirrorRel *mrel)
{
	int			rows = htable_comparison_step(mrel);

	turn->was_silent = rows < 0;
	turn->has_work[HTABLE_JOB_COMPARE] = mrel->mirror->comparing;
	if (rows > 0 && htable_mirror_compare_rate > 0)
		turn->again_at = turn->began + rows * USECS_PER_SEC / htable_mirror_compare_rate;
}

/* ---- one job's transaction ---- */

/* Returns the mirror with the locks of it and its tables; NULL means that it is gone, or that somebody else has one. */
static HtableMirror *
take_mirror(Turn *turn)
{
	bool		has_lock = htable_mirror_lock(HTABLE_LOCK_MIRROR, turn->local, false);
	HtableMirror *mirror = htable_mirror_find(turn->local);

	turn->is_blocked = !has_lock || mirror == NULL || !ConditionalLockRelationOid(mirror->local, RowExclusiveLock) ||
		!ConditionalLockRelationOid(mirror->foreign, AccessShareLock) || !htable_mirror_is_whole(mirror);
	if (has_lock && mirror == NULL)
		htable_schedule_remove(turn->local);
	htable_schedule_set_blocked(turn->is_blocked && mirror != NULL);
	return turn->is_blocked ? NULL : mirror;
}

static bool
other_job_fails(const Turn *turn)
{
	for (int job = 0; job < HTABLE_JOBS; job++)
		if (job != (int) turn->job && turn->progress.failures[job] > 0)
			return true;
	return false;
}

/* What has changed may have freed a value for which a row waits. */
static void
hasten_retry(Turn *turn, const HtableMirrorRel *mrel)
{
	HtableProgress *progress = &turn->progress;

	if (mrel->has_conflicts)
		progress->retry_pause = 0;
	turn->has_work[HTABLE_JOB_RETRY] |= mrel->has_conflicts;
	/* Many rows fail together when a large change is under way, whose rest is worth waiting for. */
	if (turn->job != HTABLE_JOB_RETRY && mrel->has_conflicts && mrel->failed > FEW_FAILURES)
		progress->not_before[HTABLE_JOB_RETRY] = in_ms(IDLE_PAUSE);
	else if (turn->job != HTABLE_JOB_RETRY && progress->failures[HTABLE_JOB_RETRY] == 0 && progress->timeouts[HTABLE_JOB_RETRY] == 0 &&
		(mrel->has_conflicts || (mrel->changed > 0 && progress->retry_failed <= FEW_FAILURES)))
		progress->not_before[HTABLE_JOB_RETRY] = Min(progress->not_before[HTABLE_JOB_RETRY], progress->retry_rest);
}

static void
run_job(void *arg)
{
	static void (*const jobs[HTABLE_JOBS]) (Turn *, HtableMirrorRel *) = {apply_queue, apply_postponed, retry_failures, compare_some};
	Turn	   *turn = arg;
	HtableMirror *mirror = take_mirror(turn);
	const char *stored_table;
	HtableMirrorRel *mrel;

	if (mirror == NULL)
		return;
	stored_table = mirror->table_name;
	mrel = htable_mirror_rel_open(mirror);
	htable_schedule_set_table(stored_table, mirror->table_name);
	mrel->patience = FIRST_PATIENCE + Min(turn->progress.timeouts[turn->job], MOST_PATIENCE / MORE_PATIENCE) * MORE_PATIENCE;
	mrel->commit_error = turn->commit_error;
	htable_comparison_check_due(mrel);
	jobs[turn->job] (turn, mrel);
	hasten_retry(turn, mrel);
	if (mrel->changed > 0 && turn->job != HTABLE_JOB_COMPARE)
		mirror->changed_at = GetCurrentTimestamp();
	if (!other_job_fails(turn))
		mirror->error = NULL;
	htable_mirror_store(mirror);
	htable_mirror_rel_close_as_owner(mrel);
	turn->is_committing = mrel->written > 0;
}

static void
note_error(void *arg)
{
	const Turn *turn = arg;
	HtableMirror *mirror = htable_mirror_lock(HTABLE_LOCK_MIRROR, turn->local, false) ? htable_mirror_find(turn->local) : NULL;

	if (mirror == NULL || !htable_mirror_is_whole(mirror))
		return;
	if (mirror->error == NULL || strcmp(mirror->error, turn->error) != 0)
		ereport(WARNING, (errmsg("mirror \"%s\" does not follow: %s", get_rel_name(mirror->local), turn->error)));
	mirror->error = turn->error;
	htable_mirror_store(mirror);
}

static ErrorData *
try_job(Turn *turn, const ErrorData *commit_error)
{
	turn->commit_error = commit_error;
	turn->is_committing = turn->was_silent = false;
	turn->again_at = 0;
	turn->retry_cursor = turn->progress.retry_cursor;
	return htable_worker_transact(run_job, turn);
}

/*
 * What a trigger writes to a foreign table may fail only at COMMIT, which does not tell for which
 * row.  The job then runs again, and sets all its rows aside to be retried one by one.
 */
static void
do_job(Turn *turn, HtableJob job)
{
	HtableProgress *progress = &turn->progress;
	const ErrorData *error;

	turn->job = job;
	turn->began = GetCurrentTimestamp();
	error = try_job(turn, NULL);
	if (error != NULL && turn->is_committing && !htable_error_is_transient(error))
		error = try_job(turn, error);
	progress->meets_lock[job] = error != NULL && error->sqlerrcode == ERRCODE_LOCK_NOT_AVAILABLE;
	if (progress->meets_lock[job])
		progress->not_before[job] = after_rest(turn, LOCKED_PAUSE);
	else if (error != NULL)
	{
		progress->failures[job] = Min(progress->failures[job] + 1, MOST_FAILURES);
		progress->not_before[job] = in_ms(progress->failures[job] * INT64CONST(1000));
		turn->error = htable_mirror_show_error(error);
		htable_worker_attempt(note_error, turn);
	}
	if (error != NULL || turn->is_blocked)
		return;
	if (job == HTABLE_JOB_QUEUE)
		progress->checked_at = turn->began;
	progress->failures[job] = 0;
	progress->timeouts[job] = turn->was_silent ? progress->timeouts[job] + 1 : 0;
	progress->not_before[job] = turn->was_silent ? Max(in_ms(IDLE_PAUSE), 2 * GetCurrentTimestamp() - turn->began) : turn->again_at;
	progress->retry_cursor = turn->retry_cursor;
}

/* ---- turns ---- */

/* The job of the queue finds out which of the others have work. */
static TimestampTz
take_turn(Turn *turn)
{
	const HtableProgress *progress = &turn->progress;
	TimestampTz due;

	turn->has_work[HTABLE_JOB_QUEUE] = true;
	for (int job = 0; job < HTABLE_JOBS && !turn->is_blocked; job++)
	{
		if (turn->has_work[job] && progress->not_before[job] <= GetCurrentTimestamp())
			do_job(turn, (HtableJob) job);
		if ((progress->failures[HTABLE_JOB_QUEUE] > 0 || progress->meets_lock[HTABLE_JOB_QUEUE]) && !turn->is_blocked)
			return progress->not_before[HTABLE_JOB_QUEUE];
	}
	if (turn->is_blocked)
		return in_ms(LOCKED_PAUSE);
	due = in_ms(turn->has_more ? 0 : IDLE_PAUSE);
	for (int job = HTABLE_JOB_QUEUE + 1; job < HTABLE_JOBS; job++)
		if (turn->has_work[job])
			due = Min(due, Max(progress->not_before[job], GetCurrentTimestamp()));
	return due;
}

long
htable_apply_turn(void)
{
	Turn		turn = {.is_blocked = false};
	TimestampTz due;
	long		pause;

	turn.local = htable_schedule_claim(&turn.progress, &pause);
	if (!OidIsValid(turn.local))
		return pause;
	due = take_turn(&turn);
	htable_schedule_release(&turn.progress, due);
	return 0;
}

void
htable_apply_main(Datum arg)
{
	TimestampTz idle_since = GetCurrentTimestamp();

	htable_worker_connect();
	if (!htable_schedule_join())
		proc_exit(0);
	while (!htable_schedule_dismisses(idle_since))
	{
		long		pause;

		MemoryContextReset(CurrentMemoryContext);
		pause = htable_apply_turn();
		if (pause == 0)
			idle_since = GetCurrentTimestamp();
		htable_worker_wait(pause, -1);
	}
}
