/*
 * limit_plan.c
 *		Decides whether a query needs only the first rows of a scan, for LIMIT or EXISTS.
 */
#include "plan.h"

#include "optimizer/clauses.h"
#include "optimizer/optimizer.h"
#include "optimizer/paths.h"
#include "optimizer/restrictinfo.h"

/* Number of rows assumed for a LIMIT whose value is unknown at plan time. */
#define DEFAULT_LIMIT_ROWS	100.0

double
htable_expected_limit(const PlannerInfo *root)
{
	return root->limit_tuples > 0 ? root->limit_tuples : DEFAULT_LIMIT_ROWS;
}

bool
htable_is_all_of_query(PlannerInfo *root, RelOptInfo *rel)
{
	return bms_equal(root->all_baserels, IS_OTHER_REL(rel) ? rel->top_parent_relids : rel->relids);
}

bool
htable_reads_one_relation(PlannerInfo *root)
{
	return root->query_level == 1 && bms_membership(root->all_baserels) != BMS_MULTIPLE;
}

bool
htable_may_test_quals_twice(const RelOptInfo *rel)
{
	Node	   *quals = (Node *) extract_actual_clauses(rel->baserestrictinfo, false);

	return !contain_volatile_functions(quals) && !contain_subplans(quals);
}

bool
htable_passes_rows_on(const Query *query)
{
	return !query->hasAggs && !query->hasWindowFuncs && query->groupClause == NIL && query->groupingSets == NIL &&
		query->distinctClause == NIL;
}

bool
htable_has_only_key_quals(const RelOptInfo *rel)
{
	const HtableClause *clauses = ((HtableRelInfo *) rel->fdw_private)->restrictions.clauses;

	for (int i = 0; i < list_length(rel->baserestrictinfo); i++)
	{
		if (clauses[i].state != HTABLE_CLAUSE_EXACT || clauses[i].target != HTABLE_TARGET_KEY)
			return false;
	}
	return true;
}

bool
htable_is_page_of_keys(PlannerInfo *root, RelOptInfo *rel)
{
	return root->parse->limitCount != NULL && htable_has_only_key_quals(rel) && htable_is_all_of_query(root, rel) &&
		htable_passes_rows_on(root->parse);
}

/*
 * A LIMIT or OFFSET whose value the scan gets as the Limit node does: of parameters, also
 * with the cast to bigint that PostgreSQL puts around them, and of stable functions.  There
 * are no columns in it.  A sub-select that is not computed once for both would run twice.
 */
static bool
limit_is_plain(Node *expr)
{
	return expr == NULL || !(contain_volatile_functions(expr) || contain_subplans(expr));
}

bool
htable_limit_follows_joins(PlannerInfo *root)
{
	Query	   *query = root->parse;

	if (query->commandType != CMD_SELECT || query->limitCount == NULL || query->limitOption != LIMIT_OPTION_COUNT)
		return false;
	if (!limit_is_plain(query->limitCount) || !limit_is_plain(query->limitOffset))
		return false;
	/* No step between the joins and the LIMIT may change the number of rows. */
	return htable_passes_rows_on(query) && !query->hasTargetSRFs &&
		query->setOperations == NULL && !root->hasHavingQual;
}

bool
htable_limit_counts_joined_rows(PlannerInfo *root)
{
	return htable_limit_follows_joins(root) && root->rowMarks == NIL;
}

bool
htable_limit_counts_rows_of(PlannerInfo *root, RelOptInfo *rel)
{
	return htable_limit_counts_joined_rows(root) && htable_is_all_of_query(root, rel);
}

/*
 * Each row of HBase must be at least one row before the LIMIT, with nothing left to filter, join, group or sort here.
 * A partition or an arm of UNION ALL has to give no more rows than its parent does.
 */
bool
htable_limit_is_ours(PlannerInfo *root, RelOptInfo *rel, List *pathkeys, List *local)
{
	HtableRelInfo *info = rel->fdw_private;
	const HtableTableOptions *options;

	/* The kind of relation is tested first, since the foreign path of aggregates has no HtableRelInfo. */
	if (!IS_SIMPLE_REL(rel) || !htable_enable_limit || local != NIL)
		return false;
	options = info->mapping->options;
	if (!options->can->limits || options->shape == HTABLE_SHAPE_VERSIONS || options->on_bad_key != HTABLE_ON_BAD_ERROR)
		return false;
	return htable_limit_counts_rows_of(root, rel) && pathkeys_contained_in(root->sort_pathkeys, pathkeys);
}

