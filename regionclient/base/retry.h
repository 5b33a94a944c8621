/*
 * retry.h
 *		Deadlines, backoff, and the decision whether to retry a failure.
 *
 * Each operation, such as a scanner, has one rc_retry.  Its timeout starts at the first use within a public call, and
 * restarts whenever the servers make progress.  The table in status.c says how each status is handled.
 */
#ifndef RC_RETRY_H
#define RC_RETRY_H

#include "core.h"

typedef struct rc_retry
{
	rc_client  *client;
	int			patience;		/* timeout in ms, below operation_timeout; 0 if there is none */
	bool		begun;
	int64_t		started;
	int64_t		deadline;
	int64_t		wake;			/* earliest time of the next attempt; 0 means immediately */
	int			tries;			/* failures since the last progress */
	int			few;			/* how many of `tries` were failures that allow only a few retries */
	int			moves;			/* of `tries`, failures that are retried without backoff */
	int			not_serving;	/* of `tries`, failures that may indicate a disabled table */
	int			holes;			/* of `tries`, holes found in hbase:meta (locate.c) */
	int			cluster_failures;	/* of `tries`, failures to reach ZooKeeper, hbase:meta or the master */
	rc_error	first;			/* first failure since the last progress */
	rc_error	last;
} rc_retry;

extern void rc_retry_init(rc_retry *retry, rc_client *client);

/* Restarts the operation's timeout at its next use.  Called when a public call starts or a server responds. */
extern void rc_retry_restart(rc_retry *retry);

extern int64_t rc_retry_deadline(rc_retry *retry);

/* Returns the time at which an RPC sent now times out. */
extern int64_t rc_retry_call_expires(rc_retry *retry);

/* Like rc_retry_restart, and also resets the failure counts. */
extern void rc_retry_progress(rc_retry *retry);

/* Returns RC_OK if the next attempt may start, RC_AGAIN during backoff, or RC_OPERATION_TIMEOUT. */
extern rc_status rc_retry_ready(rc_retry *retry, rc_error *err);

/*
 * Records the failure `why`.  Returns RC_AGAIN if the operation should retry once rc_retry_ready allows it, and
 * otherwise the error for the caller.  `why` and `err` may be the same.
 */
extern rc_status rc_retry_failed(rc_retry *retry, const rc_error *why, rc_error *err);

/*
 * Like rc_retry_failed, for a failure to reach ZooKeeper, hbase:meta or the master.  If the cluster has never been
 * reached, the error becomes final after connect_timeout.
 */
extern rc_status rc_retry_cluster_failed(rc_retry *retry, const rc_error *why, rc_error *err);

#endif							/* RC_RETRY_H */
