/*
 * encode.h
 *		Encodes and decodes values in the formats of HBase's Bytes and OrderedBytes, and splits JSON.  Phoenix's formats
 *		are in encode_phoenix.h.  Public.
 *
 * See regionclient.h for the general rules.
 */
#ifndef REGIONCLIENT_ENCODE_H
#define REGIONCLIENT_ENCODE_H

#include "host.h"

/*
 * Scalars of HBase's Bytes (encoding "binary"), big-endian.  Readers return
 * false when the length is not the type's.
 */
extern void rc_binary_put_int16(uint8_t *out, int16_t value);	/* writes 2 bytes */
extern void rc_binary_put_int32(uint8_t *out, int32_t value);	/* writes 4 bytes */
extern void rc_binary_put_int64(uint8_t *out, int64_t value);	/* writes 8 bytes */
extern void rc_binary_put_float(uint8_t *out, float value); /* writes 4 bytes */
extern void rc_binary_put_double(uint8_t *out, double value);	/* writes 8 bytes */
extern bool rc_binary_get_int16(rc_bytes in, int16_t *value);
extern bool rc_binary_get_int32(rc_bytes in, int32_t *value);
extern bool rc_binary_get_int64(rc_bytes in, int64_t *value);
extern bool rc_binary_get_float(rc_bytes in, float *value);
extern bool rc_binary_get_double(rc_bytes in, double *value);

/*
 * Convert between BigDecimal (a 4-byte scale, then the unscaled value in minimal two's complement) and text of the
 * form [-]digits[.digits].  With a negative scale the zeros are written out.  *text and *out are allocated by the
 * host.  RC_INVALID means that the input is too short, the scale exceeds +-16383 (the limit of PostgreSQL's numeric),
 * or the text is not a plain decimal number.
 */
extern rc_status rc_binary_decimal_to_text(const rc_host *host, rc_bytes in, char **text);
extern rc_status rc_binary_decimal_from_text(const rc_host *host, const char *text,
											 rc_bytes *out);

/*
 * OrderedBytes (encoding "ordered"): a header byte, then a body that is self-delimiting except in BlobCopy.  The
 * readers accept only what OrderedBytes writes in ascending order.  They return false for another header, too few
 * bytes, trailing bytes, or a non-canonical form of a value.
 */
#define RC_ORDERED_NULL			0x05	/* the whole value is this one byte */
#define RC_ORDERED_INT8			0x29
#define RC_ORDERED_INT16		0x2a
#define RC_ORDERED_INT32		0x2b
#define RC_ORDERED_INT64		0x2c
#define RC_ORDERED_FLOAT		0x30
#define RC_ORDERED_DOUBLE		0x31
#define RC_ORDERED_STRING		0x34
#define RC_ORDERED_BLOB_VAR		0x37
#define RC_ORDERED_BLOB_COPY	0x38

/* Range of the header bytes of numerics, which have one for each class of magnitude. */
#define RC_ORDERED_NUMERIC_FIRST	0x07
#define RC_ORDERED_NUMERIC_LAST		0x26

/*
 * Returns the type name for a header byte, such as "int32", and sets *descending.  Returns NULL for an unknown header.
 */
extern const char *rc_ordered_name(uint8_t header, bool *descending);

/* Converts between ascending and descending order in place, by complementing every byte including the header. */
extern void rc_ordered_flip(uint8_t *data, size_t len);

/*
 * Returns the length of the first value in `in`, without validating it.  Returns 0 if the value has no end within
 * `in`, which is always the case for an ascending BlobCopy.
 */
extern size_t rc_ordered_length(rc_bytes in, bool descending);

extern void rc_ordered_put_int16(uint8_t *out, int16_t value);	/* writes 3 bytes */
extern void rc_ordered_put_int32(uint8_t *out, int32_t value);	/* writes 5 bytes */
extern void rc_ordered_put_int64(uint8_t *out, int64_t value);	/* writes 9 bytes */
extern void rc_ordered_put_float(uint8_t *out, float value);	/* 5 bytes; NaN is canonicalized */
extern void rc_ordered_put_double(uint8_t *out, double value);	/* 9 bytes; NaN is canonicalized */
extern bool rc_ordered_get_int16(rc_bytes in, int16_t *value);
extern bool rc_ordered_get_int32(rc_bytes in, int32_t *value);
extern bool rc_ordered_get_int64(rc_bytes in, int64_t *value);
extern bool rc_ordered_get_float(rc_bytes in, float *value);
extern bool rc_ordered_get_double(rc_bytes in, double *value);

