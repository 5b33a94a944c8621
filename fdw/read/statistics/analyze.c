/*
 * analyze.c
 *		ANALYZE: a sample of the rows of a table.
 *
 * A small table is read whole.  Of others some thousand places are looked at,
 * so that any row has about the same chance (spread.c), and one row of HBase is
 * taken from each: rows next to each other are alike, and would make a column
 * seem to have fewer values than it has.  What is read is bounded in bytes.
 *
 * Random keys fall between tenants, so a large tenant is found no more often than a small one.  Where keys may be
 * like that, and the table is not too large, the region servers scan it and choose the rows.
 *
 * The region servers shall read about one pass at most, and each place costs them a block of every HFile.  So the
 * table's blocks limit the places, and if that leaves too few, the table is scanned.  Its head, the first rows, is then
 * read whole: region sizes include deleted rows, so these may be all.
 *
 * Rows are decoded as scans do it, with the same errors.  Rows that the transaction has
 * changed are left out of that sample.  They get one of their own, and the two are merged.
 */
#include "audit.h"
#include "sampled.h"
#include "spread.h"

#include <math.h>

#include "access/htup_details.h"
#include "common/pg_prng.h"
#include "executor/tuptable.h"
#include "utils/sampling.h"

/* The part of a table that is read unless the whole is. */
#define PART			0.05

/* ... but so many bytes in any case. */
#define LEAST_BUDGET	(4 * 1024 * 1024)

/* Places that are looked at to see how rows are spread, and from which rows are taken. */
#define LOOK_PLACES		800
#define TAKE_PLACES		4000

/* A table is scanned if a pass costs less than ENOUGH_PLACES.  If it cannot be, it gets at least LEAST_PLACES. */
#define ENOUGH_PLACES	2000
#define LEAST_PLACES	120

/* The part of analyze_size for the head of a table that seems too large to be read whole. */
#define HEAD_SHARE		0.25

/* MOB values matter if they are this part of the rows.  Smaller rows are not tested: a reference has 76 bytes. */
#define MOB_SHARE		0.3
#define LEAST_MOB_ROW_BYTES	256

/* Rows read at each place, of which one is taken: any, since the first is the one behind a gap. */
#define TAKE_ROWS		4
#define TAKE_ROWS_BYTES	2048	/* of larger rows the first is taken */

/* Rows of the first answer when all are read. */
#define FIRST_ROWS		100

/* Bytes of an answer besides its cells. */
#define ANSWER_BYTES	100

/* Parts of the budget that looking around and taking may use. */
#define LOOK_SHARE		0.3
#define TAKE_SHARE		0.65

/* At most this part of a table may be left out of the sample because it does not answer. */
#define MOST_SKIPPED	0.5

/* Rows were missed if those counted at random keys fill less than this part of the regions. */
#define LEAST_EXPLAINED	0.75

/* Each step of a scan may receive half of what is left of analyze_size.  The scan aims at half of its first step. */
#define STEP_SHARE		0.5
#define SCAN_SHARE		0.25

/* A step divides the chance of a row by this, and so covers twice as many rows as the one before. */
#define STEP_THINNING	4

/* A step must have room for so many rows, since their number tells the size of the table. */
#define LEAST_STEP_ROWS	64

/* Responses to a step, at least.  The last ones exceed its budget if rows are larger than those before. */
#define STEP_RESPONSES	8

/* A scan that has brought less than this part of its aim, and fewer rows than this, is repeated. */
#define LEAST_YIELD		0.25
#define ENOUGH_ROWS		1000

/* Under a budget of examined rows, a place is counted as this many, and a pass may take this share of the budget. */
#define ROWS_PER_PLACE	20
#define PASS_SHARE		0.8

/* No row takes fewer bytes of a region, however it is compressed. */
#define LEAST_ROW_BYTES	4

