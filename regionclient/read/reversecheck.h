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

/* One row of a response; the key points into its cell block. */
typedef struct rc_held_row
{
	rc_bytes	key;
	uint32_t	ncells;
} rc_held_row;

typedef struct rc_reversecheck
{
	uint64_t	read_point;		/* MVCC read point of the reverse scanner; 0 if the server sent none */
	rc_call    *held;			/* response that is being verified, or NULL */
	rc_bytes	last_key;		/* last row key in `held`; empty if the scanner exhausted its range in the region */
	rc_held_row *rows;			/* rows of `held`, in descending order */
	size_t		nrows;			/* number of those that the forward scanner has not passed yet */
	size_t		capacity;		/* allocated length of `rows` */
	bool		comparing;		/* the region has changed, so a forward scanner reads the rows again */
	bool		has_surplus;	/* `held` has rows or cells that the forward scanner has not found */
	bool		expects_surplus;	/* so had the response that was compared before */
	bool		repeated;		/* the previous response was discarded because it lacked cells */
} rc_reversecheck;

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

/* Returns the bytes of a response that only decide whether to compare: its scan metrics, or all of a read point's. */
extern size_t rc_reversecheck_overhead(const rc_reversecheck *check, const rc_call *call);

/* Ends verification.  Returns the held call, which the caller then owns, or NULL. */
extern rc_call *rc_reversecheck_release(rc_reversecheck *check);

extern void rc_reversecheck_free(rc_reversecheck *check, rc_client *client);

#endif							/* RC_REVERSECHECK_H */
