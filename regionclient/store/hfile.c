/*
 * hfile.c
 *		Reads the bytes and blocks of a store file.
 *
 * Every block that is read is verified, even if it is then skipped: otherwise a data block with a damaged header could
 * pass for an index or Bloom block.
 * Upstream: HFileBlock, ChecksumUtil, BlockType.
 */
#include "hfile_format.h"

#include <inttypes.h>
#include <zlib.h>

/* ----- bytes ----- */

/*
 * Reads from a local file.  If the host has closed the descriptor and HBase has moved the file since, reopening fails,
 * and the search for the file resumes.
 */
static rc_status
read_local_file_bytes(rc_hfile *file, uint64_t offset, size_t len, uint8_t *to, rc_error *err)
{
	for (;;)
	{
		rc_transfer *transfer = rc_file_read(file->handle, offset, len, to);
		rc_status	status = transfer != NULL ? rc_transfer_await(transfer, err) : rc_no_memory(err);

		rc_transfer_close(transfer);
		if (status == RC_OK)
			break;
		if (!rc_search_next_directory(&file->search, status) || rc_search_open_in_directory(file, err) != RC_OK)
			return err->status;
	}
	rc_search_remember_found_directory(file);
	return rc_hfile_check_size(file, err);
}

rc_status
rc_hfile_read_bytes(rc_hfile *file, uint64_t offset, size_t len, rc_buf *out, rc_error *err)
{
	uint8_t    *to;
	rc_status	status;

	if (offset > file->facts.size || len > file->facts.size - offset)
		return rc_store_damaged_file_error(err, file->path, "it ends before one of its parts");
	if (len > file->snapshot->limit)
		return rc_error_set(err, RC_FILE_TOO_LARGE, "file \"%s\" has a block that is too large", file->path);
	if ((to = rc_buf_reserve(out, len)) == NULL)
		return rc_no_memory(err);
	if (len == 0)
		return RC_OK;
	if (file->snapshot->remote)
		status = rc_ahead_read(file, offset, len, to, err);
	else
		status = read_local_file_bytes(file, offset, len, to, err);
	if (status != RC_OK)
		return err->status;
	out->len += len;
	file->stats->bytes += len;
	return RC_OK;
}

/* ----- blocks ----- */

static bool
block_has_magic(const rc_block *block, const char *magic)
{
	return block->magic == rc_load_u64((const uint8_t *) magic);
}

static bool
checksums_match(const rc_hfile *file, rc_bytes stored)
{
	uint8_t		type = stored.data[HEADER_CHECKSUM_TYPE_OFFSET];
	uint64_t	chunk = rc_load_u32(stored.data + HEADER_CHUNK_SIZE_OFFSET);
	uint64_t	checked = rc_load_u32(stored.data + HEADER_CHECKSUMMED_SIZE_OFFSET);

	if (type > CHECKSUM_CRC32C || chunk == 0 || checked < BLOCK_HEADER_SIZE ||
		stored.len != checked + (checked + chunk - 1) / chunk * 4)
		return false;
	if (type == CHECKSUM_NONE)
		return true;
	for (uint64_t at = 0; at < checked; at += chunk)
	{
		size_t		len = rc_min(checked - at, chunk);
		uint32_t	sum;

		if (type == CHECKSUM_CRC32C)
			sum = file->snapshot->config.crc32c(stored.data + at, len);
		else
			sum = (uint32_t) crc32(0, stored.data + at, (uInt) len);
		if (sum != rc_load_u32(stored.data + checked + at / chunk * 4))
			return false;
	}
	return true;
}

/* Makes the contents of file->scratch the block's data, by swapping the buffers. */
static void
swap_block_and_scratch_buffers(rc_hfile *file, rc_block *block)
{
	rc_buf		before = block->memory;

	block->memory = file->scratch;
	block->data = rc_buf_bytes(&block->memory);
	file->scratch = before;
	rc_buf_reset(&file->scratch);
}

static rc_status
decompress_and_decode(rc_hfile *file, rc_block *block, rc_error *err)
{
	const uint8_t *header = block->memory.data;
	size_t		len = rc_load_u32(header + HEADER_PLAIN_SIZE_OFFSET);
	bool		is_intact;

	block->data = rc_bytes_of(header + BLOCK_HEADER_SIZE,
							  rc_load_u32(header + HEADER_CHECKSUMMED_SIZE_OFFSET) - BLOCK_HEADER_SIZE);
	rc_buf_reset(&file->scratch);
	if (len > file->snapshot->limit)
		return rc_error_set(err, RC_FILE_TOO_LARGE, "file \"%s\" has a block that is too large", file->path);
	if (file->facts.codec != CODEC_NONE && rc_buf_reserve(&file->scratch, len) == NULL)
		return rc_no_memory(err);
	if (file->facts.codec == CODEC_NONE)
		is_intact = block->data.len == len;
	else
		is_intact = rc_decompress_hfile_block(file->facts.codec, block->data, file->scratch.data, len);
	if (!is_intact)
		return rc_store_damaged_file_error(err, file->path,
										   "the block at %" PRIu64 " does not decompress, or needs a dictionary",
										   block->offset);
	if (file->facts.codec != CODEC_NONE)
	{
		file->scratch.len = len;
		swap_block_and_scratch_buffers(file, block);
	}
	if (!block_has_magic(block, MAGIC_ENCODED_DATA))
		return RC_OK;
	if (rc_block_decode(block->data, file->facts.form, file->snapshot->limit, &file->scratch, err) != RC_OK)
		return rc_error_set(err, err->status, "file \"%s\" %s", file->path, err->message);
	swap_block_and_scratch_buffers(file, block);
	return RC_OK;
}

