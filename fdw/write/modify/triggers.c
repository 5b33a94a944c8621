/*
 * triggers.c
 *		May a trigger read a foreign table while a statement is still writing to it?
 *
 * PostgreSQL fires AFTER triggers before it tells a foreign-data wrapper that the statement has
 * ended.  Rows that wait for a batch or for their outcome until then would be missed, not only
 * by the table's own triggers, but also by those of its parent, of other partitions, and of
 * tables that another part of the statement writes to.
 */
#include "modify.h"

#include "access/htup_details.h"
#include "access/relation.h"
#include "catalog/pg_inherits.h"
#include "catalog/pg_trigger.h"
#include "utils/syscache.h"

/*
 * Returns the trigger events that a statement may fire.  An UPDATE of a partitioned table may move rows, which deletes
 * and inserts them.
 */
static int
trigger_events_of(const PlannedStmt *statement, bool is_partitioned)
{
	const ModifyTable *plan;

	if (statement == NULL)
		return TRIGGER_TYPE_INSERT;
	if (statement->hasModifyingCTE || !IsA(statement->planTree, ModifyTable))
		return HTABLE_ALL_TRIGGER_EVENTS;
	plan = (const ModifyTable *) statement->planTree;
	if (plan->operation == CMD_INSERT && plan->onConflictAction == ONCONFLICT_UPDATE)
		return TRIGGER_TYPE_INSERT | TRIGGER_TYPE_UPDATE;
	if (plan->operation == CMD_INSERT)
		return TRIGGER_TYPE_INSERT;
	if (plan->operation == CMD_DELETE)
		return TRIGGER_TYPE_DELETE;
	if (plan->operation == CMD_UPDATE && !is_partitioned)
		return TRIGGER_TYPE_UPDATE;
	return HTABLE_ALL_TRIGGER_EVENTS;
}

static bool
may_have_triggers(Oid relid)
{
	HeapTuple	tuple = SearchSysCache1(RELOID, ObjectIdGetDatum(relid));
	bool		found;

	if (!HeapTupleIsValid(tuple))
		return false;
	found = ((Form_pg_class) GETSTRUCT(tuple))->relhastriggers;
	ReleaseSysCache(tuple);
	return found;
}

/*
 * Does the relation have a trigger for these events?  Ignores BEFORE STATEMENT triggers and foreign key checks of new
 * rows, which are harmless or call htable_send_buffered_inserts.
 */
static bool
has_trigger_for_events(Oid relid, int events)
{
	Relation	rel;
	int			ntriggers;
	bool		found = false;

	if (!may_have_triggers(relid) || (rel = try_relation_open(relid, AccessShareLock)) == NULL)
		return false;
	ntriggers = rel->trigdesc != NULL ? rel->trigdesc->numtriggers : 0;
	for (int i = 0; i < ntriggers && !found; i++)
	{
		const Trigger *trigger = &rel->trigdesc->triggers[i];
		bool		is_before_statement = TRIGGER_FOR_BEFORE(trigger->tgtype) && !TRIGGER_FOR_ROW(trigger->tgtype);

		if ((trigger->tgtype & events) == 0 || is_before_statement)
			continue;
		found = RI_FKey_trigger_type(trigger->tgfoid) != RI_TRIGGER_FK &&
			!(events == TRIGGER_TYPE_INSERT && htable_trigger_is_of_fkey(trigger));
	}
	relation_close(rel, AccessShareLock);
	return found;
}

bool
htable_statement_has_triggers(EState *estate)
{
	foreach_node(RangeTblEntry, rte, estate->es_range_table)
	{
		bool		is_partitioned = rte->relkind == RELKIND_PARTITIONED_TABLE;
		int			events;
		List	   *relids;

		if (rte->rtekind != RTE_RELATION || rte->rellockmode != RowExclusiveLock)
			continue;
		events = trigger_events_of(estate->es_plannedstmt, is_partitioned);
		/* The range table does not list the partitions that rows are routed to. */
		if (is_partitioned && (events & TRIGGER_TYPE_INSERT))
			relids = find_all_inheritors(rte->relid, NoLock, NULL);
		else
			relids = list_make1_oid(rte->relid);
		foreach_oid(relid, relids)
		{
			if (has_trigger_for_events(relid, events))
				return true;
		}
	}
	return false;
}
