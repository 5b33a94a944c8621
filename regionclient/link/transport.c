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
plain_step(rc_transport *transport, rc_error *err)
{
	(void) transport;
	(void) err;
	return RC_OK;
}

/* Converts errno after a failed socket call to RC_AGAIN or an error. */
static rc_status
socket_error(rc_error *err)
{
	if (errno == EAGAIN || errno == EWOULDBLOCK)
		return RC_AGAIN;
	return rc_error_set(err, RC_DISCONNECTED, "%s", strerror(errno));
}

static rc_status
plain_send(rc_transport *transport, rc_bytes bytes, size_t *sent, rc_error *err)
{
	ssize_t		n;

	do
		n = send(((rc_plain *) transport)->fd, bytes.data, bytes.len, MSG_NOSIGNAL);
	while (n < 0 && errno == EINTR);
	if (n < 0)
		return socket_error(err);
	*sent = (size_t) n;
	return RC_OK;
}

static rc_status
plain_recv(rc_transport *transport, uint8_t *to, size_t capacity, size_t *got, bool *drained, rc_error *err)
{
	ssize_t		n;

	do
		n = recv(((rc_plain *) transport)->fd, to, capacity, 0);
	while (n < 0 && errno == EINTR);
	if (n < 0)
		return socket_error(err);
	*got = (size_t) n;
	*drained = *got < capacity;
	return RC_OK;
}

static bool
plain_wants_out(const rc_transport *transport)
{
	(void) transport;
	return false;
}

static void
plain_trim(rc_transport *transport)
{
	(void) transport;
}

static void
plain_describe(const rc_transport *transport, rc_security_state *state)
{
	(void) transport;
	(void) state;
}

static void
plain_free(rc_transport *transport)
{
	(void) transport;
}

static const rc_transport_ops plain_ops = {
	.step = plain_step,
	.send = plain_send,
	.recv = plain_recv,
	.wants_out = plain_wants_out,
	.trim = plain_trim,
	.describe = plain_describe,
	.free = plain_free,
};

void
rc_plain_init(rc_plain *plain, int fd)
{
	plain->transport.ops = &plain_ops;
	plain->fd = fd;
}
