/*
 * local_index.c
 *		Lets a join with a foreign table use a local index that has another collation than the join.
 *
 * A row key with COLLATE "C" gives its collation to every comparison, and PostgreSQL uses an index only for the
 * index's own.  But equality is the same in all deterministic collations.  So the planner is shown copies of the
 * indexes that have the join's collation.  In the resulting paths the equalities get the index's collation back, and
 * other conditions on those columns become filters.
 *
 * The statement does not change, so it keeps all its other paths, its equivalence classes and its merge joins.
 */
#include "join.h"

#include "catalog/pg_am.h"
#include "catalog/pg_inherits.h"
#include "catalog/pg_operator.h"
#include "optimizer/pathnode.h"
#include "optimizer/paths.h"
#include "optimizer/restrictinfo.h"
#include "utils/lsyscache.h"

/* A search for another collation in which a column of an index is compared. */
typedef struct CollationSearch
{
	IndexOptInfo *index;
	int			column;
	Oid			found;
} CollationSearch;

/* The query level that statement_has_htable has last examined, since each of its partitions asks again. */
static const PlannerInfo *examined_root = NULL;

/* ---- the statement ---- */

static bool
query_has_htable(const Query *query, bool is_exact)
{
	if (query == NULL)
		return false;
	foreach_ptr(const RangeTblEntry, entry, query->rtable)
	{
		List	   *relids;

		if (entry->rtekind == RTE_SUBQUERY && query_has_htable(entry->subquery, is_exact))
			return true;
		if (entry->rtekind != RTE_RELATION || (entry->relkind != RELKIND_FOREIGN_TABLE && !entry->inh))
			continue;
		if (!is_exact)
			return true;
		relids = entry->inh ? find_all_inheritors(entry->relid, NoLock, NULL) : list_make1_oid(entry->relid);
		foreach_oid(relid, relids)
		{
			if (htable_has_relation(relid))
				return true;
		}
	}
	return false;
}

static void
forget_examined_root(void *arg)
{
	examined_root = NULL;
}

/*
 * Does this query level, an outer one or a subplan name a foreign table of htable_fdw, or a parent of one?  Without
 * `is_exact` no catalog is read, and any foreign table or parent counts.
 */
static bool
statement_has_htable(const PlannerInfo *root, bool is_exact)
{
	static bool found;

	Assert(root != NULL);
	if (root == examined_root)
		return found;
	examined_root = NULL;
	found = false;
	for (const PlannerInfo *level = root; level != NULL && !found; level = level->parent_root)
		found = query_has_htable(level->parse, is_exact);
	foreach_node(PlannerInfo, subroot, root->glob->subroots)
		found = found || query_has_htable(subroot->parse, is_exact);
	if (found && !is_exact)
		return true;
	htable_at_reset(root->planner_cxt, forget_examined_root, NULL);
	examined_root = root;
	return found;
}

/* ---- the copies of indexes ---- */

static bool
is_equality_of_strings(Oid opno)
{
	return opno == TextEqualOperator || opno == BpcharEqualOperator;
}

/* If the clause is "=" or "= ANY" of strings, returns the address of its collation, and sets *args. */
static Oid *
collation_of_equality(Expr *clause, List **args)
{
	OpExpr	   *op = (OpExpr *) clause;
	ScalarArrayOpExpr *any = (ScalarArrayOpExpr *) clause;

	if (IsA(clause, OpExpr) && is_equality_of_strings(op->opno))
	{
		*args = op->args;
		return &op->inputcollid;
	}
	if (IsA(clause, ScalarArrayOpExpr) && is_equality_of_strings(any->opno))
	{
		*args = any->args;
		return &any->inputcollid;
	}
	return NULL;
}

