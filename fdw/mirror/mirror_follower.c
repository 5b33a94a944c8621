/*
 * mirror_follower.c
 *		The follower: the background worker that maintains the peer, the queue and the other workers.
 *
 * It runs no user code, unless "max_worker_processes" leaves no slot for an apply worker: then it
 * applies the changes itself.
 */
#include "mirror_peer.h"

#include "storage/ipc.h"
#include "utils/hsearch.h"

/* Delay between two rounds of the follower's main loop. */
#define MAIN_LOOP_DELAY_MS	1000

/*
 * Delay between rounds of the main loop while the first mirror is being copied, or the worker that receives changes
 * is starting.
 */
#define STARTUP_LOOP_DELAY_MS	100

/* Interval between two checks of the HBase replication peer, each of which writes a line to the master's log. */
#define PEER_CHECK_INTERVAL_MS	5000

/* Minimum interval between two queries for HBase's replication backlog. */
#define BACKLOG_POLL_MIN_INTERVAL_MS	2000

/* Minimum interval between two calls of htable_queue_delete_unneeded. */
#define QUEUE_CLEANUP_MIN_INTERVAL_MS	2000

/*
 * After a query for HBase's backlog, or a cleanup of the queue, pause for this multiple of its run time, which grows
 * with the cluster and queue.
 */
#define BACKOFF_RUN_TIME_MULTIPLE	20

/* Upper bound of the pause after a query for HBase's backlog, or a cleanup of the queue. */
#define BACKOFF_MAX_MS	60000

/*
 * Assumed maximum duration of a comparison of a mirror with HBase.  The last comparison may have missed the truncation
 * of a region up to this long before it ended.
 */
#define ASSUMED_MAX_COMPARISON_TIME_MS	(SECS_PER_DAY * INT64CONST(1000))

/* The follower's in-memory state for one mirror. */
typedef struct TrackedMirror
{
	Oid			local;			/* hash key: the mirror's local table */
	bool		is_listed;		/* found in htable_mirror_list in this round */
	bool		queue_is_late;	/* the warning about an overdue queue has been logged */
	int64		truncations_seen;	/* region truncations up to this time (ms since 1970) have been handled */
} TrackedMirror;

/* Results of a peer check that are still to be stored in a mirror's row of htable_mirror_list. */
typedef struct MirrorUpdate
{
	TrackedMirror *tracked;
	Oid			foreign;
	uint64		source;
	const char *warning;
	HtableRangeSet *truncated;	/* key ranges of truncated regions, to be compared; NULL if none */
	int64		truncations_seen;
} MirrorUpdate;

typedef struct FollowerWorkerState
{
	HTAB	   *tracked;		/* TrackedMirror by the OID of the local table */
	MemoryContext round;		/* reset before each round of the main loop */
	Oid			role;			/* role that the master accepted; InvalidOid if none yet */
	List	   *updates;			/* MirrorUpdate of the current peer check */
	TimestampTz peer_check_at;	/* time of the next peer check */
	TimestampTz backlog_check_at;	/* time of the next backlog query */
	TimestampTz sweep_at;		/* time of the next queue sweep */
} FollowerWorkerState;

PGDLLEXPORT void htable_follower_main(Datum arg);

static TimestampTz
backoff_end_time(TimestampTz began, int least_ms)
{
	return ms_from_now(Max(Min(TimestampDifferenceMilliseconds(began,
															   GetCurrentTimestamp()) * BACKOFF_RUN_TIME_MULTIPLE,
							   BACKOFF_MAX_MS), least_ms));
}

/* ---- the list of mirrors ---- */

static TrackedMirror *
find_or_add_tracked_mirror(FollowerWorkerState *follower, const HtableMirror *mirror)
{
	bool		found;
	TrackedMirror *tracked = hash_search(follower->tracked, &mirror->local, HASH_ENTER, &found);

	if (!found)
		*tracked = (TrackedMirror) {
			mirror->local,.truncations_seen = htable_instant_floor(mirror->compared_at) - ASSUMED_MAX_COMPARISON_TIME_MS
		};
	return tracked;
}

