/*
 * columns.c
 * Chooses the columns that a scan requests and decodes, such that it still finds every row.
 */
#include "plan.h"

#include <math.h>

#include "access/transam.h"
#include "nodes/makefuncs.h"
#include "nodes/nodeFuncs.h"
#include "optimizer/optimizer.h"
#include "optimizer/prep.h"
#include "optimizer/restrictinfo.h"
#include "utils/lsyscache.h"

/*
 * Unneeded bytes per row above which it is cheaper to request single columns than whole families.  Selecting columns
 * costs the server about 0.5 us per row.
 */
#define MAX_WASTED_BYTES_FOR_FAMILY_READ		400

/*
 * Requesting single columns instead of whole families also pays once the unneeded cells per row, times the filter's
 * comparisons, reach this number.
 */
#define MIN_WASTED_TESTS_TO_SELECT_COLUMNS			12

/* Size in bytes of a row's first cell above which a scan that needs no column requests that cell without its value. */
#define OMIT_FIRST_CELL_VALUE_ABOVE_BYTES		300

/*
 * An UPDATE or DELETE first finds its rows by reading only the columns of its conditions if it is expected to change at
 * most this fraction of the rows sent.  A wrong guess costs little: changing a row takes ten times as long as reading
 * it again.
 */
#define TWO_STEP_READ_MAX_SELECTIVITY		0.5
/*
 * Minimum number of rows sent for an UPDATE or DELETE to first find its rows by reading only the columns of its
 * conditions.
 */
#define PREFILTER_MIN_ROWS_SENT		1000
/* The same for a query of large values.  Fewer of them take less time than a second round trip. */
#define PREFILTER_MIN_DOCUMENTS_SENT	10

#define WHOLE_ROW_VARATTNO_BIT			(0 - FirstLowInvalidHeapAttributeNumber)

/* ---- the columns ---- */

/* Converts a set from pull_varattnos to the attribute numbers of mapped columns, expanding a whole-row reference. */
static Bitmapset *
varattnos_to_mapped_attnums(const HtableMapping *mapping, const Bitmapset *offsets)
{
	bool		all = bms_is_member(WHOLE_ROW_VARATTNO_BIT, offsets);
	Bitmapset  *columns = NULL;

	for (int attnum = 1; attnum <= mapping->natts; attnum++)
	{
		if (htable_mapping_column(mapping, attnum) != NULL &&
			(all || bms_is_member(attnum - FirstLowInvalidHeapAttributeNumber, offsets)))
			columns = bms_add_member(columns, attnum);
	}
	return columns;
}

/* Expression walker: finds a whole-row reference to relation *rti, other than the junk column of a row mark. */
static bool
references_whole_row(Node *node, Index *rti)
{
	if (node == NULL)
		return false;
	if (IsA(node, TargetEntry))
	{
		const TargetEntry *entry = (TargetEntry *) node;

		if (entry->resjunk && entry->resname != NULL && strncmp(entry->resname, "wholerow", strlen("wholerow")) == 0)
			return false;
	}
	if (IsA(node, Var))
		return ((Var *) node)->varno == (int) *rti && ((Var *) node)->varattno == InvalidAttrNumber;
	return expression_tree_walker(node, references_whole_row, rti);
}

/*
 * Returns whether the whole row is needed only for ROW_MARK_COPY.  A statement that changes or locks rows of another
 * table carries a copy of the foreign row along, for the EvalPlanQual recheck after a concurrent update.
 */
static bool
whole_row_is_only_for_rowmark(PlannerInfo *root, const RelOptInfo *rel)
{
	const PlanRowMark *mark = get_plan_rowmark(root->rowMarks, rel->relid);
	const RelOptInfo *named;
	Index		rti;

	if (mark == NULL || mark->markType != ROW_MARK_COPY || !htable_enable_projection)
		return false;
	rti = htable_top_parent_rti(root, rel->relid);
	named = find_base_rel(root, rti);
	return named->reloptkind == RELOPT_BASEREL && root->placeholder_list == NIL &&
		bms_equal(named->attr_needed[0 - named->min_attr], bms_make_singleton(0)) &&
		!query_tree_walker(root->parse, references_whole_row, &rti, QTW_IGNORE_RANGE_TABLE | QTW_IGNORE_CTE_SUBQUERIES);
}

