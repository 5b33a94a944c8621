/*
 * postpone.c
 *		Keeps the rows of a statement in mode "through" until it ends.
 *
 * A statement that also reads the HBase table, or may read a row again, must not see its own
 * writes.  Rows are kept rather than their changes, because the lookup of an inserted row must see
 * what the statement has written before it.
 */
#include "change_common.h"

#include "executor/executor.h"

struct HtablePostponed
{
	HtableTempFile *log;
	uint64		next;			/* file offset of the next record to read */
	TupleTableSlot *slot;
};

/* Header of a postponed row in the temporary file.  The attribute numbers and the MinimalTuple follow it. */
typedef struct PostponedRowHeader
{
	uint32		tuple_len;
	uint16		nattnos;
	ItemPointerData place;
} PostponedRowHeader;

void
htable_postpone_begin(HtableModify *modify)
{
	MemoryContext caller = MemoryContextSwitchTo(modify->estate->es_query_cxt);

	Assert(modify->mode == HTABLE_WRITE_THROUGH);
	modify->postponed = palloc0(sizeof(HtablePostponed));
	modify->postponed->log = htable_temp_open(CurrentResourceOwner, HTABLE_TEMP_WORK_MEM);
	modify->postponed->slot = MakeSingleTupleTableSlot(RelationGetDescr(modify->relinfo->ri_RelationDesc),
													   &TTSOpsMinimalTuple);
	MemoryContextSwitchTo(caller);
}

void
htable_postpone_row(HtableModify *modify, const HtablePostponedRow *row)
{
	HtableTempFile *log = modify->postponed->log;
	MinimalTuple tuple = row->slot != NULL ? ExecCopySlotMinimalTuple(row->slot) : NULL;
	PostponedRowHeader head = {tuple != NULL ? tuple->t_len : 0, bms_num_members(row->attnos), row->place};

	htable_temp_append(log, &head, sizeof(head));
	for (int attno = -1; (attno = bms_next_member(row->attnos, attno)) >= 0;)
		htable_temp_append(log, &attno, sizeof(attno));
	if (tuple != NULL)
	{
		htable_temp_append(log, tuple, tuple->t_len);
		pfree(tuple);
	}
}

static void *
read_next_postponed_bytes(HtablePostponed *postponed, void *into, Size len)
{
	htable_temp_read(postponed->log, postponed->next, into, len);
	postponed->next += len;
	return into;
}

void
htable_postpone_release(HtableModify *modify, void (*write) (HtableModify *modify, const HtablePostponedRow *row))
{
	HtablePostponed *postponed = modify->postponed;

	if (postponed == NULL)
		return;
	modify->postponed = NULL;
	while (postponed->next < htable_temp_length(postponed->log))
	{
		HtablePostponedRow row = {NULL};
		PostponedRowHeader head;
		int			attno;

		read_next_postponed_bytes(postponed, &head, sizeof(head));
		row.place = head.place;
		for (int i = 0; i < head.nattnos; i++)
			row.attnos = bms_add_member(row.attnos,
										*(int *) read_next_postponed_bytes(postponed, &attno, sizeof(attno)));
		if (head.tuple_len > 0)
			row.slot = ExecStoreMinimalTuple(read_next_postponed_bytes(postponed, palloc(head.tuple_len),
																	   head.tuple_len),
											 postponed->slot, true);
		write(modify, &row);
		bms_free(row.attnos);
	}
	ExecDropSingleTupleTableSlot(postponed->slot);
	htable_temp_remove(postponed->log);
}

/*
 * ---- region servers before HBase 2.3, which test one cell ----
 *
 * Whether a condition on one cell is enough may depend on the row, for example on a NULL.  Such a
 * statement postpones its rows, so that it is refused before it has written any.
 */

/* Might a row of the statement have conditions that a test of a single cell cannot express exactly? */
static bool
may_need_multi_cell_condition(const HtableTargetRel *target)
{
	int			compared = 0;

	for (int i = 0; i < target->ncells; i++)
	{
		if (target->cells[i].compared && (++compared > 1 || !htable_column_is_everywhere(target->cells[i].column)))
			return true;
	}
	for (int i = 0; i < target->nmaps; i++)
	{
		if (target->maps[i].compared)
			return true;
	}
	return false;
}

void
htable_postpone_if_at_risk(HtableModify *modify, const HtableStoredRow *row)
{
	HtableChange *change = modify->change;
	rc_netrow	net = {.ncells = 0};
	const char *gap = NULL;
	bool		at_risk;

	/* Triggers and RETURNING of the timestamp need each row written before the next one comes. */
	bool		can_postpone = modify->postponed != NULL || (!change->awaits && !change->shows_time);

	if (change->one_cell == HTABLE_ONE_CELL_NO)
		return;
	at_risk = may_need_multi_cell_condition(change->target) &&
		!htable_session_options(modify->apply->connection)->weak_write_check;
	if (change->one_cell == HTABLE_ONE_CELL_UNDECIDED)
	{
		if ((at_risk || change->target->values) && htable_server_tests_only_one_cell(modify, row->key))
			change->one_cell = HTABLE_ONE_CELL_YES;
		else
			change->one_cell = HTABLE_ONE_CELL_NO;
	}
	if (!at_risk || change->one_cell == HTABLE_ONE_CELL_NO)
		return;
	htable_rely_on_row(modify, row, false, &net);
	if (net.ncompared > 0)
		gap = htable_choose_one_cell_condition(&net, NULL).gap;
	if (gap == NULL && !can_postpone)
		gap = "The statement writes row by row, and a later row may depend on a NULL or on several cells.";
	if (gap != NULL && htable_server_tests_only_one_cell(modify, row->key))
		htable_refuse_weak_write_check(modify->apply->connection, modify->mapping->table_name, gap);
	if (can_postpone && modify->postponed == NULL)
		htable_postpone_begin(modify);
}
