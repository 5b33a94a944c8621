/*
 * fetch.c
 *		The rows of a read, from a scanner of the client.  Statements that write fetch by themselves;
 *		for scans, a fetch is the bottom of the pipeline.
 */
#include "source.h"
#include "fdw/xact/replay/replay.h"

#include "executor/executor.h"
#include "miscadmin.h"

void
htable_stats_add(rc_scanner_stats *total, const rc_scanner_stats *stats)
{
	total->regions += stats->regions;
	total->rpcs += stats->rpcs;
	total->rows += stats->rows;
	total->examined += stats->examined;
	total->cells += stats->cells;
	total->bytes += stats->bytes;
	total->retries += stats->retries;
	total->timeouts += stats->timeouts;
	total->skipped += stats->skipped;
	total->filtered_ranges += stats->filtered_ranges;
	total->files += stats->files;
	total->blocks += stats->blocks;
	total->storage_requests += stats->storage_requests;
	total->storage_bytes += stats->storage_bytes;
}

static void
add_stats(rc_scanner_stats *total, const rc_scanner *scanner)
{
	rc_scanner_stats stats;

	if (scanner == NULL || total == NULL)
		return;
	rc_scanner_get_stats(scanner, &stats);
	htable_stats_add(total, &stats);
}

void
htable_fetch_close(HtableFetch *fetch, bool cancelled)
{
	if (fetch->scanner == NULL)
		return;
	add_stats(fetch->total, fetch->scanner);
	rc_scanner_close(fetch->scanner, cancelled);
	fetch->scanner = NULL;
	fetch->peeked = false;
}

void
htable_fetch_open(HtableFetch *fetch, const rc_read *read)
{
	rc_error	err;

	fetch->otherwise = NULL;
	if (htable_session_options(fetch->connection)->storage == NULL)
		htable_redo_before_read(read, fetch->skips_locked, fetch->snapshot);
	if (rc_scanner_open(htable_session_client(fetch->connection), read, &fetch->scanner, &err) != RC_OK)
		htable_raise(fetch->connection, fetch->table_name, &err);
}

static void
close_fetch(void *fetch)
{
	htable_fetch_close(fetch, false);
}

HtableFetch *
htable_fetch_make(HtableConnection *connection, const char *table_name, const rc_read *read)
{
	HtableFetch *fetch = palloc(sizeof(HtableFetch));

	*fetch = (HtableFetch) {connection, table_name};
	htable_at_reset(CurrentMemoryContext, close_fetch, fetch);
	htable_fetch_open(fetch, read);
	return fetch;
}

/* The table lacks a family of the read, and that was foreseen: reads what is left of it. */
static void
read_otherwise(HtableFetch *fetch)
{
	const rc_read *read = fetch->otherwise;

	htable_fetch_close(fetch, false);
	if (fetch->feed != NULL)
		fetch->feed->rewind(fetch->feed);
	if (read->nranges > 0 || read->more_ranges != NULL)
		htable_fetch_open(fetch, read);
}

/* One call of the client, which tells the statistics of a failure that this fetch has foreseen. */
static inline rc_status
ask_scanner(const HtableFetch *fetch, bool no_wait, const rc_row **row, rc_error *err)
{
	bool		probes = unlikely(fetch->otherwise != NULL || fetch->denied != NULL);
	rc_status	status;

	if (probes)
		htable_activity_expect(fetch->denied != NULL ? RC_ACCESS_DENIED : RC_FAMILY_MISSING);
	status = no_wait ? rc_scanner_poll(fetch->scanner, row, err) : rc_scanner_next(fetch->scanner, row, err);
	if (probes)
		htable_activity_expect(RC_OK);
	return status;
}

/* One step of the scanner, which may have been made already. */
static inline rc_status
next_row(HtableFetch *fetch, bool no_wait, const rc_row **row, rc_error *err)
{
	if (likely(!fetch->peeked))
		return ask_scanner(fetch, no_wait, row, err);
	fetch->peeked = false;
	*row = fetch->peeked_row;
	if (fetch->peeked_status != RC_OK)
		*err = fetch->peeked_error;
	return fetch->peeked_status;
}

