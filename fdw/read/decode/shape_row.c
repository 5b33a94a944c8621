/*
 * shape_row.c
 *		Shape "row": one slot per HBase row, and what both shapes share.
 *
 * Cells arrive sorted by family and qualifier, as decoder->wanted is, so the
 * column of a cell is nearly always the one after the last.  Datums are made
 * in the executor's per-tuple context, which is current here.
 *
 * Cells are views into the bytes that were received, and are copied only into
 * Datums.
 */
#include "shape_row.h"
#include "target.h"

/* htable_shape_find where the guess was wrong. */
int
htable_shape_search(const HtableDecoder *decoder, const rc_cell *cell)
{
	int			low = 0;
	int			high = decoder->nwanted - 1;

	/* Most unwanted cells need no search. */
	if ((decoder->wanted_bits & htable_qualifier_bit(cell->qualifier)) == 0)
		return -1;
	while (low <= high)
	{
		int			middle = (low + high) / 2;
		const HtableColumn *column = decoder->wanted[middle].column;
		int			cmp = htable_name_compare(cell->family, cell->qualifier, column->family, column->qualifier);

		if (cmp == 0)
		{
			/* two SQL columns may show one cell: the first of them */
			while (middle > 0 && decoder->wanted[middle - 1].is_shared)
				middle--;
			return middle;
		}
		if (cmp < 0)
			high = middle - 1;
		else
			low = middle + 1;
	}
	return -1;
}

static void
count_bad_value(HtableDecoder *decoder, const HtableColumn *column, const HtableBadValue *bad)
{
	if (bms_is_member(column->attnum, decoder->unread))
		return;
	decoder->bad_values++;
	if (decoder->note_bad != NULL)
		decoder->note_bad(decoder->note_arg, column, bad);
}

/* A value that does not decode is NULL in this column. */
static pg_noinline bool
decode_or_null(HtableDecoder *decoder, HtableColumn *column, rc_bytes value, Datum *datum)
{
	HtableBadValue bad;

	if (column->codec->decode(column->codec, (const char *) value.data, value.len, datum, &bad))
		return true;
	count_bad_value(decoder, column, &bad);
	return false;
}

/* Raises an error, or counts a bad value.  The bytes also belong to other columns, which the role may not read. */
static pg_noinline bool
report_bad_packed_cell(HtableDecoder *decoder, const HtableColumn *column, rc_bytes cell, const char *fault)
{
	HtableBadValue bad;

	htable_bad_value(column->on_bad == HTABLE_ON_BAD_NULL ? &bad : NULL, ERRCODE_INVALID_BINARY_REPRESENTATION,
					 "the cell does not have %s: \"%s\"", fault, decoder->unreadable != NULL ? HTABLE_KEY_WITHHELD :
					 htable_show_bytes((const char *) cell.data, cell.len));
	count_bad_value(decoder, column, &bad);
	return false;
}

/* Replaces a packed cell by the column's element.  Returns false if that is absent. */
static inline bool
take_element(HtableDecoder *decoder, const HtableColumn *column, rc_bytes *value)
{
	const rc_phoenix_row *cell = &decoder->open_cell;
	rc_bytes	whole = *value;
	bool		present;

	if (unlikely(whole.len == 0) && htable_codec_empty_is_null(column->codec))
		return false;
	/* The cell is opened once for all of its columns. */
	if (decoder->opened != whole.data)
	{
		decoder->opened = NULL;
		if (!rc_phoenix_row_open(&decoder->open_cell, whole))
			return report_bad_packed_cell(decoder, column, whole, "Phoenix's format for several columns");
		decoder->opened = whole.data;
	}
	*value = decoder->decoded = rc_phoenix_row_get(cell, column->element, &present);
	/* Filters would miss such a row. */
	if (column->position > 0 &&
		unlikely(present ? value->data != whole.data + column->position :
				 column->element > rc_phoenix_row_last(cell) ||
				 rc_phoenix_row_offset(cell, column->element) != column->position))
		return report_bad_packed_cell(decoder, column, whole, "this column at its \"position\"");
	return present;
}

void
htable_shape_decode_cell(HtableDecoder *decoder, const HtableWanted *wanted, rc_bytes value, TupleTableSlot *slot)
{
	HtableColumn *column = wanted->column;
	HtableCodec *codec = column->codec;
	int			i = wanted->index;

	if (i < 0)
		return;
	decoder->decoding = column;
	decoder->decoded = value;
	if ((column->element > 0 && !take_element(decoder, column, &value)) || htable_codec_is_null(codec, value))
		slot->tts_isnull[i] = true;
	else if (unlikely(column->on_bad == HTABLE_ON_BAD_NULL))
		slot->tts_isnull[i] = !decode_or_null(decoder, column, value, &slot->tts_values[i]);
	else
		slot->tts_isnull[i] = !codec->decode(codec, (const char *) value.data, value.len,
											 &slot->tts_values[i], NULL);
	decoder->decoding = NULL;
}

