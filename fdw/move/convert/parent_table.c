/*
 * parent_table.c
 *		htable_add_parent and htable_remove_parent: a partitioned table with a primary key over one foreign table.
 *
 * PostgreSQL refuses a primary key on a foreign table, but ALTER TABLE ONLY gives one to its parent.  The key's index
 * stays invalid, so the planner ignores it, while tools find it and pg_dump restores it.
 *
 * The SQL functions htable_parent_obstacles and htable_parent_statements decide what is done.  This file supplies the
 * row key and the indexes, and runs the statements as the table's owner, since they parse the owner's expressions.
 */
#include "table_move.h"

#include "fdw/write/apply/apply.h"
#include "fdw/read/plan/plan.h"

#include "access/htup_details.h"
#include "access/table.h"
#include "access/xact.h"
#include "catalog/heap.h"
#include "catalog/indexing.h"
#include "catalog/namespace.h"
#include "catalog/partition.h"
#include "catalog/pg_am.h"
#include "catalog/pg_depend.h"
#include "catalog/pg_inherits.h"
#include "catalog/pg_statistic.h"
#include "commands/defrem.h"
#include "commands/tablecmds.h"
#include "nodes/makefuncs.h"
#include "storage/lmgr.h"
#include "utils/builtins.h"
#include "utils/lsyscache.h"
#include "utils/syscache.h"

PG_FUNCTION_INFO_V1(htable_add_parent);
PG_FUNCTION_INFO_V1(htable_remove_parent);

const char *
htable_schema_of_function(FunctionCallInfo fcinfo)
{
	return quote_identifier(get_namespace_name(get_func_namespace(fcinfo->flinfo->fn_oid)));
}

/* Gives the table's name to a new parent with a key of these columns and this name, or to its partition. */
static void
hand_over_name(const HtableTableMove *move, const char *schema, const char *former, List *key, const char *key_name)
{
	/* As in a restore, a function's body may name others that do not exist yet. */
	htable_override_setting("check_function_bodies", "off");
	htable_move_run_sql_list(move, htable_move_run_sql(move, "SELECT %s.htable_parent_statements($1, %s, %s, %s)",
													   schema, quote_literal_cstr(former),
													   htable_move_key_as_sql_array(key),
													   quote_literal_cstr(key_name)));
}

/* PostgreSQL refuses unique indexes on the parent, so tools see only the others. */
static void
show_indexes_on_parent(const HtableTableMove *move)
{
	int			level = htable_use_index_literals();

	foreach_ptr(const HtableIndexDefinition, index, htable_load_index_definitions(move->relid))
	{
		if (index->is_unique || index->is_invalid)
			continue;
		htable_refuse_stale_index(move->relid, index);
		htable_move_run_sql(move, "%s", htable_index_definition_sql(move->qualified, index));
		if (index->comment != NULL)
			htable_move_run_sql(move, "COMMENT ON INDEX %s IS %s",
								quote_qualified_identifier(get_namespace_name(get_rel_namespace(move->relid)),
														   index->name), quote_literal_cstr(index->comment));
	}
	AtEOXact_GUC(false, level);
}

/* Joins and GROUP BY are planned with the parent's own statistics.  ANALYZE would keep the table locked for long. */
static void
copy_statistics_to_parent(Oid partition, Oid parent)
{
	Relation	statistics = table_open(StatisticRelationId, RowExclusiveLock);
	Relation	classes = table_open(RelationRelationId, RowExclusiveLock);
	Relation	rel = table_open(partition, NoLock);
	HeapTuple	tuple = SearchSysCacheCopy1(RELOID, ObjectIdGetDatum(parent));

	if (rel->rd_rel->reltuples > 0)
	{
		((Form_pg_class) GETSTRUCT(tuple))->reltuples = rel->rd_rel->reltuples;
		((Form_pg_class) GETSTRUCT(tuple))->relpages = -1;
		CatalogTupleUpdate(classes, &tuple->t_self, tuple);
	}
	for (AttrNumber attnum = 1; attnum <= RelationGetNumberOfAttributes(rel); attnum++)
	{
		Form_pg_statistic form;

		tuple = SearchSysCacheCopy3(STATRELATTINH, ObjectIdGetDatum(partition), Int16GetDatum(attnum),
									BoolGetDatum(false));
		if (!HeapTupleIsValid(tuple))
			continue;
		form = (Form_pg_statistic) GETSTRUCT(tuple);
		form->starelid = parent;
		form->staattnum = get_attnum(parent, get_attname(partition, attnum, false));
		form->stainherit = true;
		CatalogTupleInsert(statistics, tuple);
	}
	table_close(rel, NoLock);
	table_close(classes, RowExclusiveLock);
	table_close(statistics, RowExclusiveLock);
	CommandCounterIncrement();
}

