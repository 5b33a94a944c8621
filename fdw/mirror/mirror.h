/*
 * mirror.h
 *		Local tables that follow foreign ones.
 *
 * In come the keys of rows that have changed, from HBase's replication.  One worker, the
 * receiver, commits them to a queue before HBase gets its answer.  Another, the follower,
 * reads these rows again through the foreign table's declaration, and writes what it finds.
 * So neither the order of changes matters nor whether one comes twice, and a forged one
 * can only make us read.  What the log cannot tell is found by comparing all rows.
 * Read mirror_calls.c first, then mirror_follower.c.
 */
#ifndef HTABLE_MIRROR_H
#define HTABLE_MIRROR_H

#include "fdw/admin/ddl.h"

#include "access/xlogdefs.h"

/* ---- mirror_settings.c ---- */

extern char *htable_mirror_database;	/* NULL: the library is not preloaded */
extern int	htable_mirror_compare_interval; /* s; 0: never */
extern int	htable_mirror_warn_after;	/* s */

/* Does nothing unless the library is being preloaded. */
extern void htable_mirror_init(void);

/* Is this the database that has workers? */
extern bool htable_mirror_is_served(void);

/* Where region servers are to send, and how the sink listens there.  Errors: 55000. */
extern rc_server_name htable_mirror_address(void);
extern rc_sink_config htable_mirror_sink(const HtableServerOptions *options);

/* ---- mirror_workers.c: starting them, and what they tell sessions ---- */

typedef enum HtableWorker
{
	HTABLE_RECEIVER,
	HTABLE_FOLLOWER,
	HTABLE_WORKERS
} HtableWorker;

/* What can be wrong for all mirrors. */
typedef enum HtableTrouble
{
	HTABLE_TROUBLE_SINK,		/* it does not listen */
	HTABLE_TROUBLE_CALLER,		/* it has turned away the last who came */
	HTABLE_TROUBLE_QUEUE,
	HTABLE_TROUBLE_PEER,
	HTABLE_TROUBLE_BACKLOG,
	HTABLE_TROUBLES
} HtableTrouble;

extern void htable_worker_preload(void);

/* Starts it, or wakes it.  Errors: 53400. */
extern void htable_worker_start(HtableWorker worker);
extern bool htable_worker_wake(HtableWorker worker);	/* false: it does not run */
extern bool htable_worker_runs(HtableWorker worker);

/* A worker's first step.  It ends here if another of its kind runs. */
extern void htable_worker_begin(HtableWorker worker);

/* For the latch, so many ms or a socket (-1: none); then takes signals.  True: the socket is readable. */
extern bool htable_worker_wait(long timeout, int fd);

/* Runs work in a transaction.  NULL, or its error as text in the current memory context. */
extern char *htable_worker_attempt(void (*work) (void *arg), void *arg);

/* Says whether the sink listens; waits until it does.  Errors: 55000. */
extern void htable_worker_listens(bool listens);
extern void htable_worker_await_sink(void);

/* NULL: it is over.  What is new goes to the log, too. */
extern void htable_trouble_set(HtableTrouble trouble, const char *text);
extern char *htable_trouble_get(HtableTrouble trouble);

/* ---- mirror_list.c: the table htable_mirror_list, and locks ---- */

typedef struct HtableMirror
{
	ItemPointerData place;		/* of its row */
	Oid			local;
	Oid			foreign;
	Oid			creator;		/* whose user mapping keeps the peer */
	bool		forced;			/* other peers may get the changes, too */
	const char *peer;
	const char *table_name;		/* of HBase */
	Bitmapset  *followed;		/* columns of the local table */
	XLogRecPtr	applied;		/* the last entry of the queue */
	uint64		source;			/* another one after each gap in what HBase sends */
	uint64		basis;			/* htable_twin_basis when the last comparison began */
	bool		comparing;
	TimestampTz changed_at;		/* 0: never */
	TimestampTz compared_at;
	int64		healed;			/* rows, by the last comparison */
	const char *warning;		/* NULL: none */
	const char *error;
} HtableMirror;

typedef enum HtableMirrorLock
{
	HTABLE_LOCK_PEER,			/* who changes it, or adds a mirror */
	HTABLE_LOCK_QUEUE,			/* of an HBase table: who deletes entries, or will need them */
	HTABLE_LOCK_MIRROR			/* who writes its row or its table: else an old read could replace a newer one */
} HtableMirrorLock;

/* Until the transaction ends.  False: somebody has it. */
extern bool htable_mirror_lock(HtableMirrorLock what, uint32 which, bool wait);

/* A table of the extension; NULL: it is not installed, or in an older version. */
extern Relation htable_mirror_open_table(const char *name, LOCKMODE mode);

/* Of a table; InvalidOid: it has none, or is gone. */
extern Oid	htable_mirror_owner(Oid table);
extern Oid	htable_mirror_primary_key(Relation table);

/* As they are committed at this moment, whatever the transaction's snapshot. */
extern List *htable_mirror_all(void);
extern HtableMirror *htable_mirror_find(Oid local); /* NULL: it is none */

/* Are both of its tables there?  And all of which that is so. */
extern bool htable_mirror_is_whole(const HtableMirror *mirror);
extern List *htable_mirror_whole(void);

/* Notes that all rows are equal, as they were read since the mirror had this basis. */
extern void htable_mirror_compared(HtableMirror *mirror, uint64 basis);

/* With its lock.  A row that stays the same is not written. */
extern void htable_mirror_store(const HtableMirror *mirror);
extern void htable_mirror_delete(HtableMirror *mirror);

