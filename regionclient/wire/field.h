/*
 * field.h
 *		Reads and writes the fields of serialized protobuf messages.
 *
 * Responses are read with this instead of protobuf-c: nothing is copied or allocated, so neither a large response nor
 * one with false lengths costs memory.  A field with an unexpected wire type makes the message malformed, so check
 * rc_field_is before using its contents.
 */
#ifndef RC_FIELD_H
#define RC_FIELD_H

#include "regionclient/base/bytes.h"

/* Wire types of protobuf; groups (3, 4) are not in use and fail. */
#define RC_FIELD_VARINT		0
#define RC_FIELD_FIXED64	1
#define RC_FIELD_BYTES		2
#define RC_FIELD_FIXED32	5

typedef struct rc_field
{
	uint32_t	number;
	uint32_t	type;
	uint64_t	value;			/* value of an RC_FIELD_VARINT */
	rc_bytes	bytes;			/* contents of an RC_FIELD_BYTES; points into the message */
} rc_field;

static inline uint64_t
rc_field_varint(rc_reader *r)
{
	if (r->at < r->end && *r->at < 0x80)
		return *r->at++;
	return rc_reader_varint(r);
}

/* Reads the next field.  Returns false at the end of the message, or with r->failed set if it is malformed. */
static inline bool
rc_field_next(rc_reader *r, rc_field *f)
{
	uint64_t	tag;

	if (r->failed || r->at >= r->end)
		return false;
	tag = rc_field_varint(r);
	f->number = (uint32_t) (tag >> 3);
	f->type = (uint32_t) (tag & 7);
	f->value = 0;
	f->bytes = rc_bytes_of(NULL, 0);
	if (f->number == 0 || tag > UINT32_MAX)
		r->failed = true;
	else if (f->type == RC_FIELD_VARINT)
		f->value = rc_field_varint(r);
	else if (f->type == RC_FIELD_BYTES)
		f->bytes = rc_reader_delimited(r);
	else if (f->type == RC_FIELD_FIXED64)
		rc_reader_bytes(r, 8);
	else if (f->type == RC_FIELD_FIXED32)
		rc_reader_bytes(r, 4);
	else
		r->failed = true;
	return !r->failed;
}

/* Checks the field's wire type, and fails the reader on a mismatch. */
static inline bool
rc_field_is(rc_reader *r, const rc_field *f, uint32_t type)
{
	if (f->type != type)
		r->failed = true;
	return f->type == type;
}

/* Reads the next field with this number, which must be of type bytes.  Returns like rc_field_next. */
static inline bool
rc_field_next_bytes(rc_reader *r, uint32_t number, rc_bytes *bytes)
{
	rc_field	f;

	do
		if (!rc_field_next(r, &f))
			return false;
	while (f.number != number);
	*bytes = f.bytes;
	return rc_field_is(r, &f, RC_FIELD_BYTES);
}

/*
 * Finds the last field with this number; *found is all zero if there is none.  Returns false if the message is
 * malformed.
 */
static inline bool
rc_field_find(rc_bytes message, uint32_t number, uint32_t type, rc_field *found)
{
	rc_reader	r;
	rc_field	f;

	*found = (rc_field) {.value = 0};
	rc_reader_init(&r, message);
	while (rc_field_next(&r, &f))
		if (f.number == number && rc_field_is(&r, &f, type))
			*found = f;
	return !r.failed;
}

static inline bool
rc_field_find_bytes(rc_bytes message, uint32_t number, rc_bytes *bytes)
{
	rc_field	f;
	bool		good = rc_field_find(message, number, RC_FIELD_BYTES, &f);

	*bytes = f.bytes;
	return good;
}

static inline bool
rc_field_find_varint(rc_bytes message, uint32_t number, uint64_t *value)
{
	rc_field	f;
	bool		good = rc_field_find(message, number, RC_FIELD_VARINT, &f);

	*value = f.value;
	return good;
}

/* Appends a varint field.  Hand-written messages put their fields in the order of their numbers. */
static inline void
rc_field_put_varint(rc_buf *out, uint32_t number, uint64_t value)
{
	rc_buf_put_varint(out, number << 3 | RC_FIELD_VARINT);
	rc_buf_put_varint(out, value);
}

static inline void
rc_field_put_bytes(rc_buf *out, uint32_t number, rc_bytes bytes)
{
	rc_buf_put_varint(out, number << 3 | RC_FIELD_BYTES);
	rc_buf_put_delimited(out, bytes);
}

/*
 * Begins a length-delimited field whose length is not yet known.  Its contents are everything appended until
 * rc_field_end, which shifts them to insert the length.
 */
static inline size_t
rc_field_begin(rc_buf *out, uint32_t number)
{
	rc_buf_put_varint(out, number << 3 | RC_FIELD_BYTES);
	return out->len;
}

static inline void
rc_field_end(rc_buf *out, size_t begin)
{
	size_t		len = out->len - begin;

	RC_ASSERT(out->failed || begin <= out->len);
	/* append the length to reserve its space, then move it in front of the contents */
	rc_buf_put_varint(out, len);
	if (!out->failed)
	{
		uint8_t		length[10];
		size_t		n = out->len - begin - len;

		memcpy(length, out->data + begin + len, n);
		memmove(out->data + begin + n, out->data + begin, len);
		memcpy(out->data + begin, length, n);
	}
}

/* Appends a RegionSpecifier (HBase.proto) of the type REGION_NAME, which is 1. */
static inline void
rc_field_put_region(rc_buf *out, uint32_t number, rc_bytes name)
{
	size_t		begin = rc_field_begin(out, number);

	rc_field_put_varint(out, 1, 1);
	rc_field_put_bytes(out, 2, name);
	rc_field_end(out, begin);
}

/* Appends a message of two fields of bytes, such as BytesBytesPair, NameBytesPair or NameStringPair. */
static inline void
rc_field_put_pair(rc_buf *out, uint32_t number, rc_bytes name, rc_bytes value)
{
	size_t		begin = rc_field_begin(out, number);

	rc_field_put_bytes(out, 1, name);
	rc_field_put_bytes(out, 2, value);
	rc_field_end(out, begin);
}

#endif							/* RC_FIELD_H */
