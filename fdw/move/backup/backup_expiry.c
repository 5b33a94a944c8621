/*
 * backup_expiry.c
 *		Drops the snapshots of old and failed backups, and the log that the others no longer need.
 *
 * A copy of the database has its own log, and needs only the snapshots of its newest backup.  The running database
 * needs the log from the backup whose snapshots would survive a loss in HBase, and that may be an exported one.
 */
#include "backup.h"
#include "fdw/xact/replay/replay.h"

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

	if (!OidIsValid(serverid))
	{
		foreach_oid(relid, htable_backup_marked_relations())
		{
			if (htable_identity_read(htable_backup_identity_of(relid)).cluster == event->cluster)
				serverid = GetForeignServerIdByRelId(relid);
		}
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
	foreach_ptr(HtableBackupEvent, event, backup->snapshots)
	{
		ErrorData  *error = htable_attempt(drop_snapshot, event, true);

		if (error == NULL)
			continue;
		if (error->sqlerrcode == ERRCODE_QUERY_CANCELED)
			ReThrowError(error);
		ereport(WARNING,
				(errmsg("could not drop snapshot \"%s\"", event->snapshot),
				 errdetail_internal("%s", htable_redo_error_text(error))));
		return;
	}
	foreach_ptr(HtableBackupEvent, event, backup->snapshots)
		delete_event(base, event);
	delete_event(base, backup->start);
	if (backup->end != NULL)
		delete_event(base, backup->end);
}

/* Deleting events needs a registered snapshot, which the caller releases. */
static const HtableBackupSurvey *
read_events(Relation base, Snapshot *snapshot)
{
	return htable_backup_group_events(htable_backup_events(base, *snapshot = RegisterSnapshot(GetLatestSnapshot())));
}

void
htable_backup_remove_failed(const char *running)
{
	Relation	base = htable_backup_open(HTABLE_BACKUP_BASE, RowExclusiveLock);
	Snapshot	snapshot;

	foreach_ptr(const HtableBackup, backup, read_events(base, &snapshot)->backups)
	{
		if (backup->start->kind == HTABLE_EVENT_BACKUP && backup->end == NULL &&
			strcmp(backup->start->backup, running) != 0)
			drop_backup(base, backup);
	}
	UnregisterSnapshot(snapshot);
	table_close(base, NoLock);
}

/* ---- the ttl ---- */

static int64
ttl_of(const HtableBackupEvent *start)
{
	if (start->expires_at == 0 || !IS_VALID_TIMESTAMP(start->expires_at))
		return -1;
	return Max(start->expires_at - start->logged_at, 0);
}

void
htable_backup_begin_ttl(Relation base)
{
	const HtableBackup *newest = NULL;
	Snapshot	snapshot;

	foreach_ptr(const HtableBackup, backup, read_events(base, &snapshot)->backups)
	{
		if (htable_backup_is_complete(backup))
			newest = backup;
	}
	if (newest != NULL && ttl_of(newest->start) >= 0)
	{
		HtableBackupEvent end = *newest->end;

		delete_event(base, &end);
		end.expires_at = GetCurrentTimestamp() + ttl_of(newest->start);
		htable_event_insert(base, &end, false);
	}
	UnregisterSnapshot(snapshot);
}

/* Renewals pass their ttl on.  A call makes it longer at once, but only two in a row make it shorter. */
int64
htable_renewal_ttl(void)
{
	Relation	base = htable_backup_open(HTABLE_BACKUP_BASE, AccessShareLock);
	int64		last_called = PG_INT64_MAX;
	int64		ttl = -1;

	foreach_ptr(const HtableBackupEvent, start, htable_backup_events(base, NULL))
	{
		/* A DBA's change of expires_at concerns only that backup.  Those of 1.11 have nothing else. */
		int64		own = start->ttl != 0 ? start->ttl : ttl_of(start);

		if (start->kind != HTABLE_EVENT_BACKUP || own < 0)
			continue;
		if (htable_backup_has_kind(start->backup, HTABLE_KIND_CALLED))
		{
			ttl = Max(own, Min(last_called, ttl));
			last_called = own;
		}
		else
			ttl = own;
	}
	table_close(base, AccessShareLock);
	return ttl;
}

/* ---- old backups ---- */

