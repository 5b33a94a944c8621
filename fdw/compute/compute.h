/*
 * compute.h
 *		Aggregates that region servers compute.
 *
 * compute_plan.c offers them where a query without groups wants nothing but numbers that
 * HBase's endpoint AggregateService gives as PostgreSQL would.  compute_scan.c asks for
 * them, and for a proof (proof.c) that every cell counted is one that decodes.  Where the
 * endpoint is not there, or the proof fails, it runs the plan that reads the rows.
 */
#ifndef HTABLE_COMPUTE_H
#define HTABLE_COMPUTE_H

#include "fdw/plan/plan.h"
#include "fdw/scan/scan.h"

typedef enum HtableComputeKind
{
	HTABLE_COMPUTE_ROWS,		/* count(*) */
	HTABLE_COMPUTE_CELLS,		/* count(column) */
	HTABLE_COMPUTE_MIN,			/* of a bigint, as the next */
	HTABLE_COMPUTE_MAX,
	HTABLE_COMPUTE_SUM,
	HTABLE_COMPUTE_AVG
} HtableComputeKind;

/* ---- compute_plan.c ---- */

extern void htable_compute_paths(PlannerInfo *root, RelOptInfo *input, RelOptInfo *output);

/* The plan of such a path.  Its private list has for each aggregate an IntList: kind, column. */
extern ForeignScan *htable_compute_plan(const ForeignPath *path, List *tlist, Plan *by_rows);

/* ---- proof.c: are there cells that do not decode? ---- */

/* Can HBase find out, for this column? */
extern bool htable_proof_is_possible(const HtableColumn *column);

/* A filter for the rows whose cell is bad, or, for sums, so great that they may overflow. */
extern rc_bytes htable_proof_of_cell(const HtableColumn *column, bool sum, HtableHost *host);

/* The same for row keys; false: HBase cannot find out. */
extern bool htable_proof_of_key(const HtableMapping *mapping, HtableHost *host, rc_bytes *filter);

/* ---- compute_endpoint.c ---- */

/* Has the table the endpoint?  Asks it once a minute.  Not where the planner is to ask nothing. */
extern bool htable_endpoint_is_there(const HtableMapping *mapping, Oid user);

/* ---- compute_scan.c: the foreign scan of such a plan ---- */

extern void htable_compute_begin(ForeignScanState *node);
extern TupleTableSlot *htable_compute_next(ForeignScanState *node);
extern void htable_compute_rescan(ForeignScanState *node);
extern void htable_compute_explain(const ForeignScanState *node, ExplainState *es);

#endif							/* HTABLE_COMPUTE_H */
