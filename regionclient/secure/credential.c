/*
 * credential.c
 *		Imports the tickets that htable_ticket has obtained into this process.
 *
 * The tickets are kept in the Kerberos library's memory under a private name, so no other code in the process finds
 * them.  The process's default credential cache and keytab are never used.
 */
#include "secure.h"

#include <gssapi/gssapi_krb5.h>
#include <stdio.h>
#include <string.h>

rc_status
rc_gss_error(rc_error *err, rc_status status, const char *what, OM_uint32 major, OM_uint32 minor)
{
	gss_buffer_desc text = GSS_C_EMPTY_BUFFER;
	OM_uint32	ignored;
	OM_uint32	more = 0;

	/* GSSAPI reports duplicate or out-of-order tokens only as supplementary status, without a message. */
	if (!GSS_ERROR(major) && GSS_SUPPLEMENTARY_INFO(major) != 0)
		return rc_error_set(err, status, "%s: it comes twice, or out of order", what);
	/* Prefer Kerberos' message, which is more specific than GSSAPI's. */
	if (minor != 0)
		gss_display_status(&ignored, minor, GSS_C_MECH_CODE, (gss_OID) gss_mech_krb5, &more, &text);
	if (text.length == 0 || strncmp(text.value, "Success", text.length) == 0)
	{
		gss_release_buffer(&ignored, &text);
		more = 0;
		gss_display_status(&ignored, major, GSS_C_GSS_CODE, GSS_C_NO_OID, &more, &text);
	}
	rc_error_set(err, status, "%s: %.*s", what, (int) text.length, text.value ? (char *) text.value : "");
	gss_release_buffer(&ignored, &text);
	return status;
}

rc_status
rc_credential_open(const rc_host *host, rc_bytes exported, rc_credential **credential, rc_error *err)
{
	rc_credential *new = host->alloc(host->ctx, sizeof(rc_credential));
	gss_buffer_desc token = {exported.len, (void *) exported.data};
	OM_uint32	major;
	OM_uint32	minor;

	if (new == NULL)
		return rc_no_memory(err);
	new->host = host;
	new->references = 1;
	major = gss_import_cred(&minor, &token, &new->cred);
	if (major != GSS_S_COMPLETE)
	{
		host->free(host->ctx, new);
		return rc_gss_error(err, RC_NO_TICKET, "could not take the tickets over", major, minor);
	}
	*credential = new;
	return RC_OK;
}

void
rc_credential_release(rc_credential *credential)
{
	OM_uint32	minor;

	if (credential == NULL || --credential->references > 0)
		return;
	gss_release_cred(&minor, &credential->cred);
	credential->host->free(credential->host->ctx, credential);
}

/* Creates the token for an HTTP request.  Hadoop accepts a plain Kerberos token instead of a SPNEGO token. */
rc_status
rc_credential_make_http_token(rc_credential *credential, const char *principal, rc_buf *token, rc_error *err)
{
	gss_buffer_desc name = {strlen(principal), (void *) principal};
	gss_buffer_desc ours = GSS_C_EMPTY_BUFFER;
	gss_name_t	server = GSS_C_NO_NAME;
	gss_ctx_id_t context = GSS_C_NO_CONTEXT;
	OM_uint32	minor;
	OM_uint32	ignored;
	OM_uint32	major = gss_import_name(&minor, &name, (gss_OID) GSS_KRB5_NT_PRINCIPAL_NAME, &server);

	if (!GSS_ERROR(major))
		major = gss_init_sec_context(&minor, credential->cred, &context, server, (gss_OID) gss_mech_krb5, 0, 0,
									 GSS_C_NO_CHANNEL_BINDINGS, GSS_C_NO_BUFFER, NULL, &ours, NULL, NULL);
	if (GSS_ERROR(major))
		rc_gss_error(err, RC_NO_TICKET, "could not log in by Kerberos", major, minor);
	rc_buf_put(token, ours.value, ours.length);
	gss_release_buffer(&ignored, &ours);
	gss_delete_sec_context(&ignored, &context, GSS_C_NO_BUFFER);
	gss_release_name(&ignored, &server);
	return GSS_ERROR(major) ? RC_NO_TICKET : RC_OK;
}
