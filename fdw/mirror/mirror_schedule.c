/*
 * mirror_schedule.c
 *		Shared memory that records when each mirror is due, and the pool of apply workers.
 *
 * A worker claims one mirror for a turn, so a slow mirror occupies one worker and delays no other.
 * The pool grows when a mirror is overdue and all workers are busy.  Workers with lower numbers
 * are preferred, so that surplus workers stay idle and exit.
 */
#include "mirror_workers.h"

#include "miscadmin.h"
#include "storage/ipc.h"
#include "storage/shmem.h"

#define SCHEDULE_LWLOCK_NAME	"htable_fdw mirror schedule"

/* Maximum number of mirrors in the database. */
#define MAX_MIRRORS		4096

/* Time for which a mirror must be overdue before a worker other than the first claims it. */
#define EXTRA_WORKER_CLAIM_DELAY_MS	5

/* Time for which a mirror must be overdue before another apply worker is started. */
#define OVERDUE_MS_BEFORE_NEW_WORKER	50

/* Time that a new apply worker has to join the pool before another start is attempted. */
#define WORKER_START_RETRY_MS	1000

/* Maximum time that a worker sleeps before it checks the schedule again. */
#define MAX_WORKER_SLEEP_MS	1000

/* Idle time after which an apply worker other than the first exits. */
#define WORKER_EXIT_AFTER_IDLE_MS	300000

#define US_PER_MS		INT64CONST(1000)

typedef struct MirrorSlot
{
	Oid			local;			/* the mirror's local table; InvalidOid if the slot is free */
	uint64		table_hash;		/* hash of the name of the mirrored HBase table */
	uint64		next_hash;		/* hash of the table name set by a transaction that may still abort */
	bool		is_claimed;		/* a worker is serving the mirror; the slot is not reused until it is released */

	/*
	 * when a worker should serve the mirror next; while it is claimed, only
	 * htable_schedule_table_mirrors_now lowers this
	 */
	TimestampTz due;
	HtableScheduleStatus status;	/* the state that htable_schedule_mirror_status returns */
} MirrorSlot;

typedef struct ApplyWorkerSlot
{
	Latch	   *latch;			/* the worker's latch; NULL if no worker has this number */
	bool		is_busy;
} ApplyWorkerSlot;

typedef struct SharedMirrorSchedule
{
	LWLock	   *lock;
	Oid			database;
	bool		is_complete;	/* all mirrors that existed at server start have been added */
	TimestampTz start_after;	/* earliest time at which another apply worker may be started */
	ApplyWorkerSlot	members[HTABLE_MAX_APPLY_WORKERS];
	int			nslots;			/* slots from this index on are unused */
	MirrorSlot	slots[MAX_MIRRORS];
} SharedMirrorSchedule;

static SharedMirrorSchedule *schedule = NULL;
static int	my_number = -1;		/* this process's index in schedule->members; -1 if it is not an apply worker */
static MirrorSlot *my_slot = NULL;	/* slot of the mirror that this process has claimed, or NULL */

void
htable_mirror_request_memory(void)
{
	htable_worker_request_memory();
	RequestAddinShmemSpace(sizeof(SharedMirrorSchedule));
	RequestNamedLWLockTranche(SCHEDULE_LWLOCK_NAME, 1);
}

void
htable_mirror_attach_memory(void)
{
	bool		found;

	htable_worker_attach_memory();
	schedule = ShmemInitStruct(SCHEDULE_LWLOCK_NAME, sizeof(SharedMirrorSchedule), &found);
	if (found)
		return;
	memset(schedule, 0, sizeof(SharedMirrorSchedule));
	schedule->lock = &GetNamedLWLockTranche(SCHEDULE_LWLOCK_NAME)->lock;
}

/* ---- mirrors ---- */

static uint64
hash_table_name_string(const char *table_name)
{
	return htable_hash_to_positive_bigint(htable_text_bytes(table_name));
}

static bool
slot_mirrors_table(const MirrorSlot *slot, uint64 hash)
{
	return OidIsValid(slot->local) && (slot->table_hash == hash || slot->next_hash == hash);
}

