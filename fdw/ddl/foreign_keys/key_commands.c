/*
 * key_commands.c
 *		Takes foreign keys out of DDL statements, and keeps other DDL from undermining them.
 *
 * Event triggers do this, so that it needs no preloading.  Before the statement, its parse tree loses the keys that
 * concern HBase; afterwards they are added.  Only SET CONSTRAINTS, RENAME CONSTRAINT and COMMENT need the utility hook.
 */
#include "foreign_keys.h"
#include "fdw/core/base/library_version.h"

#include "access/table.h"
#include "access/xact.h"
#include "catalog/index.h"
#include "catalog/namespace.h"
#include "catalog/pg_constraint.h"
#include "commands/tablecmds.h"
#include "rewrite/rewriteHandler.h"
#include "storage/lmgr.h"
#include "tcop/utility.h"
#include "utils/builtins.h"
#include "utils/memutils.h"

/* What a running statement has to do at its end.  The lists are in the memory of its parse tree. */
typedef struct Command
{
	const Node *stmt;
	SubTransactionId begun_in;
	RangeVar   *name;
	Oid			relid;			/* InvalidOid until CREATE has made the table. */
	bool		is_in_hbase;
	List	   *constraints;	/* The Constraints to add. */
	List	   *new_columns;	/* The names of added columns that show no existing cells. */
	List	   *retyped;		/* The HtableForeignKeys that ALTER COLUMN TYPE has dropped. */
	List	   *validated;		/* The names of VALIDATE CONSTRAINT. */
	HtableMapping *before;		/* The former declaration of an altered foreign table that has keys. */
} Command;

/* The Commands in TopTransactionContext, with the innermost statement's last. */
static List *commands = NIL;

static Oid
with_added_parent(Oid relid)
{
	return OidIsValid(htable_added_parent(relid)) ? htable_added_parent(relid) : relid;
}

static bool
is_in_hbase(Oid relid)
{
	return htable_is_hbase_foreign_table(relid) || OidIsValid(htable_added_parent(htable_fkey_storage(relid)));
}

/* ---- before the statement ---- */

/* An unqualified name may mean the table that the statement creates. */
static bool
concerns_hbase(const Command *command, const Node *node)
{
	const Constraint *constraint = (const Constraint *) node;

	if (!IsA(node, Constraint) || constraint->contype != CONSTR_FOREIGN)
		return false;
	if (command->name != NULL && command->name->schemaname == NULL && constraint->pktable->schemaname == NULL &&
		strcmp(command->name->relname, constraint->pktable->relname) == 0)
		return command->is_in_hbase;
	return command->is_in_hbase || is_in_hbase(RangeVarGetRelid(constraint->pktable, NoLock, true));
}

/* The parser lists DEFERRABLE and its kin as further constraints of the column. */
static void
take_keys_of_column(Command *command, ColumnDef *column)
{
	Constraint *key = NULL;
	ListCell   *lc;

	foreach(lc, column->constraints)
	{
		Constraint *constraint = lfirst_node(Constraint, lc);
		ConstrType	type = constraint->contype;

		if (type < CONSTR_ATTR_DEFERRABLE)
			key = concerns_hbase(command, (Node *) constraint) ? constraint : NULL;
		if (key == NULL)
			continue;
		compat_apply_enforcement(key, type);
		key->fk_attrs = list_make1(makeString(column->colname));
		key->initdeferred |= type == CONSTR_ATTR_DEFERRED;
		key->deferrable |= type == CONSTR_ATTR_DEFERRABLE || key->initdeferred;
		command->constraints = list_append_unique_ptr(command->constraints, key);
		column->constraints = foreach_delete_current(column->constraints, lc);
	}
}

/* Returns true if nothing is left of the column definition or constraint. */
static bool
take_keys(Command *command, Node *element)
{
	if (IsA(element, ColumnDef))
		take_keys_of_column(command, (ColumnDef *) element);
	if (!concerns_hbase(command, element))
		return false;
	command->constraints = lappend(command->constraints, element);
	return true;
}

