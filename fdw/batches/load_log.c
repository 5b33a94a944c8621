/*
 * load_log.c
 *		Keeps the table htable_loaded_files, which has a row for each file that a load has tried.
 *
 * It is an ordinary table in the target's schema, so that pg_dump and GRANT need no special case, and the statements
 * here run as the caller.  A file is identified by its server's name and its path, since a table of files may be
 * declared again.  Every later release must read these columns.
 */
#include "file_loads.h"

#include "catalog/namespace.h"
#include "catalog/pg_namespace.h"
#include "miscadmin.h"
#include "nodes/makefuncs.h"
#include "storage/lmgr.h"
#include "utils/acl.h"
#include "utils/array.h"
#include "utils/builtins.h"
#include "utils/timestamp.h"

#define LOG_NAME	"htable_loaded_files"

#define NEEDED_PRIVILEGES	(ACL_SELECT | ACL_INSERT | ACL_UPDATE | ACL_DELETE)

/* The files that execute_for_files has got, as a relation. */
#define FILES	"unnest($4, $5, $6) WITH ORDINALITY AS listed (file, size, modified, place)"

static char *
schema_of_log(const HtableLoad *load)
{
	char	   *schema = get_namespace_name(get_rel_namespace(load->target));

	if (schema == NULL)
		htable_refuse_batches("Its table has been dropped.");
	return schema;
}

/* Locks the log, and returns its qualified name.  Its triggers run as the caller, as do those of the target. */
static const char *
lock_log(const HtableLoad *load)
{
	const char *name = quote_qualified_identifier(schema_of_log(load), LOG_NAME);
	Oid			log = RangeVarGetRelid(makeRangeVar(schema_of_log(load), LOG_NAME, -1), RowExclusiveLock, false);
	Oid			owner = htable_owner_of_relation(log);

	if (owner != htable_owner_of_relation(load->target) && !has_privs_of_role(owner, GetUserId()))
		ereport(ERROR,
				(errcode(ERRCODE_INSUFFICIENT_PRIVILEGE),
				 errmsg("table %s belongs to a role that must not run code as the caller", name),
				 errhint("Make its owner the caller, the owner of the target, or a superuser.")));
	if (pg_class_aclmask(log, GetUserId(), NEEDED_PRIVILEGES, ACLMASK_ALL) != NEEDED_PRIVILEGES)
		ereport(ERROR,
				(errcode(ERRCODE_INSUFFICIENT_PRIVILEGE),
				 errmsg("permission denied for table %s", name),
				 errhint("A load needs SELECT, INSERT, UPDATE and DELETE on it.")));
	return name;
}

/* Runs a statement with the target, the server, the load's statement, the files and a text as $1 to $7. */
static List *
execute_for_files(const char *sql, const HtableLoad *load, const List *files, const char *text)
{
	ArrayBuildState *paths = initArrayResult(TEXTOID, CurrentMemoryContext, false);
	ArrayBuildState *sizes = initArrayResult(INT8OID, CurrentMemoryContext, false);
	ArrayBuildState *times = initArrayResult(TIMESTAMPTZOID, CurrentMemoryContext, false);
	MemoryContext context = CurrentMemoryContext;

	foreach_ptr(const HtableFileEntry, file, files)
	{
		accumArrayResult(paths, CStringGetTextDatum(htable_host_text(file->path)), false, TEXTOID, context);
		accumArrayResult(sizes, UInt64GetDatum(file->size), false, INT8OID, context);
		accumArrayResult(times, htable_instant_show(TIMESTAMPTZOID, file->modified), false, TIMESTAMPTZOID, context);
	}
	return htable_execute_with(sql, HTABLE_PARAMETERS({OIDOID, ObjectIdGetDatum(load->target)},
													  HTABLE_TEXT(load->server), HTABLE_TEXT(load->statement),
													  {TEXTARRAYOID, makeArrayResult(paths, context)},
													  {INT8ARRAYOID, makeArrayResult(sizes, context)},
													  {TIMESTAMPTZARRAYOID, makeArrayResult(times, context)},
													  HTABLE_TEXT(text)));
}

