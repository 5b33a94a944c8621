/*
 * target.h
 *		Describes the cells that a statement needs of each row that it changes, and stores them during the scan.
 */
#ifndef HTABLE_TARGET_H
#define HTABLE_TARGET_H

#include "rowstore.h"

/* ---- target.c: what an UPDATE or DELETE needs of its rows ---- */

/* A cell whose value or timestamp is saved for each row that the statement changes. */
typedef struct HtableTargetCell
{
	rc_bytes	family;
	rc_bytes	qualifier;
	const HtableColumn *column;	/* The mapped column; NULL for the row marker. */
	bool		compared;		/* The write is conditional on the cell's value being unchanged. */
	bool		written;		/* The statement may write the cell; the new timestamp depends on the old one. */
	bool		keeps_spelling;	/* Writing an equal value keeps the stored bytes, which a new encoding could change. */
} HtableTargetCell;

typedef struct HtableTargetRel
{
	CmdType		operation;
	Bitmapset  *compared;		/* Attribute numbers of the columns that the write's condition compares. */
	Bitmapset  *written;		/* Attribute numbers of the columns that an UPDATE may write. */
	Bitmapset  *read;			/* If not NULL, an UPDATE reads only these columns, and the others are NULL. */
	HtableTargetCell *cells;	/* Sorted by family and qualifier, without duplicates. */
	int			ncells;
	HtableTargetCell *maps;
	int			nmaps;
	bool		values;			/* With one SQL row per cell: the write is conditional on the cell's value. */
} HtableTargetRel;

/* Builds an HtableTargetRel from the result of htable_target_plan, in the current memory context. */
extern HtableTargetRel *htable_target_make(const HtableMapping *mapping, List *planned);

/* ---- target_feed.c: saves the rows of a scan in the row store ---- */

extern bool htable_target_writes_all_cells(const HtableTargetRel *target, const rc_row *row);

/* Saves the decoder's current row in the row store, for a table with one SQL row per HBase row. */
extern void htable_feed_row(const HtableDecoder *decoder, TupleTableSlot *slot);
/*
 * For tables with an SQL row per version or cell, htable_feed_begin, _cell and _finish save the cells of one SQL row.
 */
extern void htable_feed_begin(const HtableDecoder *decoder);
extern void htable_feed_cell(const HtableDecoder *decoder, const rc_cell *cell);
extern void htable_feed_finish(const HtableDecoder *decoder, TupleTableSlot *slot, int64 others);

#endif							/* HTABLE_TARGET_H */
