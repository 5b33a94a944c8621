/*
 * conflict.c
 *		INSERT … ON CONFLICT (key) DO UPDATE: existing rows are changed as by an
 *		UPDATE, while the statement inserts the others.
 *
 * A row is locked before it is read, so that concurrent upserts wait and then see each other's
 * writes.  The executor has prepared the expressions; the steps that it runs for local tables
 * are repeated here: WHERE, SET, triggers, policies.  The rows of one executor batch are
 * looked up together.
 *
 * If SET assigns all inserted columns, and nothing depends on the existing row, the row is
 * written without a lookup (blind_upsert.c).
 *
 * DO SELECT takes the same steps up to WHERE, and then returns the existing row.  It reserves that row only for the
 * lookup, and keeps no lock but that of its own FOR UPDATE or FOR SHARE.
 */
#include "change_common.h"

#include "access/xact.h"
#include "commands/trigger.h"
#include "executor/nodeModifyTable.h"
#include "lib/qunique.h"
#include "miscadmin.h"
#include "optimizer/optimizer.h"

struct HtableConflict
{
	ModifyTableState *state;
	HtableModify update;		/* state for updating the same relation; unused by DO SELECT */
	HtableDecoder *decoder;		/* decodes existing rows, and stores what their UPDATE needs */
	TupleTableSlot *existing;
	int			lock_modes;
	const char *batch_obstacle; /* Why existing rows must be looked up one by one, or NULL. */
	bool		has_after_insert_triggers;	/* The relation has AFTER INSERT row triggers. */
	bool		is_merge;			/* The statement is a MERGE, which computes no row to insert if one exists. */
	/* The MERGE evaluates some expressions only once it knows whether it inserts or updates. */
	bool		defers_values;

	/* The current batch of the executor: */
	MemoryContext context;
	rc_row	   *rows;			/* current contents of the rows, sorted by row key */
	int			nrows;
};

/* Returns the attribute numbers of the columns that the expressions read in existing rows. */
static Bitmapset *
columns_read_by(const HtableModify *modify, const ModifyTable *plan, List *expressions)
{
	const HtableMapping *mapping = modify->mapping;
	Index		top = linitial_int(plan->resultRelations);
	Oid			top_relid = exec_rt_fetch(top, modify->estate)->relid;
	Bitmapset  *offsets = NULL;

	pull_varattnos((Node *) expressions, top, &offsets);
	return htable_target_translate(offsets, top_relid, mapping->relid, mapping->natts, NULL);
}

static HtableUpdateColumns
columns_of_statement(const HtableModify *modify, const ModifyTable *plan)
{
	List	   *before_returning = list_make3(plan->onConflictSet, plan->onConflictWhere, plan->withCheckOptionLists);

	return (HtableUpdateColumns) {
		.read = columns_read_by(modify, plan, before_returning),
		.returned = columns_read_by(modify, plan, plan->returningLists),
		.assigned = htable_conflict_set_columns(modify, plan),
		.has_check_options = plan->withCheckOptionLists != NIL
	};
}

/* ---- begin ---- */

/* Rows may be looked up in batches only if no volatile function or trigger can write between two rows. */
static const char *
why_updates_need_single_lookups(const HtableModify *modify, const ModifyTable *plan)
{
	if (!htable_enable_insert_buffer)
		return "\"htable_fdw.enable_insert_buffer\" is off.";
	if (modify->insert->conflict->defers_values)
		return "MERGE computes some values only once it knows whether the row exists.";
	if (contain_volatile_functions((Node *) plan->onConflictSet) || contain_volatile_functions(plan->onConflictWhere))
		return "DO UPDATE calls a volatile function.";
	if (htable_has_user_trigger(modify->relinfo->ri_RelationDesc, TRIGGER_TYPE_INSERT | TRIGGER_TYPE_UPDATE, true))
		return "DO UPDATE fires a row trigger.";
	return NULL;
}

const char *
htable_conflict_batch_obstacle(const HtableConflict *on_conflict_state)
{
	return on_conflict_state->batch_obstacle;
}

