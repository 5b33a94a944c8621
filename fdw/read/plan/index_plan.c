/*
 * index_plan.c
 *		Chooses the secondary index for a set of clauses, and describes it in the plan.
 *
 * The clauses are classified a second time, against the index's key.  All of them are still applied when the table is
 * read, so the index may return any superset of the matching entries.
 *
 * For the same reason an OR can be served by a "union" of searches, one for each of its arms.
 */
#include "plan.h"
#include "fdw/read/statistics/constraints.h"
#include "fdw/read/source/index.h"

#include <math.h>

#include "miscadmin.h"
#include "nodes/makefuncs.h"
#include "optimizer/optimizer.h"
#include "optimizer/restrictinfo.h"
#include "utils/selfuncs.h"

/*
 * Maximum rows assumed per value of an indexed column before ANALYZE.  PostgreSQL assumes 200 distinct values, but
 * indexed columns tend to be selective.  If the guess is wrong, the scan limits the loss (index_stage.c).
 */
#define DEFAULT_ROWS_PER_INDEX_VALUE	10.0

/* Share of a table's rows beyond which scanning it is faster than fetching them by a list of their keys. */
#define MAX_SHARE_FETCHED_BY_KEY		0.2

/* A scan that is sure to find a match within this share of the rows is preferred to the further RPC of an index. */
#define MIN_SHARE_PASSED_OVER			0.5

/* No scan gives up an index for the table before it has read this many entries. */
#define MIN_ENTRIES_TO_GIVE_UP			500

/* The first slice of a table has this multiple of the rows that are expected to fill a page. */
#define SLICE_MARGIN					2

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
	Bitmapset  *used = bms_add_range(htable_pushdown_parts(use->conds), 0, use->order.sorted_parts - 1);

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

	foreach_node(RestrictInfo, rinfo, rinfos)
		has_list = has_list || IsA(rinfo->clause, ScalarArrayOpExpr);
	/* Do not cap the estimate for an open range, a boolean or IS NOT NULL, which are not selective. */
	if (((HtableRelInfo *) rel->fdw_private)->analyzed || (part >= DEFAULT_INEQ_SEL && !has_list))
		return clamp_row_est(part * rel->tuples);
	return clamp_row_est(part * Min(rel->tuples, DEFAULT_ROWS_PER_INDEX_VALUE * DEFAULT_NUM_DISTINCT));
}

/* Finds the clauses that narrow an index, and estimates its entries. */
static HtableIndexUse *
match_clauses_to_index(PlannerInfo *root, RelOptInfo *rel, const HtableIndex *index, List *rinfos)
{
	HtableIndexUse *use = palloc0(sizeof(HtableIndexUse));

	use->index = index;
	use->classified = htable_clauses_for_index(root, rel, index->entries, rinfos);
	for (int i = 0; i < list_length(rinfos); i++)
	{
		if (!clause_narrows_key_ranges(&use->classified->clauses[i]))
			continue;
		use->rinfos = lappend(use->rinfos, list_nth(rinfos, i));
		use->conds = lappend(use->conds, use->classified->clauses[i].cond);
	}
	use->entries = estimate_matching_index_entries(root, rel, use->rinfos);
	return use;
}

/* Does one of the clauses `wanted` narrow the index, and does it have the entries of all rows that they ask for? */
static bool
index_serves_clauses(const RelOptInfo *rel, const HtableIndexUse *use, List *wanted)
{
	return list_length(list_difference_ptr(use->rinfos, wanted)) < list_length(use->rinfos) &&
		!index_may_miss_rows_with_nulls(rel, use);
}

/*
 * Returns the clauses that the table's own key ranges do not fully evaluate, and which an index could serve.  Returns
 * NIL if the ranges are single keys, or if the scan has an as_of condition.
 */
