/*
 * index_catch_up.c
 * Adds newly written rows to a Phoenix index that was created while they were being written.
 *
 * Phoenix builds an index from the cells that are older than the start of the build.  Its second pass, five seconds
 * later, has the same bound.  So checking the catalog before a write is not enough, but checking it afterwards is: an
 * index that the catalog still lacks will be built from the written cells.  For an index that has appeared meanwhile,
 * the region server is asked to replay the history of the rows.  The replay keeps their timestamps, so it commutes with
 * the build and with other writers.
 *
 * Upstream: MetaDataClient.buildIndex, IndexRebuildRegionScanner.
 */
#include "index_writes.h"

#include "definition.h"
#include "miscadmin.h"
#include "utils/memutils.h"

/*
 * Maximum number of key ranges that track the written rows, in case a new index must be rebuilt for them; further keys
 * widen the nearest preceding range.  Each range takes a scanner, for which Phoenix opens a connection.
 */
#define MAX_WRITTEN_KEY_RANGES		100

/* ---- the rows ---- */

/* Returns how many of the sorted ranges begin at or before the key. */
static int
count_ranges_starting_by_key(const List *ranges, rc_bytes key)
{
	int			low = 0;

	for (int high = list_length(ranges); low < high;)
	{
		int			middle = (low + high) / 2;

		if (htable_bytes_compare(((rc_range *) list_nth(ranges, middle))->start, key) <= 0)
			low = middle + 1;
		else
			high = middle;
	}
	return low;
}

void
htable_index_writes_note(HtableIndexWrites *writes, rc_bytes key)
{
	int			n = count_ranges_starting_by_key(writes->unconfirmed, key);
	rc_range   *range = writes->unconfirmed != NIL ? list_nth(writes->unconfirmed, Max(n - 1, 0)) : NULL;
	MemoryContext caller;

	if (n > 0 && htable_bytes_compare(key, range->stop) <= 0)
		return;
	Assert(n < 2 || htable_bytes_compare(((rc_range *) list_nth(writes->unconfirmed, n - 2))->stop, range->start) < 0);
	if (writes->notes == NULL)
		writes->notes = AllocSetContextCreate(writes->context, "htable_fdw unconfirmed rows", ALLOCSET_SMALL_SIZES);
	caller = MemoryContextSwitchTo(writes->notes);
	if (writes->used == NIL)
		writes->used = list_make1((HtablePhoenixDefinition *) writes->definition);
	if (list_length(writes->unconfirmed) < MAX_WRITTEN_KEY_RANGES)
	{
		range = palloc(sizeof(rc_range));
		*range = (rc_range) {htable_bytes_copy(key), htable_bytes_copy(key), true, true};
		writes->unconfirmed = list_insert_nth(writes->unconfirmed, n, range);
	}
	else
	{
		rc_bytes   *end = n > 0 ? &range->stop : &range->start;

		pfree((void *) end->data);
		*end = htable_bytes_copy(key);
	}
	MemoryContextSwitchTo(caller);
}

/* ---- the catalog ---- */

static bool
catalog_entry_is_unchanged(HtableCatalogue *catalogue, const HtablePhoenixTable *known)
{
	const HtablePhoenixTable *now = known->key.len > 0 ? htable_catalogue_find(catalogue, known->key) : NULL;

	return now != NULL && now->digest == known->digest;
}

/*
 * Returns whether the definition used for the writes still matches the catalog.  CREATE INDEX adds a link to the
 * table's catalog rows, whereas ALTER INDEX ... REBUILD changes only the index's rows.
 */
static bool
definition_is_still_current(const HtableIndexWrites *writes, rc_error *failure)
{
	const HtablePhoenixCacheEntry *entry = htable_cache_find(writes->connection, HTABLE_CACHE_PHOENIX,
															 writes->table_name);
	HtableCatalogue *catalogue;

	if (entry == NULL || writes->definition == NULL)
		return false;
	catalogue = htable_catalogue_attach(writes->connection, entry->in_namespace, 0, failure);
	foreach_ptr(const HtablePhoenixIndex, index, writes->definition->indexes)
	{
		if (!index->is_maintained && !catalog_entry_is_unchanged(catalogue, index->table))
			return false;
	}
	return catalog_entry_is_unchanged(catalogue, writes->definition->table);
}

static bool
definition_maintains_index(const HtablePhoenixDefinition *definition, const HtablePhoenixIndex *wanted)
{
	if (definition == NULL)
		return false;
	foreach_ptr(const HtablePhoenixIndex, index, definition->indexes)
	{
		if (index->is_maintained && index->fingerprint == wanted->fingerprint)
			return true;
	}
	return false;
}

static bool
writes_may_have_missed_index(const List *used, const HtablePhoenixIndex *index)
{
	if (!index->is_maintained)
		return false;
	foreach_ptr(const HtablePhoenixDefinition, definition, used)
	{
		if (!definition_maintains_index(definition, index))
			return true;
	}
	return false;
}

/* ---- the replay ---- */

/*
 * Returns the scan that makes the region server rebuild index entries.  It reads the same columns as Phoenix's own
 * build, so that both produce the same entries.
 */
