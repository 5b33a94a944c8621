/*
 * avro_codecs.c
 *		Decompresses the blocks of Avro files.
 *
 * A block does not state its uncompressed size, so the buffer doubles up to the limit.  Only host memory outlives a
 * call.
 *
 * Upstream: the sections "Required Codecs" and "Optional Codecs" of the specification.
 */
#include "avro_parts.h"

#include <snappy-c.h>
#include <zlib.h>
#include <zstd.h>
#include <zstd_errors.h>

/* Initial size of the output buffer.  Writers end a block at about 64 kB by default, so most blocks fit at once. */
#define INITIAL_OUTPUT_BUFFER_BYTES	((size_t) 128 * 1024)

/* Bytes of a CRC-32 or Adler-32 checksum. */
#define CHECKSUM_SIZE	4

/* Upper bound of Snappy's expansion ratio: a 3-byte element yields at most 64 bytes. */
#define SNAPPY_MAX_EXPANSION	22

static rc_status
block_too_large_error(size_t limit, rc_error *err)
{
	return rc_error_set(err, RC_FILE_TOO_LARGE, "a block has more than %zu bytes when it is decompressed", limit);
}

static rc_status
malformed_block_error(const char *codec, rc_error *err)
{
	return rc_error_set(err, RC_FILE_DAMAGED, "the %s data of a block is malformed", codec);
}

static rc_status
wrong_checksum_error(rc_error *err)
{
	return rc_error_set(err, RC_FILE_DAMAGED, "the checksum of a block does not match its data");
}

/* Inflates until the stream ends, fails, or has given more than the limit, and returns zlib's last result. */
static int
inflate_up_to_limit(z_stream *z, size_t limit, rc_buf *out)
{
	int			result = Z_OK;

	while (result == Z_OK && out->len <= limit)
	{
		z->next_out = rc_buf_reserve(out, out->len == 0 ? INITIAL_OUTPUT_BUFFER_BYTES : 1);
		if (z->next_out == NULL)
			return Z_MEM_ERROR;
		z->avail_out = (uInt) rc_min(out->cap - out->len, limit + 1 - out->len);
		result = inflate(z, Z_NO_FLUSH);
		out->len = (size_t) (z->next_out - out->data);
	}
	return result;
}

static rc_status
decompress_deflate(rc_bytes in, size_t limit, rc_buf *out, rc_error *err)
{
	z_stream	z = {.next_in = (Bytef *) in.data,.avail_in = (uInt) in.len};
	uint8_t		checksum[CHECKSUM_SIZE];
	int			result = inflateInit2(&z, -MAX_WBITS);

	if (result == Z_OK)
		result = inflate_up_to_limit(&z, limit, out);
	inflateEnd(&z);
	if (result == Z_MEM_ERROR)
		return rc_no_memory(err);
	if (out->len > limit)
		return block_too_large_error(limit, err);
	if (result != Z_STREAM_END || z.avail_in > CHECKSUM_SIZE)
		return malformed_block_error("deflate", err);
	if (z.avail_in == 0)
		return RC_OK;

	/* Python writers cut the block out of a zlib stream, and leave the first bytes of its checksum at the end. */
	rc_store_u32(checksum, (uint32_t) adler32(adler32(0, NULL, 0), out->data, (uInt) out->len));
	if (memcmp(z.next_in, checksum, z.avail_in) != 0)
		return wrong_checksum_error(err);
	return RC_OK;
}

static rc_status
decompress_snappy(rc_bytes in, size_t limit, rc_buf *out, rc_error *err)
{
	const char *data = (const char *) in.data;
	size_t		len = in.len - CHECKSUM_SIZE;
	size_t		plain;

	if (in.len < CHECKSUM_SIZE || snappy_uncompressed_length(data, len, &plain) != SNAPPY_OK ||
		plain / SNAPPY_MAX_EXPANSION > len)
		return malformed_block_error("snappy", err);
	if (plain > limit)
		return block_too_large_error(limit, err);
	if (rc_buf_reserve(out, plain) == NULL)
		return rc_no_memory(err);
	if (snappy_uncompress(data, len, (char *) out->data, &plain) != SNAPPY_OK)
		return malformed_block_error("snappy", err);
	out->len = plain;
	if (crc32(0, out->data, (uInt) plain) != rc_load_u32(in.data + len))
		return wrong_checksum_error(err);
	return RC_OK;
}

