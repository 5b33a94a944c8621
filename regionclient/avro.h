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

/* Maximum nesting depth of values and of a schema's JSON.  This keeps recursion within about 200 kB of stack. */
#define RC_AVRO_MAX_DEPTH	1000

/*
 * Maximum number of zero-size values in one record; decoding that many takes a fraction of a second.  A null, a fixed
 * of size 0 and a record take no bytes of their own, so the block size does not bound their number.  A branch of a
 * union does not count.
 */
#define RC_AVRO_MAX_ZERO_SIZE_VALUES		(1 << 20)

/* Maximum bytes of a schema's text.  Parsing takes up to 30 times as much memory. */
#define RC_AVRO_MAX_SCHEMA_BYTES	(8 << 20)

/* Maximum number of schemas in one text.  They are searched one by one for each cell. */
#define RC_AVRO_MAX_VERSIONS	1000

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
	RC_AVRO_RECORD,				/* This and all later kinds have child types in `parts`. */
	RC_AVRO_ARRAY,
	RC_AVRO_MAP,
	RC_AVRO_UNION
} rc_avro_kind;

/* The names of all kinds except the union, as schemas spell them. */
extern const char *const rc_avro_kind_names[RC_AVRO_UNION];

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
	RC_AVRO_HYBRID_LOCAL		/* hybrid calendar, and the writer's time zone is not UTC, or unknown */
} rc_avro_calendar;

/* A node of a parsed schema.  The types of a recursive schema form cycles. */
typedef struct rc_avro_type
{
	rc_avro_kind kind;
	rc_avro_logical logical;
	int32_t		per_second;		/* units per second of a time or timestamp */
	int32_t		precision;
	int32_t		scale;
	int32_t		size;			/* length of a fixed, in bytes */
	int32_t		count;			/* number of fields, symbols or branches; 1 for an array or map */
	rc_bytes   *names;			/* names of the fields or symbols; not necessarily valid UTF-8 */
	const struct rc_avro_type **parts;
	const rc_avro_calendar *calendar;	/* Calendar that the file's header declares; NULL without a logical type. */

	/* Of a fixed, an enum or a record: its namespace and name, and the number of such types defined before it. */
	rc_bytes	space;
	rc_bytes	name;
	int32_t		ordinal;

	uint64_t	fields_hash;	/* Hash of the names of a record's fields, regardless of their order. */
	bool		is_ambiguous;	/* Whether this is a union with two branches whose values can look alike in JSON. */
	bool		has_ambiguous;	/* Whether it is or contains one, other than by recursion into an enclosing record. */
} rc_avro_type;

typedef struct rc_avro_schema rc_avro_schema;

/*
 * Parses a schema from its JSON text. The host must outlive the schema; the text need not. Fails with RC_INVALID,
 * RC_TOO_LARGE or RC_NO_MEMORY.
 */
extern rc_status rc_avro_schema_parse(const rc_host *host, rc_bytes text, rc_avro_schema **schema, rc_error *err);
extern const rc_avro_type *rc_avro_schema_root(const rc_avro_schema *schema);
extern void rc_avro_schema_free(rc_avro_schema *schema);

/* The ID of a schema that was given alone, without a number. */
#define RC_AVRO_ANY_ID	(-1)

/* One of the schemas with which the cells of a column were written. */
typedef struct rc_avro_version
{
	int64_t		id;
	const rc_avro_type *root;
	uint64_t	fingerprint;	/* Set by rc_avro_cell_format_prepare, for RC_AVRO_SINGLE_OBJECT. */
} rc_avro_version;

/*
 * Like rc_avro_schema_parse, but also accepts an object of numbered schemas, as in {"41": "int", "42": "long"}.  Each
 * has its own names of types.  rc_avro_schema_versions returns at least one; they belong to the schema.
 */
extern rc_status rc_avro_versions_parse(const rc_host *host, rc_bytes text, rc_avro_schema **schema, rc_error *err);
extern rc_avro_version *rc_avro_schema_versions(rc_avro_schema *schema, size_t *count);

/* Returns the names of the fields, at any depth, that have aliases or a default other than null. */
extern const rc_bytes *rc_avro_fields_with_alias_or_default(const rc_avro_schema *schema, size_t *count);

/* ---- avro_decode.c ---- */

/* Read position in encoded data.  After its first error a cursor is at its end, and returns nulls. */
typedef struct rc_avro_cursor
{
	const uint8_t *at;
	const uint8_t *end;
	int32_t		empty_left;		/* zero-size values still allowed, out of RC_AVRO_MAX_ZERO_SIZE_VALUES */
	rc_status	status;			/* RC_OK, RC_FILE_DAMAGED, or RC_TOO_LARGE if a limit was exceeded */
	const char *fault;
} rc_avro_cursor;

