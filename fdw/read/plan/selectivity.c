/*
 * selectivity.c
 *		Which part of a table's rows clauses let through.
 *
 * Conditions on the row key whose values are known are turned into the ranges
 * of keys that a scan would read.  These are held against what is known of keys:
 * before ANALYZE the regions of the table, after it the histogram of the key,
 * if that is one column.  PostgreSQL would do the latter, but it places a text
 * between two others as if any of its bytes could be any letter or digit, by
 * which a range inside a bar of the histogram may be off a hundredfold; keys
 * show which bytes they are made of (keyspace.c).  All else is PostgreSQL's.
 *
 * Keys outside the histogram get the rows that have been added since ANALYZE.
 */
#include "clause_common.h"

#include "access/htup_details.h"
#include "catalog/pg_statistic.h"
#include "nodes/nodeFuncs.h"
#include "optimizer/optimizer.h"
#include "parser/parsetree.h"
#include "utils/fmgroids.h"
#include "utils/fmgroids.h"
#include "utils/lsyscache.h"
#include "utils/syscache.h"

/* An inequality with a lower selectivity than this lies beyond the histogram, for which PostgreSQL assumes 0.0001. */
#define BEYOND_HISTOGRAM_SELECTIVITY	0.001

/* The share of the rows added since ANALYZE that are assumed to pass it: a guess between a narrow range and all. */
#define NEW_ROWS_SELECTIVITY			0.1

/* The share of a table's rows that a join on buckets, such as days, is assumed to read at most. */
#define JOINED_BUCKETS_SHARE			0.1

/*
 * Keys for which conditions hold; NULL: a value cannot be a key, which is for
 * the scan to say, should there be one.  Encoding leaves nothing behind but
 * memory.
 */
static HtableRangeSet *
try_ranges(List *conds, HtableMapping *mapping, const HtableValues *values)
{
	MemoryContext caller = CurrentMemoryContext;
	HtableRangeSet *volatile ranges = NULL;

	PG_TRY();
	{
		ranges = htable_pushdown_ranges(conds, mapping, values);
	}
	PG_CATCH();
	{
		MemoryContextSwitchTo(caller);
		if (ERRCODE_TO_CATEGORY(geterrcode()) != ERRCODE_DATA_EXCEPTION)
			PG_RE_THROW();
		FlushErrorState();
	}
	PG_END_TRY();
	return ranges;
}

/* Returns the key ranges of the clauses whose values are known, or NULL; *used becomes these clauses. */
static HtableRangeSet *
known_ranges(PlannerInfo *root, RelOptInfo *rel, const HtableClauses *classified, List **used)
{
	int			n = list_length(classified->exprs);
	HtableValues values = {n, palloc0(sizeof(Datum) * n), palloc0(sizeof(bool) * n), palloc0(sizeof(Oid) * n)};
	HtableMapping *mapping = ((HtableRelInfo *) rel->fdw_private)->mapping;
	List	   *conds = NIL;
	bool		has_unknown = false;

	*used = NIL;
	for (int i = 0; i < list_length(classified->rinfos); i++)
	{
		const HtableClause *clause = &classified->clauses[i];

		if (clause->state == HTABLE_CLAUSE_LOCAL || clause->target != HTABLE_TARGET_KEY || clause->skips)
			continue;
		/* Other values of a cell may give the same derived part, so the ranges do not tell which rows match. */
		if (clause->derives)
			return NULL;
		if (!htable_estimate_operands(root, classified->exprs, clause->first_expr, clause->nexprs, &values))
			has_unknown = true;
		else
		{
			*used = lappend(*used, list_nth(classified->rinfos, i));
			conds = lappend(conds, clause->cond);
		}
	}
	/* Conditions on later parts of the key make no ranges without those on the parts before. */
	if (has_unknown && mapping->nkeys > 1)
		return known_ranges(root, rel, htable_clauses_classify(root, rel, *used), used);
	return conds != NIL ? try_ranges(list_concat(conds, classified->computed), mapping, &values) : NULL;
}

/* ---- the histogram of the key ---- */

/* The keys of a value of the first key part; NULL: there are none. */
static const HtableRange *
keys_of_value(HtableMapping *mapping, Datum value)
{
	List	   *equal = list_make3(makeInteger(HTABLE_COND_COMPARE), makeInteger(HTABLE_EQ),
								   makeInteger(0));
	bool		null = false;
	Oid			type = getBaseType(mapping->keys[0].column->typid);
	HtableValues values = {1, &value, &null, &type};
	HtableRangeSet *ranges = try_ranges(list_make1(list_make3(makeInteger(HTABLE_COND_PART),
															  makeInteger(0), equal)),
										mapping, &values);

	return ranges != NULL && ranges->nranges > 0 ? ranges->ranges : NULL;
}

