/*
 * sample.c
 *		A bounded sample of the rows of an HBase table.
 *
 * The key space is cut where ANALYZE would read, and the ranges are read in rounds, so that those with more
 * rows make up for the others.  A family that few of these rows have is sampled again by itself.  The same
 * table gives the same sample.
 *
 * Each read of a range costs a block of every HFile.  Where the reads would meet in the same blocks, these are cached,
 * as for other short reads, and if a family forbids that, there are fewer ranges.
 */
#include "fdw/read/statistics/spread.h"
#include "import.h"
#include "sample.h"

#include "common/hashfn.h"
#include "miscadmin.h"

/* Ranges that are read, each by at least one call; fewer of a snapshot, whose storage may seek slowly. */
#define SAMPLE_RANGES	500
#define SNAPSHOT_RANGES	32

/* The part of a pass that the ranges may cost.  Finding the first row may have cost the rest, or more. */
#define PASS_SHARE		0.4

/* Reads that a range takes, with those that find it; and ranges that are read even if they cost more. */
#define READS_PER_RANGE	2.5
#define LEAST_RANGES	8

/* Rows of the first round, which shows how large rows are. */
#define FIRST_ROWS		8

/* Bytes after which a sample is large enough, whatever rows were asked for. */
#define SAMPLE_BYTES	(16.0 * 1024 * 1024)

/* Cells that are read of a family in one row; more than a foreign table can have columns. */
#define FAMILY_CELLS	2048

#define SH_PREFIX		found
#define SH_ELEMENT_TYPE HtableSampledColumn
#define SH_KEY_TYPE		HtableCellName
#define SH_KEY			name
#define SH_HASH_KEY(tb, key) \
	hash_combine(hash_bytes((key).family.data, (key).family.len), \
				 hash_bytes((key).qualifier.data, (key).qualifier.len))
#define SH_EQUAL(tb, a, b) \
	(rc_bytes_equal((a).family, (b).family) && rc_bytes_equal((a).qualifier, (b).qualifier))
#define SH_STORE_HASH
#define SH_GET_HASH(tb, a) ((a)->hash)
#define SH_SCOPE		static inline
#define SH_DECLARE
#define SH_DEFINE
#include "lib/simplehash.h"

/* The part of a key range that has not been read. */
typedef struct Unread
{
	rc_range	range;
	uint64		rows;			/* in the current round */
} Unread;

typedef struct Sampler
{
	HtableConnection *connection;
	HtableMapping mapping;		/* only what the functions of statistics need */
	bool		is_snapshot;
	bool		wants_versions;
	HtableBytes first_key;		/* Reads begin here, so that deleted rows before it are walked once. */
	HtableSample *sample;
	found_hash *found;
	rc_scanner_stats stats;
	rc_error   *err;

	/* The current pass, over all families or one */
	rc_read		read;
	List	   *round;			/* the Unread of each range of the read */
	int			rows;
	double		bytes;
} Sampler;

/* ---- evidence ---- */

static HtableSampledFamily *
family_of(HtableSample *sample, rc_bytes name)
{
	HtableSampledFamily *family;
	int			i;

	for (i = 0; i < list_length(sample->families); i++)
	{
		family = list_nth(sample->families, i);
		if (rc_bytes_equal(family->name, name))
			return family;
		if (htable_bytes_compare(family->name, name) > 0)
			break;
	}
	family = palloc0(sizeof(HtableSampledFamily));
	family->name = htable_bytes_copy(name);
	sample->families = list_insert_nth(sample->families, i, family);
	return family;
}

/* Keeps `row_key` without copying its bytes. */
static void
add_cell(Sampler *sampler, const HtableSampledFamily *family, rc_bytes row_key, const rc_cell *cell)
{
	bool		known;
	HtableSampledColumn *column = found_insert(sampler->found, (HtableCellName) {family->name, cell->qualifier}, &known);

	if (!known)
	{
		/* the key was a view into the row */
		column->name.qualifier = htable_bytes_copy(cell->qualifier);
		column->is_data = false;
		memset(&column->evidence, 0, sizeof(column->evidence));
		memset(&column->row_keys, 0, sizeof(column->row_keys));
	}
	htable_evidence_add(&column->row_keys, row_key);
	htable_evidence_add(&column->evidence, htable_bytes_copy(cell->value));
}

