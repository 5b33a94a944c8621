/*
 * encode_phoenix.c
 *		Scalars of Apache Phoenix, the encoding "phoenix".
 *
 * Bytes compare as the values do.  Every value has one form, but for the
 * timestamps of old versions and booleans in DESC columns; 0.0 and -0.0 are
 * two values that SQL takes for one.  Readers refuse other forms.
 */
#include <math.h>
#include <string.h>
#include <strings.h>

#include "regionclient/base/bytes.h"
#include "decimal.h"

#define NANOS_PER_MS	1000000
#define MS_PER_SECOND	1000

static const rc_phoenix_info infos[] = {
	[RC_PHOENIX_TINYINT] = {RC_PHOENIX_TINYINT, "TINYINT", -6, 1},
	[RC_PHOENIX_SMALLINT] = {RC_PHOENIX_SMALLINT, "SMALLINT", 5, 2},
	[RC_PHOENIX_INTEGER] = {RC_PHOENIX_INTEGER, "INTEGER", 4, 4},
	[RC_PHOENIX_BIGINT] = {RC_PHOENIX_BIGINT, "BIGINT", -5, 8},
	[RC_PHOENIX_UNSIGNED_TINYINT] = {RC_PHOENIX_UNSIGNED_TINYINT, "UNSIGNED_TINYINT", 11, 1},
	[RC_PHOENIX_UNSIGNED_SMALLINT] = {RC_PHOENIX_UNSIGNED_SMALLINT, "UNSIGNED_SMALLINT", 13, 2},
	[RC_PHOENIX_UNSIGNED_INT] = {RC_PHOENIX_UNSIGNED_INT, "UNSIGNED_INT", 9, 4},
	[RC_PHOENIX_UNSIGNED_LONG] = {RC_PHOENIX_UNSIGNED_LONG, "UNSIGNED_LONG", 10, 8},
	[RC_PHOENIX_FLOAT] = {RC_PHOENIX_FLOAT, "FLOAT", 6, 4},
	[RC_PHOENIX_DOUBLE] = {RC_PHOENIX_DOUBLE, "DOUBLE", 8, 8},
	[RC_PHOENIX_UNSIGNED_FLOAT] = {RC_PHOENIX_UNSIGNED_FLOAT, "UNSIGNED_FLOAT", 14, 4},
	[RC_PHOENIX_UNSIGNED_DOUBLE] = {RC_PHOENIX_UNSIGNED_DOUBLE, "UNSIGNED_DOUBLE", 15, 8},
	[RC_PHOENIX_DECIMAL] = {RC_PHOENIX_DECIMAL, "DECIMAL", 3, 0},
	[RC_PHOENIX_BOOLEAN] = {RC_PHOENIX_BOOLEAN, "BOOLEAN", 16, 1},
	[RC_PHOENIX_DATE] = {RC_PHOENIX_DATE, "DATE", 91, 8},
	[RC_PHOENIX_TIME] = {RC_PHOENIX_TIME, "TIME", 92, 8},
	[RC_PHOENIX_TIMESTAMP] = {RC_PHOENIX_TIMESTAMP, "TIMESTAMP", 93, 12},
	[RC_PHOENIX_UNSIGNED_DATE] = {RC_PHOENIX_UNSIGNED_DATE, "UNSIGNED_DATE", 19, 8},
	[RC_PHOENIX_UNSIGNED_TIME] = {RC_PHOENIX_UNSIGNED_TIME, "UNSIGNED_TIME", 18, 8},
	[RC_PHOENIX_UNSIGNED_TIMESTAMP] = {RC_PHOENIX_UNSIGNED_TIMESTAMP, "UNSIGNED_TIMESTAMP", 20, 12},
	[RC_PHOENIX_VARCHAR] = {RC_PHOENIX_VARCHAR, "VARCHAR", 12, 0},
	[RC_PHOENIX_CHAR] = {RC_PHOENIX_CHAR, "CHAR", 1, 0},
	[RC_PHOENIX_BINARY] = {RC_PHOENIX_BINARY, "BINARY", -2, 0},
	[RC_PHOENIX_VARBINARY] = {RC_PHOENIX_VARBINARY, "VARBINARY", -3, 0},
};

