/*
 * import.h
 *		What the files of IMPORT FOREIGN SCHEMA share.
 */
#ifndef HTABLE_IMPORT_H
#define HTABLE_IMPORT_H

#include "phoenix_catalogue.h"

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
} HtableImport;

/* ---- import.c ---- */

extern List *htableImportForeignSchema(ImportForeignSchemaStmt *stmt, Oid serverid);

/* ---- import_result.c ---- */

/* A name as the option `case` wants it. */
extern char *htable_import_case(HtableImportCase name_case, const char *name);

/* Returns UTF-8 bytes as text of the database, or with escapes if they are no text here. */
extern char *htable_import_text(rc_bytes bytes);

/* Cuts a name to what PostgreSQL can hold, less `room` bytes. */
extern char *htable_import_clip(const char *name, int room);

/*
 * What the foreign table for a table is called, or NULL: it is not wanted, or
 * cannot be (and a notice said so).  `what` is the table as messages name it.
 */
extern char *htable_import_name(HtableImport *import, const char *name, const char *what);

/* Adds a foreign table of that name to the result. */
extern void htable_import_add(HtableImport *import, const char *name, const char *command);

/* "skipped <what>: <reason>". */
extern void htable_import_skip(const char *what, const char *reason);

/* ---- import_phoenix.c ---- */

/* Declares the tables and views of a schema of Phoenix's. */
extern void htable_import_phoenix(HtableImport *import, HtableCatalogue *catalogue, List *tables);

/* ---- phoenix_default.c ---- */

/* Does the column have a default other than NULL? */
extern bool htable_phoenix_has_default(const HtablePhoenixColumn *column);

/*
 * Returns the column's default in the text form of its SQL type, and in *bytes as a cell would hold it.
 * It returns NULL unless the default is a literal that the type holds exactly.
 */
extern char *htable_phoenix_default(const HtablePhoenixColumn *column, const rc_phoenix_info *info, Oid typid, int32 typmod,
									rc_bytes *bytes);

#endif							/* HTABLE_IMPORT_H */
