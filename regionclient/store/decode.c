/*
 * decode.c
 *		Converts encoded data blocks to the unencoded format, so that one cell parser serves all.
 *
 * PREFIX, DIFF and FAST_DIFF store each cell as its difference from the previous cell.  The key is rebuilt from the
 * previous key, which is already in the output.
 * Upstream: PrefixKeyDeltaEncoder, DiffKeyDeltaEncoder, FastDiffDeltaEncoder, RowIndexCodecV1,
 * TagCompressionContext, LRUDictionary.
 */
#include "hfile_format.h"

#include "regionclient/wire/cells.h"
#include "regionclient/wire/field.h"

/*
 * A compressed tag is either TAG_NOT_IN_DICTIONARY, a length and the tag's bytes, or a two-byte index into
 * the dictionary.
 */
#define TAG_NOT_IN_DICTIONARY	0xFF
#define MAX_DICTIONARY_TAGS		127

/* The tag dictionary of one block.  When it is full, a new tag replaces the least recently used one. */
typedef struct lru_tag_dictionary
{
	rc_bytes	tags[MAX_DICTIONARY_TAGS];
	uint64_t	used[MAX_DICTIONARY_TAGS];
	uint64_t	uses;
	size_t		n;
} lru_tag_dictionary;

typedef struct block_decoder
{
	rc_reader	in;
	int			encoding;
	rc_bytes	family;			/* family name with its length byte; empty until it is read */

	/* The previous cell; updated field by field while the next cell is decoded. */
	size_t		key_at;			/* offset of its key in the output */
	uint64_t	key_len;		/* 0 before the first cell */
	rc_bytes	value;
	uint64_t	timestamp;
	uint8_t		type;
	lru_tag_dictionary tag_dictionary;
} block_decoder;

int64_t
rc_reader_vlong(rc_reader *r)
{
	int			first = (int8_t) rc_reader_u8(r);
	bool		negative = first < -120;
	uint64_t	value = 0;

	if (first >= -112)
		return first;
	for (int n = (negative ? -120 : -112) - first; n > 0; n--)
		value = value << 8 | rc_reader_u8(r);
	return (int64_t) (negative ? ~value : value);
}

bool
rc_row_of_cell_key(rc_bytes key, rc_bytes *row)
{
	rc_reader	r;

	rc_reader_init(&r, key);
	*row = rc_reader_bytes(&r, rc_reader_u16(&r));
	return !r.failed;
}

/* Copies input bytes into key[*at .. to), and advances *at. */
static inline void
copy_input_into_key(block_decoder *d, uint8_t *key, size_t *at, size_t to)
{
	if (*at >= to)
		return;
	if (to - *at > (size_t) (d->in.end - d->in.at))
		d->in.failed = true;
	else
	{
		memcpy(key + *at, d->in.at, to - *at);
		d->in.at += to - *at;
	}
	*at = to;
}

/* Completes the row, family and qualifier after the `at` shared bytes.  A block stores the family only once. */
static bool
decode_row_and_column_names(block_decoder *d, uint8_t *key, size_t at)
{
	size_t		end = d->key_len - KEY_TIME_AND_TYPE_BYTES;
	size_t		row_end;

	copy_input_into_key(d, key, &at, 2);
	if (d->in.failed || at > end || (row_end = 2 + (size_t) rc_load_u16(key)) > end)
		return false;
	if (at < row_end)
	{
		copy_input_into_key(d, key, &at, row_end);
		if (d->family.len == 0 && rc_reader_left(&d->in) > 0)
			d->family = rc_reader_bytes(&d->in, 1 + (size_t) *d->in.at);
		if (d->family.len == 0 || d->family.len > end - at)
			return false;
		memcpy(key + at, d->family.data, d->family.len);
		at += d->family.len;
	}
	copy_input_into_key(d, key, &at, end);
	return true;
}