typedef struct Sample
{
	/* what is wanted */
	Relation	relation;
	HtableUnplanned *table;
	HtableAudit *audit;
	TupleTableSlot *slot;
	HtableSampledRow *rows;
	int			target;
	Size		budget;			/* bytes */
	double		most_received;	/* limit for table->stats.bytes, if the table is not read whole */
	const HtablePending *hidden;	/* rows that these changes concern are left out; NULL if there are none */

	/* what there is */
	HtableRegionSizes regions;
	HtableRegion size;			/* of the regions that have keys of the foreign table */
	HtableSpread spread;
	int			n;
	double		keys;			/* rows of HBase met */
	double		sql_rows;		/* rows of SQL of these */
	double		bytes;			/* of these, as HBase stores them */
	rc_scanner_stats *decoded;	/* rows, cells and bytes that all parts of the sample have decoded */

	/* reading the whole: which of all rows were taken */
	ReservoirStateData reservoir;
	double		skip;
	double		step_end;		/* rows of HBase after which more are asked for */
	StringInfoData last_key;
	bool		may_fail;		/* an error of HBase sets `failed` instead of being raised */
	bool		failed;

	/* reading places */
	size_t		range;			/* of the row before */
	int			places_met;
	int			row_of_range;	/* rows met of it */
	int			rows_here;		/* so many of them are taken */
	int			wanted_row;		/* of them */
	int			first;			/* row of SQL of the range */
	int			rows_each;
	bool		crowded;		/* see spread.h */
	double		more;			/* chance of a second row of SQL of the same row of HBase */
	int		   *siblings;		/* by row of SQL: how many its row of HBase has */
} Sample;

/* ---- rows of SQL ---- */

typedef void (*TakeSlot) (Sample *sample, int i);

/* Gives each row of SQL of a row to `take`; the number of them. */
static int
decode_row(Sample *sample, const rc_row *row, TakeSlot take)
{
	MemoryContext caller;
	int			n = 0;

	if (sample->hidden != NULL && htable_pending_has(sample->hidden, row->key, HTABLE_NEWEST))
		return 0;
	sample->decoded->rows++;
	sample->decoded->cells += row->ncells;
	sample->decoded->bytes += htable_probe_bytes(row);
	caller = MemoryContextSwitchTo(sample->table->row_context);
	htable_decoder_load(sample->table->decoder, row);
	while (htable_decoder_next(sample->table->decoder, sample->slot))
	{
		htable_audit_row(sample->audit, row, sample->slot, NULL);
		MemoryContextSwitchTo(caller);
		take(sample, n++);
		MemoryContextSwitchTo(sample->table->row_context);
	}
	MemoryContextSwitchTo(caller);
	MemoryContextReset(sample->table->row_context);
	return n;
}

static void
keep(Sample *sample, int place)
{
	if (place < sample->n)
		htable_sampled_free(&sample->rows[place]);
	else
		sample->n++;
	sample->rows[place].tuple = heap_form_tuple(RelationGetDescr(sample->relation), sample->slot->tts_values,
												sample->slot->tts_isnull);
	sample->rows[place].key = htable_bytes_copy(sample->table->decoder->row->key);
}

static void
count_row(Sample *sample, const rc_row *row, int sql_rows)
{
	sample->keys++;
	sample->sql_rows += sql_rows;
	sample->bytes += htable_probe_bytes(row);
}

/* ---- the whole table ---- */

static void
begin_taking_any(Sample *sample)
{
	sample->skip = -1;
	reservoir_init_selection_state(&sample->reservoir, sample->target);
}

/* Any of all rows with the same chance, as PostgreSQL samples its own. */
static void
take_any(Sample *sample, int i)
{
	double		at = sample->sql_rows + i;

	if (sample->n < sample->target)
	{
		keep(sample, sample->n);
		return;
	}
	if (sample->skip < 0)
		sample->skip = reservoir_get_next_S(&sample->reservoir, at, sample->target);
	if (sample->skip <= 0)
		keep(sample, (int) (sample->target * sampler_random_fract(&sample->reservoir.randstate)));
	sample->skip -= 1;
}

static bool
take_whole_row(void *arg, size_t range, const rc_row *row)
{
	Sample	   *sample = arg;

	compat_analyze_delay_point();
	count_row(sample, row, decode_row(sample, row, take_any));
	htable_spread_note_row(&sample->spread, row);
	if (sample->keys == sample->step_end || sample->bytes > sample->budget)
	{
		resetStringInfo(&sample->last_key);
		appendBinaryStringInfo(&sample->last_key, (const char *) row->key.data, (int) row->key.len);
	}
	return sample->bytes <= sample->budget;
}

static void
read_ranges(Sample *sample, rc_range *ranges, int n, HtableProbeRow take)
{
	HtableUnplanned *table = sample->table;
	rc_error	err;

	table->read.ranges = ranges;
	table->read.nranges = n;
	if (sample->may_fail)
		sample->failed = htable_probe_rows(table->connection, &table->read, take, sample, &table->stats, &err) != RC_OK;
	else if (n > 0)
		htable_probe_table(table, take, sample);
}