static void
find_obstacles_to_adding(HtableTableMove *move, const HtableMapping *mapping, const char *extension_schema)
{
	const char *obstacle = htable_why_row_key_is_no_primary_key(mapping);

	if (obstacle != NULL)
		move->obstacles = lappend(move->obstacles, pstrdup(obstacle));
	htable_parent_find_obstacles(move, extension_schema);
}

/* Why the statements that add a parent would fail.  The query runs as the table's owner. */
static const char *const failures_of_statements =
"SELECT DISTINCT format('Its owner lacks the privilege CREATE on schema %s.', relnamespace::regnamespace) "
"FROM pg_class WHERE NOT has_schema_privilege(relnamespace, 'CREATE') AND (oid = $1 OR oid IN ("
"  SELECT ev_class FROM pg_depend JOIN pg_rewrite r ON (r.tableoid, r.oid) = (classid, objid) "
"  WHERE refclassid = 'pg_class'::regclass AND refobjid = $1)) "
"UNION ALL SELECT format('Its owner may not use the function of trigger %I.', tgname) "
"FROM pg_trigger JOIN pg_proc p ON p.oid = tgfoid WHERE tgrelid = $1 AND NOT tgisinternal "
"AND NOT starts_with(tgname, '" HTABLE_KEY_TRIGGER_PREFIX "') "
"AND NOT (has_schema_privilege(pronamespace, 'USAGE') AND has_function_privilege(p.oid, 'EXECUTE')) "
"UNION ALL SELECT 'Its primary key has only generated columns.' FROM pg_index JOIN pg_attribute "
"ON attrelid = indrelid AND attnum = ANY (indkey) WHERE indrelid = $1 AND indisprimary "
"HAVING bool_and(attgenerated <> '')";

void
htable_check_future_parent(HtableTableMove *move, Oid copy, const char *extension_schema)
{
	move->obstacles = htable_move_run_sql(move, "%s", failures_of_statements);
	move->remedies = NIL;
	find_obstacles_to_adding(move, htable_mapping_make(copy), extension_schema);
	htable_move_raise_if_obstacles(move, psprintf("cannot give table \"%s\" a parent", move->relname));
}

void
htable_add_parent_to(HtableTableMove call, const char *partition_name, const char *extension_schema)
{
	HtableTableMove *move = &call;
	const HtableMapping *mapping = htable_ddl_readable(move->relid);
	const char *key_name;
	Oid			schema;
	bool		has_table_name;
	List	   *key = NIL;

	move->foreign_keys = NIL;
	find_obstacles_to_adding(move, mapping, extension_schema);
	htable_move_raise_if_obstacles(move, psprintf("cannot add a parent to foreign table \"%s\"", move->relname));
	htable_move_lift_foreign_keys(move, false);
	schema = get_rel_namespace(move->relid);
	for (int i = 0; i < mapping->nkeys; i++)
		key = lappend_int(key, mapping->keys[i].column->attnum);
	if ((key_name = htable_key_constraint_name(mapping)) == NULL || OidIsValid(get_relname_relid(key_name, schema)))
		key_name = ChooseRelationName(move->relname, NULL, "pkey", schema, true);
	has_table_name = htable_migrate_get_option(move->relid, 0, "table_name") != NULL;
	if (!has_table_name)
		htable_migrate_set_option(move->relid, 0, "table_name", move->relname);
	if (partition_name == NULL)
		partition_name = ChooseRelationName(move->relname, NULL, "hbase", schema, false);
	hand_over_name(move, extension_schema, partition_name, key, key_name);
	show_indexes_on_parent(move);
	htable_migrate_set_option(move->relid, 0, "added_parent", has_table_name ? "true" : "table_name");
	if (htable_move_run_sql(move, "SELECT 1 FROM pg_trigger WHERE tgrelid = $1") != NIL)
		ereport(NOTICE, (errmsg("row triggers now get the name \"%s\" in TG_TABLE_NAME", get_rel_name(move->relid))));
	htable_move_restore_foreign_keys(move, htable_added_parent(move->relid));
	htable_warn_of_unpublished_table(move->relid);
	copy_statistics_to_parent(move->relid, htable_added_parent(move->relid));
}

/* SQL function htable_add_parent(foreign_table, partition_name). */
Datum
htable_add_parent(PG_FUNCTION_ARGS)
{
	HtableTableMove *move;

	if (PG_ARGISNULL(0))
		ereport(ERROR, (errcode(ERRCODE_NULL_VALUE_NOT_ALLOWED), errmsg("the foreign table must not be null")));
	move = htable_move_lock_and_begin(PG_GETARG_OID(0), "htable_add_parent()", AccessExclusiveLock);
	htable_add_parent_to(*move, PG_ARGISNULL(1) ? NULL : text_to_cstring(PG_GETARG_TEXT_PP(1)),
						 htable_schema_of_function(fcinfo));
	htable_move_end_call(move);
	PG_RETURN_VOID();
}

