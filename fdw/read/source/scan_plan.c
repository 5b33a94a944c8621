/*
 * scan_plan.c
 *		Unpacks the private list of a scan's plan into an HtableScanPlan.
 *
 * A point query does this at each execution.  So no list is copied, and nothing is allocated for an absent item.  Each
 * function that returns an optional part returns NULL for NIL.
 */
#include "scan_plan.h"

/* Positions in HTABLE_PRIVATE_DIRECT. */
typedef enum DirectPlanItem
{
	DIRECT_ATTNO,
	DIRECT_SIGN,
	DIRECT_VALUE_EXPR,
	DIRECT_SETS_TAG
} DirectPlanItem;

static inline int
int_item(const List *items, int position)
{
	return intVal(list_nth(items, position));
}

static inline bool
bool_item(const List *items, int position)
{
	return boolVal(list_nth(items, position));
}

static inline double
float_item(const List *items, int position)
{
	return DatumGetFloat8(list_nth_node(Const, items, position)->constvalue);
}

/* ---- the optional parts ---- */

static const HtablePlannedLimit *
unpack_limit(const List *items)
{
	HtablePlannedLimit *limit;

	if (items == NIL)
		return NULL;
	limit = palloc_object(HtablePlannedLimit);
	limit->count_expr = linitial_int(items);
	limit->offset_expr = lsecond_int(items);
	return limit;
}

static const HtablePlannedDirect *
unpack_direct(const List *items)
{
	HtablePlannedDirect *direct;

	if (items == NIL)
		return NULL;
	direct = palloc_object(HtablePlannedDirect);
	direct->attno = (AttrNumber) int_item(items, DIRECT_ATTNO);
	direct->sign = int_item(items, DIRECT_SIGN);
	direct->value_expr = int_item(items, DIRECT_VALUE_EXPR);
	direct->sets_tag = bool_item(items, DIRECT_SETS_TAG);
	return direct;
}

static const HtablePlannedSpool *
unpack_spool(const List *items)
{
	HtablePlannedSpool *spool;

	if (items == NIL)
		return NULL;
	spool = palloc_object(HtablePlannedSpool);
	spool->run_cost = float_item(items, HTABLE_SPOOL_RUN_COST);
	spool->copy_cost = float_item(items, HTABLE_SPOOL_COPY_COST);
	spool->bytes = float_item(items, HTABLE_SPOOL_BYTES);
	spool->rows_read = float_item(items, HTABLE_SPOOL_ROWS_READ);
	return spool;
}

static const HtablePlannedPrefilter *
unpack_prefilter(const List *items)
{
	HtablePlannedPrefilter *prefilter;

	if (items == NIL)
		return NULL;
	prefilter = palloc_object(HtablePlannedPrefilter);
	prefilter->marker_rule = intVal(linitial(items));
	prefilter->attnos = lsecond(items);
	return prefilter;
}

static const HtablePlannedTimeSearch *
unpack_time_search(const List *items)
{
	HtablePlannedTimeSearch *search;

	if (items == NIL)
		return NULL;
	search = palloc_object(HtablePlannedTimeSearch);
	search->keys_in_ranges = list_nth_int(items, HTABLE_SEARCH_KEYS_IN_RANGES);
	search->recent_keys = list_nth_int(items, HTABLE_SEARCH_RECENT_KEYS);
	search->filtered_keys = list_nth_int(items, HTABLE_SEARCH_FILTERED_KEYS);
	search->knows_size = list_nth_int(items, HTABLE_SEARCH_KNOWS_SIZE) != 0;
	return search;
}

static const HtablePlannedSkip *
unpack_skip(const List *items)
{
	HtablePlannedSkip *skip;

	if (items == NIL)
		return NULL;
	skip = palloc_object(HtablePlannedSkip);
	skip->conds = list_nth(items, HTABLE_SKIP_CONDS);
	skip->probed_parts = list_nth(items, HTABLE_SKIP_LEVELS);
	skip->max_probes = int_item(items, HTABLE_SKIP_BUDGET);
	return skip;
}

