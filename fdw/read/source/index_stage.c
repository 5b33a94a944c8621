/*
 * index_stage.c
 *		The stage that narrows a read to the row keys that a secondary index lists.
 *
 * It collects all candidates first, since a row may have several entries, and the overlay needs key order.  The read
 * keeps all its predicates, so whatever goes wrong with the index, the request can be passed on unchanged.
 *
 * The planner often has to guess how many entries an index lists.  If there are far more, the stage tries the other
 * indexes and the table's own key ranges, each up to a limit that grows until one of them ends within it.
 *
 * A page of rows is filled at once by the table if matches are frequent, but only by the index if they are rare or
 * late.  So after each attempt at the index, the stage returns the matches in a slice of the table of a similar size.
 *
 * A row that changes meanwhile may move its entry from the unread part of the ranges to the part that has been read.
 * A raw scan still finds the deleted entry, unless a major compaction has removed it.  Phoenix's mark for unverified
 * entries is ignored, since after a failed write the only right entry has it.
 *
 * For an OR, the stage unites the keys of several indexes and of the row key.  A row may then also move from an index
 * that is read later to one that has been read, so all are scanned raw.
 *
 * With the option "mvcc" no scan is raw, since the images list the entries that were removed after the snapshot.
 */
#include "index.h"

#include "lib/qunique.h"
#include "miscadmin.h"
#include "utils/lsyscache.h"
#include "utils/memutils.h"
#include "utils/plancache.h"

/*
 * Index entries that were deleted within this time are still used to find rows. The time covers HBase's tolerance for
 * clock skew (hbase.master.maxclockskew), and a write that is slow to delete its old entry.
 */
#define USE_DELETED_INDEX_ENTRIES_FOR_MS	60000

/* Limit on the entries from which other ways to the rows are tried.  Fetching fewer rows costs only a few RPCs more. */
#define MIN_ENTRIES_TO_TRY_ALTERNATIVES	400

typedef struct IndexStage
{
	HtableSource source;
	/* Why the planned index was not used; NULL if it always was. */
	const char *not_used_reason;
	int64		first_read_at;	/* Time of the first read of an index, in ms; 0 before it. */

	/* State of the current execution of the scan, which ends with a rescan. */
	HtableFetch fetch;
	bool		input_is_open;
	MemoryContext run_context;
	int64		limit;			/* Maximum number of entries in the next read of the index; 0 for all. */
	int64		slice_rows;		/* Size of the next slice of the table; 0 if the scan reads no slices. */
	HtableRequest rest;			/* Request for the keys after the current slice; no `ranges` if there is no slice. */
	uint64		nreturned;		/* Rows returned since the input was opened. */
} IndexStage;

/* One read of an index, and the row keys that it has found. */
typedef struct IndexSearch
{
	const HtablePlannedIndexSearch *planned;
	HtableIndex *index;			/* NULL if the index has changed since planning. */
	const HtableIndexBatch *batch;	/* If not NULL, its ranges are read in key order. */
	int64		limit;			/* Maximum number of entries to read; 0 for all. */
	const HtableMapping *table;
	const HtableRangeSet *wanted;	/* The unsalted row keys that the request asks for. */

	MemoryContext context;		/* Memory of the following fields. */
	rc_range   *keys;
	size_t		nkeys;
	size_t		capacity;
	Size		bytes;
	int64		nentries;		/* Entries that have been read, in all indexes of a union. */
	int64		ndeleted;		/* Entries that were deleted long ago, for which no row is fetched. */
	rc_bytes	last_entry;		/* The entry that reached the limit, without its salt; otherwise empty. */
} IndexSearch;

static const char too_many_keys[] = "The row keys exceed work_mem.";
static const char too_many_entries[] = "The index lists too many rows.";
static const char slice_comes_first[] = "The first rows of the table have enough matches.";