static List *
clauses_an_index_could_serve(const HtableClauses *classified)
{
	List	   *left = NIL;

	if (classified->keys != 0)
		return NIL;
	for (int i = 0; i < list_length(classified->rinfos); i++)
	{
		const HtableClause *clause = &classified->clauses[i];

		if (clause->target == HTABLE_TARGET_AS_OF)
			return NIL;
		if (clause->state != HTABLE_CLAUSE_EXACT || clause->target != HTABLE_TARGET_KEY)
			left = lappend(left, list_nth(classified->rinfos, i));
	}
	return left;
}

bool
htable_index_fits_work_mem(double entries)
{
	return entries * HTABLE_INDEX_KEY_OVERHEAD_BYTES <= work_mem * 1024.0;
}

/* Are the operands of the index's conditions known, so that the estimate is of these values? */
static bool
has_known_operands(PlannerInfo *root, const HtableIndexUse *use)
{
	foreach_ptr(Node, operand, use->classified->exprs)
	{
		if (!IsA(estimate_expression_value(root, operand), Const))
			return false;
	}
	return true;
}

double
htable_index_passing_share(PlannerInfo *root, RelOptInfo *rel, const HtableIndexUse *use)
{
	return htable_selectivity_of_core(root, rel, list_difference_ptr(rel->baserestrictinfo, use->rinfos));
}

/* Returns the number of rows that the query's LIMIT takes from among those that the index lists. */
static double
entries_for_limit(PlannerInfo *root, RelOptInfo *rel, const HtableIndexUse *use)
{
	double		passing = htable_index_passing_share(root, rel, use);

	return htable_expected_limit(root) / Max(passing, 1 / Max(rel->tuples, 1));
}

/* ---- unions ---- */

/* Returns the search for an arm of an OR: by single row keys, or else by the narrowest own index.  May return NULL. */
static HtableIndexUse *
match_arm(PlannerInfo *root, RelOptInfo *rel, const HtableIndex *row_key, Node *arm, List *other_clauses)
{
	List	   *own = is_andclause(arm) ? ((BoolExpr *) arm)->args : list_make1(arm);
	const HtableRelInfo *info = rel->fdw_private;
	List	   *all = list_concat_copy(own, other_clauses);
	List	   *without_lists = list_copy(own);
	HtableIndexUse *best;

	/* A list of values is evaluated again for each arm, so it is added only where it can fix another column. */
	foreach_node(RestrictInfo, rinfo, other_clauses)
	{
		if (IsA(rinfo->clause, OpExpr))
			without_lists = lappend(without_lists, rinfo);
	}
	best = match_clauses_to_index(root, rel, row_key, info->mapping->nkeys > 1 ? all : without_lists);
	if (best->classified->keys > 0 && best->classified->computed == NIL)
	{
		best->entries = Min(best->entries, best->classified->keys);
		return best;
	}
	best = NULL;
	foreach_ptr(const HtableIndex, index, info->indexes)
	{
		HtableIndexUse *use;

		if (index->definition == NULL)
			continue;
		use = match_clauses_to_index(root, rel, index, index->nplain > 1 ? all : without_lists);
		if (index_serves_clauses(rel, use, own) && (best == NULL || use->entries < best->entries))
			best = use;
	}
	return best;
}

/* Returns the union for an OR among `rinfos`, or NULL if an arm has no search, or if one key serves all. */
static HtableIndexUse *
match_arms(PlannerInfo *root, RelOptInfo *rel, RestrictInfo *or_clause, List *rinfos)
{
	const HtableRelInfo *info = rel->fdw_private;
	HtableIndex *row_key = memcpy(palloc_object(HtableIndex), &(HtableIndex) {"",.entries = info->mapping},
								  sizeof(HtableIndex));
	List	   *other_clauses = list_delete_ptr(list_copy(rinfos), or_clause);
	HtableIndexUse *use = palloc0_object(HtableIndexUse);
	HtableClauses *classified = palloc0_object(HtableClauses);
	List	   *arms = NIL;

	foreach_ptr(Node, arm, ((BoolExpr *) or_clause->orclause)->args)
	{
		arms = lappend(arms, match_arm(root, rel, row_key, arm, other_clauses));
		if (llast(arms) == NULL)
			return NULL;
	}
	foreach_ptr(const HtableIndex, index, lappend(list_copy(info->indexes), row_key))
	{
		int			before = list_length(use->arms);

		foreach_ptr(HtableIndexUse, arm, arms)
		{
			if (arm->index != index)
				continue;
			use->arms = lappend(use->arms, arm);
			use->entries += arm->entries;
			classified->exprs = list_concat(classified->exprs, arm->classified->exprs);
		}
		use->more_indexes += before > 0 && list_length(use->arms) > before && index != row_key;
	}
	use->index = ((HtableIndexUse *) linitial(use->arms))->index;
	use->rinfos = list_make1(or_clause);
	classified->rinfos = rinfos;
	use->classified = classified;
	if (use->index == ((HtableIndexUse *) llast(use->arms))->index &&
		(use->index == row_key ||
		 index_serves_clauses(rel, match_clauses_to_index(root, rel, use->index, rinfos), use->rinfos)))
		return NULL;
	return use;
}

