/*
 * move_plans.c
 *		Refuses to run a plan that was made before a move changed the relkind of one of its tables.
 *
 * PostgreSQL plans a cached statement again after such a change.  But the actions of a rule are planned together, and
 * before version 18 so are the statements of a SQL function, whose plans it keeps until the subtransaction ends.  A
 * scan for a heap would crash on a foreign table.
 */
#include "table_move.h"

#include "utils/lsyscache.h"
#include "utils/memutils.h"

/* OIDs of the relations whose relkind the current transaction has changed; in TopTransactionContext. */
static List *moved_relids = NIL;

void
htable_move_forbid_stale_plans(Oid relid)
{
	MemoryContext caller = MemoryContextSwitchTo(TopTransactionContext);

	moved_relids = list_append_unique_oid(moved_relids, relid);
	MemoryContextSwitchTo(caller);
}

void
htable_move_reject_stale_plan(const PlannedStmt *plan)
{
	if (likely(moved_relids == NIL))
		return;
	foreach_ptr(const RangeTblEntry, entry, plan->rtable)
	{
		if (entry->rtekind == RTE_RELATION && list_member_oid(moved_relids, entry->relid) &&
			entry->relkind != get_rel_relkind(entry->relid))
			ereport(ERROR,
					(errcode(ERRCODE_OBJECT_IN_USE),
					 errmsg("table \"%s\" was moved after the statement had been planned", get_rel_name(entry->relid)),
					 errdetail("PostgreSQL does not plan the statements of a rule or of a SQL function "
							   "again within a transaction."),
					 errhint("Run the statement in a later transaction, or in a PL/pgSQL function.")));
	}
}

void
htable_move_forget_moved_tables(void)
{
	moved_relids = NIL;
}
