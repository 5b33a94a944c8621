/*
 * current_rows.c
 *		Makes UPDATE and DELETE wait for a row, and recheck it if another session has changed it, as in READ COMMITTED.
 *
 * This code runs between ModifyTable and its subplan, so that triggers, generated columns, checks and RETURNING see
 * only the current row.  It wraps the subplan's ExecProcNode instead of being a plan node, because the write mode and
 * the isolation level can differ between the executions of a plan.
 *
 * A row is read again only if pending/write_stamps.c says that it may have changed.  If that happens repeatedly,
 * further rows are taken from the subplan, and read again in one batch.  Each is still locked in its turn, and then
 * tested for writes since that read.
 */
#include "change_common.h"

#include "access/xact.h"
#include "executor/executor.h"
#include "lib/qunique.h"
#include "miscadmin.h"
#include "utils/datum.h"

/* Batches begin with one row, and grow by this factor while they fit into work_mem, up to the size of a key list's. */
#define BATCH_GROWTH	4
#define MAX_BATCH_ROWS	1000

/* A row of the subplan. */
typedef struct Candidate
{
	HtableModify *modify;		/* NULL if the row's relation is not rechecked. */
	HtableStoredRow stored;
	HtableRowId id;
	const rc_row *reread;		/* NULL unless the row has been read again. */
	uint64		read_at;		/* The write clock before the last read. */
	MinimalTuple tuple;			/* A copy of the subplan's row, in a batch. */
} Candidate;

/* State of one ModifyTable. */
typedef struct CurrentRows
{
	ModifyTableState *state;
	ExecProcNodeMtd next_row;	/* The subplan's own function. */
	bool		has_ended;		/* The subplan has no more rows. */
	MemoryContext context;		/* Holds the current row or batch. */
	List	   *batch;			/* The Candidates that follow the current one. */
	int			batch_rows;
	int			max_batch_rows;
	TupleTableSlot *slot;		/* Returns the rows of a batch. */
} CurrentRows;

/* Registry of each wrapped subplan's CurrentRows. */
static dlist_head statements = DLIST_STATIC_INIT(statements);

/* ---- the subplan's rows ---- */

static Datum
junk_value(TupleTableSlot *slot, AttrNumber attno)
{
	bool		isnull;

	return ExecGetJunkAttribute(slot, attno, &isnull);
}

static HtableModify *
modify_of_row(ModifyTableState *state, TupleTableSlot *slot)
{
	ResultRelInfo *relinfo = state->resultRelInfo;
	HtableModify *modify;

	if (AttributeNumberIsValid(state->mt_resultOidAttno))
		relinfo = ExecLookupResultRelByOid(state, DatumGetObjectId(junk_value(slot, state->mt_resultOidAttno)), false,
										   false);
	if (relinfo->ri_FdwRoutine == NULL || !htable_is_ours(relinfo->ri_FdwRoutine) || relinfo->ri_usesFdwDirectModify)
		return NULL;
	modify = relinfo->ri_FdwState;
	return modify->change->rechecks ? modify : NULL;
}

/* Returns the subplan's next row, or NULL, and describes it in *row. */
static TupleTableSlot *
take_from_subplan(CurrentRows *rows, Candidate *row)
{
	MemoryContext caller = MemoryContextSwitchTo(rows->state->ps.state->es_query_cxt);
	TupleTableSlot *slot = NULL;

	if (!rows->has_ended)
		slot = rows->next_row(outerPlanState(rows->state));
	MemoryContextSwitchTo(caller);
	rows->has_ended = TupIsNull(slot);
	if (rows->has_ended)
	{
		*row = (Candidate) {NULL};
		return NULL;
	}
	*row = (Candidate) {modify_of_row(rows->state, slot)};
	if (row->modify != NULL)
	{
		const HtableChange *change = row->modify->change;

		row->stored = htable_rowstore_get(change->store,
										  (ItemPointer) DatumGetPointer(junk_value(slot, change->place_attno)));
		row->id = htable_rowlock_id(row->modify->apply->connection, row->modify->mapping->table_name, row->stored.key);
		row->read_at = row->stored.read_at;
		/* The scan began before a change of the write mode, and cannot read the row again.  COMMIT checks it. */
		if (row->stored.reader == NULL)
			row->modify = NULL;
	}
	return slot;
}

/* ModifyTable's expressions expect the subplan's kind of slot. */
static TupleTableSlot *
slot_of_copy(CurrentRows *rows, const Candidate *row)
{
	PlanState  *subplan = outerPlanState(rows->state);
	MemoryContext caller = MemoryContextSwitchTo(subplan->state->es_query_cxt);

	if (rows->slot == NULL)
		rows->slot = ExecInitExtraTupleSlot(subplan->state, ExecGetResultType(subplan),
											ExecGetResultSlotOps(subplan, NULL));
	MemoryContextSwitchTo(caller);
	ExecForceStoreMinimalTuple(row->tuple, rows->slot, false);
	return rows->slot;
}

