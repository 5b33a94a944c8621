/*
 * avro_json.c
 *		Writes values of Avro as JSON.
 *
 * A value looks as to_jsonb would show the SQL value that suits it, in the time zone UTC.  This is not Avro's own JSON
 * encoding, which wraps the branches of unions and takes no notice of logical types.
 */
#include "avro_values.h"

#include <math.h>

#include "utils/builtins.h"

typedef struct JsonWriter
{
	rc_avro_cursor cursor;
	StringInfoData out;
	Size		limit;
	HtableBadValue *bad;
	bool		keeps_bad;		/* A bad value is written as the number or the bytes that are stored. */
} JsonWriter;

static void
check_size(const JsonWriter *writer, Size more)
{
	if (writer->out.len + more > writer->limit)
		ereport(ERROR,
				(errcode(ERRCODE_PROGRAM_LIMIT_EXCEEDED),
				 errmsg("Avro value has more than %zu bytes as JSON", writer->limit)));
}

static void
write_bytes(JsonWriter *writer, rc_bytes bytes)
{
	check_size(writer, 2 * bytes.len);
	appendStringInfoString(&writer->out, "\"\\\\x");
	enlargeStringInfo(&writer->out, 2 * bytes.len);
	writer->out.len += hex_encode((const char *) bytes.data, bytes.len, writer->out.data + writer->out.len);
	appendStringInfoChar(&writer->out, '"');
}

/* Replaces what has been written of a bad value, from `start` on, or returns false. */
static bool
keep_bad(JsonWriter *writer, int start, const rc_bytes *bytes, int64 number)
{
	if (!writer->keeps_bad)
		return false;
	writer->out.len = start;
	if (bytes != NULL)
		write_bytes(writer, *bytes);
	else
		appendStringInfo(&writer->out, INT64_FORMAT, number);
	return true;
}

static bool
write_string(JsonWriter *writer, rc_bytes text)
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
		if (!htable_avro_check_text(run, writer->bad))
			return keep_bad(writer, start, &text, 0);
		if (i < text.len && text.data[i] == 0 && keep_bad(writer, start, &text, 0))
			return true;
		check_size(writer, run.len);
		appendBinaryStringInfo(&writer->out, (const char *) run.data, run.len);
		if (i < text.len)
			appendStringInfo(&writer->out, text.data[i] < ' ' ? "\\u%04x" : "\\%c", text.data[i]);
		from = i + 1;
	}
	appendStringInfoCharMacro(&writer->out, '"');
	return true;
}

static bool
write_text_form(JsonWriter *writer, const rc_avro_value *value)
{
	const rc_avro_type *type = value->type;
	bool		is_integer = type->kind == RC_AVRO_INT || type->kind == RC_AVRO_LONG;
	int			start = writer->out.len;
	bool		quoted;

	if (type->kind == RC_AVRO_FLOAT || type->kind == RC_AVRO_DOUBLE)
		quoted = !isfinite(value->real);
	else
		quoted = type->logical != RC_AVRO_PLAIN && type->logical != RC_AVRO_DECIMAL && type->logical != RC_AVRO_BIG_DECIMAL;
	if (quoted)
		appendStringInfoChar(&writer->out, '"');
	if (!htable_avro_text(value, true, &writer->out, writer->bad))
		return keep_bad(writer, start, is_integer ? NULL : &value->bytes, is_integer ? value->integer : 0);
	if (quoted)
		appendStringInfoChar(&writer->out, '"');
	return true;
}

static bool write_value(JsonWriter *writer, const rc_avro_value *value);

/* Writes the next value of the cursor.  An item of an array has no name. */
static bool
write_part(JsonWriter *writer, bool first, const rc_bytes *name, const rc_avro_type *type)
{
	rc_avro_value part;

	CHECK_FOR_INTERRUPTS();
	check_size(writer, 0);
	if (!first)
		appendStringInfoCharMacro(&writer->out, ',');
	if (name != NULL)
	{
		if (!write_string(writer, *name))
			return false;
		appendStringInfoCharMacro(&writer->out, ':');
	}
	rc_avro_enter(&writer->cursor, type, &part);
	return write_value(writer, &part);
}

static bool
write_parts(JsonWriter *writer, const rc_avro_type *type)
{
	rc_bytes	room;
	rc_bytes   *key = type->kind == RC_AVRO_MAP ? &room : NULL;
	int64_t		left = 0;
	bool		good = true;

	check_stack_depth();
	appendStringInfoChar(&writer->out, type->kind == RC_AVRO_ARRAY ? '[' : '{');
	if (type->kind == RC_AVRO_RECORD)
	{
		for (int i = 0; good && i < type->count; i++)
			good = write_part(writer, i == 0, &type->names[i], type->parts[i]);
	}
	else
	{
		for (bool first = true; good && rc_avro_next_item(&writer->cursor, &left, key); first = false)
			good = write_part(writer, first, key, type->parts[0]);
	}
	appendStringInfoChar(&writer->out, type->kind == RC_AVRO_ARRAY ? ']' : '}');
	return good;
}

static bool
write_value(JsonWriter *writer, const rc_avro_value *value)
{
	const rc_avro_type *type = value->type;

	if (type->kind >= RC_AVRO_RECORD)
		return write_parts(writer, type);
	if (type->kind == RC_AVRO_STRING || type->kind == RC_AVRO_ENUM)
		return write_string(writer, value->bytes);
	if (type->kind == RC_AVRO_NULL)
		appendStringInfoString(&writer->out, "null");
	else if ((type->kind == RC_AVRO_BYTES || type->kind == RC_AVRO_FIXED) && type->logical == RC_AVRO_PLAIN)
		write_bytes(writer, value->bytes);
	else
		return write_text_form(writer, value);
	return true;
}

static bool
make_json(const rc_avro_value *value, Size limit, bool keeps_bad, rc_bytes *json, HtableBadValue *bad)
{
	JsonWriter	writer = {.limit = Min(limit, MaxAllocSize - 1),.bad = bad,.keeps_bad = keeps_bad};

	if (value->type->kind >= RC_AVRO_RECORD)
		writer.cursor = rc_avro_cursor_of(value->bytes);
	initStringInfo(&writer.out);
	if (!write_value(&writer, value))
		return false;
	Assert(writer.cursor.status == RC_OK && writer.cursor.at == writer.cursor.end);
	*json = (rc_bytes) {(uint8_t *) writer.out.data, writer.out.len};
	return true;
}

bool
htable_avro_json(const rc_avro_value *value, Size limit, rc_bytes *json, HtableBadValue *bad)
{
	return make_json(value, limit, false, json, bad);
}

rc_bytes
htable_avro_record_json(const rc_avro_value *value, Size limit)
{
	HtableBadValue ignored;
	rc_bytes	json = {NULL, 0};

	make_json(value, limit, true, &json, &ignored);
	return json;
}
