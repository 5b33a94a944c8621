/*
 * row_hash.h
 *		Stores rows of HBase by a hash value, in memory and temporary files.
 *
 * All rows are added first.  Then the rows with a given hash value can be read, any number of times, in the order in
 * which they were added.
 */
#ifndef HTABLE_ROW_HASH_H
#define HTABLE_ROW_HASH_H

#include "fdw/base/base.h"

typedef struct HtableRowIndex HtableRowIndex;

/* Wildcard hash value: rows that are added with it are returned by every lookup. */
#define HTABLE_HASH_MATCHING_ANY_LOOKUP		0

/* Makes an index in the current memory context, which must live until htable_rowindex_end. */
extern HtableRowIndex *htable_rowindex_make(void);

/* Adds a copy of the row, and returns the total bytes of all rows added so far. */
extern uint64 htable_rowindex_add_row(HtableRowIndex *index, uint32 hash, const rc_row *row);
extern void htable_rowindex_finish_adding(HtableRowIndex *index);

/* Starts a lookup of the rows with this hash value.  htable_rowindex_finish_adding must have been called. */
extern void htable_rowindex_start_lookup(HtableRowIndex *index, uint32 hash);

/* Returns the lookup's next row, which is valid until the next call, or NULL at the end. */
extern const rc_row *htable_rowindex_next_match(HtableRowIndex *index);

/* Closes the index's temporary files. */
extern void htable_rowindex_end(HtableRowIndex *index);

#endif							/* HTABLE_ROW_HASH_H */
