/*
 * codec.h
 *		Converts between HBase's bytes and PostgreSQL's values.  Each column has one codec.
 *
 * A codec decodes the bytes of a cell or of a row key part into a Datum, and encodes a Datum
 * into such bytes.  Each encoding has a file, codec_text.c, codec_binary.c and so on, with a
 * table of the types it supports; codec.c picks from these tables.  Read codec_binary.c first:
 * it is the simplest.  docs/dev/internals.md says what else a new encoding needs.
 */
#ifndef HTABLE_CODEC_H
#define HTABLE_CODEC_H

#include "fdw/core/option/option.h"

/* ---- codec.c: cells and keys <-> Datums ---- */

/* How a codec's bytes sort compared with its values; decides which range predicates can be pushed down. */
typedef enum HtableKeyOrder
{
	HTABLE_KEY_OPAQUE,			/* a value has several byte strings, or the bytes have no order: no ranges */
	HTABLE_KEY_BYTES,			/* memcmp order is the type's order (text: under collation C) */
	HTABLE_KEY_SIGNED,			/* big-endian two's complement: negatives after positives */
	HTABLE_KEY_FLOAT,			/* big-endian IEEE 754 */
	HTABLE_KEY_BOOL,			/* 00 is false, any other byte true: predicates on cells only, not on row keys */
	HTABLE_KEY_ORDERED,			/* self-terminating OrderedBytes; they sort like HTABLE_KEY_BYTES */
	HTABLE_KEY_ORDERED_INTEGER, /* integers, dates or timestamps whose bytes sort as the values do */
	HTABLE_KEY_ORDERED_FLOAT,	/* IEEE 754 whose bytes sort as the values do; two zeros, one NaN */
	HTABLE_KEY_ORDERED_BLOB,	/* OrderedBytes blobs, which have two forms and no order: equality only */
	HTABLE_KEY_BLANKS,			/* text padded with spaces */
	/* a cell begins with sortable, self-terminating bytes, after which other bytes may follow */
	HTABLE_KEY_LEADING
} HtableKeyOrder;

/* Why a value did not decode. */
typedef struct HtableBadValue
{
	int			sqlerrcode;
	char	   *message;		/* error message in the current memory context; "" if there is none */
} HtableBadValue;

typedef struct HtableCodec HtableCodec;
typedef struct HtableFormatUnits HtableFormatUnits;

struct HtableCodec
{
	HtableEncoding encoding;
	Oid			typid;
	int32		typmod;
	bool		canonical;		/* each value has exactly one byte string, so equality can be pushed down */
	HtableKeyOrder key_order;
	bool		descending;		/* the bytes sort in descending order of the values */
	bool		equality_only;	/* key_order is valid only for "="; the bytes do not sort as the values do */
	bool		may_lack_characters;	/* the database's encoding may have codes that Unicode lacks */
	/* an integer is stored big-endian as its distance from the least number (codec_offset.c) */
	bool		is_offset;
	bool		is_unsigned;
	bool		is_wide;		/* A smallint or integer in a row key has the bytes of a bigint. */
	int			width;			/* length in bytes of every encoded value, or 0 if it varies */
	rc_phoenix_type phoenix_type;	/* the Phoenix data type, in encoding "phoenix" */
	/* Pushed-down ranges, and equality unless `canonical`, also match other values and need a recheck. */
	bool		rough;
	bool		may_be_unpadded;	/* a CHAR of Phoenix may also be stored without its trailing blanks */
	const char *format;			/* value of the option "format", or NULL */
	const HtableFormatUnits *counting; /* how "format" maps an integer, date or time to stored units; else NULL */

	/* The bytes that represent NULL, which `decode` does not handle; data is NULL if no bytes do. */
	rc_bytes	null_form;
	bool		declares_null;	/* whether the bytes that represent NULL come from the column option "null" */
	bool		never_empty;	/* no value is encoded as an empty byte string */

