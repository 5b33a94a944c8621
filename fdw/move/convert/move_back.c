/*
 * move_back.c
 *		htable_move_back: turns a foreign table into a local one, with its rows.  HBase is only read.
 *
 * The rows are inserted without the executor, so no trigger fires and no generated column is computed.  Other clients
 * of HBase may have written rows that violate the table's valid constraints, so these are checked here.  The rows are
 * frozen, since transactions with an older snapshot could see them in the foreign table.
 */
#include "table_move.h"

#include "access/heapam.h"
#include "access/table.h"
#include "access/tableam.h"
#include "access/xact.h"
#include "utils/builtins.h"
#include "utils/guc.h"
#include "utils/lsyscache.h"
#include "utils/snapmgr.h"
#include "utils/tuplestore.h"

PG_FUNCTION_INFO_V1(htable_move_back);

/* Rows per cursor fetch; small enough to bound the memory when rows have several MB. */
#define ROWS_PER_CURSOR_FETCH	100

/* The foreign table's rows, spooled while the relation becomes a local table. */
typedef struct SpooledRows
{
	List	   *attnums;		/* The table's column number for each field of the spooled tuples. */
	TupleDesc	desc;
	Tuplestorestate *store;
} SpooledRows;

/* ---- reading ---- */

static void
spool_foreign_rows(const HtableTableMove *move, SpooledRows *rows)
{
	SPIParseOpenOptions options = {.cursorOptions = CURSOR_OPT_NO_SCROLL,.read_only = true};
	MemoryContext context = CurrentMemoryContext;
	Portal		cursor;
	uint64		n;

	htable_progress_begin("reading from HBase");
	rows->attnums = htable_move_stored_columns(move->relid);
	rows->store = tuplestore_begin_heap(false, false, work_mem);

	/* With the option "mvcc", the transaction's snapshot would lack what others have committed before the lock. */
	CommandCounterIncrement();
	PushActiveSnapshot(GetLatestSnapshot());
	cursor = SPI_cursor_parse_open(NULL, psprintf("SELECT %s FROM ONLY %s",
												  htable_move_column_names(move->relid, rows->attnums),
												  move->qualified), &options);
	PopActiveSnapshot();
	MemoryContextSwitchTo(context);
	rows->desc = CreateTupleDescCopy(cursor->tupDesc);
	do
	{
		SPI_cursor_fetch(cursor, true, ROWS_PER_CURSOR_FETCH);
		n = SPI_processed;
		for (uint64 i = 0; i < n; i++)
			tuplestore_puttuple(rows->store, SPI_tuptable->vals[i]);
		SPI_freetuptable(SPI_tuptable);
		htable_progress_add(n);
	} while (n == ROWS_PER_CURSOR_FETCH);
	SPI_cursor_close(cursor);
}

/* ---- writing ---- */

static void
raise_constraint_violation(Relation rel, const HtableConstraint *violated)
{
	const char *subject = violated->subject;

	if (violated->attnum != 0)
		subject = psprintf("the not-null constraint of column \"%s\"",
						   get_attname(RelationGetRelid(rel), violated->attnum, false));
	ereport(ERROR,
			(errcode(violated->attnum != 0 ? ERRCODE_NOT_NULL_VIOLATION : ERRCODE_CHECK_VIOLATION),
			 errmsg("a row of foreign table \"%s\" violates %s", RelationGetRelationName(rel), subject)));
}

static void
insert_spooled_rows_locally(const HtableTableMove *move, const SpooledRows *rows)
{
	const int	options = TABLE_INSERT_SKIP_FSM | TABLE_INSERT_FROZEN;
	Relation	rel = table_open(move->relid, NoLock);
	EState	   *estate = CreateExecutorState();
	ExprContext *econtext = GetPerTupleExprContext(estate);
	TupleTableSlot *stored = MakeSingleTupleTableSlot(rows->desc, &TTSOpsMinimalTuple);
	TupleTableSlot *slot = MakeSingleTupleTableSlot(RelationGetDescr(rel), &TTSOpsVirtual);
	BulkInsertState bulk = GetBulkInsertState();
	List	   *constraints = htable_constraints_list(rel);
	HtableConstraint *bound = htable_partition_constraint(rel);
	CommandId	command = GetCurrentCommandId(true);

	if (bound != NULL)
		constraints = lappend(constraints, bound);
	htable_constraints_prepare(constraints, estate);
	htable_progress_begin("storing locally");
	while (tuplestore_gettupleslot(rows->store, true, false, stored))
	{
		MemoryContext caller = MemoryContextSwitchTo(econtext->ecxt_per_tuple_memory);
		const HtableConstraint *violated;

		CHECK_FOR_INTERRUPTS();
		slot_getallattrs(stored);
		ExecStoreAllNullTuple(slot);
		for (int i = 0; i < rows->desc->natts; i++)
		{
			slot->tts_values[list_nth_int(rows->attnums, i) - 1] = stored->tts_values[i];
			slot->tts_isnull[list_nth_int(rows->attnums, i) - 1] = stored->tts_isnull[i];
		}
		slot->tts_tableOid = move->relid;
		if ((violated = htable_first_violated_constraint(constraints, estate, slot)) != NULL)
			raise_constraint_violation(rel, violated);
		table_tuple_insert(rel, slot, command, options, bulk);
		MemoryContextSwitchTo(caller);
		htable_progress_add(1);
	}
	FreeBulkInsertState(bulk);
	table_finish_bulk_insert(rel, options);
	ExecDropSingleTupleTableSlot(slot);
	ExecDropSingleTupleTableSlot(stored);
	FreeExecutorState(estate);
	table_close(rel, NoLock);
	CommandCounterIncrement();
}

