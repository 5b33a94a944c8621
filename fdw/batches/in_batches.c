/*
 * in_batches.c
 *		CALL htable_in_batches(): an UPDATE or DELETE of any size, beside other writers.
 *
 * The first step runs only the plan below ModifyTable, and stores the keys of the rows that it finds.  Lists of keys,
 * unlike ranges, serve every design of the key, and also a retry.  Then the whole statement runs for each batch.
 * COMMIT skips the rows that others have changed meanwhile, and their keys become a new batch.  So each key is in
 * exactly one batch until its row is written, or no longer qualifies.
 */
#include "batches.h"
#include "fdw/write/journal/journal.h"
#include "fdw/write/modify/change_common.h"

#include "catalog/pg_operator.h"
#include "miscadmin.h"
#include "optimizer/plancat.h"
#include "utils/builtins.h"
#include "utils/memutils.h"
#include "utils/snapmgr.h"

/* Rows of a batch.  More would save few waits, hold their locks longer, and leave more in doubt after a crash. */
#define MAX_BATCH_ROWS		1000

/* Bytes of a batch, by the planner's width of a row, and then by the changes of the batch before. */
#define MAX_BATCH_BYTES		(8 * 1024 * 1024)

/* Bytes of changes beyond which a batch is repeated with fewer rows, since the journal might not keep them. */
#define MAX_JOURNALED_BYTES	(HTABLE_MAX_JOURNAL_ENTRY_BYTES / 2)

/* The call gives up after this many transactions in a row in which conflicts have prevented all changes. */
#define MAX_FRUITLESS_TRANSACTIONS	1000

typedef struct Call
{
	const char *statement;
	bool		resumes;
	HtableBatchTarget target;
	HtableRun	run;
	bool		has_created_run;
	List	   *entries;		/* The IDs (int64 *) of the journal's entries that are to be settled. */
	int64		batch;			/* Number of the current batch. */
	int			max_rows;		/* Further keys of a batch are put off. */
	bool		is_at_end;		/* No batch is left. */
} Call;

PG_FUNCTION_INFO_V1(htable_in_batches);

/* Like htable_try_transaction.  After an error, the run has its former numbers of rows. */
static ErrorData *
try_step(void (*step) (void *), Call *call)
{
	HtableRun	before = call->run;
	ErrorData  *error = htable_try_transaction(step, call);

	if (error != NULL)
	{
		call->run.rows_changed = before.rows_changed;
		call->run.rows_left = before.rows_left;
	}
	return error;
}

static void
take_step(void (*step) (void *), Call *call)
{
	ErrorData  *error = try_step(step, call);

	if (error != NULL)
		ReThrowError(error);
}

/* ---- finding the rows ---- */

/* Returns the keys of the rows that the plan finds, sorted.  A join may repeat some. */
static Tuplesortstate *
sort_keys_of_rows(const QueryDesc *desc)
{
	Tuplesortstate *sort = tuplesort_begin_datum(BYTEAOID, ByteaLessOperator, InvalidOid, false, work_mem, NULL,
												 TUPLESORT_NONE);
	const HtableModify *modify = castNode(ModifyTableState, desc->planstate)->resultRelInfo->ri_FdwState;
	MemoryContext caller = MemoryContextSwitchTo(desc->estate->es_query_cxt);

	for (;;)
	{
		TupleTableSlot *slot = ExecProcNode(outerPlanState(desc->planstate));
		ItemPointer place;

		if (TupIsNull(slot))
			break;
		place = (ItemPointer) DatumGetPointer(slot_getattr(slot, modify->change->place_attno, &(bool) {false}));
		MemoryContextSwitchTo(GetPerTupleMemoryContext(desc->estate));
		tuplesort_putdatum(sort, htable_bytes_datum(htable_rowstore_get(modify->change->store, place).key), false);
		MemoryContextSwitchTo(desc->estate->es_query_cxt);
		ResetPerTupleExprContext(desc->estate);
	}
	MemoryContextSwitchTo(caller);
	tuplesort_performsort(sort);
	return sort;
}

