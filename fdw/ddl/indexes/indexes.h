/*
 * indexes.h
 *		CREATE INDEX, DROP INDEX, REINDEX and UNIQUE constraints on exclusive foreign tables.
 *
 * An index is no relation.  It is a member of the table's option index_definitions, and an HBase table that each build
 * creates anew.  So ROLLBACK, pg_dump and changes of the table's name, schema or owner need no code.
 *
 * Read index_commands.c first.  fdw/write/index maintains the entries.
 */
#ifndef HTABLE_INDEXES_H
#define HTABLE_INDEXES_H

#include "fdw/ddl/admin/ddl.h"
#include "fdw/write/index/maintain.h"
#include "fdw/ddl/alter/alter.h"

/* ---- index_folding.c ---- */

/* Returns HtableIndexDefinition.leading for a non-unique index with this analyzed predicate and these columns. */
extern List *htable_leading_columns(Oid relid, Node *predicate, const List *columns);

/*
 * Derive the folded members of a computed index from the written ones.  If that fails, the second function leaves them
 * unchanged, and returns the reason.
 */
extern void htable_fold_index(Oid relid, HtableIndexDefinition *index);
extern const char *htable_try_to_fold_index(Oid relid, HtableIndexDefinition *index, ErrorData **cause);

/* Have both definitions the same entries?  One PostgreSQL release may spell them otherwise than another. */
extern bool htable_indexes_fold_alike(Oid relid, const HtableIndexDefinition *a, const HtableIndexDefinition *b);

/* ---- index_sql.c: between statements and definitions ---- */

/* Returns why HBase cannot have this analyzed index of a local or foreign table, or NULL.  May set *hint. */
extern const char *htable_why_index_is_unsupported(Oid relid, const IndexStmt *stmt, const char **hint);

/* Returns the definition of a supported index, without an ID. */
extern HtableIndexDefinition *htable_index_definition_of(Oid relid, const IndexStmt *stmt, bool is_unbuilt);

/* Returns the CREATE INDEX statement, without the tablespace.  The table's owner can put any text into it. */
extern char *htable_index_definition_sql(const char *qualified_table, const HtableIndexDefinition *index);

/* Parses that statement.  The caller uses htable_use_index_literals until it has analyzed it. */
extern IndexStmt *htable_parse_index_definition(const char *qualified_table, const HtableIndexDefinition *index);

/*
 * Returns the analyzed statement, with the OIDs of its collations and operator classes in place of their names; or NULL
 * and the error.  The caller has locked the table.  The second function gives the definition the current names.
 */
extern IndexStmt *htable_resolve_index(Oid relid, const HtableIndexDefinition *index, ErrorData **error);
extern void htable_rewrite_index(Oid relid, HtableIndexDefinition *index, const IndexStmt *resolved);

/* Returns the OID of the schema that the name gives, or else those of the search path. */
extern List *htable_schemas_to_search(const RangeVar *name, bool missing_ok);

/* Returns a foreign table of the schema, other than `except`, that has an own index of this name; or InvalidOid. */
extern Oid	htable_table_of_own_index(Oid schema, const char *name, Oid except);

/*
 * Has a relation or an own index in the table's schema this name, or with `is_constraint` one of its constraints?
 * Locks a free name until the transaction ends.
 */
extern bool htable_index_name_is_taken(Oid relid, const char *name, bool is_constraint);

/* Gives the definition another name, with a notice, if something other than the table's own indexes has its name. */
extern bool htable_rename_index_if_taken(Oid relid, HtableIndexDefinition *index);

/* Returns the free name that PostgreSQL would choose, ending in `label`. */
extern char *htable_choose_index_name(Oid relid, const HtableIndexDefinition *index, const char *label);

/*
 * Reports an index that a failed concurrent command has left off the parent, which may be InvalidOid.  REINDEX does not
 * add it, since parsing its predicate could run the owner's code with the caller's privileges.
 */
extern void htable_notice_unshown_index(Oid parent, const HtableIndexDefinition *index);

/* ---- index_build.c ---- */

/* Raises 0A000.  `hint` may be NULL. */
extern void htable_refuse_index(Oid relid, const char *reason, const char *hint) pg_attribute_noreturn();

/* Stores the options on which indexes and foreign keys rely, where the table only inherits them. */
extern void htable_pin_exclusive_options(Oid relid);

/*
 * Build an index with a new ID, which replaces one of the same name; and drop one.  The caller has locked the table.
 * With `concurrently` they commit transactions, which the current memory context must survive.
 */
extern void htable_index_build(Oid relid, HtableIndexDefinition *index, bool concurrently);
extern void htable_index_drop(Oid relid, const char *name, bool concurrently);

