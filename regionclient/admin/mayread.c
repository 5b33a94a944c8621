/*
 * mayread.c
 *		Checks the user's read and write permissions with the master.
 *
 * A scan silently omits the cells that HBase's ACLs hide.  A master before HBase 2.2 cannot report permissions, so
 * there a region of the table is asked instead; its AccessController refuses the call if any permission is missing.
 * Upstream: AccessController.checkPermissions, MasterRpcServices.hasUserPermissions and
 * getSecurityCapabilities.
 */
#include "admin.h"

#include "regionclient/cluster/client.h"
#include "regionclient/wire/endpoint.h"
#include "regionclient/wire/field.h"
#include "regionclient/wire/tablename.h"
#include "regionclient/wire/wire.pb-c.h"

/* Security features that can hide cells: values of SecurityCapabilitiesResponse.Capability in Master.proto. */
#define SECURITY_CAP_AUTHORIZATION		2
#define SECURITY_CAP_CELL_AUTHORIZATION	3
#define SECURITY_CAP_CELL_VISIBILITY	4

/* Field number of CheckPermissionsRequest in AccessControl.proto */
#define CHECK_REQUEST_PERMISSION_FIELD	1

/* The protobuf messages for the permission to be checked on one column. */
typedef struct column_permission
{
	Htable__Wire__Permission permission;
	Htable__Wire__TablePermission table;
} column_permission;

static Htable__Wire__TablePermission__Action read_action = HTABLE__WIRE__TABLE_PERMISSION__ACTION__READ;
static Htable__Wire__TablePermission__Action write_action = HTABLE__WIRE__TABLE_PERMISSION__ACTION__WRITE;

static void
init_column_permission(column_permission *r, Htable__Wire__TableName *table, const rc_column *column, bool write)
{
	r->permission = (Htable__Wire__Permission) HTABLE__WIRE__PERMISSION__INIT;
	r->permission.type = HTABLE__WIRE__PERMISSION__TYPE__TABLE;
	r->permission.table_permission = &r->table;
	r->table = (Htable__Wire__TablePermission) HTABLE__WIRE__TABLE_PERMISSION__INIT;
	r->table.table_name = table;
	r->table.has_family = column->family.len > 0;
	r->table.family = rc_binary_data(column->family);
	r->table.has_qualifier = !column->any_qualifier;
	r->table.qualifier = rc_binary_data(column->qualifier);
	r->table.n_action = 1;
	r->table.action = write ? &write_action : &read_action;
}

static rc_status
parse_permissions_response(rc_admin *admin, bool *may, size_t n, rc_error *err)
{
	ProtobufCAllocator allocator = rc_protobuf_allocator(&admin->client->host);
	rc_bytes	message = admin->call->response.message;
	Htable__Wire__HasUserPermissionsResponse *answer =
		htable__wire__has_user_permissions_response__unpack(&allocator, message.len, message.data);
	bool		good = answer != NULL && answer->n_has_user_permission == n;

	for (size_t i = 0; good && i < n; i++)
		may[i] = answer->has_user_permission[i];
	htable__wire__has_user_permissions_response__free_unpacked(answer, &allocator);
	if (!good)
		return rc_error_set(err, RC_PROTOCOL, "malformed answer about permissions");
	return RC_OK;
}

static rc_status
parse_security_capabilities(rc_admin *admin, bool *hides, rc_error *err)
{
	ProtobufCAllocator allocator = rc_protobuf_allocator(&admin->client->host);
	rc_bytes	message = admin->call->response.message;
	Htable__Wire__SecurityCapabilitiesResponse *answer =
		htable__wire__security_capabilities_response__unpack(&allocator, message.len, message.data);

	*hides = false;
	for (size_t i = 0; answer != NULL && i < answer->n_capabilities; i++)
		*hides = *hides || answer->capabilities[i] == SECURITY_CAP_AUTHORIZATION ||
			answer->capabilities[i] == SECURITY_CAP_CELL_AUTHORIZATION ||
			answer->capabilities[i] == SECURITY_CAP_CELL_VISIBILITY;
	if (answer == NULL)
		return rc_error_set(err, RC_PROTOCOL, "malformed answer about the cluster's security");
	htable__wire__security_capabilities_response__free_unpacked(answer, &allocator);
	return RC_OK;
}

rc_status
rc_admin_hides_cells(rc_admin *admin, bool *hides, rc_error *err)
{
	Htable__Wire__SecurityCapabilitiesRequest request = HTABLE__WIRE__SECURITY_CAPABILITIES_REQUEST__INIT;
	rc_question	q = {.method = "getSecurityCapabilities",.param = &request.base};
	rc_status	status;

	rc_admin_begin(admin, ADMIN_PERMISSIONS);
	status = rc_admin_ask(admin, &q, err);
	if (status != RC_OK)
		return rc_admin_unanswered(admin, status);
	status = parse_security_capabilities(admin, hides, err);
	return rc_admin_answered(admin, status, ADMIN_IDLE, err);
}

/* ----- before HBase 2.2 ----- */

/* Arguments of one CheckPermissions call; admin->at_region.owner points here during a step. */
typedef struct permission_check
{
	rc_buf	   *request;
	const column_permission *wanted;
	size_t		n;
} permission_check;

