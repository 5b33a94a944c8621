/*
 * codec_binary.c
 *		Encoding "binary": org.apache.hadoop.hbase.util.Bytes.
 *
 * The bytes themselves are regionclient's (encode_bytes.c); here they become
 * Datums.  Not from Bytes but by the convention of Spark and Flink: a
 * timestamp is its milliseconds since 1970 as a long; a uuid is its 16 bytes.
 * There is no such convention for date: some write days in 4 bytes, others
 * milliseconds in 8.
 */
#include "codec_kind.h"

#include "catalog/pg_type.h"
#include "utils/builtins.h"
#include "utils/numeric.h"
#include "utils/uuid.h"

/* ---- numbers ---- */

HTABLE_DEFINE_NUMBER(int2, Int16, int16_t, 2, rc_binary_get_int16, rc_binary_put_int16,
					 htable_bad_length(bad, len, 2))
HTABLE_DEFINE_NUMBER(int4, Int32, int32_t, 4, rc_binary_get_int32, rc_binary_put_int32,
					 htable_bad_length(bad, len, 4))
HTABLE_DEFINE_NUMBER(int8, Int64, int64_t, 8, rc_binary_get_int64, rc_binary_put_int64,
					 htable_bad_length(bad, len, 8))
HTABLE_DEFINE_NUMBER(float4, Float4, float, 4, rc_binary_get_float, rc_binary_put_float,
					 htable_bad_length(bad, len, 4))
HTABLE_DEFINE_NUMBER(float8, Float8, double, 8, rc_binary_get_double, rc_binary_put_double,
					 htable_bad_length(bad, len, 8))

/* ---- a number of one byte, which Java has and SQL has not ---- */

static bool
decode_byte(HtableCodec *codec, const char *data, Size len, Datum *value, HtableBadValue *bad)
{
	if (unlikely(len != 1))
		return htable_bad_length(bad, len, 1);
	*value = Int16GetDatum((int8) data[0]);
	return true;
}

static void
encode_byte(HtableCodec *codec, Datum value, StringInfo out)
{
	int16		number = DatumGetInt16(value);

	if (number < PG_INT8_MIN || number > PG_INT8_MAX)
		ereport(ERROR,
				(errcode(ERRCODE_NUMERIC_VALUE_OUT_OF_RANGE),
				 errmsg("value \"%d\" is out of range for a column of 1 byte", number)));
	appendStringInfoChar(out, (char) number);
}

const HtableCodecKind htable_byte_kind =
{INT2OID, decode_byte, encode_byte, true, HTABLE_KEY_SIGNED, 1};

/* ---- boolean: Bytes writes FF for true and reads any byte but 00 as true ---- */

bool
htable_decode_bool_byte(HtableCodec *codec, const char *data, Size len, Datum *value, HtableBadValue *bad)
{
	if (unlikely(len != 1))
		return htable_bad_length(bad, len, 1);
	*value = BoolGetDatum(data[0] != 0);
	return true;
}

static void
encode_bool(HtableCodec *codec, Datum value, StringInfo out)
{
	appendStringInfoChar(out, DatumGetBool(value) ? '\xff' : '\0');
}

/* ---- numeric: BigDecimal ---- */

static bool
decode_numeric(HtableCodec *codec, const char *data, Size len, Datum *value, HtableBadValue *bad)
{
	char	   *text;
	bool		good;
	rc_status	status;

	/* 4 bytes of scale, and at least one of the number */
	if (len < 5)
		return htable_bad_value(bad, ERRCODE_INVALID_BINARY_REPRESENTATION,
								"invalid length %zu: expected at least 5 bytes", len);
	status = rc_binary_decimal_to_text(&htable_codec_host, htable_bytes_view(data, len), &text);
	htable_codec_check_memory(status);
	if (status != RC_OK)
		return htable_bad_value(bad, ERRCODE_NUMERIC_VALUE_OUT_OF_RANGE,
								"value overflows numeric format");
	good = htable_input((HtableCodecState *) codec, text, value, bad);
	pfree(text);
	return good;
}

