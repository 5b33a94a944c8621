/*
 * cursor.c
 *		Iterates over the rows of one store file.
 *
 * A cell consists of key length (4 bytes), value length (4), key, value, optionally tags length (2) and tags, and
 * optionally a sequence ID.  Returned cells point into their blocks.  A row may span several blocks, which stay in
 * memory until the next row is read.
 * Upstream: HFileReaderImpl.HFileScannerImpl, TagType, ScanQueryMatcher.isCellTTLExpired.
 */
#include "store.h"

#include <inttypes.h>

#include "regionclient/wire/cells.h"

enum
{
	TAG_ACL = 1, TAG_LABELS = 2, TAG_LABEL_FORMAT = 4, TAG_MOB = 5, TAG_MOB_TABLE = 6, TAG_LABEL_TEXT = 7, TAG_TTL = 8
};

static rc_status
malformed_cell_error(const rc_hfile *file, rc_error *err)
{
	return rc_store_damaged_file_error(err, file->path,
									   "the block at %" PRIu64 " has a cell that is malformed or out of place",
									   file->block.offset);
}

/* ----- blocks ----- */

void
rc_cursor_release(rc_hfile *file)
{
	for (size_t i = 0; i < RC_COUNT(file->held, rc_buf); i++)
	{
		rc_buf_free(&file->spare);
		file->spare = RC_ITEMS(file->held, rc_buf)[i];
	}
	rc_buf_reset(&file->held);
}

/*
 * Checks that the block came from the requested offset.  WebHDFS does not say which bytes it sends, and a block from
 * another offset has a valid checksum, too.  But each data block records the offset of its predecessor, which is
 * compared with `previous` if the cursor knows it (>= 0).
 */
static bool
block_is_at_expected_offset(const rc_hfile *file, int64_t previous)
{
	const rc_block *block = &file->block;

	if (!file->snapshot->remote || block->data.len == 0)
		return true;
	if (previous >= 0)
		return block->previous == previous;
	return block->previous < (int64_t) block->offset && (block->previous < 0) == (block->offset == 0);
}

/* Loads the first data block at or after `offset`.  file->rest is empty if there is none. */
static rc_status
load_data_block_from(rc_hfile *file, uint64_t offset, int64_t previous, rc_error *err)
{
	for (file->rest.len = 0; file->rest.len == 0 && offset < file->stop_offset; offset = file->block.end)
	{
		if ((file->block.end == 0 || file->block.offset != offset) &&
			rc_hfile_read_block(file, offset, NULL, &file->block, err) != RC_OK)
			return err->status;
		if (!block_is_at_expected_offset(file, previous))
			return rc_store_damaged_file_error(err, file->path, "the block at %" PRIu64 " is out of place", offset);
		file->rest = file->block.data;
	}
	return RC_OK;
}

/* Moves to the next block in mid-row, retaining the current one.  *held sums the blocks that the row fills. */
static rc_status
continue_row_in_next_block(rc_hfile *file, size_t *held, rc_error *err)
{
	uint64_t	offset = file->block.end;
	int64_t		previous = (int64_t) file->block.offset;

	if (offset >= file->stop_offset)
		return RC_OK;
	if (file->held.len == 0)
		file->ahead.needed_from = file->block.offset;
	*held += file->held.len > 0 ? file->block.data.len : 0;
	if (*held > file->snapshot->limit)
		return rc_error_set(err, RC_FILE_TOO_LARGE, "file \"%s\" has a row that is too large", file->path);
	rc_buf_put(&file->held, &file->block.memory, sizeof(rc_buf));
	if (file->held.failed)
		return rc_no_memory(err);
	file->block = (rc_block) {.memory = file->spare};
	rc_buf_init(&file->spare, file->snapshot->host);
	return load_data_block_from(file, offset, previous, err);
}

/* ----- cells ----- */

