/*
 * skip.c
 *		Makes the key ranges of a skip scan.
 *
 * A probe reads the first key in some ranges.  That key's leading parts are called a head.  The conditions on later
 * parts yield ranges within the head, and the next probe begins after all keys with that head.  The scan then reads
 * these ranges as usual.  A row that exists throughout the scan is found, because a probe finds its head.
 *
 * The clauses are rechecked locally, so reading extra rows is harmless.  The search gives up, and keeps the remaining
 * ranges whole, at a key that does not fit the declaration or when its budget is spent.
 */
#include "source.h"

#include "common/hashfn.h"
#include "miscadmin.h"
#include "utils/hsearch.h"
#include "utils/memutils.h"

/* Size at which the cache of probe results is emptied. */
#define PROBE_CACHE_MAX_BYTES	(1024 * 1024)

/* A scan's cache of probe results, since the rescans of a join repeat the same probes. */
typedef struct HtableProbes
{
	MemoryContext context;
	HTAB	   *results;		/* Hash table of Probe entries. */
} HtableProbes;

typedef struct Probe
{
	HtableBytes cache_key;		/* The read's upper time bound and range bounds, serialized. */
	HtableBytes key;			/* First row key in the ranges; empty if they contain no row. */
} Probe;

typedef struct SkipSearch
{
	HtableScanDesc *desc;
	const HtableValues *values;
	List	   *conds;			/* All conditions on the row key. */
	List	   *levels;			/* For each level of probes, the last key part of its prefix. */
	int64		time_to;
	int			budget;			/* Number of probes that may still be made. */
	int			nranges;
	bool		gave_up;
	List	   *sets;			/* Result: HtableRangeSets whose union the scan reads. */
} SkipSearch;

/* ---- probes ---- */

/* Returns the first row key in the ranges without its salt, or an empty key if there is no row. */
static HtableBytes
read_first_key(SkipSearch *search, const HtableRangeSet *set)
{
	HtableScanDesc *desc = search->desc;
	const HtableMapping *mapping = desc->mapping;
	HtableFetch fetch = {desc->connection, mapping->table_name, &desc->counters.stats, &search->gave_up};
	HtableBytes key = {NULL, 0};
	rc_read		all = {
		.table = htable_text_bytes(mapping->table_name),.ranges = htable_fetch_ranges(set),.nranges = set->nranges,
		.time_to = search->time_to,.max_versions = 1,.raw = mapping->options->raw,.limit = 1,.cache_blocks = true,
		.salt_buckets = mapping->options->salt_buckets
	};
	rc_read		declared;

	if (mapping->options->can->filters && !all.raw)
		all.filter = htable_fetch_key_filter(desc->connection);
	declared = all;
	htable_columnset_families(&declared, mapping);
	desc->counters.probes++;
	PG_TRY();
	{
		const rc_row *row;

		htable_fetch_open(&fetch, &declared);
		/* The scan itself may not need a family that the table lacks. */
		fetch.otherwise = &all;
		row = htable_fetch_next(&fetch);
		if (row != NULL)
			key = htable_bytes_copy(htable_salt_skip(mapping, row->key));
		search->gave_up = search->gave_up || (row != NULL && key.len == 0);
	}
	PG_FINALLY();
	{
		htable_fetch_close(&fetch, false);
	}
	PG_END_TRY();
	return key;
}

static uint32
hash_cache_key(const void *cache_key, Size size)
{
	const HtableBytes *bytes = cache_key;

	return hash_bytes(bytes->data, (int) bytes->len);
}

static int
compare_cache_keys(const void *a, const void *b, Size size)
{
	return htable_bytes_order(a, b);
}

static void
append_bound(StringInfo out, HtableBytes bound, int32 flags)
{
	int32		head[] = {(int32) bound.len, flags};

	appendBinaryStringInfo(out, (const char *) head, sizeof(head));
	if (bound.len > 0)
		appendBinaryStringInfo(out, (const char *) bound.data, (int) bound.len);
}

static HtableBytes
make_cache_key(const SkipSearch *search, const HtableRangeSet *set)
{
	StringInfoData out;

	initStringInfo(&out);
	appendBinaryStringInfo(&out, (const char *) &search->time_to, sizeof(search->time_to));
	for (int i = 0; i < set->nranges; i++)
	{
		append_bound(&out, set->ranges[i].lower, set->ranges[i].lower_inclusive);
		if (set->ranges[i].has_upper)
			append_bound(&out, set->ranges[i].upper, set->ranges[i].upper_inclusive);
	}
	return (HtableBytes) {(const uint8_t *) out.data, out.len};
}

