/*
 * scan.h
 *		The executor's node of a foreign scan.
 *
 * The node runs a pipeline of row sources (source.h), and connects it to what PostgreSQL offers:
 * rescans, parallel workers, asynchronous Appends, EvalPlanQual and EXPLAIN.  Read scan_node.c first,
 * then pipeline.c.
 */
#ifndef HTABLE_SCAN_H
#define HTABLE_SCAN_H

#include "fdw/source/source.h"

#include "access/parallel.h"
#include "catalog/pg_class.h"
#include "utils/lsyscache.h"

/* ---- scan_node.c ---- */

typedef enum HtableRunState
{
	HTABLE_RUN_NEW,				/* The pipeline is opened when a row is wanted. */
	HTABLE_RUN_OPEN,
	HTABLE_RUN_DONE				/* No row comes before a rescan. */
} HtableRunState;

typedef struct HtableScan
{
	HtableScanDesc desc;
	HtableSource *pipeline;

	/* These belong to a run, which lasts from one rescan to the next. */
	HtableRunState state;
	MemoryContext run_context;
	HtableSourceRow row;
	int			nranges;		/* EXPLAIN shows it unless it is -1. */

	/* These are NULL unless the scan has the feature. */
	struct HtableParallel *parallel;
	struct HtableAsync *async;
	struct HtableDirect *direct;	/* An UPDATE changes the rows without reading them, and has no pipeline. */
	ExecAuxRowMark *copy_mark;	/* EvalPlanQual wants this copy of a row in place of the pipeline's rows. */
} HtableScan;

extern void htableBeginForeignScan(ForeignScanState *node, int eflags);
extern TupleTableSlot *htableIterateForeignScan(ForeignScanState *node);
extern void htableReScanForeignScan(ForeignScanState *node);
extern void htableEndForeignScan(ForeignScanState *node);

/* Ends the current run. */
extern void htable_scan_close(HtableScan *scan, HtableClose how);

/* ---- pipeline.c ---- */

/* Returns the top stage.  Unless the scan runs, it has only those that EXPLAIN asks. */
extern HtableSource *htable_pipeline_build(HtableScanDesc *desc, bool runs);

/* ---- counters.c: what a scan took in all its processes ---- */

/* Returns the counters of this process, and of the workers that have ended. */
extern HtableCounters htable_counters_get(ForeignScanState *node);

/* When an instrumented scan ends, a worker leaves its counters to the leader. */
extern void htable_counters_end(ForeignScanState *node);

/* ---- recheck.c: the copy of a row that EvalPlanQual checks again ---- */

/* Returns the row mark of a scan that begins, if it is to give such a copy instead of reading, or NULL. */
extern ExecAuxRowMark *htable_recheck_take_mark(ForeignScanState *node);
extern TupleTableSlot *htable_recheck_next(ForeignScanState *node, const ExecAuxRowMark *mark);

/* ---- parallel.c: one scan by several processes ---- */

/* Leaves the counts of bad values and keys to the leader, as long as it takes them. */
extern void htable_parallel_count_bad(HtableScan *scan);
extern HtableRangeFeed *htable_parallel_feed(struct HtableParallel *parallel);

extern bool htableIsForeignScanParallelSafe(PlannerInfo *root, RelOptInfo *rel, RangeTblEntry *rte);
extern Size htableEstimateDSMForeignScan(ForeignScanState *node, ParallelContext *pcxt);
extern void htableInitializeDSMForeignScan(ForeignScanState *node, ParallelContext *pcxt, void *coordinate);
extern void htableReInitializeDSMForeignScan(ForeignScanState *node, ParallelContext *pcxt, void *coordinate);
extern void htableInitializeWorkerForeignScan(ForeignScanState *node, shm_toc *toc, void *coordinate);
extern void htableShutdownForeignScan(ForeignScanState *node);

/* ---- async.c: scans below an asynchronous Append ---- */

/* Gives up the place and the descriptor of a scan whose run ends.  It raises nothing. */
extern void htable_async_leave(struct HtableAsync *async);

extern void htableForeignAsyncRequest(AsyncRequest *areq);
extern void htableForeignAsyncConfigureWait(AsyncRequest *areq);
extern void htableForeignAsyncNotify(AsyncRequest *areq);

/* Is a foreign table with these callbacks one of htable_fdw? */
static inline bool
htable_is_ours(const FdwRoutine *routine)
{
	return routine->ForeignAsyncNotify == htableForeignAsyncNotify;
}

/* Is the relation a foreign table of htable_fdw? */
static inline bool
htable_has_relation(Oid relid)
{
	return get_rel_relkind(relid) == RELKIND_FOREIGN_TABLE && htable_is_ours(GetFdwRoutineByRelId(relid)) && !htable_is_file_table(relid);
}

/* ---- explain.c ---- */

extern void htableExplainForeignScan(ForeignScanState *node, ExplainState *es);

/* Shows only the pushed-down quals. */
extern void htable_explain_pushed(ForeignScanState *node, ExplainState *es);

#endif							/* HTABLE_SCAN_H */
