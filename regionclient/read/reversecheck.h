/*
 * reversecheck.h
 *		Verifies a response of a reverse scan, from which a flush on the region server can remove a row.  No I/O.
 */
#ifndef RC_REVERSECHECK_H
#define RC_REVERSECHECK_H

#include "readspec.h"
#include "regionclient/link/link.h"
#include "regionclient/wire/scan_answer.h"

typedef enum rc_reverse_verdict
{
	RC_REVERSE_ACCEPT,			/* call rc_reversecheck_accept */
	RC_REVERSE_OPEN,			/* open the scanner that rc_reversecheck_request describes */
	RC_REVERSE_NEXT,			/* request that scanner's next response */
	RC_REVERSE_REPEAT			/* discard the held response, and request its rows again */
} rc_reverse_verdict;

typedef struct rc_reversecheck
{
	int64_t		opened;			/* time at which the reverse scanner was requested; no pause is deducted from it */
	uint64_t	read_point;		/* MVCC read point of the reverse scanner; 0 if the server sent none */
	rc_call    *held;			/* response that is being verified, or NULL */
	rc_bytes	last_key;		/* last row key in `held`; empty if the scanner exhausted its range in the region */
	bool		is_rereading;	/* the region has changed, so a forward scanner reads the rows again */
	rc_buf		reread;			/* rows of the forward scanner, in ascending order */
	size_t		nrows;			/* number of rows in `reread` */
	bool		has_discarded;	/* the last verification failed, and no response has been accepted since */
} rc_reversecheck;

/* Returns whether the current request only fetches the region's read point. */
static inline bool
rc_reversecheck_asks_read_point(const rc_reversecheck *check)
{
	return check->held != NULL && !check->is_rereading;
}

/*
 * Sets check->held to the call of a reverse scanner's response, and takes ownership of it, if the response needs
 * verification.  The caller must then act as for RC_REVERSE_OPEN.  The request must have asked for scan metrics.
 */
extern rc_status rc_reversecheck_hold(rc_reversecheck *check, const rc_readspec *spec, rc_call *call,
									  const rc_scan_answer *response, rc_error *err);

/* Turns the request that opened the reverse scanner on `range` into the one that verification needs next. */
extern void rc_reversecheck_request(const rc_reversecheck *check, const rc_range *range,
									Htable__Wire__ScanRequest *request);

/* Evaluates a response to such a request, and its cell block. */
extern rc_reverse_verdict rc_reversecheck_judge(rc_reversecheck *check, const rc_scan_answer *response,
												rc_bytes block);

/*
 * Ends verification, and describes the verified rows of check->held in `response`.  If that succeeds, check->held
 * becomes NULL, and the caller owns the call.
 */
extern rc_status rc_reversecheck_accept(rc_reversecheck *check, rc_scan_answer *response, rc_error *err);

/* Ends verification, if there is one, and frees the held response. */
extern void rc_reversecheck_discard(rc_reversecheck *check);

#endif							/* RC_REVERSECHECK_H */
