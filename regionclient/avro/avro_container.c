/*
 * avro_container.c
 *		Finds the header and the blocks in the bytes of an Avro object container file.
 *
 * A file is a sequence of numbers and of runs of bytes, and the state says which comes next.  Either may be split
 * between two inputs.  A run that lies within one input is not copied, and memory grows only with bytes that have
 * arrived, never with a size that the file claims.
 *
 * Upstream: the section "Object Container Files" of the specification.
 */
#include "avro_parts.h"

#define MAGIC				"Obj\x01"
#define MAGIC_SIZE			4
#define SYNC_MARKER_SIZE	16

/* Upper bound of the size limit, because zlib counts bytes in 32 bits. */
#define MAX_BLOCK_LIMIT_BYTES	((size_t) INT32_MAX)

typedef enum container_parse_state
{
	AT_MAGIC,
	AT_ENTRY_COUNT,				/* This state and the next five parse the metadata map. */
	AT_ENTRIES_SIZE,
	AT_KEY_SIZE,
	AT_KEY,
	AT_VALUE_SIZE,
	AT_VALUE,
	AT_SYNC,
	AT_BLOCK_COUNT,
	AT_BLOCK_SIZE,
	AT_BLOCK					/* the block's data and the sync marker after it */
} container_parse_state;

typedef enum metadata_entry_kind
{
	SCHEMA_ENTRY,
	CODEC_ENTRY,
	SPARK_VERSION_ENTRY,
	SPARK_LEGACY_ENTRY,
	SPARK_ZONE_ENTRY,
	HIVE_PROLEPTIC_ENTRY,
	HIVE_ZONE_ENTRY,
	OTHER_ENTRY
} metadata_entry_kind;

/* Metadata keys defined by the specification, Spark's AvroOutputWriter and Hive's AvroSerDe. */
static const char *const entry_keys[OTHER_ENTRY] = {
	"avro.schema", "avro.codec",
	"org.apache.spark.version", "org.apache.spark.legacyDateTime", "org.apache.spark.timeZone",
	"writer.proleptic", "writer.time.zone"
};

struct rc_avro_file
{
	const rc_host *host;
	size_t		limit;
	container_parse_state state;

	/* The part of a varint or byte string received so far. */
	uint64_t	bits;
	int			shift;
	rc_buf		partial_run;
	size_t		run_size;

	size_t		header_size;
	uint64_t	entries_left;
	metadata_entry_kind entry;
	bool		is_hybrid;
	bool		is_utc;

	rc_avro_schema *schema;
	rc_bytes	block_data;		/* part of the current block that the codec has not yet consumed */
	rc_avro_codec codec;
	uint8_t		sync[SYNC_MARKER_SIZE];
	int64_t		count;
	rc_buf		plain;
};

rc_avro_file *
rc_avro_file_open(const rc_host *host, size_t limit)
{
	rc_avro_file *file = host->alloc(host->ctx, sizeof(*file));

	if (file == NULL)
		return NULL;
	*file = (rc_avro_file) {.host = host,.limit = rc_min(limit, MAX_BLOCK_LIMIT_BYTES)};
	rc_buf_init(&file->partial_run, host);
	rc_buf_init(&file->plain, host);
	return file;
}

void
rc_avro_file_close(rc_avro_file *file)
{
	if (file == NULL)
		return;
	rc_avro_schema_free(file->schema);
	rc_buf_free(&file->partial_run);
	rc_decompressor_close(file->codec.decompressor);
	rc_buf_free(&file->plain);
	file->host->free(file->host->ctx, file);
}

bool
rc_avro_file_is_at_block_end(const rc_avro_file *file)
{
	return file->state == AT_BLOCK_COUNT && file->shift == 0;
}

/* ---- numbers and runs ---- */

static rc_bytes
consume_input_bytes(rc_bytes *input, size_t len)
{
	rc_bytes	taken = rc_bytes_of(input->data, len);

	*input = rc_bytes_after(*input, len);
	return taken;
}

static rc_status
read_varint(rc_avro_file *file, rc_bytes *input, int64_t *number, rc_error *err)
{
	while (input->len > 0)
	{
		uint8_t		byte = *consume_input_bytes(input, 1).data;

		if (file->shift == RC_AVRO_VARINT_MAX_SHIFT && byte > 1)
			return rc_error_set(err, RC_FILE_DAMAGED, "a number has more than 64 bits");
		file->bits |= (uint64_t) (byte & 0x7F) << file->shift;
		file->shift += 7;
		if (byte < 0x80)
		{
			*number = rc_unzigzag(file->bits);
			file->bits = 0;
			file->shift = 0;
			return RC_OK;
		}
	}
	return RC_AGAIN;
}

