/*
 * security_tables.c
 *		Looks in hbase:meta for the tables of AccessController and VisibilityController.
 *
 * Their rows lie close together, so one short scan finds both.  A secondary replica's answer serves too, since the
 * tables are created only once, when the master starts.
 * Upstream: PermissionStorage.ACL_TABLE_NAME, VisibilityConstants.LABELS_TABLE_NAME.
 */
#include "admin.h"

#include "regionclient/cluster/client.h"
#include "regionclient/cluster/locate.h"
#include "regionclient/cluster/metascan.h"
#include "regionclient/cluster/registry.h"
#include "regionclient/wire/cells.h"

#define ACL_TABLE		"hbase:acl"
#define LABELS_TABLE	"hbase:labels"

/* Only hbase:canary lies between the two, and has about one region for each server. */
#define MOST_ROWS		10000

static void
end_scan(rc_admin *admin)
{
	rc_metascan_end(admin->meta_scan);
	admin->meta_scan = NULL;
}

static rc_status
keep_waiting(rc_admin *admin)
{
	rc_client_want_also(admin->client, rc_retry_deadline(&admin->retry));
	return RC_AGAIN;
}

/* Returns RC_AGAIN if there is to be another attempt, which the retry's pause then precedes. */
static rc_status
attempt_failed(rc_admin *admin, const rc_error *why, rc_error *err)
{
	rc_status	status;

	end_scan(admin);
	status = rc_retry_cluster_failed(&admin->retry, why, err);
	if (status == RC_AGAIN)
		rc_client_want_also(admin->client, rc_client_now(admin->client));
	return status;
}

static rc_status
begin_scan(rc_admin *admin, rc_error *err)
{
	rc_meta_query query = {
		.table = rc_bytes_cstr(LABELS_TABLE),.rows = MOST_ROWS,
		.start = {RC_META_AT_ROW, rc_bytes_cstr(ACL_TABLE ",,0")},.stop = {RC_META_BEHIND_TABLE}
	};
	rc_error	why;
	rc_status	status = rc_retry_ready(&admin->retry, err);

	if (status != RC_OK)
		return status;
	status = rc_registry_step(admin->client->registry, false, &admin->registry_run, &admin->server, &why);
	if (status == RC_AGAIN)
		return keep_waiting(admin);
	if (status != RC_OK)
		return attempt_failed(admin, &why, err);
	admin->meta_scan = rc_metascan_begin(&admin->server, &query, &admin->retry);
	return admin->meta_scan != NULL ? RC_OK : rc_no_memory(err);
}

static rc_status
read_rows(const rc_metascan *scan, rc_security_tables *found, rc_error *err)
{
	rc_bytes	block = scan->cells;
	rc_cell		cell;

	/* An answer that was cut short does not rule the later table out. */
	*found = (rc_security_tables) {.has_labels = scan->parsed.more_in_region && scan->parsed.more_results};
	while (block.len > 0)
	{
		if (!rc_cell_read(&block, &cell))
			return rc_error_set(err, RC_PROTOCOL, "malformed cell block of hbase:meta");
		found->has_acl |= rc_bytes_start_with(cell.row, rc_bytes_cstr(ACL_TABLE ","));
		found->has_labels |= rc_bytes_start_with(cell.row, rc_bytes_cstr(LABELS_TABLE ","));
	}
	return RC_OK;
}

/* Returns RC_AGAIN to wait. */
static rc_status
step(rc_admin *admin, rc_security_tables *found, rc_error *err)
{
	rc_status	status = admin->meta_scan == NULL ? begin_scan(admin, err) : RC_OK;
	rc_error	why;

	if (status != RC_OK)
		return status;
	status = rc_metascan_step(admin->meta_scan, &why);
	if (status == RC_AGAIN)
		return keep_waiting(admin);
	if (status == RC_OK)
		return read_rows(admin->meta_scan, found, err);
	if (!admin->meta_scan->call_failed)
	{
		*err = why;
		return status;
	}
	rc_locate_learn_of_meta(&admin->server, &why, &admin->retry);
	return attempt_failed(admin, &why, err);
}

rc_status
rc_admin_find_security_tables(rc_admin *admin, rc_security_tables *found, rc_error *err)
{
	rc_status	status;

	rc_admin_begin(admin, ADMIN_PERMISSIONS);
	admin->abandon = end_scan;
	while ((status = step(admin, found, err)) == RC_AGAIN)
	{
		if ((status = rc_client_wait(admin->client, err)) != RC_OK)
			break;
	}
	if (status == RC_INTERRUPTED)
		return status;
	end_scan(admin);
	return rc_admin_answered(admin, status, ADMIN_IDLE, err);
}
