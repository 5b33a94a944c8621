/*
 * change.c
 *		UPDATE and DELETE: rows of the plan below, which carry their places in the
 *		store, on their way to mutations.
 */
#include "change_common.h"

#include "access/htup_details.h"
#include "access/sysattr.h"
#include "catalog/pg_type.h"
#include "executor/executor.h"
#include "miscadmin.h"
#include "nodes/nodeFuncs.h"
#include "utils/memutils.h"

/* ---- conflicts ---- */

/* The condition of a row did not hold: somebody has changed it since it was read. */
static bool
row_refused(void *ctx, uint64 number, rc_bytes key)
{
	((HtableModify *) ctx)->change->conflicts++;
	return false;
}

void
htable_change_raise_conflict(const HtableModify *modify, rc_bytes key)
{
	ereport(ERROR,
			(errcode(ERRCODE_T_R_SERIALIZATION_FAILURE),
			 modify->operation == CMD_DELETE
			 ? errmsg("could not delete from foreign table \"%s\" due to concurrent update",
					  modify->mapping->relname)
			 : errmsg("could not update foreign table \"%s\" due to concurrent update",
					  modify->mapping->relname),
			 errdetail("The row with key %s was changed after it was read.",
					   htable_key_show(modify->mapping, key)),
			 errhint("The statement may succeed if it is run again."),
			 errtable(modify->relinfo->ri_RelationDesc)));
}

static void
raise_refused(void *ctx, uint64 number, rc_bytes key)
{
	htable_change_raise_conflict(ctx, key);
}

/*
 * ---- rows that are held ----
 *
 * What a statement does that reads the HBase table besides, or may read a row of it
 * again, is kept until it ends, so that it does not read what it writes.
 */

static void
hold_begin(HtableModify *modify)
{
	HtableChange *change = modify->change;
	TupleDesc	desc = CreateTemplateTupleDesc(2);

	TupleDescInitEntry(desc, 1, "place", TIDOID, -1, 0);
	TupleDescInitEntry(desc, 2, "columns", BYTEAOID, -1, 0);
	compat_finish_tuple_desc(desc);
	change->held_places = tuplestore_begin_heap(false, false, work_mem);
	change->held_place = MakeSingleTupleTableSlot(desc, &TTSOpsMinimalTuple);
	change->held = tuplestore_begin_heap(false, false, work_mem);
	change->held_slot = MakeSingleTupleTableSlot(RelationGetDescr(modify->relinfo->ri_RelationDesc),
												 &TTSOpsMinimalTuple);
}

/* A set of attribute numbers as bytes, and back. */
static Datum
pack(Bitmapset *attnos)
{
	bytea	   *packed = palloc(VARHDRSZ + sizeof(AttrNumber) * bms_num_members(attnos));
	int			member = -1;
	int			n = 0;

	while ((member = bms_next_member(attnos, member)) >= 0)
	{
		AttrNumber	attno = (AttrNumber) member;

		memcpy(VARDATA(packed) + sizeof(attno) * n++, &attno, sizeof(attno));
	}
	SET_VARSIZE(packed, VARHDRSZ + sizeof(AttrNumber) * n);
	return PointerGetDatum(packed);
}

static Bitmapset *
unpack(Datum datum)
{
	bytea	   *packed = DatumGetByteaPP(datum);
	Bitmapset  *attnos = NULL;

	for (Size i = 0; i < VARSIZE_ANY_EXHDR(packed); i += sizeof(AttrNumber))
	{
		AttrNumber	attno;

		memcpy(&attno, VARDATA_ANY(packed) + i, sizeof(attno));
		attnos = bms_add_member(attnos, attno);
	}
	return attnos;
}

