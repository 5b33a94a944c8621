/*
 * unplanned.c
 *		Scans without a plan: every column of a foreign table, for ANALYZE, checks
 *		and mirrors, which read rows in ways of their own.
 */
#include "statistics.h"

void		(*htable_before_unplanned_read) (const HtableMapping *mapping);

HtableDecoder *
htable_unplanned_make(HtableMapping *mapping)
{
	List	   *attnos = NIL;

	for (int i = 0; i < mapping->natts; i++)
	{
		if (mapping->columns[i] != NULL)
			attnos = lappend_int(attnos, i + 1);
	}
	return htable_unplanned_make_of(mapping, attnos);
}

HtableDecoder *
htable_unplanned_make_of(HtableMapping *mapping, List *attnos)
{
	HtableDecoder *decoder = htable_decoder_make(mapping, attnos, NIL);

	decoder->as_of = htable_asof_declared(mapping);
	return decoder;
}

void
htable_unplanned_read(HtableConnection *connection, const HtableDecoder *decoder, rc_read *read)
{
	const HtableMapping *mapping = decoder->mapping;
	HtableHost *host = htable_session_host(connection);

	htable_before_unplanned_read(mapping);
	read->table = htable_text_bytes(mapping->table_name);
	read->time_to = decoder->as_of.time_to;
	read->max_versions = mapping->max_versions;
	read->raw = mapping->options->raw;
	read->cache_blocks = mapping->options->cache_blocks;
	if (mapping->options->shape == HTABLE_SHAPE_CELLS)
		htable_columnset_fill_cells(read, mapping, decoder->attnos, NULL, true, host);
	else
		htable_columnset_fill(read, mapping, mapping->options->shape == HTABLE_SHAPE_ROW
							  ? HTABLE_MARKER_FAMILIES : HTABLE_MARKER_DECLARED,
							  decoder->attnos, 0, NULL, host);
}
