/*
 * backup_expiry.c
 *		Drops the snapshots of old and failed backups, and the log that the others no longer need.
 *
 * A copy of the database has its own log, and needs only the snapshots of its newest backup.  The running database
 * needs the log from the backup whose snapshots would survive a loss in HBase, and that may be an exported one.
 */
#include "backup.h"

#include "access/heapam.h"
#include "access/table.h"
#include "utils/snapmgr.h"

/* The previous backup must stay usable while the newest is being exported. */
#define KEPT_BACKUPS		2

typedef struct Trimming
{
	Relation	log;
	HtableLogPosition horizon;
} Trimming;

static void
delete_if_old(const HtableLogRecord *record, void *arg)
{
	const Trimming *trimming = arg;

	htable_redo_worker_poll();
	if (htable_position_compare(record->position, trimming->horizon) < 0)
		simple_heap_delete(trimming->log, unconstify(ItemPointerData *, &record->tid));
}

static void
delete_event(Relation base, const HtableBackupEvent *event)
{
	simple_heap_delete(base, unconstify(ItemPointerData *, &event->tid));
}

/* If the snapshot's foreign server has been renamed, another one with its cluster serves. */
static bool
drop_snapshot(void *arg)
{
	const HtableBackupEvent *event = arg;
	Oid			serverid = get_foreign_server_oid(event->server_name, true);
	HtableConnection *connection;
	rc_status	status;
	rc_error	err;
	ListCell   *lc;

	foreach(lc, OidIsValid(serverid) ? NIL : htable_backup_marked_relations())
	{
		if (htable_identity_read(htable_backup_identity_of(lfirst_oid(lc))).cluster == event->cluster)
			serverid = GetForeignServerIdByRelId(lfirst_oid(lc));
	}
	if (!OidIsValid(serverid))
		serverid = get_foreign_server_oid(event->server_name, false);
	connection = htable_backup_connect_as(serverid, htable_backup_role_for(serverid, event->table_name));
	status = htable_request_snapshot(connection, NULL, event->snapshot, 0, &err);
	if (status != RC_OK && status != RC_SNAPSHOT_MISSING)
		htable_raise_snapshot_failure(connection, NULL, event->snapshot, &err);
	return true;
}

/* A failure is only a warning, since the new backup is complete.  The next one tries again. */
static void
drop_backup(Relation base, const HtableBackup *backup)
{
	ListCell   *lc;

	foreach(lc, backup->snapshots)
	{
		ErrorData  *error = htable_attempt(drop_snapshot, lfirst(lc), true);

		if (error == NULL)
			continue;
		if (error->sqlerrcode == ERRCODE_QUERY_CANCELED)
			ReThrowError(error);
		ereport(WARNING,
				(errmsg("could not drop snapshot \"%s\"", ((HtableBackupEvent *) lfirst(lc))->snapshot),
				 errdetail_internal("%s", htable_redo_error_text(error))));
		return;
	}
	foreach(lc, backup->snapshots)
		delete_event(base, lfirst(lc));
	delete_event(base, backup->start);
	if (backup->end != NULL)
		delete_event(base, backup->end);
}

void
htable_backup_remove_failed(void)
{
	Relation	base = htable_backup_open(HTABLE_BACKUP_BASE, RowExclusiveLock);
	const HtableBackup *previous = NULL;
	ListCell   *lc;

	foreach(lc, htable_backup_group_events(htable_backup_events(base, SnapshotSelf))->backups)
	{
		if (((HtableBackup *) lfirst(lc))->start->kind != HTABLE_EVENT_BACKUP)
			continue;
		if (previous != NULL && previous->end == NULL)
			drop_backup(base, previous);
		previous = lfirst(lc);
	}
	table_close(base, NoLock);
}

/* Could the backup or move restore a table that HBase has lost? */
static bool
has_missing_table(const HtableBackup *backup, const List *tables)
{
	const ListCell *each;
	const ListCell *lc;

	foreach(each, tables)
	{
		const HtableBackupTable *table = lfirst(each);

		foreach(lc, table->is_missing ? backup->snapshots : NIL)
		{
			if (strcmp(((HtableBackupEvent *) lfirst(lc))->table_name, table->name) == 0)
				return true;
		}
	}
	return false;
}

/*
 * Drops the backups that have expired or failed, and the moves that follow no other backup or have failed.  Returns the
 * position from which the rest needs the log.  A move that has begun after the newest backup may still be running.
 */
static HtableLogPosition
drop_old_backups(Relation base, const List *backups, const List *tables)
{
	TimestampTz now = GetCurrentTimestamp();
	TimestampTz keeps_log_since = DT_NOEND;
	HtableLogPosition horizon = {0};
	List	   *older_moves = NIL;
	bool		is_needed = false;
	int			newer = 0;
	int			newer_calls = 0;
	ListCell   *lc;

	for (int i = list_length(backups) - 1; i >= 0; i--)
	{
		HtableBackup *backup = list_nth(backups, i);
		const HtableBackupEvent *start = backup->start;
		bool		keeps_log = start->keeps_log_until > now;
		bool		has_expired = backup->expires_at != 0 && backup->expires_at <= now && !keeps_log;

		if ((newer > 0 && backup->end == NULL) || (newer >= KEPT_BACKUPS && has_expired))
		{
			drop_backup(base, backup);
			continue;
		}
		is_needed |= has_missing_table(backup, tables);
		if (start->kind == HTABLE_EVENT_MOVE)
			older_moves = lappend(older_moves, backup);
		if (!htable_backup_is_complete(backup))
			continue;
		/* Only a caller exports, so no renewal takes the place of the last called backups. */
		if (htable_backup_has_kind(start->backup, HTABLE_KIND_CALLED) && backup->snapshots != NIL)
			is_needed |= newer_calls++ < KEPT_BACKUPS;
		if (keeps_log)
			keeps_log_since = Min(keeps_log_since, now - (start->keeps_log_until - start->logged_at));
		if (newer++ < KEPT_BACKUPS || is_needed || start->logged_at > keeps_log_since)
			horizon = start->position;
		older_moves = NIL;
		is_needed = false;
	}
	foreach(lc, older_moves)
		drop_backup(base, lfirst(lc));
	return horizon;
}

void
htable_backup_remove_old(const List *tables)
{
	Relation	base = htable_backup_open(HTABLE_BACKUP_BASE, RowExclusiveLock);
	Trimming	trimming = {htable_backup_open(HTABLE_BACKUP_LOG, RowExclusiveLock)};
	Snapshot	snapshot = RegisterSnapshot(GetLatestSnapshot());
	const HtableBackupSurvey *survey = htable_backup_group_events(htable_backup_events(base, snapshot));
	ListCell   *lc;

	trimming.horizon = drop_old_backups(base, survey->backups, tables);
	foreach(lc, survey->changes)
	{
		if (htable_position_compare(((HtableBackupEvent *) lfirst(lc))->position, trimming.horizon) < 0)
			delete_event(base, lfirst(lc));
	}
	htable_log_scan(trimming.log, snapshot, false, delete_if_old, &trimming);
	UnregisterSnapshot(snapshot);
	table_close(trimming.log, NoLock);
	table_close(base, NoLock);
}
