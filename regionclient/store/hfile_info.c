/*
 * hfile_info.c
 *		Reads the metadata of a store file from its trailer and its file info block.
 *
 * The trailer has no checksum, so it is used only to locate blocks that have one.  The data blocks are found through
 * the index.
 * Upstream: FixedFileTrailer, HFileInfo, HStoreFile.open, TimeRangeTracker; HFile.proto.
 */
#include "hfile_format.h"

#include "regionclient/wire/field.h"

/* HFile version 2 has a shorter trailer and no tags.  Its trailer is protobuf from version 2.2 (HBase 0.96) on. */
#define V2_TRAILER_BYTES		212
#define V2_MIN_MINOR_VERSION	2

/* Bytes of a cell besides key and value: their two lengths, and the shortest sequence ID. */
#define CELL_OVERHEAD_BYTES		9

/* Prefix of the sequence ID in the name of a bulk-loaded file. */
#define SEQ_ID_PREFIX		"SeqId_"

/* ----- file info: pairs of names and values ----- */

/* Returns the value of a file info entry; its data is NULL if there is no such entry. */
static rc_bytes
find_file_info_value(rc_bytes pairs, const char *name)
{
	rc_bytes	first;
	rc_bytes	second;
	rc_reader	r;
	rc_field	f;

	for (rc_reader_init(&r, pairs); rc_field_next(&r, &f);)
		if (rc_field_find_bytes(f.bytes, FILE_INFO_NAME_FIELD, &first) && rc_bytes_equal(first, rc_bytes_cstr(name)) &&
			rc_field_find_bytes(f.bytes, FILE_INFO_VALUE_FIELD, &second))
			return second;
	return rc_bytes_of(NULL, 0);
}

static uint64_t
find_file_info_number(rc_bytes pairs, const char *name)
{
	rc_bytes	value = find_file_info_value(pairs, name);
	uint64_t	number = 0;

	for (size_t i = 0; i < value.len; i++)
		number = number << 8 | value.data[i];
	return number;
}

/* Sets the file's sequence ID, and whether and when it was written for a bulk load, from its name and file info. */
static void
set_sequence_id(rc_hfile *file, rc_bytes pairs)
{
	rc_bytes	name = file->listed->name;
	size_t		at = strlen(SEQ_ID_PREFIX);
	bool		keeps_own = find_file_info_number(pairs, "SKIP_RESET_SEQ_ID") != 0;
	bool		in_bulk;

	while (at < name.len && memcmp(name.data + at - strlen(SEQ_ID_PREFIX), SEQ_ID_PREFIX, strlen(SEQ_ID_PREFIX)) != 0)
		at++;
	in_bulk = at < name.len || find_file_info_value(pairs, "BULKLOAD_TIMESTAMP").len > 0;
	if (find_file_info_value(pairs, "BULKLOAD_TIMESTAMP").len > 0)
		file->facts.written_for_bulk = (int64_t) find_file_info_number(pairs, "BULKLOAD_TIMESTAMP");
	else
		file->facts.written_for_bulk = INT64_MAX;
	file->facts.sequence = at < name.len ? 0 : find_file_info_number(pairs, "MAX_SEQ_ID_KEY");
	for (; at < name.len && name.data[at] != '_'; at++)
		file->facts.sequence = file->facts.sequence * 10 + (uint8_t) (name.data[at] - '0');
	file->facts.sequence += file->listed->top + (in_bulk && keeps_own);
	file->facts.loaded_in_bulk = in_bulk && !keeps_own;
}

