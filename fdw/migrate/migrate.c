/*
 * migrate.c
 *		The event triggers: which foreign tables a statement has affected, and in which order
 *		their changes are completed.
 *
 * Only USING is handled before the statement.  All else runs after it, under its locks.
 * A sub-command is passed over only if it is known to be harmless.  After any other the table
 * is compared with its earlier state, so it does not matter which sub-command has made a
 * constraint valid.
 */
#include "migrate.h"

#include "catalog/namespace.h"
#include "catalog/pg_class.h"
#include "catalog/pg_inherits.h"
#include "commands/event_trigger.h"
#include "executor/spi.h"
#include "tcop/deparse_utility.h"
#include "utils/lsyscache.h"
#include "utils/snapmgr.h"

PG_FUNCTION_INFO_V1(htable_keep_cells);

/* ---- tables ---- */

/* Runs a query on the catalog or on a function for event triggers; the rows are in SPI_tuptable. */
static void
ask_postgres(const char *query)
{
	if (SPI_execute(query, true, 0) != SPI_OK_SELECT)
		elog(ERROR, "could not see what the command did");
}

static Datum
answer(uint64 row, int column)
{
	bool		is_null;

	return SPI_getbinval(SPI_tuptable->vals[row], SPI_tuptable->tupdesc, column, &is_null);
}

/* Returns the relation and its descendants, and for a composite type its typed tables with theirs. */
static List *
relations_affected_by(Oid relid)
{
	List	   *found = find_all_inheritors(relid, NoLock, NULL);
	List	   *typed = NIL;
	ListCell   *lc;

	if (get_rel_relkind(relid) != RELKIND_COMPOSITE_TYPE)
		return found;
	ask_postgres(psprintf("SELECT oid FROM pg_catalog.pg_class WHERE reloftype OPERATOR(pg_catalog.=) %u::pg_catalog.oid", get_rel_type_id(relid)));
	for (uint64 i = 0; i < SPI_processed; i++)
		typed = lappend_oid(typed, DatumGetObjectId(answer(i, 1)));
	foreach(lc, typed)
		found = list_concat_unique_oid(found, find_all_inheritors(lfirst_oid(lc), NoLock, NULL));
	return found;
}

/* Returns what the statement has done, as a list of CollectedCommand. */
static List *
collected_commands(void)
{
	List	   *commands = NIL;

	ask_postgres("SELECT command FROM pg_catalog.pg_event_trigger_ddl_commands()");
	for (uint64 i = 0; i < SPI_processed; i++)
		commands = lappend(commands, DatumGetPointer(answer(i, 1)));
	return commands;
}

/* ---- RENAME ---- */

/* ALTER FOREIGN TABLE makes a column show the cell or field of its new name, unless an option says what it shows. */
static void
warn_of_other_cell(const RenameStmt *stmt, Oid relid, AttrNumber attnum)
{
	if (htable_migrate_option(relid, attnum, "column") == NULL && htable_option_key_place(htable_migrate_option(relid, 0, "key"), stmt->newname) < 0)
		ereport(WARNING,
				(errmsg("column \"%s\" of foreign table \"%s\" no longer shows the %s \"%s\"",
						stmt->newname, get_rel_name(relid), htable_is_file_table(relid) ? "field" : "cell", stmt->subname),
				 errhint("To keep its values, rename it back, and then rename it with ALTER TABLE.")));
}

static void
rename_column(const RenameStmt *stmt, Oid renamed)
{
	ListCell   *lc;

	foreach(lc, relations_affected_by(renamed))
	{
		Oid			relid = lfirst_oid(lc);
		AttrNumber	attnum = get_attnum(relid, stmt->newname);

		if (attnum <= 0 || !htable_migrate_is_of_wrapper(relid))
			continue;
		htable_migrate_key_name(relid, stmt->subname, stmt->newname);

		/* A virtual column has no cell. */
		if (get_attgenerated(relid, attnum) != '\0' && get_attgenerated(relid, attnum) != ATTRIBUTE_GENERATED_STORED)
			continue;
		if (relid == renamed && stmt->relationType == OBJECT_FOREIGN_TABLE && !htable_migrate_is_moved(relid))
			warn_of_other_cell(stmt, relid, attnum);
		else if (htable_is_file_table(relid))
			htable_migrate_renamed_field(relid, attnum, stmt->subname);
		else
			htable_migrate_renamed_column(relid, attnum, stmt->subname);
	}
}

