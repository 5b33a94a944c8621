/*
 * protobuf_decode.c
 *		Decodes a message of Protocol Buffers into tokens.
 *
 * A field may occur several times and in any order: the last scalar counts, messages are merged, and a member of a
 * oneof removes the others.  So the occurrences in a message are first collected and sorted by field.  As in Google's
 * libraries, a field with another wire type, or with a number that an enum of proto2 lacks, counts as unknown.
 *
 * Upstream: "Encoding", "Field Presence" and "Enum Behavior" in the manual of Protocol Buffers.
 */
#include "protobuf_parts.h"

#include <stdlib.h>

/* The wire types of groups, which field.h does not read. */
#define WIRE_BEGIN_GROUP	3
#define WIRE_END_GROUP		4

/*
 * Skipped and absent fields give no token, but take time.  Each is a step, while a token or a kept occurrence, which
 * takes memory too, counts as several.
 */
#define STEPS_PER_TOKEN		16
#define MAX_STEPS			((int64_t) STEPS_PER_TOKEN * RC_PROTOBUF_MAX_TOKENS)

/* The contents of one occurrence of a field.  For numbers these are one or, if packed, any number of values. */
typedef struct occurrence
{
	const rc_protobuf_member *field;
	rc_bytes	bytes;			/* They point into the message, so their address also gives the order. */
} occurrence;

/* Consecutive occurrences in the decoder's stack, which may move. */
typedef struct occurrence_range
{
	size_t		first;
	size_t		count;
} occurrence_range;

/* The first failure sets `status` and `err`, and ends all loops. */
typedef struct message_decoder
{
	const rc_protobuf_member *members;
	rc_buf		stack;			/* Array of the occurrences in the messages that are being decoded. */
	rc_buf		tokens;
	int64_t		steps_left;
	int			depth;
	bool		has_known_field;
	rc_bytes	mistyped;		/* As in rc_protobuf_decoded. */
	rc_status	status;
	rc_error   *err;
} message_decoder;

static void
fail(message_decoder *d, rc_status status, const char *format, rc_bytes name)
{
	if (d->status == RC_OK)
		d->status = rc_error_set_with_name(d->err, status, format, name);
}

/* Counts steps of work, and returns whether decoding may go on. */
static inline bool
take_steps(message_decoder *d, size_t steps)
{
	if ((d->steps_left -= (int64_t) steps) < 0 || d->depth > RC_PROTOBUF_MAX_DEPTH)
		fail(d, RC_TOO_LARGE, "it has too many %s", rc_bytes_cstr(d->steps_left < 0 ? "fields" : "levels of nesting"));
	if (d->status == RC_OK && (d->stack.failed || d->tokens.failed))
		d->status = rc_no_memory(d->err);
	return d->status == RC_OK;
}

static inline occurrence *
occurrence_at(const message_decoder *d, size_t index)
{
	return RC_ITEMS(d->stack, occurrence) + index;
}

static inline void
emit(message_decoder *d, rc_protobuf_token token)
{
	if (take_steps(d, STEPS_PER_TOKEN))
		rc_buf_put(&d->tokens, &token, sizeof(token));
}

/* Returns the first field or enum value with this number, or NULL. */
static const rc_protobuf_member *
find_member(const message_decoder *d, const rc_protobuf_type *type, int32_t number)
{
	size_t		low = type->first;

	for (size_t high = low + type->count; low < high;)
	{
		size_t		middle = (low + high) / 2;

		if (d->members[middle].number < number)
			low = middle + 1;
		else
			high = middle;
	}
	if (low < type->first + type->count && d->members[low].number == number)
		return &d->members[low];
	return NULL;
}

/* ---- the wire format ---- */

static uint32_t
wire_type_of(rc_protobuf_kind kind)
{
	static const uint8_t wire_types[RC_TYPE_TIMESTAMP + 1] = {
		[RC_TYPE_DOUBLE] = RC_FIELD_FIXED64, [RC_TYPE_FIXED64] = RC_FIELD_FIXED64,
		[RC_TYPE_SFIXED64] = RC_FIELD_FIXED64,
		[RC_TYPE_FLOAT] = RC_FIELD_FIXED32, [RC_TYPE_FIXED32] = RC_FIELD_FIXED32, [RC_TYPE_SFIXED32] = RC_FIELD_FIXED32,
		[RC_TYPE_STRING] = RC_FIELD_BYTES, [RC_TYPE_BYTES] = RC_FIELD_BYTES, [RC_TYPE_MESSAGE] = RC_FIELD_BYTES,
		[RC_TYPE_TIMESTAMP] = RC_FIELD_BYTES, [RC_TYPE_GROUP] = WIRE_BEGIN_GROUP
	};

	return wire_types[kind];
}

