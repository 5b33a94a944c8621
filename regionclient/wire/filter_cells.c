/*
 * filter_cells.c
 *		Builds a filter for rows that have many cells with given values.
 *
 * The newest cell of each column is matched against a tree of filters, and passes if the tree has its column and
 * value.  The row passes if as many cells pass as the tree has.  A MUST_PASS_ALL list stops at the first filter that
 * drops the cell, so a branch costs only two tests for a cell outside it.
 * Upstream: FilterListWithAND, FilterListWithOR, ColumnPaginationFilter.
 */
#include "filters.h"

#include "regionclient/base/bytes.h"

/* Maximum branches per filter list; each branch is evaluated for every cell that reaches the list. */
#define MAX_FILTER_BRANCHES	8

static rc_filter *build_cell_filter_tree(const rc_host *host, const rc_cell *cells, size_t n);

/* Builds the filter for some cells of one family: a test of their qualifier range, then a subtree. */
static rc_filter *
build_qualifier_range_branch(const rc_host *host, const rc_cell *cells, size_t n)
{
	rc_filter  *parts[3];

	if (n == 1)
		return rc_filter_cell(host, cells->family, cells->qualifier, cells->value);
	parts[0] = rc_filter_qualifier(host, RC_GREATER_OR_EQUAL, cells[0].qualifier);
	parts[1] = rc_filter_qualifier(host, RC_LESS_OR_EQUAL, cells[n - 1].qualifier);
	parts[2] = build_cell_filter_tree(host, cells, n);
	return rc_filter_list(host, true, parts, 3);
}

static rc_filter *
build_cell_filter_tree(const rc_host *host, const rc_cell *cells, size_t n)
{
	rc_filter  *branches[MAX_FILTER_BRANCHES];
	size_t		each = (n + MAX_FILTER_BRANCHES - 1) / MAX_FILTER_BRANCHES;
	size_t		nbranches = 0;

	for (size_t i = 0; i < n; i += each)
		branches[nbranches++] = build_qualifier_range_branch(host, cells + i, rc_min(n - i, each));
	return rc_filter_list(host, false, branches, nbranches);
}

static size_t
count_families(const rc_cell *cells, size_t n)
{
	size_t		found = n > 0;

	for (size_t i = 1; i < n; i++)
		found += !rc_bytes_equal(cells[i].family, cells[i - 1].family);
	return found;
}

/*
 * Builds a filter that passes exactly the given cells.  The server skips the rest of a family once all filters of a
 * list are done with it, although other filters of the read may still need it.  So the list ends with a filter that
 * drops every cell and is never done.
 */
static rc_filter *
build_filter_passing_cells(const rc_host *host, const rc_cell *cells, size_t n)
{
	size_t		most = count_families(cells, n) + 1;
	rc_filter **families = host->alloc(host->ctx, most * sizeof(rc_filter *));
	rc_filter  *list;
	size_t		nfamilies = 0;

	if (families == NULL)
		return NULL;
	for (size_t i = 0, m; i < n; i += m)
	{
		for (m = 1; i + m < n && rc_bytes_equal(cells[i + m].family, cells[i].family); m++)
			;
		families[nfamilies++] = build_qualifier_range_branch(host, cells + i, m);
	}
	families[nfamilies++] = rc_filter_qualifier(host, RC_LESS, rc_bytes_of(NULL, 0));
	list = rc_filter_list(host, false, families, nfamilies);
	host->free(host->ctx, families);
	return list;
}

rc_filter *
rc_filter_has_cells(const rc_host *host, const rc_cell *cells, size_t n)
{
	rc_filter  *parts[] = {
		rc_filter_columns_after(host, 0),
		build_filter_passing_cells(host, cells, n),
		rc_filter_columns_after(host, (int32_t) n - 1)
	};

	return rc_filter_list(host, true, parts, 3);
}
