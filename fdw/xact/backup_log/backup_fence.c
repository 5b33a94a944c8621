/*
 * backup_fence.c
 *		Tells a database with backups from its copies, and keeps these from the original's HBase tables.
 *
 * A statement checks the identity of its own foreign table, which every kind of copy carries, and which costs other
 * tables nothing.  Changes that name only an HBase table search all identities, and then htable_backup.base, since the
 * copy may have dropped the foreign table.  A copy cannot know the tables that the original has made since, so it
 * creates, drops and alters none at all.
 */
#include "backup_log.h"

#include <unistd.h>

#include "access/parallel.h"
#include "access/table.h"
#include "access/xact.h"
#include "access/xlog.h"
#include "access/xlogrecovery.h"
#include "common/hashfn.h"
#include "miscadmin.h"
#include "utils/inval.h"
#include "utils/lsyscache.h"
#include "utils/snapmgr.h"

#define IDENTITY_FORMAT \
	"1 system " UINT64_FORMAT " database %u relation %u time " INT64_FORMAT " epoch %d timeline %u cluster " \
	UINT64_FORMAT " name %u"
#define IDENTITY_FIELDS	8

/* ---- identities ---- */

static uint32
hash_name(const char *table_name)
{
	return hash_bytes((const unsigned char *) table_name, (int) strlen(table_name));
}

/* The clock may have been set back since the data directory was made. */
HtableBackupIdentity
htable_identity_make(Oid relid, int32 epoch, uint64 cluster, const char *table_name)
{
	return (HtableBackupIdentity) {
		GetSystemIdentifier(), MyDatabaseId, relid, Max(htable_instant_now(), htable_directory_copied_at()), epoch,
		GetWALInsertionTimeLine(), cluster, hash_name(table_name)
	};
}

char *
htable_identity_write(HtableBackupIdentity identity)
{
	return psprintf(IDENTITY_FORMAT, identity.system, identity.database, identity.relation, identity.time,
					identity.epoch, identity.timeline, identity.cluster, identity.name_hash);
}

HtableBackupIdentity
htable_identity_read(const char *text)
{
	HtableBackupIdentity identity;

	if (text == NULL ||
		sscanf(text, IDENTITY_FORMAT, &identity.system, &identity.database, &identity.relation, &identity.time,
			   &identity.epoch, &identity.timeline, &identity.cluster, &identity.name_hash) != IDENTITY_FIELDS)
		return (HtableBackupIdentity) {0};
	return identity;
}

bool
htable_identity_names(HtableBackupIdentity identity, const char *table_name)
{
	return identity.name_hash == hash_name(table_name);
}

/* Is this server being recovered to a time of its own, instead of following a primary? */
static bool
is_in_archive_recovery(void)
{
	bool		has_target = recoveryTarget != RECOVERY_TARGET_UNSET;

	if (has_target && GetRecoveryPauseState() != RECOVERY_NOT_PAUSED)
		return true;
	return !htable_redo_has_streamed() && (has_target || access(STANDBY_SIGNAL_FILE, F_OK) != 0);
}

const char *
htable_why_identity_is_fenced(const char *text, Oid relid, bool if_promoted)
{
	HtableBackupIdentity identity = htable_identity_read(text);

	if (!OidIsValid(identity.relation))
		return "The foreign table was declared in a copy, or htable_restore has not restored it.";
	if (identity.system != GetSystemIdentifier())
		return "The database has been restored from a dump of another PostgreSQL cluster, or pg_upgrade has run.";
	if (identity.database != MyDatabaseId)
		return "The database has been made from a template or a dump.";
	if (identity.relation != relid)
		return "The table has been created anew, as pg_restore does.";
	if (RecoveryInProgress() && is_in_archive_recovery())
		return "The server is being recovered from a backup.";
	if (identity.time < htable_directory_copied_at())
		return "The data directory has been copied, moved or restored.";
	if (if_promoted && identity.time < htable_redo_inherits_before())
		return "The standby has not streamed from its primary, and so counts as a copy once it is promoted.";
	return NULL;
}

