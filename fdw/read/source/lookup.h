/*
 * lookup.h
 *		State that the outer and inner side of a batched lookup join share.
 *
 * A nested loop passes one outer row at a time to the inner scan.  A node on its outer side (read/join) reads ahead,
 * and publishes the operands of the scan's conditions for a whole batch of outer rows.  The scan reads the matches of
 * the batch at once, and returns those of the join's current outer row.
 */
#ifndef HTABLE_LOOKUP_H
#define HTABLE_LOOKUP_H

#include "source.h"

/* A batch of outer rows of a lookup join, read ahead.  An executor parameter points to it. */
typedef struct HtableOuterBatch
{
	uint64		batch;			/* Sequence number of this batch; 0 before the first. */
	int			nrows;
	int			current;		/* Index of the outer row that the join is processing. */
	int			nvalues;		/* Number of operand values for each outer row. */
	Datum	   *values;			/* Operand values of all outer rows, row by row. */
	bool	   *nulls;

	/* Statistics for EXPLAIN. */
	List	   *scans;			/* ForeignScanStates of the scans that use this batch. */
	int64		keys;			/* Number of outer rows that were looked up. */
	int64		reads;			/* Number of reads that the lookups took. */
} HtableOuterBatch;

/* Why a join may not need all matches of its outer rows. */
typedef enum HtableEarlyStop
{
	HTABLE_STOP_NEVER,
	HTABLE_STOP_AT_LIMIT,		/* The query may end after the matches of the first outer rows. */
	HTABLE_STOP_AT_MATCH		/* A semi-join or anti-join needs one match of each outer row. */
} HtableEarlyStop;

/* Positions in the List of fdw_private that describes the inner scan of a lookup join (HTABLE_PRIVATE_LOOKUP). */
typedef enum HtableLookupJoinPlanItem
{
	HTABLE_LOOKUP_PARAM,		/* Integer: ID of the executor parameter that points to the batch. */
	HTABLE_LOOKUP_FIRST,		/* Integer: index of this scan's first value among an outer row's values. */
	HTABLE_LOOKUP_EXPR_INDEXES, /* IntList: for each of this scan's values, its position in fdw_exprs. */
	HTABLE_LOOKUP_EARLY_STOP	/* Integer: an HtableEarlyStop. */
} HtableLookupJoinPlanItem;

#endif							/* HTABLE_LOOKUP_H */