static const HtablePlannedSeek *
unpack_seek(const List *items)
{
	HtablePlannedSeek *seek;

	if (items == NIL)
		return NULL;
	seek = palloc_object(HtablePlannedSeek);
	seek->signed_parts = list_nth(items, HTABLE_SEEK_SIGNED);
	seek->promised_parts = int_item(items, HTABLE_SEEK_PROMISED);
	seek->distinct_parts = int_item(items, HTABLE_SEEK_DISTINCT);
	seek->is_ordered = bool_item(items, HTABLE_SEEK_IS_ORDERED);
	seek->trial_seeks = int_item(items, HTABLE_SEEK_TRIAL);
	seek->max_reads = int_item(items, HTABLE_SEEK_BUDGET);
	seek->both_ends = bool_item(items, HTABLE_SEEK_BOTH_ENDS);
	seek->with_ties = bool_item(items, HTABLE_SEEK_WITH_TIES);
	seek->max_group_limit = int_item(items, HTABLE_SEEK_MAX_COUNT);
	seek->rows = int_item(items, HTABLE_SEEK_ROWS);
	seek->group_limit = unpack_limit(list_nth(items, HTABLE_SEEK_COUNT));
	return seek;
}

static void unpack_index_search(HtablePlannedIndexSearch *search, const List *items);

/* Returns an array with an element for each member of the list. */
static const HtablePlannedIndexSearch *
unpack_index_searches(const List *members)
{
	HtablePlannedIndexSearch *searches;

	if (members == NIL)
		return NULL;
	searches = palloc_array(HtablePlannedIndexSearch, list_length(members));
	for (int i = 0; i < list_length(members); i++)
		unpack_index_search(&searches[i], list_nth(members, i));
	return searches;
}

static void
unpack_index_search(HtablePlannedIndexSearch *search, const List *items)
{
	const List *identity = list_nth(items, HTABLE_INDEX_IDENTITY);
	const List *arms = list_nth(items, HTABLE_INDEX_ARMS);

	search->name = strVal(list_nth(items, HTABLE_INDEX_NAME));
	search->relid = (Oid) linitial_int(identity);
	search->fingerprint = (uint64) (uint32) lsecond_int(identity) << 32 | (uint32) lthird_int(identity);
	search->layout = list_nth(items, HTABLE_INDEX_LAYOUT);
	search->conds = list_nth(items, HTABLE_INDEX_CONDS);
	search->first_expr = int_item(items, HTABLE_INDEX_FIRST_EXPR);
	search->is_fixed = bool_item(items, HTABLE_INDEX_IS_FIXED);
	search->arms = unpack_index_searches(arms);
	search->narms = list_length(arms);
}

static const HtablePlannedIndex *
unpack_index(const List *items)
{
	HtablePlannedIndex *index;
	const List *alternatives;

	if (items == NIL)
		return NULL;
	index = palloc_object(HtablePlannedIndex);
	unpack_index_search(&index->search, items);
	index->expected_entries = int_item(items, HTABLE_INDEX_EXPECTED_ENTRIES);
	index->max_entries = int_item(items, HTABLE_INDEX_MAX_ENTRIES);
	index->slice_rows = int_item(items, HTABLE_INDEX_SLICE_ROWS);
	index->slice_is_first = bool_item(items, HTABLE_INDEX_SLICE_IS_FIRST);
	alternatives = list_nth(items, HTABLE_INDEX_ALTERNATIVES);
	index->alternatives = unpack_index_searches(alternatives);
	index->nalternatives = list_length(alternatives);
	return index;
}

