/*
 * codec_offset.c
 *		Integers in offset binary: the big-endian distance from the least number of their width.
 *
 * Such bytes sort as the numbers do.  The least number is 0 for an unsigned integer.  For a signed
 * one the bytes are those of two's complement with the first bit inverted.
 *
 * Encoding "binary" supports both signed and unsigned integers.  Descending order complements all bytes (codec.c).  For
 * a signed integer x of 8 bytes, that gives the bytes of Java's Long.MAX_VALUE - x, even where that overflows.
 */
#include "codec_kind.h"

#include "catalog/pg_type.h"
#include "utils/builtins.h"
#include "utils/lsyscache.h"

/* ---- the bytes ---- */

void
htable_offset_limits(const HtableCodec *codec, int64 *least, int64 *greatest)
{
	*greatest = (int64) (PG_UINT64_MAX >> (64 - BITS_PER_BYTE * codec->width + (codec->is_unsigned ? 0 : 1)));
	*least = codec->is_unsigned ? 0 : -*greatest - 1;
}

static inline uint64
sign_bit_mask(const HtableCodec *codec)
{
	return codec->is_unsigned ? 0 : UINT64CONST(1) << (BITS_PER_BYTE * codec->width - 1);
}

void
htable_offset_put(const HtableCodec *codec, int64 number, uint8_t *out)
{
	uint64		distance = (uint64) number + sign_bit_mask(codec);

	for (int i = codec->width - 1; i >= 0; i--, distance >>= BITS_PER_BYTE)
		out[i] = (uint8_t) distance;
}

void
htable_offset_binary_append(const HtableCodec *codec, int64 number, StringInfo out)
{
	uint8_t		bytes[sizeof(int64)];

	Assert(codec->width <= sizeof(bytes));
	htable_offset_put(codec, number, bytes);
	appendBinaryStringInfo(out, (char *) bytes, codec->width);
}

bool
htable_offset_binary_read(const HtableCodec *codec, const char *data, Size len, int64 *number, HtableBadValue *bad)
{
	uint64		distance = htable_get_big_endian((const uint8_t *) data, Min(len, sizeof(int64)));

	*number = (int64) (distance - sign_bit_mask(codec));
	return likely(len == codec->width) || htable_bad_length(bad, len, codec->width);
}

/* ---- integers ---- */

bool
htable_decode_offset_binary(HtableCodec *codec, const char *data, Size len, Datum *value, HtableBadValue *bad)
{
	Oid			type = ((HtableCodecState *) codec)->base_type;
	int64		number;

	if (unlikely(!htable_offset_binary_read(codec, data, len, &number, bad)))
		return false;
	*value = htable_datum_of_internal_number(type, number);
	return true;
}

void
htable_encode_offset_binary(HtableCodec *codec, Datum value, StringInfo out)
{
	Oid			type = ((HtableCodecState *) codec)->base_type;
	int64		number = htable_internal_number_of_datum(type, value);
	int64		least;
	int64		greatest;

	/* A signed integer has the width of its type, so only an unsigned one can be out of range. */
	htable_offset_limits(codec, &least, &greatest);
	if (number < least || number > greatest)
		ereport(ERROR,
				(errcode(ERRCODE_NUMERIC_VALUE_OUT_OF_RANGE),
				 errmsg_plural("value \"%lld\" is out of range for an unsigned integer of %d byte",
							   "value \"%lld\" is out of range for an unsigned integer of %d bytes",
							   codec->width, (long long) number, codec->width)));
	htable_offset_binary_append(codec, number, out);
}

