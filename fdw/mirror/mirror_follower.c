/*
 * mirror_follower.c
 *		The worker that looks after the peer, the queue and the other workers.
 *
 * It runs no code of users, unless "max_worker_processes" leaves no room for an apply worker: then
 * it gives the mirrors their turns itself.
 */
#include "mirror_peer.h"

#include "storage/ipc.h"
#include "utils/hsearch.h"

/* These are the ms between rounds, and between those while the first mirror is being copied. */
#define IDLE_PAUSE		1000
#define COPY_PAUSE		100

/* ms between two looks at the peer, each of which is a line in the master's log. */
#define TEND_PAUSE		5000

/* These are the least ms between two looks at HBase's backlog, and between two sweeps of the queue. */
#define BACKLOG_PAUSE	2000
#define SWEEP_PAUSE		2000

/* Both pause at least this many times as long as they take, which grows with the cluster and the queue. */
#define REST			20
#define LONGEST_REST	60000

/* A region that was truncated up to this long (ms) before a mirror's last comparison ended may have been passed by it. */
#define LONGEST_COMPARISON	(SECS_PER_DAY * INT64CONST(1000))

/* This is what the follower knows of a mirror beside its row. */
typedef struct Known
{
	Oid			local;			/* This is the key. */
	bool		is_listed;
	bool		queue_is_late;	/* The log has been told so. */
	int64		truncations_seen;	/* Regions that were truncated until then (ms since 1970) are dealt with. */
} Known;

/* This is to be stored in a mirror's row. */
typedef struct News
{
	Known	   *known;
	Oid			foreign;
	uint64		source;
	const char *warning;
	HtableRangeSet *truncated;
	int64		truncations_seen;
} News;

typedef struct Follower
{
	HTAB	   *known;
	MemoryContext round;		/* This is reset before each round. */
	Oid			role;			/* The master has answered this role; InvalidOid means none so far. */
	List	   *news;
	TimestampTz tend_at;
	TimestampTz watch_at;
	TimestampTz sweep_at;
} Follower;

PGDLLEXPORT void htable_follower_main(Datum arg);

static TimestampTz
in_ms(int64 ms)
{
	return TimestampTzPlusMilliseconds(GetCurrentTimestamp(), ms);
}

static TimestampTz
after_rest(TimestampTz began, int least_ms)
{
	return in_ms(Max(Min(TimestampDifferenceMilliseconds(began, GetCurrentTimestamp()) * REST, LONGEST_REST), least_ms));
}

/* ---- the list ---- */

static Known *
know(Follower *follower, const HtableMirror *mirror)
{
	bool		found;
	Known	   *known = hash_search(follower->known, &mirror->local, HASH_ENTER, &found);

	if (!found)
		*known = (Known) {mirror->local,.truncations_seen = htable_instant_floor(mirror->compared_at) - LONGEST_COMPARISON};
	return known;
}

static void
warn_of_queue(Known *known, const HtableMirror *mirror)
{
	const char *warning = htable_queue_warning(mirror);

	if (warning != NULL && !known->queue_is_late)
		ereport(WARNING, (errmsg("mirror \"%s\": %s", get_rel_name(mirror->local), warning)));
	known->queue_is_late = warning != NULL;
}

/* A mirror ends with either of its tables.  Only its lock makes sure that the catalogues are as new as the list. */
static void
end_if_broken(Oid local)
{
	HtableMirror *mirror = htable_mirror_lock(HTABLE_LOCK_MIRROR, local, false) ? htable_mirror_find(local) : NULL;

	if (mirror != NULL && !htable_mirror_is_whole(mirror))
		htable_mirror_delete(mirror);
}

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
		Known	   *known = know(follower, mirror);

		known->is_listed = htable_mirror_is_whole(mirror);
		if (!known->is_listed)
			end_if_broken(mirror->local);
		else if (htable_schedule_add(mirror->local, mirror->table_name, false))
			warn_of_queue(known, mirror);
	}
	htable_schedule_set_complete();
	hash_seq_init(&walk, follower->known);
	for (Known *known; (known = hash_seq_search(&walk)) != NULL; known->is_listed = false)
		if (!known->is_listed)
		{
			hash_search(follower->known, &known->local, HASH_REMOVE, NULL);
			follower->tend_at = 0;
		}
}

