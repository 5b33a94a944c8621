/*
 * scan.h
 *		The executor's node of a foreign scan.
 *
 * The node runs a pipeline of row sources (source.h), and connects it to PostgreSQL's rescans, parallel workers,
 * asynchronous Appends, EvalPlanQual and EXPLAIN.  Read scan_node.c first, then pipeline.c.
 */
#ifndef HTABLE_SCAN_H
#define HTABLE_SCAN_H

#include "fdw/read/source/source.h"

#include "access/parallel.h"
#include "catalog/pg_class.h"
#include "utils/lsyscache.h"

/* ---- scan_node.c ---- */

typedef enum HtableRunState
{
	HTABLE_RUN_NEW,				/* The pipeline will be opened when the first row is requested. */
	HTABLE_RUN_OPEN,
	HTABLE_RUN_DONE				/* The scan returns no more rows until a rescan. */
} HtableRunState;

typedef struct HtableScan
{
	HtableScanDesc desc;
	HtableSource *pipeline;

	/* State of the current run, which lasts from one rescan to the next. */
	HtableRunState state;
	MemoryContext run_context;
	HtableSourceRow row;
	int			nranges;		/* Number of key ranges, for EXPLAIN; -1 to omit it. */

	/* State of optional features; each pointer is NULL unless the scan uses the feature. */
	struct HtableParallel *parallel;
	struct HtableAsync *async;
	struct HtableDirect *direct;	/* UPDATE that changes rows without reading them; it has no pipeline. */
	ExecAuxRowMark *copy_mark;	/* Row mark whose copied row EvalPlanQual gets instead of the pipeline's rows. */
} HtableScan;

extern void htableBeginForeignScan(ForeignScanState *node, int eflags);
extern TupleTableSlot *htableIterateForeignScan(ForeignScanState *node);
extern void htableReScanForeignScan(ForeignScanState *node);
extern void htableEndForeignScan(ForeignScanState *node);

/* Closes the scan's pipeline, ending the current run. */
extern void htable_scan_close(HtableScan *scan, HtableClose how);

/* ---- pipeline.c ---- */

/* Builds a scan's pipeline and returns its top stage.  Unless `runs`, it has only the stages that EXPLAIN needs. */
extern HtableSource *htable_pipeline_build(HtableScanDesc *desc, bool runs);

/* ---- counters.c: a scan's counters over all parallel workers ---- */

/* Returns the counters of this process, and of the workers that have ended. */
extern HtableCounters htable_counters_get(ForeignScanState *node);

/* Call when an instrumented scan ends.  In a parallel worker, it publishes the counters for the leader. */
extern void htable_counters_end(ForeignScanState *node);

/* ---- recheck.c: the copy of a row that EvalPlanQual checks again ---- */

/* Takes over the scan's row mark if EvalPlanQual wants a copied row instead of a read; otherwise returns NULL. */
extern ExecAuxRowMark *htable_recheck_take_mark(ForeignScanState *node);
extern TupleTableSlot *htable_recheck_next(ForeignScanState *node, const ExecAuxRowMark *mark);

/* ---- parallel.c: one scan by several processes ---- */

/*
 * Moves this process's counts of invalid values and keys to shared memory, unless the parallel leader has already read
 * the totals.
 */
extern void htable_parallel_count_bad(HtableScan *scan);
extern HtableRangeFeed *htable_parallel_feed(struct HtableParallel *parallel);

extern bool htableIsForeignScanParallelSafe(PlannerInfo *root, RelOptInfo *rel, RangeTblEntry *rte);
extern Size htableEstimateDSMForeignScan(ForeignScanState *node, ParallelContext *pcxt);
extern void htableInitializeDSMForeignScan(ForeignScanState *node, ParallelContext *pcxt, void *coordinate);
extern void htableReInitializeDSMForeignScan(ForeignScanState *node, ParallelContext *pcxt, void *coordinate);
extern void htableInitializeWorkerForeignScan(ForeignScanState *node, shm_toc *toc, void *coordinate);
extern void htableShutdownForeignScan(ForeignScanState *node);

/* ---- async.c: scans below an asynchronous Append ---- */

/* Unregisters an asynchronous scan whose run ends, and closes its file descriptor.  Never raises an error. */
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

/* Returns whether the relation is a foreign table of htable_fdw over HBase, as opposed to files. */
static inline bool
htable_has_relation(Oid relid)
{
	return get_rel_relkind(relid) == RELKIND_FOREIGN_TABLE && htable_is_ours(GetFdwRoutineByRelId(relid)) &&
		!htable_is_file_table(relid);
}

/* ---- read_locks.c ---- */

/* Locks the tables of a starting query for htable_fdw.consistent_reads. */
extern void htable_read_locks_take(const EState *estate);

/* Bracket a run of a query.  The first returns false, and the second must not follow, unless it is the outermost. */
extern bool htable_read_locks_enter(const EState *estate);
extern void htable_read_locks_leave(bool has_all_rows);

/* ---- explain.c ---- */

extern void htableExplainForeignScan(ForeignScanState *node, ExplainState *es);

/* Adds only the pushed-down quals to the output of EXPLAIN. */
extern void htable_explain_pushed(ForeignScanState *node, ExplainState *es);

#endif							/* HTABLE_SCAN_H */
