/*
 * definition.c
 *		Making tables and namespaces, and changing families and regions, through
 *		the master.
 *
 * Each is one procedure of the master's, which ends with all regions open.  What
 * a change must know before (a family's attributes, the region of a key) is asked
 * first and kept in the admin, since the request may be sent more than once.
 * Upstream: HMaster.createTable, addColumn, modifyColumn, deleteColumn,
 * splitRegion, createNamespace, deleteNamespace; MasterProtos.
 */
#include <string.h>

#include "admin.h"
#include "regionclient/cluster/client.h"
#include "regionclient/wire/descriptor.h"
#include "regionclient/wire/schema.h"
#include "regionclient/wire/tablename.h"

/* What TableDescriptorChecker puts behind its words. */
#define ADVICE	" Set hbase.table.sanity.checks"

/* A final refusal that has no class of its own is what this request is refused for. */
static rc_status
refusal(rc_status status, rc_status meaning, rc_error *err)
{
	char	   *advice;

	if (status != RC_SERVER_FINAL)
		return status;
	advice = strstr(err->message, ADVICE);
	if (advice != NULL)
		*advice = '\0';
	err->status = meaning;
	return meaning;
}

/* Begins an operation, or goes on: whatever is returned, *stage is right. */
static void
begin(rc_admin *admin, admin_phase phase)
{
	if (admin->phase != ADMIN_IDLE)
		return;
	rc_admin_begin(admin, phase);
	rc_buf_reset(&admin->built);
	admin->stage = RC_STAGE_UNTOUCHED;
	if (phase == ADMIN_CHANGE)
		rc_admin_go_on(admin, phase);
}

/* The request and its procedure; `meaning`: why the master refuses it for good. */
static rc_status
run(rc_admin *admin, const rc_question *q, rc_status meaning, rc_stage *stage, rc_error *err)
{
	rc_status	status = rc_admin_run(admin, q, err);

	*stage = admin->stage;
	return refusal(status, meaning, err);
}

/* ----- namespaces ----- */

rc_status
rc_admin_create_namespace(rc_admin *admin, rc_bytes name, rc_stage *stage, rc_error *err)
{
	Htable__Wire__CreateNamespaceRequest request = HTABLE__WIRE__CREATE_NAMESPACE_REQUEST__INIT;
	Htable__Wire__NamespaceDescriptor descriptor = HTABLE__WIRE__NAMESPACE_DESCRIPTOR__INIT;
	rc_question q = {.method = "CreateNamespace",.param = &request.base};

	begin(admin, ADMIN_CHANGE);
	descriptor.name = rc_binary_data(name);
	request.name_space = &descriptor;
	RC_SET_NONCE(request, admin);
	return run(admin, &q, RC_NOT_POSSIBLE, stage, err);
}

rc_status
rc_admin_drop_namespace(rc_admin *admin, rc_bytes name, rc_stage *stage, rc_error *err)
{
	Htable__Wire__DeleteNamespaceRequest request = HTABLE__WIRE__DELETE_NAMESPACE_REQUEST__INIT;
	rc_question q = {.method = "DeleteNamespace",.param = &request.base};

	begin(admin, ADMIN_CHANGE);
	request.name = rc_binary_data(name);
	RC_SET_NONCE(request, admin);
	return run(admin, &q, RC_NOT_POSSIBLE, stage, err);
}

/* ----- tables ----- */

rc_status
rc_admin_create_table(rc_admin *admin, rc_bytes table, const rc_family_spec *families,
					  size_t nfamilies, const rc_bytes *split_keys, size_t nsplit_keys,
					  const char *coprocessor, rc_stage *stage, rc_error *err)
{
	Htable__Wire__CreateTableRequest request = HTABLE__WIRE__CREATE_TABLE_REQUEST__INIT;
	rc_question q = {.method = "CreateTable",.param = &request.base};
	rc_status	status;

	begin(admin, ADMIN_CHANGE);
	*stage = admin->stage;
	rc_buf_reset(&admin->built);
	rc_schema_put_table(&admin->built, table, families, nfamilies);
	if (coprocessor != NULL)
		rc_schema_put_coprocessor(&admin->built, rc_bytes_cstr(""), coprocessor, true, &(bool) {false});
	request.split_keys = rc_client_alloc(admin->client, (nsplit_keys + 1) * sizeof(ProtobufCBinaryData));
	if (admin->built.failed || request.split_keys == NULL)
	{
		rc_client_free(admin->client, request.split_keys);
		return rc_admin_unanswered(admin, rc_no_memory(err));
	}
	request.table_schema = rc_binary_data(rc_bytes_of(admin->built.data, admin->built.len));
	request.n_split_keys = nsplit_keys;
	for (size_t i = 0; i < nsplit_keys; i++)
		request.split_keys[i] = rc_binary_data(split_keys[i]);
	RC_SET_NONCE(request, admin);
	status = run(admin, &q, RC_BAD_SCHEMA, stage, err);
	rc_client_free(admin->client, request.split_keys);
	if (status == RC_OK)
		rc_client_forget_table(admin->client, table);
	return status;
}

