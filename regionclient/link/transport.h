/*
 * transport.h
 *		The byte stream of a connection: a plain socket, TLS, SASL wrapping, or SASL over TLS.
 *
 * Transports form a stack with the socket at the bottom.  Each presents an ordered stream of plaintext to the layer
 * above.  No transport blocks: it returns RC_AGAIN instead.
 */
#ifndef RC_TRANSPORT_H
#define RC_TRANSPORT_H

#include "regionclient/regionclient.h"

typedef struct rc_transport rc_transport;

typedef struct rc_transport_ops
{
	/* Advances the transport's handshake.  Returns RC_OK once that is complete. */
	rc_status	(*step) (rc_transport *transport, rc_error *err);

	/*
	 * Sends a prefix of `bytes`.  *sent counts only bytes that the peer can fully decode from what was written; the
	 * caller must pass the remaining bytes again, at the start of the next call.
	 */
	rc_status	(*send) (rc_transport *transport, rc_bytes bytes, size_t *sent, rc_error *err);

	/*
	 * Receives up to `capacity` bytes.  RC_OK with *got == 0 means that the peer has closed the connection.  *drained
	 * is set if another call now would return nothing.
	 */
	rc_status	(*recv) (rc_transport *transport, uint8_t *to, size_t capacity,
						 size_t *got, bool *drained, rc_error *err);

	/* Returns whether the transport has output of its own waiting, apart from the caller's unsent bytes. */
	bool		(*wants_out) (const rc_transport *transport);

	/* Frees buffers that large messages have grown, if they are empty. */
	void		(*trim) (rc_transport *transport);

	/* Fills in this transport's fields of *state. */
	void		(*describe) (const rc_transport *transport, rc_security_state *state);

	/* Frees this transport and those below it, without notifying the peer.  The socket stays open. */
	void		(*free) (rc_transport *transport);
} rc_transport_ops;

struct rc_transport
{
	const rc_transport_ops *ops;
};

/* The transport of a bare socket. */
typedef struct rc_socket_transport
{
	rc_transport transport;
	int			fd;
} rc_socket_transport;

extern void rc_plain_init(rc_socket_transport *plain, int fd);

#endif							/* RC_TRANSPORT_H */
