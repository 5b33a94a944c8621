/*
 * sender.h
 *		Sends a statement's actions (writes of one row each) to HBase, and handles their outcomes.
 */
#ifndef HTABLE_SENDER_H
#define HTABLE_SENDER_H

#include "fdw/core/phoenix/index_writes.h"
#include "fdw/xact/redo/redo.h"
#include "fdw/read/statistics/statistics.h"

/*
 * A statement has one sender for each HBase table.  All its relations that write to the table share it, so
 * that the actions on a row take effect in the order in which they were made.
 */
typedef struct HtableSender HtableSender;

/* Callbacks that report outcomes to the code that made an action.  `number` is the one given to htable_sender_send. */
typedef struct HtableListener
{
	void	   *ctx;

	/*
	 * `refused` is called if an action's condition was false, and must not raise an error.  If it returns true, the
	 * statement continues.  Otherwise `raise` is called to raise the ERROR, once all sent actions have their
	 * outcomes.
	 */
	bool		(*refused) (void *ctx, uint64 number, const rc_result *result);
	void		(*raise) (void *ctx, uint64 number, rc_bytes row);

	/*
	 * Called if it is unknown whether the action was applied; must not raise an error.  Returns true if the
	 * listener will find that out.  If it returns false or is NULL, the statement fails.
	 */
	bool		(*lost) (void *ctx, uint64 number, const rc_result *result);

	/* Called if HBase has denied permission.  Returns whether the statement continues; if NULL, the statement fails. */
	bool		(*denied) (void *ctx, uint64 number);

	/* Receives the result of an applied action with rc_action.want_result.  Must not raise an error. */
	void		(*applied) (void *ctx, uint64 number, const rc_result *result);

	/* If true, an action that its server is too old for (rc_result.too_old) counts as refused; otherwise 0A000. */
	bool		has_older_form;
} HtableListener;

/* Callbacks that report the rows which this backend writes.  fdw/mirror installs them if the library is preloaded. */
typedef struct HtableWriteObserver
{
	/*
	 * Returns the observer's state for one sender or bulk load, in the current memory context; table_name lives as
	 * long as that state.  HBase does not replicate the rows of a bulk load.
	 */
	void	   *(*begin) (const char *table_name, bool in_bulk);

	/* Reports a row whose write HBase has acknowledged, or whose outcome is unknown.  Must not wait. */
	void		(*wrote) (void *state, rc_bytes row, bool is_known);

	/* Lets the observer process the rows reported so far; with `all` it must process all of them. */
	void		(*flush) (void *state, bool all);
	void		(*truncated) (const char *table_name);

	/* Returns the ID of the replication peer whose mirrors get the reported rows, or NULL. */
	const char *(*own_peer) (void);
} HtableWriteObserver;

extern const HtableWriteObserver *htable_write_observer;	/* NULL if no observer is installed. */

/*
 * Returns the sender of the query whose es_query_cxt is `owner`, and creates one without I/O if needed.  If the
 * query fails before htable_sender_end, the reset of `owner` releases the sender and warns of the rows that stay
 * written.  With flushes_wal, the sender calls htable_wal_flush between receiving an action and sending its RPC.
 */
extern HtableSender *htable_sender_begin(MemoryContext owner, Oid serverid, Oid userid,
										 const char *table_name, rc_durability durability, bool flushes_wal);

/* Suppresses the sender's warning about rows that stay written, because the caller's own ERROR reports them. */
extern void htable_sender_told(HtableSender *sender);

/* Subtracts refused rows that are sent again from the counts, so that no message counts them twice. */
extern void htable_sender_retract(HtableSender *sender, uint64 rows);

/* Returns the address of the sender's pointer to its HtableApply (apply.h). */
extern struct HtableApply **htable_sender_engine(HtableSender *sender);

/* Returns the state that the sender's RPCs need for Phoenix's indexes. */
extern HtableIndexWrites *htable_sender_phoenix(HtableSender *sender);

/* Returns false once the table is known to lack the coprocessor endpoint that writes several rows of a region. */
extern bool htable_sender_may_join(const HtableSender *sender);

/* Finds that out before the first write, at the region of this row key.  The write then need not ask. */
extern void htable_sender_find_endpoint(HtableSender *sender, rc_bytes near);

/* Releases a sender that has been flushed. */
extern void htable_sender_end(HtableSender *sender);

extern HtableConnection *htable_sender_connection(const HtableSender *sender);

/*
 * Queues a copy of an action, tagged with `number`, which must be below 2^48.  Waits while too much is in flight.
 * May raise the failure of an earlier action: a listener's ERROR, 40003, or HBase's error.
 */
extern void htable_sender_send(HtableSender *sender, const HtableListener *listener,
							   uint64 number, rc_action *action);

/* Checks and reports an action that is sent after the local commit, without this sender. */
extern void htable_sender_defer(HtableSender *sender, const rc_action *action);

/* Raises 54000 if HBase would refuse a cell for its size.  The error shows the key unless `mapping` is NULL. */
extern void htable_check_cell_size(const char *table_name, const HtableMapping *mapping, rc_bytes key,
								   rc_bytes family, rc_bytes qualifier, size_t value_len);

/* Raises 54000 or 22023 if htable_sender_send would refuse the action.  `row` is a sentence for the error's detail. */
extern void htable_sender_check(const HtableSender *sender, const rc_action *action, const char *row);

/*
 * Checks for interrupts during a wait.  Even while COMMIT holds interrupts to avoid a partial write, a cancel ends
 * the wait if no response has come for a while since heard_at (in ms of the client's clock).
 */
extern void htable_sender_heed_interrupts(int64 heard_at);

/* Returns a number for rc_action.group that no action of the sender has yet. */
extern uint64 htable_sender_new_group(HtableSender *sender);

/*
 * Waits until every sent action has its outcome, and until the delete markers of those actions are older than any
 * later put.
 */
extern void htable_sender_flush(HtableSender *sender);

/*
 * Stops sending, and waits for the outcomes of the sent actions, so that an ERROR can say which rows stay written.
 * Call it before raising an ERROR about rows in HBase.  Raises 40003 if an outcome is unknown.
 */
extern void htable_sender_halt(HtableSender *sender);

/* Returns the current statistics of a sender that has not ended. */
extern void htable_sender_get_stats(const HtableSender *sender, rc_writer_stats *stats);

#endif							/* HTABLE_SENDER_H */
