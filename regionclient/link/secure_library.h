/*
 * secure_library.h
 *		The interface of the library htable_secure: TLS and Kerberos transports, and their credentials.  The code is in
 *		regionclient/secure/.
 */
#ifndef RC_SECURE_LIBRARY_H
#define RC_SECURE_LIBRARY_H

#include "regionclient/base/bytes.h"
#include "transport.h"

typedef struct rc_credential rc_credential;
typedef struct rc_tls rc_tls;

/* Parameters of a connection's Kerberos login. */
typedef struct rc_sasl_login
{
	rc_credential *credential;	/* referenced until the login has ended */
	const char *principal;		/* the server's Kerberos principal, with its realm */
	rc_protection protection;	/* weakest acceptable protection */
	size_t		max_unit;		/* maximum bytes of a wrapped SASL message from the server */
} rc_sasl_login;

typedef struct rc_secure_library
{
	/* Imports a credential in the form that htable_ticket exports. */
	rc_status	(*credential_open) (const rc_host *host, rc_bytes exported,
									rc_credential **credential, rc_error *err);
	void		(*credential_release) (rc_credential *credential);

	/* Appends the token by which an HTTP request is authenticated to a principal. */
	rc_status	(*negotiate) (rc_credential *credential, const char *principal, rc_buf *token, rc_error *err);

	/* Creates the TLS context that all connections of a client share. */
	rc_status	(*tls_open) (const rc_host *host, const rc_security *security, rc_tls **tls, rc_error *err);
	void		(*tls_close) (rc_tls *tls);

	/*
	 * Create a transport on top of `below`, which it then owns; on failure `below` is unchanged.  For TLS, `host` is
	 * the name that the server's certificate must match, or NULL to act as the server.
	 */
	rc_status	(*tls_begin) (rc_tls *tls, rc_transport *below, const char *host,
							  rc_transport **transport, rc_error *err);
	rc_status	(*sasl_begin) (const rc_host *host, rc_transport *below, const rc_sasl_login *login,
							   rc_transport **transport, rc_error *err);
} rc_secure_library;

#endif							/* RC_SECURE_LIBRARY_H */
