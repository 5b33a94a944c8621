/*
 * decode.c
 *		Encoded blocks -> cells as plain blocks have them, so that one reader serves all.
 *
 * Three encodings write a cell as what differs from the one before.  Its key is made here
 * of that one's, which lies in the output already.
 * Upstream: PrefixKeyDeltaEncoder, DiffKeyDeltaEncoder, FastDiffDeltaEncoder, RowIndexCodecV1,
 * TagCompressionContext, LRUDictionary.
 */
#include "hfile_format.h"

#include "regionclient/wire/cells.h"
#include "regionclient/wire/field.h"

/* A compressed tag is this byte, its length and its bytes, or two bytes with its place in the dictionary. */
#define TAG_IS_NEW			0xFF
#define DICTIONARY_SIZE		127

/* It holds the tags of a block.  When it is full, a new tag replaces the one that was used longest ago. */
typedef struct dictionary
{
	rc_bytes	tags[DICTIONARY_SIZE];
	uint64_t	used[DICTIONARY_SIZE];
	uint64_t	uses;
	size_t		n;
} dictionary;

typedef struct decoder
{
	rc_reader	in;
	int			encoding;
	rc_bytes	family;			/* with its length byte; empty: it is not known yet */

	/* of the cell before, and while one is made of that one */
	size_t		key_at;			/* in the output */
	uint64_t	key_len;		/* 0: there is none */
	rc_bytes	value;
	uint64_t	timestamp;
	uint8_t		type;
	dictionary	known;
} decoder;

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
rc_key_row(rc_bytes key, rc_bytes *row)
{
	rc_reader	r;

	rc_reader_init(&r, key);
	*row = rc_reader_bytes(&r, rc_reader_u16(&r));
	return !r.failed;
}

/* Fills a key from *at up to `to` with the next bytes. */
static inline void
fill(decoder *d, uint8_t *key, size_t *at, size_t to)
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

/* Row, family and qualifier behind what is common.  The family is written once in a block. */
static bool
fill_names(decoder *d, uint8_t *key, size_t at)
{
	size_t		end = d->key_len - KEY_TAIL;
	size_t		row_end;

	fill(d, key, &at, 2);
	if (d->in.failed || at > end || (row_end = 2 + (size_t) rc_load_u16(key)) > end)
		return false;
	if (at < row_end)
	{
		fill(d, key, &at, row_end);
		if (d->family.len == 0 && rc_reader_left(&d->in) > 0)
			d->family = rc_reader_bytes(&d->in, 1 + (size_t) *d->in.at);
		if (d->family.len == 0 || d->family.len > end - at)
			return false;
		memcpy(key + at, d->family.data, d->family.len);
		at += d->family.len;
	}
	fill(d, key, &at, end);
	return true;
}

static uint64_t
read_time(decoder *d, uint8_t flags)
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
	if (flags & DIFF_TIME_NEGATIVE)
		time = -time;
	return flags & DIFF_TIME_IS_DIFF ? d->timestamp - time : time;
}

/* Lengths, key and value.  False: malformed, or out->failed. */
static bool
put_cell(decoder *d, rc_buf *out)
{
	uint8_t		flags = d->encoding == PREFIX ? 0 : rc_reader_u8(&d->in);
	uint8_t		same = d->encoding == FAST_DIFF ? flags >> FAST_FLAG_SHIFT : flags;
	bool		same_value = d->encoding == FAST_DIFF && (flags & FAST_SAME_VALUE);
	uint64_t	key_len = same & SAME_KEY_LENGTH ? d->key_len : rc_field_varint(&d->in);
	uint64_t	value_len = same & SAME_VALUE_LENGTH ? d->value.len : rc_field_varint(&d->in);
	size_t		common = rc_field_varint(&d->in);
	size_t		left = (size_t) (d->in.end - d->in.at);
	uint8_t    *key;

	key_len += d->encoding == PREFIX ? common : 0;
	if (common > d->key_len || common > key_len || key_len < KEY_FIXED || key_len > common + left + d->family.len + KEY_TAIL ||
		(same_value ? value_len != d->value.len : value_len > left) ||
		(key = rc_buf_reserve(out, RC_CELL_HEAD + key_len + value_len)) == NULL)
		return false;
	rc_store_u64(key, key_len << 32 | value_len);
	key += RC_CELL_HEAD;
	memcpy(key, out->data + d->key_at, common);
	d->key_at = out->len + RC_CELL_HEAD;
	d->key_len = key_len;
	if (d->encoding == PREFIX)
		fill(d, key, &common, key_len);
	else
	{
		if (!fill_names(d, key, common))
			return false;
		d->timestamp = read_time(d, flags);
		rc_store_u64(key + key_len - KEY_TAIL, d->timestamp);
		key[key_len - 1] = d->type = same & SAME_TYPE ? d->type : rc_reader_u8(&d->in);
	}
	if (!same_value)
		d->value = rc_reader_bytes(&d->in, value_len);
	if (d->value.len > 0)
		memcpy(key + key_len, d->value.data, d->value.len);
	out->len += RC_CELL_HEAD + key_len + value_len;
	return !d->in.failed;
}