static void
add_row(Sampler *sampler, const rc_row *row)
{
	rc_bytes	key = htable_bytes_copy(row->key);

	htable_evidence_add(&sampler->sample->key, key);
	for (size_t i = 0; i < row->ncells;)
	{
		HtableSampledFamily *family = family_of(sampler->sample, row->cells[i].family);
		size_t		first = i;

		for (; i < row->ncells && rc_bytes_equal(row->cells[i].family, family->name); i++)
			if (i - first < sampler->read.store_limit)
				add_cell(sampler, family, key, &row->cells[i]);
		family->rows++;
		family->is_cut |= i - first >= sampler->read.store_limit;
	}
}

static void
add_older_versions(Sampler *sampler, const rc_row *row)
{
	rc_bytes	key = htable_bytes_copy(row->key);

	for (const rc_cell *cell = row->cells + 1; cell < row->cells + row->ncells; cell++)
		if (rc_bytes_equal(cell->qualifier, cell[-1].qualifier) && rc_bytes_equal(cell->family, cell[-1].family))
			add_cell(sampler, family_of(sampler->sample, cell->family), key, cell);
	sampler->sample->is_complete &= row->ncells < sampler->read.store_limit;
}

static bool
take_row(void *arg, size_t range, const rc_row *row)
{
	Sampler    *sampler = arg;
	HtableSample *sample = sampler->sample;
	Unread	   *unread = list_nth(sampler->round, (int) range);

	unread->range.start = htable_bytes_copy(row->key);
	unread->range.start_inclusive = false;
	unread->rows++;
	if (sampler->read.max_versions > 1)
		add_older_versions(sampler, row);
	/* The pass over all families may have had this row. */
	else if (sample->rows == 0 ||
			 bsearch(&row->key, sample->key.seen, sample->rows, sizeof(rc_bytes), htable_bytes_order) == NULL)
		add_row(sampler, row);
	sampler->rows++;
	sampler->bytes += htable_probe_bytes(row);
	return sampler->bytes < SAMPLE_BYTES;
}

static int
compare_columns(const void *a, const void *b)
{
	const HtableSampledColumn *one = *(HtableSampledColumn *const *) a;
	const HtableSampledColumn *other = *(HtableSampledColumn *const *) b;

	return htable_column_order(&one->name, &other->name);
}

static void
sort_columns(Sampler *sampler)
{
	HtableSample *sample = sampler->sample;
	HtableSampledColumn *column;
	found_iterator i;

	sample->columns = palloc(Max(sampler->found->members, 1) * sizeof(*sample->columns));
	found_start_iterate(sampler->found, &i);
	while ((column = found_iterate(sampler->found, &i)) != NULL)
		sample->columns[sample->ncolumns++] = column;
	if (sample->ncolumns > 0)
		qsort(sample->columns, sample->ncolumns, sizeof(*sample->columns), compare_columns);
}

/* ---- where to read ---- */

static rc_read
read_of_keys(const Sampler *sampler)
{
	rc_read		read = sampler->read;

	read.references = true;
	read.filter = htable_fetch_key_filter(sampler->connection);
	return read;
}

static void
cut_range(List **ranges, rc_bytes key)
{
	for (int i = list_length(*ranges) - 1; i >= 0; i--)
	{
		Unread	   *lower = list_nth(*ranges, i);
		int			order = htable_bytes_compare(key, lower->range.start);

		if (order > 0)
		{
			Unread	   *upper = memcpy(palloc(sizeof(Unread)), lower, sizeof(Unread));

			lower->range.stop = upper->range.start = key;
			*ranges = list_insert_nth(*ranges, i + 1, upper);
		}
		if (order >= 0)
			return;
	}
}

