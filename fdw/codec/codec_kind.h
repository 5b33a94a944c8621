/*
 * codec_kind.h
 *		What the codec_*.c files share.
 *
 * A codec is chosen by encoding and base type; a domain wraps the codec of its
 * base type with its constraints.
 */
#ifndef HTABLE_CODEC_KIND_H
#define HTABLE_CODEC_KIND_H

#include "codec.h"

typedef bool (*HtableDecode) (HtableCodec *codec, const char *data, Size len,
							  Datum *value, HtableBadValue *bad);
typedef void (*HtableEncode) (HtableCodec *codec, Datum value, StringInfo out);

/* What an encoding does with a type. */
typedef struct HtableCodecKind
{
	Oid			typid;
	HtableDecode decode;
	HtableEncode encode;
	bool		canonical;
	HtableKeyOrder key_order;
	int			width;
	HtableEncode encode_bound;	/* NULL: encode itself */
} HtableCodecKind;

/* A codec with what only its own functions need. */
typedef struct HtableCodecState
{
	HtableCodec codec;			/* first: the part that others see */
	Oid			base_type;		/* the type itself, or what a domain is over */
	int32		base_typmod;
	Oid			io_type;		/* The text form is that of this type, which is mostly base_type. */
	HtableDecode decode_ascending;	/* descending order: of the bytes turned around */
	HtableEncode encode_ascending;
	HtableEncode bound_ascending;
	HtableEncode encode_unchecked;	/* option "null": may give its bytes */
	HtableDecode decode_base;	/* domains: of the base type */
	bool		in_key;			/* the column is a part of the row key */
	HtableCodec *element;		/* arrays: of what they hold; see codec_json.c */
	void	   *domain_checks;	/* domain_check's cache */
	MemoryContext context;		/* lives as long as the codec */
	bool		reads_settings; /* its text form follows DateStyle and the like */
	bool		reads_clock;	/* its text form takes words like 'now' */
} HtableCodecState;

/*
 * Defines decode_<name> and encode_<name> for numbers of a fixed width in bytes.  `Kind` is the type's name in
 * PostgreSQL's conversions of Datums, such as Int16.  `get` and `put` are the functions of regionclient for the C type
 * `type`.  `bad_bytes` is the result of the decoder for bytes that `get` rejects, and may use its parameters.
 */
