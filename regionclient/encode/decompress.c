/*
 * decompress.c
 *		Puts the libraries for gzip, deflate, zstd, bzip2, xz and Snappy behind one interface.
 *
 * Streams may follow each other, as in files that were joined or appended to.  Hadoop's Snappy has neither a checksum
 * nor an end mark, so each of its blocks counts as a stream.
 * Upstream: Hadoop's DecompressorStream and BlockCompressorStream.
 */
#include "regionclient/base/bytes.h"

#include <bzlib.h>
#include <lzma.h>
#include <snappy-c.h>
#include <zlib.h>
#include <zstd.h>

/* Maximum input and output bytes of one step, so that the host can check for interrupts. */
#define DECOMPRESS_STEP_MAX_BYTES	((size_t) 128 * 1024)

/* Added to zlib's windowBits to select the gzip format. */
#define ZLIB_GZIP_WINDOW_BITS_FLAG	16

/* xz's highest preset needs 65 MB.  zstd's library has the same limit by default. */
#define XZ_MEMORY_LIMIT	((uint64_t) 128 * 1024 * 1024)

/* Bytes of a length in Hadoop's Snappy format: a block is its uncompressed length, then length-prefixed chunks. */
#define SNAPPY_LENGTH_PREFIX_BYTES	4

struct rc_decompressor
{
	rc_host		host;
	rc_compression compression;
	bool		between_streams;
	rc_buf		plain;

	z_stream	zlib;
	ZSTD_DStream *zstd;
	bz_stream	bzip2;
	lzma_stream xz;
	lzma_allocator xz_allocator;

	/* State used only for Snappy. */
	size_t		limit;
	rc_buf		partial_input;	/* the part of a length or chunk received so far */
	size_t		block_left;		/* uncompressed bytes still expected from the current block */
	size_t		chunk_size;		/* compressed size of the next chunk; 0 if a length comes next */
};

static rc_status
damaged_input_error(const char *reason, rc_error *err)
{
	return rc_error_set(err, RC_FILE_DAMAGED, "%s", reason);
}

/* ----- the libraries' memory ----- */

static void *
allocate_from_host(void *opaque, size_t count, size_t size)
{
	const rc_host *host = opaque;

	return host->alloc(host->ctx, count * size);
}

static void *
allocate_for_zlib(void *opaque, uInt count, uInt size)
{
	return allocate_from_host(opaque, count, size);
}

static void *
allocate_for_bzip2(void *opaque, int count, int size)
{
	return allocate_from_host(opaque, (size_t) count, (size_t) size);
}

static void
free_to_host(void *opaque, void *memory)
{
	const rc_host *host = opaque;

	if (memory != NULL)
		host->free(host->ctx, memory);
}

/* ----- the steps ----- */

static rc_status
decompress_zlib_step(rc_decompressor *d, rc_bytes *input, rc_error *err)
{
	z_stream   *z = &d->zlib;
	int			result;

	if (z->state == NULL &&
		inflateInit2(z, MAX_WBITS + (d->compression == RC_COMPRESSION_GZIP ? ZLIB_GZIP_WINDOW_BITS_FLAG : 0)) != Z_OK)
		return rc_no_memory(err);
	z->next_in = (Bytef *) input->data;
	z->avail_in = (uInt) input->len;
	z->next_out = d->plain.data;
	z->avail_out = DECOMPRESS_STEP_MAX_BYTES;
	result = inflate(z, Z_NO_FLUSH);
	if (result == Z_MEM_ERROR)
		return rc_no_memory(err);
	if (result != Z_OK && result != Z_STREAM_END && result != Z_BUF_ERROR)
		return damaged_input_error(z->msg != NULL ? z->msg : zError(result), err);
	*input = rc_bytes_after(*input, input->len - z->avail_in);
	d->plain.len = DECOMPRESS_STEP_MAX_BYTES - z->avail_out;
	d->between_streams = result == Z_STREAM_END;
	if (d->between_streams)
		inflateReset(z);
	return RC_OK;
}

