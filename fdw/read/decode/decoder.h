/*
 * decoder.h
 *		Converts the cells of HBase rows into slots.
 *
 * A decoder knows nothing of plans or connections, so scans, ANALYZE, migrations and mirrors all use
 * it.  Read decoder.c first, then shape_row.c.  The additional state for UPDATE and DELETE is in target.h.
 */
#ifndef HTABLE_DECODER_H
#define HTABLE_DECODER_H

#include "fdw/xact/pending/pending.h"

/* A column that the decoder looks for. */
typedef struct HtableWanted
{
	HtableColumn *column;
	int			index;			/* attnum - 1, or -1 if the cell is only located and not decoded. */
	rc_bytes	name;			/* Family and qualifier, adjacent in memory as in rc_cell. */
	size_t		family_len;
	bool		is_shared;		/* The next column in the array is mapped to the same cell. */
} HtableWanted;

/* A column whose times seem to be stored in a finer unit than it declares. */
typedef struct HtableMisreadTime
{
	AttrNumber	attnum;			/* 0 if there is none. */
	bool		in_nanoseconds;	/* For a ":timestamp" column: the unit is not microseconds. */
} HtableMisreadTime;

typedef struct HtableDecoder
{
	/* The columns to decode. */
	HtableMapping *mapping;
	Bitmapset  *attnos;
	HtableWanted *wanted;		/* Cell columns, sorted by family and qualifier as HBase sends them. */
	int			nwanted;
	uint64		wanted_bits;	/* Union of htable_qualifier_bit of these columns. */
	HtableWanted *maps;
	int			nmaps;
	bool	   *want_part;		/* For each part of the row key, whether it is decoded. */
	bool		want_key;
	bool		want_timestamp;
	bool		want_as_of;
	List	   *unix_times;		/* Decoded columns that count seconds, milliseconds or microseconds since 1970. */
	Bitmapset  *unread;			/* Only error messages may show these columns, so their bad values do not count. */
	Bitmapset  *unreadable;		/* Errors must not show the values of these columns. */
	bool		withholds_key;	/* Errors must not show the row key. */

	/* Fields that the caller may set. */
	HtableAsOf	as_of;
	const HtableTest *cell_test;	/* In shape cells, only the cells that pass this test become rows. */
	struct HtableTargetRel *target; /* If the statement changes rows: the cells to save in `store`. */
	struct HtableRowStore *store;
	bool		suggests_repair;	/* The statement changes rows, so errors say how to repair a bad value. */

	/* Optional callback for each value or key that does not decode. `bad` is NULL for the members of a map. */
	void		(*note_bad) (void *arg, const HtableColumn *column, const HtableBadValue *bad);
	void	   *note_arg;

	/* Numbers of undecodable values and keys that the options on_bad_value and on_bad_key have tolerated. */
	int64		bad_values;
	int64		bad_keys;
	HtableMisreadTime misread_time;
	bool		tolerates_misread_time; /* The caller reports it later, instead of getting an error. */

	/* State of the current HBase row. */
	const rc_row *row;
	rc_row		key_only;		/* `row` points here if only a key is decoded. */
	bool		has_more;		/* The HBase row may yield another SQL row. */
	const HtableColumn *decoding;	/* The column being decoded, for error messages. */
	rc_bytes	decoded;		/* The bytes being decoded, for error hints; not set for maps. */
	const uint8_t *opened;		/* Value of the packed cell that open_cell has parsed. */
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

	/*
	 * State for tables with one SQL row per cell. The texts for the column ':type' (type_words) are built on first use.
	 */
	size_t		next_cell;
	Datum		type_words[5];
} HtableDecoder;

/* Makes a decoder of the columns `attnos`.  It also validates the key parts that key_conds refer to. */
extern HtableDecoder *htable_decoder_make(HtableMapping *mapping, List *attnos, List *key_conds);

/*
 * Lets bad values pass in the columns that a statement does not read; `unread` is from htable_unread_columns.  The
 * columns of its first list are then always NULL, and those of the second only if their value is bad.
 */
extern void htable_decoder_ignore_bad_values(HtableDecoder *decoder, const List *unread);

/* Returns the key parts that are decoded under these conditions, even if the query does not show them. */
extern Bitmapset *htable_key_parts_to_validate(const HtableMapping *mapping, List *key_conds);

/* Makes an HBase row the decoder's current row, without the cells that have expired by the option row_ttl. */
extern void htable_decoder_load(HtableDecoder *decoder, const rc_row *row);
/* Like htable_decoder_load, for a row whose expired cells have already been removed. */
extern void htable_decoder_load_unexpired_row(HtableDecoder *decoder, const rc_row *row);

/*
 * Stores the next SQL row of the current HBase row in the slot, or returns false.  Datums are made in
 * the current memory context.  Errors name the row, and show nothing that the role may not read.
 */
extern bool htable_decoder_next(HtableDecoder *decoder, TupleTableSlot *slot);

/*
 * Decodes an HBase row into the slot, for a table with one SQL row per HBase row. Returns false if the key is malformed
 * and the option on_bad_key skips the row.
 */
static inline bool
htable_decode_row(HtableDecoder *decoder, const rc_row *row, TupleTableSlot *slot)
{
	htable_decoder_load(decoder, row);
	return htable_decoder_next(decoder, slot);
}

/*
 * Stores the key columns of a row key in the slot, and NULL in the others.  Returns false if on_bad_key skips the key.
 */
extern bool htable_decode_key(HtableDecoder *decoder, rc_bytes key, TupleTableSlot *slot);

/* Warns of the undecodable values and keys that were counted, and of misread times, and resets the counters. */
extern void htable_decoder_report(HtableDecoder *decoder);

/* Reports decoder->misread_time, if it is set, and resets it.  As an error it has the SQLSTATE 22008. */
extern void htable_report_misread_time(HtableDecoder *decoder, int elevel);

/* Must errors hide the bytes that are being decoded?  Outside any column, these are the row key's. */
static inline bool
htable_decoder_withholds_value(const HtableDecoder *decoder)
{
	const HtableColumn *column = decoder->decoding;

	if (column == NULL || column->kind == HTABLE_COLUMN_KEY)
		return decoder->withholds_key;
	return bms_is_member(column->attnum, decoder->unreadable);
}

/*
 * Adds a hint to the decoding error that is being reported, if the bytes suggest another type or encoding for the
 * column, or if the decoder suggests repairs.
 */
extern void htable_add_column_declaration_hint(const HtableDecoder *decoder);

#endif							/* HTABLE_DECODER_H */
