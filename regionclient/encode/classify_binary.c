/*
 * classify_binary.c
 *		Recognizes values written by HBase's Bytes and OrderedBytes classes.
 *
 * Any 4 or 8 bytes are both an integer and a floating-point number.  But everyday integers are absurd as
 * floating-point numbers, and the reverse, except for 32-bit integers around a billion.  Another writer that explains
 * the bytes of a number as well is its "rival".
 */
#include "classifier.h"

#include <float.h>
#include <math.h>
#include <stdio.h>
#include <stdlib.h>

/* Distinct values needed to rule out coincidence, if each passes a test by chance a few percent of the time. */
#define MIN_SAMPLES_FOR_STRONG_EVIDENCE	4
/* Distinct values needed to trust a type test that each value has a fair chance of passing by coincidence. */
#define MIN_SAMPLES_FOR_WEAK_EVIDENCE	24

/* Bytes.toBytes(BigDecimal) begins with the scale.  The limits cover new BigDecimal(double). */
#define DECIMAL_SCALE_BYTES	4
#define MIN_DECIMAL_SCALE	(-20)
#define MAX_DECIMAL_SCALE	80
#define MAX_DECIMAL_BYTES	40

/* Amount by which a float's bit pattern increases when its value doubles. */
#define FLOAT_BITS_STEP_PER_DOUBLING	(INT64_C(1) << (FLT_MANT_DIG - 1))

/* Doubles whose bit patterns are closer than this agree in six digits, and are more likely a sequence of integers. */
#define MIN_BIT_PATTERN_RANGE_OF_DOUBLES	(INT64_C(1) << 32)

/* The square of a Kolmogorov-Smirnov statistic that uniform values exceed once in 100 000 samples. */
#define KOLMOGOROV_SMIRNOV_SQUARED_LIMIT	6.0

/* ---- single values ---- */

static int64_t
decode_as_integer(rc_bytes value)
{
	uint64_t	bits = value.data[0] & 0x80 ? UINT64_MAX : 0;

	for (size_t i = 0; i < value.len; i++)
		bits = bits << 8 | value.data[i];
	return (int64_t) bits;
}

static double
magnitude_as_float(rc_bytes value)
{
	float		single;
	double		number = 0;

	if (rc_binary_get_float(value, &single))
		return fabs(single);
	rc_binary_get_double(value, &number);
	return fabs(number);
}

static bool
is_zero(rc_bytes value)
{
	for (size_t i = 0; i < value.len; i++)
		if (value.data[i] != 0)
			return false;
	return true;
}

static bool
is_small_integer(rc_bytes value)
{
	return value.data[0] == 0x00 || value.data[0] == 0xFF;
}

static bool
is_boolean(rc_bytes value)
{
	return value.len == 1 && is_small_integer(value);
}

/* Tests for an integer that would be implausible as a float: below 1e-19 in magnitude, or below -1e19. */
static bool
is_int_implausible_as_float(rc_bytes value)
{
	return value.data[0] < 0x20 || value.data[0] >= 0xE0;
}

/* Tests for Java's MIN_VALUE or MAX_VALUE, or a reversed long (MAX_VALUE minus a value). */
static bool
is_near_integer_limit(rc_bytes value)
{
	return (value.data[0] == 0x7F && value.data[1] == 0xFF) ||
		(value.data[0] == 0x80 && is_zero((rc_bytes) {value.data + 1, value.len - 1}));
}

/* Tests for the most negative eighth of the range, which contains many hashes but hardly any real number. */
static bool
is_in_lowest_eighth_of_range(rc_bytes value)
{
	return value.data[0] >= 0x80 && value.data[0] < 0xA0 && !is_near_integer_limit(value);
}

/* Tests for 4-byte epoch seconds from 2014 on, or zero. */
static bool
is_recent_epoch_second(rc_bytes value)
{
	return value.len == 4 && (is_zero(value) || decode_as_integer(value) >= 1400000000);
}

static bool
is_plausible_float(rc_bytes value)
{
	double		number = magnitude_as_float(value);

	if (value.len == 4)
		return number > 1e-9 && number < 1e12;
	return number > 1e-30 && number < 1e30;
}

