/*
 * avro_schema.c
 *		Makes the types of an Avro schema from its JSON.
 *
 * Only what decides the encoding and the meaning of values is checked.  Defaults, aliases and the characters of names
 * are not, since a file is always read with the schema of its writer.
 *
 * Upstream: the sections "Schema Declaration" and "Logical Types" of the specification.
 */
#include "avro_parts.h"

#include "regionclient/wire/markup.h"

/*
 * Maximum length of a full type name.  Each reference to a type hashes the enclosing namespace, so it must be
 * bounded.
 */
#define MAX_TYPE_NAME_LENGTH	1024

/* The branches of a union are compared in pairs.  One with more than these counts as ambiguous. */
#define MAX_COMPARED_BRANCHES	100

#define LOG10_OF_2		0.30102999566398120

#define LENGTH_OF(array)	(sizeof(array) / sizeof((array)[0]))

/* Header that links all allocations of a schema, so that they can be freed together. */
typedef union allocation
{
	union allocation *previous;
	uint64_t	alignment;
} allocation;

struct rc_avro_schema
{
	const rc_host *host;
	allocation *last;
	rc_buf		strings;
	rc_avro_version *versions;
	size_t		nversions;
	rc_avro_calendar calendar;
	rc_buf		evolved;		/* Array of rc_bytes for rc_avro_fields_with_alias_or_default. */
};

typedef struct full_name
{
	rc_bytes	space;
	rc_bytes	simple;
} full_name;

/* The named types form a binary tree, in which the bits of a name's hash choose the path. */
typedef struct named_type
{
	full_name	name;
	const rc_avro_type *type;
	struct named_type *children[2];
} named_type;

/* Parser state.  A function that fails sets `status` and `err`, and returns NULL or false. */
typedef struct schema_parser
{
	rc_avro_schema *schema;
	named_type *named;
	int32_t		named_count;
	rc_status	status;
	rc_error   *err;
} schema_parser;

const char *const rc_avro_kind_names[RC_AVRO_UNION] = {
	"null", "boolean", "int", "long", "float", "double", "bytes", "string", "fixed", "enum", "record", "array", "map"
};

static const rc_avro_type primitives[] = {
	{.kind = RC_AVRO_NULL}, {.kind = RC_AVRO_BOOLEAN}, {.kind = RC_AVRO_INT}, {.kind = RC_AVRO_LONG},
	{.kind = RC_AVRO_FLOAT}, {.kind = RC_AVRO_DOUBLE}, {.kind = RC_AVRO_BYTES}, {.kind = RC_AVRO_STRING}
};

static const struct
{
	const char *name;
	rc_avro_kind kind;
	rc_avro_logical logical;
	int32_t		per_second;
	int32_t		size;			/* size required of a fixed; 0 means any size */
}			logical_types[] = {
	{"decimal", RC_AVRO_BYTES, RC_AVRO_DECIMAL, 0, 0},
	{"decimal", RC_AVRO_FIXED, RC_AVRO_DECIMAL, 0, 0},
	{"big-decimal", RC_AVRO_BYTES, RC_AVRO_BIG_DECIMAL, 0, 0},
	{"uuid", RC_AVRO_STRING, RC_AVRO_UUID, 0, 0},
	{"uuid", RC_AVRO_FIXED, RC_AVRO_UUID, 0, 16},
	{"date", RC_AVRO_INT, RC_AVRO_DATE, 0, 0},
	{"time-millis", RC_AVRO_INT, RC_AVRO_TIME, 1000, 0},
	{"time-micros", RC_AVRO_LONG, RC_AVRO_TIME, 1000000, 0},
	{"timestamp-millis", RC_AVRO_LONG, RC_AVRO_TIMESTAMP, 1000, 0},
	{"timestamp-micros", RC_AVRO_LONG, RC_AVRO_TIMESTAMP, 1000000, 0},
	{"timestamp-nanos", RC_AVRO_LONG, RC_AVRO_TIMESTAMP, 1000000000, 0},
	{"local-timestamp-millis", RC_AVRO_LONG, RC_AVRO_LOCAL_TIMESTAMP, 1000, 0},
	{"local-timestamp-micros", RC_AVRO_LONG, RC_AVRO_LOCAL_TIMESTAMP, 1000000, 0},
	{"local-timestamp-nanos", RC_AVRO_LONG, RC_AVRO_LOCAL_TIMESTAMP, 1000000000, 0},
	{"duration", RC_AVRO_FIXED, RC_AVRO_DURATION, 0, 12},
};

