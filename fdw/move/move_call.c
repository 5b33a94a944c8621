/*
 * move_call.c
 *		The lock, the role, the settings and the snapshots with which a table is moved in either direction.
 *
 * Constraints and domains may call the owner's functions, so all work is done as the owner, as in VACUUM.  Each
 * statement takes the latest snapshot: that of a REPEATABLE READ transaction would miss the rows and the catalog
 * entries that others committed before the lock was granted.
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
#include "utils/builtins.h"
#include "utils/guc.h"
#include "utils/lsyscache.h"
#include "utils/snapmgr.h"
#include "utils/syscache.h"

/* Names and values of the settings that are overridden during a move. */
static const char *const move_settings[][2] = {
	{"search_path", "pg_catalog, pg_temp"},
	{"extra_float_digits", "3"},
	{"default_tablespace", ""},
	{"constraint_exclusion", "off"},
	{"jit", "off"},
	{"quote_all_identifiers", "off"},
	{"htable_fdw.as_of", ""},
	{"htable_fdw.write_mode", "options"},
};

HtableTableMove *
htable_move_lock_and_begin(Oid relid, const char *function)
{
	HtableTableMove *move;
	Relation	rel;

	if (!COMPAT_TABLE_MOVE_IS_TESTED)
		ereport(ERROR,
				(errcode(ERRCODE_FEATURE_NOT_SUPPORTED),
				 errmsg("%s has not been tested with PostgreSQL %s", function, PG_MAJORVERSION),
				 errhint("Upgrade htable_fdw, or copy the rows with INSERT ... SELECT.")));
	htable_ddl_check_writable(function);
	/* Check ownership before waiting for the lock, and again afterwards, since the table may change meanwhile. */
	htable_check_caller_owns_table(relid);
	rel = try_relation_open(relid, AccessExclusiveLock);
	SPI_connect();
	move = palloc0(sizeof(HtableTableMove));
	move->relid = relid;
	move->owner = htable_check_caller_owns_table(relid);
	CheckTableNotInUse(rel, function);
	move->relname = pstrdup(RelationGetRelationName(rel));
	move->qualified = quote_qualified_identifier(get_namespace_name(RelationGetNamespace(rel)), move->relname);
	relation_close(rel, NoLock);

	move->search_path = psprintf("pg_catalog, %s",
								 namespace_search_path[strspn(namespace_search_path, " \t\n")] != '\0' ?
								 namespace_search_path : "pg_temp");
	GetUserIdAndSecContext(&move->caller, &move->security_context);
	SetUserIdAndSecContext(move->owner, move->security_context | SECURITY_RESTRICTED_OPERATION);
	move->guc_nest_level = NewGUCNestLevel();
	for (int i = 0; i < lengthof(move_settings); i++)
		set_config_option(move_settings[i][0], move_settings[i][1], PGC_USERSET, PGC_S_SESSION, GUC_ACTION_SAVE,
						  true, 0, false);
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

	set_config_option("search_path", move->search_path, PGC_USERSET, PGC_S_SESSION, GUC_ACTION_SAVE, true, 0, false);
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
	Oid			type = OIDOID;
	Datum		relid = ObjectIdGetDatum(move->relid);
	MemoryContext context = CurrentMemoryContext;
	bool		is_query = strncmp(statement, "SELECT ", strlen("SELECT ")) == 0 ||
		strncmp(statement, "WITH ", strlen("WITH ")) == 0;
	int			level = is_query ? 0 : htable_move_use_search_path(move);
	SPIPlanPtr	plan = SPI_prepare(statement, 1, &type);
	List	   *values = NIL;

	if (plan == NULL ||
		SPI_execute_snapshot(plan, &relid, NULL, GetLatestSnapshot(), InvalidSnapshot, false, true, 0) < 0)
		elog(ERROR, "could not execute \"%s\"", statement);
	MemoryContextSwitchTo(context);
	for (uint64 i = 0; SPI_tuptable != NULL && i < SPI_processed; i++)
	{
		char	   *value = SPI_getvalue(SPI_tuptable->vals[i], SPI_tuptable->tupdesc, 1);

		if (value != NULL)
			values = lappend(values, value);
	}
	if (!is_query)
		AtEOXact_GUC(false, level);
	CommandCounterIncrement();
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
	ListCell   *lc;

	foreach(lc, statements)
		run_sql_with_latest_snapshot(move, lfirst(lc));
}

char *
htable_move_column_names(Oid relid, List *attnums)
{
	StringInfoData names;
	ListCell   *lc;

	initStringInfo(&names);
	foreach(lc, attnums)
		appendStringInfo(&names, "%s%s", names.len > 0 ? ", " : "",
						 quote_identifier(get_attname(relid, lfirst_int(lc), false)));
	return names.data;
}

List *
htable_move_stored_columns(Oid relid)
{
	Relation	rel = table_open(relid, NoLock);
	List	   *attnums = NIL;

	for (int i = 0; i < RelationGetNumberOfAttributes(rel); i++)
	{
		Form_pg_attribute att = TupleDescAttr(RelationGetDescr(rel), i);

		if (!att->attisdropped && !compat_attribute_is_virtual(att))
			attnums = lappend_int(attnums, att->attnum);
	}
	table_close(rel, NoLock);
	return attnums;
}

void
htable_move_set_full_scan_options(Oid relid, bool whole)
{
	htable_migrate_set_option(relid, 0, "full_scan", whole ? "allow" : NULL);
	if (htable_table_options(relid)->can->has_servers)
		htable_migrate_set_option(relid, 0, "partial_reads", whole ? "error" : NULL);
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