static void
index_stage_begin(HtableSource *source)
{
	HtableScanDesc *desc = source->desc;

	desc->index = htable_index_rebuild_from_plan(desc->mapping, &desc->plan.index->search);
}

/* ---- ranges of entries ---- */

static HtableRangeSet *
key_ranges_of_index(const HtablePlannedIndexSearch *planned, const HtableIndex *index, const HtableValues *values)
{
	int			first = planned->first_expr;
	HtableValues own = {values->n - first, values->values + first, values->nulls + first, values->types + first};

	return htable_pushdown_ranges(planned->conds, index->entries, &own);
}

HtableRangeSet *
htable_index_key_ranges_to_scan(const HtableScanDesc *desc, const HtableValues *values)
{
	return key_ranges_of_index(&desc->plan.index->search, desc->index, values);
}

int64
htable_index_max_entries(const HtableScanDesc *desc)
{
	int64		planned = desc->plan.index->max_entries;

	return planned > 0 ? planned : (int64) work_mem * 1024 / HTABLE_INDEX_KEY_OVERHEAD_BYTES;
}

HtableRangeSet *
htable_index_ranges_of_row(const HtableIndex *index, const HtableMapping *table, const Bitmapset *used,
						   const TupleTableSlot *slot)
{
	const HtableMapping *entries = index->entries;
	HtableValues values = {entries->natts, slot->tts_values, slot->tts_isnull, palloc_array(Oid, entries->natts)};
	List	   *conds = NIL;

	for (int i = 0; bms_is_member(i, used); i++)
	{
		int			column = entries->keys[i].column->attnum - 1;
		List	   *cond;

		if (values.nulls[column] && entries->keys[i].nullable)
			cond = list_make1(makeInteger(HTABLE_COND_NULL));
		else
			cond = list_make3(makeInteger(HTABLE_COND_COMPARE), makeInteger(HTABLE_EQ), makeInteger(column));
		values.types[column] = getBaseType(table->columns[column]->typid);
		conds = lappend(conds, list_make3(makeInteger(HTABLE_COND_PART), makeInteger(i), cond));
	}
	return htable_pushdown_ranges(conds, entries, &values);
}

/* Computes the index key at which a search for the indexed values of the slot's row would begin. */
bool
htable_index_key_for_row(const HtableScanDesc *desc, const TupleTableSlot *slot, rc_bytes *position)
{
	Bitmapset  *used = htable_pushdown_parts(desc->plan.index->search.conds);
	const HtableRangeSet *set = htable_index_ranges_of_row(desc->index, desc->mapping, used, slot);

	if (set->nranges == 0)
		return false;
	*position = set->ranges[0].lower;
	if (!set->ranges[0].lower_inclusive)
		*position = htable_bytes_join(*position, (rc_bytes) {(const uint8_t *) "", 1});
	return true;
}

/* ---- candidates ---- */

/* Do delete markers older than `time` hide all cells of the index entry?  A family's markers precede its cells. */
static bool
index_entry_deleted_before(const rc_row *entry, int64 time)
{
	const rc_cell *marker = NULL;

	for (const rc_cell *cell = entry->cells; cell < entry->cells + entry->ncells; cell++)
	{
		if (marker != NULL && rc_bytes_equal(marker->family, cell->family) && cell->timestamp <= marker->timestamp)
			continue;
		if (cell->type != RC_CELL_DELETE_FAMILY || (int64) cell->timestamp >= time)
			return false;
		marker = cell;
	}
	return true;
}

/* Adds a row key that the index lists to search->keys. Returns false if the keys now exceed work_mem. */
static bool
add_candidate_row_key(void *ctx, rc_bytes key)
{
	IndexSearch *search = ctx;

	if (!htable_ranges_contain(search->wanted, htable_salt_skip(search->table, key)))
		return true;
	if (search->nkeys == search->capacity)
	{
		search->capacity *= 2;
		search->keys = repalloc_huge(search->keys, sizeof(rc_range) * search->capacity);
	}
	key = htable_bytes_copy(key);
	search->keys[search->nkeys++] = (rc_range) {key, key, true, true};
	search->bytes += HTABLE_INDEX_KEY_OVERHEAD_BYTES + key.len;
	return search->bytes <= Min((Size) work_mem * 1024, MaxAllocSize);
}

