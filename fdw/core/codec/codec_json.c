/*
 * codec_json.c
 *		Encoding "json": a cell is a JSON text.
 *
 * json and jsonb columns hold it as it is.  Others take the one sort of JSON
 * value that every program writes for their type, and NULL is null: numbers,
 * booleans, strings, base64 in strings for bytea, arrays.  Timestamps are
 * refused, since programs write them in many ways: as ISO 8601, with a blank for
 * the T, in milliseconds.
 *
 * What is no json or jsonb column is read through jsonb, by a codec of its own
 * in state->element; that of an array holds the codec of its elements there.
 */
#include "codec_kind.h"

#include <math.h>

#include "catalog/pg_type.h"
#include "mb/pg_wchar.h"
#include "utils/builtins.h"
#include "utils/fmgrprotos.h"
#include "utils/json.h"
#include "utils/jsonb.h"
#include "utils/lsyscache.h"
#include "utils/numeric.h"

/* The sort of JSON value that a type has. */
static enum jbvType
sort_of(Oid typid)
{
	switch (typid)
	{
		case BOOLOID:
			return jbvBool;
		case INT2OID:
		case INT4OID:
		case INT8OID:
		case FLOAT4OID:
		case FLOAT8OID:
		case NUMERICOID:
			return jbvNumeric;
		default:
			return jbvString;
	}
}

static const char *
sort_name(enum jbvType sort)
{
	return sort == jbvBool ? "true or false" : sort == jbvNumeric ? "a number" : "a string";
}

/* ---- reading ---- */

/* The cell as jsonb. */
static bool
parse(HtableCodec *parser, const char *data, Size len, Jsonb **json, HtableBadValue *bad)
{
	Datum		value;

	if (!parser->decode(parser, data, len, &value, bad))
		return false;
	*json = DatumGetJsonbP(value);
	return true;
}

static bool
decode_scalar(HtableCodec *codec, JsonbValue *item, Datum *value, HtableBadValue *bad)
{
	HtableCodecState *state = (HtableCodecState *) codec;
	enum jbvType sort = sort_of(state->base_type);

	if (item->type != sort)
		return htable_bad_value(bad, ERRCODE_INVALID_TEXT_REPRESENTATION,
								"the JSON value of type %s is not %s",
								format_type_be(state->base_type), sort_name(sort));
	if (sort == jbvBool)
		*value = BoolGetDatum(item->val.boolean);
	else if (sort == jbvNumeric)
		return htable_input(state, DatumGetCString(DirectFunctionCall1(numeric_out,
																	   NumericGetDatum(item->val.numeric))),
							value, bad);
	else if (state->base_type == BYTEAOID)
		return htable_decode_base64(codec, item->val.string.val, item->val.string.len, value, bad);
	else
		return htable_input(state, pnstrdup(item->val.string.val, item->val.string.len), value, bad);
	return true;
}

static bool
decode_value(HtableCodec *codec, const char *data, Size len, Datum *value, HtableBadValue *bad)
{
	Jsonb	   *json;
	JsonbValue	item;

	if (!parse(((HtableCodecState *) codec)->element, data, len, &json, bad))
		return false;
	if (!JsonbExtractScalar(&json->root, &item))
		item.type = jbvBinary;
	return decode_scalar(codec, &item, value, bad);
}

static bool
decode_array(HtableCodec *codec, const char *data, Size len, Datum *value, HtableBadValue *bad)
{
	HtableCodec *element = ((HtableCodecState *) codec)->element;
	Jsonb	   *json;
	JsonbIterator *iterator;
	JsonbIteratorToken token;
	JsonbValue	item;
	int			n = 0;
	Datum	   *values;
	bool	   *nulls;

	if (!parse(((HtableCodecState *) element)->element, data, len, &json, bad))
		return false;
	if (!JB_ROOT_IS_ARRAY(json) || JB_ROOT_IS_SCALAR(json))
		return htable_bad_value(bad, ERRCODE_INVALID_TEXT_REPRESENTATION,
								"the JSON value for an array column is not an array");
	values = palloc(sizeof(Datum) * Max(JB_ROOT_COUNT(json), 1));
	nulls = palloc(sizeof(bool) * Max(JB_ROOT_COUNT(json), 1));
	iterator = JsonbIteratorInit(&json->root);
	while ((token = JsonbIteratorNext(&iterator, &item, true)) != WJB_DONE)
	{
		if (token != WJB_ELEM)
			continue;
		nulls[n] = item.type == jbvNull;
		if (!nulls[n] && !decode_scalar(element, &item, &values[n], bad))
			return false;
		n++;
	}
	*value = htable_array_make(element, values, nulls, n);
	return true;
}

