/*
 * row_hash.h
 *		Stores rows of HBase by a hash value, in memory and temporary files.
 *
 * All rows are added first.  Then the rows with a given hash value can be read, any number of times, in the order in
 * which they were added.
 */
#ifndef HTABLE_ROW_HASH_H
#define HTABLE_ROW_HASH_H

#include "fdw/core/base/base.h"

typedef struct HtableRowHash HtableRowHash;

/* Wildcard hash value: rows that are added with it are returned by every lookup. */
#define HTABLE_HASH_MATCHING_ANY_LOOKUP		0

/* Makes an index in the current memory context, which must live until htable_row_hash_end. */
extern HtableRowHash *htable_row_hash_make(void);

/* Adds a copy of the row, and returns the total bytes of all rows added so far. */
extern uint64 htable_row_hash_add_row(HtableRowHash *index, uint32 hash, const rc_row *row);
extern void htable_row_hash_finish_adding(HtableRowHash *index);

/* Starts a lookup of the rows with this hash value.  htable_row_hash_finish_adding must have been called. */
extern void htable_row_hash_start_lookup(HtableRowHash *index, uint32 hash);

/* Returns the lookup's next row, which is valid until the next call, or NULL at the end. */
extern const rc_row *htable_row_hash_next_match(HtableRowHash *index);

/* Closes the index's temporary files. */
extern void htable_row_hash_end(HtableRowHash *index);

#endif							/* HTABLE_ROW_HASH_H */
