/*
 * filtertest.c
 * Evaluates a filter's tests locally, on a row that has been fetched.
 */
#include "filtertest.h"

/* Returns the newest version of the column's cell, or NULL if there is none or it is older than `since`. */
static const rc_cell *
find_newest_cell_of_column(const HtableColumn *column, const rc_row *row, int64 since)
{
	for (size_t i = 0; i < row->ncells; i++)
	{
		if (rc_bytes_equal(row->cells[i].qualifier, column->qualifier) &&
			rc_bytes_equal(row->cells[i].family, column->family))
			return (int64) row->cells[i].timestamp >= since ? &row->cells[i] : NULL;
	}
	return NULL;
}

static bool
bytes_pass_comparison(const HtableTest *test, rc_bytes bytes)
{
	int			cmp = htable_bytes_compare(bytes, test->value);

	switch (test->op)
	{
		case RC_LESS:
			return cmp < 0;
		case RC_LESS_OR_EQUAL:
			return cmp <= 0;
		case RC_EQUAL:
			return cmp == 0;
		case RC_NOT_EQUAL:
			return cmp != 0;
		case RC_GREATER_OR_EQUAL:
			return cmp >= 0;
		case RC_GREATER:
			break;
	}
	return cmp > 0;
}

/* A malformed packed cell passes, so that decoding it raises an error. */
static bool
cell_passes_test(const HtableTest *test, const rc_cell *cell)
{
	rc_bytes	value = cell != NULL ? cell->value : (rc_bytes) {0};
	bool		exists = cell != NULL;

	if (exists && test->column->position > 0)
	{
		if (!htable_take_value_of_column(test->column, &value))
			return true;
		exists = value.data != NULL;
	}
	if (test->kind == TEST_COMPARE)
		return exists && bytes_pass_comparison(test, value);
	return exists == (test->kind == TEST_EXISTS);
}

bool
htable_filterplan_accepts(const HtableTest *test, const rc_row *row, int64 since)
{
	switch (test->kind)
	{
		case TEST_COMPARE:
		case TEST_EXISTS:
		case TEST_MISSING:
			return cell_passes_test(test, find_newest_cell_of_column(test->column, row, since));
		case TEST_ALL:
		case TEST_ONE:
			for (int i = 0; i < test->nmembers; i++)
			{
				if (htable_filterplan_accepts(test->members[i], row, since) == (test->kind == TEST_ONE))
					return test->kind == TEST_ONE;
			}
			return test->kind == TEST_ALL;
		case TEST_STAND_IN:		/* fetched cells have their values, not MOB references */
		case TEST_NOTHING:
			return false;
		case TEST_KEY:
		case TEST_EVERYTHING:
			break;
	}
	return true;
}

static bool
passes_family_qualifier_test(const HtableTest *test, const rc_cell *cell)
{
	if (test->kind == TEST_COMPARE)
		return bytes_pass_comparison(test, test->column->kind == HTABLE_COLUMN_FAMILY ? cell->family : cell->qualifier);
	for (int i = 0; i < test->nmembers; i++)
	{
		if (passes_family_qualifier_test(test->members[i], cell) == (test->kind == TEST_ONE))
			return test->kind == TEST_ONE;
	}
	return test->kind != TEST_ONE;
}

bool
htable_filterplan_keeps_cell(const HtableTest *test, const HtableMapping *mapping, const rc_cell *cell)
{
	return (cell->qualifier.len > 0 && !mapping->options->raw) || test == NULL ||
		passes_family_qualifier_test(test, cell);
}

List *
htable_filterplan_columns(const HtableTest *test, List *columns)
{
	for (int i = 0; i < test->nmembers; i++)
		columns = htable_filterplan_columns(test->members[i], columns);
	if (test->column != NULL)
		columns = list_append_unique_ptr(columns, unconstify(HtableColumn *, test->column));
	return columns;
}

bool
htable_filterplan_is_exact(const HtableTest *test)
{
	if (test->kind != TEST_ALL && test->kind != TEST_ONE)
		return test->kind != TEST_STAND_IN;
	for (int i = 0; i < test->nmembers; i++)
	{
		if (!htable_filterplan_is_exact(test->members[i]))
			return false;
	}
	return true;
}

bool
htable_filterplan_uses_positions(const HtableTest *test)
{
	for (int i = 0; i < test->nmembers; i++)
	{
		if (htable_filterplan_uses_positions(test->members[i]))
			return true;
	}
	return test->column != NULL && test->column->position > 0;
}

HtableTest *
htable_filterplan_narrow_to_equalities(const HtableTest *test)
{
	HtableTest *narrow = memcpy(palloc(sizeof(HtableTest)), test, sizeof(HtableTest));

	if (test->kind == TEST_ALL || test->kind == TEST_ONE)
	{
		narrow->members = palloc_array(HtableTest *, test->nmembers);
		for (int i = 0; i < test->nmembers; i++)
		{
			narrow->members[i] = htable_filterplan_narrow_to_equalities(test->members[i]);
			if (narrow->members[i] == NULL)
				return NULL;
		}
		return narrow;
	}
	if (test->kind != TEST_COMPARE)
		return NULL;
	/* True is the range from 01 to FF, of which Phoenix writes 01. */
	if ((test->op == RC_GREATER_OR_EQUAL || test->op == RC_LESS_OR_EQUAL) &&
		test->column->codec->encoding == HTABLE_ENCODING_PHOENIX && test->column->codec->key_order == HTABLE_KEY_BOOL)
	{
		narrow->op = RC_EQUAL;
		narrow->value = htable_bytes_view("\1", 1);
	}
	return narrow->op == RC_EQUAL ? narrow : NULL;
}
