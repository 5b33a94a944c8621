/*
 * filestats.c
 *		Sizes and samples of sources that have an index.
 *
 * Files count their cells, with old versions and delete markers.  A few blocks at equal
 * distances show how many rows so many cells make.
 */
#include "statistics.h"

#include "common/hashfn.h"
#include "utils/memutils.h"

/* Regions that are looked into, and places from which rows are read, for a plan. */
#define PLAN_REGIONS	8
#define PLAN_PLACES		8
#define PLAN_CELLS		256		/* at each */

/* An estimate waits so many ms for a storage. */
#define PLAN_PATIENCE	2000

/* If no row could be read, a row is taken to have so many cells. */
#define USUAL_CELLS		4

/* The session keeps the estimates of so many foreign tables. */
#define KEPT_SIZES		1024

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

void
htable_probe_table(HtableUnplanned *table, HtableProbeRow take, void *arg)
{
	rc_error	err;

	if (!table->mapping->options->can->has_servers)
		htable_files_rows(table->connection, &table->read, take, arg, &table->stats);
	else if (htable_probe_rows(table->connection, &table->read, take, arg, &table->stats, &err) != RC_OK)
		htable_raise(table->connection, table->mapping->table_name, &err);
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

/* Reads about so many cells of each part, or only of the first; the rows of SQL that all parts have. */
static double
read_parts(Sampler *sampler, const HtableRangeEstimate *index, double cells, bool only_first)
{
	const rc_range *all = htable_fetch_ranges(htable_ranges_prefix(sampler->decoder->mapping->key_prefix));
	int			parts = index->nkeys - 1;
	rc_range	range;
	rc_read		read = {.ranges = &range,.nranges = 1};
	bool		whole = !index->weight.partial;
	double		counted = 0;
	double		density = 0;	/* rows of a cell, added up over the parts that were seen */
	int			seen = 0;

	htable_unplanned_fill(sampler->connection, sampler->decoder, &read);
	for (int i = 0, next; i < parts; i = next)
	{
		uint64		before = sampler->stats->cells;
		double		passed;

		/* parts that begin in the same block are one */
		for (next = i + 1; next < parts && rc_bytes_equal(index->keys[next], index->keys[i]);)
			next++;
		if (only_first && seen > 0)
		{
			whole = false;
			break;
		}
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
	return whole ? counted : Max(counted, index->weight.cells * (seen > 0 ? density / seen : 1.0 / USUAL_CELLS));
}

double
htable_files_sample(HtableUnplanned *table, double budget, int (*take) (void *arg, const rc_row *row), void *arg)
{
	int			parts = (int) Max(budget / SAMPLE_BYTES, 1);
	HtableRangeEstimate index = estimate_table(table->connection, table->mapping, SAMPLE_REGIONS, parts);
	Sampler		sampler = {table->connection, table->decoder, take, arg, &table->stats};

	return read_parts(&sampler, &index, index.weight.bytes <= budget ? budget : budget / index.weight.bytes * index.weight.cells / parts, false);
}

/* ---- plans ---- */

static int
count_row(void *mapping, const rc_row *row)
{
	return htable_probe_sql_rows(mapping, row);
}

/* The files of a foreign table have been found to be so.  The keys follow it in the same memory. */
typedef struct KeptSize
{
	uint64		serial;			/* This identifies the files, and the next how the foreign table shows them. */
	uint64		declaration;
	double		rows;
	double		bytes;
	int			nkeys;
	HtableBytes keys[PLAN_PLACES + 1];
} KeptSize;

static uint64
hash_declaration(const HtableMapping *mapping)
{
	const int64 numbers[] = {mapping->options->shape, mapping->options->raw, mapping->max_versions, mapping->row_ttl};
	uint64		hash = hash_bytes_extended((const unsigned char *) numbers, sizeof(numbers), mapping->relid);

	hash = hash_bytes_extended(mapping->key_prefix.data, (int) mapping->key_prefix.len, hash);
	for (int i = 0; i < mapping->nfamilies; i++)
		hash = hash_bytes_extended(mapping->families[i].data, (int) mapping->families[i].len, hash);
	return hash;
}

static KeptSize *
measure(HtableConnection *connection, const HtableMapping *mapping)
{
	HtableDecoder *decoder = htable_unplanned_decoder(unconstify(HtableMapping *, mapping), NIL);
	HtableRangeEstimate index = estimate_table(connection, mapping, PLAN_REGIONS, PLAN_PLACES);
	rc_scanner_stats stats = {0};
	Sampler		sampler = {connection, decoder, count_row, decoder->mapping, &stats};
	double		rows = read_parts(&sampler, &index, PLAN_CELLS, mapping->options->can->seeks_slowly);
	Size		size = sizeof(KeptSize);
	KeptSize   *kept;
	uint8	   *bytes;

	for (int i = 0; i < index.nkeys; i++)
		size += index.keys[i].len;
	kept = MemoryContextAlloc(TopMemoryContext, size);
	*kept = (KeptSize) {htable_source_methods(mapping)->serial(connection), hash_declaration(mapping), rows, index.weight.bytes, index.nkeys};
	bytes = (uint8 *) (kept + 1);
	for (int i = 0; i < index.nkeys; bytes += index.keys[i++].len)
		kept->keys[i] = (HtableBytes) {memcpy(bytes, index.keys[i].data, index.keys[i].len), index.keys[i].len};
	return kept;
}

/* Each foreign table has one place in the cache, which others may take from it. */
static HtableTableSize *
size_of(HtableConnection *connection, const HtableMapping *mapping)
{
	static KeptSize *cache[KEPT_SIZES];
	KeptSize  **place = &cache[murmurhash32(mapping->relid) % KEPT_SIZES];
	uint64		serial = htable_source_methods(mapping)->serial(connection);
	HtableBytes keys[PLAN_PLACES + 1];
	HtableTableSize *size;

	if (*place == NULL || serial == 0 || (*place)->serial != serial || (*place)->declaration != hash_declaration(mapping))
	{
		KeptSize   *kept = measure(connection, mapping);

		if (*place != NULL)
			pfree(*place);
		*place = kept;
	}
	for (int i = 0; i < (*place)->nkeys; i++)
		keys[i] = htable_bytes_copy((*place)->keys[i]);
	size = htable_tablesize_of_keys(keys, (*place)->nkeys, (*place)->rows);
	size->bytes = (*place)->bytes / Max((*place)->rows, 1);
	/* no row lies before the first key, however many parts begin there */
	if (size->nlandmarks >= 2)
		size->landmarks[0].rows = 0;
	else
		size->nlandmarks = 0;
	return size;
}

/* The query may not need the files that the estimate looks into, so their failures are passed over. */
HtableTableSize *
htable_files_size(const HtableMapping *mapping, Oid userid)
{
	HtableConnection *connection = htable_source_methods(mapping)->connect(mapping, userid);
	HtableTableSize *size = NULL;

	htable_session_own(connection);
	htable_source_methods(mapping)->skim(connection, PLAN_PATIENCE);
	size = size_of(connection, mapping);
	htable_session_release_owned(connection);
	return size;
}
