/*
 * table_lock.c
 *		Locks on whole HBase tables, for the writers in this server that row locks do not serialize.
 *
 *	Exclusive		A bulk load, which chooses its timestamp long before its files are visible.  Also a COMMIT to an
 *					exclusive table that has too many rows or unique values to lock them.
 *	Share			Any other COMMIT to an exclusive table.  It tests no conditions, and relies on its row locks.
 *	RowExclusive	All other writers, from their lookups to their last response.
 *					Also a reader with the setting consistent_reads.
 *
 * The lock is on the name alone, since several databases and foreign servers may lead to one cluster.  A COMMIT
 * that holds a table lock waits for no row, and all COMMITs lock tables in the order of their names.
 */
#include "pending_parts.h"

#include "access/xlog.h"
#include "common/hashfn.h"
#include "storage/lmgr.h"

/* Number of shared counters of writers.  If two tables share one, a COMMIT may check unique values needlessly. */
#define NUM_WRITER_START_COUNTERS	4096

static LOCKTAG
table_lock_tag(const char *table_name)
{
	uint64		hash = hash_bytes_extended((const unsigned char *) table_name, (int) strlen(table_name), 0);

	return htable_lock_tag(HTABLE_LOCK_CLASS_TABLE, InvalidOid, hash);
}

/* ---- counters of the locks that conflict with Share ---- */

static void
init_writer_start_counters(void *counters)
{
	for (int i = 0; i < NUM_WRITER_START_COUNTERS; i++)
		pg_atomic_init_u64((pg_atomic_uint64 *) counters + i, 1);
}

/* Adds to a table's epoch counter, and returns the new value. */
static uint64
add_to_writer_start_counter(const LOCKTAG *tag, int amount)
{
	static pg_atomic_uint64 *counters = NULL;

	if (counters == NULL)
		counters = htable_required_segment("htable_fdw_table_epochs", sizeof(*counters) * NUM_WRITER_START_COUNTERS,
										   init_writer_start_counters, "the writers of HBase tables");
	return pg_atomic_add_fetch_u64(&counters[tag->locktag_field3 % NUM_WRITER_START_COUNTERS], amount);
}

static uint64
writer_start_counter(const char *table_name)
{
	LOCKTAG		tag = table_lock_tag(table_name);

	return add_to_writer_start_counter(&tag, 0);
}

/* ---- locks ---- */

static void
lock_wait_error_context(void *table_name)
{
	errcontext("waiting for other writers of HBase table \"%s\"", htable_host_text(table_name));
}

/* Locks a table for the subtransaction, since a statement may begin and end under different resource owners. */
static bool
acquire_table_lock(const char *table_name, LOCKMODE mode, bool no_wait)
{
	LOCKTAG		tag = table_lock_tag(table_name);
	ResourceOwner caller = CurrentResourceOwner;
	ErrorContextCallback context = {error_context_stack, lock_wait_error_context, unconstify(char *, table_name)};
	bool		acquired;

	CurrentResourceOwner = CurTransactionResourceOwner;
	error_context_stack = &context;
	acquired = LockAcquire(&tag, mode, false, no_wait) != LOCKACQUIRE_NOT_AVAIL;
	error_context_stack = context.previous;
	CurrentResourceOwner = caller;
	if (mode == RowExclusiveLock || mode == ExclusiveLock)
		(void) add_to_writer_start_counter(&tag, 1);
	return acquired;
}

static void
release_table_lock(const char *table_name, LOCKMODE mode)
{
	LOCKTAG		tag = table_lock_tag(table_name);
	ResourceOwner caller = CurrentResourceOwner;

	CurrentResourceOwner = CurTransactionResourceOwner;
	LockRelease(&tag, mode, false);
	CurrentResourceOwner = caller;
}

void
htable_table_lock(const char *table_name, bool is_load)
{
	(void) acquire_table_lock(table_name, is_load ? ExclusiveLock : RowExclusiveLock, false);
}

void
htable_table_unlock(const char *table_name)
{
	release_table_lock(table_name, RowExclusiveLock);
}

/*
 * Waits for bulk loads into the table.  ShareLock is granted only while no writer that advances
 * writer_start_counter is running, and any later writer advances it.
 */
