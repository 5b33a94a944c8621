/*
 * filestats.c
 *		Sizes and samples of sources that have an index.
 *
 * Files count their cells, with old versions and delete markers.  A few blocks at equal
 * distances show how many rows so many cells make.
 */
#include "statistics.h"

/* Regions that are looked into, and places from which rows are read, for a plan. */
#define PLAN_REGIONS	16
#define PLAN_PLACES		8
#define PLAN_CELLS		256		/* at each */

/* The same for ANALYZE, which reads about a block at each place. */
#define SAMPLE_REGIONS	1000
#define SAMPLE_BYTES	(64 * 1024)

typedef struct Sampler
{
	HtableConnection *connection;
	const HtableDecoder *decoder;
	int			(*take) (void *arg, const rc_row *row);
	void	   *arg;
	rc_scanner_stats *stats;
	double		rows;			/* of SQL, in this part */
} Sampler;

/* After an error the scanner goes with the connection. */
void
htable_files_rows(HtableConnection *connection, const rc_read *read, HtableProbeRow take, void *arg, rc_scanner_stats *stats)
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

/* ---- samples ---- */

static HtableRangeEstimate
estimate_table(HtableConnection *connection, const HtableMapping *mapping, int most_regions, int parts)
{
	return htable_source_methods(mapping)->estimate(connection, mapping, htable_ranges_prefix(mapping->key_prefix)->ranges, most_regions, parts);
}

double
htable_files_bytes(HtableConnection *connection, const HtableMapping *mapping)
{
	return estimate_table(connection, mapping, SAMPLE_REGIONS, 0).weight.bytes;
}

static bool
take_row(void *arg, size_t range, const rc_row *row)
{
	Sampler    *sampler = arg;

	sampler->rows += sampler->take(sampler->arg, row);
	return true;
}

/* Reads about so many cells of each part; the rows of SQL that all parts have. */
static double
read_parts(Sampler *sampler, const HtableRangeEstimate *index, double cells)
{
	const rc_range *all = htable_fetch_ranges(htable_ranges_prefix(sampler->decoder->mapping->key_prefix));
	int			parts = index->nkeys - 1;
	rc_range	range;
	rc_read		read = {.ranges = &range,.nranges = 1};
	bool		whole = true;
	double		counted = 0;
	double		density = 0;	/* rows of a cell, added up over the parts that were seen */
	int			seen = 0;

	htable_unplanned_read(sampler->connection, sampler->decoder, &read);
	for (int i = 0, next; i < parts; i = next)
	{
		uint64		before = sampler->stats->cells;
		double		passed;

		/* parts that begin in the same block are one */
		for (next = i + 1; next < parts && rc_bytes_equal(index->keys[next], index->keys[i]);)
			next++;
		range = (rc_range) {i > 0 ? index->keys[i] : all->start, next < parts ? index->keys[next] : all->stop, true, false};
		read.most_cells = (uint64) (cells * (next - i)) + 1;
		sampler->rows = 0;
		htable_files_rows(sampler->connection, &read, take_row, sampler, sampler->stats);
		passed = (double) (sampler->stats->cells - before);
		counted += sampler->rows;
		whole = whole && passed < (double) read.most_cells;
		if (passed > 0)
		{
			density += sampler->rows / passed * (next - i);
			seen += next - i;
		}
	}
	return whole ? counted : Max(counted, index->weight.cells * density / seen);
}

double
htable_files_sample(HtableConnection *connection, const HtableDecoder *decoder, double budget,
					int (*take) (void *arg, const rc_row *row), void *arg, rc_scanner_stats *stats)
{
	int			parts = (int) Max(budget / SAMPLE_BYTES, 1);
	HtableRangeEstimate index = estimate_table(connection, decoder->mapping, SAMPLE_REGIONS, parts);
	Sampler		sampler = {connection, decoder, take, arg, stats};

	return read_parts(&sampler, &index, index.weight.bytes <= budget ? budget : budget / index.weight.bytes * index.weight.cells / parts);
}

/* ---- plans ---- */

static int
count_row(void *mapping, const rc_row *row)
{
	return htable_probe_sql_rows(mapping, row);
}

static HtableTableSize *
size_of(HtableConnection *connection, HtableDecoder *decoder)
{
	HtableRangeEstimate index = estimate_table(connection, decoder->mapping, PLAN_REGIONS, PLAN_PLACES);
	rc_scanner_stats stats = {0};
	Sampler		sampler = {connection, decoder, count_row, decoder->mapping, &stats};
	double		rows = read_parts(&sampler, &index, PLAN_CELLS);
	HtableTableSize *size = htable_tablesize_of_keys(index.keys, index.nkeys, rows);

	size->bytes = index.weight.bytes / Max(rows, 1);
	/* no row lies before the first key, however many parts begin there */
	if (size->nlandmarks >= 2)
		size->landmarks[0].rows = 0;
	else
		size->nlandmarks = 0;
	return size;
}

HtableTableSize *
htable_files_size(const HtableMapping *mapping)
{
	HtableDecoder *decoder = htable_unplanned_make_of(unconstify(HtableMapping *, mapping), NIL);
	HtableConnection *connection = htable_source_methods(mapping)->connect(mapping, InvalidOid);
	HtableTableSize *volatile size = NULL;

	PG_TRY();
	{
		size = size_of(connection, decoder);
	}
	PG_FINALLY();
	{
		htable_session_release(connection);
	}
	PG_END_TRY();
	return size;
}
