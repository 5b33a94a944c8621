/*
 * change_common.h
 *		The files of UPDATE and DELETE share these declarations.  change.c takes the rows, at once or at the
 *		statement's end.  condition.c says what must still be as it was read.
 */
#ifndef HTABLE_CHANGE_H
#define HTABLE_CHANGE_H

#include "insert_common.h"
#include "fdw/source/row_marks.h"
#include "fdw/decode/target.h"

/* This is an encoder of some columns. */
typedef struct HtableChosenColumns
{
	Bitmapset  *attnos;
	HtableEncoder *encoder;
} HtableChosenColumns;

/* This is what a statement in mode "through" knows of the region server of its first row. */
typedef enum HtableOneCell
{
	HTABLE_ONE_CELL_UNDECIDED,
	HTABLE_ONE_CELL_NO,			/* It tests filters, or the statement needs none that one cell cannot replace. */
	HTABLE_ONE_CELL_YES
} HtableOneCell;

struct HtableChange
{
	HtableTargetRel *target;
	HtableRowStore *store;		/* It is NULL if no row was read, and under EXPLAIN. */
	AttrNumber	place_attno;	/* This and the next are junk columns of the plan below. */
	AttrNumber	row_attno;		/* It is InvalidAttrNumber if the row itself is handed over. */
	bool		joined;			/* A row may come several times. */
	bool		awaits;			/* Each row has its outcome before the next one comes. */
	rc_net_families families;	/* The row must have a cell in these. */
	HtableOneCell one_cell;

	/* These belong to UPDATE. */
	Bitmapset  *set;			/* The statement writes these columns. */
	bool		by_trigger;		/* A trigger may have changed others. */
	bool		shows_time;		/* RETURNING shows the timestamp. */
	int64		shown_time;		/* This is that of the row that was sent last. */
	bool		stamps;			/* Cells get their times here, and not at COMMIT. */
	List	   *chosen;			/* These are the HtableChosenColumns so far. */
	keymap_hash *twins;			/* Other spellings of the new keys, which no row may have; or NULL. */
	keymap_hash *moved;			/* New keys of rows, or NULL.  A value is true while the key's own row has not moved away. */
	HtableRows	rows;			/* This is the current batch; the next fields describe its rows. */
	int			batch_size;
	HtableStoredRow *stored;
	HtableEncoder **encoders;
	bool		unclear;		/* Delete markers must be looked for. */

	/* In shapes versions and cells, DELETE collects the parts of one HBase row here. */
	HtableStoredRow *parts;
	int			nparts;
	int			max_parts;
	int			part_cells;		/* They have so many cells in all. */
	Size		part_bytes;		/* Their compared values have so many bytes. */
	uint64		group;			/* This is rc_action.group of parts that are changes of their own. */
};

/* ---- route.c ---- */

/* As htable_route_add, under the condition that the row is as it was read.  It fills in the key. */
extern void htable_route_add_read(HtableModify *modify, const HtableStoredRow *stored, HtableRowChange *change, int added);

/* Would the statement itself send this row to a region server that takes no filter as a condition? */
extern bool htable_route_tests_one_cell(const HtableModify *modify, rc_bytes key);

/* ---- change.c ---- */

/* Updates a row that is in the store, and in `old` as it was; gives back the slot. */
extern TupleTableSlot *htable_change_found(HtableModify *modify, TupleTableSlot *slot, const ItemPointerData *place,
										   TupleTableSlot *old);

/* ---- condition.c ---- */

/*
 * Gives a change the conditions that its row exists and is as it was read, in the current memory context.  With
 * whole_maps, a member that somebody adds to a map meanwhile may be a conflict, too.
 */
extern void htable_rely_on_row(const HtableModify *modify, const HtableStoredRow *stored, bool whole_maps, rc_netrow *change);

/* Raises 40001 for a row that somebody has changed since the statement read it. */
extern void htable_change_raise_conflict(const HtableModify *modify, rc_bytes key) pg_attribute_noreturn();

/* ---- postpone.c ---- */

/*
 * Raises 0A000 for a row whose server cannot test what the statement has read of it.  Begins to postpone rows if
 * later ones may be refused so.
 */
extern void htable_postpone_if_at_risk(HtableModify *modify, const HtableStoredRow *row);

/* ---- update.c ---- */

extern void htable_update_begin(HtableModify *modify);

/*
 * Returns the columns that the row writes, until the next row.  They are those that are set or that a trigger
 * has changed, but no key, time, ttl or map that is as it was read.  It may raise 0A000.
 */
extern Bitmapset *htable_update_columns(HtableModify *modify, TupleTableSlot *slot,
										TupleTableSlot *plan_slot);

/* Do these columns give the row another key? */
extern bool htable_update_moves(const HtableModify *modify, Bitmapset *attnos);

/* Is there something to write in these columns, or to refuse? */
extern bool htable_update_writes(const HtableModify *modify, Bitmapset *attnos);

/* Changes a row in these columns. */
extern void htable_update_row(HtableModify *modify, TupleTableSlot *slot,
							  const ItemPointerData *place, Bitmapset *attnos);
extern void htable_update_flush(HtableModify *modify);

/*
 * Changes a row in the columns that the statement sets, of which the slot has no others.  If `looked` is true,
 * `marker` is the time of the row's newest delete marker, or -1.
 */
extern void htable_update_seen(HtableModify *modify, TupleTableSlot *slot, const ItemPointerData *place, int64 marker,
							   bool looked);

/* ---- move.c: rows that get another key ---- */

/* Writes the row in the slot, and what else HBase has of it, under its new key, and deletes the old one.  Errors: 23505. */
extern void htable_move_row(HtableModify *modify, TupleTableSlot *slot, const ItemPointerData *place,
							HtableEncoder *encoder);

/* Has another row come to the key, whose own row has not been changed yet? */
extern bool htable_move_came(const HtableModify *modify, rc_bytes key);

/* Raises 23505 at the statement's end if a row is still at a key to which another one has come. */
extern void htable_move_end(HtableModify *modify);

/* ---- delete.c ---- */

extern void htable_delete_row(HtableModify *modify, const ItemPointerData *place);
extern void htable_delete_flush(HtableModify *modify);

#endif							/* HTABLE_CHANGE_H */
