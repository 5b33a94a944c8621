/*
 * monotonic.c
 *		Bounds a column by a predicate on a monotonic expression of it.
 *
 * The expression is a chain of steps.  A bound on its result becomes a bound on the input of the outermost step, and so
 * on down to the column.  Each bound is found by bisection with PostgreSQL's own functions, so no rule of calendars or
 * rounding is repeated here.  A step whose input is no integer, date or timestamp is bisected together with the next.
 *
 * Every bound rests on a probe that has been computed and has failed the predicate.  A probe that overflows only steers
 * the search.  Time zones and the ends of months disturb the order locally, and widen the bounds near them.
 */
#include "monotonic.h"

#include <math.h>

#include "access/nbtree.h"
#include "catalog/pg_type.h"
#include "common/int.h"
#include "utils/builtins.h"
#include "utils/datum.h"
#include "utils/fmgroids.h"
#include "utils/lsyscache.h"
#include "utils/multirangetypes.h"
#include "utils/numeric.h"

/* First and last day that is probed, in days since 2000: about 2000 BC and 100000 AD. */
#define BISECTION_FIRST_DAY		INT64CONST(-1460000)
#define BISECTION_LAST_DAY		INT64CONST(35800000)

/* Distance within which local times may be out of order.  Time zones are at most a week from UTC. */
#define ZONE_WINDOW_USECS		(15 * USECS_PER_DAY)

/* Distance beyond its own size at which a change of a zone's offset is taken to affect a conversion. */
#define ZONE_MARGIN_USECS		(2 * USECS_PER_DAY)

/* Adding months can map the days from the 28th to the 31st to one day, where only their times of day sort. */
#define FIRST_MERGED_DAY		28
#define MERGED_DAYS_USECS		(4 * USECS_PER_DAY)

/* The division of numerics keeps only 16 digits, so inputs may be out of order within this fraction of their size. */
#define DIVISION_PRECISION		INT64CONST(1000000000000000)

/* A step with the current values of its other arguments. */
typedef struct Step
{
	HtableStepKind kind;
	Oid			input_type;
	Oid			result_type;
	FmgrInfo	function;
	FunctionCallInfo call;
	int			input;			/* Position of the input among the arguments. */
	pg_tz	   *zone;			/* NULL if its transitions are unknown. */
	const Interval *shift;		/* The interval that is added to the input or subtracted from it, or NULL. */
} Step;

/* One bisection, for the first or last input of some steps at which their result satisfies a bound. */
typedef struct Search
{
	const Step *outer;
	const Step *inner;			/* The step that gets the input; `outer` or a later one in the same array. */
	HtableBound bound;
	FmgrInfo	compare;
	bool		finds_upper;	/* Whether the greater inputs are those that fail the bound. */

	int64		input;			/* Input of the current probe. */
	NullableDatum result;

	bool		has_excluded;
	int64		excluded;		/* This input fails the bound, and so do all beyond it. */
	Datum		excluded_result;
} Search;

/* ---- steps ---- */

bool
htable_type_is_discrete(Oid type)
{
	return htable_type_is_integer(type) || type == DATEOID || type == TIMESTAMPOID || type == TIMESTAMPTZOID;
}

/* Returns the approximate value of a number, or of an interval without days and months.  Others give 0. */
static double
approximate_number(Datum value, Oid type)
{
	switch (type)
	{
		case INT2OID:
			return DatumGetInt16(value);
		case INT4OID:
			return DatumGetInt32(value);
		case INT8OID:
			return DatumGetInt64(value);
		case FLOAT8OID:
			return DatumGetFloat8(value);
		case NUMERICOID:
			return DatumGetFloat8(DirectFunctionCall1(numeric_float8_no_overflow, value));
		case INTERVALOID:
			if (DatumGetIntervalP(value)->month != 0 || DatumGetIntervalP(value)->day != 0)
				return 0;
			return DatumGetIntervalP(value)->time;
		default:
			return 0;
	}
}

