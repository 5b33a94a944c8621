/*
 * classify_text.c
 *		Recognizes numbers, times and UUIDs in text.  JSON stays text: json has no equality, and jsonb no filter.
 *
 * If all values have the same format, the result names it.  A value outside the sample with another format, such as a
 * leading zero, then raises an error instead of being silently normalized.
 */
#include "classifier.h"

#include <errno.h>
#include <float.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>

/* Maximum length of text that is considered a number. */
#define MAX_NUMBER_LENGTH	80

/*
 * Minimum digits of fixed-width numbers that may be codes (such as postal codes), with leading zeros outside the
 * sample.
 */
#define MIN_DIGITS_OF_NUMERIC_CODE	5

/* PostgreSQL keeps microseconds, and offsets of up to 15 hours. */
#define MAX_SECOND_FRACTION_DIGITS	6
#define MAX_ZONE_OFFSET_HOURS		15

/* ---- scanning: each function consumes what it matches ---- */

static bool
consume_literal(rc_bytes *rest, const char *word)
{
	size_t		len = strlen(word);

	if (rest->len < len || memcmp(rest->data, word, len) != 0)
		return false;
	*rest = (rc_bytes) {rest->data + len, rest->len - len};
	return true;
}

static size_t
consume_characters_in_set(rc_bytes *rest, const char *characters)
{
	size_t		n = 0;

	while (n < rest->len && strchr(characters, rest->data[n]) != NULL)
		n++;
	*rest = (rc_bytes) {rest->data + n, rest->len - n};
	return n;
}

static size_t
consume_digits(rc_bytes *rest)
{
	return consume_characters_in_set(rest, "0123456789");
}

/* Consumes exactly `digits` digits and returns their value, or -1 if they are missing or exceed `greatest`. */
static int
consume_fixed_width_number(rc_bytes *rest, int digits, int greatest)
{
	int			number = 0;

	for (; digits > 0; digits--, rest->data++, rest->len--)
	{
		if (rest->len == 0 || rest->data[0] < '0' || rest->data[0] > '9')
			return -1;
		number = number * 10 + rest->data[0] - '0';
	}
	return number <= greatest ? number : -1;
}

static void
set_type_and_format(rc_value_class *found, rc_value_type type, const char *format)
{
	found->type = type;
	snprintf(found->format, sizeof(found->format), "%s", format);
}

/* ---- numbers ---- */

/* Consumes a decimal number without leading zeros, and returns its scale, or -1. */
static int
consume_decimal(rc_bytes *rest)
{
	size_t		scale;

	consume_literal(rest, "-");
	if (rest->len >= MAX_NUMBER_LENGTH || (!consume_literal(rest, "0") && consume_digits(rest) == 0))
		return -1;
	if (!consume_literal(rest, "."))
		return 0;
	scale = consume_digits(rest);
	return scale > 0 ? (int) scale : -1;
}

static int
decimal_scale_of_text(rc_bytes value)
{
	return consume_decimal(&value);
}

static bool
is_negative_zero(rc_bytes value)
{
	return consume_literal(&value, "-") && consume_characters_in_set(&value, "0.") > 0 && value.len == 0;
}

/* Tests for a plain decimal number other than negative zero, which the type numeric lacks. */
static bool
is_decimal(rc_bytes value)
{
	rc_bytes	rest = value;

	return consume_decimal(&rest) >= 0 && rest.len == 0 && !is_negative_zero(value);
}

static bool
has_fraction(rc_bytes value)
{
	return decimal_scale_of_text(value) > 0;
}

static int64_t
parse_integer_text(rc_bytes value)
{
	char		text[MAX_NUMBER_LENGTH + 1] = "";

	memcpy(text, value.data, value.len);
	return strtoll(text, NULL, 10);
}

static bool
is_int64_text(rc_bytes value)
{
	if (!is_decimal(value) || has_fraction(value))
		return false;
	errno = 0;
	(void) parse_integer_text(value);
	return errno == 0;
}

/* Tests for the output of Java's Double.toString, with no more digits than a double preserves. */
static bool
is_java_double(rc_bytes value)
{
	char		text[MAX_NUMBER_LENGTH + 1] = "";
	char		again[MAX_NUMBER_LENGTH];
	rc_bytes	rest = value;
	int			digits = 0;

	if (rc_bytes_is(value, "NaN") || rc_bytes_is(value, "Infinity") || rc_bytes_is(value, "-Infinity"))
		return true;
	if (consume_decimal(&rest) <= 0)
		return false;
	for (const uint8_t *c = value.data; c < rest.data; c++)
		digits += *c >= (digits > 0 ? '0' : '1');
	if ((consume_literal(&rest, "E") && consume_decimal(&rest) != 0) || rest.len > 0 || digits > DBL_DIG + 2)
		return false;
	memcpy(text, value.data, value.len);
	errno = 0;
	snprintf(again, sizeof(again), "%.*g", digits, strtod(text, NULL));
	return errno == 0 && strtold(again, NULL) == strtold(text, NULL);
}

