/*
 * avro_decode.c
 *		Decodes values in Avro's binary encoding.
 *
 * The only redundancy in the encoding is the valid range of its numbers, so all ranges are checked, even in values
 * that are skipped.  Corruption is then detected whichever fields the caller uses.
 *
 * Upstream: the section "Binary Encoding" of the specification, and Conversions.BigDecimalConversion.
 */
#include "avro_parts.h"

#define AS_TEXT(x)			#x
#define NUMBER_TEXT(x)		AS_TEXT(x)

const char	rc_avro_beyond_block[] = "a record extends beyond the end of its block";

static const rc_avro_type null_type = {.kind = RC_AVRO_NULL};

static void __attribute__((cold))
set_cursor_error(rc_avro_cursor *cursor, rc_status status, const char *fault)
{
	if (cursor->status == RC_OK)
	{
		cursor->status = status;
		cursor->fault = fault;
	}
	cursor->at = cursor->end;
}

static inline int64_t
read_long(rc_avro_cursor *cursor)
{
	const uint8_t *at = cursor->at;
	uint64_t	bits = 0;

	for (int shift = 0; at < cursor->end; shift += 7)
	{
		uint8_t		byte = *at++;

		if (shift == RC_AVRO_VARINT_MAX_SHIFT && byte > 1)
		{
			set_cursor_error(cursor, RC_FILE_DAMAGED, "a number has more than 64 bits");
			return 0;
		}
		bits |= (uint64_t) (byte & 0x7F) << shift;
		if (byte < 0x80)
		{
			cursor->at = at;
			return rc_unzigzag(bits);
		}
	}
	set_cursor_error(cursor, RC_FILE_DAMAGED, rc_avro_beyond_block);
	return 0;
}

static inline rc_bytes
read_bytes(rc_avro_cursor *cursor, int64_t len)
{
	const uint8_t *from = cursor->at;

	if (len < 0 || len > cursor->end - from)
	{
		set_cursor_error(cursor, RC_FILE_DAMAGED, len < 0 ? "a length is negative" : rc_avro_beyond_block);
		len = 0;
	}
	cursor->at += len;
	return rc_bytes_of(from, (size_t) len);
}

/* Reads the index of a union branch or enum symbol.  Returns -1 if it is out of range. */
static inline int32_t
read_branch_or_symbol_index(rc_avro_cursor *cursor, int32_t count, const char *fault)
{
	int64_t		index = read_long(cursor);

	if (index >= 0 && index < count)
		return (int32_t) index;
	set_cursor_error(cursor, RC_FILE_DAMAGED, fault);
	return -1;
}

static inline uint32_t
load_little_endian(const uint8_t *p)
{
	return (uint32_t) p[3] << 24 | (uint32_t) p[2] << 16 | (uint32_t) p[1] << 8 | p[0];
}

static inline double
read_float_or_double(rc_avro_cursor *cursor, bool single)
{
	rc_bytes	bytes = read_bytes(cursor, single ? sizeof(float) : sizeof(double));
	uint32_t	low;
	uint64_t	bits;
	float		narrow;
	double		wide;

	if (bytes.len == 0)
		return 0;
	low = load_little_endian(bytes.data);
	if (single)
	{
		memcpy(&narrow, &low, sizeof(narrow));
		return narrow;
	}
	bits = (uint64_t) load_little_endian(bytes.data + sizeof(low)) << 32 | low;
	memcpy(&wide, &bits, sizeof(wide));
	return wide;
}

static inline void
count_zero_size_value(rc_avro_cursor *cursor)
{
	if (cursor->empty_left > 0)
		cursor->empty_left--;
	else
		set_cursor_error(cursor, RC_TOO_LARGE, "a record holds too many nested records and values of size zero");
}

static inline void
read_scalar(rc_avro_cursor *cursor, const rc_avro_type *type, rc_avro_value *value)
{
	int32_t		index;

	switch (type->kind)
	{
		case RC_AVRO_BOOLEAN:
			value->bytes = read_bytes(cursor, 1);
			value->integer = value->bytes.len > 0 ? value->bytes.data[0] : 0;
			if (value->integer > 1)
				set_cursor_error(cursor, RC_FILE_DAMAGED, "a boolean is neither 0 nor 1");
			break;
		case RC_AVRO_INT:
			value->integer = read_long(cursor);
			if (value->integer < INT32_MIN || value->integer > INT32_MAX)
				set_cursor_error(cursor, RC_FILE_DAMAGED, "an int has more than 32 bits");
			break;
		case RC_AVRO_LONG:
			value->integer = read_long(cursor);
			break;
		case RC_AVRO_FLOAT:
		case RC_AVRO_DOUBLE:
			value->real = read_float_or_double(cursor, type->kind == RC_AVRO_FLOAT);
			break;
		case RC_AVRO_BYTES:
		case RC_AVRO_STRING:
			value->bytes = read_bytes(cursor, read_long(cursor));
			break;
		case RC_AVRO_FIXED:
			value->bytes = read_bytes(cursor, type->size);
			if (type->size == 0)
				count_zero_size_value(cursor);
			break;
		case RC_AVRO_ENUM:
			index = read_branch_or_symbol_index(cursor, type->count, "an enum has no symbol of that number");
			if (index >= 0)
				value->bytes = type->names[index];
			break;
		default:
			break;
	}
}

