/*
 * hfile_writer.c
 *		Writes the cells of one column family as an HFile of version 3.
 *
 * The file has data blocks, among which lie leaf index blocks and Bloom chunks.  Then come the intermediate index
 * blocks, the root index, an empty index of meta blocks, the file info, the index of the Bloom filter and the trailer.
 * Cells have neither tags nor sequence numbers: a bulk load gives all cells of a file one sequence number.
 *
 * A region server checks only the first and the last row of a file that it loads, so the order of the cells is checked
 * here.  Upstream: HFileWriterImpl, StoreFileWriter, HFileOutputFormat2, FastDiffDeltaEncoder, FixedFileTrailer.
 */
#include "hfile_output.h"

#include "regionclient/wire/cells.h"
#include "regionclient/wire/field.h"
#include "regionclient/hfile_writer.h"

/* HConstants.DEFAULT_BLOCKSIZE, in bytes. */
#define DEFAULT_BLOCK_SIZE	65536

/* Upper limit on a family's BLOCKSIZE, which bounds the writer's memory. */
#define MAX_BLOCK_SIZE		(16 * 1024 * 1024)

/*
 * Maximum bytes of a cell.  Block sizes are Java ints, and must also fit the block's earlier cells and any growth by
 * compression.
 */
#define MAX_CELL_SIZE		((size_t) 1 << 30)

/* Offset of the row in a cell's key, after the two-byte row length. */
#define KEY_ROW_OFFSET				2

/* KeyValue.Type.Maximum sorts before all other types. */
#define KEYVALUE_TYPE_MAXIMUM	255

/* BufferedDataBlockEncoder: offset of the cells' unencoded size in an encoded block, after the encoding ID. */
#define UNENCODED_SIZE_OFFSET	2

/* Maximum bytes of a FAST_DIFF cell besides its key and value: the flags and three varints. */
#define FAST_DIFF_MAX_OVERHEAD		(1 + 3 * 5)

/* Maximum timestamp bytes shared with the previous cell; FastDiffDeltaEncoder stores the count in three bits. */
#define MAX_TIMESTAMP_PREFIX_BYTES	7

/*
 * FixedFileTrailer: a file ends with its minor version, which is HFileReaderImpl.MAX_MINOR_VERSION, and its
 * major version.
 */
#define HFILE_VERSION_3_3	(3 << 24 | 3)

/* FixedFileTrailer writes and accepts this name for the comparator of user tables in every release. */
#define COMPARATOR_CLASS_NAME	"org.apache.hadoop.hbase.KeyValue$KVComparator"

/* The byte that HBase's Bytes.toBytes(boolean) writes for false. */
#define JAVA_FALSE			0x00

struct rc_hfile_writer
{
	const rc_host *host;
	int64_t		now;
	size_t		block_size;
	bool		uses_fast_diff;
	bool		has_bloom_filter;
	bool		finished;
	uint8_t		family[1 + MAX_FAMILY]; /* length byte and family name, as in a key */

	rc_block_writer blocks;
	rc_index_writer index;
	rc_bloom_writer bloom;

	rc_buf		key;			/* key of the cell being added */
	rc_buf		last_key;

	/* The current data block */
	rc_buf		block;
	size_t		block_cells_size;	/* unencoded size of the block's cells; 0 if it is empty */
	rc_buf		index_key;
	size_t		last_value_at;	/* FAST_DIFF: offset of the previous cell's value in the block */
	size_t		last_value_len;

	/* Statistics for the file info and the trailer */
	uint64_t	last_block_offset;
	uint64_t	ncells;
	uint64_t	key_bytes;
	uint64_t	value_bytes;
	uint64_t	family_markers;
	uint64_t	oldest;
	uint64_t	newest;
	uint64_t	earliest_put;
};

/* ----- the family's settings ----- */

/* Returns the value of a family's attribute, or an empty value if it is not set. */
static rc_bytes
family_attribute_value(const rc_family_desc *family, const char *name)
{
	for (size_t i = 0; i < family->nattributes; i++)
		if (rc_bytes_equal(family->attributes[i].name, rc_bytes_cstr(name)))
			return family->attributes[i].value;
	return rc_bytes_of(NULL, 0);
}