/* Returns the mirror's slot, or a free slot if `local` is InvalidOid.  Returns NULL if there is none. */
static MirrorSlot *
find_mirror_slot(Oid local)
{
	for (int i = 0; i < schedule->nslots; i++)
		if (schedule->slots[i].local == local && (OidIsValid(local) || !schedule->slots[i].is_claimed))
			return &schedule->slots[i];
	return NULL;
}

/*
 * Wakes the first idle apply worker other than this process.  If there are no apply workers, wakes the follower
 * worker, which then applies changes itself.
 */
static void
wake_first_idle_worker(void)
{
	bool		any = false;

	for (int i = 0; i < HTABLE_MAX_APPLY_WORKERS; i++)
	{
		const ApplyWorkerSlot *member = &schedule->members[i];

		any |= member->latch != NULL;
		if (member->latch != NULL && !member->is_busy && i != my_number)
		{
			SetLatch(member->latch);
			return;
		}
	}
	if (!any && my_slot == NULL)
		htable_worker_wake(HTABLE_FOLLOWER);
}

bool
htable_schedule_add_mirror(Oid local, const char *table_name, bool is_new)
{
	uint64		hash = hash_table_name_string(table_name);
	MirrorSlot *slot;

	LWLockAcquire(schedule->lock, LW_EXCLUSIVE);
	schedule->database = MyDatabaseId;
	slot = find_mirror_slot(local);
	if (slot == NULL && (slot = find_mirror_slot(InvalidOid)) == NULL && schedule->nslots < MAX_MIRRORS)
		slot = &schedule->slots[schedule->nslots++];
	if (slot != NULL && slot->local != local)
	{
		*slot = (MirrorSlot) {.local = local,.table_hash = hash,.next_hash = hash,.due = GetCurrentTimestamp()};
		wake_first_idle_worker();
	}
	if (slot != NULL && is_new)
		slot->next_hash = hash;
	LWLockRelease(schedule->lock);
	return slot != NULL;
}

void
htable_schedule_remove_mirror(Oid local)
{
	LWLockAcquire(schedule->lock, LW_EXCLUSIVE);
	for (int i = 0; i < schedule->nslots; i++)
		if (!OidIsValid(local) || schedule->slots[i].local == local)
			schedule->slots[i].local = InvalidOid;
	while (schedule->nslots > 0 && !OidIsValid(schedule->slots[schedule->nslots - 1].local) &&
		   !schedule->slots[schedule->nslots - 1].is_claimed)
		schedule->nslots--;
	LWLockRelease(schedule->lock);
}

void
htable_schedule_mark_all_loaded(void)
{
	LWLockAcquire(schedule->lock, LW_EXCLUSIVE);
	schedule->is_complete = true;
	LWLockRelease(schedule->lock);
}

bool
htable_schedule_has_table(const char *table_name)
{
	uint64		hash = hash_table_name_string(table_name);
	bool		found = false;
	bool		is_complete;

	LWLockAcquire(schedule->lock, LW_SHARED);
	is_complete = schedule->is_complete;
	if (schedule->database == MyDatabaseId)
	{
		for (int i = 0; i < schedule->nslots && !found; i++)
			found = slot_mirrors_table(&schedule->slots[i], hash);
	}
	LWLockRelease(schedule->lock);
	return found || (!is_complete && htable_peer_file_exists() && htable_is_mirror_database());
}

void
htable_schedule_table_mirrors_now(rc_bytes table_name)
{
	uint64		hash = htable_hash_to_positive_bigint(table_name);
	TimestampTz now = GetCurrentTimestamp();
	bool		any = false;

	LWLockAcquire(schedule->lock, LW_EXCLUSIVE);
	for (int i = 0; i < schedule->nslots; i++)
	{
		MirrorSlot *slot = &schedule->slots[i];

		if (!slot_mirrors_table(slot, hash) || slot->due <= now)
			continue;
		slot->due = now;
		any |= !slot->is_claimed;
	}
	if (any)
		wake_first_idle_worker();
	LWLockRelease(schedule->lock);
}

