/*
 * row_marks.h
 *		Row marks: locks that keep rows unchanged from their read until COMMIT.
 */
#ifndef HTABLE_ROW_MARKS_H
#define HTABLE_ROW_MARKS_H

#include "source.h"
#include "fdw/read/decode/rowstore.h"

/* Releases a statement's provisional locks on the rows that it has neither changed nor returned. */
extern void htable_row_marks_release(const EState *estate);

/*
 * Returns the COMMIT condition that a map column has no members besides the given cells.  The result points into the
 * cells.
 */
extern rc_net_scope htable_map_scope(const HtableColumn *map, const rc_cell *cells, int ncells, int64 since);

/* Returns the row lock mode of FOR UPDATE, FOR SHARE and so on, or 0 without such a clause. */
extern int	htable_lock_mode_of_clause(LockClauseStrength strength);

/*
 * Makes the existence and the decoded values of the decoder's row a condition of COMMIT.  FOR KEY SHARE requires only
 * its existence.  Cells with a timestamp before `since` count as expired.
 */
extern void htable_require_locked_row_at_commit(const HtableDecoder *decoder, const EState *estate, Oid userid,
												int lock_mode, int64 since);

/* Reads the current versions of rows that a scan has stored.  A row without cells has been deleted. */
extern const rc_row *htable_reread_rows(HtableSource *reader, const rc_bytes *keys, int n);

/* Stores such a version in the slot, with a new ctid, or clears the slot.  Returns whether the row has changed. */
extern bool htable_decode_reread_row(const HtableStoredRow *stored, const rc_row *row, TupleTableSlot *slot);

/* Raises 40001 for a row that may still qualify under a new key, which nothing records. */
extern void htable_raise_moved_row(const HtableMapping *mapping) pg_attribute_noreturn();

extern RowMarkType htableGetForeignRowMarkType(RangeTblEntry *rte, LockClauseStrength strength);
extern void htableRefetchForeignRow(EState *estate, ExecRowMark *erm, Datum rowid, TupleTableSlot *slot, bool *updated);

/* Adds to EXPLAIN why SELECT ... FOR UPDATE or FOR SHARE cannot lock its rows early, and so reads them twice. */
extern void htable_row_marks_explain(const HtableScanDesc *desc, ExplainState *es);

#endif							/* HTABLE_ROW_MARKS_H */
