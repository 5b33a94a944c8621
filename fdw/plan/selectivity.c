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
 */
#include "clause_common.h"

#include "access/htup_details.h"
#include "catalog/pg_statistic.h"
#include "nodes/nodeFuncs.h"
#include "optimizer/optimizer.h"
#include "utils/lsyscache.h"
#include "utils/syscache.h"

/* Fills in the values of a clause's right sides.  It returns false if one is not known while planning. */
static bool
find_values(PlannerInfo *root, const HtableClauses *classified, const HtableClause *clause, HtableValues *values)
{
	for (int i = clause->first_expr; i < clause->first_expr + clause->nexprs; i++)
	{
		Node	   *expr = estimate_expression_value(root, list_nth(classified->exprs, i));

		if (!IsA(expr, Const))
			return false;
		values->values[i] = ((Const *) expr)->constvalue;
		values->nulls[i] = ((Const *) expr)->constisnull;
		values->types[i] = exprType(list_nth(classified->exprs, i));
	}
	return true;
}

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
		if (!find_values(root, classified, clause, &values))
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

/* The key of a value of its one column; false: there is none. */
static bool
key_of_value(HtableMapping *mapping, Datum value, HtableBytes *key)
{
	List	   *equal = list_make3(makeInteger(HTABLE_COND_COMPARE), makeInteger(HTABLE_EQ),
								   makeInteger(0));
	bool		null = false;
	Oid			type = getBaseType(mapping->keys[0].column->typid);
	HtableValues values = {1, &value, &null, &type};
	HtableRangeSet *ranges = try_ranges(list_make1(list_make3(makeInteger(HTABLE_COND_PART),
															  makeInteger(0), equal)),
										mapping, &values);

	if (ranges == NULL || ranges->nranges == 0)
		return false;
	*key = ranges->ranges[0].lower;
	return true;
}

/* The bounds of a histogram as landmarks: between two of them are as many rows each time. */
static HtableTableSize *
size_of_histogram(HtableMapping *mapping, const AttStatsSlot *slot, MemoryContext context)
{
	HtableBytes *keys = palloc(sizeof(HtableBytes) * slot->nvalues);
	HtableTableSize *size;
	int			n = 0;

	for (int i = 0; i < slot->nvalues; i++)
	{
		if (key_of_value(mapping, slot->values[i], &keys[n]))
			n++;
	}
	context = MemoryContextSwitchTo(context);
	for (int i = 0; i < n; i++)
		keys[i] = htable_bytes_copy(keys[i]);
	size = htable_tablesize_of_keys(keys, n < 2 ? 0 : n, n - 1);
	MemoryContextSwitchTo(context);
	return size;
}

/*
 * What the statistics of the key say; NULL: nothing of use.  Keys that are more
 * frequent than others are no row keys but those of several versions or cells.
 */
static HtableTableSize *
read_histogram(HtableMapping *mapping, MemoryContext context)
{
	HtableTableSize *size = NULL;
	AttStatsSlot slot;
	HeapTuple	tuple;

	tuple = SearchSysCache3(STATRELATTINH, ObjectIdGetDatum(mapping->relid),
							Int16GetDatum(mapping->keys[0].column->attnum), BoolGetDatum(false));
	if (!HeapTupleIsValid(tuple))
		return NULL;
	if (!get_attstatsslot(&slot, tuple, STATISTIC_KIND_MCV, InvalidOid, 0) &&
		get_attstatsslot(&slot, tuple, STATISTIC_KIND_HISTOGRAM, InvalidOid, ATTSTATSSLOT_VALUES))
	{
		if (slot.valuetype == mapping->keys[0].column->typid)
			size = size_of_histogram(mapping, &slot, context);
	}
	free_attstatsslot(&slot);
	ReleaseSysCache(tuple);
	return size;
}

/* ---- clauses ---- */

/* Holds the key ranges of the relation's restrictions against what is known of where keys are. */
static void
find_key_part(PlannerInfo *root, RelOptInfo *rel)
{
	HtableRelInfo *info = rel->fdw_private;
	const HtableTableSize *size = info->size;
	HtableRangeSet *ranges = NULL;
	List	   *used;

	info->has_key_part = true;
	if (info->analyzed ? info->mapping->nkeys == 1 && rel->tuples >= 1 : size != NULL)
		ranges = known_ranges(root, rel, &info->restrictions, &used);
	if (ranges != NULL && info->analyzed)
		size = htable_mapping_histogram(info->mapping, read_histogram);
	if (ranges == NULL || size == NULL || size->nlandmarks == 0)
		return;
	info->key_clauses = used;
	info->key_part = htable_tablesize_part(size, ranges, info->analyzed ? rel->tuples : size->keys);
}

/*
 * As PostgreSQL estimates it.  Clauses of joins are about this relation here,
 * which has to be said: else what comes out is kept in the clause, and taken
 * for the part of all pairs of rows when the join itself is planned.
 */
double
htable_selectivity_of_core(PlannerInfo *root, RelOptInfo *rel, List *rinfos)
{
	return clauselist_selectivity(root, rinfos, rel->relid, JOIN_INNER, NULL);
}

/* The part of the relation's rows for which all clauses hold. */
double
htable_selectivity(PlannerInfo *root, RelOptInfo *rel, List *rinfos)
{
	const HtableRelInfo *info = rel->fdw_private;

	if (!info->has_key_part)
		find_key_part(root, rel);
	if (info->key_clauses == NIL || list_difference_ptr(info->key_clauses, rinfos) != NIL)
		return htable_selectivity_of_core(root, rel, rinfos);
	return info->key_part * htable_selectivity_of_core(root, rel, list_difference_ptr(rinfos, info->key_clauses));
}