/* Tests for zero, an infinity, MAX_VALUE or Java's NaN. */
static bool
is_special_float(rc_bytes value)
{
	double		number = magnitude_as_float(value);

	if (isnan(number))
		return value.data[1] == (value.len == 4 ? 0xC0 : 0xF8) && is_zero((rc_bytes) {value.data + 2, value.len - 2});
	return number == 0 || number >= (value.len == 4 ? FLT_MAX : DBL_MAX);
}

static bool
float_fits_decimal_digits(rc_bytes value, int digits)
{
	double		number = magnitude_as_float(value);
	char		text[32];

	if (is_small_integer(value) || is_special_float(value))
		return false;
	snprintf(text, sizeof(text), "%.*e", digits - 1, number);
	if (value.len == 4)
		return strtof(text, NULL) == number;
	return strtod(text, NULL) == number;
}

/* Tests for a float with very few decimal digits, as at most one in 3000 random values has. */
static bool
is_float_with_very_few_digits(rc_bytes value)
{
	return float_fits_decimal_digits(value, value.len == 4 ? 4 : 12);
}

/* Tests for a float with few decimal digits, as about one in 30 random values has. */
static bool
is_float_with_few_digits(rc_bytes value)
{
	return float_fits_decimal_digits(value, value.len == 4 ? 6 : 14);
}

/* Tests for a word that is padded with zero bytes, or has one Latin-1 letter. */
static bool
looks_like_short_text(rc_bytes value)
{
	size_t		len = value.len;
	size_t		foreign = 0;

	while (len > 0 && value.data[len - 1] == 0)
		len--;
	for (size_t i = 0; i < len; i++)
	{
		uint8_t		c = value.data[i];
		bool		is_letter = (c | 0x20) >= 'a' && (c | 0x20) <= 'z';
		bool		is_digit = c >= '0' && c <= '9';

		if (c >= 0xC0 && i > 0 && len == value.len)
			foreign++;
		else if (!is_letter && !is_digit && c != '-' && c != '_')
			return false;
	}
	return len >= 3 && foreign <= 1;
}

static int64_t
big_decimal_scale_of(rc_bytes value)
{
	return decode_as_integer((rc_bytes) {value.data, DECIMAL_SCALE_BYTES});
}

/* Tests for the output of Bytes.toBytes(BigDecimal).  BigInteger.toByteArray writes no redundant sign byte. */
static bool
is_big_decimal(rc_bytes value)
{
	if (value.len <= DECIMAL_SCALE_BYTES || value.len > MAX_DECIMAL_BYTES ||
		big_decimal_scale_of(value) < MIN_DECIMAL_SCALE || big_decimal_scale_of(value) > MAX_DECIMAL_SCALE)
		return false;
	return value.len == DECIMAL_SCALE_BYTES + 1 ||
		value.data[DECIMAL_SCALE_BYTES] != (value.data[DECIMAL_SCALE_BYTES + 1] & 0x80 ? 0xFF : 0x00);
}

static bool
is_int32_followed_by_ascii(rc_bytes value)
{
	for (size_t i = DECIMAL_SCALE_BYTES; i < value.len; i++)
		if (value.data[i] < ' ' || value.data[i] > '~')
			return false;
	return value.len > DECIMAL_SCALE_BYTES + 1;
}

static bool
has_length_prefix(rc_bytes value)
{
	return big_decimal_scale_of(value) == (int64_t) value.len - DECIMAL_SCALE_BYTES;
}

static bool
is_integer_pair(rc_bytes value)
{
	return value.data[0] == 0 && value.data[4] == 0;
}

/* Tests for 16 bytes with a UUID version and variant of RFC 9562. */
static bool
is_uuid(rc_bytes value)
{
	return value.len == 16 && value.data[6] >= 0x10 && value.data[6] < 0x90 && (value.data[8] & 0xC0) == 0x80;
}

/* ---- sets ---- */

static bool
all_values_share_prefix(const rc_value_set *set, size_t len)
{
	return rc_bytes_equal((rc_bytes) {set->values[0].data, len}, (rc_bytes) {set->values[set->n - 1].data, len});
}

/* Returns the everyday floats of the more frequent sign, which are adjacent in the set. */
static rc_value_set
plausible_floats_of_majority_sign(const rc_value_set *set)
{
	rc_value_set runs[2] = {{0}};

	for (size_t i = 0; i < set->n; i++)
	{
		rc_value_set *run = &runs[set->values[i].data[0] >> 7];

		if (is_plausible_float(set->values[i]) && run->n++ == 0)
			run->values = &set->values[i];
	}
	RC_ASSERT(runs[runs[1].n > runs[0].n].values != NULL);
	return runs[runs[1].n > runs[0].n];
}

