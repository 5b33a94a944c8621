/*
 * keyrange_truncated.c
 *		Bounds a date or timestamp by a predicate on its truncated value.
 *
 * The bounds are found by bisection with PostgreSQL's own functions, so no calendar rule is repeated here.  The
 * expression decreases only where clocks are set back.  Near the point that one bisection has found, each period
 * between the zone's transitions is therefore searched by itself.
 */
#include "pushdown.h"

#include "access/nbtree.h"
#include "catalog/pg_type.h"
#include "miscadmin.h"
#include "nodes/nodeFuncs.h"
#include "utils/date.h"
#include "utils/lsyscache.h"
#include "utils/timestamp.h"
#include "utils/typcache.h"

/* The search covers the years from about 2000 BC to 100000 AD, in days since 2000.  No truncation overflows there. */
#define FIRST_DAY		INT64CONST(-1460000)
#define LAST_DAY		INT64CONST(35800000)

/* Zones are at most a week from UTC, so moments that are further apart than this have their local times in order. */
#define NEAR_US			(15 * USECS_PER_DAY)

typedef struct Threshold
{
	const Node *expr;
	bool		is_date;		/* The column counts days, not microseconds. */
	FmgrInfo	compare;
	Datum		value;
	int			least;			/* The result of `compare` from which the threshold is reached: 0 or 1. */
} Threshold;

static Datum
evaluate(const Node *expr, Datum column)
{
	const FuncExpr *call = (const FuncExpr *) expr;
	Datum		args[3] = {0};

	if (!IsA(expr, FuncExpr))
		return IsA(expr, Const) ? ((const Const *) expr)->constvalue : column;
	check_stack_depth();
	for (int i = 0; i < list_length(call->args); i++)
		args[i] = evaluate(list_nth(call->args, i), column);
	return list_length(call->args) == 1 ? OidFunctionCall1(call->funcid, args[0]) :
		list_length(call->args) == 2 ? OidFunctionCall2(call->funcid, args[0], args[1]) :
		OidFunctionCall3(call->funcid, args[0], args[1], args[2]);
}

static Datum
column_value(const Threshold *threshold, int64 at)
{
	return threshold->is_date ? DateADTGetDatum((DateADT) at) : TimestampGetDatum(at);
}

static bool
is_reached(Threshold *threshold, int64 at)
{
	return DatumGetInt32(FunctionCall2(&threshold->compare, evaluate(threshold->expr, column_value(threshold, at)), threshold->value)) >=
		threshold->least;
}

/* Returns the first value from `from` on that reaches the threshold, or `to` if none before that does. */
static int64
bisect(Threshold *threshold, int64 from, int64 to)
{
	while (from < to)
	{
		int64		middle = from + (to - from) / 2;

		if (is_reached(threshold, middle))
			to = middle;
		else
			from = middle + 1;
	}
	return from;
}

/* Returns the zone's first transition after a whole second, or `end` if that is earlier. */
static int64
next_transition(const pg_tz *zone, int64 after, int64 end)
{
	pg_time_t	since = timestamptz_to_time_t(after);
	pg_time_t	transition;
	long		offset;
	int			is_dst;

	if (pg_next_dst_boundary(&since, &offset, &is_dst, &transition, &offset, &is_dst, zone) <= 0 || transition <= since)
		return end;
	return Min(time_t_to_timestamptz(transition), end);
}

/* Moves a point where the threshold is crossed to the first such point, or with `upper` to the last. */
static int64
outermost_crossing(Threshold *threshold, const pg_tz *zone, int64 crossing, bool upper)
{
	int64		from = (crossing - NEAR_US) / USECS_PER_SEC * USECS_PER_SEC;
	int64		end = crossing + NEAR_US;

	while (from < end)
	{
		int64		to = next_transition(zone, from, end);
		int64		first = bisect(threshold, from, to);

		if (upper ? first > from : first < to)
			crossing = upper ? Max(crossing, first) : Min(crossing, first);
		from = to;
	}
	return crossing;
}

bool
htable_truncated_bound(const HtableColumn *column, const List *cond, Datum value, Oid type, bool upper, Datum *bound)
{
	HtableCompare op = intVal(lsecond(cond));
	const char *zone = strVal(lfourth(cond));
	Oid			base = getBaseType(column->typid);
	Threshold	threshold = {lthird(cond), base == DATEOID,.value = value,.least = upper ? op != HTABLE_LT : op == HTABLE_GT};
	int64		day = threshold.is_date ? 1 : USECS_PER_DAY;
	int64		crossing;

	if (op != HTABLE_EQ && upper != (op == HTABLE_LT || op == HTABLE_LE))
		return false;
	fmgr_info(get_opfamily_proc(lookup_type_cache(base, TYPECACHE_BTREE_OPFAMILY)->btree_opf, exprType(threshold.expr), getBaseType(type), BTORDER_PROC),
			  &threshold.compare);
	crossing = bisect(&threshold, FIRST_DAY * day, LAST_DAY * day);
	if (crossing == (upper ? LAST_DAY : FIRST_DAY) * day)
		return false;
	if (base == TIMESTAMPTZOID)
		crossing = outermost_crossing(&threshold, zone[0] != '\0' ? pg_tzset(zone) : session_timezone, crossing, upper);
	*bound = column_value(&threshold, crossing);
	return true;
}
