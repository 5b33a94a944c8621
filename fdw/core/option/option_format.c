/*
 * option_format.c
 *		Parses the column option "format".
 *
 * Date patterns are the subset of to_char's that has a fixed width and depends on no locale.  Unlike to_char, the
 * parser refuses other letters outside double quotes, since they are mostly Java's notation.
 */
#include "option_table.h"

#include "common/string.h"
#include "datatype/timestamp.h"

static const struct
{
	const char *name;
	HtableDateField field;
	int			digits;
}			keywords[] = {
	{"YYYY", HTABLE_DATE_YEAR, 4}, {"MM", HTABLE_DATE_MONTH, 2}, {"DD", HTABLE_DATE_DAY, 2},
	{"HH24", HTABLE_DATE_HOUR, 2}, {"MI", HTABLE_DATE_MINUTE, 2}, {"SS", HTABLE_DATE_SECOND, 2},
	{"MS", HTABLE_DATE_FRACTION, 3}, {"US", HTABLE_DATE_FRACTION, 6},
	{"FF1", HTABLE_DATE_FRACTION, 1}, {"FF2", HTABLE_DATE_FRACTION, 2}, {"FF3", HTABLE_DATE_FRACTION, 3},
	{"FF4", HTABLE_DATE_FRACTION, 4}, {"FF5", HTABLE_DATE_FRACTION, 5}, {"FF6", HTABLE_DATE_FRACTION, 6},
};

/* Parses the keyword at *rest, and advances *rest.  Returns a description of the error, or NULL. */
static const char *
parse_date_keyword(const char **rest, HtableValueFormat *format)
{
	for (int i = 0; i < lengthof(keywords); i++)
	{
		HtableDateField field = keywords[i].field;

		if (pg_strncasecmp(*rest, keywords[i].name, strlen(keywords[i].name)) != 0)
			continue;
		if (format->digits[field] > 0)
			return psprintf("\"%s\" repeats a field. Minutes are MI, and milliseconds MS.", keywords[i].name);
		format->offsets[field] = format->width;
		format->digits[field] = keywords[i].digits;
		memset(format->text + format->width, '0', keywords[i].digits);
		format->width += keywords[i].digits;
		*rest += strlen(keywords[i].name);
		return NULL;
	}
	return psprintf("\"%s\" begins with none of YYYY, MM, DD, HH24, MI, SS, MS, US and FF1 to FF6. "
					"Other letters need double quotes.", *rest);
}

/*
 * Checks that the pattern's fields have no gap, and records their range.  Returns a description of the error, or
 * NULL.
 */
static const char *
check_date_fields_have_no_gap(HtableValueFormat *format)
{
	int			field = format->digits[HTABLE_DATE_YEAR] > 0 ? HTABLE_DATE_YEAR : HTABLE_DATE_HOUR;

	format->first = format->last = field;
	while (++field < HTABLE_DATE_FIELDS && format->digits[field] > 0)
	{
		format->is_unordered |= format->offsets[field] < format->offsets[field - 1];
		format->last = field;
	}
	for (field = 0; field < HTABLE_DATE_FIELDS; field++)
	{
		if ((format->digits[field] > 0) != (field >= format->first && field <= format->last))
			return "A pattern needs every field from YYYY, or from HH24, down to its finest one.";
	}
	return NULL;
}

/* Parses a date pattern.  Returns a description of the error, or NULL. */
static const char *
parse_date_pattern(const char *rest, HtableValueFormat *format)
{
	bool		quoted = false;
	const char *reason;

	format->kind = HTABLE_SPELL_PATTERN;
	while (*rest != '\0')
	{
		if (*rest == '"')
		{
			quoted = !quoted;
			rest++;
		}
		else if (quoted || !isalpha((unsigned char) *rest))
		{
			/* A backslash escapes any character within quotes, and only a quote outside them. */
			bool		can_escape_next = rest[1] == '"' || (quoted && rest[1] != '\0');

			if (rest[0] == '\\' && can_escape_next)
				rest++;
			format->text[format->width++] = *rest++;
		}
		else if ((reason = parse_date_keyword(&rest, format)) != NULL)
			return reason;
	}
	if (quoted)
		return "A double quote is not closed.";
	return check_date_fields_have_no_gap(format);
}

const char *
htable_parse_format_option(const char *value, HtableValueFormat *format)
{
	Size		len = strlen(value);

	*format = (HtableValueFormat) {.kind = HTABLE_SPELL_EPOCH,.unit = 1};
	if (len == 0 || len > HTABLE_FORMAT_OPTION_MAX_LEN || !pg_is_ascii(value))
		return psprintf("It must have 1 to %d ASCII characters.", HTABLE_FORMAT_OPTION_MAX_LEN);
	if (pg_strcasecmp(value, "canonical") == 0)
		format->kind = HTABLE_SPELL_CANONICAL;
	else if (pg_strcasecmp(value, "epoch_days") == 0)
		format->unit = USECS_PER_DAY;
	else if (pg_strcasecmp(value, "epoch_seconds") == 0)
		format->unit = USECS_PER_SEC;
	else if (pg_strcasecmp(value, "epoch_milliseconds") == 0)
		format->unit = USECS_PER_SEC / 1000;
	else if (pg_strcasecmp(value, "epoch_microseconds") == 0)
		format->unit = 1;
	else if (pg_strcasecmp(value, "epoch_nanoseconds") == 0)
		format->in_nanoseconds = true;
	else if (strspn(value, "0") == len)
	{
		format->kind = HTABLE_SPELL_DIGITS;
		format->width = (int) len;
	}
	else
		return parse_date_pattern(value, format);
	return NULL;
}

const char *
htable_check_format(const char *value, const char **must)
{
	HtableValueFormat ignored;

	*must = "\"canonical\", zeros, a date pattern, \"epoch_days\", \"epoch_seconds\", \"epoch_milliseconds\", "
		"\"epoch_microseconds\" or \"epoch_nanoseconds\"";
	return htable_parse_format_option(value, &ignored);
}
