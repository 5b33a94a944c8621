/*
 * spread.h
 *		Chooses the places at which ANALYZE reads rows.
 */
#ifndef HTABLE_SPREAD_H
#define HTABLE_SPREAD_H

#include "statistics.h"

#include "common/pg_prng.h"

/* This is a region, or a run of regions. */
typedef struct HtableSpan
{
	rc_range	range;
	double		bytes;
	HtableBytes first;			/* This and the next are keys that exist. */
	HtableBytes last;
} HtableSpan;

/* This reaches from one place that was looked at to the next in the same span. */
typedef struct HtableSegment
{
	int			span;
	HtableBytes lower;			/* This is the place. */
	int			n;				/* So many rows were read there; fewer than a cluster are all of the segment. */
	HtableBytes first;
	HtableBytes last;
	double		weight;
} HtableSegment;

typedef struct HtablePlace
{
	HtableBytes key;
	int			segment;
} HtablePlace;

typedef struct HtableSpread
{
	/* The owner sets these. */
	HtableConnection *connection;
	const char *table_name;
	const rc_read *read;		/* It asks for all that is wanted, without ranges and limit. */
	rc_scanner_stats *stats;
	double		budget;			/* So many bytes may be read. */
	pg_prng_state *random;		/* NULL for the session's generator */

	/* htable_spread_look finds these. */
	bool		crowded;		/* Rows are closer to each other than to random keys. */
	double		rows;			/* There seem to be so many. */
	double		missing;		/* This part of the spans is left out, because their servers were skipped. */
	double		sampled_rows;
	double		sampled_bytes;

	/* These belong to spread.c. */
	int			cluster;
	HtableKeySpace *space;
	HtableSpan *spans;
	int			nspans;
	HtableSegment *segments;
	int			nsegments;
	double		weight;			/* This is the sum over all segments. */
	HtableSegment *found;		/* These are of the current round. */
} HtableSpread;

extern void htable_spread_look(HtableSpread *spread, const HtableMapping *mapping,
							   const HtableRegion *regions, int nregions, int most);
extern rc_range *htable_spread_ranges(HtableSpread *spread, int wanted, int *n);

/* ---- composite_sample.c ---- */

/* Replaces ranges of htable_spread_ranges by at most as many single keys near their beginnings, in order. */
extern rc_range *htable_composite_sample_keys(const HtableSpread *spread, rc_range *ranges, int *n);

/* Returns the bytes that this reads for each range. */
extern double htable_composite_sample_bytes(const HtableSpread *spread);

#endif							/* HTABLE_SPREAD_H */
