/*
 * mirror.h
 *		Local tables that follow foreign ones.
 *
 * In come the keys of rows that have changed, from HBase's replication.  The receiver commits
 * them to a queue before HBase gets its answer.  A pool of apply workers reads these rows again
 * through the foreign table's declaration, and writes what it finds.  So neither the order of
 * changes matters nor whether one comes twice, and a forged one can only cause a read.  What the
 * WAL cannot tell is found by comparing rows.  The follower keeps the peer and the other workers.
 * Read mirror_calls.c first, then mirror_apply.c.  The code that reads and writes rows is
 * declared in mirror_rows.h.
 */
#ifndef HTABLE_MIRROR_H
#define HTABLE_MIRROR_H

#include "fdw/admin/ddl.h"

#include "access/xlogdefs.h"

/* ---- mirror_settings.c ---- */

/* No more apply workers than this can be configured. */
#define HTABLE_MOST_APPLY_WORKERS	64

extern char *htable_mirror_database;	/* It is NULL unless the library is preloaded. */
extern int	htable_mirror_compare_interval; /* This is in seconds; 0 means never. */
extern int	htable_mirror_compare_rate; /* This many rows a second are compared; 0 means no limit. */
extern int	htable_mirror_warn_after;	/* This is in seconds. */
extern int	htable_mirror_workers;
extern int	htable_mirror_queue_limit;	/* This many changed rows may wait for a mirror. */
extern bool htable_enable_mirror_direct_delete;
extern bool htable_enable_mirror_row_count;

/* Does nothing unless the library is being preloaded.  Returns whether the server can have mirrors. */
extern bool htable_mirror_init(void);

/* Is this the database that has workers? */
extern bool htable_mirror_is_served(void);

extern bool htable_mirror_has_address(const rc_server_name *name);

/* These return where region servers are to send, and how the sink listens there.  They may raise 55000. */
extern rc_server_name htable_mirror_address(void);
extern rc_sink_config htable_mirror_sink(const HtableServerOptions *options);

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

/* For shmem_request_hook and shmem_startup_hook. */
extern void htable_mirror_request_memory(void);
extern void htable_mirror_attach_memory(void);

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

extern void htable_schedule_request_memory(void);
extern void htable_schedule_attach(void);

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

/* ---- mirror_apply.c ---- */

/* Gives one mirror its turn.  Returns the ms that may pass until the next call, which are 0 after a turn. */
extern long htable_apply_turn(void);

/* ---- mirror_list.c: the table htable_mirror_list, and locks ---- */

typedef struct HtableMirror
{
	ItemPointerData place;		/* This is its row's. */
	Oid			local;
	Oid			foreign;
	Oid			serverid;		/* The foreign table's server, which stays known if that table is dropped meanwhile. */
	Oid			creator;		/* This role's user mapping keeps the peer. */
	bool		forced;			/* Other peers may get the changes, too. */
	const char *peer;
	const char *table_name;		/* This is the HBase table. */
	Bitmapset  *followed;		/* These columns of the local table are mirrored. */
	XLogRecPtr	applied;		/* The queue is applied up to this entry. */
	uint64		source;			/* This changes after each gap in what HBase sends. */
	uint64		basis;			/* This was htable_mirror_rel_basis when the last comparison of all rows began. */
	bool		comparing;
	TimestampTz changed_at;		/* 0 means never. */
	TimestampTz compared_at;
	int64		healed;			/* The last comparison has corrected so many rows. */
	const char *warning;		/* This says why HBase does not send its changes; NULL means that it does. */
	const char *error;

	/* Version 1.2 of the extension has no columns for these, which are then NULL and 0. */
	const char *search_path;
	uint64		spellings_of;	/* htable_mirror_spellings is complete for this htable_mirror_rel_declaration. */
} HtableMirror;

