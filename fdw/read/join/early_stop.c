/*
 * early_stop.c
 *		Weighs the risk of a join that reads a foreign table until it has the rows of a LIMIT.
 *
 * PostgreSQL assumes that the rows which a join keeps are spread evenly over its outer side.  If they all lie at the
 * far end, as the orders of a former customer do in the order of time, the join reads the whole table.  The cheapest
 * plan for all rows may instead look the matches up by their keys, which costs the same wherever they lie.
 *
 * No statistics tell where the matches lie.  So an adaptive join tries the scan until it has read as much as the
 * lookups are expected to, and then turns to these.  They have no limit, and cost far more for a frequent value.  So
 * a join's trials share a reserve of extra rows, which covers the lookup of the most common value.  Without such a
 * value, the worst case grows with the matches rather than with the table.
 *
 * An adaptive join is worth planning if the scan's worst case loses by a larger factor than the lookups do against its
 * best case, or is an error.  A scan without an index is limited only on statistics.
 */
#include "join.h"

#include <math.h>

#include "nodes/nodeFuncs.h"
#include "optimizer/clauses.h"
#include "optimizer/optimizer.h"
#include "optimizer/restrictinfo.h"
#include "utils/selfuncs.h"

/* If joins keep a larger share of the rows, a scan is faster than lookups even if it reads to its end. */
#define MAX_SHARE_KEPT_BY_JOINS	0.2

/* An index lookup examines an entry and its row. */
#define ROWS_EXAMINED_PER_ENTRY	2

/*
 * A trial by an index gets this fraction of the lookups' rows.  It ends before the batch that would exceed them, when
 * it has read a quarter of what the scan alone would.  So it costs less than twice the scan, even with those lookups.
 */
#define TRIAL_SHARE_BY_INDEX	(2.0 / 3)

/* A trial gets at most this fraction of the budget that the lookups leave, since its scans read ahead. */
#define TRIAL_SHARE_OF_BUDGET	0.25

/* The scans of foreign tables that supply the outermost rows of a join. */
typedef struct OuterScans
{
	double		rows;			/* Rows that they read if the join's matches come last. */
	double		examined;		/* These rows, and their index entries. */
	double		sent;			/* Those of the rows that HBase sends. */
	Cost		table_cost;		/* Cost of scanning their tables to the end, without an index. */
	bool		uses_index;
	bool		is_reversed;
	bool		may_be_refused;	/* One of them would then turn to its table, and the option full_scan forbids that. */
	bool		may_be_refused_at_once;	/* ... and it does not read its index in batches. */
} OuterScans;

static void
add_foreign_scan(PlannerInfo *root, const ForeignPath *path, OuterScans *scans)
{
	RelOptInfo *rel = path->path.parent;
	const HtableRelInfo *info = rel->fdw_private;
	const HtableIndexUse *use = htable_index_of_path(path);
	bool		is_reversed = htable_path_is_reversed(path);
	double		rows;
	double		ignored;
	Cost		startup;
	Cost		total;

	/* A scan by an index limits the loss from its own quals, by turning to other indexes. */
	rows = use != NULL ? rel->rows : htable_cost_rows_read(root, rel, &info->restrictions);
	htable_cost_scan(root, rel, NULL, &ignored, &startup, &total);
	scans->rows += rows;
	scans->is_reversed |= is_reversed;
	if (use == NULL)
	{
		scans->table_cost += is_reversed ? HTABLE_REVERSE_STEP_ROWS * total : total;
		scans->examined += rows;
		scans->sent += htable_cost_rows_sent(root, rel, &info->restrictions, info->unsent);
		return;
	}
	scans->uses_index = true;
	scans->table_cost += total;
	scans->examined += ROWS_EXAMINED_PER_ENTRY * rows;
	scans->sent += rows;
	if (info->mapping->options->full_scan == HTABLE_FULL_SCAN_ERROR && !htable_index_fits_work_mem(use->entries))
	{
		scans->may_be_refused = true;
		scans->may_be_refused_at_once |= use->order.sorted_parts == 0;
	}
}

