/*
 * index_plan.c
 *		Chooses the secondary index for a set of clauses, and describes it in the plan.
 *
 * The clauses are classified a second time, against the index's key.  All of them are still applied when the table is
 * read, so the index may return any superset of the matching entries.
 */
#include "plan.h"
#include "fdw/statistics/constraints.h"
#include "fdw/source/index.h"

#include "miscadmin.h"
#include "nodes/makefuncs.h"
#include "optimizer/optimizer.h"
#include "optimizer/restrictinfo.h"
#include "utils/selfuncs.h"

/*
 * Maximum rows assumed per value of an indexed column before ANALYZE.  PostgreSQL assumes 200 distinct values, but
 * indexed columns tend to be selective.  If the guess is wrong, work_mem limits the loss.
 */
#define DEFAULT_ROWS_PER_INDEX_VALUE	20.0

static bool
clause_narrows_key_ranges(const HtableClause *clause)
{
	return clause->state != HTABLE_CLAUSE_LOCAL && clause->target == HTABLE_TARGET_KEY &&
		htable_pushdown_parts(list_make1(clause->cond)) != NULL;
}

static bool
clauses_reject_null_in_column(const RelOptInfo *rel, const HtableColumn *column, List *rinfos)
{
	Var		   *var = makeVar(rel->relid, column->attnum, column->typid, column->typmod, column->collation, 0);
	Expr	   *test = htable_make_null_test(var, IS_NOT_NULL);

	return predicate_implied_by(list_make1(test), extract_actual_clauses(rinfos, false), false);
}

/*
 * Returns whether the index may lack matching rows that have a NULL.  Applications omit index entries for NULLs.
 * Phoenix does not, but an invalid or expired cell reads as NULL only in the table.
 */
static bool
index_may_miss_rows_with_nulls(const RelOptInfo *rel, const HtableIndexUse *use)
{
	const HtableMapping *table = ((HtableRelInfo *) rel->fdw_private)->mapping;
	const HtableMapping *entries = use->index->entries;
	Bitmapset  *used = htable_pushdown_parts(use->conds);

	for (int i = 0; i < table->natts; i++)
	{
		const HtableColumn *column = table->columns[i];
		bool		is_at_risk;

		if (entries->columns[i] == NULL)
			continue;
		if (column->kind == HTABLE_COLUMN_KEY)
			is_at_risk = table->keys[column->part].nullable && OidIsValid(use->index->relid) &&
				!entries->keys[entries->columns[i]->part].nullable;
		else if (OidIsValid(use->index->relid))
			is_at_risk = !column->not_null || column->on_bad == HTABLE_ON_BAD_NULL;
		else
			is_at_risk = bms_is_member(entries->columns[i]->part, used) &&
				(column->on_bad == HTABLE_ON_BAD_NULL || column->may_be_dead);
		if (is_at_risk && !clauses_reject_null_in_column(rel, column, use->classified->rinfos))
			return true;
	}
	return false;
}

static double
estimate_matching_index_entries(PlannerInfo *root, RelOptInfo *rel, List *rinfos)
{
	double		part = htable_selectivity_of_core(root, rel, rinfos);
	bool		has_list = false;
	ListCell   *lc;

	foreach(lc, rinfos)
		has_list = has_list || IsA(lfirst_node(RestrictInfo, lc)->clause, ScalarArrayOpExpr);
	/* Do not cap the estimate for an open range, a boolean or IS NOT NULL, which are not selective. */
	if (((HtableRelInfo *) rel->fdw_private)->analyzed || (part >= DEFAULT_INEQ_SEL && !has_list))
		return clamp_row_est(part * rel->tuples);
	return clamp_row_est(part * Min(rel->tuples, DEFAULT_ROWS_PER_INDEX_VALUE * DEFAULT_NUM_DISTINCT));
}

HtableIndexUse *
htable_index_use(PlannerInfo *root, RelOptInfo *rel, const HtableIndex *index, List *rinfos, List *wanted)
{
	HtableIndexUse *use = palloc0(sizeof(HtableIndexUse));
	bool		uses_wanted_clause = false;

	use->index = index;
	use->classified = htable_clauses_for_index(root, rel, index->entries, rinfos);
	for (int i = 0; i < list_length(rinfos); i++)
	{
		if (!clause_narrows_key_ranges(&use->classified->clauses[i]))
			continue;
		use->rinfos = lappend(use->rinfos, list_nth(rinfos, i));
		use->conds = lappend(use->conds, use->classified->clauses[i].cond);
		uses_wanted_clause = uses_wanted_clause || list_member_ptr(wanted, list_nth(rinfos, i));
	}
	return uses_wanted_clause && !index_may_miss_rows_with_nulls(rel, use) ? use : NULL;
}

