/*
 * schema.h
 *		Definitions of tables and families, as requests to the master hold them.
 *
 * Pure: what is wanted in, bytes of messages out; the counterpart of
 * descriptor.h.
 */
#ifndef RC_SCHEMA_H
#define RC_SCHEMA_H

#include "regionclient/base/bytes.h"

/* Appends a TableSchema.  Check out->failed. */
extern void rc_schema_put_table(rc_buf *out, rc_bytes table, const rc_family_spec *families,
								size_t nfamilies);

/*
 * Appends a ColumnFamilySchema.  `old`, unless empty, is the one that the family
 * has: what the specification does not name is taken over from it as it is.
 * False: `old` is malformed.
 */
extern bool rc_schema_put_family(rc_buf *out, const rc_family_spec *family, rc_bytes old);

/*
 * Appends the fields of the TableSchema `old`, which may be empty, with or without a coprocessor of the servers' class
 * path.  *had tells whether it was there.  False: `old` is malformed.
 */
extern bool rc_schema_put_coprocessor(rc_buf *out, rc_bytes old, const char *class, bool enabled, bool *had);

#endif							/* RC_SCHEMA_H */
