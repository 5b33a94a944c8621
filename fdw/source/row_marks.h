/*
 * row_marks.h
 *		Rows that must stay as they are read until COMMIT.
 */
#ifndef HTABLE_ROW_MARKS_H
#define HTABLE_ROW_MARKS_H

#include "source.h"

/* Releases the rows that a statement has reserved, but has neither changed nor returned. */
extern void htable_row_marks_release(const EState *estate);

/* Returns the condition that a map has no members besides these cells, which must live as long as the result. */
extern rc_net_scope htable_map_scope(const HtableColumn *map, const rc_cell *cells, int ncells, int64 since);

extern RowMarkType htableGetForeignRowMarkType(RangeTblEntry *rte, LockClauseStrength strength);
extern void htableRefetchForeignRow(EState *estate, ExecRowMark *erm, Datum place, TupleTableSlot *slot, bool *updated);

/* Shows why FOR UPDATE and the like read their rows twice. */
extern void htable_row_marks_explain(const HtableScanDesc *desc, ExplainState *es);

#endif							/* HTABLE_ROW_MARKS_H */
