/*
 * library.c
 *		The table of the functions that the library htable_secure exports.
 */
#include "secure.h"

const rc_secure_library rc_secure = {
	.credential_open = rc_credential_open,
	.credential_release = rc_credential_release,
	.negotiate = rc_credential_make_http_token,
	.tls_open = rc_tls_open,
	.tls_close = rc_tls_close,
	.tls_begin = rc_tls_begin,
	.sasl_begin = rc_sasl_begin,
};
