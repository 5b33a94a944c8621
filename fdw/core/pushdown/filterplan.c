/*
 * filterplan.c
 *		Conditions on cells -> a filter that the region servers run.
 *
 * In shape row a test compares the bytes of a column's newest cell, or of a
 * member of a map.  It passes exactly the rows for which its condition is true:
 * an absent cell is NULL and passes none but IS NULL; in encoding "phoenix" so
 * does an empty one.  Tests are joined by AND and OR only, so that the whole is true
 * where SQL's three-valued logic says true; NOT is in the operators.
 *
 * Each of these tests is a SingleColumnValueFilter on the newest version: other
 * filters drop cells instead of rows, and would show an older version where the
 * newest one fails.
 *
 * Cells that do not decode, such as those of another length, may pass or not.
 * Whatever passes is decoded, so the scan then raises the error that it raises
 * without the test, or, where on_bad_value reads such cells as NULL, the clause
 * is checked again.  What does not pass is not looked at.  Decoding is also what
 * makes comparisons of numbers exact.
 *
 * A column of a packed cell is compared at its position.  The padding of a NULL
 * may pass there, and a value may pass for padding, but the same test is exact on
 * the rows that come.
 *
 * In shape cells tests are on the family and the qualifier of each cell, which is
 * sent or not by itself: so they are exact in every AND and OR.
 *
 * A MOB family keeps long values in files of their own.  In its store files a
 * cell then has a stand-in, and that is what filters see, while the cell comes
 * with its value.  Whether a family is one may change at any time, and is not
 * shown to everybody.  So each comparison lets stand-ins pass, which begin as few
 * other cells do, and the rows that come are tested here as well.  Only a scan that
 * makes sure of its families (mob_check.c) leaves that out.
 *
 * First a tree of tests is made in palloc's memory, where errors may be
 * raised; then the client's filters are made of it, where none may.
 */
#include "filtertest.h"
#include "monotonic.h"

#include "catalog/pg_type.h"
#include "utils/lsyscache.h"
#include "utils/uuid.h"

/* Bytes of a value that goes into a pattern. */
#define MOST_IN_PATTERN	256

/* The least length of a stand-in. */
#define STAND_IN_BYTES	76

/* ---- what may be tested, for clause.c ---- */

/* Every byte string is a value of the column. */
static bool
decodes_always(const HtableColumn *column)
{
	return column->typid == BYTEAOID &&
		!(column->codec->encoding == HTABLE_ENCODING_PHOENIX && column->codec->width > 0);
}

/* The bytes of a value, and nothing else, pass for "=", and they decode. */
static bool
equals_only_values(const HtableColumn *column)
{
	if (getBaseType(column->typid) != column->typid)
		return false;			/* the domain may forbid the value */
	switch (column->codec->key_order)
	{
		case HTABLE_KEY_SIGNED:
			return true;
		case HTABLE_KEY_BYTES:
			/* A value may exceed a length, and a bound with a form of its own may be no value. */
			return column->typmod < 0 && column->codec->encode_bound == column->codec->encode;
		default:
			return false;		/* NaN and true have many forms */
	}
}

const char *
htable_filterplan_refusal(const HtableColumn *column)
{
	if (column->codec->key_order == HTABLE_KEY_OPAQUE)
		return "the cell's encoding has no usable order for this type";
	if (column->codec->encoding == HTABLE_ENCODING_ORDERED)
		return "filters cannot compare cells of encoding \"ordered\"";
	if (column->element > 0 && column->position == 0)
		return htable_column_is_packed(column) ? "the column has no fixed position in its packed cell" :
			"its cell holds all columns of the family";
	if (column->codec->descending && (column->kind != HTABLE_COLUMN_QUALIFIER ||
									  column->codec->key_order != HTABLE_KEY_ORDERED_INTEGER))
		return "filters cannot compare cells in descending order";
	return NULL;
}

HtableClauseState
htable_filterplan_compare_state(const HtableColumn *column, bool equality)
{
	if (column->codec->rough && !(equality && column->codec->canonical))
		return HTABLE_CLAUSE_SUPERSET;
	/* the bytes of NULL may pass as any others */
	if (column->codec->null_form.len > 0)
		return HTABLE_CLAUSE_SUPERSET;
	if (column->on_bad == HTABLE_ON_BAD_ERROR || decodes_always(column) ||
		(equality && equals_only_values(column)))
		return HTABLE_CLAUSE_EXACT;
	return HTABLE_CLAUSE_SUPERSET;
}