Bitmapset *
htable_columns_wanted(PlannerInfo *root, RelOptInfo *rel, List *clauses)
{
	bool		is_locked = htable_target_is_locked(root, rel->relid);
	bool		is_copied = whole_row_is_only_for_rowmark(root, rel);
	Bitmapset  *offsets = NULL;

	pull_varattnos((Node *) rel->reltarget->exprs, rel->relid, &offsets);
	if (is_copied)
		offsets = bms_del_member(offsets, WHOLE_ROW_VARATTNO_BIT);
	/* COMMIT compares all columns of a locked row, except under FOR KEY SHARE. */
	if (is_locked && (get_plan_rowmark(root->rowMarks, rel->relid)->strength != LCS_FORKEYSHARE ||
					  !htable_enable_projection))
		offsets = bms_add_member(offsets, WHOLE_ROW_VARATTNO_BIT);
	/* EvalPlanQual also rechecks the pushed-down conditions. */
	if (is_locked || is_copied)
		pull_varattnos((Node *) extract_actual_clauses(rel->baserestrictinfo, false), rel->relid, &offsets);
	pull_varattnos((Node *) clauses, rel->relid, &offsets);
	return varattnos_to_mapped_attnums(((HtableRelInfo *) rel->fdw_private)->mapping, offsets);
}

/*
 * Removes unread columns from a physical target list, which PostgreSQL may use to avoid a projection.  They would be
 * NULL, and EXPLAIN would show them as if they were read.
 */
List *
htable_columns_shown(const Path *path, List *tlist)
{
	Bitmapset  *offsets = NULL;
	List	   *shown = NIL;

	if (list_length(tlist) <= list_length(path->pathtarget->exprs))
		return tlist;
	pull_varattnos((Node *) path->pathtarget->exprs, path->parent->relid, &offsets);
	foreach_ptr(TargetEntry, original, tlist)
	{
		TargetEntry *entry = flatCopyTargetEntry(original);

		entry->resno = list_length(shown) + 1;
		if (!IsA(entry->expr, Var) ||
			bms_is_member(((Var *) entry->expr)->varattno - FirstLowInvalidHeapAttributeNumber, offsets))
			shown = lappend(shown, entry);
	}
	return shown;
}

/* ---- the marker rule: how the scan finds every row ---- */

/*
 * Returns a NOT NULL cell column to request so that every row is found: one that the query needs anyway, or else the
 * narrowest.  Returns 0 if there is none.
 */
static AttrNumber
cheapest_not_null_column(const HtableMapping *mapping, const Bitmapset *wanted)
{
	AttrNumber	best = 0;
	int			best_bytes = 0;

	for (int i = 0; i < mapping->natts; i++)
	{
		HtableColumn *column = mapping->columns[i];
		int			bytes;

		if (column == NULL || !htable_column_is_everywhere(column))
			continue;
		if (bms_is_member(column->attnum, wanted))
			return column->attnum;
		bytes = htable_cost_cell_bytes(mapping, column);
		if (best == 0 || bytes < best_bytes)
		{
			best = column->attnum;
			best_bytes = bytes;
		}
	}
	return best;
}

/* Returns whether a clause rejects NULL in a requested cell column, so that rows without that cell do not matter. */
static bool
clauses_reject_missing_cell(const HtableMapping *mapping, Index relid, List *clauses, Bitmapset *wanted)
{
	for (int i = 0; i < mapping->natts; i++)
	{
		HtableColumn *column = mapping->columns[i];
		bool		is_null_without_cell;

		if (column == NULL || column->missing.data != NULL)
			continue;
		is_null_without_cell = column->kind == HTABLE_COLUMN_CELL ||
			(column->kind == HTABLE_COLUMN_MAP && column->nkeys > 0);
		if (is_null_without_cell && bms_is_member(column->attnum, wanted) &&
			compat_clauses_reject_null(clauses, relid, column->attnum))
			return true;
	}
	return false;
}

/* Strips the strict implicit casts from an expression. */
static Node *
strip_strict_casts(Node *node)
{
	const FuncExpr *cast = (FuncExpr *) node;

	if (IsA(node, RelabelType))
		return strip_strict_casts((Node *) ((RelabelType *) node)->arg);
	if (IsA(node, FuncExpr) && cast->funcformat == COERCE_IMPLICIT_CAST && func_strict(cast->funcid))
		return strip_strict_casts(linitial(cast->args));
	return node;
}

