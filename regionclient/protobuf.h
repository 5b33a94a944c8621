/*
 * protobuf.h
 *		Decodes messages of Protocol Buffers by descriptors that are known only at run time.  Public.
 *
 * protobuf-c needs generated code for each message, and Google's library is C++ that throws and aborts.  Nothing here
 * does I/O, and the work of each call is bounded by the size of its input and by the limits below.
 *
 * Upstream: "Encoding" in the manual of Protocol Buffers, and descriptor.proto.
 */
#ifndef REGIONCLIENT_PROTOBUF_H
#define REGIONCLIENT_PROTOBUF_H

#include "host.h"

/* Maximum nesting depth of messages, as in Google's libraries. */
#define RC_PROTOBUF_MAX_DEPTH	100

/* Maximum number of tokens of a message.  Defaults take no bytes, so the message's size does not bound it. */
#define RC_PROTOBUF_MAX_TOKENS	(1 << 22)

/* ---- protobuf_schema.c ---- */

typedef struct rc_protobuf_schema rc_protobuf_schema;

/*
 * Finds the message of a full name, such as "shop.Order", and the types that it uses in a serialized FileDescriptorSet.
 * Without a name, it only checks the set.  The host and the descriptors must outlive the schema.  Fails with RC_INVALID
 * or RC_NO_MEMORY.
 */
extern rc_status rc_protobuf_schema_parse(const rc_host *host, rc_bytes descriptors, rc_bytes message_name,
										  rc_protobuf_schema **schema, rc_error *err);
extern void rc_protobuf_schema_free(rc_protobuf_schema *schema);

/*
 * Removes the message indexes of Confluent's framing from the front of *bytes.  Fails with RC_FILE_DAMAGED unless they
 * give the position of the schema's message in its .proto file.
 */
extern rc_status rc_protobuf_skip_indexes(const rc_protobuf_schema *schema, rc_bytes *bytes, rc_error *err);

/* ---- protobuf_decode.c ---- */

typedef enum rc_protobuf_token_kind
{
	RC_PROTOBUF_BEGIN_OBJECT,	/* a message or a map; keys and values alternate until its end */
	RC_PROTOBUF_END_OBJECT,
	RC_PROTOBUF_BEGIN_ARRAY,	/* a repeated field */
	RC_PROTOBUF_END_ARRAY,
	RC_PROTOBUF_STRING,			/* a string or a name; not necessarily valid UTF-8 */
	RC_PROTOBUF_BYTES,
	RC_PROTOBUF_BOOLEAN,
	RC_PROTOBUF_INTEGER,
	RC_PROTOBUF_UNSIGNED,		/* `integer` holds the bits of a uint64_t */
	RC_PROTOBUF_FLOAT,
	RC_PROTOBUF_DOUBLE,
	RC_PROTOBUF_TIMESTAMP		/* `integer` seconds and `nanos` since 1970; their ranges are not checked */
} rc_protobuf_token_kind;

typedef struct rc_protobuf_token
{
	uint8_t		kind;			/* an rc_protobuf_token_kind */
	bool		is_key;			/* Whether this is a field's name, or a map's key: a string, boolean or integer. */
	int32_t		nanos;
	union
	{
		int64_t		integer;
		double		real;
		rc_bytes	bytes;		/* points into the message or the descriptors */
	};
} rc_protobuf_token;

/* A decoded message, and the signs that its bytes are of another type. */
typedef struct rc_protobuf_decoded
{
	rc_protobuf_token *tokens;
	size_t		count;
	rc_bytes	mistyped;		/* Name of a field, at any depth, that was skipped for its wire type; or empty. */
	bool		is_all_unknown;	/* The message has fields, but the schema knows none of their numbers. */
	bool		seems_prefixed;	/* The tag of the first field is unknown, and equals the number of bytes after it. */
} rc_protobuf_decoded;

/*
 * Decodes a message into an array of tokens, which the caller frees by the host.  Fields come in the order of their
 * numbers.  Absent fields have their default unless they have presence, and unknown ones are skipped.  A map may have
 * a key twice, and then the last counts.  Fails with RC_FILE_DAMAGED, RC_TOO_LARGE or RC_NO_MEMORY.
 */
extern rc_status rc_protobuf_decode(const rc_host *host, const rc_protobuf_schema *schema, rc_bytes message,
									rc_protobuf_decoded *decoded, rc_error *err);

#endif							/* REGIONCLIENT_PROTOBUF_H */
