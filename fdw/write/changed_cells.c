/*
 * changed_cells.c
 *		What a row of a statement changes, in sum (regionclient/rowchange.h).
 *
 * Changes that are sent at once and those that wait for COMMIT are made here alike, so
 * that the same cells come of them, with times by the same rules.
 */
#include "change_common.h"

void
htable_net_make(const HtableEncoder *encoder, HtableRow *row, const rc_cell *there, int nthere, rc_netrow *change)
{
	rc_net_cell *cells = palloc0_array(rc_net_cell, row->ncells + row->nnulls + nthere + 1);
	int64		now = htable_instant_now();
	int			n = 0;

	/* readers see it so before it is written: later than what it covers */
	for (int i = 0; i < nthere; i++)
		now = Max(now, (int64) Min(there[i].timestamp, (uint64) PG_INT64_MAX - 1) + 1);
	for (int i = 0; i < row->ncells + row->nnulls; i++)
	{
		const rc_cell *cell = &row->cells[i];

		cells[n++] = (rc_net_cell) {cell->family, cell->qualifier,
			i < row->ncells ? cell->value : (rc_bytes) {NULL, 0}, row->timestamp, now, row->ttl};
	}
	for (int i = 0; i < nthere; i++)
	{
		if (htable_row_find(row, there[i].family, there[i].qualifier) < 0 &&
			htable_encoder_removes(encoder, row, &there[i]))
			cells[n++] = (rc_net_cell) {there[i].family, there[i].qualifier, {NULL, 0}, -1, now, 0};
	}
	qsort(cells, n, sizeof(rc_net_cell), htable_net_compare);
	change->cells = cells;
	change->ncells = n;
}

int64
htable_net_stamp(rc_netrow *change, const rc_row *stored, int64 newest_marker)
{
	rc_net_cell *cells = palloc_array(rc_net_cell, Max(change->ncells, 1));
	rc_mutation *mutations;
	size_t		n;
	bool		ignored;
	int64		newest = -1;

	memcpy(cells, change->cells, sizeof(rc_net_cell) * change->ncells);
	htable_arena_check(rc_netrow_mutations(&htable_arena, change, stored, newest_marker, htable_instant_now(), true,
										   &mutations, &n, &ignored));
	for (size_t i = 0; i < n; i++)
	{
		for (size_t j = 0; j < mutations[i].ncells && mutations[i].kind == RC_PUT; j++)
		{
			const rc_cell *put = &mutations[i].cells[j];
			rc_net_cell look = {put->family, put->qualifier};
			rc_net_cell *cell = bsearch(&look, cells, change->ncells, sizeof(rc_net_cell), htable_net_compare);

			cell->timestamp = (int64) put->timestamp;
			newest = Max(newest, cell->timestamp);
		}
	}
	change->cells = cells;
	return newest;
}