/*
 * Returns the clauses that the table's own key ranges do not fully evaluate, and which an index could serve.  Returns
 * NIL if the ranges are single keys, or if the scan has an as_of condition.
 */
static List *
clauses_an_index_could_serve(const HtableClauses *classified)
{
	List	   *left = NIL;

	for (int i = 0; i < list_length(classified->rinfos) && classified->keys == 0; i++)
	{
		const HtableClause *clause = &classified->clauses[i];

		if (clause->target == HTABLE_TARGET_AS_OF)
			return NIL;
		if (clause->state != HTABLE_CLAUSE_EXACT || clause->target != HTABLE_TARGET_KEY)
			left = lappend(left, list_nth(classified->rinfos, i));
	}
	return left;
}

HtableIndexUse *
htable_index_choose(PlannerInfo *root, RelOptInfo *rel, List *join_clauses)
{
	const HtableRelInfo *info = rel->fdw_private;
	HtableIndexUse *best = NULL;
	List	   *rinfos;
	List	   *wanted;
	ListCell   *lc;

	if (info->indexes == NIL)
		return NULL;
	rinfos = list_concat_copy(join_clauses, rel->baserestrictinfo);
	wanted = clauses_an_index_could_serve(htable_clauses_classify(root, rel, rinfos));
	if (join_clauses != NIL)
		wanted = list_difference_ptr(wanted, rel->baserestrictinfo);
	foreach(lc, info->indexes)
	{
		HtableIndexUse *use = htable_index_use(root, rel, lfirst(lc), rinfos, wanted);

		if (use == NULL)
			continue;
		use->entries = estimate_matching_index_entries(root, rel, use->rinfos);
		if (use->entries * HTABLE_INDEX_KEY_OVERHEAD_BYTES <= work_mem * 1024.0 &&
			(best == NULL || use->entries < best->entries))
			best = use;
	}
	return best;
}

void
htable_index_plan_begin(PlannerInfo *root, RelOptInfo *rel)
{
	HtableRelInfo *info = rel->fdw_private;
	const HtableIndexUse *use;

	if (!htable_enable_index || info->by_keys ||
		(clauses_an_index_could_serve(&info->restrictions) == NIL && rel->joininfo == NIL && !rel->has_eclass_joins))
		return;
	info->indexes = htable_indexes_find(info->mapping, OidIsValid(rel->userid) ? rel->userid : GetUserId(),
										&root->glob->relationOids);
	if (info->indexes != NIL && htable_asof_declared(info->mapping).given)
		info->indexes = NIL;
	/* Lower the row estimate to the index's; with more rows, a plain scan would seem to satisfy a LIMIT at once. */
	if (!info->analyzed && (use = htable_index_choose(root, rel, NIL)) != NULL)
		rel->rows = Min(rel->rows, use->entries);
}

static bool
clauses_fix_all_indexed_cells(const HtableIndexUse *use, const HtableMapping *table)
{
	const HtableMapping *entries = use->index->entries;

	for (int i = 0; i < entries->nkeys; i++)
	{
		AttrNumber	attnum = entries->keys[i].column->attnum;

		if (!use->classified->single[i] && (attnum == 0 || table->columns[attnum - 1]->kind != HTABLE_COLUMN_KEY))
			return false;
	}
	return true;
}

List *
htable_index_plan(const HtableIndexUse *use, const HtableMapping *table, List **exprs)
{
	const HtableIndex *index = use->index;
	List	   *identity = list_make3_int((int) index->relid, (int) (index->fingerprint >> 32),
										  (int) index->fingerprint);
	/* The list's members are in the order of the enum HtableIndexPlanItem. */
	List	   *planned = list_make5(makeString(pstrdup(index->name)), identity, index->layout, use->conds,
									 makeInteger(list_length(*exprs)));

	*exprs = list_concat(*exprs, use->classified->exprs);
	return lappend(planned, makeBoolean(clauses_fix_all_indexed_cells(use, table)));
}
