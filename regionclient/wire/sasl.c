/*
 * sasl.c
 *		Parses a server's messages during SASL authentication.
 *
 * Upstream: org.apache.hadoop.hbase.security.HBaseSaslRpcClient, SaslStatus,
 * SaslUtil; RFC 4752 for the layers.
 */
#include "sasl.h"

#include <string.h>

/* Values of HBase's SaslStatus, with which each response of the server begins. */
#define SASL_STATUS_SUCCESS	0
#define SASL_STATUS_ERROR	1

/* SaslUtil.SWITCH_TO_SIMPLE_AUTH, in place of a length */
#define SASL_SWITCH_TO_SIMPLE_AUTH	((uint32_t) -88)

const char *
rc_protection_name(rc_protection protection)
{
	static const char *const names[] = {"authentication", "integrity", "privacy"};

	return names[protection];
}

/* Reads a 4-byte length and that many bytes.  Returns RC_AGAIN if they have not all arrived. */
static rc_status
read_length_prefixed(rc_reader *r, rc_bytes *part, rc_error *err)
{
	uint32_t	len;

	if (rc_reader_left(r) < 4)
		return RC_AGAIN;
	len = rc_reader_u32(r);
	if (len == SASL_SWITCH_TO_SIMPLE_AUTH)
		return rc_error_set(err, RC_NO_KERBEROS, "the server does not ask for Kerberos");
	if (len > RC_SASL_MAX_TOKEN)
		return rc_error_set(err, RC_PROTOCOL, "invalid length in an answer to the login");
	if (rc_reader_left(r) < len)
		return RC_AGAIN;
	*part = rc_reader_bytes(r, len);
	return RC_OK;
}

static rc_status
read_login_refusal(rc_reader *r, rc_error *err)
{
	rc_bytes	java_class = {0};
	rc_bytes	reason = {0};
	rc_status	status = read_length_prefixed(r, &java_class, err);

	if (status == RC_OK)
		status = read_length_prefixed(r, &reason, err);
	if (status != RC_OK)
		return status;
	rc_error_set(err, RC_LOGIN_REFUSED, "refused");
	rc_text_copy(err->message, sizeof(err->message), reason);
	rc_text_copy(err->java_class, sizeof(err->java_class), java_class);
	return RC_LOGIN_REFUSED;
}

rc_status
rc_sasl_parse(rc_bytes in, rc_sasl_answer *answer, rc_error *err)
{
	rc_reader	r;
	uint32_t	sasl_status;
	rc_status	status;

	rc_reader_init(&r, in);
	if (in.len < 4)
		return RC_AGAIN;
	sasl_status = rc_reader_u32(&r);
	if (sasl_status == SASL_STATUS_ERROR)
		return read_login_refusal(&r, err);
	if (sasl_status != SASL_STATUS_SUCCESS)
		return rc_error_set(err, RC_PROTOCOL, "the answer to the login is none of SASL's");
	status = read_length_prefixed(&r, &answer->token, err);
	answer->size = (size_t) (r.at - in.data);
	return status;
}

rc_status
rc_sasl_parse_layers(rc_bytes in, rc_sasl_layers *layers, rc_error *err)
{
	if (in.len != 4)
		return rc_error_set(err, RC_PROTOCOL, "malformed offer of protections");
	layers->layers = in.data[0];
	layers->max_size = rc_load_u32(in.data) & 0xFFFFFF;
	return RC_OK;
}

rc_status
rc_sasl_read_wrapped_length(rc_bytes in, size_t max, size_t *len, rc_error *err)
{
	if (in.len < 4)
		return RC_AGAIN;
	*len = rc_load_u32(in.data);
	if (*len > INT32_MAX)
		return rc_error_set(err, RC_PROTOCOL, "invalid length of a protected unit");
	if (*len > max)
		return rc_error_set(err, RC_TOO_LARGE, "protected unit of %zu bytes exceeds max_response_size", *len);
	return RC_OK;
}
