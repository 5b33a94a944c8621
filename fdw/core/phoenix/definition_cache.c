/*
 * definition_cache.c
 *		Caches, for each connection, the definition of an HBase table in Phoenix's catalog.
 *
 * Neither the table descriptor nor the table's header row changes with CREATE INDEX, so a refresh reads the rows of
 * the table, its views and their indexes again.  A failed refresh leaves the entry expired.
 *
 * Phoenix adds its coprocessors to an HBase table before it enters the table in its catalog
 * (ConnectionQueryServicesImpl.createTable).  So a table without them, here called plain, needs no catalog.  Either the
 * master or the catalog can tell that a table is plain, and a refresh does not wait long for one before it has tried
 * the other.
 */
#include "definition.h"

#include "access/xact.h"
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

/* Lifetime of the finding that a table is plain, until the session writes it.  Readers cannot lose index entries. */
#define PLAIN_TABLE_CACHE_TTL_MS 5000

/* Time for which the master may take to say that a table is plain, before the catalog is asked instead. */
#define MASTER_FIRST_TIMEOUT_MS 250

/* Time for which the catalog may then be silent, before the master is asked once more. */
#define CATALOG_FIRST_TIMEOUT_MS 2000

/* Timeout for getting the table descriptor from the HBase master; short, since reads and writes need no master. */
#define MASTER_DESCRIBE_TIMEOUT_MS 2000

/* Time for which the master is not asked again after a failure. */
#define MASTER_BACKOFF_MS 30000

/* Time for which a failure of the planner still counts, since a protocol message of its own may execute the plan. */
#define PLANNER_FAILURE_TTL_MS 1000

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

/* A connection's recent failures, which spare the refreshes of all tables a repeated wait. */
typedef struct Outages
{
	char	   *name;			/* Cache key; must be the first field, for htable_cache_enter. */
	int64		master_silent_until;	/* End of the master's backoff, in ms by htable_session_now(). */
	rc_error	planner_failure;	/* Why the planner could not read the catalog; RC_OK once that has been raised. */
	TimestampTz planner_statement;	/* Start of the statement that was being planned. */
	int64		planner_failed_at;	/* Time of that failure, in ms by htable_session_now(). */
} Outages;

static Outages *
get_outages(HtableConnection *connection)
{
	return htable_cache_enter(connection, HTABLE_CACHE_PHOENIX_OUTAGES, "", sizeof(Outages));
}

static bool
master_was_silent(HtableConnection *connection)
{
	return htable_session_now(connection) < get_outages(connection)->master_silent_until;
}

/* Has the planner already waited in vain for the catalog, on behalf of the running statement? */
static bool
catalog_has_failed_planner(HtableConnection *connection)
{
	const Outages *outages = get_outages(connection);

	return outages->planner_failure.status != RC_OK &&
		(outages->planner_statement == GetCurrentStatementStartTimestamp() ||
		 htable_session_now(connection) < outages->planner_failed_at + PLANNER_FAILURE_TTL_MS);
}

static bool
catalog_is_unreachable(const HtablePhoenixCacheEntry *entry)
{
	rc_status	status = entry->failure.status;

	return status != RC_OK && status != RC_TABLE_MISSING && status != RC_ACCESS_DENIED && status != RC_TABLE_DISABLED;
}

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

/*
 * Sets entry->is_plain if the master confirms it within `timeout` ms.  Returns the table descriptor, or NULL.  The
 * master reports a missing table as forbidden.
 */
static rc_table_desc *
ask_master_if_table_is_plain(HtableConnection *connection, HtablePhoenixCacheEntry *entry, int timeout)
{
	rc_error	err;
	rc_table_desc *desc = htable_master_try_families(connection, entry->table_name, timeout, &err);
	bool		has_answered = desc != NULL || err.status == RC_ACCESS_DENIED;

	entry->is_plain = desc != NULL && !has_coprocessor(desc, PHOENIX_PACKAGE);
	entry->needs_catalog |= has_answered && !entry->is_plain;
	if (has_answered)
		get_outages(connection)->master_silent_until = 0;
	else
		get_outages(connection)->master_silent_until = htable_session_now(connection) + MASTER_BACKOFF_MS;
	return desc;
}

/*
 * Sets hbase_ttl and has_old_indexer from the table descriptor, which is fetched unless the caller has passed it as
 * `known`.  Keeps the cached values if the master is silent.
 */
