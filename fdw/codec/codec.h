/*
 * codec.h
 *		Bytes of HBase <-> values of PostgreSQL: one codec a column.
 *
 * In come the bytes of a cell, or of a part of the row key; out comes a Datum, and
 * back.  Each encoding has a file, codec_text.c, codec_binary.c and so on, with a
 * table of the types it knows; codec.c picks from them.  Read codec_binary.c first:
 * it is the plainest.  docs/architecture.md says what a new encoding needs besides.
 */
#ifndef HTABLE_CODEC_H
#define HTABLE_CODEC_H

#include "fdw/option/option.h"

/* ---- codec.c: cells and keys <-> Datums ---- */

/* How key bytes compare, as far as ranges on them may be pushed down. */
typedef enum HtableKeyOrder
{
	HTABLE_KEY_OPAQUE,			/* several byte strings for one value, or no order: no ranges */
	HTABLE_KEY_BYTES,			/* memcmp order is the type's order (text: under collation C) */
	HTABLE_KEY_SIGNED,			/* big-endian two's complement: negatives after positives */
	HTABLE_KEY_FLOAT,			/* big-endian IEEE 754 */
	HTABLE_KEY_BOOL,			/* 00 is false, every other byte true: no key, but cells */
	HTABLE_KEY_ORDERED,			/* OrderedBytes that end themselves: as HTABLE_KEY_BYTES */
	HTABLE_KEY_ORDERED_INTEGER, /* integers or moments whose bytes sort as they do */
	HTABLE_KEY_ORDERED_FLOAT,	/* IEEE 754 likewise: two zeros, one NaN */
	HTABLE_KEY_ORDERED_BLOB,	/* OrderedBytes of two kinds without order: equality only */
	HTABLE_KEY_BLANKS,			/* text filled with blanks */
	HTABLE_KEY_LEADING			/* A cell begins with the bound of its value, which sorts and ends itself. */
} HtableKeyOrder;

/* Why a value did not decode. */
typedef struct HtableBadValue
{
	int			sqlerrcode;
	char	   *message;		/* in the current memory context; "" for none */
} HtableBadValue;

typedef struct HtableCodec HtableCodec;
typedef struct HtableCounting HtableCounting;

struct HtableCodec
{
	HtableEncoding encoding;
	Oid			typid;
	int32		typmod;
	bool		canonical;		/* one value, one byte string: equality may go to the server */
	HtableKeyOrder key_order;
	bool		descending;		/* keys sort the other way round */
	bool		equality_only;	/* key_order holds for "=" alone, since the bytes sort in another order. */
	bool		is_offset;		/* HTABLE_KEY_ORDERED_INTEGER has the bytes of codec_offset.c. */
	bool		is_unsigned;
	int			width;			/* bytes of every value, or 0 when it varies */
	rc_phoenix_type phoenix_type;	/* encoding "phoenix" */
	bool		rough;			/* ranges, and equality unless canonical, take in more than they say */
	const char *format;			/* The option, or NULL. */
	const HtableCounting *counting; /* Set for integers, dates and times with a format. */

	/* The bytes that stand for NULL, which decode does not take; data NULL: none do */
	rc_bytes	null_form;
	bool		declares_null;	/* null_form is the option "null". */
	bool		never_empty;	/* every value has bytes */

	/*
	 * Decodes len bytes into *value (memory in the current context).  Returns
	 * false and fills *bad when they do not decode; `bad` may be NULL, then it
	 * raises an error instead (the caller's error context callback names
	 * column and key).
	 */
	bool		(*decode) (HtableCodec *codec, const char *data, Size len,
						   Datum *value, HtableBadValue *bad);

	/* Appends the bytes of a non-NULL value.  Errors: 22003, 22P05, ... */
	void		(*encode) (HtableCodec *codec, Datum value, StringInfo out);

	/*
	 * The same for a bound: parts keys below the value from keys above it also
	 * where `encode` would round.
	 */
	void		(*encode_bound) (HtableCodec *codec, Datum value, StringInfo out);

	FmgrInfo	typinput;		/* text encoding of types without a decoder of their own */
	FmgrInfo	typoutput;
	Oid			typioparam;
};

/*
 * The codec of a column, in the current memory context.  Errors: HV004 naming
 * column, type and encoding when the encoding does not define the type.
 */
extern HtableCodec *htable_codec_make(const HtableColumnOptions *options, Oid typid,
									  int32 typmod, const char *column_name);

/*
 * The same codec anew, in the current memory context: what one remembers while it runs is
 * its own.
 */
extern HtableCodec *htable_codec_copy(const HtableCodec *codec);

/* Decodes a row key, which is never NULL: the bytes that stand for it are bad (22004). */
extern bool htable_codec_decode_key(HtableCodec *codec, rc_bytes in, Datum *value,
									HtableBadValue *bad);

/* Encodes a part of a row key.  Errors: those of `encode`, and 22P05 for a character that would come back as another. */
extern void htable_codec_encode_key(HtableCodec *codec, Datum value, StringInfo out);

/*
 * Appends the stored bytes if they are one of several spellings of this very value, which their writer may rely on.
 * Otherwise it returns false, and the caller encodes the value.
 */
extern bool htable_codec_keep(HtableCodec *codec, rc_bytes stored, Datum value, StringInfo out);

/* Are these the bytes that stand for NULL? */
static inline bool
htable_codec_is_null(const HtableCodec *codec, rc_bytes in)
{
	return unlikely(codec->null_form.data != NULL) && in.len == codec->null_form.len &&
		memcmp(in.data, codec->null_form.data, in.len) == 0;
}

