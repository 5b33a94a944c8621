/*
 * keypart_prefix.c
 *		Parts of row keys that have their length in front.
 *
 * The length counts the bytes that follow it.  Only its shortest form is accepted, so that each value has one
 * encoding.  A negative length, which some programs write for a null, makes a bad key.
 *
 * Keys sort by the length first, so only equality is pushed down (HtableCodec.equality_only).
 */
#include "table.h"

/* Maximum bytes of a length prefix in any form, for lengths below 2^31. */
#define MAX_LENGTH_PREFIX_BYTES	5

/* A varint of Protocol Buffers has 7 bits in each byte, the lowest first.  The high bit says that more follow. */
#define VARINT_BITS_PER_BYTE	7
#define VARINT_CONTINUATION_BIT	0x80

/* Hadoop's WritableUtils.writeVInt writes a number from 128 on as the byte 0x90 - n, and then n big-endian bytes. */
#define VINT_MIN_MULTIBYTE_VALUE	0x80
#define VINT_LENGTH_BYTE_BASE	0x90

static int
fixed_prefix_width(HtableLengthPrefix form)
{
	if (form == HTABLE_PREFIX_1)
		return 1;
	if (form == HTABLE_PREFIX_2)
		return 2;
	return 4;
}

static int
put_big_endian(uint64 number, int width, uint8_t *out)
{
	for (int i = width - 1; i >= 0; i--, number >>= BITS_PER_BYTE)
		out[i] = (uint8_t) number;
	return width;
}

static int
put_varint(uint64 number, uint8_t *out)
{
	int			n = 0;

	for (; number >= VARINT_CONTINUATION_BIT; number >>= VARINT_BITS_PER_BYTE)
		out[n++] = (uint8_t) (number | VARINT_CONTINUATION_BIT);
	out[n++] = (uint8_t) number;
	return n;
}

/*
 * Writes a length prefix in the given form.  Returns the number of bytes written, or 0 if the form cannot hold the
 * length.
 */
static int
encode_length_prefix(HtableLengthPrefix form, uint64 len, uint8_t *out)
{
	int			width = 1;

	if (len > PG_INT32_MAX)
		return 0;
	while (len >> (BITS_PER_BYTE * width) != 0)
		width++;
	switch (form)
	{
		case HTABLE_PREFIX_VARINT:
			return put_varint(len, out);
		case HTABLE_PREFIX_ZIGZAG:
			return put_varint(len << 1, out);
		case HTABLE_PREFIX_VINT:
			if (len < VINT_MIN_MULTIBYTE_VALUE)
				return put_big_endian(len, 1, out);
			out[0] = (uint8_t) (VINT_LENGTH_BYTE_BASE - width);
			return 1 + put_big_endian(len, width, out + 1);
		default:
			if (width > fixed_prefix_width(form))
				return 0;
			return put_big_endian(len, fixed_prefix_width(form), out);
	}
}

/*
 * Decodes a length from MAX_LENGTH_PREFIX_BYTES bytes.  The caller detects malformed input by encoding
 * the result again.
 */
static uint64
decode_length_prefix(HtableLengthPrefix form, const uint8_t *in)
{
	uint64		number = 0;

	switch (form)
	{
		case HTABLE_PREFIX_VARINT:
		case HTABLE_PREFIX_ZIGZAG:
			for (int i = 0; i < MAX_LENGTH_PREFIX_BYTES && (i == 0 || in[i - 1] >= VARINT_CONTINUATION_BIT); i++)
				number |= (uint64) (in[i] & ~VARINT_CONTINUATION_BIT) << (VARINT_BITS_PER_BYTE * i);
			return form == HTABLE_PREFIX_ZIGZAG ? number >> 1 : number;
		case HTABLE_PREFIX_VINT:
			if (in[0] < VINT_MIN_MULTIBYTE_VALUE)
				return in[0];
			return htable_get_big_endian(in + 1, Min(VINT_LENGTH_BYTE_BASE - in[0], MAX_LENGTH_PREFIX_BYTES - 1));
		default:
			return htable_get_big_endian(in, fixed_prefix_width(form));
	}
}

bool
htable_prefix_take(const HtableKeyPart *part, rc_bytes *rest, size_t *len, HtableBadValue *bad)
{
	uint8_t		head[MAX_LENGTH_PREFIX_BYTES] = {0};
	uint8_t		reencoded[MAX_LENGTH_PREFIX_BYTES];
	uint64		length;
	size_t		size;

	memcpy(head, rest->data, Min(rest->len, MAX_LENGTH_PREFIX_BYTES));
	length = decode_length_prefix(part->length_prefix, head);
	size = encode_length_prefix(part->length_prefix, length, reencoded);
	if (unlikely(size == 0 || size > rest->len || memcmp(reencoded, head, size) != 0))
		return htable_bad_value(bad, ERRCODE_INVALID_BINARY_REPRESENTATION,
								"the row key has no valid length where a part begins");
	rest->data += size;
	rest->len -= size;
	*len = length;
	if (unlikely(rest->len < length))
		return htable_bad_value(bad, ERRCODE_INVALID_BINARY_REPRESENTATION,
								"the row key ends after %zu of the %zu bytes of a part", rest->len, *len);
	return true;
}

bool
htable_prefix_insert(const HtableKeyPart *part, StringInfo out, int begin)
{
	uint8_t		prefix[MAX_LENGTH_PREFIX_BYTES];
	int			len = out->len - begin;
	int			size = encode_length_prefix(part->length_prefix, len, prefix);

	appendBinaryStringInfo(out, (char *) prefix, size);
	memmove(out->data + begin + size, out->data + begin, len);
	memcpy(out->data + begin, prefix, size);
	return size > 0;
}
