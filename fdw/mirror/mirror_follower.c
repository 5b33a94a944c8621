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
#define IDLE_DELAY_MS	1000

/* Delay between rounds while the first mirror is being copied, or the receiver is starting. */
#define STARTUP_DELAY_MS	100

/* Interval between two checks of the peer, each of which writes a line to the master's log. */
#define PEER_CHECK_INTERVAL_MS	5000

/* Minimum interval between two queries for HBase's replication backlog. */
#define BACKLOG_INTERVAL_MS	2000

/* Minimum interval between two calls of htable_queue_sweep. */
#define SWEEP_INTERVAL_MS	2000

/* Backlog queries and sweeps pause for this multiple of their run time, which grows with the cluster and queue. */
#define BACKOFF_FACTOR	20

/* Upper bound of the pause after a backlog query or sweep. */
#define BACKOFF_MAX_MS	60000

/*
 * Assumed maximum duration of a comparison.  The last comparison may have missed the truncation of a region
 * up to this long before it ended.
 */
#define MAX_COMPARISON_MS	(SECS_PER_DAY * INT64CONST(1000))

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

typedef struct Follower
{
	HTAB	   *tracked;		/* TrackedMirror by the OID of the local table */
	MemoryContext round;		/* reset before each round of the main loop */
	Oid			role;			/* role that the master accepted; InvalidOid if none yet */
	List	   *news;			/* MirrorUpdate of the current peer check */
	TimestampTz peer_check_at;	/* time of the next peer check */
	TimestampTz backlog_check_at;	/* time of the next backlog query */
	TimestampTz sweep_at;		/* time of the next queue sweep */
} Follower;

PGDLLEXPORT void htable_follower_main(Datum arg);

static TimestampTz
ms_from_now(int64 ms)
{
	return TimestampTzPlusMilliseconds(GetCurrentTimestamp(), ms);
}

static TimestampTz
backoff_until(TimestampTz began, int least_ms)
{
	return ms_from_now(Max(Min(TimestampDifferenceMilliseconds(began, GetCurrentTimestamp()) * BACKOFF_FACTOR,
							   BACKOFF_MAX_MS), least_ms));
}

/* ---- the list of mirrors ---- */

static TrackedMirror *
track_mirror(Follower *follower, const HtableMirror *mirror)
{
	bool		found;
	TrackedMirror *tracked = hash_search(follower->tracked, &mirror->local, HASH_ENTER, &found);

	if (!found)
		*tracked = (TrackedMirror) {
			mirror->local,.truncations_seen = htable_instant_floor(mirror->compared_at) - MAX_COMPARISON_MS
		};
	return tracked;
}

static void
warn_of_queue(TrackedMirror *tracked, const HtableMirror *mirror)
{
	const char *warning = htable_queue_warning(mirror);

	if (warning != NULL && !tracked->queue_is_late)
		ereport(WARNING, (errmsg("mirror \"%s\": %s", get_rel_name(mirror->local), warning)));
	tracked->queue_is_late = warning != NULL;
}

/* Ends a mirror if one of its tables was dropped.  Only its lock ensures that the catalogs are as new as the list. */
static void
end_if_table_dropped(Oid local)
{
	HtableMirror *mirror = htable_mirror_lock(HTABLE_LOCK_MIRROR, local, false) ? htable_mirror_find(local) : NULL;

	if (mirror != NULL && !htable_mirror_tables_exist(mirror))
		htable_mirror_delete(mirror);
}

/* Brings the schedule and follower->tracked in line with htable_mirror_list. */
static void
list_mirrors(void *arg)
{
	Follower   *follower = arg;
	List	   *mirrors = htable_mirror_all();
	HASH_SEQ_STATUS walk;
	ListCell   *lc;

	foreach(lc, mirrors)
	{
		const HtableMirror *mirror = lfirst(lc);
		TrackedMirror *tracked = track_mirror(follower, mirror);

		tracked->is_listed = htable_mirror_tables_exist(mirror);
		if (!tracked->is_listed)
			end_if_table_dropped(mirror->local);
		else if (htable_schedule_add(mirror->local, mirror->table_name, false))
			warn_of_queue(tracked, mirror);
	}
	htable_schedule_set_complete();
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

	htable_schedule_remove(InvalidOid);
	failure = htable_peer_remove();
	if (failure != NULL)
		ereport(ERROR, (errcode(ERRCODE_CONNECTION_FAILURE), errmsg_internal("%s", failure)));
	htable_trouble_set(HTABLE_TROUBLE_PEER, NULL);
	htable_trouble_set(HTABLE_TROUBLE_DISABLED, NULL);
	htable_trouble_set(HTABLE_TROUBLE_BACKLOG, NULL);
	htable_trouble_set(HTABLE_TROUBLE_PEER_TAKEN, NULL);
	htable_trouble_set(HTABLE_TROUBLE_ABANDONED, NULL);
	proc_exit(0);
}

