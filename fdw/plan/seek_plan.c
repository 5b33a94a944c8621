/*
 * seek_plan.c
 *		Plans scans that read their key ranges in pieces (source/seek.c): for the order of signed parts,
 *		and for DISTINCT.
 *
 * A path for DISTINCT returns fewer rows than its relation has.  That is right only if the relation is all that the
 * query reads, and the result depends on no row but the first of each group.
 */
#include "plan.h"

#include "nodes/makefuncs.h"
#include "optimizer/clauses.h"
#include "optimizer/optimizer.h"
#include "utils/selfuncs.h"

/* Number of groups of a DISTINCT scan whose seeks are costed as rows, without a network's delay. */
#define MAX_DISTINCT_SEEKS_AT_LOW_COST		DEFAULT_NUM_DISTINCT
/* Cost, in rows read, of seeking to one of these groups, apart from the RPCs. */
#define GROUP_SEEK_COST_IN_ROWS	4

/* Seeks that are always worth trying.  They take some milliseconds, and groups may be far larger than estimated. */
#define TRIAL_SEEKS		24

/* A DISTINCT scan that seeks from group to group may make this multiple of the expected number of reads. */
#define MAX_ACTUAL_TO_ESTIMATED_READS			2
/*
 * Number of reads that a seeking DISTINCT scan may make beyond MAX_ACTUAL_TO_ESTIMATED_READS times the expected number.
 */
#define EXTRA_READS_ALLOWED_FOR_DISTINCT			16

/* A seeking DISTINCT scan may always make as many reads as cost this fraction of reading all rows. */
#define SEEK_BUDGET_SHARE_OF_FULL_SCAN			0.25

/* ---- which queries need one row of each group ---- */

/*
 * Returns the expressions that determine the result if the query ignores duplicate rows, and otherwise NIL.  With GROUP
 * BY they may have one further aggregate, which is returned in *extreme; the caller must check that it is min or max.
 */
static List *
exprs_defining_distinct_rows(PlannerInfo *root, Aggref **extreme)
{
	const Query *query = root->parse;
	List	   *all = list_make2(root->processed_tlist, query->havingQual);
	List	   *exprs = NIL;
	ListCell   *lc;

	if (query->commandType != CMD_SELECT || root->rowMarks != NIL || query->hasWindowFuncs || query->hasTargetSRFs ||
		query->groupingSets != NIL || (!query->hasAggs && query->groupClause == NIL && query->distinctClause == NIL) ||
		contain_volatile_functions((Node *) all) || contain_subplans((Node *) all))
		return NIL;
	if (!query->hasAggs && query->groupClause == NIL)
		return get_sortgrouplist_exprs(query->distinctClause, root->processed_tlist);
	foreach(lc, pull_var_clause((Node *) all, PVC_INCLUDE_AGGREGATES | PVC_INCLUDE_PLACEHOLDERS))
	{
		Aggref	   *aggregate = IsA(lfirst(lc), Aggref) ? lfirst(lc) : NULL;

		if (IsA(lfirst(lc), Var) || (aggregate != NULL && aggregate->aggdistinct != NIL))
			exprs = lappend(exprs, lfirst(lc));
		else if (aggregate != NULL && query->groupClause != NIL && list_length(aggregate->args) == 1 &&
				 aggregate->aggfilter == NULL && (*extreme == NULL || equal(*extreme, aggregate)))
			*extreme = aggregate;
		else
			return NIL;
	}
	return exprs;
}

/*
 * Returns the number of the key part that the query's column `node` maps to in `rel`, which may be a partition, or -1.
 */
static int
key_part_number_of_column(PlannerInfo *root, const RelOptInfo *rel, const Node *node)
{
	const RelOptInfo *top = IS_OTHER_REL(rel) ? find_base_rel(root, bms_singleton_member(rel->top_parent_relids)) : rel;
	const HtableMapping *mapping = ((HtableRelInfo *) rel->fdw_private)->mapping;
	ListCell   *above;
	ListCell   *here;

	forboth(above, top->reltarget->exprs, here, rel->reltarget->exprs)
	{
		const Var  *var = lfirst(here);

		if (equal(lfirst(above), node) && IsA(var, Var) && var->varno == (int) rel->relid && var->varattno > 0 &&
			mapping->columns[var->varattno - 1]->kind == HTABLE_COLUMN_KEY)
			return mapping->columns[var->varattno - 1]->part;
	}
	return -1;
}

