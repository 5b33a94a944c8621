/*
 * s3.c
 *		Builds the S3 requests for each file operation, and interprets the responses.
 *
 * The parameters of a request are written in the order and encoding that its signature needs.  No redirect
 * is followed.  All reads of an open file must be of the same version of the object.
 * Upstream: the API reference of Amazon S3.
 */
#include "storage_parts.h"

#include <inttypes.h>
#include <stdio.h>
#include <time.h>

#include "regionclient/wire/markup.h"

#define DEFAULT_AWS_REGION	"us-east-1"

/*
 * A file larger than UPLOAD_PART_BYTES is uploaded in parts of that size, or in larger parts if needed to stay within
 * MAX_PARTS_PER_UPLOAD.
 */
#define UPLOAD_PART_BYTES		((uint64_t) 16 * 1024 * 1024)
#define MAX_PARTS_PER_UPLOAD	10000

static const char *
aws_region_of(const rc_storage *storage)
{
	return storage->config.region != NULL ? storage->config.region : DEFAULT_AWS_REGION;
}

static uint64_t
upload_part_size(const rc_transfer *transfer)
{
	return rc_max(UPLOAD_PART_BYTES, transfer->size / MAX_PARTS_PER_UPLOAD + 1);
}

/* Appends the key prefix of the objects in a directory. */
static void
append_directory_key_prefix(rc_buf *out, const rc_file *directory)
{
	rc_text_append(out, "%s%s", directory->path + 1, directory->path[strlen(directory->path) - 1] != '/' ? "/" : "");
}

/* ----- requests ----- */

/*
 * Sets the request's host and path.  Amazon's certificates cover a bucket's host name only if the bucket's name has no
 * dot.
 */
static void
set_request_host_and_path(rc_transfer *transfer, const char *path)
{
	const rc_storage *storage = transfer->file->storage;
	rc_exchange *exchange = &transfer->exchange;
	rc_bytes	bucket = storage->url.bucket;
	bool		in_host;
	const char *rest;

	if (storage->config.endpoint != NULL)
	{
		rc_origin	endpoint;

		in_host = storage->config.bucket_in_host;
		rc_url_parse_origin(storage->config.endpoint, &endpoint, &rest);
		exchange->origin = endpoint;
		if (in_host)
			snprintf(exchange->origin.host, sizeof(exchange->origin.host), "%.*s.%.250s",
					 RC_TEXT(bucket), endpoint.host);
	}
	else
	{
		const char *region = aws_region_of(storage);
		const char *suffix = strncmp(region, "cn-", 3) == 0 ? ".cn" : "";

		in_host = strspn((const char *) bucket.data, "abcdefghijklmnopqrstuvwxyz0123456789-") >= bucket.len;
		exchange->origin = (rc_origin) {.port = 443,.tls = true};
		if (in_host)
			snprintf(exchange->origin.host, sizeof(exchange->origin.host), "%.*s.s3.%s.amazonaws.com%s",
					 RC_TEXT(bucket), region, suffix);
		else
			snprintf(exchange->origin.host, sizeof(exchange->origin.host), "s3.%s.amazonaws.com%s", region, suffix);
	}
	if (!in_host)
		rc_text_append(&exchange->target, "/%.*s", RC_TEXT(bucket));
	else if (path[0] == '\0')
		path = "/";
	rc_url_append_encoded(&exchange->target, rc_bytes_cstr(path), true);
}

/* Adds the Range header.  A stat reads the first byte, because a failed HEAD has no body that gives the reason. */
static void
add_range_header(rc_transfer *transfer)
{
	uint64_t	last = transfer->operation == RC_FILE_READ ? transfer->offset + transfer->len - 1 : 0;
	char		range[64];

	snprintf(range, sizeof(range), "bytes=%" PRIu64 "-%" PRIu64, transfer->offset + transfer->received, last);
	rc_exchange_add_header(&transfer->exchange, "Range", range);
}

static void
build_list_page_request(rc_transfer *transfer)
{
	rc_exchange *exchange = &transfer->exchange;

	rc_text_append(&exchange->target, "?");
	if (transfer->cursor.len > 0)
	{
		rc_text_append(&exchange->target, "continuation-token=");
		rc_url_append_encoded(&exchange->target, rc_buf_bytes(&transfer->cursor), false);
		rc_text_append(&exchange->target, "&");
	}
	if (!transfer->listing.is_flat)
		rc_text_append(&exchange->target, "%s", "delimiter=%2F&");
	rc_text_append(&exchange->target, "encoding-type=url&list-type=2&prefix=");
	rc_buf_reset(&transfer->parts);
	append_directory_key_prefix(&transfer->parts, transfer->file);
	rc_url_append_encoded(&exchange->target, rc_buf_bytes(&transfer->parts), false);
	if (transfer->listing.is_flat && transfer->after[0] != '\0' && transfer->cursor.len == 0)
	{
		rc_text_append(&exchange->target, "&start-after=");
		rc_url_append_encoded(&exchange->target, rc_buf_bytes(&transfer->parts), false);
		rc_url_append_encoded(&exchange->target, rc_bytes_cstr(transfer->after), false);
	}
}

