/*
 * rowlock.c
 *		Locks on HBase's rows among the sessions of this PostgreSQL server: their duration, and their limit per
 *		transaction.
 *
 * The locks of one subtransaction are a group, which has one gate (locktable.c).  So a
 * transaction takes one entry of PostgreSQL's lock table for each level of savepoints,
 * however many rows it locks.  Programs outside of this server know nothing of the locks;
 * the conditions of the writes protect against those.
 *
 * A reservation is a group that ends with its statement.  A statement reserves the keys that it is going to read,
 * so that it sees the previous holder's writes, and then locks the rows that it changes or returns.
 *
 * Beyond its own limit, a transaction borrows locks from an allowance of the whole server, until it ends.  Once it has
 * been refused, it borrows no more.  So callers can infer that all rows are locked as long as the limit is not reached.
 */
#include "locktable.h"

#include "access/xact.h"
#include "common/hashfn.h"
#include "lib/ilist.h"
#include "miscadmin.h"
#include "storage/ipc.h"
#include "storage/lock.h"

/* Number of rows that any transaction may lock.  They take about 1 MB of shared memory. */
#define MIN_ROW_LOCK_LIMIT_PER_XACT	10000

/* A transaction may lock at least "max_locks_per_transaction" times this many rows. */
#define ROW_LOCKS_PER_PG_LOCK_SLOT	4

/* Number of locks that a transaction borrows at a time. */
#define ROW_LOCKS_PER_LOAN			10000

/* Number of rows that any COMMIT may lock.  They take 20 MB of shared memory, or 40 MB in exclusive tables. */
#define MIN_ROW_LOCK_LIMIT_OF_COMMIT	200000

typedef struct LockGroup
{
	dlist_node	node;
	const void *owner;			/* Owner of a reservation; NULL for the subtransaction's own locks. */
	int			level;			/* Nesting level of the subtransaction that holds the gate. */
	HtableGate	gate;
	HtableRowId *rows;			/* Rows that have an entry for the gate in the shared table. */
	int			nrows;
	int			max_rows;
} LockGroup;

static struct
{
	dlist_head	held;			/* LockGroups whose gates are held. */
	dlist_head	released;		/* LockGroups whose entries are yet to be removed from the shared table. */
	/* This transaction has attached to the lock table, so COMMIT is not refused between two batches. */
	bool		attached;
	bool		cleans_at_exit;
}			groups = {DLIST_STATIC_INIT(groups.held), DLIST_STATIC_INIT(groups.released)};

static struct
{
	pg_atomic_uint32 *lent;		/* In shared memory: the sum of all transactions' `borrowed`. */
	uint32		borrowed;
	bool		is_final;		/* The transaction borrows no more. */
	bool		was_exceeded;	/* It has left a row unlocked. */
}			allowance;

/* ---- groups ---- */

/*
 * Moves a group of row locks to the released list; raises no error.  The caller, or the (sub)transaction's end,
 * releases the group's heavyweight lock.
 */
static void
mark_lock_group_released(LockGroup *group)
{
	dlist_delete(&group->node);
	dlist_push_tail(&groups.released, &group->node);
}

static void
remove_released_lock_entries(void)
{
	while (!dlist_is_empty(&groups.released))
	{
		LockGroup  *group = dlist_head_element(LockGroup, node, &groups.released);

		for (; group->nrows > 0; group->nrows--)
			htable_locktable_remove(group->rows[group->nrows - 1], group->gate);
		dlist_delete(&group->node);
		if (group->rows != NULL)
			pfree(group->rows);
		pfree(group);
	}
}

static void
release_lock_group(LockGroup *group)
{
	Assert(group->level == GetCurrentTransactionNestLevel());
	htable_release_lock_for_row_group(group->gate);
	mark_lock_group_released(group);
	remove_released_lock_entries();
}

void
htable_rowlock_release_from(int level)
{
	dlist_mutable_iter iter;

	dlist_foreach_modify(iter, &groups.held)
	{
		LockGroup  *group = dlist_container(LockGroup, node, iter.cur);

		if (group->level >= level)
			mark_lock_group_released(group);
	}
}

/* Mapping the table's memory may fail, and then leaves the entries to the session's next lock. */
static void
try_to_remove_released_lock_entries(void)
{
	MemoryContext caller = CurrentMemoryContext;
	uint32		holdoffs = InterruptHoldoffCount;

	PG_TRY();
	{
		remove_released_lock_entries();
	}
	PG_CATCH();
	{
		MemoryContextSwitchTo(caller);
		FlushErrorState();
		InterruptHoldoffCount = holdoffs;
		LWLockReleaseAll();
	}
	PG_END_TRY();
}