static void
begin_create_table(Command *command, CreateStmt *stmt)
{
	const CreateForeignTableStmt *foreign = (const CreateForeignTableStmt *) stmt;
	ListCell   *lc;

	command->name = stmt->relation;
	command->is_in_hbase = IsA(stmt, CreateForeignTableStmt) && htable_option_given(foreign->options, "path") == NULL &&
		htable_server_uses_our_wrapper(GetForeignServerByName(foreign->servername, true));
	foreach(lc, stmt->tableElts)
	{
		if (take_keys(command, lfirst(lc)))
			stmt->tableElts = foreach_delete_current(stmt->tableElts, lc);
	}
}

/* A dropped column takes its referring keys along.  PostgreSQL cannot change the type of a column in a trigger. */
static void
drop_keys_of_column(Command *command, const AlterTableCmd *sub)
{
	String	   *column = makeString(sub->name);
	bool		retypes = sub->subtype == AT_AlterColumnType;

	foreach_ptr(HtableForeignKey, key, htable_fkeys_of_table(command->relid))
	{
		bool		is_referring = key->from.relid == command->relid && list_member(key->from.columns, column);
		bool		is_referenced = key->to.relid == command->relid && list_member(key->to.columns, column);

		if (!is_referring && !(retypes && is_referenced))
			continue;
		htable_drop_key(key);
		if (retypes)
			command->retyped = lappend(command->retyped, key);
	}
}

/* Returns true if nothing is left of the subcommand. */
static bool
take_subcommand(Command *command, const AlterTableCmd *sub, bool is_redeclaration)
{
	const ColumnDef *column = (const ColumnDef *) sub->def;
	const CompatAlteredConstraint *altered = (const CompatAlteredConstraint *) sub->def;
	int			earlier = list_length(command->constraints);
	HtableForeignKey *key;

	switch (sub->subtype)
	{
		case AT_AddColumn:
			(void) take_keys(command, sub->def);
			if (sub->missing_ok && get_attnum(command->relid, column->colname) != InvalidAttrNumber)
				command->constraints = list_truncate(command->constraints, earlier);
			else if (!is_redeclaration && column->fdwoptions == NIL && column->constraints == NIL)
				command->new_columns = lappend(command->new_columns, makeString(column->colname));
			return false;
		case AT_AddConstraint:
			return take_keys(command, sub->def);
		case AT_DropColumn:
			drop_keys_of_column(command, sub);
			return false;
		case AT_DropConstraint:
			if ((key = htable_fkey_named(command->relid, sub->name)) != NULL)
				htable_drop_key(key);
			return key != NULL;
		case AT_ValidateConstraint:
			if ((key = htable_fkey_named(command->relid, sub->name)) != NULL)
				command->validated = lappend(command->validated, sub->name);
			return key != NULL;
		case AT_AlterConstraint:
			if ((key = htable_fkey_named(command->relid, altered->conname)) == NULL)
				return false;
			if (!compat_alters_only_deferrability(altered))
				htable_refuse_key(key->name, "Only its deferrability can be altered.");
			key->is_deferrable = altered->deferrable;
			key->is_deferred = altered->initdeferred;
			htable_store_key_arguments(key);
			return true;
		default:
			return false;
	}
}

/* The table is locked as the statement is about to, since it may be moved until then. */
static void
begin_alter_table(Command *command, AlterTableStmt *stmt)
{
	ListCell   *lc;

	if (!OidIsValid(command->relid = AlterTableLookupRelation(stmt, AlterTableGetLockLevel(stmt->cmds))))
		return;
	command->is_in_hbase = is_in_hbase(command->relid);
	if (command->is_in_hbase && htable_fkeys_of_table(command->relid) != NIL)
	{
		LockRelationOid(htable_fkey_storage(command->relid), AccessShareLock);
		command->before = htable_mapping_try(htable_fkey_storage(command->relid));
	}
	foreach(lc, stmt->cmds)
	{
		if (take_subcommand(command, lfirst(lc), stmt->objtype == OBJECT_FOREIGN_TABLE))
			stmt->cmds = foreach_delete_current(stmt->cmds, lc);
	}
	foreach_ptr(const AlterTableCmd, sub, stmt->cmds)
	{
		const char *name = sub->subtype == AT_AddConstraint ? castNode(Constraint, sub->def)->conname : NULL;

		if (name != NULL && htable_fkey_named(command->relid, name) != NULL)
			htable_claim_key_name(command->relid, name);
		if (sub->subtype == AT_AlterColumnType)
			drop_keys_of_column(command, sub);
	}
}