/* Reads a string.  *text points into `in`, and is not validated as UTF-8. */
extern bool rc_ordered_get_string(rc_bytes in, rc_bytes *text);

/*
 * BlobVar, which stores 7 bits per byte.  The writer needs rc_ordered_blob_size bytes in `out`, and returns the bytes
 * written.  The reader needs in.len bytes, and sets *len.
 */
extern size_t rc_ordered_blob_size(size_t len);
extern size_t rc_ordered_put_blob(uint8_t *out, rc_bytes blob);
extern bool rc_ordered_get_blob(rc_bytes in, uint8_t *out, size_t *len);

/*
 * Reads a BlobCopy: raw bytes up to the end of the value.  A descending one, which the caller has already flipped,
 * ends in a zero byte and contains no other.  *blob points into `in`.
 */
extern bool rc_ordered_get_blob_copy(rc_bytes in, bool descending, rc_bytes *blob);

/*
 * Convert between OrderedBytes numerics and [-]digits[.digits], "NaN", "Infinity" or "-Infinity".  At most max_digits
 * significant digits are written, rounding half up.  HBase writes RC_ORDERED_DIGITS; 0 writes all digits, which gives
 * exact bounds for comparing with stored values.  Decoding drops trailing zeros.  *text and *out are allocated by the
 * host.  RC_INVALID means malformed bytes, or text that is not a plain decimal number.  RC_TOO_LARGE means more digits
 * before or after the point than PostgreSQL's numeric allows.
 */
#define RC_ORDERED_DIGITS	31
extern rc_status rc_ordered_numeric_to_text(const rc_host *host, rc_bytes in, char **text);
extern rc_status rc_ordered_numeric_from_text(const rc_host *host, const char *text,
											  size_t max_digits, rc_bytes *out);

/*
 * Decodes a numeric times 10 ^ scale, without a text in between.  Returns false if the bytes are malformed, if the
 * product is no integer, or if it may have more than RC_ORDERED_SCALED_DIGITS digits.
 */
#define RC_ORDERED_SCALED_DIGITS	15
extern bool rc_ordered_numeric_to_scaled(rc_bytes in, int scale, int64_t *scaled);

/* Maximum nesting of JSON values.  Deeper ones could exhaust the stack, here or in the host's parser. */
#define RC_JSON_MAX_DEPTH	1000
/* Maximum number of members or items of the outermost JSON value.  Each takes 32 bytes, however short it is. */
#define RC_JSON_MAX_PARTS	(1 << 22)

/* Members of a JSON object, or items of a JSON array.  The caller sets the first four fields. */
typedef struct rc_json_parts
{
	int			capacity;		/* Length of both arrays.  Further parts are only counted. */
	rc_bytes   *names;			/* Member names without their quotes; empty for items. */
	rc_bytes   *values;
	bool		masks_nonfinite;	/* Whether to overwrite NaN and infinities in the text with 0 and spaces. */
	int			n;
	bool		has_escapes;	/* Whether a string at any depth has a backslash. */
	bool		has_nonfinite;	/* Whether a value at any depth is NaN, Infinity or -Infinity. */
	bool		too_large;		/* Whether the text was refused for one of the limits above. */
} rc_json_parts;

/* Returns whether the text is one value of RFC 8259, with NaN, Infinity and -Infinity as further numbers. */
extern bool rc_json_split(rc_bytes text, rc_json_parts *parts);

/* Decodes a quoted string into `out`, which has json.len bytes, and points *text there.  Fails for a bad escape. */
extern bool rc_json_unescape(rc_bytes json, uint8_t *out, rc_bytes *text);

/* A number with thousands separators. */
typedef struct rc_grouped_number
{
	char		decimal;		/* The decimal separator that it has or implies; zero for 1 234. */
	bool		is_punctuated;	/* Whether points or commas separate the thousands. */
	bool		is_ambiguous;	/* Whether it can also be a plain fraction, like 1,234. */
} rc_grouped_number;

/* Returns whether a UTF-8 text, which must not be empty, is such a number. */
extern bool rc_grouped_number_parse(rc_bytes text, rc_grouped_number *number);

/* Copies a parsed number without its thousands separators to `out`, which has text.len bytes. */
extern rc_bytes rc_grouped_number_strip(rc_bytes text, const rc_grouped_number *number, uint8_t *out);

#include "encode_phoenix.h"

#endif							/* REGIONCLIENT_ENCODE_H */
