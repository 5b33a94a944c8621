/*
 * target_feed.c
 *		What an UPDATE or DELETE needs of the rows of its scan, kept in the store.
 *
 * Cells come as HBase orders them, and so are those that are looked for.
 */
#include "target.h"

static const rc_bytes no_bytes = {NULL, 0};

/* The kept column of a cell, or NULL; *guess: where it probably is. */
static const HtableTargetCell *
find_cell(const HtableTargetRel *target, const rc_cell *cell, int *guess)
{
	for (int i = *guess; i < target->ncells; i++)
	{
		const HtableTargetCell *kept = &target->cells[i];

		if (rc_bytes_equal(kept->qualifier, cell->qualifier) &&
			rc_bytes_equal(kept->family, cell->family))
		{
			*guess = i + 1;
			return kept;
		}
		if (htable_name_compare(kept->family, kept->qualifier, cell->family, cell->qualifier) > 0)
			break;
		*guess = i + 1;
	}
	return NULL;
}

/* What is kept of a cell in shapes row and versions. */
static void
find_uses(const HtableTargetRel *target, const rc_cell *cell, int *guess, bool *with_value,
		  bool *written)
{
	const HtableTargetCell *kept = find_cell(target, cell, guess);

	*with_value = kept != NULL && (kept->compared || kept->keeps_spelling);
	*written = kept != NULL && kept->written;
	for (int i = 0; i < target->nmaps; i++)
	{
		const HtableTargetCell *map = &target->maps[i];

		if (rc_bytes_equal(map->family, cell->family) && htable_map_has(map->column, cell->qualifier))
		{
			*with_value = *with_value || map->compared;
			*written = *written || map->written;
		}
	}
}

bool
htable_target_writes_all_cells(const HtableTargetRel *target, const rc_row *row)
{
	bool		with_value;
	bool		written = true;
	int			guess = 0;

	for (size_t i = 0; i < row->ncells && written; i++)
		find_uses(target, &row->cells[i], &guess, &with_value, &written);
	return written;
}

/* Values of no bytes are values, too. */
static rc_bytes
value_of(const rc_cell *cell)
{
	static const uint8_t nothing = 0;

	return cell->value.data != NULL ? cell->value : (rc_bytes) {&nothing, 0};
}

/* A DELETE keeps the distinct timestamps of each family, in ascending order. */
static void
add_families(const HtableDecoder *decoder)
{
	const rc_row *row = decoder->row;
	int64	   *times = palloc_extended(sizeof(int64) * row->ncells, MCXT_ALLOC_HUGE);

	for (size_t i = 0, end; i < row->ncells; i = end)
	{
		size_t		n;

		for (end = i; end < row->ncells && rc_bytes_equal(row->cells[end].family, row->cells[i].family); end++)
			;
		n = htable_distinct_times(&row->cells[i], end - i, times);
		for (size_t j = 0; j < n; j++)
			htable_rowstore_add(decoder->store, row->cells[i].family, no_bytes, (uint64) times[j],
								RC_CELL_DELETE_FAMILY, no_bytes);
	}
	pfree(times);
}

void
htable_feed_row(const HtableDecoder *decoder, TupleTableSlot *slot)
{
	const rc_row *row = decoder->row;
	const HtableTargetRel *target = decoder->target;
	int64		others = -1;
	int			guess = 0;

	htable_rowstore_begin(decoder->store, row->key);
	for (size_t i = 0; i < row->ncells; i++)
	{
		const rc_cell *cell = &row->cells[i];
		bool		with_value;
		bool		written;

		find_uses(target, cell, &guess, &with_value, &written);
		if (!written)
			others = Max(others, (int64) cell->timestamp);
		if (with_value || written)
			htable_rowstore_add(decoder->store, cell->family, cell->qualifier, cell->timestamp,
								RC_CELL_PUT, with_value ? value_of(cell) : no_bytes);
	}
	if (target->operation == CMD_DELETE)
		add_families(decoder);
	slot->tts_tid = htable_rowstore_finish(decoder->store, others, decoder->live_since);
}

void
htable_feed_begin(const HtableDecoder *decoder)
{
	if (decoder->target != NULL)
		htable_rowstore_begin(decoder->store, decoder->row->key);
}

void
htable_feed_cell(const HtableDecoder *decoder, const rc_cell *cell)
{
	bool		with_value;
	bool		written;
	int			guess = 0;

	if (likely(decoder->target == NULL))
		return;
	find_uses(decoder->target, cell, &guess, &with_value, &written);
	htable_rowstore_add(decoder->store, cell->family, cell->qualifier, cell->timestamp, RC_CELL_PUT,
						with_value || decoder->target->values ? value_of(cell) : no_bytes);
}

void
htable_feed_finish(const HtableDecoder *decoder, TupleTableSlot *slot, int64 others)
{
	if (decoder->target != NULL)
		slot->tts_tid = htable_rowstore_finish(decoder->store, others, 0);
}