static inline bool
is_number(uint32_t wire_type)
{
	return wire_type == RC_FIELD_VARINT || wire_type == RC_FIELD_FIXED64 || wire_type == RC_FIELD_FIXED32;
}

/* Repeated numbers may be packed into bytes. */
static inline bool
accepts_wire_type(const rc_protobuf_member *field, uint32_t wire_type)
{
	uint32_t	expected = wire_type_of(field->kind);

	return wire_type == expected || (is_number(expected) && field->is_repeated && wire_type == RC_FIELD_BYTES);
}

static inline uint64_t
read_number(rc_reader *r, uint32_t wire_type)
{
	if (wire_type == RC_FIELD_VARINT)
		return rc_field_varint(r);
	if (wire_type == RC_FIELD_FIXED64)
		return __builtin_bswap64(rc_reader_u64(r));
	return __builtin_bswap32(rc_reader_u32(r));
}

static void
require_well_formed(message_decoder *d, bool is_well_formed)
{
	if (!is_well_formed)
		fail(d, RC_FILE_DAMAGED, "it is %s", rc_bytes_cstr("malformed or cut short"));
}

/*
 * Reads the next field of a message, or of the group with the number `group`.  field->bytes are its contents, also of a
 * number.  Returns false at the end or after a failure.
 */
static bool
next_wire_field(message_decoder *d, rc_reader *r, uint32_t group, rc_field *field)
{
	uint64_t	tag;
	const uint8_t *begin;
	rc_field	inner;

	if (!take_steps(d, 1) || (r->at == r->end && group == 0))
		return false;
	tag = rc_field_varint(r);
	begin = r->at;
	*field = (rc_field) {.number = (uint32_t) (tag >> 3), .type = (uint32_t) (tag & 7)};
	require_well_formed(d, field->number != 0 && tag <= UINT32_MAX);
	if (is_number(field->type))
	{
		field->value = read_number(r, field->type);
		field->bytes = rc_bytes_of(begin, (size_t) (r->at - begin));
	}
	else if (field->type == RC_FIELD_BYTES)
		field->bytes = rc_reader_delimited(r);
	else if (field->type == WIRE_BEGIN_GROUP)
	{
		d->depth++;
		for (field->bytes = rc_bytes_of(begin, 0); next_wire_field(d, r, field->number, &inner);)
			field->bytes.len = (size_t) (r->at - begin);
		d->depth--;
	}
	else
		require_well_formed(d, field->type == WIRE_END_GROUP && field->number == group);
	require_well_formed(d, !r->failed);
	return d->status == RC_OK && field->type != WIRE_END_GROUP;
}

/* ---- values ---- */

static bool
is_unknown_enum_value(const message_decoder *d, const rc_protobuf_member *field, uint64_t bits)
{
	return field->kind == RC_TYPE_ENUM && !field->type->is_proto3 &&
		find_member(d, field->type, (int32_t) bits) == NULL;
}

static void
emit_number(message_decoder *d, const rc_protobuf_member *field, uint64_t bits, bool is_key)
{
	rc_protobuf_token token = {RC_PROTOBUF_INTEGER, is_key, .integer = (int64_t) bits};
	const rc_protobuf_member *value;
	uint32_t	low = (uint32_t) bits;
	float		single;

	switch (field->kind)
	{
		case RC_TYPE_FLOAT:
			memcpy(&single, &low, sizeof(single));
			token = (rc_protobuf_token) {RC_PROTOBUF_FLOAT, .real = single};
			break;
		case RC_TYPE_DOUBLE:
			token.kind = RC_PROTOBUF_DOUBLE;	/* `real` shares its bits with `integer` */
			break;
		case RC_TYPE_BOOL:
			token.kind = RC_PROTOBUF_BOOLEAN;
			break;
		case RC_TYPE_UINT64:
		case RC_TYPE_FIXED64:
			token.kind = RC_PROTOBUF_UNSIGNED;
			break;
		case RC_TYPE_UINT32:
			token.integer = low;
			break;
		case RC_TYPE_SINT32:
		case RC_TYPE_SINT64:
			token.integer = rc_unzigzag(field->kind == RC_TYPE_SINT32 ? low : bits);
			break;
		case RC_TYPE_INT32:
		case RC_TYPE_SFIXED32:
		case RC_TYPE_ENUM:
			token.integer = (int32_t) low;
			if (field->kind == RC_TYPE_ENUM && (value = find_member(d, field->type, (int32_t) low)) != NULL)
				token = (rc_protobuf_token) {RC_PROTOBUF_STRING, .bytes = value->name};
			break;
		default:
			break;
	}
	emit(d, token);
}

