/*
 * avro_text.c
 *		Converts Avro's scalars to their text form, and its dates and times to those of PostgreSQL.
 */
#include "records.h"

#include "common/int.h"
#include "common/shortest_dec.h"
#include "utils/builtins.h"
#include "utils/uuid.h"

#define UNIX_TO_POSTGRES_EPOCH_DAYS	(POSTGRES_EPOCH_JDATE - UNIX_EPOCH_JDATE)

/* ---- dates and times ---- */

static bool
report_out_of_range(const char *type, int64 number, HtableBadValue *bad)
{
	return htable_bad_value(bad, ERRCODE_DATETIME_VALUE_OUT_OF_RANGE,
							"Avro value " INT64_FORMAT " is out of range for type %s", number, type);
}

/*
 * Converts a day of the hybrid Julian/Gregorian calendar to the proleptic Gregorian day with the same year, month and
 * day of the month.  Argument and result are days since 2000-01-01.
 */
static int64
hybrid_to_gregorian_day(int64 day)
{
	/*
	 * In this calculation years begin in March and count from 4801 BC.  Four years have 1461 days; five months have
	 * 153.
	 */
	int64		count = day + POSTGRES_EPOCH_JDATE + 32082;
	int			year = (int) ((4 * count + 3) / 1461);
	int			in_year = (int) (count - INT64CONST(1461) * year / 4);
	int			month = (5 * in_year + 2) / 153;

	if (!IS_VALID_DATE(day) || day + POSTGRES_EPOCH_JDATE >= date2j(1582, 10, 15))
		return day;
	return date2j(year - 4800 + month / 10, (month + 2) % 12 + 1, in_year - (153 * month + 2) / 5 + 1) -
		POSTGRES_EPOCH_JDATE;
}

/*
 * Converts a timestamp from the hybrid calendar to the Gregorian one.  Fails before 1900 if the calendar depends on the
 * writer's time zone, because java.util and java.time then disagree on zone offsets.
 */
static bool
hybrid_to_gregorian_timestamp(const rc_avro_value *value, Timestamp *timestamp, HtableBadValue *bad)
{
	int64		day = *timestamp / USECS_PER_DAY - (*timestamp % USECS_PER_DAY < 0);

	if (*value->type->calendar == RC_AVRO_HYBRID_LOCAL && day + POSTGRES_EPOCH_JDATE < date2j(1900, 1, 1))
		return htable_file_value_error(bad, ERRCODE_DATETIME_VALUE_OUT_OF_RANGE,
									   "Write the file with spark.sql.avro.datetimeRebaseModeInWrite=CORRECTED, "
									   "or declare the column as bigint.",
									   "Avro timestamp before 1900 is in a legacy calendar that depends on "
									   "the writer's time zone");
	*timestamp += (hybrid_to_gregorian_day(day) - day) * USECS_PER_DAY;
	return true;
}

bool
htable_avro_to_date(const rc_avro_value *value, DateADT *date, HtableBadValue *bad)
{
	int64		days = value->integer - UNIX_TO_POSTGRES_EPOCH_DAYS;

	if (*value->type->calendar != RC_AVRO_GREGORIAN)
		days = hybrid_to_gregorian_day(days);
	*date = (DateADT) days;
	return IS_VALID_DATE(days) || report_out_of_range("date", value->integer, bad);
}

bool
htable_avro_to_time(const rc_avro_value *value, TimeADT *time, HtableBadValue *bad)
{
	int64		per_second = value->type->per_second;
	bool		valid = value->integer >= 0 && value->integer <= SECS_PER_DAY * per_second;

	*time = valid ? value->integer * (USECS_PER_SEC / per_second) : 0;
	return valid || report_out_of_range("time", value->integer, bad);
}

bool
htable_avro_to_timestamp(const rc_avro_value *value, Timestamp *timestamp, HtableBadValue *bad)
{
	int64		number = value->integer;
	int64		epoch_shift = HTABLE_EPOCH_SHIFT_MS * 1000;
	int64		usecs_per_unit = 1;

	if (value->type->per_second == NSECS_PER_SEC)
		number = htable_round_nanoseconds(number);
	else if (value->type->per_second == 1000)
	{
		epoch_shift = HTABLE_EPOCH_SHIFT_MS;
		usecs_per_unit = 1000;
	}
	/* The epoch is shifted first, since PostgreSQL's last years do not fit into microseconds since 1970. */
	if (pg_sub_s64_overflow(number, epoch_shift, timestamp) ||
		pg_mul_s64_overflow(*timestamp, usecs_per_unit, timestamp) || !IS_VALID_TIMESTAMP(*timestamp))
		return report_out_of_range("timestamp", value->integer, bad);
	return *value->type->calendar == RC_AVRO_GREGORIAN || value->type->logical != RC_AVRO_TIMESTAMP ||
		hybrid_to_gregorian_timestamp(value, timestamp, bad);
}

