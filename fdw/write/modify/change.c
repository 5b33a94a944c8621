/*
 * change.c
 *		UPDATE and DELETE: rows of the plan below, which carry their places in the
 *		store, on their way to mutations.
 */
#include "change_common.h"
#include "fdw/read/source/index.h"

#include "access/htup_details.h"
#include "access/sysattr.h"
#include "executor/executor.h"
#include "miscadmin.h"
#include "nodes/nodeFuncs.h"
#include "utils/memutils.h"

/* ---- conflicts ---- */

static void
raise_refused(void *ctx, uint64 number, rc_bytes key)
{
	htable_change_raise_conflict(ctx, key);
}

/* ---- begin and end ---- */

/* May the plan hand over a row twice, or read it again after it was changed?  Surely not what only scans. */
static bool
is_joined(Plan *plan)
{
	List	   *below = NIL;
	ListCell   *lc;

	if (plan == NULL)
		return false;
	if (IsA(plan, Append))
		below = ((Append *) plan)->appendplans;
	else if (IsA(plan, MergeAppend))
		below = ((MergeAppend *) plan)->mergeplans;
	else if (IsA(plan, Result))
		return is_joined(plan->lefttree);
	else
		return plan->lefttree != NULL || plan->righttree != NULL || IsA(plan, SubqueryScan);
	foreach(lc, below)
	{
		if (is_joined(lfirst(lc)))
			return true;
	}
	return false;
}

void
htable_change_begin(HtableModify *modify, Plan *below, List *planned, List *returning,
					const HtableModify *before)
{
	HtableChange *change = palloc0(sizeof(HtableChange));

	modify->change = change;
	modify->insert = NULL;
	modify->listener = (HtableListener) {.ctx = modify,.raise = raise_refused};
	change->target = htable_target_make(modify->mapping, planned);
	htable_indexes_check_write(modify->mapping, modify->userid, change->target->operation, change->target->written);
	change->families = htable_declared_families(modify->mapping);
	if (change->target->read != NULL)
		change->used = htable_used_families(modify->mapping, change->target->read);
	if (below != NULL)
	{
		change->place_attno = ExecFindJunkAttributeInTlist(below->targetlist, "ctid");
		change->row_attno = ExecFindJunkAttributeInTlist(below->targetlist, "wholerow");
	}
	change->joined = before != NULL ? before->change->joined : is_joined(below);
	change->awaits = modify->has_triggers || below == NULL;
	change->shows_time = modify->operation == CMD_UPDATE && modify->mapping->timestamp != NULL &&
		htable_returns_column(returning, modify->mapping->timestamp->attnum);
	change->stamps = modify->mode == HTABLE_WRITE_THROUGH || change->shows_time;
	if (change->joined)
		htable_route_rereads(modify);
	if (modify->operation == CMD_UPDATE)
		htable_update_begin(modify);
	htable_refuse_stale_records(modify, change->set, returning);
	if (modify->apply == NULL)
		return;
	change->store = htable_rowstore_find(modify->estate->es_query_cxt,
										 modify->relinfo->ri_RangeTableIndex, below == NULL);
	change->locks_cells = modify->mode == HTABLE_WRITE_TRANSACTION && htable_has_unique_cells(modify->mapping) &&
		modify->mapping->timestamp == NULL;
	if (change->locks_cells)
		change->began_at = htable_write_position();
	if (modify->postpones && below != NULL)
		htable_postpone_begin(modify);
}

static void
write_row(HtableModify *modify, const HtablePostponedRow *row)
{
	if (modify->postponed != NULL)
		htable_postpone_row(modify, row);
	else if (modify->operation == CMD_DELETE)
		htable_delete_row(modify, &row->place);
	else
		htable_update_row(modify, row->slot, &row->place, row->attnos);
}

