/*
 * sasl_transport.c
 *		Logs in by Kerberos, and afterwards signs or encrypts the bytes if that was
 *		agreed upon.
 *
 * Protected bytes travel in units of [4-byte length][what gss_wrap made of them].
 * Bytes of one unit count as sent when all of it has left: a cut one is of no use
 * to the server.
 *
 * Invariants: a unit is taken only if it comes in its order, whole, once, and as
 * protected as agreed upon; memory grows with what has arrived, never with what a
 * length announces.  Nothing here asks a KDC: the tickets are there (credential.c).
 * Upstream: org.apache.hadoop.hbase.security.NettyHBaseSaslRpcClientHandler and
 * HBaseSaslRpcServer, RFC 4752.
 */
#include "secure.h"

#include <gssapi/gssapi_ext.h>
#include <gssapi/gssapi_krb5.h>
#include <string.h>

#include "regionclient/wire/sasl.h"

/* The longest unit that is sent: what servers offer to take. */
#define MAX_SENT_UNIT	((size_t) 64 * 1024)

/* Received at a time while it is not known how much comes. */
#define READ_SIZE		((size_t) 16 * 1024)

/* Memory that a connection at rest may keep. */
#define RESTING			((size_t) 64 * 1024)

typedef enum sasl_phase
{
	SASL_GREETING,				/* tokens go back and forth */
	SASL_OFFER,					/* the server says what it can do */
	SASL_UP
} sasl_phase;

typedef struct sasl
{
	rc_transport transport;		/* first member */
	const rc_host *host;
	rc_transport *below;
	rc_credential *credential;	/* until the login is over */
	gss_name_t	server;			/* likewise */
	gss_ctx_id_t context;
	sasl_phase	phase;
	rc_protection least;
	rc_protection protection;
	size_t		max_received;
	OM_uint32	max_plain;		/* bytes that fit a unit to be sent */

	rc_buf		out;			/* on its way as it is */
	size_t		out_at;
	size_t		unit;			/* plain bytes that it holds */

	rc_buf		in;				/* received: what is unread begins at in_at */
	size_t		in_at;
	bool		dry;			/* the transport below had no more */
	rc_bytes	plain;			/* unwrapped in `in`, not handed out yet */
	uint64_t	next_number;	/* This follows the highest sequence number so far; 0 means unknown. */
	bool		had_part;		/* A unit has held something else than one whole frame. */
	bool		had_disorder;	/* A unit has come out of order. */
} sasl;

/* ----- bytes below ----- */

/* Sends what waits to go out as it is; RC_AGAIN: not all of it has left. */
static rc_status
flush(sasl *s, rc_error *err)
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
unread(const sasl *s)
{
	return s->in.len == 0 ? rc_bytes_of(NULL, 0) : rc_bytes_of(s->in.data + s->in_at, s->in.len - s->in_at);
}

/*
 * How much to ask for, where `need` bytes are to be there in all: as much as there
 * is memory for already, or as has come so far.
 */
static size_t
room_for(const sasl *s, size_t need)
{
	size_t		most = s->in.cap - s->in.len;

	if (most < s->in.len)
		most = s->in.len;
	if (need < s->in.len + READ_SIZE || most < READ_SIZE)
		return READ_SIZE;
	return need - s->in.len < most ? need - s->in.len : most;
}

/* Receives some of `need` bytes.  *ended: there will be none. */
static rc_status
receive(sasl *s, size_t need, bool *ended, rc_error *err)
{
	rc_bytes	have = unread(s);
	size_t		room;
	size_t		got;
	uint8_t    *to;
	rc_status	status;

	if (s->in_at > 0)
	{
		memmove(s->in.data, have.data, have.len);
		s->in.len = have.len;
		s->in_at = 0;
	}
	room = room_for(s, need);
	to = rc_buf_reserve(&s->in, room);
	if (to == NULL)
		return rc_no_memory(err);
	status = s->below->ops->recv(s->below, to, room, &got, &s->dry, err);
	if (status != RC_OK)
		return status;
	s->in.len += got;
	*ended = got == 0;
	return RC_OK;
}

/* ----- the login ----- */

static rc_status
put_token(sasl *s, const void *token, size_t len, rc_error *err)
{
	rc_buf_put_u32(&s->out, (uint32_t) len);
	rc_buf_put(&s->out, token, len);
	return s->out.failed ? rc_no_memory(err) : RC_OK;
}

