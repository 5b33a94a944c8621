/*
 * tls_transport.c
 *		TLS on top of another transport.
 *
 * The server's certificate must match the name under which HBase publishes the server, whichever address it is reached
 * at.  This check cannot be disabled.
 *
 * OpenSSL's error queue is per thread, and PostgreSQL's own TLS code reads it, too.  So the queue is cleared before
 * each call, and left empty afterward.
 * Upstream: NettyRpcConnection (SslHandler), HBaseHostnameVerifier.
 */
#include "tls.h"

#include <arpa/inet.h>
#include <openssl/err.h>
#include <openssl/x509v3.h>
#include <limits.h>
#include <string.h>

typedef struct tls_link
{
	rc_transport transport;		/* must be first: the callbacks cast it to this struct */
	const rc_host *host;
	rc_transport *below;
	SSL		   *ssl;
	bool		up;
	bool		below_drained;	/* another read from the underlying transport would return nothing now */
	bool		ended;			/* the transport below has reached end of file */
	rc_error	error;			/* error of the transport below; status RC_OK if none */
} tls_link;

/* ----- a BIO that connects OpenSSL to the transport below ----- */

static int
bio_write_to_transport(BIO *bio, const char *data, int len)
{
	tls_link   *t = BIO_get_data(bio);
	size_t		sent;
	rc_status	status = t->below->ops->send(t->below, rc_bytes_of(data, (size_t) len), &sent, &t->error);

	BIO_clear_retry_flags(bio);
	if (status == RC_OK)
		return (int) sent;
	if (status == RC_AGAIN)
		BIO_set_retry_write(bio);
	return -1;
}

static int
bio_read_from_transport(BIO *bio, char *data, int len)
{
	tls_link   *t = BIO_get_data(bio);
	size_t		got;
	rc_status	status = t->below->ops->recv(t->below, (uint8_t *) data, (size_t) len, &got,
											 &t->below_drained, &t->error);

	BIO_clear_retry_flags(bio);
	if (status == RC_OK)
	{
		t->ended = got == 0;
		return (int) got;
	}
	t->below_drained = true;
	if (status == RC_AGAIN)
		BIO_set_retry_read(bio);
	return -1;
}

static long
bio_control(BIO *bio, int command, long number, void *pointer)
{
	(void) bio;
	(void) number;
	(void) pointer;
	return command == BIO_CTRL_FLUSH;
}

static BIO *
create_transport_bio(tls_link *t)
{
	static BIO_METHOD *method;
	BIO		   *bio;

	if (method == NULL)
	{
		method = BIO_meth_new(BIO_get_new_index() | BIO_TYPE_SOURCE_SINK, "transport");
		if (method == NULL || !BIO_meth_set_write(method, bio_write_to_transport) ||
			!BIO_meth_set_read(method, bio_read_from_transport) || !BIO_meth_set_ctrl(method, bio_control))
			return NULL;
	}
	bio = BIO_new(method);
	if (bio == NULL)
		return NULL;
	BIO_set_data(bio, t);
	BIO_set_init(bio, 1);
	return bio;
}

/* ----- errors ----- */

static const char *
peer_role(const tls_link *t)
{
	return SSL_is_server(t->ssl) ? "client" : "server";
}

/* Converts the `result` of a failed OpenSSL call to RC_AGAIN or an error. */
static rc_status
status_of_failed_ssl_call(tls_link *t, int result, rc_error *err)
{
	int			code = SSL_get_error(t->ssl, result);
	unsigned long first = ERR_peek_error();

	if (code == SSL_ERROR_WANT_READ || code == SSL_ERROR_WANT_WRITE)
		return RC_AGAIN;
	if (t->error.status != RC_OK)
	{
		*err = t->error;
		ERR_clear_error();
		return err->status;
	}
	if (SSL_get_verify_result(t->ssl) != X509_V_OK)
	{
		ERR_clear_error();
		return rc_error_set(err, RC_BAD_CERTIFICATE, "the server's certificate is not accepted: %s",
							X509_verify_cert_error_string(SSL_get_verify_result(t->ssl)));
	}
	if (ERR_GET_REASON(first) == SSL_R_WRONG_VERSION_NUMBER && !t->up)
	{
		ERR_clear_error();
		return rc_error_set(err, RC_NO_TLS, "the %s does not speak TLS", peer_role(t));
	}
	if (t->ended)
	{
		ERR_clear_error();
		if (t->up)
			return rc_error_set(err, RC_DISCONNECTED, "%s closed the connection", peer_role(t));
		return rc_error_set(err, RC_NO_TLS, "%s closed the connection when TLS began", peer_role(t));
	}
	return rc_tls_error(err, RC_NO_TLS, "TLS failed");
}

/* ----- the transport ----- */

static rc_status
step_tls_handshake(rc_transport *transport, rc_error *err)
{
	tls_link   *t = (tls_link *) transport;
	int			result;

	if (t->up)
		return RC_OK;
	ERR_clear_error();
	result = SSL_do_handshake(t->ssl);
	if (result != 1)
		return status_of_failed_ssl_call(t, result, err);
	t->up = true;
	return RC_OK;
}

