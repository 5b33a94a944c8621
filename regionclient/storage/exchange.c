/*
 * exchange.c
 *		Sends one HTTP request of a transfer, and receives its response.
 *
 * File content goes straight into the reader's buffer, so it is accepted only after the headers have been checked, and
 * never beyond the requested length.  URLs may contain a token, so messages name only the server.
 */
#include "storage_parts.h"

#include <netdb.h>
#include <stdio.h>
#include <strings.h>

#include "regionclient/link/address.h"
#include "regionclient/wire/markup.h"

/*
 * Maximum size of a buffered response body.  A listing page has 1000 entries, whose names in S3 have up to 1024 bytes
 * and may be percent-encoded.
 */
#define MAX_BUFFERED_BODY_BYTES	((size_t) 16 * 1024 * 1024)

/* How long resolved addresses are cached; as in Java's resolver.  Afterwards requests need the name server. */
#define DNS_CACHE_MS	30000

/* ----- the response ----- */

/* Ends the request with a failure, and returns false for the callback. */
static bool
abort_request(rc_exchange *exchange, rc_status status, const char *reason)
{
	exchange->outcome = status;
	snprintf(exchange->reason, sizeof(exchange->reason), "%.200s", reason);
	return false;
}

static void
record_transfer_activity(rc_transfer *transfer)
{
	transfer->heard_at = rc_client_now(transfer->file->storage->client);
}

/* Returns whether the line is the header `name`, and if so sets *value to its trimmed value. */
static bool
match_header_line(rc_bytes line, const char *name, rc_bytes *value)
{
	size_t		len = strlen(name);

	if (line.len <= len || line.data[len] != ':' || strncasecmp((const char *) line.data, name, len) != 0)
		return false;
	*value = rc_bytes_of(line.data + len + 1, line.len - len - 1);
	while (value->len > 0 && value->data[0] <= ' ')
		*value = rc_bytes_of(value->data + 1, value->len - 1);
	while (value->len > 0 && value->data[value->len - 1] <= ' ')
		value->len--;
	return true;
}

/* Consumes a number and the `sign` after it, if any.  Returns RC_SIZE_UNKNOWN if the text is not a number. */
static uint64_t
consume_number(rc_bytes *text, char sign)
{
	const uint8_t *end = memchr(text->data, sign, text->len);
	size_t		len = end != NULL ? (size_t) (end - text->data) : text->len;
	uint64_t	number;

	if (!rc_text_number(rc_bytes_of(text->data, len), &number))
		number = RC_SIZE_UNKNOWN;
	len += end != NULL;
	*text = rc_bytes_of(text->data + len, text->len - len);
	return number;
}

/* Parses Content-Range: "bytes FIRST-LAST/TOTAL", with an asterisk for an unknown part. */
static void
parse_content_range(rc_exchange *exchange, rc_bytes value)
{
	rc_bytes	first;

	consume_number(&value, ' ');
	first = value;
	exchange->range_start = consume_number(&first, '-');
	consume_number(&value, '/');
	exchange->range_total = consume_number(&value, '\0');
}

static bool
finish_response_headers(rc_transfer *transfer)
{
	rc_exchange *exchange = &transfer->exchange;
	rc_error	err;

	if (exchange->code / 100 != 2 || (transfer->operation != RC_FILE_READ && transfer->operation != RC_FILE_STAT))
		return true;
	if (transfer->file->storage->backend->check_headers(transfer, &err) != RC_OK)
		return abort_request(exchange, err.status, err.message);
	exchange->body_is_content = transfer->operation == RC_FILE_READ;
	if (exchange->body_is_content && exchange->length != RC_SIZE_UNKNOWN &&
		exchange->length > transfer->len - transfer->received)
		return abort_request(exchange, RC_STORAGE_PROTOCOL, "the server sends more bytes than were requested");
	return true;
}

static bool
on_header(void *ctx, rc_bytes line)
{
	rc_transfer *transfer = ctx;
	rc_exchange *exchange = &transfer->exchange;
	rc_bytes	value = line;

	record_transfer_activity(transfer);
	transfer->file->storage->server_responded = true;
	/* Ignore trailer fields, which follow the body of a chunked response. */
	if (exchange->body_is_content || exchange->body.len > 0)
		return true;
	if (line.len > 5 && memcmp(line.data, "HTTP/", 5) == 0)
	{
		consume_number(&value, ' ');
		value.len = value.len < 3 ? value.len : 3;
		exchange->code = (int) (consume_number(&value, ' ') % 1000);
	}
	else if (match_header_line(line, "Content-Length", &value))
		exchange->length = consume_number(&value, '\0');
	else if (match_header_line(line, "Content-Range", &value))
		parse_content_range(exchange, value);
	else if (match_header_line(line, "Location", &value) && exchange->location.len == 0)
		rc_text_append_bytes(&exchange->location, value);
	else if (match_header_line(line, "ETag", &value))
		rc_text_copy(exchange->etag, sizeof(exchange->etag), value);
	else if (match_header_line(line, "Last-Modified", &value))
		rc_text_copy(exchange->modified, sizeof(exchange->modified), value);
	else if (match_header_line(line, "x-amz-bucket-region", &value))
		rc_text_copy(exchange->bucket_region, sizeof(exchange->bucket_region), value);
	return line.len > 2 || finish_response_headers(transfer);
}

