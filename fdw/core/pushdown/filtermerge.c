/*
 * filtermerge.c
 * Simplifies a filter to fewer comparisons.
 *
 * A region server evaluates each comparison of a filter for each cell of a row.  Each condition is translated by
 * itself, with both of its bounds, so BETWEEN makes four comparisons, and an OR of three overlapping ones twelve.  But
 * all conditions of an AND or OR on one column amount to a set of byte ranges, and each range needs only two.
 */
#include "filtertest.h"

/* Returns the column if the test depends on only that column and requires its cell to exist; otherwise NULL. */
static const HtableColumn *
single_column_of_test(const HtableTest *test)
{
	const HtableColumn *column;

	if (test->kind != TEST_ALL && test->kind != TEST_ONE)
		return test->kind == TEST_MISSING ? NULL : test->column;
	column = single_column_of_test(test->members[0]);
	for (int i = 1; i < test->nmembers && column != NULL; i++)
	{
		if (single_column_of_test(test->members[i]) != column)
			return NULL;
	}
	return column;
}

static int
count_comparisons(const HtableTest *test)
{
	int			n = 0;

	for (int i = 0; i < test->nmembers; i++)
		n += count_comparisons(test->members[i]);
	return Max(n, 1);
}

/* Returns the byte ranges of the values that pass a single-column test. */
static HtableRangeSet *
byte_ranges_passing_test(const HtableTest *test)
{
	static const HtableCompare compares[] = {
		[RC_LESS] = HTABLE_LT,[RC_LESS_OR_EQUAL] = HTABLE_LE,[RC_EQUAL] = HTABLE_EQ,
		[RC_GREATER_OR_EQUAL] = HTABLE_GE,[RC_GREATER] = HTABLE_GT
	};
	HtableRangeSet *set;

	if (test->kind == TEST_COMPARE && test->op == RC_NOT_EQUAL)
		return htable_ranges_union(list_make2(htable_ranges_compare(HTABLE_LT, test->value),
											  htable_ranges_compare(HTABLE_GT, test->value)));
	if (test->kind == TEST_COMPARE)
		return htable_ranges_compare(compares[test->op], test->value);
	if (test->kind == TEST_ALL || test->kind == TEST_EXISTS)
		set = htable_ranges_all();
	else
		set = htable_ranges_none();
	for (int i = 0; i < test->nmembers; i++)
	{
		HtableRangeSet *member = byte_ranges_passing_test(test->members[i]);

		if (test->kind == TEST_ALL)
			set = htable_ranges_intersect(set, member);
		else
			set = htable_ranges_union(list_make2(set, member));
	}
	return set;
}

static HtableTest *
make_test_for_byte_range(const HtableColumn *column, const HtableRange *range)
{
	List	   *bounds = NIL;

	if (htable_range_is_point(range))
		return test_compare(column, RC_EQUAL, range->lower);
	if (range->lower.len > 0 || !range->lower_inclusive)
		bounds = lappend(bounds,
						 test_compare(column, range->lower_inclusive ? RC_GREATER_OR_EQUAL : RC_GREATER, range->lower));
	if (range->has_upper)
		bounds = lappend(bounds,
						 test_compare(column, range->upper_inclusive ? RC_LESS_OR_EQUAL : RC_LESS, range->upper));
	return bounds == NIL ? test_make(TEST_EXISTS, column) : test_join(TEST_ALL, bounds);
}

/*
 * Returns a single-column test, or its equivalent as merged ranges if that has fewer comparisons.  The merged test
 * passes MOB reference cells if any part of the original does.
 */
static HtableTest *
merge_column_tests_into_ranges(const HtableColumn *column, HtableTest *test)
{
	const HtableRangeSet *set = byte_ranges_passing_test(test);
	List	   *arms = NIL;
	HtableTest *merged;

	for (int i = 0; i < set->nranges; i++)
		arms = lappend(arms, make_test_for_byte_range(column, &set->ranges[i]));
	if (!htable_filterplan_is_exact(test))
		arms = lappend(arms, test_make(TEST_STAND_IN, column));
	merged = test_join(TEST_ONE, arms);
	if (set->nranges > 0 && count_comparisons(merged) < count_comparisons(test))
		return merged;
	return test;
}

/*
 * Appends a test to the members of an AND or OR, flattening nested lists of the same kind, which would cost the server
 * one more call for each cell.
 */
static List *
append_test_flattened(List *members, TestKind kind, HtableTest *test)
{
	if (test->kind != kind)
		return lappend(members, test);
	for (int i = 0; i < test->nmembers; i++)
		members = append_test_flattened(members, kind, test->members[i]);
	return members;
}

HtableTest *
htable_filterplan_merge(HtableTest *test)
{
	List	   *members = NIL;
	List	   *left;

	if (test == NULL || test->nmembers == 0)
		return test;
	left = append_test_flattened(NIL, test->kind, test);
	while (left != NIL)
	{
		HtableTest *first = linitial(left);
		const HtableColumn *column = single_column_of_test(first);

		left = list_delete_first(left);
		if (column == NULL)
			first = htable_filterplan_merge(first);
		else
		{
			List	   *same_column = list_make1(first);
			ListCell   *lc;

			foreach(lc, left)
			{
				if (single_column_of_test(lfirst(lc)) != column)
					continue;
				same_column = lappend(same_column, lfirst(lc));
				left = foreach_delete_current(left, lc);
			}
			first = merge_column_tests_into_ranges(column, test_join(test->kind, same_column));
		}

		/*
		 * Do not flatten the test "the value matches OR the cell is a MOB reference": kept as a pair, it becomes a
		 * single HBase filter.
		 */
		if (htable_filterplan_is_exact(first))
			members = append_test_flattened(members, test->kind, first);
		else
			members = lappend(members, first);
	}
	return test_join(test->kind, members);
}

HtableRangeSet *
htable_filterplan_qualifier_ranges(const HtableTest *test)
{
	HtableRangeSet *set = htable_ranges_all();

	foreach_ptr(const HtableTest, conjunct, append_test_flattened(NIL, TEST_ALL, unconstify(HtableTest *, test)))
	{
		const HtableColumn *column = single_column_of_test(conjunct);

		if (column != NULL && column->kind == HTABLE_COLUMN_QUALIFIER)
			set = htable_ranges_intersect(set, byte_ranges_passing_test(conjunct));
	}
	return set;
}

const HtableTest *
htable_filterplan_limit_to_sign(const HtableTest *test, const HtableColumn *qualifier, bool is_negative)
{
	static const uint8 least_negative[] = {HIGHBIT};
	HtableTest *limited = test_compare(qualifier, is_negative ? RC_GREATER_OR_EQUAL : RC_LESS,
									   (rc_bytes) {least_negative, sizeof(least_negative)});

	if (test != NULL)
		limited = test_join(TEST_ALL, list_make2(unconstify(HtableTest *, test), limited));
	return htable_filterplan_qualifier_ranges(limited)->nranges > 0 ? limited : NULL;
}
