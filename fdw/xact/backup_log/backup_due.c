/*
 * backup_due.c
 *		Decides when a backup renews itself, and starts the worker of backup/backup_renewal.c.
 *
 * Only writers make the log grow or open gaps, and only moves add snapshots, which expire at the end of a backup.  So
 * they start the worker, and nothing runs in an idle database.  They start it when their transaction has ended, so that
 * it sees their gaps.
 */
#include "backup_log.h"

#include "access/table.h"
#include "access/xact.h"
#include "mb/pg_wchar.h"
#include "miscadmin.h"
#include "storage/spin.h"

/* A nightly schedule comes first. */
#define MAX_BACKUP_AGE			(25 * USECS_PER_HOUR)

/* Each renewal keeps its snapshots for the whole ttl. */
#define MAX_RENEWALS_PER_HOUR	3

/* A look reads all events.  Each session looks only so often, and all short sessions together not much more often. */
#define SESSION_POLL_MS			60000
#define DATABASE_POLL_MS		200

/* The time that a renewal gets to close a gap, before htable_alerts reports the gap. */
#define GAP_PATIENCE_MS			(5 * 60 * 1000)

/* Databases whose failures are kept.  A further one takes the place of the oldest. */
#define MAX_FAILED_DATABASES	128

typedef struct RenewalFailures
{
	slock_t		mutex;
	HtableRenewalFailure entries[MAX_FAILED_DATABASES];
} RenewalFailures;

static bool is_ordered = false;
static RenewalFailures *failures = NULL;

/* ---- failures ---- */

static void
init_failures(void *memory)
{
	memset(memory, 0, sizeof(RenewalFailures));
	SpinLockInit(&((RenewalFailures *) memory)->mutex);
}

static void
attach_failures(void)
{
	if (failures == NULL)
		failures = compat_shared_segment("htable_fdw renewals", sizeof(RenewalFailures), init_failures);
}

/* Returns the entry of this database, or else the oldest.  The caller holds the mutex. */
static HtableRenewalFailure *
own_or_oldest_failure(void)
{
	HtableRenewalFailure *oldest = failures->entries;

	for (int i = 0; i < MAX_FAILED_DATABASES; i++)
	{
		if (failures->entries[i].database == MyDatabaseId)
			return &failures->entries[i];
		if (failures->entries[i].time < oldest->time)
			oldest = &failures->entries[i];
	}
	return oldest;
}

void
htable_renewal_record_failure(const char *message)
{
	HtableRenewalFailure failure = {MyDatabaseId, GetCurrentTimestamp()};

	if (failures == NULL)
		return;
	memcpy(failure.message, message, pg_mbcliplen(message, (int) strlen(message), sizeof(failure.message) - 1));
	SpinLockAcquire(&failures->mutex);
	*own_or_oldest_failure() = failure;
	SpinLockRelease(&failures->mutex);
}

HtableRenewalFailure
htable_renewal_last_failure(void)
{
	HtableRenewalFailure failure = {0};

	attach_failures();
	if (failures == NULL)
		return failure;
	SpinLockAcquire(&failures->mutex);
	failure = *own_or_oldest_failure();
	SpinLockRelease(&failures->mutex);
	if (failure.database != MyDatabaseId)
		return (HtableRenewalFailure) {0};
	return failure;
}

/* ---- when a renewal is due ---- */

bool
htable_backup_has_kind(const char *name, const char *kind)
{
	return strncmp(name, kind, strlen(kind)) == 0;
}

bool
htable_is_snapshot_of_backup(const char *name)
{
	int			length = 0;

	(void) sscanf(name, "%*[a-z]_%*8[0-9]T%*6[0-9].%*3[0-9]%n", &length);
	return length > 0 && (htable_backup_has_kind(name, HTABLE_KIND_CALLED) ||
						  htable_backup_has_kind(name, HTABLE_KIND_RENEWAL) ||
						  htable_backup_has_kind(name, HTABLE_KIND_MOVE));
}

static bool
needs_renewal(const HtableBackupEvent *event)
{
	if (event->kind != HTABLE_EVENT_GAP && event->kind != HTABLE_EVENT_ATTEMPT)
		return false;
	return event->gap == NULL ||
		(strcmp(event->gap, HTABLE_GAP_OF_THROUGH) != 0 && strcmp(event->gap, HTABLE_GAP_OF_SHARED) != 0);
}

