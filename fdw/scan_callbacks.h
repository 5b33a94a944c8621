/*
 * scan_callbacks.h
 *		FDW callbacks that dispatch each foreign scan to fdw/read/scan, to fdw/read/aggregate for pushed-down
 *		aggregates, or to fdw/files.
 */
#ifndef HTABLE_SCAN_CALLBACKS_H
#define HTABLE_SCAN_CALLBACKS_H

#include "fdw/core/base/base.h"

extern bool htable_dispatch_is_parallel_safe(PlannerInfo *root, RelOptInfo *rel, RangeTblEntry *rte);
extern void htable_dispatch_size(PlannerInfo *root, RelOptInfo *rel, Oid relid);
extern RowMarkType htable_dispatch_row_mark(RangeTblEntry *rte, LockClauseStrength strength);
extern bool htable_dispatch_analyze(Relation rel, AcquireSampleRowsFunc *sample, BlockNumber *pages);
extern List *htable_dispatch_import(ImportForeignSchemaStmt *statement, Oid serverid);
extern void htable_dispatch_upper_paths(PlannerInfo *root, UpperRelationKind stage, RelOptInfo *input,
										RelOptInfo *output, void *extra);
extern ForeignScan *htable_dispatch_plan(PlannerInfo *root, RelOptInfo *rel, Oid relid, ForeignPath *path, List *tlist,
										 List *clauses, Plan *outer_plan);
extern void htable_dispatch_begin(ForeignScanState *node, int eflags);
extern TupleTableSlot *htable_dispatch_iterate(ForeignScanState *node);
extern void htable_dispatch_rescan(ForeignScanState *node);
extern bool htable_dispatch_recheck(ForeignScanState *node, TupleTableSlot *slot);
extern void htable_dispatch_end(ForeignScanState *node);
extern void htable_dispatch_shutdown(ForeignScanState *node);
extern void htable_dispatch_explain(ForeignScanState *node, ExplainState *es);
extern bool htable_dispatch_is_async_capable(ForeignPath *path);

#endif							/* HTABLE_SCAN_CALLBACKS_H */
