/*
 * mirror_workers.h
 *		The background workers of mirrors, their shared memory, and their files in the data directory.
 */
#ifndef HTABLE_MIRROR_WORKERS_H
#define HTABLE_MIRROR_WORKERS_H

#include "mirror.h"

/* ---- mirror_record.c: which peer this server has, and where ---- */

#define HTABLE_PEER_FILE	"htable_fdw.peer"

typedef struct HtablePeerRecord
{
	const char *id;
	HtableServerOptions options;
} HtablePeerRecord;

extern bool htable_record_exists(void);
extern HtablePeerRecord *htable_record_read(void);	/* It returns NULL if there is none. */
extern void htable_record_write(const HtablePeerRecord *record);
extern void htable_record_delete(void);

/* Logs a warning if there is a peer although no workers will run. */
extern void htable_record_warn(void);

/* ---- mirror_workers.c: starting them, and what they tell sessions ---- */

/* Of each of these workers at most one runs. */
typedef enum HtableWorker
{
	HTABLE_RECEIVER,
	HTABLE_FOLLOWER,
	HTABLE_WORKERS
} HtableWorker;

/* These troubles concern all mirrors. */
typedef enum HtableTrouble
{
	HTABLE_TROUBLE_SINK,		/* The sink does not listen. */
	HTABLE_TROUBLE_QUEUE,
	HTABLE_TROUBLE_POSITION,
	HTABLE_TROUBLE_READ_ONLY,	/* The follower has htable_fdw.read_only. */
	HTABLE_TROUBLE_TAKEN,		/* Another server has the peer. */
	HTABLE_TROUBLE_DISABLED,	/* The peer is disabled or misconfigured.  With this and those above no change arrives. */
	HTABLE_TROUBLE_CALLER,		/* The sink has turned away the last caller. */
	HTABLE_TROUBLE_OUTBOX,
	HTABLE_TROUBLE_SWEEP,
	HTABLE_TROUBLE_PEER,
	HTABLE_TROUBLE_ABANDONED,
	HTABLE_TROUBLE_BACKLOG,
	HTABLE_TROUBLE_POOL,		/* An apply worker could not be started. */
	HTABLE_TROUBLES
} HtableTrouble;

extern void htable_worker_preload(void);
extern void htable_worker_request_memory(void);
extern void htable_worker_attach(void);

/* Starts it, or wakes it.  Errors: 53400. */
extern void htable_worker_start(HtableWorker worker);
extern bool htable_worker_wake(HtableWorker worker);	/* It returns false if the worker does not run. */
extern bool htable_worker_runs(HtableWorker worker);

/* Returns false if "max_worker_processes" leaves no room for another apply worker. */
extern bool htable_worker_start_apply(void);

/* This is the first step of every worker. */
extern void htable_worker_connect(void);

/* Connects, and ends the worker if another of its kind runs. */
extern void htable_worker_begin(HtableWorker worker);

/*
 * Waits for the latch, so many ms, or a socket (-1 for none), and takes signals.  It returns true if the
 * socket is readable.
 */
extern bool htable_worker_wait(long timeout, int fd);

/* Reads so many bytes from a socket.  Returns fewer at its end, or at the deadline. */
extern size_t htable_worker_receive(int fd, void *to, size_t len, TimestampTz deadline);

/* Returns a random number that distinguishes this running server from its copies. */
extern uint64 htable_worker_instance(void);

/*
 * After a start or a takeover the receiver and the follower check for missed changes, and note that here.
 * A mirror is up to date only after a turn that began later than htable_worker_checked_at, which is DT_NOEND
 * until both have checked.  The first mirror needs no check.
 */
extern void htable_worker_note_check(HtableWorker worker, bool found_gap);
extern void htable_worker_need_checks(bool needed);
extern TimestampTz htable_worker_checked_at(void);

/*
 * Runs work in a transaction.  A role that the work assumes stays through COMMIT; afterwards the
 * worker has its own role and settings again.  Returns NULL, or the error in the current memory context.
 */
extern ErrorData *htable_worker_transact(void (*work) (void *arg), void *arg);

/* Does the same, but returns the error as text. */
extern char *htable_worker_attempt(void (*work) (void *arg), void *arg);

/* Returns an error in one line, with its SQLSTATE in front. */
extern char *htable_mirror_show_error(const ErrorData *error);

/* Says whether the sink listens; waits until it does.  Errors: 55000. */
extern void htable_worker_listens(bool listens);
extern void htable_worker_await_sink(void);

/* Sets a trouble, or ends it with NULL.  A new one is logged, too. */
extern void htable_trouble_set(HtableTrouble trouble, const char *text);
extern char *htable_trouble_get(HtableTrouble trouble);

/* Asks the receiver to queue what the outbox has, and returns a number for htable_worker_has_flushed. */
extern uint64 htable_worker_request_flush(void);
extern bool htable_worker_has_flushed(uint64 request);

/* The receiver gets the number of the last request, or 0 if all are answered, and answers up to a number. */
extern uint64 htable_worker_flush_wanted(void);
extern void htable_worker_answer_flush(uint64 request);

/* ---- mirror_schedule.c: which mirror is due, and which apply worker takes it ---- */

