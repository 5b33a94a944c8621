/*
 * index_statement.c
 *		What a writing statement does for the indexes of its table.
 *
 * It sends no entries.  It only records them, so that a later search reads just the changed rows that may match.
 */
#include "maintain.h"

#include "utils/memutils.h"

/* Time limit for the master to describe the table's families.  Writes go on while it is down. */
#define DESCRIBE_FAMILIES_TIMEOUT_MS	1000

const HtableFamily *
htable_expiring_family(const HtableMapping *table, const HtableFamilies *families)
{
	if (families == NULL)
		return NULL;
	for (int i = 0; i < families->n; i++)
	{
		const HtableFamily *family = &families->families[i];

		if (family->ttl != RC_TTL_FOREVER && htable_mapping_reads_family(table, family->name))
			return family;
	}
	return NULL;
}

const char *
htable_why_cells_expire(const HtableMapping *table, const HtableFamilies *families)
{
	const HtableFamily *family = htable_expiring_family(table, families);

	if (family == NULL)
		return NULL;
	return psprintf("Column family \"%s\" has a TTL, so its cells would expire without their entries.",
					htable_show_bytes((const char *) family->name.data, family->name.len));
}

static void
refuse_expiring_cells(HtableConnection *connection, const HtableMapping *table)
{
	rc_error	ignored;
	const char *reason = htable_why_cells_expire(table, htable_families_learn(connection, table->table_name,
																			  DESCRIBE_FAMILIES_TIMEOUT_MS, &ignored));

	if (reason == NULL)
		return;
	htable_families_forget(connection, table->table_name);
	htable_refuse_bypass_of_indexes(table->relid, reason, "Drop the indexes, or remove the TTL and run REINDEX.");
}

static void
check_hbase_table(HtableIndexSet *set)
{
	if (htable_table_may_have_ttl(set->connection, set->table->table_name))
		refuse_expiring_cells(set->connection, set->table);
	htable_check_read_permissions(set->connection, set->table, true);
	set->table_is_checked = true;
}

HtableIndexSet *
htable_indexes_begin_statement(HtableConnection *connection, HtableMapping *table, HtableWriteMode mode,
							   bool may_be_pruned)
{
	HtableIndexSet *set;

	htable_refuse_other_indexes(connection, table->table_name, table->relid);
	if (mode == HTABLE_WRITE_THROUGH)
		htable_refuse_if_indexes_in_doubt(table->serverid, table->table_name);
	if (likely(table->own_indexes == NIL))
		return NULL;
	if (mode != HTABLE_WRITE_TRANSACTION)
		htable_refuse_bypass_of_indexes(table->relid, "Only write mode \"transaction\" maintains indexes.",
										"Use that mode, or load the rows first and create the indexes afterwards.");
	set = htable_index_set_open(connection, table, table->own_indexes);
	if (!may_be_pruned)
		check_hbase_table(set);
	return set;
}

/*
 * Does the change write one of the index's columns, and NULL to no plain one?  In a computed index, a new row may also
 * have a value without any of them.
 */
static bool
may_complete_value(const HtableIndexSet *set, const HtableIndex *index, rc_bytes key, const rc_netrow *net)
{
	bool		has_value = false;

	foreach_ptr(const HtableColumn, column, index->columns)
	{
		const rc_net_cell *cell = rc_net_find_cell(net, column->family, column->qualifier);
		rc_bytes	value;

		if (cell == NULL)
			continue;
		value = cell->value;
		if (foreach_current_index(column) < index->nplain && htable_take_value_of_column(column, &value) &&
			value.data == NULL)
			return false;
		has_value = true;
	}
	return has_value || (index->computed != NULL && !htable_entry_of_row(set, index, key, NULL, net, false).has_null);
}

static void
note_change_in_index(HtableIndexSet *set, HtableMaintainedIndex *in, CommandId command, rc_bytes key,
					 const rc_netrow *net)
{
	HtableIndexEntry old = {0};
	HtableIndexEntry new = {.row_key = key};
	bool		is_known = htable_entry_after_change(set, in->index, key, net, true, &new);
	bool		replaces_row = rc_netrow_has_any_family(&net->emptied);

	/* DELETE goes on, so that duplicates can be removed. */
	if (in->index->definition->is_unique && (net->ncells > 0 || !replaces_row))
		htable_refuse_stale_index(set->table->relid, in->index->definition);
	if (!is_known && in->index->definition->is_unique && may_complete_value(set, in->index, key, net))
		htable_refuse_bypass_of_indexes(set->table->relid,
										psprintf("The upsert names only some columns of unique index \"%s\".",
												 in->index->name), "Name all of them, or use ON CONFLICT DO UPDATE.");
	if (net->nexists > 0 || net->nscopes > 0)
		old = htable_entry_before_change(set, in->index, key, net);
	if (is_known && !replaces_row && rc_bytes_equal(old.key, new.key))
		return;
	if (!is_known || new.key.len > 0)
		htable_uncommitted_entry_add(in->index, command, &new);
	htable_unique_note_change(set, in, &old, &new);
}

void
htable_indexes_note_change(HtableIndexSet *set, CommandId command, uint64 epoch, rc_bytes key, const rc_netrow *net)
{
	MemoryContext caller = MemoryContextSwitchTo(set->row_context);

	if (!set->table_is_checked)
		check_hbase_table(set);
	if (set->has_unique)
		htable_pending_note_epoch(htable_pending_find(set->table->serverid, set->table->table_name), epoch);
	htable_foreach_index(each, set)
	{
		if (htable_change_may_write_columns(each->index->columns, net, true))
			note_change_in_index(set, each, command, key, net);
	}
	MemoryContextReset(MemoryContextSwitchTo(caller));
}

void
htable_indexes_end_statement(HtableIndexSet *set, bool may_defer)
{
	const HtablePending *pending = htable_pending_find(set->table->serverid, set->table->table_name);

	if (may_defer && pending != NULL && htable_commit_locks_whole_table(pending))
		htable_unique_forget_queued(set);
	else
		htable_unique_check(set, false);
}
