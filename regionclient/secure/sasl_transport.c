/*
 * sasl_transport.c
 *		Logs in with Kerberos, and then signs or encrypts the byte stream if that was negotiated.
 *
 * Protected bytes travel in "units": a 4-byte length followed by the output of gss_wrap.  A unit's bytes count as sent
 * only once the whole unit is written, since the server cannot use a partial one.
 *
 * Invariants: a unit is accepted only if it is complete, not a duplicate, protected as negotiated, and in order (see
 * unwrap for the exception).  Memory grows with the bytes received, never with an announced length.  Nothing here
 * contacts a KDC, because the tickets were fetched beforehand (credential.c).
 * Upstream: org.apache.hadoop.hbase.security.NettyHBaseSaslRpcClientHandler and
 * HBaseSaslRpcServer, RFC 4752.
 */
#include "secure.h"

#include <gssapi/gssapi_ext.h>
#include <gssapi/gssapi_krb5.h>
#include <string.h>

#include "regionclient/wire/sasl.h"

/* Maximum bytes of a wrapped message sent; the size that servers offer to accept. */
#define MAX_SENT_WRAPPED_BYTES	((size_t) 64 * 1024)

/* Bytes read at a time while the size of the next message is unknown. */
#define MIN_READ_BYTES	((size_t) 16 * 1024)

/* Largest buffer that an idle connection keeps. */
#define MAX_IDLE_BUFFER_BYTES			((size_t) 64 * 1024)

typedef enum sasl_phase
{
	SASL_GREETING,				/* exchanging GSSAPI context tokens */
	SASL_OFFER,					/* waiting for the server's offer of protections */
	SASL_UP
} sasl_phase;

typedef struct sasl_connection
{
	rc_transport transport;		/* must be first: the callbacks cast it to this struct */
	const rc_host *host;
	rc_transport *below;
	rc_credential *credential;	/* released after the login */
	gss_name_t	server;			/* the server's name; released after the login */
	gss_ctx_id_t context;
	sasl_phase	phase;
	rc_protection min_protection;
	rc_protection protection;
	size_t		max_received;
	OM_uint32	max_plain;		/* maximum plaintext bytes in one outgoing wrapped message */

	rc_buf		out;			/* login tokens or a wrapped message, waiting to be written */
	size_t		out_at;
	size_t		unit;			/* plaintext bytes of the wrapped message in `out` */

	rc_buf		in;				/* received bytes; the unread ones start at in_at */
	size_t		in_at;
	bool		below_drained;	/* another read from the underlying transport would return nothing now */
	rc_bytes	plain;			/* plaintext in `in` that the caller has not received yet */
	uint64_t	next_number;	/* highest sequence number received, plus 1; 0 if unknown */
	bool		had_partial_frame;	/* some wrapped message was not exactly one RPC frame */
	bool		had_disorder;	/* some wrapped message arrived out of order */
} sasl_connection;

/* ----- I/O on the transport below ----- */

/* Writes s->out to the transport below.  Returns RC_AGAIN if some of it is left. */
static rc_status
flush_output_buffer(sasl_connection *s, rc_error *err)
{
	while (s->out_at < s->out.len)
	{
		size_t		sent;
		rc_status	status = s->below->ops->send(s->below, rc_bytes_of(s->out.data + s->out_at, s->out.len - s->out_at),
												 &sent, err);

		if (status != RC_OK)
			return status;
		s->out_at += sent;
	}
	rc_buf_reset(&s->out);
	s->out_at = 0;
	return RC_OK;
}

static rc_bytes
unread_input_bytes(const sasl_connection *s)
{
	if (s->in.len == 0)
		return rc_bytes_of(NULL, 0);
	return rc_bytes_of(s->in.data + s->in_at, s->in.len - s->in_at);
}

/*
 * Returns the size of the next read when `need` bytes are wanted in total.  It is limited to the buffer's free
 * capacity or to the bytes received so far, whichever is more, but the limit is never below MIN_READ_BYTES.
 */
