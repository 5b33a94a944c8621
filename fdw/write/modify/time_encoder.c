/*
 * time_encoder.c
 *		Takes the timestamp and the TTL of a written row from its slot, and refuses times that could not be read back.
 */
#include "modify.h"

#include "catalog/pg_type.h"
#include "common/int.h"

static void
take_ttl(const HtableColumn *column, TupleTableSlot *slot, HtableRow *row)
{
	Datum		value = slot->tts_values[column->attnum - 1];
	int64		ms;
	int64		start = row->timestamp >= 0 ? row->timestamp : HTABLE_FIRST_INFINITE_MS;
	int64		end;

	if (slot->tts_isnull[column->attnum - 1])
		return;
	if (column->typid == INT8OID)
		ms = DatumGetInt64(value);
	else
	{
		Interval   *interval = DatumGetIntervalP(value);

		if (interval->month != 0)
			ereport(ERROR,
					(errcode(ERRCODE_INVALID_PARAMETER_VALUE),
					 errmsg("months and years of column \"%s\" have no fixed length", column->name),
					 errhint("Write the interval in days or smaller units.")));
		/* In milliseconds both terms are below 2^58. */
		ms = interval->day * MS_PER_DAY + interval->time / 1000;
	}
	if (ms <= 0)
		ereport(ERROR,
				(errcode(ERRCODE_INVALID_PARAMETER_VALUE),
				 errmsg("column \"%s\" must be at least one millisecond", column->name)));

	/*
	 * HBase adds the TTL to the cell's time, and takes the cell as expired if the sum overflows
	 * (ScanQueryMatcher.isCellTTLExpired).  A cell that outlives all times needs no TTL.
	 */
	if (!pg_add_s64_overflow(start, ms, &end))
		row->ttl = ms;
}

/* A moment in ms since 1970.  Errors: 22008 for what HBase's timestamps cannot be. */
static int64
timestamp_of(const HtableColumn *column, Datum value)
{
	int64		ms;

	if (column->typid == INT8OID)
		ms = DatumGetInt64(value);
	else
	{
		TimestampTz moment = DatumGetTimestampTz(value);

		ms = htable_instant_floor(moment);
		if (TIMESTAMP_NOT_FINITE(moment))
			ereport(ERROR,
					(errcode(ERRCODE_DATETIME_VALUE_OUT_OF_RANGE),
					 errmsg("cells cannot have an infinite timestamp, as in column \"%s\"", column->name)));
		if (moment % 1000 != 0)
			ereport(ERROR,
					(errcode(ERRCODE_DATETIME_VALUE_OUT_OF_RANGE),
					 errmsg("HBase keeps timestamps in milliseconds, column \"%s\" has more digits", column->name),
					 errhint("Round the value, or declare the column with a precision of 3.")));
	}
	if (ms < 0 || ms == RC_TIMESTAMP_LATEST)
		ereport(ERROR,
				(errcode(ERRCODE_DATETIME_VALUE_OUT_OF_RANGE),
				 errmsg("timestamp of column \"%s\" is out of range for HBase", column->name)));
	return ms;
}

/* A read would take the time for one of our century in a finer unit, and fail. */
static void
raise_unreadable_time(const HtableColumn *column)
{
	ereport(ERROR,
			(errcode(ERRCODE_DATETIME_FIELD_OVERFLOW),
			 errmsg("time is out of range for column \"%s\"", column->name),
			 errdetail("It lies after the year 9999, and would be read as a time in a finer unit.")));
}

/* What was read goes back, as a dump does; a row cannot be written into another time. */
static void
check_as_of(const HtableMapping *mapping, TupleTableSlot *slot)
{
	if (htable_is_given(mapping->as_of, slot) &&
		!htable_asof_is_read(mapping, slot->tts_values[mapping->as_of->attnum - 1]))
		ereport(ERROR,
				(errcode(ERRCODE_FEATURE_NOT_SUPPORTED),
				 errmsg("column \"%s\" of foreign table \"%s\" cannot be written",
						mapping->as_of->name, mapping->relname),
				 errdetail("An \":as_of\" column is a parameter of scans."),
				 errhint("Omit the column, or set it to \"%s\".",
						 mapping->as_of->typid == INT8OID ? "9223372036854775807" : "infinity")));
}

void
htable_encode_times(const HtableMapping *mapping, const HtableTimeColumns *times, TupleTableSlot *slot, HtableRow *row)
{
	foreach_ptr(const HtableColumn, column, times->unix_times)
	{
		if (htable_is_given(column, slot) &&
			htable_value_suggests_finer_unit(column->codec, slot->tts_values[column->attnum - 1]))
			raise_unreadable_time(column);
	}
	row->has_own_time = times->writes_timestamp && htable_is_given(mapping->timestamp, slot);
	if (row->has_own_time)
		row->timestamp = timestamp_of(mapping->timestamp,
									  slot->tts_values[mapping->timestamp->attnum - 1]);
	if (row->has_own_time && mapping->timestamp->typid != INT8OID && htable_instant_is_plausible(row->timestamp / 1000))
		raise_unreadable_time(mapping->timestamp);
	if (times->writes_ttl)
		take_ttl(mapping->ttl, slot, row);
	check_as_of(mapping, slot);
}
