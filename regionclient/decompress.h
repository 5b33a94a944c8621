/*
 * decompress.h
 *		Decompresses data that arrives in pieces, without I/O.  Public; included by regionclient.h, which states the
 *		API's conventions.
 */
#ifndef REGIONCLIENT_DECOMPRESS_H
#define REGIONCLIENT_DECOMPRESS_H

#include "host.h"

typedef enum rc_compression
{
	RC_COMPRESSION_NONE,
	RC_COMPRESSION_GZIP,
	RC_COMPRESSION_DEFLATE,		/* zlib's format, which Hadoop's DefaultCodec writes */
	RC_COMPRESSION_ZSTD,
	RC_COMPRESSION_BZIP2,
	RC_COMPRESSION_XZ,
	RC_COMPRESSION_SNAPPY		/* in the blocks of Hadoop's SnappyCodec */
} rc_compression;

typedef struct rc_decompressor rc_decompressor;

extern const char *rc_compression_name(rc_compression compression);

/*
 * Creates a decompressor, or returns NULL if out of memory.  `limit` is the maximum size of a Snappy chunk, which is
 * decompressed whole.  Only zstd allocates memory outside the host's allocator.
 */
extern rc_decompressor *rc_decompressor_open(const rc_host *host, rc_compression compression, size_t limit);
extern void rc_decompressor_close(rc_decompressor *decompressor);	/* NULL is allowed. */

/*
 * Decompresses a bounded amount from the front of *input into *plain, which is valid until the next call.  More input
 * is needed once both are empty.  Errors are final, and their message gives only the reason: RC_FILE_DAMAGED,
 * RC_FILE_TOO_LARGE, RC_NO_MEMORY.
 */
extern rc_status rc_decompressor_step(rc_decompressor *decompressor, rc_bytes *input, rc_bytes *plain, rc_error *err);

/* Returns whether the input so far consists of one or more whole streams. */
extern bool rc_decompressor_at_stream_end(const rc_decompressor *decompressor);

#endif							/* REGIONCLIENT_DECOMPRESS_H */
