/*
 * definition_cache.c
 *		Caches for each connection what Phoenix's catalog says of an HBase table.
 *
 * Neither the table descriptor nor the table's header row changes with CREATE INDEX, so a refresh reads the rows of
 * the table, its views and their indexes again.  A failed refresh leaves the entry expired.
 */
#include "definition.h"

#include "common/hashfn.h"
#include "utils/memutils.h"
#include "utils/plancache.h"

/* In ms.  Writers make up for an index that has appeared meanwhile (index_catch_up.c). */
#define LIFETIME			1000

/* Phoenix takes longer than this to set up its catalog. */
#define LIFETIME_WITHOUT_CATALOG	5000

/* Reads and writes need no master, so it gets little time, and a pause after a failure. */
#define MASTER_TIMEOUT		2000
#define MASTER_PAUSE		30000

/* The planner treats the catalog likewise. */
#define PLAN_PATIENCE		2000
#define PLAN_PAUSE			10000

#define PHOENIX_PACKAGE		"org.apache.phoenix."
#define OLD_INDEXER			"org.apache.phoenix.hbase.index.Indexer|"

/* One reading of the catalog. */
typedef struct Reading
{
	HtableCatalogue *catalogue;
	HtablePhoenixDefinition *definition;
	char	   *moved_to;
	uint64		digest;
	bool		has_obstacle;	/* An index is missing, or cannot be maintained. */
} Reading;

/* ---- reading ---- */

static bool
has_coprocessor(const rc_table_desc *desc, const char *name)
{
	for (const rc_attribute *attribute = desc->attributes; attribute < desc->attributes + desc->nattributes; attribute++)
		if (attribute->value.len > 0 && strstr(pnstrdup((const char *) attribute->value.data, attribute->value.len), name) != NULL)
			return true;
	return false;
}

/* A table that provably lacks Phoenix's coprocessors does not depend on the catalog being available. */
static bool
is_plain_table(HtableConnection *connection, const HtablePhoenixEntry *entry)
{
	rc_error	err;
	rc_table_desc *desc = entry->definition == NULL ? htable_master_try_families(connection, entry->table_name, 0, &err) : NULL;
	bool		is_plain = desc != NULL && !has_coprocessor(desc, PHOENIX_PACKAGE);

	rc_table_desc_free(desc);
	return is_plain;
}

/* Without an answer, the last one holds. */
static void
read_descriptor(HtableConnection *connection, HtablePhoenixEntry *entry, HtablePhoenixDefinition *definition)
{
	rc_table_desc *desc;
	rc_error	err;

	definition->hbase_ttl = entry->definition != NULL ? entry->definition->hbase_ttl : -1;
	definition->has_old_indexer = entry->definition != NULL && entry->definition->has_old_indexer;
	if (htable_session_now(connection) < entry->ask_master_at)
		return;
	desc = htable_master_try_families(connection, entry->table_name, MASTER_TIMEOUT, &err);
	htable_session_set_deadline(connection);
	if (desc == NULL)
	{
		entry->ask_master_at = htable_session_now(connection) + MASTER_PAUSE;
		return;
	}
	definition->hbase_ttl = desc->nfamilies == 0 || desc->families[0].ttl == RC_TTL_FOREVER ? 0 : desc->families[0].ttl;
	definition->has_old_indexer = has_coprocessor(desc, OLD_INDEXER);
	rc_table_desc_free(desc);
}

static void
read_indexes(Reading *reading, const HtablePhoenixTable *parent)
{
	ListCell   *key;
	ListCell   *name;

	/* A view's own indexes come first among its names. */
	forboth(key, parent->index_keys, name, parent->indexes)
	{
		HtablePhoenixTable *own = htable_catalogue_find(reading->catalogue, *(rc_bytes *) lfirst(key));
		HtablePhoenixIndex *index;

		if (own == NULL)
		{
			own = palloc(sizeof(HtablePhoenixTable));
			*own = (HtablePhoenixTable) {.schema = parent->schema,.name = lfirst(name),.broken = "its own row is missing"};
		}
		htable_catalogue_resolve(reading->catalogue, own);
		index = htable_phoenix_describe_index(reading->definition, parent, own);
		reading->definition->indexes = lappend(reading->definition->indexes, index);
		reading->digest = hash_combine64(reading->digest, own->digest);
		reading->has_obstacle |= index->write_obstacle != NULL;
	}
}

