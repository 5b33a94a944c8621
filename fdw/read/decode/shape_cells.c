/*
 * shape_cells.c
 *		Shape "cells": one slot per cell, in the order in which HBase sends them:
 *		by family and qualifier, newest first.
 *
 * Nothing is declared of the cells but what they are made of, so every cell of
 * the families read is a row.  A row of HBase is held whole, as in shape
 * versions.
 */
#include "shape_row.h"
#include "target.h"

#include "utils/builtins.h"

/* What HBase calls a type of cell (KeyValue.Type), and its place here. */
static const char *
type_name(uint8_t type, int *place)
{
	switch (type)
	{
		case RC_CELL_PUT:
			*place = 0;
			return "Put";
		case RC_CELL_DELETE:
			*place = 1;
			return "Delete";
		case RC_CELL_DELETE_FAMILY_VERSION:
			*place = 2;
			return "DeleteFamilyVersion";
		case RC_CELL_DELETE_COLUMN:
			*place = 3;
			return "DeleteColumn";
		case RC_CELL_DELETE_FAMILY:
			*place = 4;
			return "DeleteFamily";
		default:
			ereport(ERROR,
					(errcode(ERRCODE_PROTOCOL_VIOLATION),
					 errmsg("HBase sent a cell of unknown type %u", type)));
	}
}

/* The type as text, made once in a scan. */
static Datum
type_datum(HtableDecoder *decoder, uint8_t type)
{
	int			place;
	const char *name = type_name(type, &place);

	if (decoder->type_words[place] == (Datum) 0)
	{
		MemoryContext caller = MemoryContextSwitchTo(GetMemoryChunkContext(decoder));

		decoder->type_words[place] = CStringGetTextDatum(name);
		MemoryContextSwitchTo(caller);
	}
	return decoder->type_words[place];
}

/* What one SQL column shows of the cell. */
static void
store_part(HtableDecoder *decoder, const HtableWanted *wanted, const rc_cell *cell,
		   TupleTableSlot *slot)
{
	switch (wanted->column->kind)
	{
		case HTABLE_COLUMN_FAMILY:
			htable_shape_decode_cell(decoder, wanted, cell->family, slot);
			break;
		case HTABLE_COLUMN_QUALIFIER:
			htable_shape_decode_cell(decoder, wanted, cell->qualifier, slot);
			break;
		case HTABLE_COLUMN_VALUE:
			/* a delete marker has none */
			if (cell->type == RC_CELL_PUT)
				htable_shape_decode_cell(decoder, wanted, cell->value, slot);
			break;
		case HTABLE_COLUMN_TYPE:
			slot->tts_values[wanted->index] = type_datum(decoder, cell->type);
			slot->tts_isnull[wanted->index] = false;
			break;
		case HTABLE_COLUMN_TIMESTAMP:
		case HTABLE_COLUMN_AS_OF:
		case HTABLE_COLUMN_TTL:
		case HTABLE_COLUMN_KEY:
		case HTABLE_COLUMN_CELL:
		case HTABLE_COLUMN_MAP:
			break;
	}
}

/* Returns -1 if the row has only this version of the cell's column. */
static int64
time_of_other_version(const rc_row *row, const rc_cell *cell)
{
	if (cell > row->cells && htable_cell_order(cell - 1, cell) == 0)
		return (int64) cell[-1].timestamp;
	return cell + 1 < row->cells + row->ncells && htable_cell_order(cell, cell + 1) == 0 ?
		(int64) cell[1].timestamp : -1;
}

bool
htable_shape_cells_store(HtableDecoder *decoder, TupleTableSlot *slot)
{
	const rc_cell *cell;

	while (decoder->next_cell < decoder->row->ncells &&
		   !htable_filterplan_keeps_cell(decoder->cell_test, decoder->mapping, &decoder->row->cells[decoder->next_cell]))
		decoder->next_cell++;
	if (decoder->next_cell >= decoder->row->ncells)
		return false;
	memset(slot->tts_isnull, true, sizeof(bool) * slot->tts_tupleDescriptor->natts);
	if (!htable_shape_decode_key(decoder, slot))
		return false;
	cell = &decoder->row->cells[decoder->next_cell++];
	if (decoder->want_timestamp)
		htable_shape_store_timestamp(decoder, (int64) cell->timestamp, slot);
	htable_shape_store_as_of(decoder, slot);
	htable_feed_begin(decoder);
	htable_feed_cell(decoder, cell);
	htable_feed_finish(decoder, slot, decoder->target != NULL ? time_of_other_version(decoder->row, cell) : -1);
	for (int i = 0; i < decoder->nwanted; i++)
		store_part(decoder, &decoder->wanted[i], cell, slot);
	return true;
}
