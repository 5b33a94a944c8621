/*
 * rowreader.h
 *		Assembles rows from the responses of a region scanner.  No I/O.
 *
 * A wide row arrives as partial results over several responses, which are joined here.
 */
#ifndef RC_ROWREADER_H
#define RC_ROWREADER_H

#include "scan_answer.h"

typedef struct rc_rowreader
{
	const rc_host *host;
	size_t		max_row;		/* maximum bytes of a row assembled from partial results */
	bool		raw;			/* set by the owner to allow delete markers */
	const rc_scan_answer *answer;
	rc_bytes	block;			/* unread part of the response's cell block */
	size_t		at;				/* index of the next result */
	bool		ends;			/* the last row ends with this response, even if marked partial */
	bool		pending;		/* `pieces` holds the beginning of a row */
	bool		from_pieces;	/* the last row returned points into `pieces` */
	uint32_t	pending_cells;
	rc_buf		pieces;
	rc_cell    *cells;			/* cells of the last row returned */
	size_t		cap;
	rc_row		row;
} rc_rowreader;

extern void rc_rowreader_init(rc_rowreader *reader, const rc_host *host, size_t max_row);
extern void rc_rowreader_free(rc_rowreader *reader);

/*
 * Supplies the next response, once all rows of the previous one have been returned.  `answer` and `block` must stay
 * valid while their rows are read.  `region_ends` means that the scanner has no more rows.
 */
extern void rc_rowreader_feed(rc_rowreader *reader, const rc_scan_answer *answer,
							  rc_bytes block, bool region_ends);

/*
 * Gets the next complete row, valid until the next call, or NULL if the response is exhausted.  Fails with
 * RC_PROTOCOL if the counts and the cells disagree, RC_TOO_LARGE, or RC_NO_MEMORY.
 */
extern rc_status rc_rowreader_next(rc_rowreader *reader, const rc_row **row, rc_error *err);

/* Discards the received part of an incomplete row, which will be read again from its start. */
extern void rc_rowreader_drop_pending(rc_rowreader *reader);

#endif							/* RC_ROWREADER_H */
