/*
 * storage_url.c
 *		Parses the URLs of storages and servers, and writes the parts of URLs.
 *
 * The path of a storage's URL is taken literally, as Hadoop takes it: "%20" is three characters.
 */
#include "storage_parts.h"

#include <stdarg.h>
#include <stdio.h>

#include "regionclient/wire/markup.h"

/* Defaults of dfs.namenode.http-address and dfs.namenode.https-address since Hadoop 3. */
#define WEBHDFS_PORT		9870
#define SWEBHDFS_PORT		9871

#define HTTP_PORT			80
#define HTTPS_PORT			443

#define LETTERS_AND_DIGITS	"abcdefghijklmnopqrstuvwxyzABCDEFGHIJKLMNOPQRSTUVWXYZ0123456789"

/* ----- parsing ----- */

static bool
skip_prefix(const char **text, const char *prefix)
{
	if (strncmp(*text, prefix, strlen(prefix)) != 0)
		return false;
	*text += strlen(prefix);
	return true;
}

/* Parses "host[:port]" into an origin that already has its default port.  Returns NULL, or why it is malformed. */
static const char *
parse_authority(const char **text, rc_origin *origin)
{
	bool		in_brackets = skip_prefix(text, "[");
	size_t		len = strspn(*text, in_brackets ? "0123456789abcdefABCDEF:." : LETTERS_AND_DIGITS ".-_");
	uint64_t	port;

	if (memchr(*text, '@', strcspn(*text, "/")) != NULL)
		return "A URL must not contain a user name or password.";
	if (len == 0 || len >= sizeof(origin->host))
		return "A host name is missing or malformed.";
	/* Brackets must be closed, and hold an IPv6 address. */
	if (in_brackets && ((*text)[len] != ']' || memchr(*text, ':', len) == NULL))
		return "A host name is missing or malformed.";
	memcpy(origin->host, *text, len);
	origin->host[len] = '\0';
	*text += len + in_brackets;
	if (!skip_prefix(text, ":"))
		return NULL;
	len = strspn(*text, "0123456789");
	if (!rc_text_number(rc_bytes_of(*text, len), &port) || port < 1 || port > UINT16_MAX)
		return "A port is not an integer between 1 and 65535.";
	origin->port = (uint16_t) port;
	*text += len;
	return NULL;
}

const char *
rc_url_parse_origin(const char *text, rc_origin *origin, const char **rest)
{
	const char *reason;

	*rest = text;
	origin->tls = skip_prefix(rest, "https://");
	origin->port = origin->tls ? HTTPS_PORT : HTTP_PORT;
	if (!origin->tls && !skip_prefix(rest, "http://"))
		return "The URL does not begin with \"http://\" or \"https://\".";
	reason = parse_authority(rest, origin);
	if (reason == NULL && **rest != '\0' && **rest != '/')
		return "A host name is missing or malformed.";
	return reason;
}

static const char *
parse_namenodes(const char **text, bool tls, rc_storage_url *url)
{
	const char *reason;

	url->kind = RC_STORAGE_HDFS;
	do
	{
		if (url->norigins == RC_MAX_NAMENODES)
			return "At most 8 NameNodes can be listed.";
		url->origins[url->norigins] = (rc_origin) {.port = tls ? SWEBHDFS_PORT : WEBHDFS_PORT,.tls = tls};
		reason = parse_authority(text, &url->origins[url->norigins++]);
	} while (reason == NULL && skip_prefix(text, ","));
	if (reason == NULL && **text != '\0' && **text != '/')
		return "A host name is missing or malformed.";
	return reason;
}

static const char *
parse_bucket(const char **text, rc_storage_url *url)
{
	size_t		len = strcspn(*text, "/");

	url->kind = RC_STORAGE_S3;
	url->bucket = rc_bytes_of(*text, len);
	*text += len;
	if (memchr(url->bucket.data, '@', len) != NULL)
		return "A URL must not contain a user name or password.";
	if (len == 0 || len > 63 || url->bucket.data[0] == '.' ||
		strspn((const char *) url->bucket.data, LETTERS_AND_DIGITS ".-_") < len)
		return "The name of the bucket is missing or malformed.";
	return NULL;
}