/* Takes the server's token (none at first) and answers it. */
static rc_status
greet(sasl *s, rc_bytes token, rc_error *err)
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
		return token.len == 0 ?
			rc_gss_error(err, RC_NO_TICKET, "could not log in by Kerberos", major, minor) :
			rc_gss_error(err, RC_PROTOCOL, "the server did not prove who it is", major, minor);
	}
	/* also when it is empty: the server waits for it */
	status = put_token(s, ours.value, ours.length, err);
	gss_release_buffer(&ignored, &ours);
	if (status == RC_OK && major == GSS_S_COMPLETE)
	{
		if ((got & wanted) != wanted)
			return rc_error_set(err, RC_PROTOCOL, "the server did not prove who it is");
		s->phase = SASL_OFFER;
	}
	return status;
}

/* The weakest that is offered and accepted: a stronger one costs, and nobody asked for it. */
static rc_status
choose(sasl *s, const rc_sasl_layers *offer, rc_error *err)
{
	for (int p = s->least; p <= RC_PROTECTION_PRIVACY; p++)
		if (offer->layers & (RC_SASL_LAYER_AUTH << p))
		{
			s->protection = (rc_protection) p;
			return RC_OK;
		}
	return rc_error_set(err, RC_NO_PROTECTION, "the server does not offer the protection \"%s\"",
						rc_protection_name(s->least));
}

/* The server's offer: chooses from it, and says so. */
static rc_status
agree(sasl *s, rc_bytes token, rc_error *err)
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
		status = choose(s, &offer, err);
	if (status != RC_OK)
		return status;

	/* without protection there are no units, whose length would mean something */
	if (s->protection != RC_PROTECTION_AUTHENTICATION)
		rc_store_u32(choice, (uint32_t) MAX_SENT_UNIT);
	choice[0] = (uint8_t) (RC_SASL_LAYER_AUTH << s->protection);
	plain = (gss_buffer_desc) {sizeof(choice), choice};
	major = gss_wrap(&minor, s->context, 0, GSS_C_QOP_DEFAULT, &plain, NULL, &ours);
	if (major == GSS_S_COMPLETE && s->protection != RC_PROTECTION_AUTHENTICATION)
		major = gss_wrap_size_limit(&minor, s->context, s->protection == RC_PROTECTION_PRIVACY,
									GSS_C_QOP_DEFAULT,
									offer.max_size > 0 && offer.max_size < MAX_SENT_UNIT ?
									offer.max_size : MAX_SENT_UNIT, &s->max_plain);
	if (major != GSS_S_COMPLETE || (s->protection != RC_PROTECTION_AUTHENTICATION && s->max_plain == 0))
		status = rc_gss_error(err, RC_PROTOCOL, "could not agree upon a protection", major, minor);
	else
		status = put_token(s, ours.value, ours.length, err);
	gss_release_buffer(&ignored, &ours);
	s->phase = SASL_UP;
	return status;
}

static void
login_over(sasl *s)
{
	OM_uint32	minor;

	rc_credential_release(s->credential);
	s->credential = NULL;
	if (s->server != GSS_C_NO_NAME)
		gss_release_name(&minor, &s->server);
}

static rc_status
sasl_step(rc_transport *transport, rc_error *err)
{
	sasl	   *s = (sasl *) transport;

	for (;;)
	{
		rc_status	status = flush(s, err);
		rc_error	unsent = {0};
		rc_sasl_answer answer;
		bool		ended = false;

		/* a server that refuses says why before it closes */
		if (status != RC_OK && status != RC_AGAIN)
			unsent = *err;
		else if (status != RC_OK)
			return status;
		else if (s->phase == SASL_UP)
		{
			login_over(s);
			return unread(s).len == 0 ? RC_OK :
				rc_error_set(err, RC_PROTOCOL, "the server speaks before it is asked");
		}
		while ((status = rc_sasl_parse(unread(s), &answer, err)) == RC_AGAIN)
		{
			status = receive(s, 0, &ended, err);
			if (ended)
				return rc_error_set(err, RC_DISCONNECTED, "server closed the connection during the login");
			if (status != RC_OK)
			{
				if (unsent.status != RC_OK)
					*err = unsent;
				return unsent.status != RC_OK ? unsent.status : status;
			}
		}
		if (status == RC_OK)
			status = s->phase == SASL_GREETING ? greet(s, answer.token, err) : agree(s, answer.token, err);
		if (status != RC_OK)
			return status;
		s->in_at += answer.size;
	}
}

/* ----- bytes above ----- */

/* Makes a unit of the first of the bytes. */
static rc_status
wrap(sasl *s, rc_bytes bytes, rc_error *err)
{
	bool		encrypt = s->protection == RC_PROTECTION_PRIVACY;
	gss_buffer_desc plain = {bytes.len < s->max_plain ? bytes.len : s->max_plain, (void *) bytes.data};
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
		status = put_token(s, wrapped.value, wrapped.length, err);
	gss_release_buffer(&ignored, &wrapped);
	s->unit = plain.length;
	return status;
}

