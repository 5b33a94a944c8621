/*
 * sender.h
 *		Sends what a statement writes.  Statements make actions; what becomes of
 *		them is the sender's business.
 */
#ifndef HTABLE_SENDER_H
#define HTABLE_SENDER_H

#include "fdw/statistics/statistics.h"

/*
 * The sender of a statement for one HBase table: whatever relations of the
 * statement write to it share it, so that actions on a row take effect in the
 * order in which they were made.
 */
typedef struct HtableSender HtableSender;

/* This is an action that the writer keeps, since its condition may have been the wrong one. */
typedef struct HtableRefusal
{
	const struct HtableListener *listener;
	uint64		number;
	bool		too_old;		/* Its server cannot test a filter. */
} HtableRefusal;

/*
 * Who makes actions, and hears of those whose results are not just that they
 * were applied.  `number` is what the action was sent with.
 */
typedef struct HtableListener
{
	void	   *ctx;

	/*
	 * The condition of an action did not hold: true: as foreseen, the statement
	 * goes on.  False: it fails, and `raise` says with which ERROR, once all
	 * that was sent has its outcome.  May not raise.
	 */
	bool		(*refused) (void *ctx, uint64 number, rc_bytes row);
	void		(*raise) (void *ctx, uint64 number, rc_bytes row);

	/*
	 * Nobody knows whether the action was applied: true: its maker will find out.
	 * False, or NULL: the statement fails.  May not raise.
	 */
	bool		(*lost) (void *ctx, uint64 number, const rc_error *error);

	/* The result of an action that wanted one (rc_action.want_result).  May not raise. */
	void		(*applied) (void *ctx, uint64 number, const rc_result *result);

	/*
	 * Conditions that did not hold may have been the wrong ones: fills in those
	 * under which the actions are sent again; kind RC_CONDITION_NONE: the refusal
	 * was right, and `refused` hears of it.  May wait, and raise.  NULL: all were.
	 */
	void		(*recheck) (void *ctx, const HtableRefusal *refusals, int n, rc_condition *again);

	/*
	 * The action was not sent, since its server is too old for it.  This is told before the
	 * action counts as refused, so that its maker can choose an older form.  It may not raise.
	 * Without this function and without `recheck` the statement fails with 0A000.
	 */
	void		(*too_old) (void *ctx, uint64 number);
} HtableListener;

/* An observer hears which rows this backend writes.  Mirrors set one, where the library is preloaded. */
typedef struct HtableWriteObserver
{
	/* Returns its state for one sender, in the current memory context.  The name lives as long. */
	void	   *(*begin) (const char *table_name);

	/* HBase has acknowledged a write, or its outcome is not known.  This may not wait. */
	void		(*wrote) (void *state, rc_bytes row, bool is_known);

	/* The observer may act on what it has heard; with `all` it must. */
	void		(*flush) (void *state, bool all);
	void		(*truncated) (const char *table_name);
} HtableWriteObserver;

extern const HtableWriteObserver *htable_write_observer;	/* NULL means that there is none. */

/*
 * The sender of the query that `owner` (its es_query_cxt) belongs to; makes one
 * when needed (no I/O).  It is released by htable_sender_end or, when the
 * query dies, by the reset of `owner`, which then warns of what stays written.
 */
extern HtableSender *htable_sender_begin(MemoryContext owner, Oid serverid, Oid userid,
										 const char *table_name, rc_durability durability);

/* An ERROR of the caller's own tells what stays written. */
extern void htable_sender_told(HtableSender *sender);

/* Each relation that began ends it.  The last sends the rest, waits for all outcomes, and releases. */
extern void htable_sender_end(HtableSender *sender);

extern HtableConnection *htable_sender_connection(const HtableSender *sender);

/*
 * Adds an action (copied).  Its tag is set here: `number` is below 2^48.  Waits
 * while much is on its way, and raises what became of earlier actions: of the
 * listeners' own ERRORs, 40003, or the error of HBase.
 */
extern void htable_sender_send(HtableSender *sender, const HtableListener *listener,
							   uint64 number, rc_action *action);

/* Raises why an action was not taken, if it is about the action itself. */
extern void htable_sender_refuse(const char *table_name, const rc_error *err);

/* The caller has written the action itself: htable_sender_flush waits for its delete markers, too. */
extern void htable_sender_wrote(HtableSender *sender, const rc_action *action);

/*
 * Lets interrupts in while an answer is waited for.  Where they are held, since a cancel
 * would leave a part written, one still ends a wait in which nothing has come since
 * heard_at (ms of the connection's clock), a while ago.
 */
extern void htable_sender_heed_interrupts(HtableConnection *connection, int64 heard_at);

/* A number for rc_action.group that no action of the sender has yet. */
extern uint64 htable_sender_new_group(HtableSender *sender);

/*
 * Waits until every action that was sent has its outcome, and until the delete
 * markers among them are older than whatever is put next.
 */
extern void htable_sender_flush(HtableSender *sender);

/*
 * To be called before an ERROR of the caller's own about rows that HBase has:
 * nothing further is sent, and what was sent gets its outcome, so that it is
 * known what stays written.  40003 where an outcome is not known.
 */
extern void htable_sender_halt(HtableSender *sender);

/* Totals of the sender, for EXPLAIN ANALYZE; valid after its end, too, as long as the owner. */
extern void htable_sender_get_stats(const HtableSender *sender, rc_writer_stats *stats);

#endif							/* HTABLE_SENDER_H */
