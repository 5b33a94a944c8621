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

static void
delete_whole(HtableModify *modify, const HtableStoredRow *row)
{
	HtableRowChange change = {.net.emptied = modify->change->families,.state = HTABLE_NO_STATE};

	change.state.visible = (rc_row) {row->key, row->cells + row->nputs, row->ncells - row->nputs};
	/* The statement has not kept the timestamps of an earlier row's cells. */
	change.state_is_complete = row->since == 0;
	htable_route_add_read(modify, row, &change, -1);
}

/* ---- parts of rows ---- */

/* Are values compared?  Then the parts' times must be told apart. */
static bool
compares_values(const HtableTargetRel *target)
{
	bool		found = target->values;

	for (int i = 0; i < target->ncells; i++)
		found = found || target->cells[i].compared;
	return found;
}

/* Is the part the only version of its column that a table without timestamps shows? */
static bool
stands_for_column(const HtableMapping *mapping, const HtableStoredRow *part)
{
	return mapping->options->shape == HTABLE_SHAPE_CELLS && mapping->timestamp == NULL && part->others < 0;
}

static bool
goes_along(const HtableModify *modify, const HtableStoredRow *part)
{
	const HtableChange *change = modify->change;
	const HtableStoredRow *last;

	if (change->nparts == 0)
		return true;
	/* A server that tests one cell could not compare the values of several. */
	if (change->one_cell == HTABLE_ONE_CELL_YES && change->target->values)
		return false;
	last = &change->parts[change->nparts - 1];
	return change->part_cells < HTABLE_WHOLE_CELLS && change->part_bytes < HTABLE_WHOLE_BYTES &&
		rc_bytes_equal(last->key, part->key) &&
		stands_for_column(modify->mapping, last) == stands_for_column(modify->mapping, part) &&
		(!compares_values(change->target) || last->cells[0].timestamp == part->cells[0].timestamp);
}

/* Returns the cells of the parts as one row. */
static HtableStoredRow
join_parts(const HtableChange *change)
{
	const HtableStoredRow *parts = change->parts;
	HtableStoredRow all = {.key = parts[0].key};

	all.cells = palloc(sizeof(rc_cell) * change->part_cells);
	for (int i = 0; i < change->nparts; i++)
	{
		memcpy(&all.cells[all.ncells], parts[i].cells, sizeof(rc_cell) * parts[i].ncells);
		all.ncells += parts[i].ncells;
	}
	/* where columns are looked for there is one part */
	all.nputs = all.ncells;
	return all;
}

/* What is compared has one time, which no other change of the statement has. */
static uint64
group_of_change(HtableModify *modify, const rc_netrow *read)
{
	if (read->ncompared > 0 && modify->change->group == 0)
		modify->change->group = htable_sender_new_group(modify->apply->sender);
	return modify->change->group;
}

static void
delete_versions(HtableModify *modify, const HtableStoredRow *all)
{
	HtableRowChange change = {
		all->key, modify->mapping->relid,.state = HTABLE_NO_STATE,.sql_rows = modify->change->nparts
	};
	rc_netrow	read = {.ncells = 0};
	rc_net_version *versions;
	int			n = 0;

	htable_rely_on_row(modify, all, false, &read);
	versions = palloc_extended(sizeof(rc_net_version) * (all->ncells + read.ncompared), MCXT_ALLOC_HUGE);
	for (int i = 0; i < all->ncells; i++)
		versions[n++] = (rc_net_version) {all->cells[i].family, all->cells[i].qualifier, (int64) all->cells[i].timestamp};
	for (size_t i = 0; i < read.ncompared; i++)
		versions[n++] = (rc_net_version) {
			.family = read.compared[i].family,
			.qualifier = read.compared[i].qualifier,
			.timestamp = (int64) all->cells[0].timestamp,
			.compared = true,
			.seen = read.compared[i].value
		};
	htable_net_versions(versions, n, &change.net);
	change.group = group_of_change(modify, &read);
	if (modify->mode == HTABLE_WRITE_THROUGH && read.ncompared == 0)
	{
		change.net.exists = &modify->change->families;
		change.net.nexists = 1;
	}
	htable_route_add(modify, &change, 0);
}

/* A marker for just the version that was read would uncover an overwritten value. */
static void
delete_columns(HtableModify *modify, HtableStoredRow *all)
{
	rc_net_cell *cells = palloc_array(rc_net_cell, all->ncells);
	HtableRowChange change = {
		all->key, modify->mapping->relid,.state = HTABLE_NO_STATE,.sql_rows = modify->change->nparts
	};

	qsort(all->cells, all->ncells, sizeof(rc_cell), htable_cell_order);
	for (int i = 0; i < all->ncells; i++)
		cells[i] = (rc_net_cell) {all->cells[i].family, all->cells[i].qualifier,.timestamp = -1};
	change.state.visible = (rc_row) {all->key, all->cells, all->ncells};
	htable_rely_on_row(modify, all, false, &change.net);
	change.net.cells = cells;
	change.net.ncells = all->ncells;
	/* Compared values prove that the row exists.  Without them, a statement needs this for its timestamp guard. */
	if (modify->mode != HTABLE_WRITE_THROUGH || change.net.ncompared > 0)
		change.net.nexists = 0;
	change.group = group_of_change(modify, &change.net);
	htable_route_add(modify, &change, 0);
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
	all = join_parts(change);
	if (stands_for_column(modify->mapping, change->parts))
		delete_columns(modify, &all);
	else
		delete_versions(modify, &all);
	change->nparts = change->part_cells = 0;
	change->part_bytes = 0;
	MemoryContextSwitchTo(caller);
	MemoryContextReset(modify->temp);
}

void
htable_flush_deletes_of_statement(const HtableModify *modify)
{
	ListCell   *lc;

	foreach(lc, modify->estate->es_opened_result_relations)
	{
		const ResultRelInfo *relinfo = lfirst(lc);
		bool		is_ours = relinfo->ri_FdwRoutine != NULL && htable_is_ours(relinfo->ri_FdwRoutine);
		HtableModify *other = is_ours ? relinfo->ri_FdwState : NULL;

		if (other != NULL && other->operation == CMD_DELETE &&
			strcmp(other->mapping->table_name, modify->mapping->table_name) == 0)
			htable_delete_flush(other);
	}
}

static void
delete_part(HtableModify *modify, const ItemPointerData *place)
{
	HtableChange *change = modify->change;
	MemoryContext caller = MemoryContextSwitchTo(modify->temp);
	HtableStoredRow part = htable_rowstore_get(change->store, place);

	if (!goes_along(modify, &part))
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

		delete_whole(modify, &row);
		MemoryContextSwitchTo(caller);
		MemoryContextReset(modify->temp);
	}
	else
	{
		delete_part(modify, place);
		if (change->awaits)
			htable_delete_flush(modify);
	}
	if (change->awaits && !modify->postpones)
		htable_apply_flush(modify->apply);
}