HtableClauseState
htable_filterplan_null_state(const HtableColumn *column, bool is_null)
{
	bool		may_be_null = (column->codec->null_form.len > 0 && !column->codec->declares_null) ||
		(column->element > 0 && column->position == 0) ||
		(column->on_bad != HTABLE_ON_BAD_ERROR && !decodes_always(column)) || column->may_be_dead;

	/* a MOB family may show the filter a stand-in for the bytes of NULL */
	if (!may_be_null)
		return column->codec->null_form.len > 0 ? HTABLE_CLAUSE_SUPERSET : HTABLE_CLAUSE_EXACT;
	/* a cell that is read as NULL is there all the same */
	return is_null ? HTABLE_CLAUSE_LOCAL : HTABLE_CLAUSE_SUPERSET;
}

/* ---- making tests ---- */

/* The cell is there, and is not NULL. */
static HtableTest *
test_value_exists(const HtableColumn *column)
{
	if (column->kind != HTABLE_COLUMN_CELL)
		return test_make(TEST_EVERYTHING, NULL);
	if (htable_codec_empty_is_null(column->codec))
		return test_compare(column, RC_GREATER, column->codec->null_form);
	if (column->codec->declares_null)
		return test_compare(column, RC_NOT_EQUAL, column->codec->null_form);
	return test_make(TEST_EXISTS, column);
}

/* Cells in one of the byte ranges. */
static HtableTest *
test_ranges(const HtableColumn *column, const HtableRangeSet *set)
{
	List	   *tests = NIL;

	for (int i = 0; i < set->nranges; i++)
	{
		const HtableRange *range = &set->ranges[i];
		HtableTest *lower;
		HtableTest *upper = test_make(TEST_EVERYTHING, NULL);

		if (htable_range_is_point(range))
		{
			tests = lappend(tests, test_compare(column, RC_EQUAL, range->lower));
			continue;
		}
		if (range->lower.len == 0)
			lower = test_value_exists(column);
		else
			lower = test_compare(column, range->lower_inclusive ? RC_GREATER_OR_EQUAL : RC_GREATER, range->lower);
		if (range->has_upper)
			upper = test_compare(column, range->upper_inclusive ? RC_LESS_OR_EQUAL : RC_LESS, range->upper);
		tests = lappend(tests, test_join(TEST_ALL, list_make2(lower, upper)));
	}
	return test_join(TEST_ONE, tests);
}

static rc_compare
wire_compare(HtableCompare op)
{
	switch (op)
	{
		case HTABLE_LT:
			return RC_LESS;
		case HTABLE_LE:
			return RC_LESS_OR_EQUAL;
		case HTABLE_EQ:
			return RC_EQUAL;
		case HTABLE_GE:
			return RC_GREATER_OR_EQUAL;
		case HTABLE_GT:
			break;
	}
	return RC_GREATER;
}

/* cell op bytes, where bytes are compared as values are */
static HtableTest *
test_bytes(const HtableColumn *column, rc_compare op, rc_bytes value)
{
	HtableTest *test = test_compare(column, op, value);

	if (!htable_codec_empty_is_null(column->codec))
		return test;
	/* an empty cell is before all others, and no value */
	if (value.len == 0 && op != RC_GREATER && op != RC_GREATER_OR_EQUAL && op != RC_NOT_EQUAL)
		return test_make(TEST_NOTHING, NULL);
	if (op == RC_EQUAL || op == RC_GREATER || (op == RC_GREATER_OR_EQUAL && value.len > 0))
		return test;
	if (value.len == 0)
		return test_value_exists(column);
	return test_join(TEST_ALL, list_make2(test_value_exists(column), test));
}

/* cell op value */
static HtableTest *
test_value(const HtableColumn *column, HtableCompare op, Datum value, Oid type)
{
	if (!htable_codec_can_store(column->codec, value))
		return test_make(TEST_NOTHING, NULL);
	value = htable_pushdown_own(column, &op, value, type);
	if (column->codec->key_order == HTABLE_KEY_BYTES)
		return test_bytes(column, wire_compare(op), htable_pushdown_bytes(column, value));
	return test_ranges(column, htable_pushdown_compare(column, op, value, type));
}

