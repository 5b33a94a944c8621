/*
 * decimal.c
 *		Decimal numbers between text and digits of base 100.
 *
 * A pair of decimal digits is one digit of base 100.  The point stands between
 * two pairs, so that a number may begin or end in half a pair: 123.4 is
 * 01 23 . 40.
 */
#include "decimal.h"

#include <string.h>

#include "regionclient/base/bytes.h"

/* ---- to text ---- */

/* The i-th decimal digit; zeros follow the last. */
static char
decimal_digit(const rc_centesimal *n, size_t i)
{
	uint8_t		pair;

	if (i / 2 >= n->digits.len)
		return '0';
	pair = rc_centesimal_digit(n, i / 2);
	return (char) ('0' + (i % 2 == 0 ? pair / 10 : pair % 10));
}

static bool
ends_in_zero(const rc_centesimal *n)
{
	return decimal_digit(n, 2 * n->digits.len - 1) == '0';
}

/* Writes the number out; out has room for what text_size says. */
static void
write_text(char *out, const rc_centesimal *n)
{
	int64_t		whole = 2 * n->exponent;	/* decimal digits before the point */
	size_t		end = 2 * n->digits.len;
	size_t		i = 0;

	end -= ends_in_zero(n);
	if (n->negative)
		*out++ = '-';
	if (whole <= 0)
		*out++ = '0';
	else if (decimal_digit(n, 0) == '0')
		i++;
	for (; (int64_t) i < whole; i++)
		*out++ = decimal_digit(n, i);
	if ((int64_t) end > whole)
		*out++ = '.';
	for (; whole < 0; whole++)
		*out++ = '0';
	for (; i < end; i++)
		*out++ = decimal_digit(n, i);
	*out = '\0';
}

/* Room for sign, a zero, digits and zeros on either side of the point, point and end. */
static size_t
text_size(const rc_centesimal *n)
{
	int64_t		zeros = n->exponent < 0 ? -n->exponent : n->exponent;

	return 2 * ((size_t) zeros + n->digits.len) + 4;
}

rc_status
rc_centesimal_to_text(const rc_host *host, const rc_centesimal *n, char **text)
{
	if (n->exponent > MAX_WHOLE_DIGITS / 2 ||
		2 * ((int64_t) n->digits.len - n->exponent) - ends_in_zero(n) > MAX_SCALE)
		return RC_TOO_LARGE;
	*text = host->alloc(host->ctx, text_size(n));
	if (*text == NULL)
		return RC_NO_MEMORY;
	write_text(*text, n);
	RC_ASSERT(strlen(*text) < text_size(n));
	return RC_OK;
}

rc_status
rc_decimal_constant(const rc_host *host, const char *constant, char **text)
{
	*text = host->alloc(host->ctx, strlen(constant) + 1);
	if (*text == NULL)
		return RC_NO_MEMORY;
	strcpy(*text, constant);
	return RC_OK;
}

/* ---- from text ---- */

bool
rc_decimal_measure(const char *text, size_t *whole, size_t *fraction)
{
	*whole = strspn(text, "0123456789");
	*fraction = text[*whole] == '.' ? strspn(text + *whole + 1, "0123456789") : 0;
	return *whole > 0 && text[*whole + (*fraction > 0 ? *fraction + 1 : 0)] == '\0';
}

/* Takes [-]digits[.digits] apart; d->digits has room for all of the text. */
static rc_status
parse_text(const char *text, rc_decimal *d)
{
	size_t		whole;
	size_t		fraction;

	d->negative = *text == '-';
	text += d->negative;
	if (!rc_decimal_measure(text, &whole, &fraction))
		return RC_INVALID;

	d->point = (int64_t) whole;
	d->ndigits = 0;
	for (; *text != '\0'; text++)
	{
		if (*text == '.')
			continue;
		if (d->ndigits == 0 && *text == '0')
			d->point--;
		else
			d->digits[d->ndigits++] = *text;
	}
	while (d->ndigits > 0 && d->digits[d->ndigits - 1] == '0')
		d->ndigits--;
	if (d->ndigits > 0 && (d->point > MAX_WHOLE_DIGITS || fraction > MAX_SCALE))
		return RC_TOO_LARGE;
	return RC_OK;
}

/* To at most max_digits digits, half away from zero (RoundingMode.HALF_UP). */
static void
round_digits(rc_decimal *d, size_t max_digits)
{
	bool		up;

	if (max_digits == 0 || d->ndigits <= max_digits)
		return;
	up = d->digits[max_digits] >= '5';
	d->ndigits = max_digits;
	while (up && d->ndigits > 0 && d->digits[d->ndigits - 1] == '9')
		d->ndigits--;
	if (up && d->ndigits == 0)
	{
		d->digits[d->ndigits++] = '1';
		d->point++;
	}
	else if (up)
		d->digits[d->ndigits - 1]++;
	while (d->digits[d->ndigits - 1] == '0')
		d->ndigits--;
}

rc_status
rc_decimal_parse(const rc_host *host, const char *text, size_t max_digits, rc_decimal *d)
{
	rc_status	status;

	d->digits = host->alloc(host->ctx, strlen(text) + 1);
	if (d->digits == NULL)
		return RC_NO_MEMORY;
	status = parse_text(text, d);
	if (status == RC_OK)
	{
		round_digits(d, max_digits);
		if (d->point > MAX_WHOLE_DIGITS)
			status = RC_TOO_LARGE;
	}
	if (status != RC_OK)
	{
		host->free(host->ctx, d->digits);
		d->digits = NULL;
	}
	return status;
}

/* ---- to digits of base 100 ---- */

int64_t
rc_decimal_exponent(const rc_decimal *d)
{
	/* rounded up */
	return d->point > 0 ? (d->point + 1) / 2 : -(-d->point / 2);
}

/* An odd point leaves a zero before the first digit. */
static size_t
leading_zeros(const rc_decimal *d)
{
	return (size_t) (2 * rc_decimal_exponent(d) - d->point);
}

size_t
rc_decimal_count(const rc_decimal *d)
{
	return (leading_zeros(d) + d->ndigits + 1) / 2;
}

void
rc_decimal_put(const rc_decimal *d, rc_digit_form form, uint8_t *out)
{
	size_t		lead = leading_zeros(d);

	for (size_t i = 0; i < d->ndigits + lead; i += 2)
	{
		int			tens = i < lead ? 0 : d->digits[i - lead] - '0';
		int			ones = i + 1 - lead < d->ndigits ? d->digits[i + 1 - lead] - '0' : 0;

		*out++ = (uint8_t) (((10 * tens + ones) << form.shift) + form.plus) ^ form.mask;
	}
}
