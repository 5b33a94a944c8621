/*
 * mirror_follower.c
 *		The worker that writes the local tables, and looks after the peer.
 *
 * Mirrors take turns: a batch of the queue, then a step of a comparison if one is due.  Each
 * is a transaction with the mirror's position, so a crash repeats it without harm.  A mirror
 * that fails or is locked waits, and the others go on.
 */
#include "mirror.h"

#include "storage/ipc.h"
#include "storage/lmgr.h"
#include "utils/hsearch.h"

/* ms between rounds: with nothing to do, with a mirror that is locked, with rows about to be readable. */
#define IDLE_PAUSE		1000
#define LOCKED_PAUSE	100
#define READ_PAUSE		5

/* ms between two looks at the peer, each of which is a line in the master's log. */
#define TEND_PAUSE		5000

/* A mirror waits a second more after each error in a row, up to so many. */
#define MOST_FAILURES	10

/* A comparison begins anew after so many errors in a row, which take an hour. */
#define MOST_TRIES		360

/* ms after which a change is read that a region says it does not show: its number is forged, or of a time before a restore. */
#define READ_PATIENCE	60000

/* What is known of a mirror beside its row. */
typedef struct Progress
{
	Oid			local;			/* the key */
	bool		listed;
	int			failures;
	TimestampTz retry_at;
	const char *error;			/* of this turn */
	bool		due;			/* ... in which a comparison is to go on */
	bool		complete;		/* ... or has made its last step */

	/* a comparison under way, and what the mirror had when it began */
	MemoryContext context;
	HtableComparison *comparison;	/* NULL: none */
	uint64		basis;
	TimestampTz compared_at;
} Progress;

static HTAB *progresses;
static long next_pause;			/* ms after this round */
static bool tends_soon = true;

PGDLLEXPORT void htable_follower_main(Datum arg);

/* ---- one mirror ---- */

static void
forget_comparison(Progress *progress)
{
	if (progress->comparison == NULL)
		return;
	htable_comparison_end(progress->comparison);
	MemoryContextDelete(progress->context);
	progress->comparison = NULL;
}

/* Its row, with its lock; NULL: it is gone, or somebody else is at work. */
static HtableMirror *
take_mirror(Oid local)
{
	return htable_mirror_lock(HTABLE_LOCK_MIRROR, local, false) ? htable_mirror_find(local) : NULL;
}

/* The same with both tables open.  Decides whether a comparison is due. */
static HtableTwin *
take_twin(Progress *progress, HtableMirror **taken)
{
	HtableMirror *mirror = take_mirror(progress->local);
	HtableTwin *twin;
	uint64		basis;

	progress->due = false;
	if (mirror == NULL || !ConditionalLockRelationOid(mirror->local, RowExclusiveLock) ||
		!ConditionalLockRelationOid(mirror->foreign, AccessShareLock) || !htable_mirror_is_whole(mirror))
	{
		next_pause = Min(next_pause, LOCKED_PAUSE);
		return NULL;
	}
	twin = htable_twin_open(mirror);
	basis = htable_twin_basis(twin, mirror->source);
	if (basis != progress->basis || mirror->compared_at != progress->compared_at)
		forget_comparison(progress);
	progress->basis = basis;
	progress->compared_at = mirror->compared_at;
	/* one that has begun must end, also if its reason is taken back */
	mirror->comparing = progress->due = mirror->comparing || basis != mirror->basis ||
		(htable_mirror_compare_interval > 0 && GetCurrentTimestamp() > mirror->compared_at + htable_mirror_compare_interval * USECS_PER_SEC);
	*taken = mirror;
	return twin;
}