/* cell <> value: none of the byte strings that equal the value, else below or above it */
static HtableTest *
test_differs(const HtableColumn *column, Datum value, Oid type)
{
	HtableRangeSet *equal;
	List	   *tests = list_make1(test_value_exists(column));

	if (!htable_codec_can_store(column->codec, value))
		return linitial(tests);
	if (column->codec->key_order == HTABLE_KEY_BYTES)
		return test_bytes(column, RC_NOT_EQUAL, htable_pushdown_bytes(column, value));
	equal = htable_pushdown_compare(column, HTABLE_EQ, value, type);
	for (int i = 0; i < equal->nranges; i++)
	{
		HtableRange *range = &equal->ranges[i];

		if (!htable_range_is_point(range))
			return test_join(TEST_ONE,
							 list_make2(test_value(column, HTABLE_LT, value, type),
										test_value(column, HTABLE_GT, value, type)));
		if (i == 0)
			tests = NIL;		/* such a test needs the cell as well */
		tests = lappend(tests, test_bytes(column, RC_NOT_EQUAL, range->lower));
	}
	return test_join(TEST_ALL, tests);
}

/* Cells that begin with the prefix. */
static HtableTest *
test_prefix(const HtableColumn *column, rc_bytes prefix)
{
	HtableTest *lower = test_compare(column, RC_GREATER_OR_EQUAL, prefix);
	rc_bytes	end;

	if (prefix.len == 0)
		return test_value_exists(column);
	if (!htable_behind_prefix(prefix, &end))
		return lower;
	return test_join(TEST_ALL, list_make2(lower, test_compare(column, RC_LESS, end)));
}

/* The literal head of a LIKE pattern; the whole pattern is literal: that string. */
static HtableTest *
test_like(const HtableColumn *column, Datum pattern)
{
	StringInfoData head;
	bool		literal;
	rc_bytes	bytes;

	initStringInfo(&head);
	literal = htable_pushdown_like_head(pattern, &head);
	bytes = htable_bytes_view(head.data, head.len);
	return literal ? test_bytes(column, RC_EQUAL, bytes) : test_prefix(column, bytes);
}

/* cell op ANY (array), or cell <> ALL (array) */
static HtableTest *
test_array(const HtableColumn *column, bool none, HtableCompare op, Datum array)
{
	Oid			type;
	Datum	   *elements;
	bool	   *nulls;
	int			n = htable_pushdown_elements(array, &type, &elements, &nulls);
	List	   *tests = NIL;

	for (int i = 0; i < n; i++)
	{
		if (nulls[i] && none)
			return test_make(TEST_NOTHING, NULL);
		if (nulls[i])
			continue;
		if (list_length(tests) == htable_filter_values_max(column, !none && op == HTABLE_EQ))
			return test_make(TEST_EVERYTHING, NULL);	/* the clause is checked again */
		tests = lappend(tests, none ? test_differs(column, elements[i], type)
						: test_value(column, op, elements[i], type));
	}
	return test_join(none ? TEST_ALL : TEST_ONE, tests);
}

static HtableTest *
test_is_null(const HtableColumn *column)
{
	HtableTest *missing = test_make(TEST_MISSING, column);

	if (!htable_codec_empty_is_null(column->codec) && !column->codec->declares_null)
		return missing;
	return test_join(TEST_ONE, list_make2(missing,
										  test_compare(column, RC_EQUAL, column->codec->null_form)));
}

/* ---- stand-ins of long values ---- */

/*
 * A stand-in is the length of the value, as an int, and the name of a file.
 * Where all values have one length it is known; the others are shorter than 16
 * MB, since HBase takes no such cells.
 */
