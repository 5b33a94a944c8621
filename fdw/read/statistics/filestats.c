/*
 * filestats.c
 *		Sizes and samples of sources whose files have indexes.
 *
 * The files record their numbers of cells, including old versions and delete markers.  A few evenly spaced blocks give
 * the ratio of rows to cells.
 */
#include "statistics.h"
#include "fdw/xact/replay/replay.h"

#include "common/hashfn.h"
#include "utils/memutils.h"

/* Maximum number of regions that are examined for the planner's estimate. */
#define MAX_REGIONS_FOR_PLANNING	8

/* Number of evenly spaced positions in the table at which rows are read for the planner's size estimate. */
#define PLANNER_SAMPLE_POSITIONS	8

/* Approximate number of cells that the planner's size estimate reads at each sampled position. */
#define PLANNER_CELLS_READ_PER_SAMPLE_POINT	256

/* How long the planner's estimate waits for the storage. */
#define PLANNER_ESTIMATE_TIMEOUT_MS	2000

/* Assumed number of cells in a row if no row could be read. */
#define DEFAULT_CELLS_PER_ROW	4

/* Number of foreign tables whose estimates the session can cache. */
#define SIZE_CACHE_SLOTS	1024

/* Maximum number of regions that ANALYZE examines. */
#define MAX_REGIONS_FOR_ANALYZE	1000

/* Bytes that ANALYZE reads at each sampled position in the table: about one HFile block. */
#define ANALYZE_BYTES_PER_POSITION	(64 * 1024)

typedef struct FileRowSampler
{
	HtableConnection *connection;
	const HtableDecoder *decoder;
	int			(*take) (void *arg, const rc_row *row);
	void	   *arg;
	rc_scanner_stats *stats;
	double		rows;			/* SQL rows counted in the current part of the table. */
} FileRowSampler;

/* Needs no PG_TRY: after an error, the scanner is freed together with the connection. */
void
htable_files_rows(HtableConnection *connection, const rc_read *read, HtableProbeRow take, void *arg,
				  rc_scanner_stats *stats)
{
	HtableFetch fetch = {connection, (const char *) read->table.data, stats};
	rc_read		one = *read;
	bool		wanted = true;

	one.nranges = 1;
	for (size_t i = 0; i < read->nranges && wanted; i++)
	{
		one.ranges = &read->ranges[i];
		htable_fetch_open(&fetch, &one);
		for (const rc_row *row; wanted && (row = htable_fetch_next(&fetch)) != NULL;)
			wanted = take(arg, i, row);
		htable_fetch_close(&fetch, false);
	}
}

void
htable_probe_table(HtableUnplanned *table, HtableProbeRow take, void *arg)
{
	rc_error	err;

	if (table->mapping->options->can->has_servers)
		htable_redo_before_read(&table->read, false, NULL);
	if (!table->mapping->options->can->has_servers)
		htable_files_rows(table->connection, &table->read, take, arg, &table->stats);
	else if (htable_probe_rows(table->connection, &table->read, take, arg, &table->stats, &err) != RC_OK)
		htable_raise(table->connection, table->mapping->table_name, &err);
}

/* ---- samples ---- */

static HtableRangeEstimate
estimate_size_from_file_indexes(HtableConnection *connection, const HtableMapping *mapping, int most_regions, int parts)
{
	return htable_source_methods(mapping)->estimate(connection, mapping,
													htable_ranges_prefix(mapping->key_prefix)->ranges,
													most_regions, parts);
}

double
htable_files_bytes(HtableConnection *connection, const HtableMapping *mapping)
{
	return estimate_size_from_file_indexes(connection, mapping, MAX_REGIONS_FOR_ANALYZE, 0).weight.bytes;
}

static bool
pass_row_to_sampler(void *arg, size_t range, const rc_row *row)
{
	FileRowSampler *sampler = arg;

	sampler->rows += sampler->take(sampler->arg, row);
	return true;
}

/*
 * Reads about `cells` cells from each key interval of `index`, or only from the first. Returns the estimated number of
 * SQL rows in all intervals.
 */
static double
sample_each_key_interval(FileRowSampler *sampler, const HtableRangeEstimate *index, double cells, bool only_first)
{
	const rc_range *all = htable_fetch_ranges(htable_ranges_prefix(sampler->decoder->mapping->key_prefix));
	int			parts = index->nkeys - 1;
	rc_range	range;
	rc_read		read = {.ranges = &range,.nranges = 1};
	bool		whole = !index->weight.partial;
	double		counted = 0;
	double		density = 0;	/* SQL rows per cell, summed over the parts that were read. */
	int			seen = 0;
	double		rows_per_cell;

	htable_init_read_from_decoder(sampler->connection, sampler->decoder, &read);
	for (int i = 0, next; i < parts; i = next)
	{
		uint64		before = sampler->stats->cells;
		double		passed;

		/* Key intervals that begin in the same HFile block are read as one. */
		for (next = i + 1; next < parts && rc_bytes_equal(index->keys[next], index->keys[i]);)
			next++;
		if (only_first && seen > 0)
		{
			whole = false;
			break;
		}
		range = (rc_range) {
			i > 0 ? index->keys[i] : all->start, next < parts ? index->keys[next] : all->stop, true, false
		};
		read.most_cells = (uint64) (cells * (next - i)) + 1;
		sampler->rows = 0;
		htable_files_rows(sampler->connection, &read, pass_row_to_sampler, sampler, sampler->stats);
		passed = (double) (sampler->stats->cells - before);
		counted += sampler->rows;
		whole = whole && passed < (double) read.most_cells;
		if (passed > 0)
		{
			density += sampler->rows / passed * (next - i);
			seen += next - i;
		}
	}
	if (whole)
		return counted;
	rows_per_cell = seen > 0 ? density / seen : 1.0 / DEFAULT_CELLS_PER_ROW;
	return Max(counted, index->weight.cells * rows_per_cell);
}