/* ---- mirror_queue.c: the table htable_mirror_queue ---- */

typedef struct HtableWaiting
{
	int64		rows;
	TimestampTz oldest;			/* when HBase wrote it */
	TimestampTz received;		/* the first of them */

	/* of htable_queue_read */
	int			n;
	rc_changes *changes;
	XLogRecPtr *ids;
} HtableWaiting;

/* Changes as the sink sends them. */
extern void htable_queue_add(rc_bytes changes);

/* How much waits for a mirror, and the first batch of it. */
extern HtableWaiting htable_queue_count(const HtableMirror *mirror, int64 enough);
extern HtableWaiting htable_queue_read(const HtableMirror *mirror);

/* Says that changes wait too long; NULL: they do not. */
extern char *htable_queue_warning(const HtableMirror *mirror);

/* Keeps what comes for a table until the transaction ends. */
extern void htable_queue_hold(const char *table_name);

/* Deletes what no mirror needs. */
extern void htable_queue_sweep(void);

/* ---- mirror_twin.c: how a local table fits a foreign one ---- */

typedef struct HtableTwin
{
	Relation	foreign;
	Relation	local;
	HtableMapping *mapping;
	TupleDesc	columns;		/* that both have; those of the key come first */
	TupleDesc	keys;
	List	   *attnos;			/* ... their numbers in the foreign table */

	/* of the caller */
	Oid			user;
	int			security;
	int			settings;
} HtableTwin;

/* The declaration of a foreign table that can be mirrored.  Errors: 42809, 42501, 0A000. */
extern HtableMapping *htable_twin_mapping(Oid foreign);

/* A table with its columns, and later its key. */
extern Oid	htable_twin_create(const HtableMapping *mapping, const RangeVar *name);
extern void htable_twin_add_key(const HtableMapping *mapping, Oid local);

/*
 * Until it is closed all runs as the local table's owner.  Notes the mirror's table_name and
 * followed.  Errors: 42809, 42804, 42703, and those of htable_twin_mapping.
 */
extern HtableTwin *htable_twin_open(HtableMirror *mirror);
extern void htable_twin_close(HtableTwin *twin);

/* "l.key = h.key AND …".  Errors: 42P16 where that is not the primary key. */
extern char *htable_twin_same_key(const HtableTwin *twin);

/* A number that changes with all after which rows may differ, although no log tells. */
extern uint64 htable_twin_basis(const HtableTwin *twin, uint64 source);

/* ---- mirror_rows.c: rows of HBase -> the local table ---- */

typedef struct HtableComparison HtableComparison;

/* When the current memory context ends: runs a function, the last one first; releases a connection. */
extern void htable_mirror_at_reset(void (*func) (void *arg), void *arg);
extern HtableConnection *htable_mirror_hold(HtableConnection *connection);

/* So many first changes can be read already. */
extern int	htable_twin_readable(const HtableTwin *twin, const rc_changes *changes, int n);

/* Reads the changed rows again; how many differ.  comparison: one that is under way, or NULL. */
extern int64 htable_twin_refresh(const HtableTwin *twin, const rc_changes *changes, int n, HtableComparison *comparison);

/* Fills a table of htable_twin_create.  -1: an event trigger has made more of it, and it stays empty. */
extern int64 htable_twin_copy(const HtableTwin *twin);

/* In the current memory context.  lasting: its steps have transactions of their own. */
extern HtableComparison *htable_comparison_begin(bool lasting);

/* Compares some rows.  True: all are equal, and *healed had not been. */
extern bool htable_comparison_step(HtableComparison *comparison, const HtableTwin *twin, int64 *healed);

/* The last step is committed.  Otherwise the next repeats it. */
extern void htable_comparison_advance(HtableComparison *comparison);

/* May it go on after an error? */
extern bool htable_comparison_is_sound(const HtableComparison *comparison);
extern void htable_comparison_end(HtableComparison *comparison);

/* ---- mirror_record.c: which peer this server has, and where ---- */

#define HTABLE_PEER_FILE	"htable_fdw.peer"

typedef struct HtablePeerRecord
{
	const char *id;
	HtableServerOptions options;
} HtablePeerRecord;

extern bool htable_record_exists(void);
extern HtablePeerRecord *htable_record_read(void);	/* NULL: there is none */
extern void htable_record_write(const HtablePeerRecord *record);
extern void htable_record_delete(void);

/* No workers will run: tells the log if there is a peer. */
extern void htable_record_warn(void);

/* ---- mirror_peer.c: HBase's side ---- */

/* The id of the peer that these mirrors have, or will have. */
extern const char *htable_peer_id(List *mirrors);

/* With HTABLE_LOCK_PEER: sees to it that HBase sends the changes of a new mirror, too, and notes its source. */
extern void htable_peer_extend(List *mirrors, HtableMirror *added);

/*
 * Notes source and warning of all mirrors.  With HTABLE_LOCK_PEER it mends what HBase lacks.
 * Errors: 55000 for a peer that is disabled.
 */
extern void htable_peer_tend(List *mirrors, bool mends);

/* Why HBase keeps too much for the peer; NULL: it does not. */
extern char *htable_peer_backlog(List *mirrors);

/* With HTABLE_LOCK_PEER: removes the recorded peer, if any.  NULL, or why it is there still. */
extern char *htable_peer_remove(void);

/* ---- mirror_drop.c ---- */

extern void htable_mirror_watch_drops(void);

#endif							/* HTABLE_MIRROR_H */
