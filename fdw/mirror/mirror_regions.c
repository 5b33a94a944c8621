/*
 * mirror_regions.c
 *		Reads hbase:meta for a mirrored table's regions, and for changes that write no WAL.
 *
 * Upstream: MetaTableAccessor, TruncateRegionProcedure, OpenRegionProcedure.
 */
#include "mirror.h"

#include "miscadmin.h"

/* Timeout for background scans of hbase:meta. */
#define META_SCAN_TIMEOUT_MS	2000

/* Time for which a write to hbase:meta may be in flight, and so become visible after one with a later timestamp. */
#define META_WRITE_MAX_IN_FLIGHT_MS	200

/* ---- regions ---- */

static void
close_region_list(void *list)
{
	rc_regionlist_close(list);
}

HtableRegions
htable_regions_list(HtableConnection *connection, const char *table_name, int timeout_ms)
{
	const rc_region_view *regions = NULL;
	rc_regionlist *list;
	rc_error	err;
	size_t		n = 0;
	rc_status	status = rc_regionlist_open(htable_session_client(connection),
											htable_text_bytes(table_name), &list, &err);

	htable_at_reset(CurrentMemoryContext, close_region_list, list);
	htable_session_set_deadline(connection);
	while (list != NULL && (status = rc_regionlist_read(list, timeout_ms, &regions, &n, &err)) == RC_INTERRUPTED)
		CHECK_FOR_INTERRUPTS();
	if (status != RC_OK)
		htable_raise(connection, table_name, &err);
	return (HtableRegions) {regions, (int) n};
}

const rc_region_view *
htable_regions_find_by_key(const HtableRegions *regions, rc_bytes key)
{
	int			begun = HTABLE_COUNT_BELOW(regions->regions, regions->n, rc_region_view, start, key, true);
	const rc_region_view *found;

	if (begun <= 0)
		return NULL;
	found = &regions->regions[begun - 1];
	if (found->end.len > 0 && htable_bytes_compare(key, found->end) >= 0)
		return NULL;
	return found;
}

/* A region's name is "table,start,id.encoded.". */
rc_bytes
htable_region_encoded_name(rc_bytes name)
{
	size_t		end = name.len > 0 ? name.len - 1 : 0;
	size_t		begin = end;

	while (begin > 0 && name.data[begin - 1] != '.')
		begin--;
	return (rc_bytes) {name.data + begin, end - begin};
}

/*
 * Returns a region's key range.  If the region was split or merged meanwhile, its end key is unknown, so the range has
 * no upper bound.
 */
HtableRangeSet *
htable_region_key_range(const HtableRegions *regions, rc_bytes encoded_name, rc_bytes start)
{
	const rc_region_view *region = htable_regions_find_by_key(regions, start);
	rc_bytes	lower = htable_bytes_copy(start);
	rc_bytes	upper;

	if (region == NULL || region->end.len == 0 ||
		!rc_bytes_equal(htable_region_encoded_name(region->name), encoded_name))
		return htable_ranges_between(&lower, true, NULL, false);
	upper = htable_bytes_copy(region->end);
	return htable_ranges_between(&lower, true, &upper, false);
}

/* ---- TRUNCATE ---- */

static void
copy_cell_timestamp(void *time, int key_index, const rc_row *row)
{
	*(uint64 *) time = row->cells[0].timestamp;
}

/*
 * Returns when the table was last enabled.  TRUNCATE and restoring a snapshot write no rows to HBase's WAL, but both
 * end by enabling the table.
 */
uint64
htable_table_last_enabled_at(HtableConnection *connection, const char *table_name)
{
	rc_bytes	family = htable_text_bytes("table");
	rc_bytes	key = htable_text_bytes(table_name);
	rc_scanner_stats stats = {0};
	uint64		time = 0;
	HtableMultiGet get = {
		.connection = connection,.table_name = RC_META_TABLE,.families = &family,.nfamilies = 1,.keys = &key,.nkeys = 1,
		.cache_blocks = true,.options = &htable_session_options(connection)->tables,
		.take = copy_cell_timestamp,.ctx = &time
	};

	htable_get_rows_by_key(&get, &stats);
	return time;
}