static bool
on_body(void *ctx, rc_bytes data)
{
	rc_transfer *transfer = ctx;
	rc_exchange *exchange = &transfer->exchange;

	record_transfer_activity(transfer);
	if (transfer->file->traffic != NULL && (exchange->body_is_content || transfer->operation == RC_FILE_LIST))
		transfer->file->traffic->bytes += data.len;
	if (!exchange->body_is_content)
	{
		rc_text_append_bytes(&exchange->body, data);
		if (exchange->body.failed)
			return abort_request(exchange, RC_NO_MEMORY, "out of memory");
		return exchange->body.len <= MAX_BUFFERED_BODY_BYTES ||
			(transfer->unpaged && exchange->body.len <= transfer->file->storage->client->config.max_response_size) ||
			abort_request(exchange, RC_STORAGE_PROTOCOL, "the response is too large");
	}
	if (data.len > transfer->len - transfer->received)
		return abort_request(exchange, RC_STORAGE_PROTOCOL, "the server sends more bytes than were requested");
	if (data.len > 0)
	{
		memcpy(transfer->to + transfer->received, data.data, data.len);
		transfer->received += data.len;
		rc_transfer_record_progress(transfer);
	}
	return true;
}

static bool
on_upload(void *ctx, uint8_t *to, size_t *len)
{
	rc_transfer *transfer = ctx;
	rc_exchange *exchange = &transfer->exchange;

	RC_ASSERT(exchange->sent <= exchange->body_size);
	*len = rc_min(*len, exchange->body_size - exchange->sent);
	if (*len == 0)
		return true;
	if (exchange->text.len > 0)
		memcpy(to, exchange->text.data + exchange->sent, *len);
	else if (!transfer->source(transfer->source_ctx, exchange->body_offset + exchange->sent, to, *len))
		return abort_request(exchange, RC_FILE_UNREADABLE, "its content could not be read");
	exchange->sent += *len;
	record_transfer_activity(transfer);
	/* New bytes count as progress, so that a long upload does not time out; resent bytes do not. */
	if (exchange->text.len == 0 && exchange->body_offset + exchange->sent > transfer->max_sent)
	{
		transfer->max_sent = exchange->body_offset + exchange->sent;
		transfer->progress_at = transfer->heard_at;
	}
	return true;
}

static rc_status
storage_status_of_failed_request(rc_status status)
{
	switch (status)
	{
		case RC_CONNECT_FAILED:
			return RC_STORAGE_UNREACHABLE;
		case RC_DISCONNECTED:
			return RC_STORAGE_FAILED;
		case RC_PROTOCOL:
			return RC_STORAGE_PROTOCOL;
		case RC_BAD_CERTIFICATE:
			return RC_STORAGE_UNTRUSTED;
		default:
			return status;
	}
}

static void
on_request_done(void *ctx, rc_status status, const char *reason)
{
	rc_transfer *transfer = ctx;
	rc_exchange *exchange = &transfer->exchange;
	char		text[120];

	exchange->done = true;
	if (status == RC_OK || exchange->outcome != RC_OK)
		return;
	/* A server may refuse an upload, and close the connection before the whole body is sent. */
	if (status == RC_DISCONNECTED && exchange->code >= 400 && exchange->has_body)
		return;
	exchange->outcome = storage_status_of_failed_request(status);
	rc_text_copy(text, sizeof(text), rc_bytes_cstr(reason));
	snprintf(exchange->reason, sizeof(exchange->reason), "%.120s:%u: %s",
			 exchange->origin.host, exchange->origin.port, text);
}

static const rc_http_callbacks callbacks = {on_header, on_body, on_upload, on_request_done};

/* ----- addresses ----- */

