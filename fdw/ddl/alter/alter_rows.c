/*
 * alter_rows.c
 *		Reads all rows of a foreign table for a migration.
 *
 * The scan has no plan, because the planner trusts the constraints that are to be verified.
 * It sees the rows that a query of this transaction would see, including the changes that
 * wait for COMMIT.  The setting htable_fdw.as_of and the option full_scan apply to queries
 * only.  An HBase table that does not exist yet has no rows.
 */
#include "alter.h"

#include "catalog/pg_type.h"

/* State of one scan by htable_migrate_any_row_matches. */
typedef struct RowSearchState
{
	Relation	rel;
	const HtableRowSearch *search;
	HtableUnplanned *table;
	TupleTableSlot *slot;
	HtableDecoder *earlier_decoder;	/* NULL unless the search has an earlier mapping. */
	TupleTableSlot *earlier_slot;
	HtablePending *pending;		/* The transaction's uncommitted changes of the table; NULL if there are none. */
	bool		found;			/* A matching row has been found. */
} RowSearchState;

/* ---- the connection ---- */

/* An administrator without a user mapping borrows that of the table's owner, as ANALYZE does. */
Oid
htable_migrate_role_for_reading(Relation rel, Oid serverid)
{
	Oid			owner = rel->rd_rel->relowner;

	if (!htable_has_user_mapping(serverid, GetUserId()) && htable_has_user_mapping(serverid, owner))
		return owner;
	return GetUserId();
}

/* ---- one row ---- */

/* Decodes the next SQL row of the current HBase row into the slot.  Returns the slot, or NULL if no row is left. */
static TupleTableSlot *
decode_next_sql_row(const RowSearchState *reader, HtableDecoder *decoder, TupleTableSlot *slot)
{
	if (decoder == NULL || !htable_decoder_next(decoder, slot))
		return NULL;
	slot->tts_tableOid = RelationGetRelid(reader->rel);
	return slot;
}

static bool
row_matches_search(const RowSearchState *reader, const rc_row *row)
{
	const HtableRowSearch *search = reader->search;
	MemoryContext caller = MemoryContextSwitchTo(reader->table->row_context);
	bool		found = false;

	CHECK_FOR_INTERRUPTS();
	htable_decoder_load(reader->table->decoder, row);
	if (reader->earlier_decoder != NULL)
		htable_decoder_load(reader->earlier_decoder, row);
	do
	{
		TupleTableSlot *slot = decode_next_sql_row(reader, reader->table->decoder, reader->slot);
		TupleTableSlot *earlier = decode_next_sql_row(reader, reader->earlier_decoder, reader->earlier_slot);

		if (slot == NULL && earlier == NULL)
			break;
		if (search->audit != NULL)
		{
			htable_audit_row(search->audit, row, slot, NULL);
			found = search->audit->has_failed;
		}
		else
			found = search->matches == NULL || search->matches(search->arg, slot, earlier);
	} while (!found);
	MemoryContextSwitchTo(caller);
	MemoryContextReset(reader->table->row_context);
	return found;
}

/* ---- all rows ---- */

/* Returns the first row, or NULL if there is none or the HBase table does not exist. */
static const rc_row *
first_row_if_table_exists(HtableUnplanned *table)
{
	MemoryContext caller = CurrentMemoryContext;
	const rc_row *volatile row = NULL;

	PG_TRY();
	{
		htable_unplanned_open_scanner(table);
		row = htable_fetch_next(&table->fetch);
	}
	PG_CATCH();
	{
		MemoryContextSwitchTo(caller);
		if (geterrcode() != ERRCODE_FDW_TABLE_NOT_FOUND)
			PG_RE_THROW();
		FlushErrorState();
	}
	PG_END_TRY();
	return row;
}

/* Is it enough to read the wanted cells, and the first cell as proof that the row exists? */
static bool
can_skip_undecoded_cells(const HtableDecoder *decoder)
{
	const HtableMapping *mapping = decoder->mapping;

	if (mapping->options->shape != HTABLE_SHAPE_ROW || !mapping->options->can->filters)
		return false;
	return mapping->row_ttl == 0 && decoder->nmaps == 0 && !decoder->want_timestamp;
}

/* Does a row in HBase match?  Skips the rows that this transaction has changed. */
static bool
any_unchanged_row_matches(RowSearchState *reader)
{
	HtableUnplanned *table = reader->table;

	table->read.any_order = true;
	if (reader->search->audit == NULL && can_skip_undecoded_cells(table->decoder))
		htable_columnset_fill(&table->read, table->mapping, HTABLE_MARKER_FILTER, table->decoder->attnos, 0, NULL,
							  htable_session_host(table->connection));
	for (const rc_row *row = first_row_if_table_exists(table); row != NULL; row = htable_fetch_next(&table->fetch))
	{
		bool		is_changed = reader->pending != NULL &&
			htable_pending_has(reader->pending, row->key, HTABLE_NEWEST);

		if (!is_changed && row_matches_search(reader, row))
			return true;
	}
	return false;
}

/* Callback for htable_changed_walk: tests a row that this transaction has changed, and stops at a match. */
static bool
test_uncommitted_row(void *arg, const rc_row *row)
{
	RowSearchState *reader = arg;

	reader->found = row_matches_search(reader, row);
	return !reader->found;
}