static void
warn_if_queue_is_overdue(TrackedMirror *tracked, const HtableMirror *mirror)
{
	const char *warning = htable_queue_lag_warning(mirror);

	if (warning != NULL && !tracked->queue_is_late)
		ereport(WARNING, (errmsg("mirror \"%s\": %s", get_rel_name(mirror->local), warning)));
	tracked->queue_is_late = warning != NULL;
}

/*
 * Ends a mirror if one of its tables was dropped.  Only the mirror's lock ensures that the catalogs are as new as
 * htable_mirror_list.
 */
static void
end_mirror_if_table_dropped(Oid local)
{
	HtableMirror *mirror;

	if (!htable_mirror_lock(HTABLE_LOCK_MIRROR, local, false))
		return;
	mirror = htable_mirror_find(local);
	if (mirror != NULL && !htable_mirror_tables_exist(mirror))
		htable_mirror_delete(mirror);
}

/* Updates the shared schedule of mirrors and follower->tracked to match htable_mirror_list. */
static void
sync_schedule_with_mirror_list(void *arg)
{
	FollowerWorkerState *follower = arg;
	List	   *mirrors = htable_read_all_mirrors();
	HASH_SEQ_STATUS walk;

	foreach_ptr(const HtableMirror, mirror, mirrors)
	{
		TrackedMirror *tracked = find_or_add_tracked_mirror(follower, mirror);

		tracked->is_listed = htable_mirror_tables_exist(mirror);
		if (!tracked->is_listed)
			end_mirror_if_table_dropped(mirror->local);
		else if (htable_schedule_add_mirror(mirror->local, mirror->table_name, false))
			warn_if_queue_is_overdue(tracked, mirror);
	}
	htable_schedule_mark_all_loaded();
	hash_seq_init(&walk, follower->tracked);
	for (TrackedMirror *tracked; (tracked = hash_seq_search(&walk)) != NULL; tracked->is_listed = false)
		if (!tracked->is_listed)
		{
			hash_search(follower->tracked, &tracked->local, HASH_REMOVE, NULL);
			follower->peer_check_at = 0;
		}
}

/* ---- the peer ---- */

/*
 * Removes the peer and exits.  The worker exits holding HTABLE_LOCK_PEER, so a session that adds a mirror
 * finds it either running or gone.
 */
static void
remove_peer_and_exit(void)
{
	const char *failure;

	htable_schedule_remove_mirror(InvalidOid);
	failure = htable_peer_remove();
	if (failure != NULL)
		ereport(ERROR, (errcode(ERRCODE_CONNECTION_FAILURE), errmsg_internal("%s", failure)));
	htable_mirror_problem_set(HTABLE_TROUBLE_PEER, NULL);
	htable_mirror_problem_set(HTABLE_TROUBLE_DISABLED, NULL);
	htable_mirror_problem_set(HTABLE_TROUBLE_BACKLOG, NULL);
	htable_mirror_problem_set(HTABLE_TROUBLE_PEER_TAKEN, NULL);
	htable_mirror_problem_set(HTABLE_TROUBLE_ABANDONED, NULL);
	proc_exit(0);
}

static bool
is_same_text(const char *a, const char *b)
{
	if (a == NULL || b == NULL)
		return a == b;
	return strcmp(a, b) == 0;
}

/* Adds a MirrorUpdate to follower->updates if the mirror's source or warning has changed, or regions were truncated. */
static void
collect_mirror_update_if_changed(FollowerWorkerState *follower, const HtableMirror *found)
{
	const HtableMirror *stored = htable_mirror_find(found->local);
	MirrorUpdate update = {find_or_add_tracked_mirror(follower, found), found->foreign, found->source};
	MemoryContext caller;

	update.truncations_seen = update.tracked->truncations_seen;
	if (found->warning == NULL)
		update.truncated =
			htable_ranges_of_truncated_regions(htable_session_hold(htable_session_acquire(found->serverid,
																						  follower->role)),
											   found->table_name, &update.truncations_seen, follower->round);
	if (update.truncated == NULL)
		update.tracked->truncations_seen = update.truncations_seen;
	if (stored == NULL ||
		(update.truncated == NULL && stored->source == found->source && is_same_text(stored->warning, found->warning)))
		return;
	caller = MemoryContextSwitchTo(follower->round);
	if (found->warning != NULL)
		update.warning = pstrdup(found->warning);
	follower->updates = lappend(follower->updates,
								memcpy(palloc(sizeof(MirrorUpdate)), &update, sizeof(MirrorUpdate)));
	MemoryContextSwitchTo(caller);
}

