/*
 * index_commit.c
 *		What COMMIT does for indexes.
 *
 * The delete marker of an entry is older than any later entry of its row: it is before the current time, and also no
 * later than the row's cells, or than any time to which the clock may be set back.  So a value that returns to a row
 * stays indexed, however late the marker arrives.
 */
#include "maintain.h"

#include "access/xact.h"
#include "utils/inval.h"
#include "utils/memutils.h"

/* How far the clock may be set back.  Readers use deleted entries for twice as long (source/index_stage.c). */
#define MAX_CLOCK_STEP_MS		30000

/* Old entries are left in place if HBase takes longer than this for one round of their removal. */
#define REMOVAL_TIMEOUT_MS		3000
#define REMOVALS_PER_ROUND		20000

/* Zero when a transaction begins. */
static struct
{
	MemoryContext context;
	List	   *sets;
	List	   *tables_in_doubt;	/* HtableIndexTables, including those of rolled-back subtransactions. */
	bool		distrusts_stored_entries;
}			xact;

static MemoryContext
switch_to_transaction(void)
{
	if (xact.context == NULL)
		xact.context = AllocSetContextCreate(TopTransactionContext, "htable_fdw indexes", ALLOCSET_DEFAULT_SIZES);
	return MemoryContextSwitchTo(xact.context);
}

/* Returns the foreign table whose indexes the buffered changes need, or InvalidOid.  Raises 0A000 for any others. */
static Oid
find_indexed_table(HtableConnection *connection, const HtablePending *pending)
{
	const char *table_name = htable_pending_table_name(pending);
	Oid			indexed = InvalidOid;
	bool		has_writes = false;
	Oid			writer;

	for (int i = 0; htable_pending_writer_row_delta(pending, i, &writer, &(double) {0}); i++)
	{
		has_writes |= OidIsValid(writer);
		if (htable_has_own_indexes(writer, table_name))
			indexed = writer;
	}
	if (!has_writes)
		return InvalidOid;
	/* The transaction may have replaced the foreign table.  A build has checked only the changes of its own server. */
	if (!OidIsValid(indexed))
		indexed = htable_table_with_other_index(connection, table_name, InvalidOid);
	if (OidIsValid(indexed) && GetForeignServerIdByRelId(indexed) != htable_session_server(connection))
		indexed = InvalidOid;
	htable_refuse_other_indexes(connection, table_name, indexed);
	return indexed;
}

HtableIndexSet *
htable_indexes_begin_commit(HtableConnection *connection, HtablePending *pending)
{
	MemoryContext caller;
	HtableIndexSet *set;
	Oid			relid;

	AcceptInvalidationMessages();
	if (likely(htable_indexed_tables() == NIL) || !OidIsValid(relid = find_indexed_table(connection, pending)))
		return NULL;
	caller = switch_to_transaction();
	set = htable_index_set_of_table(connection, relid);
	if (set != NULL)
	{
		set->skips_same_values = htable_enable_unchanged_entries && !xact.distrusts_stored_entries;
		xact.sets = lappend(xact.sets, set);
	}
	/* Conditions cannot replace locks here, since they cover only the written cells. */
	if (set != NULL && htable_pending_total_rows() > htable_max_rows_locked_by_commit())
		htable_lock_whole_table_at_commit(pending);
	MemoryContextSwitchTo(caller);
	return set;
}

void
htable_distrust_stored_entries(void)
{
	MemoryContextSwitchTo(switch_to_transaction());
	xact.distrusts_stored_entries = true;
}

void
htable_indexes_add_change(HtableIndexSet *set, rc_bytes key, const rc_row *stored, const rc_netrow *net, int64 newest,
						  int64 now, bool checks)
{
	MemoryContext caller = MemoryContextSwitchTo(set->row_context);

	htable_foreach_index(each, set)
	{
		HtableIndexEntry old;
		HtableIndexEntry new;

		if (!htable_change_may_write_columns(each->index->columns, net, set->skips_same_values))
			continue;
		old = htable_entry_of_row(set, each->index, key, stored, NULL, false);
		new = htable_entry_of_row(set, each->index, key, stored, net, true);
		if (rc_bytes_equal(old.key, new.key) && !xact.distrusts_stored_entries)
			continue;
		if (old.key.len > 0 && !rc_bytes_equal(old.key, new.key))
		{
			htable_entry_enqueue(set, &each->obsolete, old.key, newest);
			if (set->image_writer != NULL)
				htable_store_entry_image(set->image_writer, set->table->relid, each->index->entries->table_name,
										 old.key, key);
		}
		/* A new entry's image shows a SERIALIZABLE reader of its range the conflict. */
		if (new.key.len > 0 && set->image_writer != NULL && IsolationIsSerializable())
			htable_store_entry_image(set->image_writer, set->table->relid, each->index->entries->table_name,
									 new.key, key);
		if (new.key.len > 0)
			htable_entry_put(set, each, new.key, Max(now, Min(newest, now + MAX_CLOCK_STEP_MS) + 1));
		if (checks)
			htable_unique_enqueue(set, each, &new);
	}
	MemoryContextReset(MemoryContextSwitchTo(caller));
}

void
htable_indexes_await_new_entries(void)
{
	for (int i = 0; i < list_length(xact.sets); i++)
		htable_index_set_flush(list_nth(xact.sets, i));
}

