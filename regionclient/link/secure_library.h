/*
 * secure_library.h
 *		What the library htable_secure offers: transports over TLS and Kerberos, and
 *		the credentials for them.  Its code is in regionclient/secure/.
 */
#ifndef RC_SECURE_LIBRARY_H
#define RC_SECURE_LIBRARY_H

#include "regionclient/base/bytes.h"
#include "transport.h"

typedef struct rc_credential rc_credential;
typedef struct rc_tls rc_tls;

/* What a connection that logs in by Kerberos is made of. */
typedef struct rc_sasl_login
{
	rc_credential *credential;	/* held until the login is over */
	const char *principal;		/* the server's, with its realm */
	rc_protection protection;	/* the least that is accepted */
	size_t		max_unit;		/* bytes of a unit that the server sends */
} rc_sasl_login;

typedef struct rc_secure_library
{
	/* Takes tickets as htable_ticket gives them out. */
	rc_status	(*credential_open) (const rc_host *host, rc_bytes exported,
									rc_credential **credential, rc_error *err);
	void		(*credential_release) (rc_credential *credential);

	/* Appends the token by which an HTTP request is authenticated to a principal. */
	rc_status	(*negotiate) (rc_credential *credential, const char *principal, rc_buf *token, rc_error *err);

	/* What all TLS connections of a client share. */
	rc_status	(*tls_open) (const rc_host *host, const rc_security *security, rc_tls **tls, rc_error *err);
	void		(*tls_close) (rc_tls *tls);

	/*
	 * Transports on top of `below`, which they then own.  host: the name that the
	 * server's certificate must have; NULL: this is the server.  On failure `below` is as it was.
	 */
	rc_status	(*tls_begin) (rc_tls *tls, rc_transport *below, const char *host,
							  rc_transport **transport, rc_error *err);
	rc_status	(*sasl_begin) (const rc_host *host, rc_transport *below, const rc_sasl_login *login,
							   rc_transport **transport, rc_error *err);
} rc_secure_library;

#endif							/* RC_SECURE_LIBRARY_H */