/* An idle session keeps no more entries than any transaction may have. */
void
htable_rowlock_at_xact_end(void)
{
	int64		nrows = 0;
	dlist_iter	iter;

	htable_rowlock_release_from(0);
	dlist_foreach(iter, &groups.released)
		nrows += dlist_container(LockGroup, node, iter.cur)->nrows;
	if (nrows > MIN_ROW_LOCK_LIMIT_PER_XACT)
		try_to_remove_released_lock_entries();
	if (allowance.borrowed > 0)
		(void) pg_atomic_sub_fetch_u32(allowance.lent, allowance.borrowed);
	allowance.borrowed = 0;
	groups.attached = allowance.is_final = allowance.was_exceeded = false;
}

static void
release_row_locks_at_exit(int code, Datum arg)
{
	LWLockReleaseAll();
	htable_rowlock_at_xact_end();
	remove_released_lock_entries();
}

/* Attaches to the shared table, and removes this session's released entries from it. */
static void
attach_and_purge_lock_table(void)
{
	if (!groups.attached)
		htable_locktable_attach();
	groups.attached = true;
	if (!groups.cleans_at_exit)
		before_shmem_exit(release_row_locks_at_exit, 0);
	groups.cleans_at_exit = true;
	remove_released_lock_entries();
}

static LockGroup *
find_lock_group(const void *owner, int level)
{
	dlist_iter	iter;

	dlist_foreach(iter, &groups.held)
	{
		LockGroup  *group = dlist_container(LockGroup, node, iter.cur);

		if (group->owner == owner && group->level == level)
			return group;
	}
	return NULL;
}

static LockGroup *
find_or_add_lock_group(const void *owner)
{
	int			level = GetCurrentTransactionNestLevel();
	LockGroup  *group = find_lock_group(owner, level);
	HtableGate	gate;

	if (group != NULL)
		return group;
	gate = htable_acquire_lock_for_row_group();
	group = MemoryContextAllocZero(TopMemoryContext, sizeof(LockGroup));
	group->owner = owner;
	group->level = level;
	group->gate = gate;
	dlist_push_head(&groups.held, &group->node);
	return group;
}

/* Grows the group's array before a lock entry is made, so that the group can record every entry. */
static void
grow_group_for_one_more_row(LockGroup *group)
{
	int			more = Max(2 * group->max_rows, 16);

	if (group->nrows < group->max_rows)
		return;
	if (group->rows == NULL)
		group->rows = MemoryContextAlloc(TopMemoryContext, sizeof(HtableRowId) * more);
	else
		group->rows = repalloc_huge(group->rows, sizeof(HtableRowId) * more);
	group->max_rows = more;
}

/* ---- identifiers ---- */

static uint64
hash_row(uint64 seed, const char *table_name, rc_bytes key)
{
	seed = hash_bytes_extended((const unsigned char *) table_name, (int) strlen(table_name), seed);
	return hash_bytes_extended(key.data, (int) key.len, seed);
}

HtableRowId
htable_rowlock_id(HtableConnection *connection, const char *table_name, rc_bytes key)
{
	const HtableCluster *cluster = connection != NULL ? htable_cluster_of(connection, table_name) : NULL;

	return hash_row(cluster != NULL ? cluster->lock_seed : 0, table_name, key);
}

/* ---- limits ---- */

/* Foreign keys get a second allowance, or a load's own rows would leave no lock for the rows that they refer to. */
static int64
max_row_locks_per_transaction(bool is_for_key)
{
	int64		limit = Max(MIN_ROW_LOCK_LIMIT_PER_XACT, (int64) max_locks_per_xact * ROW_LOCKS_PER_PG_LOCK_SLOT);

	if (is_for_key)
		limit *= 2;
	return limit + allowance.borrowed;
}

static void
init_lent_locks(void *lent)
{
	pg_atomic_init_u32(lent, 0);
}

/* Returns false if the server's allowance is used up. */
static bool
borrow_row_locks(void)
{
	uint32		lent;
	int			loan;

	if (allowance.lent == NULL)
		allowance.lent = compat_shared_segment("htable_fdw_lent_locks", sizeof(pg_atomic_uint32), init_lent_locks);
	if (allowance.lent == NULL)
		return false;
	lent = pg_atomic_read_u32(allowance.lent);
	do
	{
		if ((loan = Min(ROW_LOCKS_PER_LOAN, htable_shared_row_locks - (int) lent)) <= 0)
			return false;
	} while (!pg_atomic_compare_exchange_u32(allowance.lent, &lent, lent + loan));
	allowance.borrowed += loan;
	return true;
}

/* May one more lock follow this many?  It is borrowed if necessary. */
static bool
allows_another_lock(int64 nrows, bool is_for_key)
{
	while (nrows >= max_row_locks_per_transaction(is_for_key) && !allowance.is_final)
		allowance.is_final = !borrow_row_locks();
	return nrows < max_row_locks_per_transaction(is_for_key);
}

