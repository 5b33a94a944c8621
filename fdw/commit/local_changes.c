/*
 * local_changes.c
 *		Tells whether a transaction has changed anything that PostgreSQL would roll back.
 *
 * A transaction ID does not prove that, since nextval() takes one whenever it logs its sequence.  But every change
 * uses a command ID, which nextval() does not.  So this file counts the statements that have used one, and have
 * written only foreign tables.  Any other command ID counts as a local change, also one of a failed statement.
 */
#include "journal.h"

#include "access/xact.h"
#include "utils/rel.h"

/* What the statements of this transaction have done. */
static struct
{
	CommandId	foreign_commands;
	bool		wrote_local_table;
	CommandId	last_copy;		/* Command ID at the end of the last COPY, plus 1. */
}			statements;

/* The relations that rows were routed to are closed already, and none of them is partitioned. */
static void
count_statement(const EState *estate)
{
	ListCell   *lc;

	statements.foreign_commands++;
	foreach(lc, estate->es_opened_result_relations)
		statements.wrote_local_table |= ((ResultRelInfo *) lfirst(lc))->ri_RelationDesc->rd_rel->relkind == RELKIND_RELATION;
	foreach(lc, estate->es_tuple_routing_result_relations)
		statements.wrote_local_table |= ((ResultRelInfo *) lfirst(lc))->ri_FdwRoutine == NULL;
}

/* The cases are those in which standard_ExecutorStart takes a command ID. */
void
htable_local_note_query(const EState *estate)
{
	const PlannedStmt *plan = estate->es_plannedstmt;

	if (plan->commandType != CMD_SELECT || plan->rowMarks != NIL || plan->hasModifyingCTE)
		count_statement(estate);
}

void
htable_local_note_copy(const EState *estate)
{
	if (statements.last_copy != GetCurrentCommandId(false) + 1)
		count_statement(estate);
	statements.last_copy = GetCurrentCommandId(false) + 1;
}

bool
htable_local_has_changes(void)
{
	if (!TransactionIdIsValid(GetTopTransactionIdIfAny()))
		return false;
	CommandCounterIncrement();
	return statements.wrote_local_table || GetCurrentCommandId(false) != statements.foreign_commands;
}

void
htable_local_at_end(void)
{
	memset(&statements, 0, sizeof(statements));
}
