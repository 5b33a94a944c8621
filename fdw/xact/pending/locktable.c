/*
 * locktable.c
 *		The table of row locks that the sessions of this server share.
 *
 * PostgreSQL's lock table is small and shared by all databases, so it stores row locks in the tuples, and a waiter
 * sleeps on the lock of the holder's transaction.  HBase's rows cannot store locks.  Their locks are in a hash
 * table in dynamic shared memory, and a waiter sleeps on the holder's gate, a heavyweight lock.  So deadlock
 * detection, lock_timeout and pg_blocking_pids work as for local rows.
 *
 * An entry counts only while its gate is held, as an xmax does while its transaction runs.
 * The end of a transaction therefore does not depend on access to the table, which could fail.
 * Upstream: src/backend/access/heap/README.tuplock.
 */
#include "locktable.h"

#include "utils/dsa.h"
#include "utils/resowner.h"

#define LOCK_TABLE_SEGMENT_NAME	"htable_fdw_row_locks"

typedef struct LockTableSharedState
{
	LWLock		lock;			/* protects the next three fields */
	bool		created;
	dsa_handle	area;
	dshash_table_handle rows;
	pg_atomic_uint64 last_number;	/* Last number assigned to a gate or a session. */
} LockTableSharedState;

typedef struct LockedRow
{
	uint64		row;			/* the hash key */
	dsa_pointer holders;		/* Head of a linked list of RowLockHolder. */
} LockedRow;

/* One session's lock on a row.  It is valid while the session holds the heavyweight lock `gate`. */
typedef struct RowLockHolder
{
	dsa_pointer next;
	uint64		session;
	HtableGate	gate;
	int			modes;
	bool		reserves;
} RowLockHolder;

/* This backend's attachment to the shared lock table. */
static struct
{
	LockTableSharedState *shared;
	dsa_area   *area;
	dshash_table *rows;
	uint64		session;
}			table;

/* ---- shared memory ---- */

static void
init_lock_table_state(void *memory)
{
	LockTableSharedState *shared = memory;

	compat_lwlock_init(&shared->lock, LOCK_TABLE_SEGMENT_NAME);
	shared->created = false;
	pg_atomic_init_u64(&shared->last_number, 0);
}

/*
 * Creates the shared hash table, or attaches to it.  The mapping is pinned last, so that an error leaves nothing
 * attached.
 */
static void
attach_shared_row_hash(LockTableSharedState *shared)
{
	dshash_parameters parameters = compat_dshash_parameters(sizeof(uint64), sizeof(LockedRow),
															shared->lock.tranche);
	MemoryContext caller = MemoryContextSwitchTo(TopMemoryContext);
	dsa_area   *area;
	dshash_table *rows;

	LWLockAcquire(&shared->lock, LW_EXCLUSIVE);
	if (shared->created)
	{
		area = dsa_attach(shared->area);
		rows = dshash_attach(area, &parameters, shared->rows, NULL);
	}
	else
	{
		area = dsa_create(shared->lock.tranche);
		rows = dshash_create(area, &parameters, NULL);
		dsa_pin(area);
		shared->area = dsa_get_handle(area);
		shared->rows = dshash_get_hash_table_handle(rows);
		shared->created = true;
	}
	LWLockRelease(&shared->lock);
	MemoryContextSwitchTo(caller);
	dsa_pin_mapping(area);
	table.area = area;
	table.rows = rows;
	table.session = pg_atomic_add_fetch_u64(&shared->last_number, 1);
}

void
htable_locktable_attach(void)
{
	if (table.shared == NULL)
		table.shared = htable_required_segment(LOCK_TABLE_SEGMENT_NAME, sizeof(LockTableSharedState),
											   init_lock_table_state, "row locks");
	if (table.rows != NULL)
		return;
	compat_lwlock_attach(&table.shared->lock, LOCK_TABLE_SEGMENT_NAME);
	attach_shared_row_hash(table.shared);
}

/* ---- heavyweight locks, which name no database, since several databases may map the same HBase table ---- */

/*
 * Acquires a new heavyweight lock to stand for a group of row locks.  It belongs to the subtransaction, not to the
 * portal of the running statement.
 */
HtableGate
htable_acquire_lock_for_row_group(void)
{
	HtableGate	gate = pg_atomic_add_fetch_u64(&table.shared->last_number, 1);
	LOCKTAG		tag = htable_lock_tag(HTABLE_LOCK_CLASS_ROW_GROUP, InvalidOid, gate);
	ResourceOwner caller = CurrentResourceOwner;

	CurrentResourceOwner = CurTransactionResourceOwner;
	(void) LockAcquire(&tag, ExclusiveLock, false, false);
	CurrentResourceOwner = caller;
	return gate;
}

