/*
 * secure_module.c
 *		Makes of the client's Kerberos and TLS a library that PostgreSQL loads.
 *
 * This is all that htable_secure has of PostgreSQL.  fdw/session/secure.c loads it when a
 * server's options want it: other sessions have neither OpenSSL nor Kerberos from us.
 */
#include "fdw/base/base.h"

PG_MODULE_MAGIC;

extern PGDLLEXPORT const struct rc_secure_library *htable_secure(void);

const struct rc_secure_library *
htable_secure(void)
{
	return &rc_secure;
}
