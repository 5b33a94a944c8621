/*
 * alter_catalog.c
 *		Recognizes our foreign tables, reads their catalog state from before a statement, and changes their options.
 *
 * The earlier state is still in the catalog: a snapshot with the command ID of the
 * statement's start sees the row versions that the statement has replaced.  The snapshot is
 * otherwise the latest, so it includes what others committed while the statement waited for
 * its locks.
 *
 * Options are written to the catalog directly.  ALTER FOREIGN TABLE would need the owner's
 * privileges, which DROP with CASCADE does not have, and its validator would demand the
 * privilege to set every other option of the table.
 */
#include "alter.h"
#include "fdw/core/base/library_version.h"

#include "access/genam.h"
#include "access/htup_details.h"
#include "access/relation.h"
#include "access/reloptions.h"
#include "access/table.h"
#include "access/xact.h"
#include "catalog/indexing.h"
#include "catalog/namespace.h"
#include "catalog/pg_constraint.h"
#include "catalog/pg_foreign_table.h"
#include "catalog/pg_inherits.h"
#include "catalog/pg_type.h"
#include "commands/defrem.h"
#include "utils/array.h"
#include "utils/builtins.h"
#include "utils/fmgroids.h"
#include "utils/inval.h"
#include "utils/snapmgr.h"
#include "utils/syscache.h"

/* The contype of a NOT NULL constraint; the catalog has them since PostgreSQL 18. */
#define CONTYPE_NOT_NULL 'n'

/* ---- tables and statements ---- */

Oid
htable_check_caller_owns_table(Oid relid)
{
	Oid			owner = GetSysCacheOid1(RELOID, Anum_pg_class_relowner, ObjectIdGetDatum(relid));

	if (!OidIsValid(owner))
		ereport(ERROR, (errcode(ERRCODE_UNDEFINED_TABLE), errmsg("relation with OID %u does not exist", relid)));
	if (!has_privs_of_role(GetUserId(), owner))
		aclcheck_error(ACLCHECK_NOT_OWNER, get_relkind_objtype(get_rel_relkind(relid)), get_rel_name(relid));
	return owner;
}

bool
htable_server_uses_our_wrapper(const ForeignServer *server)
{
	Oid			handler = server != NULL ? GetForeignDataWrapper(server->fdwid)->fdwhandler : InvalidOid;

	return OidIsValid(handler) && htable_is_ours(GetFdwRoutine(handler));
}

bool
htable_table_uses_our_wrapper(Oid relid)
{
	return get_rel_relkind(relid) == RELKIND_FOREIGN_TABLE &&
		htable_server_uses_our_wrapper(GetForeignServer(GetForeignServerIdByRelId(relid)));
}

bool
htable_is_hbase_foreign_table(Oid relid)
{
	return htable_table_uses_our_wrapper(relid) && !htable_is_file_table(relid);
}

bool
htable_table_was_moved_to_hbase(Oid relid)
{
	return htable_is_hbase_foreign_table(relid) && htable_migrate_get_option(relid, 0, "local_definition") != NULL;
}

const char *
htable_migrate_refusal_hint(Oid relid, const char *unless_moved)
{
	const char *about_parent = "";

	if (htable_is_copy_of_move(relid))
		return "That table belongs to a concurrent move, which htable_move_abandon() gives up.";
	if (!htable_table_was_moved_to_hbase(relid))
		return unless_moved;
	if (OidIsValid(htable_added_parent(relid)))
		about_parent = " Begin with htable_remove_parent(), and end with htable_add_parent().";
	return psprintf("For any change, you can call htable_move_back(), repeat the statement, call htable_move() with a "
					"new table_name, commit, and drop the former HBase table. That locks the table, and needs room "
					"for it in PostgreSQL.%s", about_parent);
}

List *
htable_hbase_tables_among_inheritors(Oid relid)
{
	List	   *found = NIL;

	foreach_oid(inheritor_oid, find_all_inheritors(relid, NoLock, NULL))
	{
		if (htable_is_hbase_foreign_table(inheritor_oid))
			found = lappend_oid(found, inheritor_oid);
	}
	return found;
}