static bool
is_unset_or_none(rc_bytes value)
{
	return value.len == 0 || rc_bytes_is_any_case(value, "NONE");
}

/*
 * Chooses the codec for a family.  Every server reads GZ, so GZ replaces the codecs that this writer lacks, and ZSTD,
 * whose framing differs among servers.
 */
static int
choose_codec_for_family(const rc_family_desc *family)
{
	rc_bytes	name = family_attribute_value(family, "COMPRESSION");

	if (is_unset_or_none(name))
		return CODEC_NONE;
	if (rc_bytes_is_any_case(name, "SNAPPY"))
		return CODEC_SNAPPY;
	if (rc_bytes_is_any_case(name, "LZ4"))
		return CODEC_LZ4;
	return CODEC_GZ;
}

static size_t
block_size_of(const rc_family_desc *family)
{
	rc_bytes	digits = family_attribute_value(family, "BLOCKSIZE");
	size_t		size = 0;

	for (size_t i = 0; i < digits.len; i++)
	{
		if (digits.data[i] < '0' || digits.data[i] > '9')
			return DEFAULT_BLOCK_SIZE;
		size = size * 10 + (size_t) (digits.data[i] - '0');
		if (size > MAX_BLOCK_SIZE)
			return MAX_BLOCK_SIZE;
	}
	return size > 0 ? size : DEFAULT_BLOCK_SIZE;
}

rc_status
rc_hfile_writer_open(const rc_host *host, const rc_family_desc *family, int64_t now,
					 rc_hfile_writer **writer, rc_error *err)
{
	rc_buf		empty = {.host = host};
	rc_hfile_writer *w;

	*writer = NULL;
	if (family->name.len == 0 || family->name.len > MAX_FAMILY)
		return rc_error_set(err, RC_INVALID, "the name of a column family must have 1 to %d bytes", MAX_FAMILY);
	if ((w = host->alloc(host->ctx, sizeof(rc_hfile_writer))) == NULL)
		return rc_no_memory(err);
	*w = (rc_hfile_writer) {.host = host,.now = now,.key = empty,.last_key = empty,.block = empty,.index_key = empty};
	w->block_size = block_size_of(family);
	w->uses_fast_diff = !is_unset_or_none(family_attribute_value(family, "DATA_BLOCK_ENCODING"));
	w->has_bloom_filter = !rc_bytes_is_any_case(family_attribute_value(family, "BLOOMFILTER"), "NONE");
	w->oldest = w->earliest_put = INT64_MAX;
	w->family[0] = (uint8_t) family->name.len;
	memcpy(w->family + 1, family->name.data, family->name.len);
	rc_block_writer_init(&w->blocks, host, choose_codec_for_family(family));
	rc_index_writer_init(&w->index, host);
	rc_bloom_writer_init(&w->bloom, host);
	*writer = w;
	return RC_OK;
}

void
rc_hfile_writer_close(rc_hfile_writer *writer)
{
	if (writer == NULL)
		return;
	rc_block_writer_free(&writer->blocks);
	rc_index_writer_free(&writer->index);
	rc_bloom_writer_free(&writer->bloom);
	rc_buf_free(&writer->key);
	rc_buf_free(&writer->last_key);
	rc_buf_free(&writer->block);
	rc_buf_free(&writer->index_key);
	writer->host->free(writer->host->ctx, writer);
}

/* ----- keys ----- */

static inline size_t
shared_prefix_length(const uint8_t *a, const uint8_t *b, size_t limit)
{
	size_t		n = 0;

	while (n + sizeof(uint64_t) <= limit && memcmp(a + n, b + n, sizeof(uint64_t)) == 0)
		n += sizeof(uint64_t);
	while (n < limit && a[n] == b[n])
		n++;
	return n;
}

static inline size_t
family_bytes_in_key(const rc_hfile_writer *writer)
{
	return 1 + (size_t) writer->family[0];
}

static inline rc_bytes
row_of_cell_key(const rc_buf *key)
{
	return rc_bytes_of(key->data + KEY_ROW_OFFSET, rc_load_u16(key->data));
}