static void
stand_in_bounds(const HtableColumn *column, uint8_t bounds[2][4], rc_bytes *lower, rc_bytes *upper)
{
	int			width = column->element > 0 ? 0 : column->codec->width;

	for (int i = 0; i < 4; i++)
	{
		bounds[0][i] = (uint8_t) (width >> (24 - 8 * i));
		bounds[1][i] = (uint8_t) ((width + 1) >> (24 - 8 * i));
	}
	if (width == 0)
		bounds[1][0] = 1;
	*lower = (rc_bytes) {bounds[0], width > 0 ? 4 : 1};
	*upper = (rc_bytes) {bounds[1], width > 0 ? 4 : 1};
}

/* Do all stand-ins between these bounds pass by themselves? */
static bool
lets_stand_ins_pass(const HtableTest *test, rc_bytes lower, rc_bytes upper)
{
	bool		before = test->kind == TEST_COMPARE && htable_bytes_compare(test->value, lower) <= 0;
	bool		behind = test->kind == TEST_COMPARE && htable_bytes_compare(test->value, upper) >= 0;

	switch (test->kind)
	{
		case TEST_COMPARE:
			if (test->op == RC_LESS || test->op == RC_LESS_OR_EQUAL)
				return behind;
			if (test->op == RC_GREATER || test->op == RC_GREATER_OR_EQUAL)
				return before;
			return test->op == RC_NOT_EQUAL && (before || behind);
		case TEST_ALL:
		case TEST_ONE:
			for (int i = 0; i < test->nmembers; i++)
			{
				if (lets_stand_ins_pass(test->members[i], lower, upper) == (test->kind == TEST_ONE))
					return test->kind == TEST_ONE;
			}
			return test->kind == TEST_ALL;
		default:
			return test->kind == TEST_EXISTS;
	}
}

/* A comparison of the column, or a stand-in. */
static HtableTest *
test_or_stand_in(const HtableColumn *column, HtableTest *test)
{
	uint8_t		bounds[2][4];
	rc_bytes	lower;
	rc_bytes	upper;
	List	   *tests = list_make1(test_make(TEST_STAND_IN, column));

	if (column->kind != HTABLE_COLUMN_CELL || column->never_mob)
		return test;
	stand_in_bounds(column, bounds, &lower, &upper);
	if (test->kind == TEST_NOTHING || (column->position == 0 && lets_stand_ins_pass(test, lower, upper)))
		return test;
	if (test->kind != TEST_ONE)
		return test_join(TEST_ONE, lcons(test, tests));
	for (int i = test->nmembers - 1; i >= 0; i--)
		tests = lcons(test->members[i], tests);
	return test_join(TEST_ONE, tests);
}

/* The stand-in for the bytes of NULL has their length, which need not be that of the column's values. */
static const HtableColumn *
with_width_of_null(const HtableColumn *column)
{
	HtableColumn *copy = palloc(sizeof(HtableColumn));

	*copy = *column;
	copy->codec = htable_codec_copy(column->codec);
	copy->codec->width = (int) column->codec->null_form.len;
	return copy;
}

/* ---- conditions ---- */

static HtableTest *eval_cond(List *cond, const HtableMapping *mapping, const HtableValues *values);

/* Members `first` and on of a list of conditions. */
static HtableTest *
eval_list(TestKind kind, List *conds, int first, const HtableMapping *mapping,
		  const HtableValues *values)
{
	List	   *tests = NIL;

	for (int i = first; i < list_length(conds); i++)
		tests = lappend(tests, eval_cond(list_nth(conds, i), mapping, values));
	return test_join(kind, tests);
}

/* A condition that compares cells of the column with a value. */
static HtableTest *
eval_comparison(List *cond, const HtableColumn *column, const HtableValues *values)
{
	int			place = intVal(llast(cond));
	Datum		value = values->values[place];

	if (values->nulls[place])
		return test_make(TEST_NOTHING, NULL);
	switch (intVal(linitial(cond)))
	{
		case HTABLE_COND_CELL_COMPARE:
			return test_value(column, intVal(lthird(cond)), value, values->types[place]);
		case HTABLE_COND_CELL_DIFFERS:
			return test_differs(column, value, values->types[place]);
		case HTABLE_COND_CELL_ANY:
			return test_array(column, false, intVal(lthird(cond)), value);
		case HTABLE_COND_CELL_NONE:
			return test_array(column, true, HTABLE_EQ, value);
		case HTABLE_COND_CELL_PREFIX:
			return test_prefix(column, htable_pushdown_bytes(column, value));
		case HTABLE_COND_CELL_LIKE:
			return test_like(column, value);
		default:
			elog(ERROR, "a condition that is not on cells was pushed as a filter");
	}
}

