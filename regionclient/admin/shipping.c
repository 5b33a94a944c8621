/*
 * shipping.c
 *		Fetches the replication backlog of region servers from the master.
 */
#include "admin.h"
#include "regionclient/cluster/client.h"
#include "regionclient/wire/backlog.h"
#include "regionclient/wire/tablename.h"

/* Value of the enum Option in ClusterStatus.proto */
#define STATUS_OPTION_LIVE_SERVERS	2

/*
 * Fetches the cluster status from the master, and updates the backlog watches from it. Moves to ADMIN_PROCEDURES if a
 * watch also needs the list of the master's procedures.
 */
static rc_status
fetch_cluster_status(rc_admin *admin, rc_backlog_watch *const *watches, size_t n, rc_error *err)
{
	Htable__Wire__GetClusterStatusRequest request = HTABLE__WIRE__GET_CLUSTER_STATUS_REQUEST__INIT;
	uint32_t	option = STATUS_OPTION_LIVE_SERVERS;
	rc_question q = {.method = "GetClusterStatus",.param = &request.base,.checks_version = true};
	admin_phase next = ADMIN_IDLE;
	rc_status	status;

	request.n_options = 1;
	request.options = &option;
	status = rc_admin_ask(admin, &q, err);
	if (status != RC_OK)
		return rc_admin_unanswered(admin, status);
	for (size_t i = 0; i < n && status == RC_OK; i++)
	{
		status = rc_backlog_apply_cluster_status(watches[i], admin->call->response.message,
												 rc_capabilities_have(&admin->can, RC_CAN_CLAIM_IN_PROCEDURE),
												 rc_client_now(admin->client), err);
		if (rc_backlog_needs_procedure_list(watches[i]))
			next = ADMIN_PROCEDURES;
	}
	return rc_admin_answered(admin, status, next, err);
}

static rc_status
fetch_master_procedures(rc_admin *admin, rc_backlog_watch *const *watches, size_t n, rc_error *err)
{
	Htable__Wire__GetProceduresRequest request = HTABLE__WIRE__GET_PROCEDURES_REQUEST__INIT;
	rc_question q = {.method = "GetProcedures",.param = &request.base};
	rc_status	status = rc_admin_ask(admin, &q, err);

	if (status != RC_OK)
		return rc_admin_unanswered(admin, status);
	for (size_t i = 0; i < n && status == RC_OK; i++)
		status = rc_backlog_apply_procedure_list(watches[i], admin->call->response.message, err);
	return rc_admin_answered(admin, status, ADMIN_IDLE, err);
}

rc_status
rc_admin_watch_backlog(rc_admin *admin, rc_backlog_watch *const *watches, size_t n, rc_error *err)
{
	rc_status	status = RC_OK;

	rc_admin_begin(admin, ADMIN_SERVERS);
	if (admin->phase == ADMIN_SERVERS)
		status = fetch_cluster_status(admin, watches, n, err);
	if (status == RC_OK && admin->phase == ADMIN_PROCEDURES)
		status = fetch_master_procedures(admin, watches, n, err);
	return status;
}