const char *
htable_step_obstacle(HtableStepKind kind, Datum value, Oid type)
{
	const char *name = type == TEXTOID ? TextDatumGetCString(value) : NULL;
	double		number = approximate_number(value, type);

	if (!isfinite(number))
		return "an operand of the expression is infinite or NaN";
	if (kind == HTABLE_STEP_SCALE && number <= 0)
		return "a factor or divisor is neither a positive number nor a positive interval without days and months";
	if (name == NULL)
		return NULL;
	if (kind == HTABLE_STEP_FIELD && pg_strcasecmp(name, "epoch") != 0 && pg_strcasecmp(name, "year") != 0 &&
		pg_strcasecmp(name, "isoyear") != 0)
		return "only the fields epoch, year and isoyear give a range; use date_trunc";
	return NULL;
}

/* Abbreviations take precedence over zones of the same name, and may have transitions of their own. */
static pg_tz *
zone_of_name(const char *name)
{
	if (strpbrk(name, "/0123456789") != NULL || pg_strcasecmp(name, "UTC") == 0)
		return pg_tzset(name);
	return NULL;
}

/* Fills in a step.  Returns false if it is not monotonic with these values.  Sets *has_null if one of them is NULL. */
static bool
prepare_step(Step *step, const List *planned, const HtableValues *values, bool *has_null)
{
	int			nargs = list_length(planned) - HTABLE_STEP_ARGUMENTS;
	int			last = -1;

	*step = (Step) {
		list_nth_int(planned, HTABLE_STEP_KIND), list_nth_int(planned, HTABLE_STEP_INPUT_TYPE),
		list_nth_int(planned, HTABLE_STEP_RESULT_TYPE),.zone = session_timezone,
		.call = palloc0(SizeForFunctionCallInfo(nargs))
	};
	fmgr_info(list_nth_int(planned, HTABLE_STEP_FUNCTION), &step->function);
	InitFunctionCallInfoData(*step->call, &step->function, nargs, InvalidOid, NULL, NULL);
	for (int i = 0; i < nargs; i++)
	{
		int			place = list_nth_int(planned, HTABLE_STEP_ARGUMENTS + i);

		if (place < 0)
		{
			step->input = i;
			continue;
		}
		*has_null |= values->nulls[place];
		step->call->args[i].value = values->values[place];
		last = place;
	}
	if (last < 0)
		return true;
	if (*has_null || htable_step_obstacle(step->kind, values->values[last], values->types[last]) != NULL)
		return false;
	if (step->kind == HTABLE_STEP_ZONE && values->types[last] == TEXTOID)
		step->zone = zone_of_name(TextDatumGetCString(values->values[last]));
	if (step->kind == HTABLE_STEP_RISING && values->types[last] == INTERVALOID && step->input_type != DATEOID)
		step->shift = DatumGetIntervalP(values->values[last]);
	return true;
}

/* ---- bisection ---- */

static bool
compute_probe(void *arg)
{
	Search	   *search = arg;

	search->result = (NullableDatum) {htable_datum_of_internal_number(search->inner->input_type, search->input), false};
	for (int i = search->inner - search->outer; i >= 0 && !search->result.isnull; i--)
	{
		FunctionCallInfo call = search->outer[i].call;

		call->args[search->outer[i].input] = search->result;
		call->isnull = false;
		search->result.value = FunctionCallInvoke(call);
		search->result.isnull = call->isnull;
	}
	return true;
}

/* Computes the result for an input.  Returns false if a step rejects it, which leaks nothing but memory. */
static bool
probe(Search *search, int64 input)
{
	ErrorData  *error;

	search->input = input;
	error = htable_attempt(compute_probe, search, false);
	if (error != NULL && ERRCODE_TO_CATEGORY(error->sqlerrcode) != ERRCODE_DATA_EXCEPTION &&
		error->sqlerrcode != ERRCODE_FEATURE_NOT_SUPPORTED)
		ReThrowError(error);
	return error == NULL && !search->result.isnull;
}

static bool
result_satisfies_bound(Search *search)
{
	int			order = DatumGetInt32(FunctionCall2(&search->compare, search->result.value, search->bound.value));

	if (order == 0)
		return search->bound.op == HTABLE_LE || search->bound.op == HTABLE_GE;
	return (order < 0) == htable_bound_is_upper(&search->bound);
}

