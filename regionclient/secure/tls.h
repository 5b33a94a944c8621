/*
 * tls.h
 *		Declarations shared by tls_context.c and tls_transport.c.
 */
#ifndef RC_TLS_H
#define RC_TLS_H

#include <openssl/ssl.h>

#include "secure.h"

/*
 * Returns the SSL_CTX for a client's connections, rebuilt if a certificate or key file has changed.  Returns NULL and
 * sets *err if the files cannot be loaded.
 */
extern SSL_CTX *rc_tls_context(rc_tls *tls, rc_error *err);
extern const rc_host *rc_tls_host(const rc_tls *tls);

/* Sets an error from `what` and the first entry of OpenSSL's error queue, and clears the queue. */
extern rc_status rc_tls_error(rc_error *err, rc_status status, const char *what);

#endif							/* RC_TLS_H */
