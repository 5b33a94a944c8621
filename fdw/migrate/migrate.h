/*
 * migrate.h
 *		ALTER TABLE gives a foreign table the result that a local table would have, or fails.
 *
 * PostgreSQL changes only the catalog for a foreign table: it neither rewrites nor verifies
 * rows.  An event trigger therefore compares each affected table with its state before the
 * statement.  It adds options so that the same cells keep their meaning, reads the rows that
 * PostgreSQL would have verified, and refuses what would need a rewrite.  It never writes to
 * HBase, so ROLLBACK undoes a migration in every write mode.
 *
 * Read migrate.c first.
 */
#ifndef HTABLE_MIGRATE_H
#define HTABLE_MIGRATE_H

#include "fdw/statistics/audit.h"

#include "nodes/parsenodes.h"

/* A column that the statement has dropped. */
typedef struct HtableDroppedColumn
{
	char	   *name;
	List	   *options;
	bool		is_virtual;
} HtableDroppedColumn;

/* One foreign table after a statement, and what it was before. */
typedef struct HtableMigration
{
	Relation	rel;
	bool		redeclares;		/* ALTER FOREIGN TABLE; for a moved table, only if it sets options. */
	bool		may_leave_rows; /* ALTER FOREIGN TABLE: existing rows need not get the values of columns. */
	Bitmapset  *redeclared;		/* The statement sets the options of these columns. */

	HtableColumnType *before;	/* Indexed by attnum - 1; added and dropped columns have no type. */
	Oid		   *collations;		/* The earlier collations, likewise. */
	List	   *dropped;		/* HtableDroppedColumn */
	List	   *valid_checks;	/* The OIDs of the CHECK constraints that were valid before. */
} HtableMigration;

/* Is the column only a new declaration of the same bytes, which is taken on trust? */
static inline bool
htable_migration_trusts(const HtableMigration *migration, AttrNumber attnum)
{
	return migration->redeclares || bms_is_member(attnum, migration->redeclared);
}

static inline Form_pg_attribute
htable_migration_attribute(const HtableMigration *migration, AttrNumber attnum)
{
	return TupleDescAttr(RelationGetDescr(migration->rel), attnum - 1);
}

/* ---- migrate_catalog.c ---- */

/* Returns the OIDs of our foreign tables among a relation and its descendants. */
extern List *htable_migrate_tables_below(Oid relid);

/* Is the relation a foreign table of this wrapper?  Unlike htable_has_relation, it accepts a wrapper without handler. */
extern bool htable_migrate_is_of_wrapper(Oid relid);

/* Is the relation a foreign table on an HBase table or snapshot?  Has htable_move made it? */
extern bool htable_migrate_is_our_table(Oid relid);
extern bool htable_migrate_is_moved(Oid relid);

/* Does the statement set options of a foreign table or its columns? */
extern bool htable_migrate_sets_options(const AlterTableStmt *stmt);

/* Does the statement add, set or drop one of these options of the table?  Commas separate the names. */
extern bool htable_migrate_sets_option(const AlterTableStmt *stmt, const char *names);

extern bool htable_migrate_is_restoring(void);

/* Returns the way around a refused migration: the given hint, or that for a moved table. */
extern const char *htable_migrate_hint(Oid relid, const char *unless_moved);

/* Opens the table and reads what it was before the command with this ID. */
extern HtableMigration *htable_migration_begin(Oid relid, CommandId start);
extern void htable_migration_end(HtableMigration *migration);

/* Returns the value of an option in a list, or NULL. */
extern const char *htable_migrate_value(List *options, const char *name);

/* These get and set an option of a column, or of the table if attnum is 0.  NULL means no option. */
extern const char *htable_migrate_option(Oid relid, AttrNumber attnum, const char *name);
extern void htable_migrate_set_option(Oid relid, AttrNumber attnum, const char *name, const char *value);

/* ---- migrate_rows.c ---- */

/* A search through all rows of a foreign table. */
typedef struct HtableRowSearch
{
	HtableMapping *mapping;
	HtableMapping *earlier;		/* If it is not NULL, each row is also decoded with it. */
	List	   *attnos;			/* Only these columns are decoded. */

	/* A slot is NULL if its mapping skips the row.  Without this function every row matches. */
	bool		(*matches) (void *arg, TupleTableSlot *slot, TupleTableSlot *earlier);
	void	   *arg;
	HtableAudit *audit;			/* If it is not NULL, a row matches once the audit has failed. */
} HtableRowSearch;

/* Does a row match?  Raises the errors of a scan. */
extern bool htable_migrate_find_row(Relation rel, const HtableRowSearch *search);

/* Returns the new declaration without its new NOT NULL constraints.  Raises an error if it is invalid. */
extern HtableMapping *htable_migration_mapping(const HtableMigration *migration);

extern bool htable_migration_has_rows(const HtableMigration *migration);

/* Does some row lack the column's cell? */
extern bool htable_migration_lacks_cell(const HtableMigration *migration, AttrNumber attnum);

/* Does some row have the column's cell? */
extern bool htable_migration_has_cell(const HtableMigration *migration, AttrNumber attnum);

extern Oid	htable_migrate_reading_user(Relation rel, Oid serverid);

/* Returns the connection with which a migration reads the table, or NULL if no user mapping allows one. */
extern HtableConnection *htable_migrate_try_connect(Relation rel);

