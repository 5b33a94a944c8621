/*
 * lookup_join.c
 *		Offers lookup joins wherever a nested loop could find the rows of a foreign table by their keys.
 *
 * The inner side may also be an Append of partitions.  Those that cannot read in batches, such as local ones, are
 * scanned for each outer row.
 */
#include "join.h"

#include "optimizer/cost.h"
#include "optimizer/optimizer.h"
#include "optimizer/paramassign.h"
#include "optimizer/pathnode.h"
#include "optimizer/paths.h"

/*
 * Cost factor that makes a lookup join (which batches its lookups) barely cheaper than a plain nested loop.  For one
 * outer row both make the same RPC, but one row is also the planner's estimate where it knows least.
 */
#define LOOKUP_TO_NESTLOOP_MAX_COST_RATIO	(1 - 1e-8)

/* A higher LIMIT needs as many rows as a lookup join reads before it gives up its first batch. */
#define MAX_EARLY_STOP_LIMIT	1000

/* ---- the inner side ---- */

/* Can the path, or one of its partitions, read for a batch of outer rows? */
static bool
may_be_lookup_join_inner(PlannerInfo *root, const Path *path)
{
	if (path->param_info == NULL)
		return false;
	if (IsA(path, AppendPath))
	{
		foreach_ptr(const Path, partition, ((const AppendPath *) path)->subpaths)
		{
			if (may_be_lookup_join_inner(root, partition))
				return true;
		}
	}
	/*
	 * With an :as_of column, each outer row may ask for a different point in time.  A batch has no time range, so
	 * windows are read singly.  Open ranges overlap, and stay in batches.
	 */
	return htable_is_scan_path(path) && ((HtableRelInfo *) path->parent->fdw_private)->mapping->as_of == NULL &&
		(htable_index_of_path((const ForeignPath *) path) != NULL ||
		 !htable_join_gives_only_times(root, path->parent, path->param_info, true));
}

/* Returns a copy of the path in which the scans that can read in batches do so. */
static Path *
batched_inner_path(PlannerInfo *root, Path *path, HtableLookupPlan *lookup)
{
	AppendPath *copy;

	if (!may_be_lookup_join_inner(root, path))
		return path;
	if (!IsA(path, AppendPath))
		return (Path *) htable_make_lookup_inner_path((const ForeignPath *) path, lookup);
	copy = makeNode(AppendPath);
	memcpy(copy, path, sizeof(AppendPath));
	copy->subpaths = NIL;
	foreach_ptr(Path, partition, ((AppendPath *) path)->subpaths)
		copy->subpaths = lappend(copy->subpaths, batched_inner_path(root, partition, lookup));
	return (Path *) copy;
}

/* ---- the join ---- */

/* The arguments of set_join_pathlist_hook that describe a join. */
typedef struct JoinArguments
{
	PlannerInfo *root;
	RelOptInfo *rel;
	RelOptInfo *outer;
	JoinType	type;
	JoinPathExtraData *extra;
} JoinArguments;

static Cost
batched_lookup_cost(PlannerInfo *root, const Path *inner, double rows)
{
	Cost		sum = 0;

	if (!may_be_lookup_join_inner(root, inner))
		return inner->total_cost * rows;
	if (!IsA(inner, AppendPath))
		return htable_cost_lookup(inner, rows, HTABLE_MAX_READ_AHEAD_ROWS);
	foreach_ptr(const Path, partition, ((const AppendPath *) inner)->subpaths)
		sum += batched_lookup_cost(root, partition, rows);
	return sum;
}

/* Is the relation certain to have at most one row? */
static bool
has_at_most_one_row(const RelOptInfo *rel)
{
	const HtableRelInfo *info = rel->fdw_private;

	if (!IS_SIMPLE_REL(rel) || info == NULL || rel->fdwroutine == NULL || !htable_is_ours(rel->fdwroutine))
		return false;
	return info->restrictions.keys == 1 && info->mapping->options->shape == HTABLE_SHAPE_ROW;
}

