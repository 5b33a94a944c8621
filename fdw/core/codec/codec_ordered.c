/*
 * codec_ordered.c
 *		Encoding "ordered": org.apache.hadoop.hbase.util.OrderedBytes.
 *
 * The bytes themselves are regionclient's (encode_ordered.c); here they become
 * Datums.  Not from OrderedBytes but by the convention of encoding "binary": a
 * timestamp is its milliseconds since 1970 as an int64.  Decoders see bytes in
 * ascending order, whatever the column's order is (codec.c).
 *
 * A cell that holds the null of OrderedBytes is NULL; codec.c says which bytes
 * those are, and they do not come here.
 */
#include "codec_kind.h"

#include "catalog/pg_type.h"
#include "utils/builtins.h"
#include "utils/numeric.h"

/* Bytes of a bad value that are turned back for its message. */
#define MAX_SHOWN	65

/* Bytes of another type, of the other order, or of none: 22P03. */
static bool
bad_ordered(HtableCodec *codec, const char *data, Size len, const char *expected,
			HtableBadValue *bad)
{
	uint8_t		shown[MAX_SHOWN];
	bool		other_order = false;
	const char *found = len > 0 ? rc_ordered_name((uint8_t) data[0], &other_order) : NULL;

	if (len == 0)
		return htable_bad_value(bad, ERRCODE_INVALID_BINARY_REPRESENTATION,
								"invalid length 0: expected %s of OrderedBytes", expected);
	if (found != NULL && other_order)
		return htable_bad_value(bad, ERRCODE_INVALID_BINARY_REPRESENTATION,
								"expected %s of OrderedBytes in %s order, found %s in the other order",
								expected, codec->descending ? "descending" : "ascending", found);
	if (found != NULL && strstr(expected, found) == NULL)
		return htable_bad_value(bad, ERRCODE_INVALID_BINARY_REPRESENTATION,
								"expected %s of OrderedBytes, found %s", expected, found);
	memcpy(shown, data, Min(len, MAX_SHOWN));
	if (codec->descending)
		rc_ordered_flip(shown, Min(len, MAX_SHOWN));
	return htable_bad_value(bad, ERRCODE_INVALID_BINARY_REPRESENTATION,
							"malformed %s of OrderedBytes: \"%s\"", expected,
							htable_show_bytes((char *) shown, Min(len, MAX_SHOWN)));
}

/* ---- numbers ---- */

HTABLE_DEFINE_NUMBER(int2, Int16, int16_t, 3, rc_ordered_get_int16, rc_ordered_put_int16,
					 bad_ordered(codec, data, len, "int16", bad))
HTABLE_DEFINE_NUMBER(int4, Int32, int32_t, 5, rc_ordered_get_int32, rc_ordered_put_int32,
					 bad_ordered(codec, data, len, "int32", bad))
HTABLE_DEFINE_NUMBER(int8, Int64, int64_t, 9, rc_ordered_get_int64, rc_ordered_put_int64,
					 bad_ordered(codec, data, len, "int64", bad))
HTABLE_DEFINE_NUMBER(float4, Float4, float, 5, rc_ordered_get_float, rc_ordered_put_float,
					 bad_ordered(codec, data, len, "float32", bad))
HTABLE_DEFINE_NUMBER(float8, Float8, double, 9, rc_ordered_get_double, rc_ordered_put_double,
					 bad_ordered(codec, data, len, "float64", bad))

static bool
decode_numeric(HtableCodec *codec, const char *data, Size len, Datum *value, HtableBadValue *bad)
{
	char	   *text;
	bool		good;
	rc_status	status = rc_ordered_numeric_to_text(&htable_codec_host, htable_bytes_view(data, len), &text);

	htable_codec_check_memory(status);
	if (status == RC_TOO_LARGE)
		return htable_bad_value(bad, ERRCODE_NUMERIC_VALUE_OUT_OF_RANGE,
								"value overflows numeric format");
	if (status != RC_OK)
		return bad_ordered(codec, data, len, "numeric", bad);
	good = htable_input((HtableCodecState *) codec, text, value, bad);
	pfree(text);
	return good;
}

static void
refuse_digits(void)
{
	ereport(ERROR,
			(errcode(ERRCODE_NUMERIC_VALUE_OUT_OF_RANGE),
			 errmsg("numeric value has more than the %d digits of encoding \"ordered\"", RC_ORDERED_DIGITS),
			 errhint("Round the value.")));
}

void
htable_append_ordered_numeric(const char *text, size_t max_digits, StringInfo out)
{
	rc_bytes	bytes;
	rc_status	status;

	status = rc_ordered_numeric_from_text(&htable_codec_host, text, max_digits, &bytes);
	htable_codec_check_memory(status);
	if (status == RC_TOO_LARGE)
		refuse_digits();
	if (status != RC_OK)
		elog(ERROR, "numeric value is no decimal number: %s", text);
	appendBinaryStringInfo(out, (const char *) bytes.data, bytes.len);
	pfree((void *) bytes.data);
}

/* A value that OrderedBytes would round is refused: it would be read back as another, or have another's key. */
static void
encode_numeric(HtableCodec *codec, Datum value, StringInfo out)
{
	char	   *text = DatumGetCString(DirectFunctionCall1(numeric_out, value));
	int			begin = out->len;
	StringInfoData exact;

	htable_append_ordered_numeric(text, RC_ORDERED_DIGITS, out);
	initStringInfo(&exact);
	htable_append_ordered_numeric(text, 0, &exact);
	if (!rc_bytes_equal(htable_bytes_view(exact.data, exact.len),
						htable_bytes_view(out->data + begin, out->len - begin)))
		refuse_digits();
	pfree(exact.data);
	pfree(text);
}

