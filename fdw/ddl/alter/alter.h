/*
 * alter.h
 *		ALTER TABLE gives a foreign table the result that a local table would have, or fails.
 *
 * PostgreSQL changes only the catalog for a foreign table: it neither rewrites nor verifies
 * rows.  An event trigger therefore compares each affected table with its state before the
 * statement.  It adds options so that the same cells keep their meaning, reads the rows that
 * PostgreSQL would have verified, and refuses what would need a rewrite.  It never writes to
 * HBase, so ROLLBACK undoes a migration in every write mode.
 *
 * Read alter.c first.
 */
#ifndef HTABLE_ALTER_H
#define HTABLE_ALTER_H

#include "fdw/read/statistics/audit.h"

#include "nodes/parsenodes.h"

/* Name and options that a column had before the statement dropped it. */
typedef struct HtableDroppedColumn
{
	char	   *name;
	List	   *options;
	bool		is_virtual;
} HtableDroppedColumn;

/* A foreign table that a DDL statement has changed, with its columns and constraints from before the statement. */
typedef struct HtableMigration
{
	Relation	rel;

	/*
	 * The statement only changes how the bytes in HBase are read, so rows are not verified. True for ALTER FOREIGN
	 * TABLE; on a table made by htable_move, only if the statement sets options.
	 */
	bool		redeclares;
	/* True for ALTER FOREIGN TABLE, which may leave existing rows without a column's default or generated value. */
	bool		may_skip_backfill;
	Bitmapset  *redeclared;		/* Numbers of the columns whose options the statement sets. */
	Bitmapset  *to_verify;		/* The same, without those whose new options make no row wrong. */
	Bitmapset  *resized_keys;	/* Numbers of the key columns whose new types have cost them the option "length". */

	/* Column types before the statement, indexed by attnum - 1; InvalidOid for added and dropped columns. */
	HtableColumnType *before;
	Oid		   *collations;		/* Column collations before the statement, indexed by attnum - 1. */
	List	   *dropped;		/* An HtableDroppedColumn for each column that the statement has dropped. */
	List	   *valid_checks;	/* OIDs of the CHECK constraints that were valid before the statement. */
} HtableMigration;

/* Does the statement only change how the column's stored bytes are read, so that existing rows are not verified? */
static inline bool
htable_column_is_only_reinterpreted(const HtableMigration *migration, AttrNumber attnum)
{
	return migration->redeclares || bms_is_member(attnum, migration->redeclared);
}

static inline Form_pg_attribute
htable_migration_attribute(const HtableMigration *migration, AttrNumber attnum)
{
	return TupleDescAttr(RelationGetDescr(migration->rel), attnum - 1);
}

/* ---- alter_catalog.c ---- */

/* Returns the OIDs of the foreign tables on HBase among a relation and its descendants. */
extern List *htable_hbase_tables_among_inheritors(Oid relid);

/* Is the relation a foreign table of htable_fdw?  Unlike htable_has_relation, tolerates a wrapper without handler. */
extern bool htable_table_uses_our_wrapper(Oid relid);
extern bool htable_server_uses_our_wrapper(const ForeignServer *server);

/* Returns the table's owner.  Errors: 42P01, 42501. */
extern Oid	htable_check_caller_owns_table(Oid relid);

/* Is the relation a foreign table on an HBase table or snapshot? */
extern bool htable_is_hbase_foreign_table(Oid relid);

/* Is the relation a foreign table that htable_move has made from a local table? */
extern bool htable_table_was_moved_to_hbase(Oid relid);

/* Does the statement set options of a foreign table or its columns? */
extern bool htable_statement_sets_any_option(const AlterTableStmt *stmt);

/* Does the statement add, set or drop one of the table options in the comma-separated list `names`? */
extern bool htable_statement_sets_named_option(const AlterTableStmt *stmt, const char *names);

extern bool htable_dump_is_being_restored(void);

/*
 * Returns the hint for a refused ALTER TABLE: `unless_moved`, or for a table made by htable_move the advice to move it
 * back first.
 */
extern const char *htable_migrate_refusal_hint(Oid relid, const char *unless_moved);

/* Opens the table, and reads its columns and constraints as they were before the command ID `start`. */
extern HtableMigration *htable_migration_begin(Oid relid, CommandId start);
extern void htable_migration_end(HtableMigration *migration);

/* Returns the value of an option in a list, or NULL. */
extern const char *htable_migrate_option_value(List *options, const char *name);

/* Returns the value of a column's option, or of the table's if attnum is 0; NULL if the option is not set. */
extern const char *htable_migrate_get_option(Oid relid, AttrNumber attnum, const char *name);

