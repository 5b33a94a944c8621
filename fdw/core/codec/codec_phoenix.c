/*
 * codec_phoenix.c
 *		Encoding "phoenix": the types of Apache Phoenix.
 *
 * The bytes themselves are regionclient's (encode_phoenix.c); here they become
 * Datums.  Which type of Phoenix a column has follows from its SQL type, unless
 * the option "phoenix_type" names another that fits.  An empty cell is NULL in
 * every type; codec.c says so, and it does not come here.
 *
 * Values are never rounded: Phoenix enforces precisions when it writes, so
 * numeric(p,s) and timestamp(p) are promises here, and a value with more digits
 * is a bad one.  So equality and order hold for them, too.  Of a TIMESTAMP
 * without a precision the nanoseconds below a microsecond are not shown: several
 * byte strings are one value then.
 */
#include "codec_kind.h"

#include "catalog/pg_type.h"
#include "common/int.h"
#include "utils/builtins.h"
#include "utils/date.h"
#include "utils/lsyscache.h"
#include "utils/numeric.h"

#define DAYS_SHIFT		(POSTGRES_EPOCH_JDATE - UNIX_EPOCH_JDATE)

/* A TIMESTAMP of Phoenix: milliseconds, and nanoseconds below them. */
#define MILLIS_WIDTH	8
#define TIMESTAMP_WIDTH	12

static const char *
type_name(const HtableCodec *codec)
{
	return rc_phoenix_info_of(codec->phoenix_type)->name;
}

/* Another length, or bytes that Phoenix does not write: 22P03. */
static bool
bad_phoenix(HtableCodec *codec, const char *data, Size len, HtableBadValue *bad)
{
	if (codec->width > 0 && len != codec->width)
		return htable_bad_length(bad, len, codec->width);
	return htable_bad_value(bad, ERRCODE_INVALID_BINARY_REPRESENTATION,
							"malformed %s of Phoenix: \"%s\"", type_name(codec),
							htable_show_bytes(data, len));
}

static void
refuse_range(const HtableCodec *codec)
{
	ereport(ERROR,
			(errcode(ERRCODE_NUMERIC_VALUE_OUT_OF_RANGE),
			 errmsg("value is out of range for type %s of Phoenix", type_name(codec))));
}

/* ---- numbers ---- */

static bool
decode_integer(HtableCodec *codec, const char *data, Size len, Datum *value, HtableBadValue *bad)
{
	int64_t		number;

	if (unlikely(!rc_phoenix_get_integer(codec->phoenix_type, htable_bytes_view(data, len), &number)))
		return bad_phoenix(codec, data, len, bad);
	switch (((HtableCodecState *) codec)->base_type)
	{
		case INT2OID:
			*value = Int16GetDatum((int16) number);
			break;
		case INT4OID:
			*value = Int32GetDatum((int32) number);
			break;
		default:
			*value = Int64GetDatum(number);
			break;
	}
	return true;
}

static void
append_integer(HtableCodec *codec, int64 number, StringInfo out)
{
	uint8_t		buf[8];

	if (!rc_phoenix_put_integer(codec->phoenix_type, buf, number))
		refuse_range(codec);
	appendBinaryStringInfo(out, (char *) buf, codec->width);
}

static void
encode_int2(HtableCodec *codec, Datum value, StringInfo out)
{
	append_integer(codec, DatumGetInt16(value), out);
}

static void
encode_int4(HtableCodec *codec, Datum value, StringInfo out)
{
	append_integer(codec, DatumGetInt32(value), out);
}

static void
encode_int8(HtableCodec *codec, Datum value, StringInfo out)
{
	append_integer(codec, DatumGetInt64(value), out);
}

static bool
decode_float4(HtableCodec *codec, const char *data, Size len, Datum *value, HtableBadValue *bad)
{
	double		number;

	if (unlikely(!rc_phoenix_get_real(codec->phoenix_type, htable_bytes_view(data, len), &number)))
		return bad_phoenix(codec, data, len, bad);
	*value = Float4GetDatum((float4) number);
	return true;
}