static void
apply_batch(void *arg)
{
	Progress   *progress = arg;
	HtableMirror *mirror;
	HtableTwin *twin = take_twin(progress, &mirror);
	HtableWaiting waiting;

	if (twin == NULL)
		return;
	waiting = htable_queue_read(mirror);
	if (waiting.n > 0)
	{
		int			n = htable_twin_readable(twin, waiting.changes, waiting.n);

		if (n == 0 && TimestampDifferenceExceeds(waiting.received, GetCurrentTimestamp(), READ_PATIENCE))
			n = 1;
		if (n > 0 && htable_twin_refresh(twin, waiting.changes, n, progress->comparison) > 0)
			mirror->changed_at = GetCurrentTimestamp();
		if (n > 0)
			mirror->applied = waiting.ids[n - 1];
		next_pause = Min(next_pause, n > 0 ? 0 : READ_PAUSE);
	}
	htable_twin_close(twin);
	if (!progress->due)
		mirror->error = NULL;
	htable_mirror_store(mirror);
}

static void
compare_some(void *arg)
{
	Progress   *progress = arg;
	HtableMirror *mirror;
	HtableTwin *twin = take_twin(progress, &mirror);

	if (twin == NULL)
		return;
	if (progress->due && progress->comparison == NULL)
	{
		MemoryContext caller = CurrentMemoryContext;

		progress->context = AllocSetContextCreate(TopMemoryContext, "htable_fdw comparison", ALLOCSET_DEFAULT_SIZES);
		MemoryContextSwitchTo(progress->context);
		progress->comparison = htable_comparison_begin(true);
		MemoryContextSwitchTo(caller);
	}
	progress->complete = progress->due && htable_comparison_step(progress->comparison, twin, &mirror->healed);
	htable_twin_close(twin);
	if (progress->complete)
	{
		htable_mirror_compared(mirror, progress->basis);
		ereport(LOG, (errmsg("mirror \"%s\" was compared with HBase; rows that differed: " INT64_FORMAT, get_rel_name(mirror->local), mirror->healed)));
	}
	mirror->error = NULL;
	htable_mirror_store(mirror);
	next_pause = 0;
}

static void
note_error(void *arg)
{
	const Progress *progress = arg;
	HtableMirror *mirror = take_mirror(progress->local);

	if (mirror == NULL || !htable_mirror_is_whole(mirror))
		return;
	if (mirror->error == NULL || strcmp(mirror->error, progress->error) != 0)
		ereport(WARNING, (errmsg("mirror \"%s\" does not follow: %s", get_rel_name(mirror->local), progress->error)));
	mirror->error = progress->error;
	htable_mirror_store(mirror);
}

static void
take_turn(Progress *progress)
{
	if (GetCurrentTimestamp() < progress->retry_at)
		return;
	progress->error = htable_worker_attempt(apply_batch, progress);
	if (progress->error == NULL && progress->due)
		progress->error = htable_worker_attempt(compare_some, progress);
	if (progress->error == NULL)
	{
		progress->failures = 0;
		if (progress->due && progress->complete)
			forget_comparison(progress);
		else if (progress->due)
			htable_comparison_advance(progress->comparison);
		return;
	}
	progress->failures++;
	progress->retry_at = GetCurrentTimestamp() + Min(progress->failures, MOST_FAILURES) * USECS_PER_SEC;
	/* each try notes its keys once more: they must not fill the disk */
	if (progress->comparison != NULL && (!htable_comparison_is_sound(progress->comparison) || progress->failures % MOST_TRIES == 0))
		forget_comparison(progress);
	htable_worker_attempt(note_error, progress);
}

/* ---- all mirrors ---- */

/* A mirror ends with either of its tables. */
static void
list_mirrors(void *arg)
{
	List	   *mirrors = htable_mirror_all();
	ListCell   *lc;

	foreach(lc, mirrors)
	{
		HtableMirror *mirror = lfirst(lc);
		bool		known;
		Progress   *progress = hash_search(progresses, &mirror->local, HASH_ENTER, &known);

		if (!known)
			*progress = (Progress) {.local = mirror->local};
		progress->listed = true;
		/* only the lock makes sure that the catalogues are as new as the list */
		if (htable_mirror_is_whole(mirror) || (mirror = take_mirror(mirror->local)) == NULL || htable_mirror_is_whole(mirror))
			continue;
		htable_mirror_delete(mirror);
		progress->listed = false;
	}
}

