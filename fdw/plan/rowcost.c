/*
 * rowcost.c
 *		What one row of a scan costs, and which conditions on cells are worth a filter.
 *
 * A region server walks over the cells of each row in the ranges, and shows those that are
 * asked for to each comparison of the filter.  It sends these cells of the rows that pass.
 * The source has its prices in source_capabilities.c.
 */
#include "plan.h"

#include "optimizer/restrictinfo.h"

/* One comparison sees one cell.  In an OR it counts as several: HBase remembers a cell for each arm. */
#define CELL_TEST_COST		0.0005
#define TESTS_OF_ARM		4

/* Cells of a map, of which nothing is known. */
#define MAP_CELLS			10

/*
 * An OR or a list is kept from HBase only in a scan of so many rows, and if no more than so many
 * times the rows are sent for it: the network may be slower than its price.
 */
#define LEAST_ROWS			10000
#define MOST_GROWTH			2.5

/* ---- comparisons ---- */

/* Of a condition on cells, about; each counts so much. */
static double
count_tests(PlannerInfo *root, const List *cond, const List *exprs, double each)
{
	HtableCondTag tag = intVal(linitial(cond));
	double		n = 0;

	if (tag == HTABLE_COND_OR || tag == HTABLE_COND_CELL_ANY)
		each = TESTS_OF_ARM;
	if (tag == HTABLE_COND_CELL_ANY || tag == HTABLE_COND_CELL_NONE)
		return each * compat_estimate_array_length(root, list_nth(exprs, intVal(llast(cond))));
	if (tag != HTABLE_COND_AND && tag != HTABLE_COND_OR)
		return each;
	for (int i = 1; i < list_length(cond); i++)
		n += count_tests(root, list_nth(cond, i), exprs, each);
	return n;
}

static bool
is_tested(const HtableClause *clause)
{
	return clause->state != HTABLE_CLAUSE_LOCAL && clause->target == HTABLE_TARGET_CELLS;
}

/* ---- cells ---- */

/* Of these columns, or of all: their cells, and the bytes of these. */
static double
count_cells(const HtableMapping *mapping, const Bitmapset *columns, bool all, double *bytes)
{
	double		n = 0;

	*bytes = 0;
	for (int i = 0; i < mapping->natts; i++)
	{
		const HtableColumn *column = mapping->columns[i];

		if (column == NULL || !(all || bms_is_member(i + 1, columns)) ||
			(column->kind != HTABLE_COLUMN_CELL && column->kind != HTABLE_COLUMN_MAP && column->kind != HTABLE_COLUMN_VALUE))
			continue;
		n += column->kind == HTABLE_COLUMN_MAP ? MAP_CELLS : 1;
		*bytes += htable_cost_cell_bytes(mapping, column);
	}
	*bytes = Max(*bytes, HTABLE_CELL_OVERHEAD_BYTES);
	return Max(n, 1);
}

/* Does HBase send all cells of the rows?  Else *wanted are the columns. */
static bool
sends_all(PlannerInfo *root, RelOptInfo *rel, Bitmapset **wanted)
{
	List	   *clauses = extract_actual_clauses(rel->baserestrictinfo, false);
	AttrNumber	ignored;
	HtableMarkerRule rule;

	*wanted = htable_columns_wanted(root, rel, clauses);
	rule = htable_columns_rule(root, rel, clauses, *wanted, &ignored);
	return rule == HTABLE_MARKER_FAMILIES || rule == HTABLE_MARKER_DECLARED || bms_is_member(rel->relid, root->all_result_relids);
}

double
htable_rowcost_used_bytes(PlannerInfo *root, RelOptInfo *rel)
{
	Bitmapset  *wanted = htable_columns_wanted(root, rel, extract_actual_clauses(rel->baserestrictinfo, false));
	double		bytes;

	count_cells(((HtableRelInfo *) rel->fdw_private)->mapping, wanted, false, &bytes);
	return bytes;
}

/* ---- conditions that are not worth it ---- */

static void
choose_unsent(PlannerInfo *root, RelOptInfo *rel, Cost of_test)
{
	HtableRelInfo *info = rel->fdw_private;
	double		read = htable_cost_rows_read(root, rel, &info->restrictions);
	double		least = rel->tuples * htable_cost_part_sent(root, rel, &info->restrictions, NIL);
	double		sent = least;

	for (int i = 0; i < list_length(rel->baserestrictinfo) && read >= LEAST_ROWS; i++)
	{
		const HtableClause *clause = &info->restrictions.clauses[i];
		List	   *unsent;
		double		tests = is_tested(clause) ? count_tests(root, clause->cond, info->restrictions.exprs, 1) : 0;
		Cost		saved = tests * of_test;
		double		more;

		if (tests < TESTS_OF_ARM)
			continue;
		unsent = lappend(list_copy(info->unsent), list_nth(rel->baserestrictinfo, i));
		more = rel->tuples * htable_cost_part_sent(root, rel, &info->restrictions, unsent);
		if (more > MOST_GROWTH * least || (more - sent) * info->row.send >= read * saved)
			continue;
		info->unsent = unsent;
		info->row.read -= saved;
		sent = more;
	}
}

void
htable_rowcost_find(PlannerInfo *root, RelOptInfo *rel)
{
	HtableRelInfo *info = rel->fdw_private;
	const HtableCapabilities *can = info->mapping->options->can;
	Bitmapset  *wanted;
	double		stored = 1;
	double		seen = 1;

	for (int i = 0; i < list_length(rel->baserestrictinfo); i++)
	{
		if (is_tested(&info->restrictions.clauses[i]))
			info->tests += count_tests(root, info->restrictions.clauses[i].cond, info->restrictions.exprs, 1);
	}
	info->row.bytes = info->row.stored_bytes = rel->reltarget->width + HTABLE_CELL_OVERHEAD_BYTES;
	/* single keys cost their calls, and are planned often */
	if (!info->by_keys)
	{
		bool		all = sends_all(root, rel, &wanted);

		stored = count_cells(info->mapping, NULL, true, &info->row.stored_bytes);
		seen = count_cells(info->mapping, wanted, all, &info->row.bytes);
	}
	info->row.read = can->row_read_cost + can->cell_read_cost * stored + CELL_TEST_COST * seen * info->tests;
	info->row.send = can->cell_send_cost * seen + can->byte_send_cost * info->row.bytes;
	if (info->tests > 0 && info->analyzed && !info->by_keys && info->mapping->options->shape == HTABLE_SHAPE_ROW &&
		htable_takes_whole(root))
		choose_unsent(root, rel, CELL_TEST_COST * seen);
}
