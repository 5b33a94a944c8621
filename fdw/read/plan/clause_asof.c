/*
 * clause_asof.c
 *		Conditions on a column ':as_of', which say as of which moment a table is read.
 *
 * It is a parameter of the whole scan.  So it can be said once, by an equality at
 * the top of WHERE, and of nothing that a join or the row itself decides;
 * everything else would give other rows than it says, and is refused here.
 */
#include "clause_common.h"

#include "catalog/pg_type.h"
#include "nodes/nodeFuncs.h"
#include "optimizer/optimizer.h"
#include "optimizer/restrictinfo.h"

static void
refuse_use(const HtableMapping *mapping)
{
	ereport(ERROR,
			(errcode(ERRCODE_FEATURE_NOT_SUPPORTED),
			 errmsg("column \"%s\" of foreign table \"%s\" can be in one condition only, \"%s = expression\"",
					mapping->as_of->name, mapping->relname, mapping->as_of->name),
			 errdetail("It gives the point in time at which the table is read. The expression must be stable and free "
					   "of columns, and the condition must hold for the whole scan.")));
}

static bool
refers(const HtableMapping *mapping, Index relid, Node *node)
{
	Bitmapset  *attnos = NULL;

	pull_varattnos(node, relid, &attnos);
	return bms_is_member(mapping->as_of->attnum - FirstLowInvalidHeapAttributeNumber, attnos);
}

/* Can a value of this type be the moment? */
static bool
type_fits(const HtableColumn *as_of, Oid type)
{
	if (as_of->typid == INT8OID)
		return type == INT8OID || type == INT4OID || type == INT2OID;
	return type == TIMESTAMPTZOID || type == TIMESTAMPOID || type == DATEOID;
}

/* Is the clause "as_of = expression"?  Then *right is the expression. */
static bool
match_clause(HtableClauseContext *cx, Node *clause, Node **right)
{
	const HtableColumn *as_of = cx->mapping->as_of;
	OpExpr	   *op = (OpExpr *) clause;
	HtableCompare compare;
	bool		by_bytes;
	Node	   *left;

	if (!IsA(clause, OpExpr) || list_length(op->args) != 2)
		return false;
	left = linitial(op->args);
	*right = lsecond(op->args);
	if (htable_operand_match(cx, left).column != as_of)
	{
		left = lsecond(op->args);
		*right = linitial(op->args);
	}
	return IsA(left, Var) && htable_operand_match(cx, left).column == as_of &&
		htable_operand_compare(op->opno, as_of->typid, &by_bytes, &compare) &&
		compare == HTABLE_EQ && type_fits(as_of, exprType(*right)) &&
		bms_is_empty(pull_varnos(cx->root, *right)) && !contain_volatile_functions(*right);
}

/* The condition on the moment, if the clause is one; else it is about something else. */
bool
htable_asof_clause(HtableClauseContext *cx, Node *clause, HtableClause *found)
{
	Node	   *right;

	if (cx->mapping->as_of == NULL || !match_clause(cx, clause, &right))
		return false;
	*found = htable_clause_pushed(HTABLE_CLAUSE_EXACT, HTABLE_TARGET_AS_OF,
								  htable_clause_cond(HTABLE_COND_COMPARE,
													 list_make2(makeInteger(HTABLE_EQ),
																htable_operand_place(cx, (Expr *) right))));
	return true;
}

/* The column's number in the table that the query names, of which rel may be a part. */
static AttrNumber
attno_above(PlannerInfo *root, Index *relid, AttrNumber attno)
{
	while (root->append_rel_array != NULL && root->append_rel_array[*relid] != NULL)
	{
		AppendRelInfo *info = root->append_rel_array[*relid];
		AttrNumber	above = 0;
		ListCell   *lc;

		foreach(lc, info->translated_vars)
		{
			Var		   *var = lfirst(lc);

			if (var != NULL && IsA(var, Var) && var->varattno == attno)
				above = foreach_current_index(lc) + 1;
		}
		*relid = info->parent_relid;
		attno = above;
	}
	return attno;
}

/* Is the column made equal to that of another table? */
static bool
is_joined(PlannerInfo *root, RelOptInfo *rel, const HtableMapping *mapping)
{
	Index		relid = rel->relid;
	AttrNumber	attno = attno_above(root, &relid, mapping->as_of->attnum);
	ListCell   *lc;

	foreach(lc, root->eq_classes)
	{
		EquivalenceClass *ec = lfirst(lc);
		ListCell   *lm;

		/* A class without equalities only sorts or groups, although it has a member for each partition. */
		if (ec->ec_has_const || ec->ec_sources == NIL || list_length(ec->ec_members) < 2)
			continue;
		foreach(lm, ec->ec_members)
		{
			Var		   *var = (Var *) ((EquivalenceMember *) lfirst(lm))->em_expr;

			if (IsA(var, Var) && var->varno == (int) relid && var->varattno == attno)
				return true;
		}
	}
	return false;
}

/*
 * Refuses every use of the column in a condition but one "as_of = expression".
 * That one leaves no row out, so its selectivity is 1.
 */
void
htable_asof_check(PlannerInfo *root, RelOptInfo *rel, HtableMapping *mapping)
{
	HtableClauseContext cx = {root, rel, mapping, NIL};
	bool		said = false;
	ListCell   *lc;

	if (mapping->as_of == NULL)
		return;
	foreach(lc, rel->baserestrictinfo)
	{
		RestrictInfo *rinfo = lfirst_node(RestrictInfo, lc);
		Node	   *right;

		if (!refers(mapping, rel->relid, (Node *) rinfo->clause))
			continue;
		if (said || !match_clause(&cx, (Node *) rinfo->clause, &right) ||
			!restriction_is_securely_promotable(rinfo, rel))
			refuse_use(mapping);
		said = true;
		rinfo->norm_selec = 1.0;
		rinfo->outer_selec = 1.0;
	}
	foreach(lc, rel->joininfo)
	{
		if (refers(mapping, rel->relid, (Node *) lfirst_node(RestrictInfo, lc)->clause))
			refuse_use(mapping);
	}
	if (is_joined(root, rel, mapping))
		refuse_use(mapping);
}
