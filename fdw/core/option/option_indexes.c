/*
 * option_indexes.c
 *		Reads and writes the option index_definitions, which has the indexes that CREATE INDEX has made.
 *
 * The value is {"format": 3, "indexes": [...]}, with an object for each index.  Empty and false members are left out.
 * Formats 1 and 2 lack only some of the members, so they are read in the same way.
 */
#include "option_table.h"

#include "utils/builtins.h"
#include "utils/json.h"
#include "utils/jsonb.h"

#define MEMBER(name, type, field)	{name, type, offsetof(HtableIndexDefinition, field)}

/* A string is a char *, a boolean is a bool, and an array (jbvBinary) is a List of C strings. */
static const struct
{
	const char *name;
	enum jbvType type;
	size_t		offset;
}			members[] = {
	MEMBER("name", jbvString, name),
	MEMBER("id", jbvString, id),
	MEMBER("columns", jbvBinary, columns),
	MEMBER("unique", jbvBool, is_unique),
	MEMBER("constraint", jbvBool, is_constraint),
	MEMBER("invalid", jbvBool, is_invalid),
	MEMBER("modifiers", jbvBinary, modifiers),
	MEMBER("include", jbvBinary, included),
	MEMBER("hash", jbvBool, is_hash),
	MEMBER("with", jbvString, storage),
	MEMBER("tablespace", jbvString, tablespace),
	MEMBER("where", jbvString, predicate),
	MEMBER("comment", jbvString, comment),
	MEMBER("constraint_comment", jbvString, constraint_comment),
	MEMBER("clustered", jbvBool, is_clustered),
	MEMBER("replica_identity", jbvBool, is_replica_identity),
	MEMBER("unbuilt", jbvString, unbuilt),
	MEMBER("leading", jbvBinary, leading),
	MEMBER("elements", jbvBinary, elements),
	MEMBER("condition", jbvString, condition),
	MEMBER("expressions", jbvBinary, expressions),
	MEMBER("inputs", jbvBinary, inputs),
	MEMBER("collated", jbvBool, is_collated),
	MEMBER("stale", jbvBool, is_stale),
};

static void
require(bool is_valid, const char *member)
{
	if (!is_valid)
		ereport(ERROR,
				(errcode(ERRCODE_INVALID_PARAMETER_VALUE),
				 errmsg("invalid value for option \"%s\"", HTABLE_INDEX_DEFINITIONS),
				 errdetail("The member \"%s\" is missing or malformed, or a later release has written it.", member),
				 errhint("Use CREATE INDEX and DROP INDEX instead of setting the option.")));
}

static JsonbValue *
find_member(JsonbContainer *object, const char *name, enum jbvType type)
{
	JsonbValue *value;

	require(JsonContainerIsObject(object), name);
	value = getKeyJsonValueFromContainer(object, name, (int) strlen(name), NULL);
	require(value == NULL || (value->type == type &&
							  (type != jbvBinary || JsonContainerIsArray(value->val.binary.data))), name);
	return value;
}

static List *
read_strings(JsonbContainer *array, const char *name)
{
	List	   *strings = NIL;

	for (uint32 i = 0; i < JsonContainerSize(array); i++)
	{
		const JsonbValue *value = getIthJsonbValueFromContainer(array, i);

		require(value->type == jbvString && i < INDEX_MAX_KEYS, name);
		strings = lappend(strings, pnstrdup(value->val.string.val, value->val.string.len));
	}
	return strings;
}

bool
htable_is_index_id(const char *text)
{
	return strlen(text) == HTABLE_INDEX_ID_DIGITS && strspn(text, "0123456789abcdef") == HTABLE_INDEX_ID_DIGITS;
}

static bool
has_consistent_elements(const HtableIndexDefinition *index)
{
	int			nexpressions = 0;

	for (int i = 0; i < list_length(index->elements); i++)
		nexpressions += htable_element_is_expression(list_nth(index->elements, i));
	return index->elements != NIL && nexpressions == list_length(index->expressions) &&
		list_length(index->elements) - nexpressions == list_length(index->columns);
}