static void
discard_rows(Sample *sample)
{
	while (sample->n > 0)
		htable_sampled_free(&sample->rows[--sample->n]);
	sample->keys = sample->sql_rows = sample->bytes = 0;
}

/*
 * Reads all rows of a range; false: these are too many bytes, and *range is the rest.
 * After a few rows it asks for as many as there may be, so that answers do not
 * bring more than that.
 */
static bool
read_within_budget(Sample *sample, rc_range *range)
{
	double		rows = FIRST_ROWS;

	initStringInfo(&sample->last_key);
	while (rows >= 1)
	{
		sample->step_end = sample->keys + floor(rows);
		sample->table->read.limit = (uint64) rows;
		read_ranges(sample, range, 1, take_whole_row);
		rows = (sample->budget - sample->bytes) / (sample->bytes / Max(sample->keys, 1));
		if (sample->bytes <= sample->budget && sample->keys < sample->step_end)
			return true;
		range->start = (HtableBytes) {(uint8_t *) sample->last_key.data, sample->last_key.len};
		range->start_inclusive = false;
	}
	return false;
}

/* Returns an empty sample with the same target, to be merged into this one. */
static Sample
begin_part(const Sample *sample)
{
	Sample		part = *sample;

	part.rows = palloc_extended(sizeof(HtableSampledRow) * sample->target, MCXT_ALLOC_HUGE);
	part.keys = part.sql_rows = part.bytes = part.n = 0;
	begin_taking_any(&part);
	return part;
}

/* ---- rows that the region servers choose ---- */

static double
bytes_left(const Sample *sample)
{
	return sample->most_received - sample->table->stats.bytes;
}

/* Makes `read` a scan that returns each of its rows with this chance, and `budget` bytes in several responses. */
static void
set_random_read(HtableUnplanned *table, const rc_read *read, double chance, double budget)
{
	HtableHost *host = htable_session_host(table->connection);
	const rc_host *hooks = htable_host_hooks(host);
	rc_filter  *both[] = {
		rc_filter_random_rows(hooks, chance), read->filter.len > 0 ? rc_filter_encoded(hooks, read->filter) : NULL
	};

	table->read.filter = htable_host_filter_encode(rc_filter_list(hooks, true, both, 1 + (read->filter.len > 0)), host);
	table->read.fetch_bytes = budget / STEP_RESPONSES;
	/* A server that passes over many rows is not silent. */
	table->read.skips_silent = false;
	table->read.patience = 0;
}

/*
 * Samples a range by one scan, and sets sample->sql_rows to its estimated rows.  If more bytes come than expected, as
 * from encoded blocks, the scan goes on in steps with ever smaller chances; merging thins the earlier rows alike.
 * Returns false if HBase fails or analyze_size is used up.
 */
static bool
scan_in_steps(Sample *sample, rc_range range, double chance, double row_bytes)
{
	rc_read		read = sample->table->read;

	for (bool at_end = false; !at_end; chance /= STEP_THINNING)
	{
		Sample		step = begin_part(sample);

		if (STEP_SHARE * bytes_left(sample) < LEAST_STEP_ROWS * row_bytes)
			return false;
		step.budget = STEP_SHARE * bytes_left(sample);
		step.may_fail = true;
		set_random_read(sample->table, &read, chance, step.budget);
		at_end = read_within_budget(&step, &range);
		sample->table->read = read;
		if (step.failed)
			return false;
		/* with room for both ends of the table */
		sample->n = htable_sampled_merge(sample->rows, sample->n, sample->sql_rows, step.rows, step.n,
										 step.sql_rows / chance, Max(sample->target - 2, 1));
		sample->sql_rows += step.sql_rows / chance;
		sample->bytes += step.bytes;
	}
	return true;
}

/* Is the table small enough for a scan?  A scan would also wait for a server that has been silent. */
static bool
may_scan(const Sample *sample)
{
	return sample->table->stats.skipped == 0 && sample->size.bytes > 0 &&
		sample->size.bytes <= HTABLE_SCAN_LIMIT_IN_ANALYZE_SIZES * sample->table->mapping->options->analyze_size;
}

static bool
prefers_scan(const Sample *sample)
{
	return may_scan(sample) && htable_probes_for_bytes(&sample->regions, sample->size.bytes) < ENOUGH_PLACES;
}

static bool
take_measure(void *arg, size_t range, const rc_row *row)
{
	Sample	   *sample = arg;

	count_row(sample, row, 0);
	resetStringInfo(&sample->last_key);
	appendBinaryStringInfo(&sample->last_key, (const char *) row->key.data, (int) row->key.len);
	sample->failed = sample->bytes > sample->budget;
	return !sample->failed;
}