static void
begin_update(HtableModify *modify, const ModifyTable *plan, List *returning)
{
	HtableConflict *conflict = modify->insert->conflict;
	HtableModify *update = &conflict->update;
	Index		top = linitial_int(plan->resultRelations);
	Relation	rel = modify->relinfo->ri_RelationDesc;
	HtableUpdateColumns named = columns_of_statement(modify, plan);
	List	   *unread = htable_unread_columns_of_update(rel, modify->mapping, &named);
	List	   *columns;
	const Bitmapset *read;
	List	   *decoded;

	if (modify->mode != HTABLE_WRITE_TRANSACTION)
		htable_refuse_conflict_update(modify, htable_blind_upsert_obstacle(modify, conflict->state, returning));
	conflict->defers_values = htable_merge_has_deferred_values(plan);
	conflict->batch_obstacle = why_updates_need_single_lookups(modify, plan);
	conflict->is_merge = htable_conflict_is_merge(conflict->state);
	compat_init_generated_for_insert(modify->relinfo, modify->estate);
	*update = *modify;
	update->operation = CMD_UPDATE;
	update->policy = WCO_RLS_UPDATE_CHECK;
	update->temp = AllocSetContextCreate(modify->estate->es_query_cxt, "htable_fdw rows to update",
										 ALLOCSET_DEFAULT_SIZES);
	columns = htable_target_list(rel, modify->mapping, bms_union(named.read, named.returned), named.assigned,
								 named.has_check_options);
	htable_change_begin(update, NULL, columns, returning, NULL);
	htable_update_merge_maps(update, htable_columns_set_from_themselves(plan->onConflictSet, plan->onConflictCols, top,
																		exec_rt_fetch(top, modify->estate)->relid,
																		modify->mapping->relid));
	read = update->change->target->read;
	modify->insert->fetched_qualifiers = htable_modify_needed_values(modify, read);
	if (modify->apply == NULL)
		return;
	decoded = read != NULL ? htable_columns_list(read) : htable_stored_attnos(modify->mapping);
	conflict->decoder = htable_unplanned_decoder(modify->mapping, decoded);
	conflict->decoder->target = update->change->target;
	conflict->decoder->store = update->change->store;
	conflict->decoder->suggests_repair = true;
	htable_decoder_ignore_bad_values(conflict->decoder, unread);
}

/* As after SELECT, COMMIT compares all columns of a locked row, except under FOR KEY SHARE. */
static Bitmapset *
columns_read_by_select(const HtableModify *modify, const ModifyTable *plan)
{
	const HtableMapping *mapping = modify->mapping;
	int			lock_mode = modify->insert->select_lock_mode;
	HtableUpdateColumns named = columns_of_statement(modify, plan);

	if (lock_mode != 0 && lock_mode != HTABLE_LOCK_KEY_SHARE)
		return bms_add_range(NULL, 1, mapping->natts);
	/* An empty set would stand for all columns. */
	return bms_add_member(bms_union(named.read, named.returned), mapping->keys[0].column->attnum);
}

static void
begin_select(HtableModify *modify, const ModifyTable *plan)
{
	const Bitmapset *read = columns_read_by_select(modify, plan);
	bool		has_cells = modify->mapping->options->shape == HTABLE_SHAPE_CELLS;

	if (has_cells || modify->mode != HTABLE_WRITE_TRANSACTION)
		ereport(ERROR,
				(errcode(ERRCODE_FEATURE_NOT_SUPPORTED),
				 errmsg("ON CONFLICT DO SELECT is not supported for foreign table \"%s\"", modify->mapping->relname),
				 has_cells ? errdetail("In shape \"cells\", an INSERT cannot return an existing cell.") :
				 errdetail("It needs the row locks of write mode \"transaction\"."),
				 errhint("Use ON CONFLICT DO NOTHING, and then SELECT the rows.")));
	modify->insert->fetched_qualifiers = htable_modify_needed_values(modify, read);
	modify->insert->conflict->decoder = htable_unplanned_decoder(modify->mapping, htable_columns_list(read));
	modify->insert->conflict->batch_obstacle = "DO SELECT reads each row by itself.";
}