/* Gets the row key of the first cell in `rest`.  Returns false if the cell is malformed. */
static inline bool
peek_row_key(rc_bytes rest, rc_bytes *row)
{
	if (rest.len < RC_CELL_HEADER_SIZE + KEY_FIXED)
		return false;
	*row = rc_bytes_of(rest.data + RC_CELL_HEADER_SIZE + 2, rc_load_u16(rest.data + RC_CELL_HEADER_SIZE));
	return row->len - 1 < MAX_ROW && row->len <= rest.len - RC_CELL_HEADER_SIZE - KEY_FIXED;
}

/*
 * Parses a cell that peek_row_key has accepted, up to the end of its value.  Returns the bytes used, or 0 if it is
 * malformed.
 */
static inline size_t
parse_cell_through_value(rc_bytes rest, rc_bytes row, rc_bytes family, rc_cell *cell)
{
	uint64_t	key_len = rc_load_u32(rest.data);
	uint64_t	size = RC_CELL_HEADER_SIZE + key_len + rc_load_u32(rest.data + 4);
	const uint8_t *names = row.data + row.len + 1;
	const uint8_t *value;

	if (size > rest.len || key_len < KEY_FIXED + row.len + family.len ||
		!rc_bytes_equal(rc_bytes_of(names, names[-1]), family))
		return 0;
	value = rest.data + RC_CELL_HEADER_SIZE + key_len;
	cell->row = row;
	cell->family = rc_bytes_of(names, family.len);
	cell->qualifier = rc_bytes_of(names + family.len, key_len - KEY_FIXED - row.len - family.len);
	cell->value = rc_bytes_of(value, size - RC_CELL_HEADER_SIZE - key_len);
	cell->timestamp = rc_load_u64(value - 9);
	cell->type = value[-1];
	return rc_cell_type_fits(cell->type, true) ? size : 0;
}

static inline rc_status
protected_cells_error(const rc_hfile *file, const char *protection, rc_error *err)
{
	return rc_error_set(err, RC_UNSUPPORTED, "file \"%s\" has cells with %s, which only HBase checks",
						file->path, protection);
}

/* Acts on a cell's tags: applies a TTL, notes a MOB reference, and rejects ACLs and visibility labels. */
static rc_status
apply_cell_tags(rc_hfile *file, rc_bytes tags, const rc_cell *cell, bool *expired, rc_error *err)
{
	bool		has_ttl = false;
	rc_reader	r;

	for (rc_reader_init(&r, tags); rc_reader_left(&r) > 0;)
	{
		rc_bytes	tag = rc_reader_bytes(&r, rc_reader_u16(&r));
		uint8_t		type = tag.len > 0 ? tag.data[0] : 0;

		if (tag.len == 0 || (type == TAG_TTL && tag.len != 1 + 8))
			return malformed_cell_error(file, err);
		if (type == TAG_MOB)
		{
			file->has_references = true;
			file->is_simple_row = false;
		}
		if (type == TAG_ACL)
			return protected_cells_error(file, "permissions", err);
		if (type == TAG_LABELS || type == TAG_LABEL_FORMAT || type == TAG_LABEL_TEXT)
			return protected_cells_error(file, "visibility labels", err);
		if (type == TAG_TTL && !has_ttl)
			*expired = (int64_t) (cell->timestamp + rc_load_u64(tag.data + 1)) < file->snapshot->config.now;
		has_ttl |= type == TAG_TTL;
	}
	return RC_OK;
}

/* Consumes a cell's tags, with their length prefix, from the start of file->rest. */
static rc_status
consume_cell_tags(rc_hfile *file, const rc_cell *cell, bool *expired, rc_error *err)
{
	rc_bytes	rest = file->rest;
	size_t		size = 2 + (rest.len >= 2 ? rc_load_u16(rest.data) : 0);

	if (size > rest.len)
		return malformed_cell_error(file, err);
	file->rest = rc_bytes_of(rest.data + size, rest.len - size);
	if (size > 2)
		return apply_cell_tags(file, rc_bytes_of(rest.data + 2, size - 2), cell, expired, err);
	return RC_OK;
}