static rc_status
send_check_permissions_rpc(rc_region_call *rpc, rc_error *err)
{
	const permission_check *asked = rpc->owner;
	const rc_region *region = rpc->region;
	rc_request	request = {.method = "ExecService",.kind = RC_WAIT_GET};
	rc_buf	   *out = asked->request;
	rc_endpoint_call call;

	rc_buf_reset(out);
	call = rc_endpoint_begin(out, region->name, region->start, "AccessControlService", "CheckPermissions");
	for (size_t i = 0; i < asked->n; i++)
		rc_frame_put_field(out, CHECK_REQUEST_PERMISSION_FIELD, &asked->wanted[i].permission.base);
	rc_endpoint_end(out, &call);
	if (out->failed)
		return rc_no_memory(err);
	request.packed = rc_buf_bytes(out);
	rc_region_call_send(rpc, RC_CLIENT_SERVICE, &request);
	return RC_OK;
}

/* Checks whether the user has all n permissions.  Returns RC_AGAIN to wait. */
static rc_status
step_check_permissions_rpc(rc_admin *admin, rc_bytes table, const column_permission *wanted, size_t n,
						   bool *allowed, rc_error *err)
{
	static const rc_region_call_ops ops = {.send = send_check_permissions_rpc};
	rc_region_call *rpc = &admin->at_region;
	permission_check asked = {&admin->built, wanted, n};
	rc_status	status;

	rpc->owner = &asked;
	status = rc_region_call_step(rpc, &ops, table, rc_bytes_of(NULL, 0), err);
	rpc->owner = NULL;
	*allowed = status == RC_OK;
	if (*allowed)
		rc_region_call_leave(rpc, NULL);
	return rpc->failure.status == RC_ACCESS_DENIED ? RC_OK : status;
}

/* Checks all columns together, and each column separately only if that check is refused. */
static rc_status
check_permissions_at_region(rc_admin *admin, rc_bytes table, const column_permission *wanted, size_t n,
							bool *may, rc_error *err)
{
	while (admin->columns_checked < n)
	{
		size_t		count = admin->by_column ? 1 : n;
		bool		allowed = false;
		rc_status	status = step_check_permissions_rpc(admin, table, wanted + admin->columns_checked,
														count, &allowed, err);

		if (status == RC_AGAIN && (status = rc_client_wait(admin->client, err)) == RC_OK)
			continue;
		if (status != RC_OK)
			return status;
		rc_retry_progress(&admin->at_region.retry);
		if (!allowed && count > 1)
			admin->by_column = true;
		else
			for (size_t i = 0; i < count; i++)
				may[admin->columns_checked++] = allowed;
	}
	return RC_OK;
}

/* ----- all releases ----- */

static rc_status
ask_master_for_permissions(rc_admin *admin, rc_bytes table, const Htable__Wire__HasUserPermissionsRequest *request,
						   const column_permission *wanted, bool *may, rc_error *err)
{
	rc_question	q = {
		.method = "HasUserPermissions",.param = &request->base,.needs = RC_CAN_TELL_PERMISSIONS,.may_be_unknown = true
	};
	rc_status	status;

	if (admin->phase == ADMIN_PERMISSIONS)
	{
		status = rc_admin_ask(admin, &q, err);
		if (status == RC_OK)
			return rc_admin_answered(admin, parse_permissions_response(admin, may, request->n_permission, err),
									 ADMIN_IDLE, err);
		if (status != RC_TOO_OLD)
			return status;
		admin->phase = ADMIN_REGION_PERMISSIONS;
		rc_region_call_leave(&admin->at_region, NULL);
		admin->at_region.retry = admin->retry;	/* keep the operation's timeout running */
		admin->columns_checked = 0;
		admin->by_column = false;
	}
	return check_permissions_at_region(admin, rc_table_name_bare(table), wanted, request->n_permission, may, err);
}

rc_status
rc_admin_may(rc_admin *admin, rc_bytes table, bool write, const rc_column *columns, size_t ncolumns,
			 bool *permitted, rc_error *err)
{
	rc_client  *client = admin->client;
	Htable__Wire__HasUserPermissionsRequest request = HTABLE__WIRE__HAS_USER_PERMISSIONS_REQUEST__INIT;
	Htable__Wire__TableName name;
	column_permission *wanted = rc_client_alloc(client, (ncolumns + 1) * sizeof(column_permission));
	Htable__Wire__Permission **permissions = rc_client_alloc(client, (ncolumns + 1) * sizeof(*permissions));
	rc_status	status;

	rc_admin_begin(admin, ADMIN_PERMISSIONS);
	if (wanted == NULL || permissions == NULL)
		status = rc_no_memory(err);
	else
	{
		rc_table_name_set(&name, table);
		for (size_t i = 0; i < ncolumns; i++)
		{
			init_column_permission(&wanted[i], &name, &columns[i], write);
			permissions[i] = &wanted[i].permission;
		}
		request.n_permission = ncolumns;
		request.permission = permissions;
		status = ask_master_for_permissions(admin, table, &request, wanted, permitted, err);
	}
	rc_client_free(client, wanted);
	rc_client_free(client, permissions);
	return rc_admin_unanswered(admin, status);
}
