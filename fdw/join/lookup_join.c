/*
 * lookup_join.c
 *		Offers look-up joins wherever a nested loop could find the rows of a foreign
 *		table by their keys.
 *
 * The inner side may be partitions too, when all of them are foreign tables of ours.
 */
#include "join.h"

#include "optimizer/cost.h"
#include "optimizer/optimizer.h"
#include "optimizer/paramassign.h"
#include "optimizer/pathnode.h"
#include "optimizer/paths.h"

/*
 * For one row a look-up join makes the call that a plain loop makes, and one row is also what
 * the planner expects where it knows least.  This is just enough for it to be preferred.
 */
#define BELOW_LOOP	(1 - 1e-8)

/* ---- the inner side ---- */

static bool
is_our_scan(const Path *path)
{
	return IsA(path, ForeignPath) && path->parent->fdwroutine != NULL && htable_is_ours(path->parent->fdwroutine);
}

/* All joins of the session come here, so those of other tables are turned away in constant time. */
static bool
may_be_inner(const Path *path)
{
	const List *scans = IsA(path, AppendPath) ? ((const AppendPath *) path)->subpaths : NIL;

	return is_our_scan(scans != NIL ? linitial(scans) : path) && !bms_is_empty(PATH_REQ_OUTER(path));
}

/* The scan that reads for many, NULL: it cannot. */
static Path *
inner_scan(const Path *path, HtableLookupPlan *lookup)
{
	const HtableRelInfo *info;

	if (!is_our_scan(path) || path->param_info == NULL)
		return NULL;
	/* the moment of which a row is read may differ from one to the next */
	info = path->parent->fdw_private;
	return info->mapping->as_of != NULL ? NULL : (Path *) htable_lookup_path((const ForeignPath *) path, lookup);
}

static Path *
inner_append(const AppendPath *path, HtableLookupPlan *lookup)
{
	AppendPath *copy = makeNode(AppendPath);
	ListCell   *lc;

	memcpy(copy, path, sizeof(AppendPath));
	copy->subpaths = NIL;
	foreach(lc, path->subpaths)
	{
		Path	   *scan = inner_scan(lfirst(lc), lookup);

		if (scan == NULL)
			return NULL;
		copy->subpaths = lappend(copy->subpaths, scan);
	}
	return copy->subpaths != NIL ? (Path *) copy : NULL;
}

static Path *
inner_path(const Path *path, HtableLookupPlan *lookup)
{
	return IsA(path, AppendPath) ? inner_append((const AppendPath *) path, lookup) : inner_scan(path, lookup);
}

/* ---- the join ---- */

/* What planner hooks are told of a join. */
typedef struct WantedJoin
{
	PlannerInfo *root;
	RelOptInfo *rel;
	RelOptInfo *outer;
	JoinType	type;
	JoinPathExtraData *extra;
} WantedJoin;

static Cost
lookup_cost(const Path *inner, double rows)
{
	Cost		sum = 0;
	ListCell   *lc;

	if (!IsA(inner, AppendPath))
		return htable_cost_lookup(inner, rows, HTABLE_ROWS_AHEAD);
	foreach(lc, ((const AppendPath *) inner)->subpaths)
		sum += htable_cost_lookup(lfirst(lc), rows, HTABLE_ROWS_AHEAD);
	return sum;
}

/* Is there surely no more than one row? */
static bool
is_one_row(const RelOptInfo *rel)
{
	const HtableRelInfo *info = rel->fdw_private;

	return IS_SIMPLE_REL(rel) && info != NULL && rel->fdwroutine != NULL && htable_is_ours(rel->fdwroutine) &&
		info->restrictions.keys == 1 && info->mapping->options->shape == HTABLE_SHAPE_ROW;
}

static void
add_join(const WantedJoin *join, Path *outer, const Path *found, bool partial)
{
	HtableLookupPlan *lookup = palloc0(sizeof(HtableLookupPlan));
	Path	   *inner = inner_path(found, lookup);
	JoinCostWorkspace workspace;
	NestPath   *path;
	Path	   *ahead = htable_ahead_path(outer, lookup);
	Cost		by_loop;
	double		keys = partial ? join->outer->rows / htable_cost_servers_gain(Max(join->outer->rows / outer->rows, 1)) : outer->rows;

	if (inner == NULL || ahead == NULL)
		return;
	lookup->param = -1;
	compat_initial_cost_nestloop(join->root, &workspace, join->type, ahead, inner, join->extra);
	path = create_nestloop_path(join->root, join->rel, join->type, &workspace, join->extra, ahead, inner,
								join->extra->restrictlist,
								partial ? NIL : build_join_pathkeys(join->root, join->rel, join->type, outer->pathkeys),
								NULL);
	by_loop = path->jpath.path.total_cost;
	path->jpath.path.startup_cost = outer->startup_cost + inner->startup_cost;
	path->jpath.path.total_cost = outer->total_cost + lookup_cost(inner, keys) +
		outer->rows * inner->rows * cpu_tuple_cost + path->jpath.path.rows * join->rel->reltarget->cost.per_tuple;
	if (!is_one_row(join->outer))
		path->jpath.path.total_cost = Min(path->jpath.path.total_cost, by_loop * BELOW_LOOP);
	if (partial)
		add_partial_path(join->rel, (Path *) path);
	else
		add_path(join->rel, (Path *) path);
}

/* By all paths of the outer side that need nothing of other relations. */
static void
add_joins(const WantedJoin *join, const Path *inner, List *outers, bool partial)
{
	ListCell   *lc;

	foreach(lc, outers)
	{
		Path	   *outer = lfirst(lc);

		if (outer->param_info == NULL && bms_is_subset(PATH_REQ_OUTER(inner), outer->parent->relids))
			add_join(join, outer, inner, partial);
	}
}

static void
add_by_inner(WantedJoin *join, const Path *inner)
{
	if (join->type == JOIN_UNIQUE_OUTER)
	{
		Path	   *unique = compat_unique_path(join->root, join->outer, join->extra->sjinfo);

		if (unique != NULL)
		{
			join->type = JOIN_INNER;
			add_joins(join, inner, list_make1(unique), false);
			join->type = JOIN_UNIQUE_OUTER;
		}
		return;
	}
	add_joins(join, inner, join->outer->pathlist, false);
	if (join->rel->consider_parallel && inner->parallel_safe)
		add_joins(join, inner, join->outer->partial_pathlist, true);
}

void
htable_join_paths(PlannerInfo *root, RelOptInfo *rel, RelOptInfo *outer, RelOptInfo *inner, JoinType type,
				  JoinPathExtraData *extra)
{
	WantedJoin	join = {root, rel, outer, type, extra};
	List	   *inners = NIL;
	ListCell   *lc;

	if (!htable_enable_lookup_join || !compat_wants_nestloop(extra) || !bms_is_empty(rel->lateral_relids) ||
		(type != JOIN_INNER && type != JOIN_LEFT && type != JOIN_SEMI && type != JOIN_ANTI &&
		 type != JOIN_UNIQUE_OUTER))
		return;
	/* new paths may replace some of those */
	foreach(lc, inner->pathlist)
	{
		if (may_be_inner(lfirst(lc)))
			inners = lappend(inners, lfirst(lc));
	}
	foreach(lc, inners)
		add_by_inner(&join, lfirst(lc));
}
