/*
 * mapping_cache.c
 *		Declarations of foreign tables, cached in the backend from one query to the next.
 *
 * A declaration is built from many catalog entries, and a query needs it twice: for its plan, and when its scan
 * begins.  Each caller gets its own copy of the structs, in which it records how its query uses the columns, and of
 * the codecs, which keep state while they run.  The strings and lists in a copy are shared with the cached
 * declaration, which lives until the last memory context with a copy is reset.  So a running scan keeps the
 * declaration that it began with.
 *
 * Rules kept here:
 *	- An invalidation callback evicts a declaration when a catalog entry that it was built from changes.
 *	- Callbacks may run at any moment, even while a declaration is being built, or during an abort.  They raise no
 *	  error and allocate no memory.
 *	- A declaration depends on no role and no setting.  The functions of user-defined types are looked up for each
 *	  copy.
 *	- An invalid declaration raises its error each time, and is not cached.
 */
#include "table.h"

#include "access/transam.h"
#include "catalog/pg_type.h"
#include "lib/ilist.h"
#include "miscadmin.h"
#include "utils/hsearch.h"
#include "utils/inval.h"
#include "utils/lsyscache.h"
#include "utils/memutils.h"
#include "utils/syscache.h"
#include "utils/typcache.h"

/*
 * Maximum total size of the cached declarations; beyond it the least recently used are evicted.  A table of five
 * columns takes 16 kB.
 */
#define MAX_MAPPING_CACHE_BYTES	(16 * 1024 * 1024)

/* Maximum attempts to build a declaration without an invalidation arriving; after that it serves one query only. */
#define MAX_MAPPING_BUILD_ATTEMPTS	5

typedef struct HtableCacheEntry
{
	Oid			relid;
	HtableMapping *mapping;		/* The cached declaration, which is read-only. */
	MemoryContext context;		/* Holds the declaration and this struct. */
	Size		bytes;
	int			references;		/* Number of memory contexts that have a copy. */
	bool		valid;			/* The entry is in `cache` and in the lists. */
	uint32		table_hash;		/* Syscache hash value of the pg_foreign_table row. */
	uint32		server_hash;	/* Syscache hash value of the pg_foreign_server row. */
	uint32		statistics_hash;	/* Syscache hash value of the first key column's statistics. */
	struct HtableTableSize *histogram;	/* NULL until the planner has found a histogram. */
	List	   *types;			/* Syscache hash values, stored as Oids, of the user-defined types in its columns. */
	List	   *rowtype_relids;	/* OIDs of the relations that define composite types among `types`. */
	dlist_node	lru_node;		/* Link in lru_list. */
	dlist_node	types_node;		/* Link in with_types, if `types` is not empty. */
} CacheEntry;

typedef struct MappingHashEntry
{
	Oid			relid;
	CacheEntry *cached;
} MappingHashEntry;

/* The cached declarations by relid; NULL until the first is cached. */
static HTAB *cache = NULL;

/* All valid cache entries, the most recently used first. */
static dlist_head lru_list = DLIST_STATIC_INIT(lru_list);

static dlist_head with_types = DLIST_STATIC_INIT(with_types);
static Size cache_bytes = 0;

/* Number of invalidation callbacks received. */
static uint64 invalidation_count = 0;

/* ---- invalidation: none of these functions raises an error ---- */

/* Removes an entry from the cache.  Its memory is freed once no copy refers to it. */
static void
evict_entry(CacheEntry *cached)
{
	hash_search(cache, &cached->relid, HASH_REMOVE, NULL);
	dlist_delete(&cached->lru_node);
	if (cached->types != NIL)
		dlist_delete(&cached->types_node);
	cache_bytes -= cached->bytes;
	cached->valid = false;
	if (cached->references == 0)
		MemoryContextDelete(cached->context);
}

static void
evict_all(void)
{
	while (!dlist_is_empty(&lru_list))
		evict_entry(dlist_head_element(CacheEntry, lru_node, &lru_list));
}