/* Returns whether the aggregate ignores rows that lack the cell of its argument column. */
static bool
aggregate_ignores_missing_cell(const Aggref *aggref, Index relid, const HtableMapping *mapping)
{
	static const char *const null_ignoring[] = {
		"count", "sum", "avg", "min", "max", "stddev", "stddev_pop", "stddev_samp",
		"variance", "var_pop", "var_samp", "bool_and", "bool_or", "every", "bit_and", "bit_or"
	};
	const char *name = aggref->aggfnoid < FirstNormalObjectId ? get_func_name(aggref->aggfnoid) : NULL;
	bool		ignores_nulls = false;
	const Var  *arg;
	const HtableColumn *column;

	if (name == NULL)
		return false;
	for (int i = 0; i < lengthof(null_ignoring); i++)
		ignores_nulls = ignores_nulls || strcmp(name, null_ignoring[i]) == 0;
	/* Each of these aggregates has at most one argument.  Further entries of aggref->args belong to ORDER BY. */
	if (!ignores_nulls || aggref->aggstar || contain_volatile_functions((Node *) aggref))
		return false;
	arg = (Var *) strip_strict_casts((Node *) linitial_node(TargetEntry, aggref->args)->expr);
	if (!IsA(arg, Var) || arg->varno != (int) relid || arg->varattno <= 0)
		return false;
	column = htable_mapping_column(mapping, arg->varattno);
	return column != NULL && column->kind == HTABLE_COLUMN_CELL && column->missing.data == NULL;
}

/* Returns whether the query only computes aggregates that ignore rows without any of the requested cells. */
static bool
query_ignores_rows_without_cells(PlannerInfo *root, const RelOptInfo *rel, const HtableMapping *mapping)
{
	Query	   *query = root->parse;
	List	   *aggregates;

	if (!query->hasAggs || query->groupClause != NIL || query->groupingSets != NIL || query->hasTargetSRFs)
		return false;
	/* The table must be all that the query reads. */
	if (rel->reloptkind != RELOPT_BASEREL || !bms_equal(root->all_baserels, rel->relids))
		return false;
	aggregates = pull_var_clause((Node *) list_make2(root->processed_tlist, query->havingQual),
								 PVC_INCLUDE_AGGREGATES | PVC_RECURSE_WINDOWFUNCS | PVC_RECURSE_PLACEHOLDERS);
	foreach_ptr(Node, node, aggregates)
	{
		if (!IsA(node, Aggref) || !aggregate_ignores_missing_cell((Aggref *) node, rel->relid, mapping))
			return false;
	}
	return aggregates != NIL;
}

/*
 * Chooses whether to request a row's first cell with or without its value.  Omitting values takes the server a quarter
 * more time, so it pays only for large cells.
 */
static HtableMarkerRule
choose_first_cell_marker_rule(const HtableRelInfo *info)
{
	if (htable_cost_first_cell_bytes(info) > OMIT_FIRST_CELL_VALUE_ABOVE_BYTES)
		return HTABLE_MARKER_FIRST_KEY;
	return HTABLE_MARKER_FIRST_CELL;
}

HtableMarkerRule
htable_columns_row_marker_rule(const HtableMapping *mapping)
{
	if (htable_every_row_has_marker(mapping))
		return HTABLE_MARKER_COLUMN;
	return mapping->options->can->filters ? HTABLE_MARKER_EXPECTED : HTABLE_MARKER_FAMILIES;
}

/*
 * Chooses which cells to request so that every row is found, for a data source that cannot run filters.  A family's
 * files contain all its columns, so requesting single columns pays only if other families then need not be read.
 */
static HtableMarkerRule
marker_rule_without_filters(PlannerInfo *root, const RelOptInfo *rel, List *clauses, Bitmapset *wanted,
							AttrNumber *marker_attno)
{
	const HtableMapping *mapping = ((const HtableRelInfo *) rel->fdw_private)->mapping;

	if (mapping->nfamilies <= 1)
		return HTABLE_MARKER_FAMILIES;
	if (clauses_reject_missing_cell(mapping, rel->relid, clauses, wanted))
		return HTABLE_MARKER_CLAUSE;
	if (query_ignores_rows_without_cells(root, rel, mapping))
		return HTABLE_MARKER_AGGREGATE;
	*marker_attno = cheapest_not_null_column(mapping, wanted);
	if (htable_every_row_has_marker(mapping) || *marker_attno != 0)
		return HTABLE_MARKER_COLUMN;
	return HTABLE_MARKER_FAMILIES;
}

