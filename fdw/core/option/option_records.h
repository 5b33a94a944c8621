/*
 * option_records.h
 *		The schemas of Avro and Protobuf cells.
 */
#ifndef HTABLE_OPTION_RECORDS_H
#define HTABLE_OPTION_RECORDS_H

#include "option.h"
#include "regionclient/avro.h"
#include "regionclient/protobuf.h"

/* The parsed options of a column in encoding "avro" or "protobuf". */
typedef struct HtableRecordSchema
{
	const char *column_name;
	rc_host		host;
	rc_avro_cell_format format;	/* For Protobuf, only the framing and the IDs are set. */
	HtableUnionBranch union_branch;
	rc_protobuf_schema *protobuf;
} HtableRecordSchema;

#define HTABLE_NUMBERED_SCHEMAS_EXAMPLE	"schema '{\"1\": {...}, \"2\": {...}}'"
#define HTABLE_SCHEMA_ARRAY_HINT \
	"A JSON array of schemas is a union. If the writer used none, inline each type where it is first used, " \
	"and number the versions of a schema, as in " HTABLE_NUMBERED_SCHEMAS_EXAMPLE "."

/* Parses a column's schema in the current memory context.  Raises 22023 if it is invalid. */
extern HtableRecordSchema *htable_record_schema(const HtableColumnOptions *options, const char *column_name);

#endif							/* HTABLE_OPTION_RECORDS_H */
