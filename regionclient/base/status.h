/*
 * status.h
 *		The table that says how the client handles each error status.
 */
#ifndef RC_STATUS_H
#define RC_STATUS_H

#include "regionclient/regionclient.h"

typedef enum rc_remedy
{
	RC_SURFACE,					/* do not retry; return the error to the caller */
	/* retry without backoff a few times (region moved to a known server, or partial response) */
	RC_RETRY_NOW,
	RC_RETRY_HERE,				/* back off, then retry on the same server */
	RC_RELOCATE,				/* drop the cached location, back off, locate again */
	RC_REOPEN,					/* scanner errors: reopen the scanner at the resume point */
	RC_FEW_TRIES				/* back off, but give up after a few tries without progress */
} rc_remedy;

typedef struct rc_status_info
{
	rc_status	status;
	const char *name;
	rc_remedy	action;
	bool		slow;			/* the server is overloaded, so use the longer backoff */

	/*
	 * A mutation that failed with this status was certainly not applied.  That covers only HBase's own code: a
	 * coprocessor may throw any exception after the write.
	 */
	bool		untouched;
} rc_status_info;

extern const rc_status_info *rc_status_lookup(rc_status status);

/*
 * Maps a Java exception to a status. do_not_retry matters only for classes that are not in the table.  For a Multi,
 * which lacks that flag, pass false: the known DoNotRetryIOException classes are in the table.
 */
extern rc_status rc_status_from_java(rc_bytes java_class, rc_bytes message, bool do_not_retry);

/* Returns the wait in ms that an RpcThrottlingException names ("... wait 1min, 1sec, 250ms"), or -1. */
extern int64_t rc_throttle_wait(const char *message);

#endif							/* RC_STATUS_H */