double
htable_columns_family_bytes(const HtableRelInfo *info, rc_net_families families)
{
	const HtableMapping *mapping = info->mapping;
	double		sampled = 0;
	double		analyzed = 0;

	if (families.n == 0)
		families = htable_declared_families(mapping);
	if (info->size != NULL && families.all)
		sampled = info->size->bytes;
	else if (info->size != NULL)
	{
		for (size_t i = 0; i < families.n; i++)
			sampled += htable_tablesize_family_bytes(info->size, families.names[i]);
	}
	if (info->analyzed)
	{
		for (int i = 0; i < mapping->natts; i++)
		{
			const HtableColumn *column = mapping->columns[i];

			if (column != NULL && !htable_column_repeats_cell(column) &&
				(column->kind == HTABLE_COLUMN_VALUE || rc_netrow_has_family(&families, column->family)))
				analyzed += htable_cost_cell_bytes(mapping, column);
		}
	}
	return Max(analyzed, sampled);
}

HtableMarkerRule
htable_columns_family_rule(const RelOptInfo *rel, List *clauses, Bitmapset *wanted)
{
	const HtableMapping *mapping = ((const HtableRelInfo *) rel->fdw_private)->mapping;

	if (htable_used_families(mapping, wanted).n > 0 &&
		clauses_reject_missing_cell(mapping, rel->relid, clauses, wanted))
		return HTABLE_MARKER_USED_FAMILIES;
	return HTABLE_MARKER_FAMILIES;
}

/* Is the cell that marks a row read anyway, or its family?  marker_attno is its column, or 0 for the row marker. */
static bool
marker_is_read_anyway(const HtableMapping *mapping, AttrNumber marker_attno, const Bitmapset *sent,
					  const rc_net_families *used)
{
	if (bms_is_member(marker_attno, sent))
		return true;
	if (marker_attno == 0)
		return rc_netrow_has_family(used, mapping->marker_family);
	return rc_netrow_has_family(used, htable_mapping_column(mapping, marker_attno)->family);
}

/*
 * Returns the cheapest choice of cells to request (HtableMarkerRule) that finds every row.  A row exists if it has any
 * cell in the declared families, whichever columns the query needs, but HBase omits a row that has none of the
 * requested columns.
 */
