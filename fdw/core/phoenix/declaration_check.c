/*
 * declaration_check.c
 * Rejects reads and writes of a foreign table whose declaration does not match Phoenix's current definition.
 *
 * Before an error is raised the definition is read again, since the declaration may be newer than the cached one.
 */
#include "definition.h"

#include "utils/memutils.h"

/* Returns the reason why Phoenix would misread rows written by this extension, or NULL if writing is safe. */
static const char *
why_not_writable(const HtablePhoenixTable *table, const HtableMapping *mapping)
{
	if (table->broken != NULL)
		return psprintf("Its description in Phoenix's catalog is broken: %s.", table->broken);
	if (table->transforming)
		return "Apache Phoenix is copying it into another table.";
	/* Phoenix's clients send the condition with each write (IndexRegionObserver.updateMutationsForConditionalTTL). */
	if (table->ttl != NULL && htable_phoenix_ttl(table) == HTABLE_PHOENIX_TTL_OTHER)
		return "Its TTL is a condition, and a write could revive the cells of an expired row.";
	foreach_ptr(const HtablePhoenixColumn, column, table->columns)
	{
		if (column->row_timestamp && mapping->timestamp == NULL)
			return psprintf("Apache Phoenix gives the cells of a row the time in column \"%s\".", column->name);
	}
	return NULL;
}

/*
 * Returns how the declaration contradicts Phoenix's definition, or NULL.  Matching declarations are cached by their
 * hash, since a join may begin a scan for each row.
 */
static const char *
find_declaration_mismatch(HtableConnection *connection, HtablePhoenixCacheEntry *entry,
						  const HtableMapping *mapping, bool writes)
{
	uint64		hash = htable_phoenix_hash_declaration(mapping) + writes;
	const char *difference;
	MemoryContext caller;

	foreach_ptr(uint64, fitting_hash, entry->fitting)
		if (*fitting_hash == hash)
			return NULL;
	difference = htable_phoenix_describe_mismatch(htable_catalogue_attach(connection, entry->in_namespace, 0, NULL),
												  entry->definition, mapping, writes);
	if (difference != NULL)
		return difference;
	caller = MemoryContextSwitchTo(htable_session_context(connection));
	entry->fitting = lappend(entry->fitting, memcpy(palloc(sizeof(hash)), &hash, sizeof(hash)));
	MemoryContextSwitchTo(caller);
	return NULL;
}

typedef struct DeclarationCheck
{
	const char *difference;		/* How the declaration contradicts Phoenix's definition, or NULL. */
	const char *why_not_writable;	/* Why the table cannot be written; set only if `difference` is NULL. */
	const char *hint;			/* Error hint; NULL for the default, which advises a new import. */
} DeclarationCheck;

static DeclarationCheck
compare_declaration_with_phoenix(HtableConnection *connection, HtablePhoenixCacheEntry *entry,
								 const HtableMapping *mapping, bool writes, int64 time_to)
{
	const HtablePhoenixTable *table = entry->definition != NULL ? entry->definition->table : NULL;
	DeclarationCheck result = {0};

	if (entry->failure.status != RC_OK)
		return result;
	if (table == NULL)
	{
		if (entry->moved_to != NULL)
			result.difference = psprintf("Phoenix now stores the table in HBase table \"%s\".", entry->moved_to);
	}
	else if (table->transactional && (writes || mapping->options->shape == HTABLE_SHAPE_ROW))
	{
		result.difference = "The table is transactional, so only Phoenix knows which rows are committed.";
		result.hint = "Use the table through Apache Phoenix.";
	}
	else
	{
		if (table->broken == NULL && time_to > table->changed)
			result.difference = find_declaration_mismatch(connection, entry, mapping, writes);
		if (writes && result.difference == NULL)
			result.why_not_writable = why_not_writable(table, mapping);
	}
	return result;
}

