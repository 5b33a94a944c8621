/*
 * apply_images.c
 *		Stores the before-images of the rows that COMMIT writes (mvcc/mvcc.h).
 *
 * The conditions of most changes have all cells of the image, or say that there was no row.  For the others, COMMIT's
 * lookup reads these cells, and each image is stored as it arrives, so that large values do not pile up in memory.
 */
#include "apply.h"

#include "access/xact.h"
#include "utils/snapmgr.h"

/* From this number of rows on, one search of their key range is tried before a search for each. */
#define MIN_ROWS_TO_SEARCH_RANGE	16

/* Would FOR KEY SHARE conflict with the change? */
static bool
changes_keys(const HtableIndexSet *indexes, const rc_netrow *net)
{
	int			nindexes = indexes != NULL ? indexes->n : 0;

	for (int i = 0; i < nindexes; i++)
	{
		const HtableIndex *index = indexes->indexes[i].index;

		if (index->definition->is_unique && index->computed == NULL &&
			htable_change_may_write_columns(index->columns, net, true))
			return true;
	}
	return rc_netrow_has_any_family(&net->emptied);
}

static rc_row
overwritten_cells(const rc_netrow *net, const rc_row *before)
{
	rc_cell    *cells = palloc_array(rc_cell, net->ncells);

	for (size_t i = 0; i < net->ncells; i++)
	{
		const rc_net_cell *written = &net->cells[i];
		const rc_cell *old = rc_net_find_stored(before, written->family, written->qualifier);

		if (old != NULL)
			cells[i] = *old;
		else
			cells[i] = (rc_cell) {
				.family = written->family,.qualifier = written->qualifier,.type = RC_CELL_DELETE_COLUMN
			};
	}
	return (rc_row) {.cells = cells,.ncells = net->ncells};
}

static rc_row
compared_cells(const rc_netrow *net)
{
	rc_cell    *cells = palloc_array(rc_cell, net->ncompared);
	size_t		n = 0;

	for (const rc_net_compared *read = net->compared; read < net->compared + net->ncompared; read++)
	{
		if (read->value.data != NULL)
			cells[n++] = (rc_cell) {{0}, read->family, read->qualifier, read->value, read->timestamp, RC_CELL_PUT};
	}
	return (rc_row) {.cells = cells,.ncells = n};
}

static void
store_image(const HtableApply *apply, HtableRowChange *row, const rc_row *before, bool is_partial)
{
	rc_row		image;

	if (apply->image_writer == NULL || row->has_image || !rc_netrow_has_writes(&row->net))
		return;
	image = is_partial ? overwritten_cells(&row->net, before) : *before;
	image.key = row->key;
	htable_store_row_image(apply->image_writer, apply->image_owners, &image, is_partial,
						   changes_keys(apply->indexes, &row->net));
	row->has_image = true;
}

void
htable_store_image_of_change(const HtableApply *apply, HtableRowChange *row, const rc_row *before)
{
	store_image(apply, row, before, htable_change_has_partial_image(apply, row));
}

/* Statements have checked the rows that they could lock.  Upserts take no lock, and the number of locks is limited. */
static void
refuse_rows_changed_since_snapshot(const HtableImageOwner *owner, const List *rows)
{
	HtableImageSet set = htable_image_set(owner->relid, owner->table_name, HTABLE_IMAGES_BY_KEY,
										  GetTransactionSnapshot());
	rc_range	all = htable_range_of_changes(rows);

	set.is_locked = true;		/* The row locks suffice. */
	if (list_length(rows) >= MIN_ROWS_TO_SEARCH_RANGE)
	{
		HtableImageBatch batch = htable_images_read(&set, all, false, MIN_ROWS_TO_SEARCH_RANGE * list_length(rows));

		if (batch.images == NIL && batch.last_key.len == 0)
			return;
	}
	foreach_ptr(const HtableRowChange, row, rows)
	{
		if (row->relid == owner->relid && !rc_netrow_has_any_family(&row->net.absent) &&
			htable_images_show_change(&set, row->key, false))
			ereport(ERROR,
					(errcode(ERRCODE_T_R_SERIALIZATION_FAILURE),
					 errmsg("could not serialize access due to concurrent update"),
					 htable_errhint_for_conflict(NULL)));
	}
}

void
htable_apply_begin_images(HtableApply *apply, const List *writes)
{
	if (likely(apply->image_owners == NIL) || writes == NIL)
		return;
	apply->image_writer = htable_image_writer_begin();
	foreach_ptr(const HtableImageOwner, owner, apply->image_owners)
	{
		if (IsolationUsesXactSnapshot())
		{
			/* The COMMIT's own images of earlier batches lie between the spans. */
			foreach_ptr(List, span, htable_spans_of_changes(writes))
				refuse_rows_changed_since_snapshot(owner, span);
		}
		if (apply->indexes != NULL && apply->indexes->table->relid == owner->relid)
			apply->indexes->image_writer = apply->image_writer;
	}
}

void
htable_apply_end_images(HtableApply *apply, const List *writes)
{
	if (likely(apply->image_writer == NULL))
		return;
	foreach_ptr(HtableRowChange, row, writes)
	{
		rc_row		before = {0};

		/* The lookup has stored the image if it needed to, and has found a row. */
		if (!htable_change_needs_lookup_for_image(apply, row) && !rc_netrow_has_any_family(&row->net.absent))
			before = compared_cells(&row->net);
		htable_store_image_of_change(apply, row, &before);
	}
	htable_image_writer_end(apply->image_writer);
	apply->image_writer = NULL;
	if (apply->indexes != NULL)
		apply->indexes->image_writer = NULL;
}

typedef struct LateImages
{
	const HtableApply *apply;
	const List *rows;
} LateImages;

static void
store_image_of_late_row(void *ctx, int key_index, const rc_row *row)
{
	store_image(((LateImages *) ctx)->apply, list_nth(((LateImages *) ctx)->rows, key_index), row, false);
}

void
htable_store_images_of_late_rows(HtableApply *apply, List *rows)
{
	HtableMultiGet get;

	if (apply->image_owners == NIL || rows == NIL)
		return;
	get = htable_make_get_for_changes(apply, rows);
	get.nfamilies = 0;
	get.max_versions = 1;
	get.take = store_image_of_late_row;
	get.ctx = &(LateImages) {apply, rows};
	apply->image_writer = htable_image_writer_begin();
	(void) htable_look_up_row_states(&get, 0, &apply->lookups);
	for (int i = 0; i < list_length(rows); i++)
		store_image_of_late_row(get.ctx, i, &(rc_row) {0});
	htable_apply_end_images(apply, NIL);
}