HtableMarkerRule
htable_columns_rule(PlannerInfo *root, const RelOptInfo *rel, List *clauses, Bitmapset *wanted,
					AttrNumber *marker_attno)
{
	const HtableRelInfo *info = rel->fdw_private;
	const HtableMapping *mapping = info->mapping;
	const Bitmapset *sent = htable_with_columns_of_same_cells(mapping, wanted);
	int			nwanted = 0;
	int			nunwanted = 0;
	int			wanted_bytes = 0;
	int			unwanted_bytes = 0;
	bool		has_marker;
	bool		wastes_bytes;
	rc_net_families used;

	*marker_attno = 0;
	if (mapping->options->shape == HTABLE_SHAPE_CELLS)
		return HTABLE_MARKER_CELLS;
	if (mapping->options->shape == HTABLE_SHAPE_VERSIONS)
		return HTABLE_MARKER_DECLARED;
	if (!htable_enable_projection || (mapping->timestamp != NULL &&
									  bms_is_member(mapping->timestamp->attnum, wanted)))
		return HTABLE_MARKER_FAMILIES;
	for (int i = 0; i < mapping->natts; i++)
	{
		HtableColumn *column = mapping->columns[i];

		if (column != NULL && column->kind == HTABLE_COLUMN_MAP)
		{
			/* A map column needs either its whole family, or some cells of a family that may be wide. */
			if (bms_is_member(column->attnum, wanted) && column->nkeys < 0)
				return htable_columns_family_rule(rel, clauses, wanted);
			if (bms_is_member(column->attnum, wanted))
				nwanted += column->nkeys;
			unwanted_bytes += MAX_WASTED_BYTES_FOR_FAMILY_READ + 1;
		}
		if (column == NULL || column->kind != HTABLE_COLUMN_CELL)
			continue;
		if (bms_is_member(column->attnum, wanted))
		{
			nwanted++;
			if (!htable_column_repeats_cell(column))
				wanted_bytes += htable_cost_cell_bytes(mapping, column);
		}
		else if (!bms_is_member(column->attnum, sent) && !htable_column_repeats_cell(column))
		{
			nunwanted++;
			unwanted_bytes += htable_cost_cell_bytes(mapping, column);
		}
	}
	if (!mapping->options->can->filters)
		return marker_rule_without_filters(root, rel, clauses, wanted, marker_attno);
	/* A packed row has no small cell to stand for it. */
	if (mapping->is_packed && mapping->nfamilies <= 1)
	{
		if (nwanted == 0)
			return HTABLE_MARKER_FIRST_KEY;
		if (unwanted_bytes == 0)
			return HTABLE_MARKER_FAMILIES;
	}
	if (nwanted == 0 && mapping->nfamilies <= 1 && !htable_most_rows_have_marker(mapping))
		return choose_first_cell_marker_rule(info);

	*marker_attno = cheapest_not_null_column(mapping, sent);
	if (*marker_attno != 0 && !bms_is_member(*marker_attno, sent) && htable_every_row_has_marker(mapping) &&
		!rc_bytes_equal(htable_mapping_column(mapping, *marker_attno)->family, mapping->marker_family))
		*marker_attno = 0;
	has_marker = htable_most_rows_have_marker(mapping) || *marker_attno != 0;
	/* Each family has its own files, so omitting one saves blocks, whatever the widths of its columns. */
	used = htable_used_families(mapping, wanted);
	/* Only the sampled rows show the cells that no column declares, and before ANALYZE the large values. */
	unwanted_bytes = Max(unwanted_bytes, htable_columns_family_bytes(info, used) - wanted_bytes);
	wastes_bytes = unwanted_bytes > MAX_WASTED_BYTES_FOR_FAMILY_READ;
	if (used.n > 0 || nwanted == 1 || wastes_bytes || nunwanted * info->tests >= MIN_WASTED_TESTS_TO_SELECT_COLUMNS)
	{
		if (nwanted > 0 && clauses_reject_missing_cell(mapping, rel->relid, clauses, wanted))
			return HTABLE_MARKER_CLAUSE;
		if (nwanted > 0 && query_ignores_rows_without_cells(root, rel, mapping))
			return HTABLE_MARKER_AGGREGATE;
		if (has_marker && (nwanted == 0 || wastes_bytes || marker_is_read_anyway(mapping, *marker_attno, sent, &used)))
		{
			if (*marker_attno != 0)
				return HTABLE_MARKER_COLUMN;
			return htable_columns_row_marker_rule(mapping);
		}
		if (nwanted > 0 && wastes_bytes)
			return HTABLE_MARKER_FILTER;
	}
	return nwanted == 0 ? choose_first_cell_marker_rule(info) : HTABLE_MARKER_FAMILIES;
}

/* ---- a first read that finds the rows ---- */

/* Expression walker: finds a sub-select that runs for each row, that is, one that is not hashed. */
static bool
has_per_row_subselect(Node *node, void *unused)
{
	if (node == NULL)
		return false;
	return (IsA(node, SubPlan) && !((SubPlan *) node)->useHashTable) ||
		expression_tree_walker(node, has_per_row_subselect, unused);
}

/*
 * Chooses which cells the first, narrow read of an UPDATE or DELETE requests.  Unlike a SELECT, it must also find rows
 * that lack a NOT NULL column or the row_marker cell.
 */
static HtableMarkerRule
marker_rule_for_prefilter(PlannerInfo *root, const RelOptInfo *rel, List *clauses, Bitmapset *wanted)
{
	const HtableRelInfo *info = rel->fdw_private;
	AttrNumber	ignored;
	HtableMarkerRule rule = htable_columns_rule(root, rel, clauses, wanted, &ignored);

	if (rule != HTABLE_MARKER_COLUMN && rule != HTABLE_MARKER_EXPECTED)
		return rule;
	for (int attnum = bms_next_member(wanted, 0); attnum > 0; attnum = bms_next_member(wanted, attnum))
	{
		if (htable_mapping_column(info->mapping, attnum)->kind != HTABLE_COLUMN_KEY)
			return HTABLE_MARKER_FILTER;
	}
	return choose_first_cell_marker_rule(info);
}

/*
 * Does a first read of the `tested` columns spare region servers most of the large values in the other families of the
 * columns `read`?  A second read by key costs each row its own block and the next.
 */
