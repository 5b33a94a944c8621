/*
 * snapshot_calls.c
 *		SQL functions that take and delete HBase snapshots.  ROLLBACK undoes neither.
 */
#include "ddl.h"
#include "fdw/xact/replay/replay.h"

#include <locale.h>
#include <math.h>
#include <wctype.h>

#include "fdw/write/journal/journal.h"
#include "mb/pg_wchar.h"
#include "miscadmin.h"
#include "utils/builtins.h"

PG_FUNCTION_INFO_V1(htable_snapshot);
PG_FUNCTION_INFO_V1(htable_drop_snapshot);

typedef struct SnapshotRequest
{
	const char *name;			/* Name of the snapshot, in UTF-8. */
	int64		ttl;			/* Lifetime in seconds; 0 if not given. */
} SnapshotRequest;

static rc_status
send_snapshot_request(rc_admin *admin, rc_bytes table, void *arg, rc_error *err)
{
	const SnapshotRequest *request = arg;

	htable_redo_worker_poll();
	if (table.len > 0)
		return rc_admin_take_snapshot(admin, table, request->name, request->ttl, err);
	return rc_admin_drop_snapshot(admin, request->name, err);
}

rc_status
htable_request_snapshot(HtableConnection *connection, const char *table_name, const char *name, int64 ttl,
						rc_error *err)
{
	htable_session_has_written();
	return htable_master_ask(connection, send_snapshot_request, table_name, 0, &(SnapshotRequest) {name, ttl}, err);
}

void
htable_raise_snapshot_failure(HtableConnection *connection, const char *table_name, const char *name,
							  const rc_error *err)
{
	bool		of_snapshot = err->status == RC_SNAPSHOT_EXISTS || err->status == RC_SNAPSHOT_MISSING;
	const char *subject = name;

	if (err->status == RC_ACCESS_DENIED)
		ereport(ERROR,
				(errcode(ERRCODE_INSUFFICIENT_PRIVILEGE),
				 errmsg("permission denied by HBase for snapshot \"%s\"", name),
				 errdetail_internal("%s", htable_host_text(err->message))));
	if (!of_snapshot && table_name != NULL)
		subject = table_name;
	htable_host_raise(err, htable_session_server_name(connection), subject);
}

/* A restored copy must not drop the snapshots that the original's backups need. */
static void
refuse_snapshot_of_original(HtableConnection *connection, const char *name)
{
	Oid			serverid = htable_session_server(connection);

	if (htable_own_namespace(serverid) == NULL)
		return;
	foreach_ptr(HtableSnapshot, snapshot, htable_master_snapshots(connection))
	{
		if (strcmp(snapshot->name, name) == 0)
			htable_refuse_change_of_original(serverid, snapshot->table, HTABLE_ORIGINAL_ALTER);
	}
}

/* Asks the master to take a snapshot of the table, or to delete the snapshot if table_name is NULL. */
static void
take_or_delete_snapshot(const char *server_name, const char *table_name, const char *snapshot, int64 ttl)
{
	const char *name = htable_checked_snapshot_name(snapshot);
	HtableConnection *connection = htable_ddl_acquire(server_name);
	rc_error	err;

	/* The master has no distinct error for a missing table, so describe the table first. */
	if (table_name != NULL)
		rc_table_desc_free(htable_master_describe_if_allowed(connection, table_name));
	else
		refuse_snapshot_of_original(connection, name);
	if (htable_request_snapshot(connection, table_name, name, ttl, &err) != RC_OK)
		htable_raise_snapshot_failure(connection, table_name, snapshot, &err);
	htable_session_release_owned(connection);
}

static int64
interval_to_seconds(Datum interval)
{
	double		seconds = DatumGetFloat8(DirectFunctionCall2(interval_part, CStringGetTextDatum("epoch"), interval));

	if (seconds <= 0 || isinf(seconds))
		ereport(ERROR,
				(errcode(ERRCODE_INVALID_PARAMETER_VALUE), errmsg("\"%s\" must be greater than 0, and finite", "ttl")));
	return (int64) ceil(seconds);
}

/*
 * Raises 22023 for a name that Java's client would refuse.  The master takes any name, but that client allows only
 * "_-." and the letters and digits that fit into one Java char.  Without the locale C.UTF-8, any name is accepted.
 */
static void
check_new_snapshot_name(const char *given)
{
	const unsigned char *name = (const unsigned char *) htable_checked_snapshot_name(given);
	locale_t	unicode = newlocale(LC_CTYPE_MASK, "C.UTF-8", (locale_t) 0);
	bool		legal = true;

	if (unicode == (locale_t) 0)
		return;
	for (; *name != '\0'; name += pg_utf_mblen(name))
		legal &= !IS_HIGHBIT_SET(*name) ||
			(utf8_to_unicode(name) <= 0xFFFF && iswalnum_l(utf8_to_unicode(name), unicode));
	freelocale(unicode);
	if (!legal)
		ereport(ERROR,
				(errcode(ERRCODE_INVALID_PARAMETER_VALUE),
				 errmsg("\"%s\" cannot be the name of an HBase snapshot", given),
				 errdetail("A name may have only letters, digits, \"_\", \"-\" and \".\".")));
}

/* SQL function htable_snapshot(foreign_table, name, ttl): takes a snapshot of the foreign table's HBase table. */
Datum
htable_snapshot(PG_FUNCTION_ARGS)
{
	const HtableMapping *mapping;

	htable_require_argument(fcinfo, 0, "foreign_table");
	htable_require_argument(fcinfo, 1, "name");
	htable_ddl_check_writable("htable_snapshot()");
	mapping = htable_ddl_readable(PG_GETARG_OID(0));
	htable_ddl_check_not_system(mapping->table_name);
	check_new_snapshot_name(text_to_cstring(PG_GETARG_TEXT_PP(1)));
	htable_pending_refuse(mapping->serverid, mapping->table_name, "take a snapshot of");
	htable_fence_statement(mapping, false);
	htable_redo_before_write(mapping->table_name, (rc_bytes) {0});
	take_or_delete_snapshot(GetForeignServer(mapping->serverid)->servername, mapping->table_name,
							text_to_cstring(PG_GETARG_TEXT_PP(1)),
							PG_ARGISNULL(2) ? 0 : interval_to_seconds(PG_GETARG_DATUM(2)));
	PG_RETURN_VOID();
}

/* htable_drop_snapshot(server_name, name): takes a foreign server, since the snapshot's table may be gone. */
Datum
htable_drop_snapshot(PG_FUNCTION_ARGS)
{
	htable_ddl_check_writable("htable_drop_snapshot()");
	htable_raise_if_fenced(NULL, htable_why_base_is_fenced(false));
	htable_moved_back_refuse(htable_checked_snapshot_name(text_to_cstring(PG_GETARG_TEXT_PP(1))), true, "drop");
	take_or_delete_snapshot(text_to_cstring(PG_GETARG_TEXT_PP(0)), NULL, text_to_cstring(PG_GETARG_TEXT_PP(1)), 0);
	PG_RETURN_VOID();
}