/*
 * Reads each row of a range with this chance, without MOB values or without any.  Returns their `keys`, `bytes` and
 * `last_key`, and whether the budget has made that fail.
 */
static Sample
measure_rows(const Sample *sample, rc_range range, double chance, bool keys_only)
{
	HtableUnplanned *table = sample->table;
	rc_read		read = table->read;
	Sample		found = {.table = table,.budget = Max(STEP_SHARE * bytes_left(sample), 0)};

	initStringInfo(&found.last_key);
	table->read.references = true;
	table->read.limit = 0;
	if (keys_only && read.accept == NULL)
		table->read.filter = htable_fetch_key_filter(table->connection);
	if (chance < 1)
		set_random_read(table, &table->read, chance, found.budget);
	read_ranges(&found, &range, 1, take_measure);
	table->read = read;
	return found;
}

/* Region sizes omit MOB files.  If the largest sampled row shows that they matter, returns the rows, otherwise 0. */
static double
count_mob_rows(const Sample *sample, rc_range all, double row_bytes)
{
	rc_range	largest = {sample->spread.largest_key, sample->spread.largest_key, true, true};
	double		stored = row_bytes < LEAST_MOB_ROW_BYTES ? 0 : measure_rows(sample, largest, 1, false).bytes;
	double		chance = Min(SCAN_SHARE * bytes_left(sample) / Max(sample->size.bytes, 1), 1);
	Sample		counted = {.failed = true};

	if (stored == 0 || stored > (1 - MOB_SHARE) * row_bytes)
		return 0;
	if (may_scan(sample) && chance > 0)
		counted = measure_rows(sample, all, chance, true);
	return counted.failed ? sample->size.bytes / stored : counted.keys / chance;
}

/* ---- places ---- */

static double
random_fraction(void)
{
	return pg_prng_double(&pg_global_prng_state);
}

/* One row of SQL of a row of HBase, any, and rarely a second. */
static void
take_one(Sample *sample, int i)
{
	if (i == 0)
		keep(sample, sample->n);
	else if (random_fraction() < sample->more && sample->n < sample->target)
		keep(sample, sample->n);
	else if (random_fraction() * (i + 1) < 1)
		keep(sample, sample->n - 1);
}

/*
 * Where rows are crowded, several places may be in one gap, of which only the
 * last has a row in its range.  Taking as many rows there keeps it as frequent
 * as it is that a row is met again.
 */
static int
rows_of_place(const Sample *sample, size_t range)
{
	size_t		missed = sample->places_met > 0 ? range - sample->range - 1 : range;

	return sample->crowded ? (int) Min(missed + 1, (size_t) sample->rows_each) : 1;
}

/*
 * Of each range the first row is taken, and the wanted one in its place if it
 * comes.
 */
static bool
take_place(void *arg, size_t range, const rc_row *row)
{
	Sample	   *sample = arg;
	int			sql_rows;

	compat_analyze_delay_point();
	if (sample->places_met == 0 || range != sample->range)
	{
		if (sample->n >= sample->target)
			return false;
		sample->rows_here = rows_of_place(sample, range);
		sample->places_met++;
		sample->range = range;
		sample->row_of_range = 0;
		sample->wanted_row = (int) (random_fraction() * sample->rows_each);
		sample->first = sample->n;
	}
	if (sample->n >= sample->target)
		return true;
	if (++sample->row_of_range <= sample->rows_here)
		sample->first = sample->n;
	else
	{
		if (sample->crowded || sample->row_of_range - 1 != sample->wanted_row)
			return true;
		while (sample->n > sample->first)
			htable_sampled_free(&sample->rows[--sample->n]);
	}
	sql_rows = decode_row(sample, row, take_one);
	count_row(sample, row, sql_rows);
	for (int i = sample->first; i < sample->n; i++)
		sample->siblings[i] = sql_rows;
	return true;
}

/* Rows of SQL of which HBase's row has many are taken as often as they are there. */
static void
thin_out(Sample *sample)
{
	int			most = 1;
	int			n = 0;

	for (int i = 0; i < sample->n; i++)
		most = Max(most, sample->siblings[i]);
	for (int i = 0; i < sample->n; i++)
	{
		if (random_fraction() * most < sample->siblings[i])
			sample->rows[n++] = sample->rows[i];
		else
			htable_sampled_free(&sample->rows[i]);
	}
	sample->n = n;
}

