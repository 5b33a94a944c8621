/*
 * migrate_rows.c
 *		Reads all rows of a foreign table for a migration.
 *
 * The scan has no plan, because the planner trusts the constraints that are to be verified.
 * It sees the rows that a query of this transaction would see, including the changes that
 * wait for COMMIT.  The setting htable_fdw.as_of and the option full_scan apply to queries
 * only.  An HBase table that does not exist yet has no rows.
 */
#include "migrate.h"

#include "catalog/pg_type.h"

typedef struct Reader
{
	Relation	rel;
	const HtableRowSearch *search;
	HtableFetch fetch;
	HtableDecoder *decoder;
	TupleTableSlot *slot;
	HtableDecoder *earlier_decoder;	/* It is NULL unless the search has an earlier mapping. */
	TupleTableSlot *earlier_slot;
	HtablePending *pending;		/* It is NULL if no changes wait. */
	MemoryContext row_context;
	bool		found_changed;	/* A row with such changes matches. */
} Reader;

/* ---- the connection ---- */

/* An administrator without a user mapping borrows that of the table's owner, as ANALYZE does. */
Oid
htable_migrate_reading_user(Relation rel, Oid serverid)
{
	Oid			owner = rel->rd_rel->relowner;

	return !htable_has_user_mapping(serverid, GetUserId()) && htable_has_user_mapping(serverid, owner) ? owner : GetUserId();
}

HtableConnection *
htable_migrate_try_connect(Relation rel)
{
	Oid			serverid = GetForeignServerIdByRelId(RelationGetRelid(rel));
	Oid			userid = htable_migrate_reading_user(rel, serverid);

	return htable_session_can_connect(serverid, userid) ? htable_session_acquire(serverid, userid) : NULL;
}

/* ---- one row ---- */

/* Returns the slot with the next SQL row of the HBase row, or NULL. */
static TupleTableSlot *
next_slot(const Reader *reader, HtableDecoder *decoder, TupleTableSlot *slot)
{
	if (decoder == NULL || !htable_decoder_next(decoder, slot))
		return NULL;
	slot->tts_tableOid = RelationGetRelid(reader->rel);
	return slot;
}

static bool
row_matches(const Reader *reader, const rc_row *row)
{
	const HtableRowSearch *search = reader->search;
	MemoryContext caller = MemoryContextSwitchTo(reader->row_context);
	bool		found = false;

	CHECK_FOR_INTERRUPTS();
	htable_decoder_load(reader->decoder, row);
	if (reader->earlier_decoder != NULL)
		htable_decoder_load(reader->earlier_decoder, row);
	do
	{
		TupleTableSlot *slot = next_slot(reader, reader->decoder, reader->slot);
		TupleTableSlot *earlier = next_slot(reader, reader->earlier_decoder, reader->earlier_slot);

		if (slot == NULL && earlier == NULL)
			break;
		if (search->audit != NULL)
			htable_audit_row(search->audit, row, slot, NULL);
		found = search->audit != NULL ? search->audit->has_failed : search->matches == NULL || search->matches(search->arg, slot, earlier);
	} while (!found);
	MemoryContextSwitchTo(caller);
	MemoryContextReset(reader->row_context);
	return found;
}

/* ---- all rows ---- */