static void
build_upload_request(rc_transfer *transfer)
{
	rc_exchange *exchange = &transfer->exchange;
	uint64_t	left = transfer->size - transfer->written;

	exchange->has_body = transfer->phase != RC_WRITE_CLEANS_UP;
	if (!exchange->has_body)
		exchange->method = "DELETE";
	else if (transfer->size <= UPLOAD_PART_BYTES || transfer->phase == RC_WRITE_SENDS)
	{
		exchange->method = "PUT";
		exchange->body_offset = transfer->written;
		exchange->body_size = rc_min(left, upload_part_size(transfer));
	}
	else
		exchange->method = "POST";
	if (transfer->phase == RC_WRITE_BEGINS)
	{
		rc_text_append(&exchange->target, "%s", transfer->size <= UPLOAD_PART_BYTES ? "" : "?uploads=");
		return;
	}
	if (transfer->phase == RC_WRITE_SENDS)
		rc_text_append(&exchange->target, "?partNumber=%" PRIu64 "&uploadId=",
					   transfer->written / upload_part_size(transfer) + 1);
	else
		rc_text_append(&exchange->target, "?uploadId=");
	rc_url_append_encoded(&exchange->target, rc_buf_bytes(&transfer->cursor), false);
	if (transfer->phase == RC_WRITE_PUBLISHES)
	{
		rc_text_append(&exchange->text, "<CompleteMultipartUpload>%.*s</CompleteMultipartUpload>",
					   RC_TEXT(transfer->parts));
		exchange->body_size = exchange->text.len;
	}
}

static rc_status
build_next_s3_request(rc_transfer *transfer, rc_error *err)
{
	rc_storage *storage = transfer->file->storage;
	rc_exchange *exchange = &transfer->exchange;
	rc_status	status;

	rc_exchange_reset(transfer);
	set_request_host_and_path(transfer, transfer->operation == RC_FILE_LIST ? "" : transfer->file->path);
	if (transfer->operation == RC_FILE_LIST)
		build_list_page_request(transfer);
	else if (transfer->operation == RC_FILE_WRITE)
		build_upload_request(transfer);
	else if (transfer->operation == RC_FILE_DELETE)
		exchange->method = "DELETE";
	else
		add_range_header(transfer);
	if (storage->config.headers != NULL)
		rc_s3_add_headers(exchange, storage->config.headers,
						  transfer->operation == RC_FILE_WRITE && transfer->phase == RC_WRITE_BEGINS);
	if (transfer->parts.failed || transfer->cursor.failed || exchange->target.failed)
		return rc_no_memory(err);
	if (storage->config.credentials_file == NULL)
		return RC_OK;
	if (rc_s3_keys_load(storage, err) != RC_OK)
		return err->status;
	if (storage->keys.command.len > 0 && (status = rc_s3_ensure_keys_from_process(transfer, err)) != RC_OK)
		return status;
	transfer->token_number = storage->program_answers;
	rc_s3_sign(exchange, &storage->keys, aws_region_of(storage), time(NULL));
	return RC_OK;
}

/* ----- responses ----- */

static rc_status
malformed_response_error(rc_error *err)
{
	return rc_error_set(err, RC_STORAGE_PROTOCOL, "the response is not one of S3");
}

/* Records the object's size and version.  A read fails if they differ from those that earlier transfers saw. */
static rc_status
record_object_status(rc_transfer *transfer, uint64_t size, rc_error *err)
{
	rc_file_status *known = &transfer->file->status;
	rc_file_status status = {.size = size,.modified = rc_listing_parse_http_time(transfer->exchange.modified)};

	snprintf(status.version, sizeof(status.version), "%s %s", transfer->exchange.etag, transfer->exchange.modified);
	if (transfer->operation == RC_FILE_READ && known->version[0] != '\0' &&
		(known->size != size || strcmp(known->version, status.version) != 0))
		return rc_error_set(err, RC_FILE_CHANGED, "it was replaced while it was read");
	*known = status;
	return RC_OK;
}