static void
maintain_replication_peer(void *arg)
{
	FollowerWorkerState *follower = arg;
	bool		has_peer_lock = htable_mirror_lock(HTABLE_LOCK_PEER, 0, false);
	List	   *mirrors = htable_mirrors_with_both_tables();
	List	   *findings;

	if (mirrors == NIL && has_peer_lock)
		remove_peer_and_exit();
	if (mirrors == NIL)
	{
		/* The first mirror is being copied, and is not committed yet. */
		follower->peer_check_at = ms_from_now(STARTUP_LOOP_DELAY_MS);
		return;
	}
	findings = htable_peer_check_and_repair(mirrors, has_peer_lock, &follower->role);
	htable_backlog_set_watched_tables(mirrors, findings);
	foreach_ptr(HtablePeerCheckResult, result, findings)
		collect_mirror_update_if_changed(follower, result->mirror);
}

/*
 * Stores a MirrorUpdate in the mirror's row of htable_mirror_list.  Waits up to lock_timeout for a worker that is
 * applying changes to the mirror.
 */
static void
store_mirror_update(void *arg)
{
	const MirrorUpdate *update = arg;
	HtableMirror *mirror;

	htable_mirror_lock(HTABLE_LOCK_MIRROR, update->tracked->local, true);
	mirror = htable_mirror_find(update->tracked->local);
	if (mirror == NULL || mirror->foreign != update->foreign)
		return;
	if (update->warning != NULL && mirror->warning == NULL)
		ereport(WARNING, (errmsg("mirror \"%s\": %s", get_rel_name(mirror->local), update->warning)));
	mirror->source = update->source;
	mirror->warning = update->warning;
	if (update->truncated != NULL)
		htable_comparison_request(mirror, update->truncated);
	htable_mirror_store_list_row(mirror);
}

/* Checks the peer, and stores the results.  A result that cannot be stored now is found again by the next check. */
static void
check_peer_and_store_results(FollowerWorkerState *follower)
{
	follower->updates = NIL;
	follower->peer_check_at = DT_NOEND;
	htable_mirror_problem_set(HTABLE_TROUBLE_PEER,
							  htable_worker_run_get_error_text(maintain_replication_peer, follower));
	foreach_ptr(MirrorUpdate, update, follower->updates)
	{
		if (htable_worker_run_get_error_text(store_mirror_update, update) == NULL)
			update->tracked->truncations_seen = update->truncations_seen;
	}
	htable_worker_record_gap_check(HTABLE_FOLLOWER, false);
	follower->peer_check_at = Min(follower->peer_check_at, ms_from_now(PEER_CHECK_INTERVAL_MS));
}

static void
publish_read_only_warning(FollowerWorkerState *follower)
{
	if (!htable_is_read_only() && htable_mirror_problem_get(HTABLE_TROUBLE_READ_ONLY) != NULL)
	{
		htable_worker_require_gap_checks(true);
		follower->peer_check_at = 0;
	}
	if (htable_is_read_only() && hash_get_num_entries(follower->tracked) != 0)
		htable_mirror_problem_set(HTABLE_TROUBLE_READ_ONLY,
								  "no changes arrive while \"htable_fdw.read_only\" is on. "
								  "HBase keeps its logs unless another server has the peer.");
	else
		htable_mirror_problem_set(HTABLE_TROUBLE_READ_ONLY, NULL);
}

static void
poll_replication_backlog(void *arg)
{
	List	   *mirrors = htable_mirrors_with_both_tables();

	if (htable_peer_must_not_be_changed())
		htable_mirror_problem_set(HTABLE_TROUBLE_BACKLOG, NULL);
	else if (mirrors != NIL)
		htable_backlog_poll(mirrors, ((FollowerWorkerState *) arg)->role);
}

