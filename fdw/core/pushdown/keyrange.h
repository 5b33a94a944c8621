/*
 * keyrange.h
 * Byte ranges over row keys, and over the encoded values of key parts.
 *
 * All results are allocated in the current memory context.
 */
#ifndef HTABLE_KEYRANGE_H
#define HTABLE_KEYRANGE_H

#include "fdw/core/base/base.h"

/* ---- keyrange.c: pure algebra of byte ranges ---- */

typedef rc_bytes HtableBytes;

typedef enum HtableCompare
{
	HTABLE_LT, HTABLE_LE, HTABLE_EQ, HTABLE_GE, HTABLE_GT
} HtableCompare;

/* Returns the operator for the reverse byte order: < becomes >, and <= becomes >=. */
extern HtableCompare htable_compare_flip(HtableCompare op);

/* The byte strings from `lower` to `upper`, or without an upper bound unless has_upper is set. */
typedef struct HtableRange
{
	HtableBytes lower;			/* if empty and inclusive, there is no lower bound */
	HtableBytes upper;
	bool		lower_inclusive;
	bool		has_upper;
	bool		upper_inclusive;
} HtableRange;

/* A sorted array of disjoint, non-empty ranges.  With nranges == 0 it is the empty set. */
typedef struct HtableRangeSet
{
	int			nranges;
	HtableRange *ranges;
} HtableRangeSet;

extern HtableRangeSet *htable_ranges_all(void);
extern HtableRangeSet *htable_ranges_none(void);
extern HtableRangeSet *htable_ranges_make(int capacity);
extern HtableRangeSet *htable_ranges_point(HtableBytes key);
extern HtableRangeSet *htable_ranges_prefix(HtableBytes prefix);
/* Sets *end to the first string after all those that begin with `prefix`.  Returns false if there is none. */
extern bool htable_behind_prefix(HtableBytes prefix, HtableBytes *end);
extern HtableRangeSet *htable_ranges_between(const HtableBytes *lower, bool lower_inclusive,
											 const HtableBytes *upper, bool upper_inclusive);
/* Returns the range of the byte strings x for which "x op b" is true. */
extern HtableRangeSet *htable_ranges_compare(HtableCompare op, HtableBytes b);
extern HtableRangeSet *htable_ranges_intersect(const HtableRangeSet *a, const HtableRangeSet *b);
extern HtableRangeSet *htable_ranges_union(List *sets);
extern bool htable_ranges_same(const HtableRangeSet *a, const HtableRangeSet *b);
extern bool htable_range_is_point(const HtableRange *range);
extern bool htable_ranges_are_points(const HtableRangeSet *set);
extern bool htable_ranges_contain(const HtableRangeSet *set, HtableBytes key);

/* Returns the upper bound of a non-empty set's last range, or empty bytes if that range is unbounded. */
extern HtableBytes htable_ranges_end(const HtableRangeSet *set);

/* Returns the ranges of the bitwise complements of a set's strings, all of which have `width` bytes. */
extern HtableRangeSet *htable_ranges_flip(const HtableRangeSet *set, size_t width);

extern HtableBytes htable_bytes_join(HtableBytes a, HtableBytes b);

/* Returns the keys that consist of the prefix `head`, a string of `set` and, if `open`, any further bytes. */
extern HtableRangeSet *htable_ranges_behind(HtableBytes head, const HtableRangeSet *set,
											bool open);

/* Restricts a set to valid row keys, which are neither empty nor longer than HBase's limit. */
extern HtableRangeSet *htable_ranges_keys(const HtableRangeSet *set);

/* ---- keyrange_number.c: byte ranges of numbers ---- */

/* Returns the byte ranges of the signed `width`-byte integers between two inclusive bounds; there may be several. */
extern HtableRangeSet *htable_ranges_signed(int width, int64 lower, int64 upper);

extern HtableRangeSet *htable_ranges_float(int width, HtableCompare op, double value);

/*
 * Finds the first and last number for which "key op value" is true, for keys in OrderedBytes float32 or float64
 * (`width` 4 or 8).  These numbers are contiguous in key order.  Returns false if there are none.
 */
extern bool htable_float_interval(int width, HtableCompare op, double value,
								  double *first, double *last);

#endif							/* HTABLE_KEYRANGE_H */
