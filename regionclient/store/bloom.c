/*
 * bloom.c
 *		Asks the Bloom filter of a store file whether the file may have a row.
 *
 * Only filters of the type ROW with the hash Murmur are used, which are HBase's default.  A filter consists of
 * chunks between the data blocks, and of an index of their first rows behind the file info.
 * Upstream: CompoundBloomFilter, BloomFilterUtil, MurmurHash.
 */
#include "hfile_format.h"

/* Offset of the number of hash functions in the Bloom filter's meta block. */
#define BLOOM_META_HASH_COUNT_OFFSET	12

/* Filters with more hash functions are ignored.  An error rate of one in a billion needs only 30. */
#define MAX_BLOOM_HASH_FUNCTIONS	64

#define MURMUR_FACTOR	0x5BD1E995u

/* HBase's MurmurHash.  Unlike the original, it treats the last one to three bytes as signed. */
uint32_t
rc_bloom_hash(rc_bytes key, uint32_t seed)
{
	uint32_t	hash = seed ^ (uint32_t) key.len;
	size_t		at = 0;

	for (; key.len - at >= 4; at += 4)
	{
		uint32_t	word = __builtin_bswap32(rc_load_u32(key.data + at)) * MURMUR_FACTOR;

		hash = hash * MURMUR_FACTOR ^ (word ^ word >> 24) * MURMUR_FACTOR;
	}
	for (size_t i = at; i < key.len; i++)
		hash ^= (uint32_t) (int8_t) key.data[i] << 8 * (i - at);
	if (at < key.len)
		hash *= MURMUR_FACTOR;
	hash = (hash ^ hash >> 13) * MURMUR_FACTOR;
	return hash ^ hash >> 15;
}

/* Parses the Bloom filter's meta block.  An unsupported kind of filter yields no entries. */
static bool
parse_bloom_meta_block(const rc_hfile *file, rc_cached_hfile_part *part)
{
	rc_reader	r;
	uint32_t	version;
	uint32_t	hashes;
	uint32_t	hash;
	uint32_t	chunks;

	rc_reader_init(&r, rc_buf_bytes(&part->memory));
	version = rc_reader_u32(&r);
	rc_reader_u64(&r);
	hashes = rc_reader_u32(&r);
	hash = rc_reader_u32(&r);
	rc_reader_bytes(&r, 16);
	chunks = rc_reader_u32(&r);
	if (version != BLOOM_VERSION || hash != BLOOM_HASH_TYPE_MURMUR || hashes > MAX_BLOOM_HASH_FUNCTIONS ||
		rc_reader_vlong(&r) != 0)
		return true;
	for (uint32_t i = 0; i < chunks && !r.failed; i++)
	{
		rc_index_entry entry = {.offset = rc_reader_u64(&r)};

		entry.size = rc_reader_u32(&r);
		entry.row = rc_reader_bytes(&r, (size_t) rc_reader_vlong(&r));
		r.failed |= entry.offset >= file->facts.data_end;
		rc_buf_put(&part->entries, &entry, sizeof(entry));
	}
	return !r.failed && rc_reader_left(&r) == 0;
}

static bool
parse_bloom_chunk(const rc_hfile *file, rc_cached_hfile_part *part)
{
	(void) file;
	return part->memory.len > 0 && part->memory.len <= INT32_MAX / 8;
}

rc_status
rc_bloom_load(rc_hfile *file, rc_error *err)
{
	if (file->facts.bloom_offset == 0 || !file->snapshot->config.uses_bloom_filters)
		return RC_OK;
	return rc_hfile_get_parsed_block(file, &(rc_index_entry) {.offset = file->facts.bloom_offset}, MAGIC_BLOOM_META,
									 parse_bloom_meta_block, &file->bloom_index, err);
}

static bool
bloom_chunk_may_contain_row(const rc_cached_hfile_part *chunk, uint32_t hashes, rc_bytes row)
{
	uint32_t	hash = rc_bloom_hash(row, 0);
	uint32_t	step = rc_bloom_hash(row, hash);

	for (uint32_t i = 0; i < hashes; i++, hash += step)
	{
		int			bit = rc_bloom_bit_for_hash(hash, chunk->memory.len);

		if ((chunk->memory.data[bit / 8] >> bit % 8 & 1) == 0)
			return false;
	}
	return true;
}

rc_status
rc_bloom_test_row(rc_hfile *file, rc_bytes row, bool *may_have, rc_error *err)
{
	const rc_index_entry *entries;
	size_t		low = 0;
	size_t		high;

	*may_have = true;
	if (rc_bloom_load(file, err) != RC_OK)
		return err->status;
	if (file->bloom_index == NULL || (high = RC_COUNT(file->bloom_index->entries, rc_index_entry)) == 0)
		return RC_OK;
	for (entries = RC_ITEMS(file->bloom_index->entries, rc_index_entry); high - low > 1;)
	{
		size_t		middle = (low + high) / 2;

		if (rc_bytes_compare(entries[middle].row, row) <= 0)
			low = middle;
		else
			high = middle;
	}
	if (rc_bytes_compare(row, entries[low].row) < 0)
		*may_have = false;
	else if (rc_hfile_get_parsed_block(file, &entries[low], MAGIC_BLOOM_CHUNK, parse_bloom_chunk,
									   &file->bloom_chunk, err) != RC_OK)
		return err->status;
	else
		*may_have = bloom_chunk_may_contain_row(file->bloom_chunk,
									  rc_load_u32(file->bloom_index->memory.data + BLOOM_META_HASH_COUNT_OFFSET), row);
	return RC_OK;
}