	/*
	 * Decodes len bytes into *value, allocated in the current memory context.
	 * If the bytes are invalid, fills *bad and returns false; if `bad` is NULL,
	 * raises an error instead (the caller's error context callback names
	 * the column and the row key).
	 */
	bool		(*decode) (HtableCodec *codec, const char *data, Size len,
						   Datum *value, HtableBadValue *bad);

	/*
	 * Appends the bytes of a non-NULL value to `out`.  Raises an error, such as 22003 or 22P05, if it cannot be stored.
	 */
	void		(*encode) (HtableCodec *codec, Datum value, StringInfo out);

	/*
	 * Appends the bytes of a value as a range bound.  They separate the keys below the
	 * value from the keys above it, even where `encode` would round the value.
	 */
	void		(*encode_bound) (HtableCodec *codec, Datum value, StringInfo out);

	FmgrInfo	typinput;		/* for the text form of types that have no dedicated decoder */
	FmgrInfo	typoutput;
	Oid			typioparam;
};

/*
 * Makes the codec of a column, in the current memory context.  Errors: HV004, naming
 * column, type and encoding, if the encoding does not support the type.
 */
extern HtableCodec *htable_codec_make(const HtableColumnOptions *options, Oid typid,
									  int32 typmod, const char *column_name);

/* Copies a codec into the current memory context.  The copy shares no run-time caches with the original. */
extern HtableCodec *htable_codec_copy(const HtableCodec *codec);

/* Decodes a row key.  A key is never NULL, so the bytes that represent NULL are a bad value (22004). */
extern bool htable_codec_decode_key(HtableCodec *codec, rc_bytes in, Datum *value,
									HtableBadValue *bad);

/* Encodes a row key part.  Errors: those of `encode`, and 22P05 for a character that would be read back as another. */
extern void htable_codec_encode_key(HtableCodec *codec, Datum value, StringInfo out);

/* Has Unicode all characters of the value?  If not, no stored value equals it. */
extern bool htable_codec_can_store(HtableCodec *codec, Datum value);

/* Converts a string of the database to UTF-8.  Returns NULL if that is not possible. */
extern const char *htable_text_to_utf8(const char *text);

/*
 * Appends the `stored` bytes to `out` if the codec has several spellings per value and these bytes decode to exactly
 * `value`, since their writer may rely on the spelling.  Otherwise returns false, and the caller encodes the value.
 */
extern bool htable_codec_keep(HtableCodec *codec, rc_bytes stored, Datum value, StringInfo out);

/* Can comparisons of a key part with this codec become key ranges?  No bound may be encoded for any other part. */
static inline bool
htable_codec_gives_key_ranges(const HtableCodec *codec)
{
	return codec->key_order != HTABLE_KEY_OPAQUE && codec->key_order != HTABLE_KEY_BOOL;
}

/* Are these the bytes that represent NULL in this codec? */
static inline bool
htable_codec_is_null(const HtableCodec *codec, rc_bytes in)
{
	return unlikely(codec->null_form.data != NULL) && rc_bytes_equal(in, codec->null_form);
}

/* Does the codec read an empty cell as NULL? */
static inline bool
htable_codec_empty_is_null(const HtableCodec *codec)
{
	return codec->null_form.data != NULL && codec->null_form.len == 0;
}

/* Does the codec store Java's Bytes.toBytes(long), with no 8-byte form of NULL, so that HBase can add up the cells? */
static inline bool
htable_codec_is_java_long(const HtableCodec *codec)
{
	return codec->encoding == HTABLE_ENCODING_BINARY && codec->key_order == HTABLE_KEY_SIGNED &&
		codec->width == sizeof(int64) && codec->null_form.len != sizeof(int64);
}

/* ---- codec_format.c: with the option "format", a value is an integer count of units (days, ms, ...) ---- */