const char *
htable_identity_of_events(const List *events)
{
	for (int i = list_length(events) - 1; i >= 0; i--)
	{
		const HtableBackupEvent *event = list_nth(events, i);

		if (event->identity != NULL && event->kind != HTABLE_EVENT_CLONE)
			return event->identity;
	}
	return NULL;
}

static bool
is_own(const HtableIndexedTable *table)
{
	return htable_why_identity_is_fenced(table->backup_identity, table->relid, false) == NULL;
}

/* A dump of the schema has the table without rows.  If a superuser has emptied it, the foreign tables show that. */
const char *
htable_why_base_is_fenced(bool if_promoted)
{
	Relation	base = htable_backup_try_open(HTABLE_BACKUP_BASE, AccessShareLock, NULL);
	const char *identity;
	Oid			relid;

	if (base == NULL)
		return NULL;
	identity = htable_identity_of_events(htable_backup_events(base, NULL));
	relid = RelationGetRelid(base);
	table_close(base, AccessShareLock);
	if (identity != NULL)
		return htable_why_identity_is_fenced(identity, relid, if_promoted);
	foreach_ptr(const HtableIndexedTable, table, htable_marked_tables())
	{
		if (is_own(table))
			return NULL;
	}
	return "The database has been restored from a dump without the rows of schema " HTABLE_BACKUP_SCHEMA ".";
}

/* ---- HBase tables ---- */

/* The next catalog lookup may free the original. */
static HtableIndexedTable *
copy_marked_table(const HtableIndexedTable *table)
{
	HtableIndexedTable *copy = palloc_object(HtableIndexedTable);

	*copy = (HtableIndexedTable) {table->relid, table->serverid,.backup_identity = pstrdup(table->backup_identity)};
	return copy;
}

static List *
marked_tables_named(const char *table_name)
{
	List	   *found = NIL;

	foreach_ptr(HtableIndexedTable, table, htable_marked_tables())
	{
		if (strcmp(table->table_name, table_name) == 0)
			found = lappend(found, copy_marked_table(table));
	}
	return found;
}

/* Returns those that the transaction has dropped or repointed.  A ROLLBACK would bring them back to this name. */
static List *
marked_tables_formerly_named(Oid serverid, const char *table_name)
{
	List	   *found = NIL;
	ListCell   *lc;

	foreach_ptr(const HtableIndexedTable, table, htable_formerly_marked_tables())
	{
		if (htable_identity_names(htable_identity_read(table->backup_identity), table_name))
			found = lappend(found, copy_marked_table(table));
	}
	foreach(lc, found)
	{
		Oid			relid = ((HtableIndexedTable *) lfirst(lc))->relid;

		if (GetForeignServerExtended(serverid, FSV_MISSING_OK) != NULL &&
			list_member_oid(htable_foreign_tables_naming(serverid, table_name), relid))
			found = foreach_delete_current(found, lc);
	}
	return found;
}

static bool
may_be_on_server(const HtableIndexedTable *table, Oid serverid)
{
	return table->serverid == serverid ||
		htable_may_be_on_cluster(serverid, htable_identity_read(table->backup_identity).cluster);
}

/* A writer has its table lock.  So either it sees the identities of a new backup, or that backup waits for it. */
bool
htable_backup_has_table(Oid serverid, const char *table_name, HtableBackupIdentity *identity)
{
	HtableBackupIdentity best = {0};

	AcceptInvalidationMessages();
	foreach_ptr(const HtableIndexedTable, table,
				list_concat(marked_tables_named(table_name), marked_tables_formerly_named(serverid, table_name)))
	{
		if (best.cluster == 0 && is_own(table) && may_be_on_server(table, serverid))
			best = htable_identity_read(table->backup_identity);
	}
	if (identity != NULL)
		*identity = best;
	return OidIsValid(best.relation);
}

static const char *
why_former_table_is_fenced(Oid serverid, const char *table_name)
{
	const char *reason = htable_why_base_is_fenced(false);
	Relation	base;
	List	   *events;

	if (reason == NULL)
		return NULL;
	base = htable_backup_open(HTABLE_BACKUP_BASE, AccessShareLock);
	events = htable_backup_events(base, SnapshotSelf);
	table_close(base, AccessShareLock);
	foreach_ptr(const HtableBackupEvent, event, events)
	{
		if (event->kind == HTABLE_EVENT_SNAPSHOT && strcmp(event->table_name, table_name) == 0 &&
			htable_may_be_on_cluster(serverid, event->cluster))
			return reason;
	}
	return NULL;
}

