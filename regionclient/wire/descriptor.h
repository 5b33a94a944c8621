/*
 * descriptor.h
 *		Parses the master's responses about tables: descriptors, states and lists of names.
 *
 * No I/O.  Each result is one block of host memory, never larger than the given limit, whatever the response
 * contains.
 */
#ifndef RC_DESCRIPTOR_H
#define RC_DESCRIPTOR_H

#include "regionclient/base/bytes.h"

/*
 * Parses a GetTableDescriptorsResponse for one table.  Returns RC_TABLE_MISSING if it is empty, RC_PROTOCOL if it is
 * malformed or describes other tables, or RC_TOO_LARGE.
 */
extern rc_status rc_descriptor_parse(const rc_host *host, size_t limit, rc_bytes table,
									 rc_bytes message, rc_table_desc **desc, rc_error *err);

/*
 * Finds a family in a GetTableDescriptorsResponse for one table.  *schema is the serialized ColumnFamilySchema, or
 * empty if the table has no such family.  *nfamilies is the table's number of families.  Fails like
 * rc_descriptor_parse.
 */
extern rc_status rc_descriptor_find_family(rc_bytes table, rc_bytes message, rc_bytes family,
										   rc_bytes *schema, size_t *nfamilies, rc_error *err);

/* Reads a GetTableStateResponse: is the table enabled, or about to be? */
extern rc_status rc_descriptor_parse_state(rc_bytes message, bool *enabled, rc_error *err);

/* Reads a GetTableNamesResponse. */
extern rc_status rc_descriptor_parse_names(const rc_host *host, size_t limit, rc_bytes message,
										   rc_table_list **list, rc_error *err);

/* Reads a GetCompletedSnapshotsResponse. */
extern rc_status rc_descriptor_parse_snapshots(const rc_host *host, size_t limit, rc_bytes message,
											   rc_table_list **list, rc_error *err);

/* Finds the table's TableSchema in the master's answer. */
extern rc_status rc_descriptor_schema(rc_bytes table, rc_bytes message, rc_bytes *schema, rc_error *err);

/*
 * Allocates a zeroed block for a parsed response, which remembers its host for rc_result_block_free.  Returns NULL
 * with RC_TOO_LARGE or RC_NO_MEMORY in *err.
 */
extern void *rc_result_block_alloc(const rc_host *host, size_t limit, size_t size, rc_error *err);
extern void rc_result_block_free(void *result);

#endif							/* RC_DESCRIPTOR_H */