/*
 * Stops this scan from using the index, and returns `reason`.  `discard_plans` discards cached plans, which might now
 * scan the table many times, or could use another index.
 */
static const char *
stop_using_index(HtableIndex *index, const char *reason, bool discard_plans)
{
	if (index != NULL)
		index->is_lost = true;
	if (discard_plans)
		ResetPlanCache();
	return reason;
}

static const char *
fall_back_or_raise_index_error(const HtableScanDesc *desc, HtableIndex *index, const rc_error *err)
{
	if (!htable_status_means_index_unreadable(err->status))
		htable_raise(desc->connection, index->entries->table_name, err);
	htable_index_avoid_in_plans(desc->connection, desc->mapping, index);
	if (err->status == RC_ACCESS_DENIED)
		return stop_using_index(index, "HBase does not let the user read the index.", true);
	return stop_using_index(index, "The index is missing or disabled in HBase.", true);
}

/*
 * Adds the row keys of the open scanner's index entries to search->keys.  Returns NULL, or the reason why the list is
 * useless.
 */
static const char *
collect_row_keys_of_entries(IndexStage *stage, IndexSearch *search, HtableIndex *index)
{
	const HtableScanDesc *desc = stage->source.desc;
	MemoryContext scratch = AllocSetContextCreate(CurrentMemoryContext, "htable_fdw index entry", ALLOCSET_SMALL_SIZES);
	/*
	 * In an application's index, a delete marker may have the timestamp of the deleted cells rather than the time of
	 * the deletion, so deleted entries of any age count.
	 */
	int64		since = OidIsValid(index->relid) ? 0 : stage->first_read_at - USE_DELETED_INDEX_ENTRIES_FOR_MS;
	const rc_row *entry;
	StringInfoData buffer;
	rc_error	err;

	initStringInfo(&buffer);
	htable_session_set_deadline(desc->connection);
	while (htable_host_next_row(stage->fetch.scanner, &entry, &err) == RC_OK)
	{
		MemoryContext caller;
		rc_bytes	key;
		bool		is_valid;

		CHECK_FOR_INTERRUPTS();
		if (entry == NULL)
			return NULL;
		if (++search->nentries == search->limit)
			search->last_entry = htable_bytes_copy(htable_salt_skip(index->entries, entry->key));
		if (index_entry_deleted_before(entry, since))
		{
			search->ndeleted++;
			continue;
		}
		caller = MemoryContextSwitchTo(scratch);
		is_valid = htable_row_key_from_index_entry(index, desc->mapping, entry->key, &buffer);
		MemoryContextSwitchTo(caller);
		MemoryContextReset(scratch);
		key = (rc_bytes) {(const uint8_t *) buffer.data, buffer.len};
		if (!is_valid)
			return "An entry of the index is malformed.";
		if (!add_candidate_row_key(search, key))
			return too_many_keys;
	}
	return fall_back_or_raise_index_error(desc, index, &err);
}

/*
 * Adds the rows that the transaction may have given an entry, or that have lost theirs since the snapshot, in the part
 * of the ranges that has been read.
 */
