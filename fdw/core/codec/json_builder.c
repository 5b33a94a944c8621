/*
 * json_builder.c
 *		Builds a JSON value from its tokens, as text or directly as jsonb.
 *
 * The jsonb equals what the input function makes of the text, but takes no second pass.  Scalars look as to_jsonb shows
 * the corresponding SQL values: bytes in hexadecimal after "\x", and NaN and the infinities as strings.
 */
#include "records.h"

#include <math.h>

#include "common/shortest_dec.h"
#include "utils/builtins.h"
#include "utils/numeric.h"

/* Counts a key or value of about `len` bytes against the limits. */
static inline bool
make_room(HtableJsonBuilder *json, Size len)
{
	CHECK_FOR_INTERRUPTS();
	if (likely((json->bytes_left -= len + 1) >= 0 && --json->values_left >= 0))
		return true;
	return htable_bad_value(json->limit_bad, ERRCODE_PROGRAM_LIMIT_EXCEEDED, "decoded record is too large as JSON");
}

/* Appends the comma or colon that precedes a token in the text. */
static void
append_separator(HtableJsonBuilder *json, JsonbIteratorToken token)
{
	bool		follows_opening = json->previous == WJB_BEGIN_ARRAY || json->previous == WJB_BEGIN_OBJECT;
	bool		is_closing = token == WJB_END_ARRAY || token == WJB_END_OBJECT;

	if (json->previous == WJB_DONE)
		initStringInfo(&json->text);
	else if (!follows_opening && !is_closing)
		appendStringInfoCharMacro(&json->text, json->previous == WJB_KEY ? ':' : ',');
	json->previous = token;
}

static inline bool
push_scalar(HtableJsonBuilder *json, JsonbValue value, bool is_key)
{
	JsonbIteratorToken token = WJB_ELEM;

	if (is_key)
		token = WJB_KEY;
	else if (json->previous == WJB_KEY)
		token = WJB_VALUE;
	if (json->previous == WJB_DONE)
		json->scalar = value;
	else
		compat_jsonb_push(&json->jsonb, token, &value);
	json->previous = token;
	return true;
}

/* Adds a scalar whose text needs no quotes.  `value` is used only for jsonb, and `text` only otherwise. */
static inline bool
add_bare_scalar(HtableJsonBuilder *json, JsonbValue value, const char *text)
{
	if (!make_room(json, strlen(text)))
		return false;
	if (json->is_jsonb)
		return push_scalar(json, value, false);
	append_separator(json, WJB_ELEM);
	appendStringInfoString(&json->text, text);
	return true;
}

static inline char
bracket_character(JsonbIteratorToken bracket)
{
	switch (bracket)
	{
		case WJB_BEGIN_ARRAY:
			return '[';
		case WJB_END_ARRAY:
			return ']';
		case WJB_BEGIN_OBJECT:
			return '{';
		default:
			return '}';
	}
}

bool
htable_json_bracket(HtableJsonBuilder *json, JsonbIteratorToken bracket)
{
	if (json->is_jsonb)
		compat_jsonb_push(&json->jsonb, json->previous = bracket, NULL);
	else
	{
		append_separator(json, bracket);
		appendStringInfoChar(&json->text, bracket_character(bracket));
	}
	/* An object or array takes as much memory as several values. */
	json->values_left--;
	return make_room(json, 0);
}

static bool
append_quoted_string(HtableJsonBuilder *json, rc_bytes text)
{
	Size		from = 0;

	appendStringInfoCharMacro(&json->text, '"');
	for (Size i = 0; i <= text.len; i++)
	{
		rc_bytes	run;

		if (i < text.len && text.data[i] >= ' ' && text.data[i] != '"' && text.data[i] != '\\')
			continue;
		run = (rc_bytes) {text.data + from, i - from};
		if (!htable_avro_check_utf8(run, json->bad))
			return false;
		appendBinaryStringInfo(&json->text, (const char *) run.data, run.len);
		if (i < text.len)
		{
			if (text.data[i] < ' ')
			{
				appendStringInfo(&json->text, "\\u%04x", text.data[i]);
				json->bytes_left -= strlen("u0000");
			}
			else
			{
				appendStringInfo(&json->text, "\\%c", text.data[i]);
				json->bytes_left--;
			}
			if (json->bytes_left < 0)
				return make_room(json, 0);
		}
		from = i + 1;
	}
	appendStringInfoCharMacro(&json->text, '"');
	return true;
}