/* Decodes the part at the head of *rest if it is wanted; false: it does not decode. */
static inline bool
decode_part(HtableDecoder *decoder, int i, rc_bytes *rest, TupleTableSlot *slot, HtableBadValue *bad)
{
	const HtableKeyPart *part = &decoder->mapping->keys[i];
	HtableColumn *column = part->column;
	rc_bytes	bytes;

	decoder->decoding = column;
	decoder->decoded = *rest;
	if (likely(part->end == HTABLE_PART_REST))
	{
		bytes = *rest;
		rest->len = 0;
	}
	else if (unlikely(!htable_keypart_take(part, rest, &bytes, bad)))
		return false;
	if (!decoder->want_part[i] || (part->nullable && htable_codec_is_null(column->codec, bytes)))
		return true;
	if (unlikely(!htable_codec_decode_key(column->codec, bytes,
										  &slot->tts_values[column->attnum - 1], bad)))
		return false;
	slot->tts_isnull[column->attnum - 1] = false;
	return true;
}

/* False: the key does not decode and the row is to be left out. */
bool
htable_shape_decode_key(HtableDecoder *decoder, TupleTableSlot *slot)
{
	const HtableMapping *mapping = decoder->mapping;
	HtableBadValue buffer;
	HtableBadValue *bad = mapping->options->on_bad_key == HTABLE_ON_BAD_SKIP ? &buffer : NULL;
	rc_bytes	rest = decoder->row->key;
	size_t		prefix = Min(mapping->key_prefix.len, rest.len);
	bool		good = true;

	if (!decoder->want_key)
		return true;
	/* no key without the prefix is asked for */
	rest.data += prefix;
	rest.len -= prefix;
	if (mapping->options->salt_buckets > 0)
		good = htable_salt_take(mapping, &rest, bad);
	for (int i = 0; i < mapping->nkeys && good; i++)
		good = decode_part(decoder, i, &rest, slot, bad);
	if (good && unlikely(rest.len > 0))
		good = htable_keypart_left_over(rest, bad);
	if (!good)
	{
		decoder->bad_keys++;
		if (decoder->note_bad != NULL)
			decoder->note_bad(decoder->note_arg, decoder->decoding, bad);
	}
	decoder->decoding = NULL;
	return good;
}

/* The moment as of which rows are read, when the query asks for it. */
void
htable_shape_store_as_of(const HtableDecoder *decoder, TupleTableSlot *slot)
{
	int			i;

	if (likely(!decoder->want_as_of))
		return;
	i = decoder->mapping->as_of->attnum - 1;
	slot->tts_values[i] = decoder->as_of.shown;
	slot->tts_isnull[i] = false;
}

static int64
newest_timestamp(const rc_row *row)
{
	uint64		newest = row->cells[0].timestamp;

	for (size_t i = 1; i < row->ncells; i++)
		newest = Max(newest, row->cells[i].timestamp);
	return (int64) newest;
}

static void
decode_map(HtableDecoder *decoder, const HtableWanted *map, TupleTableSlot *slot)
{
	int64		bad = 0;

	if (map->index < 0)
		return;
	decoder->decoding = map->column;
	slot->tts_isnull[map->index] = !htable_map_decode(map->column, decoder->row, &slot->tts_values[map->index], &bad);
	if (bad > 0 && !bms_is_member(map->column->attnum, decoder->unread))
		decoder->bad_values += bad;
	if (decoder->note_bad != NULL && bad > 0)
		decoder->note_bad(decoder->note_arg, map->column, NULL);
	decoder->decoding = NULL;
}

/* What rows show that lack a cell of option `missing`; the cells that are there come after it. */
static void
decode_missing(HtableDecoder *decoder, TupleTableSlot *slot)
{
	for (int i = 0; i < decoder->nwanted; i++)
	{
		rc_bytes	missing = decoder->wanted[i].column->missing;

		if (missing.data != NULL)
			htable_shape_decode_cell(decoder, &decoder->wanted[i], missing, slot);
	}
}

bool
htable_shape_row_store(HtableDecoder *decoder, TupleTableSlot *slot)
{
	const rc_row *row = decoder->row;
	int			guess = 0;

	memset(slot->tts_isnull, true, sizeof(bool) * slot->tts_tupleDescriptor->natts);
	if (!htable_shape_decode_key(decoder, slot))
		return false;
	if (decoder->want_timestamp)
		htable_shape_store_timestamp(decoder, newest_timestamp(row), slot);
	htable_shape_store_as_of(decoder, slot);
	for (int i = 0; i < decoder->nmaps; i++)
		decode_map(decoder, &decoder->maps[i], slot);
	if (unlikely(decoder->target != NULL))
		htable_feed_row(decoder, slot);
	if (decoder->nwanted == 0)
		return true;
	if (unlikely(decoder->mapping->has_missing))
		decode_missing(decoder, slot);
	for (size_t c = 0; c < row->ncells; c++)
	{
		const rc_cell *cell = &row->cells[c];
		int			place = htable_shape_find(decoder, cell, guess);

		if (place < 0)
			continue;
		do
			htable_shape_decode_cell(decoder, &decoder->wanted[place], cell->value, slot);
		while (decoder->wanted[place++].is_shared);
		guess = place;
	}
	return true;
}
