/*
 * inflate.c
 *		Decompresses the blocks of store files.
 *
 * Upstream: Compression.Algorithm, Hadoop's BlockCompressorStream.
 */
#include "hfile_format.h"

#include <lz4.h>
#include <snappy-c.h>
#include <zlib.h>
#include <zstd.h>

/* Magic number of a Zstandard frame.  Read as a length in a block stream it would be 683 MB, so the two differ. */
#define ZSTD_FRAME_MAGIC		0x28B52FFD

const char *
rc_unsupported_codec_name(uint64_t codec)
{
	static const char *const names[] = {[0] = "LZO",[5] = "BZIP2",[7] = "LZMA",[8] = "BROTLI"};

	return codec < sizeof(names) / sizeof(names[0]) ? names[codec] : "an unknown codec";
}

static bool
gunzip(rc_bytes in, uint8_t *out, size_t len)
{
	z_stream	z = {.next_in = (Bytef *) in.data,.avail_in = (uInt) in.len,.next_out = out,.avail_out = (uInt) len};
	bool		whole = inflateInit2(&z, MAX_WBITS + WINDOW_BITS_GZIP_FLAG) == Z_OK &&
		inflate(&z, Z_FINISH) == Z_STREAM_END && z.avail_out == 0;

	inflateEnd(&z);
	return whole;
}

/* Decompresses one chunk and returns its size.  A result above `capacity` means that the chunk is malformed. */
static size_t
decompress_one_chunk(uint64_t codec, rc_bytes in, uint8_t *out, size_t capacity)
{
	if (codec == CODEC_ZSTD)
		return ZSTD_decompress(out, capacity, in.data, in.len);
	if (codec == CODEC_LZ4)
		return (size_t) LZ4_decompress_safe((const char *) in.data, (char *) out, (int) in.len, (int) capacity);
	if (snappy_uncompress((const char *) in.data, in.len, (char *) out, &capacity) != SNAPPY_OK)
		return SIZE_MAX;
	return capacity;
}

/* Decompresses a BlockCompressorStream: parts, each an uncompressed length followed by length-prefixed chunks. */
static bool
decompress_hadoop_block_stream(uint64_t codec, rc_bytes in, uint8_t *out, size_t len)
{
	rc_reader	r;

	rc_reader_init(&r, in);
	for (size_t at = 0; at < len;)
	{
		size_t		part = rc_reader_u32(&r);

		if (r.failed || part > len - at)
			return false;
		while (part > 0)
		{
			rc_bytes	chunk = rc_reader_bytes(&r, rc_reader_u32(&r));
			size_t		n;

			if (r.failed)
				return false;
			n = decompress_one_chunk(codec, chunk, out + at, part);
			if (n > part)
				return false;
			at += n;
			part -= n;
		}
	}
	return true;
}

bool
rc_decompress_hfile_block(uint64_t codec, rc_bytes in, uint8_t *out, size_t len)
{
	if (codec == CODEC_GZ)
		return gunzip(in, out, len);
	/* Hadoop's ZSTD codec writes a bare frame; HBase's own codec writes a block stream. */
	if (codec == CODEC_ZSTD && in.len >= 4 && rc_load_u32(in.data) == ZSTD_FRAME_MAGIC)
		return decompress_one_chunk(codec, in, out, len) == len;
	return decompress_hadoop_block_stream(codec, in, out, len);
}