/* How many places what is left of a budget is good for. */
static int
affordable(double budget, double bytes_each, int most)
{
	return (int) Max(Min(budget / bytes_each, most), 1);
}

/* Statistics that lack much of the table would be worse than those that are there. */
static void
refuse_if_lacking(const Sample *sample, double missing)
{
	if (missing > MOST_SKIPPED)
		ereport(ERROR,
				(errcode(ERRCODE_CONNECTION_FAILURE),
				 errmsg("could not sample HBase table \"%s\", because too many of its regions do not answer",
						htable_host_text(sample->table->mapping->table_name)),
				 errhint("The view htable_stat_servers shows the errors of each region server.")));
}

static void
warn_of_skipped(const Sample *sample)
{
	unsigned long skipped = (unsigned long) sample->table->stats.skipped;

	if (skipped > 0)
		ereport(WARNING,
				(errcode(ERRCODE_WARNING),
				 errmsg("the sample of HBase table \"%s\" lacks regions that do not answer",
						htable_host_text(sample->table->mapping->table_name)),
				 errdetail_plural("%lu key range was skipped.", "%lu key ranges were skipped.", skipped, skipped),
				 errhint("Run ANALYZE again when all region servers are available.")));
}

/* Ends a sampled range at its last row, if the budget allows.  A reverse scan would be slow over deleted rows. */
static void
end_at_last_row(const Sample *sample, rc_range *range)
{
	rc_range	tail = *range;
	Sample		found;

	for (int i = 0; i < sample->n; i++)
		if (htable_bytes_compare(sample->rows[i].key, tail.start) > 0)
			tail.start = sample->rows[i].key;
	tail.start_inclusive = true;
	found = measure_rows(sample, tail, 1, true);
	range->stop_inclusive = found.keys > 0 && !found.failed;
	if (range->stop_inclusive)
		range->stop = (HtableBytes) {(uint8_t *) found.last_key.data, found.last_key.len};
}

/* Adds a row to the sample, unless it is there. */
static void
add_row(Sample *sample, HtableBytes key)
{
	for (int i = 0; i < sample->n; i++)
		if (rc_bytes_equal(sample->rows[i].key, key))
			return;
	sample->places_met = 0;
	sample->table->read.limit = sample->rows_each = 1;
	read_ranges(sample, &(rc_range) {key, key, true, true}, 1, take_place);
}

/*
 * Adds a sample of the rows behind the head by a scan, and returns false if that fails.  `bytes` is too high if the
 * regions also hold other families, key prefixes or deleted cells; then the scan tells the size for another.
 */
static bool
read_by_scan(Sample *sample, rc_range rest, double bytes, double row_bytes, double *total)
{
	Sample		part = begin_part(sample);

	for (;;)
	{
		double		aim = SCAN_SHARE * bytes_left(sample);
		double		chance = Min(aim / bytes, 1);

		if (!scan_in_steps(&part, rest, chance, row_bytes))
			return false;
		if (!rest.stop_inclusive)
			end_at_last_row(&part, &rest);
		if (chance == 1 || part.bytes >= Min(LEAST_YIELD * aim, ENOUGH_ROWS * row_bytes))
			break;
		bytes = Max(part.bytes, row_bytes) / chance;
		discard_rows(&part);
	}
	*total = sample->sql_rows + part.sql_rows;
	sample->n = htable_sampled_merge(sample->rows, sample->n, sample->sql_rows, part.rows, part.n, part.sql_rows,
									 Max(sample->target - 2, 1));
	/* The first and the last row tell where keys end. */
	add_row(sample, sample->spread.start);
	if (rest.stop_inclusive)
		add_row(sample, rest.stop);
	return true;
}

/* Finds how the rows are spread, with its share of so many places.  Returns the mean size of a row. */
static double
look_at_places(Sample *sample, double places)
{
	const HtableMapping *mapping = sample->table->mapping;
	HtableSpread *spread = &sample->spread;
	HtableRegion *regions = sample->regions.regions;
	int			n = sample->regions.n;

	discard_rows(sample);
	if (mapping->options->salt_buckets > 0)
		regions = htable_probe_cut_buckets(mapping, regions, &n);
	spread->sampled_rows = spread->sampled_bytes = 0;
	spread->budget = LOOK_SHARE * Max(Min(sample->budget, bytes_left(sample)), 0);
	htable_spread_look(spread, mapping, regions, n, (int) Min(LOOK_SHARE * places, LOOK_PLACES));
	refuse_if_lacking(sample, spread->missing);
	return spread->sampled_bytes / Max(spread->sampled_rows, 1);
}

