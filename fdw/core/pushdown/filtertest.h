/*
 * filtertest.h
 * The tree of tests that rows must pass.  filterplan.c builds it and converts it to an HBase filter, filtermerge.c
 * simplifies it, and filtertest.c evaluates it locally.
 */
#ifndef HTABLE_FILTERTEST_H
#define HTABLE_FILTERTEST_H

#include "pushdown.h"

typedef enum TestKind
{
	TEST_NOTHING,				/* no row passes */
	TEST_EVERYTHING,			/* every row passes */
	TEST_COMPARE,				/* the cell's bytes compare with `value` as `op` says */
	TEST_STAND_IN,				/* the cell may be a MOB reference instead of its value */
	TEST_EXISTS,				/* the row has the cell */
	TEST_MISSING,				/* the row lacks the cell */
	TEST_KEY,					/* the row key matches `pattern`; tested only by HBase, since the clause is rechecked */
	TEST_ALL,					/* AND: all members pass */
	TEST_ONE					/* OR: at least one member passes */
} TestKind;

struct HtableTest
{
	TestKind	kind;
	const HtableColumn *column;
	rc_compare	op;				/* for TEST_COMPARE: the comparison operator */
	rc_bytes	value;			/* for TEST_COMPARE: the bytes that the cell is compared with */
	const char *pattern;		/* for TEST_KEY */
	int			nmembers;		/* for TEST_ALL and TEST_ONE: number of member tests */
	HtableTest **members;
	rc_filter **filters;		/* array for the members' filters, filled when they are built */
};

static inline HtableTest *
test_make(TestKind kind, const HtableColumn *column)
{
	HtableTest *test = palloc0(sizeof(HtableTest));

	test->kind = kind;
	test->column = column;
	return test;
}

static inline HtableTest *
test_compare(const HtableColumn *column, rc_compare op, rc_bytes value)
{
	HtableTest *test = test_make(TEST_COMPARE, column);

	test->op = op;
	test->value = value;
	return test;
}

/*
 * Combines tests by AND (TEST_ALL) or OR (TEST_ONE), folding constants: a test that decides the result by itself is
 * returned alone, and one that cannot affect it is omitted.
 */
static inline HtableTest *
test_join(TestKind kind, List *tests)
{
	TestKind	deciding = kind == TEST_ALL ? TEST_NOTHING : TEST_EVERYTHING;
	TestKind	neutral = kind == TEST_ALL ? TEST_EVERYTHING : TEST_NOTHING;
	HtableTest *whole = test_make(kind, NULL);

	whole->members = palloc(sizeof(HtableTest *) * Max(list_length(tests), 1));
	foreach_ptr(HtableTest, test, tests)
	{
		if (test->kind == deciding)
			return test;
		if (test->kind != neutral)
			whole->members[whole->nmembers++] = test;
	}
	if (whole->nmembers == 0)
		return test_make(neutral, NULL);
	if (whole->nmembers == 1)
		return whole->members[0];
	whole->filters = palloc(sizeof(rc_filter *) * whole->nmembers);
	return whole;
}

#endif							/* HTABLE_FILTERTEST_H */
