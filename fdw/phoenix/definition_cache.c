/*
 * definition_cache.c
 *		Caches, for each connection, the definition of an HBase table in Phoenix's catalog.
 *
 * Neither the table descriptor nor the table's header row changes with CREATE INDEX, so a refresh reads the rows of
 * the table, its views and their indexes again.  A failed refresh leaves the entry expired.
 */
#include "definition.h"

#include "common/hashfn.h"
#include "utils/memutils.h"
#include "utils/plancache.h"

/*
 * Lifetime of a cached Phoenix table definition.  Rows written meanwhile are added afterwards to any index that the
 * cached definition lacked (index_catch_up.c).
 */
#define DEFINITION_CACHE_TTL_MS 1000

/* Lifetime of the finding that Phoenix's catalog does not exist.  Phoenix takes longer than this to create it. */
#define MISSING_CATALOG_CACHE_TTL_MS 5000

/* Timeout for getting the table descriptor from the HBase master; short, since reads and writes need no master. */
#define MASTER_DESCRIBE_TIMEOUT_MS 2000

/* Time for which the master is not asked again after a failure. */
#define MASTER_BACKOFF_MS 30000

/* Time for which the planner waits for Phoenix's catalog. */
#define PLANNER_CATALOG_TIMEOUT_MS 2000

/* Time for which the planner does not read Phoenix's catalog again after a failure. */
#define PLANNER_CATALOG_BACKOFF_MS 10000

/* Prefix of the class names of Phoenix's coprocessors. */
#define PHOENIX_PACKAGE		"org.apache.phoenix."

/* Phoenix's old index coprocessor, as a table descriptor names it. */
#define OLD_INDEXER_COPROCESSOR "org.apache.phoenix.hbase.index.Indexer|"

/* The result of reading one table's definition from Phoenix's catalog. */
typedef struct CatalogReadResult
{
	HtableCatalogue *catalogue;
	HtablePhoenixDefinition *definition;
	char	   *moved_to;
	uint64		digest;			/* Hash of the definition, to detect changes. */
	bool		has_unusable_index;	/* An index is missing, or cannot be maintained. */
} CatalogReadResult;

/* ---- reading ---- */

static bool
has_coprocessor(const rc_table_desc *desc, const char *name)
{
	for (const rc_attribute *attribute = desc->attributes; attribute < desc->attributes + desc->nattributes;
		 attribute++)
		if (attribute->value.len > 0 &&
			strstr(pnstrdup((const char *) attribute->value.data, attribute->value.len), name) != NULL)
			return true;
	return false;
}

/* Does the master confirm that the table has no Phoenix coprocessor?  Then it is usable without Phoenix's catalog. */
static bool
has_no_phoenix_coprocessor(HtableConnection *connection, const HtablePhoenixCacheEntry *entry)
{
	rc_error	err;
	rc_table_desc *desc = entry->definition == NULL ?
		htable_master_try_families(connection, entry->table_name, 0, &err) : NULL;
	bool		is_plain = desc != NULL && !has_coprocessor(desc, PHOENIX_PACKAGE);

	rc_table_desc_free(desc);
	return is_plain;
}

/* Sets hbase_ttl and has_old_indexer from the table descriptor; keeps the cached values if the master is silent. */
static void
read_hbase_table_descriptor(HtableConnection *connection, HtablePhoenixCacheEntry *entry,
							HtablePhoenixDefinition *definition)
{
	rc_table_desc *desc;
	rc_error	err;

	definition->hbase_ttl = entry->definition != NULL ? entry->definition->hbase_ttl : -1;
	definition->has_old_indexer = entry->definition != NULL && entry->definition->has_old_indexer;
	if (htable_session_now(connection) < entry->ask_master_at)
		return;
	desc = htable_master_try_families(connection, entry->table_name, MASTER_DESCRIBE_TIMEOUT_MS, &err);
	htable_session_set_deadline(connection);
	if (desc == NULL)
	{
		entry->ask_master_at = htable_session_now(connection) + MASTER_BACKOFF_MS;
		return;
	}
	definition->hbase_ttl = desc->nfamilies == 0 || desc->families[0].ttl == RC_TTL_FOREVER ? 0 : desc->families[0].ttl;
	definition->has_old_indexer = has_coprocessor(desc, OLD_INDEXER_COPROCESSOR);
	rc_table_desc_free(desc);
}

