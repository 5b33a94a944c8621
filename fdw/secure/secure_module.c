/*
 * secure_module.c
 *		Makes of the client's Kerberos and TLS a library that PostgreSQL loads.
 *
 * This is all that htable_secure has of PostgreSQL.  fdw/session/secure.c loads it when a
 * server's options want it: other sessions have neither OpenSSL nor Kerberos from us.
 */
#include "fdw/base/base.h"

#include "utils/builtins.h"

PG_MODULE_MAGIC;

extern PGDLLEXPORT const struct rc_secure_library *htable_secure(void);

extern Datum htable_fdw_version(PG_FUNCTION_ARGS);

/* The server and the main library have these.  The linker refuses all other undefined symbols. */
#pragma weak htable_fdw_version
#pragma weak text_to_cstring
#pragma weak errstart
#pragma weak errstart_cold
#pragma weak errcode
#pragma weak errmsg
#pragma weak errhint
#pragma weak errfinish

/* The first release with today's rc_secure_library.  An earlier one would call the wrong functions. */
#define OLDEST_CALLER	"1.3"

/* The caller may be an old main library, which was loaded before an upgrade replaced this file. */
const struct rc_secure_library *
htable_secure(void)
{
	const char *caller = text_to_cstring((text *) DatumGetPointer(htable_fdw_version(NULL)));

	if (strverscmp(caller, OLDEST_CALLER) < 0)
		ereport(ERROR,
				(errcode(ERRCODE_OBJECT_NOT_IN_PREREQUISITE_STATE),
				 errmsg("version %s of htable_fdw cannot use the installed library for Kerberos and TLS", caller),
				 errhint("Restart PostgreSQL to complete the upgrade.")));
	return &rc_secure;
}