/* Returns the children of an Append or a custom scan; NIL for other paths. */
static const List *
listed_subpaths(const Path *path)
{
	if (IsA(path, CustomPath))
		return ((const CustomPath *) path)->custom_paths;
	if (IsA(path, AppendPath))
		return ((const AppendPath *) path)->subpaths;
	if (IsA(path, MergeAppendPath))
		return ((const MergeAppendPath *) path)->subpaths;
	return NIL;
}

/* Descends only through the nodes that pass their first rows on before they have read all. */
static void
find_outer_scans(PlannerInfo *root, const Path *path, OuterScans *scans)
{
	const List *children = listed_subpaths(path);

	if (IsA(path, NestPath) || IsA(path, HashPath) ||
		(IsA(path, MergePath) && ((const MergePath *) path)->outersortkeys == NIL))
		children = list_make1(((const JoinPath *) path)->outerjoinpath);
	else if (htable_is_scan_path(path))
		add_foreign_scan(root, (const ForeignPath *) path, scans);
	foreach_ptr(const Path, child, children)
		find_outer_scans(root, child, scans);
}

/*
 * Returns the rows that a parameterized scan finds for the most common value of its most selective join column, or 0
 * if the statistics have no such value.
 */
static double
rows_of_largest_lookup(PlannerInfo *root, const Path *scan)
{
	Selectivity least = INFINITY;

	foreach_ptr(const RestrictInfo, clause, scan->param_info->ppi_clauses)
	{
		Node	   *scanned_side;
		Selectivity most_common;

		if (clause->mergeopfamilies == NIL)
			continue;
		if (bms_overlap(clause->left_relids, scan->parent->relids))
			scanned_side = get_leftop(clause->clause);
		else
			scanned_side = get_rightop(clause->clause);
		estimate_hash_bucket_stats(root, scanned_side, 1, &most_common, &(Selectivity) {0});
		least = Min(least, most_common);
	}
	return isinf(least) ? 0 : least * scan->parent->tuples;
}

/* Adds that up for all lookups of a path in foreign tables and their partitions.  Its cost assumes average values. */
static double
rows_of_largest_lookups(PlannerInfo *root, const Path *path)
{
	const List *children = listed_subpaths(path);
	double		rows = 0;

	if (IsA(path, NestPath) || IsA(path, HashPath) || IsA(path, MergePath))
		children = list_make2(((const JoinPath *) path)->outerjoinpath, ((const JoinPath *) path)->innerjoinpath);
	else if (IsA(path, MemoizePath))
		children = list_make1(((const MemoizePath *) path)->subpath);
	else if (IsA(path, MaterialPath))
		children = list_make1(((const MaterialPath *) path)->subpath);
	else if (IsA(path, GatherPath))
		children = list_make1(((const GatherPath *) path)->subpath);
	else if (htable_is_scan_path(path) && path->param_info != NULL)
		rows = rows_of_largest_lookup(root, path);
	foreach_ptr(const Path, child, children)
		rows += rows_of_largest_lookups(root, child);
	return rows;
}

/* Do the clauses test only columns that have statistics?  PostgreSQL takes most other filters to be very selective. */
static bool
clauses_have_statistics(PlannerInfo *root, const RelOptInfo *rel, const List *clauses)
{
	bool		has_statistics = true;

	for (int i = 0; i < list_length(clauses) && has_statistics; i++)
	{
		Node	   *clause = list_nth(clauses, i);
		VariableStatData column;

		if (IsA(clause, BoolExpr))
		{
			has_statistics = clauses_have_statistics(root, rel, ((BoolExpr *) clause)->args);
			continue;
		}
		if (IsA(clause, OpExpr) || IsA(clause, ScalarArrayOpExpr))
		{
			List	   *args = IsA(clause, OpExpr) ? ((OpExpr *) clause)->args : ((ScalarArrayOpExpr *) clause)->args;

			if (!get_restriction_variable(root, args, rel->relid, &column, &(Node *) {NULL}, &(bool) {0}))
				return false;
		}
		else if (IsA(clause, NullTest))
			examine_variable(root, (Node *) ((NullTest *) clause)->arg, rel->relid, &column);
		else
			examine_variable(root, clause, rel->relid, &column);
		has_statistics = HeapTupleIsValid(column.statsTuple) || column.isunique;
		ReleaseVariableStats(column);
	}
	return has_statistics;
}