/* Sets a column's option in the catalog, or the table's if attnum is 0.  A NULL value removes the option. */
extern void htable_migrate_set_option(Oid relid, AttrNumber attnum, const char *name, const char *value);

/* ---- alter_rows.c ---- */

/* A search through all rows of a foreign table. */
typedef struct HtableRowSearch
{
	HtableMapping *mapping;
	HtableMapping *earlier;		/* Second mapping with which each row is also decoded, or NULL. */
	List	   *attnos;			/* Numbers of the columns to decode. */

	/*
	 * Tests a row, decoded by each mapping; a slot is NULL if its mapping skips the row.  If this callback is NULL,
	 * every row matches.
	 */
	bool		(*matches) (void *arg, TupleTableSlot *slot, TupleTableSlot *earlier);
	void	   *arg;
	bool		tests_constraints;	/* The result changes no column's meaning. */
	HtableAudit *audit;			/* If not NULL, replaces `matches`: a row matches once this audit has failed. */
} HtableRowSearch;

/* Scans the table, and returns true if some row matches the search.  Raises the errors of a scan. */
extern bool htable_migrate_any_row_matches(Relation rel, const HtableRowSearch *search);

/* Returns the altered table's mapping without its new NOT NULL constraints.  Raises an error if it is invalid. */
extern HtableMapping *htable_migration_mapping(const HtableMigration *migration);

extern bool htable_migration_has_rows(const HtableMigration *migration);

/* Does some row lack the column's cell? */
extern bool htable_migration_any_row_lacks_cell(const HtableMigration *migration, AttrNumber attnum);

/* Does some row have the column's cell? */
extern bool htable_migration_any_row_has_cell(const HtableMigration *migration, AttrNumber attnum);

/* Returns the role whose user mapping is used to read the table's rows. */
extern Oid	htable_migrate_role_for_reading(Relation rel, Oid serverid);

/* ---- alter_cells.c ---- */

/* After a rename, these set options so that the table or column keeps its HBase table, file field or cell. */
extern void htable_keep_hbase_table_after_rename(Oid relid, const char *old_name);
extern void htable_keep_file_field_after_rename(Oid relid, AttrNumber attnum, const char *old_name);
extern void htable_keep_cell_after_rename(Oid relid, AttrNumber attnum, const char *old_name);

/* Renames a column in the option `key`, or removes it from there if the new name is NULL. */
extern void htable_rename_column_in_key_option(Oid relid, const char *old_name, const char *new_name);

/* Records the cells of the dropped columns in the option `former_columns`.  Errors: 0A000. */
extern void htable_migrate_record_dropped_columns(HtableMigration *migration);

/* Chooses the cell and the encoding of an added column.  Errors: 0A000. */
extern void htable_migrate_assign_cell(HtableMigration *migration, AttrNumber attnum);

/* For a column added without verification: warns, or picks another cell, if its name maps to another column's cell. */
extern void htable_check_column_cell_is_unique(HtableMigration *migration, AttrNumber attnum);

/* Has HBase rows in the column's family, which the table lacks with only these columns?  Changes `mapping`. */
extern bool htable_new_family_would_add_rows(const HtableMigration *migration, const HtableColumnType *types_before,
											 HtableMapping *mapping, HtableColumn *column);

/* Raises 0A000 if an added column would make further HBase rows appear in the foreign table. */
extern void htable_check_column_adds_no_rows(HtableMigration *migration, AttrNumber attnum);

/*
 * Raises 55000 if an added column's cell may still hold the values of a dropped column that the option former_columns
 * does not list.
 */
extern void htable_migrate_check_cell_unused(HtableMigration *migration, AttrNumber attnum);

/* ---- alter_values.c ---- */

/* Gives the existing rows the default of an added column.  Errors: 0A000, and those of the default. */
extern void htable_migrate_apply_default(HtableMigration *migration, AttrNumber attnum, const ColumnDef *definition);

/* Warns if a NOT NULL column was added with options and a default, which rows that lack its cell do not get. */
extern void htable_warn_default_not_applied(HtableMigration *migration, AttrNumber attnum, const ColumnDef *definition);

/*
 * Checks ALTER COLUMN ... SET EXPRESSION, which cannot recompute stored values: raises 0A000 if the table has rows, or
 * for ALTER FOREIGN TABLE gives a NOTICE.
 */
extern void htable_migrate_check_set_expression(HtableMigration *migration, AttrNumber attnum);

/* Removes the option `missing` from columns that have become nullable.  Errors: 55000. */
extern void htable_drop_missing_option_if_nullable(HtableMigration *migration);