/* Returns the size of the vlong at the start of `rest`, without decoding it: most rows never need its value. */
static inline size_t
vlong_size(rc_bytes rest)
{
	int			first = rest.len > 0 ? (int8_t) rest.data[0] : 0;

	if (first >= -112)
		return 1;
	if (first < -120)
		return (size_t) (-119 - first);
	return (size_t) (-111 - first);
}

uint64_t
rc_cursor_cell_sequence_id(const rc_hfile *file, const rc_cell *cell)
{
	const uint8_t *at = cell->value.data + cell->value.len;
	rc_reader	r;

	if (file->facts.loaded_in_bulk)
		return file->facts.sequence;
	if (!file->facts.form.sequence)
		return 0;
	if (file->facts.form.tags)
		at += 2 + rc_load_u16(at);
	rc_reader_init(&r, rc_bytes_of(at, vlong_size(rc_bytes_of(at, 1))));
	return (uint64_t) rc_reader_vlong(&r);
}

bool
rc_cursor_is_mob_reference(const rc_cell *cell, rc_bytes *table)
{
	const uint8_t *at = cell->value.data + cell->value.len;
	const uint8_t *end = at + 2 + rc_load_u16(at);
	bool		found = false;

	*table = rc_bytes_of(NULL, 0);
	for (at += 2; at < end; at += 2 + rc_load_u16(at))
	{
		found |= at[2] == TAG_MOB;
		if (at[2] == TAG_MOB_TABLE)
			*table = rc_bytes_of(at + 3, rc_load_u16(at) - 1u);
	}
	return found;
}

/* Returns whether qualifier a sorts before b.  Most qualifiers differ in their first byte. */
static inline bool
qualifier_precedes(rc_bytes a, rc_bytes b)
{
	return (a.len > 0 && b.len > 0 && a.data[0] < b.data[0]) || rc_bytes_compare(a, b) < 0;
}

/* ----- rows ----- */

static inline rc_status
append_next_cell(rc_hfile *file, rc_bytes row, rc_bytes family, rc_error *err)
{
	rc_buf	   *cells = &file->cells;
	rc_cell    *cell;
	bool		expired = false;
	size_t		size;

	if (cells->cap - cells->len < sizeof(rc_cell) && rc_buf_reserve(cells, sizeof(rc_cell)) == NULL)
		return rc_no_memory(err);
	cell = (rc_cell *) (cells->data + cells->len);
	size = parse_cell_through_value(file->rest, row, family, cell);
	if (size == 0)
		return malformed_cell_error(file, err);
	file->rest = rc_bytes_of(file->rest.data + size, file->rest.len - size);
	if (file->facts.form.tags && consume_cell_tags(file, cell, &expired, err) != RC_OK)
		return err->status;
	size = file->facts.form.sequence ? vlong_size(file->rest) : 0;
	if (size > file->rest.len)
		return malformed_cell_error(file, err);
	file->rest = rc_bytes_of(file->rest.data + size, file->rest.len - size);
	if (cells->len > 0 && !qualifier_precedes(cell[-1].qualifier, cell->qualifier))
	{
		if (!rc_bytes_equal(cell[-1].qualifier, cell->qualifier) ||
			(int64_t) cell[-1].timestamp < (int64_t) cell->timestamp)
			return malformed_cell_error(file, err);
		file->is_simple_row = false;
	}
	file->is_simple_row &= cell->type == RC_CELL_PUT;
	cells->len += expired ? 0 : sizeof(rc_cell);
	return RC_OK;
}