static void
cut_by_index(Sampler *sampler, List **ranges, int wanted)
{
	const HtableRange *all = htable_ranges_prefix(sampler->mapping.key_prefix)->ranges;
	HtableRangeEstimate index = htable_source_methods(&sampler->mapping)->estimate(sampler->connection, &sampler->mapping, all, wanted, wanted);

	for (int i = 1; i < index.nkeys; i++)
		cut_range(ranges, index.keys[i]);
}

static bool
bypasses_block_cache(const Sampler *sampler)
{
	rc_table_desc *desc = htable_master_describe_if_allowed(sampler->connection, sampler->mapping.table_name);
	bool		bypasses = false;

	for (size_t i = 0; desc != NULL && i < desc->nfamilies; i++)
		for (size_t k = 0; k < desc->families[i].nattributes; k++)
			bypasses |= rc_bytes_equal(desc->families[i].attributes[k].name, htable_text_bytes("BLOCKCACHE")) &&
				rc_bytes_equal(desc->families[i].attributes[k].value, htable_text_bytes("false"));
	rc_table_desc_free(desc);
	return bypasses;
}

/* Removes the keys before a span's first row, which may be those of many deleted rows. */
static void
skip_to_first_row(List **ranges, const HtableSpan *span)
{
	ListCell   *lc;

	foreach(lc, *ranges)
	{
		rc_range   *range = &((Unread *) lfirst(lc))->range;

		if (!rc_bytes_equal(range->start, span->range.start))
			continue;
		range->start = span->first.data != NULL ? span->first : span->range.stop;
		if (rc_bytes_equal(range->start, range->stop))
			*ranges = foreach_delete_current(*ranges, lc);
	}
}

static void
cut_by_probes(Sampler *sampler, List **ranges, int wanted)
{
	HtableRegionSizes regions = htable_probe_regions_or_all(sampler->connection, &sampler->mapping);
	rc_read		keys = read_of_keys(sampler);
	pg_prng_state random;
	HtableSpread spread = {sampler->connection, sampler->mapping.table_name, &keys, &sampler->stats, SAMPLE_BYTES, &random};
	double		bytes = PASS_SHARE * htable_probe_own_size(&sampler->mapping, &regions).bytes;
	double		affordable = htable_probes_for_bytes(&regions, bytes) / READS_PER_RANGE;
	rc_range   *places;
	int			n;

	sampler->read.cache_blocks = keys.cache_blocks = wanted > affordable;
	if (keys.cache_blocks && wanted > LEAST_RANGES && bypasses_block_cache(sampler))
		wanted = (int) Max(affordable, LEAST_RANGES);
	spread.start = ((Unread *) linitial(*ranges))->range.start;
	pg_prng_seed(&random, 0);
	htable_spread_look(&spread, &sampler->mapping, regions.regions, regions.n, wanted / 2);
	/* Small regions may hold other kinds of rows, so some are read whatever their size. */
	n = Min(spread.nspans, (wanted + 1) / 2);
	for (int i = 1; i < n; i++)
		cut_range(ranges, spread.spans[i * spread.nspans / n].range.start);
	/* The first and the last row are added to these. */
	places = htable_spread_ranges(&spread, Max(wanted - n - 1, 0), &n);
	for (int i = 1; i < n; i++)
		cut_range(ranges, places[i].start);
	for (int i = 0; i < spread.nspans; i++)
		skip_to_first_row(ranges, &spread.spans[i]);
}

static bool
count_row(void *arg, size_t range, const rc_row *row)
{
	Unread	   *all = arg;

	if (all->rows++ == 0)
		all->range.start = htable_bytes_copy(row->key);
	return true;
}

