/*
 * import.h
 *		What the files of IMPORT FOREIGN SCHEMA share.
 */
#ifndef HTABLE_IMPORT_H
#define HTABLE_IMPORT_H

#include "fdw/phoenix/phoenix.h"
#include "fdw/plan/plan.h"

#include "nodes/parsenodes.h"

typedef struct HtableImport
{
	ImportForeignSchemaStmt *stmt;
	HtableImportOptions *options;
	HtableConnection *connection;
	const char *snapshot;		/* NULL: the remote schema is none */
	MemoryContext context;		/* of the result */
	List	   *commands;
	List	   *names;			/* of the foreign tables so far */
	List	   *offered;		/* all names that LIMIT TO and EXCEPT were compared with */
} HtableImport;

/* ---- import.c ---- */

extern List *htableImportForeignSchema(ImportForeignSchemaStmt *stmt, Oid serverid);

/* ---- import_result.c ---- */

/* A name as the option `case` wants it. */
extern char *htable_import_case(HtableImportCase name_case, const char *name);

/* Cuts a name to what PostgreSQL can hold, less `room` bytes. */
extern char *htable_import_clip(const char *name, int room);

/* Returns the wanted name if it is free; else it appends the suffix, and then a number if that is not enough. */
extern char *htable_import_column_name(const List *taken, const char *wanted, const char *suffix);

/*
 * What the foreign table for a table is called, or NULL: it is not wanted, or
 * cannot be (and a notice said so).  `what` is the table as messages name it.
 */
extern char *htable_import_name(HtableImport *import, const char *name, const char *what);

/* Adds a foreign table of that name to the result. */
extern void htable_import_add(HtableImport *import, const char *name, const char *command);

/* Creates the table at once instead.  PostgreSQL would run the command too late for comments to be added. */
extern Oid	htable_import_create(HtableImport *import, const char *name, const char *command);

/* Raises a notice for each name of LIMIT TO or EXCEPT that is not among these strings. */
extern void htable_import_report_unmatched(const ImportForeignSchemaStmt *stmt, List *offered);

/* "skipped <what>: <reason>". */
extern void htable_import_skip(const char *what, const char *reason);

/* ---- import_phoenix.c ---- */

/* Declares the tables and views of a schema of Phoenix's. */
extern void htable_import_phoenix(HtableImport *import, HtableCatalogue *catalogue, List *tables);

#endif							/* HTABLE_IMPORT_H */