static bool
all_filters_have_statistics(PlannerInfo *root)
{
	for (int relid = -1; (relid = bms_next_member(root->all_baserels, relid)) >= 0;)
	{
		const RelOptInfo *rel = root->simple_rel_array[relid];

		if (!clauses_have_statistics(root, rel, extract_actual_clauses(rel->baserestrictinfo, false)))
			return false;
	}
	return true;
}

/* Returns the rows that lookups of this cost examine. */
static double
rows_examined_by_lookups(Cost cost)
{
	return ROWS_EXAMINED_PER_ENTRY * cost / htable_server_capabilities.key_cost;
}

static double
examined_rows_budget(void)
{
	return htable_examined_rows_limit >= 0 ? htable_examined_rows_limit : INFINITY;
}

/* Would the scans raise an error if the matches came last? */
static bool
may_fail(const OuterScans *scans)
{
	return scans->may_be_refused || scans->examined > examined_rows_budget();
}

/* Is the path too risky beside `safe`, the path that is cheapest for all rows? */
static bool
is_too_risky(PlannerInfo *root, const Path *path, const OuterScans *scans, const Path *safe)
{
	double		wanted = Min(root->tuple_fraction >= 1 ? root->tuple_fraction / path->rows : root->tuple_fraction, 1);
	double		safe_worst = rows_examined_by_lookups(safe->total_cost);
	double		safe_best = safe_worst;
	double		best;

	if (path->rows >= MAX_SHARE_KEPT_BY_JOINS * scans->rows || safe_worst > examined_rows_budget())
		return false;
	/* A guess is no reason to give up a plain scan, which loses far less on each row than one by an index. */
	if (!scans->uses_index && !all_filters_have_statistics(root))
		return false;
	if (may_fail(scans))
		return true;
	if (safe->total_cost >= scans->table_cost)
		return false;
	/* Unless its rows must be sorted, the safe path stops early, too. */
	if (htable_may_stop_early(root, safe->pathkeys))
		safe_best = rows_examined_by_lookups(safe->startup_cost + wanted * (safe->total_cost - safe->startup_cost));
	best = Min(Max(wanted * scans->examined, HTABLE_READ_COST_IN_ROWS), scans->examined);
	return safe_best / best < scans->examined / safe_worst;
}

/*
 * Does the wrapper return the same rows to two scans that are open at once?  Others may consume their source, as
 * file_fdw does with a pipe or a program's input.
 */
static bool
wrapper_may_scan_twice(Oid serverid)
{
	Oid			handler = GetForeignDataWrapper(GetForeignServer(serverid)->fdwid)->fdwhandler;

	return htable_is_ours(GetFdwRoutine(handler)) || strcmp(get_func_name(handler), "postgres_fdw_handler") == 0;
}

/* Lists the relations that two plans can read independently.  PostgreSQL cannot make two plans of one subquery. */
static bool
may_scan_twice(const RelOptInfo *rel, const RangeTblEntry *table)
{
	switch (table->rtekind)
	{
		case RTE_RELATION:
			return (table->tablesample == NULL || table->tablesample->repeatable != NULL) &&
				(table->relkind != RELKIND_FOREIGN_TABLE || wrapper_may_scan_twice(rel->serverid));
		case RTE_CTE:
			/* The work table of a recursive query has a single read pointer (WorkTableScanNext). */
			return !table->self_reference;
		case RTE_FUNCTION:
		case RTE_NAMEDTUPLESTORE:
		case RTE_RESULT:
		case RTE_TABLEFUNC:
		case RTE_VALUES:
			return true;
		default:
			return false;
	}
}

/*
 * May the join have two plans, and run both?  The number of wanted rows must be known, and nothing may lock rows or
 * have side effects.
 */
