/*
 * restore.c
 *		htable_restore: gives a database its own HBase tables, as of its own last COMMIT.
 *
 * All checks precede the first clone.  One transaction then repoints the foreign tables and drops the backup's tables,
 * so a restore that fails or is killed leaves the database as it was, and can be repeated.  That transaction also
 * begins the first backup of the clones.
 */
#include "backup.h"
#include "fdw/mirror/mirror.h"
#include "fdw/xact/replay/replay.h"

#include "access/table.h"
#include "access/xact.h"
#include "catalog/namespace.h"
#include "catalog/pg_namespace.h"
#include "executor/spi.h"
#include "mb/pg_wchar.h"
#include "miscadmin.h"
#include "storage/lmgr.h"
#include "utils/builtins.h"
#include "utils/guc.h"
#include "utils/lsyscache.h"
#include "utils/snapmgr.h"

PG_FUNCTION_INFO_V1(htable_restore);

#define PROCEDURE_NAME	"htable_restore()"

typedef struct Restore
{
	const char *name_space;		/* In UTF-8; NULL keeps the tables' names. */
	const char *backup_name;	/* NULL means the newest that restores exactly. */
	bool		allows_gaps;
	bool		forces;
	bool		is_copy;		/* The tables that are not restored belong to another database. */
	uint32		salt;			/* Turns the IDs of the original's indexes into new ones. */
	List	   *tables;			/* HtableBackupTables */
	Snapshot	snapshot;
} Restore;

/* ---- checks ---- */

static bool
has_own_identity(const HtableBackupTable *table)
{
	bool		found = false;

	foreach_oid(relid, table->relids)
		found |= htable_backup_is_own(relid);
	return found;
}

/* This precedes all locks, so that a mistaken call does not hold up the application. */
static void
refuse_to_replace_live_tables(const List *tables)
{
	foreach_ptr(const HtableBackupTable, table, tables)
	{
		if (has_own_identity(table) &&
			htable_family_attribute(htable_backup_connect(table->serverid), table->name, "", false) != NULL)
			ereport(ERROR,
					(errcode(ERRCODE_OBJECT_NOT_IN_PREREQUISITE_STATE),
					 errmsg("this database is not known to be a copy, and HBase table \"%s\" exists",
							htable_host_text(table->name)),
					 errdetail("A restore would turn the database away from its present tables, and end its backups."),
					 errhint("In a copy that is not fenced, such as a promoted standby, add force => true.")));
	}
}

static int
count_restorable(const List *tables)
{
	int			n = 0;

	foreach_ptr(HtableBackupTable, table, tables)
		n += table->source != NULL;
	return n;
}

/*
 * The newest backup may be a renewal that nobody has exported, or that has found a table lost already.  So this takes
 * the newest that is exact, or else that restores the most tables.
 */
static const HtableBackup *
choose_backup(const Restore *restore, const HtableBackupSurvey *survey)
{
	const HtableBackup *chosen = NULL;
	bool		has_any = false;
	int			most = -1;

	for (int i = list_length(survey->backups) - 1; i >= 0; i--)
	{
		const HtableBackup *backup = list_nth(survey->backups, i);

		if (!htable_backup_is_complete(backup))
			continue;
		has_any = true;
		if (restore->backup_name != NULL)
		{
			if (strcmp(restore->backup_name, backup->start->backup) == 0)
				return backup;
		}
		else if (htable_backup_plan(survey, backup) == NULL)
			return backup;
		else if (count_restorable(survey->tables) > most)
		{
			most = count_restorable(survey->tables);
			chosen = backup;
		}
	}
	if (!has_any)
		ereport(ERROR,
				(errcode(ERRCODE_OBJECT_NOT_IN_PREREQUISITE_STATE),
				 errmsg("this database has no backup of HBase tables"),
				 errdetail("It is older than the first backup, or was copied without the rows of schema "
						   HTABLE_BACKUP_SCHEMA "."),
				 errhint("To use a copy of the schema, point its foreign servers to another cluster, "
						 "and run SELECT htable_backup_take_over().")));
	if (chosen == NULL)
		ereport(ERROR,
				(errcode(ERRCODE_UNDEFINED_OBJECT),
				 errmsg("backup \"%s\" does not exist", restore->backup_name),
				 errhint("The view htable_backups lists the backups.")));
	return chosen;
}