typedef enum HtableMirrorLock
{
	HTABLE_LOCK_PEER,			/* Changing the peer or adding a mirror takes this lock. */
	HTABLE_LOCK_QUEUE,			/* Deleting an HBase table's entries, or needing them, takes this one. */
	HTABLE_LOCK_MIRROR			/* Writers of its row or table take it, so that an old read replaces no newer one. */
} HtableMirrorLock;

/* Takes a lock until the transaction ends.  It returns false if somebody else has it. */
extern bool htable_mirror_lock(HtableMirrorLock what, uint32 which, bool wait);

/* Tells whether a transaction has a lock that keeps the workers from the mirror. */
extern bool htable_mirror_is_locked(const HtableMirror *mirror);

/*
 * Opens a table of the extension, or returns NULL if the installed version lacks it.  It raises 55000 if it
 * was altered.
 */
extern Relation htable_mirror_open_table(const char *name, int ncolumns, LOCKMODE mode);

/* Is this the table htable_mirror_list? */
extern bool htable_mirror_is_list(Oid table);

/* Returns a table's owner, or InvalidOid if it has none or is gone. */
extern Oid	htable_mirror_owner(Oid table);
extern Oid	htable_mirror_primary_key(Relation table);

/* Returns the mirrors as they are committed at this moment, whatever the transaction's snapshot. */
extern List *htable_mirror_all(void);
extern HtableMirror *htable_mirror_find(Oid local); /* It returns NULL for other tables. */

/* The first tells whether both of a mirror's tables exist; the second returns all such mirrors. */
extern bool htable_mirror_is_whole(const HtableMirror *mirror);
extern List *htable_mirror_whole(void);

/* Tells whether the mirror may follow this HBase table, which its foreign table names now. */
extern bool htable_mirror_may_follow(const HtableMirror *mirror, const char *table_name);

/* Writes the mirror's row, unless it stays the same.  The caller must have its lock. */
extern void htable_mirror_store(const HtableMirror *mirror);

/* Deletes it with all that the extension's other tables keep for it. */
extern void htable_mirror_delete(HtableMirror *mirror);

/* Returns a copy of the bytes of a bytea. */
extern rc_bytes htable_mirror_bytes_of(Datum value);

/* ---- mirror_queue.c: the table htable_mirror_queue ---- */

typedef struct HtableEntry
{
	ItemPointerData place;
	XLogRecPtr	id;
	TimestampTz received;
	bool		was_read;		/* Its rows were read, but a region has said that it does not show the changes yet. */
	rc_changes	changes;		/* Without rows it asks for a comparison: of its region, or without keys of all. */
} HtableEntry;

typedef struct HtableWaiting
{
	int64		entries;
	int64		rows;
	TimestampTz oldest;			/* HBase wrote it at this time. */
	TimestampTz received;		/* This is the earliest of the entries. */
	TimestampTz unread;			/* This is the earliest of those whose rows were never read. */
} HtableWaiting;

/* These are the lists that a mirror has for itself in the table. */
typedef enum HtableOwnList
{
	HTABLE_LIST_POSTPONED,		/* These changes could not be read yet. */
	HTABLE_LIST_COMPARISONS
} HtableOwnList;

/* Appends a key to the `keys` of rc_changes. */
extern void htable_changes_add_key(StringInfo keys, rc_bytes key);

/* Adds changes to the queue of their HBase table.  Only the receiver may call this. */
extern void htable_queue_add(const rc_changes *changes, int n);

/* These return how much waits for a mirror, up to so many entries, and the first batch of HtableEntry. */
extern HtableWaiting htable_queue_count(const HtableMirror *mirror, int64 enough);
extern List *htable_queue_read(const HtableMirror *mirror);

/* Returns the id of the last entry that waits for the mirror, or mirror->applied. */
extern XLogRecPtr htable_queue_end(const HtableMirror *mirror);

/* These do the same for a mirror's own lists, which need its lock to be changed.  An entry is added at the end. */
extern HtableWaiting htable_own_count(Oid local, HtableOwnList list, int64 enough);
extern List *htable_own_read(Oid local, HtableOwnList list);
extern void htable_own_add(Oid local, HtableOwnList list, const HtableEntry *entry);
extern void htable_own_delete(const List *entries);
extern void htable_own_clear(Oid local, HtableOwnList list);

