/*
 * table_move.h
 *		htable_move and htable_move_back turn a local table into a foreign one with its rows, and back.
 *
 * The relation's relkind changes in place.  It keeps its OID, row type and column numbers, so objects that refer to it
 * stay valid.  Properties that a foreign table cannot have are either refused beforehand, or recorded in the option
 * local_definition for htable_move_back.
 *
 * The rows are written and verified during the call.  PostgreSQL removes the local files only at COMMIT, so until then
 * an error or ROLLBACK leaves the local table as it was.
 *
 * Read move_out.c first, then move_kind.c and move_target.c.  concurrent_move.h describes the move of a table that
 * stays in use.  parent_table.c uses the same machinery to put a parent with a primary key over a foreign table.
 */
#ifndef HTABLE_TABLE_MOVE_H
#define HTABLE_TABLE_MOVE_H

#include "fdw/move/backup/backup.h"
#include "fdw/ddl/foreign_keys/foreign_keys.h"

#include "catalog/pg_namespace.h"
#include "executor/spi.h"
#include "utils/lsyscache.h"

/* State of a call of htable_move or htable_move_back.  The relation is locked but closed, since its relkind changes. */
typedef struct HtableTableMove
{
	Oid			relid;
	Oid			owner;
	char	   *relname;
	char	   *qualified;		/* Quoted, schema-qualified name of the table. */
	Oid			caller;			/* The calling role, restored at the end. */
	int			security_context;	/* The caller's security context, restored at the end. */
	int			guc_nest_level; /* GUC nest level that undoes the move's settings at the end. */
	char	   *search_path;	/* The search_path with which user-defined functions run. */
	List	   *obstacles;		/* Sentences that say why the table cannot be moved. */
	/* SQL statements that would make the table movable, as String nodes in the order of execution. */
	List	   *remedies;
	List	   *indexes;		/* The HtableIndexDefinitions of the indexes that the table keeps. */
	List	   *foreign_keys;	/* The HtableForeignKeys that have been dropped for the duration of the call. */
	bool		has_added_parent;	/* htable_move_back: the table is the partition of htable_add_parent. */

	/* Only moves to HBase use the following fields. */
	List	   *key;			/* Numbers of the row key's columns; NIL while a key column has yet to be generated. */
	Oid			key_index;		/* The unique index that the row key replaces, with its constraint; or InvalidOid. */
	Oid			serverid;
	char	   *consent;		/* A hint on how to keep the refused indexes as definitions, or NULL. */
	const char *caution;		/* What to know before running the remedies, or NULL. */
	bool		drops_indexes;
	bool		packs;			/* The server has move_layout "packed". */
	bool		is_concurrent;	/* This is one step of htable_move_concurrently. */
	bool		only_checks;	/* The step looks for obstacles without exclusive locks, and drops no foreign key. */
} HtableTableMove;

/* The name of a concurrent move's log, in pg_catalog, is this prefix and the table's OID. */
#define HTABLE_MOVE_LOG_PREFIX	"htable_move_log_"

/* Returns the log of the table's unfinished concurrent move, or InvalidOid. */
static inline Oid
htable_move_log_of(Oid relid)
{
	char		name[NAMEDATALEN];

	snprintf(name, sizeof(name), HTABLE_MOVE_LOG_PREFIX "%u", relid);
	return get_relname_relid(name, PG_CATALOG_NAMESPACE);
}

/* SQL condition on a row of pg_index: a row key with the same columns can replace this index. */
#define HTABLE_SQL_INDEX_FITS_ROW_KEY \
	"indisunique AND indisvalid AND indimmediate AND NOT indisexclusion " \
	"AND indnatts = indnkeyatts AND indpred IS NULL AND NOT EXISTS (" \
	"  SELECT FROM unnest(indkey, indclass, indcollation) AS k (num, class, coll) JOIN pg_opclass o ON o.oid = class " \
	"  JOIN pg_attribute ON attrelid = $1 AND attnum = num WHERE NOT opcdefault OR coll <> attcollation) "

/* ---- move_foreign_keys.c ---- */

/* Drops the keys from and to the table.  On the way to HBase, those that cannot be kept become obstacles. */
extern void htable_move_lift_foreign_keys(HtableTableMove *move, bool moves_to_hbase);

/* Adds them again, with `successor` in the table's place.  Between ordinary tables they become constraints. */
extern void htable_move_restore_foreign_keys(const HtableTableMove *move, Oid successor);
extern void htable_move_report_foreign_keys(const HtableTableMove *move, const HtableMapping *table);

/* ---- move_call.c: code shared by htable_move and htable_move_back ---- */

