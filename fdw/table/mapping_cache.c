/*
 * mapping_cache.c
 *		Declarations of foreign tables, cached in the backend from one query to the next.
 *
 * A declaration is made of many entries of the catalogues, and a query needs it
 * twice: for its plan, and when its scan begins.  Who asks for it gets structs of
 * his own, in which he notes what his query does with the columns, and codecs of his
 * own, which remember things while they run.  The strings and lists in them are
 * those of the cached declaration: it stays until the last memory context with a copy
 * is reset.  So a running scan goes on with what it began with.
 *
 * Rules kept here:
 *	- PostgreSQL tells by callbacks when something has changed that a declaration is
 *	  made of, and nobody gets that declaration any more.
 *	- Callbacks come at any moment, also while a declaration is made, and in aborts.
 *	  They raise nothing and take no memory.
 *	- No role and no setting goes into a declaration.  Functions of users' types are
 *	  looked up for each copy.
 *	- A declaration that makes no sense is an error each time, and is not cached.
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
 * Bytes of all cached declarations, beyond which those go that were not used for the
 * longest time.  A table of five columns takes 16 kB.
 */
#define MOST_BYTES	(16 * 1024 * 1024)

/* Something may change each time that a declaration is made; then it serves one query. */
#define MOST_TRIES	5

typedef struct HtableCacheEntry
{
	Oid			relid;
	HtableMapping *mapping;		/* nobody changes it */
	MemoryContext context;		/* of this struct, too */
	Size		bytes;
	int			references;		/* memory contexts that have a copy */
	bool		valid;			/* it is in `cache` and the lists */
	uint32		table;			/* hash values of its entries in the catalogues */
	uint32		server;
	uint32		statistics;		/* This is for the first key column. */
	struct HtableTableSize *histogram;	/* It is NULL until the planner has found one. */
	List	   *types;			/* likewise, as Oids: types of users that its columns are made of */
	List	   *rows;			/* relations whose rows are such a type */
	dlist_node	use;			/* in by_use */
	dlist_node	typed;			/* in with_types, if it has such types */
} CacheEntry;

typedef struct HashEntry
{
	Oid			relid;
	CacheEntry *cached;
} HashEntry;

/* NULL: nothing was cached yet. */
static HTAB *cache = NULL;

/* The last used one first. */
static dlist_head by_use = DLIST_STATIC_INIT(by_use);

static dlist_head with_types = DLIST_STATIC_INIT(with_types);
static Size cache_bytes = 0;

/* Callbacks that have come. */
static uint64 changes = 0;

/* ---- changes: all of this raises nothing ---- */

/* Nobody gets it any more. */
static void
forget(CacheEntry *cached)
{
	hash_search(cache, &cached->relid, HASH_REMOVE, NULL);
	dlist_delete(&cached->use);
	if (cached->types != NIL)
		dlist_delete(&cached->typed);
	cache_bytes -= cached->bytes;
	cached->valid = false;
	if (cached->references == 0)
		MemoryContextDelete(cached->context);
}

static void
forget_all(void)
{
	while (!dlist_is_empty(&by_use))
		forget(dlist_head_element(CacheEntry, use, &by_use));
}

/* A copy is gone. */
static void
release(void *arg)
{
	CacheEntry *cached = arg;

	cached->references--;
	if (cached->references == 0 && !cached->valid)
		MemoryContextDelete(cached->context);
}

static void
relation_changed(Datum arg, Oid relid)
{
	dlist_mutable_iter iter;
	HashEntry  *entry;

	changes++;
	if (!OidIsValid(relid))
	{
		forget_all();
		return;
	}
	entry = hash_search(cache, &relid, HASH_FIND, NULL);
	if (entry != NULL)
		forget(entry->cached);
	dlist_foreach_modify(iter, &with_types)
	{
		CacheEntry *cached = dlist_container(CacheEntry, typed, iter.cur);

		if (list_member_oid(cached->rows, relid))
			forget(cached);
	}
}

static void
type_changed(Datum arg, int cacheid, uint32 hashvalue)
{
	dlist_mutable_iter iter;

	changes++;
	dlist_foreach_modify(iter, &with_types)
	{
		CacheEntry *cached = dlist_container(CacheEntry, typed, iter.cur);

		if (hashvalue == 0 || list_member_oid(cached->types, hashvalue))
			forget(cached);
	}
}

/* The options of a foreign table or server have changed, or the statistics of a column. */
static void
row_changed(Datum arg, int cacheid, uint32 hashvalue)
{
	dlist_mutable_iter iter;

	changes++;
	dlist_foreach_modify(iter, &by_use)
	{
		CacheEntry *cached = dlist_container(CacheEntry, use, iter.cur);

		if (hashvalue == 0 || hashvalue == (cacheid == FOREIGNSERVEROID ? cached->server : cacheid == FOREIGNTABLEREL ? cached->table : cached->statistics))
			forget(cached);
	}
}

/* ---- making one ---- */

static void
init_cache(void)
{
	HASHCTL		control = {.keysize = sizeof(Oid),.entrysize = sizeof(HashEntry),.hcxt = TopMemoryContext};

	cache = hash_create("htable_fdw declarations", 128, &control, HASH_ELEM | HASH_BLOBS | HASH_CONTEXT);
	CacheRegisterRelcacheCallback(relation_changed, (Datum) 0);
	CacheRegisterSyscacheCallback(TYPEOID, type_changed, (Datum) 0);
	CacheRegisterSyscacheCallback(FOREIGNTABLEREL, row_changed, (Datum) 0);
	CacheRegisterSyscacheCallback(FOREIGNSERVEROID, row_changed, (Datum) 0);
	CacheRegisterSyscacheCallback(STATRELATTINH, row_changed, (Datum) 0);
}