/* Is an empty cell NULL, whatever the type? */
static inline bool
htable_codec_empty_is_null(const HtableCodec *codec)
{
	return codec->null_form.data != NULL && codec->null_form.len == 0;
}

/* Are the bytes those of Bytes.toBytes(long), which HBase can add up?  It must not take NULL for a number. */
static inline bool
htable_codec_is_java_long(const HtableCodec *codec)
{
	return codec->encoding == HTABLE_ENCODING_BINARY && codec->key_order == HTABLE_KEY_SIGNED && codec->width == sizeof(int64) &&
		codec->null_form.len != sizeof(int64);
}

/* ---- codec_format.c: values as counts of units ---- */

/* Returns the microseconds of one count; 1 for integers. */
extern int64 htable_format_unit(const HtableCodec *codec);

/* Narrows an inclusive range to the counts that the format holds.  Returns false if none is left. */
extern bool htable_format_clip(const HtableCodec *codec, int64 *lower, int64 *upper);

/* Writes such a count in ascending order, and returns its length.  `out` has HTABLE_SPELLING_SIZE bytes. */
extern int	htable_format_put(const HtableCodec *codec, int64 count, uint8_t *out);

/* Do two codecs of one type have the same format, or both none? */
extern bool htable_same_format(const HtableCodec *a, const HtableCodec *b);

/* ---- codec_offset.c and codec_postgres.c: what pushdown must know of their numbers ---- */

/* Returns the range of the numbers that the codec's width holds. */
extern void htable_offset_limits(const HtableCodec *codec, int64 *least, int64 *greatest);

/* These write the codec's width in bytes, in ascending order. */
extern void htable_offset_put(const HtableCodec *codec, int64 number, uint8_t *out);
extern void htable_postgres_put_float(const HtableCodec *codec, double number, uint8_t *out);

/* ---- one_form.c: equal values with different bytes ---- */

/* Do equal values of a key column of this type get the same row key? */
extern bool htable_type_gives_unique_keys(Oid type, int32 typmod, Oid collation, HtableEncoding encoding);

extern bool htable_equal_values_are_identical(Oid type, int32 typmod, Oid collation);

/* ---- lossless.c: encodings that keep every value ---- */

/*
 * Returns the column options (DefElems, without "column") under which every value of the type comes back
 * identically, with the most pushdown.  key_part is -1 for a cell, or else the place from 0 among key_parts
 * parts of the row key.  It raises 0A000 with the reason if no encoding can.  Writing a key part still
 * refuses NULL (23502), and a value such as -0 or 1.50 that equals a plainer one of its type (22023).
 */
extern List *htable_lossless_options(Oid typid, int32 typmod, Oid collation, bool not_null, int key_part, int key_parts);

/* ---- codec_phoenix.c: what push-down must know of Phoenix's numbers and moments ---- */

#define MS_PER_DAY		((int64) SECS_PER_DAY * 1000)

/* These two read the typmod of numeric(p,s), as PostgreSQL's numeric.c does.  The scale has 11 bits and a sign. */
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
 * They are compared as integers between two limits: numbers, days since 1970, or moments in
 * units of so many microseconds.  Milliseconds count from 1970.  Microseconds count from 2000,
 * as in PostgreSQL: counted from 1970, its last 30 years would not fit into an int64.
 */
extern int64 htable_phoenix_unit(const HtableCodec *codec);
extern void htable_phoenix_limits(const HtableCodec *codec, int64 *least, int64 *greatest);

/* The first or the last of the byte strings, in ascending order, that are read as the integer. */
extern void htable_phoenix_put_bound(const HtableCodec *codec, int64 number, bool last,
									 uint8_t *out);

/* ---- codec_io.c: text, messages and memory, for others too ---- */

/* The encoding's name, as its option has it. */
extern const char *htable_encoding_name(HtableEncoding encoding);

/* Reports a value that does not decode: fills *bad and returns false, or raises. */
extern bool htable_bad_value(HtableBadValue *bad, int sqlerrcode,
							 const char *fmt,...) pg_attribute_printf(3, 4);

/* Bytes as they may stand in a message: ASCII, the rest escaped, long ones cut. */
extern char *htable_show_bytes(const char *data, Size len);

/*
 * UTF-8 bytes as a string of the database encoding: `data` itself or memory in
 * the current context; not zero-terminated.  NULL (and *bad) when they are not
 * valid: 22021, 22P05.
 */
extern const char *htable_text_to_server(const char *data, Size len, Size *server_len,
										 HtableBadValue *bad);

/* Returns whether the type is, or has within it, a date or time that its input function reads. */
extern bool htable_codec_has_times(const HtableCodec *codec);

/* Decodes UTF-8 by the input function of the base type, also where the codec has a decoder of its own. */
extern bool htable_codec_input(HtableCodec *codec, rc_bytes text, Datum *value, HtableBadValue *bad);

/* Checks a value of the base type against the constraints of the codec's type, if that is a domain. */
extern bool htable_codec_check_domain(HtableCodec *codec, Datum value, HtableBadValue *bad);

/* Checks NULL likewise. */
extern bool htable_codec_check_null(HtableCodec *codec, HtableBadValue *bad);

/* Memory of what regionclient encodes: palloc, which here returns NULL instead of raising. */
extern const rc_host htable_codec_host;

/* Raises 53200 for RC_NO_MEMORY. */
extern void htable_codec_check_memory(rc_status status);

/* ---- properties of types ---- */

/* Does the type, or one that it is made of, pass the test? */
extern bool htable_contains_type(Oid typid, bool (*test) (Oid typid));

/* Does its text form follow lc_monetary, search_path or the catalogs? */
extern bool htable_is_session_type(Oid typid);

#endif							/* HTABLE_CODEC_H */