/*
 * Locks the table, connects to SPI, switches to the table's owner, and overrides the settings that could affect
 * results.  Errors: 25006, 42P01, 42501, 55006.
 */
extern HtableTableMove *htable_move_lock_and_begin(Oid relid, const char *function, LOCKMODE mode);
extern void htable_move_end_call(HtableTableMove *move);

/*
 * Runs a statement with the latest snapshot, in which $1 is the table's OID.
 * Returns the first column's non-null values as strings.
 */
extern List *htable_move_run_sql(const HtableTableMove *move, const char *format,...) pg_attribute_printf(2, 3);

/*
 * Runs a statement in the call's SPI connection, with this snapshot or, if that is NULL, with the latest.  It has the
 * caller's search_path, which the constraints of domains may need, so all its names must be qualified.
 */
extern void htable_move_run_in_snapshot(const HtableTableMove *move, Snapshot snapshot, const char *statement);

/* Sets search_path to pg_catalog plus the caller's, for user-defined functions.  Pass the result to AtEOXact_GUC. */
extern int	htable_move_use_search_path(const HtableTableMove *move);

/* Switches to the calling role, or back to the owner.  Statements run as the caller must run no code of the owner. */
extern void htable_move_act_as_caller(const HtableTableMove *move, bool as_caller);

/* Runs each SQL statement in a list of C strings, as htable_move_run_sql does. */
extern void htable_move_run_sql_list(const HtableTableMove *move, List *statements);

/* Returns the quoted names of these columns, separated by commas. */
extern char *htable_move_column_names(Oid relid, List *attnums);

/* Returns the numbers of the columns that are neither dropped nor virtual. */
extern List *htable_move_stored_columns(Oid relid);

/* Overrides the server's options to allow full scans and forbid partial reads; `whole` = false removes the override. */
extern void htable_move_set_full_scan_options(Oid relid, bool whole);

/* Gives a NOTICE and returns false if the tablespace is gone, or if the caller may not use it. */
extern bool htable_move_may_use_tablespace(const HtableTableMove *move, const char *name);

/* ---- move_obstacles.c ---- */

/* These add to move->obstacles the reasons why the table cannot be moved to HBase, or back from it. */
extern void htable_move_find_obstacles(HtableTableMove *move);
extern void htable_move_back_find_obstacles(HtableTableMove *move);

/* This part of htable_move_find_obstacles reads the rows, so a concurrent move calls it apart from the rest. */
extern void htable_move_find_large_object_columns(HtableTableMove *move);

/* Sets move->indexes to those that the table can keep.  Returns their OIDs and `key_index`, separated by commas. */
extern char *htable_move_keep_indexes(HtableTableMove *move, Oid key_index);

/* Finds the obstacles to adding or removing a parent.  `schema` is that of the extension, quoted. */
extern void htable_parent_find_obstacles(HtableTableMove *move, const char *schema);

/* Records that a column's type prevents the move, and suggests changing the type to text. */
extern void htable_move_add_column_obstacle(HtableTableMove *move, AttrNumber attnum, char *sentence);

/* Does a view, rule, policy or SQL function body contain a whole-row reference to the table? */
extern bool htable_move_has_whole_row_refs(const HtableTableMove *move);

/* If the table cannot be moved, raises 0A000 with all recorded reasons and the statements that would remove them. */
extern void htable_move_raise_if_obstacles(const HtableTableMove *move, const char *message);

/* ---- move_indexes.c ---- */

/* Attaches a partition's index, or with InvalidOid detaches it.  Unique ancestors then become invalid. */
extern void htable_move_set_parent_index(Oid indexid, Oid parent_index);

/* Adds a local index to move->indexes, or returns why HBase cannot have it. */
extern const char *htable_move_keep_index(HtableTableMove *move, Oid indexid);

/* Makes the foreign table exclusive if it must be, and gives it move->indexes.  Those without an ID are built. */
extern void htable_move_build_indexes(const HtableTableMove *move);

/* Creates move->indexes on the local table. */
extern void htable_move_restore_indexes(const HtableTableMove *move);

/* ---- move_report.c ---- */

/* Returns the size of a foreign table and its indexes for the notice below, or -1 if it is unknown or not needed. */
extern int64 htable_move_megabytes_in_hbase(Oid relid, HtableConnection *connection, int64 local_bytes);

/* Gives a notice with the size of the table and its indexes before and after the move, unless `megabytes` is -1. */
extern void htable_move_report_size(const HtableTableMove *move, HtableConnection *connection, int64 local_bytes,
									int64 megabytes);

/* Gives notices and warnings about how the moved table behaves differently from the local one. */
extern void htable_move_report_behavior_changes(const HtableTableMove *move);

