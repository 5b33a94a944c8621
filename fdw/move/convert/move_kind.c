/*
 * move_kind.c
 *		Changes a relation in the catalog from a table into a foreign table, and back.
 *
 * The result is what CREATE FOREIGN TABLE or CREATE TABLE would have stored.  Views, rules and SQL function bodies
 * record the kind of each relation, but PostgreSQL looks it up again whenever it uses them (AcquireRewriteLocks).
 *
 * PostgreSQL does not expect a relcache entry to change its kind while it is rebuilt.  So the relation is closed before
 * the change becomes visible, and its entry is discarded.  Other sessions cannot have it open, because of the lock.
 */
#include "table_move.h"

#include "access/multixact.h"
#include "access/table.h"
#include "access/xact.h"
#include "catalog/dependency.h"
#include "catalog/heap.h"
#include "catalog/indexing.h"
#include "catalog/pg_am.h"
#include "catalog/pg_foreign_table.h"
#include "catalog/storage.h"
#include "catalog/toasting.h"
#include "commands/defrem.h"
#include "storage/lmgr.h"
#include "storage/predicate.h"
#include "utils/snapmgr.h"
#include "utils/syscache.h"

/* ---- options ---- */

static void
set_column_options(Oid relid, AttrNumber attnum, List *options, bool removes)
{
	foreach_node(DefElem, option, options)
		htable_migrate_set_option(relid, attnum, option->defname, removes ? NULL : defGetString(option));
}

/* Stores the foreign table's server and options.  CreateForeignTable checks USAGE and validates the table's options. */
static void
add_foreign_table_entry(Oid relid, const HtableMoveDeclaration *declaration)
{
	CreateForeignTableStmt *stmt = makeNode(CreateForeignTableStmt);

	stmt->servername = declaration->server_name;
	stmt->options = declaration->options;
	CreateForeignTable(stmt, relid);
	CommandCounterIncrement();
	for (int i = 0; i < declaration->natts; i++)
		set_column_options(relid, i + 1, declaration->column_options[i], false);
}

/* Removes a foreign table's column options, its pg_foreign_table entry and its dependency on the server. */
static void
remove_foreign_table_entry(Oid relid)
{
	Relation	catalog = table_open(ForeignTableRelationId, RowExclusiveLock);
	HeapTuple	tuple = SearchSysCacheCopy1(FOREIGNTABLEREL, ObjectIdGetDatum(relid));
	Relation	rel = table_open(relid, NoLock);

	if (!HeapTupleIsValid(tuple))
		elog(ERROR, "cache lookup failed for foreign table %u", relid);
	for (AttrNumber attnum = 1; attnum <= RelationGetNumberOfAttributes(rel); attnum++)
	{
		if (!TupleDescAttr(RelationGetDescr(rel), attnum - 1)->attisdropped)
			set_column_options(relid, attnum, GetForeignColumnOptions(relid, attnum), true);
	}
	table_close(rel, NoLock);
	CatalogTupleDelete(catalog, &tuple->t_self);
	table_close(catalog, RowExclusiveLock);
	deleteDependencyRecordsForClass(RelationRelationId, relid, ForeignServerRelationId, DEPENDENCY_NORMAL);
}

/* The table is internal to the move, so no schema privilege is needed. */
Oid
htable_move_create_staging_table(Oid relid, const HtableMoveDeclaration *declaration, Oid schema)
{
	Relation	rel = table_open(relid, NoLock);
	TupleDesc	desc = CreateTupleDescCopy(RelationGetDescr(rel));
	char	   *name = ChooseRelationName(RelationGetRelationName(rel), psprintf("%u", relid), "move", schema, false);
	Oid			load_table;

	for (int i = 0; i < desc->natts; i++)
		TupleDescAttr(desc, i)->attnotnull = compat_attribute_not_null(RelationGetDescr(rel), i) &&
			!compat_attribute_is_virtual(TupleDescAttr(RelationGetDescr(rel), i));
	load_table = heap_create_with_catalog(name, schema, InvalidOid, InvalidOid, InvalidOid,
										  InvalidOid, rel->rd_rel->relowner,
										  InvalidOid, desc, NIL, RELKIND_FOREIGN_TABLE, RELPERSISTENCE_PERMANENT,
										  false, false, ONCOMMIT_NOOP, (Datum) 0, false, true, true, InvalidOid, NULL);
	table_close(rel, NoLock);
	add_foreign_table_entry(load_table, declaration);
	return load_table;
}

