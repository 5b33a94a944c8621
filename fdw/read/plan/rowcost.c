/*
 * rowcost.c
 * Estimates the cost per row of a scan, and decides which conditions on cells are worth a filter.
 *
 * A region server iterates over the cells of each row in the key ranges, and evaluates each comparison of the filter on
 * each requested cell.  It sends the requested cells of the rows that pass.  Each source's cost constants are in
 * source_capabilities.c.
 */
#include "plan.h"

#include "optimizer/restrictinfo.h"
#include "utils/fmgroids.h"
#include "utils/lsyscache.h"

/* Cost of evaluating one filter comparison on one cell. */
#define FILTER_COST_PER_CELL_COMPARISON		0.0005
/* A comparison in an OR counts as this number of comparisons, because HBase remembers a cell for each arm. */
#define OR_ARM_COMPARISON_COST_FACTOR		4

/* A comparison on a packed row costs as much as on so many cells, since it is two filters for a single cell. */
#define PACKED_COMPARISON_CELLS				12

/* Cost for a region server to read a byte of its files, beyond the bytes that the cost of a row covers. */
#define BYTE_READ_COST			0.0002
#define BYTES_IN_ROW_READ_COST	1024

/* Number of cells assumed for a map column. */
#define DEFAULT_CELLS_PER_MAP_COLUMN			10

/* Minimum number of rows read for a condition to be evaluated locally instead of by HBase's filter. */
#define MIN_ROWS_READ_TO_FILTER_LOCALLY			10000
/* Maximum factor by which local evaluation may increase the rows sent; the network may be slower than its cost says. */
#define LOCAL_FILTER_MAX_ROWS_SENT_FACTOR			2.5

/* ---- comparisons ---- */

/* Estimates the number of filter comparisons in a condition on cells.  A simple comparison counts as `each`. */
static double
estimate_filter_comparisons(PlannerInfo *root, const List *cond, const List *exprs, double each)
{
	HtableCondTag tag = intVal(linitial(cond));
	double		n = 0;

	if (tag == HTABLE_COND_OR || tag == HTABLE_COND_CELL_ANY)
		each = OR_ARM_COMPARISON_COST_FACTOR;
	if (tag == HTABLE_COND_CELL_ANY || tag == HTABLE_COND_CELL_NONE)
		return each * compat_estimate_array_length(root, list_nth(exprs, intVal(llast(cond))));
	if (tag != HTABLE_COND_AND && tag != HTABLE_COND_OR)
		return each;
	for (int i = 1; i < list_length(cond); i++)
		n += estimate_filter_comparisons(root, list_nth(cond, i), exprs, each);
	return n;
}

static bool
clause_becomes_cell_filter(const HtableClause *clause)
{
	return clause->state != HTABLE_CLAUSE_LOCAL && clause->target == HTABLE_TARGET_CELLS;
}

/* ---- cells ---- */

/* Estimates the cells per row of `columns`, or with `all` of all columns, and sets *bytes to their total size. */
static double
estimate_cells_per_row(const HtableMapping *mapping, const Bitmapset *columns, bool all, double *bytes)
{
	double		n = 0;

	*bytes = 0;
	columns = htable_with_columns_of_same_cells(mapping, columns);
	for (int i = 0; i < mapping->natts; i++)
	{
		const HtableColumn *column = mapping->columns[i];

		if (column == NULL || !(all || bms_is_member(i + 1, columns)) || htable_column_repeats_cell(column))
			continue;
		if (column->kind != HTABLE_COLUMN_CELL && column->kind != HTABLE_COLUMN_MAP &&
			column->kind != HTABLE_COLUMN_VALUE)
			continue;
		n += column->kind == HTABLE_COLUMN_MAP ? DEFAULT_CELLS_PER_MAP_COLUMN : 1;
		*bytes += htable_cost_cell_bytes(mapping, column);
	}
	*bytes = Max(*bytes, HTABLE_CELL_OVERHEAD_BYTES);
	return Max(n, 1);
}

/* Returns whether HBase sends all cells of each row.  Sets *wanted to the columns that the query needs. */
static bool
hbase_sends_all_cells(PlannerInfo *root, RelOptInfo *rel, Bitmapset **wanted)
{
	List	   *clauses = extract_actual_clauses(rel->baserestrictinfo, false);
	AttrNumber	ignored;
	HtableMarkerRule rule;

	*wanted = htable_columns_wanted(root, rel, clauses);
	rule = htable_columns_rule(root, rel, clauses, *wanted, &ignored);
	return rule == HTABLE_MARKER_FAMILIES || rule == HTABLE_MARKER_DECLARED ||
		bms_is_member(rel->relid, root->all_result_relids);
}

