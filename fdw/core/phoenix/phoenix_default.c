/*
 * phoenix_default.c
 *		Reads the constant DEFAULT of a column of Apache Phoenix.
 *
 * Phoenix stores no cell for a default.  It evaluates the catalog's COLUMN_DEF where a row lacks the
 * cell, and stores a NULL in such a column as an empty cell.  The option `missing` does the same.
 *
 * COLUMN_DEF is the expression as Phoenix's parser prints it: 5, (1.5 * -1), 'it''s', true, X'0a',
 * DATE '2020-01-02 03:04:05.678' or ARRAY[1,2].  Only these literals are accepted, each for the types
 * that can represent it without one of Phoenix's own conversions.
 */
#include "phoenix_catalogue.h"

#include "catalog/pg_type.h"
#include "utils/builtins.h"
#include "utils/lsyscache.h"

#define DIGITS		"0123456789"

/* Skips spaces, then consumes `word` (in any case) if it comes next.  Returns whether it did. */
static bool
consume_word(const char **at, const char *word)
{
	*at += strspn(*at, " ");
	if (pg_strncasecmp(*at, word, strlen(word)) != 0)
		return false;
	*at += strlen(word);
	return true;
}

/* ---- literals: each function returns the value in PostgreSQL's text form, or NULL if it cannot be parsed ---- */

/* Parses a quoted string.  Rejects a backslash, which Phoenix prints as it is but reads as an escape. */
static char *
parse_string_literal(const char **at)
{
	StringInfo	out = makeStringInfo();

	if (!consume_word(at, "'"))
		return NULL;
	for (const char *c = *at; *c != '\0' && *c != '\\'; c++)
	{
		if (*c == '\'' && *++c != '\'')
		{
			*at = c;
			return out->len > 0 ? out->data : NULL;
		}
		appendStringInfoChar(out, *c);
	}
	return NULL;
}

static char *
parse_number_literal(const char **at, const char *characters)
{
	bool		negated = consume_word(at, "(");
	size_t		len = strspn(*at, characters);
	char	   *number = pnstrdup(*at, len);

	*at += len;
	if (len == 0 || (negated && !consume_word(at, "* -1)")))
		return NULL;
	if (negated && strspn(number, "0.") < len)
		return psprintf("-%s", number);
	return number;
}

/* Parses a DATE, TIME or TIMESTAMP literal.  Phoenix prints them in UTC, with milliseconds. */
static char *
parse_timestamp_literal(const char **at)
{
	char	   *text;

	if (!consume_word(at, "TIMESTAMP") && !consume_word(at, "TIME") && !consume_word(at, "DATE"))
		return NULL;
	text = parse_string_literal(at);
	if (text == NULL || strspn(text, DIGITS "-:. ") != strlen(text))
		return NULL;
	return psprintf("%s+00", text);
}

static char *
parse_literal(const char **at, Oid type)
{
	char	   *text;

	switch (type)
	{
		case INT2OID:
		case INT4OID:
		case INT8OID:
			return parse_number_literal(at, DIGITS "-");
		case FLOAT4OID:
		case NUMERICOID:
			return parse_number_literal(at, DIGITS "-.");
		case FLOAT8OID:
			return parse_number_literal(at, DIGITS "-.E");
		case BOOLOID:
			if (consume_word(at, "true"))
				return pstrdup("true");
			if (consume_word(at, "false"))
				return pstrdup("false");
			return NULL;
		case TIMESTAMPTZOID:
			return parse_timestamp_literal(at);
		case BYTEAOID:
			if (!consume_word(at, "X"))
				return NULL;
			text = parse_string_literal(at);
			return text != NULL ? psprintf("\\x%s", text) : NULL;
		default:
			return parse_string_literal(at);
	}
}

static char *
parse_array_literal(const char **at, Oid element_type)
{
	StringInfo	out = makeStringInfo();

	if (!consume_word(at, "ARRAY["))
		return NULL;
	do
	{
		const char *element = parse_literal(at, element_type);

		if (element == NULL)
			return NULL;
		appendStringInfoString(out, out->len == 0 ? "{\"" : ",\"");
		for (const char *c = element; *c != '\0'; c++)
		{
			if (*c == '"' || *c == '\\')
				appendStringInfoChar(out, '\\');
			appendStringInfoChar(out, *c);
		}
		appendStringInfoChar(out, '"');
	} while (consume_word(at, ","));
	if (!consume_word(at, "]"))
		return NULL;
	return psprintf("%s}", out->data);
}

/* ---- bytes ---- */

/* Encodes a literal for the column.  Decoding the result raises an error if the typmod would round or truncate it. */
static rc_bytes
encode_default_literal(const char *literal, const HtableColumnOptions *options, Oid typid, int32 typmod)
{
	HtableCodec *reader = htable_codec_make(&(HtableColumnOptions) {.encoding = HTABLE_ENCODING_TEXT}, typid, -1, "");
	HtableCodec *codec = htable_codec_make(options, typid, typmod, "");
	StringInfo	bytes = makeStringInfo();
	Datum		value;

	htable_codec_input(reader, htable_mapping_name(literal), &value, NULL);
	codec->encode(codec, value, bytes);
	codec->decode(codec, bytes->data, bytes->len, &value, NULL);
	return (rc_bytes) {(const uint8_t *) bytes->data, bytes->len};
}

/* Returns false if the literal is not valid for the column.  Needs no subtransaction: codecs acquire no resources. */
static bool
try_encode_default_literal(const char *literal, const HtableColumnOptions *options, Oid typid, int32 typmod,
						   rc_bytes *bytes)
{
	MemoryContext caller = CurrentMemoryContext;
	volatile bool fits = true;

	PG_TRY();
	{
		*bytes = encode_default_literal(literal, options, typid, typmod);
	}
	PG_CATCH();
	{
		MemoryContextSwitchTo(caller);
		if (ERRCODE_TO_CATEGORY(geterrcode()) != ERRCODE_DATA_EXCEPTION)
			PG_RE_THROW();
		FlushErrorState();
		fits = false;
	}
	PG_END_TRY();
	return fits;
}

bool
htable_phoenix_has_default(const HtablePhoenixColumn *column)
{
	const char *at = column->default_value;

	return at != NULL && !(consume_word(&at, "null") && at[strspn(at, " ")] == '\0');
}

char *
htable_phoenix_default(const HtablePhoenixColumn *column, const rc_phoenix_info *info, Oid typid, int32 typmod,
					   rc_bytes *bytes)
{
	HtableColumnOptions options = {.encoding = HTABLE_ENCODING_PHOENIX,.phoenix_type = pstrdup(info->name)};
	Oid			element_type = get_element_type(typid);
	const char *at = column->default_value + strspn(column->default_value, " ");
	char	   *literal;

	if (OidIsValid(element_type))
		literal = parse_array_literal(&at, element_type);
	else
		literal = parse_literal(&at, typid);
	options.length = info->type == RC_PHOENIX_BINARY ? column->size : 0;
	if (literal == NULL || at[strspn(at, " ")] != '\0')
		return NULL;
	if (!try_encode_default_literal(literal, &options, typid, typmod, bytes))
		return NULL;
	return literal;
}