/* Returns false if there is no row yet.  Otherwise *row is the next one, or NULL at the end. */
static inline bool
step(HtableFetch *fetch, bool no_wait, const rc_row **row)
{
	int64		patience = 0;
	rc_error	err;

	htable_session_set_deadline(fetch->connection);
	while (fetch->scanner != NULL)
	{
		rc_status	status = next_row(fetch, no_wait, row, &err);

		if (likely(status == RC_OK))
		{
			/* from now on a family that is missing was dropped: rows must not come again */
			fetch->otherwise = NULL;
			return true;
		}
		if (status == RC_AGAIN)
			return false;
		if (status == RC_FAMILY_MISSING && fetch->otherwise != NULL)
			read_otherwise(fetch);
		else if (status == RC_ACCESS_DENIED && fetch->denied != NULL)
		{
			*fetch->denied = true;
			break;
		}
		else if (status != RC_INTERRUPTED)
			htable_raise(fetch->connection, fetch->table_name, &err);
		htable_host_check_interrupts(&patience);
	}
	*row = NULL;
	return true;
}

const rc_row *
htable_fetch_next(HtableFetch *fetch)
{
	const rc_row *row;

	step(fetch, false, &row);
	return row;
}

void
htable_fetch_ahead(HtableFetch *fetch)
{
	if (fetch->peeked)
		return;
	fetch->peeked_status = ask_scanner(fetch, true, &fetch->peeked_row, &fetch->peeked_error);
	fetch->peeked = fetch->peeked_status != RC_AGAIN;
}

/* ---- parts of reads ---- */

rc_range *
htable_fetch_ranges(const HtableRangeSet *set)
{
	rc_range   *ranges = palloc(sizeof(rc_range) * Max(set->nranges, 1));

	for (int i = 0; i < set->nranges; i++)
	{
		const HtableRange *r = &set->ranges[i];

		ranges[i].start = r->lower;
		ranges[i].start_inclusive = r->lower_inclusive;
		ranges[i].stop.data = r->has_upper ? r->upper.data : NULL;
		ranges[i].stop.len = r->has_upper ? r->upper.len : 0;
		ranges[i].stop_inclusive = r->has_upper && r->upper_inclusive;
	}
	return ranges;
}

bool
htable_key_is_below_stop(const rc_range *range, rc_bytes key)
{
	int			cmp = range->stop.len == 0 ? -1 : htable_bytes_compare(key, range->stop);

	return cmp < 0 || (cmp == 0 && range->stop_inclusive);
}

bool
htable_key_is_above_start(const rc_range *range, rc_bytes key)
{
	int			cmp = htable_bytes_compare(key, range->start);

	return cmp > 0 || (cmp == 0 && range->start_inclusive);
}

void
htable_cut_range_at(rc_range *range, rc_bytes key, bool inclusive, bool reversed)
{
	if (key.len > 0 && reversed && htable_key_is_below_stop(range, key))
		*range = (rc_range) {range->start, key, range->start_inclusive, inclusive};
	else if (key.len > 0 && !reversed && htable_key_is_above_start(range, key))
		*range = (rc_range) {key, range->stop, inclusive, range->stop_inclusive};
}

rc_bytes
htable_fetch_key_filter(HtableConnection *connection)
{
	const rc_host *hooks = htable_host_hooks(htable_session_host(connection));
	rc_filter  *both[2];

	both[0] = rc_filter_first_key_only(hooks);
	both[1] = rc_filter_key_only(hooks);
	return htable_host_filter_encode(rc_filter_list(hooks, true, both, 2),
									 htable_session_host(connection));
}

rc_bytes
htable_fetch_no_values_filter(HtableConnection *connection)
{
	return htable_host_filter_encode(rc_filter_key_only(htable_host_hooks(htable_session_host(connection))),
									 htable_session_host(connection));
}

/* ---- a fetch as a source ---- */

/*
 * Shape cells: what is read when the table lacks a family that a condition
 * names.  That is no error but a condition that is never true: one family
 * leaves nothing; of several, the filter chooses those that are there.
 */
static const rc_read *
read_without_names(const HtableScanDesc *desc, const HtableTest *test, const rc_read *named)
{
	rc_read    *read = palloc(sizeof(rc_read));
	bool		one = true;

	*read = *named;
	for (size_t i = 1; i < named->ncolumns; i++)
		one = one && htable_bytes_compare(named->columns[i].family, named->columns[0].family) == 0;
	if (one)
	{
		read->nranges = 0;
		read->more_ranges = NULL;
	}
	else
	{
		htable_columnset_fill_cells(read, desc->mapping, desc->decoder->attnos, test, false,
									htable_session_host(desc->connection));
		htable_releases_fit_read(desc->connection, desc->mapping->table_name, read);
	}
	return read;
}

