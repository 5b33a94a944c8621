/*
 * compute.h
 *		Region servers compute aggregates.
 *
 * compute_plan.c offers that where a query without groups wants only numbers that HBase's coprocessor endpoint
 * AggregateService gives as PostgreSQL would.  compute_scan.c asks for them, and validates that every counted
 * cell decodes.  If the endpoint is missing or a cell is bad, it runs the plan that reads the rows.
 */
#ifndef HTABLE_COMPUTE_H
#define HTABLE_COMPUTE_H

#include "fdw/plan/plan.h"
#include "fdw/scan/scan.h"

typedef enum HtableComputeKind
{
	HTABLE_COMPUTE_ROWS,		/* This is count(*). */
	HTABLE_COMPUTE_CELLS,		/* This is count(column). */
	HTABLE_COMPUTE_MIN,			/* This and the following ones take a bigint. */
	HTABLE_COMPUTE_MAX,
	HTABLE_COMPUTE_SUM,
	HTABLE_COMPUTE_AVG
} HtableComputeKind;

/* ---- compute_plan.c ---- */

extern void htable_compute_paths(PlannerInfo *root, RelOptInfo *input, RelOptInfo *output);

/* Returns the plan of such a path.  Its private list has an IntList of kind and column for each of fdw_scan_tlist. */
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

/* Can HBase validate the cells of this column? */
extern bool htable_validation_is_possible(const HtableColumn *column);

/* Returns a filter for the rows whose cell is bad, or, for sums, so great that they may overflow. */
extern rc_bytes htable_validation_cell_filter(const HtableColumn *column, bool sum, HtableHost *host);

/* Returns a filter for the rows whose cell is not NULL; it is empty if only a missing cell is NULL. */
extern rc_bytes htable_not_null_filter(const HtableColumn *column, HtableHost *host);

/* Returns the pattern of well-formed row keys in which these parts decode, or NULL if there is none. */
extern char *htable_validation_key_pattern(const HtableMapping *mapping, const Bitmapset *decoded_parts);

/* Returns a filter for the rows whose keys do not match that pattern. */
extern rc_bytes htable_validation_key_filter(const char *pattern, HtableHost *host);

/* ---- compute_endpoint.c ---- */

/* Has the table the endpoint?  This asks once a minute, and returns false if the planner may ask nothing. */
extern bool htable_endpoint_is_there(const HtableMapping *mapping, Oid user);

/* ---- compute_scan.c: the foreign scan of such a plan ---- */

extern void htable_compute_begin(ForeignScanState *node);
extern TupleTableSlot *htable_compute_next(ForeignScanState *node);
extern void htable_compute_rescan(ForeignScanState *node);
extern void htable_compute_explain(const ForeignScanState *node, ExplainState *es);

#endif							/* HTABLE_COMPUTE_H */
