/*
 * mirror_workers.c
 *		Code shared by the mirror workers: startup, transactions, waits, and their status in
 *		shared memory.
 *
 * The follower is started with the server, and restarted after a failure.  It starts the receiver,
 * which starts the apply workers.  All exit when there is no mirror, and the session that creates
 * the first mirror starts the follower again.
 */
#include "mirror_workers.h"

#include <sys/socket.h>

#include "access/xact.h"
#include "commands/sequence.h"
#include "commands/trigger.h"
#include "common/pg_prng.h"
#include "mb/pg_wchar.h"
#include "miscadmin.h"
#include "pgstat.h"
#include "postmaster/bgworker.h"
#include "postmaster/interrupt.h"
#include "storage/ipc.h"
#include "storage/lock.h"
#include "storage/shmem.h"
#include "storage/spin.h"
#include "tcop/tcopprot.h"
#include "utils/snapmgr.h"

/* Buffer size for the message of one HtableMirrorProblemKind, in bytes. */
#define PROBLEM_MESSAGE_MAX_BYTES	1024

/* Seconds after which the postmaster restarts a failed worker. */
#define WORKER_RESTART_DELAY_SECS	1

/* Time to wait for htable_sink to start listening. */
#define SINK_START_TIMEOUT_MS	30000

/* Polling interval while waiting for the sink to listen, or for data on a socket. */
#define SINK_POLL_INTERVAL_MS	10

/* Minimum interval between two log messages about the same kind of problem. */
#define PROBLEM_LOG_MIN_INTERVAL_MS	60000

/* Status of the receiver and the follower, in shared memory. */
typedef struct WorkerStatus
{
	slock_t		lock;
	Latch	   *workers[HTABLE_WORKER_COUNT];	/* each worker's latch; NULL if it is not running */
	bool		listens;		/* htable_sink is listening */
	uint64		instance;		/* random number that distinguishes this server from its copies */
	TimestampTz checked_at[HTABLE_WORKER_COUNT];	/* when each worker last checked for missed changes */
	uint64		flush_requested;	/* number of the latest outbox flush request */
	uint64		flush_answered; /* number of the latest completed flush request */
	/* message for each kind of problem; empty if none */
	char		troubles[HTABLE_TROUBLE_COUNT][PROBLEM_MESSAGE_MAX_BYTES];
} WorkerStatus;

static WorkerStatus *shared = NULL;

/* ---- shared memory ---- */

void
htable_worker_request_memory(void)
{
	RequestAddinShmemSpace(sizeof(WorkerStatus));
}

void
htable_worker_attach_memory(void)
{
	bool		found;

	shared = ShmemInitStruct("htable_fdw mirrors", sizeof(WorkerStatus), &found);
	if (found)
		return;
	memset(shared, 0, sizeof(WorkerStatus));
	SpinLockInit(&shared->lock);
	shared->instance = pg_prng_uint64(&pg_global_prng_state);
	htable_worker_require_gap_checks(true);
}

uint64
htable_server_instance_id(void)
{
	return shared->instance;
}

void
htable_worker_record_gap_check(HtableWorker worker, bool found_gap)
{
	TimestampTz now = GetCurrentTimestamp();

	SpinLockAcquire(&shared->lock);
	if (found_gap || shared->checked_at[worker] == DT_NOEND)
		shared->checked_at[worker] = now;
	SpinLockRelease(&shared->lock);
}

void
htable_worker_require_gap_checks(bool needed)
{
	SpinLockAcquire(&shared->lock);
	shared->checked_at[HTABLE_RECEIVER] = shared->checked_at[HTABLE_FOLLOWER] = needed ? DT_NOEND : 0;
	SpinLockRelease(&shared->lock);
}

TimestampTz
htable_worker_last_gap_check_time(void)
{
	TimestampTz latest;

	SpinLockAcquire(&shared->lock);
	latest = Max(shared->checked_at[HTABLE_RECEIVER], shared->checked_at[HTABLE_FOLLOWER]);
	SpinLockRelease(&shared->lock);
	return latest;
}