static bool
decode_float8(HtableCodec *codec, const char *data, Size len, Datum *value, HtableBadValue *bad)
{
	double		number;

	if (unlikely(!rc_phoenix_get_real(codec->phoenix_type, htable_bytes_view(data, len), &number)))
		return bad_phoenix(codec, data, len, bad);
	*value = Float8GetDatum(number);
	return true;
}

static void
append_real(HtableCodec *codec, double number, StringInfo out)
{
	uint8_t		buf[8];

	if (!rc_phoenix_put_real(codec->phoenix_type, buf, number))
		refuse_range(codec);
	appendBinaryStringInfo(out, (char *) buf, codec->width);
}

static void
encode_float4(HtableCodec *codec, Datum value, StringInfo out)
{
	append_real(codec, DatumGetFloat4(value), out);
}

static void
encode_float8(HtableCodec *codec, Datum value, StringInfo out)
{
	append_real(codec, DatumGetFloat8(value), out);
}

/* In a DESC key Phoenix writes a true as FE and as 00; both are read. */
static bool
decode_bool(HtableCodec *codec, const char *data, Size len, Datum *value, HtableBadValue *bad)
{
	bool		truth;

	if (unlikely(!rc_phoenix_get_boolean(htable_bytes_view(data, len), codec->descending, &truth)))
		return bad_phoenix(codec, data, len, bad);
	*value = BoolGetDatum(truth);
	return true;
}

static void
encode_bool(HtableCodec *codec, Datum value, StringInfo out)
{
	if (codec->descending)
		ereport(ERROR,
				(errcode(ERRCODE_FEATURE_NOT_SUPPORTED),
				 errmsg("a BOOLEAN of Phoenix in descending order cannot be written"),
				 errdetail("Phoenix itself writes it in two ways.")));
	appendStringInfoChar(out, DatumGetBool(value) ? '\1' : '\0');
}

/* ---- decimals ---- */

static bool
decode_numeric(HtableCodec *codec, const char *data, Size len, Datum *value, HtableBadValue *bad)
{
	HtableCodecState *state = (HtableCodecState *) codec;
	char	   *text;
	bool		good;
	rc_status	status = rc_phoenix_decimal_to_text(&htable_codec_host, htable_bytes_view(data, len), &text);

	htable_codec_check_memory(status);
	if (status != RC_OK)
		return bad_phoenix(codec, data, len, bad);
	if (htable_numeric_fits_scale(state, text))
		good = htable_input(state, text, value, bad);
	else
		good = htable_bad_value(bad, ERRCODE_NUMERIC_VALUE_OUT_OF_RANGE,
								"value %s has more digits than the column's type", text);
	pfree(text);
	return good;
}

static rc_status
decimal_bytes(const char *text, size_t max_digits, rc_bytes *bytes)
{
	rc_status	status = rc_phoenix_decimal_from_text(&htable_codec_host, text, max_digits, bytes);

	htable_codec_check_memory(status);
	return status;
}

static void
encode_numeric(HtableCodec *codec, Datum value, StringInfo out)
{
	Numeric		number = DatumGetNumeric(value);
	char	   *text = DatumGetCString(DirectFunctionCall1(numeric_out, value));
	rc_bytes	bytes;
	rc_bytes	exact;

	if (numeric_is_nan(number) || numeric_is_inf(number) ||
		decimal_bytes(text, RC_PHOENIX_DIGITS, &bytes) != RC_OK)
		refuse_range(codec);
	if (decimal_bytes(text, 0, &exact) != RC_OK || !rc_bytes_equal(bytes, exact))
		ereport(ERROR,
				(errcode(ERRCODE_NUMERIC_VALUE_OUT_OF_RANGE),
				 errmsg("numeric value has more than the %d digits of a DECIMAL of Phoenix",
						RC_PHOENIX_DIGITS)));
	appendBinaryStringInfo(out, (const char *) bytes.data, bytes.len);
	pfree((void *) bytes.data);
	pfree((void *) exact.data);
	pfree(text);
}