static bool
prefilter_avoids_large_values(PlannerInfo *root, RelOptInfo *rel, const Bitmapset *tested, const Bitmapset *read)
{
	const HtableRelInfo *info = rel->fdw_private;
	double		bytes = htable_columns_family_bytes(info, htable_used_families(info->mapping, read)) -
		htable_columns_family_bytes(info, htable_used_families(info->mapping, tested));

	return bytes >= HTABLE_MIN_BYTES_OF_LARGE_VALUES && rel->rows * (bytes + RC_BLOCK_BYTES) <
		TWO_STEP_READ_MAX_SELECTIVITY * bytes * htable_cost_rows_read(root, rel, &info->restrictions);
}

/*
 * Should a query leave the `selected` columns to a second read, even within a family?  They must have large values
 * outside the cells of the `tested` ones, and both reads must show one snapshot.
 */
static bool
may_defer_large_values(const HtableMapping *mapping, const Bitmapset *tested, const Bitmapset *selected)
{
	const Bitmapset *cells = htable_with_columns_of_same_cells(mapping, selected);
	const Bitmapset *others = bms_difference(cells, htable_with_columns_of_same_cells(mapping, tested));
	double		bytes = 0;

	for (int attnum = bms_next_member(others, 0); attnum > 0; attnum = bms_next_member(others, attnum))
	{
		const HtableColumn *column = htable_mapping_column(mapping, attnum);

		if (column != NULL && column->kind == HTABLE_COLUMN_CELL && !htable_column_repeats_cell(column))
			bytes += htable_cost_cell_bytes(mapping, column);
	}
	return mapping->has_mvcc && bytes >= HTABLE_MIN_BYTES_OF_LARGE_VALUES;
}

/* Is HBase expected to send at least `min_rows` rows, most of which PostgreSQL's own quals reject? */
static bool
local_quals_reject_most_rows(PlannerInfo *root, RelOptInfo *rel, const List *local, double min_rows)
{
	const HtableRelInfo *info = rel->fdw_private;
	double		sent;

	if (local == NIL)
		return false;
	sent = htable_cost_rows_sent(root, rel, &info->restrictions, info->unsent);
	return sent >= min_rows && rel->rows <= ceil(TWO_STEP_READ_MAX_SELECTIVITY * sent);
}

List *
htable_columns_prefilter(PlannerInfo *root, RelOptInfo *rel, List *local, List *deciding, const Bitmapset *read,
						 bool changes)
{
	const HtableRelInfo *info = rel->fdw_private;
	const HtableMapping *mapping = info->mapping;
	Bitmapset  *offsets = NULL;
	Bitmapset  *wanted;
	HtableMarkerRule rule;

	if (deciding == NIL || mapping->row_ttl > 0)
		return NIL;
	/* With a preliminary read, matching rows are decoded and checked twice, so neither step may have side effects. */
	if (htable_mapping_lets_bad_pass(mapping) ||
		contain_volatile_functions((Node *) local) || has_per_row_subselect((Node *) local, NULL))
		return NIL;
	if (!changes && mapping->nfamilies < 2 && !mapping->has_mvcc)
		return NIL;
	/* A query's rows may be cached for rescans, in which the quals have other values. */
	if (!changes && (contain_subplans((Node *) local) || htable_varies_by_run((Node *) deciding, &rel->relid)))
		return NIL;
	pull_varattnos((Node *) deciding, rel->relid, &offsets);
	wanted = varattnos_to_mapped_attnums(mapping, offsets);
	rule = htable_columns_family_rule(rel, deciding, wanted);
	if (rule == HTABLE_MARKER_FAMILIES || !prefilter_avoids_large_values(root, rel, wanted, read))
	{
		if (!changes && !may_defer_large_values(mapping, wanted, htable_columns_wanted(root, rel, deciding)))
			return NIL;
		if (!local_quals_reject_most_rows(root, rel, local,
										  changes ? PREFILTER_MIN_ROWS_SENT : PREFILTER_MIN_DOCUMENTS_SENT))
			return NIL;
		rule = marker_rule_for_prefilter(root, rel, deciding, wanted);
	}
	if (rule == HTABLE_MARKER_FAMILIES)
		return NIL;
	return list_make2(makeInteger(rule), htable_columns_list(wanted));
}