void
htable_rowlock_stop_borrowing(void)
{
	allowance.is_final = true;
}

int64
htable_max_rows_locked_by_commit(void)
{
	return Max(MIN_ROW_LOCK_LIMIT_OF_COMMIT, MIN_ROW_LOCK_LIMIT_PER_XACT + htable_shared_row_locks);
}

static int64
count_rows_locked_by_xact(void)
{
	int64		n = 0;
	dlist_iter	iter;

	dlist_foreach(iter, &groups.held)
	{
		const LockGroup *group = dlist_container(LockGroup, node, iter.cur);

		if (group->owner == NULL)
			n += group->nrows;
	}
	return n;
}

bool
htable_rowlock_limit_is_reached(bool is_for_key)
{
	return !allows_another_lock(count_rows_locked_by_xact(), is_for_key);
}

int
htable_errhint_for_conflict(const char *advice)
{
	if (allowance.was_exceeded)
		return errhint("The transaction has changed more rows than it can lock, so others have not waited for it. "
					   "Change them in batches, as CALL htable_in_batches() does, or raise "
					   "\"htable_fdw.shared_row_locks\".");
	if (advice != NULL)
		return errhint("The transaction may succeed if it is run again. %s", advice);
	return errhint("The transaction may succeed if it is run again.");
}

/* ---- locking ---- */

/* Locks a row for a group.  With a NULL group the request waits as usual, but leaves no lock. */
static bool
lock_row_for_group(LockGroup *group, HtableRowId row, int modes, bool no_wait)
{
	HtableLockRequest request = {row, modes,.no_wait = no_wait};
	HtableLockResult result;

	if (group != NULL)
	{
		grow_group_for_one_more_row(group);
		request.gate = group->gate;
		request.reserves = group->owner != NULL;
	}
	if ((result = htable_locktable_acquire(&request)) == HTABLE_LOCK_ADDED && group != NULL)
		group->rows[group->nrows++] = row;
	return result != HTABLE_LOCK_NOT_AVAILABLE;
}

bool
htable_rowlock_acquire_within(HtableRowId row, int modes, bool is_for_key)
{
	bool		is_below_limit = !htable_rowlock_limit_is_reached(is_for_key);
	LockGroup  *group = NULL;

	attach_and_purge_lock_table();
	allowance.was_exceeded |= !is_below_limit;
	if (is_below_limit)
		group = find_or_add_lock_group(NULL);
	(void) lock_row_for_group(group, row, modes, false);
	return is_below_limit;
}

bool
htable_rowlock_acquire(HtableRowId row, int modes)
{
	return htable_rowlock_acquire_within(row, modes, modes == HTABLE_LOCK_KEY_SHARE);
}

bool
htable_rowlock_has_locks_without_loan(void)
{
	return count_rows_locked_by_xact() + allowance.borrowed < max_row_locks_per_transaction(false);
}

static bool
lock_without_loan(HtableRowId row, int modes, bool no_wait)
{
	bool		is_below_limit = htable_rowlock_has_locks_without_loan();
	LockGroup  *group = NULL;

	attach_and_purge_lock_table();
	if (is_below_limit)
		group = find_or_add_lock_group(NULL);
	return lock_row_for_group(group, row, modes, no_wait);
}

void
htable_rowlock_acquire_without_loan(HtableRowId row, int modes)
{
	(void) lock_without_loan(row, modes, false);
}

/* A COMMIT of cells locks their row as an UPDATE does. */
bool
htable_rowlock_blocks_commits(HtableRowId row)
{
	return htable_rowlock_is_held(row, HTABLE_LOCK_WRITE) || htable_rowlock_is_held(row, HTABLE_LOCK_SHARE);
}

void
htable_rowlock_acquire_cell(HtableRowId row, HtableRowId cell)
{
	if (!lock_without_loan(cell, HTABLE_LOCK_WRITE, true) && !htable_rowlock_blocks_commits(row))
		htable_rowlock_acquire_without_loan(cell, HTABLE_LOCK_WRITE);
}

void
htable_rowlock_check_limit(HtableRowId row, int modes)
{
	if (htable_rowlock_limit_is_reached(modes == HTABLE_LOCK_KEY_SHARE) && !htable_rowlock_is_held(row, modes))
		ereport(ERROR,
				(errcode(ERRCODE_PROGRAM_LIMIT_EXCEEDED),
				 errmsg("cannot lock more than " INT64_FORMAT " rows of HBase tables without waiting",
						max_row_locks_per_transaction(modes == HTABLE_LOCK_KEY_SHARE)),
				 errhint("Lock fewer rows in a transaction, or raise \"htable_fdw.shared_row_locks\".")));
}

