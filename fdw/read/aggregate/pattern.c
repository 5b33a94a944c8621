/*
 * pattern.c
 *		Regular expressions for the bytes that a codec decodes without an error.
 *
 * A pattern must match no bytes that the codec refuses.  It may omit rare valid forms; a table that has them is
 * then aggregated by reading its rows.  Types that are not listed here have no pattern.
 *
 * Region servers run the patterns with java.util.regex, one character for each byte.  Java
 * recurses for each repetition of a group unless the quantifier is possessive, so every
 * repeated group has such a quantifier.
 */
#include "aggregate.h"

#include <float.h>
#include <math.h>

#include "catalog/pg_type.h"
#include "mb/pg_wchar.h"
#include "utils/date.h"

/* Earliest timestamp that PostgreSQL supports, in ms since 1970. */
#define MIN_TIMESTAMP_MS	(MIN_TIMESTAMP / 1000 + HTABLE_EPOCH_SHIFT_MS)

/* Last millisecond of the latest date that PostgreSQL supports, in ms since 1970. */
#define MAX_DATE_MS	((int64) (DATE_END_JULIAN - UNIX_EPOCH_JDATE) * MS_PER_DAY - 1)

/* Minimum precision (fractional digits) with which a timestamp can show every millisecond. */
#define MILLISECOND_FRACTION_DIGITS	3

/* A DECIMAL of Phoenix is a header and pairs of digits; see regionclient/encode/encode_phoenix.c. */
#define DECIMAL_ZERO_BYTE	0x80
#define DECIMAL_NEGATIVE_END_BYTE	0x66
#define DECIMAL_EXPONENT_BIAS	0xC0
#define DECIMAL_MAX_EXPONENT	62
#define DECIMAL_MAX_DIGIT_PAIRS	20

typedef struct Pattern
{
	StringInfo	out;
	uint8		flip;			/* XOR mask for all bytes: 0xFF in descending order, otherwise 0. */
} Pattern;

/* ---- bytes ---- */

static void
append_regex_text(Pattern *pattern, const char *text)
{
	appendStringInfoString(pattern->out, text);
}

/* Appends a character class for one byte between two inclusive bounds, which are given as for ascending order. */
static void
append_byte_range_class(Pattern *pattern, int one_end, int other_end)
{
	int			a = one_end ^ pattern->flip;
	int			b = other_end ^ pattern->flip;

	if (a == b)
		appendStringInfo(pattern->out, "\\x%02X", a);
	else
		appendStringInfo(pattern->out, "[\\x%02X-\\x%02X]", Min(a, b), Max(a, b));
}

/* Appends a lookahead for byte strings that lie between `bound` and the string that repeats the byte `end`. */
static void
append_bound_lookahead(Pattern *pattern, const uint8_t *bound, int width, int end)
{
	append_regex_text(pattern, "(?=");
	for (int i = 0; i < width; i++)
	{
		append_regex_text(pattern, "(?:");
		if (bound[i] != end)
		{
			append_byte_range_class(pattern, end > bound[i] ? bound[i] + 1 : bound[i] - 1, end);
			append_regex_text(pattern, "|");
		}
		append_byte_range_class(pattern, bound[i], bound[i]);
	}
	for (int i = 0; i <= width; i++)
		append_regex_text(pattern, ")");
}

/* Appends a pattern for the byte strings of a fixed width from `least` to `greatest`. */
static void
append_byte_string_range_regex(Pattern *pattern, const uint8_t *least, const uint8_t *greatest, int width)
{
	append_bound_lookahead(pattern, least, width, 0xFF);
	append_bound_lookahead(pattern, greatest, width, 0x00);
	appendStringInfo(pattern->out, ".{%d}", width);
}

/* ---- strings ---- */