static void
read_indexes_from_catalog(CatalogReadResult *reading, const HtablePhoenixTable *parent)
{
	ListCell   *key;
	ListCell   *name;

	/* A view's own indexes come first in parent->indexes, so they line up with index_keys. */
	forboth(key, parent->index_keys, name, parent->indexes)
	{
		HtablePhoenixTable *own = htable_catalogue_find(reading->catalogue, *(rc_bytes *) lfirst(key));
		HtablePhoenixIndex *index;

		if (own == NULL)
		{
			own = palloc(sizeof(HtablePhoenixTable));
			*own = (HtablePhoenixTable) {
				.schema = parent->schema,.name = lfirst(name),.broken = "its own row is missing"
			};
		}
		htable_catalogue_resolve(reading->catalogue, own);
		index = htable_phoenix_describe_index(reading->definition, parent, own);
		reading->definition->indexes = lappend(reading->definition->indexes, index);
		reading->digest = hash_combine64(reading->digest, own->digest);
		reading->has_unusable_index |= index->write_obstacle != NULL;
	}
}

/* Inserts a column family into the definition's sorted array, unless it is there already. */
static void
add_family_to_definition(HtablePhoenixDefinition *definition, const char *name)
{
	rc_bytes	family;
	rc_bytes   *families;
	int			at = 0;

	if (name == NULL)
		return;
	family = htable_mapping_name(name);
	while (at < definition->nfamilies && htable_bytes_compare(definition->families[at], family) < 0)
		at++;
	if (at < definition->nfamilies && rc_bytes_equal(definition->families[at], family))
		return;
	families = palloc(sizeof(rc_bytes) * ++definition->nfamilies);
	for (int i = 0; i < definition->nfamilies; i++)
		families[i] = i == at ? family : definition->families[i - (i > at)];
	definition->families = families;
}

static void
add_table_or_view_to_definition(CatalogReadResult *reading, const HtablePhoenixTable *table)
{
	ListCell   *lc;

	reading->digest = hash_combine64(reading->digest, table->digest);
	add_family_to_definition(reading->definition, table->marker_family);
	foreach(lc, table->columns)
		add_family_to_definition(reading->definition, ((HtablePhoenixColumn *) lfirst(lc))->family);
	read_indexes_from_catalog(reading, table);
}

/* Reads the table, its views and their indexes from the catalog.  The result is empty if entry->failure is set. */
static CatalogReadResult
read_definition_from_catalog(HtableConnection *connection, HtablePhoenixCacheEntry *entry)
{
	CatalogReadResult reading = {
		.catalogue = htable_catalogue_attach(connection, entry->in_namespace, entry->patience, &entry->failure)
	};
	HtablePhoenixDefinition *definition;
	HtablePhoenixTable *table = NULL;
	ListCell   *lc;

	if (entry->definition != NULL)
		table = htable_catalogue_find(reading.catalogue, entry->definition->table->key);
	if (!htable_catalogue_is_stored_in(table, entry->table_name))
		table = htable_catalogue_stored_in(reading.catalogue, entry->table_name, &reading.moved_to);
	if (table == NULL && htable_session_options(connection)->auth == HTABLE_AUTH_KERBEROS)
		htable_catalogue_check_visible(reading.catalogue);
	if (table == NULL)
		return reading;
	definition = reading.definition = palloc0(sizeof(HtablePhoenixDefinition));
	definition->table = table;
	if (htable_catalogue_resolve(reading.catalogue, table) && entry->with_views)
		definition->views = htable_catalogue_views(reading.catalogue, table);
	read_hbase_table_descriptor(connection, entry, definition);
	reading.digest = hash_combine64(definition->hbase_ttl, definition->has_old_indexer);
	add_table_or_view_to_definition(&reading, table);
	foreach(lc, definition->views)
		add_table_or_view_to_definition(&reading, lfirst(lc));
	return entry->failure.status == RC_OK ? reading : (CatalogReadResult) {0};
}

