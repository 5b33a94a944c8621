/*
 * backup_log.c
 *		Logs the changes of the tables in a backup: as actions that a restore repeats, or as gaps that it refuses.
 *
 * A gap is "open" until the next backup begins, and further changes of its table then need no event.
 */
#include "backup_log.h"

#include "access/table.h"
#include "access/xlog.h"
#include "commands/trigger.h"
#include "replication/logicalworker.h"

PG_FUNCTION_INFO_V1(htable_guard_backup_table);

/* Returns NULL if htable_backup_end has dropped the table while this session waited for it. */
static Relation
open_for_table(HtableBackupRelation which, Oid serverid, const char *table_name)
{
	Relation	table = htable_backup_try_open(which, RowExclusiveLock, NULL);

	if (table == NULL && htable_backup_has_table(serverid, table_name, NULL))
		table = htable_backup_open(which, RowExclusiveLock);
	return table;
}

/* A gap without a table concerns all tables, and one without a cluster the tables of its name on all clusters. */
static bool
gap_covers(const HtableBackupEvent *gap, const HtableBackupEvent *other)
{
	if (gap->table_name == NULL)
		return true;
	if (other->table_name == NULL || strcmp(gap->table_name, other->table_name) != 0)
		return false;
	return gap->cluster == 0 || gap->cluster == other->cluster;
}

/*
 * Returns false if a gap is open that covers this one.  Otherwise gives it a position after the newest backup, which in
 * a copy may have that of another server.
 */
static bool
place_gap(Relation base, HtableBackupEvent *gap)
{
	MemoryContext caller = MemoryContextSwitchTo(AllocSetContextCreate(CurrentMemoryContext, "htable_fdw backup events",
																	   ALLOCSET_DEFAULT_SIZES));
	bool		is_open = false;

	gap->position.lsn = GetXLogInsertRecPtr();
	foreach_ptr(const HtableBackupEvent, event, htable_backup_events(base, NULL))
	{
		if (htable_event_kinds[event->kind].begins_backup)
			is_open = false;
		else if (event->kind == HTABLE_EVENT_GAP)
			is_open |= gap_covers(event, gap);
		if (htable_position_compare(event->position, gap->position) > 0)
			gap->position = event->position;
	}
	MemoryContextDelete(MemoryContextSwitchTo(caller));
	return !is_open;
}

/* Closes `base`, which may be NULL. */
static void
log_gap(Relation base, HtableBackupEvent gap, bool is_immediate)
{
	if (base != NULL && place_gap(base, &gap))
	{
		gap.kind = HTABLE_EVENT_ATTEMPT;
		if (is_immediate)
			htable_event_insert(base, &gap, true);
		gap.kind = HTABLE_EVENT_GAP;
		htable_event_insert(base, &gap, false);
		htable_backup_report_gap(&gap);
	}
	if (base != NULL)
		table_close(base, NoLock);
}

/* An event of a table whose cluster is in doubt concerns the tables of that name on all clusters. */
static HtableBackupEvent
event_of_table(Oid serverid, const char *table_name, HtableBackupIdentity identity, const char *what)
{
	return (HtableBackupEvent) {
		.position = {identity.epoch, GetXLogInsertRecPtr()},.table_name = table_name,.gap = what,
		.cluster = htable_find_cluster_id(serverid) == identity.cluster ? identity.cluster : 0
	};
}

void
htable_backup_log_gap(Oid serverid, const char *table_name, const char *what, bool is_immediate)
{
	HtableBackupIdentity identity;

	if (!htable_backup_has_table(serverid, table_name, &identity))
		return;
	log_gap(open_for_table(HTABLE_BACKUP_BASE, serverid, table_name),
			event_of_table(serverid, table_name, identity, what), is_immediate);
	htable_renewal_poll();
}

/* After a failover, HBase may have rows of transactions that this server lacks, and later changes build on them. */
static void
log_gap_after_failover(Oid serverid, const char *table_name, HtableBackupIdentity identity)
{
	if (identity.timeline != GetWALInsertionTimeLine())
		log_gap(open_for_table(HTABLE_BACKUP_BASE, serverid, table_name), (HtableBackupEvent) {
			.position.epoch = identity.epoch,.gap = "a standby was promoted, which may have lost transactions"
		}, false);
}