/* Byte ranges of well-formed multibyte UTF-8 sequences, as in table 3-7 of the Unicode Standard. */
static const struct
{
	uint8		first[2];
	uint8		second[2];
	int			more;
}			sequences[] = {
	{{0xC2, 0xDF}, {0x80, 0xBF}, 0},
	{{0xE0, 0xE0}, {0xA0, 0xBF}, 1},
	{{0xE1, 0xEC}, {0x80, 0xBF}, 1},
	{{0xED, 0xED}, {0x80, 0x9F}, 1},
	{{0xEE, 0xEF}, {0x80, 0xBF}, 1},
	{{0xF0, 0xF0}, {0x90, 0xBF}, 2},
	{{0xF1, 0xF3}, {0x80, 0xBF}, 2},
	{{0xF4, 0xF4}, {0x80, 0x8F}, 2}
};

static bool
append_utf8_string_regex(Pattern *pattern, int32 typmod, const char *guard)
{
	bool		limited = typmod >= (int32) VARHDRSZ;

	if (GetDatabaseEncoding() != PG_UTF8)
		return false;
	appendStringInfo(pattern->out, "(?:%s(?:", guard);
	append_byte_range_class(pattern, 0x01, 0x7F);
	if (!limited && guard[0] == '\0')
		append_regex_text(pattern, "++");
	for (int i = 0; i < lengthof(sequences); i++)
	{
		append_regex_text(pattern, "|");
		append_byte_range_class(pattern, sequences[i].first[0], sequences[i].first[1]);
		append_byte_range_class(pattern, sequences[i].second[0], sequences[i].second[1]);
		for (int j = 0; j < sequences[i].more; j++)
			append_byte_range_class(pattern, 0x80, 0xBF);
	}
	if (limited)
		appendStringInfo(pattern->out, ")){0,%d}+", typmod - VARHDRSZ);
	else
		append_regex_text(pattern, "))*+");
	return true;
}

/* ---- offset binary ---- */

static void
append_offset_binary_range_regex(Pattern *pattern, const HtableCodec *codec, int64 least, int64 greatest)
{
	uint8_t		ends[2][sizeof(int64)];

	htable_offset_put(codec, least, ends[0]);
	htable_offset_put(codec, greatest, ends[1]);
	append_byte_string_range_regex(pattern, ends[0], ends[1], codec->width);
}

/* ---- encoding "binary" ---- */

static bool
precision_keeps_milliseconds(const HtableCodec *codec)
{
	return codec->typmod < 0 || codec->typmod >= MILLISECOND_FRACTION_DIGITS;
}

static void
append_binary_int64_range_regex(Pattern *pattern, int64 least, int64 greatest)
{
	uint8_t		ends[2][sizeof(int64)];

	rc_binary_put_int64(ends[0], least);
	rc_binary_put_int64(ends[1], greatest);
	append_byte_string_range_regex(pattern, ends[0], ends[1], sizeof(int64));
}

static bool
append_binary_encoding_regex(Pattern *pattern, const HtableCodec *codec)
{
	switch (codec->typid)
	{
		case BOOLOID:
		case INT2OID:
		case INT4OID:
		case INT8OID:
		case FLOAT4OID:
		case FLOAT8OID:
		case UUIDOID:
			appendStringInfo(pattern->out, ".{%d}", codec->width);
			return true;
		case TIMESTAMPOID:
		case TIMESTAMPTZOID:
			if (codec->is_offset)
			{
				append_offset_binary_range_regex(pattern, codec, MIN_TIMESTAMP_MS, HTABLE_FIRST_INFINITE_MS - 1);
				return precision_keeps_milliseconds(codec);
			}
			append_binary_int64_range_regex(pattern, 0, HTABLE_FIRST_INFINITE_MS - 1);
			append_regex_text(pattern, "|");
			append_binary_int64_range_regex(pattern, MIN_TIMESTAMP_MS, -1);
			return precision_keeps_milliseconds(codec);
		default:
			return false;
	}
}

/* ---- encoding "phoenix" ---- */

/*
 * Appends a pattern for a range of integers in the codec's Phoenix type.  An unsigned type starts at zero, not
 * `least`.
 */
static void
append_phoenix_int_range_regex(Pattern *pattern, const HtableCodec *codec, int64 least, int64 greatest)
{
	uint8_t		ends[2][sizeof(int64)];

	if (!rc_phoenix_put_integer(codec->phoenix_type, ends[0], least))
		rc_phoenix_put_integer(codec->phoenix_type, ends[0], 0);
	rc_phoenix_put_integer(codec->phoenix_type, ends[1], greatest);
	append_byte_string_range_regex(pattern, ends[0], ends[1], codec->width);
}

