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

/* Size at which the skip scan's cache of first keys in key ranges is emptied. */
#define FIRST_KEY_CACHE_MAX_BYTES	(1024 * 1024)

/*
 * A skip scan's cache of the first row key in given key ranges, since the rescans of a join repeat the same searches.
 */
typedef struct HtableFirstKeyCache
{
	MemoryContext context;
	HTAB	   *results;		/* Hash table of Probe entries. */
} HtableFirstKeyCache;

typedef struct FirstKeyCacheEntry
{
	HtableBytes cache_key;		/* The read's upper time bound and range bounds, serialized. */
	HtableBytes key;			/* First row key in the ranges; empty if they contain no row. */
} FirstKeyCacheEntry;

typedef struct SkipScanRangeSearch
{
	HtableScanDesc *desc;
	const HtableValues *values;
	List	   *conds;			/* All conditions on the row key. */
	/* For each nested search for distinct key prefixes, the last key part of the prefix. */
	List	   *prefix_end_parts;
	int64		time_to;
	int			key_reads_left;			/* Number of single-key reads that the search may still make. */
	int			nranges;
	bool		gave_up;
	List	   *result_range_sets;			/* Result: HtableRangeSets whose union the scan reads. */
} SkipScanRangeSearch;

/* ---- probes ---- */

/* Returns a key before `key` whose row may have been deleted since the snapshot, or else `key`, which may be empty. */
static HtableBytes
first_key_with_images(const HtableScanDesc *desc, const HtableRangeSet *set, HtableBytes key)
{
	HtableImageKeys keys = HTABLE_IMAGES_BY_KEY;
	HtableBytes earlier;

	if (desc->mapping->options->salt_buckets > 0)
		keys = HTABLE_IMAGES_BY_UNSALTED_KEY;
	if (key.len > 0)
		set = htable_ranges_intersect(set, htable_ranges_compare(HTABLE_LT, key));
	earlier = htable_first_key_with_image(desc, keys, htable_fetch_ranges(set), set->nranges);
	return earlier.len > 0 ? earlier : key;
}