double
htable_files_sample(HtableUnplanned *table, double budget, int (*take) (void *arg, const rc_row *row), void *arg)
{
	int			parts = (int) Max(budget / ANALYZE_BYTES_PER_POSITION, 1);
	HtableRangeEstimate index = estimate_size_from_file_indexes(table->connection, table->mapping,
																MAX_REGIONS_FOR_ANALYZE, parts);
	FileRowSampler sampler = {table->connection, table->decoder, take, arg, &table->stats};
	double		cells = budget;

	if (index.weight.bytes > budget)
		cells = budget / index.weight.bytes * index.weight.cells / parts;
	return sample_each_key_interval(&sampler, &index, cells, false);
}

/* ---- plans ---- */

static int
count_sql_rows_of_row(void *mapping, const rc_row *row)
{
	return htable_probe_sql_rows(mapping, row);
}

/* Cached size estimate of a foreign table.  The bytes of the keys follow the struct in the same allocation. */
typedef struct CachedTableSize
{
	uint64		serial;			/* Identifies the files that were measured. */
	uint64		options_hash;	/* Hash of the options that affect the estimate. */
	double		rows;
	double		bytes;
	int			nkeys;
	HtableBytes keys[PLANNER_SAMPLE_POSITIONS + 1];
} CachedTableSize;

static uint64
hash_size_relevant_options(const HtableMapping *mapping)
{
	const int64 numbers[] = {mapping->options->shape, mapping->options->raw, mapping->max_versions, mapping->row_ttl};
	uint64		hash = hash_bytes_extended((const unsigned char *) numbers, sizeof(numbers), mapping->relid);

	hash = hash_bytes_extended(mapping->key_prefix.data, (int) mapping->key_prefix.len, hash);
	for (int i = 0; i < mapping->nfamilies; i++)
		hash = hash_bytes_extended(mapping->families[i].data, (int) mapping->families[i].len, hash);
	return hash;
}

static CachedTableSize *
measure_table_size(HtableConnection *connection, const HtableMapping *mapping)
{
	HtableDecoder *decoder = htable_unplanned_decoder(unconstify(HtableMapping *, mapping), NIL);
	HtableRangeEstimate index = estimate_size_from_file_indexes(connection, mapping, MAX_REGIONS_FOR_PLANNING,
																PLANNER_SAMPLE_POSITIONS);
	rc_scanner_stats stats = {0};
	FileRowSampler sampler = {connection, decoder, count_sql_rows_of_row, decoder->mapping, &stats};
	double		rows = sample_each_key_interval(&sampler, &index, PLANNER_CELLS_READ_PER_SAMPLE_POINT,
												mapping->options->can->seeks_slowly);
	Size		size = sizeof(CachedTableSize);
	CachedTableSize *kept;
	uint8	   *bytes;

	for (int i = 0; i < index.nkeys; i++)
		size += index.keys[i].len;
	kept = MemoryContextAlloc(TopMemoryContext, size);
	*kept = (CachedTableSize) {
		htable_source_methods(mapping)->serial(connection), hash_size_relevant_options(mapping), rows,
		index.weight.bytes, index.nkeys
	};
	bytes = (uint8 *) (kept + 1);
	for (int i = 0; i < index.nkeys; bytes += index.keys[i++].len)
		kept->keys[i] = (HtableBytes) {memcpy(bytes, index.keys[i].data, index.keys[i].len), index.keys[i].len};
	return kept;
}

/*
 * Returns the foreign table's size, and measures it if it is not cached.  The cache is direct-mapped, so tables may
 * evict each other.
 */
static HtableTableSize *
get_cached_size(HtableConnection *connection, const HtableMapping *mapping)
{
	static CachedTableSize *cache[SIZE_CACHE_SLOTS];
	CachedTableSize **slot = &cache[murmurhash32(mapping->relid) % SIZE_CACHE_SLOTS];
	uint64		serial = htable_source_methods(mapping)->serial(connection);
	HtableBytes keys[PLANNER_SAMPLE_POSITIONS + 1];
	HtableTableSize *size;

	if (*slot == NULL || serial == 0 || (*slot)->serial != serial ||
		(*slot)->options_hash != hash_size_relevant_options(mapping))
	{
		CachedTableSize *kept = measure_table_size(connection, mapping);

		if (*slot != NULL)
			pfree(*slot);
		*slot = kept;
	}
	for (int i = 0; i < (*slot)->nkeys; i++)
		keys[i] = htable_bytes_copy((*slot)->keys[i]);
	size = htable_tablesize_of_keys(keys, (*slot)->nkeys, (*slot)->rows);
	size->bytes = (*slot)->bytes / Max((*slot)->rows, 1);
	/* No row lies before the first key, even if several key intervals begin at that key. */
	if (size->nlandmarks >= 2)
		size->landmarks[0].rows = 0;
	else
		size->nlandmarks = 0;
	return size;
}

/* Failures to read files are ignored, since the query may not need the files that the estimate examines. */
HtableTableSize *
htable_estimate_size_from_files(const HtableMapping *mapping, Oid userid)
{
	HtableConnection *connection = htable_source_methods(mapping)->connect(mapping, userid);
	HtableTableSize *size = NULL;

	htable_session_own(connection);
	htable_source_methods(mapping)->skim(connection, PLANNER_ESTIMATE_TIMEOUT_MS);
	size = get_cached_size(connection, mapping);
	htable_session_release_owned(connection);
	return size;
}