/* ---- move_setup.c ---- */

/* Raises 55000 if the application or the backups would miss a part of the set-up.  It follows the obstacles. */
extern void htable_move_check_setup(const HtableTableMove *move);

/* Returns the HBase name of a table whose move gives none, in the database's encoding. */
extern char *htable_move_default_table_name(Oid relid, const char *server_name);

/* ---- move_locks.c ---- */

/* Locks all tables at once, as a concurrent move does, but obeys lock_timeout.  Errors: 55P03, 55006. */
extern void htable_lock_all_tables(List *relids, LOCKMODE mode);

/* ---- move_definition.c: the option local_definition ---- */

/* Returns the column numbers of the row key as a SQL literal of type int2[]. */
extern char *htable_move_key_as_sql_array(List *key);

/* Returns the value for the option local_definition.  Must be called before the table is changed. */
extern char *htable_move_table_settings_as_json(const HtableTableMove *move);

/* Returns local_definition without unusable tablespaces, and with a free constraint name; gives notice of changes. */
extern char *htable_move_omit_unusable_settings(const HtableTableMove *move, const char *definition);

/* Restores the tablespace and storage parameters from local_definition, before the rows are inserted. */
extern void htable_move_restore_storage(const HtableTableMove *move, const char *definition);

/* Restores the key constraint and replica identity after the rows are inserted.  `key` has the row key's attnums. */
extern void htable_move_restore_key_constraint(const HtableTableMove *move, const char *definition, List *key);

/* Makes the columns with the attnums in `key` NOT NULL.  Raises 23502 if one contains a NULL. */
extern void htable_move_set_not_null(const HtableTableMove *move, List *key);

/* Adds a primary key or unique constraint with the default name. */
extern void htable_move_add_key_constraint(const HtableTableMove *move, List *key, bool is_primary);

/* The name of the key column that a table without a primary key gets. */
#define HTABLE_GENERATED_KEY	"rowid"

/* Appends underscores to a name until no column of the table has it. */
extern char *htable_move_unused_column_name(const HtableTableMove *move, char *name);

/* Returns a hint with the statements that give the table a primary key without a long lock. */
extern char *htable_move_hint_for_missing_key(const HtableTableMove *move);

/* ---- move_kind.c: the changes of the catalog ---- */

/* Server and options of a new foreign table.  The options are DefElems; column_options is indexed by attnum - 1. */
typedef struct HtableMoveDeclaration
{
	char	   *server_name;
	List	   *options;
	List	  **column_options;
	int			natts;
} HtableMoveDeclaration;

/* Makes a foreign table with a local one's columns and their numbers, but no constraints, defaults or triggers. */
extern Oid	htable_move_create_staging_table(Oid relid, const HtableMoveDeclaration *declaration, Oid schema);

/* Turns a local table without indexes into a foreign table with these statistics.  COMMIT removes its files. */
extern void htable_move_make_foreign(Oid relid, const HtableMoveDeclaration *declaration, double rows,
									 BlockNumber pages);

/* Turns a foreign table into an empty local table. */
extern void htable_move_make_local(Oid relid);

/* ---- move_out.c: the steps of a move to HBase, in their order ---- */

/* Checks the relkind and the privileges on the server, and chooses the row key.  `key` may be NULL. */
extern void htable_move_prepare(HtableTableMove *move, const char *server_name, ArrayType *key);

/* Drops the foreign keys for the duration of the call, and raises 0A000 if the table has obstacles. */
extern void htable_move_check_table(HtableTableMove *move);

/* Sets move->packs, and returns all options of the foreign table.  `definition` is its local_definition. */
extern HtableMoveDeclaration htable_move_declare(HtableTableMove *move, HtableConnection *connection,
												 const char *table_name, const char *definition);
extern List *htable_move_table_options(const HtableTableMove *move, const char *table_name, const char *definition);
extern int64 htable_move_local_bytes(const HtableTableMove *move, bool with_indexes);
extern ArrayType *htable_move_choose_split_keys(const HtableTableMove *move, Oid load_table);

/* Writes the rows that satisfy the condition at once, and leaves the options of that write on the load table. */
extern void htable_move_copy_rows(const HtableTableMove *move, HtableConnection *connection, Oid load_table,
								  const char *condition);

/* Returns a phrase that begins with the number of rows, and has a checksum of their text.  `snapshot` may be NULL. */
extern char *htable_move_checksum(const HtableTableMove *move, Oid relid, Snapshot snapshot);