HtableScheduleStatus
htable_schedule_mirror_status(Oid local)
{
	HtableScheduleStatus status = {.is_blocked = false};
	const MirrorSlot *slot;

	if (schedule == NULL)
		return status;
	LWLockAcquire(schedule->lock, LW_SHARED);
	slot = schedule->database == MyDatabaseId ? find_mirror_slot(local) : NULL;
	if (slot != NULL)
		status = slot->status;
	LWLockRelease(schedule->lock);
	return status;
}

void
htable_schedule_set_table_backlog(const char *table_name, HtableUnshippedBacklog unshipped)
{
	uint64		hash = hash_table_name_string(table_name);

	LWLockAcquire(schedule->lock, LW_EXCLUSIVE);
	for (int i = 0; i < schedule->nslots; i++)
		if (schedule->slots[i].table_hash == hash)
			schedule->slots[i].status.unshipped = unshipped;
	LWLockRelease(schedule->lock);
}

/* Returns the slot of the unclaimed mirror that is due first, or NULL if there is none. */
static MirrorSlot *
earliest_due_unclaimed_mirror(void)
{
	MirrorSlot *first = NULL;

	for (int i = 0; i < schedule->nslots; i++)
	{
		MirrorSlot *slot = &schedule->slots[i];

		if (OidIsValid(slot->local) && !slot->is_claimed && (first == NULL || slot->due < first->due))
			first = slot;
	}
	return first;
}

static long
ms_until(TimestampTz moment, TimestampTz now)
{
	return (long) Min(MAX_WORKER_SLEEP_MS, Max(1, (moment - now + US_PER_MS - 1) / US_PER_MS));
}

/* ---- the pool ---- */

/* Returns the number of apply workers with numbers below `below`, and sets *idle to how many of them are idle. */
static int
count_workers_numbered_below(int below, int *idle)
{
	int			n = 0;

	*idle = 0;
	for (int i = 0; i < below; i++)
	{
		n += schedule->members[i].latch != NULL;
		*idle += schedule->members[i].latch != NULL && !schedule->members[i].is_busy;
	}
	return n;
}

bool
htable_schedule_has_workers(void)
{
	int			idle;
	int			n;

	LWLockAcquire(schedule->lock, LW_SHARED);
	n = count_workers_numbered_below(HTABLE_MAX_APPLY_WORKERS, &idle);
	LWLockRelease(schedule->lock);
	return n > 0;
}

long
htable_start_apply_worker_if_needed(void)
{
	TimestampTz now = GetCurrentTimestamp();
	long		pause = MAX_WORKER_SLEEP_MS;
	bool		starts = false;
	const MirrorSlot *first;
	int			idle;
	int			n;

	LWLockAcquire(schedule->lock, LW_EXCLUSIVE);
	first = earliest_due_unclaimed_mirror();
	n = count_workers_numbered_below(HTABLE_MAX_APPLY_WORKERS, &idle);
	if (first != NULL && n < htable_mirror_workers)
	{
		TimestampTz start_at = Max(n > 0 ? first->due + OVERDUE_MS_BEFORE_NEW_WORKER * US_PER_MS : now,
								   schedule->start_after);

		starts = idle == 0 && start_at <= now;
		pause = Max(ms_until(start_at, now), OVERDUE_MS_BEFORE_NEW_WORKER / 2);
	}
	if (starts)
		schedule->start_after = now + WORKER_START_RETRY_MS * US_PER_MS;
	LWLockRelease(schedule->lock);
	if (starts && !htable_worker_start_apply())
		htable_mirror_problem_set(HTABLE_TROUBLE_POOL,
								  "mirrors may delay each other, since \"max_worker_processes\" leaves no room for an "
								  "apply worker");
	else if (starts || idle > 0)
		htable_mirror_problem_set(HTABLE_TROUBLE_POOL, NULL);
	return pause;
}

/*
 * Exit callback that leaves the pool of apply workers.  Delays the mirror that this worker was serving, since serving
 * it may end the next worker, too.
 */
static void
leave_worker_pool(int code, Datum arg)
{
	LWLockAcquire(schedule->lock, LW_EXCLUSIVE);
	if (my_slot != NULL)
	{
		my_slot->is_claimed = false;
		my_slot->due = GetCurrentTimestamp() + WORKER_START_RETRY_MS * US_PER_MS;
	}
	if (my_number >= 0)
		schedule->members[my_number].latch = NULL;
	LWLockRelease(schedule->lock);
}

