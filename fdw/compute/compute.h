/*
 * compute.h
 *		Aggregates that region servers compute.
 *
 * compute_plan.c offers them where a query without groups wants nothing but numbers that
 * HBase's endpoint AggregateService gives as PostgreSQL would.  compute_scan.c asks for
 * them, and for a proof (validation.c) that every cell counted is one that decodes.  Where the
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

/* The plan of such a path.  Its private list has an IntList of kind and column for each entry of fdw_scan_tlist. */
extern ForeignScan *htable_compute_plan(const ForeignPath *path, List *tlist, Plan *by_rows);

/* ---- pattern.c: regular expressions for bytes that decode ---- */

/*
 * Returns a group that matches only bytes that the column's codec decodes, or NULL if its type has
 * no pattern.  `guard` is a lookahead that must hold before each character of a string, or "".
 */
extern char *htable_pattern_of_value(const HtableColumn *column, const char *guard);

/* ---- validation.c: are there cells that do not decode? ---- */

/* The endpoint sums only numbers of less than this magnitude: the sum of 2^31 of them fits into its eight bytes. */
#define HTABLE_SUMMAND_LIMIT	(INT64CONST(1) << 32)

/* Can HBase find out, for this column? */
extern bool htable_validation_is_possible(const HtableColumn *column);

/* A filter for the rows whose cell is bad, or, for sums, so great that they may overflow. */
extern rc_bytes htable_validation_cell_filter(const HtableColumn *column, bool sum, HtableHost *host);

/* A filter for the rows whose cell is not NULL; it is empty if only a missing cell is NULL. */
extern rc_bytes htable_not_null_filter(const HtableColumn *column, HtableHost *host);

/* The pattern of row keys that are well-formed and in which these parts decode; NULL if there is none. */
extern char *htable_validation_key_pattern(const HtableMapping *mapping, const Bitmapset *decoded_parts);

/* A filter for the rows whose keys do not match that pattern. */
extern rc_bytes htable_validation_key_filter(const char *pattern, HtableHost *host);

/* ---- compute_endpoint.c ---- */

/* Has the table the endpoint?  Asks it once a minute.  Not where the planner is to ask nothing. */
extern bool htable_endpoint_is_there(const HtableMapping *mapping, Oid user);

/* ---- compute_scan.c: the foreign scan of such a plan ---- */

extern void htable_compute_begin(ForeignScanState *node);
extern TupleTableSlot *htable_compute_next(ForeignScanState *node);
extern void htable_compute_rescan(ForeignScanState *node);
extern void htable_compute_explain(const ForeignScanState *node, ExplainState *es);

#endif							/* HTABLE_COMPUTE_H */
