/*
 * keyrange_phoenix.c
 *		Pure algebra of byte ranges over row keys of Apache Phoenix
 *		(keypart_phoenix.c says how they are made).
 *
 * The string S of a part is its bytes and its separator, that of a NULL the
 * separator alone; in the last part there may be none.  With all of them a key
 * would sort as its parts do, NULL first.  Phoenix leaves NULLs at the end out,
 * and with them separators 00: such a key lies just before all others that
 * begin with it, so a bound before "head S" is one before the shortest key that
 * means the same.  A bound behind S stays, since no key that is cut lies there.
 * An empty rest of the key, in another encoding, is left out as a NULL is.
 */
#include "pushdown.h"

static const uint8_t separator[] = {0x00};
static const uint8_t separator_desc[] = {0xFF};
static const uint8_t first_byte[] = {0x01};

static HtableBytes
null_string(const HtableKeyPart *part)
{
	return (HtableBytes) {separator, part->last ? 0 : 1};
}

/* The strings of values. */
static HtableRangeSet *
not_null(const HtableKeyPart *part)
{
	HtableBytes first = {first_byte, 1};

	/* where a NULL has a separator no value begins with it */
	return part->last ? htable_ranges_compare(HTABLE_GT, null_string(part))
		: htable_ranges_compare(HTABLE_GE, first);
}

HtableRangeSet *
htable_phoenix_null(const HtableKeyPart *part, bool is_null)
{
	return is_null ? htable_ranges_point(null_string(part)) : not_null(part);
}

HtableRangeSet *
htable_phoenix_compare(const HtableKeyPart *part, HtableCompare op, HtableBytes b)
{
	bool		descending = part->column->codec->descending;

	if (descending)
		b = htable_bytes_join(b, (HtableBytes) {separator_desc, 1});
	else if (!part->last)
		b = htable_bytes_join(b, (HtableBytes) {separator, 1});
	return htable_ranges_intersect(htable_ranges_compare(descending ? htable_compare_flip(op) : op, b),
								   not_null(part));
}

HtableRangeSet *
htable_phoenix_prefix(const HtableKeyPart *part, HtableBytes prefix)
{
	return htable_ranges_intersect(htable_ranges_prefix(prefix), not_null(part));
}

static bool
is_null_string(const HtableKeyPart *part, HtableBytes b)
{
	return part->end == HTABLE_PART_PHOENIX && htable_bytes_compare(b, null_string(part)) == 0;
}

/* Does the string end with a separator that goes when all behind it are NULL? */
static bool
has_separator(const HtableKeyPart *part, HtableBytes b)
{
	return part->end == HTABLE_PART_PHOENIX && !part->last && b.len > 0 && b.data[b.len - 1] == 0;
}

size_t
htable_phoenix_cut(const HtableKeyPart *part, size_t cut, HtableBytes string, HtableBytes head)
{
	if (string.len == 0 || is_null_string(part, string))
		return cut;
	return head.len - (has_separator(part, string) ? 1 : 0);
}

HtableRangeSet *
htable_phoenix_behind(const HtableKeyPart *part, HtableBytes head, size_t cut,
					  const HtableRangeSet *set)
{
	List	   *sets = NIL;

	for (int i = 0; i < set->nranges; i++)
	{
		HtableRange range = set->ranges[i];
		bool		from_null = range.lower_inclusive &&
			(range.lower.len == 0 || is_null_string(part, range.lower));
		HtableRangeSet one = {1, &range};
		HtableRangeSet *keys;

		if (part->cuts && range.lower_inclusive && has_separator(part, range.lower))
			range.lower.len--;
		if (part->cuts && range.has_upper && !range.upper_inclusive && has_separator(part, range.upper))
			range.upper.len--;
		keys = htable_ranges_behind(head, &one, !part->last);
		if (part->cuts && from_null && keys->nranges > 0)
			keys->ranges[0].lower = (HtableBytes) {head.data, cut};
		sets = lappend(sets, keys);
	}
	return htable_ranges_union(sets);
}
