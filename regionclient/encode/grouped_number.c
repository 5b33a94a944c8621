/*
 * grouped_number.c
 *		Recognizes numbers with thousands separators, such as 1,234.50, 1.234,50 and 1 234,50.
 *
 * The first group has one to three digits and no leading zero.  All others have three, and follow the same separator.
 */
#include "regionclient/encode.h"

#include <string.h>

#define GROUP_DIGITS	3

static const uint8_t *
skip_digits(const uint8_t *at, const uint8_t *end)
{
	while (at < end && *at >= '0' && *at <= '9')
		at++;
	return at;
}

/* Returns the length in bytes of the thousands separator at `at`, or 0. */
static size_t
separator_length(const uint8_t *at, const uint8_t *end)
{
	if (end - at <= GROUP_DIGITS)
		return 0;
	if (*at == '.' || *at == ',' || *at == ' ' || *at == '\'')
		return 1;
	/* UTF-8 of the no-break space; then of the narrow no-break space, thin space and typographic apostrophe. */
	if (at[0] == 0xC2 && at[1] == 0xA0)
		return 2;
	if (at[0] != 0xE2 || at[1] != 0x80)
		return 0;
	if (at[2] == 0xAF || at[2] == 0x89 || at[2] == 0x99)
		return 3;
	return 0;
}

bool
rc_grouped_number_parse(rc_bytes text, rc_grouped_number *number)
{
	const uint8_t *end = text.data + text.len;
	const uint8_t *first = text.data + (text.data[0] == '-' || text.data[0] == '+');
	const uint8_t *separator = skip_digits(first, end);
	const uint8_t *at = separator;
	size_t		len = separator_length(separator, end);
	size_t		step = len + GROUP_DIGITS;

	if (len == 0 || separator == first || separator - first > GROUP_DIGITS || *first == '0')
		return false;
	while ((size_t) (end - at) >= step && skip_digits(at + len, end) == at + step && memcmp(at, separator, len) == 0)
		at += step;
	if (at == separator)
		return false;
	if (*separator == ',')
		number->decimal = '.';
	else if (*separator == '.')
		number->decimal = ',';
	else
		number->decimal = '\0';
	number->is_punctuated = number->decimal != '\0';
	number->is_ambiguous = number->is_punctuated && separator + step == end;
	if (at == end)
		return true;
	number->decimal = (char) *at;
	/* Only a fraction may follow, after a point or comma that is not the thousands separator. */
	if ((*at != '.' && *at != ',') || *at == *separator)
		return false;
	return at + 1 < end && skip_digits(at + 1, end) == end;
}

rc_bytes
rc_grouped_number_strip(rc_bytes text, const rc_grouped_number *number, uint8_t *out)
{
	size_t		len = 0;

	for (size_t i = 0; i < text.len; i++)
	{
		if (i == 0 || text.data[i] == number->decimal || (text.data[i] >= '0' && text.data[i] <= '9'))
			out[len++] = text.data[i];
	}
	return (rc_bytes) {out, len};
}
