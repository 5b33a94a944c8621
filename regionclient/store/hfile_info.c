/*
 * hfile_info.c
 *		What a store file says of itself, in its trailer and its block of file info.
 *
 * The trailer has no checksum.  So it says only where blocks are that have one, and which
 * data blocks there are is taken from the index.
 * Upstream: FixedFileTrailer, HFileInfo, HStoreFile.open, TimeRangeTracker; HFile.proto.
 */
#include "store.h"

#include "regionclient/wire/field.h"

#define TRAILER_SIZE	4096
#define TRAILER_MAGIC	"TRABLK\"$"
#define MAJOR_VERSION	3

/* FileTrailerProto */
#define TRAILER_INFO	1
#define TRAILER_INDEX	2
#define TRAILER_ENTRIES	5
#define TRAILER_CELLS	7
#define TRAILER_LEVELS	8
#define TRAILER_CODEC	12
#define TRAILER_KEY		13

/* Bytes of a cell beside key and value: their lengths, and the shortest sequence number. */
#define CELL_FIXED		9

/* What stands before the sequence number in the name of a file that was loaded in bulk. */
#define BULK_MARK		"SeqId_"

/* ----- file info: pairs of names and values ----- */

/* Without data where there is none. */
static rc_bytes
value_of(rc_bytes pairs, const char *name)
{
	rc_bytes	first;
	rc_bytes	second;
	rc_reader	r;
	rc_field	f;

	for (rc_reader_init(&r, pairs); rc_field_next(&r, &f);)
		if (rc_field_find_bytes(f.bytes, 1, &first) && rc_bytes_equal(first, rc_bytes_cstr(name)) && rc_field_find_bytes(f.bytes, 2, &second))
			return second;
	return rc_bytes_of(NULL, 0);
}

static uint64_t
number_of(rc_bytes pairs, const char *name)
{
	rc_bytes	value = value_of(pairs, name);
	uint64_t	number = 0;

	for (size_t i = 0; i < value.len; i++)
		number = number << 8 | value.data[i];
	return number;
}

static bool
skip(rc_reader *r, const char *magic)
{
	return rc_bytes_equal(rc_reader_bytes(r, strlen(magic)), rc_bytes_cstr(magic));
}

static void
take_sequence(rc_hfile *file, rc_bytes pairs)
{
	rc_bytes	name = file->listed->name;
	size_t		at = strlen(BULK_MARK);
	bool		keeps_own = number_of(pairs, "SKIP_RESET_SEQ_ID") != 0;
	bool		in_bulk;

	while (at < name.len && memcmp(name.data + at - strlen(BULK_MARK), BULK_MARK, strlen(BULK_MARK)) != 0)
		at++;
	in_bulk = at < name.len || value_of(pairs, "BULKLOAD_TIMESTAMP").len > 0;
	file->sequence = at < name.len ? 0 : number_of(pairs, "MAX_SEQ_ID_KEY");
	for (; at < name.len && name.data[at] != '_'; at++)
		file->sequence = file->sequence * 10 + (uint8_t) (name.data[at] - '0');
	file->sequence += file->listed->top + (in_bulk && keeps_own);
	file->loaded_in_bulk = in_bulk && !keeps_own;
}

