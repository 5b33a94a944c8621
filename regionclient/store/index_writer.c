/*
 * index_writer.c
 *		Writes the block index of an HFile.
 *
 * A leaf block follows its data blocks.  The entries for the leaves stay in memory until the file ends, and are then
 * divided into intermediate blocks if they are too many for the root.  A small file has only a root.
 * Upstream: HFileBlockIndex.BlockIndexWriter, NoOpIndexBlockEncoder.
 */
#include "hfile_output.h"

/* Default of hfile.index.block.max.size.  An index block ends with the entry that makes it reach this size. */
#define INDEX_BLOCK_SIZE	(128 * 1024)

/*
 * Default of hfile.index.block.min.entries.  The minimum makes each level smaller than the one below, however long the
 * keys are.
 */
#define MIN_ENTRIES_PER_INDEX_BLOCK	16

/*
 * WritableUtils: a vint up to MAX_ONE_BYTE_VINT is one byte.  A larger one follows a byte that is VINT_LENGTH_BASE
 * minus its length.
 */
#define MAX_ONE_BYTE_VINT	127
#define VINT_LENGTH_BASE	(-112)

/* ----- lists of entries ----- */

static size_t
chunk_entry_count(const rc_index_chunk *chunk)
{
	return RC_COUNT(chunk->ends, size_t);
}

/* Returns the offset of entry i.  If i is the number of entries, returns the end of the last entry. */
static size_t
chunk_entry_offset(const rc_index_chunk *chunk, size_t i)
{
	return i > 0 ? RC_ITEMS(chunk->ends, size_t)[i - 1] : 0;
}

static rc_block_extent
chunk_entry_block_extent(const rc_index_chunk *chunk, size_t i)
{
	const uint8_t *entry = chunk->entries.data + chunk_entry_offset(chunk, i);

	return (rc_block_extent) {rc_load_u64(entry), rc_load_u32(entry + sizeof(uint64_t))};
}

static rc_bytes
chunk_entry_key(const rc_index_chunk *chunk, size_t i)
{
	size_t		start = chunk_entry_offset(chunk, i) + INDEX_ENTRY_OVERHEAD_BYTES;

	return rc_bytes_of(chunk->entries.data + start, chunk_entry_offset(chunk, i + 1) - start);
}

static void
chunk_add_entry(rc_index_chunk *chunk, rc_block_writer *blocks, rc_block_extent block, rc_bytes key)
{
	rc_buf_put_u64(&chunk->entries, block.offset);
	rc_buf_put_u32(&chunk->entries, block.size);
	rc_buf_put(&chunk->entries, key.data, key.len);
	if (!chunk->entries.failed)
		rc_buf_put(&chunk->ends, &chunk->entries.len, sizeof(size_t));
	blocks->failed |= chunk->entries.failed || chunk->ends.failed;
}

static void
chunk_reset(rc_index_chunk *chunk)
{
	rc_buf_reset(&chunk->entries);
	rc_buf_reset(&chunk->ends);
}

static void
chunk_swap(rc_index_chunk *a, rc_index_chunk *b)
{
	rc_index_chunk first = *a;

	*a = *b;
	*b = first;
}

/* ----- blocks ----- */

static rc_block_extent
write_scratch_as_block(rc_index_writer *index, rc_block_writer *blocks, rc_block_kind kind)
{
	index->plain_bytes += index->scratch.len;
	return rc_block_write(blocks, kind, &index->scratch);
}

/* Writes the entries [first, end) as a non-root index block, and adds an entry for that block to `parent`. */
static void
write_non_root_index_block(rc_index_writer *index, rc_block_writer *blocks, rc_block_kind kind,
						   const rc_index_chunk *chunk, size_t first, size_t end, rc_index_chunk *parent)
{
	size_t		base = chunk_entry_offset(chunk, first);

	RC_ASSERT(first < end && end <= chunk_entry_count(chunk));
	rc_buf_put_u32(&index->scratch, (uint32_t) (end - first));
	for (size_t i = first; i <= end; i++)
		rc_buf_put_u32(&index->scratch, (uint32_t) (chunk_entry_offset(chunk, i) - base));
	rc_buf_put(&index->scratch, chunk->entries.data + base, chunk_entry_offset(chunk, end) - base);
	chunk_add_entry(parent, blocks, write_scratch_as_block(index, blocks, kind), chunk_entry_key(chunk, first));
}

static void
write_leaf_index_block(rc_index_writer *index, rc_block_writer *blocks)
{
	uint64_t	before = index->nblocks - chunk_entry_count(&index->leaf);

	rc_buf_put(&index->leaf_starts, &before, sizeof(before));
	blocks->failed |= index->leaf_starts.failed;
	write_non_root_index_block(index, blocks, RC_BLOCK_LEAF_INDEX, &index->leaf, 0, chunk_entry_count(&index->leaf),
							   &index->upper);
	chunk_reset(&index->leaf);
}