static bool
is_unknown(PlannerInfo *root, Node *count)
{
	return count != NULL && !IsA(estimate_expression_value(root, count), Const);
}

/* Does HBase read just the rows of the LIMIT for this path? */
static bool
reads_page(PlannerInfo *root, const LimitPath *limit)
{
	Path	   *path = limit->subpath;

	if (IsA(path, ProjectionPath))
		path = ((ProjectionPath *) path)->subpath;
	if (!IsA(path, ForeignPath) || !htable_is_ours(path->parent->fdwroutine) ||
		!htable_limit_is_ours(root, path->parent, path->pathkeys, NIL))
		return false;
	return htable_is_page_of_keys(root, path->parent);
}

/*
 * PostgreSQL takes a LIMIT or OFFSET that it does not know for a tenth of the rows.  Beside that
 * the plans for given values look cheap, so it would plan each page anew, which takes the session
 * as long as reading it.  Those plans are this very one, so it gets the price of the least of them.
 */
void
htable_price_pages(PlannerInfo *root, RelOptInfo *final)
{
	if (root->parent_root != NULL)
		return;
	foreach_ptr(LimitPath, limit, final->pathlist)
	{
		if (IsA(limit, LimitPath) && (is_unknown(root, limit->limitCount) || is_unknown(root, limit->limitOffset)) &&
			reads_page(root, limit))
			limit->path.total_cost = limit->path.startup_cost = limit->subpath->startup_cost;
	}
}

bool
htable_takes_whole(PlannerInfo *root)
{
	/* the first groups by an aggregate are known when all are */
	if (root->parse->groupClause != NIL && root->sort_pathkeys != NIL &&
		!list_member_ptr(root->group_pathkeys, linitial(root->sort_pathkeys)))
		return true;
	return root->tuple_fraction <= 0 && root->limit_tuples < 0;
}

/* May a qual of the outer query, such as row_number() <= 10, end a window and with it the subquery? */
static bool
window_may_stop_early(PlannerInfo *root)
{
	const List *windows = root->parse->windowClause;

	return list_length(windows) == 1 && linitial_node(WindowClause, windows)->partitionClause == NIL &&
		root->parent_root != NULL && contain_var_clause((Node *) root->parent_root->parse->jointree);
}

bool
htable_may_take_few_rows(PlannerInfo *root)
{
	/* PostgreSQL does not tell a CTE of an outer LIMIT, nor a subquery that is joined or sorted. */
	for (; root != NULL; root = root->parent_root)
	{
		if (window_may_stop_early(root))
			return true;
		if (root->tuple_fraction > 0 && root->tuple_fraction <= HTABLE_SHORT_READ && !htable_takes_whole(root))
			return true;
		/* The outer query's LIMIT is not yet evaluated while its CTEs are planned. */
		if (root->tuple_fraction <= 0 && root->processed_tlist == NIL && root->parse->limitCount != NULL)
			return true;
	}
	return false;
}

List *
htable_push_limit(HtableClauseContext *cx)
{
	List	   *counts = list_make2(cx->root->parse->limitCount, cx->root->parse->limitOffset);

	return htable_operand_places(cx, copyObject(counts));
}

bool
htable_may_stop_early(PlannerInfo *root, List *pathkeys)
{
	/* A tuple fraction of 1 or more is a number of rows, as for EXISTS.  A cursor has a smaller one. */
	return (root->parse->limitCount != NULL || root->tuple_fraction >= 1) && htable_passes_rows_on(root->parse) &&
		pathkeys_contained_in(root->sort_pathkeys, pathkeys);
}

bool
htable_wants_any_first_rows(PlannerInfo *root, RelOptInfo *rel)
{
	return htable_enable_index_batches && htable_may_stop_early(root, NIL) && htable_is_all_of_query(root, rel) &&
		root->rowMarks == NIL;
}
