/*
 * index_commands.c
 *		Runs the parts of utility statements that concern own indexes.
 *
 * Actions on existing indexes run first, then the rest of the statement, and then the builds, as in ALTER TABLE.
 */
#include "index_parse.h"

#include "access/relation.h"
#include "access/xact.h"
#include "catalog/dependency.h"
#include "catalog/index.h"
#include "catalog/namespace.h"
#include "catalog/partition.h"
#include "catalog/pg_namespace.h"
#include "catalog/pg_proc.h"
#include "commands/defrem.h"
#include "commands/event_trigger.h"
#include "commands/tablecmds.h"
#include "nodes/makefuncs.h"
#include "nodes/nodeFuncs.h"
#include "optimizer/optimizer.h"
#include "parser/parse_utilcmd.h"
#include "storage/lmgr.h"
#include "tcop/utility.h"
#include "utils/builtins.h"
#include "utils/regproc.h"
#include "utils/snapmgr.h"
#include "utils/syscache.h"

PG_FUNCTION_INFO_V1(htable_check_index_command);

/* ---- locks and checks ---- */

/* As for local indexes, the owner of the schema may drop one, and the privilege MAINTAIN suffices for REINDEX. */
static bool
is_permitted_without_ownership(const IndexAction *action)
{
	if (action->kind == REBUILD)
		return compat_may_maintain(action->relid);
	return action->kind == DROP && !action->names_constraint && compat_owns_schema(get_rel_namespace(action->relid));
}

/* Appends the table's OID and the lock mode to `locks`.  A parent is locked before its partition, as by any query. */
static List *
lock_table(List *locks, const HtableIndexCommand *command, Oid relid, LOCKMODE mode, bool needs_ownership)
{
	if (OidIsValid(htable_parent_over_table(relid)))
		locks = lock_table(locks, command, htable_parent_over_table(relid), mode, needs_ownership);
	if (command->concurrently)
		mode = ShareUpdateExclusiveLock;
	else if (command->rest != NULL && IsA(command->rest, AlterTableStmt))
		mode = Max(mode, AlterTableGetLockLevel(((AlterTableStmt *) command->rest)->cmds));
	if (needs_ownership && get_rel_relkind(relid) != '\0')
		htable_check_caller_owns_table(relid);
	LockRelationOid(relid, mode);
	return lappend_oid(lappend_oid(locks, relid), mode);
}

void
htable_lock_indexed_table(Oid relid, LOCKMODE mode, bool needs_ownership)
{
	(void) lock_table(NIL, &(HtableIndexCommand) {0}, relid, mode, needs_ownership);
}

/* As in RangeVarGetRelidExtended, the names are resolved again until they mean the tables that are locked. */
HtableIndexCommand *
htable_index_command_open(const Node *stmt, bool is_top_level)
{
	HtableIndexCommand command;
	List	   *locks = NIL;
	List	   *earlier;

	do
	{
		command = htable_parse_index_command(stmt);
		earlier = locks;
		locks = NIL;
		if (command.tag != NULL)
		{
			htable_ddl_check_writable(command.tag);
			PreventCommandIfParallelMode(command.tag);
			if (command.concurrently)
				PreventInTransactionBlock(is_top_level, psprintf("%s CONCURRENTLY", command.tag));
		}
		foreach_ptr(const IndexAction, action, command.actions)
		{
			LOCKMODE	mode = action->kind == DROP ? AccessExclusiveLock : ShareRowExclusiveLock;

			if (OidIsValid(action->dropped_on))
				locks = lock_table(locks, &command, action->dropped_on, mode, true);
			locks = lock_table(locks, &command, action->relid, mode, !is_permitted_without_ownership(action));
		}
		if (command.builds != NIL && OidIsValid(command.relid))
			locks = lock_table(locks, &command, command.relid, ShareRowExclusiveLock, true);
		for (int i = 0; i < list_length(earlier); i += 2)
			UnlockRelationOid(list_nth_oid(earlier, i), list_nth_oid(earlier, i + 1));
	} while (locks != NIL && !equal(locks, earlier));
	/* htable_move drops local indexes by name, and reports their new names itself. */
	if (command.hidden != NULL && is_top_level && !htable_dump_is_being_restored())
		ereport(WARNING,
				(errmsg("the statement applies to relation \"%s\", not to the index of a foreign table with that name",
						command.hidden)));
	if (command.tag == NULL)
		return NULL;
	return memcpy(palloc_object(HtableIndexCommand), &command, sizeof(command));
}

