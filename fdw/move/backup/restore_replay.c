/*
 * restore_replay.c
 *		Sends the log's actions to the clones of a restore, and writes the index entries of their rows.
 *
 * One sort, which may use temporary files, orders the actions by table, row and position.  A sorted value has the
 * table's number, the row key's length, the row key, the position, max_cells and the packed action.
 */
#include "backup.h"

#include "access/table.h"
#include "libpq/pqformat.h"
#include "miscadmin.h"
#include "utils/builtins.h"
#include "utils/memutils.h"
#include "utils/typcache.h"

/* A batch has at most so many rows, and so many bytes unless it is one action.  That also bounds a merged Put. */
#define BATCH_BYTES		(2 * 1024 * 1024)
#define BATCH_ROWS		5000

/* The changes of one row would take an RPC each, so consecutive Puts become one, of up to so many cells. */
#define MAX_MERGED_CELLS	2000

typedef struct Replay
{
	const List *tables;
	Tuplesortstate *sort;
	MemoryContext table_context;
	MemoryContext batch_context;

	/* The table whose actions are being sent. */
	const HtableBackupTable *table;
	HtableConnection *connection;
	HtableIndexSet *indexes;	/* NULL if none was cloned. */

	/* The batch. */
	StringInfoData actions;		/* Packed. */
	StringInfoData keys;		/* An array of rc_bytes. */
	Size		bytes;
	int			max_cells;
	rc_bytes	put_row;		/* The row of a Put that is not packed yet. */
	StringInfoData put_cells;	/* Its rc_cells. */
	int64		put_ttl;
} Replay;

/* Consumes the next action, which gets its own memory. */
static rc_action
parse_action(rc_bytes *packed, int max_cells)
{
	rc_redo_space space = {palloc_array(rc_mutation, max_cells), palloc_array(rc_cell, max_cells), max_cells};
	rc_action	action;

	if (!rc_redo_next_action(packed, &space, &action) || action.nmutations == 0)
		ereport(ERROR, (errcode(ERRCODE_DATA_CORRUPTED), errmsg("a row of " HTABLE_BACKUP_SCHEMA ".log is damaged")));
	return action;
}

/* ---- the sort ---- */

static void
sort_record(const HtableLogRecord *record, void *arg)
{
	Replay	   *replay = arg;
	const HtableBackupTable *table;
	StringInfoData value;

	if (record->is_damaged || record->table_name == NULL)
		return;
	table = htable_backup_table_named(replay->tables, record->cluster, record->table_name);
	if (table == NULL || table->source == NULL || htable_position_compare(record->position, table->replays_from) < 0)
		return;
	initStringInfo(&value);
	for (rc_bytes rest = record->actions; rest.len > 0;)
	{
		const uint8_t *packed = rest.data;
		rc_action	action = parse_action(&rest, record->max_cells);
		int			ncells = htable_count_cells_of_action(&action);

		resetStringInfo(&value);
		appendStringInfoSpaces(&value, VARHDRSZ);
		pq_sendint32(&value, table->number);
		pq_sendint32(&value, action.row.len);
		pq_sendbytes(&value, (const char *) action.row.data, (int) action.row.len);
		pq_sendint32(&value, record->position.epoch);
		pq_sendint64(&value, record->position.lsn);
		pq_sendint32(&value, ncells);
		pq_sendbytes(&value, (const char *) packed, (int) (rest.data - packed));
		SET_VARSIZE(value.data, value.len);
		tuplesort_putdatum(replay->sort, PointerGetDatum(value.data), false);
		pfree(unconstify(rc_cell *, action.mutations->cells));
		pfree(unconstify(rc_mutation *, action.mutations));
	}
	htable_progress_add(record->nrows);
}

/* ---- batches ---- */

static void
pack_action(Replay *replay, const rc_action *action)
{
	rc_bytes	packed;

	htable_arena_raise_if_failed(rc_redo_pack_action(&htable_arena, action, &packed));
	appendBinaryStringInfo(&replay->actions, (const char *) packed.data, (int) packed.len);
	replay->max_cells = Max(replay->max_cells, htable_count_cells_of_action(action));
}