void
htable_create_load_log(const HtableLoad *load)
{
	Oid			schema = get_rel_namespace(load->target);
	const char *name = quote_qualified_identifier(schema_of_log(load), LOG_NAME);

	/* The first loads of two tables may run at once. */
	if (!OidIsValid(get_relname_relid(LOG_NAME, schema)))
		LockDatabaseObject(NamespaceRelationId, schema, 0, ShareUpdateExclusiveLock);
	if (OidIsValid(get_relname_relid(LOG_NAME, schema)))
		return;
	(void) execute_for_files(psprintf("CREATE TABLE %s (target regclass, server text COLLATE \"C\","
									  " file text COLLATE \"C\", size bigint NOT NULL, modified timestamptz NOT NULL,"
									  " statement text NOT NULL, loaded_at timestamptz, interrupted boolean NOT NULL,"
									  " error text, PRIMARY KEY (target, server, file));"
									  "CREATE INDEX ON %s (target) WHERE loaded_at IS NULL", name, name),
							 load, NIL, "");
}

/* ---- reading ---- */

static void
raise_loaded_by_other_statement(const HtableLoad *load, const HtableFileEntry *file)
{
	ereport(ERROR,
			(errcode(ERRCODE_OBJECT_NOT_IN_PREREQUISITE_STATE),
			 errmsg("another statement has loaded the file \"%s\" into this table", htable_host_text(file->path)),
			 errdetail("It may have left out records that this one would load."),
			 errhint("In %s, set the column \"statement\" of such files to the new text if they need no further load, "
					 "or delete their rows to load them again.", lock_log(load))));
}

#define IS_OF_DROPPED_TARGET	"NOT EXISTS (SELECT FROM pg_class WHERE oid = target)"

/* A target without rows in the log may be a new declaration or a copy of one that has loaded the files. */
static void
settle_rows_of_former_target(const HtableLoad *load, const List *listing)
{
	const char *log = lock_log(load);
	List	   *found;
	Oid			former;

	if (load->is_empty)
	{
		(void) execute_for_files(psprintf("DELETE FROM %s WHERE statement = $3 AND " IS_OF_DROPPED_TARGET, log), load,
								 NIL, "");
		return;
	}
	found = execute_for_files(psprintf("SELECT target FROM %s WHERE server = $2 AND file = ANY ($4)"
									   " AND (loaded_at IS NOT NULL OR interrupted) AND " IS_OF_DROPPED_TARGET
									   " ORDER BY statement = $3 DESC LIMIT 1", log), load, listing, "");
	if (found == NIL)
		return;
	former = DatumGetObjectId(((Datum *) linitial(found))[0]);
	ereport(ERROR,
			(errcode(ERRCODE_OBJECT_NOT_IN_PREREQUISITE_STATE),
			 errmsg("these files have been loaded into a table that has been dropped"),
			 errdetail("If this table replaces it, loading them again would repeat their rows, or undo changes."),
			 errhint("If this table has their rows, run: UPDATE %s SET target = %u WHERE target = %u; "
					 "otherwise run: DELETE FROM %s WHERE target = %u;", log, load->target, former, log, former)));
}

/* Returns whether the log has a row of the target that meets a condition. */
static bool
has_row(const HtableLoad *load, const char *condition)
{
	return execute_for_files(psprintf("SELECT FROM %s WHERE target = $1 AND %s LIMIT 1", lock_log(load), condition),
							 load, NIL, "") != NIL;
}

static void
forget_errors_of_unlisted_files(const HtableLoad *load, const List *listing)
{
	(void) execute_for_files(psprintf("DELETE FROM %s AS log WHERE (target, server, statement) = ($1, $2, $3)"
									  " AND loaded_at IS NULL AND NOT interrupted"
									  " AND NOT EXISTS (SELECT FROM " FILES " WHERE listed.file = log.file)",
									  lock_log(load)), load, listing, "");
}

bool
htable_files_are_loaded(const HtableLoad *load, const List *files, TimestampTz since)
{
	List	   *loaded = execute_for_files(psprintf("SELECT FROM %s WHERE (target, server) = ($1, $2)"
													" AND file = ANY ($4) AND loaded_at >= $7::timestamptz",
													lock_log(load)), load, files, timestamptz_to_str(since));

	return list_length(loaded) == list_length(files);
}