static void
encode_numeric(HtableCodec *codec, Datum value, StringInfo out)
{
	Numeric		number = DatumGetNumeric(value);
	rc_bytes	bytes;
	rc_status	status;
	char	   *text;

	text = DatumGetCString(DirectFunctionCall1(numeric_out, NumericGetDatum(number)));
	if (numeric_is_nan(number) || numeric_is_inf(number))
		ereport(ERROR,
				(errcode(ERRCODE_NUMERIC_VALUE_OUT_OF_RANGE),
				 errmsg("numeric value \"%s\" has no form in encoding \"binary\"", text)));
	status = rc_binary_decimal_from_text(&htable_codec_host, text, &bytes);
	htable_codec_check_memory(status);
	if (status != RC_OK)
		elog(ERROR, "numeric value is no decimal number: %s", text);
	appendBinaryStringInfo(out, (const char *) bytes.data, bytes.len);
	pfree((void *) bytes.data);
	pfree(text);
}

/* ---- timestamps: milliseconds since 1970 ---- */

static bool
decode_timestamp(HtableCodec *codec, const char *data, Size len, Datum *value, HtableBadValue *bad)
{
	int64_t		ms;

	if (unlikely(!rc_binary_get_int64(htable_bytes_view(data, len), &ms)))
		return htable_bad_length(bad, len, 8);
	return htable_timestamp_from_ms(codec, ms, value, bad);
}

static void
encode_timestamp(HtableCodec *codec, Datum value, StringInfo out)
{
	encode_int8(codec, Int64GetDatum(htable_timestamp_to_ms(codec, value)), out);
}

/* ---- uuid ---- */

static bool
decode_uuid(HtableCodec *codec, const char *data, Size len, Datum *value, HtableBadValue *bad)
{
	pg_uuid_t  *uuid;

	if (unlikely(len != UUID_LEN))
		return htable_bad_length(bad, len, UUID_LEN);
	uuid = palloc(sizeof(pg_uuid_t));
	memcpy(uuid->data, data, UUID_LEN);
	*value = UUIDPGetDatum(uuid);
	return true;
}

static void
encode_uuid(HtableCodec *codec, Datum value, StringInfo out)
{
	appendBinaryStringInfo(out, (char *) DatumGetUUIDP(value)->data, UUID_LEN);
}

/* ---- the kinds ---- */

static const HtableCodecKind kinds[] = {
	{INT2OID, decode_int2, encode_int2, true, HTABLE_KEY_SIGNED, 2},
	{INT4OID, decode_int4, encode_int4, true, HTABLE_KEY_SIGNED, 4},
	{INT8OID, decode_int8, encode_int8, true, HTABLE_KEY_SIGNED, 8},
	/* two zeros and many NaNs */
	{FLOAT4OID, decode_float4, encode_float4, false, HTABLE_KEY_FLOAT, 4},
	{FLOAT8OID, decode_float8, encode_float8, false, HTABLE_KEY_FLOAT, 8},
	{BOOLOID, htable_decode_bool_byte, encode_bool, false, HTABLE_KEY_BOOL, 1},
	/* 1.0 and 1.00 */
	{NUMERICOID, decode_numeric, encode_numeric, false, HTABLE_KEY_OPAQUE, 0},
	{TIMESTAMPOID, decode_timestamp, encode_timestamp, true, HTABLE_KEY_SIGNED, 8},
	{TIMESTAMPTZOID, decode_timestamp, encode_timestamp, true, HTABLE_KEY_SIGNED, 8},
	{UUIDOID, decode_uuid, encode_uuid, true, HTABLE_KEY_BYTES, UUID_LEN},
	{TEXTOID, htable_decode_text, htable_encode_text, true, HTABLE_KEY_BYTES, 0},
	{VARCHAROID, htable_decode_varchar, htable_encode_text, true, HTABLE_KEY_BYTES, 0},
	{BPCHAROID, htable_decode_bpchar, htable_encode_text, false, HTABLE_KEY_OPAQUE, 0},
	{BYTEAOID, htable_decode_bytea, htable_encode_bytea, true, HTABLE_KEY_BYTES, 0},
};

const HtableCodecKind *
htable_binary_kind(Oid typid)
{
	return htable_find_kind(kinds, lengthof(kinds), typid);
}