static uint64_t
read_timestamp(block_decoder *d, uint8_t flags)
{
	rc_bytes	bytes = rc_reader_bytes(&d->in, d->encoding == DIFF ? 1 + (flags >> 4 & 7) : 8 - (flags & 7));
	uint64_t	time = 0;

	if (d->encoding == FAST_DIFF)
	{
		time = bytes.len < 8 ? d->timestamp >> 8 * bytes.len : 0;
		for (size_t i = 0; i < bytes.len; i++)
			time = time << 8 | bytes.data[i];
		return time;
	}
	for (size_t i = 0; i < bytes.len; i++)
		time |= (uint64_t) bytes.data[i] << 8 * i;
	if (flags & DIFF_FLAG_TIME_NEGATIVE)
		time = -time;
	if (flags & DIFF_FLAG_TIME_IS_DELTA)
		return d->timestamp - time;
	return time;
}

/* Decodes a cell's lengths, key and value into `out`.  Returns false if it is malformed or out->failed. */
static bool
decode_next_cell(block_decoder *d, rc_buf *out)
{
	uint8_t		flags = d->encoding == PREFIX ? 0 : rc_reader_u8(&d->in);
	uint8_t		same = d->encoding == FAST_DIFF ? flags >> FAST_DIFF_FLAG_SHIFT : flags;
	bool		same_value = d->encoding == FAST_DIFF && (flags & FAST_DIFF_FLAG_SAME_VALUE);
	uint64_t	key_len = same & DIFF_FLAG_SAME_KEY_LENGTH ? d->key_len : rc_field_varint(&d->in);
	uint64_t	value_len = same & DIFF_FLAG_SAME_VALUE_LENGTH ? d->value.len : rc_field_varint(&d->in);
	size_t		common = rc_field_varint(&d->in);
	size_t		left = (size_t) (d->in.end - d->in.at);
	uint8_t    *key;

	if (d->encoding == PREFIX)
		key_len += common;
	/* The shared prefix must lie within both keys, and the rest of the key must be available. */
	if (common > d->key_len || common > key_len)
		return false;
	if (key_len < KEY_FIXED || key_len > common + left + d->family.len + KEY_TIME_AND_TYPE_BYTES)
		return false;
	if (same_value ? value_len != d->value.len : value_len > left)
		return false;
	key = rc_buf_reserve(out, RC_CELL_HEADER_SIZE + key_len + value_len);
	if (key == NULL)
		return false;
	rc_store_u64(key, key_len << 32 | value_len);
	key += RC_CELL_HEADER_SIZE;
	memcpy(key, out->data + d->key_at, common);
	d->key_at = out->len + RC_CELL_HEADER_SIZE;
	d->key_len = key_len;
	if (d->encoding == PREFIX)
		copy_input_into_key(d, key, &common, key_len);
	else
	{
		if (!decode_row_and_column_names(d, key, common))
			return false;
		d->timestamp = read_timestamp(d, flags);
		rc_store_u64(key + key_len - KEY_TIME_AND_TYPE_BYTES, d->timestamp);
		if (!(same & DIFF_FLAG_SAME_TYPE))
			d->type = rc_reader_u8(&d->in);
		key[key_len - 1] = d->type;
	}
	if (!same_value)
		d->value = rc_reader_bytes(&d->in, value_len);
	rc_bytes_append(key + key_len, d->value);
	out->len += RC_CELL_HEADER_SIZE + key_len + value_len;
	return !d->in.failed;
}

static rc_bytes
read_compressed_tag(block_decoder *d)
{
	lru_tag_dictionary *tag_dictionary = &d->tag_dictionary;
	size_t		slot = rc_reader_u8(&d->in);

	if (slot != TAG_NOT_IN_DICTIONARY)
	{
		slot = slot << 8 | rc_reader_u8(&d->in);
		d->in.failed |= slot >= tag_dictionary->n;
		if (d->in.failed)
			return rc_bytes_of(NULL, 0);
	}
	else
	{
		slot = 0;
		if (tag_dictionary->n < MAX_DICTIONARY_TAGS)
			slot = tag_dictionary->n++;
		for (size_t i = 0; i < tag_dictionary->n; i++)
			if (tag_dictionary->used[i] < tag_dictionary->used[slot])
				slot = i;
		tag_dictionary->tags[slot] = rc_reader_delimited(&d->in);
	}
	tag_dictionary->used[slot] = ++tag_dictionary->uses;
	return tag_dictionary->tags[slot];
}

