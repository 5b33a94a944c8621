/*
 * snapshots.c
 *		Creates, lists, finds, clones and deletes snapshots through the master.
 *
 * From HBase 2.6 on, a procedure takes the snapshot.  Older masters are polled for completion by the snapshot's name.
 * Releases before 2.3 ignore the ttl field, except 2.2.7, which reads it as the maximum size of a region's files.
 * Upstream: MasterRpcServices.snapshot, SnapshotManager.
 */
#include <string.h>

#include "admin.h"
#include "regionclient/cluster/client.h"
#include "regionclient/wire/descriptor.h"
#include "regionclient/wire/field.h"
#include "regionclient/wire/tablename.h"

/* Field numbers of SnapshotResponse and IsSnapshotDoneResponse */
#define SNAPSHOT_RESPONSE_PROC_ID_FIELD	2
#define IS_SNAPSHOT_DONE_FIELD			1

/* Reads a varint field of the response, and moves to the phase that waits for completion. */
static rc_status
read_response_field(rc_admin *admin, uint32_t field, uint64_t *number, rc_error *err)
{
	rc_status	status = RC_OK;

	if (!rc_field_find_varint(admin->call->response.message, field, number))
		status = rc_error_set(err, RC_PROTOCOL, "malformed answer of the master");
	return rc_admin_answered(admin, status, ADMIN_CHANGING, err);
}

rc_status
rc_admin_take_snapshot(rc_admin *admin, rc_bytes table, const char *name, int64_t ttl, rc_error *err)
{
	Htable__Wire__SnapshotDescription snapshot = HTABLE__WIRE__SNAPSHOT_DESCRIPTION__INIT;
	Htable__Wire__SnapshotRequest request = HTABLE__WIRE__SNAPSHOT_REQUEST__INIT;
	Htable__Wire__SnapshotRequest with_nonce = HTABLE__WIRE__SNAPSHOT_REQUEST__INIT;
	rc_question create = {
		.method = "Snapshot",.param = &with_nonce.base,.checks_version = true,.wants = RC_CAN_SNAPSHOT_NONCES,
		.older = &request.base
	};
	rc_question is_done = {.method = "IsSnapshotDone",.param = &request.base};
	rc_status	status = RC_OK;

	admin->nonce += admin->phase == ADMIN_IDLE;
	rc_admin_begin(admin, ADMIN_CHANGE);
	snapshot.name = (char *) name;
	snapshot.has_table = true;
	snapshot.table = rc_binary_data(table);
	snapshot.has_ttl = ttl != 0;
	snapshot.ttl = ttl;
	request.snapshot = with_nonce.snapshot = &snapshot;
	RC_SET_NONCE(with_nonce, admin);
	create.needs = snapshot.has_ttl ? RC_CAN_SNAPSHOT_TTL : RC_CAN_HBASE_2;
	if (admin->phase == ADMIN_CHANGE && (status = rc_admin_ask(admin, &create, err)) == RC_OK)
	{
		status = read_response_field(admin, SNAPSHOT_RESPONSE_PROC_ID_FIELD, &admin->procedure, err);
		rc_admin_begin_polls(admin);
	}
	snapshot.has_ttl = false;
	if (status == RC_OK && admin->procedure != 0)
		return rc_admin_unanswered(admin, rc_admin_procedure_end(admin, err));
	for (uint64_t done = 0; status == RC_OK && done == 0 && (status = rc_admin_poll(admin, &is_done, err)) == RC_OK;)
		status = read_response_field(admin, IS_SNAPSHOT_DONE_FIELD, &done, err);
	return rc_admin_unanswered(admin, status);
}

rc_status
rc_admin_drop_snapshot(rc_admin *admin, const char *name, rc_error *err)
{
	Htable__Wire__SnapshotDescription snapshot = HTABLE__WIRE__SNAPSHOT_DESCRIPTION__INIT;
	Htable__Wire__SnapshotRequest request = HTABLE__WIRE__SNAPSHOT_REQUEST__INIT;
	rc_question q = {.method = "DeleteSnapshot",.param = &request.base};

	snapshot.name = (char *) name;
	request.snapshot = &snapshot;
	rc_admin_begin(admin, ADMIN_CHANGE);
	return rc_admin_unanswered(admin, rc_admin_ask(admin, &q, err));
}