/*
 * Any number parts those of Phoenix.  One beyond its range becomes bytes before or behind all
 * of one sign, or beside zero (80).  The greatest numbers begin with FF, but no digit is FF.
 */
static void
bound_numeric(HtableCodec *codec, Datum value, StringInfo out)
{
	Numeric		number = DatumGetNumeric(value);
	char	   *text = DatumGetCString(DirectFunctionCall1(numeric_out, value));
	bool		infinite = numeric_is_nan(number) || numeric_is_inf(number);
	bool		negative = text[0] == '-';
	rc_bytes	bytes;

	if (!infinite && decimal_bytes(text, 0, &bytes) == RC_OK)
		appendBinaryStringInfo(out, (const char *) bytes.data, bytes.len);
	else if (text[negative ? 1 : 0] == '0')
		appendStringInfoChar(out, negative ? '\x7F' : '\x81');
	else if (negative)
		appendStringInfoChar(out, '\x00');
	else
		appendStringInfoString(out, "\xFF\xFF");
}

/* ---- moments ---- */

static bool
moment_datum(HtableCodec *codec, int64 ms, int32 nanos, Datum *value, HtableBadValue *bad)
{
	int64		step = htable_precision_step(codec);
	int64		since_2000;
	Timestamp	timestamp;

	if (pg_sub_s64_overflow(ms, HTABLE_EPOCH_SHIFT_MS, &since_2000) ||
		pg_mul_s64_overflow(since_2000, 1000, &timestamp) ||
		pg_add_s64_overflow(timestamp, nanos / 1000, &timestamp) ||
		!IS_VALID_TIMESTAMP(timestamp))
		return htable_bad_value(bad, ERRCODE_DATETIME_VALUE_OUT_OF_RANGE,
								"timestamp out of range: " INT64_FORMAT " ms", ms);
	if (step > 0 && (timestamp % step != 0 || nanos % 1000 != 0))
		return htable_bad_value(bad, ERRCODE_DATETIME_VALUE_OUT_OF_RANGE,
								"the timestamp has more digits than the column's type");
	*value = TimestampGetDatum(timestamp);
	return true;
}

/* Returns a timestamp that is to be written, which must be finite. */
static Timestamp
finite_timestamp(HtableCodec *codec, Datum value)
{
	Timestamp	timestamp = DatumGetTimestamp(value);

	if (TIMESTAMP_NOT_FINITE(timestamp))
		refuse_range(codec);
	htable_timestamp_check(timestamp);
	return timestamp;
}

static void
refuse_micros(const HtableCodec *codec)
{
	ereport(ERROR,
			(errcode(ERRCODE_DATETIME_VALUE_OUT_OF_RANGE),
			 errmsg("type %s of Phoenix stores milliseconds", type_name(codec)),
			 errhint("Round the value, or declare the column with a precision of 3.")));
}

static int64
floor_div(int64 a, int64 b)
{
	return a / b - (a % b < 0 ? 1 : 0);
}

static int64
floor_mod(int64 a, int64 b)
{
	return a % b + (a % b < 0 ? b : 0);
}

/* Returns the nanoseconds of a timestamp within its millisecond. */
static int32
nanos_of(Timestamp timestamp)
{
	return (int32) floor_mod(timestamp, 1000) * 1000;
}

static bool
decode_millis(HtableCodec *codec, const char *data, Size len, Datum *value, HtableBadValue *bad)
{
	int64_t		ms;

	if (unlikely(!rc_phoenix_get_integer(codec->phoenix_type, htable_bytes_view(data, len), &ms)))
		return bad_phoenix(codec, data, len, bad);
	return moment_datum(codec, ms, 0, value, bad);
}