static bool
has_no_cells(const rc_block *block)
{
	return block_has_magic(block, MAGIC_LEAF_INDEX) || block_has_magic(block, MAGIC_BLOOM_CHUNK) ||
		block_has_magic(block, MAGIC_INNER_INDEX) || block_has_magic(block, MAGIC_META);
}

rc_status
rc_hfile_read_block(rc_hfile *file, uint64_t offset, const char *magic, rc_block *block, rc_error *err)
{
	rc_buf	   *memory = &block->memory;
	rc_status	status;
	uint64_t	end;
	bool		is_wanted_kind;

	*block = (rc_block) {.memory = *memory,.offset = offset};
	rc_buf_reset(memory);
	file->ahead.reading_cells = magic == NULL;
	status = rc_hfile_read_bytes(file, offset, BLOCK_HEADER_SIZE, memory, err);
	if (status == RC_OK)
		status = rc_hfile_read_bytes(file, offset + BLOCK_HEADER_SIZE,
									 rc_load_u32(memory->data + HEADER_STORED_SIZE_OFFSET), memory, err);
	if (status != RC_OK)
		return status;
	file->stats->blocks++;
	if (!checksums_match(file, rc_buf_bytes(memory)))
		return rc_store_damaged_file_error(err, file->path, "the block at %" PRIu64 " has a wrong checksum", offset);
	end = offset + memory->len;
	block->magic = rc_load_u64(memory->data);
	block->previous = (int64_t) rc_load_u64(memory->data + HEADER_PREVIOUS_BLOCK_OFFSET);
	if (magic != NULL)
		is_wanted_kind = block_has_magic(block, magic);
	else
		is_wanted_kind = block_has_magic(block, MAGIC_DATA) || block_has_magic(block, MAGIC_ENCODED_DATA);
	if (is_wanted_kind)
		status = decompress_and_decode(file, block, err);
	else if (magic != NULL || !has_no_cells(block))
		status = rc_store_damaged_file_error(err, file->path, "the block at %" PRIu64 " is of the wrong kind", offset);
	block->end = status == RC_OK ? end : 0;
	return status;
}

/* ----- parts ----- */

static rc_status
parse_block_into_cache_entry(rc_hfile *file, const rc_block *block, rc_part_parser parse,
							 rc_cached_hfile_part **holder, rc_error *err)
{
	rc_cached_hfile_part    *part = *holder = rc_part_create(file->snapshot->manifest->cache, block->offset,
															 block->data.len);
	bool		good;

	if (part == NULL)
		return rc_no_memory(err);
	part->magic = block->magic;
	rc_bytes_append(part->memory.data, block->data);
	good = parse(file, part);
	if (good && !part->entries.failed)
	{
		rc_part_insert(part, file->listed);
		return RC_OK;
	}
	if (part->entries.failed)
		rc_no_memory(err);
	else
		rc_store_damaged_file_error(err, file->path, "its %s is malformed",
									block->magic >> 56 == 'B' ? "Bloom filter" : "index");
	rc_part_release(holder);
	return err->status;
}

rc_status
rc_hfile_get_parsed_block(rc_hfile *file, const rc_index_entry *block, const char *magic, rc_part_parser parse,
						  rc_cached_hfile_part **holder, rc_error *err)
{
	rc_block	read = {.memory.host = file->snapshot->host};
	rc_status	status;

	if (*holder != NULL && (*holder)->offset == block->offset)
		return RC_OK;
	rc_part_release(holder);
	if ((*holder = rc_part_find(file->listed, block->offset)) != NULL &&
		(*holder)->magic == rc_load_u64((const uint8_t *) magic))
		return RC_OK;
	rc_part_release(holder);
	rc_ahead_prefetch_range(file, block->offset, block->size);
	status = rc_hfile_read_block(file, block->offset, magic, &read, err);
	if (status == RC_OK)
	{
		rc_ahead_free_range(file, read.offset, read.end);
		status = parse_block_into_cache_entry(file, &read, parse, holder, err);
	}
	rc_buf_free(&read.memory);
	return status;
}