/* Gives an index a new ID and an empty HBase table, as the first step of CREATE INDEX CONCURRENTLY does. */
extern void htable_index_create_invalid(Oid relid, HtableIndexDefinition *index);

/* Locks a relation without holding up other statements behind a long transaction. */
extern void htable_lock_concurrently(Oid relid, LOCKMODE mode);

/* Replaces the definition with this name, or adds one.  A NULL definition removes it. */
extern void htable_index_store(Oid relid, const char *name, HtableIndexDefinition *index);

/* Returns the HTABLE_INDEX_ATTRIBUTE of the tables that a database of this server creates. */
extern char *htable_index_creator_of_database(Oid database);

/*
 * Does a definition in this database name the HBase table?  With a valid `dropped_from`, other read-only foreign tables
 * do not count, since they cannot take over the maintenance.
 */
extern bool htable_index_table_is_used(const char *name, Oid dropped_from);

/* Drops the HBase tables that the transaction has left without a definition.  COMMIT calls it after its checks. */
extern void htable_drop_unused_index_tables(void);

/* ---- index_unbuilt.c ---- */

/* Has the analyzed expression, which may be NULL, neither a system column nor the whole row? */
extern bool htable_uses_only_user_columns(Node *expression);

/* Could an analyzed statement that HBase cannot build be kept as a definition? */
extern bool htable_index_can_be_unbuilt(const IndexStmt *stmt);

/* Returns NULL if the server allows that, or else a hint with the statement that would allow it. */
extern char *htable_missing_consent_to_unbuilt(Oid serverid);

/* Raises the errors that a local table would give for an analyzed statement, and returns its normal form. */
extern IndexStmt *htable_validate_unbuilt_index(Oid relid, IndexStmt *stmt);

/* ---- index_view.c ---- */

/* Returns the names of the HBase tables that this database has created for indexes, and that no definition names. */
extern List *htable_unused_index_tables(HtableConnection *connection);

/* Drops those of them that belong to one HBase table, such as the tables of interrupted builds. */
extern void htable_drop_unused_indexes_of(HtableConnection *connection, const char *table_name);

/* ---- index_commands.c ---- */

/* The part of a utility statement that concerns own indexes. */
typedef struct HtableIndexCommand HtableIndexCommand;

/* Resolves the names and locks the tables.  Returns NULL if PostgreSQL can run the whole statement. */
extern HtableIndexCommand *htable_index_command_open(const Node *stmt, bool is_top_level);

/* Between these two calls PostgreSQL must run the returned statement, unless that is NULL. */
extern Node *htable_index_command_begin(HtableIndexCommand *command);
extern void htable_index_command_end(const HtableIndexCommand *command, const char *sql);

/* Rebuilds the indexes whose columns have got other types, after the migration has verified the rows. */
extern void htable_rebuild_retyped_indexes(const AlterTableStmt *stmt);

/* Raises 42501 unless the function's owner has the role's privileges. */
extern void htable_refuse_function_of_other_role(Oid function, Oid role);

/* Renames the indexes whose names are taken in the schema into which the statement has moved their table. */
extern void htable_indexes_after_set_schema(const AlterObjectSchemaStmt *stmt);

/* ---- index_like.c ---- */

/* For the object access hook, when CREATE TABLE has made the table `relid` from these columns and LIKE clauses. */
extern void htable_refuse_uncopied_indexes(Oid relid, const List *elements);

/* ---- index_dependencies.c ---- */

/* The indexes that one utility statement may affect through the objects that they use. */
typedef struct HtableIndexWatch HtableIndexWatch;

/* Is it a DROP or an ALTER TABLE with CASCADE? */
extern bool htable_statement_cascades(const Node *stmt);

/* Returns NULL if the statement can change no such object. */
extern HtableIndexWatch *htable_index_watch_begin(const Node *stmt);

/* For the object access hook, before the change or the new function is visible. */
extern void htable_index_watch_object(HtableIndexWatch *watch, Oid class, Oid oid);
extern void htable_index_watch_new_function(HtableIndexWatch *watch, const CreateFunctionStmt *stmt);

/* Adapts the indexes to the finished statement, or raises 2BP01.  Returns true if it has dropped one. */
extern bool htable_index_watch_end(HtableIndexWatch *watch);

/*
 * Marks the indexes whose functions have changed unnoticed.  In a restored database a missing privilege does not count,
 * since a dump can be restored with other owners.
 */
extern void htable_find_stale_indexes(Oid relid, bool is_restored);

/* While this is set, the object access hook passes each call to htable_refuse_function_of_other_role. */
extern bool htable_distrusts_functions;

#endif							/* HTABLE_INDEXES_H */