/* ---- the peer ---- */

/* The worker ends with the lock in hand: so a session that adds a mirror finds it running, or gone. */
static void
retire(void)
{
	const char *failure;

	htable_schedule_remove(InvalidOid);
	failure = htable_peer_remove();
	if (failure != NULL)
		ereport(ERROR, (errcode(ERRCODE_CONNECTION_FAILURE), errmsg_internal("%s", failure)));
	htable_trouble_set(HTABLE_TROUBLE_PEER, NULL);
	htable_trouble_set(HTABLE_TROUBLE_DISABLED, NULL);
	htable_trouble_set(HTABLE_TROUBLE_BACKLOG, NULL);
	htable_trouble_set(HTABLE_TROUBLE_TAKEN, NULL);
	htable_trouble_set(HTABLE_TROUBLE_ABANDONED, NULL);
	proc_exit(0);
}

static bool
is_same_text(const char *a, const char *b)
{
	return a == NULL || b == NULL ? a == b : strcmp(a, b) == 0;
}

static void
collect_news(Follower *follower, const HtableMirror *found)
{
	const HtableMirror *stored = htable_mirror_find(found->local);
	News		news = {know(follower, found), found->foreign, found->source};
	MemoryContext caller;

	news.truncations_seen = news.known->truncations_seen;
	if (found->warning == NULL)
		news.truncated = htable_regions_truncated(htable_session_hold(htable_session_acquire(found->serverid, follower->role)),
												  found->table_name, &news.truncations_seen, follower->round);
	if (news.truncated == NULL)
		news.known->truncations_seen = news.truncations_seen;
	if (stored == NULL || (news.truncated == NULL && stored->source == found->source && is_same_text(stored->warning, found->warning)))
		return;
	caller = MemoryContextSwitchTo(follower->round);
	news.warning = found->warning != NULL ? pstrdup(found->warning) : NULL;
	follower->news = lappend(follower->news, memcpy(palloc(sizeof(News)), &news, sizeof(News)));
	MemoryContextSwitchTo(caller);
}

static void
tend_peer(void *arg)
{
	Follower   *follower = arg;
	bool		alone = htable_mirror_lock(HTABLE_LOCK_PEER, 0, false);
	List	   *mirrors = htable_mirror_whole();
	List	   *findings;
	ListCell   *lc;

	if (mirrors == NIL && alone)
		retire();
	if (mirrors == NIL)
	{
		/* the first one is being copied */
		follower->tend_at = in_ms(COPY_PAUSE);
		return;
	}
	findings = htable_peer_tend(mirrors, alone, &follower->role);
	htable_backlog_watch(mirrors, findings);
	foreach(lc, findings)
		collect_news(follower, ((HtableFinding *) lfirst(lc))->mirror);
}

