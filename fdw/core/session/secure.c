/*
 * secure.c
 *		Turns the options for Kerberos and TLS into the client's configuration, and describes it for EXPLAIN.
 *
 * Both are in a separate library, which is loaded when a server's options need it.  So this extension loads neither
 * OpenSSL nor Kerberos into other sessions.
 */
#include "session.h"

/* Loads the library htable_secure on first use.  Raises 58P01 if its file is missing. */
static const struct rc_secure_library *
load_security_library(void)
{
	static const struct rc_secure_library *library;

	if (library == NULL)
	{
		const struct rc_secure_library *(*get) (void) =
			(const struct rc_secure_library *(*) (void))
			load_external_function(htable_install_path("htable_secure"), "htable_secure", true, NULL);

		library = get();
	}
	return library;
}

bool
htable_secure_config(const HtableServerOptions *options, rc_security *security)
{
	bool		kerberos = options->auth == HTABLE_AUTH_KERBEROS;

	if (!kerberos && !options->tls)
		return false;
	*security = (rc_security) {
		.library = load_security_library(),
		.kerberos = kerberos,
		.keytab = options->keytab,
		.principal = options->principal,
		.service_principal = options->service_principal,
		.master_principal = options->master_principal,
		.ticket_program = htable_install_path("htable_ticket"),
		.protection = options->protection,
		.tls = options->tls,
		.tls_ca = options->tls_ca,
		.tls_cert = options->tls_cert,
		.tls_key = options->tls_key
	};
	return true;
}

/* Appends the connection's HBase user and Kerberos principal. */
static void
append_user_and_principal(StringInfo out, const HtableServerOptions *options)
{
	if (options->user != NULL)
		appendStringInfo(out, "user %s", options->user);
	if (options->auth == HTABLE_AUTH_KERBEROS)
		appendStringInfo(out, "%s %s", options->user != NULL ? " by" : "user", options->principal);
}

char *
htable_describe_connection_security(const HtableServerOptions *options, const rc_client *client)
{
	rc_security_state state;
	StringInfoData out;

	if (options->auth == HTABLE_AUTH_SIMPLE && !options->tls)
		return NULL;
	initStringInfo(&out);
	append_user_and_principal(&out, options);
	/* The first connection represents all of the client's, which differ only in their tickets. */
	if (!rc_client_describe_link(client, 0, &state))
		return out.data;
	if (state.kerberos)
		appendStringInfo(&out, ", Kerberos (%s), ticket until %s", rc_protection_name(state.protection),
						 timestamptz_to_str(time_t_to_timestamptz((pg_time_t) state.ticket_end)));
	if (state.tls_version[0] != '\0')
		appendStringInfo(&out, ", %s (%s)", state.tls_version, state.tls_cipher);
	return out.data;
}