static inline uint64_t
timestamp_of_cell_key(const rc_buf *key)
{
	return rc_load_u64(key->data + key->len - KEY_TIME_AND_TYPE_BYTES);
}

static bool
build_cell_key(rc_hfile_writer *writer, rc_bytes row, const rc_cell *cell)
{
	size_t		len = KEY_ROW_OFFSET + row.len + family_bytes_in_key(writer) + cell->qualifier.len +
		KEY_TIME_AND_TYPE_BYTES;
	uint8_t    *to;

	writer->key.len = 0;
	if ((to = rc_buf_reserve(&writer->key, len)) == NULL)
		return false;
	rc_store_u16(to, (uint16_t) row.len);
	to = rc_bytes_append(to + KEY_ROW_OFFSET, row);
	to = rc_bytes_append(to, rc_bytes_of(writer->family, family_bytes_in_key(writer)));
	to = rc_bytes_append(to, cell->qualifier);
	rc_store_u64(to, cell->timestamp);
	to[KEY_TIME_AND_TYPE_BYTES - 1] = cell->type;
	writer->key.len = len;
	return true;
}

/* Returns whether a cell sorts after the previous cell of the same row.  Timestamps and types sort descending. */
static bool
sorts_after_previous_cell(const rc_hfile_writer *writer, const rc_cell *cell)
{
	const rc_buf *last = &writer->last_key;
	size_t		at = KEY_ROW_OFFSET + row_of_cell_key(last).len + family_bytes_in_key(writer);
	int			order = rc_bytes_compare(cell->qualifier,
										 rc_bytes_of(last->data + at, last->len - KEY_TIME_AND_TYPE_BYTES - at));

	if (order != 0)
		return order > 0;
	if (cell->timestamp != timestamp_of_cell_key(last))
		return cell->timestamp < timestamp_of_cell_key(last);
	return cell->type < last->data[last->len - 1];
}

/* ----- data blocks ----- */

/*
 * Makes the index key of a new block.  If the block begins a row, the key is the lowest key of the shortest row prefix
 * that sorts after the previous block, so that a Get of the row skips that block.  The first block uses its first
 * cell's key, which HBase takes as the file's first key.
 */
static void
make_index_key(rc_hfile_writer *writer, bool begins_row)
{
	rc_buf	   *out = &writer->index_key;

	rc_buf_reset(out);
	if (begins_row && writer->ncells > 0)
	{
		rc_bytes	row = row_of_cell_key(&writer->key);
		rc_bytes	last = row_of_cell_key(&writer->last_key);
		size_t		len = shared_prefix_length(row.data, last.data, rc_min(row.len, last.len)) + 1;

		RC_ASSERT(rc_bytes_compare(last, row) < 0 && len <= row.len);
		rc_buf_put_u16(out, (uint16_t) len);
		rc_buf_put(out, row.data, len);
		rc_buf_put_u8(out, 0);
		rc_buf_put_u64(out, INT64_MAX);
		rc_buf_put_u8(out, KEYVALUE_TYPE_MAXIMUM);
	}
	else
		rc_buf_put(out, writer->key.data, writer->key.len);
	writer->blocks.failed |= out->failed;
}

static void
begin_data_block(rc_hfile_writer *writer, bool begins_row)
{
	make_index_key(writer, begins_row);
	if (writer->uses_fast_diff)
	{
		rc_buf_put_u16(&writer->block, FAST_DIFF);
		rc_buf_put_u32(&writer->block, 0);
	}
}

static void
end_data_block(rc_hfile_writer *writer)
{
	rc_block_extent block;

	RC_ASSERT(writer->block_cells_size > 0);
	if (writer->uses_fast_diff)
		rc_store_u32(writer->block.data + UNENCODED_SIZE_OFFSET, (uint32_t) writer->block_cells_size);
	block = rc_block_write(&writer->blocks, writer->uses_fast_diff ? RC_BLOCK_ENCODED_DATA : RC_BLOCK_DATA,
						   &writer->block);
	rc_index_writer_add(&writer->index, &writer->blocks, block, rc_buf_bytes(&writer->index_key));
	writer->last_block_offset = block.offset;
	writer->block_cells_size = 0;
}

