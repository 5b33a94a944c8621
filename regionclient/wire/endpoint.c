/*
 * endpoint.c
 *		Messages for calling a region's coprocessor endpoints, in particular MultiRowMutationEndpoint.
 *
 * An endpoint gets no cell block: its cells are in the message.
 * Upstream: MultiRowMutation.proto, CoprocessorServiceRequest of Client.proto.
 */
#include "endpoint.h"

#include "field.h"
#include "mutation.h"

/* Field numbers of CoprocessorServiceRequest and CoprocessorServiceCall */
#define REQUEST_REGION_FIELD	1
#define REQUEST_CALL_FIELD		2
#define CALL_ROW_FIELD			1
#define CALL_SERVICE_NAME_FIELD	2
#define CALL_METHOD_NAME_FIELD	3
#define CALL_REQUEST_FIELD		4

/* Field numbers of MutateRowsRequest */
#define MUTATE_ROWS_MUTATION_FIELD	1
#define MUTATE_ROWS_CONDITION_FIELD	5	/* since HBase 2.4.4 */

/* Field numbers of CoprocessorServiceResponse, NameBytesPair and MutateRowsResponse */
#define RESPONSE_VALUE_FIELD		2
#define PAIR_VALUE_FIELD			2
#define MUTATE_ROWS_PROCESSED_FIELD	1	/* since HBase 2.4.5 */

rc_endpoint_call
rc_endpoint_begin(rc_buf *out, rc_bytes region, rc_bytes row, const char *service, const char *method)
{
	rc_endpoint_call call;

	rc_field_put_region(out, REQUEST_REGION_FIELD, region);
	call.call = rc_field_begin(out, REQUEST_CALL_FIELD);
	rc_field_put_bytes(out, CALL_ROW_FIELD, row);
	rc_field_put_bytes(out, CALL_SERVICE_NAME_FIELD, rc_bytes_cstr(service));
	rc_field_put_bytes(out, CALL_METHOD_NAME_FIELD, rc_bytes_cstr(method));
	call.request = rc_field_begin(out, CALL_REQUEST_FIELD);
	return call;
}

void
rc_endpoint_end(rc_buf *out, const rc_endpoint_call *call)
{
	rc_field_end(out, call->request);
	rc_field_end(out, call->call);
}

rc_endpoint_call
rc_mutate_rows_begin(rc_buf *out, rc_bytes region, rc_bytes row)
{
	return rc_endpoint_begin(out, region, row, "MultiRowMutationService", "MutateRows");
}

void
rc_mutate_rows_put_action(rc_buf *out, rc_bytes mutations, rc_bytes cells, rc_bytes condition,
						  const rc_write_gate *gate)
{
	rc_mutations_put_whole(out, MUTATE_ROWS_MUTATION_FIELD, mutations, cells, gate);
	if (condition.len > 0)
		rc_field_put_bytes(out, MUTATE_ROWS_CONDITION_FIELD, condition);
}

void
rc_mutate_rows_put_probe(rc_buf *out, rc_bytes region, const rc_action *action)
{
	rc_endpoint_call call = rc_mutate_rows_begin(out, region, action->row);
	size_t		begin = rc_field_begin(out, MUTATE_ROWS_CONDITION_FIELD);

	rc_action_put_condition(out, action);
	rc_field_end(out, begin);
	rc_endpoint_end(out, &call);
}

bool
rc_endpoint_parse_response(rc_bytes message, rc_bytes *answer)
{
	rc_bytes	pair;

	return rc_field_find_bytes(message, RESPONSE_VALUE_FIELD, &pair) &&
		rc_field_find_bytes(pair, PAIR_VALUE_FIELD, answer);
}

bool
rc_mutate_rows_answer(rc_bytes message, bool *tested, bool *held)
{
	rc_bytes	answer;
	rc_field	f = {.number = 0};
	bool		good = rc_endpoint_parse_response(message, &answer) &&
		rc_field_find(answer, MUTATE_ROWS_PROCESSED_FIELD, RC_FIELD_VARINT, &f);

	*tested = f.number != 0;
	*held = f.value != 0;
	return good;
}
