/*
 * records.h
 *		Converts records of Avro and Protobuf to JSON, for cells and for landing files.
 *
 * The Avro functions take a value that rc_avro_read has returned without an error.  For an invalid value they fill *bad
 * and return false, or raise the error if `bad` is NULL.
 */
#ifndef HTABLE_RECORDS_H
#define HTABLE_RECORDS_H

#include "codec.h"
#include "regionclient/avro.h"

/* ---- json_builder.c ---- */

/* Builds one JSON value, as text in UTF-8 or as jsonb.  The caller sets the fields up to `limit_bad`. */
typedef struct HtableJsonBuilder
{
	bool		is_jsonb;
	int64		bytes_left;		/* How much the value may still grow, roughly in bytes of its text. */
	int64		values_left;	/* How many more keys and values it may get. */
	HtableBadValue *bad;		/* Receives an invalid string; if it is NULL, that is an error. */
	HtableBadValue *limit_bad;	/* Likewise for an exceeded limit (54000). */

	StringInfoData text;
	CompatJsonbState jsonb;
	JsonbValue	scalar;			/* The jsonb value, if it is no object or array. */
	JsonbIteratorToken previous;	/* The last token; WJB_DONE at the beginning. */
} HtableJsonBuilder;

/* These return false after a failure.  With jsonb, strings must stay valid until the value is finished. */
extern bool htable_json_bracket(HtableJsonBuilder *json, JsonbIteratorToken bracket);
extern bool htable_json_string(HtableJsonBuilder *json, rc_bytes utf8, bool is_key);
extern bool htable_json_bytes(HtableJsonBuilder *json, rc_bytes bytes, bool is_key);
extern bool htable_json_integer(HtableJsonBuilder *json, int64 number);
extern bool htable_json_number(HtableJsonBuilder *json, const char *text);
extern bool htable_json_float(HtableJsonBuilder *json, double number, bool is_single);
extern bool htable_json_boolean(HtableJsonBuilder *json, bool value);
extern bool htable_json_null(HtableJsonBuilder *json);

/* Returns the value as a Datum: of jsonb, or otherwise of text or json. */
extern bool htable_json_finish(HtableJsonBuilder *json, Datum *value);

/* ---- avro_text.c ---- */

extern bool htable_avro_to_date(const rc_avro_value *value, DateADT *date, HtableBadValue *bad);
extern bool htable_avro_to_time(const rc_avro_value *value, TimeADT *time, HtableBadValue *bad);
extern bool htable_avro_to_timestamp(const rc_avro_value *value, Timestamp *timestamp, HtableBadValue *bad);

/*
 * Appends the text form of a boolean, a number, or a value of a logical type other than a string.  With `for_json`,
 * timestamps are formatted as by to_jsonb.  The output does not depend on the session's settings.
 */
extern bool htable_avro_append_text_form(const rc_avro_value *value, bool for_json, StringInfo out,
										 HtableBadValue *bad);

/* Checks that text is valid UTF-8 without zero bytes. */
extern bool htable_avro_check_utf8(rc_bytes text, HtableBadValue *bad);

/* ---- avro_json.c ---- */

typedef struct HtableAvroStyle
{
	bool		names_branches;	/* The value of a union appears in an object, whose one key names its branch. */
	bool		raw_fallback;	/* An invalid value appears as its stored number or bytes. */
} HtableAvroStyle;

/* Adds a value to a builder. */
extern bool htable_avro_build_json(HtableJsonBuilder *json, const rc_avro_value *value, HtableAvroStyle style);

/* Converts a value to JSON in the current memory context.  Raises SQLSTATE 54000 if the JSON exceeds `limit` bytes. */
extern bool htable_avro_to_json(const rc_avro_value *value, Size limit, HtableAvroStyle style, rc_bytes *json,
								HtableBadValue *bad);

#endif							/* HTABLE_RECORDS_H */
