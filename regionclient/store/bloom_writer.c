/*
 * bloom_writer.c
 *		Writes the Bloom filter of an HFile, which has the type ROW.
 *
 * Upstream: CompoundBloomFilterWriter, BloomFilterChunk.
 */
#include "hfile_output.h"

/*
 * BLOOM_CHUNK_BYTES is the default of io.storefile.bloom.block.size.  BloomFilterUtil derives the rows per chunk and
 * the number of hash functions from it and from the default error rate of 1%.
 */
#define BLOOM_CHUNK_BYTES			(128 * 1024)
#define MAX_ROWS_PER_BLOOM_CHUNK	109306
#define BLOOM_HASH_FUNCTIONS		7

/* A smaller chunk would save little beside its header, and its hashes would often select the same bits. */
#define MIN_BLOOM_CHUNK_BYTES	64

void
rc_bloom_writer_init(rc_bloom_writer *bloom, const rc_host *host)
{
	*bloom = (rc_bloom_writer) {.bits.host = host,.first_row.host = host,.entries.host = host};
}

void
rc_bloom_writer_free(rc_bloom_writer *bloom)
{
	rc_buf_free(&bloom->bits);
	rc_buf_free(&bloom->first_row);
	rc_buf_free(&bloom->entries);
}

bool
rc_bloom_writer_is_full(const rc_bloom_writer *bloom)
{
	return bloom->chunk_rows == MAX_ROWS_PER_BLOOM_CHUNK;
}

static bool
begin_bloom_chunk(rc_bloom_writer *bloom, rc_bytes row)
{
	if (!rc_buf_set(&bloom->first_row, row) || rc_buf_reserve(&bloom->bits, BLOOM_CHUNK_BYTES) == NULL)
		return false;
	memset(bloom->bits.data, 0, BLOOM_CHUNK_BYTES);
	bloom->bits.len = BLOOM_CHUNK_BYTES;
	return true;
}

void
rc_bloom_writer_add(rc_bloom_writer *bloom, rc_block_writer *blocks, rc_bytes row)
{
	uint32_t	hash = rc_bloom_hash(row, 0);
	uint32_t	step = rc_bloom_hash(row, hash);

	RC_ASSERT(!rc_bloom_writer_is_full(bloom));
	if (bloom->chunk_rows == 0 && !begin_bloom_chunk(bloom, row))
	{
		blocks->failed = true;
		return;
	}
	for (int i = 0; i < BLOOM_HASH_FUNCTIONS; i++, hash += step)
	{
		unsigned	bit = (unsigned) rc_bloom_bit_for_hash(hash, BLOOM_CHUNK_BYTES);

		bloom->bits.data[bit / 8] |= (uint8_t) (1 << bit % 8);
	}
	bloom->chunk_rows++;
}

/*
 * Halves a chunk while its capacity is at least twice its row count, and returns the final capacity in rows.  Bit
 * numbers are hashes modulo the size, so the upper half can be ORed into the lower.
 */
static uint32_t
shrink_bloom_chunk_to_fit(rc_buf *bits, uint32_t rows)
{
	uint32_t	capacity = MAX_ROWS_PER_BLOOM_CHUNK;

	for (; capacity / 2 >= rows && bits->len > MIN_BLOOM_CHUNK_BYTES; capacity /= 2)
	{
		bits->len /= 2;
		for (size_t i = 0; i < bits->len; i++)
			bits->data[i] |= bits->data[bits->len + i];
	}
	return capacity;
}

void
rc_bloom_write_chunk(rc_bloom_writer *bloom, rc_block_writer *blocks)
{
	RC_ASSERT(bloom->chunk_rows > 0);
	bloom->capacity += shrink_bloom_chunk_to_fit(&bloom->bits, bloom->chunk_rows);
	bloom->bytes += bloom->bits.len;
	bloom->rows += bloom->chunk_rows;
	bloom->nchunks++;
	bloom->chunk_rows = 0;
	rc_index_put_root_entry(&bloom->entries, rc_block_write(blocks, RC_BLOCK_BLOOM_CHUNK, &bloom->bits),
							rc_buf_bytes(&bloom->first_row));
	blocks->failed |= bloom->entries.failed;
}

void
rc_bloom_write_meta(rc_bloom_writer *bloom, rc_block_writer *blocks)
{
	rc_buf		meta = {.host = bloom->entries.host};

	rc_buf_put_u32(&meta, BLOOM_VERSION);
	rc_buf_put_u64(&meta, bloom->bytes);
	rc_buf_put_u32(&meta, BLOOM_HASH_FUNCTIONS);
	rc_buf_put_u32(&meta, BLOOM_HASH_TYPE_MURMUR);
	rc_buf_put_u64(&meta, bloom->rows);
	rc_buf_put_u64(&meta, bloom->capacity);
	rc_buf_put_u32(&meta, bloom->nchunks);
	/* Rows are compared as bytes, so the name of the comparator is empty. */
	rc_buf_put_u8(&meta, 0);
	rc_buf_put(&meta, bloom->entries.data, bloom->entries.len);
	rc_block_write(blocks, RC_BLOCK_BLOOM_META, &meta);
	rc_buf_free(&meta);
}
