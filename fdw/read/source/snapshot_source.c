/*
 * snapshot_source.c
 *		The source that reads the files of a snapshot.
 *
 * Estimates of the size and key distribution of a range come from the files' counts and indexes, without reading rows.
 */
#include "source.h"

#include "access/xact.h"
#include "catalog/pg_type.h"
#include "miscadmin.h"
#include "port/pg_crc32c.h"
#include "utils/builtins.h"
#include "utils/float.h"

#include "fdw/read/decode/shape_row.h"

/* ---- the connection ---- */

static rc_snapshot *
snapshot_of_connection(HtableConnection *connection)
{
	return rc_client_snapshot(htable_session_client(connection));
}

static uint32_t
compute_crc32c(const void *data, size_t len)
{
	pg_crc32c	crc;

	INIT_CRC32C(crc);
	COMP_CRC32C(crc, data, len);
	FIN_CRC32C(crc);
	return crc;
}

static void
load_snapshot_manifest(HtableConnection *connection, const char *name)
{
	rc_status	status;
	rc_error	err;

	htable_session_set_deadline(connection);
	while ((status = rc_snapshot_load(snapshot_of_connection(connection), &err)) == RC_INTERRUPTED)
		CHECK_FOR_INTERRUPTS();
	if (status != RC_OK)
		htable_raise(connection, name, &err);
}

static HtableConnection *
open_snapshot(HtableConnection *storage, Oid userid, const char *name, bool rows_expire)
{
	HtableConnection *connection = htable_session_begin(userid);
	rc_snapshot_config config = {
		.storage = htable_session_client(storage),
		.name = htable_checked_snapshot_name(name),
		/* Cells expire at the same moment for all scans and workers of a statement. */
		.now = htable_instant_floor(GetCurrentStatementStartTimestamp()),
		.crc32c = compute_crc32c,
		.uses_cache = htable_enable_file_cache,
		.uses_bloom_filters = htable_enable_bloom_filter,
		.rows_expire = rows_expire
	};

	return htable_session_open_within(connection, storage, (rc_config) {.snapshot = &config}, name);
}

HtableConnection *
htable_snapshot_connect(Oid serverid, Oid userid, const char *name, bool rows_expire)
{
	HtableConnection *storage = htable_session_acquire_storage(serverid, userid);
	HtableConnection *volatile connection = NULL;

	PG_TRY();
	{
		/*
		 * Read the credentials again on every connect, since the statements of a query string or function cannot be
		 * told apart by their start time.
		 */
		rc_storage_renew(htable_session_client(storage));
		connection = open_snapshot(storage, userid, name, rows_expire);
		load_snapshot_manifest(connection, name);
	}
	PG_CATCH();
	{
		if (connection != NULL)
			htable_session_release(connection);
		htable_session_release(storage);
		PG_RE_THROW();
	}
	PG_END_TRY();
	htable_session_release(storage);
	return connection;
}

static HtableConnection *
snapshot_connect(const HtableMapping *mapping, Oid userid)
{
	HtableConnection *connection = htable_snapshot_connect(mapping->serverid, userid, mapping->options->snapshot,
														   mapping->row_ttl > 0);
	rc_bytes	table = rc_snapshot_about(snapshot_of_connection(connection))->table;
	char	   *other;

	if (rc_bytes_equal(table, htable_text_bytes(mapping->table_name)))
		return connection;
	other = htable_show_bytes((const char *) table.data, table.len);
	htable_session_release(connection);
	ereport(ERROR,
			(errcode(ERRCODE_FDW_TABLE_NOT_FOUND),
			 errmsg("snapshot \"%s\" is of HBase table \"%s\", not \"%s\"",
					mapping->options->snapshot, other, mapping->options->table_name),
			 errhint("Set the option \"table_name\" of foreign table \"%s\".", mapping->relname)));
}

/* Returns the time at which the snapshot was taken. */
static int64
get_and_check_snapshot_time(const HtableScanDesc *desc, int64 expected)
{
	HtableConnection *connection = desc->connection;
	int64		taken;

	if (connection == NULL)
		connection = snapshot_connect(desc->mapping, compat_scan_user(desc->node));
	taken = rc_snapshot_about(snapshot_of_connection(connection))->taken;
	if (desc->connection == NULL)
		htable_session_release(connection);
	if (expected != 0 && taken != expected)
		ereport(ERROR,
				(errcode(ERRCODE_T_R_SERIALIZATION_FAILURE),
				 errmsg("HBase snapshot \"%s\" was replaced while it was read", desc->mapping->options->snapshot)));
	return taken;
}

