/*
 * option_storage.c
 *		Checks the options that locate files, and their compatibility with other options.
 *
 * A URL may have been written with a secret in it, so no message quotes one.
 */
#include "option_table.h"

#include "utils/formatting.h"

/* Maximum length of an S3 region's name.  Amazon's longest has 14 characters. */
#define MAX_S3_REGION_LENGTH	40

rc_storage_kind
htable_storage_kind(const char *url)
{
	rc_storage_kind kind;
	bool		tls;

	rc_storage_check_url(url, &kind, &tls);
	return kind;
}

/* Raises an error for an hdfs:// URL.  Its port belongs to another protocol, so the hint repeats only the host. */
static void
refuse_native_hdfs(const char *authority)
{
	const char *path = authority + strcspn(authority, "/");
	int			len = memchr(authority, '@', path - authority) != NULL ? 0 : (int) strcspn(authority, ":,/");

	ereport(ERROR,
			(errcode(ERRCODE_INVALID_PARAMETER_VALUE),
			 errmsg("\"storage\" cannot be a URL of HDFS's native protocol"),
			 errdetail("HDFS is read through WebHDFS, at the HTTP addresses of the NameNodes."),
			 errhint("Use \"webhdfs://%s:9870%s\", or \"swebhdfs://\" for TLS. "
					 "With high availability, list all NameNodes, separated by commas.",
					 len > 0 ? pnstrdup(authority, len) : "namenode", path)));
}

const char *
htable_check_storage(const char *value, const char **must)
{
	rc_storage_kind kind;
	bool		tls;

	*must = "the URL of a directory: \"file:///path\", \"webhdfs://host:port/path\", "
		"\"swebhdfs://host:port/path\" or \"s3://bucket/prefix\"";
	if (strncmp(value, "hdfs://", strlen("hdfs://")) == 0)
		refuse_native_hdfs(value + strlen("hdfs://"));
	if (strlen(value) >= MAXPGPATH)
		return "The path is too long.";
	return rc_storage_check_url(value, &kind, &tls);
}

const char *
htable_check_endpoint(const char *value, const char **must)
{
	bool		tls;

	*must = "\"http://host[:port]\" or \"https://host[:port]\"";
	return rc_storage_check_endpoint(value, &tls);
}

const char *
htable_check_region(const char *value, const char **must)
{
	Size		len = strlen(value);

	*must = "the name of a region, such as \"eu-west-1\"";
	if (len == 0 || len > MAX_S3_REGION_LENGTH)
		return "The value is empty or too long.";
	if (strspn(value, "abcdefghijklmnopqrstuvwxyzABCDEFGHIJKLMNOPQRSTUVWXYZ0123456789-_") < len)
		return "The value has other characters than letters, digits, \"-\" and \"_\".";
	return NULL;
}

const char *
htable_check_s3_headers(const char *value, const char **must)
{
	*must = "a list such as \"x-amz-server-side-encryption: aws:kms, x-amz-request-payer: requester\"";
	return rc_storage_check_headers(value);
}

const char *
htable_check_profile(const char *value, const char **must)
{
	*must = "the name of a profile in the credentials file";
	return value[0] == '\0' ? "The value is empty." : NULL;
}

const char *
htable_check_bulk_storage(const char *value, const char **must)
{
	*must = "the name of a foreign server with the option \"storage\"";
	if (value[0] == '\0' || strlen(value) >= NAMEDATALEN || strstr(value, "://") != NULL)
		return "The value is no such name.";
	return NULL;
}

const char *
htable_check_bulk_url(const char *value, const char **must)
{
	Size		scheme = strspn(value, "abcdefghijklmnopqrstuvwxyz0123456789");

	*must = "the URL of a directory in Hadoop's form, such as \"s3a://bucket/prefix\" or \"file:///path\"";
	if (scheme == 0 || strncmp(value + scheme, "://", 3) != 0 || value[scheme + 3] == '\0')
		return "The value is no URL.";
	if (strstr(psprintf("%s/", value), "/../") != NULL)
		return "The path has \"..\".";
	return strlen(value) >= MAXPGPATH ? "The path is too long." : NULL;
}