static void
examine_operand(CollationSearch *search, Node *operand, Oid collation)
{
	Oid			own = search->index->indexcollations[search->column];

	if (collation == own || !OidIsValid(collation) || !match_index_to_operand(operand, search->column, search->index))
		return;
	if (get_collation_isdeterministic(collation) && get_collation_isdeterministic(own))
		search->found = collation;
}

static bool
examine_member(PlannerInfo *root, RelOptInfo *rel, EquivalenceClass *ec, EquivalenceMember *member, void *search)
{
	examine_operand(search, (Node *) member->em_expr, ec->ec_collation);
	return false;
}

static void
examine_clauses(CollationSearch *search, const List *clauses)
{
	foreach_ptr(Expr, expr, clauses)
	{
		Expr	   *clause = IsA(expr, RestrictInfo) ? ((RestrictInfo *) expr)->clause : expr;
		List	   *args = NIL;
		const Oid  *collation = collation_of_equality(clause, &args);

		if (IsA(clause, BoolExpr))
			examine_clauses(search, ((BoolExpr *) clause)->args);
		if (collation == NULL)
			continue;
		foreach_ptr(Node, operand, args)
			examine_operand(search, operand, *collation);
	}
}

/* Returns a copy of the index with the collations in which its columns are compared, or the index if it has these. */
static IndexOptInfo *
index_with_compared_collations(PlannerInfo *root, IndexOptInfo *index)
{
	IndexOptInfo *copy = index;
	Size		size = sizeof(Oid) * index->nkeycolumns;

	if (index->relam != BTREE_AM_OID && index->relam != HASH_AM_OID)
		return index;
	for (int i = 0; i < index->nkeycolumns; i++)
	{
		CollationSearch search = {index, i};

		if (!OidIsValid(index->indexcollations[i]))
			continue;
		/* Restrictions come from a join's constant, or from the outer row of a subquery. */
		examine_clauses(&search, index->rel->baserestrictinfo);
		examine_clauses(&search, index->rel->joininfo);
		if (index->rel->has_eclass_joins)
			(void) generate_implied_equalities_for_column(root, index->rel, examine_member, &search, NULL);
		if (!OidIsValid(search.found))
			continue;
		if (copy == index)
		{
			copy = memcpy(makeNode(IndexOptInfo), index, sizeof(IndexOptInfo));
			copy->indexcollations = memcpy(palloc(size), index->indexcollations, size);
		}
		copy->indexcollations[i] = search.found;
	}
	return copy;
}

/* ---- their paths ---- */

/* Returns a copy of an equality in another collation, or NULL for any other condition. */
static IndexClause *
equality_in_collation(PlannerInfo *root, const IndexClause *clause, Oid collation)
{
	Expr	   *qual = copyObject(linitial_node(RestrictInfo, clause->indexquals)->clause);
	Oid		   *field = collation_of_equality(qual, &(List *) {NIL});
	IndexClause *copy;

	if (field == NULL || clause->lossy || list_length(clause->indexquals) != 1)
		return NULL;
	*field = collation;
	copy = memcpy(makeNode(IndexClause), clause, sizeof(IndexClause));
	copy->indexquals = list_make1(make_simple_restrictinfo(root, qual));
	return copy;
}