void
htable_release_lock_for_row_group(HtableGate gate)
{
	LOCKTAG		tag = htable_lock_tag(HTABLE_LOCK_CLASS_ROW_GROUP, InvalidOid, gate);
	ResourceOwner caller = CurrentResourceOwner;

	CurrentResourceOwner = CurTransactionResourceOwner;
	(void) LockRelease(&tag, ExclusiveLock, false);
	CurrentResourceOwner = caller;
}

/*
 * Waits for the heavyweight lock that stands for another session's row locks.  Returns false if it is held and no_wait
 * is set.
 */
static bool
wait_for_lock_group_release(HtableGate gate, bool no_wait)
{
	LOCKTAG		tag = htable_lock_tag(HTABLE_LOCK_CLASS_ROW_GROUP, InvalidOid, gate);

	if (LockAcquire(&tag, ShareLock, false, no_wait) == LOCKACQUIRE_NOT_AVAIL)
		return false;
	(void) LockRelease(&tag, ShareLock, false);
	return true;
}

/*
 * Returns the heavyweight lock mode in which waiters for a row queue, which conflicts as the row lock modes do.
 * NoLock means that they do not queue.
 */
static LOCKMODE
wait_queue_lock_mode(int modes)
{
	if (modes & HTABLE_LOCK_UPDATE)
		return AccessExclusiveLock;
	if (modes & HTABLE_LOCK_NO_KEY_UPDATE)
		return ExclusiveLock;
	if (modes & HTABLE_LOCK_SHARE)
		return RowShareLock;
	if (modes & HTABLE_LOCK_KEY_SHARE)
		return AccessShareLock;
	return NoLock;
}

/* ---- modes ---- */

/* Returns the modes that conflict with `modes`, as in "Conflicting Row-Level Locks" of PostgreSQL's manual. */
static int
conflicting_modes(int modes)
{
	int			found = modes & HTABLE_LOCK_WRITE;

	if (modes & HTABLE_LOCK_KEY_SHARE)
		found |= HTABLE_LOCK_UPDATE;
	if (modes & HTABLE_LOCK_SHARE)
		found |= HTABLE_LOCK_UPDATE | HTABLE_LOCK_NO_KEY_UPDATE;
	if (modes & HTABLE_LOCK_NO_KEY_UPDATE)
		found |= HTABLE_LOCK_UPDATE | HTABLE_LOCK_NO_KEY_UPDATE | HTABLE_LOCK_SHARE;
	if (modes & HTABLE_LOCK_UPDATE)
		found |= HTABLE_LOCK_UPDATE | HTABLE_LOCK_NO_KEY_UPDATE | HTABLE_LOCK_SHARE | HTABLE_LOCK_KEY_SHARE;
	return found;
}

/* Are the held modes at least as strong as the wanted ones? */
static bool
held_modes_cover_wanted(int held, int wanted)
{
	return (conflicting_modes(wanted) & ~conflicting_modes(held)) == 0;
}

/* ---- entries ---- */

static RowLockHolder *
lock_holder_address(dsa_pointer pointer)
{
	return dsa_get_address(table.area, pointer);
}

/*
 * Returns the list link that points to the row's RowLockHolder with this gate, or else the link at the end of the list.
 */
static dsa_pointer *
find_link_to_lock_holder(LockedRow *entry, HtableGate gate)
{
	dsa_pointer *link = &entry->holders;

	while (DsaPointerIsValid(*link) && lock_holder_address(*link)->gate != gate)
		link = &lock_holder_address(*link)->next;
	return link;
}

static void
unlink_and_free_lock_holder(dsa_pointer *link)
{
	dsa_pointer gone = *link;

	*link = lock_holder_address(gone)->next;
	dsa_free(table.area, gone);
}

/* Summary of a row's existing locks, relative to one request. */
typedef struct RowLockSummary
{
	HtableGate	blocker;		/* Gate of another session's conflicting lock; 0 if there is none. */
	int			held;			/* Modes in which this session holds the row. */
	int			lasting;		/* Subset of `held` that lasts at least as long as the requested lock. */
} RowLockSummary;

static RowLockSummary
summarize_row_lock_holders(const LockedRow *entry, const HtableLockRequest *request)
{
	RowLockSummary found = {0};

	for (dsa_pointer at = entry->holders; DsaPointerIsValid(at); at = lock_holder_address(at)->next)
	{
		const RowLockHolder *holder = lock_holder_address(at);

		if (holder->session == table.session)
		{
			found.held |= holder->modes;
			if (!holder->reserves || holder->gate == request->gate)
				found.lasting |= holder->modes;
		}
		else if (holder->modes & conflicting_modes(request->modes))
			found.blocker = holder->gate;
	}
	return found;
}