/* ---- the indexes ---- */

/* Number of regions whose files are requested concurrently for an estimate. */
#define CONCURRENT_REGION_PREFETCHES	8

/* The intersection of one region with the range to estimate, and its size. */
typedef struct RegionRangeSize
{
	rc_range	range;
	rc_size_estimate	weight;
} RegionRangeSize;

static HtableBytes
clamp_to_range(const rc_range *range, HtableBytes key)
{
	if (htable_bytes_compare(key, range->start) < 0)
		return range->start;
	if (range->stop.len > 0 && htable_bytes_compare(key, range->stop) > 0)
		return range->stop;
	return key;
}

/*
 * Returns true if the call that returned `status` was interrupted and must be repeated.  Raises an error for a failure.
 */
static bool
must_retry_after_interrupt(rc_status status, const rc_error *err, HtableConnection *connection,
						   const HtableMapping *mapping)
{
	CHECK_FOR_INTERRUPTS();
	if (status != RC_OK && status != RC_INTERRUPTED)
		htable_raise(connection, mapping->table_name, err);
	return status == RC_INTERRUPTED;
}

/*
 * Chooses at most `most` evenly spaced regions of the range, including the first and last.  Sets *n to their number,
 * and *all to the number of regions that overlap the range.
 */
static RegionRangeSize *
choose_regions_to_sample(const rc_snapshot *snapshot, const HtableRange *range, int most, size_t *n, size_t *all)
{
	size_t		first = rc_snapshot_find(snapshot, range->lower);
	size_t		last = rc_snapshot_about(snapshot)->nregions - 1;
	RegionRangeSize *shares;

	if (range->has_upper)
		last = rc_snapshot_find(snapshot, range->upper);
	if (last > first && range->has_upper && rc_bytes_equal(rc_snapshot_region(snapshot, last)->start, range->upper))
		last--;
	*all = last - first + 1;
	*n = Min(*all, (size_t) most);
	shares = palloc(sizeof(RegionRangeSize) * *n);
	for (size_t i = 0; i < *n; i++)
	{
		rc_range	region = *rc_snapshot_region(snapshot, first + (last - first) * i / Max(*n - 1, 1));

		shares[i].range = (rc_range) {clamp_to_range(&region, range->lower), region.stop, true, false};
		if (range->has_upper)
			shares[i].range.stop = clamp_to_range(&region, range->upper);
	}
	return shares;
}

static HtableRangeEstimate
estimate_snapshot_range_size(HtableConnection *connection, const HtableMapping *mapping, const HtableRange *range,
							 int most_regions, int parts)
{
	rc_snapshot *snapshot = snapshot_of_connection(connection);
	HtableRangeEstimate estimate = {.keys = palloc(sizeof(HtableBytes) * (parts + 1))};
	rc_read		read = {.time_to = PG_INT64_MAX,.raw = mapping->options->raw,.nranges = 1};
	size_t		n;
	size_t		all;
	RegionRangeSize *share = choose_regions_to_sample(snapshot, range, most_regions, &n, &all);
	const RegionRangeSize *last = NULL; /* The most recently examined region that has cells. */
	size_t		next_prefetch = 1;
	int			nkeys = 0;
	double		before = 0;
	rc_error	err;

	htable_columnset_families(&read, mapping);
	for (size_t i = 0; i < n; i++)
	{
		/* Prefetching starts after the first region, which reveals the directory of the files. */
		size_t		prefetch_end = i > 0 ? Min(i + CONCURRENT_REGION_PREFETCHES, n) : 0;

		for (; next_prefetch < prefetch_end; next_prefetch++)
		{
			read.ranges = &share[next_prefetch].range;
			rc_snapshot_prefetch(snapshot, &read);
		}
		read.ranges = &share[i].range;
		while (must_retry_after_interrupt(rc_snapshot_estimate_size(snapshot, &read, &share[i].weight, &err), &err,
										  connection, mapping))
			;
		estimate.weight.partial |= share[i].weight.partial;
		estimate.weight.cells += share[i].weight.cells;
		estimate.weight.bytes += share[i].weight.bytes;
		if (share[i].weight.cells > 0)
			last = &share[i];
	}
	if (last != NULL && parts > 0)
		nkeys = parts + 1;
	for (; estimate.nkeys < nkeys; estimate.nkeys++)
	{
		double		cell = get_float8_infinity();
		rc_bytes	key;

		if (estimate.nkeys < parts)
			cell = estimate.weight.cells * estimate.nkeys / parts;
		for (; share < last && cell >= before + share->weight.cells; share++)
			before += share->weight.cells;
		read.ranges = &share->range;
		while (must_retry_after_interrupt(rc_snapshot_row_key_near_nth_cell(snapshot, &read, cell - before, &key, &err),
										  &err, connection, mapping))
			;
		estimate.keys[estimate.nkeys] = htable_bytes_copy(clamp_to_range(&share->range, key));
	}
	qsort(estimate.keys, estimate.nkeys, sizeof(HtableBytes), htable_bytes_order);
	estimate.weight.cells *= (double) all / (double) n;
	estimate.weight.bytes *= (double) all / (double) n;
	return estimate;
}