static void
begin_command(Node *stmt)
{
	Command		command = {stmt, GetCurrentSubTransactionId()};
	MemoryContext caller = MemoryContextSwitchTo(GetMemoryChunkContext(stmt));

	if (IsA(stmt, AlterTableStmt))
		begin_alter_table(&command, (AlterTableStmt *) stmt);
	else if (IsA(stmt, CreateStmt) || IsA(stmt, CreateForeignTableStmt))
		begin_create_table(&command, (CreateStmt *) stmt);
	if (command.constraints != NIL)
		htable_require_complete_upgrade();
	MemoryContextSwitchTo(TopTransactionContext);
	if (command.constraints != NIL || command.retyped != NIL || command.validated != NIL || command.before != NULL)
		commands = lappend(commands, memcpy(palloc_object(Command), &command, sizeof(Command)));
	MemoryContextSwitchTo(caller);
}

void
htable_fkey_commands_before_commit(void)
{
	if (unlikely(commands != NIL))
		ereport(ERROR,
				(errcode(ERRCODE_OBJECT_NOT_IN_PREREQUISITE_STATE),
				 errmsg("a foreign key has not been added or validated"),
				 errhint("Enable all event triggers of extension \"htable_fdw\".")));
}

void
htable_forget_key_commands(SubTransactionId since)
{
	while (commands != NIL && ((Command *) llast(commands))->begun_in >= since)
		commands = list_delete_last(commands);
}

/* ---- after the statement ---- */

/* Keeps the errors that PostgreSQL has for any foreign table, on which programs may rely. */
static void
refuse_shared_table(Oid relid, bool is_referenced)
{
	Oid			storage = htable_fkey_storage(relid);

	if (!is_in_hbase(relid) || htable_table_options(storage)->exclusive)
		return;
	ereport(ERROR,
			(errcode(is_referenced || storage != relid ? ERRCODE_WRONG_OBJECT_TYPE : ERRCODE_FEATURE_NOT_SUPPORTED),
			 is_referenced ? errmsg("referenced relation \"%s\" is not a table", get_rel_name(storage)) :
			 errmsg("foreign key constraints are not supported on foreign tables"),
			 errdetail("Other writers of the HBase table would not check the key."),
			 errhint("If only foreign table \"%s\" writes it, set its option \"exclusive\".", get_rel_name(storage))));
}

static bool
is_null_in_all_rows(const Command *command, const HtableFkeyEnd *end)
{
	Relation	rel = table_open(end->relid, NoLock);
	bool		is_null = list_member(command->new_columns, linitial(end->columns)) &&
		build_column_default(rel, get_attnum(end->relid, strVal(linitial(end->columns)))) == NULL;

	table_close(rel, NoLock);
	return is_null;
}

static void
add_constraint(const Command *command, const Constraint *constraint)
{
	Oid			from = with_added_parent(command->relid);
	Oid			to;
	HtableForeignKey *key;

	refuse_shared_table(command->relid, false);
	refuse_shared_table(RangeVarGetRelid(constraint->pktable, NoLock, false), true);
	to = with_added_parent(RangeVarGetRelidExtended(constraint->pktable, ShareRowExclusiveLock, 0,
													RangeVarCallbackOwnsRelation, NULL));
	LockRelationOid(from, ShareRowExclusiveLock);
	LockRelationOid(to, ShareRowExclusiveLock);
	key = htable_fkey_of_constraint(from, to, constraint);
	key->is_valid |= IsA(command->stmt, CreateStmt);
	htable_add_key(key, constraint);
	if (key->is_valid && !IsA(command->stmt, CreateStmt) && !is_null_in_all_rows(command, &key->from))
		htable_validate_key(key);
}