static rc_status
parse_file_info_block(rc_hfile *file, const rc_block *info, rc_error *err)
{
	rc_bytes	pairs;
	rc_bytes	value;
	rc_reader	r;
	bool		has_times;

	rc_reader_init(&r, info->data);
	r.failed |= !rc_reader_skip_if_next(&r, MAGIC_PROTOBUF);
	pairs = rc_reader_delimited(&r);
	if (r.failed || !rc_field_find_bytes(pairs, FILE_INFO_PAIR_FIELD, &value))
		return rc_store_damaged_file_error(err, file->path, "its file info is malformed");
	value = find_file_info_value(pairs, "INDEX_BLOCK_ENCODING");
	if (value.len > 0 && !rc_bytes_equal(value, rc_bytes_cstr("NONE")))
		return rc_error_set(err, RC_UNSUPPORTED, "file \"%s\" has an encoded index, which only HBase reads",
							file->path);
	file->facts.form.sequence = find_file_info_number(pairs, "KEY_VALUE_VERSION") == 1;
	file->facts.form.tags = find_file_info_value(pairs, "hfile.MAX_TAGS_LEN").len > 0;
	file->facts.form.compressed_tags = find_file_info_number(pairs, "hfile.MAX_TAGS_LEN") > 0 &&
		find_file_info_number(pairs, "hfile.TAGS_COMPRESSED") != 0;
	file->facts.cell_bytes = CELL_OVERHEAD_BYTES + (double) find_file_info_number(pairs, "hfile.AVG_KEY_LEN") +
		(double) find_file_info_number(pairs, "hfile.AVG_VALUE_LEN");
	rc_row_of_cell_key(find_file_info_value(pairs, "hfile.LASTKEY"), &file->facts.last_row);
	/* HBase 2.0 wrote TIMERANGE as protobuf, and a tool may leave it at its initial, empty value.  Ignore both. */
	value = find_file_info_value(pairs, "TIMERANGE");
	has_times = value.len == 16 && memcmp(value.data, MAGIC_PROTOBUF, 4) != 0 &&
		(int64_t) rc_load_u64(value.data) <= (int64_t) rc_load_u64(value.data + 8) &&
		(int64_t) rc_load_u64(value.data) >= 0;
	file->facts.oldest = has_times ? (int64_t) rc_load_u64(value.data) : 0;
	file->facts.newest = has_times ? (int64_t) rc_load_u64(value.data + 8) : INT64_MAX;
	set_sequence_id(file, pairs);
	if (rc_bytes_equal(find_file_info_value(pairs, "BLOOM_FILTER_TYPE"), rc_bytes_cstr("ROW")))
		file->facts.bloom_offset = info->end;
	else
		file->facts.bloom_offset = 0;
	return RC_OK;
}

/* ----- the trailer ----- */

/*
 * Reads the trailer's protobuf message into file->scratch.  A file's last four bytes are its minor and major version.
 */
static rc_status
read_trailer(rc_hfile *file, rc_bytes *message, rc_error *err)
{
	size_t		len = rc_min(file->facts.size, V3_TRAILER_BYTES);
	uint32_t	major;
	rc_reader	r;

	rc_buf_reset(&file->scratch);
	if (rc_hfile_read_bytes(file, file->facts.size - len, len, &file->scratch, err) != RC_OK)
		return err->status;
	major = len >= 4 ? rc_load_u32(file->scratch.data + len - 4) & 0xFFFFFF : 0;
	if (major == 4 || (major == 2 && file->scratch.data[len - 4] < V2_MIN_MINOR_VERSION))
		return rc_error_set(err, RC_UNSUPPORTED,
							"file \"%s\" has version %u.%u of the HFile format, which only HBase reads", file->path,
							major, file->scratch.data[len - 4]);
	rc_reader_init(&r, rc_buf_bytes(&file->scratch));
	if (major == 2)
		rc_reader_bytes(&r, len - V2_TRAILER_BYTES);
	r.failed |= !rc_reader_skip_if_next(&r, MAGIC_TRAILER);
	*message = rc_reader_delimited(&r);
	if ((major != 2 && major != 3) || r.failed)
		return rc_store_damaged_file_error(err, file->path, "it does not end as a store file does");
	return RC_OK;
}

/* Reads the fields of the trailer.  *key is the encryption key, or empty. */
static bool
find_trailer_fields(rc_bytes trailer, rc_hfile_metadata *facts, uint64_t *info_offset, rc_bytes *key)
{
	return rc_field_find_varint(trailer, TRAILER_FILE_INFO_OFFSET_FIELD, info_offset) &&
		rc_field_find_varint(trailer, TRAILER_ROOT_INDEX_OFFSET_FIELD, &facts->data_end) &&
		rc_field_find_varint(trailer, TRAILER_INDEX_ENTRIES_FIELD, &facts->nroot_entries) &&
		rc_field_find_varint(trailer, TRAILER_CELL_COUNT_FIELD, &facts->ncells) &&
		rc_field_find_varint(trailer, TRAILER_INDEX_LEVELS_FIELD, &facts->nlevels) &&
		rc_field_find_varint(trailer, TRAILER_CODEC_FIELD, &facts->codec) &&
		rc_field_find_bytes(trailer, TRAILER_ENCRYPTION_KEY_FIELD, key);
}

