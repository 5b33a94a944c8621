/*
 * apply.h
 *		The engine that applies changes of rows to an HBase table, for statements and for COMMIT.
 *
 * A change says what its row has afterwards and what it relies on (regionclient/rowchange.h).  The
 * engine turns it into mutations under a condition, sends it, and looks the row up again if HBase
 * rejects it.  The write modes differ in when they call the engine, and in their HtableApplyPolicy.
 */
#ifndef HTABLE_APPLY_H
#define HTABLE_APPLY_H

#include "sender.h"

/* ---- row_state.c: the lookup of rows before a write ---- */

/* What decides on the timestamps and delete markers of a row's change. */
typedef struct HtableRowState
{
	rc_row		visible;		/* Newest version of each column that is not deleted. */
	int64		newest_marker;	/* Newest timestamp of a delete marker, or -1. */
	int64		newest;			/* Newest timestamp of any cell or marker, or -1. */
	bool		denied;			/* HBase has denied the lookup, so the row may have any cells. */
} HtableRowState;

/* State of a row of which HBase has nothing, or of which nothing is known. */
#define HTABLE_NO_STATE		((HtableRowState) {.newest_marker = -1,.newest = -1})

/*
 * Returns the state of each key of `get`, in the current memory context.  The keys may repeat and have any order.
 * A raw read gives exact states unless it takes all versions; `earliest` is the least timestamp that the user has given to a write
 * of these rows.  Of any other read, the cells are those that HBase returns.  If get->take is set, it receives the
 * cells in place of the state.
 */
extern HtableRowState *htable_row_states(const HtableGet *get, int64 earliest, rc_scanner_stats *stats);

/* A `take` for callers that need only timestamps. */
static inline void
htable_ignore_cells(void *ctx, int place, const rc_row *row)
{
}

/*
 * Copies a row's cells into the current memory context.  A long value is left out unless `net` compares it, so that
 * memory does not grow with what a change does not concern.  `net` may be NULL.
 */
extern rc_cell *htable_cells_copy(const rc_row *row, const rc_netrow *net);

/* Is this column among the conditions of `net`, which may be NULL? */
extern bool htable_change_compares(const rc_netrow *net, rc_bytes family, rc_bytes qualifier);

/* Has the cell's value been left out?  The value was not empty then. */
extern bool htable_cell_is_left_out(const rc_cell *cell);

/* ---- apply.c ---- */

/* A statement sends so many rows singly, so that a small one never asks for the endpoint. */
#define HTABLE_FEW_ROWS	64

typedef enum HtableRowOutcome
{
	HTABLE_ROW_NOT_SENT,		/* Not sent, or failed. */
	HTABLE_ROW_SENT,			/* Due to be sent, or in flight. */
	HTABLE_ROW_UNKNOWN,			/* The response was lost. */
	HTABLE_ROW_SENT_AGAIN,		/* Due or in flight after a lost response. */
	HTABLE_ROW_REFUSED_AGAIN,	/* Rejected after a lost response, perhaps because it is written. */
	HTABLE_ROW_WRITTEN,
	HTABLE_ROW_REFUSED			/* Rejected by its condition. */
} HtableRowOutcome;

#define HTABLE_ROW_OUTCOMES	(HTABLE_ROW_REFUSED + 1)

typedef struct HtableRowChange
{
	rc_bytes	key;
	Oid			relid;			/* Foreign table whose privileges decide whether messages show the key. */
	rc_netrow	net;
	HtableRowState state;		/* What the timestamps and delete markers rest on. */
	bool		state_is_complete;	/* The statement has read all that COMMIT would look up. */
	bool		may_be_stale;	/* `state` is older than a lookup just before the write would be. */
	bool		unguarded;		/* HBase does not test that the cells of `state` keep their timestamps. */
	int64		stamped_at;		/* Time of a change that is written belatedly, beneath newer ones; otherwise 0. */
	const rc_net_name *sentinel;	/* As in HtableWriter, or NULL. */
	size_t		row_marker;		/* Place from 1 of that cell in `net`, or 0.  Every UPDATE writes it, so guards avoid it. */

	/* Only for a change that its statement sends. */
	const HtableListener *listener; /* Receiver of a conflict, which gets `number`. */
	uint64		number;
	int64		since;			/* As in HtableStoredRow. */
	uint64		group;			/* As in rc_action. */
	bool		sent_once;		/* A lost response is not answered by sending it again. */
	uint32		sql_rows;		/* As rc_action.rows. */

	/* The engine's own fields, which begin as zero. */
	HtableRowOutcome outcome;
	int			refusals;
	int64		deleted_at;		/* Least timestamp of the markers that delete a row of Phoenix. */
	uint64		joint_call;		/* As in rc_result. */
	int64		lost_at;		/* Time of the first lost response, by the connection's clock. */
	bool		overtaken;		/* After a lost response, another client may have changed the row. */
	bool		contended;		/* Its guard has lost too often, so its markers are repeated at the server's time instead. */
	bool		overwritten;	/* Another client has written one of its columns meanwhile, so then its puts are, too. */
	bool		one_cell;		/* The row's region server tests one cell, and no filter. */
	rc_row		current;		/* Visible cells of the last lookup. */
	const rc_netrow *as_filtered;	/* `net` with the MOB references that filters see in place of values, or NULL. */
} HtableRowChange;