static void
delete_unneeded_queue_entries(void *arg)
{
	htable_queue_delete_unneeded();
}

/* ---- the other workers ---- */

static void
start_receiver_worker(void *arg)
{
	htable_worker_start(HTABLE_RECEIVER);
}

/*
 * Starts the worker that receives HBase's changes, if a replication peer is recorded and that worker is not running;
 * at most once per MAIN_LOOP_DELAY_MS.
 */
static void
ensure_receiver_is_running(void)
{
	static TimestampTz started = 0;
	const char *error;

	if (htable_worker_is_running(HTABLE_RECEIVER) || !htable_peer_file_exists() ||
		!TimestampDifferenceExceeds(started, GetCurrentTimestamp(), MAIN_LOOP_DELAY_MS))
		return;
	started = GetCurrentTimestamp();
	error = htable_worker_run_get_error_text(start_receiver_worker, NULL);
	if (error != NULL)
		htable_mirror_problem_set(HTABLE_TROUBLE_SINK, error);
}

/*
 * Applies one mirror's changes in this process if no apply worker can be started, and returns the ms until the next
 * round.  The receiver worker starts the apply workers, and so gets a worker slot before they do.
 */
static long
apply_changes_if_no_workers(void)
{
	if (htable_schedule_has_workers() ||
		(htable_worker_is_running(HTABLE_RECEIVER) && htable_mirror_problem_get(HTABLE_TROUBLE_POOL) == NULL))
		return MAIN_LOOP_DELAY_MS;
	if (htable_mirror_problem_get(HTABLE_TROUBLE_POOL) != NULL ||
		htable_mirror_problem_get(HTABLE_TROUBLE_SINK) != NULL)
		return htable_apply_next_due_mirror();
	return STARTUP_LOOP_DELAY_MS;
}

void
htable_follower_main(Datum arg)
{
	HASHCTL		table = {.keysize = sizeof(Oid),.entrysize = sizeof(TrackedMirror)};
	FollowerWorkerState follower = {.role = InvalidOid};

	htable_worker_register_or_exit(HTABLE_FOLLOWER);
	follower.tracked = hash_create("htable_fdw mirrors", 16, &table, HASH_ELEM | HASH_BLOBS);
	follower.round = CurrentMemoryContext;
	for (;;)
	{
		TimestampTz began;
		long		pause;

		MemoryContextReset(follower.round);
		ensure_receiver_is_running();
		htable_worker_run_get_error_text(sync_schedule_with_mirror_list, &follower);
		publish_read_only_warning(&follower);
		if ((began = GetCurrentTimestamp()) >= follower.sweep_at)
		{
			htable_mirror_problem_set(HTABLE_TROUBLE_SWEEP,
									  htable_worker_run_get_error_text(delete_unneeded_queue_entries, NULL));
			follower.sweep_at = backoff_end_time(began, QUEUE_CLEANUP_MIN_INTERVAL_MS);
		}
		if (GetCurrentTimestamp() >= follower.peer_check_at)
			check_peer_and_store_results(&follower);
		if ((began = GetCurrentTimestamp()) >= follower.backlog_check_at && OidIsValid(follower.role))
		{
			const char *error = htable_worker_run_get_error_text(poll_replication_backlog, &follower);

			if (error != NULL)
			{
				htable_mirror_problem_set(HTABLE_TROUBLE_BACKLOG,
										  psprintf("it is not known what HBase has yet to ship: %s", error));
				follower.backlog_check_at = ms_from_now(PEER_CHECK_INTERVAL_MS);
			}
			else
				follower.backlog_check_at = backoff_end_time(began, BACKLOG_POLL_MIN_INTERVAL_MS);
		}
		pause = apply_changes_if_no_workers();
		htable_worker_wait_latch_or_socket(Min(pause, TimestampDifferenceMilliseconds(GetCurrentTimestamp(),
																					  follower.peer_check_at)),
										   -1);
	}
}
