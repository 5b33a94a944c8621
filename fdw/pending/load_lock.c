/*
 * load_lock.c
 *		Keeps this server's writers out of an HBase table while a bulk load commits.
 *
 * A load chooses its timestamp long before its files are visible, so a write in between would win in some columns
 * and lose in others.  A load holds the lock exclusively, and other writers share it from their lookups to their
 * last response.  It is on the name alone, since several databases and foreign servers may lead to one cluster.
 */
#include "pending.h"

#include "common/hashfn.h"

#define LOCK_CLASS		9

static LOCKTAG
tag_of(const char *table_name)
{
	uint64		hash = hash_bytes_extended((const unsigned char *) table_name, (int) strlen(table_name), 0);
	LOCKTAG		tag;

	SET_LOCKTAG_ADVISORY(tag, InvalidOid, (uint32) (hash >> 32), (uint32) hash, LOCK_CLASS);
	return tag;
}

static void
name_table(void *table_name)
{
	errcontext("ordering bulk loads and other writes of HBase table \"%s\"", htable_host_text(table_name));
}

/* The lock belongs to the subtransaction, since a statement may begin and end under different resource owners. */
void
htable_load_lock(const char *table_name, bool is_load)
{
	LOCKTAG		tag = tag_of(table_name);
	ResourceOwner caller = CurrentResourceOwner;
	ErrorContextCallback context = {error_context_stack, name_table, unconstify(char *, table_name)};

	CurrentResourceOwner = CurTransactionResourceOwner;
	error_context_stack = &context;
	LockAcquire(&tag, is_load ? ExclusiveLock : RowExclusiveLock, false, false);
	error_context_stack = context.previous;
	CurrentResourceOwner = caller;
}

void
htable_load_unlock(const char *table_name)
{
	LOCKTAG		tag = tag_of(table_name);
	ResourceOwner caller = CurrentResourceOwner;

	CurrentResourceOwner = CurTransactionResourceOwner;
	LockRelease(&tag, RowExclusiveLock, false);
	CurrentResourceOwner = caller;
}

bool
htable_load_is_waiting(const char *table_name)
{
	LOCKTAG		tag = tag_of(table_name);

	return LockHasWaiters(&tag, RowExclusiveLock, false);
}

static int
compare_names(const ListCell *a, const ListCell *b)
{
	return strcmp(strVal(lfirst(a)), strVal(lfirst(b)));
}

void
htable_load_lock_for_commit(void)
{
	List	   *loaded = NIL;
	List	   *names;
	ListCell   *lc;

	foreach(lc, htable_loads())
	{
		HtableLoad *load = lfirst(lc);

		if (htable_temp_length(load->rows) > 0)
			loaded = lappend(loaded, makeString(load->table_name));
	}
	names = list_copy(loaded);
	for (HtablePending *pending = htable_pending_next(NULL); pending != NULL; pending = htable_pending_next(pending))
		names = lappend(names, makeString(unconstify(char *, htable_pending_table(pending))));
	list_sort(names, compare_names);
	foreach(lc, names)
		htable_load_lock(strVal(lfirst(lc)), list_member(loaded, lfirst(lc)));
}
