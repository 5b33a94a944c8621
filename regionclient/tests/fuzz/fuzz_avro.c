/*
 * fuzz_avro.c
 *		Reads an Avro container file, whole and in small pieces, which must give the same records.
 */
#include "fuzz.h"
#include "regionclient/avro.h"

#define MAX_BLOCK_BYTES			(256 * 1024)

/* Maximum number of values read from an input.  A block may claim millions of records of size zero. */
#define MAX_VALUES_PER_INPUT	20000

/* Replaces RC_AVRO_MAX_ZERO_SIZE_VALUES, which takes too long to reach with sanitizers. */
#define MAX_EMPTY_VALUES		5000

typedef struct decoding_outcome
{
	rc_status	status;
	bool		may_end;
	unsigned	values;
	unsigned	sum;
} decoding_outcome;

static void
add_scalar_to_checksum(const rc_avro_value *value, decoding_outcome *seen)
{
	const rc_avro_type *type = value->type;
	char	   *text;

	if (type->kind >= RC_AVRO_BYTES)
		seen->sum += fuzz_touch(value->bytes);
	if ((type->logical == RC_AVRO_DECIMAL || type->logical == RC_AVRO_BIG_DECIMAL) &&
		rc_avro_decimal_to_text(&rc_host_standalone, value, &text) == RC_OK)
		free(text);
}

/* Goes through a value that rc_avro_read has accepted. */
static void
walk_nested_values(rc_avro_cursor *cursor, const rc_avro_type *type, decoding_outcome *seen)
{
	rc_avro_value value;
	rc_bytes	key = {NULL, 0};
	int64_t		left = 0;

	rc_avro_begin_value(cursor, type, &value);
	type = value.type;
	seen->values++;
	if (type->kind < RC_AVRO_RECORD)
		add_scalar_to_checksum(&value, seen);
	else if (type->kind == RC_AVRO_RECORD)
	{
		for (int32_t i = 0; i < type->count; i++)
		{
			seen->sum += fuzz_touch(type->names[i]);
			walk_nested_values(cursor, type->parts[i], seen);
		}
	}
	else
	{
		while (rc_avro_next_item(cursor, &left, type->kind == RC_AVRO_MAP ? &key : NULL))
		{
			seen->sum += fuzz_touch(key);
			walk_nested_values(cursor, type->parts[0], seen);
		}
	}
}

static void
read_records(const rc_avro_type *root, const rc_avro_block *block, decoding_outcome *seen)
{
	rc_bytes	data = golden_exact(block->data);
	rc_avro_cursor cursor = rc_avro_cursor_of(data);

	must(block->count >= 0 && data.len <= MAX_BLOCK_BYTES);
	cursor.empty_left = MAX_EMPTY_VALUES;
	for (int64_t i = 0; i < block->count && seen->values < MAX_VALUES_PER_INPUT; i++)
	{
		rc_avro_cursor again = cursor;
		rc_avro_value value;

		rc_avro_read(&cursor, root, &value);
		if (cursor.status != RC_OK)
		{
			must(cursor.fault != NULL && value.type->kind == RC_AVRO_NULL);
			seen->values += MAX_EMPTY_VALUES - (unsigned) cursor.empty_left;
			break;
		}
		walk_nested_values(&again, root, seen);
		must(again.status == RC_OK && again.at == cursor.at);
	}
	golden_free(data);
}

static decoding_outcome
read_avro_file_in_pieces(rc_bytes whole, size_t piece_size)
{
	rc_avro_file *file = rc_avro_file_open(&rc_host_standalone, MAX_BLOCK_BYTES);
	const rc_avro_type *root = NULL;
	decoding_outcome seen = {.status = RC_AGAIN};
	rc_avro_block block;
	rc_error	err;

	for (size_t at = 0; at < whole.len && seen.status == RC_AGAIN; at += piece_size)
	{
		rc_bytes	piece = golden_exact(rc_bytes_of(whole.data + at,
													 piece_size < whole.len - at ? piece_size : whole.len - at));
		rc_bytes	input = piece;

		seen.status = root == NULL ? rc_avro_file_read_header(file, &input, &root, &err) : RC_OK;
		while (seen.status == RC_OK || seen.status == RC_INTERRUPTED)
		{
			if ((seen.status = rc_avro_file_read_block(file, &input, &block, &err)) == RC_OK)
				read_records(root, &block, &seen);
		}
		must(seen.status != RC_AGAIN || input.len == 0);
		golden_free(piece);
	}
	if (seen.status == RC_AGAIN)
		seen.may_end = rc_avro_file_is_at_block_end(file);
	else
		fuzz_check_error(&err, seen.status);
	rc_avro_file_close(file);
	return seen;
}

int
LLVMFuzzerTestOneInput(const uint8_t *data, size_t size)
{
	decoding_outcome whole = read_avro_file_in_pieces(rc_bytes_of(data, size), size);
	decoding_outcome pieces = read_avro_file_in_pieces(rc_bytes_of(data, size), 1 + size % 13);
	rc_avro_schema *schema;
	rc_error	err;

	must(whole.status == pieces.status && whole.may_end == pieces.may_end);
	must(whole.values == pieces.values && whole.sum == pieces.sum);

	/* Also parse the input as a bare schema, whose length the fuzzer can change without breaking a file header. */
	if (rc_avro_schema_parse(&rc_host_standalone, rc_bytes_of(data, size), &schema, &err) == RC_OK)
		rc_avro_schema_free(schema);
	return 0;
}