/* Has the backup or move a snapshot of a table that HBase has lost?  Removes such tables from the list. */
static bool
has_lost_table(const HtableBackup *backup, List **tables)
{
	int			before = list_length(*tables);
	ListCell   *lc;

	foreach_ptr(HtableBackupEvent, event, backup->snapshots)
	{
		foreach(lc, *tables)
		{
			if (strcmp(event->table_name, ((HtableBackupTable *) lfirst(lc))->name) == 0)
				*tables = foreach_delete_current(*tables, lc);
		}
	}
	return list_length(*tables) < before;
}

/* Only a caller exports.  A backup that is kept for longer than the renewals must not let the log grow for as long. */
static bool
may_be_exported(const HtableBackup *backup, int64 renewal_ttl)
{
	const HtableBackupEvent *start = backup->start;

	if (!htable_backup_has_kind(start->backup, HTABLE_KIND_CALLED) || backup->snapshots == NIL)
		return false;
	if (renewal_ttl < 0 || (ttl_of(start) >= 0 && ttl_of(start) <= renewal_ttl))
		return true;
	return GetCurrentTimestamp() - start->logged_at <= renewal_ttl;
}

/*
 * Drops the backups that have expired or failed, and the moves that follow no other backup or have failed.  Returns the
 * position from which the rest needs the log.  A move that has begun after the newest backup may still be running.
 */
static HtableLogPosition
drop_old_backups(Relation base, const List *backups, List *lost_tables)
{
	TimestampTz now = GetCurrentTimestamp();
	TimestampTz keeps_log_since = DT_NOEND;
	HtableLogPosition horizon = {0};
	List	   *older_moves = NIL;
	int64		renewal_ttl = htable_renewal_ttl();
	bool		is_last_source = false;
	int			newer = 0;
	int			newer_calls = 0;

	for (int i = list_length(backups) - 1; i >= 0; i--)
	{
		HtableBackup *backup = list_nth(backups, i);
		const HtableBackupEvent *start = backup->start;
		bool		keeps_log = start->keeps_log_until > now;
		TimestampTz expires_at = htable_backup_expires_at(backup);
		bool		has_expired = newer >= KEPT_BACKUPS && expires_at != 0 && expires_at <= now && !keeps_log;
		bool		is_exported;
		bool		needs_log;

		/* A lost table's last snapshot stays for ever, and so does the backup before its move. */
		is_last_source |= backup->end != NULL && has_lost_table(backup, &lost_tables);
		if ((newer > 0 && backup->end == NULL) || (has_expired && !is_last_source))
		{
			drop_backup(base, backup);
			continue;
		}
		if (start->kind == HTABLE_EVENT_MOVE)
			older_moves = lappend(older_moves, backup);
		if (!htable_backup_is_complete(backup))
			continue;
		is_exported = may_be_exported(backup, renewal_ttl) && newer_calls++ < KEPT_BACKUPS;
		if (keeps_log)
			keeps_log_since = Min(keeps_log_since, now - (start->keeps_log_until - start->logged_at));
		needs_log = is_exported || is_last_source || start->logged_at > keeps_log_since;
		if (newer++ < KEPT_BACKUPS || (!has_expired && needs_log))
			horizon = start->position;
		older_moves = NIL;
		is_last_source = false;
	}
	foreach_ptr(const HtableBackup, move, older_moves)
		drop_backup(base, move);
	return horizon;
}

void
htable_backup_remove_old(List *lost_tables)
{
	Relation	base = htable_backup_open(HTABLE_BACKUP_BASE, RowExclusiveLock);
	Trimming	trimming = {htable_backup_open(HTABLE_BACKUP_LOG, RowExclusiveLock)};
	Snapshot	snapshot;
	const HtableBackupSurvey *survey = read_events(base, &snapshot);

	trimming.horizon = drop_old_backups(base, survey->backups, lost_tables);
	foreach_ptr(HtableBackupEvent, event, survey->changes)
	{
		if (htable_position_compare(event->position, trimming.horizon) < 0)
			delete_event(base, event);
	}
	htable_log_scan(trimming.log, snapshot, false, delete_if_old, &trimming);
	UnregisterSnapshot(snapshot);
	table_close(trimming.log, NoLock);
	table_close(base, NoLock);
}