/* Does a row pass whose only cell has these bytes? */
static bool
accepts_bytes(const HtableColumn *column, const HtableTest *test, rc_bytes bytes)
{
	rc_cell		cell = {.family = column->family,.qualifier = column->qualifier,.value = bytes};
	rc_row		row = {.cells = &cell,.ncells = 1};

	return htable_filterplan_accepts(test, &row, 0);
}

/* Keeps the bytes of the option `null` from passing a comparison, unless NULL passes, as with <> ALL ('{}'). */
static HtableTest *
test_without_null(const HtableColumn *column, HtableTest *test)
{
	if (!column->codec->declares_null || test->kind == TEST_EVERYTHING || !accepts_bytes(column, test, column->codec->null_form))
		return test;
	return test_join(TEST_ALL, list_make2(test_value_exists(column), test));
}

/* A condition on the column's cell, or on its absence. */
static HtableTest *
eval_cell(List *cond, const HtableColumn *column, const HtableValues *values)
{
	HtableCondTag tag = intVal(linitial(cond));

	if (tag == HTABLE_COND_CELL_NULL && column->position > 0)
		return test_or_stand_in(column, test_is_null(column));
	if (tag == HTABLE_COND_CELL_NULL)
		return column->codec->null_form.len > 0 ? test_or_stand_in(with_width_of_null(column), test_is_null(column)) : test_is_null(column);
	if (tag == HTABLE_COND_CELL_NOT_NULL)
		return test_value_exists(column);
	return test_or_stand_in(column, test_without_null(column, eval_comparison(cond, column, values)));
}

/* Rows that lack the cell pass as if they had what the option `missing` says. */
static HtableTest *
test_with_missing(const HtableColumn *column, HtableTest *test)
{
	rc_row		without = {.ncells = 0};
	bool		passes = accepts_bytes(column, test, column->missing);

	if (passes == htable_filterplan_accepts(test, &without, 0))
		return test;
	if (passes)
		return test_join(TEST_ONE, list_make2(test_make(TEST_MISSING, column), test));
	return test_join(TEST_ALL, list_make2(test_make(TEST_EXISTS, column), test));
}

static HtableTest *
eval_cond(List *cond, const HtableMapping *mapping, const HtableValues *values)
{
	HtableCondTag tag = intVal(linitial(cond));
	const HtableColumn *column;
	HtableTest *test;

	if (tag == HTABLE_COND_AND || tag == HTABLE_COND_OR)
		return eval_list(tag == HTABLE_COND_AND ? TEST_ALL : TEST_ONE, cond, 1, mapping, values);
	if (tag == HTABLE_COND_PART)
		return htable_keyfilter_make(cond, mapping, values);
	column = htable_mapping_column(mapping, intVal(lsecond(cond)));
	if (column->kind != HTABLE_COLUMN_CELL &&
		(tag == HTABLE_COND_CELL_NULL || tag == HTABLE_COND_CELL_NOT_NULL))
		return test_make(tag == HTABLE_COND_CELL_NULL ? TEST_NOTHING : TEST_EVERYTHING, NULL);
	test = eval_cell(cond, column, values);
	return column->missing.data == NULL ? test : test_with_missing(column, test);
}

HtableTest *
htable_filterplan_make(List *conds, const HtableMapping *mapping, const HtableValues *values,
					   bool *nothing)
{
	HtableTest *test = eval_list(TEST_ALL, conds, 0, mapping, values);

	*nothing = test->kind == TEST_NOTHING;
	return *nothing || test->kind == TEST_EVERYTHING ? NULL : test;
}

Bitmapset *
htable_filterplan_places(List *conds)
{
	Bitmapset  *places = NULL;
	ListCell   *lc;

	foreach(lc, conds)
	{
		List	   *cond = lfirst(lc);
		HtableCondTag tag = intVal(linitial(cond));

		if (tag == HTABLE_COND_AND || tag == HTABLE_COND_OR || tag == HTABLE_COND_PART)
			places = bms_join(places, htable_filterplan_places(list_copy_tail(cond, tag == HTABLE_COND_PART ? 2 : 1)));
		else if (list_length(cond) > 1 && tag != HTABLE_COND_CELL_NULL && tag != HTABLE_COND_CELL_NOT_NULL)
			places = bms_add_member(places, intVal(llast(cond)));
		if (tag == HTABLE_COND_MONOTONIC)
			places = bms_join(places, htable_monotonic_places(lthird(cond)));
	}
	return places;
}

