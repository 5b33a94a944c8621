/*
 * protobuf_schema.c
 *		Reads the types of a message from a FileDescriptorSet, as protoc --descriptor_set_out writes it.
 *
 * All messages and enums are first listed by name.  Only those that the wanted message leads to are then read, so the
 * set may lack imported files that only options use.  google.protobuf.Timestamp needs no descriptor.
 *
 * Upstream: descriptor.proto, which is the source of all field numbers here; for message indexes, "Wire format" in the
 * manual of Confluent's Schema Registry, and its ProtobufSchema.toMessageIndexes.
 */
#include "protobuf_parts.h"

#include <stdlib.h>

enum { SET_FILE = 1 };
enum { FILE_PACKAGE = 2, FILE_MESSAGE = 4, FILE_ENUM = 5, FILE_SYNTAX = 12 };
enum { MESSAGE_FIELD = 2, MESSAGE_NESTED = 3, MESSAGE_ENUM = 4, MESSAGE_OPTIONS = 7, MESSAGE_ONEOF = 8 };
enum { OPTIONS_MAP_ENTRY = 7 };
enum { FIELD_NUMBER = 3, FIELD_LABEL = 4, FIELD_TYPE = 5, FIELD_TYPE_NAME = 6, FIELD_ONEOF = 9 };
enum { LABEL_REQUIRED = 2, LABEL_REPEATED = 3 };
enum { ENUM_VALUE = 2, VALUE_NUMBER = 2 };

/* Every descriptor has its name in the same field. */
#define DESCRIPTOR_NAME	1

/* The first failure sets `status` and `err`.  Parsing goes on with empty values until a loop notices it. */
typedef struct schema_parser
{
	rc_protobuf_schema *schema;
	rc_buf		used;			/* Pointers to the used types, in the order in which they are read. */
	rc_status	status;
	rc_error   *err;
} schema_parser;

static void
fail_with_name(schema_parser *p, const char *format, rc_bytes name)
{
	if (p->status == RC_OK)
		p->status = rc_error_set_with_name(p->err, RC_INVALID, format, name);
}

static void
require_well_formed(schema_parser *p, bool is_well_formed)
{
	if (!is_well_formed)
		fail_with_name(p, "the bytes are no %s", rc_bytes_cstr("FileDescriptorSet"));
}

/* Returns a descriptor's field, which is all zero if it is absent. */
static rc_field
find_field(schema_parser *p, rc_bytes descriptor, uint32_t number, uint32_t wire_type)
{
	rc_field	field;

	require_well_formed(p, rc_field_find(descriptor, number, wire_type, &field));
	return field;
}

static rc_bytes
name_of(schema_parser *p, rc_bytes descriptor)
{
	return find_field(p, descriptor, DESCRIPTOR_NAME, RC_FIELD_BYTES).bytes;
}

/* Advances to the next descriptor in the repeated field `number`. */
static bool
next_descriptor(schema_parser *p, rc_reader *r, uint32_t number, rc_bytes *descriptor)
{
	bool		found = p->status == RC_OK && rc_field_next_bytes(r, number, descriptor);

	require_well_formed(p, !r->failed);
	return found;
}

/* ---- the list of types ---- */

static uint64_t
hash_name_in_scope(uint64_t scope, rc_bytes name)
{
	if (name.len == 0)
		return scope;
	return rc_bytes_hash(rc_bytes_hash(scope, rc_bytes_cstr(".")), name);
}

static uint64_t
hash_index_in_path(uint64_t path, int64_t index)
{
	return rc_bytes_hash(path, rc_bytes_of(&index, sizeof(index)));
}

static bool
is_map_entry(schema_parser *p, rc_bytes message)
{
	rc_bytes	options = find_field(p, message, MESSAGE_OPTIONS, RC_FIELD_BYTES).bytes;

	return find_field(p, options, OPTIONS_MAP_ENTRY, RC_FIELD_VARINT).value != 0;
}

