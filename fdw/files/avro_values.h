/*
 * avro_values.h
 * Converts Avro values to Datums.
 *
 * The functions take a value that rc_avro_read has returned without an error.  For an invalid value they fill *bad and
 * return false, or raise the error if `bad` is NULL.
 */
#ifndef HTABLE_AVRO_VALUES_H
#define HTABLE_AVRO_VALUES_H

#include "fdw/core/codec/records.h"
#include "files.h"

/* Converts an Avro value to a Datum of `type`.  `limit` is the maximum size in bytes of any intermediate JSON. */
extern bool htable_avro_to_datum(HtableFileType *type, const rc_avro_value *value, Size limit, NullableDatum *result,
								 HtableBadValue *bad);

/* Returns the PostgreSQL type that corresponds to an Avro type, or InvalidOid for Avro's null. */
extern Oid	htable_avro_column_type(const rc_avro_type *type);

#endif							/* HTABLE_AVRO_VALUES_H */