static rc_status
check_s3_response_headers(rc_transfer *transfer, rc_error *err)
{
	const rc_exchange *exchange = &transfer->exchange;
	bool		whole = exchange->code != 206;
	uint64_t	start = whole ? 0 : exchange->range_start;
	uint64_t	size = whole ? exchange->length : exchange->range_total;

	if (start != transfer->offset + transfer->received)
		return rc_error_set(err, RC_STORAGE_PROTOCOL, "the server sends other bytes than were requested");
	if (size == RC_SIZE_UNKNOWN)
		return rc_error_set(err, RC_STORAGE_PROTOCOL, "the server does not tell the size of the object");
	return record_object_status(transfer, size, err);
}

static rc_status
finish_object_read(rc_transfer *transfer, rc_error *err)
{
	if (transfer->received == transfer->len)
		return RC_OK;
	if (transfer->offset + transfer->received >= transfer->file->status.size)
		return transfer->may_be_short ? RC_OK : rc_error_set(err, RC_FILE_DAMAGED, "it is cut short");
	if (transfer->received > transfer->exchange.bytes_before)
		return RC_AGAIN;
	return rc_error_set(err, RC_STORAGE_FAILED, "the server sends none of the requested bytes");
}

/* Handles HTTP 416: the range starts at or after the object's end.  If it starts at 0, the object is empty. */
static rc_status
interpret_unsatisfiable_range(rc_transfer *transfer, rc_error *err)
{
	if (transfer->offset + transfer->received > 0 || (transfer->operation == RC_FILE_READ && !transfer->may_be_short))
		return rc_error_set(err, RC_FILE_DAMAGED, "it is cut short");
	transfer->file->status = (rc_file_status) {.size = 0,.version = "empty"};
	return RC_OK;
}

static rc_status
status_of_s3_error_code(rc_bytes name, int code)
{
	static const struct
	{
		const char *name;
		rc_status	status;
	}			known[] = {
		{"InvalidAccessKeyId", RC_STORAGE_LOGIN}, {"SignatureDoesNotMatch", RC_STORAGE_LOGIN},
		{"ExpiredToken", RC_STORAGE_LOGIN}, {"InvalidToken", RC_STORAGE_LOGIN},
		{"RequestTimeTooSkewed", RC_STORAGE_LOGIN}, {"AuthorizationHeaderMalformed", RC_STORAGE_LOGIN},
		{"SlowDown", RC_STORAGE_BUSY}, {"RequestTimeout", RC_STORAGE_FAILED}, {"InternalError", RC_STORAGE_FAILED},
		{"TokenRefreshRequired", RC_STORAGE_LOGIN}, {"KMS.ThrottlingException", RC_STORAGE_BUSY},
		{"OperationAborted", RC_STORAGE_FAILED},
		{"IncompleteBody", RC_STORAGE_FAILED}, {"AccessDenied", RC_FILE_FORBIDDEN},
		{"InvalidObjectState", RC_FILE_UNREADABLE}, {"PermanentRedirect", RC_FILE_UNREADABLE}
	};

	for (size_t i = 0; i < sizeof(known) / sizeof(known[0]); i++)
		if (rc_bytes_equal(name, rc_bytes_cstr(known[i].name)))
			return known[i].status;
	if (code / 100 == 2)
		return RC_STORAGE_FAILED;
	return rc_status_from_http_code(code);
}

/*
 * Forces the keys to be reloaded after a refused login, and returns whether to retry.  A statement may outlast its
 * keys, and the file or the program may have new ones by now.
 */
static bool
retry_with_new_keys(rc_transfer *transfer, rc_bytes error)
{
	rc_storage *storage = transfer->file->storage;
	bool		outdated = rc_bytes_contain(error, "ExpiredToken") || rc_bytes_contain(error, "TokenRefreshRequired") ||
		rc_bytes_contain(error, "InvalidAccessKeyId");

	if (transfer->token_number == storage->program_answers)
		storage->keys.renew_at = 0;
	storage->keys.current = false;
	return outdated && transfer->refused_logins++ == 0;
}

/*
 * Restarts a multipart upload, once, if its completion gets NoSuchUpload.  S3 forgets a completed upload, so a
 * completion whose response was lost may not be repeatable.
 */
static bool
restart_after_no_such_upload(rc_transfer *transfer, rc_bytes error)
{
	if (transfer->phase != RC_WRITE_PUBLISHES || transfer->restarted || !rc_bytes_contain(error, "NoSuchUpload"))
		return false;
	transfer->restarted = true;
	transfer->phase = RC_WRITE_BEGINS;
	transfer->written = transfer->max_sent = transfer->parts.len = transfer->cursor.len = 0;
	return true;
}