int
htable_distinct_parts(PlannerInfo *root, RelOptInfo *rel, HtableScanOrder *within, bool *any_direction)
{
	const HtableRelInfo *info = rel->fdw_private;
	int			nkeys = info->mapping->nkeys;
	List	   *wanted = NIL;
	int			nparts = 0;
	Aggref	   *extreme = NULL;
	bool	   *single;
	ListCell   *lc;

	if (!htable_enable_skip_scan || nkeys < 2 || info->by_keys || rel->lateral_relids != NULL ||
		!htable_order_is_usable(info->mapping))
		return 0;
	foreach(lc, pull_var_clause((Node *) exprs_defining_distinct_rows(root, &extreme),
								PVC_RECURSE_AGGREGATES | PVC_INCLUDE_PLACEHOLDERS))
	{
		int			part = key_part_number_of_column(root, rel, lfirst(lc));

		nparts = part < 0 ? nkeys : Max(nparts, part + 1);
	}
	if (nparts == 0 || nparts == nkeys || !htable_may_test_quals_twice(rel))
		return 0;
	if (extreme != NULL)
	{
		Node	   *argument = (Node *) linitial_node(TargetEntry, extreme->args)->expr;
		int			part = key_part_number_of_column(root, rel, htable_strip_relabels(argument));

		/* The first row for each value of the preceding key parts has their extreme. */
		return part >= 0 && htable_order_for_aggregate(extreme, info->mapping, part, within) && part >= nparts ?
			part : 0;
	}
	if (!root->parse->hasAggs && root->parse->groupClause == NIL && root->parse->hasDistinctOn)
		wanted = list_difference_ptr(root->sort_pathkeys, root->distinct_pathkeys);
	single = palloc_array(bool, nkeys);
	for (int i = 0; i < nkeys; i++)
		single[i] = i < nparts || info->restrictions.single[i];
	*within = htable_order_find(root, rel, wanted, single, true);
	*any_direction = wanted == NIL;
	return list_length(within->pathkeys) == list_length(wanted) ? nparts : 0;
}

/* ---- costs ---- */

/* Estimates the number of distinct values of the first `nparts` key parts among the rows that the scan reads. */
static double
estimate_distinct_key_prefixes(PlannerInfo *root, RelOptInfo *rel, int nparts)
{
	const HtableRelInfo *info = rel->fdw_private;
	List	   *vars = NIL;
	double		groups;

	for (int i = 0; i < nparts; i++)
	{
		const HtableColumn *column = info->mapping->keys[i].column;

		if (!info->restrictions.single[i])
			vars = lappend(vars,
						   makeVar(rel->relid, column->attnum, column->typid, column->typmod, column->collation, 0));
	}
	if (vars == NIL)
		return 1;
	/* PostgreSQL lets many groups grow with the table.  If they have not, a seek gains much; if so, it has a budget. */
	groups = Min(estimate_num_groups(root, vars, rel->tuples, NULL, NULL), Max(info->analyzed_rows, 1));
	/* Key ranges select whole groups, so their share of the rows is their share of the groups. */
	return clamp_row_est(groups *
						 (info->restrictions.skip != NULL || info->restrictions.single[0] ? 1 :
						  Min(htable_cost_rows_read(root, rel, &info->restrictions) / Max(rel->tuples, 1), 1)));
}

static Cost
rpc_cost_of_one_seek(const Path *path)
{
	const HtableTableOptions *options = ((HtableRelInfo *) path->parent->fdw_private)->mapping->options;

	return options->can->call_cost * Max(options->salt_buckets, 1);
}