static bool
is_same_text(const char *a, const char *b)
{
	return a == NULL || b == NULL ? a == b : strcmp(a, b) == 0;
}

/* Adds a MirrorUpdate to follower->news if the mirror's source or warning has changed, or regions were truncated. */
static void
collect_update(Follower *follower, const HtableMirror *found)
{
	const HtableMirror *stored = htable_mirror_find(found->local);
	MirrorUpdate news = {track_mirror(follower, found), found->foreign, found->source};
	MemoryContext caller;

	news.truncations_seen = news.tracked->truncations_seen;
	if (found->warning == NULL)
		news.truncated =
			htable_regions_truncated(htable_session_hold(htable_session_acquire(found->serverid, follower->role)),
									 found->table_name, &news.truncations_seen, follower->round);
	if (news.truncated == NULL)
		news.tracked->truncations_seen = news.truncations_seen;
	if (stored == NULL ||
		(news.truncated == NULL && stored->source == found->source && is_same_text(stored->warning, found->warning)))
		return;
	caller = MemoryContextSwitchTo(follower->round);
	news.warning = found->warning != NULL ? pstrdup(found->warning) : NULL;
	follower->news = lappend(follower->news, memcpy(palloc(sizeof(MirrorUpdate)), &news, sizeof(MirrorUpdate)));
	MemoryContextSwitchTo(caller);
}

static void
check_peer(void *arg)
{
	Follower   *follower = arg;
	bool		has_peer_lock = htable_mirror_lock(HTABLE_LOCK_PEER, 0, false);
	List	   *mirrors = htable_mirror_all_intact();
	List	   *findings;
	ListCell   *lc;

	if (mirrors == NIL && has_peer_lock)
		remove_peer_and_exit();
	if (mirrors == NIL)
	{
		/* The first mirror is being copied, and is not committed yet. */
		follower->peer_check_at = ms_from_now(STARTUP_DELAY_MS);
		return;
	}
	findings = htable_peer_maintain(mirrors, has_peer_lock, &follower->role);
	htable_backlog_watch(mirrors, findings);
	foreach(lc, findings)
		collect_update(follower, ((HtablePeerFinding *) lfirst(lc))->mirror);
}

/* Stores a MirrorUpdate in the mirror's list row.  Waits up to lock_timeout for the mirror's apply turn to end. */
static void
store_update(void *arg)
{
	const MirrorUpdate *news = arg;
	HtableMirror *mirror;

	htable_mirror_lock(HTABLE_LOCK_MIRROR, news->tracked->local, true);
	mirror = htable_mirror_find(news->tracked->local);
	if (mirror == NULL || mirror->foreign != news->foreign)
		return;
	if (news->warning != NULL && mirror->warning == NULL)
		ereport(WARNING, (errmsg("mirror \"%s\": %s", get_rel_name(mirror->local), news->warning)));
	mirror->source = news->source;
	mirror->warning = news->warning;
	if (news->truncated != NULL)
		htable_comparison_request(mirror, news->truncated);
	htable_mirror_store(mirror);
}

/* Checks the peer, and stores the results.  A result that cannot be stored now is found again by the next check. */
static void
check_peer_and_store(Follower *follower)
{
	ListCell   *lc;

	follower->news = NIL;
	follower->peer_check_at = DT_NOEND;
	htable_trouble_set(HTABLE_TROUBLE_PEER, htable_worker_attempt(check_peer, follower));
	foreach(lc, follower->news)
	{
		MirrorUpdate *news = lfirst(lc);

		if (htable_worker_attempt(store_update, news) == NULL)
			news->tracked->truncations_seen = news->truncations_seen;
	}
	htable_worker_note_check(HTABLE_FOLLOWER, false);
	follower->peer_check_at = Min(follower->peer_check_at, ms_from_now(PEER_CHECK_INTERVAL_MS));
}

