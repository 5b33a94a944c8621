/*
 * multiget.h
 *		Fetches rows by key, with Get and Multi requests.
 */
#ifndef RC_MULTI_H
#define RC_MULTI_H

#include "readspec.h"
#include "regionclient/base/retry.h"

/*
 * Maximum Gets per Multi.  A server refuses about 1600, because it charges each a 64 KiB block against
 * hbase.server.scanner.max.result.size.
 */
#define RC_MULTI_MAX	1000

typedef struct rc_multi rc_multi;

/*
 * Creates a reader for n single-key ranges, which must outlive it.  Rows are returned in the order given, or last to
 * first if spec->reversed.  Statistics are added to *stats.  Returns NULL if out of memory.
 */
extern rc_multi *rc_multi_create(const rc_readspec *spec, const rc_range *points, size_t n,
								 rc_scanner_stats *stats);

/*
 * Returns RC_OK with the next row (NULL at the end), RC_AGAIN, or an error.  No row is returned until all have
 * arrived.  The row is valid until the next step.
 */
extern rc_status rc_multi_step(rc_multi *multi, rc_retry *retry,
							   const rc_row **row, rc_error *err);

/* Returns the total size of the responses received so far. */
extern size_t rc_multi_bytes(const rc_multi *multi);

/* Closes the reader.  Outstanding responses are discarded, since a Multi, unlike a scan, cannot be stopped. */
extern void rc_multi_close(rc_multi *multi);

#endif							/* RC_MULTI_H */
