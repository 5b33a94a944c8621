/*
 * fuzz_bulk.c
 *		Parses the responses of bulk loads, and the delegation tokens of WebHDFS.
 */
#include "fuzz.h"

#include "regionclient/wire/bulk_messages.h"

int
LLVMFuzzerTestOneInput(const uint8_t *data, size_t size)
{
	rc_bytes	input = golden_exact(rc_bytes_of(data, size));
	rc_buf		memory = {.host = &rc_host_standalone};
	rc_hadoop_token token;
	rc_hadoop_url url;
	rc_bytes	directory;
	bool		loaded;

	rc_bulk_parse_load_response(input, &loaded);
	if (rc_bulk_parse_prepare_response(input, &directory))
		must(directory.len > 0 && memchr(directory.data, '\0', directory.len) == NULL);
	if (rc_hadoop_url_parse(input, &url))
		must(url.path.len == 0 || (url.path.data[0] == '/' && !rc_bytes_contain(url.path, "/../")));
	if (rc_hadoop_token_decode(input, &memory, &token))
		must(token.identifier.len + token.password.len + token.kind.len + token.service.len < memory.len);
	rc_buf_free(&memory);
	golden_free(input);
	return 0;
}
