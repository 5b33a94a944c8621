/*
 * inbox.h
 *		The receive buffer of a connection, which assembles bytes into frames.  No I/O.
 *
 * The reader gets a destination from rc_inbox_target, reports the bytes received with rc_inbox_added, and calls
 * rc_inbox_take until no complete frame is left.
 */
#ifndef RC_INBOX_H
#define RC_INBOX_H

#include "regionclient/base/core.h"

/* Size of the buffer through which small responses are read.  Large ones go straight to their own memory. */
#define RC_INBOX_STAGING	((size_t) 16 * 1024)

typedef struct rc_inbox
{
	rc_client  *client;
	uint8_t		staging[RC_INBOX_STAGING];
	size_t		staged;			/* bytes in `staging` */
	size_t		staging_at;		/* bytes of `staging` already consumed */
	bool		in_frame;		/* a frame of frame_len bytes is being read into `chunk` */
	size_t		frame_len;
	size_t		frame_have;
	rc_chunk	chunk;
} rc_inbox;

extern void rc_inbox_init(rc_inbox *inbox, rc_client *client);
extern void rc_inbox_free(rc_inbox *inbox);

/* Returns the destination and the maximum size of the next read, or false if out of memory. */
extern bool rc_inbox_target(rc_inbox *inbox, uint8_t **to, size_t *room);
extern void rc_inbox_added(rc_inbox *inbox, size_t n);

/*
 * Extracts the next frame.  RC_OK: *chunk contains a frame of *len bytes, and the caller must release it.  RC_AGAIN:
 * more bytes are needed.  RC_TOO_LARGE: the next frame has *len bytes, more than max_response_size (see
 * rc_inbox_call_id).  May also return RC_NO_MEMORY.
 */
extern rc_status rc_inbox_take(rc_inbox *inbox, rc_chunk *chunk, size_t *len);

/* After RC_TOO_LARGE, gets the call ID from the frame's header.  Returns false if the header has none. */
extern bool rc_inbox_call_id(const rc_inbox *inbox, int32_t *id);

#endif							/* RC_INBOX_H */