static rc_bytes
read_compressed_tag(decoder *d)
{
	dictionary *known = &d->known;
	size_t		place = rc_reader_u8(&d->in);

	if (place != TAG_IS_NEW)
	{
		place = place << 8 | rc_reader_u8(&d->in);
		d->in.failed |= place >= known->n;
		if (d->in.failed)
			return rc_bytes_of(NULL, 0);
	}
	else
	{
		place = known->n < DICTIONARY_SIZE ? known->n++ : 0;
		for (size_t i = 0; i < known->n; i++)
			place = known->used[i] < known->used[place] ? i : place;
		known->tags[place] = rc_reader_delimited(&d->in);
	}
	known->used[place] = ++known->uses;
	return known->tags[place];
}

/* The length in front is that of the plain tags. */
static bool
put_compressed_tags(decoder *d, rc_buf *out)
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

/* What follows the value. */
static bool
put_rest(decoder *d, rc_cell_form form, rc_buf *out)
{
	const uint8_t *from = d->in.at;

	if (form.tags && form.compressed_tags)
	{
		if (!put_compressed_tags(d, out))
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
put_differences(decoder *d, rc_cell_form form, size_t limit, rc_buf *out)
{
	/* their plain size, which HBase does not heed either */
	rc_reader_u32(&d->in);
	if (d->encoding == DIFF && rc_reader_left(&d->in) > 0)
		d->family = rc_reader_bytes(&d->in, 1 + (size_t) *d->in.at);
	while (!d->in.failed && d->in.at < d->in.end)
		if (!put_cell(d, out) || !put_rest(d, form, out) || out->len > limit)
			return false;
	return !d->in.failed;
}

/* Plain cells, the number of rows, an offset for each, and the length of the cells. */
static bool
put_indexed(decoder *d, rc_buf *out)
{
	rc_bytes	cells = rc_reader_bytes(&d->in, rc_reader_left(&d->in) >= 4 ? rc_load_u32(d->in.end - 4) : 4);
	uint64_t	rows = rc_reader_u32(&d->in);

	rc_buf_put(out, cells.data, cells.len);
	return !d->in.failed && rc_reader_left(&d->in) == 4 * rows + 4;
}

rc_status
rc_block_decode(rc_bytes block, rc_cell_form form, size_t limit, rc_buf *out, rc_error *err)
{
	decoder		d = {.key_len = 0};
	bool		good;

	rc_reader_init(&d.in, block);
	d.encoding = rc_reader_u16(&d.in);
	if (d.encoding == ROW_INDEX_V1)
		good = put_indexed(&d, out);
	else if (d.encoding != PREFIX && d.encoding != DIFF && d.encoding != FAST_DIFF)
		return rc_error_set(err, RC_UNSUPPORTED, "has the unknown data block encoding %d", d.encoding);
	else
		good = put_differences(&d, form, limit, out);
	if (out->failed)
		return rc_no_memory(err);
	if (out->len > limit)
		return rc_error_set(err, RC_FILE_TOO_LARGE, "has a block that is too large");
	return good ? RC_OK : rc_error_set(err, RC_FILE_DAMAGED, "is damaged: a block does not decode");
}
