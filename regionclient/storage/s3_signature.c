/*
 * s3_signature.c
 *		Signs a request to S3 with AWS Signature Version 4.
 *
 * The request's target is canonical already.  The content of a file is not signed, since it would have to be
 * read twice.  libcurl can sign, too, but its releases differ in how they treat a query.
 */
#include "storage_parts.h"

#include <sha2.h>
#include <stdio.h>
#include <time.h>

#define SIGNATURE_ALGORITHM	"AWS4-HMAC-SHA256"

static void
sha256(rc_bytes first, rc_bytes second, uint8_t *digest)
{
	SHA2_CTX	sha;

	SHA256Init(&sha);
	SHA256Update(&sha, first.data, first.len);
	SHA256Update(&sha, second.data, second.len);
	SHA256Final(digest, &sha);
}

/* Computes HMAC-SHA256.  `digest` may overlap the key. */
static void
hmac_sha256(rc_bytes key, rc_bytes message, uint8_t *digest)
{
	uint8_t		pad[SHA256_BLOCK_LENGTH] = {0};

	if (key.len > sizeof(pad))
		sha256(key, rc_bytes_cstr(""), pad);
	else if (key.len > 0)
		memcpy(pad, key.data, key.len);
	for (size_t i = 0; i < sizeof(pad); i++)
		pad[i] ^= 0x36;
	sha256(rc_bytes_of(pad, sizeof(pad)), message, digest);
	for (size_t i = 0; i < sizeof(pad); i++)
		pad[i] ^= 0x36 ^ 0x5C;
	sha256(rc_bytes_of(pad, sizeof(pad)), rc_bytes_of(digest, SHA256_DIGEST_LENGTH), digest);
	explicit_bzero(pad, sizeof(pad));
}

static const char *
digest_to_hex(const uint8_t *digest, char *text)
{
	for (size_t i = 0; i < SHA256_DIGEST_LENGTH; i++)
		snprintf(text + 2 * i, 3, "%02x", digest[i]);
	return text;
}

/* Intermediate values of a signature. */
typedef struct signature_parts
{
	char		time[20];		/* in the form 20261231T235959Z */
	char		scope[128];
	rc_buf		names;			/* names of the signed headers */
	const char *content;		/* hash of the body, or "UNSIGNED-PAYLOAD" */
} signature_parts;

/* Orders headers of the form "name: value" by their names. */
static bool
header_name_precedes(const char *a, const char *b)
{
	return rc_bytes_compare(rc_bytes_of(a, strcspn(a, ":")), rc_bytes_of(b, strcspn(b, ":"))) < 0;
}

/* Returns the x-amz- header that follows `previous` in the order of names, or NULL. */
static const char *
next_amz_header_by_name(const rc_buf *headers, const char *previous)
{
	const char *next = NULL;
	const char *line;

	for (size_t at = 0; !headers->failed && at < headers->len; at += strlen(line) + 1)
	{
		line = (const char *) headers->data + at;
		if (strncmp(line, "x-amz-", strlen("x-amz-")) == 0 && header_name_precedes(previous, line) &&
			(next == NULL || header_name_precedes(line, next)))
			next = line;
	}
	return next;
}

static void
append_canonical_request(rc_buf *out, const rc_exchange *exchange, signature_parts *s)
{
	const char *target = (const char *) exchange->target.data;
	size_t		path_len = strcspn(target, "?");

	rc_text_append(out, "%s\n%.*s\n%s\nhost:", exchange->method, (int) path_len, target,
				   target + path_len + (target[path_len] != '\0'));
	rc_url_append_authority(out, &exchange->origin);
	rc_text_append(&s->names, "host");
	for (const char *line = ""; (line = next_amz_header_by_name(&exchange->headers, line)) != NULL;)
	{
		int			len = (int) strcspn(line, ":");

		rc_text_append(out, "\n%.*s:%s", len, line, line + len + strlen(": "));
		rc_text_append(&s->names, ";%.*s", len, line);
	}
	rc_text_append(out, "\n\n%.*s\n%s", RC_TEXT(s->names), s->content);
}

/* Derives the signing key from the secret, by an HMAC with each part of the scope in turn.  `text` is scratch space. */
static void
derive_signing_key(const rc_s3_keys *keys, const char *scope, rc_buf *text, uint8_t *digest)
{
	rc_bytes	key;

	text->len = 0;
	rc_text_append(text, "AWS4%.*s", RC_TEXT(keys->secret));
	key = rc_buf_bytes(text);
	for (size_t len; (len = strcspn(scope, "/")) > 0; scope += len + (scope[len] != '\0'))
	{
		hmac_sha256(key, rc_bytes_of(scope, len), digest);
		key = rc_bytes_of(digest, SHA256_DIGEST_LENGTH);
	}
	if (text->len > 0)
		explicit_bzero(text->data, text->len);
	text->len = 0;
}

void
rc_s3_sign(rc_exchange *exchange, const rc_s3_keys *keys, const char *region, int64_t time)
{
	signature_parts		s = {.names.host = exchange->headers.host};
	rc_buf		text = {.host = exchange->headers.host};
	char		content[SHA256_DIGEST_STRING_LENGTH];
	char		hex[SHA256_DIGEST_STRING_LENGTH];
	uint8_t		digest[SHA256_DIGEST_LENGTH] = {0};
	time_t		seconds = (time_t) time;
	struct tm	parts;

	strftime(s.time, sizeof(s.time), "%Y%m%dT%H%M%SZ", gmtime_r(&seconds, &parts));
	snprintf(s.scope, sizeof(s.scope), "%.8s/%s/s3/aws4_request", s.time, region);
	if (exchange->body_size > exchange->text.len)
		s.content = "UNSIGNED-PAYLOAD";
	else
		s.content = SHA256Data(exchange->text.data, exchange->text.len, content);
	rc_exchange_add_header(exchange, "x-amz-content-sha256", s.content);
	rc_exchange_add_header(exchange, "x-amz-date", s.time);
	if (keys->session.len > 0)
		rc_exchange_add_header(exchange, "x-amz-security-token", (const char *) keys->session.data);
	append_canonical_request(&text, exchange, &s);
	SHA256Data(text.data, text.len, hex);
	derive_signing_key(keys, s.scope, &text, digest);
	rc_text_append(&text, SIGNATURE_ALGORITHM "\n%s\n%s\n%s", s.time, s.scope, hex);
	hmac_sha256(rc_bytes_of(digest, sizeof(digest)), rc_buf_bytes(&text), digest);
	rc_text_append(&exchange->headers,
				   "Authorization: " SIGNATURE_ALGORITHM " Credential=%.*s/%s, SignedHeaders=%.*s, Signature=%s",
				   RC_TEXT(keys->id), s.scope, RC_TEXT(s.names), digest_to_hex(digest, hex));
	rc_buf_put_u8(&exchange->headers, '\0');
	exchange->headers.failed |= text.failed || s.names.failed;
	rc_buf_free(&s.names);
	rc_buf_free(&text);
}
