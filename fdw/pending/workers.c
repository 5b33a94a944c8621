/*
 * workers.c
 *		Queries run without parallel workers while changes wait for COMMIT: those are in
 *		the memory of this session.  So do those that a table of files forbids them.
 *
 * The plan stays as it is, so that it can be kept: its Gather reads all rows itself.
 */
#include "pending.h"

#include "executor/executor.h"
#include "fdw/files/files.h"

static ExecutorRun_hook_type other_hook = NULL;

static void
run(COMPAT_EXECUTOR_RUN_PARAMS)
{
	PlannedStmt *plan = queryDesc->plannedstmt;
	bool		parallel = plan->parallelModeNeeded;

	if (!parallel || (htable_pending_next(NULL) == NULL && htable_loads() == NIL && !htable_files_forbid_workers(queryDesc->estate)))
	{
		(other_hook != NULL ? other_hook : standard_ExecutorRun) (COMPAT_EXECUTOR_RUN_ARGS);
		return;
	}
	plan->parallelModeNeeded = false;
	PG_TRY();
	{
		(other_hook != NULL ? other_hook : standard_ExecutorRun) (COMPAT_EXECUTOR_RUN_ARGS);
	}
	PG_FINALLY();
	{
		plan->parallelModeNeeded = parallel;
	}
	PG_END_TRY();
}

void
htable_workers_init(void)
{
	other_hook = ExecutorRun_hook;
	ExecutorRun_hook = run;
}