void
htable_mirror_problem_set(HtableMirrorProblemKind trouble, const char *text)
{
	static TimestampTz logged[HTABLE_TROUBLE_COUNT];
	int			len = text != NULL ? pg_mbcliplen(text, (int) strlen(text), PROBLEM_MESSAGE_MAX_BYTES - 1) : 0;

	SpinLockAcquire(&shared->lock);
	strlcpy(shared->troubles[trouble], text != NULL ? text : "", len + 1);
	SpinLockRelease(&shared->lock);
	if (text == NULL)
		logged[trouble] = 0;
	else if (TimestampDifferenceExceeds(logged[trouble], GetCurrentTimestamp(), PROBLEM_LOG_MIN_INTERVAL_MS))
	{
		logged[trouble] = GetCurrentTimestamp();
		ereport(WARNING, (errmsg("mirrors of htable_fdw: %s", text)));
	}
}

char *
htable_mirror_problem_get(HtableMirrorProblemKind trouble)
{
	char		text[PROBLEM_MESSAGE_MAX_BYTES];

	SpinLockAcquire(&shared->lock);
	strlcpy(text, shared->troubles[trouble], PROBLEM_MESSAGE_MAX_BYTES);
	SpinLockRelease(&shared->lock);
	return text[0] != '\0' ? pstrdup(text) : NULL;
}

uint64
htable_outbox_request_flush(void)
{
	uint64		request;

	SpinLockAcquire(&shared->lock);
	request = ++shared->flush_requested;
	SpinLockRelease(&shared->lock);
	htable_worker_wake(HTABLE_RECEIVER);
	return request;
}

bool
htable_outbox_flush_is_done(uint64 request)
{
	bool		answered;

	SpinLockAcquire(&shared->lock);
	answered = shared->flush_answered >= request;
	SpinLockRelease(&shared->lock);
	return answered;
}

uint64
htable_outbox_pending_flush_id(void)
{
	uint64		request;

	SpinLockAcquire(&shared->lock);
	request = shared->flush_requested > shared->flush_answered ? shared->flush_requested : 0;
	SpinLockRelease(&shared->lock);
	return request;
}

void
htable_outbox_mark_flush_done(uint64 request)
{
	SpinLockAcquire(&shared->lock);
	Assert(shared->flush_answered < request && request <= shared->flush_requested);
	shared->flush_answered = request;
	SpinLockRelease(&shared->lock);
}

/* ---- starting ---- */

static BackgroundWorker
make_bgworker_definition(const char *name, int restart)
{
	BackgroundWorker description = {
		.bgw_flags = BGWORKER_SHMEM_ACCESS | BGWORKER_BACKEND_DATABASE_CONNECTION,
		.bgw_start_time = BgWorkerStart_RecoveryFinished,
		.bgw_restart_time = restart,
		.bgw_library_name = "htable_fdw"
	};

	snprintf(description.bgw_name, BGW_MAXLEN, "htable_fdw %s", name);
	snprintf(description.bgw_type, BGW_MAXLEN, "htable_fdw %s", name);
	snprintf(description.bgw_function_name, BGW_MAXLEN, "htable_%s_main", name);
	return description;
}

void
htable_register_starter_bgworker(void)
{
	BackgroundWorker starter = make_bgworker_definition("starter", WORKER_RESTART_DELAY_SECS);

	RegisterBackgroundWorker(&starter);
}

static Latch *
latch_of_worker(HtableWorker worker)
{
	Latch	   *latch;

	if (shared == NULL)
		return NULL;
	SpinLockAcquire(&shared->lock);
	latch = shared->workers[worker];
	SpinLockRelease(&shared->lock);
	return latch;
}

bool
htable_worker_is_running(HtableWorker worker)
{
	return latch_of_worker(worker) != NULL;
}

bool
htable_worker_wake(HtableWorker worker)
{
	Latch	   *latch = latch_of_worker(worker);

	if (latch != NULL)
		SetLatch(latch);
	return latch != NULL;
}

