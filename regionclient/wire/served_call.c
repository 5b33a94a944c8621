/*
 * served_call.c
 *		Parses the frame of an incoming RPC, and writes the frame of its response.
 *
 * Upstream: ServerRpcConnection, ServerCall; RPC.proto.
 */
#include "served_call.h"

#include "field.h"

/* Field numbers of RequestHeader, CellBlockMeta, ResponseHeader and ExceptionResponse */
#define CALL_ID				1
#define CALL_METHOD			3
#define CALL_CELLS			5
#define CELLS_LENGTH		1
#define ANSWER_EXCEPTION	2
#define EXCEPTION_CLASS		1
#define EXCEPTION_TEXT		2

/* Bytes of the length prefix of a frame. */
#define LENGTH_SIZE			4

bool
rc_served_call_read(rc_bytes frame, rc_served_call *call)
{
	rc_reader	r;
	rc_bytes	header;
	rc_bytes	meta;
	uint64_t	id;
	uint64_t	length;

	rc_reader_init(&r, frame);
	header = rc_reader_delimited(&r);
	call->request = rc_reader_delimited(&r);
	if (r.failed || !rc_field_find_varint(header, CALL_ID, &id) ||
		!rc_field_find_bytes(header, CALL_METHOD, &call->method) ||
		!rc_field_find_bytes(header, CALL_CELLS, &meta) || !rc_field_find_varint(meta, CELLS_LENGTH, &length) ||
		length != rc_reader_left(&r))
		return false;
	call->id = (uint32_t) id;
	call->cells = rc_reader_bytes(&r, length);
	return true;
}

/* Begins a response frame, to which more header fields may be appended.  Returns the frame's offset. */
static size_t
begin_answer(rc_buf *out, uint32_t call_id)
{
	size_t		start = out->len;

	rc_buf_put_u32(out, 0);
	rc_field_put_varint(out, CALL_ID, call_id);
	return start;
}

static void
end_answer(rc_buf *out, size_t start)
{
	if (!out->failed)
		rc_store_u32(out->data + start, (uint32_t) (out->len - start - LENGTH_SIZE));
}

void
rc_served_call_answer(rc_buf *out, uint32_t call_id, rc_bytes message)
{
	size_t		start = begin_answer(out, call_id);

	rc_field_end(out, start + LENGTH_SIZE);
	rc_buf_put_delimited(out, message);
	end_answer(out, start);
}

void
rc_served_call_refuse(rc_buf *out, uint32_t call_id, const char *reason)
{
	size_t		start = begin_answer(out, call_id);
	size_t		exception = rc_field_begin(out, ANSWER_EXCEPTION);

	rc_field_put_bytes(out, EXCEPTION_CLASS, rc_bytes_cstr("java.io.IOException"));
	rc_field_put_bytes(out, EXCEPTION_TEXT, rc_bytes_cstr(reason));
	rc_field_end(out, exception);
	rc_field_end(out, start + LENGTH_SIZE);
	end_answer(out, start);
}
