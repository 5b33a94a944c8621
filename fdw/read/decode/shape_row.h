/*
 * shape_row.h
 *		The three shapes (row, versions, cells), which turn the decoder's current row into SQL rows, and their shared
 *		helpers.
 */
#ifndef HTABLE_SHAPE_ROW_H
#define HTABLE_SHAPE_ROW_H

#include "decoder.h"

/*
 * Fill the slot's values, one function for each shape.  They return false if there is no further SQL row, or if
 * on_bad_key skips the row.
 */
extern bool htable_shape_row_store(HtableDecoder *decoder, TupleTableSlot *slot);
extern bool htable_shape_versions_store(HtableDecoder *decoder, TupleTableSlot *slot);
extern bool htable_shape_cells_store(HtableDecoder *decoder, TupleTableSlot *slot);
extern bool htable_shape_decode_key(HtableDecoder *decoder, TupleTableSlot *slot);

extern void htable_shape_versions_load(HtableDecoder *decoder);
extern void htable_shape_store_as_of(const HtableDecoder *decoder, TupleTableSlot *slot);
extern void htable_shape_decode_cell(HtableDecoder *decoder, const HtableWanted *wanted,
									 rc_bytes value, TupleTableSlot *slot);
extern int	htable_shape_search(const HtableDecoder *decoder, const rc_cell *cell);

/* These set decoder->misread_time if a time is implausible. */
extern void htable_check_unit_of_cell_timestamp(HtableDecoder *decoder, int64 ms);
extern void htable_check_units_of_values(HtableDecoder *decoder, const TupleTableSlot *slot);

/* Fills the column ":timestamp" with a time in ms. */
static inline void
htable_shape_store_timestamp(HtableDecoder *decoder, int64 time, TupleTableSlot *slot)
{
	const HtableColumn *column = decoder->mapping->timestamp;

	htable_check_unit_of_cell_timestamp(decoder, time);
	slot->tts_values[column->attnum - 1] = htable_instant_show(column->typid, time);
	slot->tts_isnull[column->attnum - 1] = false;
}

static inline bool
htable_cell_matches_column(const rc_cell *cell, const HtableWanted *wanted)
{
	rc_bytes	name = {cell->family.data, cell->family.len + cell->qualifier.len};

	return cell->family.len == wanted->family_len && rc_bytes_equal(name, wanted->name);
}

/* Hashes a qualifier to one of 64 bits, by its length and both ends, in which most names of a table differ. */
static inline uint64
htable_qualifier_bit(rc_bytes name)
{
	return UINT64CONST(1) << (name.len == 0 ? 0 : (name.len + 5 * name.data[0] + name.data[name.len - 1]) % 64);
}

/*
 * Returns the first index in decoder->wanted of a column that is mapped to the cell, or -1.  Tries the index `guess`
 * first.
 */
static inline int
htable_shape_find(const HtableDecoder *decoder, const rc_cell *cell, int guess)
{
	if (likely(guess < decoder->nwanted && htable_cell_matches_column(cell, &decoder->wanted[guess])))
		return guess;
	return htable_shape_search(decoder, cell);
}

#endif							/* HTABLE_SHAPE_ROW_H */