static void
append_any_phoenix_int_regex(Pattern *pattern, const HtableCodec *codec)
{
	int64		greatest = PG_INT64_MAX >> (BITS_PER_BYTE * (sizeof(int64) - codec->width));

	append_phoenix_int_range_regex(pattern, codec, -greatest - 1, greatest);
}

static void
append_phoenix_float_regex(Pattern *pattern, const HtableCodec *codec)
{
	uint8_t		ends[2][sizeof(double)];

	if (!rc_phoenix_put_real(codec->phoenix_type, ends[0], -INFINITY))
		rc_phoenix_put_real(codec->phoenix_type, ends[0], 0);
	rc_phoenix_put_real(codec->phoenix_type, ends[1], INFINITY);
	append_byte_string_range_regex(pattern, ends[0], ends[1], codec->width);
	append_regex_text(pattern, "|");
	rc_phoenix_put_real(codec->phoenix_type, ends[0], NAN);
	for (int i = 0; i < codec->width; i++)
		append_byte_range_class(pattern, ends[0][i], ends[0][i]);
}

/* Appends a pattern for Phoenix's times: milliseconds, followed in a TIMESTAMP by nanoseconds. */
static bool
append_phoenix_time_regex(Pattern *pattern, const HtableCodec *codec)
{
	uint8_t		ends[2][sizeof(int64) + sizeof(int32)];

	if (codec->width == sizeof(int64))
	{
		append_phoenix_int_range_regex(pattern, codec, MIN_TIMESTAMP_MS, HTABLE_FIRST_INFINITE_MS - 1);
		return precision_keeps_milliseconds(codec);
	}
	if (!rc_phoenix_put_timestamp(codec->phoenix_type, ends[0], MIN_TIMESTAMP_MS, 0))
		rc_phoenix_put_timestamp(codec->phoenix_type, ends[0], 0, 0);
	rc_phoenix_put_timestamp(codec->phoenix_type, ends[1], HTABLE_FIRST_INFINITE_MS - 1,
							 codec->typmod == MILLISECOND_FRACTION_DIGITS ? 0 : 999999);
	append_byte_string_range_regex(pattern, ends[0], ends[1], sizeof(int64));
	append_byte_string_range_regex(pattern, ends[0] + sizeof(int64), ends[1] + sizeof(int64), sizeof(int32));
	return codec->typmod < 0 || codec->typmod == MILLISECOND_FRACTION_DIGITS ||
		codec->typmod == MAX_TIMESTAMP_PRECISION;
}

static void
append_digit_pair_class(Pattern *pattern, bool negative, int least, int greatest)
{
	if (negative)
		append_byte_range_class(pattern, 101 - least, 101 - greatest);
	else
		append_byte_range_class(pattern, least + 1, greatest + 1);
}

/*
 * Appends an alternative for decimals of one sign, with an exponent in the range and at most `digits` digits.  The
 * first pair of digits is at most `first_pair`.  If `digits` is odd, the last pair may have only one digit.
 */
static void
append_one_sign_decimal_regex(Pattern *pattern, bool negative, int least_exponent, int greatest_exponent,
							  int first_pair, int digits)
{
	int			mask = negative ? 0xFF : 0x00;

	/* The longest negative numbers have another form, which is left out. */
	digits = Min(digits, 2 * (DECIMAL_MAX_DIGIT_PAIRS - negative));
	append_regex_text(pattern, "|");
	append_byte_range_class(pattern, (DECIMAL_EXPONENT_BIAS + least_exponent) ^ mask,
							(DECIMAL_EXPONENT_BIAS + greatest_exponent) ^ mask);
	append_regex_text(pattern, "(?=");
	append_digit_pair_class(pattern, negative, 1, first_pair);
	append_regex_text(pattern, ")");
	append_digit_pair_class(pattern, negative, 0, 99);
	appendStringInfo(pattern->out, "{0,%d}+", digits / 2);
	if (digits % 2 == 1)
	{
		append_regex_text(pattern, "(?:");
		for (int pair = 10; pair < 100; pair += 10)
		{
			if (pair > 10)
				append_regex_text(pattern, "|");
			append_digit_pair_class(pattern, negative, pair, pair);
		}
		append_regex_text(pattern, ")?+");
	}
	append_regex_text(pattern, "(?<=");
	append_digit_pair_class(pattern, negative, 1, 99);
	append_regex_text(pattern, ")(?!");
	append_digit_pair_class(pattern, negative, 0, 99);
	append_regex_text(pattern, ")");
	if (negative)
		append_byte_range_class(pattern, DECIMAL_NEGATIVE_END_BYTE, DECIMAL_NEGATIVE_END_BYTE);
}

