/*
 * codec_postgres.c
 *		Encoding "postgres": stores every value of every type; for the common types, the bytes sort as the values do.
 *
 * This file has the types of a fixed width, and numeric.  codec_postgres_text.c has the others.
 *
 * No value is rounded or normalized, except that all NaNs are stored alike.  Where equal values differ, as 0
 * and -0 or 1.5 and 1.50 do, a cell keeps the difference.  A row key must be unique, so it accepts only
 * the simplest of such values (0, 1.5).  Decoders refuse all bytes that no encoder writes.
 */
#include "codec_kind.h"

#include <math.h>

#include "catalog/pg_type.h"
#include "utils/builtins.h"
#include "utils/date.h"
#include "utils/numeric.h"
#include "utils/timestamp.h"

/* Bytes of a stored interval's sortable prefix: its total length, as days and microseconds. */
#define INTERVAL_SORT_PREFIX_BYTES	16

/* Bytes of a stored interval: the sortable prefix, followed by the fields month and day. */
#define STORED_INTERVAL_BYTES			24

/* Bytes at the end of a numeric in a cell that store its display scale (digits after the point). */
#define NUMERIC_SCALE_SUFFIX_BYTES				2

bool
htable_postgres_report_malformed(HtableCodec *codec, const char *data, Size len, HtableBadValue *bad)
{
	if (codec->width > 0 && len != codec->width)
		return htable_bad_length(bad, len, codec->width);
	return htable_bad_value(bad, ERRCODE_INVALID_BINARY_REPRESENTATION, "malformed %s of encoding \"postgres\": \"%s\"",
							format_type_be(((HtableCodecState *) codec)->base_type), htable_show_bytes(data, len));
}

void
htable_postgres_refuse_key_value(const char *shown, const char *hint)
{
	ereport(ERROR,
			(errcode(ERRCODE_INVALID_PARAMETER_VALUE),
			 errmsg("value \"%s\" cannot be in a row key of encoding \"postgres\"", shown),
			 errdetail("It would be read back as an equal value that is written differently."),
			 errhint("%s", hint)));
}

static bool
codec_is_for_row_key(const HtableCodec *codec)
{
	return ((const HtableCodecState *) codec)->in_key;
}

/* ---- boolean ---- */

static bool
decode_bool(HtableCodec *codec, const char *data, Size len, Datum *value, HtableBadValue *bad)
{
	if (unlikely(len != 1 || (uint8_t) data[0] > 1))
		return htable_postgres_report_malformed(codec, data, len, bad);
	*value = BoolGetDatum(data[0] != 0);
	return true;
}

/* ---- pg_lsn, whose text form differs between PostgreSQL's releases ---- */

HTABLE_DEFINE_NUMBER(lsn, Int64, int64_t, 8, rc_binary_get_int64, rc_binary_put_int64,
					 htable_bad_length(bad, len, 8))

/* ---- floating-point numbers: as in OrderedBytes, without the header ---- */

void
htable_postgres_put_float(const HtableCodec *codec, double number, uint8_t *out)
{
	uint8_t		ordered[1 + sizeof(double)];

	if (codec->width == sizeof(float))
		rc_ordered_put_float(ordered, (float) number);
	else
		rc_ordered_put_double(ordered, number);
	memcpy(out, ordered + 1, codec->width);
}

static bool
is_negative_zero(double number)
{
	return number == 0 && signbit(number);
}

static bool
decode_float(HtableCodec *codec, const char *data, Size len, Datum *value, HtableBadValue *bad)
{
	bool		is_real = codec->width == sizeof(float);
	uint8_t		ordered[1 + sizeof(double)] = {is_real ? RC_ORDERED_FLOAT : RC_ORDERED_DOUBLE};
	rc_bytes	in = {ordered, 1 + len};
	float		real = 0;
	double		number = 0;

	if (unlikely(len != codec->width))
		return htable_bad_length(bad, len, codec->width);
	memcpy(ordered + 1, data, len);
	if (is_real)
	{
		if (!rc_ordered_get_float(in, &real) || (codec_is_for_row_key(codec) && is_negative_zero(real)))
			return htable_postgres_report_malformed(codec, data, len, bad);
		*value = Float4GetDatum(real);
	}
	else
	{
		if (!rc_ordered_get_double(in, &number) || (codec_is_for_row_key(codec) && is_negative_zero(number)))
			return htable_postgres_report_malformed(codec, data, len, bad);
		*value = Float8GetDatum(number);
	}
	return true;
}