/* ---- truncate_region ---- */

/* Scans the sequence numbers with which the table's regions were opened since `from` (ms), newest first per region. */
static HtableFetch *
scan_region_open_seqnums(HtableConnection *connection, const char *table_name, int64 from)
{
	rc_column	column = {htable_text_bytes("info"), htable_text_bytes("seqnumDuringOpen"), false};
	const rc_range *range = htable_fetch_ranges(htable_ranges_prefix(htable_text_bytes(psprintf("%s,", table_name))));
	rc_read		read = {
		.table = htable_text_bytes(RC_META_TABLE),.columns = &column,.ncolumns = 1,.time_from = Max(from, 0),
		.time_to = PG_INT64_MAX,
		.max_versions = RC_ALL_VERSIONS,.cache_blocks = true,.ranges = range,.nranges = 1,
		.patience = META_SCAN_TIMEOUT_MS
	};

	return htable_fetch_make(connection, RC_META_TABLE, &read);
}

static uint64
open_seqnum_in_cell(const rc_cell *cell)
{
	return htable_get_big_endian(cell->value.data, (int) cell->value.len);
}

/* Returns the latest time (ms) at which a region of the table was opened since `from`, or 0 if none was. */
static int64
last_region_open_time(HtableConnection *connection, const char *table_name, int64 from)
{
	HtableFetch *fetch = scan_region_open_seqnums(connection, table_name, from);
	int64		last = 0;

	for (const rc_row *row; (row = htable_fetch_next(fetch)) != NULL;)
		last = Max(last, (int64) row->cells[0].timestamp);
	return last;
}

/*
 * Returns true if the region was truncated in the interval (after, until].  Each opening of a region has a higher
 * sequence number than the one before, unless the region's directory was deleted in between.  The master
 * then writes the old number again instead of the lower one.
 */
static bool
region_was_truncated_between(const rc_row *row, int64 after, int64 until)
{
	for (size_t i = 0; i + 1 < row->ncells; i++)
		if ((int64) row->cells[i].timestamp > after && (int64) row->cells[i].timestamp <= until &&
			open_seqnum_in_cell(&row->cells[i]) <= open_seqnum_in_cell(&row->cells[i + 1]))
			return true;
	return false;
}

static rc_bytes
start_key_from_region_name(rc_bytes name, const char *table_name)
{
	size_t		begin = Min(strlen(table_name) + 1, name.len);
	size_t		end = name.len;

	while (end > begin && name.data[--end] != ',')
		;
	return (rc_bytes) {name.data + begin, end - begin};
}

HtableRangeSet *
htable_ranges_of_truncated_regions(HtableConnection *connection, const char *table_name, int64 *seen,
								   MemoryContext results)
{
	int64		until = last_region_open_time(connection, table_name, *seen + 1);
	MemoryContext caller = CurrentMemoryContext;
	HtableRegions regions = {.n = -1};
	HtableRangeSet *all = NULL;
	List	   *ranges = NIL;
	HtableFetch *fetch;

	if (until == 0)
		return NULL;
	htable_host_pause(htable_session_host(connection), htable_session_now(connection) + META_WRITE_MAX_IN_FLIGHT_MS);
	fetch = scan_region_open_seqnums(connection, table_name, 0);
	for (const rc_row *row; (row = htable_fetch_next(fetch)) != NULL;)
	{
		if (!region_was_truncated_between(row, *seen, until))
			continue;
		if (regions.n < 0)
			regions = htable_regions_list(connection, table_name, 1);
		MemoryContextSwitchTo(results);
		ranges = lappend(ranges, htable_region_key_range(&regions, htable_region_encoded_name(row->key),
														 start_key_from_region_name(row->key, table_name)));
		MemoryContextSwitchTo(caller);
	}
	MemoryContextSwitchTo(results);
	if (ranges != NIL)
		all = htable_ranges_union(ranges);
	MemoryContextSwitchTo(caller);
	*seen = until;
	return all;
}