static inline uint8_t *
store_varint(uint8_t *to, size_t value)
{
	for (; value >= 0x80; value >>= 7)
		*to++ = (uint8_t) (value | 0x80);
	*to = (uint8_t) value;
	return to + 1;
}

/*
 * Stores an unencoded cell with the key writer->key.  Like the store functions below, it writes at `to` and returns
 * the new end of the block.
 */
static uint8_t *
store_unencoded_cell(const rc_hfile_writer *writer, uint8_t *to, rc_bytes value)
{
	rc_store_u64(to, (uint64_t) writer->key.len << 32 | value.len);
	to = rc_bytes_append(to + RC_CELL_HEADER_SIZE, rc_buf_bytes(&writer->key));
	return rc_bytes_append(to, value);
}

static uint8_t *
store_encoded_value(rc_hfile_writer *writer, uint8_t *to, rc_bytes value)
{
	writer->last_value_at = (size_t) (to - writer->block.data);
	writer->last_value_len = value.len;
	return rc_bytes_append(to, value);
}

/* Stores the first cell of an encoded block, which has no flags and shares no prefix. */
static uint8_t *
store_first_encoded_cell(rc_hfile_writer *writer, uint8_t *to, rc_bytes value)
{
	*to++ = 0;
	to = store_varint(to, writer->key.len);
	to = store_varint(to, value.len);
	to = store_varint(to, 0);
	return store_encoded_value(writer, rc_bytes_append(to, rc_buf_bytes(&writer->key)), value);
}

/* Stores the row and qualifier, without the prefix shared with the previous key.  The family is never repeated. */
static uint8_t *
store_row_and_qualifier(const rc_hfile_writer *writer, uint8_t *to)
{
	const rc_buf *key = &writer->key;
	size_t		row_end = KEY_ROW_OFFSET + row_of_cell_key(key).len;
	size_t		at = shared_prefix_length(key->data, writer->last_key.data,
										  rc_min(key->len, writer->last_key.len) - KEY_TIME_AND_TYPE_BYTES);

	to = store_varint(to, at);
	if (at < row_end)
	{
		to = rc_bytes_append(to, rc_bytes_of(key->data + at, row_end - at));
		at = row_end + family_bytes_in_key(writer);
	}
	return rc_bytes_append(to, rc_bytes_of(key->data + at, key->len - KEY_TIME_AND_TYPE_BYTES - at));
}

/* Stores a later cell of an encoded block as its difference from the previous cell. */
static uint8_t *
store_cell_as_difference(rc_hfile_writer *writer, uint8_t *to, rc_bytes value)
{
	const uint8_t *tail = writer->key.data + writer->key.len - KEY_TIME_AND_TYPE_BYTES;
	const uint8_t *last_tail = writer->last_key.data + writer->last_key.len - KEY_TIME_AND_TYPE_BYTES;
	size_t		shared_time = shared_prefix_length(tail, last_tail, MAX_TIMESTAMP_PREFIX_BYTES);
	bool		same_value =
		rc_bytes_equal(value, rc_bytes_of(writer->block.data + writer->last_value_at, writer->last_value_len));
	int			same = 0;
	size_t		tail_len = KEY_TIME_AND_TYPE_BYTES;

	if (writer->key.len == writer->last_key.len)
		same |= DIFF_FLAG_SAME_KEY_LENGTH;
	if (value.len == writer->last_value_len)
		same |= DIFF_FLAG_SAME_VALUE_LENGTH;
	if (tail[KEY_TIME_AND_TYPE_BYTES - 1] == last_tail[KEY_TIME_AND_TYPE_BYTES - 1])
	{
		same |= DIFF_FLAG_SAME_TYPE;
		tail_len--;
	}
	*to++ = (uint8_t) ((size_t) same << FAST_DIFF_FLAG_SHIFT | (same_value ? FAST_DIFF_FLAG_SAME_VALUE : 0) |
					   shared_time);
	if (!(same & DIFF_FLAG_SAME_KEY_LENGTH))
		to = store_varint(to, writer->key.len);
	if (!(same & DIFF_FLAG_SAME_VALUE_LENGTH))
		to = store_varint(to, value.len);
	to = store_row_and_qualifier(writer, to);
	to = rc_bytes_append(to, rc_bytes_of(tail + shared_time, tail_len - shared_time));
	if (same_value)
		return to;
	return store_encoded_value(writer, to, value);
}

