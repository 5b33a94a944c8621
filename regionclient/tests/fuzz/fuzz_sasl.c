/*
 * fuzz_sasl.c
 *		Parses a server's consecutive responses during a SASL login, and the bytes of a protected (wrapped) unit.
 */
#include "fuzz.h"

#include "regionclient/wire/sasl.h"

#define MAX_WRAPPED_MESSAGE_BYTES	((size_t) 1024 * 1024)

int
LLVMFuzzerTestOneInput(const uint8_t *data, size_t size)
{
	rc_reader	in;
	rc_bytes	said;
	rc_sasl_answer answer;
	rc_sasl_layers layers;
	rc_status	status;
	rc_error	err;
	size_t		len;

	rc_reader_init(&in, rc_bytes_of(data, size));
	said = fuzz_piece(&in);
	status = rc_sasl_parse(said, &answer, &err);
	if (status == RC_OK)
	{
		must(answer.size <= said.len && answer.token.len + 8 == answer.size);
		fuzz_touch(answer.token);
		if (rc_sasl_parse_layers(answer.token, &layers, &err) == RC_OK)
			must(layers.max_size <= 0xFFFFFF);
	}
	else if (status != RC_AGAIN)
		fuzz_check_error(&err, status);
	status = rc_sasl_read_wrapped_length(said, MAX_WRAPPED_MESSAGE_BYTES, &len, &err);
	if (status == RC_OK)
		must(len <= MAX_WRAPPED_MESSAGE_BYTES);
	else if (status != RC_AGAIN)
		fuzz_check_error(&err, status);
	golden_free(said);
	return 0;
}
