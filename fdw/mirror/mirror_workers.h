/*
 * mirror_workers.h
 *		The background workers of mirrors, their shared memory, and their files in the data directory.
 */
#ifndef HTABLE_MIRROR_WORKERS_H
#define HTABLE_MIRROR_WORKERS_H

#include "mirror.h"

static inline TimestampTz
ms_from_now(int64 ms)
{
	return TimestampTzPlusMilliseconds(GetCurrentTimestamp(), ms);
}

/* ---- mirror_record.c: the file that names this server's replication peer ---- */

#define HTABLE_PEER_FILE	"htable_fdw.peer"

/* Contents of HTABLE_PEER_FILE: the peer's id, and how to connect to its cluster. */
typedef struct HtablePeerRecord
{
	const char *id;
	HtableServerOptions options;
} HtablePeerRecord;

extern bool htable_peer_file_exists(void);
extern HtablePeerRecord *htable_peer_file_read(void);	/* returns NULL if the file does not exist */
extern void htable_peer_file_write(const HtablePeerRecord *record);
extern void htable_peer_file_delete(void);

/* Logs a warning if HTABLE_PEER_FILE exists.  Called when no mirror workers will run. */
extern void htable_peer_file_warn(void);

/* ---- mirror_workers.c: starting the workers, and their status in shared memory ---- */

/* The background workers of which at most one instance runs. */
typedef enum HtableWorker
{
	HTABLE_RECEIVER,			/* commits the changed keys from HBase to the queue */
	HTABLE_FOLLOWER,			/* maintains the peer, the queue and the other workers */
	HTABLE_WORKER_COUNT				/* number of such workers */
} HtableWorker;

/*
 * Kinds of problem that affect all mirrors; each has a message in shared memory.  With any kind up to and
 * including HTABLE_TROUBLE_DISABLED, no changes arrive.
 */
typedef enum HtableMirrorProblemKind
{
	HTABLE_TROUBLE_SINK,		/* htable_sink is not listening */
	HTABLE_TROUBLE_QUEUE,		/* the receiver could not store the last batch from HBase */
	HTABLE_TROUBLE_POSITION,	/* the check for a restored data directory (mirror_position.c) has failed */
	HTABLE_TROUBLE_READ_ONLY,	/* htable_fdw.read_only is on in the background workers */
	HTABLE_TROUBLE_PEER_TAKEN,	/* another PostgreSQL server uses the peer */
	HTABLE_TROUBLE_DISABLED,	/* the peer is disabled or misconfigured */
	HTABLE_TROUBLE_CALLER,		/* htable_sink rejected the last client */
	HTABLE_TROUBLE_OUTBOX,		/* the outbox could not be moved to the queue */
	HTABLE_TROUBLE_SWEEP,		/* htable_queue_delete_unneeded failed */
	HTABLE_TROUBLE_PEER,		/* checking or repairing the peer failed */
	HTABLE_TROUBLE_ABANDONED,	/* the peer of another server seems abandoned */
	HTABLE_TROUBLE_BACKLOG,		/* HBase's backlog of unshipped changes is large, old or unknown */
	HTABLE_TROUBLE_POOL,		/* an apply worker could not be started */
	HTABLE_TROUBLE_COUNT				/* number of kinds */
} HtableMirrorProblemKind;

extern void htable_register_starter_bgworker(void);
extern void htable_worker_request_memory(void);
extern void htable_worker_attach_memory(void);

/* Starts the worker, or wakes it if it is running.  Errors: 53400. */
extern void htable_worker_start(HtableWorker worker);
extern bool htable_worker_wake(HtableWorker worker);	/* returns false if the worker is not running */
extern bool htable_worker_is_running(HtableWorker worker);

/* Starts an apply worker.  Returns false if "max_worker_processes" is exhausted. */
extern bool htable_worker_start_apply(void);

/* Initializes a background worker: signal handlers, database connection and settings. */
extern void htable_worker_connect_to_database(void);

/*
 * Calls htable_worker_connect_to_database, and registers this process as `worker`.
 * Exits if that worker is already running.
 */
extern void htable_worker_register_or_exit(HtableWorker worker);

/*
 * Waits for the latch, for `timeout` ms, or for socket `fd` (-1 for none), and processes interrupts and
 * configuration reloads.  Returns true if the socket is readable.
 */
extern bool htable_worker_wait_latch_or_socket(long timeout, int fd);

/* Reads `len` bytes from a socket.  Returns the number read, which is less on EOF, an error or the deadline. */
extern size_t htable_worker_receive(int fd, void *to, size_t len, TimestampTz deadline);

