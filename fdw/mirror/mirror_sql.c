/*
 * mirror_sql.c
 *		Runs SQL over rows that were read from HBase, and tells errors caused by rows from other errors.
 */
#include "mirror_rows.h"

#include "access/xact.h"
#include "catalog/pg_type.h"
#include "miscadmin.h"
#include "utils/builtins.h"
#include "utils/tuplestore.h"

/*
 * Upper bound of the planner's row estimate for "h", the transient table of rows from HBase.  With more, the planner
 * would scan the whole local table for every batch, since it assumes that the index pages are not cached.
 */
#define MAX_PLANNER_ESTIMATE_OF_BATCH_ROWS	100

/* ---- errors ---- */

/* Returns true if the error's SQLSTATE class is in `classes`, a space-separated list. */
static bool
sqlstate_is_in_classes(const ErrorData *error, const char *classes)
{
	const char *state = unpack_sql_state(error->sqlerrcode);

	for (; *classes != '\0'; classes += classes[2] == ' ' ? 3 : 2)
		if (strncmp(state, classes, 2) == 0)
			return true;
	return false;
}

/* Returns true for connection, transaction, resource, operator intervention, system and lock timeout errors. */
static bool
has_transient_sqlstate(const ErrorData *error)
{
	return sqlstate_is_in_classes(error, "08 25 40 53 57 58 F0") || error->sqlerrcode == ERRCODE_LOCK_NOT_AVAILABLE;
}

/*
 * Was the error caused by something other than a row?  An error from PL/pgSQL's RAISE counts as the rejection of a
 * row, whatever its SQLSTATE.
 */
bool
htable_error_is_transient(const ErrorData *error)
{
	return has_transient_sqlstate(error) &&
		(error->funcname == NULL || strcmp(error->funcname, "exec_stmt_raise") != 0);
}

bool
htable_error_is_retriable(const ErrorData *error)
{
	return has_transient_sqlstate(error) || sqlstate_is_in_classes(error, "0A 3F 42 55 HV XX") ||
		htable_error_is_conflict(error);
}

bool
htable_error_is_duplicate(const ErrorData *error)
{
	return error->sqlerrcode == ERRCODE_UNIQUE_VIOLATION || error->sqlerrcode == ERRCODE_EXCLUSION_VIOLATION;
}

bool
htable_error_is_conflict(const ErrorData *error)
{
	return htable_error_is_duplicate(error) || error->sqlerrcode == ERRCODE_FOREIGN_KEY_VIOLATION ||
		error->sqlerrcode == ERRCODE_RESTRICT_VIOLATION;
}

ErrorData *
htable_try_catching_row_error(bool (*work) (void *arg), void *arg)
{
	ErrorData  *error = htable_attempt(work, arg, true);

	if (error != NULL && htable_error_is_transient(error))
		ReThrowError(error);
	return error;
}

/* ---- statements ---- */

char *
htable_mirror_column_list(const HtableMirrorRel *mrel, const char *prefix, const Bitmapset *columns)
{
	StringInfoData out;

	initStringInfo(&out);
	for (int i = bms_next_member(columns, -1); i >= 0; i = bms_next_member(columns, i))
		appendStringInfo(&out, "%s%s%s", out.len > 0 ? ", " : "",
						 prefix, quote_identifier(NameStr(TupleDescAttr(mrel->columns, i)->attname)));
	return out.data;
}

/*
 * Returns SQL that tests whether two rows differ.  Values are compared by their bytes: some types have no "=", and 1.0
 * is not 1.00.
 */
char *
htable_mirror_rows_differ_sql(const HtableMirrorRel *mrel, const Bitmapset *columns)
{
	return psprintf("pg_catalog.record_image_ne(ROW(%s), ROW(%s))",
					htable_mirror_column_list(mrel, "l.", columns), htable_mirror_column_list(mrel, "h.", columns));
}