static void
hold(HtableModify *modify, TupleTableSlot *slot, const ItemPointerData *place,
				   Bitmapset *attnos)
{
	HtableChange *change = modify->change;
	MemoryContext caller = MemoryContextSwitchTo(modify->temp);
	Datum		values[2] = {PointerGetDatum(place), pack(attnos)};
	bool		nulls[2] = {false, false};

	tuplestore_putvalues(change->held_places, change->held_place->tts_tupleDescriptor, values, nulls);
	MemoryContextSwitchTo(caller);
	MemoryContextReset(modify->temp);
	if (modify->operation == CMD_UPDATE)
		tuplestore_puttupleslot(change->held, slot);
}

/* Returns whether the row is to be held.  A statement begins to hold if its region server is old. */
static bool
must_hold(HtableModify *modify, const ItemPointerData *place)
{
	if (htable_one_cell_admit(modify, place) && modify->change->held == NULL)
	{
		MemoryContext caller = MemoryContextSwitchTo(modify->estate->es_query_cxt);

		hold_begin(modify);
		MemoryContextSwitchTo(caller);
	}
	return modify->change->held != NULL;
}

/* Does what was held, once. */
static void
release(HtableModify *modify)
{
	HtableChange *change = modify->change;

	if (change->held == NULL)
		return;
	while (tuplestore_gettupleslot(change->held_places, true, false, change->held_place))
	{
		bool		isnull;
		ItemPointerData place = *(ItemPointer) DatumGetPointer(slot_getattr(change->held_place, 1, &isnull));

		if (modify->operation == CMD_DELETE)
			htable_delete_row(modify, &place);
		else if (tuplestore_gettupleslot(change->held, true, false, change->held_slot))
		{
			Bitmapset  *attnos = unpack(slot_getattr(change->held_place, 2, &isnull));

			htable_update_row(modify, change->held_slot, &place, attnos);
			bms_free(attnos);
		}
	}
	ExecDropSingleTupleTableSlot(change->held_slot);
	ExecDropSingleTupleTableSlot(change->held_place);
	tuplestore_end(change->held);
	tuplestore_end(change->held_places);
	change->held = NULL;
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

static rc_condition
exists_condition(const HtableModify *modify)
{
	rc_net_families families = htable_declared_families(modify->mapping);

	return htable_condition_row(&families);
}

void
htable_change_begin(HtableModify *modify, Plan *below, List *planned, List *returning,
					const HtableModify *before)
{
	HtableChange *change = palloc0(sizeof(HtableChange));

	modify->change = change;
	change->target = htable_target_make(modify->mapping, planned);
	change->place_attno = ExecFindJunkAttributeInTlist(below->targetlist, "ctid");
	change->row_attno = ExecFindJunkAttributeInTlist(below->targetlist, "wholerow");
	change->joined = before != NULL ? before->change->joined : is_joined(below);
	change->awaits = modify->has_triggers;
	change->listener = (HtableListener) {.ctx = modify,.refused = row_refused,.raise = raise_refused,.recheck = htable_recheck_refusals};
	change->shows_time = modify->operation == CMD_UPDATE && modify->mapping->timestamp != NULL &&
		htable_returns_column(returning, modify->mapping->timestamp->attnum);
	change->stamps = !modify->waits || change->shows_time;
	modify->holds = !modify->waits && (modify->holds || change->joined);
	if (modify->operation == CMD_UPDATE)
		htable_update_begin(modify);
	if (modify->sender == NULL)
		return;
	change->store = htable_rowstore_find(modify->estate->es_query_cxt,
										 modify->relinfo->ri_RangeTableIndex, false);
	change->exists = exists_condition(modify);
	if (modify->holds)
		hold_begin(modify);
}

void
htable_change_begin_found(HtableModify *modify, List *planned)
{
	HtableChange *change = palloc0(sizeof(HtableChange));

	modify->change = change;
	modify->insert = NULL;
	change->target = htable_target_make(modify->mapping, planned);
	change->awaits = true;
	change->listener = (HtableListener) {.ctx = modify,.refused = row_refused,.raise = raise_refused,.recheck = htable_recheck_refusals};
	htable_update_begin(modify);
	if (modify->sender != NULL)
		change->exists = exists_condition(modify);
	change->store = htable_rowstore_find(modify->estate->es_query_cxt, modify->relinfo->ri_RangeTableIndex, true);
}

/* Sends what waits; may be called again. */
void
htable_change_end(HtableModify *modify)
{
	release(modify);
	htable_update_flush(modify);
	htable_delete_flush(modify);
	htable_move_end(modify);
}

/* ---- rows ---- */

/*
 * A statement that names its keys has reserved them for an ordinary UPDATE.  It must not keep that
 * while it waits for a stronger lock, since a holder of KEY SHARE may want to update the row.
 */
static void
lock_row(const HtableModify *modify, const ItemPointerData *place, bool leaves_key)
{
	MemoryContext caller;
	HtableRowId row;

	if (!modify->waits || modify->mapping->options->shape != HTABLE_SHAPE_ROW)
		return;
	caller = MemoryContextSwitchTo(GetPerTupleMemoryContext(modify->estate));
	row = htable_wait_row_id(modify, htable_rowstore_get(modify->change->store, place).key);
	MemoryContextSwitchTo(caller);
	if (leaves_key && modify->operation == CMD_UPDATE && !htable_rowlock_reserve(modify->estate, row, HTABLE_LOCK_UPDATE, true))
		htable_row_marks_release(modify->estate);
	htable_rowlock_acquire(row, leaves_key ? HTABLE_LOCKS_OF_DELETE : HTABLE_LOCKS_OF_UPDATE);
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
	if (!change->joined && !modify->waits)
		return true;
	/* a batch under way keeps what is in modify->temp */
	caller = MemoryContextSwitchTo(GetPerTupleMemoryContext(modify->estate));
	before = change->joined &&
		htable_rowstore_came_before(change->store, place, modify->mapping->options->shape == HTABLE_SHAPE_ROW);
	if (modify->waits && !before)
	{
		rc_bytes	key = htable_rowstore_get(change->store, place).key;

		before = !htable_move_came(modify, key) && htable_wait_did(modify, key);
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
			 errdetail("In HBase it is changed where it is."),
			 errhint("Insert the new row, and delete the old one.")));
}

