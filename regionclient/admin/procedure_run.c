/*
 * procedure_run.c
 *		Procedures of the master: started by a request, asked for until they end.
 *
 * Requests carry nonces, so one whose answer got lost is sent again and starts
 * no second procedure.  As long as the master answers there is no limit to how
 * long one may take: a table with many regions takes its time.
 * Upstream: MasterProcedureUtil, RawAsyncHBaseAdmin.procedureCall.
 */
#include "regionclient/wire/procedure_answer.h"

#include <string.h>

#include "admin.h"
#include "regionclient/cluster/client.h"
#include "regionclient/wire/wire.pb-c.h"

/* Pauses between two questions for a procedure (ms): it takes 0.05 to 0.5 s in most cases. */
#define FIRST_PAUSE		20
#define MOST_PAUSE		1000

void
rc_admin_go_on(rc_admin *admin, admin_phase phase)
{
	admin->phase = phase;
	admin->nonce++;
	admin->unheard = false;
	rc_retry_progress(&admin->retry);
}

void
rc_admin_begin_polls(rc_admin *admin)
{
	admin->pause = FIRST_PAUSE;
	admin->ask_at = rc_client_now(admin->client) + admin->pause;
}

rc_status
rc_admin_keep_pause(rc_admin *admin, rc_error *err)
{
	rc_status	status = RC_OK;

	while (status == RC_OK && admin->call == NULL && rc_client_now(admin->client) < admin->ask_at)
	{
		rc_client_want(admin->client, admin->ask_at, RC_WAIT_MASTER);
		status = rc_client_wait(admin->client, err);
	}
	return status;
}

rc_status
rc_admin_poll(rc_admin *admin, const rc_question *q, rc_error *err)
{
	rc_status	status = rc_admin_keep_pause(admin, err);

	if (status == RC_OK && (status = rc_admin_ask(admin, q, err)) == RC_OK)
	{
		admin->pause = admin->pause * 2 < MOST_PAUSE ? admin->pause * 2 : MOST_PAUSE;
		admin->ask_at = rc_client_now(admin->client) + admin->pause;
	}
	return status;
}

rc_status
rc_admin_started(rc_admin *admin, rc_status status, admin_phase phase, rc_error *err)
{
	if (status != RC_OK)
		return status;
	status = rc_procedure_parse_started(admin->call->response.message, &admin->procedure, err);
	rc_admin_begin_polls(admin);
	return rc_admin_answered(admin, status, phase, err);
}

static rc_status
ask_procedure(rc_admin *admin, rc_error *err)
{
	Htable__Wire__GetProcedureResultRequest request = HTABLE__WIRE__GET_PROCEDURE_RESULT_REQUEST__INIT;
	rc_question q = {.method = "getProcedureResult",.param = &request.base};

	request.proc_id = admin->procedure;
	return rc_admin_poll(admin, &q, err);
}

rc_status
rc_admin_procedure_end(rc_admin *admin, rc_error *err)
{
	admin_phase phase = admin->phase;
	bool		ended = false;
	rc_status	status = RC_OK;

	while (!ended)
	{
		status = ask_procedure(admin, err);
		if (status != RC_OK)
			return status;
		status = rc_procedure_parse_result(admin->call->response.message, &ended, err);
		status = rc_admin_answered(admin, status, phase, err);
		if (status != RC_OK)
			return status;
	}
	return RC_OK;
}

bool
rc_admin_refused(const rc_error *err)
{
	return err->java_class[0] != '\0' && err->status != RC_OPERATION_TIMEOUT;
}

/* How far it got when the request ends so, or is interrupted. */
static rc_stage
stage_of_request(const rc_admin *admin, rc_status status, const rc_error *err)
{
	if (status == RC_OK)
		return RC_STAGE_ASKED;
	if (status == RC_INTERRUPTED)
		return (admin->call != NULL && !admin->asks_version) || admin->unheard ? RC_STAGE_ASKED : RC_STAGE_UNTOUCHED;
	return admin->unheard && !rc_admin_refused(err) ? RC_STAGE_ASKED : RC_STAGE_UNTOUCHED;
}

/* ... and its procedure, which the master rolls back when it fails. */
static rc_stage
stage_of_procedure(rc_status status, const rc_error *err)
{
	if (status == RC_OK)
		return RC_STAGE_DONE;
	return status != RC_INTERRUPTED && rc_admin_refused(err) ? RC_STAGE_UNTOUCHED : RC_STAGE_ASKED;
}

rc_status
rc_admin_run(rc_admin *admin, const rc_question *q, rc_error *err)
{
	rc_status	status = RC_OK;

	if (admin->phase == ADMIN_CHANGE)
	{
		status = rc_admin_ask(admin, q, err);
		admin->stage = stage_of_request(admin, status, err);
		if (status == RC_OK && q->has_no_procedure_in_2_0 && rc_capabilities_lack(&admin->can, RC_CAN_PEER_PROCEDURES) &&
			admin->call->response.message.len == 0)
		{
			admin->stage = RC_STAGE_DONE;
			return rc_admin_unanswered(admin, RC_OK);
		}
		status = rc_admin_started(admin, status, ADMIN_CHANGING, err);
	}
	if (status == RC_OK)
	{
		status = rc_admin_procedure_end(admin, err);
		admin->stage = stage_of_procedure(status, err);
	}
	return rc_admin_unanswered(admin, status);
}