/* Samples a table of `keys` rows of HBase, with its share of `most` places.  Returns its estimated rows of SQL. */
static double
read_places(Sample *sample, double most, double keys, double row_bytes)
{
	HtableDecoder *decoder = sample->table->decoder;
	HtableSpread *spread = &sample->spread;
	bool		by_keys = decoder->mapping->nkeys > 1 && decoder->mapping->row_ttl == 0;
	double		place_bytes;
	rc_range   *ranges;
	uint64		skipped;
	int			places;
	int			n;

	sample->rows_each = by_keys || row_bytes > TAKE_ROWS_BYTES ? 1 : TAKE_ROWS;
	sample->crowded = spread->crowded;
	sample->more = sample->target / (2 * Max(keys, sample->target));
	place_bytes = sample->rows_each * row_bytes + ANSWER_BYTES + (by_keys ? htable_composite_sample_bytes(spread) + ANSWER_BYTES : 0);
	/* with some room for both ends of the table, and second rows of SQL */
	places = affordable(Min(TAKE_SHARE * sample->budget, bytes_left(sample)), place_bytes,
						(int) Min(TAKE_SHARE * most / (1 + by_keys), TAKE_PLACES));
	ranges = htable_spread_ranges(spread, (int) Max(Min(places, sample->target * 0.95 - 2), 1), &n);
	if (by_keys)
		ranges = htable_composite_sample_keys(spread, ranges, &n);
	sample->table->read.limit = sample->rows_each;
	skipped = sample->table->stats.skipped;
	read_ranges(sample, ranges, n, take_place);
	refuse_if_lacking(sample, (double) (sample->table->stats.skipped - skipped) / Max(n, 1));
	warn_of_skipped(sample);
	if (decoder->mapping->options->shape != HTABLE_SHAPE_ROW)
		thin_out(sample);
	return sample->keys > 0 ? keys * sample->sql_rows / sample->keys : 0;
}

/* Returns the rows that the statement may still examine. */
static double
rows_left(const Sample *sample)
{
	return sample->table->read.charge != NULL ? sample->table->read.charge(0) : INFINITY;
}

/* Has the look at places shown that random keys may miss many rows? */
static bool
keys_are_uneven(const Sample *sample, double row_bytes)
{
	return sample->spread.has_clump || sample->spread.rows * row_bytes < LEAST_EXPLAINED * sample->size.least;
}

/*
 * Samples at random places if a pass would exceed the statement's budget.  Returns false, and leaves the sample empty,
 * if a pass fits, or if only a pass gives a fair estimate.
 */
static bool
sample_within_row_budget(Sample *sample, double *total)
{
	double		places = Min(rows_left(sample) / ROWS_PER_PLACE, ENOUGH_PLACES);
	Sample		trial = *sample;
	double		row_bytes;

	if (!may_scan(sample) || sample->size.most / LEAST_ROW_BYTES < rows_left(sample) || places < LEAST_PLACES)
		return false;
	trial.most_received = trial.budget = Min(sample->table->mapping->options->analyze_size, LEAST_BUDGET);
	/* A short look comes first, since most tables fit. */
	row_bytes = look_at_places(&trial, LEAST_PLACES);
	if (trial.spread.has_clump ||
		Max(trial.spread.rows, sample->size.least / Max(row_bytes, 1)) < PASS_SHARE * rows_left(sample))
		return false;
	trial.spread = sample->spread;
	row_bytes = look_at_places(&trial, places);
	if (trial.spread.crowded || keys_are_uneven(&trial, row_bytes))
		return false;
	*sample = trial;
	*total = read_places(sample, places, sample->spread.rows / (1 - sample->spread.missing), row_bytes);
	return true;
}

/*
 * Samples a table that is not read whole, by a scan or at random places.  The sample has the rows of `all` before
 * `rest`.  Returns the estimated rows of SQL.
 */
