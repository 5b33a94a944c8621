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
	RC_REVERSE_ACCEPT,			/* the held response is complete */
	RC_REVERSE_OPEN,			/* open the scanner that rc_reversecheck_request describes */
	RC_REVERSE_NEXT,			/* request that scanner's next response */
	RC_REVERSE_REPEAT			/* discard the held response, and request its rows again */
} rc_reverse_verdict;

typedef struct rc_reversecheck
{
	uint64_t	read_point;		/* MVCC read point of the reverse scanner; 0 if the server sent none */
	rc_call    *held;			/* response that is being verified, or NULL */
	rc_bytes	last_key;		/* last row key in `held`; empty if the scanner exhausted its range in the region */
	bool		counting;		/* the region has changed, so a forward scanner counts its cells */
	int64_t		missing;		/* cells of the forward scanner so far, minus those in `held` */
	bool		repeated;		/* the previous response was discarded */
} rc_reversecheck;

/*
 * Returns whether a reverse scanner's response needs verification; its request must have asked for scan metrics.  If
 * so, takes ownership of its call, and the caller must act as for RC_REVERSE_OPEN.
 */
extern bool rc_reversecheck_hold(rc_reversecheck *check, const rc_readspec *spec, rc_call *call,
								 const rc_scan_answer *response);

/* Turns the request that opened the reverse scanner on `range` into the one that verification needs next. */
extern void rc_reversecheck_request(const rc_reversecheck *check, const rc_range *range,
									Htable__Wire__ScanRequest *request);

/* Evaluates a response to such a request. */
extern rc_reverse_verdict rc_reversecheck_judge(rc_reversecheck *check, const rc_scan_answer *response);

/* Ends verification.  Returns the held call, which the caller then owns, or NULL. */
extern rc_call *rc_reversecheck_release(rc_reversecheck *check);

#endif							/* RC_REVERSECHECK_H */