uint64
htable_wait_for_bulk_loads(const char *table_name, bool wants_epoch)
{
	if (wants_epoch && acquire_table_lock(table_name, ShareLock, true))
	{
		uint64		epoch = writer_start_counter(table_name);

		release_table_lock(table_name, ShareLock);
		return epoch;
	}
	(void) acquire_table_lock(table_name, RowShareLock, false);
	release_table_lock(table_name, RowShareLock);
	return 0;
}

void
htable_wait_for_table_lockers(const char *table_name)
{
	WaitForLockers(table_lock_tag(table_name), ExclusiveLock, false);
}

bool
htable_table_has_waiters(const char *table_name)
{
	LOCKTAG		tag = table_lock_tag(table_name);

	return LockHasWaiters(&tag, RowExclusiveLock, false);
}

#ifdef USE_ASSERT_CHECKING
bool
htable_table_is_locked(const char *table_name, bool is_exclusive)
{
	LOCKTAG		tag = table_lock_tag(table_name);

	return compat_lock_is_held(&tag, ExclusiveLock) ||
		compat_lock_is_held(&tag, is_exclusive ? ShareLock : RowExclusiveLock);
}
#endif

typedef struct TableLockRequest
{
	const char *table_name;
	LOCKMODE	mode;
} TableLockRequest;

static List *
add_table_lock_request(List *requests, const char *table_name, LOCKMODE mode)
{
	TableLockRequest *request = palloc(sizeof(TableLockRequest));

	*request = (TableLockRequest) {table_name, mode};
	return lappend(requests, request);
}

/* Orders by table name, then strongest mode first, since upgrading a held lock could cause a deadlock. */
static int
compare_by_table_then_mode(const ListCell *a, const ListCell *b)
{
	const TableLockRequest *x = lfirst(a);
	const TableLockRequest *y = lfirst(b);
	int			cmp = strcmp(x->table_name, y->table_name);

	return cmp != 0 ? cmp : y->mode - x->mode;
}

void
htable_table_lock_for_commit(void)
{
	bool		locks_each_row = htable_pending_total_rows() <= htable_max_rows_locked_by_commit();
	List	   *requests = NIL;

	Assert(GetCurrentTransactionNestLevel() == 1);
	foreach_ptr(HtablePendingBulkLoad, load, htable_pending_bulk_loads())
	{
		if (htable_temp_length(load->rows) > 0)
			requests = add_table_lock_request(requests, load->table_name, ExclusiveLock);
	}
	for (HtablePending *pending = htable_next_table_with_changes(NULL); pending != NULL;
		 pending = htable_next_table_with_changes(pending))
	{
		LOCKMODE	mode = RowExclusiveLock;

		if (htable_commit_locks_whole_table(pending))
			mode = ExclusiveLock;
		else if (htable_commits_unconditionally(pending))
			mode = locks_each_row ? ShareLock : ExclusiveLock;
		requests = add_table_lock_request(requests, htable_pending_table_name(pending), mode);
	}
	list_sort(requests, compare_by_table_then_mode);
	foreach_ptr(TableLockRequest, request, requests)
		(void) acquire_table_lock(request->table_name, request->mode, false);
}

/* ---- consistent reads ---- */

/* A reader's lock belongs to the session, since a cursor may outlive a subtransaction. */
static void
release_read_lock(void *tag)
{
	if (compat_lock_is_held(tag, RowExclusiveLock))
		LockRelease(tag, RowExclusiveLock, true);
}

void
htable_table_lock_for_reads(const List *table_names)
{
	List	   *requests = NIL;

	foreach_ptr(const char, table_name, table_names)
		requests = add_table_lock_request(requests, table_name, RowExclusiveLock);
	list_sort(requests, compare_by_table_then_mode);
	foreach_ptr(TableLockRequest, request, requests)
	{
		LOCKTAG    *tag = palloc0_object(LOCKTAG);
		LOCKTAG		wanted = table_lock_tag(request->table_name);

		if (RecoveryInProgress())
			ereport(ERROR,
					(errcode(ERRCODE_FEATURE_NOT_SUPPORTED),
					 errmsg("cannot use \"htable_fdw.consistent_reads\" during recovery"),
					 errdetail("The COMMITs of the primary do not wait for a standby's locks.")));
		htable_at_reset(CurrentMemoryContext, release_read_lock, tag);
		(void) LockAcquire(&wanted, RowExclusiveLock, true, false);
		*tag = wanted;
	}
}

bool
htable_pending_epoch_is_current(const HtablePending *pending)
{
	return pending->epoch != 0 && pending->epoch == writer_start_counter(pending->table_name);
}