static double
read_sample(Sample *sample, rc_range all, rc_range rest)
{
	HtableSpread *spread = &sample->spread;
	double		places = Max(Min(htable_probes_for_bytes(&sample->regions, sample->size.bytes),
								 rows_left(sample) / ROWS_PER_PLACE), LEAST_PLACES);
	bool		has_head = sample->keys > 0 && prefers_scan(sample);
	double		row_bytes = has_head ? sample->bytes / sample->keys : look_at_places(sample, places);
	bool		is_uneven = sample->table->mapping->nkeys > 1 || keys_are_uneven(sample, row_bytes);
	double		keys;
	double		total;

	all.start = spread->start;
	keys = count_mob_rows(sample, all, row_bytes);
	if (spread->sampled_rows > 0 && (prefers_scan(sample) || (is_uneven && may_scan(sample))) &&
		read_by_scan(sample, has_head ? rest : all, Max(keys * row_bytes, sample->size.bytes), row_bytes, &total))
		return total;
	if (has_head)
		row_bytes = look_at_places(sample, places);
	if (keys == 0)
		keys = spread->crowded && row_bytes > 0 && sample->size.bytes > 0 ? sample->size.bytes / row_bytes :
			spread->rows / (1 - spread->missing);
	return read_places(sample, places, keys, row_bytes);
}

/* ---- sources with an index ---- */

static int
take_file_row(void *sample, const rc_row *row)
{
	int			sql_rows = decode_row(sample, row, take_any);

	compat_analyze_delay_point();
	count_row(sample, row, sql_rows);
	return sql_rows;
}

/* ---- rows that the transaction has changed ---- */

static bool
take_changed_row(void *sample, const rc_row *row)
{
	compat_analyze_delay_point();
	count_row(sample, row, decode_row(sample, row, take_any));
	return true;
}

/* Adds a sample of these rows to that of the others, and their number to *total. */
static void
add_changed_rows(Sample *sample, HtablePending *pending, double *total)
{
	Sample		changed = begin_part(sample);
	double		keys = htable_changed_count(sample->table->mapping, pending);
	double		chosen;
	double		rows;

	changed.hidden = NULL;
	chosen = htable_changed_walk(sample->table, pending, sample->target / Max(keys, 1), take_changed_row, &changed);
	rows = changed.sql_rows * keys / Max(chosen, 1);
	sample->n = htable_sampled_merge(sample->rows, sample->n, *total, changed.rows, changed.n, rows, sample->target);
	*total += rows;
	htable_pending_note_analyzed(pending, sample->table->mapping->relid, (float4) *total);
}

/* ---- the callbacks ---- */

/* Returns the bytes for the attempt to read a table whole: all of analyze_size only if that is sure to suffice. */
static double
head_budget(const Sample *sample)
{
	double		limit = sample->table->mapping->options->analyze_size;

	if (sample->size.most > 0 && sample->size.most <= limit)
		return limit;
	if (sample->size.least <= limit / 2)
		return limit / 2;
	/* The head would wait for a silent server, which only a look at places can skip. */
	return prefers_scan(sample) && sample->regions.servers < HTABLE_MANY_SERVERS ? HEAD_SHARE * limit : 0;
}

static void
skip_silent_servers(const Sample *sample, bool may_skip)
{
	rc_read    *read = &sample->table->read;

	read->skips_silent = may_skip && sample->regions.servers >= HTABLE_MANY_SERVERS;
	read->patience = read->skips_silent ? HTABLE_ANALYZE_PATIENCE : 0;
}

/* Samples a live table, and returns its estimated rows of SQL. */
static double
sample_table(Sample *sample)
{
	HtableUnplanned *table = sample->table;
	double		limit = table->mapping->options->analyze_size;
	rc_range	all = table->read.ranges[0];
	rc_range	rest = all;
	double		total;

	sample->regions = htable_probe_regions_or_all(table->connection, table->mapping);
	sample->size = htable_probe_own_size(table->mapping, &sample->regions);
	sample->spread = (HtableSpread) {table->connection, table->mapping->table_name, &table->read, &table->stats};
	sample->spread.start = all.start;
	sample->siblings = palloc(sizeof(int) * (sample->target + 1));
	skip_silent_servers(sample, true);
	if (sample_within_row_budget(sample, &total))
		return total;
	skip_silent_servers(sample, false);
	sample->budget = head_budget(sample);
	/* The last response must leave most of the remaining budget. */
	table->read.fetch_bytes = sample->budget < limit ? sample->budget / STEP_RESPONSES : 0;
	if (sample->budget > 0 && read_within_budget(sample, &rest))
		return sample->sql_rows;
	table->read.fetch_bytes = 0;
	skip_silent_servers(sample, true);
	/* If the table seemed sure to fit, the attempt to read it whole has used up analyze_size. */
	sample->most_received = sample->budget < limit ? limit : table->stats.bytes + Min(limit, LEAST_BUDGET);
	sample->budget = Min(bytes_left(sample), Max(PART * sample->size.bytes, LEAST_BUDGET));
	return read_sample(sample, all, rest);
}

