/*
 * json_values.c
 *		Splits JSON into its parts by rc_json_split, and converts these to Datums.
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

/* ---- strings ---- */

/* Sets *text to the content of a valid JSON string.  An escape that text cannot store is reported through `bad`. */
static inline bool
unescape_json_string(rc_bytes json, rc_bytes *text, HtableBadValue *bad)
{
	Assert(json.len >= 2 && json.data[0] == '"' && json.data[json.len - 1] == '"');
	*text = (rc_bytes) {json.data + 1, json.len - 2};
	if (likely(memchr(text->data, '\\', text->len) == NULL) ||
		(rc_json_unescape(json, palloc(json.len), text) && memchr(text->data, '\0', text->len) == NULL))
		return true;
	return htable_file_value_error(bad, ERRCODE_UNTRANSLATABLE_CHARACTER,
								   "Declare the column as json, which keeps escapes as they are.",
								   psprintf("string %s has a zero character or half a surrogate pair",
											htable_excerpt_for_message(json)));
}

/* ---- parts ---- */

void
htable_json_parts_init(HtableJsonParts *parts)
{
	*parts = (HtableJsonParts) {16, palloc(16 * sizeof(rc_bytes)), palloc(16 * sizeof(rc_bytes))};
}

/* Reports invalid JSON with the message of PostgreSQL's parser, which must not stop at a NaN before the error. */
static bool
report_invalid_json(rc_bytes json, bool *ends_early, HtableBadValue *bad)
{
	rc_bytes	copy = htable_bytes_copy(json);
	JsonLexContext *lex = compat_json_lexer((const char *) copy.data, copy.len);
	JsonParseErrorType error;
	char	   *reason;

	rc_json_split(copy, &(rc_json_parts) {.masks_nonfinite = true});
	error = pg_parse_json(lex, (JsonSemAction *) &nullSemAction);
	reason = error != JSON_SUCCESS ? json_errdetail(error, lex) : "";
	*ends_early = error == JSON_EXPECTED_MORE ||
		((error == JSON_INVALID_TOKEN || error == JSON_UNICODE_ESCAPE_FORMAT) &&
		 lex->token_terminator >= (const char *) copy.data + copy.len);
	return htable_file_value_error(bad, ERRCODE_INVALID_TEXT_REPRESENTATION, NULL,
							 psprintf("invalid JSON: %s", htable_excerpt_for_message(htable_text_bytes(reason))));
}

bool
htable_json_split_members(rc_bytes json, HtableJsonParts *parts, bool *ends_early, HtableBadValue *bad)
{
	*ends_early = false;
	if (unlikely(!rc_json_split(json, parts)))
	{
		if (!parts->too_large)
			return report_invalid_json(json, ends_early, bad);
		return htable_file_value_error(bad, ERRCODE_PROGRAM_LIMIT_EXCEEDED, NULL,
									   psprintf("JSON has more than %d levels, or more than %d members or items",
												RC_JSON_MAX_DEPTH, RC_JSON_MAX_PARTS));
	}
	if (unlikely(parts->n > parts->capacity))
	{
		parts->capacity = parts->n;
		parts->names = repalloc(parts->names, parts->capacity * sizeof(rc_bytes));
		parts->values = repalloc(parts->values, parts->capacity * sizeof(rc_bytes));
		rc_json_split(json, parts);
	}
	if (!parts->has_escapes)
		return true;
	/* A name with an untranslatable escape is kept as written, and so matches no column. */
	for (int i = 0; i < parts->n && parts->names[i].data != NULL; i++)
	{
		rc_bytes	quoted = {parts->names[i].data - 1, parts->names[i].len + 2};

		if (!unescape_json_string(quoted, &parts->names[i], &(HtableBadValue) {0}))
			parts->names[i] = quoted;
	}
	return true;
}

bool
htable_json_check_finite(Oid typid, rc_bytes json, HtableBadValue *bad)
{
	rc_json_parts parts = {0};

	if ((memchr(json.data, 'N', json.len) == NULL && memchr(json.data, 'I', json.len) == NULL) ||
		!rc_json_split(json, &parts) || !parts.has_nonfinite)
		return true;
	return htable_file_value_error(bad, ERRCODE_INVALID_TEXT_REPRESENTATION,
								   "Only floating-point types, numeric and text can hold these values, "
								   "also in arrays and composite types.",
								   psprintf("type %s cannot hold NaN or Infinity: %s", format_type_be(typid),
											htable_excerpt_for_message(json)));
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
		if (level + 1 < elements->ndims)
		{
			if (!add_json_items_to_array(elements, items.values[i], level + 1, bad))
				return false;
		}
		else if (!htable_json_to_datum(elements->type, items.values[i], &value, bad) ||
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
	bool		good;

	check_stack_depth();
	if (type->kind == HTABLE_FILE_STRING)
		return htable_file_text_to_datum(type, json, HTABLE_SPELLED_AS_POSTGRES, value, bad);
	if (type->kind != (is_array ? HTABLE_FILE_ARRAY : HTABLE_FILE_COMPOSITE))
		return htable_file_value_error(bad, ERRCODE_INVALID_TEXT_REPRESENTATION, "Declare the column as jsonb.",
								 psprintf("invalid value for type %s: %s is an %s", format_type_be(type->base),
										  htable_excerpt_for_message(json), is_array ? "array" : "object"));
	value->isnull = false;
	if (is_array)
		good = json_array_to_datum(type, json, &value->value, bad);
	else
		good = json_object_to_composite(type, json, &value->value, bad);
	return good && htable_codec_check_domain(type->codec, value->value, bad);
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
		return htable_json_check_finite(type->base, json, bad) &&
			htable_file_text_to_datum(type, json, HTABLE_SPELLED_AS_POSTGRES, value, bad);
	if (json.data[0] == '"')
		return unescape_json_string(json, &text, bad) &&
			htable_file_text_to_datum(type, text, HTABLE_SPELLED_FREELY, value, bad);
	if (json.data[0] == '[' || json.data[0] == '{')
		return json_container_to_datum(type, json, value, bad);
	if (!isdigit(json.data[json.len - 1]) && type->kind != HTABLE_FILE_FRACTION && type->kind != HTABLE_FILE_STRING &&
		!htable_json_check_finite(type->base, json, bad))
		return false;
	if (json.data[0] == 't' || json.data[0] == 'f')
		return htable_file_text_to_datum(type, json, HTABLE_SPELLED_AS_POSTGRES, value, bad);
	return htable_file_text_to_datum(type, json, HTABLE_SPELLED_AS_NUMBER, value, bad);
}
