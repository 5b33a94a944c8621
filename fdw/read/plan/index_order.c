/*
 * index_order.c
 *		Lets the order of a secondary index serve ORDER BY with LIMIT, also below joins.
 *
 * HBase has no snapshot, so a concurrent update can move a row before others that the scan has already returned.  The
 * scan then returns that row late, but before all that remain (source/index_batches.c).  The first n rows of the query
 * are therefore the right ones, except that the last of them may lack some of its partners in a join.  The plan takes
 * LIMIT + OFFSET rows, and sorts these again.  Nothing else may rely on the order, which rules out merge joins, groups
 * and windows.
 */
#include "plan.h"

#include "catalog/pg_type.h"
#include "nodes/makefuncs.h"
#include "optimizer/paths.h"
#include "utils/fmgroids.h"
#include "utils/lsyscache.h"

/* ---- the scan's order ---- */

bool
htable_may_merge_by_query_order(PlannerInfo *root, RelOptInfo *rel)
{
	EquivalenceClass *ec = linitial_node(PathKey, root->sort_pathkeys)->pk_eclass;

	foreach_ptr(RestrictInfo, rinfo, rel->joininfo)
	{
		if (rinfo->mergeopfamilies == NIL)
			continue;
		update_mergeclause_eclasses(root, rinfo);
		if (rinfo->left_ec == ec || rinfo->right_ec == ec)
			return true;
	}
	return eclass_useful_for_merging(root, ec, rel);
}

/* Returns a member of HTABLE_BATCHES_SORT_KEYS, or NIL if the pathkey is not a column that the scan returns. */
static List *
describe_sort_key(RelOptInfo *rel, PathKey *pathkey)
{
	int			strategy = compat_pathkey_is_ascending(pathkey) ? BTLessStrategyNumber : BTGreaterStrategyNumber;

	foreach_ptr(const EquivalenceMember, member, compat_eclass_members(pathkey->pk_eclass, rel))
	{
		const Var  *var = (Var *) htable_strip_relabels((Node *) member->em_expr);
		Oid			type = member->em_datatype;

		if (IsA(var, Var) && var->varno == (int) rel->relid && var->varattno > 0 &&
			list_member(rel->reltarget->exprs, var))
			return list_make4_oid(var->varattno, get_opfamily_member(pathkey->pk_opfamily, type, type, strategy),
								  pathkey->pk_eclass->ec_collation, pathkey->pk_nulls_first);
	}
	return NIL;
}

List *
htable_index_sort_keys(PlannerInfo *root, RelOptInfo *rel)
{
	List	   *keys = NIL;
	List	   *key;

	while (list_length(keys) < list_length(root->sort_pathkeys) &&
		   (key = describe_sort_key(rel, list_nth(root->sort_pathkeys, list_length(keys)))) != NIL)
		keys = lappend(keys, key);
	return keys;
}

/* ---- the second sort ---- */

static Node *
call_on_bigints(Oid function, Node *a, Node *b)
{
	return (Node *) makeFuncExpr(function, INT8OID, list_make2(a, b), InvalidOid, InvalidOid, COERCE_EXPLICIT_CALL);
}

static Node *
make_bigint(int64 value)
{
	return (Node *) makeConst(INT8OID, -1, InvalidOid, sizeof(int64), Int64GetDatum(value), false, FLOAT8PASSBYVAL);
}

/* The query's own Limit node refuses negative values first. */
Node *
htable_wanted_rows_expression(const PlannerInfo *root)
{
	const Query *query = root->parse;
	CoalesceExpr *offset;
	Node	   *room;

	if (query->limitCount == NULL)
		return make_bigint((int64) Min(root->tuple_fraction, PG_INT32_MAX));
	if (query->limitOffset == NULL)
		return copyObject(query->limitCount);
	offset = makeNode(CoalesceExpr);
	offset->coalescetype = INT8OID;
	offset->args = list_make2(query->limitOffset, make_bigint(0));
	room = call_on_bigints(F_INT8MI, make_bigint(PG_INT64_MAX), (Node *) offset);
	return copyObject(call_on_bigints(F_INT8PL, call_on_bigints(F_INT8SMALLER, query->limitCount, room),
									  (Node *) offset));
}

static bool
has_offered_index_order(const PlannerInfo *root)
{
	for (int i = 1; i < root->simple_rel_array_size; i++)
	{
		const RelOptInfo *rel = root->simple_rel_array[i];

		if (rel == NULL || rel->fdw_private == NULL || rel->fdwroutine == NULL)
			continue;
		if (htable_is_ours(rel->fdwroutine) && ((HtableRelInfo *) rel->fdw_private)->offers_index_order)
			return true;
	}
	return false;
}

/* Does the path get its order from a sort, or from row keys? */
static bool
has_exact_order(const Path *path)
{
	if (IsA(path, ProjectionPath))
		return has_exact_order(((const ProjectionPath *) path)->subpath);
	if (IsA(path, ForeignPath) && htable_is_ours(path->parent->fdwroutine))
		return !htable_path_has_index_order((const ForeignPath *) path);
	return IsA(path, SortPath) || IsA(path, GatherMergePath);
}

void
htable_sort_first_rows_again(PlannerInfo *root, RelOptInfo *input, RelOptInfo *ordered)
{
	ListCell   *lc;

	/* A locking clause may skip rows.  It gets an index's order only with the option "mvcc", where that is exact. */
	if (root->parse->limitCount == NULL || root->rowMarks != NIL || !has_offered_index_order(root))
		return;
	foreach(lc, ordered->pathlist)
	{
		Path	   *path = lfirst(lc);
		PathTarget *target = path->pathtarget;

		if (has_exact_order(path))
			continue;
		/* Volatile and expensive columns are computed above the sort, and thus only for the rows that are fetched. */
		path = apply_projection_to_path(root, ordered, path, input->reltarget);
		path = (Path *) create_limit_path(root, ordered, path, NULL, htable_wanted_rows_expression(root),
										  LIMIT_OPTION_COUNT, 0,
										  (int64) Min(htable_expected_limit(root), PG_INT32_MAX));
		path = (Path *) create_sort_path(root, ordered, path, root->sort_pathkeys, -1);
		lfirst(lc) = apply_projection_to_path(root, ordered, path, target);
	}
}
