/*
 * codec_format.c
 *		Codecs for the option "format", under which each value has exactly one spelling.
 *
 * An integer, date or time is handled as a "count": a whole number of units, such as days, between two limits.
 * Pushdown turns a comparison into a range of counts, so it never has to encode an operand that the format cannot
 * represent.  Dates and timestamps count from 1970 in UTC, except that microseconds count from 2000 (see
 * htable_phoenix_unit).  Times count from midnight.
 *
 * Bytes are parsed leniently, and accepted only if encoding their count gives the same bytes.  Nothing is rounded,
 * except the nanoseconds of a cell, which therefore has several spellings and no pushdown.
 *
 * This file deals in ascending bytes, which codec.c and pushdown complement for descending order.  So for a reversed
 * time in text, the decimal digits of Java's Long.MAX_VALUE - x, it writes the complement of those digits.
 */
#include "codec_kind.h"
#include "regionclient/classify.h"

#include "catalog/pg_type.h"
#include "common/int.h"
#include "utils/builtins.h"
#include "utils/date.h"
#include "utils/datetime.h"

#define UNIX_TO_POSTGRES_EPOCH_US	(HTABLE_EPOCH_SHIFT_MS * 1000)

/* Number of decimal digits that always fit in an int64. */
#define INT64_SAFE_DIGITS		18

/* A time in 2020, in microseconds since 1970.  Its number of digits is the default width of a Unix time in a key. */
#define TYPICAL_UNIX_TIME_US	(INT64CONST(1600000000) * USECS_PER_SEC)

/* How a column with the option "format" maps its values to counts (whole numbers of units), and those to bytes. */
struct HtableFormatUnits
{
	HtableValueFormat format;	/* The parsed option; its width is 0 for plain decimal numbers. */
	Oid			type;
	bool		is_binary;
	bool		is_reversed_text;	/* The digits are those of Long.MAX_VALUE minus the number. */
	bool		trims_fraction; /* Whether fractional seconds are written without trailing zeros. */
	/* Length in microseconds of the unit in which values are counted: the coarser of the format's and the type's. */
	int64		unit;
	int64		scale;			/* Factor from a value, counted in `unit`, to the stored number. */
	int64		shift;			/* Added to a count before `scale` applies; microseconds are stored since 1970. */
	bool		rounds;			/* The stored nanoseconds are rounded to microseconds. */
	int64		origin;			/* The value of the Datum 0, counted in `unit`. */
	int64		datum_per_count;	/* Increase of the Datum's integer value per `unit`. */
	int64		least;			/* Smallest value that the column can store, counted in `unit`. */
	int64		greatest;		/* Largest value that the column can store, counted in `unit`. */
};

static int64
power_of_ten(int exponent)
{
	return exponent == 0 ? 1 : 10 * power_of_ten(exponent - 1);
}

/* ---- counts <-> bytes ---- */

static void
write_zero_padded_digits(char *out, int digits, int64 number)
{
	for (; digits > 0; number /= 10)
		out[--digits] = (char) ('0' + number % 10);
}

/* Parses decimal digits without validation.  Garbage or overflow gives a number that re-encoding rejects. */
static uint64
parse_digits_unchecked(const char *data, Size digits)
{
	uint64		number = 0;

	for (Size i = 0; i < digits; i++)
		number = number * 10 + (data[i] & 0x0F);
	return number;
}

/*
 * Splits a date or time, given as a `count` of the format's units, into year, month, ..., fraction of a second;
 * `fields` is indexed by HTABLE_DATE_*.
 */
static void
split_into_datetime_fields(const HtableFormatUnits *format_units, int64 count, int *fields)
{
	int64		us = (count - format_units->origin) * format_units->unit;
	int64		day = format_units->type == TIMEOID ? 0 : us / USECS_PER_DAY - (us % USECS_PER_DAY < 0);

	j2date((int) day + POSTGRES_EPOCH_JDATE, &fields[HTABLE_DATE_YEAR], &fields[HTABLE_DATE_MONTH],
		   &fields[HTABLE_DATE_DAY]);
	dt2time(us - day * USECS_PER_DAY, &fields[HTABLE_DATE_HOUR], &fields[HTABLE_DATE_MINUTE],
			&fields[HTABLE_DATE_SECOND], &fields[HTABLE_DATE_FRACTION]);
	fields[HTABLE_DATE_FRACTION] /= format_units->format.unit;
}

