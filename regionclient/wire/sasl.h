/*
 * sasl.h
 *		What a server says while a client logs in by SASL, before there are frames:
 *		bytes in, views out.  No I/O.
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
	size_t		size;			/* bytes that it takes */
	rc_bytes	token;
} rc_sasl_answer;

/*
 * RC_AGAIN: the answer is not complete.  RC_LOGIN_REFUSED, RC_NO_KERBEROS: the
 * server does not let the user in, or does not know Kerberos.
 */
extern rc_status rc_sasl_parse(rc_bytes in, rc_sasl_answer *answer, rc_error *err);

/* The layers of an offer or a choice, and the longest message: 4 bytes in all. */
#define RC_SASL_LAYER_AUTH	1	/* integrity and confidentiality are the next two bits */

typedef struct rc_sasl_layers
{
	uint8_t		layers;			/* a bit for each */
	uint32_t	max_size;
} rc_sasl_layers;

extern rc_status rc_sasl_parse_layers(rc_bytes in, rc_sasl_layers *layers, rc_error *err);

/*
 * The length of the unit at the head of `in`, without its 4 length bytes.
 * RC_AGAIN: they are not there yet.  RC_TOO_LARGE, RC_PROTOCOL: not to be taken.
 */
extern rc_status rc_sasl_unit(rc_bytes in, size_t max, size_t *len, rc_error *err);

#endif							/* RC_SASL_H */
