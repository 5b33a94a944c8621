/*
 * served_call.h
 *		A server's side of HBase's RPC: the frames of calls and of their answers.  No I/O.
 */
#ifndef RC_SERVED_CALL_H
#define RC_SERVED_CALL_H

#include "regionclient/base/bytes.h"

/* Field numbers of ConnectionHeader */
#define RC_CONN_HEADER_SERVICE_FIELD	2
#define RC_CONN_HEADER_CODEC_FIELD		3
#define RC_CONN_HEADER_COMPRESSOR_FIELD	4

/* A parsed incoming RPC.  Its byte strings point into the frame. */
typedef struct rc_served_call
{
	uint32_t	id;
	rc_bytes	method;
	rc_bytes	request;
	rc_bytes	cells;
} rc_served_call;

/* Reads a frame without its 4 length bytes.  False means that it is malformed. */
extern bool rc_served_call_read(rc_bytes frame, rc_served_call *call);

/* Append a complete response frame, with a serialized message or with an IOException, respectively. */
extern void rc_served_call_answer(rc_buf *out, uint32_t call_id, rc_bytes message);
extern void rc_served_call_refuse(rc_buf *out, uint32_t call_id, const char *reason);

#endif							/* RC_SERVED_CALL_H */