/* Lists the messages or enums in the field `number` of a file or message, and those nested in them. */
static void
list_types(schema_parser *p, rc_bytes parent, uint32_t number, rc_protobuf_type like, int depth)
{
	rc_protobuf_type type = like;
	int64_t		map_entries = 0;
	rc_reader	r;

	require_well_formed(p, depth <= RC_PROTOBUF_MAX_DEPTH);
	rc_reader_init(&r, parent);
	for (int64_t index = 0; next_descriptor(p, &r, number, &type.descriptor); index++)
	{
		type.name_hash = hash_name_in_scope(like.name_hash, name_of(p, type.descriptor));
		type.path_hash = hash_index_in_path(like.path_hash, index);
		type.normalized_path_hash = hash_index_in_path(like.normalized_path_hash, index - map_entries);
		type.is_map_entry = !type.is_enum && is_map_entry(p, type.descriptor);
		map_entries += type.is_map_entry;
		rc_buf_put(&p->schema->types, &type, sizeof(type));
		if (type.is_enum)
			continue;
		list_types(p, type.descriptor, MESSAGE_NESTED, type, depth + 1);
		list_types(p, type.descriptor, MESSAGE_ENUM,
				   (rc_protobuf_type) {type.name_hash, .syntax = type.syntax, .is_enum = true}, depth);
	}
}

static int
compare_types_by_hash(const void *a, const void *b)
{
	uint64_t	x = ((const rc_protobuf_type *) a)->name_hash;
	uint64_t	y = ((const rc_protobuf_type *) b)->name_hash;

	return (x > y) - (x < y);
}

static void
list_types_of_files(schema_parser *p, rc_bytes descriptors)
{
	rc_buf	   *types = &p->schema->types;
	rc_bytes	file;
	rc_reader	r;

	rc_reader_init(&r, descriptors);
	for (int64_t index = 0; next_descriptor(p, &r, SET_FILE, &file); index++)
	{
		rc_protobuf_type like = {
			hash_name_in_scope(RC_FNV_BASIS, find_field(p, file, FILE_PACKAGE, RC_FIELD_BYTES).bytes),
			.syntax = find_field(p, file, FILE_SYNTAX, RC_FIELD_BYTES).bytes
		};

		like.file_hash = like.path_hash = like.normalized_path_hash = hash_index_in_path(RC_FNV_BASIS, index);
		list_types(p, file, FILE_MESSAGE, like, 1);
		like.is_enum = true;
		list_types(p, file, FILE_ENUM, like, 1);
	}
	if (types->failed)
		p->status = rc_no_memory(p->err);
	else if (types->len > 0)
		qsort(types->data, RC_COUNT(*types, rc_protobuf_type), sizeof(rc_protobuf_type), compare_types_by_hash);
}

/* Returns the type of a full name, which may begin with a dot, and has it read.  Returns NULL after a failure. */
static const rc_protobuf_type *
use_type(schema_parser *p, rc_bytes name, bool is_enum, const char *format_if_missing)
{
	const rc_buf *types = &p->schema->types;
	rc_protobuf_type key = {0};
	rc_protobuf_type *type = NULL;

	name = rc_bytes_after(name, rc_bytes_start_with(name, rc_bytes_cstr(".")));
	key.name_hash = hash_name_in_scope(RC_FNV_BASIS, name);
	if (p->status == RC_OK && types->len > 0)
		type = bsearch(&key, types->data, types->len / sizeof(key), sizeof(key), compare_types_by_hash);
	if (type == NULL || type->is_enum != is_enum)
		fail_with_name(p, format_if_missing, name);
	else if (!type->is_used)
	{
		type->is_used = true;
		type->is_proto3 = rc_bytes_is(type->syntax, "proto3");
		if (!type->is_proto3 && type->syntax.len > 0 && !rc_bytes_is(type->syntax, "proto2"))
			fail_with_name(p, "type \"%s\" is neither in proto2 nor in proto3", name);
		rc_buf_put(&p->used, &type, sizeof(type));
	}
	return type;
}

/* ---- fields and values ---- */