/* ---- memory, errors and attributes ---- */

/* Allocates zeroed memory that is freed with the schema. */
static void *
allocate_in_schema(schema_parser *p, size_t size)
{
	const rc_host *host = p->schema->host;
	allocation *made = host->alloc(host->ctx, sizeof(allocation) + size);

	if (made == NULL)
	{
		p->status = rc_no_memory(p->err);
		return NULL;
	}
	made->previous = p->schema->last;
	p->schema->last = made;
	return memset(made + 1, 0, size);
}

static void *
fail_invalid_schema(schema_parser *p, const char *format, rc_bytes name)
{
	p->status = rc_error_set_with_name(p->err, RC_INVALID, format, name);
	return NULL;
}

static void *
fail_invalid_attribute(schema_parser *p, const char *name)
{
	return fail_invalid_schema(p, "an attribute \"%s\" is missing or malformed", rc_bytes_cstr(name));
}

static bool
json_string_equals(const rc_json_node *node, const char *text)
{
	return node != NULL && node->kind == RC_JSON_STRING && rc_bytes_equal(node->text, rc_bytes_cstr(text));
}

static const rc_json_node *
required_member(schema_parser *p, const rc_json_node *object, const char *name, rc_json_node_kind kind)
{
	const rc_json_node *node = rc_json_find_member(object, name);

	if (node == NULL || node->kind != kind)
		return fail_invalid_attribute(p, name);
	return node;
}

/* Returns the value of a node that is a non-negative int, or else -1. */
static int32_t
nonnegative_int_of_node(const rc_json_node *node)
{
	uint64_t	number;

	if (node == NULL || node->kind != RC_JSON_WORD || !rc_text_number(node->text, &number) || number > INT32_MAX)
		return -1;
	return (int32_t) number;
}

/* ---- names ---- */

/* Splits a dotted name into namespace and simple name.  A name without a dot is in the namespace `space`. */
static full_name
resolve_name(rc_bytes space, rc_bytes name)
{
	for (size_t i = name.len; i > 0; i--)
	{
		if (name.data[i - 1] == '.')
			return (full_name) {rc_bytes_of(name.data, i - 1), rc_bytes_of(name.data + i, name.len - i)};
	}
	return (full_name) {space, name};
}

static uint64_t
add_text_to_hash(uint64_t hash, rc_bytes text)
{
	hash = rc_bytes_hash(hash, text);
	return (hash ^ hash >> 32) * RC_FNV_PRIME;
}

/* Returns the tree link that points to the named type, or the NULL link where it would be inserted. */
static named_type **
find_named_type_slot(schema_parser *p, full_name name)
{
	named_type **link = &p->named;
	uint64_t	path = add_text_to_hash(add_text_to_hash(RC_FNV_BASIS, name.space), name.simple);

	for (; *link != NULL; path <<= 1)
	{
		if (rc_bytes_equal((*link)->name.simple, name.simple) && rc_bytes_equal((*link)->name.space, name.space))
			break;
		link = &(*link)->children[path >> 63];
	}
	return link;
}

