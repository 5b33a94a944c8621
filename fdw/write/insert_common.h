/*
 * insert_common.h
 *		What the files of INSERT share: insert.c (slots, batches), insert_rows.c (shape "row"), and
 *		insert_versions.c (shapes whose rows are parts of HBase's).
 */
#ifndef HTABLE_INSERT_H
#define HTABLE_INSERT_H

#include "modify.h"
#include "fdw/pending/keymap.h"

/* Of DO UPDATE. */
typedef struct HtableConflict HtableConflict;

struct HtableInsert
{
	bool		upsert;
	bool		skips;			/* ON CONFLICT DO NOTHING */
	bool		awaits;			/* each row has its outcome before the next one comes */
	bool		stamps;			/* RETURNING shows the timestamp */
	HtableConflict *conflict;	/* ON CONFLICT DO UPDATE; NULL: there is none, or it needs no look */
	List	   *spelled;		/* A blind upsert reads these columns, to keep their spelling. */
	bool		once;			/* ... then: a key may come once */
	int			lock_modes;		/* ... and its row is locked so */
	bool		looks_later;	/* COMMIT finds out which rows are there */
	List	   *float_keys;		/* with ON CONFLICT: the floating-point columns of the key */
	List	   *column_groups;	/* columns that constraints and generation expressions connect (upsert_columns.c) */
	bool		reads_kept;		/* The statement tests assumed NULLs.  A bulk load leaves all but maps to COMMIT. */
	HtableEncoder *encoder;
	HtableRows	rows;			/* the batch under way */
	bool	   *lost;			/* by row of the batch: it was there, and is skipped */
	int			max_lost;
	keymap_hash *keys;			/* keys that the statement has written or postponed, where it must know; or NULL */
	bool		releasing;		/* postponed rows are being written */
	List	   *obstacles;		/* for EXPLAIN: a label and a reason for each shortcut that does not apply */
	int64		conflicts;
};

/* ---- float_key.c: ON CONFLICT by keys with floating-point parts ---- */

extern List *htable_float_key_columns(const HtableMapping *mapping);

/* Raises an error if an equal key could be another row key in HBase. */
extern void htable_float_key_check(HtableModify *modify, TupleTableSlot *proposed);

/* ---- upsert_columns.c ---- */

/* Returns the attribute numbers of the columns in which a NULL removes the stored cell. */
extern Bitmapset *htable_upsert_named_columns(const HtableModify *modify);

/* Was the statement a MERGE before it was planned? */
extern bool htable_conflict_is_merge(const ModifyTableState *state);

/* Returns the attribute numbers of the relation's columns that SET names. */
extern Bitmapset *htable_conflict_set_columns(const HtableModify *modify, const ModifyTable *plan);

/* Raises 0A000 for an upsert that could use the value of a column which it keeps. */
extern void htable_upsert_check_columns(HtableModify *modify, const ModifyTable *plan, Bitmapset *named, List *returning);

/* Returns HtableRow.assumed_nulls of the next row to be encoded. */
extern Bitmapset *htable_upsert_assumed_nulls(const HtableModify *modify, TupleTableSlot *slot);

/* The first raises 0A000, by the second, if the stored row has a value in one of them.  Otherwise it sets row->compared. */
extern void htable_upsert_check_stored(const HtableModify *modify, HtableRow *row, const rc_row *stored);
extern void htable_upsert_refuse_kept(const HtableModify *modify, const HtableRow *row, const HtableColumn *kept);

/* ---- route.c ---- */

/* Has the statement's ON CONFLICT met this key before?  Ask once for each row that is written. */
extern bool htable_route_repeats_key(HtableModify *modify, rc_bytes key);

/* 21000 of a key that the command has written. */
extern void htable_conflict_refuse_second(HtableModify *modify, rc_bytes key);

/* Can other parts of the statement meet its changes before it ends?  Mode "through" postpones them instead. */
extern bool htable_route_meets_other_parts(const HtableModify *modify);

/* Does it depend on the stored row which cells this upsert removes? */
extern bool htable_route_needs_state(const HtableModify *modify, const HtableRow *row);

/* Is it looked up at least if HBase allows that? */
extern bool htable_route_wants_state(const HtableModify *modify, const HtableRow *row);