static void
pack_put(Replay *replay)
{
	rc_mutation put = {
		RC_PUT, (const rc_cell *) replay->put_cells.data, replay->put_cells.len / sizeof(rc_cell), replay->put_ttl
	};

	if (put.ncells > 0)
		pack_action(replay, &(rc_action) {replay->put_row, &put, 1});
	resetStringInfo(&replay->put_cells);
}

/* A gap may have hidden the creation of a column family. */
static void
add_missing_families(const Replay *replay, const rc_mutation *mutation)
{
	for (const rc_cell *cell = mutation->cells; cell < mutation->cells + mutation->ncells; cell++)
	{
		rc_error	err;
		const HtableFamilies *families = htable_families_learn(replay->connection, replay->table->target, 0, &err);

		if (families == NULL)
			htable_raise(replay->connection, replay->table->target, &err);
		if (htable_families_find(families, cell->family) == NULL)
			htable_ddl_change_family(replay->connection, replay->table->target, RC_FAMILY_ADD,
									 &(rc_family_spec) {cell->family});
	}
}

static void
add_action(Replay *replay, const rc_action *action)
{
	const rc_mutation *first = action->mutations;
	bool		is_put = action->nmutations == 1 && first->kind == RC_PUT;
	bool		is_new_row = replay->keys.len == 0 || !rc_bytes_equal(action->row, replay->put_row);

	if (replay->table->doubt != NULL)
	{
		for (size_t i = 0; i < action->nmutations; i++)
			add_missing_families(replay, &action->mutations[i]);
	}
	if (is_new_row || !is_put || first->ttl != replay->put_ttl ||
		replay->put_cells.len / sizeof(rc_cell) + first->ncells > MAX_MERGED_CELLS)
		pack_put(replay);
	if (is_new_row)
		appendBinaryStringInfo(&replay->keys, (const char *) &action->row, sizeof(rc_bytes));
	replay->put_row = action->row;
	replay->put_ttl = first->ttl;
	if (is_put)
		appendBinaryStringInfo(&replay->put_cells, (const char *) first->cells,
							   (int) (sizeof(rc_cell) * first->ncells));
	else
		pack_action(replay, action);
}

static void
send_actions(const Replay *replay)
{
	HtableRedoKeys all_keys = {0};
	HtableRedoSender *sender = htable_redo_sender(&(HtableRedoHead) {.max_cells = replay->max_cells},
												  &(HtableRedoRest) {&all_keys});
	rc_journal_item item = {
		.table = htable_text_bytes(replay->table->target),
		.change = htable_bytes_view(replay->actions.data, replay->actions.len)
	};

	/* The sender reports only the failures of rows that its keys include. */
	memset(all_keys.whole_tables, 0xFF, sizeof(all_keys.whole_tables));
	if (htable_redo_send(sender, replay->connection, replay->table->target, &item) != HTABLE_REDO_SENT)
	{
		CHECK_FOR_INTERRUPTS();
		htable_raise(replay->connection, replay->table->target, &sender->error);
	}
}

/* Gives the rows their entries, as they now are in the clone.  Those of their earlier values are merely surplus. */
static void
index_rows(HtableIndexSet *set, rc_bytes *keys, int n)
{
	const rc_row **stored;

	qsort(keys, n, sizeof(rc_bytes), htable_bytes_order);
	stored = htable_read_indexed_cells(set, keys, n);
	for (int i = 0; i < n; i++)
	{
		htable_foreach_index(each, set)
		{
			rc_bytes	entry = htable_entry_of_row(set, each->index, keys[i], stored[i], NULL, true).key;

			if (entry.len > 0)
				htable_entry_put(set, each, entry, htable_instant_now());
		}
	}
	htable_index_set_flush(set);
}

