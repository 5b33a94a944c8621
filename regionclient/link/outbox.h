/*
 * outbox.h
 *		The send buffer of a connection, which serializes requests.  No I/O.
 *
 * Every byte has a stream position, counted from the start of the connection.  That shows for each request whether it
 * was sent completely.
 */
#ifndef RC_OUTBOX_H
#define RC_OUTBOX_H

#include "regionclient/wire/frame.h"

typedef struct rc_outbox
{
	rc_buf		buf;
	size_t		at;				/* bytes of `buf` already sent */
	uint64_t	sent;			/* total bytes sent on the connection */
} rc_outbox;

extern void rc_outbox_init(rc_outbox *outbox, const rc_host *host);
extern void rc_outbox_free(rc_outbox *outbox);

/* Appends a request.  Returns false, appending nothing, if out of memory or the request exceeds RC_MAX_REQUEST. */
extern bool rc_outbox_put(rc_outbox *outbox, const rc_request *request);

/* Returns the stream position after the last byte appended. */
extern uint64_t rc_outbox_end(const rc_outbox *outbox);

/* Return the unsent bytes, and mark the first n of them as sent. */
extern rc_bytes rc_outbox_pending(const rc_outbox *outbox);
extern void rc_outbox_sent(rc_outbox *outbox, size_t n);

/* Frees a buffer that large requests have grown, unless it has unsent bytes. */
extern void rc_outbox_trim(rc_outbox *outbox);

#endif							/* RC_OUTBOX_H */