static rc_status
sasl_send(rc_transport *transport, rc_bytes bytes, size_t *sent, rc_error *err)
{
	sasl	   *s = (sasl *) transport;
	rc_status	status = RC_OK;

	if (s->protection == RC_PROTECTION_AUTHENTICATION)
		return s->below->ops->send(s->below, bytes, sent, err);
	if (s->unit == 0)
		status = wrap(s, bytes, err);
	if (status == RC_OK)
		status = flush(s, err);
	if (status != RC_OK)
		return status;
	*sent = s->unit;
	s->unit = 0;
	return RC_OK;
}

static bool
is_whole_frame(rc_bytes plain)
{
	return plain.len >= 4 && rc_load_u32(plain.data) == plain.len - 4;
}

/* Returns the sequence number of a Wrap token (RFC 4121, section 4.2.6.2), or 0 for the older formats. */
static uint64_t
number_of(rc_bytes unit)
{
	return unit.len >= 16 && rc_load_u16(unit.data) == 0x0504 ? rc_load_u64(unit.data + 8) : 0;
}

static OM_uint32
unwrap_in_place(sasl *s, rc_bytes unit, rc_bytes *plain, int *encrypted, OM_uint32 *minor)
{
	gss_iov_buffer_desc iov[2] = {
		{.type = GSS_IOV_BUFFER_TYPE_STREAM,.buffer = {unit.len, (void *) unit.data}},
		{.type = GSS_IOV_BUFFER_TYPE_DATA}
	};
	OM_uint32	major = gss_unwrap_iov(minor, s->context, encrypted, NULL, iov, 2);

	*plain = rc_bytes_of(iov[1].buffer.value, iov[1].buffer.length);
	return major;
}

/* Only this call gives the contents of a unit that is out of order.  They are shorter than the unit. */
static OM_uint32
unwrap_by_copy(sasl *s, rc_bytes unit, rc_bytes *plain, int *encrypted, OM_uint32 *minor)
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
 * Unwraps a unit where it lies.  Before HBase 2.5 each handler thread wraps its own response, so
 * units overtake each other (ServerCall.setResponse).  That is harmless as long as every unit is one
 * whole frame: a frame names its call, and no call takes a second response.
 */
static rc_status
unwrap(sasl *s, rc_bytes unit, rc_error *err)
{
	uint64_t	number = number_of(unit);
	int			encrypted = 0;
	rc_bytes	plain;
	OM_uint32	minor;
	OM_uint32	major = number != 0 && number == s->next_number ? unwrap_in_place(s, unit, &plain, &encrypted, &minor) :
		unwrap_by_copy(s, unit, &plain, &encrypted, &minor);

	/* a gap or a repeated unit is no error to GSSAPI, only a remark */
	if (GSS_ERROR(major) || (major & GSS_S_DUPLICATE_TOKEN) != 0)
		return rc_gss_error(err, RC_PROTOCOL, "invalid protected unit", major, minor);
	if (number >= s->next_number)
		s->next_number = number + 1;
	s->had_part = s->had_part || !is_whole_frame(plain);
	s->had_disorder = s->had_disorder || major != GSS_S_COMPLETE;
	if (s->had_part && s->had_disorder)
		return rc_gss_error(err, RC_PROTOCOL, "invalid protected unit", GSS_S_UNSEQ_TOKEN, 0);
	if (s->protection == RC_PROTECTION_PRIVACY && !encrypted)
		return rc_error_set(err, RC_PROTOCOL, "a unit is not encrypted");
	s->plain = plain;
	return RC_OK;
}

/* Is a whole unit there? */
static rc_status
find_unit(const sasl *s, rc_bytes *unit, size_t *need, rc_error *err)
{
	rc_bytes	have = unread(s);
	size_t		len = 0;
	rc_status	status = rc_sasl_unit(have, s->max_received, &len, err);

	*need = status == RC_OK ? 4 + len : 4;
	if (status != RC_OK || have.len < *need)
		return status != RC_OK ? status : RC_AGAIN;
	*unit = rc_bytes_of(have.data + 4, len);
	return RC_OK;
}

/* Receives until a unit is there, and unwraps it. */
static rc_status
next_unit(sasl *s, bool *ended, rc_error *err)
{
	rc_bytes	unit;
	size_t		need;
	rc_status	status;

	while ((status = find_unit(s, &unit, &need, err)) == RC_AGAIN)
	{
		status = receive(s, need, ended, err);
		if (status != RC_OK || *ended)
			return status;
	}
	if (status != RC_OK)
		return status;
	s->in_at += need;
	return unwrap(s, unit, err);
}

