/*
 * backup_survey.c
 *		Decides whether, and from which snapshots, a backup would restore each table.  The view htable_backups shows
 *		that, and htable_restore acts on it.
 */
#include "backup.h"
#include "fdw/xact/replay/replay.h"

#include "access/table.h"
#include "access/transam.h"
#include "access/xlog.h"
#include "funcapi.h"
#include "miscadmin.h"
#include "utils/builtins.h"
#include "utils/fmgrprotos.h"
#include "utils/snapmgr.h"
#include "utils/tuplestore.h"
#include "utils/xid8.h"

PG_FUNCTION_INFO_V1(htable_backups);

/* Tables that an obstacle names.  It counts the others. */
#define MAX_NAMED_TABLES	10

Oid			htable_renewal_role = InvalidOid;

HtableConnection *
htable_backup_connect_as(Oid serverid, Oid role)
{
	return htable_session_hold(htable_session_acquire(htable_server_for_use(GetForeignServer(serverid)->servername),
													  role));
}

HtableConnection *
htable_backup_connect(Oid serverid)
{
	return htable_backup_connect_as(serverid, GetUserId());
}

/* A superuser without a user mapping borrows that of another superuser, or of an owner. */
Oid
htable_backup_role_for(Oid serverid, const char *table_name)
{
	List	   *roles;

	if (OidIsValid(htable_renewal_role) && htable_has_user_mapping(serverid, htable_renewal_role))
		return htable_renewal_role;
	if (htable_has_user_mapping(serverid, GetUserId()) || !superuser())
		return GetUserId();
	roles = htable_query_oids(serverid, "SELECT umuser FROM pg_user_mapping JOIN pg_authid a ON a.oid = umuser "
							  "WHERE umserver = $1 AND rolsuper ORDER BY 1");
	if (htable_is_index_table_name(table_name))
		table_name = htable_indexed_table_name(table_name);
	foreach_oid(relid, htable_foreign_tables_naming(serverid, table_name))
		roles = lappend_oid(roles, htable_owner_of_relation(relid));
	/* The snapshots of a dropped table have no owner. */
	roles = list_concat(roles, htable_query_oids(serverid, "SELECT DISTINCT relowner FROM pg_class c "
												 "JOIN pg_foreign_table ON ftrelid = c.oid WHERE ftserver = $1"));
	foreach_oid(role, roles)
	{
		if (htable_has_user_mapping(serverid, role))
			return role;
	}
	return GetUserId();
}

static rc_status
find_snapshot(rc_admin *admin, rc_bytes name, void *unused, rc_error *err)
{
	return rc_admin_find_snapshot(admin, (const char *) name.data, err);
}

bool
htable_snapshot_exists(HtableConnection *connection, const char *snapshot)
{
	rc_error	err;
	rc_status	status = htable_master_ask(connection, find_snapshot, snapshot, 0, NULL, &err);

	if (status != RC_OK && status != RC_SNAPSHOT_MISSING)
		htable_raise(connection, snapshot, &err);
	return status == RC_OK;
}

/* ---- the two tables ---- */

HtableBackupSurvey *
htable_backup_group_events(const List *events)
{
	HtableBackupSurvey *survey = palloc0_object(HtableBackupSurvey);
	HtableBackup *last = NULL;

	foreach_ptr(HtableBackupEvent, event, events)
	{
		if (!htable_event_kinds[event->kind].belongs_to_backup)
			survey->changes = lappend(survey->changes, event);
		else if (htable_event_kinds[event->kind].begins_backup)
		{
			survey->backups = lappend(survey->backups, last = palloc0_object(HtableBackup));
			last->start = event;
		}
		else if (last == NULL || strcmp(last->start->backup, event->backup) != 0)
			continue;
		else if (event->kind == HTABLE_EVENT_END)
			last->end = event;
		else
			last->snapshots = lappend(last->snapshots, event);
	}
	return survey;
}

