/*
 * key_sample.c
 *		Finds row keys with equal amounts of data between them, however the keys are distributed.
 *
 * ANALYZE guesses keys, and so misses a crowd of rows behind one prefix, such as those of a large tenant.
 * Here nothing is guessed: the sizes come from the index of a snapshot, from the regions if they are
 * small enough, or else from a scan of the keys.
 */
#include "key_sample.h"

#include "miscadmin.h"

/* Room for keys, which bounds the memory.  These numbers are even, so that a full sample can be halved. */
#define KEYS_PER_RANGE		64
#define LEAST_KEYS			4096
#define MOST_KEYS			65536

/* Without a scan, so many places are read for each range and salt bucket. */
#define PLACES_PER_RANGE	16

/* Bytes of a place in a snapshot (HConstants.DEFAULT_BLOCKSIZE), and the places that make 1 GB. */
#define BLOCK_BYTES			65536.0
#define MOST_BLOCKS			16384

/* Sizes of regions include deleted cells, so a table of up to so many times analyze_size is scanned. */
#define SCANNED_SIZES		128

/* Whole regions will do if each range gets at least so many of each bucket.  None then exceeds 1.5 shares. */
#define REGIONS_PER_RANGE	2

/* At most so many servers are asked for the sizes of a batch of regions; the others' count as average. */
#define SIZING_SERVERS		256

typedef struct KeySample
{
	HtableUnplanned *table;
	double	   *run_bytes;		/* Size of each range of the read, if these are runs of regions. */

	rc_bytes   *keys;			/* The i-th has the weight i * stride before it. */
	int			nkeys;
	int			room;
	double		stride;
	double		weight;			/* Sum over all keys that were offered. */
} KeySample;

static void
halve(KeySample *sample)
{
	sample->nkeys /= 2;
	sample->stride *= 2;
	for (int i = 0; i < sample->nkeys; i++)
	{
		pfree((void *) sample->keys[2 * i + 1].data);
		sample->keys[i] = sample->keys[2 * i];
	}
}

static void
offer(KeySample *sample, rc_bytes key, double weight)
{
	CHECK_FOR_INTERRUPTS();
	sample->weight += weight;
	while (sample->nkeys * sample->stride < sample->weight)
	{
		if (sample->nkeys == sample->room)
			halve(sample);
		sample->keys[sample->nkeys++] = htable_bytes_copy(key);
	}
}

/* Returns the row's weight, which in shapes versions and cells is the number of its cells. */
static int
offer_row(void *arg, const rc_row *row)
{
	KeySample  *sample = arg;
	int			weight = sample->table->mapping->options->shape == HTABLE_SHAPE_ROW ? 1 : (int) row->ncells;

	offer(sample, row->key, weight);
	return weight;
}

/* ---- by regions ---- */

/* Returns every HtableRegion with keys of the foreign table, or NIL if HBase does not tell their sizes. */
static List *
list_regions(const KeySample *sample)
{
	rc_sizing_request request = {sample->table->read.table,.servers = SIZING_SERVERS,.patience = HTABLE_ANALYZE_PATIENCE};
	List	   *regions = NIL;

	htable_probe_own_keys(sample->table->mapping, &request);
	for (;;)
	{
		HtableRegionSizes batch;
		rc_error	err;
		bool		is_last;

		htable_session_set_deadline(sample->table->connection);
		if (htable_probe_regions(sample->table->connection, &request, &batch, &err) != RC_OK || batch.listed == 0)
			return NIL;
		/* What follows the listed regions is only a sample, so the next batch begins with the last of them. */
		is_last = batch.listed == batch.n || htable_bytes_compare(batch.regions[batch.listed - 1].start, request.start) <= 0;
		for (int i = 0; i < (is_last ? batch.n : batch.listed - 1); i++)
			regions = lappend(regions, &batch.regions[i]);
		if (is_last)
			return regions;
		request.start = batch.regions[batch.listed - 1].start;
	}
}

static bool
offer_run(void *arg, size_t range, const rc_row *row)
{
	KeySample  *sample = arg;

	offer(sample, row->key, sample->run_bytes[range]);
	return true;
}