static bool
may_run_twice(PlannerInfo *root)
{
	const Query *query = root->parse;
	List	   *expressions = list_make1(query->jointree);

	if (query->limitCount != NULL)
	{
		if (!htable_limit_counts_joined_rows(root))
			return false;
	}
	else if (!htable_may_stop_early(root, root->sort_pathkeys) || query->commandType != CMD_SELECT ||
			 root->rowMarks != NIL)
		return false;
	/* These relations include partitions and inheritance children. */
	for (int relid = 1; relid < root->simple_rel_array_size; relid++)
	{
		const RelOptInfo *rel = root->simple_rel_array[relid];
		const RangeTblEntry *table = root->simple_rte_array[relid];

		if (rel == NULL || !IS_SIMPLE_REL(rel))
			continue;
		if (!may_scan_twice(rel, table) || !htable_may_test_quals_twice(rel))
			return false;
		expressions = lappend(expressions,
							  list_make4(table->functions, table->values_lists, table->tablefunc, table->tablesample));
	}
	return !contain_volatile_functions((Node *) expressions) && !contain_subplans((Node *) expressions);
}

/*
 * Returns the rows that the scans may send on trial, or 0 if even their first read costs more than it may.  `largest`
 * is the number of rows that the lookups may find, if that exceeds their estimate.
 */
static double
rows_of_trial(const OuterScans *scans, const Path *safe, double largest)
{
	double		lookups = rows_examined_by_lookups(safe->total_cost);
	double		room = TRIAL_SHARE_OF_BUDGET * (examined_rows_budget() - lookups);
	double		worst = Max(lookups, ROWS_EXAMINED_PER_ENTRY * largest);
	double		allowed = scans->uses_index ? TRIAL_SHARE_BY_INDEX * worst : worst;
	double		rows = Min(allowed, room) * scans->sent / scans->examined;

	if (scans->uses_index)
		return scans->may_be_refused_at_once ? 0 : floor(rows);
	/* HTABLE_READ_COST_IN_ROWS is also the size of a scan's first response. */
	if (rows < HTABLE_READ_COST_IN_ROWS)
		return 0;
	if (scans->is_reversed)
		rows = Max(rows / HTABLE_REVERSE_STEP_ROWS, HTABLE_READ_COST_IN_ROWS);
	return floor(rows);
}

/* Returns the path, an adaptive join in its place, or NULL if only the safe path should remain. */
static Path *
guard_path(PlannerInfo *root, Path *path, Path *safe)
{
	OuterScans	scans = {0};
	double		longest;

	find_outer_scans(root, path, &scans);
	if (!is_too_risky(root, path, &scans, safe))
		return path;
	if (!may_run_twice(root))
		return may_fail(&scans) ? NULL : path;
	longest = rows_of_trial(&scans, safe, rows_of_largest_lookups(root, safe));
	if (longest > 0)
		return htable_adaptive_join_path(root, path, safe, rows_of_trial(&scans, safe, 0), longest, scans.examined);
	return NULL;
}

void
htable_guard_risky_join_paths(PlannerInfo *root, RelOptInfo *rel)
{
	Path	   *safe = rel->cheapest_total_path;
	List	   *paths = NIL;
	bool		has_guarded = false;
	ListCell   *lc;

	if (!htable_enable_adaptive_join || root->tuple_fraction <= 0 || !bms_is_subset(root->all_baserels, rel->relids))
		return;
	foreach_ptr(Path, path, rel->pathlist)
	{
		Path	   *guarded = path == safe ? safe : guard_path(root, path, safe);

		if (guarded != NULL)
			paths = lappend(paths, guarded);
		has_guarded |= guarded != path;
	}
	if (!has_guarded)
		return;
	/* add_path frees a path that a later one beats, such as a Gather.  Let that be a wrapper, not the fallback. */
	foreach(lc, paths)
	{
		if (lfirst(lc) == safe)
			lfirst(lc) = create_projection_path(root, rel, safe, safe->pathtarget);
	}
	rel->pathlist = paths;
	set_cheapest(rel);
}