void
htable_conflict_begin(HtableModify *modify, ModifyTableState *state, List *returning)
{
	const TriggerDesc *triggers = modify->relinfo->ri_TrigDesc;
	const ModifyTable *plan = (ModifyTable *) state->ps.plan;
	HtableConflict *conflict = palloc0(sizeof(HtableConflict));

	modify->insert->conflict = conflict;
	conflict->state = state;
	conflict->lock_modes = htable_conflict_lock_modes(modify, plan);
	conflict->has_after_insert_triggers = triggers != NULL && triggers->trig_insert_after_row;
	if (modify->insert->does_select)
		begin_select(modify, plan);
	else
		begin_update(modify, plan, returning);
	conflict->context = AllocSetContextCreate(modify->estate->es_query_cxt, "htable_fdw rows that conflict",
											  ALLOCSET_DEFAULT_SIZES);
	conflict->existing = ExecInitExtraTupleSlot(modify->estate, RelationGetDescr(modify->relinfo->ri_RelationDesc),
												&TTSOpsVirtual);
}

/* ---- existing rows ---- */

/* Locks and reads the rows of `keys`.  Sorts the keys, removes duplicates, and updates *n. */
static rc_row *
lock_and_read_rows(HtableModify *modify, rc_bytes *keys, int *n)
{
	htable_check_read_permissions(modify->apply->connection, modify->mapping, true);
	htable_route_reserve_batch(modify, keys, *n, modify->insert->conflict->lock_modes);
	qsort(keys, *n, sizeof(rc_bytes), htable_bytes_order);
	*n = (int) qunique(keys, *n, sizeof(rc_bytes), htable_bytes_order);
	for (int i = 0; i < *n; i++)
		htable_route_lock(modify, keys[i], modify->insert->conflict->lock_modes);
	htable_rowlock_end_reservation(modify->insert);
	return htable_modify_read_families(modify, &modify->insert->conflict->update.change->used,
									   modify->insert->fetched_qualifiers, keys, *n);
}

/* Reads a row under a reservation, which ends when the row has been inserted or selected. */
static rc_row *
reserve_and_read_row(HtableModify *modify, rc_bytes key)
{
	htable_check_read_permissions(modify->apply->connection, modify->mapping, true);
	(void) htable_route_reserve(modify, modify->insert, key, modify->insert->conflict->lock_modes, false);
	return htable_modify_read_families(modify, NULL, modify->insert->fetched_qualifiers, &key, 1);
}

void
htable_conflict_look(HtableModify *modify, TupleTableSlot **proposed_rows, int nrows)
{
	HtableConflict *conflict = modify->insert->conflict;
	MemoryContext caller = MemoryContextSwitchTo(conflict->context);
	rc_bytes   *keys;

	MemoryContextReset(conflict->context);
	keys = palloc(sizeof(rc_bytes) * nrows);
	for (int i = 0; i < nrows; i++)
		keys[i] = htable_encode_slot_key(modify->mapping, proposed_rows[i]);
	conflict->nrows = nrows;
	conflict->rows = lock_and_read_rows(modify, keys, &conflict->nrows);
	MemoryContextSwitchTo(caller);
}

/* Returns the row that has the proposed row's key, or NULL. */
static const rc_row *
find_row_with_same_key(HtableModify *modify, TupleTableSlot *proposed)
{
	HtableConflict *conflict = modify->insert->conflict;
	rc_bytes	key = htable_encode_slot_key(modify->mapping, proposed);
	rc_row	   *row = NULL;
	int			one = 1;

	if (conflict->nrows > 0)
		row = bsearch(&key, conflict->rows, conflict->nrows, sizeof(rc_row), htable_bytes_order);
	if (modify->insert->does_select)
		row = reserve_and_read_row(modify, key);
	else if (row == NULL || htable_route_has_changed(modify, key))
		row = lock_and_read_rows(modify, &key, &one);
	/*
	 * A row that a data-modifying WITH of this statement has deleted is absent for an upsert, but a MERGE still matches
	 * it.
	 */
	if (row->ncells == 0 && conflict->is_merge)
	{
		htable_refuse_row_written_twice(modify, key);
		htable_route_refuse_changed_row(modify, key);
	}
	return row->ncells > 0 ? row : NULL;
}

