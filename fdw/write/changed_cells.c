/*
 * changed_cells.c
 *		What a row of a statement changes, in sum (regionclient/rowchange.h).
 *
 * Changes that are sent at once and those that wait for COMMIT are made here alike, so
 * that the same cells come of them, with times by the same rules.
 */
#include "change_common.h"

#include "lib/qunique.h"

void
htable_net_make(const HtableEncoder *encoder, HtableRow *row, const rc_cell *there, int nthere, rc_netrow *change)
{
	rc_net_cell *cells = palloc0_array(rc_net_cell, row->ncells + row->nnulls + nthere + 1);
	int64		now = htable_instant_now();
	int64		removed_at = row->has_own_time ? row->timestamp : -1;
	int			n = 0;

	/* readers see it so before it is written: later than what it covers */
	for (int i = 0; i < nthere; i++)
		now = Max(now, (int64) Min(there[i].timestamp, (uint64) PG_INT64_MAX - 1) + 1);
	for (int i = 0; i < row->ncells + row->nnulls; i++)
	{
		const rc_cell *cell = &row->cells[i];

		if (i < row->ncells)
			cells[n++] = (rc_net_cell) {cell->family, cell->qualifier, cell->value, row->timestamp, now, row->ttl};
		else
			cells[n++] = (rc_net_cell) {cell->family, cell->qualifier, {NULL, 0}, removed_at, now, 0};
	}
	for (int i = 0; i < nthere; i++)
	{
		if (htable_row_find(row, there[i].family, there[i].qualifier) < 0 &&
			htable_encoder_removes(encoder, row, &there[i]))
			cells[n++] = (rc_net_cell) {there[i].family, there[i].qualifier, {NULL, 0}, removed_at, now, 0};
	}
	qsort(cells, n, sizeof(rc_net_cell), htable_net_compare);
	change->cells = cells;
	change->ncells = n;
}

void
htable_update_check_visible(const HtableModify *modify, const rc_netrow *change, const rc_row *there, int64 marker)
{
	int64		last;

	if (!rc_netrow_is_hidden(change, there, marker, &last))
		return;
	if (last >= PG_INT64_MAX - 1)
		ereport(ERROR,
				(errcode(ERRCODE_OBJECT_NOT_IN_PREREQUISITE_STATE),
				 errmsg("a cell has the last timestamp there is, and cannot be overwritten")));
	ereport(ERROR,
			(errcode(ERRCODE_OBJECT_NOT_IN_PREREQUISITE_STATE),
			 errmsg("row of foreign table \"%s\" was written at a later time than it is updated at",
					modify->mapping->relname),
			 errdetail("Key %s has a cell or delete marker at " INT64_FORMAT " ms, which hides what is written before.",
					   htable_key_show(modify->mapping, there->key), last)));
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

static int
compare_versions(const void *a, const void *b)
{
	const rc_net_version *x = a;
	const rc_net_version *y = b;
	int			cmp = htable_name_compare(x->family, x->qualifier, y->family, y->qualifier);

	return cmp != 0 ? cmp : (x->timestamp < y->timestamp) - (x->timestamp > y->timestamp);
}

static int
compared_first(const void *a, const void *b)
{
	int			cmp = compare_versions(a, b);

	return cmp != 0 ? cmp : (int) ((const rc_net_version *) b)->compared - (int) ((const rc_net_version *) a)->compared;
}

void
htable_net_versions(rc_net_version *versions, int n, rc_netrow *change)
{
	qsort(versions, n, sizeof(rc_net_version), compared_first);
	change->versions = versions;
	change->nversions = qunique(versions, n, sizeof(rc_net_version), compare_versions);
}