/*
 * Tests whether the values are distributed like floats.  Integers fill their range evenly, whereas the bit patterns
 * of measurements crowd into the last few powers of two of their range.
 */
static bool
are_distributed_like_floats(const rc_value_set *set)
{
	rc_value_set run = plausible_floats_of_majority_sign(set);
	int64_t		first = decode_as_integer(run.values[0]);
	int64_t		last = decode_as_integer(run.values[run.n - 1]);

	if (set->width == 8)
		return set->n >= MIN_SAMPLES_FOR_STRONG_EVIDENCE && last - first > MIN_BIT_PATTERN_RANGE_OF_DOUBLES;
	if (set->name == RC_NAME_TIME || last - first < FLOAT_BITS_STEP_PER_DOUBLING ||
		last - decode_as_integer(run.values[run.n / 2]) > 3 * FLOAT_BITS_STEP_PER_DOUBLING ||
		magnitude_as_float(run.values[run.n / 2]) > 1 << FLT_MANT_DIG)
		return false;
	/* A wide gap in the middle separates blocks of identifiers or addresses. */
	for (size_t i = run.n / 8 + 1; i < run.n - run.n / 8; i++)
		if (decode_as_integer(run.values[i]) - decode_as_integer(run.values[i - 1]) > (last - first) / 4)
			return false;
	/* Integers of both signs would not avoid the neighborhood of zero. */
	if (set->n >= MIN_SAMPLES_FOR_WEAK_EVIDENCE && run.n * 4 <= set->n * 3)
		return true;
	for (size_t i = 0; i < run.n; i++)
	{
		double		distance = (double) (decode_as_integer(run.values[i]) - first) / (double) (last - first) -
			(double) i / (double) run.n;

		if (distance * distance * (double) run.n > KOLMOGOROV_SMIRNOV_SQUARED_LIMIT)
			return true;
	}
	return false;
}

static bool
values_look_like_floats(const rc_value_set *set)
{
	size_t		plausible = rc_values_count_matching(set, is_plausible_float);
	size_t		others = set->n - plausible - rc_values_count_matching(set, is_special_float);

	/* Outliers may be huge or tiny, but a small integer means that the column mixes types. */
	for (size_t i = 0; i < set->n; i++)
		if (is_small_integer(set->values[i]) && !is_special_float(set->values[i]))
			return false;
	if (plausible == 0 || others * MIN_SAMPLES_FOR_WEAK_EVIDENCE > plausible)
		return false;
	if (rc_values_count_matching(set, is_float_with_very_few_digits) >= plausible ||
		(plausible >= MIN_SAMPLES_FOR_STRONG_EVIDENCE &&
		 rc_values_count_matching(set, is_float_with_few_digits) * 4 >= plausible * 3))
		return true;
	return rc_values_count_matching(set, looks_like_short_text) * 2 < set->n && are_distributed_like_floats(set);
}

static bool
values_look_like_integers(const rc_value_set *set)
{
	size_t		n = set->n - rc_values_count_matching(set, is_near_integer_limit);
	size_t		moderate = rc_values_count_matching(set, is_int_implausible_as_float);

	if (set->width > 2 && rc_values_all_match(set, is_special_float))
		return false;
	if (rc_values_count_matching(set, is_small_integer) == n)
		return true;
	/* Private IPv4 addresses often begin with 0x0A, and so do Protobuf records that begin with a string. */
	if ((all_values_share_prefix(set, 1) && set->values[0].data[0] == 0x0A) ||
		rc_values_count_matching(set, is_in_lowest_eighth_of_range) > 0)
		return false;
	if (set->width == 2)
		return moderate > 0;
	if (n < MIN_SAMPLES_FOR_STRONG_EVIDENCE || rc_values_count_matching(set, is_float_with_few_digits) * 2 > n ||
		rc_values_count_matching(set, looks_like_short_text) * 2 > n)
		return false;
	if (moderate == n)
		return true;
	/* Large integers may also look like plausible floats, but not more often than by chance. */
	return n >= MIN_SAMPLES_FOR_WEAK_EVIDENCE &&
		(moderate * 8 >= n || rc_values_all_match(set, is_recent_epoch_second)) &&
		rc_values_count_matching(set, is_plausible_float) * 3 <= (n - moderate) * 2;
}