typedef struct rc_avro_value
{
	const rc_avro_type *type;	/* the value's type; for a union, the type of the selected branch */
	const rc_avro_type *declared;	/* the type as the schema has it, which may be a union */
	int32_t		branch;			/* index of the selected union branch, or 0 */
	int64_t		integer;		/* value of a boolean, int or long */
	double		real;			/* value of a float or double */
	rc_bytes	bytes;			/* a string, bytes, fixed or enum symbol; for a complex type, its encoding */
} rc_avro_value;

static inline rc_avro_cursor
rc_avro_cursor_of(rc_bytes data)
{
	return (rc_avro_cursor) {data.data, data.data + data.len, RC_AVRO_MAX_ZERO_SIZE_VALUES, RC_OK, NULL};
}

/* Decodes a value.  The contents of a record, array or map are validated and skipped. */
extern void rc_avro_read(rc_avro_cursor *cursor, const rc_avro_type *type, rc_avro_value *value);

/* Like rc_avro_read, but stops before a complex value's contents.  The caller decodes them and limits the depth. */
extern void rc_avro_begin_value(rc_avro_cursor *cursor, const rc_avro_type *type, rc_avro_value *value);

/*
 * Advances to the next item of an array, or of a map if `key` is set.  Returns false at the end.  Start with *left =
 * 0.
 */
extern bool rc_avro_next_item(rc_avro_cursor *cursor, int64_t *left, rc_bytes *key);

/* Converts a decimal or big-decimal to text, with the result and statuses of rc_binary_decimal_to_text. */
extern rc_status rc_avro_decimal_to_text(const rc_host *host, const rc_avro_value *value, char **text);

/* ---- avro_container.c ---- */

typedef struct rc_avro_file rc_avro_file;

typedef struct rc_avro_block
{
	int64_t		count;			/* exact number of records in `data`; may be 0 */
	/* encoded records; valid until the reader's next call, and only as long as the input bytes */
	rc_bytes	data;
} rc_avro_block;

/*
 * Creates a container file reader, or returns NULL if out of memory.  `limit` is the maximum size of the header, and
 * of each block before and after decompression.
 */
extern rc_avro_file *rc_avro_file_open(const rc_host *host, size_t limit);
extern void rc_avro_file_close(rc_avro_file *file);

/*
 * Consume bytes from the front of *input: first the header, then one block per call.  Both return RC_AGAIN when they
 * have consumed all input and need more.  A slow codec pauses with RC_INTERRUPTED: keep the input, and call again.
 * Any other failure is final:
 *
 *	RC_PROTOCOL			The file does not begin as Avro does.
 *	RC_UNSUPPORTED		The codec is none of null, deflate, snappy, zstandard, bzip2 and xz.
 *	RC_FILE_TOO_LARGE	The header or the block is above the limit.
 *	RC_FILE_DAMAGED, and the statuses of rc_avro_schema_parse.
 */
extern rc_status rc_avro_file_read_header(rc_avro_file *file, rc_bytes *input, const rc_avro_type **root,
										  rc_error *err);
extern rc_status rc_avro_file_read_block(rc_avro_file *file, rc_bytes *input, rc_avro_block *block, rc_error *err);

/* Returns whether the input consumed so far ends exactly after the header or a block. */
extern bool rc_avro_file_is_at_block_end(const rc_avro_file *file);

/* ---- avro_cell.c ---- */

/* What surrounds the value in a cell. */
typedef enum rc_avro_framing
{
	RC_AVRO_UNFRAMED,
	RC_AVRO_CONFLUENT,			/* a zero byte and the schema's ID in a registry */
	RC_AVRO_SINGLE_OBJECT,		/* a marker and the schema's fingerprint */
	RC_AVRO_CONTAINER			/* a container file with one value */
} rc_avro_framing;

typedef struct rc_avro_cell_format
{
	rc_avro_framing framing;
	const uint32_t *ids;		/* The IDs that RC_AVRO_CONFLUENT accepts; without any, it accepts all. */
	size_t		nids;
	rc_avro_version *versions;	/* None for a container. */
	size_t		nversions;
} rc_avro_cell_format;

/* Computes the fingerprints.  Fails with RC_INVALID if a cell in this framing would not identify its schema. */
extern rc_status rc_avro_cell_format_prepare(rc_avro_cell_format *format, rc_error *err);

/* Removes Confluent's header, which Protobuf has too, from *cell, and checks its ID.  Fails with RC_FILE_DAMAGED. */
extern rc_status rc_confluent_skip_header(const rc_avro_cell_format *format, rc_bytes *cell, uint32_t *id,
										  rc_error *err);

/*
 * Validates a cell, and returns its value as rc_avro_read does.  For RC_AVRO_CONTAINER, `container` is a newly opened
 * reader, which must outlive the value.  Fails with RC_FILE_DAMAGED, RC_TOO_LARGE, or a status of that reader.
 */
extern rc_status rc_avro_read_cell(const rc_avro_cell_format *format, rc_avro_file *container, rc_bytes cell,
								   rc_avro_value *value, rc_error *err);

#endif							/* REGIONCLIENT_AVRO_H */
