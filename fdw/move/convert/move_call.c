/*
 * move_call.c
 *		The lock, the role, the settings and the snapshots with which a table is moved in either direction.
 *
 * Constraints and domains may call the owner's functions, so all work is done as the owner, as in VACUUM.
 *
 * Catalog queries have only pg_catalog in their search_path, since their results are run as statements.  Other
 * statements have the caller's search_path after it, which event triggers and the functions of constraints may need.
 */
#include "table_move.h"

#include "access/relation.h"
#include "access/table.h"
#include "access/xact.h"
#include "catalog/namespace.h"
#include "catalog/objectaddress.h"
#include "catalog/pg_type.h"
#include "commands/tablecmds.h"
#include "storage/lmgr.h"
#include "utils/builtins.h"
#include "utils/guc.h"
#include "utils/lsyscache.h"
#include "utils/snapmgr.h"
#include "utils/syscache.h"

/*
 * Locks the ancestors whose indexes a move may make valid or invalid, from the top down.  That lets the other
 * partitions be read and written.
 */
static void
lock_indexed_ancestors(Oid relid, LOCKMODE table_mode)
{
	List	   *ancestors;

	if (table_mode != AccessExclusiveLock)
		return;
	ancestors = htable_query_oids(relid, "SELECT indrelid FROM pg_partition_ancestors($1) WITH ORDINALITY "
								  "JOIN pg_index ON indrelid = relid WHERE indrelid <> $1 "
								  "AND (indisunique OR NOT indisvalid) ORDER BY ordinality DESC");
	foreach_oid(ancestor, ancestors)
		LockRelationOid(ancestor, ShareUpdateExclusiveLock);
}

HtableTableMove *
htable_move_lock_and_begin(Oid relid, const char *function, LOCKMODE mode)
{
	HtableTableMove *move;
	Relation	rel;

	if (!COMPAT_TABLE_MOVE_IS_TESTED)
		ereport(ERROR,
				(errcode(ERRCODE_FEATURE_NOT_SUPPORTED),
				 errmsg("%s has not been tested with PostgreSQL %s", function, PG_MAJORVERSION),
				 errhint("Upgrade htable_fdw, or copy the rows with INSERT ... SELECT.")));
	htable_ddl_check_writable(function);
	/* The owner and the ancestors may change during the wait for the lock, so they are looked at twice. */
	htable_check_caller_owns_table(relid);
	htable_refuse_copy_of_move(relid);
	lock_indexed_ancestors(relid, mode);
	rel = try_relation_open(relid, mode);
	lock_indexed_ancestors(relid, mode);
	SPI_connect();
	move = palloc0(sizeof(HtableTableMove));
	move->relid = relid;
	move->owner = htable_check_caller_owns_table(relid);
	CheckTableNotInUse(rel, function);
	move->relname = pstrdup(RelationGetRelationName(rel));
	move->qualified = quote_qualified_identifier(get_namespace_name(RelationGetNamespace(rel)), move->relname);
	relation_close(rel, NoLock);

	if (namespace_search_path[strspn(namespace_search_path, " \t\n")] != '\0')
		move->search_path = psprintf("pg_catalog, %s", namespace_search_path);
	else
		move->search_path = pstrdup("pg_catalog, pg_temp");
	GetUserIdAndSecContext(&move->caller, &move->security_context);
	SetUserIdAndSecContext(move->owner, move->security_context | SECURITY_RESTRICTED_OPERATION);
	move->guc_nest_level = htable_use_neutral_settings();
	return move;
}

void
htable_move_end_call(HtableTableMove *move)
{
	AtEOXact_GUC(false, move->guc_nest_level);
	SetUserIdAndSecContext(move->caller, move->security_context);
	SPI_finish();
}

int
htable_move_use_search_path(const HtableTableMove *move)
{
	int			level = NewGUCNestLevel();

	htable_override_setting("search_path", move->search_path);
	return level;
}

void
htable_move_act_as_caller(const HtableTableMove *move, bool as_caller)
{
	SetUserIdAndSecContext(as_caller ? move->caller : move->owner,
						   move->security_context | SECURITY_RESTRICTED_OPERATION);
}

static List *
run_sql_with_latest_snapshot(const HtableTableMove *move, const char *statement)
{
	bool		is_query = strncmp(statement, "SELECT ", strlen("SELECT ")) == 0 ||
		strncmp(statement, "WITH ", strlen("WITH ")) == 0;
	int			level = is_query ? 0 : htable_move_use_search_path(move);
	List	   *values = htable_run_sql(move->relid, statement);

	if (!is_query)
		AtEOXact_GUC(false, level);
	return values;
}

List *
htable_move_run_sql(const HtableTableMove *move, const char *format,...)
{
	StringInfoData statement;
	int			needed;

	initStringInfo(&statement);
	do
	{
		va_list		arguments;

		va_start(arguments, format);
		needed = appendStringInfoVA(&statement, format, arguments);
		va_end(arguments);
		enlargeStringInfo(&statement, needed);
	} while (needed > 0);
	return run_sql_with_latest_snapshot(move, statement.data);
}

void
htable_move_run_sql_list(const HtableTableMove *move, List *statements)
{
	foreach_ptr(const char, statement, statements)
		run_sql_with_latest_snapshot(move, statement);
}

void
htable_move_run_in_snapshot(const HtableTableMove *move, Snapshot snapshot, const char *statement)
{
	int			level = htable_move_use_search_path(move);
	SPIPlanPtr	plan;

	CommandCounterIncrement();
	if ((plan = SPI_prepare(statement, 0, NULL)) == NULL ||
		SPI_execute_snapshot(plan, NULL, NULL, snapshot != NULL ? snapshot : GetLatestSnapshot(), InvalidSnapshot,
							 false, true, 0) < 0)
		elog(ERROR, "could not execute \"%s\"", statement);
	AtEOXact_GUC(false, level);
}

char *
htable_move_column_names(Oid relid, List *attnums)
{
	StringInfoData names;

	initStringInfo(&names);
	foreach_int(attnum, attnums)
		appendStringInfo(&names, "%s%s", names.len > 0 ? ", " : "",
						 quote_identifier(get_attname(relid, attnum, false)));
	return names.data;
}

List *
htable_move_stored_columns(Oid relid)
{
	Relation	rel = table_open(relid, AccessShareLock);
	List	   *attnums = NIL;

	for (int i = 0; i < RelationGetNumberOfAttributes(rel); i++)
	{
		Form_pg_attribute att = TupleDescAttr(RelationGetDescr(rel), i);

		if (!att->attisdropped && !compat_attribute_is_virtual(att))
			attnums = lappend_int(attnums, att->attnum);
	}
	table_close(rel, AccessShareLock);
	return attnums;
}

void
htable_move_set_full_scan_options(Oid relid, bool whole)
{
	bool		checks_permissions = whole && !htable_server_allows_partial_reads(GetForeignServerIdByRelId(relid));

	htable_migrate_set_option(relid, 0, "full_scan", whole ? "allow" : NULL);
	if (htable_table_options(relid)->can->has_servers)
		htable_migrate_set_option(relid, 0, "partial_reads", checks_permissions ? "error" : NULL);
}

bool
htable_move_may_use_tablespace(const HtableTableMove *move, const char *name)
{
	if (htable_move_run_sql(move, "SELECT 1 FROM pg_tablespace WHERE spcname = %s "
							"AND has_tablespace_privilege(%u, oid, 'CREATE')", quote_literal_cstr(name), move->caller))
		return true;
	ereport(NOTICE,
			(errmsg("tablespace \"%s\" does not exist or may not be used, so the default takes its place", name)));
	return false;
}
