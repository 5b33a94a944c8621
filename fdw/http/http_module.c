/*
 * http_module.c
 *		Makes a library that PostgreSQL loads of the client's HTTP.
 *
 * fdw/session/storage_config.c loads it for the first remote storage, so other sessions have no libcurl.
 */
#include "fdw/base/base.h"

PG_MODULE_MAGIC;

extern PGDLLEXPORT const struct rc_http_library *htable_http(void);

const struct rc_http_library *
htable_http(void)
{
	return &rc_http_curl;
}
