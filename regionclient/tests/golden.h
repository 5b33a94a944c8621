/*
 * golden.h
 *		Helpers shared by the unit tests: captured RPC exchanges, hex strings, and an rc_host that can run out of
 *		memory.
 */
#ifndef GOLDEN_H
#define GOLDEN_H

#include "regionclient/base/bytes.h"

/* Finds the directory of test vectors: argv[1], HTABLE_TEST_VECTORS, or the source tree. */
extern void golden_init(int argc, char **argv);

/* Returns the path of a file of test vectors; valid until the next call. */
extern const char *golden_path(const char *file);

/*
 * The index-th line that begins with `direction` ('>', '<' or '=') of an
 * exchange in frames.txt.  The test ends when there is none.
 */
extern rc_bytes golden_line(const char *exchange, char direction, int index);

/* Iterates over all lines of a direction in frames.txt.  Returns false when there are no more. */
extern bool golden_next(char direction, size_t *position, rc_bytes *line);

/* Returns the bytes of a hex string, skipping blanks.  They stay allocated until the program ends. */
extern rc_bytes golden_hex(const char *hex);

/* Copies bytes into a block of exactly their size, so that ASan detects any overrun.  Free it with golden_free. */
extern rc_bytes golden_exact(rc_bytes in);
extern void golden_free(rc_bytes exact);

/*
 * An rc_host that uses malloc.  Allocation number test_host_fail_at (counted from 0; negative = none) and all later
 * allocations return NULL.  test_host_live counts the blocks not yet freed.
 */
extern rc_host test_host;
extern long test_host_fail_at;
extern long test_host_calls;
extern long test_host_live;

/* Restarts the count of allocations, and makes the n-th and all later allocations fail. */
extern void test_host_fail(long n);

/* Appends a cell, failing when its parts are too long. */
extern void rc_cell_put(rc_buf *out, const rc_cell *cell);

#endif							/* GOLDEN_H */
