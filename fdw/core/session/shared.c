/*
 * shared.c
 *		Caches in shared memory, through which one session passes answers from HBase on to the others.
 *
 * A session that finds no answer claims the entry.  The claim ends when the answer is published, the session ends, or
 * WAIT_FOR_OTHER_SESSION_MAX_MS have passed; a claim for a cluster's location also ends with a query cancel.  So a
 * stuck session delays the others by at most that time, and at most their own connect_timeout.  Entries are few and of
 * fixed size; the least recently used one is evicted, which costs its users one request.
 *
 * The lock is held only for copying: nothing here raises an error or waits while holding it.
 */
#include "shared.h"

#include "common/pg_prng.h"
#include "miscadmin.h"
#include "storage/ipc.h"
#include "storage/lwlock.h"
#include "utils/timestamp.h"

/* Maximum time that other sessions wait for the session that is asking HBase to fill a shared cache entry. */
#define WAIT_FOR_OTHER_SESSION_MAX_MS	10000

typedef struct SharedCacheEntry
{
	char		key[HTABLE_SHARED_KEY]; /* Empty string if the entry is free. */
	/* Number that stands for the key; random, since other segments that store it may outlive this segment. */
	uint64		number;
	Size		len;			/* Bytes in `answer`; 0 if there is none. */
	uint64		generation;		/* Version of the answer; unique, and never 0. */
	int			claimer_pid;	/* Process that is fetching the answer, or 0. */
	TimestampTz claimed_until;
	uint64		last_used;		/* SharedState.clock at the last use, for LRU eviction. */
	char		answer[FLEXIBLE_ARRAY_MEMBER];	/* Is 8-byte aligned, because it follows a uint64. */
} SharedCacheEntry;

typedef struct SharedState
{
	LWLock		lock;
	uint64		generation;		/* The last generation that was assigned to an answer. */
	uint64		clock;			/* Logical clock for SharedCacheEntry.last_used. */
	char		entries[FLEXIBLE_ARRAY_MEMBER];
} SharedState;

#define FIRST_ENTRY_OFFSET_BYTES	MAXALIGN(offsetof(SharedState, entries))

/* The cache whose segment is being attached; serves as an argument of init_shared_cache_segment. */
static const HtableShared *attaching;

static Size
size_of_entry(const HtableShared *shared)
{
	return MAXALIGN(offsetof(SharedCacheEntry, answer) + shared->size);
}

static Size
segment_size(const HtableShared *shared)
{
	return FIRST_ENTRY_OFFSET_BYTES + shared->nentries * size_of_entry(shared);
}

static SharedCacheEntry *
entry_at(const HtableShared *shared, int i)
{
	return (SharedCacheEntry *) ((char *) shared->state + FIRST_ENTRY_OFFSET_BYTES + i * size_of_entry(shared));
}

static void
init_shared_cache_segment(void *ptr)
{
	SharedState *new = ptr;

	memset(new, 0, segment_size(attaching));
	compat_lwlock_init(&new->lock, "htable_fdw");
}

/*
 * Exit callback: gives up the entries that this session was about to fill, since shared memory is detached before
 * connections are closed.
 */
static void
release_claims_at_exit(int code, Datum arg)
{
	HtableShared *shared = (HtableShared *) DatumGetPointer(arg);

	if (shared->state == NULL)
		return;
	LWLockAcquire(&shared->state->lock, LW_EXCLUSIVE);
	for (int i = 0; i < shared->nentries; i++)
	{
		if (entry_at(shared, i)->claimer_pid == MyProcPid)
			entry_at(shared, i)->claimer_pid = 0;
	}
	LWLockRelease(&shared->state->lock);
	shared->state = NULL;
}

bool
htable_shared_attach(HtableShared *shared)
{
	if (!IsUnderPostmaster || shared->state != NULL)
		return shared->state != NULL;
	attaching = shared;
	shared->state = compat_shared_segment(shared->name, segment_size(shared), init_shared_cache_segment);
	if (shared->state == NULL)
		return false;
	compat_lwlock_attach(&shared->state->lock, "htable_fdw");
	before_shmem_exit(release_claims_at_exit, PointerGetDatum(shared));
	return true;
}

