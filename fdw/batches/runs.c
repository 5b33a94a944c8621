/*
 * runs.c
 *		Keeps the unfinished runs in htable_batch_runs, and the keys that they have left in htable_batch_keys.
 *
 * Users can only read these tables and delete their own runs, so the statements here run as a superuser.  Whoever
 * changes the keys of a run locks that first, as its deletion does.
 */
#include "batches.h"
#include "fdw/ddl/alter/alter.h"
#include "fdw/write/journal/journal.h"
#include "fdw/xact/redo/redo.h"

#include "access/table.h"
#include "access/xact.h"
#include "access/xlog.h"
#include "catalog/pg_authid.h"
#include "miscadmin.h"
#include "utils/array.h"
#include "utils/builtins.h"
#include "utils/timestamp.h"

#define RUN_COLUMNS		10
#define KEYS_TABLE		"htable_batch_keys"
#define KEYS_COLUMNS	4

#define BIGINT(value)	{INT8OID, Int64GetDatum(value)}

/* Locks one of the tables, and returns its qualified name.  GRANT ALL would let a user's trigger run as a superuser. */
static const char *
lock_table(const char *name, int ncolumns)
{
	Relation	table = htable_require_extension_table(name, ncolumns, RowExclusiveLock);
	const char *qualified = quote_qualified_identifier(get_namespace_name(RelationGetNamespace(table)), name);
	int			ntriggers = table->trigdesc != NULL ? table->trigdesc->numtriggers : 0;

	for (int i = 0; i < ntriggers; i++)
	{
		if (!table->trigdesc->triggers[i].tgisinternal)
			ereport(ERROR,
					(errcode(ERRCODE_OBJECT_NOT_IN_PREREQUISITE_STATE),
					 errmsg("table \"%s\" of extension \"htable_fdw\" has a trigger", name),
					 errhint("Drop the trigger \"%s\".", table->trigdesc->triggers[i].tgname)));
	}
	table_close(table, NoLock);
	return qualified;
}

#define RUNS	lock_table(HTABLE_BATCH_RUNS_TABLE, RUN_COLUMNS)
#define KEYS	lock_table(KEYS_TABLE, KEYS_COLUMNS)

static List *
execute(const char *sql, const HtableParameter *parameters)
{
	List	   *rows;
	Oid			role;
	int			security;

	GetUserIdAndSecContext(&role, &security);
	SetUserIdAndSecContext(BOOTSTRAP_SUPERUSERID, security | SECURITY_RESTRICTED_OPERATION);
	rows = htable_execute_with(sql, parameters);
	SetUserIdAndSecContext(role, security);
	return rows;
}

/* Returns the columns of the statement's first row, or NULL if it has none. */
static const Datum *
execute_for_row(const char *sql, const HtableParameter *parameters)
{
	List	   *rows = execute(sql, parameters);

	return rows != NIL ? linitial(rows) : NULL;
}

/* ---- runs ---- */

static List *
find_runs(const char *condition, const HtableParameter *parameters)
{
	List	   *runs = NIL;

	foreach_ptr(const Datum, row,
				execute(psprintf("SELECT id, rows_changed, rows_left,"
				" (SELECT coalesce(max(batch), 0) FROM %s WHERE run = id), origin, target, statement,"
				" server, started_at FROM %s WHERE %s", KEYS, RUNS, condition), parameters))
	{
		HtableRun  *run = palloc_object(HtableRun);

		*run = (HtableRun) {
			DatumGetInt64(row[0]), DatumGetInt64(row[1]), DatumGetInt64(row[2]), DatumGetInt64(row[3]),
			TextDatumGetCString(row[4]), DatumGetObjectId(row[5]), TextDatumGetCString(row[6]),
			TextDatumGetCString(row[7]), DatumGetTimestampTz(row[8])
		};
		runs = lappend(runs, run);
	}
	return runs;
}

/* The run of a dropped foreign table is found too, lest a new declaration change its rows again. */
HtableRun
htable_find_run(Oid target, const char *statement)
{
	List	   *runs = find_runs("statement = $2 AND caller = $3 AND (target = $1 OR split_part(origin, ' ', 1) = $4"
								 " AND NOT EXISTS (SELECT FROM pg_class WHERE oid = target))",
								 HTABLE_PARAMETERS({OIDOID, ObjectIdGetDatum(target)}, HTABLE_TEXT(statement),
											{OIDOID, ObjectIdGetDatum(GetUserId())},
											HTABLE_TEXT(htable_hbase_table_of(target))));

	if (runs == NIL)
		return (HtableRun) {0};
	return *(HtableRun *) linitial(runs);
}

