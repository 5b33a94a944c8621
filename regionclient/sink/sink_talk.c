/*
 * sink_talk.c
 *		Serves one connection from a region server: TLS, the login, then its calls in sequence.
 *
 * The socket is blocking, so RC_AGAIN from a transport means a timeout.  Memory grows only with the bytes received.  A
 * call that cannot be parsed closes the connection and is never acknowledged, so HBase keeps its entries.  The
 * connection header says whether a connection is for replication or for calls to the master.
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
#include "regionclient/wire/served_call.h"

/* Socket timeouts during the login and after it.  HBase itself closes a connection after two idle minutes. */
#define LOGIN_TIMEOUT_SECS	20
#define IDLE_TIMEOUT_SECS	300

/*
 * Maximum size of a replication call.  HBase never splits a WAL entry, which contains a client's request of up to 256
 * MB, with the row key repeated in each cell.
 */
#define MAX_REPLICATION_CALL_BYTES	((size_t) 512 * 1024 * 1024)

/* Maximum size of a call to the master.  These have about 50 bytes; the rest allows for tracing and attributes. */
#define MAX_MASTER_CALL_BYTES ((size_t) 64 * 1024)

#define READ_CHUNK_BYTES	((size_t) 256 * 1024)

/* Connection preamble without Kerberos: "HBas", RPC version 0, and AuthMethod.SIMPLE. */
#define SIMPLE_AUTH_PREAMBLE	"HBas\0\x50"

typedef struct sink_connection
{
	rc_transport *transport;
	rc_buf		in;
	rc_buf		out;
	bool		wants_master;
} sink_connection;

static const rc_sink_config *config;
static rc_tls *tls;				/* NULL if TLS is not configured */
static pthread_mutex_t tls_lock = PTHREAD_MUTEX_INITIALIZER;

/* ----- bytes ----- */

/* Reads exactly `len` bytes into t->in, replacing its contents. */
static rc_status
receive_exact_bytes(sink_connection *t, size_t len, rc_error *err)
{
	rc_buf_free(&t->in);
	while (t->in.len < len)
	{
		size_t		read_size = rc_min(len - t->in.len, READ_CHUNK_BYTES);
		uint8_t    *to = rc_buf_reserve(&t->in, read_size);
		size_t		got;
		bool		drained;
		rc_status	status;

		if (to == NULL)
			return rc_no_memory(err);
		status = t->transport->ops->recv(t->transport, to, read_size, &got, &drained, err);
		if (status != RC_OK)
			return status;
		if (got == 0)
			return RC_DISCONNECTED;
		t->in.len += got;
	}
	return RC_OK;
}

/* Reads a length-prefixed frame of at most max_size bytes into t->in. */
static rc_status
receive_frame(sink_connection *t, size_t max_size, rc_error *err)
{
	rc_status	status = receive_exact_bytes(t, 4, err);
	size_t		len;

	if (status != RC_OK)
		return status;
	len = rc_load_u32(t->in.data);
	if (len > max_size)
		return rc_error_set(err, RC_TOO_LARGE, "a message of %zu bytes is too large", len);
	return receive_exact_bytes(t, len, err);
}

static rc_status
send_output_buffer(sink_connection *t, rc_error *err)
{
	rc_status	status = t->out.failed ? rc_no_memory(err) : RC_OK;

	for (size_t at = 0, sent = 0; status == RC_OK && at < t->out.len; at += sent)
		status = t->transport->ops->send(t->transport, rc_bytes_of(t->out.data + at, t->out.len - at), &sent, err);
	rc_buf_free(&t->out);
	return status;
}

static void
set_socket_timeout(int fd, int seconds)
{
	struct timeval timeout = {.tv_sec = seconds};

	setsockopt(fd, SOL_SOCKET, SO_RCVTIMEO, &timeout, sizeof(timeout));
	setsockopt(fd, SOL_SOCKET, SO_SNDTIMEO, &timeout, sizeof(timeout));
}

/* ----- the handshake ----- */

/*
 * Waits for the first byte, and returns whether one came.  A peer that shuts down its output without sending any
 * receives the sink's identity.
 */
static bool
await_first_byte(int fd)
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
accept_kerberos_login(sink_connection *t, rc_error *err)
{
	rc_sasl_acceptor acceptor;
	rc_status	status = rc_acceptor_begin(&acceptor, config, err);

	while (status == RC_OK && (status = receive_frame(t, RC_SASL_MAX_TOKEN, err)) == RC_OK &&
		   (status = rc_acceptor_step(&acceptor, rc_buf_bytes(&t->in), &t->out, err)) == RC_AGAIN)
		status = send_output_buffer(t, err);
	if (status == RC_OK)
		status = rc_acceptor_add_sasl_transport(&acceptor, &rc_host_standalone, MAX_REPLICATION_CALL_BYTES,
												&t->transport, err);
	rc_acceptor_end(&acceptor);
	return status;
}