static int
format_by_date_pattern(const HtableFormatUnits *format_units, int64 count, char *out)
{
	const HtableValueFormat *format = &format_units->format;
	int			fields[HTABLE_DATE_FIELDS];
	int			end = format->offsets[HTABLE_DATE_FRACTION] + format->digits[HTABLE_DATE_FRACTION];
	int			kept = end;

	split_into_datetime_fields(format_units, count, fields);
	memcpy(out, format->text, format->width);
	for (int i = format->first; i <= format->last; i++)
		write_zero_padded_digits(out + format->offsets[i], format->digits[i], fields[i]);
	if (!format_units->trims_fraction)
		return format->width;
	while (out[kept - 1] == '0')
		kept--;
	kept -= out[kept - 1] == '.';
	memmove(out + kept, out + end, format->width - end);
	return format->width - (end - kept);
}

static int64
parse_by_date_pattern(const HtableFormatUnits *format_units, const char *data, Size len)
{
	const HtableValueFormat *format = &format_units->format;
	int			fields[HTABLE_DATE_FIELDS] = {2000, 1, 1};
	int			missing_bytes = format->width - (int) Min(len, format->width);
	int64		day;

	for (int i = format->first; i <= format->last; i++)
	{
		int			trimmed = i == HTABLE_DATE_FRACTION ? Min(missing_bytes, format->digits[i]) : 0;

		if (format->offsets[i] + format->digits[i] - trimmed <= len)
			fields[i] =
				(int) (parse_digits_unchecked(data + format->offsets[i],
											  format->digits[i] - trimmed) * power_of_ten(trimmed));
	}
	day = date2j(fields[HTABLE_DATE_YEAR], fields[HTABLE_DATE_MONTH], fields[HTABLE_DATE_DAY]) - POSTGRES_EPOCH_JDATE;
	return (day * USECS_PER_DAY + fields[HTABLE_DATE_HOUR] * USECS_PER_HOUR +
			fields[HTABLE_DATE_MINUTE] * USECS_PER_MINUTE +
			fields[HTABLE_DATE_SECOND] * USECS_PER_SEC + fields[HTABLE_DATE_FRACTION] * format->unit) /
		format_units->unit +
		format_units->origin;
}

/* Writes the number that a format other than a pattern stores, and returns its length. */
static int
put_stored_number(const HtableCodec *codec, int64 number, uint8_t *out)
{
	if (codec->width == 0)
		return pg_lltoa(number, (char *) out);
	if (codec->counting->is_reversed_text)
	{
		write_zero_padded_digits((char *) out, codec->width, PG_INT64_MAX - number);
		rc_ordered_flip(out, codec->width);
		return codec->width;
	}
	if (codec->counting->is_binary)
		htable_offset_put(codec, number, out);
	else
		write_zero_padded_digits((char *) out, codec->width, number);
	if (codec->counting->is_binary && !codec->is_offset)
		out[0] ^= 0x80;
	return codec->width;
}

int
htable_format_put(const HtableCodec *codec, int64 count, uint8_t *out)
{
	const HtableFormatUnits *format_units = codec->counting;

	if (format_units->format.kind == HTABLE_SPELL_PATTERN)
		return format_by_date_pattern(format_units, count, (char *) out);
	return put_stored_number(codec, (count + format_units->shift) * format_units->scale, out);
}

/* Parses the bytes of put_stored_number, without validation.  Binary data must have the codec's width. */
static int64
parse_stored_number(const HtableCodec *codec, const char *data, Size len)
{
	char		bytes[sizeof(int64)];
	int64		number;

	if (codec->counting->is_reversed_text)
		return (PG_INT64_MAX - parse_digits_unchecked(htable_complemented_copy(data, len), len)) & PG_INT64_MAX;
	if (!codec->counting->is_binary)
	{
		if (len > 0 && data[0] == '-')
			return (int64) (0 - parse_digits_unchecked(data + 1, len - 1));
		return (int64) parse_digits_unchecked(data, len);
	}
	Assert(len == codec->width && len <= sizeof(bytes));
	memcpy(bytes, data, len);
	if (!codec->is_offset)
		bytes[0] ^= 0x80;
	htable_offset_binary_read(codec, bytes, len, &number, NULL);
	return number;
}

