/*
 * recheck.c
 * Provides a foreign table's row in an EvalPlanQual recheck.
 *
 * A statement that changes or locks rows of another table carries a copy of the foreign row along (ROW_MARK_COPY).  The
 * copy has the row type of the table that the statement names, but EvalPlanQualFetchRowMark reads it with the
 * descriptor of the partition or child, whose columns may differ or be in another order.  So the scan removes the row
 * mark from the EPQState, which makes PostgreSQL ask the scan for its rows as usual, and matches the copy's columns by
 * name.
 */
#include "scan.h"

#include "access/htup_details.h"
#include "executor/executor.h"
#include "utils/typcache.h"

ExecAuxRowMark *
htable_recheck_take_mark(ForeignScanState *node)
{
	EPQState   *recheck = node->ss.ps.state->es_epq_active;
	Index		rt_offset = ((Scan *) node->ss.ps.plan)->scanrelid - 1;
	ExecAuxRowMark *mark;

	/* Row marks may be missing: EvalPlanQual sets them up after initializing sub-selects, whose scans have none. */
	if (recheck == NULL || recheck->relsubs_rowmark == NULL)
		return NULL;
	mark = recheck->relsubs_rowmark[rt_offset];
	if (mark == NULL || mark->rowmark->markType != ROW_MARK_COPY)
		return NULL;
	recheck->relsubs_rowmark[rt_offset] = NULL;
	return mark;
}

/* Returns the row mark's copy of the row; NULL if it belongs to another partition, or an outer join found no match. */
static HeapTupleHeader
row_copied_by_row_mark(const ExecAuxRowMark *mark, TupleTableSlot *original)
{
	bool		isnull;
	Datum		value;

	if (mark->rowmark->rti != mark->rowmark->prti)
	{
		value = ExecGetJunkAttribute(original, mark->toidAttNo, &isnull);
		if (isnull || DatumGetObjectId(value) != mark->rowmark->relid)
			return NULL;
	}
	value = ExecGetJunkAttribute(original, mark->wholeAttNo, &isnull);
	return isnull ? NULL : DatumGetHeapTupleHeader(value);
}

/*
 * Stores a row in the slot, matching columns by name.  Columns that only the child table has stay NULL; the statement
 * cannot reference them.
 */
static void
store_row_by_column_names(HeapTupleHeader row, Oid relid, TupleTableSlot *slot)
{
	TupleDesc	desc = lookup_rowtype_tupdesc(HeapTupleHeaderGetTypeId(row), HeapTupleHeaderGetTypMod(row));
	HeapTupleData tuple = {.t_len = HeapTupleHeaderGetDatumLength(row),.t_data = row};

	memset(slot->tts_isnull, true, sizeof(bool) * slot->tts_tupleDescriptor->natts);
	for (int i = 0; i < desc->natts; i++)
	{
		Form_pg_attribute att = TupleDescAttr(desc, i);
		AttrNumber	attnum;

		if (att->attisdropped)
			continue;
		attnum = get_attnum(relid, NameStr(att->attname));
		if (attnum > 0)
			slot->tts_values[attnum - 1] = heap_getattr(&tuple, i + 1, desc, &slot->tts_isnull[attnum - 1]);
	}
	ReleaseTupleDesc(desc);
	ExecStoreVirtualTuple(slot);
}

TupleTableSlot *
htable_recheck_next(ForeignScanState *node, const ExecAuxRowMark *mark)
{
	EPQState   *recheck = node->ss.ps.state->es_epq_active;
	ExprContext *econtext = node->ss.ps.ps_ExprContext;
	TupleTableSlot *slot = ExecClearTuple(node->ss.ss_ScanTupleSlot);
	HeapTupleHeader row = row_copied_by_row_mark(mark, recheck->origslot);

	recheck->relsubs_done[mark->rowmark->rti - 1] = true;
	if (row == NULL)
		return slot;
	store_row_by_column_names(row, RelationGetRelid(node->ss.ss_currentRelation), slot);
	econtext->ecxt_scantuple = slot;
	if (!ExecQual(node->fdw_recheck_quals, econtext))
		return ExecClearTuple(slot);
	return slot;
}