static void
refuse_doubts(const HtableBackup *backup, const List *tables, const char *doubts)
{
	const char *remedy = "Use a copy from before the gap, or from after the next backup.";

	foreach_ptr(HtableBackupTable, table, tables)
	{
		if (table->source == NULL && table->snapshot != NULL)
			remedy = "Import the missing snapshots.";
	}
	ereport(ERROR,
			(errcode(ERRCODE_OBJECT_NOT_IN_PREREQUISITE_STATE),
			 errmsg("cannot restore backup \"%s\" exactly", backup->start->backup),
			 errdetail_internal("%s", doubts),
			 errhint("%s%s", remedy,
					 count_restorable(tables) > 0 ? " With allow_gaps => true, the call restores what it can." : "")));
}

static const char *
qualifier_of(const char *name)
{
	return strchr(name, ':') != NULL ? strchr(name, ':') + 1 : name;
}

/* Tables that would collide in the new namespace keep their old one as a prefix, as in "new:old.orders". */
static const char *
choose_target(const Restore *restore, const HtableBackupTable *table)
{
	char	   *name = pstrdup(qualifier_of(table->name));

	if (restore->name_space == NULL)
		return table->name;
	if (strchr(table->name, ':') != NULL)
	{
		foreach_ptr(const HtableBackupTable, other, restore->tables)
		{
			if (other != table && other->cluster == table->cluster &&
				strcmp(qualifier_of(other->name), qualifier_of(table->name)) == 0)
				*strchr(name = pstrdup(table->name), ':') = '.';
		}
	}
	if (strcmp(restore->name_space, "default") == 0)
		return name;
	return psprintf("%s:%s", restore->name_space, name);
}

/* Locks the foreign tables, and sets restore->tables and restore->snapshot, or raises the reason against a restore. */
static void
plan_restore(Restore *restore)
{
	const HtableBackupSurvey *survey;
	const HtableBackup *backup;
	const char *doubts;
	Relation	base;

	if (!restore->forces)
		refuse_to_replace_live_tables(htable_backup_tables(true));
	if (!htable_backup_base_exists())
		(void) choose_backup(restore, &(HtableBackupSurvey) {0});
	foreach_oid(relation_oid, htable_backup_marked_relations())
		LockRelationOid(relation_oid, AccessExclusiveLock);
	base = htable_backup_open(HTABLE_BACKUP_BASE, RowExclusiveLock);
	restore->snapshot = RegisterSnapshot(GetLatestSnapshot());
	survey = htable_backup_survey(base, restore->snapshot, PG_INT64_MAX);
	table_close(base, NoLock);
	restore->tables = survey->tables;
	backup = choose_backup(restore, survey);
	/* A restore ends the log, which must stay until some snapshots are imported. */
	if ((doubts = htable_backup_plan(survey, backup)) != NULL &&
		(!restore->allows_gaps || (restore->tables != NIL && count_restorable(restore->tables) == 0)))
		refuse_doubts(backup, restore->tables, doubts);
	foreach_ptr(HtableBackupTable, table, restore->tables)
	{
		table->number = foreach_current_index(table);
		if (table->source == NULL)
			continue;
		htable_ddl_check_not_system(table->target = choose_target(restore, table));
		htable_restore_check_name_is_free(htable_backup_connect(table->serverid), table->target);
	}
}

static bool
keeps_name(const HtableBackupTable *table)
{
	return table->source != NULL && strcmp(table->name, table->target) == 0;
}

/* After a crash, the application must not find an unfinished clone under its table's name.  Was any not fenced yet? */
static bool
fence_lost_tables(const List *tables)
{
	bool		has_fenced = false;

	foreach_ptr(HtableBackupTable, table, tables)
	{
		if (!keeps_name(table))
			continue;
		foreach_oid(relid, table->relids)
		{
			if (!htable_backup_is_own(relid))
				continue;
			htable_backup_fence(relid);
			has_fenced = true;
		}
	}
	return has_fenced;
}