/*
 * Is `count` a day that the format's date pattern cannot represent? A pattern without DD has only the first day of each
 * month or year.
 */
static bool
day_is_missing_from_date_pattern(const HtableFormatUnits *format_units, int64 count)
{
	int			fields[HTABLE_DATE_FIELDS];

	if (format_units->format.kind != HTABLE_SPELL_PATTERN || format_units->format.last >= HTABLE_DATE_DAY)
		return false;
	split_into_datetime_fields(format_units, count, fields);
	return fields[HTABLE_DATE_DAY] > 1 ||
		(format_units->format.last == HTABLE_DATE_YEAR && fields[HTABLE_DATE_MONTH] > 1);
}

int64
htable_format_unit(const HtableCodec *codec)
{
	return codec->counting->unit;
}

int64
htable_format_zero(const HtableCodec *codec)
{
	return -codec->counting->shift;
}

bool
htable_format_clip(const HtableCodec *codec, int64 *lower, int64 *upper)
{
	*lower = Max(*lower, codec->counting->least);
	*upper = Min(*upper, codec->counting->greatest);
	while (*lower <= *upper && day_is_missing_from_date_pattern(codec->counting, *lower))
		(*lower)++;
	return *lower <= *upper;
}

/* ---- values <-> bytes ---- */

bool
htable_report_format_mismatch(const HtableCodec *codec, const char *data, Size len, HtableBadValue *bad)
{
	const HtableFormatUnits *format_units = codec->counting;
	bool		is_time = format_units != NULL && !htable_type_is_integer(format_units->type);
	bool		is_decimal_epoch = is_time && format_units->format.kind == HTABLE_SPELL_EPOCH &&
		!format_units->is_binary;
	const char *digits_remark = "";

	if (is_decimal_epoch && codec->width > 0)
		digits_remark = psprintf(" with %d digits", codec->width);
	if (codec->descending)
		data = htable_complemented_copy(data, len);
	return htable_bad_value(bad, is_time ? ERRCODE_INVALID_DATETIME_FORMAT : ERRCODE_INVALID_TEXT_REPRESENTATION,
							"\"%s\" is not a value of type %s in format \"%s\"%s", htable_show_bytes(data, len),
							format_type_with_typemod(codec->typid, codec->typmod), codec->format, digits_remark);
}

static Datum
unit_count_to_datum(const HtableFormatUnits *format_units, int64 count)
{
	int64		number = (count - format_units->origin) * format_units->datum_per_count;

	return htable_datum_of_internal_number(format_units->type, number);
}

static bool
decode_formatted_value(HtableCodec *codec, const char *data, Size len, Datum *value, HtableBadValue *bad)
{
	const HtableFormatUnits *format_units = codec->counting;
	uint8_t		spelled[HTABLE_SPELLING_SIZE];
	int64		number = 0;
	int64		count;
	int			spelled_len;

	if (format_units->is_binary && len != codec->width)
		return htable_bad_length(bad, len, codec->width);
	if (format_units->format.kind == HTABLE_SPELL_PATTERN)
		count = parse_by_date_pattern(format_units, data, len);
	else
	{
		number = parse_stored_number(codec, data, len);
		count = format_units->rounds ? htable_round_nanoseconds(number) : number / format_units->scale;
	}
	if (pg_sub_s64_overflow(count, format_units->shift, &count) ||
		count < format_units->least || count > format_units->greatest)
		return htable_report_format_mismatch(codec, data, len, bad);

	/* Parsing is lenient, so the bytes are valid only if encoding gives them again. */
	if (format_units->rounds)
		spelled_len = put_stored_number(codec, number, spelled);
	else
		spelled_len = htable_format_put(codec, count, spelled);
	if (spelled_len != len || memcmp(spelled, data, len) != 0)
		return htable_report_format_mismatch(codec, data, len, bad);
	*value = unit_count_to_datum(format_units, count);
	return true;
}

