/*
 * fuzz_aggregation.c
 *		Parses responses of the coprocessor endpoint AggregateService.
 */
#include "fuzz.h"

#include "regionclient/wire/aggregation.h"

int
LLVMFuzzerTestOneInput(const uint8_t *data, size_t size)
{
	rc_bytes	message;
	rc_aggregation_answer answer;
	rc_aggregate_kind kind;

	if (size == 0)
		return 0;
	kind = data[0] % 4;
	message = golden_exact(rc_bytes_of(data + 1, size - 1));
	if (rc_aggregation_parse_response(message, kind, &answer))
		must(kind != RC_AGGREGATE_ROWS || answer.value >= 0);
	golden_free(message);
	return 0;
}
