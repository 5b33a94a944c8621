/*
 * target.h
 *		Says what a statement must know of each row that it changes, and stores that during the scan.
 */
#ifndef HTABLE_TARGET_H
#define HTABLE_TARGET_H

#include "rowstore.h"

/* ---- target.c: what an UPDATE or DELETE needs of its rows ---- */

/* Something is stored of this cell. */
typedef struct HtableTargetCell
{
	rc_bytes	family;
	rc_bytes	qualifier;
	const HtableColumn *column; /* It is NULL for the row marker. */
	bool		compared;		/* Its bytes must be as they were read. */
	bool		written;		/* Its timestamp decides on that of the new cell. */
	bool		keeps_spelling; /* Its bytes stay if the same value is written, which could be encoded differently. */
} HtableTargetCell;

typedef struct HtableTargetRel
{
	CmdType		operation;
	Bitmapset  *compared;		/* Both sets have attribute numbers. */
	Bitmapset  *written;		/* An UPDATE may write these columns. */
	HtableTargetCell *cells;	/* They are sorted by family and qualifier, and each comes once. */
	int			ncells;
	HtableTargetCell *maps;
	int			nmaps;
	bool		values;			/* In shape cells, the values are compared. */
} HtableTargetRel;

/* Makes it of the result of htable_target_plan, in the current memory context. */
extern HtableTargetRel *htable_target_make(const HtableMapping *mapping, List *planned);

/* ---- target_feed.c: rows of the scan into the store ---- */

/* The first stores the current row in shape row.  The others store what a slot shows of it in the other shapes. */
extern void htable_feed_row(const HtableDecoder *decoder, TupleTableSlot *slot);
extern void htable_feed_begin(const HtableDecoder *decoder);
extern void htable_feed_cell(const HtableDecoder *decoder, const rc_cell *cell);
extern void htable_feed_finish(const HtableDecoder *decoder, TupleTableSlot *slot);

#endif							/* HTABLE_TARGET_H */
