/*
 * syscolumns.c
 * Rejects system columns other than tableoid, which HBase rows do not have.
 *
 * PostgreSQL gives all rows without a ctid the same one, so a condition on it matches all rows or none.  For the other
 * system columns it fails only when a row arrives, which for RETURNING is after the row was written.  So they are
 * rejected during planning.  A ctid that a query merely outputs is allowed, because some programs select it from every
 * table.
 */
#include "plan.h"

#include "access/sysattr.h"
#include "catalog/heap.h"
#include "nodes/nodeFuncs.h"
#include "optimizer/optimizer.h"
#include "optimizer/pathnode.h"
#include "optimizer/prep.h"
#include "parser/parsetree.h"
#include "tcop/tcopprot.h"

#define CTID_VARATTNO_BIT	(SelfItemPointerAttributeNumber - FirstLowInvalidHeapAttributeNumber)

void
htable_syscolumns_refuse(Bitmapset *offsets, const HtableMapping *mapping)
{
	const char *duckdb = "";

	/* DuckDB adds this predicate to each query of a table that has statistics. */
	if (debug_query_string != NULL && strstr(debug_query_string, "ctid BETWEEN") != NULL)
		duckdb = " In DuckDB, run SET pg_use_ctid_scan = false.";
	for (int attno = -1; attno > FirstLowInvalidHeapAttributeNumber; attno--)
	{
		if (attno != TableOidAttributeNumber &&
			bms_is_member(attno - FirstLowInvalidHeapAttributeNumber, offsets))
			ereport(ERROR,
					(errcode(ERRCODE_FEATURE_NOT_SUPPORTED),
					 errmsg("rows of foreign table \"%s\" have no %s", mapping->relname,
							NameStr(SystemAttributeDefinition(attno)->attname)),
					 attno == SelfItemPointerAttributeNumber ? errhint("Use the row key.%s", duckdb) : 0));
	}
}

Index
htable_top_parent_rti(PlannerInfo *root, Index rti)
{
	while (root->append_rel_array != NULL && root->append_rel_array[rti] != NULL &&
		   planner_rt_fetch(root->append_rel_array[rti]->parent_relid, root)->rtekind == RTE_RELATION)
		rti = root->append_rel_array[rti]->parent_relid;
	return rti;
}

/*
 * Returns whether PostgreSQL itself requests the relation's ctid: for rows that are changed or locked, and for
 * partitions of a table that is joined to such rows and also has local partitions.
 */
static bool
postgres_itself_requests_ctid(PlannerInfo *root, Index rti, Index named)
{
	PlanRowMark *mark = get_plan_rowmark(root->rowMarks, named);

	return bms_is_member(rti, root->all_result_relids) ||
		(mark != NULL && (mark->allMarkTypes & ~(1 << ROW_MARK_COPY)) != 0);
}

static bool
expr_is_ctid(Node *expr, Index rti)
{
	while (IsA(expr, CoerceViaIO) || IsA(expr, RelabelType))
	{
		if (IsA(expr, CoerceViaIO))
			expr = (Node *) ((CoerceViaIO *) expr)->arg;
		else
			expr = (Node *) ((RelabelType *) expr)->arg;
	}
	return IsA(expr, Var) && ((Var *) expr)->varno == (int) rti &&
		((Var *) expr)->varattno == SelfItemPointerAttributeNumber;
}

/* Returns whether the query only outputs the relation's ctid, possibly cast, and uses it for nothing else. */
static bool
query_only_outputs_ctid(PlannerInfo *root, Index named)
{
	RelOptInfo *rel = find_base_rel(root, named);

	/* attr_needed must have only "relation 0", which stands for the query's target list */
	if (root->query_level != 1 || root->parse->commandType != CMD_SELECT ||
		rel->rtekind != RTE_RELATION ||
		!bms_equal(rel->attr_needed[SelfItemPointerAttributeNumber - rel->min_attr],
				   bms_make_singleton(0)))
		return false;
	foreach_node(TargetEntry, tle, root->processed_tlist)
	{
		Bitmapset  *offsets = NULL;

		pull_varattnos((Node *) tle->expr, named, &offsets);
		if (bms_is_member(CTID_VARATTNO_BIT, offsets) &&
			(tle->ressortgroupref != 0 || !expr_is_ctid((Node *) tle->expr, named)))
			return false;
	}
	return true;
}

void
htable_syscolumns_check(PlannerInfo *root, RelOptInfo *rel, const HtableMapping *mapping)
{
	Index		named = htable_top_parent_rti(root, rel->relid);
	Bitmapset  *tested = NULL;
	Bitmapset  *wanted = NULL;

	foreach_node(RestrictInfo, rinfo, rel->baserestrictinfo)
		pull_varattnos((Node *) rinfo->clause, rel->relid, &tested);
	htable_syscolumns_refuse(tested, mapping);
	pull_varattnos((Node *) rel->reltarget->exprs, rel->relid, &wanted);
	if (bms_is_member(CTID_VARATTNO_BIT, wanted) &&
		(postgres_itself_requests_ctid(root, rel->relid, named) || query_only_outputs_ctid(root, named)))
		wanted = bms_del_member(wanted, CTID_VARATTNO_BIT);
	htable_syscolumns_refuse(wanted, mapping);
	/* check the statement's own references to rows that it changes or locks, including those in RETURNING */
	if (postgres_itself_requests_ctid(root, rel->relid, named) && !query_only_outputs_ctid(root, named))
		htable_syscolumns_refuse(htable_target_words(root, named), mapping);
}