bool
htable_is_among_choices(const char *word, const char *choices)
{
	return strchr(word, ' ') == NULL && strstr(choices, psprintf(" %s ", word)) != NULL;
}

const char *
htable_check_codec(const char *value, const char **must)
{
	*must = "the name of one of HBase's compression codecs";
	if (htable_is_among_choices(asc_toupper(value, strlen(value)), HTABLE_HBASE_CODECS))
		return NULL;
	return psprintf("They are%.*s.", (int) strlen(HTABLE_HBASE_CODECS) - 1, HTABLE_HBASE_CODECS);
}

/* ---- conflicts between options ---- */

const char *
htable_option_first_given(List *given, const char *const *names)
{
	while (*names != NULL && htable_option_given(given, *names) == NULL)
		names++;
	return *names;
}

/* Options that apply only to a live cluster, and not to storage or snapshots. */
static const char *const cluster_only_options[] = {
	"quorum", "bootstrap", "znode_parent", "tls", "master_principal", "protection", "fetch_bytes", "scan_window",
	"scan_concurrency", "cache_blocks", "partial_reads", "async_capable", "updatable", "read_only_reason",
	"truncatable", "write_mode", "insert_mode", "unique_check", "exclusive", "durability", "batch_size",
	"delete_timestamp", "mvcc", "visibility_labels",
	"weak_write_check", "bulk_storage", "bulk_url", "bulk_skips_peers", NULL
};

static bool
endpoint_uses_https(const char *endpoint)
{
	bool		tls;

	rc_storage_check_endpoint(endpoint, &tls);
	return tls;
}

bool
htable_storage_uses_tls(const HtableServerOptions *server)
{
	rc_storage_kind kind;
	bool		tls;

	rc_storage_check_url(server->storage, &kind, &tls);
	if (kind == RC_STORAGE_S3)
		return server->endpoint == NULL || endpoint_uses_https(server->endpoint);
	return tls;
}

const char *
htable_storage_conflict(List *given, const HtableServerOptions *server)
{
	static const char *const remote_only_options[] = {
		"hosts", "connect_timeout", "rpc_timeout", "operation_timeout", "keep_connections", "proxy", NULL
	};
	static const char *const s3_only_options[] = {"endpoint", "region", "s3_headers", NULL};
	rc_storage_kind kind = server->storage != NULL ? htable_storage_kind(server->storage) : RC_STORAGE_LOCAL;
	const char *name = htable_option_first_given(given, cluster_only_options);

	if (server->storage != NULL && name != NULL)
		return psprintf("\"%s\" has no meaning with \"storage\"", name);
	if (kind != RC_STORAGE_S3 && (name = htable_option_first_given(given, s3_only_options)) != NULL)
		return psprintf("\"%s\" needs \"storage\" to be in S3", name);
	if (server->endpoint == NULL && htable_option_given(given, "bucket_in_host") != NULL)
		return "\"bucket_in_host\" needs \"endpoint\"";
	if (server->bulk_url != NULL && server->bulk_storage == NULL)
		return "\"bulk_url\" needs \"bulk_storage\"";
	if (server->storage == NULL)
		return server->proxy != NULL ? "\"proxy\" needs \"storage\"" : NULL;
	if (kind == RC_STORAGE_LOCAL && (name = htable_option_first_given(given, remote_only_options)) != NULL)
		return psprintf("\"%s\" has no meaning with a local \"storage\"", name);
	if (kind != RC_STORAGE_HDFS && htable_option_given(given, "auth") != NULL)
		return "\"auth\" needs \"storage\" to be in HDFS";
	if (kind == RC_STORAGE_S3 && server->endpoint == NULL && server->region == NULL)
		return "\"storage\" in S3 needs \"region\" or \"endpoint\"";
	if (server->proxy != NULL && endpoint_uses_https(server->proxy))
		return "\"proxy\" must begin with \"http://\"";
	return NULL;
}

const char *
htable_snapshot_conflict(List *given)
{
	const char *name = htable_option_first_given(given, cluster_only_options);

	return name != NULL ? psprintf("\"%s\" has no meaning with \"snapshot\"", name) : NULL;
}