static void
register_pool_exit_callback(void)
{
	static bool is_registered = false;

	if (!is_registered)
		on_shmem_exit(leave_worker_pool, 0);
	is_registered = true;
}

bool
htable_join_apply_worker_pool(void)
{
	register_pool_exit_callback();
	LWLockAcquire(schedule->lock, LW_EXCLUSIVE);
	for (int i = 0; i < htable_mirror_workers && my_number < 0; i++)
		if (schedule->members[i].latch == NULL)
			my_number = i;
	if (my_number >= 0)
	{
		schedule->members[my_number] = (ApplyWorkerSlot) {MyLatch, false};
		schedule->start_after = 0;
	}
	LWLockRelease(schedule->lock);
	return my_number >= 0;
}

bool
htable_idle_worker_should_exit(TimestampTz idle_since)
{
	bool		has_mirrors = false;

	LWLockAcquire(schedule->lock, LW_SHARED);
	for (int i = 0; i < schedule->nslots && !has_mirrors; i++)
		has_mirrors = OidIsValid(schedule->slots[i].local);
	LWLockRelease(schedule->lock);
	return !has_mirrors || my_number >= htable_mirror_workers ||
		(my_number > 0 && TimestampDifferenceExceeds(idle_since, GetCurrentTimestamp(), WORKER_EXIT_AFTER_IDLE_MS));
}

Oid
htable_schedule_claim_due_mirror(HtableMirrorJobState *progress, long *pause)
{
	TimestampTz now = GetCurrentTimestamp();
	Oid			local = InvalidOid;
	MirrorSlot *first;
	int64		delay_us = 0;
	int			idle_before;

	Assert(my_slot == NULL);
	register_pool_exit_callback();
	LWLockAcquire(schedule->lock, LW_EXCLUSIVE);
	first = earliest_due_unclaimed_mirror();
	if (count_workers_numbered_below(Max(my_number, 0), &idle_before) > 0)
		delay_us = EXTRA_WORKER_CLAIM_DELAY_MS * US_PER_MS;
	*pause = MAX_WORKER_SLEEP_MS;
	if (first != NULL && idle_before > 0)
		wake_first_idle_worker();
	else if (first != NULL && first->due + delay_us > now)
		*pause = ms_until(first->due + delay_us, now);
	else if (first != NULL)
	{
		my_slot = first;
		local = first->local;
		*progress = first->status.progress;
		first->is_claimed = true;
		first->due = DT_NOEND;
		if (my_number >= 0)
			schedule->members[my_number].is_busy = true;
		/* Serving this mirror may take long, so wake another worker to wait for the other mirrors. */
		if (earliest_due_unclaimed_mirror() != NULL)
			wake_first_idle_worker();
	}
	LWLockRelease(schedule->lock);
	return local;
}

void
htable_schedule_set_mirror_blocked(bool is_blocked)
{
	LWLockAcquire(schedule->lock, LW_EXCLUSIVE);
	my_slot->status.is_blocked = is_blocked;
	LWLockRelease(schedule->lock);
}

void
htable_schedule_set_table_names(const char *stored, const char *declared)
{
	uint64		hashes[] = {hash_table_name_string(stored), hash_table_name_string(declared)};

	LWLockAcquire(schedule->lock, LW_EXCLUSIVE);
	my_slot->table_hash = hashes[0];
	my_slot->next_hash = hashes[1];
	LWLockRelease(schedule->lock);
}

void
htable_schedule_release_mirror(const HtableMirrorJobState *progress, TimestampTz due)
{
	LWLockAcquire(schedule->lock, LW_EXCLUSIVE);
	Assert(my_slot != NULL && my_slot->is_claimed);
	my_slot->status.progress = *progress;
	my_slot->due = Min(my_slot->due, due);
	my_slot->is_claimed = false;
	my_slot = NULL;
	if (my_number >= 0)
		schedule->members[my_number].is_busy = false;
	LWLockRelease(schedule->lock);
}
