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
#define ROWS_PER_INDEX_LOOKUP	10000

#define APPLICATION_INDEX_HINT \
	"Write and commit the missing entries, or remove the index from the option \"indexes\"."
#define PHOENIX_INDEX_HINT \
	"Stop the writers that bypass the index, then drop it in Apache Phoenix and create it again."

typedef struct ExpectedIndexEntry
{
	rc_bytes	key;
	HtableRangeSet *ranges;		/* Unsalted key ranges of the index in which the row's entry must lie. */
	bool		is_found;
} ExpectedIndexEntry;

/*
 * Returns the marker cell that Phoenix and this extension write with each indexed row, or NULL if the audit does not
 * see it.  A row without it comes from a client that knows nothing of Phoenix, and so has bypassed its indexes.
 */
static const rc_column *
find_phoenix_marker(HtableConnection *connection, const HtableMapping *table)
{
	const HtablePhoenixDefinition *definition = htable_phoenix_planner_definition(connection, table);
	rc_column  *marker;

	if (definition == NULL || definition->table->marker_family == NULL)
		return NULL;
	marker = palloc(sizeof(rc_column));
	*marker = htable_phoenix_marker_cell(definition->table);
	return htable_mapping_reads_family(table, marker->family) ? marker : NULL;
}

static const char *
hint_for_missing_entries(const HtableIndex *index)
{
	if (index->definition != NULL)
		return HTABLE_REINDEX_HINT;
	if (OidIsValid(index->relid))
		return APPLICATION_INDEX_HINT;
	return PHOENIX_INDEX_HINT;
}

void
htable_audit_add_indexes(HtableAudit *audit, HtableConnection *connection, Oid userid, bool all)
{
	const HtableMapping *table = audit->mapping;
	List	   *relids = NIL;

	audit->connection = connection;
	if (table->own_indexes != NIL && !all)
		return;
	/* The audit's own mapping tolerates bad values, which an own index does not. */
	if (table->own_indexes != NIL)
		table = htable_mapping_make(table->relid);
	foreach_ptr(HtableIndex, index, htable_indexes_find(table, userid, &relids))
	{
		bool		tests_all_rows = all || htable_option_key_place(table->options->indexes, index->name) >= 0;
		const rc_column *marker = tests_all_rows ? NULL : find_phoenix_marker(connection, table);
		HtableAssumption *assumption;

		if (!tests_all_rows && marker == NULL)
			continue;
		assumption = htable_audit_add_assumption(audit, HTABLE_ASSUME_INDEX, psprintf("index \"%s\"", index->name),
												 hint_for_missing_entries(index));
		assumption->index = index;
		assumption->marker = marker;
		assumption->is_abandoned = tests_all_rows && htable_why_index_is_unreadable(connection, table, index) != NULL;
		for (int i = 0; i < index->entries->nkeys; i++)
			assumption->attnos = bms_add_member(assumption->attnos, index->entries->keys[i].column->attnum);
		foreach_ptr(HtableColumn, column, index->columns)
			assumption->attnos = bms_add_member(assumption->attnos, column->attnum);
	}
}

/*
 * Returns the leading index key parts that a search by equality would use.  Returns NULL if the row needs no entry, or
 * no query would search for it.
 */
static Bitmapset *
index_key_parts_to_search(const HtableMapping *table, const HtableMapping *entries, const TupleTableSlot *slot)
{
	Bitmapset  *parts = NULL;
	bool		narrows = true;

	for (int i = 0; i < entries->nkeys; i++)
	{
		const HtableColumn *column = entries->keys[i].column;

		if (slot->tts_isnull[column->attnum - 1] && !entries->keys[i].has_null_flag &&
			htable_mapping_column(table, column->attnum)->kind != HTABLE_COLUMN_KEY)
			return NULL;
		narrows = narrows && htable_codec_gives_key_ranges(column->codec);
		if (narrows)
			parts = bms_add_member(parts, i);
		narrows = narrows && htable_keypart_equality_fixes(&entries->keys[i]);
	}
	return parts;
}

/* The checks of uniqueness search for the computed part, too.  No entry will do if it cannot be computed. */
static HtableRangeSet *
range_of_computed_entry(const HtableIndex *index, const HtableMapping *table, rc_bytes key, const TupleTableSlot *slot)
{
	NullableDatum values[INDEX_MAX_KEYS];
	HtableIndexEntry entry;

	for (int i = 0; i < list_length(index->columns); i++)
	{
		int			at = ((const HtableColumn *) list_nth(index->columns, i))->attnum - 1;

		values[i] = (NullableDatum) {slot->tts_values[at], slot->tts_isnull[at]};
	}
	if (!htable_own_entry_of_values(index, table, key, values, &entry, &(HtableBadValue) {0}))
		return htable_ranges_union(NIL);
	return htable_ranges_prefix(entry.key);
}

