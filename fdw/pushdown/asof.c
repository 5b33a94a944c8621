/*
 * asof.c
 *		Reading the past: as of which moment a scan reads.
 *
 * ":as_of" is no data but a parameter: "as_of = expression" reads every cell as
 * it was then, by a time range that ends there.  So it can be said once, by an
 * equality at the top of WHERE, and of nothing that a join or the row itself
 * decides; everything else would give other rows than it says, and is refused
 * while planning.  Where a query says nothing, the option "as_of" of the
 * foreign table counts, then the setting htable_fdw.as_of; else everything is
 * read, and the column shows infinity.
 *
 * Option and setting are looked at when the scan begins, not when it is planned.
 */
#include "pushdown.h"

#include "access/parallel.h"
#include "catalog/pg_type.h"
#include "utils/builtins.h"
#include "utils/date.h"
#include "utils/guc.h"
#include "utils/timestamp.h"

/* What the text of the setting says: a moment in ms (-1: none), or why it is no moment. */
typedef struct Setting
{
	int64		ms;
	char		reason[100];	/* "": it is one */
} Setting;

#define SETTING_HINT	"Write it as in \"2024-05-31 12:00:00+02\", or as milliseconds since 1970."

static char *setting_text;
static Setting setting = {-1, ""};
static bool defining_setting;

/* ---- the setting ---- */

/*
 * Would core, told that a value is none, go on with a WARNING and the value
 * before?  It does for what was set before the library was loaded, and for what
 * roles, databases and files say.  Reads would be of the present then.
 */
static bool
refusal_is_lost(GucSource source)
{
	return defining_setting || source <= PGC_S_DATABASE_USER || InitializingParallelWorker;
}

static bool
check_setting(char **newval, void **extra, GucSource source)
{
	Setting    *new = compat_guc_alloc(sizeof(Setting));
	const char *reason;

	if (new == NULL)
		return false;
	new->ms = -1;
	new->reason[0] = '\0';
	*extra = new;
	if (*newval == NULL || **newval == '\0')
		return true;
	reason = htable_instant_parse(*newval, &new->ms);
	if (reason == NULL)
		return true;
	if (refusal_is_lost(source))
	{
		new->ms = -1;
		strlcpy(new->reason, reason, sizeof(new->reason));
		return true;
	}
	GUC_check_errdetail("%s", reason);
	GUC_check_errhint(SETTING_HINT);
	return false;
}

static void
assign_setting(const char *newval, void *extra)
{
	setting = *(Setting *) extra;
}

/* The moment that the setting says, -1: none.  Errors: 22023 where nobody can tell which. */
static int64
setting_moment(void)
{
	if (setting.reason[0] != '\0')
		ereport(ERROR,
				(errcode(ERRCODE_INVALID_PARAMETER_VALUE),
				 errmsg("invalid value for parameter \"%s\": \"%s\"", "htable_fdw.as_of", setting_text),
				 errdetail("%s", setting.reason),
				 errhint(SETTING_HINT)));
	return setting.ms;
}

void
htable_asof_init(void)
{
	defining_setting = true;
	DefineCustomStringVariable("htable_fdw.as_of",
							   "Reads foreign tables as of this point in time, unless the query or the table sets another.",
							   NULL, &setting_text, "", PGC_USERSET, 0,
							   check_setting, assign_setting, NULL);
	defining_setting = false;
}

/* ---- execution ---- */

/* The end of the time range (exclusive) of a read as of a moment; 0: there are no such cells. */
static int64
range_end(int64 ms)
{
	if (ms < 0)
		return 0;
	return ms >= PG_INT64_MAX - 1 ? PG_INT64_MAX : ms + 1;
}

static HtableAsOf
as_of_ms(const HtableColumn *column, int64 ms)
{
	HtableAsOf	as_of = {range_end(ms), 0, true};

	if (column != NULL)
		as_of.shown = htable_instant_show(column->typid, ms);
	return as_of;
}

static HtableAsOf
as_of_moment(TimestampTz moment)
{
	HtableAsOf	as_of = {0, TimestampTzGetDatum(moment), true};

	if (TIMESTAMP_IS_NOEND(moment))
		as_of.time_to = PG_INT64_MAX;
	else if (!TIMESTAMP_IS_NOBEGIN(moment))
		as_of.time_to = range_end(htable_instant_floor(moment));
	return as_of;
}

/* What a condition says. */
static HtableAsOf
as_of_value(const HtableColumn *column, Datum value, Oid type)
{
	switch (type)
	{
		case INT2OID:
			return as_of_ms(column, DatumGetInt16(value));
		case INT4OID:
			return as_of_ms(column, DatumGetInt32(value));
		case INT8OID:
			return as_of_ms(column, DatumGetInt64(value));
		case TIMESTAMPOID:
			value = DirectFunctionCall1(timestamp_timestamptz, value);
			break;
		case DATEOID:
			value = DirectFunctionCall1(date_timestamptz, value);
			break;
		default:
			break;
	}
	return as_of_moment(DatumGetTimestampTz(value));
}

/* Without a condition: the foreign table's option, the setting, or the end of all times. */
HtableAsOf
htable_asof_declared(const HtableMapping *mapping)
{
	HtableAsOf	now = {PG_INT64_MAX, 0, false};
	int64		ms = mapping->as_of_option;

	if (ms < 0)
		ms = setting_moment();
	if (ms >= 0)
		return as_of_ms(mapping->as_of, ms);
	if (mapping->as_of != NULL)
		now.shown = htable_instant_show(mapping->as_of->typid, PG_INT64_MAX);
	return now;
}

bool
htable_asof_is_read(const HtableMapping *mapping, Datum value)
{
	/* bigint and timestamptz are both 64 bits */
	int64		moment = DatumGetInt64(value);

	return moment == DatumGetInt64(htable_instant_show(mapping->as_of->typid, PG_INT64_MAX)) ||
		moment == DatumGetInt64(htable_asof_declared(mapping).shown);
}

/* The moment of this (re)scan; false: it is NULL, for which no row is read. */
bool
htable_asof_resolve(List *conds, const HtableMapping *mapping, const HtableValues *values,
					HtableAsOf *as_of)
{
	int			place;

	if (conds == NIL)
	{
		*as_of = htable_asof_declared(mapping);
		return true;
	}
	place = intVal(llast((List *) linitial(conds)));
	if (values->nulls[place])
		return false;
	*as_of = as_of_value(mapping->as_of, values->values[place], values->types[place]);
	return true;
}