static void
read_hbase_table_descriptor(HtableConnection *connection, HtablePhoenixCacheEntry *entry, const rc_table_desc *known,
							HtablePhoenixDefinition *definition)
{
	rc_table_desc *fetched = NULL;
	const rc_table_desc *desc = known;
	rc_error	err;

	definition->hbase_ttl = entry->definition != NULL ? entry->definition->hbase_ttl : -1;
	definition->has_old_indexer = entry->definition != NULL && entry->definition->has_old_indexer;
	if (desc == NULL && htable_session_now(connection) < entry->ask_master_at)
		return;
	if (desc == NULL)
		desc = fetched = htable_master_try_families(connection, entry->table_name, MASTER_DESCRIBE_TIMEOUT_MS, &err);
	htable_session_set_deadline(connection);
	if (desc == NULL)
	{
		entry->ask_master_at = htable_session_now(connection) + MASTER_BACKOFF_MS;
		return;
	}
	if (desc->nfamilies == 0 || desc->families[0].ttl == RC_TTL_FOREVER)
		definition->hbase_ttl = 0;
	else
		definition->hbase_ttl = desc->families[0].ttl;
	definition->has_old_indexer = has_coprocessor(desc, OLD_INDEXER_COPROCESSOR);
	rc_table_desc_free(fetched);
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
	for (int i = 0; i < at; i++)
		families[i] = definition->families[i];
	families[at] = family;
	for (int i = at + 1; i < definition->nfamilies; i++)
		families[i] = definition->families[i - 1];
	definition->families = families;
}

static void
add_table_or_view_to_definition(CatalogReadResult *reading, const HtablePhoenixTable *table)
{
	reading->digest = hash_combine64(reading->digest, table->digest);
	add_family_to_definition(reading->definition, table->marker_family);
	foreach_ptr(HtablePhoenixColumn, column, table->columns)
		add_family_to_definition(reading->definition, column->family);
	read_indexes_from_catalog(reading, table);
}

/* Reads the table, its views and their indexes from the catalog.  The result is empty if entry->failure is set. */
static CatalogReadResult
read_definition_from_catalog(HtableConnection *connection, HtablePhoenixCacheEntry *entry, const rc_table_desc *desc,
							 int patience)
{
	CatalogReadResult reading = {
		.catalogue = htable_catalogue_attach(connection, entry->in_namespace, patience, &entry->failure)
	};
	HtablePhoenixDefinition *definition;
	HtablePhoenixTable *table = NULL;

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
	read_hbase_table_descriptor(connection, entry, desc, definition);
	reading.digest = hash_combine64(definition->hbase_ttl, definition->has_old_indexer);
	add_table_or_view_to_definition(&reading, table);
	foreach_ptr(const HtablePhoenixTable, view, definition->views)
		add_table_or_view_to_definition(&reading, view);
	return entry->failure.status == RC_OK ? reading : (CatalogReadResult) {0};
}

/*
 * Like read_definition_from_catalog, but tries both names of the catalog, and repeats a doubtful read.  `desc` is the
 * table descriptor or NULL, and `patience` is as in rc_read.
 */
static CatalogReadResult
read_confirmed_definition(HtableConnection *connection, HtablePhoenixCacheEntry *entry, const rc_table_desc *desc,
						  int patience)
{
	int64		begun = htable_session_now(connection);
	CatalogReadResult reading = {0};

	if (catalog_has_failed_planner(connection))
	{
		entry->failure = get_outages(connection)->planner_failure;
		return reading;
	}
	reading = read_definition_from_catalog(connection, entry, desc, patience);
	if (entry->failure.status == RC_TABLE_MISSING)
	{
		entry->in_namespace = !entry->in_namespace;
		reading = read_definition_from_catalog(connection, entry, desc, patience);
	}
	/* DDL between the reads of a table and of its index can make the index look broken, so read again to confirm. */
	if (reading.has_unusable_index && reading.digest != entry->digest)
		reading = read_definition_from_catalog(connection, entry, desc, patience);
	/* If the RPCs were slow, the table's links to its indexes are too old for a writer, so read again. */
	if (reading.definition != NULL && entry->with_views &&
		htable_session_now(connection) - begun > MASTER_DESCRIBE_TIMEOUT_MS)
		reading = read_definition_from_catalog(connection, entry, NULL, patience);
	return reading;
}