/* Makes a decoder for these columns.  Unlike htable_unplanned_decoder, ignores the setting htable_fdw.as_of. */
static HtableDecoder *
make_decoder_ignoring_as_of(HtableMapping *mapping, List *attnos)
{
	HtableDecoder *decoder = htable_decoder_make(mapping, attnos, NIL);

	decoder->as_of = htable_asof_with_setting(mapping, -1);
	return decoder;
}

static void
row_search_errcontext_callback(void *relname)
{
	errcontext("verifying the rows of foreign table \"%s\"", (const char *) relname);
}

/*
 * The checks against Phoenix's catalog and of the retention for as_of are left to queries, because ALTER TABLE is how a
 * user corrects a declaration that differs from that catalog, and how the option as_of is set.
 */
bool
htable_migrate_any_row_matches(Relation rel, const HtableRowSearch *search)
{
	HtableMapping *mapping = search->mapping;
	ErrorContextCallback callback = {error_context_stack, row_search_errcontext_callback, mapping->relname};
	MemoryContext caller = CurrentMemoryContext;
	MemoryContext context = AllocSetContextCreate(caller, "htable_fdw verification", ALLOCSET_DEFAULT_SIZES);
	RowSearchState reader = {.rel = rel,.search = search};

	MemoryContextSwitchTo(context);
	error_context_stack = &callback;
	reader.table = htable_unplanned_open(make_decoder_ignoring_as_of(mapping, search->attnos),
										 htable_migrate_role_for_reading(rel, mapping->serverid), "verify the rows of",
										 HTABLE_SKIP_PHOENIX_CHECK | HTABLE_SKIP_RETENTION_CHECK);
	if (search->earlier != NULL)
		reader.earlier_decoder = make_decoder_ignoring_as_of(search->earlier, search->attnos);
	reader.slot = MakeSingleTupleTableSlot(RelationGetDescr(rel), &TTSOpsVirtual);
	reader.earlier_slot = MakeSingleTupleTableSlot(RelationGetDescr(rel), &TTSOpsVirtual);
	if (mapping->as_of_option < 0 && !mapping->options->raw)
		reader.pending = htable_pending_find(mapping->serverid, mapping->table_name);
	reader.found = any_unchanged_row_matches(&reader);
	if (!reader.found && reader.pending != NULL)
		htable_changed_walk(reader.table, reader.pending, 1, test_uncommitted_row, &reader);
	error_context_stack = callback.previous;
	ExecDropSingleTupleTableSlot(reader.slot);
	ExecDropSingleTupleTableSlot(reader.earlier_slot);
	MemoryContextSwitchTo(caller);
	MemoryContextDelete(context);
	/* Old versions of local rows need not satisfy new constraints either. */
	if (!reader.found && search->audit == NULL && !search->tests_constraints)
		htable_outdate_images(mapping);
	return reader.found;
}

/* ---- common searches ---- */

static HtableColumnType *
column_types_after_alter(const HtableMigration *migration)
{
	int			natts = RelationGetNumberOfAttributes(migration->rel);
	HtableColumnType *types = palloc(sizeof(HtableColumnType) * Max(natts, 1));

	for (int i = 0; i < natts; i++)
	{
		Form_pg_attribute att = htable_migration_attribute(migration, i + 1);

		types[i] = (HtableColumnType) {att->atttypid, att->atttypmod, att->attnotnull && migration->before[i].not_null};
	}
	return types;
}

HtableMapping *
htable_migration_mapping(const HtableMigration *migration)
{
	Oid			relid = RelationGetRelid(migration->rel);
	HtableMapping *mapping = htable_mapping_try_as(relid, column_types_after_alter(migration));

	return mapping != NULL ? mapping : htable_mapping_read(relid);
}

bool
htable_migration_has_rows(const HtableMigration *migration)
{
	HtableRowSearch search = {.mapping = htable_migration_mapping(migration)};

	return htable_migrate_any_row_matches(migration->rel, &search);
}

typedef struct CellPresenceSearch
{
	AttrNumber	attnum;
	bool		present;
} CellPresenceSearch;

static bool
cell_presence_matches(void *arg, TupleTableSlot *slot, TupleTableSlot *earlier)
{
	const CellPresenceSearch *wanted = arg;

	return slot->tts_isnull[wanted->attnum - 1] != wanted->present;
}

/* Does some row have (`present`) or lack the column's cell?  Reads raw bytes, so an undecodable cell counts too. */
static bool
any_row_has_or_lacks_cell(const HtableMigration *migration, AttrNumber attnum, bool present)
{
	HtableColumnOptions raw = {.encoding = HTABLE_ENCODING_BINARY};
	CellPresenceSearch wanted = {attnum, present};
	HtableRowSearch search = {
		htable_migration_mapping(migration), NULL, list_make1_int(attnum), cell_presence_matches, &wanted
	};
	HtableColumn *column = htable_mapping_column(search.mapping, attnum);

	column->codec = htable_codec_make(&raw, BYTEAOID, -1, column->name);
	column->missing.data = NULL;
	return htable_migrate_any_row_matches(migration->rel, &search);
}

bool
htable_migration_any_row_lacks_cell(const HtableMigration *migration, AttrNumber attnum)
{
	return any_row_has_or_lacks_cell(migration, attnum, false);
}

bool
htable_migration_any_row_has_cell(const HtableMigration *migration, AttrNumber attnum)
{
	return any_row_has_or_lacks_cell(migration, attnum, true);
}
