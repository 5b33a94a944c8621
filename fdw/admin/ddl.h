/*
 * ddl.h
 *		Functions that change HBase's tables: what their files share.
 */
#ifndef HTABLE_DDL_H
#define HTABLE_DDL_H

#include "fdw/statistics/statistics.h"

#include "utils/array.h"
#include "utils/jsonb.h"

/* ---- family.c: column families as jsonb ---- */

/*
 * The families of a new table: a name, an array of names, or an object of names
 * and their attributes.  Errors: 22023.
 */
extern rc_family_spec *htable_family_read_all(Jsonb *families, int *n);

/* One family, and the attributes in an object.  Errors: 22023. */
extern rc_family_spec *htable_family_read(const char *name, Jsonb *attributes);

/* ---- ddl.c: what changes have in common ---- */

/* May the function change anything now?  Errors: 25006. */
extern void htable_ddl_check_writable(const char *function);

/* Raises 0A000 for a table of the namespace "hbase". */
extern void htable_ddl_check_not_system(const char *table_name);

/* The connection of a server that may be written to.  Errors: 42704, 42501, 55000. */
extern HtableConnection *htable_ddl_acquire(const char *server_name);

/* The declaration of a foreign table that is an argument; locks it.  Errors: 42P01, 42809, 42501 without SELECT. */
extern HtableMapping *htable_ddl_readable(Oid foreign);

/* These do the work of the SQL functions, for a table's name in UTF-8.  The caller makes the checks above. */
extern void htable_ddl_create_table(HtableConnection *connection, const char *table_name, rc_family_spec *families, int nfamilies,
									ArrayType *split_keys);
extern void htable_ddl_drop_table(HtableConnection *connection, const char *table_name, bool disable);
extern void htable_ddl_change_family(HtableConnection *connection, const char *table_name, rc_family_change action, rc_family_spec *family);

/* ---- split_keys.c ---- */

extern PGDLLEXPORT Datum htable_split_keys(PG_FUNCTION_ARGS);

/* ---- endpoint_checks.c ---- */

/* Returns the Java class of "multirow" or "aggregate".  Errors: 22023. */
extern const char *htable_endpoint_class(const char *name);

/* Returns the argument "families" without ":multirow", and sets *class if that asks for the endpoint. */
extern Jsonb *htable_endpoint_take(Jsonb *families, const char **class);

/* Raises 55000 unless every live region server is shown to have the class. */
extern void htable_endpoint_require_class(HtableConnection *connection, const char *class);

/* Does HBase check permissions or labels, which the reads of an endpoint ignore?  In doubt it does. */
extern bool htable_endpoints_reveal_cells(HtableConnection *connection);

/* Warns of that, and of an endpoint that has no effect. */
extern void htable_endpoint_review(HtableConnection *connection, const char *table_name, const char *class);

#endif							/* HTABLE_DDL_H */