static void
store_batches(HtableRun *run, Tuplesortstate *sort, int64 row_bytes)
{
	StringInfo	previous = makeStringInfo();
	MemoryContext context = AllocSetContextCreate(CurrentMemoryContext, "htable_fdw keys", ALLOCSET_DEFAULT_SIZES);
	MemoryContext caller = MemoryContextSwitchTo(context);
	List	   *keys = NIL;
	int64		bytes = 0;
	int64		nrows = 0;
	Datum		next;

	while (compat_tuplesort_next_datum(sort, &next))
	{
		rc_bytes	key = htable_bytes_of_bytea(next);

		if (rc_bytes_equal(key, htable_bytes_view(previous->data, previous->len)))
			continue;
		resetStringInfo(previous);
		appendBinaryStringInfo(previous, (const char *) key.data, (int) key.len);
		keys = lappend(keys, DatumGetPointer(next));
		bytes += row_bytes + (int64) key.len;
		nrows++;
		if (list_length(keys) < MAX_BATCH_ROWS && bytes < MAX_BATCH_BYTES)
			continue;
		htable_add_batch(run, keys, false);
		MemoryContextReset(context);
		keys = NIL;
		bytes = 0;
	}
	htable_add_batch(run, keys, false);
	htable_count_rows_of_run(run, 0, nrows);
	MemoryContextDelete(MemoryContextSwitchTo(caller));
}

static void
begin_run(void *arg)
{
	Call	   *call = arg;
	MemoryContext caller = CurrentMemoryContext;
	QueryDesc  *desc;
	Tuplesortstate *sort;

	htable_progress_report("finding rows", 0, 0);
	MemoryContextSwitchTo(CurTransactionContext);
	/* The search locks no rows. */
	htable_override_setting("htable_fdw.enable_recheck", "off");
	desc = htable_start_allowed_change(call->statement, &call->target, true);
	sort = sort_keys_of_rows(desc);
	(void) htable_end_batch_statement(desc, false);
	call->run = htable_create_run(call->target.relid, call->statement, "");
	store_batches(&call->run, sort, get_relation_data_width(call->target.relid, NULL));
	tuplesort_end(sort);
	MemoryContextSwitchTo(caller);
}

/* ---- resuming ---- */

static char *
how_to_give_up(const HtableRun *run)
{
	return psprintf("To give the run up: DELETE FROM %s WHERE id = " INT64_FORMAT,
					quote_qualified_identifier(get_namespace_name(htable_extension_schema()), "htable_batch_runs"),
					run->id);
}

/*
 * Elsewhere the journal is missing, and HBase may have batches that the database lacks.  But htable_restore gives an
 * exclusive table a new HBase table with exactly the database's transactions.
 */
static void
refuse_run_of_other_origin(const Call *call, const HtableRun *run)
{
	const char *origin = htable_origin_of_run(call->target.relid);
	bool		has_same_table = strncmp(run->origin, origin, strcspn(origin, " ") + 1) == 0;
	bool		is_restored = call->target.is_exclusive && !has_same_table;

	if (run->target == call->target.relid && (strcmp(run->origin, origin) == 0 || is_restored))
		return;
	ereport(ERROR,
			(errcode(ERRCODE_OBJECT_NOT_IN_PREREQUISITE_STATE),
			 errmsg("cannot resume a run that began in another database or table"),
			 errdetail("After a copy, a restore, a failover or a new declaration, rows that the run still lists "
					   "may have been changed."),
			 errhint("Change the remaining rows by a condition that excludes the changed ones. %s",
					 how_to_give_up(run))));
}

/* Equal text cannot tell a resumption from the next day's job, so the caller must say which it is. */
static void
check_resumption(const Call *call, const HtableRun *run)
{
	if (call->resumes && run->id == 0)
		ereport(ERROR,
				(errcode(ERRCODE_OBJECT_NOT_IN_PREREQUISITE_STATE),
				 errmsg("this statement has no unfinished run"),
				 errdetail("A run belongs to the exact text of its statement, and to its role."),
				 errhint("If htable_batch_runs lists no run of it, the statement is complete, has not begun, or was "
						 "given up.")));
	if (run->id != 0)
		refuse_run_of_other_origin(call, run);
	if (!call->resumes && run->id != 0)
		ereport(ERROR,
				(errcode(ERRCODE_OBJECT_NOT_IN_PREREQUISITE_STATE),
				 errmsg("this statement has an unfinished run"),
				 errhint("To change its remaining rows, add resume => true. %s", how_to_give_up(run))));
}

static void
remove_entries(void *arg)
{
	Call	   *call = arg;
	ListCell   *lc;

	foreach(lc, call->entries)
	{
		if (htable_remove_entry_of_run(&call->target, *(int64 *) lfirst(lc)))
			call->entries = foreach_delete_current(call->entries, lc);
	}
}

static void
settle_entries(void *arg)
{
	Call	   *call = arg;

	foreach_ptr(int64, entry, call->entries)
		htable_settle_entry(&call->run, &call->target, *entry);
}