static void
check_redeclared_table(const HtableMapping *before)
{
	List	   *keys = htable_fkeys_of_table(before->relid);

	foreach_ptr(const HtableForeignKey, key, keys)
		htable_check_changed_columns(before, key);
	if (keys == NIL || !htable_check_changed_families(before, ((const HtableForeignKey *) linitial(keys))->name))
		return;
	foreach_ptr(const HtableForeignKey, key, keys)
	{
		if (key->is_valid && htable_fkey_storage(key->from.relid) == before->relid)
			htable_validate_key(key);
	}
}

static void
end_command(Command *command)
{
	if (!OidIsValid(command->relid))
	{
		List	   *created = htable_query_oids(InvalidOid, "SELECT objid FROM pg_event_trigger_ddl_commands() "
												"WHERE command_tag IN ('CREATE TABLE', 'CREATE FOREIGN TABLE')");

		/* CREATE TABLE IF NOT EXISTS may have done nothing. */
		if (created == NIL)
			return;
		command->relid = linitial_oid(created);
	}
	foreach_ptr(HtableForeignKey, key, command->retyped)
	{
		htable_add_key(key, NULL);
		if (key->is_valid)
			htable_validate_key(key);
	}
	if (command->before != NULL)
		check_redeclared_table(command->before);
	foreach_ptr(Constraint, constraint, command->constraints)
		add_constraint(command, constraint);
	foreach_ptr(const char, name, command->validated)
	{
		HtableForeignKey *key = htable_fkey_named(command->relid, name);

		if (key == NULL)
			continue;
		/* Even a valid key is checked, since a restore sets only its local table back. */
		LockRelationOid(key->to.relid, RowShareLock);
		if (is_in_hbase(key->to.relid))
		{
			LockRelationOid(htable_fkey_storage(key->to.relid), AccessShareLock);
			htable_warn_if_referenced_rows_expire(key);
		}
		htable_validate_key(key);
		if (key->is_valid)
			continue;
		key->is_valid = true;
		htable_store_key_arguments(key);
	}
}

/* ---- guards ---- */

static void
drop_dependent_key(const Node *stmt, const char *id, const char *name, Oid referring)
{
	if (!htable_statement_cascades(stmt))
		ereport(ERROR,
				(errcode(ERRCODE_DEPENDENT_OBJECTS_STILL_EXIST),
				 errmsg("cannot drop desired object(s) because other objects depend on them"),
				 errdetail("Foreign key %s on table %s depends on them.", name, get_rel_name(referring)),
				 errhint("Use DROP ... CASCADE to drop the dependent objects too.")));
	ereport(NOTICE, (errmsg("drop cascades to constraint %s on table %s", name, get_rel_name(referring))));
	htable_drop_key_triggers(id);
}

/* Drops the rest of each key that has lost a trigger.  Without CASCADE, that must have been the referring one. */
static void
drop_incomplete_keys(const Node *stmt)
{
	bool		drops_trigger = IsA(stmt, DropStmt) && ((const DropStmt *) stmt)->removeType == OBJECT_TRIGGER;
	const char *query = psprintf("SELECT DISTINCT left(address_names[3], %d) "
								 "FROM pg_event_trigger_dropped_objects() "
								 "WHERE object_type = 'trigger' "
								 "AND address_names[3] ~ '^%s[0-9a-f]{24}_(from|to|end)$'",
								 HTABLE_KEY_ID_LENGTH, HTABLE_KEY_TRIGGER_PREFIX);

	foreach_ptr(const char, name, htable_query(InvalidOid, query))
	{
		const char *id = htable_fkey_id_of(name);
		List	   *rest = htable_stored_key_triggers(InvalidOid, psprintf("%s_from", id));

		/* What a dump without the referring table has left is no key. */
		if (rest == NIL && drops_trigger &&
			htable_query(InvalidOid, psprintf("SELECT 1 FROM pg_event_trigger_dropped_objects() "
											  "WHERE address_names[3] = '%s_from'", id)) != NIL)
			rest = htable_stored_key_triggers(InvalidOid, psprintf("%s_to", id));
		if (rest == NIL)
			htable_drop_key_triggers(id);
		else
		{
			const HtableStoredTrigger *trigger = linitial(rest);
			const char *key_name = list_length(trigger->arguments) > 1 ? lsecond(trigger->arguments) : id;

			drop_dependent_key(stmt, id, key_name, with_added_parent(trigger->relid));
		}
	}
}

