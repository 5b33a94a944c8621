/*
 * block_writer.c
 *		Writes the blocks of an HFile: the header, the compressed contents and the checksums.
 *
 * The checksums are CRC32, which every release reads and zlib computes quickly.  zlib's state is in the host's memory;
 * Snappy and LZ4 keep none between calls.
 * Upstream: HFileBlock.Writer, ChecksumUtil, Hadoop's BlockCompressorStream.
 */
#include "hfile_output.h"

#include <lz4.h>
#include <snappy-c.h>
#include <zlib.h>

/* Bytes covered by each checksum: HFile.DEFAULT_BYTES_PER_CHECKSUM. */
#define BYTES_PER_CHECKSUM	16384

/*
 * Bytes compressed at a time.  Hadoop's Snappy and LZ4 decompressors have 256 kB buffers, which must also fit a chunk
 * that compression has enlarged.
 */
#define CODEC_CHUNK_SIZE		(128 * 1024)

/* Bytes of the uncompressed and compressed length that BlockCompressorStream puts before a chunk. */
#define CHUNK_HEADER_SIZE	8

/* zlib's default memLevel. */
#define ZLIB_MEM_LEVEL	8

static const char *const magics[RC_BLOCK_KINDS] = {
	[RC_BLOCK_DATA] = MAGIC_DATA,
	[RC_BLOCK_ENCODED_DATA] = MAGIC_ENCODED_DATA,
	[RC_BLOCK_LEAF_INDEX] = MAGIC_LEAF_INDEX,
	[RC_BLOCK_INNER_INDEX] = MAGIC_INNER_INDEX,
	[RC_BLOCK_ROOT_INDEX] = MAGIC_ROOT_INDEX,
	[RC_BLOCK_BLOOM_CHUNK] = MAGIC_BLOOM_CHUNK,
	[RC_BLOCK_BLOOM_META] = MAGIC_BLOOM_META,
	[RC_BLOCK_FILE_INFO] = MAGIC_FILE_INFO,
};

void
rc_block_writer_init(rc_block_writer *blocks, const rc_host *host, int codec)
{
	*blocks = (rc_block_writer) {.codec = codec,.ready.host = host};
	for (int kind = 0; kind < RC_BLOCK_KINDS; kind++)
		blocks->previous[kind] = -1;
}

void
rc_block_writer_free(rc_block_writer *blocks)
{
	const rc_host *host = blocks->ready.host;

	if (blocks->deflater != NULL)
		deflateEnd(blocks->deflater);
	host->free(host->ctx, blocks->deflater);
	rc_buf_free(&blocks->ready);
}

/* ----- compression ----- */

static voidpf
zlib_alloc(voidpf opaque, uInt items, uInt size)
{
	const rc_host *host = opaque;

	return host->alloc(host->ctx, (size_t) items * size);
}

static void
zlib_free(voidpf opaque, voidpf address)
{
	const rc_host *host = opaque;

	host->free(host->ctx, address);
}

/* Returns a new gzip compressor, or NULL if out of memory. */
static z_stream *
create_deflater(const rc_host *host)
{
	z_stream   *z = host->alloc(host->ctx, sizeof(z_stream));

	if (z == NULL)
		return NULL;
	*z = (z_stream) {.zalloc = zlib_alloc,.zfree = zlib_free,.opaque = (voidpf) host};
	if (deflateInit2(z, Z_DEFAULT_COMPRESSION, Z_DEFLATED, MAX_WBITS + WINDOW_BITS_GZIP_FLAG, ZLIB_MEM_LEVEL,
					 Z_DEFAULT_STRATEGY) == Z_OK)
		return z;
	host->free(host->ctx, z);
	return NULL;
}

static bool
append_gzip_compressed(rc_block_writer *blocks, rc_bytes plain)
{
	z_stream   *z;

	if (blocks->deflater == NULL)
		blocks->deflater = create_deflater(blocks->ready.host);
	if ((z = blocks->deflater) == NULL || deflateReset(z) != Z_OK)
		return false;
	z->next_in = (Bytef *) plain.data;
	z->avail_in = (uInt) plain.len;
	z->avail_out = (uInt) deflateBound(z, plain.len);
	if ((z->next_out = rc_buf_reserve(&blocks->ready, z->avail_out)) == NULL || deflate(z, Z_FINISH) != Z_STREAM_END)
		return false;
	blocks->ready.len += z->total_out;
	return true;
}