static void note_type(CacheEntry *cached, Oid typid);

static void
note_row(CacheEntry *cached, Oid typid)
{
	TupleDesc	desc = lookup_rowtype_tupdesc(typid, -1);

	cached->rows = lappend_oid(cached->rows, get_typ_typrelid(typid));
	for (int i = 0; i < desc->natts; i++)
	{
		if (!TupleDescAttr(desc, i)->attisdropped)
			note_type(cached, TupleDescAttr(desc, i)->atttypid);
	}
	ReleaseTupleDesc(desc);
}

/* Notes a type, and those that it is made of.  PostgreSQL's own do not change. */
static void
note_type(CacheEntry *cached, Oid typid)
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
	base = type->typtype == TYPTYPE_DOMAIN ? type->typbasetype
		: type->typtype == TYPTYPE_RANGE ? get_range_subtype(typid)
		: type->typtype == TYPTYPE_MULTIRANGE ? get_multirange_range(typid) : get_element_type(typid);
	cached->types = lappend_oid(cached->types, GetSysCacheHashValue1(TYPEOID, ObjectIdGetDatum(typid)));
	if (type->typtype == TYPTYPE_COMPOSITE)
		note_row(cached, typid);
	ReleaseSysCache(tuple);
	if (OidIsValid(base))
		note_type(cached, base);
}

/* In a memory context below the caller's, which so takes it along if this fails. */
static CacheEntry *
make_entry(Oid relid)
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
		cached->statistics = GetSysCacheHashValue3(STATRELATTINH, ObjectIdGetDatum(relid),
												   Int16GetDatum(cached->mapping->keys[0].column->attnum), BoolGetDatum(false));
	cached->table = GetSysCacheHashValue1(FOREIGNTABLEREL, ObjectIdGetDatum(relid));
	cached->server = GetSysCacheHashValue1(FOREIGNSERVEROID, ObjectIdGetDatum(cached->mapping->serverid));
	for (int i = 0; i < cached->mapping->natts; i++)
	{
		if (cached->mapping->columns[i] != NULL)
			note_type(cached, cached->mapping->columns[i]->typid);
	}
	MemoryContextSetIdentifier(context, cached->mapping->relname);
	MemoryContextSwitchTo(caller);
	return cached;
}

static void
count_bytes(CacheEntry *cached)
{
	cache_bytes -= cached->bytes;
	cached->bytes = MemoryContextMemAllocated(cached->context, false);
	cache_bytes += cached->bytes;
	while (cache_bytes > MOST_BYTES && dlist_tail_element(CacheEntry, use, &by_use) != cached)
		forget(dlist_tail_element(CacheEntry, use, &by_use));
}

static void
add_to_cache(CacheEntry *cached)
{
	HashEntry  *entry = hash_search(cache, &cached->relid, HASH_ENTER, NULL);

	entry->cached = cached;
	cached->valid = true;
	dlist_push_head(&by_use, &cached->use);
	if (cached->types != NIL)
		dlist_push_head(&with_types, &cached->typed);
	count_bytes(cached);
}

/* What has changed while it was made may be in it by half: then it is made again. */
static CacheEntry *
make_current_entry(Oid relid)
{
	uint64		before = changes;
	CacheEntry *cached = make_entry(relid);

	for (int tries = 1; changes != before && tries < MOST_TRIES; tries++)
	{
		MemoryContextDelete(cached->context);
		before = changes;
		cached = make_entry(relid);
	}
	if (changes == before)
		add_to_cache(cached);
	MemoryContextSetParent(cached->context, TopMemoryContext);
	return cached;
}

/* ---- copies ---- */

/* The column of the copy that stands where this one does in the cached declaration. */
static HtableColumn *
copied(const HtableMapping *copy, const HtableColumn *column)
{
	return column == NULL ? NULL : copy->columns[column->attnum - 1];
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
		copy->keys = palloc(sizeof(HtableKeyPart) * mapping->nkeys);
	for (int i = 0; i < mapping->nkeys; i++)
	{
		copy->keys[i] = mapping->keys[i];
		copy->keys[i].column = copied(copy, mapping->keys[i].column);
	}
	copy->timestamp = copied(copy, mapping->timestamp);
	copy->as_of = copied(copy, mapping->as_of);
	copy->ttl = copied(copy, mapping->ttl);
	copy->family = copied(copy, mapping->family);
	copy->qualifier = copied(copy, mapping->qualifier);
	copy->type = copied(copy, mapping->type);
	return copy;
}

HtableMapping *
htable_mapping_make(Oid relid)
{
	HashEntry  *entry;
	CacheEntry *cached;

	if (cache == NULL)
		init_cache();
	entry = hash_search(cache, &relid, HASH_FIND, NULL);
	cached = entry != NULL ? entry->cached : make_current_entry(relid);
	if (cached->valid)
		dlist_move_head(&by_use, &cached->use);
	htable_at_reset(CurrentMemoryContext, release, cached);
	cached->references++;
	return copy_mapping(cached->mapping);
}

char *
htable_mapping_cached_table(Oid relid)
{
	const HashEntry *entry = cache != NULL ? hash_search(cache, &relid, HASH_FIND, NULL) : NULL;

	return entry != NULL ? pstrdup(entry->cached->mapping->table_name) : NULL;
}

const struct HtableTableSize *
htable_mapping_histogram(HtableMapping *mapping, struct HtableTableSize *(*read) (HtableMapping *mapping, MemoryContext context))
{
	CacheEntry *cached = mapping->cached;

	if (cached->histogram == NULL && (cached->histogram = read(mapping, cached->context)) != NULL && cached->valid)
		count_bytes(cached);
	return cached->histogram;
}