static bool
values_look_like_decimals(const rc_value_set *set)
{
	if (!rc_values_all_match(set, is_big_decimal) ||
		rc_values_count_matching(set, is_int32_followed_by_ascii) * 4 > set->n * 3)
		return false;
	if (!all_values_share_prefix(set, DECIMAL_SCALE_BYTES))
		return set->width < 8 && !rc_values_all_match(set, has_length_prefix);
	/* Records of Confluent's serializers begin with a zero byte and a schema id, and so resemble a decimal. */
	return big_decimal_scale_of(set->values[0]) != 0 ||
		(set->width != 8 && !all_values_share_prefix(set, DECIMAL_SCALE_BYTES + 1));
}

/*
 * Tests for a plausible OrderedBytes float.  Its header is the digit '0' or '1', which may also prefix a plain
 * integer.
 */
static bool
is_ordered_float(rc_bytes value)
{
	uint8_t		bits[sizeof(double)];
	rc_bytes	plain = {bits, value.len - 1};

	/* Descending order changes only the sign of the decoded value. */
	for (size_t i = 0; i < plain.len; i++)
		bits[i] = value.data[1] & 0x80 ? value.data[i + 1] : (uint8_t) ~value.data[i + 1];
	return is_plausible_float(plain) || (is_special_float(plain) && !isnan(magnitude_as_float(plain)));
}

static bool
classify_as_ordered_bytes(const rc_value_set *set, rc_value_class *found)
{
	static const struct
	{
		uint8_t		header;
		size_t		width;
		rc_value_type type;
	}			kinds[] = {
		{RC_ORDERED_INT16, 3, RC_VALUE_INT16}, {RC_ORDERED_INT32, 5, RC_VALUE_INT32},
		{RC_ORDERED_INT64, 9, RC_VALUE_INT64},
		{RC_ORDERED_FLOAT, 5, RC_VALUE_FLOAT}, {RC_ORDERED_DOUBLE, 9, RC_VALUE_DOUBLE}
	};
	uint8_t		header = set->values[0].data[0];

	for (size_t i = 0; i < sizeof(kinds) / sizeof(*kinds); i++)
	{
		if (set->width != kinds[i].width || !all_values_share_prefix(set, 1) ||
			(header != kinds[i].header && header + kinds[i].header != 0xFF))
			continue;
		if ((kinds[i].type == RC_VALUE_FLOAT || kinds[i].type == RC_VALUE_DOUBLE) &&
			!rc_values_all_match(set, is_ordered_float))
			return false;
		found->type = kinds[i].type;
		found->excludes_postgres = true;
		found->form = header == kinds[i].header ? RC_FORM_ORDERED : RC_FORM_ORDERED_DESCENDING;
		return true;
	}
	return false;
}

static bool
is_ordered_bytes_value(rc_bytes value)
{
	bool		descending;

	return rc_ordered_name(value.data[0], &descending) != NULL && rc_ordered_length(value, descending) == value.len;
}

/* ---- rivals, for values of 2, 4 or 8 bytes ---- */

/* Tests for the end of a varint or of ASCII, or for a last field of Protobuf's wire type 5, which has 4 bytes. */
static bool
ends_like_record(rc_bytes value)
{
	return value.data[value.len - 1] < 0x80 || (value.len == 8 && (value.data[3] & 7) == 5);
}

/* Tests for the first branch of an Avro union, 00, with a varint.  Those of numbers from 0 begin with an even byte. */
static bool
is_first_union_branch(rc_bytes value)
{
	return value.data[0] == 0 && value.data[1] % 2 == 0 && (value.len == 2 || value.data[1] >= 0x80);
}