static void
encode_millis(HtableCodec *codec, Datum value, StringInfo out)
{
	Timestamp	timestamp = finite_timestamp(codec, value);

	if (nanos_of(timestamp) != 0)
		refuse_micros(codec);
	append_integer(codec, htable_instant_floor(timestamp), out);
}

/*
 * Old versions repeat the milliseconds in the nanoseconds.  In a key that is
 * refused: one value must be one key, or lie beside its other forms.
 */
static bool
decode_timestamp(HtableCodec *codec, const char *data, Size len, Datum *value, HtableBadValue *bad)
{
	int64_t		ms;
	int32_t		nanos;
	uint8_t		again[TIMESTAMP_WIDTH];

	if (unlikely(!rc_phoenix_get_timestamp(codec->phoenix_type, htable_bytes_view(data, len), &ms, &nanos)))
		return bad_phoenix(codec, data, len, bad);
	if ((((HtableCodecState *) codec)->in_key || htable_precision_step(codec) > 0) &&
		(!rc_phoenix_put_timestamp(codec->phoenix_type, again, ms, nanos) ||
		 memcmp(again, data, len) != 0))
		return htable_bad_value(bad, ERRCODE_INVALID_BINARY_REPRESENTATION,
								"the timestamp has the form of old versions of Phoenix");
	return moment_datum(codec, ms, nanos, value, bad);
}

static void
encode_timestamp(HtableCodec *codec, Datum value, StringInfo out)
{
	Timestamp	timestamp = finite_timestamp(codec, value);
	uint8_t		buf[TIMESTAMP_WIDTH];

	if (!rc_phoenix_put_timestamp(codec->phoenix_type, buf, htable_instant_floor(timestamp), nanos_of(timestamp)))
		refuse_range(codec);
	appendBinaryStringInfo(out, (char *) buf, sizeof(buf));
}

/* The day of a DATE, which has a time of day in Phoenix. */
static bool
decode_date(HtableCodec *codec, const char *data, Size len, Datum *value, HtableBadValue *bad)
{
	int64_t		ms;
	int64		day;

	if (unlikely(!rc_phoenix_get_integer(codec->phoenix_type, htable_bytes_view(data, len), &ms)))
		return bad_phoenix(codec, data, len, bad);
	day = floor_div(ms, MS_PER_DAY) - DAYS_SHIFT;
	if (day < PG_INT32_MIN || day > PG_INT32_MAX || !IS_VALID_DATE((DateADT) day))
		return htable_bad_value(bad, ERRCODE_DATETIME_VALUE_OUT_OF_RANGE,
								"date out of range: " INT64_FORMAT " ms", (int64) ms);
	*value = DateADTGetDatum((DateADT) day);
	return true;
}

static void
encode_date(HtableCodec *codec, Datum value, StringInfo out)
{
	DateADT		date = DatumGetDateADT(value);

	if (DATE_NOT_FINITE(date))
		refuse_range(codec);
	append_integer(codec, ((int64) date + DAYS_SHIFT) * MS_PER_DAY, out);
}

/* The time of day of a TIME, which has a day in Phoenix. */
static bool
decode_time(HtableCodec *codec, const char *data, Size len, Datum *value, HtableBadValue *bad)
{
	int64_t		ms;
	int64		step = htable_precision_step(codec);
	TimeADT		time;

	if (unlikely(!rc_phoenix_get_integer(codec->phoenix_type, htable_bytes_view(data, len), &ms)))
		return bad_phoenix(codec, data, len, bad);
	time = floor_mod(ms, MS_PER_DAY) * 1000;
	if (step > 0 && time % step != 0)
		return htable_bad_value(bad, ERRCODE_DATETIME_VALUE_OUT_OF_RANGE,
								"the time has more digits than the column's type");
	*value = TimeADTGetDatum(time);
	return true;
}

