/*
 * seek_plan.c
 *		Plans scans that read their key ranges in pieces (source/seek.c): for the order of signed parts,
 *		and for the first rows of each group.
 */
#include "clause_common.h"

#include "nodes/makefuncs.h"
#include "nodes/nodeFuncs.h"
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

/* With fewer rows, the rejections that source/seek.c always allows would exceed that fraction. */
#define MIN_ROWS_FOR_TRIAL	(HTABLE_READ_COST_IN_ROWS * HTABLE_REVERSE_STEP_ROWS / SEEK_BUDGET_SHARE_OF_FULL_SCAN)

/* Number of rows that is assumed for a LIMIT, OFFSET or rank whose value is unknown at plan time. */
#define DEFAULT_ROWS_PER_GROUP		10

/*
 * Estimates the number of distinct values of the first `nparts` key parts among the rows that the scan reads.  With
 * `are_dependent`, the part with the most values is assumed to determine the others, as a device does its tenant.
 */
static double
estimate_distinct_key_prefixes(PlannerInfo *root, RelOptInfo *rel, int nparts, bool are_dependent)
{
	const HtableRelInfo *info = rel->fdw_private;
	List	   *vars = NIL;
	double		groups = 1;

	for (int i = 0; i < nparts; i++)
	{
		const HtableColumn *column = info->mapping->keys[i].column;

		if (!info->restrictions.single[i])
			vars = lappend(vars,
						   makeVar(rel->relid, column->attnum, column->typid, column->typmod, column->collation, 0));
	}
	if (vars == NIL)
		return 1;
	if (are_dependent)
	{
		for (int i = 0; i < list_length(vars); i++)
			groups = Max(groups, estimate_num_groups(root, list_make1(list_nth(vars, i)), rel->tuples, NULL, NULL));
	}
	else
		groups = estimate_num_groups(root, vars, rel->tuples, NULL, NULL);
	/* PostgreSQL lets many groups grow with the table.  If they have not, a seek gains much; if so, it has a budget. */
	groups = Min(groups, Max(info->analyzed_rows, 1));
	/* Key ranges select whole groups, so their share of the rows is their share of the groups. */
	if (info->restrictions.skip == NULL && !info->restrictions.single[0])
		groups *= Min(htable_cost_rows_read(root, rel, &info->restrictions) / Max(rel->tuples, 1), 1);
	return clamp_row_est(groups);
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
store_seek_params_in_path(ForeignPath *path, List *promised, const HtableFirstRows *rows, double count, double trial,
						  double budget, double rows_read)
{
	lthird(path->fdw_private) =
		list_concat(list_make5(list_union_int(promised, rows->within.signed_parts), makeInteger(list_length(promised)),
							   makeInteger(rows->nparts), makeBoolean(path->path.pathkeys != NIL),
							   makeInteger((int) Min(trial, PG_INT32_MAX))),
					list_make5(makeInteger((int) Min(budget, PG_INT32_MAX)), makeBoolean(rows->both_ends),
							   makeBoolean(rows->with_ties), makeInteger((int) Max(count, HTABLE_SHORT_READ)),
							   makeInteger((int) Min(rows_read, PG_INT32_MAX))));
	lthird(path->fdw_private) = lappend(lthird(path->fdw_private),
										rows->count != NULL ? list_make2(rows->count, rows->offset) : NIL);
}

List *
htable_seek_plan(HtableClauseContext *cx, const List *seek)
{
	if (seek == NIL)
		return NIL;
	return lappend(list_copy_head(seek, HTABLE_SEEK_COUNT),
				   htable_operand_places(cx, list_nth(seek, HTABLE_SEEK_COUNT)));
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
	if (estimate_distinct_key_prefixes(root, path->path.parent, llast_int(signed_parts), false) > 1)
		path->path.total_cost += path->path.total_cost - path->path.startup_cost;
	store_seek_params_in_path(path, signed_parts, &(HtableFirstRows) {0}, 0, -1, 0, 0);
}

static double
estimate_count(PlannerInfo *root, Node *count, double if_absent)
{
	const Const *value;

	if (count == NULL)
		return if_absent;
	value = (Const *) estimate_expression_value(root, count);
	if (!IsA(value, Const))
		return DEFAULT_ROWS_PER_GROUP;
	if (value->constisnull)
		return if_absent;
	return Min(Max(DatumGetInt64(value->constvalue), if_absent), PG_INT32_MAX / 2);
}

void
htable_seek_for_groups(PlannerInfo *root, ForeignPath *path, List *promised, const HtableFirstRows *rows)
{
	RelOptInfo *rel = path->path.parent;
	const HtableRelInfo *info = rel->fdw_private;
	double		groups = estimate_distinct_key_prefixes(root, rel, rows->nparts, false);
	double		fewest_groups = estimate_distinct_key_prefixes(root, rel, rows->nparts, true);
	double		count = estimate_count(root, rows->count, 1) + estimate_count(root, rows->offset, 0);
	int			passes = 1 + rows->both_ends;
	int			reads = 1 + 2 * list_length(rows->within.signed_parts) + rows->with_ties;
	Cost		skip_cost = info->restrictions.skip != NULL ? info->restrictions.skip->cost : 0;
	Cost		startup = rpc_cost_of_one_seek(&path->path) + skip_cost;
	Cost		all_rows = path->path.total_cost - startup;
	Cost		steps_back = rows->within.reversed ? (count - 1) * HTABLE_REVERSE_STEP_ROWS * info->row.read : 0;
	double		affordable = SEEK_BUDGET_SHARE_OF_FULL_SCAN * all_rows / passes /
		(rpc_cost_of_one_seek(&path->path) + steps_back);
	double		short_trial = TRIAL_SEEKS / reads / passes / Max(info->mapping->options->salt_buckets, 1);
	bool		is_guess = groups_are_guessed(rel) && info->mapping->options->can->has_servers;
	double		trial = is_guess ? Max(affordable, short_trial) : -1;
	bool		must_stay_reversed = htable_path_is_reversed(path) && path->path.pathkeys != NIL;
	double		most_groups = groups;
	double		rows_read = htable_cost_rows_read(root, rel, &info->restrictions);
	bool		may_have_dependent_parts = fewest_groups < groups && info->mapping->options->can->has_servers;
	double		matches = rows_read;

	/* Without statistics a filter is taken to be common, unless that would displace an index. */
	if (info->analyzed || htable_index_choose(root, rel, NIL) != NULL)
		matches = path->path.rows;

	/*
	 * If seeking pays only where key parts depend on each other, a short trial finds out whether they do.  If they do
	 * not, the scan must be free to read the rest forward, so it promises no descending order.
	 */
	if (may_have_dependent_parts && (!must_stay_reversed || htable_takes_whole(root)) &&
		cost_of_seeking_all_groups(&path->path, groups, reads * passes) + steps_back * groups >=
		all_rows * (1 - groups * count * passes / path->path.rows))
	{
		groups = fewest_groups;
		trial = Max(trial, short_trial);
		if (must_stay_reversed)
			path->path.pathkeys = promised = NIL;
	}
	/* So must a scan that rejects too many rows. */
	if (must_stay_reversed && htable_takes_whole(root) &&
		(!htable_has_only_key_quals(rel) || info->mapping->row_ttl > 0))
		path->path.pathkeys = promised = NIL;
	store_seek_params_in_path(path, promised, rows, count, trial,
							  Max(MAX_ACTUAL_TO_ESTIMATED_READS * groups * reads + EXTRA_READS_ALLOWED_FOR_DISTINCT,
								  affordable), rows_read);
	/* If the groups are guessed, so is their share of needed rows, and the scan's trial limits the loss. */
	if (is_guess)
		count = 1 + (count - 1) * Min(TRIAL_SEEKS / groups, 1);
	path->path.startup_cost = startup;
	path->path.total_cost = startup + cost_of_seeking_all_groups(&path->path, groups, reads * passes) +
		all_rows * Min(groups * count * passes / matches, 1) +
		steps_back * (is_guess ? Min(groups, TRIAL_SEEKS) : groups);
	/* The steps backward over rejected rows are charged unless the scan can give up on them early. */
	if (rows->within.reversed && info->analyzed && (path->path.pathkeys != NIL || rows_read < MIN_ROWS_FOR_TRIAL))
		path->path.total_cost += Min(groups * count / matches, 1) * Max(rows_read - matches, 0) *
			HTABLE_REVERSE_STEP_ROWS * info->row.read;
	path->path.rows = Min(path->path.rows, clamp_row_est(most_groups * count * passes));
}
