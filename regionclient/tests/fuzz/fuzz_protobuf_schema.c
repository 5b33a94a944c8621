/*
 * fuzz_protobuf_schema.c
 *		Reads the whole input as a FileDescriptorSet.  A schema that is accepted must decode an empty message.
 */
#include "fuzz.h"
#include "regionclient/protobuf.h"

int
LLVMFuzzerTestOneInput(const uint8_t *data, size_t size)
{
	rc_protobuf_schema *schema;
	rc_protobuf_decoded decoded;
	rc_error	err;
	rc_status	status = rc_protobuf_schema_parse(&rc_host_standalone, rc_bytes_of(data, size),
												  rc_bytes_cstr("shop.v1.M0"), &schema, &err);

	if (status != RC_OK)
	{
		must(status == RC_INVALID && schema == NULL);
		fuzz_check_error(&err, status);
		return 0;
	}
	status = rc_protobuf_decode(&rc_host_standalone, schema, rc_bytes_cstr(""), &decoded, &err);
	must(status == RC_OK ? decoded.count >= 2 : status == RC_FILE_DAMAGED && strstr(err.message, "required") != NULL);
	free(decoded.tokens);
	rc_protobuf_schema_free(schema);
	return 0;
}