static void
encode_time(HtableCodec *codec, Datum value, StringInfo out)
{
	TimeADT		time = DatumGetTimeADT(value);

	if (time == USECS_PER_DAY)
		ereport(ERROR,
				(errcode(ERRCODE_DATETIME_VALUE_OUT_OF_RANGE),
				 errmsg("type %s of Phoenix has no time 24:00:00", type_name(codec)),
				 errdetail("It would be read as 00:00:00.")));
	if (time % 1000 != 0)
		refuse_micros(codec);
	append_integer(codec, time / 1000, out);
}

/* ---- strings ---- */

/*
 * CHAR(n): ASCII, filled with blanks to n bytes, so that characters are bytes.
 * In a key nothing may sort below a blank: only then bytes have the order of
 * values.
 */
static inline bool
is_char_byte(const HtableCodec *codec, char c)
{
	return (signed char) c >= (((const HtableCodecState *) codec)->in_key ? ' ' : 1);
}

static bool
decode_char(HtableCodec *codec, const char *data, Size len, Datum *value, HtableBadValue *bad)
{
	if (unlikely(len != codec->width) &&
		!(codec->may_be_unpadded && len > 0 && len < codec->width && data[len - 1] != ' '))
		return htable_bad_length(bad, len, codec->width);
	for (Size i = 0; i < len; i++)
	{
		if (unlikely(!is_char_byte(codec, data[i])))
			return bad_phoenix(codec, data, len, bad);
	}
	return htable_decode_bpchar(codec, data, len, value, bad);
}

static void
encode_char(HtableCodec *codec, Datum value, StringInfo out)
{
	int			begin = out->len;
	int			blanks;

	htable_bound_bpchar(codec, value, out);
	for (int i = begin; i < out->len; i++)
	{
		if (!is_char_byte(codec, out->data[i]))
			ereport(ERROR,
					(errcode(ERRCODE_CHARACTER_NOT_IN_REPERTOIRE),
					 IS_HIGHBIT_SET(out->data[i])
					 ? errmsg("a CHAR of Phoenix holds single-byte characters only")
					 : errmsg("a CHAR of Phoenix in a row key must not hold control characters here")));
	}
	blanks = codec->width - (out->len - begin);
	if (blanks < 0)
		ereport(ERROR,
				(errcode(ERRCODE_STRING_DATA_RIGHT_TRUNCATION),
				 errmsg("value too long for type CHAR(%d) of Phoenix", codec->width)));
	enlargeStringInfo(out, blanks);
	memset(out->data + out->len, ' ', blanks);
	out->len += blanks;
}

/* VARCHAR(n) with the option "length": as in Phoenix, n limits what is written, but not what is read. */
static void
encode_limited_varchar(HtableCodec *codec, Datum value, StringInfo out)
{
	int32		typmod = ((HtableCodecState *) codec)->max_written_characters + VARHDRSZ;

	htable_encode_text(codec, DirectFunctionCall3(varchar, value, Int32GetDatum(typmod), BoolGetDatum(false)), out);
}

/* BINARY(n) */
static bool
decode_binary(HtableCodec *codec, const char *data, Size len, Datum *value, HtableBadValue *bad)
{
	if (unlikely(len != codec->width))
		return htable_bad_length(bad, len, codec->width);
	return htable_decode_bytea(codec, data, len, value, bad);
}

static void
encode_binary(HtableCodec *codec, Datum value, StringInfo out)
{
	int			begin = out->len;

	htable_encode_bytea(codec, value, out);
	if (out->len - begin != codec->width)
		ereport(ERROR,
				(errcode(ERRCODE_STRING_DATA_LENGTH_MISMATCH),
				 errmsg("value of %d bytes does not match type BINARY(%d) of Phoenix",
						out->len - begin, codec->width)));
}

/* ---- for push-down ---- */

int64
htable_phoenix_unit(const HtableCodec *codec)
{
	return codec->width == TIMESTAMP_WIDTH ? 1 : 1000;
}

static bool
is_day(const HtableCodec *codec)
{
	return ((const HtableCodecState *) codec)->base_type == DATEOID;
}