/*
 * The values of the first key part in its statistics as landmarks.  Between two bounds of a histogram are as many rows
 * each time.  If there are further key parts or most common values, the landmarks tell only the span of the keys, and
 * the size is 0.
 */
static HtableTableSize *
size_of_histogram(HtableMapping *mapping, const AttStatsSlot *bounds, const AttStatsSlot *common, MemoryContext context)
{
	bool		is_span = mapping->nkeys > 1 || common->nvalues > 0;
	HtableBytes *keys = palloc(sizeof(HtableBytes) * 2 * (bounds->nvalues + common->nvalues));
	HtableTableSize *size;
	int			n = 0;

	for (int i = 0; i < bounds->nvalues + common->nvalues; i++)
	{
		const HtableRange *range = keys_of_value(mapping, i < bounds->nvalues ? bounds->values[i] :
												 common->values[i - bounds->nvalues]);

		if (range != NULL)
			keys[n++] = range->lower;
		if (range != NULL && is_span && range->has_upper)
			keys[n++] = range->upper;
	}
	context = MemoryContextSwitchTo(context);
	for (int i = 0; i < n; i++)
		keys[i] = htable_bytes_copy(keys[i]);
	size = htable_tablesize_of_keys(keys, n < 2 ? 0 : n, is_span ? 0 : n - 1);
	MemoryContextSwitchTo(context);
	return size;
}

/* What the statistics of the key say; NULL: nothing of use. */
static HtableTableSize *
read_histogram(HtableMapping *mapping, MemoryContext context)
{
	HtableTableSize *size = NULL;
	AttStatsSlot bounds;
	AttStatsSlot common;
	HeapTuple	tuple;

	if (!htable_codec_gives_key_ranges(mapping->keys[0].column->codec))
		return NULL;
	tuple = SearchSysCache3(STATRELATTINH, ObjectIdGetDatum(mapping->relid),
							Int16GetDatum(mapping->keys[0].column->attnum), BoolGetDatum(false));
	if (!HeapTupleIsValid(tuple))
		return NULL;
	get_attstatsslot(&bounds, tuple, STATISTIC_KIND_HISTOGRAM, InvalidOid, ATTSTATSSLOT_VALUES);
	get_attstatsslot(&common, tuple, STATISTIC_KIND_MCV, InvalidOid, ATTSTATSSLOT_VALUES);
	if ((bounds.nvalues > 0 ? bounds.valuetype : common.valuetype) == mapping->keys[0].column->typid)
		size = size_of_histogram(mapping, &bounds, &common, context);
	free_attstatsslot(&bounds);
	free_attstatsslot(&common);
	ReleaseSysCache(tuple);
	return size;
}

/* ---- clauses ---- */

/* Is the clause an inequality on a later key part, such as a time, that the statistics say hardly any row passes? */
static bool
is_beyond_histogram(PlannerInfo *root, RelOptInfo *rel, RestrictInfo *rinfo)
{
	const HtableMapping *mapping = ((HtableRelInfo *) rel->fdw_private)->mapping;
	RegProcedure estimator = is_opclause(rinfo->clause) ? get_oprrest(((OpExpr *) rinfo->clause)->opno) : InvalidOid;
	Bitmapset  *columns = NULL;

	if (estimator != F_SCALARGTSEL && estimator != F_SCALARGESEL && estimator != F_SCALARLTSEL &&
		estimator != F_SCALARLESEL)
		return false;
	pull_varattnos((Node *) rinfo->clause, rel->relid, &columns);
	for (int i = 1; i < mapping->nkeys; i++)
	{
		if (bms_is_member(mapping->keys[i].column->attnum - FirstLowInvalidHeapAttributeNumber, columns))
			return htable_selectivity_of_core(root, rel, list_make1(rinfo)) < BEYOND_HISTOGRAM_SELECTIVITY;
	}
	return false;
}

/* Like htable_selectivity_of_core, but some of the rows that are newer than the statistics pass such inequalities. */
static double
selectivity_with_new_rows(PlannerInfo *root, RelOptInfo *rel, List *rinfos)
{
	double		added = rel->tuples - ((HtableRelInfo *) rel->fdw_private)->analyzed_rows;
	double		part = htable_selectivity_of_core(root, rel, rinfos);
	ListCell   *lc;

	foreach(lc, added > 0 ? rinfos : NIL)
	{
		if (is_beyond_histogram(root, rel, lfirst(lc)))
			return Max(part, added / rel->tuples * NEW_ROWS_SELECTIVITY *
					   selectivity_with_new_rows(root, rel, list_delete_ptr(list_copy(rinfos), lfirst(lc))));
	}
	return part;
}

