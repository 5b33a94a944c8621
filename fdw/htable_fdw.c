/*
 * htable_fdw.c
 *		Module magic, settings, and the table of callbacks: wiring only.
 */
#include "fdw/commit/commit.h"
#include "fdw/compute/compute.h"
#include "fdw/import/import.h"
#include "fdw/join/join.h"
#include "fdw/mirror/mirror.h"
#include "fdw/write/direct.h"
#include "scan_callbacks.h"

#include "utils/builtins.h"
#include "utils/guc.h"

PG_MODULE_MAGIC;

PG_FUNCTION_INFO_V1(htable_fdw_handler);
PG_FUNCTION_INFO_V1(htable_fdw_version);

PGDLLEXPORT void _PG_init(void);

void
_PG_init(void)
{
	htable_settings_init();
	htable_asof_init();
	htable_pending_init();
	htable_rowlock_init();
	htable_rely_init();
	htable_write_mode_init();
	htable_workers_init();
	htable_commit_init();
	htable_join_init();
	htable_conflict_init();
	htable_merge_init();
	htable_mirror_init();
	MarkGUCPrefixReserved("htable_fdw");
	htable_session_init();
}

Datum
htable_fdw_handler(PG_FUNCTION_ARGS)
{
	FdwRoutine *routine = makeNode(FdwRoutine);

	routine->GetForeignRelSize = htableGetForeignRelSize;
	routine->GetForeignPaths = htableGetForeignPaths;
	routine->GetForeignUpperPaths = htableAnyUpperPaths;
	routine->GetForeignPlan = htablePlanAny;
	routine->BeginForeignScan = htableBeginAny;
	routine->IterateForeignScan = htableIterateAny;
	routine->ReScanForeignScan = htableReScanAny;
	routine->RecheckForeignScan = htableRecheckAny;
	routine->EndForeignScan = htableEndAny;
	routine->ExplainForeignScan = htableExplainAny;
	routine->IsForeignScanParallelSafe = htableIsForeignScanParallelSafe;
	routine->EstimateDSMForeignScan = htableEstimateDSMForeignScan;
	routine->InitializeDSMForeignScan = htableInitializeDSMForeignScan;
	routine->ReInitializeDSMForeignScan = htableReInitializeDSMForeignScan;
	routine->InitializeWorkerForeignScan = htableInitializeWorkerForeignScan;
	routine->ShutdownForeignScan = htableShutdownAny;
	routine->IsForeignPathAsyncCapable = htableIsAnyAsyncCapable;
	routine->ForeignAsyncRequest = htableForeignAsyncRequest;
	routine->ForeignAsyncConfigureWait = htableForeignAsyncConfigureWait;
	routine->ForeignAsyncNotify = htableForeignAsyncNotify;
	routine->IsForeignRelUpdatable = htableIsForeignRelUpdatable;
	routine->PlanForeignModify = htablePlanForeignModify;
	routine->BeginForeignModify = htableBeginForeignModify;
	routine->AddForeignUpdateTargets = htableAddForeignUpdateTargets;
	routine->ExecForeignUpdate = htableExecForeignUpdate;
	routine->ExecForeignDelete = htableExecForeignDelete;
	routine->PlanDirectModify = htablePlanDirectModify;
	routine->BeginDirectModify = htableBeginDirectModify;
	routine->IterateDirectModify = htableIterateDirectModify;
	routine->EndDirectModify = htableEndDirectModify;
	routine->ExplainDirectModify = htableExplainDirectModify;
	routine->ExecForeignInsert = htableExecForeignInsert;
	routine->ExecForeignBatchInsert = htableExecForeignBatchInsert;
	routine->GetForeignModifyBatchSize = htableGetForeignModifyBatchSize;
	routine->EndForeignModify = htableEndForeignModify;
	routine->BeginForeignInsert = htableBeginForeignInsert;
	routine->EndForeignInsert = htableEndForeignInsert;
	routine->ExplainForeignModify = htableExplainForeignModify;
	routine->ExecForeignTruncate = htableExecForeignTruncate;
	routine->GetForeignRowMarkType = htableGetForeignRowMarkType;
	routine->RefetchForeignRow = htableRefetchForeignRow;
	routine->AnalyzeForeignTable = htableAnalyzeForeignTable;
	routine->ImportForeignSchema = htableImportForeignSchema;
	PG_RETURN_POINTER(routine);
}

/* htable_fdw_version(): the version of the loaded library, as text. */
Datum
htable_fdw_version(PG_FUNCTION_ARGS)
{
	PG_RETURN_TEXT_P(cstring_to_text(HTABLE_FDW_VERSION));
}
