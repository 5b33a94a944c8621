/*
 * import.h
 *		Declarations shared by the files that implement IMPORT FOREIGN SCHEMA.
 */
#ifndef HTABLE_IMPORT_H
#define HTABLE_IMPORT_H

#include "fdw/core/phoenix/phoenix.h"
#include "fdw/read/plan/plan.h"

#include "catalog/pg_collation.h"
#include "nodes/parsenodes.h"

/* State of one IMPORT FOREIGN SCHEMA statement. */
typedef struct HtableImport
{
	ImportForeignSchemaStmt *stmt;
	HtableImportOptions *options;
	HtableConnection *connection;
	const char *snapshot;		/* name of the snapshot if the remote schema is one; else NULL */
	MemoryContext context;		/* memory context of `commands`, `names` and `offered` */
	List	   *commands;		/* CREATE FOREIGN TABLE commands to return to PostgreSQL */
	List	   *names;			/* names of the foreign tables imported so far */
	List	   *offered;		/* all table names that LIMIT TO and EXCEPT were compared with */
	bool		has_bytea;		/* some sampled column has been declared as bytea */
	bool		has_c_collation;	/* some column has been declared with HTABLE_COLLATE_C */
} HtableImport;

#define HTABLE_COLLATE_C	" COLLATE pg_catalog.\"C\""

/*
 * Returns the clause for a text column.  "C" knows only ASCII letters, so it is chosen only for a key that is not known
 * to have others, and that would otherwise lose its ranges and order.
 */
static inline const char *
htable_import_collate_clause(const HtableImportOptions *options, bool may_be_ascii_key)
{
	bool		uses_c = options->collation == HTABLE_IMPORT_COLLATION_C;

	if (options->collation == HTABLE_IMPORT_COLLATION_AUTO)
		uses_c = may_be_ascii_key && !htable_collation_is_bytewise(DEFAULT_COLLATION_OID);
	return uses_c ? HTABLE_COLLATE_C : "";
}

/* ---- import.c ---- */

extern List *htableImportForeignSchema(ImportForeignSchemaStmt *stmt, Oid serverid);

/* ---- import_result.c ---- */

/* Returns a copy of the name, in lower case if the import option `case` asks for that. */
extern char *htable_import_case(HtableImportCase name_case, const char *identifier);

/* Truncates a name to the maximum length of an identifier, less `reserved_bytes` bytes. */
extern char *htable_import_clip(const char *identifier, int reserved_bytes);

/* Returns a column name that is not taken: `wanted`, else with the suffix, else with the suffix and a number. */
extern char *htable_import_column_name(const List *taken, const char *wanted, const char *suffix);

/*
 * Returns the foreign table's name for a remote table, or NULL if LIMIT TO or EXCEPT excludes it, or if
 * the name is taken or too long (which gives a notice).  `source_description` describes the table in messages.
 */
extern char *htable_import_name(HtableImport *import, const char *source_table_name, const char *source_description);

/* Adds a CREATE FOREIGN TABLE command, and the name of its table, to the import's result. */
extern void htable_import_add(HtableImport *import, const char *table_name, const char *create_sql);

/* Runs CREATE FOREIGN TABLE now and returns the OID.  PostgreSQL would run it too late for comments to be added. */
extern Oid	htable_import_create(HtableImport *import, const char *table_name, const char *create_sql);

/* Gives a notice for each name in LIMIT TO or EXCEPT that is not among the table names `offered`. */
extern void htable_import_report_unmatched(const ImportForeignSchemaStmt *stmt, List *offered);

/* Gives the notice "skipped <what>: <reason>". */
extern void htable_import_skip(const char *source_description, const char *reason);

/* ---- import_phoenix.c ---- */

/* Imports the tables and views of a Phoenix schema. */
extern void htable_import_phoenix(HtableImport *import, HtableCatalogue *catalogue, List *tables);

#endif							/* HTABLE_IMPORT_H */