static void
survey_record(const HtableLogRecord *record, void *arg)
{
	HtableBackupSurvey *survey = arg;
	HtableBackupTable *table;

	if (record->is_damaged)
		survey->log_fault = "A row of " HTABLE_BACKUP_SCHEMA ".log is damaged, or has the format of another release.";
	else if (record->table_name == NULL)
	{
		foreach_ptr(HtableBackup, backup, survey->backups)
			backup->is_in_log |= htable_position_compare(backup->start->position, record->position) == 0;
	}
	else if ((table = htable_backup_table_named(survey->tables, record->cluster, record->table_name)) != NULL &&
			 htable_position_compare(record->position, table->last_change) > 0)
		table->last_change = record->position;
}

HtableBackupSurvey *
htable_backup_survey(Relation base, Snapshot snapshot, int64 max_log_bytes)
{
	const List *events = htable_backup_events(base, snapshot);
	HtableBackupIdentity identity = htable_identity_read(htable_identity_of_events(events));
	HtableBackupSurvey *survey = htable_backup_group_events(events);
	Relation	log;

	survey->has_own_xids = identity.system == GetSystemIdentifier() && identity.database == MyDatabaseId &&
		identity.relation == RelationGetRelid(base);
	survey->tables = htable_backup_tables(true);
	if ((log = htable_backup_try_open(HTABLE_BACKUP_LOG, AccessShareLock, &survey->log_fault)) == NULL)
		return survey;
	survey->log_bytes = DatumGetInt64(DirectFunctionCall1(pg_total_relation_size,
														  ObjectIdGetDatum(RelationGetRelid(log))));
	if (survey->log_bytes <= max_log_bytes)
		htable_log_scan(log, snapshot, true, survey_record, survey);
	else
	{
		foreach_ptr(HtableBackup, backup, survey->backups)
			backup->is_in_log = true;
	}
	table_close(log, NoLock);
	return survey;
}

/* ---- the plan of a restore ---- */

const char *
htable_backup_snapshot_of(const HtableBackup *backup, uint64 cluster, const char *table_name)
{
	foreach_ptr(const HtableBackupEvent, event, backup->snapshots)
	{
		if (event->cluster == cluster && strcmp(event->table_name, table_name) == 0)
			return event->snapshot;
	}
	return NULL;
}

/* Returns the backup and the finished moves after it, whose snapshots a restore may need. */
static List *
sources_of(const HtableBackupSurvey *survey, const HtableBackup *backup)
{
	List	   *sources = NIL;

	foreach_ptr(HtableBackup, other, survey->backups)
	{
		if (other == backup || (sources != NIL && other->start->kind == HTABLE_EVENT_MOVE && other->end != NULL))
			sources = lappend(sources, other);
	}
	return sources;
}

static const char *
describe_gap(const HtableBackupTable *table, const HtableBackupEvent *gap)
{
	return psprintf("The log of HBase table \"%s\" has a gap from %s on, since %s.", htable_host_text(table->name),
					timestamptz_to_str(gap->logged_at), gap->gap != NULL ? gap->gap : "an unknown change");
}

/*
 * Has an attempt's transaction aborted, or can that not be known here?  One that a recovery has cut off has no record
 * of its abort, and was still running at the recovery's target.
 */
static bool
has_failed(const HtableBackupSurvey *survey, const HtableBackupEvent *attempt)
{
	LOCAL_FCINFO(call, 1);
	Datum		status;

	if (!survey->has_own_xids || !FullTransactionIdPrecedes(attempt->xid, ReadNextFullTransactionId()))
		return true;
	InitFunctionCallInfoData(*call, NULL, 1, InvalidOid, NULL, NULL);
	call->args[0] = (NullableDatum) {FullTransactionIdGetDatum(attempt->xid)};
	status = pg_xact_status(call);
	return call->isnull || (strcmp(TextDatumGetCString(status), "aborted") == 0 &&
							(TransactionIdDidAbort(XidFromFullTransactionId(attempt->xid)) ||
							 htable_instant_floor(attempt->logged_at) >= htable_directory_copied_at()));
}