/* Converts an Avro duration: three unsigned little-endian 32-bit numbers for months, days and milliseconds. */
static bool
avro_duration_to_interval(const rc_avro_value *value, Interval *interval, HtableBadValue *bad)
{
	uint32		parts[3] = {0};

	Assert(value->bytes.len == sizeof(parts));
	for (int i = 0; i < sizeof(parts); i++)
		parts[i / 4] |= (uint32) value->bytes.data[i] << 8 * (i % 4);
	*interval = (Interval) {.month = (int32) parts[0],.day = (int32) parts[1],.time = parts[2] * INT64CONST(1000)};
	return Max(parts[0], parts[1]) <= PG_INT32_MAX || report_out_of_range("interval", Max(parts[0], parts[1]), bad);
}

/* ---- text forms ---- */

/* Formats a date, time, duration or timestamp into `buffer`, which must have MAXDATELEN + 1 bytes. */
static bool
format_date_or_time(const rc_avro_value *value, bool for_json, char *buffer, HtableBadValue *bad)
{
	struct pg_tm tm = {0};
	struct pg_itm itm;
	fsec_t		fsec;
	DateADT		date;
	int64		us;
	Interval	interval;

	switch (value->type->logical)
	{
		case RC_AVRO_DATE:
			if (!htable_avro_to_date(value, &date, bad))
				return false;
			j2date(date + POSTGRES_EPOCH_JDATE, &tm.tm_year, &tm.tm_mon, &tm.tm_mday);
			EncodeDateOnly(&tm, USE_ISO_DATES, buffer);
			return true;
		case RC_AVRO_TIME:
			if (!htable_avro_to_time(value, &us, bad))
				return false;
			time2tm(us, &tm, &fsec);
			EncodeTimeOnly(&tm, fsec, false, 0, USE_ISO_DATES, buffer);
			return true;
		case RC_AVRO_DURATION:
			if (!avro_duration_to_interval(value, &interval, bad))
				return false;
			interval2itm(interval, &itm);
			EncodeInterval(&itm, INTSTYLE_POSTGRES, buffer);
			return true;
		default:
			if (!htable_avro_to_timestamp(value, &us, bad))
				return false;
			if (timestamp2tm(us, NULL, &tm, &fsec, NULL, NULL) != 0)
				return report_out_of_range("timestamp", value->integer, bad);

			/* EncodeDateTime prints the time zone only if tm_isdst is known (not negative). */
			tm.tm_isdst = 0;
			EncodeDateTime(&tm, fsec, value->type->logical == RC_AVRO_TIMESTAMP, 0, NULL,
						   for_json ? USE_XSD_DATES : USE_ISO_DATES, buffer);
			return true;
	}
}

static bool
append_decimal_as_text(const rc_avro_value *value, StringInfo out, HtableBadValue *bad)
{
	char	   *text;
	rc_status	status = rc_avro_decimal_to_text(&htable_codec_host, value, &text);

	htable_codec_check_memory(status);
	if (status != RC_OK)
		return htable_bad_value(bad, ERRCODE_NUMERIC_VALUE_OUT_OF_RANGE,
								"Avro decimal is malformed or out of range for type numeric");
	appendStringInfoString(out, text);
	pfree(text);
	return true;
}

static void
format_uuid(rc_bytes bytes, char *buffer)
{
	Assert(bytes.len == UUID_LEN);
	for (int i = 0; i < UUID_LEN; i++)
	{
		if (i == 4 || i == 6 || i == 8 || i == 10)
			*buffer++ = '-';
		buffer += hex_encode((const char *) &bytes.data[i], 1, buffer);
	}
	*buffer = '\0';
}

bool
htable_avro_append_text_form(const rc_avro_value *value, bool for_json, StringInfo out, HtableBadValue *bad)
{
	const rc_avro_type *type = value->type;
	char		buffer[MAXDATELEN + 1];

	if (type->logical == RC_AVRO_DECIMAL || type->logical == RC_AVRO_BIG_DECIMAL)
		return append_decimal_as_text(value, out, bad);
	if (type->logical == RC_AVRO_UUID)
		format_uuid(value->bytes, buffer);
	else if (type->logical != RC_AVRO_PLAIN)
	{
		if (!format_date_or_time(value, for_json, buffer, bad))
			return false;
	}
	else if (type->kind == RC_AVRO_BOOLEAN)
		strlcpy(buffer, value->integer ? "true" : "false", sizeof(buffer));
	else if (type->kind == RC_AVRO_FLOAT)
		float_to_shortest_decimal_buf((float) value->real, buffer);
	else if (type->kind == RC_AVRO_DOUBLE)
		double_to_shortest_decimal_buf(value->real, buffer);
	else
		pg_lltoa(value->integer, buffer);
	appendStringInfoString(out, buffer);
	return true;
}

bool
htable_avro_check_utf8(rc_bytes text, HtableBadValue *bad)
{
	int			valid = pg_encoding_verifymbstr(PG_UTF8, (const char *) text.data, text.len);

	return valid == text.len ||
		htable_bad_value(bad, ERRCODE_CHARACTER_NOT_IN_REPERTOIRE,
						 "invalid byte sequence for encoding \"UTF8\": 0x%02x", text.data[valid]);
}