static void
raise_value_not_in_format(HtableCodec *codec, Datum value, bool is_in_range)
{
	const HtableFormatUnits *format_units = codec->counting;
	char	   *shown = OutputFunctionCall(&codec->typoutput, value);
	char	   *least = OutputFunctionCall(&codec->typoutput, unit_count_to_datum(format_units, format_units->least));
	char	   *greatest = OutputFunctionCall(&codec->typoutput,
											  unit_count_to_datum(format_units, format_units->greatest));
	int			sqlstate = ERRCODE_DATETIME_VALUE_OUT_OF_RANGE;

	if (htable_type_is_integer(format_units->type))
		sqlstate = ERRCODE_NUMERIC_VALUE_OUT_OF_RANGE;
	if (!is_in_range)
		ereport(ERROR,
				(errcode(sqlstate),
				 errmsg("value \"%s\" cannot be written in format \"%s\"", shown, codec->format),
				 errdetail("The column holds values from %s to %s.", least, greatest)));
	ereport(ERROR,
			(errcode(sqlstate),
			 errmsg("value \"%s\" cannot be written in format \"%s\"", shown, codec->format),
			 errdetail("The value is more precise than the format."),
			 errhint("Use date_trunc, or declare a precision, as in timestamptz(%d).",
					 format_units->datum_per_count >= USECS_PER_SEC ? 0 : 3)));
}

static void
encode_formatted_value(HtableCodec *codec, Datum value, StringInfo out)
{
	const HtableFormatUnits *format_units = codec->counting;
	int64		number = htable_internal_number_of_datum(format_units->type, value);
	int64		count = number / format_units->datum_per_count + format_units->origin;
	bool		is_in_range = count >= format_units->least && count <= format_units->greatest;
	uint8_t		spelled[HTABLE_SPELLING_SIZE];

	if (!is_in_range || number % format_units->datum_per_count != 0 ||
		day_is_missing_from_date_pattern(format_units, count))
		raise_value_not_in_format(codec, value, is_in_range);
	appendBinaryStringInfo(out, (char *) spelled, htable_format_put(codec, count, spelled));
}

/* ---- the declaration ---- */

/* Replaces the format "canonical" by the concrete format that the column's encoding writes by default. */
static void
resolve_canonical_format(HtableFormatUnits *format_units, const HtableCodecState *state, HtableEncoding encoding)
{
	Oid			type = format_units->type;

	if (htable_type_is_integer(type))
		format_units->format.kind = HTABLE_SPELL_DIGITS;
	else if (type == DATEOID)
		htable_parse_format_option("YYYY-MM-DD", &format_units->format);
	else
	{
		const char *date = type == TIMEOID ? "" : "YYYY-MM-DD ";
		const char *fraction = "";
		const char *zone = "";

		format_units->trims_fraction = state->base_typmod != 0;
		if (format_units->trims_fraction)
			fraction = ".US";
		if (type == TIMESTAMPTZOID && encoding == HTABLE_ENCODING_TEXT)
			zone = "+00";
		htable_parse_format_option(psprintf("%sHH24:MI:SS%s%s", date, fraction, zone), &format_units->format);
	}
}

