/*
 * sink_talk.c
 *		One connection of a region server: TLS, the login, then call after call.
 *
 * The socket blocks, so RC_AGAIN of a transport means that its time is up.  Memory grows
 * with what has arrived.  A call that cannot be read ends the connection and is never
 * confirmed, so HBase keeps it.
 * A connection is either for the WAL or for questions to the master; its header says which.
 * Upstream: NettyRpcConnection, ServerRpcConnection.
 */
#include "sink.h"

#include <errno.h>
#include <netinet/in.h>
#include <netinet/tcp.h>
#include <pthread.h>
#include <sys/time.h>

#include "regionclient/secure/secure.h"
#include "regionclient/wire/peer_master.h"
#include "regionclient/wire/replication.h"
#include "regionclient/wire/sasl.h"

/* Seconds of silence while somebody logs in, and afterwards; HBase hangs up after two idle minutes. */
#define LOGIN_TIMEOUT	20
#define IDLE_TIMEOUT	300

/* An entry is never cut.  It holds a client's request of up to 256 MB, with the row key in each cell. */
#define MAX_CALL		((size_t) 512 * 1024 * 1024)

/* Calls to the master have some 50 bytes.  The rest is room for tracing and attributes. */
#define MAX_MASTER_CALL ((size_t) 64 * 1024)

#define READ_SIZE		((size_t) 256 * 1024)

/* As RC_SASL_PREAMBLE, with AuthMethod.SIMPLE. */
#define OPEN_PREAMBLE	"HBas\0\x50"

typedef struct talk
{
	rc_transport *transport;
	rc_buf		in;
	rc_buf		out;
	bool		wants_master;
} talk;

static const rc_sink_config *config;
static rc_tls *tls;				/* NULL: none is spoken */
static pthread_mutex_t tls_lock = PTHREAD_MUTEX_INITIALIZER;

/* ----- bytes ----- */

/* Just so many, in place of those before. */
static rc_status
receive(talk *t, size_t len, rc_error *err)
{
	rc_buf_free(&t->in);
	while (t->in.len < len)
	{
		size_t		room = len - t->in.len < READ_SIZE ? len - t->in.len : READ_SIZE;
		uint8_t    *to = rc_buf_reserve(&t->in, room);
		size_t		got;
		bool		drained;
		rc_status	status;

		if (to == NULL)
			return rc_no_memory(err);
		status = t->transport->ops->recv(t->transport, to, room, &got, &drained, err);
		if (status != RC_OK || got == 0)
			return status != RC_OK ? status : RC_DISCONNECTED;
		t->in.len += got;
	}
	return RC_OK;
}

/* A length, and so many bytes. */
static rc_status
receive_frame(talk *t, size_t most, rc_error *err)
{
	rc_status	status = receive(t, 4, err);
	size_t		len;

	if (status != RC_OK)
		return status;
	len = rc_load_u32(t->in.data);
	return len <= most ? receive(t, len, err) : rc_error_set(err, RC_TOO_LARGE, "a message of %zu bytes is too large", len);
}

static rc_status
send_out(talk *t, rc_error *err)
{
	rc_status	status = t->out.failed ? rc_no_memory(err) : RC_OK;

	for (size_t at = 0, sent = 0; status == RC_OK && at < t->out.len; at += sent)
		status = t->transport->ops->send(t->transport, rc_bytes_of(t->out.data + at, t->out.len - at), &sent, err);
	rc_buf_free(&t->out);
	return status;
}

static void
set_timeout(int fd, int seconds)
{
	struct timeval timeout = {.tv_sec = seconds};

	setsockopt(fd, SOL_SOCKET, SO_RCVTIMEO, &timeout, sizeof(timeout));
	setsockopt(fd, SOL_SOCKET, SO_SNDTIMEO, &timeout, sizeof(timeout));
}

/* ----- the beginning ----- */

/* Waits for the first byte.  A caller that ends its output without one is told whose sink this is. */
static bool
caller_speaks(int fd)
{
	char		first;
	ssize_t		n;

	while ((n = recv(fd, &first, 1, MSG_PEEK)) < 0 && errno == EINTR)
		;
	if (n == 0 && config->identity != NULL)
		send(fd, config->identity, strlen(config->identity), MSG_NOSIGNAL);
	return n > 0;
}

static rc_status
begin_tls(rc_transport **transport, rc_error *err)
{
	rc_status	status;

	pthread_mutex_lock(&tls_lock);
	status = rc_tls_begin(tls, *transport, NULL, transport, err);
	pthread_mutex_unlock(&tls_lock);
	return status;
}