/*
 * Tests whether decimal values may be version numbers: those have both 1.9 and 1.10, whereas real numbers have one
 * scale or no trailing zeros.
 */
static bool
may_be_version_numbers(const rc_value_set *set)
{
	bool		scales_differ = false;
	bool		has_trailing_zero = false;

	for (const rc_bytes *value = set->values; value < set->values + set->n; value++)
	{
		if (value->data[0] == '-')
			return false;
		scales_differ |= decimal_scale_of_text(*value) == 1;
		has_trailing_zero |= decimal_scale_of_text(*value) > 1 && value->data[value->len - 1] == '0';
	}
	return scales_differ && has_trailing_zero;
}

static bool
may_be_numeric_codes(const rc_value_set *set, bool are_longs)
{
	bool		fills_width = set->width >= MIN_DIGITS_OF_NUMERIC_CODE && set->values[0].data[0] == '1' &&
		set->values[set->n - 1].data[0] == '9';

	if (set->name == RC_NAME_CODE)
		return true;
	if (are_longs)
		return fills_width && set->name != RC_NAME_NUMBER;
	return rc_values_count_matching(set, has_fraction) == 0;
}

static void
infer_number_type_from_text(const rc_value_set *set, rc_value_class *found)
{
	bool		are_longs = rc_values_all_match(set, is_int64_text);

	if (may_be_numeric_codes(set, are_longs))
		found->doubt = "codes or numbers?";
	else if (are_longs)
	{
		rc_classify_int64_or_epoch_ms(set, parse_integer_text, found);
		set_type_and_format(found, found->type, found->is_epoch ? "epoch_milliseconds" : "canonical");
	}
	else if (may_be_version_numbers(set))
		found->doubt = "versions or numbers?";
	else
	{
		int			scale = decimal_scale_of_text(set->values[0]);
		bool		is_padded = false;

		/* Only a needless zero proves a fixed scale.  Java and Python write "5.0" beside "4.25". */
		for (const rc_bytes *value = set->values; value < set->values + set->n; value++)
		{
			if (decimal_scale_of_text(*value) != scale || value->len > RC_CLASS_PRECISION)
				scale = 0;
			is_padded |= value->data[value->len - 1] == '0';
		}
		found->scale = scale > 1 && is_padded ? scale : 0;
		set_type_and_format(found, RC_VALUE_DECIMAL, found->scale > 0 ? "canonical" : "");
	}
}

/* ---- times ---- */

static bool
consume_date(rc_bytes *rest, const char *separator)
{
	static const int days[] = {31, 28, 31, 30, 31, 30, 31, 31, 30, 31, 30, 31};
	int			year = consume_fixed_width_number(rest, 4, 9999);
	int			month = consume_literal(rest, separator) ? consume_fixed_width_number(rest, 2, 12) : -1;
	bool		is_leap = year % 4 == 0 && (year % 100 != 0 || year % 400 == 0);

	if (year <= 0 || month <= 0 || !consume_literal(rest, separator))
		return false;
	return consume_fixed_width_number(rest, 2, days[month - 1] + (month == 2 && is_leap)) > 0;
}

static bool
is_date(rc_bytes value)
{
	return consume_date(&value, "-") && value.len == 0;
}

static bool
is_compact_date(rc_bytes value)
{
	rc_bytes	century = value;

	return (consume_literal(&century, "19") || consume_literal(&century, "20")) && consume_date(&value, "") &&
		value.len == 0;
}

/* Consumes a time zone offset, after its sign. */
static bool
consume_time_zone_offset(rc_bytes *rest)
{
	if (consume_fixed_width_number(rest, 2, MAX_ZONE_OFFSET_HOURS) < 0)
		return false;
	return (!consume_literal(rest, ":") && rest->len == 0) || consume_fixed_width_number(rest, 2, 59) >= 0;
}

/* Returns the pattern of to_char for a fraction of a second with 0, 3 or 6 digits. */
static const char *
second_fraction_pattern(size_t digits)
{
	if (digits == 0)
		return "";
	return digits == 3 ? ".MS" : ".US";
}

