/*
 * index_stage.c
 *		The stage that narrows a read to the row keys that a secondary index lists.
 *
 * It collects all candidates first, since a row may have several entries, and the overlay needs key order.  The read
 * keeps all its predicates, so whatever goes wrong with the index, the request can be passed on unchanged.
 *
 * A row that changes meanwhile may move its entry from the unread part of the ranges to the part that has been read.
 * A raw scan still finds the deleted entry, unless a major compaction has removed it.  Phoenix's mark for unverified
 * entries is ignored, since after a failed write the only right entry has it.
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

typedef struct IndexStage
{
	HtableSource source;
	/* Why the table was scanned instead of the index; NULL if that has not happened. */
	const char *table_scan_reason;

	/* State of the current execution of the scan, which ends with a rescan. */
	HtableFetch fetch;
	bool		input_is_open;
	rc_range   *keys;
	size_t		nkeys;
	size_t		capacity;
	Size		bytes;
} IndexStage;

static const char too_many_keys[] = "The row keys exceed work_mem.";

static void *
index_plan_item(const HtableScanDesc *desc, HtableIndexPlanItem item)
{
	return list_nth(htable_plan_item(desc, HTABLE_PRIVATE_INDEX), item);
}

static void
index_stage_begin(HtableSource *source)
{
	source->desc->index = htable_index_rebuild_from_plan(source->desc->mapping,
														 htable_plan_item(source->desc, HTABLE_PRIVATE_INDEX));
}

/* ---- ranges of entries ---- */

HtableRangeSet *
htable_index_key_ranges_to_scan(const HtableScanDesc *desc, const HtableValues *values)
{
	int			first = intVal(index_plan_item(desc, HTABLE_INDEX_FIRST_EXPR));
	HtableValues own = {values->n - first, values->values + first, values->nulls + first, values->types + first};

	return htable_pushdown_ranges(index_plan_item(desc, HTABLE_INDEX_CONDS), desc->index->entries, &own);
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
		List	   *cond = values.nulls[column] && entries->keys[i].nullable ?
			list_make1(makeInteger(HTABLE_COND_NULL)) :
			list_make3(makeInteger(HTABLE_COND_COMPARE), makeInteger(HTABLE_EQ), makeInteger(column));

		values.types[column] = getBaseType(table->columns[column]->typid);
		conds = lappend(conds, list_make3(makeInteger(HTABLE_COND_PART), makeInteger(i), cond));
	}
	return htable_pushdown_ranges(conds, entries, &values);
}

/* Computes the index key at which a search for the indexed values of the slot's row would begin. */
bool
htable_index_key_for_row(const HtableScanDesc *desc, const TupleTableSlot *slot, rc_bytes *position)
{
	Bitmapset  *used = htable_pushdown_parts(index_plan_item(desc, HTABLE_INDEX_CONDS));
	const HtableRangeSet *set = htable_index_ranges_of_row(desc->index, desc->mapping, used, slot);

	if (set->nranges == 0)
		return false;
	*position = set->ranges[0].lower;
	if (!set->ranges[0].lower_inclusive)
		*position = htable_bytes_join(*position, (rc_bytes) {(const uint8_t *) "", 1});
	return true;
}

/* ---- candidates ---- */

static void
open_index_table_scanner(IndexStage *stage, const HtableRequest *request, const HtableRangeSet *ranges)
{
	HtableScanDesc *desc = stage->source.desc;
	const HtableMapping *entries = desc->index->entries;
	rc_read		read = {
		.table = htable_text_bytes(entries->table_name),.ranges = htable_fetch_ranges(ranges),
		.nranges = ranges->nranges,
		.raw = request->entries != NULL || !boolVal(index_plan_item(desc, HTABLE_INDEX_IS_FIXED)),
		.time_to = PG_INT64_MAX,.max_versions = 1,.cache_blocks = true,.filter_ranges = request->read.filter_ranges,
		.whole = true,.any_order = true,.small_rows = true,.scan_window = request->read.scan_window,
		.scan_concurrency = request->read.scan_concurrency,.fetch_bytes = request->read.fetch_bytes
	};

	htable_columnset_families(&read, entries);
	read.filter = read.raw ? htable_fetch_no_values_filter(desc->connection) :
		htable_fetch_key_filter(desc->connection);
	stage->fetch = (HtableFetch) {desc->connection, entries->table_name, &desc->counters.stats};
	htable_fetch_open(&stage->fetch, &read);
}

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