void
htable_worker_start(HtableWorker worker)
{
	BackgroundWorker description;

	if (worker == HTABLE_FOLLOWER)
		description = make_bgworker_definition("follower", WORKER_RESTART_DELAY_SECS);
	else
		description = make_bgworker_definition("receiver", BGW_NEVER_RESTART);
	if (!htable_worker_wake(worker) && !RegisterDynamicBackgroundWorker(&description, NULL))
		ereport(ERROR,
				(errcode(ERRCODE_CONFIGURATION_LIMIT_EXCEEDED),
				 errmsg("could not start background worker \"%s\"", description.bgw_name),
				 errhint("Mirrors need at least two of \"max_worker_processes\".")));
}

bool
htable_worker_start_apply(void)
{
	BackgroundWorker description = make_bgworker_definition("apply", BGW_NEVER_RESTART);

	return RegisterDynamicBackgroundWorker(&description, NULL);
}

static bool
sink_is_listening(void)
{
	bool		listens;

	SpinLockAcquire(&shared->lock);
	listens = shared->listens;
	SpinLockRelease(&shared->lock);
	return listens;
}

void
htable_worker_set_sink_listening(bool listens)
{
	SpinLockAcquire(&shared->lock);
	shared->listens = listens;
	SpinLockRelease(&shared->lock);
}

void
htable_worker_await_sink(void)
{
	const char *trouble = NULL;

	htable_mirror_problem_set(HTABLE_TROUBLE_SINK, NULL);
	for (int waited = 0; waited < SINK_START_TIMEOUT_MS && trouble == NULL; waited += SINK_POLL_INTERVAL_MS)
	{
		/* Repeat the start every second: a receiver that was running may have been about to exit. */
		if (waited % 1000 == 0)
			htable_worker_start(HTABLE_RECEIVER);
		if (sink_is_listening())
			return;
		htable_worker_wait_latch_or_socket(SINK_POLL_INTERVAL_MS, -1);
		trouble = htable_mirror_problem_get(HTABLE_TROUBLE_SINK);
	}
	ereport(ERROR,
			(errcode(ERRCODE_OBJECT_NOT_IN_PREREQUISITE_STATE),
			 errmsg("could not listen for the changes of HBase"),
			 errdetail_internal("%s", trouble != NULL ? trouble : "The receiver does not start.")));
}

/* ---- in a worker ---- */

static void
unregister_worker(int code, Datum worker)
{
	SpinLockAcquire(&shared->lock);
	shared->workers[DatumGetInt32(worker)] = NULL;
	SpinLockRelease(&shared->lock);
}

void
htable_worker_connect_to_database(void)
{
	/* These settings override those of the server and the database. */
	static const char *const settings[][2] = {
		{"default_transaction_isolation", "read committed"},
		{"default_transaction_read_only", "off"},
		{"transaction_timeout", "0"},
		{"search_path", ""},
		/* A mirror's triggers may read foreign tables. */
		{HTABLE_BUDGET_SETTING_NAME, "-1"},
		/* Below deadlock_timeout, so that a worker gives up before a user's transaction fails. */
		{"lock_timeout", "500ms"},
		/* If a crash loses a commit, its changes are in the queue again. */
		{"synchronous_commit", "off"}
	};

	pqsignal(SIGHUP, SignalHandlerForConfigReload);
	pqsignal(SIGTERM, die);
	BackgroundWorkerUnblockSignals();
	BackgroundWorkerInitializeConnection(htable_mirror_database, NULL, 0);
	for (size_t i = 0; i < lengthof(settings); i++)
		if (GetConfigOption(settings[i][0], true, false) != NULL)
			SetConfigOption(settings[i][0], settings[i][1], PGC_SUSET, PGC_S_OVERRIDE);
	MemoryContextSwitchTo(AllocSetContextCreate(TopMemoryContext, "htable_fdw worker", ALLOCSET_DEFAULT_SIZES));
}

void
htable_worker_register_or_exit(HtableWorker worker)
{
	bool		first;

	htable_worker_connect_to_database();
	SpinLockAcquire(&shared->lock);
	first = shared->workers[worker] == NULL;
	if (first)
		shared->workers[worker] = MyLatch;
	SpinLockRelease(&shared->lock);
	if (!first)
		proc_exit(0);
	before_shmem_exit(unregister_worker, Int32GetDatum(worker));
}

