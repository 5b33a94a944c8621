/*
 * mirror_workers.c
 *		What the workers have in common: their start, transactions and waits, and the memory
 *		in which sessions see how they are.
 *
 * The follower is started with the server, and again when it has failed.  It starts the receiver
 * and the first apply worker.  All end where there is no mirror, and a session starts the
 * follower for the first.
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

#define TROUBLE_SIZE	1024

/* Seconds until the postmaster starts a worker again that has failed. */
#define RESTART			1

/* ms that a session gives the sink to listen, and between its looks. */
#define SINK_PATIENCE	30000
#define SINK_LOOK		10

/* ms between two lines of the log about one kind of trouble. */
#define LOG_PAUSE		60000

typedef struct Board
{
	slock_t		lock;
	Latch	   *workers[HTABLE_WORKERS];	/* NULL: it does not run */
	bool		listens;
	uint64		instance;
	TimestampTz checked_at[HTABLE_WORKERS];
	uint64		flush_requested;
	uint64		flush_answered;
	char		troubles[HTABLE_TROUBLES][TROUBLE_SIZE];
} Board;

static Board *board = NULL;

/* ---- shared memory ---- */

void
htable_worker_request_memory(void)
{
	RequestAddinShmemSpace(sizeof(Board));
}

void
htable_worker_attach(void)
{
	bool		found;

	board = ShmemInitStruct("htable_fdw mirrors", sizeof(Board), &found);
	if (found)
		return;
	memset(board, 0, sizeof(Board));
	SpinLockInit(&board->lock);
	board->instance = pg_prng_uint64(&pg_global_prng_state);
	htable_worker_need_checks(true);
}

uint64
htable_worker_instance(void)
{
	return board->instance;
}

void
htable_worker_note_check(HtableWorker worker, bool found_gap)
{
	TimestampTz now = GetCurrentTimestamp();

	SpinLockAcquire(&board->lock);
	if (found_gap || board->checked_at[worker] == DT_NOEND)
		board->checked_at[worker] = now;
	SpinLockRelease(&board->lock);
}

void
htable_worker_need_checks(bool needed)
{
	SpinLockAcquire(&board->lock);
	board->checked_at[HTABLE_RECEIVER] = board->checked_at[HTABLE_FOLLOWER] = needed ? DT_NOEND : 0;
	SpinLockRelease(&board->lock);
}

TimestampTz
htable_worker_checked_at(void)
{
	TimestampTz latest;

	SpinLockAcquire(&board->lock);
	latest = Max(board->checked_at[HTABLE_RECEIVER], board->checked_at[HTABLE_FOLLOWER]);
	SpinLockRelease(&board->lock);
	return latest;
}

void
htable_trouble_set(HtableTrouble trouble, const char *text)
{
	static TimestampTz logged[HTABLE_TROUBLES];
	int			len = text != NULL ? pg_mbcliplen(text, (int) strlen(text), TROUBLE_SIZE - 1) : 0;

	SpinLockAcquire(&board->lock);
	strlcpy(board->troubles[trouble], text != NULL ? text : "", len + 1);
	SpinLockRelease(&board->lock);
	if (text == NULL)
		logged[trouble] = 0;
	else if (TimestampDifferenceExceeds(logged[trouble], GetCurrentTimestamp(), LOG_PAUSE))
	{
		logged[trouble] = GetCurrentTimestamp();
		ereport(WARNING, (errmsg("mirrors of htable_fdw: %s", text)));
	}
}

char *
htable_trouble_get(HtableTrouble trouble)
{
	char		text[TROUBLE_SIZE];

	SpinLockAcquire(&board->lock);
	strlcpy(text, board->troubles[trouble], TROUBLE_SIZE);
	SpinLockRelease(&board->lock);
	return text[0] != '\0' ? pstrdup(text) : NULL;
}

uint64
htable_worker_request_flush(void)
{
	uint64		request;

	SpinLockAcquire(&board->lock);
	request = ++board->flush_requested;
	SpinLockRelease(&board->lock);
	htable_worker_wake(HTABLE_RECEIVER);
	return request;
}

bool
htable_worker_has_flushed(uint64 request)
{
	bool		answered;

	SpinLockAcquire(&board->lock);
	answered = board->flush_answered >= request;
	SpinLockRelease(&board->lock);
	return answered;
}

uint64
htable_worker_flush_wanted(void)
{
	uint64		request;

	SpinLockAcquire(&board->lock);
	request = board->flush_requested > board->flush_answered ? board->flush_requested : 0;
	SpinLockRelease(&board->lock);
	return request;
}

void
htable_worker_answer_flush(uint64 request)
{
	SpinLockAcquire(&board->lock);
	board->flush_answered = request;
	SpinLockRelease(&board->lock);
}

/* ---- starting ---- */