/* Sets the unit in which values are counted, such as days, and the range in that unit that the column's type allows. */
static void
set_unit_and_type_range(HtableFormatUnits *format_units, const HtableCodec *codec)
{
	static const int64 units[] = {
		USECS_PER_DAY, USECS_PER_DAY, USECS_PER_DAY, USECS_PER_HOUR, USECS_PER_MINUTE, USECS_PER_SEC, USECS_PER_SEC
	};
	HtableValueFormat *format = &format_units->format;
	Oid			type = format_units->type;

	if (format->kind == HTABLE_SPELL_PATTERN)
		format->unit = units[format->last] / power_of_ten(format->digits[HTABLE_DATE_FRACTION]);
	format_units->unit = type == DATEOID ? USECS_PER_DAY : Max(format->unit, htable_precision_step(codec));
	format_units->scale = format_units->unit / format->unit * (format->in_nanoseconds ? 1000 : 1);
	if (format->kind == HTABLE_SPELL_EPOCH && format_units->unit == 1 && type != TIMEOID)
		format_units->shift = UNIX_TO_POSTGRES_EPOCH_US;
	format_units->datum_per_count = type == DATEOID ? 1 : format_units->unit;
	if (type == TIMEOID || format_units->unit == 1)
		format_units->origin = 0;
	else
		format_units->origin = UNIX_TO_POSTGRES_EPOCH_US / format_units->unit;
	if (htable_type_is_integer(type))
	{
		format_units->greatest = htable_integer_type_max(type);
		format_units->least = -format_units->greatest - 1;
	}
	else if (type == TIMEOID)
		format_units->greatest = USECS_PER_DAY / format_units->unit;
	else if (format->kind == HTABLE_SPELL_PATTERN)
	{
		format_units->least = (date2j(1, 1, 1) - POSTGRES_EPOCH_JDATE) * USECS_PER_DAY / format_units->unit +
			format_units->origin;
		format_units->greatest = (date2j(10000, 1, 1) - POSTGRES_EPOCH_JDATE) * USECS_PER_DAY / format_units->unit +
			format_units->origin - 1;
	}
	else
	{
		format_units->least = MIN_TIMESTAMP / format_units->unit + format_units->origin;
		if (type == DATEOID)
			format_units->greatest = DATE_END_JULIAN - POSTGRES_EPOCH_JDATE + format_units->origin - 1;
		else
			format_units->greatest = END_TIMESTAMP / format_units->unit + format_units->origin - 1;
	}
}

/* Narrows the column's range of values to those whose stored number lies between `least` and `greatest`. */
static void
limit_to_stored_range(HtableFormatUnits *format_units, int64 least, int64 greatest)
{
	least = least / format_units->scale + (least % format_units->scale > 0);
	format_units->least = Max(format_units->least + format_units->shift, least) - format_units->shift;
	format_units->greatest = Min(format_units->greatest, greatest / format_units->scale - format_units->shift);
}

/* Four bytes hold every date in days, and every time of day in units coarser than microseconds. */
static int
default_binary_width(const HtableFormatUnits *format_units)
{
	bool		fits_int32;

	if (format_units->type == TIMEOID)
		fits_int32 = format_units->format.unit > 1;
	else
		fits_int32 = format_units->format.unit == USECS_PER_DAY;
	return fits_int32 ? sizeof(int32) : sizeof(int64);
}

/* Sets the width and range of a binary format.  Returns NULL, or the reason why the column cannot have the format. */
static const char *
set_binary_format_width(HtableFormatUnits *format_units, HtableCodec *codec, const HtableColumnOptions *options)
{
	int64		least;
	int64		greatest;

	format_units->format.width = options->length > 0 ? options->length : default_binary_width(format_units);
	codec->width = format_units->format.width;
	codec->is_unsigned = options->is_unsigned;
	codec->is_offset = options->is_unsigned || options->order == HTABLE_ORDER_DESC;
	if (codec->width > sizeof(int64) - options->is_unsigned)
		return "Its \"length\" must be at most 8, or 7 with \"unsigned\".";
	htable_offset_limits(codec, &least, &greatest);
	limit_to_stored_range(format_units, least, greatest);
	return NULL;
}

/*
 * Sets the width and range of a decimal format; returns NULL, or the reason for refusing it.  Decimal numbers sort only
 * if all have the same width, so a Unix time in a row key gets the width of present-day times by default.
 */
