/*
 * file_values.h
 *		What the conversions of numbers (file_values.c) and of dates and times (file_times.c) share.
 */
#ifndef HTABLE_FILE_VALUES_H
#define HTABLE_FILE_VALUES_H

#include "files.h"

/* Exclusive upper bound on the number of digits of a bigint. */
#define BIGINT_DIGIT_LIMIT		20

/* Number of digits from which spreadsheets round integers. */
#define SPREADSHEET_ROUNDS_FROM_DIGITS	12

#define HTABLE_INFERRED_COLUMN_HINT \
	"An import has chosen the type from other values. Change it to text, or drop the column's option \"inferred\"."

static inline bool
is_blank(uint8 c)
{
	return c == ' ' || c == '\t' || c == '\r' || c == '\n';
}

static inline rc_bytes
text_from(rc_bytes text, Size offset)
{
	return (rc_bytes) {text.data + offset, text.len - offset};
}

static inline rc_bytes
trim_blanks(rc_bytes text)
{
	for (; text.len > 0 && is_blank(text.data[0]); text.len--)
		text.data++;
	while (text.len > 0 && is_blank(text.data[text.len - 1]))
		text.len--;
	return text;
}

/* Returns the number of consecutive digits at `offset`. */
static inline Size
count_digits_at(rc_bytes text, Size offset)
{
	Size		end = offset;

	while (end < text.len && text.data[end] >= '0' && text.data[end] <= '9')
		end++;
	return end - offset;
}

static inline bool
is_unsigned_decimal(rc_bytes text)
{
	Size		whole = count_digits_at(text, 0);

	return whole == text.len || (text.data[whole] == '.' && whole + 1 + count_digits_at(text, whole + 1) == text.len);
}

/* ---- file_errors.c ---- */

/* Reports, through htable_file_value_error, that a text is no value of a type.  `why` continues the sentence. */
extern bool htable_refuse_text(const HtableFileType *type, rc_bytes text, int sqlerrcode, const char *why,
							   const char *hint, HtableBadValue *bad);

/* ---- file_times.c ---- */

/*
 * If the text at `offset` is like "1/2/3", with one or two digits in each of the first two numbers, returns the offset
 * of the third number.  Otherwise returns 0.
 */
extern Size htable_third_date_field(rc_bytes text, Size offset);

/* Reads a number by the column's option "format". */
extern bool htable_unix_time_to_datum(const HtableFileType *type, rc_bytes text, Datum *value, HtableBadValue *bad);

/* Converts a text that is not blank to a type with `has_times`. */
extern bool htable_times_to_datum(const HtableFileType *type, rc_bytes text, HtableTextOrigin spelling, Datum *value,
								  HtableBadValue *bad);

#endif							/* HTABLE_FILE_VALUES_H */