/* Returns the number of entries that cost as much as a search with its further RPCs. */
static double
effort_of_search(const HtableIndexUse *use)
{
	return use->entries + use->more_indexes * HTABLE_READ_COST_IN_ROWS;
}

/* Returns the cheapest union for one of the clauses `wanted`, or NULL. */
static HtableIndexUse *
choose_union(PlannerInfo *root, RelOptInfo *rel, List *wanted, List *rinfos)
{
	HtableIndexUse *best = NULL;

	if (!htable_enable_index_union || rel->lateral_relids != NULL)
		return NULL;
	foreach_ptr(RestrictInfo, rinfo, wanted)
	{
		HtableIndexUse *use;

		if (!restriction_is_or_clause(rinfo))
			continue;
		use = match_arms(root, rel, rinfo, rinfos);
		if (use != NULL && (best == NULL || effort_of_search(use) < effort_of_search(best)))
			best = use;
	}
	return best;
}

/*
 * Is the union's worst case bearable?  If its estimate is a guess and proves wrong, it reads some entries in vain
 * before it scans the table.  That must not more than double the cost of the scan.
 */
static bool
union_is_worth_its_risk(PlannerInfo *root, RelOptInfo *rel, const HtableIndexUse *use)
{
	const HtableRelInfo *info = rel->fdw_private;

	if (!htable_index_fits_work_mem(use->entries))
		return false;
	if (info->analyzed && has_known_operands(root, use))
		return true;
	if (info->mapping->options->full_scan != HTABLE_FULL_SCAN_ALLOW)
		return true;
	return htable_cost_rows_read(root, rel, &info->restrictions) >=
		MIN_ENTRIES_TO_GIVE_UP + (use->more_indexes + 1) * HTABLE_READ_COST_IN_ROWS;
}

/* ---- the choice ---- */

HtableIndexUse *
htable_index_choose(PlannerInfo *root, RelOptInfo *rel, List *join_clauses)
{
	const HtableRelInfo *info = rel->fdw_private;
	bool		in_batches = join_clauses == NIL && htable_wants_any_first_rows(root, rel);
	HtableIndexUse *best = NULL;
	HtableIndexUse *united;
	List	   *rinfos;
	List	   *wanted;
	double		entries_read;

	if (info->indexes == NIL)
		return NULL;
	rinfos = list_concat_copy(join_clauses, rel->baserestrictinfo);
	wanted = clauses_an_index_could_serve(htable_clauses_classify(root, rel, rinfos));
	if (join_clauses != NIL)
		wanted = list_difference_ptr(wanted, rel->baserestrictinfo);
	foreach_ptr(const HtableIndex, index, info->indexes)
	{
		HtableIndexUse *use = match_clauses_to_index(root, rel, index, rinfos);
		bool		is_usable = index_serves_clauses(rel, use, wanted) &&
			(in_batches || htable_index_fits_work_mem(use->entries));

		if (is_usable && (best == NULL || use->entries < best->entries))
			best = use;
	}
	if (join_clauses != NIL)
		return best;
	united = choose_union(root, rel, list_difference_ptr(wanted, best != NULL ? best->rinfos : NIL), rinfos);
	if (united == NULL || !union_is_worth_its_risk(root, rel, united))
		return best;
	if (best == NULL)
		return united;
	/* A union reads all its entries, but a single index only as many as a LIMIT needs. */
	entries_read = best->entries;
	if (in_batches)
		entries_read = Min(entries_read, entries_for_limit(root, rel, best));
	return effort_of_search(united) < entries_read ? united : best;
}

