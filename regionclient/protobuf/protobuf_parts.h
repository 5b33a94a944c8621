/*
 * protobuf_parts.h
 *		The parsed form of descriptors, which the decoder of messages uses.
 */
#ifndef RC_PROTOBUF_PARTS_H
#define RC_PROTOBUF_PARTS_H

#include "regionclient/wire/field.h"
#include "regionclient/protobuf.h"

/* FieldDescriptorProto.Type of descriptor.proto, and one more for google.protobuf.Timestamp. */
typedef enum rc_protobuf_kind
{
	RC_TYPE_DOUBLE = 1,
	RC_TYPE_FLOAT,
	RC_TYPE_INT64,
	RC_TYPE_UINT64,
	RC_TYPE_INT32,
	RC_TYPE_FIXED64,
	RC_TYPE_FIXED32,
	RC_TYPE_BOOL,
	RC_TYPE_STRING,
	RC_TYPE_GROUP,
	RC_TYPE_MESSAGE,
	RC_TYPE_BYTES,
	RC_TYPE_UINT32,
	RC_TYPE_ENUM,
	RC_TYPE_SFIXED32,
	RC_TYPE_SFIXED64,
	RC_TYPE_SINT32,
	RC_TYPE_SINT64,
	RC_TYPE_TIMESTAMP
} rc_protobuf_kind;

/* A message or an enum. */
typedef struct rc_protobuf_type
{
	uint64_t	name_hash;		/* Hash of the full name, by which types are sorted and found. */
	rc_bytes	descriptor;		/* A DescriptorProto or an EnumDescriptorProto. */
	rc_bytes	syntax;			/* The syntax of the type's file; empty for proto2. */
	uint64_t	file_hash;		/* Hash of the position of the type's file in the set. */
	uint64_t	path_hash;		/* Hash of that, and of the indexes that lead to a message in its file. */
	uint64_t	normalized_path_hash;	/* The same if the types of map entries are not counted. */
	bool		is_enum;
	bool		is_map_entry;
	bool		is_used;		/* Whether the schema's message leads to the type.  Only then is the rest set. */
	bool		is_proto3;
	size_t		oneofs;
	size_t		first;			/* Index of the first field, or of the enum's first value, in the schema's members. */
	size_t		count;
} rc_protobuf_type;

/* A field of a message, or a value of an enum, which has only a name and a number. */
typedef struct rc_protobuf_member
{
	rc_bytes	name;
	int32_t		number;
	int32_t		oneof;			/* Index of the field's oneof, or -1. */
	rc_protobuf_kind kind;
	bool		is_repeated;
	bool		is_required;
	bool		has_presence;	/* Whether an absent field differs from one with the default value. */
	const rc_protobuf_type *type;	/* The type of a message, group or enum; otherwise NULL. */
} rc_protobuf_member;

struct rc_protobuf_schema
{
	rc_buf		types;			/* Array of rc_protobuf_type. */
	rc_buf		members;		/* Array of rc_protobuf_member; those of one type are sorted by number. */
	const rc_protobuf_type *root;
};

#endif							/* RC_PROTOBUF_PARTS_H */