static const char *
set_decimal_format_width(HtableFormatUnits *format_units, const HtableCodecState *state,
						 const HtableColumnOptions *options)
{
	HtableValueFormat *format = &format_units->format;
	char		digits[MAXINT8LEN + 1];
	int64		least = 0;

	if (format->kind == HTABLE_SPELL_EPOCH && options->length > 0)
		format->width = options->length;
	else if (format->kind == HTABLE_SPELL_EPOCH && state->in_key && format_units->type != TIMEOID &&
			 options->length_prefix == HTABLE_PREFIX_NONE)
	{
		format->width = pg_lltoa(TYPICAL_UNIX_TIME_US / format_units->unit * format_units->scale, digits);
		least = power_of_ten(format->width - 1);
	}
	if (format->width > HTABLE_FORMAT_OPTION_MAX_LEN)
		return psprintf("Its \"length\" must be at most %d.", HTABLE_FORMAT_OPTION_MAX_LEN);
	if (format->width > INT64_SAFE_DIGITS)
		limit_to_stored_range(format_units, least, PG_INT64_MAX);
	else if (format->width > 0)
		limit_to_stored_range(format_units, least, power_of_ten(format->width) - 1);
	else
		limit_to_stored_range(format_units, PG_INT64_MIN, PG_INT64_MAX);
	return NULL;
}

/* Sets the width and range of a reversed time in text; returns NULL, or the reason for refusing it. */
static const char *
set_reversed_time_width(HtableFormatUnits *format_units, const HtableColumnOptions *options)
{
	if (options->length > 0 && options->length != RC_LONG_MAX_DIGITS)
		return psprintf("Long.MAX_VALUE minus a time has %d digits. Declare another reversed number as bigint, "
						"with a format of zeros.", RC_LONG_MAX_DIGITS);
	format_units->format.width = RC_LONG_MAX_DIGITS;
	limit_to_stored_range(format_units, 0, PG_INT64_MAX - power_of_ten(RC_LONG_MAX_DIGITS - 1));
	return NULL;
}

/* Fills *kind for an integer, date or time.  Returns NULL, or the reason why the column cannot have the format. */
static const char *
init_integer_or_datetime_format(HtableCodecState *state, HtableFormatUnits *format_units,
								const HtableColumnOptions *options, HtableCodecKind *kind)
{
	HtableCodec *codec = &state->codec;
	const HtableValueFormat *format = &format_units->format;
	const char *reason = NULL;

	set_unit_and_type_range(format_units, codec);
	if (format->kind == HTABLE_SPELL_PATTERN && (format->first == HTABLE_DATE_HOUR) != (format_units->type == TIMEOID))
		return "A date or timestamp needs YYYY in its pattern, and a time cannot have it.";
	if (format_units->type == TIMEOID && format->unit == USECS_PER_DAY)
		return "A time has no days.";
	if (format_units->is_reversed_text)
		reason = set_reversed_time_width(format_units, options);
	else if (format->kind != HTABLE_SPELL_PATTERN)
	{
		if (format_units->is_binary)
			reason = set_binary_format_width(format_units, codec, options);
		else
			reason = set_decimal_format_width(format_units, state, options);
	}
	format_units->rounds = format->in_nanoseconds && format_units->unit == 1 && !state->in_key;
	*kind = (HtableCodecKind) {
		format_units->type, decode_formatted_value, encode_formatted_value, !format_units->rounds,
		HTABLE_KEY_ORDERED_INTEGER, format_units->trims_fraction ? 0 : format->width
	};
	if (format_units->rounds)
		kind->key_order = HTABLE_KEY_OPAQUE;
	else if (format_units->is_binary && !codec->is_offset)
		kind->key_order = HTABLE_KEY_SIGNED;
	codec->equality_only = kind->width == 0 || format->is_unordered;
	codec->counting = format_units;
	return reason;
}

