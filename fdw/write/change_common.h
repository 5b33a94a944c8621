/*
 * change_common.h
 *		The files of UPDATE and DELETE share these declarations.  change.c takes the rows, at once or at the
 *		statement's end.  condition.c says what must still be as it was read, and refusal_recheck.c whether a
 *		refusal was right.  one_cell.c serves region servers that test only one cell.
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

/* The parts of a row at these places are compared together. */
typedef struct HtableJoinedParts
{
	int			n;
	uint64		places[FLEXIBLE_ARRAY_MEMBER];
} HtableJoinedParts;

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
	HtableListener listener;
	rc_condition exists;		/* It holds if the row has a cell in the declared families. */
	int64		conflicts;
	HtableOneCell one_cell;

	/* These belong to UPDATE. */
	Bitmapset  *set;			/* The statement writes these columns. */
	bool		by_trigger;		/* A trigger may have changed others. */
	bool		shows_time;		/* RETURNING shows the timestamp. */
	int64		shown_time;		/* This is that of the row that was sent last. */
	bool		stamps;			/* Cells get their times here, and not at COMMIT. */
	List	   *chosen;			/* These are the HtableChosenColumns so far. */
	struct movedkeys_hash *moved;	/* It is NULL until a row gets another key (move.c). */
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
	List	   *joined_parts;	/* These HtableJoinedParts were sent together. */

	/* These rows are sent at the statement's end. */
	Tuplestorestate *held;		/* It is NULL if they are sent as they come. */
	Tuplestorestate *held_places;
	TupleTableSlot *held_slot;
	TupleTableSlot *held_place;
};

/* A DELETE of whole rows has a guard, unless its own statement may write new cells into them first. */
static inline bool
htable_delete_is_guarded(const HtableModify *modify)
{
	return modify->operation == CMD_DELETE && modify->mapping->options->shape == HTABLE_SHAPE_ROW && !modify->writes_twice;
}

/* ---- change.c ---- */

/* Raises 40001 for a row that somebody has changed since the statement read it. */
extern void htable_change_raise_conflict(const HtableModify *modify, rc_bytes key) pg_attribute_noreturn();

/* Begins an UPDATE of rows that no plan hands over, but that the statement itself finds. */
extern void htable_change_begin_found(HtableModify *modify, List *planned);

/* Changes such a row, which is in the store, and in `old` as it was; gives back the slot. */
extern TupleTableSlot *htable_change_found(HtableModify *modify, TupleTableSlot *slot, const ItemPointerData *place,
										   TupleTableSlot *old);

/* ---- condition.c ---- */

/*
 * Sends an action on a row, under the condition that the row is as it was read.  It sets the action's row, key
 * and condition.  `time` is as in htable_condition_make.
 */
extern void htable_change_send(HtableModify *modify, const HtableStoredRow *row, int64 time,
							   rc_action *action);

/*
 * Returns the condition that the row is as it was read, in the current memory context.  Only cells of `time`
 * count, unless that is -1.
 */
extern rc_condition htable_condition_make(const HtableModify *modify, const HtableStoredRow *row,
										  int64 time);

/* Finds the row's compared columns in the current memory context, and returns their number. */
extern int	htable_condition_columns(const HtableModify *modify, const HtableStoredRow *row,
									 HtableCompared **columns);

/* Returns that condition for these columns of the row, which it uses up. */
extern rc_condition htable_condition_of(const HtableModify *modify, const HtableStoredRow *row,
										HtableCompared *columns, int n, int64 time);

/* ---- delete.c and refusal_recheck.c: parts of a row that go together ---- */

/* Returns the cells of the parts as one row. */
extern HtableStoredRow htable_join_parts(const HtableStoredRow *parts, int n);

/* Are values compared in a DELETE of parts?  Then the parts' times must be told apart. */
extern bool htable_delete_compares(const HtableTargetRel *target);

/* ---- one_cell.c: mode "through" on region servers before HBase 2.3 ---- */

/* Does the region server of this row take a filter as a condition? */
extern bool htable_one_cell_tests_filters(const HtableModify *modify, rc_bytes key);

/*
 * Raises 0A000 for a row whose server cannot test what the statement has read of it.  Returns
 * true if later rows may be refused so, and none may therefore be sent before the statement ends.
 */
extern bool htable_one_cell_admit(HtableModify *modify, const ItemPointerData *place);

/*
 * Returns the test of one cell for a row that was read again as `now`, or a condition of kind
 * RC_CONDITION_NONE if it has changed.  `columns` are those that are compared.  Errors: 0A000.
 */
extern rc_condition htable_one_cell_condition(const HtableModify *modify, const HtableStoredRow *row,
											  const HtableCompared *columns, int n, const rc_row *now);

/* ---- refusal_recheck.c ---- */

/* This is HtableListener.recheck of UPDATE and DELETE, whose actions are numbered by the places of their rows. */
extern void htable_recheck_refusals(void *ctx, const HtableRefusal *refusals, int n, rc_condition *again);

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

/* This is a callback of HtableRoute. */
extern void htable_update_send(HtableModify *modify, const HtableStoredRow *stored, rc_netrow *change, int64 marker);

/* ---- move.c: rows that get another key ---- */

/* Writes the row in the slot, and what else HBase has of it, under its new key, and deletes the old one.  Errors: 23505. */
extern void htable_move_row(HtableModify *modify, TupleTableSlot *slot, const ItemPointerData *place,
							HtableEncoder *encoder);

/* Has another row come to the key, whose own row has not been changed yet? */
extern bool htable_move_came(const HtableModify *modify, rc_bytes key);

/* Raises 23505 at the statement's end if a row is still at a key to which another one has come. */
extern void htable_move_end(HtableModify *modify);

/* ---- pending_rows.c: the same, to wait for COMMIT ---- */

/* This is a callback of HtableRoute.  The change gets its conditions here. */
extern void htable_wait_update(HtableModify *modify, const HtableStoredRow *stored, rc_netrow *change, int64 marker);
extern void htable_wait_delete(HtableModify *modify, const HtableStoredRow *stored);

/* ---- pending_versions.c ---- */

/* This is a callback of HtableRoute. */
extern void htable_wait_delete_parts(HtableModify *modify, const HtableStoredRow *all, bool timed);

/* ---- delete.c ---- */

extern void htable_delete_row(HtableModify *modify, const ItemPointerData *place);
extern void htable_delete_flush(HtableModify *modify);

/* This is a callback of HtableRoute. */
extern void htable_delete_send(HtableModify *modify, const HtableStoredRow *stored);
extern void htable_delete_send_parts(HtableModify *modify, const HtableStoredRow *all, bool timed);

#endif							/* HTABLE_CHANGE_H */