/* Holds the key ranges of the relation's restrictions against what is known of where keys are. */
static void
find_key_part(PlannerInfo *root, RelOptInfo *rel)
{
	HtableRelInfo *info = rel->fdw_private;
	const HtableTableSize *size = info->size != NULL && info->size->nlandmarks > 0 ? info->size : NULL;
	const HtableTableSize *histogram = NULL;
	HtableRangeSet *ranges = NULL;
	HtableRangeSet *new_keys;
	double		new_share = 0;
	List	   *used;

	info->has_key_part = true;
	if (info->analyzed ? (info->mapping->nkeys == 1 || size != NULL) && rel->tuples >= 1 : size != NULL)
		ranges = known_ranges(root, rel, &info->restrictions, &used);
	if (ranges == NULL)
		return;
	if (!info->analyzed)
	{
		info->key_clauses = used;
		info->key_part = htable_tablesize_part(size, ranges, size->keys);
		return;
	}
	histogram = htable_mapping_histogram(info->mapping, read_histogram);
	if (histogram == NULL || histogram->nlandmarks == 0)
		return;
	if (size != NULL)
		new_share = htable_growth_share_of_new_keys(info, rel->tuples, histogram, &new_keys);
	if (histogram->keys == 0 && new_share == 0)
		return;
	info->key_clauses = used;
	info->key_part = (1 - new_share) * (histogram->keys > 0 ? htable_tablesize_part(histogram, ranges, rel->tuples) :
										selectivity_with_new_rows(root, rel, used));
	if (new_share > 0)
		info->key_part += new_share * htable_tablesize_part(size, htable_ranges_intersect(ranges, new_keys), rel->tuples) /
			htable_tablesize_part(size, new_keys, rel->tuples);
	info->key_part = Min(info->key_part, 1);
}

/*
 * As PostgreSQL estimates it.  Clauses of joins are about this relation here,
 * which has to be said: else what comes out is kept in the clause, and taken
 * for the part of all pairs of rows when the join itself is planned.
 */
double
htable_selectivity_of_core(PlannerInfo *root, RelOptInfo *rel, List *rinfos)
{
	ListCell   *lc;

	foreach(lc, ((HtableRelInfo *) rel->fdw_private)->estimated_as)
	{
		List	   *entry = lfirst(lc);

		if (list_member_ptr(rinfos, linitial(entry)))
			rinfos = list_concat(list_delete_ptr(list_copy(rinfos), linitial(entry)), lsecond(entry));
	}
	return clauselist_selectivity(root, rinfos, rel->relid, JOIN_INNER, NULL);
}

void
htable_selectivity_prepare(PlannerInfo *root, RelOptInfo *rel)
{
	HtableRelInfo *info = rel->fdw_private;
	ListCell   *lc;

	foreach(lc, info->analyzed && !info->by_keys ? rel->baserestrictinfo : NIL)
	{
		List	   *comparisons = htable_monotonic_as_comparisons(root, rel, lfirst_node(RestrictInfo, lc)->clause);

		if (comparisons != NIL)
			info->estimated_as = lappend(info->estimated_as, list_make2(lfirst(lc), comparisons));
	}
}

/* Corrects the rows of a generate_series of timestamps, which PostgreSQL estimates only from version 18 on. */
static void
count_rows_of_series(PlannerInfo *root, RelOptInfo *rel)
{
	const List *functions = planner_rt_fetch(rel->relid, root)->functions;
	const FuncExpr *call = list_length(functions) == 1 ?
		(FuncExpr *) linitial_node(RangeTblFunction, functions)->funcexpr : NULL;
	HtableValues args = {3, (Datum[3]) {0}, (bool[3]) {0}, (Oid[3]) {0}};
	const Interval *step;
	double		usecs;
	ListCell   *lc;

	if (call == NULL || !IsA(call, FuncExpr) ||
		(call->funcid != F_GENERATE_SERIES_TIMESTAMP_TIMESTAMP_INTERVAL &&
		 call->funcid != F_GENERATE_SERIES_TIMESTAMPTZ_TIMESTAMPTZ_INTERVAL) ||
		!htable_estimate_operands(root, call->args, 0, 3, &args) || memchr(args.nulls, true, 3) != NULL)
		return;
	step = DatumGetIntervalP(args.values[2]);
	usecs = ((double) step->month * DAYS_PER_MONTH + step->day) * USECS_PER_DAY + step->time;
	if (usecs != 0)
		rel->rows = Min(rel->rows, clamp_row_est(1 + ((double) DatumGetTimestamp(args.values[1]) -
													  DatumGetTimestamp(args.values[0])) / usecs));
	foreach(lc, rel->pathlist)
		((Path *) lfirst(lc))->rows = rel->rows;
}