static rc_status
parse_info(rc_hfile *file, rc_error *err)
{
	rc_bytes	pairs;
	rc_bytes	value;
	rc_reader	r;
	bool		has_times;

	rc_reader_init(&r, file->info.data);
	r.failed |= !skip(&r, "PBUF");
	pairs = rc_reader_delimited(&r);
	if (r.failed || !rc_field_find_bytes(pairs, 1, &value))
		return rc_disk_damaged(err, file->path, "its file info is malformed");
	value = value_of(pairs, "INDEX_BLOCK_ENCODING");
	if (value.len > 0 && !rc_bytes_equal(value, rc_bytes_cstr("NONE")))
		return rc_error_set(err, RC_UNSUPPORTED, "file \"%s\" has an encoded index, which only HBase reads", file->path);
	file->form.sequence = number_of(pairs, "KEY_VALUE_VERSION") == 1;
	file->form.tags = value_of(pairs, "hfile.MAX_TAGS_LEN").len > 0;
	file->form.compressed_tags = number_of(pairs, "hfile.MAX_TAGS_LEN") > 0 && number_of(pairs, "hfile.TAGS_COMPRESSED") != 0;
	file->cell_bytes = CELL_FIXED + (double) number_of(pairs, "hfile.AVG_KEY_LEN") + (double) number_of(pairs, "hfile.AVG_VALUE_LEN");
	rc_key_row(value_of(pairs, "hfile.LASTKEY"), &file->last_row);
	/* HBase 2.0 wrote a message there; a tool may leave the range as it is before the first cell */
	value = value_of(pairs, "TIMERANGE");
	has_times = value.len == 16 && memcmp(value.data, "PBUF", 4) != 0 && (int64_t) rc_load_u64(value.data) <= (int64_t) rc_load_u64(value.data + 8) &&
		(int64_t) rc_load_u64(value.data) >= 0;
	file->oldest = has_times ? (int64_t) rc_load_u64(value.data) : 0;
	file->newest = has_times ? (int64_t) rc_load_u64(value.data + 8) : INT64_MAX;
	take_sequence(file, pairs);
	return RC_OK;
}

/* ----- the trailer ----- */

/* Its message, in the file's scratch.  The last three bytes of a file are its major version. */
static rc_status
read_trailer(rc_hfile *file, rc_bytes *message, rc_error *err)
{
	rc_status	status = rc_hfile_bytes(file, 0, 0, &file->scratch, err);
	size_t		len = file->size < TRAILER_SIZE ? file->size : TRAILER_SIZE;
	uint32_t	version;
	rc_reader	r;

	if (status != RC_OK || (status = rc_hfile_bytes(file, file->size - len, len, &file->scratch, err)) != RC_OK)
		return status;
	version = len >= 4 ? rc_load_u32(file->scratch.data + len - 4) & 0xFFFFFF : 0;
	if (version == MAJOR_VERSION - 1 || version == MAJOR_VERSION + 1)
		return rc_error_set(err, RC_UNSUPPORTED, "file \"%s\" has version %u of the HFile format, which only HBase reads", file->path, version);
	rc_reader_init(&r, rc_buf_bytes(&file->scratch));
	r.failed |= !skip(&r, TRAILER_MAGIC);
	*message = rc_reader_delimited(&r);
	return version == MAJOR_VERSION && !r.failed ? RC_OK : rc_disk_damaged(err, file->path, "it does not end as a store file does");
}

rc_status
rc_hfile_load_info(rc_hfile *file, rc_error *err)
{
	rc_bytes	trailer = {NULL, 0};
	rc_bytes	key;
	uint64_t	info;
	uint64_t	entries;
	rc_status	status = read_trailer(file, &trailer, err);

	if (status != RC_OK)
		return status;
	if (!rc_field_find_varint(trailer, TRAILER_INFO, &info) || !rc_field_find_varint(trailer, TRAILER_INDEX, &file->data_end) ||
		!rc_field_find_varint(trailer, TRAILER_ENTRIES, &entries) || !rc_field_find_varint(trailer, TRAILER_CELLS, &file->ncells) ||
		!rc_field_find_varint(trailer, TRAILER_LEVELS, &file->nlevels) || !rc_field_find_varint(trailer, TRAILER_CODEC, &file->codec) ||
		!rc_field_find_bytes(trailer, TRAILER_KEY, &key) || file->nlevels < 1 || file->nlevels > RC_INDEX_LEVELS)
		return rc_disk_damaged(err, file->path, "its trailer is malformed");
	if (key.len > 0)
		return rc_error_set(err, RC_UNSUPPORTED, "file \"%s\" is encrypted, and only HBase has the key", file->path);
	if (rc_inflate_lacks(file->codec) != NULL)
		return rc_error_set(err, RC_UNSUPPORTED, "file \"%s\" is compressed by %s, which only HBase reads", file->path, rc_inflate_lacks(file->codec));
	status = rc_hfile_read(file, info, "FILEINF2", &file->info, err);
	if (status == RC_OK)
		status = parse_info(file, err);
	return status == RC_OK ? rc_index_load(file, entries, err) : status;
}
