/*
 * frame.h
 *		Serializes HBase RPC request frames, and parses response frames without copying.  No I/O.
 *
 * Request: [4-byte total] delimited RequestHeader, delimited param, cell block.
 * Response: [4-byte total] delimited ResponseHeader, delimited message, cell
 * block; with an exception neither message nor cell block follow.
 */
#ifndef RC_FRAME_H
#define RC_FRAME_H

#include <protobuf-c/protobuf-c.h>

#include "regionclient/base/bytes.h"

#define RC_PRIORITY_NORMAL	0
#define RC_PRIORITY_SYSTEM	200 /* hbase:meta lookups and scanner closes; has its own handlers and queue */

/* call_id of answers to the preamble (fatal errors), as a signed varint on the wire */
#define RC_PREAMBLE_CALL_ID	(-1)

/* Appends the connection preamble for SIMPLE authentication. */
extern void rc_frame_put_preamble(rc_buf *out);

/*
 * Appends the ConnectionHeader, which follows the login.  A NULL user means the user who has logged in.  `label` is the
 * result of rc_host.session_label, or NULL.
 */
extern void rc_frame_put_header(rc_buf *out, const char *user, const char *service, const char *label);

typedef struct rc_request
{
	uint32_t	call_id;		/* 0 .. 2^31 - 1 */
	const char *method;			/* name of the RPC method: "Get", "Scan", "Multi", ... */
	const ProtobufCMessage *param;	/* request message; NULL to send `packed` instead */
	rc_bytes	packed;			/* request message, already serialized */
	const rc_bytes *cells;		/* parts of the cell block */
	size_t		ncells;
	uint32_t	priority;
	uint32_t	timeout;		/* ms the server may take, 0 = not sent */
	bool		once;			/* for link.c: do not send the request once its call is abandoned */
	int64_t		deadline;		/* limit to which a wait for a descriptor may extend the call; 0: no extension */
	rc_wait_kind kind;			/* wait event to report during the call */
	rc_bytes	region;			/* name of the (first) region that the request is for, or empty */
} rc_request;

/* Default of hbase.ipc.max.request.size.  The server refuses a larger request, and resets the connection. */
#define RC_MAX_REQUEST		((size_t) 256 * 1024 * 1024)

/* Appends a serialized message, without a length in front. */
extern void rc_frame_put_message(rc_buf *out, const ProtobufCMessage *message);

/* Appends a serialized message as a field of another. */
extern void rc_frame_put_field(rc_buf *out, uint32_t number, const ProtobufCMessage *message);

/* Appends a whole request frame; above RC_MAX_REQUEST out->failed is set. */
extern void rc_frame_put_request(rc_buf *out, const rc_request *request);

typedef struct rc_response
{
	int32_t		call_id;
	bool		failed;			/* the call threw an exception; only the exception fields are set */
	rc_bytes	exception_class;
	rc_bytes	exception_text; /* as sent: "class: message\n\tat ..." or the bare message */
	rc_bytes	exception_host; /* new host of the region, set for RegionMovedException */
	uint32_t	exception_port;
	bool		do_not_retry;
	bool		overloaded;
	rc_bytes	message;		/* the serialized response message, may be empty */
	rc_bytes	cells;			/* cell block, empty when there is none */
} rc_response;

/*
 * Splits one frame (without its 4 length bytes) into views.  Parses the
 * header by hand, no allocation.  RC_PROTOCOL when lengths do not add up.
 */
extern rc_status rc_frame_parse(rc_bytes frame, rc_response *response, rc_error *err);

/*
 * Converts an exception to err: the status for its class (status.c), the first line of its text, and in err->server
 * the destination of a moved region.  For an exception inside a Multi, set only exception_class and exception_text.
 */
extern rc_status rc_frame_exception(const rc_response *response, rc_error *err);

/* Converts an exception in a NameBytesPair or GenericExceptionMessage to err.  Returns false if it is malformed. */
extern bool rc_frame_nested_exception(rc_bytes message, bool do_not_retry, rc_error *err);

/* Returns the first line of a Java exception's text without the leading class name.  The result points into `text`. */
extern rc_bytes rc_frame_exception_message(rc_bytes java_class, rc_bytes text);

/* An allocator for protobuf-c over the host's memory. */
extern ProtobufCAllocator rc_protobuf_allocator(const rc_host *host);

#endif							/* RC_FRAME_H */
