/*
 * codec_kind.h
 *		Declarations private to the codec_*.c files.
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

/* The functions and properties with which one encoding stores one type. */
typedef struct HtableCodecKind
{
	Oid			typid;
	HtableDecode decode;
	HtableEncode encode;
	bool		canonical;
	HtableKeyOrder key_order;
	int			width;
	HtableEncode encode_bound;	/* encodes a range bound; NULL to use `encode` */
} HtableCodecKind;

/* A codec with the private fields that only the codec_*.c files use. */
typedef struct HtableCodecState
{
	HtableCodec codec;			/* the public part; must be the first field */
	Oid			base_type;		/* the column's type, or the base type of a domain */
	int32		base_typmod;
	Oid			io_type;		/* the type whose I/O functions give the text form; usually base_type */
	/* for a descending codec: the ascending decoder that it wraps; likewise the next two encoders */
	HtableDecode decode_ascending;
	HtableEncode encode_ascending;
	HtableEncode bound_ascending;
	/* with option "null": the encoder before the check that a value's bytes differ from those of NULL */
	HtableEncode encode_unchecked;
	HtableDecode decode_base;	/* for a domain: the decoder of the base type */
	bool		in_key;			/* the column is a part of the row key */
	int			max_written_characters; /* for a VARCHAR of Phoenix with the option "length" */
	HtableCodec *element;		/* for an array: the codec of its elements; see codec_json.c */
	const struct HtableRecordSchema *record;	/* for the encodings "avro" and "protobuf" */
	int64		schema_id;		/* of the Confluent cells so far, plus 1; 0 before the first */
	bool		has_warned;		/* that the JSON of a record may be misleading */
	void	   *domain_checks;	/* domain_check's cache */
	MemoryContext context;		/* lives as long as the codec */
	bool		reads_settings; /* the type's text form depends on settings such as DateStyle */
	bool		reads_clock;	/* the type's input function accepts words such as 'now' */
	bool		input_runs_user_code;	/* see htable_input_runs_user_code */
	bool		is_checked_on_write;	/* a foreign key's query need not check domains; see nested_types.c */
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

/* Returns the one of n kinds that stores this type, or NULL. */
static inline const HtableCodecKind *
htable_find_kind(const HtableCodecKind *kinds, int n, Oid typid)
{
	for (int i = 0; i < n; i++)
	{
		if (kinds[i].typid == typid)
			return &kinds[i];
	}
	return NULL;
}

/* These return the functions with which an encoding stores a base type, or NULL if it does not support the type. */
extern const HtableCodecKind *htable_text_kind(Oid typid);
extern const HtableCodecKind *htable_binary_kind(Oid typid);
extern const HtableCodecKind *htable_ordered_kind(Oid typid);

/*
 * These return the functions with which encoding "phoenix" stores the base type, and set fields of `state`.  They raise
 * HV004 or 22023 for an unsupported type or option.
 */
extern const HtableCodecKind *htable_phoenix_kind(HtableCodecState *state,
												  const HtableColumnOptions *options,
												  const char *column_name);
extern const HtableCodecKind *htable_phoenix_array_kind(HtableCodecState *state,
														const HtableColumnOptions *options,
														const char *column_name);

/* Codec kind for a smallint stored in one byte (option "length"), in encodings "binary" and "hive_binary". */
extern const HtableCodecKind htable_byte_kind;

extern const HtableCodecKind *htable_hive_binary_kind(Oid typid);

/* These return the codec kind for state->base_type in encoding "hive" or "json", and set state->element for arrays. */
extern const HtableCodecKind *htable_hive_kind(HtableCodecState *state, const char *column_name);
extern const HtableCodecKind *htable_json_kind(HtableCodecState *state, const char *column_name);

/* Returns the codec kind for encoding "avro" or "protobuf", and sets state->record.  Errors: 22023. */
extern const HtableCodecKind *htable_record_kind(HtableCodecState *state, const HtableColumnOptions *options,
												 const char *column_name);

/* Returns the codec kind for encoding "binary" with the option "unsigned" or "order" 'desc'.  Errors: HV004, 22023. */
extern const HtableCodecKind *htable_binary_offset_kind(HtableCodecState *state, const HtableColumnOptions *options,
														const char *column_name);

/*
 * These return the codec kind for encoding "postgres", and set fields of `state`.  htable_postgres_kind calls
 * htable_codec_kind_for_text_form for strings and the types that are stored as text.
 */
extern const HtableCodecKind *htable_postgres_kind(HtableCodecState *state);
extern const HtableCodecKind *htable_codec_kind_for_text_form(HtableCodecState *state);

/* Returns the kind of a smallint or integer that has the bytes of a bigint in encoding "postgres". */
extern const HtableCodecKind *htable_wide_integer_kind(HtableCodecState *state);

/* ---- codec_format.c and codec_canonical.c ---- */

/*
 * Returns the functions that store a column with the option "format", and sets fields of `state`.  Raises 22023 if the
 * column cannot have the format.
 */
extern const HtableCodecKind *htable_format_kind(HtableCodecState *state, const HtableColumnOptions *options,
												 const char *column_name);

/*
 * Changes the functions in *kind to accept only one spelling of each value.  Returns NULL, or the reason why that is
 * not possible.
 */
extern const char *htable_make_codec_kind_canonical(HtableCodecState *state, HtableCodecKind *kind);

/* Reports bytes that are not spelled as the codec's format requires (22P02, 22007). */
extern bool htable_report_format_mismatch(const HtableCodec *codec, const char *data, Size len, HtableBadValue *bad);

/* ---- codec.c ---- */

/* Raises 22P05 if a character of the value would not survive the conversion to UTF-8 and back. */
extern void htable_check_characters(HtableCodec *codec, Datum value);

/* ---- codec_offset.c ---- */

extern void htable_offset_binary_append(const HtableCodec *codec, int64 number, StringInfo out);
extern bool htable_offset_binary_read(const HtableCodec *codec, const char *data, Size len, int64 *number,
									  HtableBadValue *bad);

/* These convert smallint, integer, and the types whose Datum is an int64, from and to offset binary. */
extern bool htable_decode_offset_binary(HtableCodec *codec, const char *data, Size len, Datum *value,
										HtableBadValue *bad);
extern void htable_encode_offset_binary(HtableCodec *codec, Datum value, StringInfo out);

/* ---- codec_ordered.c ---- */

/* Appends the text of a numeric as OrderedBytes, rounded to max_digits digits unless that is 0. */
extern void htable_append_ordered_numeric(const char *text, size_t max_digits, StringInfo out);
extern void htable_bound_ordered_numeric(HtableCodec *codec, Datum value, StringInfo out);

/* ---- codec_postgres.c and codec_postgres_text.c ---- */

/* Reports bytes that encoding "postgres" would never write (22P03). */
extern bool htable_postgres_report_malformed(HtableCodec *codec, const char *data, Size len, HtableBadValue *bad);

/* Raises 22023 for a value, such as -0, that a row key would store as an equal but different value. */
extern void htable_postgres_refuse_key_value(const char *shown, const char *hint) pg_attribute_noreturn();

/* ---- nested_types.c ---- */

/* Works as the type's input function, but checks no domain. */
extern Datum htable_input_without_domains(char *string, Oid typid, int32 typmod);

/* ---- codec_io.c, for the decoders ---- */

/* Would the column's numeric(p,s) keep all digits of a finite number that has no trailing zeros after the point? */
extern bool htable_numeric_fits_scale(const HtableCodecState *state, const char *text);

/* Returns the resolution of a time or timestamp column in microseconds, or 0 if it keeps all digits. */
extern int64 htable_precision_step(const HtableCodec *codec);

/* Reports a value that has `len` bytes instead of `expected` (22P03). */
extern bool htable_bad_length(HtableBadValue *bad, Size len, int expected);

/* Converts a C string with the type's input function, under fixed settings. */
extern bool htable_input(HtableCodecState *state, char *string, Datum *value,
						 HtableBadValue *bad);

/* Converts a value with the type's output function, under fixed settings. */
extern char *htable_output(HtableCodecState *state, Datum value);

/*
 * These convert timestamps from and to milliseconds since 1970.  Reading reports 22008 beyond
 * PostgreSQL's range.  Writing raises an error rather than rounding, since a rounded value would be
 * a different row key.
 */
extern bool htable_timestamp_from_ms(HtableCodec *codec, int64 ms, Datum *value,
									 HtableBadValue *bad);
extern int64 htable_timestamp_to_ms(HtableCodec *codec, Datum value);

/* Raises 22008 for a timestamp that PostgreSQL has rounded to a precision, and thereby beyond its valid range. */
extern void htable_timestamp_check(Timestamp finite);

/* Decodes with the base type's decoder, then checks the domain's constraints (23514, 23502). */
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

/* Used by several encodings: a boolean as one byte, or as "true" and "false"; char(n) without trailing spaces. */
extern bool htable_decode_bool_byte(HtableCodec *codec, const char *data, Size len, Datum *value, HtableBadValue *bad);
extern void htable_encode_bool_01(HtableCodec *codec, Datum value, StringInfo out);
extern void htable_encode_bool_word(HtableCodec *codec, Datum value, StringInfo out);
extern void htable_bound_bpchar(HtableCodec *codec, Datum value, StringInfo out);

/* These convert types that have no dedicated decoder, through their input and output functions. */
extern bool htable_decode_other(HtableCodec *codec, const char *data, Size len,
								Datum *value, HtableBadValue *bad);
extern void htable_encode_other(HtableCodec *codec, Datum value, StringInfo out);

/* ---- codec_array.c ---- */

extern Datum htable_array_make(const HtableCodec *element, Datum *values, bool *nulls, int n);

/* Deconstructs an array value, and returns the number of its elements.  Errors: 0A000 for several dimensions. */
extern int	htable_array_take(const HtableCodec *codec, Datum value, Datum **values, bool **nulls);

/* ---- codec_hive.c, for codec_json.c too ---- */

/* These convert bytea from and to base64 without line breaks.  Errors: 22P02. */
extern bool htable_decode_base64(HtableCodec *codec, const char *data, Size len, Datum *value, HtableBadValue *bad);
extern void htable_encode_base64(HtableCodec *codec, Datum value, StringInfo out);

/*
 * Formats a date or timestamp as "2024-02-29 12:34:56.789", in UTC and without a time zone.
 * Raises 22008 outside the years 1 to 9999.
 */
extern char *htable_output_moment(HtableCodec *codec, Datum value);

/* ---- descending order ---- */

/* Converts bytes between ascending and descending order. */
static inline char *
htable_complemented_copy(const char *data, Size len)
{
	char	   *copy = palloc_extended(Max(len, 1), MCXT_ALLOC_HUGE);

	memcpy(copy, data, len);
	rc_ordered_flip((uint8_t *) copy, len);
	return copy;
}

#endif							/* HTABLE_CODEC_KIND_H */
