/*
 * series.c
 *		Reads ranges of keys one after the other: lists of keys, and of many
 *		ranges, go to keylist.c, other ranges to overlap.c.  All of a snapshot
 *		go to store/storescan.c.
 *
 * Ranges may also come one by one from the host while the read runs (more_ranges
 * in rc_read).  That is how several processes share one scan.
 */
#include "series.h"

#include "keylist.h"
#include "overlap.h"
#include "regionclient/store/store.h"

struct rc_series
{
	const rc_readspec *spec;
	rc_scanner_stats *stats;
	uint64_t	given;			/* rows */
	uint64_t	unordered;		/* parts that have ended with their rows out of order */
	size_t		at;				/* ranges begun, in the order of the read */
	bool		has_more;		/* `more` came from more_ranges and is not begun */
	bool		no_more;		/* more_ranges has no other */
	rc_range	more;
	rc_range	point;			/* of gets, when it came from more_ranges */
	rc_overlap *scans;			/* the part in progress: one of the two, or none */
	rc_getrun  *gets;
	rc_storescan *files;		/* in place of both */
};

static void
part_close(rc_series *series, bool cancelled)
{
	series->unordered += rc_overlap_stretch(series->scans) != 0;
	rc_overlap_close(series->scans, cancelled);
	rc_getrun_close(series->gets, cancelled);
	series->scans = NULL;
	series->gets = NULL;
}

/* The next range to begin with, or NULL. */
static const rc_range *
next_range(rc_series *series)
{
	const rc_readspec *spec = series->spec;

	if (series->at < spec->nranges)
		return &spec->ranges[spec->reversed ? spec->nranges - 1 - series->at : series->at];
	while (!series->has_more && !series->no_more)
	{
		series->no_more = spec->more_ranges == NULL ||
			!spec->more_ranges(spec->more_ctx, &series->more);
		series->has_more = !series->no_more && rc_range_prepare(&series->more);
	}
	return series->has_more ? &series->more : NULL;
}

static void
begun(rc_series *series)
{
	if (series->at < series->spec->nranges)
		series->at++;
	else
		series->has_more = false;
}

/* How many ranges from the next one on are for keylist.c. */
static size_t
listed(const rc_series *series, const rc_range *next)
{
	if (series->has_more)
		return rc_range_is_point(next) ? 1 : 0;
	return rc_getrun_reach(series->spec, series->at);
}

/* Ranges for overlap.c, up to the next list. */
static bool
feed(void *ctx, rc_range *range)
{
	rc_series  *series = ctx;
	const rc_range *next = next_range(series);

	if (next == NULL || listed(series, next) > 0)
		return false;
	*range = *next;
	begun(series);
	return true;
}

/* Begins with a list of n ranges, of which `first` is the first in the order of the read. */
static rc_getrun *
begin_list(rc_series *series, const rc_range *first, size_t n, uint64_t left)
{
	const rc_readspec *spec = series->spec;

	if (series->has_more)
	{
		series->point = *first;
		first = &series->point;
		series->has_more = false;
	}
	else
		series->at += n;
	return rc_getrun_create(spec, spec->reversed ? first - (n - 1) : first, n, left, series->stats);
}

/* Begins with the next range, or the next run of them; none of both at the end. */
static rc_status
part_begin(rc_series *series, rc_error *err)
{
	const rc_readspec *spec = series->spec;
	uint64_t	left = spec->limit > 0 ? spec->limit - series->given : 0;
	const rc_range *next = next_range(series);
	size_t		n;

	if (next == NULL)
		return RC_OK;
	n = listed(series, next);
	if (n > 0)
		series->gets = begin_list(series, next, n, left);
	else
		series->scans = rc_overlap_create(spec, feed, series, left, series->stats);
	if (series->gets == NULL && series->scans == NULL)
		return rc_no_memory(err);
	return RC_OK;
}

static bool
has_all(const rc_series *series)
{
	return series->spec->limit > 0 && series->given >= series->spec->limit;
}

static rc_status
step_in_files(rc_series *series, const rc_row **row, rc_error *err)
{
	while (!has_all(series))
	{
		rc_status	status = rc_storescan_next(series->files, row, err);

		if (status != RC_OK)
			return status;
		if (*row == NULL)
		{
			const rc_range *next = next_range(series);

			if (next == NULL)
				break;
			rc_storescan_begin(series->files, next);
			begun(series);
		}
		else if (rc_readspec_accepts(series->spec, *row))
		{
			series->given++;
			return RC_OK;
		}
	}
	rc_storescan_rest(series->files);
	*row = NULL;
	return RC_OK;
}

rc_status
rc_series_step(rc_series *series, bool fresh, const rc_row **row, rc_error *err)
{
	if (series->files != NULL)
		return step_in_files(series, row, err);
	for (;;)
	{
		rc_status	status = RC_OK;

		*row = NULL;
		if (series->scans == NULL && series->gets == NULL)
		{
			if (!has_all(series))
				status = part_begin(series, err);
			if (status != RC_OK || (series->scans == NULL && series->gets == NULL))
				return status;
		}
		if (series->scans != NULL)
			status = rc_overlap_step(series->scans, fresh, row, err);
		else
			status = rc_getrun_step(series->gets, fresh, row, err);
		series->given += *row != NULL;
		if (status != RC_OK || *row != NULL)
			return status;
		part_close(series, false);
	}
}

uint64_t
rc_series_stretch(const rc_series *series)
{
	return series->unordered << 32 | rc_overlap_stretch(series->scans);
}

rc_series *
rc_series_create(const rc_readspec *spec, rc_scanner_stats *stats)
{
	rc_series  *series = rc_client_alloc(spec->client, sizeof(rc_series));

	if (series == NULL)
		return NULL;
	RC_ASSERT(spec->as_listed || rc_ranges_ascend(spec->ranges, spec->nranges));
	series->spec = spec;
	series->stats = stats;
	if (spec->selection == NULL || (series->files = rc_storescan_create(spec->selection, stats)) != NULL)
		return series;
	rc_client_free(spec->client, series);
	return NULL;
}

void
rc_series_close(rc_series *series, bool cancelled)
{
	if (series == NULL)
		return;
	part_close(series, cancelled);
	rc_storescan_close(series->files);
	rc_client_free(series->spec->client, series);
}