static size_t
next_read_size(const sasl_connection *s, size_t need)
{
	size_t		most = s->in.cap - s->in.len;

	if (most < s->in.len)
		most = s->in.len;
	if (need < s->in.len + MIN_READ_BYTES || most < MIN_READ_BYTES)
		return MIN_READ_BYTES;
	return need - s->in.len < most ? need - s->in.len : most;
}

/* Reads once toward a total of `need` buffered bytes.  Sets *ended at end of file. */
static rc_status
receive_into_buffer(sasl_connection *s, size_t need, bool *ended, rc_error *err)
{
	rc_bytes	have = unread_input_bytes(s);
	size_t		capacity;
	size_t		got;
	uint8_t    *to;
	rc_status	status;

	RC_ASSERT(s->plain.len == 0 && s->in_at <= s->in.len);
	if (s->in_at > 0)
	{
		memmove(s->in.data, have.data, have.len);
		s->in.len = have.len;
		s->in_at = 0;
	}
	capacity = next_read_size(s, need);
	to = rc_buf_reserve(&s->in, capacity);
	if (to == NULL)
		return rc_no_memory(err);
	status = s->below->ops->recv(s->below, to, capacity, &got, &s->below_drained, err);
	if (status != RC_OK)
		return status;
	s->in.len += got;
	*ended = got == 0;
	return RC_OK;
}

/* ----- the login ----- */

static rc_status
queue_login_token(sasl_connection *s, const void *token, size_t len, rc_error *err)
{
	rc_buf_put_u32(&s->out, (uint32_t) len);
	rc_buf_put(&s->out, token, len);
	return s->out.failed ? rc_no_memory(err) : RC_OK;
}

/* Processes the server's context token, which is empty in the first call, and queues the reply. */
static rc_status
exchange_context_token(sasl_connection *s, rc_bytes token, rc_error *err)
{
	gss_buffer_desc theirs = {token.len, (void *) token.data};
	gss_buffer_desc ours = GSS_C_EMPTY_BUFFER;
	OM_uint32	wanted = GSS_C_MUTUAL_FLAG | GSS_C_SEQUENCE_FLAG | GSS_C_REPLAY_FLAG |
		GSS_C_INTEG_FLAG | GSS_C_CONF_FLAG;
	OM_uint32	got = 0;
	OM_uint32	major;
	OM_uint32	minor;
	OM_uint32	ignored;
	rc_status	status;

	major = gss_init_sec_context(&minor, s->credential->cred, &s->context, s->server,
								 (gss_OID) gss_mech_krb5, wanted, 0, GSS_C_NO_CHANNEL_BINDINGS,
								 &theirs, NULL, &ours, &got, NULL);
	if (GSS_ERROR(major))
	{
		gss_release_buffer(&ignored, &ours);
		if (token.len == 0)
			return rc_gss_error(err, RC_NO_TICKET, "could not log in by Kerberos", major, minor);
		return rc_gss_error(err, RC_PROTOCOL, "the server did not prove who it is", major, minor);
	}
	/* Send the token even if it is empty, because the server waits for it. */
	status = queue_login_token(s, ours.value, ours.length, err);
	gss_release_buffer(&ignored, &ours);
	if (status == RC_OK && major == GSS_S_COMPLETE)
	{
		if ((got & wanted) != wanted)
			return rc_error_set(err, RC_PROTOCOL, "the server did not prove who it is");
		s->phase = SASL_OFFER;
	}
	return status;
}

/* Chooses the weakest protection that is both offered and acceptable, since stronger ones cost more. */
static rc_status
choose_protection(sasl_connection *s, const rc_sasl_layers *offer, rc_error *err)
{
	for (int p = s->min_protection; p <= RC_PROTECTION_PRIVACY; p++)
		if (offer->layers & (RC_SASL_LAYER_AUTH << p))
		{
			s->protection = (rc_protection) p;
			return RC_OK;
		}
	return rc_error_set(err, RC_NO_PROTECTION, "the server does not offer the protection \"%s\"",
						rc_protection_name(s->min_protection));
}

