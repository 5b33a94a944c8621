/*
 * fake_endpoint.c
 *		HBase's MultiRowMutationEndpoint on the fake server: a call writes all of its rows or none.
 *
 * The faults in fake_write.h that affect a whole call also apply to this endpoint.
 */
#include <stdio.h>

#include "fake_write.h"

#include "regionclient/wire/field.h"

/* Returns the serialized MutateRowsRequest inside a coprocessor call. */
static rc_bytes
mutate_rows_request_of(const fake_request *request)
{
	return fake_field(fake_field(request->param, 2, NULL), 4, NULL);
}

bool
fake_endpoint_writes(const fake_request *request)
{
	return fake_field(mutate_rows_request_of(request), 1, NULL).len > 0;
}

static void
apply_mutation_to_store(rc_bytes mutation)
{
	rc_bytes	key = fake_field(mutation, 1, NULL);
	uint64_t	type = 0;
	char		row[40];
	rc_reader	r;
	rc_field	f;

	snprintf(row, sizeof(row), "%.*s", (int) key.len, (const char *) key.data);
	fake_field(mutation, 2, &type);
	rc_reader_init(&r, mutation);
	while (rc_field_next(&r, &f))
		if (f.number == 3)
		{
			rc_bytes	value = fake_field(f.bytes, 2, NULL);
			rc_cell		cell = {.family = fake_field(f.bytes, 1, NULL),.qualifier = fake_field(value, 1, NULL),
				.value = fake_field(value, 2, NULL)};

			fake_write_cell(row, type, &cell);
		}
}

void
fake_answer_endpoint(const fake_server *server, const fake_request *request, rc_buf *message)
{
	rc_bytes	rows = mutate_rows_request_of(request);
	bool		tests = !fake_is_before(server, 2, 4, 4);
	bool		held = true;
	rc_buf		answer;
	rc_buf		pair;
	rc_reader	r;
	rc_field	f;

	rc_reader_init(&r, rows);
	while (rc_field_next(&r, &f))
		if (f.number == 5 && tests)
			held = held && fake_condition_holds(server, f.bytes);
	rc_reader_init(&r, rows);
	while (held && rc_field_next(&r, &f))
		if (f.number == 1)
		{
			apply_mutation_to_store(f.bytes);
			fake_written.unconditional += !tests;
		}
	fake_buf(&answer);
	fake_buf(&pair);
	/* A call without mutations only probes for the endpoint, and its condition is always false. */
	if (tests && (fake_written.fault != FAULT_NO_PROCESSED || fake_field(rows, 1, NULL).len == 0))
		fake_put_number(&answer, 1, held && fake_field(rows, 1, NULL).len > 0);
	fake_put_message(&pair, 2, &answer);
	fake_put_message(message, 2, &pair);
	rc_buf_free(&answer);
	rc_buf_free(&pair);
}

void
fake_serve_endpoint(fake_server *server, fake_request *request)
{
	rc_bytes	region = fake_field(fake_field(request->param, 1, NULL), 2, NULL);
	ProtobufCBinaryData name = {region.len, (uint8_t *) region.data};
	rc_buf		message;

	if (fake_region_find(server, &name) < 0)
		fake_fail(request, "org.apache.hadoop.hbase.NotServingRegionException", "not here");
	else if (!server->endpoint)
		fake_fail(request, "org.apache.hadoop.hbase.exceptions.UnknownProtocolException", "no such service");
	else if (fake_endpoint_writes(request))
		fake_serve_write(server, request);
	else
	{
		fake_buf(&message);
		fake_answer_endpoint(server, request, &message);
		fake_reply_bytes(request, rc_bytes_of(message.data, message.len));
		rc_buf_free(&message);
	}
}