static rc_protobuf_member
read_field(schema_parser *p, const rc_protobuf_type *message, rc_bytes descriptor)
{
	uint64_t	number = find_field(p, descriptor, FIELD_NUMBER, RC_FIELD_VARINT).value;
	uint64_t	label = find_field(p, descriptor, FIELD_LABEL, RC_FIELD_VARINT).value;
	uint64_t	kind = find_field(p, descriptor, FIELD_TYPE, RC_FIELD_VARINT).value;
	rc_bytes	type_name = find_field(p, descriptor, FIELD_TYPE_NAME, RC_FIELD_BYTES).bytes;
	rc_field	oneof = find_field(p, descriptor, FIELD_ONEOF, RC_FIELD_VARINT);
	bool		is_message = kind == RC_TYPE_MESSAGE || kind == RC_TYPE_GROUP;
	bool		has_valid_number = number >= 1 && number <= INT32_MAX;
	bool		has_valid_kind = kind >= RC_TYPE_DOUBLE && kind < RC_TYPE_TIMESTAMP;
	bool		has_valid_oneof = oneof.number == 0 || oneof.value < message->oneofs;
	rc_protobuf_member field = {
		name_of(p, descriptor), (int32_t) number, oneof.number != 0 ? (int32_t) oneof.value : -1,
		(rc_protobuf_kind) kind, label == LABEL_REPEATED, label == LABEL_REQUIRED,
		!message->is_proto3 || is_message || oneof.number != 0, NULL
	};

	if (!has_valid_number || !has_valid_kind || !has_valid_oneof)
		fail_with_name(p, "field \"%s\" has an invalid number, type or oneof", field.name);
	if (kind == RC_TYPE_MESSAGE && rc_bytes_is(type_name, ".google.protobuf.Timestamp"))
		field.kind = RC_TYPE_TIMESTAMP;
	else if (is_message || kind == RC_TYPE_ENUM)
		field.type = use_type(p, type_name, !is_message,
							  "type \"%s\" is not defined; protoc adds imported files with --include_imports");
	return field;
}

static rc_protobuf_member
read_enum_value(schema_parser *p, rc_bytes descriptor)
{
	return (rc_protobuf_member) {
		name_of(p, descriptor), .number = (int32_t) find_field(p, descriptor, VALUE_NUMBER, RC_FIELD_VARINT).value
	};
}

/* Of an enum's values with one number the first counts, so the order of the descriptors is kept. */
static int
compare_members_by_number(const void *a, const void *b)
{
	const rc_protobuf_member *x = a;
	const rc_protobuf_member *y = b;

	if (x->number != y->number)
		return x->number < y->number ? -1 : 1;
	return ((uintptr_t) x->name.data > (uintptr_t) y->name.data) -
		((uintptr_t) x->name.data < (uintptr_t) y->name.data);
}

static bool
may_be_map_key(const rc_protobuf_member *field)
{
	return field->type == NULL && field->kind > RC_TYPE_FLOAT && field->kind != RC_TYPE_BYTES &&
		field->kind != RC_TYPE_TIMESTAMP;
}

static bool
is_key_and_value(const rc_protobuf_member *fields, size_t count)
{
	return count == 2 && !fields[0].is_repeated && !fields[1].is_repeated && may_be_map_key(&fields[0]);
}

static void
read_members(schema_parser *p, rc_protobuf_type *type)
{
	rc_buf	   *members = &p->schema->members;
	rc_bytes	descriptor;
	rc_reader	r;

	type->first = RC_COUNT(*members, rc_protobuf_member);
	if (!type->is_enum)
	{
		for (rc_reader_init(&r, type->descriptor); next_descriptor(p, &r, MESSAGE_ONEOF, &descriptor);)
			type->oneofs++;
	}
	rc_reader_init(&r, type->descriptor);
	for (; next_descriptor(p, &r, type->is_enum ? ENUM_VALUE : MESSAGE_FIELD, &descriptor); type->count++)
	{
		rc_protobuf_member member = type->is_enum ? read_enum_value(p, descriptor) : read_field(p, type, descriptor);

		rc_buf_put(members, &member, sizeof(member));
	}
	if (members->failed || p->used.failed)
		p->status = rc_no_memory(p->err);
	if (p->status == RC_OK && type->count > 0)
		qsort(RC_ITEMS(*members, rc_protobuf_member) + type->first, type->count, sizeof(rc_protobuf_member),
			  compare_members_by_number);
	if (p->status == RC_OK && type->is_map_entry &&
		(type->count == 0 || !is_key_and_value(RC_ITEMS(*members, rc_protobuf_member) + type->first, type->count)))
		fail_with_name(p, "type \"%s\" is no valid entry of a map", name_of(p, type->descriptor));
}

