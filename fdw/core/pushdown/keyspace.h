/*
 * keyspace.h
 * Interpolates between row keys, based on the byte values that occur at each offset.
 */
#ifndef HTABLE_KEYSPACE_H
#define HTABLE_KEYSPACE_H

#include "keyrange.h"

#include "lib/stringinfo.h"

/* Number of leading bytes of a row key that are used to estimate its position between two other keys. */
#define HTABLE_KEYSPACE_DEPTH	96

/* The sorted byte values expected at one offset of a key.  `size` is 0 until they have been computed. */
typedef struct HtableAlphabet
{
	int			size;
	uint8		bytes[256];
} HtableAlphabet;

typedef struct HtableKeySpace
{
	uint32		seen[HTABLE_KEYSPACE_DEPTH][8]; /* per offset: bitmap of the byte values seen */
	HtableAlphabet alphabets[HTABLE_KEYSPACE_DEPTH];
} HtableKeySpace;

extern void htable_keyspace_learn(HtableKeySpace *space, HtableBytes key);

/* An interval of row keys.  An empty `upper` means that there is no upper bound. */
typedef struct HtableKeySpan
{
	HtableBytes lower;
	HtableBytes upper;
} HtableKeySpan;

/* Returns the fraction (0 to 1) of the span's keys that sort below `key`, assuming they are evenly distributed. */
extern double htable_keyspace_part(HtableKeySpace *space, HtableKeySpan span,
								   HtableBytes key);

/* The inverse of htable_keyspace_part: appends to `key` the approximate key at the fraction `part` of the span. */
extern void htable_keyspace_key(HtableKeySpace *space, HtableKeySpan span, double part,
								StringInfo key);

#endif							/* HTABLE_KEYSPACE_H */
