/*
 * avro_values.h
 * Converts Avro values to Datums or JSON.
 *
 * The functions take a value that rc_avro_read has returned without an error.  For an invalid value they fill *bad and
 * return false, or raise the error if `bad` is NULL.
 */
#ifndef HTABLE_AVRO_VALUES_H
#define HTABLE_AVRO_VALUES_H

#include "files.h"

/* ---- avro_values.c ---- */

/* Converts an Avro value to a Datum of `type`.  `limit` is the maximum size in bytes of any intermediate JSON. */
extern bool htable_avro_to_datum(HtableFileType *type, const rc_avro_value *value, Size limit, NullableDatum *result,
								 HtableBadValue *bad);

/* Returns the PostgreSQL type that corresponds to an Avro type, or InvalidOid for Avro's null. */
extern Oid	htable_avro_column_type(const rc_avro_type *type, int32 *typmod);

/*
 * Appends the text form of a boolean, a number, or a value of a logical type other than a string.  With `for_json`,
 * timestamps are formatted as by to_jsonb.  The output does not depend on the session's settings.
 */
extern bool htable_avro_append_text_form(const rc_avro_value *value, bool for_json, StringInfo out,
										 HtableBadValue *bad);

/*
 * Returns true if text is valid UTF-8 without zero bytes.  Otherwise fills *bad, or raises an error if `bad` is NULL.
 */
extern bool htable_avro_check_utf8(rc_bytes text, HtableBadValue *bad);

/* ---- avro_json.c ---- */

/* Converts a value to JSON in the current memory context.  Raises SQLSTATE 54000 if the JSON exceeds `limit` bytes. */
extern bool htable_avro_to_json(const rc_avro_value *value, Size limit, rc_bytes *json, HtableBadValue *bad);

/*
 * Like htable_avro_to_json, for the column ":record", which must show invalid records too: an invalid value appears as
 * its stored number or bytes.
 */
extern rc_bytes htable_avro_to_json_lenient(const rc_avro_value *value, Size limit);

#endif							/* HTABLE_AVRO_VALUES_H */
