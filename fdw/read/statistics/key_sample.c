/*
 * key_sample.c
 *		Finds row keys with equal amounts of data between them, however the keys are distributed.
 *
 * Guessed keys (spread.c) miss many rows that share one prefix, such as those of a large tenant.
 * Here nothing is guessed: the sizes come from the index of a snapshot, from the regions if they are
 * small enough, or else from a scan of the keys.
 */
#include "key_sample.h"

#include "miscadmin.h"

/*
 * Number of keys that the sample holds for each requested range, and the bounds of their total, which limit the memory.
 * All three are even, so that a full sample can be halved.
 */
#define SAMPLE_KEYS_PER_OUTPUT_RANGE	64
#define MIN_SAMPLE_KEYS	4096
#define MAX_SAMPLE_KEYS	65536

/* Positions at which keys are sampled for each requested range and salt bucket, if the table is not scanned. */
#define SAMPLE_POSITIONS_PER_RANGE	16

/* Bytes read at each sampled position of a snapshot: one HFile block (HConstants.DEFAULT_BLOCKSIZE). */
#define HFILE_BLOCK_BYTES			65536.0

/* Maximum number of HFile blocks that are sampled in a snapshot, which amounts to 1 GB. */
#define MAX_SAMPLE_BLOCKS	16384

/*
 * Region boundaries suffice if each range gets at least this many regions of each salt bucket.  No range then exceeds
 * 1.5 times the average size.
 */
#define MIN_REGIONS_PER_OUTPUT_RANGE	2

/* Maximum number of servers that are asked for the sizes of a batch of regions.  Other regions count as average. */
#define MAX_SERVERS_ASKED_FOR_SIZES		256

typedef struct KeySample
{
	HtableUnplanned *table;
	/* Size of each range of the read, if the ranges are runs of adjacent regions. */
	double	   *region_group_bytes;

	rc_bytes   *keys;			/* Sampled keys; the data before keys[i] has a total weight of i * stride. */
	int			nkeys;
	int			capacity;
	double		weight_between_keys;
	double		weight;			/* Total weight of all keys seen so far. */
} KeySample;

static void
halve_sample(KeySample *sample)
{
	Assert(sample->nkeys % 2 == 0);
	sample->nkeys /= 2;
	sample->weight_between_keys *= 2;
	for (int i = 0; i < sample->nkeys; i++)
	{
		pfree((void *) sample->keys[2 * i + 1].data);
		sample->keys[i] = sample->keys[2 * i];
	}
}

static void
add_weighted_key(KeySample *sample, rc_bytes key, double weight)
{
	CHECK_FOR_INTERRUPTS();
	sample->weight += weight;
	while (sample->nkeys * sample->weight_between_keys < sample->weight)
	{
		if (sample->nkeys == sample->capacity)
			halve_sample(sample);
		sample->keys[sample->nkeys++] = htable_bytes_copy(key);
	}
}

/* Adds a row's key to the sample, and returns its weight: 1 in shape row, otherwise its number of cells. */
static int
add_sampled_row(void *arg, const rc_row *row)
{
	KeySample  *sample = arg;
	int			weight = sample->table->mapping->options->shape == HTABLE_SHAPE_ROW ? 1 : (int) row->ncells;

	add_weighted_key(sample, row->key, weight);
	return weight;
}

/* ---- by regions ---- */

/* Returns every HtableRegion with keys of the foreign table, or NIL if HBase does not tell their sizes. */
static List *
list_regions_with_sizes(const KeySample *sample)
{
	rc_sizing_request request = {
		sample->table->read.table,.servers = MAX_SERVERS_ASKED_FOR_SIZES,.patience = HTABLE_ANALYZE_PATIENCE
	};
	List	   *regions = NIL;

	htable_probe_own_keys(sample->table->mapping, &request);
	for (;;)
	{
		HtableRegionSizes batch;
		rc_error	err;
		bool		is_last;
		int			ntaken;

		htable_session_set_deadline(sample->table->connection);
		if (htable_probe_regions(sample->table->connection, &request, &batch, &err) != RC_OK || batch.listed == 0)
			return NIL;
		/*
		 * The entries after the listed regions are only a sample, so the next batch begins with the last listed region.
		 */
		is_last = batch.listed == batch.n ||
			htable_bytes_compare(batch.regions[batch.listed - 1].start, request.start) <= 0;
		ntaken = is_last ? batch.n : batch.listed - 1;
		for (int i = 0; i < ntaken; i++)
			regions = lappend(regions, &batch.regions[i]);
		if (is_last)
			return regions;
		request.start = batch.regions[batch.listed - 1].start;
	}
}

static bool
add_first_key_of_region_group(void *arg, size_t range, const rc_row *row)
{
	KeySample  *sample = arg;

	add_weighted_key(sample, row->key, sample->region_group_bytes[range]);
	return true;
}