bool
htable_statement_sets_any_option(const AlterTableStmt *stmt)
{
	foreach_ptr(const AlterTableCmd, command, stmt->cmds)
	{
		if (command->subtype == AT_GenericOptions || command->subtype == AT_AlterColumnGenericOptions ||
			(compat_is_add_column_command(command) && castNode(ColumnDef, command->def)->fdwoptions != NIL))
			return true;
	}
	return false;
}

bool
htable_statement_sets_named_option(const AlterTableStmt *stmt, const char *names)
{
	foreach_ptr(const AlterTableCmd, command, stmt->cmds)
	{
		if (command->subtype != AT_GenericOptions)
			continue;
		foreach_node(DefElem, def, (List *) command->def)
		{
			if (htable_option_key_place(names, def->defname) >= 0)
				return true;
		}
	}
	return false;
}

/*
 * Is a dump being restored?  Its constraints were satisfied in the original database, and HBase
 * and the user mappings may not be available yet.  pg_dump and pg_restore turn check_function_bodies
 * off and empty search_path; migration tools often do only the first.
 */
bool
htable_dump_is_being_restored(void)
{
	return !check_function_bodies && namespace_search_path[0] == '\0';
}

/* ---- the earlier state ---- */

/* Calls `visit` for each row of a catalog whose `column`, the first column of `index`, equals the table's OID. */
static void
visit_catalog_rows_of_table(HtableMigration *migration, Oid catalog, Oid index, AttrNumber column, Snapshot snapshot,
							void (*visit) (HtableMigration *, HeapTuple))
{
	Relation	rel = table_open(catalog, AccessShareLock);
	ScanKeyData key;
	SysScanDesc scan;
	HeapTuple	tuple;

	ScanKeyInit(&key, column, BTEqualStrategyNumber, F_OIDEQ, ObjectIdGetDatum(RelationGetRelid(migration->rel)));
	scan = systable_beginscan(rel, index, true, snapshot, 1, &key);
	while ((tuple = systable_getnext(scan)) != NULL)
		visit(migration, tuple);
	systable_endscan(scan);
	table_close(rel, AccessShareLock);
}

static void
record_old_attribute(HtableMigration *migration, HeapTuple tuple)
{
	Form_pg_attribute att = (Form_pg_attribute) GETSTRUCT(tuple);
	HtableDroppedColumn *dropped;
	Datum		options;
	bool		is_null;

	if (att->attnum <= 0 || att->attisdropped)
		return;
	if (!htable_migration_attribute(migration, att->attnum)->attisdropped)
	{
		migration->before[att->attnum - 1] = (HtableColumnType) {att->atttypid, att->atttypmod, att->attnotnull};
		migration->collations[att->attnum - 1] = att->attcollation;
		return;
	}
	options = SysCacheGetAttr(ATTNUM, tuple, Anum_pg_attribute_attfdwoptions, &is_null);
	dropped = palloc(sizeof(HtableDroppedColumn));
	dropped->name = pstrdup(NameStr(att->attname));
	dropped->options = is_null ? NIL : untransformRelOptions(options);
	dropped->is_virtual = compat_attribute_is_virtual(att);
	migration->dropped = lappend(migration->dropped, dropped);
}

static void
record_old_constraint(HtableMigration *migration, HeapTuple tuple)
{
	Form_pg_constraint constraint = (Form_pg_constraint) GETSTRUCT(tuple);

	if (constraint->contype == CONSTRAINT_CHECK && constraint->convalidated)
		migration->valid_checks = lappend_oid(migration->valid_checks, constraint->oid);
	else if (constraint->contype == CONTYPE_NOT_NULL && !constraint->convalidated)
	{
		bool		is_null;
		ArrayType  *columns = DatumGetArrayTypeP(SysCacheGetAttr(CONSTROID, tuple,
																 Anum_pg_constraint_conkey, &is_null));

		migration->before[*(const int16 *) ARR_DATA_PTR(columns) - 1].not_null = false;
	}
}

