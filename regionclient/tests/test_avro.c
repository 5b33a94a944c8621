/*
 * test_avro.c
 *		The Avro decoder resolves names, takes a file in pieces of any size, and keeps its limits.
 *
 * t/files/avro_files.pl compares the values with those of other libraries.
 */
#include <snappy-c.h>
#include <zlib.h>
#include <zstd.h>

#include "regionclient/base/bytes.h"
#include "tap.h"
#include "regionclient/avro.h"

#define SYNC_MARKER					"0123456789abcdef"
#define UNCOMPRESSED_BLOCK_BYTES	300000
#define SCHEMA_WITH_NAMED_TYPES \
	"{'type':'record','name':'a.r','fields':[{'name':'x','type':{'type':'fixed','name':'f','size':1}}," \
	"{'name':'y','type':{'type':'fixed','name':'f','namespace':'b','size':2}},{'name':'z','type':['f','b.f','r']}]}"

/* Number of allocations that succeed before one fails; negative if none fails. */
static int	allocations_left = -1;

static void *
failing_realloc(void *ctx, void *ptr, size_t size)
{
	(void) ctx;
	return allocations_left-- == 0 ? NULL : realloc(ptr, size);
}

static void *
failing_alloc(void *ctx, size_t size)
{
	return failing_realloc(ctx, NULL, size);
}

static rc_host host;
static rc_avro_schema *schema;

/* Parses a schema that has apostrophes for quotes.  The result is NULL, or valid until the next call. */
static const rc_avro_type *
parse_test_schema(const char *text)
{
	char		json[512];
	size_t		len = strlen(text);
	rc_error	err;

	for (size_t i = 0; i < len; i++)
		json[i] = text[i] == '\'' ? '"' : text[i];
	rc_avro_schema_free(schema);
	return rc_avro_schema_parse(&host, rc_bytes_of(json, len), &schema, &err) == RC_OK ?
		rc_avro_schema_root(schema) : NULL;
}

static void
test_schemas(void)
{
	static const char *const invalid[] = {
		"", "'int' x", "{'type':'int',}", "{1:2}", "7", "'r'", "[['int']]", "{'type':'array'}",
		"{'type':'fixed','name':'f','size':-1}",
		"{'type':'enum','name':'e','symbols':[[]]}", "{'type':'record','name':'r','fields':[1]}", "'int' /*",
		"[{'type':'fixed','name':'f','size':1},{'type':'fixed','name':'f','size':2}]"
	};
	const rc_avro_type *root = parse_test_schema(SCHEMA_WITH_NAMED_TYPES);
	const rc_avro_type **branches = root->parts[2]->parts;
	int			failures = 0;

	ok(branches[0]->size == 1 && branches[1]->size == 2 && branches[2] == root,
	   "names are resolved in their namespaces");
	ok(parse_test_schema("{'type':'fixed','name':'f','size':4,'logicalType':'decimal','precision':9}")->logical ==
	   RC_AVRO_DECIMAL &&
	   parse_test_schema("{'type':'fixed','name':'f','size':4,'logicalType':'decimal','precision':10}")->logical ==
	   RC_AVRO_PLAIN &&
	   parse_test_schema("{'type':'fixed','name':'f','size':4,'logicalType':'uuid'}")->logical == RC_AVRO_PLAIN,
	   "an invalid logical type falls back to the underlying type");
	for (size_t i = 0; i < sizeof(invalid) / sizeof(invalid[0]); i++)
		ok(parse_test_schema(invalid[i]) == NULL, "the schema <%s> is refused", invalid[i]);
	do
		allocations_left = failures++;
	while (parse_test_schema(SCHEMA_WITH_NAMED_TYPES) == NULL);
	ok(failures > 10 && allocations_left == 0, "each allocation of the parser may fail");
	allocations_left = -1;
}

static rc_status
decode(const char *type, const char *data, size_t len)
{
	rc_avro_cursor cursor = rc_avro_cursor_of(rc_bytes_of(data, len));
	rc_avro_value value;

	rc_avro_read(&cursor, parse_test_schema(type), &value);
	return cursor.status;
}

#define DECODE(type, data)	decode(type, data, sizeof(data) - 1)

static void
test_values(void)
{
	ok(DECODE("'long'", "\xff\xff\xff\xff\xff\xff\xff\xff\xff\x01") == RC_OK &&
	   DECODE("'long'", "\xff\xff\xff\xff\xff\xff\xff\xff\xff\x02") == RC_FILE_DAMAGED, "a long has 64 bits");
	ok(DECODE("'int'", "\xff\xff\xff\xff\x0f") == RC_OK && DECODE("'int'", "\x80\x80\x80\x80\x10") == RC_FILE_DAMAGED,
	   "an int has 32 bits");
	ok(DECODE("'boolean'", "\x02") == RC_FILE_DAMAGED, "a boolean is 0 or 1");
	ok(DECODE("'string'", "\x01") == RC_FILE_DAMAGED && DECODE("'string'", "\x04x") == RC_FILE_DAMAGED,
	   "a string lies within its block");
	ok(DECODE("{'type':'enum','name':'e','symbols':['a']}", "\x02") == RC_FILE_DAMAGED,
	   "an enum is one of its symbols");
	ok(DECODE("{'type':'array','items':'int'}", "\xff\xff\xff\xff\xff\xff\xff\xff\xff\x01\x00") == RC_FILE_DAMAGED,
	   "the least long is no count of items");
	ok(DECODE("{'type':'record','name':'r','fields':[{'name':'x','type':'r'}]}", "") == RC_TOO_LARGE,
	   "a record that contains itself ends");
}

