/*
 * hfile.c
 *		A store file while it is used, and its blocks.
 *
 * Every block is checked that is read, also those that are passed over: a data block with a
 * damaged header must not look like one of them.  Files that are given back keep their index
 * and block, for the next row of a join.
 * Upstream: HFileBlock, ChecksumUtil, BlockType.
 */
#include "store.h"

#include <inttypes.h>
#include <unistd.h>
#include <zlib.h>

/* The header of a block, and where its numbers are. */
#define HEADER			33
#define AT_STORED_SIZE	8		/* without the header, with checksums */
#define AT_PLAIN_SIZE	12
#define AT_CHECKSUM		24
#define AT_CHUNK_SIZE	25
#define AT_CHECKED_SIZE	29		/* with the header, without checksums */

/* ChecksumType */
enum
{
	CHECKSUM_NONE, CHECKSUM_CRC32, CHECKSUM_CRC32C
};

/* Files that stay open: a merge of salted keys reads hundreds at a time. */
#define MOST_DESCRIPTORS	32

/* Files that are kept after their use, with some 300 kB each. */
#define MOST_IDLE			16

/* ----- the descriptor ----- */

static void
close_file(rc_hfile *file)
{
	if (file->fd < 0)
		return;
	close(file->fd);
	file->fd = -1;
	file->snapshot->descriptors--;
	file->snapshot->host->fd_release(file->snapshot->host->ctx);
}

rc_status
rc_hfile_bytes(rc_hfile *file, uint64_t offset, size_t len, rc_buf *out, rc_error *err)
{
	rc_snapshot *snapshot = file->snapshot;
	int			fd = file->fd;
	rc_status	status = fd >= 0 ? RC_OK : rc_disk_find(snapshot, file->region, file->listed, file->path, &fd, &file->size, err);

	if (status != RC_OK)
		return status;
	if (file->fd < 0 && snapshot->descriptors < MOST_DESCRIPTORS && snapshot->host->fd_acquire(snapshot->host->ctx, true))
	{
		file->fd = fd;
		snapshot->descriptors++;
	}
	if (file->listed->size != 0 && file->listed->size != file->size)
		status = rc_disk_damaged(err, file->path, "it has %" PRIu64 " bytes, and should have %" PRIu64, file->size, file->listed->size);
	else if (offset > file->size || len > file->size - offset)
		status = rc_disk_damaged(err, file->path, "it ends before one of its parts");
	else if (len > snapshot->limit)
		status = rc_error_set(err, RC_FILE_TOO_LARGE, "file \"%s\" has a block that is too large", file->path);
	else
		status = rc_disk_read(fd, file->path, offset, len, out, err);
	if (file->fd < 0)
		close(fd);
	file->stats->bytes += len;
	return status;
}

/* ----- blocks ----- */

static bool
is_kind(const rc_block *block, const char *magic)
{
	return block->magic == rc_load_u64((const uint8_t *) magic);
}

static bool
checksums_hold(const rc_hfile *file, rc_bytes stored)
{
	uint8_t		type = stored.data[AT_CHECKSUM];
	uint64_t	chunk = rc_load_u32(stored.data + AT_CHUNK_SIZE);
	uint64_t	checked = rc_load_u32(stored.data + AT_CHECKED_SIZE);

	if (type > CHECKSUM_CRC32C || chunk == 0 || checked < HEADER || stored.len != checked + (checked + chunk - 1) / chunk * 4)
		return false;
	for (uint64_t at = 0; at < checked && type != CHECKSUM_NONE; at += chunk)
	{
		size_t		len = checked - at < chunk ? checked - at : chunk;
		uint32_t	sum = type == CHECKSUM_CRC32C ? file->snapshot->storage.crc32c(stored.data + at, len) : (uint32_t) crc32(0, stored.data + at, (uInt) len);

		if (sum != rc_load_u32(stored.data + checked + at / chunk * 4))
			return false;
	}
	return true;
}

/* What was made in the file's scratch becomes the block's data. */
static void
take_scratch(rc_hfile *file, rc_block *block)
{
	rc_buf		before = block->memory;

	block->memory = file->scratch;
	block->data = rc_buf_bytes(&block->memory);
	file->scratch = before;
	rc_buf_reset(&file->scratch);
}

