/*
 * audit_index.c
 *		Tests that a secondary index has an entry for each row.
 *
 * Entries are searched as a query for the row's own values would search them.  A row that changes between the two
 * reads can count as a violation.
 */
#include "audit.h"

#include "miscadmin.h"
#include "utils/lsyscache.h"

/* Number of rows whose entries are looked up by one read of the index, as in a batch of a lookup join. */
#define BATCH_ROWS	10000

typedef struct ExpectedEntry
{
	rc_bytes	key;
	HtableRangeSet *ranges;		/* Unsalted key ranges of the index in which the row's entry must lie. */
	bool		is_found;
} ExpectedEntry;

void
htable_audit_add_indexes(HtableAudit *audit, HtableConnection *connection, Oid userid, bool all)
{
	const HtableMapping *table = audit->mapping;
	List	   *relids = NIL;
	ListCell   *lc;

	audit->connection = connection;
	if (!all && table->options->indexes == NULL)
		return;
	foreach(lc, htable_indexes_find(table, userid, &relids))
	{
		HtableIndex *index = lfirst(lc);
		HtableAssumption *assumption;

		if (!all && htable_option_key_place(table->options->indexes, index->name) < 0)
			continue;
		assumption = htable_audit_add(audit, HTABLE_ASSUME_INDEX, psprintf("index \"%s\"", index->name),
									  !OidIsValid(index->relid) ? "Rebuild the index in Apache Phoenix." :
									  "Write and commit the missing entries, "
									  "or remove the index from the option \"indexes\".");
		assumption->index = index;
		assumption->is_abandoned = htable_index_obstacle(connection, table, index) != NULL;
		for (int i = 0; i < index->entries->nkeys; i++)
			assumption->attnos = bms_add_member(assumption->attnos, index->entries->keys[i].column->attnum);
	}
}

/*
 * Returns the leading index key parts that a search by equality would use.  Returns NULL if the row needs no entry, or
 * no query would search for it.
 */
static Bitmapset *
searched_parts(const HtableMapping *table, const HtableMapping *entries, const TupleTableSlot *slot)
{
	Bitmapset  *parts = NULL;
	bool		narrows = true;

	for (int i = 0; i < entries->nkeys; i++)
	{
		const HtableColumn *column = entries->keys[i].column;

		if (slot->tts_isnull[column->attnum - 1] && table->columns[column->attnum - 1]->kind != HTABLE_COLUMN_KEY)
			return NULL;
		narrows = narrows && column->codec->key_order != HTABLE_KEY_OPAQUE &&
			column->codec->key_order != HTABLE_KEY_BOOL;
		if (narrows)
			parts = bms_add_member(parts, i);
		narrows = narrows && htable_keypart_equality_fixes(&entries->keys[i]);
	}
	return parts;
}

void
htable_audit_expect_entry(HtableAudit *audit, HtableAssumption *assumption, rc_bytes key, const TupleTableSlot *slot)
{
	const HtableMapping *table = audit->mapping;
	const HtablePending *pending = htable_pending_find(table->serverid, table->table_name);
	Bitmapset  *parts = searched_parts(table, assumption->index->entries, slot);
	MemoryContext caller;
	ExpectedEntry *expected;

	/* An uncommitted row need not have its index entry yet. */
	if (parts == NULL || (pending != NULL && htable_pending_has(pending, key, HTABLE_NEWEST)))
		return;
	caller = MemoryContextSwitchTo(audit->batch_context);
	expected = palloc(sizeof(ExpectedEntry));
	*expected = (ExpectedEntry) {
		htable_bytes_copy(key), htable_index_ranges_of_row(assumption->index, table, parts, slot)
	};
	assumption->unconfirmed = lappend(assumption->unconfirmed, expected);
	MemoryContextSwitchTo(caller);
	if (++audit->batch_size >= BATCH_ROWS)
		htable_audit_flush(audit);
}

static int
compare_expected(const ListCell *a, const ListCell *b)
{
	return htable_bytes_compare(((const ExpectedEntry *) lfirst(a))->key, ((const ExpectedEntry *) lfirst(b))->key);
}

/*
 * Marks the rows with this key whose expected ranges contain `entry`.  `rows` is sorted by key; a sample may contain a
 * row twice.
 */