/* Decompresses a cell's tags into `out`.  Their length prefix gives the uncompressed size. */
static bool
decompress_cell_tags(block_decoder *d, rc_buf *out)
{
	uint64_t	left = rc_field_varint(&d->in);

	d->in.failed |= left > UINT16_MAX;
	rc_buf_put_u16(out, (uint16_t) left);
	while (left > 0 && !d->in.failed)
	{
		rc_bytes	tag = read_compressed_tag(d);

		if (2 + tag.len > left)
			return false;
		rc_buf_put_u16(out, (uint16_t) tag.len);
		rc_buf_put(out, tag.data, tag.len);
		left -= 2 + tag.len;
	}
	return !d->in.failed;
}

/* Copies the tags and the sequence ID that follow a cell's value. */
static bool
copy_tags_and_sequence_id(block_decoder *d, rc_cell_optional_fields form, rc_buf *out)
{
	const uint8_t *from = d->in.at;

	if (form.tags && form.compressed_tags)
	{
		if (!decompress_cell_tags(d, out))
			return false;
		from = d->in.at;
	}
	else if (form.tags)
	{
		rc_bytes	tags = rc_reader_delimited(&d->in);

		if (d->in.failed || tags.len > UINT16_MAX)
			return false;
		rc_buf_put_u16(out, (uint16_t) tags.len);
		from = d->in.at - tags.len;
	}
	if (form.sequence)
		rc_reader_vlong(&d->in);
	rc_buf_put(out, from, (size_t) (d->in.at - from));
	return !d->in.failed;
}

static bool
decode_delta_block(block_decoder *d, rc_cell_optional_fields form, size_t limit, rc_buf *out)
{
	/* Skip the unencoded size of the cells, which HBase ignores, too. */
	rc_reader_u32(&d->in);
	if (d->encoding == DIFF && rc_reader_left(&d->in) > 0)
		d->family = rc_reader_bytes(&d->in, 1 + (size_t) *d->in.at);
	while (!d->in.failed && d->in.at < d->in.end)
		if (!decode_next_cell(d, out) || !copy_tags_and_sequence_id(d, form, out) || out->len > limit)
			return false;
	return !d->in.failed;
}

/* Decodes ROW_INDEX_V1: unencoded cells, the number of rows, an offset for each row, and the size of the cells. */
static bool
decode_row_index_block(block_decoder *d, rc_buf *out)
{
	rc_bytes	cells = rc_reader_bytes(&d->in, rc_reader_left(&d->in) >= 4 ? rc_load_u32(d->in.end - 4) : 4);
	uint64_t	rows = rc_reader_u32(&d->in);

	rc_buf_put(out, cells.data, cells.len);
	return !d->in.failed && rc_reader_left(&d->in) == 4 * rows + 4;
}

rc_status
rc_block_decode(rc_bytes block, rc_cell_optional_fields form, size_t limit, rc_buf *out, rc_error *err)
{
	block_decoder d = {.key_len = 0};
	bool		good;

	rc_reader_init(&d.in, block);
	d.encoding = rc_reader_u16(&d.in);
	if (d.encoding == ROW_INDEX_V1)
		good = decode_row_index_block(&d, out);
	else if (d.encoding != PREFIX && d.encoding != DIFF && d.encoding != FAST_DIFF)
		return rc_error_set(err, RC_UNSUPPORTED, "has the unknown data block encoding %d", d.encoding);
	else
		good = decode_delta_block(&d, form, limit, out);
	if (out->failed)
		return rc_no_memory(err);
	if (out->len > limit)
		return rc_error_set(err, RC_FILE_TOO_LARGE, "has a block that is too large");
	if (!good)
		return rc_error_set(err, RC_FILE_DAMAGED, "is damaged: a block does not decode");
	return RC_OK;
}
