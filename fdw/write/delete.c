/*
 * delete.c
 *		DELETE.
 *
 * In shape row one marker for each declared family in which the row has cells,
 * with the newest timestamp that was read there: a marker of the current time
 * would hide what is put in the same millisecond, and would not hide a cell
 * stamped in the future.  In the other shapes just the cells that the row of SQL
 * shows go; those of one row of HBase that come one after the other go together.
 */
#include "change_common.h"

#include "utils/memutils.h"

void
htable_delete_send(HtableModify *modify, const HtableStoredRow *row)
{
	rc_cell    *markers = palloc0(sizeof(rc_cell) * Max(row->ncells, 1));
	rc_mutation mutation = {RC_DELETE, markers, 0, 0};
	rc_action	action = {.mutations = &mutation, .nmutations = 1, .resend = true};

	for (int i = 0; i < row->ncells; i++)
	{
		/* The last timestamp of a family is its newest. */
		if (row->cells[i].type != RC_CELL_DELETE_FAMILY ||
			(i + 1 < row->ncells && rc_bytes_equal(row->cells[i + 1].family, row->cells[i].family)))
			continue;
		markers[mutation.ncells].family = row->cells[i].family;
		markers[mutation.ncells].timestamp = row->cells[i].timestamp;
		markers[mutation.ncells++].type = RC_CELL_DELETE_FAMILY;
	}
	if (htable_delete_is_guarded(modify) && !htable_one_cell_tests_filters(modify, row->key))
		htable_action_repeat_at_server_time(&action, &(rc_netrow) {.ncells = 0}, &(rc_row) {.key = row->key});
	htable_change_send(modify, row, -1, &action);
	modify->added--;
}

/* ---- parts of rows ---- */

bool
htable_delete_compares(const HtableTargetRel *target)
{
	bool		found = target->values;

	for (int i = 0; i < target->ncells; i++)
		found = found || target->cells[i].compared;
	for (int i = 0; i < target->nmaps; i++)
		found = found || target->maps[i].compared;
	return found;
}

static bool
goes_along(const HtableChange *change, const HtableStoredRow *part)
{
	const HtableStoredRow *last;

	if (change->nparts == 0)
		return true;
	/* A server that tests one cell could not compare the values of several. */
	if (change->one_cell == HTABLE_ONE_CELL_YES && change->target->values)
		return false;
	last = &change->parts[change->nparts - 1];
	return change->part_cells < HTABLE_WHOLE_CELLS && change->part_bytes < HTABLE_WHOLE_BYTES &&
		rc_bytes_equal(last->key, part->key) &&
		(!htable_delete_compares(change->target) || last->cells[0].timestamp == part->cells[0].timestamp);
}

HtableStoredRow
htable_join_parts(const HtableStoredRow *parts, int n)
{
	HtableStoredRow all = {.place = parts[0].place, .key = parts[0].key};

	for (int i = 0; i < n; i++)
		all.ncells += parts[i].ncells;
	all.cells = palloc(sizeof(rc_cell) * all.ncells);
	all.ncells = 0;
	for (int i = 0; i < n; i++)
	{
		memcpy(&all.cells[all.ncells], parts[i].cells, sizeof(rc_cell) * parts[i].ncells);
		all.ncells += parts[i].ncells;
	}
	/* where columns are looked for there is one part */
	all.nputs = all.ncells;
	return all;
}

/* Remembers which parts are compared together; a number in place of that of a place. */
static uint64
note_joined(HtableModify *modify)
{
	HtableChange *change = modify->change;
	MemoryContext caller = MemoryContextSwitchTo(modify->estate->es_query_cxt);
	HtableJoinedParts *joined = palloc(offsetof(HtableJoinedParts, places) +
									   sizeof(uint64) * change->nparts);

	joined->n = change->nparts;
	for (int i = 0; i < change->nparts; i++)
		joined->places[i] = change->parts[i].place;
	change->joined_parts = lappend(change->joined_parts, joined);
	MemoryContextSwitchTo(caller);
	return HTABLE_PLACES + (uint64) list_length(change->joined_parts) - 1;
}

void
htable_delete_send_parts(HtableModify *modify, const HtableStoredRow *parts, bool timed)
{
	HtableChange *change = modify->change;
	HtableStoredRow all = *parts;
	rc_cell    *markers = palloc(sizeof(rc_cell) * all.ncells);
	rc_mutation mutation = {RC_DELETE, markers, all.ncells, 0};
	rc_action	action = {.mutations = &mutation, .nmutations = 1, .resend = true, .rows = change->nparts};

	/* conditions look at cells of one time, which no other part of the statement has */
	if (timed && change->group == 0)
		change->group = htable_sender_new_group(modify->sender);
	action.group = change->group;
	if (timed && change->nparts > 1)
		all.place = note_joined(modify);
	for (int i = 0; i < all.ncells; i++)
	{
		markers[i] = all.cells[i];
		markers[i].value = (rc_bytes) {NULL, 0};
		markers[i].type = RC_CELL_DELETE;
	}
	htable_change_send(modify, &all, timed ? (int64) all.cells[0].timestamp : -1, &action);
}

/* Deletes the parts that wait, as one row. */
void
htable_delete_flush(HtableModify *modify)
{
	HtableChange *change = modify->change;
	HtableStoredRow all;
	MemoryContext caller;

	if (change->nparts == 0)
		return;
	caller = MemoryContextSwitchTo(modify->temp);
	all = htable_join_parts(change->parts, change->nparts);
	modify->route->delete_parts(modify, &all, htable_delete_compares(change->target));
	change->nparts = change->part_cells = 0;
	change->part_bytes = 0;
	MemoryContextSwitchTo(caller);
	MemoryContextReset(modify->temp);
}

static void
delete_part(HtableModify *modify, const ItemPointerData *place)
{
	HtableChange *change = modify->change;
	MemoryContext caller = MemoryContextSwitchTo(modify->temp);
	HtableStoredRow part = htable_rowstore_get(change->store, place);

	if (!goes_along(change, &part))
	{
		htable_delete_flush(modify);
		part = htable_rowstore_get(change->store, place);
	}
	if (change->nparts == change->max_parts)
	{
		change->max_parts = Max(2 * change->max_parts, 16);
		change->parts = change->parts == NULL
			? MemoryContextAlloc(modify->estate->es_query_cxt,
								 sizeof(HtableStoredRow) * change->max_parts)
			: repalloc(change->parts, sizeof(HtableStoredRow) * change->max_parts);
	}
	change->parts[change->nparts++] = part;
	change->part_cells += part.ncells;
	for (int i = 0; i < part.ncells; i++)
		change->part_bytes += part.cells[i].value.len;
	MemoryContextSwitchTo(caller);
}

void
htable_delete_row(HtableModify *modify, const ItemPointerData *place)
{
	HtableChange *change = modify->change;

	if (modify->mapping->options->shape == HTABLE_SHAPE_ROW)
	{
		MemoryContext caller = MemoryContextSwitchTo(modify->temp);
		HtableStoredRow row = htable_rowstore_get(change->store, place);

		modify->route->delete(modify, &row);
		MemoryContextSwitchTo(caller);
		MemoryContextReset(modify->temp);
	}
	else
	{
		delete_part(modify, place);
		if (change->awaits)
			htable_delete_flush(modify);
	}
	if (change->awaits && !modify->holds)
		htable_sender_flush(modify->sender);
}
