/*
 * codec_hive.c
 *		Encodings "hive" and "hive_binary": the cells of Apache Hive's HBase tables,
 *		whose storage type is string (#s) or binary (#b).
 *
 * Text is PostgreSQL's but for bytea, which is base64, moments, which have no
 * zone and are UTC, and arrays, which are their elements with a byte 02 between
 * them.  Binary are only numbers, as HBase's Bytes, booleans, whose true is 01,
 * and bytea; strings are the same in both.  In both the text \N is NULL.
 */
#include "codec_kind.h"

#include "catalog/pg_type.h"
#include "common/base64.h"
#include "utils/date.h"
#include "utils/datetime.h"
#include "utils/lsyscache.h"
#include "utils/numeric.h"

/* What Hive's DECIMAL holds. */
#define MAX_DIGITS	38

#define DATE_LEN	10			/* 2024-02-29 */

/* Between the elements of an array: Hive's second separator. */
#define SEPARATOR	'\2'

static void
refuse_value(HtableCodec *codec, int sqlerrcode, const char *shown, const char *detail)
{
	ereport(ERROR,
			(errcode(sqlerrcode),
			 errmsg("value \"%s\" has no form in encoding \"%s\"", shown,
					htable_encoding_name(codec->encoding)),
			 errdetail_internal("%s", detail)));
}

/* ---- strings ---- */

static void
encode_string(HtableCodec *codec, Datum value, StringInfo out)
{
	int			begin = out->len;

	htable_encode_text(codec, value, out);
	if (!codec->declares_null && out->len - begin == 2 && memcmp(out->data + begin, "\\N", 2) == 0)
		refuse_value(codec, ERRCODE_INVALID_PARAMETER_VALUE, "\\N", "Hive reads it as NULL.");
}

/* ---- bytea in text: base64 ---- */

bool
htable_decode_base64(HtableCodec *codec, const char *data, Size len, Datum *value, HtableBadValue *bad)
{
	int			size = pg_b64_dec_len((int) len);
	bytea	   *bytes = palloc(VARHDRSZ + size);
	int			used = pg_b64_decode(data, (int) len, (void *) VARDATA(bytes), size);

	if (used < 0)
		return htable_bad_value(bad, ERRCODE_INVALID_TEXT_REPRESENTATION,
								"invalid base64: \"%s\"", htable_show_bytes(data, len));
	SET_VARSIZE(bytes, VARHDRSZ + used);
	*value = PointerGetDatum(bytes);
	return true;
}

void
htable_encode_base64(HtableCodec *codec, Datum value, StringInfo out)
{
	bytea	   *bytes = DatumGetByteaPP(value);
	int			len = VARSIZE_ANY_EXHDR(bytes);
	int			size = pg_b64_enc_len(len);

	enlargeStringInfo(out, size);
	out->len += pg_b64_encode((const void *) VARDATA_ANY(bytes), len,
							  (void *) (out->data + out->len), size);
	out->data[out->len] = '\0';
}

/* ---- moments ---- */

char *
htable_output_moment(HtableCodec *codec, Datum value)
{
	char	   *string = htable_output((HtableCodecState *) codec, value);
	Size		len = strlen(string);

	/* neither infinity nor five digits of a year, "2024-" */
	if (string[4] != '-' || strcmp(string + len - 2, "BC") == 0)
		refuse_value(codec, ERRCODE_DATETIME_VALUE_OUT_OF_RANGE, string,
					 "It has dates of the years 1 to 9999.");
	if (((HtableCodecState *) codec)->base_type == TIMESTAMPTZOID)
		string[len - strlen("+00")] = '\0';
	return string;
}

static void
encode_moment(HtableCodec *codec, Datum value, StringInfo out)
{
	appendStringInfoString(out, htable_output_moment(codec, value));
}

/* Only the form that Hive writes, which sorts as dates do: one date is one key. */
static bool
decode_date(HtableCodec *codec, const char *data, Size len, Datum *value, HtableBadValue *bad)
{
	bool		good = len == DATE_LEN;

	for (int i = 0; i < DATE_LEN && good; i++)
		good = i == 4 || i == 7 ? data[i] == '-' : isdigit((unsigned char) data[i]);
	if (!good)
		return htable_bad_value(bad, ERRCODE_INVALID_DATETIME_FORMAT,
								"invalid date of Hive: \"%s\"", htable_show_bytes(data, len));
	return htable_decode_other(codec, data, len, value, bad);
}

/* Dates that Hive has not are before or behind all others. */
static void
bound_date(HtableCodec *codec, Datum value, StringInfo out)
{
	DateADT		date = DatumGetDateADT(value);
	DateADT		first = date2j(1, 1, 1) - POSTGRES_EPOCH_JDATE;
	DateADT		last = date2j(9999, 12, 31) - POSTGRES_EPOCH_JDATE;

	if (date >= first && date <= last)
	{
		encode_moment(codec, value, out);
		return;
	}
	enlargeStringInfo(out, DATE_LEN);
	memset(out->data + out->len, date < first ? 0 : 0xff, DATE_LEN);
	out->len += DATE_LEN;
}

/* ---- arrays ---- */

static bool
decode_array(HtableCodec *codec, const char *data, Size len, Datum *value, HtableBadValue *bad)
{
	HtableCodec *element = ((HtableCodecState *) codec)->element;
	const char *end = data + len;
	int			most = len > 0 ? 1 : 0;
	int			n = 0;
	Datum	   *values;
	bool	   *nulls;

	for (const char *p = data; p < end; p++)
		most += *p == SEPARATOR;
	values = palloc(sizeof(Datum) * Max(most, 1));
	nulls = palloc(sizeof(bool) * Max(most, 1));
	for (; n < most; n++)
	{
		const char *next = memchr(data, SEPARATOR, end - data);
		rc_bytes	bytes = {(const uint8_t *) data, (next != NULL ? next : end) - data};

		nulls[n] = htable_codec_is_null(element, bytes);
		if (!nulls[n] && !element->decode(element, data, bytes.len, &values[n], bad))
			return false;
		data += bytes.len + 1;
	}
	*value = htable_array_make(element, values, nulls, n);
	return true;
}