/* Returns the length of the format's unit in microseconds; 1 for integers. */
extern int64 htable_format_unit(const HtableCodec *codec);

/* Returns the count that is stored as the number 0. */
extern int64 htable_format_zero(const HtableCodec *codec);

/*
 * Narrows an inclusive range of integers, or of dates or times in the format's units, to those that the format can
 * represent.  Returns false if none is left.
 */
extern bool htable_format_clip(const HtableCodec *codec, int64 *lower, int64 *upper);

/*
 * Encodes an integer, or a date or time as a `count` of the format's units, in ascending form to `out`
 * (HTABLE_SPELLING_SIZE bytes).  Returns the length.
 */
extern int	htable_format_put(const HtableCodec *codec, int64 count, uint8_t *out);

/*
 * If the codec reads dates or timestamps as seconds, milliseconds or microseconds since 1970, returns the name of the
 * next finer unit; otherwise NULL.
 */
extern const char *htable_codec_finer_unit(const HtableCodec *codec);

/* Would the date or timestamp be a plausible one if its number counted that finer unit? */
extern bool htable_value_suggests_finer_unit(const HtableCodec *codec, Datum value);

/* Do two codecs of one type have the same format, or both none? */
extern bool htable_codecs_have_same_format(const HtableCodec *a, const HtableCodec *b);

/* ---- codec_offset.c and codec_postgres.c: number encodings, for pushdown ---- */

/* Returns the least and the greatest integer that fit in the codec's width. */
extern void htable_offset_limits(const HtableCodec *codec, int64 *least, int64 *greatest);

/* These encode a number into codec->width bytes at `out`, as for ascending order. */
extern void htable_offset_put(const HtableCodec *codec, int64 number, uint8_t *out);
extern void htable_postgres_put_float(const HtableCodec *codec, double number, uint8_t *out);

/* ---- codec_record.c ---- */

/* Gives a notice if a column's Avro schema has a union that may not read as its author expects. */
extern void htable_codec_notice_unions(const HtableCodec *codec);

/* ---- one_form.c: equal values with different bytes ---- */

/* Do equal values of a key column of this type get the same row key? */
extern bool htable_type_gives_unique_keys(Oid type, int32 typmod, Oid collation, HtableEncoding encoding);

/* Are values of this type that compare equal always identical, unlike 1.5 and 1.50? */
extern bool htable_equal_values_are_identical(Oid type, int32 typmod, Oid collation);

/* ---- codec_postgres_text.c ---- */

/* Does encoding "postgres" support the type?  It lacks only internal types whose input function accepts nothing. */
extern bool htable_postgres_supports_type(Oid typid);

/* ---- lossless.c: encodings that keep every value ---- */

/*
 * Returns the column options (DefElems, without "column") under which every value of the type is read back
 * identically, with the most pushdown.  key_part is -1 for a cell, or else the 0-based position among key_parts
 * parts of the row key.  Raises 0A000 with the reason if no encoding is lossless.  Writing a key part still
 * refuses NULL (23502), and a value such as -0 or 1.50 that equals a simpler value of its type (22023).
 */
extern List *htable_lossless_column_options(Oid typid, int32 typmod, Oid collation, bool not_null,
											int key_part, int key_parts);

/* ---- codec_phoenix.c: Phoenix's numbers, dates and timestamps, for pushdown ---- */

#define MS_PER_DAY		((int64) SECS_PER_DAY * 1000)

/* These two extract p and s from the typmod of numeric(p,s), as PostgreSQL's numeric.c does.  s has 11 bits, signed. */
static inline int
htable_numeric_precision(int32 typmod)
{
	return ((typmod - VARHDRSZ) >> 16) & 0xffff;
}

static inline int
htable_numeric_scale(int32 typmod)
{
	return (((typmod - VARHDRSZ) & 0x7ff) ^ 1024) - 1024;
}

