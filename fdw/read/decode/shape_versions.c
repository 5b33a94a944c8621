/*
 * shape_versions.c
 *		Shape "versions": one slot per row key and timestamp at which a declared
 *		column has a cell, newest first.
 *
 * HBase sends a row's cells by column, then by timestamp; here they are sorted by
 * timestamp.  A row is held whole: its size is bounded by the server option
 * max_response_size (larger rows are refused with 54000), and its cells stay
 * views into the client's buffer.
 */
#include "shape_row.h"
#include "target.h"

/* One cell of the current row. */
typedef struct HtableVersion
{
	int64		timestamp;
	int			place;			/* in decoder->wanted, or -1: no column is declared */
	int			cell;			/* in the row */
} HtableVersion;

static int
compare_versions(const void *a, const void *b)
{
	const HtableVersion *x = a;
	const HtableVersion *y = b;

	if (x->timestamp != y->timestamp)
		return x->timestamp > y->timestamp ? -1 : 1;
	return x->cell - y->cell;
}

static void
reserve_versions(HtableDecoder *decoder, size_t n)
{
	MemoryContext context = GetMemoryChunkContext(decoder);

	if (n <= (size_t) decoder->max_versions)
		return;
	if (decoder->versions != NULL)
		pfree(decoder->versions);
	decoder->max_versions = (int) Max(n, 64);
	decoder->versions = MemoryContextAllocHuge(context,
											   sizeof(HtableVersion) * (Size) decoder->max_versions);
}

void
htable_shape_versions_load(HtableDecoder *decoder)
{
	const rc_row *row = decoder->row;
	int			place = 0;

	reserve_versions(decoder, row->ncells);
	decoder->nversions = 0;
	decoder->next_version = 0;
	for (size_t c = 0; c < row->ncells; c++)
	{
		HtableVersion *version = &decoder->versions[decoder->nversions];
		const rc_cell *cell = &row->cells[c];
		int			found = -1;

		if (decoder->nwanted > 0)
		{
			/* versions of one column follow one another; else it is the next column */
			found = htable_shape_find(decoder, cell, place);
			if (found < 0)
				continue;
			place = found;
		}
		version->timestamp = (int64) cell->timestamp;
		version->place = found;
		version->cell = (int) c;
		decoder->nversions++;
	}
	if (decoder->nversions > 1)
		qsort(decoder->versions, decoder->nversions, sizeof(HtableVersion), compare_versions);
}

/* All SQL columns that show this cell. */
static void
store_cell(HtableDecoder *decoder, const HtableVersion *version, TupleTableSlot *slot)
{
	const rc_cell *cell = &decoder->row->cells[version->cell];
	int			place = version->place;

	if (place < 0)
		return;
	do
		htable_shape_decode_cell(decoder, &decoder->wanted[place], cell->value, slot);
	while (decoder->wanted[place++].is_shared);
}

bool
htable_shape_versions_store(HtableDecoder *decoder, TupleTableSlot *slot)
{
	int64		timestamp;

	if (decoder->next_version >= decoder->nversions)
		return false;
	memset(slot->tts_isnull, true, sizeof(bool) * slot->tts_tupleDescriptor->natts);
	if (!htable_shape_decode_key(decoder, slot))
		return false;
	timestamp = decoder->versions[decoder->next_version].timestamp;
	if (decoder->want_timestamp)
		htable_shape_store_timestamp(decoder, timestamp, slot);
	htable_shape_store_as_of(decoder, slot);
	htable_feed_begin(decoder);
	while (decoder->next_version < decoder->nversions &&
		   decoder->versions[decoder->next_version].timestamp == timestamp)
	{
		const HtableVersion *version = &decoder->versions[decoder->next_version++];

		htable_feed_cell(decoder, &decoder->row->cells[version->cell]);
		store_cell(decoder, version, slot);
	}
	htable_feed_finish(decoder, slot, -1);
	return true;
}