static HtablePlannedSortKeys
unpack_sort_keys(const List *members)
{
	HtablePlannedSortKeys keys = {.n = list_length(members)};

	if (members == NIL)
		return keys;
	keys.columns = palloc_array(AttrNumber, keys.n);
	keys.operators = palloc_array(Oid, keys.n);
	keys.collations = palloc_array(Oid, keys.n);
	keys.nulls_first = palloc_array(bool, keys.n);
	for (int i = 0; i < keys.n; i++)
	{
		const List *key = list_nth(members, i);

		keys.columns[i] = (AttrNumber) linitial_oid(key);
		keys.operators[i] = lsecond_oid(key);
		keys.collations[i] = lthird_oid(key);
		keys.nulls_first[i] = lfourth_oid(key) != 0;
	}
	return keys;
}

static const HtablePlannedBatches *
unpack_index_batches(const List *items)
{
	HtablePlannedBatches *batches;

	if (items == NIL)
		return NULL;
	batches = palloc_object(HtablePlannedBatches);
	batches->fixed_parts = int_item(items, HTABLE_BATCHES_FIXED_PARTS);
	batches->sorted_parts = int_item(items, HTABLE_BATCHES_SORTED_PARTS);
	batches->has_all_sort_keys = bool_item(items, HTABLE_BATCHES_ALL_SORT_KEYS);
	batches->reversed = bool_item(items, HTABLE_BATCHES_REVERSED);
	batches->wrap_byte = int_item(items, HTABLE_BATCHES_WRAP_BYTE);
	batches->merges = bool_item(items, HTABLE_BATCHES_MERGES);
	batches->sort_keys = unpack_sort_keys(list_nth(items, HTABLE_BATCHES_SORT_KEYS));
	batches->tests_quals = bool_item(items, HTABLE_BATCHES_TESTS_QUALS);
	batches->is_bounded = bool_item(items, HTABLE_BATCHES_IS_BOUNDED);
	batches->limit = unpack_limit(list_nth(items, HTABLE_BATCHES_LIMIT));
	return batches;
}

static const HtablePlannedLookup *
unpack_lookup(const List *items)
{
	HtablePlannedLookup *lookup;

	if (items == NIL)
		return NULL;
	lookup = palloc_object(HtablePlannedLookup);
	lookup->param = int_item(items, HTABLE_LOOKUP_PARAM);
	lookup->first_value = int_item(items, HTABLE_LOOKUP_FIRST);
	lookup->expr_indexes = list_nth(items, HTABLE_LOOKUP_EXPR_INDEXES);
	lookup->early_stop = int_item(items, HTABLE_LOOKUP_EARLY_STOP);
	return lookup;
}

/* ---- the whole plan ---- */

static void
unpack_unsent_conds(HtableScanPlan *plan, const List *items)
{
	plan->nunsent_conds = 0;
	plan->unsent_quals = NIL;
	if (items == NIL)
		return;
	plan->nunsent_conds = intVal(linitial(items));
	plan->unsent_quals = lsecond(items);
}

/* The target remains a list, since htable_target_make also takes it from the plan of a ModifyTable. */
static void
unpack_target(HtableScanPlan *plan, List *target)
{
	plan->target = target;
	plan->target_operation = CMD_UNKNOWN;
	plan->compared_attnos = NIL;
	if (target == NIL)
		return;
	plan->target_operation = intVal(linitial(target));
	plan->compared_attnos = lsecond(target);
}