static void
publish_read_only(Follower *follower)
{
	if (!htable_is_read_only() && htable_trouble_get(HTABLE_TROUBLE_READ_ONLY) != NULL)
	{
		htable_worker_need_checks(true);
		follower->peer_check_at = 0;
	}
	htable_trouble_set(HTABLE_TROUBLE_READ_ONLY,
					   !htable_is_read_only() || hash_get_num_entries(follower->tracked) == 0 ? NULL :
					   "no changes arrive while \"htable_fdw.read_only\" is on. "
					   "HBase keeps its logs unless another server has the peer.");
}

static void
watch_backlog(void *arg)
{
	List	   *mirrors = htable_mirror_all_intact();

	if (htable_peer_is_off_limits())
		htable_trouble_set(HTABLE_TROUBLE_BACKLOG, NULL);
	else if (mirrors != NIL)
		htable_backlog_poll(mirrors, ((Follower *) arg)->role);
}

static void
sweep_queue(void *arg)
{
	htable_queue_sweep();
}

/* ---- the other workers ---- */

static void
start_receiver(void *arg)
{
	htable_worker_start(HTABLE_RECEIVER);
}

/* Starts the receiver if a peer is recorded and the receiver is not running; at most once per IDLE_DELAY_MS. */
static void
ensure_receiver(void)
{
	static TimestampTz started = 0;
	const char *error;

	if (htable_worker_runs(HTABLE_RECEIVER) || !htable_peer_file_exists() ||
		!TimestampDifferenceExceeds(started, GetCurrentTimestamp(), IDLE_DELAY_MS))
		return;
	started = GetCurrentTimestamp();
	error = htable_worker_attempt(start_receiver, NULL);
	if (error != NULL)
		htable_trouble_set(HTABLE_TROUBLE_SINK, error);
}

/*
 * Runs an apply turn in this process if no apply worker can be started, and returns the ms until the next
 * round.  The receiver starts the apply workers, and so gets a worker slot before they do.
 */
static long
apply_if_no_workers(void)
{
	if (htable_schedule_has_workers() ||
		(htable_worker_runs(HTABLE_RECEIVER) && htable_trouble_get(HTABLE_TROUBLE_POOL) == NULL))
		return IDLE_DELAY_MS;
	return htable_trouble_get(HTABLE_TROUBLE_POOL) != NULL || htable_trouble_get(HTABLE_TROUBLE_SINK) != NULL ?
		htable_apply_turn() : STARTUP_DELAY_MS;
}

void
htable_follower_main(Datum arg)
{
	HASHCTL		table = {.keysize = sizeof(Oid),.entrysize = sizeof(TrackedMirror)};
	Follower	follower = {.role = InvalidOid};

	htable_worker_begin(HTABLE_FOLLOWER);
	follower.tracked = hash_create("htable_fdw mirrors", 16, &table, HASH_ELEM | HASH_BLOBS);
	follower.round = CurrentMemoryContext;
	for (;;)
	{
		TimestampTz began;
		long		pause;

		MemoryContextReset(follower.round);
		ensure_receiver();
		htable_worker_attempt(list_mirrors, &follower);
		publish_read_only(&follower);
		if ((began = GetCurrentTimestamp()) >= follower.sweep_at)
		{
			htable_trouble_set(HTABLE_TROUBLE_SWEEP, htable_worker_attempt(sweep_queue, NULL));
			follower.sweep_at = backoff_until(began, SWEEP_INTERVAL_MS);
		}
		if (GetCurrentTimestamp() >= follower.peer_check_at)
			check_peer_and_store(&follower);
		if ((began = GetCurrentTimestamp()) >= follower.backlog_check_at && OidIsValid(follower.role))
		{
			const char *error = htable_worker_attempt(watch_backlog, &follower);

			if (error != NULL)
				htable_trouble_set(HTABLE_TROUBLE_BACKLOG,
								   psprintf("it is not known what HBase has yet to ship: %s", error));
			follower.backlog_check_at = error != NULL ? ms_from_now(PEER_CHECK_INTERVAL_MS) :
				backoff_until(began, BACKLOG_INTERVAL_MS);
		}
		pause = apply_if_no_workers();
		htable_worker_wait(Min(pause, TimestampDifferenceMilliseconds(GetCurrentTimestamp(), follower.peer_check_at)),
						   -1);
	}
}