void
htable_phoenix_limits(const HtableCodec *codec, int64 *least, int64 *greatest)
{
	uint8_t		ignored[TIMESTAMP_WIDTH];
	bool		has_negatives = codec->width == TIMESTAMP_WIDTH
		? rc_phoenix_put_timestamp(codec->phoenix_type, ignored, -1, 0)
		: rc_phoenix_put_integer(codec->phoenix_type, ignored, -1);

	*greatest = codec->width >= 8 ? PG_INT64_MAX : ((int64) 1 << (codec->width * 8 - 1)) - 1;
	if (is_day(codec))
		*greatest /= MS_PER_DAY;
	if (has_negatives)
		*least = -*greatest - 1;
	else
		*least = codec->width == TIMESTAMP_WIDTH ? -HTABLE_EPOCH_SHIFT_MS * 1000 : 0;
}

/* Returns the first or the last millisecond of a day, or the end of int64 that it lies beyond. */
static int64
day_bound(int64 day, bool last)
{
	int64		ms;

	if (pg_mul_s64_overflow(day, MS_PER_DAY, &ms) || pg_add_s64_overflow(ms, last ? MS_PER_DAY - 1 : 0, &ms))
		return day < 0 ? PG_INT64_MIN : PG_INT64_MAX;
	return ms;
}

/*
 * The ends of int64 stand for all TIMESTAMPs beyond them, which are bad values.
 * A TIMESTAMP in a cell may have the old form, whose nanoseconds overrule the milliseconds:
 * there the bounds are those of the whole second.
 */
static void
put_timestamp_bound(const HtableCodec *codec, Timestamp timestamp, bool last, uint8_t *out)
{
	int64		ms = TIMESTAMP_NOT_FINITE(timestamp) ? timestamp : htable_instant_floor(timestamp);
	int32		nanos = nanos_of(timestamp);

	if (codec->rough && !TIMESTAMP_NOT_FINITE(timestamp))
		ms += (last ? 999 : 0) - floor_mod(ms, 1000);
	if (codec->rough)
		nanos = 0;
	else if (last && !codec->canonical)
		nanos += 999;
	rc_phoenix_put_timestamp(codec->phoenix_type, out, ms, nanos);
	if (codec->rough && last)
		memset(out + MILLIS_WIDTH, 0xFF, TIMESTAMP_WIDTH - MILLIS_WIDTH);
}

void
htable_phoenix_put_bound(const HtableCodec *codec, int64 number, bool last, uint8_t *out)
{
	if (codec->width == TIMESTAMP_WIDTH)
		put_timestamp_bound(codec, number, last, out);
	else
		rc_phoenix_put_integer(codec->phoenix_type, out, is_day(codec) ? day_bound(number, last) : number);
}

/* ---- the kinds ---- */

/* Returns the type that stands for all those that are the same for an SQL type, but for their width and sign. */
static rc_phoenix_type
group_of(rc_phoenix_type type)
{
	switch (type)
	{
		case RC_PHOENIX_TINYINT:
		case RC_PHOENIX_SMALLINT:
		case RC_PHOENIX_INTEGER:
		case RC_PHOENIX_BIGINT:
		case RC_PHOENIX_UNSIGNED_TINYINT:
		case RC_PHOENIX_UNSIGNED_SMALLINT:
		case RC_PHOENIX_UNSIGNED_INT:
		case RC_PHOENIX_UNSIGNED_LONG:
			return RC_PHOENIX_INTEGER;
		case RC_PHOENIX_UNSIGNED_FLOAT:
			return RC_PHOENIX_FLOAT;
		case RC_PHOENIX_UNSIGNED_DOUBLE:
			return RC_PHOENIX_DOUBLE;
		case RC_PHOENIX_UNSIGNED_DATE:
			return RC_PHOENIX_DATE;
		case RC_PHOENIX_UNSIGNED_TIME:
			return RC_PHOENIX_TIME;
		case RC_PHOENIX_UNSIGNED_TIMESTAMP:
			return RC_PHOENIX_TIMESTAMP;
		default:
			return type;
	}
}

