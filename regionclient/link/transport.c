/*
 * transport.c
 *		The bottom transport, which passes bytes through the socket unchanged.
 */
#include "transport.h"

#include <errno.h>
#include <string.h>
#include <sys/socket.h>

#include "regionclient/base/bytes.h"

static rc_status
plain_socket_handshake(rc_transport *transport, rc_error *err)
{
	(void) transport;
	(void) err;
	return RC_OK;
}

/* Converts errno after a failed socket call to RC_AGAIN or an error. */
static rc_status
status_from_socket_errno(rc_error *err)
{
	if (errno == EAGAIN || errno == EWOULDBLOCK)
		return RC_AGAIN;
	return rc_error_set(err, RC_DISCONNECTED, "%s", strerror(errno));
}

static rc_status
plain_socket_send(rc_transport *transport, rc_bytes bytes, size_t *sent, rc_error *err)
{
	ssize_t		n;

	do
		n = send(((rc_socket_transport *) transport)->fd, bytes.data, bytes.len, MSG_NOSIGNAL);
	while (n < 0 && errno == EINTR);
	if (n < 0)
		return status_from_socket_errno(err);
	*sent = (size_t) n;
	return RC_OK;
}

static rc_status
plain_socket_recv(rc_transport *transport, uint8_t *to, size_t capacity, size_t *got, bool *drained, rc_error *err)
{
	ssize_t		n;

	do
		n = recv(((rc_socket_transport *) transport)->fd, to, capacity, 0);
	while (n < 0 && errno == EINTR);
	if (n < 0)
		return status_from_socket_errno(err);
	*got = (size_t) n;
	*drained = *got < capacity;
	return RC_OK;
}

static bool
plain_socket_has_pending_output(const rc_transport *transport)
{
	(void) transport;
	return false;
}

/* A bare socket has no memory to trim or free. */
static void
plain_socket_free(rc_transport *transport)
{
	(void) transport;
}

static void
plain_socket_describe_security(const rc_transport *transport, rc_security_state *state)
{
	(void) transport;
	(void) state;
}

static const rc_transport_ops plain_ops = {
	.step = plain_socket_handshake,
	.send = plain_socket_send,
	.recv = plain_socket_recv,
	.wants_out = plain_socket_has_pending_output,
	.trim = plain_socket_free,
	.describe = plain_socket_describe_security,
	.free = plain_socket_free,
};

void
rc_plain_init(rc_socket_transport *plain, int fd)
{
	plain->transport.ops = &plain_ops;
	plain->fd = fd;
}