const char *
htable_why_table_is_fenced(Oid serverid, const char *table_name)
{
	if (htable_is_index_table_name(table_name))
		table_name = htable_indexed_table_name(table_name);
	if (htable_backup_has_table(serverid, table_name, NULL))
		return NULL;
	foreach_ptr(const HtableIndexedTable, table, marked_tables_named(table_name))
	{
		const char *name = get_rel_name(table->relid);

		if (name != NULL && htable_identity_read(table->backup_identity).system != 0 &&
			get_rel_persistence(table->relid) != RELPERSISTENCE_TEMP && may_be_on_server(table, serverid))
			return psprintf("Foreign table \"%s\" is fenced. %s", name,
							htable_why_identity_is_fenced(table->backup_identity, table->relid, false));
	}
	return why_former_table_is_fenced(serverid, table_name);
}

/* ---- errors ---- */

static void
report_fence(int elevel, const char *table_name, const char *reason)
{
	ereport(elevel,
			(errcode(elevel == ERROR ? ERRCODE_OBJECT_NOT_IN_PREREQUISITE_STATE : ERRCODE_WARNING),
			 table_name == NULL ? errmsg("the HBase tables belong to the database of which this one is a copy") :
			 errmsg("HBase table \"%s\" belongs to the database of which this one is a copy",
					htable_host_text(table_name)),
			 errdetail_internal("%s", reason),
			 errhint("%sCALL htable_restore('namespace') gives this database its own tables, with the rows of its own "
					 "last COMMIT. SELECT htable_backup_take_over() keeps the original's present rows instead. Use "
					 "that only if the original is stopped and has no later COMMIT, as after pg_upgrade.",
					 RecoveryInProgress() ? "End the recovery first. " : "")));
}

void
htable_raise_if_fenced(const char *table_name, const char *reason)
{
	if (reason != NULL)
		report_fence(ERROR, table_name, reason);
}

/* A standby would otherwise show the fault only after its promotion. */
static void
check_preloading(const HtableMapping *mapping, bool writes)
{
	static bool has_warned = false;

	if (writes)
		htable_require_preloading(psprintf("a write to exclusive table \"%s\"", mapping->relname));
	if (has_warned || !RecoveryInProgress() || IsParallelWorker())
		return;
	has_warned = true;
	ereport(WARNING,
			(errmsg("after a promotion, this standby cannot write exclusive table \"%s\"", mapping->relname),
			 errhint("Add htable_fdw to its \"shared_preload_libraries\", and restart it.")));
}

/* A session that cannot change HBase may read the original's rows, with a warning in each statement. */
void
htable_fence_statement(const HtableMapping *mapping, bool writes)
{
	static TimestampTz warned_in = 0;
	const char *reason;

	if (unlikely(!htable_is_preloaded) && mapping->options->exclusive)
		check_preloading(mapping, writes);
	if (writes)
		htable_refuse_change_of_original(mapping->serverid, mapping->table_name, HTABLE_ORIGINAL_WRITE);
	if (likely(mapping->options->backup_identity == NULL) ||
		(reason = htable_why_identity_is_fenced(mapping->options->backup_identity, mapping->relid, false)) == NULL)
		return;
	if (writes || !htable_is_read_only())
		report_fence(ERROR, mapping->table_name, reason);
	if (warned_in != GetCurrentStatementStartTimestamp() && !IsParallelWorker())
		report_fence(WARNING, mapping->table_name, psprintf("%s The statement reads the original's present rows.",
															reason));
	warned_in = GetCurrentStatementStartTimestamp();
}

void
htable_fence_change(Oid serverid, const char *table_name)
{
	htable_raise_if_fenced(table_name, htable_why_table_is_fenced(serverid, table_name));
	htable_refuse_change_of_original(serverid, table_name, HTABLE_ORIGINAL_WRITE);
}