/* Moves search->excluded as far as it can among the inputs from `first` to `last`, where the steps are monotonic. */
static void
bisect(Search *search, int64 first, int64 last)
{
	for (;;)
	{
		int64		middle = first + (int64) (((uint64) last - (uint64) first) / 2);
		bool		is_computed = probe(search, middle);
		bool		is_excluded = is_computed && !result_satisfies_bound(search);

		/* Inputs that overflow lie further from 0 than the others. */
		bool		goes_down = is_computed ? is_excluded == search->finds_upper : middle > 0;

		if (is_excluded)
		{
			search->has_excluded = true;
			search->excluded = middle;
			search->excluded_result = search->result.value;
		}
		if (middle == (goes_down ? first : last))
			return;
		if (goes_down)
			last = middle - 1;
		else
			first = middle + 1;
	}
}

/* ---- time zones and months ---- */

/* Advances *time to the zone's next transition, and sets *size to the change.  Returns false if none precedes `end`. */
static bool
next_zone_transition(const pg_tz *zone, int64 *time, int64 end, int64 *size)
{
	pg_time_t	since = timestamptz_to_time_t(*time);
	pg_time_t	transition;
	long		before;
	long		after;
	int			is_dst;

	if (pg_next_dst_boundary(&since, &before, &is_dst, &transition, &after, &is_dst, zone) <= 0 ||
		transition <= since || transition >= timestamptz_to_time_t(end))
		return false;
	*time = time_t_to_timestamptz(transition);
	*size = labs(after - before) * USECS_PER_SEC;
	return true;
}

/*
 * Local time falls where clocks are set back, so inputs beyond the excluded one may satisfy the bound again.  If so,
 * the input next to a transition does, and the search is repeated from the outermost such input to the window's end.
 */
static void
search_beyond_transitions(Search *search)
{
	int64		first = search->excluded - ZONE_WINDOW_USECS;
	int64		last = search->excluded + ZONE_WINDOW_USECS;
	int64		size;

	for (int64 time = first; next_zone_transition(search->inner->zone, &time, last, &size);)
	{
		int64		edge = search->finds_upper ? time : time - 1;
		bool		is_beyond = search->finds_upper ? edge > search->excluded : edge < search->excluded;

		if (!is_beyond || !probe(search, edge) || !result_satisfies_bound(search))
			continue;
		search->has_excluded = false;
		if (search->finds_upper)
			bisect(search, edge, last);
		else
			bisect(search, first, edge);
	}
}

/* Returns the total change of the zone's offset near a time. */
static int64
offset_changes_near(const pg_tz *zone, double near)
{
	int64		center = (int64) Max(Min(near, END_TIMESTAMP - 2 * ZONE_WINDOW_USECS), MIN_TIMESTAMP);
	int64		total = 0;
	int64		size;

	for (int64 time = center - ZONE_WINDOW_USECS; next_zone_transition(zone, &time, center + ZONE_WINDOW_USECS, &size);)
	{
		if (llabs(time - center) <= size + ZONE_MARGIN_USECS)
			total += size;
	}
	return total;
}

/* Can adding months merge the timestamp's day with others?  That is assumed if the day is unknown. */
static bool
may_be_at_end_of_month(Timestamp timestamp, bool has_zone)
{
	struct pg_tm local;
	fsec_t		fraction;
	int			offset;

	if (timestamp2tm(timestamp, has_zone ? &offset : NULL, &local, &fraction, NULL, NULL) != 0)
		return true;
	return local.tm_mday >= FIRST_MERGED_DAY;
}

/* Returns the distance from the excluded input within which adding an interval may leave timestamps out of order. */
static int64
disorder_of_shift(const Search *search)
{
	const Step *step = search->inner;
	bool		has_zone = step->input_type == TIMESTAMPTZOID;
	int64		distance = 0;

	/* PostgreSQL adds the months and then the days in local time, and converts the sum back after each. */
	if (has_zone && (step->shift->month != 0 || step->shift->day != 0))
	{
		double		sign = step->function.fn_oid == F_TIMESTAMPTZ_MI_INTERVAL ? -1 : 1;
		double		after_days = DatumGetTimestampTz(search->excluded_result) - sign * step->shift->time;

		distance = offset_changes_near(step->zone, search->excluded) + offset_changes_near(step->zone, after_days) +
			offset_changes_near(step->zone, after_days - sign * step->shift->day * USECS_PER_DAY);
	}
	if (step->shift->month != 0 &&
		(distance > 0 || may_be_at_end_of_month(search->excluded + !search->finds_upper, has_zone)))
		distance += MERGED_DAYS_USECS;
	return distance;
}