bool
htable_worker_wait_latch_or_socket(long timeout, int fd)
{
	int			wanted = WL_LATCH_SET | WL_TIMEOUT | WL_EXIT_ON_PM_DEATH | (fd >= 0 ? WL_SOCKET_READABLE : 0);
	int			events = WaitLatchOrSocket(MyLatch, wanted, fd, timeout, compat_wait_event("HtableMirror"));

	ResetLatch(MyLatch);
	CHECK_FOR_INTERRUPTS();
	if (ConfigReloadPending && !IsTransactionState())
	{
		ConfigReloadPending = false;
		ProcessConfigFile(PGC_SIGHUP);
	}
	return (events & WL_SOCKET_READABLE) != 0;
}

size_t
htable_worker_receive(int fd, void *to, size_t len, TimestampTz deadline)
{
	size_t		at = 0;

	while (at < len)
	{
		ssize_t		n = recv(fd, (char *) to + at, len - at, MSG_DONTWAIT);

		if (n > 0)
			at += n;
		else if (n < 0 && (errno == EAGAIN || errno == EINTR) && GetCurrentTimestamp() < deadline)
			htable_worker_wait_latch_or_socket(SINK_POLL_INTERVAL_MS, fd);
		else
			break;
	}
	return at;
}

char *
htable_mirror_format_error(const ErrorData *error)
{
	StringInfoData out;

	initStringInfo(&out);
	appendStringInfo(&out, "%s: %s", unpack_sql_state(error->sqlerrcode), error->message);
	if (error->context != NULL && strstr(error->context, "SQL statement") != error->context)
		appendStringInfo(&out, " (%.*s)", (int) strcspn(error->context, "\n"), error->context);
	if (error->detail != NULL)
		appendStringInfo(&out, ". %s", error->detail);
	if (error->hint != NULL)
		appendStringInfo(&out, "%s %s", out.data[out.len - 1] == '.' ? "" : ".", error->hint);
	return out.data;
}

/* Resets the session state that one mirror owner's code may have left, so that it cannot affect the next mirror. */
static void
reset_session_state(Oid user, int security)
{
	SetUserIdAndSecContext(user, security);
	ResetAllOptions();
	LockReleaseSession(USER_LOCKMETHOD);
	ResetSequenceCaches();
}

ErrorData *
htable_worker_run_in_transaction(void (*work) (void *arg), void *arg)
{
	MemoryContext caller = CurrentMemoryContext;
	ErrorData  *volatile error = NULL;
	Oid			user;
	int			security;

	GetUserIdAndSecContext(&user, &security);
	SetCurrentStatementStartTimestamp();
	pgstat_report_activity(STATE_RUNNING, NULL);
	PG_TRY();
	{
		StartTransactionCommand();
		PushActiveSnapshot(GetTransactionSnapshot());
		/* PostgreSQL refuses to defer a trigger in a security-restricted operation. */
		AfterTriggerSetState(&(ConstraintsSetStmt) {.type = T_ConstraintsSetStmt,.constraints = NIL,.deferred = false});
		work(arg);
		PopActiveSnapshot();
		CommitTransactionCommand();
	}
	PG_CATCH();
	{
		HOLD_INTERRUPTS();
		MemoryContextSwitchTo(caller);
		error = CopyErrorData();
		FlushErrorState();
		AbortOutOfAnyTransaction();
		RESUME_INTERRUPTS();
	}
	PG_END_TRY();
	MemoryContextSwitchTo(caller);
	reset_session_state(user, security);
	/* Autovacuum depends on these statistics. */
	pgstat_report_stat(false);
	pgstat_report_activity(STATE_IDLE, NULL);
	return error;
}

char *
htable_worker_run_get_error_text(void (*work) (void *arg), void *arg)
{
	const ErrorData *error = htable_worker_run_in_transaction(work, arg);

	return error != NULL ? htable_mirror_format_error(error) : NULL;
}
