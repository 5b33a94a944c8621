/*
 * waiting_loads.c
 *		Keeps the rows of the transaction's bulk loads, in one temporary file for each HBase table.
 *
 * Rows are only appended, so rolling back a subtransaction truncates the file to its length before that
 * subtransaction.
 */
#include "pending.h"

#include "access/xact.h"

typedef struct BulkLoadSavepoint
{
	int			level;			/* Nesting level of a subtransaction that has added rows. */
	uint64		length;			/* Length of the file in bytes before that subtransaction's first row. */
} BulkLoadSavepoint;

static List *loads = NIL;

List *
htable_pending_bulk_loads(void)
{
	return loads;
}

HtablePendingBulkLoad *
htable_load_find(Oid serverid, const char *table_name)
{
	foreach_ptr(HtablePendingBulkLoad, load, loads)
	{
		if (load->serverid == serverid && strcmp(load->table_name, table_name) == 0)
			return load;
	}
	return NULL;
}

HtablePendingBulkLoad *
htable_create_bulk_load(Oid serverid, const char *table_name)
{
	MemoryContext caller = MemoryContextSwitchTo(TopTransactionContext);
	HtablePendingBulkLoad *load = palloc0(sizeof(HtablePendingBulkLoad));

	load->serverid = serverid;
	load->table_name = pstrdup(table_name);
	load->earliest = PG_INT64_MAX;
	load->latest = -1;
	load->rows = htable_temp_open(TopTransactionResourceOwner, HTABLE_TEMP_BUFFER_BYTES);
	loads = lappend(loads, load);
	MemoryContextSwitchTo(caller);
	return load;
}

static BulkLoadSavepoint *
last_savepoint(const HtablePendingBulkLoad *load)
{
	return load->savepoints != NIL ? llast(load->savepoints) : NULL;
}

void
htable_load_append(HtablePendingBulkLoad *load, const void *data, Size len)
{
	int			level = GetCurrentTransactionNestLevel();

	Assert(last_savepoint(load) == NULL || last_savepoint(load)->level <= level);
	if (unlikely(level > 1) && (last_savepoint(load) == NULL || last_savepoint(load)->level < level))
	{
		MemoryContext caller = MemoryContextSwitchTo(TopTransactionContext);
		BulkLoadSavepoint *savepoint = palloc(sizeof(BulkLoadSavepoint));

		*savepoint = (BulkLoadSavepoint) {level, htable_temp_length(load->rows)};
		load->savepoints = lappend(load->savepoints, savepoint);
		MemoryContextSwitchTo(caller);
	}
	htable_temp_append(load->rows, data, len);
}

void
htable_loads_refuse(Oid serverid, const char *table_name, const char *action)
{
	HtablePendingBulkLoad *load = loads != NIL ? htable_load_find(serverid, table_name) : NULL;

	if (load != NULL && htable_temp_length(load->rows) > 0)
		ereport(ERROR,
				(errcode(ERRCODE_OBJECT_IN_USE),
				 errmsg("cannot %s HBase table \"%s\" because it has an uncommitted bulk load",
						action, htable_host_text(table_name)),
				 errhint("End the transaction first.")));
}

void
htable_discard_bulk_load(HtablePendingBulkLoad *load)
{
	htable_temp_close(load->rows);
	loads = list_delete_ptr(loads, load);
}

void
htable_discard_all_bulk_loads(void)
{
	while (loads != NIL)
		htable_discard_bulk_load(linitial(loads));
}

/* At a subtransaction's end, passes its bulk-loaded rows to the parent if it commits, and otherwise removes them. */
void
htable_loads_at_subend(int level, bool committed)
{
	foreach_ptr(HtablePendingBulkLoad, load, loads)
	{
		BulkLoadSavepoint *savepoint = last_savepoint(load);
		int			n = list_length(load->savepoints);
		int			previous_level = 1;

		if (savepoint == NULL || savepoint->level < level)
			continue;
		if (n > 1)
			previous_level = ((BulkLoadSavepoint *) list_nth(load->savepoints, n - 2))->level;
		if (!committed)
			htable_temp_truncate(load->rows, savepoint->length);
		else if (--savepoint->level > previous_level)
			continue;
		load->savepoints = list_delete_last(load->savepoints);
		pfree(savepoint);
	}
}

/* Forgets the transaction's bulk loads.  After an abort, PostgreSQL removes their files and frees their memory. */
void
htable_loads_at_end(void)
{
	loads = NIL;
}