static bool
add_cell_to_block(rc_hfile_writer *writer, rc_bytes value)
{
	uint8_t    *to = rc_buf_reserve(&writer->block, FAST_DIFF_MAX_OVERHEAD + writer->key.len + value.len);

	if (to == NULL)
		return false;
	if (!writer->uses_fast_diff)
		to = store_unencoded_cell(writer, to, value);
	else if (writer->block_cells_size == 0)
		to = store_first_encoded_cell(writer, to, value);
	else
		to = store_cell_as_difference(writer, to, value);
	writer->block.len = (size_t) (to - writer->block.data);
	RC_ASSERT(writer->block.len <= writer->block.cap);
	writer->block_cells_size += RC_CELL_HEADER_SIZE + writer->key.len + value.len;
	return true;
}

/* ----- cells ----- */

static rc_status
check_writer_is_usable(const rc_hfile_writer *writer, rc_error *err)
{
	if (writer->blocks.failed)
		return rc_no_memory(err);
	if (writer->finished)
		return rc_error_set(err, RC_INVALID, "the HFile is already finished");
	return RC_OK;
}

/* Validates a cell.  The timestamp Long.MAX_VALUE ("use the server's time") is refused: a bulk load would keep it. */
static rc_status
validate_cell(rc_bytes row, const rc_cell *cell, rc_error *err)
{
	if (row.len == 0 || row.len > MAX_ROW)
		return rc_error_set(err, RC_INVALID, "a row key must have 1 to %d bytes", MAX_ROW);
	if (cell->timestamp >= INT64_MAX)
		return rc_error_set(err, RC_INVALID, "the timestamp of a cell is out of range");
	if (!rc_cell_type_fits(cell->type, true))
		return rc_error_set(err, RC_INVALID, "a cell of type %d is neither a Put nor a delete marker", cell->type);
	if (cell->qualifier.len > MAX_CELL_SIZE || cell->value.len > MAX_CELL_SIZE - cell->qualifier.len)
		return rc_error_set(err, RC_TOO_LARGE, "a cell of an HFile can have at most %zu bytes", MAX_CELL_SIZE);
	return RC_OK;
}

/*
 * Updates the file's statistics.  A column or family delete marker hides all older cells, so it extends the time range
 * down to 0, as in TimeRangeTracker.
 */
static void
update_file_statistics(rc_hfile_writer *writer, const rc_cell *cell)
{
	bool		hides_older_cells = cell->type == RC_CELL_DELETE_COLUMN || cell->type == RC_CELL_DELETE_FAMILY;
	uint64_t	affects_from = hides_older_cells ? 0 : cell->timestamp;

	writer->ncells++;
	writer->key_bytes += writer->key.len;
	writer->value_bytes += cell->value.len;
	writer->family_markers += cell->type == RC_CELL_DELETE_FAMILY || cell->type == RC_CELL_DELETE_FAMILY_VERSION;
	writer->oldest = rc_min(writer->oldest, affects_from);
	writer->newest = rc_max(writer->newest, cell->timestamp);
	if (cell->type == RC_CELL_PUT && cell->timestamp < writer->earliest_put)
		writer->earliest_put = cell->timestamp;
}

