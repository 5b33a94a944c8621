/*
 * scan_callbacks.h
 *		Callbacks of all foreign scans: those of a foreign table, and those that have
 *		HBase compute aggregates.
 */
#ifndef HTABLE_SCAN_CALLBACKS_H
#define HTABLE_SCAN_CALLBACKS_H

#include "fdw/base/base.h"

extern void htableAnyUpperPaths(PlannerInfo *root, UpperRelationKind stage, RelOptInfo *input, RelOptInfo *output, void *extra);
extern ForeignScan *htablePlanAny(PlannerInfo *root, RelOptInfo *rel, Oid relid, ForeignPath *path, List *tlist,
								  List *clauses, Plan *outer_plan);
extern void htableBeginAny(ForeignScanState *node, int eflags);
extern TupleTableSlot *htableIterateAny(ForeignScanState *node);
extern void htableReScanAny(ForeignScanState *node);
extern bool htableRecheckAny(ForeignScanState *node, TupleTableSlot *slot);
extern void htableEndAny(ForeignScanState *node);
extern void htableShutdownAny(ForeignScanState *node);
extern void htableExplainAny(ForeignScanState *node, ExplainState *es);
extern bool htableIsAnyAsyncCapable(ForeignPath *path);

#endif							/* HTABLE_SCAN_CALLBACKS_H */
