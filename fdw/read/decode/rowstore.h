/*
 * rowstore.h
 *		Stores the rows that a statement is about to change, as they were read.
 */
#ifndef HTABLE_ROWSTORE_H
#define HTABLE_ROWSTORE_H

#include "decoder.h"

#include "storage/itemptr.h"

/*
 * An UPDATE or DELETE must know more of a row than SQL shows: its row key in HBase, and the timestamps and bytes of
 * some cells.  The scan saves them in a row store, and the junk column ctid carries the row's offset in that store.
 * Data beyond work_mem goes to a temporary file.  The end of the scan closes the file, since PostgreSQL ends the
 * writing node before the scan.
 */
typedef struct HtableRowStore HtableRowStore;

/* Exclusive upper bound of the offsets in a row store, which must fit into a ctid. */
#define HTABLE_PLACES	(UINT64CONST(1) << 47)

typedef struct HtableStoredRow
{
	rc_bytes	key;
	/* Newest timestamp of the cells that the statement does not write; in shape "cells", of another version.  Or -1. */
	int64		others;
	int64		since;			/* Cells before this timestamp belong to an expired row; 0 if there are none. */
	/* A cell of type RC_CELL_DELETE_FAMILY only records a timestamp of its family's cells. */
	rc_cell    *cells;
	int			ncells;
	int			nputs;			/* Number of leading entries of `cells` that are real cells, in HBase's order. */
	struct HtableSource *reader;	/* The stage that can read the row again. */
	uint64		read_at;		/* The htable_write_clock before the row was read. */
} HtableStoredRow;

/*
 * Returns the row store of a range table entry in the query that `owner` belongs to. If there is none, creates it if
 * `make` is true, and otherwise returns NULL.
 */
extern HtableRowStore *htable_rowstore_find(MemoryContext owner, Index rti, bool make);

/* Closes the file of a store, which may be NULL.  The store must not be used afterwards. */
extern void htable_rowstore_end(HtableRowStore *store);

/* Declares that the rows stored so far are no longer needed, so that later rows can reuse their memory. */
extern void htable_rowstore_reuse(HtableRowStore *store);

/* Sets the fields `reader` and `read_at` of the rows that are stored from now on. */
extern void htable_rowstore_begin_read(HtableRowStore *store, struct HtableSource *reader, uint64 read_at);

/* Lowers `read_at` until the next htable_rowstore_begin_read, since a row is older than its read. */
extern void htable_rowstore_backdate_read(HtableRowStore *store, uint64 read_at);

/*
 * To store a row, call begin, add for each cell, and finish, which returns the row's ctid.  A value whose data is NULL
 * is not stored.
 */
extern void htable_rowstore_begin(HtableRowStore *store, rc_bytes key);
extern void htable_rowstore_add(HtableRowStore *store, rc_bytes family, rc_bytes qualifier,
								uint64 timestamp, uint8 type, rc_bytes value);
extern ItemPointerData htable_rowstore_finish(HtableRowStore *store, int64 others, int64 since);

/* Returns the stored row with this ctid, in the current memory context. */
extern HtableStoredRow htable_rowstore_get(HtableRowStore *store, const ItemPointerData *tid);

/*
 * Marks the row as seen, and returns true if it was seen before, under any ctid.  With `by_key`, the row key identifies
 * a row; otherwise several SQL rows may have the same row key.
 */
extern bool htable_rowstore_came_before(HtableRowStore *store, const ItemPointerData *tid,
										bool by_key);

/* Returns the stored cell of a column, or NULL. */
extern const rc_cell *htable_rowstore_cell(const HtableStoredRow *row, rc_bytes family,
										   rc_bytes qualifier);

#endif							/* HTABLE_ROWSTORE_H */