/* For a table not made by htable_move: adds a primary key or unique constraint on the row key, in shape "row" only. */
static void
add_row_key_constraint(const HtableTableMove *move, const HtableMapping *mapping, List *key)
{
	bool		nullable = false;

	if (key == NIL || mapping->options->shape != HTABLE_SHAPE_ROW)
		return;
	for (int i = 0; i < mapping->nkeys; i++)
		nullable |= mapping->keys[i].nullable && !mapping->keys[i].column->not_null;
	htable_move_add_key_constraint(move, key, !nullable);
}

/*
 * Protects the HBase table or snapshot from being dropped before the local rows would survive a crash.  The commit is
 * made synchronous, whatever synchronous_commit says.
 */
static void
keep_hbase_table_until_durable(const HtableMapping *mapping)
{
	if (!mapping->options->can->has_servers)
		htable_protect_move_back_source(htable_checked_snapshot_name(htable_migrate_get_option(mapping->relid,
																							   0, "snapshot")), true);
	else if (!htable_move_is_uncommitted(mapping->relid, mapping->table_name))
		htable_protect_move_back_source(mapping->table_name, false);
	ForceSyncCommit();
}

/* A subscriber may have the rows from before the move, or from copying a partitioned table through its root. */
static void
warn_of_published_rows(const HtableTableMove *move, const SpooledRows *rows)
{
	if (tuplestore_tuple_count(rows->store) > 0 &&
		htable_move_run_sql(move, "SELECT 1 FROM pg_publication p, pg_get_publication_tables(pubname::text) t "
							"WHERE pubinsert AND (t.relid = $1 OR t.relid IN (SELECT pg_partition_ancestors($1))) "
							"LIMIT 1") != NIL)
		ereport(WARNING,
				(errmsg("a publication sends all rows of table \"%s\" as inserts", move->relname),
				 errdetail("A subscriber that has some of them will stop at a duplicate key, or store them twice."),
				 errhint("Delete these rows on each subscriber before it applies this transaction.")));
}

/* SQL function htable_move_back(foreign_table): turns a foreign table into a local table with the same rows. */
Datum
htable_move_back(PG_FUNCTION_ARGS)
{
	HtableTableMove *move = htable_move_lock_and_begin(PG_GETARG_OID(0), "htable_move_back()", AccessExclusiveLock);
	const HtableMapping *mapping = htable_ddl_readable(move->relid);
	const char *definition = htable_migrate_get_option(move->relid, 0, "local_definition");
	Oid			parent = htable_added_parent(move->relid);
	List	   *key = NIL;
	SpooledRows	rows;
	int			level;

	htable_move_back_find_obstacles(move);
	htable_move_raise_if_obstacles(move, psprintf("cannot move table \"%s\" back from HBase", move->relname));
	htable_move_lift_foreign_keys(move, false);
	/* COMMIT would have to write pending changes through a foreign table that no longer exists. */
	htable_pending_refuse(mapping->serverid, mapping->table_name, "move back");
	keep_hbase_table_until_durable(mapping);
	for (int i = 0; i < mapping->nkeys; i++)
		key = lappend_int(key, mapping->keys[i].column->attnum);
	move->has_added_parent = mapping->options->added_parent != NULL;
	move->indexes = htable_load_index_definitions(move->relid);
	for (int i = 0; i < list_length(move->indexes); i++)
		htable_notice_index_table_is_left(move->relid, list_nth(move->indexes, i));

	if (definition != NULL)
		definition = htable_move_omit_unusable_settings(move, definition);

	level = htable_move_use_search_path(move);
	htable_move_set_full_scan_options(move->relid, true);
	spool_foreign_rows(move, &rows);
	if (definition == NULL)
		htable_warn_of_undeclared_cells(move->relid);
	AtEOXact_GUC(false, level);
	htable_move_make_local(move->relid);
	if (definition != NULL)
		htable_move_restore_storage(move, definition);
	level = htable_move_use_search_path(move);
	insert_spooled_rows_locally(move, &rows);
	AtEOXact_GUC(false, level);
	warn_of_published_rows(move, &rows);
	tuplestore_end(rows.store);
	htable_progress_begin("building indexes and statistics");
	if (definition != NULL)
		htable_move_restore_key_constraint(move, definition, key);
	else
		add_row_key_constraint(move, mapping, key);
	htable_move_restore_indexes(move);
	htable_move_run_sql(move, "ANALYZE %s", move->qualified);
	htable_move_restore_foreign_keys(move, move->relid);
	if (OidIsValid(parent))
		ereport(NOTICE,
				(errmsg("table \"%s\" is still a partition of \"%s\"", move->relname, get_rel_name(parent)),
				 errdetail("ON CONFLICT on the parent does not find the partition's other unique indexes, and the "
						   "parent's row security does not apply to statements that name the partition."),
				 errhint("Call htable_remove_parent() for the parent.")));
	htable_move_end_call(move);
	PG_RETURN_VOID();
}
