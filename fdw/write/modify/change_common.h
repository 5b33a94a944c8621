/*
 * change_common.h
 *		Declarations shared by the files of UPDATE and DELETE.  change.c processes the rows, at once or at the end
 *		of the statement.  condition.c builds the conditions that a row is unchanged since it was read.
 */
#ifndef HTABLE_CHANGE_H
#define HTABLE_CHANGE_H

#include "insert_common.h"
#include "fdw/read/source/row_marks.h"
#include "fdw/read/decode/target.h"

/* An encoder for one set of updated columns, cached for the statement. */
typedef struct HtableChosenColumns
{
	Bitmapset  *attnos;
	HtableEncoder *encoder;
} HtableChosenColumns;

/*
 * Whether a statement that writes immediately (mode "through") is limited to conditions on a single cell, as older
 * region servers are; decided by the server of its first row.
 */
typedef enum HtableSingleCellConditionMode
{
	HTABLE_ONE_CELL_UNDECIDED,
	HTABLE_ONE_CELL_NO,			/* The server accepts filters as conditions, or one cell is always enough. */
	HTABLE_ONE_CELL_YES
} HtableSingleCellConditionMode;

/* State of an UPDATE or DELETE on one relation. */
struct HtableChange
{
	HtableTargetRel *target;
	HtableRowStore *store;		/* rows as they were read; NULL if none was read, and under EXPLAIN */
	AttrNumber	place_attno;	/* junk column "ctid" of the subplan: the old row's position in the row store */
	AttrNumber	row_attno;		/* junk column "wholerow"; InvalidAttrNumber if the row itself is passed */
	bool		joined;			/* The subplan is a join, and may return a row several times. */
	bool		awaits;			/* Wait for each row's outcome before processing the next row. */
	rc_net_families families;	/* families in which a row must have a cell to exist */
	HtableSingleCellConditionMode one_cell;
	bool		rechecks;		/* current_rows.c locks and rechecks the rows, with the next two fields. */
	HtableRowId table_id;
	List	   *assigned;		/* the attribute number for each of the subplan's new values */

	/* UPDATE only: */
	Bitmapset  *set;			/* columns that the statement assigns */
	List	   *merged_maps;	/* HtableColumn: maps of which only the changed members are written */
	rc_net_families used;		/* the families of target->read */
	bool		by_trigger;		/* A BEFORE ROW trigger may change columns that are not in `set`. */
	bool		shows_time;		/* RETURNING shows the timestamp. */
	int64		shown_time;		/* timestamp of the last row sent, for RETURNING */
	bool		stamps;			/* The statement chooses the cells' timestamps, instead of COMMIT. */
	List	   *chosen;			/* HtableChosenColumns: the encoders made so far */
	keymap_hash *twins;			/* other encodings of the new row keys, which must be unused; or NULL */
	/* New row keys, or NULL.  An entry's value is true while the row that had this key has not moved away. */
	keymap_hash *moved;
	HtableRows	rows;			/* current batch; the next three arrays have one element per row */
	int			batch_size;
	HtableStoredRow *stored;
	HtableEncoder **encoders;
	int64	   *markers;		/* timestamp of the newest delete marker that is known, or -1 */
	bool		unclear;		/* The delete markers of the batch's rows must be looked up before writing. */
	rc_bytes   *unchecked;		/* keys of rows that lose all cells that were read, in a memory context of their own */
	int			nunchecked;

	/* DELETE in shapes "versions" and "cells": the SQL rows ("parts") collected for one HBase row. */
	HtableStoredRow *parts;
	int			nparts;
	int			max_parts;
	int			part_cells;		/* total number of cells in `parts` */
	Size		part_bytes;		/* total size of the values that the conditions of `parts` compare */
	uint64		group;			/* rc_action.group shared by the SQL rows of one HBase row that are sent separately */
	bool		locks_cells;	/* Each part is a column, which the statement locks. */
	HtableWritePosition began_at;	/* With locks_cells: the writes before the statement has read any cell. */
};

/* ---- route.c ---- */

/* Like htable_route_add, with the condition that the row is unchanged since it was read.  Sets change->key. */
extern void htable_route_add_read(HtableModify *modify, const HtableStoredRow *stored,
								  HtableRowChange *change, int added);