/* Tests whether the values, read backward, are plausible floats, or smaller integers: for floats, below 256. */
static bool
may_be_little_endian(const rc_value_set *set, bool is_float)
{
	double		greatest = 0;
	double		greatest_reversed = 0;
	bool		are_floats = set->width > 2;

	for (const rc_bytes *value = set->values; value < set->values + set->n; value++)
	{
		uint8_t		bytes[sizeof(double)];
		rc_bytes	reversed = {bytes, value->len};

		for (size_t i = 0; i < value->len; i++)
			bytes[i] = value->data[value->len - 1 - i];
		if (are_floats && !is_special_float(reversed))
			are_floats = is_plausible_float(reversed) &&
				(set->n >= MIN_SAMPLES_FOR_STRONG_EVIDENCE || is_float_with_few_digits(reversed));
		if (!is_near_integer_limit(*value))
			greatest = fmax(greatest, fabs((double) decode_as_integer(*value)));
		greatest_reversed = fmax(greatest_reversed, fabs((double) decode_as_integer(reversed)));
	}
	return (are_floats && greatest > UINT8_MAX) || greatest_reversed < (is_float ? UINT8_MAX + 1 : greatest);
}

/*
 * Phoenix's PDouble and PFloat invert the sign bit of a positive number, or all bits of a negative one, and add 1.
 * Read as Java's, x becomes nearly -x, and -x about 4/x.  The reading with fewer digits wins.  Failing that, Java's
 * must be positive, or have the long tail toward zero that numbers of both signs have.
 */
static bool
may_be_phoenix_floats(const rc_value_set *set)
{
	size_t		positive = 0;
	double		java_lead = 0;
	int64_t		median;

	for (const rc_bytes *value = set->values; value < set->values + set->n; value++)
	{
		uint64_t	bits = (uint64_t) decode_as_integer(*value) - 1;
		uint8_t		bytes[sizeof(double)];
		rc_bytes	rival = {bytes, value->len};

		positive += value->data[0] < 0x80;
		for (size_t i = value->len; i-- > 0; bits >>= 8)
			bytes[i] = (uint8_t) (value->data[0] < 0x80 ? ~bits : bits);
		java_lead += is_float_with_few_digits(*value) + float_fits_decimal_digits(*value, 4);
		java_lead -= is_float_with_few_digits(rival) + float_fits_decimal_digits(rival, 4);
	}
	if (fabs(java_lead) * 3 > (double) set->n || positive == set->n)
		return -java_lead * 3 > (double) set->n;
	median = decode_as_integer(set->values[positive / 2]);
	return positive * 2 < MIN_SAMPLES_FOR_WEAK_EVIDENCE ||
		(median - decode_as_integer(set->values[0])) / 3 < (decode_as_integer(set->values[positive - 1]) - median) / 2;
}

/*
 * The encoding "postgres" inverts the sign bit of a positive float, and all bits of a negative one.  So only values
 * that are positive as Java's can tell the two apart: they must have fewer digits than their inversions.
 */
static bool
floats_exclude_postgres(const rc_value_set *set)
{
	size_t		positive = 0;
	size_t		shorter = 0;

	for (const rc_bytes *value = set->values; value < set->values + set->n && value->data[0] < 0x80; value++)
	{
		uint8_t		bytes[sizeof(double)];

		for (size_t i = 0; i < value->len; i++)
			bytes[i] = (uint8_t) ~value->data[i];
		positive++;
		shorter += is_float_with_few_digits(*value) && !is_float_with_few_digits((rc_bytes) {bytes, value->len});
	}
	return positive >= MIN_SAMPLES_FOR_STRONG_EVIDENCE && shorter * 2 > positive;
}

/* Tests for a Java integer that the encoding "postgres" would read as extreme, but neither as a limit nor as NaN. */
static bool
is_integer_of_java_only(rc_bytes value)
{
	uint16_t	low_bits = (uint16_t) decode_as_integer(value);

	/* The limits, the infinities and NaN end with at least 16 equal bits. */
	return is_small_integer(value) && low_bits != 0 && low_bits != UINT16_MAX;
}

static bool
values_exclude_postgres(const rc_value_set *set, rc_value_type type)
{
	if (type == RC_VALUE_FLOAT || type == RC_VALUE_DOUBLE)
		return floats_exclude_postgres(set);
	if (type == RC_VALUE_BOOLEAN || type == RC_VALUE_DECIMAL)
		return true;
	return type != RC_VALUE_UNKNOWN && type != RC_VALUE_UUID &&
		rc_values_count_matching(set, is_integer_of_java_only) > 0;
}

