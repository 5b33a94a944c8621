/*
 * target.h
 *		Relations whose rows a statement changes: what must be known of each row,
 *		and keeping it while the relation is scanned.
 */
#ifndef HTABLE_TARGET_H
#define HTABLE_TARGET_H

#include "rowstore.h"

/* ---- target.c: what an UPDATE or DELETE needs of its rows ---- */

/* A column's cell of which something is kept. */
typedef struct HtableTargetCell
{
	rc_bytes	family;
	rc_bytes	qualifier;
	const HtableColumn *column; /* NULL: the row marker */
	bool		compared;		/* its bytes must be as they were read */
	bool		written;		/* its timestamp decides on the new one's */
} HtableTargetCell;

typedef struct HtableTargetRel
{
	CmdType		operation;
	Bitmapset  *compared;		/* attribute numbers */
	Bitmapset  *written;		/* likewise; columns that an UPDATE may write */
	HtableTargetCell *cells;	/* by family and qualifier, each once */
	int			ncells;
	HtableTargetCell *maps;
	int			nmaps;
	bool		values;			/* shape cells: the values are compared */
} HtableTargetRel;

/* From the plan (htable_target_plan), in the current memory context. */
extern HtableTargetRel *htable_target_make(const HtableMapping *mapping, List *planned);

/* ---- target_feed.c: rows of the scan into the store ---- */

/* The current row in shape row; what a slot shows of it in the others. */
extern void htable_feed_row(const HtableDecoder *decoder, TupleTableSlot *slot);
extern void htable_feed_begin(const HtableDecoder *decoder);
extern void htable_feed_cell(const HtableDecoder *decoder, const rc_cell *cell);
extern void htable_feed_finish(const HtableDecoder *decoder, TupleTableSlot *slot);

#endif							/* HTABLE_TARGET_H */
