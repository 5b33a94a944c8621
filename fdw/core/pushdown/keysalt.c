/*
 * keysalt.c
 *		Row keys with a salt byte in front, by which writers spread neighbouring
 *		rows over the regions of a table (Apache Phoenix's SALT_BUCKETS).
 *
 * The byte is made of the rest of the key.  The key columns are that rest, and
 * so are the ranges that conditions become: a range of them is one in each
 * bucket, a single key is in the bucket of its salt.
 *
 * Only what touches HBase knows of salts: conditions, orders, estimates and
 * histograms are about the key behind it.  Ranges become those of row keys when a
 * scan is opened.
 */
#include "pushdown.h"

/* What an array of them, in one piece of memory, may hold. */
#define MOST_RANGES		10000000

static HtableBytes
behind_salt(HtableBytes key)
{
	return (HtableBytes) {key.data + 1, key.len - 1};
}

/* The keys of a bucket begin with this. */
static HtableBytes
head_of(int bucket)
{
	uint8_t    *head = palloc(1);

	*head = (uint8_t) bucket;
	return (HtableBytes) {head, 1};
}

HtableRangeSet *
htable_salt_points(const HtableMapping *mapping, const HtableRangeSet *points)
{
	HtableRangeSet *set = htable_ranges_make(points->nranges);

	for (int i = 0; i < points->nranges; i++)
	{
		HtableRange *range = &set->ranges[set->nranges++];
		HtableBytes key = points->ranges[i].lower;

		*range = points->ranges[i];
		range->lower = htable_bytes_join(head_of(rc_phoenix_salt(key, mapping->options->salt_buckets)), key);
		range->upper = range->lower;
	}
	return set;
}

/*
 * All keys are the whole table, so that a row of a bucket that cannot be is not
 * passed over.
 */
HtableRangeSet *
htable_salt_ranges(const HtableMapping *mapping, HtableRangeSet *set)
{
	HtableRangeSet *points = htable_ranges_make(set->nranges);
	HtableRangeSet *others = htable_ranges_make(set->nranges);
	List	   *sets;

	if (mapping->options->salt_buckets == 0 || htable_pushdown_is_all(set, mapping))
		return set;
	for (int i = 0; i < set->nranges; i++)
	{
		HtableRangeSet *to = htable_range_is_point(&set->ranges[i]) ? points : others;

		to->ranges[to->nranges++] = set->ranges[i];
	}
	if ((double) others->nranges * mapping->options->salt_buckets > MOST_RANGES)
		ereport(ERROR,
				(errcode(ERRCODE_PROGRAM_LIMIT_EXCEEDED),
				 errmsg("too many ranges of row keys for foreign table \"%s\"", mapping->relname),
				 errdetail("%d ranges in each of %d salt buckets are more than %d.",
						   others->nranges, mapping->options->salt_buckets, MOST_RANGES)));
	sets = list_make1(htable_salt_points(mapping, points));
	for (int i = 0; i < mapping->options->salt_buckets && others->nranges > 0; i++)
		sets = lappend(sets, htable_ranges_behind(head_of(i), others, false));
	return htable_ranges_union(sets);
}

int
htable_salt_count(const HtableMapping *mapping, const HtableRangeSet *set)
{
	int			count = 0;

	for (int i = 0; i < set->nranges; i++)
		count += htable_range_is_point(&set->ranges[i]) ? 1 : Max(mapping->options->salt_buckets, 1);
	return count;
}

HtableRangeSet *
htable_salt_first_bucket(const HtableRangeSet *set)
{
	return htable_ranges_behind(head_of(0), set, false);
}

HtableRangeSet *
htable_salt_strip(HtableRangeSet *set)
{
	for (int i = 0; i < set->nranges; i++)
	{
		HtableRange *range = &set->ranges[i];

		range->lower = behind_salt(range->lower);
		/* only where the next bucket begins nothing is behind the salt */
		range->has_upper = range->has_upper && range->upper.len > 1;
		if (range->has_upper)
			range->upper = behind_salt(range->upper);
	}
	return set;
}
