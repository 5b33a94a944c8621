/*
 * apply.h
 *		The engine that applies changes of rows to an HBase table, for statements and for COMMIT.
 *
 * A change specifies the row's new cells and the conditions that it relies on (regionclient/rowchange.h).  The
 * engine turns it into mutations under a condition, sends it, and looks the row up again if HBase rejects it.  The
 * write modes differ in when they call the engine, and in their HtableApplyPolicy.
 *
 * Two terms recur.  A change's "guard" is a filter in its condition which tests that the affected cells still have
 * the timestamps that were read (guard.c).  "The endpoint" is HBase's coprocessor endpoint that writes several rows
 * of one region atomically.
 */
#ifndef HTABLE_APPLY_H
#define HTABLE_APPLY_H

#include "sender.h"
#include "fdw/index/maintain.h"

/* ---- row_state.c: the lookup of rows before a write ---- */

/* The result of a row's lookup, from which the timestamps and delete markers of its change are derived. */
typedef struct HtableRowState
{
	rc_row		visible;		/* Newest version of each column that is not deleted. */
	int64		newest_marker;	/* Newest timestamp of a delete marker, or -1. */
	int64		newest;			/* Newest timestamp of any cell or marker, or -1. */
	bool		denied;			/* HBase has denied the lookup, so the row may have any cells. */
} HtableRowState;

/* State of a row that has no cells or markers in HBase, or that has not been looked up. */
#define HTABLE_NO_STATE		((HtableRowState) {.newest_marker = -1,.newest = -1})

/*
 * Looks up the state of each key of `get`, in the current memory context.  The keys may repeat and have any order.
 * A raw read gives exact states unless it requests all versions; any other read gives the cells that HBase returns.
 * `earliest` is the least timestamp that the user has given to a write of these rows.  If get->take is set, that
 * callback receives the cells, and the states have none.
 */
extern HtableRowState *htable_look_up_row_states(const HtableMultiGet *get, int64 earliest, rc_scanner_stats *stats);

/* An HtableMultiGet.take callback that ignores the row, for callers that need only timestamps. */
static inline void
htable_ignore_cells(void *ctx, int key_index, const rc_row *row)
{
}

/*
 * Copies a row's cells into the current memory context.  A long value is left out unless the change `net` has a
 * condition on it, so that memory does not grow with unrelated columns.  `net` may be NULL.
 */
extern rc_cell *htable_cells_copy(const rc_row *row, const rc_netrow *net);

/* Is this column among the conditions of `net`, which may be NULL? */
extern bool htable_change_compares_column(const rc_netrow *net, rc_bytes family, rc_bytes qualifier);

/* Has htable_cells_copy omitted this cell's value?  An omitted value was never empty. */
extern bool htable_cell_value_was_omitted(const rc_cell *cell);

/* ---- apply.c ---- */

/* Number of rows that a statement sends singly before it uses the coprocessor endpoint, which small ones never need. */
#define HTABLE_MIN_ROWS_TO_USE_ENDPOINT	64

typedef enum HtableRowOutcome
{
	HTABLE_ROW_NOT_SENT,		/* The change was not sent, or has failed. */
	HTABLE_ROW_SENT,			/* The change is due to be sent, or in flight. */
	HTABLE_ROW_UNKNOWN,			/* The response was lost. */
	HTABLE_ROW_SENT_AGAIN,		/* Due or in flight after a lost response. */
	HTABLE_ROW_REFUSED_AGAIN,	/* Rejected after a lost response, perhaps because the first try wrote it. */
	HTABLE_ROW_WRITTEN,
	HTABLE_ROW_REFUSED			/* Rejected by its condition. */
} HtableRowOutcome;

#define HTABLE_NUM_ROW_OUTCOMES	(HTABLE_ROW_REFUSED + 1)

