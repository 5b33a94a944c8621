/*
 * statement_view.c
 *		Returns the counters of base/progress.c to the view htable_stat_activity.
 */
#include "session.h"
#include "fdw/core/base/progress.h"

#include "funcapi.h"
#include "miscadmin.h"
#include "utils/array.h"
#include "utils/builtins.h"
#include "utils/tuplestore.h"

enum
{
	VIEW_PID, VIEW_START, VIEW_TABLES, VIEW_EXAMINED, VIEW_READ, VIEW_WRITTEN, VIEW_TO_WRITE, VIEW_STEP, VIEW_DONE,
	VIEW_TOTAL, VIEW_RETRYING_SINCE, VIEW_COLUMNS
};

PG_FUNCTION_INFO_V1(htable_statement_counters);

static Datum
names_of_tables(const HtableProgress *progress)
{
	ArrayBuildState *names = initArrayResult(TEXTOID, CurrentMemoryContext, false);

	for (int offset = 0; offset < progress->tables_bytes;)
	{
		const char *name = ((const HtableProgressTable *) &progress->tables[offset])->name;

		accumArrayResult(names, CStringGetTextDatum(htable_host_text(name)), false, TEXTOID, CurrentMemoryContext);
		offset += htable_progress_table_size(strlen(name));
	}
	if (progress->lacks_tables)
		accumArrayResult(names, CStringGetTextDatum("..."), false, TEXTOID, CurrentMemoryContext);
	return makeArrayResult(names, CurrentMemoryContext);
}

static void
emit_statement(const ReturnSetInfo *result, const HtableProgress *progress)
{
	bool		has_step = progress->step[0] != '\0';
	Datum		values[VIEW_COLUMNS] = {
		[VIEW_PID] = Int32GetDatum(progress->pid),
		[VIEW_START] = TimestampTzGetDatum(progress->start),
		[VIEW_TABLES] = names_of_tables(progress),
		[VIEW_EXAMINED] = Int64GetDatum(progress->rows_examined),
		[VIEW_READ] = Int64GetDatum(progress->rows_read),
		[VIEW_WRITTEN] = Int64GetDatum(progress->rows_written),
		[VIEW_TO_WRITE] = Int64GetDatum(progress->rows_to_write),
		[VIEW_STEP] = CStringGetTextDatum(htable_host_text(progress->step)),
		[VIEW_DONE] = Int64GetDatum(progress->step_done),
		[VIEW_TOTAL] = Int64GetDatum(progress->step_total),
		[VIEW_RETRYING_SINCE] = TimestampTzGetDatum(progress->retries.first)
	};
	bool		nulls[VIEW_COLUMNS] = {
		[VIEW_STEP] = !has_step,
		[VIEW_DONE] = !has_step,
		[VIEW_TOTAL] = !has_step || progress->step_total == 0,
		[VIEW_RETRYING_SINCE] = htable_streak_has_ended(&progress->retries)
	};

	tuplestore_putvalues(result->setResult, result->setDesc, values, nulls);
}

/* SQL function: returns each backend's latest statement that has used HBase, if the caller may see its query. */
Datum
htable_statement_counters(PG_FUNCTION_ARGS)
{
	HtableProgress progress;

	InitMaterializedSRF(fcinfo, 0);
	htable_progress_attach();
	for (int backend = 0; backend < MaxBackends; backend++)
	{
		if (htable_progress_read(backend, &progress) && htable_session_may_see(progress.role))
			emit_statement((ReturnSetInfo *) fcinfo->resultinfo, &progress);
	}
	return (Datum) 0;
}