static void
encode_float(HtableCodec *codec, Datum value, StringInfo out)
{
	double		number = codec->width == sizeof(float) ? DatumGetFloat4(value) : DatumGetFloat8(value);
	uint8_t		bytes[sizeof(double)];

	if (codec_is_for_row_key(codec) && is_negative_zero(number))
		htable_postgres_refuse_key_value("-0", "Write zero without a sign. Adding 0 to the value removes it.");
	htable_postgres_put_float(codec, number, bytes);
	appendBinaryStringInfo(out, (char *) bytes, codec->width);
}

/* ---- numeric: as in OrderedBytes, with all digits ---- */

static int
scale_of_numeric_text(const char *text)
{
	const char *point = strchr(text, '.');

	return point != NULL ? (int) strlen(point + 1) : 0;
}

static bool
numeric_text_is_finite(const char *text)
{
	return isdigit((unsigned char) text[text[0] == '-' ? 1 : 0]);
}

/* Pads a number's text with trailing zeros up to the scale.  Returns NULL if the number cannot have this scale. */
static char *
pad_numeric_text_to_scale(char *text, int scale)
{
	int			zeros = scale - scale_of_numeric_text(text);

	if (zeros == 0)
		return text;
	if (zeros < 0 || !numeric_text_is_finite(text))
		return NULL;
	return psprintf("%s%s%0*d", text, zeros == scale ? "." : "", zeros, 0);
}

/* Decodes a cell without text in between.  Returns false unless it has a short number that fits the type as it is. */
static bool
decode_short_numeric(const HtableCodecState *state, rc_bytes number, int scale, Datum *value)
{
	int32		typmod = state->base_typmod;
	int64_t		scaled;

	if (!rc_ordered_numeric_to_scaled(number, scale, &scaled) || scale > RC_ORDERED_SCALED_DIGITS)
		return false;
	if (typmod >= 0)
	{
		int			precision = (typmod - VARHDRSZ) >> 16;
		int64		limit = 1;

		for (int i = 0; i < Min(precision, RC_ORDERED_SCALED_DIGITS); i++)
			limit *= 10;
		if (scale != htable_numeric_scale(typmod) || scaled >= limit || scaled <= -limit)
			return false;
	}
	*value = NumericGetDatum(int64_div_fast_to_numeric(scaled, scale));
	return true;
}

static bool
decode_numeric(HtableCodec *codec, const char *data, Size len, Datum *value, HtableBadValue *bad)
{
	HtableCodecState *state = (HtableCodecState *) codec;
	Size		scale_bytes = state->in_key ? 0 : NUMERIC_SCALE_SUFFIX_BYTES;
	rc_bytes	number = {(const uint8_t *) data, len - scale_bytes};
	int			scale = 0;
	char	   *text = NULL;
	rc_status	status;

	if (len <= scale_bytes)
		return htable_postgres_report_malformed(codec, data, len, bad);
	if (!state->in_key)
		scale = (uint8_t) data[len - 2] << BITS_PER_BYTE | (uint8_t) data[len - 1];
	if (!state->in_key && decode_short_numeric(state, number, scale, value))
		return true;
	status = rc_ordered_numeric_to_text(&htable_codec_host, number, &text);
	htable_codec_check_memory(status);
	if (status != RC_OK)
		return htable_postgres_report_malformed(codec, data, len, bad);
	if (numeric_text_is_finite(text) && !htable_numeric_fits_scale(state, text))
		return htable_bad_value(bad, ERRCODE_NUMERIC_VALUE_OUT_OF_RANGE,
								"value %s has more digits than the column's type", text);
	if (!state->in_key)
		text = pad_numeric_text_to_scale(text, scale);
	if (text == NULL)
		return htable_postgres_report_malformed(codec, data, len, bad);
	return htable_input(state, text, value, bad);
}

static void
encode_numeric(HtableCodec *codec, Datum value, StringInfo out)
{
	const HtableCodecState *state = (HtableCodecState *) codec;
	char	   *text = DatumGetCString(DirectFunctionCall1(numeric_out, value));
	int			scale = scale_of_numeric_text(text);

	if (state->in_key && state->base_typmod < 0 && scale > 0 && text[strlen(text) - 1] == '0')
		htable_postgres_refuse_key_value(text, "Declare the column with a scale, "
										 "or remove the trailing zeros with trim_scale().");
	htable_append_ordered_numeric(text, 0, out);
	if (!state->in_key)
	{
		appendStringInfoChar(out, (char) (scale >> BITS_PER_BYTE));
		appendStringInfoChar(out, (char) scale);
	}
	pfree(text);
}

/* ---- dates and times: PostgreSQL's internal integers, in offset binary ---- */

