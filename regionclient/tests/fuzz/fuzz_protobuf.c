/*
 * fuzz_protobuf.c
 *		Reads a FileDescriptorSet, and decodes the rest of the input as its message "shop.v1.M0", and as Confluent's
 *		message indexes.
 */
#include "fuzz.h"
#include "regionclient/protobuf.h"

/* Checks that the tokens are one JSON object, in which each member has a key. */
static void
check_tokens(const rc_protobuf_token *tokens, size_t count)
{
	bool		is_object[2 * RC_PROTOBUF_MAX_DEPTH + 2];
	int			depth = 0;

	must(count >= 2 && tokens[0].kind == RC_PROTOBUF_BEGIN_OBJECT);
	for (size_t i = 0; i < count; i++)
	{
		uint8_t		kind = tokens[i].kind;
		bool		is_end = kind == RC_PROTOBUF_END_OBJECT || kind == RC_PROTOBUF_END_ARRAY;
		bool		expects_key = depth > 0 && is_object[depth - 1] && !tokens[i - 1].is_key;

		must((depth == 0) == (i == 0));
		must(is_end ? depth > 0 && !tokens[i - 1].is_key && is_object[depth - 1] == (kind == RC_PROTOBUF_END_OBJECT) :
			 tokens[i].is_key == expects_key);
		must(!tokens[i].is_key || kind == RC_PROTOBUF_STRING ||
			 (kind >= RC_PROTOBUF_BOOLEAN && kind <= RC_PROTOBUF_UNSIGNED));
		if (kind == RC_PROTOBUF_STRING || kind == RC_PROTOBUF_BYTES)
			fuzz_touch(tokens[i].bytes);
		if (kind == RC_PROTOBUF_BEGIN_OBJECT || kind == RC_PROTOBUF_BEGIN_ARRAY)
			is_object[depth++] = kind == RC_PROTOBUF_BEGIN_OBJECT;
		depth -= is_end;
	}
	must(depth == 0);
}

int
LLVMFuzzerTestOneInput(const uint8_t *data, size_t size)
{
	rc_reader	in = {data, data + size, false};
	rc_bytes	descriptors = fuzz_piece(&in);
	rc_bytes	message = golden_exact(rc_reader_bytes(&in, rc_reader_left(&in)));
	rc_protobuf_schema *schema;
	rc_protobuf_decoded decoded = {0};
	rc_error	err;
	rc_status	status = rc_protobuf_schema_parse(&rc_host_standalone, descriptors, rc_bytes_cstr("shop.v1.M0"),
												  &schema, &err);

	if (status == RC_OK)
	{
		rc_bytes	rest = message;

		if (rc_protobuf_skip_indexes(schema, &rest, &err) != RC_OK)
			fuzz_check_error(&err, RC_FILE_DAMAGED);
		fuzz_touch(rest);
		status = rc_protobuf_decode(&rc_host_standalone, schema, message, &decoded, &err);
		fuzz_touch(decoded.mistyped);
		rc_protobuf_schema_free(schema);
	}
	if (status == RC_OK)
		check_tokens(decoded.tokens, decoded.count);
	else
		fuzz_check_error(&err, status);
	free(decoded.tokens);
	golden_free(descriptors);
	golden_free(message);
	return 0;
}