/* Fills *kind for the option "format".  Returns NULL, or the reason why the column cannot have the format. */
static const char *
choose_codec_kind_for_format(HtableCodecState *state, const HtableColumnOptions *options, const char *column_name,
							 HtableCodecKind *kind)
{
	HtableFormatUnits *format_units = palloc0(sizeof(HtableFormatUnits));
	HtableValueFormat *format = &format_units->format;
	HtableEncoding encoding = options->encoding;
	Oid			type = state->base_type;
	bool		is_time = type == DATEOID || type == TIMEOID || type == TIMESTAMPOID || type == TIMESTAMPTZOID;
	bool		is_text = encoding == HTABLE_ENCODING_TEXT || encoding == HTABLE_ENCODING_HIVE;
	bool		is_epoch_as_number;

	htable_parse_format_option(options->format, format);
	format_units->type = type;
	format_units->is_binary = encoding == HTABLE_ENCODING_BINARY || encoding == HTABLE_ENCODING_HIVE_BINARY;
	is_epoch_as_number = format->kind == HTABLE_SPELL_EPOCH &&
		(format_units->is_binary || encoding == HTABLE_ENCODING_JSON);
	if (!is_text && !is_epoch_as_number)
		return psprintf("Encoding \"%s\" has its own bytes. "
						"If the column is stored as text, give it encoding \"text\".", htable_encoding_name(encoding));
	format_units->is_reversed_text = !format_units->is_binary && options->order == HTABLE_ORDER_DESC;
	if (format_units->is_reversed_text && format->kind != HTABLE_SPELL_EPOCH)
		return "In text, \"order\" \"desc\" needs an epoch format, such as \"epoch_milliseconds\".";
	if (format->kind == HTABLE_SPELL_CANONICAL && !is_time && !htable_type_is_integer(type))
	{
		const HtableCodecKind *of_hive = encoding == HTABLE_ENCODING_HIVE ? htable_hive_kind(state, column_name) : NULL;

		*kind = of_hive != NULL ? *of_hive : *htable_text_kind(type);
		return htable_make_codec_kind_canonical(state, kind);
	}
	if (format->kind == HTABLE_SPELL_CANONICAL)
		resolve_canonical_format(format_units, state, encoding);
	if (format->kind == HTABLE_SPELL_DIGITS && !htable_type_is_integer(type))
		return "This format is for smallint, integer and bigint.";
	if (format->kind != HTABLE_SPELL_DIGITS && !is_time)
		return "This format is for date, time and timestamps.";
	return init_integer_or_datetime_format(state, format_units, options, kind);
}

const HtableCodecKind *
htable_format_kind(HtableCodecState *state, const HtableColumnOptions *options, const char *column_name)
{
	HtableCodecKind *kind = palloc(sizeof(HtableCodecKind));
	const char *reason = choose_codec_kind_for_format(state, options, column_name, kind);

	if (reason != NULL)
		ereport(ERROR,
				(errcode(ERRCODE_INVALID_PARAMETER_VALUE),
				 errmsg("column \"%s\" of type %s cannot have format \"%s\"",
						column_name, format_type_be(state->base_type), options->format),
				 errdetail_internal("%s", reason),
				 errhint("Change the option, or remove it with ALTER COLUMN ... OPTIONS (DROP format).")));
	state->codec.format = pstrdup(options->format);
	return kind;
}

const char *
htable_codec_finer_unit(const HtableCodec *codec)
{
	Oid			type = ((const HtableCodecState *) codec)->base_type;
	const HtableValueFormat *format = codec->counting != NULL ? &codec->counting->format : NULL;

	if (type != TIMESTAMPOID && type != TIMESTAMPTZOID && type != DATEOID)
		return NULL;
	if (format == NULL)
	{
		if (codec->encoding == HTABLE_ENCODING_BINARY || codec->encoding == HTABLE_ENCODING_ORDERED)
			return "microseconds";
		return NULL;
	}
	if (format->kind != HTABLE_SPELL_EPOCH || format->in_nanoseconds || format->unit > USECS_PER_SEC)
		return NULL;
	if (format->unit == USECS_PER_SEC)
		return "milliseconds";
	return format->unit == 1 ? "nanoseconds" : "microseconds";
}

bool
htable_value_suggests_finer_unit(const HtableCodec *codec, Datum value)
{
	int64		ms;

	if (((const HtableCodecState *) codec)->base_type == DATEOID)
		ms = DatumGetDateADT(value) * MS_PER_DAY;
	else
		ms = DatumGetTimestamp(value) / 1000;
	return htable_instant_is_plausible((ms + HTABLE_EPOCH_SHIFT_MS) / 1000);
}

bool
htable_codecs_have_same_format(const HtableCodec *a, const HtableCodec *b)
{
	if (a->format == NULL || b->format == NULL)
		return a->format == b->format;
	return strcmp(a->format, b->format) == 0 && a->typmod == b->typmod;
}