/* Sends what waits; may be called again. */
void
htable_change_end(HtableModify *modify)
{
	htable_postpone_release(modify, write_row);
	htable_update_flush(modify);
	htable_last_cell_check_batch(modify);
	htable_delete_flush(modify);
	htable_rekey_end(modify);
}

/* ---- rows ---- */

/*
 * A statement that names its keys has reserved them for an ordinary UPDATE.  It must not keep that
 * while it waits for a stronger lock, since a holder of KEY SHARE may want to update the row.
 */
void
htable_change_before_key_lock(const HtableModify *modify, rc_bytes key)
{
	if (!htable_route_reserve(modify, modify->estate, key, HTABLE_LOCK_UPDATE, true))
		htable_row_marks_release(modify->estate);
}

static void
lock_row(const HtableModify *modify, rc_bytes key, bool moves)
{
	if (moves)
		htable_change_before_key_lock(modify, key);
	htable_route_lock(modify, key, moves || modify->operation == CMD_DELETE ? HTABLE_LOCKS_OF_DELETE : HTABLE_LOCKS_OF_UPDATE);
	htable_route_refuse_changed_row(modify, key);
}

/* Locks a row and changes it.  Returns false for an UPDATE that writes no column. */
static bool
change_row(HtableModify *modify, const HtablePostponedRow *row)
{
	MemoryContext caller = MemoryContextSwitchTo(GetPerTupleMemoryContext(modify->estate));
	HtableStoredRow stored = htable_rowstore_get(modify->change->store, &row->place);
	bool		writes = modify->operation == CMD_DELETE || htable_update_writes(modify, row->attnos);

	if (modify->mapping->options->shape == HTABLE_SHAPE_ROW)
		lock_row(modify, stored.key, htable_update_moves(modify, row->attnos));
	if (writes)
	{
		htable_postpone_if_at_risk(modify, &stored);
		write_row(modify, row);
	}
	else
	{
		/* An empty change keeps the command from meeting the row again, and makes COMMIT check what was read. */
		htable_route_add_read(modify, &stored, &(HtableRowChange) {.state = HTABLE_NO_STATE}, 0);
	}
	MemoryContextSwitchTo(caller);
	return writes;
}

/* Where the row is in the store; false: the command has changed it, and does not again. */
static bool
find_place(HtableModify *modify, TupleTableSlot *plan_slot, ItemPointerData *place)
{
	HtableChange *change = modify->change;
	MemoryContext caller;
	bool		isnull;
	bool		before;
	Datum		datum = ExecGetJunkAttribute(plan_slot, change->place_attno, &isnull);

	if (isnull || change->store == NULL)
		elog(ERROR, "a row to be changed was not read");
	*place = *(ItemPointer) DatumGetPointer(datum);
	/* a batch under way keeps what is in modify->temp */
	caller = MemoryContextSwitchTo(GetPerTupleMemoryContext(modify->estate));
	before = change->joined &&
		htable_rowstore_came_before(change->store, place, modify->mapping->options->shape == HTABLE_SHAPE_ROW);
	if (!before && htable_route_pending(modify) != NULL)
	{
		rc_bytes	key = htable_rowstore_get(change->store, place).key;

		before = !htable_rekey_has_arrived(modify, key) && htable_route_has_changed(modify, key);
	}
	MemoryContextSwitchTo(caller);
	return !before;
}

/* A row that leaves its partition would have to be written elsewhere. */
static void
check_partition(HtableModify *modify, TupleTableSlot *slot)
{
	ResultRelInfo *relinfo = modify->relinfo;

	if (!relinfo->ri_RelationDesc->rd_rel->relispartition ||
		ExecPartitionCheck(relinfo, slot, modify->estate, false))
		return;
	if (relinfo->ri_RootResultRelInfo == NULL)
		ExecPartitionCheckEmitError(relinfo, slot, modify->estate);
	ereport(ERROR,
			(errcode(ERRCODE_FEATURE_NOT_SUPPORTED),
			 errmsg("cannot move a row out of foreign partition \"%s\"", modify->mapping->relname),
			 errdetail("An UPDATE changes the row in its HBase table."),
			 errhint("Insert the new row, and delete the old one.")));
}