/* ---- writing ---- */

static void
append_string(const char *string, StringInfo out)
{
	StringInfoData json;

	initStringInfo(&json);
	escape_json(&json, string);
	appendStringInfoString(out, pg_server_to_any(json.data, json.len, PG_UTF8));
	pfree(json.data);
}

static void
encode_string(HtableCodec *codec, Datum value, StringInfo out)
{
	append_string(htable_output((HtableCodecState *) codec, value), out);
}

static void
encode_date(HtableCodec *codec, Datum value, StringInfo out)
{
	append_string(htable_output_moment(codec, value), out);
}

static void
encode_bytea(HtableCodec *codec, Datum value, StringInfo out)
{
	appendStringInfoChar(out, '"');
	htable_encode_base64(codec, value, out);
	appendStringInfoChar(out, '"');
}

static void
encode_number(HtableCodec *codec, Datum value, StringInfo out)
{
	int			begin = out->len;

	htable_text_kind(((HtableCodecState *) codec)->base_type)->encode(codec, value, out);
	/* NaN and the infinities */
	if (!isdigit((unsigned char) out->data[out->len - 1]))
		ereport(ERROR,
				(errcode(ERRCODE_NUMERIC_VALUE_OUT_OF_RANGE),
				 errmsg("value \"%s\" has no form in encoding \"json\"", out->data + begin)));
}

static void
encode_array(HtableCodec *codec, Datum value, StringInfo out)
{
	HtableCodec *element = ((HtableCodecState *) codec)->element;
	Datum	   *values;
	bool	   *nulls;
	int			n = htable_array_take(codec, value, &values, &nulls);

	appendStringInfoChar(out, '[');
	for (int i = 0; i < n; i++)
	{
		appendStringInfoString(out, i > 0 ? "," : "");
		if (nulls[i])
			appendStringInfoString(out, "null");
		else
			element->encode(element, values[i], out);
	}
	appendStringInfoChar(out, ']');
}

/* ---- the kinds ---- */

static const HtableCodecKind kinds[] = {
	{TEXTOID, decode_value, encode_string, false, HTABLE_KEY_OPAQUE},
	{VARCHAROID, decode_value, encode_string, false, HTABLE_KEY_OPAQUE},
	{BPCHAROID, decode_value, encode_string, false, HTABLE_KEY_OPAQUE},
	{UUIDOID, decode_value, encode_string, false, HTABLE_KEY_OPAQUE},
	{BYTEAOID, decode_value, encode_bytea, false, HTABLE_KEY_OPAQUE},
	{BOOLOID, decode_value, htable_encode_bool_word, false, HTABLE_KEY_OPAQUE},
	{INT2OID, decode_value, encode_number, false, HTABLE_KEY_OPAQUE},
	{INT4OID, decode_value, encode_number, false, HTABLE_KEY_OPAQUE},
	{INT8OID, decode_value, encode_number, false, HTABLE_KEY_OPAQUE},
	{FLOAT4OID, decode_value, encode_number, false, HTABLE_KEY_OPAQUE},
	{FLOAT8OID, decode_value, encode_number, false, HTABLE_KEY_OPAQUE},
	{NUMERICOID, decode_value, encode_number, false, HTABLE_KEY_OPAQUE},
};

/* Its text form follows settings, which an invalid type makes the codec fix. */
static const HtableCodecKind date_kind =
{InvalidOid, decode_value, encode_date, false, HTABLE_KEY_OPAQUE};

static const HtableCodecKind array_kind =
{ANYARRAYOID, decode_array, encode_array, false, HTABLE_KEY_OPAQUE};

static const HtableCodecKind *
scalar_kind(Oid typid)
{
	if (typid == DATEOID)
		return &date_kind;
	return htable_find_kind(kinds, lengthof(kinds), typid);
}

const HtableCodecKind *
htable_json_kind(HtableCodecState *state, const char *column_name)
{
	HtableColumnOptions options = {.encoding = HTABLE_ENCODING_TEXT};
	Oid			element = get_element_type(state->base_type);
	const HtableCodecKind *kind;

	if (state->base_type == JSONOID || state->base_type == JSONBOID)
		return htable_text_kind(state->base_type);
	if (OidIsValid(element))
	{
		if (scalar_kind(element) == NULL)
			return NULL;
		options.encoding = HTABLE_ENCODING_JSON;
		state->element = htable_codec_make(&options, element, state->base_typmod, column_name);
		return &array_kind;
	}
	kind = scalar_kind(state->base_type);
	if (kind != NULL)
		state->element = htable_codec_make(&options, JSONBOID, -1, column_name);
	return kind;
}
