/*
 * json_values.c
 *		Splits JSON into its parts by PostgreSQL's parser, and converts these to Datums.
 *
 * Objects fill composite types by the names of their members, and arrays fill arrays, as in jsonb_populate_record.  A
 * column of a string type shows objects and arrays as their JSON text.
 */
#include "files.h"

#include "access/htup_details.h"
#include "funcapi.h"
#include "utils/array.h"
#include "utils/builtins.h"
#include "utils/lsyscache.h"

/* Maximum nesting of JSON values.  Deeper ones could exhaust the stack in PostgreSQL's parser. */
#define MAX_JSON_DEPTH		1000

/* Maximum number of members of an object or items of an array.  Each takes 32 bytes, however short it is. */
#define MAX_MEMBERS_PER_JSON_VALUE		(1 << 22)

/* ---- strings ---- */

static pg_wchar
parse_four_hex_digits(const uint8 *digits)
{
	pg_wchar	c = 0;

	for (int i = 0; i < 4; i++)
		c = c * 16 + (digits[i] <= '9' ? digits[i] - '0' : (digits[i] | 0x20) - 'a' + 10);
	return c;
}

/*
 * Consumes "\uXXXX" or a surrogate pair, and returns the code point.  Returns 0 for U+0000 and for a lone surrogate,
 * which PostgreSQL's text cannot store.
 */
static pg_wchar
parse_unicode_escape(const uint8 **at, const uint8 *end)
{
	pg_wchar	c = parse_four_hex_digits(*at + 2);

	*at += 6;
	if (!is_utf16_surrogate_first(c))
		return is_utf16_surrogate_second(c) ? 0 : c;
	if (end - *at < 6 || (*at)[0] != '\\' || (*at)[1] != 'u' ||
		!is_utf16_surrogate_second(parse_four_hex_digits(*at + 2)))
		return 0;
	*at += 6;
	return surrogate_pair_to_codepoint(c, parse_four_hex_digits(*at - 4));
}

bool
htable_json_unescape_string(rc_bytes json, rc_bytes *text, HtableBadValue *bad)
{
	static const char escapes[] = "\"\\/bfnrt";
	static const char meanings[] = "\"\\/\b\f\n\r\t";
	const uint8 *at = json.data + 1;
	const uint8 *end = json.data + json.len - 1;
	uint8	   *out;
	pg_wchar	c;

	Assert(json.len >= 2 && json.data[0] == '"' && *end == '"');
	*text = (rc_bytes) {at, end - at};
	if (likely(memchr(at, '\\', end - at) == NULL))
		return true;
	text->data = out = palloc(end - at);
	while (at < end)
	{
		if (*at != '\\')
			*out++ = *at++;
		else if (at[1] != 'u')
		{
			*out++ = meanings[strchr(escapes, at[1]) - escapes];
			at += 2;
		}
		else if ((c = parse_unicode_escape(&at, end)) != 0)
			out += pg_utf_mblen(unicode_to_utf8(c, out));
		else
			return htable_file_value_error(bad, ERRCODE_UNTRANSLATABLE_CHARACTER,
									 "Declare the column as json, which keeps escapes as they are.",
									 psprintf("string %s has a zero character or half a surrogate pair",
											  htable_excerpt_for_message(json)));
	}
	text->len = out - text->data;
	return true;
}

/* ---- parts ---- */

void
htable_json_parts_init(HtableJsonParts *parts)
{
	parts->n = 0;
	parts->capacity = 16;
	parts->names = palloc(parts->capacity * sizeof(rc_bytes));
	parts->values = palloc(parts->capacity * sizeof(rc_bytes));
}

/* Appends a member or item.  A name with an untranslatable escape is kept as written, and so matches no column. */
static inline void
append_json_member(HtableJsonParts *parts, rc_bytes name, rc_bytes value)
{
	HtableBadValue ignored;

	if (unlikely(parts->n == parts->capacity))
	{
		parts->capacity *= 2;
		parts->names = repalloc(parts->names, parts->capacity * sizeof(rc_bytes));
		parts->values = repalloc(parts->values, parts->capacity * sizeof(rc_bytes));
	}
	if (name.len == 0 || !htable_json_unescape_string(name, &parts->names[parts->n], &ignored))
		parts->names[parts->n] = name;
	parts->values[parts->n++] = value;
}

static inline bool
advance_json_lexer(JsonLexContext *lex)
{
	return json_lex(lex) == JSON_SUCCESS;
}

static inline rc_bytes
current_json_token(const JsonLexContext *lex)
{
	return (rc_bytes) {(const uint8 *) lex->token_start, lex->token_terminator - lex->token_start};
}

/*
 * Advances the lexer from a value's first token to its last, and adds the value's members or items to `parts` unless
 * that is NULL.  Returns false for invalid JSON, or with *too_large set if a limit is exceeded.  PostgreSQL's parser is
 * not used, because it copies each name and scalar, and does not tell where values begin.
 */