/* Processes the server's offer of protections, and queues the client's choice. */
static rc_status
answer_protection_offer(sasl_connection *s, rc_bytes token, rc_error *err)
{
	gss_buffer_desc theirs = {token.len, (void *) token.data};
	gss_buffer_desc plain = GSS_C_EMPTY_BUFFER;
	gss_buffer_desc ours = GSS_C_EMPTY_BUFFER;
	rc_sasl_layers offer;
	uint8_t		choice[4] = {0};
	OM_uint32	major;
	OM_uint32	minor;
	OM_uint32	ignored;
	rc_status	status;

	major = gss_unwrap(&minor, s->context, &theirs, &plain, NULL, NULL);
	if (major != GSS_S_COMPLETE)
	{
		gss_release_buffer(&ignored, &plain);
		return rc_gss_error(err, RC_PROTOCOL, "invalid offer of protections", major, minor);
	}
	status = rc_sasl_parse_layers(rc_bytes_of(plain.value, plain.length), &offer, err);
	gss_release_buffer(&ignored, &plain);
	if (status == RC_OK)
		status = choose_protection(s, &offer, err);
	if (status != RC_OK)
		return status;

	/* The maximum message size has no meaning without protection, and stays 0. */
	if (s->protection != RC_PROTECTION_AUTHENTICATION)
		rc_store_u32(choice, (uint32_t) MAX_SENT_WRAPPED_BYTES);
	choice[0] = (uint8_t) (RC_SASL_LAYER_AUTH << s->protection);
	plain = (gss_buffer_desc) {sizeof(choice), choice};
	major = gss_wrap(&minor, s->context, 0, GSS_C_QOP_DEFAULT, &plain, NULL, &ours);
	if (major == GSS_S_COMPLETE && s->protection != RC_PROTECTION_AUTHENTICATION)
	{
		OM_uint32	max_wrapped = MAX_SENT_WRAPPED_BYTES;

		if (offer.max_size > 0 && offer.max_size < max_wrapped)
			max_wrapped = offer.max_size;
		major = gss_wrap_size_limit(&minor, s->context, s->protection == RC_PROTECTION_PRIVACY,
									GSS_C_QOP_DEFAULT, max_wrapped, &s->max_plain);
	}
	if (major != GSS_S_COMPLETE || (s->protection != RC_PROTECTION_AUTHENTICATION && s->max_plain == 0))
		status = rc_gss_error(err, RC_PROTOCOL, "could not agree upon a protection", major, minor);
	else
		status = queue_login_token(s, ours.value, ours.length, err);
	gss_release_buffer(&ignored, &ours);
	s->phase = SASL_UP;
	return status;
}

static void
release_login_state(sasl_connection *s)
{
	OM_uint32	minor;

	rc_credential_release(s->credential);
	s->credential = NULL;
	if (s->server != GSS_C_NO_NAME)
		gss_release_name(&minor, &s->server);
}

static rc_status
step_sasl_login(rc_transport *transport, rc_error *err)
{
	sasl_connection *s = (sasl_connection *) transport;

	for (;;)
	{
		rc_status	status = flush_output_buffer(s, err);
		rc_error	unsent = {0};
		rc_sasl_answer answer;
		bool		ended = false;

		/* After a failed write, read on: a server that refuses the login sends the reason before it closes. */
		if (status != RC_OK && status != RC_AGAIN)
			unsent = *err;
		else if (status != RC_OK)
			return status;
		else if (s->phase == SASL_UP)
		{
			release_login_state(s);
			if (unread_input_bytes(s).len != 0)
				return rc_error_set(err, RC_PROTOCOL, "the server speaks before it is asked");
			return RC_OK;
		}
		while ((status = rc_sasl_parse(unread_input_bytes(s), &answer, err)) == RC_AGAIN)
		{
			status = receive_into_buffer(s, 0, &ended, err);
			if (ended)
				return rc_error_set(err, RC_DISCONNECTED, "server closed the connection during the login");
			if (status != RC_OK)
			{
				if (unsent.status == RC_OK)
					return status;
				*err = unsent;
				return unsent.status;
			}
		}
		if (status == RC_OK)
		{
			if (s->phase == SASL_GREETING)
				status = exchange_context_token(s, answer.token, err);
			else
				status = answer_protection_offer(s, answer.token, err);
		}
		if (status != RC_OK)
			return status;
		s->in_at += answer.size;
	}
}