/* Decodes the row with which the proposed row conflicts into conflict->existing.  Returns false if there is none. */
static bool
decode_conflicting_row(HtableModify *modify, TupleTableSlot *proposed)
{
	HtableConflict *conflict = modify->insert->conflict;
	const rc_row *row;

	if (modify->insert->arbiter != NULL)
		row = htable_arbiter_find_conflict(modify, proposed);
	else
		row = find_row_with_same_key(modify, proposed);
	if (row == NULL)
		return false;
	/* As in a local table, only DO SELECT without a lock may return a row that the statement has written. */
	if (!modify->insert->does_select || modify->insert->select_lock_mode != 0)
		htable_refuse_row_written_twice(modify, row->key);
	htable_route_refuse_changed_row(modify, row->key);
	if (!modify->insert->does_select)
		htable_rowstore_reuse(conflict->decoder->store);
	if (!htable_decode_row(conflict->decoder, row, conflict->existing))
		elog(ERROR, "a row key was encoded that does not decode");
	conflict->existing->tts_tableOid = modify->mapping->relid;
	return true;
}

/*
 * Updates the existing row to the values in `slot`, firing UPDATE triggers.
 * Returns NULL if a BEFORE trigger skips the row.
 */
static TupleTableSlot *
update_conflicting_row(HtableConflict *conflict, TupleTableSlot *slot)
{
	HtableModify *update = &conflict->update;
	ResultRelInfo *relinfo = update->relinfo;
	const TriggerDesc *triggers = relinfo->ri_TrigDesc;
	TupleConstr *constr = RelationGetDescr(relinfo->ri_RelationDesc)->constr;
	ItemPointerData place = conflict->existing->tts_tid;
	rc_bytes	key = htable_rowstore_get(update->change->store, &place).key;
	HeapTuple	old = NULL;

	ExecMaterializeSlot(slot);
	slot->tts_tableOid = update->mapping->relid;
	if (triggers != NULL && (triggers->trig_update_before_row || triggers->trig_update_after_row))
		old = ExecCopySlotHeapTuple(conflict->existing);
	if (triggers != NULL && triggers->trig_update_before_row &&
		!compat_fire_before_update_triggers(update->estate, &conflict->state->mt_epqstate, relinfo, old, slot))
		return NULL;
	/* A function in SET or WHERE, or a trigger, may have changed the row since it was read. */
	htable_refuse_row_written_twice(update, key);
	if (constr != NULL && constr->has_generated_stored)
		ExecComputeStoredGenerated(relinfo, update->estate, slot, CMD_UPDATE);
	slot = htable_change_found(update, slot, &place, conflict->existing);
	if (triggers != NULL && triggers->trig_update_after_row)
		ExecARUpdateTriggers(update->estate, relinfo, NULL, NULL, NULL, old, slot, NIL, NULL, false);
	return slot;
}

/* Computes the values that a MERGE evaluates only once its action, INSERT or UPDATE, is known. */
static void
evaluate_merge_action_values(HtableModify *modify, TupleTableSlot *proposed, bool inserts)
{
	const HtableConflict *conflict = modify->insert->conflict;

	if (!conflict->defers_values)
		return;
	proposed->tts_tableOid = modify->mapping->relid;
	htable_merge_compute_deferred_values(conflict->state, proposed, inserts);
}

/* Does nothing if the row `changed`, which may be NULL, is written under the same key. */
static void
lock_key_of_existing_row(const HtableModify *modify, TupleTableSlot *changed)
{
	rc_bytes	key;

	if (!IsolationIsSerializable() || !modify->mapping->has_mvcc)
		return;
	key = htable_encode_slot_key(modify->mapping, modify->insert->conflict->existing);
	if (changed == NULL || !rc_bytes_equal(key, htable_encode_slot_key(modify->mapping, changed)))
		htable_lock_key(modify->mapping, key);
}