/* Adds a row key that the index lists to stage->keys. Returns false if the keys now exceed work_mem. */
static bool
add_candidate_row_key(IndexStage *stage, rc_bytes key)
{
	if (stage->nkeys == stage->capacity)
	{
		stage->capacity *= 2;
		stage->keys = repalloc_huge(stage->keys, sizeof(rc_range) * stage->capacity);
	}
	key = htable_bytes_copy(key);
	stage->keys[stage->nkeys++] = (rc_range) {key, key, true, true};
	stage->bytes += HTABLE_INDEX_KEY_OVERHEAD_BYTES + key.len;
	return stage->bytes <= Min((Size) work_mem * 1024, MaxAllocSize);
}

/*
 * Stops this scan from using the index, and returns `reason`.  `replans` discards cached plans, which might now scan
 * the table many times, or could use another index.
 */
static const char *
stop_using_index(IndexStage *stage, const char *reason, bool discard_plans)
{
	if (stage->source.desc->index != NULL)
		stage->source.desc->index->is_lost = true;
	if (discard_plans)
		ResetPlanCache();
	return reason;
}

static const char *
fall_back_or_raise_index_error(IndexStage *stage, const rc_error *err)
{
	const HtableScanDesc *desc = stage->source.desc;

	if (!htable_status_means_index_unreadable(err->status))
		htable_raise(desc->connection, desc->index->entries->table_name, err);
	htable_index_avoid_in_plans(desc->connection, desc->mapping, desc->index);
	return stop_using_index(stage, err->status == RC_ACCESS_DENIED ? "HBase does not let the user read the index." :
							"The index is missing or disabled in HBase.", true);
}

/*
 * Adds the row keys of the open scanner's index entries to stage->keys.  Returns NULL, or the reason why the list is
 * incomplete.
 */
static const char *
collect_row_keys_of_entries(IndexStage *stage, const HtableRangeSet *wanted, MemoryContext scratch)
{
	const HtableScanDesc *desc = stage->source.desc;
	/*
	 * In an application's index, a delete marker may have the timestamp of the deleted cells rather than the time of
	 * the deletion, so deleted entries of any age count.
	 */
	int64		since = OidIsValid(desc->index->relid) ? 0 : htable_instant_now() - USE_DELETED_INDEX_ENTRIES_FOR_MS;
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
		if (index_entry_deleted_before(entry, since))
			continue;
		caller = MemoryContextSwitchTo(scratch);
		is_valid = htable_row_key_from_index_entry(desc->index, desc->mapping, entry->key, &buffer);
		MemoryContextSwitchTo(caller);
		MemoryContextReset(scratch);
		key = (rc_bytes) {(const uint8_t *) buffer.data, buffer.len};
		if (!is_valid)
			return "An entry of the index is malformed.";
		if (htable_ranges_contain(wanted, htable_salt_skip(desc->mapping, key)) && !add_candidate_row_key(stage, key))
			return too_many_keys;
	}
	return fall_back_or_raise_index_error(stage, &err);
}

/* Returns the reason why the index is unusable now, so that the table must be scanned; NULL if it is usable. */
static const char *
why_index_is_unusable(IndexStage *stage)
{
	const HtableScanDesc *desc = stage->source.desc;
	const char *obstacle;

	if (desc->index != NULL && desc->index->is_lost)
		return stage->table_scan_reason;
	obstacle = desc->index == NULL ? "The index has changed." :
		htable_why_index_is_unreadable(desc->connection, desc->mapping, desc->index);
	return obstacle != NULL ? stop_using_index(stage, obstacle, true) : NULL;
}

/*
 * Fills stage->keys with the row keys that the index lists, and returns NULL; or returns why the table must be scanned
 * instead.
 */
