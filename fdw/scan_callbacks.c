/*
 * scan_callbacks.c
 *		Hands each foreign scan to who runs it: fdw/scan reads a foreign table, and
 *		fdw/compute has HBase compute aggregates.
 */
#include "scan_callbacks.h"

#include "fdw/compute/compute.h"

/* A scan of a foreign table has a place in the range table, and a scan of aggregates has none. */
static inline bool
computes(const ForeignScanState *node)
{
	return ((const ForeignScan *) node->ss.ps.plan)->scan.scanrelid == 0;
}

void
htable_dispatch_upper_paths(PlannerInfo *root, UpperRelationKind stage, RelOptInfo *input, RelOptInfo *output, void *extra)
{
	if (stage == UPPERREL_GROUP_AGG)
		htable_compute_paths(root, input, output);
	else if (stage == UPPERREL_FINAL)
		htable_price_pages(root, output);
}

ForeignScan *
htable_dispatch_plan(PlannerInfo *root, RelOptInfo *rel, Oid relid, ForeignPath *path, List *tlist, List *clauses,
					 Plan *outer_plan)
{
	return OidIsValid(relid) ? htableGetForeignPlan(root, rel, relid, path, tlist, clauses, outer_plan) :
		htable_compute_plan(path, tlist, outer_plan);
}

void
htable_dispatch_begin(ForeignScanState *node, int eflags)
{
	if (computes(node))
		htable_compute_begin(node);
	else
		htableBeginForeignScan(node, eflags);
}

TupleTableSlot *
htable_dispatch_iterate(ForeignScanState *node)
{
	return computes(node) ? htable_compute_next(node) : htableIterateForeignScan(node);
}

void
htable_dispatch_rescan(ForeignScanState *node)
{
	if (computes(node))
		htable_compute_rescan(node);
	else
		htableReScanForeignScan(node);
}

/*
 * PostgreSQL's minor releases before November 2025 take each scan without a relation for a join in
 * EvalPlanQual, also in a sub-select.  They call this function for its rows.
 */
bool
htable_dispatch_recheck(ForeignScanState *node, TupleTableSlot *slot)
{
	return !computes(node) || !TTS_EMPTY(htable_compute_next(node));
}

void
htable_dispatch_end(ForeignScanState *node)
{
	if (!computes(node))
		htableEndForeignScan(node);
}

void
htable_dispatch_shutdown(ForeignScanState *node)
{
	if (!computes(node))
		htableShutdownForeignScan(node);
}

void
htable_dispatch_explain(ForeignScanState *node, ExplainState *es)
{
	if (computes(node))
		htable_compute_explain(node, es);
	else
		htableExplainForeignScan(node, es);
}

bool
htable_dispatch_is_async_capable(ForeignPath *path)
{
	return path->path.parent->reloptkind != RELOPT_UPPER_REL && htableIsForeignPathAsyncCapable(path);
}