/* Each job of a mirror has transactions of its own, and pauses by itself after a failure. */
typedef enum HtableJob
{
	HTABLE_JOB_QUEUE,
	HTABLE_JOB_POSTPONED,
	HTABLE_JOB_RETRY,
	HTABLE_JOB_COMPARE,
	HTABLE_JOBS
} HtableJob;

/* This is what one turn of a mirror hands on to the next.  Losing it costs only time. */
typedef struct HtableProgress
{
	TimestampTz checked_at;		/* The last job of the queue that has succeeded began then. */
	TimestampTz not_before[HTABLE_JOBS];
	int			failures[HTABLE_JOBS];	/* These count errors in a row. */
	bool		meets_lock[HTABLE_JOBS];	/* The last try has waited in vain for a row, a partition or another table. */
	int			timeouts[HTABLE_JOBS];	/* These count tries in a row that a region did not answer. */
	int			retry_pause;	/* This many ms pass between two retries of rows that are set aside. */
	uint64		retry_cursor;
	int64		retry_failed;	/* So many rows have failed again in the last round. */
	TimestampTz retry_rest;		/* A change of other rows does not bring the next retry before this. */
} HtableProgress;

/* This is what the follower knows of the changes that HBase has yet to ship to a mirror. */
typedef struct HtableUnshipped
{
	rc_backlog_cause cause;
	TimestampTz since;
	int64		rows;
} HtableUnshipped;

typedef struct HtableScheduled
{
	HtableProgress progress;
	HtableUnshipped unshipped;
	bool		is_blocked;		/* The last turn did not get its locks. */
} HtableScheduled;

/* Adds a mirror of this database unless it is there; with `is_new` it is being made.  Returns false if there is no room. */
extern bool htable_schedule_add(Oid local, const char *table_name, bool is_new);

/* InvalidOid removes all mirrors. */
extern void htable_schedule_remove(Oid local);

/* Notes that the schedule has all mirrors that existed when the server started. */
extern void htable_schedule_set_complete(void);

/* Tells whether this database may have a mirror of the HBase table, committed or not. */
extern bool htable_schedule_has_table(const char *table_name);

/* Makes the mirrors of an HBase table due, and wakes a worker. */
extern void htable_schedule_poke(rc_bytes table_name);

/* All is zero for a mirror that is not in the schedule. */
extern HtableScheduled htable_schedule_read(Oid local);
extern void htable_schedule_set_unshipped(const char *table_name, HtableUnshipped unshipped);

/* Starts an apply worker if one is needed.  Returns the ms after which to look again. */
extern long htable_schedule_supervise(void);
extern bool htable_schedule_has_workers(void);

/* An apply worker joins the pool; false means that the pool is full. */
extern bool htable_schedule_join(void);

/* Tells whether this apply worker, which has had no turn since `idle_since`, is to end. */
extern bool htable_schedule_dismisses(TimestampTz idle_since);

/* Takes the mirror that is most overdue.  If none is, returns InvalidOid, and in *pause the ms to wait. */
extern Oid	htable_schedule_claim(HtableProgress *progress, long *pause);

/* These concern the claimed mirror.  Its HBase table is that of its row, or the one that its foreign table names now. */
extern void htable_schedule_set_blocked(bool is_blocked);
extern void htable_schedule_set_table(const char *stored, const char *declared);
extern void htable_schedule_release(const HtableProgress *progress, TimestampTz due);

/* ---- mirror_outbox.c: keys of the rows that this database has written ---- */

extern void htable_outbox_init(void);

/* Tells that the receiver is about to queue changes; returns the moment for htable_outbox_note_shipped. */
extern int64 htable_outbox_clock(void);
extern void htable_outbox_note_shipped(const rc_changes *changes, int64 queued_at);

typedef struct HtableOutboxPass
{
	bool		takes_all;		/* Somebody waits, so no entry waits for HBase to ship its keys. */
	bool		is_complete;	/* The pass has seen every entry. */
	List	   *queued;			/* These are the names (String) of the tables whose queues have grown. */
	MemoryContext context;		/* The names are allocated here. */
} HtableOutboxPass;

/* Deletes the entries whose keys HBase has shipped, and queues those that are overdue. */
extern void htable_outbox_pass(HtableOutboxPass *pass);

/* ---- mirror_position.c: how much the receiver has acknowledged ---- */

#define HTABLE_POSITION_FILE	"htable_fdw.position"

extern void htable_position_use(const HtablePeerRecord *record);
extern void htable_position_stop(void);

/*
 * The first has all mirrors compared if the data directory lacks acknowledged changes.  The second does that too, and
 * records that more changes were committed.  Both run transactions of their own, and return NULL or the error.
 */
extern char *htable_position_check(void);
extern char *htable_position_advance(void);

/* ---- mirror_probe.c: whose sink listens for a peer ---- */

typedef enum HtableSinkOwner
{
	HTABLE_SINK_NONE,			/* Nothing answers, or the sink of another peer. */
	HTABLE_SINK_UNKNOWN,		/* Something accepts connections, and tells no identity. */
	HTABLE_SINK_OURS,
	HTABLE_SINK_OTHER
} HtableSinkOwner;

extern char *htable_sink_identity(const char *peer);
extern HtableSinkOwner htable_sink_probe(const rc_sink_peer *peer);

#endif							/* HTABLE_MIRROR_WORKERS_H */