/* Returns the place of the stored event, which is invalid if the table is not in the backup. */
static ItemPointerData
log_event(Oid serverid, const char *table_name, HtableEventKind kind, const char *what)
{
	HtableBackupIdentity identity;
	HtableBackupEvent event;
	Relation	base;

	if (!htable_backup_has_table(serverid, table_name, &identity) ||
		(base = open_for_table(HTABLE_BACKUP_BASE, serverid, table_name)) == NULL)
		return (ItemPointerData) {0};
	event = event_of_table(serverid, table_name, identity, what);
	if (kind == HTABLE_EVENT_TRUNCATE && event.cluster == 0)
		event.kind = HTABLE_EVENT_GAP;
	else
		event.kind = kind;
	if (event.kind == HTABLE_EVENT_GAP)
		event.gap = "it was truncated on another cluster";
	htable_event_insert(base, &event, kind == HTABLE_EVENT_ATTEMPT);
	htable_renewal_order();
	table_close(base, NoLock);
	return event.tid;
}

/* HBase completes a change even if this session fails meanwhile.  One that it has refused at once leaves no event. */
void
htable_backup_log_change(HtableConnection *connection, const char *table_name, const HtableTableChange *change,
						 void *what)
{
	Oid			serverid = htable_session_server(connection);
	ItemPointerData attempt = {0};
	volatile Relation base = NULL;
	volatile bool has_begun = false;

	if (change->gap != NULL)
		attempt = log_event(serverid, table_name, HTABLE_EVENT_ATTEMPT, change->gap);
	if (ItemPointerIsValid(&attempt))
		base = htable_backup_open(HTABLE_BACKUP_BASE, RowExclusiveLock);
	PG_TRY();
	{
		htable_master_change(connection, table_name, change, what, &has_begun);
	}
	PG_CATCH();
	{
		if (base != NULL && !has_begun)
			htable_remove_tuple(base, &attempt);
		PG_RE_THROW();
	}
	PG_END_TRY();
	if (base != NULL)
		table_close(base, NoLock);
	/* Only TRUNCATE locks the table.  During any other change a backup may have begun, which needs its own event. */
	if (change == &htable_truncation)
		(void) log_event(serverid, table_name, HTABLE_EVENT_TRUNCATE, NULL);
	else if (change->gap != NULL)
		htable_backup_log_gap(serverid, table_name, change->gap, true);
}

/* COMMIT holds its row locks, so the position in the WAL orders the changes of each row. */
void
htable_backup_log_actions(HtableConnection *connection, HtableLogRecord record)
{
	Oid			serverid = htable_session_server(connection);
	HtableBackupIdentity identity;
	Relation	log;

	if (!htable_backup_has_table(serverid, record.table_name, &identity))
		return;
	log_gap_after_failover(serverid, record.table_name, identity);
	record.cluster = htable_cluster_of(connection, record.table_name)->id;
	if (record.cluster != identity.cluster)
		htable_backup_log_gap(serverid, record.table_name, "it was written on another cluster", false);
	if ((log = open_for_table(HTABLE_BACKUP_LOG, serverid, record.table_name)) == NULL)
		return;
	record.position = (HtableLogPosition) {identity.epoch, GetXLogInsertRecPtr()};
	htable_log_insert(log, &record);
	table_close(log, NoLock);
	htable_renewal_poll();
}

/*
 * The function of both tables' triggers.  A subscriber would copy the rows once, and then miss all later ones, so it
 * gets none.  A statement that deletes or changes rows leaves a gap.
 */
Datum
htable_guard_backup_table(PG_FUNCTION_ARGS)
{
	const TriggerData *trigger = (const TriggerData *) fcinfo->context;
	Relation	base;

	if (!CALLED_AS_TRIGGER(fcinfo))
		ereport(ERROR,
				(errcode(ERRCODE_E_R_I_E_TRIGGER_PROTOCOL_VIOLATED),
				 errmsg("%s can only be called by a trigger", "htable_guard_backup_table()")));
	if (TRIGGER_FIRED_FOR_ROW(trigger->tg_event))
		return PointerGetDatum(IsLogicalWorker() ? NULL : trigger->tg_trigtuple);
	base = htable_backup_try_open(HTABLE_BACKUP_BASE, RowExclusiveLock, NULL);
	if (base != NULL && RelationGetNamespace(base) == RelationGetNamespace(trigger->tg_relation))
		log_gap(base, (HtableBackupEvent) {.gap = "a statement has changed the tables of " HTABLE_BACKUP_SCHEMA},
				false);
	else if (base != NULL)
		table_close(base, RowExclusiveLock);
	return PointerGetDatum(NULL);
}