/* ---- the kind ---- */

/* Rewrites the pg_class entry as that of a new table with relfilenode `file`, or of a foreign table if InvalidOid. */
static void
set_relkind(Oid relid, Oid file, double rows, BlockNumber pages)
{
	Relation	catalog = table_open(RelationRelationId, RowExclusiveLock);
	Relation	rel = table_open(relid, NoLock);
	HeapTuple	tuple = SearchSysCacheCopy1(RELOID, ObjectIdGetDatum(relid));
	int			options_column = Anum_pg_class_reloptions;
	Datum		no_options = (Datum) 0;
	bool		is_null = true;
	Form_pg_class form;

	Assert(CheckRelationLockedByMe(rel, AccessExclusiveLock, false));
	if (!HeapTupleIsValid(tuple))
		elog(ERROR, "cache lookup failed for relation %u", relid);
	tuple = heap_modify_tuple_by_cols(tuple, RelationGetDescr(catalog), 1, &options_column, &no_options, &is_null);
	form = (Form_pg_class) GETSTRUCT(tuple);
	form->relfilenode = file;
	form->reltablespace = InvalidOid;
	form->reltoastrelid = InvalidOid;
	form->relhasindex = false;
	if (OidIsValid(file))
	{
		form->relkind = RELKIND_RELATION;
		form->relam = HEAP_TABLE_AM_OID;
		form->relreplident = REPLICA_IDENTITY_DEFAULT;
		form->relfrozenxid = RecentXmin;
		form->relminmxid = GetOldestMultiXactId();
	}
	else
	{
		form->relkind = RELKIND_FOREIGN_TABLE;
		form->relam = InvalidOid;
		form->relreplident = REPLICA_IDENTITY_NOTHING;
		form->relfrozenxid = InvalidTransactionId;
		form->relminmxid = InvalidMultiXactId;
	}
	form->relpages = (int32) pages;
	form->reltuples = (float4) rows;
	compat_reset_relallvisible(form);
	CatalogTupleUpdate(catalog, &tuple->t_self, tuple);
	table_close(catalog, RowExclusiveLock);

	/* Pages mean something else in the other kind of table. */
	htable_promote_predicate_locks(relid);
	htable_move_forbid_stale_plans(relid);
	compat_let_relcache_discard(rel);
	table_close(rel, NoLock);
	CommandCounterIncrement();
}

void
htable_move_make_foreign(Oid relid, const HtableMoveDeclaration *declaration, double rows, BlockNumber pages)
{
	Relation	rel = table_open(relid, NoLock);
	ObjectAddress toast = {RelationRelationId, rel->rd_rel->reltoastrelid, 0};

	CheckTableForSerializableConflictIn(rel);
	RelationClearMissing(rel);
	RelationDropStorage(rel);
	table_close(rel, NoLock);
	CommandCounterIncrement();
	add_foreign_table_entry(relid, declaration);
	set_relkind(relid, InvalidOid, rows, pages);
	if (!OidIsValid(toast.objectId))
		return;
	deleteDependencyRecordsFor(RelationRelationId, toast.objectId, false);
	CommandCounterIncrement();
	performDeletion(&toast, DROP_RESTRICT, PERFORM_DELETION_INTERNAL);
	CommandCounterIncrement();
}

void
htable_move_make_local(Oid relid)
{
	Relation	rel;

	remove_foreign_table_entry(relid);
	set_relkind(relid, compat_new_file_number(), -1, 0);
	rel = table_open(relid, NoLock);
	compat_create_storage(rel);
	table_close(rel, NoLock);
	NewRelationCreateToastTable(relid, (Datum) 0);
	CommandCounterIncrement();
}