/* Reset callback of a memory context with a copy: drops its reference to the cache entry. */
static void
release_cache_entry_reference(void *arg)
{
	CacheEntry *cached = arg;

	cached->references--;
	if (cached->references == 0 && !cached->valid)
		MemoryContextDelete(cached->context);
}

static void
relcache_invalidation_callback(Datum arg, Oid relid)
{
	dlist_mutable_iter iter;
	MappingHashEntry *entry;

	invalidation_count++;
	if (!OidIsValid(relid))
	{
		evict_all();
		return;
	}
	entry = hash_search(cache, &relid, HASH_FIND, NULL);
	if (entry != NULL)
		evict_entry(entry->cached);
	dlist_foreach_modify(iter, &with_types)
	{
		CacheEntry *cached = dlist_container(CacheEntry, types_node, iter.cur);

		if (list_member_oid(cached->rowtype_relids, relid))
			evict_entry(cached);
	}
}

static void
type_invalidation_callback(Datum arg, int cacheid, uint32 hashvalue)
{
	dlist_mutable_iter iter;

	invalidation_count++;
	dlist_foreach_modify(iter, &with_types)
	{
		CacheEntry *cached = dlist_container(CacheEntry, types_node, iter.cur);

		if (hashvalue == 0 || list_member_oid(cached->types, hashvalue))
			evict_entry(cached);
	}
}

/* Returns the hash value of the row in a syscache on which the entry depends. */
static uint32
hash_value_in_syscache(const CacheEntry *cached, int cacheid)
{
	if (cacheid == FOREIGNSERVEROID)
		return cached->server_hash;
	if (cacheid == FOREIGNTABLEREL)
		return cached->table_hash;
	return cached->statistics_hash;
}

/* Syscache callback for changes of a foreign table's or server's options, or of a column's statistics. */
static void
syscache_invalidation_callback(Datum arg, int cacheid, uint32 hashvalue)
{
	dlist_mutable_iter iter;

	invalidation_count++;
	dlist_foreach_modify(iter, &lru_list)
	{
		CacheEntry *cached = dlist_container(CacheEntry, lru_node, iter.cur);

		if (hashvalue == 0 || hashvalue == hash_value_in_syscache(cached, cacheid))
			evict_entry(cached);
	}
}

/* ---- building a cache entry ---- */

static void
init_cache(void)
{
	HASHCTL		control = {.keysize = sizeof(Oid),.entrysize = sizeof(MappingHashEntry),.hcxt = TopMemoryContext};

	cache = hash_create("htable_fdw declarations", 128, &control, HASH_ELEM | HASH_BLOBS | HASH_CONTEXT);
	CacheRegisterRelcacheCallback(relcache_invalidation_callback, (Datum) 0);
	CacheRegisterSyscacheCallback(TYPEOID, type_invalidation_callback, (Datum) 0);
	CacheRegisterSyscacheCallback(FOREIGNTABLEREL, syscache_invalidation_callback, (Datum) 0);
	CacheRegisterSyscacheCallback(FOREIGNSERVEROID, syscache_invalidation_callback, (Datum) 0);
	CacheRegisterSyscacheCallback(STATRELATTINH, syscache_invalidation_callback, (Datum) 0);
}

static void add_type_dependency(CacheEntry *cached, Oid typid);

static void
add_rowtype_dependency(CacheEntry *cached, Oid typid)
{
	TupleDesc	desc = lookup_rowtype_tupdesc(typid, -1);

	cached->rowtype_relids = lappend_oid(cached->rowtype_relids, get_typ_typrelid(typid));
	for (int i = 0; i < desc->natts; i++)
	{
		if (!TupleDescAttr(desc, i)->attisdropped)
			add_type_dependency(cached, TupleDescAttr(desc, i)->atttypid);
	}
	ReleaseTupleDesc(desc);
}