static bool
report_datetime_out_of_range(HtableCodec *codec, int64 number, HtableBadValue *bad)
{
	const HtableCodecState *state = (HtableCodecState *) codec;

	return htable_bad_value(bad, ERRCODE_DATETIME_VALUE_OUT_OF_RANGE,
							"stored number " INT64_FORMAT " is no value of type %s",
							number, format_type_with_typemod(state->base_type, state->base_typmod));
}

/* Does the time fit the column's precision?  Rounding it on reading could move it across a pushed-down bound. */
static bool
time_fits_column_precision(const HtableCodec *codec, int64 microseconds)
{
	int64		step = htable_precision_step(codec);

	return step == 0 || microseconds % step == 0;
}

static bool
decode_date(HtableCodec *codec, const char *data, Size len, Datum *value, HtableBadValue *bad)
{
	int64		days;

	if (unlikely(!htable_offset_binary_read(codec, data, len, &days, bad)))
		return false;
	*value = DateADTGetDatum((DateADT) days);
	return IS_VALID_DATE(days) || DATE_NOT_FINITE(days) || report_datetime_out_of_range(codec, days, bad);
}

static void
encode_date(HtableCodec *codec, Datum value, StringInfo out)
{
	htable_offset_binary_append(codec, DatumGetDateADT(value), out);
}

static bool
decode_time(HtableCodec *codec, const char *data, Size len, Datum *value, HtableBadValue *bad)
{
	int64		time;

	if (unlikely(!htable_offset_binary_read(codec, data, len, &time, bad)))
		return false;
	*value = TimeADTGetDatum(time);
	return (time >= 0 && time <= USECS_PER_DAY && time_fits_column_precision(codec, time)) ||
		report_datetime_out_of_range(codec, time, bad);
}

static bool
decode_timestamp(HtableCodec *codec, const char *data, Size len, Datum *value, HtableBadValue *bad)
{
	int64		timestamp;

	if (unlikely(!htable_offset_binary_read(codec, data, len, &timestamp, bad)))
		return false;
	*value = TimestampGetDatum(timestamp);
	return (IS_VALID_TIMESTAMP(timestamp) && time_fits_column_precision(codec, timestamp)) ||
		TIMESTAMP_NOT_FINITE(timestamp) || report_datetime_out_of_range(codec, timestamp, bad);
}

static void
encode_timestamp(HtableCodec *codec, Datum value, StringInfo out)
{
	if (!TIMESTAMP_NOT_FINITE(DatumGetTimestamp(value)))
		htable_timestamp_check(DatumGetTimestamp(value));
	htable_offset_binary_append(codec, DatumGetTimestamp(value), out);
}

/* ---- interval ---- */

/* Returns an interval's months and days as days.  PostgreSQL compares intervals with 30-day months and 24-hour days. */
static int64
months_and_days_as_days(const Interval *interval)
{
	return (int64) interval->month * DAYS_PER_MONTH + interval->day;
}

static void
write_sortable_interval(const Interval *interval, uint8_t *out)
{
	int64		rest = interval->time % USECS_PER_DAY;
	int64		days = months_and_days_as_days(interval) + interval->time / USECS_PER_DAY;

	if (rest < 0)
	{
		days--;
		rest += USECS_PER_DAY;
	}
	rc_binary_put_int64(out, days ^ PG_INT64_MIN);
	rc_binary_put_int64(out + 8, rest);
	rc_binary_put_int32(out + 16, interval->month);
	rc_binary_put_int32(out + 20, interval->day);
}

static bool
decode_interval(HtableCodec *codec, const char *data, Size len, Datum *value, HtableBadValue *bad)
{
	const uint8_t *in = (const uint8_t *) data;
	int32		typmod = ((HtableCodecState *) codec)->base_typmod;
	Interval   *interval = palloc(sizeof(Interval));
	uint8_t		reencoded[STORED_INTERVAL_BYTES];
	int64_t		days;
	int64_t		rest;

	if (unlikely(len != STORED_INTERVAL_BYTES))
		return htable_bad_length(bad, len, STORED_INTERVAL_BYTES);
	rc_binary_get_int64((rc_bytes) {in, 8}, &days);
	rc_binary_get_int64((rc_bytes) {in + 8, 8}, &rest);
	rc_binary_get_int32((rc_bytes) {in + 16, 4}, &interval->month);
	rc_binary_get_int32((rc_bytes) {in + 20, 4}, &interval->day);

	/* Computing the time field may wrap around; re-encoding the interval below detects such invalid bytes. */
	interval->time =
		(int64) (((uint64) (days ^ PG_INT64_MIN) - (uint64) months_and_days_as_days(interval)) * USECS_PER_DAY +
				 (uint64) rest);
	write_sortable_interval(interval, reencoded);
	if (memcmp(reencoded, in, len) != 0)
		return htable_postgres_report_malformed(codec, data, len, bad);
	*value = IntervalPGetDatum(interval);
	if (typmod >= 0 && memcmp(DatumGetIntervalP(DirectFunctionCall2(interval_scale, *value, Int32GetDatum(typmod))),
							  interval, sizeof(Interval)) != 0)
		return htable_bad_value(bad, ERRCODE_DATETIME_VALUE_OUT_OF_RANGE,
								"the interval has more fields or digits than the column's type");
	return true;
}