/* Returns the distance from the excluded input within which results may be out of order. */
static int64
disorder(const Search *search)
{
	const Step *step = search->inner;

	if (step->zone == NULL)
		return ZONE_MARGIN_USECS;
	if (step->shift != NULL)
		return disorder_of_shift(search);
	/* Local times that the clocks skip are converted as if they had not changed yet. */
	if (step->input_type == TIMESTAMPOID && step->result_type == TIMESTAMPTZOID)
		return offset_changes_near(step->zone, DatumGetTimestampTz(search->excluded_result));
	return step == search->outer ? 0 : llabs(search->excluded / DIVISION_PRECISION);
}

/* ---- bounds ---- */

/* Turns a bound on the result of `outer` into one on the input of `inner`.  Returns false if there is none. */
static bool
bound_input(const Step *outer, const Step *inner, HtableBound *bound)
{
	Search		search = {outer, inner, *bound,.finds_upper = htable_bound_is_upper(bound)};
	Oid			type = inner->input_type;
	int64		margin;
	int64		limit;

	fmgr_info(get_opfamily_proc(lookup_type_cache(outer->result_type, TYPECACHE_BTREE_OPFAMILY)->btree_opf,
								outer->result_type, bound->type, BTORDER_PROC), &search.compare);
	for (const Step *step = outer; step <= inner; step++)
		search.finds_upper ^= step->kind == HTABLE_STEP_FALLING;
	if (type == DATEOID)
		bisect(&search, BISECTION_FIRST_DAY, BISECTION_LAST_DAY);
	else if (type == TIMESTAMPOID || type == TIMESTAMPTZOID)
		bisect(&search, BISECTION_FIRST_DAY * USECS_PER_DAY, BISECTION_LAST_DAY * USECS_PER_DAY);
	else
		bisect(&search, -htable_integer_type_max(type) - 1, htable_integer_type_max(type));
	if (search.has_excluded && type == TIMESTAMPTZOID && inner->shift == NULL && inner->zone != NULL)
		search_beyond_transitions(&search);
	if (!search.has_excluded)
		return false;
	margin = disorder(&search);
	if (pg_add_s64_overflow(search.excluded, search.finds_upper ? margin : -margin, &limit))
		return false;
	bound->op = search.finds_upper ? HTABLE_LT : HTABLE_GT;
	bound->value = htable_datum_of_internal_number(type, limit);
	bound->type = type;
	return true;
}

/* Appends to `bounds` the bound on the column that a bound on the result of n steps implies, if there is one. */
static List *
append_column_bound(List *bounds, const Step *steps, int n, HtableBound bound)
{
	MemoryContext probes = AllocSetContextCreate(CurrentMemoryContext, "htable_fdw probes", ALLOCSET_DEFAULT_SIZES);
	MemoryContext caller = MemoryContextSwitchTo(probes);
	bool		exists = true;

	for (int outer = 0, inner = 0; inner < n && exists; inner++)
	{
		if (!htable_type_is_discrete(steps[inner].input_type))
			continue;
		exists = bound_input(&steps[outer], &steps[inner], &bound);
		outer = inner + 1;
	}
	MemoryContextSwitchTo(caller);
	if (exists && n > 0)
		bound.value = datumCopy(bound.value, get_typbyval(bound.type), get_typlen(bound.type));
	MemoryContextDelete(probes);
	if (exists)
		bounds = lappend(bounds, memcpy(palloc(sizeof(bound)), &bound, sizeof(bound)));
	return bounds;
}

