/*
 * row_find.c
 *		Finds a cell of an encoded row by family and qualifier.
 *
 * A map column has a cell for each member, so a row may have very many cells.  They are
 * sorted on the first search, unless there are few.
 */
#include "modify.h"

/* Rows with at most this number of cells are searched linearly. */
#define MAX_LINEAR_SEARCH_CELLS	16

static int
compare_cell_indexes_by_column(const void *a, const void *b, void *arg)
{
	const rc_cell *x = &((const rc_cell *) arg)[*(const int *) a];
	const rc_cell *y = &((const rc_cell *) arg)[*(const int *) b];

	return htable_name_compare(x->family, x->qualifier, y->family, y->qualifier);
}

static int
find_cell_by_linear_search(const HtableRow *row, int n, rc_bytes family, rc_bytes qualifier)
{
	for (int i = 0; i < n; i++)
	{
		if (rc_bytes_equal(qualifier, row->cells[i].qualifier) &&
			rc_bytes_equal(family, row->cells[i].family))
			return i;
	}
	return -1;
}

int
htable_row_find(HtableRow *row, rc_bytes family, rc_bytes qualifier)
{
	int			n = row->ncells + row->nnulls;
	int			low = 0;
	int			high = n;

	if (n <= MAX_LINEAR_SEARCH_CELLS)
		return find_cell_by_linear_search(row, n, family, qualifier);
	if (row->order == NULL)
	{
		row->order = palloc(sizeof(int) * n);
		for (int i = 0; i < n; i++)
			row->order[i] = i;
		qsort_arg(row->order, n, sizeof(int), compare_cell_indexes_by_column, row->cells);
	}
	while (low < high)
	{
		int			middle = low + (high - low) / 2;
		const rc_cell *cell = &row->cells[row->order[middle]];
		int			cmp = htable_name_compare(cell->family, cell->qualifier, family, qualifier);

		if (cmp == 0)
			return row->order[middle];
		if (cmp < 0)
			low = middle + 1;
		else
			high = middle;
	}
	return -1;
}
