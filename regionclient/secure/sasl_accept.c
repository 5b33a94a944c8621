/*
 * sasl_accept.c
 *		The server side of a Kerberos login, for htable_sink.
 *
 * The client sends three tokens: its ticket, an empty token, and its choice among the offered protections.  Any client
 * with a valid ticket is accepted: the login serves to authenticate the sink to the region servers.  The KDC is never
 * contacted.
 * Upstream: HBaseSaslRpcServer, RFC 4752.
 */
#include "secure.h"

#include <gssapi/gssapi_ext.h>
#include <gssapi/gssapi_krb5.h>

#include "regionclient/wire/sasl.h"

/* Maximum message size that the offer announces.  HBase announces the same value, and neither side enforces it. */
#define OFFERED_MAX_MESSAGE_BYTES	65536

rc_status
rc_acceptor_begin(rc_sasl_acceptor *acceptor, const rc_sink_config *config, rc_error *err)
{
	/*
	 * No Kerberos replay cache is needed: a client that replays a ticket lacks the session key, and so cannot finish
	 * the login.
	 */
	gss_key_value_element_desc elements[] = {{"keytab", config->keytab}, {"rcache", "none:"}};
	gss_key_value_set_desc store = {2, elements};
	gss_buffer_desc text = {strlen(config->principal), (void *) config->principal};
	gss_name_t	name = GSS_C_NO_NAME;
	OM_uint32	minor;
	OM_uint32	ignored;
	OM_uint32	major = gss_import_name(&minor, &text, (gss_OID) GSS_KRB5_NT_PRINCIPAL_NAME, &name);

	*acceptor = (rc_sasl_acceptor) {.protection = config->protection};
	if (major == GSS_S_COMPLETE)
		major = gss_acquire_cred_from(&minor, name, GSS_C_INDEFINITE, (gss_OID_set) gss_mech_set_krb5, GSS_C_ACCEPT,
									  &store, &acceptor->cred, NULL, NULL);
	gss_release_name(&ignored, &name);
	if (major != GSS_S_COMPLETE)
		return rc_gss_error(err, RC_BAD_KEYTAB, "could not read the principal's key", major, minor);
	return RC_OK;
}

static OM_uint32
wrap_protection_offer(const rc_sasl_acceptor *acceptor, gss_buffer_t wrapped, OM_uint32 *minor)
{
	uint8_t		layers[4];
	gss_buffer_desc plain = {sizeof(layers), layers};

	rc_store_u32(layers, OFFERED_MAX_MESSAGE_BYTES);
	for (int p = acceptor->protection; p <= RC_PROTECTION_PRIVACY; p++)
		layers[0] |= (uint8_t) (RC_SASL_LAYER_AUTH << p);
	return gss_wrap(minor, acceptor->context, 0, GSS_C_QOP_DEFAULT, &plain, NULL, wrapped);
}

static rc_status
accept_protection_choice(rc_sasl_acceptor *acceptor, rc_bytes choice, rc_error *err)
{
	for (int p = acceptor->protection; p <= RC_PROTECTION_PRIVACY && choice.len >= 4; p++)
		if (choice.data[0] == RC_SASL_LAYER_AUTH << p)
		{
			acceptor->protection = (rc_protection) p;
			return RC_OK;
		}
	return rc_error_set(err, RC_NO_PROTECTION, "the client does not take the protection \"%s\"",
						rc_protection_name(acceptor->protection));
}

rc_status
rc_acceptor_step(rc_sasl_acceptor *acceptor, rc_bytes token, rc_buf *out, rc_error *err)
{
	gss_buffer_desc theirs = {token.len, (void *) token.data};
	gss_buffer_desc made = GSS_C_EMPTY_BUFFER;
	int			number = ++acceptor->tokens;
	OM_uint32	major;
	OM_uint32	minor;
	rc_status	status = RC_AGAIN;

	if (number == 1)
		major = gss_accept_sec_context(&minor, &acceptor->context, acceptor->cred, &theirs, GSS_C_NO_CHANNEL_BINDINGS,
									   NULL, NULL, &made, NULL, NULL, NULL);
	else if (number == 2)
		major = wrap_protection_offer(acceptor, &made, &minor);
	else
		major = gss_unwrap(&minor, acceptor->context, &theirs, &made, NULL, NULL);
	if (major != GSS_S_COMPLETE)
		status = rc_gss_error(err, RC_LOGIN_REFUSED, "the login by Kerberos failed", major, minor);
	else if (number > 2)
		status = accept_protection_choice(acceptor, rc_bytes_of(made.value, made.length), err);
	else
	{
		rc_buf_put_u32(out, 0); /* SaslStatus.SUCCESS */
		rc_buf_put_u32(out, (uint32_t) made.length);
		rc_buf_put(out, made.value, made.length);
	}
	gss_release_buffer(&minor, &made);
	return status;
}

rc_status
rc_acceptor_add_sasl_transport(rc_sasl_acceptor *acceptor, const rc_host *host, size_t max_unit,
							   rc_transport **transport, rc_error *err)
{
	rc_transport *above = rc_sasl_transport_from_context(host, *transport, acceptor->context,
														 acceptor->protection, max_unit);

	if (above == NULL)
		return rc_no_memory(err);
	acceptor->context = GSS_C_NO_CONTEXT;
	*transport = above;
	return RC_OK;
}

void
rc_acceptor_end(rc_sasl_acceptor *acceptor)
{
	OM_uint32	minor;

	if (acceptor->context != GSS_C_NO_CONTEXT)
		gss_delete_sec_context(&minor, &acceptor->context, GSS_C_NO_BUFFER);
	if (acceptor->cred != GSS_C_NO_CREDENTIAL)
		gss_release_cred(&minor, &acceptor->cred);
}
