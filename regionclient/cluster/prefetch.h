/*
 * prefetch.h
 *		Reads the locations of many regions into the cache by one call of hbase:meta.
 *
 * A client has one prefetch of a table in flight, for which all of its lookups wait.  Whichever of
 * them is stepped first takes in the answer, so none depends on an operation that is at rest.
 */
#ifndef RC_PREFETCH_H
#define RC_PREFETCH_H

#include "metascan.h"

/* One call reads at most so many rows, which are about 750 kB. */
#define RC_PREFETCH_ROWS	1000

typedef enum rc_prefetch_outcome
{
	RC_PREFETCH_PENDING,
	RC_PREFETCH_COMPLETE,		/* It has read all that it was to read. */
	RC_PREFETCH_PARTIAL,		/* It has read as many rows as it could. */
	RC_PREFETCH_OVERLAP,		/* Two regions in hbase:meta have a key in common. */
	RC_PREFETCH_UNCHECKED,		/* Nothing was taken in, because the cluster may be HBase 1.x. */
	RC_PREFETCH_CALL_FAILED,	/* The error says why, as it does for the next. */
	RC_PREFETCH_FAILED			/* No other try would help. */
} rc_prefetch_outcome;

typedef struct rc_prefetch
{
	struct rc_prefetch *next;
	rc_client  *client;
	int			refs;
	rc_buf		table;
	rc_buf		bound;			/* It is complete with the region at this key, or without a key at the table's end. */
	uint32_t	rows;
	rc_metascan *scan;			/* This is NULL once there is an outcome. */
	rc_prefetch_outcome outcome;
	rc_error	error;
} rc_prefetch;

/* Returns the table's prefetch that is in flight, with a reference, or NULL. */
extern rc_prefetch *rc_prefetch_join(rc_client *client, rc_bytes table);

/*
 * Begins a prefetch of query->rows rows, or of more if those before it were partial.  It ends the client's
 * claim of the table (shared_cache.h) when it ends.  It returns NULL if there is no memory.
 */
extern rc_prefetch *rc_prefetch_begin(const rc_server_name *server, const rc_meta_query *query, rc_retry *retry);

extern rc_prefetch_outcome rc_prefetch_step(rc_prefetch *prefetch);

/* Gives back a reference.  The call is given up with the last one.  NULL is allowed. */
extern void rc_prefetch_leave(rc_prefetch *prefetch);

#endif							/* RC_PREFETCH_H */