/* Registers a record, enum or fixed under its name, and changes *space to its namespace. */
static bool
define_named_type(schema_parser *p, const rc_json_node *object, rc_avro_type *type, rc_bytes *space)
{
	const rc_json_node *given = required_member(p, object, "name", RC_JSON_STRING);
	const rc_json_node *own = rc_json_find_member(object, "namespace");
	full_name	name;
	named_type **link;

	if (given == NULL)
		return false;
	name = resolve_name(own != NULL && own->kind == RC_JSON_STRING ? own->text : *space, given->text);
	if (name.space.len + name.simple.len > MAX_TYPE_NAME_LENGTH)
		return fail_invalid_schema(p, "the full name of type \"%s\" is too long", given->text) != NULL;
	link = find_named_type_slot(p, name);
	if (*link != NULL)
		return fail_invalid_schema(p, "type \"%s\" is defined twice", given->text) != NULL;
	if ((*link = allocate_in_schema(p, sizeof(named_type))) == NULL)
		return false;
	(*link)->name = name;
	(*link)->type = type;
	type->space = *space = name.space;
	type->name = name.simple;
	type->ordinal = p->named_count++;
	return true;
}

static const rc_avro_type *
resolve_type_name(schema_parser *p, rc_bytes name, rc_bytes space)
{
	named_type *found;

	for (size_t i = 0; i < LENGTH_OF(primitives); i++)
	{
		if (rc_bytes_equal(name, rc_bytes_cstr(rc_avro_kind_names[i])))
			return &primitives[i];
	}
	found = *find_named_type_slot(p, resolve_name(space, name));

	/* Java refers to a type without a namespace by its simple name, also from inside a namespace. */
	if (found == NULL)
		found = *find_named_type_slot(p, resolve_name(rc_bytes_of(NULL, 0), name));
	if (found == NULL)
		return fail_invalid_schema(p, "type \"%s\" is not defined; inline its definition where it is first used", name);
	return found->type;
}

/* ---- logical types ---- */

/* Sets the precision and the scale, if they are valid for the type. */
static bool
parse_precision_and_scale(const rc_json_node *object, rc_avro_type *type)
{
	const rc_json_node *given_scale = rc_json_find_member(object, "scale");
	int32_t		precision = nonnegative_int_of_node(rc_json_find_member(object, "precision"));
	int32_t		scale = given_scale == NULL ? 0 : nonnegative_int_of_node(given_scale);

	if (precision < 1 || scale < 0 || scale > precision)
		return false;
	if (type->kind == RC_AVRO_FIXED && precision > (8.0 * type->size - 1) * LOG10_OF_2)
		return false;
	type->precision = precision;
	type->scale = scale;
	return true;
}

static void
parse_logical_type(const rc_json_node *object, rc_avro_type *type)
{
	const rc_json_node *name = rc_json_find_member(object, "logicalType");

	for (size_t i = 0; i < LENGTH_OF(logical_types); i++)
	{
		bool		fits_size = logical_types[i].size == 0 || logical_types[i].size == type->size;

		if (logical_types[i].kind != type->kind || !fits_size || !json_string_equals(name, logical_types[i].name))
			continue;
		if (logical_types[i].logical == RC_AVRO_DECIMAL && !parse_precision_and_scale(object, type))
			continue;
		type->logical = logical_types[i].logical;
		type->per_second = logical_types[i].per_second;
	}
}

/* ---- ambiguous unions ---- */

static bool
is_string_in_json(const rc_avro_type *type)
{
	if (type->logical != RC_AVRO_PLAIN)
		return type->logical != RC_AVRO_DECIMAL && type->logical != RC_AVRO_BIG_DECIMAL;
	return type->kind >= RC_AVRO_BYTES && type->kind <= RC_AVRO_ENUM;
}

/* Numbers do not count, since equal ones mean the same in each branch. */
static bool
can_look_alike(const rc_avro_type *a, const rc_avro_type *b)
{
	if (a->kind == RC_AVRO_RECORD && b->kind == RC_AVRO_RECORD)
		return a->fields_hash == b->fields_hash;
	if (a->kind == RC_AVRO_RECORD || b->kind == RC_AVRO_RECORD)
		return a->kind == RC_AVRO_MAP || b->kind == RC_AVRO_MAP;
	return is_string_in_json(a) && is_string_in_json(b);
}

