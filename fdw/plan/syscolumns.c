/*
 * syscolumns.c
 *		System columns: rows of HBase have a tableoid, and no other.
 *
 * PostgreSQL gives all rows without a ctid the same one, by which a condition
 * finds all of them or none, and fails on the others when a row has come: for
 * RETURNING that is after it was written.  So they are refused while the
 * statement is planned.  Only a ctid that a query shows, and does nothing else
 * with, is let pass: there are programs that ask for it with every table.
 */
#include "plan.h"

#include "access/sysattr.h"
#include "catalog/heap.h"
#include "nodes/nodeFuncs.h"
#include "optimizer/optimizer.h"
#include "optimizer/pathnode.h"
#include "optimizer/prep.h"
#include "parser/parsetree.h"

#define PLACE	(SelfItemPointerAttributeNumber - FirstLowInvalidHeapAttributeNumber)

void
htable_syscolumns_refuse(Bitmapset *offsets, const HtableMapping *mapping)
{
	for (int attno = -1; attno > FirstLowInvalidHeapAttributeNumber; attno--)
	{
		if (attno != TableOidAttributeNumber &&
			bms_is_member(attno - FirstLowInvalidHeapAttributeNumber, offsets))
			ereport(ERROR,
					(errcode(ERRCODE_FEATURE_NOT_SUPPORTED),
					 errmsg("rows of foreign table \"%s\" have no %s", mapping->relname,
							NameStr(SystemAttributeDefinition(attno)->attname)),
					 attno == SelfItemPointerAttributeNumber ? errhint("Use the row key.") : 0));
	}
}

Index
htable_named_relation(PlannerInfo *root, Index rti)
{
	while (root->append_rel_array != NULL && root->append_rel_array[rti] != NULL &&
		   planner_rt_fetch(root->append_rel_array[rti]->parent_relid, root)->rtekind == RTE_RELATION)
		rti = root->append_rel_array[rti]->parent_relid;
	return rti;
}

/*
 * Does core itself want places of rows?  For rows that are changed or locked, and for
 * partitions of a table that is read beside them and has local ones, too.
 */
static bool
core_wants_places(PlannerInfo *root, Index rti, Index named)
{
	PlanRowMark *mark = get_plan_rowmark(root->rowMarks, named);

	return bms_is_member(rti, root->all_result_relids) ||
		(mark != NULL && (mark->allMarkTypes & ~(1 << ROW_MARK_COPY)) != 0);
}

static bool
is_place(Node *expr, Index rti)
{
	while (IsA(expr, CoerceViaIO) || IsA(expr, RelabelType))
		expr = IsA(expr, CoerceViaIO) ? (Node *) ((CoerceViaIO *) expr)->arg
			: (Node *) ((RelabelType *) expr)->arg;
	return IsA(expr, Var) && ((Var *) expr)->varno == (int) rti &&
		((Var *) expr)->varattno == SelfItemPointerAttributeNumber;
}

/* Are places shown by the query as they are, and used for nothing else? */
static bool
only_shows_places(PlannerInfo *root, Index named)
{
	RelOptInfo *rel = find_base_rel(root, named);
	ListCell   *lc;

	/* needed by the query's target list, number 0, alone */
	if (root->query_level != 1 || root->parse->commandType != CMD_SELECT ||
		rel->rtekind != RTE_RELATION ||
		!bms_equal(rel->attr_needed[SelfItemPointerAttributeNumber - rel->min_attr],
				   bms_make_singleton(0)))
		return false;
	foreach(lc, root->processed_tlist)
	{
		TargetEntry *tle = lfirst_node(TargetEntry, lc);
		Bitmapset  *offsets = NULL;

		pull_varattnos((Node *) tle->expr, named, &offsets);
		if (bms_is_member(PLACE, offsets) &&
			(tle->ressortgroupref != 0 || !is_place((Node *) tle->expr, named)))
			return false;
	}
	return true;
}

void
htable_syscolumns_check(PlannerInfo *root, RelOptInfo *rel, const HtableMapping *mapping)
{
	Index		named = htable_named_relation(root, rel->relid);
	Bitmapset  *tested = NULL;
	Bitmapset  *wanted = NULL;
	ListCell   *lc;

	foreach(lc, rel->baserestrictinfo)
		pull_varattnos((Node *) lfirst_node(RestrictInfo, lc)->clause, rel->relid, &tested);
	htable_syscolumns_refuse(tested, mapping);
	pull_varattnos((Node *) rel->reltarget->exprs, rel->relid, &wanted);
	if (bms_is_member(PLACE, wanted) &&
		(core_wants_places(root, rel->relid, named) || only_shows_places(root, named)))
		wanted = bms_del_member(wanted, PLACE);
	htable_syscolumns_refuse(wanted, mapping);
	/* what the statement's own words say of rows that it changes or locks, in RETURNING too */
	if (core_wants_places(root, rel->relid, named) && !only_shows_places(root, named))
		htable_syscolumns_refuse(htable_target_words(root, named), mapping);
}
