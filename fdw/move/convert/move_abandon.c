/*
 * move_abandon.c
 *		htable_move_abandon: gives up a concurrent move.
 *
 * The trigger goes first, in a transaction that does not need HBase.  The HBase tables are dropped only if the mark
 * shows that they belong to the move on this server, since a copy of the database has the same state as its original.
 */
#include "concurrent_move.h"
#include "fdw/xact/replay/replay.h"


#include "access/xact.h"
#include "catalog/dependency.h"
#include "storage/lmgr.h"
#include "utils/snapmgr.h"

PG_FUNCTION_INFO_V1(htable_move_abandon);

#define PROCEDURE_NAME	"htable_move_abandon()"

typedef struct AbandonedMove
{
	HtableMoveState state;
	char	   *server_name;
	const char *hbase_name;
	char	   *hint;			/* How to drop the HBase table by hand. */
} AbandonedMove;

static bool
drop_trigger(void *relid)
{
	htable_move_stop_logging(*(Oid *) relid);
	return true;
}

static void
stop_logging(Oid relid)
{
	HtableMoveLocks locks = {relid, AccessExclusiveLock};

	for (;;)
	{
		bool		is_stopped;

		(void) htable_move_exclude_maintenance(&locks);
		(void) htable_check_caller_owns_table(relid);
		is_stopped = !OidIsValid(htable_move_trigger_of(relid)) || htable_move_try_locked(&locks, drop_trigger, &relid);
		htable_procedure_commit();
		if (is_stopped)
			return;
		while (!htable_move_await_chance(&locks))
			htable_procedure_commit();
	}
}

static bool
drop_hbase_tables(void *arg)
{
	const AbandonedMove *move = arg;
	HtableConnection *connection = htable_ddl_acquire(move->server_name);
	const char *mark = htable_family_attribute(connection, move->hbase_name, HTABLE_MOVE_ATTRIBUTE, true);

	if (htable_move_owns_mark(&move->state, move->hbase_name, mark) &&
		htable_foreign_tables_naming(htable_session_server(connection), move->hbase_name) == NIL)
	{
		htable_redo_before_write(move->hbase_name, (rc_bytes) {0});
		htable_drop_unused_indexes_of(connection, move->hbase_name);
		htable_ddl_drop_table(connection, move->hbase_name, true);
	}
	else if (mark != NULL)
		ereport(WARNING,
				(errmsg("HBase table \"%s\" is left in place", htable_host_text(move->hbase_name)),
				 errdetail("Another server or another foreign table may be using it."), errhint("%s", move->hint)));
	htable_session_release_owned(connection);
	return true;
}

/* The move can be abandoned while HBase is unavailable. */
static void
drop_hbase_tables_or_warn(AbandonedMove *move)
{
	ErrorData  *error = htable_attempt(drop_hbase_tables, move, true);

	if (error == NULL)
		return;
	if (error->sqlerrcode == ERRCODE_QUERY_CANCELED)
		ReThrowError(error);
	error->elevel = WARNING;
	error->hint = pstrdup(move->hint);
	ThrowErrorData(error);
}

/* SQL procedure htable_move_abandon(local_table). */
Datum
htable_move_abandon(PG_FUNCTION_ARGS)
{
	Oid			relid = htable_move_begin_procedure(fcinfo, PROCEDURE_NAME);
	AbandonedMove abandoned;
	HtableTableMove *move;

	stop_logging(relid);
	move = htable_move_lock_and_begin(relid, PROCEDURE_NAME, AccessShareLock);
	PushActiveSnapshot(GetLatestSnapshot());
	if (!htable_move_load_state(relid, &abandoned.state))
		ereport(ERROR,
				(errcode(ERRCODE_OBJECT_NOT_IN_PREREQUISITE_STATE),
				 errmsg("table \"%s\" has no unfinished move", move->relname)));
	/* The application's DDL must not wait while HBase drops the tables. */
	UnlockRelationOid(relid, AccessShareLock);
	LockRelationOid(abandoned.state.copy, AccessExclusiveLock);
	abandoned.server_name = GetForeignServer(GetForeignServerIdByRelId(abandoned.state.copy))->servername;
	abandoned.hbase_name = htable_mapping_table_name(htable_move_table_name(&abandoned.state));
	abandoned.hint = psprintf("If nothing uses the HBase table, drop it, and those that htable_indexes lists as "
							  "unused: %s", htable_drop_table_statement(abandoned.server_name, abandoned.hbase_name));
	performDeletion(&(ObjectAddress) {RelationRelationId, abandoned.state.copy}, DROP_CASCADE,
					PERFORM_DELETION_INTERNAL);
	CommandCounterIncrement();
	if (htable_move_is_inherited(&abandoned.state))
		ereport(NOTICE,
				(errmsg("HBase table \"%s\" is left in place", htable_host_text(abandoned.hbase_name)),
				 errdetail("It belongs to the database of which this one is a copy.")));
	else
		drop_hbase_tables_or_warn(&abandoned);
	PopActiveSnapshot();
	htable_move_end_call(move);
	htable_move_end_procedure(relid);
	PG_RETURN_VOID();
}