/* The change of one row, with the state of its attempts. */
typedef struct HtableRowChange
{
	rc_bytes	key;
	Oid			relid;			/* Foreign table of the change, whose privileges decide what messages show. */
	rc_netrow	net;
	HtableRowState state;		/* Lookup result from which timestamps and delete markers are derived. */
	bool		state_is_complete;	/* The statement has read all cells and markers that COMMIT would look up. */
	bool		may_be_stale;	/* `state` is older than a lookup just before the write would be. */
	bool		unguarded;		/* HBase does not test that the cells of `state` keep their timestamps. */
	int64		stamped_at;		/* Original time (ms) of a change that is written late, beneath newer ones; else 0. */
	const rc_net_column_name *sentinel;	/* Column that every row has (HtableChangeOrigin.sentinel), or NULL. */
	HtableDeleteTimestamp delete_timestamp;	/* The option of the foreign table. */

	/* 1-based index of the row marker in net.cells, or 0.  Every UPDATE writes that cell, so guards avoid it. */
	size_t		row_marker;

	/* The fields from here to sql_rows apply only to a change that its statement sends itself, before COMMIT. */
	const HtableListener *listener; /* Callbacks that report a write conflict; they are passed `number`. */
	uint64		number;			/* Identifies the change in calls of `listener`. */
	int64		since;			/* Cells with earlier timestamps do not count; see HtableStoredRow.since. */
	uint64		group;			/* Passed on as rc_action.group. */
	bool		sent_once;		/* Do not resend the change after a lost response. */
	uint32		sql_rows;		/* Number of SQL rows that the change stands for (rc_action.rows). */

	/* The remaining fields track the attempts to write the change, and must begin as zero. */
	HtableRowOutcome outcome;
	int			refusals;		/* Number of times that HBase has rejected the change. */
	int64		deleted_at;		/* Least timestamp for the markers that delete a row of a Phoenix table. */
	int64		keeps_past_until;	/* Timestamp for the markers of families that keep deleted cells, or 0. */
	uint64		joint_call;		/* Endpoint call that carried the change (rc_result.joint_call). */
	int64		lost_at;		/* Time of the first lost response, by the connection's clock. */
	bool		overtaken;		/* After a lost response, another client may have changed the row. */
	/* The timestamp guard failed too often, so delete markers are repeated at the server's time instead. */
	bool		contended;
	bool		overwritten;	/* Another client wrote one of the columns, so puts are repeated at server time, too. */
	bool		one_cell;		/* The row's region server can test only one cell, and no filter. */
	rc_row		current;		/* Visible cells of the last lookup. */
	/* `net` with the MOB references that filters see in place of values, or NULL. */
	const rc_netrow *net_with_mob_references;
	const rc_row *indexed;		/* The stored cells of own indexes, if the change affects these and the row exists. */
} HtableRowChange;

typedef struct HtableApplyPolicy
{
	/* If true, a lookup finds the outcome of a change whose response was lost.  If false, that is error 40003. */
	bool		resolves_lost_responses;

	/*
	 * If true, a change applies to the row as it is at the write, and takes its timestamps from each lookup.  If
	 * false, a DELETE applies to the cells that it has read: it conflicts if the row has another cell by now, or if
	 * a deleted version is gone.
	 */
	bool		applies_to_current_row;

	/* The caller has flushed PostgreSQL's WAL since the changes were made. */
	bool		wal_is_flushed;

	/*
	 * Optional callback that replaces the standard lookup.  It returns the rows that are still to be sent, with
	 * their states, and sets the outcomes of the other rows.
	 */
	List	   *(*check) (struct HtableApply *apply, List *rows);
} HtableApplyPolicy;

