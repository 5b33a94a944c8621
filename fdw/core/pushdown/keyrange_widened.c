/*
 * keyrange_widened.c
 * Computes byte ranges for those parts of Phoenix's index keys whose type differs from the indexed column's.
 *
 * A fixed-width key part cannot be NULL, so an index stores CHAR as VARCHAR, and integers, booleans and times as
 * DECIMAL (IndexUtil.getIndexColumnDataType).  A comparison is first converted to ranges of the column's own type,
 * which takes care of casts, rounding and time zones.  Their bounds are then converted to the index's type.
 */
#include "pushdown.h"

#include "catalog/pg_type.h"
#include "utils/builtins.h"
#include "utils/numeric.h"

static HtableRangeSet *
ranges_for_decimal_comparison(const HtableKeyPart *part, HtableCompare op, int64 number)
{
	Datum		value = NumericGetDatum(int64_to_numeric(number));

	if (part->column->codec->key_order == HTABLE_KEY_BYTES)
		return htable_ranges_part_compare(part, op, htable_pushdown_bytes(part->column, value), false);
	return htable_pushdown_compare(part->column, op, value, NUMERICOID);
}

/*
 * Decodes a bound to the number that the index stores.  Times are in milliseconds; the index keeps a TIMESTAMP's
 * nanoseconds as a fraction, so its upper bound is rounded up.
 */
static int64
decode_bound_to_number(const HtableCodec *codec, HtableBytes bound, bool is_upper)
{
	int64_t		number;
	int32_t		nanos;

	if (codec->width <= sizeof(int64) && rc_phoenix_get_integer(codec->phoenix_type, bound, &number))
		return number;
	if (!rc_phoenix_get_timestamp(codec->phoenix_type, bound, &number, &nanos))
		elog(ERROR, "malformed bound of an indexed column");
	return number + (is_upper && number < PG_INT64_MAX);
}

static HtableRangeSet *
number_range_to_index_ranges(const HtableKeyPart *part, const HtableRange *range)
{
	return htable_ranges_intersect(ranges_for_decimal_comparison(part, HTABLE_GE,
																 decode_bound_to_number(part->narrow->codec,
																						range->lower, false)),
								   ranges_for_decimal_comparison(part, HTABLE_LE,
																 decode_bound_to_number(part->narrow->codec,
																						range->upper, true)));
}

static HtableRangeSet *
boolean_set_to_index_ranges(const HtableKeyPart *part, const HtableRangeSet *set)
{
	List	   *sets = NIL;

	for (uint8_t truth = 0; truth <= 1; truth++)
	{
		if (htable_ranges_intersect(set, htable_ranges_point((HtableBytes) {&truth, 1}))->nranges > 0)
			sets = lappend(sets, ranges_for_decimal_comparison(part, HTABLE_EQ, truth));
	}
	return htable_ranges_union(sets);
}

static HtableRangeSet *
ranges_for_varchar_comparison(const HtableKeyPart *part, HtableCompare op, HtableBytes text)
{
	text = htable_bytes_copy(text);
	if (part->column->codec->descending)
		rc_ordered_flip((uint8_t *) text.data, text.len);
	return htable_phoenix_compare(part, op, text);
}

/* Converts a range of CHAR values to ranges of the index's VARCHAR part, which keeps the padding. */
static HtableRangeSet *
char_range_to_index_ranges(const HtableKeyPart *part, const HtableRange *range)
{
	HtableRangeSet *from_lower = ranges_for_varchar_comparison(part, HTABLE_GE, range->lower);
	HtableRangeSet *up_to_upper;

	if (range->has_upper)
		up_to_upper = ranges_for_varchar_comparison(part, HTABLE_LE, range->upper);
	else
		up_to_upper = htable_ranges_all();
	return htable_ranges_intersect(from_lower, up_to_upper);
}

HtableRangeSet *
htable_widened_compare(const HtableKeyPart *part, HtableCompare op, Datum value, Oid type)
{
	rc_phoenix_type narrow = part->narrow->codec->phoenix_type;
	const HtableRangeSet *set = htable_pushdown_compare(part->narrow, op, value, type);
	List	   *sets = NIL;

	if (narrow == RC_PHOENIX_BOOLEAN)
		return boolean_set_to_index_ranges(part, set);
	for (int i = 0; i < set->nranges; i++)
	{
		if (narrow == RC_PHOENIX_CHAR)
			sets = lappend(sets, char_range_to_index_ranges(part, &set->ranges[i]));
		else
			sets = lappend(sets, number_range_to_index_ranges(part, &set->ranges[i]));
	}
	return htable_ranges_union(sets);
}
