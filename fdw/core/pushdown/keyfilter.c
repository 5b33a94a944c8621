/*
 * keyfilter.c
 * Converts a condition on a later part of the row key to a regular expression for HBase's RowFilter.
 *
 * The expression passes over the earlier parts, and compares the rest with the ranges that the part would give if it
 * were the first.  Keys in which it cannot find the part pass too.  FuzzyRowFilter is slower, and needs fixed offsets,
 * as does BinaryComponentComparator, which old servers lack.  Upstream: RegexStringComparator, OrderedBytes.
 */
#include "filtertest.h"

#define MAX_RANGES_IN_PATTERN	128 /* a region server tries them one by one on each row */
#define MAX_BYTES_OF_BOUND		256 /* Java's engine recurses for each */

char *
htable_regex_of_bytes(rc_bytes bytes)
{
	StringInfo	out = makeStringInfo();

	for (size_t i = 0; i < bytes.len; i++)
		appendStringInfo(out, "\\x%02X", bytes.data[i]);
	return out->data;
}

/* Each part ends where htable_keypart_take says; a pattern cannot follow a length prefix or a numeric's digits. */
char *
htable_regex_before_key_part(const HtableMapping *mapping, int number)
{
	StringInfo	out = makeStringInfo();
	size_t		fixed = (mapping->options->salt_buckets > 0) + mapping->key_prefix.len;

	for (const HtableKeyPart *part = mapping->keys; part < mapping->keys + number; part++)
	{
		Oid			type = getBaseType(part->column->typid);
		int			mask = part->column->codec->descending ? 0xFF : 0;
		bool		has_fixed_width = part->end == HTABLE_PART_WIDTH || part->end == HTABLE_PART_PADDED;

		if (has_fixed_width)
			fixed += part->length;
		else if (part->end == HTABLE_PART_TERMINATED)
			appendStringInfo(out, ".{%zu}(?>.*?(?=%s))", fixed, htable_regex_of_bytes(part->terminator));
		else if (part->end == HTABLE_PART_PHOENIX)
			appendStringInfo(out, ".{%zu}(?>\\x00|[^\\x%02X]*+(?:.|\\z))", fixed, mask);
		else if (part->end == HTABLE_PART_ORDERED && type != NUMERICOID && type != BYTEAOID)
			appendStringInfo(out, ".{%zu}(?>[\\x%02X\\x%02X].{8}|[\\x%02X\\x%02X].{4}|\\x%02X.*?\\x%02X|\\x%02X..|"
							 "\\x%02X.|\\x%02X)", fixed, RC_ORDERED_INT64 ^ mask, RC_ORDERED_DOUBLE ^ mask,
							 RC_ORDERED_INT32 ^ mask, RC_ORDERED_FLOAT ^ mask, RC_ORDERED_STRING ^ mask, mask,
							 RC_ORDERED_INT16 ^ mask, RC_ORDERED_INT8 ^ mask, RC_ORDERED_NULL ^ mask);
		else
			return NULL;
		/* The pattern of a part of variable width has consumed the fixed bytes before it. */
		if (!has_fixed_width)
			fixed = 0;
		fixed += part->terminator.len;
	}
	return psprintf("%s.{%zu}", out->data, fixed);
}

/* Returns the pattern for the strings that are at least the bound without its first bytes. */
static char *
regex_at_least(rc_bytes bound, size_t from)
{
	if (from == bound.len)
		return "";
	return psprintf("(?:[^\\x00-\\x%02X]|\\x%02X%s)", bound.data[from], bound.data[from],
					regex_at_least(bound, from + 1));
}

HtableTest *
htable_keyfilter_make(List *cond, const HtableMapping *mapping, const HtableValues *values)
{
	const HtableRangeSet *set = htable_pushdown_ranges_from_part(cond, mapping, values);
	HtableTest *test = test_make(set->nranges > 0 ? TEST_EVERYTHING : TEST_NOTHING, NULL);
	StringInfo	arms = makeStringInfo();

	/* The samples of a budget need whole rows, which in shape cells may have any size. */
	if (set->nranges == 0 || set->nranges > MAX_RANGES_IN_PATTERN ||
		(mapping->options->shape == HTABLE_SHAPE_CELLS && htable_budget() != NULL))
		return test;
	for (const HtableRange *range = set->ranges; range < set->ranges + set->nranges; range++)
	{
		rc_bytes	end = {0};
		rc_bytes	same = {range->lower.data, 0};	/* begins both bounds: a literal, at which most keys fail */

		if (range->has_upper)
			end = htable_bytes_join(range->upper, htable_bytes_view("", range->upper_inclusive ? 1 : 0));
		if (Max(range->lower.len, end.len) > MAX_BYTES_OF_BOUND)
			return test;
		while (same.len < Min(range->lower.len, end.len) && same.data[same.len] == end.data[same.len])
			same.len++;
		appendStringInfo(arms, "|%s(?=%s)", htable_regex_of_bytes(same), regex_at_least(range->lower, same.len));
		if (range->has_upper)
			appendStringInfo(arms, "(?!%s)", regex_at_least(end, same.len));
	}
	test->kind = TEST_KEY;
	test->pattern = psprintf("^(?!%s(?!%s))", htable_regex_before_key_part(mapping, intVal(lsecond(cond))),
							 arms->data + 1);
	return test;
}