/* google.protobuf.Timestamp has the seconds in field 1, and the nanoseconds in field 2. */
static void
emit_timestamp(message_decoder *d, rc_bytes name, occurrence_range parts)
{
	rc_protobuf_token token = {.kind = RC_PROTOBUF_TIMESTAMP};
	rc_field	field;
	rc_reader	r;

	for (size_t i = 0; i < parts.count; i++)
	{
		for (rc_reader_init(&r, occurrence_at(d, parts.first + i)->bytes); next_wire_field(d, &r, 0, &field);)
		{
			if (field.type == RC_FIELD_VARINT && field.number == 1)
				token.integer = (int64_t) field.value;
			else if (field.type == RC_FIELD_VARINT && field.number == 2)
				token.nanos = (int32_t) field.value;
			else if (field.number <= 2)
				d->mistyped = name;
		}
	}
	emit(d, token);
}

static void emit_message(message_decoder *d, const rc_protobuf_type *type, occurrence_range parts, bool is_map_entry);

/* Emits the one value that these occurrences give a field; without any, that is the default. */
static void
emit_value(message_decoder *d, const rc_protobuf_member *field, occurrence_range parts, bool is_key)
{
	rc_bytes	last = parts.count > 0 ? occurrence_at(d, parts.first + parts.count - 1)->bytes : rc_bytes_of("", 0);
	rc_reader	r;

	RC_ASSERT(field->type != NULL || (field->kind != RC_TYPE_MESSAGE && field->kind != RC_TYPE_GROUP));
	rc_reader_init(&r, last);
	if (field->kind == RC_TYPE_MESSAGE || field->kind == RC_TYPE_GROUP)
		emit_message(d, field->type, parts, field->is_repeated && field->type->is_map_entry);
	else if (field->kind == RC_TYPE_TIMESTAMP)
		emit_timestamp(d, field->name, parts);
	else if (is_number(wire_type_of(field->kind)))
		emit_number(d, field, parts.count > 0 ? read_number(&r, wire_type_of(field->kind)) : 0, is_key);
	else if (field->kind == RC_TYPE_STRING)
		emit(d, (rc_protobuf_token) {RC_PROTOBUF_STRING, is_key, .bytes = last});
	else
		emit(d, (rc_protobuf_token) {RC_PROTOBUF_BYTES, is_key, .bytes = last});
}

static void
emit_repeated_field(message_decoder *d, const rc_protobuf_member *field, occurrence_range parts)
{
	bool		is_map = field->type != NULL && field->type->is_map_entry;
	uint32_t	wire_type = wire_type_of(field->kind);
	rc_reader	r;

	emit(d, (rc_protobuf_token) {.kind = is_map ? RC_PROTOBUF_BEGIN_OBJECT : RC_PROTOBUF_BEGIN_ARRAY});
	for (size_t i = parts.first; i < parts.first + parts.count && d->status == RC_OK; i++)
	{
		rc_reader_init(&r, occurrence_at(d, i)->bytes);
		if (!is_number(wire_type))
			emit_value(d, field, (occurrence_range) {i, 1}, false);
		while (is_number(wire_type) && r.at < r.end && take_steps(d, 1))
		{
			uint64_t	bits = read_number(&r, wire_type);

			require_well_formed(d, !r.failed);
			if (!is_unknown_enum_value(d, field, bits))
				emit_number(d, field, bits, false);
		}
	}
	emit(d, (rc_protobuf_token) {.kind = is_map ? RC_PROTOBUF_END_OBJECT : RC_PROTOBUF_END_ARRAY});
}

/* ---- messages ---- */

static int
compare_occurrences(const void *a, const void *b)
{
	const occurrence *x = a;
	const occurrence *y = b;

	if (x->field != y->field)
		return x->field < y->field ? -1 : 1;
	return (x->bytes.data > y->bytes.data) - (x->bytes.data < y->bytes.data);
}

/*
 * Pushes, for each oneof, the occurrence with which its last member began; and then all occurrences of known fields,
 * sorted.  Returns whether a value was skipped because its enum lacks it.
 */