/* Sends the next round of removals without waiting. */
static void
start_removals(HtableIndexSet *set)
{
	int64		now = htable_instant_now();
	int			sent = 0;
	HtableQueuedEntry entry;
	rc_error	ignored;

	set->removals = HTABLE_REMOVALS_FAILED;
	htable_session_hurry(set->connection, REMOVAL_TIMEOUT_MS);
	htable_foreach_index(each, set)
	{
		for (; sent < REMOVALS_PER_ROUND && htable_entry_dequeue(each->obsolete, &each->removed_bytes, &entry); sent++)
		{
			if (!htable_entry_send(set, each, (rc_bytes) {entry.bytes, entry.len}, RC_CELL_DELETE_FAMILY,
								   Min(Max(entry.timestamp, now - MAX_CLOCK_STEP_MS), now - 1), &ignored))
				return;
		}
	}
	htable_index_set_start_flush(set);
	set->removals = sent;
}

/* Returns false if nothing is left to remove, or if HBase has failed. */
static bool
await_removals(HtableIndexSet *set)
{
	rc_error	ignored;

	htable_session_hurry(set->connection, REMOVAL_TIMEOUT_MS);
	htable_foreach_index(each, set)
	{
		if (set->removals == HTABLE_REMOVALS_FAILED || !htable_entries_flush(each, &ignored))
			return false;
	}
	return set->removals == REMOVALS_PER_ROUND;
}

void
htable_indexes_remove_obsolete(void)
{
	if (htable_enable_commit_overlap)
	{
		foreach_ptr(HtableIndexSet, set, xact.sets)
			start_removals(set);
	}
	foreach_ptr(HtableIndexSet, set, xact.sets)
	{
		if (!htable_enable_commit_overlap)
			start_removals(set);
		while (await_removals(set))
			start_removals(set);
		htable_session_set_deadline(set->connection);
	}
}

/* ---- incomplete commits ---- */

/*
 * Other columns of an index may have changed since the COMMIT, and other rows may have taken its unique values.  On a
 * restored server, the index may even be newer than the COMMIT.
 */
static bool
write_entries_of_late_rows(void *arg)
{
	const HtableLateRows *rows = arg;
	HtableIndexSet *set = htable_index_set_of_table(rows->connection, rows->relid);
	const rc_row **stored;

	if (set == NULL)
		return true;
	if (set->has_unique || rows->changes == NULL)
		htable_table_lock(set->table->table_name, true);
	stored = htable_read_indexed_cells(set, rows->keys, rows->n);
	for (int i = 0; i < rows->n; i++)
	{
		const rc_netrow *change = rows->changes != NULL ? rows->changes[i] : NULL;

		(void) htable_keymap_add(&set->late_changes, set->context, rows->keys[i], PointerGetDatum(change));
		htable_foreach_index(each, set)
		{
			HtableIndexEntry entry = htable_entry_of_row(set, each->index, rows->keys[i], stored[i], change, true);

			if (entry.key.len > 0)
				htable_entry_put(set, each, entry.key, htable_instant_now());
			htable_unique_enqueue(set, each, &entry);
		}
	}
	htable_index_set_flush(set);
	htable_unique_check(set, false);
	return true;
}

ErrorData *
htable_index_late_rows(HtableLateRows rows)
{
	ErrorData  *error;

	if (!htable_has_own_indexes(rows.relid, rows.table_name))
		rows.relid = htable_table_with_other_index(rows.connection, rows.table_name, InvalidOid);
	if (!OidIsValid(rows.relid) || (error = htable_attempt(write_entries_of_late_rows, &rows, true)) == NULL)
		return NULL;
	if (error->sqlerrcode != ERRCODE_UNIQUE_VIOLATION)
		ReThrowError(error);
	error->elevel = WARNING;
	return error;
}

/* ---- created and dropped indexes ---- */

HtableIndexTable *
htable_drop_index_table_if_unused(Oid relid, Oid userid, const HtableIndexDefinition *definition)
{
	MemoryContext caller = switch_to_transaction();
	HtableIndexTable *table = palloc_object(HtableIndexTable);
	const char *indexed = htable_hbase_table_of(relid);

	*table = (HtableIndexTable) {
		GetForeignServerIdByRelId(relid), userid, indexed, htable_index_table_name(indexed, definition), relid
	};
	xact.tables_in_doubt = lappend(xact.tables_in_doubt, table);
	MemoryContextSwitchTo(caller);
	return table;
}

List *
htable_take_index_tables_in_doubt(void)
{
	List	   *tables = xact.tables_in_doubt;

	xact.tables_in_doubt = NIL;
	return tables;
}

void
htable_refuse_if_indexes_in_doubt(Oid serverid, const char *table_name)
{
	foreach_ptr(const HtableIndexTable, table, xact.tables_in_doubt)
	{
		if (strcmp(table->indexed_table, table_name) == 0 &&
			htable_compare_servers(serverid, table->serverid) != HTABLE_OTHER_CLUSTER)
			ereport(ERROR,
					(errcode(ERRCODE_FEATURE_NOT_SUPPORTED),
					 errmsg("cannot change HBase table \"%s\" at once after a change of its indexes",
							htable_host_text(table_name)),
					 errdetail("ROLLBACK would restore the indexes, but not the table."),
					 errhint("End the transaction first.")));
	}
	if (htable_rollback_would_restore_indexes(serverid, table_name))
		ereport(WARNING,
				(errmsg("ROLLBACK would restore indexes that lack this change of HBase table \"%s\"",
						htable_host_text(table_name)),
				 errhint("If the transaction does not commit, run REINDEX on the foreign table that it has dropped.")));
}

void
htable_indexes_at_xact_end(bool committed)
{
	if (likely(xact.context == NULL))
		return;
	if (committed)
	{
		foreach_ptr(HtableIndexSet, set, xact.sets)
		{
			htable_foreach_index(each, set)
			{
				if (each->obsolete != NULL)
					htable_temp_close(each->obsolete);
			}
		}
	}
	MemoryContextDelete(xact.context);
	memset(&xact, 0, sizeof(xact));
}