static bool
append_compressed_chunk(rc_block_writer *blocks, const char *plain, size_t len)
{
	size_t		size;
	uint8_t    *to;

	if (blocks->codec == CODEC_LZ4)
		size = (size_t) LZ4_compressBound((int) len);
	else
		size = snappy_max_compressed_length(len);
	to = rc_buf_reserve(&blocks->ready, CHUNK_HEADER_SIZE + size);
	if (to == NULL)
		return false;
	if (blocks->codec == CODEC_LZ4)
		size = (size_t) LZ4_compress_default(plain, (char *) to + CHUNK_HEADER_SIZE, (int) len, (int) size);
	else if (snappy_compress(plain, len, (char *) to + CHUNK_HEADER_SIZE, &size) != SNAPPY_OK)
		return false;
	rc_store_u64(to, (uint64_t) len << 32 | size);
	blocks->ready.len += CHUNK_HEADER_SIZE + size;
	return size > 0;
}

/* Compresses a block in BlockCompressorStream format.  An empty stream is just an uncompressed length of 0. */
static bool
append_compressed_stream(rc_block_writer *blocks, rc_bytes plain)
{
	if (plain.len == 0)
		rc_buf_put_u32(&blocks->ready, 0);
	for (size_t at = 0; at < plain.len; at += CODEC_CHUNK_SIZE)
		if (!append_compressed_chunk(blocks, (const char *) plain.data + at, rc_min(plain.len - at, CODEC_CHUNK_SIZE)))
			return false;
	return !blocks->ready.failed;
}

static bool
append_block_contents(rc_block_writer *blocks, rc_bytes plain)
{
	if (blocks->codec == CODEC_GZ)
		return append_gzip_compressed(blocks, plain);
	if (blocks->codec != CODEC_NONE)
		return append_compressed_stream(blocks, plain);
	rc_buf_put(&blocks->ready, plain.data, plain.len);
	return !blocks->ready.failed;
}

/* ----- blocks ----- */

/* Fills in the header of the block at offset `start` of blocks->ready, and appends its checksums. */
static bool
add_header_and_checksums(rc_block_writer *blocks, rc_block_kind kind, size_t start, size_t plain_size)
{
	size_t		checked = blocks->ready.len - start;
	size_t		sums_size = (checked + BYTES_PER_CHECKSUM - 1) / BYTES_PER_CHECKSUM * sizeof(uint32_t);
	uint8_t    *sum = rc_buf_reserve(&blocks->ready, sums_size);
	uint8_t    *header = blocks->ready.data + start;

	RC_ASSERT(checked >= BLOCK_HEADER_SIZE);
	if (sum == NULL)
		return false;
	memcpy(header, magics[kind], MAGIC_SIZE);
	rc_store_u32(header + HEADER_STORED_SIZE_OFFSET, (uint32_t) (checked - BLOCK_HEADER_SIZE + sums_size));
	rc_store_u32(header + HEADER_PLAIN_SIZE_OFFSET, (uint32_t) plain_size);
	rc_store_u64(header + HEADER_PREVIOUS_BLOCK_OFFSET, (uint64_t) blocks->previous[kind]);
	header[HEADER_CHECKSUM_TYPE_OFFSET] = CHECKSUM_CRC32;
	rc_store_u32(header + HEADER_CHUNK_SIZE_OFFSET, BYTES_PER_CHECKSUM);
	rc_store_u32(header + HEADER_CHECKSUMMED_SIZE_OFFSET, (uint32_t) checked);
	for (size_t at = 0; at < checked; at += BYTES_PER_CHECKSUM, sum += sizeof(uint32_t))
		rc_store_u32(sum, (uint32_t) crc32(0, header + at, (uInt) rc_min(checked - at, BYTES_PER_CHECKSUM)));
	blocks->ready.len += sums_size;
	return true;
}

rc_block_extent
rc_block_write(rc_block_writer *blocks, rc_block_kind kind, rc_buf *contents)
{
	static const uint8_t blank_header[BLOCK_HEADER_SIZE];
	rc_block_extent block = {.offset = blocks->offset};
	size_t		start = blocks->ready.len;

	rc_buf_put(&blocks->ready, blank_header, BLOCK_HEADER_SIZE);
	blocks->failed = blocks->failed || contents->failed || !append_block_contents(blocks, rc_buf_bytes(contents)) ||
		!add_header_and_checksums(blocks, kind, start, contents->len);
	block.size = (uint32_t) (blocks->ready.len - start);
	blocks->previous[kind] = (int64_t) block.offset;
	blocks->offset += block.size;
	blocks->plain_bytes += BLOCK_HEADER_SIZE + contents->len;
	rc_buf_reset(contents);
	return block;
}