static rc_status
resolve_into_dns_entry(rc_client *client, rc_dns_entry *entry, rc_error *err)
{
	rc_addresses found;
	size_t		len = 0;

	if (rc_address_resolve(rc_client_alias(client, entry->origin.host), entry->origin.port, &found, err) != RC_OK)
	{
		if (err->status == RC_CONNECT_FAILED)
			err->status = RC_STORAGE_UNREACHABLE;
		return err->status;
	}
	for (int i = 0; i < found.n; i++)
	{
		char		text[INET6_ADDRSTRLEN];

		if (getnameinfo((const struct sockaddr *) &found.address[i].sa, found.address[i].len, text, sizeof(text),
						NULL, 0, NI_NUMERICHOST) == 0)
			len += (size_t) snprintf(entry->addresses + len, sizeof(entry->addresses) - len,
									 strchr(text, ':') != NULL ? "%s[%s]" : "%s%s", len > 0 ? "," : "", text);
	}
	if (len == 0)
		return rc_error_set(err, RC_STORAGE_UNREACHABLE, "host \"%s\" has no address", entry->origin.host);
	entry->until = rc_client_now(client) + DNS_CACHE_MS;
	return RC_OK;
}

/* Appends "host:port:address,..." for the server, or the proxy if there is one, unless its name is an IPv6 address. */
static rc_status
append_resolved_addresses(rc_storage *storage, rc_origin origin, rc_buf *out, rc_error *err)
{
	rc_dns_entry *entry = &storage->resolved[0];
	const char *rest;

	if (storage->config.proxy != NULL)
		rc_url_parse_origin(storage->config.proxy, &origin, &rest);
	if (strchr(origin.host, ':') != NULL)
		return RC_OK;
	for (size_t i = 1; i < RC_DNS_CACHE_ENTRIES && strcmp(entry->origin.host, origin.host) != 0; i++)
		if (storage->resolved[i].until < entry->until || strcmp(storage->resolved[i].origin.host, origin.host) == 0)
			entry = &storage->resolved[i];
	if (strcmp(entry->origin.host, origin.host) != 0 || entry->until <= rc_client_now(storage->client))
	{
		*entry = (rc_dns_entry) {.origin = origin};
		if (resolve_into_dns_entry(storage->client, entry, err) != RC_OK)
			return err->status;
	}
	rc_text_append(out, "%s:%u:%s", origin.host, origin.port, entry->addresses);
	return RC_OK;
}

const char *
rc_exchange_server_address(const rc_transfer *transfer, size_t *len)
{
	const rc_dns_entry *resolved = transfer->file->storage->resolved;
	const char *address = transfer->exchange.origin.host;

	for (size_t i = 0; i < RC_DNS_CACHE_ENTRIES; i++)
		if (resolved[i].until != 0 && resolved[i].addresses[0] != '[' &&
			strcmp(resolved[i].origin.host, transfer->exchange.origin.host) == 0)
			address = resolved[i].addresses;
	*len = strcspn(address, ",");
	return address;
}

/* ----- the request ----- */

void
rc_exchange_reset(rc_transfer *transfer)
{
	rc_exchange *exchange = &transfer->exchange;

	rc_buf_reset(&exchange->target);
	rc_buf_reset(&exchange->headers);
	rc_buf_reset(&exchange->text);
	exchange->method = "GET";
	exchange->has_body = false;
	exchange->body_offset = exchange->body_size = 0;
}

void
rc_exchange_add_header(rc_exchange *exchange, const char *name, const char *value)
{
	rc_text_append(&exchange->headers, "%s: %s", name, value);
	rc_buf_put_u8(&exchange->headers, '\0');
}

static void
reset_response(rc_transfer *transfer)
{
	rc_exchange *exchange = &transfer->exchange;

	rc_buf_reset(&exchange->body);
	rc_buf_reset(&exchange->location);
	exchange->sent = 0;
	exchange->done = exchange->body_is_content = false;
	exchange->outcome = RC_OK;
	exchange->code = 0;
	exchange->bytes_before = transfer->received;
	exchange->etag[0] = exchange->modified[0] = exchange->bucket_region[0] = '\0';
	exchange->length = exchange->range_start = exchange->range_total = RC_SIZE_UNKNOWN;
}