/* Without current statistics, the scan finds out by itself whether groups are large enough for seeking. */
static bool
groups_are_guessed(const RelOptInfo *rel)
{
	const HtableRelInfo *info = rel->fdw_private;

	return !info->analyzed || rel->tuples > info->analyzed_rows;
}

/* Returns the cost of seeking to all groups but the first, each of which takes `reads` reads. */
static Cost
cost_of_seeking_all_groups(const Path *path, double groups, int reads)
{
	const HtableRelInfo *info = path->parent->fdw_private;
	double		cheap = info->mapping->options->can->seeks_slowly ? 0 : Min(groups - 1, MAX_DISTINCT_SEEKS_AT_LOW_COST);
	double		seeks = cheap * Max(info->mapping->options->salt_buckets, 1);
	double		rows = seeks * GROUP_SEEK_COST_IN_ROWS;

	if (info->mapping->options->can->has_servers && !groups_are_guessed(path->parent))
		rows += Max(seeks - TRIAL_SEEKS, 0) * reads * HTABLE_READ_COST_IN_ROWS;
	return rows * (info->row.read + info->row.send) +
		(groups - 1 - cheap) * reads * rpc_cost_of_one_seek(path);
}

/* Stores the seek parameters in the path's fdw_private, in the order of HtableSeekPlanItem. */
static void
store_seek_params_in_path(ForeignPath *path, List *signed_parts, int promised, int nparts, double trial, double budget)
{
	List	   *items = list_make5(signed_parts, makeInteger(promised), makeInteger(nparts),
								   makeBoolean(path->path.pathkeys != NIL),
								   makeInteger((int) Min(trial, PG_INT32_MAX)));

	lthird(path->fdw_private) = lappend(items, makeInteger((int) Min(budget, PG_INT32_MAX)));
}

void
htable_seek_for_order(PlannerInfo *root, ForeignPath *path, List *signed_parts)
{
	/*
	 * Negative and non-negative values take separate reads.  With a LIMIT the second is not charged, since the cost of
	 * a sort is unbounded if the row estimate is too low.
	 */
	if (root->parse->limitCount == NULL)
		path->path.total_cost += rpc_cost_of_one_seek(&path->path);
	/* With several key prefixes, probing for them may read each row a second time. */
	if (estimate_distinct_key_prefixes(root, path->path.parent, llast_int(signed_parts)) > 1)
		path->path.total_cost += path->path.total_cost - path->path.startup_cost;
	store_seek_params_in_path(path, signed_parts, list_length(signed_parts), 0, -1, 0);
}

void
htable_seek_for_distinct(PlannerInfo *root, ForeignPath *path, List *promised, List *within, int nparts)
{
	RelOptInfo *rel = path->path.parent;
	const HtableRelInfo *info = rel->fdw_private;
	double		groups = estimate_distinct_key_prefixes(root, rel, nparts);
	int			reads = 1 + 2 * list_length(within);
	Cost		startup = rpc_cost_of_one_seek(&path->path) + (info->restrictions.skip != NULL ?
															   info->restrictions.skip->cost : 0);
	Cost		all_rows = path->path.total_cost - startup;
	double		affordable = SEEK_BUDGET_SHARE_OF_FULL_SCAN * all_rows / rpc_cost_of_one_seek(&path->path);
	double		trial = Max(affordable, TRIAL_SEEKS / reads / Max(info->mapping->options->salt_buckets, 1));

	store_seek_params_in_path(path, list_union_int(promised, within), list_length(promised), nparts,
							  groups_are_guessed(rel) && info->mapping->options->can->has_servers ? trial : -1,
							  Max(MAX_ACTUAL_TO_ESTIMATED_READS * groups * reads + EXTRA_READS_ALLOWED_FOR_DISTINCT,
								  affordable));
	path->path.startup_cost = startup;
	path->path.total_cost = startup + cost_of_seeking_all_groups(&path->path, groups, reads) +
		all_rows * Min(groups / path->path.rows, 1);
	path->path.rows = Min(path->path.rows, groups);
}