/* Appends a valid cell.  A full Bloom chunk also ends the data block, since it must follow the blocks of its rows. */
static bool
append_cell(rc_hfile_writer *writer, rc_bytes row, const rc_cell *cell, bool begins_row)
{
	bool		enters_filter = begins_row && writer->has_bloom_filter;
	bool		ends_chunk = enters_filter && rc_bloom_writer_is_full(&writer->bloom);
	rc_buf		spare = writer->last_key;

	if (!build_cell_key(writer, row, cell))
		return false;
	if (ends_chunk || writer->block_cells_size >= writer->block_size)
		end_data_block(writer);
	if (ends_chunk)
		rc_bloom_write_chunk(&writer->bloom, &writer->blocks);
	if (enters_filter)
		rc_bloom_writer_add(&writer->bloom, &writer->blocks, row);
	if (writer->block_cells_size == 0)
		begin_data_block(writer, begins_row);
	if (!add_cell_to_block(writer, cell->value))
		return false;
	update_file_statistics(writer, cell);
	writer->last_key = writer->key;
	writer->key = spare;
	return true;
}

rc_status
rc_hfile_writer_add(rc_hfile_writer *writer, rc_bytes row, const rc_cell *cell, rc_error *err)
{
	rc_status	status = check_writer_is_usable(writer, err);
	int			order;

	if (status != RC_OK || (status = validate_cell(row, cell, err)) != RC_OK)
		return status;
	order = writer->ncells > 0 ? rc_bytes_compare(row, row_of_cell_key(&writer->last_key)) : 1;
	if (order < 0 || (order == 0 && !sorts_after_previous_cell(writer, cell)))
		return rc_error_set(err, RC_INVALID, "a cell of an HFile does not sort after the one before it");
	if (!append_cell(writer, row, cell, order > 0))
		writer->blocks.failed = true;
	if (writer->blocks.failed)
		return rc_no_memory(err);
	return RC_OK;
}

rc_bytes
rc_hfile_writer_take_output(rc_hfile_writer *writer)
{
	rc_bytes	ready = rc_bytes_of(writer->blocks.ready.data, writer->blocks.failed ? 0 : writer->blocks.ready.len);

	writer->blocks.ready.len = 0;
	return ready;
}

/* ----- the end of the file ----- */

static void
put_file_info_entry(rc_buf *out, const char *name, rc_bytes value)
{
	rc_field_put_pair(out, FILE_INFO_PAIR_FIELD, rc_bytes_cstr(name), value);
}

/* Appends a file info entry with an integer.  `size` is the width of its Java type in bytes. */
static void
put_file_info_number(rc_buf *out, const char *name, uint64_t number, size_t size)
{
	uint8_t		bytes[sizeof(uint64_t)];

	rc_store_u64(bytes, number);
	put_file_info_entry(out, name, rc_bytes_of(bytes + sizeof(bytes) - size, size));
}

/* Builds the file info.  The entry names are those of HStoreFile, HFileInfo and HFileDataBlockEncoder. */
static void
put_file_info(const rc_hfile_writer *writer, rc_buf *out)
{
	uint8_t		time_range[2 * sizeof(int64_t)];
	size_t		message;

	rc_store_u64(time_range, writer->oldest);
	rc_store_u64(time_range + sizeof(int64_t), writer->newest);
	rc_buf_put(out, MAGIC_PROTOBUF, strlen(MAGIC_PROTOBUF));
	message = out->len;
	if (writer->has_bloom_filter)
	{
		put_file_info_entry(out, "BLOOM_FILTER_TYPE", rc_bytes_cstr("ROW"));
		put_file_info_entry(out, "LAST_BLOOM_KEY", row_of_cell_key(&writer->last_key));
	}
	if (writer->uses_fast_diff)
		put_file_info_entry(out, "DATA_BLOCK_ENCODING", rc_bytes_cstr("FAST_DIFF"));
	put_file_info_entry(out, "BULKLOAD_SOURCE_TASK", rc_bytes_cstr("regionclient"));
	put_file_info_number(out, "BULKLOAD_TIMESTAMP", (uint64_t) writer->now, sizeof(int64_t));
	put_file_info_number(out, "DELETE_FAMILY_COUNT", writer->family_markers, sizeof(int64_t));
	put_file_info_number(out, "EARLIEST_PUT_TS", writer->earliest_put, sizeof(int64_t));
	put_file_info_number(out, "EXCLUDE_FROM_MINOR_COMPACTION", JAVA_FALSE, 1);
	/* Otherwise periodic major compactions would skip a store with only this file, and keep its markers and codec. */
	put_file_info_number(out, "MAJOR_COMPACTION_KEY", JAVA_FALSE, 1);
	put_file_info_entry(out, "TIMERANGE", rc_bytes_of(time_range, sizeof(time_range)));
	put_file_info_number(out, "hfile.AVG_KEY_LEN", writer->key_bytes / writer->ncells, sizeof(int32_t));
	put_file_info_number(out, "hfile.AVG_VALUE_LEN", writer->value_bytes / writer->ncells, sizeof(int32_t));
	put_file_info_number(out, "hfile.CREATE_TIME_TS", (uint64_t) writer->now, sizeof(int64_t));
	put_file_info_entry(out, "hfile.LASTKEY", rc_buf_bytes(&writer->last_key));
	rc_field_end(out, message);
}

