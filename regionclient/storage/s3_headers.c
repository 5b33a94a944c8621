/*
 * s3_headers.c
 *		Parses the user's list of additional S3 headers, and adds the applicable ones to each request.
 *
 * S3 refuses a property of an object in any request but the one that creates it.  Headers that carry a secret or change
 * the meaning of a request, such as a customer's key or the source of a copy, are not allowed.
 * Upstream: PutObject and CreateMultipartUpload in the API reference of Amazon S3.
 */
#include "storage_parts.h"

static const struct
{
	const char *name;
	bool		in_every_request;
}			allowed[] = {
	{"x-amz-acl", false},
	{"x-amz-expected-bucket-owner", true},
	{"x-amz-request-payer", true},
	{"x-amz-server-side-encryption", false},
	{"x-amz-server-side-encryption-aws-kms-key-id", false},
	{"x-amz-server-side-encryption-bucket-key-enabled", false},
	{"x-amz-server-side-encryption-context", false},
	{"x-amz-storage-class", false},
	{"x-amz-tagging", false}
};

#define NUM_ALLOWED_HEADERS	(sizeof(allowed) / sizeof(allowed[0]))
#define BLANKS				" \t\r\n"

bool
rc_s3_is_header_safe(rc_bytes text)
{
	for (size_t i = 0; i < text.len; i++)
		if (text.data[i] <= ' ' || text.data[i] >= 0x7F)
			return false;
	return true;
}

/* Consumes and returns the word up to any character of `ends`, skipping the blanks around it. */
static rc_bytes
consume_word(const char **at, const char *ends)
{
	const char *word = *at + strspn(*at, BLANKS);
	size_t		len = strcspn(word, ends);

	*at = word + len + strspn(word + len, BLANKS);
	return rc_bytes_of(word, len);
}

static const char *
parse_user_header_list(const char *at, rc_bytes values[NUM_ALLOWED_HEADERS])
{
	do
	{
		rc_bytes	name = consume_word(&at, ":," BLANKS);
		size_t		i = 0;

		if (*at++ != ':')
			return "A header has no colon.";
		while (i < NUM_ALLOWED_HEADERS && !rc_bytes_is_any_case(name, allowed[i].name))
			i++;
		if (i == NUM_ALLOWED_HEADERS)
			return "Only the x-amz- headers for server-side-encryption without a customer's key, acl, "
				"storage-class, tagging, request-payer and expected-bucket-owner are allowed.";
		if (values[i].len > 0)
			return "A header is given twice.";
		values[i] = consume_word(&at, "," BLANKS);
		if (values[i].len == 0 || !rc_s3_is_header_safe(values[i]) || (*at != ',' && *at != '\0'))
			return "A value must be printable ASCII without blanks.";
	} while (*at++ == ',');
	return NULL;
}

const char *
rc_storage_check_headers(const char *text)
{
	rc_bytes	values[NUM_ALLOWED_HEADERS] = {{NULL, 0}};

	return parse_user_header_list(text, values);
}

void
rc_s3_add_headers(rc_exchange *exchange, const char *text, bool creates)
{
	rc_bytes	values[NUM_ALLOWED_HEADERS] = {{NULL, 0}};

	parse_user_header_list(text, values);
	for (size_t i = 0; i < NUM_ALLOWED_HEADERS; i++)
	{
		if (values[i].len == 0 || !(creates || allowed[i].in_every_request))
			continue;
		rc_text_append(&exchange->headers, "%s: %.*s", allowed[i].name, RC_TEXT(values[i]));
		rc_buf_put_u8(&exchange->headers, '\0');
	}
}
