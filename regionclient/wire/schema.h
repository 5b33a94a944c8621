/*
 * schema.h
 *		Serializes table and family definitions for requests to the master.
 *
 * No I/O.  The counterpart of descriptor.h, which parses them.
 */
#ifndef RC_SCHEMA_H
#define RC_SCHEMA_H

#include "regionclient/base/bytes.h"

/* Appends a TableSchema.  Check out->failed. */
extern void rc_schema_put_table(rc_buf *out, rc_bytes table, const rc_family_spec *families,
								size_t nfamilies);

/*
 * Appends a ColumnFamilySchema.  `old` is the family's current schema, or empty; settings that `family` does not
 * specify are copied from it.  Returns false if `old` is malformed.
 */
extern bool rc_schema_put_family(rc_buf *out, const rc_family_spec *family, rc_bytes old);

/*
 * Appends the fields of the TableSchema `old`, which may be empty, adding or removing a coprocessor from the servers'
 * class path.  *had says whether `old` listed that coprocessor.  Returns false if `old` is malformed.
 */
extern bool rc_schema_put_coprocessor(rc_buf *out, rc_bytes old, const char *class, bool enabled, bool *had);

#endif							/* RC_SCHEMA_H */