static void
verify_key(const Node *stmt, const HtableForeignKey *key, Oid relid)
{
	const char *reason = htable_why_table_cannot_have_keys(relid);

	if (reason != NULL)
		htable_refuse_key(key->name, reason);
	if (ConstraintNameIsUsed(CONSTRAINT_RELATION, key->from.relid, key->name))
		htable_claim_key_name(key->from.relid, key->name);
	if (relid == key->to.relid && !htable_fkey_has_unique_index(key, ""))
		drop_dependent_key(stmt, key->id, key->name, key->from.relid);
}

/* Whatever DDL changes a table has locked it. */
void
htable_verify_keys_after(const Node *stmt)
{
	if (htable_dump_is_being_restored())
		return;
	foreach_ptr(const HtableStoredTrigger, trigger, htable_stored_key_triggers(InvalidOid, HTABLE_KEY_TRIGGER_PREFIX))
	{
		const HtableForeignKey *key;

		if (trigger->is_clone || strcmp(trigger->suffix, "_end") == 0)
			continue;
		if (!htable_holds_lock(trigger->relid, ShareUpdateExclusiveLock) &&
			!htable_holds_lock(htable_fkey_storage(trigger->relid), ShareUpdateExclusiveLock))
			continue;
		key = htable_load_key(htable_fkey_id_of(trigger->name));
		if (key != NULL)
			verify_key(stmt, key, trigger->relid);
	}
}

/* DROP INDEX CONCURRENTLY cannot be undone afterwards. */
static void
check_concurrent_drop(const DropStmt *stmt)
{
	const RangeVar *name;
	Oid			table;

	if (!IsA(stmt, DropStmt) || !stmt->concurrent || stmt->behavior == DROP_CASCADE)
		return;
	name = makeRangeVarFromNameList(linitial(stmt->objects));
	table = IndexGetRelation(RangeVarGetRelid(name, NoLock, true), true);
	foreach_oid(schema, htable_schemas_to_search(name, true))
	{
		if (!OidIsValid(table))
			table = htable_table_of_own_index(schema, name->relname, InvalidOid);
	}
	if (!OidIsValid(table))
		return;
	foreach_ptr(const HtableForeignKey, key, htable_fkeys_of_table(table))
	{
		if (htable_fkey_storage(key->to.relid) == table && !htable_fkey_has_unique_index(key, name->relname))
			drop_dependent_key((const Node *) stmt, key->id, key->name, key->from.relid);
	}
}

/* Could the subcommand give the stored rows other values in the columns of a key? */
static bool
reinterprets_key(const AlterTableStmt *stmt, const AlterTableCmd *sub, Oid relid, const HtableFkeyEnd *end)
{
	if (htable_fkey_storage(end->relid) != relid)
		return false;
	if (sub->subtype == AT_GenericOptions)
		return htable_statement_sets_named_option(stmt, "table_name, family, key, key_prefix, "
												  "salt_buckets, encoding, null, row_marker, schema");
	return (sub->subtype == AT_AlterColumnGenericOptions || compat_is_set_expression_command(sub)) &&
		list_member(end->columns, makeString(sub->name));
}

/* As with PostgreSQL's own keys, only a superuser may turn the triggers off, and USER does not mean them. */
static void
keep_triggers_enabled(const AlterTableCmd *sub, Oid relid)
{
	bool		names_trigger = (sub->subtype == AT_DisableTrig || sub->subtype == AT_EnableReplicaTrig) &&
		htable_is_key_trigger(sub->name);

	if ((names_trigger || sub->subtype == AT_DisableTrigAll) && !superuser())
		ereport(ERROR, (errcode(ERRCODE_INSUFFICIENT_PRIVILEGE),
						errmsg("permission denied to disable the foreign keys of table \"%s\"", get_rel_name(relid))));
	if (sub->subtype != AT_DisableTrigUser)
		return;
	foreach_ptr(HtableStoredTrigger, trigger, htable_stored_key_triggers(relid, HTABLE_KEY_TRIGGER_PREFIX))
		(void) htable_run_sql(relid, psprintf("ALTER TABLE %s ENABLE TRIGGER %s", htable_fkey_table_sql(relid),
											  quote_identifier(trigger->name)));
}

