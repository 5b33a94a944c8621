/*
 * mirror_copy.c
 *		Bulk-copies HBase's rows into a newly created local table, which has no indexes or triggers yet.
 */
#include "mirror_rows.h"

#include "access/heapam.h"
#include "access/tableam.h"
#include "access/xact.h"

/* Maximum rows, and approximate maximum bytes, per call of table_multi_insert. */
#define COPY_BATCH_MAX_ROWS	1000
#define COPY_BATCH_MAX_BYTES	((Size) 1024 * 1024)

typedef struct InitialCopyState
{
	HtableMirrorReader *reader;
	Relation	spellings;		/* htable_mirror_spellings, for non-canonical row keys; NULL if none are recorded */
	MemoryContext rows;			/* memory for the slots' values, reset after each batch */
	TupleTableSlot **slots;
	int		   *slot_indexes;	/* for each of mrel->columns, its index in a slot */
} InitialCopyState;

/* Returns true if the table has no indexes, triggers, constraints or extra columns, which a bulk insert would skip. */
static bool
allows_bulk_insert(const HtableMirrorRel *mrel)
{
	Relation	local = mrel->local;

	return !local->rd_rel->relhasindex && local->trigdesc == NULL && RelationGetDescr(local)->constr == NULL &&
		RelationGetNumberOfAttributes(local) == mrel->columns->natts;
}

/* Fills the slots with the next rows, and returns their number. */
static int
fill_slots_from_hbase(const InitialCopyState *copy)
{
	HtableMirrorReader *reader = copy->reader;
	const rc_row *row;
	int			n = 0;

	while (n < COPY_BATCH_MAX_ROWS && (n == 0 || MemoryContextMemAllocated(copy->rows, false) < COPY_BATCH_MAX_BYTES) &&
		   (row = htable_reader_next(reader)) != NULL)
	{
		if (!htable_reader_decode(reader, row))
			continue;
		if (copy->spellings != NULL && htable_reader_key_is_noncanonical(reader, row->key))
			htable_noncanonical_keys_add(reader->mrel, copy->spellings, reader, row->key);
		for (int i = 0; i < reader->mrel->columns->natts; i++)
		{
			copy->slots[n]->tts_values[copy->slot_indexes[i]] = reader->values[i];
			copy->slots[n]->tts_isnull[copy->slot_indexes[i]] = reader->nulls[i];
		}
		ExecStoreVirtualTuple(copy->slots[n++]);
	}
	return n;
}

static InitialCopyState
begin_initial_copy(const HtableMirrorRel *mrel)
{
	TupleDesc	desc = CreateTupleDescCopy(RelationGetDescr(mrel->local));
	InitialCopyState copy = {
		.reader = htable_reader_open(mrel, htable_mirror_full_key_range(mrel), 0, HTABLE_READ_ROWS, true),
		.spellings = htable_row_keys_decode_uniquely(mrel) ? NULL : htable_noncanonical_keys_open(),
		.rows = AllocSetContextCreate(CurrentMemoryContext, "htable_fdw mirrored rows", ALLOCSET_DEFAULT_SIZES),
		.slots = palloc(sizeof(TupleTableSlot *) * COPY_BATCH_MAX_ROWS),
		.slot_indexes = palloc(sizeof(int) * mrel->columns->natts)
	};

	for (int i = 0; i < COPY_BATCH_MAX_ROWS; i++)
		copy.slots[i] = MakeSingleTupleTableSlot(desc, table_slot_callbacks(mrel->local));
	for (int i = 0; i < mrel->columns->natts; i++)
		copy.slot_indexes[i] = SPI_fnumber(desc, NameStr(TupleDescAttr(mrel->columns, i)->attname)) - 1;
	return copy;
}

int64
htable_mirror_copy_initial_rows(const HtableMirrorRel *mrel)
{
	BulkInsertState bulk;
	MemoryContext caller;
	InitialCopyState copy;
	int64		rows = 0;

	if (!allows_bulk_insert(mrel))
		return -1;
	copy = begin_initial_copy(mrel);
	bulk = GetBulkInsertState();
	caller = MemoryContextSwitchTo(copy.rows);
	for (int n; (n = fill_slots_from_hbase(&copy)) > 0; rows += n)
	{
		table_multi_insert(mrel->local, copy.slots, n, GetCurrentCommandId(true), TABLE_INSERT_SKIP_FSM, bulk);
		for (int i = 0; i < n; i++)
			ExecClearTuple(copy.slots[i]);
		MemoryContextReset(copy.rows);
	}
	MemoryContextSwitchTo(caller);
	FreeBulkInsertState(bulk);
	table_finish_bulk_insert(mrel->local, TABLE_INSERT_SKIP_FSM);
	if (copy.spellings != NULL)
		table_close(copy.spellings, NoLock);
	return rows;
}