/* Sets the option `missing` to a value.  Returns false if the encoding stores the value as NULL. */
extern bool htable_migrate_set_missing_option(Oid relid, const HtableColumn *column, Datum value);

/* ---- alter_types.c ---- */

/*
 * Verifies for ALTER COLUMN TYPE that the stored bytes of these columns, read as the new types, equal the casts of
 * the old values.  Errors: 0A000, 42804, and those of the casts.
 */
extern void htable_migrate_verify_types(HtableMigration *migration, List *attnos);

/* Takes their positions from the columns whose new types have another width.  Call it before the mapping is made. */
extern void htable_migrate_unpack_resized_columns(HtableMigration *migration);

/* ---- alter_parent_key.c ---- */

/* Checks the subcommands on the primary key of htable_add_parent, before the statement runs.  It may add ONLY. */
extern void htable_migrate_check_key_of_parent(AlterTableStmt *stmt);

/* Returns the parent of htable_add_parent that an application's statement alters, or InvalidOid. */
extern Oid	htable_parent_altered_by(AlterTableStmt *stmt);

/* Does the statement change the type of a column of the parent's keys?  Refuses subcommands that may need those. */
extern bool htable_retypes_key(const AlterTableStmt *stmt, Oid parent);

/* ---- alter_using.c ---- */

/*
 * Removes the USING clauses that only cast a foreign column, before the statement runs.  Errors: 42809 for all others.
 */
extern void htable_migrate_remove_using_clauses(AlterTableStmt *stmt);

/* ---- alter_stored_types.c ---- */

/*
 * Checks the foreign columns that contain an altered type.  `label` is the old name of a renamed enum label, or NULL.
 * Errors: 0A000, 23502, 23514.
 */
extern void htable_migrate_check_altered_type(Oid typid, const char *label);

/* Checks the foreign columns that contain a relation's row type, if its fields changed since command ID `start`. */
extern void htable_migrate_check_row_type(Oid relid, CommandId start);

/*
 * Locks a type and the types nested in it.  Concurrent changes of them then wait for this transaction, whose new
 * dependency on them they cannot see yet.
 */
extern void htable_migrate_lock_type(Oid typid);

/* Locks the types of a relation's columns, but not its row type, for which most forms of ALTER TABLE would wait. */
extern void htable_migrate_lock_column_types(Oid relid);

/* Does the partition of a value of this type depend on OIDs, which a restore changes? */
extern bool htable_partitioning_depends_on_oids(Oid typid, char strategy);

/* Warns if the values of a column, in a table made by htable_move, can refer to objects of the database. */
extern void htable_warn_of_object_references(Oid relid, AttrNumber attnum);

/* ---- alter_constraints.c ---- */

/* A subquery for the encoding and the default collation of the database.  It needs a safe search_path. */
#define HTABLE_DATABASE_LOCALE_SUBQUERY \
	"(SELECT concat_ws(' ', getdatabaseencoding(), datcollate, to_jsonb(db)->>'daticulocale', " \
	"to_jsonb(db)->>'datlocale') FROM pg_database db WHERE datname = current_database())"

/* Returns an ancestor of a partition with a partition key column for which `test` returns true, or InvalidOid. */
extern Oid	htable_migrate_find_partition_key(Oid relid, bool (*test) (Oid typid, char strategy));

/* Verifies the NOT NULL and CHECK constraints that have become valid.  Errors: 23502, 23514. */
extern void htable_migrate_verify_constraints(HtableMigration *migration);

/* Verifies the bounds of an attached partition and of the default partition.  Errors: 23514. */
extern void htable_migrate_verify_partition(Oid parent, Oid attached);

/* Verifies only the default partition, after another one has been created or attached. */
extern void htable_migrate_verify_default_partition(Oid parent, Oid added);

/* ---- alter.c ---- */

struct EventTriggerData;
extern void htable_migrate_on_ddl_event(const struct EventTriggerData *event);

/* Raises 55000 if the statement alters or renames a foreign table, and the extension needs its update. */
extern void htable_migrate_refuse_before_update(const Node *stmt);
extern void htable_migrate_before_drop(Oid class, Oid object);

/* ---- alter_partitions.c ---- */

extern void htable_set_partitioned_index_valid(Oid index, bool is_valid);

/* Validates the complete indexes of the partitioned tables that the transaction has locked. */
extern void htable_validate_partitioned_indexes(void);

/* Returns the names of the key columns of one of PostgreSQL's indexes, or NIL if it is not unique. */
extern List *htable_columns_of_unique_index(Oid index);

/* Return the name of the own index that stands for an ancestor's unique index, or NULL; and refuse to drop it alone. */
extern const char *htable_copy_of_unique_index(Oid partition, Oid index);
extern void htable_refuse_drop_of_index_copy(Oid relid, const HtableIndexDefinition *index);