/* State of the engine that applies row changes; each HtableSender has one. */
typedef struct HtableApply
{
	const HtableApplyPolicy *policy;
	HtableSender *sender;
	HtableConnection *connection;
	const char *table_name;
	rc_durability durability;
	MemoryContext context;
	HtableIndexWrites *phoenix;	/* The sender's state for Phoenix's indexes. */
	HtableIndexSet *indexes;	/* The own indexes that COMMIT maintains, or NULL. */
	int			references;		/* Number of htable_apply_begin calls that have not been ended. */

	/*
	 * If the table is exclusive (written without conditions), COMMIT's time in ms, the least timestamp of its puts;
	 * else 0.
	 */
	int64		exclusive_at;

	bool		knows_kept_families;
	HtableKeptFamilies kept_families;

	bool		saw_change;		/* A lookup after a rejection has found a row changed. */
	rc_scanner_stats lookups;

	/* The batch of changes that was passed to htable_apply_start_sending_rows. */
	List	   *rows;			/* HtableRowChanges, indexed by the numbers of their actions. */
	bool		by_region;		/* The rows of each region are written atomically, if possible. */
	rc_error	lost;			/* Error with which the last response was lost. */
	HtableListener window_listener;

	int64		streamed;		/* Number of changes that htable_apply_send_change has sent. */

	/* Copies of the changes of htable_apply_send_change that may need another attempt. */
	List	   *in_flight;		/* RetainedChanges, indexed by the numbers of their actions. */
	List	   *free_numbers;	/* Unused indexes of in_flight. */
	List	   *refused;		/* RetainedChanges that HBase has rejected, and that await a retry. */
	HtableListener stream_listener;
} HtableApply;

/* Sets row->row_marker to the position of the given column in the change, or to 0 if the change does not write it. */
static inline void
htable_change_locate_row_marker(HtableRowChange *row, rc_bytes family, rc_bytes qualifier)
{
	const rc_net_cell *marker = rc_net_find_cell(&row->net, family, qualifier);

	row->row_marker = marker != NULL ? marker - row->net.cells + 1 : 0;
}

/*
 * Returns the engine of the sender that htable_sender_begin returns for these arguments.  The engine is reference
 * counted, and the last htable_apply_end flushes it.
 */
extern HtableApply *htable_apply_begin(MemoryContext owner, Oid serverid, Oid userid, const char *table_name,
									   rc_durability durability, const HtableApplyPolicy *policy);
extern void htable_apply_end(HtableApply *apply);

/* Sends a statement's change without waiting for its outcome.  May raise the errors of earlier changes. */
extern void htable_apply_send_change(HtableApply *apply, HtableRowChange *row);

/*
 * May the next change share a call of the multi-row coprocessor endpoint with other rows?  An UPDATE then needs a
 * guard, which tests that its cells' timestamps are unchanged.
 */
static inline bool
htable_apply_may_use_endpoint(const HtableApply *apply)
{
	return apply->streamed >= HTABLE_MIN_ROWS_TO_USE_ENDPOINT && htable_enable_joint_writes &&
		apply->phoenix->definition == NULL && htable_sender_may_join(apply->sender);
}

/* Waits until all changes from htable_apply_send_change are applied, as htable_sender_flush does. */
extern void htable_apply_flush(HtableApply *apply);

/*
 * htable_apply_start_sending_rows sends a list of changes, and htable_apply_wait_until_written waits for them and
 * retries.  With by_region the keys must ascend, and the rows of each region are written atomically if the table has
 * the coprocessor endpoint.  After an error, each row's `outcome` says whether it was written.
 */
extern void htable_apply_start_sending_rows(HtableApply *apply, List *rows, bool by_region);
extern void htable_apply_wait_until_written(HtableApply *apply);

/* ---- apply_check.c ---- */

/* Like rc_netrow_has_hidden_write, but looks up whether a delete marker really covers one of the written columns. */
extern bool htable_change_is_hidden(HtableApply *apply, rc_bytes key, const rc_netrow *net, const rc_row *stored,
									int64 newest_marker, int64 *by);

/* ---- delete_time.c ---- */

/* Do this family's delete markers get the time of the deletion?  The first call may ask the master. */
extern bool htable_markers_have_delete_time(HtableApply *apply, HtableDeleteTimestamp option, rc_bytes family);

/*
 * Returns the hint for a write into the family that is hidden by something with the timestamp `by`: one of the
 * `visible` cells, which may be NULL, or else a delete marker.
 */
extern const char *htable_hint_for_backdated_write(HtableApply *apply, HtableDeleteTimestamp option, rc_bytes family,
												   const rc_row *visible, int64 by);

/* ---- apply_phoenix.c ---- */

/* In a Phoenix table, extends a change that empties some families to all families.  Returns true if it added any. */
extern bool htable_extend_delete_to_phoenix_families(const HtableApply *apply, rc_netrow *net);

#endif							/* HTABLE_APPLY_H */