/* The first of an SQL type is what it is without the option "phoenix_type". */
static const struct
{
	rc_phoenix_type type;
	HtableCodecKind kind;
}			kinds[] = {
	{RC_PHOENIX_SMALLINT, {INT2OID, decode_integer, encode_int2, true, HTABLE_KEY_ORDERED_INTEGER}},
	{RC_PHOENIX_INTEGER, {INT4OID, decode_integer, encode_int4, true, HTABLE_KEY_ORDERED_INTEGER}},
	{RC_PHOENIX_BIGINT, {INT8OID, decode_integer, encode_int8, true, HTABLE_KEY_ORDERED_INTEGER}},
	/* two zeros */
	{RC_PHOENIX_FLOAT, {FLOAT4OID, decode_float4, encode_float4, false, HTABLE_KEY_ORDERED_FLOAT}},
	{RC_PHOENIX_DOUBLE, {FLOAT8OID, decode_float8, encode_float8, false, HTABLE_KEY_ORDERED_FLOAT}},
	{RC_PHOENIX_DECIMAL, {NUMERICOID, decode_numeric, encode_numeric, true, HTABLE_KEY_BYTES, 0, bound_numeric}},
	{RC_PHOENIX_BOOLEAN, {BOOLOID, decode_bool, encode_bool, true, HTABLE_KEY_BYTES}},
	/* unless a precision says that there are no nanoseconds */
	{RC_PHOENIX_TIMESTAMP, {TIMESTAMPTZOID, decode_timestamp, encode_timestamp, false, HTABLE_KEY_ORDERED_INTEGER}},
	{RC_PHOENIX_DATE, {TIMESTAMPTZOID, decode_millis, encode_millis, true, HTABLE_KEY_ORDERED_INTEGER}},
	{RC_PHOENIX_TIME, {TIMESTAMPTZOID, decode_millis, encode_millis, true, HTABLE_KEY_ORDERED_INTEGER}},
	{RC_PHOENIX_TIMESTAMP, {TIMESTAMPOID, decode_timestamp, encode_timestamp, false, HTABLE_KEY_ORDERED_INTEGER}},
	{RC_PHOENIX_DATE, {TIMESTAMPOID, decode_millis, encode_millis, true, HTABLE_KEY_ORDERED_INTEGER}},
	{RC_PHOENIX_TIME, {TIMESTAMPOID, decode_millis, encode_millis, true, HTABLE_KEY_ORDERED_INTEGER}},
	/* without the time of day, without the day */
	{RC_PHOENIX_DATE, {DATEOID, decode_date, encode_date, false, HTABLE_KEY_ORDERED_INTEGER}},
	{RC_PHOENIX_TIME, {TIMEOID, decode_time, encode_time, false, HTABLE_KEY_OPAQUE}},
	{RC_PHOENIX_VARCHAR, {TEXTOID, htable_decode_text, htable_encode_text, true, HTABLE_KEY_BYTES}},
	{RC_PHOENIX_VARCHAR, {VARCHAROID, htable_decode_varchar, htable_encode_text, true, HTABLE_KEY_BYTES}},
	{RC_PHOENIX_CHAR, {BPCHAROID, decode_char, encode_char, true, HTABLE_KEY_BLANKS, 0, htable_bound_bpchar}},
	{RC_PHOENIX_VARBINARY, {BYTEAOID, htable_decode_bytea, htable_encode_bytea, true, HTABLE_KEY_BYTES}},
	{RC_PHOENIX_BINARY, {BYTEAOID, decode_binary, encode_binary, true, HTABLE_KEY_BYTES, 0, htable_encode_bytea}},
};

/* Does the kind read values of the type?  NULL: its own. */
static bool
kind_has_type(int kind, const rc_phoenix_info *given)
{
	rc_phoenix_type group = group_of(kinds[kind].type);

	if (given == NULL)
		return true;
	return group == group_of(given->type) &&
		(group != RC_PHOENIX_INTEGER || given->width <= rc_phoenix_info_of(kinds[kind].type)->width);
}