/* ---- the cache ---- */

/* Frees an entry's memory, but not before the transaction ends, since callers may use its definition until then. */
static void
free_definition_at_xact_end(void *arg)
{
	HtablePhoenixCacheEntry *entry = arg;

	if (entry->definition != NULL && TopTransactionContext != NULL)
		MemoryContextSetParent(entry->context, TopTransactionContext);
	else
		MemoryContextDelete(entry->context);
}

static void
store_definition_in_cache(HtableConnection *connection, HtablePhoenixCacheEntry *entry,
						  const CatalogReadResult *reading, MemoryContext context)
{
	/* Invalidate cached plans, which may lack an index that is new, or active again. */
	if (entry->is_in_plans && reading->definition != NULL && reading->definition->indexes != NIL)
		ResetPlanCache();
	if (entry->context != NULL)
		free_definition_at_xact_end(entry);
	else
	{
		entry->at_close = (MemoryContextCallback) {.func = free_definition_at_xact_end,.arg = entry};
		MemoryContextRegisterResetCallback(htable_session_context(connection), &entry->at_close);
	}
	MemoryContextSetParent(context, TopMemoryContext);
	entry->context = context;
	entry->definition = reading->definition;
	entry->moved_to = reading->moved_to;
	entry->digest = reading->digest;
}

/* Reads the entry's definition again, and renews its lifetime.  Returns false if the catalog is unreachable. */
static bool
refresh_cached_definition(HtableConnection *connection, HtablePhoenixCacheEntry *entry)
{
	MemoryContext context = AllocSetContextCreate(CurrentMemoryContext, "htable_fdw Phoenix definition",
												  ALLOCSET_SMALL_SIZES);
	MemoryContext caller = MemoryContextSwitchTo(context);
	int64		begun = htable_session_now(connection);
	CatalogReadResult reading = read_definition_from_catalog(connection, entry);
	rc_status	status;

	if (entry->failure.status == RC_TABLE_MISSING)
	{
		entry->in_namespace = !entry->in_namespace;
		reading = read_definition_from_catalog(connection, entry);
	}
	/* DDL between the reads of a table and of its index can make the index look broken, so read again to confirm. */
	if (reading.has_unusable_index && reading.digest != entry->digest)
		reading = read_definition_from_catalog(connection, entry);
	/* If the RPCs were slow, the table's links to its indexes are too old for a writer, so read again. */
	if (reading.definition != NULL && entry->with_views &&
		htable_session_now(connection) - begun > MASTER_DESCRIBE_TIMEOUT_MS)
		reading = read_definition_from_catalog(connection, entry);
	MemoryContextSwitchTo(caller);
	status = entry->failure.status;
	if (status != RC_OK && status != RC_TABLE_MISSING && status != RC_ACCESS_DENIED)
	{
		if (has_no_phoenix_coprocessor(connection, entry))
			status = entry->failure.status = RC_OK;
		else if (status != RC_TABLE_DISABLED)
			return false;
	}
	list_free_deep(entry->fitting);
	entry->fitting = NIL;
	if (status == RC_TABLE_DISABLED ||
		(reading.definition != NULL && entry->definition != NULL && reading.digest == entry->digest))
		MemoryContextDelete(context);
	else
		store_definition_in_cache(connection, entry, &reading, context);
	entry->valid_until = htable_session_now(connection) + (status == RC_TABLE_MISSING ? MISSING_CATALOG_CACHE_TTL_MS :
														   DEFINITION_CACHE_TTL_MS);
	return true;
}