static rc_status
unpack(rc_hfile *file, rc_block *block, rc_error *err)
{
	const uint8_t *header = block->memory.data;
	size_t		len = rc_load_u32(header + AT_PLAIN_SIZE);

	block->data = rc_bytes_of(header + HEADER, rc_load_u32(header + AT_CHECKED_SIZE) - HEADER);
	rc_buf_reset(&file->scratch);
	if (len > file->snapshot->limit)
		return rc_error_set(err, RC_FILE_TOO_LARGE, "file \"%s\" has a block that is too large", file->path);
	if (file->codec != RC_CODEC_NONE && rc_buf_reserve(&file->scratch, len) == NULL)
		return rc_store_no_memory(err);
	if (file->codec == RC_CODEC_NONE ? block->data.len != len : !rc_inflate(file->codec, block->data, file->scratch.data, len))
		return rc_disk_damaged(err, file->path, "the block at %" PRIu64 " does not decompress, or needs a dictionary", block->offset);
	if (file->codec != RC_CODEC_NONE)
	{
		file->scratch.len = len;
		take_scratch(file, block);
	}
	if (!is_kind(block, "DATABLKE"))
		return RC_OK;
	if (rc_block_decode(block->data, file->form, file->snapshot->limit, &file->scratch, err) != RC_OK)
		return rc_error_set(err, err->status, "file \"%s\" %s", file->path, err->message);
	take_scratch(file, block);
	return RC_OK;
}

static bool
has_no_cells(const rc_block *block)
{
	return is_kind(block, "IDXLEAF2") || is_kind(block, "BLMFBLK2") || is_kind(block, "IDXINTE2") || is_kind(block, "METABLKc");
}

rc_status
rc_hfile_read(rc_hfile *file, uint64_t offset, const char *magic, rc_block *block, rc_error *err)
{
	rc_buf	   *memory = &block->memory;
	rc_status	status;
	uint64_t	end;

	*block = (rc_block) {.memory = *memory,.offset = offset};
	rc_buf_reset(memory);
	status = rc_hfile_bytes(file, offset, HEADER, memory, err);
	if (status == RC_OK)
		status = rc_hfile_bytes(file, offset + HEADER, rc_load_u32(memory->data + AT_STORED_SIZE), memory, err);
	if (status != RC_OK)
		return status;
	file->stats->blocks++;
	if (!checksums_hold(file, rc_buf_bytes(memory)))
		return rc_disk_damaged(err, file->path, "the block at %" PRIu64 " has a wrong checksum", offset);
	end = offset + memory->len;
	block->magic = rc_load_u64(memory->data);
	if (magic != NULL ? is_kind(block, magic) : is_kind(block, "DATABLK*") || is_kind(block, "DATABLKE"))
		status = unpack(file, block, err);
	else if (magic != NULL || !has_no_cells(block))
		status = rc_disk_damaged(err, file->path, "the block at %" PRIu64 " is of the wrong kind", offset);
	block->end = status == RC_OK ? end : 0;
	return status;
}

/* ----- taking and giving back ----- */

/* Frees what its buffers have, and makes them the host's. */
static void
reset_buffers(rc_hfile *file)
{
	rc_buf	   *all[6 + 2 * RC_INDEX_LEVELS] = {
		&file->scratch, &file->info.memory, &file->block.memory, &file->held, &file->spare, &file->cells
	};
	size_t		n = sizeof(all) / sizeof(all[0]);

	for (size_t i = 0; i < RC_INDEX_LEVELS; i++)
	{
		all[n - 2 * i - 1] = &file->levels[i].block.memory;
		all[n - 2 * i - 2] = &file->levels[i].entries;
	}
	for (size_t i = 0; i < n; i++)
	{
		all[i]->host = file->snapshot->host;
		rc_buf_free(all[i]);
	}
}

static void
free_file(rc_hfile *file)
{
	close_file(file);
	reset_buffers(file);
	file->snapshot->host->free(file->snapshot->host->ctx, file);
}

rc_status
rc_hfile_take(rc_snapshot *snapshot, const rc_storeregion *region, size_t n, rc_scanner_stats *stats, rc_hfile **file, rc_error *err)
{
	const rc_storefile *listed = &RC_ITEMS(snapshot->files, rc_storefile)[region->first_file + n];
	rc_hfile  **link = &snapshot->idle;

	while (*link != NULL && (*link)->listed != listed)
		link = &(*link)->next;
	if ((*file = *link) != NULL)
	{
		*link = (*file)->next;
		(*file)->stats = stats;
		return RC_OK;
	}
	if ((*file = snapshot->host->alloc(snapshot->host->ctx, sizeof(rc_hfile))) == NULL)
		return rc_store_no_memory(err);
	**file = (rc_hfile) {.snapshot = snapshot,.region = region,.listed = listed,.stats = stats,.fd = -1};
	reset_buffers(*file);
	if (rc_hfile_load_info(*file, err) == RC_OK)
		return RC_OK;
	free_file(*file);
	return err->status;
}

void
rc_hfile_trim(rc_snapshot *snapshot, int keep)
{
	rc_hfile  **link = &snapshot->idle;

	for (; *link != NULL && keep > 0; keep--)
		link = &(*link)->next;
	while (*link != NULL)
	{
		rc_hfile   *file = *link;

		*link = file->next;
		free_file(file);
	}
}

void
rc_hfile_give_back(rc_hfile *file)
{
	close_file(file);
	rc_cursor_release(file);
	file->next = file->snapshot->idle;
	file->snapshot->idle = file;
	rc_hfile_trim(file->snapshot, MOST_IDLE);
}