static bool
skip_value_collecting_members(JsonLexContext *lex, HtableJsonParts *parts, int depth, bool *too_large)
{
	bool		is_object = lex->token_type == JSON_TOKEN_OBJECT_START;
	JsonTokenType end = is_object ? JSON_TOKEN_OBJECT_END : JSON_TOKEN_ARRAY_END;

	if (!is_object && lex->token_type != JSON_TOKEN_ARRAY_START)
		return lex->token_type == JSON_TOKEN_STRING || lex->token_type == JSON_TOKEN_NUMBER ||
			lex->token_type == JSON_TOKEN_TRUE ||
			lex->token_type == JSON_TOKEN_FALSE || lex->token_type == JSON_TOKEN_NULL;
	if ((*too_large = depth >= MAX_JSON_DEPTH) || !advance_json_lexer(lex))
		return false;
	if (lex->token_type == end)
		return true;
	for (;;)
	{
		rc_bytes	name = is_object ? current_json_token(lex) : (rc_bytes) {NULL, 0};
		const char *start;

		if (is_object && (lex->token_type != JSON_TOKEN_STRING || !advance_json_lexer(lex) ||
						  lex->token_type != JSON_TOKEN_COLON || !advance_json_lexer(lex)))
			return false;
		start = lex->token_start;
		if (!skip_value_collecting_members(lex, NULL, depth + 1, too_large))
			return false;
		if (parts != NULL && (*too_large = parts->n == MAX_MEMBERS_PER_JSON_VALUE))
			return false;
		if (parts != NULL)
			append_json_member(parts, name, (rc_bytes) {(const uint8 *) start, lex->token_terminator - start});
		if (!advance_json_lexer(lex))
			return false;
		if (lex->token_type != JSON_TOKEN_COMMA)
			return lex->token_type == end;
		if (!advance_json_lexer(lex))
			return false;
	}
}

/* Reports invalid JSON with the message of PostgreSQL's parser. */
static bool
report_invalid_json(rc_bytes json, bool *ends_early, HtableBadValue *bad)
{
	JsonLexContext *lex = compat_json_lexer((const char *) json.data, json.len);
	JsonParseErrorType error = pg_parse_json(lex, (JsonSemAction *) &nullSemAction);
	char	   *reason = error != JSON_SUCCESS ? json_errdetail(error, lex) : "";

	*ends_early = error == JSON_EXPECTED_MORE ||
		((error == JSON_INVALID_TOKEN || error == JSON_UNICODE_ESCAPE_FORMAT) &&
		 lex->token_terminator >= (const char *) json.data + json.len);
	return htable_file_value_error(bad, ERRCODE_INVALID_TEXT_REPRESENTATION, NULL,
							 psprintf("invalid JSON: %s", htable_excerpt_for_message(htable_text_bytes(reason))));
}

bool
htable_json_split_members(rc_bytes json, HtableJsonParts *parts, bool *ends_early, HtableBadValue *bad)
{
	JsonLexContext *lex = compat_json_lexer((const char *) json.data, json.len);
	bool		too_large = false;

	parts->n = 0;
	*ends_early = false;
	if (likely(advance_json_lexer(lex) && skip_value_collecting_members(lex, parts, 0, &too_large) &&
			   advance_json_lexer(lex) && lex->token_type == JSON_TOKEN_END))
		return true;
	if (too_large)
		return htable_file_value_error(bad, ERRCODE_PROGRAM_LIMIT_EXCEEDED, NULL,
								 psprintf("JSON has more than %d levels, or more than %d members or items",
										  MAX_JSON_DEPTH, MAX_MEMBERS_PER_JSON_VALUE));
	return report_invalid_json(json, ends_early, bad);
}

/* ---- arrays and objects ---- */

static bool
split_json_into_new_parts(rc_bytes json, HtableJsonParts *parts, HtableBadValue *bad)
{
	bool		ignored;

	htable_json_parts_init(parts);
	return htable_json_split_members(json, parts, &ignored, bad);
}

typedef struct ArrayBuilder
{
	HtableFileType *type;
	ArrayBuildState *values;
	int			ndims;
	int			dims[MAXDIM];	/* Length of each dimension; -1 until its first array has been seen. */
} ArrayBuilder;

/*
 * Returns whether a JSON array's items form a further dimension of the SQL array: they are arrays themselves, and the
 * element type cannot store arrays.
 */
static bool
items_form_array_dimension(const ArrayBuilder *elements, const HtableJsonParts *items)
{
	return items->n > 0 && items->values[0].data[0] == '[' && elements->type->kind != HTABLE_FILE_JSON_TYPE &&
		elements->type->kind != HTABLE_FILE_ARRAY;
}