/* ---- tables and indexes ---- */

/* A peer lacks a table of a new name.  HBase would retry its first change for ever, and ship no other table's. */
static void
stop_replication(HtableConnection *connection, const char *name)
{
	const rc_table_desc *desc = htable_master_describe_if_allowed(connection, name);
	rc_attribute local = {htable_text_bytes("REPLICATION_SCOPE"), htable_text_bytes("0")};

	if (desc == NULL)
		return;
	for (size_t f = 0; f < desc->nfamilies; f++)
	{
		const rc_family_desc *family = &desc->families[f];

		for (const rc_attribute *has = family->attributes; has < family->attributes + family->nattributes; has++)
		{
			if (!rc_bytes_equal(has->name, local.name) || rc_bytes_equal(has->value, local.value))
				continue;
			htable_ddl_change_family(connection, name, RC_FAMILY_ALTER, &(rc_family_spec) {family->name, &local, 1});
			ereport(WARNING,
					(errmsg("HBase table \"%s\" is not replicated, unlike its original", htable_host_text(name)),
					 errhint("If this database replaces the original, copy the table to HBase's peers, and set "
							 "REPLICATION_SCOPE of column family \"%s\" again.",
							 htable_host_text(pnstrdup((const char *) family->name.data, family->name.len)))));
		}
	}
}

static void
clone_snapshot(const HtableBackupTable *table, const char *snapshot, const char *name)
{
	HtableConnection *connection = htable_backup_connect(table->serverid);

	htable_restore_clone(connection, snapshot, name);
	if (strcmp(name, table->name) != 0)
		stop_replication(connection, name);
	if (table->is_truncated)
		htable_master_change(connection, name, &htable_truncation, NULL, NULL);
}

/* Returns the snapshot of an index that has all its entries, or NULL. */
static const char *
snapshot_of_index(const HtableBackupTable *table, const HtableMapping *original, const HtableIndexDefinition *index)
{
	const char *snapshot;

	if (table->doubt != NULL || index->is_invalid ||
		htable_make_own_index(original, index, &(const char *) {NULL}) == NULL)
		return NULL;
	snapshot = htable_backup_snapshot_of(table->source, table->cluster, htable_index_table_name(table->name, index));
	if (snapshot == NULL || !htable_snapshot_exists(htable_backup_connect(table->serverid), snapshot))
		return NULL;
	return snapshot;
}

static bool
has_index_with_id(const List *definitions, const char *id)
{
	bool		found = false;

	foreach_ptr(HtableIndexDefinition, definition, definitions)
		found |= strcmp(definition->id, id) == 0;
	return found;
}

/*
 * Points a foreign table to the clone, and clones its indexes.  These get new IDs, which depend on the table's name.  A
 * read-only foreign table may have the same definitions as the writable one, and gets the same IDs.
 */
static void
repoint_foreign_table(const Restore *restore, HtableBackupTable *table, Oid relid)
{
	List	   *definitions = htable_load_index_definitions(relid);
	const HtableMapping *original = htable_built_indexes(definitions) != NIL ? htable_mapping_make(relid) : NULL;

	htable_migrate_set_option(relid, 0, "table_name",
							  pg_any_to_server(table->target, (int) strlen(table->target), PG_UTF8));
	foreach_ptr(HtableIndexDefinition, index, htable_built_indexes(definitions))
	{
		const char *snapshot = snapshot_of_index(table, original, index);

		index->id = htable_index_id(htable_mapping_make(relid), index,
									(uint32) (strtou64(index->id, NULL, 16) >> 32) ^ restore->salt);
		if (snapshot == NULL || (table->cloned_indexes != NIL && table->indexed_relid != relid))
			continue;
		clone_snapshot(table, snapshot, htable_index_table_name(table->target, index));
		table->indexed_relid = relid;
		table->cloned_indexes = lappend(table->cloned_indexes, index);
	}
	if (definitions != NIL)
		htable_store_index_definitions(relid, definitions);
	if (!keeps_name(table))
		htable_images_begin(relid);
}