void
htable_audit_queue_index_check(HtableAudit *audit, HtableAssumption *assumption, rc_bytes key,
							   const TupleTableSlot *slot)
{
	const HtableMapping *table = audit->mapping;
	const HtablePending *pending = htable_pending_find(table->serverid, table->table_name);
	Bitmapset  *parts = index_key_parts_to_search(table, assumption->index->entries, slot);
	bool		is_computed = assumption->index->computed != NULL;
	MemoryContext caller;
	ExpectedIndexEntry *expected;

	/* An uncommitted row need not have its index entry yet. */
	if ((parts == NULL && !is_computed) || (pending != NULL && htable_pending_has(pending, key, HTABLE_NEWEST)))
		return;
	caller = MemoryContextSwitchTo(audit->batch_context);
	expected = palloc(sizeof(ExpectedIndexEntry));
	*expected = (ExpectedIndexEntry) {htable_bytes_copy(key)};
	if (is_computed)
		expected->ranges = range_of_computed_entry(assumption->index, table, key, slot);
	else
		expected->ranges = htable_index_ranges_of_row(assumption->index, table, parts, slot);
	assumption->unconfirmed = lappend(assumption->unconfirmed, expected);
	MemoryContextSwitchTo(caller);
	if (++audit->batch_size >= ROWS_PER_INDEX_LOOKUP)
		htable_audit_flush(audit);
}

static int
compare_expected_by_row_key(const ListCell *a, const ListCell *b)
{
	return htable_bytes_compare(((const ExpectedIndexEntry *) lfirst(a))->key,
								((const ExpectedIndexEntry *) lfirst(b))->key);
}

/*
 * Marks the rows with this key whose expected ranges contain `entry`.  `rows` is sorted by key; a sample may contain a
 * row twice.
 */
static void
mark_rows_having_index_entry(List *rows, rc_bytes key, rc_bytes entry)
{
	int			low = 0;

	for (int high = list_length(rows); low < high;)
	{
		int			middle = (low + high) / 2;

		if (htable_bytes_compare(((const ExpectedIndexEntry *) list_nth(rows, middle))->key, key) < 0)
			low = middle + 1;
		else
			high = middle;
	}
	for (; low < list_length(rows); low++)
	{
		ExpectedIndexEntry *expected = list_nth(rows, low);

		if (!rc_bytes_equal(expected->key, key))
			break;
		expected->is_found |= htable_ranges_contain(expected->ranges, entry);
	}
}

static void
match_index_entries_to_rows(const HtableAudit *audit, HtableAssumption *assumption, HtableFetch *fetch)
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
		if (htable_row_key_from_index_entry(assumption->index, audit->mapping, entry->key, &key))
			mark_rows_having_index_entry(assumption->unconfirmed, (rc_bytes) {(const uint8_t *) key.data, key.len},
										 htable_salt_skip(assumption->index->entries, entry->key));
		MemoryContextSwitchTo(caller);
		MemoryContextReset(scratch);
	}
	if (!htable_status_means_index_unreadable(err.status))
		htable_raise(audit->connection, fetch->table_name, &err);
	assumption->is_abandoned = true;
}

static void
scan_index_for_queued_rows(const HtableAudit *audit, HtableAssumption *assumption, const HtableRangeSet *ranges)
{
	const HtableMapping *entries = assumption->index->entries;
	HtableFetch fetch = {audit->connection, entries->table_name};
	rc_read		read = {
		.table = htable_text_bytes(entries->table_name),.ranges = htable_fetch_ranges(ranges),
		.nranges = ranges->nranges,.time_to = PG_INT64_MAX,.max_versions = 1,.filter_ranges = true,
		.whole = true,.any_order = true,.small_rows = true,.scan_window = audit->mapping->options->scan_window,
		.scan_concurrency = audit->mapping->options->scan_concurrency,.charge = htable_budget()
	};

	htable_columnset_families(&read, entries);
	read.filter = htable_fetch_key_filter(audit->connection);
	htable_fetch_open(&fetch, &read);
	PG_TRY();
	{
		match_index_entries_to_rows(audit, assumption, &fetch);
	}
	PG_FINALLY();
	{
		htable_fetch_close(&fetch, true);
	}
	PG_END_TRY();
}

static void
verify_queued_rows_are_indexed(HtableAudit *audit, HtableAssumption *assumption)
{
	List	   *sets = NIL;
	const HtableRangeSet *ranges;

	list_sort(assumption->unconfirmed, compare_expected_by_row_key);
	foreach_ptr(ExpectedIndexEntry, entry, assumption->unconfirmed)
		sets = lappend(sets, entry->ranges);
	ranges = htable_salt_ranges(assumption->index->entries, htable_ranges_union(sets));
	/* Most audits find no row without the marker, so this check has waited for one. */
	if (assumption->marker != NULL)
		assumption->is_abandoned = htable_why_index_is_unreadable(audit->connection, audit->mapping,
																  assumption->index) != NULL;
	if (ranges->nranges > 0 && !assumption->is_abandoned)
		scan_index_for_queued_rows(audit, assumption, ranges);
	foreach_ptr(const ExpectedIndexEntry, expected, assumption->unconfirmed)
	{
		if (!expected->is_found && !assumption->is_abandoned)
			htable_audit_note_violation(audit, assumption, expected->key);
	}
	assumption->unconfirmed = NIL;
}

void
htable_audit_flush(HtableAudit *audit)
{
	MemoryContext caller = MemoryContextSwitchTo(audit->batch_context);

	foreach_ptr(HtableAssumption, assumption, audit->assumptions)
	{
		if (assumption->unconfirmed != NIL)
			verify_queued_rows_are_indexed(audit, assumption);
	}
	MemoryContextSwitchTo(caller);
	MemoryContextReset(audit->batch_context);
	audit->batch_size = 0;
}