static rc_status
sasl_recv(rc_transport *transport, uint8_t *to, size_t room, size_t *got, bool *drained, rc_error *err)
{
	sasl	   *s = (sasl *) transport;
	rc_bytes	ignored;
	size_t		need;

	*got = 0;
	if (s->protection == RC_PROTECTION_AUTHENTICATION)
		return s->below->ops->recv(s->below, to, room, got, drained, err);
	while (s->plain.len == 0)
	{
		bool		ended = false;
		rc_status	status = next_unit(s, &ended, err);

		if (status != RC_OK || ended)
			return status;
	}
	*got = s->plain.len < room ? s->plain.len : room;
	memcpy(to, s->plain.data, *got);
	s->plain = rc_bytes_of(s->plain.data + *got, s->plain.len - *got);
	*drained = s->dry && s->plain.len == 0 && find_unit(s, &ignored, &need, err) == RC_AGAIN;
	return RC_OK;
}

static bool
sasl_wants_out(const rc_transport *transport)
{
	const sasl *s = (const sasl *) transport;

	return s->out.len > 0 || s->below->ops->wants_out(s->below);
}

static void
sasl_trim(rc_transport *transport)
{
	sasl	   *s = (sasl *) transport;

	if (s->plain.len == 0 && unread(s).len == 0 && s->in.cap > RESTING)
	{
		rc_buf_free(&s->in);
		s->in_at = 0;
	}
	if (s->out.len == 0 && s->out.cap > RESTING)
		rc_buf_free(&s->out);
	s->below->ops->trim(s->below);
}

static void
sasl_describe(const rc_transport *transport, rc_security_state *state)
{
	const sasl *s = (const sasl *) transport;

	state->kerberos = true;
	state->protection = s->protection;
	s->below->ops->describe(s->below, state);
}

static void
sasl_free(rc_transport *transport)
{
	sasl	   *s = (sasl *) transport;
	OM_uint32	minor;

	login_over(s);
	if (s->context != GSS_C_NO_CONTEXT)
		gss_delete_sec_context(&minor, &s->context, GSS_C_NO_BUFFER);
	rc_buf_free(&s->out);
	rc_buf_free(&s->in);
	if (s->below != NULL)
		s->below->ops->free(s->below);
	s->host->free(s->host->ctx, s);
}

static const rc_transport_ops sasl_ops = {
	.step = sasl_step,
	.send = sasl_send,
	.recv = sasl_recv,
	.wants_out = sasl_wants_out,
	.trim = sasl_trim,
	.describe = sasl_describe,
	.free = sasl_free,
};

static rc_status
name_server(sasl *s, const char *principal, rc_error *err)
{
	gss_buffer_desc name = {strlen(principal), (void *) principal};
	OM_uint32	minor;
	OM_uint32	major = gss_import_name(&minor, &name, (gss_OID) GSS_KRB5_NT_PRINCIPAL_NAME, &s->server);

	return major == GSS_S_COMPLETE ? RC_OK : rc_gss_error(err, RC_NO_TICKET, "invalid principal", major, minor);
}

static sasl *
sasl_make(const rc_host *host, size_t max_unit)
{
	sasl	   *s = host->alloc(host->ctx, sizeof(sasl));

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
rc_sasl_adopt(const rc_host *host, rc_transport *below, gss_ctx_id_t context, rc_protection protection, size_t max_unit)
{
	sasl	   *s = sasl_make(host, max_unit);

	if (s == NULL)
		return NULL;
	s->below = below;
	s->context = context;
	s->phase = SASL_UP;
	s->protection = protection;
	s->max_plain = MAX_SENT_UNIT / 2;
	return &s->transport;
}

rc_status
rc_sasl_begin(const rc_host *host, rc_transport *below, const rc_sasl_login *login,
			  rc_transport **transport, rc_error *err)
{
	sasl	   *s = sasl_make(host, login->max_unit);
	rc_status	status;

	if (s == NULL)
		return rc_no_memory(err);
	s->credential = login->credential;
	s->credential->references++;
	s->least = login->protection;
	rc_buf_put(&s->out, RC_SASL_PREAMBLE, RC_SASL_PREAMBLE_LEN);
	status = name_server(s, login->principal, err);
	if (status == RC_OK)
		status = greet(s, rc_bytes_of(NULL, 0), err);
	if (status != RC_OK)
	{
		sasl_free(&s->transport);
		return status;
	}
	s->below = below;
	*transport = &s->transport;
	return RC_OK;
}