/* Returns the warning that changes wait too long, or NULL. */
extern char *htable_queue_warning(const HtableMirror *mirror);

/* Keeps what comes for a table until the transaction ends. */
extern void htable_queue_hold(const char *table_name);

/* Deletes what no mirror needs, and replaces what exceeds the limit by a request for a comparison. */
extern void htable_queue_sweep(void);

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

/* ---- mirror_regions.c: what hbase:meta tells of a mirror's table ---- */

typedef struct HtableRegions
{
	const rc_region_view *regions;	/* They are in key order, and live as long as the memory context. */
	int			n;
} HtableRegions;

/* A region whose server does not answer in `patience` ms has no load. */
extern HtableRegions htable_regions_list(HtableConnection *connection, const char *table_name, int patience);

/* Returns the region that holds the key; NULL means that hbase:meta has a hole there. */
extern const rc_region_view *htable_regions_find(const HtableRegions *regions, rc_bytes key);
extern rc_bytes htable_region_encoded_name(rc_bytes name);

/* Returns the keys that the region has or had, of which `start` is the first. */
extern HtableRangeSet *htable_regions_range(const HtableRegions *regions, rc_bytes encoded_name, rc_bytes start);

/* Returns when a table was last enabled, as a timestamp of HBase. */
extern uint64 htable_regions_enabled_at(HtableConnection *connection, const char *table_name);

/*
 * Returns in `results` the keys of the regions that were truncated after *seen (ms since 1970), which it
 * advances; NULL means that there are none.
 */
extern HtableRangeSet *htable_regions_truncated(HtableConnection *connection, const char *table_name, int64 *seen, MemoryContext results);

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

/* ---- mirror_peer.c: HBase's side ---- */

/* This is what the tending of the peer has found out about a mirror. */
typedef struct HtableFinding
{
	HtableMirror *mirror;		/* It has the new source and warning. */
	bool		all_families;	/* The peer gets every column family of its table. */
} HtableFinding;

/* Returns the id of the peer that these mirrors have, or will have. */
extern const char *htable_peer_id(List *mirrors);

/* Makes HBase send the changes of a new mirror, too, and notes its source.  It needs HTABLE_LOCK_PEER. */
extern void htable_peer_extend(List *mirrors, HtableMirror *added);

/*
 * Returns an HtableFinding for each mirror whose foreign table is not locked, and in *role whom
 * the master has answered.  With HTABLE_LOCK_PEER it repairs what HBase lacks.
 */
extern List *htable_peer_tend(List *mirrors, bool repairs, Oid *role);

/* Is this server to leave the peer alone, since it is read-only or another server has the peer? */
extern bool htable_peer_is_off_limits(void);

/*
 * Removes the recorded peer, if any, or only the record if another server has the peer.  Returns NULL, or why
 * both are still there.  It needs HTABLE_LOCK_PEER.
 */
extern char *htable_peer_remove(void);

/* ---- mirror_backlog.c: what HBase has yet to ship ---- */

/* Watches the tables of these HtableFinding from now on, and keeps those of the other mirrors. */
extern void htable_backlog_watch(List *mirrors, List *findings);

/* Asks the master as this role, and tells the schedule and HTABLE_TROUBLE_BACKLOG. */
extern void htable_backlog_look(List *mirrors, Oid role);

/* ---- mirror_view.c ---- */

/* Returns the column `state` of htable_mirrors. */
extern const char *htable_mirror_state(const HtableMirror *mirror);

/* ---- mirror_drop.c ---- */

/* Raises 25006 in a read-only session if the follower would change the peer for the end of a mirror. */
extern void htable_mirror_check_may_end(const char *what);

/* Warns of, or refuses, the drop of an object of a system catalog. */
extern void htable_mirror_before_drop(Oid class, Oid object);

#endif							/* HTABLE_MIRROR_H */