/* ---- migrate_cells.c ---- */

extern void htable_migrate_renamed_table(Oid relid, const char *old_name);
extern void htable_migrate_renamed_field(Oid relid, AttrNumber attnum, const char *old_name);	/* This is for a table of files. */
extern void htable_migrate_renamed_column(Oid relid, AttrNumber attnum, const char *old_name);

/* Renames a column in the option `key`, or removes it from there if the new name is NULL. */
extern void htable_migrate_key_name(Oid relid, const char *old_name, const char *new_name);

/* Records the cells of the dropped columns.  Errors: 0A000. */
extern void htable_migrate_dropped_columns(HtableMigration *migration);

/* Chooses the cell and the encoding of an added column.  Errors: 0A000. */
extern void htable_migrate_place_column(HtableMigration *migration, AttrNumber attnum);

/* Handles an added column that is taken on trust, if by its name it shows the cell of another column. */
extern void htable_migrate_declared_column(HtableMigration *migration, AttrNumber attnum);

/* Refuses an added column that would give the table more rows (0A000). */
extern void htable_migrate_check_same_rows(HtableMigration *migration, AttrNumber attnum);

/* Refuses an added column whose cell may hold the values of an unrecorded dropped column (55000). */
extern void htable_migrate_check_unused(HtableMigration *migration, AttrNumber attnum);

/* ---- migrate_values.c ---- */

/* Gives the existing rows the default of an added column.  Errors: 0A000, and those of the default. */
extern void htable_migrate_default(HtableMigration *migration, AttrNumber attnum, const ColumnDef *definition);

/* Warns if the rows that lack the cell of a column with options of its own do not get its default. */
extern void htable_migrate_declared_default(HtableMigration *migration, AttrNumber attnum, const ColumnDef *definition);

/* Handles SET EXPRESSION.  Errors: 0A000. */
extern void htable_migrate_expression(HtableMigration *migration, AttrNumber attnum);

/* Removes the option `missing` from columns that have become nullable.  Errors: 55000. */
extern void htable_migrate_nullable_columns(HtableMigration *migration);

/* Sets the option `missing` to a value.  Returns false if the encoding stores the value as NULL. */
extern bool htable_migrate_set_missing(Oid relid, const HtableColumn *column, Datum value);

/* ---- migrate_types.c ---- */

/* Verifies that the stored bytes of these columns mean the cast values.  Errors: 0A000, 42804, those of the casts. */
extern void htable_migrate_types(HtableMigration *migration, List *attnos);

/* ---- migrate_using.c ---- */

/* Removes the USING clauses that only cast a foreign column, before the statement runs.  Errors: 42809 for all others. */
extern void htable_migrate_using(AlterTableStmt *stmt);

/* ---- migrate_stored_types.c ---- */

/* Checks the columns that contain an altered type.  `label` is the one that an enum has lost.  Errors: 0A000, 23502, 23514. */
extern void htable_migrate_stored_type(Oid typid, const char *label);

/* The same for the row type of any relation, if its fields have changed since the command with this ID. */
extern void htable_migrate_row_type(Oid relid, CommandId start);

/* Makes changes of a type and its parts wait for this transaction, whose new use of them they cannot see yet. */
extern void htable_migrate_lock_type(Oid typid);

/* Does the partition of a value of this type depend on OIDs, which a restore changes? */
extern bool htable_migrate_routes_by_oid(Oid typid, char strategy);

/* Warns if the values of a moved table's column can refer to objects of the database. */
extern void htable_migrate_warn_of_references(Oid relid, AttrNumber attnum);

/* ---- migrate_constraints.c ---- */

/* A subquery for the encoding and the default collation of the database.  It needs a safe search_path. */
#define HTABLE_DATABASE_LOCALE \
	"(SELECT concat_ws(' ', getdatabaseencoding(), datcollate, to_jsonb(db)->>'daticulocale', to_jsonb(db)->>'datlocale') " \
	"FROM pg_database db WHERE datname = current_database())"

/* Returns an ancestor of a partition that has a key column of which `test` holds, or InvalidOid. */
extern Oid	htable_migrate_find_partition_key(Oid relid, bool (*test) (Oid typid, char strategy));

/* Verifies the NOT NULL and CHECK constraints that have become valid.  Errors: 23502, 23514. */
extern void htable_migrate_constraints(HtableMigration *migration);

/* Verifies the bounds of an attached partition and of the default partition.  Errors: 23514. */
extern void htable_migrate_partition(Oid parent, Oid attached);

/* ---- migrate_options.c ---- */

/* Verifies the rows against the options that the statement has changed.  Errors: 23502, 23514, those of decoding. */
extern void htable_migrate_options(HtableMigration *migration, const AlterTableStmt *stmt);

/* ---- migrate_notices.c ---- */

extern void htable_migrate_init(void);
extern bool htable_migrate_gives_notices(void);

/* Returns NULL for an invalid declaration, whatever its error: a later statement may complete it. */
extern HtableMapping *htable_migrate_valid_mapping(Oid relid);

extern void htable_migrate_tell_unverified(Relation rel, const char *what);
extern void htable_migrate_tell_of_new_server(Oid serverid);
extern void htable_migrate_tell_of_new_table(Oid relid);
extern void htable_migrate_tell_of_changes(const HtableMigration *migration, const AlterTableStmt *stmt);

#endif							/* HTABLE_MIGRATE_H */