void
htable_check_table_not_in_use(Oid relid, const char *tag)
{
	Relation	rel = relation_open(relid, NoLock);

	CheckTableNotInUse(rel, tag);
	relation_close(rel, NoLock);
}

static void
check_may_build(const HtableIndexCommand *command, Oid relid)
{
	htable_refuse_if_read_only(command->tag);
	(void) htable_server_for_use(GetForeignServer(GetForeignServerIdByRelId(relid))->servername);
	if (!htable_may_create_index_tables())
		ereport(ERROR,
				(errcode(ERRCODE_INSUFFICIENT_PRIVILEGE),
				 errmsg("permission denied to build an index on foreign table \"%s\"", get_rel_name(relid)),
				 errdetail("Building an index creates an HBase table."),
				 errhint("A superuser can run GRANT EXECUTE ON FUNCTION htable_move TO %s.",
						 quote_identifier(GetUserNameFromId(GetUserId(), false)))));
}

static bool
may_create_in_schema(Oid relid)
{
	return DatumGetBool(DirectFunctionCall2(has_schema_privilege_id, ObjectIdGetDatum(get_rel_namespace(relid)),
											CStringGetTextDatum("CREATE")));
}

static void
check_may_create_in_schema(Oid relid)
{
	if (!may_create_in_schema(relid))
		aclcheck_error(ACLCHECK_NO_PRIV, OBJECT_SCHEMA, get_namespace_name(get_rel_namespace(relid)));
}

/* Raises an error or, with `if_not_exists`, returns false if the name is taken. */
static bool
claim_name(Oid relid, const char *name, bool is_constraint, bool if_not_exists)
{
	if (!htable_index_name_is_taken(relid, name, is_constraint))
		return true;
	if (!htable_index_name_is_taken(relid, name, false))
		ereport(ERROR, (errcode(ERRCODE_DUPLICATE_OBJECT),
						errmsg("constraint \"%s\" for relation \"%s\" already exists", name, get_rel_name(relid))));
	if (!if_not_exists)
		ereport(ERROR, (errcode(ERRCODE_DUPLICATE_TABLE), errmsg("relation \"%s\" already exists", name)));
	ereport(NOTICE, (errcode(ERRCODE_DUPLICATE_TABLE), errmsg("relation \"%s\" already exists, skipping", name)));
	return false;
}

/* Keeps the SQLSTATEs that PostgreSQL has for any foreign table, on which programs may rely. */
static void
require_exclusive_table(Oid relid, const IndexStmt *stmt)
{
	if (htable_table_options(relid)->exclusive)
		return;
	ereport(ERROR,
			(errcode(stmt->isconstraint ? ERRCODE_FEATURE_NOT_SUPPORTED : ERRCODE_WRONG_OBJECT_TYPE),
			 errmsg("cannot create %s on relation \"%s\"", stmt->isconstraint ? "unique constraint" : "index",
					get_rel_name(relid)),
			 errdetail("Other writers of its HBase table would not maintain the index."),
			 errhint("If only this foreign table writes the HBase table, set its option \"exclusive\".")));
}

/* ---- execution ---- */

/* Has the table exactly this index?  Tools that cannot see it in the catalogs create it again at each start. */
static bool
repeats_existing_index(Oid relid, const HtableIndexDefinition *index)
{
	const HtableIndexDefinition *old = htable_index_definition_named(htable_load_index_definitions(relid), index->name);

	return old != NULL && !old->is_invalid && !index->is_constraint &&
		strcmp(htable_index_definition_sql("t", old), htable_index_definition_sql("t", index)) == 0;
}

