/*
 * key_list.c
 *		Measures the distances between the keys of a long list, by which regionclient chooses between Gets and scans.
 *
 * Every list passes through here: those of queries, joins, second reads and the lookups of writes.  The distances come
 * from the planner's size estimate, which takes a few RPCs each minute.  Consecutive keys and short lists do without.
 */
#include "source.h"

#include <math.h>

/* Minimum number of keys for which a scan can save more time than the size estimate takes. */
#define MIN_KEYS_TO_ESTIMATE		200

/* Maximum difference between the last bytes of consecutive keys. */
#define MAX_STEP_OF_CONSECUTIVE_KEYS	2

/* Share of its keys in which a list of consecutive keys may jump, as decimal numbers do from 199 to 200. */
#define MAX_SHARE_OF_JUMPS			0.03

double		(*htable_key_distances_hook) (HtableConnection *, const HtableMapping *, const rc_read *, float *);

bool
htable_ranges_are_single_keys(const rc_read *read)
{
	for (const rc_range *range = read->ranges; range < read->ranges + read->nranges; range++)
	{
		if (!range->start_inclusive || !range->stop_inclusive || !rc_bytes_equal(range->start, range->stop))
			return false;
	}
	return true;
}

bool
htable_read_is_key_list(const rc_read *read)
{
	return htable_ranges_are_single_keys(read) && read->more_ranges == NULL && read->salt_buckets == 0;
}

/* Does key b follow key a by a small step of the last byte, or by a carry into the byte before it? */
static bool
key_follows(rc_bytes a, rc_bytes b)
{
	int			carry;
	int			step;

	if (a.len != b.len || a.len < 2 || memcmp(a.data, b.data, a.len - 2) != 0)
		return false;
	carry = b.data[a.len - 2] - a.data[a.len - 2];
	step = b.data[a.len - 1] - a.data[a.len - 1];
	if (carry == 0)
		return step <= MAX_STEP_OF_CONSECUTIVE_KEYS;
	return carry == 1 && step < -MAX_STEP_OF_CONSECUTIVE_KEYS;
}

static bool
keys_are_consecutive(const rc_read *read)
{
	double		jumps = 0;

	for (size_t i = 1; i < read->nranges; i++)
		jumps += !key_follows(read->ranges[i - 1].start, read->ranges[i].start);
	return jumps <= MAX_SHARE_OF_JUMPS * (double) read->nranges;
}

double
htable_measure_key_list(HtableConnection *connection, const HtableMapping *mapping, rc_read *read)
{
	float	   *distances;
	double		row_bytes = 0;

	read->key_distances = NULL;
	if (read->nranges < RC_MIN_KEYS_TO_SCAN || !read->filter_ranges || read->as_listed)
		return 0;
	if (mapping == NULL || !mapping->options->use_remote_estimate || !htable_read_is_key_list(read))
		return 0;
	read->key_distances = distances = palloc0_array(float, read->nranges);
	if (keys_are_consecutive(read))
		return 0;
	if (read->nranges >= MIN_KEYS_TO_ESTIMATE)
		row_bytes = htable_key_distances_hook(connection, mapping, read, distances);
	if (row_bytes != 0)
		return row_bytes;
	/* Gets are the smaller risk: they may take a few times as long as a scan, but it may read a hundred times more. */
	for (size_t i = 0; i < read->nranges; i++)
		distances[i] = INFINITY;
	return 0;
}
