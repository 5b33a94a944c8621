/*
 * loads.h
 *		Asking region servers for the load of a table's regions.
 */
#ifndef RC_LOADS_H
#define RC_LOADS_H

#include "regionclient/link/link.h"
#include "regionclient/wire/load_answer.h"
#include "regionclient/cluster/regions.h"
#include "regionclient/base/retry.h"

/* Maximum number of servers queried concurrently. */
#define RC_LOADS_SERVERS	64

/* A region whose load metrics (sizes and request counts) are to be fetched from its server. */
typedef struct rc_loads_region
{
	rc_region  *region;
	size_t		place;			/* index of the region in the order of rc_loads_add calls */
} rc_loads_region;

typedef struct rc_loads_server rc_loads_server;

typedef struct rc_loads
{
	rc_client  *client;
	rc_buf		table;
	rc_retry	retry;			/* used only for its deadline */
	int			patience;		/* total ms to wait for the other servers after the first response; 0: no limit */
	void		(*take) (void *ctx, size_t place, const rc_region_load *load);
	/* receives loads of regions that were not added; may be NULL */
	void		(*take_other) (void *ctx, const rc_region_load *load);
	void	   *ctx;
	rc_loads_region *regions;	/* in the order added; later sorted by server and name */
	size_t		n;
	size_t		allocated;
	rc_loads_server *servers;	/* NULL until the servers are queried */
	size_t		nservers;
	size_t		answered;		/* number of servers that have responded */
	rc_error	error;			/* error of the last server that did not respond */
} rc_loads;

/*
 * Initializes `loads`; returns false if out of memory.  The caller may then set the fields from `patience` to `ctx`,
 * and must call rc_loads_free even after a failure.
 */
extern bool rc_loads_init(rc_loads *loads, rc_client *client, rc_bytes table);

/* Adds a region whose load is wanted, taking a reference.  Returns false if out of memory. */
extern bool rc_loads_add(rc_loads *loads, rc_region *region);

/*
 * Queries the servers, and passes each load to `take`, until all have responded or the deadline has passed.  Call
 * again after RC_INTERRUPTED.  A server that does not respond is not an error; see `answered`.
 */
extern rc_status rc_loads_read(rc_loads *loads, rc_error *err);

/* Abandons the RPCs in flight, and frees the memory of `loads`. */
extern void rc_loads_free(rc_loads *loads);

#endif							/* RC_LOADS_H */
