/*
 * table_lock.c
 *		Orders those writers of an HBase table in this server that row locks do not order.
 *
 *	Exclusive		A bulk load, which chooses its timestamp long before its files are visible.  Also a COMMIT to an
 *					exclusive table that has too many rows to lock them.
 *	Share			Any other COMMIT to an exclusive table.  It tests no conditions, and relies on its row locks.
 *	RowExclusive	All other writers, including those of release 1.4, from their lookups to their last response.
 *
 * The lock is on the name alone, since several databases and foreign servers may lead to one cluster.  Nobody
 * waits for a row during a COMMIT that holds such a lock, and all COMMITs take them in the order of names.
 */
#include "pending.h"

#include "common/hashfn.h"

#define LOCK_CLASS		9

/* Number of shared counters.  If two tables have the same one, a single row may get a needless lookup. */
#define COUNTERS		4096

static LOCKTAG
tag_of(const char *table_name)
{
	uint64		hash = hash_bytes_extended((const unsigned char *) table_name, (int) strlen(table_name), 0);
	LOCKTAG		tag;

	SET_LOCKTAG_ADVISORY(tag, InvalidOid, (uint32) (hash >> 32), (uint32) hash, LOCK_CLASS);
	return tag;
}

/* ---- counters of the locks that conflict with Share ---- */

static void
init_counters(void *counters)
{
	for (int i = 0; i < COUNTERS; i++)
		pg_atomic_init_u64((pg_atomic_uint64 *) counters + i, 1);
}

/* Returns the counter after the addition, or 0 without shared memory. */
static uint64
add_to_counter(const LOCKTAG *tag, int amount)
{
	static pg_atomic_uint64 *counters = NULL;

	if (counters == NULL)
		counters = compat_shared_segment("htable_fdw_table_epochs", sizeof(pg_atomic_uint64) * COUNTERS, init_counters);
	return counters != NULL ? pg_atomic_add_fetch_u64(&counters[tag->locktag_field3 % COUNTERS], amount) : 0;
}

uint64
htable_table_epoch(const char *table_name)
{
	LOCKTAG		tag = tag_of(table_name);

	return add_to_counter(&tag, 0);
}

/* ---- locks ---- */

static void
name_table(void *table_name)
{
	errcontext("waiting for other writers of HBase table \"%s\"", htable_host_text(table_name));
}

/* The lock belongs to the subtransaction, since a statement may begin and end under different resource owners. */
static bool
acquire(const char *table_name, LOCKMODE mode, bool no_wait)
{
	LOCKTAG		tag = tag_of(table_name);
	ResourceOwner caller = CurrentResourceOwner;
	ErrorContextCallback context = {error_context_stack, name_table, unconstify(char *, table_name)};
	bool		acquired;

	CurrentResourceOwner = CurTransactionResourceOwner;
	error_context_stack = &context;
	acquired = LockAcquire(&tag, mode, false, no_wait) != LOCKACQUIRE_NOT_AVAIL;
	error_context_stack = context.previous;
	CurrentResourceOwner = caller;
	if (mode == RowExclusiveLock || mode == ExclusiveLock)
		(void) add_to_counter(&tag, 1);
	return acquired;
}

static void
release(const char *table_name, LOCKMODE mode)
{
	LOCKTAG		tag = tag_of(table_name);
	ResourceOwner caller = CurrentResourceOwner;

	CurrentResourceOwner = CurTransactionResourceOwner;
	LockRelease(&tag, mode, false);
	CurrentResourceOwner = caller;
}

void
htable_table_lock(const char *table_name, bool is_load)
{
	(void) acquire(table_name, is_load ? ExclusiveLock : RowExclusiveLock, false);
}

void
htable_table_unlock(const char *table_name)
{
	release(table_name, RowExclusiveLock);
}

/* Share is granted only while no counted writer runs, and one that begins later advances the counter. */
uint64
htable_table_await_loads(const char *table_name, bool wants_epoch)
{
	bool		is_quiet = wants_epoch && acquire(table_name, ShareLock, true);
	uint64		epoch = is_quiet ? htable_table_epoch(table_name) : 0;

	if (!is_quiet)
		(void) acquire(table_name, RowShareLock, false);
	release(table_name, is_quiet ? ShareLock : RowShareLock);
	return epoch;
}

bool
htable_table_has_waiters(const char *table_name)
{
	LOCKTAG		tag = tag_of(table_name);

	return LockHasWaiters(&tag, RowExclusiveLock, false);
}

typedef struct Request
{
	const char *table_name;
	LOCKMODE	mode;
} Request;

static List *
add_request(List *requests, const char *table_name, LOCKMODE mode)
{
	Request    *request = palloc(sizeof(Request));

	*request = (Request) {table_name, mode};
	return lappend(requests, request);
}

/* The strongest mode of a table comes first, since raising the mode of a held lock could cause a deadlock. */
static int
compare_requests(const ListCell *a, const ListCell *b)
{
	const Request *x = lfirst(a);
	const Request *y = lfirst(b);
	int			cmp = strcmp(x->table_name, y->table_name);

	return cmp != 0 ? cmp : y->mode - x->mode;
}

void
htable_table_lock_for_commit(void)
{
	LOCKMODE	of_exclusive = htable_pending_total() > HTABLE_COMMIT_LOCKS ? ExclusiveLock : ShareLock;
	List	   *requests = NIL;
	ListCell   *lc;

	foreach(lc, htable_loads())
	{
		HtableLoad *load = lfirst(lc);

		if (htable_temp_length(load->rows) > 0)
			requests = add_request(requests, load->table_name, ExclusiveLock);
	}
	for (HtablePending *pending = htable_pending_next(NULL); pending != NULL; pending = htable_pending_next(pending))
		requests = add_request(requests, htable_pending_table(pending), htable_pending_is_exclusive(pending) ? of_exclusive : RowExclusiveLock);
	list_sort(requests, compare_requests);
	foreach(lc, requests)
		(void) acquire(((Request *) lfirst(lc))->table_name, ((Request *) lfirst(lc))->mode, false);
}