static void
mark_entry_found(List *rows, rc_bytes key, rc_bytes entry)
{
	int			low = 0;

	for (int high = list_length(rows); low < high;)
	{
		int			middle = (low + high) / 2;

		if (htable_bytes_compare(((const ExpectedEntry *) list_nth(rows, middle))->key, key) < 0)
			low = middle + 1;
		else
			high = middle;
	}
	for (; low < list_length(rows); low++)
	{
		ExpectedEntry *expected = list_nth(rows, low);

		if (!rc_bytes_equal(expected->key, key))
			break;
		expected->is_found |= htable_ranges_contain(expected->ranges, entry);
	}
}

static void
confirm_entries(const HtableAudit *audit, HtableAssumption *assumption, HtableFetch *fetch)
{
	MemoryContext caller = CurrentMemoryContext;
	MemoryContext scratch = AllocSetContextCreate(caller, "htable_fdw audited entry", ALLOCSET_DEFAULT_SIZES);
	const rc_row *entry;
	StringInfoData key;
	rc_error	err;

	initStringInfo(&key);
	while (htable_host_next_row(fetch->scanner, &entry, &err) == RC_OK)
	{
		CHECK_FOR_INTERRUPTS();
		if (entry == NULL)
			return;
		MemoryContextSwitchTo(scratch);
		if (htable_index_row_key(assumption->index, audit->mapping, entry->key, &key))
			mark_entry_found(assumption->unconfirmed, (rc_bytes) {(const uint8_t *) key.data, key.len},
							 htable_salt_skip(assumption->index->entries, entry->key));
		MemoryContextSwitchTo(caller);
		MemoryContextReset(scratch);
	}
	if (!htable_index_is_unreadable(err.status))
		htable_raise(audit->connection, fetch->table_name, &err);
	assumption->is_abandoned = true;
}

static void
read_entries(const HtableAudit *audit, HtableAssumption *assumption, const HtableRangeSet *ranges)
{
	const HtableMapping *entries = assumption->index->entries;
	rc_scanner_stats ignored = {0};
	HtableFetch fetch = {audit->connection, entries->table_name, &ignored};
	rc_read		read = {
		.table = htable_text_bytes(entries->table_name),.ranges = htable_fetch_ranges(ranges),
		.nranges = ranges->nranges,.time_to = PG_INT64_MAX,.max_versions = 1,.filter_ranges = true,
		.whole = true,.any_order = true,.small_rows = true,.scan_window = audit->mapping->options->scan_window,
		.scan_concurrency = audit->mapping->options->scan_concurrency
	};

	htable_columnset_families(&read, entries);
	read.filter = htable_fetch_key_filter(audit->connection);
	htable_fetch_open(&fetch, &read);
	PG_TRY();
	{
		confirm_entries(audit, assumption, &fetch);
	}
	PG_FINALLY();
	{
		htable_fetch_close(&fetch, true);
	}
	PG_END_TRY();
}

static void
look_up_entries(HtableAudit *audit, HtableAssumption *assumption)
{
	List	   *sets = NIL;
	const HtableRangeSet *ranges;
	ListCell   *lc;

	list_sort(assumption->unconfirmed, compare_expected);
	foreach(lc, assumption->unconfirmed)
		sets = lappend(sets, ((ExpectedEntry *) lfirst(lc))->ranges);
	ranges = htable_salt_ranges(assumption->index->entries, htable_ranges_union(sets));
	if (ranges->nranges > 0)
		read_entries(audit, assumption, ranges);
	foreach(lc, assumption->unconfirmed)
	{
		const ExpectedEntry *expected = lfirst(lc);

		if (!expected->is_found && !assumption->is_abandoned)
			htable_audit_note_violation(audit, assumption, expected->key);
	}
	assumption->unconfirmed = NIL;
}

void
htable_audit_flush(HtableAudit *audit)
{
	MemoryContext caller = MemoryContextSwitchTo(audit->batch_context);
	ListCell   *lc;

	foreach(lc, audit->assumptions)
	{
		if (((HtableAssumption *) lfirst(lc))->unconfirmed != NIL)
			look_up_entries(audit, lfirst(lc));
	}
	MemoryContextSwitchTo(caller);
	MemoryContextReset(audit->batch_context);
	audit->batch_size = 0;
}