/* If an UPDATE reads only some columns, NOT NULL is the table's only kind of constraint. */
static void
check_new_row(HtableModify *modify, TupleTableSlot *slot)
{
	const Bitmapset *read = modify->change->target->read;

	if (read == NULL)
		htable_modify_check_row(modify, slot);
	for (int attnum = bms_next_member(read, 0); attnum > 0; attnum = bms_next_member(read, attnum))
	{
		if (slot_attisnull(slot, attnum))
			htable_modify_check_null(modify, htable_mapping_column(modify->mapping, attnum));
	}
}

TupleTableSlot *
htable_change_found(HtableModify *modify, TupleTableSlot *slot, const ItemPointerData *place, TupleTableSlot *old)
{
	Bitmapset  *attnos;

	check_partition(modify, slot);
	check_new_row(modify, slot);
	attnos = htable_update_columns(modify, slot, old);
	if (change_row(modify, &(HtablePostponedRow) {slot, *place, attnos}) && modify->change->shows_time)
		htable_return_timestamp(modify->mapping, slot, modify->change->shown_time);
	return slot;
}

TupleTableSlot *
htableExecForeignUpdate(EState *estate, ResultRelInfo *relinfo, TupleTableSlot *slot,
						TupleTableSlot *plan_slot)
{
	HtableModify *modify = relinfo->ri_FdwState;
	ItemPointerData place;

	return find_place(modify, plan_slot, &place) ? htable_change_found(modify, slot, &place, plan_slot) : NULL;
}

/* The row as it was read, for RETURNING. */
static void
show_row(HtableModify *modify, TupleTableSlot *slot, TupleTableSlot *plan_slot)
{
	HeapTupleData tuple;
	bool		isnull;
	Datum		row;

	if (modify->change->row_attno == InvalidAttrNumber)
		return;
	row = ExecGetJunkAttribute(plan_slot, modify->change->row_attno, &isnull);
	if (isnull)
		return;
	tuple.t_data = DatumGetHeapTupleHeader(row);
	tuple.t_len = HeapTupleHeaderGetDatumLength(tuple.t_data);
	ItemPointerSetInvalid(&tuple.t_self);
	tuple.t_tableOid = RelationGetRelid(modify->relinfo->ri_RelationDesc);
	ExecForceStoreHeapTuple(&tuple, slot, false);
	ExecMaterializeSlot(slot);
}

/* Locks a cell for its DELETE.  Returns false if another transaction has deleted it since the statement began. */
static bool
lock_cell(HtableModify *modify, const ItemPointerData *place)
{
	MemoryContext caller = MemoryContextSwitchTo(GetPerTupleMemoryContext(modify->estate));
	HtableStoredRow stored = htable_rowstore_get(modify->change->store, place);
	HtableRowId row = htable_route_lock_id(modify, stored.key);
	HtableRowId cell = htable_id_of_cell(row, stored.cells->family, stored.cells->qualifier);

	MemoryContextSwitchTo(caller);
	htable_rowlock_acquire_cell(row, cell);
	return htable_claim_cell_for_deletion(htable_route_lock_id(modify, (rc_bytes) {0}), row, cell,
										  modify->change->began_at);
}

TupleTableSlot *
htableExecForeignDelete(EState *estate, ResultRelInfo *relinfo, TupleTableSlot *slot,
						TupleTableSlot *plan_slot)
{
	HtableModify *modify = relinfo->ri_FdwState;
	ItemPointerData place;

	if (!find_place(modify, plan_slot, &place) || (modify->change->locks_cells && !lock_cell(modify, &place)))
		return NULL;
	change_row(modify, &(HtablePostponedRow) {.place = place});
	show_row(modify, slot, plan_slot);
	return slot;
}