/* Tests the existing row by WHERE.  Raises an error if a policy or a view hides it. */
static bool
existing_row_qualifies(HtableModify *modify, TupleTableSlot *proposed)
{
	HtableConflict *conflict = modify->insert->conflict;
	ResultRelInfo *relinfo = modify->relinfo;
	ExprContext *econtext = conflict->state->ps.ps_ExprContext;

	econtext->ecxt_scantuple = conflict->existing;
	econtext->ecxt_innertuple = proposed;
	econtext->ecxt_outertuple = NULL;
	/* Check policies and views before WHERE, which could leak information about a row that they hide. */
	if (relinfo->ri_WithCheckOptions != NIL)
	{
		ExecWithCheckOptions(WCO_RLS_CONFLICT_CHECK, relinfo, conflict->existing, modify->estate);
		ExecWithCheckOptions(COMPAT_WCO_VIEW_CONFLICT_CHECK, relinfo, conflict->existing, modify->estate);
	}
	if (ExecQual(relinfo->ri_onConflict->oc_WhereClause, econtext))
		return true;
	InstrCountFiltered1(&conflict->state->ps, 1);
	return false;
}

/* Returns the updated row, or NULL. */
static TupleTableSlot *
do_update(HtableModify *modify, TupleTableSlot *proposed)
{
	TupleTableSlot *changed = NULL;

	/* The row has been read.  It needs a predicate lock unless the transaction's COMMIT surely writes it. */
	if (IsSubTransaction())
		lock_key_of_existing_row(modify, NULL);
	if (existing_row_qualifies(modify, proposed))
	{
		evaluate_merge_action_values(modify, proposed, false);
		changed = update_conflicting_row(modify->insert->conflict,
										 ExecProject(modify->relinfo->ri_onConflict->oc_ProjInfo));
	}
	lock_key_of_existing_row(modify, changed);
	return changed;
}

/* Returns the existing row, or NULL.  As in a local table, it stays locked even if WHERE rejects it. */
static TupleTableSlot *
do_select(HtableModify *modify, TupleTableSlot *proposed)
{
	HtableConflict *conflict = modify->insert->conflict;
	const HtableDecoder *decoder = conflict->decoder;
	int			lock_mode = modify->insert->select_lock_mode;

	if (lock_mode != 0)
	{
		htable_route_lock(modify, decoder->row->key, lock_mode);
		htable_require_locked_row_at_commit(decoder, modify->estate, modify->userid, lock_mode, decoder->live_since);
	}
	htable_rowlock_end_reservation(modify->insert);
	ExecMaterializeSlot(conflict->existing);
	if (!existing_row_qualifies(modify, proposed))
		return NULL;
	return conflict->existing;
}

bool
htable_conflict_resolve(HtableModify *modify, TupleTableSlot *proposed, TupleTableSlot **result)
{
	HtableConflict *conflict = modify->insert->conflict;
	MemoryContext caller = MemoryContextSwitchTo(conflict->state->ps.ps_ExprContext->ecxt_per_tuple_memory);
	bool		found;

	if (!conflict->is_merge)
		htable_modify_check_row(modify, proposed);
	found = decode_conflicting_row(modify, proposed);
	if (conflict->is_merge && !found)
	{
		evaluate_merge_action_values(modify, proposed, true);
		htable_modify_check_row(modify, proposed);
	}
	if (found && modify->insert->does_select)
		*result = do_select(modify, proposed);
	else if (found)
		*result = do_update(modify, proposed);
	/* The executor would fire AFTER INSERT triggers for every row returned to it, including an existing one. */
	if (conflict->has_after_insert_triggers)
		modify->relinfo->ri_TrigDesc->trig_insert_after_row = !found;
	MemoryContextSwitchTo(caller);
	return found;
}

/* The executor would queue AFTER INSERT triggers for all written rows of a batch, also for the updated ones. */
void
htable_conflict_queue_insert_triggers(HtableModify *modify, TupleTableSlot *written)
{
	if (!modify->insert->conflict->has_after_insert_triggers)
		return;
	/* This does nothing for an updated row, for which htable_conflict_resolve has turned the triggers off. */
	if (written != NULL)
	{
		written->tts_tableOid = modify->mapping->relid;
		ExecARInsertTriggers(modify->estate, modify->relinfo, written, NIL, NULL);
	}
	modify->relinfo->ri_TrigDesc->trig_insert_after_row = false;
}

void
htable_conflict_end(HtableModify *modify)
{
	HtableConflict *conflict = modify->insert->conflict;

	htable_note_size_of_cells(modify->mapping->relid, &modify->apply->lookups, false);
	if (modify->insert->does_select)
		return;
	htable_change_end(&conflict->update);
	htable_rowstore_end(conflict->update.change->store);
}