/* Reads the length of the next byte string, and advances to the state that reads the string. */
static rc_status
read_byte_string_length(rc_avro_file *file, rc_bytes *input, rc_error *err)
{
	int64_t		size = 0;
	rc_status	status = read_varint(file, input, &size, err);

	if (status != RC_OK)
		return status;
	if (size < 0)
		return rc_error_set(err, RC_FILE_DAMAGED, "a length is negative");
	if ((uint64_t) size > file->limit)
		return rc_error_set(err, RC_FILE_TOO_LARGE, "the header or a block has more than %zu bytes", file->limit);
	file->run_size = (size_t) size;
	file->state++;
	return RC_OK;
}

/* Reads a byte string of the given size, buffering it only if it spans several inputs. */
static rc_status
read_byte_string(rc_avro_file *file, rc_bytes *input, size_t size, rc_bytes *run, rc_error *err)
{
	size_t		missing = size - file->partial_run.len;

	*run = consume_input_bytes(input, rc_min(missing, input->len));
	if (run->len == size)
		return RC_OK;
	rc_buf_put(&file->partial_run, run->data, run->len);
	if (file->partial_run.failed)
		return rc_no_memory(err);
	if (file->partial_run.len < size)
		return RC_AGAIN;
	*run = rc_buf_bytes(&file->partial_run);
	rc_buf_reset(&file->partial_run);
	return RC_OK;
}

/* ---- the header ---- */

static rc_status
read_magic(rc_avro_file *file, rc_bytes *input, rc_error *err)
{
	for (size_t i = file->header_size; i < MAGIC_SIZE; i++)
	{
		if (input->len == 0)
			return RC_AGAIN;
		if (*consume_input_bytes(input, 1).data != (uint8_t) MAGIC[i])
			return rc_error_set(err, RC_PROTOCOL, "the file does not begin as an Avro container file does");
	}
	file->state = AT_ENTRY_COUNT;
	return RC_OK;
}

static rc_status
read_metadata_entry_count(rc_avro_file *file, rc_bytes *input, rc_error *err)
{
	int64_t		count = 0;
	rc_status	status = read_varint(file, input, &count, err);

	if (status != RC_OK)
		return status;
	file->entries_left = count < 0 ? 0 - (uint64_t) count : (uint64_t) count;
	if (count == 0)
		file->state = AT_SYNC;
	else if (count < 0)
		file->state = AT_ENTRIES_SIZE;
	else
		file->state = AT_KEY_SIZE;
	return RC_OK;
}

static metadata_entry_kind
metadata_kind_of_key(rc_bytes key)
{
	metadata_entry_kind entry = SCHEMA_ENTRY;

	while (entry < OTHER_ENTRY && !rc_bytes_equal(key, rc_bytes_cstr(entry_keys[entry])))
		entry++;
	return entry;
}

/* Records the calendar and time zone that a metadata entry implies.  Spark 2 has only the hybrid calendar. */
static void
set_calendar_from_metadata(rc_avro_file *file, rc_bytes value)
{
	static const char *const utc[] = {"UTC", "Etc/UTC", "GMT", "Etc/GMT", "Z", "+00:00", NULL};
	bool		is_spark_2 = file->entry == SPARK_VERSION_ENTRY && rc_bytes_start_with(value, rc_bytes_cstr("2."));
	bool		is_hybrid_hive = file->entry == HIVE_PROLEPTIC_ENTRY && rc_bytes_is(value, "false");

	if (file->entry == SPARK_LEGACY_ENTRY || is_spark_2 || is_hybrid_hive)
		file->is_hybrid = true;
	if (file->entry != SPARK_ZONE_ENTRY && file->entry != HIVE_ZONE_ENTRY)
		return;
	for (int i = 0; utc[i] != NULL; i++)
		file->is_utc |= rc_bytes_equal(value, rc_bytes_cstr(utc[i]));
}

static rc_status
apply_metadata_value(rc_avro_file *file, rc_bytes value, rc_error *err)
{
	file->state = --file->entries_left > 0 ? AT_KEY_SIZE : AT_ENTRY_COUNT;
	set_calendar_from_metadata(file, value);
	if (file->entry == CODEC_ENTRY)
		return rc_avro_codec_find(value, &file->codec, err);
	if (file->entry != SCHEMA_ENTRY)
		return RC_OK;
	if (file->schema != NULL)
		return rc_error_set(err, RC_FILE_DAMAGED, "the header has two schemas");
	return rc_avro_schema_parse(file->host, value, &file->schema, err);
}

