/*
 * ddl.h
 *		Declarations shared by the SQL functions that change HBase's tables.
 */
#ifndef HTABLE_DDL_H
#define HTABLE_DDL_H

#include "fdw/read/statistics/statistics.h"

#include "utils/array.h"
#include "utils/jsonb.h"

/* ---- family.c: column families as jsonb ---- */

/*
 * Parses the families of a new table from jsonb: a name, an array of names, or an object of names and their
 * attributes.  Errors: 22023.
 */
extern rc_family_spec *htable_family_read_all(Jsonb *families, int *n);

/* Parses one family's name, and its attributes from a jsonb object.  Errors: 22023. */
extern rc_family_spec *htable_family_read(const char *name, Jsonb *attributes);

/* Adds the codec of the server option "compression", if that is set. */
extern void htable_family_use_server_compression(rc_family_spec *family, HtableConnection *connection);

/* ---- chores.c ---- */

/* Flushes or compacts a table.  An error of HBase is stored in *failure, or raised if that is NULL. */
extern rc_status htable_run_chore(HtableConnection *connection, const char *table_name, rc_chore_kind kind, bool wait,
								  rc_error *failure);

/* ---- overview.c ---- */

/* Flushes a table, and returns the size of its files and MemStores, or -1 if HBase does not tell it. */
extern int64 htable_table_megabytes(HtableConnection *connection, const char *table_name);

/* Returns when a table's oldest region was created, in ms since 1970 by HBase's clock; or PG_INT64_MAX. */
extern int64 htable_oldest_region_time(HtableConnection *connection, const char *table_name);

/* ---- ddl.c: checks and steps that all changes share ---- */

/* Raises 22004 if an argument of the SQL function is NULL. */
extern void htable_require_argument(FunctionCallInfo fcinfo, int position, const char *name);

/* Raises 25006 if the SQL function may not change HBase now. */
extern void htable_ddl_check_writable(const char *function);

/* Raises 0A000 for a table of the namespace "hbase". */
extern void htable_ddl_check_not_system(const char *table_name);

/* Acquires a writable foreign server's connection, for htable_session_release_owned.  Errors: 42704, 42501, 55000. */
extern HtableConnection *htable_ddl_acquire(const char *server_name);

/*
 * Locks a foreign table that was passed as an argument, and returns its mapping.  Errors: 42P01, 42809, and 42501
 * without SELECT.
 */
extern HtableMapping *htable_ddl_readable(Oid foreign);

/*
 * Create or drop an HBase table, or change a family; table_name is in UTF-8. The caller must first make the
 * htable_ddl_check_* checks.
 */
extern void htable_ddl_create_table(HtableConnection *connection, const char *table_name, rc_family_spec *families,
									int nfamilies, ArrayType *split_keys);
extern void htable_ddl_drop_table(HtableConnection *connection, const char *table_name, bool disable);
extern void htable_ddl_change_family(HtableConnection *connection, const char *table_name, rc_family_change action,
									 rc_family_spec *family);
extern void htable_ddl_clone_snapshot(HtableConnection *connection, const char *table_name, const char *snapshot);

/* Returns the name of a namespace in UTF-8, or raises 22023. */
extern const char *htable_ddl_namespace_name(const char *name);

/* Creates the namespace of a table if it is missing. */
extern void htable_ddl_ensure_namespace(HtableConnection *connection, const char *table_name);

/* ---- snapshot_calls.c ---- */

/* Takes a snapshot with a ttl in seconds, or deletes it if table_name is NULL.  Both names are in UTF-8. */
extern rc_status htable_request_snapshot(HtableConnection *connection, const char *table_name, const char *name,
										 int64 ttl, rc_error *err);

/* Raises the error of such a request.  Here the snapshot's name is in the database's encoding. */
extern void htable_raise_snapshot_failure(HtableConnection *connection, const char *table_name, const char *name,
										  const rc_error *err) pg_attribute_noreturn();

/* ---- split_keys.c ---- */

extern PGDLLEXPORT Datum htable_split_keys(PG_FUNCTION_ARGS);
extern int	htable_regions_for_new_table(int64 bytes);

/* ---- endpoint_checks.c ---- */

/* Returns the Java class of "multirow" or "aggregate".  Errors: 22023. */
extern const char *htable_endpoint_class(const char *name);

/*
 * Returns the jsonb argument "families" without the entry ":multirow", and sets *coprocessor_class if that entry asks
 * for the coprocessor endpoint.
 */
extern Jsonb *htable_endpoint_take(Jsonb *families_json, const char **coprocessor_class);

/* Raises 55000 unless a probe shows that every live region server can load the Java class. */
extern void htable_endpoint_require_class(HtableConnection *connection, const char *class);

/* Could a coprocessor endpoint reveal cells that HBase's permissions or labels hide?  Returns true if in doubt. */
extern bool htable_endpoints_reveal_cells(HtableConnection *connection);

/* Warns if a table's coprocessor endpoint may reveal hidden cells, or cannot be called. */
extern void htable_endpoint_review(HtableConnection *connection, const char *table_name, const char *class);

#endif							/* HTABLE_DDL_H */