static void
put_sized(rc_buf *out, const void *data, size_t len)
{
	rc_buf_put_varint(out, 2 * len);
	rc_buf_put(out, data, len);
}

/* Reads a file with one block of UNCOMPRESSED_BLOCK_BYTES zeros, a byte at a time. */
static rc_status
read_file_with_one_block(const char *codec, const void *data, size_t len, size_t limit)
{
	static const char start[] = "Obj\x01\x04\x16" "avro.schema\x0a\"int\"\x14" "avro.codec";
	rc_avro_file *file = rc_avro_file_open(&host, limit);
	const rc_avro_type *root = NULL;
	rc_avro_block block = {0};
	rc_status	status = RC_AGAIN;
	rc_error	err;
	rc_buf		bytes;

	rc_buf_init(&bytes, &host);
	rc_buf_put(&bytes, start, strlen(start));
	put_sized(&bytes, codec, strlen(codec));
	rc_buf_put(&bytes, "\0" SYNC_MARKER, 1 + strlen(SYNC_MARKER));
	rc_buf_put_varint(&bytes, 2 * UNCOMPRESSED_BLOCK_BYTES);
	put_sized(&bytes, data, len);
	rc_buf_put(&bytes, SYNC_MARKER, strlen(SYNC_MARKER));
	for (size_t i = 0; i < bytes.len && (status == RC_AGAIN || status == RC_OK); i++)
	{
		rc_bytes	input = rc_bytes_of(bytes.data + i, 1);

		status = root == NULL ? rc_avro_file_read_header(file, &input, &root, &err) :
			rc_avro_file_read_block(file, &input, &block, &err);
	}
	if (status == RC_OK && (block.count != UNCOMPRESSED_BLOCK_BYTES || block.data.len != UNCOMPRESSED_BLOCK_BYTES ||
							!rc_avro_file_is_at_block_end(file)))
		status = RC_INVALID;
	rc_avro_file_close(file);
	rc_buf_free(&bytes);
	return status;
}

static void
test_codec(const char *codec, const void *data, size_t len)
{
	ok(read_file_with_one_block(codec, data, len, UNCOMPRESSED_BLOCK_BYTES) == RC_OK,
	   "%s: a block may be as large as the limit", codec);
	ok(read_file_with_one_block(codec, data, len, UNCOMPRESSED_BLOCK_BYTES - 1) == RC_FILE_TOO_LARGE,
	   "%s: it may not be larger", codec);
}

static void
test_codecs(void)
{
	static char plain[UNCOMPRESSED_BLOCK_BYTES];
	static char packed[2 * UNCOMPRESSED_BLOCK_BYTES];
	uLongf		deflated = sizeof(packed);
	size_t		len = sizeof(packed);

	test_codec("null", plain, UNCOMPRESSED_BLOCK_BYTES);

	/* zlib's format has 2 bytes before the stream and 4 behind it. */
	compress((Bytef *) packed, &deflated, (Bytef *) plain, UNCOMPRESSED_BLOCK_BYTES);
	test_codec("deflate", packed + 2, deflated - 6);
	ok(read_file_with_one_block("deflate", packed + 2, deflated - 7, UNCOMPRESSED_BLOCK_BYTES) == RC_FILE_DAMAGED,
	   "deflate: the stream must end");

	snappy_compress(plain, UNCOMPRESSED_BLOCK_BYTES, packed, &len);
	rc_store_u32((uint8_t *) packed + len, (uint32_t) crc32(0, (Bytef *) plain, UNCOMPRESSED_BLOCK_BYTES));
	test_codec("snappy", packed, len + 4);
	packed[len] ^= 1;
	ok(read_file_with_one_block("snappy", packed, len + 4, UNCOMPRESSED_BLOCK_BYTES) == RC_FILE_DAMAGED,
	   "snappy: the checksum must match");

	len = ZSTD_compress(packed, sizeof(packed), plain, UNCOMPRESSED_BLOCK_BYTES, 1);
	test_codec("zstandard", packed, len);
	ok(read_file_with_one_block("zstandard", packed, len - 1, UNCOMPRESSED_BLOCK_BYTES) == RC_FILE_DAMAGED,
	   "zstandard: the frame must end");
	ok(read_file_with_one_block("lz4", "", 0, UNCOMPRESSED_BLOCK_BYTES) == RC_UNSUPPORTED, "another codec is refused");
}

int
main(void)
{
	host = rc_host_standalone;
	host.alloc = failing_alloc;
	host.realloc = failing_realloc;
	test_schemas();
	test_values();
	test_codecs();
	rc_avro_schema_free(schema);
	return tap_done();
}