static bool
collect_occurrences(message_decoder *d, const rc_protobuf_type *type, occurrence_range parts)
{
	size_t		base = RC_COUNT(d->stack, occurrence);
	const rc_protobuf_member *previous = NULL;
	bool		is_sorted = true;
	bool		skipped_enum = false;
	rc_field	wire;
	rc_reader	r;

	for (size_t i = 0; i < type->oneofs && take_steps(d, 1); i++)
		rc_buf_put(&d->stack, &(occurrence) {0}, sizeof(occurrence));
	for (size_t i = 0; i < parts.count && take_steps(d, 1); i++)
	{
		for (rc_reader_init(&r, occurrence_at(d, parts.first + i)->bytes); next_wire_field(d, &r, 0, &wire);)
		{
			occurrence	found = {find_member(d, type, (int32_t) wire.number), wire.bytes};

			if (found.field == NULL)
				continue;
			d->has_known_field = true;
			if (!accepts_wire_type(found.field, wire.type))
			{
				d->mistyped = found.field->name;
				continue;
			}
			if (wire.type == RC_FIELD_VARINT && is_unknown_enum_value(d, found.field, wire.value))
			{
				skipped_enum = true;
				continue;
			}
			if (found.field->oneof >= 0 && occurrence_at(d, base + (size_t) found.field->oneof)->field != found.field)
				*occurrence_at(d, base + (size_t) found.field->oneof) = found;
			is_sorted &= previous == NULL || previous <= found.field;
			previous = found.field;
			rc_buf_put(&d->stack, &found, sizeof(found));
			take_steps(d, STEPS_PER_TOKEN / 2);
		}
	}
	if (!is_sorted && take_steps(d, 0))
		qsort(occurrence_at(d, base + type->oneofs), RC_COUNT(d->stack, occurrence) - base - type->oneofs,
			  sizeof(occurrence), compare_occurrences);
	return skipped_enum;
}

/* Emits the message that results from merging `parts`: as an object, or as a map's key and value. */
static void
emit_message(message_decoder *d, const rc_protobuf_type *type, occurrence_range parts, bool is_map_entry)
{
	size_t		base = RC_COUNT(d->stack, occurrence);
	size_t		next = base + type->oneofs;
	bool		is_skipped;
	size_t		end;

	d->depth++;
	is_skipped = collect_occurrences(d, type, parts) && is_map_entry;
	end = RC_COUNT(d->stack, occurrence);
	if (!is_map_entry)
		emit(d, (rc_protobuf_token) {.kind = RC_PROTOBUF_BEGIN_OBJECT});
	for (size_t i = 0; i < type->count && !is_skipped && take_steps(d, 1); i++)
	{
		const rc_protobuf_member *field = &d->members[type->first + i];
		occurrence	chosen = {.field = field};
		occurrence_range own = {next, 0};

		if (field->oneof >= 0)
			chosen = *occurrence_at(d, base + (size_t) field->oneof);
		/* Of a oneof, only the occurrences since its last member began count. */
		for (; next < end && occurrence_at(d, next)->field == field; next++)
			own.count += chosen.field == field &&
				(field->oneof < 0 || occurrence_at(d, next)->bytes.data >= chosen.bytes.data);
		own.first = next - own.count;
		if (own.count == 0 && field->is_required)
			fail(d, RC_FILE_DAMAGED, "it lacks the required field \"%s\"", field->name);
		if (own.count == 0 && field->has_presence && !field->is_repeated && !is_map_entry)
			continue;
		if (!is_map_entry)
			emit(d, (rc_protobuf_token) {RC_PROTOBUF_STRING, true, .bytes = field->name});
		if (field->is_repeated)
			emit_repeated_field(d, field, own);
		else
			emit_value(d, field, own, is_map_entry && i == 0);
	}
	if (!is_map_entry)
		emit(d, (rc_protobuf_token) {.kind = RC_PROTOBUF_END_OBJECT});
	d->stack.len = base * sizeof(occurrence);
	d->depth--;
}

static bool
seems_to_have_length_prefix(const message_decoder *d, const rc_protobuf_type *type, rc_bytes message)
{
	uint64_t	tag;
	rc_reader	r;

	rc_reader_init(&r, message);
	tag = rc_reader_varint(&r);
	return !r.failed && tag == rc_reader_left(&r) && find_member(d, type, (int32_t) (tag >> 3)) == NULL;
}

rc_status
rc_protobuf_decode(const rc_host *host, const rc_protobuf_schema *schema, rc_bytes message,
				   rc_protobuf_decoded *decoded, rc_error *err)
{
	message_decoder d = {RC_ITEMS(schema->members, rc_protobuf_member), .steps_left = MAX_STEPS, .err = err};

	rc_buf_init(&d.stack, host);
	rc_buf_init(&d.tokens, host);
	rc_buf_put(&d.stack, &(occurrence) {NULL, message}, sizeof(occurrence));
	emit_message(&d, schema->root, (occurrence_range) {0, 1}, false);
	if (!take_steps(&d, 0))
		rc_buf_free(&d.tokens);
	rc_buf_free(&d.stack);
	decoded->tokens = RC_ITEMS(d.tokens, rc_protobuf_token);
	decoded->count = RC_COUNT(d.tokens, rc_protobuf_token);
	decoded->mistyped = d.mistyped;
	decoded->is_all_unknown = message.len > 0 && !d.has_known_field;
	decoded->seems_prefixed = seems_to_have_length_prefix(&d, schema->root, message);
	return d.status;
}
