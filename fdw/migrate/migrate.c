/*
 * migrate.c
 *		The event triggers: which foreign tables a statement has affected, and in which order
 *		their changes are completed.
 *
 * The triggers run after the statement, under its locks.  A sub-command is passed over only
 * if it is known to be harmless.  After any other the table is compared with its earlier
 * state, so it does not matter which sub-command has made a constraint valid.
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

/* Unlike htable_has_relation, this accepts a foreign table whose wrapper has no handler. */
static bool
is_of_wrapper(Oid relid)
{
	const ForeignServer *server;

	if (get_rel_relkind(relid) != RELKIND_FOREIGN_TABLE)
		return false;
	server = GetForeignServer(GetForeignServerIdByRelId(relid));
	return OidIsValid(GetForeignDataWrapper(server->fdwid)->fdwhandler) && htable_is_ours(GetFdwRoutineByRelId(relid));
}

static bool
is_our_table(Oid relid)
{
	return is_of_wrapper(relid) && !htable_is_file_table(relid);
}

List *
htable_migrate_tables_below(Oid relid)
{
	List	   *found = NIL;
	ListCell   *lc;

	foreach(lc, find_all_inheritors(relid, NoLock, NULL))
	{
		if (is_our_table(lfirst_oid(lc)))
			found = lappend_oid(found, lfirst_oid(lc));
	}
	return found;
}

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

/* Adds the foreign partitions of typed tables if the relation is their composite type. */
static List *
tables_affected_by(Oid relid)
{
	List	   *found = htable_migrate_tables_below(relid);
	List	   *typed = NIL;
	ListCell   *lc;

	if (get_rel_relkind(relid) != RELKIND_COMPOSITE_TYPE)
		return found;
	ask_postgres(psprintf("SELECT oid FROM pg_catalog.pg_class WHERE reloftype OPERATOR(pg_catalog.=) %u::pg_catalog.oid", get_rel_type_id(relid)));
	for (uint64 i = 0; i < SPI_processed; i++)
		typed = lappend_oid(typed, DatumGetObjectId(answer(i, 1)));
	foreach(lc, typed)
		found = list_concat_unique_oid(found, htable_migrate_tables_below(lfirst_oid(lc)));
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

static void
rename_column(const RenameStmt *stmt, Oid renamed)
{
	ListCell   *lc;

	foreach(lc, tables_affected_by(renamed))
	{
		Oid			relid = lfirst_oid(lc);
		AttrNumber	attnum = get_attnum(relid, stmt->newname);

		htable_migrate_key_name(relid, stmt->subname, stmt->newname);

		/* ALTER FOREIGN TABLE makes the column of the named table show the cell of its new name. */
		if (attnum > 0 && !(relid == renamed && stmt->relationType == OBJECT_FOREIGN_TABLE))
			htable_migrate_renamed_column(relid, attnum, stmt->subname);
	}
	foreach(lc, find_all_inheritors(renamed, NoLock, NULL))
	{
		Oid			relid = lfirst_oid(lc);

		if (is_of_wrapper(relid) && htable_is_file_table(relid) && !(relid == renamed && stmt->relationType == OBJECT_FOREIGN_TABLE))
			htable_migrate_renamed_field(relid, get_attnum(relid, stmt->newname), stmt->subname);
	}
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
		else if ((stmt->renameType == OBJECT_TABLE || stmt->renameType == OBJECT_INDEX) && is_our_table(renamed))
			htable_migrate_renamed_table(renamed, stmt->relation->relname);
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
		case AT_GenericOptions: /* Options are declarations. */
		case AT_AlterColumnGenericOptions:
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

static void
find_redeclared(HtableMigration *migration, const Alteration *alteration)
{
	ListCell   *lc;

	migration->redeclares = alteration->stmt->objtype == OBJECT_FOREIGN_TABLE;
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

/* The declaration is completed first, because the later steps read rows with it. */
static void
migrate_table(Oid relid, const Alteration *alteration)
{
	HtableMigration *migration = htable_migration_begin(relid, alteration->start);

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
	else if (OidIsValid(alteration.relid) && alteration.recurses)
	{
		foreach(lc, tables_affected_by(alteration.relid))
			migrate_table(lfirst_oid(lc), &alteration);
	}
	else if (is_our_table(alteration.relid))
		migrate_table(alteration.relid, &alteration);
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

		if (!is_our_table(lfirst_oid(lc)))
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
	if (!IsA(event->parsetree, AlterTableStmt))
		return IsA(event->parsetree, RenameStmt);
	if (event->tag == CMDTAG_ALTER_INDEX)
		return false;
	foreach(lc, ((const AlterTableStmt *) event->parsetree)->cmds)
	{
		if (!is_harmless(lfirst(lc)))
			return true;
	}
	return false;
}

/* The function of the event triggers htable_keep_cells and htable_keep_dropped_cells. */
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
	is_drop = strcmp(event->event, "sql_drop") == 0;
	if (!may_matter(event, is_drop) || !ActiveSnapshotSet())
		PG_RETURN_NULL();

	/* The active snapshot is still the one with which the statement began. */
	start = GetActiveSnapshot()->curcid;
	SPI_connect();
	if (is_drop)
		after_drop(start);
	else if (IsA(event->parsetree, RenameStmt))
		after_rename((const RenameStmt *) event->parsetree);
	else
		after_alter((const AlterTableStmt *) event->parsetree, start);
	SPI_finish();
	PG_RETURN_NULL();
}