/* The partition's own privileges would become those of the table. */
static const char *const revocations_on_partition =
"SELECT format('REVOKE %s %s ON %s FROM %s', privilege_type, '(' || quote_ident(attname) || ')', oid::regclass, "
"coalesce(nullif(grantee, 0)::regrole::text, 'PUBLIC')) FROM pg_class, LATERAL (SELECT NULL::name, relacl "
"UNION ALL SELECT attname, attacl FROM pg_attribute WHERE attrelid = oid AND NOT attisdropped) a (attname, acl), "
"aclexplode(acl) WHERE oid = $1 AND grantee <> relowner";

/* SQL function htable_remove_parent(parent).  After htable_move_back the partition is a local table. */
Datum
htable_remove_parent(PG_FUNCTION_ARGS)
{
	HtableTableMove *move = htable_move_lock_and_begin(PG_GETARG_OID(0), "htable_remove_parent()", AccessExclusiveLock);
	const char *extension_schema = htable_schema_of_function(fcinfo);
	Oid			partition = get_default_partition_oid(move->relid);
	const char *added;

	if (!OidIsValid(partition) || list_length(find_all_inheritors(move->relid, AccessExclusiveLock, NULL)) != 2)
		ereport(ERROR,
				(errcode(ERRCODE_WRONG_OBJECT_TYPE),
				 errmsg("\"%s\" is not a partitioned table that has only a default partition", move->relname)));
	htable_parent_find_obstacles(move, extension_schema);
	htable_move_raise_if_obstacles(move, psprintf("cannot remove parent \"%s\"", move->relname));
	htable_move_lift_foreign_keys(move, false);
	htable_move_run_sql_list(move, htable_query(partition, revocations_on_partition));
	hand_over_name(move, extension_schema, psprintf("htable_%u", move->relid), NIL, "");
	if (htable_is_hbase_foreign_table(partition) && (added = htable_table_options(partition)->added_parent) != NULL)
	{
		/* A table with indexes always has a table_name. */
		if (strcmp(added, "table_name") == 0 && htable_load_index_definitions(partition) == NIL &&
			strcmp(move->relname, htable_table_options(partition)->table_name) == 0)
			htable_migrate_set_option(partition, 0, "table_name", NULL);
		htable_migrate_set_option(partition, 0, "added_parent", NULL);
	}
	htable_move_restore_foreign_keys(move, partition);
	htable_move_end_call(move);
	PG_RETURN_VOID();
}

/* The owner keeps its privileges, which foreign keys need, and which no GRANT on the parent would return. */
static void
revoke_on_partition(GrantStmt *stmt, Oid partition)
{
	ListCell   *lc;

	stmt->objects = list_make1(makeRangeVar(get_namespace_name(get_rel_namespace(partition)), get_rel_name(partition),
											-1));
	foreach(lc, stmt->grantees)
	{
		if (lfirst_node(RoleSpec, lc)->roletype != ROLESPEC_PUBLIC &&
			get_rolespec_oid(lfirst(lc), false) == htable_owner_of_relation(partition))
			stmt->grantees = foreach_delete_current(stmt->grantees, lc);
	}
	if (stmt->grantees != NIL)
		ExecuteGrantStmt(stmt);
}

/* GRANT ON ALL TABLES reaches the partition, whose statistics and triggers no check of the parent guards. */
void
htable_extend_revoke_to_partitions(const GrantStmt *stmt)
{
	if (stmt->is_grant || stmt->targtype != ACL_TARGET_OBJECT || stmt->objtype != OBJECT_TABLE)
		return;
	foreach_ptr(const RangeVar, table, stmt->objects)
	{
		Oid			partition = get_default_partition_oid(RangeVarGetRelid(table, NoLock, true));

		if (OidIsValid(htable_added_parent(partition)) &&
			has_privs_of_role(GetUserId(), htable_owner_of_relation(partition)))
			revoke_on_partition(copyObjectImpl(stmt), partition);
	}
}

/* ---- a new type for a key column ---- */

/* Statements that add the parent's primary key again, with all that DROP CONSTRAINT takes along. */
static const char *const primary_key_of_parent =
"SELECT statement FROM pg_constraint c JOIN pg_index ON indexrelid = conindid, unnest(ARRAY["
"format('ALTER TABLE ONLY %s ADD CONSTRAINT %I %s', conrelid::regclass, conname, pg_get_constraintdef(c.oid)), "
"format('COMMENT ON CONSTRAINT %I ON %s IS %L', conname, conrelid::regclass, obj_description(c.oid, 'pg_constraint')), "
"format('COMMENT ON INDEX %s IS %L', conindid::regclass, obj_description(conindid, 'pg_class')), "
"CASE WHEN indisreplident THEN format('ALTER TABLE ONLY %s REPLICA IDENTITY USING INDEX %I', conrelid::regclass, "
"conname) END]) AS statement WHERE conrelid = $1 AND contype = 'p' AND statement IS NOT NULL";

