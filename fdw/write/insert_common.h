/*
 * insert_common.h
 *		What the files of INSERT share: insert.c (rows, batches), insert_send.c (rows on
 *		their way), insert_probe.c (what HBase has of them), insert_versions.c (shapes whose
 *		rows are parts of HBase's), insert_hold.c (statements that write at their end).
 */
#ifndef HTABLE_INSERT_H
#define HTABLE_INSERT_H

#include "modify.h"

#include "utils/tuplestore.h"

/* Of DO UPDATE. */
typedef struct HtableConflict HtableConflict;

struct HtableInsert
{
	bool		upsert;
	bool		skips;			/* ON CONFLICT DO NOTHING */
	bool		awaits;			/* each row has its outcome before the next one comes */
	bool		stamps;			/* RETURNING shows the timestamp */
	HtableConflict *conflict;	/* ON CONFLICT DO UPDATE; NULL: there is none, or it needs no look */
	bool		once;			/* ... then: a key may come once */
	int			lock_modes;		/* ... and its row is locked so */
	bool		looks_later;	/* COMMIT finds out which rows are there */
	List	   *float_keys;		/* with ON CONFLICT: the floating-point columns of the key */
	HtableEncoder *encoder;
	HtableListener listener;
	HtableRows	rows;			/* the batch under way */
	bool	   *lost;			/* by row of the batch: it was there, and is skipped */
	int			max_lost;
	Tuplestorestate *held;		/* rows that are sent at the statement's end; NULL: sent as they come */
	TupleTableSlot *held_slot;
	struct heldkeys_hash *held_keys;	/* with `skips`: of these rows */
	bool		releasing;		/* the end has come */
	int64		conflicts;
};

/* ---- float_key.c: ON CONFLICT by keys with floating-point parts ---- */

extern List *htable_float_key_columns(const HtableMapping *mapping);

/* Raises an error if an equal key could be another row key in HBase. */
extern void htable_float_key_check(HtableModify *modify, TupleTableSlot *proposed);

/* ---- insert_probe.c: what HBase has of rows that are to be inserted ---- */

typedef struct HtableKnown
{
	bool		exists;			/* the row has a cell in the declared families */
	int64		newest_marker;	/* of its delete markers; -1: none */
	int64		newest;			/* of these and of cells */
	rc_cell    *deletes;		/* markers for what the row removes, if asked for */
	int			ndeletes;
} HtableKnown;

/*
 * Looks the rows up whose places are in `order`, by ascending keys that differ;
 * known by place.  `encoder`: finds out what each row removes, too; NULL: does
 * not.  Memory is the current context's.
 */
extern void htable_insert_probe(HtableModify *modify, const HtableRows *rows, const int *order,
								int n, const HtableEncoder *encoder, HtableKnown *known);

/* Hands all that HBase has of such rows, delete markers and what they hide, to `take`. */
typedef void (*HtableTakeRow) (void *ctx, int place, const rc_row *row);
extern void htable_insert_look_up(HtableModify *modify, const HtableRows *rows,
								  const int *order, int n, HtableTakeRow take, void *ctx);

/*
 * ---- route.c: the way of changes to HBase ----
 *
 * In mode "through" these functions send a change, in mode "transaction" they keep it
 * for COMMIT.
 */
struct HtableRoute
{
	const char *mode;			/* option write_mode */

	/* Has the command written the row before?  Who writes a row asks once. */
	bool		(*wrote) (HtableModify *modify, rc_bytes key);

	/* Inserts the row at this place of the batch; known: what HBase has of it, NULL: nothing. */
	void		(*insert) (HtableModify *modify, int place, HtableKnown *known);

	/* Upserts rows of keys that differ, some of which may remove cells.  True: markers were sent. */
	bool		(*upsert) (HtableModify *modify, const int *order, int n, HtableKnown *known);

	/* Inserts parts of one row of HBase, by their places in the batch, and deletes what they replace. */
	void		(*insert_parts) (HtableModify *modify, const int *places, int n, const rc_cell *deletes, int ndeletes);

	/* Changes a row that was read; change: of htable_net_make; marker: the newest delete marker, -1: none. */
	void		(*update) (HtableModify *modify, const HtableStoredRow *stored, rc_netrow *change, int64 marker);

	/* Deletes a row that was read. */
	void		(*delete) (HtableModify *modify, const HtableStoredRow *stored);

	/* Deletes these cells of a row; timed: if they are as they were read, all at one time. */
	void		(*delete_parts) (HtableModify *modify, const HtableStoredRow *all, bool timed);
};

/* ---- blind_upsert.c ---- */

/*
 * Does ON CONFLICT DO UPDATE leave the same row as insert_mode "upsert", whatever was there?  Then
 * *written is set to the attribute numbers of the columns that it overwrites.
 */
extern bool htable_upsert_is_blind(const HtableModify *modify, const ModifyTableState *state, List *returning,
								   Bitmapset **written);

/* ---- conflict.c: ON CONFLICT DO UPDATE ---- */

/* Was the statement a MERGE before it was planned? */
extern bool htable_conflict_is_merge(const ModifyTableState *state);

