/*
 * prefetch.h
 *		Caches the locations of many regions with one scan of hbase:meta.
 *
 * A client has at most one prefetch in flight per table, and all its lookups of that table wait for it.  Whichever
 * lookup is stepped first processes the response, so none depends on a suspended operation.
 */
#ifndef RC_PREFETCH_H
#define RC_PREFETCH_H

#include "metascan.h"

/* Maximum rows of hbase:meta read by one prefetch; about 750 kB. */
#define RC_PREFETCH_ROWS	1000

typedef enum rc_prefetch_outcome
{
	RC_PREFETCH_PENDING,
	RC_PREFETCH_COMPLETE,		/* the whole requested key range was read */
	RC_PREFETCH_PARTIAL,		/* a limit was reached before the end of the key range */
	RC_PREFETCH_OVERLAP,		/* two regions in hbase:meta overlap */
	RC_PREFETCH_UNCHECKED,		/* nothing was cached, because the cluster may be HBase 1.x */
	RC_PREFETCH_CALL_FAILED,	/* the RPC failed; see rc_prefetch.error */
	RC_PREFETCH_FAILED			/* failed, and a retry would not help; see rc_prefetch.error */
} rc_prefetch_outcome;

typedef struct rc_prefetch
{
	struct rc_prefetch *next;
	rc_client  *client;
	int			refs;
	rc_buf		table;
	rc_buf		bound;			/* key whose region completes the prefetch; empty means the table's end */
	uint32_t	rows;
	rc_metascan *scan;			/* NULL once the outcome is known */
	rc_prefetch_outcome outcome;
	rc_error	error;
} rc_prefetch;

/* Returns the table's prefetch that is in flight, with a reference, or NULL. */
extern rc_prefetch *rc_prefetch_join(rc_client *client, rc_bytes table);

/*
 * Starts a prefetch of query->rows rows, or more if the previous prefetches were partial.  When it ends, it releases
 * the client's claim on the table (shared_cache.h).  Returns NULL if out of memory.
 */
extern rc_prefetch *rc_prefetch_begin(const rc_server_name *server, const rc_meta_query *query, rc_retry *retry);

extern rc_prefetch_outcome rc_prefetch_step(rc_prefetch *prefetch);

/* Releases a reference to the prefetch.  Releasing the last one abandons the RPC.  NULL is allowed. */
extern void rc_prefetch_leave(rc_prefetch *prefetch);

#endif							/* RC_PREFETCH_H */
