/*
 * lookup.h
 *		The two sides of a lookup join meet here.
 *
 * A nested loop gives the scan one outer row after the other.  A node on its outer
 * side (fdw/join) has read more of them, and shows here what the scan's conditions
 * are compared with in each.  So the scan reads the rows for all of them at once, and
 * hands out those of the row that the join is at.
 */
#ifndef HTABLE_LOOKUP_H
#define HTABLE_LOOKUP_H

#include "source.h"

/* A parameter of the executor points to this batch of outer rows. */
typedef struct HtableAhead
{
	uint64		batch;			/* This counts the batches; it is 0 before the first. */
	int			nrows;
	int			current;		/* The join is at this row. */
	int			nvalues;		/* Each row has so many values. */
	Datum	   *values;			/* They are stored row by row. */
	bool	   *nulls;

	/* EXPLAIN needs these. */
	List	   *scans;			/* This has the ForeignScanState of each scan that looks here. */
	int64		keys;			/* So many outer rows were looked up. */
	int64		reads;			/* That took so many reads. */
} HtableAhead;

/* These are the items of HTABLE_PRIVATE_LOOKUP. */
typedef enum HtableLookupPrivate
{
	HTABLE_LOOKUP_PARAM,		/* An Integer has the parameter. */
	HTABLE_LOOKUP_FIRST,		/* An Integer says where the scan's values begin among a row's. */
	HTABLE_LOOKUP_PLACES		/* An IntList says which of fdw_exprs they are. */
} HtableLookupPrivate;

#endif							/* HTABLE_LOOKUP_H */