List *
htable_find_runs_of_loads(Oid target)
{
	return find_runs("target = $1 AND server <> ''", HTABLE_PARAMETERS({OIDOID, ObjectIdGetDatum(target)}));
}

char *
htable_origin_of_run(Oid target)
{
	const char *table_name = htable_is_hbase_foreign_table(target) ? htable_hbase_table_of(target) : "";

	return psprintf("%s " UINT64_FORMAT " %u %u " INT64_FORMAT, table_name, GetSystemIdentifier(),
					MyDatabaseId, GetWALInsertionTimeLine(), htable_directory_copied_at());
}

HtableRun
htable_create_run(Oid target, const char *statement, const char *server)
{
	HtableRun	run = {
		(int64) U64FromFullTransactionId(GetTopFullTransactionId()),.origin = htable_origin_of_run(target),
		target, statement, server
	};

	(void) execute(psprintf("INSERT INTO %s VALUES ($1, $2, $3, $4, now(), pg_backend_pid(), 0, 0, $5, $6)", RUNS),
				   HTABLE_PARAMETERS(BIGINT(run.id), {OIDOID, ObjectIdGetDatum(target)}, HTABLE_TEXT(statement),
							  {OIDOID, ObjectIdGetDatum(GetUserId())}, HTABLE_TEXT(run.origin), HTABLE_TEXT(server)));
	return run;
}

void
htable_delete_run(const HtableRun *run)
{
	(void) lock_table(KEYS_TABLE, KEYS_COLUMNS);
	(void) execute(psprintf("DELETE FROM %s WHERE id = $1", RUNS), HTABLE_PARAMETERS(BIGINT(run->id)));
}

void
htable_count_rows_of_run(HtableRun *run, int64 changed, int64 left)
{
	const Datum *row = execute_for_row(psprintf("UPDATE %s SET rows_changed = rows_changed + $2,"
												" rows_left = rows_left + $3, pid = pg_backend_pid() WHERE id = $1"
												" RETURNING rows_changed, rows_left", RUNS),
									   HTABLE_PARAMETERS(BIGINT(run->id), BIGINT(changed), BIGINT(left)));

	if (row == NULL)
	{
		run->id = 0;
		ereport(ERROR,
				(errcode(ERRCODE_OBJECT_NOT_IN_PREREQUISITE_STATE),
				 errmsg("another session has given this run up"),
				 errdetail("It has changed %lld rows.", (long long) run->rows_changed)));
	}
	run->rows_changed = DatumGetInt64(row[0]);
	run->rows_left = DatumGetInt64(row[1]);
}

/* ---- batches ---- */

void
htable_add_batch(HtableRun *run, const List *keys, bool is_unknown)
{
	ArrayBuildState *array = initArrayResult(BYTEAOID, CurrentMemoryContext, false);

	if (keys == NIL)
		return;
	foreach_ptr(bytea, key, keys)
		accumArrayResult(array, PointerGetDatum(key), false, BYTEAOID, CurrentMemoryContext);
	(void) execute(psprintf("INSERT INTO %s VALUES ($1, $2, $3, $4)", KEYS),
				   HTABLE_PARAMETERS(BIGINT(run->id), BIGINT(++run->last_batch), {BOOLOID, BoolGetDatum(is_unknown)},
							  {BYTEAARRAYOID, makeArrayResult(array, CurrentMemoryContext)}));
}

void
htable_delete_batch(const HtableRun *run, const HtableBatch *batch)
{
	(void) execute(psprintf("DELETE FROM %s WHERE run = $1 AND batch = $2", KEYS),
				   HTABLE_PARAMETERS(BIGINT(run->id), BIGINT(batch->number)));
}

HtableBatch
htable_first_batch(const HtableRun *run, int64 from, bool is_unknown)
{
	const Datum *row = execute_for_row(psprintf("SELECT batch, row_keys FROM %s WHERE run = $1 AND batch >= $2"
												" AND is_unknown = $3 ORDER BY batch LIMIT 1", KEYS),
									   HTABLE_PARAMETERS(BIGINT(run->id), BIGINT(from),
														 {BOOLOID, BoolGetDatum(is_unknown)}));
	HtableBatch batch = {0};
	Datum	   *keys;

	if (row == NULL)
		return batch;
	batch.number = DatumGetInt64(row[0]);
	deconstruct_array(DatumGetArrayTypeP(row[1]), BYTEAOID, -1, false, TYPALIGN_INT, &keys, NULL, &batch.nkeys);
	batch.keys = palloc_array(rc_bytes, batch.nkeys);
	for (int i = 0; i < batch.nkeys; i++)
		batch.keys[i] = htable_bytes_of_bytea(keys[i]);
	qsort(batch.keys, batch.nkeys, sizeof(rc_bytes), htable_bytes_order);
	return batch;
}