/* ---- reading again ---- */

/* The ID may need ZooKeeper, which a partition that is pruned at run time must not wait for. */
static HtableRowId
table_id_of(const HtableModify *modify)
{
	if (modify->change->table_id == 0)
		modify->change->table_id = htable_rowlock_id(modify->apply->connection, modify->mapping->table_name,
													 (rc_bytes) {0});
	return modify->change->table_id;
}

static bool
may_be_stale(const Candidate *row)
{
	return htable_row_may_be_written(table_id_of(row->modify), row->id, row->read_at);
}

static bool
has_memory_left(const CurrentRows *rows)
{
	return MemoryContextMemAllocated(rows->context, true) < (Size) work_mem * 1024;
}

/* Begins a batch with the row in `slot`, and returns the slot that holds this row afterwards. */
static TupleTableSlot *
begin_batch(CurrentRows *rows, Candidate *first, TupleTableSlot *slot)
{
	first->tuple = ExecCopySlotMinimalTuple(slot);
	while (list_length(rows->batch) + 1 < rows->batch_rows && has_memory_left(rows))
	{
		Candidate  *row = palloc_object(Candidate);

		if ((slot = take_from_subplan(rows, row)) == NULL)
			break;
		row->tuple = ExecCopySlotMinimalTuple(slot);
		rows->batch = lappend(rows->batch, row);
	}
	return slot_of_copy(rows, first);
}

/* Reads a row again, together with the other rows of its relation in the batch that may be stale. */
static void
reread_stale_rows(CurrentRows *rows, Candidate *first)
{
	List	   *stale = list_make1(first);
	rc_bytes   *keys = palloc_array(rc_bytes, list_length(rows->batch) + 1);
	uint64		now = htable_write_clock();
	const rc_row *found;
	int			n;

	keys[0] = first->stored.key;
	foreach_ptr(Candidate, row, rows->batch)
	{
		if (row->modify != first->modify || !may_be_stale(row))
			continue;
		keys[list_length(stale)] = row->stored.key;
		stale = lappend(stale, row);
	}
	/* A join may return a row several times. */
	qsort(keys, list_length(stale), sizeof(rc_bytes), htable_bytes_order);
	n = (int) qunique(keys, list_length(stale), sizeof(rc_bytes), htable_bytes_order);
	found = htable_reread_rows(first->stored.reader, keys, n);
	foreach_ptr(Candidate, row, stale)
	{
		row->reread = bsearch(&row->stored.key, found, n, sizeof(rc_row), htable_bytes_order);
		row->read_at = now;
	}
	if (has_memory_left(rows))
		rows->batch_rows = Min(rows->batch_rows * BATCH_GROWTH, rows->max_batch_rows);
	else
		rows->batch_rows = Max(rows->batch_rows / 2, 1);
}

/* ---- locking and rechecking ---- */

/* Does SET change the row key?  Applications often assign the old value, which needs no stronger lock. */
static bool
sets_new_key(const HtableModify *modify, TupleTableSlot *slot)
{
	foreach_int(attnum, modify->change->assigned)
	{
		Form_pg_attribute att = TupleDescAttr(RelationGetDescr(modify->relinfo->ri_RelationDesc), attnum - 1);
		const HtableColumn *column = htable_mapping_column(modify->mapping, att->attnum);
		NullableDatum old;
		NullableDatum new;

		if (column == NULL || column->kind != HTABLE_COLUMN_KEY)
			continue;
		old.value = GetAttributeByNum(DatumGetHeapTupleHeader(junk_value(slot, modify->change->row_attno)), att->attnum,
									  &old.isnull);
		new.value = slot_getattr(slot, foreach_current_index(attnum) + 1, &new.isnull);
		if (old.isnull != new.isnull)
			return true;
		if (!old.isnull && !datum_image_eq(old.value, new.value, att->attbyval, att->attlen))
			return true;
	}
	return false;
}

