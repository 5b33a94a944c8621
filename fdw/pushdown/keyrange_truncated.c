/*
 * keyrange_truncated.c
 *		Bounds a date or timestamp by a predicate on its truncated value.
 *
 * The bounds are found by bisection with PostgreSQL's own functions, so no calendar rule is repeated here.  The
 * truncated value never decreases as the column grows, except where clocks are set back.  Near the point that the first
 * bisection finds, each period between the time zone's transitions is therefore searched separately.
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

/*
 * First and last day that the search for a bound tries, in days since 2000: about 2000 BC and 100000 AD. date_trunc and
 * casts do not overflow between them.
 */
#define BISECTION_FIRST_DAY		INT64CONST(-1460000)
#define BISECTION_LAST_DAY		INT64CONST(35800000)

/* Distance in microseconds within which local times may be out of order.  Time zones are at most a week from UTC. */
#define ZONE_TRANSITION_WINDOW_USECS			(15 * USECS_PER_DAY)

/*
 * The test "expr >= value" or "expr > value" on a truncated column.  Bisection finds the first column value that passes
 * it.
 */
typedef struct TruncatedValueThreshold
{
	const Node *expr;
	bool		is_date;		/* Whether the column counts days rather than microseconds. */
	FmgrInfo	compare;
	Datum		value;
	int			min_comparison;			/* Lowest result of `compare` that passes: 0 for >=, 1 for >. */
} TruncatedValueThreshold;

static Datum
evaluate_truncating_expr(const Node *expr, Datum column)
{
	const FuncExpr *call = (const FuncExpr *) expr;
	Datum		args[3] = {0};

	if (!IsA(expr, FuncExpr))
		return IsA(expr, Const) ? ((const Const *) expr)->constvalue : column;
	check_stack_depth();
	Assert(list_length(call->args) >= 1 && list_length(call->args) <= lengthof(args));
	for (int i = 0; i < list_length(call->args); i++)
		args[i] = evaluate_truncating_expr(list_nth(call->args, i), column);
	return list_length(call->args) == 1 ? OidFunctionCall1(call->funcid, args[0]) :
		list_length(call->args) == 2 ? OidFunctionCall2(call->funcid, args[0], args[1]) :
		OidFunctionCall3(call->funcid, args[0], args[1], args[2]);
}

static Datum
make_date_or_timestamp_datum(const TruncatedValueThreshold *threshold, int64 at)
{
	return threshold->is_date ? DateADTGetDatum((DateADT) at) : TimestampGetDatum(at);
}

static bool
value_reaches_threshold(TruncatedValueThreshold *threshold, int64 at)
{
	return DatumGetInt32(FunctionCall2(&threshold->compare,
									   evaluate_truncating_expr(threshold->expr,
																make_date_or_timestamp_datum(threshold, at)),
									   threshold->value)) >=
		threshold->min_comparison;
}

/*
 * Returns, by bisection, the first column value in [from, to) whose truncated value passes the test, or `to` if none
 * does.
 */
static int64
find_first_value_at_threshold(TruncatedValueThreshold *threshold, int64 from, int64 to)
{
	while (from < to)
	{
		int64		middle = from + (to - from) / 2;

		if (value_reaches_threshold(threshold, middle))
			to = middle;
		else
			from = middle + 1;
	}
	return from;
}

/* Returns the time zone's first transition after `after`, which is a whole second, or `end` if that is earlier. */
static int64
next_time_zone_transition(const pg_tz *zone, int64 after, int64 end)
{
	pg_time_t	since = timestamptz_to_time_t(after);
	pg_time_t	transition;
	long		offset;
	int			is_dst;

	if (pg_next_dst_boundary(&since, &offset, &is_dst, &transition, &offset, &is_dst, zone) <= 0 || transition <= since)
		return end;
	return Min(time_t_to_timestamptz(transition), end);
}

/*
 * Given one column value at which the test's result changes, returns the first such value, or with `upper` the last.
 * There can be several where the time zone sets clocks back.
 */
static int64
outermost_threshold_crossing(TruncatedValueThreshold *threshold, const pg_tz *zone, int64 crossing, bool upper)
{
	int64		from = (crossing - ZONE_TRANSITION_WINDOW_USECS) / USECS_PER_SEC * USECS_PER_SEC;
	int64		end = crossing + ZONE_TRANSITION_WINDOW_USECS;

	while (from < end)
	{
		int64		to = next_time_zone_transition(zone, from, end);
		int64		first = find_first_value_at_threshold(threshold, from, to);

		Assert(from < to && to <= end);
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
	TruncatedValueThreshold	threshold = {
		lthird(cond), base == DATEOID,.value = value,.min_comparison = upper ? op != HTABLE_LT : op == HTABLE_GT
	};
	int64		day = threshold.is_date ? 1 : USECS_PER_DAY;
	int64		crossing;

	if (op != HTABLE_EQ && upper != (op == HTABLE_LT || op == HTABLE_LE))
		return false;
	fmgr_info(get_opfamily_proc(lookup_type_cache(base, TYPECACHE_BTREE_OPFAMILY)->btree_opf, exprType(threshold.expr),
								getBaseType(type), BTORDER_PROC),
			  &threshold.compare);
	crossing = find_first_value_at_threshold(&threshold, BISECTION_FIRST_DAY * day, BISECTION_LAST_DAY * day);
	if (crossing == (upper ? BISECTION_LAST_DAY : BISECTION_FIRST_DAY) * day)
		return false;
	if (base == TIMESTAMPTZOID)
		crossing = outermost_threshold_crossing(&threshold, zone[0] != '\0' ? pg_tzset(zone) : session_timezone,
												crossing, upper);
	*bound = make_date_or_timestamp_datum(&threshold, crossing);
	return true;
}