/* ---- shape cells: families and qualifiers by name ---- */

/* Is the test passed by the bytes it names and no others?  Then they are added. */
static bool
collect_names(const HtableTest *test, HtableColumnKind kind, List **names)
{
	if (test->kind == TEST_COMPARE)
	{
		if (test->column->kind != kind || test->op != RC_EQUAL)
			return false;
		*names = lappend(*names, unconstify(rc_bytes *, &test->value));
		return true;
	}
	if (test->kind != TEST_ONE)
		return false;
	for (int i = 0; i < test->nmembers; i++)
	{
		if (!collect_names(test->members[i], kind, names))
			return false;
	}
	return true;
}

/* The members of an AND but one. */
static const HtableTest *
test_without(const HtableTest *all, int left_out)
{
	List	   *tests = NIL;

	for (int i = 0; i < all->nmembers; i++)
	{
		if (i != left_out)
			tests = lappend(tests, all->members[i]);
	}
	return test_join(TEST_ALL, tests);
}

List *
htable_filterplan_names(const HtableTest *test, HtableColumnKind kind, const HtableTest **rest)
{
	List	   *names = NIL;

	*rest = test;
	if (test == NULL)
		return NIL;
	if (collect_names(test, kind, &names))
	{
		*rest = NULL;
		return names;
	}
	for (int i = 0; test->kind == TEST_ALL && i < test->nmembers; i++)
	{
		names = NIL;
		if (collect_names(test->members[i], kind, &names))
		{
			*rest = test_without(test, i);
			return names;
		}
	}
	return NIL;
}

/* ---- for EXPLAIN ---- */

List *
htable_filterplan_mob_columns(List *conds, const HtableMapping *mapping,
							  const HtableFamilies *families, List *found)
{
	ListCell   *lc;

	foreach(lc, conds)
	{
		List	   *cond = lfirst(lc);
		HtableCondTag tag = intVal(linitial(cond));
		const HtableColumn *column;
		const HtableFamily *family;

		if (tag == HTABLE_COND_AND || tag == HTABLE_COND_OR)
		{
			found = htable_filterplan_mob_columns(list_copy_tail(cond, 1), mapping, families, found);
			continue;
		}
		column = htable_mapping_column(mapping, intVal(lsecond(cond)));
		family = htable_families_find(families, column->family);
		if (tag != HTABLE_COND_CELL_NULL && tag != HTABLE_COND_CELL_NOT_NULL &&
			family != NULL && family->is_mob &&
			(column->codec->width == 0 || column->element > 0 || column->codec->width > family->mob_threshold))
			found = list_append_unique_ptr(found, unconstify(HtableColumn *, column));
	}
	return found;
}

/* ---- filters of tests ---- */

/* Passes at least the cells whose bytes at the column's position compare so. */
static rc_filter *
build_at_position(const HtableColumn *column, rc_compare op, rc_bytes value, const rc_host *host)
{
	static const uint8_t first_byte = RC_PHOENIX_ROW_FIRST_BYTE;
	rc_filter  *both[2];

	if (value.len != column->codec->width)
		return rc_filter_column_exists(host, column->family, column->qualifier, true);
	both[1] = rc_filter_column_component(host, column->family, column->qualifier, column->position, op, value);
	if (column->never_mob || column->position + value.len <= STAND_IN_BYTES)
		return both[1];
	/* A server must not compare beyond the end of a stand-in. */
	both[0] = rc_filter_column_prefix(host, column->family, column->qualifier, (rc_bytes) {&first_byte, 1});
	return rc_filter_list(host, true, both, 2);
}