/* Validates indexes after DETACH PARTITION, and warns if ATTACH could not undo it, except in htable_remove_parent. */
extern void htable_after_foreign_detach(Oid parent);

/* Raises 0A000 if a second partition under an added parent would end a unique index, or else says what changes. */
extern void htable_check_partition_of_added_parent(Oid parent, Oid added);

/* Warns if a publication omits the foreign table, or cannot identify the rows of its parent. */
extern void htable_warn_of_unpublished_table(Oid relid);

/* Likewise for the tables that a statement has added to a publication.  Raises 0A000 for a moved one. */
extern void htable_check_publications_after(const Node *stmt);

/* Likewise for a partition that is about to leave a table which a publication of all tables names after EXCEPT. */
extern void htable_check_publications_before(const AlterTableStmt *stmt);

/* Warns of the foreign partitions of a subscription's tables. */
extern void htable_warn_of_subscribed_partitions(const char *subscription);

/* ---- alter_options.c ---- */

/* Verifies the rows against the options that the statement has changed.  Errors: 23502, 23514, those of decoding. */
extern void htable_migrate_verify_options(HtableMigration *migration, const AlterTableStmt *stmt);

/* May NULL in the column contradict a constraint that the planner trusts? */
extern bool htable_null_may_violate_constraint(const HtableMigration *migration, AttrNumber attnum);

/* ---- alter_indexes.c ---- */

/* Read and replace the HtableIndexDefinitions of a foreign table. */
extern List *htable_load_index_definitions(Oid relid);
extern void htable_store_index_definitions(Oid relid, const List *definitions);

/* Has the current role EXECUTE on a function of the extension, and on htable_move? */
extern bool htable_may_execute(const char *name, const Oid *argument_types, int n);
extern bool htable_may_create_index_tables(void);

/* Returns the role as which the HBase tables of indexes are created and dropped: if possible the owner. */
extern Oid	htable_role_for_index_tables(Oid relid);

/* Has COMMIT drop the HBase table of a removed definition if that is allowed, and otherwise gives the notice. */
extern void htable_release_index_table(Oid relid, const HtableIndexDefinition *definition);
extern void htable_notice_index_table_is_left(Oid relid, const HtableIndexDefinition *definition);

extern bool htable_index_uses_column(const HtableIndexDefinition *index, const char *name);
extern void htable_rename_column_in_indexes(Oid relid, const char *old_name, const char *new_name);
extern void htable_drop_indexes_of_dropped_columns(const HtableMigration *migration);

/* Raises 0A000 if this foreign table could bypass the indexes of another, or with `is_indexed` the reverse. */
extern void htable_check_declared_writer(Oid relid, bool is_indexed);

/* Raises 0A000 if a statement has invalidated entries.  `stmt` is NULL for a descendant of the altered table. */
extern void htable_migrate_check_indexes(HtableMigration *migration, const AlterTableStmt *stmt);

/* Raises 0A000 if an index with this input column has the former label of an enum in its folded SQL. */
extern void htable_refuse_rename_of_indexed_label(Oid relid, const char *column, const char *label);

/* May new options of this column give stored rows other entries? */
extern bool htable_column_is_indexed_or_key(const HtableMapping *table, const HtableColumn *column);

/* Raises 0A000 if a new value of the column's option `missing` would outdate an index that will not be rebuilt. */
extern void htable_migrate_refuse_new_default_in_indexes(const HtableMigration *migration, const HtableMapping *table,
														 const HtableColumn *column);

/* ---- alter_notices.c ---- */

extern void htable_migrate_init(void);
extern bool htable_migrate_notices_enabled(void);

/* Returns the table's mapping, or NULL on any error in its declaration, which a later statement may complete. */
extern HtableMapping *htable_mapping_or_null_if_invalid(Oid relid);

/* Gives a WARNING with the error that every query of the relation would raise, if it is a table of htable_fdw. */
extern void htable_migrate_warn_if_unusable(Oid relid);

/* Gives a NOTICE that the table's rows were not verified against `unverified_against`, unless such notices are off. */
extern void htable_migrate_notice_unverified(Relation rel, const char *unverified_against);

/* These give notices about questionable declarations after CREATE SERVER, CREATE FOREIGN TABLE and ALTER TABLE. */
extern void htable_migrate_notice_new_server(Oid serverid);
extern void htable_migrate_notice_new_table(Oid relid);
extern void htable_migrate_notice_altered_table(const HtableMigration *migration, const AlterTableStmt *stmt);

#endif							/* HTABLE_ALTER_H */