static rc_status
run_handshake(sink_connection *t, rc_error *err)
{
	bool		kerberos = config->principal != NULL;
	const char *preamble = kerberos ? RC_SASL_PREAMBLE : SIMPLE_AUTH_PREAMBLE;
	rc_status	status = RC_OK;

	if (tls != NULL)
		status = begin_tls(&t->transport, err);
	if (status == RC_OK)
		status = t->transport->ops->step(t->transport, err);
	if (status == RC_OK)
		status = receive_exact_bytes(t, RC_SASL_PREAMBLE_LEN, err);
	if (status != RC_OK)
		return status;
	if (!rc_bytes_equal(rc_buf_bytes(&t->in), rc_bytes_of(preamble, RC_SASL_PREAMBLE_LEN)))
		return rc_error_set(err, RC_PROTOCOL, "it does not speak HBase's RPC %s Kerberos",
							kerberos ? "with" : "without");
	if (kerberos)
		status = accept_kerberos_login(t, err);
	if (status == RC_OK)
		status = receive_frame(t, RC_SASL_MAX_TOKEN, err);
	if (status != RC_OK)
		return status;
	t->wants_master = rc_header_names_master_service(rc_buf_bytes(&t->in));
	if (t->wants_master)
		return RC_OK;
	return rc_replication_check_header(rc_buf_bytes(&t->in), err);
}

rc_status
rc_sink_load_credentials(const rc_sink_config *given, rc_error *err)
{
	rc_security files = {.tls_cert = given->tls_cert,.tls_key = given->tls_key};
	rc_sasl_acceptor acceptor;
	rc_socket_transport	nowhere;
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
answer_replication_call(sink_connection *t, bool (*keep) (rc_bytes changes), rc_error *err)
{
	rc_status	status = receive_frame(t, MAX_REPLICATION_CALL_BYTES, err);
	uint32_t	id = 0;
	bool		kept;

	if (status == RC_OK)
		status = rc_replication_parse_call(rc_buf_bytes(&t->in), &id, &t->out, err);
	if (status != RC_OK)
		return status;
	rc_buf_free(&t->in);
	t->transport->ops->trim(t->transport);
	kept = t->out.len == 0 || keep(rc_buf_bytes(&t->out));
	rc_buf_reset(&t->out);
	/* After an exception, HBase resends the entries. */
	if (kept)
		rc_served_call_answer(&t->out, id, rc_bytes_cstr(""));
	else
		rc_served_call_refuse(&t->out, id, "PostgreSQL cannot keep these changes at present");
	return send_output_buffer(t, err);
}

static rc_status
answer_call_to_peer_master(sink_connection *t, rc_error *err)
{
	rc_status	status = receive_frame(t, MAX_MASTER_CALL_BYTES, err);

	if (status == RC_OK)
		status = rc_peer_master_answer(rc_buf_bytes(&t->in), &config->address, &t->out, err);
	return status == RC_OK ? send_output_buffer(t, err) : status;
}

rc_status
rc_sink_serve_connection(int fd, bool (*keep) (rc_bytes changes), rc_error *err)
{
	static const int on = 1;
	rc_socket_transport	plain;
	sink_connection		t = {.transport = &plain.transport};
	rc_status	status;

	rc_plain_init(&plain, fd);
	rc_buf_init(&t.in, &rc_host_standalone);
	rc_buf_init(&t.out, &rc_host_standalone);
	setsockopt(fd, IPPROTO_TCP, TCP_NODELAY, &on, sizeof(on));
	set_socket_timeout(fd, LOGIN_TIMEOUT_SECS);
	status = await_first_byte(fd) ? run_handshake(&t, err) : RC_DISCONNECTED;
	set_socket_timeout(fd, IDLE_TIMEOUT_SECS);
	while (status == RC_OK)
	{
		if (t.wants_master)
			status = answer_call_to_peer_master(&t, err);
		else
			status = answer_replication_call(&t, keep, err);
	}
	t.transport->ops->free(t.transport);
	rc_buf_free(&t.in);
	rc_buf_free(&t.out);
	if (status == RC_DISCONNECTED || status == RC_AGAIN)
		return RC_OK;
	return status;
}
