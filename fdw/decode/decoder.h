/*
 * decoder.h
 *		Converts the cells of HBase rows into slots.
 *
 * A decoder knows nothing of plans or connections, so scans, ANALYZE, migrations and mirrors all use
 * it.  Read decoder.c first, then shape_row.c.  What UPDATE and DELETE need besides is in target.h.
 */
#ifndef HTABLE_DECODER_H
#define HTABLE_DECODER_H

#include "fdw/pending/pending.h"

/* This is a column to decode. */
typedef struct HtableWanted
{
	HtableColumn *column;
	int			index;			/* This is attnum - 1, or -1 if the cell is found but not decoded. */
	rc_bytes	name;			/* Family and qualifier lie side by side, as in rc_cell. */
	size_t		family_len;
	bool		is_shared;		/* The next column shows the same cell. */
} HtableWanted;

typedef struct HtableDecoder
{
	/* These fields say what is decoded. */
	HtableMapping *mapping;
	Bitmapset  *attnos;
	HtableWanted *wanted;		/* The cells are sorted by family and qualifier, as HBase sends them. */
	int			nwanted;
	HtableWanted *maps;
	int			nmaps;
	bool	   *want_part;		/* It has an entry for each part of the row key. */
	bool		want_key;
	bool		want_timestamp;
	bool		want_as_of;
	Bitmapset  *unreadable;		/* Errors must not show the values of these columns. */
	bool		withholds_key;	/* Errors must not show the row key. */

	/* The owner may set these fields. */
	HtableAsOf	as_of;
	const HtableTest *cell_test;	/* In shape cells, only the cells that pass it become rows. */
	struct HtableTargetRel *target; /* If the statement changes the rows, what it needs goes to the store. */
	struct HtableRowStore *store;

	/* This hook hears of each bad value or key.  `bad` is NULL for the members of a map. */
	void		(*note_bad) (void *arg, const HtableColumn *column, const HtableBadValue *bad);
	void	   *note_arg;

	/* These count what on_bad_value and on_bad_key have let pass. */
	int64		bad_values;
	int64		bad_keys;

	/* These fields describe the current HBase row. */
	const rc_row *row;
	rc_row		key_only;		/* `row` points here if only a key is decoded. */
	bool		has_more;		/* It may give another SQL row. */
	const HtableColumn *decoding;	/* An error concerns this column. */
	rc_bytes	decoded;		/* It concerns these bytes, unless the column is a map. */
	const uint8_t *opened;		/* This cell of several Phoenix columns is in open_cell. */
	rc_phoenix_row open_cell;

	/* With the option row_ttl, `live` is the row without the cells before live_since. */
	rc_row		live;
	rc_cell    *live_cells;
	size_t		max_live_cells;
	int64		live_since;

	/* In shape versions, the row's cells are sorted by timestamp, newest first. */
	struct HtableVersion *versions;
	int			nversions;
	int			max_versions;
	int			next_version;

	/* In shape cells, the texts of ':type' are made when they are first needed. */
	size_t		next_cell;
	Datum		type_words[5];
} HtableDecoder;

/* Makes a decoder of these columns.  It also checks the key parts that the conditions are about. */
extern HtableDecoder *htable_decoder_make(HtableMapping *mapping, List *attnos, List *key_conds);

/* Returns the key parts that are decoded under these conditions, even if the query does not show them. */
extern Bitmapset *htable_decoder_checked_parts(const HtableMapping *mapping, List *key_conds);

/* These make an HBase row the current one.  The second is for a row that has been through the first. */
extern void htable_decoder_load(HtableDecoder *decoder, const rc_row *row);
extern void htable_decoder_load_live(HtableDecoder *decoder, const rc_row *row);

/*
 * Stores the next SQL row of the current HBase row in the slot, or returns false.  Datums are made in
 * the current memory context.  Errors name the row, and show nothing that the role may not read.
 */
extern bool htable_decoder_next(HtableDecoder *decoder, TupleTableSlot *slot);

/* Does both in shape row.  It returns false if on_bad_key leaves the row out. */
static inline bool
htable_decode_row(HtableDecoder *decoder, const rc_row *row, TupleTableSlot *slot)
{
	htable_decoder_load(decoder, row);
	return htable_decoder_next(decoder, slot);
}

/* Stores the key columns of a row key in the slot, and NULL in the others.  It returns false likewise. */
extern bool htable_decode_key(HtableDecoder *decoder, rc_bytes key, TupleTableSlot *slot);

/* Warns of the bad values and keys that were counted, and starts to count anew. */
extern void htable_decoder_report(HtableDecoder *decoder);

/* Adds a hint to the error that is being reported, if the bytes suggest another declaration. */
extern void htable_hint_at_declaration(const HtableDecoder *decoder);

#endif							/* HTABLE_DECODER_H */
