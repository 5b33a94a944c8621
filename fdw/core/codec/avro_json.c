/*
 * avro_json.c
 * Converts Avro values to JSON.
 *
 * The output matches to_jsonb of the corresponding SQL value, in the time zone UTC.  It is not Avro's own JSON
 * encoding, which ignores logical types.  Only on request are the branches of unions named as they are there.
 */
#include "records.h"

typedef struct AvroWalk
{
	rc_avro_cursor cursor;
	HtableJsonBuilder *json;
	StringInfoData scratch;		/* The text of the last value of a logical type; empty until there is one. */
	HtableAvroStyle style;
} AvroWalk;

static bool
write_string(AvroWalk *walk, rc_bytes text, bool is_key)
{
	if (walk->style.raw_fallback && !htable_avro_check_utf8(text, walk->json->bad))
		return htable_json_bytes(walk->json, text, is_key);
	return htable_json_string(walk->json, text, is_key);
}

static bool
write_value_of_logical_type(AvroWalk *walk, const rc_avro_value *value)
{
	const rc_avro_type *type = value->type;
	StringInfo	text = &walk->scratch;

	if (text->data == NULL)
		initStringInfo(text);
	resetStringInfo(text);
	if (!htable_avro_append_text_form(value, true, text, walk->json->bad))
	{
		if (!walk->style.raw_fallback)
			return false;
		if (type->kind == RC_AVRO_INT || type->kind == RC_AVRO_LONG)
			return htable_json_integer(walk->json, value->integer);
		return htable_json_bytes(walk->json, value->bytes, false);
	}
	if (type->logical == RC_AVRO_DECIMAL || type->logical == RC_AVRO_BIG_DECIMAL)
		return htable_json_number(walk->json, text->data);
	return htable_json_string(walk->json, htable_text_bytes(walk->json->is_jsonb ? pstrdup(text->data) : text->data),
							  false);
}

static bool write_value(AvroWalk *walk, const rc_avro_value *value);

/* Writes the record field, map entry or array item at the cursor.  `name` is NULL for an array item. */
static bool
write_member(AvroWalk *walk, const rc_bytes *name, const rc_avro_type *type)
{
	rc_avro_value part;

	rc_avro_begin_value(&walk->cursor, type, &part);
	return (name == NULL || write_string(walk, *name, true)) && write_value(walk, &part);
}

/* Writes a record or map as a JSON object, or an array as a JSON array. */
static bool
write_object_or_array(AvroWalk *walk, const rc_avro_type *type)
{
	rc_bytes	map_key;
	rc_bytes   *key = type->kind == RC_AVRO_MAP ? &map_key : NULL;
	int64_t		left = 0;
	bool		good = htable_json_bracket(walk->json,
										   type->kind == RC_AVRO_ARRAY ? WJB_BEGIN_ARRAY : WJB_BEGIN_OBJECT);

	check_stack_depth();
	if (type->kind == RC_AVRO_RECORD)
	{
		for (int i = 0; good && i < type->count; i++)
			good = write_member(walk, &type->names[i], type->parts[i]);
	}
	else
	{
		while (good && rc_avro_next_item(&walk->cursor, &left, key))
			good = write_member(walk, key, type->parts[0]);
	}
	return good && htable_json_bracket(walk->json, type->kind == RC_AVRO_ARRAY ? WJB_END_ARRAY : WJB_END_OBJECT);
}

static bool
write_bare_value(AvroWalk *walk, const rc_avro_value *value)
{
	rc_avro_kind kind = value->type->kind;

	if (kind >= RC_AVRO_RECORD)
		return write_object_or_array(walk, value->type);
	if (kind == RC_AVRO_STRING || kind == RC_AVRO_ENUM)
		return write_string(walk, value->bytes, false);
	if (value->type->logical != RC_AVRO_PLAIN)
		return write_value_of_logical_type(walk, value);
	if (kind == RC_AVRO_INT || kind == RC_AVRO_LONG)
		return htable_json_integer(walk->json, value->integer);
	if (kind == RC_AVRO_FLOAT || kind == RC_AVRO_DOUBLE)
		return htable_json_float(walk->json, value->real, kind == RC_AVRO_FLOAT);
	if (kind == RC_AVRO_BOOLEAN)
		return htable_json_boolean(walk->json, value->integer != 0);
	if (kind == RC_AVRO_NULL)
		return htable_json_null(walk->json);
	return htable_json_bytes(walk->json, value->bytes, false);
}

/* Returns the full name of a record, enum or fixed, and otherwise the name of the type's kind. */
static rc_bytes
name_of_branch(const rc_avro_type *type)
{
	if (type->name.len == 0)
		return htable_text_bytes(rc_avro_kind_names[type->kind]);
	if (type->space.len == 0)
		return type->name;
	return htable_text_bytes(psprintf("%.*s.%.*s", (int) type->space.len, type->space.data,
									  (int) type->name.len, type->name.data));
}

/* A null needs no name, and neither does an optional value: a union of one type and null. */
static inline bool
is_branch_that_needs_name(const rc_avro_value *value)
{
	const rc_avro_type *declared = value->declared;

	if (declared->kind != RC_AVRO_UNION || value->type->kind == RC_AVRO_NULL)
		return false;
	return declared->count != 2 || declared->parts[1 - value->branch]->kind != RC_AVRO_NULL;
}

static bool
write_value(AvroWalk *walk, const rc_avro_value *value)
{
	if (!walk->style.names_branches || !is_branch_that_needs_name(value))
		return write_bare_value(walk, value);
	return htable_json_bracket(walk->json, WJB_BEGIN_OBJECT) && write_string(walk, name_of_branch(value->type), true) &&
		write_bare_value(walk, value) && htable_json_bracket(walk->json, WJB_END_OBJECT);
}

bool
htable_avro_build_json(HtableJsonBuilder *json, const rc_avro_value *value, HtableAvroStyle style)
{
	AvroWalk	walk = {.json = json,.style = style};

	if (value->type->kind >= RC_AVRO_RECORD)
		walk.cursor = rc_avro_cursor_of(value->bytes);
	if (!write_value(&walk, value))
		return false;
	Assert(walk.cursor.status == RC_OK && walk.cursor.at == walk.cursor.end);
	return true;
}

bool
htable_avro_to_json(const rc_avro_value *value, Size limit, HtableAvroStyle style, rc_bytes *json, HtableBadValue *bad)
{
	HtableJsonBuilder builder = {false, Min(limit, MaxAllocSize - 1), PG_INT64_MAX, bad};
	bool		good = htable_avro_build_json(&builder, value, style);

	*json = htable_bytes_view(builder.text.data, builder.text.len);
	return good;
}