/* Sets is_ambiguous and has_ambiguous of a type whose parts have been parsed. */
static void
note_ambiguous_unions(rc_avro_type *type)
{
	for (int32_t i = 0; type->parts != NULL && i < type->count; i++)
	{
		for (int32_t j = 0; type->kind == RC_AVRO_UNION && j < i && !type->is_ambiguous; j++)
			type->is_ambiguous = i >= MAX_COMPARED_BRANCHES || can_look_alike(type->parts[i], type->parts[j]);
		type->has_ambiguous |= type->is_ambiguous || type->parts[i]->has_ambiguous;
	}
}

/* ---- types ---- */

static const rc_avro_type *parse_type(schema_parser *p, const rc_json_node *node, rc_bytes space);

static bool
allocate_child_types(schema_parser *p, rc_avro_type *type, int32_t count)
{
	type->count = count;
	if (type->kind == RC_AVRO_RECORD || type->kind == RC_AVRO_ENUM)
		type->names = allocate_in_schema(p, (size_t) count * sizeof(type->names[0]));
	if (type->kind != RC_AVRO_ENUM)
		type->parts = allocate_in_schema(p, (size_t) count * sizeof(type->parts[0]));
	return p->status == RC_OK;
}

static const rc_avro_type *
parse_type_in_attribute(schema_parser *p, const rc_json_node *object, const char *name, rc_bytes space)
{
	const rc_json_node *node = rc_json_find_member(object, name);

	if (node == NULL)
		return fail_invalid_attribute(p, name);
	return parse_type(p, node, space);
}

static bool
has_alias_or_default(const rc_json_node *field)
{
	const rc_json_node *aliases = rc_json_find_member(field, "aliases");
	const rc_json_node *value = rc_json_find_member(field, "default");

	if (aliases != NULL && aliases->count > 0)
		return true;
	return value != NULL && !(value->kind == RC_JSON_WORD && rc_bytes_equal(value->text, rc_bytes_cstr("null")));
}

static bool
parse_record_fields(schema_parser *p, const rc_json_node *object, rc_avro_type *type, rc_bytes space)
{
	const rc_json_node *fields = required_member(p, object, "fields", RC_JSON_ARRAY);
	const rc_json_node *field;

	if (fields == NULL || !allocate_child_types(p, type, fields->count))
		return false;

	/* The names come first, since a union within the record may have the record itself as a branch. */
	field = fields + 1;
	for (int32_t i = 0; i < type->count; i++, field += field->span)
	{
		const rc_json_node *name = required_member(p, field, "name", RC_JSON_STRING);

		if (name == NULL)
			return false;
		type->names[i] = name->text;
		type->fields_hash ^= add_text_to_hash(RC_FNV_BASIS, name->text);
	}
	field = fields + 1;
	for (int32_t i = 0; i < type->count; i++, field += field->span)
	{
		if ((type->parts[i] = parse_type_in_attribute(p, field, "type", space)) == NULL)
			return false;
		if (has_alias_or_default(field))
			rc_buf_put(&p->schema->evolved, &type->names[i], sizeof(rc_bytes));
	}
	return true;
}

static bool
parse_enum_symbols(schema_parser *p, const rc_json_node *object, rc_avro_type *type)
{
	const rc_json_node *symbols = required_member(p, object, "symbols", RC_JSON_ARRAY);

	if (symbols == NULL || !allocate_child_types(p, type, symbols->count))
		return false;
	for (int32_t i = 0; i < type->count; i++)
	{
		if (symbols[1 + i].kind != RC_JSON_STRING)
			return fail_invalid_attribute(p, "symbols") != NULL;
		type->names[i] = symbols[1 + i].text;
	}
	return true;
}