#define HTABLE_DEFINE_NUMBER(name, Kind, type, width, get, put, bad_bytes) \
	static bool \
	decode_##name(HtableCodec *codec, const char *data, Size len, Datum *value, HtableBadValue *bad) \
	{ \
		type		number; \
		\
		if (unlikely(!get(htable_bytes_view(data, len), &number))) \
			return bad_bytes; \
		*value = Kind##GetDatum(number); \
		return true; \
	} \
	\
	static void \
	encode_##name(HtableCodec *codec, Datum value, StringInfo out) \
	{ \
		uint8_t		buf[width]; \
		\
		put(buf, DatumGet##Kind(value)); \
		appendBinaryStringInfo(out, (char *) buf, sizeof(buf)); \
	}

/* The kind for a base type; NULL: the encoding does not define the type. */
extern const HtableCodecKind *htable_text_kind(Oid typid);
extern const HtableCodecKind *htable_binary_kind(Oid typid);
extern const HtableCodecKind *htable_ordered_kind(Oid typid);

/* Likewise, by the base type and the options; sets the codec's own fields.  Errors: HV004, 22023. */
extern const HtableCodecKind *htable_phoenix_kind(HtableCodecState *state,
												  const HtableColumnOptions *options,
												  const char *column_name);
extern const HtableCodecKind *htable_phoenix_array_kind(HtableCodecState *state,
														const HtableColumnOptions *options,
														const char *column_name);

/* smallint of one byte, with the option "length": encodings "binary" and "hive_binary". */
extern const HtableCodecKind htable_byte_kind;

extern const HtableCodecKind *htable_hive_binary_kind(Oid typid);

/* By the base type; they set state->element. */
extern const HtableCodecKind *htable_hive_kind(HtableCodecState *state, const char *column_name);
extern const HtableCodecKind *htable_json_kind(HtableCodecState *state, const char *column_name);

/* This is for the options "unsigned" and "order" 'desc' of encoding "binary".  Errors: HV004, 22023. */
extern const HtableCodecKind *htable_binary_offset_kind(HtableCodecState *state, const HtableColumnOptions *options,
														const char *column_name);

/* The second has the types that the first leaves to it.  They set the codec's own fields. */
extern const HtableCodecKind *htable_postgres_kind(HtableCodecState *state);
extern const HtableCodecKind *htable_postgres_text_kind(HtableCodecState *state);

/* ---- codec_format.c and codec_canonical.c ---- */

/* Returns the kind for the option "format", and sets the codec's own fields.  Errors: 22023. */
extern const HtableCodecKind *htable_format_kind(HtableCodecState *state, const HtableColumnOptions *options, const char *column_name);

/* Makes the encoding's kind canonical.  Returns why it cannot, or NULL. */
extern const char *htable_canonical_kind(HtableCodecState *state, HtableCodecKind *kind);

/* Reports bytes in another spelling (22P02, 22007). */
extern bool htable_format_mismatch(const HtableCodec *codec, const char *data, Size len, HtableBadValue *bad);

/* ---- codec.c ---- */

/* Raises 22P05 if the value has a character that would come back from UTF-8 as another. */
extern void htable_check_characters(HtableCodec *codec, Datum value);

/* ---- codec_offset.c ---- */

extern void htable_offset_append(const HtableCodec *codec, int64 number, StringInfo out);
extern bool htable_offset_get(const HtableCodec *codec, const char *data, Size len, int64 *number, HtableBadValue *bad);

/* These are for smallint, integer, and the types whose Datum is an int64. */
extern bool htable_decode_offset(HtableCodec *codec, const char *data, Size len, Datum *value, HtableBadValue *bad);
extern void htable_encode_offset(HtableCodec *codec, Datum value, StringInfo out);

/* ---- codec_postgres.c and codec_postgres_text.c ---- */

/* The encoding lacks only the internal types whose input function accepts nothing. */
extern bool htable_postgres_has_type(Oid typid);

/* Reports bytes that the encoding does not write (22P03). */
extern bool htable_postgres_malformed(HtableCodec *codec, const char *data, Size len, HtableBadValue *bad);

/* Raises 22023 for a value that a row key cannot tell from an equal one. */
extern void htable_postgres_refuse_twin(const char *shown, const char *hint) pg_attribute_noreturn();

/* ---- codec_io.c, for the decoders ---- */

/* Would the column's numeric(p,s) keep all digits of a finite number that has no trailing zeros after the point? */
extern bool htable_numeric_fits_scale(const HtableCodecState *state, const char *text);

/* Returns the microseconds of one step of a time's or timestamp's precision, or 0 if it has all digits. */
extern int64 htable_precision_step(const HtableCodec *codec);

/* Wrong length: 22P03. */
extern bool htable_bad_length(HtableBadValue *bad, Size len, int expected);

/* A C string through the type's input function, under fixed settings. */
extern bool htable_input(HtableCodecState *state, char *string, Datum *value,
						 HtableBadValue *bad);

/* A value through the type's output function, under fixed settings. */
extern char *htable_output(HtableCodecState *state, Datum value);

/*
 * Timestamps as milliseconds since 1970.  Reading: 22008 beyond PostgreSQL's
 * range.  Writing raises rather than rounds: a key that is a little off is
 * another key.
 */
extern bool htable_timestamp_from_ms(HtableCodec *codec, int64 ms, Datum *value,
									 HtableBadValue *bad);
extern int64 htable_timestamp_to_ms(HtableCodec *codec, Datum value);

/* Raises 22008 for a timestamp that PostgreSQL has rounded, by a precision, beyond its own range. */
extern void htable_timestamp_check(Timestamp finite);

/* The base type's decoder, then the domain's constraints (23514, 23502). */
extern bool htable_decode_domain(HtableCodec *codec, const char *data, Size len,
								 Datum *value, HtableBadValue *bad);

/* ---- codec_text.c: strings have the same bytes in every encoding ---- */

extern bool htable_decode_text(HtableCodec *codec, const char *data, Size len,
							   Datum *value, HtableBadValue *bad);
extern bool htable_decode_varchar(HtableCodec *codec, const char *data, Size len,
								  Datum *value, HtableBadValue *bad);
extern bool htable_decode_bpchar(HtableCodec *codec, const char *data, Size len,
								 Datum *value, HtableBadValue *bad);
extern bool htable_decode_bytea(HtableCodec *codec, const char *data, Size len,
								Datum *value, HtableBadValue *bad);
extern void htable_encode_text(HtableCodec *codec, Datum value, StringInfo out);
extern void htable_encode_bytea(HtableCodec *codec, Datum value, StringInfo out);

/* Shared by encodings: a boolean as one byte, or as "true" and "false"; char(n) without its trailing spaces. */
extern bool htable_decode_bool_byte(HtableCodec *codec, const char *data, Size len, Datum *value, HtableBadValue *bad);
extern void htable_encode_bool_word(HtableCodec *codec, Datum value, StringInfo out);
extern void htable_bound_bpchar(HtableCodec *codec, Datum value, StringInfo out);

/* Types without a decoder of their own: the form of their input and output functions. */
extern bool htable_decode_other(HtableCodec *codec, const char *data, Size len,
								Datum *value, HtableBadValue *bad);
extern void htable_encode_other(HtableCodec *codec, Datum value, StringInfo out);

/* ---- codec_array.c ---- */

extern Datum htable_array_make(const HtableCodec *element, Datum *values, bool *nulls, int n);

/* Elements of a value of the codec, and their number.  0A000: more than one dimension. */
extern int	htable_array_take(const HtableCodec *codec, Datum value, Datum **values, bool **nulls);

/* ---- codec_hive.c, for codec_json.c too ---- */

/* bytea as base64 without line breaks: 22P02. */
extern bool htable_decode_base64(const char *data, Size len, Datum *value, HtableBadValue *bad);
extern void htable_encode_base64(HtableCodec *codec, Datum value, StringInfo out);

/*
 * A date or timestamp as "2024-02-29 12:34:56.789", UTC without a zone.
 * Raises 22008 outside the years 1 to 9999.
 */
extern char *htable_output_moment(HtableCodec *codec, Datum value);

#endif							/* HTABLE_CODEC_KIND_H */