static bool
add_row_keys_without_entries(const HtableScanDesc *desc, IndexSearch *search, const HtableIndex *index,
							 const HtableRangeSet *ranges)
{
	if (search->last_entry.len > 0 && search->batch == NULL)
		return true;
	if (search->last_entry.len > 0)
		ranges = htable_ranges_intersect(ranges, htable_ranges_compare(search->batch->reversed ? HTABLE_GE : HTABLE_LE,
																	   search->last_entry));
	if (desc->images != NULL)
	{
		HtableImageSet removed = htable_image_set(desc->mapping->relid, index->entries->table_name,
												  HTABLE_IMAGES_BY_KEY, desc->images->snapshot);
		const rc_range *read = htable_fetch_ranges(ranges);

		for (int i = 0; i < ranges->nranges; i++)
		{
			if (!htable_visit_removed_entries(&removed, read[i], add_candidate_row_key, search))
				return false;
		}
	}
	return htable_uncommitted_entries_visit(index, ranges, add_candidate_row_key, search) &&
		htable_uncommitted_entries_visit(index, NULL, add_candidate_row_key, search);
}

/* Returns the reason why the index is unusable now; NULL if it is usable. */
static const char *
why_index_is_unusable(IndexStage *stage, HtableIndex *index)
{
	const HtableScanDesc *desc = stage->source.desc;
	const char *obstacle;

	if (index == NULL)
		return stop_using_index(NULL, "The index has changed.", true);
	if (index->is_lost)
		return stage->not_used_reason;
	if (desc->images != NULL &&
		(index->definition == NULL || htable_indexes_may_be_too_new(desc->mapping->relid, desc->images)))
		return stop_using_index(index, "The index may lack rows of the snapshot.", false);
	obstacle = htable_why_index_is_unreadable(desc->connection, desc->mapping, index);
	if (obstacle != NULL)
		return stop_using_index(index, obstacle, true);
	return NULL;
}

/* Adds the row keys of an index's entries in these ranges.  Returns NULL, or why the search cannot be completed. */
static const char *
read_entries(IndexStage *stage, const HtableRequest *request, IndexSearch *search, HtableIndex *index,
			 HtableRangeSet *ranges)
{
	HtableScanDesc *desc = stage->source.desc;
	const char *obstacle;
	/* An update may move a row's entry to a place that has been read; see the head of this file. */
	bool		entries_may_move = request->entries != NULL || !search->planned->is_fixed || search->planned->narms > 0;
	rc_read		read = {
		.raw = desc->images == NULL && entries_may_move,
		.any_order = search->batch == NULL,.reversed = search->batch != NULL && search->batch->reversed,
		.limit = search->limit > 0 ? search->limit - search->nentries : 0
	};

	ranges = htable_ranges_keys(ranges);
	if (ranges->nranges == 0)
		return NULL;
	htable_fill_key_read(&read, desc->connection, index->entries, ranges, &request->read);
	stage->fetch = (HtableFetch) {desc->connection, index->entries->table_name, &desc->counters.stats};
	htable_fetch_open(&stage->fetch, &read);
	obstacle = collect_row_keys_of_entries(stage, search, index);
	htable_fetch_close(&stage->fetch, false);
	if (obstacle == NULL && index->definition != NULL && !add_row_keys_without_entries(desc, search, index, ranges))
		obstacle = too_many_keys;
	/* Check the index again, since a rebuild may have emptied it while it was being read. */
	if (obstacle == NULL)
		obstacle = why_index_is_unusable(stage, index);
	if (obstacle == NULL && search->last_entry.len > 0)
		return too_many_entries;
	return obstacle;
}

static const char *
add_single_row_keys(IndexSearch *search, HtableRangeSet *keys)
{
	keys = htable_ranges_keys(keys);
	for (int i = 0; i < keys->nranges; i++)
	{
		if (!htable_range_is_point(&keys->ranges[i]))
			return "An arm of the OR has a range of row keys.";
	}
	keys = htable_salt_ranges(search->table, keys);
	for (int i = 0; i < keys->nranges; i++)
	{
		if (!add_candidate_row_key(search, keys->ranges[i].lower))
			return too_many_keys;
	}
	return NULL;
}