static bool
parse_type_attributes(schema_parser *p, const rc_json_node *object, rc_avro_type *type, rc_bytes space)
{
	switch (type->kind)
	{
		case RC_AVRO_RECORD:
			return define_named_type(p, object, type, &space) && parse_record_fields(p, object, type, space);
		case RC_AVRO_ENUM:
			return define_named_type(p, object, type, &space) && parse_enum_symbols(p, object, type);
		case RC_AVRO_FIXED:
			type->size = nonnegative_int_of_node(rc_json_find_member(object, "size"));
			if (type->size < 0)
				return fail_invalid_attribute(p, "size") != NULL;
			return define_named_type(p, object, type, &space);
		case RC_AVRO_ARRAY:
		case RC_AVRO_MAP:
			if (!allocate_child_types(p, type, 1))
				return false;
			type->parts[0] = parse_type_in_attribute(p, object, type->kind == RC_AVRO_MAP ? "values" : "items", space);
			return type->parts[0] != NULL;
		default:
			return true;
	}
}

static const rc_avro_type *
parse_type_from_object(schema_parser *p, const rc_json_node *object, rc_bytes space)
{
	const rc_json_node *name = rc_json_find_member(object, "type");
	size_t		kind = 0;
	rc_avro_type *type;

	while (kind < LENGTH_OF(rc_avro_kind_names) && !json_string_equals(name, rc_avro_kind_names[kind]))
		kind++;
	if (json_string_equals(name, "error"))
		kind = RC_AVRO_RECORD;
	if (kind == LENGTH_OF(rc_avro_kind_names))
		return parse_type_in_attribute(p, object, "type", space);
	if ((type = allocate_in_schema(p, sizeof(*type))) == NULL)
		return NULL;
	type->kind = (rc_avro_kind) kind;
	if (!parse_type_attributes(p, object, type, space))
		return NULL;
	note_ambiguous_unions(type);
	parse_logical_type(object, type);
	if (type->logical != RC_AVRO_PLAIN)
		type->calendar = &p->schema->calendar;
	return type;
}

static const rc_avro_type *
parse_union(schema_parser *p, const rc_json_node *array, rc_bytes space)
{
	rc_avro_type *type = allocate_in_schema(p, sizeof(*type));
	const rc_json_node *branch = array + 1;

	if (type == NULL)
		return NULL;
	type->kind = RC_AVRO_UNION;
	if (!allocate_child_types(p, type, array->count))
		return NULL;
	for (int32_t i = 0; i < type->count; i++, branch += branch->span)
	{
		if ((type->parts[i] = parse_type(p, branch, space)) == NULL)
			return NULL;
		if (type->parts[i]->kind == RC_AVRO_UNION)
			return fail_invalid_schema(p, "a union has a %s as a branch", rc_bytes_cstr("union"));
	}
	note_ambiguous_unions(type);
	return type;
}

static const rc_avro_type *
parse_type(schema_parser *p, const rc_json_node *node, rc_bytes space)
{
	switch (node->kind)
	{
		case RC_JSON_OBJECT:
			return parse_type_from_object(p, node, space);
		case RC_JSON_ARRAY:
			return parse_union(p, node, space);
		case RC_JSON_STRING:
			return resolve_type_name(p, node->text, space);
		default:
			return fail_invalid_schema(p, "%s is not a type", node->text);
	}
}

/* ---- schemas ---- */

/* Is the node meant as an object of numbered schemas?  No valid schema is, since that would have a "type". */
static bool
is_object_of_schemas(const rc_json_node *node)
{
	uint64_t	id;

	if (node->kind != RC_JSON_OBJECT || node->count <= 0 || rc_json_find_member(node, "type") != NULL)
		return false;
	return rc_text_number(node[1].text, &id) || node[2].kind == RC_JSON_OBJECT;
}

static void
add_version(schema_parser *p, int64_t id, const rc_json_node *node)
{
	p->named = NULL;
	p->named_count = 0;
	p->schema->versions[p->schema->nversions++] = (rc_avro_version) {id, parse_type(p, node, rc_bytes_of(NULL, 0)), 0};
	if (p->status != RC_OK && id != RC_AVRO_ANY_ID && p->err != NULL)
		rc_error_set(p->err, p->status, "in schema %d, %s", (int) id, p->err->message);
}