/*
 * Groups adjacent regions into runs of at least min_bytes, and adds each run's first key with the run's size as weight.
 */
static void
sample_adjacent_region_groups(KeySample *sample, List *regions, double min_bytes)
{
	rc_range   *ranges = palloc_array(rc_range, list_length(regions));
	HtableRegion run = {0};

	sample->region_group_bytes = palloc_array(double, list_length(regions));
	sample->table->read.nranges = 0;
	foreach_ptr(const HtableRegion, region, regions)
	{
		bool		is_last = foreach_current_index(region) == list_length(regions) - 1;

		run.end = region->end;
		run.bytes += region->bytes;
		if (run.bytes < min_bytes && !is_last)
			continue;
		if (htable_probe_range(sample->table->mapping, &run, &ranges[sample->table->read.nranges]))
			sample->region_group_bytes[sample->table->read.nranges++] = run.bytes;
		run = (HtableRegion) {.start = region->end};
	}
	sample->table->read.ranges = ranges;
	sample->table->read.limit = 1;
	htable_probe_table(sample->table, add_first_key_of_region_group, sample);
}

/*
 * Does the foreign table declare all column families?  Assumes so if the master does not describe the table to this
 * user, since a scan could take hours.
 */
static bool
foreign_table_has_all_families(const KeySample *sample)
{
	rc_net_families declared = htable_declared_families(sample->table->mapping);
	rc_error	err;
	const HtableFamilies *families = htable_families_now(sample->table->connection, sample->table->mapping->table_name,
														 HTABLE_ANALYZE_PATIENCE, &err);

	return declared.all || families == NULL || (size_t) families->n == declared.n;
}

/*
 * Samples keys by region sizes.  Returns false if the table is small, its regions are too large for this number of
 * pieces, or their sizes include undeclared families.
 */
static bool
sample_keys_by_region_sizes(KeySample *sample, double nintervals)
{
	List	   *regions = list_regions_with_sizes(sample);
	double		total = 0;
	double		largest = 0;

	foreach_ptr(const HtableRegion, region, regions)
	{
		total += region->least;
		largest = Max(largest, region->most);
	}
	if (total <= HTABLE_SCAN_LIMIT_IN_ANALYZE_SIZES * sample->table->mapping->options->analyze_size ||
		largest * MIN_REGIONS_PER_OUTPUT_RANGE > total / nintervals || !foreign_table_has_all_families(sample))
		return false;
	sample_adjacent_region_groups(sample, regions, total / nintervals / SAMPLE_POSITIONS_PER_RANGE);
	return true;
}

/* ---- by all keys ---- */

static void
sample_keys_from_region_servers(KeySample *sample, double nintervals)
{
	HtableUnplanned *table = sample->table;
	bool		one_cell_suffices = table->mapping->options->shape == HTABLE_SHAPE_ROW && table->mapping->row_ttl == 0;

	if (table->read.filter.len == 0)
	{
		if (one_cell_suffices)
			table->read.filter = htable_fetch_key_filter(table->connection);
		else
			table->read.filter = htable_fetch_no_values_filter(table->connection);
	}
	if (sample_keys_by_region_sizes(sample, nintervals))
		return;
	table->read.whole = table->read.any_order = true;
	table->read.cache_blocks = false;
	htable_unplanned_open_scanner(table);
	for (const rc_row *row; (row = htable_fetch_next(&table->fetch)) != NULL;)
		add_sampled_row(sample, row);
}

rc_bytes *
htable_sample_row_keys(HtableDecoder *decoder, int n, int *nkeys)
{
	const HtableMapping *mapping = decoder->mapping;
	double		nintervals = (double) n * Max(mapping->options->salt_buckets, 1);
	double		file_bytes = Max(Min(nintervals * SAMPLE_POSITIONS_PER_RANGE, MAX_SAMPLE_BLOCKS) * HFILE_BLOCK_BYTES,
								 mapping->options->analyze_size);
	KeySample	sample = {
		.weight_between_keys = 1,
		.capacity = (int) Min(Max((int64) n * SAMPLE_KEYS_PER_OUTPUT_RANGE, MIN_SAMPLE_KEYS), MAX_SAMPLE_KEYS)
	};

	/* The ranges cover all keys whatever the sample is, so rows missing from the sample only make them less even. */
	sample.table = htable_unplanned_open(decoder, GetUserId(), NULL,
										 HTABLE_SKIP_BULK_LOAD_CHECK | HTABLE_SKIP_RETENTION_CHECK);
	sample.keys = palloc_array(rc_bytes, sample.capacity);
	if (mapping->options->can->has_index)
		htable_files_sample(sample.table, file_bytes, add_sampled_row, &sample);
	else
		sample_keys_from_region_servers(&sample, nintervals);
	htable_unplanned_close(sample.table);
	*nkeys = sample.nkeys;
	return sample.keys;
}