static rc_status
decompress_zstd_step(rc_decompressor *d, rc_bytes *input, rc_error *err)
{
	ZSTD_inBuffer in = {input->data, input->len, 0};
	ZSTD_outBuffer out = {d->plain.data, DECOMPRESS_STEP_MAX_BYTES, 0};
	size_t		result;

	if (d->zstd == NULL && (d->zstd = ZSTD_createDStream()) == NULL)
		return rc_no_memory(err);
	result = ZSTD_decompressStream(d->zstd, &out, &in);
	if (ZSTD_isError(result))
		return damaged_input_error(ZSTD_getErrorName(result), err);
	*input = rc_bytes_after(*input, in.pos);
	d->plain.len = out.pos;
	d->between_streams = result == 0;
	return RC_OK;
}

static rc_status
decompress_bzip2_step(rc_decompressor *d, rc_bytes *input, rc_error *err)
{
	bz_stream  *bz = &d->bzip2;
	int			result;

	if (bz->state == NULL && BZ2_bzDecompressInit(bz, 0, 0) != BZ_OK)
		return rc_no_memory(err);
	bz->next_in = (char *) input->data;
	bz->avail_in = (unsigned) input->len;
	bz->next_out = (char *) d->plain.data;
	bz->avail_out = DECOMPRESS_STEP_MAX_BYTES;
	result = BZ2_bzDecompress(bz);
	if (result == BZ_MEM_ERROR)
		return rc_no_memory(err);
	if (result != BZ_OK && result != BZ_STREAM_END)
		return damaged_input_error("invalid data or checksum", err);
	*input = rc_bytes_after(*input, input->len - bz->avail_in);
	d->plain.len = DECOMPRESS_STEP_MAX_BYTES - bz->avail_out;
	d->between_streams = result == BZ_STREAM_END;
	if (d->between_streams)
		BZ2_bzDecompressEnd(bz);
	return RC_OK;
}

static rc_status
decompress_xz_step(rc_decompressor *d, rc_bytes *input, rc_error *err)
{
	lzma_stream *xz = &d->xz;
	lzma_ret	result;

	if ((xz->internal == NULL || d->between_streams) && lzma_stream_decoder(xz, XZ_MEMORY_LIMIT, 0) != LZMA_OK)
		return rc_no_memory(err);
	xz->next_in = input->data;
	xz->avail_in = input->len;
	xz->next_out = d->plain.data;
	xz->avail_out = DECOMPRESS_STEP_MAX_BYTES;
	result = lzma_code(xz, LZMA_RUN);
	if (result == LZMA_MEM_ERROR)
		return rc_no_memory(err);
	if (result == LZMA_MEMLIMIT_ERROR)
		return damaged_input_error("the dictionary is too large", err);
	if (result != LZMA_OK && result != LZMA_STREAM_END && result != LZMA_BUF_ERROR)
		return damaged_input_error("invalid data or checksum", err);
	*input = rc_bytes_after(*input, input->len - xz->avail_in);
	d->plain.len = DECOMPRESS_STEP_MAX_BYTES - xz->avail_out;
	d->between_streams = result == LZMA_STREAM_END;
	return RC_OK;
}

static rc_status
chunk_too_large_error(const rc_decompressor *d, rc_error *err)
{
	return rc_error_set(err, RC_FILE_TOO_LARGE, "a chunk has more than %zu bytes", d->limit);
}

static rc_status
set_snappy_block_or_chunk_size(rc_decompressor *d, size_t length, rc_error *err)
{
	if (d->block_left == 0)
		d->block_left = length;
	else if (length == 0 || length > snappy_max_compressed_length(d->block_left))
		return damaged_input_error("invalid length of a chunk", err);
	else
		d->chunk_size = length;
	if (d->chunk_size > d->limit)
		return chunk_too_large_error(d, err);
	return RC_OK;
}

static rc_status
decompress_snappy_chunk(rc_decompressor *d, rc_error *err)
{
	const char *chunk = (const char *) d->partial_input.data;
	size_t		len;

	if (snappy_uncompressed_length(chunk, d->chunk_size, &len) != SNAPPY_OK || len > d->block_left)
		return damaged_input_error("a chunk does not fit its block", err);
	if (len > d->limit)
		return chunk_too_large_error(d, err);
	if (rc_buf_reserve(&d->plain, len) == NULL)
		return rc_no_memory(err);
	if (snappy_uncompress(chunk, d->chunk_size, (char *) d->plain.data, &len) != SNAPPY_OK)
		return damaged_input_error("invalid data", err);
	d->plain.len = len;
	d->block_left -= len;
	d->chunk_size = 0;
	return RC_OK;
}