/* The request has no fields. */
rc_status
rc_admin_list_snapshots(rc_admin *admin, rc_table_list **list, rc_error *err)
{
	Htable__Wire__GetTableNamesRequest empty = HTABLE__WIRE__GET_TABLE_NAMES_REQUEST__INIT;
	rc_question q = {.method = "GetCompletedSnapshots",.param = &empty.base};
	rc_status	status;

	rc_admin_begin(admin, ADMIN_NAMES);
	if ((status = rc_admin_ask(admin, &q, err)) != RC_OK)
		return rc_admin_unanswered(admin, status);
	status = rc_descriptor_parse_snapshots(admin->results, admin->client->config.max_response_size,
										   admin->call->response.message, list, err);
	return rc_admin_answered(admin, status, ADMIN_IDLE, err);
}

/* Without a table in the request, the master looks only for the directory of a complete snapshot. */
rc_status
rc_admin_find_snapshot(rc_admin *admin, const char *name, rc_error *err)
{
	Htable__Wire__SnapshotDescription snapshot = HTABLE__WIRE__SNAPSHOT_DESCRIPTION__INIT;
	Htable__Wire__SnapshotRequest request = HTABLE__WIRE__SNAPSHOT_REQUEST__INIT;
	rc_question q = {.method = "IsSnapshotDone",.param = &request.base};
	uint64_t	done = 0;
	bool		is_unknown;
	rc_status	status;

	snapshot.name = (char *) name;
	request.snapshot = &snapshot;
	rc_admin_begin(admin, ADMIN_STATE);
	if ((status = rc_admin_ask(admin, &q, err)) == RC_OK)
		status = read_response_field(admin, IS_SNAPSHOT_DONE_FIELD, &done, err);
	is_unknown = status == RC_SERVER_FINAL && strstr(err->java_class, "UnknownSnapshot") != NULL;
	if (is_unknown || (status == RC_OK && done == 0))
		status = rc_error_set(err, RC_SNAPSHOT_MISSING, "HBase has no such snapshot");
	return rc_admin_unanswered(admin, status);
}

/* The same request would overwrite a disabled table, so the table's state is asked first. */
rc_status
rc_admin_clone_snapshot(rc_admin *admin, rc_bytes table, const char *name, rc_stage *stage, rc_error *err)
{
	Htable__Wire__SnapshotDescription snapshot = HTABLE__WIRE__SNAPSHOT_DESCRIPTION__INIT;
	Htable__Wire__RestoreSnapshotRequest request = HTABLE__WIRE__RESTORE_SNAPSHOT_REQUEST__INIT;
	rc_question q = {.method = "RestoreSnapshot",.param = &request.base};
	rc_status	status;

	rc_admin_begin(admin, ADMIN_STATE);
	if (admin->phase == ADMIN_STATE)
	{
		*stage = admin->stage = RC_STAGE_UNTOUCHED;
		status = rc_admin_ask_state(admin, table, ADMIN_IDLE, err);
		if (status == RC_OK)
			return rc_error_set(err, RC_TABLE_EXISTS, "the table exists");
		if (status != RC_TABLE_MISSING)
			return status;
		rc_admin_go_on(admin, ADMIN_CHANGE);
	}
	snapshot.name = (char *) name;
	snapshot.has_table = request.has_restore_acl = request.restore_acl = true;
	snapshot.table = rc_binary_data(table);
	request.snapshot = &snapshot;
	RC_SET_NONCE(request, admin);
	status = rc_admin_run(admin, &q, err);
	*stage = admin->stage;
	rc_client_forget_table(admin->client, table);
	if (status == RC_TABLE_ENABLED)
		return rc_error_set(err, RC_TABLE_EXISTS, "the table exists");
	return status;
}