/* Asks the master whether the table is plain, and reads the catalog unless it is.  Sets entry->failure. */
static CatalogReadResult
look_up_definition(HtableConnection *connection, HtablePhoenixCacheEntry *entry)
{
	bool		may_be_plain = entry->is_plain || (entry->definition == NULL && !entry->needs_catalog);
	CatalogReadResult reading = {0};
	rc_table_desc *desc = NULL;
	int			patience = 0;

	entry->is_plain = false;
	if (may_be_plain && !master_was_silent(connection))
		desc = ask_master_if_table_is_plain(connection, entry, MASTER_FIRST_TIMEOUT_MS);
	if (may_be_plain && master_was_silent(connection))
		patience = CATALOG_FIRST_TIMEOUT_MS;
	if (!entry->is_plain)
		reading = read_confirmed_definition(connection, entry, desc, patience);
	if (desc == NULL && entry->definition == NULL &&
		(catalog_is_unreachable(entry) || entry->failure.status == RC_TABLE_DISABLED))
		desc = ask_master_if_table_is_plain(connection, entry, MASTER_DESCRIBE_TIMEOUT_MS);
	if (entry->is_plain)
		entry->failure.status = RC_OK;
	else if (patience > 0 && catalog_is_unreachable(entry))
		reading = read_confirmed_definition(connection, entry, desc, 0);
	rc_table_desc_free(desc);
	return reading;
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
	CatalogReadResult reading = look_up_definition(connection, entry);
	rc_status	status = entry->failure.status;
	int			ttl_ms;

	MemoryContextSwitchTo(caller);
	if (catalog_is_unreachable(entry))
		return false;
	list_free_deep(entry->fitting);
	entry->fitting = NIL;
	if (status == RC_TABLE_DISABLED ||
		(reading.definition != NULL && entry->definition != NULL && reading.digest == entry->digest))
		MemoryContextDelete(context);
	else
		store_definition_in_cache(connection, entry, &reading, context);
	if (status == RC_TABLE_MISSING)
		ttl_ms = MISSING_CATALOG_CACHE_TTL_MS;
	else if (entry->is_plain && !entry->with_views)
		ttl_ms = PLAIN_TABLE_CACHE_TTL_MS;
	else
		ttl_ms = DEFINITION_CACHE_TTL_MS;
	entry->valid_until = htable_session_now(connection) + ttl_ms;
	return true;
}

/* Returns the table's entry, which expires early if it lacks what the caller needs. */
static HtablePhoenixCacheEntry *
enter_table_in_cache(HtableConnection *connection, const char *table_name, bool has_marker, bool with_views)
{
	HtablePhoenixCacheEntry *entry = htable_cache_enter(connection, HTABLE_CACHE_PHOENIX, table_name,
														sizeof(HtablePhoenixCacheEntry));

	/* Phoenix's row marker shows that the rows are Phoenix's, even if the coprocessors have been removed. */
	if (has_marker && !entry->needs_catalog && entry->is_plain)
	{
		entry->is_plain = false;
		entry->valid_until = 0;
	}
	entry->needs_catalog |= has_marker;
	if (with_views && !entry->with_views && entry->definition != NULL)
		entry->valid_until = 0;
	/* Writers ask for the views.  They must notice a new Phoenix table before it has an index. */
	if (with_views && !entry->with_views && entry->is_plain)
		entry->valid_until -= PLAIN_TABLE_CACHE_TTL_MS - DEFINITION_CACHE_TTL_MS;
	entry->with_views |= with_views;
	return entry;
}

HtablePhoenixCacheEntry *
htable_phoenix_get_cache_entry(HtableConnection *connection, const char *table_name, bool has_marker, bool with_views)
{
	HtablePhoenixCacheEntry *entry = enter_table_in_cache(connection, table_name, has_marker, with_views);

	if (htable_session_now(connection) >= entry->valid_until && !refresh_cached_definition(connection, entry))
	{
		get_outages(connection)->planner_failure.status = RC_OK;
		htable_raise(connection, htable_catalogue_name(entry->in_namespace), &entry->failure);
	}
	return entry;
}

const HtablePhoenixDefinition *
htable_phoenix_definition(HtableConnection *connection, const char *table_name, int64 *valid_until)
{
	const HtablePhoenixCacheEntry *entry = htable_phoenix_get_cache_entry(connection, table_name, false, true);

	if (entry->failure.status == RC_TABLE_DISABLED)
		htable_raise(connection, htable_catalogue_name(entry->in_namespace), &entry->failure);
	if (valid_until != NULL)
		*valid_until = Max(entry->valid_until, htable_session_now(connection) + 1);
	return entry->definition;
}

/*
 * Returns a definition for the planner, even an expired one, since a scan checks its index again.  The planner waits
 * for the catalog as long as the executor would have to.  It leaves a failure to the executor, which raises it at once.
 */
const HtablePhoenixDefinition *
htable_phoenix_planner_definition(HtableConnection *connection, const HtableMapping *mapping)
{
	HtablePhoenixCacheEntry *entry = enter_table_in_cache(connection, mapping->table_name,
														  htable_row_marker_is_phoenix_cell(mapping), false);

	if (htable_session_now(connection) >= entry->valid_until && !refresh_cached_definition(connection, entry) &&
		!catalog_has_failed_planner(connection))
	{
		Outages    *outages = get_outages(connection);

		outages->planner_failure = entry->failure;
		outages->planner_statement = GetCurrentStatementStartTimestamp();
		outages->planner_failed_at = htable_session_now(connection);
	}
	entry->is_in_plans = true;
	return entry->failure.status == RC_TABLE_DISABLED ? NULL : entry->definition;
}

void
htable_phoenix_forget(HtableConnection *connection, const char *table_name)
{
	HtablePhoenixCacheEntry *entry = htable_cache_find(connection, HTABLE_CACHE_PHOENIX, table_name);

	if (entry == NULL)
		return;
	entry->valid_until = entry->ask_master_at = 0;
	entry->needs_catalog = false;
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