/* All digits: between two numbers that are written, none is another's bound. */
void
htable_bound_ordered_numeric(HtableCodec *codec, Datum value, StringInfo out)
{
	char	   *text = DatumGetCString(DirectFunctionCall1(numeric_out, value));

	htable_append_ordered_numeric(text, 0, out);
	pfree(text);
}

/* ---- timestamps: milliseconds since 1970 ---- */

static bool
decode_timestamp(HtableCodec *codec, const char *data, Size len, Datum *value, HtableBadValue *bad)
{
	int64_t		ms;

	if (unlikely(!rc_ordered_get_int64(htable_bytes_view(data, len), &ms)))
		return bad_ordered(codec, data, len, "int64", bad);
	return htable_timestamp_from_ms(codec, ms, value, bad);
}

static void
encode_timestamp(HtableCodec *codec, Datum value, StringInfo out)
{
	encode_int8(codec, Int64GetDatum(htable_timestamp_to_ms(codec, value)), out);
}

/* ---- strings and blobs ---- */

static bool
decode_text(HtableCodec *codec, const char *data, Size len, Datum *value, HtableBadValue *bad)
{
	rc_bytes	string;

	if (unlikely(!rc_ordered_get_string(htable_bytes_view(data, len), &string)))
		return bad_ordered(codec, data, len, "string", bad);
	return htable_decode_text(codec, (const char *) string.data, string.len, value, bad);
}

static bool
decode_varchar(HtableCodec *codec, const char *data, Size len, Datum *value, HtableBadValue *bad)
{
	rc_bytes	string;

	if (unlikely(!rc_ordered_get_string(htable_bytes_view(data, len), &string)))
		return bad_ordered(codec, data, len, "string", bad);
	return htable_decode_varchar(codec, (const char *) string.data, string.len, value, bad);
}

/* PostgreSQL's strings hold no zero byte. */
static void
encode_text(HtableCodec *codec, Datum value, StringInfo out)
{
	appendStringInfoCharMacro(out, RC_ORDERED_STRING);
	htable_encode_text(codec, value, out);
	appendStringInfoCharMacro(out, '\0');
}

static bool
decode_bytea(HtableCodec *codec, const char *data, Size len, Datum *value, HtableBadValue *bad)
{
	rc_bytes	blob;
	bytea	   *result;
	size_t		result_len;

	if (rc_ordered_get_blob_copy(htable_bytes_view(data, len), codec->descending, &blob))
		return htable_decode_bytea(codec, (const char *) blob.data, blob.len, value, bad);
	result = palloc(VARHDRSZ + len);
	if (!rc_ordered_get_blob(htable_bytes_view(data, len), (uint8_t *) VARDATA(result), &result_len))
		return bad_ordered(codec, data, len, "blobvar or blobcopy", bad);
	SET_VARSIZE(result, VARHDRSZ + result_len);
	*value = PointerGetDatum(result);
	return true;
}

static void
encode_bytea(HtableCodec *codec, Datum value, StringInfo out)
{
	bytea	   *blob = DatumGetByteaPP(value);
	Size		len = VARSIZE_ANY_EXHDR(blob);

	enlargeStringInfo(out, rc_ordered_blob_size(len));
	out->len += rc_ordered_put_blob((uint8_t *) out->data + out->len,
									htable_bytes_view(VARDATA_ANY(blob), len));
	out->data[out->len] = '\0';
}

/* ---- the kinds ---- */

static const HtableCodecKind kinds[] = {
	{INT2OID, decode_int2, encode_int2, true, HTABLE_KEY_ORDERED_INTEGER, 3},
	{INT4OID, decode_int4, encode_int4, true, HTABLE_KEY_ORDERED_INTEGER, 5},
	{INT8OID, decode_int8, encode_int8, true, HTABLE_KEY_ORDERED_INTEGER, 9},
	/* two zeros */
	{FLOAT4OID, decode_float4, encode_float4, false, HTABLE_KEY_ORDERED_FLOAT, 5},
	{FLOAT8OID, decode_float8, encode_float8, false, HTABLE_KEY_ORDERED_FLOAT, 9},
	{NUMERICOID, decode_numeric, encode_numeric, true, HTABLE_KEY_ORDERED, 0, htable_bound_ordered_numeric},
	{TIMESTAMPOID, decode_timestamp, encode_timestamp, true, HTABLE_KEY_ORDERED_INTEGER, 9},
	{TIMESTAMPTZOID, decode_timestamp, encode_timestamp, true, HTABLE_KEY_ORDERED_INTEGER, 9},
	{TEXTOID, decode_text, encode_text, true, HTABLE_KEY_ORDERED, 0},
	{VARCHAROID, decode_varchar, encode_text, true, HTABLE_KEY_ORDERED, 0},
	/* two ways to write one */
	{BYTEAOID, decode_bytea, encode_bytea, false, HTABLE_KEY_ORDERED_BLOB, 0},
};

const HtableCodecKind *
htable_ordered_kind(Oid typid)
{
	return htable_find_kind(kinds, lengthof(kinds), typid);
}