static bool
add_json_items_to_array(ArrayBuilder *elements, rc_bytes json, int level, HtableBadValue *bad)
{
	HtableJsonParts items;
	NullableDatum value;

	if (!split_json_into_new_parts(json, &items, bad))
		return false;
	if (elements->dims[level] < 0)
	{
		elements->dims[level] = items.n;
		elements->ndims = level + 1 + (level + 1 < MAXDIM && items_form_array_dimension(elements, &items));
	}
	if (json.data[0] != '[' || items.n != elements->dims[level])
		return htable_file_value_error(bad, ERRCODE_INVALID_TEXT_REPRESENTATION, "Declare the column as jsonb.",
								 "arrays within an array differ in length or depth");
	for (int i = 0; i < items.n; i++)
	{
		CHECK_FOR_INTERRUPTS();
		if (level + 1 < elements->ndims ? !add_json_items_to_array(elements, items.values[i], level + 1, bad) :
			!htable_json_to_datum(elements->type, items.values[i], &value, bad) ||
			!htable_file_check_null_member(elements->type, value, bad))
			return false;
		if (level + 1 == elements->ndims)
			accumArrayResult(elements->values, value.value, value.isnull, elements->type->codec->typid,
							 CurrentMemoryContext);
	}
	return true;
}

static bool
json_array_to_datum(HtableFileType *type, rc_bytes json, Datum *array, HtableBadValue *bad)
{
	ArrayBuilder elements = {
		type->parts[0], initArrayResult(type->parts[0]->codec->typid, CurrentMemoryContext, false)
	};
	int			bounds[MAXDIM];

	for (int i = 0; i < MAXDIM; i++)
	{
		elements.dims[i] = -1;
		bounds[i] = 1;
	}
	if (!add_json_items_to_array(&elements, json, 0, bad))
		return false;
	*array = makeMdArrayResult(elements.values, elements.ndims, elements.dims, bounds, CurrentMemoryContext, false);
	return true;
}

static bool
json_object_to_composite(HtableFileType *type, rc_bytes json, Datum *row, HtableBadValue *bad)
{
	int			natts = type->desc->natts;
	int		   *sources = palloc(natts * sizeof(int));
	Datum	   *values = palloc(natts * sizeof(Datum));
	bool	   *nulls = palloc(natts * sizeof(bool));
	HtableJsonParts members;

	if (!split_json_into_new_parts(json, &members, bad))
		return false;
	htable_match_fields_to_columns(type->index, members.names, members.n, sources);
	for (int i = 0; i < natts; i++)
	{
		NullableDatum value = {0, true};

		if (sources[i] == HTABLE_FIELD_AMBIGUOUS)
			return htable_report_ambiguous_field(type->part_names[i], bad);
		if (sources[i] >= 0 && type->parts[i] != NULL &&
			!htable_json_to_datum(type->parts[i], members.values[sources[i]], &value, bad))
			return false;
		if (type->parts[i] != NULL && !htable_file_check_null_member(type->parts[i], value, bad))
			return false;
		values[i] = value.value;
		nulls[i] = value.isnull;
	}
	*row = HeapTupleGetDatum(heap_form_tuple(type->desc, values, nulls));
	return true;
}

static bool
json_container_to_datum(HtableFileType *type, rc_bytes json, NullableDatum *value, HtableBadValue *bad)
{
	bool		is_array = json.data[0] == '[';

	check_stack_depth();
	if (type->kind == HTABLE_FILE_STRING)
		return htable_file_text_to_datum(type, json, HTABLE_SPELLED_AS_POSTGRES, value, bad);
	if (type->kind != (is_array ? HTABLE_FILE_ARRAY : HTABLE_FILE_COMPOSITE))
		return htable_file_value_error(bad, ERRCODE_INVALID_TEXT_REPRESENTATION, "Declare the column as jsonb.",
								 psprintf("invalid value for type %s: %s is an %s", format_type_be(type->base),
										  htable_excerpt_for_message(json), is_array ? "array" : "object"));
	value->isnull = false;
	return (is_array ? json_array_to_datum(type, json, &value->value, bad) :
			json_object_to_composite(type, json, &value->value, bad)) &&
		htable_codec_check_domain(type->codec, value->value, bad);
}

bool
htable_json_to_datum(HtableFileType *type, rc_bytes json, NullableDatum *value, HtableBadValue *bad)
{
	rc_bytes	text;

	if (json.data[0] == 'n')
	{
		*value = (NullableDatum) {0, true};
		return true;
	}
	if (type->kind == HTABLE_FILE_JSON_TYPE)
		return htable_file_text_to_datum(type, json, HTABLE_SPELLED_AS_POSTGRES, value, bad);
	if (json.data[0] == '"')
		return htable_json_unescape_string(json, &text, bad) &&
			htable_file_text_to_datum(type, text, HTABLE_SPELLED_FREELY, value, bad);
	if (json.data[0] == '[' || json.data[0] == '{')
		return json_container_to_datum(type, json, value, bad);
	return htable_file_text_to_datum(type, json,
									 json.data[0] == 't' || json.data[0] == 'f' ? HTABLE_SPELLED_AS_POSTGRES :
									 HTABLE_SPELLED_AS_NUMBER, value, bad);
}