/* Connects to SPI, and runs a statement that reads `tuples` as the table "h". */
static void
execute_with_tuples(const char *sql, Tuplestorestate *tuples, TupleDesc desc)
{
	EphemeralNamedRelation table = palloc0(sizeof(EphemeralNamedRelationData));

	table->md.name = "h";
	table->md.tupdesc = desc;
	table->md.enrtype = ENR_NAMED_TUPLESTORE;
	table->md.enrtuples = (double) Min(tuplestore_tuple_count(tuples), MAX_PLANNER_ESTIMATE_OF_BATCH_ROWS);
	table->reldata = tuples;
	SPI_connect();
	if (SPI_register_relation(table) < 0 || SPI_execute(sql, false, 0) < 0)
		elog(ERROR, "could not run \"%s\"", sql);
	tuplestore_end(tuples);
}

int64
htable_execute_sql_over_rows(const char *sql, const List *rows, TupleDesc desc)
{
	Tuplestorestate *tuples = tuplestore_begin_heap(false, false, work_mem);
	int64		changed;

	foreach_ptr(HtableMirrorRow, row, rows)
		tuplestore_puttuple(tuples, row->tuple);
	execute_with_tuples(sql, tuples, desc);
	changed = (int64) SPI_processed;
	SPI_finish();
	return changed;
}

/* Name of the extra column that numbers the rows passed to a query.  No user column can have a system column's name. */
#define ROW_NUMBER_COLUMN	"ctid"

static Tuplestorestate *
tuplestore_with_row_numbers(const List *rows, TupleDesc desc, TupleDesc *numbered)
{
	Tuplestorestate *tuples = tuplestore_begin_heap(false, false, work_mem);
	Datum	   *values = palloc(sizeof(Datum) * (desc->natts + 1));
	bool	   *nulls = palloc0(sizeof(bool) * (desc->natts + 1));

	*numbered = CreateTemplateTupleDesc(desc->natts + 1);
	for (AttrNumber i = 1; i <= desc->natts; i++)
		TupleDescCopyEntry(*numbered, i, desc, i);
	TupleDescInitEntry(*numbered, (AttrNumber) (desc->natts + 1), ROW_NUMBER_COLUMN, INT4OID, -1, 0);
	compat_finish_tuple_desc(*numbered);
	foreach_ptr(HtableMirrorRow, row, rows)
	{
		heap_deform_tuple(row->tuple, desc, values, nulls);
		values[desc->natts] = Int32GetDatum(foreach_current_index(row));
		tuplestore_putvalues(tuples, *numbered, values, nulls);
	}
	return tuples;
}

HtableQueryResult
htable_copy_result_and_finish_spi(MemoryContext context)
{
	MemoryContext spi = MemoryContextSwitchTo(context);
	HtableQueryResult result = {
		(int) SPI_processed, CreateTupleDescCopy(SPI_tuptable->tupdesc), palloc(sizeof(HeapTuple) * SPI_processed)
	};

	for (int i = 0; i < result.n; i++)
	{
		Datum		flat = heap_copy_tuple_as_datum(SPI_tuptable->vals[i], result.desc);

		result.tuples[i] = palloc0(sizeof(HeapTupleData));
		result.tuples[i]->t_data = (HeapTupleHeader) DatumGetPointer(flat);
		result.tuples[i]->t_len = HeapTupleHeaderGetDatumLength(result.tuples[i]->t_data);
	}
	MemoryContextSwitchTo(spi);
	SPI_finish();
	return result;
}

HtableQueryResult
htable_query_over_rows(const char *columns, const char *from, const List *rows, TupleDesc desc)
{
	MemoryContext caller = CurrentMemoryContext;
	TupleDesc	numbered;
	Tuplestorestate *tuples = tuplestore_with_row_numbers(rows, desc, &numbered);

	execute_with_tuples(psprintf("SELECT %s, h." ROW_NUMBER_COLUMN " FROM %s", columns, from), tuples, numbered);
	return htable_copy_result_and_finish_spi(caller);
}

HtableMirrorRow *
htable_source_row_of_result(const HtableQueryResult *result, int i, const List *rows)
{
	bool		isnull;

	return list_nth(rows, DatumGetInt32(heap_getattr(result->tuples[i], result->desc->natts, result->desc, &isnull)));
}
