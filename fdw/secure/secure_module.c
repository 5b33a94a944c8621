/*
 * secure_module.c
 *		Wraps the client's Kerberos and TLS code as a library that PostgreSQL can load.
 *
 * This is the only file of htable_secure that depends on PostgreSQL.  fdw/session/secure.c loads the library when a
 * server's options require it, so the extension loads neither OpenSSL nor Kerberos into other sessions.
 */
#include "fdw/base/base.h"

#include "utils/builtins.h"

PG_MODULE_MAGIC;

extern PGDLLEXPORT const struct rc_secure_library *htable_secure(void);

extern Datum htable_fdw_version(PG_FUNCTION_ARGS);

/* PostgreSQL and the main library define these symbols.  The linker refuses all other undefined symbols. */
#pragma weak htable_fdw_version
#pragma weak text_to_cstring
#pragma weak errstart
#pragma weak errstart_cold
#pragma weak errcode
#pragma weak errmsg
#pragma weak errhint
#pragma weak errfinish

/* The first release with the current layout of rc_secure_library.  An earlier one would call the wrong functions. */
#define MIN_COMPATIBLE_FDW_VERSION	"1.3"

/*
 * Returns the library's Kerberos and TLS functions.  The caller may be an old main library, which was loaded before an
 * upgrade replaced this file.
 */
const struct rc_secure_library *
htable_secure(void)
{
	const char *caller = text_to_cstring((text *) DatumGetPointer(htable_fdw_version(NULL)));

	if (strverscmp(caller, MIN_COMPATIBLE_FDW_VERSION) < 0)
		ereport(ERROR,
				(errcode(ERRCODE_OBJECT_NOT_IN_PREREQUISITE_STATE),
				 errmsg("version %s of htable_fdw cannot use the installed library for Kerberos and TLS", caller),
				 errhint("Restart PostgreSQL to complete the upgrade.")));
	return &rc_secure;
}
