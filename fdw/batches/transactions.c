/*
 * transactions.c
 *		The transactions of a procedure that works in batches, and the statement that each of them runs.
 */
#include "batches.h"
#include "fdw/write/modify/modify.h"

#include "access/xact.h"
#include "common/hashfn.h"
#include "executor/executor.h"
#include "executor/spi.h"
#include "funcapi.h"
#include "miscadmin.h"
#include "tcop/tcopprot.h"
#include "utils/builtins.h"
#include "utils/snapmgr.h"

#define MAX_PARAMETERS	7

const char *
htable_begin_batches(FunctionCallInfo fcinfo, const char *name)
{
	const char *statement;

	if (PG_ARGISNULL(0))
		ereport(ERROR, (errcode(ERRCODE_NULL_VALUE_NOT_ALLOWED), errmsg("argument \"statement\" must not be null")));
	statement = text_to_cstring(PG_GETARG_TEXT_PP(0));
	PreventCommandIfReadOnly(psprintf("%s()", name));
	htable_procedure_begin(fcinfo, name);
	return statement;
}

Datum
htable_end_batches(FunctionCallInfo fcinfo, Datum *results)
{
	TupleDesc	columns;

	htable_progress_report(NULL, 0, 0);
	/* A procedure that has made the call goes on at the session's isolation level. */
	if (XactIsoLevel != DefaultXactIsoLevel)
		SPI_commit();
	SPI_finish();
	(void) get_call_result_type(fcinfo, NULL, &columns);
	return HeapTupleGetDatum(heap_form_tuple(BlessTupleDesc(columns), results, (bool[]) {false, false}));
}

typedef struct Work
{
	void		(*run) (void *);
	void	   *arg;
} Work;

static bool
do_work(void *arg)
{
	const Work *work = arg;
	int			level = NewGUCNestLevel();

	PushActiveSnapshot(GetTransactionSnapshot());
	work->run(work->arg);
	PopActiveSnapshot();
	AtEOXact_GUC(true, level);
	return true;
}

/* If the commit fails, SPI has rolled back, and begun another transaction. */
static void
commit_durably(void)
{
	/* After a crash, a batch without an entry in the journal must have written nothing. */
	if (synchronous_commit == SYNCHRONOUS_COMMIT_OFF)
		(void) set_config_option("synchronous_commit", "local", PGC_USERSET, PGC_S_SESSION, GUC_ACTION_LOCAL, true, 0,
								 false);
	htable_procedure_commit();
}

ErrorData *
htable_try_transaction(void (*work) (void *), void *arg)
{
	MemoryContext caller = CurrentMemoryContext;
	ErrorData  *volatile error = htable_attempt(do_work, &(Work) {work, arg}, true);

	PG_TRY();
	{
		if (error == NULL)
			commit_durably();
	}
	PG_CATCH();
	{
		MemoryContextSwitchTo(caller);
		error = CopyErrorData();
		FlushErrorState();
	}
	PG_END_TRY();
	htable_current_batch = (HtableCurrentBatch) {0};
	if (error != NULL)
		htable_procedure_commit();
	MemoryContextSwitchTo(caller);
	return error;
}

void
htable_take_step(void (*work) (void *), void *arg)
{
	ErrorData  *error = htable_try_transaction(work, arg);

	if (error != NULL)
		ReThrowError(error);
}

bool
htable_is_worth_retrying(const ErrorData *error)
{
	return error->sqlerrcode == ERRCODE_T_R_SERIALIZATION_FAILURE || error->sqlerrcode == ERRCODE_T_R_DEADLOCK_DETECTED;
}

void
htable_run_alone(const char *name, bool waits, void (*work) (void *), void *arg)
{
	LOCKTAG		tag = htable_lock_tag(HTABLE_LOCK_CLASS_BATCHES, MyDatabaseId,
									  hash_bytes_extended((const unsigned char *) name, (int) strlen(name), 0));

	if (LockAcquire(&tag, ExclusiveLock, true, !waits) == LOCKACQUIRE_NOT_AVAIL)
		ereport(ERROR,
				(errcode(ERRCODE_OBJECT_IN_USE),
				 errmsg("another session is already running this statement"),
				 errhint("Wait until its call has ended, or cancel it.")));
	PG_TRY();
	{
		work(arg);
	}
	PG_FINALLY();
	{
		htable_current_batch = (HtableCurrentBatch) {0};
		LockRelease(&tag, ExclusiveLock, true);
	}
	PG_END_TRY();
}