static void
clone_table(const Restore *restore, HtableBackupTable *table)
{
	htable_ddl_ensure_namespace(htable_backup_connect(table->serverid), table->target);
	clone_snapshot(table, table->snapshot, table->target);
	foreach_oid(relid, table->relids)
		repoint_foreign_table(restore, table, relid);
}

typedef struct RebuiltIndex
{
	Oid			relid;
	HtableIndexDefinition index;
} RebuiltIndex;

static bool
build_index(void *arg)
{
	RebuiltIndex built = *(RebuiltIndex *) arg;

	htable_index_build(built.relid, &built.index, false);
	return true;
}

/* A unique index whose doubtful rows have duplicates becomes invalid, as after CREATE INDEX CONCURRENTLY. */
static void
rebuild_index(const HtableBackupTable *table, Oid relid, HtableIndexDefinition *index)
{
	if (!index->is_invalid)
	{
		ErrorData  *error = htable_attempt(build_index, &(RebuiltIndex) {relid, *index}, true);

		if (error == NULL)
			return;
		if (error->sqlerrcode != ERRCODE_UNIQUE_VIOLATION || table->doubt == NULL)
			ReThrowError(error);
		ereport(WARNING,
				(errmsg("index \"%s\" is invalid, since the restored rows have duplicates", index->name),
				 errdetail_internal("%s", htable_redo_error_text(error)),
				 errhint("Correct the rows, and run REINDEX.")));
	}
	htable_index_create_invalid(relid, index);
}

/* Builds the indexes that were not cloned.  Without its HBase table, an index of a read-only table is merely unused. */
static void
rebuild_indexes(const HtableBackupTable *table)
{
	if (table->source == NULL)
		return;
	foreach_oid(relid, table->relids)
	{
		foreach_ptr(HtableIndexDefinition, index, htable_built_indexes(htable_load_index_definitions(relid)))
		{
			if (has_index_with_id(table->cloned_indexes, index->id))
				continue;
			if (htable_is_writable(relid))
				rebuild_index(table, relid, index);
			else
				ereport(WARNING,
						(errmsg("index \"%s\" of read-only foreign table \"%s\" is not restored", index->name,
								get_rel_name(relid)),
						 errhint("Make the table updatable, and run REINDEX.")));
		}
		htable_find_stale_indexes(relid, true);
	}
}

/* ---- the rest of the database ---- */

/* A table that is not restored stays with the original, and so stays fenced, unless this is the original. */
static void
remove_identities(const List *tables, bool is_copy)
{
	foreach_ptr(HtableBackupTable, table, tables)
	{
		foreach_oid(relid, table->relids)
		{
			LockRelationOid(relid, AccessExclusiveLock);
			if (table->source == NULL && is_copy)
				htable_backup_fence(relid);
			else
				htable_backup_set_identity(relid, NULL);
		}
	}
	foreach_oid(relation_oid, htable_backup_marked_relations())
	{
		if (htable_is_copy_of_move(relation_oid))
			htable_backup_set_identity(relation_oid, NULL);
	}
}

/* A table that is not restored needs the record too, since its fence ends with its foreign tables. */
static void
record_originals(const List *tables, bool is_copy)
{
	foreach_ptr(const HtableBackupTable, table, tables)
	{
		if (table->source != NULL ? !keeps_name(table) : is_copy)
			htable_record_original(table->serverid, table->cluster, table->name, table->target);
	}
}

static void
confine_servers(const char *name_space)
{
	List	   *servers = htable_query_oids(InvalidOid, "SELECT oid FROM pg_foreign_server, "
											"pg_options_to_table(srvoptions) "
											"WHERE option_name IN ('quorum', 'bootstrap') ORDER BY 1");

	foreach_oid(serverid, servers)
	{
		if (htable_server_uses_our_wrapper(GetForeignServer(serverid)))
			htable_record_own_namespace(serverid, name_space);
	}
}

