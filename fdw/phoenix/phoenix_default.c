/*
 * phoenix_default.c
 *		Reads the constant DEFAULT of a column of Apache Phoenix.
 *
 * Phoenix stores no cell for a default.  It evaluates the catalog's COLUMN_DEF where a row lacks the
 * cell, and stores a NULL in such a column as an empty cell.  The option `missing` does the same.
 *
 * COLUMN_DEF is what Phoenix's parser prints of the expression: 5, (1.5 * -1), 'it''s', true, X'0a',
 * DATE '2020-01-02 03:04:05.678' or ARRAY[1,2].  Only these literals are taken, each for the types
 * that hold it without a conversion of Phoenix's own.
 */
#include "phoenix_catalogue.h"

#include "catalog/pg_type.h"
#include "utils/builtins.h"
#include "utils/lsyscache.h"

#define DIGITS		"0123456789"

/* Moves past spaces, and past the word if it stands there. */
static bool
take(const char **at, const char *word)
{
	*at += strspn(*at, " ");
	if (pg_strncasecmp(*at, word, strlen(word)) != 0)
		return false;
	*at += strlen(word);
	return true;
}

/* ---- literals: each function returns the text form in PostgreSQL, or NULL ---- */

/* Phoenix prints a backslash as it is, but reads it as an escape, so such a string is not taken. */
static char *
take_string(const char **at)
{
	StringInfo	out = makeStringInfo();

	if (!take(at, "'"))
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
take_number(const char **at, const char *characters)
{
	bool		negated = take(at, "(");
	size_t		len = strspn(*at, characters);
	char	   *number = pnstrdup(*at, len);

	*at += len;
	if (len == 0 || (negated && !take(at, "* -1)")))
		return NULL;
	return negated && strspn(number, "0.") < len ? psprintf("-%s", number) : number;
}

/* Phoenix prints these in UTC, with milliseconds. */
static char *
take_moment(const char **at)
{
	char	   *text = take(at, "TIMESTAMP") || take(at, "TIME") || take(at, "DATE") ? take_string(at) : NULL;

	return text != NULL && strspn(text, DIGITS "-:. ") == strlen(text) ? psprintf("%s+00", text) : NULL;
}

static char *
take_literal(const char **at, Oid type)
{
	char	   *text;

	switch (type)
	{
		case INT2OID:
		case INT4OID:
		case INT8OID:
			return take_number(at, DIGITS "-");
		case FLOAT4OID:
		case NUMERICOID:
			return take_number(at, DIGITS "-.");
		case FLOAT8OID:
			return take_number(at, DIGITS "-.E");
		case BOOLOID:
			return take(at, "true") ? pstrdup("true") : take(at, "false") ? pstrdup("false") : NULL;
		case TIMESTAMPTZOID:
			return take_moment(at);
		case BYTEAOID:
			text = take(at, "X") ? take_string(at) : NULL;
			return text != NULL ? psprintf("\\x%s", text) : NULL;
		default:
			return take_string(at);
	}
}

static char *
take_array(const char **at, Oid element_type)
{
	StringInfo	out = makeStringInfo();

	if (!take(at, "ARRAY["))
		return NULL;
	do
	{
		const char *element = take_literal(at, element_type);

		if (element == NULL)
			return NULL;
		appendStringInfoString(out, out->len == 0 ? "{\"" : ",\"");
		for (const char *c = element; *c != '\0'; c++)
			appendStringInfo(out, *c == '"' || *c == '\\' ? "\\%c" : "%c", *c);
		appendStringInfoChar(out, '"');
	} while (take(at, ","));
	return take(at, "]") ? psprintf("%s}", out->data) : NULL;
}

/* ---- bytes ---- */

/* Decoding the bytes raises an error for a value that the type modifier would round or cut. */
static rc_bytes
encode_literal(const char *literal, const HtableColumnOptions *options, Oid typid, int32 typmod)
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

/* Returns false if the column cannot hold the literal.  The codecs leave nothing to release after an error. */
static bool
try_encode_literal(const char *literal, const HtableColumnOptions *options, Oid typid, int32 typmod, rc_bytes *bytes)
{
	MemoryContext caller = CurrentMemoryContext;
	volatile bool fits = true;

	PG_TRY();
	{
		*bytes = encode_literal(literal, options, typid, typmod);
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

	return at != NULL && !(take(&at, "null") && at[strspn(at, " ")] == '\0');
}

char *
htable_phoenix_default(const HtablePhoenixColumn *column, const rc_phoenix_info *info, Oid typid, int32 typmod, rc_bytes *bytes)
{
	HtableColumnOptions options = {.encoding = HTABLE_ENCODING_PHOENIX,.phoenix_type = pstrdup(info->name)};
	Oid			element_type = get_element_type(typid);
	const char *at = column->default_value + strspn(column->default_value, " ");
	char	   *literal = OidIsValid(element_type) ? take_array(&at, element_type) : take_literal(&at, typid);

	options.length = info->type == RC_PHOENIX_BINARY ? column->size : 0;
	if (literal == NULL || at[strspn(at, " ")] != '\0')
		return NULL;
	return try_encode_literal(literal, &options, typid, typmod, bytes) ? literal : NULL;
}