/* Adds the row keys of all arms of a union.  The arms of one index share a read. */
static const char *
read_arms(IndexStage *stage, const HtableRequest *request, IndexSearch *search)
{
	const HtablePlannedIndexSearch *arms = search->planned->arms;
	int			narms = search->planned->narms;
	HtableMapping *table = stage->source.desc->mapping;
	HtableIndex row_key = {.entries = table};
	const char *obstacle = NULL;

	for (int first = 0, end = 0; first < narms && obstacle == NULL; first = end)
	{
		HtableIndex *index;
		List	   *ranges = NIL;

		if (first == 0)
			index = search->index;
		else if (arms[first].name[0] == '\0')
			index = &row_key;
		else
		{
			index = htable_index_rebuild_from_plan(table, &arms[first]);
			obstacle = why_index_is_unusable(stage, index);
			if (obstacle != NULL)
				return stop_using_index(search->index, obstacle, false);
		}
		for (; end < narms && strcmp(arms[end].name, arms[first].name) == 0; end++)
			ranges = lappend(ranges, key_ranges_of_index(&arms[end], index, &request->values));
		if (index == &row_key)
			obstacle = add_single_row_keys(search, htable_ranges_union(ranges));
		else
			obstacle = read_entries(stage, request, search, index, htable_ranges_union(ranges));
		search->index->is_lost |= index->is_lost;
	}
	return obstacle;
}

/* Returns the entries that a search in a single index reads. */
static HtableRangeSet *
entry_ranges_of_search(const HtableRequest *request, const IndexSearch *search)
{
	if (search->batch != NULL)
		return search->batch->ranges;
	if (request->entries != NULL)
		return request->entries;
	return key_ranges_of_index(search->planned, search->index, &request->values);
}

/*
 * Reads an index or a union into search->keys, and returns NULL if they are complete.  Otherwise returns the reason,
 * which is too_many_entries if only the limit has ended the read.
 */
static const char *
search_index(IndexStage *stage, const HtableRequest *request, IndexSearch *search)
{
	const char *obstacle = why_index_is_unusable(stage, search->index);
	bool		is_union = search->planned->narms > 0;
	MemoryContext caller;

	Assert(!is_union || (search->batch == NULL && request->entries == NULL));
	search->context = AllocSetContextCreate(CurrentMemoryContext, "htable_fdw candidates", ALLOCSET_DEFAULT_SIZES);
	if (obstacle != NULL)
		return obstacle;
	caller = MemoryContextSwitchTo(search->context);
	search->table = stage->source.desc->mapping;
	search->wanted = request->ranges;
	search->capacity = 16;
	search->keys = palloc_array(rc_range, search->capacity);
	if (is_union)
		obstacle = read_arms(stage, request, search);
	else
		obstacle = read_entries(stage, request, search, search->index, entry_ranges_of_search(request, search));
	MemoryContextSwitchTo(caller);
	return obstacle;
}

/* ---- other ways to the rows ---- */

/* Replaces *search by that of another index, and returns true, if one has fewer entries than search->limit. */
static bool
find_smaller_index(IndexStage *stage, const HtableRequest *request, IndexSearch *search)
{
	const HtableScanDesc *desc = stage->source.desc;
	const HtablePlannedIndex *planned = desc->plan.index;

	for (int i = 0; i < planned->nalternatives; i++)
	{
		const HtablePlannedIndexSearch *alternative = &planned->alternatives[i];
		IndexSearch other = {
			alternative, htable_index_rebuild_from_plan(desc->mapping, alternative), NULL, search->limit
		};

		if (search_index(stage, request, &other) == NULL)
		{
			MemoryContextDelete(search->context);
			*search = other;
			return true;
		}
		MemoryContextDelete(other.context);
	}
	return false;
}

/* Do the request's own key ranges have fewer than `limit` rows? */
static bool
key_ranges_are_smaller(IndexStage *stage, const HtableRequest *request, int64 limit)
{
	return !htable_pushdown_is_all(request->ranges, stage->source.desc->mapping) &&
		htable_find_nth_key(stage->source.desc, request->ranges, (rc_read) {.any_order = true,.limit = limit},
							&request->read).len == 0;
}