/* Converts an S3 error response.  Only Code and Message are used: other elements echo the request's credentials. */
static rc_status
convert_s3_error_response(rc_transfer *transfer, rc_error *err)
{
	const rc_exchange *exchange = &transfer->exchange;
	rc_buf		words = {.host = exchange->body.host};
	rc_bytes	name = {NULL, 0};
	rc_bytes	error;
	rc_bytes	message;
	rc_status	status;
	bool		may_retry;

	if (rc_xml_find(rc_buf_bytes(&exchange->body), "Error", &error) && rc_xml_find(error, "Code", &name))
		rc_text_append_bytes(&words, name);
	if (exchange->bucket_region[0] != '\0' &&
		strcmp(exchange->bucket_region, aws_region_of(transfer->file->storage)) != 0)
		rc_text_append(&words, "%sthe bucket is in region \"%s\"", words.len > 0 ? ": " : "", exchange->bucket_region);
	else if (name.len > 0 && rc_xml_find(error, "Message", &message))
	{
		rc_text_append(&words, ": ");
		rc_xml_decode_text(message, &words);
	}
	status = status_of_s3_error_code(name, exchange->code);
	if (status == RC_STORAGE_LOGIN)
		may_retry = retry_with_new_keys(transfer, name);
	else
		may_retry = restart_after_no_such_upload(transfer, name);
	if (may_retry)
		status = RC_STORAGE_FAILED;
	return rc_exchange_error(transfer, status, &words, err);
}

static rc_status
advance_upload_after_response(rc_transfer *transfer, rc_error *err)
{
	const rc_exchange *exchange = &transfer->exchange;
	rc_bytes	body = rc_buf_bytes(&exchange->body);

	if (transfer->size <= UPLOAD_PART_BYTES || transfer->phase == RC_WRITE_CLEANS_UP)
		return RC_OK;
	/* The completion of an upload can fail after the server has sent the code 200. */
	if (transfer->phase == RC_WRITE_PUBLISHES)
	{
		if (rc_xml_find(body, "CompleteMultipartUploadResult", &body))
			return RC_OK;
		return convert_s3_error_response(transfer, err);
	}
	if (transfer->phase == RC_WRITE_BEGINS)
	{
		if (!rc_xml_find(body, "InitiateMultipartUploadResult", &body) || !rc_xml_find(body, "UploadId", &body) ||
			body.len == 0 || !rc_xml_decode_text(body, &transfer->cursor))
			return malformed_response_error(err);
	}
	else if (exchange->etag[0] == '\0' || strpbrk(exchange->etag, "<&") != NULL)
		return malformed_response_error(err);
	else
	{
		rc_text_append(&transfer->parts, "<Part><PartNumber>%" PRIu64 "</PartNumber><ETag>%s</ETag></Part>",
					   transfer->written / upload_part_size(transfer) + 1, exchange->etag);
		transfer->written += exchange->body_size;
	}
	transfer->phase = transfer->written < transfer->size ? RC_WRITE_SENDS : RC_WRITE_PUBLISHES;
	rc_transfer_record_progress(transfer);
	return RC_AGAIN;
}

static rc_status
interpret_response(rc_transfer *transfer, rc_error *err)
{
	rc_exchange *exchange = &transfer->exchange;
	rc_bytes	body = rc_buf_bytes(&exchange->body);
	rc_bytes	error;

	if (exchange->code == 416 && (transfer->operation == RC_FILE_STAT || transfer->operation == RC_FILE_READ))
		return interpret_unsatisfiable_range(transfer, err);
	if (exchange->code == 404 && strcmp(exchange->method, "DELETE") == 0)
		return RC_OK;
	if (exchange->code / 100 != 2 || (transfer->operation == RC_FILE_WRITE && rc_xml_find(body, "Error", &error)))
		return convert_s3_error_response(transfer, err);
	switch (transfer->operation)
	{
		case RC_FILE_READ:
			return finish_object_read(transfer, err);
		case RC_FILE_LIST:
			return rc_transfer_finish_list_page(transfer, rc_listing_add_s3_page(&transfer->listing, body,
																				 rc_buf_bytes(&transfer->parts),
																				 &exchange->text), err);
		case RC_FILE_WRITE:
			return advance_upload_after_response(transfer, err);
		default:
			return RC_OK;
	}
}

const rc_storage_protocol_ops rc_s3 = {build_next_s3_request, check_s3_response_headers, interpret_response, NULL};