static bool
may_be_phoenix_numbers(const rc_value_set *set, bool is_float, size_t nsmall)
{
	/* Phoenix's integers and dates begin with 7F or above.  None of its floats has the bytes of Java's 0 or NaN. */
	if (is_float)
		return rc_values_count_matching(set, is_special_float) == 0 && may_be_phoenix_floats(set);
	return set->values[0].data[0] >= 0x7F && nsmall < set->n;
}

/* Tests whether the values may be records of Avro or Protocol Buffers. */
static bool
may_be_records(const rc_value_set *set, bool is_float, size_t nsmall)
{
	/* The last byte of a big-endian number is as often above 7F as below, unless the number is round or small. */
	if (!rc_values_all_match(set, ends_like_record))
		return false;
	if (is_float)
		return set->n >= MIN_SAMPLES_FOR_STRONG_EVIDENCE && set->values[set->n / 2].data[set->width - 1] != 0;
	return nsmall * 2 < set->n || rc_values_all_match(set, is_first_union_branch);
}

/* Returns a doubt that names the rival of a number type, or NULL. */
static const char *
find_rival(const rc_value_set *set, rc_value_type type)
{
	bool		is_float = type == RC_VALUE_FLOAT || type == RC_VALUE_DOUBLE;
	size_t		nsmall = rc_values_count_matching(set, is_small_integer);

	if (may_be_phoenix_numbers(set, is_float, nsmall))
		return "encoding phoenix or binary?";
	if (type != RC_VALUE_UNKNOWN && may_be_little_endian(set, is_float))
		return "little-endian, or encoding binary?";
	if (type != RC_VALUE_UNKNOWN && may_be_records(set, is_float, nsmall))
		return "encoding avro or protobuf, or binary?";
	return NULL;
}

static const char *
candidate_types_hint(const rc_value_set *set)
{
	static const char *const by_width[] = {
		[1] = "binary boolean, or smallint with length '1'?",[2] = "binary smallint?",
		[4] = "binary integer or real?",[8] = "binary bigint, double precision or timestamp?",[16] = "binary uuid?"
	};

	if (set->width < sizeof(by_width) / sizeof(*by_width) && by_width[set->width] != NULL)
		return by_width[set->width];
	if (set->n > 1 && rc_values_all_match(set, is_ordered_bytes_value))
		return "encoding ordered?";
	return NULL;
}

static void
infer_type_of_8_byte_values(const rc_value_set *set, rc_value_class *found)
{
	if (values_look_like_decimals(set))
		found->doubt = "binary bigint or numeric?";
	else if (set->name != RC_NAME_TIME && rc_values_all_match(set, is_integer_pair) &&
			 big_decimal_scale_of(set->values[set->n / 2]) > 0)
		found->doubt = "binary bigint, or two integers?";
	else if (values_look_like_floats(set))
		found->type = RC_VALUE_DOUBLE;
	else if (values_look_like_integers(set))
		rc_classify_int64_or_epoch_ms(set, decode_as_integer, found);
}

void
rc_classify_binary(const rc_value_set *set, rc_value_class *found)
{
	if (classify_as_ordered_bytes(set, found))
		return;
	if (rc_values_all_match(set, is_zero))
		found->type = RC_VALUE_UNKNOWN;
	else if (rc_values_all_match(set, is_boolean))
		found->type = RC_VALUE_BOOLEAN;
	else if (set->width == 2 && values_look_like_integers(set))
		found->type = RC_VALUE_INT16;
	else if (set->width == 4)
	{
		if (values_look_like_floats(set))
			found->type = RC_VALUE_FLOAT;
		else if (values_look_like_integers(set))
			found->type = RC_VALUE_INT32;
		else
			found->type = RC_VALUE_UNKNOWN;
	}
	else if (set->width == 8)
		infer_type_of_8_byte_values(set, found);
	else if (set->n >= MIN_SAMPLES_FOR_STRONG_EVIDENCE && rc_values_all_match(set, is_uuid) &&
			 !all_values_share_prefix(set, 7))
		found->type = RC_VALUE_UUID;
	else if (values_look_like_decimals(set))
		found->type = RC_VALUE_DECIMAL;
	found->excludes_postgres = values_exclude_postgres(set, found->type);
	if (set->width == 2 || set->width == 4 || set->width == 8)
		found->rival = find_rival(set, found->type);
	if (found->type == RC_VALUE_UNKNOWN && found->doubt == NULL)
		found->doubt = candidate_types_hint(set);
}