typedef struct HtableApplyPolicy
{
	/* A lookup decides what became of a row whose response was lost.  Otherwise that is error 40003. */
	bool		settles_lost;

	/*
	 * A change applies to the row as it is at the write, and takes its timestamps from each lookup.  Otherwise a
	 * DELETE applies to the cells that it has read: it is a conflict if a deleted row has another cell by now,
	 * or if a deleted version is gone.
	 */
	bool		follows_row;

	/* The caller has flushed PostgreSQL's WAL since the changes were made. */
	bool		wal_is_flushed;

	/*
	 * Replaces the lookup, unless it is NULL.  It returns the rows that are still to be sent, with their states, and
	 * gives the others their outcomes.
	 */
	List	   *(*check) (struct HtableApply *apply, List *rows);
} HtableApplyPolicy;

/* The engine of one sender. */
typedef struct HtableApply
{
	const HtableApplyPolicy *policy;
	HtableSender *sender;
	HtableConnection *connection;
	const char *table_name;
	rc_durability durability;
	MemoryContext context;
	HtableIndexWrites *phoenix; /* The sender's. */
	int			references;
	int64		exclusive_at;	/* For an exclusive table, the COMMIT's time, which all puts get or exceed; otherwise 0. */
	bool		saw_change;		/* A lookup after a rejection has found a row changed. */
	rc_scanner_stats lookups;

	/* The window of htable_apply_start. */
	List	   *rows;			/* HtableRowChanges, by the numbers of their actions. */
	bool		by_region;
	rc_error	lost;			/* Why the last response was lost. */
	HtableListener window_listener;

	int64		streamed;		/* Number of changes that htable_apply_add has sent. */

	/* Copies of the changes of htable_apply_add that may need another attempt. */
	List	   *in_flight;		/* By the numbers of their actions. */
	List	   *free_numbers;
	List	   *refused;
	HtableListener stream_listener;
} HtableApply;

/* Sets row_marker, if the change writes that column. */
static inline void
htable_change_find_marker(HtableRowChange *row, rc_bytes family, rc_bytes qualifier)
{
	const rc_net_cell *marker = rc_net_find_cell(&row->net, family, qualifier);

	row->row_marker = marker != NULL ? marker - row->net.cells + 1 : 0;
}

/* Returns the engine of the sender that htable_sender_begin returns.  The last htable_apply_end flushes it. */
extern HtableApply *htable_apply_begin(MemoryContext owner, Oid serverid, Oid userid, const char *table_name,
									   rc_durability durability, const HtableApplyPolicy *policy);
extern void htable_apply_end(HtableApply *apply);

/* Sends a statement's change without waiting for its outcome.  Errors: those of earlier changes. */
extern void htable_apply_add(HtableApply *apply, HtableRowChange *row);

/* May the next change share a call of the endpoint with others?  An UPDATE then needs a guard. */
static inline bool
htable_apply_joins(const HtableApply *apply)
{
	return apply->streamed >= HTABLE_FEW_ROWS && htable_enable_joint_writes && apply->phoenix->definition == NULL &&
		htable_sender_may_join(apply->sender);
}

/* Waits until all of these changes are applied, as htable_sender_flush does. */
extern void htable_apply_flush(HtableApply *apply);

/*
 * These send a list of changes, and wait for them.  With by_region their keys ascend, and the rows of each region are
 * written atomically if the table has the endpoint.  After an error their outcomes tell what became of them.
 */
extern void htable_apply_start(HtableApply *apply, List *rows, bool by_region);
extern void htable_apply_finish(HtableApply *apply);

/* ---- apply_phoenix.c ---- */

/* In a table of Phoenix, lets a change that empties families empty all.  Returns whether these are more than before. */
extern bool htable_apply_whole_row(const HtableApply *apply, rc_netrow *net);

#endif							/* HTABLE_APPLY_H */