/* Returns an interval of the column for a range, or for each range of a multirange. */
static List *
intervals_of_ranges(const Step *steps, int n, Datum value, Oid type)
{
	Oid			member_type = get_multirange_range(type);
	TypeCacheEntry *entry = lookup_type_cache(OidIsValid(member_type) ? member_type : type, TYPECACHE_RANGE_INFO);
	RangeType  *only = OidIsValid(member_type) ? NULL : DatumGetRangeTypeP(value);
	RangeType **ranges = &only;
	int32		count = 1;
	List	   *intervals = NIL;

	if (only == NULL)
		multirange_deserialize(entry, DatumGetMultirangeTypeP(value), &count, &ranges);
	for (int i = 0; i < count; i++)
	{
		RangeBound	ends[2];
		bool		is_empty;
		List	   *bounds = NIL;

		CHECK_FOR_INTERRUPTS();
		range_deserialize(entry, ranges[i], &ends[0], &ends[1], &is_empty);
		if (is_empty)
			continue;
		for (const RangeBound *end = ends; end < ends + 2; end++)
		{
			HtableCompare op = end->inclusive ? HTABLE_GE : HTABLE_GT;
			HtableBound bound = {end->lower ? op : htable_compare_flip(op), end->val, entry->rngelemtype->type_id};

			if (!end->infinite)
				bounds = append_column_bound(bounds, steps, n, bound);
		}
		intervals = lappend(intervals, bounds);
	}
	return intervals;
}

List *
htable_monotonic_intervals(const List *cond, const HtableValues *values)
{
	HtableCompare op = intVal(lsecond(cond));
	int			n = list_length(lthird(cond));
	int			place = intVal(llast(cond));
	Step	   *steps = palloc_array(Step, n);
	Oid			type = getBaseType(values->types[place]);
	Datum	   *elements = &values->values[place];
	bool	   *nulls = &values->nulls[place];
	bool		has_null = *nulls;
	bool		is_monotonic = true;
	List	   *intervals = NIL;
	int			count = 1;

	for (int i = 0; i < n; i++)
		is_monotonic &= prepare_step(&steps[i], list_nth(lthird(cond), i), values, &has_null);
	if (has_null)
		return NIL;
	if (!is_monotonic)
		return list_make1(NIL);
	if (type_is_range(type) || type_is_multirange(type))
		return intervals_of_ranges(steps, n, *elements, type);
	if (type_is_array(type))
		count = htable_pushdown_elements(*elements, &type, &elements, &nulls);
	for (int i = 0; i < count; i++)
	{
		HtableBound bound = {op == HTABLE_EQ ? HTABLE_GE : op, elements[i], getBaseType(type)};
		List	   *bounds;

		CHECK_FOR_INTERRUPTS();
		if (nulls[i])
			continue;
		bounds = append_column_bound(NIL, steps, n, bound);
		if (op == HTABLE_EQ)
		{
			bound.op = HTABLE_LE;
			bounds = append_column_bound(bounds, steps, n, bound);
		}
		intervals = lappend(intervals, bounds);
	}
	return intervals;
}

List *
htable_monotonic_bucket(const List *planned, const HtableValues *values, Datum value)
{
	int			n = list_length(planned);
	Step	   *steps = palloc_array(Step, n);
	Search		search = {steps, &steps[n - 1]};
	bool		has_null = false;
	List	   *bounds;

	for (int i = 0; i < n; i++)
	{
		if (!prepare_step(&steps[i], list_nth(planned, i), values, &has_null))
			return NIL;
	}
	if (!probe(&search, get_typlen(search.inner->input_type) == 8 ? DatumGetInt64(value) : DatumGetInt32(value)))
		return NIL;
	bounds = append_column_bound(NIL, steps, n, (HtableBound) {HTABLE_GE, search.result.value, steps->result_type});
	return append_column_bound(bounds, steps, n, (HtableBound) {HTABLE_LE, search.result.value, steps->result_type});
}

Bitmapset *
htable_monotonic_places(const List *planned)
{
	Bitmapset  *places = NULL;

	foreach_ptr(List, step, planned)
	{
		for (int i = HTABLE_STEP_ARGUMENTS; i < list_length(step); i++)
		{
			int			place = list_nth_int(step, i);

			if (place >= 0)
				places = bms_add_member(places, place);
		}
	}
	return places;
}