/* Does the query need only the first rows of the relation, in an order that the row key may not give by itself? */
static bool
wants_first_rows_in_order(PlannerInfo *root, RelOptInfo *rel)
{
	const HtableRelInfo *info = rel->fdw_private;

	if (!htable_enable_index_batches || root->sort_pathkeys == NIL || !htable_limit_follows_joins(root))
		return false;
	/* A locking clause may skip rows, so it needs the exact order that only the option "mvcc" gives. */
	if (root->rowMarks != NIL && !(info->mapping->has_mvcc && htable_is_all_of_query(root, rel)))
		return false;
	/* LIMIT NULL leaves no tuple fraction. */
	if (root->tuple_fraction <= 0 || rel->lateral_relids != NULL || !htable_order_is_usable(info->mapping))
		return false;
	if ((IS_OTHER_REL(rel) && info->has_changing_hash) || htable_may_merge_by_query_order(root, rel))
		return false;
	return clauses_an_index_could_serve(&info->restrictions) != NIL ||
		htable_order_find(root, rel, root->sort_pathkeys, info->restrictions.single, false).pathkeys == NIL;
}

HtableIndexUse *
htable_index_choose_for_order(PlannerInfo *root, RelOptInfo *rel)
{
	const HtableRelInfo *info = rel->fdw_private;
	HtableIndexUse *best = NULL;
	double		fewest = 0;

	if (!wants_first_rows_in_order(root, rel))
		return NULL;
	foreach_ptr(const HtableIndex, index, info->indexes)
	{
		HtableIndexUse *use = match_clauses_to_index(root, rel, index, rel->baserestrictinfo);
		const HtableMapping *key = use->index->entries;
		double		needed = clamp_row_est(Min(entries_for_limit(root, rel, use), use->entries));
		Bitmapset  *not_null = NULL;

		for (int i = 0; i < key->nkeys; i++)
		{
			AttrNumber	attnum = key->keys[i].column->attnum;

			if (attnum > 0 &&
				clauses_reject_null_in_column(rel, htable_mapping_column(info->mapping, attnum), rel->baserestrictinfo))
				not_null = bms_add_member(not_null, i);
		}
		use->order = htable_order_of_index(rel, key, root->sort_pathkeys, use->classified, not_null);
		/* With other quals or a join, the scan may pass over the whole index, and that is a full scan, too. */
		if (info->mapping->options->full_scan != HTABLE_FULL_SCAN_ALLOW && use->order.fixed_parts == 0 &&
			(list_length(use->rinfos) < list_length(rel->baserestrictinfo) || !htable_is_all_of_query(root, rel)))
			continue;
		if (use->order.sorted_parts == 0 || index_may_miss_rows_with_nulls(rel, use) ||
			(best != NULL && needed >= fewest))
			continue;
		best = use;
		fewest = needed;
	}
	if (best == NULL)
		return NULL;
	best->order.sort_keys = htable_index_sort_keys(root, rel);
	return best->order.sort_keys != NIL ? best : NULL;
}

void
htable_index_plan_begin(PlannerInfo *root, RelOptInfo *rel)
{
	HtableRelInfo *info = rel->fdw_private;
	bool		is_joined = rel->joininfo != NIL || rel->has_eclass_joins;
	const HtableIndexUse *use;

	if (!htable_enable_index || info->by_keys)
		return;
	if (clauses_an_index_could_serve(&info->restrictions) == NIL && !is_joined && !wants_first_rows_in_order(root, rel))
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

		if (!use->classified->single[i] &&
			(attnum == 0 || htable_mapping_column(table, attnum)->kind != HTABLE_COLUMN_KEY))
			return false;
	}
	return use->index->computed == NULL;
}