/*
 * Decompresses a zstandard block.  Frames written by Java do not state their size.  Decompressing in one call needs
 * no window, whose size the file would dictate.  Retrying with a larger buffer is rare, since the buffer is kept
 * between blocks.
 */
static rc_status
decompress_zstandard(rc_bytes in, size_t limit, rc_buf *out, rc_error *err)
{
	for (size_t capacity = INITIAL_OUTPUT_BUFFER_BYTES;; capacity = out->cap + 1)
	{
		size_t		result;

		if (capacity > out->cap)
			rc_buf_free(out);
		if (rc_buf_reserve(out, capacity) == NULL)
			return rc_no_memory(err);
		result = ZSTD_decompress(out->data, rc_min(out->cap, limit), in.data, in.len);
		if (!ZSTD_isError(result))
		{
			out->len = result;
			return RC_OK;
		}
		if (ZSTD_getErrorCode(result) == ZSTD_error_memory_allocation)
			return rc_no_memory(err);
		if (ZSTD_getErrorCode(result) != ZSTD_error_dstSize_tooSmall)
			return malformed_block_error("zstandard", err);
		if (out->cap >= limit)
			return block_too_large_error(limit, err);
	}
}

static rc_status
decompress_block_step(rc_avro_codec *codec, rc_bytes *in, size_t limit, rc_buf *out, rc_error *err)
{
	const char *name = rc_compression_name(codec->in_steps);
	rc_bytes	plain;

	if (codec->decompressor == NULL &&
		(codec->decompressor = rc_decompressor_open(out->host, codec->in_steps, limit)) == NULL)
		return rc_no_memory(err);
	if (rc_decompressor_step(codec->decompressor, in, &plain, err) != RC_OK)
		return rc_error_set(err, err->status, "could not decompress a block by %s: %s", name, err->message);
	if (plain.len > limit - out->len)
		return block_too_large_error(limit, err);
	if (rc_buf_reserve(out, plain.len) == NULL)
		return rc_no_memory(err);
	rc_buf_put(out, plain.data, plain.len);
	if (plain.len > 0 || in->len > 0)
		return RC_INTERRUPTED;
	if (!rc_decompressor_at_stream_end(codec->decompressor))
		return malformed_block_error(name, err);
	return RC_OK;
}

rc_status
rc_avro_codec_decompress(rc_avro_codec *codec, rc_bytes *data, size_t limit, rc_buf *out, rc_error *err)
{
	rc_status	status;

	if (codec->at_once == NULL && codec->in_steps == RC_COMPRESSION_NONE)
		return RC_OK;
	if (codec->decompressor == NULL)
		rc_buf_reset(out);
	if (codec->at_once != NULL)
		status = codec->at_once(*data, limit, out, err);
	else
		status = decompress_block_step(codec, data, limit, out, err);
	if (status == RC_INTERRUPTED)
		return status;
	rc_decompressor_close(codec->decompressor);
	codec->decompressor = NULL;
	RC_ASSERT(status != RC_OK || out->len <= limit);
	*data = rc_buf_bytes(out);
	return status;
}

rc_status
rc_avro_codec_find(rc_bytes name, rc_avro_codec *codec, rc_error *err)
{
	static const struct
	{
		const char *name;
		rc_avro_codec codec;
	}			codecs[] = {
		{"null", {.at_once = NULL}}, {"deflate", {.at_once = decompress_deflate}},
		{"snappy", {.at_once = decompress_snappy}}, {"zstandard", {.at_once = decompress_zstandard}},
		{"bzip2", {.in_steps = RC_COMPRESSION_BZIP2}}, {"xz", {.in_steps = RC_COMPRESSION_XZ}}
	};

	for (size_t i = 0; i < sizeof(codecs) / sizeof(codecs[0]); i++)
	{
		if (rc_bytes_equal(name, rc_bytes_cstr(codecs[i].name)))
		{
			*codec = codecs[i].codec;
			return RC_OK;
		}
	}
	return rc_error_set_with_name(err, RC_UNSUPPORTED, "Avro codec \"%s\" is not supported", name);
}