/* Creates a partitioned index, which has no storage.  PostgreSQL skips the foreign partition. */
static void
show_index_on_parent(Oid parent, IndexStmt *stmt, char *name, const char *sql)
{
	stmt->relation = makeRangeVar(get_namespace_name(get_rel_namespace(parent)), get_rel_name(parent), -1);
	stmt->idxname = name;
	if (stmt->concurrent)
		htable_lock_concurrently(parent, ShareLock);
	stmt->concurrent = false;
	LockRelationOid(parent, ShareLock);
	htable_run_utility((Node *) transformIndexStmt(parent, stmt, sql), sql, true);
}

/* PostgreSQL takes "(column)" for the column.  A non-unique index keeps such an element, and so stays unbuilt. */
static void
name_parenthesized_columns(Oid relid, IndexStmt *stmt)
{
	if (!stmt->unique)
		return;
	foreach_ptr(IndexElem, element, stmt->indexParams)
	{
		if (element->expr == NULL || !IsA(element->expr, Var) || ((Var *) element->expr)->varattno <= 0)
			continue;
		element->name = get_attname(relid, ((Var *) element->expr)->varattno, false);
		element->expr = NULL;
	}
}

static void
create_index(const HtableIndexCommand *command, IndexStmt *raw, const char *sql)
{
	Oid			relid = command->relid;
	Oid			parent;
	IndexStmt  *stmt = copyObject(raw);
	HtableIndexDefinition *index;
	const char *obstacle;
	const char *hint;

	if (!OidIsValid(relid))
		relid = RangeVarGetRelid(raw->relation, ShareRowExclusiveLock, false);
	parent = htable_parent_over_table(relid);
	htable_check_table_not_in_use(relid, command->tag);
	require_exclusive_table(relid, stmt);
	stmt = transformIndexStmt(relid, stmt, sql);
	name_parenthesized_columns(relid, stmt);
	if (contain_mutable_functions(stmt->whereClause))
		ereport(ERROR, (errcode(ERRCODE_INVALID_OBJECT_DEFINITION),
						errmsg("functions in index predicate must be marked IMMUTABLE")));
	if ((obstacle = htable_why_index_is_unsupported(relid, stmt, &hint)) != NULL)
	{
		const char *consent = htable_missing_consent_to_unbuilt(GetForeignServerIdByRelId(relid));

		if (!htable_index_can_be_unbuilt(stmt))
			htable_refuse_index(relid, obstacle, hint);
		if (consent != NULL)
			htable_refuse_index(relid, obstacle, psprintf("%s %s", hint, consent));
		stmt = htable_validate_unbuilt_index(relid, stmt);
	}
	index = htable_index_definition_of(relid, stmt, obstacle != NULL);
	check_may_create_in_schema(relid);
	if (index->name == NULL)
		index->name = htable_choose_index_name(OidIsValid(parent) ? parent : relid, index,
											   index->is_constraint ? "key" : "idx");
	if (!claim_name(relid, index->name, index->is_constraint,
					raw->if_not_exists || repeats_existing_index(relid, index)))
		return;
	if (index->unbuilt == NULL)
		check_may_build(command, relid);
	htable_index_build(relid, index, command->concurrently);
	if (OidIsValid(parent) && !index->is_unique)
		show_index_on_parent(parent, raw, index->name, sql);
}

void
htable_refuse_function_of_other_role(Oid function, Oid role)
{
	Oid			owner = GetSysCacheOid1(PROCOID, Anum_pg_proc_proowner, ObjectIdGetDatum(function));

	if (!has_privs_of_role(owner, role))
		ereport(ERROR,
				(errcode(ERRCODE_INSUFFICIENT_PRIVILEGE),
				 errmsg("function %s belongs to role \"%s\", and may not be the one with which the index was created",
						format_procedure(function), GetUserNameFromId(owner, false)),
				 errhint("Drop the index, and create it again.")));
}

static bool
refuse_untrusted_function(Oid function, void *role)
{
	htable_refuse_function_of_other_role(function, *(Oid *) role);
	return false;
}

static bool
refuse_untrusted_functions(Node *node, void *role)
{
	if (node != NULL && IsA(node, IndexElem))
		return refuse_untrusted_functions(((IndexElem *) node)->expr, role);
	return node != NULL && (check_functions_in_node(node, refuse_untrusted_function, role) ||
							expression_tree_walker(node, refuse_untrusted_functions, role));
}