/* The n of CHAR(n) and BINARY(n). */
static int
declared_width(const HtableCodecState *state, const HtableColumnOptions *options,
			   const char *column_name)
{
	const char *name = type_name(&state->codec);
	int			typmod = state->base_type == BPCHAROID ? state->base_typmod - (int) VARHDRSZ : 0;

	if (typmod <= 0 && options->length == 0)
		ereport(ERROR,
				(errcode(ERRCODE_INVALID_PARAMETER_VALUE),
				 errmsg("column \"%s\" needs the option \"length\"", column_name),
				 errdetail("It is of type %s(n) of Phoenix, and its SQL type does not say n.", name)));
	if (typmod > 0 && options->length > 0 && options->length != typmod)
		ereport(ERROR,
				(errcode(ERRCODE_INVALID_PARAMETER_VALUE),
				 errmsg("\"length\" must be %d or absent", typmod),
				 errdetail("Column \"%s\" is of type %s.", column_name,
						   format_type_with_typemod(state->base_type, state->base_typmod))));
	return typmod > 0 ? typmod : options->length;
}

const HtableCodecKind *
htable_phoenix_kind(HtableCodecState *state, const HtableColumnOptions *options,
					const char *column_name)
{
	HtableCodec *codec = &state->codec;
	HtableCodecKind *kind = palloc(sizeof(HtableCodecKind));
	const rc_phoenix_info *given = options->phoenix_type == NULL ? NULL
		: rc_phoenix_by_name(options->phoenix_type);
	bool		known = false;

	if (OidIsValid(get_element_type(state->base_type)))
		return htable_phoenix_array_kind(state, options, column_name);
	for (int i = 0; i < lengthof(kinds); i++)
	{
		if (kinds[i].kind.typid != state->base_type)
			continue;
		known = true;
		if (!kind_has_type(i, given))
			continue;
		*kind = kinds[i].kind;
		codec->phoenix_type = given != NULL ? given->type : kinds[i].type;
		kind->width = rc_phoenix_info_of(codec->phoenix_type)->width;
		if (codec->phoenix_type == RC_PHOENIX_CHAR || codec->phoenix_type == RC_PHOENIX_BINARY)
			kind->width = declared_width(state, options, column_name);
		if (kind->width == TIMESTAMP_WIDTH && kind->decode == decode_timestamp)
			kind->canonical = htable_precision_step(codec) > 0;
		codec->rough = !state->in_key &&
			(kind->key_order == HTABLE_KEY_BLANKS ||
			 (kind->decode == decode_timestamp && !kind->canonical));
		/* Other programs do not pad, and Phoenix's comparisons find their values. */
		codec->may_be_unpadded = options->is_named_cell && options->order != HTABLE_ORDER_DESC;
		/* two forms, as Phoenix writes them */
		if (kind->decode == decode_bool && options->order == HTABLE_ORDER_DESC)
			kind->key_order = HTABLE_KEY_OPAQUE;
		else if (kind->decode == decode_bool && options->is_named_cell)
		{
			/*
			 * Other programs write such cells too, and Java's true is FF.  PBoolean.toObject takes every byte but 00
			 * for true.  The codec stays canonical, since a write may replace that byte by 01.
			 */
			kind->decode = htable_decode_bool_byte;
			kind->key_order = HTABLE_KEY_BOOL;
		}
		if (given != NULL && given->type == RC_PHOENIX_VARCHAR && options->length > 0)
		{
			state->max_written_characters = options->length;
			kind->encode_bound = kind->encode;
			kind->encode = encode_limited_varchar;
		}
		return kind;
	}
	if (known)
		ereport(ERROR,
				(errcode(ERRCODE_FDW_INVALID_DATA_TYPE),
				 errmsg("column \"%s\" of type %s cannot have \"phoenix_type\" \"%s\"", column_name,
						format_type_be(state->base_type), given->name)));
	return NULL;
}