/* Passes the rows without the cell, and those with padding at the column's position. */
static rc_filter *
build_null_at_position(const HtableColumn *column, const rc_host *host)
{
	static const uint8_t padding[UUID_LEN];
	rc_filter  *arms[2];

	Assert(column->codec->width <= sizeof(padding));
	arms[0] = build_at_position(column, RC_EQUAL, (rc_bytes) {padding, column->codec->width}, host);
	arms[1] = rc_filter_column_exists(host, column->family, column->qualifier, false);
	return rc_filter_list(host, false, arms, 2);
}

/* column op value: of a cell, or of where it is */
static rc_filter *
build_compare(const HtableTest *test, const rc_host *host)
{
	switch (test->column->kind)
	{
		case HTABLE_COLUMN_FAMILY:
			return rc_filter_family(host, test->op, test->value);
		case HTABLE_COLUMN_QUALIFIER:
			return rc_filter_qualifier(host, test->op, test->value);
		default:
			if (test->column->position > 0)
				return build_at_position(test->column, test->op, test->value, host);
			return rc_filter_column_value(host, test->column->family, test->column->qualifier,
										  test->op, test->value, true);
	}
}

/* Has the column text in its cells?  None begins with a zero byte. */
static bool
holds_text(const HtableColumn *column)
{
	if (htable_encoding_is_record(column->codec->encoding))
		return false;
	return column->typid == TEXTOID || column->typid == VARCHAROID || column->typid == BPCHAROID ||
		(column->codec->encoding == HTABLE_ENCODING_TEXT && column->typid != BYTEAOID);
}

/* What begins as a stand-in does is one, or is looked at closely. */
static rc_filter *
build_stand_in(const HtableTest *test, const rc_host *host)
{
	const HtableColumn *column = test->column;
	uint8_t		bounds[2][4];
	rc_bytes	lower;
	rc_bytes	upper;
	rc_filter  *both[2];

	stand_in_bounds(column, bounds, &lower, &upper);
	both[0] = rc_filter_column_prefix(host, column->family, column->qualifier, lower);
	if (column->codec->width > 0 || column->element > 0 || holds_text(column))
		return both[0];
	both[1] = rc_filter_column_stand_in(host, column->family, column->qualifier, true);
	return rc_filter_list(host, true, both, 2);
}

/*
 * A column that has a value, or a stand-in that its beginning tells, as one filter,
 * which takes no longer than without the stand-in; else NULL.
 */
static rc_filter *
build_equal_or_stand_in(const HtableTest *test, const rc_host *host)
{
	const HtableTest *equal = test->members[0];
	const HtableColumn *column = equal->column;
	uint8_t		bounds[2][4];
	rc_bytes	lower;
	rc_bytes	upper;

	if (test->kind != TEST_ONE || test->nmembers != 2 || test->members[1]->kind != TEST_STAND_IN ||
		equal->kind != TEST_COMPARE || equal->op != RC_EQUAL || equal->value.len > MOST_IN_PATTERN ||
		column->position > 0 || (column->codec->width == 0 && !holds_text(column)))
		return NULL;
	stand_in_bounds(column, bounds, &lower, &upper);
	return rc_filter_column_either(host, column->family, column->qualifier, equal->value, lower);
}

rc_filter *
htable_filterplan_build(const HtableTest *test, const rc_host *host)
{
	rc_filter  *filter;

	switch (test->kind)
	{
		case TEST_COMPARE:
			return build_compare(test, host);
		case TEST_STAND_IN:
			return build_stand_in(test, host);
		case TEST_KEY:
			return rc_filter_key_pattern(host, test->pattern, true);
		case TEST_EXISTS:
		case TEST_MISSING:
			if (test->kind == TEST_MISSING && test->column->position > 0)
				return build_null_at_position(test->column, host);
			return rc_filter_column_exists(host, test->column->family, test->column->qualifier,
										   test->kind == TEST_EXISTS);
		case TEST_ALL:
		case TEST_ONE:
			filter = build_equal_or_stand_in(test, host);
			if (filter != NULL)
				return filter;
			for (int i = 0; i < test->nmembers; i++)
				test->filters[i] = htable_filterplan_build(test->members[i], host);
			return rc_filter_list(host, test->kind == TEST_ALL, test->filters, test->nmembers);
		case TEST_NOTHING:
		case TEST_EVERYTHING:
			break;
	}
	return NULL;				/* the tree holds none of these */
}