/* Replaces the budget's hint, which is meant for queries. */
static void
add_budget_hint(void *sample)
{
	if (geterrcode() == ERRCODE_CONFIGURATION_LIMIT_EXCEEDED && rows_left(sample) < 0)
		errhint("No fair sample of this table fits the limit. Have a superuser run ANALYZE after SET %s = -1.",
				HTABLE_BUDGET_SETTING_NAME);
}

static int
acquire_rows(Relation relation, int elevel, HeapTuple *rows, int target, double *total, double *dead)
{
	Oid			owner = relation->rd_rel->relowner;
	HtableMapping *mapping = htable_mapping_make(RelationGetRelid(relation));
	HtableDecoder *decoder = htable_unplanned_decoder(mapping, htable_stored_attnos(mapping));
	HtableUnplanned *table = htable_unplanned_open(decoder, owner, "analyze", 0);
	HtablePending *pending = htable_changed_find(mapping);
	Sample		sample = {.relation = relation,.table = table,.target = target,.hidden = pending};
	ErrorContextCallback context = {error_context_stack, add_budget_hint, &sample};

	error_context_stack = &context;
	decoder->tolerates_misread_time = true;
	sample.rows = palloc_extended(sizeof(HtableSampledRow) * target, MCXT_ALLOC_HUGE);
	sample.slot = MakeSingleTupleTableSlot(RelationGetDescr(relation), &TTSOpsVirtual);
	sample.decoded = palloc0_object(rc_scanner_stats);
	sample.audit = htable_audit_begin(relation, mapping);
	if (decoder->as_of.time_to == PG_INT64_MAX)
		htable_audit_add_indexes(sample.audit, table->connection, owner, false);
	begin_taking_any(&sample);
	if (mapping->options->can->has_index)
		*total = htable_files_sample(table, mapping->options->analyze_size, take_file_row, &sample);
	else
		*total = sample_table(&sample);
	if (pending != NULL)
		add_changed_rows(&sample, pending, total);
	htable_note_size_of_cells(mapping->relid, sample.decoded, true);
	htable_audit_flush(sample.audit);
	htable_audit_end(sample.audit, WARNING);
	error_context_stack = context.previous;
	htable_sampled_finish(sample.rows, sample.n, rows);
	*dead = 0;
	ExecDropSingleTupleTableSlot(sample.slot);
	htable_report_misread_time(decoder, WARNING);
	htable_decoder_report(decoder);
	ereport(elevel,
			(errmsg("\"%s\": read %.0f bytes of HBase table \"%s\" in %.0f calls; %d rows in sample, %.0f estimated total rows",
					RelationGetRelationName(relation), (double) table->stats.bytes,
					htable_host_text(mapping->table_name), (double) table->stats.rpcs, sample.n, *total)));
	htable_unplanned_close(table);
	return sample.n;
}

/* Pages are what region servers say, in the size of PostgreSQL's. */
bool
htableAnalyzeForeignTable(Relation relation, AcquireSampleRowsFunc *acquire, BlockNumber *pages)
{
	const HtableMapping *mapping = htable_mapping_make(RelationGetRelid(relation));
	HtableConnection *connection = htable_source_methods(mapping)->connect(mapping, relation->rd_rel->relowner);
	double		bytes = 0;

	htable_session_own(connection);
	if (mapping->options->can->has_index)
		bytes = htable_files_bytes(connection, mapping);
	else
	{
		HtableRegionSizes all = htable_probe_regions_or_all(connection, mapping);
		HtableRegion own = htable_probe_own_size(mapping, &all);
		bool		may_measure = mapping->options->use_remote_estimate && mapping->options->analyze_size >= LEAST_BUDGET;

		/*
		 * The planner compares relpages with its own estimate, so it is measured alike, if the budget allows.  Where
		 * region sizes are precise, that would give their sum, at the price of a walk over deleted rows.
		 */
		htable_sizes_forget(connection, mapping->table_name);
		if (!may_measure || (all.n == all.listed && own.most < 2 * own.least) ||
			(bytes = htable_sizes_measure_bytes(connection, mapping)) < 0)
			bytes = own.bytes;
	}
	htable_session_release_owned(connection);
	bytes += htable_changed_bytes(mapping);
	*acquire = acquire_rows;
	/* not 0, which would leave a partition out of the sample of its parent */
	*pages = (BlockNumber) Min(Max(bytes / BLCKSZ, 1), MaxBlockNumber);
	return true;
}
