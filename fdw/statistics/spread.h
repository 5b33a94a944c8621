/*
 * spread.h
 *		Chooses the sample points: the row keys at which ANALYZE reads rows.
 */
#ifndef HTABLE_SPREAD_H
#define HTABLE_SPREAD_H

#include "statistics.h"

#include "common/pg_prng.h"

/* The key range of a region, or of several adjacent regions. */
typedef struct HtableSpan
{
	rc_range	range;
	double		bytes;
	HtableBytes first;			/* First existing row key in the span. */
	HtableBytes last;			/* Last existing row key in the span. */
} HtableSpan;

/* The keys from one sample point to the next in the same span. */
typedef struct HtableSegment
{
	int			span;
	HtableBytes lower;			/* The sample point at which the segment begins. */
	/* Rows read at `lower`; if fewer than HtableSpread.cluster, the segment has no others. */
	int			n;
	HtableBytes first;
	HtableBytes last;
	double		weight;
} HtableSegment;

/* A sample point, and the index of the segment that contains it. */
typedef struct HtablePlace
{
	HtableBytes key;
	int			segment;
} HtablePlace;

typedef struct HtableSpread
{
	/* Fields set by the caller. */
	HtableConnection *connection;
	const char *table_name;
	const rc_read *read;		/* Template for all reads, without ranges and limit. */
	rc_scanner_stats *stats;
	double		budget;			/* Maximum number of bytes to read. */
	pg_prng_state *random;		/* Random number generator; NULL for the session's. */

	/* Results of htable_spread_look. */
	bool		crowded;		/* Rows are closer to each other than to random keys. */
	double		rows;			/* Estimated number of rows. */
	double		missing;		/* Fraction of the spans that is left out, because their servers were skipped. */
	double		sampled_rows;
	double		sampled_bytes;

	/* Fields private to spread.c. */
	int			cluster;		/* Number of consecutive rows that are read at each sample point. */
	HtableKeySpace *space;
	HtableSpan *spans;
	int			nspans;
	HtableSegment *segments;
	int			nsegments;
	double		weight;			/* Sum of the weights of all segments. */
	HtableSegment *found;		/* The new segments of the current round of probes. */
} HtableSpread;

extern void htable_spread_look(HtableSpread *spread, const HtableMapping *mapping,
							   const HtableRegion *regions, int nregions, int most);
extern rc_range *htable_spread_ranges(HtableSpread *spread, int wanted, int *n);

/* ---- composite_sample.c ---- */

/* Replaces *n ranges from htable_spread_ranges by at most *n single keys near their beginnings, in key order. */
extern rc_range *htable_composite_sample_keys(const HtableSpread *spread, rc_range *ranges, int *n);

/* Returns the bytes that htable_composite_sample_keys reads for each range. */
extern double htable_composite_sample_bytes(const HtableSpread *spread);

#endif							/* HTABLE_SPREAD_H */