static void
add_lookup_join_path(const JoinArguments *join, Path *outer, Path *found, bool partial)
{
	HtableLookupPlan *lookup = palloc0(sizeof(HtableLookupPlan));
	Path	   *inner = batched_inner_path(join->root, found, lookup);
	JoinCostWorkspace workspace;
	NestPath   *path;
	Path	   *ahead = htable_read_ahead_path(outer, lookup);
	Cost		nestloop_cost;
	double		keys = outer->rows;

	if (ahead == NULL)
		return;
	if (partial)
		keys = join->outer->rows / htable_cost_servers_gain(Max(join->outer->rows / outer->rows, 1));
	compat_initial_cost_nestloop(join->root, &workspace, join->type, ahead, inner, partial, join->extra);
	path = create_nestloop_path(join->root, join->rel, join->type, &workspace, join->extra, ahead, inner,
								join->extra->restrictlist,
								partial ? NIL : build_join_pathkeys(join->root, join->rel, join->type, outer->pathkeys),
								NULL);
	if (join->type == JOIN_SEMI || join->type == JOIN_ANTI)
		lookup->early_stop = HTABLE_STOP_AT_MATCH;
	else if (htable_may_stop_early(join->root, path->jpath.path.pathkeys) &&
			 join->root->limit_tuples <= MAX_EARLY_STOP_LIMIT)
		lookup->early_stop = HTABLE_STOP_AT_LIMIT;
	nestloop_cost = path->jpath.path.total_cost;
	path->jpath.path.startup_cost = outer->startup_cost + inner->startup_cost;
	path->jpath.path.total_cost = outer->total_cost + batched_lookup_cost(join->root, inner, keys) +
		outer->rows * inner->rows * cpu_tuple_cost + path->jpath.path.rows * join->rel->reltarget->cost.per_tuple;
	if (!has_at_most_one_row(join->outer))
		path->jpath.path.total_cost = Min(path->jpath.path.total_cost,
										  nestloop_cost * LOOKUP_TO_NESTLOOP_MAX_COST_RATIO);
	if (partial)
		add_partial_path(join->rel, (Path *) path);
	else
		add_path(join->rel, (Path *) path);
}

/* Adds a lookup join for each unparameterized outer path that supplies the inner path's parameters. */
static void
add_lookup_joins_per_outer_path(const JoinArguments *join, Path *inner, List *outers, bool partial)
{
	foreach_ptr(Path, outer, outers)
	{
		if (outer->param_info == NULL && bms_is_subset(PATH_REQ_OUTER(inner), outer->parent->relids))
			add_lookup_join_path(join, outer, inner, partial);
	}
}

static void
add_lookup_joins_for_inner(JoinArguments *join, Path *inner)
{
	if (join->type == JOIN_UNIQUE_OUTER)
	{
		Path	   *unique = compat_unique_path(join->root, join->outer, join->extra->sjinfo);

		if (unique != NULL)
		{
			join->type = JOIN_INNER;
			add_lookup_joins_per_outer_path(join, inner, list_make1(unique), false);
			join->type = JOIN_UNIQUE_OUTER;
		}
		return;
	}
	add_lookup_joins_per_outer_path(join, inner, join->outer->pathlist, false);
	if (join->rel->consider_parallel && inner->parallel_safe)
		add_lookup_joins_per_outer_path(join, inner, join->outer->partial_pathlist, true);
}

static bool
join_type_allows_lookups(JoinType type)
{
	switch (type)
	{
		case JOIN_INNER:
		case JOIN_LEFT:
		case JOIN_SEMI:
		case JOIN_ANTI:
		case JOIN_UNIQUE_OUTER:
			return true;
		default:
			return false;
	}
}

void
htable_add_lookup_join_paths(PlannerInfo *root, RelOptInfo *rel, RelOptInfo *outer, RelOptInfo *inner, JoinType type,
							 JoinPathExtraData *extra)
{
	JoinArguments join = {root, rel, outer, type, extra};

	if (!htable_enable_lookup_join || !compat_nestloop_is_enabled(extra) || !bms_is_empty(rel->lateral_relids) ||
		!join_type_allows_lookups(type))
		return;
	foreach_ptr(Path, path, inner->pathlist)
	{
		if (may_be_lookup_join_inner(root, path))
			add_lookup_joins_for_inner(&join, path);
	}
}