HtableIndexUse *
htable_index_rematch(PlannerInfo *root, RelOptInfo *rel, const HtableIndexUse *chosen, List *clauses)
{
	HtableIndexUse *use;

	if (chosen == NULL)
		return NULL;
	if (chosen->arms != NIL)
	{
		if (list_member_ptr(clauses, linitial(chosen->rinfos)))
			return match_arms(root, rel, linitial(chosen->rinfos), clauses);
		return choose_union(root, rel, clauses, clauses);
	}
	use = match_clauses_to_index(root, rel, chosen->index, clauses);
	use->order = chosen->order;
	return use;
}

/* Returns the items of HtableIndexPlanItem that each index of a scan has.  A union has those of its first arm. */
static List *
describe_index_in_plan(const HtableIndexUse *use, const HtableMapping *table, List **exprs)
{
	const HtableIndex *index = use->index;
	List	   *identity = list_make3_int((int) index->relid, (int) (index->fingerprint >> 32),
										  (int) index->fingerprint);
	List	   *arms = NIL;
	List	   *planned;

	for (int i = 0; i < list_length(use->arms); i++)
		arms = lappend(arms, describe_index_in_plan(list_nth(use->arms, i), table, exprs));
	if (arms != NIL)
		return lappend(list_copy_head(linitial(arms), HTABLE_INDEX_ARMS), arms);
	/* The list's members are in the order of the enum HtableIndexPlanItem. */
	planned = list_make5(makeString(pstrdup(index->name)), identity, index->layout, use->conds,
						 makeInteger(list_length(*exprs)));
	*exprs = list_concat(*exprs, use->classified->exprs);
	return lappend(lappend(planned, makeBoolean(clauses_fix_all_indexed_cells(use, table))), NIL);
}

/* Returns HTABLE_INDEX_MAX_ENTRIES.  A scan of the table must be allowed, and its size must be more than a guess. */
static double
entries_worth_reading(PlannerInfo *root, RelOptInfo *rel, const HtableIndexUse *use, bool is_unsliced_page)
{
	const HtableRelInfo *info = rel->fdw_private;
	double		most = MAX_SHARE_FETCHED_BY_KEY * rel->tuples;

	if (info->size == NULL || info->mapping->options->full_scan != HTABLE_FULL_SCAN_ALLOW)
		return 0;
	if (use->order.sorted_parts > 0)
		most = MAX_SHARE_FETCHED_BY_KEY * htable_cost_rows_read(root, rel, &info->restrictions);
	/* If n rows match, a scan meets one in tuples / n rows.  From here on it fills the page with fewer than n. */
	if (is_unsliced_page)
		most = Min(most, sqrt(entries_for_limit(root, rel, use) * rel->tuples));
	return Max(most, MIN_ENTRIES_TO_GIVE_UP);
}

bool
htable_index_bounds_page(PlannerInfo *root, RelOptInfo *rel, const HtableIndexUse *use)
{
	const HtableRelInfo *info = rel->fdw_private;
	double		rows = htable_cost_rows_read(root, rel, &info->restrictions);
	bool		is_selective = use->entries <= MAX_SHARE_FETCHED_BY_KEY * rows;
	bool		is_known;
	double		passed_over;

	if (!htable_wants_any_first_rows(root, rel) || use->arms != NIL)
		return is_selective && htable_is_all_of_query(root, rel) &&
			info->mapping->options->full_scan == HTABLE_FULL_SCAN_ALLOW;
	/* An index that is not known to be selective is safer than the scan only if its first entries are sure to match. */
	is_known = has_known_operands(root, use);
	if (!(is_known && is_selective) && list_length(use->rinfos) < list_length(rel->baserestrictinfo))
		return false;
	/* If the matches come last, a scan first passes over all other rows.  An unknown value may have no match. */
	passed_over = is_known ? rows - use->entries : rows;
	return passed_over >= MIN_SHARE_PASSED_OVER * rows &&
		passed_over >= HTABLE_READ_COST_IN_ROWS +
		Min(entries_for_limit(root, rel, use), use->entries) / MAX_SHARE_FETCHED_BY_KEY;
}