static void
rename_table(const RenameStmt *stmt, Oid relid)
{
	if (stmt->renameType != OBJECT_FOREIGN_TABLE || htable_migrate_is_moved(relid))
		htable_migrate_renamed_table(relid, stmt->relation->relname);
	else if (htable_migrate_option(relid, 0, "table_name") == NULL)
		ereport(WARNING,
				(errmsg("foreign table \"%s\" no longer shows the HBase table \"%s\"", stmt->newname, stmt->relation->relname),
				 errhint("To keep its rows, set its option \"table_name\".")));
}

static void
after_rename(const RenameStmt *stmt)
{
	ListCell   *lc;

	foreach(lc, collected_commands())
	{
		const CollectedCommand *command = lfirst(lc);
		Oid			renamed = command->type == SCT_Simple ? command->d.simple.address.objectId : InvalidOid;

		/* PostgreSQL lets ALTER VIEW rename a column, and ALTER INDEX a table. */
		if ((stmt->renameType == OBJECT_COLUMN || stmt->renameType == OBJECT_ATTRIBUTE) && OidIsValid(renamed))
			rename_column(stmt, renamed);
		else if ((stmt->renameType == OBJECT_TABLE || stmt->renameType == OBJECT_INDEX || stmt->renameType == OBJECT_FOREIGN_TABLE) &&
				 htable_migrate_is_our_table(renamed))
			rename_table(stmt, renamed);
	}
}

/* ---- ALTER TABLE ---- */

/* Does the sub-command leave the existing rows and their validity as they are? */
static bool
is_harmless(const AlterTableCmd *command)
{
	switch (command->subtype)
	{
		case AT_ColumnDefault:
		case AT_DropExpression:
		case AT_AddIdentity:
		case AT_SetIdentity:
		case AT_DropIdentity:
		case AT_SetStatistics:
		case AT_SetOptions:
		case AT_ResetOptions:
		case AT_SetStorage:
		case AT_SetCompression:
		case AT_ChangeOwner:
		case AT_ClusterOn:
		case AT_DropCluster:
		case AT_SetLogged:
		case AT_SetUnLogged:
		case AT_DropOids:
		case AT_SetAccessMethod:
		case AT_SetTableSpace:
		case AT_SetRelOptions:
		case AT_ResetRelOptions:
		case AT_EnableTrig:
		case AT_EnableAlwaysTrig:
		case AT_EnableReplicaTrig:
		case AT_DisableTrig:
		case AT_EnableTrigAll:
		case AT_DisableTrigAll:
		case AT_EnableTrigUser:
		case AT_DisableTrigUser:
		case AT_EnableRule:
		case AT_EnableAlwaysRule:
		case AT_EnableReplicaRule:
		case AT_DisableRule:
		case AT_EnableRowSecurity:
		case AT_DisableRowSecurity:
		case AT_ForceRowSecurity:
		case AT_NoForceRowSecurity:
		case AT_ReplicaIdentity:
		case AT_AddInherit:		/* The child must have the columns and constraints already. */
		case AT_DropInherit:
		case AT_AddOf:
		case AT_DropOf:
		case AT_DetachPartition:
		case AT_DetachPartitionFinalize:
			return true;
		default:
			return false;
	}
}

/* What an ALTER TABLE statement has done. */
typedef struct Alteration
{
	const AlterTableStmt *stmt;
	CommandId	start;
	Oid			relid;			/* The statement names this table. */
	Oid			attached;		/* The partition of ATTACH PARTITION, or InvalidOid. */
	bool		recurses;		/* The descendants of the table may be affected. */
	List	   *added;			/* The ColumnDefs of new columns, after parse analysis. */
} Alteration;

static void
note_subcommands(Alteration *alteration, const CollectedCommand *command)
{
	ListCell   *lc;

	alteration->relid = command->d.alterTable.objectId;
	foreach(lc, command->d.alterTable.subcmds)
	{
		const CollectedATSubcmd *collected = lfirst(lc);
		const AlterTableCmd *subcommand = (const AlterTableCmd *) collected->parsetree;

		if (!IsA(subcommand, AlterTableCmd))
			continue;

		/* ADD COLUMN IF NOT EXISTS has no address if the column exists, and ATTACH has none in PostgreSQL 15. */
		if (compat_adds_column(subcommand) && OidIsValid(collected->address.objectId))
			alteration->added = lappend(alteration->added, subcommand->def);
		else if (subcommand->subtype == AT_AttachPartition)
			alteration->attached = RangeVarGetRelid(castNode(PartitionCmd, subcommand->def)->name, NoLock, false);

		/* ALTER CONSTRAINT ... INHERIT reaches the children in spite of ONLY. */
		alteration->recurses = alteration->recurses || subcommand->subtype == AT_AlterConstraint;
	}
}