/* ----- families ----- */

static const char *const family_methods[] = {
	[RC_FAMILY_ADD] = "AddColumn",
	[RC_FAMILY_ALTER] = "ModifyColumn",
	[RC_FAMILY_DROP] = "DeleteColumn",
};

/* Can the family be changed so?  Then admin->built holds what the request says of it. */
static rc_status
prepare_family(rc_admin *admin, rc_bytes table, rc_family_change change,
			   const rc_family_spec *family, rc_error *err)
{
	rc_bytes	old;
	size_t		n;
	rc_status	status;

	status = rc_descriptor_find_family(table, admin->call->response.message, family->name, &old, &n, err);
	if (status != RC_OK)
		return status;
	if (change == RC_FAMILY_ADD && old.len > 0)
		return rc_error_set(err, RC_FAMILY_EXISTS, "the table has such a family");
	if (change != RC_FAMILY_ADD && old.len == 0)
		return rc_error_set(err, RC_FAMILY_MISSING, "Column family %.*s does not exist", RC_TEXT(family->name));
	if (change == RC_FAMILY_DROP && n == 1)
		return rc_error_set(err, RC_NOT_POSSIBLE, "It is the only column family of the table.");
	if (change == RC_FAMILY_DROP)
		rc_buf_put(&admin->built, family->name.data, family->name.len);
	else if (!rc_schema_put_family(&admin->built, family, old))
		return rc_error_set(err, RC_PROTOCOL, "malformed answer of the master");
	return admin->built.failed ? rc_no_memory(err) : RC_OK;
}

/* Sends admin->built.  A ModifyTableRequest has the same fields as those for families. */
static rc_status
ask_change(rc_admin *admin, rc_bytes table, const char *method, rc_stage *stage, rc_error *err)
{
	Htable__Wire__FamilyRequest request = HTABLE__WIRE__FAMILY_REQUEST__INIT;
	Htable__Wire__TableName name;
	rc_question q = {.method = method,.param = &request.base};

	rc_table_name_set(&name, table);
	request.table_name = &name;
	request.family = rc_binary_data(rc_bytes_of(admin->built.data, admin->built.len));
	RC_SET_NONCE(request, admin);
	return run(admin, &q, RC_BAD_SCHEMA, stage, err);
}

rc_status
rc_admin_change_family(rc_admin *admin, rc_bytes table, rc_family_change change,
					   const rc_family_spec *family, rc_stage *stage, rc_error *err)
{
	rc_status	status = RC_OK;

	begin(admin, ADMIN_DESCRIPTOR);
	*stage = admin->stage;
	if (admin->phase == ADMIN_DESCRIPTOR)
	{
		status = rc_admin_ask_descriptor(admin, table, err);
		if (status != RC_OK)
			return rc_admin_unanswered(admin, status);
		status = prepare_family(admin, table, change, family, err);
		status = rc_admin_answered(admin, status, ADMIN_CHANGE, err);
		if (status != RC_OK)
			return status;
		rc_admin_go_on(admin, ADMIN_CHANGE);
	}
	return ask_change(admin, table, family_methods[change], stage, err);
}

/* ----- coprocessors ----- */

