/*
 * noted_keys.c
 *		Looks up the keys of an INSERT together, although it must write row by row.
 *
 * A trigger or function must find each row at once, so the row is locked and buffered as usual.  But a duplicate key
 * need only fail the statement.  The rows themselves cannot wait in a batch: a trigger with an exception handler reads
 * in a subtransaction, which must not write them.  For the same reason nested queries never start this lookup, since a
 * handler would catch its error.
 */
#include "insert_common.h"

#include "catalog/pg_trigger.h"
#include "utils/memutils.h"

/* Keys that are looked up singly at first, so that the errors of a short statement come in the order of its rows. */
#define SINGLE_LOOKUPS	9

/*
 * Keys of each batch that may miss their gap (insert_gap.c).  That suffices for ascending keys to find it, and spares
 * keys between stored rows the reads of many short gaps.
 */
#define GAP_MISSES		10

struct HtableNotedKeys
{
	MemoryContext context;		/* Holds the keys and their lookup. */
	HtableRows	rows;			/* Only their keys are set. */
};

/* COPY, and a WITH that nobody reads, look their last keys up only when their relation ends. */
bool
htable_may_note_keys_of_statement(const HtableModify *modify, const ModifyTable *plan)
{
	const TriggerDesc *triggers = modify->relinfo->ri_TrigDesc;
	bool		is_checked_by_run = plan != NULL && plan->canSetTag;

	if (is_checked_by_run || triggers == NULL)
		return htable_enable_deferred_unique_check;
	for (int i = 0; i < triggers->numtriggers; i++)
	{
		const Trigger *trigger = &triggers->triggers[i];

		if (TRIGGER_FOR_AFTER(trigger->tgtype) && TRIGGER_FOR_INSERT(trigger->tgtype) &&
			htable_trigger_is_of_user(trigger))
			return false;
	}
	return htable_enable_deferred_unique_check;
}

bool
htable_may_note_key(const HtableModify *modify, const HtableRow *row)
{
	const HtableInsert *insert = modify->insert;

	/* A row with a given timestamp needs its lookup for the delete markers that would hide it. */
	return insert->may_note_keys && insert->single_lookups >= SINGLE_LOOKUPS && row->timestamp < 0;
}

static HtableNotedKeys *
make_noted_keys(const HtableModify *modify)
{
	MemoryContext caller = MemoryContextSwitchTo(modify->estate->es_query_cxt);
	HtableNotedKeys *noted = palloc0_object(HtableNotedKeys);

	noted->context = AllocSetContextCreate(CurrentMemoryContext, "htable_fdw noted keys", ALLOCSET_DEFAULT_SIZES);
	noted->rows.max_rows = Min(htable_modify_batch_size(modify), HTABLE_LEAST_BATCH);
	noted->rows.rows = palloc0_array(HtableRow, noted->rows.max_rows);
	MemoryContextSwitchTo(caller);
	return noted;
}

void
htable_note_key(HtableModify *modify, rc_bytes key)
{
	HtableNotedKeys *noted;
	MemoryContext caller;

	if (modify->insert->noted == NULL)
		modify->insert->noted = make_noted_keys(modify);
	noted = modify->insert->noted;
	if (noted->rows.nrows < GAP_MISSES && htable_key_is_in_gap(modify, key))
		return;
	caller = MemoryContextSwitchTo(noted->context);
	noted->rows.rows[noted->rows.nrows++].key = htable_bytes_copy(key);
	MemoryContextSwitchTo(caller);
	if (noted->rows.nrows == noted->rows.max_rows)
		htable_check_noted_keys(modify);
}

void
htable_check_noted_keys(HtableModify *modify)
{
	HtableNotedKeys *noted = modify->insert->noted;
	HtableRows *rows;
	MemoryContext caller;
	const HtableRowState *found;

	if (noted == NULL || noted->rows.nrows == 0)
		return;
	rows = &noted->rows;
	caller = MemoryContextSwitchTo(noted->context);
	qsort(rows->rows, rows->nrows, sizeof(HtableRow), htable_bytes_order);
	found = htable_look_up_rows(modify, rows, NULL, rows->nrows, NULL, NULL);
	for (int i = 0; i < rows->nrows; i++)
	{
		if (found[i].visible.ncells > 0)
			htable_raise_duplicate(modify->relinfo->ri_RelationDesc, modify->mapping, rows->rows[i].key);
	}
	rows->nrows = 0;
	MemoryContextReset(MemoryContextSwitchTo(caller));
}