/* Returns the number of the column that a sub-command alters, or 0 if the table lacks it by now. */
static AttrNumber
altered_column(const HtableMigration *migration, const AlterTableCmd *command)
{
	return get_attnum(RelationGetRelid(migration->rel), command->name);
}

/* Returns 0 if the table had the column before its parent got it. */
static AttrNumber
added_column(const HtableMigration *migration, const ColumnDef *definition)
{
	AttrNumber	attnum = get_attnum(RelationGetRelid(migration->rel), definition->colname);

	return attnum > 0 && !OidIsValid(migration->before[attnum - 1].typid) ? attnum : 0;
}

/* No other program defines the bytes of a moved table, and tools such as pgAdmin always write ALTER FOREIGN TABLE. */
static void
find_redeclared(HtableMigration *migration, const Alteration *alteration)
{
	bool		is_moved = htable_migrate_is_moved(alteration->relid) || htable_migrate_is_moved(RelationGetRelid(migration->rel));
	ListCell   *lc;

	migration->may_leave_rows = alteration->stmt->objtype == OBJECT_FOREIGN_TABLE;
	migration->redeclares = migration->may_leave_rows && (!is_moved || htable_migrate_sets_options(alteration->stmt));
	foreach(lc, alteration->stmt->cmds)
	{
		const AlterTableCmd *command = lfirst(lc);

		if (command->subtype == AT_AlterColumnGenericOptions)
			migration->redeclared = bms_add_member(migration->redeclared, altered_column(migration, command));
	}
	foreach(lc, alteration->added)
	{
		if (lfirst_node(ColumnDef, lc)->fdwoptions != NIL)
			migration->redeclared = bms_add_member(migration->redeclared, added_column(migration, lfirst(lc)));
	}
	migration->redeclared = bms_del_member(migration->redeclared, 0);
}

/* Returns true if the statement has added a column that is not taken on trust. */
static bool
place_added_columns(HtableMigration *migration, const Alteration *alteration)
{
	bool		any = false;
	ListCell   *lc;

	foreach(lc, alteration->added)
	{
		AttrNumber	attnum = added_column(migration, lfirst(lc));

		if (attnum > 0 && htable_migration_trusts(migration, attnum))
			htable_migrate_declared_column(migration, attnum);
		else if (attnum > 0)
		{
			htable_migrate_place_column(migration, attnum);
			any = true;
		}
	}
	return any;
}

static void
fill_added_columns(HtableMigration *migration, const Alteration *alteration)
{
	ListCell   *lc;

	foreach(lc, alteration->added)
	{
		AttrNumber	attnum = added_column(migration, lfirst(lc));

		if (attnum == 0)
			continue;
		if (bms_is_member(attnum, migration->redeclared))
		{
			htable_migrate_declared_default(migration, attnum, lfirst(lc));
			continue;
		}
		if (!migration->redeclares)
		{
			htable_migrate_check_unused(migration, attnum);
			htable_migrate_check_same_rows(migration, attnum);
		}
		htable_migrate_default(migration, attnum, lfirst(lc));
	}
}

static void
check_altered_columns(HtableMigration *migration, const Alteration *alteration)
{
	List	   *retyped = NIL;
	List	   *recomputed = NIL;
	ListCell   *lc;

	foreach(lc, alteration->stmt->cmds)
	{
		const AlterTableCmd *command = lfirst(lc);
		bool		sets_type = command->subtype == AT_AlterColumnType;
		AttrNumber	attnum = sets_type || compat_sets_expression(command) ? altered_column(migration, command) : 0;

		if (attnum == 0 || htable_migration_trusts(migration, attnum))
			continue;
		if (sets_type)
			retyped = list_append_unique_int(retyped, attnum);
		else
			recomputed = lappend_int(recomputed, attnum);
	}
	htable_migrate_types(migration, retyped);
	foreach(lc, recomputed)
		htable_migrate_expression(migration, lfirst_int(lc));
}