/*
 * Does the statement write immediately (mode "through"), to a region server that can test only one cell of this row as
 * a condition?
 */
extern bool htable_server_tests_only_one_cell(const HtableModify *modify, rc_bytes key);

/* ---- change.c ---- */

/* Prepares to lock a row for a change of its key. */
extern void htable_change_before_key_lock(const HtableModify *modify, rc_bytes key);

/*
 * Updates the row at position `place` of the row store to the values in `slot`, and returns `slot`.
 * `old` has the old values.
 */
extern TupleTableSlot *htable_change_found(HtableModify *modify, TupleTableSlot *slot, const ItemPointerData *place,
										   TupleTableSlot *old);

/* ---- condition.c ---- */

/*
 * Adds to a change the conditions that its row exists and is unchanged since it was read, in the current memory
 * context.  With whole_maps, a member that is concurrently added to a map column may be a conflict, too.
 */
extern void htable_rely_on_row(const HtableModify *modify, const HtableStoredRow *stored, bool whole_maps,
							   rc_netrow *change);

/* Raises 40001 for a row that somebody has changed since the statement read it. */
extern void htable_change_raise_conflict(const HtableModify *modify, rc_bytes key) pg_attribute_noreturn();

/* ---- postpone.c ---- */

/*
 * Raises 0A000 if the row's region server can test only one cell as a condition, and that does not cover all that the
 * statement has read. If a later row might be refused for that reason, starts postponing writes to the end of the
 * statement.
 */
extern void htable_postpone_if_at_risk(HtableModify *modify, const HtableStoredRow *row);

/* ---- update.c ---- */

extern void htable_update_begin(HtableModify *modify);

/* Makes the UPDATE write only the changed members of the maps among these columns. */
extern void htable_update_merge_maps(HtableModify *modify, const List *attnos);

/*
 * Returns the columns to write for this row, valid until the next row: those that SET names or a trigger has changed,
 * except key, timestamp, TTL and map columns whose value is unchanged.  May raise 0A000.
 */
extern Bitmapset *htable_update_columns(HtableModify *modify, TupleTableSlot *slot,
										TupleTableSlot *plan_slot);

/* Does an UPDATE of the columns `attnos` change the row key? */
extern bool htable_update_moves(const HtableModify *modify, Bitmapset *attnos);

/* Does `attnos` contain a column that UPDATE must write or refuse? */
extern bool htable_update_writes(const HtableModify *modify, Bitmapset *attnos);

/* Updates the columns `attnos` of the row at position `place` of the row store. */
extern void htable_update_row(HtableModify *modify, TupleTableSlot *slot,
							  const ItemPointerData *place, Bitmapset *attnos);
extern void htable_update_flush(HtableModify *modify);

/*
 * Updates the columns that the statement sets; the slot has values only for those.  If `looked` is true, `marker` is
 * the timestamp of the row's newest delete marker, or -1 if it has none.
 */
extern void htable_update_seen(HtableModify *modify, TupleTableSlot *slot, const ItemPointerData *place, int64 marker,
							   bool looked);

/* ---- last_cell.c ---- */

/* Raises an error if a row of the batch loses its last cell.  That may be left to htable_last_cell_check_batch. */
extern void htable_last_cell_check_row(const HtableModify *modify, int place);
extern void htable_last_cell_check_batch(const HtableModify *modify);

/* ---- update_key.c: UPDATE of the row key ---- */

/*
 * Writes the slot's row, with all its other cells in HBase, under its new row key, and deletes the old row.
 * Errors: 23505.
 */
extern void htable_rekey_row(HtableModify *modify, TupleTableSlot *slot, const ItemPointerData *place,
							HtableEncoder *encoder);

/* Has the statement moved another row to this key, while the key's original row has not been changed yet? */
extern bool htable_rekey_has_arrived(const HtableModify *modify, rc_bytes updated_to_key);

/* Raises 23505 at the end of the statement if a row was moved to a key whose original row still exists. */
extern void htable_rekey_end(HtableModify *modify);

/* ---- delete.c ---- */

extern void htable_delete_row(HtableModify *modify, const ItemPointerData *place);
extern void htable_delete_flush(HtableModify *modify);

#endif							/* HTABLE_CHANGE_H */