/* Returns the states of the rows at these places, or with NULL of the first n.  `take` and `ctx` are as in HtableGet. */
extern HtableRowState *htable_look_up_rows(const HtableModify *modify, const HtableRows *rows, const int *places, int n,
										   void (*take) (void *ctx, int place, const rc_row *row), void *ctx);

/* ---- blind_upsert.c ---- */

/* Returns why ON CONFLICT DO UPDATE might leave another row than insert_mode "upsert", or NULL. */
extern const char *htable_blind_upsert_obstacle(const HtableModify *modify, const ModifyTableState *state, List *returning);

/* Returns the columns of SET whose stored cells may have another spelling. */
extern List *htable_blind_upsert_spelled_columns(const HtableMapping *mapping, const Bitmapset *set);

/* Reads the rows at these places, whose keys ascend, and gives the cells whose values stay their stored bytes. */
extern void htable_blind_upsert_keep_spellings(HtableModify *modify, const int *places, int n);

/* ---- conflict.c: ON CONFLICT DO UPDATE ---- */

/* Returns the lock modes of a DO UPDATE that sets these columns. */
extern int	htable_conflict_lock_modes(const HtableMapping *mapping, const Bitmapset *set);

/* May core hand over rows together?  And then looks them up together. */
extern bool htable_conflict_batches(const HtableConflict *conflict);
extern void htable_conflict_look(HtableModify *modify, TupleTableSlot **slots, int n);

extern void htable_conflict_end(HtableConflict *conflict);

/*
 * Is the row there?  It is changed then; *changed: what has become of it, NULL: nothing.
 * Errors: 21000.
 */
extern bool htable_conflict_update(HtableModify *modify, TupleTableSlot *proposed, TupleTableSlot **changed);

/* ---- insert_rows.c ---- */

extern HtableListener htable_insert_listener(HtableModify *modify);

/* The following take places of the batch in the order of their keys.  `states` is by place. */

/* Rows that exist, or come twice, are skipped or end the statement. */
extern void htable_insert_find_conflicts(HtableModify *modify, const int *order, int n, HtableRowState *states);
extern void htable_insert_batch(HtableModify *modify, const int *order, int n);
extern void htable_upsert_batch(HtableModify *modify, int *order, int n);

extern void htable_upsert_row(HtableModify *modify, int place, const HtableRowState *state);

/* The row is there: it is skipped, or ends the statement. */
extern void htable_insert_conflict(HtableModify *modify, int place);
extern void htable_insert_refuse_hidden(const HtableModify *modify, int place, int64 marker);

/* ---- changed_cells.c: what a row changes ---- */

/*
 * The cells that a row writes, and those that go: its nulls, and of what is there the
 * cells that it removes.  In the current memory context.
 */
extern void htable_net_make(const HtableEncoder *encoder, HtableRow *row, const rc_cell *there, int nthere,
							rc_netrow *change);

/* Raises 55000 if the row's cells or a delete marker would hide the change. */
extern void htable_update_check_visible(const HtableModify *modify, const rc_netrow *change, const rc_row *there, int64 marker);

/* Gives a time to the cells that have none, above what is there (as rc_netrow_mutations has it); the newest. */
extern int64 htable_net_stamp(rc_netrow *change, const rc_row *stored, int64 newest_marker);

/* Makes these the versions of a change.  It sorts them, and of two for one cell keeps the one that is compared. */
extern void htable_net_versions(rc_net_version *versions, int n, rc_netrow *change);

/* ---- insert_load.c: rows of a bulk load ---- */

/* Raises 0A000 if the statement could not be loaded with the result of an upsert, and begins the load. */
extern void htable_load_begin(HtableModify *modify, OnConflictAction on_conflict, const Bitmapset *named);

/* Refuses a row likewise. */
extern void htable_load_check_row(const HtableModify *modify, const HtableRow *row);

/* Adds a row, and markers for the versions that it replaces. */
extern void htable_load_row(HtableModify *modify, const HtableRow *row, const rc_cell *deletes, int ndeletes);

/* ---- insert_versions.c ---- */

extern void htable_insert_versions(HtableModify *modify, const int *order, int n);

/* Do the rows that are parts of one row of HBase go there as one change? */
extern bool htable_insert_is_one_change(const HtableModify *modify);

#endif							/* HTABLE_INSERT_H */