static rc_status
begin_http_call(rc_transfer *transfer, const rc_buf *url, const rc_buf *addresses, rc_error *err)
{
	rc_storage *storage = transfer->file->storage;
	rc_exchange *exchange = &transfer->exchange;
	rc_http_request request = {
		.method = exchange->method,.url = (const char *) url->data,.addresses = (const char *) addresses->data,
		.headers = rc_buf_bytes(&exchange->headers),.has_body = exchange->has_body,.body_size = exchange->body_size,
		.expected = transfer->len - transfer->received,.callbacks = &callbacks,.ctx = transfer
	};
	bool		is_incomplete = exchange->target.failed || exchange->headers.failed || exchange->text.failed;

	if (url->failed || addresses->failed || is_incomplete)
		return rc_no_memory(err);
	if (storage->http == NULL &&
		storage->config.http->open(storage->client, &storage->config, &storage->http, err) != RC_OK)
		return err->status;
	/* Count the request first, or the connections might be closed as idle to free a descriptor for it. */
	storage->requests++;
	if (storage->config.http->begin(storage->http, &request, &exchange->call, err) != RC_OK)
	{
		storage->requests--;
		return err->status;
	}
	if (transfer->file->traffic != NULL && !exchange->redirected)
		transfer->file->traffic->requests++;
	return RC_OK;
}

rc_status
rc_exchange_send(rc_transfer *transfer, rc_error *err)
{
	rc_exchange *exchange = &transfer->exchange;
	rc_buf		url = {.host = exchange->target.host};
	rc_buf		addresses = url;
	rc_status	status = append_resolved_addresses(transfer->file->storage, exchange->origin, &addresses, err);

	RC_ASSERT(exchange->call == NULL);
	reset_response(transfer);
	record_transfer_activity(transfer);
	rc_text_append(&url, "%s://", exchange->origin.tls ? "https" : "http");
	rc_url_append_authority(&url, &exchange->origin);
	rc_text_append_bytes(&url, rc_buf_bytes(&exchange->target));
	if (status == RC_OK)
		status = begin_http_call(transfer, &url, &addresses, err);
	rc_buf_free(&url);
	rc_buf_free(&addresses);
	return status;
}

void
rc_exchange_end(rc_transfer *transfer)
{
	rc_storage *storage = transfer->file->storage;

	if (transfer->exchange.call == NULL)
		return;
	RC_ASSERT(storage->requests > 0);
	storage->config.http->end(storage->http, transfer->exchange.call);
	transfer->exchange.call = NULL;
	storage->requests--;
	storage->idle_since = rc_client_now(storage->client);
}

void
rc_exchange_free(rc_transfer *transfer)
{
	rc_exchange *exchange = &transfer->exchange;

	rc_buf_free(&exchange->target);
	rc_buf_free(&exchange->headers);
	rc_buf_free(&exchange->text);
	rc_buf_free(&exchange->body);
	rc_buf_free(&exchange->location);
}

/* ----- failures ----- */

/* Masks each occurrence of `text` up to the end of its word, since the rest of a secret may be percent-encoded. */
static void
mask_secret(rc_buf *words, rc_bytes text)
{
	for (size_t at = 0; text.len > 0 && at + text.len <= words->len; at++)
	{
		if (memcmp(words->data + at, text.data, text.len) != 0)
			continue;
		for (size_t end = at + text.len; at < words->len && (at < end || words->data[at] > ' '); at++)
			words->data[at] = '*';
	}
}

rc_status
rc_exchange_error(const rc_transfer *transfer, rc_status status, rc_buf *words, rc_error *err)
{
	const rc_storage *storage = transfer->file->storage;
	const rc_exchange *exchange = &transfer->exchange;
	const uint8_t *line_end = words->len > 0 ? memchr(words->data, '\n', words->len) : NULL;
	char		text[220];

	mask_secret(words, rc_buf_bytes(&storage->hdfs.token));
	mask_secret(words, rc_buf_bytes(&storage->keys.secret));
	mask_secret(words, rc_buf_bytes(&storage->keys.session));
	mask_secret(words, rc_bytes_cstr("delegation="));
	mask_secret(words, rc_bytes_cstr("Signature="));
	rc_text_copy(text, sizeof(text),
				 rc_bytes_of(words->data, line_end != NULL ? (size_t) (line_end - words->data) : words->len));
	rc_buf_free(words);
	if (text[0] != '\0')
		return rc_error_set(err, status, "%s (HTTP %d)", text, exchange->code);
	return rc_error_set(err, status, "%s:%u responded with HTTP %d", exchange->origin.host, exchange->origin.port,
						exchange->code);
}

rc_status
rc_status_from_http_code(int code)
{
	switch (code)
	{
		case 401:
		case 407:
			return RC_STORAGE_LOGIN;
		case 403:
			return RC_FILE_FORBIDDEN;
		case 404:
			return RC_FILE_MISSING;
		case 408:
		case 429:
		case 502:
		case 503:
		case 504:
			return RC_STORAGE_BUSY;
		default:
			if (code >= 500)
				return RC_STORAGE_FAILED;
			if (code >= 400)
				return RC_FILE_UNREADABLE;
			return RC_STORAGE_PROTOCOL;
	}
}