static void
check_statement(void *arg)
{
	Call	   *call = arg;

	(void) htable_end_batch_statement(htable_start_allowed_change(call->statement, &call->target, false), false);
}

/* A DELETE finds its rows anew, so that a purge needs no operator, unless its triggers have written shared tables. */
static void
find_unfinished_run(void *arg)
{
	Call	   *call = arg;
	HtableRun	run = htable_find_run(call->target.relid, call->statement);

	if (!call->target.is_deleted_from)
		check_resumption(call, &run);
	if (run.id == 0)
		return;
	call->entries = htable_journal_entries_of_run(&run);
	if (call->target.is_deleted_from)
		remove_entries(call);
	if (call->target.is_deleted_from && call->entries == NIL)
	{
		htable_delete_run(&run);
		return;
	}
	htable_count_rows_of_run(&run, 0, 0);
	call->run = run;
}

/* ---- changing the rows ---- */

static void
keep_skipped_rows(void *arg, const List *keys)
{
	Call	   *call = arg;

	PushActiveSnapshot(GetTransactionSnapshot());
	htable_add_batch(&call->run, keys, false);
	htable_count_rows_of_run(&call->run, -list_length(keys), list_length(keys));
	PopActiveSnapshot();
}

static void
put_off_keys(Call *call, const HtableBatch *batch, int first)
{
	List	   *rest = NIL;

	for (int i = first; i < batch->nkeys; i++)
		rest = lappend(rest, DatumGetPointer(htable_bytes_datum(batch->keys[i])));
	htable_add_batch(&call->run, rest, false);
}

/* The planner knows nothing of the new values, and only the average of the old ones. */
static void
adapt_batches_to_changes(Call *call, int nkeys)
{
	int64		bytes = htable_pending_bytes(&(Size) {0});
	int64		fitting_rows = (int64) nkeys * MAX_BATCH_BYTES / (bytes + 1);

	call->max_rows = (int) Min(Max(fitting_rows, 1), MAX_BATCH_ROWS);
	if (bytes > MAX_JOURNALED_BYTES && nkeys > 1)
		ereport(ERROR,
				(errcode(ERRCODE_T_R_SERIALIZATION_FAILURE), errmsg_internal("batch is too large for the journal")));
}

static void
change_next_batch(void *arg)
{
	Call	   *call = arg;
	HtableBatch batch = htable_first_batch(&call->run, call->batch, false);
	const PlannedStmt *plan;
	QueryDesc  *desc;
	int64		changed;
	int			nkeys;

	call->is_at_end = batch.nkeys == 0;
	if (call->is_at_end)
		return;
	call->batch = batch.number;
	nkeys = Min(batch.nkeys, call->max_rows);
	htable_current_batch = (HtableCurrentBatch) {call->run.id,.keys = batch.keys,.nkeys = nkeys};
	desc = htable_start_allowed_change(call->statement, &call->target, false);
	plan = desc->plannedstmt;
	changed = htable_end_batch_statement(desc, true);
	htable_refuse_if_input_was_changed(plan);
	htable_count_rows_of_run(&call->run, changed, -nkeys);
	htable_delete_batch(&call->run, &batch);
	put_off_keys(call, &batch, nkeys);
	if (call->target.is_exclusive)
		return;
	adapt_batches_to_changes(call, nkeys);
	htable_current_batch.keep_skipped = keep_skipped_rows;
	htable_current_batch.arg = call;
}

static void
change_all_batches(Call *call)
{
	MemoryContext context = AllocSetContextCreate(CurrentMemoryContext, "htable_fdw batch", ALLOCSET_DEFAULT_SIZES);
	MemoryContext caller = MemoryContextSwitchTo(context);
	int			fruitless = 0;

	while (!call->is_at_end)
	{
		int64		left = call->run.rows_left;
		ErrorData  *error;

		htable_progress_report("changing rows", call->run.rows_changed, call->run.rows_changed + left);
		error = try_step(change_next_batch, call);
		if (call->run.rows_left < left)
			fruitless = 0;
		else
			fruitless++;
		if (error != NULL && (!htable_is_worth_retrying(error) || fruitless > MAX_FRUITLESS_TRANSACTIONS))
			ReThrowError(error);
		if (!call->is_at_end && fruitless > MAX_FRUITLESS_TRANSACTIONS)
			ereport(ERROR,
					(errcode(ERRCODE_T_R_SERIALIZATION_FAILURE),
					 errmsg("other programs change the remaining rows faster than they can be read and written")));
		MemoryContextReset(context);
	}
	MemoryContextDelete(MemoryContextSwitchTo(caller));
}

