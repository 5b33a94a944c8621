/*
 * table_move.h
 *		htable_move and htable_move_back turn a local table into a foreign one with its rows, and back.
 *
 * The relation changes its kind in place.  It keeps its OID, row type and column numbers, so all that refers to it stays
 * as it is.  What a foreign table cannot have is either refused beforehand, or recorded in an option for the way back.
 *
 * The rows are written and verified during the call.  PostgreSQL removes the local files only at COMMIT, so until then
 * an error or ROLLBACK leaves the local table as it was.
 *
 * Read move_out.c first, then move_kind.c and move_target.c.
 */
#ifndef HTABLE_TABLE_MOVE_H
#define HTABLE_TABLE_MOVE_H

#include "fdw/admin/ddl.h"
#include "fdw/migrate/migrate.h"

#include "executor/spi.h"

/* This is one call of either function.  The relation is locked, but not kept open, since its kind changes. */
typedef struct HtableTableMove
{
	Oid			relid;
	Oid			owner;
	char	   *relname;
	char	   *qualified;		/* This is the quoted name with its schema. */
	Oid			caller;			/* This and the next two are restored at the end. */
	int			security;
	int			settings;
	char	   *search_path;	/* The functions of users run with this. */
	List	   *obstacles;		/* Each sentence says why the table cannot be moved. */
	List	   *remedies;		/* The statements that remove obstacles, as String nodes in the order of execution. */

	/* Only htable_move has the following. */
	List	   *key;			/* These are the numbers of the row key's columns.  It is NIL until one is generated. */
	Oid			key_index;		/* The row key replaces this index and its constraint, unless it is InvalidOid. */
	bool		drops_indexes;
} HtableTableMove;

/* The condition on a row of pg_index under which a row key of the same columns can replace the index. */
#define HTABLE_MOVE_INDEX_FITS_KEY \
	"indisunique AND indisvalid AND indimmediate AND NOT indisexclusion " \
	"AND indnatts = indnkeyatts AND indpred IS NULL AND NOT EXISTS (" \
	"  SELECT FROM unnest(indkey, indclass, indcollation) AS k (num, class, coll) JOIN pg_opclass o ON o.oid = class " \
	"  JOIN pg_attribute ON attrelid = $1 AND attnum = num WHERE NOT opcdefault OR coll <> attcollation) "

/* ---- move_call.c: what both functions do alike ---- */

/*
 * Locks the table exclusively, connects to SPI, and becomes the table's owner, with settings that change no result.
 * Errors: 25006, 42P01, 42501, 55006.
 */
extern HtableTableMove *htable_move_enter(Oid relid, const char *function);
extern void htable_move_leave(HtableTableMove *move);

/* Runs a statement with the latest snapshot, in which $1 is the table's OID.  Returns the first column's non-null values as strings. */
extern List *htable_move_run(const HtableTableMove *move, const char *format,...) pg_attribute_printf(2, 3);

/* Sets the caller's search_path behind pg_catalog, for the functions of users.  Pass the result to AtEOXact_GUC. */
extern int	htable_move_use_path(const HtableTableMove *move);

/* Acts as the caller, or as the owner again.  Only statements that run no code of the owner may be run as the caller. */
extern void htable_move_act_as_caller(const HtableTableMove *move, bool as_caller);

/* Runs each of these statements. */
extern void htable_move_run_all(const HtableTableMove *move, List *statements);

/* Return the quoted names of these columns with commas, and the numbers of the columns that have stored values. */
extern char *htable_move_column_names(Oid relid, List *attnums);
extern List *htable_move_stored_columns(Oid relid);

/* Lets queries of the foreign table read all rows or fail, whatever its server's options are.  False undoes that. */
extern void htable_move_read_whole(Oid relid, bool whole);

/* ---- move_obstacles.c ---- */

/* These add to move->obstacles what the table would lose as a foreign table, and as a local one. */
extern void htable_move_find_obstacles(HtableTableMove *move);
extern void htable_move_find_obstacles_back(HtableTableMove *move);

/* Adds an obstacle that lies in the type of a column. */
extern void htable_move_refuse_column(HtableTableMove *move, AttrNumber attnum, char *sentence);

/* Does a view, rule, policy or SQL function body use the whole rows of the table? */
extern bool htable_move_has_whole_row_users(const HtableTableMove *move);

/* Raises 0A000 with all obstacles and their remedies, if there are any. */
extern void htable_move_refuse(const HtableTableMove *move, const char *where);

/* ---- move_report.c ---- */

/* Tells what differs now that the table is a foreign one. */
extern void htable_move_report(const HtableTableMove *move);

/* ---- move_definition.c: the option local_definition ---- */

/* Returns the option's value.  Call it before anything is changed. */
extern char *htable_move_describe(const HtableTableMove *move);

/* Returns the option without the tablespaces and names that cannot be used any more, of which it gives notice. */
extern char *htable_move_usable_definition(const HtableTableMove *move, const char *definition);

/* Applies the option before the rows are inserted, and after that.  `key` has the numbers of the row key's columns. */
extern void htable_move_restore_storage(const HtableTableMove *move, const char *definition);
extern void htable_move_restore_key(const HtableTableMove *move, const char *definition, List *key);

/* Makes these columns NOT NULL.  Errors: 23502. */
extern void htable_move_set_not_null(const HtableTableMove *move, List *key);

/* Adds a primary key or unique constraint with the default name. */
extern void htable_move_add_key(const HtableTableMove *move, List *key, bool is_primary);

/* ---- move_kind.c: the changes of the catalog ---- */

/* This declares a foreign table.  The options are DefElems, and those of columns are indexed by attnum - 1. */
typedef struct HtableMoveDeclaration
{
	char	   *server_name;
	List	   *options;
	List	  **column_options;
	int			natts;
} HtableMoveDeclaration;

/* Makes a foreign table with the columns of a local one, but without its constraints, defaults and triggers. */
extern Oid	htable_move_make_twin(Oid relid, const HtableMoveDeclaration *declaration);

/* The local table must have no indexes.  Its files are removed at COMMIT. */
extern void htable_move_make_foreign(Oid relid, const HtableMoveDeclaration *declaration);

/* The foreign table becomes an empty local one. */
extern void htable_move_make_local(Oid relid);

/* ---- move_plans.c ---- */

/* Until the transaction ends, plans that take the relation for another kind than it has are refused (55006). */
extern void htable_move_watch_plans(Oid relid);
extern void htable_move_check_plan(const PlannedStmt *plan);
extern void htable_move_forget_plans(void);

/* ---- move_target.c: the HBase table ---- */

#define HTABLE_MOVE_FAMILY	"d"

/*
 * Locks the name, and returns whether a failed move has left a table of it, which may be replaced.  It raises 42P07 if
 * any other table has the name.
 */
extern bool htable_move_claim(HtableConnection *connection, const char *table_name);

/* Creates the claimed table.  COMMIT marks it as complete. */
extern void htable_move_create(HtableConnection *connection, const HtableTableMove *move, const char *table_name,
							   bool replaces, ArrayType *split_keys);

/* Has the current subtransaction moved the relation to this table?  Its ROLLBACK then restores the local rows. */
extern bool htable_move_is_uncommitted(Oid relid, const char *table_name);

/* Marks the tables of the transaction's moves as complete. */
extern void htable_move_complete(void);

/* The abort of a subtransaction, and the end of the transaction.  Neither raises an error. */
extern void htable_move_at_subabort(SubTransactionId id);
extern void htable_move_at_end(bool committed);

#endif							/* HTABLE_TABLE_MOVE_H */