/* Another database may still declare the narrow type after the column has become a bigint. */
static bool
decode_wide_integer(HtableCodec *codec, const char *data, Size len, Datum *value, HtableBadValue *bad)
{
	Oid			type = ((HtableCodecState *) codec)->base_type;
	int64		number;
	int64		narrowed;

	if (unlikely(!htable_offset_binary_read(codec, data, len, &number, bad)))
		return false;
	if (type == INT2OID)
	{
		narrowed = (int16) number;
		*value = Int16GetDatum((int16) number);
	}
	else
	{
		narrowed = (int32) number;
		*value = Int32GetDatum((int32) number);
	}
	return likely(number == narrowed) ||
		htable_bad_value(bad, ERRCODE_NUMERIC_VALUE_OUT_OF_RANGE, "value \"%lld\" is out of range for type %s",
						 (long long) number, format_type_be(type));
}

const HtableCodecKind *
htable_wide_integer_kind(HtableCodecState *state)
{
	static const HtableCodecKind kinds[] = {
		{INT2OID, decode_wide_integer, htable_encode_offset_binary, true, HTABLE_KEY_ORDERED_INTEGER, sizeof(int64)},
		{INT4OID, decode_wide_integer, htable_encode_offset_binary, true, HTABLE_KEY_ORDERED_INTEGER, sizeof(int64)}
	};

	state->codec.is_offset = state->codec.is_wide = true;
	return htable_find_kind(kinds, lengthof(kinds), state->base_type);
}

/* ---- encoding "binary" ---- */

static bool
decode_millisecond_timestamp(HtableCodec *codec, const char *data, Size len, Datum *value, HtableBadValue *bad)
{
	int64		ms;

	return htable_offset_binary_read(codec, data, len, &ms, bad) && htable_timestamp_from_ms(codec, ms, value, bad);
}

static void
encode_millisecond_timestamp(HtableCodec *codec, Datum value, StringInfo out)
{
	htable_offset_binary_append(codec, htable_timestamp_to_ms(codec, value), out);
}

/* Returns an unsigned column's width in bytes.  Every number of that width must fit the type, so all bytes decode. */
static int
unsigned_column_width(Oid type, const HtableColumnOptions *options, const char *column_name)
{
	if (type != INT2OID && type != INT4OID && type != INT8OID)
		ereport(ERROR,
				(errcode(ERRCODE_FDW_INVALID_DATA_TYPE),
				 errmsg("column \"%s\" of type %s cannot be \"unsigned\"", column_name, format_type_be(type)),
				 errhint("Declare it as smallint, integer or bigint.")));
	if (options->length == 0 || options->length >= get_typlen(type))
		ereport(ERROR,
				(errcode(ERRCODE_INVALID_PARAMETER_VALUE),
				 errmsg("unsigned column \"%s\" needs a \"length\" of at most %d", column_name, get_typlen(type) - 1),
				 errdetail("Type %s does not hold all unsigned integers of more bytes.", format_type_be(type))));
	return options->length;
}

const HtableCodecKind *
htable_binary_offset_kind(HtableCodecState *state, const HtableColumnOptions *options, const char *column_name)
{
	HtableCodecKind *kind = palloc(sizeof(HtableCodecKind));
	Oid			type = state->base_type;

	*kind = (HtableCodecKind) {
		type, htable_decode_offset_binary, htable_encode_offset_binary, true, HTABLE_KEY_ORDERED_INTEGER, sizeof(int64)
	};
	state->codec.is_offset = true;
	state->codec.is_unsigned = options->is_unsigned;
	if (options->is_unsigned)
		kind->width = unsigned_column_width(type, options, column_name);
	else if (type == TIMESTAMPOID || type == TIMESTAMPTZOID)
	{
		kind->decode = decode_millisecond_timestamp;
		kind->encode = encode_millisecond_timestamp;
	}
	else if (type != INT8OID)
		ereport(ERROR,
				(errcode(ERRCODE_INVALID_PARAMETER_VALUE),
				 errmsg("column \"%s\" of type %s cannot have \"order\" \"desc\" in encoding \"binary\"",
						column_name, format_type_be(type)),
				 errdetail("This order is defined for bigint, timestamps and unsigned integers.")));
	return kind;
}