static rc_status
tls_send(rc_transport *transport, rc_bytes bytes, size_t *sent, rc_error *err)
{
	tls_link   *t = (tls_link *) transport;
	int			result;

	ERR_clear_error();
	result = SSL_write_ex(t->ssl, bytes.data, bytes.len, sent);
	if (result != 1)
		return status_of_failed_ssl_call(t, result, err);
	return RC_OK;
}

static rc_status
tls_recv(rc_transport *transport, uint8_t *to, size_t capacity, size_t *got, bool *drained, rc_error *err)
{
	tls_link   *t = (tls_link *) transport;
	int			result;

	*got = 0;
	ERR_clear_error();
	result = SSL_read_ex(t->ssl, to, capacity, got);
	if (result != 1)
	{
		/* Accept end of file with or without close_notify: frames have lengths, so truncation is detected anyway. */
		if (SSL_get_error(t->ssl, result) == SSL_ERROR_ZERO_RETURN || (t->ended && t->error.status == RC_OK))
		{
			ERR_clear_error();
			return RC_OK;
		}
		return status_of_failed_ssl_call(t, result, err);
	}
	*drained = t->below_drained && !SSL_has_pending(t->ssl);
	return RC_OK;
}

static bool
tls_has_pending_output(const rc_transport *transport)
{
	const tls_link *t = (const tls_link *) transport;

	return SSL_want_write(t->ssl) || t->below->ops->wants_out(t->below);
}

/* Trims only the transport below; OpenSSL frees its own buffers (SSL_MODE_RELEASE_BUFFERS). */
static void
tls_trim_buffers(rc_transport *transport)
{
	tls_link   *t = (tls_link *) transport;

	t->below->ops->trim(t->below);
}

static void
tls_describe_security(const rc_transport *transport, rc_security_state *state)
{
	const tls_link *t = (const tls_link *) transport;

	rc_text_copy(state->tls_version, sizeof(state->tls_version), rc_bytes_cstr(SSL_get_version(t->ssl)));
	rc_text_copy(state->tls_cipher, sizeof(state->tls_cipher), rc_bytes_cstr(SSL_get_cipher_name(t->ssl)));
}

static void
tls_free(rc_transport *transport)
{
	tls_link   *t = (tls_link *) transport;

	SSL_free(t->ssl);
	ERR_clear_error();
	if (t->below != NULL)
		t->below->ops->free(t->below);
	t->host->free(t->host->ctx, t);
}

static const rc_transport_ops tls_ops = {
	.step = step_tls_handshake,
	.send = tls_send,
	.recv = tls_recv,
	.wants_out = tls_has_pending_output,
	.trim = tls_trim_buffers,
	.describe = tls_describe_security,
	.free = tls_free,
};

/*
 * Requires the peer's certificate to match `host`, a name or address.  If `host` is NULL, acts as a server that asks
 * for no certificate.
 */
static bool
set_expected_peer(SSL *ssl, const char *host)
{
	struct in6_addr ignored;

	if (host == NULL)
	{
		SSL_set_accept_state(ssl);
		SSL_set_verify(ssl, SSL_VERIFY_NONE, NULL);
		return true;
	}
	SSL_set_connect_state(ssl);
	if (inet_pton(AF_INET, host, &ignored) == 1 || inet_pton(AF_INET6, host, &ignored) == 1)
		return X509_VERIFY_PARAM_set1_ip_asc(SSL_get0_param(ssl), host) == 1;
	SSL_set_hostflags(ssl, X509_CHECK_FLAG_NO_PARTIAL_WILDCARDS);
	return SSL_set1_host(ssl, host) == 1 && SSL_set_tlsext_host_name(ssl, host) == 1;
}

rc_status
rc_tls_begin(rc_tls *tls, rc_transport *below, const char *host, rc_transport **transport, rc_error *err)
{
	const rc_host *memory = rc_tls_host(tls);
	SSL_CTX    *context = rc_tls_context(tls, err);
	tls_link   *t;
	BIO		   *bio;

	if (context == NULL)
		return err->status;
	t = memory->alloc(memory->ctx, sizeof(tls_link));
	if (t == NULL)
		return rc_no_memory(err);
	memset(t, 0, sizeof(*t));
	t->transport.ops = &tls_ops;
	t->host = memory;
	t->ssl = SSL_new(context);
	bio = t->ssl != NULL ? create_transport_bio(t) : NULL;
	if (bio != NULL)
		SSL_set_bio(t->ssl, bio, bio);
	if (bio == NULL || !set_expected_peer(t->ssl, host))
	{
		tls_free(&t->transport);
		return rc_tls_error(err, RC_NO_MEMORY, "could not begin with TLS");
	}
	t->below = below;
	*transport = &t->transport;
	return RC_OK;
}