static void
lock_new_types(const HtableMigration *migration)
{
	for (int i = 0; i < RelationGetNumberOfAttributes(migration->rel); i++)
	{
		Oid			typid = htable_migration_attribute(migration, i + 1)->atttypid;

		if (typid != migration->before[i].typid)
			htable_migrate_lock_type(typid);
	}
}

static void
warn_of_new_references(const HtableMigration *migration)
{
	for (int i = 0; i < RelationGetNumberOfAttributes(migration->rel); i++)
	{
		Form_pg_attribute att = htable_migration_attribute(migration, i + 1);

		if (!att->attisdropped && att->atttypid != migration->before[i].typid)
			htable_migrate_warn_of_references(att->attrelid, att->attnum);
	}
}

/* The declaration is completed first, because the later steps read rows with it. */
static void
migrate_table(Oid relid, const Alteration *alteration)
{
	HtableMigration *migration = htable_migration_begin(relid, alteration->start);

	if (htable_migrate_is_moved(relid))
		lock_new_types(migration);
	find_redeclared(migration, alteration);
	htable_migrate_dropped_columns(migration);

	/* A new column must not make a valid declaration invalid; reading it raises the reason. */
	if (place_added_columns(migration, alteration) && migration->redeclared == NULL &&
		htable_mapping_try_as(relid, migration->before) != NULL)
		htable_mapping_make(relid);
	check_altered_columns(migration, alteration);
	fill_added_columns(migration, alteration);
	htable_migrate_nullable_columns(migration);
	htable_migrate_constraints(migration);
	/* Children do not inherit a change of options. */
	if (relid == alteration->relid)
		htable_migrate_options(migration, alteration->stmt);
	if (relid == alteration->relid || !htable_migrate_sets_options(alteration->stmt))
		htable_migrate_tell_of_changes(migration, alteration->stmt);
	if (htable_migrate_is_moved(relid))
		warn_of_new_references(migration);
	htable_migration_end(migration);
}

static void
after_alter(const AlterTableStmt *stmt, CommandId start)
{
	Alteration	alteration = {.stmt = stmt,.start = start,.recurses = stmt->relation->inh || stmt->objtype == OBJECT_TYPE};
	ListCell   *lc;

	foreach(lc, collected_commands())
	{
		const CollectedCommand *command = lfirst(lc);

		if (command->type == SCT_AlterTable && get_rel_relkind(command->d.alterTable.objectId) != RELKIND_SEQUENCE)
			note_subcommands(&alteration, command);
	}
	if (OidIsValid(alteration.attached))
		htable_migrate_partition(alteration.relid, alteration.attached);
	else if (OidIsValid(alteration.relid))
	{
		foreach(lc, alteration.recurses ? relations_affected_by(alteration.relid) : list_make1_oid(alteration.relid))
		{
			htable_migrate_row_type(lfirst_oid(lc), start);
			if (htable_migrate_is_our_table(lfirst_oid(lc)))
				migrate_table(lfirst_oid(lc), &alteration);
		}
	}
}

/* ---- enums, domains and views ---- */

/* Can the statement change what the stored values of a type mean? */
static bool
changes_type(const Node *stmt)
{
	if (IsA(stmt, AlterEnumStmt))
		return ((const AlterEnumStmt *) stmt)->oldVal != NULL;

	/* The harmless subtypes are SET DEFAULT, DROP NOT NULL and DROP CONSTRAINT. */
	if (IsA(stmt, AlterDomainStmt))
		return strchr("TNX", ((const AlterDomainStmt *) stmt)->subtype) == NULL && !htable_migrate_is_restoring();
	return IsA(stmt, ViewStmt) && ((const ViewStmt *) stmt)->replace;
}

static void
after_type_change(const Node *stmt, CommandId start)
{
	const char *label = IsA(stmt, AlterEnumStmt) ? ((const AlterEnumStmt *) stmt)->oldVal : NULL;
	ListCell   *lc;

	foreach(lc, collected_commands())
	{
		const CollectedCommand *command = lfirst(lc);

		if (command->type == SCT_Simple && IsA(stmt, ViewStmt))
			htable_migrate_row_type(command->d.simple.address.objectId, start);
		else if (command->type == SCT_Simple)
			htable_migrate_stored_type(command->d.simple.address.objectId, label);
	}
}

/* ---- CREATE ---- */

static bool
is_creation(const Node *stmt)
{
	return IsA(stmt, CreateForeignTableStmt) || IsA(stmt, CreateForeignServerStmt);
}

