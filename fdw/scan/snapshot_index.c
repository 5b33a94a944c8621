/*
 * snapshot_index.c
 *		How much a snapshot has of a range, and keys that cut it into equal parts.
 *
 * Its files tell both by their counts and indexes, so no row is read.
 */
#include "scan.h"

#include "miscadmin.h"
#include "utils/float.h"

/* What a region has of the range. */
typedef struct Share
{
	rc_range	range;
	rc_weight	weight;
} Share;

static HtableBytes
within(const rc_range *range, HtableBytes key)
{
	if (htable_bytes_compare(key, range->start) < 0)
		return range->start;
	return range->stop.len > 0 && htable_bytes_compare(key, range->stop) > 0 ? range->stop : key;
}

static void
check(rc_status status, const rc_error *err, HtableConnection *connection, const HtableMapping *mapping)
{
	CHECK_FOR_INTERRUPTS();
	if (status != RC_OK)
		htable_host_raise(err, htable_session_server_name(connection), mapping->table_name);
}

/* Of regions at equal distances, with the first and the last; *all: how many have a share. */
static Share *
choose_shares(const rc_snapshot *snapshot, const HtableRange *range, int most, size_t *n, size_t *all)
{
	size_t		first = rc_snapshot_find(snapshot, range->lower);
	size_t		last = range->has_upper ? rc_snapshot_find(snapshot, range->upper) : rc_snapshot_about(snapshot)->nregions - 1;
	Share	   *shares;

	if (last > first && range->has_upper && rc_bytes_equal(rc_snapshot_region(snapshot, last)->start, range->upper))
		last--;
	*all = last - first + 1;
	*n = Min(*all, (size_t) most);
	shares = palloc(sizeof(Share) * *n);
	for (size_t i = 0; i < *n; i++)
	{
		rc_range	region = *rc_snapshot_region(snapshot, first + (last - first) * i / Max(*n - 1, 1));

		shares[i].range = (rc_range) {within(&region, range->lower), range->has_upper ? within(&region, range->upper) : region.stop, true, false};
	}
	return shares;
}

HtableSurvey
htable_survey(HtableConnection *connection, const HtableMapping *mapping, const HtableRange *range, int most_regions, int parts)
{
	rc_snapshot *snapshot = htable_session_snapshot(connection);
	HtableSurvey survey = {.keys = palloc(sizeof(HtableBytes) * (parts + 1))};
	rc_read		read = {.time_to = PG_INT64_MAX,.raw = mapping->options->raw,.nranges = 1};
	size_t		n;
	size_t		all;
	Share	   *share = choose_shares(snapshot, range, most_regions, &n, &all);
	const Share *last = NULL;	/* that has cells */
	double		before = 0;
	rc_error	err;

	htable_columnset_families(&read, mapping);
	for (size_t i = 0; i < n; i++)
	{
		read.ranges = &share[i].range;
		check(rc_snapshot_weigh(snapshot, &read, &share[i].weight, &err), &err, connection, mapping);
		survey.weight.cells += share[i].weight.cells;
		survey.weight.bytes += share[i].weight.bytes;
		if (share[i].weight.cells > 0)
			last = &share[i];
	}
	for (; last != NULL && parts > 0 && survey.nkeys <= parts; survey.nkeys++)
	{
		double		cell = survey.nkeys < parts ? survey.weight.cells * survey.nkeys / parts : get_float8_infinity();
		rc_bytes	key;

		for (; share < last && cell >= before + share->weight.cells; share++)
			before += share->weight.cells;
		read.ranges = &share->range;
		check(rc_snapshot_place(snapshot, &read, cell - before, &key, &err), &err, connection, mapping);
		survey.keys[survey.nkeys] = htable_bytes_copy(within(&share->range, key));
	}
	qsort(survey.keys, survey.nkeys, sizeof(HtableBytes), htable_bytes_order);
	survey.weight.cells *= (double) all / (double) n;
	survey.weight.bytes *= (double) all / (double) n;
	return survey;
}