/* Sends the batch, and begins the next.  If its last row `goes_on`, that is indexed with the next batch. */
static void
end_batch(Replay *replay, bool goes_on)
{
	int			nkeys = replay->keys.len / (int) sizeof(rc_bytes) - goes_on;

	if (replay->bytes > 0)
	{
		pack_put(replay);
		send_actions(replay);
	}
	if (replay->indexes != NULL && nkeys > 0)
		index_rows(replay->indexes, (rc_bytes *) replay->keys.data, nkeys);
	MemoryContextReset(replay->batch_context);
	initStringInfo(&replay->actions);
	initStringInfo(&replay->keys);
	initStringInfo(&replay->put_cells);
	replay->bytes = replay->max_cells = 0;
}

static void
begin_table(Replay *replay, const HtableBackupTable *table)
{
	MemoryContextReset(replay->table_context);
	MemoryContextSwitchTo(replay->table_context);
	replay->table = table;
	replay->connection = htable_backup_connect(table->serverid);
	if (table->cloned_indexes == NIL)
		replay->indexes = NULL;
	else
		replay->indexes = htable_index_set_open(replay->connection, htable_mapping_make(table->indexed_relid),
												table->cloned_indexes);
	MemoryContextSwitchTo(replay->batch_context);
}

static void
replay_sorted_value(Replay *replay, const bytea *value)
{
	StringInfoData in = {VARDATA_ANY(unconstify(bytea *, value)), VARSIZE_ANY_EXHDR(value)};
	const HtableBackupTable *table = list_nth(replay->tables, (int) pq_getmsgint(&in, 4));
	rc_bytes	row = {.len = pq_getmsgint(&in, 4)};
	rc_bytes	packed;
	rc_action	action;
	int			ncells;

	row.data = (const uint8_t *) pq_getmsgbytes(&in, (int) row.len);
	in.cursor += sizeof(int32) + sizeof(int64);
	ncells = (int) pq_getmsgint(&in, 4);
	MemoryContextSwitchTo(replay->batch_context);
	if (table != replay->table || replay->bytes + in.len > BATCH_BYTES ||
		replay->keys.len >= BATCH_ROWS * sizeof(rc_bytes))
		end_batch(replay, table == replay->table && rc_bytes_equal(row, replay->put_row));
	if (table != replay->table)
		begin_table(replay, table);
	packed = htable_bytes_copy(htable_bytes_view(in.data + in.cursor, in.len - in.cursor));
	replay->bytes += packed.len;
	action = parse_action(&packed, ncells);
	add_action(replay, &action);
}

void
htable_restore_replay(const List *tables, Snapshot snapshot)
{
	MemoryContext caller = MemoryContextSwitchTo(AllocSetContextCreate(CurrentMemoryContext, "htable_fdw replay",
																	   ALLOCSET_DEFAULT_SIZES));
	MemoryContext own = CurrentMemoryContext;
	Relation	log = htable_backup_try_open(HTABLE_BACKUP_LOG, AccessShareLock, NULL);
	Replay		replay = {
		tables, tuplesort_begin_datum(BYTEAOID, lookup_type_cache(BYTEAOID, TYPECACHE_LT_OPR)->lt_opr, InvalidOid,
									  false, maintenance_work_mem, NULL, TUPLESORT_NONE),
		AllocSetContextCreate(own, "htable_fdw replayed table", ALLOCSET_DEFAULT_SIZES),
		AllocSetContextCreate(own, "htable_fdw replayed batch", ALLOCSET_DEFAULT_SIZES)
	};
	Datum		value;

	htable_progress_begin("sorting the log");
	if (log != NULL)
	{
		htable_log_scan(log, snapshot, true, sort_record, &replay);
		table_close(log, NoLock);
	}
	tuplesort_performsort(replay.sort);
	htable_progress_begin("replaying the log");
	while (compat_tuplesort_next_datum(replay.sort, &value))
	{
		replay_sorted_value(&replay, DatumGetByteaPP(value));
		MemoryContextSwitchTo(own);
		pfree(DatumGetPointer(value));
		htable_progress_add(1);
		CHECK_FOR_INTERRUPTS();
	}
	MemoryContextSwitchTo(replay.batch_context);
	end_batch(&replay, false);
	tuplesort_end(replay.sort);
	MemoryContextSwitchTo(caller);
	MemoryContextDelete(own);
}