/* Returns the subplan's row for the version that was read again; none if that is deleted or no longer qualifies. */
static TupleTableSlot *
recheck(CurrentRows *rows, const Candidate *row, TupleTableSlot *slot, int lock_mode)
{
	EPQState   *epq = &rows->state->mt_epqstate;
	const ResultRelInfo *relinfo = row->modify->relinfo;
	TupleTableSlot *current = EvalPlanQualSlot(epq, relinfo->ri_RelationDesc, relinfo->ri_RangeTableIndex);

	if (!htable_decode_reread_row(&row->stored, row->reread, current))
	{
		ExecClearTuple(current);
		return slot;
	}
	/* The row may still qualify under its new key, which nothing records.  PostgreSQL does the same for partitions. */
	if (htable_row_may_be_moved(table_id_of(row->modify), row->id, row->stored.read_at))
		htable_raise_moved_row(row->modify->mapping);
	if (TTS_EMPTY(current))
		return NULL;
	/* As in a local table, the row stays locked even if it fails the recheck. */
	htable_rowlock_acquire(row->id, lock_mode);
	/* EvalPlanQual keeps its executor in the current memory context. */
	MemoryContextSwitchTo(row->modify->estate->es_query_cxt);
	EvalPlanQualSetSlot(epq, slot);
	slot = EvalPlanQual(epq, relinfo->ri_RelationDesc, relinfo->ri_RangeTableIndex, current);
	MemoryContextSwitchTo(rows->context);
	return slot;
}

static TupleTableSlot *
lock_and_recheck(CurrentRows *rows, Candidate *row, TupleTableSlot *slot)
{
	const HtableModify *modify = row->modify;
	bool		moves = sets_new_key(modify, slot);
	int			lock_mode = moves || modify->operation == CMD_DELETE ? HTABLE_LOCK_UPDATE : HTABLE_LOCK_NO_KEY_UPDATE;

	/* ModifyTable would skip a row that the statement has changed only after calling its BEFORE triggers again. */
	if (modify->has_triggers && !htable_rekey_has_arrived(modify, row->stored.key) &&
		htable_route_has_changed(modify, row->stored.key))
		return NULL;
	if (moves)
		htable_change_before_key_lock(modify, row->stored.key);
	(void) htable_lock_row_provisionally(modify->estate, row->id, lock_mode, false);
	if (may_be_stale(row))
	{
		if (row->tuple == NULL)
			slot = begin_batch(rows, row, slot);
		reread_stale_rows(rows, row);
	}
	if (row->reread == NULL)
		return slot;
	return recheck(rows, row, slot, lock_mode);
}

static TupleTableSlot *
next_current_row(PlanState *subplan)
{
	CurrentRows *rows = htable_registry_find(&statements, subplan);
	TupleTableSlot *slot;
	MemoryContext caller;

	caller = MemoryContextSwitchTo(rows->context);
	do
	{
		Candidate	row;

		CHECK_FOR_INTERRUPTS();
		if (rows->batch != NIL)
		{
			row = *(Candidate *) linitial(rows->batch);
			rows->batch = list_delete_first(rows->batch);
			slot = slot_of_copy(rows, &row);
		}
		else
		{
			MemoryContextReset(rows->context);
			if ((slot = take_from_subplan(rows, &row)) == NULL)
				break;
		}
		if (row.modify != NULL)
			slot = lock_and_recheck(rows, &row, slot);
	} while (TupIsNull(slot));
	MemoryContextSwitchTo(caller);
	return slot;
}

/* ---- begin and end ---- */

void
htable_current_rows_begin(ModifyTableState *state, HtableModify *modify, int place, bool may_run_ahead)
{
	const ModifyTable *plan = (ModifyTable *) state->ps.plan;
	PlanState  *subplan = outerPlanState(state);
	HtableChange *change = modify->change;
	bool		buffers_whole_rows = modify->mode == HTABLE_WRITE_TRANSACTION &&
		modify->mapping->options->shape == HTABLE_SHAPE_ROW;
	CurrentRows *rows;

	change->rechecks = htable_enable_recheck && change->store != NULL && !IsolationUsesXactSnapshot() &&
		buffers_whole_rows;
	if (!change->rechecks)
		return;
	change->assigned = modify->operation == CMD_UPDATE ? list_nth(plan->updateColnosLists, place) : NIL;
	if (subplan->ExecProcNodeReal == next_current_row)
		return;
	rows = palloc_object(CurrentRows);
	*rows = (CurrentRows) {.state = state,.next_row = subplan->ExecProcNodeReal,.batch_rows = 1};
	/* A partition that its foreign-data wrapper modifies directly passes its RETURNING rows outside the slot. */
	if (may_run_ahead && bms_is_empty(plan->fdwDirectModifyPlans))
		rows->max_batch_rows = MAX_BATCH_ROWS;
	else
		rows->max_batch_rows = 1;
	rows->context = AllocSetContextCreate(CurrentMemoryContext, "htable_fdw current rows", ALLOCSET_DEFAULT_SIZES);
	htable_registry_add(modify->estate->es_query_cxt, &statements, subplan, rows);
	ExecSetExecProcNode(subplan, next_current_row);
}