/* The names of a stale index were free for a while, so they must not lead to the code of a less privileged role. */
static void
accept_current_names(Oid relid, HtableIndexDefinition *index)
{
	ErrorData  *error;
	IndexStmt  *stmt = htable_resolve_index(relid, index, &error);
	Oid			owner = htable_owner_of_relation(relid);

	if (stmt == NULL)
	{
		error->hint = "Make the object available to the table's owner, or drop the index and create it again.";
		error->cursorpos = 0;
		ReThrowError(error);
	}
	(void) refuse_untrusted_functions((Node *) list_make2(stmt->indexParams, stmt->whereClause), &owner);
	index->is_stale = false;
	if (htable_index_is_computed(index))
		htable_fold_index(relid, index);
}

/* A function that is no longer inlined still has the stored body, since a change of that is refused. */
static void
fold_again(Oid relid, HtableIndexDefinition *index)
{
	const char *obstacle = htable_try_to_fold_index(relid, index, NULL);

	if (obstacle != NULL)
		ereport(WARNING,
				(errmsg("index \"%s\" keeps the expressions with which it was last built", index->name),
				 errdetail_internal("%s", obstacle)));
}

void
htable_rebuild_indexes(const HtableIndexCommand *command, Oid relid, List *indexes)
{
	if (indexes == NIL || htable_built_indexes(indexes) != NIL)
		check_may_build(command, relid);
	foreach_ptr(HtableIndexDefinition, index, indexes)
	{
		if (index->is_stale)
			accept_current_names(relid, index);
		else if (htable_index_is_computed(index))
			fold_again(relid, index);
		htable_notice_unshown_index(htable_parent_over_table(relid), index);
		htable_index_build(relid, index, command->concurrently);
	}
}

/*
 * Raises the error of a local table if an unbuilt index does not accept the new type of this column.  The trial needs
 * CREATE on the schema, which ALTER TABLE must not require; without it, htable_move_back reports the index.
 */
static void
check_unbuilt_indexes_of_column(Oid relid, const char *column)
{
	if (!may_create_in_schema(relid))
		return;
	foreach_ptr(const HtableIndexDefinition, index, htable_load_index_definitions(relid))
	{
		ErrorContextCallback context = {error_context_stack, htable_index_error_context, (void *) index->name};
		int			level;

		if (index->unbuilt == NULL || !htable_index_uses_column(index, column))
			continue;
		htable_refuse_stale_index(relid, index);
		level = htable_use_index_literals();
		error_context_stack = &context;
		EventTriggerInhibitCommandCollection();
		(void) htable_validate_unbuilt_index(relid, htable_parse_index_definition("t", index));
		EventTriggerUndoInhibitCommandCollection();
		error_context_stack = context.previous;
		AtEOXact_GUC(false, level);
	}
}

/*
 * Folds the written expressions again if an input has got another type or collation, and raises their errors.  The
 * checksum shows such a change, except among a user's types and among the integers of an 8-byte key.
 */
static bool
fold_again_if_retyped(Oid relid, HtableIndexDefinition *index, const List *altered)
{
	ErrorContextCallback context = {error_context_stack, htable_index_error_context, index->name};
	const HtableMapping *table;
	bool		is_retyped = false;

	if (!htable_index_is_computed(index))
		return false;
	table = htable_mapping_make(relid);
	foreach_ptr(const HtableColumn, column, htable_indexed_columns(table, index))
	{
		bool		checksum_may_miss_change;

		if (!htable_list_has_name(altered, column->name) || !htable_list_has_name(index->inputs, column->name))
			continue;
		checksum_may_miss_change = getBaseType(column->typid) >= FirstGenbkiObjectId ||
			column->kind == HTABLE_COLUMN_KEY;
		is_retyped |= checksum_may_miss_change || htable_make_own_index(table, index, &(const char *) {NULL}) == NULL;
	}
	error_context_stack = &context;
	if (is_retyped)
		htable_fold_index(relid, index);
	error_context_stack = context.previous;
	return is_retyped;
}

