/*
 * encode_phoenix.h
 *		Values as Apache Phoenix writes them.  Public.
 *
 * Included by encode.h.  All bytes here are in ascending form, whose memcmp order is the order of the values.
 * Phoenix's DESC form complements every byte (rc_ordered_flip), unless noted otherwise.
 *
 * In every type NULL is stored as zero bytes, so an empty VARCHAR is NULL.  Text and binary strings are stored
 * unchanged; CHAR(n) is padded with blanks and BINARY(n) with zeros.
 */
#ifndef REGIONCLIENT_ENCODE_PHOENIX_H
#define REGIONCLIENT_ENCODE_PHOENIX_H

#include "host.h"

typedef enum rc_phoenix_type
{
	RC_PHOENIX_TINYINT,
	RC_PHOENIX_SMALLINT,
	RC_PHOENIX_INTEGER,
	RC_PHOENIX_BIGINT,
	RC_PHOENIX_UNSIGNED_TINYINT,	/* unsigned types have the width of the signed ones */
	RC_PHOENIX_UNSIGNED_SMALLINT,
	RC_PHOENIX_UNSIGNED_INT,
	RC_PHOENIX_UNSIGNED_LONG,
	RC_PHOENIX_FLOAT,
	RC_PHOENIX_DOUBLE,
	RC_PHOENIX_UNSIGNED_FLOAT,
	RC_PHOENIX_UNSIGNED_DOUBLE,
	RC_PHOENIX_DECIMAL,
	RC_PHOENIX_BOOLEAN,
	RC_PHOENIX_DATE,			/* milliseconds since 1970, like TIME */
	RC_PHOENIX_TIME,
	RC_PHOENIX_TIMESTAMP,
	RC_PHOENIX_UNSIGNED_DATE,
	RC_PHOENIX_UNSIGNED_TIME,
	RC_PHOENIX_UNSIGNED_TIMESTAMP,
	RC_PHOENIX_VARCHAR,
	RC_PHOENIX_CHAR,
	RC_PHOENIX_BINARY,
	RC_PHOENIX_VARBINARY
} rc_phoenix_type;

typedef struct rc_phoenix_info
{
	rc_phoenix_type type;
	const char *name;			/* as in SQL */
	int32_t		id;				/* DATA_TYPE in SYSTEM.CATALOG */
	int			width;			/* bytes per value; 0 if variable, or set per column (CHAR, BINARY) */
} rc_phoenix_info;

/* The DATA_TYPE of an array is this constant plus the ID of its element type. */
#define RC_PHOENIX_ARRAY	3000

/* Look up a type.  The lookups by name (case-insensitive) and by ID return NULL for an unknown type. */
extern const rc_phoenix_info *rc_phoenix_info_of(rc_phoenix_type type);
extern const rc_phoenix_info *rc_phoenix_by_name(const char *name);
extern const rc_phoenix_info *rc_phoenix_by_id(int32_t id, bool *is_array);

/*
 * Encode and decode integers of every width, and DATE, TIME and their unsigned forms in milliseconds since 1970.
 * `out` needs 8 bytes.  Return false if the value is out of the type's range, or the bytes are invalid.
 */
extern bool rc_phoenix_put_integer(rc_phoenix_type type, uint8_t *out, int64_t value);
extern bool rc_phoenix_get_integer(rc_phoenix_type type, rc_bytes in, int64_t *value);

/*
 * Encode and decode the four floating-point types.  `out` needs 8 bytes.  Encoding fails for a negative value in an
 * unsigned type, or a value that a 4-byte type cannot represent.  0.0 and -0.0 are distinct in signed types; unsigned
 * types have no -0.0 here.  Decoding fails for bytes that Phoenix does not write.
 */
extern bool rc_phoenix_put_real(rc_phoenix_type type, uint8_t *out, double value);
extern bool rc_phoenix_get_real(rc_phoenix_type type, rc_bytes in, double *value);

/*
 * TIMESTAMP and UNSIGNED_TIMESTAMP, 12 bytes: milliseconds since 1970 and the
 * nanoseconds below them, 0 to 999999.  The reader also takes the form of old
 * versions, which repeats the milliseconds in the nanoseconds.
 */
extern bool rc_phoenix_put_timestamp(rc_phoenix_type type, uint8_t *out, int64_t ms,
									 int32_t nanos);
extern bool rc_phoenix_get_timestamp(rc_phoenix_type type, rc_bytes in, int64_t *ms,
									 int32_t *nanos);