/* Returns the first row key in the ranges without its salt, or an empty key if there is no row. */
static HtableBytes
read_first_key_in_ranges(SkipScanRangeSearch *search, const HtableRangeSet *set)
{
	HtableScanDesc *desc = search->desc;
	const HtableMapping *mapping = desc->mapping;
	HtableFetch fetch = {desc->connection, mapping->table_name, &desc->counters.stats, &search->gave_up};
	HtableBytes key = {NULL, 0};
	rc_read		all = {
		.table = htable_text_bytes(mapping->table_name),.ranges = htable_fetch_ranges(set),.nranges = set->nranges,
		.time_to = search->time_to,.max_versions = 1,.raw = mapping->options->raw,.limit = 1,.cache_blocks = true,
		.salt_buckets = mapping->options->salt_buckets,.charge = htable_budget(),.may_reopen = true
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
		/* If the table lacks a requested family, read all families: the scan itself may not need the missing one. */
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
	if (desc->images != NULL && !search->gave_up)
		return first_key_with_images(desc, set, key);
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
serialize_range_bound(StringInfo out, HtableBytes bound, int32 flags)
{
	int32		head[] = {(int32) bound.len, flags};

	appendBinaryStringInfo(out, (const char *) head, sizeof(head));
	if (bound.len > 0)
		appendBinaryStringInfo(out, (const char *) bound.data, (int) bound.len);
}

static HtableBytes
make_cache_key_of_ranges(const SkipScanRangeSearch *search, const HtableRangeSet *set)
{
	StringInfoData out;

	initStringInfo(&out);
	appendBinaryStringInfo(&out, (const char *) &search->time_to, sizeof(search->time_to));
	for (int i = 0; i < set->nranges; i++)
	{
		serialize_range_bound(&out, set->ranges[i].lower, set->ranges[i].lower_inclusive);
		if (set->ranges[i].has_upper)
			serialize_range_bound(&out, set->ranges[i].upper, set->ranges[i].upper_inclusive);
	}
	return (HtableBytes) {(const uint8_t *) out.data, out.len};
}

static HtableFirstKeyCache *
get_first_key_cache(HtableScanDesc *desc)
{
	HASHCTL		control = {
		.keysize = sizeof(HtableBytes),.entrysize = sizeof(FirstKeyCacheEntry),.hash = hash_cache_key,
		.match = compare_cache_keys
	};

	if (desc->probes != NULL && MemoryContextMemAllocated(desc->probes->context, true) < FIRST_KEY_CACHE_MAX_BYTES)
		return desc->probes;
	if (desc->probes != NULL)
		MemoryContextDelete(desc->probes->context);
	desc->probes = NULL;
	control.hcxt = AllocSetContextCreate(desc->node->ss.ps.state->es_query_cxt, "htable_fdw skip scan",
										 ALLOCSET_SMALL_SIZES);
	desc->probes = MemoryContextAlloc(control.hcxt, sizeof(HtableFirstKeyCache));
	desc->probes->context = control.hcxt;
	desc->probes->results = hash_create("htable_fdw probes", 16, &control,
										HASH_ELEM | HASH_FUNCTION | HASH_COMPARE | HASH_CONTEXT);
	return desc->probes;
}

static HtableBytes
first_key_in_ranges_cached(SkipScanRangeSearch *search, const HtableRangeSet *set)
{
	const HtableFirstKeyCache *probes = get_first_key_cache(search->desc);
	HtableBytes cache_key = make_cache_key_of_ranges(search, set);
	FirstKeyCacheEntry *probe = hash_search(probes->results, &cache_key, HASH_FIND, NULL);
	HtableBytes key;
	HtableBytes kept;
	MemoryContext caller;

	if (probe != NULL)
		return htable_bytes_copy(probe->key);
	key = read_first_key_in_ranges(search, set);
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
add_ranges_to_result(SkipScanRangeSearch *search, HtableRangeSet *set)
{
	search->result_range_sets = lappend(search->result_range_sets, set);
	search->nranges += set->nranges;
}

/* Adds to the result the subranges of `keys` that may match, by probing for each distinct key prefix at this level. */
static void
narrow_ranges_by_key_prefixes(SkipScanRangeSearch *search, HtableRangeSet *keys, int level)
{
	int			nparts;

	if (level == list_length(search->prefix_end_parts))
	{
		add_ranges_to_result(search, keys);
		return;
	}
	nparts = list_nth_int(search->prefix_end_parts, level) + 1;
	while (keys->nranges > 0 && !search->gave_up)
	{
		HtableBytes key;
		const HtableRangeSet *same;
		const HtableRange *head;

		CHECK_FOR_INTERRUPTS();
		search->gave_up = search->key_reads_left-- < 0 || search->nranges > HTABLE_KEY_RANGES_MAX;
		if (search->gave_up)
			break;
		key = first_key_in_ranges_cached(search, keys);
		if (key.len == 0)
			break;
		same = htable_pushdown_head(search->desc->mapping, key, nparts);
		search->gave_up = same == NULL;
		if (same == NULL)
			break;
		head = same->ranges;
		if (search->desc->pending != NULL)
			add_ranges_to_result(search, htable_ranges_intersect(keys, htable_ranges_compare(HTABLE_LT, head->lower)));
		narrow_ranges_by_key_prefixes(search,
									  htable_ranges_intersect(keys,
				htable_pushdown_ranges_behind(search->conds, search->desc->mapping, search->values, key, nparts)),
									  level + 1);
		if (head->has_upper)
			keys = htable_ranges_intersect(keys, htable_ranges_compare(HTABLE_GE, head->upper));
		else
			keys = htable_ranges_none();
	}
	/* The transaction may have inserted rows between and after the key prefixes that HBase has. */
	if (search->gave_up || search->desc->pending != NULL)
		add_ranges_to_result(search, keys);
}

HtableRangeSet *
htable_skip_scan_key_ranges(HtableScanDesc *desc, const HtableValues *values, HtableRangeSet *keys, bool *gave_up)
{
	const HtablePlannedSkip *planned = desc->plan.skip;
	SkipScanRangeSearch search = {desc, values};
	HtableAsOf	as_of;

	if (planned == NULL ||
		!htable_asof_resolve_for_scan(desc->plan.as_of_conds, desc->mapping, desc->as_of_setting, values, &as_of))
		return keys;
	search.conds = list_concat_copy(desc->plan.key_conds, planned->conds);
	search.prefix_end_parts = planned->probed_parts;
	search.key_reads_left = planned->max_probes;
	search.time_to = as_of.time_to;
	keys = htable_ranges_intersect(keys, htable_pushdown_ranges(search.conds, desc->mapping, values));
	narrow_ranges_by_key_prefixes(&search, keys, 0);
	*gave_up = *gave_up || (search.gave_up && htable_pushdown_is_all(keys, desc->mapping));
	return htable_ranges_union(search.result_range_sets);
}