static void
check_subcommands(const AlterTableStmt *stmt)
{
	Oid			relid = RangeVarGetRelid(stmt->relation, NoLock, true);
	List	   *keys = OidIsValid(relid) ? htable_fkeys_of_table(relid) : NIL;

	if (keys == NIL)
		return;
	foreach_node(AlterTableCmd, cmd, stmt->cmds)
	{
		keep_triggers_enabled(cmd, relid);
		foreach_ptr(const HtableForeignKey, key, keys)
		{
			if (cmd->subtype == AT_ChangeOwner &&
				htable_fkey_owner(key->from.relid) != htable_fkey_owner(key->to.relid))
				ereport(WARNING, (errmsg("the tables of foreign key \"%s\" now have different owners", key->name),
								  errhint("Give them one owner, or a dump cannot restore the key.")));
			if (reinterprets_key(stmt, cmd, relid, &key->from) ||
				reinterprets_key(stmt, cmd, relid, &key->to))
				htable_refuse_key(key->name, "The statement could change the values of its columns.");
		}
	}
}

/* A restore creates a key's triggers one by one.  Only the owner of all their tables may, and no row trigger twice. */
static void
check_handmade_trigger(const char *name)
{
	List	   *seen = NIL;
	Oid			owner = InvalidOid;

	if (!htable_is_key_trigger(name))
		return;
	foreach_ptr(const HtableStoredTrigger, trigger, htable_stored_key_triggers(InvalidOid, htable_fkey_id_of(name)))
	{
		(void) htable_check_caller_owns_table(trigger->relid);
		if (trigger->is_clone || strcmp(trigger->suffix, "_end") == 0)
			continue;
		if (htable_list_has_name(seen, trigger->name))
			ereport(ERROR, (errcode(ERRCODE_DUPLICATE_OBJECT),
							errmsg("trigger \"%s\" of a foreign key already exists on another table", name),
							errhint("Add the key with ALTER TABLE instead.")));
		if (OidIsValid(owner) && owner != htable_fkey_owner(trigger->relid))
			htable_refuse_key(name, "Its tables have different owners.");
		owner = htable_fkey_owner(trigger->relid);
		seen = lappend(seen, trigger->name);
	}
}

static void
check_handmade_triggers(const Node *stmt)
{
	const RenameStmt *rename = (const RenameStmt *) stmt;

	if (IsA(stmt, CreateTrigStmt))
		check_handmade_trigger(((const CreateTrigStmt *) stmt)->trigname);
	else if (IsA(stmt, RenameStmt) && rename->renameType == OBJECT_TRIGGER &&
			 (htable_is_key_trigger(rename->subname) || htable_is_key_trigger(rename->newname)))
		ereport(ERROR, (errcode(ERRCODE_RESERVED_NAME), errmsg("cannot rename the trigger of a foreign key")));
	else if (IsA(stmt, CreateSchemaStmt))
	{
		foreach_ptr(const Node, element, ((const CreateSchemaStmt *) stmt)->schemaElts)
			check_handmade_triggers(element);
	}
}