static HtableIndexDefinition *
read_definition(const JsonbValue *object)
{
	HtableIndexDefinition *index = palloc0_object(HtableIndexDefinition);

	require(object->type == jbvBinary, "indexes");
	for (int i = 0; i < lengthof(members); i++)
	{
		const JsonbValue *value = find_member(object->val.binary.data, members[i].name, members[i].type);
		void	   *field = (char *) index + members[i].offset;

		if (value == NULL)
			continue;
		if (value->type == jbvBool)
			*(bool *) field = value->val.boolean;
		else if (value->type == jbvString)
			*(char **) field = pnstrdup(value->val.string.val, value->val.string.len);
		else
			*(List **) field = read_strings(value->val.binary.data, members[i].name);
	}
	require(index->name != NULL && index->name[0] != '\0' && strlen(index->name) < NAMEDATALEN, "name");
	require(index->id != NULL && htable_is_index_id(index->id), "id");
	require((index->columns != NIL || index->inputs != NIL) &&
			list_length(index->leading) + list_length(index->columns) + list_length(index->inputs) <= INDEX_MAX_KEYS,
			"columns");
	require(index->unbuilt == NULL || !index->is_unique, "unbuilt");
	require(index->leading == NIL || !index->is_unique, "leading");
	if (htable_index_is_computed(index))
		require(index->is_unique && has_consistent_elements(index), "elements");
	else
		require(index->elements == NIL && index->expressions == NIL && index->inputs == NIL, "elements");
	require(index->modifiers == NIL ||
			list_length(index->modifiers) == list_length(index->columns) + list_length(index->expressions),
			"modifiers");
	return index;
}

List *
htable_index_definitions_read(const char *value)
{
	List	   *definitions = NIL;
	const JsonbValue *member;
	const char *format;
	Jsonb	   *json;

	if (value == NULL)
		return NIL;
	json = DatumGetJsonbP(DirectFunctionCall1(jsonb_in, CStringGetDatum(value)));
	member = find_member(&json->root, "format", jbvNumeric);
	require(member != NULL, "format");
	format = numeric_normalize(member->val.numeric);
	require(strcmp(format, "1") == 0 || strcmp(format, "2") == 0 || strcmp(format, "3") == 0, "format");
	member = find_member(&json->root, "indexes", jbvBinary);
	require(member != NULL && JsonContainerSize(member->val.binary.data) > 0, "indexes");
	for (uint32 i = 0; i < JsonContainerSize(member->val.binary.data); i++)
		definitions = lappend(definitions, read_definition(getIthJsonbValueFromContainer(member->val.binary.data, i)));
	return definitions;
}

const char *
htable_check_index_definitions(const char *value, const char **must)
{
	(void) htable_index_definitions_read(value);
	return NULL;
}

static void
write_definition(StringInfo out, const HtableIndexDefinition *index)
{
	for (int i = 0; i < lengthof(members); i++)
	{
		const void *field = (const char *) index + members[i].offset;
		bool		is_set = members[i].type == jbvBool ? *(const bool *) field : *(void *const *) field != NULL;

		if (!is_set)
			continue;
		appendStringInfo(out, "%s\"%s\": ", i == 0 ? "{" : ", ", members[i].name);
		if (members[i].type == jbvBool)
			appendStringInfoString(out, "true");
		else if (members[i].type == jbvString)
			escape_json(out, *(char *const *) field);
		else
		{
			foreach_ptr(const char, string, *(List *const *) field)
			{
				appendStringInfoString(out, foreach_current_index(string) == 0 ? "[" : ", ");
				escape_json(out, string);
			}
			appendStringInfoChar(out, ']');
		}
	}
	appendStringInfoChar(out, '}');
}

char *
htable_index_definitions_write(const List *definitions)
{
	StringInfo	out = makeStringInfo();

	if (definitions == NIL)
		return NULL;
	foreach_ptr(const HtableIndexDefinition, definition, definitions)
	{
		if (foreach_current_index(definition) > 0)
			appendStringInfoString(out, ", ");
		write_definition(out, definition);
	}
	return psprintf("{\"format\": 3, \"indexes\": [%s]}", out->data);
}

List *
htable_built_indexes(const List *definitions)
{
	List	   *built = NIL;

	foreach_ptr(HtableIndexDefinition, definition, definitions)
	{
		if (definition->unbuilt == NULL)
			built = lappend(built, definition);
	}
	return built;
}

HtableIndexDefinition *
htable_index_definition_named(const List *definitions, const char *name)
{
	foreach_ptr(HtableIndexDefinition, definition, definitions)
	{
		if (strcmp(definition->name, name) == 0)
			return definition;
	}
	return NULL;
}

bool
htable_is_index_table_name(const char *name)
{
	const char *suffix = strrchr(name, '.');

	return suffix != NULL && strncmp(suffix, HTABLE_INDEX_TABLE_INFIX, strlen(HTABLE_INDEX_TABLE_INFIX)) == 0 &&
		htable_is_index_id(suffix + strlen(HTABLE_INDEX_TABLE_INFIX));
}

char *
htable_indexed_table_name(const char *name)
{
	Assert(htable_is_index_table_name(name));
	return pnstrdup(name, strrchr(name, '.') - name);
}