static void
take_turns(void)
{
	HASH_SEQ_STATUS walk;
	List	   *all = NIL;
	ListCell   *lc;

	/* a walk of the table does not outlast a transaction */
	hash_seq_init(&walk, progresses);
	for (Progress *progress; (progress = hash_seq_search(&walk)) != NULL;)
		all = lappend(all, progress);
	foreach(lc, all)
	{
		Progress   *progress = lfirst(lc);

		if (progress->listed)
		{
			progress->listed = false;
			take_turn(progress);
			continue;
		}
		forget_comparison(progress);
		hash_search(progresses, &progress->local, HASH_REMOVE, NULL);
		tends_soon = true;
	}
}

/* ---- the peer ---- */

static void
store_findings(const HtableMirror *found)
{
	HtableMirror *mirror = take_mirror(found->local);
	const char *warning;

	if (mirror == NULL || mirror->foreign != found->foreign)
		return;
	warning = found->warning != NULL ? found->warning : htable_queue_warning(mirror);
	if (warning != NULL && mirror->warning == NULL)
		ereport(WARNING, (errmsg("mirror \"%s\": %s", get_rel_name(mirror->local), warning)));
	mirror->source = found->source;
	mirror->warning = warning;
	htable_mirror_store(mirror);
}

/* The worker ends with the lock in hand: so a session that adds a mirror finds it running, or gone. */
static void
retire(void)
{
	const char *failure = htable_peer_remove();

	if (failure != NULL)
		ereport(ERROR, (errcode(ERRCODE_CONNECTION_FAILURE), errmsg_internal("%s", failure)));
	htable_trouble_set(HTABLE_TROUBLE_PEER, NULL);
	htable_trouble_set(HTABLE_TROUBLE_BACKLOG, NULL);
	proc_exit(0);
}

static void
tend_peer(void *arg)
{
	static TimestampTz asked = 0;
	bool		alone = htable_mirror_lock(HTABLE_LOCK_PEER, 0, false);
	List	   *mirrors = htable_mirror_whole();
	ListCell   *lc;

	if (mirrors == NIL && alone)
		retire();
	if (mirrors == NIL)
	{
		/* the first one is being copied */
		tends_soon = true;
		next_pause = Min(next_pause, LOCKED_PAUSE);
		return;
	}
	/* seldom, since the answer has every region of the cluster */
	if (TimestampDifferenceExceeds(asked, GetCurrentTimestamp(), htable_mirror_warn_after * 500))
	{
		asked = GetCurrentTimestamp();
		htable_trouble_set(HTABLE_TROUBLE_BACKLOG, htable_peer_backlog(mirrors));
	}
	htable_peer_tend(mirrors, alone);
	foreach(lc, mirrors)
		store_findings(lfirst(lc));
}

static void
sweep_queue(void *arg)
{
	htable_queue_sweep();
}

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

void
htable_follower_main(Datum arg)
{
	HASHCTL		table = {.keysize = sizeof(Oid),.entrysize = sizeof(Progress)};
	TimestampTz tended = 0;

	htable_worker_begin(HTABLE_FOLLOWER);
	/* what a crash takes back is in the queue again */
	SetConfigOption("synchronous_commit", "off", PGC_SUSET, PGC_S_OVERRIDE);
	progresses = hash_create("htable_fdw mirrors", 16, &table, HASH_ELEM | HASH_BLOBS);
	for (;;)
	{
		MemoryContextReset(CurrentMemoryContext);
		next_pause = IDLE_PAUSE;
		keep_receiver();
		if (htable_worker_attempt(list_mirrors, NULL) == NULL)
			take_turns();
		if (tends_soon || TimestampDifferenceExceeds(tended, GetCurrentTimestamp(), TEND_PAUSE))
		{
			const char *unswept = htable_worker_attempt(sweep_queue, NULL);
			const char *error;

			tends_soon = false;
			error = htable_worker_attempt(tend_peer, NULL);
			htable_trouble_set(HTABLE_TROUBLE_PEER, error != NULL ? error : unswept);
			tended = GetCurrentTimestamp();
			/* waiting for HBase may have used up the receiver's call */
			if (!tends_soon)
				next_pause = 0;
		}
		htable_worker_wait(next_pause, -1);
	}
}
