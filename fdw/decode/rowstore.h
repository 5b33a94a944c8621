/*
 * rowstore.h
 *		Stores the rows that a statement is about to change, as they were read.
 */
#ifndef HTABLE_ROWSTORE_H
#define HTABLE_ROWSTORE_H

#include "decoder.h"

#include "storage/itemptr.h"

/*
 * An UPDATE or DELETE must know more of a row than SQL shows: its key as it is in HBase, and the timestamps
 * and bytes of some cells.  The scan puts these here, and the row carries its place in the junk column ctid.
 * What exceeds work_mem goes to a temporary file.  The end of the scan closes it, since core ends the writing
 * node before that.
 */
typedef struct HtableRowStore HtableRowStore;

#define HTABLE_PLACES	(UINT64CONST(1) << 47)

typedef struct HtableStoredRow
{
	rc_bytes	key;
	int64		others;			/* This is the newest time of the cells that the statement does not write, or -1. */
	int64		since;			/* Older cells belong to an expired row; 0 means that there are none. */
	rc_cell    *cells;			/* One of type RC_CELL_DELETE_FAMILY stands for a time of a family's cells. */
	int			ncells;
	int			nputs;			/* So many cells of HBase come first, in its order. */
} HtableStoredRow;

/* Returns the store of a range table entry in the query that `owner` belongs to.  Without `make` it may be NULL. */
extern HtableRowStore *htable_rowstore_find(MemoryContext owner, Index rti, bool make);

/* Closes the file of a store, which may be NULL.  Nothing may be asked of it afterwards. */
extern void htable_rowstore_end(HtableRowStore *store);

/* Says that no place so far is needed any more, so that later rows take their memory. */
extern void htable_rowstore_reuse(HtableRowStore *store);

/* These begin a row, add its cells, and return its place.  A value whose data is NULL is not stored. */
extern void htable_rowstore_begin(HtableRowStore *store, rc_bytes key);
extern void htable_rowstore_add(HtableRowStore *store, rc_bytes family, rc_bytes qualifier,
								uint64 timestamp, uint8 type, rc_bytes value);
extern ItemPointerData htable_rowstore_finish(HtableRowStore *store, int64 others, int64 since);

/* Returns the row at a place, in the current memory context. */
extern HtableStoredRow htable_rowstore_get(HtableRowStore *store, const ItemPointerData *place);

/*
 * Did the row come before, from whichever place?  If not, it has come now.  With `by_key` one key is one row;
 * otherwise several parts of a row have the same key.
 */
extern bool htable_rowstore_came_before(HtableRowStore *store, const ItemPointerData *place,
										bool by_key);

/* Returns the stored cell of a column, or NULL. */
extern const rc_cell *htable_rowstore_cell(const HtableStoredRow *row, rc_bytes family,
										   rc_bytes qualifier);

#endif							/* HTABLE_ROWSTORE_H */