double
htable_rowcost_used_bytes(PlannerInfo *root, RelOptInfo *rel)
{
	Bitmapset  *wanted = htable_columns_wanted(root, rel, extract_actual_clauses(rel->baserestrictinfo, false));
	double		bytes;

	estimate_cells_per_row(((HtableRelInfo *) rel->fdw_private)->mapping, wanted, false, &bytes);
	return bytes;
}

/* ---- conditions that are cheaper to evaluate locally ---- */

static bool
is_range_test(const RestrictInfo *info)
{
	Oid			estimator;

	if (!IsA(info->clause, OpExpr))
		return false;
	estimator = get_oprrest(((OpExpr *) info->clause)->opno);
	return estimator == F_SCALARLTSEL || estimator == F_SCALARLESEL || estimator == F_SCALARGTSEL ||
		estimator == F_SCALARGESEL;
}

static void
choose_conditions_to_check_locally(PlannerInfo *root, RelOptInfo *rel, Cost comparison_cost)
{
	HtableRelInfo *info = rel->fdw_private;
	double		read = htable_cost_rows_read(root, rel, &info->restrictions);
	double		least = rel->tuples * htable_cost_part_sent(root, rel, &info->restrictions, NIL);
	double		sent = least;

	if (read < MIN_ROWS_READ_TO_FILTER_LOCALLY)
		return;
	for (int i = 0; i < list_length(rel->baserestrictinfo); i++)
	{
		const HtableClause *clause = &info->restrictions.clauses[i];
		List	   *unsent;
		double		tests;
		Cost		saved;
		double		more;

		if (!clause_becomes_cell_filter(clause))
			continue;
		tests = estimate_filter_comparisons(root, clause->cond, info->restrictions.exprs, 1);
		saved = tests * comparison_cost;
		/* The statistics of a state or a flag age fast, since nothing analyzes foreign tables by itself. */
		if (tests == 0 ||
			(tests < OR_ARM_COMPARISON_COST_FACTOR && !is_range_test(list_nth(rel->baserestrictinfo, i))))
			continue;
		unsent = lappend(list_copy(info->unsent), list_nth(rel->baserestrictinfo, i));
		more = rel->tuples * htable_cost_part_sent(root, rel, &info->restrictions, unsent);
		if (more > LOCAL_FILTER_MAX_ROWS_SENT_FACTOR * least || (more - sent) * info->row.send >= read * saved)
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
	bool		has_shape_row = info->mapping->options->shape == HTABLE_SHAPE_ROW;
	Bitmapset  *wanted;
	double		stored = 1;
	double		seen = 1;
	double		bytes = 0;
	bool		scans_with_filter;
	Cost		comparison;

	for (int i = 0; i < list_length(rel->baserestrictinfo); i++)
	{
		if (clause_becomes_cell_filter(&info->restrictions.clauses[i]))
			info->tests += estimate_filter_comparisons(root, info->restrictions.clauses[i].cond,
													   info->restrictions.exprs, 1);
	}
	info->row.bytes = info->row.stored_bytes = rel->reltarget->width + HTABLE_CELL_OVERHEAD_BYTES;
	/* Skip the following estimate for lookups by row key: RPCs dominate their cost, and they are planned often. */
	if (!info->by_keys)
	{
		bool		all = hbase_sends_all_cells(root, rel, &wanted);

		stored = estimate_cells_per_row(info->mapping, NULL, true, &info->row.stored_bytes);
		seen = estimate_cells_per_row(info->mapping, wanted, all, &info->row.bytes);
		if (can->has_servers && has_shape_row)
		{
			if (all)
				bytes = htable_columns_family_bytes(info, htable_declared_families(info->mapping));
			else
				bytes = htable_columns_family_bytes(info, htable_used_families(info->mapping, wanted));
		}
	}
	if (info->mapping->is_packed)
		comparison = FILTER_COST_PER_CELL_COMPARISON * Max(seen, PACKED_COMPARISON_CELLS);
	else
		comparison = FILTER_COST_PER_CELL_COMPARISON * seen;
	info->row.read = can->row_read_cost + can->cell_read_cost * stored +
		BYTE_READ_COST * Max(bytes - BYTES_IN_ROW_READ_COST, 0) + comparison * info->tests;
	info->row.send = can->cell_send_cost * seen + can->byte_send_cost * info->row.bytes;
	scans_with_filter = info->tests > 0 && !info->by_keys;
	if (scans_with_filter && info->analyzed && has_shape_row && htable_takes_whole(root))
		choose_conditions_to_check_locally(root, rel, comparison);
}