static void
set_read_to_request_ranges(const HtableScanDesc *desc, HtableRequest *request)
{
	const HtableRangeSet *keys = htable_request_row_keys(desc, request);

	request->read.ranges = htable_fetch_ranges(keys);
	request->read.nranges = keys->nranges;
}

/* Narrows the read to the next slice of the table, and keeps the other keys in stage->rest. */
static void
restrict_read_to_slice(IndexStage *stage, HtableRequest *request)
{
	bool		reversed = request->read.reversed;
	rc_bytes	last = htable_find_nth_key(stage->source.desc, request->ranges,
										   (rc_read) {.reversed = reversed,.limit = stage->slice_rows}, &request->read);
	HtableRangeSet *after_last;
	HtableRangeSet *up_to_last;

	if (last.len == 0)
		return;
	after_last = htable_ranges_compare(reversed ? HTABLE_LT : HTABLE_GT, last);
	up_to_last = htable_ranges_compare(reversed ? HTABLE_GE : HTABLE_LE, last);
	stage->rest = *request;
	stage->rest.ranges = htable_ranges_keys(htable_ranges_intersect(request->ranges, after_last));
	request->ranges = htable_ranges_intersect(request->ranges, up_to_last);
	set_read_to_request_ranges(stage->source.desc, request);
	set_read_to_request_ranges(stage->source.desc, &stage->rest);
}

/* Returns the limit on the entries of the first read of the planned index; 0 for none. */
static int64
first_entry_limit(const HtableScanDesc *desc, const HtableRequest *request, int64 slice_rows)
{
	const HtablePlannedIndex *planned = desc->plan.index;

	if (slice_rows > 0)
		return Max(planned->expected_entries, slice_rows + HTABLE_READ_COST_IN_ROWS);
	if (request->batch != NULL)
		return request->batch->limit;
	if (request->entries != NULL)
		return request->max_rows;
	if (planned->nalternatives == 0 && htable_pushdown_is_all(request->ranges, desc->mapping))
		return planned->max_entries;
	return Max(planned->expected_entries, MIN_ENTRIES_TO_TRY_ALTERNATIVES);
}

/* Fills *search with the row keys to read, and returns NULL; or returns why the table must be scanned instead. */
static const char *
find_row_keys(IndexStage *stage, const HtableRequest *request, bool slice_is_first, IndexSearch *search)
{
	const HtableScanDesc *desc = stage->source.desc;
	const HtablePlannedIndex *planned = desc->plan.index;
	int64		most = planned->max_entries;
	int64		limit = stage->limit;
	const char *obstacle;

	if (most == 0)
		most = PG_INT64_MAX;
	if (request->takes_all)
		return "One scan has read the rows for all executions.";
	if (!htable_enable_index)
		return stop_using_index(desc->index, "\"htable_fdw.enable_index\" is off.", false);
	if (request->as_of.time_to != PG_INT64_MAX)
		return stop_using_index(desc->index, "The table is read as of a point in time.", false);
	if (slice_is_first && desc->index != NULL && !desc->index->is_lost)
		return slice_comes_first;
	/* An index that only gives the order lists all rows. */
	if (request->batch == NULL && planned->search.conds == NIL && planned->nalternatives == 0 &&
		desc->mapping->options->full_scan == HTABLE_FULL_SCAN_ALLOW)
		return too_many_entries;
	if (stage->slice_rows > 0)
		limit = Min(limit, most);
	for (;; limit = Min(limit * HTABLE_INDEX_LIMIT_GROWTH, most))
	{
		*search = (IndexSearch) {&planned->search, desc->index, request->batch, limit};
		obstacle = search_index(stage, request, search);
		if (obstacle != too_many_entries || request->entries != NULL)
			return obstacle;
		if (limit >= MIN_ENTRIES_TO_TRY_ALTERNATIVES && find_smaller_index(stage, request, search))
		{
			stage->not_used_reason = "Another index lists fewer rows.";
			return NULL;
		}
		/* In the index of a queue, most entries may be deleted ones, which say nothing of the rows to fetch. */
		if (limit >= most && 2 * search->ndeleted > limit)
			most = limit * HTABLE_INDEX_LIMIT_GROWTH;
		if (stage->slice_rows > 0 && limit < most && 2 * search->ndeleted <= limit)
		{
			stage->limit = limit * HTABLE_INDEX_LIMIT_GROWTH;
			return slice_comes_first;
		}
		if (request->batch == NULL && limit >= most)
			return too_many_entries;
		/* The table's keys are not worth counting if the next read of the index is the last in any case. */
		if (limit >= MIN_ENTRIES_TO_TRY_ALTERNATIVES && limit * HTABLE_INDEX_LIMIT_GROWTH < most &&
			key_ranges_are_smaller(stage, request, limit))
			return too_many_entries;
		if (request->batch != NULL)
			return NULL;
		MemoryContextDelete(search->context);
	}
}

