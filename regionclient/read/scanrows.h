/*
 * scanrows.h
 *		Queue of a region scan's received responses, and iteration over their rows.  No I/O.
 *
 * Responses are queued until their rows are requested, so that the server can work on later ones meanwhile.  Each row
 * is validated as it is returned.
 */
#ifndef RC_SCANROWS_H
#define RC_SCANROWS_H

#include "regionclient/link/link.h"
#include "readspec.h"
#include "regionclient/cluster/regions.h"
#include "regionclient/wire/rowreader.h"

/* One queued scan response. */
typedef struct rc_scanrows_item
{
	struct rc_scanrows_item *next;
	rc_call    *call;
	rc_region  *region;			/* region that sent the response */
	rc_scan_answer answer;		/* the parsed ScanResponse */
	bool		ends;			/* no row continues in the next response */
} rc_scanrows_item;

typedef struct rc_scanrows
{
	const rc_readspec *spec;
	const rc_range *range;		/* the key range in which returned rows must lie */
	bool		picks;			/* rows outside `range` are skipped, not errors (rc_readspec_picks) */
	rc_scanner_stats *stats;	/* receives the counts of rows and cells */
	rc_scanrows_item *items;	/* queued responses; the first is being read if `begun` */
	rc_scanrows_item **items_end;
	uint32_t   *spare;			/* reusable array for a response's cell counts, or NULL */
	size_t		spare_cap;		/* capacity of `spare`; 0 if it is NULL */
	bool		begun;
	bool		fresh;			/* no row of the current response has been returned yet */
	size_t		waiting_bytes;	/* total size of the responses not yet begun */
	uint64_t	waiting_rows;	/* complete rows not yet returned */
	bool		tail_partial;	/* the last response may have ended in the middle of a row */
	rc_rowreader reader;
	bool		has_last;
	rc_bytes	last;			/* key of the last row returned */
	rc_buf		last_copy;
} rc_scanrows;

/* Initializes the queue. spec, range and stats must outlive it. */
extern void rc_scanrows_init(rc_scanrows *rows, const rc_readspec *spec,
							 const rc_range *range, rc_scanner_stats *stats);
extern void rc_scanrows_free(rc_scanrows *rows);

/*
 * Queues a response, taking ownership of the call and of the cell counts in `parsed`, which gets a recycled array
 * instead.  Returns false if out of memory; the caller then keeps the call.
 */
extern bool rc_scanrows_push(rc_scanrows *rows, rc_call *call, rc_region *region,
							 rc_scan_answer *parsed, bool ends);

/*
 * Gets the next row, valid until the next call on this queue.  The row is NULL if there is no current response, or it
 * is exhausted (see rc_scanrows_turn).
 */
extern rc_status rc_scanrows_next(rc_scanrows *rows, const rc_row **row, rc_error *err);

/* Frees the current response and moves on to the next.  Returns RC_AGAIN if none is queued, or RC_NO_MEMORY. */
extern rc_status rc_scanrows_turn(rc_scanrows *rows, rc_error *err);

/* Discards the received part of an incomplete row, which will be read again from its start. */
extern void rc_scanrows_drop_partial(rc_scanrows *rows);

/* Returns the region of the current response, or NULL. */
static inline const rc_region *
rc_scanrows_region(const rc_scanrows *rows)
{
	return rows->items != NULL ? rows->items->region : NULL;
}

#endif							/* RC_SCANROWS_H */
