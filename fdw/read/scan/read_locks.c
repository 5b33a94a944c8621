/*
 * read_locks.c
 *		Decides which tables a statement locks for the setting consistent_reads, and for how long.
 *
 * The queries of its functions lock their tables for the whole statement.  The locks end with its last row, since a
 * driver may keep the portal open until the transaction ends.
 */
#include "scan.h"

#include "access/parallel.h"
#include "executor/executor.h"
#include "utils/memutils.h"

#define CONTEXT_NAME	"htable_fdw read locks"

/* The outermost running query, or NULL, and the names of the tables that its functions have locked in this run. */
static const EState *outermost = NULL;
static List *locked_by_functions = NIL;

/* Returns the memory context whose reset releases a query's locks. */
static MemoryContext
context_of_locks(const EState *estate)
{
	for (MemoryContext child = estate->es_query_cxt->firstchild; child != NULL; child = child->nextchild)
	{
		if (strcmp(child->name, CONTEXT_NAME) == 0)
			return child;
	}
	return AllocSetContextCreate(estate->es_query_cxt, CONTEXT_NAME, ALLOCSET_SMALL_SIZES);
}

/* Tables whose rows the query changes or locks are left out: it would wait for a holder, and block its COMMIT. */
static List *
names_of_tables_to_lock(const EState *estate)
{
	List	   *names = NIL;

	if (IsParallelWorker())
		return NIL;
	foreach_ptr(const RangeTblEntry, entry, estate->es_range_table)
	{
		if (entry->rtekind == RTE_RELATION && entry->rellockmode == AccessShareLock &&
			htable_has_relation(entry->relid) && htable_table_options(entry->relid)->can->has_servers)
			names = lappend(names, htable_hbase_table_of(entry->relid));
	}
	return names;
}

/* Locks the tables of a function's query for the rest of the outermost query.  May change the memory context. */
static void
lock_for_outermost_query(const List *names)
{
	foreach_ptr(char, name, names)
	{
		if (list_member(locked_by_functions, &(String) {T_String, name}))
			continue;
		MemoryContextSwitchTo(context_of_locks(outermost));
		htable_table_lock_for_reads(list_make1(name));
		locked_by_functions = lappend(locked_by_functions, makeString(pstrdup(name)));
	}
}

void
htable_read_locks_take(const EState *estate)
{
	MemoryContext caller = MemoryContextSwitchTo(context_of_locks(estate));
	List	   *names = names_of_tables_to_lock(estate);

	htable_table_lock_for_reads(names);
	if (outermost != NULL)
		lock_for_outermost_query(names);
	MemoryContextSwitchTo(caller);
}

bool
htable_read_locks_enter(const EState *estate)
{
	if (outermost != NULL)
		return false;
	outermost = estate;
	locked_by_functions = NIL;
	return true;
}

void
htable_read_locks_leave(bool has_all_rows)
{
	const EState *estate = outermost;

	outermost = NULL;
	if (has_all_rows && (estate->es_top_eflags & (EXEC_FLAG_BACKWARD | EXEC_FLAG_REWIND)) == 0 &&
		!estate->es_plannedstmt->hasModifyingCTE)
		MemoryContextReset(context_of_locks(estate));
}
