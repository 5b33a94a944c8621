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

/* The key interval from one of ANALYZE's sampled start keys to the next, within one HtableSpan. */
typedef struct HtableSegment
{
	int			span;
	HtableBytes lower;			/* The sampled start key at which the segment begins. */
	/* Rows read from `lower` on; if fewer than were requested (HtableSpread.cluster), the segment has no others. */
	int			n;
	HtableBytes first;
	HtableBytes last;
	double		weight;
} HtableSegment;

/* A key at which ANALYZE starts to read rows, and the index of the HtableSegment that contains it. */
typedef struct HtablePlace
{
	HtableBytes key;			/* Must be the first field, for sorting by htable_bytes_order. */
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
	HtableBytes start;			/* No row lies before this key.  htable_spread_look advances it to the first row. */

	/* Results of htable_spread_look. */
	bool		crowded;		/* The row keys are clustered: closer to each other than to random keys. */
	bool		has_clump;		/* Some keys lie very close together behind a gap, as those of a tenant do. */
	double		rows;			/* Estimated number of rows. */
	/* Fraction of the regions' key ranges that is left out, because their servers were skipped. */
	double		missing;
	double		sampled_rows;
	double		sampled_bytes;
	HtableBytes largest_key;	/* The largest of the sampled rows. */
	double		largest_bytes;

	/* Fields private to spread.c. */
	int			cluster;		/* Number of consecutive rows that are read from each sampled start key. */
	HtableKeySpace *space;
	HtableSpan *spans;
	int			nspans;
	HtableSegment *segments;
	int			nsegments;
	double		weight;			/* Sum of the weights of all segments. */
	HtableSegment *found;		/* The new segments of the current round of probes. */
} HtableSpread;

/* Counts a row as sampled.  The first call must pass the table's first row, unless a server has been skipped. */
extern void htable_spread_note_row(HtableSpread *spread, const rc_row *row);
extern void htable_spread_look(HtableSpread *spread, const HtableMapping *mapping,
							   const HtableRegion *regions, int nregions, int most);
extern rc_range *htable_spread_ranges(HtableSpread *spread, int wanted, int *n);

/* ---- composite_sample.c ---- */

/* Replaces *n ranges from htable_spread_ranges by at most *n single keys near their beginnings, in key order. */
extern rc_range *htable_composite_sample_keys(const HtableSpread *spread, rc_range *ranges, int *n);

/* Returns the bytes that htable_composite_sample_keys reads for each range. */
extern double htable_composite_sample_bytes(const HtableSpread *spread);

#endif							/* HTABLE_SPREAD_H */