#define NTYPES	(sizeof(infos) / sizeof(infos[0]))

const rc_phoenix_info *
rc_phoenix_info_of(rc_phoenix_type type)
{
	return &infos[type];
}

const rc_phoenix_info *
rc_phoenix_by_name(const char *name)
{
	for (size_t i = 0; i < NTYPES; i++)
		if (strcasecmp(infos[i].name, name) == 0)
			return &infos[i];
	return NULL;
}

static const rc_phoenix_info *
scalar_by_id(int64_t id)
{
	for (size_t i = 0; i < NTYPES; i++)
		if (infos[i].id == id)
			return &infos[i];
	return NULL;
}

const rc_phoenix_info *
rc_phoenix_by_id(int32_t id, bool *is_array)
{
	const rc_phoenix_info *scalar = scalar_by_id(id);

	*is_array = scalar == NULL;
	return *is_array ? scalar_by_id((int64_t) id - RC_PHOENIX_ARRAY) : scalar;
}

/* Unsigned types are stored plain; the sign bit of the others is flipped. */
static bool
is_unsigned(rc_phoenix_type type)
{
	switch (type)
	{
		case RC_PHOENIX_UNSIGNED_TINYINT:
		case RC_PHOENIX_UNSIGNED_SMALLINT:
		case RC_PHOENIX_UNSIGNED_INT:
		case RC_PHOENIX_UNSIGNED_LONG:
		case RC_PHOENIX_UNSIGNED_FLOAT:
		case RC_PHOENIX_UNSIGNED_DOUBLE:
		case RC_PHOENIX_UNSIGNED_DATE:
		case RC_PHOENIX_UNSIGNED_TIME:
		case RC_PHOENIX_UNSIGNED_TIMESTAMP:
			return true;
		default:
			return false;
	}
}

/* ---- integers ---- */

bool
rc_phoenix_put_integer(rc_phoenix_type type, uint8_t *out, int64_t value)
{
	int			width = infos[type].width;
	int64_t		max = INT64_MAX >> (64 - 8 * width);
	uint64_t	bits = (uint64_t) value;

	if (value > max || value < (is_unsigned(type) ? 0 : -max - 1))
		return false;
	for (int i = width - 1; i >= 0; i--, bits >>= 8)
		out[i] = (uint8_t) bits;
	if (!is_unsigned(type))
		out[0] ^= 0x80;
	return true;
}

bool
rc_phoenix_get_integer(rc_phoenix_type type, rc_bytes in, int64_t *value)
{
	size_t		width = (size_t) infos[type].width;
	uint64_t	bits;

	if (in.len != width || (is_unsigned(type) && in.data[0] >= 0x80))
		return false;
	/* a flipped sign bit that is clear belongs to a negative number */
	bits = is_unsigned(type) || in.data[0] >= 0x80 ? 0 : UINT64_MAX;
	bits = bits << 8 | (is_unsigned(type) ? in.data[0] : in.data[0] ^ 0x80);
	for (size_t i = 1; i < width; i++)
		bits = bits << 8 | in.data[i];
	*value = (int64_t) bits;
	return true;
}

/* ---- floating point ---- */

/*
 * The bits of a positive number with the sign bit set, those of a negative one
 * complemented; then 1 is added, which OrderedBytes does not do.
 */
static uint64_t
sortable(uint64_t bits, uint64_t sign)
{
	return ((bits & sign) != 0 ? ~bits & (sign | (sign - 1)) : bits | sign) + 1;
}

static uint64_t
unsortable(uint64_t bits, uint64_t sign)
{
	bits--;
	return (bits & sign) != 0 ? bits ^ sign : ~bits & (sign | (sign - 1));
}

static bool
put_float(rc_phoenix_type type, uint8_t *out, double value)
{
	float		narrow = (float) value;
	uint32_t	bits = UINT32_C(0x7fc00000);	/* Float.floatToIntBits of any NaN */

	if (!isnan(value))
	{
		if (narrow != value)
			return false;
		memcpy(&bits, &narrow, sizeof(bits));
	}
	rc_store_u32(out, is_unsigned(type) ? bits : (uint32_t) sortable(bits, UINT32_C(0x80000000)));
	return true;
}

