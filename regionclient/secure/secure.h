/*
 * secure.h
 *		Kerberos and TLS: the library htable_secure.
 *
 * Kerberos and TLS are each a transport stacked on another transport.  Only this directory uses the Kerberos and
 * OpenSSL libraries.  library.c is the table of exported functions; read sasl_transport.c or tls_transport.c next.
 */
#ifndef RC_SECURE_H
#define RC_SECURE_H

#include <gssapi/gssapi.h>

#include "regionclient/base/bytes.h"
#include "regionclient/link/secure_library.h"
#include "regionclient/peer.h"

/* ----- credential.c ----- */

struct rc_credential
{
	const rc_host *host;
	int			references;
	gss_cred_id_t cred;
};

extern rc_status rc_credential_open(const rc_host *host, rc_bytes exported,
									rc_credential **credential, rc_error *err);
extern void rc_credential_release(rc_credential *credential);
extern rc_status rc_credential_make_http_token(rc_credential *credential, const char *principal,
											   rc_buf *token, rc_error *err);

/* Sets an error whose message is `what`, followed by the Kerberos or GSSAPI text for a failed call. */
extern rc_status rc_gss_error(rc_error *err, rc_status status, const char *what, OM_uint32 major, OM_uint32 minor);

/* ----- sasl_transport.c ----- */

extern rc_status rc_sasl_begin(const rc_host *host, rc_transport *below, const rc_sasl_login *login,
							   rc_transport **transport, rc_error *err);

/* Creates a SASL transport for a completed login, taking ownership of `context`.  Returns NULL if out of memory. */
extern rc_transport *rc_sasl_transport_from_context(const rc_host *host, rc_transport *below, gss_ctx_id_t context,
													rc_protection protection, size_t max_unit);

/* ----- sasl_accept.c: a server's side of a login ----- */

typedef struct rc_sasl_acceptor
{
	gss_cred_id_t cred;
	gss_ctx_id_t context;
	rc_protection protection;	/* weakest acceptable; after the login, the client's choice */
	int			tokens;			/* number of tokens received */
} rc_sasl_acceptor;

/* Reads the principal's key from the keytab.  Call rc_acceptor_end even if this fails. */
extern rc_status rc_acceptor_begin(rc_sasl_acceptor *acceptor, const rc_sink_config *config, rc_error *err);

/* Processes a token from the client.  RC_AGAIN: send `out`, and pass the next token.  RC_OK: the login is complete. */
extern rc_status rc_acceptor_step(rc_sasl_acceptor *acceptor, rc_bytes token, rc_buf *out, rc_error *err);

/* Stacks the SASL transport of the completed login on *transport. */
extern rc_status rc_acceptor_add_sasl_transport(rc_sasl_acceptor *acceptor, const rc_host *host, size_t max_unit,
												rc_transport **transport, rc_error *err);
extern void rc_acceptor_end(rc_sasl_acceptor *acceptor);

/* ----- tls_context.c, tls_transport.c ----- */

extern rc_status rc_tls_open(const rc_host *host, const rc_security *security, rc_tls **tls, rc_error *err);
extern void rc_tls_close(rc_tls *tls);
extern rc_status rc_tls_begin(rc_tls *tls, rc_transport *below, const char *host,
							  rc_transport **transport, rc_error *err);

#endif							/* RC_SECURE_H */
