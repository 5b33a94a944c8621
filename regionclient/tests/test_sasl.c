/*
 * test_sasl.c
 *		Parsing of a server's responses during a SASL login, and of the lengths of protected units.
 */
#include "regionclient/wire/sasl.h"
#include "tap.h"

#include <string.h>

#include "golden.h"

static rc_status
parse_sasl_response(const char *bytes, size_t len, rc_sasl_answer *answer, rc_error *err)
{
	rc_bytes	exact = golden_exact(rc_bytes_of(bytes, len));
	rc_status	status = rc_sasl_parse(exact, answer, err);

	golden_free(exact);
	return status;
}

#define PARSE(bytes, answer, err)	parse_sasl_response(bytes, sizeof(bytes) - 1, answer, err)

static void
test_login_responses(void)
{
	static const char whole[] = "\0\0\0\0\0\0\0\3abc";
	static const char refusal[] = "\0\0\0\1\0\0\0\x21javax.security.sasl.SaslException\0\0\0\x13GSS initiate failed";
	rc_sasl_answer answer;
	rc_error	err;
	size_t		cut;

	ok(PARSE(whole, &answer, &err) == RC_OK && answer.size == 11 && answer.token.len == 3, "a token");
	for (cut = 0; cut < sizeof(whole) - 1; cut++)
		if (parse_sasl_response(whole, cut, &answer, &err) != RC_AGAIN)
			break;
	ok(cut == sizeof(whole) - 1, "a token that is cut anywhere is waited for (%zu)", cut);
	ok(PARSE(refusal, &answer, &err) == RC_LOGIN_REFUSED && strcmp(err.message, "GSS initiate failed") == 0 &&
	   strncmp(err.java_class, "javax.security.sasl", 19) == 0, "a refusal says why: %s", err.message);
	for (cut = 0; cut < sizeof(refusal) - 1; cut++)
		if (parse_sasl_response(refusal, cut, &answer, &err) != RC_AGAIN)
			break;
	ok(cut == sizeof(refusal) - 1, "a refusal that is cut anywhere is waited for (%zu)", cut);
	ok(PARSE("\0\0\0\0\377\377\377\250", &answer, &err) == RC_NO_KERBEROS, "a server without Kerberos: %s",
	   err.message);
	ok(PARSE("\0\0\0\0\177\377\377\377", &answer, &err) == RC_PROTOCOL, "a token of 2 GB is not waited for");
	ok(PARSE("\0\0\0\1\177\377\377\377", &answer, &err) == RC_PROTOCOL, "... nor a reason");
	ok(PARSE("\0\0\0\7\0\0\0\0", &answer, &err) == RC_PROTOCOL, "another status is refused");
}

static void
test_security_layer_offers(void)
{
	rc_sasl_layers offer;
	rc_error	err;

	ok(rc_sasl_parse_layers(rc_bytes_of("\7\1\0\0", 4), &offer, &err) == RC_OK && offer.layers == 7 &&
	   offer.max_size == 65536, "an offer of all protections");
	ok(rc_sasl_parse_layers(rc_bytes_of("\7\1\0", 3), &offer, &err) == RC_PROTOCOL &&
	   rc_sasl_parse_layers(rc_bytes_of("\7\1\0\0\0", 5), &offer, &err) == RC_PROTOCOL,
	   "an offer of another length is refused");
}

static void
test_wrapped_message_lengths(void)
{
	rc_error	err;
	size_t		len;

	ok(rc_sasl_read_wrapped_length(rc_bytes_of("\0\0\1", 3), 1000, &len, &err) == RC_AGAIN,
	   "a length that is cut is waited for");
	ok(rc_sasl_read_wrapped_length(rc_bytes_of("\0\0\1\0", 4), 1000, &len, &err) == RC_OK && len == 256, "a length");
	ok(rc_sasl_read_wrapped_length(rc_bytes_of("\0\0\4\0", 4), 1000, &len, &err) == RC_TOO_LARGE,
	   "a unit above the limit: %s", err.message);
	ok(rc_sasl_read_wrapped_length(rc_bytes_of("\377\0\0\0", 4), 1000, &len, &err) == RC_PROTOCOL,
	   "a negative length: %s", err.message);
}

int
main(void)
{
	test_login_responses();
	test_security_layer_offers();
	test_wrapped_message_lengths();
	return tap_done();
}