/* Returns the entry with this key, or NULL.  The caller must hold the lock. */
static SharedCacheEntry *
find_entry(const HtableShared *shared, const char *key)
{
	Assert(LWLockHeldByMe(&shared->state->lock));
	for (int i = 0; i < shared->nentries; i++)
	{
		if (strcmp(entry_at(shared, i)->key, key) == 0)
			return entry_at(shared, i);
	}
	return NULL;
}

/* Returns the entry with this key, and evicts the least recently used entry to create it if necessary. */
static SharedCacheEntry *
find_or_make_entry(const HtableShared *shared, const char *key)
{
	SharedCacheEntry *entry = find_entry(shared, key);

	if (entry != NULL)
		return entry;
	entry = entry_at(shared, 0);
	for (int i = 1; i < shared->nentries; i++)
	{
		if (entry_at(shared, i)->last_used < entry->last_used)
			entry = entry_at(shared, i);
	}
	memset(entry, 0, size_of_entry(shared));
	strlcpy(entry->key, key, HTABLE_SHARED_KEY);
	entry->number = pg_prng_uint64(&pg_global_prng_state) | 1;
	return entry;
}

rc_shared
htable_shared_look(HtableShared *shared, const char *key, uint64 stale, void *answer, uint64 *generation)
{
	SharedState *state = shared->state;
	TimestampTz now = GetCurrentTimestamp();
	rc_shared	result;
	SharedCacheEntry *entry;

	if (state == NULL)
		return RC_SHARED_UNKNOWN;
	LWLockAcquire(&state->lock, LW_EXCLUSIVE);
	entry = find_or_make_entry(shared, key);
	entry->last_used = ++state->clock;
	if (entry->len > 0 && entry->generation != stale)
	{
		memcpy(answer, entry->answer, entry->len);
		*generation = entry->generation;
		result = RC_SHARED_KNOWN;
	}
	else if (entry->claimer_pid != 0 && entry->claimer_pid != MyProcPid && now < entry->claimed_until)
		result = RC_SHARED_PENDING;
	else
	{
		entry->claimer_pid = MyProcPid;
		entry->claimed_until = TimestampTzPlusMilliseconds(now, WAIT_FOR_OTHER_SESSION_MAX_MS);
		result = RC_SHARED_UNKNOWN;
	}
	LWLockRelease(&state->lock);
	return result;
}

void
htable_shared_publish(HtableShared *shared, const char *key, const void *answer, Size len, uint64 *generation)
{
	SharedState *state = shared->state;
	SharedCacheEntry *entry;

	Assert(answer == NULL || len <= shared->size);
	if (state == NULL)
		return;
	LWLockAcquire(&state->lock, LW_EXCLUSIVE);
	if (answer != NULL)
		entry = find_or_make_entry(shared, key);
	else
		entry = find_entry(shared, key);
	if (entry != NULL && entry->claimer_pid == MyProcPid)
		entry->claimer_pid = 0;
	if (answer != NULL)
	{
		Assert(entry != NULL);
		/* Erase the old answer completely, since it may be a secret. */
		memset(entry->answer, 0, entry->len);
		memcpy(entry->answer, answer, len);
		entry->len = len;
		entry->last_used = ++state->clock;
		*generation = entry->generation = ++state->generation;
	}
	LWLockRelease(&state->lock);
}

uint64
htable_shared_number(HtableShared *shared, const char *key)
{
	SharedCacheEntry *entry;
	uint64		number;

	if (shared->state == NULL)
		return 0;
	LWLockAcquire(&shared->state->lock, LW_EXCLUSIVE);
	entry = find_or_make_entry(shared, key);
	entry->last_used = ++shared->state->clock;
	number = entry->number;
	LWLockRelease(&shared->state->lock);
	return number;
}

void
htable_shared_drop_outdated(HtableShared *shared, const char *prefix,
							bool (*is_outdated) (const void *answer, double arg), double arg)
{
	if (shared->state == NULL)
		return;
	LWLockAcquire(&shared->state->lock, LW_EXCLUSIVE);
	for (int i = 0; i < shared->nentries; i++)
	{
		SharedCacheEntry *entry = entry_at(shared, i);

		if (entry->len == 0 || strncmp(entry->key, prefix, strlen(prefix)) != 0 || !is_outdated(entry->answer, arg))
			continue;
		memset(entry->answer, 0, entry->len);
		entry->len = 0;
	}
	LWLockRelease(&shared->state->lock);
}