rc_status
rc_protobuf_schema_parse(const rc_host *host, rc_bytes descriptors, rc_bytes message_name, rc_protobuf_schema **schema,
						 rc_error *err)
{
	schema_parser p = {host->alloc(host->ctx, sizeof(*p.schema)), .err = err};

	*schema = NULL;
	if (p.schema == NULL)
		return rc_no_memory(err);
	rc_buf_init(&p.schema->types, host);
	rc_buf_init(&p.schema->members, host);
	rc_buf_init(&p.used, host);
	list_types_of_files(&p, descriptors);
	if (message_name.data == NULL)
		p.schema->root = NULL;
	else
		p.schema->root = use_type(&p, message_name, false,
								  "it has no message \"%s\", whose name must begin with its package");
	if (p.used.failed)
		p.status = rc_no_memory(err);
	for (size_t i = 0; p.status == RC_OK && i < RC_COUNT(p.used, rc_protobuf_type *); i++)
		read_members(&p, RC_ITEMS(p.used, rc_protobuf_type *)[i]);
	rc_buf_free(&p.used);
	if (p.status == RC_OK)
		*schema = p.schema;
	else
		rc_protobuf_schema_free(p.schema);
	return p.status;
}

void
rc_protobuf_schema_free(rc_protobuf_schema *schema)
{
	const rc_host *host = schema->types.host;

	rc_buf_free(&schema->types);
	rc_buf_free(&schema->members);
	host->free(host->ctx, schema);
}

/* ---- Confluent's message indexes ---- */

/*
 * A writer that normalizes schemas does not count the types of map entries.  The cell does not say so, and therefore
 * that numbering is accepted only where the ordinary one leads to no message.
 */
static rc_status
check_path_leads_to_root(const rc_protobuf_schema *schema, uint64_t path, rc_error *err)
{
	if (path == schema->root->path_hash)
		return RC_OK;
	for (size_t i = 0; i < RC_COUNT(schema->types, rc_protobuf_type); i++)
	{
		const rc_protobuf_type *type = RC_ITEMS(schema->types, rc_protobuf_type) + i;

		if (type->path_hash == path && !type->is_enum && !type->is_map_entry)
			return rc_error_set_with_name(err, RC_FILE_DAMAGED, "its message indexes name the type \"%s\"",
										  name_of(&(schema_parser) {0}, type->descriptor));
	}
	if (path != schema->root->normalized_path_hash)
		return rc_error_set(err, RC_FILE_DAMAGED, "its message indexes name a type that the schema lacks");
	return RC_OK;
}

/* The count and the indexes are zigzag varints.  A count of 0 stands for the file's first message. */
rc_status
rc_protobuf_skip_indexes(const rc_protobuf_schema *schema, rc_bytes *bytes, rc_error *err)
{
	uint64_t	path = schema->root->file_hash;
	int64_t		count;
	rc_reader	r;

	rc_reader_init(&r, *bytes);
	count = rc_unzigzag(rc_reader_varint(&r));
	if (count == 0)
		path = hash_index_in_path(path, 0);
	for (int64_t i = 0; i < count && !r.failed; i++)
		path = hash_index_in_path(path, rc_unzigzag(rc_reader_varint(&r)));
	if (count < 0 || r.failed)
		return rc_error_set(err, RC_FILE_DAMAGED, "its message indexes are malformed or cut short");
	*bytes = rc_reader_bytes(&r, rc_reader_left(&r));
	return check_path_leads_to_root(schema, path, err);
}