/* ----- the protected byte stream ----- */

/* Signs or encrypts up to s->max_plain of the bytes, as one length-prefixed message in s->out. */
static rc_status
wrap_outgoing_message(sasl_connection *s, rc_bytes bytes, rc_error *err)
{
	bool		encrypt = s->protection == RC_PROTECTION_PRIVACY;
	gss_buffer_desc plain = {rc_min(bytes.len, s->max_plain), (void *) bytes.data};
	gss_buffer_desc wrapped = GSS_C_EMPTY_BUFFER;
	int			encrypted = 0;
	OM_uint32	major;
	OM_uint32	minor;
	OM_uint32	ignored;
	rc_status	status;

	major = gss_wrap(&minor, s->context, encrypt, GSS_C_QOP_DEFAULT, &plain, &encrypted, &wrapped);
	if (major != GSS_S_COMPLETE || (encrypt && !encrypted))
		status = rc_gss_error(err, RC_DISCONNECTED, "could not protect a request", major, minor);
	else
		status = queue_login_token(s, wrapped.value, wrapped.length, err);
	gss_release_buffer(&ignored, &wrapped);
	s->unit = plain.length;
	return status;
}

static rc_status
sasl_send(rc_transport *transport, rc_bytes bytes, size_t *sent, rc_error *err)
{
	sasl_connection *s = (sasl_connection *) transport;
	rc_status	status = RC_OK;

	if (s->protection == RC_PROTECTION_AUTHENTICATION)
		return s->below->ops->send(s->below, bytes, sent, err);
	RC_ASSERT(s->unit <= bytes.len);
	if (s->unit == 0)
		status = wrap_outgoing_message(s, bytes, err);
	if (status == RC_OK)
		status = flush_output_buffer(s, err);
	if (status != RC_OK)
		return status;
	*sent = s->unit;
	s->unit = 0;
	return RC_OK;
}

static bool
is_one_whole_rpc_frame(rc_bytes plain)
{
	return plain.len >= 4 && rc_load_u32(plain.data) == plain.len - 4;
}

/* Returns the sequence number of a Wrap token (RFC 4121, section 4.2.6.2), or 0 for the older formats. */
static uint64_t
wrap_token_sequence_number(rc_bytes unit)
{
	if (unit.len < 16 || rc_load_u16(unit.data) != 0x0504)
		return 0;
	return rc_load_u64(unit.data + 8);
}

static OM_uint32
unwrap_in_place(sasl_connection *s, rc_bytes unit, rc_bytes *plain, int *encrypted, OM_uint32 *minor)
{
	gss_iov_buffer_desc iov[2] = {
		{.type = GSS_IOV_BUFFER_TYPE_STREAM,.buffer = {unit.len, (void *) unit.data}},
		{.type = GSS_IOV_BUFFER_TYPE_DATA}
	};
	OM_uint32	major = gss_unwrap_iov(minor, s->context, encrypted, NULL, iov, 2);

	*plain = rc_bytes_of(iov[1].buffer.value, iov[1].buffer.length);
	return major;
}

/*
 * Unwraps a unit with gss_unwrap, the only call that returns the contents of an out-of-order unit.  The plaintext is
 * shorter than the unit, and is copied over it.
 */
static OM_uint32
unwrap_by_copy(sasl_connection *s, rc_bytes unit, rc_bytes *plain, int *encrypted, OM_uint32 *minor)
{
	gss_buffer_desc wrapped = {unit.len, (void *) unit.data};
	gss_buffer_desc copy = GSS_C_EMPTY_BUFFER;
	OM_uint32	major = gss_unwrap(minor, s->context, &wrapped, &copy, encrypted, NULL);
	OM_uint32	ignored;

	*plain = rc_bytes_of(unit.data, GSS_ERROR(major) ? 0 : copy.length);
	if (plain->len > 0)
		memcpy(wrapped.value, copy.value, plain->len);
	gss_release_buffer(&ignored, &copy);
	return major;
}