static void
put_double(rc_phoenix_type type, uint8_t *out, double value)
{
	uint64_t	bits = UINT64_C(0x7ff8000000000000);	/* Double.doubleToLongBits of any NaN */

	if (!isnan(value))
		memcpy(&bits, &value, sizeof(bits));
	rc_store_u64(out, is_unsigned(type) ? bits : sortable(bits, UINT64_C(0x8000000000000000)));
}

bool
rc_phoenix_put_real(rc_phoenix_type type, uint8_t *out, double value)
{
	if (is_unsigned(type))
	{
		if (value < 0)
			return false;
		if (value == 0)
			value = 0;			/* may have had a sign */
	}
	if (infos[type].width == 4)
		return put_float(type, out, value);
	put_double(type, out, value);
	return true;
}

bool
rc_phoenix_get_real(rc_phoenix_type type, rc_bytes in, double *value)
{
	uint8_t		again[8];

	if (in.len != (size_t) infos[type].width)
		return false;
	if (in.len == 4)
	{
		uint32_t	bits = rc_load_u32(in.data);
		float		narrow;

		if (!is_unsigned(type))
			bits = (uint32_t) unsortable(bits, UINT32_C(0x80000000));
		memcpy(&narrow, &bits, sizeof(narrow));
		*value = narrow;
	}
	else
	{
		uint64_t	bits = rc_load_u64(in.data);

		if (!is_unsigned(type))
			bits = unsortable(bits, UINT64_C(0x8000000000000000));
		memcpy(value, &bits, sizeof(bits));
	}
	return rc_phoenix_put_real(type, again, *value) && memcmp(again, in.data, in.len) == 0;
}

/* ---- timestamps and booleans ---- */

/* The type of the first 8 bytes. */
static rc_phoenix_type
millis_of(rc_phoenix_type type)
{
	return is_unsigned(type) ? RC_PHOENIX_UNSIGNED_LONG : RC_PHOENIX_BIGINT;
}

bool
rc_phoenix_put_timestamp(rc_phoenix_type type, uint8_t *out, int64_t ms, int32_t nanos)
{
	if (nanos < 0 || nanos >= NANOS_PER_MS)
		return false;
	rc_store_u32(out + 8, (uint32_t) nanos);
	return rc_phoenix_put_integer(millis_of(type), out, ms);
}

bool
rc_phoenix_get_timestamp(rc_phoenix_type type, rc_bytes in, int64_t *ms, int32_t *nanos)
{
	uint32_t	rest;

	if (in.len != 12 || !rc_phoenix_get_integer(millis_of(type), rc_bytes_of(in.data, 8), ms))
		return false;
	rest = rc_load_u32(in.data + 8);
	if (rest >= NANOS_PER_MS)
	{
		/* the old form: all that is below the second, whatever the milliseconds say of it */
		int64_t		below = *ms % MS_PER_SECOND;

		if (below < 0)
			below += MS_PER_SECOND;
		if (rest >= MS_PER_SECOND * NANOS_PER_MS ||
			__builtin_add_overflow(*ms, rest / NANOS_PER_MS - below, ms))
			return false;
		rest %= NANOS_PER_MS;
	}
	*nanos = (int32_t) rest;
	return true;
}

bool
rc_phoenix_get_boolean(rc_bytes in, bool descending, bool *value)
{
	if (in.len != 1)
		return false;
	*value = in.data[0] == 0x01 || (descending && in.data[0] == 0xff);
	return *value || in.data[0] == 0x00 || (descending && in.data[0] == 0xfe);
}

/* ---- decimals ---- */

#define ZERO			0x80
#define NEGATIVE_END	0x66	/* above every digit of a negative number */

/* Exponents whose header Phoenix reads back. */
#define MIN_EXPONENT	(-62)
#define MAX_EXPONENT	63

/* Pairs of digits in 21 bytes; a negative number of so many has no end byte. */
#define MAX_PAIRS		20

/* Plus 1 in positive numbers, 101 less the digit in negative ones. */
static rc_digit_form
digit_form(bool negative)
{
	return negative ? (rc_digit_form) {.plus = 255 - 101, .mask = 0xff} :
		(rc_digit_form) {.plus = 1};
}

