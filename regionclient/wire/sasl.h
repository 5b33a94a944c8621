/*
 * sasl.h
 *		Parses a server's messages during SASL authentication, which precedes the RPC frames.  No I/O and no copying.
 *
 * An answer is [4-byte status][4-byte length][token], or, when the server refuses,
 * [status 1][length][Java class][length][reason].
 */
#ifndef RC_SASL_H
#define RC_SASL_H

#include "regionclient/base/bytes.h"

/* HConstants.RPC_HEADER, RPC_CURRENT_VERSION, and AuthMethod.KERBEROS of the preamble. */
#define RC_SASL_PREAMBLE	"HBas\0\x51"
#define RC_SASL_PREAMBLE_LEN	6

/* Bytes of the longest token and reason that are accepted; tokens have a few hundred. */
#define RC_SASL_MAX_TOKEN	((size_t) 64 * 1024)

typedef struct rc_sasl_answer
{
	size_t		size;			/* bytes of input that the message occupies */
	rc_bytes	token;
} rc_sasl_answer;

/*
 * Parses one SASL message.  Returns RC_AGAIN if it is incomplete, RC_LOGIN_REFUSED if the server rejects the user, or
 * RC_NO_KERBEROS if the server does not use Kerberos.
 */
extern rc_status rc_sasl_parse(rc_bytes in, rc_sasl_answer *answer, rc_error *err);

/* A security layer offer or choice has 4 bytes: a bit mask of layers, and the maximum message size. */
#define RC_SASL_LAYER_AUTH	1	/* integrity and confidentiality are the next two bits */

typedef struct rc_sasl_layers
{
	uint8_t		layers;			/* bit mask of security layers */
	uint32_t	max_size;
} rc_sasl_layers;

extern rc_status rc_sasl_parse_layers(rc_bytes in, rc_sasl_layers *layers, rc_error *err);

/*
 * Reads the length of the wrapped SASL message at the start of `in`, excluding its 4 length bytes.  Returns RC_AGAIN
 * if those have not arrived, and RC_TOO_LARGE or RC_PROTOCOL if the length is unacceptable.
 */
extern rc_status rc_sasl_read_wrapped_length(rc_bytes in, size_t max, size_t *len, rc_error *err);

#endif							/* RC_SASL_H */
