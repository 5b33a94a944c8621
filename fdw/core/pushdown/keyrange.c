/*
 * keyrange.c
 *		Pure algebra of byte ranges over row keys and the strings of their parts.
 *
 * A range set is sorted and disjoint; it holds no empty range.  Strings
 * compare as unsigned bytes, a prefix first, as HBase compares keys.  No row
 * key is empty and none is longer than HBASE_KEY_MAX bytes: htable_ranges_keys
 * brings bounds beyond that back, exactly, so that no caller cuts a key.
 *
 * Everything is allocated in the current memory context; bytes of bounds are
 * shared with the arguments where they need no change.
 */
#include "keyrange.h"

/* HConstants.MAX_ROW_LENGTH: the length of a row key is a signed short. */
#define HBASE_KEY_MAX	32767

static const uint8_t no_bytes[1] = {0};

HtableCompare
htable_compare_flip(HtableCompare op)
{
	switch (op)
	{
		case HTABLE_LT:
			return HTABLE_GT;
		case HTABLE_LE:
			return HTABLE_GE;
		case HTABLE_EQ:
			break;
		case HTABLE_GE:
			return HTABLE_LE;
		case HTABLE_GT:
			return HTABLE_LT;
	}
	return HTABLE_EQ;
}

static HtableBytes
bytes_empty(void)
{
	HtableBytes b = {no_bytes, 0};

	return b;
}

/* < 0 when a begins before b */
static int
lower_compare(const HtableRange *a, const HtableRange *b)
{
	int			cmp = htable_bytes_compare(a->lower, b->lower);

	if (cmp != 0)
		return cmp;
	return (int) b->lower_inclusive - (int) a->lower_inclusive;
}

/* < 0 when a ends before b */
static int
upper_compare(const HtableRange *a, const HtableRange *b)
{
	int			cmp;

	if (!a->has_upper || !b->has_upper)
		return (int) !a->has_upper - (int) !b->has_upper;
	cmp = htable_bytes_compare(a->upper, b->upper);
	if (cmp != 0)
		return cmp;
	return (int) a->upper_inclusive - (int) b->upper_inclusive;
}

static bool
range_is_empty(const HtableRange *r)
{
	int			cmp;

	if (!r->has_upper)
		return false;
	cmp = htable_bytes_compare(r->lower, r->upper);
	return cmp > 0 || (cmp == 0 && !(r->lower_inclusive && r->upper_inclusive));
}

/* Returns a set without ranges, but with room for them. */
HtableRangeSet *
htable_ranges_make(int room)
{
	HtableRangeSet *set = palloc(sizeof(HtableRangeSet));

	set->nranges = 0;
	set->ranges = palloc_extended(sizeof(HtableRange) * Max((Size) room, 1), MCXT_ALLOC_HUGE);
	return set;
}

static void
set_add(HtableRangeSet *set, HtableRange range)
{
	if (!range_is_empty(&range))
		set->ranges[set->nranges++] = range;
}

HtableRangeSet *
htable_ranges_none(void)
{
	return htable_ranges_make(0);
}

HtableRangeSet *
htable_ranges_all(void)
{
	return htable_ranges_between(NULL, true, NULL, true);
}

/* NULL bounds are open. */
HtableRangeSet *
htable_ranges_between(const HtableBytes *lower, bool lower_inclusive,
					  const HtableBytes *upper, bool upper_inclusive)
{
	HtableRangeSet *set = htable_ranges_make(1);
	HtableRange range;

	range.lower = lower ? *lower : bytes_empty();
	range.lower_inclusive = lower ? lower_inclusive : true;
	range.has_upper = upper != NULL;
	range.upper = upper ? *upper : bytes_empty();
	range.upper_inclusive = upper ? upper_inclusive : false;
	set_add(set, range);
	return set;
}

HtableRangeSet *
htable_ranges_point(HtableBytes key)
{
	return htable_ranges_between(&key, true, &key, true);
}

/*
 * The end of the strings that begin with prefix, the first one behind them:
 * its last byte below 0xFF increased and the rest cut off.  False: there is
 * none, since the prefix is only 0xFF.
 */
bool
htable_behind_prefix(HtableBytes prefix, HtableBytes *end)
{
	uint8_t    *copy;

	while (prefix.len > 0 && prefix.data[prefix.len - 1] == 0xFF)
		prefix.len--;
	if (prefix.len == 0)
		return false;
	copy = palloc(prefix.len);
	memcpy(copy, prefix.data, prefix.len);
	copy[prefix.len - 1]++;
	end->data = copy;
	end->len = prefix.len;
	return true;
}

HtableRangeSet *
htable_ranges_prefix(HtableBytes prefix)
{
	HtableBytes end;

	return htable_ranges_between(&prefix, true, htable_behind_prefix(prefix, &end) ? &end : NULL, false);
}