static bool
events_call_for_renewal(const List *events)
{
	TimestampTz now = GetCurrentTimestamp();
	const HtableBackupEvent *newest = NULL;
	bool		is_due = false;
	int			gaps = 0;
	int			recent = 0;

	foreach_ptr(const HtableBackupEvent, event, events)
	{
		if (event->kind == HTABLE_EVENT_BACKUP)
		{
			newest = event;
			is_due = true;
			gaps = 0;
			recent += htable_backup_has_kind(event->backup, HTABLE_KIND_RENEWAL) &&
				now - event->logged_at < USECS_PER_HOUR;
		}
		else if (event->kind == HTABLE_EVENT_END && newest != NULL && strcmp(event->backup, newest->backup) == 0)
			is_due = now - event->logged_at > MAX_BACKUP_AGE;
		/* A TRUNCATE that has committed makes up for its attempt. */
		if (event->kind == HTABLE_EVENT_TRUNCATE)
			gaps = Max(gaps - 1, 0);
		else if (needs_renewal(event))
			gaps++;
	}
	return newest != NULL && (is_due || gaps > 0) && recent < MAX_RENEWALS_PER_HOUR;
}

bool
htable_backup_is_due(void)
{
	Relation	base;
	bool		is_due;

	if (!htable_is_preloaded)
		return false;
	base = htable_backup_try_open(HTABLE_BACKUP_BASE, AccessShareLock, NULL);
	if (base == NULL)
		return false;
	attach_failures();
	is_due = events_call_for_renewal(htable_backup_events(base, NULL));
	table_close(base, AccessShareLock);
	return is_due && htable_why_base_is_fenced(false) == NULL;
}

bool
htable_renewal_is_closing_gap(const List *events)
{
	TimestampTz now = GetCurrentTimestamp();

	foreach_ptr(const HtableBackupEvent, event, events)
	{
		if (needs_renewal(event) && !TimestampDifferenceExceeds(event->logged_at, now, GAP_PATIENCE_MS))
			return htable_backup_is_due();
	}
	return false;
}

/* ---- starting the worker ---- */

/* A race, or another database in the same place, causes at most a needless look. */
static struct HtableRenewalLook *
look_of_database(void)
{
	return &htable_redo_require_shared()->looks[MyDatabaseId % HTABLE_REDO_DATABASES];
}

void
htable_renewal_postpone(int ms)
{
	*look_of_database() = (struct HtableRenewalLook) {
		MyDatabaseId, TimestampTzPlusMilliseconds(GetCurrentTimestamp(), ms)
	};
}

void
htable_renewal_poll(void)
{
	static TimestampTz looked_at = 0;
	TimestampTz now = GetCurrentTransactionStartTimestamp();

	if (likely(!TimestampDifferenceExceeds(looked_at, now, SESSION_POLL_MS)) ||
		(look_of_database()->database == MyDatabaseId && now < look_of_database()->not_before))
		return;
	looked_at = now;
	is_ordered |= htable_backup_is_due();
	htable_renewal_postpone(is_ordered ? SESSION_POLL_MS : DATABASE_POLL_MS);
}

void
htable_renewal_order(void)
{
	is_ordered = htable_is_preloaded;
}

void
htable_renewal_start_if_ordered(void)
{
	if (likely(!is_ordered))
		return;
	is_ordered = false;
	if (htable_start_finisher("htable_renewal_main", MyDatabaseId, 1, NULL))
		return;
	htable_renewal_record_failure("none of \"max_worker_processes\" is free");
	htable_report_in_cleanup(WARNING, errmsg("could not start the renewal of the HBase tables' backup"),
							 errdetail("That needs one of \"max_worker_processes\", and none is free."));
}

void
htable_backup_report_gap(const HtableBackupEvent *gap)
{
	bool		is_due = htable_backup_is_due();
	bool		will_close = is_due && needs_renewal(gap);

	is_ordered |= is_due;
	ereport(will_close ? NOTICE : WARNING,
			(gap->table_name == NULL ?
			 errmsg("HBase tables cannot be restored to a time between now and the next backup") :
			 errmsg("HBase table \"%s\" cannot be restored to a time between now and the next backup",
					htable_host_text(gap->table_name)),
			 errdetail("The log has a gap, since %s.", gap->gap),
			 will_close ? errhint("That backup begins by itself when the transaction ends.") :
			 errhint("Call htable_backup soon, with your usual \"ttl\".")));
}
