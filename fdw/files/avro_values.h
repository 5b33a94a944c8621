/*
 * avro_values.h
 *		Values of Avro become Datums or JSON.
 *
 * All functions take a value that rc_avro_read has given without a fault, and report a bad value as htable_file_fault does.
 */
#ifndef HTABLE_AVRO_VALUES_H
#define HTABLE_AVRO_VALUES_H

#include "files.h"

/* ---- avro_values.c ---- */

/* A value that goes through JSON may have `limit` bytes of it. */
extern bool htable_avro_value(HtableFileType *type, const rc_avro_value *value, Size limit, NullableDatum *result, HtableBadValue *bad);

/* Returns the type of column that suits a type of Avro, or InvalidOid for null. */
extern Oid	htable_avro_column_type(const rc_avro_type *type, int32 *typmod);

/*
 * Appends the text form of a boolean, a number, or a value of a logical type other than a string.  With `for_json` a
 * timestamp is in the form of to_jsonb.  No setting of the session has any influence.
 */
extern bool htable_avro_text(const rc_avro_value *value, bool for_json, StringInfo out, HtableBadValue *bad);

/* Checks that text is valid UTF-8 without zero bytes. */
extern bool htable_avro_check_text(rc_bytes text, HtableBadValue *bad);

/* ---- avro_json.c ---- */

/* Makes the JSON in the current memory context.  It raises 54000 if that has more than `limit` bytes. */
extern bool htable_avro_json(const rc_avro_value *value, Size limit, rc_bytes *json, HtableBadValue *bad);

/* Does the same for ":record", which must show bad records too: a bad value appears as its stored number or bytes. */
extern rc_bytes htable_avro_record_json(const rc_avro_value *value, Size limit);

#endif							/* HTABLE_AVRO_VALUES_H */
