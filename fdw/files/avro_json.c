/*
 * avro_json.c
 * Converts Avro values to JSON.
 *
 * The output matches to_jsonb of the corresponding SQL value, in the time zone UTC.  It is not Avro's own JSON
 * encoding, which wraps the branches of unions and ignores logical types.
 */
#include "avro_values.h"

#include <math.h>

#include "utils/builtins.h"

typedef struct JsonWriter
{
	rc_avro_cursor cursor;
	StringInfoData out;
	Size		limit;			/* Maximum size of the output, in bytes. */
	HtableBadValue *bad;
	bool		raw_fallback;		/* Whether to write an invalid value as its stored number or bytes. */
} JsonWriter;

static void
check_json_size_limit(const JsonWriter *writer, Size added_bytes)
{
	if (writer->out.len + added_bytes > writer->limit)
		ereport(ERROR,
				(errcode(ERRCODE_PROGRAM_LIMIT_EXCEEDED),
				 errmsg("Avro value has more than %zu bytes as JSON", writer->limit)));
}

static void
write_bytes_as_hex_string(JsonWriter *writer, rc_bytes bytes)
{
	check_json_size_limit(writer, 2 * bytes.len);
	appendStringInfoString(&writer->out, "\"\\\\x");
	enlargeStringInfo(&writer->out, 2 * bytes.len);
	writer->out.len += hex_encode((const char *) bytes.data, bytes.len, writer->out.data + writer->out.len);
	appendStringInfoChar(&writer->out, '"');
}

/*
 * If writer->raw_fallback, replaces the output from offset `start` with an invalid value's raw `bytes`, or with
 * `number` if `bytes` is NULL.  Otherwise returns false.
 */
static bool
write_invalid_value_raw(JsonWriter *writer, int start, const rc_bytes *bytes, int64 number)
{
	if (!writer->raw_fallback)
		return false;
	writer->out.len = start;
	if (bytes != NULL)
		write_bytes_as_hex_string(writer, *bytes);
	else
		appendStringInfo(&writer->out, INT64_FORMAT, number);
	return true;
}

static bool
write_json_string(JsonWriter *writer, rc_bytes text)
{
	int			start = writer->out.len;
	Size		from = 0;

	appendStringInfoCharMacro(&writer->out, '"');
	for (Size i = 0; i <= text.len; i++)
	{
		rc_bytes	run;

		if (i < text.len && text.data[i] >= ' ' && text.data[i] != '"' && text.data[i] != '\\')
			continue;
		run = (rc_bytes) {text.data + from, i - from};
		if (!htable_avro_check_utf8(run, writer->bad))
			return write_invalid_value_raw(writer, start, &text, 0);
		if (i < text.len && text.data[i] == 0 && write_invalid_value_raw(writer, start, &text, 0))
			return true;
		check_json_size_limit(writer, run.len);
		appendBinaryStringInfo(&writer->out, (const char *) run.data, run.len);
		if (i < text.len)
			appendStringInfo(&writer->out, text.data[i] < ' ' ? "\\u%04x" : "\\%c", text.data[i]);
		from = i + 1;
	}
	appendStringInfoCharMacro(&writer->out, '"');
	return true;
}

static bool
write_scalar_as_json(JsonWriter *writer, const rc_avro_value *value)
{
	const rc_avro_type *type = value->type;
	bool		is_integer = type->kind == RC_AVRO_INT || type->kind == RC_AVRO_LONG;
	int			start = writer->out.len;
	bool		quoted;

	if (type->kind == RC_AVRO_FLOAT || type->kind == RC_AVRO_DOUBLE)
		quoted = !isfinite(value->real);
	else
		quoted = type->logical != RC_AVRO_PLAIN && type->logical != RC_AVRO_DECIMAL &&
			type->logical != RC_AVRO_BIG_DECIMAL;
	if (quoted)
		appendStringInfoChar(&writer->out, '"');
	if (!htable_avro_append_text_form(value, true, &writer->out, writer->bad))
		return write_invalid_value_raw(writer, start, is_integer ? NULL : &value->bytes,
									   is_integer ? value->integer : 0);
	if (quoted)
		appendStringInfoChar(&writer->out, '"');
	return true;
}