bool
htable_json_string(HtableJsonBuilder *json, rc_bytes utf8, bool is_key)
{
	const char *string;
	Size		len;

	if (!make_room(json, utf8.len + 2))
		return false;
	if (!json->is_jsonb)
	{
		append_separator(json, is_key ? WJB_KEY : WJB_ELEM);
		return append_quoted_string(json, utf8);
	}
	if (unlikely(memchr(utf8.data, '\0', utf8.len) != NULL))
		return htable_bad_value(json->bad, ERRCODE_UNTRANSLATABLE_CHARACTER,
								"a string has a zero character, which jsonb cannot hold");
	string = htable_text_to_server((const char *) utf8.data, utf8.len, &len, json->bad);
	return string != NULL &&
		push_scalar(json, (JsonbValue) {jbvString, .val.string = {(int) len, unconstify(char *, string)}}, is_key);
}

bool
htable_json_bytes(HtableJsonBuilder *json, rc_bytes bytes, bool is_key)
{
	char	   *text;
	bool		good;

	if (2 * bytes.len > json->bytes_left)
		return make_room(json, 2 * bytes.len);
	text = memcpy(palloc(2 + 2 * bytes.len), "\\x", 2);
	hex_encode((const char *) bytes.data, bytes.len, text + 2);
	good = htable_json_string(json, htable_bytes_view(text, 2 + 2 * bytes.len), is_key);
	if (!json->is_jsonb)
		pfree(text);
	return good;
}

bool
htable_json_integer(HtableJsonBuilder *json, int64 number)
{
	char		text[MAXINT8LEN + 1] = "0";
	Numeric		numeric = NULL;

	if (json->is_jsonb)
		numeric = int64_to_numeric(number);
	else
		pg_lltoa(number, text);
	return add_bare_scalar(json, (JsonbValue) {jbvNumeric, .val.numeric = numeric}, text);
}

bool
htable_json_number(HtableJsonBuilder *json, const char *text)
{
	JsonbValue	value = {jbvNumeric};

	if (json->is_jsonb)
		value.val.numeric = DatumGetNumeric(DirectFunctionCall3(numeric_in, CStringGetDatum(text),
																ObjectIdGetDatum(InvalidOid), Int32GetDatum(-1)));
	return add_bare_scalar(json, value, text);
}

bool
htable_json_float(HtableJsonBuilder *json, double number, bool is_single)
{
	char		text[DOUBLE_SHORTEST_DECIMAL_LEN];

	if (is_single)
		float_to_shortest_decimal_buf((float) number, text);
	else
		double_to_shortest_decimal_buf(number, text);
	if (isfinite(number))
		return htable_json_number(json, text);
	if (isnan(number))
		return htable_json_string(json, htable_text_bytes("NaN"), false);
	return htable_json_string(json, htable_text_bytes(number > 0 ? "Infinity" : "-Infinity"), false);
}

bool
htable_json_boolean(HtableJsonBuilder *json, bool value)
{
	return add_bare_scalar(json, (JsonbValue) {jbvBool, .val.boolean = value}, value ? "true" : "false");
}

bool
htable_json_null(HtableJsonBuilder *json)
{
	return add_bare_scalar(json, (JsonbValue) {jbvNull}, "null");
}

bool
htable_json_finish(HtableJsonBuilder *json, Datum *value)
{
	const char *text;
	Size		len;

	if (json->is_jsonb)
		*value = JsonbPGetDatum(JsonbValueToJsonb(json->jsonb.result != NULL ? json->jsonb.result : &json->scalar));
	else if ((text = htable_text_to_server(json->text.data, json->text.len, &len, json->bad)) != NULL)
		*value = PointerGetDatum(cstring_to_text_with_len(text, (int) len));
	else
		return false;
	return true;
}