/*
 * Unwraps a unit inside the receive buffer.  Before HBase 2.5 each handler thread wraps its own response, so units can
 * overtake each other (ServerCall.setResponse).  That is harmless as long as every unit is one whole frame: a frame
 * names its call, and no call accepts a second response.
 */
static rc_status
unwrap_and_check_message(sasl_connection *s, rc_bytes unit, rc_error *err)
{
	uint64_t	number = wrap_token_sequence_number(unit);
	int			encrypted = 0;
	rc_bytes	plain;
	OM_uint32	minor;
	OM_uint32	major;

	if (number != 0 && number == s->next_number)
		major = unwrap_in_place(s, unit, &plain, &encrypted, &minor);
	else
		major = unwrap_by_copy(s, unit, &plain, &encrypted, &minor);
	/* GSSAPI reports a gap or a duplicate only as supplementary status, not as an error. */
	if (GSS_ERROR(major) || (major & GSS_S_DUPLICATE_TOKEN) != 0)
		return rc_gss_error(err, RC_PROTOCOL, "invalid protected unit", major, minor);
	if (number >= s->next_number)
		s->next_number = number + 1;
	s->had_partial_frame = s->had_partial_frame || !is_one_whole_rpc_frame(plain);
	s->had_disorder = s->had_disorder || major != GSS_S_COMPLETE;
	if (s->had_partial_frame && s->had_disorder)
		return rc_gss_error(err, RC_PROTOCOL, "invalid protected unit", GSS_S_UNSEQ_TOKEN, 0);
	if (s->protection == RC_PROTECTION_PRIVACY && !encrypted)
		return rc_error_set(err, RC_PROTOCOL, "a unit is not encrypted");
	s->plain = plain;
	return RC_OK;
}

/*
 * Finds the next complete wrapped SASL message in the receive buffer, or returns RC_AGAIN. *need is the number of bytes
 * that the message requires.
 */
static rc_status
find_whole_wrapped_message(const sasl_connection *s, rc_bytes *unit, size_t *need, rc_error *err)
{
	rc_bytes	have = unread_input_bytes(s);
	size_t		len = 0;
	rc_status	status = rc_sasl_read_wrapped_length(have, s->max_received, &len, err);

	*need = status == RC_OK ? 4 + len : 4;
	if (status != RC_OK)
		return status;
	if (have.len < *need)
		return RC_AGAIN;
	*unit = rc_bytes_of(have.data + 4, len);
	return RC_OK;
}

/* Reads until a complete wrapped SASL message is buffered, and unwraps it. */
static rc_status
read_and_unwrap_message(sasl_connection *s, bool *ended, rc_error *err)
{
	rc_bytes	unit;
	size_t		need;
	rc_status	status;

	while ((status = find_whole_wrapped_message(s, &unit, &need, err)) == RC_AGAIN)
	{
		status = receive_into_buffer(s, need, ended, err);
		if (status != RC_OK || *ended)
			return status;
	}
	if (status != RC_OK)
		return status;
	s->in_at += need;
	return unwrap_and_check_message(s, unit, err);
}

static rc_status
sasl_recv(rc_transport *transport, uint8_t *to, size_t capacity, size_t *got, bool *drained, rc_error *err)
{
	sasl_connection *s = (sasl_connection *) transport;
	rc_bytes	ignored;
	size_t		need;

	*got = 0;
	if (s->protection == RC_PROTECTION_AUTHENTICATION)
		return s->below->ops->recv(s->below, to, capacity, got, drained, err);
	while (s->plain.len == 0)
	{
		bool		ended = false;
		rc_status	status = read_and_unwrap_message(s, &ended, err);

		if (status != RC_OK || ended)
			return status;
	}
	*got = s->plain.len < capacity ? s->plain.len : capacity;
	memcpy(to, s->plain.data, *got);
	s->plain = rc_bytes_of(s->plain.data + *got, s->plain.len - *got);
	*drained = s->below_drained && s->plain.len == 0 && find_whole_wrapped_message(s, &ignored, &need, err) == RC_AGAIN;
	return RC_OK;
}