static void
add_family(HtablePhoenixDefinition *definition, const char *name)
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
add_table(Reading *reading, const HtablePhoenixTable *table)
{
	ListCell   *lc;

	reading->digest = hash_combine64(reading->digest, table->digest);
	add_family(reading->definition, table->marker_family);
	foreach(lc, table->columns)
		add_family(reading->definition, ((HtablePhoenixColumn *) lfirst(lc))->family);
	read_indexes(reading, table);
}

/* The result is empty if entry->failure is set. */
static Reading
read_definition(HtableConnection *connection, HtablePhoenixEntry *entry)
{
	Reading		reading = {.catalogue = htable_catalogue_attach(connection, entry->in_namespace, entry->patience, &entry->failure)};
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
	read_descriptor(connection, entry, definition);
	reading.digest = hash_combine64(definition->hbase_ttl, definition->has_old_indexer);
	add_table(&reading, table);
	foreach(lc, definition->views)
		add_table(&reading, lfirst(lc));
	return entry->failure.status == RC_OK ? reading : (Reading) {0};
}

/* ---- the cache ---- */

/* Callers may use a definition until the transaction ends. */
static void
retire(void *arg)
{
	HtablePhoenixEntry *entry = arg;

	if (entry->definition != NULL && TopTransactionContext != NULL)
		MemoryContextSetParent(entry->context, TopTransactionContext);
	else
		MemoryContextDelete(entry->context);
}

static void
store(HtableConnection *connection, HtablePhoenixEntry *entry, const Reading *reading, MemoryContext context)
{
	/* Cached plans may lack an index that is new, or active again. */
	if (entry->is_in_plans && reading->definition != NULL && reading->definition->indexes != NIL)
		ResetPlanCache();
	if (entry->context != NULL)
		retire(entry);
	else
	{
		entry->at_close = (MemoryContextCallback) {.func = retire,.arg = entry};
		MemoryContextRegisterResetCallback(htable_session_context(connection), &entry->at_close);
	}
	MemoryContextSetParent(context, TopMemoryContext);
	entry->context = context;
	entry->definition = reading->definition;
	entry->moved_to = reading->moved_to;
	entry->digest = reading->digest;
}

/* Returns false if the catalog is unreachable. */
static bool
refresh(HtableConnection *connection, HtablePhoenixEntry *entry)
{
	MemoryContext context = AllocSetContextCreate(CurrentMemoryContext, "htable_fdw Phoenix definition", ALLOCSET_SMALL_SIZES);
	MemoryContext caller = MemoryContextSwitchTo(context);
	int64		begun = htable_session_now(connection);
	Reading		reading = read_definition(connection, entry);
	rc_status	status;

	if (entry->failure.status == RC_TABLE_MISSING)
	{
		entry->in_namespace = !entry->in_namespace;
		reading = read_definition(connection, entry);
	}
	/* DDL between the reads of a table and of its index looks like an obstacle, so a new one is confirmed. */
	if (reading.has_obstacle && reading.digest != entry->digest)
		reading = read_definition(connection, entry);
	/* After a long wait for a later RPC, the table's links are too old for a writer. */
	if (reading.definition != NULL && entry->with_views && htable_session_now(connection) - begun > MASTER_TIMEOUT)
		reading = read_definition(connection, entry);
	MemoryContextSwitchTo(caller);
	status = entry->failure.status;
	if (status != RC_OK && status != RC_TABLE_MISSING && status != RC_ACCESS_DENIED)
	{
		if (is_plain_table(connection, entry))
			status = entry->failure.status = RC_OK;
		else if (status != RC_TABLE_DISABLED)
			return false;
	}
	list_free_deep(entry->fitting);
	entry->fitting = NIL;
	if (status == RC_TABLE_DISABLED || (reading.definition != NULL && entry->definition != NULL && reading.digest == entry->digest))
		MemoryContextDelete(context);
	else
		store(connection, entry, &reading, context);
	entry->valid_until = htable_session_now(connection) + (status == RC_TABLE_MISSING ? LIFETIME_WITHOUT_CATALOG : LIFETIME);
	return true;
}