List *
htable_find_unloaded_files(const HtableLoad *load, const List *listing)
{
	enum
	{
		PLACE, HAS_ROWS, HAS_OTHER_STATEMENT, HAS_OTHER_CONTENT, IS_IN_LOG, HAS_FAILED, IS_INTERRUPTED
	};
	const char *sql = "SELECT place, loaded_at IS NOT NULL OR interrupted IS TRUE, statement IS DISTINCT FROM $3,"
		" (log.size, log.modified) IS DISTINCT FROM (listed.size, listed.modified),"
		" log.file IS NOT NULL, error IS NOT NULL, interrupted IS TRUE"
		" FROM " FILES " LEFT JOIN %s AS log ON (target, server, log.file) = ($1, $2, listed.file)"
		" WHERE loaded_at IS NULL OR (log.size, log.modified, statement) <> (listed.size, listed.modified, $3)"
		" ORDER BY interrupted IS NOT TRUE, listed.modified, place";
	List	   *files = NIL;

	if (!has_row(load, "true"))
		settle_rows_of_former_target(load, listing);
	if (has_row(load, "loaded_at IS NULL"))
		forget_errors_of_unlisted_files(load, listing);
	foreach_ptr(const Datum, row, execute_for_files(psprintf(sql, lock_log(load)), load, listing, ""))
	{
		const HtableFileEntry *entry = list_nth(listing, (int) DatumGetInt64(row[PLACE]) - 1);
		HtableUnloadedFile *file = palloc_object(HtableUnloadedFile);
		bool		has_rows = DatumGetBool(row[HAS_ROWS]);

		if (has_rows && DatumGetBool(row[HAS_OTHER_STATEMENT]))
			raise_loaded_by_other_statement(load, entry);
		*file = (HtableUnloadedFile) {
			{pstrdup(entry->path), entry->size, entry->modified}, DatumGetBool(row[IS_IN_LOG]),
			DatumGetBool(row[HAS_FAILED]), DatumGetBool(row[IS_INTERRUPTED]),
			has_rows && DatumGetBool(row[HAS_OTHER_CONTENT])
		};
		files = lappend(files, file);
	}
	return files;
}

/* ---- writing ---- */

#define OR_UPDATE	" ON CONFLICT (target, server, file) DO UPDATE SET "

/* Stores the files with these values of loaded_at, interrupted and error. */
static void
log_files(const HtableLoad *load, const List *files, const char *values, const char *on_conflict, const char *error)
{
	(void) execute_for_files(psprintf("INSERT INTO %s AS log (target, server, file, size, modified, statement,"
									  " loaded_at, interrupted, error)"
									  " SELECT $1, $2, file, size, modified, $3, %s FROM " FILES "%s",
									  lock_log(load), values, on_conflict), load, files, error);
}

#define REPLACE_ROW \
	OR_UPDATE "(size, modified, statement, loaded_at, interrupted, error)" \
	" = (excluded.size, excluded.modified, $3, excluded.loaded_at, excluded.interrupted, NULL)"

void
htable_log_loaded_files(const HtableLoad *load, const List *files)
{
	bool		has_rows = false;

	/* ON CONFLICT would double the cost of a row. */
	foreach_ptr(const HtableUnloadedFile, file, files)
		has_rows |= file->is_in_log;
	log_files(load, files, "now(), false, NULL", has_rows ? REPLACE_ROW : "", "");
}

/* A file that was being loaded again stays a changed one, which needs an upsert anyway. */
void
htable_log_interrupted_files(const HtableLoad *load, const List *files)
{
	log_files(load, files, "NULL, true, NULL", REPLACE_ROW " WHERE log.loaded_at IS NULL", "");
}

/* The row keeps the size and time of the content that the target has. */
void
htable_log_failed_files(const HtableLoad *load, const List *files, const char *error)
{
	log_files(load, files, "NULL, false, $7", OR_UPDATE "(statement, error) = ($3, $7)", error);
}