/* ---- the stage ---- */

static int
compare_unsalted_keys(const void *a, const void *b, void *mapping)
{
	const rc_bytes *x = a;
	const rc_bytes *y = b;

	return htable_bytes_compare(htable_salt_skip(mapping, *x), htable_salt_skip(mapping, *y));
}

/* Makes the request read the row keys that a search has found, in the order that the plan promises. */
static void
restrict_read_to_keys(const HtableScanDesc *desc, HtableRequest *request, const IndexSearch *search)
{
	rc_read    *read = &request->read;

	read->as_listed = desc->plan.merges_buckets;
	read->salt_buckets = 0;
	if (read->as_listed)
		qsort_arg(search->keys, search->nkeys, sizeof(rc_range), compare_unsalted_keys, desc->mapping);
	else
		qsort(search->keys, search->nkeys, sizeof(rc_range), htable_bytes_order);
	read->ranges = search->keys;
	read->nranges = qunique(search->keys, search->nkeys, sizeof(rc_range), htable_bytes_order);
	read->cache_blocks = read->cache_blocks || htable_is_short_read(desc, (double) read->nranges);
	read->expected = RC_EXPECT_PRESENT;
	request->nranges = (int) read->nranges;
	request->listed = (HtableListedRows) {search->index, read->ranges, request->nranges};
	htable_omit_keys_of_own_rows(desc, request);
	if (search->batch == NULL)
		return;
	request->batch->is_partial = true;
	request->batch->last_entry = search->last_entry;
	/* A later batch may reach any row that is inserted meanwhile. */
	if (search->last_entry.len > 0)
		request->later = request->ranges;
}

/*
 * Opens the input stage for the row keys that the index lists. Returns true even if it lists none, since the
 * transaction's uncommitted changes may add rows.
 */
static bool
open_input(IndexStage *stage, HtableRequest *request, bool slice_is_first)
{
	HtableSource *source = &stage->source;
	IndexSearch search = {NULL};
	const char *obstacle = find_row_keys(stage, request, slice_is_first, &search);
	HtableRequest slice;

	stage->rest.ranges = NULL;
	stage->nreturned = 0;
	if (obstacle != NULL)
	{
		if (search.last_entry.len > 0)
			request->last_entry = htable_bytes_copy(search.last_entry);
		if (search.context != NULL)
			MemoryContextDelete(search.context);
		request->has_too_many = (obstacle == too_many_keys || obstacle == too_many_entries) && request->entries != NULL;
		if (request->has_too_many)
			return false;
		stage->not_used_reason = obstacle;
		htable_request_check_full_scan(source->desc, request);
	}
	else
		restrict_read_to_keys(source->desc, request, &search);
	if (obstacle == slice_comes_first)
	{
		/* The stages above keep the ranges of the whole request. */
		slice = *request;
		request = &slice;
		restrict_read_to_slice(stage, request);
	}
	stage->input_is_open = request->read.nranges > 0 && htable_source_open(source->input, request);
	return true;
}