static void
encode_interval(HtableCodec *codec, Datum value, StringInfo out)
{
	uint8_t		bytes[STORED_INTERVAL_BYTES];

	write_sortable_interval(DatumGetIntervalP(value), bytes);
	appendBinaryStringInfo(out, (char *) bytes, STORED_INTERVAL_BYTES);
}

static void
encode_interval_range_bound(HtableCodec *codec, Datum value, StringInfo out)
{
	encode_interval(codec, value, out);
	out->len -= STORED_INTERVAL_BYTES - INTERVAL_SORT_PREFIX_BYTES;
}

/* ---- the kinds ---- */

/* The encoders and decoders of the types that are stored differently in a row key than in a cell. */
static const HtableCodecKind key_kinds[] = {
	{FLOAT4OID, decode_float, encode_float, true, HTABLE_KEY_ORDERED_FLOAT, 4},
	{FLOAT8OID, decode_float, encode_float, true, HTABLE_KEY_ORDERED_FLOAT, 8},
	{NUMERICOID, decode_numeric, encode_numeric, true, HTABLE_KEY_BYTES, 0, htable_bound_ordered_numeric},
	{INTERVALOID, decode_interval, encode_interval, false, HTABLE_KEY_OPAQUE, STORED_INTERVAL_BYTES},
};

static const HtableCodecKind kinds[] = {
	{BOOLOID, decode_bool, htable_encode_bool_01, true, HTABLE_KEY_BYTES, 1},
	{INT2OID, htable_decode_offset_binary, htable_encode_offset_binary, true, HTABLE_KEY_ORDERED_INTEGER, 2},
	{INT4OID, htable_decode_offset_binary, htable_encode_offset_binary, true, HTABLE_KEY_ORDERED_INTEGER, 4},
	{INT8OID, htable_decode_offset_binary, htable_encode_offset_binary, true, HTABLE_KEY_ORDERED_INTEGER, 8},
	{CASHOID, htable_decode_offset_binary, htable_encode_offset_binary, true, HTABLE_KEY_BYTES, 8},
	{PG_LSNOID, decode_lsn, encode_lsn, true, HTABLE_KEY_BYTES, 8},
	{FLOAT4OID, decode_float, encode_float, false, HTABLE_KEY_ORDERED_FLOAT, 4},
	{FLOAT8OID, decode_float, encode_float, false, HTABLE_KEY_ORDERED_FLOAT, 8},
	{NUMERICOID, decode_numeric, encode_numeric, false, HTABLE_KEY_LEADING, 0, htable_bound_ordered_numeric},
	{DATEOID, decode_date, encode_date, true, HTABLE_KEY_ORDERED_INTEGER, 4},
	{TIMEOID, decode_time, htable_encode_offset_binary, true, HTABLE_KEY_BYTES, 8},
	{TIMESTAMPOID, decode_timestamp, encode_timestamp, true, HTABLE_KEY_ORDERED_INTEGER, 8},
	{TIMESTAMPTZOID, decode_timestamp, encode_timestamp, true, HTABLE_KEY_ORDERED_INTEGER, 8},
	{INTERVALOID, decode_interval, encode_interval, false, HTABLE_KEY_LEADING, STORED_INTERVAL_BYTES,
	 encode_interval_range_bound},
};

const HtableCodecKind *
htable_postgres_kind(HtableCodecState *state)
{
	const HtableCodecKind *kind;

	if (state->base_type == UUIDOID)
		return htable_binary_kind(UUIDOID);
	if (state->in_key && (kind = htable_find_kind(key_kinds, lengthof(key_kinds), state->base_type)) != NULL)
		return kind;
	kind = htable_find_kind(kinds, lengthof(kinds), state->base_type);
	if (kind == NULL)
		return htable_codec_kind_for_text_form(state);
	state->codec.is_offset = kind->key_order == HTABLE_KEY_ORDERED_INTEGER;
	return kind;
}