/* Finds ranges that cover all rows.  Rows that will all be read need only one. */
static rc_status
choose_ranges(Sampler *sampler, int rows, List **ranges)
{
	Unread	   *all = palloc0(sizeof(Unread));
	rc_read		keys = read_of_keys(sampler);

	*ranges = list_make1(all);
	all->range = (rc_range) {sampler->first_key, htable_text_bytes(""), true, false};
	keys.ranges = &all->range;
	keys.nranges = 1;
	keys.limit = Min(rows, FIRST_ROWS) + 1;
	if (sampler->is_snapshot)
		cut_by_index(sampler, ranges, Min(rows, SNAPSHOT_RANGES));
	else if (htable_probe_rows(sampler->connection, &keys, count_row, all, &sampler->stats, sampler->err) != RC_OK)
		return sampler->err->status;
	else if (all->rows == keys.limit)
		cut_by_probes(sampler, ranges, Min(rows, SAMPLE_RANGES));
	else if (all->rows == 0)
		*ranges = NIL;
	if (keys.ncolumns == 0)
		sampler->first_key = all->range.start;
	return RC_OK;
}

/* ---- reading ---- */

/* Reads at most so many rows from ranges at equal distances, and removes the ranges that have ended. */
static rc_status
read_round(Sampler *sampler, List **unread, int rows)
{
	int			n = Min(rows, list_length(*unread));
	rc_range   *ranges = palloc(n * sizeof(rc_range));
	rc_read		read = sampler->read;
	rc_status	status = RC_OK;
	ListCell   *lc;

	sampler->round = NIL;
	for (int i = 0; i < n; i++)
	{
		Unread	   *chosen = list_nth(*unread, i * (list_length(*unread) - 1) / Max(n - 1, 1));

		chosen->rows = 0;
		ranges[i] = chosen->range;
		sampler->round = lappend(sampler->round, chosen);
	}
	read.ranges = ranges;
	read.nranges = n;
	read.limit = rows / n;
	if (sampler->is_snapshot)
		htable_files_rows(sampler->connection, &read, take_row, sampler, &sampler->stats);
	else
		status = htable_probe_rows(sampler->connection, &read, take_row, sampler, &sampler->stats, sampler->err);
	foreach(lc, sampler->round)
		if (status == RC_OK && sampler->bytes < SAMPLE_BYTES && ((Unread *) lfirst(lc))->rows < read.limit)
			*unread = list_delete_ptr(*unread, lfirst(lc));
	return status;
}

/* Samples the families of sampler->read, and clears *is_complete if it leaves rows or versions unread. */
static rc_status
read_pass(Sampler *sampler, int rows, bool *is_complete)
{
	List	   *unread;
	rc_status	status = choose_ranges(sampler, rows, &unread);
	Sampler		older = *sampler;

	if (status != RC_OK)
		return status;
	sampler->rows = 0;
	sampler->bytes = 0;
	while (unread != NIL && sampler->rows < rows && sampler->bytes < SAMPLE_BYTES)
	{
		double		affordable = sampler->rows == 0 ? FIRST_ROWS : (SAMPLE_BYTES / sampler->bytes - 1) * sampler->rows + 1;

		status = read_round(sampler, &unread, (int) Min(affordable, rows - sampler->rows));
		if (status == RC_TOO_LARGE && sampler->read.store_limit > 1)
			sampler->read.store_limit /= 2;
		else if (status != RC_OK)
			return status;
	}
	*is_complete &= unread == NIL;
	/* Older versions get a second pass, since they would use up store_limit and hide later qualifiers. */
	older.read.max_versions = RC_ALL_VERSIONS;
	return sampler->wants_versions && sampler->read.max_versions == 1 ? read_pass(&older, rows, is_complete) : RC_OK;
}

/*
 * HBase keeps each family in its own files, so a rare one is found without reading the others.  Only such a read tells
 * an empty family from one that the user may not read.
 */
