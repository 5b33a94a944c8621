/*
 * interrupted_batches.c
 *		Settles a batch whose COMMIT has written to HBase, but not committed, by its entry in the journal.
 *
 * A row whose write may still be on its way must not meet the statement again.  It gets the journal's change instead,
 * under the same conditions, so that only one of the two writes can succeed.
 *
 * A run always works on its first batch, so that is the one to which an entry belongs.  The entry is removed after
 * the settlement has committed.  If a crash comes in between, its settled keys are in no batch any more.
 */
#include "batches.h"
#include "fdw/write/journal/journal.h"

#include "miscadmin.h"
#include "utils/memutils.h"

typedef enum KeyFate
{
	KEY_IS_LEFT,				/* Also the fate of a key that the entry lacks. */
	KEY_IS_DONE,
	KEY_IS_UNKNOWN,
	NUM_KEY_FATES
} KeyFate;

List *
htable_journal_entries_of_run(const HtableRun *run)
{
	MemoryContext context = AllocSetContextCreate(CurrentMemoryContext, "htable_fdw journal entry",
												  ALLOCSET_DEFAULT_SIZES);
	List	   *found = NIL;
	int64	   *ids;
	int			n = htable_journal_list_incomplete(ERROR, &ids);

	for (int i = 0; i < n; i++)
	{
		MemoryContext caller = MemoryContextSwitchTo(context);
		const HtableIncompleteCommit *kept = htable_journal_read_entry(ids[i], false);

		MemoryContextSwitchTo(caller);
		if (kept != NULL && kept->entry.run == (uint64) run->id && kept->entry.database == MyDatabaseId)
			found = lappend(found, &ids[i]);
		MemoryContextReset(context);
	}
	MemoryContextDelete(context);
	return found;
}

void
htable_remove_entries_of_run(const HtableRun *run)
{
	foreach_ptr(int64, entry_id, htable_journal_entries_of_run(run))
	{
		const HtableIncompleteCommit *kept = htable_journal_read_entry(*entry_id, true);

		if (kept != NULL)
			htable_journal_remove(kept);
	}
}

static bool
writes_table(const HtableJournalRow *row, const char *table_name)
{
	return rc_bytes_equal(row->item.table, htable_text_bytes(table_name));
}

static bool
writes_anything(const HtableJournalRow *row)
{
	return htable_journal_item_is_key_range(&row->item) || rc_netrow_has_writes(&row->recorded);
}

/* An exclusive table has an entry only if its triggers, whose local changes are lost, may have written shared ones. */
static bool
needs_operator(const List *rows, const HtableBatchTarget *target)
{
	const char *table_name = htable_hbase_table_of(target->relid);

	foreach_ptr(const HtableJournalRow, row, rows)
	{
		if (writes_anything(row) && !writes_table(row, table_name))
			return true;
	}
	return target->is_exclusive;
}

/* A row that has been tried again is doubtful unless it is written now. */
static KeyFate
fate_of_item(const HtableJournalRow *row)
{
	if (*row->progress == RC_JOURNAL_WRITTEN)
		return KEY_IS_DONE;
	if (htable_journal_item_is_key_range(&row->item))
		return *row->progress == RC_JOURNAL_UNKNOWN ? KEY_IS_UNKNOWN : KEY_IS_LEFT;
	return htable_journal_row_is_doubtful(row) ? KEY_IS_UNKNOWN : KEY_IS_LEFT;
}

static void
set_fate_of_keys(KeyFate *fates, const HtableBatch *batch, const rc_journal_item *item, KeyFate fate)
{
	rc_bytes	last = htable_journal_item_is_key_range(item) ? item->last_key : item->key;
	int			i = htable_count_elements_below_key(batch->keys, batch->nkeys, sizeof(rc_bytes), 0, item->key, false);

	for (; i < batch->nkeys && htable_bytes_compare(batch->keys[i], last) <= 0; i++)
		fates[i] = fate;
}

void
htable_settle_entry(HtableRun *run, const HtableBatchTarget *target, int64 id)
{
	HtableIncompleteCommit *kept = htable_journal_read_entry(id, false);
	const char *table_name = htable_hbase_table_of(target->relid);
	List	   *rows = htable_journal_parse_rows(kept);
	bool		is_for_operator = needs_operator(rows, target);
	List	   *keys[NUM_KEY_FATES] = {NIL};
	HtableBatch batch;
	KeyFate    *fates;

	htable_count_rows_of_run(run, 0, 0);
	if ((batch = htable_first_batch(run, 0, false)).nkeys == 0)
		return;
	if (!is_for_operator)
		rows = htable_journal_finish_entry(&kept, htable_journal_write_doubtful_rows, true);
	fates = palloc0_array(KeyFate, batch.nkeys);
	foreach_ptr(const HtableJournalRow, row, rows)
	{
		if (writes_anything(row) && writes_table(row, table_name))
			set_fate_of_keys(fates, &batch, &row->item, is_for_operator ? KEY_IS_UNKNOWN : fate_of_item(row));
	}
	for (int i = 0; i < batch.nkeys; i++)
		keys[fates[i]] = lappend(keys[fates[i]], DatumGetPointer(htable_bytes_datum(batch.keys[i])));
	if (list_length(keys[KEY_IS_LEFT]) == batch.nkeys)
		return;
	htable_delete_batch(run, &batch);
	htable_add_batch(run, keys[KEY_IS_LEFT], false);
	htable_add_batch(run, keys[KEY_IS_UNKNOWN], true);
	htable_count_rows_of_run(run, list_length(keys[KEY_IS_DONE]), list_length(keys[KEY_IS_LEFT]) - batch.nkeys);
}

bool
htable_remove_entry_of_run(const HtableBatchTarget *target, int64 id)
{
	const HtableIncompleteCommit *kept = htable_journal_read_entry(id, true);

	if (kept == NULL)
		return true;
	if (needs_operator(htable_journal_parse_rows(kept), target))
		return false;
	htable_journal_remove(kept);
	return true;
}
