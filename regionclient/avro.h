/*
 * avro.h
 *		Decodes Apache Avro's schemas, object container files and binary encoding.  Public.
 *
 * Nothing here does I/O: the caller passes the bytes of a file in pieces of any size, gets its blocks, and decodes
 * their records with a cursor.  The work of each call is bounded by the size of its input and by the limits below.
 * Messages are in ASCII.
 *
 * Upstream: the Apache Avro specification, version 1.12.
 */
#ifndef REGIONCLIENT_AVRO_H
#define REGIONCLIENT_AVRO_H

#include "host.h"

/* Values, and the JSON of a schema, are nested at most so deeply.  This keeps recursion within some 200 kB of stack. */
#define RC_AVRO_MOST_DEPTH		1000

/*
 * A null, a fixed of size 0 and a record take no bytes of their own, so the size of a block does not bound their
 * number.  One record may hold so many of them, which take a fraction of a second.  A branch of a union does not count.
 */
#define RC_AVRO_MOST_EMPTY		(1 << 20)

/* The text of a schema has at most so many bytes, since parsing takes up to 30 times as much memory. */
#define RC_AVRO_MOST_SCHEMA		(8 << 20)

/* ---- avro_schema.c ---- */

typedef enum rc_avro_kind
{
	RC_AVRO_NULL,
	RC_AVRO_BOOLEAN,
	RC_AVRO_INT,
	RC_AVRO_LONG,
	RC_AVRO_FLOAT,
	RC_AVRO_DOUBLE,
	RC_AVRO_BYTES,
	RC_AVRO_STRING,
	RC_AVRO_FIXED,
	RC_AVRO_ENUM,
	RC_AVRO_RECORD,				/* This and all that follow have parts. */
	RC_AVRO_ARRAY,
	RC_AVRO_MAP,
	RC_AVRO_UNION
} rc_avro_kind;

typedef enum rc_avro_logical
{
	RC_AVRO_PLAIN,				/* The type has no logical type, or one that is unknown or invalid. */
	RC_AVRO_DECIMAL,
	RC_AVRO_BIG_DECIMAL,
	RC_AVRO_UUID,
	RC_AVRO_DATE,
	RC_AVRO_TIME,
	RC_AVRO_TIMESTAMP,
	RC_AVRO_LOCAL_TIMESTAMP,
	RC_AVRO_DURATION
} rc_avro_logical;

/* The calendar of dates and timestamps.  The hybrid one of java.util is Julian before 1582-10-15. */
typedef enum rc_avro_calendar
{
	RC_AVRO_GREGORIAN,
	RC_AVRO_HYBRID_UTC,
	RC_AVRO_HYBRID_LOCAL		/* The writer's time zone is another one, or unknown. */
} rc_avro_calendar;

/* The types of a recursive schema form cycles. */
typedef struct rc_avro_type
{
	rc_avro_kind kind;
	rc_avro_logical logical;
	int32_t		per_second;		/* A time or a timestamp has so many units in a second. */
	int32_t		precision;
	int32_t		scale;
	int32_t		size;			/* A fixed has so many bytes. */
	int32_t		count;			/* This counts the fields, symbols or branches.  An array or a map has one part. */
	rc_bytes   *names;			/* These name the fields or symbols.  They need not be valid UTF-8. */
	const struct rc_avro_type **parts;
	const rc_avro_calendar *calendar;	/* Calendar that the file's header declares; NULL without a logical type. */
} rc_avro_type;

typedef struct rc_avro_schema rc_avro_schema;

/* The host must outlive the schema; the text need not.  Statuses: RC_INVALID, RC_TOO_LARGE, RC_NO_MEMORY. */
extern rc_status rc_avro_schema_parse(const rc_host *host, rc_bytes text, rc_avro_schema **schema, rc_error *err);
extern const rc_avro_type *rc_avro_schema_root(const rc_avro_schema *schema);
extern void rc_avro_schema_free(rc_avro_schema *schema);

