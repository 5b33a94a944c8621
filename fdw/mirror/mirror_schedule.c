/*
 * mirror_schedule.c
 *		Shared memory that says when each mirror is due, and which apply workers there are.
 *
 * A worker claims one mirror for a turn, so a slow mirror occupies one worker and delays no other.
 * The pool grows when a mirror is overdue and all workers are busy.  Workers with lower numbers
 * are preferred, so that those which are not needed stay idle and end.
 */
#include "mirror_workers.h"

#include "common/hashfn.h"
#include "miscadmin.h"
#include "storage/ipc.h"
#include "storage/shmem.h"

#define LOCK_NAME		"htable_fdw mirror schedule"

/* One database can have this many mirrors. */
#define MOST_MIRRORS	4096

/* These are the ms for which a mirror is overdue before another worker takes it, and before one is started. */
#define HELP_AFTER		5
#define START_AFTER		50

/* A worker that was started has so many ms to join, and a failed start is repeated as late. */
#define START_PAUSE		1000

/* Nobody waits longer (ms) without looking at the schedule. */
#define LONGEST_PAUSE	1000

/* All workers but the first end after so many ms without a turn. */
#define IDLE_LIMIT		300000

#define US_PER_MS		INT64CONST(1000)

typedef struct Slot
{
	Oid			local;			/* InvalidOid means that the slot is free. */
	uint64		table_hash;
	uint64		next_hash;		/* A transaction that may yet fail has made it the mirror of this table. */
	bool		is_claimed;		/* The slot is not reused until it is released. */
	TimestampTz due;			/* During a turn only a poke lowers this. */
	HtableScheduled shown;
} Slot;

typedef struct Member
{
	Latch	   *latch;			/* NULL means that no worker has this number. */
	bool		is_busy;
} Member;

typedef struct Schedule
{
	LWLock	   *lock;
	Oid			database;
	bool		is_complete;
	TimestampTz start_after;	/* No worker is started before. */
	Member		members[HTABLE_MOST_APPLY_WORKERS];
	int			nslots;			/* No slot behind these is in use. */
	Slot		slots[MOST_MIRRORS];
} Schedule;

static Schedule *schedule = NULL;
static int	my_number = -1;		/* The follower has none when it takes turns itself. */
static Slot *my_slot = NULL;

void
htable_mirror_request_memory(void)
{
	htable_worker_request_memory();
	RequestAddinShmemSpace(sizeof(Schedule));
	RequestNamedLWLockTranche(LOCK_NAME, 1);
}

void
htable_mirror_attach_memory(void)
{
	bool		found;

	htable_worker_attach();
	schedule = ShmemInitStruct(LOCK_NAME, sizeof(Schedule), &found);
	if (found)
		return;
	memset(schedule, 0, sizeof(Schedule));
	schedule->lock = &GetNamedLWLockTranche(LOCK_NAME)->lock;
}

/* ---- mirrors ---- */

static uint64
hash_of(rc_bytes table_name)
{
	return hash_bytes_extended(table_name.data, (int) table_name.len, 0);
}

static uint64
hash_of_name(const char *table_name)
{
	return hash_of(htable_text_bytes(table_name));
}

static bool
is_of_table(const Slot *slot, uint64 hash)
{
	return OidIsValid(slot->local) && (slot->table_hash == hash || slot->next_hash == hash);
}

static Slot *
find_slot(Oid local)
{
	for (int i = 0; i < schedule->nslots; i++)
		if (schedule->slots[i].local == local && (OidIsValid(local) || !schedule->slots[i].is_claimed))
			return &schedule->slots[i];
	return NULL;
}