static rc_status
decompress_snappy_step(rc_decompressor *d, rc_bytes *input, rc_error *err)
{
	size_t		missing = (d->chunk_size > 0 ? d->chunk_size : SNAPPY_LENGTH_PREFIX_BYTES) - d->partial_input.len;
	size_t		taken = rc_min(missing, input->len);
	rc_status	status;

	rc_buf_put(&d->partial_input, input->data, taken);
	if (d->partial_input.failed)
		return rc_no_memory(err);
	*input = rc_bytes_after(*input, taken);
	d->between_streams = false;
	if (taken < missing)
		return RC_OK;
	if (d->chunk_size > 0)
		status = decompress_snappy_chunk(d, err);
	else
		status = set_snappy_block_or_chunk_size(d, rc_load_u32(d->partial_input.data), err);
	d->partial_input.len = 0;
	d->between_streams = d->block_left == 0;
	return status;
}

/* ----- the interface ----- */

static const struct
{
	const char *name;
	rc_status	(*step) (rc_decompressor *d, rc_bytes *input, rc_error *err);
	bool		padded;			/* Zeros may follow a stream. */
}			formats[] = {
	[RC_COMPRESSION_GZIP] = {"gzip", decompress_zlib_step, true},
	[RC_COMPRESSION_DEFLATE] = {"deflate", decompress_zlib_step, false},
	[RC_COMPRESSION_ZSTD] = {"zstd", decompress_zstd_step, false},
	[RC_COMPRESSION_BZIP2] = {"bzip2", decompress_bzip2_step, false},
	[RC_COMPRESSION_XZ] = {"xz", decompress_xz_step, true},
	[RC_COMPRESSION_SNAPPY] = {"snappy", decompress_snappy_step, false}
};

const char *
rc_compression_name(rc_compression compression)
{
	return formats[compression].name;
}

rc_decompressor *
rc_decompressor_open(const rc_host *host, rc_compression compression, size_t limit)
{
	rc_decompressor *d = host->alloc(host->ctx, sizeof(rc_decompressor));

	if (d == NULL)
		return NULL;
	*d = (rc_decompressor) {
		.host = *host,.compression = compression,.limit = limit,.plain.host = &d->host,.partial_input.host = &d->host,
		.zlib = {.zalloc = allocate_for_zlib,.zfree = free_to_host,.opaque = &d->host},
		.bzip2 = {.bzalloc = allocate_for_bzip2,.bzfree = free_to_host,.opaque = &d->host},
		.xz.allocator = &d->xz_allocator,.xz_allocator = {allocate_from_host, free_to_host, &d->host}
	};
	return d;
}

/* Frees the decompressor.  Each library's cleanup function accepts a stream that was never initialized. */
void
rc_decompressor_close(rc_decompressor *d)
{
	if (d == NULL)
		return;
	inflateEnd(&d->zlib);
	ZSTD_freeDStream(d->zstd);
	BZ2_bzDecompressEnd(&d->bzip2);
	lzma_end(&d->xz);
	rc_buf_free(&d->plain);
	rc_buf_free(&d->partial_input);
	free_to_host(&d->host, d);
}

rc_status
rc_decompressor_step(rc_decompressor *d, rc_bytes *input, rc_bytes *plain, rc_error *err)
{
	size_t		offered = rc_min(input->len, DECOMPRESS_STEP_MAX_BYTES);
	rc_bytes	front = rc_bytes_of(input->data, offered);
	rc_status	status = RC_OK;

	d->plain.len = 0;
	if (rc_buf_reserve(&d->plain, DECOMPRESS_STEP_MAX_BYTES) == NULL)
		return rc_no_memory(err);
	while (d->between_streams && formats[d->compression].padded && front.len > 0 && front.data[0] == 0)
		front = rc_bytes_after(front, 1);
	if (!d->between_streams || front.len > 0)
		status = formats[d->compression].step(d, &front, err);
	*input = rc_bytes_after(*input, offered - front.len);
	*plain = rc_buf_bytes(&d->plain);
	return status;
}

bool
rc_decompressor_at_stream_end(const rc_decompressor *d)
{
	return d->between_streams;
}