/* ---- the end ---- */

static void
raise_if_rows_are_unknown(const Call *call)
{
	const HtableMapping *mapping = htable_mapping_make(call->target.relid);
	const char *remedy = "Check these rows, and correct them yourself";
	int64		unknown = 0;

	for (HtableBatch batch = htable_first_batch(&call->run, 0, true); batch.nkeys > 0;
		 batch = htable_first_batch(&call->run, batch.number + 1, true))
	{
		StringInfo	keys = makeStringInfo();

		for (int i = 0; i < batch.nkeys; i++)
			appendStringInfo(keys, "%s%s", i > 0 ? ", " : "", htable_key_show(mapping, batch.keys[i]));
		ereport(WARNING,
				(errcode(ERRCODE_T_R_STATEMENT_COMPLETION_UNKNOWN),
				 errmsg("it is not known whether an interrupted COMMIT has changed these rows"),
				 errdetail("Keys: %s.", keys->data)));
		unknown += batch.nkeys;
	}
	if (unknown == 0)
		return;
	if (call->entries != NIL)
		remedy = "Give the run up, and then repair its entry in the view htable_incomplete_commits";
	ereport(ERROR,
			(errcode(ERRCODE_T_R_STATEMENT_COMPLETION_UNKNOWN),
			 errmsg("the outcome of the statement is unknown for %lld of its rows", (long long) unknown),
			 errdetail("All others are changed. The warnings and the table htable_batch_keys have the keys."),
			 errhint("%s. %s", remedy, how_to_give_up(&call->run))));
}

static void
give_up_run(void *call)
{
	htable_delete_run(&((Call *) call)->run);
}

/* Adds what the run has done, and how to go on.  The hint of 40003 would lead to an entry that the run settles. */
static void
rethrow_with_state_of_run(Call *call, ErrorData *error)
{
	const char *own_hint = "";

	if (call->run.id == 0)
		ReThrowError(error);
	if (error->sqlerrcode == ERRCODE_FEATURE_NOT_SUPPORTED && call->has_created_run && call->run.rows_changed == 0)
	{
		take_step(give_up_run, call);
		ReThrowError(error);
	}
	if (error->hint != NULL && error->sqlerrcode != ERRCODE_T_R_STATEMENT_COMPLETION_UNKNOWN)
		own_hint = psprintf("%s ", error->hint);
	error->hint = psprintf("%sThe run has changed " INT64_FORMAT " rows, and has " INT64_FORMAT " left. "
						   "To continue, repeat the CALL with resume => true. %s",
						   own_hint, call->run.rows_changed, call->run.rows_left, how_to_give_up(&call->run));
	ReThrowError(error);
}

static void
work_on_run(void *arg)
{
	Call	   *call = arg;
	MemoryContext caller = CurrentMemoryContext;

	take_step(find_unfinished_run, call);
	call->has_created_run = call->run.id == 0;
	if (call->has_created_run)
		take_step(begin_run, call);
	PG_TRY();
	{
		if (call->entries != NIL)
		{
			take_step(settle_entries, call);
			take_step(remove_entries, call);
		}
		change_all_batches(call);
	}
	PG_CATCH();
	{
		ErrorData  *error;

		MemoryContextSwitchTo(caller);
		error = CopyErrorData();
		FlushErrorState();
		rethrow_with_state_of_run(call, error);
	}
	PG_END_TRY();

	/* This commits with the CALL.  If that fails, a call without `resume` must not start again. */
	PushActiveSnapshot(GetTransactionSnapshot());
	htable_count_rows_of_run(&call->run, 0, 0);
	raise_if_rows_are_unknown(call);
	htable_delete_run(&call->run);
	PopActiveSnapshot();
}

Datum
htable_in_batches(PG_FUNCTION_ARGS)
{
	Call		call = {
		htable_begin_batches(fcinfo, "htable_in_batches"), !PG_ARGISNULL(1) && PG_GETARG_BOOL(1),
		.max_rows = MAX_BATCH_ROWS
	};

	take_step(check_statement, &call);
	if (OidIsValid(call.target.relid))
		htable_run_alone(psprintf("%u %u %s", GetUserId(), call.target.relid, call.statement), false, work_on_run,
						 &call);
	return htable_end_batches(fcinfo, (Datum[]) {Int64GetDatum(call.run.rows_changed)});
}
