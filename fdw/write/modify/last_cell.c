/*
 * last_cell.c
 *		Refuses an UPDATE that would remove a row's last cell, and with it the row.
 *
 * An UPDATE may have read only some families or columns.  Rows that lose all of those cells are looked up again, in
 * batches and without values.  In mode "transaction" their changes are buffered before that, since an error undoes
 * them.
 */
#include "change_common.h"

#include "utils/memutils.h"

typedef struct UncheckedRows
{
	const HtableModify *modify;
	rc_bytes   *keys;
	bool	   *is_checked;
} UncheckedRows;

/* Checks a row as it was before the statement.  `stored` is NULL if HBase does not have it. */
static void
check_whole_row(void *ctx, int key_index, const rc_row *stored)
{
	const UncheckedRows *rows = ctx;
	const HtableModify *modify = rows->modify;
	const HtablePending *pending = htable_route_pending(modify);
	rc_row		row = stored != NULL ? *stored : (rc_row) {.ncells = 0};
	MemoryContext caller = MemoryContextSwitchTo(AllocSetContextCreate(CurrentMemoryContext, "htable_fdw whole row",
																	   ALLOCSET_SMALL_SIZES));
	rc_netrow	net;

	rows->is_checked[key_index] = true;
	if (pending != NULL && htable_get_net_change_of_row(pending, rows->keys[key_index], modify->command, &net))
		htable_arena_raise_if_failed(rc_netrow_apply_to_stored(&htable_arena, &net, stored, &modify->change->families,
															   &row));
	/* A row that has been deleted meanwhile fails the change's condition. */
	if (row.ncells > 0 && htable_target_writes_all_cells(modify->change->target, &row))
		htable_modify_refuse_empty(modify->mapping, CMD_UPDATE);
	MemoryContextDelete(MemoryContextSwitchTo(caller));
}

void
htable_last_cell_check_batch(const HtableModify *modify)
{
	HtableChange *change = modify->change;
	UncheckedRows rows = {modify, change->unchecked};
	HtableMultiGet get;
	MemoryContext caller;

	if (change->nunchecked == 0)
		return;
	caller = MemoryContextSwitchTo(GetMemoryChunkContext(rows.keys));
	rows.is_checked = palloc0_array(bool, change->nunchecked);
	get = htable_modify_make_raw_get(modify, rows.keys, change->nunchecked);
	get.raw = false;
	get.used.n = 0;
	get.take = check_whole_row;
	get.ctx = &rows;
	(void) htable_look_up_row_states(&get, PG_INT64_MAX, &modify->apply->lookups);
	for (int i = 0; i < get.nkeys; i++)
	{
		if (!rows.is_checked[i])
			check_whole_row(&rows, i, NULL);
	}
	change->nunchecked = 0;
	MemoryContextDelete(MemoryContextSwitchTo(caller));
}

void
htable_last_cell_check_row(const HtableModify *modify, int place)
{
	HtableChange *change = modify->change;
	HtableRow  *row = &change->rows.rows[place];
	const HtableStoredRow *stored = &change->stored[place];
	bool		keeps_cell = row->ncells > 0 || stored->others >= 0;
	char	   *key;

	for (int i = 0; i < stored->ncells && !keeps_cell; i++)
		keeps_cell = !htable_encoder_removes(change->encoders[place], row, &stored->cells[i]);
	if (keeps_cell)
		return;
	if (change->target->read == NULL)
		htable_modify_refuse_empty(modify->mapping, CMD_UPDATE);
	if (change->nunchecked == 0)
		change->unchecked = MemoryContextAlloc(AllocSetContextCreate(modify->estate->es_query_cxt,
																	 "htable_fdw unchecked rows",
																	 ALLOCSET_DEFAULT_SIZES),
											   sizeof(rc_bytes) * change->batch_size);
	key = MemoryContextAlloc(GetMemoryChunkContext(change->unchecked), stored->key.len);
	change->unchecked[change->nunchecked++] = htable_bytes_copy_to(&key, stored->key);
	if (change->nunchecked == change->batch_size)
		htable_last_cell_check_batch(modify);
}