static bool
is_restored(const List *tables, const char *name, bool under_its_name)
{
	bool		found = false;

	foreach_ptr(const HtableBackupTable, table, tables)
		found |= strcmp(table->name, name) == 0 && (under_its_name ? keeps_name(table) : table->source != NULL);
	return found;
}

/* The log has the unsent COMMITs too, and they name the original's tables.  No failure undoes this. */
static void
forget_unsent_commits(const List *tables, bool of_lost_tables)
{
	foreach_ptr(HtableRedoEntry, entry, htable_redo_unsent(&(int64) {0}))
	{
		bool		is_replayed = true;

		foreach_ptr(HtableRedoTarget, target, htable_redo_tables_of(entry))
			is_replayed &= is_restored(tables, target->table_name, of_lost_tables);
		if (is_replayed)
			(void) htable_redo_forget(entry->head.id);
	}
}

static void
warn_of_doubtful_tables(const List *tables, bool is_copy)
{
	foreach_ptr(const HtableBackupTable, table, tables)
	{
		const char *name = get_rel_name(linitial_oid(table->relids));

		if (table->doubt == NULL)
			continue;
		if (table->source != NULL)
			ereport(WARNING,
					(errmsg("the rows of foreign table \"%s\" may be wrong", name),
					 errdetail_internal("%s", table->doubt),
					 errhint("Check its rows, and validate its foreign keys.")));
		else
			ereport(WARNING,
					(errmsg("foreign table \"%s\" is not restored", name),
					 errdetail_internal("%s", table->doubt),
					 is_copy ? errhint("It stays fenced until you drop it, or call htable_backup_take_over().") : 0));
	}
}

static void
warn_of_shared_state(const List *tables)
{
	List	   *shared = htable_query_oids(PG_CATALOG_NAMESPACE, "SELECT oid FROM pg_class WHERE relkind = 'f' "
										   "AND relpersistence <> 't' AND relnamespace <> $1 ORDER BY 1");
	StringInfo	names = makeStringInfo();

	foreach_ptr(HtableBackupTable, table, tables)
		shared = list_difference_oid(shared, table->relids);
	foreach_oid(relid, shared)
	{
		LockRelationOid(relid, AccessShareLock);
		if (htable_has_relation(relid) && htable_mapping_try(relid) != NULL && htable_is_writable(relid))
			appendStringInfo(names, ", %s", get_rel_name(relid));
		UnlockRelationOid(relid, AccessShareLock);
	}
	if (names->len > 0)
		ereport(WARNING,
				(errmsg("foreign tables that are not exclusive still write the original's HBase tables"),
				 errdetail("They are: %s.", names->data + 2),
				 errhint("In a copy for tests, give them the option updatable 'false'.")));
	if (htable_mirrors_with_both_tables() != NIL)
		ereport(WARNING,
				(errmsg("mirrors do not follow the restored tables"), errhint("End them, and create them again.")));
}

/* ---- the procedure ---- */

static bool
restore_tables(void *arg)
{
	const Restore *restore = arg;

	htable_progress_begin("cloning snapshots");
	htable_restore_drop_clones();
	foreach_ptr(HtableBackupTable, table, restore->tables)
	{
		if (table->source != NULL)
			clone_table(restore, table);
	}
	htable_restore_replay(restore->tables, restore->snapshot);
	htable_progress_begin("building indexes");
	foreach_ptr(const HtableBackupTable, table, restore->tables)
		rebuild_indexes(table);
	warn_of_doubtful_tables(restore->tables, restore->is_copy);
	warn_of_shared_state(restore->tables);
	record_originals(restore->tables, restore->is_copy);
	if (restore->is_copy && restore->name_space != NULL)
		confine_servers(restore->name_space);
	htable_backup_drop_tables();
	return true;
}

static bool
drop_clones(void *unused)
{
	htable_restore_drop_clones();
	return true;
}

/*
 * A table that exists after all is that of a concurrent restore into the same namespace.  Unless HBase itself has
 * refused a clone, it may still be creating it.
 */