static void
parse_versions(schema_parser *p, const rc_json_node *node, bool is_numbered)
{
	size_t		count = is_numbered ? (size_t) node->count : 1;
	uint64_t	id;

	if (count > RC_AVRO_MAX_VERSIONS)
		p->status = rc_error_set(p->err, RC_TOO_LARGE, "there are more than %d schemas", RC_AVRO_MAX_VERSIONS);
	else
		p->schema->versions = allocate_in_schema(p, count * sizeof(rc_avro_version));
	if (p->status == RC_OK && !is_numbered)
		add_version(p, RC_AVRO_ANY_ID, node);
	for (const rc_json_node *key = node + 1; p->status == RC_OK && p->schema->nversions < count; key += 1 + key[1].span)
	{
		if (rc_text_number(key->text, &id) && id <= INT32_MAX)
			add_version(p, (int64_t) id, key + 1);
		else
			fail_invalid_schema(p, "the key \"%s\" of a schema is not a number from 0 to 2147483647", key->text);
	}
}

static rc_status
parse_text(const rc_host *host, rc_bytes text, bool allows_several, rc_avro_schema **schema, rc_error *err)
{
	schema_parser p = {.err = err};
	rc_buf		nodes;

	*schema = NULL;
	if (text.len > RC_AVRO_MAX_SCHEMA_BYTES)
		return rc_error_set(err, RC_TOO_LARGE, "the schema has more than %d bytes", RC_AVRO_MAX_SCHEMA_BYTES);
	if ((p.schema = host->alloc(host->ctx, sizeof(*p.schema))) == NULL)
		return rc_no_memory(err);
	*p.schema = (rc_avro_schema) {.host = host};
	rc_buf_init(&p.schema->strings, host);
	rc_buf_init(&p.schema->evolved, host);
	rc_buf_init(&nodes, host);
	p.status = rc_json_parse(text, RC_AVRO_MAX_DEPTH, &nodes, &p.schema->strings, err);
	if (p.status == RC_OK)
		parse_versions(&p, RC_ITEMS(nodes, rc_json_node),
					   allows_several && is_object_of_schemas(RC_ITEMS(nodes, rc_json_node)));
	rc_buf_free(&nodes);
	if (p.status == RC_OK && p.schema->evolved.failed)
		p.status = rc_no_memory(err);
	if (p.status == RC_OK)
		*schema = p.schema;
	else
		rc_avro_schema_free(p.schema);
	return p.status;
}

rc_status
rc_avro_schema_parse(const rc_host *host, rc_bytes text, rc_avro_schema **schema, rc_error *err)
{
	return parse_text(host, text, false, schema, err);
}

rc_status
rc_avro_versions_parse(const rc_host *host, rc_bytes text, rc_avro_schema **schema, rc_error *err)
{
	return parse_text(host, text, true, schema, err);
}

rc_avro_version *
rc_avro_schema_versions(rc_avro_schema *schema, size_t *count)
{
	*count = schema->nversions;
	return schema->versions;
}

const rc_avro_type *
rc_avro_schema_root(const rc_avro_schema *schema)
{
	return schema->versions[0].root;
}

const rc_bytes *
rc_avro_fields_with_alias_or_default(const rc_avro_schema *schema, size_t *count)
{
	*count = schema->evolved.len / sizeof(rc_bytes);
	return RC_ITEMS(schema->evolved, rc_bytes);
}

void
rc_avro_schema_set_calendar(rc_avro_schema *schema, rc_avro_calendar calendar)
{
	schema->calendar = calendar;
}

void
rc_avro_schema_free(rc_avro_schema *schema)
{
	if (schema == NULL)
		return;
	while (schema->last != NULL)
	{
		allocation *last = schema->last;

		schema->last = last->previous;
		schema->host->free(schema->host->ctx, last);
	}
	rc_buf_free(&schema->evolved);
	rc_buf_free(&schema->strings);
	schema->host->free(schema->host->ctx, schema);
}