HtableRangeSet *
htable_ranges_compare(HtableCompare op, HtableBytes b)
{
	switch (op)
	{
		case HTABLE_LT:
			return htable_ranges_between(NULL, true, &b, false);
		case HTABLE_LE:
			return htable_ranges_between(NULL, true, &b, true);
		case HTABLE_EQ:
			return htable_ranges_point(b);
		case HTABLE_GE:
			return htable_ranges_between(&b, true, NULL, true);
		case HTABLE_GT:
			break;
	}
	return htable_ranges_between(&b, false, NULL, true);
}

HtableBytes
htable_bytes_join(HtableBytes a, HtableBytes b)
{
	uint8_t    *data = palloc(Max(a.len + b.len, 1));
	HtableBytes both = {data, a.len + b.len};

	if (a.len > 0)
		memcpy(data, a.data, a.len);
	if (b.len > 0)
		memcpy(data + a.len, b.data, b.len);
	return both;
}

HtableRangeSet *
htable_ranges_intersect(const HtableRangeSet *a, const HtableRangeSet *b)
{
	HtableRangeSet *set = htable_ranges_make(a->nranges + b->nranges);
	int			i = 0;
	int			j = 0;

	while (i < a->nranges && j < b->nranges)
	{
		const HtableRange *x = &a->ranges[i];
		const HtableRange *y = &b->ranges[j];
		const HtableRange *later = lower_compare(x, y) >= 0 ? x : y;
		const HtableRange *sooner = upper_compare(x, y) <= 0 ? x : y;
		HtableRange both = *later;

		Assert(i == 0 || htable_bytes_compare(x[-1].lower, x->lower) <= 0);
		Assert(j == 0 || htable_bytes_compare(y[-1].lower, y->lower) <= 0);
		both.has_upper = sooner->has_upper;
		both.upper = sooner->upper;
		both.upper_inclusive = sooner->upper_inclusive;
		set_add(set, both);
		if (sooner == x)
			i++;
		else
			j++;
	}
	return set;
}

static int
range_qsort_compare(const void *a, const void *b)
{
	return lower_compare(a, b);
}

/* May `next` (which begins no sooner) be joined to `range`? */
static bool
range_touches(const HtableRange *range, const HtableRange *next)
{
	int			cmp;

	Assert(lower_compare(range, next) <= 0);
	if (!range->has_upper)
		return true;
	cmp = htable_bytes_compare(next->lower, range->upper);
	return cmp < 0 ||
		(cmp == 0 && (next->lower_inclusive || range->upper_inclusive));
}

/* The union of a List of HtableRangeSet. */
HtableRangeSet *
htable_ranges_union(List *sets)
{
	HtableRangeSet *all;
	HtableRangeSet *set;
	ListCell   *lc;
	int			n = 0;

	foreach(lc, sets)
		n += ((HtableRangeSet *) lfirst(lc))->nranges;
	all = htable_ranges_make(n);
	foreach(lc, sets)
	{
		HtableRangeSet *one = lfirst(lc);

		memcpy(all->ranges + all->nranges, one->ranges,
			   sizeof(HtableRange) * one->nranges);
		all->nranges += one->nranges;
	}
	qsort(all->ranges, all->nranges, sizeof(HtableRange), range_qsort_compare);

	set = htable_ranges_make(n);
	for (int i = 0; i < all->nranges; i++)
	{
		HtableRange *next = &all->ranges[i];
		HtableRange *last = set->nranges > 0 ? &set->ranges[set->nranges - 1] : NULL;

		if (last == NULL || !range_touches(last, next))
			set->ranges[set->nranges++] = *next;
		else if (upper_compare(last, next) < 0)
		{
			last->has_upper = next->has_upper;
			last->upper = next->upper;
			last->upper_inclusive = next->upper_inclusive;
		}
	}
	return set;
}

bool
htable_range_is_point(const HtableRange *range)
{
	return range->has_upper && range->lower_inclusive && range->upper_inclusive &&
		htable_bytes_compare(range->lower, range->upper) == 0;
}

HtableBytes
htable_ranges_end(const HtableRangeSet *set)
{
	const HtableRange *last = &set->ranges[set->nranges - 1];

	Assert(set->nranges > 0);
	return last->has_upper ? last->upper : (HtableBytes) {NULL, 0};
}

bool
htable_ranges_are_points(const HtableRangeSet *set)
{
	for (int i = 0; i < set->nranges; i++)
	{
		if (!htable_range_is_point(&set->ranges[i]))
			return false;
	}
	return true;
}

bool
htable_ranges_same(const HtableRangeSet *a, const HtableRangeSet *b)
{
	if (a->nranges != b->nranges)
		return false;
	for (int i = 0; i < a->nranges; i++)
	{
		if (lower_compare(&a->ranges[i], &b->ranges[i]) != 0 ||
			upper_compare(&a->ranges[i], &b->ranges[i]) != 0)
			return false;
	}
	return true;
}