/* Returns HTABLE_INDEX_SLICE_ROWS and HTABLE_INDEX_SLICE_IS_FIRST. */
static List *
describe_first_slice(HtableClauseContext *cx, const HtableIndexUse *use, bool has_slices)
{
	double		if_all_match;
	double		if_spread;

	if (!has_slices)
		return list_make2(makeInteger(0), makeBoolean(false));
	if_all_match = SLICE_MARGIN * entries_for_limit(cx->root, cx->rel, use);
	if_spread = if_all_match * Max(cx->rel->tuples / use->entries, 1);
	if (if_spread < use->entries)
		return list_make2(makeInteger((int) Min(if_spread, PG_INT32_MAX)), makeBoolean(true));
	return list_make2(makeInteger((int) Min(if_all_match, PG_INT32_MAX)), makeBoolean(false));
}

List *
htable_index_plan(HtableClauseContext *cx, const HtableIndexUse *use, bool is_page, bool is_ordered)
{
	List	   *rinfos = use->classified->rinfos;
	List	   *wanted = clauses_an_index_could_serve(htable_clauses_classify(cx->root, cx->rel, rinfos));
	List	   *planned = describe_index_in_plan(use, cx->mapping, &cx->exprs);
	double		expected = use->order.sorted_parts > 0 ? 0 : HTABLE_INDEX_LIMIT_GROWTH * use->entries;
	/* Slices follow the order of unsalted keys. */
	bool		has_slices = is_page && cx->mapping->options->full_scan == HTABLE_FULL_SCAN_ALLOW &&
		(is_ordered || cx->mapping->options->salt_buckets <= 1);
	double		most = entries_worth_reading(cx->root, cx->rel, use, is_page && !has_slices);
	List	   *unserved = list_difference_ptr(wanted, use->rinfos);
	const HtableIndexUse *united = choose_union(cx->root, cx->rel, unserved, rinfos);
	List	   *alternatives = NIL;

	foreach_ptr(const HtableIndex, index, ((HtableRelInfo *) cx->rel->fdw_private)->indexes)
	{
		HtableIndexUse *other = match_clauses_to_index(cx->root, cx->rel, index, rinfos);

		if (index_serves_clauses(cx->rel, other, unserved))
			alternatives = lappend(alternatives, describe_index_in_plan(other, cx->mapping, &cx->exprs));
	}
	if (united != NULL)
		alternatives = lappend(alternatives, describe_index_in_plan(united, cx->mapping, &cx->exprs));
	planned = lappend(planned, makeInteger((int) Min(expected, PG_INT32_MAX)));
	if (most != 0)
		most = Max(most, expected);
	planned = lappend(planned, makeInteger((int) Min(most, PG_INT32_MAX)));
	return lappend(list_concat(planned, describe_first_slice(cx, use, has_slices)), alternatives);
}

List *
htable_index_plan_batches(HtableClauseContext *cx, const HtableIndexOrder *order)
{
	bool		counts_rows = htable_limit_counts_rows_of(cx->root, cx->rel);
	bool		tests_quals = htable_may_test_quals_twice(cx->rel);
	bool		is_bounded = counts_rows && tests_quals &&
		list_length(order->sort_keys) == list_length(cx->root->sort_pathkeys);
	List	   *limit = NIL;

	if (counts_rows || order->sort_keys != NIL)
		limit = htable_push_limit(cx);
	/* The list's members are in the order of the enum HtableIndexBatchesPlanItem. */
	return list_concat(list_make5(makeInteger(order->fixed_parts), makeInteger(order->sorted_parts),
								  makeBoolean(order->has_all_sort_keys), makeBoolean(order->reversed),
								  makeInteger(order->wrap_byte)),
					   list_make5(makeBoolean(order->merges), order->sort_keys, makeBoolean(tests_quals),
								  makeBoolean(is_bounded), limit));
}
