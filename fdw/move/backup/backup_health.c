/*
 * backup_health.c
 *		Tells the view htable_alerts what is wrong with the backups.
 *
 * That view is polled every minute, and a failure here would hide all other alerts.  So unlike htable_backups this
 * checks only the newest backup, reads no large log, bounds each wait, and returns an error as an obstacle.
 */
#include "backup.h"
#include "fdw/xact/replay/replay.h"

#include "access/table.h"
#include "catalog/namespace.h"
#include "funcapi.h"
#include "utils/builtins.h"
#include "utils/snapmgr.h"

PG_FUNCTION_INFO_V1(htable_backup_health);

/* The largest log that is verified, which takes some tens of milliseconds. */
#define MAX_VERIFIED_LOG_BYTES	(16 * 1024 * 1024)

/* The time for all RPCs together, with a new session's login. */
#define HBASE_TIMEOUT_MS		5000

/* The wait for DDL that has locked a table.  The next poll tries again. */
#define LOCK_TIMEOUT			"500ms"

/* Each text is NULL if all is well. */
typedef struct BackupHealth
{
	int64		log_bytes;
	const char *obstacle;
	const char *fence;
	const char *renewal_error;
} BackupHealth;

static const char *
obstacle_without_backup(const List *tables)
{
	if (tables == NIL)
		return NULL;
	return psprintf("HBase table \"%s\" needs a backup, and none is complete.",
					htable_host_text(((HtableBackupTable *) linitial(tables))->name));
}

static void
check_newest_backup(BackupHealth *health, Relation base)
{
	HtableRenewalFailure failure = htable_renewal_last_failure();
	Snapshot	snapshot = RegisterSnapshot(GetLatestSnapshot());
	HtableBackupSurvey *survey = htable_backup_survey(base, snapshot, MAX_VERIFIED_LOG_BYTES);
	const HtableBackup *newest = NULL;

	UnregisterSnapshot(snapshot);
	survey->skips_closed_servers = true;
	health->log_bytes = survey->log_bytes;
	foreach_ptr(const HtableBackup, backup, survey->backups)
	{
		if (htable_backup_is_complete(backup))
			newest = backup;
	}
	if (failure.time > (newest != NULL ? newest->end->logged_at : 0))
		health->renewal_error = psprintf("At %s: %s", timestamptz_to_str(failure.time), failure.message);
	if (newest == NULL)
		health->obstacle = obstacle_without_backup(survey->tables);
	else if (!htable_renewal_is_closing_gap(survey->changes))
		health->obstacle = htable_backup_plan(survey, newest);
}

/* For htable_attempt.  The rollback releases the locks, and restores lock_timeout; the caller ends the deadline. */
static bool
check_backups(void *arg)
{
	BackupHealth *health = arg;

	htable_session_give_up_at(TimestampTzPlusMilliseconds(GetCurrentTimestamp(), HBASE_TIMEOUT_MS));
	htable_override_setting("lock_timeout", LOCK_TIMEOUT);
	health->fence = htable_why_database_is_fenced(true);
	if (htable_backup_base_exists() || htable_backup_marked_relations() != NIL)
	{
		Relation	base = htable_backup_open(HTABLE_BACKUP_BASE, AccessShareLock);

		check_newest_backup(health, base);
		table_close(base, AccessShareLock);
	}
	/* The empty schema says that backups are declined. */
	else if (!htable_is_schema_of_superuser(get_namespace_oid(HTABLE_BACKUP_SCHEMA, true)))
		health->obstacle = obstacle_without_backup(htable_backup_tables(false));
	return false;
}

static Datum
text_or_nothing(const char *value)
{
	return value != NULL ? CStringGetTextDatum(value) : (Datum) 0;
}

/* SQL function htable_backup_health(): one row with the fields of BackupHealth. */
Datum
htable_backup_health(PG_FUNCTION_ARGS)
{
	BackupHealth health = {0};
	ErrorData  *error;
	TupleDesc	columns;

	error = htable_attempt(check_backups, &health, true);
	htable_session_give_up_at(0);
	if (error != NULL && error->sqlerrcode == ERRCODE_QUERY_CANCELED)
		ReThrowError(error);
	if (error != NULL && error->sqlerrcode != ERRCODE_LOCK_NOT_AVAILABLE)
		health.obstacle = psprintf("The backup could not be checked: %s", htable_redo_error_text(error));
	(void) get_call_result_type(fcinfo, NULL, &columns);
	return HeapTupleGetDatum(heap_form_tuple(BlessTupleDesc(columns), (Datum[]) {
		Int64GetDatum(health.log_bytes), text_or_nothing(health.obstacle), text_or_nothing(health.fence),
		text_or_nothing(health.renewal_error)
	}, (bool[]) {false, health.obstacle == NULL, health.fence == NULL, health.renewal_error == NULL}));
}