static bool
index_stage_open(HtableSource *source, HtableRequest *request)
{
	IndexStage *stage = (IndexStage *) source;
	const HtablePlannedIndex *planned = source->desc->plan.index;

	if (stage->first_read_at == 0)
		stage->first_read_at = htable_instant_now();
	stage->run_context = CurrentMemoryContext;
	stage->slice_rows = 0;
	if (request->entries == NULL && !request->read.as_listed)
		stage->slice_rows = planned->slice_rows;
	stage->limit = first_entry_limit(source->desc, request, stage->slice_rows);
	return open_input(stage, request, stage->slice_rows > 0 && planned->slice_is_first);
}

/* Continues after a slice that has not filled the page.  Returns false if nothing is left to read. */
static bool
open_rest(IndexStage *stage)
{
	HtableRequest rest = stage->rest;
	MemoryContext caller;

	if (rest.ranges == NULL || rest.ranges->nranges == 0 ||
		(rest.read.limit > 0 && stage->nreturned >= rest.read.limit))
		return false;
	if (rest.read.limit > 0)
		rest.read.limit -= stage->nreturned;
	/* A slice is read twice: for its last key, and for its matches.  One without any speaks for the index. */
	stage->slice_rows = Max(stage->slice_rows, stage->limit / (rest.read.reversed ? HTABLE_REVERSE_STEP_ROWS : 2));
	if (stage->nreturned == 0)
		stage->limit *= HTABLE_INDEX_LIMIT_GROWTH;
	stage->not_used_reason = NULL;
	htable_source_each(stage->source.input, close, HTABLE_CLOSE_RUN);
	caller = MemoryContextSwitchTo(stage->run_context);
	open_input(stage, &rest, false);
	MemoryContextSwitchTo(caller);
	return true;
}

static bool
index_stage_next(HtableSource *source, HtableSourceRow *row)
{
	IndexStage *stage = (IndexStage *) source;

	while (!stage->input_is_open || !htable_source_next(source->input, row))
	{
		if (row->awaited != NULL || !open_rest(stage))
			return false;
	}
	stage->nreturned++;
	return true;
}

static void
index_stage_close(HtableSource *source, HtableClose how)
{
	htable_fetch_close(&((IndexStage *) source)->fetch, how == HTABLE_CLOSE_ABORT);
}

static void
index_stage_explain(HtableSource *source, HtableExplainSection part, const HtableCounters *counters, ExplainState *es)
{
	const char *not_used_reason = ((IndexStage *) source)->not_used_reason;
	const HtablePlannedBatches *batches = source->desc->plan.index_batches;
	const HtablePlannedIndexSearch *search = &source->desc->plan.index->search;
	const char *names = search->name;

	if (part != HTABLE_EXPLAIN_QUALS)
		return;
	for (int i = 1; i < search->narms; i++)
	{
		const char *name = search->arms[i].name;

		if (strcmp(name, search->arms[i - 1].name) == 0)
			continue;
		if (name[0] == '\0')
			names = psprintf("%s or row key", names);
		else
			names = psprintf("%s or index %s", names, name);
	}
	ExplainPropertyText("Row Search", psprintf("found by index %s, then read by key", names), es);
	if (batches != NULL && batches->sorted_parts > 0)
		ExplainPropertyText("Index Batches", "in the order of the query, up to its LIMIT", es);
	else if (batches != NULL)
		ExplainPropertyText("Index Batches", "until the query stops", es);
	if (not_used_reason != NULL)
		ExplainPropertyText("Index Not Used", not_used_reason, es);
}

const HtableSourceOps htable_index_stage = {
	sizeof(IndexStage),.begin = index_stage_begin,.open = index_stage_open,.next = index_stage_next,
	.close = index_stage_close,.explain = index_stage_explain
};
