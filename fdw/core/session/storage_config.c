/*
 * storage_config.c
 *		Turns the options of a server with storage into the client's configuration.
 *
 * HTTP is in a library of its own, which is loaded for the first remote storage, so other sessions have no libcurl.
 */
#include "session.h"

#include "mb/pg_wchar.h"

/* Loads the library htable_http on first use.  Raises 58P01 if its file is missing. */
static const struct rc_http_library *
load_http_library(void)
{
	static const struct rc_http_library *library;

	if (library == NULL)
	{
		const struct rc_http_library *(*get) (void) =
			(const struct rc_http_library *(*) (void)) load_external_function(htable_install_path("htable_http"),
																			  "htable_http", true, NULL);

		library = get();
	}
	return library;
}

rc_storage_config *
htable_storage_config(const HtableServerOptions *options)
{
	rc_storage_config *config = palloc(sizeof(rc_storage_config));

	*config = (rc_storage_config) {
		.url = options->storage,
		.endpoint = options->endpoint,
		.region = options->region,
		.bucket_in_host = options->bucket_in_host,
		.headers = options->s3_headers,
		.credentials_file = options->credentials_file,
		.profile = options->profile,
		.proxy = options->proxy,
		.tls_ca = options->tls_ca,
		.tls_cert = options->tls_cert,
		.tls_key = options->tls_key
	};
	if (htable_storage_kind(options->storage) != RC_STORAGE_LOCAL)
	{
		/* HDFS and S3 have their names in UTF-8. */
		config->url = pg_server_to_any(options->storage, (int) strlen(options->storage), PG_UTF8);
		config->http = load_http_library();
	}
	return config;
}