/* Wakes the first worker that is idle, other than this one.  Without workers the follower takes the turns. */
static void
wake_worker(void)
{
	bool		any = false;

	for (int i = 0; i < HTABLE_MOST_APPLY_WORKERS; i++)
	{
		const Member *member = &schedule->members[i];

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
htable_schedule_add(Oid local, const char *table_name, bool is_new)
{
	uint64		hash = hash_of_name(table_name);
	Slot	   *slot;

	LWLockAcquire(schedule->lock, LW_EXCLUSIVE);
	schedule->database = MyDatabaseId;
	slot = find_slot(local);
	if (slot == NULL && (slot = find_slot(InvalidOid)) == NULL && schedule->nslots < MOST_MIRRORS)
		slot = &schedule->slots[schedule->nslots++];
	if (slot != NULL && slot->local != local)
	{
		*slot = (Slot) {.local = local,.table_hash = hash,.next_hash = hash,.due = GetCurrentTimestamp()};
		wake_worker();
	}
	if (slot != NULL && is_new)
		slot->next_hash = hash;
	LWLockRelease(schedule->lock);
	return slot != NULL;
}

void
htable_schedule_remove(Oid local)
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
htable_schedule_set_complete(void)
{
	LWLockAcquire(schedule->lock, LW_EXCLUSIVE);
	schedule->is_complete = true;
	LWLockRelease(schedule->lock);
}

bool
htable_schedule_has_table(const char *table_name)
{
	uint64		hash = hash_of_name(table_name);
	bool		found = false;
	bool		is_complete;

	LWLockAcquire(schedule->lock, LW_SHARED);
	is_complete = schedule->is_complete;
	for (int i = 0; i < schedule->nslots && !found && schedule->database == MyDatabaseId; i++)
		found = is_of_table(&schedule->slots[i], hash);
	LWLockRelease(schedule->lock);
	return found || (!is_complete && htable_record_exists() && htable_mirror_is_served());
}

void
htable_schedule_poke(rc_bytes table_name)
{
	uint64		hash = hash_of(table_name);
	TimestampTz now = GetCurrentTimestamp();
	bool		any = false;

	LWLockAcquire(schedule->lock, LW_EXCLUSIVE);
	for (int i = 0; i < schedule->nslots; i++)
	{
		Slot	   *slot = &schedule->slots[i];

		if (!is_of_table(slot, hash) || slot->due <= now)
			continue;
		slot->due = now;
		any |= !slot->is_claimed;
	}
	if (any)
		wake_worker();
	LWLockRelease(schedule->lock);
}

HtableScheduled
htable_schedule_read(Oid local)
{
	HtableScheduled shown = {.is_blocked = false};
	const Slot *slot;

	if (schedule == NULL)
		return shown;
	LWLockAcquire(schedule->lock, LW_SHARED);
	slot = schedule->database == MyDatabaseId ? find_slot(local) : NULL;
	if (slot != NULL)
		shown = slot->shown;
	LWLockRelease(schedule->lock);
	return shown;
}

void
htable_schedule_set_unshipped(const char *table_name, HtableUnshipped unshipped)
{
	uint64		hash = hash_of_name(table_name);

	LWLockAcquire(schedule->lock, LW_EXCLUSIVE);
	for (int i = 0; i < schedule->nslots; i++)
		if (schedule->slots[i].table_hash == hash)
			schedule->slots[i].shown.unshipped = unshipped;
	LWLockRelease(schedule->lock);
}

/* Returns the unclaimed mirror that is due first; NULL means that there is none. */
static Slot *
first_due(void)
{
	Slot	   *first = NULL;

	for (int i = 0; i < schedule->nslots; i++)
	{
		Slot	   *slot = &schedule->slots[i];

		if (OidIsValid(slot->local) && !slot->is_claimed && (first == NULL || slot->due < first->due))
			first = slot;
	}
	return first;
}

static long
ms_until(TimestampTz moment, TimestampTz now)
{
	return (long) Min(LONGEST_PAUSE, Max(1, (moment - now + US_PER_MS - 1) / US_PER_MS));
}

/* ---- the pool ---- */

/* Counts the workers below a number, and those of them that are idle. */
static int
count_members(int below, int *idle)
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
	n = count_members(HTABLE_MOST_APPLY_WORKERS, &idle);
	LWLockRelease(schedule->lock);
	return n > 0;
}

long
htable_schedule_supervise(void)
{
	TimestampTz now = GetCurrentTimestamp();
	long		pause = LONGEST_PAUSE;
	bool		starts = false;
	const Slot *first;
	int			idle;
	int			n;

	LWLockAcquire(schedule->lock, LW_EXCLUSIVE);
	first = first_due();
	n = count_members(HTABLE_MOST_APPLY_WORKERS, &idle);
	if (first != NULL && n < htable_mirror_workers)
	{
		TimestampTz start_at = Max(n > 0 ? first->due + START_AFTER * US_PER_MS : now, schedule->start_after);

		starts = idle == 0 && start_at <= now;
		pause = Max(ms_until(start_at, now), START_AFTER / 2);
	}
	if (starts)
		schedule->start_after = now + START_PAUSE * US_PER_MS;
	LWLockRelease(schedule->lock);
	if (starts)
		htable_trouble_set(HTABLE_TROUBLE_POOL, htable_worker_start_apply() ? NULL :
						   "mirrors may hold each other up, since \"max_worker_processes\" leaves no room for an apply worker");
	else if (idle > 0)
		htable_trouble_set(HTABLE_TROUBLE_POOL, NULL);
	return pause;
}

/* A mirror whose turn has ended its worker is not due at once, since it may do so again. */
static void
leave(int code, Datum arg)
{
	LWLockAcquire(schedule->lock, LW_EXCLUSIVE);
	if (my_slot != NULL)
	{
		my_slot->is_claimed = false;
		my_slot->due = GetCurrentTimestamp() + START_PAUSE * US_PER_MS;
	}
	if (my_number >= 0)
		schedule->members[my_number].latch = NULL;
	LWLockRelease(schedule->lock);
}

static void
leave_at_exit(void)
{
	static bool is_registered = false;

	if (!is_registered)
		on_shmem_exit(leave, 0);
	is_registered = true;
}

bool
htable_schedule_join(void)
{
	leave_at_exit();
	LWLockAcquire(schedule->lock, LW_EXCLUSIVE);
	for (int i = 0; i < htable_mirror_workers && my_number < 0; i++)
		if (schedule->members[i].latch == NULL)
			my_number = i;
	if (my_number >= 0)
	{
		schedule->members[my_number] = (Member) {MyLatch, false};
		schedule->start_after = 0;
	}
	LWLockRelease(schedule->lock);
	return my_number >= 0;
}

bool
htable_schedule_dismisses(TimestampTz idle_since)
{
	bool		has_mirrors = false;

	LWLockAcquire(schedule->lock, LW_SHARED);
	for (int i = 0; i < schedule->nslots && !has_mirrors; i++)
		has_mirrors = OidIsValid(schedule->slots[i].local);
	LWLockRelease(schedule->lock);
	return !has_mirrors || my_number >= htable_mirror_workers ||
		(my_number > 0 && TimestampDifferenceExceeds(idle_since, GetCurrentTimestamp(), IDLE_LIMIT));
}

Oid
htable_schedule_claim(HtableProgress *progress, long *pause)
{
	TimestampTz now = GetCurrentTimestamp();
	Oid			local = InvalidOid;
	Slot	   *first;
	int			idle_before;
	int			before;

	leave_at_exit();
	LWLockAcquire(schedule->lock, LW_EXCLUSIVE);
	first = first_due();
	before = count_members(Max(my_number, 0), &idle_before);
	*pause = LONGEST_PAUSE;
	if (first != NULL && idle_before > 0)
		wake_worker();
	else if (first != NULL && first->due + (before > 0 ? HELP_AFTER * US_PER_MS : 0) > now)
		*pause = ms_until(first->due + (before > 0 ? HELP_AFTER * US_PER_MS : 0), now);
	else if (first != NULL)
	{
		my_slot = first;
		local = first->local;
		*progress = first->shown.progress;
		first->is_claimed = true;
		first->due = DT_NOEND;
		if (my_number >= 0)
			schedule->members[my_number].is_busy = true;
		/* This turn may take long, so another worker keeps the time for the other mirrors. */
		if (first_due() != NULL)
			wake_worker();
	}
	LWLockRelease(schedule->lock);
	return local;
}

void
htable_schedule_set_blocked(bool is_blocked)
{
	LWLockAcquire(schedule->lock, LW_EXCLUSIVE);
	my_slot->shown.is_blocked = is_blocked;
	LWLockRelease(schedule->lock);
}

void
htable_schedule_set_table(const char *stored, const char *declared)
{
	uint64		hashes[] = {hash_of_name(stored), hash_of_name(declared)};

	LWLockAcquire(schedule->lock, LW_EXCLUSIVE);
	my_slot->table_hash = hashes[0];
	my_slot->next_hash = hashes[1];
	LWLockRelease(schedule->lock);
}

void
htable_schedule_release(const HtableProgress *progress, TimestampTz due)
{
	LWLockAcquire(schedule->lock, LW_EXCLUSIVE);
	my_slot->shown.progress = *progress;
	my_slot->due = Min(my_slot->due, due);
	my_slot->is_claimed = false;
	my_slot = NULL;
	if (my_number >= 0)
		schedule->members[my_number].is_busy = false;
	LWLockRelease(schedule->lock);
}