/* ---- strings of one length ---- */

/* The complement of the first string of `width` bytes that is not before b. */
static HtableBytes
flipped(HtableBytes b, size_t width)
{
	uint8_t    *data = palloc0(Max(width, 1));

	memcpy(data, b.data, Min(b.len, width));
	rc_ordered_flip(data, width);
	return (HtableBytes) {data, width};
}

/*
 * A bound of another length is no string of the set: a shorter one lies before
 * the first that begins with it, a longer one behind its own beginning.
 */
HtableRangeSet *
htable_ranges_flip(const HtableRangeSet *set, size_t width)
{
	HtableRangeSet *all = htable_ranges_make(set->nranges);

	for (int i = set->nranges - 1; i >= 0; i--)
	{
		const HtableRange *r = &set->ranges[i];
		HtableRange turned;

		turned.lower = r->has_upper ? flipped(r->upper, width) : bytes_empty();
		turned.lower_inclusive = !r->has_upper || r->upper.len > width ||
			(r->upper_inclusive && r->upper.len == width);
		turned.has_upper = r->lower.len > 0;
		turned.upper = flipped(r->lower, width);
		turned.upper_inclusive = r->lower.len < width ||
			(r->lower_inclusive && r->lower.len == width);
		set_add(all, turned);
	}
	return all;
}

/* ---- whole keys ---- */

/* Brings a bound longer than any key back to one that parts the keys the same way. */
static void
range_clip(HtableRange *r)
{
	/* key >= or > long bound: key > its first HBASE_KEY_MAX bytes */
	if (r->lower.len > HBASE_KEY_MAX)
	{
		r->lower.len = HBASE_KEY_MAX;
		r->lower_inclusive = false;
	}
	/* key <= or < long bound: key <= its first HBASE_KEY_MAX bytes */
	if (r->has_upper && r->upper.len > HBASE_KEY_MAX)
	{
		r->upper.len = HBASE_KEY_MAX;
		r->upper_inclusive = true;
	}
}

HtableRangeSet *
htable_ranges_keys(const HtableRangeSet *set)
{
	HtableRangeSet *keys = htable_ranges_make(set->nranges);

	for (int i = 0; i < set->nranges; i++)
	{
		HtableRange range = set->ranges[i];

		range_clip(&range);
		if (range.lower.len == 0)
			range.lower_inclusive = true;
		/* no key is <= '' */
		if (!range.has_upper || range.upper.len > 0)
			set_add(keys, range);
	}
	return keys;
}

/*
 * A range over the strings of a part as one over the keys head + string (open:
 * + other bytes).  What makes it right when it is open:
 *	- No string of the part is the beginning of another, nor of a bound.  So a
 *	  key is on the side of an inclusive lower or exclusive upper bound where
 *	  its string is: they part at a byte of the string.
 *	- The other kinds of bound are whole strings, which no longer one begins
 *	  with.  So "string > bound" is "string behind all that begin with bound",
 *	  and that again is true of the keys.
 */
static void
add_behind(HtableRangeSet *keys, HtableBytes head, const HtableRange *range, bool open)
{
	HtableRange r;
	HtableBytes end;

	r.lower = htable_bytes_join(head, range->lower);
	r.lower_inclusive = range->lower_inclusive;
	if (open && !range->lower_inclusive)
	{
		if (!htable_behind_prefix(r.lower, &end))
			return;
		r.lower = end;
		r.lower_inclusive = true;
	}
	r.upper_inclusive = range->has_upper && range->upper_inclusive && !open;
	r.upper = range->has_upper ? htable_bytes_join(head, range->upper) : head;
	r.has_upper = true;
	if (!range->has_upper || (open && range->upper_inclusive))
	{
		r.has_upper = htable_behind_prefix(r.upper, &end);
		r.upper = r.has_upper ? end : bytes_empty();
	}
	set_add(keys, r);
}

HtableRangeSet *
htable_ranges_behind(HtableBytes head, const HtableRangeSet *set, bool open)
{
	HtableRangeSet *keys = htable_ranges_make(set->nranges);

	for (int i = 0; i < set->nranges; i++)
		add_behind(keys, head, &set->ranges[i], open);
	return keys;
}

bool
htable_ranges_contain(const HtableRangeSet *set, HtableBytes key)
{
	int			n = HTABLE_COUNT_BELOW(set->ranges, set->nranges, HtableRange, lower, key, true);
	HtableRange point = {key, key, true, true, true};

	/* A range that begins just behind the key may follow one that ends with it. */
	if (n > 0 && lower_compare(&set->ranges[n - 1], &point) > 0)
		n--;
	return n > 0 && upper_compare(&set->ranges[n - 1], &point) >= 0;
}
