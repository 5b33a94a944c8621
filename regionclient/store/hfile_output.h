/*
 * hfile_output.h
 *		The parts of the HFile writer.
 *
 * hfile_writer.c puts cells into data blocks and ends the file: read it first.  block_writer.c compresses blocks and adds
 * their headers and checksums, index_writer.c builds the block index, and bloom_writer.c the Bloom filter.
 *
 * Only the host's memory can fail.  Each part reports that in rc_block_writer.failed, after which the output is useless.
 */
#ifndef RC_HFILE_OUTPUT_H
#define RC_HFILE_OUTPUT_H

#include "hfile_format.h"

/* ----- block_writer.c ----- */

typedef enum rc_block_kind
{
	RC_BLOCK_DATA,
	RC_BLOCK_ENCODED_DATA,
	RC_BLOCK_LEAF_INDEX,
	RC_BLOCK_INNER_INDEX,
	RC_BLOCK_ROOT_INDEX,
	RC_BLOCK_BLOOM_CHUNK,
	RC_BLOCK_BLOOM_META,
	RC_BLOCK_FILE_INFO,
	RC_BLOCK_KINDS
} rc_block_kind;

/* The size includes the header and the checksums. */
typedef struct rc_block_extent
{
	uint64_t	offset;
	uint32_t	size;
} rc_block_extent;

typedef struct rc_block_writer
{
	int			codec;
	bool		failed;
	rc_buf		ready;			/* These bytes of the file have not been taken yet. */
	uint64_t	offset;			/* The next block begins here. */
	uint64_t	plain_bytes;	/* This is the size of all blocks before compression. */
	int64_t		previous[RC_BLOCK_KINDS];	/* The last block of each kind begins here, or this is -1. */
	struct z_stream_s *deflater;	/* This is NULL until GZ is used. */
} rc_block_writer;

extern void rc_block_writer_init(rc_block_writer *blocks, const rc_host *host, int codec);
extern void rc_block_writer_free(rc_block_writer *blocks);

/* Appends a block to the file, and empties the buffer with its contents. */
extern rc_block_extent rc_block_write(rc_block_writer *blocks, rc_block_kind kind, rc_buf *contents);

/* ----- index_writer.c ----- */

/* This is a list of index entries, each in the format of the levels below the root. */
typedef struct rc_index_chunk
{
	rc_buf		entries;
	rc_buf		ends;			/* This has a size_t for each entry, which is where it ends. */
} rc_index_chunk;

typedef struct rc_index_writer
{
	rc_index_chunk leaf;		/* These data blocks are in no leaf block yet. */
	rc_index_chunk upper;		/* These are the leaf blocks, and finally the entries of the root. */
	rc_buf		leaf_starts;	/* This has a uint64_t for each leaf block, which counts the data blocks before its first. */
	uint64_t	nblocks;
	rc_buf		scratch;

	/* The trailer needs these, which are complete after rc_index_writer_finish. */
	uint64_t	root_offset;
	uint64_t	nroot_entries;
	uint64_t	nlevels;
	uint64_t	plain_bytes;
} rc_index_writer;

extern void rc_index_writer_init(rc_index_writer *index, const rc_host *host);
extern void rc_index_writer_free(rc_index_writer *index);

/* Adds the data block that was written last, and writes a leaf block if one is full. */
extern void rc_index_writer_add(rc_index_writer *index, rc_block_writer *blocks, rc_block_extent block, rc_bytes key);

/* Writes the remaining blocks of the index, of which the root is the last.  There must be a data block. */
extern void rc_index_writer_finish(rc_index_writer *index, rc_block_writer *blocks);

/* Appends an entry in the format of a root block. */
extern void rc_index_put_root_entry(rc_buf *out, rc_block_extent block, rc_bytes key);

/* ----- bloom_writer.c ----- */

typedef struct rc_bloom_writer
{
	rc_buf		bits;			/* This is the current chunk, which is empty until it has a row. */
	rc_buf		first_row;
	uint32_t	chunk_rows;
	rc_buf		entries;		/* This is the index of the chunks that were written. */
	uint32_t	nchunks;
	uint64_t	bytes;			/* This and the next two are sums over those chunks. */
	uint64_t	rows;
	uint64_t	capacity;
} rc_bloom_writer;

extern void rc_bloom_writer_init(rc_bloom_writer *bloom, const rc_host *host);
extern void rc_bloom_writer_free(rc_bloom_writer *bloom);

/* Returns whether the chunk must be written before another row is added. */
extern bool rc_bloom_writer_is_full(const rc_bloom_writer *bloom);
extern void rc_bloom_writer_add(rc_bloom_writer *bloom, rc_block_writer *blocks, rc_bytes row);

/* The first writes the current chunk, which must have a row.  The second writes the index of all chunks. */
extern void rc_bloom_write_chunk(rc_bloom_writer *bloom, rc_block_writer *blocks);
extern void rc_bloom_write_meta(rc_bloom_writer *bloom, rc_block_writer *blocks);

#endif							/* RC_HFILE_OUTPUT_H */
