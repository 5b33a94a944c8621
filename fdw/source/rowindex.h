/*
 * rowindex.h
 *		Stores rows of HBase by a hash value, in memory and temporary files.
 *
 * All rows are added first.  Then those of a value are read, any number of times, in the order in which they
 * were added.
 */
#ifndef HTABLE_ROWINDEX_H
#define HTABLE_ROWINDEX_H

#include "fdw/base/base.h"

typedef struct HtableRowIndex HtableRowIndex;

/* Rows with this value come along with those of every other. */
#define HTABLE_HASH_ANY		0

/* Makes an index in the current memory context, which must live until htable_rowindex_end. */
extern HtableRowIndex *htable_rowindex_make(void);

/* Returns the bytes of all rows so far. */
extern uint64 htable_rowindex_add(HtableRowIndex *index, uint32 hash, const rc_row *row);
extern void htable_rowindex_finish(HtableRowIndex *index);

extern void htable_rowindex_find(HtableRowIndex *index, uint32 hash);

/* Returns a row that is valid until the next call, or NULL at the end. */
extern const rc_row *htable_rowindex_next(HtableRowIndex *index);

/* Closes its files. */
extern void htable_rowindex_end(HtableRowIndex *index);

#endif							/* HTABLE_ROWINDEX_H */