void
htable_scan_plan_unpack(HtableScanPlan *plan, const ForeignScan *scan)
{
	const List *items = scan->fdw_private;
	Integer    *replan_rows = list_nth(items, HTABLE_PRIVATE_REPLAN_ROWS);
	String	   *why_underived = list_nth(items, HTABLE_PRIVATE_UNDERIVED);

	Assert(list_length(items) == HTABLE_PRIVATES);
	plan->key_conds = list_nth(items, HTABLE_PRIVATE_KEY_CONDS);
	plan->key_filter = list_nth(items, HTABLE_PRIVATE_KEY_FILTER);
	plan->time_conds = list_nth(items, HTABLE_PRIVATE_TIME_CONDS);
	plan->time_end_conds = list_nth(items, HTABLE_PRIVATE_TIME_END_CONDS);
	plan->cell_conds = list_nth(items, HTABLE_PRIVATE_CELL_CONDS);
	plan->as_of_conds = list_nth(items, HTABLE_PRIVATE_AS_OF_CONDS);
	unpack_unsent_conds(plan, list_nth(items, HTABLE_PRIVATE_UNSENT));

	plan->attnos = list_nth(items, HTABLE_PRIVATE_ATTNOS);
	plan->marker_rule = int_item(items, HTABLE_PRIVATE_MARKER);
	plan->marker_attno = (AttrNumber) int_item(items, HTABLE_PRIVATE_MARKER_ATTNO);
	plan->map_keys = list_nth(items, HTABLE_PRIVATE_MAP_KEYS);
	plan->map_members = list_nth(items, HTABLE_PRIVATE_MAP_MEMBERS);

	plan->row_bytes = int_item(items, HTABLE_PRIVATE_ROW_BYTES);
	plan->short_read_rows = int_item(items, HTABLE_PRIVATE_SHORT);
	plan->replan_rows = replan_rows != NULL ? intVal(replan_rows) : 0;

	plan->reversed = bool_item(items, HTABLE_PRIVATE_REVERSED);
	plan->takes_all_rows = bool_item(items, HTABLE_PRIVATE_WHOLE);
	plan->any_order = bool_item(items, HTABLE_PRIVATE_ANY_ORDER);
	plan->merges_buckets = bool_item(items, HTABLE_PRIVATE_MERGED);
	plan->lists_keys = bool_item(items, HTABLE_PRIVATE_POINTS);
	plan->changes_most_blocks = bool_item(items, HTABLE_PRIVATE_REWRITES);
	plan->is_locked = bool_item(items, HTABLE_PRIVATE_LOCKED);

	unpack_target(plan, list_nth(items, HTABLE_PRIVATE_TARGET));
	plan->unread_attnos = list_nth(items, HTABLE_PRIVATE_UNREAD);

	plan->pushed_reasons = list_nth(items, HTABLE_PRIVATE_PUSHED_REASONS);
	plan->local_reasons = list_nth(items, HTABLE_PRIVATE_LOCAL_REASONS);
	plan->why_underived = why_underived != NULL ? strVal(why_underived) : NULL;

	plan->limit = unpack_limit(list_nth(items, HTABLE_PRIVATE_LIMIT));
	plan->direct = unpack_direct(list_nth(items, HTABLE_PRIVATE_DIRECT));
	plan->spool = unpack_spool(list_nth(items, HTABLE_PRIVATE_SPOOL));
	plan->prefilter = unpack_prefilter(list_nth(items, HTABLE_PRIVATE_PREFILTER));
	plan->time_search = unpack_time_search(list_nth(items, HTABLE_PRIVATE_SEARCH));
	plan->skip = unpack_skip(list_nth(items, HTABLE_PRIVATE_SKIP));
	plan->seek = unpack_seek(list_nth(items, HTABLE_PRIVATE_SEEK));
	plan->index = unpack_index(list_nth(items, HTABLE_PRIVATE_INDEX));
	plan->index_batches = unpack_index_batches(list_nth(items, HTABLE_PRIVATE_INDEX_BATCHES));
	plan->lookup = unpack_lookup(list_nth(items, HTABLE_PRIVATE_LOOKUP));
}

void
htable_scan_plan_set_direct(ForeignScan *scan, const HtablePlannedDirect *direct)
{
	/* The list's members are in the order of DirectPlanItem. */
	List	   *items = list_make4(makeInteger(direct->attno), makeInteger(direct->sign),
								   makeInteger(direct->value_expr), makeBoolean(direct->sets_tag));

	lfirst(list_nth_cell(scan->fdw_private, HTABLE_PRIVATE_TARGET)) = NULL;
	lfirst(list_nth_cell(scan->fdw_private, HTABLE_PRIVATE_DIRECT)) = items;
}