void
htable_rebuild_retyped_indexes(const AlterTableStmt *stmt)
{
	bool		is_verified = !htable_dump_is_being_restored();
	List	   *columns = NIL;
	Oid			named;

	foreach_node(AlterTableCmd, cmd, stmt->cmds)
	{
		if (cmd->subtype == AT_AlterColumnType)
			columns = lappend(columns, cmd->name);
	}
	if (columns == NIL || !OidIsValid(named = RangeVarGetRelid(stmt->relation, NoLock, true)))
		return;
	foreach_oid(relid, htable_hbase_tables_among_inheritors(named))
	{
		if (is_verified)
		{
			foreach_ptr(char, column, columns)
				check_unbuilt_indexes_of_column(relid, column);
		}
		foreach_ptr(HtableIndexDefinition, index, htable_built_indexes(htable_load_index_definitions(relid)))
		{
			if (fold_again_if_retyped(relid, index, columns) ||
				(is_verified && !htable_make_own_index(htable_mapping_make(relid), index, &(const char *) {NULL})))
				htable_rebuild_indexes(&(HtableIndexCommand) {.tag = "ALTER TABLE"}, relid, list_make1(index));
		}
	}
}

static void
alter_definition(const IndexAction *action, HtableIndexDefinition *index)
{
	bool		is_in_wrong_state = index->is_constraint || index->is_invalid;
	bool		has_only_columns = index->predicate == NULL && index->modifiers == NIL && index->elements == NIL;
	bool		can_become_constraint = !is_in_wrong_state && index->is_unique && has_only_columns;

	if (action->kind == MAKE_CONSTRAINT && !can_become_constraint)
		ereport(ERROR,
				(errcode(is_in_wrong_state ? ERRCODE_OBJECT_NOT_IN_PREREQUISITE_STATE : ERRCODE_WRONG_OBJECT_TYPE),
				 errmsg("cannot create a unique constraint using index \"%s\"", index->name),
				 errdetail("It must be valid and unique, and have no constraint, %spredicate or sort options.",
						   index->expressions != NIL ? "expression, " : "")));
	if (action->kind == RENAME && !action->names_constraint)
		check_may_create_in_schema(action->relid);
	index->is_constraint |= action->kind == MAKE_CONSTRAINT;
	if (action->kind == COMMENT_ON && action->names_constraint)
		index->constraint_comment = action->argument;
	else if (action->kind == COMMENT_ON)
		index->comment = action->argument;
	else if (action->kind == RENAME || (action->argument != NULL && strcmp(action->argument, index->name) != 0))
		(void) claim_name(action->relid, index->name = action->argument, index->is_constraint, false);
	htable_index_store(action->relid, action->name, index);
}

static void
run_action(const HtableIndexCommand *command, const IndexAction *action)
{
	HtableIndexDefinition *index = NULL;
	List	   *all;

	htable_check_table_not_in_use(action->relid, command->tag);
	all = htable_load_index_definitions(action->relid);
	if (action->name != NULL && (index = htable_index_definition_named(all, action->name)) == NULL)
		ereport(action->missing_ok ? NOTICE : ERROR,
				(errcode(ERRCODE_UNDEFINED_OBJECT), errmsg("index \"%s\" does not exist", action->name)));
	else if (index == NULL)
		htable_rebuild_indexes(command, action->relid, all);
	else if (action->kind == REBUILD)
		htable_rebuild_indexes(command, action->relid, list_make1(index));
	else if (action->kind != DROP)
		alter_definition(action, index);
	else if (index->is_constraint && !action->names_constraint)
		ereport(ERROR,
				(errcode(ERRCODE_DEPENDENT_OBJECTS_STILL_EXIST),
				 errmsg("cannot drop index %1$s because constraint %1$s on foreign table %2$s requires it",
						index->name, get_rel_name(action->relid)),
				 errhint("You can drop the constraint instead.")));
	else
	{
		if (!OidIsValid(action->dropped_on))
			htable_refuse_drop_of_index_copy(action->relid, index);
		htable_index_drop(action->relid, index->name, command->concurrently);
	}
}