/* Returns the first row, or NULL if there is none or the HBase table does not exist. */
static const rc_row *
first_row(HtableFetch *fetch, const rc_read *read)
{
	MemoryContext caller = CurrentMemoryContext;
	const rc_row *volatile row = NULL;

	PG_TRY();
	{
		htable_fetch_open(fetch, read);
		row = htable_fetch_next(fetch);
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
needs_few_cells(const HtableDecoder *decoder)
{
	const HtableMapping *mapping = decoder->mapping;

	return mapping->options->shape == HTABLE_SHAPE_ROW && mapping->options->can->filters &&
		mapping->row_ttl == 0 && decoder->nmaps == 0 && !decoder->want_timestamp;
}

static bool
find_stored_row(Reader *reader)
{
	HtableDecoder *decoder = reader->decoder;
	const HtableMapping *mapping = decoder->mapping;
	const HtableRangeSet *ranges = htable_ranges_prefix(mapping->key_prefix);
	rc_read		read = {
		.ranges = htable_fetch_ranges(ranges),
		.nranges = ranges->nranges,
		.any_order = true,
		.scan_window = mapping->options->scan_window,
		.scan_concurrency = mapping->options->scan_concurrency
	};

	htable_rights_check(reader->fetch.connection, mapping, false);
	htable_unplanned_read(reader->fetch.connection, decoder, &read);
	if (reader->search->audit == NULL && needs_few_cells(decoder))
		htable_columnset_fill(&read, mapping, HTABLE_MARKER_FILTER, decoder->attnos, 0, NULL,
							  htable_session_host(reader->fetch.connection));
	for (const rc_row *row = first_row(&reader->fetch, &read); row != NULL; row = htable_fetch_next(&reader->fetch))
	{
		bool		is_changed = reader->pending != NULL && htable_pending_has(reader->pending, row->key, HTABLE_NEWEST);

		if (!is_changed && row_matches(reader, row))
			return true;
	}
	return false;
}

static bool
take_changed_row(void *arg, const rc_row *row)
{
	Reader	   *reader = arg;

	reader->found_changed = row_matches(reader, row);
	return !reader->found_changed;
}

static bool
find_changed_row(Reader *reader)
{
	htable_changed_walk(reader->fetch.connection, reader->decoder->mapping, reader->pending, 1, take_changed_row, reader, reader->fetch.total);
	return reader->found_changed;
}

/* Unlike htable_unplanned_make_of, this ignores the setting htable_fdw.as_of. */
static HtableDecoder *
make_decoder(HtableMapping *mapping, List *attnos)
{
	HtableDecoder *decoder = htable_decoder_make(mapping, attnos, NIL);

	decoder->as_of.time_to = PG_INT64_MAX;
	if (mapping->as_of_option >= 0)
		decoder->as_of = htable_asof_declared(mapping);
	else if (mapping->as_of != NULL)
		decoder->as_of.shown = htable_instant_show(mapping->as_of->typid, PG_INT64_MAX);
	return decoder;
}

static void
search_context(void *relname)
{
	errcontext("verifying the rows of foreign table \"%s\"", (const char *) relname);
}

static bool
run_search(Reader *reader)
{
	const HtableMapping *mapping = reader->search->mapping;
	HtableFetch *fetch = &reader->fetch;
	volatile bool found = false;

	fetch->connection = htable_source_methods(mapping)->connect(mapping, htable_migrate_reading_user(reader->rel, mapping->serverid));
	PG_TRY();
	{
		found = find_stored_row(reader) || (reader->pending != NULL && find_changed_row(reader));
	}
	PG_FINALLY();
	{
		htable_fetch_close(fetch, true);
		htable_session_release(fetch->connection);
	}
	PG_END_TRY();
	return found;
}

bool
htable_migrate_find_row(Relation rel, const HtableRowSearch *search)
{
	HtableMapping *mapping = search->mapping;
	ErrorContextCallback callback = {error_context_stack, search_context, mapping->relname};
	MemoryContext caller = CurrentMemoryContext;
	MemoryContext context = AllocSetContextCreate(caller, "htable_fdw verification", ALLOCSET_DEFAULT_SIZES);
	rc_scanner_stats ignored = {0};
	Reader		reader = {.rel = rel,.search = search,.fetch = {.table_name = mapping->table_name,.total = &ignored}};
	bool		found;

	MemoryContextSwitchTo(context);
	reader.row_context = AllocSetContextCreate(context, "htable_fdw verified row", ALLOCSET_DEFAULT_SIZES);
	reader.decoder = make_decoder(mapping, search->attnos);
	reader.earlier_decoder = search->earlier != NULL ? make_decoder(search->earlier, search->attnos) : NULL;
	reader.slot = MakeSingleTupleTableSlot(RelationGetDescr(rel), &TTSOpsVirtual);
	reader.earlier_slot = MakeSingleTupleTableSlot(RelationGetDescr(rel), &TTSOpsVirtual);
	htable_loads_refuse(mapping->serverid, mapping->table_name, "verify the rows of");
	if (mapping->as_of_option < 0 && !mapping->options->raw)
		reader.pending = htable_pending_find(mapping->serverid, mapping->table_name);
	error_context_stack = &callback;
	found = run_search(&reader);
	error_context_stack = callback.previous;
	ExecDropSingleTupleTableSlot(reader.slot);
	ExecDropSingleTupleTableSlot(reader.earlier_slot);
	MemoryContextSwitchTo(caller);
	MemoryContextDelete(context);
	return found;
}

/* ---- common searches ---- */

static HtableColumnType *
new_types(const HtableMigration *migration)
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
	HtableMapping *mapping = htable_mapping_try_as(relid, new_types(migration));

	return mapping != NULL ? mapping : htable_mapping_read(relid);
}

bool
htable_migration_has_rows(const HtableMigration *migration)
{
	HtableRowSearch search = {.mapping = htable_migration_mapping(migration)};

	return htable_migrate_find_row(migration->rel, &search);
}

typedef struct CellSearch
{
	AttrNumber	attnum;
	bool		present;
} CellSearch;

static bool
cell_matches(void *arg, TupleTableSlot *slot, TupleTableSlot *earlier)
{
	const CellSearch *wanted = arg;

	return slot->tts_isnull[wanted->attnum - 1] != wanted->present;
}

/* The cell is read as raw bytes, so that it counts whether or not it decodes. */
static bool
find_cell(const HtableMigration *migration, AttrNumber attnum, bool present)
{
	HtableColumnOptions raw = {.encoding = HTABLE_ENCODING_BINARY};
	CellSearch	wanted = {attnum, present};
	HtableRowSearch search = {htable_migration_mapping(migration), NULL, list_make1_int(attnum), cell_matches, &wanted};
	HtableColumn *column = search.mapping->columns[attnum - 1];

	column->codec = htable_codec_make(&raw, BYTEAOID, -1, column->name);
	column->missing.data = NULL;
	return htable_migrate_find_row(migration->rel, &search);
}

bool
htable_migration_lacks_cell(const HtableMigration *migration, AttrNumber attnum)
{
	return find_cell(migration, attnum, false);
}

bool
htable_migration_has_cell(const HtableMigration *migration, AttrNumber attnum)
{
	return find_cell(migration, attnum, true);
}