/*
 * An attempt that was still running at this database's time, as in a recovery to just before an accident, matters only
 * if the snapshot may have its rows, or if later changes have built on them.
 */
static bool
is_gap(const HtableBackupSurvey *survey, const HtableBackupTable *table, const HtableBackupEvent *attempt)
{
	return attempt->logged_at <= table->source->end->logged_at ||
		htable_position_compare(table->last_change, attempt->position) > 0 || has_failed(survey, attempt);
}

static void
apply_changes(const HtableBackupSurvey *survey, HtableBackupTable *table)
{
	const HtableBackupEvent *attempt = NULL;
	const HtableBackupEvent *gap = NULL;

	foreach_ptr(const HtableBackupEvent, event, survey->changes)
	{
		if (htable_position_compare(event->position, table->source->start->position) < 0)
			continue;
		if (event->cluster != 0 && event->cluster != table->cluster)
			continue;
		if (event->table_name != NULL && strcmp(event->table_name, table->name) != 0)
			continue;
		if (event->kind == HTABLE_EVENT_GAP && gap == NULL)
			gap = event;
		else if (event->kind == HTABLE_EVENT_ATTEMPT && attempt == NULL && is_gap(survey, table, event))
			attempt = event;
		else if (event->kind == HTABLE_EVENT_TRUNCATE)
		{
			attempt = NULL;
			table->is_truncated = true;
			table->replays_from = event->position;
		}
	}
	if (gap != NULL)
		table->doubt = describe_gap(table, gap);
	else if (attempt != NULL)
		table->doubt = describe_gap(table, attempt);
}

static bool
snapshot_is_missing(const HtableBackupSurvey *survey, const HtableBackupTable *table)
{
	bool		may_ask = compat_foreign_server_aclcheck(table->serverid, GetUserId(), ACL_USAGE) == ACLCHECK_OK &&
		htable_has_user_mapping(table->serverid, GetUserId());

	if (!may_ask && survey->skips_closed_servers)
		return false;
	return !htable_snapshot_exists(htable_backup_connect(table->serverid), table->snapshot);
}

static void
plan_table(const HtableBackupSurvey *survey, const List *sources, HtableBackupTable *table)
{
	const char *name = htable_host_text(table->name);

	table->snapshot = table->doubt = NULL;
	table->is_truncated = false;
	for (int i = list_length(sources) - 1; i >= 0 && table->snapshot == NULL; i--)
		table->snapshot = htable_backup_snapshot_of(table->source = list_nth(sources, i), table->cluster, table->name);
	if (table->snapshot == NULL)
		table->doubt = psprintf("HBase table \"%s\" is not in the backup.", name);
	else if (snapshot_is_missing(survey, table))
		table->doubt = psprintf("Snapshot \"%s\" of HBase table \"%s\" does not exist.", table->snapshot, name);
	if (table->doubt != NULL)
	{
		table->source = NULL;
		return;
	}
	table->replays_from = table->source->start->position;
	if (!table->is_marked)
		table->doubt = psprintf("The changes of HBase table \"%s\" have not been logged.", name);
	apply_changes(survey, table);
}

static const char *
why_log_is_not_whole(const HtableBackupSurvey *survey, const HtableBackup *backup)
{
	if (survey->log_fault != NULL || backup->is_in_log)
		return survey->log_fault;
	return "Table " HTABLE_BACKUP_SCHEMA ".log does not reach back to the backup.";
}

const char *
htable_backup_plan(const HtableBackupSurvey *survey, const HtableBackup *backup)
{
	const char *log_fault = why_log_is_not_whole(survey, backup);
	const List *sources = sources_of(survey, backup);
	const char *doubts = log_fault;
	int			n = 0;

	Assert(htable_backup_is_complete(backup));
	foreach_ptr(HtableBackupTable, table, survey->tables)
	{
		plan_table(survey, sources, table);
		if (table->doubt != NULL && ++n <= MAX_NAMED_TABLES)
			doubts = doubts != NULL ? psprintf("%s\n%s", doubts, table->doubt) : table->doubt;
		if (table->doubt == NULL)
			table->doubt = log_fault;
	}
	if (n > MAX_NAMED_TABLES)
		doubts = psprintf("%s\n%d more tables have obstacles.", doubts, n - MAX_NAMED_TABLES);
	return doubts;
}

