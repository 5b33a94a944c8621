/*
 * arbiter.c
 *		Finds the rows with which ON CONFLICT conflicts in unique indexes (its "arbiters"), in batches.
 *
 * Only a value leads to its row, but other writers lock the row first.  So a statement gives its reserved values up
 * before it waits for a row, and then looks them up again.
 */
#include "insert_common.h"

#include "lib/qunique.h"
#include "utils/memutils.h"

struct HtableArbiter
{
	bool		includes_row_key;	/* An existing row key is a conflict, too, and no error. */
	int			lock_modes;
	MemoryContext context;		/* Memory of the current batch. */
	rc_row	   *rows;			/* The rows that the batch would insert or update, sorted by key. */
	int			nrows;
};

void
htable_arbiter_begin(HtableModify *modify, const ModifyTable *plan)
{
	const List *targets = htable_conflict_target_indexes(plan);
	HtableArbiter *arbiter;

	if (modify->indexes == NULL || !modify->indexes->has_unique)
		return;
	if (targets != NIL && htable_list_has_name(targets, ""))
		return;
	if (targets == NIL && plan->onConflictAction != ONCONFLICT_NOTHING)
		return;
	htable_foreach_index(each, modify->indexes)
	{
		if (targets != NIL)
			each->is_arbiter = htable_list_has_name(targets, each->index->name);
		else
			each->is_arbiter = each->index->definition->is_unique;
	}
	modify->insert->arbiter = arbiter = palloc0_object(HtableArbiter);
	modify->insert->defers_lookup = !modify->insert->returns_timestamp;
	arbiter->includes_row_key = targets == NIL;
	arbiter->lock_modes = htable_conflict_lock_modes(modify, plan);
	arbiter->context = AllocSetContextCreate(CurrentMemoryContext, "htable_fdw arbiter", ALLOCSET_DEFAULT_SIZES);
}

void
htable_arbiter_end_batch(HtableModify *modify)
{
	htable_unique_end_reservation(modify->indexes);
	htable_rowlock_end_reservation(modify->insert->arbiter);
}

static const rc_row *
find_read_row(const HtableArbiter *arbiter, const rc_bytes *key)
{
	return bsearch(key, arbiter->rows, arbiter->nrows, sizeof(rc_row), htable_bytes_order);
}

/* Reserves and reads the rows of leading slots, and returns the number of these.  0 means that it must be repeated. */
static int
try_begin_batch(HtableModify *modify, TupleTableSlot **slots, int n)
{
	HtableArbiter *arbiter = modify->insert->arbiter;
	rc_bytes   *keys = palloc_array(rc_bytes, n);
	const rc_bytes **holders = palloc_array(const rc_bytes *, n);
	int			nkeys = 0;

	n = htable_unique_reserve(modify->indexes, slots, n);
	for (int i = 0; i < n; i++)
	{
		holders[i] = htable_unique_holder(modify->indexes, slots[i]);
		if (holders[i] != NULL && modify->insert->does_nothing)
			continue;
		keys[nkeys] = holders[i] != NULL ? *holders[i] : htable_encode_slot_key(modify->mapping, slots[i]);
		if (htable_route_reserve(modify, arbiter, keys[nkeys], arbiter->lock_modes, true))
			nkeys++;
		else
			n = i;
	}
	if (n == 0)
	{
		htable_arbiter_end_batch(modify);
		(void) htable_route_reserve(modify, arbiter, keys[0], arbiter->lock_modes, false);
		return 0;
	}
	qsort(keys, nkeys, sizeof(rc_bytes), htable_bytes_order);
	arbiter->nrows = (int) qunique(keys, nkeys, sizeof(rc_bytes), htable_bytes_order);
	arbiter->rows = htable_modify_read_families(modify, NULL, modify->insert->fetched_qualifiers, keys, arbiter->nrows);
	if (modify->insert->does_nothing)
		return n;
	/* A writer that does not lock the old values may have changed a row before it was reserved. */
	for (int i = 0; i < n; i++)
	{
		if (holders[i] != NULL &&
			!htable_unique_conflicts(modify->indexes, slots[i], find_read_row(arbiter, holders[i])))
			return i;
	}
	return n;
}

int
htable_arbiter_begin_batch(HtableModify *modify, TupleTableSlot **slots, int n)
{
	MemoryContext caller = MemoryContextSwitchTo(modify->insert->arbiter->context);
	int			begun = 0;

	htable_check_read_permissions(modify->apply->connection, modify->mapping, true);
	while (begun == 0)
	{
		CHECK_FOR_INTERRUPTS();
		htable_unique_end_reservation(modify->indexes);
		MemoryContextReset(CurrentMemoryContext);
		begun = try_begin_batch(modify, slots, n);
	}
	MemoryContextSwitchTo(caller);
	return begun;
}

const rc_row *
htable_arbiter_find_conflict(HtableModify *modify, TupleTableSlot *slot)
{
	static const rc_row unread = {.ncells = 0};
	const HtableArbiter *arbiter = modify->insert->arbiter;
	MemoryContext caller = MemoryContextSwitchTo(arbiter->context);
	const rc_bytes *holder = htable_unique_holder(modify->indexes, slot);
	rc_bytes	key = holder != NULL ? *holder : htable_encode_slot_key(modify->mapping, slot);
	const HtablePending *pending = htable_route_pending(modify);
	const rc_row *row = &unread;

	if (holder == NULL || !modify->insert->does_nothing)
		row = find_read_row(arbiter, &key);
	if (!modify->insert->does_nothing && !modify->insert->does_select)
		htable_route_lock(modify, key, arbiter->lock_modes);
	if (row == NULL ||
		(row != &unread && pending != NULL && htable_pending_changed_since(pending, key, modify->command)))
		row = htable_modify_read(modify, &key, 1);
	if (modify->insert->does_nothing && (row == &unread || (row->ncells > 0 && arbiter->includes_row_key)))
		htable_route_refuse_changed_row(modify, key);
	MemoryContextSwitchTo(caller);
	if (holder == NULL && row->ncells > 0 && !arbiter->includes_row_key)
		htable_raise_duplicate(modify->relinfo->ri_RelationDesc, modify->mapping, key);
	if (row != &unread && row->ncells == 0)
		return NULL;
	return row;
}