void
htable_rowlock_acquire_for_commit(const void *owner, HtableRowId row, int modes)
{
	attach_and_purge_lock_table();
	(void) lock_row_for_group(find_or_add_lock_group(owner), row, modes, false);
}

bool
htable_rowlock_is_held(HtableRowId row, int modes)
{
	attach_and_purge_lock_table();
	return htable_locktable_holds(row, modes);
}

bool
htable_lock_row_provisionally(const void *owner, HtableRowId row, int modes, bool no_wait)
{
	LockGroup  *group;

	attach_and_purge_lock_table();
	group = find_or_add_lock_group(owner);
	if (!allows_another_lock(group->nrows, false))
		group = NULL;
	return lock_row_for_group(group, row, modes, no_wait);
}

void
htable_rowlock_end_reservation(const void *owner)
{
	LockGroup  *group;

	if (likely(dlist_is_empty(&groups.held)) || owner == NULL)
		return;
	group = find_lock_group(owner, GetCurrentTransactionNestLevel());
	if (group != NULL)
		release_lock_group(group);
}

uint64
htable_rowlock_reservation_id(const void *owner)
{
	const LockGroup *group = find_lock_group(owner, GetCurrentTransactionNestLevel());

	return group != NULL ? group->gate : 0;
}

/* ---- the rows of another session's COMMIT ---- */

/* No HBase table has the empty name. */
static HtableRowId
lock_id_of_commit(int64 id)
{
	return htable_rowlock_id(NULL, "", htable_bytes_view((const char *) &id, sizeof(id)));
}

void
htable_rowlock_show_rows_of_commit(int64 id)
{
	htable_rowlock_acquire_for_commit(NULL, lock_id_of_commit(id), HTABLE_LOCK_WRITE);
}

uint64
htable_rowlock_session_of_commit(int64 id)
{
	htable_locktable_attach();
	return htable_locktable_writer(lock_id_of_commit(id));
}

uint64
htable_rowlock_session_of_row(const char *table_name, rc_bytes key)
{
	return htable_locktable_writer(htable_rowlock_id(NULL, table_name, key));
}

/* ---- ends of transactions ---- */

static LockGroup *
largest_own_lock_group(int level)
{
	LockGroup  *largest = NULL;
	dlist_iter	iter;

	dlist_foreach(iter, &groups.held)
	{
		LockGroup  *group = dlist_container(LockGroup, node, iter.cur);

		if (group->owner == NULL && group->level == level && (largest == NULL || group->nrows > largest->nrows))
			largest = group;
	}
	return largest;
}

static void
merge_lock_group(LockGroup *group, LockGroup *heir)
{
	for (; group->nrows > 0; group->nrows--)
	{
		HtableRowId row = group->rows[group->nrows - 1];

		grow_group_for_one_more_row(heir);
		if (htable_locktable_transfer(row, group->gate, heir->gate))
			heir->rows[heir->nrows++] = row;
	}
	release_lock_group(group);
}

/*
 * Passes the row locks of a committing subtransaction to its parent, so that heavyweight locks do not pile up.
 *
 * A group of more than twice the parent's size keeps its gate, or nested savepoints would pass each row through all
 * levels.  The number of a level's groups is thus at most the logarithm of its rows.
 */
void
htable_rowlock_pass_to_parent(int level)
{
	LockGroup  *heir = largest_own_lock_group(level);
	LockGroup  *parent;
	dlist_mutable_iter iter;

	if (heir == NULL)
		return;
	parent = largest_own_lock_group(level - 1);
	if (parent != NULL && heir->nrows / 2 <= parent->nrows)
		heir = parent;
	dlist_foreach_modify(iter, &groups.held)
	{
		LockGroup  *group = dlist_container(LockGroup, node, iter.cur);

		if (group->owner == NULL && group->level == level && group != heir)
			merge_lock_group(group, heir);
	}
}

void
htable_rowlock_at_subcommit(int level)
{
	dlist_iter	iter;

	dlist_foreach(iter, &groups.held)
	{
		LockGroup  *group = dlist_container(LockGroup, node, iter.cur);

		group->level = Min(group->level, level - 1);
	}
}

/*
 * Refuses PREPARE if rows are locked.  A prepared transaction would keep its heavyweight lock, but not the entries in
 * the shared table, which belong to the session.
 */
void
htable_rowlock_before_prepare(void)
{
	if (count_rows_locked_by_xact() > 0)
		ereport(ERROR,
				(errcode(ERRCODE_FEATURE_NOT_SUPPORTED),
				 errmsg("cannot PREPARE a transaction that has locked rows of HBase tables")));
	while (!dlist_is_empty(&groups.held))
		release_lock_group(dlist_head_element(LockGroup, node, &groups.held));
}
