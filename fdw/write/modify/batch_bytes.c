/*
 * batch_bytes.c
 *		Bounds the bytes of the rows that PostgreSQL buffers for a batch of INSERT ... ON CONFLICT.
 *
 * The executor buffers ri_BatchSize rows of any size, and hands them over when the next row finds the buffer full.  So
 * the subplan is wrapped, and lowers ri_BatchSize to the buffered rows once they are large.
 */
#include "insert_common.h"

#include "access/detoast.h"
#include "executor/executor.h"
#include "optimizer/plancat.h"

/* State of one ModifyTable. */
typedef struct BatchBytes
{
	ExecProcNodeMtd next_row;	/* The subplan's own function. */
	Size		bytes;			/* Size of the variable-length values since the batches were last ended. */
} BatchBytes;

/* Registry of each wrapped subplan's BatchBytes. */
static dlist_head statements = DLIST_STATIC_INIT(statements);

Size
htable_variable_bytes_of_row(TupleTableSlot *slot)
{
	Size		bytes = 0;

	slot_getallattrs(slot);
	for (int i = 0; i < slot->tts_nvalid; i++)
	{
		if (!slot->tts_isnull[i] && TupleDescAttr(slot->tts_tupleDescriptor, i)->attlen == -1)
			bytes += toast_raw_datum_size(slot->tts_values[i]);
	}
	return bytes;
}

static TupleTableSlot *
next_measured_row(PlanState *subplan)
{
	BatchBytes *batch = htable_registry_find(&statements, subplan);
	TupleTableSlot *slot;

	slot = batch->next_row(subplan);
	if (TupIsNull(slot))
	{
		htable_settle_count_of_rows(subplan->state);
		return slot;
	}
	batch->bytes += htable_variable_bytes_of_row(slot);
	if (batch->bytes <= HTABLE_MAX_BATCH_BYTES)
		return slot;
	batch->bytes = 0;
	foreach_ptr(ResultRelInfo, relinfo, subplan->state->es_insert_pending_result_relations)
	{
		/* With a size of 1, the next row would overtake the buffered one. */
		if (htable_is_ours(relinfo->ri_FdwRoutine))
			relinfo->ri_BatchSize = Max(relinfo->ri_NumSlots, 2);
	}
	return slot;
}

void
htable_batch_bytes_begin(PlanState *subplan)
{
	MemoryContext context = subplan->state->es_query_cxt;
	BatchBytes *batch;

	if (htable_registry_find(&statements, subplan) != NULL)
		return;
	batch = MemoryContextAlloc(context, sizeof(BatchBytes));
	*batch = (BatchBytes) {.next_row = subplan->ExecProcNodeReal};
	htable_registry_add(context, &statements, subplan, batch);
	ExecSetExecProcNode(subplan, next_measured_row);
}

int
htable_batch_size_for_stored_rows(const HtableModify *modify, int size)
{
	const HtableInsert *insert = modify->insert;

	if ((insert->conflict == NULL && insert->arbiter == NULL) || insert->fetched_qualifiers != NIL)
		return size;
	return Min(size, 2 + HTABLE_MAX_BATCH_BYTES / Max(get_relation_data_width(modify->mapping->relid, NULL), 1));
}