/* Returns the names of the fields, at any depth, that have aliases or a default other than null. */
extern const rc_bytes *rc_avro_schema_evolved(const rc_avro_schema *schema, size_t *count);

/* ---- avro_decode.c ---- */

/* After its first fault a cursor is at its end, and gives nulls. */
typedef struct rc_avro_cursor
{
	const uint8_t *at;
	const uint8_t *end;
	int32_t		empty_left;		/* This is what remains of RC_AVRO_MOST_EMPTY. */
	rc_status	status;			/* This is RC_OK, RC_FILE_DAMAGED, or RC_TOO_LARGE for one of the limits above. */
	const char *fault;
} rc_avro_cursor;

typedef struct rc_avro_value
{
	const rc_avro_type *type;	/* This is never a union, but its branch. */
	int32_t		branch;			/* This is the place of that branch, or 0. */
	int64_t		integer;		/* This is a boolean, an int or a long. */
	double		real;			/* This is a float or a double. */
	rc_bytes	bytes;			/* This is a string, bytes, a fixed, an enum's symbol, or the encoding of all parts. */
} rc_avro_value;

static inline rc_avro_cursor
rc_avro_cursor_of(rc_bytes data)
{
	return (rc_avro_cursor) {data.data, data.data + data.len, RC_AVRO_MOST_EMPTY, RC_OK, NULL};
}

/* Decodes a value.  The parts of a record, an array or a map are checked and passed over. */
extern void rc_avro_read(rc_avro_cursor *cursor, const rc_avro_type *type, rc_avro_value *value);

/* Does the same, but stops before the parts, which the caller must then decode.  It leaves the depth to the caller. */
extern void rc_avro_enter(rc_avro_cursor *cursor, const rc_avro_type *type, rc_avro_value *value);

/* Goes to the next item of an array, or with `key` of a map, or returns false behind the last.  *left begins as 0. */
extern bool rc_avro_next_item(rc_avro_cursor *cursor, int64_t *left, rc_bytes *key);

/* Gives a decimal or a big-decimal as rc_binary_decimal_to_text does, with the same statuses. */
extern rc_status rc_avro_decimal_to_text(const rc_host *host, const rc_avro_value *value, char **text);

/* ---- avro_container.c ---- */

typedef struct rc_avro_file rc_avro_file;

typedef struct rc_avro_block
{
	int64_t		count;			/* The data must be exactly so many records.  It may be 0. */
	rc_bytes	data;			/* It is valid until the next call, and no longer than the input. */
} rc_avro_block;

/* The header, and each block before and after decompression, may have `limit` bytes.  It returns NULL without memory. */
extern rc_avro_file *rc_avro_file_open(const rc_host *host, size_t limit);
extern void rc_avro_file_close(rc_avro_file *file);

/*
 * These take bytes from the front of *input: first the header, and then one block after the other.  They return
 * RC_AGAIN when they have taken all and need more.  A slow codec pauses with RC_INTERRUPTED: keep the input, and call
 * again.  Any other failure is final:
 *
 *	RC_PROTOCOL			The file does not begin as Avro does.
 *	RC_UNSUPPORTED		The codec is none of null, deflate, snappy, zstandard, bzip2 and xz.
 *	RC_FILE_TOO_LARGE	The header or the block is above the limit.
 *	RC_FILE_DAMAGED, and the statuses of rc_avro_schema_parse.
 */
extern rc_status rc_avro_file_header(rc_avro_file *file, rc_bytes *input, const rc_avro_type **root, rc_error *err);
extern rc_status rc_avro_file_block(rc_avro_file *file, rc_bytes *input, rc_avro_block *block, rc_error *err);

/* Returns whether the bytes that were taken end with the header or with a block. */
extern bool rc_avro_file_may_end(const rc_avro_file *file);

#endif							/* REGIONCLIENT_AVRO_H */
