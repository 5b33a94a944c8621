/*
 * aggregate.h
 *		Aggregate pushdown: region servers compute the aggregates of a query.
 *
 * aggregate_plan.c adds a path for a query without GROUP BY if HBase's coprocessor endpoint AggregateService computes
 * all its aggregates as PostgreSQL would.  aggregate_scan.c requests them, and validates that every counted cell
 * decodes.  If the endpoint is missing or a cell is bad, it runs the fallback plan, which reads the rows.
 */
#ifndef HTABLE_AGGREGATE_H
#define HTABLE_AGGREGATE_H

#include "fdw/read/plan/plan.h"
#include "fdw/read/scan/scan.h"

typedef enum HtableAggregateKind
{
	HTABLE_COMPUTE_ROWS,		/* count(*) */
	HTABLE_COMPUTE_CELLS,		/* count(column) */
	HTABLE_COMPUTE_MIN,			/* MIN, MAX, SUM and AVG apply only to bigint columns. */
	HTABLE_COMPUTE_MAX,
	HTABLE_COMPUTE_SUM,
	HTABLE_COMPUTE_AVG
} HtableAggregateKind;

/* ---- aggregate_plan.c ---- */

extern void htable_add_aggregate_pushdown_path(PlannerInfo *root, RelOptInfo *input, RelOptInfo *output);
extern void htable_add_aggregate_path_for_only_partition(PlannerInfo *root, RelOptInfo *input, RelOptInfo *output);

/*
 * Makes the plan for a path of htable_add_aggregate_pushdown_path.  Its fdw_private has an IntList of
 * HtableAggregateKind and attnum for each entry of fdw_scan_tlist, which aggregate_scan.c unpacks when the scan begins.
 */
extern ForeignScan *htable_aggregate_pushdown_plan(const ForeignPath *path, List *tlist, Plan *fallback);

/* ---- pattern.c: regular expressions for bytes that decode ---- */

/*
 * Returns a regular expression group that matches only bytes which the column's codec decodes, or NULL if its type
 * has no pattern.  `guard` is a lookahead that must match before each character of a string, or "".
 */
extern char *htable_regex_of_decodable_values(const HtableColumn *column, const char *guard);

/* ---- validation.c: are there cells that do not decode? ---- */

/*
 * Sums are pushed down only for values below this magnitude, so that 2^31 of them fit into the endpoint's 8-byte
 * sum.
 */
#define HTABLE_SUM_OPERAND_ABS_LIMIT	(INT64CONST(1) << 32)

/* Can a filter in HBase test whether the cells of this column decode? */
extern bool htable_filter_can_validate_column(const HtableColumn *column);

/* Returns a filter for the rows whose cell does not decode or, if `sum` is set, is large enough to overflow a sum. */
extern rc_bytes htable_filter_for_invalid_cells(const HtableColumn *column, bool sum, HtableHost *host);

/* Returns a filter for the rows whose cell is not NULL; it is empty if only a missing cell is NULL. */
extern rc_bytes htable_not_null_filter(const HtableColumn *column, HtableHost *host);

/* Returns the pattern of well-formed row keys in which these parts decode, or NULL if there is none. */
extern char *htable_regex_of_decodable_keys(const HtableMapping *mapping, const Bitmapset *decoded_parts);

/* Returns a filter for the rows whose keys do not match a pattern from htable_regex_of_decodable_keys. */
extern rc_bytes htable_filter_for_invalid_keys(const char *pattern, HtableHost *host);

/* ---- aggregate_endpoint.c ---- */

/*
 * Has the table the aggregate endpoint?  The answer is cached for a minute.  Returns false if the planner may not
 * contact HBase.
 */
extern bool htable_has_aggregate_endpoint(const HtableMapping *mapping, Oid user);

/* ---- aggregate_scan.c: executes the foreign scan of pushed-down aggregates ---- */

/* The first request to HBase for each HtableAggregateKind.  AVG also needs a count. */
extern const rc_aggregate_kind htable_first_request[];

extern void htable_aggregate_scan_begin(ForeignScanState *node);
extern TupleTableSlot *htable_aggregate_scan_next(ForeignScanState *node);
extern void htable_aggregate_scan_rescan(ForeignScanState *node);
extern void htable_aggregate_scan_explain(const ForeignScanState *node, ExplainState *es);

#endif							/* HTABLE_AGGREGATE_H */