HtablePhoenixEntry *
htable_phoenix_entry(HtableConnection *connection, const char *table_name, bool with_views)
{
	HtablePhoenixEntry *entry = htable_cache_enter(connection, HTABLE_CACHE_PHOENIX, table_name, sizeof(HtablePhoenixEntry));

	if (with_views && !entry->with_views && entry->definition != NULL)
		entry->valid_until = 0;
	entry->with_views |= with_views;
	entry->patience = 0;
	if (htable_session_now(connection) >= entry->valid_until && !refresh(connection, entry))
		htable_raise(connection, htable_catalogue_name(entry->in_namespace), &entry->failure);
	return entry;
}

const HtablePhoenixDefinition *
htable_phoenix_definition(HtableConnection *connection, const char *table_name, int64 *valid_until)
{
	const HtablePhoenixEntry *entry = htable_phoenix_entry(connection, table_name, true);

	if (entry->failure.status == RC_TABLE_DISABLED)
		htable_raise(connection, htable_catalogue_name(entry->in_namespace), &entry->failure);
	if (valid_until != NULL)
		*valid_until = Max(entry->valid_until, htable_session_now(connection) + 1);
	return entry->definition;
}

/* An expired definition will do, since a scan checks its index.  The entry named "" holds the pause for all tables. */
const HtablePhoenixDefinition *
htable_phoenix_definition_to_plan(HtableConnection *connection, const char *table_name)
{
	HtablePhoenixEntry *pause = htable_cache_enter(connection, HTABLE_CACHE_PHOENIX, "", sizeof(HtablePhoenixEntry));
	HtablePhoenixEntry *entry = htable_cache_enter(connection, HTABLE_CACHE_PHOENIX, table_name, sizeof(HtablePhoenixEntry));

	entry->patience = PLAN_PATIENCE;
	if (htable_session_now(connection) >= Max(entry->valid_until, pause->valid_until) && !refresh(connection, entry))
		pause->valid_until = htable_session_now(connection) + PLAN_PAUSE;
	entry->is_in_plans = true;
	return entry->failure.status == RC_TABLE_DISABLED ? NULL : entry->definition;
}

void
htable_phoenix_forget(HtableConnection *connection, const char *table_name)
{
	HtablePhoenixEntry *entry = htable_cache_find(connection, HTABLE_CACHE_PHOENIX, table_name);

	if (entry != NULL)
		entry->valid_until = entry->ask_master_at = 0;
}

bool
htable_phoenix_has_its_marker(const HtableMapping *mapping)
{
	return mapping->has_marker && (rc_bytes_equal(mapping->marker_qualifier, htable_text_bytes("_0")) ||
								   rc_bytes_equal(mapping->marker_qualifier, (rc_bytes) {(const uint8_t *) "\0\0\0\0", 4}));
}

/* Phoenix stores unquoted names in upper case. */
static bool
is_upper_case(const char *name)
{
	bool		has_letter = false;

	for (; *name != '\0' && (*name < 'a' || *name > 'z'); name++)
		has_letter |= *name >= 'A' && *name <= 'Z';
	return has_letter && *name == '\0';
}

bool
htable_phoenix_concerns(const HtableMapping *mapping)
{
	const HtableTableOptions *options = mapping->options;

	if (options->can->kind != HTABLE_SOURCE_SERVERS)
		return false;
	if (options->encoding == HTABLE_ENCODING_PHOENIX || options->salt_buckets > 0 || htable_phoenix_has_its_marker(mapping) ||
		is_upper_case(mapping->table_name))
		return true;
	for (int i = 0; i < mapping->nfamilies; i++)
		if (rc_bytes_equal(mapping->families[i], htable_text_bytes("0")))
			return true;
	for (int i = 0; i < mapping->natts; i++)
		if (mapping->columns[i] != NULL && mapping->columns[i]->codec != NULL && mapping->columns[i]->codec->encoding == HTABLE_ENCODING_PHOENIX)
			return true;
	return false;
}