/* This waits for the end of the mirror's turn, up to lock_timeout. */
static void
store_news(void *arg)
{
	const News *news = arg;
	HtableMirror *mirror;

	htable_mirror_lock(HTABLE_LOCK_MIRROR, news->known->local, true);
	mirror = htable_mirror_find(news->known->local);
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

/* What cannot be stored now is found again by the next look. */
static void
tend(Follower *follower)
{
	ListCell   *lc;

	follower->news = NIL;
	follower->tend_at = DT_NOEND;
	htable_trouble_set(HTABLE_TROUBLE_PEER, htable_worker_attempt(tend_peer, follower));
	foreach(lc, follower->news)
	{
		News	   *news = lfirst(lc);

		if (htable_worker_attempt(store_news, news) == NULL)
			news->known->truncations_seen = news->truncations_seen;
	}
	htable_worker_note_check(HTABLE_FOLLOWER, false);
	follower->tend_at = Min(follower->tend_at, in_ms(TEND_PAUSE));
}

static void
note_read_only(Follower *follower)
{
	if (!htable_is_read_only() && htable_trouble_get(HTABLE_TROUBLE_READ_ONLY) != NULL)
	{
		htable_worker_need_checks(true);
		follower->tend_at = 0;
	}
	htable_trouble_set(HTABLE_TROUBLE_READ_ONLY, !htable_is_read_only() || hash_get_num_entries(follower->known) == 0 ? NULL :
					   "no changes arrive while \"htable_fdw.read_only\" is on. HBase keeps its logs unless another server has the peer.");
}

static void
watch_backlog(void *arg)
{
	List	   *mirrors = htable_mirror_whole();

	if (htable_peer_is_off_limits())
		htable_trouble_set(HTABLE_TROUBLE_BACKLOG, NULL);
	else if (mirrors != NIL)
		htable_backlog_look(mirrors, ((Follower *) arg)->role);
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

static void
keep_receiver(void)
{
	static TimestampTz started = 0;
	const char *error;

	if (htable_worker_runs(HTABLE_RECEIVER) || !htable_record_exists() || !TimestampDifferenceExceeds(started, GetCurrentTimestamp(), IDLE_PAUSE))
		return;
	started = GetCurrentTimestamp();
	error = htable_worker_attempt(start_receiver, NULL);
	if (error != NULL)
		htable_trouble_set(HTABLE_TROUBLE_SINK, error);
}

/* Returns the ms until the next round.  The receiver starts the apply workers, and so gets its own process first. */
static long
keep_apply_workers(void)
{
	if (htable_schedule_has_workers() || (htable_worker_runs(HTABLE_RECEIVER) && htable_trouble_get(HTABLE_TROUBLE_POOL) == NULL))
		return IDLE_PAUSE;
	return htable_trouble_get(HTABLE_TROUBLE_POOL) != NULL || htable_trouble_get(HTABLE_TROUBLE_SINK) != NULL ? htable_apply_turn() : COPY_PAUSE;
}

void
htable_follower_main(Datum arg)
{
	HASHCTL		table = {.keysize = sizeof(Oid),.entrysize = sizeof(Known)};
	Follower	follower = {.role = InvalidOid};

	htable_worker_begin(HTABLE_FOLLOWER);
	follower.known = hash_create("htable_fdw mirrors", 16, &table, HASH_ELEM | HASH_BLOBS);
	follower.round = CurrentMemoryContext;
	for (;;)
	{
		TimestampTz began;
		long		pause;

		MemoryContextReset(follower.round);
		keep_receiver();
		htable_worker_attempt(list_mirrors, &follower);
		note_read_only(&follower);
		if ((began = GetCurrentTimestamp()) >= follower.sweep_at)
		{
			htable_trouble_set(HTABLE_TROUBLE_SWEEP, htable_worker_attempt(sweep_queue, NULL));
			follower.sweep_at = after_rest(began, SWEEP_PAUSE);
		}
		if (GetCurrentTimestamp() >= follower.tend_at)
			tend(&follower);
		if ((began = GetCurrentTimestamp()) >= follower.watch_at && OidIsValid(follower.role))
		{
			const char *error = htable_worker_attempt(watch_backlog, &follower);

			if (error != NULL)
				htable_trouble_set(HTABLE_TROUBLE_BACKLOG, psprintf("it is not known what HBase has yet to ship: %s", error));
			follower.watch_at = error != NULL ? in_ms(TEND_PAUSE) : after_rest(began, BACKLOG_PAUSE);
		}
		pause = keep_apply_workers();
		htable_worker_wait(Min(pause, TimestampDifferenceMilliseconds(GetCurrentTimestamp(), follower.tend_at)), -1);
	}
}
