/*
 * hfile_output.h
 *		The parts of the HFile writer.
 *
 * hfile_writer.c puts cells into data blocks and ends the file: read it first.  block_writer.c compresses blocks and
 * adds their headers and checksums, index_writer.c builds the block index, and bloom_writer.c the Bloom filter.
 *
 * Only memory allocation can fail.  Each part reports that in rc_block_writer.failed, after which the output is
 * useless.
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

/* Position of a block in the file.  The size includes the header and the checksums. */
typedef struct rc_block_extent
{
	uint64_t	offset;
	uint32_t	size;
} rc_block_extent;

typedef struct rc_block_writer
{
	int			codec;
	bool		failed;
	rc_buf		ready;			/* output that the caller has not fetched yet */
	uint64_t	offset;			/* file offset of the next block */
	uint64_t	plain_bytes;	/* total size of all blocks before compression */
	int64_t		previous[RC_BLOCK_KINDS];	/* offset of the last block of each kind, or -1 */
	struct z_stream_s *deflater;	/* zlib's state; NULL until the first GZ block */
} rc_block_writer;

extern void rc_block_writer_init(rc_block_writer *blocks, const rc_host *host, int codec);
extern void rc_block_writer_free(rc_block_writer *blocks);

/* Appends a block with the given contents to the file, and empties `contents`. */
extern rc_block_extent rc_block_write(rc_block_writer *blocks, rc_block_kind kind, rc_buf *contents);

/* ----- index_writer.c ----- */

/* A list of index entries, each in the format of a non-root index block. */
typedef struct rc_index_chunk
{
	rc_buf		entries;
	rc_buf		ends;			/* size_t array: the end offset of each entry in `entries` */
} rc_index_chunk;

typedef struct rc_index_writer
{
	rc_index_chunk leaf;		/* entries of the data blocks that no leaf block lists yet */
	rc_index_chunk upper;		/* entries of the leaf blocks; in the end, those of the root */
	rc_buf		leaf_starts;	/* uint64_t array: for each leaf block, the number of earlier data blocks */
	uint64_t	nblocks;
	rc_buf		scratch;

	/* Values for the trailer, final after rc_index_writer_finish */
	uint64_t	root_offset;
	uint64_t	nroot_entries;
	uint64_t	nlevels;
	uint64_t	plain_bytes;
} rc_index_writer;

extern void rc_index_writer_init(rc_index_writer *index, const rc_host *host);
extern void rc_index_writer_free(rc_index_writer *index);

/* Adds an entry for the data block just written, and writes the leaf block if that fills it. */
extern void rc_index_writer_add(rc_index_writer *index, rc_block_writer *blocks, rc_block_extent block, rc_bytes key);

/* Writes the remaining index blocks, the root last.  The file must have at least one data block. */
extern void rc_index_writer_finish(rc_index_writer *index, rc_block_writer *blocks);

/* Appends an entry in the format of a root block. */
extern void rc_index_put_root_entry(rc_buf *out, rc_block_extent block, rc_bytes key);

/* ----- bloom_writer.c ----- */

typedef struct rc_bloom_writer
{
	rc_buf		bits;			/* bit array of the current chunk; empty until its first row */
	rc_buf		first_row;
	uint32_t	chunk_rows;
	rc_buf		entries;		/* index entries of the chunks already written */
	uint32_t	nchunks;
	uint64_t	bytes;			/* bytes, rows and capacity are totals over the written chunks */
	uint64_t	rows;
	uint64_t	capacity;
} rc_bloom_writer;

extern void rc_bloom_writer_init(rc_bloom_writer *bloom, const rc_host *host);
extern void rc_bloom_writer_free(rc_bloom_writer *bloom);

/* Returns whether the chunk must be written before another row is added. */
extern bool rc_bloom_writer_is_full(const rc_bloom_writer *bloom);
extern void rc_bloom_writer_add(rc_bloom_writer *bloom, rc_block_writer *blocks, rc_bytes row);

/* Writes the current chunk, which must contain at least one row. */
extern void rc_bloom_write_chunk(rc_bloom_writer *bloom, rc_block_writer *blocks);

/* Writes the Bloom filter's meta block, which contains the index of all chunks. */
extern void rc_bloom_write_meta(rc_bloom_writer *bloom, rc_block_writer *blocks);

#endif							/* RC_HFILE_OUTPUT_H */