/* Writes index->upper as intermediate blocks, and replaces it by their entries.  index->leaf must be empty. */
static void
write_intermediate_index_level(rc_index_writer *index, rc_block_writer *blocks)
{
	const rc_index_chunk *level = &index->upper;
	size_t		count = chunk_entry_count(level);

	RC_ASSERT(chunk_entry_count(&index->leaf) == 0);
	for (size_t first = 0, end = 1; end <= count; end++)
		if (end == count || (end - first >= MIN_ENTRIES_PER_INDEX_BLOCK &&
							 chunk_entry_offset(level, end) - chunk_entry_offset(level, first) >= INDEX_BLOCK_SIZE))
		{
			write_non_root_index_block(index, blocks, RC_BLOCK_INNER_INDEX, level, first, end, &index->leaf);
			first = end;
		}
	chunk_swap(&index->upper, &index->leaf);
	chunk_reset(&index->leaf);
	index->nlevels++;
}

void
rc_index_put_root_entry(rc_buf *out, rc_block_extent block, rc_bytes key)
{
	int			length_bytes = 1;

	while (key.len >> 8 * length_bytes != 0)
		length_bytes++;
	rc_buf_put_u64(out, block.offset);
	rc_buf_put_u32(out, block.size);
	if (key.len > MAX_ONE_BYTE_VINT)
		rc_buf_put_u8(out, (uint8_t) (VINT_LENGTH_BASE - length_bytes));
	while (length_bytes-- > 0)
		rc_buf_put_u8(out, (uint8_t) (key.len >> 8 * length_bytes));
	rc_buf_put(out, key.data, key.len);
}

/* Finds the leaf and its entry for the middle data block, at whose key HBase splits the region. */
static rc_block_extent
find_leaf_of_middle_block(const rc_index_writer *index, uint32_t *entry)
{
	const uint64_t *starts = RC_ITEMS(index->leaf_starts, uint64_t);
	uint64_t	middle = (index->nblocks - 1) / 2;
	size_t		leaf = chunk_entry_count(&index->upper) - 1;

	while (starts[leaf] > middle)
		leaf--;
	*entry = (uint32_t) (middle - starts[leaf]);
	return chunk_entry_block_extent(&index->upper, leaf);
}

/* ----- the index ----- */

void
rc_index_writer_init(rc_index_writer *index, const rc_host *host)
{
	rc_buf		empty = {.host = host};

	*index = (rc_index_writer) {
		.leaf = {empty, empty},.upper = {empty, empty},.leaf_starts = empty,.scratch = empty,.nlevels = 1
	};
}

void
rc_index_writer_free(rc_index_writer *index)
{
	rc_buf_free(&index->leaf.entries);
	rc_buf_free(&index->leaf.ends);
	rc_buf_free(&index->upper.entries);
	rc_buf_free(&index->upper.ends);
	rc_buf_free(&index->leaf_starts);
	rc_buf_free(&index->scratch);
}

void
rc_index_writer_add(rc_index_writer *index, rc_block_writer *blocks, rc_block_extent block, rc_bytes key)
{
	chunk_add_entry(&index->leaf, blocks, block, key);
	index->nblocks++;
	if (!blocks->failed && index->leaf.entries.len >= INDEX_BLOCK_SIZE)
		write_leaf_index_block(index, blocks);
}

void
rc_index_writer_finish(rc_index_writer *index, rc_block_writer *blocks)
{
	rc_index_chunk *root = &index->upper;
	rc_block_extent middle_leaf = {0};
	uint32_t	middle_entry = 0;

	RC_ASSERT(index->nblocks > 0);
	if (chunk_entry_count(root) == 0)
		chunk_swap(root, &index->leaf);
	else
	{
		if (chunk_entry_count(&index->leaf) > 0)
			write_leaf_index_block(index, blocks);
		if (blocks->failed)
			return;
		middle_leaf = find_leaf_of_middle_block(index, &middle_entry);
		index->nlevels++;
		while (!blocks->failed && root->entries.len > INDEX_BLOCK_SIZE &&
			   chunk_entry_count(root) > MIN_ENTRIES_PER_INDEX_BLOCK)
			write_intermediate_index_level(index, blocks);
	}
	index->nroot_entries = chunk_entry_count(root);
	for (size_t i = 0; i < index->nroot_entries; i++)
		rc_index_put_root_entry(&index->scratch, chunk_entry_block_extent(root, i), chunk_entry_key(root, i));
	if (index->nlevels > 1)
	{
		rc_buf_put_u64(&index->scratch, middle_leaf.offset);
		rc_buf_put_u32(&index->scratch, middle_leaf.size);
		rc_buf_put_u32(&index->scratch, middle_entry);
	}
	index->root_offset = write_scratch_as_block(index, blocks, RC_BLOCK_ROOT_INDEX).offset;
}
