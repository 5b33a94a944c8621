/*
 * unplanned.c
 *		Scans without a plan: every column of a foreign table, for ANALYZE, checks
 *		and mirrors, which read rows in ways of their own.
 */
#include "statistics.h"

HtableScan *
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

HtableScan *
htable_unplanned_make_of(HtableMapping *mapping, List *attnos)
{
	HtableScan *scan = palloc0(sizeof(HtableScan));

	scan->mapping = mapping;
	scan->as_of = htable_asof_declared(mapping);
	htable_scan_choose_columns(scan, attnos);
	return scan;
}

void
htable_unplanned_read(const HtableScan *scan, rc_read *read)
{
	const HtableMapping *mapping = scan->mapping;
	HtableHost *host = htable_session_host(scan->fetch.connection);

	read->table.data = (const uint8_t *) mapping->table_name;
	read->table.len = strlen(mapping->table_name);
	read->time_to = scan->as_of.time_to;
	read->max_versions = mapping->max_versions;
	read->raw = mapping->options->raw;
	read->cache_blocks = mapping->options->cache_blocks;
	if (mapping->options->shape == HTABLE_SHAPE_CELLS)
		htable_columnset_fill_cells(read, mapping, scan->attnos, NULL, true, host);
	else
		htable_columnset_fill(read, mapping, mapping->options->shape == HTABLE_SHAPE_ROW
							  ? HTABLE_MARKER_FAMILIES : HTABLE_MARKER_DECLARED,
							  scan->attnos, 0, NULL, host);
}

void
htable_unplanned_load(HtableScan *scan, const rc_row *row)
{
	scan->row = htable_row_live(scan, row);
	scan->in_row = true;
	if (scan->mapping->options->shape == HTABLE_SHAPE_VERSIONS)
		htable_shape_versions_load(scan);
	else if (scan->mapping->options->shape == HTABLE_SHAPE_CELLS)
		htable_shape_cells_load(scan);
}

bool
htable_unplanned_next(HtableScan *scan, TupleTableSlot *slot, int i)
{
	ExecClearTuple(slot);
	switch (scan->mapping->options->shape)
	{
		case HTABLE_SHAPE_ROW:
			return i == 0 && htable_shape_row_store(scan, slot);
		case HTABLE_SHAPE_VERSIONS:
			return htable_shape_versions_store(scan, slot);
		case HTABLE_SHAPE_CELLS:
			return htable_shape_cells_store(scan, slot);
	}
	return false;
}
