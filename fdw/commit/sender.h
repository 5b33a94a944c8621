/*
 * sender.h
 *		Sends the actions that a statement makes, and deals with their outcomes.
 */
#ifndef HTABLE_SENDER_H
#define HTABLE_SENDER_H

#include "fdw/phoenix/index_writes.h"
#include "fdw/statistics/statistics.h"

/*
 * A statement has one sender for each HBase table.  All its relations that write to the table share it, so
 * that the actions on a row take effect in the order in which they were made.
 */
typedef struct HtableSender HtableSender;

/* The maker of actions hears of those that were not simply applied.  `number` is what the action was sent with. */
typedef struct HtableListener
{
	void	   *ctx;

	/*
	 * The condition of an action did not hold.  If this returns true, the statement goes on.  Otherwise
	 * `raise` raises its ERROR, once all that was sent has its outcome.  `refused` may not raise.
	 */
	bool		(*refused) (void *ctx, uint64 number, const rc_result *result);
	void		(*raise) (void *ctx, uint64 number, rc_bytes row);

	/*
	 * Nobody knows whether the action was applied.  If this returns true, its maker will find out.  Otherwise,
	 * and without this function, the statement fails.  It may not raise.
	 */
	bool		(*lost) (void *ctx, uint64 number, const rc_result *result);

	/* HBase has denied the action.  Returns whether the statement goes on; NULL means that it fails. */
	bool		(*denied) (void *ctx, uint64 number);

	/* Takes the result of an action that wanted one (rc_action.want_result).  It may not raise. */
	void		(*applied) (void *ctx, uint64 number, const rc_result *result);

	/* An action that its server is too old for counts as refused (rc_result.too_old).  Otherwise that is error 0A000. */
	bool		has_older_form;
} HtableListener;

/* An observer hears which rows this backend writes.  Mirrors set one, where the library is preloaded. */
typedef struct HtableWriteObserver
{
	/*
	 * Returns its state for one sender or bulk load, in the current memory context.  The name lives as long.  HBase
	 * does not ship the rows of a bulk load.
	 */
	void	   *(*begin) (const char *table_name, bool in_bulk);

	/* HBase has acknowledged a write, or its outcome is not known.  This may not wait. */
	void		(*wrote) (void *state, rc_bytes row, bool is_known);

	/* The observer may act on what it has heard; with `all` it must. */
	void		(*flush) (void *state, bool all);
	void		(*truncated) (const char *table_name);

	/* Returns the id of the replication peer whose mirrors get the rows that it hears of, or NULL. */
	const char *(*own_peer) (void);
} HtableWriteObserver;

extern const HtableWriteObserver *htable_write_observer;	/* NULL means that there is none. */

/*
 * Returns the sender of the query whose es_query_cxt is `owner`, and makes one without I/O if needed.  If the
 * query fails before htable_sender_end, the reset of `owner` releases it and warns of what stays written.
 * With flushes_wal it calls htable_wal_flush between the making of an action and its RPC.
 */
extern HtableSender *htable_sender_begin(MemoryContext owner, Oid serverid, Oid userid,
										 const char *table_name, rc_durability durability, bool flushes_wal);

/* Notes that an ERROR of the caller's own tells what stays written. */
extern void htable_sender_told(HtableSender *sender);

/* Notes that its writes are those of another transaction, which concern neither ROLLBACK nor PREPARE of this one. */
extern void htable_sender_disown(HtableSender *sender);

/* Notes that refused rows are sent again, so that no message counts them twice. */
extern void htable_sender_retract(HtableSender *sender, uint64 rows);

/* Returns where the sender keeps its engine (apply.h). */
extern struct HtableApply **htable_sender_engine(HtableSender *sender);

/* Returns what its RPCs need for Phoenix's indexes. */
extern HtableIndexWrites *htable_sender_phoenix(HtableSender *sender);

/* Returns false once the table is known to lack the endpoint that writes several rows of a region. */
extern bool htable_sender_may_join(const HtableSender *sender);

/* Releases a sender that has been flushed. */
extern void htable_sender_end(HtableSender *sender);

extern HtableConnection *htable_sender_connection(const HtableSender *sender);

/*
 * Adds a copy of an action, whose tag is made of `number`, which is below 2^48.  It waits while much is in
 * flight, and raises what became of earlier actions: a listener's ERROR, 40003, or HBase's error.
 */
extern void htable_sender_send(HtableSender *sender, const HtableListener *listener,
							   uint64 number, rc_action *action);

/* Raises the 54000 or 22023 with which htable_sender_send would refuse the action.  `row` is a sentence for the detail. */
extern void htable_sender_check(const HtableSender *sender, const rc_action *action, const char *row);

/*
 * Lets interrupts in during a wait.  Where they are held, since a cancel would leave a part written, one still
 * ends a wait in which nothing has come for a while after heard_at (ms of the connection's clock).
 */
extern void htable_sender_heed_interrupts(HtableConnection *connection, int64 heard_at);

/* Returns a number for rc_action.group that no action of the sender has yet. */
extern uint64 htable_sender_new_group(HtableSender *sender);

/*
 * Waits until every action that was sent has its outcome, and until the delete
 * markers among them are older than whatever is put next.
 */
extern void htable_sender_flush(HtableSender *sender);

/*
 * Call this before raising an ERROR about rows that HBase has.  Nothing further is sent, and what was sent
 * gets its outcome, so that it is known what stays written.  It raises 40003 if an outcome is unknown.
 */
extern void htable_sender_halt(HtableSender *sender);

/* Returns the totals so far of a sender that has not ended. */
extern void htable_sender_get_stats(const HtableSender *sender, rc_writer_stats *stats);

/* ---- local_wal.c ---- */

/* Makes the WAL of all sessions as durable as synchronous_commit asks.  Errors: those of interrupts. */
extern void htable_wal_flush(void);

#endif							/* HTABLE_SENDER_H */
