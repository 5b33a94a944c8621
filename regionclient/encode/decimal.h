/*
 * decimal.h
 *		Decimal numbers between text and digits of base 100, the form in which
 *		OrderedBytes and Phoenix keep them.
 *
 * Text is [-]digits[.digits], as PostgreSQL's numeric writes it.
 */
#ifndef RC_DECIMAL_H
#define RC_DECIMAL_H

#include "regionclient/regionclient.h"

/* What PostgreSQL's numeric can hold: digits before and after the point. */
#define MAX_WHOLE_DIGITS	131072
#define MAX_SCALE			16383

/* Counts the digits before and after the point of a text without a sign; false if it is no plain decimal number. */
extern bool rc_decimal_measure(const char *text, size_t *whole, size_t *fraction);

/* Copies the text of zero or of a special value into the host's memory. */
extern rc_status rc_decimal_constant(const rc_host *host, const char *constant, char **text);

/* Encoding of a base-100 digit as a byte: ((digit << shift) + plus) ^ mask. */
typedef struct rc_digit_form
{
	uint8_t		shift;
	uint8_t		plus;
	uint8_t		mask;
} rc_digit_form;

/* A number in its stored base-100 form: 0.(digits) * 100 ^ exponent. */
typedef struct rc_centesimal
{
	bool		negative;
	int64_t		exponent;
	rc_bytes	digits;
	rc_digit_form form;
} rc_centesimal;

/* Decodes digit i, which is 0 to 99 if the byte is valid. */
static inline uint8_t
rc_centesimal_digit(const rc_centesimal *n, size_t i)
{
	return (uint8_t) ((n->digits.data[i] ^ n->form.mask) - n->form.plus) >> n->form.shift;
}

/*
 * Formats a number, whose first and last digits must not be 0, as text in host memory.  Returns RC_TOO_LARGE if it
 * has more digits before or after the point than PostgreSQL's numeric allows.
 */
extern rc_status rc_centesimal_to_text(const rc_host *host, const rc_centesimal *n, char **text);

/* A number parsed from text: 0.(digits) * 10 ^ point. */
typedef struct rc_decimal
{
	bool		negative;
	char	   *digits;			/* '0' to '9', no zeros at either end; the host's memory */
	size_t		ndigits;		/* 0: the number is zero */
	int64_t		point;
} rc_decimal;

/*
 * Parses decimal text.  Digits beyond max_digits are rounded half away from zero; 0 keeps all digits.  Returns
 * RC_INVALID if the text is not a plain decimal number, or RC_TOO_LARGE if it exceeds numeric's limits.  Only after
 * RC_OK must the caller free d->digits.
 */
extern rc_status rc_decimal_parse(const rc_host *host, const char *text, size_t max_digits,
								  rc_decimal *d);

/* For a nonzero number in base 100: return its exponent, return its number of digits, and write those digits. */
extern int64_t rc_decimal_exponent(const rc_decimal *d);
extern size_t rc_decimal_count(const rc_decimal *d);
extern void rc_decimal_put(const rc_decimal *d, rc_digit_form form, uint8_t *out);

#endif							/* RC_DECIMAL_H */
