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
			last->column = last->column != NULL ? last->column : cell->column;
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

HtableTargetRel *
htable_target_make(const HtableMapping *mapping, List *planned)
{
	HtableTargetRel *target = palloc0(sizeof(HtableTargetRel));
	List	   *members = lfourth(planned);
	int			capacity = mapping->natts + 1 + list_length(mapping->dropped_cells);
	ListCell   *lc;

	target->operation = intVal(linitial(planned));
	foreach_int(number, (List *) lsecond(planned))
		target->compared = bms_add_member(target->compared, number);
	foreach_int(number, (List *) lthird(planned))
		target->written = bms_add_member(target->written, number);
	foreach_int(number, (List *) list_nth(planned, 4))
		target->read = bms_add_member(target->read, number);
	foreach(lc, members)
		capacity += list_length(lfirst(lc));
	target->cells = palloc(sizeof(HtableTargetCell) * capacity);
	target->maps = palloc(sizeof(HtableTargetCell) * (mapping->natts + 1));
	foreach(lc, members)
		add_compared_map_members(target, mapping, lfirst(lc));
	for (int i = 0; i < mapping->natts; i++)
	{
		if (mapping->columns[i] != NULL)
			add_column_if_compared_or_written(target, mapping->columns[i]);
	}
	if (mapping->has_marker && target->operation == CMD_UPDATE)
		target->cells[target->ncells++] = (HtableTargetCell)
		{
			mapping->marker_family, mapping->marker_qualifier, NULL, false, true
		};
	foreach_ptr(const rc_column, dropped, target->operation == CMD_UPDATE ? mapping->dropped_cells : NIL)
		target->cells[target->ncells++] = (HtableTargetCell) {dropped->family, dropped->qualifier, NULL, false, true};
	merge_duplicate_cells(target);
	return target;
}