HtablePhoenixCacheEntry *
htable_phoenix_get_cache_entry(HtableConnection *connection, const char *table_name, bool with_views)
{
	HtablePhoenixCacheEntry *entry = htable_cache_enter(connection, HTABLE_CACHE_PHOENIX, table_name,
														sizeof(HtablePhoenixCacheEntry));

	if (with_views && !entry->with_views && entry->definition != NULL)
		entry->valid_until = 0;
	entry->with_views |= with_views;
	entry->patience = 0;
	if (htable_session_now(connection) >= entry->valid_until && !refresh_cached_definition(connection, entry))
		htable_raise(connection, htable_catalogue_name(entry->in_namespace), &entry->failure);
	return entry;
}

const HtablePhoenixDefinition *
htable_phoenix_definition(HtableConnection *connection, const char *table_name, int64 *valid_until)
{
	const HtablePhoenixCacheEntry *entry = htable_phoenix_get_cache_entry(connection, table_name, true);

	if (entry->failure.status == RC_TABLE_DISABLED)
		htable_raise(connection, htable_catalogue_name(entry->in_namespace), &entry->failure);
	if (valid_until != NULL)
		*valid_until = Max(entry->valid_until, htable_session_now(connection) + 1);
	return entry->definition;
}

/*
 * Returns a definition for the planner, even an expired one, since a scan checks its index again.  After a failure the
 * catalog is not read for a while; the cache entry named "" stores until when, for all tables.
 */
const HtablePhoenixDefinition *
htable_phoenix_planner_definition(HtableConnection *connection, const char *table_name)
{
	HtablePhoenixCacheEntry *pause = htable_cache_enter(connection, HTABLE_CACHE_PHOENIX, "",
														sizeof(HtablePhoenixCacheEntry));
	HtablePhoenixCacheEntry *entry = htable_cache_enter(connection, HTABLE_CACHE_PHOENIX, table_name,
														sizeof(HtablePhoenixCacheEntry));

	entry->patience = PLANNER_CATALOG_TIMEOUT_MS;
	if (htable_session_now(connection) >= Max(entry->valid_until, pause->valid_until) &&
		!refresh_cached_definition(connection, entry))
		pause->valid_until = htable_session_now(connection) + PLANNER_CATALOG_BACKOFF_MS;
	entry->is_in_plans = true;
	return entry->failure.status == RC_TABLE_DISABLED ? NULL : entry->definition;
}

void
htable_phoenix_forget(HtableConnection *connection, const char *table_name)
{
	HtablePhoenixCacheEntry *entry = htable_cache_find(connection, HTABLE_CACHE_PHOENIX, table_name);

	if (entry != NULL)
		entry->valid_until = entry->ask_master_at = 0;
}

bool
htable_row_marker_is_phoenix_cell(const HtableMapping *mapping)
{
	return mapping->has_marker && (rc_bytes_equal(mapping->marker_qualifier, htable_text_bytes("_0")) ||
								   rc_bytes_equal(mapping->marker_qualifier,
												  (rc_bytes) {(const uint8_t *) "\0\0\0\0", 4}));
}

/* Does the name have upper-case letters and no lower-case ones?  Phoenix stores unquoted names in upper case. */
static bool
name_is_all_upper_case(const char *name)
{
	bool		has_letter = false;

	for (; *name != '\0' && (*name < 'a' || *name > 'z'); name++)
		has_letter |= *name >= 'A' && *name <= 'Z';
	return has_letter && *name == '\0';
}

bool
htable_may_be_phoenix_table(const HtableMapping *mapping)
{
	const HtableTableOptions *options = mapping->options;

	if (options->can->kind != HTABLE_SOURCE_SERVERS)
		return false;
	if (options->encoding == HTABLE_ENCODING_PHOENIX || options->salt_buckets > 0 ||
		htable_row_marker_is_phoenix_cell(mapping) || name_is_all_upper_case(mapping->table_name))
		return true;
	for (int i = 0; i < mapping->nfamilies; i++)
		if (rc_bytes_equal(mapping->families[i], htable_text_bytes("0")))
			return true;
	for (int i = 0; i < mapping->natts; i++)
		if (mapping->columns[i] != NULL && mapping->columns[i]->codec != NULL &&
			mapping->columns[i]->codec->encoding == HTABLE_ENCODING_PHOENIX)
			return true;
	return false;
}
