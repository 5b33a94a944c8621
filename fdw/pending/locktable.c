/*
 * locktable.c
 *		The table of row locks that the sessions of this server share.
 *
 * PostgreSQL's lock table is small and belongs to all databases, so its row locks are in
 * the rows, and a waiter sleeps on the lock of the holder's transaction.  Rows of HBase have
 * no room for that.  Their locks are in a hash table in dynamic shared memory, and a waiter
 * sleeps on the holder's gate.  So deadlock detection, lock_timeout and pg_blocking_pids
 * work as for local rows.
 *
 * An entry counts only while its gate is held, as an xmax does while its transaction runs.
 * The end of a transaction therefore needs no access to the table, which could fail.
 * Upstream: src/backend/access/heap/README.tuplock.
 */
#include "locktable.h"

#include "storage/lock.h"
#include "utils/dsa.h"
#include "utils/resowner.h"

#define NAME			"htable_fdw_row_locks"

/* Classes of advisory locks.  The SQL functions use 1 and 2. */
#define CLASS_QUEUE		4
#define CLASS_GATE		5

typedef struct SharedState
{
	LWLock		lock;			/* protects the next three fields */
	bool		created;
	dsa_handle	area;
	dshash_table_handle rows;
	pg_atomic_uint64 last_number;	/* of gates and sessions */
} SharedState;

typedef struct LockedRow
{
	HtableRowId row;			/* the hash key */
	dsa_pointer holders;		/* a list of Holder */
} LockedRow;

typedef struct Holder
{
	dsa_pointer next;
	uint64		session;
	HtableGate	gate;
	int			modes;
	bool		reserves;
} Holder;

/* What this backend has of the table. */
static struct
{
	bool		unavailable;
	SharedState *shared;
	dsa_area   *area;
	dshash_table *rows;
	uint64		session;
}			table;

/* ---- shared memory ---- */

static void
init_shared(void *memory)
{
	SharedState *shared = memory;

	compat_lwlock_init(&shared->lock, NAME);
	shared->created = false;
	pg_atomic_init_u64(&shared->last_number, 0);
}