/* The row's time after the change, for RETURNING. */
static void
show_time(HtableModify *modify, TupleTableSlot *slot)
{
	const HtableColumn *column = modify->mapping->timestamp;

	ExecMaterializeSlot(slot);
	slot->tts_values[column->attnum - 1] = htable_instant_show(column->typid, modify->change->shown_time);
	slot->tts_isnull[column->attnum - 1] = false;
}

TupleTableSlot *
htable_change_found(HtableModify *modify, TupleTableSlot *slot, const ItemPointerData *place, TupleTableSlot *old)
{
	Bitmapset  *attnos;

	check_partition(modify, slot);
	htable_modify_check_row(modify, slot);
	attnos = htable_update_columns(modify, slot, old);
	lock_row(modify, place, htable_update_moves(modify, attnos));
	if (!htable_update_writes(modify, attnos))
	{
		if (modify->waits && modify->mapping->options->shape == HTABLE_SHAPE_ROW)
			htable_wait_touch(modify, place);
		return slot;
	}
	if (must_hold(modify, place))
		hold(modify, slot, place, attnos);
	else
		htable_update_row(modify, slot, place, attnos);
	if (modify->change->shows_time)
		show_time(modify, slot);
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

TupleTableSlot *
htableExecForeignDelete(EState *estate, ResultRelInfo *relinfo, TupleTableSlot *slot,
						TupleTableSlot *plan_slot)
{
	HtableModify *modify = relinfo->ri_FdwState;
	ItemPointerData place;

	if (!find_place(modify, plan_slot, &place))
		return NULL;
	lock_row(modify, &place, true);
	if (must_hold(modify, &place))
		hold(modify, NULL, &place, NULL);
	else
		htable_delete_row(modify, &place);
	show_row(modify, slot, plan_slot);
	return slot;
}