HtableMigration *
htable_migration_begin(Oid relid, CommandId start)
{
	HtableMigration *migration = palloc0(sizeof(HtableMigration));
	Snapshot	before;

	htable_require_complete_upgrade();
	migration->rel = relation_open(relid, AccessShareLock);
	migration->before = palloc0(sizeof(HtableColumnType) * Max(RelationGetNumberOfAttributes(migration->rel), 1));
	migration->collations = palloc0(sizeof(Oid) * Max(RelationGetNumberOfAttributes(migration->rel), 1));
	htable_push_snapshot_before(start);
	before = GetActiveSnapshot();
	visit_catalog_rows_of_table(migration, AttributeRelationId, AttributeRelidNumIndexId, Anum_pg_attribute_attrelid,
								before, record_old_attribute);
	visit_catalog_rows_of_table(migration, ConstraintRelationId, ConstraintRelidTypidNameIndexId,
								Anum_pg_constraint_conrelid, before, record_old_constraint);
	PopActiveSnapshot();
	return migration;
}

void
htable_migration_end(HtableMigration *migration)
{
	relation_close(migration->rel, NoLock);
}

/* ---- options ---- */

static List *
table_or_column_options(Oid relid, AttrNumber attnum)
{
	return attnum == 0 ? GetForeignTable(relid)->options : GetForeignColumnOptions(relid, attnum);
}

const char *
htable_migrate_option_value(List *options, const char *name)
{
	DefElem    *option = htable_option_given(options, name);

	return option != NULL ? defGetString(option) : NULL;
}

const char *
htable_migrate_get_option(Oid relid, AttrNumber attnum, const char *name)
{
	return htable_migrate_option_value(table_or_column_options(relid, attnum), name);
}

static ArrayBuildState *
append_option(ArrayBuildState *array, const char *name, const char *value)
{
	return accumArrayResult(array, CStringGetTextDatum(psprintf("%s=%s", name, value)), false, TEXTOID,
							CurrentMemoryContext);
}

/* Returns the options as the catalog's text array, with `name` replaced or removed; NULL if no option is left. */
static ArrayBuildState *
replace_option(List *options, const char *name, const char *value)
{
	ArrayBuildState *array = NULL;

	foreach_node(DefElem, option, options)
	{
		if (strcmp(option->defname, name) != 0)
			array = append_option(array, option->defname, defGetString(option));
	}
	return value != NULL ? append_option(array, name, value) : array;
}

void
htable_migrate_set_option(Oid relid, AttrNumber attnum, const char *name, const char *value)
{
	ArrayBuildState *array = replace_option(table_or_column_options(relid, attnum), name, value);
	bool		is_null = array == NULL;
	Relation	catalog;
	int			column;
	HeapTuple	tuple;
	Datum		options;

	if (attnum == 0)
	{
		catalog = table_open(ForeignTableRelationId, RowExclusiveLock);
		column = Anum_pg_foreign_table_ftoptions;
		tuple = SearchSysCacheCopy1(FOREIGNTABLEREL, ObjectIdGetDatum(relid));
	}
	else
	{
		catalog = table_open(AttributeRelationId, RowExclusiveLock);
		column = Anum_pg_attribute_attfdwoptions;
		tuple = SearchSysCacheCopyAttNum(relid, attnum);
	}
	options = is_null ? (Datum) 0 : makeArrayResult(array, CurrentMemoryContext);
	if (!HeapTupleIsValid(tuple))
		elog(ERROR, "cache lookup failed for attribute %d of foreign table %u", attnum, relid);
	tuple = heap_modify_tuple_by_cols(tuple, RelationGetDescr(catalog), 1, &column, &options, &is_null);
	CatalogTupleUpdate(catalog, &tuple->t_self, tuple);
	table_close(catalog, RowExclusiveLock);
	CacheInvalidateRelcacheByRelid(relid);
	CommandCounterIncrement();
}