/* Records that the entry depends on a type, and on the types that it consists of.  Built-in types do not change. */
static void
add_type_dependency(CacheEntry *cached, Oid typid)
{
	HeapTuple	tuple;
	Form_pg_type type;
	Oid			base;

	check_stack_depth();
	if (typid < FirstUnpinnedObjectId)
		return;
	tuple = SearchSysCache1(TYPEOID, ObjectIdGetDatum(typid));
	if (!HeapTupleIsValid(tuple))
		elog(ERROR, "cache lookup failed for type %u", typid);
	type = (Form_pg_type) GETSTRUCT(tuple);
	if (type->typtype == TYPTYPE_DOMAIN)
		base = type->typbasetype;
	else if (type->typtype == TYPTYPE_RANGE)
		base = get_range_subtype(typid);
	else if (type->typtype == TYPTYPE_MULTIRANGE)
		base = get_multirange_range(typid);
	else
		base = get_element_type(typid);
	cached->types = lappend_oid(cached->types, GetSysCacheHashValue1(TYPEOID, ObjectIdGetDatum(typid)));
	if (type->typtype == TYPTYPE_COMPOSITE)
		add_rowtype_dependency(cached, typid);
	ReleaseSysCache(tuple);
	if (OidIsValid(base))
		add_type_dependency(cached, base);
}

/* Builds a cache entry in a child of the caller's memory context, so that an error frees it. */
static CacheEntry *
build_cache_entry(Oid relid)
{
	MemoryContext caller = CurrentMemoryContext;
	MemoryContext context = GenerationContextCreate(caller, "htable_fdw declaration", ALLOCSET_SMALL_SIZES);
	CacheEntry *cached;

	MemoryContextSwitchTo(context);
	cached = palloc0(sizeof(CacheEntry));
	cached->relid = relid;
	cached->context = context;
	cached->mapping = htable_mapping_read(relid);
	cached->mapping->cached = cached;
	if (cached->mapping->nkeys > 0)
		cached->statistics_hash = GetSysCacheHashValue3(STATRELATTINH, ObjectIdGetDatum(relid),
														Int16GetDatum(cached->mapping->keys[0].column->attnum),
														BoolGetDatum(false));
	cached->table_hash = GetSysCacheHashValue1(FOREIGNTABLEREL, ObjectIdGetDatum(relid));
	cached->server_hash = GetSysCacheHashValue1(FOREIGNSERVEROID, ObjectIdGetDatum(cached->mapping->serverid));
	for (int i = 0; i < cached->mapping->natts; i++)
	{
		if (cached->mapping->columns[i] != NULL)
			add_type_dependency(cached, cached->mapping->columns[i]->typid);
	}
	MemoryContextSetIdentifier(context, cached->mapping->relname);
	MemoryContextSwitchTo(caller);
	return cached;
}

/* Updates an entry's size in the cache's total, and evicts other entries if that exceeds the limit. */
static void
update_size_and_evict_lru(CacheEntry *cached)
{
	cache_bytes -= cached->bytes;
	cached->bytes = MemoryContextMemAllocated(cached->context, false);
	cache_bytes += cached->bytes;
	while (cache_bytes > MAX_MAPPING_CACHE_BYTES && dlist_tail_element(CacheEntry, lru_node, &lru_list) != cached)
		evict_entry(dlist_tail_element(CacheEntry, lru_node, &lru_list));
}

static void
add_to_cache(CacheEntry *cached)
{
	MappingHashEntry *entry = hash_search(cache, &cached->relid, HASH_ENTER, NULL);

	entry->cached = cached;
	cached->valid = true;
	dlist_push_head(&lru_list, &cached->lru_node);
	if (cached->types != NIL)
		dlist_push_head(&with_types, &cached->types_node);
	update_size_and_evict_lru(cached);
}

/* Builds and caches an entry.  If an invalidation arrives meanwhile, the entry may be inconsistent, and is rebuilt. */
static CacheEntry *
build_entry_retrying_if_invalidated(Oid relid)
{
	uint64		before = invalidation_count;
	CacheEntry *cached = build_cache_entry(relid);

	for (int tries = 1; invalidation_count != before && tries < MAX_MAPPING_BUILD_ATTEMPTS; tries++)
	{
		MemoryContextDelete(cached->context);
		before = invalidation_count;
		cached = build_cache_entry(relid);
	}
	if (invalidation_count == before)
		add_to_cache(cached);
	MemoryContextSetParent(cached->context, TopMemoryContext);
	return cached;
}

