/*
 * removal.c
 *		Emptying a table, and deleting it, through the master.
 *
 * Both are for disabled tables, so the table is disabled first; a truncation
 * enables it again.  Each step is a procedure of the master.  When one fails
 * after the first, the table is enabled again, unless it was disabled before.
 *
 * The master ends its procedures whether anybody waits or not, so a cancel undoes
 * nothing.  When the caller gives up before the removal was asked for, a last
 * request has the table enabled again, and nobody waits for its answer.
 * Upstream: HMaster.truncateTable, deleteTable, MasterProtos.
 */
#include <string.h>

#include "admin.h"
#include "regionclient/cluster/client.h"
#include "regionclient/wire/tablename.h"

/* TCP may delay the acknowledgment of a request that has arrived by this long. */
#define MAX_ACK_DELAY_MS	200

/* What was asked for. */
typedef struct removal
{
	bool		drops;
	bool		disables;		/* may disable the table for it */
	bool		preserve_splits;	/* of a truncation */
} removal;

/* ----- requests ----- */

static rc_status
ask_table(rc_admin *admin, const char *method, rc_error *err)
{
	Htable__Wire__TableRequest request = HTABLE__WIRE__TABLE_REQUEST__INIT;
	Htable__Wire__TableName name;
	rc_question q = {.method = method,.param = &request.base};

	rc_table_name_set(&name, admin->table);
	request.table_name = &name;
	RC_SET_NONCE(request, admin);
	return rc_admin_ask(admin, &q, err);
}

static rc_status
ask_empty(rc_admin *admin, bool preserve_splits, rc_error *err)
{
	Htable__Wire__TruncateTableRequest request = HTABLE__WIRE__TRUNCATE_TABLE_REQUEST__INIT;
	Htable__Wire__TableName name;
	rc_question q = {.method = "truncateTable",.param = &request.base};

	rc_table_name_set(&name, admin->table);
	request.table_name = &name;
	request.has_preserve_splits = true;
	request.preserve_splits = preserve_splits;
	RC_SET_NONCE(request, admin);
	return rc_admin_ask(admin, &q, err);
}

/*
 * Asks for the table to be enabled again without waiting for an answer: the
 * master does that behind what it is doing.
 */
static void
enable_unheard(rc_admin *admin)
{
	Htable__Wire__TableRequest request = HTABLE__WIRE__TABLE_REQUEST__INIT;
	Htable__Wire__TableName name;
	rc_request	frame = {0};
	rc_call    *call;
	rc_link    *link;
	rc_error	err;

	link = rc_link_find(admin->client, admin->server.host, admin->server.port, RC_MASTER_SERVICE);
	if (link == NULL)
		return;
	rc_table_name_set(&name, admin->table);
	request.table_name = &name;
	admin->nonce++;
	RC_SET_NONCE(request, admin);
	frame.method = "EnableTable";
	frame.kind = RC_WAIT_MASTER;
	frame.param = &request.base;
	if (rc_link_send(link, &frame, rc_client_now(admin->client) + admin->client->config.rpc_timeout,
					 &call, &err) == RC_OK)
		rc_call_abandon(call, NULL);
}

/* ----- steps ----- */

/* The operation is over. */
static rc_status
end(rc_admin *admin, rc_stage stage, rc_status status)
{
	rc_admin_unanswered(admin, status);
	admin->stage = stage;
	rc_client_free(admin->client, (void *) admin->table.data);
	admin->table = rc_bytes_of(NULL, 0);
	return status;
}

/* A step failed: the table, which may be disabled by us, is enabled again. */
static rc_status
fall_back(rc_admin *admin, const rc_error *err)
{
	if (!admin->enabled)
		return end(admin, admin->stage, err->status);
	admin->why = *err;
	rc_admin_unanswered(admin, err->status);
	rc_admin_go_on(admin, ADMIN_ENABLE);
	return RC_OK;
}

static rc_status
check_state(const removal *what, bool enabled, rc_error *err)
{
	if (enabled && !what->disables)
		return rc_error_set(err, RC_TABLE_ENABLED, "table is enabled");
	if (!enabled && !what->drops)
		return rc_error_set(err, RC_TABLE_DISABLED, "table is disabled");
	return RC_OK;
}

static rc_status
step_state(rc_admin *admin, const removal *what, rc_error *err)
{
	rc_status	status = rc_admin_ask_state(admin, admin->table, ADMIN_DISABLE, err);

	if (status == RC_OK)
		status = check_state(what, admin->enabled, err);
	if (status == RC_INTERRUPTED)
		return status;
	if (status != RC_OK)
		return end(admin, RC_STAGE_UNTOUCHED, status);
	rc_admin_go_on(admin, admin->enabled ? ADMIN_DISABLE : ADMIN_REMOVE);
	admin->stage = admin->enabled ? RC_STAGE_DISABLING : RC_STAGE_ASKED;
	return RC_OK;
}

static rc_status
step_disable(rc_admin *admin, rc_error *err)
{
	rc_status	status = ask_table(admin, "DisableTable", err);

	status = rc_admin_started(admin, status, ADMIN_DISABLING, err);
	if (status == RC_OK || status == RC_INTERRUPTED)
		return status;
	if (rc_admin_refused(err))
		return end(admin, RC_STAGE_UNTOUCHED, status);
	return fall_back(admin, err);
}