static rc_status
log_in(talk *t, rc_error *err)
{
	rc_acceptor acceptor;
	rc_status	status = rc_acceptor_begin(&acceptor, config, err);

	while (status == RC_OK && (status = receive_frame(t, RC_SASL_MAX_TOKEN, err)) == RC_OK &&
		   (status = rc_acceptor_step(&acceptor, rc_buf_bytes(&t->in), &t->out, err)) == RC_AGAIN)
		status = send_out(t, err);
	if (status == RC_OK)
		status = rc_acceptor_protect(&acceptor, &rc_host_standalone, MAX_CALL, &t->transport, err);
	rc_acceptor_end(&acceptor);
	return status;
}

static rc_status
greet(talk *t, rc_error *err)
{
	bool		kerberos = config->principal != NULL;
	rc_status	status = tls != NULL ? begin_tls(&t->transport, err) : RC_OK;

	if (status == RC_OK)
		status = t->transport->ops->step(t->transport, err);
	if (status == RC_OK)
		status = receive(t, RC_SASL_PREAMBLE_LEN, err);
	if (status != RC_OK)
		return status;
	if (!rc_bytes_equal(rc_buf_bytes(&t->in), rc_bytes_of(kerberos ? RC_SASL_PREAMBLE : OPEN_PREAMBLE, RC_SASL_PREAMBLE_LEN)))
		return rc_error_set(err, RC_PROTOCOL, "it does not speak HBase's RPC %s Kerberos", kerberos ? "with" : "without");
	if (kerberos)
		status = log_in(t, err);
	if (status == RC_OK)
		status = receive_frame(t, RC_SASL_MAX_TOKEN, err);
	if (status != RC_OK)
		return status;
	t->wants_master = rc_peer_master_is_wanted(rc_buf_bytes(&t->in));
	return t->wants_master ? RC_OK : rc_replication_greeting(rc_buf_bytes(&t->in), err);
}

rc_status
rc_sink_prepare(const rc_sink_config *given, rc_error *err)
{
	rc_security files = {.tls_cert = given->tls_cert,.tls_key = given->tls_key};
	rc_acceptor acceptor;
	rc_plain	nowhere;
	rc_transport *trial = &nowhere.transport;
	rc_status	status = RC_OK;

	config = given;
	if (config->principal != NULL)
	{
		status = rc_acceptor_begin(&acceptor, config, err);
		rc_acceptor_end(&acceptor);
	}
	if (status != RC_OK || config->tls_cert == NULL)
		return status;
	rc_plain_init(&nowhere, -1);
	status = rc_tls_open(&rc_host_standalone, &files, &tls, err);
	if (status == RC_OK)
		status = begin_tls(&trial, err);
	trial->ops->free(trial);
	return status;
}

/* ----- calls ----- */

static rc_status
answer_call(talk *t, bool (*keep) (rc_bytes changes), rc_error *err)
{
	rc_status	status = receive_frame(t, MAX_CALL, err);
	uint32_t	id = 0;
	bool		kept;

	if (status == RC_OK)
		status = rc_replication_call(rc_buf_bytes(&t->in), &id, &t->out, err);
	if (status != RC_OK)
		return status;
	rc_buf_free(&t->in);
	t->transport->ops->trim(t->transport);
	kept = t->out.len == 0 || keep(rc_buf_bytes(&t->out));
	rc_buf_reset(&t->out);
	rc_replication_answer(&t->out, id, kept ? NULL : "PostgreSQL cannot keep these changes at present");
	return send_out(t, err);
}

static rc_status
answer_as_master(talk *t, rc_error *err)
{
	rc_status	status = receive_frame(t, MAX_MASTER_CALL, err);

	if (status == RC_OK)
		status = rc_peer_master_answer(rc_buf_bytes(&t->in), &config->address, &t->out, err);
	return status == RC_OK ? send_out(t, err) : status;
}

rc_status
rc_sink_talk(int fd, bool (*keep) (rc_bytes changes), rc_error *err)
{
	static const int on = 1;
	rc_plain	plain;
	talk		t = {.transport = &plain.transport};
	rc_status	status;

	rc_plain_init(&plain, fd);
	rc_buf_init(&t.in, &rc_host_standalone);
	rc_buf_init(&t.out, &rc_host_standalone);
	setsockopt(fd, IPPROTO_TCP, TCP_NODELAY, &on, sizeof(on));
	set_timeout(fd, LOGIN_TIMEOUT);
	status = caller_speaks(fd) ? greet(&t, err) : RC_DISCONNECTED;
	set_timeout(fd, IDLE_TIMEOUT);
	while (status == RC_OK)
		status = t.wants_master ? answer_as_master(&t, err) : answer_call(&t, keep, err);
	t.transport->ops->free(t.transport);
	rc_buf_free(&t.in);
	rc_buf_free(&t.out);
	return status == RC_DISCONNECTED || status == RC_AGAIN ? RC_OK : status;
}
