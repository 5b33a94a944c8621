/*
 * skip.c
 *		Makes the key ranges of a skip scan.
 *
 * A probe reads the first key in some ranges.  Its leading parts are a head, behind which the conditions on
 * later parts make ranges; the next probe begins after all keys with that head.  The scan then reads these
 * ranges as it would any others.  A row that exists all the while is found, since its head is.
 *
 * The clauses are checked again, so more rows may be read at any time.  The search gives up, and leaves
 * the remaining ranges whole, at a key that does not fit the declaration and when its budget is spent.
 */
#include "source.h"

#include "common/hashfn.h"
#include "miscadmin.h"
#include "utils/hsearch.h"
#include "utils/memutils.h"

/* The results of probes are forgotten when they take so many bytes. */
#define MEMORY_LIMIT	(1024 * 1024)

/* The rescans of a join repeat the same probes, so a scan remembers their results. */
typedef struct HtableProbes
{
	MemoryContext context;
	HTAB	   *results;		/* Probe */
} HtableProbes;

typedef struct Probe
{
	HtableBytes question;		/* This has the bounds of the ranges and the time. */
	HtableBytes key;			/* It is empty if there is no row. */
} Probe;

typedef struct Search
{
	HtableScanDesc *desc;
	const HtableValues *values;
	List	   *conds;			/* These are all conditions on the key. */
	List	   *levels;			/* A head ends with each of these parts. */
	int64		time_to;
	int			budget;			/* So many more probes may be made. */
	int			nranges;
	bool		gave_up;
	List	   *sets;			/* The scan reads the union of these ranges. */
} Search;

/* ---- probes ---- */

/* Returns the first row key in the ranges without its salt, or no bytes. */
static HtableBytes
read_first_key(Search *search, const HtableRangeSet *set)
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
hash_question(const void *question, Size size)
{
	const HtableBytes *bytes = question;

	return hash_bytes(bytes->data, (int) bytes->len);
}

static int
compare_questions(const void *a, const void *b, Size size)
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
question_of(const Search *search, const HtableRangeSet *set)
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
probes_of(HtableScanDesc *desc)
{
	HASHCTL		control = {.keysize = sizeof(HtableBytes),.entrysize = sizeof(Probe),.hash = hash_question,.match = compare_questions};

	if (desc->probes != NULL && MemoryContextMemAllocated(desc->probes->context, true) < MEMORY_LIMIT)
		return desc->probes;
	if (desc->probes != NULL)
		MemoryContextDelete(desc->probes->context);
	desc->probes = NULL;
	control.hcxt = AllocSetContextCreate(desc->node->ss.ps.state->es_query_cxt, "htable_fdw skip scan", ALLOCSET_SMALL_SIZES);
	desc->probes = MemoryContextAlloc(control.hcxt, sizeof(HtableProbes));
	desc->probes->context = control.hcxt;
	desc->probes->results = hash_create("htable_fdw probes", 16, &control, HASH_ELEM | HASH_FUNCTION | HASH_COMPARE | HASH_CONTEXT);
	return desc->probes;
}

static HtableBytes
first_key(Search *search, const HtableRangeSet *set)
{
	const HtableProbes *probes = probes_of(search->desc);
	HtableBytes question = question_of(search, set);
	Probe	   *probe = hash_search(probes->results, &question, HASH_FIND, NULL);
	HtableBytes key;
	HtableBytes kept;
	MemoryContext caller;

	if (probe != NULL)
		return htable_bytes_copy(probe->key);
	key = read_first_key(search, set);
	if (search->gave_up)
		return key;
	caller = MemoryContextSwitchTo(probes->context);
	question = htable_bytes_copy(question);
	kept = htable_bytes_copy(key);
	MemoryContextSwitchTo(caller);
	probe = hash_search(probes->results, &question, HASH_ENTER, NULL);
	probe->key = kept;
	return key;
}

/* ---- the search ---- */

static void
keep(Search *search, HtableRangeSet *set)
{
	search->sets = lappend(search->sets, set);
	search->nranges += set->nranges;
}

/* Keeps those of the keys that may match, by each head that they have at this level. */
static void
narrow(Search *search, HtableRangeSet *keys, int level)
{
	int			nparts;

	if (level == list_length(search->levels))
	{
		keep(search, keys);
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
		key = search->gave_up ? (HtableBytes) {NULL, 0} : first_key(search, keys);
		if (key.len == 0)
			break;
		same = htable_pushdown_head(search->desc->mapping, key, nparts);
		search->gave_up = same == NULL;
		if (same == NULL)
			break;
		head = same->ranges;
		if (search->desc->pending != NULL)
			keep(search, htable_ranges_intersect(keys, htable_ranges_compare(HTABLE_LT, head->lower)));
		narrow(search, htable_ranges_intersect(keys, htable_pushdown_ranges_behind(search->conds, search->desc->mapping, search->values, key, nparts)),
			   level + 1);
		keys = head->has_upper ? htable_ranges_intersect(keys, htable_ranges_compare(HTABLE_GE, head->upper)) : htable_ranges_none();
	}
	/* Between and after the heads that HBase has, the transaction may have inserted rows. */
	if (search->gave_up || search->desc->pending != NULL)
		keep(search, keys);
}

HtableRangeSet *
htable_skip_ranges(HtableScanDesc *desc, const HtableValues *values, HtableRangeSet *keys, bool *gave_up)
{
	List	   *planned = htable_plan_item(desc, HTABLE_PRIVATE_SKIP);
	Search		search = {desc, values};
	HtableAsOf	as_of;

	if (planned == NIL ||
		!htable_asof_resolve(htable_plan_item(desc, HTABLE_PRIVATE_AS_OF_CONDS), desc->mapping, desc->as_of_setting, values, &as_of))
		return keys;
	search.conds = list_concat_copy(htable_plan_item(desc, HTABLE_PRIVATE_KEY_CONDS), list_nth(planned, HTABLE_SKIP_CONDS));
	search.levels = list_nth(planned, HTABLE_SKIP_LEVELS);
	search.budget = intVal(list_nth(planned, HTABLE_SKIP_BUDGET));
	search.time_to = as_of.time_to;
	keys = htable_ranges_intersect(keys, htable_pushdown_ranges(search.conds, desc->mapping, values));
	narrow(&search, keys, 0);
	*gave_up = *gave_up || (search.gave_up && htable_pushdown_is_all(keys, desc->mapping));
	return htable_ranges_union(search.sets);
}