static void
restrict_snapshot_to_size_estimates(HtableConnection *connection, int timeout_ms)
{
	rc_snapshot_limit_to_estimates(snapshot_of_connection(connection), timeout_ms);
}

static uint64
snapshot_data_version(HtableConnection *connection)
{
	return rc_snapshot_manifest_serial(snapshot_of_connection(connection));
}

/* ---- scans ---- */

static bool
decoder_needs_cell_value(const void *arg, const rc_cell *cell)
{
	const HtableDecoder *decoder = arg;

	if (decoder->mapping->options->shape != HTABLE_SHAPE_CELLS)
		return decoder->nmaps > 0 || htable_shape_find(decoder, cell, 0) >= 0;
	for (int i = 0; i < decoder->nwanted; i++)
		if (decoder->wanted[i].column->kind == HTABLE_COLUMN_VALUE)
			return true;
	return false;
}

/*
 * Opens the read.  Values in MOB files are skipped if only the scan's own decoder sees the cells, and it does not
 * decode those values.
 */
static bool
open_snapshot_scan(HtableSource *source, HtableRequest *request)
{
	const HtableScanDesc *desc = source->desc;

	if (htable_enable_projection && request->conds == NIL && desc->plan.prefilter == NULL && desc->plan.spool == NULL)
	{
		request->read.uses_value = decoder_needs_cell_value;
		request->read.uses_value_ctx = desc->decoder;
	}
	return htable_fetch_source_open(source, request);
}

static void
add_snapshot_scan_statistics(HtableSource *source, rc_scanner_stats *stats)
{
	htable_fetch_source_count(source, stats);
	if (source->desc->connection == NULL)
		return;
	/* A scan may have several sources, which share its connection. */
	stats->storage_requests = source->desc->counters.stats.storage_requests +
		rc_snapshot_traffic(snapshot_of_connection(source->desc->connection))->requests;
	stats->storage_bytes = source->desc->counters.stats.storage_bytes +
		rc_snapshot_traffic(snapshot_of_connection(source->desc->connection))->bytes;
}

static void
explain_snapshot_scan(HtableSource *source, HtableExplainSection part, const HtableCounters *counters, ExplainState *es)
{
	if (part == HTABLE_EXPLAIN_ORIGIN)
	{
		Datum		taken = htable_instant_show(TIMESTAMPTZOID, get_and_check_snapshot_time(source->desc, 0));

		ExplainPropertyText("HBase Snapshot", psprintf("%s, taken %s", source->desc->mapping->options->snapshot,
													   DatumGetCString(DirectFunctionCall1(timestamptz_out, taken))),
							es);
	}
	if (part != HTABLE_EXPLAIN_COUNTERS)
		return;
	ExplainPropertyUInteger("HBase Regions", NULL, counters->stats.regions, es);
	ExplainPropertyUInteger("HBase Files", NULL, counters->stats.files, es);
	ExplainPropertyUInteger("HBase Blocks", NULL, counters->stats.blocks, es);
	ExplainPropertyUInteger("HBase Rows", NULL, counters->stats.rows, es);
	ExplainPropertyUInteger("HBase Bytes", NULL, counters->stats.bytes, es);
	if (!source->desc->mapping->options->can->seeks_slowly)
		return;
	ExplainPropertyUInteger("Storage Requests", NULL, counters->stats.storage_requests, es);
	ExplainPropertyUInteger("Storage Bytes", NULL, counters->stats.storage_bytes, es);
}

const HtableSourceMethods htable_snapshot_source = {
	.scan = {
		sizeof(HtableFetchSource),.open = open_snapshot_scan,.next = htable_fetch_source_next,
		.close = htable_fetch_source_close,.count = add_snapshot_scan_statistics,.explain = explain_snapshot_scan
	},
	.connect = snapshot_connect,
	.identify = get_and_check_snapshot_time,
	.estimate = estimate_snapshot_range_size,
	.skim = restrict_snapshot_to_size_estimates,
	.serial = snapshot_data_version
};
