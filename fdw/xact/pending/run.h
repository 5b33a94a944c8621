/*
 * run.h
 *		Sorted runs: temporary files of changed rows that do not fit into memory.
 *
 * A run is written once in ascending key order, and can be read in that order from any key.  Memory holds the first
 * key of each block of about 64 kB, and a Bloom filter that rules out most absent keys.
 */
#ifndef HTABLE_RUN_H
#define HTABLE_RUN_H

#include "fdw/core/base/base.h"

typedef struct HtableRun HtableRun;

/* A record of a run: a row key, and data that only the caller interprets. */
typedef struct HtableRunRecord
{
	rc_bytes	key;
	rc_bytes	data;
} HtableRunRecord;

/* Creates a run for about `expected` records in the current memory context.  Its file belongs to the transaction. */
extern HtableRun *htable_create_sorted_run(int64 expected);
extern void htable_append_to_sorted_run(HtableRun *run, rc_bytes key, rc_bytes data);
extern void htable_finish_writing_run(HtableRun *run);
extern int64 htable_run_record_count(const HtableRun *run);

/* Returns true only if the key is not in the run.  Recognizes nearly all absent keys, without reading the file. */
extern bool htable_run_surely_lacks_key(const HtableRun *run, rc_bytes key);

/* Closes and removes the run's temporary file. */
extern void htable_run_close(HtableRun *run);

/* Positions the run at the first record whose key is not less than `key`. */
extern void htable_run_seek(HtableRun *run, rc_bytes key);

/* Returns the key at the run's position without reading the file; false at the end of the run. */
extern bool htable_run_next_key(const HtableRun *run, rc_bytes *key);

/* Returns the record at the run's position if it has this key.  Both results are valid until the run moves. */
extern bool htable_run_peek(HtableRun *run, rc_bytes key, HtableRunRecord *record);
extern void htable_run_advance(HtableRun *run);

/*
 * Sets *bound to the greatest first key of a block that is less than `key`; an empty `key` means the end of the
 * run.  Returns false if there is no such block.
 */
extern bool htable_run_block_key_before(const HtableRun *run, rc_bytes key, rc_bytes *bound);

#endif							/* HTABLE_RUN_H */
