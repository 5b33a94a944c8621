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

/* Servers that are asked at a time. */
#define RC_LOADS_SERVERS	64

/* A region whose load is wanted. */
typedef struct rc_loads_region
{
	rc_region  *region;
	size_t		place;			/* in the order in which they were added */
} rc_loads_region;

typedef struct rc_loads_server rc_loads_server;

typedef struct rc_loads
{
	rc_client  *client;
	rc_buf		table;
	rc_retry	retry;			/* for the deadline alone */
	int			patience;		/* This is as in rc_sizing_request. */
	void		(*take) (void *ctx, size_t place, const rc_region_load *load);
	void		(*take_other) (void *ctx, const rc_region_load *load);	/* It gets those of other regions, unless it is NULL. */
	void	   *ctx;
	rc_loads_region *regions;	/* in the order of adding, later by server and name */
	size_t		n;
	size_t		allocated;
	rc_loads_server *servers;	/* NULL until asked */
	size_t		nservers;
	size_t		answered;		/* So many servers have. */
	rc_error	error;			/* the last of those that did not */
} rc_loads;

/* False: out of memory.  The caller may set the four from `patience` to `ctx`, and frees in any case. */
extern bool rc_loads_init(rc_loads *loads, rc_client *client, rc_bytes table);

/* The region is taken note of, with a reference; false: out of memory. */
extern bool rc_loads_add(rc_loads *loads, rc_region *region);

/*
 * Asks, and hands what is answered to `take` until all is there or the retry's
 * deadline has come.  RC_INTERRUPTED: to be called again.  Who did not answer is
 * no error; see `answered`.
 */
extern rc_status rc_loads_read(rc_loads *loads, rc_error *err);

/* Gives up what is in flight, and frees. */
extern void rc_loads_free(rc_loads *loads);

#endif							/* RC_LOADS_H */