/* Returns a random number that distinguishes this running server from its copies. */
extern uint64 htable_server_instance_id(void);

/*
 * After a server start or a takeover of the peer, the receiver and the follower each check for missed
 * changes, and then call htable_worker_record_gap_check.  A mirror is up to date only after an apply turn that began
 * later than htable_worker_last_gap_check_time, which is DT_NOEND until both have checked.  The first mirror
 * needs no check.
 */
extern void htable_worker_record_gap_check(HtableWorker worker, bool found_gap);
extern void htable_worker_require_gap_checks(bool needed);
extern TimestampTz htable_worker_last_gap_check_time(void);

/*
 * Runs `work` in a transaction.  A role that `work` switches to stays in effect through COMMIT; afterwards
 * the worker's role and settings are restored.  Returns NULL, or the error in the current memory context.
 */
extern ErrorData *htable_worker_run_in_transaction(void (*work) (void *arg), void *arg);

/* Like htable_worker_run_in_transaction, but returns the error as text. */
extern char *htable_worker_run_get_error_text(void (*work) (void *arg), void *arg);

/* Returns an error in one line, with its SQLSTATE in front. */
extern char *htable_mirror_format_error(const ErrorData *error);

/* Publishes in shared memory whether htable_sink is listening. */
extern void htable_worker_set_sink_listening(bool listens);

/* Starts the receiver, and waits until htable_sink is listening.  Errors: 55000. */
extern void htable_worker_await_sink(void);

/* Publishes the message for a kind of problem, or clears it if `text` is NULL.  Also logs it, at a limited rate. */
extern void htable_mirror_problem_set(HtableMirrorProblemKind trouble, const char *text);
extern char *htable_mirror_problem_get(HtableMirrorProblemKind trouble);

/* Asks the receiver to move the whole outbox to the queue.  Returns a number for htable_outbox_flush_is_done. */
extern uint64 htable_outbox_request_flush(void);
extern bool htable_outbox_flush_is_done(uint64 request);

/* Returns the number of the latest outbox flush request, or 0 if all requests are answered. */
extern uint64 htable_outbox_pending_flush_id(void);

/* Marks the outbox flush requests up to number `request` as done. */
extern void htable_outbox_mark_flush_done(uint64 request);

/* ---- mirror_schedule.c: which mirror is due, and which apply worker takes it ---- */

/*
 * The jobs that an apply worker runs for a mirror.  Each has its own transactions, and backs off separately after a
 * failure.
 */
typedef enum HtableMirrorJob
{
	HTABLE_JOB_QUEUE,			/* apply a batch of the queue */
	HTABLE_JOB_POSTPONED,		/* apply changes whose rows could not be read earlier */
	HTABLE_JOB_RETRY,			/* retry rows that could not be applied */
	HTABLE_JOB_COMPARE,			/* run one step of a comparison */
	HTABLE_JOB_COUNT					/* number of jobs */
} HtableMirrorJob;

/* A mirror's scheduling state, kept in shared memory while no worker serves it.  Losing it costs only time. */
typedef struct HtableMirrorJobState
{
	TimestampTz checked_at;		/* start time of the last successful HTABLE_JOB_QUEUE */
	TimestampTz not_before[HTABLE_JOB_COUNT];	/* earliest time of each job's next run */
	int			failures[HTABLE_JOB_COUNT]; /* consecutive errors of each job */
	bool		lock_timed_out[HTABLE_JOB_COUNT];	/* the last attempt timed out on a row, partition or table lock */
	int			timeouts[HTABLE_JOB_COUNT]; /* consecutive attempts in which a region did not answer */
	int			retry_pause;	/* ms between two rounds of retrying the failed rows */
	uint64		retry_cursor;	/* hash of the last failed row retried in this round; 0 at the start */
	int64		retry_failed;	/* rows that failed again in the last retry round */
	TimestampTz earliest_retry; /* earliest time to which a change of other rows may advance the next retry */
} HtableMirrorJobState;

/* The follower's estimate of the changes that HBase has not yet shipped for a mirror. */
typedef struct HtableUnshippedBacklog
{
	rc_backlog_cause cause;
	TimestampTz since;
	int64		rows;
} HtableUnshippedBacklog;

/* The part of a mirror's schedule slot that sessions can read. */
typedef struct HtableScheduleStatus
{
	HtableMirrorJobState progress;
	HtableUnshippedBacklog unshipped;
	bool		is_blocked;		/* the last worker to serve the mirror could not get its locks */
} HtableScheduleStatus;

/*
 * Adds a mirror of this database to the schedule, unless it is there already.  `is_new` means that the mirror
 * is being created.  Returns false if the schedule is full.
 */