/* ---- the view ---- */

typedef struct ShownBackup
{
	const HtableBackupSurvey *survey;
	const HtableBackup *backup;
	const char *obstacle;
} ShownBackup;

static bool
find_obstacle(void *arg)
{
	ShownBackup *shown = arg;

	shown->obstacle = htable_backup_plan(shown->survey, shown->backup);
	return true;
}

/* The snapshots of later moves belong to a backup while its log is kept. */
static Datum
snapshots_to_export(const HtableBackupSurvey *survey, const HtableBackup *backup)
{
	ArrayBuildState *names = initArrayResult(TEXTOID, CurrentMemoryContext, false);
	const List *sources = backup->is_in_log ? sources_of(survey, backup) : list_make1((void *) backup);

	foreach_ptr(HtableBackup, source, sources)
	{
		foreach_ptr(HtableBackupEvent, event, source->snapshots)
			accumArrayResult(names, CStringGetTextDatum(event->snapshot), false, TEXTOID,
							 CurrentMemoryContext);
	}
	return makeArrayResult(names, CurrentMemoryContext);
}

/* An HBase that cannot be asked is an obstacle too. */
static void
show_backup(const ReturnSetInfo *result, const HtableBackupSurvey *survey, const HtableBackup *backup,
			const char *fence)
{
	ShownBackup shown = {survey, backup, why_log_is_not_whole(survey, backup)};
	ErrorData  *error = shown.obstacle == NULL ? htable_attempt(find_obstacle, &shown, true) : NULL;

	if (error != NULL && error->sqlerrcode == ERRCODE_QUERY_CANCELED)
		ReThrowError(error);
	if (error != NULL)
		shown.obstacle = psprintf("The snapshots could not be checked: %s", htable_redo_error_text(error));
	tuplestore_putvalues(result->setResult, result->setDesc, (Datum[]) {
		CStringGetTextDatum(backup->start->backup), TimestampTzGetDatum(backup->start->logged_at),
		TimestampTzGetDatum(backup->end->logged_at), TimestampTzGetDatum(htable_backup_expires_at(backup)),
		snapshots_to_export(survey, backup), Int64GetDatum(survey->log_bytes),
		shown.obstacle != NULL ? CStringGetTextDatum(shown.obstacle) : 0, fence != NULL ? CStringGetTextDatum(fence) : 0
	}, (bool[]) {
		false, false, false, htable_backup_expires_at(backup) == 0, false, false, shown.obstacle == NULL, fence == NULL
	});
}

/* SQL function htable_backups(): the finished backups, the oldest first. */
Datum
htable_backups(PG_FUNCTION_ARGS)
{
	Relation	base;
	const HtableBackupSurvey *survey;
	const char *fence;
	Snapshot	snapshot;

	if (htable_backup_marked_relations() != NIL)
		base = htable_backup_open(HTABLE_BACKUP_BASE, AccessShareLock);
	else
		base = htable_backup_try_open(HTABLE_BACKUP_BASE, AccessShareLock, NULL);
	InitMaterializedSRF(fcinfo, 0);
	if (base == NULL)
		return (Datum) 0;
	snapshot = RegisterSnapshot(GetLatestSnapshot());
	survey = htable_backup_survey(base, snapshot, PG_INT64_MAX);
	UnregisterSnapshot(snapshot);
	table_close(base, NoLock);
	fence = htable_why_database_is_fenced(true);
	foreach_ptr(const HtableBackup, backup, survey->backups)
	{
		if (htable_backup_is_complete(backup))
			show_backup((ReturnSetInfo *) fcinfo->resultinfo, survey, backup, fence);
	}
	return (Datum) 0;
}