/* Rejects empty, "." and ".." path components, which servers and proxies resolve in different ways. */
static const char *
check_remote_path(rc_bytes path)
{
	for (size_t at = 0; at < path.len;)
	{
		const char *part = (const char *) path.data + at + 1;
		size_t		len = strcspn(part, "/");

		if (len <= 2 && strspn(part, ".") >= len)
			return "The path has a part that is empty, \".\" or \"..\".";
		at += len + 1;
	}
	return NULL;
}

const char *
rc_url_parse_storage(const char *text, rc_storage_url *url)
{
	const char *reason = NULL;

	*url = (rc_storage_url) {.kind = RC_STORAGE_LOCAL};
	if (skip_prefix(&text, "webhdfs://"))
		reason = parse_namenodes(&text, false, url);
	else if (skip_prefix(&text, "swebhdfs://"))
		reason = parse_namenodes(&text, true, url);
	else if (skip_prefix(&text, "s3://"))
		reason = parse_bucket(&text, url);
	else if (!skip_prefix(&text, "file://"))
		return "The URL does not begin with \"file://\", \"webhdfs://\", \"swebhdfs://\" or \"s3://\".";
	else if (*text != '/')
		return "The path is not absolute.";
	url->path = rc_bytes_cstr(text);
	while (url->path.len > 0 && text[url->path.len - 1] == '/')
		url->path.len--;
	if (reason == NULL && url->kind != RC_STORAGE_LOCAL)
		return check_remote_path(url->path);
	return reason;
}

const char *
rc_storage_check_url(const char *url, rc_storage_kind *kind, bool *tls)
{
	rc_storage_url parsed;
	const char *reason = rc_url_parse_storage(url, &parsed);

	*kind = parsed.kind;
	*tls = parsed.origins[0].tls;
	return reason;
}

const char *
rc_storage_check_endpoint(const char *url, bool *tls)
{
	rc_origin	origin;
	const char *rest;
	const char *reason = rc_url_parse_origin(url, &origin, &rest);

	*tls = origin.tls;
	if (reason == NULL && rest[0] != '\0' && rest[1] != '\0')
		return "The URL must not have a path.";
	return reason;
}

/* ----- writing ----- */

void
rc_text_append_bytes(rc_buf *out, rc_bytes bytes)
{
	if (rc_buf_reserve(out, bytes.len + 1) == NULL)
		return;
	rc_buf_put(out, bytes.data, bytes.len);
	out->data[out->len] = '\0';
}

void
rc_text_append(rc_buf *out, const char *format,...)
{
	va_list		args;
	char	   *to;
	int			len;

	va_start(args, format);
	len = vsnprintf(NULL, 0, format, args);
	va_end(args);
	if (len < 0 || (to = (char *) rc_buf_reserve(out, (size_t) len + 1)) == NULL)
	{
		out->failed = true;
		return;
	}
	va_start(args, format);
	out->len += (size_t) vsnprintf(to, (size_t) len + 1, format, args);
	va_end(args);
}

void
rc_url_append_encoded(rc_buf *out, rc_bytes bytes, bool keep_slashes)
{
	for (size_t i = 0; i < bytes.len; i++)
	{
		uint8_t		c = bytes.data[i];

		if ((c != '\0' && strchr(LETTERS_AND_DIGITS "-._~", c) != NULL) || (c == '/' && keep_slashes))
			rc_text_append_bytes(out, rc_bytes_of(&c, 1));
		else
			rc_text_append(out, "%%%02X", c);
	}
}

void
rc_url_append_authority(rc_buf *out, const rc_origin *origin)
{
	rc_text_append(out, strchr(origin->host, ':') != NULL ? "[%s]" : "%s", origin->host);
	if (origin->port != (origin->tls ? HTTPS_PORT : HTTP_PORT))
		rc_text_append(out, ":%u", origin->port);
}