extern bool htable_schedule_add_mirror(Oid local, const char *table_name, bool is_new);

/* Removes a mirror from the schedule, or all mirrors if `local` is InvalidOid. */
extern void htable_schedule_remove_mirror(Oid local);

/* Notes that the schedule has all mirrors that existed when the server started. */
extern void htable_schedule_mark_all_loaded(void);

/* Tells whether this database may have a mirror of the HBase table, committed or not. */
extern bool htable_schedule_has_table(const char *table_name);

/* Makes the mirrors of an HBase table due, and wakes a worker. */
extern void htable_schedule_table_mirrors_now(rc_bytes table_name);

/* Returns a mirror's scheduling state, which is all zeros if the mirror is not in the schedule. */
extern HtableScheduleStatus htable_schedule_mirror_status(Oid local);
extern void htable_schedule_set_table_backlog(const char *table_name, HtableUnshippedBacklog unshipped);

/* Starts an apply worker if one is needed.  Returns the ms to wait before the next call. */
extern long htable_start_apply_worker_if_needed(void);
extern bool htable_schedule_has_workers(void);

/* Adds the calling apply worker to the pool.  Returns false if the pool is full. */
extern bool htable_join_apply_worker_pool(void);

/* Returns true if the calling apply worker, which has served no mirror since `idle_since`, should exit. */
extern bool htable_idle_worker_should_exit(TimestampTz idle_since);

/* Claims the most overdue mirror.  If none is due, returns InvalidOid and sets *pause to the ms to wait. */
extern Oid	htable_schedule_claim_due_mirror(HtableMirrorJobState *progress, long *pause);

/*
 * These functions update the slot of the mirror that this process has claimed.  `stored` is the HBase table
 * in the mirror's list row, `declared` the one that its foreign table names now.
 */
extern void htable_schedule_set_mirror_blocked(bool is_blocked);
extern void htable_schedule_set_table_names(const char *stored, const char *declared);
extern void htable_schedule_release_mirror(const HtableMirrorJobState *progress, TimestampTz due);

/* ---- mirror_outbox.c: keys of the rows that this database has written ---- */

extern void htable_outbox_init(void);

/* Returns a monotonic time in microseconds.  The receiver takes it before it queues changes, as `queued_at`. */
extern int64 htable_monotonic_clock_us(void);

/* Remembers keys that HBase has shipped, so that the same keys in the outbox need not be queued again. */
extern void htable_outbox_cache_replicated_keys(const rc_changes *changes, int64 queued_at);

/* Arguments and results of one scan of the outbox. */
typedef struct HtableOutboxScan
{
	bool		flush_all;		/* a session is waiting, so queue all entries without waiting for HBase */
	bool		is_complete;	/* the scan has reached the end of the outbox */
	List	   *queued;			/* names (String) of the HBase tables whose queues have grown */
	MemoryContext context;		/* memory context for `queued` */
} HtableOutboxScan;

/*
 * Scans the outbox (the keys of this database's own writes): deletes the entries whose keys HBase has shipped, and
 * queues those that are overdue.
 */
extern void htable_outbox_scan_and_queue(HtableOutboxScan *pass);

extern bool htable_outbox_has_keys_of(const char *table_name);

/* ---- mirror_position.c: how much the receiver has acknowledged ---- */

#define HTABLE_POSITION_FILE	"htable_fdw.position"

extern void htable_position_znode_set_peer(const HtablePeerRecord *record);
extern void htable_stop_position_znode_process(void);

/*
 * htable_detect_restored_data_directory requests a comparison of all mirrors if the data directory lacks acknowledged
 * changes.  htable_advance_receiver_position does that too, and records that more changes were committed.  Both run
 * their own transactions, and return NULL or the error text.
 */
extern char *htable_detect_restored_data_directory(void);
extern char *htable_advance_receiver_position(void);

/* ---- mirror_probe.c: which server's sink listens at a peer's address ---- */

typedef enum HtableSinkOwner
{
	HTABLE_SINK_NONE,			/* nothing answers, or the sink of a different peer does */
	HTABLE_SINK_UNKNOWN,		/* something accepts connections, but sends no identity */
	HTABLE_SINK_OURS,			/* this server's sink */
	HTABLE_SINK_OTHER			/* another server's sink for the same peer */
} HtableSinkOwner;

/* Returns the string with which this server's sink identifies itself to htable_sink_probe. */
extern char *htable_sink_identity(const char *peer);
extern HtableSinkOwner htable_sink_probe(const rc_sink_peer *peer);

#endif							/* HTABLE_MIRROR_WORKERS_H */