/*
 * Appends a pattern for Phoenix's DECIMALs that fit the typmod.  The exponent counts the digit pairs before the
 * point.
 */
static bool
append_phoenix_decimal_regex(Pattern *pattern, int32 typmod)
{
	int			scale = htable_numeric_scale(typmod);
	int			whole_digits = htable_numeric_precision(typmod) - scale;

	append_byte_range_class(pattern, DECIMAL_ZERO_BYTE, DECIMAL_ZERO_BYTE);
	for (int negative = 0; negative < 2; negative++)
	{
		if (typmod < 0)
		{
			append_one_sign_decimal_regex(pattern, negative, -DECIMAL_MAX_EXPONENT, DECIMAL_MAX_EXPONENT, 99, INT_MAX);
			continue;
		}
		for (int exponent = -DECIMAL_MAX_EXPONENT; exponent <= DECIMAL_MAX_EXPONENT; exponent++)
		{
			int			first_pair = 2 * exponent > whole_digits ? 9 : 99;

			if (2 * exponent + scale > 0 && 2 * exponent - 1 <= whole_digits)
				append_one_sign_decimal_regex(pattern, negative, exponent, exponent, first_pair, 2 * exponent + scale);
		}
	}
	return typmod < 0 || scale >= 0;
}

static bool
append_phoenix_encoding_regex(Pattern *pattern, const HtableColumn *column)
{
	const HtableCodec *codec = column->codec;

	switch (codec->typid)
	{
		case INT2OID:
		case INT4OID:
		case INT8OID:
			append_any_phoenix_int_regex(pattern, codec);
			return true;
		case TIMEOID:
			append_any_phoenix_int_regex(pattern, codec);
			return precision_keeps_milliseconds(codec);
		case DATEOID:
			append_phoenix_int_range_regex(pattern, codec, MIN_TIMESTAMP_MS, MAX_DATE_MS);
			return true;
		case TIMESTAMPOID:
		case TIMESTAMPTZOID:
			return append_phoenix_time_regex(pattern, codec);
		case FLOAT4OID:
		case FLOAT8OID:
			append_phoenix_float_regex(pattern, codec);
			return true;
		case NUMERICOID:
			return append_phoenix_decimal_regex(pattern, codec->typmod);
		case BOOLOID:
			append_byte_range_class(pattern, 0x00, 0x01);
			return true;
		case BPCHAROID:
			append_byte_range_class(pattern, column->kind == HTABLE_COLUMN_KEY ? ' ' : 0x01, 0x7F);
			appendStringInfo(pattern->out, "{%d}", codec->width);
			return true;
		default:
			return false;
	}
}

/* ---- encoding "postgres" ---- */

/* Appends a pattern for a range of dates or timestamps, and for the infinities: the least and the greatest integer. */
static void
append_datetime_range_regex(Pattern *pattern, const HtableCodec *codec, int64 first, int64 last)
{
	append_offset_binary_range_regex(pattern, codec, first, last);
	appendStringInfo(pattern->out, "|\\x00{%d}|\\xFF{%d}", codec->width, codec->width);
}