static const char *
read_row_keys_from_index(IndexStage *stage, const HtableRequest *request)
{
	const HtableScanDesc *desc = stage->source.desc;
	const HtableRangeSet *ranges;
	const char *obstacle;

	if (request->takes_all)
		return "One scan has read the rows for all executions.";
	if (!htable_enable_index)
		return stop_using_index(stage, "\"htable_fdw.enable_index\" is off.", false);
	if (request->as_of.time_to != PG_INT64_MAX)
		return stop_using_index(stage, "The table is read as of a moment.", false);
	if ((obstacle = why_index_is_unusable(stage)) != NULL)
		return obstacle;
	ranges = htable_salt_ranges(desc->index->entries, request->entries != NULL ? request->entries :
								htable_index_key_ranges_to_scan(desc, &request->values));
	stage->nkeys = stage->bytes = 0;
	stage->capacity = 16;
	stage->keys = palloc_array(rc_range, stage->capacity);
	if (ranges->nranges == 0)
		return NULL;
	open_index_table_scanner(stage, request, ranges);
	obstacle = collect_row_keys_of_entries(stage, request->ranges,
										   AllocSetContextCreate(CurrentMemoryContext, "htable_fdw index entry",
																 ALLOCSET_SMALL_SIZES));
	htable_fetch_close(&stage->fetch, false);
	/* Check the index again, since a rebuild may have emptied it while it was being read. */
	return obstacle != NULL ? obstacle : why_index_is_unusable(stage);
}

/* ---- the stage ---- */

/*
 * Opens the input stage for the row keys that the index lists. Returns true even if it lists none, since the
 * transaction's uncommitted changes may add rows.
 */
static bool
index_stage_open(HtableSource *source, HtableRequest *request)
{
	IndexStage *stage = (IndexStage *) source;
	MemoryContext context = AllocSetContextCreate(CurrentMemoryContext, "htable_fdw candidates",
												  ALLOCSET_DEFAULT_SIZES);
	MemoryContext caller = MemoryContextSwitchTo(context);
	const char *obstacle = read_row_keys_from_index(stage, request);
	rc_read    *read = &request->read;

	MemoryContextSwitchTo(caller);
	if (obstacle != NULL)
	{
		MemoryContextDelete(context);
		request->has_too_many = obstacle == too_many_keys && request->entries != NULL;
		if (request->has_too_many)
			return false;
		stage->table_scan_reason = obstacle;
		htable_request_check_full_scan(source->desc, request);
	}
	else
	{
		qsort(stage->keys, stage->nkeys, sizeof(rc_range), htable_bytes_order);
		read->ranges = stage->keys;
		read->nranges = qunique(stage->keys, stage->nkeys, sizeof(rc_range), htable_bytes_order);
		read->cache_blocks = read->cache_blocks || read->nranges <= HTABLE_SHORT_READ;
		request->nranges = (int) read->nranges;
	}
	stage->input_is_open = read->nranges > 0 && htable_source_open(source->input, request);
	return true;
}

static bool
index_stage_next(HtableSource *source, HtableSourceRow *row)
{
	return ((IndexStage *) source)->input_is_open && htable_source_next(source->input, row);
}

static void
index_stage_close(HtableSource *source, HtableClose how)
{
	htable_fetch_close(&((IndexStage *) source)->fetch, how == HTABLE_CLOSE_ABORT);
}

static void
index_stage_explain(HtableSource *source, HtableExplainSection part, const HtableCounters *counters, ExplainState *es)
{
	const char *table_scan_reason = ((IndexStage *) source)->table_scan_reason;

	if (part != HTABLE_EXPLAIN_QUALS)
		return;
	ExplainPropertyText("Row Search", psprintf("found by index %s, then read by key",
											   strVal(index_plan_item(source->desc, HTABLE_INDEX_NAME))), es);
	if (table_scan_reason != NULL)
		ExplainPropertyText("Index Not Used", table_scan_reason, es);
}

const HtableSourceOps htable_index_stage = {
	sizeof(IndexStage),.begin = index_stage_begin,.open = index_stage_open,.next = index_stage_next,
	.close = index_stage_close,.explain = index_stage_explain
};