static void
write_trailer(rc_hfile_writer *writer, uint64_t info_offset)
{
	rc_buf	   *out = &writer->blocks.ready;
	uint8_t    *trailer = rc_buf_reserve(out, V3_TRAILER_BYTES);
	size_t		end = out->len + V3_TRAILER_BYTES;
	size_t		message = out->len + MAGIC_SIZE;

	if (trailer == NULL)
	{
		writer->blocks.failed = true;
		return;
	}
	rc_buf_put(out, MAGIC_TRAILER, MAGIC_SIZE);
	rc_field_put_varint(out, TRAILER_FILE_INFO_OFFSET_FIELD, info_offset);
	rc_field_put_varint(out, TRAILER_ROOT_INDEX_OFFSET_FIELD, writer->index.root_offset);
	rc_field_put_varint(out, TRAILER_INDEX_BYTES_FIELD, writer->index.plain_bytes);
	rc_field_put_varint(out, TRAILER_PLAIN_BYTES_FIELD, writer->blocks.plain_bytes + V3_TRAILER_BYTES);
	rc_field_put_varint(out, TRAILER_INDEX_ENTRIES_FIELD, writer->index.nroot_entries);
	rc_field_put_varint(out, TRAILER_META_BLOCKS_FIELD, 0);
	rc_field_put_varint(out, TRAILER_CELL_COUNT_FIELD, writer->ncells);
	rc_field_put_varint(out, TRAILER_INDEX_LEVELS_FIELD, writer->index.nlevels);
	rc_field_put_varint(out, TRAILER_FIRST_BLOCK_FIELD, 0);
	rc_field_put_varint(out, TRAILER_LAST_BLOCK_FIELD, writer->last_block_offset);
	rc_field_put_bytes(out, TRAILER_COMPARATOR_FIELD, rc_bytes_cstr(COMPARATOR_CLASS_NAME));
	rc_field_put_varint(out, TRAILER_CODEC_FIELD, (uint64_t) writer->blocks.codec);
	rc_field_end(out, message);
	memset(out->data + out->len, 0, end - out->len);
	rc_store_u32(out->data + end - sizeof(uint32_t), HFILE_VERSION_3_3);
	out->len = end;
}

rc_status
rc_hfile_writer_finish(rc_hfile_writer *writer, rc_error *err)
{
	rc_block_writer *blocks = &writer->blocks;
	rc_status	status = check_writer_is_usable(writer, err);
	rc_block_extent info;

	if (status != RC_OK)
		return status;
	if (writer->ncells == 0)
		return rc_error_set(err, RC_INVALID, "an HFile must have a cell");
	writer->finished = true;
	end_data_block(writer);
	if (writer->has_bloom_filter)
		rc_bloom_write_chunk(&writer->bloom, blocks);
	if (blocks->failed)
		return rc_no_memory(err);
	rc_index_writer_finish(&writer->index, blocks);
	/* Write the empty meta block index, from the data block buffer, which is now empty. */
	rc_block_write(blocks, RC_BLOCK_ROOT_INDEX, &writer->block);
	put_file_info(writer, &writer->block);
	info = rc_block_write(blocks, RC_BLOCK_FILE_INFO, &writer->block);
	if (writer->has_bloom_filter)
		rc_bloom_write_meta(&writer->bloom, blocks);
	write_trailer(writer, info.offset);
	return blocks->failed ? rc_no_memory(err) : RC_OK;
}