static HtableProbes *
get_probe_cache(HtableScanDesc *desc)
{
	HASHCTL		control = {
		.keysize = sizeof(HtableBytes),.entrysize = sizeof(Probe),.hash = hash_cache_key,.match = compare_cache_keys
	};

	if (desc->probes != NULL && MemoryContextMemAllocated(desc->probes->context, true) < PROBE_CACHE_MAX_BYTES)
		return desc->probes;
	if (desc->probes != NULL)
		MemoryContextDelete(desc->probes->context);
	desc->probes = NULL;
	control.hcxt = AllocSetContextCreate(desc->node->ss.ps.state->es_query_cxt, "htable_fdw skip scan",
										 ALLOCSET_SMALL_SIZES);
	desc->probes = MemoryContextAlloc(control.hcxt, sizeof(HtableProbes));
	desc->probes->context = control.hcxt;
	desc->probes->results = hash_create("htable_fdw probes", 16, &control,
										HASH_ELEM | HASH_FUNCTION | HASH_COMPARE | HASH_CONTEXT);
	return desc->probes;
}

static HtableBytes
cached_first_key(SkipSearch *search, const HtableRangeSet *set)
{
	const HtableProbes *probes = get_probe_cache(search->desc);
	HtableBytes cache_key = make_cache_key(search, set);
	Probe	   *probe = hash_search(probes->results, &cache_key, HASH_FIND, NULL);
	HtableBytes key;
	HtableBytes kept;
	MemoryContext caller;

	if (probe != NULL)
		return htable_bytes_copy(probe->key);
	key = read_first_key(search, set);
	if (search->gave_up)
		return key;
	caller = MemoryContextSwitchTo(probes->context);
	cache_key = htable_bytes_copy(cache_key);
	kept = htable_bytes_copy(key);
	MemoryContextSwitchTo(caller);
	probe = hash_search(probes->results, &cache_key, HASH_ENTER, NULL);
	probe->key = kept;
	return key;
}

/* ---- the search ---- */

static void
keep_ranges(SkipSearch *search, HtableRangeSet *set)
{
	search->sets = lappend(search->sets, set);
	search->nranges += set->nranges;
}

/* Adds to the result the subranges of `keys` that may match, by probing for each distinct key prefix at this level. */
static void
narrow_ranges(SkipSearch *search, HtableRangeSet *keys, int level)
{
	int			nparts;

	if (level == list_length(search->levels))
	{
		keep_ranges(search, keys);
		return;
	}
	nparts = list_nth_int(search->levels, level) + 1;
	while (keys->nranges > 0 && !search->gave_up)
	{
		HtableBytes key;
		const HtableRangeSet *same;
		const HtableRange *head;

		CHECK_FOR_INTERRUPTS();
		search->gave_up = search->budget-- < 0 || search->nranges > HTABLE_KEY_RANGES_MAX;
		key = search->gave_up ? (HtableBytes) {NULL, 0} : cached_first_key(search, keys);
		if (key.len == 0)
			break;
		same = htable_pushdown_head(search->desc->mapping, key, nparts);
		search->gave_up = same == NULL;
		if (same == NULL)
			break;
		head = same->ranges;
		if (search->desc->pending != NULL)
			keep_ranges(search, htable_ranges_intersect(keys, htable_ranges_compare(HTABLE_LT, head->lower)));
		narrow_ranges(search,
					  htable_ranges_intersect(keys, htable_pushdown_ranges_behind(search->conds, search->desc->mapping,
																				  search->values, key, nparts)),
					  level + 1);
		keys = head->has_upper ? htable_ranges_intersect(keys, htable_ranges_compare(HTABLE_GE, head->upper)) :
			htable_ranges_none();
	}
	/* The transaction may have inserted rows between and after the key prefixes that HBase has. */
	if (search->gave_up || search->desc->pending != NULL)
		keep_ranges(search, keys);
}

HtableRangeSet *
htable_skip_ranges(HtableScanDesc *desc, const HtableValues *values, HtableRangeSet *keys, bool *gave_up)
{
	List	   *planned = htable_plan_item(desc, HTABLE_PRIVATE_SKIP);
	SkipSearch	search = {desc, values};
	HtableAsOf	as_of;

	if (planned == NIL ||
		!htable_asof_resolve(htable_plan_item(desc, HTABLE_PRIVATE_AS_OF_CONDS), desc->mapping, desc->as_of_setting,
							 values, &as_of))
		return keys;
	search.conds = list_concat_copy(htable_plan_item(desc, HTABLE_PRIVATE_KEY_CONDS),
									list_nth(planned, HTABLE_SKIP_CONDS));
	search.levels = list_nth(planned, HTABLE_SKIP_LEVELS);
	search.budget = intVal(list_nth(planned, HTABLE_SKIP_BUDGET));
	search.time_to = as_of.time_to;
	keys = htable_ranges_intersect(keys, htable_pushdown_ranges(search.conds, desc->mapping, values));
	narrow_ranges(&search, keys, 0);
	*gave_up = *gave_up || (search.gave_up && htable_pushdown_is_all(keys, desc->mapping));
	return htable_ranges_union(search.sets);
}
