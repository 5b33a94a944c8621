/*
 * hfile_index.c
 *		Searches the block index of a store file, by row key or by offset.
 *
 * Each leaf index block follows its data blocks; the upper levels are at the end of the file.
 * Upstream: HFileBlockIndex, NoOpIndexBlockEncoder.
 */
#include "hfile_format.h"

/* Bytes of the mid-key position at the end of a multi-level index's root block. */
#define MID_KEY_INFO_SIZE		16

static const rc_index_entry *
index_entries_at_level(const rc_hfile *file, uint64_t level, size_t *n)
{
	*n = RC_COUNT(file->levels[level]->entries, rc_index_entry);
	return RC_ITEMS(file->levels[level]->entries, rc_index_entry);
}

/* Parses one index entry.  key_len is SIZE_MAX if the key has a length prefix, as in the root block. */
static void
parse_index_entry(const rc_hfile *file, rc_reader *r, size_t key_len, rc_buf *entries)
{
	const rc_index_entry *last = entries->len > 0 ? (const rc_index_entry *) (entries->data + entries->len) - 1 : NULL;
	rc_index_entry entry = {.offset = rc_reader_u64(r)};

	entry.size = rc_reader_u32(r);
	if (key_len == SIZE_MAX)
		key_len = (size_t) rc_reader_vlong(r);
	if (!rc_row_of_cell_key(rc_reader_bytes(r, key_len), &entry.row) || entry.offset >= file->facts.data_end)
		r->failed = true;
	/* Entries must ascend by offset and by row. */
	else if (last != NULL && (entry.offset <= last->offset || rc_bytes_compare(entry.row, last->row) < 0))
		r->failed = true;
	rc_buf_put(entries, &entry, sizeof(entry));
}

static bool
parse_root_index_block(const rc_hfile *file, rc_cached_hfile_part *part)
{
	uint64_t	count = file->facts.nroot_entries;
	rc_reader	r;

	rc_reader_init(&r, rc_buf_bytes(&part->memory));
	for (uint64_t i = 0; i < count && !r.failed; i++)
		parse_index_entry(file, &r, SIZE_MAX, &part->entries);
	return !r.failed && rc_reader_left(&r) == (file->facts.nlevels > 1 ? MID_KEY_INFO_SIZE : 0) &&
		(count > 0) == (file->facts.last_row.len > 0);
}

rc_status
rc_index_load(rc_hfile *file, rc_error *err)
{
	return rc_hfile_get_parsed_block(file, &(rc_index_entry) {.offset = file->facts.data_end}, MAGIC_ROOT_INDEX,
									 parse_root_index_block, &file->levels[0], err);
}

/* Parses a non-root index block: the number of entries, their start offsets and the final end offset, the entries. */
static bool
parse_non_root_index_block(const rc_hfile *file, rc_cached_hfile_part *part)
{
	rc_bytes	offsets;
	rc_reader	r;
	size_t		count;

	rc_reader_init(&r, rc_buf_bytes(&part->memory));
	count = rc_reader_u32(&r);
	offsets = rc_reader_bytes(&r, 4 * (count + 1));
	for (size_t i = 0; i < count && !r.failed; i++)
		parse_index_entry(file, &r,
						  rc_load_u32(offsets.data + 4 * i + 4) - rc_load_u32(offsets.data + 4 * i) -
						  INDEX_ENTRY_OVERHEAD_BYTES,
						  &part->entries);
	return !r.failed && count > 0 && rc_reader_left(&r) == 0;
}

static rc_status
load_index_block_at_depth(rc_hfile *file, uint64_t depth, const rc_index_entry *block, rc_error *err)
{
	const char *magic = depth + 1 == file->facts.nlevels ? MAGIC_LEAF_INDEX : MAGIC_INNER_INDEX;

	return rc_hfile_get_parsed_block(file, block, magic, parse_non_root_index_block, &file->levels[depth], err);
}

/* Replaces *entry by the entry of the last leaf block below it.  That leaf follows all data blocks of the subtree. */
static rc_status
find_last_leaf(rc_hfile *file, uint64_t depth, rc_index_entry *entry, rc_error *err)
{
	for (size_t n; ++depth + 1 < file->facts.nlevels;)
	{
		const rc_index_entry *entries;

		if (load_index_block_at_depth(file, depth, entry, err) != RC_OK)
			return err->status;
		entries = index_entries_at_level(file, depth, &n);
		*entry = entries[n - 1];
	}
	return RC_OK;
}

/*
 * Finds a data block by row, or by offset if `row` is NULL.  With `last`, finds the block in which the row would end.
 */
static rc_status
find_data_block_in_index(rc_hfile *file, const rc_bytes *row, bool last, uint64_t offset,
						 rc_index_entry *found, rc_error *err)
{
	*found = (rc_index_entry) {.offset = file->facts.data_end};
	for (uint64_t depth = 0; depth < file->facts.nlevels && file->facts.last_row.len > 0; depth++)
	{
		const rc_index_entry *entries;
		size_t		low = 0;
		size_t		high;

		if (depth > 0 && load_index_block_at_depth(file, depth, found, err) != RC_OK)
			return err->status;
		for (entries = index_entries_at_level(file, depth, &high); high - low > 1;)
		{
			size_t		middle = (low + high) / 2;
			rc_index_entry before = entries[middle - 1];
			bool		is_in_upper_half;

			if (row == NULL && find_last_leaf(file, depth, &before, err) != RC_OK)
				return err->status;
			/* A block whose index key equals the row may follow a block with the row's first cells. */
			if (row != NULL)
				is_in_upper_half = rc_bytes_precede(entries[middle].row, *row, last);
			else
				is_in_upper_half = before.offset + before.size <= offset;
			if (is_in_upper_half)
				low = middle;
			else
				high = middle;
		}
		*found = entries[low];
	}
	return RC_OK;
}

rc_status
rc_index_find_block_of_row(rc_hfile *file, rc_bytes row, rc_index_entry *found, rc_error *err)
{
	return find_data_block_in_index(file, &row, false, 0, found, err);
}

rc_status
rc_index_find_block_at_offset(rc_hfile *file, uint64_t offset, rc_index_entry *found, rc_error *err)
{
	return find_data_block_in_index(file, NULL, false, offset, found, err);
}

rc_status
rc_index_find_offset_after_row(rc_hfile *file, rc_bytes row, uint64_t *end, rc_error *err)
{
	rc_index_entry found;

	*end = file->facts.data_end;
	if (rc_bytes_compare(row, file->facts.last_row) >= 0)
		return RC_OK;
	if (find_data_block_in_index(file, &row, true, 0, &found, err) != RC_OK)
		return err->status;
	if (found.size < *end - found.offset)
		*end = found.offset + (rc_bytes_compare(found.row, row) <= 0 ? found.size : 0);
	return RC_OK;
}