/* The digits are 0 to 99, and none leads or ends in 0. */
static bool
check_digits(const rc_centesimal *n)
{
	size_t		len = n->digits.len;

	if (len == 0 || len > MAX_PAIRS ||
		rc_centesimal_digit(n, 0) == 0 || rc_centesimal_digit(n, len - 1) == 0)
		return false;
	for (size_t i = 0; i < len; i++)
		if (rc_centesimal_digit(n, i) > 99)
			return false;
	return true;
}

/* Everything but zero. */
static bool
parse_bytes(rc_bytes in, rc_centesimal *n)
{
	uint8_t		header;
	bool		ended;

	if (in.len < 2)
		return false;
	n->negative = in.data[0] < 0x80;
	n->form = digit_form(n->negative);
	header = n->negative ? in.data[0] ^ 0x7f : in.data[0] & 0x7f;
	n->exponent = header - 64;
	ended = n->negative && in.data[in.len - 1] == NEGATIVE_END;
	n->digits = rc_bytes_of(in.data + 1, in.len - 1 - ended);
	if (n->negative && ended == (n->digits.len == MAX_PAIRS))
		return false;
	return n->exponent >= MIN_EXPONENT && check_digits(n);
}

rc_status
rc_phoenix_decimal_to_text(const rc_host *host, rc_bytes in, char **text)
{
	rc_centesimal n;

	if (in.len == 1 && in.data[0] == ZERO)
		return rc_decimal_constant(host, "0", text);
	if (!parse_bytes(in, &n))
		return RC_INVALID;
	return rc_centesimal_to_text(host, &n, text);
}

/* out has room for a header, the digits and one byte more.  Returns the length. */
static size_t
write_bytes(const rc_decimal *d, uint8_t *out)
{
	uint8_t		header = (uint8_t) (rc_decimal_exponent(d) + 64);
	size_t		count = rc_decimal_count(d);

	out[0] = d->negative ? header ^ 0x7f : header | 0x80;
	rc_decimal_put(d, digit_form(d->negative), out + 1);
	if (!d->negative || count == MAX_PAIRS)
		return 1 + count;
	if (count < MAX_PAIRS)
	{
		out[1 + count] = NEGATIVE_END;
		return 2 + count;
	}

	/*
	 * A bound with more digits than are stored.  A stored number that has its
	 * first ones has no end byte and would sort before it, though it is the
	 * greater: the bound is what lies just before that number.
	 */
	out[MAX_PAIRS]--;
	out[1 + MAX_PAIRS] = 0xff;
	return 2 + MAX_PAIRS;
}

rc_status
rc_phoenix_decimal_from_text(const rc_host *host, const char *text, size_t max_digits,
							 rc_bytes *out)
{
	rc_decimal	d;
	uint8_t    *bytes = NULL;
	rc_status	status = rc_decimal_parse(host, text, max_digits, &d);

	if (status != RC_OK)
		return status;
	if (d.ndigits > 0 && (rc_decimal_exponent(&d) < MIN_EXPONENT ||
						  rc_decimal_exponent(&d) > MAX_EXPONENT))
		status = RC_TOO_LARGE;
	else if ((bytes = host->alloc(host->ctx, 3 + d.ndigits / 2 + 1)) == NULL)
		status = RC_NO_MEMORY;
	else if (d.ndigits == 0)
	{
		bytes[0] = ZERO;
		*out = rc_bytes_of(bytes, 1);
	}
	else
		*out = rc_bytes_of(bytes, write_bytes(&d, bytes));
	host->free(host->ctx, d.digits);
	return status;
}

/* ---- salt ---- */

uint8_t
rc_phoenix_salt(rc_bytes key, int buckets)
{
	uint32_t	hash = 1;
	int32_t		rest;

	/* Java's Arrays.hashCode over signed bytes */
	for (size_t i = 0; i < key.len; i++)
		hash = 31 * hash + (uint32_t) (int8_t) key.data[i];
	rest = (int32_t) hash % buckets;
	return (uint8_t) (rest < 0 ? -rest : rest);
}