static bool
sasl_has_pending_output(const rc_transport *transport)
{
	const sasl_connection *s = (const sasl_connection *) transport;

	return s->out.len > 0 || s->below->ops->wants_out(s->below);
}

static void
sasl_trim_buffers(rc_transport *transport)
{
	sasl_connection *s = (sasl_connection *) transport;

	if (s->plain.len == 0 && unread_input_bytes(s).len == 0 && s->in.cap > MAX_IDLE_BUFFER_BYTES)
	{
		rc_buf_free(&s->in);
		s->in_at = 0;
	}
	if (s->out.len == 0 && s->out.cap > MAX_IDLE_BUFFER_BYTES)
		rc_buf_free(&s->out);
	s->below->ops->trim(s->below);
}

static void
sasl_describe_security(const rc_transport *transport, rc_security_state *state)
{
	const sasl_connection *s = (const sasl_connection *) transport;

	state->kerberos = true;
	state->protection = s->protection;
	s->below->ops->describe(s->below, state);
}

static void
sasl_free(rc_transport *transport)
{
	sasl_connection *s = (sasl_connection *) transport;
	OM_uint32	minor;

	release_login_state(s);
	if (s->context != GSS_C_NO_CONTEXT)
		gss_delete_sec_context(&minor, &s->context, GSS_C_NO_BUFFER);
	rc_buf_free(&s->out);
	rc_buf_free(&s->in);
	if (s->below != NULL)
		s->below->ops->free(s->below);
	s->host->free(s->host->ctx, s);
}

static const rc_transport_ops sasl_ops = {
	.step = step_sasl_login,
	.send = sasl_send,
	.recv = sasl_recv,
	.wants_out = sasl_has_pending_output,
	.trim = sasl_trim_buffers,
	.describe = sasl_describe_security,
	.free = sasl_free,
};

static rc_status
import_server_name(sasl_connection *s, const char *principal, rc_error *err)
{
	gss_buffer_desc name = {strlen(principal), (void *) principal};
	OM_uint32	minor;
	OM_uint32	major = gss_import_name(&minor, &name, (gss_OID) GSS_KRB5_NT_PRINCIPAL_NAME, &s->server);

	if (major != GSS_S_COMPLETE)
		return rc_gss_error(err, RC_NO_TICKET, "invalid principal", major, minor);
	return RC_OK;
}

static sasl_connection *
create_sasl_transport(const rc_host *host, size_t max_unit)
{
	sasl_connection *s = host->alloc(host->ctx, sizeof(sasl_connection));

	if (s == NULL)
		return NULL;
	memset(s, 0, sizeof(*s));
	s->transport.ops = &sasl_ops;
	s->host = host;
	s->max_received = max_unit;
	rc_buf_init(&s->out, host);
	rc_buf_init(&s->in, host);
	return s;
}

rc_transport *
rc_sasl_transport_from_context(const rc_host *host, rc_transport *below, gss_ctx_id_t context, rc_protection protection,
							   size_t max_unit)
{
	sasl_connection *s = create_sasl_transport(host, max_unit);

	if (s == NULL)
		return NULL;
	s->below = below;
	s->context = context;
	s->phase = SASL_UP;
	s->protection = protection;
	s->max_plain = MAX_SENT_WRAPPED_BYTES / 2;
	return &s->transport;
}

rc_status
rc_sasl_begin(const rc_host *host, rc_transport *below, const rc_sasl_login *login,
			  rc_transport **transport, rc_error *err)
{
	sasl_connection *s = create_sasl_transport(host, login->max_unit);
	rc_status	status;

	if (s == NULL)
		return rc_no_memory(err);
	s->credential = login->credential;
	s->credential->references++;
	s->min_protection = login->protection;
	rc_buf_put(&s->out, RC_SASL_PREAMBLE, RC_SASL_PREAMBLE_LEN);
	status = import_server_name(s, login->principal, err);
	if (status == RC_OK)
		status = exchange_context_token(s, rc_bytes_of(NULL, 0), err);
	if (status != RC_OK)
	{
		sasl_free(&s->transport);
		return status;
	}
	s->below = below;
	*transport = &s->transport;
	return RC_OK;
}