static rc_status
read_header_byte_string(rc_avro_file *file, rc_bytes *input, rc_error *err)
{
	rc_bytes	run;
	size_t		size = file->state == AT_SYNC ? SYNC_MARKER_SIZE : file->run_size;
	rc_status	status = read_byte_string(file, input, size, &run, err);

	if (status != RC_OK)
		return status;
	if (file->state == AT_VALUE)
		return apply_metadata_value(file, run, err);
	if (file->state == AT_KEY)
		file->entry = metadata_kind_of_key(run);
	else if (file->schema == NULL)
		return rc_error_set(err, RC_FILE_DAMAGED, "the header has no schema");
	else
		memcpy(file->sync, run.data, SYNC_MARKER_SIZE);
	file->state++;
	return RC_OK;
}

static rc_status
parse_next_header_part(rc_avro_file *file, rc_bytes *input, rc_error *err)
{
	switch (file->state)
	{
		case AT_MAGIC:
			return read_magic(file, input, err);
		case AT_ENTRY_COUNT:
			return read_metadata_entry_count(file, input, err);
		case AT_ENTRIES_SIZE:
		case AT_KEY_SIZE:
		case AT_VALUE_SIZE:
			return read_byte_string_length(file, input, err);
		default:
			return read_header_byte_string(file, input, err);
	}
}

rc_status
rc_avro_file_read_header(rc_avro_file *file, rc_bytes *input, const rc_avro_type **root, rc_error *err)
{
	while (file->state < AT_BLOCK_COUNT)
	{
		size_t		before = input->len;
		rc_status	status = parse_next_header_part(file, input, err);

		file->header_size += before - input->len;
		if (file->header_size > file->limit)
			return rc_error_set(err, RC_FILE_TOO_LARGE, "the header has more than %zu bytes", file->limit);
		if (status != RC_OK)
			return status;
	}
	if (file->is_hybrid)
		rc_avro_schema_set_calendar(file->schema, file->is_utc ? RC_AVRO_HYBRID_UTC : RC_AVRO_HYBRID_LOCAL);
	*root = rc_avro_schema_root(file->schema);
	return RC_OK;
}

/* ---- blocks ---- */

static rc_status
decompress_block(rc_avro_file *file, rc_avro_block *block, rc_error *err)
{
	rc_status	status = RC_OK;

	if (file->count > 0 || file->run_size > 0)
		status = rc_avro_codec_decompress(&file->codec, &file->block_data, file->limit, &file->plain, err);
	if (status != RC_OK)
		return status;
	block->count = file->count;
	block->data = file->block_data;
	if (block->count < 0)
		return rc_error_set(err, RC_FILE_DAMAGED, "a block has a negative count of records");
	if (block->count > (int64_t) block->data.len + RC_AVRO_MAX_ZERO_SIZE_VALUES)
		return rc_error_set(err, RC_FILE_DAMAGED, "a block counts more records than it can hold");
	file->state = AT_BLOCK_COUNT;
	return RC_OK;
}

rc_status
rc_avro_file_read_block(rc_avro_file *file, rc_bytes *input, rc_avro_block *block, rc_error *err)
{
	rc_status	status;
	rc_bytes	run;

	RC_ASSERT(file->state >= AT_BLOCK_COUNT);
	if (file->codec.decompressor != NULL)
		return decompress_block(file, block, err);
	if (file->state == AT_BLOCK_COUNT)
	{
		if ((status = read_varint(file, input, &file->count, err)) != RC_OK)
			return status;
		file->state = AT_BLOCK_SIZE;
	}
	if (file->state == AT_BLOCK_SIZE && (status = read_byte_string_length(file, input, err)) != RC_OK)
		return status;
	status = read_byte_string(file, input, file->run_size + SYNC_MARKER_SIZE, &run, err);
	if (status != RC_OK)
		return status;
	file->block_data = consume_input_bytes(&run, file->run_size);
	if (memcmp(run.data, file->sync, SYNC_MARKER_SIZE) != 0)
		return rc_error_set(err, RC_FILE_DAMAGED, "a block does not end with the sync marker of the file");
	return decompress_block(file, block, err);
}