/* Classifies one time of ISO 8601.  Java omits seconds that are zero. */
static rc_value_class
classify_iso8601_timestamp(rc_bytes rest)
{
	rc_value_class found = {.form = RC_FORM_TEXT};
	bool		has_t;
	bool		has_seconds;
	bool		has_z;
	bool		has_offset;
	size_t		digits = 0;

	if (!consume_date(&rest, "-"))
		return found;
	has_t = consume_literal(&rest, "T");
	if (!has_t && !consume_literal(&rest, " "))
		return found;
	/* hours and minutes */
	if (consume_fixed_width_number(&rest, 2, 23) < 0 || !consume_literal(&rest, ":") ||
		consume_fixed_width_number(&rest, 2, 59) < 0)
		return found;
	has_seconds = consume_literal(&rest, ":");
	if (has_seconds &&
		(consume_fixed_width_number(&rest, 2, 59) < 0 ||
		 (consume_literal(&rest, ".") && (digits = consume_digits(&rest)) == 0)))
		return found;
	has_z = consume_literal(&rest, "Z");
	has_offset = !has_z && (consume_literal(&rest, "+") || consume_literal(&rest, "-"));
	if ((has_offset && !consume_time_zone_offset(&rest)) || rest.len > 0)
		return found;
	if (digits > MAX_SECOND_FRACTION_DIGITS)
		return (rc_value_class) {.form = RC_FORM_TEXT,.doubt = "times with nanoseconds?"};
	found.type = has_z || has_offset ? RC_VALUE_INSTANT : RC_VALUE_LOCAL_TIME;
	if (has_offset || digits % 3 != 0)
		return found;
	snprintf(found.format, sizeof(found.format), "YYYY-MM-DD%sHH24:MI%s%s%s", has_t ? "\"T\"" : " ",
			 has_seconds ? ":SS" : "", second_fraction_pattern(digits), has_z ? "\"Z\"" : "");
	return found;
}

/* Tests for PostgreSQL's and Hive's timestamp format: with a space, and no trailing zeros in the fraction. */
static bool
is_sql_style_timestamp(rc_bytes value)
{
	size_t		whole = strlen("2000-01-01 00:00:00");

	return memchr(value.data, ' ', value.len) != NULL &&
		(value.len == whole || (value.len > whole && value.data[value.len - 1] != '0'));
}

static void
infer_timestamp_type_from_text(const rc_value_set *set, rc_value_class *found)
{
	*found = classify_iso8601_timestamp(set->values[0]);
	for (size_t i = 1; i < set->n && found->type != RC_VALUE_UNKNOWN; i++)
	{
		rc_value_class other = classify_iso8601_timestamp(set->values[i]);

		if (other.type != found->type)
			*found = (rc_value_class) {.form = RC_FORM_TEXT,.doubt = other.doubt};
		else if (strcmp(other.format, found->format) != 0)
			found->format[0] = '\0';
	}
	if (found->type == RC_VALUE_LOCAL_TIME && found->format[0] == '\0' &&
		rc_values_all_match(set, is_sql_style_timestamp))
		set_type_and_format(found, RC_VALUE_LOCAL_TIME, "canonical");
}

/* ---- others ---- */

static bool
is_boolean(rc_bytes value)
{
	return rc_bytes_is(value, "true") || rc_bytes_is(value, "false");
}

static bool
is_uuid(rc_bytes value)
{
	static const size_t groups[] = {8, 4, 4, 4, 12};

	for (size_t i = 0; i < sizeof(groups) / sizeof(*groups); i++)
		if ((i > 0 && !consume_literal(&value, "-")) ||
			consume_characters_in_set(&value, "0123456789abcdef") != groups[i])
			return false;
	return value.len == 0;
}

static bool
has_json_brackets(rc_bytes value)
{
	return (value.data[0] == '{' || value.data[0] == '[') && value.data[value.len - 1] == value.data[0] + ('}' - '{');
}

void
rc_classify_text(const rc_value_set *set, rc_value_class *found)
{
	if (rc_values_all_match(set, is_boolean))
		set_type_and_format(found, RC_VALUE_BOOLEAN, "canonical");
	else if (rc_values_all_match(set, is_uuid))
		set_type_and_format(found, RC_VALUE_UUID, "canonical");
	else if (rc_values_all_match(set, has_json_brackets))
	{
		found->doubt = "json or jsonb?";
		found->may_be_json = true;
	}
	else if (rc_values_all_match(set, is_date))
		set_type_and_format(found, RC_VALUE_DATE, "YYYY-MM-DD");
	else if (set->name == RC_NAME_TIME && rc_values_all_match(set, is_compact_date))
		set_type_and_format(found, RC_VALUE_DATE, "YYYYMMDD");
	else if (rc_values_all_match(set, is_decimal))
		infer_number_type_from_text(set, found);
	else if (rc_values_all_match(set, is_java_double) && rc_values_count_matching(set, has_fraction) > 0)
		set_type_and_format(found, RC_VALUE_DOUBLE, "");
	else
		infer_timestamp_type_from_text(set, found);
}