static rc_status
step_disabling(rc_admin *admin, rc_error *err)
{
	rc_status	status = rc_admin_procedure_end(admin, err);

	if (status == RC_INTERRUPTED)
		return status;
	if (status != RC_OK)
		return fall_back(admin, err);
	rc_admin_go_on(admin, ADMIN_REMOVE);
	admin->stage = RC_STAGE_ASKED;
	return RC_OK;
}

static rc_status
step_remove(rc_admin *admin, const removal *what, rc_error *err)
{
	rc_status	status = what->drops ? ask_table(admin, "DeleteTable", err) :
		ask_empty(admin, what->preserve_splits, err);

	status = rc_admin_started(admin, status, ADMIN_REMOVING, err);
	if (status == RC_OK || status == RC_INTERRUPTED)
		return status;
	if (rc_admin_refused(err))
		admin->stage = admin->enabled ? RC_STAGE_DISABLING : RC_STAGE_UNTOUCHED;
	return fall_back(admin, err);
}

static rc_status
step_removing(rc_admin *admin, rc_error *err)
{
	rc_status	status = rc_admin_procedure_end(admin, err);

	if (status == RC_INTERRUPTED)
		return status;
	if (status == RC_OK)
		return end(admin, RC_STAGE_DONE, RC_OK);
	return fall_back(admin, err);
}

static rc_status
step_enable(rc_admin *admin, rc_error *err)
{
	rc_status	status = ask_table(admin, "EnableTable", err);

	status = rc_admin_started(admin, status, ADMIN_ENABLING, err);
	if (status == RC_OK || status == RC_INTERRUPTED)
		return status;
	/* our time may be over, the master's is not */
	if (status == RC_OPERATION_TIMEOUT)
		enable_unheard(admin);
	*err = admin->why;
	return end(admin, admin->stage, err->status);
}

static rc_status
step_enabling(rc_admin *admin, rc_error *err)
{
	rc_status	status = rc_admin_procedure_end(admin, err);
	bool		untouched = admin->stage == RC_STAGE_DISABLING;

	if (status == RC_INTERRUPTED)
		return status;
	*err = admin->why;
	return end(admin, status == RC_OK && untouched ? RC_STAGE_UNTOUCHED : admin->stage, err->status);
}

static rc_status
step(rc_admin *admin, const removal *what, rc_error *err)
{
	switch (admin->phase)
	{
		case ADMIN_REMOVE_STATE:
			return step_state(admin, what, err);
		case ADMIN_DISABLE:
			return step_disable(admin, err);
		case ADMIN_DISABLING:
			return step_disabling(admin, err);
		case ADMIN_REMOVE:
			return step_remove(admin, what, err);
		case ADMIN_REMOVING:
			return step_removing(admin, err);
		case ADMIN_ENABLE:
			return step_enable(admin, err);
		default:
			return step_enabling(admin, err);
	}
}

/*
 * Once the removal was asked for there is no way back, and a truncation enables
 * the table by itself; before, and after a failure, somebody has to ask.
 */
static void
abandon(rc_admin *admin)
{
	/* A DisableTable that is stuck on this host is discarded.  One that may have arrived needs its EnableTable. */
	if (admin->phase == ADMIN_DISABLE && admin->call != NULL)
	{
		if (rc_client_now(admin->client) - admin->call->sent < MAX_ACK_DELAY_MS)
			rc_call_let_arrive(admin->call);
		rc_call_abandon(admin->call, NULL);
		admin->call = NULL;
	}
	if (admin->phase == ADMIN_DISABLE || admin->phase == ADMIN_DISABLING || admin->phase == ADMIN_ENABLE ||
		(admin->phase == ADMIN_REMOVE && admin->enabled && (admin->call == NULL || admin->asks_version)))
		enable_unheard(admin);
}

static rc_status
remove_table(rc_admin *admin, rc_bytes table, const removal *what, rc_stage *stage, rc_error *err)
{
	rc_status	status = RC_OK;

	*stage = admin->stage = admin->phase == ADMIN_IDLE ? RC_STAGE_UNTOUCHED : admin->stage;
	if (admin->phase == ADMIN_IDLE && !rc_bytes_copy(&admin->client->host, table, &admin->table))
		return rc_no_memory(err);
	rc_admin_begin(admin, ADMIN_REMOVE_STATE);
	admin->abandon = abandon;
	while (status == RC_OK && admin->phase != ADMIN_IDLE)
	{
		status = step(admin, what, err);
		*stage = admin->stage;
	}
	if (status == RC_OK)
		rc_client_forget_table(admin->client, table);
	return status;
}

rc_status
rc_admin_truncate_table(rc_admin *admin, rc_bytes table, bool preserve_splits,
						rc_stage *stage, rc_error *err)
{
	removal		what = {.disables = true, .preserve_splits = preserve_splits};

	return remove_table(admin, table, &what, stage, err);
}

rc_status
rc_admin_drop_table(rc_admin *admin, rc_bytes table, bool disable, rc_stage *stage, rc_error *err)
{
	removal		what = {.drops = true, .disables = disable};

	return remove_table(admin, table, &what, stage, err);
}