/* Raises XX001 unless the foreign table has this result of htable_move_checksum. */
extern void htable_move_verify_rows(const HtableTableMove *move, Oid foreign_table, const char *expected);
extern void htable_move_drop_local_indexes(const HtableTableMove *move);
extern void htable_move_trust_statistics_of_range(const HtableTableMove *move);

/* ---- move_plans.c ---- */

/*
 * Makes htable_move_reject_stale_plan raise 55006, until the transaction ends, for plans made before the relation
 * changed between local and foreign.
 */
extern void htable_move_forbid_stale_plans(Oid relid);
extern void htable_move_reject_stale_plan(const PlannedStmt *plan);
extern void htable_move_forget_moved_tables(void);

/* ---- parent_table.c ---- */

/* Returns the quoted schema of the called function, which is that of the extension. */
extern const char *htable_schema_of_function(FunctionCallInfo fcinfo);

/* Does what htable_add_parent does, within a call that has locked the table.  `partition_name` may be NULL. */
extern void htable_add_parent_to(HtableTableMove call, const char *partition_name, const char *extension_schema);

/* Runs a statement that gives a parent's key column a new type, on the foreign table, and leaves it no subcommands. */
extern void htable_retype_key_under_parent(AlterTableStmt *stmt);

/* Adds the partitions of added parents to a REVOKE that is about to run. */
extern void htable_extend_revoke_to_partitions(const GrantStmt *stmt);

/* Raises 0A000 if a local table could get no parent once it is declared like `copy`. */
extern void htable_check_future_parent(HtableTableMove *move, Oid copy, const char *extension_schema);

/* ---- move_concurrently.c ---- */

/* The procedure's name is overloaded.  This lets a GRANT or REVOKE without arguments mean the form that governs all. */
extern void htable_move_resolve_grant(GrantStmt *stmt);

/* ---- move_samples.c ---- */

extern BlockNumber htable_move_blocks_of(Oid relid);

/* Returns a TABLESAMPLE clause for about this many blocks of the local table. */
extern char *htable_move_sample_sql(const HtableTableMove *move, int blocks);

/* Sets widths[attnum - 1] to the average size of a column's values in HBase, or to 0 if the local size is the same. */
extern void htable_move_measure_widths(const HtableTableMove *move, int32 *widths);

/* Stores those widths in the table's statistics. */
extern void htable_move_store_widths(const HtableTableMove *move, const int32 *widths);

/* ---- move_layout.c ---- */

extern List *htable_move_append_option(List *options, char *name, const char *value);

/*
 * Replaces the options of the columns that go into the packed cell `marker`, which is given as "family:qualifier", and
 * adds their widths to the table's options.
 */
extern void htable_move_pack_columns(const HtableTableMove *move, HtableMoveDeclaration *declaration,
									 const char *marker);

/* Is this key column a smallint or integer with a sequence or a foreign key? */
extern bool htable_move_key_may_run_out(const HtableTableMove *move, AttrNumber attnum);

/* ---- move_target.c: the HBase table ---- */

/* The column family of the HBase table that htable_move creates. */
#define HTABLE_MOVE_FAMILY	"d"

/*
 * Takes an advisory lock on the HBase table name.  Returns true if a failed move has left a table of that name, which
 * may be replaced, and false if there is no such table.  Raises 42P07 if any other table has the name.
 */
extern bool htable_move_claim_table_name(HtableConnection *connection, const char *table_name);

/* Creates the HBase table after htable_move_claim_table_name, marked as "loading".  COMMIT marks it as "complete". */
extern void htable_move_create_hbase_table(HtableConnection *connection, const HtableTableMove *move,
										   const char *table_name, bool replaces, ArrayType *split_keys);

/* Returns the beginning of a concurrent move's mark: its state, this database and the table's name. */
extern char *htable_move_concurrent_mark(const char *table_name, bool is_complete);

/* A change of the mark reopens the table's regions. */
extern void htable_move_create_marked_table(HtableConnection *connection, const char *table_name, const char *mark,
											ArrayType *split_keys);
extern void htable_move_change_mark(HtableConnection *connection, const char *table_name, const char *mark);

/* Has the current subtransaction moved the relation to this HBase table?  A rollback then restores the local rows. */
extern bool htable_move_is_uncommitted(Oid relid, const char *table_name);

/* Marks the HBase tables of the transaction's moves as "complete", just before the local commit. */
extern void htable_move_mark_tables_complete(void);

/* These forget the moves of an aborted subtransaction, and of an ended transaction.  Neither raises an error. */
extern void htable_move_at_subabort(SubTransactionId id);
extern void htable_move_at_transaction_end(bool committed);

#endif							/* HTABLE_TABLE_MOVE_H */