static HtableLockResult
add_row_lock_holder(LockedRow *entry, const HtableLockRequest *request)
{
	dsa_pointer *link = find_link_to_lock_holder(entry, request->gate);
	dsa_pointer added;

	if (DsaPointerIsValid(*link))
	{
		Assert(lock_holder_address(*link)->session == table.session);
		lock_holder_address(*link)->modes |= request->modes;
		return HTABLE_LOCK_GRANTED;
	}
	added = dsa_allocate(table.area, sizeof(RowLockHolder));
	*lock_holder_address(added) = (RowLockHolder) {
		InvalidDsaPointer, table.session, request->gate, request->modes, request->reserves
	};
	*link = added;
	return HTABLE_LOCK_ADDED;
}

/* Grants the request unless another session has an entry that conflicts with it. */
static HtableLockResult
grant_lock_unless_conflicting(const HtableLockRequest *request, RowLockSummary *summary)
{
	HtableLockResult result = HTABLE_LOCK_GRANTED;
	bool		found = true;
	LockedRow  *entry;

	if (request->gate != 0)
		entry = dshash_find_or_insert(table.rows, &request->row, &found);
	else
		entry = dshash_find(table.rows, &request->row, false);
	if (entry == NULL)
		return result;
	if (!found)
		entry->holders = InvalidDsaPointer;
	*summary = summarize_row_lock_holders(entry, request);
	if (summary->blocker != 0)
		result = HTABLE_LOCK_NOT_AVAILABLE;
	else if (request->gate != 0 && !held_modes_cover_wanted(summary->lasting, request->modes))
		result = add_row_lock_holder(entry, request);
	dshash_release_lock(table.rows, entry);
	return result;
}

/*
 * Locks a row.  A session that holds the row already does not queue, since the sessions in the queue may be waiting
 * for it.
 */
HtableLockResult
htable_locktable_acquire(const HtableLockRequest *request)
{
	LOCKTAG		queue = htable_lock_tag(HTABLE_LOCK_CLASS_WAIT_QUEUE, InvalidOid, request->row);
	LOCKMODE	mode = wait_queue_lock_mode(request->modes);
	bool		queued = false;
	HtableLockResult result;
	RowLockSummary summary;

	Assert(table.rows != NULL && (request->gate != 0 || !request->reserves));
	while ((result = grant_lock_unless_conflicting(request, &summary)) == HTABLE_LOCK_NOT_AVAILABLE)
	{
		Assert(summary.blocker != 0 && summary.blocker != request->gate);
		if (wait_for_lock_group_release(summary.blocker, true))
			htable_locktable_remove(request->row, summary.blocker);
		else if (request->no_wait)
			break;
		else if (!queued && summary.held == 0 && mode != NoLock)
			queued = LockAcquire(&queue, mode, false, false) != LOCKACQUIRE_NOT_AVAIL;
		else
			(void) wait_for_lock_group_release(summary.blocker, false);
	}
	if (queued)
		(void) LockRelease(&queue, mode, false);
	return result;
}

bool
htable_locktable_holds(uint64 row, int modes)
{
	const HtableLockRequest request = {row, modes};
	LockedRow  *entry = dshash_find(table.rows, &row, false);
	int			held;

	if (entry == NULL)
		return false;
	held = summarize_row_lock_holders(entry, &request).held;
	dshash_release_lock(table.rows, entry);
	return held_modes_cover_wanted(held, modes);
}

uint64
htable_locktable_writer(uint64 row)
{
	LockedRow  *entry = dshash_find(table.rows, &row, false);
	uint64		session = 0;

	if (entry == NULL)
		return 0;
	for (dsa_pointer at = entry->holders; DsaPointerIsValid(at); at = lock_holder_address(at)->next)
	{
		if (lock_holder_address(at)->modes & HTABLE_LOCK_WRITE)
			session = lock_holder_address(at)->session;
	}
	dshash_release_lock(table.rows, entry);
	return session;
}

bool
htable_locktable_transfer(uint64 row, HtableGate from, HtableGate to)
{
	LockedRow  *entry = dshash_find(table.rows, &row, true);
	dsa_pointer *old;
	dsa_pointer *new;
	bool		added = false;

	if (entry == NULL)
		return false;
	old = find_link_to_lock_holder(entry, from);
	new = find_link_to_lock_holder(entry, to);
	if (DsaPointerIsValid(*old) && DsaPointerIsValid(*new))
	{
		lock_holder_address(*new)->modes |= lock_holder_address(*old)->modes;
		unlink_and_free_lock_holder(old);
	}
	else if (DsaPointerIsValid(*old))
	{
		lock_holder_address(*old)->gate = to;
		added = true;
	}
	dshash_release_lock(table.rows, entry);
	return added;
}

void
htable_locktable_remove(uint64 row, HtableGate gate)
{
	LockedRow  *entry = dshash_find(table.rows, &row, true);
	dsa_pointer *link;

	if (entry == NULL)
		return;
	link = find_link_to_lock_holder(entry, gate);
	if (DsaPointerIsValid(*link))
		unlink_and_free_lock_holder(link);
	if (DsaPointerIsValid(entry->holders))
		dshash_release_lock(table.rows, entry);
	else
		dshash_delete_entry(table.rows, entry);
}