List *
htable_execute_with(const char *sql, const HtableParameter *parameters)
{
	MemoryContext caller = CurrentMemoryContext;
	int			level = htable_use_neutral_settings();
	Oid			types[MAX_PARAMETERS];
	Datum		values[MAX_PARAMETERS];
	List	   *rows = NIL;
	int			n = 0;

	for (; OidIsValid(parameters[n].type); n++)
	{
		types[n] = parameters[n].type;
		values[n] = parameters[n].value;
	}
	/* A policy that hides rows must be an error. */
	htable_override_setting("row_security", "off");
	SPI_connect();
	if (SPI_execute_with_args(sql, n, types, values, NULL, false, 0) < 0)
		elog(ERROR, "could not execute \"%s\"", sql);
	MemoryContextSwitchTo(caller);
	if (SPI_tuptable != NULL)
	{
		TupleDesc	columns = SPI_tuptable->tupdesc;

		for (uint64 i = 0; i < SPI_processed; i++)
		{
			Datum	   *row = palloc_array(Datum, columns->natts);

			heap_deform_tuple(heap_copytuple(SPI_tuptable->vals[i]), columns, row, palloc_array(bool, columns->natts));
			rows = lappend(rows, row);
		}
	}
	SPI_finish();
	AtEOXact_GUC(false, level);
	return rows;
}

/* ---- the statement ---- */

void
htable_refuse_batches(const char *detail)
{
	ereport(ERROR,
			(errcode(ERRCODE_FEATURE_NOT_SUPPORTED),
			 errmsg("cannot run this statement in batches"),
			 errdetail_internal("%s", detail)));
}

/* An error's position refers to the statement, and not to the CALL. */
static void
show_position_in_statement(void *statement)
{
	int			position = geterrposition();

	if (position <= 0)
		return;
	errposition(0);
	internalerrposition(position);
	internalerrquery(statement);
}

Query *
htable_analyze_for_batches(const char *statement)
{
	ErrorContextCallback callback = {error_context_stack, show_position_in_statement, unconstify(char *, statement)};
	List	   *parsed;
	Node	   *node;
	List	   *queries;
	Query	   *query;

	error_context_stack = &callback;
	parsed = pg_parse_query(statement);
	node = list_length(parsed) == 1 ? linitial_node(RawStmt, parsed)->stmt : NULL;
	if (node == NULL || !(IsA(node, InsertStmt) || IsA(node, UpdateStmt) || IsA(node, DeleteStmt)))
		htable_refuse_batches("It is not a single UPDATE, DELETE or INSERT.");
	queries = pg_analyze_and_rewrite_fixedparams(linitial(parsed), statement, NULL, 0, NULL);
	error_context_stack = callback.previous;
	query = list_length(queries) == 1 ? linitial(queries) : NULL;
	if (query == NULL || query->querySource != QSRC_ORIGINAL)
		htable_refuse_batches("A rule replaces or extends it.");
	if (query->returningList != NIL)
		htable_refuse_batches("It has RETURNING.");
	if (query->hasModifyingCTE)
		htable_refuse_batches("Its WITH clause changes rows, and would do so for each batch.");
	return query;
}

QueryDesc *
htable_start_batch_statement(Query *query, const char *statement)
{
	int			level = NewGUCNestLevel();
	PlannedStmt *plan;
	QueryDesc  *desc;

	/* A direct update has no scan that could be limited. */
	htable_override_setting("htable_fdw.enable_increment", "off");
	htable_override_setting("htable_fdw.enable_overwrite", "off");
	htable_current_batch.is_being_planned = true;
	plan = compat_plan_query(query, statement);
	htable_current_batch.is_being_planned = false;
	AtEOXact_GUC(true, level);

	CommandCounterIncrement();
	PushCopiedSnapshot(GetTransactionSnapshot());
	desc = CreateQueryDesc(plan, statement, GetActiveSnapshot(), InvalidSnapshot, None_Receiver, NULL, NULL, 0);
	htable_current_batch.plan = plan;
	ExecutorStart(desc, 0);
	return desc;
}

void
htable_refuse_other_write_mode(const ResultRelInfo *result, HtableWriteMode mode)
{
	if (((const HtableModify *) result->ri_FdwState)->mode != mode)
		htable_refuse_batches("Another role's view keeps its table in another write mode.");
}

int64
htable_end_batch_statement(QueryDesc *desc, bool runs)
{
	int64		rows;

	if (runs)
		compat_run_executor_to_end(desc);
	rows = (int64) desc->estate->es_processed;
	ExecutorFinish(desc);
	ExecutorEnd(desc);
	FreeQueryDesc(desc);
	PopActiveSnapshot();
	htable_current_batch.plan = NULL;
	return rows;
}