rc_status
rc_cursor_read_row(rc_hfile *file, rc_error *err)
{
	rc_bytes	family = file->listed->family->name;
	rc_bytes	key = file->key;
	rc_bytes	row = key;
	size_t		held = 0;

	RC_ASSERT(file->key.len > 0);
	if (file->held.len > 0)
		rc_cursor_release(file);
	file->cells.len = file->key.len = file->ncells_read = 0;
	file->is_simple_row = true;
	file->has_references = false;
	do
	{
		file->ncells_read++;
		if (append_next_cell(file, row, family, err) != RC_OK ||
			(file->rest.len == 0 && continue_row_in_next_block(file, &held, err) != RC_OK))
			return err->status;
		if (file->rest.len == 0)
		{
			file->paused = file->stop_offset < file->facts.data_end;
			if (file->paused || rc_bytes_equal(key, file->facts.last_row))
				return RC_OK;
			return rc_store_damaged_file_error(err, file->path, "it lacks its last row");
		}
		if (!peek_row_key(file->rest, &row))
			return malformed_cell_error(file, err);
	} while (rc_bytes_equal(row, key));
	file->key = row;
	if (rc_bytes_compare(key, row) >= 0)
		return malformed_cell_error(file, err);
	return RC_OK;
}

/* ----- seeking ----- */

static bool
is_before_range_start(const rc_hfile *file, const rc_range *range)
{
	return file->key.len > 0 && rc_bytes_precede(file->key, range->start, !range->start_inclusive);
}

/* Finds the block in which the range begins.  *offset is data_end if the file has no row of the range. */
static rc_status
find_first_block_of_range(rc_hfile *file, const rc_range *range, uint64_t *offset, rc_error *err)
{
	bool		may_have = file->facts.last_row.len > 0 && rc_bytes_compare(range->start, file->facts.last_row) <= 0;
	rc_index_entry entry = {.offset = file->facts.data_end};

	if (may_have && range->start.len > 0 && rc_bytes_equal(range->start, range->stop) &&
		rc_bloom_test_row(file, range->start, &may_have, err) != RC_OK)
		return err->status;
	/* A scan from the beginning needs no leaf of the index. */
	if (may_have && file->facts.nlevels > 1 &&
		rc_bytes_compare(range->start, RC_ITEMS(file->levels[0]->entries, rc_index_entry)->row) <= 0)
		entry.offset = 0;
	else if (may_have && rc_index_find_block_of_row(file, range->start, &entry, err) != RC_OK)
		return err->status;
	*offset = entry.offset;
	return RC_OK;
}

rc_status
rc_cursor_prepare_seek(rc_hfile *file, const rc_range *range, bool onward, bool eager, rc_error *err)
{
	uint64_t	offset = file->block.offset;

	onward = onward && !file->paused;
	file->target = UINT64_MAX;
	if (onward && file->key.len == 0)
		return RC_OK;
	if ((!onward || is_before_range_start(file, range)) &&
		find_first_block_of_range(file, range, &offset, err) != RC_OK)
		return err->status;
	if ((file->paused = offset == file->facts.data_end))
	{
		file->key.len = 0;
		return RC_OK;
	}
	if (onward && offset <= file->block.offset)
		offset = file->block.offset;
	else
		file->target = offset;
	if (!file->snapshot->remote)
		return RC_OK;
	file->stop_offset = file->facts.data_end;
	if (range->stop.len > 0 && rc_index_find_offset_after_row(file, range->stop, &file->stop_offset, err) != RC_OK)
		return err->status;
	/* The block that is already in memory need not be fetched. */
	if (file->block.end != 0 && offset == file->block.offset)
		offset = file->block.end;
	rc_ahead_set_expected_range(file, offset, file->stop_offset, eager);
	return RC_OK;
}

rc_status
rc_cursor_seek(rc_hfile *file, const rc_range *range, rc_error *err)
{
	rc_status	status = RC_OK;

	if (file->target != UINT64_MAX)
	{
		file->key.len = 0;
		if (load_data_block_from(file, file->target, -1, err) != RC_OK)
			return err->status;
		file->paused = file->target >= file->stop_offset;
		if (!file->paused && !peek_row_key(file->rest, &file->key))
			return malformed_cell_error(file, err);
	}
	while (status == RC_OK && is_before_range_start(file, range))
		status = rc_cursor_read_row(file, err);
	return status;
}