/* ---- copies ---- */

/* Returns the column of `copy` that corresponds to a column of the cached declaration, or NULL for NULL. */
static HtableColumn *
corresponding_column_in_copy(const HtableMapping *copy, const HtableColumn *column)
{
	return column == NULL ? NULL : htable_mapping_column(copy, column->attnum);
}

static HtableMapping *
copy_mapping(const HtableMapping *mapping)
{
	HtableMapping *copy = palloc(sizeof(HtableMapping));
	HtableColumn *columns = palloc(sizeof(HtableColumn) * Max(mapping->natts, 1));

	*copy = *mapping;
	copy->options = palloc(sizeof(HtableTableOptions));
	*copy->options = *mapping->options;
	copy->columns = palloc0(sizeof(HtableColumn *) * Max(mapping->natts, 1));
	for (int i = 0; i < mapping->natts; i++)
	{
		if (mapping->columns[i] == NULL)
			continue;
		copy->columns[i] = &columns[i];
		columns[i] = *mapping->columns[i];
		if (columns[i].codec != NULL)
			columns[i].codec = htable_codec_copy(columns[i].codec);
	}
	if (mapping->keys != NULL)
		copy->keys = palloc(sizeof(HtableKeyPart) * htable_parts_and_sources(mapping));
	for (int i = 0; i < mapping->nkeys; i++)
	{
		copy->keys[i] = mapping->keys[i];
		copy->keys[i].column = corresponding_column_in_copy(copy, mapping->keys[i].column);
	}
	for (int i = mapping->nkeys; i < htable_parts_and_sources(mapping); i++)
	{
		HtableColumn *source = palloc(sizeof(HtableColumn));

		*source = *mapping->keys[i].column;
		source->codec = htable_codec_copy(source->codec);
		copy->keys[i] = mapping->keys[i];
		copy->keys[i].column = source;
	}
	copy->timestamp = corresponding_column_in_copy(copy, mapping->timestamp);
	copy->as_of = corresponding_column_in_copy(copy, mapping->as_of);
	copy->ttl = corresponding_column_in_copy(copy, mapping->ttl);
	copy->family = corresponding_column_in_copy(copy, mapping->family);
	copy->qualifier = corresponding_column_in_copy(copy, mapping->qualifier);
	copy->type = corresponding_column_in_copy(copy, mapping->type);
	return copy;
}

HtableMapping *
htable_mapping_make(Oid relid)
{
	MappingHashEntry *entry;
	CacheEntry *cached;

	if (cache == NULL)
		init_cache();
	entry = hash_search(cache, &relid, HASH_FIND, NULL);
	cached = entry != NULL ? entry->cached : build_entry_retrying_if_invalidated(relid);
	if (cached->valid)
		dlist_move_head(&lru_list, &cached->lru_node);
	htable_at_reset(CurrentMemoryContext, release_cache_entry_reference, cached);
	cached->references++;
	return copy_mapping(cached->mapping);
}

char *
htable_mapping_cached_table(Oid relid)
{
	const MappingHashEntry *entry;

	if (cache == NULL)
		return NULL;
	entry = hash_search(cache, &relid, HASH_FIND, NULL);
	return entry != NULL ? pstrdup(entry->cached->mapping->table_name) : NULL;
}

const struct HtableTableSize *
htable_mapping_histogram(HtableMapping *mapping,
						 struct HtableTableSize *(*read) (HtableMapping *mapping, MemoryContext context))
{
	CacheEntry *cached = mapping->cached;

	if (cached->histogram == NULL && (cached->histogram = read(mapping, cached->context)) != NULL && cached->valid)
		update_size_and_evict_lru(cached);
	return cached->histogram;
}
