/*
 * region_call.h
 *		One RPC to the region of a row key, repeated wherever that region moves.
 */
#ifndef RC_REGION_CALL_H
#define RC_REGION_CALL_H

#include "locate.h"

typedef struct rc_region_call rc_region_call;

typedef struct rc_region_call_ops
{
	/*
	 * Sends the request to the located region.  RC_OK without a call means that `failure` is set.  RC_AGAIN postpones
	 * the request, and any other status ends the step.
	 */
	rc_status	(*send) (rc_region_call *rpc, rc_error *err);

	/* Called for each `failure` while `region` is still set.  Returns true to stop retrying.  May be NULL. */
	bool		(*note_failure) (rc_region_call *rpc);

	int			most_tries;		/* failures after which RC_OPERATION_TIMEOUT is returned; 0 means no limit */
} rc_region_call_ops;

/* State of one RPC.  An owner of several embeds each as the first member of a struct, to which its callbacks cast. */
struct rc_region_call
{
	void	   *owner;			/* for the callbacks */
	rc_retry	retry;
	rc_locate	locate;
	rc_region  *region;			/* NULL until the region is located */
	rc_call    *call;			/* NULL until the request is sent */
	rc_error	failure;		/* last failure of the RPC in the current step, or RC_OK */
};

extern void rc_region_call_init(rc_region_call *rpc, rc_client *client, void *owner);

/* Locates, sends and retries without blocking.  Returns RC_OK once `call` has a response, RC_AGAIN, or an error. */
extern rc_status rc_region_call_step(rc_region_call *rpc, const rc_region_call_ops *ops, rc_bytes table, rc_bytes key,
									 rc_error *err);

/* Drops the call and the region.  If `why` is not NULL, updates the location cache from that failure. */
extern void rc_region_call_leave(rc_region_call *rpc, const rc_error *why);

/* Drops the call, the region and the lookup, and frees their memory.  The struct may be reused. */
extern void rc_region_call_reset(rc_region_call *rpc);

/*
 * Sends the request to the located region, and returns whether it was sent. Sets rpc->call if so, and else
 * rpc->failure.
 */
extern bool rc_region_call_send(rc_region_call *rpc, const char *service, rc_request *request);

/* Sends a request to the region's server, with the timeouts of `retry`. */
extern rc_status rc_region_send(const rc_region *region, const char *service, rc_request *request, rc_retry *retry,
								rc_call **call, rc_error *err);

/* Reports a malformed response of the region's server, closes its connections, and returns RC_PROTOCOL. */
extern rc_status rc_region_blame(const rc_region *region, const char *malformed_item, rc_error *err);

#endif							/* RC_REGION_CALL_H */