void
htable_fkeys_on_ddl_event(const EventTriggerData *event)
{
	Node	   *stmt = event->parsetree;
	bool		creates_child = (IsA(stmt, CreateStmt) || IsA(stmt, CreateForeignTableStmt)) &&
		((CreateStmt *) stmt)->inhRelations != NIL;

	if (IsBinaryUpgrade)
		return;
	if (strcmp(event->event, "ddl_command_start") == 0)
	{
		check_concurrent_drop((const DropStmt *) stmt);
		begin_command(stmt);
	}
	else if (strcmp(event->event, "sql_drop") == 0)
	{
		if (htable_stored_key_triggers(InvalidOid, HTABLE_KEY_TRIGGER_PREFIX) == NIL)
			return;
		/* pg_restore --clean drops each trigger itself. */
		if (event->tag != CMDTAG_DROP_TRIGGER || !htable_dump_is_being_restored())
			drop_incomplete_keys(stmt);
		if (!IsA(stmt, AlterTableStmt))
			htable_verify_keys_after(stmt);
	}
	else
	{
		if (IsA(stmt, AlterTableStmt))
			check_subcommands((const AlterTableStmt *) stmt);
		if (commands != NIL && ((Command *) llast(commands))->stmt == stmt)
		{
			end_command(llast(commands));
			commands = list_delete_last(commands);
		}
		check_handmade_triggers(stmt);
		if (IsA(stmt, AlterTableStmt) || IsA(stmt, CreateSchemaStmt) || creates_child)
			htable_verify_keys_after(stmt);
	}
}

/* ---- the utility hook ---- */

/* Sets the keys of this name in the first schema that has any.  Returns whether PostgreSQL must see the name, too. */
static bool
set_named_keys(const List *keys, const RangeVar *name, bool is_deferred)
{
	foreach_oid(schema, htable_schemas_to_search(name, false))
	{
		bool		has_constraint = ConstraintNameExists(name->relname, schema);
		bool		has_key = false;

		foreach_ptr(const HtableForeignKey, key, keys)
		{
			if (strcmp(key->name, name->relname) != 0 || get_rel_namespace(key->from.relid) != schema)
				continue;
			if (is_deferred && !key->is_deferrable)
				ereport(ERROR, (errcode(ERRCODE_WRONG_OBJECT_TYPE),
								errmsg("constraint \"%s\" is not deferrable", key->name)));
			htable_set_key_deferred(key->id, is_deferred);
			has_key = true;
		}
		if (has_key || has_constraint)
			return has_constraint;
	}
	return true;
}

static Node *
set_constraints(ConstraintsSetStmt *stmt)
{
	List	   *keys;
	ListCell   *lc;

	if (stmt->constraints == NIL)
	{
		htable_set_key_deferred(NULL, stmt->deferred);
		return (Node *) stmt;
	}
	keys = htable_fkeys_of_table(InvalidOid);
	foreach(lc, stmt->constraints)
	{
		if (!set_named_keys(keys, lfirst(lc), stmt->deferred))
			stmt->constraints = foreach_delete_current(stmt->constraints, lc);
	}
	return stmt->constraints != NIL ? (Node *) stmt : NULL;
}

/* Returns the key of a statement that changes it, or NULL. */
static HtableForeignKey *
lock_named_key(Node *stmt, const RangeVar *table, const char *name)
{
	if (htable_fkey_named(RangeVarGetRelid(table, NoLock, true), name) == NULL)
		return NULL;
	PreventCommandIfReadOnly(CreateCommandName(stmt));
	return htable_fkey_named(RangeVarGetRelidExtended(table, ShareRowExclusiveLock, 0, RangeVarCallbackOwnsRelation,
													 NULL), name);
}

Node *
htable_fkeys_before_utility(Node *stmt)
{
	const RenameStmt *rename = (const RenameStmt *) stmt;
	const CommentStmt *comment = (const CommentStmt *) stmt;
	HtableForeignKey *key = NULL;

	if (IsA(stmt, ConstraintsSetStmt))
		return set_constraints(copyObjectImpl(stmt));
	check_concurrent_drop((const DropStmt *) stmt);
	if (IsA(stmt, RenameStmt) && rename->renameType == OBJECT_TABCONSTRAINT &&
		(key = lock_named_key(stmt, rename->relation, rename->subname)) != NULL)
		htable_claim_key_name(key->from.relid, key->name = rename->newname);
	else if (IsA(stmt, CommentStmt) && comment->objtype == OBJECT_TABCONSTRAINT &&
			 (key = lock_named_key(stmt,
								   makeRangeVarFromNameList(list_delete_last(list_copy((List *) comment->object))),
								   strVal(llast((List *) comment->object)))) != NULL)
		key->comment = comment->comment;
	if (key == NULL)
		return stmt;
	htable_store_key_arguments(key);
	return NULL;
}