static bool write_value_as_json(JsonWriter *writer, const rc_avro_value *value);

/* Writes the record field, map entry or array item at the cursor.  `name` is NULL for an array item. */
static bool
write_json_member(JsonWriter *writer, bool first, const rc_bytes *name, const rc_avro_type *type)
{
	rc_avro_value part;

	CHECK_FOR_INTERRUPTS();
	check_json_size_limit(writer, 0);
	if (!first)
		appendStringInfoCharMacro(&writer->out, ',');
	if (name != NULL)
	{
		if (!write_json_string(writer, *name))
			return false;
		appendStringInfoCharMacro(&writer->out, ':');
	}
	rc_avro_begin_value(&writer->cursor, type, &part);
	return write_value_as_json(writer, &part);
}

/* Writes a record or map as a JSON object, or an array as a JSON array. */
static bool
write_json_object_or_array(JsonWriter *writer, const rc_avro_type *type)
{
	rc_bytes	map_key;
	rc_bytes   *key = type->kind == RC_AVRO_MAP ? &map_key : NULL;
	int64_t		left = 0;
	bool		good = true;

	check_stack_depth();
	appendStringInfoChar(&writer->out, type->kind == RC_AVRO_ARRAY ? '[' : '{');
	if (type->kind == RC_AVRO_RECORD)
	{
		for (int i = 0; good && i < type->count; i++)
			good = write_json_member(writer, i == 0, &type->names[i], type->parts[i]);
	}
	else
	{
		for (bool first = true; good && rc_avro_next_item(&writer->cursor, &left, key); first = false)
			good = write_json_member(writer, first, key, type->parts[0]);
	}
	appendStringInfoChar(&writer->out, type->kind == RC_AVRO_ARRAY ? ']' : '}');
	return good;
}

static bool
write_value_as_json(JsonWriter *writer, const rc_avro_value *value)
{
	const rc_avro_type *type = value->type;

	if (type->kind >= RC_AVRO_RECORD)
		return write_json_object_or_array(writer, type);
	if (type->kind == RC_AVRO_STRING || type->kind == RC_AVRO_ENUM)
		return write_json_string(writer, value->bytes);
	if (type->kind == RC_AVRO_NULL)
		appendStringInfoString(&writer->out, "null");
	else if ((type->kind == RC_AVRO_BYTES || type->kind == RC_AVRO_FIXED) && type->logical == RC_AVRO_PLAIN)
		write_bytes_as_hex_string(writer, value->bytes);
	else
		return write_scalar_as_json(writer, value);
	return true;
}

static bool
convert_avro_to_json(const rc_avro_value *value, Size limit, bool raw_fallback, rc_bytes *json, HtableBadValue *bad)
{
	JsonWriter	writer = {.limit = Min(limit, MaxAllocSize - 1),.bad = bad,.raw_fallback = raw_fallback};

	if (value->type->kind >= RC_AVRO_RECORD)
		writer.cursor = rc_avro_cursor_of(value->bytes);
	initStringInfo(&writer.out);
	if (!write_value_as_json(&writer, value))
		return false;
	Assert(writer.cursor.status == RC_OK && writer.cursor.at == writer.cursor.end);
	*json = (rc_bytes) {(uint8_t *) writer.out.data, writer.out.len};
	return true;
}

bool
htable_avro_to_json(const rc_avro_value *value, Size limit, rc_bytes *json, HtableBadValue *bad)
{
	return convert_avro_to_json(value, limit, false, json, bad);
}

rc_bytes
htable_avro_to_json_lenient(const rc_avro_value *value, Size limit)
{
	HtableBadValue ignored;
	rc_bytes	json = {NULL, 0};

	convert_avro_to_json(value, limit, true, &json, &ignored);
	return json;
}