void
rc_avro_begin_value(rc_avro_cursor *cursor, const rc_avro_type *type, rc_avro_value *value)
{
	value->declared = type;
	value->branch = 0;
	if (type->kind == RC_AVRO_UNION)
	{
		value->branch = read_branch_or_symbol_index(cursor, type->count, "a union has no branch of that number");
		type = value->branch >= 0 ? type->parts[value->branch] : &null_type;
	}
	else if (type->kind == RC_AVRO_NULL || type->kind == RC_AVRO_RECORD)
		count_zero_size_value(cursor);
	read_scalar(cursor, type, value);
	value->type = cursor->status == RC_OK ? type : &null_type;
}

bool
rc_avro_next_item(rc_avro_cursor *cursor, int64_t *left, rc_bytes *key)
{
	/* Items come in blocks.  A negative count is followed by the block's size in bytes, which is only for skipping. */
	if (*left == 0 && (*left = read_long(cursor)) < 0)
	{
		if (*left == INT64_MIN || read_long(cursor) < 0)
			set_cursor_error(cursor, RC_FILE_DAMAGED, "a length is negative");
		else
			*left = -*left;
	}
	if (*left <= 0)
		return false;
	(*left)--;
	if (key != NULL)
		*key = read_bytes(cursor, read_long(cursor));
	return cursor->status == RC_OK;
}

static void
skip_nested_values(rc_avro_cursor *cursor, const rc_avro_type *type, int depth)
{
	bool		is_record = type->kind == RC_AVRO_RECORD;
	int64_t		left = 0;
	int32_t		field = 0;
	rc_avro_value part;

	if (depth > RC_AVRO_MAX_DEPTH)
		set_cursor_error(cursor, RC_TOO_LARGE,
						 "a value is nested more than " NUMBER_TEXT(RC_AVRO_MAX_DEPTH) " levels deep");
	while (cursor->status == RC_OK)
	{
		const rc_avro_type *part_type;

		if (is_record)
		{
			if (field >= type->count)
				break;
			part_type = type->parts[field++];
		}
		else
		{
			if (!rc_avro_next_item(cursor, &left, type->kind == RC_AVRO_MAP ? &part.bytes : NULL))
				break;
			part_type = type->parts[0];
		}
		rc_avro_begin_value(cursor, part_type, &part);
		if (part.type->kind >= RC_AVRO_RECORD)
			skip_nested_values(cursor, part.type, depth + 1);
	}
}

void
rc_avro_read(rc_avro_cursor *cursor, const rc_avro_type *type, rc_avro_value *value)
{
	const uint8_t *from;

	rc_avro_begin_value(cursor, type, value);
	if (value->type->kind < RC_AVRO_RECORD)
		return;
	from = cursor->at;
	skip_nested_values(cursor, value->type, 1);
	value->bytes = rc_bytes_of(from, (size_t) (cursor->at - from));
	if (cursor->status != RC_OK)
		value->type = &null_type;
}

rc_status
rc_avro_decimal_to_text(const rc_host *host, const rc_avro_value *value, char **text)
{
	rc_bytes	unscaled = value->bytes;
	int64_t		scale = value->type->scale;
	rc_buf		both;
	rc_status	status;

	/* The bytes of a big-decimal hold the unscaled value as bytes, and then the scale as an int. */
	if (value->type->logical == RC_AVRO_BIG_DECIMAL)
	{
		rc_avro_cursor inner = rc_avro_cursor_of(value->bytes);

		unscaled = read_bytes(&inner, read_long(&inner));
		scale = read_long(&inner);
		if (inner.status != RC_OK || inner.at != inner.end || scale < INT32_MIN || scale > INT32_MAX)
			return RC_INVALID;
	}
	rc_buf_init(&both, host);
	rc_buf_put_u32(&both, (uint32_t) scale);
	rc_buf_put(&both, unscaled.data, unscaled.len);
	if (both.failed)
		status = RC_NO_MEMORY;
	else
		status = rc_binary_decimal_to_text(host, rc_buf_bytes(&both), text);
	rc_buf_free(&both);
	return status;
}
