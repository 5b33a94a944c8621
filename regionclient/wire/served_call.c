/*
 * served_call.c
 *		Parses the frame of an incoming RPC, and writes the frame of its response.
 *
 * Upstream: ServerRpcConnection, ServerCall; RPC.proto.
 */
#include "served_call.h"

#include "field.h"

/* Field numbers of RequestHeader, CellBlockMeta, ResponseHeader and ExceptionResponse */
#define HEADER_CALL_ID_FIELD			1
#define HEADER_METHOD_NAME_FIELD		3
#define HEADER_CELL_BLOCK_META_FIELD	5
#define CELL_BLOCK_LENGTH_FIELD			1
#define RESPONSE_EXCEPTION_FIELD		2
#define EXCEPTION_CLASS_FIELD			1
#define EXCEPTION_TEXT_FIELD			2

/* Bytes of the length prefix of a frame. */
#define FRAME_LENGTH_PREFIX_BYTES	4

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
	if (r.failed || !rc_field_find_varint(header, HEADER_CALL_ID_FIELD, &id) ||
		!rc_field_find_bytes(header, HEADER_METHOD_NAME_FIELD, &call->method) ||
		!rc_field_find_bytes(header, HEADER_CELL_BLOCK_META_FIELD, &meta))
		return false;
	/* The cell block must be exactly the rest of the frame. */
	if (!rc_field_find_varint(meta, CELL_BLOCK_LENGTH_FIELD, &length) || length != rc_reader_left(&r))
		return false;
	call->id = (uint32_t) id;
	call->cells = rc_reader_bytes(&r, length);
	return true;
}

/* Begins a response frame, to which more header fields may be appended.  Returns the frame's offset. */
static size_t
begin_response_frame(rc_buf *out, uint32_t call_id)
{
	size_t		start = out->len;

	rc_buf_put_u32(out, 0);
	rc_field_put_varint(out, HEADER_CALL_ID_FIELD, call_id);
	return start;
}

static void
end_response_frame(rc_buf *out, size_t start)
{
	if (!out->failed)
		rc_store_u32(out->data + start, (uint32_t) (out->len - start - FRAME_LENGTH_PREFIX_BYTES));
}

void
rc_served_call_answer(rc_buf *out, uint32_t call_id, rc_bytes message)
{
	size_t		start = begin_response_frame(out, call_id);

	rc_field_end(out, start + FRAME_LENGTH_PREFIX_BYTES);
	rc_buf_put_delimited(out, message);
	end_response_frame(out, start);
}

void
rc_served_call_refuse(rc_buf *out, uint32_t call_id, const char *reason)
{
	size_t		start = begin_response_frame(out, call_id);
	size_t		exception = rc_field_begin(out, RESPONSE_EXCEPTION_FIELD);

	rc_field_put_bytes(out, EXCEPTION_CLASS_FIELD, rc_bytes_cstr("java.io.IOException"));
	rc_field_put_bytes(out, EXCEPTION_TEXT_FIELD, rc_bytes_cstr(reason));
	rc_field_end(out, exception);
	rc_field_end(out, start + FRAME_LENGTH_PREFIX_BYTES);
	end_response_frame(out, start);
}