/*
 * Pushdown compares Phoenix's values as integers between two limits: numbers, days since 1970, or timestamps in
 * units of htable_phoenix_unit() microseconds.  Milliseconds count from 1970.  Microseconds count from 2000,
 * as in PostgreSQL: counted from 1970, its last 30 years would not fit into an int64.
 */
extern int64 htable_phoenix_unit(const HtableCodec *codec);
extern void htable_phoenix_limits(const HtableCodec *codec, int64 *least, int64 *greatest);

/* Writes the first or the last, in ascending order, of the byte strings that decode to this integer. */
extern void htable_phoenix_put_bound(const HtableCodec *codec, int64 number, bool last,
									 uint8_t *out);

/* ---- codec_io.c: helpers for text, messages and memory, also used outside the codecs ---- */

/* Returns the encoding's name, as written in the option "encoding". */
extern const char *htable_encoding_name(HtableEncoding encoding);

/* Reports a value that does not decode: fills *bad and returns false, or raises the error if `bad` is NULL. */
extern bool htable_bad_value(HtableBadValue *bad, int sqlerrcode,
							 const char *fmt,...) pg_attribute_printf(3, 4);

/* Like htable_bad_value, for records and the values of files, whose errors have a hint unless that is NULL. */
extern bool htable_file_value_error(HtableBadValue *bad, int sqlerrcode, const char *hint, const char *message);

/* Returns bytes as text for a message: non-ASCII bytes are escaped, and long values truncated. */
extern char *htable_show_bytes(const char *data, Size len);

/* Returns all the bytes, with hexadecimal escapes for those that are not printable ASCII. */
extern char *htable_escape_bytes(rc_bytes bytes, bool escapes_backslash);

/*
 * Converts UTF-8 bytes to the database encoding.  Returns `data` itself or memory in
 * the current context, not zero-terminated.  Returns NULL and fills *bad if the bytes are
 * invalid: 22021, 22P05.
 */
extern const char *htable_text_to_server(const char *data, Size len, Size *server_len,
										 HtableBadValue *bad);

/* These return UTF-8 bytes as a string of the database: NULL if they are no text there, or escaped for an option. */
extern char *htable_text_or_null(rc_bytes bytes);
extern char *htable_declare_bytes(rc_bytes bytes);

/* Is the codec's type, or does it contain, a date or time type that is decoded by its input function? */
extern bool htable_codec_has_times(const HtableCodec *codec);

/* Decodes UTF-8 text with the base type's input function, even if the codec has a dedicated decoder. */
extern bool htable_codec_input(HtableCodec *codec, rc_bytes text, Datum *value, HtableBadValue *bad);

/*
 * Checks a value against the constraints of the codec's type, if that is a domain.  On a violation, fills *bad and
 * returns false, or raises the error if `bad` is NULL.
 */
extern bool htable_codec_check_domain(HtableCodec *codec, Datum value, HtableBadValue *bad);

/*
 * Checks that the codec's type, if it is a domain, allows NULL.  If not, fills *bad and returns false, or raises the
 * error if `bad` is NULL.
 */
extern bool htable_codec_check_null(HtableCodec *codec, HtableBadValue *bad);

/* Allocator for regionclient's encoders: palloc, but returning NULL instead of raising an error. */
extern const rc_host htable_codec_host;

/* Raises "out of memory" (53200) if the client library's status is RC_NO_MEMORY. */
extern void htable_codec_check_memory(rc_status status);

/* ---- properties of types ---- */

/* Does `test` return true for the type, or for any type nested in it? */
extern bool htable_contains_type(Oid typid, bool (*test) (Oid typid));

/* Does an array, composite type or range contain a domain, or a range with a user's operator class? */
extern bool htable_input_runs_user_code(Oid typid);

/* Does the type's text form depend on lc_monetary, search_path or the catalogs? */
extern bool htable_is_session_type(Oid typid);

#endif							/* HTABLE_CODEC_H */
