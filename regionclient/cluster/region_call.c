/*
 * region_call.c
 *		One RPC to the region of a row key: locates the region, sends, waits, and after a failure locates it again.
 *
 * Upstream: AsyncSingleRequestRpcRetryingCaller.
 */
#include "region_call.h"

void
rc_region_call_init(rc_region_call *rpc, rc_client *client, void *owner)
{
	rpc->owner = owner;
	rc_retry_init(&rpc->retry, client);
	rc_locate_init(&rpc->locate, client);
}

void
rc_region_call_leave(rc_region_call *rpc, const rc_error *why)
{
	if (why != NULL)
		rc_locate_learn(rpc->region, why, &rpc->retry);
	rc_call_abandon(rpc->call, NULL);
	rc_region_unref(rpc->region);
	rpc->call = NULL;
	rpc->region = NULL;
}

void
rc_region_call_reset(rc_region_call *rpc)
{
	rc_region_call_leave(rpc, NULL);
	rc_locate_reset(&rpc->locate);
}

rc_status
rc_region_send(const rc_region *region, const char *service, rc_request *request, rc_retry *retry,
			   rc_call **call, rc_error *err)
{
	const rc_server_name *server = &region->server->name;
	rc_link    *link;
	rc_status	status = rc_link_get(retry->client, server->host, server->port, service, &link, err);

	request->region = region->name;
	if (status != RC_OK)
		return status;
	return rc_link_send_retried(link, request, retry, call, err);
}

bool
rc_region_call_send(rc_region_call *rpc, const char *service, rc_request *request)
{
	return rc_region_send(rpc->region, service, request, &rpc->retry, &rpc->call, &rpc->failure) == RC_OK;
}

rc_status
rc_region_blame(const rc_region *region, const char *malformed_item, rc_error *err)
{
	rc_error_set(err, RC_PROTOCOL, "malformed %s", malformed_item);
	rc_link_blame(region->server->client, region->server->name.host, region->server->name.port, err);
	return RC_PROTOCOL;
}

/* Processes the failure of the RPC. Returns RC_OK if the RPC is to be tried again. */
static rc_status
prepare_retry_after_failure(rc_region_call *rpc, const rc_region_call_ops *ops, rc_error *err)
{
	bool		is_final;

	if (rpc->call != NULL)
		rpc->failure = rpc->call->error;
	is_final = ops->note_failure != NULL && ops->note_failure(rpc);
	rc_region_call_leave(rpc, &rpc->failure);
	if (is_final)
		*err = rpc->failure;
	else if (rc_retry_failed(&rpc->retry, &rpc->failure, err) == RC_AGAIN)
		return RC_OK;
	return err->status;
}

rc_status
rc_region_call_step(rc_region_call *rpc, const rc_region_call_ops *ops, rc_bytes table, rc_bytes key, rc_error *err)
{
	rc_status	status = RC_OK;

	rpc->failure.status = RC_OK;
	while (status == RC_OK)
	{
		if (ops->most_tries > 0 && rpc->retry.tries >= ops->most_tries)
			return rc_error_set(err, RC_OPERATION_TIMEOUT, "no answer in time");
		if (rpc->region == NULL)
			status = rc_locate_step(&rpc->locate, table, key, RC_LOCATE_AT, &rpc->retry, &rpc->region, err);
		else if (rpc->call == NULL && (status = ops->send(rpc, err)) != RC_OK)
			break;
		else if (rpc->call != NULL && !rpc->call->done)
		{
			rc_client_want(rpc->retry.client, rc_retry_deadline(&rpc->retry), rc_call_wait_kind(rpc->call));
			return RC_AGAIN;
		}
		else if (rpc->call != NULL && rpc->call->status == RC_OK)
			break;
		else
			status = prepare_retry_after_failure(rpc, ops, err);
	}
	return status;
}
