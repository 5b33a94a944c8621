/*
 * changed_cells.c
 *		Builds the net change of a row (regionclient/rowchange.h) from its encoded cells.
 *
 * Changes that are sent at once and changes that are buffered for COMMIT are both built here, so
 * that they produce the same cells, with timestamps chosen by the same rules.
 */
#include "change_common.h"

#include "lib/qunique.h"

/* PostgreSQL's qsort swaps byte by byte, which would take most of the time of htable_net_make. */
#define ST_SORT htable_sort_net_cells
#define ST_ELEMENT_TYPE rc_net_cell
#define ST_COMPARE(a, b) htable_column_order(a, b)
#define ST_SCOPE
#define ST_DEFINE
#include "lib/sort_template.h"

void
htable_net_make(const HtableEncoder *encoder, HtableRow *row, const rc_cell *existing, int nexisting, rc_netrow *change)
{
	rc_net_cell *cells = palloc0_array(rc_net_cell, row->ncells + row->nnulls + nexisting + 1);
	int64		now = htable_instant_now();
	int64		removed_at = row->has_own_time ? row->timestamp : -1;
	int			n = 0;

	/*
	 * Until the change is written, the transaction's own reads show it with a timestamp later than the stored cells'.
	 */
	for (int i = 0; i < nexisting; i++)
		now = Max(now, (int64) Min(existing[i].timestamp, (uint64) PG_INT64_MAX - 1) + 1);
	for (int i = 0; i < row->ncells + row->nnulls; i++)
	{
		const rc_cell *cell = &row->cells[i];
		int64		shown = row->timestamp >= 0 && !row->has_own_time ? RC_TIMESTAMP_CHOSEN_EARLY : now;

		if (i < row->ncells)
			cells[n++] = (rc_net_cell) {cell->family, cell->qualifier, cell->value, row->timestamp, shown, row->ttl};
		else
			cells[n++] = (rc_net_cell) {cell->family, cell->qualifier, {NULL, 0}, removed_at, now, 0};
	}
	for (int i = 0; i < nexisting; i++)
	{
		if (htable_row_find(row, existing[i].family, existing[i].qualifier) < 0 &&
			htable_encoder_removes(encoder, row, &existing[i]))
			cells[n++] = (rc_net_cell) {existing[i].family, existing[i].qualifier, {NULL, 0}, removed_at, now, 0};
	}
	htable_sort_net_cells(cells, n);
	change->cells = cells;
	change->ncells = n;
}

void
htable_update_check_visible(const HtableModify *modify, const rc_netrow *change, const rc_row *stored, int64 marker)
{
	int64		last;
	const char *hint;

	if (!htable_change_is_hidden(modify->apply, stored->key, change, stored, marker, &last))
		return;
	if (last >= PG_INT64_MAX - 1)
		ereport(ERROR,
				(errcode(ERRCODE_OBJECT_NOT_IN_PREREQUISITE_STATE),
				 errmsg("a cell has the greatest possible timestamp, and cannot be overwritten")));
	hint = htable_hint_for_backdated_write(modify->apply, modify->mapping->options->delete_timestamp,
										   change->cells->family, stored, last);
	ereport(ERROR,
			(errcode(ERRCODE_OBJECT_NOT_IN_PREREQUISITE_STATE),
			 errmsg("cannot backdate a row of foreign table \"%s\" that was written at a later time",
					modify->mapping->relname),
			 errdetail("Key %s has a cell or delete marker at " INT64_FORMAT " ms, which hides what is written before.",
					   htable_key_show(modify->mapping, stored->key), last),
			 errhint("%s", hint)));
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
	htable_arena_raise_if_failed(rc_netrow_build_mutations(&htable_arena, change, stored, newest_marker,
														   htable_instant_now(), true, &mutations, &n, &ignored));
	for (size_t i = 0; i < n; i++)
	{
		if (mutations[i].kind != RC_PUT)
			continue;
		for (size_t j = 0; j < mutations[i].ncells; j++)
		{
			const rc_cell *put = &mutations[i].cells[j];
			rc_net_cell look = {put->family, put->qualifier};
			rc_net_cell *cell = bsearch(&look, cells, change->ncells, sizeof(rc_net_cell),
										htable_column_order);

			if (cell->timestamp < 0)
				cell->shown = RC_TIMESTAMP_CHOSEN_EARLY;
			cell->timestamp = (int64) put->timestamp;
			newest = Max(newest, cell->timestamp);
		}
	}
	change->cells = cells;
	return newest;
}

static int
compare_by_column_newest_first(const void *a, const void *b)
{
	const rc_net_version *x = a;
	const rc_net_version *y = b;
	int			cmp = htable_name_compare(x->family, x->qualifier, y->family, y->qualifier);

	if (cmp != 0)
		return cmp;
	return (x->timestamp < y->timestamp) - (x->timestamp > y->timestamp);
}

static int
compare_versions_conditions_first(const void *a, const void *b)
{
	int			cmp = compare_by_column_newest_first(a, b);

	if (cmp != 0)
		return cmp;
	return (int) ((const rc_net_version *) b)->compared - (int) ((const rc_net_version *) a)->compared;
}

void
htable_net_versions(rc_net_version *versions, int n, rc_netrow *change)
{
	qsort(versions, n, sizeof(rc_net_version), compare_versions_conditions_first);
	change->versions = versions;
	change->nversions = qunique(versions, n, sizeof(rc_net_version), compare_by_column_newest_first);
}