static rc_status
parse_trailer(rc_hfile *file, uint64_t *info_offset, rc_error *err)
{
	rc_hfile_metadata *facts = &file->facts;
	rc_bytes	trailer = {NULL, 0};
	rc_bytes	key;

	if (read_trailer(file, &trailer, err) != RC_OK)
		return err->status;
	if (!find_trailer_fields(trailer, facts, info_offset, &key) || facts->nlevels < 1 ||
		facts->nlevels > RC_MAX_INDEX_LEVELS || facts->data_end >= facts->size)
		return rc_store_damaged_file_error(err, file->path, "its trailer is malformed");
	if (key.len > 0)
		return rc_error_set(err, RC_UNSUPPORTED, "file \"%s\" is encrypted, and only HBase has the key", file->path);
	if (rc_unsupported_codec_name(facts->codec) != NULL)
		return rc_error_set(err, RC_UNSUPPORTED, "file \"%s\" is compressed by %s, which only HBase reads",
							file->path, rc_unsupported_codec_name(facts->codec));
	rc_ahead_prefetch_range(file, facts->data_end, facts->size - facts->data_end);
	return RC_OK;
}

/* ----- the facts ----- */

/* Clears bloom_offset unless a Bloom meta block is there: a file may name a filter type without having a filter. */
static rc_status
clear_bloom_offset_if_no_filter(rc_hfile *file, rc_error *err)
{
	static const char magic[] = MAGIC_BLOOM_META;

	rc_buf_reset(&file->scratch);
	if (file->facts.bloom_offset != 0 &&
		rc_hfile_read_bytes(file, file->facts.bloom_offset, strlen(magic), &file->scratch, err) != RC_OK)
		return err->status;
	if (!rc_bytes_equal(rc_buf_bytes(&file->scratch), rc_bytes_cstr(magic)))
		file->facts.bloom_offset = 0;
	return RC_OK;
}

/*
 * Copies the file's metadata (file->facts), followed by the bytes of its last row key, into a new cacheable part,
 * file->info.
 */
static rc_status
copy_metadata_to_cache_entry(rc_hfile *file, rc_error *err)
{
	rc_bytes	last_row = file->facts.last_row;
	rc_hfile_metadata *copy;

	if ((file->info = rc_part_create(file->snapshot->manifest->cache, RC_HFILE_METADATA_CACHE_KEY,
									 sizeof(rc_hfile_metadata) + last_row.len)) == NULL)
		return rc_no_memory(err);
	copy = RC_ITEMS(file->info->memory, rc_hfile_metadata);
	*copy = file->facts;
	copy->last_row.data = (const uint8_t *) (copy + 1);
	rc_bytes_append((uint8_t *) (copy + 1), last_row);
	memcpy(copy->version, rc_file_known_status(file->handle)->version, RC_FILE_VERSION_SIZE);
	return RC_OK;
}

static rc_status
read_hfile_metadata(rc_hfile *file, rc_error *err)
{
	rc_block	info = {.memory.host = file->snapshot->host};
	uint64_t	offset = 0;
	rc_status	status = parse_trailer(file, &offset, err);

	if (status == RC_OK)
		status = rc_hfile_read_block(file, offset, MAGIC_FILE_INFO, &info, err);
	if (status == RC_OK)
		status = parse_file_info_block(file, &info, err);
	if (status == RC_OK)
		status = clear_bloom_offset_if_no_filter(file, err);
	if (status == RC_OK)
		status = copy_metadata_to_cache_entry(file, err);
	rc_buf_free(&info.memory);
	file->facts.last_row = rc_bytes_of(NULL, 0);
	return status == RC_OK ? RC_OK : err->status;
}

/*
 * Loads the file's metadata and index root.  The trailer has no checksum, so the metadata is cached only after the
 * index has been found consistent with it.
 */
rc_status
rc_hfile_load_info(rc_hfile *file, rc_error *err)
{
	bool		is_new = file->info == NULL || file->info->owner == NULL;

	if (file->info == NULL && read_hfile_metadata(file, err) != RC_OK)
		return err->status;
	file->facts = *RC_ITEMS(file->info->memory, rc_hfile_metadata);
	file->stop_offset = file->facts.data_end;
	/* The end of a remote file has just been fetched, and the index of the Bloom filter with it. */
	if (rc_index_load(file, err) != RC_OK || (is_new && file->snapshot->remote && rc_bloom_load(file, err) != RC_OK))
		return err->status;
	if (is_new)
		rc_part_insert(file->info, file->listed);
	return RC_OK;
}