static void
encode_array(HtableCodec *codec, Datum value, StringInfo out)
{
	HtableCodec *element = ((HtableCodecState *) codec)->element;
	Datum	   *values;
	bool	   *nulls;
	int			n = htable_array_take(codec, value, &values, &nulls);
	int			begin = out->len;

	for (int i = 0; i < n; i++)
	{
		int			at;

		if (i > 0)
			appendStringInfoChar(out, SEPARATOR);
		at = out->len;
		if (nulls[i])
			appendBinaryStringInfo(out, (const char *) element->null_form.data, element->null_form.len);
		else
			element->encode(element, values[i], out);
		if (memchr(out->data + at, SEPARATOR, out->len - at) != NULL)
			refuse_value(codec, ERRCODE_INVALID_PARAMETER_VALUE, out->data + at,
						 "It contains the byte that separates the elements of an array.");
	}
	if (n == 1 && (nulls[0] || out->len == begin))
		refuse_value(codec, ERRCODE_INVALID_PARAMETER_VALUE, nulls[0] ? "{NULL}" : "{\"\"}",
					 "Hive reads it as NULL, or as an array without elements.");
}

/* ---- numeric ---- */

static void
encode_numeric(HtableCodec *codec, Datum value, StringInfo out)
{
	char	   *string = htable_output((HtableCodecState *) codec, value);
	int			digits = 0;

	if (numeric_is_nan(DatumGetNumeric(value)) || numeric_is_inf(DatumGetNumeric(value)))
		refuse_value(codec, ERRCODE_NUMERIC_VALUE_OUT_OF_RANGE, string, "Hive's DECIMAL has numbers only.");
	for (const char *p = string; *p != '\0'; p++)
		digits += *p >= '0' && *p <= '9' && (digits > 0 || *p != '0');
	if (digits > MAX_DIGITS)
		refuse_value(codec, ERRCODE_NUMERIC_VALUE_OUT_OF_RANGE, string, "Hive's DECIMAL has 38 digits.");
	appendStringInfoString(out, string);
}

/* ---- binary: java.io.DataOutputStream ---- */

void
htable_encode_bool_01(HtableCodec *codec, Datum value, StringInfo out)
{
	appendStringInfoChar(out, DatumGetBool(value) ? '\1' : '\0');
}

/* ---- the kinds ---- */

/* The same in both encodings. */
static const HtableCodecKind strings[] = {
	{TEXTOID, htable_decode_text, encode_string, true, HTABLE_KEY_BYTES, 0, htable_encode_text},
	{VARCHAROID, htable_decode_varchar, encode_string, true, HTABLE_KEY_BYTES, 0,
	htable_encode_text},
	{BPCHAROID, htable_decode_bpchar, encode_string, false, HTABLE_KEY_OPAQUE, 0,
	htable_encode_text},
};

static const HtableCodecKind bytea_kind =
{BYTEAOID, htable_decode_base64, htable_encode_base64, false, HTABLE_KEY_OPAQUE, 0};
static const HtableCodecKind numeric_kind =
{NUMERICOID, htable_decode_other, encode_numeric, false, HTABLE_KEY_OPAQUE, 0};
static const HtableCodecKind moment_kind =
{InvalidOid, htable_decode_other, encode_moment, false, HTABLE_KEY_OPAQUE, 0};
static const HtableCodecKind date_kind =
{InvalidOid, decode_date, encode_moment, true, HTABLE_KEY_BYTES, DATE_LEN, bound_date};
static const HtableCodecKind array_kind =
{ANYARRAYOID, decode_array, encode_array, false, HTABLE_KEY_OPAQUE, 0};
static const HtableCodecKind bool_kind =
{BOOLOID, htable_decode_bool_byte, htable_encode_bool_01, false, HTABLE_KEY_BOOL, 1};

static const HtableCodecKind *
text_kind(Oid typid)
{
	switch (typid)
	{
		case BOOLOID:
		case INT2OID:
		case INT4OID:
		case INT8OID:
		case FLOAT4OID:
		case FLOAT8OID:
			return htable_text_kind(typid);
		case NUMERICOID:
			return &numeric_kind;
		case DATEOID:
			return &date_kind;
		case TIMESTAMPOID:
		case TIMESTAMPTZOID:
			return &moment_kind;
		case BYTEAOID:
			return &bytea_kind;
		default:
			return htable_find_kind(strings, lengthof(strings), typid);
	}
}

const HtableCodecKind *
htable_hive_kind(HtableCodecState *state, const char *column_name)
{
	HtableColumnOptions options = {.encoding = HTABLE_ENCODING_HIVE,.is_checked_on_write = state->is_checked_on_write};
	Oid			element = get_element_type(state->base_type);

	if (!OidIsValid(element))
		return text_kind(state->base_type);
	state->element = htable_codec_make(&options, element, state->base_typmod, column_name);
	return &array_kind;
}

const HtableCodecKind *
htable_hive_binary_kind(Oid typid)
{
	switch (typid)
	{
		case BOOLOID:
			return &bool_kind;
		case INT2OID:
		case INT4OID:
		case INT8OID:
		case FLOAT4OID:
		case FLOAT8OID:
		case BYTEAOID:
			return htable_binary_kind(typid);
		default:
			return htable_find_kind(strings, lengthof(strings), typid);
	}
}