static rc_read
make_index_rebuild_scan(const char *table_name, const HtablePhoenixDefinition *definition,
						const HtablePhoenixIndex *index)
{
	List	   *of_index = list_concat_copy(index->key, index->covered);
	rc_column  *columns = palloc0(sizeof(rc_column) * (list_length(of_index) + 1));
	size_t		n = 1;

	columns[0] = htable_phoenix_marker_cell(definition->table);
	foreach_ptr(HtablePhoenixIndexColumn, index_column, of_index)
	{
		const HtablePhoenixColumn *column = index_column->of_table;

		if (column->family != NULL)
			columns[n++] = (rc_column) {htable_mapping_name(column->family), column->qualifier};
	}
	return (rc_read) {
		htable_text_bytes(table_name), columns, n,.time_to = INT64_MAX,
		.rebuilds_index = htable_index_rebuild_metadata(definition, index)
	};
}

/*
 * Reads a scanner to its end.  A query cancel ends it with a status in *err rather than an error, since COMMIT holds
 * off interrupts, and the user must be warned about the index in any case.
 */
static pg_noinline void
drain_scanner(HtableConnection *connection, rc_scanner *scanner, rc_error *err)
{
	const rc_row *row;
	bool		goes_on;

	do
	{
		htable_session_set_deadline(connection);
		err->status = rc_scanner_next(scanner, &row, err);
		if (err->status == RC_OK)
			goes_on = row != NULL;
		else
			goes_on = err->status == RC_INTERRUPTED && !QueryCancelPending && !ProcDiePending;
	} while (goes_on);
}

/* Adds the hint to a report of a stale index.  `index` is NULL if it is unknown. */
static int
errhint_for_stale_index(const HtablePhoenixIndex *index)
{
	if (index == NULL)
		return errhint("If CREATE INDEX has just run in Phoenix, drop that index and create it again.");
	if (index->is_cdc)
		return errhint("Make further changes to the table in Phoenix.");
	return errhint("Drop index \"%s\" in Phoenix and create it again.", index->name);
}

static bool
rebuild_index_for_key_range(const HtableIndexWrites *writes, rc_read read, rc_range range, rc_error *err)
{
	rc_scanner *scanner;

	Assert(htable_bytes_compare(range.start, range.stop) <= 0);
	read.ranges = &range;
	read.nranges = 1;
	/* Widen the range: a single key would become a Get, which the coprocessor does not see. */
	range.stop = (rc_bytes) {memcpy(palloc0(range.stop.len + 1), range.stop.data, range.stop.len), range.stop.len + 1};
	if (rc_scanner_open(htable_session_client(writes->connection), &read, &scanner, err) != RC_OK)
		return false;
	PG_TRY();
	{
		drain_scanner(writes->connection, scanner, err);
	}
	PG_FINALLY();
	{
		rc_scanner_close(scanner, true);
	}
	PG_END_TRY();
	return err->status == RC_OK;
}

/* Warns that an index may lack the written rows.  An error would mislead, since the rows stay written. */
static void
warn_of_stale_index(const HtableIndexWrites *writes, const HtablePhoenixIndex *index, const char *reason)
{
	ereport(WARNING,
			(errmsg("a new Phoenix index of HBase table \"%s\" may lack the changes just written",
					htable_host_text(writes->table_name)),
			 errdetail_internal("%s", reason),
			 errhint_for_stale_index(index)));
}

static void
rebuild_index_for_written_rows(const HtableIndexWrites *writes, const HtablePhoenixDefinition *definition,
							   const HtablePhoenixIndex *index)
{
	rc_read		read = make_index_rebuild_scan(writes->table_name, definition, index);
	rc_error	err;

	foreach_ptr(rc_range, range, writes->unconfirmed)
	{
		if (!rebuild_index_for_key_range(writes, read, *range, &err))
		{
			warn_of_stale_index(writes, index, htable_host_text(err.message));
			return;
		}
	}
}

/* Rebuilds the written rows' entries in each index that the writes may have missed, or warns if that is impossible. */
static void
catch_up_missed_indexes(const HtableIndexWrites *writes, const HtablePhoenixDefinition *definition)
{
	foreach_ptr(const HtablePhoenixIndex, index, definition->indexes)
	{
		if (!writes_may_have_missed_index(writes->used, index))
			continue;
		if (index->write_obstacle != NULL)
			warn_of_stale_index(writes, index, index->write_obstacle);
		else
			rebuild_index_for_written_rows(writes, definition, index);
	}
}

void
htable_index_writes_catch_up(HtableIndexWrites *writes, bool may_arrive_later)
{
	MemoryContext caller = MemoryContextSwitchTo(writes->notes);
	const HtablePhoenixDefinition *definition = writes->definition;
	rc_error	failure = {.status = RC_OK};

	if (!definition_is_still_current(writes, &failure))
	{
		htable_phoenix_forget(writes->connection, writes->table_name);
		writes->valid_until = htable_session_now(writes->connection);
		if (failure.status != RC_OK)
			warn_of_stale_index(writes, NULL, htable_host_text(failure.message));
		else
			definition = htable_phoenix_definition(writes->connection, writes->table_name, NULL);
	}
	if (definition != NULL)
		catch_up_missed_indexes(writes, definition);
	MemoryContextSwitchTo(caller);
	if (may_arrive_later)
		return;
	writes->used = writes->unconfirmed = NIL;
	MemoryContextReset(writes->notes);
}