rc_status
rc_admin_set_coprocessor(rc_admin *admin, rc_bytes table, const char *class, bool enabled, rc_stage *stage, rc_error *err)
{
	begin(admin, ADMIN_DESCRIPTOR);
	*stage = admin->stage;
	if (admin->phase == ADMIN_DESCRIPTOR)
	{
		rc_status	status = rc_admin_ask_descriptor(admin, table, err);
		bool		had = enabled;
		rc_bytes	old = {NULL, 0};

		if (status != RC_OK)
			return rc_admin_unanswered(admin, status);
		status = rc_descriptor_schema(table, admin->call->response.message, &old, err);
		if (status == RC_OK && !rc_schema_put_coprocessor(&admin->built, old, class, enabled, &had))
			status = rc_error_set(err, RC_PROTOCOL, "malformed answer of the master");
		status = rc_admin_answered(admin, admin->built.failed ? rc_no_memory(err) : status, had == enabled ? ADMIN_IDLE : ADMIN_CHANGE, err);
		if (status != RC_OK || had == enabled)
			return status;
		rc_admin_go_on(admin, ADMIN_CHANGE);
	}
	return ask_change(admin, table, "ModifyTable", stage, err);
}

/* ----- regions ----- */

/*
 * The id in "<table>,<start key>,<id>.<md5>."; false: there is none.  The start
 * key may hold anything, so it is looked for from behind.
 */
static bool
region_id(rc_bytes name, uint64_t *id)
{
	size_t		end = name.len > 0 ? name.len - 1 : 0;
	size_t		begin;

	while (end > 0 && name.data[end - 1] != '.')
		end--;
	if (end == 0)
		return false;
	for (begin = --end; begin > 0 && name.data[begin - 1] >= '0' && name.data[begin - 1] <= '9';)
		begin--;
	if (begin == 0 || name.data[begin - 1] != ',')
		return false;
	return rc_text_number(rc_bytes_of(name.data + begin, end - begin), id);
}

/* Finds the region that holds the key, into admin->at_region.region. */
static rc_status
find_region(rc_admin *admin, rc_bytes table, rc_bytes key, rc_error *err)
{
	rc_status	status;

	while ((status = rc_locate_step(&admin->at_region.locate, table, key, RC_LOCATE_AT, &admin->retry,
									&admin->at_region.region, err)) == RC_AGAIN)
	{
		status = rc_client_wait(admin->client, err);
		if (status != RC_OK)
			break;
	}
	if (status == RC_OK && rc_bytes_equal(admin->at_region.region->start, key))
		return rc_error_set(err, RC_BOUNDARY, "a region begins there already");
	return status;
}

static rc_status
ask_split(rc_admin *admin, rc_bytes table, rc_bytes key, rc_error *err)
{
	Htable__Wire__SplitTableRegionRequest request = HTABLE__WIRE__SPLIT_TABLE_REGION_REQUEST__INIT;
	Htable__Wire__RegionInfo region = HTABLE__WIRE__REGION_INFO__INIT;
	Htable__Wire__TableName name;
	rc_question q = {.method = "SplitRegion",.param = &request.base};

	if (!region_id(admin->at_region.region->name, &region.region_id))
		return rc_admin_unanswered(admin, rc_error_set(err, RC_BAD_REGION_INFO,
													   "hbase:meta has a region without an id in its name"));
	rc_table_name_set(&name, table);
	region.has_region_id = region.has_start_key = region.has_end_key = true;
	region.table_name = &name;
	region.start_key = rc_binary_data(admin->at_region.region->start);
	region.end_key = rc_binary_data(admin->at_region.region->end);
	request.region_info = &region;
	request.has_split_row = true;
	request.split_row = rc_binary_data(key);
	RC_SET_NONCE(request, admin);
	return rc_admin_run(admin, &q, err);
}

rc_status
rc_admin_split_region(rc_admin *admin, rc_bytes table, rc_bytes key, rc_stage *stage, rc_error *err)
{
	rc_status	status;

	if (admin->phase == ADMIN_IDLE)
	{
		/* where regions were a while ago is of no use to the master */
		rc_client_forget_table(admin->client, table);
		rc_region_call_leave(&admin->at_region, NULL);
	}
	begin(admin, ADMIN_REGION);
	*stage = admin->stage;
	if (admin->phase == ADMIN_REGION)
	{
		status = find_region(admin, rc_table_name_bare(table), key, err);
		if (status != RC_OK)
			return rc_admin_unanswered(admin, status);
		rc_admin_go_on(admin, ADMIN_CHANGE);
	}
	status = ask_split(admin, table, key, err);
	*stage = admin->stage;
	if (status == RC_OK)
		rc_client_forget_table(admin->client, table);
	return refusal(status, RC_NOT_POSSIBLE, err);
}