static rc_status
read_rare_families(Sampler *sampler)
{
	int			rows = (int) (sampler->sample->rows + 1) / 2;
	ListCell   *lc;

	foreach(lc, sampler->sample->families)
	{
		HtableSampledFamily *family = lfirst(lc);
		rc_column	column = {family->name,.any_qualifier = true};
		rc_status	status;
		bool		ignored = false;

		if (family->rows * 2 >= rows || (family->rows > 0 && sampler->sample->is_complete))
			continue;
		sampler->read.columns = &column;
		sampler->mapping.families = &family->name;
		sampler->read.ncolumns = sampler->mapping.nfamilies = 1;
		status = read_pass(sampler, rows, &ignored);
		sampler->read.columns = NULL;
		family->is_denied = status == RC_ACCESS_DENIED;
		if (status != RC_OK && !family->is_denied)
			return status;
	}
	return RC_OK;
}

/* HBase shows a table's descriptor only to those who may alter it. */
static void
list_families(Sampler *sampler)
{
	rc_table_desc *desc = htable_master_describe_if_allowed(sampler->connection, sampler->mapping.table_name);

	sampler->sample->may_lack_families = desc == NULL && !sampler->sample->is_complete;
	for (size_t i = 0; desc != NULL && i < desc->nfamilies; i++)
		if (!sampler->is_snapshot || rc_snapshot_obstacle(&desc->families[i]) == NULL)
			family_of(sampler->sample, desc->families[i].name);
	for (size_t i = 0; desc != NULL && i < desc->nfamilies; i++)
		for (size_t k = 0; k < desc->families[i].nattributes; k++)
			sampler->sample->is_moved |= rc_bytes_equal(desc->families[i].attributes[k].name, htable_text_bytes(HTABLE_MOVE_ATTRIBUTE));
	rc_table_desc_free(desc);
}

static rc_status
take(Sampler *sampler, int rows)
{
	HtableSample *sample = sampler->sample;
	rc_status	status = read_pass(sampler, rows, &sample->is_complete);

	if (status != RC_OK)
		return status;
	sample->rows = sample->key.values;
	if (sample->rows > 0)
		qsort(sample->key.seen, sample->rows, sizeof(rc_bytes), htable_bytes_order);
	list_families(sampler);
	return read_rare_families(sampler);
}

HtableSample *
htable_sample_make(HtableConnection *connection, const char *table_name, const HtableImportOptions *options,
				   rc_error *err)
{
	HtableSample *sample = palloc0(sizeof(HtableSample));
	bool		is_snapshot = rc_client_snapshot(htable_session_client(connection)) != NULL;
	HtableTableOptions table = {.can = is_snapshot ? &htable_snapshot_capabilities : &htable_server_capabilities};
	Sampler		sampler = {
		.connection = connection,.is_snapshot = is_snapshot,.sample = sample,.err = err,
		.wants_versions = options->shape != HTABLE_SHAPE_ROW,.first_key = htable_text_bytes(""),
		.mapping = {.table_name = pstrdup(table_name),.options = &table,.key_prefix = htable_text_bytes("")},
		.found = found_create(CurrentMemoryContext, 64, NULL),
		.read = {
			htable_text_bytes(table_name),.time_to = PG_INT64_MAX,.max_versions = 1,.store_limit = FAMILY_CELLS,
			.charge = htable_budget()
		}
	};
	rc_status	status;

	htable_session_set_deadline(connection);
	sample->is_complete = true;
	status = take(&sampler, options->sample_rows);
	if (status == RC_TABLE_MISSING || status == RC_TABLE_DISABLED || status == RC_ACCESS_DENIED)
		return NULL;
	if (status != RC_OK)
		htable_raise(connection, table_name, err);
	sort_columns(&sampler);
	htable_evidence_classify_key(&sample->key, false);
	for (int i = 0; i < sample->ncolumns; i++)
		htable_evidence_classify(&sample->columns[i]->evidence, sample->columns[i]->name.qualifier);
	htable_sample_allow_for_postgres(sample);
	htable_evidence_find_null_strings(sample);
	sample->is_phoenix = htable_sample_has_phoenix_marker(sample);
	for (int i = 0; i < list_length(sample->families); i++)
		htable_find_data_columns(sample, list_nth(sample->families, i));
	return sample;
}
