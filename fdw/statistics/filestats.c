/*
 * filestats.c
 *		Sizes and samples of snapshots.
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
	const HtableScan *scan;
	int			(*take) (void *arg, const rc_row *row);
	void	   *arg;
	rc_scanner_stats *stats;
	double		rows;			/* of SQL, in this part */
} Sampler;

HtableRegion *
htable_files_regions(HtableConnection *connection, int *n)
{
	const rc_snapshot *snapshot = htable_session_snapshot(connection);
	HtableRegion *regions;

	*n = (int) rc_snapshot_about(snapshot)->nregions;
	regions = palloc(sizeof(HtableRegion) * *n);
	for (int i = 0; i < *n; i++)
		regions[i] = (HtableRegion) {htable_bytes_copy(rc_snapshot_region(snapshot, i)->start), htable_bytes_copy(rc_snapshot_region(snapshot, i)->stop)};
	return regions;
}

/* After an error the scanner goes with the connection. */
void
htable_files_rows(HtableConnection *connection, const rc_read *read, HtableProbeRow take, void *arg, rc_scanner_stats *stats)
{
	HtableFetch fetch = {.connection = connection,.table_name = (const char *) read->table.data,.total = *stats};
	rc_read		one = *read;
	bool		wanted = true;

	one.nranges = 1;
	for (size_t i = 0; i < read->nranges && wanted; i++)
	{
		one.ranges = &read->ranges[i];
		htable_fetch_open(&fetch, &one, false);
		for (const rc_row *row; wanted && (row = htable_fetch_next(&fetch)) != NULL;)
			wanted = take(arg, i, row);
		htable_fetch_close(&fetch, false);
	}
	*stats = fetch.total;
}

/* ---- samples ---- */

static HtableSurvey
survey_table(HtableConnection *connection, const HtableMapping *mapping, int most_regions, int parts)
{
	return htable_survey(connection, mapping, htable_ranges_prefix(mapping->key_prefix)->ranges, most_regions, parts);
}

double
htable_files_bytes(HtableConnection *connection, const HtableMapping *mapping)
{
	return survey_table(connection, mapping, SAMPLE_REGIONS, 0).weight.bytes;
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
read_parts(Sampler *sampler, const HtableSurvey *survey, double cells)
{
	const rc_range *all = htable_fetch_ranges(htable_ranges_prefix(sampler->scan->mapping->key_prefix));
	int			parts = survey->nkeys - 1;
	rc_range	range;
	rc_read		read = {.ranges = &range,.nranges = 1};
	bool		whole = true;
	double		counted = 0;
	double		density = 0;	/* rows of a cell, added up over the parts that were seen */
	int			seen = 0;

	htable_unplanned_read(sampler->scan, &read);
	for (int i = 0, next; i < parts; i = next)
	{
		uint64		before = sampler->stats->cells;
		double		passed;

		/* parts that begin in the same block are one */
		for (next = i + 1; next < parts && rc_bytes_equal(survey->keys[next], survey->keys[i]);)
			next++;
		range = (rc_range) {i > 0 ? survey->keys[i] : all->start, next < parts ? survey->keys[next] : all->stop, true, false};
		read.most_cells = (uint64) (cells * (next - i)) + 1;
		sampler->rows = 0;
		htable_files_rows(sampler->scan->fetch.connection, &read, take_row, sampler, sampler->stats);
		passed = (double) (sampler->stats->cells - before);
		counted += sampler->rows;
		whole = whole && passed < (double) read.most_cells;
		if (passed > 0)
		{
			density += sampler->rows / passed * (next - i);
			seen += next - i;
		}
	}
	return whole ? counted : Max(counted, survey->weight.cells * density / seen);
}

double
htable_files_sample(const HtableScan *scan, double budget, int (*take) (void *arg, const rc_row *row), void *arg, rc_scanner_stats *stats)
{
	int			parts = (int) Max(budget / SAMPLE_BYTES, 1);
	HtableSurvey survey = survey_table(scan->fetch.connection, scan->mapping, SAMPLE_REGIONS, parts);
	Sampler		sampler = {scan, take, arg, stats};

	return read_parts(&sampler, &survey, survey.weight.bytes <= budget ? budget : budget / survey.weight.bytes * survey.weight.cells / parts);
}

/* ---- plans ---- */

static int
count_row(void *mapping, const rc_row *row)
{
	return htable_probe_sql_rows(mapping, row);
}

static HtableTableSize *
size_of(HtableScan *scan)
{
	HtableSurvey survey = survey_table(scan->fetch.connection, scan->mapping, PLAN_REGIONS, PLAN_PLACES);
	rc_scanner_stats stats = {0};
	Sampler		sampler = {scan, count_row, scan->mapping, &stats};
	double		rows = read_parts(&sampler, &survey, PLAN_CELLS);
	HtableTableSize *size = htable_tablesize_of_keys(survey.keys, survey.nkeys, rows);

	size->bytes = survey.weight.bytes / Max(rows, 1);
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
	HtableScan *scan = htable_unplanned_make_of(unconstify(HtableMapping *, mapping), NIL);
	HtableTableSize *volatile size = NULL;

	scan->fetch.connection = htable_session_acquire_for(mapping, InvalidOid);
	PG_TRY();
	{
		size = size_of(scan);
	}
	PG_FINALLY();
	{
		htable_session_release(scan->fetch.connection);
	}
	PG_END_TRY();
	return size;
}
