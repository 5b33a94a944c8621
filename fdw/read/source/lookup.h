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

#endif							/* HTABLE_LOOKUP_H */