static void
restore_tables_or_clean_up(Restore *restore)
{
	ErrorData  *error = htable_attempt(restore_tables, restore, true);
	const ErrorData *failure;

	if (error == NULL)
		return;
	if (error->sqlerrcode == ERRCODE_DUPLICATE_TABLE)
		htable_restore_end_clone();
	if ((failure = htable_attempt(drop_clones, NULL, true)) != NULL)
		ereport(WARNING,
				(errmsg("could not drop the HBase tables that the restore has created"),
				 errdetail_internal("%s", htable_redo_error_text(failure)),
				 errhint("The next call of htable_restore in this database drops them.")));
	else if (ERRCODE_TO_CATEGORY(error->sqlerrcode) == ERRCODE_SYNTAX_ERROR_OR_ACCESS_RULE_VIOLATION ||
			 ERRCODE_TO_CATEGORY(error->sqlerrcode) == ERRCODE_FDW_ERROR)
		htable_restore_end_clone();
	ReThrowError(error);
}

static Restore
parse_arguments(FunctionCallInfo fcinfo)
{
	Restore		restore = {.salt = (uint32) htable_random_number() | 1};

	htable_require_argument(fcinfo, 2, "allow_gaps");
	htable_require_argument(fcinfo, 3, "force");
	if (!PG_ARGISNULL(0))
		restore.name_space = htable_ddl_namespace_name(text_to_cstring(PG_GETARG_TEXT_PP(0)));
	if (!PG_ARGISNULL(1))
		restore.backup_name = text_to_cstring(PG_GETARG_TEXT_PP(1));
	restore.allows_gaps = PG_GETARG_BOOL(2);
	restore.forces = PG_GETARG_BOOL(3);
	return restore;
}

static void
describe_backup(void *unused)
{
	errcontext("backup after the restore, which itself is complete");
}

/* Commits the restore.  If a table stays fenced, no backup can begin. */
static void
commit_and_back_up(HtableBackupCall *backup)
{
	ErrorData  *error = htable_attempt(htable_backup_begin, backup, true);
	ErrorContextCallback context = {error_context_stack, describe_backup};

	if (error != NULL)
		ereport(WARNING,
				(errmsg("this database has its own HBase tables now, but no backup of them"),
				 errdetail_internal("%s", htable_redo_error_text(error)),
				 errhint("Remove the cause, and call htable_backup with a \"ttl\".")));
	ForceSyncCommit();
	htable_procedure_commit();
	error_context_stack = &context;
	if (error == NULL)
		htable_backup_finish(backup);
	error_context_stack = context.previous;
}

/* SQL procedure htable_restore(namespace, backup, allow_gaps, force). */
Datum
htable_restore(PG_FUNCTION_ARGS)
{
	Restore		restore = parse_arguments(fcinfo);
	HtableBackupCall backup;
	int			level;

	htable_backup_check_caller(PROCEDURE_NAME);
	htable_require_preloading(PROCEDURE_NAME);
	htable_procedure_begin(fcinfo, PROCEDURE_NAME);
	htable_backup_lock(true);
	restore.is_copy = restore.forces || htable_why_database_is_fenced(false) != NULL;
	for (plan_restore(&restore); fence_lost_tables(restore.tables); plan_restore(&restore))
	{
		UnregisterSnapshot(restore.snapshot);
		htable_procedure_commit();
	}
	backup = (HtableBackupCall) {HTABLE_KIND_RENEWAL, htable_renewal_ttl(), -1};
	htable_restore_warn_of_used_names(restore.tables, restore.name_space);
	level = htable_use_neutral_settings();
	htable_waive_budget();
	PushActiveSnapshot(GetLatestSnapshot());
	/* These two steps lift the fence for this transaction, which may create tables under the original's names. */
	remove_identities(restore.tables, restore.is_copy);
	(void) htable_backup_begin_epoch();
	forget_unsent_commits(restore.tables, true);
	restore_tables_or_clean_up(&restore);
	UnregisterSnapshot(restore.snapshot);
	forget_unsent_commits(restore.tables, false);
	PopActiveSnapshot();
	AtEOXact_GUC(false, level);
	commit_and_back_up(&backup);
	htable_backup_unlock();
	SPI_finish();
	PG_RETURN_VOID();
}