/* Another scan of the table counts too, since the workers of a queue choose their candidates in a sub-select. */
static bool
statement_skips_locked_rows(const HtableScanDesc *desc)
{
	EState	   *estate = desc->node->ss.ps.state;
	ListCell   *lc;

	foreach(lc, estate->es_plannedstmt->rowMarks)
	{
		const PlanRowMark *mark = lfirst(lc);

		if (mark->waitPolicy == LockWaitSkip && mark->strength != LCS_FORKEYSHARE &&
			exec_rt_fetch(mark->rti, estate)->relid == desc->mapping->relid)
			return true;
	}
	return false;
}

bool
htable_fetch_source_open(HtableSource *source, HtableRequest *request)
{
	HtableFetch *fetch = &((HtableFetchSource *) source)->fetch;
	rc_read		read = request->read;

	Assert(request->window_end == 0 || (request->window_end > read.time_from && request->window_end < read.time_to));
	Assert(source->desc->images == NULL || request->merges_images || read.time_to != PG_INT64_MAX);
	if (request->window_end > 0)
	{
		read.time_to = request->window_end;
		read.dense = false;
	}
	fetch->connection = source->desc->connection;
	fetch->table_name = source->desc->mapping->table_name;
	fetch->total = &source->desc->counters.stats;
	fetch->feed = request->feed;
	fetch->skips_locked = statement_skips_locked_rows(source->desc);
	fetch->snapshot = request->merges_images && !request->wants_current_rows ? source->desc->images->snapshot : NULL;
	htable_fetch_open(fetch, &read);
	if (request->names_families)
		fetch->otherwise = read_without_names(source->desc, request->test, &read);
	return true;
}

bool
htable_fetch_source_next(HtableSource *source, HtableSourceRow *row)
{
	if (likely(step(&((HtableFetchSource *) source)->fetch, row->no_wait, &row->cells)))
		return row->cells != NULL;
	row->awaited = source;
	return false;
}

void
htable_fetch_source_close(HtableSource *source, HtableClose how)
{
	htable_fetch_close(&((HtableFetchSource *) source)->fetch, how == HTABLE_CLOSE_ABORT);
}

void
htable_fetch_source_count(HtableSource *source, rc_scanner_stats *stats)
{
	add_stats(stats, ((HtableFetchSource *) source)->fetch.scanner);
}

/* Receives and asks for more while the rows of other scans are taken. */
void
htable_fetch_source_prefetch(HtableSource *source)
{
	htable_fetch_ahead(&((HtableFetchSource *) source)->fetch);
}

/* ---- reads of keys alone ---- */

void
htable_fill_key_read(rc_read *read, HtableConnection *connection, const HtableMapping *mapping, HtableRangeSet *ranges,
					 const rc_read *like)
{
	if (read->any_order)
		ranges = htable_salt_ranges(mapping, ranges);
	else
		read->salt_buckets = mapping->options->salt_buckets;
	read->table = htable_text_bytes(mapping->table_name);
	read->ranges = htable_fetch_ranges(ranges);
	read->nranges = ranges->nranges;
	read->time_to = PG_INT64_MAX;
	read->max_versions = 1;
	read->cache_blocks = read->whole = read->small_rows = read->references = read->may_reopen = true;
	read->charge = like->charge;
	read->filter_ranges = like->filter_ranges;
	read->scan_window = like->scan_window;
	read->scan_concurrency = like->scan_concurrency;
	read->fetch_bytes = like->fetch_bytes;
	htable_columnset_families(read, mapping);
	read->filter = read->raw ? htable_fetch_no_values_filter(connection) : htable_fetch_key_filter(connection);
}

rc_bytes
htable_find_nth_key(HtableScanDesc *desc, HtableRangeSet *ranges, rc_read read, const rc_read *like)
{
	rc_bytes	key = {NULL, 0};
	HtableFetch *fetch;
	const rc_row *row;

	htable_fill_key_read(&read, desc->connection, desc->mapping, ranges, like);
	fetch = htable_fetch_make(desc->connection, desc->mapping->table_name, &read);
	fetch->total = &desc->counters.stats;
	for (uint64 n = 1; (row = htable_fetch_next(fetch)) != NULL; n++)
	{
		if (n == read.limit)
			key = htable_bytes_copy(htable_salt_skip(desc->mapping, row->key));
	}
	htable_fetch_close(fetch, false);
	return key;
}