/* The mapping is pinned last, so that an error leaves nothing attached. */
static void
attach_rows(SharedState *shared)
{
	dshash_parameters parameters = compat_dshash_parameters(sizeof(HtableRowId), sizeof(LockedRow), shared->lock.tranche);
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

bool
htable_locktable_attach(void)
{
	if (likely(table.rows != NULL) || table.unavailable)
		return !table.unavailable;
	if (table.shared == NULL)
		table.shared = compat_shared_segment(NAME, sizeof(SharedState), init_shared);
	if (table.shared == NULL)
	{
		table.unavailable = true;
		ereport(WARNING,
				(errcode(ERRCODE_WARNING),
				 errmsg("this session cannot lock rows of HBase tables"),
				 errdetail("It could not get shared memory. Its transactions fail at COMMIT where they would have waited.")));
		return false;
	}
	compat_lwlock_attach(&table.shared->lock, NAME);
	attach_rows(table.shared);
	return true;
}

/* ---- heavyweight locks ---- */

/* The tag names no database, since several may show one HBase table. */
static LOCKTAG
make_tag(uint64 number, int class)
{
	LOCKTAG		tag;

	SET_LOCKTAG_ADVISORY(tag, InvalidOid, (uint32) (number >> 32), (uint32) number, class);
	return tag;
}

/* The lock belongs to the subtransaction, not to the portal of the running statement. */
HtableGate
htable_locktable_open_gate(void)
{
	HtableGate	gate = pg_atomic_add_fetch_u64(&table.shared->last_number, 1);
	LOCKTAG		tag = make_tag(gate, CLASS_GATE);
	ResourceOwner caller = CurrentResourceOwner;

	CurrentResourceOwner = CurTransactionResourceOwner;
	(void) LockAcquire(&tag, ExclusiveLock, false, false);
	CurrentResourceOwner = caller;
	return gate;
}

void
htable_locktable_close_gate(HtableGate gate)
{
	LOCKTAG		tag = make_tag(gate, CLASS_GATE);
	ResourceOwner caller = CurrentResourceOwner;

	CurrentResourceOwner = CurTransactionResourceOwner;
	(void) LockRelease(&tag, ExclusiveLock, false);
	CurrentResourceOwner = caller;
}

/* Returns when the gate of another session is no longer held.  False: it is held, and no_wait is set. */
static bool
await_gate(HtableGate gate, bool no_wait)
{
	LOCKTAG		tag = make_tag(gate, CLASS_GATE);

	if (LockAcquire(&tag, ShareLock, false, no_wait) == LOCKACQUIRE_NOT_AVAIL)
		return false;
	(void) LockRelease(&tag, ShareLock, false);
	return true;
}

/* Waiters queue in these modes, which conflict as those of the rows do.  NoLock: there is no queue. */
static LOCKMODE
queue_mode(int modes)
{
	if (modes & HTABLE_LOCK_UPDATE)
		return AccessExclusiveLock;
	if (modes & HTABLE_LOCK_NO_KEY_UPDATE)
		return ExclusiveLock;
	if (modes & HTABLE_LOCK_SHARE)
		return RowShareLock;
	return modes & HTABLE_LOCK_KEY_SHARE ? AccessShareLock : NoLock;
}

/* ---- modes ---- */

/* This is the table "Conflicting Row-Level Locks" of PostgreSQL's manual. */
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

static bool
covers(int held, int wanted)
{
	return (conflicting_modes(wanted) & ~conflicting_modes(held)) == 0;
}

/* ---- entries ---- */

static Holder *
holder_at(dsa_pointer pointer)
{
	return dsa_get_address(table.area, pointer);
}

/* Returns the link that points to the gate's holder, or the link at the end of the list. */
static dsa_pointer *
find_link(LockedRow *entry, HtableGate gate)
{
	dsa_pointer *link = &entry->holders;

	while (DsaPointerIsValid(*link) && holder_at(*link)->gate != gate)
		link = &holder_at(*link)->next;
	return link;
}

static void
unlink_holder(dsa_pointer *link)
{
	dsa_pointer gone = *link;

	*link = holder_at(gone)->next;
	dsa_free(table.area, gone);
}

/* What the holders of a row mean for a request. */
typedef struct Holding
{
	HtableGate	blocker;		/* of another session, in a conflicting mode; 0: there is none */
	int			held;			/* the modes that this session has */
	int			lasting;		/* those of them that last as long as the request's would */
} Holding;

static Holding
examine_holders(const LockedRow *entry, const HtableLockRequest *request)
{
	Holding		found = {0};

	for (dsa_pointer at = entry->holders; DsaPointerIsValid(at); at = holder_at(at)->next)
	{
		const Holder *holder = holder_at(at);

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
add_holder(LockedRow *entry, const HtableLockRequest *request)
{
	dsa_pointer *link = find_link(entry, request->gate);
	dsa_pointer added;

	if (DsaPointerIsValid(*link))
	{
		holder_at(*link)->modes |= request->modes;
		return HTABLE_LOCK_GRANTED;
	}
	added = dsa_allocate(table.area, sizeof(Holder));
	*holder_at(added) = (Holder) {InvalidDsaPointer, table.session, request->gate, request->modes, request->reserves};
	*link = added;
	return HTABLE_LOCK_ADDED;
}

/* Grants the request unless another session has an entry that conflicts with it. */
static HtableLockResult
try_to_grant(const HtableLockRequest *request, Holding *holding)
{
	HtableLockResult result = HTABLE_LOCK_GRANTED;
	bool		found = true;
	LockedRow  *entry = request->gate != 0 ? dshash_find_or_insert(table.rows, &request->row, &found) :
		dshash_find(table.rows, &request->row, false);

	if (entry == NULL)
		return result;
	if (!found)
		entry->holders = InvalidDsaPointer;
	*holding = examine_holders(entry, request);
	if (holding->blocker != 0)
		result = HTABLE_LOCK_NOT_AVAILABLE;
	else if (request->gate != 0 && !covers(holding->lasting, request->modes))
		result = add_holder(entry, request);
	dshash_release_lock(table.rows, entry);
	return result;
}

/*
 * A session that holds the row already does not queue: those in the queue may be waiting
 * for it.
 */
HtableLockResult
htable_locktable_acquire(const HtableLockRequest *request)
{
	LOCKTAG		queue = make_tag(request->row, CLASS_QUEUE);
	LOCKMODE	mode = queue_mode(request->modes);
	bool		queued = false;
	HtableLockResult result;
	Holding		holding;

	while ((result = try_to_grant(request, &holding)) == HTABLE_LOCK_NOT_AVAILABLE)
	{
		if (await_gate(holding.blocker, true))
			htable_locktable_remove(request->row, holding.blocker);
		else if (request->no_wait)
			break;
		else if (!queued && holding.held == 0 && mode != NoLock)
			queued = LockAcquire(&queue, mode, false, false) != LOCKACQUIRE_NOT_AVAIL;
		else
			(void) await_gate(holding.blocker, false);
	}
	if (queued)
		(void) LockRelease(&queue, mode, false);
	return result;
}

bool
htable_locktable_holds(HtableRowId row, int modes)
{
	const HtableLockRequest request = {row, modes};
	LockedRow  *entry = dshash_find(table.rows, &row, false);
	int			held;

	if (entry == NULL)
		return false;
	held = examine_holders(entry, &request).held;
	dshash_release_lock(table.rows, entry);
	return covers(held, modes);
}

bool
htable_locktable_pass(HtableRowId row, HtableGate from, HtableGate to)
{
	LockedRow  *entry = dshash_find(table.rows, &row, true);
	dsa_pointer *old;
	dsa_pointer *new;
	bool		added = false;

	if (entry == NULL)
		return false;
	old = find_link(entry, from);
	new = find_link(entry, to);
	if (DsaPointerIsValid(*old) && DsaPointerIsValid(*new))
	{
		holder_at(*new)->modes |= holder_at(*old)->modes;
		unlink_holder(old);
	}
	else if (DsaPointerIsValid(*old))
	{
		holder_at(*old)->gate = to;
		added = true;
	}
	dshash_release_lock(table.rows, entry);
	return added;
}

void
htable_locktable_remove(HtableRowId row, HtableGate gate)
{
	LockedRow  *entry = dshash_find(table.rows, &row, true);
	dsa_pointer *link;

	if (entry == NULL)
		return;
	link = find_link(entry, gate);
	if (DsaPointerIsValid(*link))
		unlink_holder(link);
	if (DsaPointerIsValid(entry->holders))
		dshash_release_lock(table.rows, entry);
	else
		dshash_delete_entry(table.rows, entry);
}