/* DROP INDEX CONCURRENTLY drops the parent's index first, so that it can be repeated after a failure at any step. */
static void
drop_index_of_parent(const IndexAction *action)
{
	Oid			parent = htable_parent_over_table(action->relid);
	ObjectAddress index;

	htable_lock_concurrently(parent, AccessExclusiveLock);
	ObjectAddressSet(index, RelationRelationId, get_relname_relid(action->name, get_rel_namespace(parent)));
	performDeletion(&index, DROP_RESTRICT, 0);
}

Node *
htable_index_command_begin(HtableIndexCommand *command)
{
	if (command->concurrently && command->is_shown && ((IndexAction *) linitial(command->actions))->kind == DROP)
		drop_index_of_parent(linitial(command->actions));
	foreach_ptr(const IndexAction, action, command->actions)
		run_action(command, action);
	return command->rest;
}

void
htable_index_command_end(const HtableIndexCommand *command, const char *sql)
{
	foreach_ptr(IndexStmt, build, command->builds)
		create_index(command, build, sql);
	/* The portal has forgotten its snapshot if the command has committed. */
	if (command->concurrently)
		PopActiveSnapshot();
}

void
htable_indexes_after_set_schema(const AlterObjectSchemaStmt *stmt)
{
	Oid			relid;

	if (stmt->relation == NULL)
		return;
	CommandCounterIncrement();
	relid = get_relname_relid(stmt->relation->relname, get_namespace_oid(stmt->newschema, true));
	if (!htable_is_hbase_foreign_table(relid) || !htable_holds_lock(relid, AccessExclusiveLock))
		return;
	foreach_ptr(HtableIndexDefinition, definition, htable_load_index_definitions(relid))
	{
		const char *name = definition->name;
		Oid			shown_by = IndexGetRelation(get_relname_relid(name, get_rel_namespace(relid)), true);

		if (htable_table_under_parent(shown_by) != relid && htable_rename_index_if_taken(relid, definition))
			htable_index_store(relid, name, definition);
	}
}

/* ---- the event trigger ---- */

static void
notice_skipped_partitions(const IndexStmt *stmt)
{
	Oid			relid = RangeVarGetRelid(stmt->relation, NoLock, true);

	if (get_rel_relkind(relid) != RELKIND_PARTITIONED_TABLE || !stmt->relation->inh || stmt->unique)
		return;
	foreach_oid(inheritor_oid, htable_hbase_tables_among_inheritors(relid))
	{
		if (!htable_has_index_named(inheritor_oid, stmt->idxname))
			ereport(NOTICE, (errmsg("foreign partition \"%s\" does not get the index", get_rel_name(inheritor_oid)),
							 errhint("If it has the option \"exclusive\", create an index on the partition itself.")));
	}
}

/* Function of the event trigger.  It sees a command on own indexes only if this very call has loaded the library. */
Datum
htable_check_index_command(PG_FUNCTION_ARGS)
{
	HtableIndexCommand command;
	const Node *stmt;

	if (!CALLED_AS_EVENT_TRIGGER(fcinfo))
		ereport(ERROR,
				(errcode(ERRCODE_E_R_I_E_EVENT_TRIGGER_PROTOCOL_VIOLATED),
				 errmsg("%s can only be called by an event trigger", "htable_check_index_command()")));
	stmt = ((const EventTriggerData *) fcinfo->context)->parsetree;
	command = htable_parse_index_command(stmt);
	if (IsA(stmt, IndexStmt) && command.tag == NULL)
		notice_skipped_partitions((const IndexStmt *) stmt);
	else if (IsA(stmt, IndexStmt))
	{
		htable_check_caller_owns_table(command.relid);
		require_exclusive_table(command.relid, (const IndexStmt *) stmt);
	}
	if (command.tag != NULL)
		ereport(ERROR,
				(errcode(ERRCODE_FEATURE_NOT_SUPPORTED),
				 errmsg("cannot change the indexes of a foreign table before the library \"htable_fdw\" is loaded"),
				 errhint("Repeat the statement in this session, or add \"htable_fdw\" to "
						 "\"shared_preload_libraries\".")));
	PG_RETURN_NULL();
}