/* Appends a pattern for floats.  It omits negative zero, which a row key must not have. */
static void
append_postgres_float_regex(Pattern *pattern, const HtableCodec *codec)
{
	const double ranges[][2] = {
		{-INFINITY, codec->width == sizeof(float) ? -FLT_MIN : -DBL_MIN}, {0, INFINITY}, {NAN, NAN}
	};
	uint8_t		ends[2][sizeof(double)];

	for (int i = 0; i < lengthof(ranges); i++)
	{
		htable_postgres_put_float(codec, ranges[i][0], ends[0]);
		htable_postgres_put_float(codec, ranges[i][1], ends[1]);
		if (i > 0)
			append_regex_text(pattern, "|");
		append_byte_string_range_regex(pattern, ends[0], ends[1], codec->width);
	}
}

static bool
append_postgres_encoding_regex(Pattern *pattern, const HtableColumn *column, const char *guard)
{
	const HtableCodec *codec = column->codec;
	bool		has_all_digits = codec->typmod < 0 || codec->typmod == MAX_TIMESTAMP_PRECISION;

	switch (codec->typid)
	{
		case BOOLOID:
			append_byte_range_class(pattern, 0x00, 0x01);
			return true;
		case INT2OID:
		case INT4OID:
		case INT8OID:
		case CASHOID:
		case UUIDOID:
			if (!codec->is_wide)
				appendStringInfo(pattern->out, ".{%d}", codec->width);
			else if (codec->typid == INT2OID)
				append_offset_binary_range_regex(pattern, codec, PG_INT16_MIN, PG_INT16_MAX);
			else
				append_offset_binary_range_regex(pattern, codec, PG_INT32_MIN, PG_INT32_MAX);
			return true;
		case FLOAT4OID:
		case FLOAT8OID:
			append_postgres_float_regex(pattern, codec);
			return true;
		case DATEOID:
			append_datetime_range_regex(pattern, codec, DATETIME_MIN_JULIAN - POSTGRES_EPOCH_JDATE,
										DATE_END_JULIAN - POSTGRES_EPOCH_JDATE - 1);
			return true;
		case TIMEOID:
			append_offset_binary_range_regex(pattern, codec, 0, USECS_PER_DAY);
			return has_all_digits;
		case TIMESTAMPOID:
		case TIMESTAMPTZOID:
			append_datetime_range_regex(pattern, codec, MIN_TIMESTAMP, END_TIMESTAMP - 1);
			return has_all_digits;
		case BPCHAROID:
			if (!append_utf8_string_regex(pattern, codec->typmod, guard))
				return false;
			append_regex_text(pattern, "(?<!\\x20)");
			return true;
		case BYTEAOID:
			if (column->kind == HTABLE_COLUMN_KEY)
				append_regex_text(pattern, "(?:[\\x02-\\xFF]|\\x01[\\x01\\x02])*+");
			else
				append_regex_text(pattern, ".*+");
			return true;
		default:
			return false;
	}
}

/* ---- values ---- */

char *
htable_regex_of_decodable_values(const HtableColumn *column, const char *guard)
{
	const HtableCodec *codec = column->codec;
	Pattern		pattern = {makeStringInfo(), codec->descending ? 0xFF : 0x00};
	bool		known = true;

	if (codec->encoding != HTABLE_ENCODING_TEXT && codec->encoding != HTABLE_ENCODING_BINARY &&
		codec->encoding != HTABLE_ENCODING_PHOENIX && codec->encoding != HTABLE_ENCODING_POSTGRES)
		return NULL;
	if (codec->format != NULL)
		return NULL;
	if (codec->typid == TEXTOID || codec->typid == VARCHAROID)
		known = append_utf8_string_regex(&pattern, codec->typmod, guard);
	else if (codec->encoding == HTABLE_ENCODING_POSTGRES)
		known = append_postgres_encoding_regex(&pattern, column, guard);
	else if (codec->typid == BYTEAOID && codec->width > 0)
		appendStringInfo(pattern.out, ".{%d}", codec->width);
	else if (codec->typid == BYTEAOID)
		appendStringInfo(pattern.out, "(?:%s.)*+", guard);
	else if (codec->encoding == HTABLE_ENCODING_PHOENIX)
		known = append_phoenix_encoding_regex(&pattern, column);
	else
		known = codec->encoding == HTABLE_ENCODING_BINARY && append_binary_encoding_regex(&pattern, codec);
	return known ? psprintf("(?:%s)", pattern.out->data) : NULL;
}
