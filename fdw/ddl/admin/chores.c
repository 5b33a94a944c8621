/*
 * chores.c
 *		Functions that have HBase flush or compact a table.
 *
 * They change no row, and may be cancelled at any moment: regions that were
 * asked go on by themselves.
 */
#include "ddl.h"
#include "fdw/xact/backup_log/backup_log.h"

#include "miscadmin.h"
#include "utils/builtins.h"

PG_FUNCTION_INFO_V1(htable_flush);
PG_FUNCTION_INFO_V1(htable_compact);

rc_status
htable_run_chore(HtableConnection *connection, const char *table_name, rc_chore_kind kind, bool wait, rc_error *failure)
{
	rc_bytes	name = {(const uint8_t *) table_name, strlen(table_name)};
	volatile bool asked = false;
	rc_chore   *chore;
	rc_error	own;
	rc_error   *err = failure != NULL ? failure : &own;
	rc_status	status;

	htable_session_set_deadline(connection);
	status = rc_chore_open(htable_session_client(connection), name, kind, &chore, err);
	if (status != RC_OK && failure == NULL)
		htable_raise(connection, table_name, err);
	if (status != RC_OK)
		return status;
	PG_TRY();
	{
		bool		now = false;

		while ((status = rc_chore_run(chore, wait, &now, err)) == RC_INTERRUPTED)
		{
			asked = now;
			CHECK_FOR_INTERRUPTS();
		}
		asked = now;
		if (status != RC_OK && failure == NULL)
			htable_raise(connection, table_name, err);
	}
	PG_CATCH();
	{
		rc_chore_close(chore);
		if (asked && kind != RC_CHORE_FLUSH)
			ereport(WARNING,
					(errcode(ERRCODE_WARNING),
					 errmsg("HBase goes on compacting regions of table \"%s\"", htable_host_text(table_name))));
		PG_RE_THROW();
	}
	PG_END_TRY();
	rc_chore_close(chore);
	return status;
}

/* Arguments 0 and 1 are the names of the server and the table. */
static void
do_chore(FunctionCallInfo fcinfo, rc_chore_kind kind, bool wait)
{
	const char *table_name = htable_mapping_table_name(text_to_cstring(PG_GETARG_TEXT_PP(1)));
	HtableConnection *connection = htable_ddl_acquire(text_to_cstring(PG_GETARG_TEXT_PP(0)));

	htable_fence_change(htable_session_server(connection), table_name);
	(void) htable_run_chore(connection, table_name, kind, wait, NULL);
	htable_session_release_owned(connection);
}

/* htable_flush(server_name, table_name): what regions hold in memory goes into files. */
Datum
htable_flush(PG_FUNCTION_ARGS)
{
	htable_ddl_check_writable("htable_flush()");
	do_chore(fcinfo, RC_CHORE_FLUSH, true);
	PG_RETURN_VOID();
}

/* htable_compact(server_name, table_name, major, wait): files of regions are merged. */
Datum
htable_compact(PG_FUNCTION_ARGS)
{
	htable_ddl_check_writable("htable_compact()");
	/* A compaction reads only files, and recent delete markers are in memory. */
	if (PG_GETARG_BOOL(2))
		do_chore(fcinfo, RC_CHORE_FLUSH, true);
	do_chore(fcinfo, PG_GETARG_BOOL(2) ? RC_CHORE_COMPACT_MAJOR : RC_CHORE_COMPACT, PG_GETARG_BOOL(3));
	PG_RETURN_VOID();
}