/* The dependencies that StorePartitionKey records: the column's on the table, and the table's on the key's order. */
static const char *const dependencies_of_partition_key =
"SELECT ctid FROM pg_depend WHERE classid = 'pg_class'::regclass AND objid = $1 AND CASE objsubid "
"WHEN 0 THEN refclassid IN ('pg_collation'::regclass, 'pg_opclass'::regclass) ELSE deptype = 'i' END";

static void
remove_partition_key(Oid parent)
{
	Relation	catalog = table_open(DependRelationId, RowExclusiveLock);

	foreach_ptr(const char, ctid, htable_query(parent, dependencies_of_partition_key))
		CatalogTupleDelete(catalog, (ItemPointer) DatumGetPointer(DirectFunctionCall1(tidin, CStringGetDatum(ctid))));
	table_close(catalog, RowExclusiveLock);
	RemovePartitionKeyByRelId(parent);
	CommandCounterIncrement();
}

/* Partitions the parent by a column, or for 0 by a constant.  It has only a default partition, so no row moves. */
static void
set_partition_key(Oid parent, AttrNumber attnum)
{
	Relation	rel = table_open(parent, NoLock);
	Oid			partition = get_default_partition_oid(parent);
	Oid			type = BOOLOID;
	Oid			collation = InvalidOid;
	Oid			class;

	if (attnum != InvalidAttrNumber)
		get_atttypetypmodcoll(parent, attnum, &type, &(int32) {0}, &collation);
	class = ResolveOpClass(NIL, type, "btree", BTREE_AM_OID);
	remove_partition_key(parent);
	StorePartitionKey(rel, PARTITION_STRATEGY_RANGE, 1, &attnum,
					  attnum == InvalidAttrNumber ? list_make1(makeBoolConst(true, false)) : NIL, &class, &collation);
	CommandCounterIncrement();
	update_default_partition_oid(parent, partition);
	/* The relation cache keeps the key of a table that is open, or new in this transaction. */
	if (rel->rd_partkeycxt != NULL)
		MemoryContextSetParent(rel->rd_partkeycxt, CurTransactionContext);
	rel->rd_partkeycxt = NULL;
	rel->rd_partkey = NULL;
	table_close(rel, NoLock);
	CommandCounterIncrement();
}

static void
run_as_owner(Oid parent, List *statements)
{
	HtableTableMove *move = htable_move_lock_and_begin(parent, "ALTER TABLE", AccessExclusiveLock);

	htable_move_run_sql_list(move, statements);
	htable_move_end_call(move);
}

/*
 * PostgreSQL refuses a new type for a partition key, and for a primary key over a foreign partition.  So the parent has
 * neither while the statement runs.
 */
void
htable_retype_key_under_parent(AlterTableStmt *stmt)
{
	Oid			parent = htable_parent_altered_by(stmt);
	AttrNumber	attnum;
	List	   *primary_key;

	if (!OidIsValid(parent) || !htable_retypes_key(stmt, parent))
		return;
	/* Two such statements would deadlock if each kept its weaker lock. */
	UnlockRelationOid(parent, AccessShareLock);
	if (AlterTableLookupRelation(stmt, AccessExclusiveLock) != parent || htable_parent_altered_by(stmt) != parent)
		return;
	/* Another partition would lose its primary key, and its bounds could mean other rows. */
	if (list_length(find_inheritance_children(parent, NoLock)) > 1)
		ereport(ERROR,
				(errcode(ERRCODE_INVALID_TABLE_DEFINITION),
				 errmsg("cannot change the type of a key column of table \"%s\"", get_rel_name(parent)),
				 errdetail("It has other partitions than its foreign table."),
				 errhint("Detach them, change each table, and attach them again.")));
	attnum = atoi(linitial(htable_query(parent, "SELECT partattrs[0] FROM pg_partitioned_table WHERE partrelid = $1")));
	primary_key = htable_query(parent, primary_key_of_parent);
	run_as_owner(parent, htable_query(parent, "SELECT format('ALTER TABLE %s DROP CONSTRAINT %I', conrelid::regclass, "
									  "conname) FROM pg_constraint WHERE conrelid = $1 AND contype = 'p'"));
	set_partition_key(parent, InvalidAttrNumber);
	htable_run_utility((Node *) stmt, "ALTER TABLE", false);
	set_partition_key(parent, attnum);
	run_as_owner(parent, primary_key);
	stmt->cmds = NIL;
}