/* Turns the path of an index's copy into one of the index.  Returns false if the copy has given it no equality. */
static bool
adapt_index_path(PlannerInfo *root, IndexPath *path, IndexOptInfo *index)
{
	Bitmapset  *unordered = NULL;
	Bitmapset  *has_equality = NULL;
	Bitmapset  *has_filter = NULL;
	List	   *kept = NIL;

	for (int i = 0; i < index->nkeycolumns; i++)
	{
		if (path->indexinfo->indexcollations[i] != index->indexcollations[i])
			unordered = bms_add_member(unordered, i);
	}
	foreach_ptr(IndexClause, original, path->indexclauses)
	{
		IndexClause *clause = original;
		Oid			own = index->indexcollations[clause->indexcol];
		bool		differs = path->indexinfo->indexcollations[clause->indexcol] != own;

		/* A comparison of rows may go on into a column with another collation. */
		foreach_int(indexcol, clause->indexcols)
			differs |= bms_is_member(indexcol, unordered);
		if (differs && (clause = equality_in_collation(root, clause, own)) == NULL)
		{
			has_filter = bms_add_member(has_filter, original->indexcol);
			continue;
		}
		kept = lappend(kept, clause);
		if (differs)
			has_equality = bms_add_member(has_equality, clause->indexcol);
		/* A single value is in order in every collation. */
		if (IsA(linitial_node(RestrictInfo, clause->indexquals)->clause, OpExpr))
			unordered = bms_del_member(unordered, clause->indexcol);
	}
	/* The path's cost holds only if each new filter is on a column that an equality fixes. */
	if (has_equality == NULL || !bms_is_subset(has_filter, has_equality))
		return false;
	path->indexinfo = index;
	path->indexclauses = kept;
	if (!bms_is_empty(unordered))
		path->path.pathkeys = NIL;
	return true;
}

/* Adapts all index scans in a path.  Paths share their scans, so some have been adapted already. */
static bool
adapt_path(PlannerInfo *root, Path *path, const List *copies)
{
	List	   *children;

	if (IsA(path, BitmapHeapPath))
		return adapt_path(root, ((BitmapHeapPath *) path)->bitmapqual, copies);
	if (IsA(path, IndexPath))
	{
		foreach_ptr(IndexOptInfo, index, path->parent->indexlist)
		{
			const IndexOptInfo *copy = list_nth(copies, foreach_current_index(index));

			if (((IndexPath *) path)->indexinfo == copy && copy != index)
				return adapt_index_path(root, (IndexPath *) path, index);
		}
		return true;
	}
	if (IsA(path, BitmapAndPath))
		children = ((BitmapAndPath *) path)->bitmapquals;
	else
		children = castNode(BitmapOrPath, path)->bitmapquals;
	foreach_ptr(Path, child, children)
	{
		if (!adapt_path(root, child, copies))
			return false;
	}
	return true;
}

/* Returns the paths that a relation would have with other indexes, except for the parallel ones. */
static List *
paths_of_indexes(PlannerInfo *root, RelOptInfo *rel, List *indexes)
{
	RelOptInfo	saved = *rel;
	List	   *paths;

	rel->indexlist = indexes;
	rel->pathlist = rel->partial_pathlist = NIL;
	create_index_paths(root, rel);
	paths = rel->pathlist;
	rel->indexlist = saved.indexlist;
	rel->pathlist = saved.pathlist;
	rel->partial_pathlist = saved.partial_pathlist;
	return paths;
}

void
htable_add_local_index_paths(PlannerInfo *root, RelOptInfo *rel, const RangeTblEntry *table)
{
	List	   *copies = NIL;
	bool		is_only_relation = root->simple_rel_array_size <= 2 && root->parent_root == NULL &&
		root->glob->subroots == NIL;

	if (!htable_enable_local_index || table->inh || table->tablesample != NULL)
		return;
	if (is_only_relation || !statement_has_htable(root, false))
		return;
	foreach_ptr(IndexOptInfo, index, rel->indexlist)
	{
		IndexOptInfo *copy = index_with_compared_collations(root, index);

		if (copy == index)
			continue;
		if (copies == NIL)
			copies = list_copy(rel->indexlist);
		lfirst(list_nth_cell(copies, foreach_current_index(index))) = copy;
	}
	/* WHERE CURRENT OF needs its TID scan. */
	if (copies == NIL || IS_DUMMY_REL(rel) || IsA(linitial(rel->pathlist), TidPath) ||
		!statement_has_htable(root, true))
		return;
	foreach_ptr(Path, path, paths_of_indexes(root, rel, copies))
	{
		if (adapt_path(root, path, copies))
			add_path(rel, path);
	}
}
