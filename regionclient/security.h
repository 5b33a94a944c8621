/*
 * security.h
 *		The security settings of a client, and the security state of its connections.  Public; see regionclient.h for
 *		the general rules.
 *
 * Kerberos and TLS are in a separate library, htable_secure, so that a process that uses neither does not load them.
 * The host loads that library, and passes it in rc_security.library.
 */
#ifndef REGIONCLIENT_SECURITY_H
#define REGIONCLIENT_SECURITY_H

#include "host.h"

/* The function table of htable_secure, for programs that link it directly. */
extern const struct rc_secure_library rc_secure;

/* SASL quality of protection, as in hbase.rpc.protection. */
typedef enum rc_protection
{
	RC_PROTECTION_AUTHENTICATION,	/* authentication only */
	RC_PROTECTION_INTEGRITY,	/* messages are signed */
	RC_PROTECTION_PRIVACY		/* messages are signed and encrypted */
} rc_protection;

/* Returns "authentication", "integrity" or "privacy". */
extern const char *rc_protection_name(rc_protection protection);

/* Kerberos and TLS settings, as part of rc_config. The client copies the strings; unset ones are NULL. */
typedef struct rc_security
{
	const struct rc_secure_library *library;

	bool		kerberos;
	const char *keytab;			/* path of the keytab file */
	const char *principal;		/* client principal, whose key is in the keytab */
	const char *service_principal;	/* principal of HBase's servers, e.g. "hbase/_HOST@REALM" */
	const char *master_principal;	/* principal of the masters, if it differs */
	const char *ticket_program; /* absolute path of htable_ticket */
	rc_protection protection;	/* weakest acceptable protection */

	bool		tls;
	const char *tls_ca;			/* path of the CA file; NULL means the system's CAs */
	const char *tls_cert;
	const char *tls_key;
} rc_security;

/* How one connection is secured. */
typedef struct rc_security_state
{
	char		server[280];	/* "host:port" */
	const char *service;		/* "ClientService", ... */
	bool		kerberos;
	rc_protection protection;
	int64_t		ticket_end;		/* expiry of the Kerberos ticket, in seconds since 1970 */
	char		tls_version[16];	/* "" without TLS */
	char		tls_cipher[64];
} rc_security_state;

/* Describes the client's nth established connection.  Returns false if it has fewer. */
extern bool rc_client_describe_link(const rc_client *client, int n, rc_security_state *state);

#endif							/* REGIONCLIENT_SECURITY_H */