/*
 * Decodes a BOOLEAN, which is the byte 01 or 00.  In a DESC column Phoenix writes true either as FE or as 00;
 * `descending` says that the byte comes from such a column and has been flipped.
 */
extern bool rc_phoenix_get_boolean(rc_bytes in, bool descending, bool *value);

/*
 * Convert between DECIMAL and [-]digits[.digits].  At most max_digits significant digits are written, rounding half
 * up.  Phoenix writes RC_PHOENIX_DIGITS; 0 gives a bound that compares with stored values exactly as the number does,
 * but may not be a valid value itself.  Decoding drops trailing zeros.  *text and *out are allocated by the host.
 * RC_INVALID means malformed bytes, or text that is not a plain decimal number.  RC_TOO_LARGE means a magnitude of
 * 1E+126 or more, or a nonzero one below 1E-126.
 */
#define RC_PHOENIX_DIGITS	38
extern rc_status rc_phoenix_decimal_to_text(const rc_host *host, rc_bytes in, char **text);
extern rc_status rc_phoenix_decimal_from_text(const rc_host *host, const char *text,
											  size_t max_digits, rc_bytes *out);

/* Variable-width elements followed by a table of their offsets.  Private to the array and row functions. */
typedef struct rc_phoenix_elements
{
	size_t		n;
	const uint8_t *data;
	size_t		end;			/* offset at which the elements end */
	const uint8_t *offsets;
	bool		wide;			/* offsets are 4 bytes */
	uint8_t		version;
} rc_phoenix_elements;

/*
 * Arrays.  `width` is the size of an element, or 0 if it varies (VARCHAR, DECIMAL); only then may elements be NULL,
 * that is, empty.  An array without elements is stored as zero bytes, and thus NULL.  The writer takes elements in
 * ascending form; elements read from a descending array are still complemented.
 *
 * Writing returns RC_INVALID for an element of the wrong width, or one that begins with 00 or FF (as decimals from
 * 1E+124 on do), which Phoenix would read as NULL; and RC_TOO_LARGE at 2 GB.  *out is allocated by the host.
 *
 * rc_phoenix_array_open validates the whole array, and returns false if it is malformed.  Elements point into `in`.
 */
typedef struct rc_phoenix_array
{
	size_t		n;				/* number of elements */
	size_t		width;
	rc_phoenix_elements elements;	/* private */
} rc_phoenix_array;

extern rc_status rc_phoenix_array_write(const rc_host *host, const rc_bytes *elements, size_t n,
										size_t width, bool descending, rc_bytes *out);
extern bool rc_phoenix_array_open(rc_phoenix_array *array, rc_bytes in, size_t width,
								  bool descending);
extern rc_bytes rc_phoenix_array_get(const rc_phoenix_array *array, size_t i);

/*
 * The single cell in which an immutable table stores all columns of a family (SINGLE_CELL_ARRAY_WITH_OFFSETS).
 * Elements are numbered from 1: the column's encoded qualifier minus 10.  An element may be absent, or present and
 * NULL.
 *
 * The writer takes elements 1 to n.  An absent element has data == NULL, and is padded with `len` zero bytes; a NULL
 * value has other data and length 0.
 * The reader returns pointers into the cell, and reports elements beyond the last stored one as absent.  Once a row is
 * opened, access is cheap.
 */
typedef struct rc_phoenix_row
{
	rc_phoenix_elements elements;	/* private */
} rc_phoenix_row;

/* The value of element 0, with which each written cell begins. */
#define RC_PHOENIX_ROW_FIRST_BYTE	'x'

extern rc_status rc_phoenix_row_write(const rc_host *host, const rc_bytes *elements, size_t n,
									  rc_bytes *out);
extern bool rc_phoenix_row_open(rc_phoenix_row *row, rc_bytes in);
extern rc_bytes rc_phoenix_row_get(const rc_phoenix_row *row, size_t element, bool *present);

/* Returns where an element or its padding begins.  Those beyond the last one begin where that ends. */
extern size_t rc_phoenix_row_offset(const rc_phoenix_row *row, size_t element);

/* Returns the number of the last element that the row stores, or 0 if it has none. */
extern size_t rc_phoenix_row_last(const rc_phoenix_row *row);

/* Computes the salt byte for the rest of a row key.  `buckets` is the table's SALT_BUCKETS, 1 to 256. */
extern uint8_t rc_phoenix_salt(rc_bytes key, int buckets);

#endif							/* REGIONCLIENT_ENCODE_PHOENIX_H */