static void
after_create(void)
{
	ListCell   *lc;

	foreach(lc, collected_commands())
	{
		const CollectedCommand *command = lfirst(lc);
		Oid			created = command->type == SCT_Simple ? command->d.simple.address.objectId : InvalidOid;

		if (OidIsValid(created) && IsA(command->parsetree, CreateForeignServerStmt))
			htable_migrate_tell_of_new_server(created);
		else if (OidIsValid(created) && IsA(command->parsetree, CreateForeignTableStmt) && htable_migrate_is_our_table(created))
			htable_migrate_tell_of_new_table(created);
	}
}

/* ---- DROP ... CASCADE ---- */

/* A column is dropped with its type, its collation, or a function that computes it. */
static void
after_drop(CommandId start)
{
	List	   *tables = NIL;
	ListCell   *lc;

	ask_postgres("SELECT classid, objid, objsubid FROM pg_catalog.pg_event_trigger_dropped_objects()");
	for (uint64 i = 0; i < SPI_processed; i++)
	{
		if (DatumGetObjectId(answer(i, 1)) == RelationRelationId && DatumGetInt32(answer(i, 3)) > 0)
			tables = list_append_unique_oid(tables, DatumGetObjectId(answer(i, 2)));
	}
	foreach(lc, tables)
	{
		HtableMigration *migration;

		htable_migrate_row_type(lfirst_oid(lc), start);
		if (!htable_migrate_is_our_table(lfirst_oid(lc)))
			continue;
		migration = htable_migration_begin(lfirst_oid(lc), start);
		htable_migrate_dropped_columns(migration);
		htable_migration_end(migration);
	}
}

/* ---- the triggers ---- */

/* Can the event concern the rows of a foreign table?  Only the parse tree is consulted. */
static bool
may_matter(const EventTriggerData *event, bool is_drop)
{
	ListCell   *lc;

	/* pg_upgrade recreates dropped columns, which are recorded already. */
	if (IsBinaryUpgrade)
		return false;
	if (is_drop && IsA(event->parsetree, DropStmt))
		return ((const DropStmt *) event->parsetree)->behavior == DROP_CASCADE;
	if (is_drop)
		return event->tag != CMDTAG_ALTER_TABLE && event->tag != CMDTAG_ALTER_FOREIGN_TABLE && event->tag != CMDTAG_ALTER_TYPE;
	if (is_creation(event->parsetree))
		return htable_migrate_gives_notices();
	if (!IsA(event->parsetree, AlterTableStmt))
		return IsA(event->parsetree, RenameStmt) || changes_type(event->parsetree);
	if (event->tag == CMDTAG_ALTER_INDEX)
		return false;
	foreach(lc, ((const AlterTableStmt *) event->parsetree)->cmds)
	{
		if (!is_harmless(lfirst(lc)))
			return true;
	}
	return false;
}

/* The function of the event triggers htable_keep_cells, htable_keep_dropped_cells and htable_accept_using. */
Datum
htable_keep_cells(PG_FUNCTION_ARGS)
{
	const EventTriggerData *event = (const EventTriggerData *) fcinfo->context;
	bool		is_drop;
	CommandId	start;

	if (!CALLED_AS_EVENT_TRIGGER(fcinfo))
		ereport(ERROR,
				(errcode(ERRCODE_E_R_I_E_EVENT_TRIGGER_PROTOCOL_VIOLATED),
				 errmsg("%s can only be called by an event trigger", "htable_keep_cells()")));
	if (strcmp(event->event, "ddl_command_start") == 0)
	{
		if (IsA(event->parsetree, AlterTableStmt))
			htable_migrate_using((AlterTableStmt *) event->parsetree);
		PG_RETURN_NULL();
	}
	is_drop = strcmp(event->event, "sql_drop") == 0;
	if (!may_matter(event, is_drop) || !ActiveSnapshotSet())
		PG_RETURN_NULL();

	/* The active snapshot is still the one with which the statement began. */
	start = GetActiveSnapshot()->curcid;
	SPI_connect();
	if (is_drop)
		after_drop(start);
	else if (is_creation(event->parsetree))
		after_create();
	else if (IsA(event->parsetree, RenameStmt))
		after_rename((const RenameStmt *) event->parsetree);
	else if (IsA(event->parsetree, AlterTableStmt))
		after_alter((const AlterTableStmt *) event->parsetree, start);
	else
		after_type_change(event->parsetree, start);
	SPI_finish();
	PG_RETURN_NULL();
}