static BackgroundWorker
describe(const char *name, int restart)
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
htable_worker_preload(void)
{
	BackgroundWorker starter = describe("starter", RESTART);

	RegisterBackgroundWorker(&starter);
}

static Latch *
latch_of(HtableWorker worker)
{
	Latch	   *latch;

	if (board == NULL)
		return NULL;
	SpinLockAcquire(&board->lock);
	latch = board->workers[worker];
	SpinLockRelease(&board->lock);
	return latch;
}

bool
htable_worker_runs(HtableWorker worker)
{
	return latch_of(worker) != NULL;
}

bool
htable_worker_wake(HtableWorker worker)
{
	Latch	   *latch = latch_of(worker);

	if (latch != NULL)
		SetLatch(latch);
	return latch != NULL;
}

void
htable_worker_start(HtableWorker worker)
{
	BackgroundWorker description = worker == HTABLE_FOLLOWER ? describe("follower", RESTART) : describe("receiver", BGW_NEVER_RESTART);

	if (!htable_worker_wake(worker) && !RegisterDynamicBackgroundWorker(&description, NULL))
		ereport(ERROR,
				(errcode(ERRCODE_CONFIGURATION_LIMIT_EXCEEDED),
				 errmsg("could not start background worker \"%s\"", description.bgw_name),
				 errhint("Mirrors need at least two of \"max_worker_processes\".")));
}

bool
htable_worker_start_apply(void)
{
	BackgroundWorker description = describe("apply", BGW_NEVER_RESTART);

	return RegisterDynamicBackgroundWorker(&description, NULL);
}

static bool
sink_listens(void)
{
	bool		listens;

	SpinLockAcquire(&board->lock);
	listens = board->listens;
	SpinLockRelease(&board->lock);
	return listens;
}

void
htable_worker_listens(bool listens)
{
	SpinLockAcquire(&board->lock);
	board->listens = listens;
	SpinLockRelease(&board->lock);
}

void
htable_worker_await_sink(void)
{
	const char *trouble = NULL;

	htable_trouble_set(HTABLE_TROUBLE_SINK, NULL);
	for (int waited = 0; waited < SINK_PATIENCE && trouble == NULL; waited += SINK_LOOK)
	{
		/* again and again: the one that ran may have been about to end */
		if (waited % 1000 == 0)
			htable_worker_start(HTABLE_RECEIVER);
		if (sink_listens())
			return;
		htable_worker_wait(SINK_LOOK, -1);
		trouble = htable_trouble_get(HTABLE_TROUBLE_SINK);
	}
	ereport(ERROR,
			(errcode(ERRCODE_OBJECT_NOT_IN_PREREQUISITE_STATE),
			 errmsg("could not listen for the changes of HBase"),
			 errdetail_internal("%s", trouble != NULL ? trouble : "The receiver does not start.")));
}

/* ---- in a worker ---- */

static void
leave_board(int code, Datum worker)
{
	SpinLockAcquire(&board->lock);
	board->workers[DatumGetInt32(worker)] = NULL;
	SpinLockRelease(&board->lock);
}

void
htable_worker_connect(void)
{
	/* whatever the server or the database says for sessions */
	static const char *const settings[][2] = {
		{"default_transaction_isolation", "read committed"},
		{"default_transaction_read_only", "off"},
		{"transaction_timeout", "0"},
		{"search_path", ""},
		/* less than deadlock_timeout: a worker gives way before a user's transaction fails */
		{"lock_timeout", "500ms"},
		/* What a crash takes back is in the queue again. */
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
htable_worker_begin(HtableWorker worker)
{
	bool		first;

	htable_worker_connect();
	SpinLockAcquire(&board->lock);
	first = board->workers[worker] == NULL;
	if (first)
		board->workers[worker] = MyLatch;
	SpinLockRelease(&board->lock);
	if (!first)
		proc_exit(0);
	before_shmem_exit(leave_board, Int32GetDatum(worker));
}

bool
htable_worker_wait(long timeout, int fd)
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
			htable_worker_wait(SINK_LOOK, fd);
		else
			break;
	}
	return at;
}

char *
htable_mirror_show_error(const ErrorData *error)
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

/* What the code of one mirror's owner has left in the session must not reach the next mirror. */
static void
restore_session(Oid user, int security)
{
	SetUserIdAndSecContext(user, security);
	ResetAllOptions();
	LockReleaseSession(USER_LOCKMETHOD);
	ResetSequenceCaches();
}

ErrorData *
htable_worker_transact(void (*work) (void *arg), void *arg)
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
	restore_session(user, security);
	/* autovacuum goes by these counts */
	pgstat_report_stat(false);
	pgstat_report_activity(STATE_IDLE, NULL);
	return error;
}

char *
htable_worker_attempt(void (*work) (void *arg), void *arg)
{
	const ErrorData *error = htable_worker_transact(work, arg);

	return error != NULL ? htable_mirror_show_error(error) : NULL;
}