/* Returns the attribute numbers of the relation's columns that SET names. */
extern Bitmapset *htable_conflict_set_columns(const HtableModify *modify, const ModifyTable *plan);

/* Returns the lock modes of a DO UPDATE that sets these columns. */
extern int	htable_conflict_lock_modes(const HtableMapping *mapping, const Bitmapset *set);

/* May core hand over rows together?  And then looks them up together. */
extern bool htable_conflict_batches(const HtableConflict *conflict);
extern void htable_conflict_look(HtableModify *modify, TupleTableSlot **slots, int n);

extern void htable_conflict_end(HtableConflict *conflict);

/* 21000 of a key that the command has written. */
extern void htable_conflict_refuse_second(HtableModify *modify, rc_bytes key);

/*
 * Is the row there?  It is changed then; *changed: what has become of it, NULL: nothing.
 * Errors: 21000.
 */
extern bool htable_conflict_update(HtableModify *modify, TupleTableSlot *proposed, TupleTableSlot **changed);

/* ---- insert_send.c ---- */

extern HtableListener htable_insert_listener(HtableModify *modify);

/* Of HtableRoute. */
extern void htable_insert_send(HtableModify *modify, int place, HtableKnown *known);
extern bool htable_insert_send_upserts(HtableModify *modify, const int *order, int n, HtableKnown *known);

/* Gives a time to the row if it has none, and one is needed before HBase gives it. */
extern void htable_insert_stamp(const HtableModify *modify, HtableRow *row, const HtableKnown *known);

/* The row is there: it is skipped, or ends the statement. */
extern void htable_insert_conflict(HtableModify *modify, int place);
extern void htable_insert_refuse_hidden(const HtableModify *modify, int place, int64 marker);

/* Raises 55000 if the time that was chosen for the row is the one that HBase takes for "now". */
extern void htable_insert_check_time(const HtableModify *modify, const HtableRow *row);

/* ---- changed_cells.c: what a row changes ---- */

/*
 * The cells that a row writes, and those that go: its nulls, and of what is there the
 * cells that it removes.  In the current memory context.
 */
extern void htable_net_make(const HtableEncoder *encoder, HtableRow *row, const rc_cell *there, int nthere,
							rc_netrow *change);

/* Gives a time to the cells that have none, above what is there (as rc_netrow_mutations has it); the newest. */
extern int64 htable_net_stamp(rc_netrow *change, const rc_row *stored, int64 newest_marker);

/* ---- pending_rows.c: changes that wait for COMMIT ---- */

/* Of HtableRoute. */
extern void htable_wait_insert(HtableModify *modify, int place, HtableKnown *known);
extern bool htable_wait_upserts(HtableModify *modify, const int *order, int n, HtableKnown *known);

/*
 * Of rows whose keys the transaction has changed: those that are there are
 * conflicts.  Gives back how many others are left in `order`.
 */
extern int	htable_wait_conflicts(HtableModify *modify, int *order, int n, HtableKnown *known);

/* ---- pending_versions.c: parts of rows that wait for COMMIT ---- */

/* Has the transaction changed the row? */
extern bool htable_wait_is_changed(const HtableModify *modify, rc_bytes key);

/* Adds what it has changed. */
extern void htable_wait_remember(const HtableModify *modify, rc_bytes key, HtableHistory *history);

/* Of HtableRoute. */
extern void htable_wait_parts(HtableModify *modify, const int *places, int n, const rc_cell *deletes, int ndeletes);

/* ---- insert_load.c: rows of a bulk load ---- */

/* Raises 0A000 if the statement could not be loaded with the result of an upsert, and begins the load. */
extern void htable_load_begin(HtableModify *modify, OnConflictAction on_conflict, const Bitmapset *named);

/* Refuses a row likewise. */
extern void htable_load_check_row(const HtableModify *modify, const HtableRow *row);

/* These belong to HtableRoute. */
extern void htable_load_insert(HtableModify *modify, int place, HtableKnown *known);
extern bool htable_load_upserts(HtableModify *modify, const int *order, int n, HtableKnown *known);
extern void htable_load_parts(HtableModify *modify, const int *places, int n, const rc_cell *deletes, int ndeletes);

/* ---- insert_versions.c ---- */

extern void htable_insert_versions(HtableModify *modify, const int *order, int n);

/* Of HtableRoute. */
extern void htable_insert_send_parts(HtableModify *modify, const int *places, int n, const rc_cell *deletes,
									 int ndeletes);

/* Do the rows that are parts of one row of HBase go there as one change? */
extern bool htable_insert_is_one_change(const HtableModify *modify);

/* ---- insert_hold.c ---- */

extern void htable_hold_begin(HtableModify *modify);
extern void htable_hold_row(HtableModify *modify, TupleTableSlot *slot);

/* Marks rows of the batch as lost whose keys are held already, and remembers the others' keys. */
extern void htable_hold_remember(HtableModify *modify);

/* Does the key come for the first time? */
extern bool htable_hold_first(HtableModify *modify, rc_bytes key);

/* The next row that was held, when the statement ends; NULL: there are no more. */
extern TupleTableSlot *htable_hold_next(HtableModify *modify);

#endif							/* HTABLE_INSERT_H */
