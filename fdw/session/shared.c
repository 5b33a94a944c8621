/*
 * shared.c
 *		Answers that one session has got, and that the others of this server take over.
 *
 * A claim ends with the answer, the end of the session, or after CLAIM_MS; that of a question
 * for a cluster also with a cancel.  Who claims a question and does not come back delays
 * others by no more than that, nor by more than their own connect_timeout.  Entries are few and of fixed size; the least recently
 * used one makes room, which costs its users one question.
 *
 * The lock is held for copying only: nothing here raises an error or waits for anything
 * else under it.
 */
#include "shared.h"

#include "common/pg_prng.h"
#include "miscadmin.h"
#include "storage/ipc.h"
#include "storage/lwlock.h"
#include "utils/timestamp.h"

/* How long others wait for a session that asks. */
#define CLAIM_MS		10000

typedef struct SharedEntry
{
	char		key[HTABLE_SHARED_KEY]; /* "" when free */
	uint64		number;			/* It is random, since other memory outlives this if that is made anew. */
	Size		len;			/* of the answer; 0: none */
	uint64		generation;		/* of the answer; unique, never 0 */
	int			claimer;		/* process that asks, or 0 */
	TimestampTz claimed_until;
	uint64		used;			/* grows with each look */
	char		answer[FLEXIBLE_ARRAY_MEMBER];	/* It is aligned as the field before it. */
} SharedEntry;

typedef struct SharedState
{
	LWLock		lock;
	uint64		generation;		/* last one given out */
	uint64		clock;			/* of SharedEntry.used */
	char		entries[FLEXIBLE_ARRAY_MEMBER];
} SharedState;

#define ENTRIES_AT		MAXALIGN(offsetof(SharedState, entries))

/* Whose memory is being made. */
static const HtableShared *attaching;

static Size
size_of_entry(const HtableShared *shared)
{
	return MAXALIGN(offsetof(SharedEntry, answer) + shared->size);
}

static Size
size_of(const HtableShared *shared)
{
	return ENTRIES_AT + shared->nentries * size_of_entry(shared);
}

static SharedEntry *
entry_at(const HtableShared *shared, int i)
{
	return (SharedEntry *) ((char *) shared->state + ENTRIES_AT + i * size_of_entry(shared));
}

static void
state_init(void *ptr)
{
	SharedState *new = ptr;

	memset(new, 0, size_of(attaching));
	compat_lwlock_init(&new->lock, "htable_fdw");
}

/* The memory goes away before connections are closed: gives back what this session claimed. */
static void
detach(int code, Datum arg)
{
	HtableShared *shared = (HtableShared *) DatumGetPointer(arg);

	if (shared->state == NULL)
		return;
	LWLockAcquire(&shared->state->lock, LW_EXCLUSIVE);
	for (int i = 0; i < shared->nentries; i++)
	{
		if (entry_at(shared, i)->claimer == MyProcPid)
			entry_at(shared, i)->claimer = 0;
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
	shared->state = compat_shared_segment(shared->name, size_of(shared), state_init);
	if (shared->state == NULL)
		return false;
	compat_lwlock_attach(&shared->state->lock, "htable_fdw");
	before_shmem_exit(detach, PointerGetDatum(shared));
	return true;
}

/* The entry of a key, NULL when there is none.  The lock is held. */
static SharedEntry *
find(const HtableShared *shared, const char *key)
{
	for (int i = 0; i < shared->nentries; i++)
	{
		if (strcmp(entry_at(shared, i)->key, key) == 0)
			return entry_at(shared, i);
	}
	return NULL;
}

/* The same, made if need be in place of the one used longest ago. */
static SharedEntry *
find_or_make(const HtableShared *shared, const char *key)
{
	SharedEntry *entry = find(shared, key);

	if (entry != NULL)
		return entry;
	entry = entry_at(shared, 0);
	for (int i = 1; i < shared->nentries; i++)
	{
		if (entry_at(shared, i)->used < entry->used)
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
	SharedEntry *entry;

	if (state == NULL)
		return RC_SHARED_UNKNOWN;
	LWLockAcquire(&state->lock, LW_EXCLUSIVE);
	entry = find_or_make(shared, key);
	entry->used = ++state->clock;
	if (entry->len > 0 && entry->generation != stale)
	{
		memcpy(answer, entry->answer, entry->len);
		*generation = entry->generation;
		result = RC_SHARED_KNOWN;
	}
	else if (entry->claimer != 0 && entry->claimer != MyProcPid && now < entry->claimed_until)
		result = RC_SHARED_PENDING;
	else
	{
		entry->claimer = MyProcPid;
		entry->claimed_until = TimestampTzPlusMilliseconds(now, CLAIM_MS);
		result = RC_SHARED_UNKNOWN;
	}
	LWLockRelease(&state->lock);
	return result;
}

void
htable_shared_publish(HtableShared *shared, const char *key, const void *answer, Size len, uint64 *generation)
{
	SharedState *state = shared->state;
	SharedEntry *entry;

	if (state == NULL)
		return;
	LWLockAcquire(&state->lock, LW_EXCLUSIVE);
	entry = answer != NULL ? find_or_make(shared, key) : find(shared, key);
	if (entry != NULL && entry->claimer == MyProcPid)
		entry->claimer = 0;
	if (answer != NULL)
	{
		/* of what was there nothing is left: it may have been a secret */
		memset(entry->answer, 0, entry->len);
		memcpy(entry->answer, answer, len);
		entry->len = len;
		entry->used = ++state->clock;
		*generation = entry->generation = ++state->generation;
	}
	LWLockRelease(&state->lock);
}

uint64
htable_shared_number(HtableShared *shared, const char *key)
{
	SharedEntry *entry;
	uint64		number;

	if (shared->state == NULL)
		return 0;
	LWLockAcquire(&shared->state->lock, LW_EXCLUSIVE);
	entry = find_or_make(shared, key);
	entry->used = ++shared->state->clock;
	number = entry->number;
	LWLockRelease(&shared->state->lock);
	return number;
}

void
htable_shared_forget(HtableShared *shared, const char *prefix, bool (*is_outdated) (const void *answer, double arg), double arg)
{
	if (shared->state == NULL)
		return;
	LWLockAcquire(&shared->state->lock, LW_EXCLUSIVE);
	for (int i = 0; i < shared->nentries; i++)
	{
		SharedEntry *entry = entry_at(shared, i);

		if (entry->len == 0 || strncmp(entry->key, prefix, strlen(prefix)) != 0 || !is_outdated(entry->answer, arg))
			continue;
		memset(entry->answer, 0, entry->len);
		entry->len = 0;
	}
	LWLockRelease(&shared->state->lock);
}