/* Does each row of the relation have another value of the expression?  A series is assumed to. */
static bool
has_distinct_values(PlannerInfo *root, const RelOptInfo *rel, Node *expr)
{
	const RangeTblEntry *entry = planner_rt_fetch(rel->relid, root);
	bool		is_series = entry->rtekind == RTE_FUNCTION ||
		(entry->rtekind == RTE_SUBQUERY && entry->subquery->hasTargetSRFs);

	if (is_series && IsA(expr, FuncExpr) && ((FuncExpr *) expr)->funcformat == COERCE_EXPLICIT_CAST)
		expr = linitial(((FuncExpr *) expr)->args);
	return IsA(expr, Var) &&
		(is_series || estimate_num_groups(root, list_make1(expr), rel->rows, NULL, NULL) >= rel->rows);
}

/* Returns the share of the rows that have the same value of a monotonic expression as the column's median. */
static double
share_of_one_bucket(PlannerInfo *root, RelOptInfo *rel, const HtableColumn *column, Node *expr)
{
	List	   *comparisons = NIL;
	VariableStatData data;
	AttStatsSlot histogram;

	examine_variable(root, (Node *) makeVar(rel->relid, column->attnum, column->typid, column->typmod, InvalidOid, 0),
					 0, &data);
	if (HeapTupleIsValid(data.statsTuple) && data.acl_ok &&
		get_attstatsslot(&histogram, data.statsTuple, STATISTIC_KIND_HISTOGRAM, InvalidOid, ATTSTATSSLOT_VALUES))
		comparisons = htable_monotonic_bucket_of(root, rel, expr, histogram.values[histogram.nvalues / 2]);
	ReleaseVariableStats(data);
	return comparisons != NIL ? htable_selectivity_of_core(root, rel, comparisons) : JOINED_BUCKETS_SHARE;
}

/*
 * PostgreSQL assumes 200 buckets, so a join with more outer rows seems to read the table several times.  But distinct
 * buckets read it at most once, and the estimate can safely be optimistic.  Buckets that repeat are read again, so
 * their real size counts.
 */
double
htable_bucket_join_factor(PlannerInfo *root, RelOptInfo *rel, const ParamPathInfo *param_info,
						  const HtableClauses *classified)
{
	HtableClauseContext cx = {root, rel, ((HtableRelInfo *) rel->fdw_private)->mapping};
	ListCell   *lc;

	foreach(lc, param_info != NULL ? classified->rinfos : NIL)
	{
		RestrictInfo *rinfo = lfirst(lc);
		const HtableClause *clause = &classified->clauses[foreach_current_index(lc)];
		bool		is_left = bms_equal(rinfo->left_relids, rel->relids);
		RelOptInfo *outer;
		const HtableColumn *column;
		List	   *sides;
		int			relid;
		double		assumed;

		if (clause->state == HTABLE_CLAUSE_LOCAL || clause->target != HTABLE_TARGET_KEY ||
			!list_member_ptr(param_info->ppi_clauses, rinfo) ||
			(rinfo->mergeopfamilies == NIL && rinfo->parent_ec == NULL))
			continue;
		sides = castNode(OpExpr, rinfo->clause)->args;
		column = htable_monotonic_column(&cx, list_nth(sides, !is_left));
		if (column == NULL || htable_operand_match(&cx, list_nth(sides, !is_left)).column != NULL ||
			!bms_get_singleton_member(is_left ? rinfo->right_relids : rinfo->left_relids, &relid))
			continue;
		outer = find_base_rel(root, relid);
		count_rows_of_series(root, outer);
		assumed = Max(htable_selectivity_of_core(root, rel, list_make1(rinfo)), 1 / Max(rel->tuples, 1));
		if (has_distinct_values(root, outer, list_nth(sides, is_left)))
			return JOINED_BUCKETS_SHARE / Max(outer->rows * assumed, JOINED_BUCKETS_SHARE);
		return share_of_one_bucket(root, rel, column, list_nth(sides, !is_left)) / assumed;
	}
	return 1;
}

/* The part of the relation's rows for which all clauses hold. */
double
htable_selectivity(PlannerInfo *root, RelOptInfo *rel, List *rinfos)
{
	const HtableRelInfo *info = rel->fdw_private;

	if (!info->has_key_part)
		find_key_part(root, rel);
	if (info->key_clauses == NIL || list_difference_ptr(info->key_clauses, rinfos) != NIL)
		return selectivity_with_new_rows(root, rel, rinfos);
	return info->key_part * selectivity_with_new_rows(root, rel, list_difference_ptr(rinfos, info->key_clauses));
}
