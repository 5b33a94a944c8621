/*
 * target.c
 *		Lists the cells to save for each row that an UPDATE or DELETE changes: those that the write's condition
 *		compares, and those that it writes.
 */
#include "target.h"

/* Sorts the target's cells, and merges the entries of columns that are mapped to the same cell. */
static void
merge_duplicate_cells(HtableTargetRel *target)
{
	int			kept = 0;

	qsort(target->cells, target->ncells, sizeof(HtableTargetCell), htable_column_order);
	for (int i = 0; i < target->ncells; i++)
	{
		HtableTargetCell *cell = &target->cells[i];
		HtableTargetCell *last = kept > 0 ? &target->cells[kept - 1] : NULL;

		if (last != NULL && htable_column_order(last, cell) == 0)
		{
			if (last->column == NULL)
				last->column = cell->column;
			last->compared = last->compared || cell->compared;
			last->written = last->written || cell->written;
			last->keeps_spelling = last->keeps_spelling || cell->keeps_spelling;
		}
		else
			target->cells[kept++] = *cell;
	}
	target->ncells = kept;
}

/*
 * Adds the members of a map that are compared individually, instead of the whole map.  `use` lists the map's attnum and
 * their names.
 */
static void
add_compared_map_members(HtableTargetRel *target, const HtableMapping *mapping, List *use)
{
	HtableColumn *map = htable_mapping_column(mapping, intVal(linitial(use)));

	target->compared = bms_del_member(target->compared, map->attnum);
	for (int i = 1; i < list_length(use); i++)
	{
		rc_bytes	qualifier = htable_mapping_name(strVal(list_nth(use, i)));

		if (htable_map_has(map, qualifier))
			target->cells[target->ncells++] = (HtableTargetCell) {map->family, qualifier, map, true, false};
	}
}

static void
add_column_if_compared_or_written(HtableTargetRel *target, const HtableColumn *column)
{
	HtableTargetCell cell = {column->family, column->qualifier, column,
		bms_is_member(column->attnum, target->compared),
	bms_is_member(column->attnum, target->written)};

	if (!cell.compared && !cell.written)
		return;
	cell.keeps_spelling = cell.written && column->kind == HTABLE_COLUMN_CELL &&
		(!column->codec->canonical || column->codec->null_form.len > 0);
	if (column->kind == HTABLE_COLUMN_CELL)
		target->cells[target->ncells++] = cell;
	else if (column->kind == HTABLE_COLUMN_MAP)
		target->maps[target->nmaps++] = cell;
	else if (column->kind == HTABLE_COLUMN_VALUE)
		target->values = target->values || cell.compared;
}

static void
add_written_cell_without_column(HtableTargetRel *target, rc_bytes family, rc_bytes qualifier)
{
	target->cells[target->ncells++] = (HtableTargetCell) {family, qualifier, NULL, false, true};
}

HtableTargetRel *
htable_target_make(const HtableMapping *mapping, List *planned)
{
	HtableTargetRel *target = palloc0(sizeof(HtableTargetRel));
	List	   *members = lfourth(planned);
	int			capacity = mapping->natts + 1 + list_length(mapping->dropped_cells);

	target->operation = intVal(linitial(planned));
	foreach_int(attnum, (List *) lsecond(planned))
		target->compared = bms_add_member(target->compared, attnum);
	foreach_int(attnum, (List *) lthird(planned))
		target->written = bms_add_member(target->written, attnum);
	foreach_int(attnum, (List *) list_nth(planned, 4))
		target->read = bms_add_member(target->read, attnum);
	foreach_ptr(List, map_use, members)
		capacity += list_length(map_use);
	target->cells = palloc(sizeof(HtableTargetCell) * capacity);
	target->maps = palloc(sizeof(HtableTargetCell) * (mapping->natts + 1));
	foreach_ptr(List, map_use, members)
		add_compared_map_members(target, mapping, map_use);
	for (int i = 0; i < mapping->natts; i++)
	{
		if (mapping->columns[i] != NULL)
			add_column_if_compared_or_written(target, mapping->columns[i]);
	}
	if (target->operation == CMD_UPDATE)
	{
		if (mapping->has_marker)
			add_written_cell_without_column(target, mapping->marker_family, mapping->marker_qualifier);
		foreach_ptr(const rc_column, dropped, mapping->dropped_cells)
			add_written_cell_without_column(target, dropped->family, dropped->qualifier);
	}
	merge_duplicate_cells(target);
	return target;
}