/* Joins the regions to runs of at least so many bytes, and lets the first key of each stand for it. */
static void
sample_runs(KeySample *sample, List *regions, double least_bytes)
{
	rc_range   *ranges = palloc_array(rc_range, list_length(regions));
	HtableRegion run = {0};
	ListCell   *lc;

	sample->run_bytes = palloc_array(double, list_length(regions));
	sample->table->read.nranges = 0;
	foreach(lc, regions)
	{
		const HtableRegion *region = lfirst(lc);

		run.end = region->end;
		run.bytes += region->bytes;
		if (run.bytes < least_bytes && lnext(regions, lc) != NULL)
			continue;
		if (htable_probe_range(sample->table->mapping, &run, &ranges[sample->table->read.nranges]))
			sample->run_bytes[sample->table->read.nranges++] = run.bytes;
		run = (HtableRegion) {.start = region->end};
	}
	sample->table->read.ranges = ranges;
	sample->table->read.limit = 1;
	htable_probe_table(sample->table, offer_run, sample);
}

/* This is assumed for a user to whom the master does not describe the table, since a scan could take hours. */
static bool
declares_all_families(const KeySample *sample)
{
	rc_net_families declared = htable_declared_families(sample->table->mapping);
	rc_error	err;
	const HtableFamilies *families = htable_families_now(sample->table->connection, sample->table->mapping->table_name, HTABLE_ANALYZE_PATIENCE, &err);

	return declared.all || families == NULL || (size_t) families->n == declared.n;
}

/* Returns false if the table is small, its regions are too large for so many pieces, or their sizes include other families. */
static bool
sample_regions(KeySample *sample, double pieces)
{
	List	   *regions = list_regions(sample);
	double		total = 0;
	double		largest = 0;
	ListCell   *lc;

	foreach(lc, regions)
	{
		const HtableRegion *region = lfirst(lc);

		total += region->least;
		largest = Max(largest, region->most);
	}
	if (total <= (double) SCANNED_SIZES * sample->table->mapping->options->analyze_size || largest * REGIONS_PER_RANGE > total / pieces ||
		!declares_all_families(sample))
		return false;
	sample_runs(sample, regions, total / pieces / PLACES_PER_RANGE);
	return true;
}

/* ---- by all keys ---- */

static void
sample_servers(KeySample *sample, double pieces)
{
	HtableUnplanned *table = sample->table;
	bool		one_cell_suffices = table->mapping->options->shape == HTABLE_SHAPE_ROW && table->mapping->row_ttl == 0;

	if (table->read.filter.len == 0)
		table->read.filter = one_cell_suffices ? htable_fetch_key_filter(table->connection) :
			htable_fetch_no_values_filter(table->connection);
	if (sample_regions(sample, pieces))
		return;
	table->read.whole = table->read.any_order = true;
	table->read.cache_blocks = false;
	htable_unplanned_scan(table);
	for (const rc_row *row; (row = htable_fetch_next(&table->fetch)) != NULL;)
		offer_row(sample, row);
}

rc_bytes *
htable_key_sample(HtableDecoder *decoder, int n, int *nkeys)
{
	const HtableMapping *mapping = decoder->mapping;
	double		pieces = (double) n * Max(mapping->options->salt_buckets, 1);
	double		file_bytes = Max(Min(pieces * PLACES_PER_RANGE, MOST_BLOCKS) * BLOCK_BYTES, mapping->options->analyze_size);
	KeySample	sample = {.stride = 1,.room = (int) Min(Max((int64) n * KEYS_PER_RANGE, LEAST_KEYS), MOST_KEYS)};

	/* The ranges cover all keys whatever the sample is, so rows that it lacks only make them less even. */
	sample.table = htable_unplanned_open(decoder, GetUserId(), NULL, HTABLE_WAIVE_LOADS | HTABLE_WAIVE_RETENTION);
	sample.keys = palloc_array(rc_bytes, sample.room);
	if (mapping->options->can->has_index)
		htable_files_sample(sample.table, file_bytes, offer_row, &sample);
	else
		sample_servers(&sample, pieces);
	htable_unplanned_close(sample.table);
	*nkeys = sample.nkeys;
	return sample.keys;
}
