/*
 * aggregation.c
 *		Requests and responses of the AggregateService coprocessor endpoint.
 *
 * Upstream: Aggregate.proto, LongColumnInterpreter; LongMsg of HBase.proto.
 */
#include "aggregation.h"

#include "endpoint.h"
#include "field.h"
#include "frame.h"

/* Field numbers of AggregateRequest */
#define REQUEST_INTERPRETER_FIELD	1
#define REQUEST_SCAN_FIELD			2

/* Field numbers of AggregateResponse and LongMsg */
#define RESPONSE_FIRST_PART_FIELD	1
#define LONG_MSG_VALUE_FIELD		1

static const char *const methods[] = {
	[RC_AGGREGATE_ROWS] = "GetRowNum",
	[RC_AGGREGATE_MIN] = "GetMin",
	[RC_AGGREGATE_MAX] = "GetMax",
	[RC_AGGREGATE_SUM] = "GetSum"
};

void
rc_aggregation_put_request(rc_buf *out, rc_bytes region, rc_aggregate_kind kind, const Htable__Wire__Scan *scan)
{
	rc_bytes	row = rc_bytes_of(scan->start_row.data, scan->start_row.len);
	rc_endpoint_call call = rc_endpoint_begin(out, region, row, "AggregateService", methods[kind]);

	rc_field_put_bytes(out, REQUEST_INTERPRETER_FIELD,
					   rc_bytes_cstr("org.apache.hadoop.hbase.client.coprocessor.LongColumnInterpreter"));
	rc_frame_put_field(out, REQUEST_SCAN_FIELD, &scan->base);
	rc_endpoint_end(out, &call);
}

/* Parses an aggregate's value: eight big-endian bytes for a row count, otherwise a LongMsg. */
static bool
parse_aggregate_value(rc_bytes part, rc_aggregate_kind kind, int64_t *value)
{
	rc_field	f;

	if (kind == RC_AGGREGATE_ROWS)
	{
		if (part.len != 8)
			return false;
		*value = (int64_t) rc_load_u64(part.data);
		return *value >= 0;
	}
	if (!rc_field_find(part, LONG_MSG_VALUE_FIELD, RC_FIELD_VARINT, &f))
		return false;
	*value = (int64_t) f.value;
	return f.number != 0;
}

bool
rc_aggregation_parse_response(rc_bytes message, rc_aggregate_kind kind, rc_aggregation_answer *answer)
{
	rc_bytes	own;
	rc_bytes	part;
	rc_reader	r;

	*answer = (rc_aggregation_answer) {0};
	if (!rc_endpoint_parse_response(message, &own))
		return false;
	rc_reader_init(&r, own);
	while (rc_field_next_bytes(&r, RESPONSE_FIRST_PART_FIELD, &part))
	{
		answer->any = true;
		if (!parse_aggregate_value(part, kind, &answer->value))
			return false;
	}
	return !r.failed;
}