/* Returns the table's cache entry, or raises an error if the declaration does not match even a fresh definition. */
static HtablePhoenixCacheEntry *
require_matching_declaration(HtableConnection *connection, const HtableMapping *mapping, bool writes, int64 time_to)
{
	const char *table_name = mapping->table_name;
	bool		has_marker = htable_row_marker_is_phoenix_cell(mapping);
	HtablePhoenixCacheEntry *entry = htable_phoenix_get_cache_entry(connection, table_name, has_marker, writes);
	DeclarationCheck result = compare_declaration_with_phoenix(connection, entry, mapping, writes, time_to);

	if (result.difference == NULL && result.why_not_writable == NULL)
		return entry;
	htable_phoenix_forget(connection, table_name);
	entry = htable_phoenix_get_cache_entry(connection, table_name, has_marker, true);
	result = compare_declaration_with_phoenix(connection, entry, mapping, writes, time_to);
	if (result.difference != NULL)
		ereport(ERROR,
				(errcode(ERRCODE_OBJECT_NOT_IN_PREREQUISITE_STATE),
				 errmsg("foreign table \"%s\" does not match Apache Phoenix's definition of \"%s\"",
						mapping->relname, mapping->table_name),
				 errdetail_internal("%s", result.difference),
				 result.hint != NULL ? errhint("%s", result.hint) :
				 errhint("Drop the foreign table and import it again, or correct it with ALTER FOREIGN TABLE.")));
	if (result.why_not_writable != NULL)
		ereport(ERROR,
				(errcode(ERRCODE_FEATURE_NOT_SUPPORTED),
				 errmsg("cannot change Apache Phoenix's table \"%s\"", htable_host_text(mapping->table_name)),
				 errdetail_internal("%s", result.why_not_writable)));
	return entry;
}

/* Warns if a write could not be checked against Phoenix's catalog or TTL.  Each warning is given once per session. */
static void
warn_of_unchecked_write(const HtablePhoenixCacheEntry *entry, const HtableMapping *mapping)
{
	static bool warned_of_catalog = false;
	static bool warned_of_ttl = false;
	const HtablePhoenixDefinition *definition = entry->definition;
	bool		lacks_hbase_ttl = definition != NULL && definition->hbase_ttl < 0;

	if (entry->failure.status == RC_ACCESS_DENIED && !warned_of_catalog)
	{
		warned_of_catalog = true;
		ereport(WARNING,
				(errmsg("cannot check foreign table \"%s\" against Apache Phoenix's catalog", mapping->relname),
				 errdetail("If Phoenix has indexes on the table, they miss these changes."),
				 errhint("Grant the HBase user read permission on \"%s\".",
						 htable_catalogue_name(entry->in_namespace))));
	}
	if (lacks_hbase_ttl && mapping->row_ttl > 0 && !warned_of_ttl &&
		htable_phoenix_ttl(definition->table) == HTABLE_PHOENIX_TTL_IN_HBASE)
	{
		warned_of_ttl = true;
		ereport(WARNING,
				(errmsg("cannot check the option \"row_ttl\" of foreign table \"%s\"", mapping->relname),
				 errdetail("The table descriptor cannot be read. "
						   "If Phoenix has a longer TTL, INSERT can overwrite living rows."),
				 errhint("The HBase user needs the permission ADMIN or CREATE on the table.")));
	}
}

const HtablePhoenixDefinition *
htable_phoenix_check_declaration(HtableConnection *connection, const HtableMapping *mapping, bool writes)
{
	const HtablePhoenixCacheEntry *entry;
	int64		time_to = PG_INT64_MAX;

	if (!htable_may_be_phoenix_table(mapping))
		return NULL;
	if (!writes && mapping->as_of_option >= 0)
		time_to = mapping->as_of_option;
	entry = require_matching_declaration(connection, mapping, writes, time_to);
	if (writes && entry->failure.status == RC_TABLE_DISABLED)
		htable_raise(connection, htable_catalogue_name(entry->in_namespace), &entry->failure);
	if (writes)
		warn_of_unchecked_write(entry, mapping);
	return entry->failure.status == RC_OK ? entry->definition : NULL;
}

void
htable_check_phoenix_table_for_read(HtableConnection *connection, const HtableMapping *mapping, int64 time_to)
{
	if (htable_may_be_phoenix_table(mapping))
		require_matching_declaration(connection, mapping, false, time_to);
}
